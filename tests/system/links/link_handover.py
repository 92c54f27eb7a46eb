"""Producers move to a link's topics while they run: they wait, topics are promoted when idle, and the source is closed."""
import contextlib
import itertools
import json
import struct
import subprocess
import sys
import threading
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor

from kafka.admin import NewTopic
from suites import suite
from support.link_node import LinkCluster, LinkNode
from support.raw_client import ADD_PARTITIONS, Client, Transactions, one_partition

import node

CASE_DEFAULTS = suite("gate")
UNKNOWN_TOPIC, POLICY_VIOLATION = 3, 44
WHEN_IDLE = ("link", "promote", "old", "--when-idle", "--quiet-time", "1s")


def follow(source: LinkNode, n: LinkNode, *topics: str, **more: str) -> None:
    """Each topic has the record "old"."""
    for topic in topics:
        source.produce(topic, ["old"])
    n.link(source, ["*"], **more)
    for topic in topics:
        n.await_copy(source, topic)


def await_waiting(n: LinkNode, topic: str, code: str) -> str:
    found: list[dict[str, str]] = []

    def waits() -> bool:
        found.append(n.topic_status(topic)["waiting"] or {})
        return found[-1].get("code") == code
    node.wait(waits, 120, n.link_status)
    return found[-1]["detail"]


@contextlib.contextmanager
def repeating(step: Callable[[], None]) -> Iterator[None]:
    ends = threading.Event()

    def run() -> None:
        while not ends.wait(0.1):
            step()
    with ThreadPoolExecutor() as pool:
        running = pool.submit(run)
        try:
            yield
        finally:
            ends.set()
        running.result()


def add_partition(writer: Transactions, topic: str) -> int:
    return int(struct.unpack(">h", writer.client.send(ADD_PARTITIONS, 0, writer.who + one_partition(topic, 0))[-2:])[0])


def grant(source: LinkNode, *operations: str) -> None:
    documents = [{"kind": "Grant", "name": "data", "principals": ["anonymous"], "topics": ["*"], "groups": ["*"],
                  "operations": ["read", "write", "describe", "describe_configs"]},
                 {"kind": "Grant", "name": "rules", "principals": ["anonymous"], "cluster": True, "operations": list(operations)}]
    source.command("apply", "-f", "-", stdin=json.dumps(documents))


def test_early_producers_wait_until_their_topic_is_idle() -> None:
    with LinkNode() as source, LinkNode() as n, Client(source) as there, Client(n) as here, ThreadPoolExecutor() as pool:
        follow(source, n, "moves", "rare", "busy")
        writer = Transactions(here, "early")
        assert add_partition(writer, "moves") == POLICY_VIOLATION
        assert "producers: wait" in n.command(*WHEN_IDLE, "--accept", "source-writable", "--topic", "*", "--await-producers", code=None).stderr
        n.link(source, ["*"], producers="wait")
        node.wait(lambda: add_partition(writer, "moves") == UNKNOWN_TOPIC)
        response = n.events("POST", "/v1/topics/busy/records", {"value": {"a": 1}})
        assert (response.status, response.headers["Retry-After"]) == (503, "1") and b"topic.linked" in response.body, response

        values = [str(i) for i in range(200)]
        sending = pool.submit(n.produce, "moves", values, "-X", "enable.idempotence=true", "-X", "batch.num.messages=7")
        node.wait(lambda: n.topic_status("moves").get("waiting_producer", {}).get("client_id") == "rdkafka", seen=n.link_status)
        with Client(source) as other:
            unfinished = Transactions(other, "unfinished")
            unfinished.produce("busy", b"open")
            promotion = pool.submit(n.command, *WHEN_IDLE, "--accept", "source-writable", "--topic", "*", "--await-producers", code=1)
            sending.result()
            assert n.consume("moves") == ["old", *values]
            await_waiting(n, "rare", "link.no-producer")
            assert n.topic_status("busy")["state"] == "promoting"
        assert "2 topics" in n.command("link", "promote", "old", "--topic", "*", "--cancel").stdout
        assert promotion.result().stdout == "moves is promoted: producers can write to it here.\n"

        # Records that still arrive at the source stay there, and no group passes them.
        there.produce("moves", 0, [(None, b"late")])
        n.await_state("moves", "promoted", "link.written")
        assert n.topic_status("moves")["promoted_offsets"] == [1]
        for group, offset in (("behind", 0), ("ahead", 150)):
            here.commit(group, "moves", 0, offset)
        assert "read again" in n.command("link", "revert", "old", "--topic", "moves").stderr
        assert source.consume("moves") == ["old", "late", *values]
        assert [source.position(group, "moves") for group in ("behind", "ahead")] == [0, 1]


