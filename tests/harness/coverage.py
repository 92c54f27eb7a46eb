#!/usr/bin/env python3
"""Prints how many lines of each module are executed, and fails if a required part is below its limit.

By default it plays the cluster simulator, to which further arguments go in the place of --mix. With --sanitized, it runs what
the gate and the soak run under sanitizers, and further arguments go to CTest. It uses no sanitizer itself.
The build is kept, so a second run compiles only what has changed."""
import argparse
import json
import os
import re
import subprocess
import sys
from collections import defaultdict
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
FIXED_SEEDS = 120
SIMULATED_PERCENT, SANITIZED_PERCENT = 70, 90
SIMULATED = {
    "broker/queues": r"node/broker/queues/",
    "queue": r"node/queue/",
    "attachments": r"node/attachments/|node/(admit|broker|events)/.*(object|attachment)",
    "idempotency keys": r"node/broker/.*(idempotency|outcomes)",
    "the gateway's core": r"node/(events|webhook)/",
    "HTTP queues": r"node/events/queue/",
    "webhooks": r"node/webhook/",
}
# The modules that read users' input. The signing code in governance/clients runs in users' programs.
SANITIZED = {module: module + "/" for module in [
    *sorted(f"governance/{path.parent.name}" for path in ROOT.glob("governance/*/CMakeLists.txt") if path.parent.name != "clients"),
    *(f"controlplane/{name}" for name in ("asyncapi", "csv", "documents", "draft", "http", "registry")),
    *(f"node/{name}" for name in ("admit", "events", "kafka", "wire"))]}
SELECTIONS = dict(re.findall(r"^(of_\w+)='(.*)'$", (ROOT / "tests/system/sanitized").read_text(), re.MULTILINE))
SUITES = ("unit", "corpora", "system")
Lines = dict[str, dict[int, bool]]  # for each file and executable line, whether it was executed
Functions = dict[str, dict[str, bool]]  # likewise for each function


def build(directory: Path, jobs: int, target: str) -> None:
    subprocess.run(["cmake", "--preset", "release", "-B", str(directory), "-DCMAKE_C_COMPILER=gcc",
                    "-DCMAKE_C_FLAGS_RELWITHDEBINFO=-O0 -g1 --coverage -fprofile-update=single -DWRIT_COVERAGE",
                    "-DCMAKE_CXX_FLAGS_RELWITHDEBINFO=-O0", "-DCMAKE_EXE_LINKER_FLAGS=--coverage", "-DWRIT_OPTIMIZED=",
                    "-DWRIT_AS_SANITIZED=ON"], cwd=ROOT, check=True, stdout=subprocess.DEVNULL)
    subprocess.run(["ninja", "-C", str(directory), "--quiet", f"-j{jobs}", target], check=True)


def play(command: list[str]) -> bool:
    done = subprocess.run(command, check=False, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
    if done.returncode:
        print(done.stdout, end="")
    return done.returncode == 0


def play_suite(suite: str, directory: Path, arguments: list[str]) -> None:
    """Failures are only printed. The gate decides on these tests, and here a process that may not write its counts reports that."""
    run = str(ROOT / "tests/suite")
    if suite == "corpora":
        play([str(ROOT / "tests/fuzz/run"), "--replay", str(directory)])
    else:
        play([run, "quick", str(directory), "-L", f"^{suite}$", "-E", SELECTIONS["of_memory"], *arguments])
    if suite == "system" and not arguments:
        play([run, "gate", str(directory), "-R", SELECTIONS["of_input"]])


def read_counts(directory: Path, target: str) -> tuple[Lines, Functions]:
    """Reads the target's current objects, including those that were never executed."""
    inputs = subprocess.check_output(["ninja", "-C", str(directory), "-t", "commands", target], text=True)
    notes = [f"{name}.gcno" for name in re.findall(r" -o ((?!tests/)\S+\.c)\.o ", inputs)]
    output = subprocess.check_output(["gcov", "--json-format", "--stdout", *notes], cwd=directory, stderr=subprocess.DEVNULL)
    lines: Lines = defaultdict(dict)
    functions: Functions = defaultdict(dict)
    for report in output.splitlines():
        for file in json.loads(report)["files"]:
            name = os.path.relpath(directory / file["file"], ROOT)
            if not re.match(r"(node|controlplane|governance)/.*\.c$", name):
                continue
            for line in file["lines"]:
                number = line["line_number"]
                lines[name][number] = lines[name].get(number, False) or line["count"] > 0
            for function in file["functions"]:
                functions[name][function["name"]] = functions[name].get(function["name"], False) or function["execution_count"] > 0
    return lines, functions


def show(title: str, lines: Lines, pattern: str) -> float:
    executed = [hit for name, file in lines.items() if re.match(pattern, name) for hit in file.values()]
    percent = 100 * sum(executed) / len(executed) if executed else 0
    print(f"{percent:5.1f}% of {len(executed):5}  {title}")
    return percent


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, allow_abbrev=False)
    parser.add_argument("--build", type=Path, default=ROOT / "build/coverage", help="the build directory")
    parser.add_argument("--sanitized", nargs="*", choices=SUITES, metavar="SUITE", help=f"all, or some of: {', '.join(SUITES)}")
    parser.add_argument("--seed", type=int, default=1, help="the first seed")
    parser.add_argument("--count", type=int, default=FIXED_SEEDS, help="the number of seeds")
    parser.add_argument("--jobs", type=int, default=len(os.sched_getaffinity(0)))
    parser.add_argument("--add", action="store_true", help="add to the counts of earlier runs")
    parser.add_argument("--files", metavar="REGEX", help="list these files, their missed lines and their uncalled functions instead of the modules")
    args, further = parser.parse_known_args()
    directory = args.build.resolve()
    is_simulated = args.sanitized is None
    required, least_percent = (SIMULATED, SIMULATED_PERCENT) if is_simulated else (SANITIZED, SANITIZED_PERCENT)
    build(directory, args.jobs, "cluster_sim" if is_simulated else "all")
    for counts in [] if args.add else directory.rglob("*.gcda"):
        counts.unlink()
    held: list[bool] = []
    if is_simulated:
        command = [str(directory / "tests/harness/cluster_sim"), "--quiet", *(further or ["--mix"]), "--seed"]
        with ThreadPoolExecutor(args.jobs) as pool:
            held = list(pool.map(play, [[*command, str(args.seed + i)] for i in range(args.count)]))
    else:
        for suite in args.sanitized or SUITES:
            play_suite(suite, directory, further)
    lines, functions = read_counts(directory, "cluster_sim" if is_simulated else "writ")
    if args.files:
        for name in sorted(name for name in lines if re.search(args.files, name)):
            missed = [str(number) for number, hit in sorted(lines[name].items()) if not hit]
            uncalled = [f"{function}()" for function, hit in sorted(functions[name].items()) if not hit]
            show(f"{name}: {' '.join(missed + uncalled)}", lines, re.escape(name))
    elif is_simulated:
        for module in sorted({str(Path(name).parent) for name in lines}):
            show(module, lines, re.escape(module) + "/[^/]*$")
    print(f"\nAt least {least_percent}% is required of:")
    low = [part for part, pattern in required.items() if show(part, lines, pattern) < least_percent]
    if low:
        print("FAIL: too little is executed of " + ", ".join(low))
    return 1 if low or not all(held) else 0


if __name__ == "__main__":
    sys.exit(main())
