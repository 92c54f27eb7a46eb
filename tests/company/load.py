"""Measures how idle the processors are, and finds the largest load that leaves a share of them idle."""
import os
import time
from collections.abc import Callable, Sequence
from pathlib import Path
from typing import Any

EVERYDAY_FACTORS, BULK_FACTORS = (0.25, 0.5, 1, 2, 4), (0.0625, 0.125, 0.25, 0.5, 1)
TRIAL_S = 5


def processor_ticks() -> tuple[int, int]:
    """The idle and the total time of the processors that this process may use."""
    names = {f"cpu{number}" for number in os.sched_getaffinity(0)}
    lines = [line.split() for line in Path("/proc/stat").read_text("ascii").splitlines()]
    rows = [[int(ticks) for ticks in line[1:9]] for line in lines if line[0] in names]
    return sum(row[3] + row[4] for row in rows), sum(map(sum, rows))


def idle_share(work: Callable[[], object]) -> float:
    before = processor_ticks()
    work()
    return idle_share_since(before)


def idle_share_since(before: tuple[int, int]) -> float:
    idle, total = processor_ticks()
    return (idle - before[0]) / max(1, total - before[1])


def largest_factor(factors: Sequence[float], idle_at: Callable[[float], float], wanted: float) -> float:
    """Tries the factors in rising order, and interpolates between the last two. If even the first is too large, it is the result."""
    passed = None
    for factor in factors:
        idle = idle_at(factor)
        if idle < wanted:
            return passed[0] + (factor - passed[0]) * (passed[1] - wanted) / (passed[1] - idle) if passed else factor
        passed = factor, idle
    return factors[-1]


def choose(week: Any, wanted: float) -> None:
    """Sets the everyday load and the bulk load. Each may use the processors alone, so the former is low during the latter."""
    traffic = week.traffic

    def tried(name: str, factor: float, idle: float) -> float:
        week.company.say(f"  {factor:g} times the {name} load leaves {idle:.0%} idle")
        return idle

    def everyday(factor: float) -> float:
        traffic.everyday_factor = factor
        return tried("everyday", factor, idle_share(lambda: time.sleep(TRIAL_S)))

    def bulk(factor: float) -> float:
        traffic.bulk_factor = factor
        return tried("bulk", factor, idle_share(lambda: traffic.bulk_load(TRIAL_S)))

    week.company.say("load")
    traffic.everyday_factor = EVERYDAY_FACTORS[0]
    time.sleep(2 * TRIAL_S)  # the first records are still being uploaded
    traffic.everyday_factor = largest_factor(EVERYDAY_FACTORS, everyday, wanted)
    traffic.bulk_factor = largest_factor(BULK_FACTORS, bulk, wanted)
    week.findings.figure("load: factor of the everyday load", traffic.everyday_factor)
    week.findings.figure("load: factor of the bulk load", traffic.bulk_factor)
    week.settle()
