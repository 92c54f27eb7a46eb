"""A worker for partition 0 of a queue, by ShareFetch and ShareAcknowledge, for tests that decide every step."""
import itertools
import socket
import struct
from typing import Self

import node
from support.raw_client import text

METADATA, SHARE_FETCH, SHARE_ACKNOWLEDGE = 3, 78, 79
ACCEPT, RELEASE, REJECT = 1, 2, 3
MEMBERS = itertools.count()


def compact(value: str) -> bytes:
    return bytes([len(value) + 1]) + value.encode()


class Reader:
    """The fields of a flexible response."""

    def __init__(self, data: bytes) -> None:
        self.data, self.at = data, 0

    def raw(self, size: int) -> bytes:
        self.at += size
        return self.data[self.at - size:self.at]

    def fixed(self, layout: str) -> tuple[int, ...]:
        return struct.unpack(">" + layout, self.raw(struct.calcsize(">" + layout)))

    def count(self) -> int:
        value = 0
        for shift in range(0, 35, 7):
            byte = self.raw(1)[0]
            value |= (byte & 127) << shift
            if byte < 128:
                break
        return max(value - 1, 0)

    def blob(self) -> bytes:
        return self.raw(self.count())


class Worker:
    """with Worker(n, topic, group) as w. After any error it looks for the leader and opens a new session."""

    def __init__(self, n: node.Node, topic: str, group: str) -> None:
        self.n, self.topic, self.group = n, topic, group
        self.socket: socket.socket | None = None
        self.topic_id, self.member, self.epoch = b"", "", 0

    def __enter__(self) -> Self:
        node.wait(lambda: self.take(1) is not None, 120)  # the group begins at the end
        return self

    def __exit__(self, *what: object) -> None:
        if self.socket:
            self.socket.close()
        self.socket = None

    def connect(self, address: str) -> None:
        self.__exit__()
        host, port = address.split(":")
        self.socket = socket.create_connection((host, int(port)), 120)

    def send(self, key: int, version: int, body: bytes) -> Reader:
        assert self.socket
        request = struct.pack(">hhi", key, version, 1) + text("test") + b"\0" + body + b"\0"
        self.socket.sendall(struct.pack(">i", len(request)) + request)
        with self.socket.makefile("rb") as responses:
            size = responses.read(4)
            if len(size) < 4:
                raise ConnectionError
            return Reader(responses.read(struct.unpack(">i", size)[0])[9:])  # from behind the throttle time

    def find_leader(self) -> None:
        self.connect(next(m["kafka"] for m in self.n.status["nodes"] if m["state"] == "up"))
        r = self.send(METADATA, 12, b"\2" + bytes(16) + compact(self.topic) + b"\0\0\0")
        nodes = {}
        for _ in range(r.count()):
            (number,), host, (port,) = r.fixed("i"), r.blob().decode(), r.fixed("i")
            nodes[number] = f"{host}:{port}"
            r.blob(), r.raw(1)
        r.blob(), r.raw(4), r.count(), r.raw(2), r.blob()
        self.topic_id = r.raw(17)[:16]
        leader = r.fixed("hii")[2] if r.count() else -1
        if leader not in nodes:
            raise ConnectionError
        self.connect(nodes[leader])
        self.member, self.epoch = f"worker-{next(MEMBERS)}", 0

    def call(self, key: int, fields: bytes, acknowledgements: bytes, rest: bytes) -> Reader | None:
        """The partition's part of the response from behind its error, or None after an error."""
        try:
            if not self.socket:
                self.find_leader()
            topics = b"\2" + self.topic_id + b"\2" + struct.pack(">i", 0) + acknowledgements + b"\0\0"
            r = self.send(key, 2, compact(self.group) + compact(self.member) + struct.pack(">i", self.epoch) + fields + topics + rest)
            self.epoch += 1
            (error,), _, _ = r.fixed("h"), r.blob(), r.raw(4)
            if not error and not r.count():
                return Reader(b"")
            if not error and r.raw(17) and not r.fixed("ih")[1]:
                r.blob()
                return r
        except OSError:
            pass
        self.__exit__()
        return None

    def take(self, most: int = 100) -> dict[int, int] | None:
        """The delivery count for each offset."""
        r = self.call(SHARE_FETCH, struct.pack(">iiiiibb", 200, 0, 1 << 20, most, most, 1, 0), b"\1", b"\1")
        if not r or not r.data:
            return r and {}
        r.raw(2), r.blob(), r.raw(9), r.blob()
        ranges = [r.fixed("qqhb") for _ in range(r.count())]
        return {offset: count for first, last, count, _ in ranges for offset in range(first, last + 1)}

    def answer(self, verdicts: dict[int, int]) -> bool:
        """Was it confirmed?"""
        batches = [struct.pack(">qqbbb", offset, offset, 2, verdict, 0) for offset, verdict in sorted(verdicts.items())]
        return self.call(SHARE_ACKNOWLEDGE, b"\0", bytes([len(batches) + 1]) + b"".join(batches), b"") is not None

    def process(self, verdicts: dict[int, int]) -> dict[int, int]:
        """Takes until it has given each of these offsets its verdict, and expects no others. Returns their counts."""
        counts: dict[int, int] = {}

        def done() -> bool:
            taken = self.take() or {}
            assert taken.keys() <= verdicts.keys() - counts.keys(), (taken, counts)
            if taken and self.answer({offset: verdicts[offset] for offset in taken}):
                counts.update(taken)
            return len(counts) == len(verdicts)

        node.wait(done, 120, lambda: counts)
        return counts
