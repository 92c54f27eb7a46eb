"""The step `gaps`: topics with every kind of offset without a record that Writ produces, and what a client must
read of them. The records are written without a client library, so that each batch is exactly as planned."""
import os
import pathlib
import struct
import threading
import time
import urllib.request
from collections.abc import Callable
from typing import Any, NamedTuple

import wire

DOCUMENTS = """
kind: Producer
name: gaps
team: clients
topics: [gaps.*]
principals: [anonymous]
"""
TOPIC = """---
kind: Topic
name: gaps.{}
team: clients
partitions: 1
replicas: 3
min_insync_replicas: 2
{}
"""
BYTES = "value: { format: bytes }\n"
ONCE = BYTES + "once: { header: id }"
TOPICS = {"once": ONCE, "cut": ONCE, "aborted": BYTES, "restored": BYTES, "skipped": BYTES,
          "ids": ONCE + "\nkey: { required: true }\nretention: { cleanup: compact }\ncompaction: { max_lag: 1s }",
          "quarantined": "mode: quarantine\nderived_topics: unlisted\nvalue: { format: json, schema: { type: number } }"}
COMPACTED = "free.gaps.compacted"
COMPACTION = {"cleanup.policy": "compact", "max.compaction.lag.ms": "1000", "segment.bytes": "1048576",
              "max.message.bytes": "2000000"}
RETRIABLE = {3, 5, 6, 7, 14, 15, 16, 19, 51}
PATIENCE_S = 120
PAUSE_S = 1.5  # for which a reader is left in a gap at the end of the log
EMPTY_BATCH_BYTES = 61


class Read(NamedTuple):
    topic: str
    offset: int
    values: str  # one character for each record


def until(done: Callable[[], Any], what: str) -> None:
    end = time.monotonic() + PATIENCE_S
    while not done():
        if time.monotonic() > end:
            raise wire.NotThere(f"{what}: not within {PATIENCE_S} s")
        time.sleep(0.1)


def crc_table() -> list[int]:
    table = list(range(256))
    for _ in range(8):
        table = [crc >> 1 ^ (0x82F63B78 if crc & 1 else 0) for crc in table]
    return table


CRC_TABLE = crc_table()


def crc32c(data: bytes) -> int:
    crc = 0xFFFFFFFF
    for byte in data:
        crc = CRC_TABLE[(crc ^ byte) & 0xFF] ^ crc >> 8
    return crc ^ 0xFFFFFFFF


def varint(number: int) -> bytes:
    """Of a number that is not negative."""
    number, out = number << 1, b""
    while number > 127:
        number, out = number >> 7, out + bytes([number & 127 | 128])
    return out + bytes([number])


def sized(data: bytes) -> bytes:
    return varint(len(data)) + data


class Producer:
    """An idempotent producer, or a transactional one, for partition 0 of a topic."""

    def __init__(self, bootstrap: str, topic: str, name: str | None = None) -> None:
        self.bootstrap, self.topic, self.sequence = bootstrap, topic, 0
        self.name = wire.text(name) if name else struct.pack(">h", -1)
        self.transactional, self.coordinator = name is not None, bootstrap
        if name:
            found = self.call(lambda: bootstrap, 10, 1, self.name + b"\1", 4)
            found.text(), found.take("i")
            self.coordinator = f"{found.text()}:{found.take('i')}"
        self.id = struct.pack(">qh", *self.coordinate(22, self.name + struct.pack(">i", 600000), 4).take("qh"))

    def call(self, to: Callable[[], str], key: int, version: int, body: bytes, error_at: int) -> wire.Reader:
        """The response behind its error code, which stands so many bytes into it."""
        end = time.monotonic() + PATIENCE_S
        while True:
            response = wire.anyone(to(), key, version, body, PATIENCE_S)
            response.at += error_at
            error = response.take("h")
            if not error:
                return response
            if error not in RETRIABLE or time.monotonic() > end:
                raise wire.NotThere(f"request {key} for {self.topic}: error {error}")
            time.sleep(0.05)

    def coordinate(self, key: int, body: bytes, error_at: int) -> wire.Reader:
        return self.call(lambda: self.coordinator, key, 0, body, error_at)

    def leader(self) -> str:
        nodes, leaders = wire.metadata(self.bootstrap, self.topic)
        return str(nodes.get(leaders.get(0), self.bootstrap))

    def partition(self) -> bytes:
        return struct.pack(">i", 1) + wire.text(self.topic) + struct.pack(">ii", 1, 0)

    def send(self, batches: str, padding: int = 0, numbered: bool = False) -> None:
        """Batches are separated by spaces. Each character is a record, and its key, value and header `id`.
        With `numbered`, that header is the record's sequence number instead."""
        for values in batches.split():
            records = b""
            for i, value in enumerate(values):
                one = sized(value.encode())
                own_id = sized(b"%d" % (self.sequence + i)) if numbered else one
                headers = varint(2) + sized(b"id") + own_id + sized(b"padding") + sized(bytes(padding))
                records += sized(b"\0\0" + varint(i) + one + one + headers)
            now = int(time.time() * 1000)
            rest = struct.pack(">hiqq", 16 * self.transactional, len(values) - 1, now, now) + self.id
            rest += struct.pack(">ii", self.sequence, len(values)) + records
            batch = struct.pack(">qiibI", 0, len(rest) + 9, -1, 2, crc32c(rest)) + rest
            body = self.name + struct.pack(">hi", -1, 30000) + self.partition() + struct.pack(">i", len(batch)) + batch
            self.call(self.leader, 0, 3, body, len(self.partition()))
            self.sequence += len(values)

    def transaction(self, batches: str, commit: bool) -> None:
        self.coordinate(24, self.name + self.id + self.partition(), 4 + len(self.partition()))
        self.send(batches)
        self.coordinate(26, self.name + self.id + bytes([commit]), 4)


