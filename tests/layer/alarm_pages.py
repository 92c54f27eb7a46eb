#!/usr/bin/env -S python3 -B
"""Prints deploy/alarms.yaml ("rules") or the sections of docs/reference/alarms.md ("index") from alarm/alarms.def."""
import json
import re
import string
import sys
import textwrap

import tables

HEAD = """\
# Alarms for Prometheus; docs/reference/alarms.md says what each one means and what to do.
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
    thresholds = dict(row for alarm in alarms for row in alarm.get("ALARM_THRESHOLD", []))  # the group shares them
    yield from (f"  # {line}" for comment in group[2:] for line in comment.splitlines())
    yield f"  - name: {group[0]}\n    rules:"
    for alarm in alarms:
        name, severity, _ = alarm["ALARM"]
        for expression, duration, summary, *comment in alarm.get("ALARM_RULE", []):
            yield " # ".join([f"      - alert: {name}", *comment])
            for key, text in ("expr", expression), ("for", duration):
                if text:
                    yield f"        {key}: {string.Template(text).substitute(thresholds)}"
            yield f"        labels: {{severity: {severity}}}\n        annotations: {{summary: {json.dumps(summary)}}}"


def wrapped(paragraph):
    """Breaks lines at 120 columns, but not within code or a link."""
    joined = re.sub(r"`[^`]+`|\[[^]]+\]\(", lambda match: match[0].replace(" ", "\0"), paragraph)
    return textwrap.fill(joined, 120, break_long_words=False, break_on_hyphens=False).replace("\0", " ")


def section(alarm):
    name, severity, remedy = alarm["ALARM"]
    assert "ALARM_MANUAL" in alarm or "ALARM_RULE" not in alarm, f"{name} has a rule, but no ALARM_MANUAL"
    ((text,),) = alarm.get("ALARM_MANUAL", [[remedy]])
    sources = ["rule"] * ("ALARM_RULE" in alarm) + [f"`{row[0]}`" for row in alarm.get("ALARM_TEXT", [])]
    paragraphs = [f"Severity `{severity}`, raised by {', '.join(sources)}.", *text.split("\n\n")]
    return "\n\n".join([f"### {name}", *map(wrapped, paragraphs)])


def main():
    groups = read()
    if sys.argv[1] == "rules":
        print(HEAD, "\n\n".join("\n".join(rule_lines(*group)) for group in groups), sep="\n")
        return
    tables.require_used(row[0] for _, alarms in groups for alarm in alarms for row in alarm.get("ALARM_TEXT", []))
    for group, alarms in groups:
        print(f"\n## {group[1]}", *map(section, alarms), sep="\n\n")


if __name__ == "__main__":
    main()
