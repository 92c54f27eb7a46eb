"""A link copies, stops, promotes and reverts."""
import contextlib
import itertools
import json
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from kafka import KafkaConsumer, TopicPartition
from kafka.admin import ConfigResource, NewPartitions
from suites import suite
from support.link_node import LinkCluster, LinkNode
from support.raw_client import (
    ADD_PARTITIONS,
    TOPIC_RESOURCE,
    Client,
    Transactions,
    one_partition,
)

import node

CASE_DEFAULTS = suite("gate")


@contextlib.contextmanager
def shared():
    with LinkNode() as source, LinkNode() as n:
        n.link(source, ["shop.*"])
        yield source, n


def numbered(first, end):
    return [(b"k%d" % i, b"v%d" % i) for i in range(first, end)]


def setting(n, topic, name):
    entries = n.admin("describe_configs", [ConfigResource("TOPIC", topic)])[0].resources[0][4]
    return next(entry[1] for entry in entries if entry[0] == name)


def test_records_settings_and_partitions_follow(source, n):
    source.new_topic("shop.all", 2, {"retention.ms": "123456789"})
    source.new_topic("other")
    with Client(source) as client:
        client.produce("shop.all", 0, numbered(0, 10))
        client.delete_before("shop.all", 0, 4)
        writer = Transactions(client, "t")
        for value, commits in ((b"aborted", False), (b"committed", True)):
            writer.produce("shop.all", value)
            writer.end(commits)
        for codec in ("gzip", "snappy", "lz4", "zstd"):
            source.produce("shop.all", [f"{i}:{codec * 50}" for i in range(20)], "-K:", "-z", codec, "-H", "a=b")
        n.await_copy(source, "shop.all")
        assert setting(n, "shop.all", "retention.ms") == "123456789"
        assert "aborted" not in n.kcat("-C", "-t", "shop.all", "-e", "-X", "isolation.level=read_uncommitted").stdout
        assert "Policy violation" in n.produce("shop.all", ["x"], check=False).stderr

        source.admin("create_partitions", {"shop.all": NewPartitions(3)})
        client.configure(TOPIC_RESOURCE, "shop.all", "retention.ms", "987654321")
        client.produce("shop.all", 2, numbered(0, 3))
        client.delete_before("shop.all", 0, 7)
    n.await_copy(source, "shop.all")
    node.wait(lambda: setting(n, "shop.all", "retention.ms") == "987654321")
    assert not n.topic_status("other")


def test_offsets_follow_until_the_group_commits_here(source, n):
    source.new_topic("shop.read")
    with Client(source) as there, Client(n) as here:
        there.produce("shop.read", 0, numbered(0, 10))
        for group in ("moved", "stays"):
            there.commit(group, "shop.read", 0, 3)
        node.wait(lambda: n.position("moved", "shop.read") == 3)
        here.commit("moved", "shop.read", 0, 5)
        there.commit("moved", "shop.read", 0, 4)
        for offset, copied in ((1, 1), (99, 10)):
            there.commit("stays", "shop.read", 0, offset)
            node.wait(lambda copied=copied: n.position("stays", "shop.read") == copied)
    assert n.position("moved", "shop.read") == 5


def test_there_and_back(source, n):
    source.new_topic("shop.move", 2, {"max.message.bytes": "600"})
    with Client(source) as there, Client(n) as here:
        there.produce("shop.move", 0, numbered(0, 10))
        unfinished = Transactions(there, "open")
        unfinished.produce("shop.move", b"last")
        n.await_state("shop.move", "following")
        n.command("link", "promote", "old", "--accept", "source-writable", "--topic", "shop.move", "--timeout", "1s", code=1)
        unfinished.offset("app", "shop.move", 7)
        unfinished.end()
        there.commit("", "shop.move", 0, 4)
        n.command("link", "promote", "old", "--accept", "source-writable", "--topic", "shop.move")
        assert n.position("", "shop.move") == 4
        assert n.position("app", "shop.move") == 7 and n.records("shop.move") == source.records("shop.move")

        writer = Transactions(here, "new")
        for value, commits in ((b"aborted", False), (b"committed", True)):  # offsets 12 to 15
            writer.produce("shop.move", value)
            writer.end(commits)
        for first in range(16, 116, 20):
            here.produce("shop.move", 0, numbered(first, first + 20))
        for group, offset in (("app", 50), ("early", 2), ("gap", 13), ("done", 116), ("", 6)):
            here.commit(group, "shop.move", 0, offset)
        here.configure(TOPIC_RESOURCE, "shop.move", "max.message.bytes", "2000")
        node.wait(lambda: setting(n, "shop.move", "max.message.bytes") == "2000")
        here.produce("shop.move", 1, [(b"large", b"x" * 1000)])
        n.change("POST", "/v1/links/old/revert", {"topics": ["shop.move"]})
        node.wait(lambda: "raise its max.message.bytes" in str(n.topic_status("shop.move")), 60, n.link_status)
        there.configure(TOPIC_RESOURCE, "shop.move", "max.message.bytes", "2000")
    n.command("link", "revert", "old", "--topic", "shop.move")
    assert source.records("shop.move", "%p %T %k %s") == n.records("shop.move", "%p %T %k %s")
    assert [source.position(group, "shop.move") for group in ("app", "early", "gap", "done", "")] == [47, 2, 12, 113, 6]
    assert n.produce("shop.move", ["x"], check=False).returncode


