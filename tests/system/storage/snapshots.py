"""One node's data directory is put back from a snapshot. The other replicas keep what was acknowledged since."""
import json
import os
import shutil
import signal
import struct
import sys
import time
import types
from pathlib import Path
from typing import Any

from suites import suite
from support.backups import open_recovered
from support.raw_client import Client
from support.three_nodes import Cluster

import node

CASE_DEFAULTS = suite("gate")
OLD = 3
REASSIGN = 45
EARLY = [f"early-{i}" for i in range(10)]
LATE = [f"late-{i}" for i in range(90)]
OTHER = [f"other-{i}" for i in range(20)]
TOPICS = {"one": 1, "two": 2}  # and their min_insync_replicas


class Snapshots(Cluster):
    def __init__(self) -> None:
        super().__init__("--set", "group-initial-rebalance-delay=0ms", "--set", "groups-partitions=1")
        self.snapshot = os.path.join(self.base, "snapshot")

    def begin(self) -> None:
        """Writes the early records, and takes the snapshot while the node runs."""
        documents: list[dict[str, Any]] = [
            {"kind": "Team", "name": "t"},
            {"kind": "Producer", "name": "p", "team": "t", "topics": list(TOPICS), "principals": ["anonymous"]},
            *({"kind": "Topic", "name": name, "team": "t", "value": {"format": "bytes"}, "replicas": 3,
               "min_insync_replicas": copies} for name, copies in TOPICS.items())]
        self.writ("apply", "-f", "-", stdin="\n".join(map(json.dumps, documents)))
        self.write(EARLY)
        assert self.group_reads() == EARLY
        self.call("stop", str(OLD))
        shutil.copytree(self.node(OLD)["data"], self.snapshot, ignore=shutil.ignore_patterns("*.sock"))
        self.call("cont", str(OLD))
        self.call("start", "all", "--wait")

    def write(self, lines: list[str]) -> None:
        for name in TOPICS:
            self.produce(name, lines, "-X", "enable.idempotence=true")

    def group_reads(self) -> list[str]:
        return list(self.kcat("-G", "g", "-X", "auto.offset.reset=earliest", "-e", "-q", "two").stdout.splitlines())

    def stop_first(self) -> None:
        """Stops node 1 so that its own catalogue has it fenced. It can exit before it has heard of that."""
        def knows() -> bool:
            self.call("start", "1", "--wait")
            self.call("term", "1")
            with open(os.path.join(self.node(1)["data"], "audit", "audit.log"), encoding="utf-8") as log:
                records = [json.loads(line) for line in log]
            return bool([r["action"] for r in records if r["target"] == "Node/1"][-1] == "node.fence")
        node.wait(knows, 120)

    def elect_again(self) -> None:
        """Without node 1, a pause of the follower makes the controller step down."""
        def controller() -> Any:
            return self.call("status") and self.status["controller"]
        node.wait(controller)
        follower = 2 if self.status["controller"] == OLD else OLD
        self.call("stop", follower)
        node.wait(lambda: not controller())
        self.call("cont", follower)
        node.wait(controller)

    def term(self, at: int) -> int:
        return int(self.at(at, "GET", "/metrics")[1].partition("\nwrit_raft_term ")[2].split()[0])

    def change_leader(self, name: str) -> None:
        """From node 2 to the outdated one, or the other way."""
        former = 2 if self.partition(name, at=2)["leader"] == 2 else OLD
        order = (2 + OLD - former, former, 1)

        def has_changed() -> bool:
            with Client(types.SimpleNamespace(kafka=self.node(2)["kafka"])) as client:
                client.send(REASSIGN, 0, struct.pack(">xibb", 60000, 2, len(name) + 1) + name.encode() + struct.pack(">bib3i3x", 2, 0, 4, *order))
            self.at(2, "POST", f"/v1/topics/{name}/partitions/0/elect")
            return bool(self.partition(name, at=2)["leader"] == order[0])
        node.wait(has_changed, 120)

    def put_back(self) -> None:
        shutil.rmtree(self.node(OLD)["data"])
        shutil.copytree(self.snapshot, self.node(OLD)["data"])

    def in_sync(self, *nodes: int) -> bool:
        return all(sorted(self.partition(name, at=nodes[0])["isr"]) == list(nodes) for name in TOPICS)

    def alarms(self, at: int) -> str:
        return str(self.writ("status", "-o", "table", at=at, check=False).stdout)

    def actions(self) -> str:
        return str(self.writ("audit", "--all", "--limit", "1000", at=1).stdout)


def discarded_files(c: Cluster, at: int) -> list[Path]:
    return sorted(Path(c.node(at)["data"]).glob("discarded/*[!~]"))


def discarded(c: Cluster, at: int, topic: str) -> list[Any]:
    """The records of a topic that a node has saved."""
    runs = [c.writ("read", topic, "--discarded", str(file), "-o", "json", at=at, check=False) for file in discarded_files(c, at)]
    assert all(not run.returncode or "does not belong" in run.stderr for run in runs), runs
    return sorted((json.loads(line) for run in runs for line in run.stdout.splitlines()), key=lambda record: int(record["offset"]))


