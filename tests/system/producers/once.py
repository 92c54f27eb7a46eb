"""Records that are stored once (docs/how-to/exactly-once.md), with real clients and nodes that die."""
import json
import subprocess
import sys
from typing import Any

from governing import TEAM
from kafka import KafkaProducer
from support.command_line import writ
from support.three_nodes import Cluster

import node

PAID = "shop.payments"
PRODUCER = {"kind": "Producer", "name": "shop", "team": "orders", "topics": ["shop.*"], "principals": ["anonymous"]}


def contract(once: dict[str, str], **more: Any) -> dict[str, Any]:
    return {"kind": "Topic", "name": PAID, "team": "orders", "value": {"format": "bytes"}, "once": once, **more}


def apply(n: Any, *documents: dict[str, Any]) -> Any:
    status, body, _ = n.http("POST", "/v1/apply", {"documents": [TEAM, *documents]})
    assert status == 200, body
    return body


def test_signed_id() -> None:
    with node.Node() as n:
        key = f"{n.base}/shop.key"
        made = subprocess.run([node.BINARY, "key", "new", "--kid", "shop/main", "--out", key, "-o", "json"],
                              check=True, capture_output=True, text=True)
        keys = [{"id": "main", "public_key": json.loads(made.stdout)["public_key"]}]
        told = apply(n, dict(PRODUCER, keys=keys), contract({"id": "signature", "window": "2d"}))
        assert "once.asked" in json.dumps(told), told
        assert "window: 2d" in writ(n, "export")
        for value, name in [("a", "p-1"), ("b", "p-2"), ("a again", "p-1")]:
            header = subprocess.run([node.BINARY, "sign", "--key", key, "--topic", PAID, "--id", name],
                                    input=value, check=True, capture_output=True, text=True).stdout.strip()
            n.produce(PAID, [value], "-H", header)
            n.kill()
            n.start()
        assert n.consume(PAID) == ["a", "b"]


def test_whole_topic_while_leaders_die() -> None:
    """Two producers send the same ids to different partitions."""
    count = 1200
    with Cluster() as c:
        once = {"header": "payment-id", "window": "24h", "replay": "topic"}
        apply(c, PRODUCER, contract(once, partitions=3, replicas=3, min_insync_replicas=2))
        both = [KafkaProducer(bootstrap_servers=c.kafka.split(","), acks="all", retries=10000, retry_backoff_ms=50,
                              compression_type=codec, batch_size=1000) for codec in (None, "gzip")]

        def send(who: int, i: int) -> Any:
            return both[who].send(PAID, b"%d" % i, partition=(i + who * i // 7) % 3,
                                  headers=[("payment-id", b"p-%d" % i)])

        first = send(0, 0).get(60)
        sent = []
        for i in range(count):
            sent += [send(0, i), send(1, i)]
            if i == count // 3:
                sent[i].get(60)
                victim = c.partition(PAID)["leader"]
                c.call("kill", str(victim))
            if i == 2 * count // 3:
                sent[i].get(60)
                c.call("start", str(victim), "--wait")
        for answer in sent:
            answer.get(120)
        assert send(1, 0).get(60).offset == first.offset
        for producer in both:
            producer.close()
        # librdkafka's idempotent producer goes on behind a batch of repeats.
        c.produce(PAID, [str(count)] * 50, "-H", "payment-id=last", "-X", "enable.idempotence=true",
                  "-X", "batch.num.messages=7", "-z", "zstd")
        assert sorted(int(x) for x in c.consume(PAID)) == list(range(count + 1))


if __name__ == "__main__":
    node.main(sys.modules[__name__])