def test_a_write_after_the_promotion_is_reported(source, n):
    source.produce("shop.late", ["a"])
    source.produce("shop.late-deleted", ["a"])
    n.await_copy(source, "shop.late")
    n.await_copy(source, "shop.late-deleted")
    n.admin("delete_topics", ["shop.late-deleted"])
    warnings = n.command("link", "promote", "old", "--accept", "source-writable", "--topic", "shop.late*").stderr
    assert "shop.late-deleted is not promoted: it was deleted here" in warnings, warnings
    source.produce("shop.late", ["forgotten"])
    n.await_state("shop.late", "promoted", "link.written")
    assert n.command("link", "revert", "old", "--topic", "shop.late", code=None).returncode
    n.produce("shop.late", ["b"])
    assert n.consume("shop.late") == ["a", "b"]
    with Client(source) as there:
        there.commit("straggler", "shop.late", 0, 2)
    node.wait(lambda: n.position("straggler", "shop.late") == 1)


def promoted_topic(source, n, topic, settings=None):
    """It has ten copied records."""
    source.new_topic(topic, 1, settings)
    source.produce(topic, [str(i) for i in range(10)])
    n.await_state(topic, "following")
    n.command("link", "promote", "old", "--accept", "source-writable", "--topic", topic)


def test_a_write_during_a_revert_is_reported(source, n):
    promoted_topic(source, n, "shop.early", {"max.message.bytes": "600"})
    with Client(n) as here:
        here.configure(TOPIC_RESOURCE, "shop.early", "max.message.bytes", "2000")
        node.wait(lambda: setting(n, "shop.early", "max.message.bytes") == "2000")
        here.produce("shop.early", 0, numbered(10, 13))
        here.produce("shop.early", 0, [(b"large", b"x" * 1000)])
    with ThreadPoolExecutor() as pool:
        revert = pool.submit(n.command, "link", "revert", "old", "--topic", "shop.early", "--timeout", "1m", code=1)
        node.wait(lambda: "raise its max.message.bytes" in str(n.topic_status("shop.early")), 60, n.link_status)
        source.produce("shop.early", ["too early"])
        error = revert.result().stderr.splitlines()[-1]
    assert "(partition 0, offset 13)" in error, error
    assert "is not reverted" in error and "--accept loses-records" in error, error
    assert "cannot finish" in n.command("link", "revert", "old", "--topic", "shop.early", "--dry-run", code=1).stderr
    n.command("link", "promote", "old", "--topic", "shop.early", "--accept", "loses-records")
    n.produce("shop.early", ["open again"])


def await_waiting(n, topic, words):
    node.wait(lambda: words in str(n.topic_status(topic)["waiting"]), 60, n.link_status)


def test_a_rejected_offset_holds_up_only_its_topic(source, n):
    for topic in ("shop.held", "shop.free"):
        source.new_topic(topic)
        source.produce(topic, ["a", "b"])
        n.await_copy(source, topic)
    n.command("group", "reset", "workers", "--share", "--topic", "shop.held:0", "--to", "0", "--execute")
    with Client(source) as there:
        there.commit("workers", "shop.held", 0, 1)
    n.change("POST", "/v1/links/old/promote", {"accept": ["source-writable"], "topics": ["shop.held", "shop.free"]})
    n.await_state("shop.free", "promoted")
    await_waiting(n, "shop.held", "a share group here has its name")
    n.command("delete", "group", "workers")
    n.await_state("shop.held", "promoted")
    assert n.position("workers", "shop.held") == 1


