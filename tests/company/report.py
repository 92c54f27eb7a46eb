"""Prints the result of a run."""
import collections

from findings import LIST

Row = collections.namedtuple("Row", "event seconds pause_s target_s p99_s status idle", defaults=[None])


def quantile(values, share):
    return sorted(values)[int(len(values) * share)] if values else 0.0


def duration(seconds):
    return "-" if seconds is None else f"{seconds * 1000:.0f} ms" if seconds < 1 else f"{seconds:.1f} s"


def show_table(rows):
    lines = [("EVENT", "LASTED", "LONGEST PAUSE", "TARGET", "", "99TH PERCENTILE", "IDLE", "WRIT STATUS")]
    lines += [(row.event, *map(duration, row[1:4]), "missed" if row.target_s and row.pause_s > row.target_s else "", duration(row.p99_s),
               "-" if row.idle is None else f"{row.idle:.0%}", row.status) for row in rows]
    for line in lines if rows else ():
        print("{:17} {:>8} {:>14} {:>7} {:6} {:>16} {:>5}  {}".format(*line))


def show_targets(findings):
    for name, (is_met, value, wanted) in sorted(findings.targets.items(), key=lambda item: not item[1].is_met):
        ceiling = findings.ceilings.get(name)
        if is_met:
            print(f"met    {name}: {value} (target: {wanted})" + ("; listed as missed" if ceiling else ""))
        else:
            print(f"MISSED {name}: {value} (target: {wanted}); " + (f"listed with the ceiling {ceiling.number:g}" if ceiling else f"not in {LIST}"))


def show(rows, findings, problems):
    print()
    show_table(rows)
    print()
    for name, value, limit in findings.figures:
        print(f"{name}: {value}" + (f" (limit: {limit})" if limit else ""))
    print()
    show_targets(findings)
    expected = {name: detail for name, (ok, detail) in findings.checks.items() if not ok and findings.expected(name)}
    print()
    for name, detail in expected.items():
        print(f"expected failure {name}: {findings.expected(name)}\n    {detail[:400]}")
    for problem in problems:
        print(f"FAIL {problem}")
    passed = sum(ok for ok, _ in findings.checks.values())
    missed = sum(not target.is_met for target in findings.targets.values())
    print(f"{'FAILED' if problems else 'ok'}: {passed} of {len(findings.checks)} checks passed; expected failures: {len(expected)}; "
          f"missed targets: {missed} of {len(findings.targets)}", flush=True)
