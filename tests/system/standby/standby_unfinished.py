"""Work that is unfinished or not yet copied when the sites change roles, and what a standby cannot know."""
import json
import shutil
import struct
import sys
import time

from kafka.admin import ConfigResource
from suites import suite
from support import raw_client
from support.events_worker import numbers_of, report, send, take_exactly
from support.raw_client import Client, Transactions, text
from support.standby_node import SiteNode, pair
from support.webhook_receiver import POLICY, Receiver, apply

from node import main, wait
from standby.standby_records import TIERED, One, standby_of
from standby.standby_roles import (
    JSON,
    NO_COORDINATOR,
    OPTIONAL,
    await_ends,
    balanced,
    error_of,
    topic_id,
    values,
    write_error,
)

CASE_DEFAULTS = suite("gate")
LIST_GROUPS = 16


@suite("soak")
def test_open_transactions_survive_switchovers():
    with pair() as (a, b), Client(a) as client:
        a.new_topic("t")
        prepared, continued, aborted, abandoned = (Transactions(client, name) for name in "pcab")
        reply = client.send(raw_client.INIT_PRODUCER_ID, 0, text("b") + struct.pack(">i", 8000))
        abandoned.producer, abandoned.who = struct.unpack_from(">qh", reply, 6), text("b") + reply[6:16]
        prepared.produce("t", b"earlier")
        prepared.end()  # the coordinator stores nothing when its next transaction begins
        for one in prepared, continued, aborted, abandoned:
            one.produce("t", one.name.encode())
        continued.offset("g", "t", 1)
        a.switch_over(b)
        with Client(b) as other:
            prepared.client = continued.client = aborted.client = other
            prepared.end()
            aborted.end(commit=False)
            aborted.produce("t", b"next")
            aborted.end()
            continued.produce("t", b"more")
        b.switch_over(a)
        with Client(a) as continued.client:
            continued.end()
        wait(lambda: values(a, "t") == ["earlier", "p", "c", "next", "more"], 60, lambda: values(a, "t"))
        assert a.position("g", "t") == 1


@suite("soak")
def test_open_transactions_do_not_hold_up_a_backup_without_the_primary():
    with pair() as (a, b), Client(a) as client:
        a.new_topic("t")
        a.produce("other", ["saved"])
        b.await_records(a, "other")
        Transactions(client, "worker").produce("t", b"open")
        wait(lambda: "open" in b.kcat("-C", "-t", "t", "-e", "-X", "isolation.level=read_uncommitted", check=False).stdout)
        a.kill()
        done = b.command("backup", f"{b.base}/backup", code=3)
        told = done.stdout + done.stderr
        assert "t/0 from offset 0 on: the transaction at offset 0 does not end" in told and "1 new record" in told, told


@suite("soak")
def test_writes_resume_while_the_standby_is_silent():
    with balanced() as (a, b), Client(a) as client:
        a.new_topic("t")
        worker = Transactions(client, "worker")
        worker.produce("t", b"kept")
        a.change("POST", "/v1/links/site/switchover", {"timeout": "1h"})
        a.await_role("draining")
        b.balancer.is_stalled = True
        a.await_role("preparing")
        wait(lambda: write_error(a, "t") == 0)
        with Client(a) as worker.client:  # a reloaded coordinator closes older connections
            worker.end()
        b.balancer.is_stalled = False
        b.await_role("primary")
        wait(lambda: values(b, "t") == ["kept", "{}"])


def test_a_webhook_without_copied_state_skips_nothing():
    with Receiver() as receiver, balanced(SiteNode, SiteNode, *OPTIONAL) as (a, b), Client(a) as client:
        a.make_topic("shop.jobs", value=JSON)
        send(a, [0])
        client.find_coordinator()
        a.balancer.stalled_topic = topic_id(a, "__consumer_offsets")
        apply(a, POLICY, receiver.hook("hook", "shop.jobs", start="latest"))
        send(a, [1])
        b.await_records(a, "shop.jobs")
        wait(lambda: receiver.of("hook"))
        assert "only the primary" in b.http("GET", "/v1/webhooks/hook/status")[1]["reason"]
        a.kill()
        b.fail_over()
        wait(lambda: [d.json["n"] for d in receiver.of("hook")] == [1, 1])


