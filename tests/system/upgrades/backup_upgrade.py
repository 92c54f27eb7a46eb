"""Backups that earlier releases wrote are continued and restored."""
import json
import pathlib
import subprocess
import sys

from backup.backup_kept import lines, restored, roll_back, snapshot
from suites import PREVIOUS, needs
from support.backup_shop import ORDERS, TEAM, WEB, apply
from support.backups import Place, backup, restore, writ
from support.raw_client import Client, Transactions
from support.release_commands import ACCEPT, node_of, run
from support.releases import MAIN, Upgraded, files_of

import node


@needs("0.2.0")
def test_a_backup_of_0_2_0_is_restored() -> None:
    program, tool = files_of("0.2.0")
    released = node.Node("--governance", "optional", env={"WRIT_BINARY": program})
    released.tool = tool
    with Place() as place:
        with released as old:
            apply(old, TEAM, WEB, ORDERS, {**ORDERS, "name": "shop.gone", "mode": "enforce"})
            old.produce("shop.orders", ["{}", "bad"])
            old.produce("shop.gone", ["{}"])
            old.produce("plain", ["one"])
            apply(old, {**ORDERS, "mode": "enforce"})
            subprocess.run([program, "backup", place / "b", "--data", old.data], check=True, capture_output=True)
            run("0.2.0", old, "delete", "topic", "shop.gone", *ACCEPT)
            subprocess.run([program, "backup", place / "b", "--data", old.data], check=True, capture_output=True)
        assert "not its contract" in writ("backup", place / "b", "--verify").stderr
        with node.Node("--governance", "on") as new:
            told = restore(new, place / "b").stderr
            assert "Assumed: governance: optional" in told and "not its contract" in told, told
            found = [new.consume(t) for t in ("shop.orders", "shop.orders.quarantine", "shop.gone", "plain")]
            assert found == [["{}"], ["bad"], ["{}"], ["one"]], found
            assert new.produce("shop.orders", ["bad"], check=False).returncode != 0
            new.produce("plain", ["two"])
            apply(new, ORDERS)  # the quarantine is recognised as one


@needs("0.2.0")
def test_deleted_topics_of_0_2_0_leave_governance_on() -> None:
    program, tool = files_of("0.2.0")
    released = node.Node("--governance", "on", env={"WRIT_BINARY": program})
    released.tool = tool
    with Place() as place:
        with released as old:
            apply(old, TEAM, WEB, ORDERS, {**ORDERS, "name": "shop.gone"})
            old.produce("shop.gone", ["{}", "bad"])
            subprocess.run([program, "backup", place / "b", "--data", old.data], check=True, capture_output=True)
            run("0.2.0", old, "delete", "topic", "shop.gone", *ACCEPT)
            subprocess.run([program, "backup", place / "b", "--data", old.data], check=True, capture_output=True)
        with node.Node("--governance", "on") as new:
            assert "Assumed: governance: on" in restore(new, place / "b").stderr
            assert [new.consume(t) for t in ("shop.gone", "shop.gone.quarantine")] == [["{}"], ["bad"]]
            assert new.produce("shop.gone", ["{}"], check=False).returncode != 0
            apply(new, {**ORDERS, "name": "shop.gone", "mode": "enforce", "retention": {"time": "forever"}, "key": {"partitioner": "any"}})
            new.produce("shop.gone", ["{}"])


