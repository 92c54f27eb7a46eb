"""Every answer to "who can read this topic?" equals the outcome of real requests."""
import base64
import contextlib
import dataclasses
import json
import random
import sys
import urllib.parse
from collections.abc import Iterator
from typing import Any

from suites import suite
from support.events_node import EventsNode, connect, request
from support.issuer import Issuer
from support.kafka_messages import Connection
from support.ports import port_stem
from support.teams import (
    add_login,
    admins,
    apply,
    grant,
    policy,
    run,
    send,
    set_up,
    team,
    topic,
)
from support.users import PASSWORD, user, writ

from node import main, wait

CASE_DEFAULTS = suite("gate")
SECRET = b"eve@example.org"
VALUE = {"format": "json", "schema": {"type": "object", "properties": {"email": {"type": "string"}, "n": {"type": "integer"}}}}
LABEL = {"mode": "label", "fields": ["/email"]}
DEAD_LETTERS = "shop.plain.dead.jobs"
FAMILIES = {"shop.plain": ["shop.plain.quarantine", DEAD_LETTERS], "shop.masked": ["shop.masked.quarantine"], "billing.listed": []}
TOPICS = [name for parent, derived in FAMILIES.items() for name in (parent, *derived)]
USERS = ["ada", "sam", "bob", "eve", "team/shop/web", "team/billing/app"]
HOLDERS = [*USERS[1:], "named", "anonymous", "bot", "*", "team:shop", "team:billing"]
PATTERNS = ["*", "shop.*", "shop.m*", "shop.plain", "shop.masked", "billing.*", "shop.plain.*", "shop.masked.quarantine"]
RANGES = [["127.0.0.2"], ["127.0.0.0/29"]]
SOURCES = ["127.0.0.1", "127.0.0.2", "127.0.0.9"]  # one for each combination of RANGES
DENIED, MASKED, REAL = range(3)
Row = dict[str, Any]


class Company(EventsNode):
    def __init__(self, issuer: Issuer) -> None:
        self.issuer, self.outside = issuer, f"127.0.0.1:{port_stem()}1"
        super().__init__("--set", f"oauth-issuer={issuer.url}", "--set", "oauth-audience=writ", "--set", "oauth-groups-claim=groups",
                         "--set", f"listener=outside={self.outside} login=plain,oauthbearer")


@contextlib.contextmanager
def shared() -> Iterator[tuple[Company]]:
    with Issuer("EdDSA") as issuer, Company(issuer) as n:
        set_up(n, "ada sam bob eve", admins("ada"), team("shop", "sam"), team("billing", "bob"),
               *(policy(f"{name}.", owner=name, team_logins=True, webhooks={"networks": ["127.0.0.1"]}) for name in ("shop", "billing")),
               grant("setup", "anonymous", role="administrator"), grant("setup-clears", "anonymous", personal=True, topics=["*"]))
        apply(n, None, topic("shop.plain", "shop", partitions=1, value=VALUE, personal=LABEL, mode="quarantine", retry=["1h"]),
              topic("shop.masked", "shop", partitions=1, value=VALUE, personal={"mode": "mask", "show": ["/n"]}, mode="quarantine"),
              topic("billing.listed", "billing", partitions=1, value=VALUE, personal=LABEL, access="listed"),
              *({"kind": "Producer", "name": name, "team": name, "topics": [f"{name}.*"], "principals": ["anonymous"]}
                for name in ("shop", "billing")))
        for name in TOPICS:
            is_invalid = name.endswith(".quarantine")
            n.produce(name.removesuffix(".quarantine"), [json.dumps({"email": SECRET.decode(), "n": "one" if is_invalid else 1})])
        for name in "setup", "setup-clears":
            writ(n, "delete", "grant", name)
        for name in USERS[-2:]:
            add_login(n, None, name)
        wait(lambda: n.metric("writ_oauth_keys"))
        root = Caller("Cluster", "admin", n.status["token"])
        wait(lambda: set(outcomes(n, root, SOURCES[0])[0].values()) == {REAL}, seen=lambda: outcomes(n, root, SOURCES[0]))
        yield (n,)


# ---- real requests ----

@dataclasses.dataclass
class Caller:
    kind: str  # Cluster, Token, password, issuer or anonymous
    name: str
    secret: str = ""
    group: str = ""
    is_standby: bool = False


