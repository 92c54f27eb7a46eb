"""A node at its disk: space that comes back, history that leaves memory, a border that follows the syncs."""
import contextlib
import ctypes
import mmap
import os
import pathlib
import re
import socket
import struct
import subprocess
import sys
import time
import urllib.request

from suites import suite

import node

MB = 1 << 20
LINE = "x" * 500_000


def metric(n, name):
    return float(re.search(rf"^{name} (\S+)$", n.http("GET", "/metrics")[1], re.MULTILINE)[1])


def fill(n, topic, megabytes):
    for _ in range(megabytes // 20):
        n.produce(topic, [LINE] * 42)


def read(n, topic, *words):
    sizes = n.kcat("-C", "-t", topic, "-e", "-q", "-f", "%S\n", *(words or ("-o", "beginning"))).stdout.split()
    assert set(sizes) == {str(len(LINE))}, set(sizes)
    return len(sizes)


def segments(n):
    return [p for p in pathlib.Path(n.data, "topics").glob("*/*.log") if p.stat().st_size > MB]


def held(n):
    """Files of the node's folder that take space and have no place among the topics."""
    links = [os.readlink(p) for p in pathlib.Path(f"/proc/{n.pid()}/fd").iterdir()]
    gone = [x for x in links if x.endswith(" (deleted)") and re.search("/(topics|removed)/", x)]
    return gone + list(pathlib.Path(n.data).glob("removed/*"))


def delete(n, topic):
    subprocess.run([node.BINARY, "delete", "topic", topic, "--accept", "loses-records", "--data", n.data],
                   check=True, stdout=subprocess.DEVNULL, timeout=120)


def forget(path, to=0):
    with path.open("rb") as f:
        os.fdatasync(f.fileno())
        os.posix_fadvise(f.fileno(), 0, to, os.POSIX_FADV_DONTNEED)


def in_memory(path, begin, end):
    """Bytes of this part of a file that are in the page cache."""
    pages = (ctypes.c_ubyte * ((end - begin) // mmap.PAGESIZE))()
    with path.open("rb") as f, mmap.mmap(f.fileno(), end - begin, access=mmap.ACCESS_COPY, offset=begin) as mapped:
        assert ctypes.CDLL(None).mincore(ctypes.byref(ctypes.c_char.from_buffer(mapped)), end - begin, pages) == 0
    return sum(page & 1 for page in pages) * mmap.PAGESIZE


@suite("gate")
def test_space_of_deleted_files_comes_back():
    """Also of those that were read, from memory and from the disk, and though nothing else happens."""
    with node.Node("--governance", "off", "--set", "segment-size=16MiB") as n:
        fill(n, "t", 80)
        n.produce("small", ["a"])
        forget(segments(n)[0])
        assert metric(n, "writ_segment_written_bytes_total") > 168 * len(LINE)
        assert read(n, "t") == 168 and n.consume("small") == ["a"]
        delete(n, "t")
        delete(n, "small")
        node.wait(lambda: not segments(n) and not held(n), 30, lambda: held(n))


def test_what_was_sent_stays_as_it_was():
    """Answers that nobody has read yet are pages of the file, also when that is closed and being cut shorter."""
    def fetch(offset):
        asked = struct.pack(">hhihiiiib", 1, 4, 1, 0, -1, 0, 1, 600_000, 0) + struct.pack(">ih", 1, 1) + b"t"
        asked += struct.pack(">iiqi", 1, 0, offset, 600_000)
        return struct.pack(">i", len(asked)) + asked
    with node.Node("--governance", "off", "--set", "segment-size=20MiB") as n, contextlib.ExitStack() as stack:
        n.produce("t", [LINE] * 45)
        node.wait(lambda: any(19 * MB < p.stat().st_size < 20 * MB for p in segments(n)))  # what it had reserved is gone
        host, port = n.kafka.split(":")
        answers = []
        for offset in range(40):
            one = stack.enter_context(socket.create_connection((host, int(port)), 60))
            one.sendall(fetch(offset))
            one.recv(1, socket.MSG_PEEK)
            answers.append(stack.enter_context(one.makefile("rb")))
        delete(n, "t")
        node.wait(lambda: not segments(n) and not list(pathlib.Path(n.data).glob("removed/*")), 30)
        for answer in answers:
            assert LINE.encode() in answer.read(struct.unpack(">i", answer.read(4))[0])


@suite("gate")
def test_space_is_freed_under_a_slow_reader():
    """DeleteRecords punches a range that a network thread is sending. Its reader is closed and receives no zeros."""
    def send(to, request):
        to.sendall(struct.pack(">i", len(request)) + request)
        to.recv(1, socket.MSG_PEEK)
    topic = struct.pack(">ih", 1, 1) + b"t"
    with node.Node("--governance", "off", "--set", "cores=16") as n:
        n.produce("t", [LINE] * 42)
        host, port = n.kafka.split(":")
        with socket.create_connection((host, int(port)), 60) as slow, socket.create_connection((host, int(port)), 60) as admin:
            slow.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 128 * 1024)
            send(slow, struct.pack(">hhihiiiib", 1, 4, 1, 0, -1, 0, 1, 18 * MB, 0) + topic + struct.pack(">iiqi", 1, 0, 0, 18 * MB))
            send(admin, struct.pack(">hhih", 21, 0, 1, 0) + topic + struct.pack(">iiqi", 1, 0, 40, 60_000))
            with segments(n)[0].open("rb") as segment:
                node.wait(lambda: os.pread(segment.fileno(), 4096, 17 * MB) == bytes(4096), 120)
            received = bytearray()
            with contextlib.suppress(ConnectionResetError):
                while chunk := slow.recv(MB):
                    received += chunk
        assert len(received) < struct.unpack_from(">i", received)[0] and bytes(1000) not in received
        assert read(n, "t") == 2


def test_what_a_crash_left_goes():
    """But a file that has another name, in somebody's copy by links, keeps its bytes."""
    with node.Node("--governance", "off") as n:
        n.kill()
        removed, copy = pathlib.Path(n.data, "removed"), pathlib.Path(n.base, "copy")
        removed.mkdir(exist_ok=True)
        for name in "123":
            (removed / name).write_bytes(b"x" * 9 * MB)
        os.link(removed / "2", copy)
        with (removed / "3").open("rb") as still_read:
            n.start()
            node.wait(lambda: not held(n), 30, lambda: held(n))
            assert len(still_read.read()) == 9 * MB
        assert copy.stat().st_size == 9 * MB


@suite("soak")
def test_history_leaves_memory():
    """What was in memory before, at the end of the file, stays."""
    with node.Node("--governance", "off", "--set", "cache-bypass-from=0") as n:
        fill(n, "t", 200)
        [path] = segments(n)
        forget(path, 150 * MB)
        if in_memory(path, 0, 140 * MB) > 10 * MB:
            print("skipped: this file system keeps everything in memory")
            sys.exit(77)
        assert read(n, "t") == 420
        node.wait(lambda: in_memory(path, 0, 140 * MB) < 30 * MB, 30, lambda: in_memory(path, 0, 140 * MB))
        time.sleep(1)
        assert in_memory(path, 152 * MB, 196 * MB) > 40 * MB


def skip_without_direct_io(n):
    try:
        os.close(os.open(os.path.join(n.base, "probe"), os.O_CREAT | os.O_RDWR | os.O_DIRECT))
    except OSError:
        print("skipped: this file system has no O_DIRECT")
        sys.exit(77)


@suite("gate")
def test_what_nobody_reads_goes_past_the_cache():
    """Until a consumer is behind. All of it is there after a kill."""
    with node.Node("--governance", "off", "--set", "cache-bypass-from=1KiB", "--set", "journal-total=32MiB",
                   "--set", "journal-file=8MiB", *node.WRITTEN_ONCE) as n:
        lines = []

        def bypassed():
            more = [f"{len(lines) + i:9}" * 55_555 for i in range(16)]
            n.produce("t", more)
            lines.extend(more)
            return metric(n, "writ_segment_bypassed_bytes_total")
        skip_without_direct_io(n)
        node.wait(lambda: bypassed() > 8 * MB, 60)
        assert n.consume("t") == lines
        before = max(bypassed() for _ in range(3))  # the consumer is now more than 16 MiB behind
        assert bypassed() == before
        n.kill()
        n.start()
        assert n.consume("t") == lines


@suite("gate")
def test_a_consumer_at_the_end_is_served_past_the_cache():
    """On three nodes, so that the followers read the same batches over TLS."""
    with node.Node("--nodes", "3", "--governance", "off", "--set", "cache-bypass-from=1KiB", "--set", "journal-total=32MiB",
                   "--set", "journal-file=8MiB", *node.WRITTEN_ONCE) as n:
        skip_without_direct_io(n)
        lines = ["first"]
        n.produce("t", lines)
        received = pathlib.Path(n.base, "received")

        def every_node_bypasses():
            if len(lines) > 100:  # after a stall of 2 s, a partition uses the page cache for a minute
                time.sleep(2)
            more = [f"{len(lines) + i:9}" * 55_555 for i in range(8)]
            n.produce("t", more, "-p", "0", "-X", "enable.idempotence=true")
            lines.extend(more)
            node.wait(lambda: received.stat().st_size >= sum(len(line) + 1 for line in lines), 60)
            texts = [urllib.request.urlopen(each["admin"] + "/metrics", timeout=60).read().decode() for each in n.status["nodes"]]
            return all(float(re.search(r"^writ_segment_bypassed_bytes_total (\S+)$", text, re.MULTILINE)[1]) > 8 * MB for text in texts)
        with received.open("w") as out, subprocess.Popen(["kcat", "-b", n.kafka, "-C", "-t", "t", "-o", "beginning", "-q", "-u"],
                                                         stdout=out) as consumer:
            try:
                node.wait(every_node_bypasses, 240)
            finally:
                consumer.kill()
        assert received.read_text().splitlines() == lines


def test_border_follows_the_disk():
    slow = {"DEV_CLUSTER_WRAP": f"env LD_PRELOAD={os.environ['FAULT_IO']} FAULT_SYNC_US=4000"}
    with node.Node("--governance", "off", "--set", "journal-direct=off", env=slow) as n:
        def dear():
            n.produce("t", ["small"])
            return metric(n, "writ_journal_refers_from_bytes") > 200_000
        node.wait(dear, 60)
        for _ in range(8):
            n.produce("t", [LINE] * 6, "-X", "linger.ms=200", "-X", "batch.size=4000000")
        before = metric(n, "writ_journal_referred_bytes_total")
        n.produce("t", ["x" * 100_000])
        assert metric(n, "writ_journal_referred_bytes_total") == before


if __name__ == "__main__":
    node.main(sys.modules[__name__], jobs=3)
