"""A backup keeps the records that its cluster has lost, and goes on saving the others."""
import os
import pathlib
import re
import shutil
import signal
import subprocess
import sys
import time
from typing import Any

from kafka import KafkaAdminClient
from kafka.admin import NewTopic
from storage.damage import segment_with
from suites import suite
from support.backup_shop import delete, metric, run
from support.backups import Place, backup, json_of, restore, writ
from support.raw_client import Client, Transactions
from support.three_nodes import Cluster

import node
from backup.backup_bucket import WHERE, Handler, Store
from backup.backup_damage import damage, files
from backup.backup_transactions import position

CASE_DEFAULTS = suite("gate")
OFF = ("--governance", "off", "--set", "groups-partitions=1")
TOPIC = 2  # Kafka's type of resource


def lines(word: str, first: int, end: int) -> list[str]:
    return [f"{word}-{i:03d}" for i in range(first, end)]


def restored(where: str, topics: list[str]) -> list[list[str]]:
    with node.Node(*OFF) as n:
        restore(n, where)
        return [n.consume(topic) for topic in topics]


def snapshot(n: node.Node, to: str) -> None:
    os.kill(n.pid(), signal.SIGSTOP)
    try:
        subprocess.run(["cp", "-a", "--sparse=always", n.data, to], check=True)
    finally:
        os.kill(n.pid(), signal.SIGCONT)


def roll_back(n: node.Node, to: str) -> None:
    data = n.data
    n.kill()
    shutil.rmtree(data)
    shutil.move(to, data)
    n.start()


def lose_volume(c: Any, number: int) -> None:
    for step in "kill", "wipe", "start":
        c.call(step, str(number))


def elect(c: Any, topic: str) -> None:
    guards = "--accept", "prevents-refill", "--accept", "loses-records"
    node.wait(lambda: c.writ("topic", "elect", topic, "0", "--unclean", *guards, check=False).returncode == 0)


def create_on(c: Any, number: int, *topics: str) -> None:
    admin = KafkaAdminClient(bootstrap_servers=c.kafka.split(","))
    admin.create_topics([NewTopic(topic, -1, -1, replica_assignments={0: [number]}) for topic in topics])
    admin.close()


def test_an_unclean_election_begins_a_second_history() -> None:
    """The new histories are longer than the saved ones, as long, shorter, and already deleted up to the saved end."""
    new = {"longer": 15, "equal": 10, "shorter": 5, "passed": 15}
    topics = [*new, "spared"]
    with Place() as place:
        with Cluster(*OFF, "--set", "group-initial-rebalance-delay=0s") as c:
            create_on(c, 3, *new)
            create_on(c, 1, "spared")
            for topic in topics:
                c.produce(topic, lines("old", 0, 10))
            c.kcat("-G", "g", "-e", "-q", "-X", "auto.offset.reset=earliest", "longer")
            backup(c, place / "b")
            lose_volume(c, 3)
            for topic, count in new.items():
                elect(c, topic)
                c.produce(topic, lines("new", 0, count))
            c.writ("topic", "cut", "passed", "--before", "12", "--accept", "loses-records")
            for end in 11, 12:
                c.produce("spared", lines("old", end - 1, end))
                done = backup(c, place / "b", check=False)
                assert done.returncode == 1 and "the history of 4 partitions" in done.stderr, done
            assert "history 1 has offsets 0-9, history 2 has offsets 0-14" in writ("backup", place / "b", "--verify").stderr
            shutil.copytree(place / "b", place / "both")
            backup(c, place / "b", "--forget-lost")
            assert not any(b"old-" in f.read_bytes() for f in pathlib.Path(place / "b/topics/longer").rglob("*.batches"))
            assert "history" not in writ("backup", place / "b", "--verify").stderr
        latest = [lines("new", 0, 15), lines("new", 0, 10), lines("new", 0, 5), lines("new", 12, 15)]
        for words, records, offset in ((), [lines("old", 0, 10)] * 4, 10), (("--history", "latest"), latest, 0):
            with node.Node(*OFF) as n:
                restore(n, place / "both", *words)
                found = [n.consume(topic) for topic in topics], position(n, "g")
                assert found == ([*records, lines("old", 0, 12)], offset), found