def fetch_all(c: Connection) -> dict[str, int]:
    wanted = [{"topic": name, "partitions": [{"partition": 0, "partition_max_bytes": 1 << 20}]} for name in TOPICS]
    found = {}
    for response in c.call("Fetch", {"topics": wanted, "max_bytes": 1 << 22}, 12)["responses"]:
        part = response["partitions"][0]
        assert part["error_code"] in (0, 29), response
        found[response["topic"].decode()] = DENIED if part["error_code"] else REAL if SECRET in (part["records"] or b"") else MASKED
    return found


def fetch_as_client(n: Company, who: Caller, source: str) -> dict[str, int]:
    logins = {"password": (n.outside, "PLAIN", f"\0{who.name}\0{PASSWORD}"),
              "issuer": (n.outside, "OAUTHBEARER", f"n,,\x01auth=Bearer {who.secret}\x01\x01"), "anonymous": (n.kafka, "", "")}
    address, mechanism, message = logins[who.kind]
    with Connection(n, address=address, source=source) as c:
        if mechanism:
            assert c.call("SaslHandshake", {"mechanism": mechanism})["error_code"] == 0
            assert c.call("SaslAuthenticate", {"auth_bytes": message.encode()})["error_code"] == 0
        return fetch_all(c)


def fetch_through_api(n: Company, who: Caller, source: str, query: str = "") -> dict[str, int]:
    try:
        with Connection(n, who.secret, query, source=source) as c:
            return fetch_all(c)
    except PermissionError:
        return dict.fromkeys(TOPICS, DENIED)


def read_over_http(n: Company, who: Caller, source: str) -> dict[str, int]:
    field = f"Basic {base64.b64encode(who.secret.encode()).decode()}" if who.kind == "password" else f"Bearer {who.secret}"
    with contextlib.closing(connect(n.url(), source=source)) as c:
        replies = {name: request(c, "GET", f"/v1/topics/{name}/records", headers={"Authorization": field}) for name in TOPICS}
    assert all(reply.status in (200, 403) for reply in replies.values()), replies
    return {name: DENIED if reply.status == 403 else REAL if SECRET in reply.body else MASKED for name, reply in replies.items()}


def outcomes(n: Company, who: Caller, source: str) -> tuple[dict[str, int], dict[str, int]]:
    """For each topic, the most that any read returns, and what a backup or a standby gets."""
    reads, copies = [], dict.fromkeys(TOPICS, DENIED)
    if who.kind not in ("Cluster", "Token"):
        reads.append(fetch_as_client(n, who, source))
    if who.secret:
        reads += [read_over_http(n, who, source), fetch_through_api(n, who, source)]
        copies = fetch_through_api(n, who, source, "?purpose=link" if who.is_standby else "?purpose=backup")
    # Only the admin listener serves a redrive, which reads the dead letters of any group.
    assert all(read[name] == reads[0][name] for read in reads for name in TOPICS if name != DEAD_LETTERS), (who, source, reads)
    return {name: max(read[name] for read in reads) for name in TOPICS}, copies


# ---- answers ----

def lists_by_name(row: Row, who: Caller, name: str) -> bool:
    document = row.get("document", row)
    if who.kind == "Cluster":
        return bool(row["who"].startswith("the admin token"))
    if who.kind == "Token":
        return bool((document["kind"], document["name"]) == ("Token", who.name))
    return name in row["principals"] or (name == who.name and who.group in row["issuer_groups"])


def rows_for(rows: list[Row], who: Caller) -> list[Row]:
    """The allowing rows that apply, as a person reads the list: a name overrides its team's logins, and these override "*"."""
    classes = [who.name.rpartition("/")[0] + "/*", "*"] if who.kind not in ("Cluster", "Token") else []
    for name in who.name, *classes:
        if found := [row for row in rows if lists_by_name(row, who, name)]:
            return [row for row in found if row["effect"] == "allow"]
    return []


def can(n: Company, who: Caller, name: str, host: str = "") -> int:
    query = {"principal": who.name, "operation": "read", "name": name, "host": host, "issuer_groups": who.group}
    body = n.http("GET", "/v1/access/can?" + urllib.parse.urlencode({key: value for key, value in query.items() if value}))[1]
    if not body["allowed"]:
        return DENIED
    return REAL if body.get("cleared", True) else MASKED


def is_on_map(allowed: list[Row], who: Caller) -> bool:
    readers = [a for a in allowed if a["operation"] == "read"]
    if who.kind == "Token":
        return any(a.get("token") == who.name for a in readers)
    teams = [name for name, member in (("shop", "sam"), ("billing", "bob")) if who.name == member or who.name.startswith(f"team/{name}/")]
    names = {who.name, "*", who.name.rpartition("/")[0] + "/*", f"issuer group {who.group}", *(f"team:{name}" for name in teams)}
    return any(a["principal"] in names and "token" not in a for a in readers)


