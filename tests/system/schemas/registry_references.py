"""Who may read the versions that a schema refers to."""
import contextlib
import json
import sys
import tempfile
import urllib.parse
from collections.abc import Iterator
from typing import Any

from links.link_rules import grant, record_type
from links.link_rules import send as produce
from suites import needs, suite
from support.link_node import LinkNode
from support.standby_node import SiteNode, pair
from support.teams import admins, apply, send, set_up, team

import node

CASE_DEFAULTS = suite("gate")
USERS = "ada reader writer mallory"


@contextlib.contextmanager
def shared() -> Iterator[LinkNode]:
    with LinkNode("--governance", "optional") as n:
        set_up(n, USERS, admins("ada"), team("shop", "ada"))
        yield n


@contextlib.contextmanager
def earlier_release() -> Iterator[Any]:
    """There, a registrant could refer to what it may not read."""
    from support.releases import Upgraded  # which imports this module
    with Upgraded(1, "0.7.0") as n:
        set_up(n, USERS, admins("ada"))
        yield n


def path(subject: str, rest: str = "") -> str:
    return f"/subjects/{urllib.parse.quote(subject, safe='')}{rest}"


def schema(name: str, *fields: str, **references: str) -> dict[str, Any]:
    """A record with a field for each TYPE="SUBJECT@VERSION"."""
    return {"schema": record_type(name, *fields, **{kind.lower(): kind for kind in references}),
            "references": [{"name": kind, "subject": to.split("@")[0], "version": int(to.split("@")[1])} for kind, to in references.items()]}


def register(n: Any, who: str | None, subject: str, body: dict[str, Any]) -> Any:
    status, found = send(n, who, "POST", path(subject, "/versions"), body)
    assert status == 200, found
    return found


def reads(n: Any, who: str, subject: str, version: int = 1) -> bool:
    statuses = {send(n, who, "GET", path(subject, f"/versions/{version}{rest}"))[0] for rest in ("", "/schema", "?deleted=true")}
    assert statuses in ({200}, {403}), (who, subject, version, statuses)
    return statuses == {200}


def diamond(n: Any, prefix: str, who: str | None = None) -> dict[str, Any]:
    """PREFIX.orders refers to .line and .tax, which both refer to the second of the three versions of .money."""
    for fields in ("a", "ab", "abc"):
        register(n, None, f"{prefix}.money", schema("Money", *fields))
    for name in ("Line", "Tax"):
        register(n, None, f"{prefix}.{name.lower()}", schema(name, Money=f"{prefix}.money@2"))
    order = schema("Order", Line=f"{prefix}.line@1", Tax=f"{prefix}.tax@1")
    register(n, who, f"{prefix}.orders-value", order)
    apply(n, None, grant(f"{prefix}.reads", "reader", "read", topics=[f"{prefix}.orders"]))
    return order


def test_exactly_the_referenced_versions_are_readable(n: LinkNode) -> None:
    diamond(n, "a")
    assert reads(n, "reader", "a.line") and reads(n, "reader", "a.tax")
    assert [reads(n, "reader", "a.money", version) for version in (1, 2, 3, 4)] == [False, True, False, False]
    assert not reads(n, "mallory", "a.money", 2)
    assert [send(n, "reader", "GET", path(subject, "/versions/latest"))[0] for subject in ("a.line", "a.money")] == [200, 403]
    lookups = [send(n, "reader", "POST", path("a.money"), schema("Money", *fields)) for fields in ("ab", "abc", "x")]
    assert lookups[0][1]["version"] == 2 and lookups[1][0] == 403 and lookups[1] == lookups[2], lookups
    for method, rest, body in (("GET", "/versions", None), ("GET", "/metadata", None), ("GET", "/versions/2/referencedby", None),
                               ("POST", "/versions", schema("Money", *"abcd")), ("DELETE", "/versions/2", None)):
        assert send(n, "reader", method, path("a.money", rest), body)[0] == 403, (method, rest)
    assert "a.money" not in send(n, "reader", "GET", "/subjects")[1]

    register(n, None, ":.dev:a.money", schema("Money", "secret"))
    register(n, None, ":.dev:a.money", schema("Money", "secret", "b"))
    assert not reads(n, "reader", ":.dev:a.money", 2)


