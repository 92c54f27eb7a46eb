"""A backup job runs on after an upgrade: the earlier release keeps a backup, and the location keeps its behaviour."""
import json
import os
import pathlib
import shutil
import sys
from typing import Any

from backup.backup_bucket import WHERE, Handler, Store
from suites import needs
from support.backup_shop import apply
from support.backups import Place
from support.releases import CLUSTER_LEVELS, MAIN, Upgraded

import node
from upgrades.commands_upgrade import (
    ACCEPT,
    ADA,
    BOB,
    CY,
    PEOPLE,
    PERSONAL,
    contents,
    fill,
    node_of,
    rejected,
    restored,
    run,
)

# For each release, fields of a contract that need the next one.
NEWER = {"0.2.0": {"index": ["/id"]}, "0.3.0": PERSONAL, "0.4.0": {"behaviour": {"decoding": "newest"}},
         "0.5.0": {"edition": 2027, "key": {"partitioner": "any"}, "timestamp": {"past": "7d"}}, "0.6.0": {}}
# The same for other documents, where no such field exists.
NEWER_OTHERS = {"0.6.0": [{"kind": "Producer", "name": "totals", "team": "shop", "internal": ["shop.state"]}]}


def upgrade(n: Upgraded) -> None:
    n.restart(1)
    node.wait(lambda: CLUSTER_LEVELS[MAIN] in n.levels())


def has(where: str, record: str) -> bool:
    return any(record.encode() in data for data in contents(where).values())


def erase(n: Any, who: str) -> None:
    run(MAIN, n, "erase", "--subject", who, "--reference", "DSR-1", *ACCEPT)


def cut(n: Any, before: str, topic: str = "shop.people") -> None:
    run(MAIN, n, "topic", "cut", topic, "--partition", "0", "--before", before, *ACCEPT)


def keeps_a_fallback(release: str) -> None:
    with Place() as place, Upgraded(1, release) as n:
        where, fallback = place / "b", place / f"b/release-{release}"
        fill(n)
        apply(n, {**PEOPLE, "name": "shop.gone"})
        n.produce("shop.gone", ['{"id":"gone"}'])
        run(release, n, "backup", where)
        upgrade(n)
        run(release, n, "backup", where)
        n.produce("shop.people", [CY])
        assert run(MAIN, n, "backup", where).stderr == "" and not os.path.exists(fallback)

        apply(n, {**PEOPLE, **NEWER[release]}, *NEWER_OTHERS.get(release, []))
        n.produce("shop.people", ["{}"])
        rejected(release, n, "cannot restore", "backup", where)
        assert fallback in run(MAIN, n, "backup", where).stderr
        assert fallback in run(MAIN, None, "backup", where, "--verify").stderr
        assert restored(release, fallback) == [ADA, BOB, CY]

        shutil.copytree(where, place / "retired")
        apply(n, {**PEOPLE, **NEWER[release], **PERSONAL})
        erase(n, "bob")
        run(MAIN, n, "backup", where)
        run(MAIN, None, "backup", place / "retired", "--erasures", where + "/erasures.json")
        assert not has(where, BOB) and not has(place / "retired", BOB)
        assert restored(release, fallback) == [ADA, CY]

        cut(n, "1")
        run(MAIN, n, "delete", "topic", "shop.gone", *ACCEPT)
        run(MAIN, n, "backup", where)
        assert has(fallback, ADA) == (release >= "0.4.0") and has(fallback, '{"id":"gone"}')
        run(MAIN, n, "backup", where, "--forget-deleted")
        assert not has(where, ADA) and not has(where, '{"id":"gone"}')
        assert restored(release, fallback) == [CY]

        run(MAIN, n, "backup", where, "--forget-fallback")
        assert run(MAIN, n, "backup", where).stderr == "" and not os.path.exists(fallback)
        assert restored(MAIN, where) == [CY, "{}"]


@needs("0.2.0")
def test_0_2_0_keeps_a_fallback() -> None:
    keeps_a_fallback("0.2.0")


@needs("0.3.0")
def test_0_3_0_keeps_a_fallback() -> None:
    keeps_a_fallback("0.3.0")


@needs("0.4.0")
def test_0_4_0_keeps_a_fallback() -> None:
    keeps_a_fallback("0.4.0")


