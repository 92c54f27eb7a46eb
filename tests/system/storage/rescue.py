"""A full cluster is emptied, and a cluster that has lost its majority is read, saved and recovered. The commands
are taken from the two pages of the manual."""
import hashlib
import json
import os
import re
import shutil
import subprocess
import sys

from suites import suite
from support.backups import open_recovered
from support.examples import examples

from node import BINARY, Node, main, wait

CASE_DEFAULTS = suite("gate")
CONTRACTS = """{"kind": "Team", "name": "shop"}
{"kind": "Producer", "name": "p", "team": "shop", "topics": ["shop.*"], "principals": ["anonymous"]}
{"kind": "Topic", "name": "shop.orders", "team": "shop", "value": {"format": "bytes"}, "partitions": 3,
 "replicas": %d, "min_insync_replicas": %d, "retention": {"bytes": "%s"}}
{"kind": "Topic", "name": "shop.single", "team": "shop", "value": {"format": "bytes"}, "partitions": 3, "replicas": 1}"""


def blocks(page, name):
    """The lines of each block of an example."""
    return [block.strip().splitlines() for block in examples(f"docs/how-to/{page}", name)]


class Cluster(Node):
    def __init__(self, nodes, *flags):
        super().__init__("--nodes", str(nodes), "--set", "groups-partitions=2", "--set",
                         "group-initial-rebalance-delay=0s", *flags)

    def of(self, node):
        return next(n for n in self.status["nodes"] if n["id"] == node)

    def sh(self, node, line, status=0):
        """A line of a page, on the machine of a node."""
        line, me = line.strip(), self.of(node)
        if line.startswith("systemctl"):
            return self.call("term" if " stop " in line else "start", str(node)).stdout
        line = line.replace("/var/lib/writ", me["data"]).replace("/backup/", "").replace("$(hostname)", str(node))
        env = {**os.environ, "WRIT_SERVER": me["admin"], "WRIT_TOKEN": self.status["token"], "TMPDIR": self.base}
        done = subprocess.run(["bash", "-c", f'writ() {{ "{BINARY}" "$@"; }}; {line}'], cwd=self.base, env=env,
                              capture_output=True, text=True, timeout=120, check=False)
        self.said = done.stderr
        assert status is None or done.returncode == status, (line, done.returncode, done.stdout, done.stderr)
        return done.stdout

    def contracts(self, replicas, min_insync, limit="1GiB"):
        with open(os.path.join(self.base, "orders.yaml"), "w", encoding="utf-8") as f:
            f.write(CONTRACTS % (replicas, min_insync, limit))

    def client(self, node, *args, stdin=""):
        return subprocess.run(["kcat", "-b", self.of(node)["kafka"], *args], input=stdin, text=True, check=True,
                              capture_output=True, timeout=120).stdout

    def write(self, node, topic, lines, *args):
        for p in range(3):
            self.client(node, "-P", "-t", topic, "-p", str(p), "-X", "acks=all", *args,
                        stdin="".join(f"{line}-{p}\n" for line in lines))

    def records(self, node, topic):
        return sorted(self.client(node, "-C", "-t", topic, "-o", "beginning", "-e", "-q").split())

    def group_reads(self, node):
        return sorted(self.client(node, "-G", "g", "-X", "auto.offset.reset=earliest", "-e", "-q", "shop.orders").split())

    def partitions(self, node, topic):
        return json.loads(self.client(node, "-L", "-J", "-t", topic))["topics"][0]["partitions"]

    def await_ready(self, node):
        wait(lambda: '"ready":true' in self.sh(node, "writ status --data /var/lib/writ", None).replace(" ", ""))

    def await_in_sync(self, node, topic, n):
        wait(lambda: all(len(p["isrs"]) == n and p["leader"] > 0 for p in self.partitions(node, topic)), 120,
             lambda: self.partitions(node, topic))


def of_each(*names):
    return sorted(f"{name}-{p}" for name in names for p in range(3))


def fingerprint(directory):
    found = {}
    for parent, _, names in os.walk(directory):
        for path in (os.path.join(parent, name) for name in names):
            if os.path.isfile(path):
                with open(path, "rb") as f:
                    found[path] = hashlib.sha256(f.read()).hexdigest(), os.stat(path).st_mtime_ns
    return found


def allocated(data):
    return sum(os.stat(os.path.join(parent, name)).st_blocks * 512
               for parent, _, names in os.walk(os.path.join(data, "topics")) for name in names)