def test_an_older_disk_and_a_killed_run_mix_nothing() -> None:
    """Nothing records this change. The backup is in a bucket, and the topics have transactions, keys and a group."""
    with Place() as place, Store() as store:
        with node.Node(*OFF) as n:
            with Client(n) as client:
                n.produce("keyed", ["a:first"], "-K:")
                client.configure(TOPIC, "keyed", "cleanup.policy", "compact")
                n.produce("paid", ["first"])
                payer = Transactions(client, "payer")
                backup(n, WHERE, env=store.env)  # the first run changes the catalogue, by registering its location
                snapshot(n, place / "disk")
                n.produce("keyed", ["a:old"], "-K:")
                payer.produce("paid", b"old")
                payer.offset("g", "paid", 1)
                payer.end()
                node.wait(lambda: n.consume("paid") == ["first", "old"])
                backup(n, WHERE, env=store.env)
            roll_back(n, place / "disk")
            with Client(n) as client:
                n.produce("keyed", ["b:new", "c:new"], "-K:")
                payer = Transactions(client, "payer")
                for value, commit in (b"aborted", False), (b"new", True):
                    payer.produce("paid", value)
                    payer.offset("g", "paid", 4)
                    payer.end(commit)
            with subprocess.Popen([node.BINARY, "backup", WHERE, "--data", n.data], env={**os.environ, **store.env},
                                  stderr=subprocess.DEVNULL) as killed:
                def kill(request: Handler) -> tuple[int, str] | None:
                    if request.command != "PUT" or not request.path.endswith("manifest.json"):
                        return None
                    killed.kill()
                    return 500, "InternalError"
                store.before = kill
            assert killed.returncode == -signal.SIGKILL
            store.before = lambda request: None
            writ("backup", WHERE, "--verify", env=store.env)
            done = backup(n, WHERE, env=store.env, check=False)
            assert done.returncode == 1 and "the history of 2 partitions" in done.stderr, done
        for history, keyed, paid, offset in ("1", ["old"], "old", 1), ("2", ["new", "new"], "new", 4):
            with node.Node(*OFF) as n:
                restore(n, WHERE, "--history", history, env=store.env)
                found = n.consume("keyed")[-len(keyed):], n.consume("paid"), position(n, "g")
                assert found == (keyed, ["first", paid], offset), found


def test_a_refill_resumes_the_old_history() -> None:
    with Place() as place, node.Node(*OFF) as n:
        backup(n, place / "b")  # registers the location, which changes the catalogue
        n.produce("t", lines("old", 0, 5))
        snapshot(n, place / "disk")
        n.produce("t", lines("old", 5, 10))
        backup(n, place / "b")
        roll_back(n, place / "disk")
        assert "history 2 has offsets 0-4" in backup(n, place / "b", check=False).stderr
        restore(n, place / "b", "--beside")
        n.produce("t", ["new"])
        assert "1 new records" in backup(n, place / "b").stdout
        assert "11 records" in writ("backup", place / "b", "--verify").stdout


def test_a_restored_cluster_is_saved_beside_the_old_one() -> None:
    with Place() as place:
        with node.Node(*OFF) as a:
            a.produce("t", ["old"])
            backup(a, place / "b")
        manifest = json_of(place / "b")
        with node.Node(*OFF) as b:
            assert "another cluster" in backup(b, place / "b", check=False).stderr and not os.path.exists(place / "b/successor-1")
            restore(b, place / "b")
            assert metric(b, "writ_backup_age_seconds") >= 0
            for value in "new", "newer":
                b.produce("t", [value])
                done = backup(b, place / "b", "--forget-deleted", "--forget-lost", check=False)
                assert done.returncode == 1 and f"has saved to {place / 'b/successor-1'}" in done.stderr, done
            assert len(b.http("GET", "/v1/audit?action=backup.complete")[1]["items"]) == 1  # so the age grows
            assert "no new records" in backup(b, place / "b/successor-1").stdout
        assert json_of(place / "b") == manifest and "successor-1" in writ("backup", place / "b", "--verify").stderr
        assert restored(place / "b/successor-1", ["t"]) == [["old", "new", "newer"]]


def overwrite(n: node.Node, old: str, new: str) -> None:
    """Restarts the node, because a batch that was just written is not verified."""
    data = n.data
    n.call("term", "1")
    path, at = segment_with(data, old)
    with path.open("r+b") as f:
        f.seek(at)
        f.write(new.encode())
    n.start()


