"""What a link takes from its source: gaps that retention leaves, exclude and start, and which groups it reads."""
import contextlib
import json
import sys
import time
from pathlib import Path

from kafka import KafkaConsumer
from suites import suite
from support.link_node import LinkCluster, LinkNode
from support.raw_client import Client, Transactions

import node

CASE_DEFAULTS = suite("gate")
DAY_MS = 86_400_000


@contextlib.contextmanager
def shared():
    with LinkNode() as source, LinkNode() as n:
        yield source, n


def numbered(first, end):
    return [(b"k%d" % i, b"v%d" % i) for i in range(first, end)]


def offsets(n, topic):
    return [int(line) for line in n.records(topic, "%o")]


def document(source, topics, **more):
    return json.dumps({"kind": "Link", "name": "old", "source": {"kind": "kafka", "servers": [source.kafka], "tls": "off"},
                       "topics": topics, **more})


def requests(source, api):
    return source.metric(f'writ_kafka_requests_total{{api="{api}"}}')


def await_rounds(source, rounds):
    """Each round of the link lists the groups once."""
    wanted = requests(source, "ListGroups") + rounds
    node.wait(lambda: requests(source, "ListGroups") >= wanted, 120)


def add_readers(source, n):
    with Client(source) as there, Client(n) as here:
        there.commit("stays", "gap.copied", 0, 1)
        there.commit("half", "gap.half", 0, 1)
        node.wait(lambda: n.position("stays", "gap.copied") == n.position("half", "gap.half") == 1)
        here.commit("half", "gap.half", 1, 0)
        here.commit('mo"ved', "gap.moved", 0, 3)
        here.commit("neighbour", "gap.neighbour", 1, 0)
        here.commit("ahead", "gap.ahead", 0, 6)
    n.command("group", "reset", "workers", "--share", "--topic", "gap.shared:0", "--to", "0", "--execute")
    node.wait(lambda: n.events("POST", "/v1/topics/gap.queued/queues/jobs/take").json["items"])
    hook = {"kind": "Webhook", "name": "hook", "team": "shop", "topic": "gap.hooked", "url": f"http://{source.kafka}/",
            "filter": {"key": ["none"]}}
    n.change("POST", "/v1/apply", {"documents": [
        {"kind": "Team", "name": "shop"}, {"kind": "Topic", "name": "gap.hooked", "team": "shop", "partitions": 2, "value": {"format": "bytes"}},
        {"kind": "Policy", "name": "hooks", "prefix": "gap.", "webhooks": {"networks": ["127.0.0.1/32"]}}, hook]})


def test_a_gap_stops_only_topics_that_are_read_here(source, n):
    continues = ["gap." + name for name in ("unread", "copied", "neighbour", "ahead", "table", "emptied")]
    stops = {"gap.moved": "mo?ved", "gap.half": "half", "gap.shared": "workers", "gap.queued": "jobs", "gap.hooked": "webhook.hook"}
    topics = [*continues, *stops]
    with Client(source) as there:
        for topic in topics:
            source.new_topic(topic, 2, {"cleanup.policy": "compact,delete"} if topic == "gap.table" else None)
            there.produce(topic, 0, numbered(0, 3))
        n.link(source, ["gap.*"])
        node.wait(lambda: n.link_status()["lag_records"] == 0 and len([t for t in n.link_status()["topics"] if t["name"] in topics]) == len(topics))
        add_readers(source, n)
        n.kill()
        for topic in topics:
            there.produce(topic, 0, [(b"k0", None), *numbered(4, 9)])
            there.delete_before(topic, 0, 9 if topic == "gap.emptied" else 6)
    n.start()
    for topic in continues:
        n.await_copy(source, topic)
    for topic, group in stops.items():
        n.await_state(topic, "stopped", "link.expired")
        assert f"the group {group}, which reads the topic here" in n.topic_status(topic)["problem"]["detail"], n.topic_status(topic)
        assert offsets(n, topic) == [0, 1, 2] and n.topic_status(topic)["gaps"] is None
    assert offsets(n, "gap.table") == [6, 7, 8]
    gaps = n.topic_status("gap.unread")["gaps"]
    assert [gaps[name] for name in ("count", "offsets", "partition", "first_offset", "last_offset")] == [1, 3, 0, 3, 5], gaps
    assert "the latest gap is 3 to 5 in partition 0" in n.command("link", "status", "old").stdout
    node.wait(lambda: 'writ_link_gap_offsets{link="old",topic="gap.emptied"} 6' in n.http("GET", "/metrics")[1])
    logged = [json.loads(line) for line in n.log().splitlines() if "before the link copied them" in line]
    assert sorted(line["topic"] for line in logged) == sorted(continues), logged


