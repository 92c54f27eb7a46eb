#!/usr/bin/env python3
"""Protobuf beside Google's own Python package, with random schemas and values.

usage: protobuf_values.py PROTOBUF_VALUES [SEED] [COUNT]

What Google's package writes must be valid here, look the same as JSON, and come back as the same message;
so must its JSON. Of damaged values: what we take, it must take, and see the same in it; what it takes
without loss, we must take. Of two versions of a schema: where we say that one reads what the other wrote,
its reading loses nothing that it knows; where we say that it takes values as they stand, they are valid.
"""

from __future__ import annotations

import base64
import gc
import json
import random
import re
import subprocess
import sys
from typing import Any

from google.protobuf import (
    any_pb2,
    descriptor_pb2,
    descriptor_pool,
    duration_pb2,
    field_mask_pb2,
    json_format,
    message_factory,
    struct_pb2,
    timestamp_pb2,
    unknown_fields,
    wrappers_pb2,
)

Field = descriptor_pb2.FieldDescriptorProto
SCALARS = [
    *range(Field.TYPE_DOUBLE, Field.TYPE_STRING + 1),
    Field.TYPE_BYTES,
    Field.TYPE_UINT32,
    *range(Field.TYPE_SFIXED32, Field.TYPE_SINT64 + 1),
]
PACKED = [t for t in SCALARS if t not in (Field.TYPE_STRING, Field.TYPE_BYTES)]
KEYS = [t for t in SCALARS if t not in (Field.TYPE_DOUBLE, Field.TYPE_FLOAT, Field.TYPE_BYTES)]
OWN = [
    duration_pb2.Duration,
    timestamp_pb2.Timestamp,
    field_mask_pb2.FieldMask,
    struct_pb2.Struct,
    struct_pb2.Value,
    struct_pb2.ListValue,
    any_pb2.Any,
    wrappers_pb2.Int64Value,
    wrappers_pb2.StringValue,
    wrappers_pb2.FloatValue,
]
DAMAGED = 6
WIDE = re.compile(rb"[\x80-\xff]{9}[\x02-\x7f]")  # a number of more than 64 bits


