"""Erased records leave the segments and journals of real nodes, and nothing else changes."""
import shutil
import subprocess
import sys
from pathlib import Path

from suites import suite
from support.events_worker import report, take_exactly
from support.link_node import LinkCluster, LinkNode
from support.marker_search import files_with

import node

CASE_DEFAULTS = suite("gate")
SECRET, ACCEPT = "hunter2-40417", ("--accept", "loses-records")
REWRITTEN = "segment rewritten for an erasure"
SMALL_BATCHES = ("-X", "batch.num.messages=10", "-X", "enable.idempotence=true")


def erase(n, topic, offsets):
    n.command("erase", topic, "--partition", "0", "--offsets", offsets, "--no-wait", *ACCEPT)


def await_done(n, number):
    node.wait(lambda: n.http("GET", f"/v1/erasures/{number}")[1]["state"] == "done", 120,
              lambda: n.http("GET", f"/v1/erasures/{number}")[1])


def segments(data):
    return {path for path in Path(data).glob("topics/*/*.log") if b"padding" in path.read_bytes()}


def logged(c, number, text):
    return Path(c.node(number)["log"]).read_text(encoding="utf-8").count(text)


def put_back(c, number, copy):
    c.call("kill", str(number))
    shutil.rmtree(c.node(number)["data"])
    shutil.copytree(copy, c.node(number)["data"])
    c.call("start", str(number), "--wait")


@suite("soak")
def test_a_node_that_is_down_and_a_disk_that_is_put_back():
    lines = [f"{SECRET if i in (2, 2500) else 'other'} {i} " + "padding " * 120 for i in range(4500)]
    with LinkCluster("--set", "segment-size=1MiB") as c:
        c.new_topic("plain")
        c.new_topic("keyed", settings={"cleanup.policy": "compact"})
        node.wait(lambda: all(len(c.partition(topic)["isr"]) == 3 for topic in ("plain", "keyed")))
        c.produce("plain", lines, *SMALL_BATCHES)
        c.produce("keyed", [f"k:old {SECRET}", "stays:1"], "-K:")
        c.call("term", "3")
        copy = shutil.copytree(c.node(3)["data"], Path(c.base, "copy"), ignore=shutil.ignore_patterns("*.sock", "*.new"))
        node.wait(lambda: all(c.partition(topic)["leader"] in (1, 2) for topic in ("plain", "keyed")))
        c.produce("keyed", [f"k:new {SECRET}", "last:1"], "-K:")
        c.command("topic", "cut", "plain", "--before", "5", *ACCEPT)  # no search sees offset 2 any more
        kept = [r for r in c.records("plain") if SECRET not in r]
        before = segments(c.node(1)["data"])

        erase(c, "plain", "2500")
        erase(c, "keyed", "2")
        node.wait(lambda: not files_with(SECRET, c.node(1)["data"], c.node(2)["data"]), 120)
        assert len(before) >= 5 and len(before - segments(c.node(1)["data"])) == 2
        assert c.http("GET", "/v1/erasures/1")[1]["state"] == "removing" and files_with(SECRET, c.node(3)["data"])
        c.call("start", "3", "--wait")
        await_done(c, 1)
        await_done(c, 2)
        assert files_with(SECRET, c.dir) == []

        put_back(c, 3, copy)
        node.wait(lambda: not files_with(SECRET, c.node(3)["data"]), 120)
        rewrites = logged(c, 1, REWRITTEN)
        c.call("term", "1")
        c.call("start", "1", "--wait")
        c.produce("plain", ["after"], *SMALL_BATCHES)
        assert c.records("plain")[:-1] == kept and len(kept) == 4494
        assert c.records("keyed", "%p %o %k") == ["0 1 stays", "0 3 last"]
        assert logged(c, 1, REWRITTEN) == rewrites > 0


def test_a_transaction_and_a_queue_carry_on():
    with LinkNode() as n:
        n.new_topic("shop.jobs")
        n.produce("shop.jobs", ['{"n": 0}', f'{{"n": "{SECRET}"}}', '{"n": 2}', f'{{"n": "{SECRET}"}}', '{"n": 4}'], *SMALL_BATCHES)
        held = take_exactly(n, "workers", 2, "from=earliest")
        n.new_topic("open")
        with subprocess.Popen(["kcat", "-P", "-b", n.kafka, "-t", "open", "-m", "120", "-X", "transactional.id=t", "-X",
                               "transaction.timeout.ms=600000"], stdin=subprocess.PIPE, stderr=subprocess.DEVNULL) as writer:
            writer.stdin.write(f"{SECRET}\n".encode() + b"other\n" * 5000)  # more than kcat's input buffer
            writer.stdin.flush()
            node.wait(lambda: n.kcat("-C", "-t", "open", "-e", "-c", "1", "-X", "isolation.level=read_uncommitted").stdout)
            erase(n, "open", "0")
            erase(n, "shop.jobs", "1,3")
            await_done(n, 1)
            await_done(n, 2)
            assert files_with(SECRET, n.dir) == [] and n.consume("open") == []
            writer.stdin.write(b"last\n")
        assert writer.returncode == 0
        assert report(n, "workers", "acknowledge", held[:1]).status < 300
        report(n, "workers", "release", held[1:])
        assert [item["offset"] for item in take_exactly(n, "workers", 2)] == [2, 4]
        assert "\nwrit_queue_lost_records_total 0\n" in n.http("GET", "/metrics")[1]
        n.kill()
        n.start()
        assert n.consume("open") == ["other"] * 5000 + ["last"]


def test_a_link_does_not_copy_them_again():
    with LinkNode() as source, LinkNode() as n:
        source.produce("shop.t", ["first", SECRET, "last"], "-p", "0")
        n.link(source, ["shop.*"])
        n.await_copy(source, "shop.t")
        erase(n, "shop.t", "1")
        await_done(n, 1)
        n.command("link", "resync", "old", "--topic", "shop.t", "--save", str(Path(n.base, "saved")))
        source.produce("shop.t", ["later"], "-p", "0")
        node.wait(lambda: n.records("shop.t", "%p %o %s") == ["0 0 first", "0 2 last", "0 3 later"], 120,
                  lambda: n.records("shop.t"))
        assert files_with(SECRET, n.dir) == []


@suite("soak")
def test_long_damage_is_not_confirmed_until_it_is_skipped():
    with LinkNode("--set", "scrub-rate=0") as n:
        n.produce("t", ["first", f"damaged {SECRET}", SECRET, "last"], "-p", "0", "-X", "batch.num.messages=1")
        node.wait(lambda: n.metric("writ_journal_used_bytes") == 0)
        path = Path(next(p for p in files_with(SECRET, n.data) if p.endswith(".log")))
        with path.open("r+b") as f:
            f.seek(path.read_bytes().index(b"damaged"))
            f.write(b"D")
        n.command("scrub", code=1)
        n.command("erase", "t", "--partition", "0", "--offsets", "2", "--no-wait", *ACCEPT, "--accept", "incomplete")
        node.wait(lambda: "must be repaired or skipped" in n.log())
        assert n.http("GET", "/v1/erasures/1")[1]["state"] == "removing"
        n.command("topic", "skip", "t", "0", "--offsets", "1-1", *ACCEPT)
        await_done(n, 1)
        assert files_with(SECRET, n.dir) == [] and n.consume("t") == ["first", "last"]


if __name__ == "__main__":
    node.main(sys.modules[__name__])
