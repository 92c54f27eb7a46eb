"""An erasure is done only when each backup has run since, or was given up."""
import json
import os
import shutil
import sys

from suites import suite
from support.backups import Place, backup, restore
from support.command_line import writ
from support.marker_search import files_with
from support.standby_node import SiteNode, pair

import node
from erasure.erasure_control import ERASE, MARKER, fill, report

CASE_DEFAULTS = suite("gate")


def awaited(site, number=1):
    return sorted(os.path.basename(name) for name in report(site, number).get("awaited_backups", []))


def test_it_waits_for_each_backup():
    with Place() as place, SiteNode() as n:
        fill(n)
        for name in "deleted", "hourly", "replaced", "retired":
            backup(n, place / name)
        backup(n, place / "partial", "--topic", "shop.t")
        shown = n.command(*ERASE).stdout
        assert "awaiting-backups" in shown and place / "retired" in shown, shown
        assert not files_with(MARKER, n.base) and files_with(MARKER, place / "hourly")
        assert awaited(n) == ["deleted", "hourly", "partial", "replaced", "retired"] and report(n)["done_at"] is None
        assert "1 erasure is not done yet, and backups are awaited" in writ(n, "status")
        assert n.metric("writ_erasures_pending") == 1 and n.metric("writ_erasure_pending_age_seconds") == 0
        assert [len(n.http("GET", f"/v1/erasures?state={state}")[1]["items"]) for state in ("pending", "done")] == [1, 0]
        n.command("erase", "shop.t", "--partition", "0", "--offsets", "0", "--accept", "loses-records")

        backup(n, place / "hourly" + "/")
        backup(n, place / "partial", "--topic", "shop.t")
        shutil.rmtree(place / "replaced")
        backup(n, place / "replaced")
        backup(n, place / "retired", "--erasures", place / "hourly/erasures.json")
        assert awaited(n) == awaited(n, 2) == ["deleted"]
        shutil.rmtree(place / "deleted")
        assert "knows of no backup" in n.command("erase", "give-up", "/elsewhere", code=1).stderr
        n.command("erase", "give-up", place / "deleted")
        assert [e["state"] for e in json.loads(n.command("erase", "list", "-o", "json").stdout)] == ["done", "done"]
        assert "CLUSTER CLEAN" in n.command("erase", "list").stdout, "the time is not that of the last backup"
        assert not files_with(MARKER, place.path) and "erasure" not in writ(n, "status")
        assert "backup.given-up" in n.command("audit").stdout


def test_a_restored_cluster_waits_for_the_backup_that_it_came_from():
    with Place() as place, SiteNode() as old, SiteNode() as n:
        fill(old)
        backup(old, place / "b")
        restore(n, place / "b")
        n.command(*ERASE)
        assert awaited(n) == ["b"]
        backup(n, place / "new")
        backup(n, place / "b", "--erasures", place / "new/erasures.json")
        assert report(n)["state"] == "done" and not files_with(MARKER, place.path)


@suite("soak")
def test_long_it_waits_for_the_backups_of_both_sites():
    with Place() as place, pair() as (a, b):
        fill(a)
        b.await_records(a, "shop.t")
        backup(a, place / "a")
        backup(b, place / "b")
        a.command(*ERASE)
        node.wait(lambda: awaited(a) == awaited(b) == ["a", "b"], 60, lambda: (report(a), report(b)))
        backup(b, place / "b")
        node.wait(lambda: awaited(a) == ["a"], 60, lambda: report(a))
        node.wait(lambda: report(b)["state"] == "awaiting-backups", 60, lambda: report(b))
        a.kill()
        b.fail_over()
        assert awaited(b) == ["a"]
        b.command("erase", "give-up", place / "a")
        assert report(b)["state"] == "done"


if __name__ == "__main__":
    node.main(sys.modules[__name__])