def test_a_disabled_webhook_stays_disabled():
    with Receiver() as receiver, pair(SiteNode, SiteNode, *OPTIONAL) as (a, b):
        receiver.respond["/hook"] = lambda _: 410
        a.make_topic("shop.jobs", value=JSON)
        apply(a, POLICY, receiver.hook("hook", "shop.jobs", start="earliest"))
        send(a, [0])
        wait(lambda: a.http("GET", "/v1/audit?action=webhook.disable")[1]["items"])
        a.switch_over(b)
        wait(lambda: b.http("GET", "/v1/webhooks/hook/status")[1]["state"] == "disabled")
        assert len(receiver.of("hook")) == 1


def test_a_redrive_overtakes_the_copy():
    with balanced(SiteNode, SiteNode, *OPTIONAL) as (a, b):
        a.make_topic("shop.jobs", value=JSON, retry=["1h"])
        send(a, [0, 1])
        jobs = take_exactly(a, "q", 2)
        assert report(a, "q", "reject", jobs[:1]).status == 200
        wait(lambda: b.records("shop.jobs.dead.q"))
        await_ends(b, a)
        b.kill()
        assert report(a, "q", "reject", jobs[1:]).status == 200
        wait(lambda: len(a.records("shop.jobs.dead.q")) == 2)
        a.command("redrive", "shop.jobs", "--group", "q")
        a.balancer.stalled_topic = topic_id(a, "__consumer_offsets")
        b.start()
        for number in 2, 3:
            send(a, [number])
            b.await_records(a, "shop.jobs")
        assert len(b.records("shop.jobs.dead.q")) == 1
        a.balancer.stalled_topic = None
        a.switch_over(b)
        assert not b.records("shop.jobs.dead.q") and numbers_of(take_exactly(b, "q", 4)) == [0, 1, 2, 3]


@suite("soak")
def test_a_redrive_overtakes_the_copy_and_later_records_follow():
    def accept(*types):
        a.make_topic("shop.t", value={"format": "json", "schema": {"type": list(types)}, "compatibility": "NONE"}, mode="quarantine")

    def log(site, topic):
        return site.replicas(topic)[0]

    with balanced(One, One, *OPTIONAL) as (a, b):
        accept("object")
        a.produce("shop.t", ["[0]"])
        wait(lambda: b.records("shop.t.quarantine"))
        b.kill()
        a.produce("shop.t", [json.dumps({"backlog": "x" * 100_000})] * 50 + ["[1]"])
        accept("object", "array")
        a.command("redrive", "shop.t")
        a.produce("shop.t", ["2"])
        a.balancer.bytes_per_s = 1_000_000
        b.start()
        wait(lambda: b.bounds("shop.t.quarantine") == a.bounds("shop.t.quarantine"))
        assert log(b, "shop.t")["end"] == log(a, "shop.t")["end"], log(b, "shop.t")


def test_a_standby_says_what_it_does_not_know():
    with pair() as (a, b), Client(a) as client:
        a.new_topic("t")
        worker = Transactions(client, "worker")
        worker.produce("t", b"open")
        client.commit("g", "t", 0, 0)
        await_ends(b, a, "t")
        for words in ("transaction list", "transaction abort worker", "get groups", "describe group g", "group records q -t t",
                      "transaction abort --topic t --partition 0 --start-offset 0"):
            assert "only by the primary" in b.command(*words.split(), code=1).stderr, words
        assert b.http("GET", "/v1/activity/groups")[0] == 409
        assert error_of(b, LIST_GROUPS, 0, b"", 0) == NO_COORDINATOR
        assert "START_OFFSET" in b.command("transaction", "list", "--topic", "t").stdout
        b.command("describe", "topic", "t")


