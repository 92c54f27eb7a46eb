"""Runs one scenario for several pairs of programs, each in a thread, and compares the results after every step."""
import dataclasses
import threading
import time
from collections.abc import Callable
from typing import Any

from comparison.results import Changes, differences, shown

PATIENCE_S = 30.0
PATIENCE_AFTER_FAILURE_S = 1.0


class Diverged(Exception):
    """The sides are no longer at the same step. It is raised in all of them."""


@dataclasses.dataclass
class Report:
    changes: Changes
    patience_s: float = PATIENCE_S
    is_verbose: bool = False
    steps: int = 0
    failures: list[str] = dataclasses.field(default_factory=list)
    succeeded: set[str] = dataclasses.field(default_factory=set)  # the requests, as in the names of steps
    rejected: set[str] = dataclasses.field(default_factory=set)

    def fail(self, text: str) -> None:
        self.failures.append(text)
        self.patience_s = min(self.patience_s, PATIENCE_AFTER_FAILURE_S)


class Lockstep:
    """The first side is the reference. A node updates much of what it reports in the background, so all sides repeat a
    query until they agree. A step that changes something is never repeated."""

    def __init__(self, labels: list[str], report: Report) -> None:
        self.labels, self.report = labels, report
        self.posted: dict[str, tuple[str, Any, bool]] = {}
        self.barrier = threading.Barrier(len(labels), self.compare)
        self.must_repeat = self.has_diverged = False

    def step(self, label: str, name: str, observe: Callable[[], Any], is_query: bool = False) -> None:
        start = time.monotonic()
        while True:
            waited_s = time.monotonic() - start
            self.posted[label] = name, observe(), is_query and waited_s < self.report.patience_s
            self.barrier.wait()
            if self.has_diverged:
                raise Diverged
            if not self.must_repeat:
                return
            time.sleep(0.05 + waited_s / 4)

    def compare(self) -> None:
        name, expected, may_repeat = self.posted[self.labels[0]]
        names = {label: posted[0] for label, posted in self.posted.items()}
        self.has_diverged = len(set(names.values())) > 1
        if self.has_diverged:
            self.report.fail(f"the sides have reached different steps: {names}")
            return
        found: dict[str, str] = {}
        for label in self.labels[1:]:
            for difference in differences(expected, self.posted[label][1]):
                if not self.report.changes.explains(name, difference):
                    found.setdefault(difference, label)
        self.must_repeat = bool(found) and may_repeat
        if self.must_repeat:
            return
        self.report.steps += 1
        if self.report.is_verbose:
            print(f"{name} == {shown(expected)}\n", end="", flush=True)
        for difference, label in found.items():
            self.report.fail(f"[{label}] {name} => {difference}")
