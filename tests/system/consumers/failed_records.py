"""The failed records of Spring and Kafka Connect, on another team's topic whose contract has no `retry`."""
import contextlib
import json
import struct
import sys
from collections.abc import Iterator
from typing import Any

from suites import suite
from support.command_line import writ
from support.failure_client import Client, connect, contract, spring
from support.team_member import MemberNode
from support.teams import admins, apply, send, set_up, team, topic
from support.users import user

from node import Node, main, wait

CASE_DEFAULTS = suite("gate")
UNKNOWN, TOO_LARGE, DENIED, EXISTS, INVALID_PARTITIONS, POLICY_VIOLATION, INVALID_RECORD = 3, 10, 29, 36, 37, 44, 87


@contextlib.contextmanager
def shared() -> Iterator[tuple[MemberNode]]:
    with MemberNode("--governance", "on") as n:
        readers = [{"kind": "Grant", "name": name, "principals": [f"team:{name}"], "role": "consumer", "topics": ["shop.*"],
                    "groups": [name + "*"]} for name in ("billing", "mail")]
        set_up(n, "ada sam bob mia eve uma", admins("ada"), team("shop", "sam"), team("billing", "bob"), team("mail", "mia"), *readers,
               {"kind": "Policy", "name": "shop", "prefix": "shop.", "owner": "shop"})
        yield (n,)


def read(n: Any, name: str, who: str = "bob") -> list[dict[str, Any]]:
    lines = writ(n, "read", name, "--from", "start", "-o", "json", by=user(who)).splitlines()
    records = [line for line in lines if line.startswith("{")]  # the rest is about withheld records
    return [r | {h["name"]: h.get("value") for h in r["headers"]} for r in map(json.loads, records)]


def test_a_reader_creates_the_topics_of_its_group(n: MemberNode) -> None:
    contract(n, "shop.a", partitions=2)
    contract(n, "shop.delayed", retry=["1h"])
    with Client(n, "bob") as bob, Client(n, "eve") as eve:
        assert bob.call("InitProducerId", {"transactional_id": None, "producer_id": -1, "producer_epoch": -1})["error_code"] == 0
        assert bob.find("shop.a.retry-1.billing")["error_code"] == UNKNOWN
        for name in "shop.a.dead.billing", "shop.a.retry-1.billing-0", "shop.delayed.dead.billing":
            assert (eve.create(name), bob.create(name), bob.create(name), eve.create(name)) == (DENIED, 0, EXISTS, DENIED), name
        assert len(bob.find("shop.a.dead.billing")["partitions"]) == 2
        assert bob.find("shop.a.retry-1.billing")["error_code"] == UNKNOWN, "only what the group names"
        assert (bob.create("shop.a.dead.mail"), bob.create("shop.a.retry-2.billing")) == (DENIED, POLICY_VIOLATION)
        more = {"topics": [{"name": "shop.a.dead.billing", "count": 9, "assignments": None}], "timeout_ms": 60000}
        assert bob.call("CreatePartitions", more)["results"][0]["error_code"] == INVALID_PARTITIONS
        settings = {"resources": [{"resource_type": 2, "resource_name": "shop.a.dead.billing", "configuration_keys": None}]}
        assert [c.call("DescribeConfigs", settings)["results"][0]["error_code"] for c in (bob, eve)] == [0, DENIED]
        apply(n, None, {"kind": "Grant", "name": "none", "principals": ["bob"], "effect": "deny", "operations": ["write"],
                        "topics": ["shop.*", "shop.a.dead.billing-no"]})
        assert (bob.create("shop.a.dead.billing-yes"), bob.create("shop.a.dead.billing-no")) == (0, DENIED)