@suite("soak")
def test_long_topics_of_one_transaction_move_together() -> None:
    with LinkNode() as source, LinkNode() as n, Client(source) as there:
        follow(source, n, "debits", "fees", "other", producers="wait")
        writer = Transactions(there, "bank")
        writer.produce("fees", b"rare")
        writer.end()

        def debit() -> None:
            writer.end()
            writer.produce("debits", b"frequent")
        writer.produce("debits", b"first")
        with repeating(debit):
            command = [node.BINARY, *WHEN_IDLE, "--accept", "source-writable", "--topic", "*", "--data", n.data]
            with subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, text=True) as interrupted:
                assert interrupted.stdout and interrupted.stdout.readline().startswith("other is promoted")
                interrupted.terminate()
            assert "still writes to debits" in await_waiting(n, "fees", "link.shared-producer")
        writer.end()
        assert n.command(*WHEN_IDLE, "--accept", "source-writable", "--topic", "*").stdout.count("is promoted") == 3
        assert all(n.records(topic) == source.records(topic) for topic in ("debits", "fees"))


@suite("soak")
def test_long_a_producer_that_cannot_be_observed_holds_up_its_topics() -> None:
    with LinkNode() as source, LinkNode() as n, Client(source) as there:
        source.change("PUT", "/v1/grants/all", {"principals": ["anonymous"], "role": "administrator"}, (201,))
        source.command("access", "on")
        follow(source, n, "debits", "fees")
        writer = Transactions(there, "bank")
        writer.produce("fees", b"rare")
        writer.end()
        writer.produce("debits", b"open")
        n.change("POST", "/v1/links/old/promote", {"accept": ["source-writable"], "topics": ["fees"], "when_idle": "1s", "timeout": "1h"})
        await_waiting(n, "fees", "link.shared-producer")
        source.change("PUT", "/v1/grants/hide", {"principals": ["anonymous"], "effect": "deny", "operations": ["read"],
                                                 "topics": ["debits"]}, (201,))

        def is_noticed() -> bool:
            status = n.topic_status("fees")
            assert status["state"] == "promoting", status
            return "does not tell" in (status["waiting"] or {}).get("detail", "")
        node.wait(is_noticed, 120, n.link_status)
        writer.end()
        source.change("DELETE", "/v1/grants/hide", None, (204,))
        n.await_state("fees", "promoted")


def test_a_promotion_that_leaves_the_source_writable() -> None:
    """It stops at a guard. Accepting that changes no ACL, although the link's user could."""
    with LinkNode() as source, LinkNode() as n:
        follow(source, n, "t")
        grant(source, "describe", "alter")
        source.command("access", "on", "--accept", "no-administrator")
        grants = source.http("GET", "/v1/grants")[1]
        promote = ("link", "promote", "old", "--topic", "t")
        for options in (), ("--dry-run",), ("--when-idle",):
            error = n.command(*promote, *options, code=1).stderr
            assert "--deny-writes" in error and "source-writable" in error, error
        status, body, _ = n.http("POST", "/v1/links/old/promote", {"topics": ["t"]})
        assert status == 422 and "source-writable" in str(body), body
        assert n.topic_status("t")["state"] == "following"
        n.command(*promote, "--accept", "source-writable")
        assert source.http("GET", "/v1/grants")[1] == grants and not n.topic_status("t")["writes_denied"]


