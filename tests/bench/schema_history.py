"""Replays the changes of the JSON Schemas in a local Git repository through `writ check`.

A change is a file that a commit on the first-parent line modifies. Changes with the same added and removed lines count
once, and those that leave everything but annotations as it was do not count. With --releases, a change is
instead the step from one file such as 1.1.0.yaml to the next in its directory. Each is checked at the level FULL. The
script prints how many each guard blocks, and how many of those have an example, and lists the others.
"""

from __future__ import annotations

import argparse
import collections
import itertools
import json
import re
import subprocess
import tempfile
from dataclasses import dataclass
from pathlib import Path

ANNOTATIONS = ('"$id"', '"$comment"', '"description"', '"title"')
GUARDS = ("breaks-schema", "extends-schema")


@dataclass(frozen=True)
class Change:
    commit: str
    path: str
    earlier_path: str = ""  # of the previous release in the same commit


def git(repository: Path, *arguments: str) -> bytes:
    return subprocess.run(["git", "-C", str(repository), *arguments], check=True, capture_output=True).stdout


def list_changes(repository: Path, pattern: str) -> list[Change]:
    log = git(repository, "log", "--first-parent", "--reverse", "--no-renames", "--diff-filter=M", "--unified=0",
              "--ignore-all-space", "--format=commit %H", "--", pattern).decode(errors="replace")
    lines: dict[Change, list[str]] = collections.defaultdict(list)
    commit = path = ""
    for line in log.splitlines():
        if line.startswith("commit "):
            commit = line.split()[1]
        elif line.startswith("+++ b/"):
            path = line.removeprefix("+++ b/").strip()
        elif line.startswith(("+", "-")) and not line.startswith("--- ") and not line[1:].lstrip().startswith(ANNOTATIONS):
            lines[Change(commit, path)].append(line[0] + line[1:].strip())
    return list({tuple(edits): change for change, edits in lines.items()}.values())


def list_releases(repository: Path, pattern: str, commit: str) -> list[Change]:
    """The minor and patch releases. A new major version is a new topic."""
    names = git(repository, "ls-tree", "-r", "--name-only", commit).decode().splitlines()
    found = (re.fullmatch(r"(.*)/(\d+)\.(\d+)\.(\d+)\.\w+", name) for name in names if Path(name).match(pattern))
    releases = sorted(((match[1], int(match[2])), int(match[3]), int(match[4]), match[0]) for match in found if match)
    return [Change(commit, new[-1], old[-1]) for old, new in itertools.pairwise(releases) if old[0] == new[0]]


class Checkout:
    """The files of one commit after another, of which only the differences are written."""

    def __init__(self, repository: Path, pattern: str, directory: Path) -> None:
        self.repository, self.pattern, self.directory = repository, pattern, directory
        self.written: dict[str, str] = {}
        (directory / ".git").mkdir(parents=True)  # the search for referenced files stops here

    def write(self, commit: str, path: str) -> None:
        """Writes the file, and all others too if it may refer to them."""
        text = git(self.repository, "show", f"{commit}:{path}")
        blobs = {path: f"{commit}:{path}"}
        if text.count(b'"$ref"') > text.count(b'"$ref": "#'):
            listing = git(self.repository, "ls-tree", "-r", commit).decode().splitlines()
            entries = (line.split("\t") for line in listing)
            blobs = {name: entry.split()[2] for entry, name in entries if name.endswith(self.pattern.rsplit("*")[-1])}
        for name in self.written.keys() - blobs.keys():
            (self.directory / name).unlink()
        for name, blob in blobs.items() - self.written.items():
            (self.directory / name).parent.mkdir(parents=True, exist_ok=True)
            (self.directory / name).write_bytes(text if name == path else git(self.repository, "show", blob))
        self.written = blobs
        value = {"format": "json", "compatibility": "FULL", "schema": f"./{path}"}
        topic = {"kind": "Topic", "name": "team.events", "team": "team", "value": value}
        documents = [{"kind": "Team", "name": "team"}, topic]
        self.contract.write_text("\n---\n".join(json.dumps(document) for document in documents))

    @property
    def contract(self) -> Path:
        return self.directory / "contract.yaml"


def check(writ: str, before: Checkout, after: Checkout) -> tuple[str, list[str]]:
    """The outcome, and the reasons for which the change is blocked."""
    command = [writ, "check", "-f", str(after.contract), "--against", str(before.contract), "-o", "json", "--accept", "checks-nothing"]
    result = subprocess.run(command, check=False, capture_output=True, text=True, timeout=300)
    if result.returncode == 0:
        return "passed", []
    violations = json.loads(result.stdout or "{}").get("violations", [])
    if not violations or any(violation["code"] not in GUARDS for violation in violations):
        return "not a valid schema", []
    guard = min(violation["code"] for violation in violations)
    shown = [violation.get("incompatibility") or {} for violation in violations]
    if any(each.get("example") for each in shown):
        return f"{guard} with an example", []
    if any(each.get("undeclared_example") for each in shown):
        return f"{guard} with an example that has an undeclared member", []
    return f"{guard} without an example", [violation["detail"] for violation in violations]


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("writ")
    parser.add_argument("repository", type=Path)
    parser.add_argument("pattern", help="a Git pathspec, such as 'schemas/*.schema.json'")
    parser.add_argument("--releases", metavar="COMMIT", help="compare the numbered files of this commit")
    arguments = parser.parse_args()
    outcomes: collections.Counter[str] = collections.Counter()
    with tempfile.TemporaryDirectory() as work:
        before, after = (Checkout(arguments.repository, arguments.pattern, Path(work, name)) for name in ("before", "after"))
        for change in (list_releases(arguments.repository, arguments.pattern, arguments.releases) if arguments.releases else
                       list_changes(arguments.repository, arguments.pattern)):
            before.write(change.commit if change.earlier_path else f"{change.commit}^", change.earlier_path or change.path)
            after.write(change.commit, change.path)
            outcome, reasons = check(arguments.writ, before, after)
            outcomes[outcome] += 1
            if reasons:
                print(change.commit[:10], change.path, *reasons, sep="\n  ")
    print(", ".join(f"{n} {outcome}" for outcome, n in sorted(outcomes.items())))


if __name__ == "__main__":
    main()
