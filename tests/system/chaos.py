#!/usr/bin/env python3
"""Real processes under load, hurt at random; afterwards nothing that was acknowledged may be missing.

usage: chaos.py [--secs 60] [--seed N] [--power] [--only kill,stop,cut,oneway,term,all,wipe] [--keep]

Three nodes. librdkafka's idempotent producer writes to six partitions, kcat sends orders that keep a
contract and orders that break it. Meanwhile nodes are killed, frozen, stopped in order, cut off (both
ways and one way; network namespaces, which need root) and emptied. Then all is mended, and:
  - every acknowledged record is there exactly once, at its offset, in its writer's order;
  - no refused record is there;
  - the idempotent producer is alive and has got all of its records through;
  - the replicas of each partition hold the same bytes;
  - all nodes have the same catalogue.
--power: instead, all nodes at once lose everything that was not synced (data folders on loop-mounted
images that are copied at the moment of the kill; needs root).

WRIT_BINARY and CHAOS_WRITER name the programs. Exit status 77: what it needs is not there.
"""
import argparse
import collections
import contextlib
import glob
import json
import os
import random
import re
import shutil
import struct
import subprocess
import sys
import tempfile
import threading
import time

import forked

HERE = os.path.dirname(os.path.realpath(__file__))
ROOT = os.path.dirname(os.path.dirname(HERE))
DEV = os.path.join(ROOT, "deploy", "dev-cluster")
NODES = (1, 2, 3)
PARTITIONS = 6
SKIPPED = 77
CONTRACT = """
kind: Policy
name: chaos
prefix: chaos.
governance: off
---
kind: Team
name: chaos
---
kind: Producer
name: chaos
team: chaos
topics: [orders.placed]
principals: [anonymous]
---
kind: Topic
name: orders.placed
team: chaos
partitions: 2
replicas: 3
min_insync_replicas: 2
value:
  format: json
  schema: '{"type": "object", "required": ["n"], "properties": {"n": {"type": "integer", "minimum": 0}}}'
"""


def say(text):
    print(f"{time.monotonic() - BEGAN:7.1f} {text}", file=sys.stderr, flush=True)


BEGAN = time.monotonic()


class Net:
    """One network namespace for each node, joined by a bridge; cuts are routes that lead nowhere."""

    def __init__(self):
        tag = f"w{os.getpid() % 10000}"
        self.bridge, self.names = tag + "b", {i: f"{tag}n{i}" for i in NODES}
        self.subnet = f"10.{80 + os.getpid() % 100}.{os.getpid() // 100 % 250}"
        self.cuts = []

    @classmethod
    def make(cls):
        """None where namespaces cannot be made: not root, no ip(8), a container or chroot without them."""
        if os.geteuid() != 0 or not shutil.which("ip"):
            return None
        net = cls()
        try:
            net.up()
        except subprocess.CalledProcessError:
            net.down()
            return None
        return net

    @staticmethod
    def ip(*words, check=True):
        return subprocess.run(["ip", *words], check=check, stderr=subprocess.DEVNULL).returncode == 0

    def address(self, i):
        return f"{self.subnet}.{i}"

    def up(self):
        self.ip("link", "add", self.bridge, "type", "bridge")
        self.ip("addr", "add", self.subnet + ".254/24", "dev", self.bridge)
        self.ip("link", "set", self.bridge, "up")
        for i, name in self.names.items():
            self.ip("netns", "add", name)
            self.ip("link", "add", name + "v", "type", "veth", "peer", "name", "eth0", "netns", name)
            self.ip("link", "set", name + "v", "master", self.bridge, "up")
            self.ip("-n", name, "addr", "add", self.address(i) + "/24", "dev", "eth0")
            self.ip("-n", name, "link", "set", "eth0", "up")
            self.ip("-n", name, "link", "set", "lo", "up")

    def cut(self, source, target):
        """What source sends to target goes nowhere."""
        self.ip("-n", self.names[source], "route", "add", "blackhole", self.address(target), check=False)
        self.cuts.append((source, target))

    def mend(self):
        for source, target in self.cuts:
            self.ip("-n", self.names[source], "route", "del", "blackhole", self.address(target), check=False)
        self.cuts = []

    def down(self):
        for name in self.names.values():
            self.ip("netns", "del", name, check=False)
        self.ip("link", "del", self.bridge, check=False)