@suite("soak")
def test_long_writes_are_denied_until_the_revert() -> None:
    with LinkNode() as source, LinkNode() as n:
        follow(source, n, "closed", "earlier")
        promote = (*WHEN_IDLE, "--topic", "*", "--deny-writes")
        assert "no ACL there covers the topic" in n.command(*promote, code=1).stderr
        grant(source, "describe")
        source.command("access", "on", "--accept", "no-administrator")
        error = n.command(*promote, code=1).stderr
        assert "needs the ACL Alter on the cluster" in error and "was withdrawn" in error, error
        n.await_state("closed", "following")

        n.command("link", "promote", "old", "--accept", "source-writable", "--topic", "earlier")
        grant(source, "describe", "alter")
        n.command(*promote)
        for topic in ("closed", "earlier"):
            assert n.topic_status(topic)["writes_denied"]
            assert "authorization failed" in source.produce(topic, ["late"], check=False).stderr
        acls = n.http("GET", "/v1/links/old/acls")[1]
        assert acls["grants"] and "deny" not in json.dumps(acls), acls

        n.produce("closed", ["new"])
        n.command("link", "revert", "old", "--topic", "closed")
        source.produce("closed", ["back"])
        assert source.consume("closed") == ["old", "new", "back"]
        assert source.produce("earlier", ["late"], check=False).returncode

        # Somebody removes the ACLs at the source, and the repeated command creates them again.
        for one in source.http("GET", "/v1/grants")[1]["items"]:
            if one["name"] not in ("data", "rules"):
                source.change("DELETE", f"/v1/grants/{one['name']}", None, (204,))
        source.produce("earlier", ["late"])
        n.await_state("earlier", "promoted", "link.written")
        n.command("link", "promote", "old", "--topic", "earlier", "--deny-writes")
        assert source.produce("earlier", ["later"], check=False).returncode


@suite("soak")
def test_long_a_revert_merges_with_a_producer_that_keeps_writing() -> None:
    with LinkNode() as source, LinkNode() as n, Client(source) as there, Client(n) as here:
        source.new_topic("t", 1, {"max.message.bytes": "600"})
        follow(source, n, "t")
        n.command("link", "promote", "old", "--accept", "source-writable", "--topic", "t")
        values = [f"new {i}" for i in range(3000)]
        n.produce("t", values, "-X", "batch.size=400")
        here.commit("app", "t", 0, 2000)
        numbers = itertools.count()
        with repeating(lambda: there.produce("t", 0, [(None, b"late %d" % next(numbers))])):
            n.await_state("t", "promoted", "link.written")
            assert "add --merge" in n.command("link", "revert", "old", "--topic", "t", code=1).stderr
            n.command("link", "revert", "old", "--topic", "t", "--merge")
        merged = source.consume("t")
        assert [value for value in merged if value.startswith("new")] == values
        assert len(merged) == 1 + len(values) + next(numbers) and source.position("app", "t") == 1


@suite("soak")
def test_long_hundreds_of_topics_with_one_command() -> None:
    with LinkNode() as source, LinkCluster() as c, ThreadPoolExecutor() as pool:
        topics = [f"t{i}" for i in range(315)]
        source.admin("create_topics", [NewTopic(topic, 2, 1) for topic in topics])
        grant(source, "describe", "alter")
        source.command("access", "on", "--accept", "no-administrator")
        c.link(source, ["*"], producers="wait")
        node.wait(lambda: [t["lag_records"] for t in c.link_status()["topics"]] == [0] * len(topics), 300)
        sending = pool.submit(c.produce, "t314", ["early"])
        node.wait(lambda: "waiting_producer" in c.topic_status("t314"))
        assert c.command(*WHEN_IDLE, "--topic", "*", "--deny-writes").stdout.count("is promoted") == len(topics)
        sending.result()
        assert all(t["writes_denied"] for t in c.link_status()["topics"])
        c.command("link", "revert", "old", "--topic", "t31*")
        source.produce("t314", ["back"])
        assert sorted(source.consume("t314")) == ["back", "early"]


if __name__ == "__main__":
    node.main(sys.modules[__name__])
