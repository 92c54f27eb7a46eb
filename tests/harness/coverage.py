#!/usr/bin/env python3
"""Prints how many lines of each module the cluster simulator executes, and fails if a part in REQUIRED is below 70%.

Further arguments go to cluster_sim in the place of --mix. The build is kept, so a second run compiles only what has changed."""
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
LEAST_PERCENT = 70
REQUIRED = {
    "broker/queues": r"node/broker/queues/",
    "queue": r"node/queue/",
    "attachments": r"node/attachments/|node/(admit|broker|events)/.*(object|attachment)",
    "idempotency keys": r"node/broker/.*(idempotency|outcomes)",
    "the gateway's core": r"node/(events|webhook)/",
    "HTTP queues": r"node/events/queue/",
    "webhooks": r"node/webhook/",
}
Lines = dict[str, dict[int, bool]]  # for each file and executable line, whether it was executed


def build(directory: Path, jobs: int) -> None:
    if not (directory / "build.ninja").exists():
        subprocess.run(["cmake", "--preset", "release", "-B", str(directory), "-DCMAKE_C_COMPILER=gcc",
                        "-DCMAKE_C_FLAGS_RELWITHDEBINFO=-O0 -g1 --coverage -fprofile-update=single -DWRIT_COVERAGE",
                        "-DCMAKE_CXX_FLAGS_RELWITHDEBINFO=-O0", "-DCMAKE_EXE_LINKER_FLAGS=--coverage", "-DWRIT_OPTIMIZED="],
                       cwd=ROOT, check=True, stdout=subprocess.DEVNULL)
    subprocess.run(["ninja", "-C", str(directory), "--quiet", f"-j{jobs}", "cluster_sim"], check=True)


def play(command: list[str]) -> bool:
    done = subprocess.run(command, check=False, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
    if done.returncode:
        print(done.stdout, end="")
    return done.returncode == 0


def read_lines(directory: Path) -> Lines:
    """Reads the simulator's current objects, including those that were never executed."""
    inputs = subprocess.check_output(["ninja", "-C", str(directory), "-t", "commands", "cluster_sim"], text=True)
    notes = [f"{name}.gcno" for name in re.findall(r" -o ((?!tests/)\S+\.c)\.o ", inputs)]
    output = subprocess.check_output(["gcov", "--json-format", "--stdout", *notes], cwd=directory, stderr=subprocess.DEVNULL)
    lines: Lines = defaultdict(dict)
    for report in output.splitlines():
        for file in json.loads(report)["files"]:
            name = os.path.relpath(directory / file["file"], ROOT)
            for line in file["lines"] if re.match(r"(node|controlplane|governance)/.*\.c$", name) else []:
                number = line["line_number"]
                lines[name][number] = lines[name].get(number, False) or line["count"] > 0
    return lines


def show(title: str, lines: Lines, pattern: str) -> float:
    executed = [hit for name, file in lines.items() if re.match(pattern, name) for hit in file.values()]
    percent = 100 * sum(executed) / len(executed) if executed else 0
    print(f"{percent:5.1f}% of {len(executed):5}  {title}")
    return percent


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, allow_abbrev=False)
    parser.add_argument("--build", type=Path, default=ROOT / "build/coverage", help="the build directory")
    parser.add_argument("--seed", type=int, default=1, help="the first seed")
    parser.add_argument("--count", type=int, default=FIXED_SEEDS, help="the number of seeds")
    parser.add_argument("--jobs", type=int, default=len(os.sched_getaffinity(0)))
    parser.add_argument("--add", action="store_true", help="add to the counts of earlier runs")
    parser.add_argument("--files", metavar="REGEX", help="list these files and their missed lines instead of the modules")
    args, modes = parser.parse_known_args()
    directory = args.build.resolve()
    build(directory, args.jobs)
    for counts in [] if args.add else directory.rglob("*.gcda"):
        counts.unlink()
    command = [str(directory / "tests/harness/cluster_sim"), "--quiet", *(modes or ["--mix"]), "--seed"]
    with ThreadPoolExecutor(args.jobs) as pool:
        held = list(pool.map(play, [[*command, str(args.seed + i)] for i in range(args.count)]))
    lines = read_lines(directory)
    if args.files:
        for name in sorted(name for name in lines if re.search(args.files, name)):
            missed = " ".join(str(number) for number, hit in sorted(lines[name].items()) if not hit)
            show(f"{name}: {missed}", lines, re.escape(name))
    else:
        for module in sorted({str(Path(name).parent) for name in lines}):
            show(module, lines, re.escape(module) + "/[^/]*$")
    print(f"\nAt least {LEAST_PERCENT}% is required of:")
    low = [part for part, pattern in REQUIRED.items() if show(part, lines, pattern) < LEAST_PERCENT]
    if low:
        print("FAIL: too little is executed of " + ", ".join(low))
    return 1 if low or not all(held) else 0


if __name__ == "__main__":
    sys.exit(main())
