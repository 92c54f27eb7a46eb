"""Compares the fast functions of the generated Python packages with the exact ones, on random schemas, models and values,
of which many are wrong. generated.sh runs it; WRIT_SEED chooses others."""
import contextlib
import copy
import dataclasses
import datetime
import enum
import glob
import http.server
import importlib
import json
import pathlib
import pickle
import random
import subprocess
import sys
import tempfile
import threading
import types
import warnings
from decimal import Decimal
from typing import Annotated, Any, Literal
from uuid import UUID

import generated_values as values
import msgpack
import pydantic
from generated import WORLD
from generated_values import SEED, catalogues, node

MOMENT = datetime.datetime(2026, 1, 31, 9, 30, 0, 120000, datetime.UTC)
ODD = [None, True, 0, -65, 2**31, 2**70, 0.0, -0.0, 1.5, 1e-5, 1e16, float("nan"), float("inf"), "", "A", "é\n\x7f", "\ud800", "x" * 70,
       b"ab", Decimal("9.90"), Decimal("1E+3"), Decimal("NaN"), MOMENT, MOMENT.replace(tzinfo=None), MOMENT.date(), MOMENT.time(),
       UUID(int=5), [], [1.5, float("nan")], (1, "a"), {}, {"k": Decimal("1.10")}, {1: 2}, enum.StrEnum("Letter", {"A": "A"}).A]
TEXTS = [*values.NUMBERS, *map(json.dumps, values.MOMENTS), "19.90", "0.0", "-0.0", "0.00001", "1e-05", "1e+16", "0.30000000000000004", "NaN",
         "9007199254740993.0", '"2026-01-31T09:30:00.000000Z"', '"2026-01-31T09:30:00.000001-05:00"', '"2026-02-30T09:30:00Z"',
         '"2026-01-31T09:30:00+05:99"', '"2026-01-31"', '"2026-W05-6"', '"\\ud800"', '"a"', '"b"', "null", "true", "[]", "{}"]


def outcome(function, *arguments):
    """Everything by which a program could distinguish two results."""
    try:
        return "returns", described(function(*arguments))
    except Exception as error:  # noqa: BLE001
        return "raises", type(error).__name__, str(error)


def described(value):
    if isinstance(value, pydantic.BaseModel):
        return type(value), described(vars(value)), sorted(value.model_fields_set), described(value.model_extra)
    if dataclasses.is_dataclass(value):
        return type(value), described(vars(value))
    if isinstance(value, dict):
        return type(value), [(name, described(part)) for name, part in value.items()]
    if isinstance(value, list):
        return [described(part) for part in value]
    return type(value), repr(value), repr(getattr(value, "_written", None))


@contextlib.contextmanager
def package(name, parts, *flags):
    """Yields a function that imports a module of the package. The topics are t0, t1 and so on."""
    with tempfile.TemporaryDirectory() as directory:
        pathlib.Path(directory, "all.json").write_text(json.dumps([{"kind": "Topic", "name": f"t{i}", "team": "t", "value": part}
                                                                    for i, part in enumerate(parts)]))
        subprocess.run([node.BINARY, "generate", "python", name, "-f", "all.json", *flags], cwd=directory, check=True, timeout=60)
        sys.path.insert(0, f"{directory}/{name}")
        yield lambda module: importlib.import_module(f"{name}.{module}")


def changed_text(r, text):
    """JSON with another value in one place, or without a member."""
    def change(data):
        if isinstance(data, (dict, list)) and data and r.random() < 0.85:
            place = r.choice(list(data) if isinstance(data, dict) else range(len(data)))
            data[place] = change(data[place])
            if r.random() < 0.15:
                del data[place]
            return data
        return "<" + r.choice(TEXTS).replace('"', "'").replace("\\", "/") + ">"
    marked = json.dumps(change(json.loads(text, parse_float=lambda number: f"<{number}>")))
    return marked.replace('"<', "").replace('>"', "").replace("'", '"').replace("/ud800", "\\ud800")