def test_a_resync_names_deleted_topics():
    with balanced() as (a, b):
        apply(a, {"kind": "Policy", "name": "t", "prefix": "t", "governance": "optional", "deletion": {"grace": "1h"}})
        for topic in "t", "t-both", "t-here":
            a.produce(topic, ["copied"])
            b.await_records(a, topic)
        a.command("delete", "topic", "t-both", "--accept", "loses-records")
        wait(lambda: "t-both" in b.command("topic", "list", "--deleted").stdout)
        a.balancer.is_stalled = True
        a.produce("t", ["surplus"])
        for topic in "t", "t-here":
            a.command("delete", "topic", topic, "--accept", "loses-records")
        a.produce("other", ["cut", "cut", "kept"], "-X", "batch.num.messages=3", "-X", "linger.ms=5000")
        a.command("topic", "cut", "other", "--partition", "0", "--before", "2", "--accept", "loses-records")
        b.fail_over()
        a.balancer.is_stalled = False
        a.await_role("deposed")
        resync = ("link", "resync", "site", "--save", f"{a.base}/surplus")
        told = a.command(*resync, code=1).stderr
        assert "the deleted topic t is not saved" in told and "topic t-" not in told and a.role() == "deposed", told
        assert "and 1 record that" in a.command(*resync, "--accept", "loses-records").stdout
        a.await_records(b, "t")


@suite("soak")
def test_tiered_transactions_that_a_failover_cuts_are_in_the_surplus():
    with One("--tier") as a, standby_of(a, "--tier") as b:
        a.new_topic("t", 1, TIERED)
        with Client(a) as client:
            old, new, later = (Transactions(client, name) for name in ("old", "new", "later"))
            for one in old, later:
                one.produce("t", b"shared")
                one.end()
            wait(lambda: values(b, "t") == ["shared"] * 2)
            old.produce("t", b"cut")
            a.produce("t", ["shared"] * 3000, "-X", "batch.num.messages=500")
            new.produce("t", b"cut")
            wait(lambda: b.bounds("t") == a.bounds("t"))
            b.kill()
            for one in old, later:
                one.produce("t", b"surplus")
            for one in old, new, later:
                one.end()
            wait(lambda: values(a, "t").count("cut") == 2 and values(a, "t").count("surplus") == 2)
        a.drain("t")
        a.kill()
        b.start()
        b.fail_over()
        wait(lambda: len(values(b, "t")) == 3002)
        b.drain("t")
        a.start()
        a.await_role("deposed")
        told = a.command("link", "resync", "site", "--save", f"{a.base}/surplus").stdout
        assert "and 4 records that" in told, told


@suite("soak")
def test_a_resync_empties_a_tier_only_if_it_truncates_its_markers():
    def tier(topic):
        return a.replicas(topic)[0]["tier"]

    topics = ("ordinary", "spanning")
    with One("--tier", "--set", "tier-upload-after=200ms") as a, standby_of(a, "--tier") as b:
        a.new_topic("ordinary", 1, TIERED)
        a.new_topic("spanning", 1, {"remote.storage.enable": "true"})
        with Client(a) as client:
            writer, holder = Transactions(client, "writer"), Transactions(client, "holder")
            for topic in topics:
                writer.produce(topic, b"shared")
            writer.end()
            wait(lambda: all(values(b, topic) == ["shared"] for topic in topics))
            a.drain("ordinary")
            # A second copy would now stay on the disk, and the next primary's log keeps the epochs of the divergence.
            a.admin("alter_configs", [ConfigResource("TOPIC", "ordinary", {"remote.storage.enable": "true"})])
            writer.produce("spanning", b"cut")
            for topic in topics:
                holder.produce(topic, b"open")  # keeps the tier below the divergence
                wait(lambda t=topic: b.bounds(t) == a.bounds(t))
            b.kill()
            writer.produce("ordinary", b"surplus")
            writer.end()
            wait(lambda: tier("spanning")["end"] == 3, seen=lambda: tier("spanning"))
        a.kill()
        b.start()
        b.fail_over()
        a.start()
        a.await_role("deposed")
        saved = json.loads(a.command("link", "resync", "site", "--save", f"{a.base}/surplus", "-o", "json").stdout)
        a.await_health("healthy")
        assert tier("ordinary")["local_start"] == 2, tier("ordinary")
        b.admin("alter_configs", [ConfigResource("TOPIC", "spanning", TIERED)])
        a.drain("spanning")
        assert [values(a, topic) for topic in topics] == [["shared"]] * 2
        assert [p["topic"] for p in saved["recopied"]["partitions"]] == ["spanning"], saved