def outdated_node_is_elected(c: Snapshots) -> None:
    """Node 1 has everything, but the catalogue knows only the outdated node as in sync."""
    c.begin()
    c.write(LATE)
    assert c.group_reads() == LATE
    c.stop_first()
    for number in (2, OLD):
        c.call("term", str(number))
    c.put_back()
    c.call("start", "1", str(OLD))
    node.wait(lambda: c.in_sync(1, OLD))


def conflict(c: Snapshots) -> None:
    """Only node 2 has the late records, and it returns after the others have acknowledged different ones. The others have also
    forgotten the leader epochs of those records."""
    c.begin()
    c.stop_first()
    for first in range(0, len(LATE), 30):
        c.change_leader("two")
        c.write(LATE[first:first + 30])
    c.write(["last"])  # by which node 2 learns that the others were acknowledged
    for number in (2, OLD):
        c.call("term", str(number))
    c.put_back()
    c.call("start", "1", str(OLD))
    node.wait(lambda: c.in_sync(1, OLD))
    c.write(OTHER)
    c.call("start", "2")
    node.wait(lambda: all("conflict" in c.partition(name, at=1) for name in TOPICS), seen=lambda: [c.partition(name, at=1) for name in TOPICS])


def test_a_complete_replica_takes_over() -> None:
    with Snapshots() as c:
        outdated_node_is_elected(c)
        node.wait(lambda: "lacked acknowledged records" in c.alarms(1))
        c.call("start", "2", "--wait")
        c.write(OTHER)
        for name in TOPICS:
            assert c.consume(name) == EARLY + LATE + OTHER, name
        assert c.group_reads() == OTHER, "the group's offset went back"
        assert "partition.leader-outdated" in c.actions()


def test_elections_that_the_disk_has_forgotten_stop_no_node() -> None:
    """Only node 2 remembers them, and it returns after the others have elected a controller."""
    with Snapshots() as c:
        c.begin()
        c.write(LATE)
        c.stop_first()
        for _ in range(2):
            c.elect_again()
        forgotten = c.term(2)
        for number in (2, OLD):
            c.call("term", str(number))
        c.put_back()
        c.call("start", "1", str(OLD))
        node.wait(lambda: c.in_sync(1, OLD))
        assert c.term(1) > forgotten
        c.call("start", "2", "--wait")
        node.wait(lambda: c.in_sync(1, 2, OLD))
        for name in TOPICS:
            assert c.consume(name) == EARLY + LATE, name


def test_records_above_the_stored_high_watermark_are_kept() -> None:
    """All nodes are killed right after one batch. The node that registers last is elected."""
    with Snapshots() as c:
        c.begin()
        c.write(LATE)
        for n in c.status["nodes"]:
            os.kill(n["pid"], signal.SIGKILL)
        c.call("kill", "all")
        c.put_back()
        c.call("start", "1")
        c.call("start", str(OLD))
        node.wait(lambda: c.in_sync(1, OLD))
        c.call("start", "2", "--wait")
        for name in TOPICS:
            assert c.consume(name) == EARLY + LATE, name


def test_an_operator_chooses_between_two_histories() -> None:
    with Snapshots() as c:
        conflict(c)
        assert "conflicting acknowledged records" in c.alarms(1)
        for name in TOPICS:
            p = c.partition(name)
            assert (p["leader"], p["conflict"]["offset"], p["conflict"]["nodes"][1]) == (-1, len(EARLY), 2), p
        unnamed = c.writ("topic", "elect", "one", "0", "--unclean", "--accept", "loses-records", check=False)
        assert unnamed.returncode and "--node" in unnamed.stderr, unnamed
        preview = c.writ("topic", "elect", "one", "0", "--unclean", "--node", "2", check=False)
        assert preview.returncode and "from offset 10 on" in preview.stderr, preview

        c.call("term", "2")
        saved = c.writ("read", "two", "--from", "start", at=2).stdout
        assert all(line in saved for line in LATE), saved
        c.call("start", "2")
        for name, keep in (("one", "2"), ("two", "1")):
            node.wait(lambda name=name, keep=keep: not c.writ(
                "topic", "elect", name, "0", "--unclean", "--node", keep, "--accept", "loses-records", at=1,
                check=False).returncode)
        node.wait(lambda: c.in_sync(1, 2, OLD))
        assert c.consume("one") == EARLY + LATE + ["last"]
        assert c.consume("two") == EARLY + OTHER
        for name in TOPICS:
            p = c.partition(name)
            assert "conflict" not in p and [change["offset"] for change in p["history"]] == [len(EARLY)], p
        assert "conflicting" not in c.alarms(1)


