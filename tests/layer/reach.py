#!/usr/bin/env python3
"""reach.py SOURCE BUILD: proves that every test runs in .ci/run, .ci/release or .ci/soak.

  suites     every test of ctest is in exactly one suite of tests/suite, and a CI script runs that suite
  cases      every test_* function of a system test is run by a test of ctest
  programs   every test_*.c is part of a program that a test runs, every fuzz_*.c of a fuzzer
  scripts    every script below tests/ is named by a test, a CI script, or a script that these name

Benchmarks (tests/bench) are not tests.
reach.py --speed SOURCE BUILD: prints a pattern of the tests that have checks of speed.
"""
import ast
import collections
import json
import os
import re
import subprocess
import sys
from pathlib import Path

import compiled
import system_files

RUNS_SUITE = {"quick": "tests/run", "gate": ".ci/run", "soak": ".ci/soak"}
ENTRY_POINTS = (".ci/run", ".ci/release.toml", ".ci/release-tests", ".ci/soak")
FOUND_IN_PATH = ("tests/clients/suites/sarama/docker",)  # a client's own tests run it by its name
NOT_TESTS = {"bench", "corpus", "node_modules", "target", "__pycache__"}


def listed(*command):
    """{test: its command line}, as ctest lists them."""
    out = subprocess.run([*command, "--show-only=json-v1"], stdout=subprocess.PIPE, text=True, check=True).stdout
    return {t["name"]: t.get("command", []) for t in json.loads(out)["tests"]
            if not any(p["name"] == "DISABLED" and p["value"] for p in t.get("properties", []))}


def files(root):
    for here, directories, names in os.walk(root / "tests"):
        directories[:] = sorted(d for d in directories if d not in NOT_TESTS)
        yield from (Path(here, name) for name in sorted(names))


def code(path):
    """A file's text without comment lines and docstrings: to mention a script is not to run it."""
    text = path.read_text(errors="replace")
    if path.suffix == ".toml":  # its triple quotes enclose commands
        return re.sub(r"(?m)^\s*#.*", "", text)
    return re.sub(r'^\s*#.*|^\s*"""[\s\S]*?"""', "", text, flags=re.MULTILINE)


def check_suites(root, tests, suites):
    count = collections.Counter(name for suite in suites.values() for name in suite)
    yield from (f"{name} is in {count[name]} suites" for name in tests if count[name] != 1)
    for suite, script in RUNS_SUITE.items():
        if not re.search(rf"tests/suite {suite} \"?(build/(release|\$preset)|\$build)", code(root / script)):
            yield f"{script} does not run the suite {suite}"
    if "tests/run" not in code(root / ".ci/run"):
        yield ".ci/run does not run tests/run"


def check_cases(root, tests):
    words = {word for command in tests.values() for word in command}
    endings = {tuple(command[-2:]) for command in tests.values()}
    for path in system_files.files_in(root / "tests/system").values():
        if str(path.with_suffix(".sh")) in words:
            continue  # that script runs all its cases
        seen = set()
        for node in ast.walk(ast.parse(path.read_text())):
            if not isinstance(node, ast.FunctionDef) or not node.name.startswith("test_"):
                continue
            selector = "=shared" if node.args.args else "=" + node.name
            if node.name in seen:
                yield f"{path.name}: {node.name} is defined twice"
            elif (str(path), selector) not in endings:
                yield f"{path.name}: {node.name} never runs"
            seen.add(node.name)
        if seen and not re.search(r"^ *(node\.)?main\(", path.read_text(), re.MULTILINE):
            yield f"{path.name} does not call main, so its cases never run"


def programs_of(build):
    """{source file: the programs that it is compiled for, or its test's name in a shared program}"""
    found = collections.defaultdict(set)
    for entry in compiled.commands(build):
        name = re.search(r"-Dmain=main_(\w+)", entry["command"]) or re.search(r"CMakeFiles/([^/]+)\.dir/", entry["command"])
        found[Path(entry["file"])].add(name[1])
    return found


