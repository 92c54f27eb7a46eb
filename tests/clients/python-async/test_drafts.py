"""A contract that is drafted from a pydantic model means what the model means. The model is the judge."""
import collections
import datetime
import enum
import importlib
import ipaddress
import json
import os
import re
import subprocess
import sys
from decimal import Decimal
from fractions import Fraction
from typing import Annotated, Literal
from uuid import UUID

import pydantic
import pytest
from pydantic import BaseModel, ConfigDict, Field, ValidationError, create_model
from test_models import MODES
from test_models import writ as run

ALL = ("model", *MODES)
BOUNDED = ("model", "validation")  # pydantic's schema for serialization does not show that a string is a Decimal
MODEL = ("model",)  # neither of pydantic's schemas shows the limit


class Size(enum.IntEnum):
    SMALL = 1


class Colour(enum.StrEnum):
    RED = "red"


class Cat(BaseModel):
    model_config = ConfigDict(extra="forbid", serialize_by_alias=True)
    kind: Literal["cat"] = "cat"
    pet_name: str = Field(alias="petName")


class Dog(BaseModel):
    kind: Literal["dog"] = "dog"
    age: int


class Gauge(BaseModel):
    model_config = ConfigDict(ser_json_inf_nan="strings", ser_json_bytes="base64", val_json_bytes="base64")
    level: float = Field(default=0, ge=0)
    raw: bytes = Field(default=b"ab", min_length=2, max_length=4)


def limited(kind, **limits):
    return Annotated[kind, Field(**limits)]


MAGNITUDES = ("0", "0.00", "0E-8", "0E+2", "1E-9", "1.5E-7", "1.51E-7", "1.4E-7", "0.001", "0.01", "0.010", "0.011", "0.05", "0.1", "0.25", "0.3",
              "0.99", "1", "1.005", "9.99", "1E+1", "12.34", "12.5", "12.50", "12.51", "99.999", "100", "100.00", "1E+2", "100.01", "1.1E+2",
              "999.99", "1000", "1E+3", "1234.5", "1234.56", "12345", "123456", "1.2345E+5", "1E+12")