def test_only_records_before_start_hold_a_promotion() -> None:
    now_ms = int(time.time() * 1000)
    with shared() as (source, n), Client(source) as there:
        source.new_topic("t", 1)
        transactions = Transactions(there, "x")
        for commit in True, False:  # the offsets 0 and 2, each followed by its marker
            transactions.produce("t", b"old", time_ms=now_ms - DAY_MS)
            transactions.end(commit)
        node.wait(lambda: source.kcat("-Q", "-t", "t:0:-1").stdout.split()[-1] == "4")
        start_s = int(time.time()) + 1
        there.produce("t", 0, numbered(4, 5), start_s * 1000)
        there.commit("g", "t", 0, 0)
        node.wait(lambda: time.time() > start_s)
        n.link(source, ["t"], start=time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(start_s)))
        node.wait(lambda: n.position("g", "t") == 0)
        node.wait(lambda: "g would skip the offsets 0 to 3" in str(n.topic_status("t")["waiting"]), seen=n.link_status)
        there.commit("g", "t", 0, 1)
        node.wait(lambda: not n.topic_status("t")["waiting"], seen=n.link_status)
        n.command("link", "promote", "old", "--accept", "source-writable", "--topic", "t")


@suite("soak")
def test_long_exclude_and_start():
    now_ms = int(time.time() * 1000)
    start = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime((now_ms - DAY_MS) / 1000))
    topics, exclude = ["some.*", "some.named"], ["some.tmp.*", "some.named", "some.typo"]
    with shared() as (source, n), Client(source) as there:
        for topic in ("some.log", "some.old", "some.table", "some.tmp.a", "some.named"):
            source.new_topic(topic, 1, {"cleanup.policy": "compact"} if topic == "some.table" else None)
            there.produce(topic, 0, numbered(0, 4), now_ms - 2 * DAY_MS)
            if topic != "some.old":
                there.produce(topic, 0, numbered(4, 6))
        there.commit("slow", "some.log", 0, 1)
        there.commit("quick", "some.log", 0, 4)
        said = n.command("plan", "-f", "-", stdin=document(source, topics, exclude=exclude, start=start)).stdout
        for words in ("3 topics are selected", "exclude: some.typo matches no topic", "some.table is compacted", "are not copied",
                      "the group slow has yet to read 3 offsets of some.log"):
            assert words in said, (words, said)
        assert "quick" not in said and "some.named is" not in said, said

        n.link(source, topics, exclude=exclude, start=start)
        n.await_copy(source, "some.table")
        node.wait(lambda: n.link_status()["lag_records"] == 0 and len(n.link_status()["topics"]) == 3, 60, n.link_status)
        there.produce("some.old", 0, numbered(4, 5))
        node.wait(lambda: offsets(n, "some.log") == [4, 5] and offsets(n, "some.old") == [4])
        node.wait(lambda: n.position("slow", "some.log") == 1)
        assert n.kcat("-G", "slow", "some.log", "-c", "2", "-q", "-f", "%o ", "-X", "auto.offset.reset=error").stdout == "4 5 "
        assert n.topic_status("some.log")["gaps"] is None

        promote = "link", "promote", "old", "--topic", "some.log", "--accept", "source-writable"
        node.wait(lambda: (n.topic_status("some.log")["waiting"] or {}).get("code") == "link.start-skips")
        said = n.command(*promote, "--timeout", "4s", code=1)
        assert "the group slow would skip the offsets 1 to 3" in said.stdout + said.stderr, said

        refusal = n.command("apply", "-f", "-", stdin=document(source, topics, exclude=["some.log"], start=start), code=1)
        assert "/exclude" in refusal.stderr and "some.log is following" in refusal.stderr, refusal
        said = n.command("apply", "-f", "-", stdin=document(source, topics, exclude=["some.named"])).stdout
        assert "does not apply to the 3 topics whose copy has begun" in said, said
        n.command(*promote, "--timeout", "4s", code=1)
        there.commit("slow", "some.log", 0, 4)
        node.wait(lambda: (topic := n.topic_status("some.log"))["state"] == "following" and not topic["waiting"])
        n.await_copy(source, "some.tmp.a")
        assert offsets(n, "some.log") == [4, 5]
        n.command("link", "resync", "old", "--topic", "some.log", "--save", str(Path(n.base, "saved")))
        n.await_copy(source, "some.log")
        n.command("link", "promote", "old", "--accept", "source-writable", "--topic", "some.old")