@needs("0.7.0")
def test_a_registration_opens_no_forbidden_subject() -> None:
    with earlier_release() as n:
        order = diamond(n, "b")
        apply(n, None, grant("b.own", "mallory", "write", topics=["b.own*"]), grant("b.line", "mallory", "describe", topics=["b.line"]))
        register(n, "mallory", "b.own1", schema("Bait", Money="b.money@3"))
        register(n, "mallory", "b.own2", schema("Outer", Bait="b.own1@1"))
        for _ in range(2):
            register(n, "mallory", "b.own3", order)  # it gets the ID of the administrator's schema
        n.restart_all()
        register(n, "mallory", "b.own3", order)  # a running producer goes on working
        assert not reads(n, "mallory", "b.money", 3) and not reads(n, "mallory", "b.tax")
        assert reads(n, "mallory", "b.money", 2), "b.line refers to it"


@needs("0.7.0")
def test_the_registrant_must_read_the_references() -> None:
    with earlier_release() as n:
        apply(n, None, grant("c.writes", "writer", "write", topics=["c.orders"]), grant("c.types", "writer", "describe", topics=["c.line"]))
        order = diamond(n, "c", "writer")
        n.restart_all()
        assert not reads(n, "reader", "c.tax")
        apply(n, None, grant("c.types", "writer", "describe", topics=["c.line", "c.tax"]))
        assert not reads(n, "reader", "c.tax")
        again = register(n, "writer", "c.orders-value", order)
        assert again["version"] == 1 and again == register(n, "writer", "c.orders-value", order)
        assert reads(n, "reader", "c.tax") and reads(n, "reader", "c.money", 2)


def test_only_an_administrators_import_shares_what_its_author_may_not_read(n: LinkNode) -> None:
    diamond(n, "i")
    apply(n, None, grant("i.no", "ada", "all", topics=["i.money"], effect="deny"), grant("i.own", "mallory", "all", topics=["i.own"]),
          grant("i.both", "reader", "read", topics=["i.own", "i.moved"]))
    for who, subject, version in (("mallory", "i.own", 1), ("ada", "i.moved", 3)):
        n.change("PUT", f"/mode/{subject}", {"mode": "IMPORT"})
        body = schema("Imported", Money=f"i.money@{version}") | {"id": 9000 + version, "version": 1}
        assert send(n, who, "POST", path(subject, "/versions"), body)[0] == (200 if who == "ada" else 403)
    assert not reads(n, "reader", "i.money", 1) and reads(n, "reader", "i.money", 3)


def test_denies_revocation_and_deletion(n: LinkNode) -> None:
    diamond(n, "d")
    for operation in ("describe", "read"):
        apply(n, None, grant("d.no", "reader", operation, topics=["d.money"], effect="deny"))
        assert not reads(n, "reader", "d.money", 2) and reads(n, "reader", "d.line")
        assert send(n, "reader", "POST", path("d.money"), schema("Money", *"ab"))[0] == 403
    apply(n, None, grant("d.no", "reader", "all", topics=["d.orders"], effect="deny"))
    assert not reads(n, "reader", "d.line")
    n.command("delete", "grant", "d.no")
    assert reads(n, "reader", "d.money", 2)
    n.command("delete", "grant", "d.reads")
    assert not reads(n, "reader", "d.money", 2)

    apply(n, None, grant("d.reads", "reader", "read", topics=["d.orders"]))
    n.change("DELETE", path("d.orders-value"), None)
    assert reads(n, "reader", "d.money", 2), "stored records can still have the schema"
    n.change("DELETE", path("d.orders-value", "?permanent=true"), None)
    assert not reads(n, "reader", "d.money", 2)


