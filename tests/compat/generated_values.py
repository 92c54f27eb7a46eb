"""Property tests of the generated Python packages: a valid value that is read and written again is the same value.
Also its login at the registry. generated.sh runs it; WRIT_SEED chooses other schemas and values."""
import contextlib
import copy
import dataclasses
import datetime
import glob
import importlib
import io
import json
import os
import pathlib
import random
import subprocess
import sys
import tempfile
import traceback
import urllib.parse
from decimal import Decimal

sys.path.insert(0, os.path.join(os.path.dirname(os.path.realpath(__file__)), "..", "system"))
sys.path.insert(0, os.path.join(os.path.dirname(os.path.realpath(__file__)), "..", "harness"))
import catalogues
import certificates
import fastavro
import jsonschema
import msgpack
from generated import make, record, refused

import node

SEED = int(os.environ.get("WRIT_SEED", "1"))
NAMES = ["id", "kind", "class", "time", "extra", "extra_", "placedAt", "placed_at", "größe", "a b"]


def modules_of(directory, name, values, for_asyncio=False):
    """The package, and a module for each of the contracts' `value` parts."""
    path = os.path.join(directory, name + ".json")
    with open(path, "w", encoding="utf-8") as f:
        json.dump([{"kind": "Topic", "name": f"t{i}", "team": "t", "value": {"formats": "annotate"} | value}
                   for i, value in enumerate(values)], f)
    if for_asyncio:  # tests/clients/python-async checks its types and style
        subprocess.run([node.BINARY, "generate", "python", name, "--asyncio", "-f", path], cwd=directory, check=True, timeout=60)
    else:
        make(os.path.join(directory, name), "-f", path)
    sys.path.insert(0, os.path.join(directory, name))
    return importlib.import_module(name), [importlib.import_module(f"{name}.t{i}") for i in range(len(values))]


def codecs_of(directory, name, values):
    """For each of the values, what encodes and decodes it in the two kinds of package."""
    _, blocking = modules_of(directory, name, values)
    _, for_asyncio = modules_of(directory, name + "_asyncio", values, for_asyncio=True)
    return [(a.TOPIC, b.TOPIC.value) for a, b in zip(blocking, for_asyncio)]


# ---- JSON: a generator returns a schema and a function that makes JSON text for it ----

INTEGERS = ["0", "-7", "9007199254740993", "123456789012345678901234567890"]
NUMBERS = [*INTEGERS, "19.99", "1.0", "0.1234567890123456789012", "1e400", "-2.5E-7", "1e-400"]
MOMENTS = ["2026-01-31T09:30:00Z", "2026-01-31T09:30:00.123456789+05:30", "2026-01-31t09:30:00.5z",
           "2026-01-31T09:30:00+00:00", "2026-01-31T09:30:00-00:00", "2016-12-31T23:59:60Z", "2026-01-31T09:30:00", "soon"]
SCALARS = [({"type": "integer"}, [*INTEGERS, "2.0", "1e3"]), ({"type": "number"}, NUMBERS),
           ({"anyOf": [{"type": "integer"}, {"type": "number"}]}, NUMBERS), ({"type": ["number", "integer", "null"]}, [*NUMBERS, "null"]),
           ({"type": "number", "multipleOf": 0.01}, [*INTEGERS, "19.90"]), ({"type": "boolean"}, ["true", "false"]),
           ({"type": ["string", "null"]}, ['"é"', "null"]), ({"enum": [1, True, "a", None]}, ["1", "1.0", "true", '"a"', "null"]),
           ({"type": "string", "format": "date-time"}, [json.dumps(m) for m in MOMENTS]),
           ({"type": "string", "format": "date"}, ['"2026-01-31"', '"20260131"', '"0000-01-01"']),
           ({"type": "string", "format": "date-time", "pattern": r"\.\d{3}Z$"}, ['"2024-01-01T00:00:00.120Z"']),
           ({"type": "object", "patternProperties": {"^n": {"type": "integer"}}, "additionalProperties": {"type": "string"}},
            ['{"n1":1}', '{"a":"b"}']),
           ({"type": "object", "properties": {"note": {"type": "string", "minLength": 1, "default": ""}, "n": {"default": [1]}}},
            ["{}", '{"n":[1]}', '{"n":null}']),
           ({}, [*NUMBERS, "null", '{"a":[1.10,null]}'])]