@suite("soak")
def test_long_groups_of_other_topics_are_not_polled():
    with shared() as (source, n), Client(source) as there:
        for topic in ("idle.linked", "idle.later", "other"):
            source.new_topic(topic)
            there.produce(topic, 0, numbered(0, 5))
        for number in range(600):
            there.commit(f"other-{number}", "other", 0, 1)
        there.commit("other-0", "idle.later", 0, 2)
        n.link(source, ["idle.linked"])
        n.await_copy(source, "idle.linked")
        await_rounds(source, 2)
        before = requests(source, "OffsetFetch")
        await_rounds(source, 5)
        assert requests(source, "OffsetFetch") - before <= 10  # two for each sweep, of which there is at most one in a round

        there.commit("new", "idle.linked", 0, 3)
        there.commit("other-1", "idle.linked", 0, 4)
        node.wait(lambda: n.position("new", "idle.linked") == 3 and n.position("other-1", "idle.linked") == 4, 120)
        there.commit("other-2", "idle.linked", 0, 5)
        n.command("link", "promote", "old", "--accept", "source-writable", "--topic", "idle.linked")
        assert n.position("other-2", "idle.linked") == 5
        n.link(source, ["idle.*"])
        node.wait(lambda: n.position("other-0", "idle.later") == 2)


@suite("soak")
def test_long_a_member_without_a_commit_counts_on_any_node():
    with LinkNode() as source, LinkCluster() as c, Client(source) as there:
        for topic in ("read", "unread"):
            source.new_topic(topic)
        c.link(source, ["*"])
        for topic in ("read", "unread"):
            there.produce(topic, 0, numbered(0, 3))
            c.await_copy(source, topic)
        consumer = KafkaConsumer("read", bootstrap_servers=c.kafka, group_id="fresh", enable_auto_commit=False, auto_offset_reset="earliest",
                                 session_timeout_ms=120_000)
        with contextlib.closing(consumer):
            node.wait(lambda: consumer.poll(200))
            unreachable = json.loads(document(source, ["*"]))
            unreachable["source"]["login"] = {"mechanism": "plain", "user": "nobody"}
            c.command("apply", "-f", "-", stdin=json.dumps(unreachable))
            c.await_state("read", "following", "link.no-secret")
            c.await_state("unread", "following", "link.no-secret")
            for topic in ("read", "unread"):
                there.produce(topic, 0, numbered(3, 9))
                there.delete_before(topic, 0, 6)
            c.link(source, ["*"])
            c.await_state("read", "stopped", "link.expired")
        c.await_copy(source, "unread")
        c.command("link", "promote", "old", "--accept", "source-writable", "--topic", "unread")
        assert c.topic_status("unread")["gaps"]["offsets"] == 3


if __name__ == "__main__":
    node.main(sys.modules[__name__])