def test_space_is_freed():
    page = "runbook.md"
    with Cluster(1) as c:
        c.contracts(1, 1)
        c.sh(1, "writ apply -f orders.yaml")
        c.client(1, "-P", "-t", "shop.orders", "-p", "0", "-X", "batch.size=100000", stdin=("x" * 4999 + "\n") * 4000)
        c.write(1, "shop.single", ["a"])
        assert c.sh(1, blocks(page, "largest-topics")[0][0]).splitlines()[1].startswith("shop.orders")
        sizes = json.loads(c.sh(1, "writ get topics --sort size -o json"))
        assert sizes[0]["size_bytes"] > 20e6 > sizes[1]["size_bytes"] > 0, sizes

        by_offset, by_time = blocks(page, "cut")[0]
        c.sh(1, by_offset.replace("--accept loses-records", ""), 1)
        assert "1200 records" in c.said, c.said
        assert c.http("POST", "/v1/topics/shop.orders/cut?starts=4001&accept=loses-records")[0] >= 400
        assert len(c.records(1, "shop.orders")) == 4000
        c.sh(1, by_offset)
        c.sh(1, by_time)
        assert len(c.records(1, "shop.orders")) == 2800
        assert "Topic/shop.orders" in c.sh(1, "writ audit --action topic.cut")
        c.sh(1, "writ topic cut shop.single --before 2100-01-01 --accept loses-records")
        c.write(1, "shop.single", ["b"])

        c.contracts(1, 1, "1MiB")
        c.sh(1, blocks(page, "lower-retention")[0][0])
        wait(lambda: allocated(c.data) < 8 << 20, seen=lambda: allocated(c.data))
        c.kill()
        c.start()
        assert 200 <= len(c.records(1, "shop.orders")) <= 420
        assert c.records(1, "shop.single") == of_each("b")
        c.sh(1, "writ delete topic shop.single --now --accept loses-records")


def save_and_read(c, place):
    backup, read = blocks("recover-a-cluster.md", "save")[0]
    shown = c.sh(1, read)
    assert all(record in shown for record in of_each("a", "b")), shown
    c.sh(1, backup.replace("survivor", place), 3)
    assert len(re.findall(r"shop\.single/\d", c.said)) == 2 and "shop.orders" not in c.said, c.said
    c.sh(1, f"writ backup {place} --verify", None)
    c.sh(1, f"for p in 0 1 2; do grep -rqa b-$p {place}/topics/shop.orders || exit 1; done")
    assert not [name for name in os.listdir(c.base) if name.startswith("writ-")]


def test_one_survivor():
    page = "recover-a-cluster.md"
    with Cluster(3) as c:
        c.contracts(3, 2)
        c.sh(1, "writ apply -f orders.yaml")
        c.await_in_sync(1, "shop.orders", 3)
        c.write(1, "shop.orders", ["a"], "-X", "enable.idempotence=true")
        c.write(1, "shop.single", ["s"])
        assert c.group_reads(1) == of_each("a")
        c.write(1, "shop.orders", ["b"], "-m", "60", "-X", "transactional.id=t")
        c.sh(1, "writ backup hourly --data /var/lib/writ")
        c.call("kill", "2", "3")
        c.sh(1, "writ read shop.orders --from start", 3)
        assert "left out" in c.said, c.said
        save_and_read(c, "running")
        c.sh(1, "writ recover --data /var/lib/writ --accept loses-records", 1)
        assert "stop the node" in c.said, c.said

        (stop,), (look,), (recover, start) = blocks(page, "one-survivor")
        c.sh(1, stop)
        before = fingerprint(c.data)
        save_and_read(c, "stopped")
        c.sh(1, "writ backup hourly --data /var/lib/writ", 1)
        assert "a location of its own" in c.said, c.said
        assert c.sh(1, look, 1).count("no replica survives") == 2
        assert fingerprint(c.data) == before
        c.sh(1, recover)
        # As if it had been killed after the commit, with the new Raft directory not yet in its place.
        os.rename(os.path.join(c.data, "before-recovery-1"), os.path.join(c.data, "recovery"))
        os.mkdir(os.path.join(c.data, "recovery", "new"))
        shutil.move(os.path.join(c.data, "raft"), os.path.join(c.data, "recovery", "new"))
        c.sh(1, start)
        open_recovered(c.data)
        c.await_ready(1)
        status, audit = blocks(page, "check")[0]
        c.sh(1, status)
        assert "cluster.recover" in c.sh(1, audit)
        c.sh(1, "writ audit verify")
        c.write(1, "shop.orders", ["c"], "-X", "enable.idempotence=true")
        c.write(1, "shop.single", ["t"])
        assert c.group_reads(1) == of_each("b", "c")
        assert len(c.records(1, "shop.single")) == 4
        c.sh(1, "writ backup hourly --data /var/lib/writ", 1)
        assert "recovered after this backup" in c.said, c.said
        c.contracts(3, 2, "2GiB")
        c.sh(1, "writ apply -f orders.yaml")

        c.call("start", "2", "3", check=False)
        wait(lambda: c.call("status") and c.of(2)["state"] == c.of(3)["state"] == "removed")
        c.call("add")
        c.call("add")
        c.await_in_sync(1, "shop.orders", 3)
        c.sh(1, "writ node promote 4")
        wait(lambda: c.sh(1, "writ node list").count("voter") == 3)
        c.call("kill", "1")
        c.await_in_sync(4, "shop.orders", 2)
        assert c.records(4, "shop.orders") == of_each("a", "b", "c")


