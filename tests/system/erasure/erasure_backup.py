"""Erased records leave a backup at its next run, and no restore brings them back."""
import json
import pathlib
import re
import shutil
import sys
import time

from backup.backup_bucket import Store
from kafka import KafkaProducer
from suites import suite
from support.backups import Place, backup, restore, writ
from support.link_node import LinkNode
from support.marker_search import count_in, files_with
from support.object_stores import SmallStore

import node

CASE_DEFAULTS = suite("gate")
MARKER = "gone-4711"
ON = ("--governance", "on")
SUBJECT = {"index": ["/id"], "personal": {"mode": "label", "fields": ["/mail"], "subject": "/id"}}
ACCEPT = ("--accept", "loses-records")


def make(n, name, **more):
    n.make_topic(name, value={"format": "json", "schema": {"type": "object"}}, **more)


def send(n, topic, *people, key=None):
    """One compressed batch. The person `ada` carries the marker."""
    lines = [f"{key or who}|" + json.dumps({"id": who, "mail": (MARKER if who == "ada" else f"kept-{who}") + "x" * 100}) for who in people]
    n.produce(topic, lines, "-K", "|", "-z", "gzip", "-X", "linger.ms=200")


def people(n, topic):
    return [(int(line.split(" ", 1)[0]), json.loads(line.split(" ", 1)[1])["id"]) for line in n.records(topic, "%o %s")]


def erase_ada(n):
    n.command("erase", "--subject", "ada", "--reference", "DSR-1", *ACCEPT)


def chunks(where):
    return {str(p) for p in pathlib.Path(where).rglob("*.batches")}


def test_a_run_repairs_the_list_of_erasures():
    with Place() as place, LinkNode(*ON) as n:
        make(n, "shop.people", **SUBJECT)
        send(n, "shop.people", "ada")
        erase_ada(n)
        backup(n, place / "b")
        file = pathlib.Path(place / "b/erasures.json")
        intact, inode = file.read_bytes(), file.stat().st_ino
        backup(n, place / "b")
        assert file.stat().st_ino == inode
        for damaged in intact[:-9], intact.replace(b"DSR-1", b"DSR-3"):
            file.write_bytes(damaged)
            backup(n, place / "b")
            assert file.read_bytes() == intact


def test_a_run_reaches_what_only_the_backup_has():
    """Records that were cut, a deleted topic, a key's earlier value, and the files of a killed run."""
    with Place() as place, LinkNode(*ON) as n:
        for name in "live", "cut", "part", "deleted", "untouched":
            make(n, f"shop.{name}", **SUBJECT)
        make(n, "shop.keyed", retention={"cleanup": "compact"}, **SUBJECT)
        make(n, "shop.other")
        for name in "live", "cut", "part", "deleted":
            send(n, f"shop.{name}", "bob", "ada", "cy")
        send(n, "shop.untouched", "bob")
        send(n, "shop.keyed", "nobody", key="k")
        send(n, "shop.keyed", "ada", key="k")
        send(n, "shop.keyed", "bob")
        backup(n, place / "b")
        n.command("topic", "cut", "shop.cut", "--partition", "0", "--before", "3", *ACCEPT)
        n.command("topic", "cut", "shop.part", "--partition", "0", "--before", "2", *ACCEPT)  # its file is then listed twice
        n.command("delete", "topic", "shop.deleted", "--now", *ACCEPT)
        backup(n, place / "b")
        stray = next(name for name in chunks(place / "b") if "shop.live" in name)
        shutil.copy(stray, stray + ".part")
        assert len(files_with(MARKER, place / "b")) == 6
        untouched = {name for name in chunks(place / "b") if "shop.untouched" in name}

        erase_ada(n)
        assert "Removed from the backup: 6 erased records" in backup(n, place / "b").stderr
        assert files_with(MARKER, place / "b") == [] and untouched <= chunks(place / "b")
        assert "erased" not in backup(n, place / "b").stderr
        assert "Whole" in writ("backup", place / "b", "--verify").stdout
        with LinkNode(*ON) as new:
            restore(new, place / "b", "--with-cut")
            for name in "live", "cut", "part", "deleted":
                assert people(new, f"shop.{name}") == [(0, "bob"), (2, "cy")], name
            assert people(new, "shop.keyed") == [(2, "bob")]
            assert files_with(MARKER, new.data) == []
            assert "DSR-1" in new.command("erase", "list").stdout


