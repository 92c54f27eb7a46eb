#!/usr/bin/env python3
"""The steps of every client program, and the tables that are generated from recorded runs.

  report.py             prints the generated part of docs/reference/clients.md
"""
import datetime
import json
import os

import entering

HERE = os.path.dirname(os.path.realpath(__file__))
CODECS = ("none", "gzip", "snappy", "lz4", "zstd")
# Each column of a table: its title, the steps that it summarizes, and what they test.
COLUMNS = (
    ("Codecs", ["codec-" + c for c in CODECS],
     "Records are produced and read back uncompressed and with gzip, snappy, lz4 and zstd."),
    ("Idempotence", ["idempotent"], "An idempotent producer stores each record once and in order."),
    ("Signing", ["signed"], "Records signed with the helper are accepted and verify, and an unsigned one is rejected."),
    ("Rejection shows", ["refusal"], "An invalid record is rejected, and the others of its batch are accepted when resent."),
    ("After a rejection", ["after-rejection"],
     "The same producer, idempotent if the client has that, stores later records once and in order, also across a change of leader."),
    ("Quarantine", ["quarantine"], "An invalid record is quarantined without an error, and the others are read in order."),
    ("Gaps", ["gaps"], "All records are read once across [every kind of offset without a record](#offsets-without-a-record)."),
    ("Seek by time", ["seek-time"], "An offset is found by timestamp."),
    ("Transactions", ["transactions"],
     "Transactions with records and offsets are committed, aborted and fenced. `read_committed` sees only the committed ones."),
    ("Groups", ["group-join", "group-rebalance", "group-consume", "group-leave", "group-commits"],
     "Two members join a group, share the partitions, consume, leave and commit."),
    ("New group protocol", ["new-protocol"], "The same, with `group.protocol=consumer` (KIP-848)."),
    ("Failover", ["group-node-killed"], "The coordinator's node is killed while records are sent, and all records are read."),
    ("Admin", ["admin-topics", "admin-groups"],
     "Topics are created, listed, described, altered and deleted. A group is listed, described and deleted."),
)
REGISTRY_COLUMNS = (
    ("Avro", ["avro"], "The serializer registers its schema, and the records are read through another node."),
    ("JSON Schema", ["json"], "The same, with JSON Schema."),
    ("Protobuf", ["protobuf"], "The same, with Protobuf."),
    ("Latest version", ["latest"], "Records are written with the latest version, without registering a schema."),
    ("Evolution", ["evolve"], "A compatible version is accepted, and an incompatible one is rejected at once with the reason."),
    ("Contract", ["contract"], "The contract's schema is found, and another schema becomes a proposal at once."),
    ("Imports", ["files"], "Records are written with a contract's Protobuf schema that imports other files."),
    ("Admin", ["administration"], "A compatibility level is set, and a subject is deleted softly and permanently."),
    ("Failover", ["node-killed"], "One of three nodes is killed, and schemas are read and registered through the others."),
)
# The steps in the order in which a program performs them.
STEPS = ("after-rejection", "gaps", "admin-topics", *("codec-" + c for c in CODECS), "idempotent", "seek-time", "signed", "refusal",
         "quarantine", "transactions", "group-join", "group-rebalance", "group-consume", "group-node-killed", "group-leave",
         "group-commits", "admin-groups", "new-protocol")
KINDS = {"kafka": STEPS, "registry": tuple(step for _, steps, _ in REGISTRY_COLUMNS for step in steps)}


def record(path, results, args):
    """Puts these results into the file; those of clients and steps that did not run stay."""
    old = {}
    if os.path.exists(path):
        with open(path, encoding="utf-8") as f:
            old = json.load(f)
    today = datetime.date.today().isoformat()
    for name, result in results.items():
        if args.login:
            if result.get("steps") and not result["surprises"]:
                old[name].setdefault("logins", {})[args.login] = today
        elif result.get("steps"):
            result = {k: v for k, v in result.items() if k != "surprises"}
            for line in result["steps"].values():
                line.pop("topic", None)
                line.pop("codec", None)
            if args.steps and name in old:
                old[name]["steps"].update(result["steps"])
                continue
            logins = old.get(name, {}).get("logins", {})
            old[name] = dict(result, date=today, records="short" if args.short else "whole", logins=logins)
    with open(path, "w", encoding="utf-8") as f:
        json.dump(old, f, indent=1, sort_keys=True, ensure_ascii=False)
        f.write("\n")