def test_a_revert_waits_for_offsets_in_a_transaction(source, n):
    promoted_topic(source, n, "shop.staged")
    with Client(n) as here:
        unfinished = Transactions(here, "staged")
        unfinished.offset("first-commit", "shop.staged", 7)
        n.change("POST", "/v1/links/old/revert", {"topics": ["shop.staged"]})
        await_waiting(n, "shop.staged", "the group first-commit has offsets")
        unfinished.end()
    n.await_state("shop.staged", "reverted")
    assert source.position("first-commit", "shop.staged") == 7


def test_a_revert_waits_for_a_first_commit(source, n):
    promoted_topic(source, n, "shop.fresh")
    consumer = KafkaConsumer("shop.fresh", bootstrap_servers=n.kafka, group_id="fresh", enable_auto_commit=False,
                             auto_offset_reset="earliest")
    with contextlib.closing(consumer):
        node.wait(lambda: consumer.poll(200, max_records=4), 60)
        n.change("POST", "/v1/links/old/revert", {"topics": ["shop.fresh"]})
        await_waiting(n, "shop.fresh", "the group fresh has members here")
        consumer.commit()
        position = consumer.committed(TopicPartition("shop.fresh", 0))
    n.await_state("shop.fresh", "reverted")
    assert source.position("fresh", "shop.fresh") == position == 4


def test_a_revert_does_not_rewind_a_group_at_the_source(source, n):
    promoted_topic(source, n, "shop.tried")
    with Client(source) as there, Client(n) as here:
        for group in ("continued", "rewound"):
            here.commit(group, "shop.tried", 0, 4)
        there.commit("continued", "shop.tried", 0, 9)
        n.change("POST", "/v1/links/old/revert", {"topics": ["shop.tried"]})
        await_waiting(n, "shop.tried", "continued would move back from offset 9 at the source to 4")
        assert source.position("continued", "shop.tried") == 9
        there.commit("rewound", "shop.tried", 0, 10)
        n.command("group", "reset", "continued", "--topic", "shop.tried:0", "--to", "9", "--execute")
        await_waiting(n, "shop.tried", "rewound would move back")
        there.commit("rewound", "shop.tried", 0, 4)
    n.await_state("shop.tried", "reverted")
    assert [source.position(group, "shop.tried") for group in ("continued", "rewound")] == [9, 4]


def test_offsets_of_a_recreated_topic_are_ignored(source, n):
    with Client(source) as there:
        for topic in ("shop.again", "shop.witness"):
            source.produce(topic, ["a", "b", "c"])
        there.commit("idle", "shop.again", 0, 3)
        n.await_copy(source, "shop.again")
        n.command("link", "promote", "old", "--accept", "source-writable", "--topic", "shop.again")
        source.admin("delete_topics", ["shop.again"])
        source.new_topic("shop.again")
        there.commit("idle", "shop.again", 0, 0)
        there.commit("idle", "shop.witness", 0, 1)
    node.wait(lambda: n.position("idle", "shop.witness") == 1)
    assert n.position("idle", "shop.again") == 3


@suite("soak")
def test_a_revert_needs_the_same_topic_at_the_source():
    revert = ("link", "revert", "old", "--topic", "shop.gone", "--timeout", "1s")
    with shared() as (source, n):
        promoted_topic(source, n, "shop.gone")
        n.admin("create_partitions", {"shop.gone": NewPartitions(2)})
        await_waiting(n, "shop.gone", "link.partitions")
        assert "add as many at the source" in n.command(*revert, "--dry-run", code=1).stderr
        source.admin("delete_topics", ["shop.gone"])
        await_waiting(n, "shop.gone", "link.missing")
        assert "cannot be reverted: the source no longer has" in n.command(*revert, code=1).stderr
        source.new_topic("shop.gone", 2)
        await_waiting(n, "shop.gone", "link.recreated")
        assert "cannot be reverted: the source has created" in n.command(*revert, code=1).stderr
        assert n.topic_status("shop.gone")["problem"] is None


