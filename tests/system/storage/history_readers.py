"""Readers continue at the right offset after a snapshot of a partition's only replica, a refill, and the restore of a deleted topic."""
import contextlib
import os
import pathlib
import shutil
import struct
import sys
import types
from collections.abc import Iterator

from backup.backup_kept import elect, lose_volume
from backup.backup_refill import lines
from suites import suite
from support.backups import backup, restore, writ
from support.events_node import EventsCluster
from support.events_worker import numbers_of, report, take_exactly
from support.raw_client import OFFSET_COMMIT, Client, one_partition, text

from node import main, wait
from storage.history import OFFSET_FETCH, REASSIGN, compact

CASE_DEFAULTS = suite("gate")
METADATA, OFFSET_FOR_LEADER_EPOCH = 3, 23
NOT_LEADER, UNSTABLE_OFFSET_COMMIT = 6, 88


class Readers(EventsCluster):
    def raw(self, topic: str) -> Client:
        """To the topic's leader."""
        leaders: list[int] = []
        wait(lambda: leaders.append(self.partition(topic)["leader"]) or leaders[-1] > 0, 120)
        return Client(types.SimpleNamespace(kafka=self.node(leaders[-1])["kafka"]))

    def move(self, topic: str, *to: int) -> None:
        with self.raw(topic) as client:
            client.send(REASSIGN, 0, b"\0" + struct.pack(">ib", 60000, 2) + compact(topic) +
                        struct.pack(f">bib{len(to)}i3x", 2, 0, len(to) + 1, *to))
        wait(lambda: self.partition(topic)["replicas"] == list(to), 120)

    def make_on_node_3(self, topic: str) -> None:
        self.make_topic(topic, replicas=1)
        self.produce(topic, lines(range(10)))
        self.move(topic, 3)

    def work(self, topic: str, count: int) -> list[int]:
        jobs = take_exactly(self, "jobs", count, "from=earliest", topic=topic)
        assert report(self, "jobs", "acknowledge", jobs, topic=topic).status == 200
        return numbers_of(jobs)

    def commit(self, topic: str, offset: int, epoch: int) -> None:
        with self.raw("__consumer_offsets") as client:
            client.call(OFFSET_COMMIT, 6, text("g") + struct.pack(">i", -1) + text("") +
                        one_partition(topic, 0, struct.pack(">qi", offset, epoch) + text("")), -2)

    def committed(self, topic: str) -> tuple[int, ...]:
        """The stable offset and its error."""
        with self.raw("__consumer_offsets") as client:
            response = client.call(OFFSET_FETCH, 7, b"\0" + compact("g") + b"\2" + compact(topic) + struct.pack(">bixbx", 2, 0, 1), -3)
        return struct.unpack_from(">q5xh", response, -20)

    def epoch_end(self, topic: str, epoch: int) -> tuple[int, ...]:
        """The error and the offset."""
        with self.raw(topic) as client:
            return struct.unpack_from(">h8xq", client.send(OFFSET_FOR_LEADER_EPOCH, 1, one_partition(topic, 0, struct.pack(">i", epoch))), -18)

    def epoch(self, topic: str) -> int:
        """As clients are told."""
        with self.raw(topic) as client:
            response = client.send(METADATA, 7, struct.pack(">i", 1) + text(topic) + b"\0")
        return int(struct.unpack_from(">15xi", response.partition(text(topic))[2])[0])

    def changes(self, topic: str) -> list[tuple[str, int]]:
        return [(change["cause"], change["offset"]) for change in self.partition(topic).get("history", [])]


@contextlib.contextmanager
def shared() -> Iterator[Readers]:
    with Readers("--set", "groups-partitions=1", "--set", "group-initial-rebalance-delay=0ms") as c:
        c.make_on_node_3("shop.first")
        c.work("shop.first", 10)
        c.move("__consumer_offsets", 1, 2)
        yield c