class Maker:
    """Random schemas: a few messages and enums that use each other."""

    def __init__(self, rng: random.Random) -> None:
        self.rng = rng
        self.proto3 = rng.random() < 0.5
        self.file = descriptor_pb2.FileDescriptorProto(name="t.proto", package=rng.choice(["", "a.b"]))
        if self.proto3:
            self.file.syntax = "proto3"
        for module in (any_pb2, duration_pb2, field_mask_pb2, struct_pb2, timestamp_pb2, wrappers_pb2):
            self.file.dependency.append(module.DESCRIPTOR.name)
        self.scope = f".{self.file.package}." if self.file.package else "."
        self.names = ["Root", *(f"M{i}" for i in range(rng.randint(0, 3)))]
        for i in range(2):
            made = self.file.enum_type.add(name=f"E{i}")
            start = 0 if self.proto3 else rng.choice([0, -3, 7])
            for k in range(rng.randint(1, 4)):
                made.value.add(name=f"E{i}_{k}", number=start + k * rng.choice([1, 1, 5]))
        for name in self.names:
            self.fill(self.file.message_type.add(name=name))

    def fill(self, message: Any) -> None:
        rng = self.rng
        number = 0
        oneof = has_oneof = rng.random() < 0.3
        if has_oneof:
            message.oneof_decl.add(name="choice")
        for i in range(rng.randint(0, 8)):
            number += rng.choice([1, 1, 1, 20, 3000])
            field = message.field.add(name=f"{rng.choice(['f', 'some_name_', 'x'])}{i}", number=number)
            self.type(field, message)
            field.label = field.label or rng.choice([Field.LABEL_OPTIONAL, Field.LABEL_REPEATED])
            single = field.label == Field.LABEL_OPTIONAL
            oneof = oneof and single  # its members stand together
            if oneof:
                field.oneof_index = 0
            elif not self.proto3 and single and not field.type_name and rng.random() < 0.1:
                field.label = Field.LABEL_REQUIRED
            elif field.label == Field.LABEL_REPEATED and field.type in PACKED and rng.random() < 0.5:
                field.options.packed = rng.random() < 0.5
        if has_oneof and not any(f.HasField("oneof_index") for f in message.field):
            del message.oneof_decl[:]

    def type(self, field: Any, message: Any) -> None:
        rng = self.rng
        kind = rng.random()
        if kind < 0.55:
            field.type = rng.choice(SCALARS)
        elif kind < 0.65:
            field.type, field.type_name = Field.TYPE_ENUM, f"{self.scope}E{rng.randrange(2)}"
        elif kind < 0.78:
            field.type, field.type_name = Field.TYPE_MESSAGE, self.scope + rng.choice(self.names)
        elif kind < 0.88:
            field.type, field.type_name = Field.TYPE_MESSAGE, "." + rng.choice(OWN).DESCRIPTOR.full_name
        elif kind < 0.94 and not self.proto3:
            group = message.nested_type.add(name=f"G{field.number}")
            group.field.add(name="g", number=1, type=Field.TYPE_INT32, label=Field.LABEL_OPTIONAL)
            field.name = group.name.lower()
            field.type, field.type_name = Field.TYPE_GROUP, f"{self.scope}{message.name}.{group.name}"
        else:
            words = field.name.split("_")
            entry = message.nested_type.add(name="".join(w[:1].upper() + w[1:] for w in words) + "Entry")
            entry.options.map_entry = True
            entry.field.add(name="key", number=1, type=rng.choice(KEYS), label=Field.LABEL_OPTIONAL)
            value = entry.field.add(name="value", number=2, label=Field.LABEL_OPTIONAL)
            value.type = rng.choice(SCALARS)
            if rng.random() < 0.4:
                value.type, value.type_name = Field.TYPE_MESSAGE, self.scope + rng.choice(self.names)
            field.type, field.label = Field.TYPE_MESSAGE, Field.LABEL_REPEATED
            field.type_name = f"{self.scope}{message.name}.{entry.name}"

    def root(self, file: Any = None) -> Any:
        pool = descriptor_pool.DescriptorPool()
        for module in (any_pb2, duration_pb2, field_mask_pb2, struct_pb2, timestamp_pb2, wrappers_pb2):
            pool.AddSerializedFile(module.DESCRIPTOR.serialized_pb)
        pool.AddSerializedFile((file or self.file).SerializeToString())
        return message_factory.GetMessageClass(pool.FindMessageTypeByName((self.scope + "Root")[1:]))


def scalar(rng: random.Random, field: Any) -> Any:
    kind = field.type
    if kind == Field.TYPE_ENUM:
        return rng.choice(field.enum_type.values).number
    if kind == Field.TYPE_BOOL:
        return rng.random() < 0.5
    if kind == Field.TYPE_STRING:
        return "".join(rng.choice('aé€😀"\\\n/') for _ in range(rng.choice([0, 3, 40])))
    if kind == Field.TYPE_BYTES:
        return rng.randbytes(rng.choice([0, 1, 5, 70]))
    if kind == Field.TYPE_DOUBLE:
        return rng.choice([0.0, 0.1, -1e300, rng.random(), float("inf")])
    if kind == Field.TYPE_FLOAT:
        return rng.choice([0.0, 0.5, -3.25, 65536.0, 0.1, 3.4e38])
    signed = kind not in (Field.TYPE_UINT32, Field.TYPE_UINT64, Field.TYPE_FIXED32, Field.TYPE_FIXED64)
    wide = kind in (Field.TYPE_INT64, Field.TYPE_UINT64, Field.TYPE_FIXED64, Field.TYPE_SFIXED64, Field.TYPE_SINT64)
    bits = rng.choice([3, 7, 20, 63 if wide else 31])
    return rng.randint(-(1 << bits) if signed else 0, (1 << bits) - 1)


