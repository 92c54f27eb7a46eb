"""writ new topic: from samples and schemas to a first record."""
import json
import os
import pathlib
import re
import socket
import subprocess
import sys
import tempfile

from schemas.proto_options import schema
from suites import suite
from support.framework_requests import GOVERNED, TEAM, document, writ

import node

CASE_DEFAULTS = suite("gate")
WRITER = {"kind": "Producer", "name": "all", "team": "data", "topics": ["*"], "principals": ["admin"]}
PASSWORD = "a long enough password"
SAMPLES = [
    {"id": "6fa459ea-ee8a-3ca4-894e-db77e160355e", "total": 12, "at": "2026-01-31T09:30:00Z", "gone": None, "on": True,
     "customer": {"email": "ada@example.org"}, "lines": [{"sku": "Lovelace"}], "seen": {"ada@example.org": 1}, "no": [1, "x", [], {}]},
    {"id": "6fa459ea-ee8a-3ca4-894e-db77e160355f", "total": 4711.5, "at": "2026-02-30T09:30:00Z", "gone": None, "on": None,
     "lines": [], "seen": {}, "user4711000": 1, "a: b\n#": "Babbage", "": 1},
]
LINES = "".join(json.dumps(each) + "\n" for each in SAMPLES)
AVRO = {"type": "record", "name": "Order", "fields": [{"name": "line", "type": "Line"}]}
FILES = {
    "line.avsc": json.dumps({"type": "record", "name": "Line", "fields": [{"name": "sku", "type": "string"}]}),
    "line.proto": 'syntax = "proto3";\nmessage Line { string sku = 1; }\n',
    "line.json": json.dumps({"type": "object", "properties": {"sku": {"type": "string", "format": "hostname"}}, "required": ["sku"]}),
    "order.avsc": "// An order.\n" + json.dumps(AVRO),
    "order.proto": 'syntax = "proto3";\r\nimport "line.proto";\r\nmessage Gift {}\r\nmessage Order {\r\n\tLine line = 1;\r\n\tGift gift = 2;\r\n}',
    "order.json": json.dumps({"properties": {"line": {"$ref": "line.json"}}}),
    "order.yaml": "definitions:\n  order: {type: object, properties: {line: {$ref: line.json}}}\n",
}


def put(n, *documents):
    writ(n, "apply", "-f", "-", stdin="\n---\n".join(map(json.dumps, documents)))


def new(n, name, text, *flags):
    return writ(n, "new", "topic", name, "--from", "-", *flags, stdin=text)


def create(n, contract):
    assert "TODO" not in contract, contract
    plan = writ(n, "plan", "-f", "-", "-o", "json", stdin=contract).stdout
    assert "weak." not in plan and "schema.warning" not in plan, plan
    writ(n, "apply", "-f", "-", stdin=contract)


def test_samples_and_schemas_lead_to_a_first_record():
    with node.Node(*GOVERNED) as n, tempfile.TemporaryDirectory() as directory:
        first = new(n, "first", LINES, "--team", "data")
        assert "Team does not exist" in first.stderr and "needs a Producer" in first.stderr, first.stderr
        others = "\n".join(line[4:] for line in first.stdout.splitlines() if re.match("#   (?!writ)", line))
        writ(n, "apply", "-f", "-", stdin=first.stdout + others)
        assert writ(n, "send", "first", stdin=LINES).stdout == "2 stored\n"
        assert not re.search("ada@|Lovelace|Babbage|4711|6fa459ea", first.stdout) and "/customer/email" in first.stdout, first.stdout
        got = document(n, "first")
        assert got["derived_topics"] == "unlisted" and "this topic exists" in new(n, "first", LINES).stderr
        writ(n, "send", "first", json.dumps({**SAMPLES[0], "id": "7"}), code=1)

        put(n, WRITER)
        for name, text in ("array", json.dumps(SAMPLES, indent=1)), ("joined", "".join(json.dumps(each, indent=1) for each in SAMPLES)):
            create(n, new(n, name, text, "--team", "data").stdout)
            assert document(n, name)["value"] == got["value"]
        feature = new(n, "one", '{"type": "Feature", "properties": {"owner": {"type": "Babbage"}}}', "--team", "data").stdout
        assert "1 sample record " in feature and "Babbage" not in feature and "kind: Producer" not in feature, feature

        for name, text in FILES.items():
            pathlib.Path(directory, name).write_bytes(text.encode())
        for name in (each for each in FILES if each.startswith("order")):
            create(n, writ(n, "new", "topic", name, "--from", f"{directory}/{name}", "--team", "data").stdout)
            writ(n, "send", name, '{"line": {"sku": "a"}}')
            writ(n, "send", name, '{"line": {"sku": 1}}', code=1)


