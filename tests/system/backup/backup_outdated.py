"""Backups and refills when a replica, a catalogue or an audit log is behind the backup."""
import json
import os
import pathlib
import struct
import subprocess
import sys
import time
from unittest.mock import ANY

from kafka import KafkaAdminClient
from kafka.admin import NewPartitions
from suites import suite
from support.backup_shop import delete
from support.backups import Place, backup, json_of, key, open_recovered, restore, writ
from support.object_stores import SmallStore
from support.raw_client import Client, Transactions

import node
from backup.backup_bucket import WHERE, Handler, Store
from backup.backup_kept import (
    OFF,
    TOPIC,
    create_on,
    cut,
    lines,
    overwrite,
    restored,
    roll_back,
    snapshot,
)

CASE_DEFAULTS = suite("gate")
CHECKPOINT_S = 10  # SAVE_EVERY_MS


def produce(client: Client, topic: str, first: int, end: int) -> None:
    client.produce(topic, 0, [(None, line.encode()) for line in lines("rec", first, end)])


def damage(n: node.Node, text: str) -> None:
    """The first start writes a checkpoint, so that the journal has no copy."""
    n.kill()
    n.start()
    overwrite(n, text, text.upper())


def test_a_refill_continues_a_log_that_was_compacted_or_trimmed_since() -> None:
    with Place() as place, node.Node(*OFF) as n:
        create_on(n, 1, "keyed", "trimmed")
        with Client(n) as client:
            client.produce("keyed", 0, [(b"a", b"a1"), (b"b", b"b1")])
            produce(client, "trimmed", 0, 5)
            snapshot(n, place / "disk")
            for value in b"b2", b"b3":
                client.produce("keyed", 0, [(b"b", value)])
            for first in 5, 10:
                produce(client, "trimmed", first, first + 5)
            client.delete_before("trimmed", 0, 10)
            client.configure(TOPIC, "keyed", "cleanup.policy", "compact")
            client.configure(TOPIC, "keyed", "max.compaction.lag.ms", "1000")
        node.wait(lambda: n.consume("keyed") == ["a1", "b3"])
        backup(n, place / "b")
        for words in (), ("--topic", "*", "--accept", "loses-records"):
            roll_back(n, place / "disk")
            snapshot(n, place / "disk")
            told = restore(n, place / "b", "--beside", "--dry-run", *words).stdout
            assert ("Would delete the records of trimmed/0 before offset 10" in told) == bool(words), told
            restore(n, place / "b", "--beside", *words)
            assert n.consume("keyed") == ["a1", "b1", "b3"]
            assert n.consume("trimmed") == ([] if words else lines("rec", 0, 5)) + lines("rec", 10, 15)


@suite("soak")
def test_a_refill_repeats_the_cuts_that_the_catalogue_has_missed() -> None:
    """The last two topics get other records after the loss, which must stay."""
    cuts = {"within": "7", "emptied": "end", "undone": "7", "reused": "end", "early": "7"}
    with Place() as place, node.Node(*OFF) as n:
        create_on(n, 1, *cuts)
        with Client(n) as client:
            for topic in "within", "emptied", "undone":
                produce(client, topic, 0, 5)
            snapshot(n, place / "disk")
            for topic in "reused", "early":
                produce(client, topic, 0, 5)
            backup(n, place / "b")
            cut(n, "early", "end")  # so that its later records get a file of their own
            backup(n, place / "b")
            for topic in cuts:
                produce(client, topic, 5, 10)
        backup(n, place / "b")
        for topic, before in cuts.items():
            cut(n, topic, before)
        backup(n, place / "b")
        roll_back(n, place / "disk")
        n.produce("reused", ["new"])
        with Client(n) as client:
            client.produce("early", 0, [(None, b"new")], int(time.time() - 3600) * 1000)  # older than the saved ones
        for topic in cuts:
            words = ("--with-cut",) if topic == "undone" else ()
            restore(n, place / "b", "--beside", "--topic", topic, "--accept", "loses-records", *words)
        found = [n.consume(topic) for topic in cuts]
        assert found[:-1] == [lines("rec", 7, 10), [], lines("rec", 0, 10), ["new"]], found
        assert found[-1][0] == "new", found


