"""catalogues.py FOLDER: writes there, as JSON and YAML, the AsyncAPI documents of catalogues: the samples, the
cases of JSON Schema's own test suite, and random ones."""
import glob
import json
import os
import random
import subprocess
import sys

sys.path.insert(0, os.path.join(os.path.dirname(os.path.realpath(__file__)), "..", "system"))
import node

SUITE = "/usr/share/json-schema-test-suite/tests"
LETTERS = "aé中😀\"\\'\n\t:#{}[]&*!|>%@`-?, 0\u2028\x7f"


def text(r, most=30):
    return "".join(r.choice(LETTERS) for _ in range(r.randrange(most)))


def value(r, depth=3):
    kind = r.randrange(8 if depth else 5)
    if kind < 5:
        return [None, True, r.randrange(-5, 10 ** 12), r.random() * 1e9, text(r)][kind]
    if kind == 5:
        return [value(r, depth - 1) for _ in range(r.randrange(4))]
    return {r.choice(["$ref", "$id", text(r, 5), "a"]): value(r, depth - 1) for _ in range(r.randrange(4))}


def schema(r, depth=4):
    """Any JSON Schema, with references that lead somewhere."""
    if depth == 0 or r.random() < 0.1:
        return r.random() < 0.5
    one = {"title": text(r), "default": value(r), "enum": [value(r), 1], "const": value(r), "examples": [value(r)]}
    found = {name: one[name] for name in one if r.random() < 0.2}
    if r.random() < 0.3:
        found["$ref"] = r.choice(["#", "#/$defs/a%20b", "#/$defs/%E4%B8%AD~1~0", "https://example.com/s#there"])
    if r.random() < 0.5:
        found["properties"] = {r.choice(["$ref", "$id", "a", text(r, 6)]): schema(r, depth - 1) for _ in range(3)}
    if r.random() < 0.2:
        found["items"] = schema(r, depth - 1)
    if r.random() < 0.2:
        found["anyOf"] = [schema(r, depth - 1), schema(r, depth - 1)]
    return found


def rooted(r):
    found = schema(r)
    if found in (True, False):
        return found
    return dict(found, **{"$id": "https://example.com/s", "$defs": {
        "a b": schema(r, 1), "中/~": schema(r, 1), "x": {"$anchor": "there"}}})


def topic(name, r=None, **value_of):
    found = {"kind": "Topic", "name": name, "team": "t", "value": dict({"format": "json"}, **value_of)}
    if r:
        found.update(description=text(r, 200), type=text(r), headers={"required": sorted({text(r) + "h" for _ in "ab"})},
                     signing={"required": r.random() < 0.5}, tags={text(r) + "t": text(r), "team": "x"})
    return found


def randomly(seed):
    r = random.Random(seed)
    return [topic(f"{n}.{r.choice('a_-.')}", r, schema=json.dumps(rooted(r)),
                  examples=[]) for n in range(40)] + [
        topic(f"examples-{n}", r, schema=True, examples=[json.dumps(value(r)) for _ in range(4)]) for n in range(20)]


def formats():
    """Every format of values and keys, and framing."""
    proto = '// An order.\nsyntax = "proto3"; message A { string a = 1; repeated int32 n = 2; }'
    shape = {"type": "object", "properties": {"a": {"$ref": "#/$defs/a"}}, "$defs": {"a": {"type": "string"}}}
    record = {"type": "record", "name": "R", "fields": [{"name": "a", "type": "int"}]}
    return [dict(topic("json", schema=shape, framing="confluent"), key={"format": "json", "schema": shape}),
            dict(topic("avro", format="avro", schema=record, framing="header"), key={"format": "avro", "schema": record}),
            topic("proto3", format="protobuf", schema=proto), topic("proto2", format="protobuf", schema=proto.replace("3", "2", 1)),
            dict(topic("pack", format="msgpack", schema=shape, examples=[{"a": "b"}]), key={"format": "string"}),
            topic("bytes", format="bytes")]


def suite(draft):
    """A topic for each schema of the suite."""
    found = []
    for path in sorted(glob.glob(f"{SUITE}/{draft}/*.json")):
        with open(path, encoding="utf-8") as f:
            for n, case in enumerate(json.load(f)):
                name = os.path.basename(path)[:-5].replace("$", "")
                found.append(topic(f"{name}.{n}", schema=json.dumps(case["schema"]), examples=[
                    json.dumps(test["data"]) for test in case["tests"] if test["valid"]][:16]))
    return found


def replies():
    """A service whose replies have their IDs in each kind of place."""
    schema = json.dumps({"type": "object", "properties": {"id": {"type": "string"}}})
    answers = ["done", {"topic": "failed", "id": "header:a/b"}, {"topic": "late", "id": "key"}]
    return [*(topic(name, schema=schema) for name in ("asked", "done", "failed", "late")),
            {"kind": "Producer", "name": "worker", "team": "t", "groups": ["worker"],
             "replies": [{"to": "asked", "with": answers, "id": "/id", "within": "15m", "when": "has(value.id)"}]}]


def taken(n, documents):
    """Applies those that Writ takes: schemas that lead out of themselves are none."""
    documents = [{"kind": "Team", "name": "t", "contact": "#t"}, *documents]
    for _ in range(100):
        status, answer, _ = n.http("POST", "/v1/apply", {"documents": documents})
        if status == 200:
            return len(documents)
        refused = {int(e["pointer"].split("/")[2]) for e in answer["errors"]}
        documents = [d for i, d in enumerate(documents) if i not in refused]
    raise AssertionError("nothing is taken")


def taken_back(n, path):
    """As documents it changes nothing."""
    told = subprocess.run([node.BINARY, "plan", "-f", path, "--data", n.data], timeout=60, text=True,
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT, check=False).stdout
    assert "Nothing to change" in told or " no documents" in told, f"{path}: {told[:2000]}"


def main(folder):
    samples = os.path.join(node.ROOT, "deploy", "samples", "contracts")
    made = {"formats": formats(), "replies": replies(), "suite": suite("draft7"), **{f"random-{seed}": randomly(seed) for seed in range(3)}}
    for name, documents in [("samples", None), ("empty", []), *made.items()]:
        with node.Node() as n:
            if documents is None:
                subprocess.run([node.BINARY, "apply", "-f", samples, "--data", n.data], check=True, timeout=30)
            else:
                print(f"{name}: {taken(n, documents)} of {len(documents) + 1} documents")
            for form in ("json", "yaml"):
                status, answer, _ = n.http("GET", f"/v1/asyncapi.{form}")
                assert status == 200
                path = os.path.join(folder, f"{name}.{form}")
                with open(path, "w", encoding="utf-8") as f:
                    f.write(answer if isinstance(answer, str) else json.dumps(answer))
                taken_back(n, path)


if __name__ == "__main__":
    main(sys.argv[1])