def continue_backup_of(release: str) -> None:
    """The node had that release too, so neither it nor the backup has a record of histories."""
    program = files_of(release)[0]
    with Place() as place:
        with Upgraded(1, release, governance="off") as old:
            for topic in "lost", "intact":
                old.produce(topic, lines("old", 0, 5))
            old.kill()  # a new leader epoch
            old.start()
            with Client(old) as client:
                payer = Transactions(client, "payer")
                payer.produce("intact", b"aborted")
                payer.end(False)
                node.wait(lambda: old.kcat("-Q", "-t", "intact:0:-1").stdout.split()[-1] == "7")
            old.produce("intact", ["last"])
            snapshot(old, place / "disk")
            old.produce("lost", lines("old", 5, 10))
            subprocess.run([program, "backup", place / "b", "--data", old.data], check=True, capture_output=True)
            roll_back(old, place / "disk")
            for topic in "lost", "intact":
                old.produce(topic, lines("new", 5, 15))
            old.restart_all()
            done = backup(old, place / "b", check=False)
            assert done.returncode == 1 and "lost/0 has lost" in done.stderr and "intact/0" not in done.stderr, done
        writ("backup", place / "b", "--verify")
        assert restored(place / "b", ["lost", "intact"]) == [lines("old", 0, 10), [*lines("old", 0, 5), "last", *lines("new", 5, 15)]]


@needs("0.2.0")
def test_a_backup_of_0_2_0_is_continued() -> None:
    continue_backup_of("0.2.0")


@needs("0.3.0")
def test_a_backup_of_0_3_0_is_continued() -> None:
    continue_backup_of("0.3.0")


@needs("0.7.0")
def test_a_backup_of_0_7_0_survives_a_flipped_bit_and_gets_codes() -> None:
    def flip(pattern: str, mask: int) -> None:
        (file,) = pathlib.Path(place / "b").glob(pattern)
        data = bytearray(file.read_bytes())
        data[len(data) // 3] ^= mask
        file.write_bytes(data)

    with Place() as place, Upgraded(1, "0.7.0", governance="off") as c:
        c.produce("t", ["one"])
        run("0.7.0", c, "backup", place / "b")
        for mask in 0x04, 0xff:  # only a code corrects more than a bit
            for pattern in "manifest.json", "catalogue-*":
                flip(pattern, mask)
            assert "Whole" in writ("backup", place / "b", "--verify").stdout
            backup(c, place / "b")
            assert "Whole" in run("0.7.0", None, "backup", place / "b", "--verify").stdout


def restores_with_its_values(release: str) -> None:
    """Also from a backup of the restored cluster, and if the restore has changed the contract."""
    dated = {"type": "object", "properties": {"at": {"type": "string", "format": "date"}}}
    contract = {"kind": "Topic", "name": "shop.dated", "team": "shop", "value": {"format": "json", "schema": dated}, "retention": {"time": "30m"}}
    with Place() as place:
        pathlib.Path(place / "dated.json").write_text(json.dumps(contract), encoding="utf-8")
        with node_of(release) as old:
            apply(old, TEAM, WEB, contract)
            old.produce("shop.dated", ['{"at": "today"}'])
            run(release, old, "backup", place / "first")
        for source, words in ("first", []), ("again", []), ("first", ["--hold-retention"]):
            with node_of(MAIN) as n:
                assert "come back with this restore" in restore(n, place / source, *words).stderr
                applied = run(MAIN, n, "apply", "-f", place / "dated.json", *ACCEPT).stdout
                assert ("Nothing to change" in applied) == (not words), (release, source, applied)
                assert n.http("GET", "/v1/topics/shop.dated")[1]["document"]["access"] == "listed"
                n.produce("shop.dated", ['{"at": "tomorrow"}'])
                assert n.consume("shop.dated")[0] == '{"at": "today"}'
                if (source, words) == ("first", []):
                    backup(n, place / "again")


@needs("previous release")
def test_a_topic_of_the_previous_release_is_restored_with_its_values() -> None:
    restores_with_its_values(PREVIOUS)


@needs("0.2.0", "0.3.0", "0.4.0", "0.5.0", "0.6.0")
def test_topics_of_earlier_releases_are_restored_with_their_values() -> None:
    for release in "0.2.0", "0.3.0", "0.4.0", "0.5.0", "0.6.0":
        restores_with_its_values(release)


if __name__ == "__main__":
    node.main(sys.modules[__name__])