def test_a_refill_that_cannot_add_the_records_fails() -> None:
    with Place() as place, node.Node(*OFF) as n:
        n.produce("t", ["first"])
        snapshot(n, place / "disk")
        n.produce("t", ["old", "older"])
        backup(n, place / "b")
        roll_back(n, place / "disk")
        n.produce("t", ["new"])
        done = restore(n, place / "b", "--beside", check=False)
        assert done.returncode == 1 and "Left as it is" in done.stderr and "is incomplete" in done.stderr, done
        done = restore(n, place / "b", "--beside", "--topic", "t", "--accept", "loses-records", check=False)
        assert done.returncode == 1 and "other records" in done.stderr, done


def test_a_refill_puts_no_old_records_behind_new_ones() -> None:
    with Place() as place, node.Node(*OFF) as n:
        create_on(n, 1, "t")
        with Client(n) as client:
            snapshot(n, place / "disk")
            for first in 0, 5:
                produce(client, "t", first, first + 5)
            client.delete_before("t", 0, 5)
        backup(n, place / "b")
        roll_back(n, place / "disk")
        n.produce("t", ["new"])
        assert restore(n, place / "b", "--beside", check=False).returncode == 1
        assert restore(n, place / "b", "--beside", "--topic", "t", "--accept", "loses-records", check=False).returncode == 1
        assert n.consume("t") == ["new"]


def test_a_refill_includes_transactions_outside_the_cut() -> None:
    with Place() as place, node.Node(*OFF) as n:
        create_on(n, 1, "t")
        with Client(n) as client:
            payer = Transactions(client, "payer")
            snapshot(n, place / "disk")
            payer.produce("t", b"paid")
            payer.end()
        backup(n, place / "b")
        manifest = json_of(place / "b")
        manifest["topics"][0]["partitions"][0]["withheld"] = [{"producer_id": struct.unpack(">q", payer.who[-10:-2])[0], "first": 0}]
        pathlib.Path(place / "b/manifest.json").write_text(json.dumps(manifest))
        roll_back(n, place / "disk")
        restore(n, place / "b", "--beside")
        assert n.consume("t") == ["paid"]


def test_a_refill_finds_the_outcome_of_open_transactions() -> None:
    with Place() as place, node.Node(*OFF) as n:
        backup(n, place / "b")  # registers the location, which changes the catalogue
        create_on(n, 1, "t")
        with Client(n) as client:
            good, bad = Transactions(client, "good"), Transactions(client, "bad")
            good.produce("t", b"committed")
            bad.produce("t", b"aborted")
            snapshot(n, place / "disk")
            good.end()
            bad.end(False)
            bad.produce("t", b"repeated")
            bad.end()
        backup(n, place / "b")
        roll_back(n, place / "disk")
        restore(n, place / "b", "--beside")
        assert n.consume("t") == ["committed", "repeated"]
        n.kill()
        n.start()
        assert n.consume("t") == ["committed", "repeated"]
        backup(n, place / "b")


def recover_within_a_transaction(n: node.Node, place: Place) -> None:
    """Backup `b` has t1 to t3, and `mixed` has t1 with the offset of t3. The survivor has t1 and the debit of t2."""
    create_on(n, 1, "orders", "debits", "credits", "apart")
    with Client(n) as client:
        produce(client, "orders", 0, 3)
        worker, other = Transactions(client, "worker"), Transactions(client, "other")
        n.call("add", "--wait")  # a recovery needs a lost node
        n.call("kill", "2")
        for number in 1, 2, 3:
            worker.produce("debits", b"t%d" % number)
            if number == 2:
                snapshot(n, place / "disk")
            worker.produce("credits", b"t%d" % number)
            worker.offset("g", "orders", number)
            worker.end()
            if number == 1:
                backup(n, place / "mixed")
        other.produce("apart", b"alone")
        other.end()
        client.commit("rewound", "orders", 0, 3)
    backup(n, place / "b")
    backup(n, place / "mixed", "--topic", "orders")
    writ("recover", "--data", place / "disk", "--accept", "loses-records", "--accept", "split-cluster")
    roll_back(n, place / "disk")
    open_recovered(n.data)


def committed(n: node.Node, group: str) -> list[int]:
    return [item["committed"] for item in n.http("GET", f"/v1/groups/{group}")[1]["offsets"]]


@suite("soak")
def test_a_refill_returns_the_offsets_with_all_of_the_output() -> None:
    with Place() as place, node.Node(*OFF) as n:
        recover_within_a_transaction(n, place)
        with Client(n) as client:
            client.commit("rewound", "orders", 0, 1)
        for name, *options in ["mixed"], ["b", "--dry-run"], ["b", "--topic", "orders", "--topic", "debits"]:
            restore(n, place / name, "--beside", *options)
            assert committed(n, "g") == [1]
        restore(n, place / "b", "--beside")
        assert n.consume("debits") == n.consume("credits") == ["t1", "t2", "t3"]
        assert (committed(n, "g"), committed(n, "rewound")) == ([3], [1])