def compare(n: Company, callers: list[Caller], sources: list[str], kinds: set[tuple[str, int]]) -> None:
    rights = {name: n.http("GET", f"/v1/topics/{name}/rights")[1]["items"] for name in TOPICS}
    inventory = {item["topic"]: item["readers"] for item in n.http("GET", "/v1/personal?mode=marked")[1]["items"]}
    allowed = {item["topic"]: item["allowed"] for item in n.http("GET", "/v1/flows")[1]["items"]}
    for who in callers:
        real = [outcomes(n, who, source) for source in sources]
        for name in TOPICS:
            reads, copies = ([of_source[i][name] for of_source in real] for i in (0, 1))
            context = who, name, reads, copies, rights[name]
            kinds.add((who.kind, max(reads)))
            rows = rows_for([row for row in rights[name] if row["read"]], who)
            assert bool(rows) == (max(reads) > DENIED), context
            assert min(reads) > DENIED or all(row.get("some_hosts") for row in rows), context
            assert (max(copies) == REAL) == any(row.get("copy") for row in rows_for(rights[name], who)), context
            if name.startswith("shop.masked") and rows:
                assert rows[0].get("unmasked", False) == (max(*reads, *copies) == REAL), context
            if name in FAMILIES and who.kind != "Cluster":  # the map has no exceptions from a class
                is_listed = is_on_map(allowed[name], who)
                assert is_listed == bool(rows) or (is_listed and who.kind != "Token"), (context, allowed[name])
            assert can(n, who, name) == max(reads), context
            assert can(n, who, name, sources[-1]) == reads[-1], context
        for parent, derived in FAMILIES.items():
            sees = any(result[name] == REAL for of_source in real for result in of_source for name in (parent, *derived))
            rows = rows_for([row for row in inventory[parent] if not row.get("needs_read")], who)
            assert bool(rows) == sees, (who, parent, real, inventory[parent])


# ---- random catalogues ----

def random_grant(r: random.Random, name: str, has_hosts: bool) -> Row:
    holders = {"issuer_groups": ["analysts"]} if r.random() < 0.2 else {"principals": r.sample(HOLDERS, 2)}
    topics = {"topics": r.sample(PATTERNS, r.randint(1, 2))}
    terms = r.choice([{"operations": ["read"], **topics}, {"operations": ["read", "alter"], **topics}, {"personal": True, **topics},
                      {"role": "consumer", "groups": ["jobs"], **topics}, {"role": "consumer", "groups": ["other"], "personal": True, **topics},
                      {"operations": ["read"], "effect": "deny", **topics}, {"personal": True, "effect": "deny", **topics},
                      {"role": r.choice(["operator", "viewer"])}])
    return {"kind": "Grant", "name": name, **holders, **terms, **({"hosts": r.choice(RANGES)} if has_hosts and r.random() < 0.5 else {})}


def random_token(n: Company, r: random.Random, name: str) -> Caller:
    role = r.choice(["consumer", "consumer", "producer", "owner", "administrator", "operator", "auditor", "standby"])
    bounds = {"topics": [r.choice(PATTERNS[1:])]} if role != "standby" and r.random() < 0.6 else {}
    body = {"name": name, "role": role, "principal": r.choice([name, "bot", "sam", "eve"]), **bounds}
    status, token = send(n, None, "POST", "/v1/tokens", body)
    assert status == 201, token
    return Caller("Token", name, token["token"], is_standby=role == "standby")


def play(n: Company, seeds: range) -> None:
    logins = [Caller("Cluster", "admin", n.status["token"]), *(Caller("password", name, user(name)) for name in USERS),
              Caller("anonymous", "anonymous"), *(Caller("issuer", name, n.issuer.token(name, exp=4_000_000_000)) for name in ("named", "stranger")),
              Caller("issuer", "stranger", n.issuer.token("stranger", groups=["analysts"], exp=4_000_000_000), "analysts")]
    kinds: set[tuple[str, int]] = set()
    for seed in seeds:
        print("seed", seed)
        r, has_hosts = random.Random(seed), seed % 4 == 3
        grants = [random_grant(r, f"random-{i}", has_hosts) for i in range(r.randint(6, 14))]
        tokens = [random_token(n, r, f"token-{seed}-{i}") for i in range(4)]
        try:
            apply(n, None, *grants)
            compare(n, [*logins, *tokens], SOURCES if has_hosts else SOURCES[:1], kinds)
        finally:
            for path in *(f"grants/{g['name']}" for g in grants), *(f"tokens/{t.name}" for t in tokens):
                send(n, None, "DELETE", f"/v1/{path}")
    assert kinds >= {(kind, result) for kind in ("Token", "password", "issuer") for result in (DENIED, MASKED, REAL)}, kinds