class Disks:
    """A file system for each node in an image; a power cut is a copy of the image at that moment."""

    def __init__(self, folder):
        self.folder = folder
        self.mounted = []

    def path(self, i):
        return os.path.join(self.folder, f"mnt{i}")

    @staticmethod
    def possible():
        """Root in a container usually has no loop devices."""
        return (os.geteuid() == 0 and shutil.which("mkfs.ext4") and shutil.which("losetup") and
                os.path.exists(subprocess.run(["losetup", "-f"], capture_output=True, text=True).stdout.strip()))

    def image(self, i):
        return os.path.join(self.folder, f"disk{i}.img")

    def up(self):
        for i in NODES:
            with open(self.image(i), "wb") as f:
                f.truncate(1 << 30)
            subprocess.run(["mkfs.ext4", "-q", "-F", self.image(i)], check=True)
            os.makedirs(self.path(i))
            self.mount(i)

    def mount(self, i):
        subprocess.run(["mount", "-o", "loop", self.image(i), self.path(i)], check=True)
        self.mounted.append(i)

    def copy(self):
        """What the devices hold now, in all images at once."""
        copies = [subprocess.Popen(["cp", "--sparse=always", self.image(i), self.image(i) + ".cut"]) for i in NODES]
        if any(c.wait() for c in copies):
            raise RuntimeError("copying an image failed")

    def lose(self):
        for i in NODES:
            subprocess.run(["umount", self.path(i)], check=True)
            self.mounted.remove(i)
            os.replace(self.image(i) + ".cut", self.image(i))
            self.mount(i)

    def down(self):
        for i in list(self.mounted):
            subprocess.run(["umount", "-l", self.path(i)], check=False)


class Cluster:
    def __init__(self, folder, net, disks):
        self.dir = os.path.join(folder, "cluster")
        self.env = dict(os.environ)
        self.options = ["--nodes", "3", "--dir", self.dir, "--governance", "on"]
        if net:
            self.env["DEV_CLUSTER_WRAP"] = f"nsenter --net=/run/netns/{net.names[1][:-1]}%i --"
            self.options += ["--bind", ",".join(net.address(i) for i in NODES), "--port", "9092"]
        if disks:
            self.options += ["--set", f"data={disks.folder}/mnt%i/data"]

    def call(self, *words, timeout_s=120):
        done = forked.run([DEV, *words, "--dir", self.dir], self.env, timeout_s)
        if done.returncode:
            raise RuntimeError(f"dev-cluster {' '.join(words)}: {done.stderr[-2000:]}")
        return json.loads(done.stdout.splitlines()[-1])

    def up(self):
        done = subprocess.run([DEV, "up", *self.options], env=self.env, stdout=subprocess.PIPE, text=True,
                              timeout=180, check=True)
        self.facts = json.loads(done.stdout.splitlines()[-1])
        return self.facts

    def writ(self, *words, **more):
        env = dict(os.environ, WRIT_SERVER=",".join(self.facts["admin"]), WRIT_TOKEN=self.facts["token"])
        return subprocess.run([os.environ["WRIT_BINARY"], *words], env=env, text=True, check=False, timeout=60,
                              stdout=subprocess.PIPE, stderr=subprocess.PIPE, **more)

    def node_status(self, i):
        data = self.facts["nodes"][i - 1]["data"]
        done = subprocess.run([os.environ["WRIT_BINARY"], "status", "--data", data, "-o", "json"], text=True,
                              stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, timeout=20, check=False)
        return json.loads(done.stdout) if done.returncode == 0 else None


class Orders(threading.Thread):
    """kcat, one order at a time; every third breaks the contract."""

    def __init__(self, bootstrap):
        super().__init__(daemon=True)
        self.bootstrap, self.ending = bootstrap, False
        self.accepted, self.refused, self.unknown, self.wrong = set(), set(), set(), []

    def run(self):
        n = 0
        while not self.ending:
            n += 1
            good = n % 3 != 0
            value = json.dumps({"n": n if good else -n})
            done = subprocess.run(["kcat", "-P", "-b", self.bootstrap, "-t", "orders.placed", "-X", "acks=all",
                                   "-X", "message.timeout.ms=20000", "-p", str(n % 2)], input=value, text=True,
                                  stderr=subprocess.PIPE, check=False, timeout=60)
            if done.returncode == 0 and "Delivery failed" not in done.stderr:
                if good:
                    self.accepted.add(n)
                else:
                    self.wrong.append(n)
            elif "validate" in done.stderr:
                self.refused.add(n)
            else:
                self.unknown.add(n)
            time.sleep(0.05)


