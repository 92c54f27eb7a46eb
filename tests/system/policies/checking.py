"""writ check: a folder of thirty contracts judged without a node, as its teams would change it."""
import contextlib
import json
import os
import pty
import subprocess
import sys
import tempfile
import uuid

import kafka
from schemas.framing import COUNT, PRODUCER, TEAM, WIDER, framed
from suites import suite
from support.examples import example
from support.transcripts import typed

from node import BINARY, Node, main, wait

CASE_DEFAULTS = suite("gate")
TOPIC = """kind: Topic
name: shop.t{0}
team: orders
value:
  format: json
  schema: ./t{0}.schema.json
  compatibility: BACKWARD
"""


def write(folder, name, text):
    with open(os.path.join(folder, name), "w", encoding="utf-8") as f:
        f.write(text)


def contracts(folder, required=("id",), title="T"):
    for i in range(30):
        write(folder, f"t{i}.yaml", TOPIC.format(i))
        write(folder, f"t{i}.schema.json", json.dumps(
            {"title": title, "required": list(required if i == 7 else ["id"]), "properties": {"id": {"type": "string"}}}))


def run(*words, **env):
    done = subprocess.run([BINARY, *words], env=dict(os.environ, **env), stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
                          timeout=60, check=False)
    return done.returncode, done.stdout


def test_a_signed_trace_header():
    with tempfile.TemporaryDirectory() as folder:
        write(folder, "t0.yaml", TOPIC.format(0) + "signing: {headers: [traceparent]}\n")
        write(folder, "t0.schema.json", "{}")
        status, told = run("check", "-f", folder)
        assert status == 0 and "warning: Topic shop.t0: signing.headers has traceparent" in told, told


def test_a_baseline_of_a_later_release():
    """What this release does not know is ignored, unless it is in a document that is being checked."""
    own = {"kind": "Topic", "name": "shop.own", "team": "orders", "value": {"format": "json", "schema": {"type": "object"}}, "partitions": 2}
    other = {**own, "name": "shop.other", "description": "other"}
    fields = [{**other, "colour": "red"}, {**other, "value": {"format": "bytes", "colour": "red"}},
              {**other, "policy_defaults": {"value.colour": "red"}}, {"kind": "Policy", "name": "p", "prefix": "hr.", "defaults": {"colour": "red"}},
              {"kind": "Colour", "name": "red"}]
    values = [{**other, "mode": "red"}, {**other, "value": {"format": "red"}},
              {"kind": "Grant", "name": "g", "principals": ["sam"], "operations": ["read", "paint"], "topics": ["*"]}]
    with tempfile.TemporaryDirectory() as folder, Node() as n:
        def check(checked, baseline, against="before/baseline.yaml"):
            write(folder, "checked.json", json.dumps(checked))
            write(folder, "before/baseline.yaml", baseline)
            done = subprocess.run([BINARY, "check", "-f", "checked.json", "--against", against], cwd=folder, capture_output=True,
                                  text=True, timeout=60, check=False)
            return done.returncode, done.stdout, done.stderr

        os.mkdir(os.path.join(folder, "before"))
        n.change("POST", "/v1/apply", {"documents": [TEAM, own]})
        as_yaml, as_json = run("export", "--data", n.data)[1], json.loads(run("export", "-o", "json", "--data", n.data)[1])
        status, expected, notes = check([own], as_yaml)
        assert (status, notes) == (0, "") and "1 unchanged" in expected, (status, expected, notes)
        for later in fields + values:
            exports = f"{as_yaml}---\n{json.dumps(later)}\n", json.dumps({**as_json, "colour": "red", "documents": [*as_json["documents"], later]})
            for baseline in exports:
                status, output, notes = check([own], baseline)
                assert (status, output) == (0, expected) and notes.count("does not know in 1 other document") == 1, (later, baseline, output, notes)
            # No cluster has accepted the values in a directory.
            assert check([own], exports[0], "before")[0] == (1 if later in values else 0), later
            status, _, notes = check([{**own, "partitions": 1}], exports[0])
            assert status == 1 and "/partitions" in notes, (later, notes)
            assert check([own, later], as_yaml)[0] != 0 and check([own, later], exports[0])[0] != 0, later
            assert later["kind"] != "Topic" or check([other], exports[0])[0] == 1, later
        assert check([own], f"{as_yaml}---\n{json.dumps({'kind': 'Policy', 'name': 'p', 'retention': {'max': '7 dayz'}})}\n")[0] == 1


