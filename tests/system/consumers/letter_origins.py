"""A sink that reads the topics of two teams, and writes all its dead letters to one topic."""
import contextlib
import json
import sys
from collections.abc import Iterator
from typing import Any

from suites import needs, suite
from support.command_line import writ
from support.failure_client import ORDER, VALUE, Client, connect, spring
from support.releases import Upgraded
from support.team_member import MemberNode
from support.teams import admins, apply, set_up, team, topic
from support.users import user

from node import main, wait

CASE_DEFAULTS = suite("gate")


@contextlib.contextmanager
def shared() -> Iterator[tuple[MemberNode]]:
    with MemberNode("--governance", "optional") as n:
        set_up(n, "ada sam cleo sink half", admins("ada"), team("shop", "sam"), team("clinic", "cleo"),
               {"kind": "Grant", "name": "sink", "principals": ["sink"], "role": "consumer", "topics": ["shop.*", "clinic.*"], "groups": ["lake"]},
               {"kind": "Grant", "name": "half", "principals": ["half"], "role": "consumer", "topics": ["shop.*"], "groups": ["lake"]})
        yield (n,)


def topics(n: Any, name: str, **clinic: Any) -> tuple[str, str]:
    """Returns the names of the two dead-letter topics."""
    apply(n, None, topic("shop." + name, "shop", value=VALUE, partitions=1),
          topic("clinic." + name, "clinic", value=VALUE, partitions=1, **clinic))
    return f"shop.{name}.dead.lake", f"clinic.{name}.dead.lake"


def read(n: Any, name: str, who: str) -> list[dict[str, Any]]:
    lines = writ(n, "read", name, "--from", "start", "-o", "json", by=user(who)).splitlines()
    records = [line for line in lines if line.startswith("{")]  # the rest is about masks
    return [r | {h["name"]: h.get("value") for h in r["headers"]} for r in map(json.loads, records)]


def streams(name: str, offset: int) -> list[tuple[str, bytes]]:
    fields = {"exception": "Timeout", "message": "bank is down", "topic": name, "partition": "0", "offset": str(offset)}
    return [("__streams.errors." + field, value.encode()) for field, value in fields.items()]


def test_access_masks_and_erasures_are_those_of_the_origin(n: MemberNode) -> None:
    named, own = topics(n, "a", index=["/email"], personal={"mode": "mask", "show": ["/n"], "subject": "/email"})
    with Client(n, "sink") as sink:
        for headers in connect("clinic.a", 0), streams("clinic.a", 1), spring("kafka_dlt-", "clinic.a", 2):
            assert sink.send(named, headers) == 0
    assert read(n, named, "sam") == []
    writ(n, "read", own, by=user("sam"), code=1)
    masked = read(n, own, "sink")
    assert [r["writ-retry-origin"] for r in masked] == [f"clinic.a/0/{i}" for i in range(3)] and "ann@" not in json.dumps(masked)
    apply(n, None, {"kind": "Grant", "name": "cleared", "principals": ["sink"], "topics": ["clinic.a"], "personal": True})
    assert [(r["value"]["email"], r["writ-retry-by"]) for r in read(n, own, "sink")] == [("ann@example.com", "sink")] * 3
    assert read(n, own, "sink")[1]["writ-retry-reason"] == "Timeout: bank is down"
    writ(n, "erase", "--subject", "ann@example.com", "--reference", "DSR-1", "--accept", "loses-records")
    wait(lambda: read(n, own, "sink") == [], seen=lambda: read(n, own, "sink"))


def test_a_redrive_returns_each_letter_to_its_origin(n: MemberNode) -> None:
    named, _ = topics(n, "b")
    inputs = ["clinic.b", "shop.b", "clinic.b", "shop.b", "clinic.b"]
    with Client(n, "sink") as sink:
        # The named topic gets a batch with empty offsets before, between and after its records.
        assert sink.send_batch(named, [connect(name, i) for i, name in enumerate(inputs)]) == sink.send(named, connect("shop.b", 5)) == 0
        assert sink.create("shop.b.retry-1.lake") == sink.create("clinic.b.retry-1.lake") == 0
    for name, offsets in ("shop.b", (1, 3, 5)), ("clinic.b", (0, 2, 4)):
        assert f"3 records went into {name}.retry-1.lake" in writ(n, "redrive", name, "--group", "lake", by=user("sink"))
        assert [r["writ-retry-origin"] for r in read(n, name + ".retry-1.lake", "sink")] == [f"{name}/0/{i}" for i in offsets]


