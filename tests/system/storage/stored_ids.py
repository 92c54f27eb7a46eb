"""The IDs of `once` on the disk: they outlive the memory, and their records' place in the log."""
import contextlib
import shutil
import sys
from collections.abc import Iterable
from pathlib import Path
from typing import Any

from kafka import KafkaConsumer, KafkaProducer, TopicPartition
from suites import suite
from support.backup_shop import metric
from support.command_line import apply, writ
from support.numbered_ids import send_ids
from support.object_stores import DirectoryStore
from support.three_nodes import Cluster

from node import Node, main, wait

CASE_DEFAULTS = suite("gate")
TOPIC = "t.paid"
OWNERS: list[dict[str, Any]] = [{"kind": "Team", "name": "t"},
                                {"kind": "Producer", "name": "app", "team": "t", "topics": ["t.*"], "principals": ["anonymous"]}]
COMPACTED = {"retention": {"cleanup": "compact"}, "key": {"required": True}, "compaction": {"max_lag": "1s"}}
TIERED = {"retention": {"time": "7d", "local": "1s"}}
SMALL_MEMORY = ("--set", "once-memory=64KiB")


def declare(n: Any, **more: Any) -> None:
    apply(n, *OWNERS, {"kind": "Topic", "name": TOPIC, "team": "t", "partitions": 1, "value": {"format": "bytes"},
                       "once": {"header": "id"}, **more})


def one_key(_: int) -> bytes:
    return b"k"


def stored(n: Any) -> list[int]:
    return [int(value) for value in n.consume(TOPIC)]


def produce(n: Any, ids: Iterable[int]) -> None:
    """Through a client that finds the leader. All records have one key."""
    with contextlib.closing(KafkaProducer(bootstrap_servers=n.kafka.split(","), acks="all", retries=600, linger_ms=20)) as producer:
        for sent in [producer.send(TOPIC, b"%d" % i, b"k", [("id", b"%d" % i)]) for i in ids]:
            sent.get(120)


def restart_without_files(n: Node) -> None:
    n.kill()
    shutil.rmtree(Path(n.data, "once"), ignore_errors=True)
    n.start()


def test_more_ids_than_fit_into_memory() -> None:
    """Also after a kill, and with each kind of damage to their files."""
    with Node(*SMALL_MEMORY) as n:
        def send_all() -> None:
            for first in range(0, 4000, 500):
                assert send_ids(n, TOPIC, range(first, first + 500)) == first

        declare(n)
        send_all()
        wait(lambda: metric(n, "writ_once_memory_bytes") == 0)
        for position in None, 20, 4096 + 100, -1:  # the header, a page and the fences
            n.kill()
            path = max(Path(n.data).glob("once/*/*.ids"), key=lambda p: p.stat().st_size)
            if position is not None:
                data = bytearray(path.read_bytes())
                data[position] ^= 1
                path.write_bytes(data)
            n.start()
            send_all()
            if position is not None:
                wait(lambda gone=path: not gone.exists())
            wait(lambda: metric(n, "writ_once_memory_bytes") == 0)
        assert stored(n) == list(range(4000))

        writ(n, "topic", "cut", TOPIC, "--before", "1000", "--accept", "loses-records")
        assert [send_ids(n, TOPIC, [i]) for i in (999, 1000)] == [4000, 1000]


def test_compaction_leaves_the_ids_in_the_log() -> None:
    """The first batch has more IDs than one gzip header holds, and the second loses all its records."""
    with Node() as n:
        declare(n, **COMPACTED)
        send_ids(n, TOPIC, range(3000), lambda i: b"k" if i else b"first")
        send_ids(n, TOPIC, [3000, 3001], one_key)
        send_ids(n, TOPIC, [3002], one_key)
        wait(lambda: stored(n) == [0, 3002], seen=lambda: len(stored(n)))
        with contextlib.closing(KafkaConsumer(bootstrap_servers=n.kafka, auto_offset_reset="earliest")) as consumer:
            consumer.assign([TopicPartition(TOPIC, 0)])
            assert [next(consumer).offset for _ in range(2)] == [0, 3002]

        def expect_known(target: Node) -> None:
            assert [send_ids(target, TOPIC, [i], one_key) for i in (1, 2999, 3001, 3002)] == [1, 2999, 3001, 3002]
            assert stored(target) == [0, 3002]

        restart_without_files(n)
        expect_known(n)
        writ(n, "backup", str(Path(n.base, "backup")))
        with Node() as restored:
            writ(restored, "restore", str(Path(n.base, "backup")))
            writ(restored, "restore", "--open")
            expect_known(restored)


def test_an_erasure_keeps_the_other_ids_and_reports_the_hashes() -> None:
    with Node() as n:
        declare(n, **COMPACTED)
        send_ids(n, TOPIC, range(3), one_key)
        wait(lambda: stored(n) == [2])
        writ(n, "erase", TOPIC, "--partition", "0", "--offsets", "2", "--accept", "loses-records")
        reach = {item["code"]: item["detail"] for item in n.http("GET", "/v1/erasures/1")[1]["out_of_reach"]}
        assert reach["once-ids"].endswith(TOPIC), reach
        restart_without_files(n)
        assert send_ids(n, TOPIC, [1], one_key) == 1
        assert stored(n) == []


def offsets(n: Any) -> Any:
    return n.http("GET", f"/v1/topics/{TOPIC}/offsets")[1]["items"][0]


def test_ids_do_not_keep_records_from_the_tier() -> None:
    with DirectoryStore() as store, Node(*store.flags, "--set", "tier-upload-after=1s") as n:
        declare(n, **TIERED)
        send_ids(n, TOPIC, range(10))
        wait(lambda: offsets(n)["tier"]["local_start"] == 10, seen=lambda: offsets(n))
        assert send_ids(n, TOPIC, [3]) == 3
        restart_without_files(n)
        assert [send_ids(n, TOPIC, [i]) for i in (4, 10)] == [4, 10]


def hand_over_to_an_empty_node(c: Cluster) -> None:
    """The preferred replica loses its disk, copies the partition, and leads again."""
    preferred = c.partition(TOPIC)["replicas"][0]
    other = preferred % 3 + 1
    c.call("kill", str(preferred))
    wait(lambda: len(c.partition(TOPIC, other)["isr"]) == 2)
    for step in "wipe", "start":
        c.call(step, str(preferred))
    wait(lambda: len(c.partition(TOPIC, other)["isr"]) == 3, 120)
    c.writ("topic", "elect", TOPIC, "0", at=other, check=False)
    wait(lambda: c.partition(TOPIC, other)["leader"] == preferred, seen=lambda: c.partition(TOPIC, other))


@suite("soak")
def test_a_new_replica_gets_the_ids_of_compacted_records() -> None:
    with Cluster() as c:
        declare(c, replicas=3, **COMPACTED)
        produce(c, range(20))
        wait(lambda: stored(c) == [19])
        hand_over_to_an_empty_node(c)
        produce(c, range(19))
        assert stored(c) == [19]


@suite("soak")
def test_a_new_replica_gets_the_ids_of_tiered_records() -> None:
    with DirectoryStore() as store, Cluster(*store.flags, "--set", "tier-upload-after=1s") as c:
        declare(c, replicas=3, **TIERED)
        produce(c, range(20))
        wait(lambda: offsets(c)["tier"]["local_start"] == 20, seen=lambda: offsets(c))
        hand_over_to_an_empty_node(c)
        produce(c, range(21))
        assert stored(c) == list(range(21))


if __name__ == "__main__":
    main(sys.modules[__name__])
