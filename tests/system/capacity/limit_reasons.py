"""A rejection at a limit has its real reason in the node's log, because most clients show only an error code."""
import json
import socket
import struct
import sys
from typing import Any

from kafka.record.default_records import DefaultRecordBatchBuilder
from support.raw_client import Client, batch, produce_request, text

import node

PRODUCE, METADATA, FIND_COORDINATOR, JOIN_GROUP, INIT_PRODUCER_ID = 0, 3, 10, 11, 22
MESSAGE_TOO_LARGE, INVALID_GROUP_ID, INVALID_REQUEST, INVALID_RECORD = 10, 24, 42, 87


def events(n: node.Node, event: str) -> list[Any]:
    lines = (json.loads(line) for line in n.log().splitlines() if line.endswith("}"))
    return [line for line in lines if line["event"] == event]


def reached(n: node.Node, limit: str) -> list[Any]:
    def found() -> list[Any]:
        return [line for line in events(n, "rejected at a limit") if line["limit"] == limit]

    node.wait(found)
    return found()


def error(response: bytes, at: int) -> int:
    return int(struct.unpack_from(">h", response, at)[0])


def join(c: Client, group: str, session_ms: int = 10000, protocols: int = 1, metadata_bytes: int = 0) -> None:
    offered = b"".join(text(f"p{i}") + struct.pack(">i", metadata_bytes) + bytes(metadata_bytes) for i in range(protocols))
    body = text(group) + struct.pack(">i", session_ms) + text("") + text("consumer") + struct.pack(">i", protocols) + offered
    node.wait(lambda: error(c.send(JOIN_GROUP, 0, body), 0) not in (14, 15, 16))


def test_groups_transactions_and_connections() -> None:
    settings = ("max-connections=8", "group-max-members=1", "group-initial-rebalance-delay=1ms", "request-timeout=2s", "group-memory=3MiB")
    with node.Node(*(word for s in settings for word in ("--set", s))) as n, Client(n) as c:
        c.find_coordinator()
        assert error(c.send(FIND_COORDINATOR, 1, text("t" * 1025) + b"\1"), 4) == INVALID_REQUEST
        for _ in range(20):
            assert error(c.send(FIND_COORDINATOR, 0, text("g" * 1025)), 0) == INVALID_GROUP_ID
        said = reached(n, "group ID or transactional ID")
        assert [(s["begins"][0], s["bytes"], s["most"]) for s in said[:2]] == [("t", 1025, 1024), ("g", 1025, 1024)], said
        assert len(said) < 21, "a client that repeats its request does not fill the log"

        join(c, "short", session_ms=1)
        join(c, "many", protocols=65)
        join(c, "large", metadata_bytes=(1 << 20) + 1)
        join(c, "full", session_ms=600000)
        join(c, "full")
        for limit, group in (("group-min-session-timeout", "short"), ("protocols of a member", "many"),
                             ("metadata of a group", "large"), ("group-max-members", "full")):
            assert reached(n, limit)[0]["group"] == group
        node.wait(lambda: error(c.send(INIT_PRODUCER_ID, 0, text("slow") + struct.pack(">i", 1 << 30)), 4) == 50)
        assert reached(n, "transaction-max-timeout")[0]["transactional_id"] == "slow"

        host, port = n.kafka.split(":")
        others = [socket.create_connection((host, int(port)), 60) for _ in range(8)]
        assert reached(n, "max-connections")[0]["most"] == 8
        others[0].sendall(struct.pack(">i", 100) + b"\0")
        assert reached(n, "request-timeout")[0]["from"] == f"{host}:{others[0].getsockname()[1]}"
        for s in others:
            s.close()


def test_records_and_retry_groups() -> None:
    settings = ("--set", "journal-file=4MiB", "--set", "journal-group=1MiB")
    with node.Node("--governance", "on", *settings) as n, Client(n) as c:
        status, body, _ = n.http("POST", "/v1/apply", {"documents": [
            {"kind": "Team", "name": "shop"},
            {"kind": "Producer", "name": "shop", "team": "shop", "topics": ["shop.*"], "principals": ["anonymous"]},
            {"kind": "Topic", "name": "shop.orders", "team": "shop", "partitions": 1, "value": {"format": "bytes"},
             "limits": {"record": "4MiB"}, "retry": ["1m"], "derived_topics": "listed"}]})
        assert status == 200, body
        c.produce("shop.orders", 0, [(None, b"first")])
        [warning] = events(n, "limits.record is larger than any batch that this node accepts")
        assert warning["topic"] == "shop.orders" and "journal-file" in warning["raise"], warning
        large = batch([(None, bytes(warning["batch_bytes"]))])
        assert error(c.send(PRODUCE, 3, produce_request(None, "shop.orders", 0, large)), -22) == MESSAGE_TOO_LARGE
        assert "journal-file" in reached(n, "size of a batch")[0]["why"]

        builder = DefaultRecordBatchBuilder(2, 0, False, -1, -1, -1, 1 << 24)
        builder.append(0, None, None, b"value", [("h", b"")] * 10001)
        response = c.send(PRODUCE, 8, produce_request(None, "shop.orders", 0, bytes(builder.build())))
        assert error(response, 25) == INVALID_RECORD and b"more than 10,000 headers" in response, response
        assert reached(n, "headers of a record")[0]["topic"] == "shop.orders"

        def ask_for(groups: range) -> None:
            names = b"".join(text(f"shop.orders.retry-1.g{i}") for i in groups)
            c.send(METADATA, 4, struct.pack(">i", len(groups)) + names + b"\1")

        ask_for(range(100))
        node.wait(lambda: n.kcat("-L").stdout.count('"shop.orders.retry-1.') == 100)
        ask_for(range(100, 101))
        said = reached(n, "topics that are created on first use")[0]
        assert said["topic"].endswith(".g100") and "100 groups have retry topics of shop.orders" in said["why"], said
        wrong = [e for e in events(n, "a client asks for a topic that is not there") if e["topic"] == said["topic"]]
        assert not wrong, wrong


if __name__ == "__main__":
    node.main(sys.modules[__name__])
