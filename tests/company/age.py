"""Repeats each recurring operation until its growth is known, and projects the company to three and ten years."""
import collections
import concurrent.futures
import dataclasses
import functools
import math

import age_coverage
import age_nodes
import age_shrink
from age_client import TEAM, Client, limit
from age_gauges import LIMITS, measure
from age_operations import OPERATIONS, Operation
from findings import Findings

YEARS, LEAK_BYTES = 10, 100
# What is proportional to a gauge, and its limit. The first two limits are those of the Helm chart and of the systemd unit.
COSTS = {"memory-bytes": ("catalogue-bytes", 2 << 30), "start-seconds": ("catalogue-bytes", 600),
         "audit-index-bytes": ("audit-bytes", LIMITS["audit-bytes"] // 2),
         "saved-catalogue-bytes": ("catalogue-bytes", None), "saved-audit-bytes": ("audit-bytes", None)}


@dataclasses.dataclass
class Growth:
    operation: Operation
    yearly: float
    repetitions: int
    total: collections.Counter

    def after(self, years, gauge):
        times = years * self.yearly
        if gauge != "audit-bytes":
            times = min(times, self.operation.kept, self.operation.kept_years * self.yearly)
        if gauge == "result-bytes":
            times = min(times, limit("CATALOGUE_IDEMPOTENCY_MAX"))
        return times * self.total[gauge] / self.repetitions


def text(value, gauge):
    if not gauge.endswith("bytes"):
        return f"{value:,.{int(value < 10)}f}"
    power = sum(value >= 1024 ** n for n in (1, 2, 3))
    return f"{value / 1024 ** power:.{int(power > 0)}f} {('B', 'KiB', 'MiB', 'GiB')[power]}"


def repeat(c, operation, before):
    """The first repetition creates what is needed only once, and does not count. Returns the Growth and the last measurement."""
    scale = c.company.scale
    done = max(operation.least, int(operation.most * min(scale, 1)))
    finish = operation.finish or (lambda _: None)
    c.find_controller()
    operation.perform(c, 0)
    finish(c)
    start = measure(c)
    with concurrent.futures.ThreadPoolExecutor(operation.at_once) as pool:
        list(pool.map(functools.partial(operation.perform, c), range(1, done + 1)))
    finish(c)
    end = measure(c)
    total = end - start
    if operation.finish:  # overlapping repetitions share audit records, which they do not at the real rate
        total["audit-bytes"] = done * (start - before)["audit-bytes"]
    return Growth(operation, operation.yearly * (scale if operation.is_scaled else 1), done, total), end


def project(now, growths, years, gauge):
    return now[gauge] + sum(growth.after(years, gauge) for growth in growths)


def check_limits(findings, new, growths):
    """An operation that reaches a limit alone fails its own check. The others are added up, so that an expected failure hides nothing."""
    for gauge, most in LIMITS.items():
        if most:
            excessive = [g for g in growths if project(new, [g], YEARS, gauge) >= most]
            for g in growths:
                days = 365 * YEARS * (most - new[gauge]) / max(1, g.after(YEARS, gauge))
                findings.check(f"age.{g.operation.name}.{gauge}", g not in excessive, f"each keeps {text(g.total[gauge] / g.repetitions, gauge)}, "
                               f"so {g.yearly:,.0f} a year reach the limit of {text(most, gauge)} in {days:,.0f} days")
            rest = project(new, [g for g in growths if g not in excessive], YEARS, gauge)
            findings.check(f"age.{gauge}", rest < most, f"{text(rest, gauge)} in {YEARS} years; the limit is {text(most, gauge)}")


def check_leak(findings, growth):
    each, most = growth.total["catalogue-bytes"] / growth.repetitions, growth.operation.row_bytes
    findings.check(f"age.{growth.operation.name}.leak", each < most, f"each keeps {each:.0f} bytes of rows, and may keep less than {most}")


def check_planted_leak(c, findings, last):
    """The operation with the fewest repetitions also lengthens a row."""
    backup = next(operation for operation in OPERATIONS if operation.name == "hourly-backup")

    def leaking_backup(c, i):
        backup.perform(c, i)
        c.apply({"kind": "Team", "name": TEAM, "contact": "#" + "x" * LEAK_BYTES * i})

    with findings.attempt("age.planted-leak-noticed"):
        trial = Findings(say=lambda _: None)
        check_leak(trial, repeat(c, dataclasses.replace(backup, perform=leaking_backup), last)[0])
        assert [problem.partition(":")[0] for problem in trial.problems()] == ["age.leaking-backup.leak"], trial.checks
        c.company.say(f"  the planted leak is noticed: {trial.problems()[0]}")


def check_catalogue(findings, new, growths):
    """Erasures do not count towards the size at which new schemas are rejected."""
    gauge, most = "catalogue-bytes", limit("CATALOGUE_REGISTRY_MAX_BYTES")
    others = project(new, [g for g in growths if g.operation.name != "erasure"], YEARS, gauge)
    findings.check("age.catalogue-without-erasures", others < most, f"{text(others, gauge)} in {YEARS} years; the limit is {text(most, gauge)}")
    total = project(new, growths, YEARS, gauge)
    findings.target("age.catalogue-in-ten-years", total <= most, text(total, gauge), text(most, gauge), total / (1 << 20))


def show(findings, gauge, after, most):
    findings.figure(f"{gauge} after 0, 3 and {YEARS} years", ", ".join(text(after(years), gauge) for years in (0, 3, YEARS)), most and text(most, gauge))


def measure_costs(c):
    c.back_up()
    files = {"saved-catalogue-bytes": c.backup.glob("*.json"), "saved-audit-bytes": c.backup.glob("audit/*"),
             "audit-index-bytes": c.company.node().data.glob("ledger.db")}
    return {**{name: sum(path.stat().st_size for path in paths) for name, paths in files.items()}, **age_nodes.visit(c), **measure(c)}


def check_costs(c, findings, new, growths):
    """A node with replicas needs more memory from the start. The catalogue cannot outgrow its own limit."""
    old, base = measure_costs(c), {**new, "memory-bytes": max(map(age_nodes.memory_bytes, c.company.nodes.values()))}

    def cost(name, gauge, years):
        size = min(project(new, growths, years, gauge), limit("CATALOGUE_STATE_MAX_BYTES") if gauge == "catalogue-bytes" else math.inf)
        return base[name] + max(0, old[name] - new[name]) / (old[gauge] - new[gauge]) * (size - new[gauge])

    for name, (gauge, most) in COSTS.items():
        show(findings, name, functools.partial(cost, name, gauge), most)
        if most:
            findings.check(f"age.{name}", cost(name, gauge, YEARS) < most, f"{text(cost(name, gauge, YEARS), name)} in {YEARS} years")


def check_coverage(findings):
    """Needs no cluster, so every run does it."""
    age_coverage.check_operations(findings)
    age_coverage.check_manual(findings, LIMITS)


def run(company, _catalogue, findings):
    c, growths = Client(company), []
    has_costs = company.scale >= 1  # below that, the growth is too small to tell its cost from noise
    if not has_costs:
        age_nodes.remove(c, age_nodes.add(c))
    new = last = collections.Counter(measure_costs(c) if has_costs else measure(c))
    for operation in OPERATIONS:
        with findings.attempt(f"age.{operation.name}"):
            growth, last = repeat(c, operation, last)
            growths.append(growth)
            check_leak(findings, growth)
            kept = ", ".join(f"{gauge} {text(total / growth.repetitions, gauge)}" for gauge, total in growth.total.items())
            company.say(f"  {operation.name}, {growth.yearly:,.0f} a year, repeated {growth.repetitions} times: {kept or 'nothing'}")
    check_planted_leak(c, findings, last)
    age_nodes.check_ids(c, findings)
    check_catalogue(findings, new, growths)
    check_limits(findings, new, growths)
    growing = [gauge for gauge in LIMITS if project(new, growths, YEARS, gauge) > new[gauge]]
    for gauge in growing:
        show(findings, gauge, functools.partial(project, new, growths, gauge=gauge), LIMITS[gauge])
    if has_costs:
        check_costs(c, findings, new, growths)
    age_shrink.check(c, findings)
