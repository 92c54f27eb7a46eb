#!/usr/bin/env python3
"""Prints the tables of docs/reference/metrics.md from the modules' definitions (see base/metrics.h)."""
import pathlib
import re
import sys

SECTIONS = {  # in the page's order, with their introductions
    "Process": "",
    "Controller, clocks and certificates": "",
    "Findings": "[Monitor a cluster](../how-to/monitor.md#set-up-prometheus-and-alerts) explains how to alert on these.",
    "Catalogue and Raft": "",
    "Partitions and replication": "",
    "Connections between nodes": "",
    "Disk and journal": "",
    "Damage and scrubs": "",
    "Compaction": "",
    "Tiered storage": "Only nodes that have `tier-store`, or replicas of a tiered topic, report these.",
    "Links": "These metrics exist only while the cluster has a [Link](links.md). They are updated once a second.",
    "Replies": "The node that checks a service's [replies](../how-to/replies.md) reports these.",
    "Attachments": "The leader of partition 0 of [`NAME.objects`](attachments.md) reports these.",
    "Admin API, audit log and ledger": "",
    "Connections and network": "",
    "Requests": "",
    "Logins and quotas": "",
    "Usage by team": "Add up the nodes with `sum by (team)`. The label is `(none)` for [usage](../how-to/permissions.md#see-what-teams-use) without a team.",
    "TLS and OAuth": "These metrics exist only when the corresponding feature is configured.",
    "Topics": "",
    "Queues": "The metrics with labels cover the partitions that the node leads.",
    "Validation": "",
    "Replay protection and deduplication": "",
    "Consumer lag": "[Monitor a cluster](../how-to/monitor.md#lag-metrics) explains how to interpret these metrics.",
    "Group coordinators": "",
    "Transactions": "",
    "Events over HTTP": "",
    "OpenTelemetry": "These metrics exist only when the [export](../how-to/monitor.md#export-to-opentelemetry) is configured.",
}
COLUMNS = ("Name", "Type", "Labels", "Description")  # a table leaves out a column that is empty
ROW = re.compile(r'METRIC\w*\((?:\w+, )?"(\w+)", (GAUGE|COUNTER|HISTOGRAM), [^"]*"([^"]+)"(.*)\)')


def read(path, tables):
    rows = None
    for line in map(str.strip, path.read_text(encoding="utf-8").splitlines()):
        if m := re.fullmatch(r'METRIC_SECTION\("(.*)"\)', line):
            rows = tables[m[1]]
        elif m := re.fullmatch(r'METRIC_MANUAL\("(.*)"\)', line):
            rows[-1][-1] = m[1]
        elif m := ROW.fullmatch(line):
            labels = ", ".join(re.findall(r'"\w+"', m[4])).replace('"', "`")
            rows.append([f"`{m[1]}`", m[2].lower(), labels, m[3].replace("__consumer_offsets", "`__consumer_offsets`")])
        elif line.startswith("METRIC"):
            sys.exit(f"{path}: cannot read {line}")


def main():
    tables = {heading: [] for heading in SECTIONS}
    for path in sorted(pathlib.Path(__file__).resolve().parents[2].glob("node/**/*metrics.def")):
        read(path, tables)
    for heading, introduction in SECTIONS.items():
        print(f"\n## {heading}\n\n{introduction}".rstrip())
        rows = tables[heading]
        columns = [i for i in range(len(COLUMNS)) if any(row[i] for row in rows)]
        print("\n|", " | ".join(COLUMNS[i] for i in columns), "|\n" + "|---" * len(columns) + "|")
        for row in rows:
            print("|", " | ".join(row[i] for i in columns), "|")


if __name__ == "__main__":
    main()