def change_value(r, value):
    """Returns a copy with anything in one place, as an application can assign it."""
    def change(held):
        members = vars(held) if isinstance(held, pydantic.BaseModel) or dataclasses.is_dataclass(held) else held
        places = list(members) if isinstance(members, dict) else range(len(members)) if isinstance(members, list) else []
        places = [place for place in places if place != "extra_"]
        if not places or r.random() < 0.1:
            return copy.deepcopy(r.choice(ODD))
        place = r.choice(places)
        members[place] = change(members[place])
        return held
    return change(copy.deepcopy(value))


def json_samples(r, made, count=30):
    return [(changed_text(r, made()) if number % 2 else made()).encode() for number in range(count)]


def parse_exactly(m, data, has_decimals):
    def number(text):
        return float(text) if repr(float(text)) == text else m("_values")._kept(float(text), Decimal(text))
    return json.loads(data, parse_float=Decimal if has_decimals else number)


def assert_same_json(r, m, kind, parse, data):
    """Returns the values to write."""
    exact = m("_values")
    plain = outcome(parse, data)
    assert plain == outcome(parse_exactly, m, data, parse is m("_json_format").parse_with_decimals), data
    read = outcome(m("_reading").reader_of(kind), parse(data))
    assert read == outcome(exact._typed_strictly, kind, parse(data), False), (kind, data)
    value = exact._typed(kind, parse(data), True)
    return value, change_value(r, value)


def test_json():
    r = random.Random(SEED)
    made = [values.json_schema(r, 3) for _ in range(60)]
    parts, accepted = [{"format": "json", "formats": "annotate", "schema": schema} for schema, _ in made], 0
    with package("paths_json", parts) as m, package("paths_json_asyncio", parts, "--asyncio") as a:
        for number, (_, text) in enumerate(made):
            topic, codec = m(f"t{number}").TOPIC, a(f"t{number}").TOPIC.value
            for data in json_samples(r, text):
                for p, kind, parse, serialize, dumps in (
                        (m, topic.type, m("_json_format").parse_with_decimals, m("_json_format").serialize, m("_values")._dumps),
                        (a, codec.annotation, codec._parse, codec._serialize, a("_format_json")._dumps)):
                    for value in assert_same_json(r, p, kind, parse, data):
                        exact = p("_values")
                        assert outcome(serialize, value) == outcome(lambda: exact._text(exact._plain(value), dumps).encode()), value  # noqa: B023
                if topic._typing.read_text(data) is not None and b"e-0" not in data and b"e+1" not in data:  # a float writes these itself
                    assert described(topic.decode(data)) == outcome(m("_values")._typed_strictly, topic.type, parse_exactly(m, data, True), False)[1], data
                if topic._accepts(data):
                    assert outcome(topic._typing.check, json.loads(data, parse_float=Decimal))[0] == "returns", (data, topic.schema)
                    accepted += 1
            assert pickle.loads(pickle.dumps(topic)) == topic  # as a part of each Record
    assert accepted > 500, accepted


def test_text_with_many_floats():
    r = random.Random(SEED)
    with package("paths_floats", [{"format": "json", "schema": {}}], "--asyncio") as m:
        for _ in range(2000):
            numbers = [repr(r.choice([r.random(), round(r.uniform(-1e6, 1e6), r.randrange(12))])) for _ in range(8)]
            numbers += r.sample([*TEXTS, "0.000012", "1.50", "123456789012.345", "0.10000000000000001"], r.randrange(2))
            data = f"[{r.choice([',', ', ']).join(numbers)}]".encode()
            assert outcome(m("_json_format").parse_with_floats, data) == outcome(parse_exactly, m, data, False), data