def test_masks_against_an_export_with_older_versions():
    """An export does not say whether access control is on."""
    topic = {"kind": "Topic", "name": "shop.people", "team": "orders", "personal": {"mode": "mask", "fields": ["/name"]},
             "value": {"format": "json", "compatibility": "FULL_TRANSITIVE", "schema": {"properties": {"name": {"type": "string"}}}}}
    with tempfile.TemporaryDirectory() as folder, Node() as n:
        assert run("access", "on", "--accept", "no-administrator", "--data", n.data)[0] == 0
        n.change("POST", "/v1/apply", {"documents": [TEAM, topic]})
        exported = run("export", "--data", n.data)[1]
        assert "# Older versions" in exported, exported
        write(folder, "export.yaml", exported)
        write(folder, "new.json", json.dumps([topic, {**topic, "name": "shop.others"}]))
        status, output = run("check", "-f", f"{folder}/new.json", "--against", f"{folder}/export.yaml")
        assert status == 0, output


def test_thirty_contracts():
    """One typo, one breaking change, one harmless one; a node says the same."""
    with tempfile.TemporaryDirectory() as before, tempfile.TemporaryDirectory() as now, Node() as n:
        contracts(before)
        status, told = run("check", "-f", before)
        assert status == 0 and "30 to create" in told, told
        contracts(now, title="harmless")
        status, told = run("check", "-f", now, "--against", before)
        assert status == 0 and "30 to update" in told, told  # the team is defined elsewhere
        write(before, "team.yaml", "kind: Team\nname: orders\n")
        status, told = run("check", "-f", now, "--against", before)
        assert status == 0 and "30 to update" in told and "impact" not in told, told
        contracts(now, required=("id", "channel"))
        status, told = run("check", "-f", now, "--against", before)
        assert status == 1 and told.count("breaks-schema)") == 1 and "t7.yaml:6 /value/schema" in told, told
        assert run("apply", "-f", before, "--data", n.data)[0] == 0
        status, planned = run("plan", "-f", now, "--data", n.data)
        assert status == 1 and planned.split("refused:")[1] == told.split("refused:")[1], (told, planned)
        stricter = {"kind": "Topic", "name": "shop.t7", "team": "orders", "value": {
            "format": "json", "compatibility": "BACKWARD", "schema": {"required": ["id", "channel"]}}}
        for route, member, examples in ("plan", "violations", []), ("apply", "errors", []), ("plan", "errors", [{}]):
            document = stricter | {"value": stricter["value"] | {"examples": examples}}
            violation = n.http("POST", f"/v1/{route}", {"documents": [document]})[1][member][-1]
            assert violation["incompatibility"]["example"] == '{"id":""}', violation
        assert run("check", "-f", now, "--against", before, "--accept", "breaks-schema")[0] == 0
        write(now, "t7.yaml", TOPIC.format(7) + '  examples: [{"id": "1"}]\n')  # it lacks the new field, too
        status, told = run("check", "-f", now, "--against", before)
        assert status == 1 and "example.invalid" in told and "breaks-schema" in told, told
        write(now, "t3.yaml", TOPIC.format(3).replace("team:", "taem:"))
        status, told = run("check", "-f", now, "--against", before)
        assert status == 1 and 't3.yaml:3 /taem: Topic has no field "taem"; did you mean "team"?' in told, told
        write(now, "t3.yaml", TOPIC.format(3) + "exchange: direct\n")
        status, told = run("check", "-f", now)
        assert status == 1 and 'Topic has no field "exchange" (' in told, told
        assert run("check", "-f", now + "/none")[0] == 2