def test_answers_equal_real_requests(n: Company) -> None:
    play(n, range(4))


@suite("soak")
def test_answers_equal_real_requests_in_many_catalogues() -> None:
    with shared() as (n,):
        play(n, range(4, 60))


# ---- single cases ----

@contextlib.contextmanager
def added(n: Company, *documents: Row) -> Iterator[None]:
    """Also revokes the tokens that the case creates."""
    apply(n, None, *documents)
    try:
        yield
    finally:
        for document in documents:
            writ(n, "delete", document["kind"].lower(), document["name"])
        for token in n.http("GET", "/v1/tokens")[1]["items"]:
            writ(n, "token", "revoke", token["name"])


def add_token(n: Company, name: str, role: str, *words: str) -> str:
    return writ(n, "token", "add", name, "--role", role, *words).stdout.split()[0]


def test_commands_name_tokens_logins_and_groups(n: Company) -> None:
    with added(n, {"kind": "Grant", "name": "staff", "issuer_groups": ["staff"], "operations": ["read"], "topics": ["shop.*"]},
               grant("clears-eve", "eve", personal=True, topics=["shop.masked"]),
               {"kind": "Webhook", "name": "own", "team": "shop", "topic": "shop.plain", "url": "http://127.0.0.1:9/"},
               {"kind": "Webhook", "name": "blocked", "team": "billing", "topic": "shop.plain", "url": "http://127.0.0.1:9/"}):
        add_token(n, "report-bot", "consumer", "--prefix", "shop.")
        add_token(n, "nightly", "operator")
        add_token(n, "of-bob", "consumer", "--principal", "bob")
        add_token(n, "gone", "consumer")
        writ(n, "token", "revoke", "gone")
        for text in writ(n, "personal", "list", "shop.plain").stdout, writ(n, "describe", "topic", "shop.plain").stdout:
            text = " ".join(text.partition("Last refusals")[0].split())
            for part in "the token report-bot", "team/shop/web", "puts in the group staff", "the token nightly by copying", "the webhook own":
                assert part in text, (part, text)
            assert not any(name in text for name in ("token gone", "webhook blocked", "team/billing")), text
        assert "eve if another Grant lets them read" in " ".join(writ(n, "personal", "list", "shop.masked").stdout.split())
        assert "masked" in run(n, "ada", "can", "report-bot", "read", "shop.masked")
        assert "outside the token's role or prefixes" in run(n, "ada", "can", "report-bot", "read", "billing.listed", code=1)
        assert "it can copy the records" in run(n, "ada", "can", "nightly", "read", "shop.plain", code=1)
        assert "the token of-bob, which acts as this principal, may" in run(n, "ada", "can", "bob", "read", "shop.plain", code=1)


def test_the_map_and_plans_use_the_same_checks(n: Company) -> None:
    readers = {"kind": "Grant", "name": "readers", "principals": ["bob", "eve"], "operations": ["read"], "topics": ["shop.*"]}
    with added(n, readers, grant("not-eve", "eve", operations=["read"], topics=["shop.*"], effect="deny")):
        add_token(n, "of-bob", "consumer", "--principal", "bob")
        allowed = n.http("GET", "/v1/flows?topic=shop.plain")[1]["items"][0]["allowed"]
        assert [(a["principal"], a.get("token")) for a in allowed if a["operation"] == "read"] == [
            ("ada", None), ("bob", None), ("bob", "of-bob"), ("team:shop", None), ("team/shop/*", None)], allowed
        plan = send(n, None, "POST", "/v1/plan", {"documents": [{**readers, "principals": ["eve"]}]})[1]
        assert [item["text"] for item in plan["access"]] == ["bob loses read on shop.*, but still reads with the token of-bob"], plan
        plan = send(n, None, "POST", "/v1/plan", {"documents": [topic("shop.new", "shop", value=VALUE, personal={"mode": "mask", "show": []})]})[1]
        (impact,) = (json.dumps(item) for item in plan["impact"] if item["code"] == "personal.masks")
        assert all(name in impact for name in ("the token of-bob", "team/shop/web", "sam")) and "eve" not in impact, impact