def test_a_run_continues_behind_damaged_records() -> None:
    with Place() as place:
        with node.Node(*OFF) as n:
            n.produce("t", lines("rec", 0, 5))
            backup(n, place / "b")
            for first in 5, 10, 15:
                n.produce("t", lines("rec", first, first + 5), "-X", "linger.ms=500")
            overwrite(n, "rec-004", "bad-004")  # the backup has this one
            overwrite(n, "rec-012", "bad-012")
            for _ in range(2):
                done = backup(n, place / "b", check=False)
                assert done.returncode == 1 and done.stderr.count("Not saved") == 1 and "t/0, offsets 10-14" in done.stderr, done
            assert "offsets 10-14" in writ("backup", place / "b", "--verify").stderr
            shutil.copytree(place / "b", place / "gap")
            overwrite(n, "bad-012", "rec-012")
            assert "5 new records" in backup(n, place / "b").stdout
        assert restored(place / "gap", ["t"]) == [lines("rec", 0, 10) + lines("rec", 15, 20)]
        assert "20 records" in writ("backup", place / "b", "--verify").stdout


def cut(n: node.Node, topic: str, before: str) -> None:
    run(n, "topic", "cut", topic, "--before", before, "--accept", "loses-records")
    node.wait(lambda: n.consume(topic)[:1] == ([] if before == "end" else [f"rec-{before:0>3}"]))


def test_records_that_were_cut_can_be_restored() -> None:
    """One cut ends within a batch; the other also takes records that no run has saved."""
    with Place() as place, node.Node(*OFF) as n:
        for topic in "within", "beyond":
            n.produce(topic, lines("rec", 0, 10))
        backup(n, place / "b")
        n.produce("beyond", lines("rec", 10, 15))
        cut(n, "within", "4")
        cut(n, "beyond", "end")
        backup(n, place / "b", "--topic", "within")
        assert "kept here: beyond/0, offsets 0-9" in backup(n, place / "b").stderr
        for topic in "within", "beyond":
            n.produce(topic, lines("rec", 15, 20))
        backup(n, place / "b")
        assert restored(place / "b", ["within", "beyond"]) == [lines("rec", 4, 10) + lines("rec", 15, 20), lines("rec", 15, 20)]
        done = restore(n, place / "b", "--beside", "--with-cut", check=False)
        assert done.returncode == 1 and "delete the topic" in done.stderr, done
        delete(n, "within", "beyond")
        assert "with 11 new records" in restore(n, place / "b", "--beside", "--topic", "within").stdout
        delete(n, "within")
        backup(n, place / "b")
        restore(n, place / "b", "--beside", "--with-cut")
        assert n.consume("within") == n.consume("beyond") == lines("rec", 0, 10) + lines("rec", 15, 20)
        assert "kept here" not in backup(n, place / "b").stderr
        assert "30 records" in writ("backup", place / "b", "--verify").stdout


@suite("soak")
def test_cut_records_that_an_older_backup_has_returned_can_be_restored() -> None:
    with Place() as place, node.Node(*OFF) as n:
        n.produce("t", lines("rec", 0, 4))
        n.produce("t", lines("rec", 4, 10))
        backup(n, place / "old")
        cut(n, "t", "6")
        backup(n, place / "new")
        for source in "old", "new":
            delete(n, "t")
            restore(n, place / source, "--beside")
            assert n.consume("t") == lines("rec", 0, 10)
            backup(n, place / "new")


@suite("soak")
def test_cut_records_that_a_failed_run_has_missed_can_be_restored() -> None:
    with Place() as place:
        with node.Node(*OFF) as n:
            for first in 0, 5, 10:
                n.produce("t", lines("rec", first, first + 5), "-X", "linger.ms=200")
            backup(n, place / "old")
            cut(n, "t", "6")
            backup(n, place / "new")
            former, _ = segment_with(n.data, "rec-007")
            run(n, "delete", "topic", "t", "--now", "--accept", "loses-records")
            node.wait(lambda: not former.exists())
            restore(n, place / "old", "--beside")
            n.kill()
            n.start()  # writes a checkpoint, so that the journal has no copy
            overwrite(n, "rec-007", "bad-007")
            done = backup(n, place / "new", check=False)
            assert done.returncode == 1 and "must be saved anew" in done.stderr, done
            overwrite(n, "bad-007", "rec-007")
            assert "15 new records" in backup(n, place / "new").stdout
            assert '"restored"' not in pathlib.Path(place / "new", "manifest.json").read_text()
        assert restored(place / "new", ["t"]) == [lines("rec", 0, 15)]