def load(kind="kafka"):
    with open(os.path.join(os.path.dirname(HERE), "results.json"), encoding="utf-8") as f:
        found = [dict(r, name=name) for name, r in json.load(f).items() if r.get("kind", "kafka") == kind]
    return sorted(found, key=lambda r: r["order"])


def shown(detail):
    """How much a client tells of a refusal."""
    if "payload.invalid" in detail:
        return "the reason"
    code = ("INVALID_RECORD", "InvalidRecord", "ailed to validate record", "failed the validation", "87")
    return "the code" if any(word in detail for word in code) else "a generic error"


def cell(result, steps):
    """yes, or what failed of it; a dash where the client lacks it."""
    lines = {s: result["steps"].get(s, {"ok": False}) for s in steps}
    bad = [s for s, line in lines.items() if line.get("ok") is False]
    lacks = [s for s, line in lines.items() if "skip" in line]
    short = [s.split("-", 1)[-1] for s in bad]
    if steps == ["refusal"] and not bad and not lacks:
        return shown(lines["refusal"]["detail"])
    if len(lacks) == len(steps):
        return "–"
    if steps[0].startswith("codec-"):
        good = [s.split("-", 1)[-1] for s, line in lines.items() if line.get("ok")]
        return "all five" if len(good) == len(steps) else ", ".join(good)
    if bad:
        return "**no**" if len(steps) == 1 or len(bad) == len(steps) else "all but " + ", ".join(short)
    return "yes" if not lacks else "yes, except " + ", ".join(s.split("-", 1)[-1] for s in lacks)


def extra(result):
    """Steps that only this client has: acts of administration, frameworks."""
    return [s for s in result["steps"] if s not in STEPS]


LOGINS = {"scram-sha-512": "SCRAM", "oauthbearer": "OAUTHBEARER", "certificate": "certificate"}


def logins(result):
    return ", ".join(name for way, name in LOGINS.items() if way in result.get("logins", {}))


def table(clients, columns):
    """One row for each client, without the tests that all of them pass, followed by what each test does."""
    cells = {title: [cell(r, steps + extra(r) if "admin-topics" in steps else steps) for r in clients] for title, steps, _ in columns}
    differing = [title for title, results in cells.items() if set(results) != {"yes"}]
    print("| Client | Language | " + " | ".join(differing) + " | Authentication over TLS |")
    print("|---" * (len(differing) + 3) + "|")
    for i, r in enumerate(clients):
        print(f"| {r['version']} | {r['language']} | {' | '.join(cells[title][i] for title in differing)} | {logins(r) or 'not tested'} |")
    print("\nAll these clients pass the tests that have no column.")
    print("\n| Test | What it checks |\n|---|---|")
    for title, _, tests in columns:
        print(f"| {title} | {tests} |")


def failures(clients, columns):
    """Why a cell says "no". The client's client.json has the explanation."""
    rows = [f"| {r['version']} | {title} | {explanation(r, step)} |" for r in clients for title, steps, _ in columns
            for step in steps if r["steps"].get(step, {}).get("ok") is False]
    if rows:
        print("\nThese tests fail:\n\n| Client | Test | Cause |\n|---|---|---|\n" + "\n".join(rows))


def reasons(client):
    """{step: why it fails, always or sometimes}"""
    return {**{step: entry["reason"] for step, entry in client.get("unsteady", {}).items()}, **client.get("known", {})}


def explanation(result, step):
    with open(os.path.join(os.path.dirname(HERE), result["name"], "client.json"), encoding="utf-8") as f:
        client = json.load(f)
    return reasons(client).get(step, "The cause is not known.")


if __name__ == "__main__":
    table(load(), COLUMNS)
    failures(load(), COLUMNS)
    print("\n## Schema registry clients\nThese serializers and tools are tested against the [registry](registry.md) in the "
          "same way. A dash means that the\nclient lacks the feature or that the test does not use it.\n")
    table(load("registry"), REGISTRY_COLUMNS)
    failures(load("registry"), REGISTRY_COLUMNS)
    entering.page()
