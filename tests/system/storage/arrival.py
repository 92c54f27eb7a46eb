"""Retention counts from a record's arrival, in every copy of it. The nodes are restarted with a later clock."""
import os
import sys
import time
from pathlib import Path
from typing import Any

from suites import suite
from support.backups import json_of
from support.object_stores import DirectoryStore
from support.standby_node import SiteNode, pair
from support.tier_node import TierCluster, Tiering, TierNode

import node

CASE_DEFAULTS = suite("gate")
DAY_S = 86400
ROWS, FRESH = "shop.rows", "shop.fresh"
TIERED = {"time": "7d", "local": "1s"}


class Shifted:
    """Has a clock that can be advanced, and topics with the default retention of seven days."""

    raw, replicas = Tiering.raw, Tiering.replicas

    def __init__(self, *arguments: Any) -> None:
        super().__init__(*arguments)
        self.clock, self.ahead_s = Path(self.base, "clock"), 0
        self.clock.write_bytes(bytes(8))
        self.env["DEV_CLUSTER_WRAP"] = f"env LD_PRELOAD={os.environ['FAULT_IO']} FAULT_TRIGGER={self.base}/none FAULT_CLOCK={self.clock}"

    def advance(self, days: float) -> None:
        self.call("term", "all")
        self.ahead_s = int(days * DAY_S)
        self.clock.write_bytes(self.ahead_s.to_bytes(8, "little"))
        self.call("start", "all", "--wait")
        node.wait(self.trusts_clock)

    def trusts_clock(self) -> bool:
        if self.http("GET", "/v1/status?scope=node")[1]["clock"]["sure"]:
            return True
        for one in self.status["nodes"]:  # or the node would doubt its clock for an hour
            Path(one["data"], "clock").unlink(missing_ok=True)
        return False

    def write(self, topic: str, age_days: int) -> None:
        def is_stored() -> bool:
            try:
                client.produce(topic, 0, [(None, b"row")], int((time.time() + self.ahead_s - age_days * DAY_S) * 1000))
            except AssertionError as error:  # NOT_ENOUGH_REPLICAS, until a restarted node has its lease
                if error.args != ((0, 19),):
                    raise
                return False
            return True

        with self.raw(topic) as client:
            node.wait(is_stored)

    def starts(self, topic: str) -> set[int]:
        return {r["start"] for r in self.replicas(topic)}

    def await_start(self, topic: str, offset: int) -> None:
        """Retention runs each second, so two seconds show that it goes no further."""
        node.wait(lambda: self.starts(topic) == {offset}, seen=lambda: self.replicas(topic))
        time.sleep(2)
        assert self.starts(topic) == {offset}


class ShiftedNode(Shifted, TierNode):
    pass


class ShiftedCluster(Shifted, TierCluster):
    pass


class ShiftedSite(Shifted, SiteNode):
    pass


def backfill(n: Any, **spec: Any) -> None:
    """A month-old row arrives on day 0, and another on day 3."""
    n.make_topic(ROWS, **spec)
    n.write(ROWS, 30)
    n.advance(3)
    n.write(ROWS, 30)


def test_a_backfill_in_the_tier() -> None:
    with DirectoryStore() as store, ShiftedNode(store) as n:
        n.make_tiered(ROWS, retention=TIERED)
        for days in 0, 3:
            n.advance(days)
            n.write(ROWS, 30)
            n.drain(ROWS)
        n.advance(8)
        n.await_start(ROWS, 1)
        assert n.consume(ROWS) == ["row"]
        n.advance(11)
        node.wait(lambda: n.starts(ROWS) == {2})


def test_a_restore_keeps_the_arrival_and_shows_what_has_expired() -> None:
    with ShiftedNode(None) as a, ShiftedNode(None) as b:
        place = f"{a.base}/backup"
        backfill(a)
        a.command("backup", place)
        assert [mark["first"] for mark in json_of(place)["topics"][0]["partitions"][0]["arrivals"]] == [0, 1]
        assert "has records from" not in b.command("restore", place, "--dry-run").stderr
        b.advance(8)
        b.command("restore", place)
        assert "No records have expired" in b.command("restore", "--open").stdout
        b.advance(8.5)
        b.await_start(ROWS, 0)
        b.advance(9)
        b.await_start(ROWS, 1)
        b.advance(10.1)
        node.wait(lambda: b.starts(ROWS) == {2})


def test_expired_records_can_be_read_after_they_return() -> None:
    """One topic is undeleted, and another is restored beside the live ones. The third gains nothing."""
    undeleted, restored = "shop.undeleted", "shop.restored"
    with ShiftedNode(None) as n:
        for topic in undeleted, restored, FRESH:
            n.make_topic(topic, retention={"time": "2d"})
            n.write(topic, 0)
        n.command("backup", f"{n.base}/backup")
        n.command("delete", "topic", undeleted, "--accept", "loses-records")
        n.command("delete", "topic", restored, "--now", "--accept", "loses-records")
        n.advance(1.99)
        n.command("topic", "undelete", undeleted)
        n.command("restore", f"{n.base}/backup", "--beside", "--topic", restored)
        n.advance(2.1)
        n.await_start(FRESH, 1)
        assert n.consume(undeleted) == n.consume(restored) == ["row"]
        n.advance(2.2)
        node.wait(lambda: n.starts(undeleted) == n.starts(restored) == {1})


@suite("soak")
def test_a_standby_keeps_the_arrival() -> None:
    with pair(ShiftedSite, ShiftedSite, "--governance", "on") as (a, b):
        a.make_topic(ROWS)
        b.call("term", "all")
        a.write(ROWS, 30)
        a.advance(3)
        b.advance(3)
        b.await_health("healthy")
        a.write(ROWS, 30)
        b.await_records(a, ROWS)
        a.call("term", "all")
        b.fail_over()
        b.advance(8)
        b.await_start(ROWS, 1)


@suite("soak")
def test_a_link_keeps_the_arrival() -> None:
    with ShiftedSite("--governance", "on") as source, ShiftedSite() as n:
        backfill(source)
        n.advance(3)
        n.link(source, [ROWS])
        n.await_records(source, ROWS)
        n.command("backup", f"{n.base}/backup")
        source.command("backup", f"{source.base}/backup")
        original, copy = (json_of(f"{x.base}/backup")["topics"][0]["partitions"][0]["arrivals"] for x in (source, n))
        assert copy == original and len(copy) == 2


@suite("soak")
def test_a_new_replica_learns_the_arrivals_of_tiered_records() -> None:
    with DirectoryStore() as store, ShiftedCluster(store) as c:
        c.make_tiered(ROWS, retention=TIERED, replicas=1, min_insync_replicas=1)
        for days in 0, 3:
            c.advance(days)
            c.write(ROWS, 30)
            c.drain(ROWS)
        c.move(ROWS, c.leaders(ROWS)[0] % 3 + 1)
        c.advance(8)
        c.await_start(ROWS, 1)


if __name__ == "__main__":
    node.main(sys.modules[__name__])