@suite("soak")
def test_cut_records_that_have_returned_are_not_reported_as_cut() -> None:
    with Place() as place, node.Node(*OFF) as n:
        n.produce("t", lines("rec", 0, 10))
        backup(n, place / "all")
        for before, where in ("3", "part"), ("6", "all"):
            cut(n, "t", before)
            backup(n, place / where)
        delete(n, "t")
        restore(n, place / "part", "--beside")
        assert "kept here: t/0, offsets 0-2." in backup(n, place / "all").stderr


@suite("soak")
def test_cut_records_that_cannot_be_compared_do_not_stop_later_runs() -> None:
    """One topic has only cut records, and one returns with records that its backup never had. The third is no restore."""
    with Place() as place, node.Node(*OFF) as n, Client(n) as client:
        def produce(topic: str, word: str, first: int, end: int) -> None:
            client.produce(topic, 0, [(None, line.encode()) for line in lines(word, first, end)])

        create_on(n, 1, "emptied", "gap", "other")
        for topic in "emptied", "gap", "other":
            produce(topic, "rec", 0, 3)
        backup(n, place / "b")
        produce("gap", "rec", 3, 10)
        cut(n, "gap", "4")
        backup(n, place / "between")
        for topic, before in ("emptied", "end"), ("gap", "6"), ("other", "end"):
            cut(n, topic, before)
        backup(n, place / "b")
        delete(n, "emptied", "gap", "other")
        restore(n, place / "b", "--beside", "--topic", "emptied")
        restore(n, place / "between", "--beside", "--topic", "gap")
        create_on(n, 1, "other")
        produce("other", "new", 0, 3)
        cut(n, "other", "end")
        produce("emptied", "rec", 3, 5)
        for _ in range(2):
            done = backup(n, place / "b")
            assert re.findall(r"kept here: (\w+)@", done.stderr) == ["other"], done
        delete(n, "emptied", "gap")
        restore(n, place / "b", "--beside", "--topic", "emptied", "--topic", "gap", "--with-cut")
        found = n.consume("emptied"), n.consume("gap")
        assert found == (lines("rec", 0, 5), lines("rec", 0, 3) + lines("rec", 4, 10)), found


@suite("soak")
def test_cut_records_that_are_damaged_hide_no_others() -> None:
    with Place() as place, node.Node(*OFF) as n, Client(n) as client:
        create_on(n, 1, "kept", "forgotten")
        for topic in "kept", "forgotten":
            for first in range(0, 12, 3):
                client.produce(topic, 0, [(None, line.encode()) for line in lines("rec", first, first + 3)])
        backup(n, place / "b")
        for topic in "kept", "forgotten":
            for record in b"rec-003", b"rec-009":
                damage(files(place, f"topics/{topic}/*/0/*")[0], record)
            cut(n, topic, "4")

        done = backup(n, place / "b", "--topic", "kept", "--repair", check=False)
        assert done.returncode == 1, done
        delete(n, "kept")
        done = restore(n, place / "b", "--beside", "--topic", "kept", "--with-cut", "--skip-damaged", check=False)
        assert n.consume("kept") == lines("rec", 0, 3) + lines("rec", 4, 12)
        assert done.returncode == 1 and "1 offsets between 3 and 5" in done.stderr, done

        done = backup(n, place / "b", "--topic", "forgotten", "--forget-deleted", check=False)
        assert done.returncode == 1 and "Not saved: kept/0" in done.stderr and "Not saved: forgotten" not in done.stderr, done
        assert b"rec-000" not in pathlib.Path(files(place, "topics/forgotten/*/0/*")[0]).read_bytes()


def test_records_that_were_cut_leave_the_backup() -> None:
    topics = ["expired", "deleted", "forgotten"]
    with Place() as place, node.Node(*OFF) as n, Client(n) as client:
        def kept(*words: str) -> list[str]:
            backup(n, place / "b", *words)
            return [topic for topic in topics if os.path.exists(place / f"b/topics/{topic}")]

        create_on(n, 1, *topics)
        for topic in topics:
            client.produce(topic, 0, [(None, b"of yesterday")], int(time.time() - 86400) * 1000)
        assert kept() == topics
        for topic in topics:
            cut(n, topic, "end")
        assert kept() == topics
        client.configure(TOPIC, "expired", "retention.ms", "3600000")
        n.produce("deleted", ["of today"])
        client.delete_before("deleted", 0, 2)
        assert kept() == ["forgotten"]
        assert kept("--forget-deleted") == []


if __name__ == "__main__":
    node.main(sys.modules[__name__])
