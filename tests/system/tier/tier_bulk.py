"""Backups of many slow partitions. The cases count requests; tests/bench/run_backup measures their time."""
import collections
import os
import re
import struct
import subprocess
import sys
import threading
from collections.abc import Iterable

from suites import suite
from support.object_stores import BUCKET, SmallStore
from support.raw_client import PRODUCE, Client, Transactions, batch, text
from support.tier_node import TierNode, lines

import node

CASE_DEFAULTS = suite("gate")
TOPIC, PARTITIONS, OVERLAP = "shop.t", 24, 16


def add_objects(n: TierNode, partitions: Iterable[int], numbers: Iterable[int]) -> None:
    """Each number becomes an object in each of the partitions."""
    chosen = list(partitions)
    with Client(n) as client:
        for line in lines(numbers):
            data = batch([(None, line.encode())])
            each = b"".join(struct.pack(">ii", k, len(data)) + data for k in chosen)
            client.call(PRODUCE, 3, text(None) + struct.pack(">hii", -1, 60000, 1) + text(TOPIC) + struct.pack(">i", len(chosen)) + each, -22)
            node.wait(lambda: all(r["tier"]["unuploaded_bytes"] == 0 for r in n.replicas(TOPIC)), 120)
    n.drain(TOPIC)


def requests(n: TierNode, api: str) -> int:
    found = re.search(rf'^writ_kafka_requests_total{{api="{api}"}} (\d+)$', n.http("GET", "/metrics")[1], re.MULTILINE)
    return int(found[1]) if found else 0


class Watch:
    """Counts the requests for files with records. The first downloads of the tier wait until OVERLAP have arrived."""

    def __init__(self, store: SmallStore) -> None:
        self.seen: collections.Counter[str] = collections.Counter()
        self.lock, self.overlapped, self.is_serial = threading.Lock(), threading.Event(), False
        store.server.before = self.before

    def count(self, kind: str) -> None:
        with self.lock:
            self.seen[kind] += 1
            if self.seen["tier"] >= OVERLAP:
                self.overlapped.set()

    def before(self, request) -> None:
        is_tier = request.command == "GET" and "/data/" in request.path
        kind = "tier" if is_tier else "backup" if "/topics/" in request.path and request.command != "DELETE" else "other"
        self.count(kind)
        if kind == "tier" and not self.overlapped.wait(60):
            self.is_serial = True
            self.overlapped.set()


def test_requests_overlap_and_idle_partitions_cost_none() -> None:
    with SmallStore() as store, TierNode(store, "--set", "tier-upload-after=100ms") as n, TierNode(None) as plain:
        def run(where: TierNode, command: str) -> None:
            subprocess.run([node.BINARY, command, f"s3://{BUCKET}/backup", "--data", where.data], env={**os.environ, **store.env},
                           timeout=300, check=True)

        n.make_tiered(TOPIC, PARTITIONS)
        add_objects(n, range(PARTITIONS), range(3))
        watch = Watch(store)
        run(n, "backup")
        assert not watch.is_serial and watch.seen["tier"] == 3 * PARTITIONS, watch.seen

        n.call("term", "1")  # it loses its cache, and each partition gets a new leader epoch
        n.start()
        watch.seen.clear()
        run(n, "backup")
        # The run only verifies each file of the backup once.
        assert (watch.seen["tier"], watch.seen["backup"], requests(n, "Fetch")) == (0, PARTITIONS, 0), watch.seen

        with Client(n) as client:
            for k in range(PARTITIONS):
                client.produce(TOPIC, k, [(None, line.encode()) for line in lines([3, 4])])
        starts = [4, 5] * 4  # within a batch, or at the end
        for k, start in enumerate(starts):
            n.command("topic", "cut", TOPIC, "--partition", str(k), "--before", str(start), "--accept", "loses-records")
        run(n, "backup")
        run(plain, "restore")
        # A partition that is loaded alone has its bounds looked up before its start is set.
        assert requests(plain, "ListOffsets") < len(starts) and requests(plain, "DeleteRecords") == len(starts)
        plain.command("restore", "--open")
        starts += [0] * (PARTITIONS - len(starts))
        assert sorted((r["partition"], r["start"], r["end"]) for r in plain.replicas(TOPIC)) == [(k, s, 5) for k, s in enumerate(starts)]
        assert sorted(plain.numbers(TOPIC)) == sorted(number for start in starts for number in range(start, 5))


def test_new_epochs_are_checked_together() -> None:
    with TierNode(None) as n:
        n.make_topic(TOPIC, PARTITIONS)
        for number in range(2):
            with Client(n) as client:
                for k in range(PARTITIONS):
                    client.produce(TOPIC, k, [(None, line.encode()) for line in lines([number])])
            assert f"{PARTITIONS} new records" in n.command("backup", f"{n.base}/backup").stdout
            assert requests(n, "Fetch") < PARTITIONS // 4 and requests(n, "ListOffsets") < PARTITIONS // 2
            if number == 0:
                n.call("term", "1")
                n.start()


def test_a_response_lists_an_aborted_transaction_of_two_objects_once() -> None:
    """With two entries, a reader would also drop the producer's next transaction."""
    with SmallStore() as store, TierNode(store, "--set", "tier-upload-after=100ms") as n, Client(n) as client:
        n.make_tiered(TOPIC)
        first, second = Transactions(client, "first"), Transactions(client, "second")
        first.produce(TOPIC, lines([0])[0].encode())
        second.produce(TOPIC, lines([1])[0].encode())
        first.end(commit=False)  # the last stable offset is now within this transaction
        node.wait(lambda: n.offsets(TOPIC)["tier"]["objects"] == 1, 120)
        second.end()
        first.produce(TOPIC, lines([2])[0].encode())
        first.end()
        n.drain(TOPIC)
        assert n.numbers(TOPIC) == [1, 2]
        assert "2 new records" in n.command("backup", f"{n.base}/backup").stdout  # from the cache, in one response


if __name__ == "__main__":
    node.main(sys.modules[__name__])
