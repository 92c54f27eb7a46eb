"""One side of the comparison: the nodes of one release, the command of one release, and the steps that use them."""
import contextlib
import json
import os
import pathlib
import re
import shlex
import subprocess
import tempfile
import traceback
from collections.abc import Callable, Sequence
from typing import Any

from support.events_node import EventsNode, Reply, bearer
from support.kafka_messages import Connection, Message
from support.releases import files_of
from support.webhook_receiver import Receiver

import node
from comparison import wire
from comparison.lockstep import Diverged, Lockstep
from comparison.results import parse_headers, parse_output, shown
from comparison.varying import Normaliser

# With these timeouts, a busy machine fences no node.
SETTINGS = ("group-initial-rebalance-delay=0ms", "groups-partitions=1", "memory=1GiB", "scrub-rate=0", "free-space-min=1MiB",
            "group-lag-interval=1s", "rebalance-after=0s", "catalogue-lease=16s", "liveness-timeout=8s", "replica-lag-time=30s",
            "election-timeout=2s")
# Output that is not JSON is prose, and not compared, unless it is a document for programs.
PRINTS_DOCUMENT = re.compile(r"-o yaml|--schema$|^(export|client-config|completion|new topic)\b")
# The nodes reject these commands of release 0.7.0 (api/command_version.c), and `check` needs no node. The last is a first contract.
NEEDS_OWN_RELEASE = re.compile(r"^(restore|redrive(?!.*--dry-run)|export|client-config|whoami|user import|new topic|check|(plan|apply) -f shop.single)\b")
Result = dict[str, Any]
Until = Callable[[Any], Any] | None


def content(result: Result) -> Any:
    return next((result[name] for name in ("json", "json_lines", "text") if name in result), result)