def test_a_follower_saves_what_it_takes_for_unacknowledged() -> None:
    """Node 2 is killed before it stores that its last record is acknowledged, and returns after the offset is reused."""
    with Snapshots() as c:
        c.begin()
        c.stop_first()
        if c.partition("two", at=2)["leader"] == 2:
            c.change_leader("two")
        c.produce("two", ["only"], "-X", "enable.idempotence=true")
        os.kill(c.node(2)["pid"], signal.SIGKILL)
        c.call("kill", "all")
        c.put_back()
        c.call("start", "1", str(OLD))
        node.wait(lambda: c.in_sync(1, OLD))
        c.write(OTHER)
        c.call("start", "2")
        node.wait(lambda: c.in_sync(1, 2, OLD) or "conflict" in c.partition("two", at=1))
        if "conflict" in c.partition("two", at=1):  # the kill came too late
            c.writ("topic", "elect", "two", "0", "--unclean", "--node", "1", "--accept", "loses-records", at=1)
            node.wait(lambda: c.in_sync(1, 2, OLD))
        assert c.consume("two") == EARLY + OTHER
        assert [(r["offset"], r["value"]) for r in discarded(c, 2, "two")] == [(len(EARLY), "only")]
        c.writ("erase", "two", "--partition", "0", "--offsets", "0", "--accept", "loses-records", "--no-wait")
        node.wait(lambda: ", then remove it" in c.alarms(2), seen=lambda: c.alarms(2))  # it may be the last copy
        [file] = discarded_files(c, 2)
        file.unlink()


def test_a_recovery_saves_the_history_that_it_does_not_choose() -> None:
    with Snapshots() as c:
        conflict(c)
        c.call("kill", "all")
        files = {at: os.path.join(c.base, f"{at}.survivor") for at in (1, 2)}
        for at, file in files.items():
            c.writ("recover", "--save", file, at=at)
        for at in files:
            c.writ("recover", "--survivor", files[1], "--survivor", files[2], "--accept", "loses-records", "--accept", "split-cluster", at=at)
        c.call("start", "1", "2")
        open_recovered(c.node(1)["data"])
        node.wait(lambda: c.in_sync(1, 2))
        for name in TOPICS:
            saved = [r["value"] for at in files for r in discarded(c, at, name)]
            assert sorted(c.consume(name) + saved) == sorted(EARLY + LATE + ["last"] + OTHER), saved
        node.wait(lambda: ".review, then remove it" in c.alarms(1))
        before = [discarded(c, at, name) for at in files for name in TOPICS]
        c.writ("topic", "cut", "one", "--before", "2100-01-01", "--accept", "loses-records", at=1)  # the file's offsets reach further
        c.writ("erase", "two", "--partition", "0", "--offsets", "0", "--accept", "loses-records", "--no-wait", at=1)
        node.wait(lambda: any("a file in it has not been removed" in Path(c.node(at)["log"]).read_text() for at in files))
        assert [discarded(c, at, name) for at in files for name in TOPICS] == before
        for name in TOPICS:
            c.writ("delete", "topic", name, "--now", "--accept", "loses-records", at=1)
        node.wait(lambda: not any(discarded_files(c, at) for at in files))
        node.wait(lambda: "--discarded" not in c.alarms(1))


def test_discarded_records_are_read_like_others_and_expire() -> None:
    """The files are made from a segment, without the marker of its transaction."""
    with Snapshots() as c:
        documents: list[dict[str, Any]] = [
            {"kind": "Team", "name": "t"},
            {"kind": "Producer", "name": "p", "team": "t", "topics": ["people"], "principals": ["anonymous"]},
            {"kind": "Topic", "name": "people", "team": "t", "replicas": 3, "retention": {"time": "7y"},
             "value": {"format": "json", "schema": {"type": "object", "properties": {"mail": {"type": "string"}}}}}]
        c.writ("apply", "-f", "-", stdin="\n".join(map(json.dumps, documents)))
        c.produce("people", ['{"mail":"ada@example.org"}'], "-m", "60", "-X", "transactional.id=t")
        data = Path(c.node(1)["data"])
        node.wait(lambda: len(c.consume("people")) == 1)
        c.writ("access", "on", "--accept", "no-administrator")
        c.writ("apply", "-f", "-", stdin=json.dumps({**documents[-1], "personal": {"mode": "mask", "fields": ["/mail"]}}))
        c.call("term", "1")
        segment = next(file for file in data.glob("topics/*/*.log") if b"ada@" in file.read_bytes())
        batch = segment.read_bytes()[:12 + struct.unpack_from(">i", segment.read_bytes(), 8)[0]]
        (data / "discarded").mkdir(exist_ok=True)
        for age_days in (6 * 365, 8 * 365):
            saved_ms = int(time.time() - age_days * 86400) * 1000
            (data / "discarded" / f"{segment.parent.name}.0-1-0-0-{saved_ms}-{saved_ms}").write_bytes(batch)
        assert discarded(c, 1, "people") == 2 * [json.loads(c.writ("read", "people", "-o", "json", at=1).stdout)]
        newer = discarded_files(c, 1)[1:]
        c.call("start", "1", "--wait")
        node.wait(lambda: discarded_files(c, 1) == newer)


if __name__ == "__main__":
    node.main(sys.modules[__name__])
