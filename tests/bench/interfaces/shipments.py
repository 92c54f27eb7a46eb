"""The records of the benchmark: a shipment of about 1 KB, or of ten times that, in each format."""
import functools
import importlib
import io
import json
import random
import subprocess
import sys
import tempfile
import uuid
from collections.abc import Callable
from pathlib import Path
from typing import Any

import fastavro
import msgpack

Value = dict[str, Any]
FORMATS = {"json": "JSON", "avro": "Avro", "protobuf": "Protobuf", "msgpack": "MessagePack"}
CARRIERS = ["road", "rail", "air", "sea"]
DISTINCT = 50


def object_of(title: str, properties: Value) -> Value:
    return {"title": title, "type": "object", "properties": properties, "required": list(properties), "additionalProperties": False}


def record_of(name: str, fields: Value) -> Value:
    return {"type": "record", "name": name, "fields": [{"name": field, "type": kind} for field, kind in fields.items()]}


DEFINITIONS = {
    "Address": object_of("Address", {"name": {"type": "string", "minLength": 1}, "street": {"type": "string"},
                                     "postcode": {"type": "string", "pattern": "^[0-9]{5}$"},
                                     "country": {"type": "string", "maxLength": 2}}),
    "Parcel": object_of("Parcel", {"barcode": {"type": "string", "pattern": "^P[0-9]{12}$"},
                                   "contents": {"type": "string", "maxLength": 200},
                                   "grams": {"type": "integer", "minimum": 1, "maximum": 50_000},
                                   "worth": {"type": "number", "minimum": 0}})}
PROPERTIES = {"reference": {"type": "string", "format": "uuid"}, "created": {"type": "string", "format": "date-time"},
              "carrier": {"enum": CARRIERS}, "express": {"type": "boolean"}, "note": {"type": ["string", "null"]},
              "sender": {"$ref": "#/$defs/Address"}, "recipient": {"$ref": "#/$defs/Address"},
              "parcels": {"type": "array", "items": {"$ref": "#/$defs/Parcel"}}}
JSON_SCHEMA = object_of("Shipment", PROPERTIES) | {"$defs": DEFINITIONS}
AVRO_SCHEMA = record_of("Shipment", {
    "reference": "string", "created": "string", "carrier": {"type": "enum", "name": "Carrier", "symbols": CARRIERS},
    "express": "boolean", "note": ["null", "string"],
    "sender": record_of("Address", dict.fromkeys(["name", "street", "postcode", "country"], "string")), "recipient": "Address",
    "parcels": {"type": "array",
                "items": record_of("Parcel", {"barcode": "string", "contents": "string", "grams": "int", "worth": "double"})}})
PROTOBUF_SCHEMA = """syntax = "proto3";
package freight;
message Shipment {
  string reference = 1; string created = 2; string carrier = 3; bool express = 4; optional string note = 5;
  Address sender = 6; Address recipient = 7; repeated Parcel parcels = 8;
}
message Address { string name = 1; string street = 2; string postcode = 3; string country = 4; }
message Parcel { string barcode = 1; string contents = 2; int32 grams = 3; double worth = 4; }
"""
SCHEMAS: dict[str, Any] = {"json": JSON_SCHEMA, "avro": AVRO_SCHEMA, "protobuf": PROTOBUF_SCHEMA, "msgpack": JSON_SCHEMA}
PARSED_AVRO = fastavro.parse_schema(AVRO_SCHEMA)


def address(source: random.Random) -> Value:
    return {"name": f"Depot {source.getrandbits(24):x}", "street": f"Harbour Road {source.randrange(300)}",
            "postcode": f"{source.randrange(100_000):05}", "country": source.choice(["DE", "FR", "IT"])}


@functools.cache
def values(size: int) -> list[Value]:
    source = random.Random(size)
    return [{"reference": str(uuid.UUID(int=source.getrandbits(128), version=4)),
             "created": f"2027-03-{source.randint(10, 28)}T{source.randint(10, 23)}:{source.randint(10, 59)}:00Z",
             "carrier": source.choice(CARRIERS), "express": n % 3 == 0, "note": "Ring twice" if n % 2 else None,
             "sender": address(source), "recipient": address(source),
             "parcels": [{"barcode": f"P{source.randrange(10 ** 12):012}", "contents": f"Spare parts of lot {source.getrandbits(32):x}",
                          "grams": source.randint(1, 50_000), "worth": source.randrange(100_000) / 100}
                         for _ in range(10 * size - 3)]}
            for n in range(DISTINCT)]


@functools.cache
def protobuf_class() -> Any:
    """It has a package of its own, because a process can define each full name only once."""
    with tempfile.TemporaryDirectory() as directory:
        Path(directory, "baseline.proto").write_text(PROTOBUF_SCHEMA.replace("package freight", "package baseline"))
        subprocess.run([sys.executable, "-m", "grpc_tools.protoc", "-I.", "--python_out=.", "baseline.proto"], cwd=directory, check=True)
        sys.path.append(directory)
        return importlib.import_module("baseline_pb2").Shipment


def encode_json(value: object) -> bytes:
    return json.dumps(value, separators=(",", ":")).encode()


def encode_avro(value: Value) -> bytes:
    out = io.BytesIO()
    fastavro.schemaless_writer(out, PARSED_AVRO, value)
    return out.getvalue()


def decode_avro(data: bytes) -> Any:
    return fastavro.schemaless_reader(io.BytesIO(data), PARSED_AVRO)


@functools.cache
def encoded(form: str, size: int) -> list[bytes]:
    encoders: dict[str, Callable[[Value], bytes]] = {
        "json": encode_json, "avro": encode_avro, "msgpack": msgpack.packb,
        "protobuf": lambda value: protobuf_class()(**value).SerializeToString()}
    return [encoders[form](value) for value in values(size)]
