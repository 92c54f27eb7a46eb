"""The cluster that is surveyed: Apache Kafka with TLS, SCRAM and ACLs, and what has been written to it."""
import dataclasses
import time

from apache_kafka import PATIENCE_S
from confluent_kafka import (
    ConsumerGroupTopicPartitions,
    IsolationLevel,
    Producer,
    TopicPartition,
    admin,
)

import node

KAFKA_VERSION = "4.3.1"
# Records with wrong timestamps are accepted and kept, and a transaction can stay open.
SETTINGS = {"log.retention.ms": -1, "log.message.timestamp.after.max.ms": 2**62, "transaction.max.timeout.ms": 86_400_000,
            "broker.session.timeout.ms": 60_000, "log.cleaner.backoff.ms": 1000}
PASSWORD = "zqsecret password, with=signs"


@dataclasses.dataclass
class Record:
    """`finding` is the code that the survey must report for it."""
    value: bytes | None
    key: bytes | None = None
    finding: str = ""
    partition: int = -1
    timestamp: int = 0
    headers: list | None = None
    offset: int = -1


@dataclasses.dataclass
class Topic:
    """`records` are those that the survey must sample. `findings` are the codes for the whole topic."""
    name: str
    format: str | None
    records: list = dataclasses.field(default_factory=list)
    findings: tuple = ()


def results(futures):
    return {name: future.result(PATIENCE_S) for name, future in futures.items()}


def send(producer, topic, records):
    """Sets the partition and offset of each record, and returns (record, error) for the rejected ones."""
    rejected = []

    def delivered(record, error, message):
        record.partition, record.offset = message.partition(), message.offset()
        if error:
            rejected.append((record, error))

    for r in records:
        producer.produce(topic, r.value, r.key, partition=r.partition, timestamp=r.timestamp, headers=r.headers,
                         on_delivery=lambda error, message, r=r: delivered(r, error, message))
    assert producer.flush(PATIENCE_S) == 0
    return rejected


class Source:
    """An administrator's connection."""

    def __init__(self, kafka):
        self.kafka, self.topics = kafka, {}
        self.admin = admin.AdminClient({"bootstrap.servers": kafka.bootstrap, "socket.timeout.ms": PATIENCE_S * 1000})
        self.default_producer = self.producer()

    def producer(self, **settings):
        return Producer({"bootstrap.servers": self.kafka.bootstrap, "partitioner": "murmur2_random", "enable.idempotence": True,
                         "topic.metadata.refresh.interval.ms": 5000} | {name.replace("_", "."): value for name, value in settings.items()})

    def create(self, names, partitions=3, replicas=-1, **settings):
        config = {name.replace("_", "."): str(value) for name, value in settings.items()}
        results(self.admin.create_topics([admin.NewTopic(name, partitions, replicas, config=config) for name in names],
                                         operation_timeout=PATIENCE_S))

    def add(self, name, value_format, records, findings=(), producer=None, **settings):
        self.create([name], **settings)
        self.topics[name] = Topic(name, value_format, findings=findings)
        self.append(name, records, producer)
        return self.topics[name]

    def append(self, name, records, producer=None):
        rejected = send(self.default_producer if producer is None else producer, name, records)
        assert not rejected, rejected[0]
        self.topics[name].records += records

    def add_partitions(self, name, total):
        results(self.admin.create_partitions([admin.NewPartitions(name, total)], operation_timeout=PATIENCE_S))
        node.wait(lambda: len(self.default_producer.list_topics(name, PATIENCE_S).topics[name].partitions) == total, PATIENCE_S)

    def add_user(self, user, operations_by_prefix):
        credential = admin.ScramCredentialInfo(admin.ScramMechanism.SCRAM_SHA_512, 4096)
        results(self.admin.alter_user_scram_credentials([admin.UserScramCredentialUpsertion(user, credential, PASSWORD.encode())]))
        results(self.admin.create_acls([
            admin.AclBinding(admin.ResourceType.TOPIC, prefix, admin.ResourcePatternType.PREFIXED, f"User:{user}", "*",
                             admin.AclOperation[operation], admin.AclPermissionType.ALLOW)
            for prefix, operations in operations_by_prefix.items() for operation in operations]))

    def state(self):
        """Topics, their settings and ends, groups and their offsets."""
        topics = self.admin.list_topics(timeout=PATIENCE_S).topics
        ends = results(self.admin.list_offsets(
            {TopicPartition(name, partition): admin.OffsetSpec.latest() for name, topic in topics.items() for partition in topic.partitions},
            isolation_level=IsolationLevel.READ_UNCOMMITTED))
        settings = results(self.admin.describe_configs([admin.ConfigResource("topic", name) for name in topics]))
        state = {f"end of {at.topic}/{at.partition}": end.offset for at, end in ends.items()}
        state |= {f"{name} of {resource.name}": entry.value for resource, entries in settings.items() for name, entry in entries.items()}
        for group in self.admin.list_consumer_groups().result(PATIENCE_S).valid:
            offsets = results(self.admin.list_consumer_group_offsets([ConsumerGroupTopicPartitions(group.group_id)]))[group.group_id]
            state[f"group {group.group_id}"] = sorted((at.topic, at.partition, at.offset) for at in offsets.topic_partitions)
        return state


def client_properties(kafka, user):
    """As they are written for Kafka's tools."""
    return {"security.protocol": "SASL_SSL", "sasl.mechanism": "SCRAM-SHA-512", "ssl.truststore.type": "PEM",
            "ssl.truststore.location": kafka.ca,
            "sasl.jaas.config": "org.apache.kafka.common.security.scram.ScramLoginModule required \\\n"
                                f'    username="{user}" \\\n    password="{PASSWORD}";'}


def now_ms():
    return int(time.time() * 1000)