@needs("0.5.0")
def test_0_5_0_keeps_a_fallback() -> None:
    keeps_a_fallback("0.5.0")


@needs("0.6.0")
def test_0_6_0_keeps_a_fallback() -> None:
    keeps_a_fallback("0.6.0")


@needs("0.6.0")
def test_0_6_0_goes_on_with_its_newest_features() -> None:
    """Its jobs are neither stopped nor warned of, and need no fallback, whichever command has begun the location."""
    with Place() as place, Upgraded(1, "0.6.0") as n:
        fill(n)
        run("0.6.0", n, "backup", place / "before")
        upgrade(n)
        run(MAIN, n, "backup", place / "after")
        pathlib.Path(place / "newer.json").write_text(json.dumps({**PEOPLE, **NEWER["0.5.0"]}))
        for words in ("apply", "-f", place / "newer.json"), ("upgrade", "--edition", "2027"):
            assert "older." not in run(MAIN, n, *words).stderr
        pathlib.Path(place / "export.yaml").write_text(run("0.6.0", n, "export").stdout)
        run("0.6.0", None, "check", "-f", place / "newer.json", "--against", place / "export.yaml")
        run("0.6.0", n, "plan", "-f", place / "newer.json")
        n.produce("shop.people", [CY])
        for where in place / "before", place / "after":
            for release in MAIN, "0.6.0", MAIN:
                run(release, n, "backup", where)
            assert not list(pathlib.Path(where).glob("release-*"))
        for where, nodes in (place / "before", "0.6.0"), (place / "after", MAIN):
            with node_of(nodes) as other:
                run("0.6.0", other, "restore", where)
                run("0.6.0", other, "restore", "--open")
                assert other.consume("shop.people") == [ADA, BOB, CY]


@needs("0.3.0")
def test_a_fallback_for_0_3_0_loses_erased_records_of_a_deleted_topic() -> None:
    with Place() as place, Upgraded(1, "0.3.0") as n:
        fill(n)
        run("0.3.0", n, "backup", place / "b")
        upgrade(n)
        apply(n, {**PEOPLE, **PERSONAL}, {**PEOPLE, **PERSONAL, "name": "shop.others"})
        run(MAIN, n, "backup", place / "b")
        run(MAIN, n, "delete", "topic", "shop.people", *ACCEPT)
        erase(n, "bob")
        run(MAIN, n, "backup", place / "b")
        assert not has(place / "b", BOB) and has(place / "b/release-0.3.0", ADA)


@needs("0.4.0")
def test_a_fallback_for_0_4_0_ignores_the_cut_of_an_earlier_topic() -> None:
    with Place() as place, Upgraded(1, "0.4.0") as n:
        fill(n)
        cut(n, "2")
        run(MAIN, n, "delete", "topic", "shop.people", *ACCEPT)
        fill(n)
        run("0.4.0", n, "backup", place / "b")
        upgrade(n)
        apply(n, {**PEOPLE, **NEWER["0.4.0"]})
        run(MAIN, n, "backup", place / "b", "--forget-deleted")
        assert has(place / "b/release-0.4.0", ADA)


@needs("0.5.0")
def test_0_5_0_restores_but_does_not_save_beside_an_earlier_topic() -> None:
    with Place() as place, Upgraded(1, "0.5.0") as n:
        where = place / "b"
        fill(n)
        run("0.5.0", n, "backup", where)
        run(MAIN, n, "delete", "topic", "shop.people", *ACCEPT)
        apply(n, PEOPLE)
        n.produce("shop.people", [CY])
        run("0.5.0", n, "backup", where, code=1)
        run(MAIN, n, "backup", where)
        assert "later release" in run("0.5.0", n, "backup", where, code=1).stderr
        assert restored("0.5.0", where) == [CY] and has(where, ADA)
        run(MAIN, n, "backup", where, "--forget", "shop.people")
        run("0.5.0", n, "backup", where)
        assert restored("0.5.0", where) == [CY] and not has(where, ADA)


