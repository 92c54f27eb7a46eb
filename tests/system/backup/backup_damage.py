"""Backups with damaged files, a full destination, and clusters whose history is no longer the backup's."""
import glob
import json
import os
import resource
import shutil
import signal
import subprocess
import sys
from pathlib import Path

from access.oauth import Cluster as WithIssuer
from kafka import KafkaAdminClient
from kafka.admin import NewTopic
from suites import suite
from support.backups import Place, backup, json_of, restore, writ
from support.issuer import Issuer
from support.raw_client import Client
from support.three_nodes import Cluster

import node

CASE_DEFAULTS = suite("gate")


def files(place: Place, pattern: str) -> list[str]:
    found = sorted(glob.glob(place / f"b/{pattern}"))
    assert found, pattern
    return found


def damage(path: str, text: bytes = b"") -> None:
    """Changes the first two bytes of this text, which is more than can be corrected."""
    with open(path, "r+b") as f:
        f.seek(f.read().index(text))
        f.write(b"!!")


def verified(place: Place) -> str:
    return writ("backup", place / "b", "--verify").stdout


def delete(n: node.Node, topic: str) -> None:
    admin = KafkaAdminClient(bootstrap_servers=n.kafka)
    admin.delete_topics([topic])
    admin.close()


def test_an_earlier_state_of_the_finished_run_is_not_resumed() -> None:
    with Place() as place, node.Node("--governance", "off") as n:
        manifests = []
        for topic in "t", "gone":
            n.produce(topic, ["one"])
            backup(n, place / "b")
            manifests.append(json.loads(Path(place / "b/manifest.json").read_bytes()))
        claim = manifests[0] | {key: manifests[1][key] for key in ("run", "base")}
        Path(place / "b/unfinished.json").write_text(json.dumps(claim), encoding="utf-8")
        delete(n, "gone")
        assert "is repeated" not in backup(n, place / "b").stderr
        assert " 2 records" in verified(place), verified(place)


def test_a_damaged_file_stops_no_later_run() -> None:
    with Place() as place, node.Node("--governance", "off") as n:
        for topic in "t", "gone":
            n.produce(topic, ["one"])
        backup(n, place / "b")
        for pattern in "topics/t/*/0/*", "groups-*", "catalogue-*", "audit/*":
            damage(files(place, pattern)[0])
        with open(place / "b/unfinished.json", "wb"):
            pass
        n.produce("t", ["two"])
        delete(n, "gone")
        told = backup(n, place / "b").stderr
        assert all(name in told for name in ("unfinished.json", "topics/t/", "groups-", "catalogue-", "audit/")), told
        assert " 3 records" in verified(place)
        os.remove(files(place, "topics/t/*/0/*")[0])
        assert "is missing" in backup(n, place / "b").stderr and " 3 records" in verified(place)
        assert "no topic matches --topic u*" in backup(n, place / "b", "--topic", "t", "--topic", "u*").stderr


def test_repair_saves_again_what_is_damaged() -> None:
    runs = [[f"{run}-{i}".ljust(900000, "x") for i in range(5)] for run in range(3)]
    with Place() as place:
        with node.Node("--governance", "off") as n, Client(n) as client:
            n.produce("gone", ["only here"])
            for records in runs:
                n.produce("t", records, "-X", "batch.num.messages=1")
                backup(n, place / "b")
            client.delete_before("t", 0, 2)
            first, middle, last = files(place, "topics/t/*/0/*")
            damage(first, b"0-3")
            os.remove(middle)
            damage(files(place, "audit/*")[0])
            untouched = os.stat(last).st_ino
            assert "--repair" in writ("backup", place / "b", "--verify", check=False).stderr
            assert " 8 new records" in backup(n, place / "b", "--repair").stdout
            assert " 14 records" in verified(place) and os.stat(last).st_ino == untouched
            assert len(files(place, "topics/t/*/0/*")) == 3
            delete(n, "gone")
            backup(n, place / "b")
            damage(files(place, "topics/gone/*/0/*")[0], b"only")
            done = backup(n, place / "b", "--repair", check=False)
            assert done.returncode == 1 and "Not saved: gone/0 from offset 0 to 0" in done.stderr, done
            backup(n, place / "b", "--forget-deleted", "--repair")
        with node.Node("--governance", "off") as b:
            restore(b, place / "b")
            assert b.consume("t") == runs[0][2:] + runs[1] + runs[2]