def test_a_serializer_registers_the_imports_that_its_schema_already_has(n: LinkNode) -> None:
    def proto(text: str, *files: str) -> dict[str, Any]:
        return {"schemaType": "PROTOBUF", "schema": f'syntax = "proto3"; {text}', "references": [{"name": f, "subject": f, "version": 1} for f in files]}
    ship, event = proto("message Ship { string id = 1; }"), proto('import "ship.proto"; message Event { Ship ship = 1; }', "ship.proto")
    known = send(n, None, "POST", path("ship.proto", "/versions"), ship)[1]["id"]
    register(n, None, "p.events-value", event)
    apply(n, None, grant("p.writes", "writer", "write", topics=["p.events"]))
    status, body = send(n, "writer", "POST", path("ship.proto", "/versions"), ship)
    assert status == 200 and body["id"] == known, body
    assert send(n, "writer", "POST", path("p.events-value", "/versions"), event)[0] == 200
    for who, sent in (("writer", proto("message Ship { string id = 1; int32 n = 2; }")), ("mallory", ship)):
        status, body = send(n, who, "POST", path("ship.proto", "/versions"), sent)
        assert status == 403 and "needs a Grant" in body["message"], body
    assert send(n, None, "GET", path("ship.proto", "/versions"))[1] == [1]


def test_a_contract_keeps_what_its_earlier_versions_share(n: LinkNode) -> None:
    order = diamond(n, "e")
    apply(n, None, {"kind": "Topic", "name": "e.orders", "team": "shop", "value": {
        "format": "avro", "framing": "confluent", "schema": json.loads(order["schema"]), "references": {"Line": "e.line", "Tax": "e.tax"}}})
    assert reads(n, "reader", "e.money", 2)


def test_a_link_names_uncovered_subjects_and_shares_references() -> None:
    with LinkNode() as old, LinkNode() as n:
        diamond(old, "f")
        for topic in ("f.orders", "f.unread", "elsewhere"):
            produce(old, topic, b"1")
        for subject in ("f.unread-value", "elsewhere-value", "f.orders-key"):
            register(old, None, subject, {"schema": '"string"'})
        apply(old, None, grant("wide", "mallory", "write", topics=["elsewhere", "f.m*"]))
        set_up(n, USERS, admins("ada"))
        n.link(old, ["f.*"], follow=["acls", "schemas"], registry=old.me["admin"])
        plan = n.command("plan", "-f", "-", stdin=json.dumps(n.http("GET", "/v1/links/old")[1]["document"]))
        assert "these subjects: f.line, f.money, f.tax, elsewhere-value, f.unread-value;" in plan.stderr, plan.stderr
        assert "f.money" not in plan.stdout

        node.wait(lambda: send(n, "reader", "GET", path("f.orders-value", "/versions/1"))[0] == 200, 60, n.link_status)
        assert reads(n, "reader", "f.money", 2) and not reads(n, "reader", "f.money", 1) and not reads(n, "mallory", "f.money", 2)


@suite("soak")
def test_standbys_and_backups_keep_who_may_read() -> None:
    def check(n: LinkNode) -> None:
        assert reads(n, "reader", "g.money", 2) and not reads(n, "mallory", "g.money", 3)

    with pair(SiteNode, SiteNode) as (a, b), LinkNode() as restored, tempfile.TemporaryDirectory() as directory:
        set_up(a, USERS, admins("ada"), grant("own", "mallory", "write", topics=["own"]))
        diamond(a, "g")
        assert send(a, "mallory", "POST", path("own", "/versions"), schema("Bait", Money="g.money@3"))[0] == 403
        node.wait(lambda: send(b, "reader", "GET", path("g.money", "/versions/2"))[0] == 200, 60, b.link_status)
        check(b)
        a.command("backup", directory + "/saved")
        restored.command("restore", directory + "/saved")
        restored.command("restore", "--open")
        check(restored)


if __name__ == "__main__":
    node.main(sys.modules[__name__])
