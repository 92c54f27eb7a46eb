"""Consume, transform, produce exactly once, while real processes are hurt at each step of a transaction.

usage: tests/system/run transactions [--all | --power] [--rounds N] [--seed N]

Three nodes, and three workers of one group (transactions_worker.c, librdkafka). A worker is held at a step
and let go; at that moment, or some milliseconds later, it or a node that it needs is hurt. Afterwards:
  - a consumer of what is committed finds every result once, in order, and the sums are right;
  - one that has read along all the time has seen the same;
  - the group's offsets are at the end of the input;
  - no transaction is open, and none holds up a consumer;
  - no worker has ended for another reason than that it was fenced, or aborted what had never begun.
Without a flag: a few kills. --all: every harm to everybody at every step, freezing beyond the transaction's
time-out and cutting off (network namespaces, as root) too. --power: at each step all nodes lose what they
have not synced (see chaos.py). --rounds: only so many of these.

WRIT_BINARY, CHAOS_WRITER and TRANSACTIONS_WORKER name the programs. Exit status 77: no root for --power.
"""
import argparse
import collections
import contextlib
import itertools
import json
import os
import random
import re
import select
import shutil
import signal
import socket
import struct
import subprocess
import sys
import tempfile
import time
import urllib.request
from collections.abc import Callable
from typing import Any

import chaos
from chaos import NODES, say

import node

PARTITIONS = 6
WORKERS = 3
RECORDS_PER_S = 600
TIMEOUT_S = 4
PATIENCE_S = 120
STEPS = ("writing", "offsets", "abort", "commit", "committed")
# "abandon": the worker comes back under another id, so that only the time-out ends its transaction.
HARMS = [*itertools.product(("kill", "freeze", "cut"), ("coordinator", "leader", "group")),
         ("kill", "worker"), ("abandon", "worker"), ("freeze", "worker"), ("kill", "all")]
SHORT = [("abandon", "worker", "commit"), ("kill", "coordinator", "commit"), ("kill", "leader", "writing"),
         ("kill", "all", "committed")]
FAIR_ENDS = {"_FENCED", "PRODUCER_FENCED", "INVALID_PRODUCER_EPOCH", "NOTHING_TO_ABORT"}


class Worker:
    def __init__(self, bootstrap: str, name: str, log: str) -> None:
        self.name = name
        with open(log, "ab") as f:
            self.process = subprocess.Popen(
                [os.environ["TRANSACTIONS_WORKER"], bootstrap, name, str(PARTITIONS), str(TIMEOUT_S * 1000)],
                stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=f, bufsize=0)
        self.asked = False

    def tell(self, line: str) -> None:
        assert self.process.stdin
        with contextlib.suppress(BrokenPipeError):
            self.process.stdin.write(line.encode() + b"\n")

    def is_held_at(self, step: str) -> bool:
        assert self.process.stdout
        if not self.asked:
            self.tell(step)
            self.asked = True
        return bool(select.select([self.process.stdout], [], [], 0.1)[0] and self.process.stdout.readline())

    def let_go(self) -> None:
        self.tell("")
        self.asked = False


def coordinator(server: str, key: str, key_type: int) -> int:
    """FindCoordinator, version 1; -1: none."""
    host, port = server.rsplit(":", 1)
    request = struct.pack(">hhihh", 10, 1, 0, -1, len(key)) + key.encode() + bytes([key_type])
    with socket.create_connection((host, int(port)), 10) as s, s.makefile("rb") as f:
        s.sendall(struct.pack(">i", len(request)) + request)
        answer = f.read(int.from_bytes(f.read(4), "big"))
    error, text_n = struct.unpack_from(">hh", answer, 8)
    return -1 if error else int(struct.unpack_from(">i", answer, 12 + max(text_n, 0))[0])


def by_partition(text: str) -> dict[int, list[str]]:
    rows: dict[int, list[str]] = {p: [] for p in range(PARTITIONS)}
    for line in text.splitlines():
        partition, _, value = line.partition(" ")
        rows[int(partition)].append(value)
    return rows


