"""Retries and dead letters stay deliverable when the contract changes, and belong to their group's state."""
import contextlib
import json
import struct
import sys
from collections.abc import Iterator
from typing import Any

from suites import suite
from support.command_line import writ
from support.failure_client import Client, contract
from support.team_member import MemberNode
from support.teams import accept, admins, apply, pending, send, set_up, team, topic
from support.users import user

from node import main, wait

CASE_DEFAULTS = suite("gate")
NON_EMPTY_GROUP, INVALID_RECORD = 68, 87
REASON = [("writ-retry-reason", b"bug")]
NUMBER, TEXT = {"type": "integer"}, {"type": "string"}


@contextlib.contextmanager
def shared() -> Iterator[tuple[MemberNode]]:
    with MemberNode("--governance", "on") as n:
        readers = {"kind": "Grant", "name": "billing", "principals": ["team:billing", "uma"], "role": "consumer",
                   "topics": ["shop.*"], "groups": ["billing*"]}
        deleter = {"kind": "Grant", "name": "uma", "principals": ["uma"], "operations": ["delete"], "groups": ["billing*"]}
        set_up(n, "ada sam bob uma", admins("ada"), team("shop", "sam"), team("billing", "bob"), readers, deleter,
               topic("billing.own", "billing"))  # a team without topics may delete no groups
        yield (n,)


def change(n: Any, name: str, value: dict[str, Any], **more: Any) -> None:
    document = topic(name, "shop", **{"value": {"compatibility": "NONE", **value}, "partitions": 1, "retry": ["1h"], **more})
    status, body = send(n, None, "POST", "/v1/apply", {"documents": [document], "accept": ["breaks-schema", "reveals-data"]})
    assert status == 200, body


def json_value(*required: str, **properties: Any) -> dict[str, Any]:
    return {"format": "json", "schema": {"type": "object", "properties": properties, "required": required, "additionalProperties": False}}


def minimum(least: int) -> list[dict[str, str]]:
    return [{"name": "minimum", "expression": f"value.n >= {least}"}]


def retried(n: Any, name: str, *values: Any) -> list[bool]:
    """Which of the values does the first retry topic accept?"""
    with Client(n, "bob") as bob:
        errors = [bob.send(f"{name}.retry-1.billing", REASON, v if isinstance(v, bytes) else json.dumps(v).encode()) for v in values]
    assert set(errors) <= {0, INVALID_RECORD}, errors
    return [error == 0 for error in errors]


def values(n: Any, name: str, who: str = "bob") -> list[Any]:
    lines = writ(n, "read", name, "--from", "start", "-o", "json", by=user(who)).splitlines()
    return [json.loads(line).get("value") for line in lines if line.startswith("{")]


def test_one_enforced_version_must_accept_the_whole_record(n: MemberNode) -> None:
    change(n, "shop.a", json_value(n=NUMBER, draft=TEXT), mode="shadow")
    change(n, "shop.a", json_value(n=NUMBER, removed=TEXT), rules=minimum(5))
    with Client(n, "bob") as bob:
        for value in b'{"n":5,"removed":"x"}', b'{"n":4}':
            assert bob.send("shop.a.dead.billing", [*REASON, ("writ-retry-origin", b"shop.a/0/0")], value) == 0
    change(n, "shop.a", json_value("added", n=NUMBER, added=TEXT), rules=minimum(1))
    assert "1 record went" in writ(n, "redrive", "shop.a", "--group", "billing", by=user("bob"), code=1)
    assert (values(n, "shop.a.retry-1.billing"), values(n, "shop.a.dead.billing")) == ([{"n": 5, "removed": "x"}], [{"n": 4}])
    assert retried(n, "shop.a", {"n": 5}, {"n": 1, "added": "x"}, {"n": 1}, {"n": 5, "draft": "x"},
                   {"n": 5, "removed": "x", "added": "x"}) == [True, True, False, False, False]


def test_the_rules_of_policies_are_those_of_the_time(n: MemberNode) -> None:
    policy = {"kind": "Policy", "name": "b", "prefix": "shop.b"}
    apply(n, None, {**policy, "rules": minimum(5)})
    change(n, "shop.b", json_value(n=NUMBER))
    assert retried(n, "shop.b", {"n": 5}, {"n": 4}) == [True, False]
    apply(n, None, {**policy, "rules": minimum(9)})
    assert retried(n, "shop.b", {"n": 5}, {"n": 4}) == [True, False]
    change(n, "shop.b", json_value(n=NUMBER, later=TEXT))
    assert retried(n, "shop.b", {"n": 5}, {"n": 5, "later": "x"}, {"n": 9, "later": "x"}) == [True, False, True]


