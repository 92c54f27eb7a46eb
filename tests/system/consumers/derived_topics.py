"""Derived topics and removed records as librdkafka meets them: patterns, names, permissions and lag.
tests/unit/broker/test_listing.c has the other clients' lists, and test_gaps.c the shapes of gaps."""
import contextlib
import json
import os
import sys
from collections.abc import Iterator
from typing import Any

from confluent_kafka import Consumer, Producer, TopicPartition
from suites import needs
from support.command_line import apply, writ

from node import Node, main, wait

CASE_DEFAULTS = needs("confluent")
FLAGS = ("--set", "group-initial-rebalance-delay=0ms", "--set", "group-consumer-heartbeat-interval=500ms", "--set", "groups-partitions=1")
PROTOCOLS = "classic", "consumer"
SCHEMA = {"type": "object", "required": ["n"], "properties": {"n": {"type": "integer"}, "email": {"type": "string"}}}
MASK = {"mode": "mask", "fields": ["/email"]}
VALID, INVALID = '{"n": 1}', '{"email": 5}'


def grant(name: str, **fields: Any) -> dict[str, Any]:
    return {"kind": "Grant", "name": name, "principals": ["anonymous"], **fields}


@contextlib.contextmanager
def shared() -> Iterator[Node]:
    """Anonymous clients may write shop.* and read it as any group, without clearance."""
    with Node(*FLAGS) as n:
        apply(n, {"kind": "Team", "name": "shop"},
              {"kind": "Producer", "name": "web", "team": "shop", "topics": ["shop.*"], "principals": ["anonymous"]},
              {"kind": "Grant", "name": "admins", "principals": ["ada"], "role": "administrator"},
              grant("readers", role="consumer", topics=["shop.*"], groups=["*"]))
        writ(n, "access", "on")
        yield n


def contract(name: str, **more: Any) -> dict[str, Any]:
    return {"kind": "Topic", "name": name, "team": "shop", "mode": "quarantine", "value": {"format": "json", "schema": SCHEMA}, **more}


def send(n: Node, topic: str, *batches: list[str]) -> None:
    producer = Producer({"bootstrap.servers": n.kafka, "enable.idempotence": True, "linger.ms": 30000, "log_level": 0})
    producer.list_topics(topic, 60)
    for batch in batches:
        for value in batch:
            producer.produce(topic, value, partition=0)
        assert producer.flush(60) == 0


def declare_unlisted(n: Node, name: str) -> list[str]:
    """Returns the derived topics."""
    apply(n, contract(name, retry=["1s"], derived_topics="unlisted"))
    send(n, name, [VALID, INVALID])
    n.kcat("-L", "-t", f"{name}.retry-1.billing")
    return [f"{name}.dead.billing", f"{name}.quarantine", f"{name}.retry-1.billing"]


@contextlib.contextmanager
def member(n: Node, protocol: str, topics: list[str], client_id: str = "test") -> Iterator[Any]:
    consumer = Consumer({"bootstrap.servers": n.kafka, "group.id": os.urandom(6).hex(), "group.protocol": protocol, "client.id": client_id,
                         "auto.offset.reset": "earliest", "auto.commit.interval.ms": 100, "fetch.wait.max.ms": 50, "log_level": 0})
    try:
        consumer.subscribe(topics)
        yield consumer
    finally:
        consumer.close()


def poll(consumer: Any) -> None:
    message = consumer.poll(0.1)
    assert message is None or not message.error(), message.error()


def await_assigned(consumer: Any, *topics: str) -> None:
    def assigned() -> list[str]:
        poll(consumer)
        return sorted(p.topic for p in consumer.assignment())
    wait(lambda: assigned() == sorted(topics), seen=assigned)


def test_patterns_skip_unlisted_topics_and_names_reach_them(n: Node) -> None:
    _, quarantine, retry = declare_unlisted(n, "shop.a")
    for protocol in PROTOCOLS:
        with member(n, protocol, ["^shop\\.a.*"]) as consumer:
            await_assigned(consumer, "shop.a")
        with member(n, protocol, [quarantine, retry]) as consumer:
            await_assigned(consumer, quarantine, retry)
        with member(n, protocol, ["^shop\\.a.*", retry], f"test+{retry}+{quarantine}x" if protocol == "classic" else "test") as consumer:
            await_assigned(consumer, "shop.a", retry)


def test_the_field_is_switched_under_a_running_group(n: Node) -> None:
    derived = declare_unlisted(n, "shop.b")
    with member(n, "consumer", ["^shop\\.b.*"]) as consumer:
        await_assigned(consumer, "shop.b")
        for listing, matched in ("listed", derived), ("unlisted", []):
            document = contract("shop.b", retry=["1s"], derived_topics=listing)
            assert f"derived.{listing}" in json.dumps(n.change("POST", "/v1/plan", {"documents": [document]}))
            apply(n, document)
            await_assigned(consumer, "shop.b", *matched)


