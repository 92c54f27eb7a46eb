"""A failover keeps each transaction whole or not at all, with its offsets, and what it leaves out can be saved."""
import base64
import json
import pathlib
import sys

from suites import suite
from support.raw_client import Client, Transactions

from node import main, wait
from standby.standby_records import TIERED, One
from standby.standby_roles import balanced, cut_by, end_of, topic_id, values

CASE_DEFAULTS = suite("gate")
FAILOVER = ("link", "failover", "site", "--accept", "loses-records")


def stored(site, topic):
    """The values that a consumer without isolation gets."""
    return site.kcat("-C", "-t", topic, "-e", "-q", "-X", "isolation.level=read_uncommitted", check=False).stdout.split()


def await_values(site, **wanted):
    wait(lambda: all(values(site, topic) == them for topic, them in wanted.items()), 60, lambda: {t: values(site, t) for t in wanted})


def transfer(worker, number, commit=True):
    for topic in "debits", "credits":
        worker.produce(topic, f"t{number}".encode())
    worker.offset("g", "orders", number)
    worker.end(commit=commit)


def prepare_bank(a):
    for topic in "debits", "credits":
        a.new_topic(topic)
    a.produce("orders", ["order"] * 9)


def test_what_is_left_out_is_saved_and_sent_again():
    with balanced() as (a, b), Client(a) as client:
        prepare_bank(a)
        worker = Transactions(client, "worker")
        transfer(worker, 1)
        await_values(b, debits=["t1"], credits=["t1"])
        assert cut_by(b, "--dry-run") == []

        a.balancer.stalled_topic = topic_id(a, "__consumer_offsets")
        for number, commit in (2, True), (3, False), (4, True), (5, True):
            transfer(worker, number, commit)
        a.produce("debits", ["plain"])
        worker.produce("debits", b"open")
        wait(lambda: "open" in stored(b, "debits") and "t5" in stored(b, "credits"))
        a.kill()
        b.kill()
        b.start()
        wait(lambda: b.inspect_values("debits") == b.inspect_values("credits") == ["t1"])
        cut = cut_by(b, "--dry-run")
        assert [(t["transactional_id"], t["topic"], t["first_offset"]) for t in cut] == [("worker", "credits", 2), ("worker", "debits", 2)]

        saved = pathlib.Path(b.base, "left-out")
        assert "not empty" in b.command(*FAILOVER, "--save", b.base, code=1).stderr and b.role() == "standby"
        result = json.loads(b.command(*FAILOVER, "--save", str(saved), "-o", "json").stdout)
        assert (result["cut_transactions"], result["whole_transactions"], result["saved_records"]) == (cut, True, 7), result
        b.open_hold()
        lines = [json.loads(line) for line in (saved / "debits.ndjson").read_text().splitlines()]
        assert [(base64.b64decode(line["value_base64"]), line["transaction"]) for line in lines] == [
            (b"t2", "committed"), (b"t4", "committed"), (b"t5", "committed"), (b"open", "unknown")]
        for _ in range(2):
            await_values(b, debits=["t1", "plain"], credits=["t1"])
            assert b.position("g", "orders") == 1 and cut_by(b, "--accept", "loses-records") == cut
            b.kill()
            b.start()
        read = b.command("read", "debits", "--from", "start", "-o", "json").stdout
        assert [json.loads(line)["value"] for line in read.splitlines()] == ["t1", "plain"], read
        b.command("send", "credits", "--envelope", "--file", str(saved / "credits.ndjson"))
        await_values(b, credits=["t1", "t2", "t4", "t5"])

        a.balancer.stalled_topic = None
        a.start()
        a.await_role("deposed")
        assert "and 6 records that" in a.command("link", "resync", "site", "--save", f"{a.base}/surplus").stdout
        await_values(a, debits=["t1", "plain"], credits=["t1", "t2", "t4", "t5"])


