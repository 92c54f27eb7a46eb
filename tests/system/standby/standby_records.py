"""A standby's logs are copies of the primary's (docs/internals/standby.md)."""
import contextlib
import pathlib
import struct
import sys
import urllib.request

from gateway import objects
from kafka.admin import ConfigResource, NewPartitions
from kafka.record.default_records import DefaultRecordBatchBuilder
from suites import suite
from support.link_node import OFFSET_FETCH
from support.numbered_ids import send_ids
from support.raw_client import (
    OFFSET_COMMIT,
    PRODUCE,
    RETRIABLE,
    Transactions,
    one_partition,
    produce_request,
    text,
)
from support.standby_node import SiteCluster, SiteNode
from support.tier_node import FETCH, Tiering

import node

CASE_DEFAULTS = suite("gate")
GROUPS = "__consumer_offsets"
TIERED = {"remote.storage.enable": "true", "local.retention.ms": "1000"}
COMPACTED = {"cleanup.policy": "compact", "max.compaction.lag.ms": "1000", "delete.retention.ms": "0"}


class Logs:
    replicas, raw, drain = Tiering.replicas, Tiering.raw, Tiering.drain

    def bounds(self, topic):
        """Of all running replicas."""
        return {(r["partition"], r["start"], r["end"]) for r in self.replicas(topic)}

    def batches(self, topic, offset=0):
        with self.raw(topic) as client:
            body = struct.pack(">iiiib", -1, 0, 0, 1 << 20, 0) + one_partition(topic, 0, struct.pack(">qi", offset, 1 << 20))
            return client.call(FETCH, 4, body, 18 + len(topic))

    def stores(self, value):
        return any(value in path.read_bytes() for path in pathlib.Path(self.data, "topics").rglob("*.log"))

    def position(self, group, topic):
        with self.raw(GROUPS) as client:
            return struct.unpack_from(">q", client.call(OFFSET_FETCH, 1, text(group) + one_partition(topic, 0), -2), 14 + len(topic))[0]

    def commit(self, group, topic, offset):
        with self.raw(topic) as client:
            client.find_coordinator()
        with self.raw(GROUPS) as client:
            client.commit(group, topic, 0, offset)

    def commit_much(self, groups, topic, offset):
        rest = struct.pack(">i", -1) + text("") + struct.pack(">q", -1) + one_partition(topic, 0, struct.pack(">q", offset) + text("m" * 4000))
        pending = list(groups)

        def commit_pending():
            """Connects anew each time, because the coordinator returns to its preferred node after a restart."""
            with self.raw(GROUPS) as client:
                while pending:
                    (error,) = struct.unpack_from(">h", client.send(OFFSET_COMMIT, 2, text(pending[0]) + rest), -2)
                    if error in RETRIABLE:
                        return False
                    assert error == 0, error
                    pending.pop(0)
            return True

        node.wait(commit_pending)

    def rewrite_groups(self, topic):
        """Commits until the log of groups starts beyond its present end."""
        end = max(end for _, _, end in self.bounds(GROUPS))
        self.commit_much(["busy"] * 300, topic, 0)
        node.wait(lambda: all(start > end for _, start, _ in self.bounds(GROUPS)), seen=lambda: self.bounds(GROUPS))

    def widen(self, topic, partitions, value):
        self.admin("create_partitions", {topic: NewPartitions(partitions)})
        for partition in range(1, partitions):
            self.produce(topic, [value], "-p", str(partition))

    def await_logs(self, primary, *topics):
        for topic in topics:
            node.wait(lambda t=topic: self.bounds(t) == primary.bounds(t) and (t == GROUPS or self.records(t) == primary.records(t)),
                      seen=lambda t=topic: (self.link_status(), t, self.replicas(t), primary.bounds(t)))

    def await_values(self, topic, values):
        node.wait(lambda: self.records(topic, "0 %s") == [f"0 {v}" for v in values], seen=lambda: self.records(topic))

    def resync(self):
        node.wait(lambda: self.role() != "primary", seen=self.link_status)
        self.change("POST", "/v1/links/site/resync", {"accept": ["loses-records"]})


class One(Logs, SiteNode):
    pass


class Three(Logs, SiteCluster):
    pass


@contextlib.contextmanager
def standby_of(primary, *flags, kind=One):
    token = primary.standby_token()
    with kind("--as-standby", *flags) as standby:
        for here, there in ((standby, primary), (primary, standby)):
            here.link_site(there.admin_urls(), token)
            node.wait(lambda here=here: here.link_status()["health"]["state"] == "ok", seen=here.link_status)
        yield standby