def incompatibilities(before, now, policy="", **value):
    """Those of a change of the schema, and what writ check prints on a terminal and into a pipe."""
    with tempfile.TemporaryDirectory() as directory:
        for name, schema in ("before", before), ("now", now):
            topic = {"kind": "Topic", "name": "shop.t", "team": "orders", "edition": 2027,
                     "value": {"format": "json", "compatibility": "FULL", "schema": schema, **value}}
            write(directory, name + ".yaml", "kind: Team\nname: orders\n---\n" + policy + json.dumps(topic))
        command = [BINARY, "check", "-f", f"{directory}/now.yaml", "--against", f"{directory}/before.yaml"]
        plan = json.loads(subprocess.run([*command, "-o", "json"], capture_output=True, timeout=60, check=False).stdout)
        screen, device = pty.openpty()
        with open(screen, "rb", buffering=0) as reader, subprocess.Popen(command, stdout=device, stderr=device) as process:
            os.close(device)
            shown = b""
            with contextlib.suppress(OSError):  # a closed terminal reports EIO
                while data := reader.read(4096):
                    shown += data
            assert process.wait(60) == 1, shown
        return [v["incompatibility"] for v in plan.get("violations") or plan["errors"] if "incompatibility" in v], \
            shown.decode(), run(*command[1:])[1]


def test_a_blocked_change_shows_a_record():
    def order(*states, **more):
        return {"type": "object", "properties": {"state": {"enum": list(states)}}, **more}

    def row(*fields):
        return {"type": "record", "name": "Row", "fields": [{"name": name, "type": "int", "default": 0} for name in fields]}

    (lost, added), shown, piped = incompatibilities(order("new", "paid"), order("new", "sent"))
    assert (lost["stops"], lost["example"], added["stops"], added["example"]) == (
        "producers", '{"state":"paid"}', "consumers", '{"state":"sent"}'), (lost, added)
    assert lost["message"] in shown and added["example"] in shown and "BACKWARD" not in shown, shown
    assert lost["message"] in piped and added["example"] in piped, piped

    (added,), shown, _ = incompatibilities(order("new"), order("new", "sent"))
    assert "accepting extends-schema" in added["advice"] and added["advice"] in shown, shown
    (added,), shown, _ = incompatibilities(order("new"), order("new", None))
    assert "value.compatibility: BACKWARD" in added["advice"] and added["advice"] in shown, shown
    (added,), _, _ = incompatibilities(order("new"), order("new", None), "{kind: Policy, name: all, prefix: shop., compatibility: FULL}\n---\n")
    assert "a Policy requires FULL" in added["advice"], added
    (lost,), _, _ = incompatibilities(order("new", "paid"), order("new"))
    assert "advice" not in lost, lost

    (closed,), _, _ = incompatibilities(order("new"), order("new", additionalProperties=False))
    assert closed["example"] is None and closed["undeclared_example"] == '{"x":null}', closed
    (unknown,), _, _ = incompatibilities({"type": "string", "pattern": "^(?!z)(a|b)+$"}, {"type": "string", "pattern": "^(?!z)[ab]+$"},
                                         compatibility="BACKWARD")
    assert unknown["example"] is None and "could not be proved safe" in unknown["message"], unknown

    def texts(pattern):
        return {"properties": {f"p{i}": {"type": "string", "pattern": pattern} for i in range(11)}}

    # The listed conflicts are all backward ones, and harmless.
    *listed, others = incompatibilities(texts("^(?!z)(a|b)+$"), texts("^(?!z)[abc]+$"))[0]
    assert not any(i["example"] for i in listed) and others["stops"] == "consumers" and "c" in others["example"], others

    (layout,), _, _ = incompatibilities(row("a"), row("a", "b"), format="avro", framing="none")
    assert (layout["stops"], layout["example"]) == ("producers", '{"a":0}'), layout


def test_an_example_settles_an_undecided_comparison():
    def order(kind):
        address = {"type": "object", "properties": {"code": {"type": kind}}, "required": ["code"]}
        return {"$defs": {"Address": address}, "type": "object", "required": ["to"],
                "properties": {"to": {"anyOf": [{"$ref": "#/$defs/Address"}, {"type": "null"}]}}}

    (lost, added), _, piped = incompatibilities(order("string"), order("integer"))
    assert "cannot be shown" in piped and "proves" in piped, piped
    assert lost["message"].startswith("this stops") and "(/to/code must be integer)" in lost["message"], lost
    assert added["message"].startswith("a record proves that") and "(/to/code must be string)" in added["message"], added