def test_a_snapshot_of_the_only_replica(c: Readers) -> None:
    """Each kind of position shows a loss by itself. For shop.whole and shop.tool, it is an ordinary crash."""
    def member_reads() -> list[str]:
        return list(c.kcat("-G", "members", "-X", "auto.offset.reset=earliest", "-e", "-q", "shop.member").stdout.splitlines())

    lose, keep = ["shop.queue", "shop.epoch", "shop.member"], ["shop.whole", "shop.tool"]
    data, snapshot = c.node(3)["data"], os.path.join(c.base, "snapshot")
    for topic in lose + keep:
        c.make_on_node_3(topic)
    c.call("stop", "3")
    shutil.copytree(data, snapshot, ignore=shutil.ignore_patterns("*.sock"))
    c.call("cont", "3")
    for topic in lose:
        c.produce(topic, lines(range(10, 20)))
    c.work("shop.queue", 20)
    c.work("shop.whole", 10)
    c.commit("shop.epoch", 20, c.epoch("shop.epoch"))
    c.commit("shop.tool", 42, -1)
    assert member_reads() == lines(range(20))
    c.call("kill", "3")
    shutil.rmtree(data)
    os.rename(snapshot, data)

    def start_and_write(numbers: range, alarms: int) -> None:
        c.call("start", "3", "--wait")
        for topic in lose + keep:
            c.produce(topic, lines(numbers), "-X", "enable.idempotence=true")
        assert f"\nwrit_outdated_leaders_total {alarms}\n" in c.at(3, "GET", "/metrics")[1]
        wait(lambda: [c.changes(topic) for topic in lose + keep] == [[("snapshot", 10)]] * 3 + [[]] * 2)

    start_and_write(range(100, 101), alarms=3)
    c.call("kill", "3")  # while the stored positions are still beyond the end
    start_and_write(range(101, 115), alarms=0)
    assert c.work("shop.queue", 15) == c.work("shop.whole", 15) == list(range(100, 115))
    assert member_reads() == lines(range(100, 115))
    assert (c.committed("shop.epoch"), c.committed("shop.tool")) == ((10, 0), (42, 0))


def test_a_restored_topic_continues_the_epochs_of_the_deleted_one(c: Readers) -> None:
    topic, where = "shop.deleted", f"{c.base}/deleted"
    c.make_on_node_3(topic)
    c.move(topic, 2)
    backup(c, where, "--topic", topic)
    epoch = c.epoch(topic)
    writ("delete", "topic", topic, "--now", "--accept", "loses-records", "--data", c.data)
    restore(c, where, "--beside", "--topic", topic)
    c.produce(topic, lines(range(100, 115)))
    assert c.epoch(topic) > epoch
    assert c.epoch_end(topic, epoch) == (0, 10)
    assert c.epoch_end(topic, c.epoch(topic)) == (0, 25)


def test_a_consumer_continues_at_the_end_of_a_refill(c: Readers) -> None:
    topic, where = "shop.refilled", f"{c.base}/refilled"
    c.make_on_node_3(topic)
    backup(c, where, "--topic", topic)
    c.produce(topic, lines(range(10, 20)))
    epoch = c.epoch(topic)
    c.commit(topic, 20, epoch)
    for step in "kill", "wipe", "start":
        c.call(step, "3")
    wait(lambda: c.http("POST", f"/v1/topics/{topic}/partitions/0/elect?unclean=true")[0] == 422, 120)

    words = where, "--beside", "--topic", topic, "--accept", "loses-records"
    file = next(p for p in pathlib.Path(where).rglob("*") if p.is_file() and b'{"n": 9}' in p.read_bytes())
    aside = file.rename(f"{c.base}/aside")  # so that the refill stops after the election
    assert "held back" in restore(c, *words, check=False).stderr
    assert c.epoch_end(topic, epoch)[0] == NOT_LEADER
    wait(lambda: c.committed(topic)[1] == UNSTABLE_OFFSET_COMMIT)
    hidden = c.epoch(topic)
    aside.rename(file)
    restore(c, *words)
    c.produce(topic, lines(range(100, 115)))
    assert c.epoch(topic) > hidden
    assert c.epoch_end(topic, epoch) == (0, 10)
    wait(lambda: c.committed(topic) == (10, 0))


def test_a_cursor_of_epoch_0_that_is_committed_after_a_change_skips_nothing() -> None:
    with shared() as c:  # of its own: after the other cases, node 3 is on probation and gets no new topic
        commit_a_cursor_of_epoch_0(c)


def commit_a_cursor_of_epoch_0(c: Readers) -> None:
    for topic in (f"shop.zero{i}" for i in range(50)):  # a move to node 3 would raise the epoch
        c.make_topic(topic, replicas=1)
        c.produce(topic, lines(range(10)))
        if c.partition(topic)["leader"] == 3:
            break
    assert (c.partition(topic)["leader"], c.epoch(topic)) == (3, 0)
    path = f"/v1/topics/{topic}"
    cursor = c.events("GET", path + "/records?from=earliest").json["next"]
    lose_volume(c, 3)
    wait(lambda: c.http("POST", path + "/partitions/0/elect?unclean=true")[0] == 422, 120)
    elect(c, topic)
    c.produce(topic, lines(range(100, 115)))
    assert c.events("POST", path + "/commits", {"group": "late", "cursor": cursor}).status == 200
    wait(lambda: numbers_of(c.events("GET", path + "/records?group=late").json.get("items", [])) == list(range(100, 115)), 30)


if __name__ == "__main__":
    main(sys.modules[__name__])
