"""The records of model.py as JSON Schema, Avro and Protobuf, with one file for each."""
import json
import posixpath
from collections.abc import Callable
from typing import Any

from model import Field, Record

EXTENSIONS = {"json": "json", "msgpack": "json", "avro": "avsc", "protobuf": "proto"}


def json_schema(record: Record, reference: Callable[[Record], str]) -> dict[str, Any]:
    def of(f: Field) -> dict[str, Any]:
        item = {"$ref": reference(f.target)} if f.target else {
            "string": {"type": "string", "maxLength": 2000},
            "int": {"type": "integer", "minimum": -2 ** 31, "maximum": 2 ** 31 - 1},
            "double": {"type": "number"}, "bool": {"type": "boolean"}, "enum": {"type": "string", "enum": list(f.symbols)}}[f.kind]
        if f.shape == "list":
            return {"type": "array", "items": item, "description": f.doc}
        return {"type": "object", "additionalProperties": item} if f.shape == "map" else item
    return {"title": record.name, "type": "object", "properties": {f.name: of(f) for f in record.fields},
            "required": [f.name for f in record.fields if f.shape == "required"]}


def avro_name(record: Record, f: Field) -> str:
    if f.target:
        return f.target.full_name
    return {"bool": "boolean", "enum": record.full_name + f.name.title()}.get(f.kind, f.kind)


def avro(record: Record) -> dict[str, Any]:
    def of(f: Field) -> dict[str, Any]:
        item = {"type": "enum", "name": avro_name(record, f), "symbols": f.symbols} if f.symbols else avro_name(record, f)
        return {"required": {"type": item}, "optional": {"type": ["null", item], "default": None},
                "list": {"type": {"type": "array", "items": item}, "default": []},
                "map": {"type": {"type": "map", "values": item}, "default": {}}}[f.shape]
    return {"type": "record", "name": record.name, "namespace": record.package,
            "fields": [{"name": f.name, "doc": f.doc, **of(f)} for f in record.fields]}


def protobuf(record: Record) -> str:
    lines = ['syntax = "proto3";', f"package {record.package};"]
    lines += [f'import "{other.path("proto")}";' for other in record.uses()]
    lines.append(f"message {record.name} {{")
    for number, f in enumerate(record.fields, 1):
        item = "." + f.target.full_name if f.target else {"int": "int32", "enum": f.name.title()}.get(f.kind, f.kind)
        if f.symbols:
            lines.append(f"  enum {item} {{ {' '.join(f'{symbol} = {i};' for i, symbol in enumerate(f.symbols))} }}")
        declared = {"required": item, "optional": f"optional {item}", "list": f"repeated {item}", "map": f"map<string, {item}>"}
        lines.append(f"  {declared[f.shape]} {f.name} = {number}; // {' '.join(f.doc.split())}")
    return "\n".join([*lines, "}\n"])


def reference_name(form: str, record: Record) -> str:
    """By which other schemas refer to it in a registry."""
    return {"avro": record.full_name, "protobuf": record.path("proto")}.get(form, f"https://schemas.example/{record.path('json')}")


def text(form: str, record: Record, by_id: bool = False) -> str:
    """JSON Schemas refer to each other by relative paths, or by $id."""
    def reference(other: Record) -> str:
        if other is record:
            return "#"
        return reference_name(form, other) if by_id else posixpath.relpath(other.path("json"), posixpath.dirname(record.path("json")))
    if form == "protobuf":
        return protobuf(record)
    if form == "avro":
        return json.dumps(avro(record), indent=2)
    return json.dumps({**({"$id": reference_name(form, record)} if by_id else {}), **json_schema(record, reference)}, indent=2)


def as_json(form: str, record: Record, value: dict[str, Any]) -> dict[str, Any]:
    """The value as Writ prints it. Avro has no absent fields, and names the branch of a union."""
    if form != "avro":
        return value

    def of(f: Field) -> Any:
        def item(given: Any) -> Any:
            return as_json(form, f.target, given) if f.target else given
        if f.shape == "map":
            return {key: item(given) for key, given in value.get(f.name, {}).items()}
        if f.shape == "list":
            return [item(given) for given in value.get(f.name, [])]
        if f.shape == "optional":
            return {avro_name(record, f): item(value[f.name])} if f.name in value else None
        return value[f.name]
    return {f.name: of(f) for f in record.fields}
