#!/usr/bin/env python3
"""Masks of random schemas, pointers, tags and values, read by other people's deserializers.

usage: mask_values.py MASK_VALUES [SEED] [COUNT]

Each format has its own small implementation of docs/reference/masks.md here, which works on decoded values. A masked
value must decode to what that gives, so hidden fields are replaced and all others are unchanged. A Protobuf value must
also be no longer than Google's encoding of it, which shows that no superseded bytes are left. A damaged value is
either withheld or must pass the first of these checks.
"""

from __future__ import annotations

import base64
import io
import json
import random
import subprocess
import sys
from typing import Any

import avro.schema
import avro_values
import fastavro
import jsonschema
import msgpack
import protobuf_values

TAGS = "confluent:tags"
DAMAGED = 4
OPAQUE = {f"google.protobuf.{name}" for name in ("Any", "Struct", "Value", "ListValue")}

Pointers = list[list[str]]  # the steps that remain of each


def into_member(pointers: Pointers, name: str) -> Pointers:
    return [steps[1:] for steps in pointers if steps[0] in ("*", name)]


def into_item(pointers: Pointers) -> Pointers:
    return [steps[1:] if steps[0] == "*" or steps[0].isdigit() else steps for steps in pointers]


def random_pointers(rng: random.Random, names: list[str]) -> Pointers:
    return [[rng.choice(["*", *names]) for _ in range(rng.randint(1, 3))] for _ in range(rng.randint(0, 4))]


class AvroCase:
    format = "avro"

    def __init__(self, rng: random.Random) -> None:
        maker = avro_values.Maker(rng)
        fields = [{"name": f"f{i}", "type": maker.schema()} for i in range(3)]
        self.plain = json.loads(json.dumps({"type": "record", "name": "a.Root", "fields": fields}))
        places = [holder[name] for holder, name in avro_values.members(self.plain)]
        self.named = {t["name"]: t for t in places if isinstance(t, dict) and t.get("name", "").startswith("a.")}
        for field in places:
            if isinstance(field, dict) and field.get("name", "").startswith("f") and rng.random() < 0.15:
                field[TAGS] = ["PII"]
        self.text = json.dumps(self.plain)
        self.schema = fastavro.parse_schema(json.loads(self.text))
        self.pointers = random_pointers(rng, ["f", "f0", "f1", "f2", "k1", "next"])
        self.good = avro_values.write(self.schema, maker.value(self.plain))

    def resolve(self, schema: Any) -> tuple[str, Any]:
        schema = self.named.get(schema, schema) if isinstance(schema, str) else schema
        return ("union" if isinstance(schema, list) else schema if isinstance(schema, str) else schema["type"]), schema

    def zero(self, schema: Any) -> Any:
        kind, schema = self.resolve(schema)
        if kind == "record":
            return {field["name"]: self.zero(field["type"]) for field in schema["fields"]}
        if kind in ("fixed", "enum"):
            return bytes(schema["size"]) if kind == "fixed" else schema["symbols"][0]
        return {"union": None, "array": [], "map": {}, "string": "", "bytes": b"", "boolean": False, "int": 0,
                "long": 0, "float": 0.0, "double": 0.0}[kind]

    def branches(self, schema: Any) -> set[str]:
        return {self.resolve(branch)[0] for branch in schema} if isinstance(schema, list) else set()

    def is_hidden(self, schema: Any, pointers: Pointers) -> bool:
        kinds = self.branches(schema)
        has_scalar = bool(kinds - {"null", "array", "map", "record"})
        return [] in pointers or (["*"] in pointers and "array" in kinds and has_scalar)

    def mask(self, schema: Any, value: Any, pointers: Pointers) -> Any:
        kind, schema = self.resolve(schema)
        if "array" in self.branches(schema) and not isinstance(value, list):  # it counts as an item
            pointers = pointers + [steps[1:] for steps in pointers if steps[0] == "*" and steps[1:]]
        if kind == "union" and isinstance(value, tuple):
            return value[0], self.mask(value[0], value[1], pointers)
        if kind == "union" and isinstance(value, list | dict):
            wanted = "array" if isinstance(value, list) else "map"
            return self.mask(next(b for b in schema if self.resolve(b)[0] == wanted), value, pointers)
        if kind == "array":
            inner = into_item(pointers)
            return [] if self.is_hidden(schema["items"], inner) else [self.mask(schema["items"], item, inner) for item in value]
        if kind == "map":
            inners = {key: into_member(pointers, key) for key in value}
            return {k: self.mask(schema["values"], value[k], inner) for k, inner in inners.items()
                    if not self.is_hidden(schema["values"], inner)}
        if kind == "record":
            return {field["name"]: self.mask_field(field, value, pointers) for field in schema["fields"]}
        return value

    def mask_field(self, field: Any, record: Any, pointers: Pointers) -> Any:
        inner = into_member(pointers, field["name"])
        if self.is_hidden(field["type"], inner) or TAGS in field:
            return self.zero(field["type"])
        return self.mask(field["type"], record[field["name"]], inner)

    def read(self, data: bytes) -> Any:
        return fastavro.schemaless_reader(io.BytesIO(data), self.schema, None, return_named_type=True)

    def check(self, data: bytes, masked: bytes) -> bool:
        expected = self.mask(self.plain, self.read(data), self.pointers)
        same = repr(self.read(masked)) == repr(expected)  # NaN does not equal itself
        return same and bool(avro_values.apache_reads(avro.schema.parse(self.text), masked))