def test_the_remedy_for_a_new_message():
    paid, reversal = ({"type": "record", "name": name, "fields": [{"name": "amount", "type": "long"}]} for name in ("Paid", "Reversed"))
    piped = incompatibilities(paid, [paid, reversal], format="avro", framing="confluent")[2].split("refused:")[1]
    assert "add a new type only when" in piped and "; now " not in piped, piped
    first = {"type": "object", "required": ["a"]}
    assert "require it in every branch" in incompatibilities(first, {"anyOf": [first, {"type": "object", "required": ["z"]}]})[2]


def avro_row(**fields):
    return {"type": "record", "name": "Row", "fields": [{"name": name, "type": kind} for name, kind in fields.items()]}


def test_the_advice_names_the_accept_that_keeps_producers():
    def widened(**value):
        (found,), shown, _ = incompatibilities(avro_row(a="int"), avro_row(a="long"), format="avro", **value)
        assert found["advice"] in shown and found["message"] in shown, shown
        return found

    found = widened(framing="confluent", accept="latest")
    assert "value.accept: compatible" in found["advice"] and "BACKWARD" in found["advice"], found
    assert found["stops"] == "both" and "producers stop because value.accept is latest" in found["message"], found
    for found in widened(framing="confluent"), widened(framing="none", accept="latest"):
        assert found["stops"] == "consumers" and "value.accept" not in found["advice"] + found["message"], found


def test_an_avro_example_fails_or_is_misread():
    def examples(before, now, framing):
        found = incompatibilities(before, now, format="avro", framing=framing)[0]
        return [(json.loads(each["example"] or "null"), each["message"]) for each in found]

    ((record, message),) = examples(avro_row(a="int"), avro_row(a="long"), "none")
    assert record["a"] >= 2**31 and "cannot read it" in message, (record, message)
    ((record, message),) = examples(avro_row(a="int", b="int"), avro_row(b="int", a="int"), "none")
    assert record["a"] != record["b"] and "misreads it" in message, (record, message)
    renamed = {**avro_row(), "fields": [{"name": "b", "type": "int", "aliases": ["a"]}]}
    ((record, message),) = examples(avro_row(a="int"), renamed, "none")
    assert '{"b":0} is read as {"a":0}' in message and "stops" not in message, message
    assert [record for record, _ in examples(avro_row(a="int"), {**avro_row(a="int"), "name": "Line"}, "none")] == [None, None]

    def timestamp(unit):
        return avro_row(a={"type": "long", "logicalType": "timestamp-" + unit})

    def decimal(scale):
        return avro_row(a={"type": "bytes", "logicalType": "decimal", "precision": 9, "scale": scale})

    for framing in "confluent", "none":
        found = examples(timestamp("millis"), timestamp("micros"), framing)
        assert found and all(record == {"a": 1} and "misreads it" in message for record, message in found), found
    (_, backward), (_, forward) = examples(decimal(2), decimal(4), "confluent")
    assert "0.01 is read as 0.0001" in backward and "0.0001 is read as 0.01" in forward, (backward, forward)


def test_who_is_touched():
    """plan tells who reads the topic, and how many stored records the new schema would refuse; a node is away."""
    with tempfile.TemporaryDirectory() as folder, Node("--nodes", "3") as n:
        contracts(folder)
        write(folder, "rest.yaml", """kind: Team
name: orders
---
kind: Producer
name: web
team: orders
topics: [shop.*]
principals: [anonymous]
""")
        write(folder, "t7.yaml", TOPIC.format(7) + "partitions: 3\nreplicas: 3\n")
        env = {"WRIT_TOKEN": n.status["token"], "WRIT_SERVER": ",".join(node["admin"] for node in n.status["nodes"])}
        status, told = run("apply", "-f", folder, **env)
        assert status == 0, told
        lines = [json.dumps({"id": str(i), **({"channel": "web"} if i % 4 else {})}) for i in range(200)]
        for i in range(3):  # evenly: who reads 150 has then read of each partition, and committed there
            n.produce("shop.t7", lines[i::3], "-p", str(i))
        n.kcat("-G", "billing", "shop.t7", "-c", "150", "-o", "beginning", "-X", "auto.offset.reset=earliest")
        write(folder, "t7.schema.json", json.dumps(
            {"title": "T", "required": ["id", "channel"],
             "properties": {"id": {"type": "string"}, "channel": {"type": "string"}}}))
        n.call("kill", "3")
        readers = "read by the groups billing (has not read 50 records yet)"
        # Another node takes the group over.
        wait(lambda: readers in run("plan", "-f", folder, **env)[1], 60, lambda: (
            run("plan", "-f", folder, **env)[1], run("get", "groups", "billing", "-o", "json", **env)[1]))
        status, told = run("plan", "-f", folder, "--sample", "100", **env)
        assert status == 1 and "breaks-schema" in told, told
        assert "of the last 100 records the new contract would refuse " in told, told
        assert "of unsigned producers; the first is at partition " in told, told
        assert readers in told, told
        status, told = run("delete", "topic", "shop.t7", **env)
        assert status == 1 and "200 records" in told and readers in told, told


