#!/usr/bin/env python3
"""The steps of every program, and the page made of a recorded run.

  report.py             the clients in docs/reference/conformance.md
"""
import datetime
import json
import os

HERE = os.path.dirname(os.path.realpath(__file__))
CODECS = ("none", "gzip", "snappy", "lz4", "zstd")
STEPS = {
    "admin-topics": "topics created, listed, described, altered, deleted",
    **{"codec-" + c: f"produced and read back with codec {c}" for c in CODECS},
    "idempotent": "an idempotent producer: each record once and in order",
    "seek-time": "an offset found by time",
    "signed": "signed with our helper, accepted, verified; unsigned refused",
    "refusal": "a record that breaks its contract is refused, the others accepted alone",
    "quarantine": "a record that breaks its contract goes to quarantine: no error, the others are read in order",
    "transactions": "records and a group's offset in transactions: committed, aborted, and of a producer that is fenced; "
                    "read_committed shows the committed ones",
    "group-join": "a member of a group gets all partitions",
    "group-rebalance": "a second member joins and gets its share",
    "group-consume": "both read all that is sent",
    "group-node-killed": "the coordinator's node is killed while records are sent: all are read",
    "group-leave": "a member leaves, the other takes over",
    "group-commits": "committed offsets are the ends",
    "admin-groups": "the group listed, described, deleted",
    "new-protocol": "a group of the new protocol (KIP-848): members join, share, read, leave and commit",
}
REGISTRY_STEPS = {
    "avro": "records written by the Avro serializer, which registers their schema, and read through another node",
    "json": "the same with JSON Schema",
    "protobuf": "the same with Protobuf",
    "latest": "written with the latest version, registering nothing",
    "evolve": "a compatible version is taken, one that breaks readers is refused at once, with the reason",
    "contract": "a topic with a contract: its schema is found, another one becomes a proposal, told at once",
    "files": "a contract's Protobuf schema that imports others: written with the latest version, registering nothing",
    "administration": "a level set, a subject deleted softly and for good, with the token as the password",
    "node-killed": "one of three nodes is killed: schemas are read and registered through the others",
}
KINDS = {"kafka": STEPS, "registry": REGISTRY_STEPS}
COLUMNS = (
    ("codecs", ["codec-" + c for c in CODECS]), ("idempotent", ["idempotent"]), ("signed", ["signed"]),
    ("shows of a refusal", ["refusal"]),
    ("quarantine", ["quarantine"]), ("by time", ["seek-time"]), ("transactions", ["transactions"]),
    ("groups", ["group-join", "group-rebalance", "group-consume", "group-leave", "group-commits"]),
    ("new groups", ["new-protocol"]), ("node killed", ["group-node-killed"]), ("administration", ["admin-topics", "admin-groups"]),
)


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
        found = [r for r in json.load(f).values() if r.get("kind", "kafka") == kind]
    return sorted(found, key=lambda r: r["order"])


def shown(detail):
    """How much a client tells of a refusal."""
    if "payload.invalid" in detail:
        return "the reason"
    code = ("INVALID_RECORD", "InvalidRecord", "ailed to validate record", "failed the validation", "87")
    return "the code" if any(word in detail for word in code) else "only that it failed"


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
    return "yes" if not lacks else "yes, but for " + ", ".join(s.split("-", 1)[-1] for s in lacks)


def extra(result):
    """Steps that only this client has: acts of administration, frameworks."""
    return [s for s in result["steps"] if s not in STEPS]


LOGINS = {"scram-sha-512": "SCRAM", "oauthbearer": "OAUTHBEARER", "certificate": "certificate"}


def logins(result):
    return ", ".join(name for way, name in LOGINS.items() if way in result.get("logins", {}))


def table():
    print("| client | " + " | ".join(c for c, _ in COLUMNS) + " | by TLS with |")
    print("|---" * (len(COLUMNS) + 2) + "|")
    for r in load():
        print(f"| {r['version']} | " + " | ".join(
            cell(r, steps + extra(r) if c == "administration" else steps) for c, steps in COLUMNS)
            + f" | {logins(r) or 'not tried'} |")


def plain(text):
    return " ".join(text.replace("|", "\\|").replace("<", "&lt;").split())


def steps(known=STEPS):
    print("\n| step | means |\n|---|---|")
    for step, means in known.items():
        print(f"| `{step}` | {means} |")


def registry():
    """The clients of the schema registry: one column for each step, then what they tell."""
    print("\n## Clients of the registry\n"
          "Serializers and tools, as their users run them, against three nodes of which one is killed "
          "([registry.md](registry.md)).\n")
    print("| client | " + " | ".join(REGISTRY_STEPS) + " |\n" + "|---" * (len(REGISTRY_STEPS) + 1) + "|")
    for r in load("registry"):
        print(f"| {r['version']} | " + " | ".join(cell(r, [s]) for s in REGISTRY_STEPS) + " |")
    steps(REGISTRY_STEPS)
    for r in load("registry"):
        print(f"\n### {r['version']}\n{r['language']}." + (f" Also by TLS with {logins(r)}, with access on." if logins(r) else "") + "\n")
        for step in REGISTRY_STEPS:
            line = r["steps"].get(step, {"ok": False, "detail": "not run"})
            told = line.get("skip") or r["known"].get(step) or line["detail"]
            word = "is not there" if "skip" in line else "" if line["ok"] else "**fails**"
            print(f"- `{step}`{' ' + word if word else ''}: {plain(told)}")


def section():
    for r in load():
        passed = sum(1 for line in r["steps"].values() if line.get("ok"))
        print(f"\n### {r['version']}\n{r['language']}. {passed} of {len(STEPS) + len(extra(r))} steps.\n")
        refused = r["steps"].get("refusal", {})
        if refused.get("ok"):
            print(f"- Shows of a refusal: {plain(refused['detail'])}")
        killed = r["steps"].get("group-node-killed", {})
        if killed.get("ok"):
            print(f"- {plain(killed['detail'][0].upper() + killed['detail'][1:])}")
        for step in extra(r):
            if r["steps"][step].get("ok"):
                print(f"- `{step}`: {plain(r['steps'][step]['detail'])}")
        for step in [*STEPS, *extra(r)]:
            line = r["steps"].get(step, {"ok": False, "detail": "not run"})
            if "skip" in line:
                print(f"- `{step}` is not there: {plain(line['skip'])}")
            elif not line["ok"]:
                why = r["known"].get(step)
                print(f"- **`{step}` fails**: {plain(why or line['detail'])}")


if __name__ == "__main__":
    table()
    steps()
    section()
    registry()
