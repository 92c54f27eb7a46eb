#!/usr/bin/env -S python3 -B
"""Reads tests/expected-failures.txt, and compares results with the ceilings of its lines.

expected_failures.py NAME RESULT: exits with status 1 if the result is beyond the ceiling of that line.
"""
import re
import sys
from pathlib import Path
from typing import NamedTuple

LIST = "tests/expected-failures.txt"


class Ceiling(NamedTuple):
    """The worst result that is tolerated."""
    relation: str  # "<=" or ">="
    number: float

    def allows(self, result: float) -> bool:
        return result <= self.number if self.relation == "<=" else result >= self.number


def read_list(text: str | None = None) -> list[list[str]]:
    """Returns the name, the kind and the fault of each line."""
    text = (Path(__file__).resolve().parents[2] / LIST).read_text("utf-8") if text is None else text
    return [line.split(None, 2) for line in text.splitlines() if line.strip() and not line.startswith("#")]


def ceilings_of(listed: list[list[str]]) -> dict[str, Ceiling]:
    found = {}
    for name, kind, _ in listed:
        if match := re.fullmatch(r"varies([<>]=)(\d+(?:\.\d+)?)", kind):
            found[name] = Ceiling(match[1], float(match[2]))
        elif kind.startswith("varies"):
            raise ValueError(f"{name} has no ceiling in {LIST}")
    return found


def excess(name: str, result: float, ceiling: Ceiling) -> str | None:
    """Describes a result that is beyond the ceiling."""
    if ceiling.allows(result):
        return None
    return f"{name} is {result:.4g}, but {LIST} requires {ceiling.relation} {ceiling.number:g}"


def is_tolerated(name: str, result: float) -> bool:
    """Whether a result is within the ceiling of a line that must exist. If not, prints why."""
    problem = excess(name, result, ceilings_of(read_list())[name])
    if problem:
        print(f"FAIL {problem}", flush=True)
    return problem is None


if __name__ == "__main__":
    sys.exit(int(not is_tolerated(sys.argv[1], float(sys.argv[2]))) if len(sys.argv) == 3 else __doc__)