class Trial:
    """What plan --sample foresees, held against what the node does with the same records afterwards."""

    def __init__(self, n):
        self.n = n
        self.producer = kafka.KafkaProducer(bootstrap_servers=n.kafka, acks="all", retries=20, api_version=(2, 1))
        self.post("/v1/apply", {"documents": [TEAM, PRODUCER]})

    def post(self, path, body):
        status, answer, _ = self.n.http("POST", path, body)
        assert status == 200, answer
        return answer

    def register(self, subject, schema, kind="AVRO", **more):
        text = schema if isinstance(schema, str) else json.dumps(schema)
        return self.post(f"/subjects/{subject}/versions", {"schemaType": kind, "schema": text, **more})["id"]

    def apply(self, name, value, **rest):
        """The id of its value's schema."""
        document = {"kind": "Topic", "name": name, "team": "orders", "value": value, **rest}
        self.post("/v1/apply", {"documents": [document], "accept": ["breaks-schema"]})
        return self.n.http("GET", f"/v1/topics/{name}")[1].get("schema_id")

    def without_contract(self, name):
        admin = kafka.KafkaAdminClient(bootstrap_servers=self.n.kafka)
        admin.create_topics([kafka.admin.NewTopic(name, 1, 1)])
        admin.close()

    def is_refused(self, name, record):
        try:
            self.producer.send(name, **(record if isinstance(record, dict) else {"value": record})).get(60)
        except kafka.errors.BrokerResponseError:
            return True
        return False

    def store(self, name, *records):
        assert not any(self.is_refused(name, r) for r in records), name
        return records

    def change(self, name, records, refused, value, **rest):
        path = os.path.join(self.n.base, "now.yaml")
        write(self.n.base, "now.yaml", json.dumps({"kind": "Topic", "name": name, "team": "orders", "value": value, **rest}))
        status, told = run("plan", "-f", path, "--sample", "50", "--accept", "breaks-schema", "--data", self.n.data)
        assert status == 0 and f"last {len(records)} records the new contract would refuse {refused}" in told, told
        self.apply(name, value, **rest)
        assert sum(self.is_refused(name, r) for r in records) == refused, told
        return told


def sample_of_rules(t):
    """Each field by which records are refused, changed alone."""
    mail = {"format": "json", "formats": "annotate", "schema": {"properties": {"to": {"format": "email"}}}}
    records = (b'{"to": "a@example.com"}', {"value": b'{"to": "a"}', "key": b"\xff", "headers": [("trace", b"1")]})
    changes = [(1, {**mail, "formats": "assert"}, {}), (2, {**mail, "framing": "confluent"}, {}),
               (1, mail, {"key": {"format": "string"}}),
               (1, mail, {"key": {"required": True}}), (1, mail, {"key": {"format": "avro", "schema": COUNT}}),
               (1, mail, {"headers": {"required": ["trace"]}}), (2, mail, {"signing": {"required": True}}),
               (1, mail, {"limits": {"record": 20}})]
    for i, (refused, value, rest) in enumerate(changes):
        t.apply(f"rule{i}", mail)
        t.change(f"rule{i}", t.store(f"rule{i}", *records), refused, value, **rest)
    t.apply("shadow", {**mail, "formats": "assert"}, mode="shadow")
    t.change("shadow", t.store("shadow", *records), 1, {**mail, "formats": "assert"})


