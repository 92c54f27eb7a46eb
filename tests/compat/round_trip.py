"""What any route prints, sent back in the form that the manual gives for it, yields the same bytes.

usage: round_trip.py [SEED] [COUNT]

Each of COUNT topics has a random schema. The bytes come from fastavro, Google's Protobuf package, msgpack and json.
Numbers in other spellings must give what fastavro makes of Python's Decimal, and what Protobuf's JSON parser makes of them.
"""

import base64
import dataclasses
import decimal
import json
import random
import subprocess
import sys
import uuid
from typing import Any

import avro_values
import fastavro
import msgpack
import protobuf_values
from google.protobuf import json_format
from support.events_node import EventsNode

import node

VALUES = 8  # of a topic
DAY_MS = 86_400_000
CLOCKS = {"date": ("int", -800_000, 3_100_000), "time-millis": ("int", 0, DAY_MS), "time-micros": ("long", 0, DAY_MS * 1000),
          **{f"{local}timestamp-{unit}": ("long", -(1 << bits), 1 << bits)
             for local in ("", "local-") for unit, bits in (("millis", 46), ("micros", 56), ("nanos", 63))}}


@dataclasses.dataclass
class Case:
    contract: dict[str, Any]
    payloads: list[bytes]
    written: list[str] = dataclasses.field(default_factory=list)  # the same values as another program's JSON
    bare: bool = True  # whether a readable value also goes back without its record
    parser: Any = None  # Protobuf's class