# ---- hurting ----

def hurt(cluster, net, rng, kinds, until):
    done = collections.Counter()
    while time.monotonic() < until:
        time.sleep(rng.uniform(0.5, 3))
        kind, i = rng.choice(kinds), rng.choice(NODES)
        others = [n for n in NODES if n != i]
        pause = rng.uniform(0.3, 4 if kind == "kill" else 7)  # a silent node is fenced after 3 s
        done[kind] += 1
        say(f"{kind} {i} for {pause:.1f} s")
        if kind == "kill":
            cluster.call("kill", str(i))
            time.sleep(pause)
            cluster.call("start", str(i))
        elif kind == "stop":
            cluster.call("stop", str(i))
            time.sleep(pause)
            cluster.call("cont", str(i))
        elif kind == "term":
            cluster.call("term", str(i))
            cluster.call("start", str(i), "--wait")
        elif kind == "all":
            cluster.call("kill", "all")
            cluster.call("start", "all")
        elif kind == "wipe":
            # Only when all are in sync: two lost disks are more than two copies survive.
            cluster.call("start", "all", "--wait")
            cluster.call("kill", str(i))
            cluster.call("wipe", str(i))
            cluster.call("start", str(i), "--wait")
        else:
            for other in others:
                net.cut(i, other)
                if kind == "cut":
                    net.cut(other, i)
            time.sleep(pause)
            net.mend()
    return done


# ---- looking ----

def consume(bootstrap, topic):
    done = subprocess.run(["kcat", "-C", "-q", "-b", bootstrap, "-t", topic, "-o", "beginning", "-e", "-f",
                           "%p %o %s\n"], stdout=subprocess.PIPE, text=True, timeout=300, check=True)
    rows = collections.defaultdict(dict)
    for line in done.stdout.splitlines():
        p, offset, value = line.split(" ", 2)
        rows[int(p)][int(offset)] = value
    return rows


def check_records(bootstrap, acked_file):
    rows, wrong, acked = consume(bootstrap, "chaos.data"), [], 0
    with open(acked_file, encoding="ascii") as f:
        for line in f:
            p, offset, value = line.split()
            acked += 1
            if int(offset) < 0:  # librdkafka has only the success of a later batch; each number belongs at its own offset
                offset = value
            if rows[int(p)].get(int(offset)) != value:
                wrong.append(f"partition {p}, offset {offset}: {value} was acknowledged, "
                             f"{rows[int(p)].get(int(offset))} is there")
    for p in range(PARTITIONS):
        values = [int(rows[p][o]) for o in sorted(rows[p])]
        if values != list(range(len(values))):
            at = next(i for i, v in enumerate(values) if v != i)
            wrong.append(f"partition {p}: not each number once and in order, at {at}: {values[at:at + 5]}")
        if sorted(rows[p]) != list(range(len(values))):
            wrong.append(f"partition {p}: offsets are not dense")
    return acked, wrong


def check_orders(bootstrap, orders):
    seen = collections.Counter(json.loads(v)["n"] for rows in consume(bootstrap, "orders.placed").values()
                               for v in rows.values())
    wrong = [f"order {n} was accepted and is there {seen[n]} times" for n in orders.accepted if seen[n] < 1]
    wrong += [f"an order that breaks the contract is there: {n}" for n in seen if n < 0]
    wrong += [f"an order that breaks the contract was accepted: {n}" for n in orders.wrong]
    return wrong


def segments(folder):
    """Files of one replica by base offset; what a truncation left behind has a lower second number."""
    newest = {}
    for path in glob.glob(os.path.join(folder, "*.log")):
        base, _, version = os.path.basename(path)[:-4].partition("-")
        if int(version or 0) >= newest.get(int(base), (-1,))[0]:
            newest[int(base)] = (int(version or 0), path)
    return [(base, path) for base, (_, path) in sorted(newest.items())]


