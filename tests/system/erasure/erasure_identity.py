"""An erasure removes its own records from every copy, and no other with the same offset and timestamp."""
import json
import pathlib
import shutil
import sys
import time

from kafka import KafkaProducer
from suites import suite
from support.backups import Place, backup, restore, writ
from support.link_node import LinkNode
from support.marker_search import files_with
from support.standby_node import pair

import node

CASE_DEFAULTS = suite("gate")
ACCEPT = ("--accept", "loses-records")
DAY_MS = 86_400_000
TODAY_MS = int(time.time() * 1000) // DAY_MS * DAY_MS
TOPIC = "shop.t"


def send(n, *values, topic=TOPIC, origin=""):
    """All records have the same timestamp."""
    producer = KafkaProducer(bootstrap_servers=n.kafka, acks="all", retries=100, api_version=(2, 1), linger_ms=50)
    headers = [("writ-retry-origin", origin.encode()), ("writ-retry-reason", b"failed")] if origin else []
    sent = [producer.send(topic, value.encode(), headers=headers, partition=0, timestamp_ms=TODAY_MS) for value in values]
    for record in sent:
        record.get(120)
    producer.close()


def erase(n, offsets):
    n.command("erase", TOPIC, "--partition", "0", "--offsets", offsets, *ACCEPT)


def records(n):
    return n.records(TOPIC, "%o %s")


def go_back(n, where):
    n.command("delete", "topic", TOPIC, "--now", *ACCEPT)
    restore(n, where, "--beside")


def chain(n):
    return n.http("GET", "/v1/histories")[1]["items"][0]["partitions"][0]["chain"]


def saved_history(where):
    return json.loads(pathlib.Path(where, "manifest.json").read_text())["topics"][0]["partitions"][0]["history"]


def fork(n, place):
    """The backup `late` has offsets 1 and 2 of the first topic, and the cluster has others there."""
    send(n, "gone-4711-0")
    backup(n, place / "early")
    send(n, "first-1", "first-2")
    backup(n, place / "late")
    go_back(n, place / "early")
    send(n, "gone-4711-1", "second-2")


def test_a_restored_topic_and_its_original():
    with Place() as place, LinkNode() as n:
        fork(n, place)
        created, restored = chain(n)
        assert saved_history(place / "late") == created["id"] + ":0!"
        assert (restored["parent"], restored["offset"], restored["exact"]) == (created["id"], 1, True)
        backup(n, place / "fork")
        erase(n, "0-1")
        assert records(n) == ["2 second-2"]
        backup(n, place / "new")
        listed = place / "new/erasures.json"

        shutil.copytree(place / "late", place / "applied")
        writ("backup", place / "applied", "--erasures", listed)
        assert files_with("gone-4711", place / "applied") == [] and files_with("first-1", place / "applied")
        go_back(n, place / "late")
        assert records(n) == ["1 first-1", "2 first-2"]
        go_back(n, place / "fork")
        assert records(n) == ["2 second-2"]
        assert [link["offset"] for link in chain(n)] == [0, 1, 3] and chain(n)[1] == restored

        with LinkNode() as other:  # it learns of the erasure only after each restore
            restore(other, place / "fork")
            assert len(records(other)) == 3
            restore(other, place / "fork", "--beside", "--erasures", listed)
            other.command("erase", "status", "--wait")
            assert records(other) == ["2 second-2"] and files_with("gone-4711", other.data) == []


@suite("soak")
def test_long_ranges_without_digests_follow_the_history():
    with Place() as place, LinkNode() as n:
        fork(n, place)
        send(n, *(f"gone-4711-{i}" for i in range(3, 50_010)))
        erase(n, "0-50005")
        backup(n, place / "new")
        listed = json.loads(pathlib.Path(place / "new/erasures.json").read_text())
        assert [r[:2] for r in listed["erasures"][0]["steps"][0]["topics"][0]["partitions"][0]["ranges"]] == [[0, 0], [1, 50005]]
        writ("backup", place / "late", "--erasures", place / "new/erasures.json")
        assert files_with("gone-4711", place / "late") == []
        go_back(n, place / "late")
        assert records(n) == ["1 first-1", "2 first-2"]