def fill(rng: random.Random, message: Any, depth: int = 0) -> None:
    """Known types get what their JSON can say."""
    name = message.DESCRIPTOR.full_name
    if name == "google.protobuf.Timestamp":
        message.seconds = rng.choice([0, 1, -62135596800, 253402300799, rng.randrange(1 << 32)])
        message.nanos = rng.choice([0, 0, 5000000, 1000, 999999999])
    elif name == "google.protobuf.Duration":
        sign = rng.choice([1, -1])
        message.seconds, message.nanos = sign * rng.choice([0, 1, 315576000000]), sign * rng.choice([0, 5, 100000000])
    elif name == "google.protobuf.FieldMask":
        message.paths.extend(rng.choice(["a", "some_name.b", "x_y_z"]) for _ in range(rng.randrange(3)))
    elif name == "google.protobuf.Any":
        if rng.random() < 0.7:
            message.Pack(rng.choice([timestamp_pb2.Timestamp(seconds=5), wrappers_pb2.Int64Value(value=7),
                                     struct_pb2.Struct(fields={"a": struct_pb2.Value(bool_value=True)})]))
    elif name == "google.protobuf.Value":
        json_format.ParseDict(rng.choice([None, 1.5, "x", True, [1, None], {"a": {"b": []}}]), message)
    elif name in ("google.protobuf.Struct", "google.protobuf.ListValue"):
        json_format.ParseDict({"a": [1, "b"], "": None} if name.endswith("Struct") else [1, {"x": False}], message)
    else:
        for field in message.DESCRIPTOR.fields:
            fill_field(rng, message, field, depth)


def fill_field(rng: random.Random, message: Any, field: Any, depth: int) -> None:
    target = getattr(message, field.name)
    is_map = field.message_type is not None and field.message_type.GetOptions().map_entry
    if not field.is_required and (rng.random() < 0.3 or (depth > 4 and field.message_type is not None)):
        return
    if is_map:
        key, value = field.message_type.fields_by_name["key"], field.message_type.fields_by_name["value"]
        for _ in range(rng.choice([0, 1, 3])):
            if value.message_type is not None:
                fill(rng, target[scalar(rng, key)], depth + 1)
            else:
                target[scalar(rng, key)] = scalar(rng, value)
    elif field.is_repeated:
        for _ in range(rng.choice([0, 1, 2, 2, 40 if depth == 0 else 0])):
            if field.message_type is not None:
                fill(rng, target.add(), depth + 2)
            else:
                target.append(scalar(rng, field))
    elif field.message_type is not None:
        target.SetInParent()
        fill(rng, target, depth + 1)
    else:
        setattr(message, field.name, scalar(rng, field))


def damaged(rng: random.Random, value: bytes) -> bytes:
    out = bytearray(value)
    for _ in range(rng.randint(1, 2)):
        at = rng.randrange(len(out) + 1)
        act = rng.random()
        if act < 0.4 and at < len(out):
            out[at] = rng.choice([0, 1, 2, 4, 8, 0x7F, 0x80, 0xFF, rng.randrange(256)])
        elif act < 0.6:
            del out[at : at + rng.randint(1, 3)]
        elif act < 0.8:
            out += value[: rng.randrange(len(value) + 1)]  # fields that come again
        else:
            out[at:at] = rng.randbytes(1)
    return bytes(out)


def has_unknown(message: Any) -> bool:
    """Fields that the schema does not know, or that cannot be read, anywhere."""
    if len(unknown_fields.UnknownFieldSet(message)) > 0:
        return True
    for field, value in message.ListFields():
        if field.message_type is None:
            continue
        if field.message_type.GetOptions().map_entry:
            try:
                value = list(value.values()) if field.message_type.fields_by_name["value"].message_type else []
            except UnicodeDecodeError:  # proto2 parses a key that is not UTF-8, but Python cannot read that entry
                return True
        elif not field.is_repeated:
            value = [value]
        if any(has_unknown(v) for v in value):
            return True
    return False


def as_json(message: Any, **how: Any) -> str | None:
    """None: it has no JSON, as a Timestamp of the year 10000."""
    try:
        return json_format.MessageToJson(message, descriptor_pool=message.DESCRIPTOR.file.pool, **how)
    except Exception:  # noqa: BLE001  what it raises is not settled
        return None


def read(root: Any, value: bytes) -> Any:
    """None: it is refused."""
    try:
        message = root.FromString(value)
        return message if message.IsInitialized() else None
    except Exception:  # noqa: BLE001
        return None


