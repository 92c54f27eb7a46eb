"""Reading over HTTP in a cluster, with httpx-sse as the reader and confluent-kafka as the producer."""
import json
import sys

import httpx
from confluent_kafka import Consumer, Producer
from httpx_sse import connect_sse
from suites import needs
from support.events_node import EventsCluster
from support.events_reader import Stream, all_pages, apply, page, path_of, values

from node import main, wait

CASE_DEFAULTS = needs("confluent")
WORLD = """
{kind: Team, name: shop}
---
{kind: Producer, name: web, team: shop, topics: ["*"], principals: [anonymous]}
---
{kind: Topic, name: orders, team: shop, partitions: 6, replicas: 3, value: {format: bytes}}
---
{kind: Topic, name: paid, team: shop, replicas: 3, retry: [1h], value: {format: json, schema: {type: object}}}
---
{kind: Topic, name: table, team: shop, replicas: 3, retention: {cleanup: compact}, key: {required: true}, value: {format: bytes}}
"""


def check_only_committed(c: EventsCluster) -> None:
    producer = Producer({"bootstrap.servers": c.kafka, "transactional.id": "t", "log_level": 0})
    producer.init_transactions(60)
    stream = Stream(c, "paid")
    for number, end in enumerate((producer.abort_transaction, producer.commit_transaction) * 2):
        producer.begin_transaction()
        producer.produce("paid", json.dumps({"n": number}))
        assert producer.flush(60) == 0 and {"n": number} not in values(c, "paid")
        end(60)
    committed = [{"n": 1}, {"n": 3}]
    assert [stream.value(), stream.value()] == committed
    for at in 1, 2, 3:
        assert values(c, "paid", at=at) == committed
        assert [x["value"] for x in all_pages(c, "paid", at=at, order="newest", limit=1)] == committed[::-1]
    cursor = page(c, "paid", limit=2)["next"]
    for at in 1, 2, 3:
        reply = c.events("POST", "/v1/topics/paid/commits", {"group": "g", "cursor": cursor}, at=at)
        assert reply.json["offsets"] == [{"partition": 0, "offset": 8}], reply  # after the last marker
    consumer = Consumer({"bootstrap.servers": c.kafka, "group.id": "g", "auto.offset.reset": "earliest", "enable.auto.commit": False})
    consumer.subscribe(["paid"])
    c.produce("paid", ['{"n": 4}'])
    assert json.loads(consumer.poll(120).value()) == {"n": 4}
    assert c.events("POST", "/v1/topics/paid/commits", {"group": "g", "cursor": cursor}).problem == (409, "group.active")
    consumer.close()
    c.produce("paid.retry-1.g", ['{"n": 4}'], "-H", "writ-retry-reason=test")
    c.produce("paid.dead.g", ['{"n": 5}'], "-H", "writ-retry-reason=test")
    assert values(c, "paid.retry-1.g") == values(c, "paid.retry-1.g", order="newest") == []
    assert values(c, "paid.dead.g") == [{"n": 5}]
    c.produce("table", ["k|"], "-K|", "-Z")
    assert page(c, "table")["items"][0]["tombstone"]


def check_killed_node(c: EventsCluster) -> None:
    """One reader's node is killed. The other reader's node loses the leader of two partitions."""
    producer = Producer({"bootstrap.servers": c.kafka, "enable.idempotence": True, "log_level": 0})
    ticket = c.events("POST", "/v1/topics/orders/tickets", token=c.status["token"], at=1).json["ticket"]
    other = Stream(c, "orders", at=3)
    urls, total = [c.url(1), c.url(2)], 1200
    received: list[dict] = []
    last_id = ""

    def send(numbers: range) -> None:
        for i in numbers:
            producer.produce("orders", f"{i:02000}", partition=i % 6)

    for url in urls:
        headers = {"Last-Event-ID": last_id} if last_id else {}
        try:
            with httpx.Client(timeout=120, trust_env=False) as client, \
                    connect_sse(client, "GET", url + path_of("orders", ticket=ticket, heartbeat=1), headers=headers) as source:
                for event in source.iter_sse():
                    if not last_id:
                        send(range(total // 2))
                    last_id = event.id
                    assert event.event in ("message", "progress"), event
                    if event.event == "message":
                        received.append(event.json())
                        if len(received) == 50:
                            c.call("kill", "1")
                            send(range(total // 2, total))
                    if len(received) == total:
                        break
        except httpx.TransportError:
            assert url == urls[0] and len(received) < total
    assert producer.flush(120) == 0
    for records in received, [other.next().data for _ in range(total)]:
        for p in range(6):
            assert [int(r["value"]) for r in records if r["partition"] == p] == list(range(p, total, 6))


def test_transactions_and_a_killed_node() -> None:
    with EventsCluster("--set", "group-initial-rebalance-delay=0ms") as c:
        apply(c, WORLD)
        wait(lambda: all(len(p["isr"]) == 3 for p in c.http("GET", "/v1/topics/orders/partitions")[1]["items"]))
        check_only_committed(c)
        check_killed_node(c)


if __name__ == "__main__":
    main(sys.modules[__name__])