def json_object(r, depth, tag=None):
    members = {name: json_schema(r, depth - 1) for name in r.sample(NAMES, r.randint(1, 3))}
    if tag:
        members["tag"] = {"const": tag}, lambda: json.dumps(tag)
    required = [name for name in members if name == "tag" or r.random() < 0.4]
    schema = {"properties": {name: s for name, (s, _) in members.items()}, "required": required}
    typed = tag or r.random() < 0.8

    def text():
        if not typed and r.random() < 0.3:
            return r.choice(NUMBERS)  # without a type, anything but an object is valid
        pairs = {name: made() for name, (_, made) in members.items() if name in required or r.random() < 0.7}
        pairs |= {name: r.choice(SCALARS[-1][1]) for name in r.sample(["unknown", "Extra"], r.randint(0, 2))}
        return "{" + ",".join(f"{json.dumps(name)}:{value}" for name, value in pairs.items()) + "}"
    return schema | ({"type": "object"} if typed else {}), text


def json_schema(r, depth):
    kind = r.randrange(7) if depth > 0 else 0
    if kind == 0:
        schema, texts = r.choice(SCALARS)
        return schema, lambda: r.choice(texts)
    if kind in (1, 2):
        return json_object(r, depth)
    if kind == 3:
        items, made = json_schema(r, depth - 1)
        if r.random() < 0.5:
            return {"type": "object", "additionalProperties": items}, lambda: f'{{"k":{made()}}}'
        return {"type": "array", "items": items}, lambda: "[" + ",".join(made() for _ in range(r.randint(0, 2))) + "]"
    variants = [json_schema(r, depth - 1) if kind == 4 else json_object(r, depth, tag) for tag in "abc"]
    schema = {"anyOf" if kind == 4 else "oneOf": [s for s, _ in variants]}
    if kind == 6:  # variants beside common members
        schema |= {"type": "object", "properties": {"common": {"type": "string"}}}
    return schema, lambda: r.choice(variants)[1]()


def exact(text):
    """JSON as something that compares numbers by all their digits, and tells them from booleans."""
    return json.loads(text, parse_float=lambda n: ("number", Decimal(n)), parse_int=lambda n: ("number", Decimal(n)))


def survives(codecs, text):
    for codec in codecs:
        value = codec.decode(text.encode())
        for again in value, copy.deepcopy(value):
            assert exact(codec.encode(again)) == exact(text), (codec.schema, text, codec.encode(again))


def test_json():
    r = random.Random(SEED)
    made = [json_schema(r, 3) for _ in range(80)]
    with tempfile.TemporaryDirectory() as directory:
        pairs = codecs_of(directory, "random_json", [{"format": "json", "schema": s} for s, _ in made])
        for codecs, (_, text) in zip(pairs, made):
            for _ in range(25):
                survives(codecs, text())


def test_json_suite():
    """The valid instances of the JSON Schema test suite."""
    groups = [group for path in sorted(glob.glob(catalogues.SUITE + "/draft7/*.json"))
              for group in json.loads(pathlib.Path(path).read_text(encoding="utf-8"))
              if isinstance(group["schema"], dict) and "http" not in json.dumps(group["schema"])]
    draft = {"$schema": jsonschema.Draft7Validator.META_SCHEMA["$id"]}
    with tempfile.TemporaryDirectory() as directory:
        pairs = codecs_of(directory, "suite", [{"format": "json", "schema": draft | g["schema"]} for g in groups])
        valid = [(m, json.dumps(t["data"])) for m, g in zip(pairs, groups) for t in g["tests"] if t["valid"]]
        assert len(valid) > 200
        for codecs, text in valid:
            survives(codecs, text)


# ---- Avro: a generator returns a schema and a function that makes data for fastavro, without logical types ----