def test_an_older_backup_brings_nothing_back():
    with Place() as place, LinkNode(*ON) as n:
        make(n, "shop.people")  # the backup's contract names no subject yet
        make(n, "shop.secrets")
        send(n, "shop.people", "ada", "bob")
        send(n, "shop.people", "cy", "ada")
        send(n, "shop.secrets", "bob")
        send(n, "shop.secrets", "ada")
        backup(n, place / "old")
        make(n, "shop.people", **SUBJECT)
        make(n, "shop.deleted", **SUBJECT)
        send(n, "shop.deleted", "ada", "bob")
        backup(n, place / "marked")
        n.command("delete", "topic", "shop.deleted", "--now", *ACCEPT)  # so the erasure does not name it
        n.command("topic", "cut", "shop.people", "--partition", "0", "--before", "2", *ACCEPT)  # no search finds offset 0
        erase_ada(n)
        n.command("erase", "shop.secrets", "--partition", "0", "--offsets", "1", *ACCEPT)
        send(n, "shop.people", "ada")  # she returns
        backup(n, place / "new")
        listed = place / "new/erasures.json"
        assert "ada" not in re.sub("[0-9A-Za-z_-]{22,}", "", pathlib.Path(listed).read_text())  # random hex or base64 can spell it

        def check(restored):
            assert people(restored, "shop.people") == [(1, "bob"), (2, "cy")]
            assert people(restored, "shop.secrets") == [(0, "bob")]

        with LinkNode(*ON) as new:
            for number, name in enumerate(("old", "new"), 1):
                shutil.copytree(place / name, place / f"job/successor-{number}")
            shutil.copytree(place / "old", place / "job", dirs_exist_ok=True)
            for name in "job/successor-0", "job/successor-1":
                assert "the records of 2 erasures" in restore(new, place / name, "--dry-run").stdout
            assert "Left out: 3 erased records" in restore(new, place / "old", "--erasures", listed).stderr
            check(new)
            assert files_with(MARKER, new.data) == []
            # The last batch is empty here, which is no sign of other records.
            assert "Left as it is" not in restore(new, place / "old", "--beside").stderr
            for name in "shop.people", "shop.secrets":  # the restored cluster has kept the list
                new.command("delete", "topic", name, "--now", *ACCEPT)
            restore(new, place / "old", "--beside")
            check(new)
        with LinkNode(*ON) as new:
            assert "--erasures" in restore(new, place / "marked").stderr
            assert len(people(new, "shop.people")) == 4
            restore(new, place / "marked", "--beside", "--erasures", listed)
            new.command("erase", "status", "--wait")
            check(new)
            assert people(new, "shop.deleted") == [(1, "bob")]
            assert files_with(MARKER, new.data) == []
        with LinkNode(*ON) as new:
            restore(new, place / "new", "--erasures", listed)
            assert people(new, "shop.people") == [(2, "cy"), (4, "ada")]
            assert "stay in the old backup" in backup(new, place / "marked", check=False).stderr
            assert "not applied to the successors" in writ("backup", place / "marked", "--erasures", listed).stderr
            said = backup(new, place / "marked", check=False).stderr
            assert "successor-1" in said and "stay in the old backup" not in said, said

        before = writ("backup", place / "old", "--verify").stdout.split("as of")[1]
        assert "Applied 2 erasures" in writ("backup", place / "old", "--erasures", listed).stdout
        assert files_with(MARKER, place / "old") == []
        assert writ("backup", place / "old", "--verify").stdout.split("as of")[1] == before
        with Store() as store:
            store.objects[store.base + "new/erasures.json"] = pathlib.Path(listed).read_bytes()
            assert "Applied 2" in writ("backup", place / "old", "--erasures", "s3://bucket/new/erasures.json", env=store.env).stdout
            too_long = writ("backup", place / "old", "--erasures", "s3://bucket/new/" + "x" * 600, env=store.env, check=False)
            assert too_long.returncode == 2 and "at most 511 bytes" in too_long.stderr, too_long
        for encoding in "utf-8-sig", "utf-16":
            pathlib.Path(place / "saved.json").write_text(pathlib.Path(listed).read_text(), encoding=encoding)
            assert "Applied 2 erasures" in writ("backup", place / "old", "--erasures", place / "saved.json").stdout
        assert writ("backup", place / "old", "--erasures", place / "old/manifest.json", check=False).returncode == 1
        assert writ("backup", place / "typo", "--erasures", listed, check=False).returncode == 1
        assert not pathlib.Path(place / "typo").exists()