def same_message(root: Any, answer: str, message: Any) -> bool:
    found = None if answer.startswith("!") else read(root, bytes.fromhex(answer))
    return found is not None and found.SerializeToString(deterministic=True) == message.SerializeToString(
        deterministic=True
    )


class Case:
    def __init__(self, rng: random.Random) -> None:
        self.maker = Maker(rng)
        self.root = self.maker.root()
        self.message = self.root()
        fill(rng, self.message)
        self.good = self.message.SerializeToString()
        self.json = as_json(self.message, preserving_proto_field_name=rng.random() < 0.5)
        self.bad = [damaged(rng, self.good) for _ in range(DAMAGED)]

    def lines(self) -> list[str]:
        schema = base64.b64encode(self.maker.file.SerializeToString()).hex()
        first = f"{schema} {self.good.hex()} {(self.json or '{}').encode().hex()}"
        return [first, *(f"{schema} {value.hex()} " for value in self.bad)]

    def check(self, answers: list[str]) -> list[str]:
        """What is wrong; the first answer is about the good value."""
        parts = answers[0].split("\t")
        if len(parts) != 3:
            return [f"refused: {answers[0]}"]
        wrong = []
        if self.json is not None and json.loads(parts[0]) != json.loads(as_json(self.message) or ""):
            wrong.append(f"as JSON {parts[0]}, Google's {as_json(self.message, indent=None)}")
        if not same_message(self.root, parts[1], self.message):
            wrong.append(f"written again {parts[1]} from {parts[0]}")
        if self.json is not None and not same_message(self.root, parts[2], self.message):
            wrong.append(f"written {parts[2]} from Google's {self.json}")
        for value, answer in zip(self.bad, answers[1:], strict=True):
            wrong += self.check_damaged(value, answer)
        return wrong

    def check_damaged(self, value: bytes, answer: str) -> list[str]:
        found = read(self.root, value)
        if answer.startswith("!"):
            beyond = "readers would truncate it" in answer  # Google's do, without a word
            pieces = "lacks the field" in answer  # a message in two pieces of which one is not whole
            beyond = beyond or WIDE.search(value) is not None
            if found is not None and not has_unknown(found) and not beyond and not pieces:
                return [f"refused here only: {value.hex()} {answer}"]
            return []
        if not answer:
            return [f"has no JSON: {value.hex()}"]
        if found is None:
            return [f"taken here only: {value.hex()} {answer}"]
        # Texts of proto2 may be none; what an Any holds is judged here too, before it is shown.
        theirs = None if "\ufffd" in answer or '"typeUrl"' in answer else as_json(found, indent=None)
        if theirs is not None and json.loads(answer.split("\t")[0]) != json.loads(theirs):
            return [f"damaged {value.hex()} as JSON {answer}, Google's {theirs}"]
        return []


def changed(rng: random.Random, file: Any) -> Any:
    """The schema with one thing made otherwise, as people do from version to version."""
    new = descriptor_pb2.FileDescriptorProto()
    new.CopyFrom(file)
    message = rng.choice([new.message_type[0], rng.choice(new.message_type)])
    act = rng.random()
    plain = [f for f in message.field if f.type in SCALARS]
    if act < 0.15:
        values = rng.choice(new.enum_type).value
        if len(values) > 1:
            values.pop()
    elif act < 0.3 or not message.field:
        label = rng.choice([Field.LABEL_OPTIONAL, Field.LABEL_REPEATED] + [Field.LABEL_REQUIRED] * (not new.syntax))
        message.field.add(name="new", number=9000, type=Field.TYPE_INT32, label=label)
    elif act < 0.4:
        message.field.pop(rng.randrange(len(message.field)))
    elif act < 0.5:
        rng.choice(message.field).number = 9001
    elif act < 0.6 and len(message.field) > 1 and not message.oneof_decl:
        message.oneof_decl.add(name="together")
        for field in message.field[:2]:
            field.label = Field.LABEL_OPTIONAL
            field.oneof_index = 0
    elif plain:
        field = rng.choice(plain)
        if act < 0.75 and not field.HasField("oneof_index"):
            field.label = rng.choice([Field.LABEL_OPTIONAL, Field.LABEL_REPEATED])
        else:
            field.type = rng.choice(SCALARS)
        field.ClearField("options")
    return new


