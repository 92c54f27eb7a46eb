"""The new protocol of groups (KIP-848) with librdkafka, through confluent-kafka from PyPI: a group goes on
over the loss of its coordinator, follows a pattern, and changes its protocol and back while it reads."""
import collections
import json
import sys
import time
from collections.abc import Callable
from typing import Any

from confluent_kafka import (
    Consumer,
    ConsumerGroupType,
    KafkaError,
    KafkaException,
    Producer,
    TopicPartition,
)
from confluent_kafka.admin import AdminClient, NewPartitions, NewTopic
from suites import needs, suite
from support.command_line import apply
from support.three_nodes import Cluster

from node import Node, main, wait

CASE_DEFAULTS = needs("confluent")
FLAGS = ("--governance", "off", "--set", "group-initial-rebalance-delay=0ms",
         "--set", "group-consumer-heartbeat-interval=500ms")
NEW = {"group.protocol": "consumer"}
EAGER = {"heartbeat.interval.ms": 200, "partition.assignment.strategy": "range"}
COOPERATIVE = {"heartbeat.interval.ms": 200, "partition.assignment.strategy": "cooperative-sticky"}
IN_REBALANCE = (KafkaError.REBALANCE_IN_PROGRESS, KafkaError.ILLEGAL_GENERATION, KafkaError.UNKNOWN_MEMBER_ID)


class Group:
    """Its consumers, polled by one thread; what they own by their callbacks, and what they have read."""

    def __init__(self, c: Cluster) -> None:
        self.servers = {"bootstrap.servers": c.kafka, "log_level": 0}
        self.admin = AdminClient(self.servers)
        self.producer = Producer({**self.servers, "enable.idempotence": True})
        self.members: dict[str, Any] = {}
        self.owner: dict[tuple[str, int], str] = {}
        self.read: collections.Counter[bytes] = collections.Counter()
        self.uncommitted: dict[str, list[Any]] = {}
        self.may_repeat: collections.Counter[bytes] = collections.Counter()
        self.refused: list[str] = []  # the classic members whose commits failed
        self.wrong: list[str] = []
        self.revoked = self.sent = self.classic_commits = 0

    def create(self, topic: str, partitions: int) -> None:
        self.admin.create_topics([NewTopic(topic, partitions)])[topic].result(60)

    def join(self, name: str, topic: str, settings: dict[str, Any]) -> None:
        def assigned(_: Any, parts: list[Any]) -> None:
            for p in parts:
                if (p.topic, p.partition) in self.owner:
                    self.wrong.append(f"{name} gets {p.topic}/{p.partition} of {self.owner[p.topic, p.partition]}")
                self.owner[p.topic, p.partition] = name

        def revoked(_: Any, parts: list[Any]) -> None:
            for p in parts:
                self.revoked += 1
                del self.owner[p.topic, p.partition]

        def lost(consumer: Any, parts: list[Any]) -> None:
            self.wrong.append(f"{name} has lost {parts}")
            revoked(consumer, parts)

        def committed(error: Any, parts: list[Any]) -> None:
            is_classic = "group.protocol" not in settings
            if error and is_classic and error.code() in IN_REBALANCE:
                self.refused.append(name)
            elif not error:
                self.classic_commits += is_classic
                ends = {(p.topic, p.partition): p.offset for p in parts}
                self.uncommitted[name] = [r for r in self.uncommitted[name]
                                          if r.offset() >= ends.get((r.topic(), r.partition()), 0)]

        self.uncommitted[name] = []
        self.members[name] = Consumer({**self.servers, "group.id": "g", "client.id": name, "fetch.wait.max.ms": 50,
                                       "auto.offset.reset": "earliest", "on_commit": committed, **settings})
        self.members[name].subscribe([topic], on_assign=assigned, on_revoke=revoked, on_lost=lost)

    def leave(self, name: str) -> None:
        """A classic member that closes during a rebalance can lose its last commit, as it does with Kafka: it
        commits before its SyncGroup, with the previous generation, or after its LeaveGroup. Only the
        uncommitted records of such a member may be read again."""
        self.refused.clear()
        self.members.pop(name).close()
        if name in self.refused:
            self.may_repeat.update(r.value() for r in self.uncommitted[name])

    def poll(self) -> None:
        for name, member in self.members.items():
            records = member.consume(100, 0.02)
            self.wrong += [str(r.error()) for r in records if r.error() and r.error().fatal()]
            for record in (r for r in records if not r.error()):
                self.read[record.value()] += 1
                self.uncommitted[name].append(record)
                if self.read[record.value()] > 1 + self.may_repeat[record.value()]:
                    self.wrong.append(f"{name} reads {record.value()} again")

    def until(self, what: Callable[[], bool]) -> None:
        end = time.monotonic() + 90
        while not what():
            assert time.monotonic() < end and not self.wrong, (self.wrong, self.owner, len(self.read), self.sent)
            self.poll()
        assert not self.wrong, self.wrong

    def share(self, partitions: int) -> None:
        """Until every partition is owned and every member has its part."""
        def even() -> bool:
            loads = [list(self.owner.values()).count(name) for name in self.members]
            return len(self.owner) == partitions and max(loads) - min(loads) <= 1
        self.until(even)

    def flow(self, topic: str, partitions: int) -> None:
        for partition in range(partitions):
            self.sent += 1
            self.producer.produce(topic, str(self.sent), partition=partition)
        assert self.producer.flush(60) == 0
        self.until(lambda: len(self.read) == self.sent)

    def described(self) -> Any:
        return self.admin.describe_consumer_groups(["g"], request_timeout=60)["g"].result()

    def end(self) -> None:
        for name in list(self.members):
            self.leave(name)
        assert not self.wrong and len(self.read) == self.sent, (self.wrong, len(self.read), self.sent)