def tests_of(programs, tests):
    return [name for name, command in tests.items() if programs & {os.path.basename(word) for word in command}]


def check_programs(root, tests, programs):
    run = {os.path.basename(word) for command in tests.values() for word in command}
    for path in files(root):
        if path.match("test_*.c") and not run & programs.get(path, set()):
            yield f"{path.relative_to(root)} is in no program that a test runs"
        if path.match("fuzz_*.c") and path.name not in code(path.with_name("CMakeLists.txt")):
            yield f"{path.relative_to(root)} is in no fuzzer"


def is_script(path):
    return os.access(path, os.X_OK) or path.suffix == ".sh" or (
        path.suffix == ".py" and (path.name.startswith("test_") or '== "__main__"' in path.read_text()))


def names(text, caller, script):
    """Whether the text runs or imports the script. A name without an extension needs its directory."""
    if script.stem not in text:
        return False
    if script.suffix == ".py" and re.search(rf"^\s*(from|import) (\w+\.|\w+ import )?{script.stem}\b", text, re.MULTILINE):
        return True
    if script.suffix or (caller and caller.parent in script.parents):
        return re.search(rf"(?<![\w.-]){re.escape(script.name)}(?![\w.-])", text) is not None
    return re.search(rf"{script.parent.name}\W{{1,6}}{re.escape(script.name)}(?![\w.-])", text) is not None


def check_scripts(root, build, tests):
    todo = [(" ".join(word for command in tests.values() for word in command), None)]
    todo += [((build / "generated-documents.txt").read_text(), None)]  # the test layer runs these
    todo += [(code(root / name), root / name) for name in ENTRY_POINTS]
    todo += [(path.read_text(), path) for path in root.glob("tests/clients/*/client.json")]
    left = {path for path in files(root) if is_script(path)} - {root / name for name in FOUND_IN_PATH}
    while todo:
        text, caller = todo.pop()
        reached = {script for script in left if names(text, caller, script)}
        left -= reached
        todo += [(code(script), script) for script in reached]
    yield from (f"{path.relative_to(root)} never runs" for path in sorted(left))


def speed_tests(root, tests, programs):
    marks = re.compile(r"assert_speed|speed_is_checked|speed_deadline_ms|RING_UNTIL|CHECK_SPEED")
    for path in files(root):
        if path.match("test_*.c") and marks.search(path.read_text()):
            yield from tests_of(programs.get(path, set()), tests)
        elif path.match("system/*.py") or path.match("system/*/*.py"):
            for node in ast.parse(path.read_text()).body:
                if isinstance(node, ast.FunctionDef) and marks.search(ast.unparse(node)):
                    case = "shared" if node.args.args else node.name[5:]
                    yield f"system_{path.stem}.{case if node.name.startswith('test_') else '[^.]*'}"  # any case may call a helper


def main(arguments):
    if len(arguments) != 2 + (arguments[:1] == ["--speed"]):
        sys.exit(__doc__)
    root, build = (Path(word).resolve() for word in arguments[-2:])
    tests, programs = listed("ctest", "--test-dir", build), programs_of(build)
    if arguments[0] == "--speed":
        print("^(" + "|".join(sorted(set(speed_tests(root, tests, programs)))) + ")$")
        return 0
    # -FA: a fixture that another suite needs too is counted where its label puts it.
    suites = {name: listed(root / "tests/suite", name, build, "-FA", ".*") for name in RUNS_SUITE}
    print(", ".join(f"{len(suite)} tests in {name}" for name, suite in suites.items()))
    checks = {"suites": check_suites(root, tests, suites), "cases": check_cases(root, tests),
              "programs": check_programs(root, tests, programs), "scripts": check_scripts(root, build, tests)}
    failed = 0
    for name, findings in checks.items():
        found = list(findings)
        print("".join(f"  {line}\n" for line in found) + ("FAIL " if found else "ok   ") + name)
        failed += bool(found)
    print(f"{len(checks) - failed} passed, {failed} failed")
    return int(failed > 0)


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
