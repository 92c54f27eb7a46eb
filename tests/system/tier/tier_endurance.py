"""The disks stay bounded while ten times the local limit is written and read back, and nodes are killed."""
import concurrent.futures
import contextlib
import os
import random
import subprocess
import sys
import threading
import time

from suites import suite
from support.tier_node import TierCluster, chosen_store

import node

CASE_DEFAULTS = suite("soak")
MIB = 1 << 20
PARTITIONS, LOCAL_BYTES, RECORD_BYTES = 2, 32 * MIB, 8192
LIMIT = PARTITIONS * LOCAL_BYTES
RECORDS = 10 * LOCAL_BYTES // RECORD_BYTES  # of each partition
WRITE_S, KILL_EVERY_S = 120, 12


def allocated(directory: str) -> int:
    total = 0
    for parent, _, names in os.walk(directory):
        for name in names:
            with contextlib.suppress(FileNotFoundError):
                total += os.stat(os.path.join(parent, name)).st_blocks * 512
    return total


def record(partition: int, number: int) -> bytes:
    return (b"%d:%013d " % (partition, number) * (RECORD_BYTES // 16))[:-1] + b"\n"


def write(servers: str, partition: int) -> None:
    """At a fixed rate: records stay on the disks for as long as a failover delays their upload."""
    with subprocess.Popen(["kcat", "-P", "-E", "-q", "-b", servers, "-t", "shop.t", "-p", str(partition), "-X", "enable.idempotence=true",
                           "-X", "message.timeout.ms=0"], stdin=subprocess.PIPE, stderr=subprocess.DEVNULL) as producer:
        began = time.monotonic()
        for number in range(RECORDS):
            producer.stdin.write(record(partition, number))
            if number % 64 == 0:
                time.sleep(max(0, began + WRITE_S * number / RECORDS - time.monotonic()))
    assert producer.returncode == 0


def read(servers: str, partition: int) -> None:
    with subprocess.Popen(["timeout", "600", "kcat", "-C", "-E", "-q", "-b", servers, "-t", "shop.t", "-p", str(partition), "-o", "0",
                           "-c", str(RECORDS), "-X", "auto.offset.reset=error"], stdout=subprocess.PIPE, stderr=subprocess.DEVNULL) as reader:
        try:
            for number in range(RECORDS):
                assert reader.stdout.read(RECORD_BYTES) == record(partition, number), (partition, number)
                if number % 64 == 0:
                    time.sleep(0.05)  # so that kills meet the reader
        finally:
            reader.terminate()


def test_ten_times_the_limit_under_kills() -> None:
    with chosen_store() as store, TierCluster(store) as c, concurrent.futures.ThreadPoolExecutor(PARTITIONS + 1) as pool:
        c.make_tiered("shop.t", PARTITIONS, min_insync_replicas=2, retention={"time": "7y", "local_bytes": LOCAL_BYTES})
        directories, ended, victims, kills = [n["data"] for n in c.status["nodes"]], threading.Event(), random.Random(1), 0

        def watch() -> tuple[int, int]:
            segments = whole = 0
            while not ended.wait(0.25):
                segments = max(segments, *(allocated(f"{data}/topics") for data in directories))
                whole = max(whole, *(allocated(data) for data in directories))
            return segments, whole

        peaks = pool.submit(watch)
        try:
            for work in write, read:
                tasks = [pool.submit(work, c.kafka, partition) for partition in range(PARTITIONS)]
                while concurrent.futures.wait(tasks, KILL_EVERY_S).not_done:
                    victim, kills = str(victims.choice(c.leaders("shop.t"))), kills + 1
                    c.call("kill", victim)
                    c.call("start", victim, "--wait")
                for task in tasks:
                    task.result()
        finally:
            ended.set()
        segments, whole = peaks.result()
        with_orphans = sum(store.sizes().values())
        node.wait(lambda: sum(store.sizes().values()) < 10.1 * LIMIT, 180, lambda: sum(store.sizes().values()))
        list(pool.map(lambda partition: read(c.kafka, partition), range(PARTITIONS)))  # the sweep has taken nothing else
        print(f"limit {LIMIT // MIB} MiB, written and read {10 * LIMIT // MIB} MiB, {kills} kills; at most {segments // MIB} MiB of segments "
              f"and {whole // MIB} MiB in a data directory; {with_orphans // MIB} MiB in the store, "
              f"and {sum(store.sizes().values()) // MIB} MiB after the sweep")
        assert kills >= 4 and segments < 2 * LIMIT, (kills, segments)
        assert {r["end"] for r in c.replicas("shop.t") if r["leads"]} == {RECORDS}


if __name__ == "__main__":
    node.main(sys.modules[__name__])
