"""The columns that deploy/samples/iceberg/table.py derives from schemas, and the changes that it refuses."""
import json
import pathlib
import re
import runpy
from typing import Any

SAMPLE = runpy.run_path(str(pathlib.Path(__file__).resolve().parents[3] / "deploy/samples/iceberg/table.py"))
CENTS = {"type": "number", "multipleOf": 0.01}
MONEY = {"type": "fixed", "name": "Money", "size": 8, "logicalType": "decimal", "precision": 12, "scale": 3}
DEFINITIONS = {"cents": CENTS, "tree": {"properties": {"n": {"type": "integer"}, "next": {"$ref": "#/$defs/tree"}}},
               "file": {"$id": "https://example.com/money.json", "$ref": "#/$defs/cents", "$defs": {"cents": CENTS | {"multipleOf": 0.1}}}}


def from_json(field: Any, formats: str = "annotate", **decimals: int) -> Any:
    schema = {"type": "object", "properties": {"a": field}, "$defs": DEFINITIONS}
    return SAMPLE["schema_of"]({"format": "json", "formats": formats, "schema": json.dumps(schema)}, decimals)


def from_avro(field: Any) -> Any:
    schema = {"type": "record", "name": "shop.Row", "fields": [{"name": "first", "type": MONEY}, {"name": "a", "type": field}]}
    return SAMPLE["schema_of"]({"format": "avro", "schema": json.dumps(schema)}, {})


for schema, expected in [
    (from_json(CENTS), "decimal(38, 2)"),
    (from_json({"type": ["number", "null"]}), "double"),
    (from_json({"type": "string"}, a=4), "decimal(38, 4)"),
    (from_json({"anyOf": [{"$ref": "#/$defs/cents"}, {"type": "integer"}, {"type": "null"}]}), "decimal(38, 2)"),
    (from_json({"allOf": [{"type": "number"}, {"multipleOf": 0.005}]}), "decimal(38, 3)"),
    (from_json({"$ref": "https://example.com/money.json"}), "decimal(38, 1)"),
    (from_json({"$ref": "#"}), "string"),
    (from_json({"enum": [1, 2.5]}), "double"),
    (from_json({"type": ["integer", "string"]}), "string"),
    (from_json(True), "string"),
    (from_json({"type": "string", "format": "date-time"}), "string"),
    (from_json({"type": "string", "format": "date-time"}, "assert"), "timestamptz"),
    (from_json({"type": "object", "additionalProperties": CENTS}), "map<string, decimal(38, 2)>"),
    (from_json({"type": "array", "items": {"$ref": "#/$defs/tree"}}), "list<struct<n: long, next: string>>"),
    (from_json({"oneOf": [{"properties": {"x": {"type": "integer"}}}, {"properties": {"x": CENTS, "y": {"const": True}}}]}),
     "struct<x: decimal(38, 2), y: boolean>"),
    (from_avro(["null", "Money"]), "decimal(38, 3)"),
    (from_avro({"type": "map", "values": "shop.Money"}), "map<string, decimal(38, 3)>"),
    (from_avro(["null", "Row"]), "string"),
    (from_avro(["int", "string"]), "string"),
    (from_avro({"type": "long", "logicalType": "timestamp-micros"}), "long"),
    (from_avro({"type": "array", "items": {"type": "int", "logicalType": "date"}}), "list<date>"),
]:
    found = re.sub(r"\d+: |optional ", "", str(schema.find_type("a")))
    assert found == expected, (found, expected)

for old, new, is_refused in [({"type": "integer"}, {"type": "number"}, True), (CENTS, CENTS | {"multipleOf": 0.001}, True),
                             ({"type": "string"}, {"properties": {"x": CENTS}}, True),
                             ({"properties": {"x": CENTS}}, {"properties": {"x": CENTS, "y": CENTS}}, False)]:
    assert any(SAMPLE["conflicts"](from_json(old), from_json(new))) == is_refused, (old, new)
