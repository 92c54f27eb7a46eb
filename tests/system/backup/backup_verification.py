"""A run that exits with 0 leaves a backup that can be restored."""
import hashlib
import json
import os
import pathlib
import random
import sys

from suites import suite
from support.backups import Place, backup, json_of, restore, writ
from support.link_node import LinkNode
from support.object_stores import DirectoryStore, SmallStore, Store

import node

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
        signs = {"backup.damaged" in doctor, "could not repair" in status, n.metric("writ_backup_damaged") == 1}
        assert len(signs) == 1, (doctor, status)
        return signs.pop()

    with Place() as place, LinkNode("--governance", "off") as n:
        n.produce("gone", ["only here"])
        for where in "other", "b":
            backup(n, place / where)
        n.command("delete", "topic", "gone", "--now", "--accept", "loses-records")
        backup(n, place / "b")
        assert not is_reported()
        for pattern in "topics/gone/*/0/*", "deleted/*":
            (file,) = pathlib.Path(place / "b").glob(pattern)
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
        pathlib.Path(place / "b/manifest.json").write_bytes(b"")
        assert backup(n, place / "b", check=False).returncode == 1 and is_reported()
        backup(n, place / "new")
        assert not is_reported()


def test_a_damaged_audit_file_that_is_the_only_copy_stays() -> None:
    with Place() as place, node.Node("--governance", "off") as n:
        n.produce("t", ["one"])
        backup(n, place / "b")
        (file,) = pathlib.Path(place / "b").glob("audit/*")
        first, *later = file.read_bytes().splitlines(keepends=True)
        os.truncate(pathlib.Path(n.data, "audit/audit.log"), 0)
        file.write_bytes(b"!!" + first[2:] + b"".join(later))
        for _ in range(2):
            done = backup(n, place / "b", check=False)
            assert done.returncode == 1 and "put an intact copy there" in done.stderr and file.exists(), done

        manifest, tail = json_of(place / "b"), b"".join(later)
        damaged = manifest["audit"]["chunks"][0]
        intact = {"file": "audit/later.jsonl", "bytes": len(tail), "sha256": hashlib.sha256(tail).hexdigest()}
        manifest["audit"]["chunks"][:1] = [damaged | {"end": damaged["first"] + 1}, intact | {"first": damaged["first"] + 1, "end": damaged["end"]}]
        pathlib.Path(place / "b/audit/later.jsonl").write_bytes(tail)
        pathlib.Path(place / "b/manifest.json").write_text(json.dumps(manifest), encoding="utf-8")
        assert "its file was damaged" in backup(n, place / "b", "--repair", check=False).stderr
        assert b"".join(path.read_bytes() for path in sorted(pathlib.Path(place / "b").glob("audit/*"))).startswith(tail)
        assert "Whole" in writ("backup", place / "b", "--verify").stdout


if __name__ == "__main__":
    node.main(sys.modules[__name__])