DECIMALS = ["free", "", "1.2.3", "NaN", *MAGNITUDES, *("-" + text for text in MAGNITUDES)]
TIMES = ["2026-01-31T09:30:00", "2026-01-31T09:30:00.5Z", "2026-01-31T09:30:00+01:00", "2026-02-30T09:30:00", "soon"]
ADDRESSES = ["10.0.0.0", "10.0.0.0/8", "10.0.0.0/33", "256.0.0.0", "::1", "2001:db8::/32", "::ffff:1.2.3.4", "host"]
URLS = ["https://example.com/a|b?q=[1]#c", "ftp://example.com/", "mailto:a@example.com", "example", "https://"]
IDS = [str(UUID(int=1, version=4)), str(UUID(int=1, version=1)), "7"]
# The type, the drafts that must accept what it writes, those that must reject what it rejects, and values for both.
CASES = [
    (Decimal, ALL, MODEL, DECIMALS),
    *((limited(Decimal, **{word: Decimal(bound)}), ALL, BOUNDED, DECIMALS)
      for word in ("ge", "gt", "le", "lt") for bound in ("0", "0.01", "100", "-12.5", "1.5E-7")),
    *((limited(Decimal, multiple_of=Decimal(step)), ALL, BOUNDED, DECIMALS) for step in ("1", "0.01", "0.05", "0.25")),
    *((limited(Decimal, max_digits=digits, decimal_places=places), ALL, MODEL, DECIMALS) for digits, places in ((5, 2), (5, None), (None, 2), (12, 8))),
    (limited(Decimal | None, ge=0), ALL, BOUNDED, [None, "1", "-1", "free"]),
    (Annotated[Decimal, pydantic.BeforeValidator(lambda value: value), Field(ge=0)], ALL, ALL, ["1", "-1", "free"]),
    (Annotated[int, pydantic.AfterValidator(lambda value: value), Field(ge=0, multiple_of=2)], ALL, ALL, [2, 1, -2]),
    (datetime.timedelta, ALL, ALL, ["PT1.5S", "-P400DT1S", "PT1H2S", "PT0S", "P", "long"]),
    (limited(datetime.timedelta, gt=datetime.timedelta()), ALL, MODEL, ["PT0.5S", "PT0S", "-PT1S"]),
    (datetime.time, ALL, ALL, ["09:30:00", "09:30:00.000005+01:00", "25:00:00", "noon"]),
    (pydantic.AwareDatetime, ALL, MODEL, TIMES), (pydantic.NaiveDatetime, ALL, MODEL, TIMES), (datetime.datetime, ALL, ALL, TIMES),
    (limited(str, pattern=r"^\S.\s[a-z]$"), ALL, ALL, ["\ufeff\r\x85a", "a\n a", " a a", "aa a\n", "aa A"]),
    (limited(str, pattern=re.compile("^[a-k].$", re.IGNORECASE | re.DOTALL)), MODEL, ALL, ["A\n", "\u212ab", "ab\n", "Lb"]),
    (limited(datetime.date, gt=datetime.date(2019, 9, 30), le=datetime.date(2020, 2, 1)), ALL, MODEL,
     ["2019-09-30", "2019-10-01", "2020-02-01", "2020-02-02", "2019-11-31"]),
    (UUID, ALL, ALL, IDS), (pydantic.UUID4, ALL, ALL, IDS), (pydantic.AnyUrl, ALL, MODEL, URLS[:-1]), (pydantic.HttpUrl, ALL, ALL, URLS),
    (pydantic.PostgresDsn, ALL, MODEL, ["postgres://a,b/c", *URLS]),
    *((kind, ALL, ALL, ADDRESSES) for kind in (ipaddress.IPv4Address, ipaddress.IPv6Address, pydantic.IPvAnyAddress, ipaddress.IPv4Network,
                                               ipaddress.IPv6Interface, pydantic.IPvAnyNetwork)),
    (limited(bytes, min_length=3, max_length=4), ALL, MODEL, ["ab", "abc", "abcde", "\u00e4\u00f6"]),
    (pydantic.Base64Bytes, ALL, ALL, ["YQ==", "YWJj", "Y"]), (Fraction, ALL, ALL, ["1/3", "2", "half"]), (re.Pattern, ALL, (), ["(?P<a>b)(?i:c)\\Z"]),
    (limited(set[int], max_length=2), ALL, ALL, [[1, 2], [1, 2, 3], ["a"]]), (tuple[int, Colour], ALL, ALL, [[1, "red"], [1], [1, "blue"]]),
    (Size | Literal["none"], ALL, ALL, [1, 2, "none", "all"]),
    (dict[Size, int], ALL, ALL, [{"1": 1}, {"2": 1}]), (dict[Colour, int], ALL, ALL, [{"red": 1}, {"blue": 1}]),
    (dict[pydantic.PositiveInt, int], ALL, MODEL, [{"1": 1}, {"0": 1}, {"a": 1}]), (dict[Literal["a"], int], ALL, ALL, [{"a": 1}, {"b": 1}]),
    (dict[limited(str, pattern="^a"), int], ALL, ALL, [{"ab": 1}, {"b": 1}]), (dict[datetime.timedelta, int], ALL, ALL, [{"PT1.5S": 1}, {"a": 1}]),
    (dict[Decimal, int], ALL, MODEL, [{"1.5": 1}, {"a": 1}]),
    (limited(Cat | Dog, discriminator="kind"), ALL, ALL, [{"kind": "cat", "petName": "a"}, {"kind": "cat", "petName": "a", "age": 1}, {"age": 1},
                                                         {"kind": "dog", "age": 1}, {"kind": "cow"}]),
    (float | str, ALL, ALL, [1.5, "free", None]),
    (Gauge, MODEL, MODEL, [{"level": "Infinity"}, {"level": "-Infinity"}, {"raw": "YQ=="}, {"raw": "YWJjZA=="}, {"raw": "YWJjZGU="}])]
