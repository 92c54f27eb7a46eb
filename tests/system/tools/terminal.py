"""What the command line prints on a terminal, and that a pipe gets the plain form."""
import contextlib
import fcntl
import json
import os
import pty
import re
import struct
import subprocess
import sys
import termios
import unicodedata

from node import BINARY, Node, main

LONG = "shop." + "very-long-name." * 12 + "end"
JSON_SCHEMA = {
    "$id": "https://example.com/order", "type": "object", "required": ["id", "lines"], "additionalProperties": False,
    "properties": {
        "id": {"type": "integer", "maximum": 9007199254740993, "description": "注文の番号、一意でなければならない。" * 3},
        "state": {"enum": ["new", "paid"]},
        "lines": {"type": "array", "items": {"$ref": "#/$defs/line"}},
        "parent": {"anyOf": [{"type": "null"}, {"$ref": "#"}]},
        "price": {"$ref": "money"},
        "labels": {"type": "object", "additionalProperties": {"$ref": "#label"}},
        "pay": {"oneOf": [{"properties": {"iban": {"type": "string"}}}, {"properties": {"card": {"type": "string"}}}]},
    },
    "$defs": {
        "line": {"allOf": [{"type": "object", "properties": {"sku": {"type": "string"}}}, {"required": ["sku"]}]},
        "money": {"$id": "money", "type": "object", "properties": {"cents": {"$ref": "#/$defs/n"}},
                  "$defs": {"n": {"type": "integer"}}},
        "label": {"$anchor": "label", "type": "string"},
    },
}
AVRO = {"type": "record", "name": "Order", "namespace": "shop", "fields": [
    {"name": "at", "type": {"type": "long", "logicalType": "timestamp-millis"}},
    {"name": "state", "type": {"type": "enum", "name": "State", "symbols": ["NEW", "PAID"]}, "default": "NEW"},
    {"name": "lines", "type": {"type": "array", "items": {"type": "record", "name": "Line", "fields": [
        {"name": "sku", "type": "string", "doc": "Article"}]}}},
    {"name": "gifts", "type": {"type": "map", "values": "Line"}},
    {"name": "parent", "type": ["null", "shop.Order"], "default": None}]}
PROTOBUF = """syntax = "proto3"; package shop; import "google/protobuf/timestamp.proto";
message Line { string sku = 1; }
message Order { repeated Line lines = 1; map<string, Line> gifts = 2; Order parent = 3; google.protobuf.Timestamp at = 4;
  oneof pay { string iban = 5; string card = 6; } enum State { NEW = 0; PAID = 1; } State state = 7; optional int32 n = 8; }"""
# Each level uses the next one twice: thousands of paths.
DOUBLING = {"type": "record", "name": "L40", "fields": [{"name": "x", "type": "int"}]}
for level in range(39, 25, -1):
    DOUBLING = {"type": "record", "name": f"L{level}",
                "fields": [{"name": "a", "type": DOUBLING}, {"name": "b", "type": DOUBLING["name"]}]}


def topic(name, kind, schema, **more):
    text = schema if isinstance(schema, str) else json.dumps(schema)
    return {"kind": "Topic", "name": name, "team": "orders", "value": {"format": kind, "schema": text}, **more}


DOCUMENTS = [
    {"kind": "Team", "name": "orders", "contact": "受注チーム、東京本社、内線一二三四 " * 3},
    {"kind": "Team", "name": "plain", "contact": "cafe\u0301"},
    {"kind": "Producer", "name": "shop", "team": "orders", "topics": ["shop.*"], "principals": ["anonymous"]},
    topic("shop.json", "json", JSON_SCHEMA, description="Orders.", key={"format": "avro", "schema": '"long"'}),
    topic("shop.msgpack", "msgpack", JSON_SCHEMA), topic("shop.avro", "avro", AVRO),
    topic("shop.proto", "protobuf", PROTOBUF, type="shop.Order"), topic("shop.doubling", "avro", DOUBLING),
    topic(LONG, "json", True),
]


def on_terminal(columns, *args):
    ours, theirs = pty.openpty()
    fcntl.ioctl(theirs, termios.TIOCSWINSZ, struct.pack("HHHH", 24, columns, 0, 0))
    env = {k: v for k, v in os.environ.items() if k != "COLUMNS"}
    with subprocess.Popen([BINARY, *args], stdin=subprocess.DEVNULL, stdout=theirs, env=env) as process:
        os.close(theirs)
        data = b""
        try:
            while part := os.read(ours, 65536):
                data += part
        except OSError:  # the other end has closed
            pass
    os.close(ours)
    assert process.returncode == 0, (args, data)
    return data.decode().replace("\r\n", "\n")


def piped(*args, stdin=None):
    return subprocess.run([BINARY, *args], input=stdin, stdout=subprocess.PIPE, text=True, check=True, timeout=60,
                          env={**os.environ, "COLUMNS": "40"}).stdout


def width(line):
    return sum(0 if unicodedata.combining(c) else 2 if unicodedata.east_asian_width(c) in "WF" else 1 for c in line)


def fields(n, name):
    text = on_terminal(400, "describe", "topic", name, "--data", n.data)
    assert text.startswith(f"Topic:         {name}\n") and '\\"' not in text, text
    rows = text.split("\nValue schema\n")[1].split("\n\n")[0].splitlines()[1:]
    return {cells[0]: cells[1:] for cells in (re.split("  +", row) for row in rows)}


