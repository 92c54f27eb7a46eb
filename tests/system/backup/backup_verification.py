"""A run that exits with 0 leaves a backup that can be restored, with the same pseudonyms."""
import pathlib
import random
import sys

from masks.personal_readers import read
from masks.personal_shown import fill
from storage.disk import metric
from suites import suite
from support.backups import Place, backup, restore, writ
from support.link_node import LinkNode
from support.object_stores import DirectoryStore, SmallStore, Store

import node
from backup.backup_damage import damage, delete, files

CASE_DEFAULTS = suite("gate")


def flip(store: Store, part: str, seeded: random.Random) -> None:
    """Flips one bit in the first file with this in its name."""
    name = min(name for name in store.sizes() if part in name)
    data = bytearray(store.read(name))
    data[seeded.randrange(len(data))] ^= 1 << seeded.randrange(8)
    store.write(name, bytes(data))


def flipped_bits_lose_nothing(store: Store, env: dict[str, str]) -> None:
    seeded, where = random.Random(725), store.settings["tier-store"]
    with node.Node("--governance", "off") as n:
        n.produce("t", ["one", "two"])
        backup(n, where, env=env)
        for part in "manifest.json", "catalogue-", "groups-", "audit/", ".batches":
            flip(store, part, seeded)
        told = backup(n, where, env=env).stderr
        assert told.count("which is corrected") == 4 and ".batches is damaged" in told, told
        done = writ("backup", where, "--verify", env=env)
        assert " 2 records" in done.stdout and "Warning" not in done.stderr, done
    for part in "manifest.json", "catalogue-":
        flip(store, part, seeded)
    assert writ("backup", where, "--verify", env=env).stderr.count("has a damaged byte") == 2
    with node.Node("--governance", "off") as n:
        restore(n, where, env=env)
        assert n.consume("t") == ["one", "two"]


def test_flipped_bits_in_a_directory_lose_nothing() -> None:
    with DirectoryStore() as store:
        flipped_bits_lose_nothing(store, {})


def test_flipped_bits_in_a_bucket_lose_nothing() -> None:
    with SmallStore() as store:
        flipped_bits_lose_nothing(store, store.env)


def test_damage_that_cannot_be_repaired_is_reported_until_it_ends() -> None:
    def is_reported() -> bool:
        doctor, status = (writ(command, "--data", n.data, check=False).stdout for command in ("doctor", "status"))
        signs = {"backup.damaged" in doctor, "could not repair" in status, metric(n, "writ_backup_damaged") == 1}
        assert len(signs) == 1, (doctor, status)
        return signs.pop()

    with Place() as place, node.Node("--governance", "off") as n:
        n.produce("gone", ["only here"])
        for where in "other", "b":
            backup(n, place / where)
        delete(n, "gone")
        backup(n, place / "b")
        assert not is_reported()
        for pattern in "topics/gone/*/0/*", "deleted/*":
            file = pathlib.Path(files(place, pattern)[0])
            intact = file.read_bytes()
            file.write_bytes(intact[:-1])
            for _ in range(2):
                done = backup(n, place / "b", check=False)
                assert done.returncode == 1 and "Not saved: " in done.stderr and is_reported(), done
            backup(n, place / "other")
            assert is_reported()
            file.write_bytes(intact)
            backup(n, place / "b/")
            assert not is_reported()
        damage(place / "b/manifest.json")
        assert backup(n, place / "b", check=False).returncode == 1 and is_reported()
        backup(n, place / "new")
        assert not is_reported()


def test_a_restore_that_changes_pseudonyms_stops_at_a_guard() -> None:
    with LinkNode("--governance", "on") as old, LinkNode("--governance", "on") as new:
        pseudonym, place = fill(old), f"{old.base}/b"
        old.command("backup", place)
        old.command("restore", place, "--beside")
        for words in ("--dry-run",), ("--beside",), ():
            assert "--accept changes-pseudonyms" in new.command("restore", place, *words, code=1).stderr
        assert new.http("GET", "/v1/topics/shop.t")[0] == 404
        new.command("restore", place, "--accept", "changes-pseudonyms")
        new.command("restore", "--open")
        assert read(new, "shop.t")[0]["key"] != pseudonym


if __name__ == "__main__":
    node.main(sys.modules[__name__])