class Run:
    def __init__(self, folder: str, net: Any, disks: Any, seed: int) -> None:
        self.folder, self.net, self.disks, self.rng = folder, net, disks, random.Random(seed)
        self.cluster = chaos.Cluster(folder, net, disks)
        self.cluster.options += ["--governance", "off", "--set", "group-min-session-timeout=1s",
                                 "--set", "group-initial-rebalance-delay=0s"]
        self.workers: list[Worker] = []
        self.helpers: list[subprocess.Popen[bytes]] = []
        self.bootstrap = ""

    def path(self, name: str) -> str:
        return os.path.join(self.folder, name)

    def text(self, name: str) -> str:
        with open(self.path(name), encoding="utf-8", errors="replace") as f:
            return f.read()

    def spawn(self, name: str, *command: str) -> None:
        with open(self.path(name), "wb") as out, open(self.path(name + ".log"), "wb") as log:
            self.helpers.append(subprocess.Popen(command, stdout=out, stderr=log))

    def reader(self, topic: str, isolation: str) -> list[str]:
        return ["kcat", "-C", "-q", "-b", self.bootstrap, "-t", topic, "-o", "beginning", "-f", "%p %s\n",
                "-X", f"isolation.level={isolation}", "-X", "reconnect.backoff.max.ms=300"]

    def read(self, topic: str, isolation: str = "read_committed") -> dict[int, list[str]]:
        return by_partition(subprocess.check_output([*self.reader(topic, isolation), "-e"], text=True,
                                                    timeout=PATIENCE_S))

    def get(self, number: int, path: str) -> Any:
        request = urllib.request.Request(self.cluster.facts["nodes"][number - 1]["admin"] + path,
                                         headers={"Authorization": "Bearer " + self.cluster.facts["token"]})
        with urllib.request.urlopen(request, timeout=30) as answer:
            return node.parse(answer.read())

    def begin(self) -> None:
        self.bootstrap = self.cluster.up()["bootstrap"]
        for topic in ("in", "out"):
            subprocess.run([sys.executable, os.path.join(chaos.HERE, "chaos_topic.py"), self.bootstrap, topic,
                            str(PARTITIONS)], check=True, timeout=PATIENCE_S)
        # Without committed offsets a worker asks for the first offset. If a rebalance overtakes the response,
        # librdkafka asks again later and goes back to that offset, whatever it has processed since.
        subprocess.run([node.BINARY, "group", "reset", "workers", "--topic", "in", "--to", "earliest", "--execute",
                        "--server", self.cluster.facts["nodes"][0]["admin"]], stdout=subprocess.DEVNULL, check=True,
                       env={**os.environ, "WRIT_TOKEN": self.cluster.facts["token"]}, timeout=PATIENCE_S)
        self.spawn("writer", os.environ["CHAOS_WRITER"], self.bootstrap, "in", str(PARTITIONS), self.path("acked"),
                   str(RECORDS_PER_S))
        self.spawn("along", *self.reader("out", "read_committed"), "-u", "-E")
        self.workers = [Worker(self.bootstrap, f"worker-{i}", self.path(f"worker-{i}.log")) for i in range(WORKERS)]

    def end(self) -> None:
        for process in self.helpers + [w.process for w in self.workers]:
            process.kill()
            process.wait()
        self.cluster.call("kill", "all")

    def wait(self, what: Callable[[], Any], seen: Callable[[], Any] | None = None) -> None:
        """Meanwhile workers that have ended are started again."""
        def tend_and_look() -> Any:
            for i, w in enumerate(self.workers):
                if w.process.poll() is not None:
                    self.workers[i] = Worker(self.bootstrap, w.name, self.path(f"worker-{i}.log"))
            return what()
        node.wait(tend_and_look, PATIENCE_S, seen or (lambda: node.wanted(what)))

    # ---- hurting ----

    def nodes_of(self, whom: str, worker: Worker) -> list[int]:
        server = self.bootstrap.split(",")[0]
        if whom == "coordinator":
            return [coordinator(server, worker.name, 1)]
        if whom == "group":
            return [coordinator(server, "workers", 0)]
        if whom == "leader":  # of partitions that some worker writes to
            return [self.rng.choice(self.get(1, "/v1/topics/out/partitions")["items"])["leader"]]
        return list(NODES) if whom == "all" else []

    def hurt(self, harm: str, whom: str, step: str) -> None:
        index = self.rng.randrange(WORKERS)
        pids = {n["id"]: n["pid"] for n in self.cluster.call("status")["nodes"]}
        self.wait(lambda: self.workers[index].is_held_at(step))
        worker = self.workers[index]
        # For a moment a partition may have no leader.
        victims = [n if n in NODES else NODES[0] for n in self.nodes_of(whom, worker)]
        targets = [pids[n] for n in victims] or [worker.process.pid]
        after_ms = self.rng.choice([0, self.rng.uniform(0, 2), self.rng.uniform(0, 10)])
        say(f"{harm} {whom} {victims}: {worker.name} at {step} + {after_ms:.1f} ms")
        if after_ms:
            worker.let_go()
            time.sleep(after_ms / 1000)
        if harm == "cut":
            for other in set(NODES) - set(victims):
                self.net.cut(victims[0], other)
                self.net.cut(other, victims[0])
        else:
            for pid in targets:
                os.kill(pid, signal.SIGSTOP if harm == "freeze" else signal.SIGKILL)
        if not after_ms:
            worker.let_go()
        if harm == "abandon":
            worker.name += "+"
        self.mend(harm, victims, targets)

    def mend(self, harm: str, victims: list[int], targets: list[int]) -> None:
        if harm == "freeze":
            time.sleep(TIMEOUT_S + 1)
            for pid in targets:
                os.kill(pid, signal.SIGCONT)
        elif harm == "cut":
            time.sleep(self.rng.uniform(1, TIMEOUT_S + 3))
            self.net.mend()
        elif victims:
            self.cluster.call("kill", *map(str, victims))  # waits until they are gone
            if harm == "power":
                self.disks.copy()
                self.disks.lose()
            time.sleep(self.rng.uniform(0, 1))
        self.cluster.call("start", "all", "--wait")

    # ---- looking ----

    def offsets(self) -> dict[int, int]:
        return {o["partition"]: o["committed"] for o in self.get(1, "/v1/groups/workers")["offsets"]}

    def acknowledged(self) -> dict[int, list[int]]:
        """The writer's numbers. A consumer could stop before the last ones, because a new leader's high watermark lags."""
        return {p: sorted(int(row.split()[1]) for row in rows) for p, rows in by_partition(self.text("acked")).items()}

    def unfinished(self) -> list[str]:
        return [f"node {n}: {line}" for n in NODES for line in self.get(n, "/metrics").splitlines()
                if re.fullmatch(r"writ_transactions_(open|ending) [1-9].*", line)]

    def check(self) -> dict[str, Any]:
        assert chaos.end_writer(self.cluster, self.helpers[0], self.path("writer.log"), PATIENCE_S) == 0, self.text("writer.log")[-2000:]
        given = self.acknowledged()
        self.wait(lambda: self.offsets() == {p: len(given[p]) for p in given}, self.offsets)
        self.wait(lambda: not self.unfinished(), self.unfinished)
        for p in given:  # seen only when no transaction before it is open
            subprocess.run(["kcat", "-P", "-b", self.bootstrap, "-t", "out", "-p", str(p)], input=b"end\n",
                           check=True, timeout=PATIENCE_S)
        self.wait(lambda: self.text("along").count(" end\n") >= PARTITIONS)
        results, total = self.read("out"), 0
        for p, rows in results.items():
            assert rows[-1] == "end", f"partition {p} is held up behind {rows[-1]}"
            for source in (p, (p - 1) % PARTITIONS):
                found = [int(row.split()[1]) for row in rows if row.startswith(f"{source} ")]
                for at, (due, got) in enumerate(itertools.zip_longest((3 * n + 1 for n in given[source]), found)):
                    assert due == got, f"partition {p}, result {at} of {source}: {got} instead of {due}"
            total += sum(int(row.split()[1]) for row in rows[:-1])
        assert total == 2 * sum(3 * n + 1 for rows in given.values() for n in rows) > 0
        assert by_partition(self.text("along")) == results, "who has read along has seen something else"
        count = sum(map(len, results.values()))
        hidden = sum(map(len, self.read("out", "read_uncommitted").values())) - count
        assert hidden > 0, "nothing was aborted"
        ends = [line for i in range(WORKERS) for line in self.text(f"worker-{i}.log").splitlines()
                if line.startswith("fatal: ")]
        assert all(line.split()[1] in FAIR_ENDS for line in ends), ends
        return {"results": count - PARTITIONS, "sum": total, "aborted": hidden,
                "ends": collections.Counter(line.split()[1] for line in ends)}