def test_a_listed_topic_that_cannot_be_read_stops_no_consumer(n: Node) -> None:
    listed = {"derived_topics": "listed"}
    apply(n, contract("shop.c.masked", personal=MASK, **listed), contract("shop.c.denied", **listed), contract("shop.c.open", **listed),
          grant("no-quarantine", effect="deny", operations=["read"], topics=["shop.c.denied.quarantine"]))
    for protocol in PROTOCOLS:
        with member(n, protocol, ["^shop\\.c.*"]) as consumer:
            await_assigned(consumer, "shop.c.masked", "shop.c.denied", "shop.c.open", "shop.c.open.quarantine")


def test_commands_cover_unlisted_topics(n: Node) -> None:
    derived = declare_unlisted(n, "shop.d")
    place = os.path.join(n.base, "backup")
    assert all(name in writ(n, "get", "topics") for name in derived)
    writ(n, "backup", place, "--topic", "shop.d*")
    writ(n, "delete", "topic", "shop.d", "--now", "--accept", "loses-records")
    writ(n, "restore", place, "--beside", "--topic", "shop.d*")
    assert "email" in writ(n, "read", "shop.d.quarantine")
    assert "shop.d.quarantine" not in n.kcat("-L").stdout


def test_a_link_copies_an_unlisted_topic_only_by_name(n: Node) -> None:
    declare_unlisted(n, "shop.e")
    apply(n, grant("link", operations=["describe_configs"], topics=["shop.e*"]))
    with Node("--governance", "off") as copy:
        def copied() -> list[str]:
            return sorted(t["name"] for t in copy.http("GET", "/v1/links/old/status")[1].get("topics", []))
        apply(copy, {"kind": "Link", "name": "old", "source": {"kind": "kafka", "servers": [n.kafka], "tls": "off"},
                     "topics": ["shop.e*", "shop.e.quarantine"]})
        wait(lambda: copied() == ["shop.e", "shop.e.quarantine"], seen=copied)
        wait(lambda: INVALID in copy.kcat("-C", "-t", "shop.e.quarantine", "-e", "-q", check=False).stdout)


def test_a_group_that_has_read_everything_has_no_lag(n: Node) -> None:
    logs = {"own-batch": ([VALID], [INVALID, INVALID]), "same-batch": ([VALID, INVALID, INVALID],), "only": ([INVALID],)}
    topics = {f"shop.f.{kind}.{shape}": batches for kind in ("quarantined", "withheld", "erased") for shape, batches in logs.items()}
    fields: dict[str, dict[str, Any]] = {"quarantined": {}, "withheld": {"mode": "shadow", "personal": MASK}, "erased": {"mode": "shadow"}}
    apply(n, *(contract(name, **fields[name.split(".")[2]]) for name in topics))
    for name, batches in topics.items():
        send(n, name, *[[value.replace(INVALID, "no JSON") for value in batch] for batch in batches])
    ends = {name: sum(map(len, batches)) for name, batches in topics.items()}
    for name in (name for name in topics if "erased" in name):
        writ(n, "erase", name, "--partition", "0", "--offsets", "0" if ends[name] == 1 else "1-2", "--no-wait", "--accept", "loses-records")
    with member(n, "classic", list(topics)) as consumer:
        read = []

        def committed() -> dict[str, int]:
            read.extend(message.value() for message in consumer.consume(100, 0.1))
            return {p.topic: p.offset for p in consumer.committed([TopicPartition(name, 0) for name in topics], 60)}
        wait(lambda: committed() == ends, seen=committed)
        assert [json.loads(value) for value in read] == [json.loads(VALID)] * 6, read
        assert all(consumer.get_watermark_offsets(TopicPartition(name, 0), 60)[1] == end for name, end in ends.items())


def test_many_partitions_of_one_response_end_in_a_gap(n: Node) -> None:
    topic, partitions = "shop.g.wide", 64
    apply(n, contract(topic, partitions=partitions))
    producer = Producer({"bootstrap.servers": n.kafka, "linger.ms": 30000, "log_level": 0})
    producer.list_topics(topic, 60)
    for partition in range(partitions):
        for value in (VALID, INVALID):
            producer.produce(topic, value, partition=partition)
    assert producer.flush(60) == 0
    for _ in range(3):
        assert n.consume(topic) == [VALID] * partitions


if __name__ == "__main__":
    main(sys.modules[__name__])