@suite("soak")
def test_long_a_restored_topic_takes_over_no_erased_records():
    """No run comes between the erasures and the restore, which gives the topics new IDs."""
    names = "shop.searched", "shop.cut", "shop.deleted", "shop.offsets"
    with Place() as place, LinkNode(*ON) as n:
        for name in names:
            make(n, name, **({} if name == "shop.offsets" else SUBJECT))
            send(n, name, "bob", "ada", "cy")
        backup(n, place / "b")
        n.command("topic", "cut", "shop.cut", "--partition", "0", "--before", "2", *ACCEPT)
        n.command("delete", "topic", "shop.deleted", "--now", *ACCEPT)
        erase_ada(n)
        n.command("erase", "shop.offsets", "--partition", "0", "--offsets", "1", *ACCEPT)
        for name in "shop.searched", "shop.cut", "shop.offsets":
            n.command("delete", "topic", name, "--now", *ACCEPT)
        restore(n, place / "b", "--beside")
        n.produce("shop.deleted", [json.dumps({"id": "ada", "mail": "she returns"})])
        assert "Removed from the backup: 4 erased records" in backup(n, place / "b").stderr
        assert files_with(MARKER, place / "b") == []
        for name in names:
            n.command("delete", "topic", name, "--now", *ACCEPT)
        restore(n, place / "b", "--beside")
        for name in names:
            assert people(n, name) == [(0, "bob"), (2, "cy")] + [(3, "ada")] * (name == "shop.deleted"), name


@suite("soak")
def test_long_an_offset_and_timestamp_that_were_used_again():
    def send_dated(*names):
        producer = KafkaProducer(bootstrap_servers=n.kafka, acks="all", retries=100, api_version=(2, 1))
        for who in names:
            producer.send("shop.people", json.dumps({"id": who, "mail": MARKER if who == "ada" else who}).encode(), timestamp_ms=time_ms).get(120)
        producer.close()

    def go_back(where):
        n.command("delete", "topic", "shop.people", "--now", *ACCEPT)
        restore(n, place / where, "--beside")

    time_ms = int(time.time() * 1000)
    with Place() as place, LinkNode(*ON) as n:
        make(n, "shop.people", **SUBJECT)
        send_dated("ada")
        backup(n, place / "early")
        send_dated("bob", "cy")
        backup(n, place / "late")
        go_back("early")
        send_dated("ada", "dee")
        erase_ada(n)
        backup(n, place / "new")
        writ("backup", place / "late", "--erasures", place / "new/erasures.json")
        assert files_with(MARKER, place / "late") == []
        go_back("late")
        assert people(n, "shop.people") == [(1, "bob"), (2, "cy")]


