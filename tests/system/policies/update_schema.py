"""writ new topic -f: a changed model updates its contract. Rules read the model's Decimal as a number."""
from __future__ import annotations

import json
import pathlib
import subprocess
import sys
import tempfile
from typing import Any

from suites import suite
from support.framework_requests import (
    GOVERNED,
    PRODUCER,
    TEAM,
    apply,
    document,
    produce,
    register,
    writ,
)

import node

CASE_DEFAULTS = suite("gate")
OLD: dict[str, Any] = {"type": "object", "properties": {"id": {"type": "string"}, "size": {"enum": ["s", "m"]}, "gone": {"type": "null"}}, "required": ["id"]}
NEW: dict[str, Any] = {"type": "object", "properties": {"id": {"type": "string", "maxLength": 9}, "size": {"enum": ["s", "l", "m"]}, "n": {"type": "integer"}},
                       "required": ["id"]}
BLOCK = """\
# Orders, für alle.
kind: Team
name: data
---
---
kind: Topic
name: other
team: data
value: {format: json, schema: {type: object}}
---
kind: Topic
name: t  # the name
team: data
value:
    format: json
    schema:  # from the model
        type: object
        properties:
            # The order's ID.
            id:
                type: string  # never a number
            size:
                enum:
                - s  # small
                - m
            gone: {type: "null"}
        required: [id]

    # Stays.
    compatibility: BACKWARD
retention: {time: 3d}
"""
BLOCK_UPDATED = (BLOCK.replace("a number\n", "a number\n                maxLength: 9\n").replace("# small\n", "# small\n                - l\n")
                 .replace('gone: {type: "null"}', '"n":\n              type: integer'))


def update(directory: pathlib.Path, source: str = "new.schema.json", path: str = "t.yaml", code: int = 0) -> str:
    done = subprocess.run([node.BINARY, "new", "topic", "t", "--offline", "--from", source, "-f", path],
                          cwd=directory, capture_output=True, text=True, timeout=60, check=False)
    assert done.returncode == code, done
    return done.stdout + done.stderr


def updated(files: dict[str, str], source: str = "new.schema.json", path: str = "t.yaml", code: int = 0) -> tuple[dict[str, str], str]:
    """Returns the files and the output. A second update must change nothing."""
    with tempfile.TemporaryDirectory() as name:
        directory = pathlib.Path(name)
        for file, text in ({"new.schema.json": json.dumps(NEW)} | files).items():
            (directory / file).write_bytes(text.encode())
            (directory / file).chmod(0o640)
        output = update(directory, source, path, code)
        assert code or "is up to date" in update(directory, source, path)
        assert {file.stat().st_mode & 0o777 for file in directory.iterdir()} == {0o640}
        return {file: (directory / file).read_bytes().decode() for file in files}, output


def contract(schema: Any, **more: Any) -> dict[str, Any]:
    return {"kind": "Topic", "name": "t", "team": "data", "value": {"format": "json", "schema": schema}} | more


def test_only_what_differs_is_rewritten() -> None:
    for start, line_end in (("", "\n"), ("\ufeff", "\r\n")):
        files, output = updated({"t.yaml": start + BLOCK.replace("\n", line_end)}, path=".")
        assert files["t.yaml"] == start + BLOCK_UPDATED.replace("\n", line_end), files["t.yaml"]
        assert "t.yaml: the schema of t was updated" in output, output
    last = "kind: Topic\nname: t\nvalue:\n  format: json\n  schema:\n    type: object\n    properties:\n      a:\n        type: string\n%s# Stays.\nteam: data\n"
    appended = json.dumps({"type": "object", "properties": {"a": {"type": "string"}, "b": {"type": "integer"}}})
    for line_end in ("\n", "\r\n"):  # an entry is inserted behind one that is removed
        old, new = ((last % lines).replace("\n", line_end) for lines in ("        minLength: 1\n        maxLength: 9\n", "      b:\n        type: integer\n"))
        assert updated({"t.yaml": old, "new.schema.json": appended})[0]["t.yaml"] == new
    flow = "{kind: Topic, name: t, team: data, # ours\n value: {schema: %s, format: json}, partitions: 3} # end"
    assert updated({"t.yaml": flow % json.dumps(OLD)})[0]["t.yaml"] == flow % json.dumps(NEW)
    for indent in (None, 2):
        old, new = (json.dumps([TEAM, contract(schema, partitions=3)], indent=indent) for schema in (OLD, NEW))
        assert updated({"t.json": old}, path="t.json")[0]["t.json"] == new
    head = "kind: Topic\nname: t\nteam: data\nvalue:\n  format: json\n"
    for schema in ("", f"  schema: |\n    {json.dumps(OLD)}\n"):
        text = updated({"t.yaml": f"{head}{schema}# Stays.\npartitions: 3"})[0]["t.yaml"]
        assert text.startswith(head + "  schema:\n    type: object\n") and text.endswith("[id]\n# Stays.\npartitions: 3"), text


