"""Collects the checks, targets and figures of a run, and compares the failures with tests/expected-failures.txt."""
import collections
import contextlib
import traceback

import paths  # noqa: F401
from expected_failures import LIST, ceilings_of, excess

Target = collections.namedtuple("Target", "is_met value wanted")


class Findings:
    """The name of a check or a target begins with its step and a period, as in `age.catalogue`."""

    def __init__(self, listed=(), scale=1, say=print, has_ceilings=False):
        """has_ceilings: the run has the load for which the ceilings are stated."""
        self.say, self.checks, self.targets, self.figures = say, {}, {}, []
        self.known = {name: fault for name, kind, fault in listed if kind == "company" or (kind == "company>=1" and scale >= 1)}
        self.ceilings, self.has_ceilings, self.excesses = ceilings_of(listed), has_ceilings, []

    def expected(self, name):
        """The listed fault that explains a failure, or None."""
        return self.known.get(name)

    def check(self, name, ok, detail=""):
        """A check that is made several times keeps its first failure."""
        if self.checks.get(name, (True,))[0]:
            self.checks[name] = bool(ok), " ".join(str(detail).split())
            if not ok:
                self.say(f"  {'expected failure' if self.expected(name) else 'FAIL'} {name}: {self.checks[name][1][:600]}")
        return bool(ok)

    def target(self, name, is_met, value, wanted, result):
        """A missed target is reported. It fails the run only if `result`, a number in the unit of its line, is beyond its ceiling."""
        if self.has_ceilings and name in self.ceilings and (problem := excess(name, result, self.ceilings[name])):
            self.excesses.append(problem)
        self.targets[name] = Target(bool(is_met), text_of(value), text_of(wanted))

    def figure(self, name, value, limit=""):
        self.figures.append((name, text_of(value), str(limit or "")))

    @contextlib.contextmanager
    def attempt(self, name):
        """A check that fails if the block raises an exception. The run continues."""
        try:
            yield
        except Exception as error:  # noqa: BLE001
            if not isinstance(error, AssertionError):
                traceback.print_exc()
            self.check(name, False, f"{type(error).__name__}: {error}")
        else:
            self.check(name, True)

    def problems(self, skipped=()):
        """The reasons for which the run fails. `skipped` has the steps that were not requested."""
        found = [f"{name}: {detail}" for name, (ok, detail) in self.checks.items() if not ok and not self.expected(name)]
        for name in self.known:
            if name not in self.checks:
                if name.partition(".")[0] not in skipped:
                    found.append(f"{name} is in {LIST}, but was not checked")
            elif self.checks[name][0]:
                found.append(f"{name} passes; remove it from {LIST} ({self.checks[name][1]})")
        return found + self.excesses


def text_of(value):
    return f"{value:.3g}" if isinstance(value, float) else str(value)
