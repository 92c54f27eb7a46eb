"""Quotas: a producer and a consumer are held to their rates, others beside them are not."""
import os
import socket
import struct
import subprocess
import sys
import time
from typing import Any

from support import raw_client

import node

KIB = 1024


def quota(name: str, **limits: Any) -> dict[str, Any]:
    return {"kind": "Quota", "name": name, **limits}


def apply(n: Any, *documents: dict[str, Any]) -> None:
    status, body, _ = n.http("POST", "/v1/apply", {"documents": list(documents)})
    assert status == 200, body


def send(n: Any, client: str, records: int) -> float:
    """Records of a KiB that do not compress; how long that took."""
    lines = "".join(os.urandom(KIB // 2).hex()[: KIB - 1] + "\n" for _ in range(records))
    began = time.monotonic()
    subprocess.run(["kcat", "-P", "-b", n.kafka, "-t", "t", "-X", f"client.id={client}", "-X", "batch.size=20000",
                    "-X", "linger.ms=1", "-X", "max.in.flight=5"], input=lines, text=True, check=True, timeout=120)
    return time.monotonic() - began


def read(n: Any, client: str) -> float:
    began = time.monotonic()
    subprocess.run(["kcat", "-C", "-b", n.kafka, "-t", "t", "-e", "-o", "beginning", "-X", f"client.id={client}",
                    "-X", "fetch.message.max.bytes=65536"], check=True, timeout=120, stdout=subprocess.DEVNULL)
    return time.monotonic() - began


def paused_ms(n: Any) -> int:
    """How long clients had to pause until now, together."""
    text = n.http("GET", "/metrics")[1]
    return next(int(line.split()[1]) for line in text.splitlines()
                if line.startswith("writ_quota_pause_milliseconds_total "))


def close_during_pause(n: Any) -> None:
    """What a producer with acks=0 has sent before it closes its connection is stored."""
    n.produce("unacknowledged", ["first"])
    apply(n, quota("test", client_id="test", produce="1KiB"))

    def request(size: int, acks: int = 0) -> bytes:
        data = raw_client.batch([(None, b"x" * size)])
        body = raw_client.text(None) + struct.pack(">hi", acks, 60000)
        body += raw_client.one_partition("unacknowledged", 0, struct.pack(">i", len(data)) + data)
        frame = struct.pack(">hhi", raw_client.PRODUCE, 3, 1) + raw_client.text("test") + body
        return struct.pack(">i", len(frame)) + frame

    paused = paused_ms(n)
    with raw_client.Client(n) as c:
        c.socket.sendall(request(100 * KIB))
        node.wait(lambda: paused_ms(n) > paused)
        c.socket.sendall(request(4 * KIB) * 10)
    node.wait(lambda: len(n.consume("unacknowledged")) == 12, 20)

    # The pause begins before the first Produce, and still applies to a request that has a response.
    apply(n, quota("test", address="*", connections=1))
    for _ in range(40):
        raw_client.Client(n).__exit__()
    with raw_client.Client(n) as c:
        c.socket.sendall(request(KIB) * 4 + request(KIB, acks=1) + request(KIB) * 4)
        c.socket.shutdown(socket.SHUT_WR)
        assert c.responses.read() == b""
    apply(n, quota("test", address="*", connections=1000))
    node.wait(lambda: len(n.consume("unacknowledged")) == 20, 20)


def main() -> int:
    """Pauses are what is judged: how long else it takes is the machine's affair."""
    with node.Node("--governance", "off") as n:
        apply(n, quota("slow", client_id="slow", produce="100KiB", fetch="200KiB"))
        send(n, "fast", 1500)
        assert paused_ms(n) == 0
        took = send(n, "slow", 1800)  # ten seconds' worth at once, the rest at the rate
        paused = paused_ms(n)
        assert took > 5 and paused < 12000, (took, paused)
        read(n, "fast")
        assert paused_ms(n) == paused
        assert read(n, "slow") > 4
        assert paused_ms(n) > paused
        apply(n, quota("slow", client_id="slow", fetch="100MiB"))  # in force at once, on old connections too
        paused = paused_ms(n)
        send(n, "slow", 1500)
        assert paused_ms(n) == paused
        close_during_pause(n)
    return 0


if __name__ == "__main__":
    sys.exit(main())