@suite("soak")
def test_a_refill_returns_no_offset_that_new_records_have_reused() -> None:
    """The backup has none of the records that the group had read."""
    with Place() as place, node.Node(*OFF) as n:
        create_on(n, 1, "orders")
        with Client(n) as client:
            produce(client, "orders", 0, 1)
            client.commit("g", "orders", 0, 1)
            n.call("add", "--wait")
            n.call("kill", "2")
            snapshot(n, place / "disk")
            n.produce("orders", ["lost"] * 2)
            client.commit("g", "orders", 0, 3)
        writ("topic", "cut", "orders", "--before", "3", "--accept", "loses-records", "--data", n.data)
        backup(n, place / "b")
        writ("recover", "--data", place / "disk", "--accept", "loses-records", "--accept", "split-cluster")
        roll_back(n, place / "disk")
        open_recovered(n.data)
        n.produce("orders", ["new"] * 4)
        restore(n, place / "b", "--beside")
        assert committed(n, "g") == [1]


@suite("soak")
def test_a_refill_stops_for_revocations_that_a_recovery_has_lost() -> None:
    def run(*words: str, stdin: str | None = None) -> str:
        return str(writ(*words, "--data", n.data, stdin=stdin).stdout)

    def apply(*documents: dict[str, object]) -> None:
        run("apply", "-f", "-", stdin="\n---\n".join(map(json.dumps, documents)))

    def grant(name: str, *principals: str, effect: str = "allow") -> dict[str, object]:
        return {"kind": "Grant", "name": name, "principals": principals, "operations": ["read"], "topics": ["orders"], "effect": effect}

    def shop(*principals: str) -> list[dict[str, object]]:
        return [{"kind": "Team", "name": "shop", "members": principals}, grant("narrowed", *principals),
                {"kind": "Producer", "name": "web", "team": "shop", "topics": ["shop.*"], "principals": principals}]

    def named(location: str, *words: str) -> list[str]:
        told = writ("restore", place / location, "--beside", "--dry-run", *words, "--data", n.data, check=False)
        commands = [line.strip() for line in told.stderr.splitlines() if line.startswith("    ")]
        assert told.returncode == (1 if commands else 0), told
        return commands

    with Place() as place, node.Node(*OFF) as n:
        create_on(n, 1, "orders")
        apply(*shop("ann", "gone"), grant("temp", "ann"), grant("renewed", "ann"),
              {"kind": "Producer", "name": "till", "team": "shop", "topics": ["shop.*"]})
        for user in "ann", "gone", "renewed":
            run("user", "add", user)
        run("token", "add", "ci", "--role", "consumer")
        run("key", "add", "till", "k1", "--public=" + key(place / "k1"))
        n.call("add", "--wait")  # a recovery needs a lost node
        n.call("kill", "2")
        backup(n, place / "earlier")
        snapshot(n, place / "disk")
        run("delete", "grant", "temp")
        backup(n, place / "first")
        apply(*shop("ann"), grant("denied", "gone", effect="deny"))
        for words in ("delete grant renewed", "user remove gone", "user remove renewed", "user passwd ann", "token revoke ci",
                      "key revoke till k1 --reason stolen"):
            run(*words.split())
        backup(n, place / "b")
        writ("recover", "--data", place / "disk", "--accept", "loses-records", "--accept", "split-cluster")
        roll_back(n, place / "disk")

        apply(grant("new", "ann"), grant("renewed", "new"))
        run("user", "add", "new")
        run("user", "passwd", "renewed")
        run("token", "add", "new", "--role", "consumer")
        run("key", "add", "till", "k2", "--public=" + key(place / "k2"))
        assert named("earlier") == named("b", "--with-removed") == []
        assert named("first") == [f"writ delete grant temp --data {n.data}"]
        commands = named("b")
        assert sorted(line.split(" --data")[0] for line in commands if line.startswith("writ")) == [
            "writ delete grant temp", "writ key revoke --reason 'as in the backup' till k1", "writ token revoke ci",
            "writ user passwd ann", "writ user remove gone"]
        assert len(commands) == 8 and len(named("b", "--topic", "orders")) == 9, commands
        assert restore(n, place / "b", "--beside", check=False).returncode == 1
        for command in commands:
            subprocess.run(["sh", "-c", f'writ() {{ "$0" "$@"; }}; {command}', node.BINARY], check=True, timeout=200)
        restore(n, place / "b", "--beside")
        assert "denied" in run("get", "grants")


