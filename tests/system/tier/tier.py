"""Tiered storage on one node, as Kafka's clients see it. tier_node.py says how to select the store."""
import contextlib
import sys
import time
from collections.abc import Iterator

from kafka import KafkaConsumer, TopicPartition
from kafka.admin import KafkaAdminClient, NewTopic
from suites import suite
from support.raw_client import TOPIC_RESOURCE, Transactions
from support.tier_node import (
    EARLIEST,
    EARLIEST_LOCAL,
    LATEST,
    LATEST_TIERED,
    MOVES,
    NEWEST,
    STAYS,
    TierNode,
    chosen_store,
    lines,
    numbers_in,
)

import node

CASE_DEFAULTS = suite("gate", stores=("moto", "seaweedfs"))
OFFSET_OUT_OF_RANGE = 1
DAY_MS = 86400000


@contextlib.contextmanager
def shared() -> Iterator[TierNode]:
    with chosen_store() as store, TierNode(store, "--governance", "optional") as n:
        yield n


def test_every_codec_across_the_border(n: TierNode) -> None:
    def produce(first: int) -> None:
        for i, codec in enumerate(("none", "gzip", "snappy", "lz4", "zstd")):
            n.produce("shop.codecs", lines(range(first + 100 * i, first + 100 * (i + 1)), 30000 if codec == "none" else 99), "-z", codec)

    n.make_tiered("shop.codecs")
    produce(0)
    n.drain("shop.codecs")
    n.retain("shop.codecs", STAYS)
    produce(500)
    assert n.offsets("shop.codecs")["tier"]["local_start"] == 500
    assert n.numbers("shop.codecs", "-X", "check.crcs=true") == list(range(1000))
    assert n.numbers("shop.codecs", "-c", "3", start="499") == [499, 500, 501]
    assert n.numbers("shop.codecs", "-c", "1", "-X", "fetch.message.max.bytes=100", start="57") == [57]
    with contextlib.closing(KafkaConsumer(bootstrap_servers=n.kafka, auto_offset_reset="none", consumer_timeout_ms=60000)) as consumer:
        consumer.assign([TopicPartition("shop.codecs", 0)])
        consumer.seek_to_beginning()
        assert numbers_in(next(consumer).value for _ in range(200)) == list(range(200))


def test_transactions_across_the_border(n: TierNode) -> None:
    """Two transactions begin in the tier and end on the disk. An open one keeps its records out of the tier."""
    topic, value = "shop.transactions", [line.encode() for line in lines(range(9))]
    n.make_tiered(topic)
    with n.raw(topic) as client:
        a, b, c = (Transactions(client, name) for name in "abc")
        a.produce(topic, value[0])
        a.end(commit=False)
        a.produce(topic, value[1])
        a.end()
        a.produce(topic, value[2])
        b.produce(topic, value[3])
        c.produce(topic, value[4])
        a.produce(topic, value[5])
        b.produce(topic, value[6])
        a.end(commit=False)
        b.end()
        node.wait(lambda: n.offsets(topic)["tier"]["local_start"] == 6, seen=lambda: n.offsets(topic))
        assert n.numbers(topic) == [1, 3]
        n.retain(topic, STAYS)
        c.end()
    node.wait(lambda: n.numbers(topic) == [1, 3, 4, 6], seen=lambda: n.numbers(topic))
    assert n.offsets(topic)["tier"]["local_start"] == 6
    n.retain(topic, MOVES)
    n.drain(topic)
    assert n.numbers(topic) == [1, 3, 4, 6]
    assert n.numbers(topic, start="7") == [6]
    assert n.numbers(topic, "-X", "isolation.level=read_uncommitted") == list(range(7))


def test_offsets_and_deleted_records(n: TierNode) -> None:
    topic, began_ms = "shop.offsets", int(time.time() * 1000) - DAY_MS
    n.make_tiered(topic)
    assert [n.list_offset(topic, which) for which in (EARLIEST_LOCAL, LATEST_TIERED)] == [0, -1]
    with n.raw(topic) as client:
        def produce(numbers: range, second: int) -> None:
            client.produce(topic, 0, [(None, line.encode()) for line in lines(numbers)], began_ms + 1000 * second)

        for i, second in enumerate((0, 10, 90, 20)):
            produce(range(10 * i, 10 * i + 10), second)
        n.drain(topic)
        n.retain(topic, {"time": "7y", "local": "7d"})
        produce(range(40, 50), 30)
        special = (EARLIEST, EARLIEST_LOCAL, LATEST_TIERED, LATEST, NEWEST)
        assert [n.list_offset(topic, which) for which in special] == [0, 40, 39, 50, 20]
        produce(range(50, 60), 100)
        assert [n.list_offset(topic, began_ms + ms) for ms in (-1, 1, 15000, 90001, 100001)] == [0, 10, 20, 50, -1]
        assert n.list_offset(topic, NEWEST) == 50

        n.cut(topic, 25)
        assert [n.list_offset(topic, which) for which in (EARLIEST, EARLIEST_LOCAL, began_ms)] == [25, 40, 25]
        assert n.fetch_error(topic, 24) == OFFSET_OUT_OF_RANGE
        assert n.numbers(topic) == list(range(25, 60))
        n.cut(topic, 45)
        assert [n.list_offset(topic, which) for which in (EARLIEST, EARLIEST_LOCAL, LATEST_TIERED)] == [45, 45, -1]
        assert n.numbers(topic) == list(range(45, 60))


def test_off_and_on_without_a_contract(n: TierNode) -> None:
    settings = {"remote.storage.enable": "true", "local.retention.ms": "1000", "retention.ms": "-1"}
    with contextlib.closing(KafkaAdminClient(bootstrap_servers=n.kafka)) as admin:
        admin.create_topics([NewTopic(name, 1, 1, topic_configs=settings) for name in ("free", "witness")])
    n.produce("free", lines(range(10)))
    n.drain("free")
    with n.raw("free") as client:
        client.configure(TOPIC_RESOURCE, "free", "remote.storage.enable", "false")
        n.produce("free", lines(range(10, 20)))
        n.produce("witness", ["shows that enough time has passed"])
        n.drain("witness")
        tier = n.offsets("free")["tier"]
        assert (tier["uploads"], tier["local_start"], tier["end"]) == (False, 10, 10), tier
        assert n.numbers("free") == list(range(20))
        client.configure(TOPIC_RESOURCE, "free", "remote.storage.enable", "true")
    n.drain("free")
    n.kill()
    n.start()
    assert n.numbers("free") == list(range(20))
    with n.raw("free") as client:
        client.delete_before("free", 0, 15)
    assert n.numbers("free") == list(range(15, 20))
    assert not n.alarms()


if __name__ == "__main__":
    node.main(sys.modules[__name__])
