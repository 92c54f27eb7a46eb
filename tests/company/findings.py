"""Collects the checks and figures of a run, and compares the failures with known-failures.txt."""
import contextlib
import traceback

from paths import HERE


def read_known(scale, text=None):
    """Returns the fault for each check that must fail at this scale."""
    text = (HERE / "known-failures.txt").read_text() if text is None else text
    rows = [line.split(None, 2) for line in text.splitlines() if line.strip() and not line.startswith("#")]
    return {name: fault for name, scales, fault in rows if scales == "all" or scale >= float(scales.removeprefix(">="))}


class Findings:
    """The name of a check begins with its step and a period, as in `age.catalogue`."""

    def __init__(self, known=None, say=print):
        self.known, self.say, self.checks, self.figures = known or {}, say, {}, []

    def check(self, name, ok, detail=""):
        """A check that is made several times keeps its first failure."""
        if self.checks.get(name, (True,))[0]:
            self.checks[name] = bool(ok), " ".join(str(detail).split())
            if not ok:
                self.say(f"  {'known failure' if name in self.known else 'FAIL'} {name}: {self.checks[name][1][:600]}")
        return bool(ok)

    def figure(self, name, value, target=""):
        self.figures.append((name, f"{value:.3g}" if isinstance(value, float) else str(value), str(target or "")))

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
        found = [f"{name}: {detail}" for name, (ok, detail) in self.checks.items() if not ok and name not in self.known]
        for name in self.known:
            if name not in self.checks:
                if name.partition(".")[0] not in skipped:
                    found.append(f"{name} is in known-failures.txt, but was not checked")
            elif self.checks[name][0]:
                found.append(f"{name} passes; remove it from known-failures.txt ({self.checks[name][1]})")
        return found