def refill_after_failover(arrives, code, written=None):
    """The backup has t1 to t3. Of t2, the standby has "nothing", the "open" debit, or the "committed" debit."""
    with balanced() as (a, b), Client(a) as client:
        prepare_bank(a)
        worker, place = Transactions(client, "worker"), f"{a.base}/backup"
        transfer(worker, 1)
        await_values(b, debits=["t1"], credits=["t1"], orders=["order"] * 9)
        if arrives == "nothing":
            b.kill()
        worker.produce("debits", b"t2")
        if arrives == "committed":
            a.balancer.stalled_topic = topic_id(a, "__consumer_offsets")
            worker.end()
        if arrives != "nothing":
            wait(lambda: end_of(b, "debits") == end_of(a, "debits"))
            b.kill()
        worker.produce("credits", b"t2")
        worker.end()
        transfer(worker, 3)
        a.produce("orders", ["last"])
        a.command("backup", place)
        a.kill()
        b.start()
        b.command(*FAILOVER)
        b.open_hold()
        if written:
            b.produce("debits", written)
        for options in ["--dry-run"], []:
            assert ("could split" in b.command("restore", place, "--beside", *options, code=code).stderr) == bool(code)
        kept = ["t1"] if code else ["t1", "t2", "t3"]
        await_values(b, debits=kept + (written or []), credits=kept, orders=["order"] * 9 + ["last"])
        assert [item["committed"] for item in b.http("GET", "/v1/groups/g")[1]["offsets"]] == [len(kept)]
        a.balancer.stalled_topic = None
        a.start()
        a.await_role("deposed")
        assert f"and {4 if code else 0} records that" in a.command("link", "resync", "site", "--save", f"{a.base}/surplus").stdout


@suite("soak")
def test_long_a_refill_completes_no_aborted_transaction():
    refill_after_failover("open", 1)


@suite("soak")
def test_long_a_refill_follows_no_revoked_transaction():
    refill_after_failover("committed", 1)


@suite("soak")
def test_long_a_refill_returns_lost_transactions_everywhere_or_nowhere():
    refill_after_failover("nothing", 0)
    refill_after_failover("nothing", 1, ["new"])


@suite("soak")
def test_long_a_backup_waits_until_a_resync_has_discarded_the_surplus():
    with balanced() as (a, b):
        place = f"{a.base}/backup"
        a.produce("t", ["shared"])
        b.await_records(a, "t")
        b.kill()
        a.produce("t", ["surplus"])
        a.kill()
        b.start()
        b.command(*FAILOVER)
        b.open_hold()
        b.balancer.stalled_topic = topic_id(b, "t")
        a.start()
        a.await_role("deposed")
        a.command("link", "resync", "site", "--save", f"{a.base}/surplus")
        b.kill()
        assert "nothing was saved" in a.command("backup", place, code=3).stderr
        b.balancer.stalled_topic = None
        b.start()
        a.await_health("healthy")
        assert "1 new records" in a.command("backup", place).stdout


def fail_over_beyond(a, b, make_final, before_resync=lambda: None):
    """The topic `table` gets the committed values "kept" and "lost". make_final() runs at the primary before the failover."""
    with Client(a) as client:
        worker = Transactions(client, "worker")
        for value in b"kept", b"lost":
            worker.produce("table", value)
            worker.end()
            await_values(b, table=["kept"])
            a.balancer.stalled_topic = topic_id(a, "__consumer_offsets")
    wait(lambda: values(a, "table") == ["kept", "lost"] or "kept" not in stored(a, "table"))
    wait(lambda: b.bounds("table") == a.bounds("table"))
    make_final()
    b.command(*FAILOVER)
    b.open_hold()
    a.balancer.stalled_topic = None
    before_resync()
    a.follow_again()
    assert pathlib.Path(a.base, "surplus", "recopied").is_dir()
    for site in b, a:
        await_values(site, table=["kept"])
    assert stored(b, "table") == ["kept", "lost"]


@suite("soak")
def test_a_former_primary_copies_again_what_it_has_compacted():
    with balanced(One, One) as (a, b):
        a.new_topic("table", 1, {"cleanup.policy": "compact", "max.compaction.lag.ms": "1000"})
        fail_over_beyond(a, b, lambda: wait(lambda: stored(a, "table") == ["lost"], 90))


@suite("soak")
def test_tiered_records_are_left_out_at_both_sites():
    with balanced(One, One, "--tier") as (a, b):
        a.new_topic("table", 1, TIERED)
        fail_over_beyond(a, b, lambda: a.drain("table"))
        for site in b, a:
            site.drain("table")
            assert values(site, "table") == ["kept"]


@suite("soak")
def test_a_resync_saves_a_revoked_commit_that_the_primary_has_forgotten():
    def forget():
        await_values(b, table=["kept"])
        b.drain("table")
        wait(lambda: cut_by(b, "--accept", "loses-records") == [])

    with balanced(One, One, "--tier") as (a, b):
        a.new_topic("table", 1, TIERED)
        fail_over_beyond(a, b, lambda: a.drain("table"), forget)
        with One("--tier") as temporary:
            temporary.command("restore", f"{a.base}/surplus/recopied")
            temporary.command("restore", "--open")
            assert values(temporary, "table") == ["kept", "lost"]


if __name__ == "__main__":
    main(sys.modules[__name__])