def test_the_frameworks_give_the_reason_and_the_origin(n: MemberNode) -> None:
    contract(n, "shop.b")
    dead, retry = "shop.b.dead.billing", "shop.b.retry-1.billing"
    stored = [("writ-retry-reason", b"first"), ("writ-retry-origin", b"shop.b/0/4"), ("writ-retry-attempts", b"1")]
    cases = [(spring("kafka_dlt-", "shop.b", 1), "Timeout: bank is down", "shop.b/0/1"),
             (spring("kafka_dlt-", "upstream", 9) + spring("kafka_dlt-", "shop.b", 2), "Timeout: bank is down", "shop.b/0/2"),
             (connect("shop.b", 3), "DataException: not Avro", "shop.b/0/3"),
             (stored + spring("kafka_", retry, 0, b"again"), "Timeout: again", "shop.b/0/4"),
             (spring("kafka_", "shop.b", 4) + stored, "first", "shop.b/0/4"),
             ([("writ-retry-reason", b"mine"), *spring("kafka_", "shop.b", -1)], "mine", "shop.b"),
             (connect("shop.b", 5, "ä".encode() * 600), "DataException: " + "ä" * 504, "shop.b/0/5"),
             ([], "the consumer gave no reason", "shop.b")]
    with Client(n, "bob") as bob:
        assert [bob.send(dead, headers) for headers, _, _ in cases] == [0] * len(cases)
        assert [(r["writ-retry-reason"], r["writ-retry-origin"]) for r in read(n, dead)] == [case[1:] for case in cases]
        assert "when the group subscribes" in writ(n, "redrive", "shop.b", "--group", "billing", by=user("bob"), code=1)
        assert (bob.send(retry, []), bob.send(retry, spring("kafka_", "shop.b", 6))) == (INVALID_RECORD, 0)
    assert f"8 records went into {retry}" in writ(n, "redrive", "shop.b", "--group", "billing", by=user("bob"))
    assert [r["writ-retry-reason"] for r in read(n, retry)[1:]] == [reason for _, reason, _ in cases]
    with Client(n, "bob") as bob:
        assert [bob.send(retry, headers, b"[]") for headers in (stored, spring("kafka_", "shop.b", 7))] == [INVALID_RECORD, 0]
    assert [(r["writ-retry-origin"], "payload.invalid" in r["writ-retry-refused"]) for r in read(n, dead)] == [("shop.b/0/7", True)]
    assert len(read(n, retry)) == len(cases) + 1


def test_a_reader_finds_its_dead_letters_in_the_console_and_in_traces(n: MemberNode) -> None:
    contract(n, "shop.g", index=["/n"])
    apply(n, None, {"kind": "Grant", "name": "one", "principals": ["uma"], "role": "consumer", "topics": ["shop.g"], "groups": ["u"]})
    with Client(n, "uma") as uma, Client(n, "bob") as bob:
        assert uma.send("shop.g.dead.u", connect("shop.g", 0)) == bob.send("shop.g.dead.billing", []) == 0
    assert [t["name"] for t in send(n, "uma", "GET", "/v1/activity/topics?search=.dead.")[1]["items"]] == ["shop.g.dead.u"]
    assert [send(n, "uma", "GET", f"/v1/topics/shop.g.dead.{group}/partitions")[0] for group in ("u", "billing")] == [200, 403]
    traced = writ(n, "trace", "1", by=user("uma"))
    assert "attempt 1: DataException: not Avro" in traced and "billing" not in traced, traced


def test_a_stack_trace_does_not_make_a_record_too_large(n: MemberNode) -> None:
    contract(n, "shop.c")
    value = json.dumps({"email": "x" * ((1 << 20) - 100)}).encode()
    with Client(n, "bob") as bob:
        for name, error in ("shop.c.retry-1.billing", INVALID_RECORD), ("shop.c.dead.billing", TOO_LARGE):
            assert [bob.send(name, spring("kafka_", "shop.c", 0, trace=b"t" * size), value) for size in (20000, 300000)] == [0, 0]
            assert [(len(r["kafka_exception-stacktrace"]), "writ-retry-refused" in r) for r in read(n, name)] == [
                (20000, False), (4096, False)]
            assert bob.send(name, spring("kafka_", "shop.c", 0), value * 2) == error


def test_masks_and_erasures_cover_them(n: MemberNode) -> None:
    contract(n, "shop.d", index=["/email"], personal={"mode": "mask", "show": ["/n"], "subject": "/email"})
    contract(n, "shop.e", personal={"mode": "mask", "fields": ["/email"]})
    quote, attempts = b"cannot mail ann@example.com", ("retry_topic-attempts", struct.pack(">i", 2))
    with Client(n, "bob") as bob, Client(n, "sam") as sam:
        for name in "shop.d", "shop.e":
            assert sam.send(name, []) == 0
            dead, failure = name + ".dead.billing", spring("kafka_", name, 0, quote, quote)
            assert bob.send(dead, [*failure, attempts]) == 0
            assert bob.send(dead, [("writ-masked", name.encode()), *connect(name, 0, quote)], b'{"email":"masked","n":1}') == 0
            assert bob.send(dead, spring("kafka_dlt-", name, 0, quote, quote), b"{ann@example.com") == 0
            shown = read(n, dead)
            assert len(shown) == 2 and "ann@" not in json.dumps(shown), shown
            assert "retry_topic-attempts" in shown[0], "without it, Spring retries for ever"
    apply(n, None, {"kind": "Grant", "name": "cleared", "principals": ["bob"], "topics": ["shop.d"], "personal": True})
    assert len(read(n, "shop.d.dead.billing")) == 3
    erase = ("erase", "--subject", "ann@example.com", "--reference", "DSR-1", "--accept", "loses-records")
    assert "shop.d.dead.billing partition 0: some records cannot be decoded" in writ(n, *erase, code=1)
    writ(n, *erase, "--accept", "incomplete")
    wait(lambda: read(n, "shop.d.dead.billing") == [], seen=lambda: read(n, "shop.d.dead.billing"))


