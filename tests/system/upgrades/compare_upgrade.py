"""The same commands, HTTP requests, webhook deliveries and Kafka requests give the same results as in the previous release.

    tests/system/run compare_upgrade [CASE]
    tests/system/run compare_upgrade --only SCENARIO... [--previous RELEASE] [--verbose]

See "Comparing results with the previous release" in docs/internals/releases.md."""
import argparse
import concurrent.futures
import pathlib
import re
import sys
import tempfile
import time
from collections.abc import Callable, Sequence

from comparison import (
    cases_access,
    cases_catalogue,
    cases_cluster,
    cases_kafka,
    cases_links,
    cases_records,
    coverage,
    shop,
    wire,
)
from comparison.lockstep import Lockstep, Report
from comparison.results import CHANGES, Changes, differences, parse_output
from comparison.side import Side
from suites import PREVIOUS, RELEASES, needs
from support.releases import MAIN, files_of

import node

CASE_DEFAULTS = needs("previous release")
SCENARIOS = {"cluster": cases_cluster.CLUSTER, "links": cases_links.PARTS, "records": cases_records.PARTS, "storage": cases_cluster.STORAGE,
             "catalogue": cases_catalogue.PARTS, "kafka": cases_kafka.PARTS, "access": cases_access.PARTS}
SCENARIOS_AT_ONCE = 3
Release = tuple[str, str]  # its program and its dev-cluster
Scenario = Sequence[Callable[[Side], None]]


def compare(old: Release, new: Release, scenarios: Sequence[Scenario], report: Report) -> None:
    programs = {"previous release": (old[0], old), "this build": (new[0], new), "previous command, new nodes": (old[0], new)}
    wire.RELEASED_VERSIONS.update(coverage.kafka_versions(old[1]))

    def play(scenario: Scenario) -> None:
        lockstep, start_s = Lockstep(list(programs), report), time.time()
        sides = [Side(label, command, server, lockstep, start_s) for label, (command, server) in programs.items()]
        with concurrent.futures.ThreadPoolExecutor(len(sides)) as threads:
            list(threads.map(lambda side: side.play(scenario), sides))
        print(f"{scenario[0].__name__} to {scenario[-1].__name__}: {time.time() - start_s:.0f} s", flush=True)

    with concurrent.futures.ThreadPoolExecutor(SCENARIOS_AT_ONCE) as pool:
        list(pool.map(play, scenarios))


def conclude(report: Report) -> None:
    for failure in report.failures:
        print(failure[:1000])
    print(f"{report.steps} steps compared", flush=True)
    assert not report.failures, f"{len(report.failures)} failures; the first is: {report.failures[0][:1000]}"


def test_results_agree() -> None:
    old, new, report = files_of(PREVIOUS), files_of(MAIN), Report(Changes(CHANGES.read_text()))
    compare(old, new, list(SCENARIOS.values()), report)
    report.failures += coverage.gaps(coverage.interface_of(*old), coverage.interface_of(*new), report) + report.changes.unused()
    conclude(report)


def small_scenario(s: Side) -> None:
    shop.open_shop(s)
    shop.produce(s, "shop.orders", 1)
    s.get("/v1/topics/shop.orders/partitions")
    s.get("/v1/deleted-topics")
    s.kafka("UpdateFeatures", {"feature_updates": [{"feature": "group.version"}]}, fails=True)
    s.kafka("DescribeGroups", {"groups": ["absent"]}, 5, until=bool)
    cases_records.deliveries(s)