def test_policies_are_met_or_marked():
    limits = {"kind": "Policy", "name": "shop", "prefix": "shop.", "retention": {"min": "30d"}, "limits": {"record": "64KiB"},
              "modes": ["shadow", "quarantine"], "compatibility": "FULL", "signing": {"required": True},
              "defaults": {"team": "data", "partitions": 4, "derived_topics": "listed", "retention": {"time": "1d"}}}
    demands = {"kind": "Policy", "name": "bank", "prefix": "bank.", "naming": {"pattern": "bank[.][a-z]+"}, "formats": ["avro"],
               "required": ["/description", "/tags/domain", "/value/examples"], "personal": {"modes": ["none", "label"]},
               "replicas": {"min": 3}, "rules": [{"name": "small", "expression": "value.total < 100"}]}
    with node.Node(*GOVERNED) as n:
        put(n, TEAM, limits, demands)
        contract = new(n, "shop.orders", LINES).stdout
        assert "It meets the cluster's Policies" in contract and "--sign" in contract, contract
        create(n, contract)
        got = document(n, "shop.orders")
        assert (got["partitions"], got["derived_topics"], got["mode"], got["retention"]["time"]) == (4, "listed", "quarantine", "30d"), got

        marked = new(n, "bank.X", LINES, "--team", "data")
        for what in ("policy.naming", "policy.format", "description must", "tags.domain must", "value.examples must", "personal.mode is",
                     "replicas.too-many", "sample 2 would be rejected"):
            assert what in marked.stderr and what in marked.stdout.replace("\n#", ""), (what, marked.stdout, marked.stderr)
        assert "policy.required" in writ(n, "plan", "-f", "-", stdin=marked.stdout, code=1).stderr


def test_a_member_of_a_team_needs_no_options():
    owned = {"kind": "Policy", "name": "bank", "prefix": "bank.", "owner": "bank", "defaults": {"partitions": 2}}
    options = schema("this != ''")
    with node.Node(*GOVERNED) as n:
        put(n, {**TEAM, "members": ["sam"]}, {"kind": "Team", "name": "bank"}, owned,
            {"kind": "Policy", "name": "data", "prefix": "data.", "owner": "data"})
        for name in "sam", "eve":
            n.change("PUT", f"/v1/users/{name}", {"password": PASSWORD})
        writ(n, "access", "on", "--accept", "no-administrator")

        def as_user(user, name, *flags):
            env = {**os.environ, "WRIT_SERVER": n.me["admin"], "WRIT_TOKEN": f"{user}:{PASSWORD}"}
            return subprocess.run([node.BINARY, "new", "topic", name, "--from", "-", "--type", "M", *flags], input=options, env=env, capture_output=True,
                                  text=True, timeout=120, check=True)

        own = as_user("sam", "data.a").stdout
        assert "team: data" in own and "It meets the cluster's Policies" in own and "Producer" not in own, own
        create(n, own)
        assert document(n, "data.a")["value"]["protovalidate"] == "enforce"
        foreign = as_user("sam", "bank.b")  # only a team's own members write without a Producer
        assert "needs a Producer" in foreign.stderr and '["sam"]' in foreign.stdout, foreign
        assert "team: bank" in new(n, "bank.a", LINES).stdout
        assert "reserves this name for the team bank" in as_user("sam", "bank.a", "--team", "data").stderr
        assert "TODO" in as_user("sam", "bank.a").stderr
        assert "without the cluster's Policies" in as_user("eve", "bank.a").stderr