@suite("soak")
def test_long_an_earlier_topic_of_the_name():
    with Place() as place, LinkNode(*ON) as n:
        for name in "shop.people", "shop.other":
            make(n, name, **SUBJECT)
            send(n, name, "ada", "bob")
        backup(n, place / "b")
        shutil.copytree(place / "b", place / "old")
        n.command("delete", "topic", "shop.people", "--now", *ACCEPT)
        make(n, "shop.people", **SUBJECT)
        n.command("erase", "--subject", "ada", "--topic", "shop.people", "--reference", "DSR-1", *ACCEPT)
        backup(n, place / "b")  # it keeps the old topic
        assert ["shop.other" in str(path) for path in files_with(MARKER, place / "b")] == [True]
        n.command("delete", "topic", "shop.people", "--now", *ACCEPT)
        restore(n, place / "old", "--beside")
        assert people(n, "shop.people") == [(1, "bob")]
        assert people(n, "shop.other") == [(0, "ada"), (1, "bob")]


def test_a_repair_spares_later_records():
    with Place() as place, LinkNode(*ON) as n:
        make(n, "shop.people", **SUBJECT)
        make(n, "shop.later")
        erase_ada(n)
        backup(n, place / "b")
        make(n, "shop.later", **SUBJECT)
        send(n, "shop.later", "ada")
        backup(n, place / "b")
        n.command("delete", "topic", "shop.later", "--now", *ACCEPT)
        backup(n, place / "b", "--repair")
        writ("backup", place / "b", "--erasures", place / "b/erasures.json")
        assert files_with(MARKER, place / "b")


@suite("soak")
def test_long_a_range_that_the_cluster_has_skipped():
    with Place() as place, LinkNode(*ON, "--set", "scrub-rate=0") as n:
        make(n, "shop.people", **SUBJECT)
        for who in "bob", "ada", "cy":
            n.produce("shop.people", [json.dumps({"id": who, "mail": MARKER if who == "ada" else who})])
        backup(n, place / "b")
        node.wait(lambda: n.metric("writ_journal_used_bytes") == 0)
        path = pathlib.Path(next(p for p in files_with(MARKER, n.data) if p.endswith(".log")))
        with path.open("r+b") as f:
            f.seek(path.read_bytes().index(MARKER.encode()))
            f.write(b"X")
        n.command("scrub", code=1)
        n.command("topic", "skip", "shop.people", "0", "--offsets", "1-1", *ACCEPT)
        erase_ada(n)
        backup(n, place / "b", check=False)
        assert files_with(MARKER, place / "b") == []


def test_a_damaged_file_is_saved_again_without_erased_records():
    with Place() as place, LinkNode(*ON) as n:
        make(n, "shop.people", **SUBJECT)
        send(n, "shop.people", "bob", "ada")
        backup(n, place / "b")
        with open(*chunks(place / "b"), "ab") as f:
            f.write(b"!")
        erase_ada(n)
        assert "larger than the manifest says" in backup(n, place / "b").stderr
        assert files_with(MARKER, place / "b") == []


def test_a_bucket():
    with SmallStore() as store, LinkNode(*ON) as n:
        make(n, "shop.people", **SUBJECT)
        send(n, "shop.people", "bob", "ada")
        backup(n, store.settings["tier-store"], env=store.env)
        saved = next(name for name in store.sizes() if name.endswith(".batches"))
        store.write("topics/shop.people/stray.batches", store.read(saved))
        assert count_in(store.read(saved), MARKER) == 1
        unnamed = store.read(saved)
        erase_ada(n)
        backup(n, store.settings["tier-store"], env=store.env)
        assert not any(count_in(store.read(name), MARKER) for name in store.sizes())

        store.write("topics/shop.people/stray.batches", unnamed)
        erase_ada(n)
        store.server.denied = {"list"}
        assert "once with --repair" in backup(n, store.settings["tier-store"], env=store.env).stderr
        store.server.denied = set()
        backup(n, store.settings["tier-store"], "--repair", env=store.env)
        assert not any(count_in(store.read(name), MARKER) for name in store.sizes())


if __name__ == "__main__":
    node.main(sys.modules[__name__])