def test_a_retired_schema_can_be_named(n: MemberNode) -> None:
    def avro(*names: str) -> int:
        schema = {"type": "record", "name": "Order", "fields": [{"name": name, "type": "long"} for name in names]}
        change(n, "shop.c", {"format": "avro", "framing": "confluent", "accept": "latest", "schema": schema})
        return int(n.http("GET", "/subjects/shop.c-value/versions/latest")[1]["id"])
    old, new = (struct.pack(">bi", 0, avro(*names)) for names in ("a", "ab"))
    assert retried(n, "shop.c", old + b"\2", new + b"\2\4", new + b"\2", old + b"\2\4") == [True, True, False, False]
    assert values(n, "shop.c.retry-1.billing") == [{"a": 1}, {"a": 1, "b": 2}]


def test_a_removed_field_stays_masked(n: MemberNode) -> None:
    change(n, "shop.d", json_value(n=NUMBER, email=TEXT), personal={"mode": "mask", "show": ["/n"]})
    change(n, "shop.d", json_value("added", n=NUMBER, added=TEXT), personal={"mode": "mask", "show": ["/n"]})
    assert retried(n, "shop.d", {"n": 1, "email": "ann@example.com"}) == [True]
    [masked] = values(n, "shop.d.retry-1.billing")
    assert masked["n"] == 1 and "ann@" not in json.dumps(masked), masked
    with Client(n, "bob") as bob:
        assert bob.send("shop.d.retry-1.billing", [*REASON, ("writ-masked", b"shop.d")], json.dumps(masked).encode()) == 0


def test_a_lower_limit_strands_no_large_record(n: MemberNode) -> None:
    change(n, "shop.e", json_value(text=TEXT), limits={"record": "2MiB"})
    with Client(n, "bob") as bob:
        assert bob.send("shop.e.dead.billing", REASON, json.dumps({"text": "x" * 1_500_000}).encode()) == 0
    change(n, "shop.e", json_value(text=TEXT), limits={"record": "1KiB"})
    assert "1 record went" in writ(n, "redrive", "shop.e", "--group", "billing", by=user("bob"))


def test_a_group_is_deleted_only_with_its_records(n: MemberNode) -> None:
    group, bob = "billing-f", user("bob")
    contract(n, "shop.f", retry=["1h"])
    with Client(n, "bob") as client:
        assert [client.send(f"shop.f.{part}.{group}", REASON) for part in ("retry-1", "retry-1", "dead")] == [0, 0, 0]
        wait(lambda: send(n, "bob", "GET", f"/v1/groups/{group}")[0] == 200)
        assert group in writ(n, "get", "groups", by=bob)
        [described] = client.call("DescribeGroups", {"groups": [group]})["groups"]
        assert described["group_state"] == b"Empty", described
        assert client.call("DeleteGroups", {"groups_names": [group]})["results"][0]["error_code"] == NON_EMPTY_GROUP
    told = writ(n, "delete", "group", group, by=bob, code=1)
    assert "retries: up to 2, dead letters: up to 1" in told and "loses-records" in told, told
    assert "needs the permission" in writ(n, "delete", "group", group, "--accept", "loses-records", by=user("uma"), code=1)
    assert len(values(n, f"shop.f.dead.{group}")) == 1
    writ(n, "delete", "group", group, "--accept", "loses-records", by=bob)
    assert values(n, f"shop.f.dead.{group}") == values(n, f"shop.f.retry-1.{group}") == []
    wait(lambda: "loses-records" in json.dumps(n.http("GET", "/v1/audit?action=group.delete")[1]["items"][:1]))
    assert "there is no group" in writ(n, "redrive", "shop.f", "--group", group, by=bob, code=1)


def test_a_policy_requires_an_approval_to_lose_them(n: MemberNode) -> None:
    contract(n, "shop.g")
    apply(n, None, {"kind": "Policy", "name": "g", "prefix": "shop.g", "deletion": {"approval": True}})
    with Client(n, "bob") as bob:
        assert bob.send("shop.g.dead.billing-g", REASON) == 0
    assert "needs an approval" in writ(n, "delete", "group", "billing-g", "--accept", "loses-records", by=user("ada"), code=1)
    assert accept(n, "ada", pending(send(n, "sam", "POST", "/v1/topics/shop.g.dead.billing-g/cut?starts=1&accept=loses-records"))) == "done"
    wait(lambda: values(n, "shop.g.dead.billing-g") == [])
    writ(n, "delete", "group", "billing-g", by=user("bob"))


if __name__ == "__main__":
    main(sys.modules[__name__])
