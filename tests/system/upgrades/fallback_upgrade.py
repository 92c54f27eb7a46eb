"""A backup job runs on after an upgrade: the previous release keeps a backup, and older fallbacks still get erasures."""
import os
import shutil
import sys
import time
from typing import Any

from backup.backup_bucket import WHERE, Handler, Store
from suites import PREVIOUS, needs, suite
from support.backup_shop import TEAM, WEB, apply
from support.backups import Place, json_of
from support.release_commands import (
    ACCEPT,
    ADA,
    BOB,
    CY,
    PEOPLE,
    PERSONAL,
    contents,
    fill,
    restored,
    run,
)
from support.releases import MAIN, Upgraded

import node

NEWER = {"description": "Changed", "access": "listed"}  # the previous release cannot read `access`


def has(where: str, record: str) -> bool:
    return any(record.encode() in data for data in contents(where).values())


def erase(n: Any, who: str) -> None:
    run(MAIN, n, "erase", "--subject", who, "--reference", "DSR-1", *ACCEPT)


def cut(n: Any, before: str, topic: str = "shop.people") -> None:
    run(MAIN, n, "topic", "cut", topic, "--partition", "0", "--before", before, *ACCEPT)


@needs("previous release")
def test_an_upgrade_reopens_no_erasure() -> None:
    with Place() as place, Upgraded(1, PREVIOUS) as n:
        fill(n)
        run(PREVIOUS, n, "backup", place / "b")
        run(PREVIOUS, n, "erase", "shop.people", "--partition", "0", "--offsets", "0", *ACCEPT)
        n.restart_all()
        node.wait(lambda: len(n.levels()) == 2)
        run(MAIN, n, "erase", "shop.people", "--partition", "0", "--offsets", "1", *ACCEPT)
        assert [n.http("GET", f"/v1/erasures/{number}")[1]["state"] for number in (1, 2)] == ["done", "awaiting-backups"]


@needs("previous release")
def test_the_previous_release_keeps_a_fallback() -> None:
    with Place() as place, Upgraded(1, PREVIOUS) as n:
        where, fallback = place / "b", place / f"b/release-{PREVIOUS}"
        fill(n)
        apply(n, {**PEOPLE, "name": "shop.gone"})
        n.produce("shop.gone", ['{"id":"gone"}'])
        run(PREVIOUS, n, "backup", where)
        n.restart_all()
        run(PREVIOUS, n, "backup", where)
        n.produce("shop.people", [CY])
        assert run(MAIN, n, "backup", where).stderr == "" and not os.path.exists(fallback)

        apply(n, {**PEOPLE, **NEWER})
        n.produce("shop.people", ["{}"])
        assert fallback in run(MAIN, n, "backup", where).stderr
        assert fallback in run(MAIN, None, "backup", where, "--verify").stderr
        assert restored(PREVIOUS, fallback) == [ADA, BOB, CY]

        shutil.copytree(where, place / "retired")
        apply(n, {**PEOPLE, **NEWER, **PERSONAL})
        erase(n, "bob")
        assert "later release" in run(PREVIOUS, n, "backup", where, code=1).stderr  # it would not erase from the fallback
        run(MAIN, n, "backup", where)
        run(MAIN, None, "backup", place / "retired", "--erasures", where + "/erasures.json")
        assert not has(where, BOB) and not has(place / "retired", BOB)
        assert restored(PREVIOUS, fallback) == [ADA, CY]

        cut(n, "1")
        run(MAIN, n, "delete", "topic", "shop.gone", "--now", *ACCEPT)
        run(MAIN, n, "backup", where)
        assert has(fallback, ADA) and has(fallback, '{"id":"gone"}')
        run(MAIN, n, "backup", where, "--forget-deleted")
        assert not has(where, ADA) and not has(where, '{"id":"gone"}')
        assert restored(PREVIOUS, fallback) == [CY]

        run(MAIN, n, "backup", where, "--forget-fallback")
        assert run(MAIN, n, "backup", where).stderr == "" and not os.path.exists(fallback)
        assert restored(MAIN, where) == [CY, "{}"]


@needs("previous release")
def test_a_job_of_the_previous_release_goes_on() -> None:
    """It saves contracts that it cannot read, and fails rather than leave erased records in their topics."""
    with Place() as place, Upgraded(1, PREVIOUS) as n:
        where = place / "b"
        apply(n, TEAM, WEB, {**PEOPLE, "name": "shop.old"})
        run(PREVIOUS, n, "backup", where)
        n.restart_all()
        apply(n, {**PEOPLE, **PERSONAL, **NEWER})
        n.produce("shop.people", [ADA, BOB])
        run(PREVIOUS, n, "backup", where)
        assert restored(MAIN, where) == [ADA, BOB]
        erase(n, "bob")
        assert run(PREVIOUS, n, "backup", where, code=None).returncode != 0 or not has(where, BOB)
        run(MAIN, n, "backup", where)
        assert not has(where, BOB) and not os.path.exists(f"{where}/release-{PREVIOUS}")


@needs("previous release")
def test_deleted_topics_expire_from_the_upgrade_on() -> None:
    with Place() as place, Upgraded(1, PREVIOUS) as n:
        apply(n, TEAM, WEB, {**PEOPLE, "retention": {"time": "1d"}})
        n.produce("shop.people", [ADA])
        run(MAIN, n, "backup", place / "b")
        run(PREVIOUS, n, "delete", "topic", "shop.people", *ACCEPT)
        assert "Expires" not in run(MAIN, n, "backup", place / "b").stderr
        time.sleep(1)
        earliest = time.strftime("%Y-%m-%dT%H:%M:%S", time.gmtime(time.time() + 8 * 86400))
        n.restart_all()
        assert "Expires" in run(MAIN, n, "backup", place / "b").stderr
        assert [t["expires_at"] >= earliest for t in json_of(place / "b")["topics"]] == [True]