def sample_of_first_contracts(t):
    t.without_contract("first")
    records = t.store("first", b"{}", b"[]", b"text")
    t.n.kcat("-G", "billing", "first", "-c", "3", "-o", "beginning", "-X", "auto.offset.reset=earliest")
    assert "read by the groups billing" in t.change("first", records, 2, {"format": "json", "schema": {"type": "object"}})
    for accept, refused in ("latest", 4), ("compatible", 3):
        t.without_contract(accept)
        old, new = (t.register(f"{accept}-value", s) for s in (COUNT, WIDER))
        key, other = t.register(f"{accept}-key", '"int"'), t.register("other", '"long"')
        records = t.store(accept, framed(old, b"T"), framed(other, b"T"), framed(9999, b"T"),
                          *({"value": framed(new, b"T\0"), "key": framed(k, b"T")} for k in (key, other)))
        t.change(accept, records, refused, {"format": "avro", "schema": WIDER, "framing": "confluent", "accept": accept},
                 key={"format": "avro", "schema": '"int"', "framing": "confluent"})
    money = {"type": "record", "name": "Money", "fields": [{"name": "cents", "type": "int"}]}
    paid = {"type": "record", "name": "Paid", "fields": [{"name": "sum", "type": "Money"}]}
    t.without_contract("paid")
    t.register("money", money)
    its = t.register("paid-value", paid, references=[{"name": "Money", "subject": "money", "version": 1}])
    t.change("paid", t.store("paid", framed(its, b"T"), framed(its, b"TT")), 1,
             {"format": "avro", "schema": paid, "framing": "confluent", "references": {"Money": "money@1"}})


def sample_of_versions(t):
    def avro(schema, framing="confluent", accept="compatible"):
        return {"format": "avro", "schema": schema, "framing": framing, "accept": accept}

    def protobuf(text):
        return {**avro('syntax = "proto3"; package p; ' + text), "format": "protobuf"}

    t.change("wider", t.store("wider", framed(t.apply("wider", avro(COUNT)), b"T")), 0, avro(WIDER))
    old = framed(t.apply("accept", avro(COUNT)), b"T")
    t.apply("accept", avro(WIDER))
    t.change("accept", t.store("accept", old), 1, avro(WIDER, accept="latest"))
    for accept, refused in ("compatible", 0), ("latest", 1):
        name, value = f"keys-{accept}", {"format": "json", "schema": {}, "accept": accept}
        key = {"format": "avro", "schema": COUNT, "framing": "confluent"}
        t.apply(name, value, key=key)
        records = t.store(name, {"value": b"1", "key": framed(t.register(f"{name}-key", COUNT), b"T")})
        t.change(name, records, refused, value, key={**key, "schema": WIDER})
    t.apply("bare", avro(COUNT, "none"))
    t.change("bare", t.store("bare", b"T"), 0, avro(WIDER, "none"))
    t.apply("framed", avro(COUNT, "none"))
    t.change("framed", t.store("framed", b"T", b"V"), 2, avro(WIDER))
    for name, refused, value in (("strict", 1, avro(WIDER, accept="latest")), ("gap", 1, avro(WIDER))):
        records = t.store(name, framed(t.apply(name, avro(COUNT)), b"T"))
        # A version that does not read the one before ends it, though the next one would read it.
        between = WIDER if name == "strict" else {**WIDER, "fields": [COUNT["fields"][0], {"name": "by", "type": "string"}]}
        records += t.store(name, framed(t.apply(name, avro(between)), b"T\0"))
        t.change(name, records, refused, value)
    its = t.apply("front", protobuf("message M { string a = 1; }"), type="p.M")
    t.change("front", t.store("front", framed(its, b"\0\n\x01a")), 0,
             protobuf("message A { int32 z = 1; } message M { string a = 1; A b = 2; }"), type="p.M")
    two = {**protobuf("message M { string a = 1; } message N { int32 n = 1; }"), "framing": "none"}
    t.apply("unknown", {**two, "unknown_fields": "accept"})
    t.change("unknown", t.store("unknown", b"\n\x01a", b"\x10\1"), 1, two)
    t.apply("type", two, type="p.M")
    t.change("type", t.store("type", b"\n\x01a"), 1, two, type="p.N")
    files = {**protobuf('import "b.proto"; import "a.proto"; message M { A a = 1; B b = 2; }' + "".join(
        f'\n//// file {f}.proto\nsyntax = "proto3"; package p; message {f.upper()} {{}}' for f in "ab")), "accept": "latest"}
    t.change("files", t.store("files", framed(t.apply("files", files), b"\0\n\0")), 0, {**files, "unknown_fields": "accept"})
    t.apply("header", avro(COUNT, "header"))
    guid = uuid.UUID(t.n.http("GET", "/subjects/header-value/versions/1")[1]["guid"]).bytes
    records = t.store("header", {"value": b"T", "headers": [("__value_schema_id", b"\1" + guid)]})
    t.change("header", records, 0, avro(WIDER, "header"))
    packed = {**avro({"type": "integer"}), "format": "msgpack"}
    t.change("packed", t.store("packed", framed(t.apply("packed", packed), b"\1")), 0, {**packed, "schema": {"type": "number"}})