def test_a_refill_splits_no_transaction_after_a_recovery() -> None:
    with Place() as place, node.Node(*OFF) as n:
        recover_within_a_transaction(n, place)
        with Client(n) as client:
            Transactions(client, "worker")  # the restart aborts t2
        node.wait(lambda: n.http("GET", "/v1/topics/debits/offsets")[1]["items"][0]["end"] == 4)
        done = restore(n, place / "b", "--beside", check=False)
        assert done.returncode == 1 and "could split" in done.stderr, done
        assert [n.consume(topic) for topic in ("debits", "credits", "apart")] == [["t1"], ["t1"], ["alone"]]
        assert committed(n, "g") == [1]
        restore(n, place / "b", "--beside", "--split-transactions")
        assert (n.consume("debits"), n.consume("credits")) == (["t1", "t3"], ["t1", "t2", "t3"])


@suite("soak")
def test_a_refill_ends_the_transactions_of_a_compacted_topic() -> None:
    """The backup has all, some and none of the records that the replica has of three committed transactions."""
    with Place() as place, node.Node(*OFF) as n:
        create_on(n, 1, "t")
        with Client(n) as client:
            client.configure(TOPIC, "t", "cleanup.policy", "compact")
            whole, part, gone, bad = (Transactions(client, name) for name in ("whole", "part", "gone", "bad"))
            for transaction, value in (gone, b"a1"), (part, b"b1"), (whole, b"c1"), (part, b"d1"), (bad, b"c2"):
                transaction.produce("t", value, key=value[:1])
            snapshot(n, place / "disk")
            gone.produce("t", b"e1", key=b"e")
            for transaction in whole, part, gone, bad:
                transaction.end(transaction is not bad)
            client.produce("t", 0, [(b"a", b"a2"), (b"b", b"b2")])
            client.configure(TOPIC, "t", "max.compaction.lag.ms", "1000")
        newest = ["c1", "d1", "e1", "a2", "b2"]
        node.wait(lambda: n.consume("t") == newest, 120, lambda: n.consume("t"))
        backup(n, place / "b")
        roll_back(n, place / "disk")
        restore(n, place / "b", "--beside")
        assert n.consume("t") == ["b1", *newest], n.consume("t")
        with Client(n) as client:
            client.configure(TOPIC, "t", "max.compaction.lag.ms", "1000")
        node.wait(lambda: n.consume("t") == newest, 120, lambda: n.consume("t"))


@suite("soak")
def test_a_refill_ends_the_transactions_of_a_tiered_topic() -> None:
    """The store already has the original markers, and the outcome is finally read from it."""
    with Place() as place, SmallStore() as store, node.Node(*OFF, "--set", "tier-upload-after=200ms", *store.flags) as n:
        def await_tiered(field: str, least: int) -> None:
            def offsets() -> dict:
                return n.http("GET", "/v1/topics/t/offsets")[1]["items"][0]
            node.wait(lambda: (offsets()["tier"][field] or 0) >= least, 120, offsets)

        create_on(n, 1, "t")
        with Client(n) as client:
            for setting, value in ("remote.storage.enable", "true"), ("segment.bytes", "1048576"), ("local.retention.ms", "1000"):
                client.configure(TOPIC, "t", setting, value)
            client.produce("t", 0, [(None, b"first")])
            await_tiered("end", 1)
            good, bad = Transactions(client, "good"), Transactions(client, "bad")
            good.produce("t", b"committed")
            bad.produce("t", b"aborted")
            snapshot(n, place / "disk")
            good.end()
            bad.end(False)
            bad.produce("t", b"repeated")
            bad.end()
        await_tiered("end", 7)
        backup(n, place / "b")
        roll_back(n, place / "disk")
        restore(n, place / "b", "--beside")
        expected = ["first", "committed", "repeated"]
        assert n.consume("t") == expected
        filling = ["x" * 600000] * 4
        n.produce("t", filling)
        await_tiered("local_start", 9)
        assert n.consume("t") == expected + filling
        backup(n, place / "again")
        assert restored(place / "again", ["t"])[0] == expected + filling