def test_msgpack():
    r = random.Random(SEED)
    made = [values.json_schema(r, 3) for _ in range(30)]
    with package("paths_msgpack", [{"format": "msgpack", "schema": schema} for schema, _ in made], "--asyncio") as m:
        exact, own = m("_values"), m("_format_msgpack")
        for number, (_, text) in enumerate(made):
            codec = m(f"t{number}").TOPIC.value
            for sample in json_samples(r, text):
                data = json.loads(sample, object_hook=lambda members: {
                    name: r.choice([b"a", msgpack.Timestamp(5, 1)]) if r.random() < 0.05 else part for name, part in members.items()})
                assert outcome(m("_reading").reader_of(codec.annotation), data) == outcome(exact._typed_strictly, codec.annotation, data, False), data
                read = exact._typed(codec.annotation, data, True)
                for value in read, change_value(r, read):
                    assert outcome(codec._serialize, value) == outcome(
                        lambda: msgpack.packb(exact._plain(value, own._BINARY), default=own._convert)), value  # noqa: B023


def evolved(r, schema):
    """A writer's schema that differs in a few types, fields and branches."""
    if isinstance(schema, list):
        return r.sample([evolved(r, branch) if isinstance(branch, dict) else branch for branch in schema], len(schema))
    if isinstance(schema, str):
        return {"long": "int", "double": "float", "string": "bytes"}.get(schema, schema) if r.random() < 0.3 else schema
    found = schema | {word: evolved(r, schema[word]) for word in ("items", "values") if word in schema}
    if "fields" in schema:
        fields = [field | {"type": evolved(r, field["type"])} for field in schema["fields"] if r.random() < 0.95]
        found["fields"] = r.sample([*fields, {"name": "gone", "type": ["null", "string"]}], len(fields) + 1)
    return found | ({"symbols": ["B", "C", "A"]} if "symbols" in schema else {})


def test_avro():
    r = random.Random(SEED)
    made = [values.avro_schema(r, 3, []) for _ in range(100)]
    parts, resolved = [{"format": "avro", "schema": json.dumps(schema)} for schema, _ in made], 0
    with package("paths_avro", parts) as m, package("paths_avro_asyncio", parts, "--asyncio") as a:
        for number, (schema, value) in enumerate(made):
            for p, codec in (m, m(f"t{number}").TOPIC._avro), (a, a(f"t{number}").TOPIC.value._codec):
                exact, other = p("_avro"), json.dumps(evolved(r, schema))
                for _ in range(12):
                    data = values.written(schema, value())
                    damaged = bytes(r.choice([byte] * 9 + [0, 1, 2, 3, 4]) for byte in data)[:r.choice([None, -1])]
                    for given, written in (data, None), (damaged, None), (bytes(r.choices([0, 0, 2, 2, 4], k=99)), other):
                        got = outcome(codec.decode, given, written)
                        assert got == outcome(exact._Reader(given).read, codec._written[written] if written else codec._type, codec._type), (schema, given)
                        resolved += got[0] == "returns" and written is not None
                    codec._readers[codec._schema](data, 0)  # needs no repetition with the exact reader
                    codec._writer(codec.decode(data), bytearray())
                    for held in codec.decode(data), *(change_value(r, codec.decode(data)) for _ in range(3)):
                        assert outcome(codec.encode, held) == outcome(
                            lambda: (exact._write(codec._type, held, out := bytearray()), bytes(out))[1]), (schema, held)  # noqa: B023
    assert resolved > 500, resolved


# ---- An application's own models: a generator returns an annotation, a schema and a function that makes a value ----