class Gaps:
    """The topics of one cluster, which all its clients read."""

    def __init__(self, cluster: Any) -> None:
        self.cluster, self.bootstrap = cluster, cluster.env["CLIENTS_BOOTSTRAP"]
        cluster.writ("apply", "-f", "-", text=DOCUMENTS + "".join(TOPIC.format(*t) for t in TOPICS.items()))
        self.producer("gaps.skipped").send("ab X X X cd X")
        self.write_compacted()
        self.producer("gaps.once").send("a a a a bab aaa a c ccd d d e")
        self.producer("gaps.quarantined").send("x x 1 x x x 2x3x xx x 4")
        self.producer("gaps.cut").send("ab cda a a a e")
        cluster.writ("topic", "cut", "gaps.cut", "--before", "4", "--accept", "loses-records")
        self.write_transactions("gaps.aborted")
        self.write_restored()
        self.skip_damage()
        until(lambda: self.metric("writ_compaction_removed_records_total") >= self.superseded, "the topic is compacted")
        self.readers = 0

    def producer(self, topic: str, name: str | None = None) -> Producer:
        return Producer(self.bootstrap, topic, name)

    def write_compacted(self) -> None:
        """Superseded records at the end of a segment, an idempotent producer's emptied batches, and a record that
        is too large to share a response with the gap before it."""
        config = b"".join(wire.text(name) + wire.text(value) for name, value in COMPACTION.items())
        body = struct.pack(">i", 1) + wire.text(COMPACTED) + struct.pack(">ihii", 1, 3, 0, len(COMPACTION)) + config
        wire.anyone(self.bootstrap, 19, 2, body + struct.pack(">ib", 30000, 0), PATIENCE_S)
        first, second = self.producer(COMPACTED), self.producer(COMPACTED)
        first.send("a")
        first.send("z" * 2000 + " z z z z z")
        second.send("b", padding=1100000)
        first.send("z z z c z z")
        # The IDs of the removed records are in a gzip header, in further gzip members, and in batches without records.
        self.producer("gaps.ids").send("a" + "z" * 3000 + " zbz z z cz", numbered=True)
        self.superseded = 3 * (2000 + 5 + 3 + 1 + 3004)  # on three replicas

    def write_transactions(self, topic: str) -> None:
        """Each by another producer: @platformatic/kafka remembers only one aborted transaction of each."""
        for i, (batches, commit) in enumerate((("X X", False), ("a b", True), ("XX X X", False), ("X", False))):
            self.producer(topic, f"{topic}-{i}").transaction(batches, commit)
            until(lambda: wire.is_settled(self.bootstrap, topic), "the marker is written")
        self.producer(topic).send("c")

    def write_restored(self) -> None:
        place = os.path.join(self.cluster.dir, f"backup-{time.time_ns()}")
        self.write_transactions("gaps.restored")
        self.cluster.writ("backup", place, "--topic", "gaps.restored")
        self.cluster.writ("delete", "topic", "gaps.restored", "--now", "--accept", "loses-records")
        self.cluster.writ("restore", place, "--beside", "--topic", "gaps.restored")

    def skip_damage(self) -> None:
        """A byte changes in each batch with an X, on every replica."""
        record = sized(b"X") * 2 + varint(2) + sized(b"id") + sized(b"X") + sized(b"padding")
        signature = sized(b"d") * 2
        for path in pathlib.Path(self.cluster.dir).glob("**/topics/*/*.log"):
            data = path.read_bytes() if path.stat().st_size < 4096 else b""
            if record in data and signature in data:
                with path.open("r+b") as f:
                    f.write(data.replace(record, record.replace(b"X", b"Y", 1)))
        self.cluster.writ("scrub", "--topic", "gaps.skipped", check=False)
        self.cluster.writ("topic", "skip", "gaps.skipped", "0", "--accept", "loses-records")
        self.producer("gaps.skipped").send("e")

    def metric(self, series: str) -> float:
        """The sum over all nodes."""
        total = 0.0
        for address in self.cluster.env["CLIENTS_REGISTRY"].split(","):
            with urllib.request.urlopen(address + "/metrics", timeout=PATIENCE_S) as response:
                total += sum(float(line.split()[-1]) for line in response.read().decode().splitlines()
                             if line.startswith(series + " "))
        return total