Everything = create_model("Everything", **{f"field_{n}": (kind, Field(default_factory=list, validate_default=True)) for n, (kind, *_) in enumerate(CASES)})


class Deadline(BaseModel):
    at: pydantic.FutureDate
    share: Decimal = Field(multiple_of=Decimal("0.3"))


class Doubtful(BaseModel):
    name: str = Field(pattern=r"^\w+$")
    lines: str = Field(pattern=re.compile("^a$", re.MULTILINE))
    currency: Annotated[str, pydantic.StringConstraints(pattern="^[a-z]{3}$", to_upper=True)]
    stamp: Annotated[datetime.datetime, pydantic.PlainSerializer(lambda value: value.year)]
    pet: pydantic.SerializeAsAny[Cat]
    skipped: pydantic.SkipValidation[int]
    custom: Annotated[int, pydantic.WithJsonSchema({"type": "string"})]
    wave: complex
    step: float = Field(multiple_of=0.1)
    total_cents: int = Field(alias="totalCents")
    at: pydantic.AwareDatetime = Field(default_factory=datetime.datetime.now)


class Reading(BaseModel):
    level: float | str


def draft(way, name="Everything", code=0):
    source = ("--from", f"{__file__}:{name}") if way == "model" else ("--from", "-")
    schema = "" if way == "model" else json.dumps(globals()[name].model_json_schema(mode=way))
    done = subprocess.run(["writ", "new", "topic", "t", "--team", "t", "--offline", *source], input=schema, capture_output=True, text=True,
                          env=os.environ | {"PYTHONPATH": os.pathsep.join(sys.path)}, timeout=120, check=False)
    assert done.returncode == code, done.stderr
    return done


def examples(way):
    """Yields records, and whether the contract must accept them."""
    for n, (kind, accepting, rejecting, values) in enumerate(CASES):
        adapter = pydantic.TypeAdapter(kind)
        for value in values:
            try:
                written = json.loads(adapter.dump_json(adapter.validate_json(json.dumps(value)), by_alias=True))
            except ValidationError:
                yield from [({f"field_{n}": value}, False)] * (way in rejecting)
            else:
                yield from [({f"field_{n}": written}, True)] * (way in accepting)


@pytest.mark.parametrize("way", ALL)
def test_the_contract_agrees_with_the_model(way, writ, tmp_path):
    drafted = draft(way)
    contract, (records, verdicts) = drafted.stdout.replace("name: t\n", f"name: {way}\n"), zip(*examples(way), strict=True)
    todos = re.findall(r"TODO: .*: (.*)", drafted.stderr)
    lengths = ", ".join(f"{word} at {place}" for place in ("/$defs/Gauge/properties/raw", "/properties/field_52") for word in ("maxLength", "minLength"))
    inexact = "a validator at Everything.field_30 and Everything.field_31, null for NaN or infinity (set allow_inf_nan=False) at Everything.field_67"
    assert todos == [inexact if way == "model" else lengths], drafted.stderr
    assert min(collections.Counter(verdicts).values()) > 20, contract
    others = [{"kind": "Team", "name": "t"}, {"kind": "Producer", "name": "p", "team": "t", "topics": ["*"], "principals": ["admin"]}]
    (tmp_path / "all.yaml").write_text("\n---\n".join([contract, *map(json.dumps, others)]))
    env = os.environ | {"WRIT_SERVER": writ["admin"], "WRIT_TOKEN": writ["token"]}
    run("apply", "-f", "all.yaml", cwd=tmp_path, env=env)
    lines = [json.dumps(record | {"n": n}) for n, record in enumerate(records)]
    subprocess.run(["writ", "send", way], input="\n".join(lines), env=env, capture_output=True, text=True, timeout=120, check=False)
    stored = {json.loads(line)["value"]["n"] for line in run("read", way, "--from", "start", "-o", "json", env=env).splitlines()}
    assert [(CASES[int(next(iter(record))[6:])][0], record) for n, record in enumerate(records) if (n in stored) != verdicts[n]] == []

    run("generate", "python", f"drafted_{way}", "--asyncio", "-f", "all.yaml", cwd=tmp_path)
    sys.path.insert(0, str(tmp_path / f"drafted_{way}"))
    topic = importlib.import_module(f"drafted_{way}.{way}").TOPIC
    topic.assert_matches(Everything)
    if way == "model":
        with pytest.raises(AssertionError, match="/field_1: ge is 1 in the model, and 0 in the contract"):
            topic.assert_matches(create_model("Changed", __base__=Everything, field_1=(limited(Decimal, ge=1), Field(default_factory=list))))


