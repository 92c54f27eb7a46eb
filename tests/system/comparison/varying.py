"""What differs between two runs of the same program. Everything else is compared exactly, except prose.

Add a row only for a value that varies when a release is compared with itself. An intended change belongs in changes.toml."""
import base64
import datetime
import functools
import re
from typing import Any

from comparison.results import Decimal

# Each row has a pattern for the names of steps, and one for what varies in their results.
STATUS = "writ status|GET /v1/status"
NODES = "writ (node list|get nodes|describe node)|/v1/nodes"
AUDIT = "writ audit|/v1/audit"
LINKS = "writ link|/v1/links"
# In the other steps, `version` is that of a contract, a schema or the program.
CATALOGUE_VERSION = "^(?!.*( /subjects| /schemas|GET /v1/topics|(get|describe) topic|topic list|writ status|/v1/status|/healthz|/metadata|Kafka))"

# Random strings and their digests, by the end of the member's path. Their length is compared.
RANDOM = [
    ("", r"/topic_id|/headers\((writ-idempotency|x-jws-signature)\)/value|^/headers/(date|x-request-id)"),
    (f"{STATUS}|{NODES}", "/incarnation"),
    (f"{STATUS}|/catalogue|writ export", "/digest"),
    (AUDIT, "/(correlation_id|prev|hash|head|head_hash)"),
    ("/healthz", "/authority|/authorities"),
    ("/records", "^/json/(next|newer)|/id/text"),
    ("WebSocket", "/cursor"),
    ("/take", "/receipt"),
    ("trace", "/position"),
    ("/statement", "^/json/signature"),
    ("node tokens|/join-tokens", "/id"),
    ("deliveries to", "/webhook-timestamp"),
    ("POST /v1/webhooks/.*/secret", "/public_key"),
    ("erase export|/erasures/export", "/erasures/(key|salt|digest)|/identities"),
    ("/histories", "/chain/(id|parent)"),
    ("/secret/export|/backups/secrets", "^/json(/items)?/sealed"),
    ("/restore/users", "/(salt|stored_key|server_key|sha256)"),
    ("/v1/activity", "^/json/start"),
    ("logs", "^/json/follow"),
]
# Measurements, counters of background work and opaque values. Their type is compared. The catalogue's version is among
# them, because the cluster's own changes also raise it, and so is the cluster level, which each release raises.
MEASURED = [
    ("", "/headers/(content-length|(catalogue|standby)-version)|/(catalogue|applied|enforced|copied)_version|_per_second|/lag_seconds"),
    (CATALOGUE_VERSION, "^/json(/items|(/status)?/topics)?/version|^/headers/etag"),
    (AUDIT, "/(seq|head_seq|records)"),
    ("Kafka Site", "/level"),
    ("DescribeQuorum", "/(high_watermark|log_end_offset)"),
    (f"{STATUS}|{NODES}", "/(raft_id|raft_behind|heard_ago_ms|lease_left_ms|broker_epoch)"),
    (STATUS, "/(pid|uptime_s|free_bytes|contact_age_ms)|/(commit|applied|last|match)_index|/link/(sent|received|dropped|refused)"),
    (STATUS, "/catalogue/(version|state_bytes|audit_records)|/raft/term"),
    (LINKS, "age_seconds|/last_record_seconds|/uncopied/seconds|/partner/level"),
    ("/records", "/retry/json"),
    ("webhook", "/duration_ms"),
    ("/personal/export|/erasures", "^/json/search"),
    ("/session/links", "/link"),
    ("logs", "/(seq|took_us)"),
    ("transaction list", "/open_ms"),
    ("DescribeLogDirs", "/usable_bytes"),
    ("/v1/usage|team", "/(connections|validation_ms|in_bytes|out_bytes)"),
]
# Sentences for people, which any release may reword. Their type is compared.
PROSE = "/(detail|title|message|error_message|summary|advice|meaning|remedy|note|why|reasons|alarms|cluster_alarms|proves|cannot_prove)$"
# Parts of text. The groups of the pattern vary, and RELEASE stands for the version of either program.
TEXTS = [
    (f"{STATUS}|writ version|writ upgrade|node wait|deliveries to|/healthz|/v1/cluster|/metadata/version|/restore/catalogue", "(RELEASE)"),
    (CATALOGUE_VERSION, r"^version: (\d+)$"),
    ("webhook|deliveries to", r"msg_([0-9a-f]{32})|v1,(\S{44}) v1a,(\S{88})"),
    ("writ console|/v1/session", r"(?:#link|state|nonce|code_challenge)=([\w-]+)|127.0.0.1%3A(\d+)|^writ_\w+?_([\w-]{8})=([\w-]+)?"),
]
TIME = re.compile(r"\d{4}-\d\d-\d\d[T ]\d\d:\d\d:\d\d(\.\d+)?")
TIME_STEP_S = 900  # longer than a scenario
LIFETIME_MAX_S = 21 * 366 * 86400  # certificates last longest