@suite("soak")
def test_long_an_import_after_a_start_from_a_snapshot():
    """The disk repeats the topic's ID, its history and its leader epochs."""
    with Place() as place, LinkNode() as n:
        send(n, "kept")
        n.kill()
        shutil.copytree(n.data, place / "snapshot", ignore=shutil.ignore_patterns("*.sock"))
        n.start()
        send(n, "gone-4711")
        erase(n, "1")
        backup(n, place / "b")
        n.kill()
        shutil.rmtree(n.data)
        shutil.copytree(place / "snapshot", n.data)
        n.start()
        send(n, "another")
        listed = json.loads(pathlib.Path(place / "b/erasures.json").read_text())
        assert n.http("POST", "/v1/erasures/import", listed)[0] == 200
        n.command("erase", "status", "--wait")
        assert records(n) == ["0 kept", "1 another"]


@suite("soak")
def test_long_a_failover_of_a_restored_topic():
    with Place() as place, pair() as (a, b):
        send(a, "gone-4711-0")
        backup(a, place / "b")
        go_back(a, place / "b")
        node.wait(lambda: b.http("GET", "/v1/histories")[1] == a.http("GET", "/v1/histories")[1], 60)
        b.await_records(a, TOPIC)
        b.kill()
        send(a, "only-here")
        backup(a, place / "b")
        a.kill()
        b.start()
        b.fail_over()
        send(b, "gone-4711-1", "last")
        b.command("erase", TOPIC, "--partition", "0", "--offsets", "0-1", "--no-wait", *ACCEPT)
        a.start()
        node.wait(lambda: [(r["offset"], r["value"]) for r in a.inspect(TOPIC)] == [(1, "only-here")], 60, lambda: a.inspect(TOPIC))
        a.follow_again()
        b.command("erase", "status", "--timeout", "120s")
        assert records(a) == records(b) == ["2 last"]
        backup(b, place / "new")
        for where in place / "b", f"{a.base}/surplus":
            writ("backup", where, "--erasures", place / "new/erasures.json")
            assert files_with("only-here", where) and files_with("gone-4711", where) == []


@suite("soak")
def test_long_the_dead_letter_of_a_lost_record():
    dead, lost, erased = f"{TOPIC}.dead.g", '{"id": "lost"}', '{"id": "gone-4711"}'
    with Place() as place, LinkNode("--governance", "on") as n, LinkNode("--governance", "on") as new:
        n.make_topic(TOPIC, value={"format": "json", "schema": {"type": "object"}}, retry=["100ms"])
        send(n, lost, topic=dead, origin=f"{TOPIC}/0/0")
        backup(n, place / "b")
        restore(new, place / "b")
        send(new, erased)
        send(new, erased, topic=dead, origin=f"{TOPIC}/0/0")
        erase(new, "0")
        assert records(new) == [] and new.records(dead, "%s") == [lost], new.records(dead)


def test_a_revert_moves_records_to_other_offsets():
    with LinkNode() as source, LinkNode() as n:
        n.link(source, ["shop.*"])
        send(source, "twin", "twin")
        n.await_copy(source, TOPIC)
        n.command("link", "promote", "old", "--accept", "source-writable", "--topic", TOPIC)
        send(n, "gone-4711-early", "neighbour", "gone-4711-late", "last")
        erase(n, "1-2")
        n.command("link", "revert", "old", "--topic", TOPIC)
        assert records(source) == ["0 twin", "1 twin", "2 neighbour", "3 gone-4711-late", "4 last"]
        erase(n, "4")
        said = n.command("link", "resync", "old", "--save", str(pathlib.Path(n.base, "saved"))).stderr
        assert "warning" not in said, said
        node.wait(lambda: records(n)[-1:] == ["4 last"], 120, lambda: records(n))
        assert records(n) == ["0 twin", "2 neighbour", "4 last"]
        assert files_with("gone-4711", n.dir) == []


if __name__ == "__main__":
    node.main(sys.modules[__name__])