@needs("previous release")
def test_a_location_keeps_its_choice_for_cut_records() -> None:
    with Place() as place, Upgraded(1, PREVIOUS) as n:
        fill(n)
        run(PREVIOUS, n, "backup", place / "plain")
        for name in "purging", "changed":
            run(PREVIOUS, n, "backup", place / name, "--cut-records", "forget")
        n.restart_all()
        run(MAIN, n, "backup", place / "changed", "--cut-records", "keep")
        run(MAIN, n, "backup", place / "new", "--cut-records", "never", code=2)
        run(MAIN, n, "backup", place / "new", "--cut-records", "forget")
        cut(n, "1")
        keeps = {"plain": True, "purging": False, "changed": True, "new": False}
        for name in keeps:
            run(MAIN, n, "backup", place / name)
        assert {name: has(place / name, ADA) for name in keeps} == keeps


@needs("previous release")
def test_a_fallback_ignores_the_cut_of_an_earlier_topic() -> None:
    with Place() as place, Upgraded(1, PREVIOUS) as n:
        fill(n)
        cut(n, "2")
        run(PREVIOUS, n, "delete", "topic", "shop.people", *ACCEPT)
        fill(n)
        run(PREVIOUS, n, "backup", place / "b")
        n.restart_all()
        apply(n, {**PEOPLE, **NEWER})
        run(MAIN, n, "backup", place / "b", "--forget-deleted")
        assert has(place / f"b/release-{PREVIOUS}", ADA)


@needs("0.3.0", "0.7.0")
def test_a_fallback_for_0_3_0_loses_erased_records() -> None:
    """Release 0.7.0 has made the fallback. The topic is deleted, so only the erasure tells which records to remove."""
    with Place() as place, Upgraded(1, "0.3.0") as n:
        fill(n)
        run("0.3.0", n, "backup", place / "b")
        n.restart_all("0.7.0")
        apply(n, {**PEOPLE, **PERSONAL}, {**PEOPLE, **PERSONAL, "name": "shop.others"})
        run("0.7.0", n, "backup", place / "b")
        n.restart_all()
        run(MAIN, n, "delete", "topic", "shop.people", "--now", *ACCEPT)
        erase(n, "bob")
        run(MAIN, n, "backup", place / "b")
        assert not has(place / "b", BOB) and restored("0.3.0", place / "b/release-0.3.0") == [ADA]
        run(MAIN, n, "backup", place / "b", "--forget", "release-0.3.0")
        assert not os.path.exists(place / "b/release-0.3.0")


@suite("soak")
@needs("previous release")
def test_a_bucket_survives_an_interruption_at_every_write() -> None:
    """The first run after the upgrade creates the fallback and erases from it. A later one removes it."""
    fallback = f"{WHERE}/release-{PREVIOUS}"
    with Store() as store, Upgraded(1, PREVIOUS) as n:
        def interruptions(*options: str) -> Any:
            start, writes = dict(store.objects), []

            def fail_after_limit(request: Handler) -> tuple[int, str] | None:
                if request.command != "GET" and "probe-" not in request.path:
                    writes.append(request.path)
                return (400, "InvalidRequest") if len(writes) > limit else None
            for limit in range(100):
                store.objects, store.before, writes[:] = dict(start), fail_after_limit, []
                run(MAIN, n, "backup", WHERE, *options, env=store.env, code=None)
                store.before = lambda request: None
                yield limit
                if len(writes) <= limit:
                    return
            raise AssertionError(writes)

        fill(n)
        run(PREVIOUS, n, "backup", WHERE, env=store.env)
        n.restart_all()
        apply(n, {**PEOPLE, **PERSONAL, **NEWER})
        erase(n, "ada")
        for limit in interruptions():
            is_copied = f"/bucket/week/release-{PREVIOUS}/manifest.json" in store.objects
            run(PREVIOUS, None, "backup", fallback if is_copied else WHERE, "--verify", env=store.env)
            run(MAIN, n, "backup", WHERE, env=store.env)
            assert "with 1 records" in run(PREVIOUS, None, "backup", fallback, "--verify", env=store.env).stdout, limit
            assert not [name for name, data in store.objects.items() if ADA.encode() in data], limit
        assert restored(PREVIOUS, fallback, env=store.env) == [BOB]
        for limit in interruptions("--forget-fallback"):
            run(MAIN, n, "backup", WHERE, "--forget-fallback", env=store.env)
            assert not [name for name in store.objects if "release-" in name], limit


@needs("0.4.0")
def test_an_erasure_during_a_run_is_applied_to_a_location_of_0_4_0() -> None:
    with Store() as store, Upgraded(1, "0.4.0") as n:
        def erase_once(request: Handler) -> None:
            if request.command == "PUT" and request.path.endswith(".batches"):
                store.before = lambda request: None
                erase(n, "ada")
        fill(n)
        apply(n, {**PEOPLE, **PERSONAL})
        run("0.4.0", n, "backup", WHERE, env=store.env)
        n.restart_all()
        n.produce("shop.people", [CY])
        store.before = erase_once
        run(MAIN, n, "backup", WHERE, env=store.env)
        assert WHERE in run(MAIN, n, "erase", "status", "1").stdout  # only a run that begins later counts
        assert not [name for name, data in store.objects.items() if ADA.encode() in data]


if __name__ == "__main__":
    node.main(sys.modules[__name__])
