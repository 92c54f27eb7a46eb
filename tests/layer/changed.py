#!/usr/bin/env python3
"""changed.py BUILD COMMIT: prints a pattern for ctest -R with the tests that the differences from COMMIT concern.

These are the tests of the modules that differ and of the modules that use them (walls.py), the tests whose own
files differ, and the checks of the source's structure. A file whose users are unknown selects every test.
"""
import json
import re
import subprocess
import sys
from pathlib import Path

from system_files import files_in, imported_by
from walls import ROOMS, module_of

ROOT = Path(__file__).resolve().parents[2]
SYSTEM = ROOT / "tests/system"
SCRIPTS = {path.stem: path for path in files_in(SYSTEM).values() if path.parent.name not in ("comparison", "support")}
# The modules through which the system tests of a file reach the program. Any other file tests `main`, which uses all.
SYSTEM_TESTS = {
    r"backup\w*|restore\w*": "backup admin",
    r"tier_store": "tierstore backup admin",
    r"rescue\w*": "recover admin",
    r"events_\w+|objects|webhook\w+": "gateway",
    r"console_\w+|sessions|activity|openapi|openapi_clients|probes|registry": "admin",
    r"reading|readable|redrive\w*|retries": "commands admin",
    r"tracing\w*|flows\w*|proofs|logs|public_keys": "admin cli",
    r"approvals|asyncapi\w*|checking|deleting|evolution|framing|governing|importing|modes|team_files|tier_plan": "admin cli",
    r"compaction|damage|derived_topics|durability|group\w+|new_groups|once|queues|quotas|racks|share_groups|transactions\w*": "admin cli",
    r"oauth|issuers": "oidc admin cli",
    r"otlp\w*": "otlp admin",
}
HARNESS = {"world": "kafka decide", "trio": "kafka decide", "harness": "log", "testlib": "wire"}  # what they contain


def with_users(modules):
    users = {name for name, (_, _, uses) in ROOMS.items() if modules & set(uses)}
    return modules if users <= modules else with_users(modules | users)


def imported(script, found):
    """The script and the files of tests/system that it imports, directly or not."""
    found.add(script)
    for other in imported_by(script, SYSTEM):
        if other not in found:
            imported(other, found)
    return found


def subject_of(name, directory):
    """The modules that a test exercises, and the files and directories of the test itself."""
    script = SCRIPTS.get(name.removeprefix("system_").split(".")[0])
    if directory.name == "system" and script:
        modules = next((words for pattern, words in SYSTEM_TESTS.items() if re.fullmatch(pattern, script.stem)), "main")
        return set(modules.split()), imported(script, set())
    if directory.name in ("system", "clients") and directory.parent.name == "tests":
        return {"main"}, {directory, ROOT / "tests/compat"}
    text = (directory / "CMakeLists.txt").read_text()
    words = re.findall(r"\w+", " ".join(re.findall(r"USES ([a-z_\s]+)", text))) + [directory.name]
    modules = {module for word in words for module in HARNESS.get(word, word).split()}
    borrowed = {directory.parent / other for other in re.findall(r"\.\./(\w+)", text)}
    return modules, {directory, ROOT / "tests/harness", *borrowed}


def select(tests, paths):
    """tests: {name: its source directory}. paths: what differs, relative to the root."""
    modules, files = set(), set()
    for path in map(Path, paths):
        module = module_of("/".join(path.parts[1:]))
        if len(path.parts) > 2 and ROOMS.get(module, ("",))[0] == path.parts[0]:
            modules.add(module)
        elif path.parts[:2] == ("governance", "clients"):
            files.add(ROOT / "tests/unit/clients")
        elif path.suffix == ".md":
            files.add(SCRIPTS["pages"])
        elif path.match("tests/system/*.py") or (path.match("tests/system/*/*.py") and path.parent.name != "comparison"):
            files.add(ROOT / path)
        elif path.parts[:2] in [("tests", part) for part in ("unit", "harness", "layer", "fuzz", "compat", "clients", "bench")]:
            files.update((ROOT / path, *(ROOT / path).parents[:len(path.parts) - 2]))
        else:
            return set(tests)
    modules = with_users(modules)
    subjects = {name: subject_of(name, directory) for name, directory in tests.items()}
    return {name for name, (exercised, own) in subjects.items()
            if tests[name].name == "layer" or modules & exercised or files & own}


def output(*command):
    return subprocess.run(command, cwd=ROOT, stdout=subprocess.PIPE, text=True, check=True).stdout


def tests_in(build):
    listed = json.loads(output("ctest", "--test-dir", build, "--show-only=json-v1"))
    nodes, files = listed["backtraceGraph"]["nodes"], listed["backtraceGraph"]["files"]

    def directory(node):  # of the CMakeLists.txt that has added the test
        return directory(nodes[node["parent"]]) if "parent" in node else Path(files[node["file"]]).parent
    return {test["name"]: directory(nodes[test["backtrace"]]) for test in listed["tests"]}


def main(build, commit):
    try:
        paths = output("git", "diff", "--name-only", "--no-renames", commit, "--").splitlines()
    except subprocess.CalledProcessError:
        return f"changed.py: cannot compare with {commit}"
    tests = tests_in(build)
    chosen = select(tests, paths + output("git", "ls-files", "--others", "--exclude-standard").splitlines())
    # CTest limits the size of a pattern, so a file's cases are named together.
    print("." if chosen == set(tests) else "^(" + "|".join(sorted({name.split(".")[0] for name in chosen})) + ")([.].*)?$")
    return 0


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]) if len(sys.argv) == 3 else __doc__)
