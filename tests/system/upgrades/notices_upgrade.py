"""Plans and changes say on standard error which backup jobs and checks of an earlier release they will stop."""
import json
import pathlib
import re
import sys
from typing import Any

from suites import needs
from support.backups import Place
from support.releases import CLUSTER_LEVELS, MAIN, Upgraded

import node
from upgrades.commands_upgrade import PEOPLE, fill, node_of, rejected, run
from upgrades.fallback_upgrade import NEWER, NEWER_OTHERS, upgrade

CASE_DEFAULTS = needs("0.5.0")
RELEASE = "0.5.0"  # the last one whose checks stop at a newer field
PLAIN = {"kind": "Topic", "name": "shop.plain", "team": "shop", "value": {"format": "bytes"}, "timestamp": {"source": "append"}}
FIRST, SECOND = ({**PLAIN, "name": f"shop.{name}", **NEWER[RELEASE]} for name in ("first", "second"))
BOTH = ["older.backup", "older.check"]


def write(place: Place, name: str, *documents: dict[str, Any]) -> str:
    pathlib.Path(place / name).write_text(json.dumps(documents))
    return str(place / name)


def notices(n: Any, *words: str) -> list[str]:
    """Their codes. Standard output has them only as a JSON member."""
    done = run(MAIN, n, *words)
    codes = re.findall(r"^writ: warning: (?:Topic shop\.\w+|Producer totals): .* \((older\.\w+)\)$", done.stderr, re.MULTILINE)
    assert len(codes) == len(done.stderr.splitlines()), done.stderr
    if "json" in words:
        assert [notice["code"] for notice in json.loads(done.stdout).get("notices", [])] == codes, done
    else:
        assert "older" not in done.stdout, done
    return codes


def planned(n: Any, file: str) -> list[str]:
    codes = notices(n, "plan", "-f", file)
    assert notices(n, "plan", "-f", file, "-o", "json") == codes
    assert run(MAIN, n, "plan", "-f", file).stdout == run(RELEASE, n, "plan", "-f", file).stdout
    return codes


def check_passes(release: str, n: Any, place: Place) -> bool:
    pathlib.Path(place / "export.yaml").write_text(run(release, n, "export").stdout)
    return bool(run(release, None, "check", "-f", write(place, "own.json", PEOPLE), "--against", place / "export.yaml", code=None).returncode == 0)


def change_stops_both(n: Any, place: Place, *output: str) -> None:
    """Only the change that stops them says so, and only once for all its documents."""
    assert not notices(n, "apply", "-f", write(place, "plain.json", PLAIN), *output)
    assert check_passes(RELEASE, n, place)
    file = write(place, "newer.json", FIRST, SECOND)
    assert planned(n, file) == notices(n, "apply", "-f", file, *output) == BOTH
    rejected(RELEASE, n, "cannot restore", "backup", place / "b")
    assert not check_passes(RELEASE, n, place) and check_passes(MAIN, n, place)
    file = write(place, "more.json", FIRST, {**FIRST, "name": "shop.third"})
    assert not planned(n, file) and not notices(n, "apply", "-f", file, *output)


def test_an_upgraded_cluster() -> None:
    with Place() as place, Upgraded(1, RELEASE) as n:
        fill(n)
        run(RELEASE, n, "backup", place / "b")
        upgrade(n)
        file = write(place, "first.json", FIRST)
        assert planned(n, file) == BOTH and "if its release is before" in run(MAIN, n, "plan", "-f", file).stderr
        run(MAIN, n, "backup", place / "b")
        assert planned(n, file) == ["older.check"]
        run(RELEASE, n, "backup", place / "b")
        change_stops_both(n, place)


def test_a_new_cluster_with_an_older_backup_job() -> None:
    with Place() as place, Upgraded(1, MAIN) as n:
        fill(n)
        node.wait(lambda: CLUSTER_LEVELS[MAIN] in n.levels())
        run(RELEASE, n, "backup", place / "b")
        run(MAIN, n, "backup", place / "other")
        assert f"writ backup of release {RELEASE}, which last ran at" in run(MAIN, n, "plan", "-f", write(place, "first.json", FIRST)).stderr
        change_stops_both(n, place, "-o", "json")


@needs("0.6.0")
def test_a_backup_job_of_0_6_0() -> None:
    """Its checks ignore a newer field."""
    with Place() as place, Upgraded(1, "0.6.0") as n:
        fill(n)
        run("0.6.0", n, "backup", place / "b")
        upgrade(n)
        file = write(place, "newer.json", *NEWER_OTHERS["0.6.0"])
        codes = notices(n, "plan", "-f", file)
        assert codes == notices(n, "apply", "-f", file) == ["older.backup"], codes
        rejected("0.6.0", n, "cannot restore", "backup", place / "b")
        assert check_passes("0.6.0", n, place)


@needs("0.6.0")
def test_a_newer_command_names_the_release_as_the_cause() -> None:
    with Place() as place, Upgraded(1, "0.6.0") as n:
        fill(n)
        producer = NEWER_OTHERS["0.6.0"][0]
        assert "older release" in run(MAIN, n, "plan", "-f", write(place, "newer.json", producer), code=1).stderr
        assert "older release" in run(MAIN, n, "overdue", code=1).stderr
        misplaced = {**PLAIN, "internal": ["shop.state"]}, {**PLAIN, "name": "shop.other", "value": {"format": "bytes", "index": ["/id"]}}
        refusal = run(MAIN, n, "plan", "-f", write(place, "wrong.json", *misplaced), code=1).stderr
        assert refusal.count("field.unknown") == 2 and "older release" not in refusal, refusal


def test_a_new_cluster_has_no_notices() -> None:
    with Place() as place, node_of(MAIN) as n:
        fill(n)
        file = write(place, "first.json", FIRST)
        assert not planned(n, file)
        run(MAIN, n, "backup", place / "b")
        assert not planned(n, file) and not notices(n, "apply", "-f", file)


if __name__ == "__main__":
    node.main(sys.modules[__name__])