LONGS = [0, -1, 86399999, 1769851800123, -62135596800000, 2**63 - 1, -2**63]
PLAIN = {"null": [None], "boolean": [True, False], "int": [0, 20484, -2**31, 2**31 - 1], "long": LONGS, "float": [0.5, -3.25],
         "double": [0.1, 2.0, float("inf")], "bytes": [b"", b"ab"], "string": ["", "A", "é"]}
LOGICAL = [("int", "date", PLAIN["int"]), ("int", "time-millis", [0, 86399999]), ("long", "time-micros", [1, 86399999999]),
           *(("long", f"{local}timestamp-{unit}", LONGS) for local in ("", "local-") for unit in ("millis", "micros", "nanos")),
           ("string", "uuid", ["123E4567-e89b-12d3-a456-426614174000"]), ("bytes", "big-decimal", [b"\2\1\4"]),
           ("bytes", "decimal", [b"\0", b"\x80", b"\0\x80", b"\xfb\x2e", b"\1" * 16]), ("string", "date", ["ignored"])]


def avro_schema(r, depth, names):
    kind, name = r.randrange(9 if depth > 0 else 4), f"{r.choice(['a', 'a.b'])}.T{len(names)}"
    names.append(name)
    if kind == 0:
        schema = r.choice(list(PLAIN))
        return schema, lambda: r.choice(PLAIN[schema])
    if kind == 1:
        carrier, logical, values = r.choice(LOGICAL)
        return {"type": carrier, "logicalType": logical, "precision": r.choice([38, 38, 0]), "scale": 2}, lambda: r.choice(values)
    if kind == 2:
        logical, size = r.choice([("", 2), ("decimal", 2), ("decimal", 1), ("uuid", 16), ("duration", 12)])
        return ({"type": "fixed", "name": name, "size": size, "logicalType": logical, "precision": 4},
                lambda: r.randint(-99, 99).to_bytes(size, "big", signed=True))
    if kind == 3:
        return {"type": "enum", "name": name, "symbols": ["A", "B"]}, lambda: r.choice("AB")
    if kind == 4:
        items, made = avro_schema(r, depth - 1, names)
        if r.random() < 0.5:
            return {"type": "map", "values": items}, lambda: {k: made() for k in r.sample(["id", "k"], r.randint(0, 2))}
        return {"type": "array", "items": items}, lambda: [made() for _ in range(r.randint(0, 2))]
    if kind in (5, 6):
        fields = {n: avro_schema(r, depth - 1, names) for n in r.sample(NAMES[:8], r.randint(1, 4))}
        return record(name, **{n: s for n, (s, _) in fields.items()}), lambda: {n: made() for n, (_, made) in fields.items()}
    branches = {s if isinstance(s, str) else s.get("name", s["type"]): (s, made)
                for s, made in (avro_schema(r, depth - 1, names) for _ in range(6)) if not isinstance(s, list)}
    branches.setdefault("null", ("null", lambda: None))

    def chosen():
        branch = r.choice(list(branches))
        return branch, branches[branch][1]()
    return [s for s, _ in branches.values()], chosen


def written(schema, data):
    out = io.BytesIO()
    fastavro.schemaless_writer(out, json.loads(json.dumps(schema), object_hook=lambda o: o | {"logicalType": None}), data)
    return out.getvalue()


def test_avro():
    r = random.Random(SEED)
    made = [avro_schema(r, 3, []) for _ in range(120)]
    with tempfile.TemporaryDirectory() as directory:
        pairs = codecs_of(directory, "random_avro", [{"format": "avro", "schema": json.dumps(s)} for s, _ in made])
        for (blocking, for_asyncio), (schema, data) in zip(pairs, made):
            for _ in range(25):
                value = written(schema, data())
                other = json.dumps(schema, indent=1)
                for codec, resolved in ((blocking, blocking.decode(value, other)),
                                        (for_asyncio, for_asyncio.decode_framed(value, other, b""))):
                    read = codec.decode(value)
                    for again in read, copy.deepcopy(read), resolved:
                        assert codec.encode(again) == value, (schema, value, again)


