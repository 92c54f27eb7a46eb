"""Tiered storage with a recent librdkafka, through confluent-kafka from PyPI."""
import sys

from confluent_kafka import Consumer, Producer, TopicPartition
from confluent_kafka.admin import AdminClient, NewTopic, OffsetSpec
from suites import needs, suite
from support.tier_node import TierCluster, chosen_store, lines, numbers_in

import node

CASE_DEFAULTS = suite("soak", stores=("moto", "seaweedfs")), needs("confluent")
CODECS = ("none", "gzip", "snappy", "lz4", "zstd")


def test_a_group_reads_through_a_failover() -> None:
    """It validates its position by leader epochs, which the disks no longer have."""
    with chosen_store() as store, TierCluster(store, "--governance", "off") as c:
        servers, expected = {"bootstrap.servers": c.kafka, "log_level": 0}, []
        admin = AdminClient(servers)
        settings = {"remote.storage.enable": "true", "local.retention.ms": "1000"}
        admin.create_topics([NewTopic("t", 1, 3, config=settings)])["t"].result(120)
        for i, codec in enumerate(CODECS):
            producer = Producer({**servers, "transactional.id": codec, "compression.type": codec})
            producer.init_transactions(120)
            for numbers, end in (range(-50, 0), producer.abort_transaction), (range(100 * i, 100 * i + 100), producer.commit_transaction):
                producer.begin_transaction()
                for line in lines(numbers, 5000):
                    producer.produce("t", line)
                producer.flush(120)
                end(120)
            expected += numbers
        c.drain("t")
        got, consumer = [], Consumer({**servers, "group.id": "g", "auto.offset.reset": "error", "fetch.max.bytes": 1000000,
                                      "max.partition.fetch.bytes": 1, "queued.max.messages.kbytes": 1, "fetch.queue.backoff.ms": 10})

        def read_until(count: int) -> None:
            def has_read() -> bool:
                for message in consumer.consume(count - len(got), 1):
                    assert not message.error(), message.error()
                    got.extend(numbers_in([message.value()]))
                return len(got) == count
            node.wait(has_read, 120, lambda: len(got))

        consumer.commit(offsets=[TopicPartition("t", 0, 0)], asynchronous=False)
        consumer.subscribe(["t"])
        for count in 50, 250:
            read_until(count)
            leader = str(c.leaders("t")[0])
            for step in "kill", "wipe":
                c.call(step, leader)
            c.call("start", leader, "--wait")
        read_until(500)
        assert got == expected

        def listed(spec: OffsetSpec) -> int:
            return next(iter(admin.list_offsets({TopicPartition("t", 0): spec}, request_timeout=60).values())).result(120).offset

        assert [listed(spec) for spec in (OffsetSpec.earliest(), OffsetSpec.for_timestamp(1), OffsetSpec.latest())] == [0, 0, 760]
        assert 608 <= listed(OffsetSpec.max_timestamp()) < 760
        next(iter(admin.delete_records([TopicPartition("t", 0, 152)]).values())).result(120)
        assert c.numbers("t") == expected[100:]
        consumer.close()


if __name__ == "__main__":
    node.main(sys.modules[__name__])