def batches(folder):
    """The record batches of one replica, in order, as bytes."""
    found, files = [], segments(folder)
    for n, (_, path) in enumerate(files):
        end = files[n + 1][0] if n + 1 < len(files) else 1 << 62
        with open(path, "rb") as f:
            data = f.read()
        at = 0
        while at + 61 <= len(data):
            base, size = struct.unpack_from(">qi", data, at)
            size += 12
            if data[at + 16] != 2 or size < 61 or at + size > len(data) or base >= end:
                break
            found.append(data[at:at + size])
            at += size
    return b"".join(found)


def check_replicas(cluster):
    wrong, replicas = [], collections.defaultdict(dict)
    for node in cluster.facts["nodes"]:
        for path in glob.glob(os.path.join(node["data"], "**", "*-[0-9]*"), recursive=True):
            if os.path.isdir(path) and glob.glob(os.path.join(path, "*.log")):
                replicas[os.path.basename(path)][node["id"]] = batches(path)
    for name, by_node in replicas.items():
        if len(set(by_node.values())) > 1:
            wrong.append(f"replica {name}: nodes hold different bytes: "
                         + ", ".join(f"{n}: {len(b)}" for n, b in by_node.items()))
    if not replicas:
        wrong.append("no replicas were found")
    return len(replicas), wrong


def check_catalogue(cluster):
    found = set()
    for i in NODES:
        s = cluster.node_status(i)
        text = json.dumps(s) if s else ""
        digest = find(s, "digest") if s else None
        if not digest:
            return [f"node {i} tells no digest: {text[:300]}"]
        found.add(digest)
    return [] if len(found) == 1 else [f"catalogues differ: {found}"]


def first_lines(folder, name, n=3):
    with open(os.path.join(folder, name), encoding="utf-8", errors="replace") as f:
        return " | ".join(line.strip() for _, line in zip(range(n), f))


def find(value, *names):
    if isinstance(value, dict):
        for name in names:
            if isinstance(value.get(name), (str, int)) and not isinstance(value.get(name), bool):
                return value[name]
        for v in value.values():
            got = find(v, *names)
            if got is not None:
                return got
    return None


def until_same(look, timeout_s=60):
    end = time.monotonic() + timeout_s
    while True:
        result = look()
        if not result or time.monotonic() > end:
            return result
        time.sleep(0.5)


# ---- the run ----

def load(cluster, folder):
    acked = os.path.join(folder, "acked")
    topic = os.path.join(folder, "contract.yaml")
    with open(topic, "w", encoding="utf-8") as f:
        f.write(CONTRACT)
    done = cluster.writ("apply", "-f", topic)
    if done.returncode:
        raise RuntimeError("apply: " + done.stderr)
    subprocess.run([sys.executable, os.path.join(HERE, "chaos_topic.py"), cluster.facts["bootstrap"], "chaos.data",
                    str(PARTITIONS)], check=True, timeout=60)
    with open(os.path.join(folder, "writer.log"), "w", encoding="utf-8") as log:
        writer = subprocess.Popen([os.environ["CHAOS_WRITER"], cluster.facts["bootstrap"], "chaos.data",
                                   str(PARTITIONS), acked], stdout=subprocess.PIPE, stderr=log, text=True)
    orders = Orders(cluster.facts["bootstrap"])
    orders.start()
    return acked, writer, orders


def ignored_leaders(dumps: str) -> set[str]:
    """The leaders that librdkafka knows, although it sends their partitions to another node. One dump could show a move."""
    seen = collections.Counter(re.findall(r"\[(\d+)\] broker \S+/(\d+), leader_id \S+/(\d+)\n", dumps))
    return {leader for (_, used, leader), times in seen.items() if used != leader and times > 1}


