"""Prints the result of a run."""
import collections

Row = collections.namedtuple("Row", "event seconds pause_s target_s p99_s status")


def quantile(values, share):
    return sorted(values)[int(len(values) * share)] if values else 0.0


def duration(seconds):
    return "-" if seconds is None else f"{seconds * 1000:.0f} ms" if seconds < 1 else f"{seconds:.1f} s"


def show(rows, findings, problems):
    lines = [("EVENT", "LASTED", "LONGEST PAUSE", "TARGET", "99TH PERCENTILE", "WRIT STATUS")]
    lines += [(row.event, *map(duration, row[1:5]), row.status) for row in rows]
    print()
    for line in lines if rows else ():
        print("{:17} {:>8} {:>14} {:>7} {:>16}  {}".format(*line))
    print()
    for name, value, target in findings.figures:
        print(f"{name}: {value}" + (f" (target: {target})" if target else ""))
    known = {name: detail for name, (ok, detail) in findings.checks.items() if not ok and name in findings.known}
    print()
    for name, detail in known.items():
        print(f"known failure {name}: {findings.known[name]}\n    {detail[:400]}")
    for problem in problems:
        print(f"FAIL {problem}")
    passed = sum(ok for ok, _ in findings.checks.values())
    print(f"{'FAILED' if problems else 'ok'}: {passed} of {len(findings.checks)} checks passed; known failures: {len(known)}", flush=True)