def test_a_schema_in_its_own_file_is_updated_there() -> None:
    for file, old, new in (("s.json", json.dumps(OLD, indent=2) + "\n", json.dumps(NEW, indent=2) + "\n"),
                           ("s.yaml", "# Ours.\n" + json.dumps(OLD), "# Ours.\n" + json.dumps(NEW))):
        text = json.dumps(contract("./" + file))
        assert updated({"t.yaml": text, file: old})[0] == {"t.yaml": text, file: new}
    proto = 'syntax = "proto3";\nmessage A { string %s = 1; }\n'
    text = "kind: Topic\nname: t\nteam: data\nvalue:\n  format: protobuf\n  schema: %s # why\n"
    files = updated({"t.yaml": text % "./s.proto", "s.proto": proto % "a", "new.proto": proto % "b"}, "new.proto")[0]
    assert files["s.proto"] == proto % "b", files
    files = updated({"t.yaml": text % json.dumps(proto % "a"), "new.proto": proto % "b"}, "new.proto")[0]
    assert files["t.yaml"] == text % json.dumps(proto % "b"), files


def test_what_cannot_be_updated_stays_as_it_is() -> None:
    shared = "kind: Topic\nname: t\nteam: data\nvalue: {format: json, schema: &s {type: object}}\nkey: {format: json, schema: *s}\n"
    for text, why in ((shared, "alias"), (BLOCK.replace("name: t ", "name: u "), "has no contract of t"), (BLOCK.replace("other", "t"), "a second contract"),
                      (BLOCK.replace("    format: json", "    format: avro"), "value.format: avro")):
        files, output = updated({"t.yaml": text}, code=2)
        assert files["t.yaml"] == text and why in output, output
    repeated = "kind: Topic\nname: t\nteam: data\nkey: {format: json, schema: &s {type: object}}\nvalue:\n  schema: *s\n  format: json\n"
    assert updated({"t.yaml": repeated})[0]["t.yaml"].startswith(repeated.partition(" *s")[0] + "\n    type: object\n    properties:")
    ruled = json.dumps(contract(OLD, rules=[{"name": "r", "expression": "value.gone == null"}]))
    assert "TODO: rules" in updated({"t.yaml": ruled})[1]


def test_rules_compare_a_drafted_decimal_exactly() -> None:
    money = {"anyOf": [{"type": "number", "minimum": 0}, {"type": "string"}], "title": "Total"}
    with node.Node(*GOVERNED) as n, tempfile.TemporaryDirectory() as name:
        directory = pathlib.Path(name)
        (directory / "new.schema.json").write_text(json.dumps({"type": "object", "properties": {"total": money}, "required": ["total"]}))
        producer: dict[str, Any] = {"kind": "Producer", "name": "all", "team": "data", "topics": ["*"], "principals": ["admin"]}
        producer["replies"] = [{"to": "t", "with": ["done"], "id": "/total", "within": "1s", "when": "value.total > 99.5"}]
        done = {"kind": "Topic", "name": "done", "team": "data", "value": {"format": "json", "schema": "./new.schema.json"}}
        rules = [{"name": "small", "expression": "value.total <= 100.1 && decimal(value.total) != 7"}]
        (directory / "t.yaml").write_text(json.dumps([TEAM, producer, done, contract(OLD, rules=rules)]))
        assert "TODO" not in update(directory)
        writ(n, "apply", "-f", str(directory / "t.yaml"))
        writ(n, "send", "t", stdin="".join(json.dumps({"total": total}) + "\n" for total in ("100.10", "9", "1E+2", "0E-8", 100.1)))
        for total in ("100.100000000000000000001", "1000", "7.0", 101):
            writ(n, "send", "t", stdin=json.dumps({"total": total}), code=1)

        def waiting() -> list[str]:
            return [item["id"] for item in n.http("GET", "/v1/overdue")[1]["items"]]

        writ(n, "send", "t", stdin='{"total": "99.5"}\n{"total": "99.51"}')
        node.wait(lambda: "99.51" in waiting())
        assert sorted(waiting()) == ["100.1", "100.10", "1E+2", "99.51"], waiting()