def test_a_restore_can_skip_damage() -> None:
    with Place() as place:
        with node.Node("--governance", "off") as a, Client(a) as client:
            admin = KafkaAdminClient(bootstrap_servers=a.kafka)
            admin.create_topics([NewTopic("t", 3, 1)])
            admin.close()
            for partition in range(3):
                for word in "one", "two", "three":
                    client.produce("t", partition, [(None, word.encode())])
            client.commit("g", "t", 0, 3)
            a.produce("gone", ["kept"])
            backup(a, place / "b")
            delete(a, "gone")
            backup(a, place / "b")
        shutil.copytree(place / "b", place / "intact")
        damage(files(place, "topics/t/*/0/*")[0], b"two")
        os.remove(files(place, "topics/t/*/1/*")[0])
        damage(files(place, "deleted/*")[0])
        with node.Node("--governance", "off") as b:
            done = restore(b, place / "b", check=False)
            assert done.returncode == 1 and "--skip-damaged" in done.stderr and "still open" in done.stderr, done
            done = restore(b, place / "b", "--skip-damaged", check=False)
            assert done.returncode == 1 and "still open" not in done.stderr, done
            assert "1 offsets between 1 and 1 of partition 0" in done.stderr, done
            assert "3 offsets between 0 and 2 of partition 1" in done.stderr and "offsets of 1 groups" in done.stdout, done
            b.produce("t", ["new"], "-p", "1")
            shown = b.kcat("-C", "-t", "t", "-e", "-q", "-f", "%p/%o=%s\n").stdout.split()
            assert sorted(shown) == ["0/0=one", "0/2=three", "1/3=new", "2/0=one", "2/1=two", "2/2=three"], shown
            assert b.consume("gone") == ["kept"]
            done = restore(b, place / "intact", "--beside", check=False)
            assert done.returncode == 1 and "offsets 1-1 of partition 0 were skipped" in done.stderr, done
            backup(b, place / "with-gaps")
            restore(b, place / "with-gaps", "--beside")


def test_a_restore_can_skip_damaged_offsets() -> None:
    with Place() as place:
        with node.Node("--governance", "off") as a, Client(a) as client:
            a.produce("t", ["one"])
            client.commit("g", "t", 0, 1)
            backup(a, place / "b")
        damage(files(place, "groups-*")[0])
        with node.Node("--governance", "off") as b:
            done = restore(b, place / "b", check=False)
            assert done.returncode == 1 and "--skip-damaged" in done.stderr and "still open" in done.stderr, done
            done = restore(b, place / "b", "--skip-damaged", check=False)
            assert done.returncode == 1 and "the offsets of all groups" in done.stderr and "still open" not in done.stderr, done
            assert b.consume("t") == ["one"]


def test_a_failed_write_leaves_no_partial_file() -> None:
    def limit() -> None:
        signal.signal(signal.SIGXFSZ, signal.SIG_IGN)
        resource.setrlimit(resource.RLIMIT_FSIZE, (100000, 100000))

    with Place() as place, node.Node("--governance", "off") as n:
        n.produce("t", ["x" * 200000])
        done = subprocess.run([node.BINARY, "backup", place / "b", "--data", n.data], preexec_fn=limit,
                              restore_signals=False, capture_output=True, text=True, check=False)
        assert done.returncode == 1 and "File too large" in done.stderr, done
        assert not glob.glob(place / "b/**/*.part", recursive=True)


def test_further_lines_of_a_passphrase_file_are_reported() -> None:
    with Place() as place, node.Node() as n:
        for text, warns in ("# a comment\nsecret\n", True), ("secret\r\n\n", False):
            told = backup(n, place / "b", "--secrets", "--passphrase-file", "/dev/stdin", stdin=text).stderr
            assert ("only the first line" in told) == warns, told


def test_secrets_need_the_admin_token() -> None:
    """An administrator's token from an identity provider is neither that token, nor as short."""
    with Place() as place, Issuer() as issuer, WithIssuer(issuer) as n:
        grant = {"kind": "Grant", "name": "administrators", "principals": ["ada"], "role": "administrator"}
        assert n.http("POST", "/v1/apply", {"documents": [grant]})[0] == 200
        assert n.http("PUT", "/v1/access", {"access": "on"})[0] == 200
        env = {"WRIT_SERVER": n.me["admin"], "WRIT_TOKEN": issuer.token("ada")}
        node.wait(lambda: writ("backup", place / "b", env=env, check=False).returncode == 0)
        done = writ("backup", place / "b", "--secrets", "--passphrase-file", "/proc/sys/kernel/ostype", env=env, check=False)
        assert done.returncode == 2 and "admin token" in done.stderr, done


def test_a_survivor_that_is_behind_the_backup() -> None:
    """The recovery has a lower number in the audit log than the backup's last entry."""
    with Place() as place, Cluster("--governance", "off", "--set", "groups-partitions=1") as c:
        c.create("t")
        c.call("term", "3")
        for i in range(12):
            assert c.http("POST", "/v1/apply", {"documents": [{"kind": "Team", "name": f"team-{i}"}]})[0] == 200
        backup(c, place / "b")
        c.call("kill", "1", "2")
        one, two, three = (c.node(i)["data"] for i in (1, 2, 3))
        for _ in range(2):
            writ("backup", place / "own", "--data", one)
        manifest = json_of(place / "own")
        assert manifest["cluster_id"] == c.status["cluster_id"] and "node 1 " in manifest["source"], manifest
        assert "a location of its own" in writ("backup", place / "own", "--data", two, check=False).stderr
        writ("recover", "--data", three, "--accept", "loses-records")
        c.call("start", "3")
        node.wait(lambda: '"ready":true' in writ("status", "--data", three, check=False).stdout.replace(" ", ""))
        done = writ("backup", place / "b", "--data", three, check=False)
        assert done.returncode == 1 and "recovered after this backup" in done.stderr, done
        writ("restore", "--give-up", "--data", three)
        for _ in range(2):
            writ("backup", place / "new", "--data", three)


if __name__ == "__main__":
    node.main(sys.modules[__name__])