class Side(contextlib.ExitStack):
    """Steps go to the cluster `n`. They must succeed, unless they have fails=True, and return the real output or body."""
    n: EventsNode

    def __init__(self, label: str, program: str, server: tuple[str, str], lockstep: Lockstep, start_s: float) -> None:
        super().__init__()
        self.label, self.program, self.server, self.lockstep = label, program, server, lockstep
        self.report, self.part = lockstep.report, ""
        self.normaliser = Normaliser(start_s)
        self.alias = self.normaliser.alias
        self.record_time_ms = int(start_s - 7200) * 1000 + 123  # equal on all sides, and compared exactly
        self.directory = pathlib.Path(self.alias(self.enter_context(tempfile.TemporaryDirectory(prefix="writ-compare-")), "directory"))
        self.receiver = self.enter_context(Receiver())
        self.callback(self.receiver.shutdown)
        self.alias(f"127.0.0.1:{self.receiver.server_port}", "receiver")
        for path in program, server[0]:
            self.normaliser.add_version(subprocess.run([path, "version"], capture_output=True, text=True, check=True).stdout)

    def play(self, parts: Sequence[Callable[["Side"], None]]) -> None:
        """The first part prepares what the others need."""
        with self:
            if self.play_part(parts[0]):
                for part in parts[1:]:
                    self.play_part(part)

    def play_part(self, part: Callable[["Side"], None]) -> bool:
        """Returns whether all sides have reached its end."""
        self.part, is_complete = part.__name__, False
        try:
            part(self)
            is_complete = True
        except Diverged:
            return False
        except Exception as error:  # noqa: BLE001 - the other sides wait for this one
            line = traceback.extract_tb(error.__traceback__)[1].lineno
            log = self.n.log().splitlines()[-1:] if hasattr(self, "n") else []
            self.report.fail(f"[{self.label}] {self.part}, line {line}: {error!r}; the node's log ends with {log}")
        with contextlib.suppress(Diverged):
            self.note("the end" if is_complete else "an exception", None)
            return is_complete
        return False

    def start(self, name: str, *flags: str) -> EventsNode:
        if self.server[1] == files_of("0.7.0")[1]:  # its edition has the behaviour of later releases
            flags += ("--edition", "2027")
        cluster = EventsNode(*(word for setting in SETTINGS for word in ("--set", setting)), *flags, env={"WRIT_BINARY": self.server[0]})
        cluster.tool = self.server[1]
        self.n = self.enter_context(cluster)
        self.normaliser.add_cluster(name, cluster.status)
        return cluster

    def write(self, name: str, value: Any) -> None:
        (self.directory / name).write_text(value if isinstance(value, str) else json.dumps(value))

    def step(self, request: str, perform: Callable[[], tuple[Result, Any]], *, is_query: bool = False, fails: bool = False,
             until: Until = None, new: str = "", label: str = "", shape: Callable[[Any], Any] | None = None, is_prose: bool = False) -> Any:
        """perform() returns the result, and an error if it is a failure. `until` waits for a certain content. `new` names
        the random value that the content is or has as a member. `shape` converts the content for the comparison. `label`
        names the step if the request differs between the sides. With `is_prose`, content that is not JSON is left out."""
        name = f"{self.part}: {self.normaliser.text(label or request)}"
        result: Result = {}
        error = None

        def attempt() -> Any:
            nonlocal result, error
            result, error = perform()
            return not until or (bool(error) == fails and until(content(result)))

        def observe() -> Any:
            if not until:
                attempt()
            else:
                node.wait(attempt, 15 + 3 * self.report.patience_s, lambda: (error, result))
            value = content(result)
            if new and bool(error) == fails:
                self.alias(value.strip() if isinstance(value, str) else value[new], new)
            shaped = {key: shape(item) if shape and not error and item is value else item for key, item in result.items()
                      if key != "text" or not is_prose}
            return self.normaliser.result(name, shaped)

        self.lockstep.step(self.label, name, observe, is_query)
        if bool(error) != fails:
            self.report.fail(f"[{self.label}] {name} must {'fail' if fails else 'succeed'}: {shown(error or content(result))}")
        (self.report.rejected if error else self.report.succeeded).add(request)
        return content(result)

    def note(self, name: str, value: Any) -> None:
        """Compares something that the scenario has observed itself."""
        self.step(name, lambda: ({"json": value}, None))

    # ---- commands ----

    def environment(self) -> dict[str, str]:
        inherited = {name: value for name, value in os.environ.items() if name == "PATH" or name.endswith("SAN_OPTIONS")}
        return inherited | {"HOME": str(self.directory), "TZ": "UTC", "COLUMNS": "200"}

    def execute(self, line: str, stdin: str = "", token: str = "") -> subprocess.CompletedProcess[bytes]:
        """Runs a command without comparing it."""
        env = self.environment() | {"WRIT_SERVER": self.n.me["admin"], "WRIT_TOKEN": token or self.n.status["token"]}
        program = self.server[0] if NEEDS_OWN_RELEASE.search(line) else self.program
        return subprocess.run([program, *shlex.split(line)], input=stdin.encode(), env=env, cwd=self.directory, capture_output=True,
                              timeout=200, check=False)

    def run(self, line: str, stdin: str = "", token: str = "", **options: Any) -> Any:
        def perform() -> tuple[Result, Any]:
            done = self.execute(line, stdin, token)
            return {"exit": done.returncode, **parse_output(done.stdout)}, done.returncode and f"{done.returncode}: {done.stderr!r}"
        return self.step(f"writ {line}", perform, is_prose=not PRINTS_DOCUMENT.search(line), **options)

    def query(self, *lines: str, **options: Any) -> Any:
        """Commands that change nothing."""
        return [self.run(line, is_query=True, **options) for line in lines][-1]

    def show(self, *lines: str, **options: Any) -> Any:
        """Commands that change nothing, as a table and as JSON."""
        return self.query(*(line + form for line in lines for form in ("", " -o json")), **options)

    def apply(self, *documents: dict[str, Any], flags: str = "", **options: Any) -> None:
        """Plans and applies the documents, and waits for the leaders of their topics."""
        file = f"{documents[-1]['name']}.json"
        self.write(file, documents)
        self.show(f"plan -f {file} {flags}".strip(), **options)
        self.run(f"apply -f {file} {flags}".strip(), **options)
        self.await_leaders()

    def await_leaders(self) -> None:
        """Also learns the IDs of the topics."""
        def are_served() -> bool:
            topics = wire.served_topics(self.n)
            self.topic_ids = topics or {}
            return topics is not None
        node.wait(are_served)
        for name, topic_id in self.topic_ids.items():
            self.normaliser.add_topic(name, topic_id)

    # ---- HTTP ----

    def http(self, request: str, body: Any = None, headers: dict[str, str] | None = None, *, token: str | None = None,
             events: bool = False, **options: Any) -> Any:
        """By default with the admin token, or anonymously on the events listener. `reply` keeps the whole response."""
        method, path = request.split(" ")
        token = self.n.status["token"] if token is None and not events else token

        def perform() -> tuple[Result, Any]:
            self.reply: Reply = self.n.events(method, path, body, (bearer(token) if token else {}) | (headers or {}), admin=not events)
            status, fields = self.reply.status, parse_headers(self.reply.headers)
            return {"status": status, "headers": fields, **parse_output(self.reply.body)}, status >= 400 and repr(self.reply)
        return self.step(request + " (events)" * events, perform, **options)

    def get(self, *paths: str, **options: Any) -> Any:
        return [self.http(f"GET {path}", is_query=True, **options) for path in paths][-1]

    # ---- Kafka ----

    def connect(self, as_admin: bool = False) -> None:
        """Opens the connection for the following Kafka requests."""
        self.connection = self.enter_context(Connection(self.n, self.n.status["token"] if as_admin else None))
        if as_admin:
            self.report.succeeded.add("POST /v1/kafka")

    def kafka(self, name: str, request: Message, version: int = 32767, **options: Any) -> Any:
        """In the version that is nearest to the given one."""
        version = min(max(version, wire.versions(name)[0]), wire.versions(name)[-1])

        def perform() -> tuple[Result, Any]:
            response = wire.call(self.connection, name, request, version)
            return {"json": response}, wire.has_error(response) and response
        return self.step(f"Kafka {name} v{version}", perform, **options)

    def kafka_query(self, name: str, request: Message, **options: Any) -> Any:
        """A request that can be repeated, in every version."""
        return [self.kafka(name, request, version, is_query=True, **options) for version in wire.versions(name)][-1]