def test_msgpack():
    members = {"any": {}, "text": {"type": "string"}, "at": {"type": "string", "format": "date-time"}, "n": {"type": "number"},
               "price": {"type": "number", "multipleOf": 0.01}}
    moment = msgpack.Timestamp(1769851800, 123456789)
    untyped = [b"hello", b"\xff\0", moment, msgpack.ExtType(5, b"x"), {1: [b"a"], b"k": None}, 2**64 - 1, 1.0]
    values = [*({name: v} for name in ("any", "unknown") for v in untyped), {"text": b"\xff"}, {"at": moment}, {7: 1},
              *({name: n} for name in ("n", "price") for n in (3, 3.0, 19.99, 2**53 + 1))]
    with tempfile.TemporaryDirectory() as directory:
        (codecs,) = codecs_of(directory, "packed", [{"format": "msgpack", "schema": {"type": "object", "properties": members}}])
        for codec in codecs:
            for data in map(msgpack.packb, values):
                assert codec.encode(copy.deepcopy(codec.decode(data))) == data, data
        read = codecs[1].decode(msgpack.packb({"any": b"\xff", "text": b"\xff", "at": moment}))
        assert (read.any, read.text, read.at.year) == (b"\xff", "/w==", 2026)
        assert codecs[1].encode(type(read)(any=b"\xff")) == msgpack.packb({"any": b"\xff"})


def test_meanings():
    """Values have the types that the manual names, Avro's as fastavro reads them, and other formats stay bytes."""
    logical = {name.replace("-", "_"): {"type": carrier, "logicalType": name, "precision": 9, "scale": 2}
               for carrier, name, _ in LOGICAL[:-1] if name not in ("uuid", "big-decimal")}
    old = record("R", gone={"type": "array", "items": "string"}, was="int", either=["null", "int"], text="bytes",
                 state={"type": "enum", "name": "S", "symbols": ["OLD", "NEW"]})
    new = record("R", now=["null", "double"], either="long", text="string", added={"type": "map", "values": "int"},
                 state={"type": "enum", "name": "S", "symbols": ["NEW"], "default": "NEW"})
    new["fields"][0]["aliases"], new["fields"][3]["default"] = ["was"], {"a": 1}
    variants = {"properties": {"id": {"type": "string"}, "sum": {"anyOf": [{"type": "integer"}, {"type": "number"}]}},
                "oneOf": [{"properties": {"kind": {"const": kind}, "by": {"properties": {kind: {"type": "string"}}}}}
                          for kind in ("card", "cash")]}
    with tempfile.TemporaryDirectory() as directory:
        package, (times, changed, paid, *others) = modules_of(directory, "meanings", [
            {"format": "avro", "schema": record("L", **logical)}, {"format": "avro", "schema": new},
            {"format": "json", "schema": variants}, {"format": "bytes"}, {"format": "msgpack", "schema": {}},
            {"format": "protobuf", "schema": "message M {}"}])
        value = written(record("L", **logical), {name: b"\xfb\x2e" if name == "decimal" else 86399 for name in logical})
        read = times.TOPIC.decode(value)
        assert list(dataclasses.asdict(read).values()) == list(
            fastavro.schemaless_reader(io.BytesIO(value), record("L", **logical)).values())
        assert (read.decimal, read.time_millis) == (Decimal("-12.34"), datetime.time(0, 1, 26, 399000))
        assert "does not fit precision 9 and scale 2" in refused(
            package, lambda: times.TOPIC.encode(dataclasses.replace(read, decimal=Decimal("0.001"))))
        value = written(old, {"gone": ["x"], "was": 1, "either": 2, "text": b"t", "state": "OLD"})
        assert dataclasses.asdict(changed.TOPIC.decode(value, json.dumps(old))) == fastavro.schemaless_reader(io.BytesIO(value), old, new)
        read = paid.TOPIC.decode(b'{"sum": 19.99, "kind": "cash", "by": {"cash": "EUR"}, "new": 1}')
        assert (read.sum, read.by.cash, read.extra_) == (19.99, "EUR", {"new": 1})
        assert json.loads(paid.TOPIC.encode(dataclasses.replace(read, sum=read.sum * 2, by=None))) == {
            "sum": 39.98, "kind": "cash", "new": 1}
        assert list(dataclasses.asdict(read)) == ["id", "sum", "kind", "by"]
        assert "must be string" in refused(package, lambda: paid.TOPIC.decode(b'{"id": 5, "kind": "cash"}'))
        for module in others:
            assert module.TOPIC.encode(module.TOPIC.decode(b"\x81\xa1a\xc0")) == b"\x81\xa1a\xc0"