def test_coordinator_is_killed_and_topics_come() -> None:
    with Cluster(*FLAGS) as c:
        g = Group(c)
        g.create("orders.eu", 6)
        g.create("other", 1)
        for name in "abc":
            g.join(name, r"^orders\..*", {**NEW, "group.instance.id": name})
        g.share(6)
        g.flow("orders.eu", 6)
        told = json.loads(c.writ("describe", "group", "g", "-o", "json").stdout)
        assert (told["group_protocol"], told["protocol"], len(told["members"])) == ("consumer", "uniform", 3), told
        assert all(o["member"] for o in told["offsets"]) and len(told["offsets"]) == 6, told

        # Neither another coordinator, nor a restart of a static member, nor more partitions take one away.
        revoked = g.revoked
        c.call("kill", str(told["coordinator"]))
        g.flow("orders.eu", 6)
        c.call("start", str(told["coordinator"]), "--wait")
        before = dict(g.owner)
        # A member that closes before it has found the new coordinator cannot release its instance ID.
        g.members["b"].committed(g.members["b"].assignment(), timeout=60)
        g.leave("b")
        g.join("b", r"^orders\..*", {**NEW, "group.instance.id": "b"})
        g.share(6)
        assert g.owner == before
        g.create("orders.us", 1)
        g.share(7)
        g.admin.create_partitions([NewPartitions("orders.us", 3)])["orders.us"].result(60)
        g.share(9)
        assert g.revoked == revoked + 2
        g.flow("orders.eu", 6)

        described = g.described()
        assert described.type == ConsumerGroupType.CONSUMER
        assert sorted(len(m.assignment.topic_partitions) for m in described.members) == [3, 3, 3]
        g.admin.delete_topics(["orders.us"])["orders.us"].result(60)
        g.share(6)
        g.end()


@suite("soak")
def test_a_subscription_creates_its_retry_topics() -> None:
    """Also that of a delay which the contract has gained, and which no write would create."""
    with Node(*FLAGS[2:]) as n:
        for delays in 1, 2:
            apply(n, {"kind": "Team", "name": "shop"},
                  {"kind": "Topic", "name": "orders", "team": "shop", "value": {"format": "bytes"}, "retry": ["1s"] * delays})
            topics = ["orders", *(f"orders.retry-{i + 1}.g" for i in range(delays))]
            consumer = Consumer({"bootstrap.servers": n.kafka, "group.id": "g", "log_level": 0, **NEW})
            consumer.subscribe(topics)
            wait(lambda c=consumer, t=topics: not c.poll(0.1) and sorted({p.topic for p in c.assignment()}) == t)
            consumer.close()


def test_the_protocol_changes_while_the_group_reads() -> None:
    with Cluster(*FLAGS) as c:
        g = Group(c)
        g.create("t", 6)
        for name in "ab":
            g.join(name, "t", EAGER)
        g.share(6)
        for settings, kind in ((NEW, "CONSUMER"), (COOPERATIVE, "CLASSIC"), (NEW, "CONSUMER")):
            for name in "ab":
                g.flow("t", 6)
                g.leave(name)
                g.join(name, "t", settings)
                g.share(6)
            g.until(lambda kind=kind: g.described().type.name == kind)  # type: ignore[misc]
        g.flow("t", 6)
        g.end()
        assert g.classic_commits > 0
        reader = Consumer({**g.servers, "group.id": "g", **NEW})
        committed = reader.committed([TopicPartition("t", p) for p in range(6)], 60)
        assert sum(p.offset for p in committed) == g.sent
        reader.close()
        g.admin.delete_consumer_groups(["g"], request_timeout=60)["g"].result()


def test_reset_and_abort() -> None:
    """writ group reset with the new protocol, and the abort of a transaction that has only offsets."""
    with Cluster(*FLAGS) as c:
        c.produce("orders", ["0", "1", "2"], "-p", "0")
        settings = {"bootstrap.servers": c.kafka, "log_level": 0}

        def first_record() -> tuple[Any, bytes]:
            consumer = Consumer({**settings, **NEW, "group.id": "billing", "auto.offset.reset": "earliest"})
            consumer.subscribe(["orders"])
            return consumer, consumer.poll(120).value()

        consumer, value = first_record()
        reset = ("group", "reset", "billing", "--to", "2", "--topic", "orders:0", "--execute")
        assert value == b"0" and "has active members" in c.writ(*reset, check=False).stderr
        producer = Producer({**settings, "transactional.id": "offsets-only", "transaction.timeout.ms": 900000})
        producer.init_transactions(120)
        producer.begin_transaction()
        producer.send_offsets_to_transaction([TopicPartition("orders", 0, 3)], consumer.consumer_group_metadata(), 120)
        c.writ("transaction", "abort", "offsets-only")
        consumer.close()
        c.writ(*reset)
        try:
            producer.commit_transaction(120)
        except KafkaException:
            pass
        else:
            raise AssertionError("an aborted transaction has committed")
        consumer, value = first_record()
        consumer.close()
        assert value == b"2"


if __name__ == "__main__":
    main(sys.modules[__name__])