def end_writer(cluster: Cluster, writer: subprocess.Popen, log: str, timeout_s: int = 120) -> int:
    """Lets chaos_writer send what it has left, and returns its exit status.

    A node that has just been cut off still names itself as a leader. If that response arrives right before a current one,
    librdkafka can move the partition to that node, and take it for a preferred replica until the leader changes.
    Only in that case, the leader is restarted. Every record must still arrive."""
    writer.terminate()
    restarted: set[str] = set()
    for _ in range(timeout_s):
        with contextlib.suppress(subprocess.TimeoutExpired):
            return writer.wait(1)
        with open(log, encoding="utf-8", errors="replace") as f:
            leaders = ignored_leaders(f.read()) - restarted
        for leader in sorted(leaders):
            say(f"librdkafka ignores the leader {leader}, which is therefore restarted")
            cluster.call("term", leader)
            cluster.call("start", leader, "--wait")
        restarted |= leaders
    raise TimeoutError("the writer has not ended")


def finish(cluster, folder, writer, orders):
    orders.ending = True
    end_writer(cluster, writer, os.path.join(folder, "writer.log"))
    orders.join(60)
    return json.load(writer.stdout)


def run(args, folder, net, disks):
    cluster = Cluster(folder, net, disks)
    wrong = []
    try:
        cluster.up()
        acked, writer, orders = load(cluster, folder)
        time.sleep(2)
        if disks:
            time.sleep(args.secs)
            say("power cut")
            # First the processes, so that nothing is acknowledged that the copies may lack; what they
            # had not synced is in the page cache of the mounts, not in the images.
            cluster.call("kill", "all")
            disks.copy()
            disks.lose()
            cluster.call("start", "all", "--wait")
            outcome = finish(cluster, folder, writer, orders)
            done = {"power": 1}
        else:
            kinds = args.only.split(",")
            done = hurt(cluster, net, random.Random(args.seed), kinds, time.monotonic() + args.secs)
            say("mending")
            if net:
                net.mend()
            cluster.call("cont", "all")
            cluster.call("start", "all", "--wait")
            outcome = finish(cluster, folder, writer, orders)
        n_acked, more = check_records(cluster.facts["bootstrap"], acked)
        wrong += more
        wrong += check_orders(cluster.facts["bootstrap"], orders)
        if outcome["failed"] or outcome["unknown"]:
            wrong.append(f"the idempotent producer gave up: {outcome}; {first_lines(folder, 'writer.log', 200)}")
            print(cluster.writ("describe", "topic", "chaos.data").stdout, flush=True)
        time.sleep(2)
        n_replicas, _ = check_replicas(cluster)
        wrong += until_same(lambda: check_replicas(cluster)[1])
        wrong += until_same(lambda: check_catalogue(cluster))
        print(json.dumps({"secs": args.secs, "seed": args.seed, "hurt": dict(done), "acknowledged": n_acked,
                          "orders_accepted": len(orders.accepted), "orders_refused": len(orders.refused),
                          "orders_unknown": len(orders.unknown), "producer_failed": outcome["failed"], "partitions": n_replicas, "wrong": len(wrong)}))
    finally:
        if wrong or args.keep or sys.exc_info()[0]:
            say(f"kept: {folder}")
            subprocess.run([DEV, "kill", "all", "--dir", cluster.dir], env=cluster.env, check=False,
                           stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        else:
            cluster.call("down")
    for line in wrong[:20]:
        print("WRONG", line, file=sys.stderr)
    return 1 if wrong else 0


def main():
    p = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    p.add_argument("--secs", type=float, default=60)
    p.add_argument("--seed", type=int, default=1)
    p.add_argument("--power", action="store_true")
    p.add_argument("--only", default="kill,stop,cut,oneway,term,all,wipe")
    p.add_argument("--keep", action="store_true")
    args = p.parse_args()
    folder = tempfile.mkdtemp(prefix="writ-chaos-")
    net = disks = None
    rc = 1
    try:
        if args.power:
            if not Disks.possible():
                say("a power cut needs root and loop devices: skipped")
                return SKIPPED
            disks = Disks(folder)
            disks.up()
        elif any(k in args.only for k in ("cut", "oneway")):
            net = Net.make()
            if not net:
                say("no network namespaces here: links are not cut")
                args.only = ",".join(k for k in args.only.split(",") if k not in ("cut", "oneway"))
        rc = run(args, folder, net, disks)
        return rc
    finally:
        if net:
            net.down()
        if disks:
            disks.down()
        if rc == 0 and not args.keep:
            shutil.rmtree(folder, ignore_errors=True)


if __name__ == "__main__":
    sys.exit(main())
