"""Measures the selected rows, and prints the table. tests/bench/run_interfaces starts it."""
import argparse
import contextlib
import gc
import itertools
import os
import re
import statistics
import sys
from pathlib import Path
from typing import NamedTuple

import http_rows
import python_rows
import validation_rows
from measuring import BenchNode, Row


class Result(NamedTuple):
    cost_us: float
    ratios: list[float]  # to the baseline, of each round

    @property
    def ratio(self) -> float:
        return statistics.median(self.ratios)

    def cells(self) -> list[str]:
        return [f"{self.cost_us:.1f}", f"{self.ratio:.2f} ({min(self.ratios):.2f} to {max(self.ratios):.2f})"]


def measure(row: Row, size: int, rounds: int) -> Result:
    """The job and its baseline take turns, so that whatever else the machine does affects both."""
    job, baseline = row.prepare(size)
    gc.collect()
    gc.freeze()  # or the job in which a full collection falls would pay for the objects of all others
    pairs = [(job(), baseline()) for _ in range(rounds)]
    return Result(statistics.median(own for own, _ in pairs) * 1e6, [own / other for own, other in pairs])


def compare_with_target(row: Row, small: Result, large: Result) -> tuple[str, bool]:
    """Returns the target's text, and whether it is met."""
    if row.growth_target is not None:
        return f"{row.growth_target} times the time at 10 times the size", large.cost_us <= row.growth_target * small.cost_us
    if row.target is not None:
        return str(row.target), max(small.ratio, large.ratio) <= row.target
    return "", True


def print_line(cells: list[str]) -> None:
    print("| " + " | ".join(cells) + " |", flush=True)


def main() -> int:
    parser = argparse.ArgumentParser(prog="run_interfaces BUILD")
    parser.add_argument("--only", type=re.compile, default="", metavar="PATTERN")
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument("--before", type=Path, metavar="PROGRAM")
    options = parser.parse_args()
    node, before = BenchNode(os.environ["WRIT_BINARY"]), BenchNode(str(options.before.resolve())) if options.before else None
    rows = [row for row in itertools.chain(python_rows.rows(node), validation_rows.rows(node), http_rows.rows(node, before))
            if options.only.search(row.name)]
    if not rows or options.rounds < 1:
        parser.error("nothing would be measured")
    missed = 0
    with contextlib.ExitStack() as running:
        for each in filter(None, (node, before)):
            running.enter_context(each).set_up()
        print_line(["Job", "Baseline", "µs for a record", "Ratio", "µs at ten times the size", "Ratio", "Target"])
        print("|---" * 7 + "|")
        for row in rows:
            small, large = (measure(row, size, options.rounds) for size in python_rows.SIZES)
            target, is_met = compare_with_target(row, small, large)
            missed += not is_met
            print_line([row.name, row.baseline, *small.cells(), *large.cells(), target if is_met else f"{target}, **missed**"])
    return 1 if missed else 0


if __name__ == "__main__":
    sys.exit(main())