@functools.cache
def occurs(pattern: str, text: str) -> bool:
    """Every side, and every item of a list, has the same steps and paths."""
    return bool(re.search(pattern, text))


def mask_groups(match: re.Match[str]) -> str:
    text = match[0]
    for group in range(len(match.groups()), 0, -1):
        if match[group] is not None:
            text = text[:match.start(group) - match.start()] + "<varies>" + text[match.end(group) - match.start():]
    return text


class Normaliser:
    def __init__(self, start_s: float) -> None:
        self.start_s = start_s
        self.aliases: dict[str, str] = {}
        self.releases: list[str] = []
        self.ports: dict[int, str] = {}

    def alias(self, value: str, name: str) -> str:
        """From now on, this random value is compared by its name. Returns the value."""
        assert re.fullmatch(r"\S{5,}", value), f"{name} is not a single word: {value!r}"
        if value not in self.aliases:
            self.aliases = dict(sorted([*self.aliases.items(), (value, f"<{name}>")], key=lambda item: -len(item[0])))
        return value

    def add_version(self, output: str) -> None:
        self.releases.append(re.escape(re.findall(r"\d+\.\d+\.\d+", output)[0]))
        self.alias(re.findall(r"build (\S+)", output)[0], "build")

    def add_cluster(self, name: str, status: dict[str, Any]) -> None:
        for member in "dir", "cluster_id", "token":
            self.alias(status[member], f"{name} {member}")
        for n in status["nodes"]:
            for index, listener in enumerate(("kafka", "admin", "peer", "replica", "events")):
                port = int(n["kafka"].split(":")[1]) + 100 * index
                self.ports[port] = f"{name} {listener} {n['id']}"
                self.alias(f"127.0.0.1:{port}", self.ports[port])

    def add_topic(self, name: str, topic_id: bytes) -> None:
        encoded = base64.urlsafe_b64encode(topic_id).decode().rstrip("=")
        for spelling in encoded, f'"{encoded}"':  # YAML quotes some IDs
            self.alias(spelling, f"ID of {name}")
        self.alias(topic_id.hex(), f"hexadecimal ID of {name}")

    def moment(self, time_s: float) -> str | None:
        """A time from the clock is rounded, so that a changed lifetime or time zone still shows."""
        offset_s = time_s - self.start_s + 60
        return f"start + {int(offset_s // TIME_STEP_S) * TIME_STEP_S} s" if 0 <= offset_s < LIFETIME_MAX_S else None

    def time_text(self, match: re.Match[str]) -> str:
        moment = self.moment(datetime.datetime.fromisoformat(match[0] + "Z").timestamp())
        return f"<{moment} as {re.sub('[0-9]', '0', match[0][10:])}>" if moment else match[0]

    def text(self, text: str) -> str:
        for value, name in self.aliases.items():
            text = text.replace(value, name)
        return TIME.sub(self.time_text, text)

    def result(self, step: str, result: Any) -> Any:
        *members, texts = ([pattern for steps, pattern in table if occurs(steps, step)] for table in (RANDOM, MEASURED, TEXTS))
        random, measured = (f"({'|'.join(patterns)})$" for patterns in members)

        @functools.cache
        def visit_text(text: str) -> str:
            text = self.text(re.sub(r"(?m)^ *#.*\n", "", text))  # without the comments of a document
            for pattern in texts:
                text = re.sub(pattern.replace("RELEASE", "|".join(self.releases)), mask_groups, text, flags=re.MULTILINE)
            return text

        def visit(value: Any, at: str) -> Any:
            if isinstance(value, str) and occurs(random, at):
                return f"<{len(value)} characters>"
            if isinstance(value, str) and occurs(PROSE, at):
                return "<prose>"
            if occurs(measured, at):
                return "<number>" if type(value) in (int, Decimal) else f"<{type(value).__name__}>"
            if isinstance(value, dict):
                header = f"({value['name']})" if value.keys() == {"name", "value"} else ""
                return {self.aliases.get(name, name): visit(item, f"{at}{header}/{name}") for name, item in value.items()}
            if isinstance(value, list):
                return [visit(item, at) for item in value]
            if type(value) is int:
                return self.ports.get(value, value) if at.endswith("port") else self.moment(value / 1000) or value
            return visit_text(value) if isinstance(value, str) else value
        return visit(result, "")
