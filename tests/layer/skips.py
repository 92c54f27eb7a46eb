#!/usr/bin/env python3
"""skips.py LIST REPORT...: fails if a test was skipped that LIST (tests/skips.txt) does not allow.

A REPORT is a JUnit file of tests/suite, or the log of a step, in which a line "skip NAME: ..." is a skip.
"""
import fnmatch
import re
import sys
from pathlib import Path
from xml.etree import ElementTree

# How cmocka, Python's unittest and tests/clients/run report a skipped case of a test that passes.
SKIPPED_CASE = re.compile(r"^\[  SKIPPED \] (\w+)$|^OK \((skipped)=\d+\)$|^\d+ (clients) as expected, \d+ not, [1-9]", re.MULTILINE)


def skipped(report):
    if report.suffix != ".xml":
        for name in re.findall(r"^skip ([^:]+):", report.read_text(), re.MULTILINE):
            yield f"{report.stem}:{name.replace(' ', '-')}"
        return
    for test in ElementTree.parse(report).iter("testcase"):
        if test.get("status") in ("notrun", "disabled"):
            yield test.get("name")
            continue
        for found in SKIPPED_CASE.finditer(test.findtext("system-out", "")):
            yield f"{test.get('name')}:{found[found.lastindex]}"


def main(listed, *reports):
    lines = [line for line in Path(listed).read_text().splitlines() if line and not line.startswith("#")]
    reasons = dict(line.split(maxsplit=1) for line in lines)
    names = sorted({name for report in reports for name in skipped(Path(report))})
    failed = 0
    for name in names:
        reason = next((why for pattern, why in reasons.items() if fnmatch.fnmatchcase(name, pattern)), None)
        print(f"skipped {name}: {reason}" if reason else f"FAIL {name} was skipped, and {listed} gives no reason")
        failed += not reason
    print(f"{len(names)} skipped, {failed} of them without a reason")
    return int(failed > 0)


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]) if len(sys.argv) > 2 else __doc__)