Colour = enum.Enum("Colour", {"RED": "red", "BLUE": "blue"})
AMOUNTS = [Decimal(text) for text in ("9.90", "9.9", "1.0", "12", "1E-8", "1E+3", "0.10000000000000000001")]
LEAVES = [(str, {"type": "string"}, ["a", "null", "é"]), (int, {"type": "integer"}, [1, 2**53 + 1]), (bool, {"type": "boolean"}, [True]),
          (float, {"type": "number"}, [1.5, 2.0, 1e-7, 0.1 + 0.2, 19.99, 3.25, float("nan")]), (Colour, {"enum": ["red", "blue"]}, list(Colour)),
          (datetime.datetime, {"type": "string", "format": "date-time"}, [MOMENT]), (UUID, {"type": "string", "format": "uuid"}, [UUID(int=1)]),
          (datetime.date, {"type": "string", "format": "date"}, [MOMENT.date()]), (Any, {}, [1, "a", 1.5, {"k": [Decimal("1.10")]}, [float("inf")]]),
          *((Decimal, schema, AMOUNTS) for schema in ({"type": "number"}, {"type": "number", "multipleOf": 1e-20}, {"type": "string"},
                                                      {"anyOf": [{"type": "number"}, {"type": "string", "pattern": "^[0-9.]+$"}]})),
          (Annotated[str, pydantic.PlainSerializer(float)], {"type": "number"}, ["1.5", "2.5", "nan"]),
          (pydantic.SecretStr | None, {"type": ["string", "null"]}, [None, None, None, pydantic.SecretStr("hidden")])]


def own_model(r, depth, name, tag=None):
    fields, properties, makers, required = {}, {}, {}, []
    for attribute in r.sample(["one", "two_words", "three", "four"], r.randint(1, 3)):
        hint, schema, made = own_type(r, depth - 1, name + attribute)
        written, how = r.choice([attribute, attribute, attribute.upper()]), r.randrange(4)
        fields[attribute] = hint if how else hint | None, pydantic.Field(... if how else None, alias=written)
        name_in_contract = attribute if r.random() < 0.1 else written
        properties[name_in_contract] = schema if how or r.random() < 0.5 else {"anyOf": [schema, {"type": "null"}]}
        required += [name_in_contract] * bool(how)
        makers[attribute] = made if how else lambda made=made: r.choice([None, made()])
    if tag:
        fields["tag"], properties["tag"] = (Literal[tag], tag), {"const": tag}
    model = pydantic.create_model(name, __config__={"validate_by_name": True, "extra": r.choice(["ignore", "ignore", "allow"])}, **fields)
    return (model, {"title": name, "type": "object", "properties": properties, "required": required},
            lambda: model(**{attribute: made() for attribute, made in makers.items()}))


def own_type(r, depth, name):
    kind = r.randrange(8) if depth > 0 else 0
    if kind < 3:
        hint, schema, choices = r.choice(LEAVES)
        return hint, schema, lambda: r.choice(choices)
    if kind == 3:
        return own_model(r, depth, name)
    if kind in (4, 5):
        hint, schema, made = own_type(r, depth - 1, name)
        return ((list[hint], {"type": "array", "items": schema}, lambda: [made(), made()]) if kind == 4 else
                (dict[str, hint], {"type": "object", "additionalProperties": schema}, lambda: {"k": made()}))
    a, b = (own_model(r, depth, name + tag, tag if kind == 6 else None) for tag in "ab")
    return a[0] | b[0], {"anyOf": [a[1], b[1]]}, lambda: r.choice([a, b])[2]()


def by_value(value):
    """For a model's fields: a float need not remember its digits, and a whole number can be an int or a float."""
    if isinstance(value, pydantic.BaseModel):
        return type(value), by_value(vars(value)), value.model_fields_set, by_value(value.model_extra)
    if isinstance(value, (dict, list)):
        return {name: by_value(part) for name, part in (value.items() if isinstance(value, dict) else enumerate(value))}
    return (Decimal, value) if isinstance(value, Decimal) else value