@needs("0.3.0", "0.4.0")
def test_0_4_0_does_not_save_beside_a_fallback() -> None:
    with Place() as place, Upgraded(1, "0.3.0") as n:
        fill(n)
        run("0.3.0", n, "backup", place / "b")
        upgrade(n)
        apply(n, {**PEOPLE, **PERSONAL})
        run(MAIN, n, "backup", place / "b")
        erase(n, "bob")
        assert "later release" in run("0.4.0", n, "backup", place / "b", code=1).stderr
        assert "no complete backup has run since" in run(MAIN, n, "erase", "status", "1", "-o", "json").stdout
        run(MAIN, n, "backup", place / "b")
        run("0.4.0", n, "backup", place / "b", code=1)
        assert restored("0.4.0", place / "b") == [ADA]
        run(MAIN, n, "backup", place / "b", "--forget-fallback")
        run("0.4.0", n, "backup", place / "b")


@needs("0.3.0")
def test_a_bucket_survives_an_interruption_at_every_write() -> None:
    """The first run after the upgrade creates the fallback and erases from it. A later one removes it."""
    fallback = WHERE + "/release-0.3.0"
    with Store() as store, Upgraded(1, "0.3.0") as n:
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
        run("0.3.0", n, "backup", WHERE, env=store.env)
        upgrade(n)
        apply(n, {**PEOPLE, **PERSONAL})
        erase(n, "ada")
        for limit in interruptions():
            is_copied = "/bucket/week/release-0.3.0/manifest.json" in store.objects
            run("0.3.0", None, "backup", fallback if is_copied else WHERE, "--verify", env=store.env)
            run(MAIN, n, "backup", WHERE, env=store.env)
            assert "with 1 records" in run("0.3.0", None, "backup", fallback, "--verify", env=store.env).stdout, limit
            assert not [name for name, data in store.objects.items() if ADA.encode() in data], limit
        assert restored("0.3.0", fallback, env=store.env) == [BOB]
        for limit in interruptions("--forget-fallback"):
            run(MAIN, n, "backup", WHERE, "--forget-fallback", env=store.env)
            assert not [name for name in store.objects if "release-" in name], limit


@needs("0.3.0")
def test_the_new_command_keeps_what_it_saved_of_0_3_0() -> None:
    with Place() as place, Upgraded(1, "0.3.0") as n:
        fill(n)
        run(MAIN, n, "backup", place / "before")
        upgrade(n)
        run(MAIN, n, "backup", place / "after")
        apply(n, {**PEOPLE, **PERSONAL})
        run(MAIN, n, "backup", place / "before")
        assert restored("0.3.0", place / "before/release-0.3.0") == [ADA, BOB]
        assert run(MAIN, n, "backup", place / "after").stderr == ""


@needs("0.3.0", "0.4.0")
def test_only_locations_from_before_0_4_0_forget_cuts() -> None:
    for nodes in "0.3.0", "0.4.0":
        with Place() as place, Upgraded(1, nodes) as n:
            run(nodes, n, "backup", place / "empty")
            fill(n)
            for name in "third", "both", "chosen":
                run("0.3.0", n, "backup", place / name)
            for name in "both", "fourth":
                run("0.4.0", n, "backup", place / name)
            upgrade(n)
            keeps = {"empty": nodes == "0.4.0", "third": False, "both": True, "fourth": True, "new": True, "chosen": True, "purging": False}
            run(MAIN, n, "backup", place / "chosen", "--cut-records", "keep")
            run(MAIN, n, "backup", place / "purging", "--cut-records", "forget")
            run(MAIN, n, "backup", place / "new", "--cut-records", "never", code=2)
            for name in keeps:
                run(MAIN, n, "backup", place / name)
            cut(n, "1")
            for name in keeps:
                run(MAIN, n, "backup", place / name)
            assert {name: has(place / name, ADA) for name in keeps} == keeps


@needs("0.4.0")
def test_an_erasure_during_a_run_is_applied_to_a_location_of_0_4_0() -> None:
    with Store() as store, node_of(MAIN) as n:
        def erase_once(request: Handler) -> None:
            if request.command == "PUT" and request.path.endswith(".batches"):
                store.before = lambda request: None
                erase(n, "ada")
        fill(n)
        apply(n, {**PEOPLE, **PERSONAL})
        run("0.4.0", n, "backup", WHERE, env=store.env)
        n.produce("shop.people", [CY])
        store.before = erase_once
        run(MAIN, n, "backup", WHERE, env=store.env)
        assert "finished afterwards" in run(MAIN, n, "erase", "status", "1", "-o", "json").stdout
        assert not [name for name, data in store.objects.items() if ADA.encode() in data]


if __name__ == "__main__":
    node.main(sys.modules[__name__])