def send_in_sequence(site, topic, producer, sequence):
    """Returns the offset."""
    builder = DefaultRecordBatchBuilder(2, 0, False, *producer, sequence, 1000)
    builder.append(0, None, None, b"%d" % sequence, [])
    with site.raw(topic) as client:
        return struct.unpack_from(">q", client.call(PRODUCE, 3, produce_request(None, topic, 0, bytes(builder.build())), -22), -20)[0]


def test_every_kind_of_topic_is_copied_with_its_state():
    with One("--governance", "on") as a:
        policies = [{"kind": "Policy", "name": p, "prefix": p, "governance": "optional", "deletion": {"grace": "1h"}} for p in ("t", "kept")]
        a.change("POST", "/v1/apply", {"documents": policies})
        a.new_topic("t")
        a.make_topic("shop.once", once={"header": "id", "window": "1h"}, retry=["1h"], attachments={"max_size": "4MiB"})
        a.produce("kept", ["deleted softly"])
        a.admin("delete_topics", ["kept"])
        with a.raw("t") as client:
            producer = client.new_producer()
            send_in_sequence(a, "t", producer, 0)
            client.produce("t", 0, [(None, b"%d" % i) for i in range(9)])
            client.delete_before("t", 0, 4)  # within a batch
        a.kill()
        a.start()
        with standby_of(a, "--governance", "on") as b:
            with a.raw("t") as client:
                writer = Transactions(client, "w")
                for value, commits in ((b"aborted", False), (b"committed", True)):
                    writer.produce("t", value)
                    writer.end(commits)
            a.produce("shop.once", ["first"], "-H", "id=1")
            a.produce("shop.once.retry-1.app", ["not due yet"], "-H", "id=1", "-H", "writ-retry-reason=no")
            reference = objects.put(a, "shop.once", objects.content(1, 3 << 20))
            b.await_logs(a, "t", "shop.once", "shop.once.objects", GROUPS)
            assert b.batches("t", 4) == a.batches("t", 4) and b.batches("t", 10) == a.batches("t", 10)
            node.wait(lambda: b.stores(b"not due yet") and b.stores(b"deleted softly"), seen=b.link_status)
            node.wait(lambda: b.topic_status("t")["lag_records"] == 0, seen=b.link_status)
            a.kill()
            b.fail_over()
            assert [send_in_sequence(b, "t", producer, sequence) for sequence in (0, 1)] == [0, 14]
            b.produce("shop.once", ["again"], "-H", "id=1")
            assert b.consume("shop.once") == ["first"], b.records("shop.once")
            assert objects.call(b, "GET", f"shop.once/objects/{reference}")[1] == objects.content(1, 3 << 20)


@suite("soak")
def test_a_late_standby_gets_the_ids_of_compacted_records():
    with One("--governance", "on") as a:
        a.make_topic("shop.once", once={"header": "id"}, retention={"cleanup": "compact"}, key={"required": True},
                     compaction={"max_lag": "1s"})
        for i in range(3):
            send_ids(a, "shop.once", [i], lambda _: b"k")
        node.wait(lambda: a.consume("shop.once") == ["2"])
        with standby_of(a, "--governance", "on") as b:
            b.await_logs(a, "shop.once")
            a.kill()
            b.fail_over()
            assert [send_ids(b, "shop.once", [i], lambda _: b"k") for i in range(4)] == [0, 1, 2, 3]


def outage(kind):
    with kind() as a, standby_of(a, kind=kind) as b:
        a.new_topic("keys", 1, COMPACTED)
        a.produce("keys", ["gone:1", "stays:2"], "-K:")
        a.produce("t", ["a", "b"])
        a.commit("idle", "t", 1)
        b.await_logs(a, "t", "keys", GROUPS)
        b.call("kill", "all")
        a.call("kill", "all")  # so that it keeps no tombstones for the standby
        a.call("start", "all", "--wait")
        a.produce("keys", ["gone:", "new:3"], "-K:", "-Z")
        a.produce("t", ["c", "d", "e"])
        with a.raw("t") as client:
            client.delete_before("t", 0, 4)
        a.commit("late", "t", 5)
        a.rewrite_groups("t")
        a.await_values("keys", [2, 3])
        b.call("start", "all", "--wait")
        b.await_logs(a, "t", "keys", GROUPS)
        if kind is Three:
            b.call("kill", b.leaders("keys")[0])
            for topic in ("t", "keys"):
                a.produce(topic, ["last:4"], "-K:")
            b.await_logs(a, "t", "keys")
        a.call("kill", "all")
        b.fail_over()
        assert [b.position(group, "t") for group in ("idle", "late")] == [1, 5]