def test_a_revert_finishes_each_topic_before_the_next(source, n):
    topics = [f"shop.many.{i}" for i in range(8)]
    for topic in topics:
        source.new_topic(topic)
    for topic in topics:
        n.await_state(topic, "following")
    n.command("link", "promote", "old", "--accept", "source-writable", "--topic", "shop.many.*")
    n.command("link", "revert", "old", "--topic", "shop.many.*")
    entries = Path(n.data, "audit/audit.log").read_text().split('"link.revert"')[-1].splitlines()[1:]
    steps = [topic for entry in entries for topic in topics if topic in entry]
    assert sorted(topic for topic, _ in itertools.groupby(steps)) == topics, steps


def apply(n, *documents):
    return n.command("apply", "-f", "-", stdin="\n---\n".join(map(json.dumps, ({"kind": "Team", "name": "shop"}, *documents)))).stdout


def contract(name, **more):
    return {"kind": "Topic", "name": name, "team": "shop", "value": {"format": "bytes"}, **more}


def test_an_earlier_contract_must_keep_what_the_source_keeps(source, n):
    cases = (("shop.time", {"retention.ms": "-1"}, {}, "time"),
             ("shop.table", {"cleanup.policy": "compact"}, {}, "time"),
             ("shop.bytes", {}, {"bytes": "1MiB"}, "bytes"),
             ("shop.log", {}, {"cleanup": "compact"}, "cleanup"))
    n.new_topic("shop.day", 1, {"retention.ms": "86400000"})
    apply(n, contract("shop.day", retention={"time": "1d"}, partitions=1))
    source.new_topic("shop.day", 1, {"retention.ms": "86400000"})
    apply(n, contract("shop.same"), contract("shop.tables", retention={"cleanup": "compact"}),
          *(contract(name, retention=retention) for name, _, retention, _ in cases))
    source.new_topic("shop.same")
    source.new_topic("shop.tables", 1, {"cleanup.policy": "compact", "retention.ms": "-1"})
    for name, settings, _, _ in cases:
        source.new_topic(name, 1, settings)
    for name, _, _, field in cases:
        node.wait(lambda name=name: n.topic_status(name).get("problem") or n.topic_status(name).get("state") == "following", 60)
        found = n.topic_status(name)
        assert found["state"] == "absent" and f"retention.{field} would delete" in found["problem"]["detail"], found
    assert "would delete" in n.command("link", "promote", "old", "--accept", "source-writable", "--topic", "shop.time", code=1).stderr
    apply(n, *(contract(name, retention={"time": "forever"}) for name, _, _, _ in cases))
    for name in ("shop.day", "shop.same", "shop.tables", *(case[0] for case in cases)):
        n.await_state(name, "following")


def apply_webhook(source, n, name, topic):
    """Its filter selects no record, so it sends no request."""
    policy = {"kind": "Policy", "name": "webhooks", "prefix": "shop.", "webhooks": {"networks": ["127.0.0.1/32"]}}
    return apply(n, policy, {"kind": "Webhook", "name": name, "team": "shop", "topic": topic, "url": f"http://{source.kafka}/",
                             "filter": {"key": ["none"]}})


def test_a_resync_needs_paused_webhooks(source, n):
    source.new_topic("shop.hooked")
    n.await_state("shop.hooked", "following")
    assert "also delivers old records" in apply_webhook(source, n, "receipts", "shop.hooked")
    resync = ("link", "resync", "old", "--topic", "shop.hooked", "--save", str(Path(n.base, "hooked")))
    assert "writ webhook pause receipts" in n.command(*resync, code=1).stderr
    n.command("webhook", "pause", "receipts")
    n.command(*resync)


def test_attachments_survive_a_resync():
    def contracts(unused):
        apply(n, *(contract(name, partitions=1, attachments={"max_size": "1MiB", "unused": unused}) for name in ("shop.files", "own")))

    def upload(topic):
        return n.http("PUT", f"/v1/topics/{topic}/objects", "content")[1]

    with shared() as (source, n):
        promoted_topic(source, n, "shop.files")
        contracts("1d")
        named = upload("shop.files")
        n.produce("shop.files", ["invoice"], "-H", "writ-object=" + named["reference"])
        n.command("link", "revert", "old", "--topic", "shop.files")
        source.kill()
        n.command("link", "resync", "old", "--save", str(Path(n.base, "saved")))
        contracts("1s")
        for _ in range(2):  # long enough for the sweeps that remove an object
            path = upload("own")["path"]
            node.wait(lambda path=path: n.http("GET", path)[0] == 404, 60)
        source.start()
        n.await_copy(source, "shop.files")
        assert n.http("GET", named["path"])[:2] == (200, "content")


