"""The commands of "Repair failed records" on a production cluster, as a member of a team, while a node is dead."""
import collections
import json
import sys
import time
from collections.abc import Callable, Sequence
from typing import Any

from confluent_kafka import Consumer, KafkaError, KafkaException, TopicPartition
from suites import needs, suite
from support.billing import (
    DEAD,
    DOCUMENTS,
    GROUP,
    ORDERS,
    PARTITIONS,
    PATIENCE_S,
    RETRIES,
    Cluster,
    Reader,
    Writer,
    json_value,
    production,
)
from support.examples import example

from node import main, wait

CASE_DEFAULTS = suite("soak"), needs("confluent")
RENAMED, OTHER = "payments-invoices", "payments-audit"
FAILED, WAITING, LATER = 500, 40, 20  # the last WAITING of the failed orders are still in the retry topic


def apply(c: Cluster, *documents: dict[str, Any], flags: str = "") -> None:
    (c.machines.dir / "more.json").write_text(json.dumps(documents))
    c.writ("administrator", f"apply -f more.json {flags}")


def declared(kind: str, name: str) -> dict[str, Any]:
    return next(d for d in DOCUMENTS if (d["kind"], d["name"]) == (kind, name))


def deliver(writer: Writer, records: Sequence[tuple[str, bytes, dict[str, Any]]]) -> None:
    errors: list[KafkaError | None] = []
    for topic, value, more in records:
        writer.client.produce(topic, value, on_delivery=lambda error, _: errors.append(error), **more)
    assert writer.client.flush(PATIENCE_S) == 0 and errors == [None] * len(records), set(errors)


def place_orders(c: Cluster, numbers: range, **fields: str) -> None:
    deliver(Writer(c, "web", **{"enable.idempotence": True}),
            [(ORDERS, json.dumps({"order_id": f"o-{n}", "total": n, **fields}).encode(), {"key": f"o-{n}", "partition": n % PARTITIONS})
             for n in numbers])


def consume(c: Cluster, group: str, topics: list[str], handle: Callable[[list[Any]], None] = lambda _: None) -> list[Any]:
    """What the group has not processed yet. It is committed after `handle` has had it."""
    client = Consumer(c.settings("billing") | {"group.id": group, "enable.auto.commit": False, "enable.partition.eof": True,
                                               "auto.offset.reset": "earliest", "fetch.wait.max.ms": 10})
    unfinished = {(topic, p) for topic in topics for p in range(PARTITIONS)}
    records, ends, deadline = [], {}, time.monotonic() + PATIENCE_S
    client.subscribe(topics)
    while unfinished:
        assert time.monotonic() < deadline, unfinished
        if (record := client.poll(1)) is None:
            continue
        if not record.error():
            records.append(record)
        elif record.error().code() == KafkaError._PARTITION_EOF:
            unfinished.discard((record.topic(), record.partition()))
            ends[record.topic(), record.partition()] = record.offset()
    handle(records)

    def is_committed() -> bool:
        try:
            return not any(p.error for p in client.commit(offsets=[TopicPartition(*p, end) for p, end in ends.items()], asynchronous=False))
        except KafkaException:
            return False
    wait(is_committed, PATIENCE_S)
    client.close()
    return records


def consume_all(c: Cluster, group: str, topics: list[str], count: int, **more: Any) -> list[Any]:
    """A retry is not delivered before it is due, so this reads until it has `count`."""
    records: list[Any] = []

    def has_all() -> bool:
        records.extend(consume(c, group, topics, **more))
        return len(records) >= count
    wait(has_all, PATIENCE_S, lambda: len(records))
    return records


def run_bad_release(c: Cluster, count: int, topic: str, to: str) -> None:
    """Fails `count` records of the topic."""
    writer = Writer(c, "billing", **{"enable.idempotence": True})

    def fail(records: list[Any]) -> None:
        deliver(writer, [(to, r.value(), {"key": r.key(), "headers": [
            *(r.headers() or []), ("writ-retry-reason", b"KeyError"),
            ("writ-retry-origin", f"{r.topic()}/{r.partition()}/{r.offset()}".encode())]}) for r in records])
    assert len(consume_all(c, GROUP, [topic], count, handle=fail)) == count


def orders_of(records: list[Any]) -> collections.Counter[tuple[int, str | None]]:
    return collections.Counter((value["total"], value.get("currency")) for value in (json.loads(r.value()) for r in records))


def test_three_commands_deliver_each_order_once() -> None:
    dead = FAILED - WAITING
    with production() as c:
        apply(c, declared("Grant", "payments") | {"groups": ["payments-*"]})
        place_orders(c, range(10), currency="USD")
        place_orders(c, range(10, dead))
        run_bad_release(c, dead, ORDERS, RETRIES)
        run_bad_release(c, dead, RETRIES, DEAD)
        place_orders(c, range(dead, FAILED))
        run_bad_release(c, WAITING, ORDERS, RETRIES)
        other_topics = [ORDERS, f"{ORDERS}.retry-1.{OTHER}"]
        assert len(consume(c, OTHER, other_topics)) == FAILED

        value = json_value(order_id="string", total="number", currency="string") | {"compatibility": "NONE"}
        value["schema"]["required"] = ["currency"]
        apply(c, declared("Topic", ORDERS) | {"value": value | {"tombstones": "allow"}}, flags="--accept breaks-schema")
        place_orders(c, range(FAILED, FAILED + LATER), currency="CHF")

        commands = example("docs/how-to/repair.md", "repair").splitlines()
        assert len(commands) <= 3
        c.kill(c.get(f"/v1/groups/{GROUP}")["coordinator"])
        for command in commands:
            c.writ("sam", command.removeprefix("writ "))

        later = [(n, "CHF") for n in range(FAILED, FAILED + LATER)]
        expected = [*((n, "USD") for n in range(10)), *((n, "EUR") for n in range(10, dead)),
                    *((n, None) for n in range(dead, FAILED)), *later]
        topics = [ORDERS, f"{ORDERS}.retry-1.{RENAMED}"]
        assert orders_of(consume_all(c, RENAMED, topics, len(expected))) == collections.Counter(expected)
        assert orders_of(consume(c, OTHER, other_topics)) == collections.Counter(later)

        c.start()
        assert "0 records went" in c.writ("sam", commands[-1].removeprefix("writ "))
        assert consume(c, RENAMED, topics) == []
        assert {g["name"] for g in c.get("/v1/groups")["items"]} == {RENAMED, OTHER}
        assert "there is no group" in c.writ("sam", f"redrive {ORDERS} --group {GROUP} 2>&1 || true")


def test_a_member_corrects_a_reused_id() -> None:
    paid = "payments.paid"
    with production() as c:
        apply(c, {**declared("Topic", "payments.captured"), "name": paid, "value": {"format": "bytes"}, "rules": [], "once": {"header": "id"}})
        writer = Writer(c, "billing", **{"enable.idempotence": True})
        writer.send(paid, b"first", 0, headers={"id": "a"})
        for partition in range(PARTITIONS):
            writer.send(paid, b"first", partition, headers={"id": "a"})
        writer.send(paid, b"second", 1, headers={"id": "a"})
        assert json.loads(c.writ("sam", f"redrive {paid} -o json"))["reused"] == 1
        assert json.loads(c.writ("sam", f"""redrive {paid} --set 'header:id="b"' -o json"""))["accepted"] == 1
        assert sorted(record.value() for record in Reader(c).export(paid)[paid]) == [b"first", b"second"]


if __name__ == "__main__":
    main(sys.modules[__name__])