def test_a_refill_does_not_compare_with_an_unknown_epoch() -> None:
    """The restored topic has another ID, and its records have an epoch above 0."""
    with Place() as place, node.Node(*OFF) as n:
        create_on(n, 1, "t")
        with Client(n) as client:
            produce(client, "t", 0, 5)
            backup(n, place / "early")
            for first in 5, 10:
                produce(client, "t", first, first + 5)
            client.delete_before("t", 0, 10)
        backup(n, place / "b")
        delete(n, "t")
        restore(n, place / "early", "--beside")
        restore(n, place / "b", "--beside", "--topic", "t", "--accept", "loses-records")
        assert n.consume("t") == lines("rec", 0, 5) + lines("rec", 10, 15)


def test_an_older_catalogue_does_not_replace_the_saved_one() -> None:
    with Place() as place:
        with node.Node(*OFF) as n:
            n.produce("t", ["first"])
            snapshot(n, place / "disk")
            admin = KafkaAdminClient(bootstrap_servers=n.kafka)
            admin.create_partitions({"t": NewPartitions(2)})
            admin.close()
            n.produce("t", ["second"], "-p", "1")
            backup(n, place / "b")
            roll_back(n, place / "disk")
            assert backup(n, place / "b", check=False).returncode == 1
        assert sorted(restored(place / "b/successor-0", ["t"])[0]) == ["first", "second"]


def test_a_cut_that_the_audit_log_lacks_is_kept() -> None:
    """As on a full disk, which is the usual reason for a cut."""
    with Place() as place, node.Node(*OFF) as n:
        n.produce("t", lines("rec", 0, 10))
        backup(n, place / "b")
        cut(n, "t", "end")
        log = next(p for p in pathlib.Path(n.data, "audit").iterdir() if b"topic.cut" in p.read_bytes())
        text = log.read_bytes()
        os.truncate(log, text.rindex(b"\n", 0, text.index(b"topic.cut")) + 1)
        backup(n, place / "b")
        assert any(b"rec-009" in f.read_bytes() for f in pathlib.Path(place / "b").rglob("*.batches"))


@suite("soak")
def test_a_damaged_log_of_offsets_does_not_rewind_the_saved_ones() -> None:
    with Place() as place, node.Node(*OFF) as n:
        n.produce("t", lines("rec", 0, 10))
        with Client(n) as client:
            for group, offset in ("g", 1), ("victim", 2), ("g", 9):
                client.commit(group, "t", 0, offset)
        backup(n, place / "b")
        groups = json_of(place / "b")["groups"]
        damage(n, "victim")
        n.produce("t", ["new"])
        done = backup(n, place / "b", check=False)
        assert done.returncode != 0 and "1 new records" in done.stdout, done
        assert json_of(place / "b")["groups"] == groups | {"checked_ms": ANY}


def test_saving_again_keeps_the_old_files_until_it_has_as_much() -> None:
    """An undone cut makes a run save the partition again. It meets damage, and is killed after a checkpoint."""
    with Store() as store, node.Node(*OFF) as n:
        create_on(n, 1, "t")
        with Client(n) as client:
            for first in 0, 5, 10:
                produce(client, "t", first, first + 5)
        backup(n, WHERE, env=store.env)
        cut(n, "t", "5")
        backup(n, WHERE, env=store.env)
        delete(n, "t")
        restore(n, WHERE, "--beside", "--with-cut", env=store.env)
        node.wait(lambda: len(list(pathlib.Path(n.data, "topics").glob("*/*.log"))) == 1)
        damage(n, "rec-007")

        def interrupt(request: Handler) -> None:
            if request.command == "PUT" and "/audit/" in request.path:  # a checkpoint is then due after the first file of records
                time.sleep(CHECKPOINT_S)
            if request.command == "PUT" and request.path.endswith(".batches") and b"rec-000" not in request.body:
                killed.kill()
        store.before = interrupt
        killed = subprocess.Popen([node.BINARY, "backup", WHERE, "--data", n.data], env={**os.environ, **store.env})
        assert killed.wait(120) < 0
        store.before = lambda request: None
        assert backup(n, WHERE, env=store.env, check=False).returncode == 1
        writ("topic", "repair", "t", "0", "--from", WHERE, "--data", n.data, env=store.env)
        assert n.consume("t") == lines("rec", 0, 15)
        backup(n, WHERE, "--forget-deleted", env=store.env)
        assert "15 records" in writ("backup", WHERE, "--verify", env=store.env).stdout


if __name__ == "__main__":
    node.main(sys.modules[__name__])