def test_a_writer_that_may_not_read_the_origin_is_not_believed(n: MemberNode) -> None:
    named, own = topics(n, "c")
    with Client(n, "half") as half:
        assert half.send(named, connect("clinic.c", 0)) == half.send(named, [("writ-retry-origin", b"clinic.c/0/0")]) == 0
        assert half.create("shop.c.retry-1.lake") == 0
    assert [r["writ-retry-origin"] for r in read(n, named, "half")] == ["shop.c"] * 2
    assert "2 records went into" in writ(n, "redrive", "shop.c", "--group", "lake", by=user("sink"))
    assert n.http("GET", "/v1/topics/" + own)[0] == 404


def test_without_a_place_only_the_position_is_stored(n: MemberNode) -> None:
    named, own = topics(n, "d")
    apply(n, None, {"kind": "Grant", "name": "no", "principals": ["sink"], "effect": "deny", "operations": ["write"], "topics": [own]})
    with Client(n, "ada") as ada, Client(n, "sink") as sink:
        assert ada.create("clinic.plain", 1, 1) == 0
        for name in "clinic.d", "clinic.plain":
            assert sink.send(named, connect(name, 5, b"cannot mail ann@example.com")) == 0
    letters = read(n, named, "sam")
    assert [r["writ-retry-origin"] for r in letters] == ["clinic.d/0/5", "clinic.plain/0/5"] and "ann@" not in json.dumps(letters)


def test_a_letter_of_a_repartition_topic_keeps_its_record(n: MemberNode) -> None:
    """Streams deletes the record there, so its position would be of no use. No Producer lists this topic."""
    named, _ = topics(n, "f")
    with Client(n, "ada") as ada, Client(n, "sink") as sink:
        assert ada.create("shop.totals-repartition", 1, 1) == sink.send(named, streams("shop.totals-repartition", 5)) == 0
    assert [(r["writ-retry-origin"], r.get("value")) for r in read(n, named, "sink")] == [("shop.totals-repartition/0/5", json.loads(ORDER))]


def test_a_misplaced_letter_moves_only_with_both_permissions(n: MemberNode) -> None:
    apply(n, None, topic("shop.e", "shop", value=VALUE, partitions=1))
    with Client(n, "sink") as sink:  # the origin is still unknown
        assert sink.send("shop.e.dead.lake", connect("clinic.e", 0)) == sink.create("shop.e.retry-1.lake") == 0
    named, own = topics(n, "e")
    redrive = ("redrive", "shop.e", "--group", "lake")
    assert "that you may write to" in writ(n, *redrive, by=user("half"), code=1)
    assert "a dead letter of clinic.e, which moves" in writ(n, *redrive, by=user("sink"), code=1)
    assert [len(read(n, name, "sink")) for name in (named, "shop.e.retry-1.lake", own)] == [0, 0, 1]


@suite("soak")
@needs("0.7.0")
def test_letters_of_release_0_7_0_and_a_mixed_cluster() -> None:
    named, own = "shop.a.dead.lake", "shop.b.dead.lake"
    with Upgraded(3, "0.7.0") as c:
        def send(partition: int, headers: list[tuple[str, bytes]]) -> None:
            c.produce(named, ["letter"], "-p", str(partition), *(word for k, v in headers for word in ("-H", f"{k}={v.decode()}")))

        def count(name: str) -> int:
            return len(c.kcat("-C", "-t", name, "-e", "-q").stdout.split())

        def led_by_upgraded_node() -> list[int]:
            return [p for p in range(3) if c.partition(named, number=p)["leader"] == 1]

        contracts = [topic(name, "shop", partitions=3, value={"format": "bytes"}, retry=["100ms"]) for name in ("shop.a", "shop.b")]
        c.apply_at_new_level([{"kind": "Team", "name": "shop"}, *contracts])
        c.kcat("-L", "-t", named, "-X", "allow.auto.create.topics=true")
        send(0, connect("shop.b", 0))
        send(0, streams("shop.b", 1))
        c.restart(1)
        wait(lambda: c.settled(3) and led_by_upgraded_node(), 120)
        send(led_by_upgraded_node()[0], connect("shop.b", 2))
        assert (count(named), count(own)) == (2, 1)
        c.restart(2)
        c.restart(3)
        wait(lambda: c.settled(3))
        assert "a dead letter of shop.b" in writ(c, "redrive", "shop.a", "--group", "lake", code=1)
        assert (count(named), count(own)) == (0, 3)


if __name__ == "__main__":
    main(sys.modules[__name__])