def test_copying_continues_after_an_outage():
    outage(One)


@suite("soak")
def test_three_nodes_continue_after_an_outage():
    outage(Three)


def test_a_failover_within_a_rewrite_finds_every_group():
    groups = [f"g{i}" for i in range(50)]
    with One() as a, standby_of(a) as b:
        a.produce("t", ["a", "b"])
        a.commit("first", "t", 0)
        a.commit_much(groups, "t", 1)
        b.await_logs(a, "t", GROUPS)
        b.change("PUT", "/v1/links/site", {"source": {"kind": "writ", "servers": a.admin_urls(), "tls": "off"}, "rate": "1KiB"})
        b.kill()
        a.commit_much(groups, "t", 2)
        a.rewrite_groups("t")
        b.start()
        (_, start, _), = a.bounds(GROUPS)
        node.wait(lambda: all(end > start + 5 for _, _, end in b.bounds(GROUPS)), seen=b.link_status)
        a.kill()
        b.fail_over()
        assert {b.position(group, "t") for group in groups} == {1, 2}


@suite("soak")
def test_three_nodes_replace_positions_below_their_log_start():
    with One() as a, standby_of(a, kind=Three) as b:
        a.produce("t", ["a", "b"])
        a.commit("common", "t", 1)
        b.await_logs(a, "t", GROUPS)
        a.change("PUT", "/v1/links/site", {"source": {"kind": "writ", "servers": b.admin_urls(), "tls": "off"}, "rate": "1KiB"})
        b.call("kill", "all")
        a.commit("replaced", "t", 2)
        a.kill()
        b.call("start", "all", "--wait")
        b.fail_over()
        b.commit("new", "t", 1)
        b.commit_much([f"g{i}" for i in range(50)], "t", 1)
        leader = b.leaders(GROUPS)[0]
        b.call("term", leader)  # for a new epoch, the only one that the rewritten log keeps
        b.call("start", leader, "--wait")
        b.commit("new", "t", 2)
        b.rewrite_groups("t")
        start = max(start for _, start, _ in b.bounds(GROUPS))
        a.start()
        a.resync()
        node.wait(lambda: all(end > start for _, _, end in a.bounds(GROUPS)), seen=a.link_status)
        b.call("kill", "all")
        a.fail_over()  # before it has the whole rewrite, and so with its old records
        a.command("restore", "--open")
        assert [a.position(group, "t") for group in ("common", "replaced")] == [1, -1]


def resync(kind):
    topics = ("t", "cut", "trimmed", "keys", "same", "only-cut", "tiered")
    with kind("--tier") as a, standby_of(a) as b:
        for topic in topics:
            a.new_topic(topic, 1, {"keys": COMPACTED, "tiered": {"remote.storage.enable": "true"}}.get(topic))
            a.produce(topic, ["k:old"], "-K:")
        a.new_topic("wide")
        a.commit("app", "t", 1)
        b.await_logs(a, *topics, GROUPS)
        b.kill()
        for topic in topics[:4]:
            a.produce(topic, ["k:surplus"] * 3, "-K:")
        for topic, start in ("cut", 3), ("trimmed", 1), ("only-cut", 1), ("tiered", 1):
            with a.raw(topic) as client:
                client.delete_before(topic, 0, start)
        a.rewrite_groups("t")
        a.await_values("keys", ["surplus"])
        a.widen("wide", 3, "surplus")
        a.call("kill", "all")
        b.start()
        b.fail_over()
        for topic in topics:
            b.produce(topic, ["other:new"], "-K:")
        b.widen("wide", 2, "new")
        a.call("start", "all", "--wait")
        if kind is Three:
            a.call("kill", 3)
        a.resync()
        a.await_logs(b, *topics, "wide", GROUPS)
        b.switch_over(a)
        if kind is Three:
            a.call("start", 3, "--wait")
            a.await_logs(b, *topics, "wide", GROUPS)
        for url in a.admin_urls():  # the surplus was saved, so this is no cause for an alarm
            with urllib.request.urlopen(f"{url}/metrics", timeout=30) as response:
                assert b"\nwrit_truncations_committed_total 0\n" in response.read()
        for topic in topics:
            a.await_values(topic, ["old", "new"])
        assert [a.position(group, "t") for group in ("app", "busy")] == [1, -1]


def test_a_resync_brings_back_what_the_surplus_had_replaced():
    resync(One)


@suite("soak")
def test_three_nodes_resync_while_one_is_down():
    resync(Three)