def plan(args: argparse.Namespace, can_cut: bool) -> list[tuple[str, str, str]]:
    harms = [("power", "all")] if args.power else [h for h in HARMS if can_cut or h[0] != "cut"]
    every = [(harm, whom, step) for harm, whom in harms for step in STEPS]
    random.Random(args.seed).shuffle(every)
    return (every if args.all or args.power else SHORT)[:args.rounds]


def main() -> int:
    p = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    p.add_argument("--all", action="store_true")
    p.add_argument("--power", action="store_true")
    p.add_argument("--rounds", type=int)
    p.add_argument("--seed", type=int, default=1)
    args = p.parse_args()
    signal.signal(signal.SIGTERM, signal.default_int_handler)  # so that all is cleared away
    if args.power and not chaos.Disks.possible():
        say("a power cut needs root and loop devices: skipped")
        return int(chaos.SKIPPED)
    folder = tempfile.mkdtemp(prefix="writ-transactions-")
    say(f"seed {args.seed}; after a failure see {folder}")
    with contextlib.ExitStack() as undo:
        net = chaos.Net.make() if args.all else None
        disks = chaos.Disks(folder) if args.power else None
        if net:
            undo.callback(net.down)
        elif args.all:
            say("no network namespaces here: links are not cut")
        if disks:
            undo.callback(disks.down)
            disks.up()
        run, rounds = Run(folder, net, disks, args.seed), plan(args, bool(net))
        undo.callback(run.end)
        run.begin()
        for harm, whom, step in rounds:
            run.hurt(harm, whom, step)
        say("looking")
        print(json.dumps({"seed": args.seed, "hurt": collections.Counter(r[0] for r in rounds), **run.check()}))
    shutil.rmtree(folder, ignore_errors=True)
    return 0


if __name__ == "__main__":
    sys.exit(main())
