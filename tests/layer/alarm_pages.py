#!/usr/bin/env -S python3 -B
"""Prints deploy/alarms.yaml ("rules") or the tables of docs/reference/alarms.md ("index") from alarm/alarms.def."""
import json
import os
import re
import string
import sys

import tables

HEAD = """\
# Alarms for Prometheus; docs/how-to/runbook.md says what each one means and what to do.
# In prometheus.yml:  rule_files: [alarms.yaml]  and a scrape job named "writ" with each node's admin
# address. severity "page": wake somebody; "ticket": in working hours.
# Rules that test the age of the process also report what happened before its first scrape.
# Generated from governance/alarm/alarms.def.
groups:"""


def read():
    """The groups, each with its alarms. An alarm maps each macro to its rows."""
    groups = []
    for macro, *row in tables.rows("governance/alarm/alarms.def"):
        if macro == "ALARM_GROUP":
            groups.append((row, []))
        elif macro == "ALARM":
            assert row[1] in ("page", "ticket"), row
            groups[-1][1].append({macro: row})
        elif macro != "ALARM_LEAD":
            groups[-1][1][-1].setdefault(macro, []).append(row)
    return groups


def rule_lines(group, alarms):
    yield from (f"  # {line}" for comment in group[2:] for line in comment.splitlines())
    yield f"  - name: {group[0]}\n    rules:"
    for alarm in alarms:
        name, severity, _ = alarm["ALARM"]
        for expression, duration, summary, *comment in alarm.get("ALARM_RULE", []):
            yield " # ".join([f"      - alert: {name}", *comment])
            for key, text in ("expr", expression), ("for", duration):
                if text:
                    yield f"        {key}: {string.Template(text).substitute(dict(alarm.get('ALARM_THRESHOLD', [])))}"
            yield f"        labels: {{severity: {severity}}}\n        annotations: {{summary: {json.dumps(summary)}}}"


def index_row(alarm, pages):
    name, severity, remedy = alarm["ALARM"]
    assert name in pages or "ALARM_RULE" not in alarm, f"no page has a section for {name}"
    sources = ["Rule"] * ("ALARM_RULE" in alarm) + [f"`{row[0]}`" for row in alarm.get("ALARM_TEXT", [])]
    return [f"[{name}]({pages[name]}#{name.lower()})" if name in pages else name, severity, ", ".join(sources), remedy]


def main():
    groups, docs = read(), tables.ROOT / "docs"
    if sys.argv[1] == "rules":
        print(HEAD, "\n\n".join("\n".join(rule_lines(*group)) for group in groups), sep="\n")
        return
    tables.require_used(row[0] for _, alarms in groups for alarm in alarms for row in alarm.get("ALARM_TEXT", []))
    pages = {name: os.path.relpath(page, docs / "reference") for page in sorted(docs.rglob("*.md"))
             for name in re.findall(r"^### (\w+)$", page.read_text(encoding="utf-8"), re.MULTILINE)}
    for group, alarms in groups:
        print(f"\n## {group[1]}\n")
        tables.print_table(["Alarm", "Severity", "Raised by", "Remedy"], [index_row(alarm, pages) for alarm in alarms])


if __name__ == "__main__":
    main()