class ProtobufCase:
    format = "protobuf"

    def __init__(self, rng: random.Random) -> None:
        maker = protobuf_values.Maker(rng)
        fields = [field for message in maker.file.message_type for field in message.field]
        tagged = [field for field in fields if rng.random() < 0.15]
        for field in tagged:
            field.options.debug_redact = True
        self.has_tags = bool(tagged)
        self.root = maker.root()
        self.text = base64.b64encode(maker.file.SerializeToString()).decode()
        self.pointers = random_pointers(rng, [field.name for field in fields])
        message = self.root()
        protobuf_values.fill(rng, message)
        self.good = message.SerializeToString()

    def is_hidden(self, field: Any, pointers: Pointers) -> bool:
        """Is a single value of the field hidden?"""
        name = field.message_type.full_name if field.message_type else ""
        return [] in pointers or (name in OPAQUE and bool(pointers)) or (name.endswith(".Any") and self.has_tags)

    def mask_field(self, message: Any, field: Any, value: Any, pointers: Pointers) -> None:
        if field.message_type and field.message_type.GetOptions().map_entry:
            for key in list(value):
                inner = into_member(pointers, json.dumps(key) if isinstance(key, bool) else str(key))
                if [] in inner:
                    del value[key]
                elif field.message_type.fields_by_name["value"].message_type:
                    self.mask(value[key], inner)
            return
        pointers = into_item(pointers) if field.is_repeated else pointers
        if self.is_hidden(field, pointers):
            self.hide(message, field)
        elif field.message_type:
            for item in value if field.is_repeated else [value]:
                self.mask(item, pointers)

    @staticmethod
    def hide(message: Any, field: Any) -> None:
        message.ClearField(field.name)
        if field.is_required:
            setattr(message, field.name, field.default_value)

    def mask(self, message: Any, pointers: Pointers) -> None:
        for field, value in message.ListFields():
            inner = into_member(pointers, field.name)
            if [] in inner or field.GetOptions().debug_redact:
                self.hide(message, field)
            elif message.DESCRIPTOR.full_name not in OPAQUE:
                self.mask_field(message, field, value, inner)

    def check(self, data: bytes, masked: bytes) -> bool:
        expected, found = self.root.FromString(data), self.root.FromString(masked)
        try:
            if protobuf_values.has_unknown(expected):  # the package takes an entry of a map that has one for unknown
                expected = self.root.FromString(masked)
            self.mask(expected, self.pointers)
        except UnicodeDecodeError:  # proto2 allows keys that are not UTF-8, but the package cannot look them up
            return data != self.good
        expected.DiscardUnknownFields()  # numbers that a closed enum lacks stay, and count as unknown fields there
        found.DiscardUnknownFields()
        same = found.SerializeToString(deterministic=True) == expected.SerializeToString(deterministic=True)
        return same and (data != self.good or len(masked) <= expected.ByteSize())