@suite("soak")
def test_a_tier_waits_for_the_resync():
    def commit(value):
        writer.produce("t", value)
        writer.end()

    def assert_tier_stays():
        time.sleep(5)
        assert a.replicas("t")[0]["tier"]["end"] == 2, a.replicas("t")

    def configure(site, settings):
        site.admin("alter_configs", [ConfigResource("TOPIC", "t", settings)])

    with balanced(One, One, "--tier") as (a, b), Client(a) as client:
        a.new_topic("t", 1, TIERED)
        writer = Transactions(client, "writer")
        commit(b"tiered")
        a.drain("t")
        wait(lambda: values(b, "t") == ["tiered"])
        configure(a, {"remote.storage.enable": "true"})
        a.balancer.stalled_topic = topic_id(a, "__consumer_offsets")
        commit(b"revoked")
        wait(lambda: b.bounds("t") == a.bounds("t"))
        b.kill()
        configure(a, {**TIERED, "local.retention.ms": "5000"})
        commit(b"surplus")
        a.kill()
        b.start()
        b.fail_over()
        b.produce("t", ["new"])
        a.balancer.stalled_topic, b.balancer.stalled_topic = None, topic_id(b, "t")
        a.start()
        a.await_role("deposed")
        assert_tier_stays()
        told = a.command("link", "resync", "site", "--save", f"{a.base}/surplus")
        assert "and 2 records that" in told.stdout and "recopied" not in told.stderr, told
        configure(b, TIERED)
        assert_tier_stays()
        b.balancer.stalled_topic = None
        a.await_health("healthy")
        a.drain("t")
        assert values(a, "t") == ["tiered", "new"]


@suite("soak")
def test_a_resync_saves_the_logs_whose_tier_grows_after_the_save():
    topics = ("early", "late", "plain")  # "late" is tiered only after the failover, and "plain" has no transactions
    with balanced(One, One, "--tier") as (a, b):
        for topic in topics:
            a.new_topic(topic, 1, {"remote.storage.enable": str(topic != "late").lower()})
        with Client(a) as client:
            writer = Transactions(client, "writer")
            for topic in "early", "late":
                writer.produce(topic, b"shared")
            writer.end()
        a.produce("plain", ["shared"])
        wait(lambda: all(values(b, topic) == ["shared"] for topic in topics))
        b.kill()
        for topic in topics:
            a.produce(topic, ["surplus"])
        a.kill()
        b.start()
        b.fail_over()
        b.produce("plain", ["new"])
        b.admin("alter_configs", [ConfigResource("TOPIC", topic, TIERED) for topic in topics])
        b.balancer.stalled_topic = topic_id(b, "early")
        a.start()
        a.await_role("deposed")
        saved = json.loads(a.command("link", "resync", "site", "--save", f"{a.base}/surplus", "-o", "json").stdout)
        a.drain("early")
        whole = saved.get("recopied", {}).get("partitions", [])
        assert [(p["topic"], p["records"]) for p in whole] == [("early", 2), ("late", 2)], saved
        b.balancer.stalled_topic = None
        a.await_health("healthy")
        for topic in topics:
            a.await_records(b, topic)


@suite("soak")
def test_tiered_records_that_are_lost_do_not_prevent_a_resync():
    with One("--tier") as a, standby_of(a) as b:
        a.new_topic("t", 1, TIERED)
        a.produce("t", ["shared"])
        b.await_logs(a, "t")
        b.kill()
        for topic in "t", "local":
            a.produce(topic, ["surplus"])
        a.drain("t")
        a.kill()
        shutil.rmtree(f"{a.status['dir']}/tier")
        b.start()
        b.fail_over()
        a.start()
        a.await_role("deposed")
        resync = ("link", "resync", "site", "--save", f"{a.base}/surplus")
        assert "t/0 from offset" in a.command(*resync, code=3).stderr and a.role() == "deposed"
        assert "and 1 record that" in a.command(*resync, "--accept", "loses-records").stdout
        a.await_role("standby")
        wait(lambda: "tier store" in a.command("status").stdout, 60)
        for command in "switchover", "failover":
            wait(lambda c=command: "tier store" in a.command("link", c, "site", "--dry-run").stdout)


if __name__ == "__main__":
    main(sys.modules[__name__])