def test_tiers_are_separate_and_lose_their_surplus():
    topics = ("plain", "transactional", "expired")
    with One("--tier") as a:
        for topic in topics:
            a.new_topic(topic, 1, TIERED)
            a.produce(topic, ["old"])
        with a.raw("transactional") as client:
            writer = Transactions(client, "w")
            writer.produce("transactional", b"aborted")
            writer.end(False)
        a.drain(*topics)
        with standby_of(a, "--tier") as b:
            b.await_logs(a, *topics)
            b.drain(*topics)
            b.kill()
            a.produce("expired", ["missed", "old"])
            with a.raw("expired") as client:
                client.delete_before("expired", 0, 2)
            b.start()
            b.await_logs(a, "expired")
            b.kill()
            for topic in topics:
                a.produce(topic, ["surplus"] * 3)
            a.drain(*topics)
            a.kill()
            b.start()
            b.fail_over()
            for topic in topics:
                b.produce(topic, ["new"])
            a.start()
            a.resync()
            a.await_logs(b, *topics)
            a.drain(*topics)
            for topic in topics:
                a.await_values(topic, ["old", "new"])


def test_a_resync_brings_back_tiered_records_that_only_one_site_had_cut():
    with One("--tier") as a, standby_of(a, "--tier") as b:
        a.new_topic("t", 1, TIERED)
        for value in "cut", "kept":
            a.produce("t", [value])
        b.await_logs(a, "t")
        a.drain("t")
        b.kill()
        with a.raw("t") as client:
            client.delete_before("t", 0, 1)
        a.kill()
        b.start()
        b.fail_over()
        a.start()
        a.resync()
        b.switch_over(a)
        a.drain("t")
        a.await_values("t", ["cut", "kept"])


def test_logs_that_are_only_in_the_tier_survive_two_failovers():
    with One("--tier") as a, standby_of(a, "--tier") as b:
        a.new_topic("t", 1, {"remote.storage.enable": "true"})
        a.produce("t", ["old"])
        b.await_logs(a, "t")
        b.kill()
        a.produce("t", ["surplus"])
        a.kill()
        a.start()  # in a new epoch, the only one that the drained log keeps
        a.admin("alter_configs", [ConfigResource("TOPIC", "t", TIERED)])
        a.drain("t")
        a.kill()
        b.start()
        b.fail_over()
        b.produce("t", ["new"])
        b.produce("t", ["newer"])
        a.start()
        a.resync()
        a.await_values("t", ["old", "new", "newer"])
        b.admin("alter_configs", [ConfigResource("TOPIC", "t", TIERED)])
        a.drain("t")
        a.fail_over()
        a.produce("t", ["last"])
        history = a.http("GET", "/v1/topics/t/partitions")[1]["items"][0]["history"]
        assert [change["offset"] for change in history] == [1, 3], history
        b.resync()
        b.await_values("t", ["old", "new", "newer", "last"])


@suite("soak")
def test_three_nodes_lose_records_that_the_standby_keeps():
    with Three() as a, standby_of(a) as b:
        a.make_topic("shop.t", replicas=2, min_insync_replicas=1)
        a.produce("shop.t", ["old"])
        first, second = a.partition("shop.t")["replicas"]
        a.call("term", second)
        a.produce("shop.t", ["lost"])
        b.await_logs(a, "shop.t")
        a.call("kill", first)
        a.call("start", second)
        node.wait(lambda: a.call("status") and any(n["state"] == "up" for n in a.status["nodes"]))
        node.wait(lambda: a.leaders("shop.t")[0] in (None, -1))
        node.wait(lambda: a.command("topic", "elect", "shop.t", "0", "--unclean", "--accept", "loses-records", code=None).returncode == 0)
        a.produce("shop.t", ["new", "newer"])
        node.wait(lambda: (b.topic_status("shop.t")["problem"] or {})["code"] == "link.diverged", seen=b.link_status)
        b.await_values("shop.t", ["old", "lost"])
        a.command("erase", "shop.t", "--partition", "0", "--offsets", "2", "--no-wait", "--accept", "loses-records")
        node.wait(lambda: "records that the primary has lost" in b.log())  # no search has seen them, so it must not confirm

        def read_over_http():
            status, page, _ = b.http("GET", "/v1/topics/shop.t/records?from=earliest")
            return [r["value"] for r in page["items"]] if status == 200 else None

        node.wait(lambda: read_over_http() == ["old", "lost"], seen=read_over_http)
        b.resync()
        b.await_values("shop.t", ["old", "new"])
        assert "lost" not in (read_over_http() or ())  # although it was cached
        node.wait(lambda: all(b.http("GET", "/v1/erasures/1")[1]["nodes"][0]["parts"].values()))


if __name__ == "__main__":
    node.main(sys.modules[__name__])