def test_own_models():
    r = random.Random(SEED)
    made = [own_model(r, 3, f"M{number}") for number in range(80)]
    counts = types.SimpleNamespace(written=0, read=0)
    warnings.simplefilter("ignore")  # pydantic's, about the values of other types
    with package("paths_own", [{"format": "json", "schema": schema} for _, schema, _ in made], "--asyncio") as m:
        sending, exact = m("_own_sending"), m("_values")
        for number, (model, schema, make) in enumerate(made):
            def handler(event): ...
            handler.__annotations__["event"] = model
            codec = m(f"t{number}").TOPIC.value
            (topic,) = m("_own").topics_for(handler, [m(f"t{number}").TOPIC])
            for value in (each for _ in range(10) for each in (make(), change_value(r, make())) if isinstance(each, model)):
                try:
                    expected = exact._text(sending.to_data_exactly(value, codec._place)).encode()
                except (ValueError, TypeError):
                    assert outcome(codec.encode, value)[:2] == ("raises", "Rejected"), (schema, value)
                    continue
                assert values.exact(codec.encode(value)) == values.exact(expected), (schema, value)
                counts.written += codec._place.is_written_right(model)(value)
                text = codec.encode(value).decode()
                for data in text.encode(), changed_text(r, text).encode():
                    if (direct := topic.value._shortcut(data, ())) is not None:
                        assert by_value(direct) == by_value(topic.convert(codec.decode(data))), (schema, data)
                        counts.read += 1
    assert counts.written > 200 and counts.read > 400, counts


def test_validators_of_own_models_get_all_digits():
    class Cents(pydantic.BaseModel):
        total: Annotated[int, pydantic.BeforeValidator(lambda number: int(Decimal(str(number)) * 100))] = pydantic.Field(alias="amount")

    class Moved(pydantic.BaseModel):
        total: Decimal

        @pydantic.model_validator(mode="before")
        @classmethod
        def move(cls, data):
            return {"total": data["amount"]}

    class Initialized(pydantic.BaseModel):
        total: Decimal

        def __init__(self, amount):
            super().__init__(total=amount)

    class Text(pydantic.BaseModel, coerce_numbers_to_str=True):
        total: str = pydantic.Field(alias="amount")

    class Deferred(Moved, defer_build=True):
        pass

    digits, schema = "12345678901234567.89", {"type": "object", "required": ["amount"], "properties": {"amount": {"type": "number"}}}
    with package("paths_validators", [{"format": "json", "schema": schema}], "--asyncio") as m:
        for model, total in (Cents, 1234567890123456789), (Text, digits), *((kind, Decimal(digits)) for kind in (Moved, Initialized, Deferred)):
            def handler(event): ...
            handler.__annotations__["event"] = model
            (topic,) = m("_own").topics_for(handler, [m("t0").TOPIC])
            assert topic.convert(topic.value.decode(f'{{"amount":{digits}}}'.encode())).total == total, model


def test_a_decimal_does_not_change_the_branch_of_a_union():
    class Payment(pydantic.BaseModel):
        amount: Decimal
        at: datetime.datetime | str

    def handler(event: Payment): ...
    schema = {"type": "object", "properties": {"amount": {"type": "number"}, "at": {"type": "string"}}}
    with package("paths_branch", [{"format": "json", "schema": schema}], "--asyncio") as m:
        (topic,) = m("_own").topics_for(handler, [m("t0").TOPIC])
        for unknown in "", ',"note":1':
            data = f'{{"amount":19.99,"at":"{MOMENT.isoformat()}"{unknown}}}'.encode()
            assert topic.value._shortcut(data, ()) == Payment(amount=Decimal("19.99"), at=MOMENT), data


# ---- Records ----

def test_keys_that_are_hashed_together():
    r = random.Random(SEED)
    with package("paths_keys", [{"format": "json", "schema": {}}]) as m:
        keys = [r.choice([None, r.randbytes(length), r.randbytes(length), b"\xff" * length]) for length in r.choices(range(50), k=2000)]
        for name in "murmur2", "murmur2_random", "consistent_random", "fnv1a", "random":
            for some in keys, keys[:300], []:
                assert m("_routing").key_hashes(name, some) == list(map(m("_routing").key_hasher(name), some)), name


# ---- Local validation ----

def test_an_escaped_angle_bracket_is_no_word_boundary():
    with package("paths_brackets", [{"format": "json", "schema": {}}]) as m:
        topic = m("_writ").Topic("t", Any, schema=json.dumps({"pattern": r"\<a\>"}))
        assert topic.encode("<a>") == b'"<a>"' and outcome(topic.encode, "a")[:2] == ("raises", "Invalid")