def test_planted_differences_are_found() -> None:
    """The previous release is compared with a copy in which some string constants are replaced. Prose does not count."""
    planted = (
        (b'"unchanged":%zu}', b'"UNCHANGED":%zu}', "writ plan .* -o json => /json/summary/unchanged is missing"),
        (b"/v1/deleted-topics\0", b"/v1/removed-topics\0", "GET /v1/deleted-topics => /status: 200 became 404"),
        (b"leader_epoch\0", b"leader_EPOCH\0", "GET .*/partitions => /json/items/0/leader_epoch is missing"),
        (b"/v1/topics/%.*s\0", b"/v2/topics/%.*s\0", "deliveries to cloudevent => /json/0/json/source: "),
        (b"Dead\0", b"DEAD\0", "Kafka DescribeGroups v5 => /json/groups/0/group_state: "))
    reworded = b"; the catalogue's version is", b"feature levels cannot"
    old, report = files_of(PREVIOUS), Report(Changes(), patience_s=0)
    program = pathlib.Path(old[0]).read_bytes()
    for before, after, *_ in *planted, *((text, text.upper()) for text in reworded):
        assert before in program and len(before) == len(after), before
        program = program.replace(before, after)
    with tempfile.TemporaryDirectory() as directory:
        copy = pathlib.Path(directory, "writ")
        copy.write_bytes(program)
        copy.chmod(0o700)
        compare(old, (str(copy), old[1]), [[small_scenario]], report)
    for *_, expected in planted:
        assert any(re.search(expected, failure) for failure in report.failures), (expected, report.failures)
    assert not [failure for failure in report.failures if "CATALOGUE'S" in failure or "FEATURE LEVELS" in failure]


def test_only_new_members_and_listed_corrections_are_allowed() -> None:
    def found(old: bytes, new: bytes) -> list[str]:
        return list(differences(parse_output(old), parse_output(new)))
    assert not found(b'[{"a": 1}]', b'[{"b": 2, "a": 1}]')
    for changed in b"[true]\n", b"[1.0]\n", b'["1"]\n', b"[1, 2]\n", b"[1]", b"[1]\n\n", b"[1]\n{}\n", b"[\n1]\n":
        assert found(b"[1]\n", changed), changed
    changes = Changes("[[corrected]]\nstep = 'writ read'\ndifference = 'gained: b$'\nreason = 'A record was left out.'")
    assert not changes.explains("writ get", *found(b"a\n", b"a\nb\n")) and not changes.explains("writ read", *found(b"a\n", b"a\nc\n"))
    assert changes.unused()
    assert changes.explains("writ read", *found(b"a\n", b"a\nb\n")) and not changes.unused()


def test_a_missing_case_is_found() -> None:
    old = {"writ audit", "writ audit key", "GET /a/{id}", "GET /a/all", "Kafka Fetch", *coverage.ONLY_REJECTED}
    report = Report(Changes("added = ['writ listed']"), succeeded={"writ audit key -o json", "GET /a/all?limit=1"},
                    rejected={"Kafka Fetch v4", *coverage.ONLY_REJECTED})
    assert coverage.gaps(old, old - {"GET /a/all"} | {"writ listed", "writ other"}, report) == [
        "GET /a/all has been removed", *(f"{entry} has no case that succeeds" for entry in ("GET /a/{id}", "Kafka Fetch", "writ audit")),
        "writ other is new: list it under `added` in changes.toml"]


def compare_some() -> None:
    parser = argparse.ArgumentParser(description="Compares results, without the checks for missing cases and unused corrections.")
    parser.add_argument("--only", nargs="+", choices=SCENARIOS, default=list(SCENARIOS))
    parser.add_argument("--previous", choices=[*RELEASES, MAIN], default=PREVIOUS, help="main compares this build with itself")
    parser.add_argument("--verbose", action="store_true", help="print every result of the previous release")
    args = parser.parse_args()
    report = Report(Changes(CHANGES.read_text()), is_verbose=args.verbose)
    compare(files_of(args.previous), files_of(MAIN), [SCENARIOS[name] for name in args.only], report)
    conclude(report)


if __name__ == "__main__":
    if sys.argv[1:] and sys.argv[1].startswith("-"):
        compare_some()
    else:
        node.main(sys.modules[__name__])