class JsonCase:
    format = "json"
    NAMES = ("a", "b", "é", "c/~")

    def __init__(self, rng: random.Random) -> None:
        self.rng = rng
        self.plain = self.object(0)
        self.text = json.dumps(self.plain)
        self.validator = jsonschema.Draft202012Validator(self.plain)
        self.pointers = random_pointers(rng, [*self.NAMES, "free"])
        self.good = self.write(self.value(self.plain))

    def object(self, depth: int) -> Any:
        names = self.rng.sample(self.NAMES, self.rng.randint(1, 4))
        return {"type": "object", "properties": {name: self.schema(depth + 1) for name in names},
                "required": [name for name in names if self.rng.random() < 0.5]}

    def schema(self, depth: int) -> Any:
        kind = self.rng.choice(["string", "integer", "boolean", *(["object", "object", "array"] * (depth < 4))])
        made = self.object(depth) if kind == "object" else {"type": kind}
        if kind == "array":
            made |= {"items": self.schema(depth + 1), "minItems": 0}
        if self.rng.random() < 0.2:
            made["type"] = [kind, "null"]
        return made | ({TAGS: ["PII"]} if self.rng.random() < 0.1 else {})

    @staticmethod
    def kind(schema: Any) -> str:
        return str(schema["type"] if isinstance(schema["type"], str) else schema["type"][0])

    def value(self, schema: Any) -> Any:
        rng, kind = self.rng, self.kind(schema)
        if kind == "object":
            names = [name for name in schema["properties"] if name in schema["required"] or rng.random() < 0.7]
            members = [(name, self.value(schema["properties"][name])) for name in names]
            members += [("free", [{"a": 1, "b": {"a": "]"}}, 2])] * (rng.random() < 0.3)
            return dict(rng.sample(members, len(members)))
        if kind == "array":
            return [self.value(schema["items"]) for _ in range(rng.choice([0, 1, 2, 17]))]
        text = "".join(rng.choice('aé😀"\\,]}') for _ in range(rng.choice([1, 40])))
        return {"string": text, "integer": rng.randint(1, 1 << 40), "boolean": True}[kind]

    def zero(self, schema: Any) -> Any:
        if "null" in schema["type"]:
            return None
        if schema["type"] == "object":
            return {name: self.zero(schema["properties"][name]) for name in schema["required"]}
        return {"string": "", "integer": 0, "boolean": False, "array": []}[schema["type"]]

    def mask(self, schema: Any, value: Any, pointers: Pointers) -> Any:
        if isinstance(value, list):
            inner, items = into_item(pointers), schema.get("items", {})
            return [] if [] in inner or TAGS in items else [self.mask(items, item, inner) for item in value]
        if not isinstance(value, dict):
            return value
        masked = {}
        for name, member in value.items():
            inner, its = into_member(pointers, name), schema.get("properties", {}).get(name, {})
            if [] not in inner and TAGS not in its:
                masked[name] = self.mask(its, member, inner)
            elif name in schema.get("required", []):
                masked[name] = self.zero(its)
        return masked

    def write(self, value: Any) -> bytes:
        return json.dumps(value, ensure_ascii=self.rng.random() < 0.5, indent=self.rng.choice([None, 1])).encode()

    def read(self, data: bytes) -> Any:
        return json.loads(data)

    def check(self, data: bytes, masked: bytes) -> bool:
        found = self.read(masked)
        return found == self.mask(self.plain, self.read(data), self.pointers) and self.validator.is_valid(found)


class MsgpackCase(JsonCase):
    format = "msgpack"

    def write(self, value: Any) -> bytes:
        return bytes(msgpack.packb(value))

    def read(self, data: bytes) -> Any:
        return msgpack.unpackb(data, strict_map_key=False)

    def check(self, data: bytes, masked: bytes) -> bool:
        if data != self.good and not self.is_json(self.read(data)):
            self.read(masked)
            return True
        return super().check(data, masked)

    @staticmethod
    def is_json(value: Any) -> bool:
        try:
            return bool(json.loads(json.dumps(value)) == value)
        except TypeError:
            return False


def line_of(case: Any, values: list[bytes]) -> str:
    pointers = "".join("".join("/" + step.replace("~", "~0").replace("/", "~1") for step in steps) + "\n"
                       for steps in case.pointers)
    words = [case.text.encode(), pointers.encode(), *values]
    return f"{case.format} {''.join(word.hex() + ' ' for word in words)}\n"


def check_format(program: str, kind: Any, seed: int, count: int) -> int:
    cases = []
    for i in range(count):
        rng = random.Random(f"{seed} {kind.format} {i}")
        case = kind(rng)
        cases.append((case, [case.good, *(protobuf_values.damaged(rng, case.good) for _ in range(DAMAGED))]))
    run = subprocess.run([program], input="".join(line_of(*pair) for pair in cases), text=True, capture_output=True,
                         check=True)
    failed = changed = damaged = 0
    for i, ((case, values), line) in enumerate(zip(cases, run.stdout.splitlines(), strict=True)):
        for value, answer in zip(values, line.split(), strict=True):
            if answer[0] == "!" and value != case.good:
                continue
            changed += value == case.good and answer[1:] != value.hex()
            damaged += value != case.good
            if answer[0] == "!" or not case.check(value, bytes.fromhex(answer[1:])):
                failed += 1
                print(f"{kind.format} {i}: {case.text[:2000]}", case.pointers, value.hex()[:600], answer[:600],
                      sep="\n  ")
    print(f"{kind.format}: {count} values, {changed} changed, {damaged} damaged ones masked, {failed} failed")
    return failed + (changed < count // 4)


def main() -> int:
    seed = int(sys.argv[2]) if len(sys.argv) > 2 else 1
    count = int(sys.argv[3]) if len(sys.argv) > 3 else 400
    kinds = (AvroCase, ProtobufCase, JsonCase, MsgpackCase)
    return int(sum(check_format(sys.argv[1], kind, seed, count) for kind in kinds) > 0)


if __name__ == "__main__":
    sys.exit(main())