def test_a_later_value_of_an_extensible_enum_is_read():
    members = {"via": {"type": "string", "x-extensible-enum": ["web", {"value": "shop"}]},
               "codes": {"type": "array", "items": {"x-extensible-enum": [1, None]}},
               "state": {"type": ["string", "null"], "x-extensible-enum": ["new"]}}
    schema = {"title": "Order", "type": "object", "properties": members, "required": ["via", "state"]}
    with tempfile.TemporaryDirectory() as directory:
        (codecs,) = codecs_of(directory, "extensible", [{"format": "json", "schema": schema}])
        for codec in codecs:
            for value in ({"via": "shop", "codes": [1, None], "state": None}, {"via": "phone", "codes": [7], "state": "paid"}):
                read = codec.decode(json.dumps(value).encode())
                assert (read.via, read.codes) == (value["via"], value["codes"])
                assert json.loads(codec.encode(read)) == value
            assert type(read)(via="fax", state=None).via == "fax"
            assert 'Literal["web", "shop"] | str' in pathlib.Path(sys.modules[type(read).__module__].__file__).read_text()


def test_registry_login():
    """Over TLS with a private authority, and with a password that has every character that a URL minds."""
    password = "p@ss:w/r,d#only for this test"
    value = {"format": "avro", "framing": "confluent", "schema": '"long"'}
    with tempfile.TemporaryDirectory() as directory:
        files = pathlib.Path(directory)
        certificates.make(files)
        with node.Node("--set", "admin-tls=optional", "--set", f"tls-certificate={files}/server.crt", "--set", f"tls-key={files}/server.key") as n:
            (files / "password").write_text(password)
            (files / "all.json").write_text(json.dumps([
                {"kind": "Team", "name": "t"}, {"kind": "Topic", "name": "t0", "team": "t", "value": value},
                {"kind": "Producer", "name": "web", "team": "t", "topics": ["t0"], "principals": ["web"]}]))
            for command in (["apply", "-f", f"{files}/all.json"], ["user", "add", "web", "--password-file", f"{files}/password"],
                            ["access", "on", "--accept", "no-administrator"]):
                subprocess.run([node.BINARY, *command, "--data", n.data], check=True, timeout=60, stdout=subprocess.DEVNULL)
            package, (module,) = modules_of(directory, "logins", [value])
            at, trust = "localhost:" + n.me["admin"].rpartition(":")[2], {"ssl.ca.location": f"{files}/ca.crt"}

            def send(settings):  # needs the registry, and no broker
                kafka = {"log_level": 0, "sasl.username": "web", "sasl.password": password, "message.timeout.ms": 10}
                producer = package.Producer(kafka, registry=trust | settings)
                producer.send(module.TOPIC, 7)
                with contextlib.suppress(package.NotSent):  # an unreported record would make the process fail
                    producer.flush()
            send({"url": f"https://web:{password}@127.0.0.1:1,https://{at}"})
            send({"url": f"https://web:{urllib.parse.quote(password, safe='')}@{at}"})
            send({"url": f"https://{at}", "basic.auth.user.info": f"web:{password}"})
            send({"url": f"https://{at}", "basic.auth.credentials.source": "SASL_INHERIT"})
            send({"url": f"https://{at}", "bearer.auth.token": n.status["token"]})
            for url, kind in ((f"https://{at}", PermissionError), (f"https://web:not-{password}@{at}", PermissionError),
                              (f"https://web:{password}@127.0.0.1:1", ConnectionError), (f"web:{password}@{at}", ValueError)):
                try:
                    send({"url": url})
                except kind:
                    assert "only for" not in traceback.format_exc()
                else:
                    raise AssertionError(url)


if __name__ == "__main__":
    node.main(sys.modules[__name__])