OWN: dict[str, Any] = {"type": "object", "title": "Order", "properties": {"at": {"type": "string", "format": "date-time", "title": "At"}}, "required": ["at"]}
NAIVE = json.dumps({"at": "2027-01-02T03:04:05"})


def test_an_inline_schema_is_repaired() -> None:
    with node.Node(*GOVERNED) as n:
        topics = [contract(OWN), contract(json.dumps(OWN), name="text")]
        writ(n, "apply", "-f", "-", stdin=json.dumps([TEAM, PRODUCER | {"principals": ["admin"]}, *topics]))
        for topic in topics:
            writ(n, "send", topic["name"], stdin=NAIVE)
            writ(n, "send", topic["name"], stdin='{"at": "soon"}', code=1)


def test_a_stored_schema_stays_until_its_file_changes() -> None:
    """The API stores a schema as release 0.7.0 did."""
    rules = [{"name": "recent", "expression": "value.at > timestamp('2020-01-01T00:00:00Z')"}]
    key = {"format": "json", "framing": "confluent", "schema": OWN}
    with node.Node(*GOVERNED) as n, tempfile.TemporaryDirectory() as name:
        directory = pathlib.Path(name)
        apply(n, contract(OWN, rules=rules, key=key))
        (directory / "own.json").write_text(json.dumps(OWN))
        for schema in ("./own.json", OWN):
            (directory / "t.yaml").write_text(json.dumps(contract(schema, rules=rules, key=key | {"schema": schema})))
            writ(n, "diff", "-f", str(directory / "t.yaml"))
        writ(n, "diff", "-f", "-", stdin=writ(n, "export").stdout)
        writ(n, "apply", "-f", "-", stdin=json.dumps(contract(OWN, name="new")))
        repaired = document(n, "new")["value"]["schema"]
        assert "pydantic: date-time" in repaired and register(n, "t-value", repaired, schemaType="JSON") == register(n, "t-value", OWN, schemaType="JSON")
        changed = contract(OWN | {"description": "An order."}, key=key)
        writ(n, "apply", "-f", "-", "--accept", "breaks-schema", stdin=json.dumps(changed))
        assert "pydantic: date-time" in json.dumps(document(n, "t")["value"])


def test_an_imported_schema_stays_until_its_document_changes() -> None:
    channels = {"t": {"address": "t", "messages": {"Placed": {"payload": OWN}}}}
    source = {"asyncapi": "3.0.0", "info": {"title": "FastStream", "version": "1"}, "defaultContentType": "application/json", "channels": channels}
    with node.Node(*GOVERNED) as n:
        apply(n, contract({"$schema": "http://json-schema.org/draft-07/schema#"} | OWN))
        for command in ("apply", "diff"):
            writ(n, command, "-f", "-", "--team", "data", stdin=json.dumps(source))
        assert json.loads(document(n, "t")["value"]["schema"])["properties"] == OWN["properties"]


def test_an_adopted_schema_keeps_its_id() -> None:
    with node.Node("--governance", "optional") as n:
        apply(n)
        prefix = register(n, "t-value", OWN, schemaType="JSON")
        writ(n, "apply", "-f", "-", stdin=writ(n, "adopt", "t", "--team", "data").stdout)
        assert n.http("GET", "/subjects/t-value/versions")[1] == [1]
        assert produce(n, "t", (None, prefix + NAIVE.encode()))[0] == 0


if __name__ == "__main__":
    node.main(sys.modules[__name__])