def test_one_team_cannot_use_up_the_groups(n: MemberNode) -> None:
    contract(n, "shop.f")
    with Client(n, "bob") as bob, Client(n, "mia") as mia:
        names = [f"shop.f.{('dead', 'retry-1')[i % 2]}.billing-{i}" for i in range(100)]
        asked = [{"name": name, "num_partitions": -1, "replication_factor": -1} for name in names]
        assert {t["error_code"] for t in bob.call("CreateTopics", {"topics": asked, "timeout_ms": 60000})["topics"]} == {0}
        assert bob.create("shop.f.dead.billing-100") == POLICY_VIOLATION
        assert bob.create("shop.f.retry-1.billing-0") == bob.create("shop.f.dead.billing-1") == 0
        assert mia.create("shop.f.dead.mail") == 0


def test_an_adopting_policy_does_not_take_the_name(n: MemberNode) -> None:
    apply(n, None, {"kind": "Policy", "name": "cdc", "prefix": "cdc.", "owner": "billing", "adopt": {"team": "billing"}},
          topic("cdc.rows", "billing"),
          {"kind": "Grant", "name": "cdc", "principals": ["bob"], "operations": ["create"], "topics": ["cdc.*"]})
    with Client(n, "bob") as bob:
        assert bob.create("cdc.rows.dead.billing", 1, 1) == bob.send("cdc.rows.dead.billing", connect("cdc.rows", 0)) == 0
    assert read(n, "cdc.rows.dead.billing")[0]["writ-retry-origin"] == "cdc.rows/0/0"


def test_the_names_are_reserved() -> None:
    earlier = ["shop.a.dead.old", "shop.a.retry-1.old"]
    with Node("--governance", "optional") as n, Client(n) as client:
        def is_derived(name: str) -> bool:
            return "ladder" in n.http("GET", "/v1/topics/" + name)[1]

        def violations(*documents: Any) -> str:
            status, body, _ = n.http("POST", "/v1/apply", {"documents": documents})
            assert status == 422, body
            return str(body)

        assert [client.create(name, 1, 1) for name in earlier] == [0, 0]
        apply(n, None, team("shop"), topic("shop.a", "shop", partitions=2))
        assert client.create("shop.a.dead.created", 3, 1) == 0
        assert len(client.find("shop.a.dead.created")["partitions"]) == 2
        client.find("shop.a.dead.automatic", creates=True)
        client.find("shop.a.retry-1.automatic", creates=True)
        assert all(is_derived("shop.a." + name) for name in ("dead.created", "dead.automatic", "retry-1.automatic"))
        for rest, code in ("retry-2.g", "retry.taken"), ("dead.a--2Eb", "retry.taken"), ("quarantine", "quarantine.taken"), (
                "objects", "attachments.name"):
            assert client.create("shop.a." + rest, 1, 1) == POLICY_VIOLATION, rest
            assert client.find("shop.a." + rest, creates=True)["error_code"] in (UNKNOWN, POLICY_VIOLATION), rest
            assert code in violations(topic("shop.a." + rest, "shop")), rest
        assert "retry.taken" in violations(topic("shop.a.dead.own", "shop"))
        assert "retry.taken" in violations(topic("shop.b", "shop"), topic("shop.b.dead.own", "shop"))

        # Topics that had such a name first stay ordinary ones, also in a restored cluster.
        assert client.send(earlier[0], [], b"plain") == 0
        apply(n, None, topic(earlier[1], "shop", partitions=1))
        assert not any(is_derived(name) for name in earlier)
        writ(n, "backup", f"{n.base}/backup")
        with Node("--governance", "optional") as restored:
            writ(restored, "restore", f"{n.base}/backup")
            assert "plain" in writ(restored, "read", earlier[0], "--from", "start")
            assert [restored.http("GET", "/v1/topics/" + name)[1].get("ladder", "none") for name in earlier] == ["none"] * 2


if __name__ == "__main__":
    main(sys.modules[__name__])
