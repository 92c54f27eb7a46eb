"""Client telemetry (KIP-714) with confluent-kafka, and the errors that a faulty client gets."""
import socket
import struct
import sys
from typing import Any

from confluent_kafka import Consumer, Producer
from suites import needs

import node

CASE_DEFAULTS = needs("confluent")
GET_SUBSCRIPTIONS, PUSH = 71, 72


def reports(n: node.Node, kind: str) -> list[dict[str, Any]]:
    return [report for flow in n.http("GET", "/v1/flows?topic=t")[1]["items"][0][kind] for report in flow["telemetry"]]


def varint(n: int) -> bytes:
    return bytes([n]) if n < 0x80 else bytes([n & 0x7f | 0x80]) + varint(n >> 7)


def check_errors(n: node.Node) -> None:
    host, port = n.kafka.rsplit(":", 1)
    with socket.create_connection((host, int(port)), 60) as connection, connection.makefile("rb") as responses:
        def send(key: int, version: int, body: bytes) -> bytes:
            connection.sendall(struct.pack(">ihhih", 10 + len(body), key, version, 1, 0) + body)
            return responses.read(struct.unpack(">i", responses.read(4))[0])[4:]

        response = send(GET_SUBSCRIPTIONS, 0, b"\0" + bytes(16) + b"\0")
        instance, subscription = response[7:23], response[23:27]
        assert response.endswith(b"\2\x12org.apache.kafka.\0"), "librdkafka 2.5.0 aborts if it gets a list of names"
        for error, its_id, codec, metrics in ((0, subscription, 0, b""), (117, bytes(4), 0, b""), (76, subscription, 4, b"x"),
                                              (118, subscription, 0, bytes(300000)), (87, subscription, 0, b"\x0a\x05x")):
            body = b"\0" + instance + its_id + bytes([0, codec]) + varint(len(metrics) + 1) + metrics + b"\0"
            assert struct.unpack(">h", send(PUSH, 0, body)[5:7]) == (error,), error


def test_metrics_are_shown_beside_producers_and_groups() -> None:
    with node.Node("--set", "client-telemetry-interval=300ms", "--set", "group-initial-rebalance-delay=0ms") as n:
        n.http("PUT", "/v1/teams/shop", {"contact": "shop@example.com"})
        n.http("PUT", "/v1/producers/app", {"team": "shop", "topics": ["t"], "principals": ["anonymous"]})
        n.http("PUT", "/v1/topics/t", {"team": "shop", "partitions": 2, "value": {"format": "bytes"}})
        producer = Producer({"bootstrap.servers": n.kafka, "client.id": "app"})
        consumer = Consumer({"bootstrap.servers": n.kafka, "client.id": "app", "group.id": "g", "auto.offset.reset": "earliest",
                             "auto.commit.interval.ms": 100})
        consumer.subscribe(["t"])

        def reported() -> bool:
            producer.produce("t", b"v")
            producer.flush(60)
            consumer.poll(0.1)
            return bool(reports(n, "producers")) and any(r["metrics"].get("assigned_partitions") == 2 for r in reports(n, "groups"))

        node.wait(reported, 120, lambda: n.http("GET", "/v1/flows")[1])
        consumer.close()
        [report] = reports(n, "producers")
        assert report["software"].startswith("confluent-kafka-python/") and "queue_time_avg_ms" in report["metrics"], report
        assert len(reports(n, "groups")) == 1
        check_errors(n)


node.main(sys.modules[__name__])