@contextlib.contextmanager
def shared():
    with Node() as n:
        piped("apply", "-f", "-", "--data", n.data, stdin=json.dumps(DOCUMENTS))
        assert n.produce("shop.json", ["{}"], check=False).returncode != 0  # a row for the ledger
        yield n


def test_schemas(n):
    for name in ("shop.json", "shop.msgpack"):
        f = fields(n, name)
        assert f["id"][:2] == ["integer", "yes"] and f["id"][2].startswith("maximum 9007199254740993; 注文"), f
        assert f["state"] == ["enum", "no", '"new", "paid"'] and f["lines"][0] == "array<object>", f
        assert f["lines[].sku"][:2] == ["string", "yes"] and f["price.cents"][0] == "integer", f
        assert f["parent"][0] == "null | object" and "recursive: see (root)" in f["parent"][2], f
        assert f["labels.*"][0] == "string" and f["pay.card"][2] == "variant 2", f
    f = fields(n, "shop.avro")
    assert f["at"] == ["long", "yes", "timestamp-millis"] and f["state"] == ["enum State", "no", 'NEW, PAID; default "NEW"'], f
    assert f["lines[].sku"] == f["gifts.*.sku"] == ["string", "yes", "Article"], f
    assert f["parent"] == ["null | record Order", "no", "recursive: see (root); default null"], f
    f = fields(n, "shop.proto")
    assert f["lines"][0] == "repeated Line" and f["gifts"][0] == "map<string, Line>" and "gifts.*.sku" in f, f
    assert f["at"][0] == "Timestamp" and "at.seconds" not in f and "recursive" in f["parent"][2], f
    assert f["card"][2] == "field 6; oneof pay" and f["state"][2] == "field 7; NEW, PAID" and f["n"][2] == "field 8", f
    f = fields(n, "shop.doubling")
    assert len(f) == 501 and list(f)[-1].startswith("More fields are not shown"), len(f)
    assert re.search(r"\nKey schema\n.*\n\(root\) +long", on_terminal(80, "describe", "topic", "shop.json", "--data", n.data))


def test_fields_in_the_api(n):
    for name in ("shop.json", "shop.msgpack", "shop.avro", "shop.proto"):
        value = n.http("GET", f"/v1/topics/{name}/fields")[1]["value"]
        sku, = (field for field in value["fields"] if field["path"] == ["lines", "*", "sku"])
        assert (sku["name"], sku["depth"], sku["type"], value["truncated"]) == ("sku", 1, "string", False), value
    assert [(f["name"], f["type"]) for f in n.http("GET", "/v1/topics/shop.json/fields")[1]["key"]["fields"]] == [("(value)", "long")]
    doubling = n.http("GET", "/v1/topics/shop.doubling/fields")[1]
    assert doubling["value"]["truncated"] and "key" not in doubling
    assert n.http("GET", "/v1/topics/shop.absent/fields")[1]["code"] == "topic.unknown"


def test_widths(n):
    commands = [["get", "topics"], ["get", "teams"], ["node", "list"], ["audit"], ["rejections"], ["status"],
                ["status", "-o", "table"], ["describe", "node", "1"], ["describe", "topic", "shop.json"],
                ["describe", "topic", LONG]]
    for columns in (20, 40, 80, 120):
        for command in commands:
            text = on_terminal(columns, *command, "--data", n.data)
            assert max(map(width, text.splitlines())) <= columns, (columns, text)
    assert max(map(width, on_terminal(60, "--help").splitlines())) <= 60
    # Nothing of a long name is lost, and wide characters do not shift the next column.
    lines = on_terminal(80, "get", "topics", "--data", n.data).splitlines()
    assert LONG in "".join(line.split(" ")[0] for line in lines), lines
    lines = on_terminal(200, "get", "teams", "--data", n.data).splitlines()
    assert len({width(line[:line.rindex(" ")]) for line in lines}) == 1, lines


def test_units_and_pipes(n):
    for more in ([], ["-o", "table"]):  # through the status socket, and through the API
        text = on_terminal(200, "status", "--data", n.data, *more)
        assert re.search(r"UPTIME +FREE.*\n1 .* \d+[sm]( \d+s)? +[\d.]+ [KMGTP]iB ", text), text
    assert re.search(r"\nlease_left +[\d.]+m?s\n", on_terminal(80, "describe", "node", "1", "--data", n.data))
    assert re.search(r"BYTES\n0 +0 +0 +0 B\n", on_terminal(80, "describe", "topic", "shop.avro", "--data", n.data))
    assert json.loads(piped("status", "--data", n.data))["node"] == 1
    head, row = piped("status", "--data", n.data, "-o", "table").splitlines()[-2:]
    cells = dict(zip(head.split(), row.split()))
    assert cells["FREE"].isdigit() and cells["UPTIME"].isdigit() and cells["ADMIN"] == n.me["admin"], cells
    assert " LEASE_MS " in piped("node", "list", "--data", n.data)
    assert piped("describe", "topic", "shop.json", "--data", n.data).startswith("kind: Topic\nname: shop.json\n")
    command = ["describe", "topic", "shop.json", "--data", n.data, "-o", "json"]
    assert on_terminal(40, *command) == piped(*command)


if __name__ == "__main__":
    main(sys.modules[__name__])