def test_the_sample_is_what_the_node_does():
    with Node("--governance", "optional") as n:
        t = Trial(n)
        for part in sample_of_rules, sample_of_first_contracts, sample_of_versions:
            part(t)
        t.producer.close()


def test_references():
    """Only a cluster has what they name: the schema is left out, and said to be; the rest is judged."""
    def check(value, *words, **rest):
        write(now, "t.yaml", json.dumps({"kind": "Topic", "name": "t", "team": "orders", "type": "order-paid", **rest,
                                         "value": {"compatibility": "FULL", **value}}))
        return run("check", "-f", now, *words)

    schemas = {"json": ({"$ref": "money#/$defs/sum"}, {"type": "object", "required": ["sum"]}),
               "avro": ({"type": "record", "name": "Paid", "fields": [{"name": "sum", "type": "money"}]},
                        {"type": "record", "name": "Paid", "fields": [{"name": "sum", "type": "int"}]}),
               "protobuf": ('syntax = "proto3"; package p; import "money"; message Paid { Money sum = 1; }',
                            'syntax = "proto3"; package p; message Paid { int32 sum = 1; }')}
    with tempfile.TemporaryDirectory() as before, tempfile.TemporaryDirectory() as now:
        write(before, "team.yaml", json.dumps(TEAM))
        for name, (part, whole) in schemas.items():
            alone = {"format": name, "schema": whole, "examples": [{"sum": 1}]}
            refers = {**alone, "schema": part, "references": {"money": "money@1"}}
            status, told = check(refers)
            assert status == 0 and "not validated: Topic t" in told and "1 to create" in told, told
            status, told = check(refers, key={"format": "avro", "schema": {"type": "nothing"}})
            assert status == 1 and "/key/schema" in told, told
            for was, value in (alone, refers), (refers, refers), (refers, alone):
                check(was, partitions=2)
                os.replace(os.path.join(now, "t.yaml"), os.path.join(before, "t.yaml"))
                status, told = check(value, "--against", before, partitions=3)
                assert status == 0 and "not validated" in told and "/value/" not in told, told
                status, told = check(value, "--against", before, partitions=1)
                assert status == 1 and "/partitions" in told, told
            status, told = check({**alone, "examples": [[]]}, "--against", before, partitions=2)
            assert status == 1 and "example.invalid" in told, told


def test_what_generate_says_to_install():
    """pip takes a bare name for a package on the index."""
    with tempfile.TemporaryDirectory() as folder, Node() as n:
        write(folder, "t.yaml", json.dumps(TEAM) + "\n---\n" + TOPIC.format(0).replace("./t0.schema.json", "{type: object}"))
        assert run("apply", "-f", folder, "--data", n.data)[0] == 0
        for given, path in ("gpk", "./gpk"), ("./gpk", "./gpk"), (folder + "/gpk", folder + "/gpk"):
            told = subprocess.check_output([BINARY, "generate", "python", given, "--data", n.data], cwd=folder, text=True)
            assert told.endswith(f"pip install {path}\n"), told


def test_the_page():
    """docs/how-to/contracts-in-git.md, typed as it stands."""
    lines = example("docs/how-to/contracts-in-git.md", "repository")
    with tempfile.TemporaryDirectory() as folder:
        told = typed(lines, folder)
        assert "1 to create" in told and "FULL: at /required: requires channel" in told, told


if __name__ == "__main__":
    main(sys.modules[__name__])