def test_several_survivors():
    """Voter 1 stops early and falls behind, so the observer has the newer catalogue and the longer logs."""
    with Cluster(4) as c:
        c.contracts(4, 2)
        c.sh(1, "writ apply -f orders.yaml")
        c.await_in_sync(1, "shop.orders", 4)
        c.write(1, "shop.orders", ["a"])
        c.call("term", "1")
        c.await_in_sync(4, "shop.orders", 3)
        c.write(4, "shop.orders", ["b"])
        c.sh(1, "writ recover --data /var/lib/writ --accept loses-records", 1)
        assert "still accepts connections" in c.said, c.said
        c.sh(4, "echo '{\"kind\": \"Team\", \"name\": \"latecomers\"}' | writ apply -f -")
        wait(lambda: c.sh(4, "grep -c latecomers /var/lib/writ/catalogue.image", None).strip() not in ("", "0"))
        c.call("kill", "2", "3")
        steps = blocks("recover-a-cluster.md", "several-survivors")
        for step, status in zip(steps, (0, 1, 0, 0)):
            for node in 4, 1:
                for line in step:
                    c.sh(node, line, status)
        open_recovered(c.of(1)["data"])
        c.await_ready(1)
        c.await_in_sync(1, "shop.orders", 2)
        c.write(1, "shop.orders", ["c"])
        assert c.records(1, "shop.orders") == of_each("a", "b", "c")
        assert "latecomers" in c.sh(1, "writ get teams")
        wait(lambda: c.sh(1, "writ node list").count("voter") == 2)
        wait(lambda: "cluster.recover" in c.sh(1, "writ audit --action cluster.recover"))


def test_offsets_outlive_a_catalogue_that_went_back():
    """The older catalogue knows only a deleted topic of the same name."""
    with Cluster(3) as c:
        c.contracts(3, 2)
        c.sh(1, "writ apply -f orders.yaml")
        assert c.group_reads(1) == []
        c.sh(1, "writ delete topic shop.orders --now --accept loses-records")
        c.sh(1, "echo '{\"kind\": \"Team\", \"name\": \"latecomers\"}' | writ apply -f -")
        wait(lambda: c.sh(1, "grep -rla latecomers /var/lib/writ/raft", None))
        c.call("term", "1")
        c.sh(1, "mkdir older && cp -a /var/lib/writ/raft older")
        c.call("start", "1", "--wait")
        c.await_in_sync(1, "__consumer_offsets", 3)
        c.contracts(1, 1)
        c.sh(1, "writ apply -f orders.yaml")
        c.write(1, "shop.orders", ["a"])
        c.sh(1, "writ backup hourly --topic shop.orders --data /var/lib/writ")
        assert c.group_reads(1) == of_each("a")
        c.await_in_sync(1, "__consumer_offsets", 3)
        c.call("kill", "1", "2", "3")
        c.sh(1, "rm -r /var/lib/writ/raft && cp -a older/* /var/lib/writ")
        c.sh(1, "writ recover --data /var/lib/writ --accept loses-records")
        c.call("start", "1")
        c.await_ready(1)
        assert "shop.orders" not in c.sh(1, "writ get topics")
        c.sh(1, "writ restore hourly --beside --data /var/lib/writ", 1)
        assert "no records to refill shop.single" in c.said, c.said
        open_recovered(c.data)
        c.call("term", "1")
        c.call("start", "1")
        c.await_ready(1)
        c.write(1, "shop.orders", ["b"])
        assert c.group_reads(1) == of_each("b")


if __name__ == "__main__":
    main(sys.modules[__name__])
