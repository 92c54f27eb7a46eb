"""A node keeps its resident memory within memory-limit."""
import concurrent.futures
import contextlib
import re
import socket
import struct
import sys
import time
import urllib.parse

from kafka.record.default_records import DefaultRecordBatchBuilder
from suites import suite
from support.raw_client import PRODUCE, Client, produce_request

import node

MIB, ZSTD, MESSAGE_TOO_LARGE = 1 << 20, 4, 10


def metric(n: node.Node, name: str) -> float:
    return float(re.findall(rf"^{name} (.+)$", n.http("GET", "/metrics")[1], re.MULTILINE)[0])


def declare(n: node.Node, mode: str) -> None:
    n.change("POST", "/v1/apply", {"documents": [
        {"kind": "Team", "name": "ads"},
        {"kind": "Producer", "name": "ads", "team": "ads", "topics": ["ads.*"], "principals": ["anonymous", "admin"]},
        {"kind": "Topic", "name": "ads.events", "team": "ads", "partitions": 4, "mode": mode,
         "value": {"format": "json", "schema": {"type": "string"}}}]})


def compressed(size_mib: int, invalid: int = 0) -> bytes:
    builder = DefaultRecordBatchBuilder(2, ZSTD, False, -1, -1, -1, 1 << 30)
    for i in range(2 * size_mib):
        filling = "".join(f"{k * 7919 + i:x}" for k in range(400)).encode().ljust(MIB // 2 - 100, b"x")
        builder.append(i, int(time.time() * 1000), None, b"1" if i < invalid else b'"' + filling + b'"', [])
    return bytes(builder.build())


def produce(n: node.Node, partition: int, data: bytes) -> int:
    with Client(n) as c:
        return int(struct.unpack_from(">h", c.send(PRODUCE, 7, produce_request(None, "ads.events", partition, data)), -30)[0])


def test_a_batch_may_use_a_part_of_the_limit() -> None:
    with node.Node("--set", "memory-limit=256MiB") as n:
        declare(n, "enforce")
        assert metric(n, "writ_memory_limit_bytes") == 256 * MIB
        node.wait(lambda: 16 * MIB < metric(n, "writ_client_state_limit_bytes") < 128 * MIB)
        assert produce(n, 0, compressed(6)) == 0
        assert produce(n, 0, compressed(17)) == MESSAGE_TOO_LARGE
        node.wait(lambda: "memory-limit leaves" in n.log())
        # The largest request fits if it is alone.
        lines = ('"' + "x" * (MIB // 2 - 100) + '"\n') * 16
        sent = n.http("POST", "/v1/topics/ads.events/records", lines, headers={"Content-Type": "application/x-ndjson"})
        assert sent[0] == 200, sent


def send_unfinished_body(n: node.Node, path: str, size: int, held: contextlib.ExitStack) -> None:
    url = urllib.parse.urlsplit(n.me["admin"])
    s = held.enter_context(socket.create_connection((url.hostname, url.port), 60))
    head = (f"POST {path} HTTP/1.1\r\nHost: writ\r\nAuthorization: Bearer {n.status['token']}\r\n"
            f"Content-Type: application/json\r\nContent-Length: {size}\r\n\r\n")
    with contextlib.suppress(OSError):  # it may be rejected
        s.sendall(head.encode() + b" " * (size - 1))


def send_unfinished_request(n: node.Node, size: int, held: contextlib.ExitStack) -> None:
    s = held.enter_context(Client(n)).socket
    s.settimeout(1)
    with contextlib.suppress(OSError):  # the node may stop reading
        s.sendall(struct.pack(">ihhi", size, PRODUCE, 7, 1) + bytes(size - 9))


@suite("soak")
def test_bodies_requests_connections_and_decompression_at_once() -> None:
    with node.Node("--set", "memory-limit=512MiB", "--set", "judge-threads=16") as n, contextlib.ExitStack() as held:
        declare(n, "quarantine")
        batches = [compressed(31, invalid=1), compressed(60)]
        for _ in range(800):
            held.enter_context(Client(n))
        for _ in range(4):
            send_unfinished_body(n, "/v1/apply", 10 * MIB, held)
            send_unfinished_body(n, "/v1/apply", 60 * MIB, held)
        for _ in range(40):
            send_unfinished_body(n, "/v1/topics/ads.events/records", 8 * MIB, held)
        send_unfinished_request(n, 30 * MIB, held)
        with concurrent.futures.ThreadPoolExecutor(24) as threads:
            errors = list(threads.map(lambda i: produce(n, i % 4, batches[i % 2]), range(24)))
        print("peak:", n.rss("VmHWM") // MIB, "MiB")
        assert n.rss("VmHWM") < 512 * MIB
        assert errors == [0, MESSAGE_TOO_LARGE] * 12, errors


if __name__ == "__main__":
    node.main(sys.modules[__name__])