def loses(message: Any) -> bool:
    """Was there something of a number that the schema has, and could not be read as what it is?"""
    numbers = message.DESCRIPTOR.fields_by_number
    if any(f.field_number in numbers for f in unknown_fields.UnknownFieldSet(message)):
        return True
    for field, value in message.ListFields():
        if field.message_type is None:
            continue
        if field.message_type.GetOptions().map_entry:
            value = value.values() if field.message_type.fields_by_name["value"].message_type else []
        elif not field.is_repeated:
            value = [value]
        if any(loses(v) for v in value):
            return True
    return False


def check_pairs(program: str, seed: int, count: int) -> int:
    """How many pairs of versions get an answer that Google's package, or we ourselves, do not keep."""
    cases = []
    while len(cases) < count:
        rng = random.Random(f"{seed} pair {len(cases)}")
        case = Case(rng)
        new = changed(rng, case.maker.file)
        try:
            reader = case.maker.root(new)
        except TypeError:  # there is no such schema, as with two fields in a oneof that were repeated
            reader = None
        cases.append((case, new, reader))
    schemas = [[base64.b64encode(f.SerializeToString()).hex() for f in (c.maker.file, new)] for c, new, _ in cases]
    pairs = run(program, [" ".join(pair) for pair in schemas], "--pairs")
    judged = run(program, [f"{new} {c.good.hex()} " for (_, new), (c, _, _) in zip(schemas, cases, strict=True)])
    said = {"reads": 0, "takes": 0}
    failed = 0
    for (case, new, reader), answer, verdict in zip(cases, pairs, judged, strict=True):
        if reader is None or answer.startswith("-"):
            continue
        reads, takes = answer.startswith("reads"), answer.endswith(" takes")
        said["reads"] += reads
        said["takes"] += takes
        found = read(reader, case.good)
        reads = reads and "is not UTF-8 text" not in verdict  # bytes may become a string if they are one
        if (reads and (found is None or loses(found))) or (takes and verdict.startswith("!")):
            failed += 1
            print(brief(case.maker.file), brief(new), answer, verdict[:300], sep="\n  ")
    print(f"{count} pairs of versions: {said['reads']} read what was written, {said['takes']} take it as it stands")
    return failed


def run(program: str, lines: list[str], *flags: str) -> list[str]:
    made = subprocess.run([program, *flags], input="\n".join(lines) + "\n", text=True, errors="replace",
                          capture_output=True, check=True)
    return made.stdout.split("\n")[:-1]


def brief(file: Any) -> str:
    """A schema in a line."""
    of = [f"{m.name} {{ {'; '.join(f'{f.label} {f.type_name or f.type} {f.name}={f.number}' for f in m.field)} }}"
          for m in file.message_type]
    return f"{file.syntax or 'proto2'} {' '.join(of)}"


def main() -> int:
    program = sys.argv[1]
    seed = int(sys.argv[2]) if len(sys.argv) > 2 else 1
    count = int(sys.argv[3]) if len(sys.argv) > 3 else 3000
    cases = [Case(random.Random(f"{seed} {i}")) for i in range(count)]
    lines = [line for case in cases for line in case.lines()]
    answers = run(program, lines)
    failed = taken = 0
    for i, case in enumerate(cases):
        own = answers[i * (DAMAGED + 1) : (i + 1) * (DAMAGED + 1)]
        taken += sum(not answer.startswith("!") for answer in own[1:])
        wrong = case.check(own)
        failed += bool(wrong)
        if wrong and failed <= 10:
            print(f"case {i}: {brief(case.maker.file)}", *(w[:1500] for w in wrong[:3]), sep="\n  ")
    print(f"{sum(case.json is not None for case in cases)} values compared as JSON too")
    print(f"{count * DAMAGED} damaged values, of which {taken} were still valid")
    failed += check_pairs(program, seed, count)
    print(f"{count - failed} passed, {failed} failed")
    return int(failed > 0)


if __name__ == "__main__":
    gc.disable()  # all cases stay in use, and each collection would visit them again
    sys.exit(main())