def test_it_works_without_a_cluster():
    def run(*words, stdin, code=0):
        done = subprocess.run([node.BINARY, *words], input=stdin, capture_output=True, text=True, timeout=120, check=False)
        assert done.returncode == code, (words, done.stdout, done.stderr)
        return done

    with socket.socket() as silent:
        silent.bind(("127.0.0.1", 0))
        for flags in ("--offline",), ("--server", f"127.0.0.1:{silent.getsockname()[1]}"):
            done = run("new", "topic", "t", "--from", "-", "--team", "data", *flags, stdin=LINES)
            assert "without the cluster's Policies" in done.stderr and "without the cluster's Policies" in done.stdout, done
            run("check", "-f", "-", stdin=done.stdout)
    for text, why in (("", "no records"), ("[]", "no records"), ('{"a": 1}\n{"a": }', "line 2"), ("a,b\n1\n", "row 2"),
                      ("ada@example.org,3\nbob@example.org,4\n", "must name the columns"),
                      ('{"type": "record", "name": "A", "fields": [1]}', "not a valid schema")):
        done = run("new", "topic", "t", "--from", "-", "--offline", stdin=text, code=2)
        assert why in done.stderr and not done.stdout, (text, done)


def test_descriptions_of_records_are_not_taken_for_records():
    api = {"asyncapi": "3.0.0", "info": {"title": "A", "version": "1"}}
    odcs = "# Invoices\n---\nkind: 'DataContract'\napiVersion: v3.1.0\nid: a\nschema:\n- name: a\n"
    python = '"""Models."""\nfrom pydantic import BaseModel\n\nclass Line(BaseModel): ...\n\nclass Order(BaseModel):\n    line: Line\n'
    foreign = [("a.json", json.dumps(api), "writ apply -f a.json"), ("a.yml", json.dumps(api), "AsyncAPI"),
               ("-", "asyncapi: '2.6.0'\r\ninfo:\r\n  title: A\r\n", "AsyncAPI"), ("-", odcs, "ODCS"),
               ("a.yaml", odcs + "extra: !own tag\n", "ODCS"), ("a.json", '{"kind": "DataContract", "schema": []}', "ODCS"),
               ("models.py", python, "--from 'models.py:Order'"), ("a.py", "x\n", "a.py:CLASS"), ("-", python, "Python"),
               ("a.yaml", "kind: Topic\nname: t\nteam: data\nvalue: {format: json}\n", "already a contract")]
    records = [("a.json", '{"asyncapi": "3.0.0", "downloads": 7}'), ("a.yaml", "kind: DataContract\nid: 7\nstatus: signed\n"),
               ("a.json", json.dumps({"document": api})), ("-", f"{json.dumps(api)}\n" * 2), ("a.jsonl", json.dumps(api)),
               ("-", 'id,code\n1,"import a\nclass A:\n  pass"\n'), ("-", "class ,from \n1,2\n"), ("-", ",a\n0,x\n1,y\n")]
    with tempfile.TemporaryDirectory() as directory:
        def run(name, text, *flags):
            pathlib.Path(directory, name).write_text(text)
            return subprocess.run([node.BINARY, "new", "topic", "t", "--from", name, "--offline", *flags], input=text, cwd=directory,
                                  capture_output=True, text=True, timeout=120, check=False)

        for name, text, what in foreign:
            done = run(name, text)
            assert (done.returncode, done.stdout) == (2, "") and what in done.stderr, done
        assert "JSON Schema" in run("-", '{"title": "A", "type": "object", "properties": {"a": {"title": "A"}}}').stdout
        for case in (*records, ("a.json", json.dumps(api), "--as", "records")):
            assert "sample record" in run(*case).stdout, case


if __name__ == "__main__":
    node.main(sys.modules[__name__])