def test_the_compiled_validator_accepts_nothing_invalid():
    with package("paths_suite", [{"format": "json", "schema": {}}]) as m:
        accepted = 0
        for draft in "467":
            for path in sorted(glob.glob(f"{catalogues.SUITE}/draft{draft}/*.json")):
                for group in json.loads(pathlib.Path(path).read_text(encoding="utf-8")):
                    if not isinstance(group["schema"], dict) or "http" in json.dumps(group["schema"]):
                        continue
                    accepts = m("_acceptance").acceptor(json.dumps({"$schema": f"http://json-schema.org/draft-0{draft}/schema#"} | group["schema"]), False)
                    for test in group["tests"]:
                        is_accepted = accepts(json.dumps(test["data"]).encode())
                        assert test["valid"] or not is_accepted, (path, test)
                        accepted += is_accepted
        assert accepted > 500, accepted


FORMATS = {"date": "2024-02-29", "date-time": "2016-12-31T23:59:60.5+00:00", "time": "23:59:59.5-01:30", "duration": "P1Y2M3DT4H5M6S",
           "email": "a.b@c-d.example", "hostname": "a-b.xn--bcher-kva.example", "ipv4": "192.0.2.10", "ipv6": "2001:db8::192.0.2.1",
           "uri": "http://u@a.example:1/b%20?c#d", "uri-reference": "../b%20?c#d", "uri-template": "/a/{b,c*}", "json-pointer": "/a~0/b",
           "uuid": "123e4567-e89b-12d3-a456-426614174000", "regex": "^(a|[b-c])+$", "relative-json-pointer": "10/a", "idn-email": "é@b.example"}


def test_formats_that_the_compiled_validator_accepts():
    """The cluster or the exact validator accepts them too, so no rejection comes later than it would without it."""
    r = random.Random(SEED)
    part = {"format": "json", "schema": {"properties": {name: {"format": name} for name in FORMATS}}}
    with node.Node() as n, package("paths_formats", [part]) as m:
        n.change("POST", "/v1/apply", {"documents": [*WORLD[:2], {"kind": "Topic", "name": "t0", "team": "t", "value": part}]})
        topic = m("t0").TOPIC
        for name, valid in FORMATS.items():
            assert topic._accepts(json.dumps({name: valid}).encode()), name
            for _ in range(400):
                text = list(valid)
                for _ in range(r.randint(1, 3)):
                    at = r.randrange(len(text) + 1)
                    text[at:at + r.choice([0, 1, 1, 4])] = r.choices(valid + "09 _.:-/[]{}%~TtZzW\né٣", k=r.randint(0, 1))
                data = {name: "".join(text)}
                if topic._accepts(json.dumps(data).encode()) and outcome(topic._typing.check, data)[0] == "raises":
                    assert n.http("POST", "/v1/topics/t0/explain", {"value": data})[1].get("accepted"), data


def test_a_schema_fetches_nothing():
    requests = []

    class Handler(http.server.BaseHTTPRequestHandler):
        def do_GET(self):
            requests.append(self.path)
            self.send_error(404)

    with http.server.HTTPServer(("127.0.0.1", 0), Handler) as server, tempfile.NamedTemporaryFile("w", suffix=".json") as file:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        file.write("true")
        file.flush()
        url = f"http://127.0.0.1:{server.server_port}/a.json"
        with package("paths_offline", [{"format": "json", "schema": {}}]) as m:
            for schema in {"$ref": url}, {"$id": url, "$ref": "b.json"}, {"$ref": "file://" + file.name}, {"$schema": url, "type": "string"}:
                assert outcome(m("_writ").Topic("t", Any, schema=json.dumps(schema)).encode, 1)[0] == "raises", schema
        server.shutdown()
    assert not requests


if __name__ == "__main__":
    node.main(sys.modules[__name__])