def test_plans_name_the_tokens_that_gain(n: Company) -> None:
    def planned(*documents: Row) -> list[str]:
        return [item["text"] for item in send(n, None, "POST", "/v1/plan", {"documents": documents})[1]["access"]]

    deny = grant("not-billing", "team:billing", operations=["read"], topics=["shop.*"], effect="deny")
    with added(n, deny):
        add_token(n, "report-bot", "consumer", "--prefix", "shop.")
        add_token(n, "of-bob", "consumer", "--principal", "bob", "--prefix", "shop.masked")
        assert planned(grant("clears", "report-bot", personal=True, topics=["shop.*"]))[1:] == [
            "report-bot gains unmasked read on shop.masked and 1 more topic with the token report-bot"]
        assert "bob gains read on shop.masked with the token of-bob" in planned({**deny, "topics": ["shop.plain"]})
        # Bob has no Grant, so only his token gains when he leaves the team.
        assert "bob gains read on shop.masked with the token of-bob" in planned(team("billing", "eve"))
        apply(n, None, team("billing", "bob", "eve"))
        try:
            status, body = send(n, "eve", "POST", "/v1/apply", {"documents": [team("billing", "eve")]})
            assert status == 409 and body["code"] == "change.waits", body
        finally:
            apply(n, None, team("billing", "bob"))


def test_a_page_of_the_map_is_bounded() -> None:
    names = [f"shop.t{i:02}" for i in range(30)]
    with EventsNode() as n:
        set_up(n, "ada", admins("ada"), team("shop"), *(topic(name, "shop", partitions=1) for name in names),
               *({"kind": "Grant", "name": f"g{i}", "principals": [f"p{i}-{k}" for k in range(50)], "operations": ["read", "write"],
                  "topics": ["shop.*"]} for i in range(20)))
        first = n.http("GET", "/v1/flows?limit=1000")[1]
        second = n.http("GET", f"/v1/flows?limit=1000&cursor={first['next']}")[1]
        assert second["items"] and not second["next"] and [item["topic"] for item in first["items"] + second["items"]] == names


def test_answers_hide_what_the_caller_may_not_view(n: Company) -> None:
    with added(n, grant("everybody", "*", operations=["read"], topics=["shop.plain"]),
               grant("of-billing", "hidden-service", operations=["read"], topics=["billing.listed"])):
        own, auditor = add_token(n, "own", "consumer"), add_token(n, "audit", "auditor")
        add_token(n, "hidden-token", "consumer")
        paths = "/v1/personal?topic=shop.plain", "/v1/topics/shop.plain/rights", "/v1/flows?topic=shop.plain"
        for who, secrets in ("sam", ("hidden-", "team/billing/app", '"eve"', '"ada"')), (own, ("hidden-", "team/shop/web", "everybody")):
            for path in paths:
                status, body = send(n, who, "GET", path)
                shown = json.dumps([(item["allowed"], item["differences"]) for item in body["items"]] if "flows" in path else body)
                assert status == 200 and not any(name in shown for name in secrets), (who, shown)
                assert "flows" in path or "more that you may not view" in shown, shown
        assert "team/shop/web" in run(n, "sam", "personal", "list", "shop.plain")
        assert all(name in run(n, auditor, "personal", "list", "shop.plain") for name in ("hidden-token", "hidden-service"))
        texts = {run(n, "sam", "can", name, "read", "shop.masked", code=1) for name in ("hidden-token", "no-such-token")}
        assert len(texts) == 1 and "tokens that you may not view were not checked" in texts.pop(), texts
        assert "for the token own" in run(n, own, "can", "own", "read", "shop.masked")


def test_everyone_reads_while_access_control_is_off() -> None:
    with EventsNode() as n:
        apply(n, None, team("shop"), topic("shop.plain", "shop", value=VALUE, personal=LABEL))
        assert "yes: only because access control is off" in writ(n, "can", "anonymous", "read", "shop.plain").stdout
        assert not n.http("GET", "/v1/access/can?principal=eve&operation=read&name=shop.plain")[1]["allowed_by_rules"]
        for words in ("personal", "list"), ("describe", "topic", "shop.plain"):
            assert "everyone, because access control is off" in writ(n, *words).stdout
        writ(n, "token", "add", "writer", "--role", "producer")
        assert writ(n, "can", "writer", "read", "shop.plain", check=False).returncode == 1


if __name__ == "__main__":
    main(sys.modules[__name__])
