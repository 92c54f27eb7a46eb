"""Backups of a cluster that lacks nodes, and restores into one that differs from the saved one."""
import hashlib
import json
import os
import pathlib
import subprocess
import sys
import time

from kafka import KafkaAdminClient
from kafka.admin import NewTopic
from suites import suite
from support.backup_shop import ORDERS, TEAM, WEB, apply, metric
from support.backups import Place, backup, json_of, restore, writ
from support.raw_client import Client
from support.three_nodes import Cluster

import node

CASE_DEFAULTS = suite("gate")


def test_what_can_be_reached_is_saved() -> None:
    with Place() as place, Cluster("--governance", "off") as c:
        admin = KafkaAdminClient(bootstrap_servers=c.kafka.split(","))
        admin.create_topics([NewTopic("t", -1, -1, replica_assignments={0: [1], 1: [2], 2: [3]})])
        admin.close()
        for partition in range(3):
            c.produce("t", [f"in {partition}"], "-p", str(partition))
        lost = next(n["id"] for n in c.status["nodes"] if n["id"] != c.status["controller"])
        c.call("kill", str(lost))
        done = backup(c, place / "b", check=False)
        assert done.returncode == 3 and f"Not saved: t/{lost - 1} from offset 0" in done.stderr, done
        checked = writ("backup", place / "b", "--verify")
        assert "2 records" in checked.stdout and f"did not save t/{lost - 1}" in checked.stderr, checked
        assert metric(c, "writ_backup_age_seconds") == -1
        c.call("start", str(lost), "--wait")
        node.wait(lambda: c.partition("t", number=lost - 1)["leader"] == lost)
        assert "1 new records" in backup(c, place / "b").stdout and json_of(place / "b")["missing"] == []


def test_a_run_by_root_leaves_the_files_to_the_job() -> None:
    if os.geteuid() != 0:
        sys.exit(77)
    nobody = 65534
    with Place() as place, node.Node("--governance", "off") as n:
        n.produce("old", ["a"])
        backup(n, place / "b")
        subprocess.run(["chown", "-R", f"{nobody}:{nobody}", place / "b"], check=True)
        n.produce("new", ["b"])
        backup(n, place / "b")
        assert {(p.stat().st_uid, p.stat().st_gid) for p in pathlib.Path(place / "b").rglob("*")} == {(nobody, nobody)}


def test_another_cluster_takes_it_all() -> None:
    """It has a small journal, and has given out producer ids of its own; some records have expired meanwhile."""
    large = [str(i).ljust(900000, "x") for i in range(8)]
    with Place() as place:
        with node.Node("--governance", "off") as a, Client(a) as client:
            a.produce("large", large)
            a.produce("old", ["new"])
            client.produce("old", 0, [(None, b"expired")], int(time.time() - 30 * 86400) * 1000)
            backup(a, place / "b")
            given = client.new_producer()[0]
        with node.Node("--governance", "on", "--set", "journal-file=8MiB") as b:
            with Client(b) as client:
                client.new_producer()
            told = restore(b, place / "b", "--dry-run").stderr
            assert "Warning: old has records from" in told and "--hold-retention" in told and "large" not in told, told
            assert "Retention held: old" in restore(b, place / "b", "--hold-retention").stderr
            assert b.consume("large") == large and b.consume("old") == ["new", "expired"]
            settings = {t["name"]: t["configs"] for t in b.http("GET", "/v1/catalogue")[1]["ungoverned_topics"]}
            assert (settings["old"], settings["large"]) == ({"retention.ms": "-1"}, {}), settings
            with Client(b) as client:
                assert client.new_producer()[0] > given + 1000000000


def test_verify_tries_the_restore() -> None:
    """Every digest matches, but the team of a contract is missing."""
    with Place() as place, node.Node() as n:
        apply(n, TEAM, WEB, ORDERS)
        backup(n, place / "b")
        manifest = json_of(place / "b")
        with open(os.path.join(place / "b", manifest["catalogue"]["file"]), "r+b") as f:
            catalogue = json.load(f)
            catalogue["state"] = [unit for unit in catalogue["state"] if unit["table"] != "team"]
            data = json.dumps(catalogue).encode()
            f.seek(0)
            f.truncate()
            f.write(data)
        manifest["catalogue"].update(bytes=len(data), sha256=hashlib.sha256(data).hexdigest())
        with open(place / "b/manifest.json", "w", encoding="utf-8") as f:
            json.dump(manifest, f)
        done = writ("backup", place / "b", "--verify", check=False)
        assert done.returncode == 1 and "Topic shop.orders: its team does not exist" in done.stderr, done
        assert "Whole" not in done.stdout


if __name__ == "__main__":
    node.main(sys.modules[__name__])