class LogicalMaker(avro_values.Maker):
    """Adds logical types."""

    mixed = False  # a union has a logical type and another branch that is not null

    def schema(self, depth: int = 0) -> Any:
        rng = self.rng
        if rng.random() < 0.6:
            return super().schema(depth)
        name = rng.choice(["decimal", "decimal", "uuid", "duration", *rng.sample(list(CLOCKS), 3)])
        if name in CLOCKS:
            return {"type": CLOCKS[name][0], "logicalType": name}
        made: dict[str, Any] = {"type": "string" if name == "uuid" else "bytes", "logicalType": name}
        if name == "decimal":
            made.update(precision=rng.choice([9, 38]), scale=rng.choice([0, 2, 8]))
        if name == "duration" or rng.random() < 0.4:
            made.update(type="fixed", name=f"a.L{rng.getrandbits(48)}", size=12 if name == "duration" else 16)
        return made

    def union(self, depth: int) -> Any:
        """Two branches that print a value alike cannot be told apart."""
        branches, seen = [], set()
        for branch in super().union(depth):
            form = (branch.get("logicalType"), branch.get("scale")) if isinstance(branch, dict) else (None, None)
            if form not in seen:
                branches.append(branch)
            if form[0]:
                seen.add(form)
        self.mixed |= bool(seen) and len(branches) > 2
        return branches

    def scalar(self, kind: str, schema: Any) -> Any:
        rng = self.rng
        name = schema.get("logicalType") if isinstance(schema, dict) else None
        if name in CLOCKS:
            return rng.randrange(*CLOCKS[name][1:])
        if name == "decimal":  # the bytes of 50 are "2", and those of 0x312e35 are "1.5"
            limit = 10 ** schema["precision"]
            unscaled = rng.choice([0, -1, 50, 65, 0x312E35, rng.randrange(1 - limit, limit)])
            return unscaled.to_bytes(schema.get("size", max(unscaled, ~unscaled).bit_length() // 8 + 1), "big", signed=True)
        if name == "uuid" and kind == "string":
            return str(uuid.UUID(int=rng.getrandbits(128)))
        if name == "duration" and rng.random() < 0.5:
            return bytes([1, 0, 0, 0] * 3)
        return -0.0 if kind in ("float", "double") and rng.random() < 0.2 else super().scalar(kind, schema)


def record_of(types: list[Any]) -> Any:
    return {"type": "record", "name": "Root", "fields": [{"name": f"f{i}", "type": t} for i, t in enumerate(types)]}


def avro_case(rng: random.Random) -> Case:
    maker = LogicalMaker(rng)
    schema = record_of([maker.schema(1) for _ in range(rng.choice([3, 8, 40]))] + [maker.union(2)])
    parsed = fastavro.parse_schema(schema)
    payloads = [avro_values.write(parsed, maker.value(schema, 4)) for _ in range(VALUES)]
    return Case({"format": "avro", "schema": schema}, payloads, bare=not maker.mixed)


def decimal_case(rng: random.Random) -> Case:
    scale = rng.randrange(9)
    schema = record_of([{"type": "bytes", "logicalType": "decimal", "precision": 28, "scale": scale}] * 6)
    case = Case({"format": "avro", "schema": schema}, [])
    for _ in range(VALUES):
        d = decimal.Decimal(rng.choice([0, 5, rng.randrange(-10**15, 10**15)])).scaleb(rng.randint(-scale, 3))
        texts = [str(d), f"{d:+f}", f"{d:E}", f"{d:030f}", f"{d:f}".removeprefix("0") or "0.", d.to_eng_string()]
        case.written.append(json.dumps({f"f{i}": text for i, text in enumerate(texts)}))
        case.payloads.append(avro_values.write(schema, {f"f{i}": d for i in range(len(texts))}))
    return case


def protobuf_case(rng: random.Random) -> Case:
    maker = protobuf_values.Maker(rng)
    field = protobuf_values.Field
    maker.file.message_type[0].field.add(name="count", number=99999, type=field.TYPE_INT64, label=field.LABEL_OPTIONAL)
    case = Case({"format": "protobuf", "schema": base64.b64encode(maker.file.SerializeToString()).decode()}, [], parser=maker.root())
    for _ in range(VALUES):
        message = case.parser()
        protobuf_values.fill(rng, message, 2)
        members = json.loads(protobuf_values.as_json(message, preserving_proto_field_name=rng.random() < 0.5) or "")
        case.written.append(json.dumps({**members, "count": rng.choice([1e18, -4e18, 2.0, "1e3", str(2**63 - 1), 2**53 + 1])}))
        case.payloads.append(parse(case, case.written[-1]))
    return case


def parse(case: Case, text: str) -> bytes:
    message = json_format.Parse(text, case.parser(), descriptor_pool=case.parser.DESCRIPTOR.file.pool)
    return bytes(message.SerializeToString(deterministic=True))


def json_value(rng: random.Random, depth: int = 0) -> Any:
    if depth < 3 and rng.random() < 0.6:
        items = [json_value(rng, depth + 1) for _ in range(rng.choice([0, 2, 17 if depth == 0 else 1]))]
        return items if rng.random() < 0.5 else {f"é{i}": item for i, item in enumerate(items)}
    return rng.choice([None, True, "", '😀"\n' * rng.randrange(60), rng.random(), -1e300, 2**64 - 1, -(2**63), rng.randint(-300, 300)])


def json_case(rng: random.Random, name: str = "json") -> Case:
    values = [json_value(rng) for _ in range(VALUES)]
    types = {dict: "object", list: "array", str: "string", bool: "boolean", type(None): "null"}
    schema = {"type": sorted({types.get(type(v), "number") for v in values})}
    texts = [json.dumps(v, separators=(",", ":")) for v in values]
    payloads = [t.encode() for t in texts] if name == "json" else [msgpack.packb(v) for v in values]
    return Case({"format": name, "schema": schema}, payloads, texts)


def msgpack_case(rng: random.Random) -> Case:
    return json_case(rng, "msgpack")


def parts(text: str) -> list[str]:
    """The elements of a compact array, or the names and values of an object, as they are spelled."""
    found, at = [], 1
    while text[at - 1] not in "]}":
        end = json.JSONDecoder().raw_decode(text, at)[1]
        found.append(text[at:end])
        at = end + 1
    return found


def member(text: str, name: str) -> str:
    found = parts(text)
    return dict(zip(found[::2], found[1::2], strict=True))[f'"{name}"']


class Topic:
    def __init__(self, n: Any, name: str, case: Case) -> None:
        self.n, self.name, self.case = n, name, case
        self.path = f"/v1/topics/{name}/records"
        self.sent: list[tuple[str, str]] = []  # the form and the text of each record

    def call(self, method: str, path: str, body: str | None = None, media_type: str = "application/json") -> str:
        reply = self.n.events(method, path, body, {"Content-Type": media_type}, token=self.n.status["token"], admin=True)
        assert reply.status == 200, (self.case.contract, path, reply)
        return str(reply.body.decode())

    def send(self, form: str, lines: list[str], envelope: bool) -> None:
        self.call("POST", f"{self.path}?envelope={str(envelope).lower()}", "\n".join(lines), "application/x-ndjson")
        self.sent += [(form, line) for line in lines]

    def read(self, *options: str) -> list[str]:
        command = [node.BINARY, "read", self.name, "-o", "json", "--data", self.n.data, *options]
        return [line.decode() for line in subprocess.run(command, check=True, capture_output=True, timeout=120).stdout.splitlines()]

    def send_all_forms(self) -> None:
        case = self.case
        self.send("bytes", [json.dumps({"value_base64": base64.b64encode(p).decode()}) for p in case.payloads], True)
        printed = {"writ read": self.read(), "writ read --readable": self.read("--readable"),
                   "the read route": parts(member(self.call("GET", self.path + "?from=earliest"), "items"))}
        values = {form: [member(line, "value") for line in lines] for form, lines in printed.items()}
        for form, lines in printed.items():
            assert len(lines) == VALUES, (form, lines)
            self.send(form, lines, True)
            if case.bare and (form != "writ read" or case.contract["format"] != "avro"):
                self.send("a value of " + form, values[form], False)
            assert not case.parser or [parse(case, v) for v in values[form]] == case.payloads, (form, values[form])
        if case.written:
            self.send("another program", case.written, False)
        if case.contract["format"] in ("avro", "protobuf"):
            records = ",".join(f'{{"value":{v}}}' for v in values["writ read"])
            self.call("POST", f"/topics/{self.name}", f'{{"records":[{records}]}}', f"application/vnd.kafka.{case.contract['format']}.v2+json")
            self.sent += [("the REST Proxy", v) for v in values["writ read"]]
            for plain, standard in zip(values["the read route"], values["writ read"], strict=True):
                explained = json.loads(self.call("POST", f"/v1/topics/{self.name}/explain", f'{{"value":{plain}}}'))
                assert explained["accepted"] and (not case.bare or explained["value"] == json.loads(standard)), (plain, explained)

    def check(self) -> None:
        stored: list[bytes] = []
        while len(stored) < len(self.sent):
            items = json.loads(self.call("GET", f"{self.path}?raw=true&limit=1000&partition=0&from={len(stored)}"))["items"]
            assert items, "records are missing"
            stored += [base64.b64decode(item["value_base64"]) for item in items]
        for i, ((form, text), found) in enumerate(zip(self.sent, stored, strict=True)):
            reordered = self.case.parser and form == "another program"  # its maps have no order
            same = self.case.parser.FromString(found).SerializeToString(deterministic=True) if reordered else found
            expected = self.case.payloads[i % VALUES]
            assert same == expected, f"{self.name}, {form}:\n{self.case.contract}\n{text}\n{found.hex()} is not\n{expected.hex()}"


def main(seed: int = 1, count: int = 32) -> None:
    makers = [avro_case, protobuf_case, avro_case, decimal_case, avro_case, protobuf_case, json_case, msgpack_case]
    with EventsNode() as n:
        n.make_topic("shop.first")
        topics = [Topic(n, f"shop.t{i}", makers[i % len(makers)](random.Random(f"{seed}/{i}"))) for i in range(count)]
        n.change("POST", "/v1/apply", {"documents": [
            {"kind": "Topic", "name": t.name, "team": "shop", "partitions": 1, "replicas": 1, "value": t.case.contract,
             **({"type": t.case.parser.DESCRIPTOR.full_name} if t.case.parser else {})} for t in topics]})
        for topic in topics:
            topic.send_all_forms()
            topic.check()
    print(f"seed {seed}: {sum(len(t.sent) for t in topics)} records of {count} schemas have the expected bytes")


if __name__ == "__main__":
    main(*map(int, sys.argv[1:]))
