"""Offsets that wait in an open transaction, with librdkafka through confluent-kafka from PyPI."""
import sys

from confluent_kafka import Consumer, Producer, TopicPartition
from suites import needs
from support.three_nodes import Cluster

from node import main

CASE_DEFAULTS = needs("confluent")


def test_a_consumer_that_is_assigned_again_waits_for_the_transaction() -> None:
    """Each rebalance assigns the partition again, while the OffsetFetch of the last one is still being retried."""
    with Cluster("--governance", "off") as c:
        c.produce("orders", [str(n) for n in range(6)], "-p", "0")
        settings = {"bootstrap.servers": c.kafka, "log_level": 0}
        consumer = Consumer({**settings, "group.id": "g", "auto.offset.reset": "earliest", "enable.auto.commit": False})
        producer = Producer({**settings, "transactional.id": "t", "transaction.timeout.ms": 900000})
        producer.init_transactions(120)
        for offset in (2, 4):
            producer.begin_transaction()
            producer.send_offsets_to_transaction([TopicPartition("orders", 0, offset)],
                                                 consumer.consumer_group_metadata(), 120)
            if offset == 2:
                producer.commit_transaction(120)
        for _ in range(4):
            consumer.assign([TopicPartition("orders", 0)])
            early = consumer.poll(0.6)
            assert early is None, (early.value(), early.error())
        producer.commit_transaction(120)
        assert [consumer.poll(120).value() for _ in range(2)] == [b"4", b"5"]
        consumer.close()


if __name__ == "__main__":
    main(sys.modules[__name__])
