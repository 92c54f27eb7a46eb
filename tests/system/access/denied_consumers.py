"""What the ledger and the preview of access control say about consumers."""
import json
import socket
import struct
import subprocess
import sys

from support.serving import Served

from node import main, wait

DOCUMENTS = """{kind: Team, name: shop}
---
{kind: Topic, name: shop.orders, team: shop, retry: [1s], value: {format: bytes}}
"""
READS = "{kind: Grant, name: g, principals: [anonymous], role: consumer, topics: [shop.orders], groups: [billing]}"
IDEMPOTENT = "{kind: Grant, name: g, principals: [anonymous], operations: [idempotent_write], cluster: true}"


def kcat(n: Served, *words: str) -> subprocess.CompletedProcess[str]:
    return subprocess.run(["kcat", "-b", n.status()["kafka"], "-X", "topic.metadata.propagation.max.ms=1", *words],
                          input="x\n", capture_output=True, text=True, timeout=120, check=False)


def test_preview_lets_a_consumer_have_a_producer_id() -> None:
    with Served(governance="on") as n:
        def denied() -> list[tuple[str, str, str | None]]:
            items = json.loads(n.writ("access", "preview", "-o", "json"))["items"]
            return [(one["operation"], one["resource"], one["name"]) for one in items]

        n.writ("apply", "-f", "-", stdin=DOCUMENTS)
        done = kcat(n, "-P", "-t", "shop.orders.retry-1.billing", "-X", "enable.idempotence=true", "-H", "writ-retry-reason=later",
                    "-X", "topic.metadata.propagation.max.ms=60000")
        assert done.returncode == 0, done.stderr
        assert ("write", "topic", None) in denied()
        n.writ("apply", "-f", "-", stdin=IDEMPOTENT)
        assert ("write", "topic", None) not in denied()
        n.writ("apply", "-f", "-", stdin=READS)
        assert denied() == []

        # What a client names counts, also if it only describes. What a list leaves out does not.
        n.writ("apply", "-f", "-", stdin=DOCUMENTS.replace("shop.orders", "shop.other"))
        assert "shop.other" in kcat(n, "-L").stdout
        assert denied() == []
        kcat(n, "-L", "-t", "shop.other")
        host, port = n.status()["kafka"].rsplit(":", 1)
        describe_configs = struct.pack(">hhihibh10si?", 32, 1, 1, 0, 1, 2, 10, b"shop.other", -1, False)
        with socket.create_connection((host, int(port)), 60) as connection:
            connection.sendall(struct.pack(">i", len(describe_configs)) + describe_configs)
            assert connection.recv(1)
        assert sorted(denied()) == [("describe", "topic", "shop.other"), ("describe_configs", "topic", "shop.other")]


def test_a_denied_consumer_is_no_denied_write() -> None:
    with Served() as n:
        def topics() -> list[str]:
            return [one["topic"] for one in json.loads(n.writ("rejections", "--code", "access.denied", "-o", "json"))["items"]]

        n.writ("access", "on", "--accept", "no-administrator")
        assert "authorization failed" in kcat(n, "-C", "-e", "-t", "read").stderr
        assert kcat(n, "-P", "-t", "written").returncode
        wait(topics)
        assert topics() == ["written"]


if __name__ == "__main__":
    main(sys.modules[__name__])