def test_a_transaction_on_a_closed_topic_is_listed(source, n):
    source.new_topic("shop.closed")
    n.await_state("shop.closed", "following")
    with Client(n) as here:
        request = Transactions(here, "early").who + one_partition("shop.closed", 0)
        node.wait(lambda: here.send(ADD_PARTITIONS, 0, request)[-2:] == b"\0\x2c")  # POLICY_VIOLATION
    node.wait(lambda: "topic.linked" in n.command("rejections", "--topic", "shop.closed").stdout, 30)


def test_the_rest_proxy_names_the_code_once(source, n):
    source.new_topic("shop.posted")
    n.await_state("shop.posted", "following")
    response = n.events("POST", "/topics/shop.posted", {"records": [{"value": 1}]}, {"Content-Type": "application/vnd.kafka.json.v2+json"})
    assert response.json["message"].startswith("topic.linked: A link"), response


def test_a_revert_names_quarantines_and_webhooks(source, n):
    promoted_topic(source, n, "shop.checked")
    apply(n, contract("shop.checked", mode="quarantine", value={"format": "json", "schema": {"type": "object"}}),
          {"kind": "Policy", "name": "checked", "prefix": "shop.checked", "governance": "optional"},
          {"kind": "Producer", "name": "checked", "team": "shop", "topics": ["shop.checked"], "principals": ["anonymous"]})
    assert "old records" not in apply_webhook(source, n, "invoices", "shop.checked")
    n.produce("shop.checked", ["invalid"])
    revert = ("link", "revert", "old", "--topic", "shop.checked", "--dry-run")
    node.wait(lambda: "shop.checked.quarantine is not reverted" in n.command(*revert).stderr, 30)
    warnings = n.command(*revert).stderr
    assert "invoices is not reverted: this webhook gets none" in warnings and "share group" not in warnings, warnings


@suite("soak")
def test_a_revert_names_a_topic_that_has_left_the_link():
    with shared() as (source, n):
        for topic in ("shop.kept", "shop.left"):
            promoted_topic(source, n, topic)
        n.link(source, ["shop.kept"])
        n.link(source, ["shop.*"])
        warnings = n.command("link", "revert", "old", "--topic", "shop.*").stderr
        assert "shop.left is not reverted: it has left its Link" in warnings and "shop.kept is not" not in warnings, warnings


def test_a_topic_in_use_is_left_alone(source, n):
    n.produce("shop.own", ["mine"])
    source.produce("shop.own", ["theirs"])
    node.wait(lambda: "link.not-empty" in str(n.topic_status("shop.own")))
    n.produce("shop.own", ["too"])
    assert n.consume("shop.own") == ["mine", "too"]


def test_losses_at_the_source_delete_nothing_here():
    with LinkNode() as source, LinkNode() as n, Client(source) as client:
        topics = ("expired", "recreated", "well")
        for topic in topics:
            source.produce(topic, ["a", "b"])
        n.link(source, ["*"])
        for topic in topics:
            n.await_copy(source, topic)
        with Client(n) as here:
            here.commit("moved", "expired", 0, 2)
        n.kill()
        source.admin("delete_topics", ["recreated"])
        for topic in topics:
            source.produce(topic, ["c", "d", "e"])
        client.delete_before("expired", 0, 3)
        n.start()
        n.await_copy(source, "well")
        for topic in topics[:2]:
            n.await_state(topic, "stopped", "link." + topic)
            assert n.consume(topic) == ["a", "b"]


@suite("soak")
def test_nodes_fail_under_a_rate_limit():
    with LinkCluster() as source, LinkCluster() as c:
        source.new_topic("t", 6, {"min.insync.replicas": "3"})
        source.produce("t", [f"{i}:{'x' * 1000}" for i in range(3000)], "-K:", "-X", "batch.size=10000")
        began = time.monotonic()
        c.link(source, ["t"], rate="400KiB")
        node.wait(lambda: 0 < (c.topic_status("t").get("lag_records") or 0) < 2900, 120, c.link_status)
        assert setting(c, "t", "min.insync.replicas") == "2"
        c.call("kill", c.link_status()["node"])
        c.await_copy(source, "t")
        assert time.monotonic() - began > 6
        for number in (1, 2, 3):
            source.call("kill", number)
        c.command("link", "promote", "old", "--topic", "t", "--accept", "loses-records")
        c.produce("t", ["new"])
        assert len(c.records("t")) == 3001


if __name__ == "__main__":
    node.main(sys.modules[__name__])