def test_what_cannot_be_checked_is_a_todo():
    assert "past or future at /properties/at, multiple_of at /properties/share" in draft("model", "Deadline").stderr
    assert "has no Absent" in draft("model", "Absent", code=2).stderr


def test_what_may_differ_is_a_todo():
    drafted = draft("model", "Doubtful")
    for place in ("beyond ASCII at /properties/name", "pattern at /properties/lines", "to_lower at Doubtful.currency", "multipleOf at /properties/step",
                  "return type at Doubtful.stamp and Doubtful.pet", "SkipValidation at Doubtful.skipped", "custom JSON Schema at Doubtful.custom",
                  "complex at Doubtful.wave", "by_alias=True: totalCents at Doubtful.total_cents", "rejects at Doubtful.at"):
        assert place in drafted.stderr, drafted.stderr
    assert drafted.stdout.count("# TODO") == 3


def test_other_schemas_are_kept():
    assert all("pattern:" not in draft(way, "Reading").stdout for way in ALL)
    assert "admits any string at /properties/level," in draft("validation", "Reading").stderr
    schema = {"type": "object", "properties": {"wait": {"type": "string", "format": "duration"}, "a": {"anyOf": [{"type": "number"}, {"type": "string"}]}}}
    assert "pattern:" not in run("new", "topic", "t", "--from", "-", "--offline", input=json.dumps(schema))


BASKET = """
from pydantic import BaseModel, Field
class Line(BaseModel):
    notes: dict[str, str] = {1}
class Basket(BaseModel):
    lines: list[Line] = {0}
"""
LITERALS, FACTORIES = ("[]", "{}"), ("Field(default_factory=list[Line])", "Field(default_factory=dict)")
STATED = ('Field(default_factory=lambda: [], json_schema_extra={"default": []})', "{}")


@pytest.mark.parametrize(("old", "new", "told"), [
    (LITERALS, FACTORIES, ""), (FACTORIES, LITERALS, ""), (LITERALS, STATED, ""),
    (LITERALS, ("Field(default_factory=lambda: [Line()])", "{}"), 'json_schema_extra={"default": []}'),
    (FACTORIES, ("[]", '{"a": "b"}'), "the default of notes changes")])
def test_an_empty_default_may_change_its_form(old, new, told, tmp_path):
    def redraft(defaults, *flags):
        (tmp_path / "basket.py").write_text(BASKET.format(*defaults))
        return run("new", "topic", "t", "--offline", "--from", "basket.py:Basket", *flags, cwd=tmp_path)

    contract = redraft(old, "--team", "t") + "\n---\n{kind: Team, name: t}\n"
    for name in "old.yaml", "new.yaml":
        (tmp_path / name).write_text(contract)
    redraft(new, "-f", "new.yaml")
    done = subprocess.run(["writ", "check", "-f", "new.yaml", "--against", "old.yaml"], cwd=tmp_path, capture_output=True, text=True,
                          timeout=120, check=False)
    assert bool(done.returncode) == bool(told) and told in done.stdout + done.stderr, done
    assert "x-empty" not in (tmp_path / "new.yaml").read_text()