class Visit:
    """What one client reads. Its last topic ends in a gap until the client has waited there for a while."""

    def __init__(self, gaps: Gaps, client: dict[str, Any]) -> None:
        gaps.readers += 1
        self.gaps, self.last, self.ended = gaps, f"gaps.end-{gaps.readers}", False
        self.fetched_bytes: float | None = None
        gaps.cluster.writ("apply", "-f", "-", text=TOPIC.format(self.last.removeprefix("gaps."), ONCE))
        self.writer = gaps.producer(self.last)
        self.writer.send("a b c")
        aborted = "XX.ab.XXXX.X.c" if client.get("shows_transactions") else "abc"
        self.reads = [Read(topic, offset, values) for topic, offset, values in (
            (COMPACTED, 0, "abcz"), (COMPACTED, 1000, "bcz"), ("gaps.once", 0, "abcde"), ("gaps.once", 5, "cde"),
            ("gaps.quarantined", 0, "1234"), ("gaps.quarantined.quarantine", 0, "x" * 10),  # unlisted
            ("gaps.ids", 0, "abcz"), ("gaps.cut", 4, "e"), ("gaps.aborted", 0, aborted),
            ("gaps.restored", 0, "abc"), ("gaps.skipped", 0, "abcde"), (self.last, 0, "abcd"))]
        self.thread = threading.Thread(target=self.end_the_gap, daemon=True)
        self.thread.start()

    def environment(self) -> dict[str, str]:
        return {"CLIENTS_GAPS": " ".join(f"{r.topic}:{r.offset}:{len(r.values)}" for r in self.reads)}

    def end_the_gap(self) -> None:
        def fetched() -> float:
            return self.gaps.metric(f'writ_topic_fetched_bytes_total{{topic="{self.last}"}}')

        while not self.ended and not (before := fetched()):
            time.sleep(0.25)
        if not self.ended:
            self.writer.send("a a a")
            time.sleep(PAUSE_S)
            self.fetched_bytes = fetched() - before
            self.writer.send("d")

    def end(self) -> None:
        self.ended = True
        self.thread.join()

    def judge(self, line: dict[str, Any]) -> None:
        """The program's detail has the values of each read, with commas between the reads."""
        self.end()
        if not line.get("ok"):
            return
        got = line["detail"].split(",")
        wrong = [f"{r.topic} from {r.offset} gives {values!r}, not {r.values!r}"
                 for r, values in zip(self.reads, got + [""] * len(self.reads), strict=False) if values != r.values]
        if (self.fetched_bytes or 0) > 50 * EMPTY_BATCH_BYTES:
            wrong.append(f"it fetched {self.fetched_bytes:.0f} bytes while it waited in a gap at the end")
        line.update(ok=not wrong, detail="; ".join(wrong) or f"{len(self.reads)} reads across every kind of gap")
