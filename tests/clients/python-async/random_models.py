"""Generates pydantic models, and inputs for them. The attribute `Shown7` or `Hidden7` is the model of the seed 7.

A hidden model also has constructs that pydantic's own schemas do not show."""
from __future__ import annotations

import datetime
import enum
import functools
import ipaddress
import random
import re
from collections.abc import Callable
from decimal import Decimal
from typing import Annotated, Any, Literal, NamedTuple, Union
from uuid import UUID

import pydantic
from pydantic import ConfigDict, Field, PlainSerializer, StringConstraints, create_model

FIELDS = 40
CHARACTERS = "aAzZiks09_ -.@/\n\r\t\x1c\x85\xa0\ufeff\u2028üßİıſ\u212a\u0301٣७中😀€"
ATOMS = (r"\w", r"\W", r"\d", r"\D", r"\s", r"\S", ".", "[a-z]", "[^a-z]", r"[\w.-]", r"[^\W\d]", r"[^\s@]", r"[\d\s]", "[A-Zü]", "[à-ÿ]", r"[\s\S]",
         "k", "ü", r"\.", r"(?:\w|-)", r"(?P<name>\d)", r"[^\d]")
ZONES = (None, datetime.UTC, datetime.timezone(datetime.timedelta(hours=-9, minutes=-30)))


class Kind(NamedTuple):
    annotation: Any
    value: Callable[[], Any]  # an input, which the model may reject


class Generator:
    def __init__(self, seed: int, *, has_hidden: bool) -> None:
        self.random, self.has_hidden, self.models = random.Random(seed), has_hidden, 0

    def one_of(self, annotation: Any, *values: Any) -> Kind:
        return Kind(annotation, lambda: self.random.choice(values))

    def pattern(self) -> Kind:
        r = self.random
        atoms = r.sample(ATOMS, r.randint(1, 3))
        text = r.choice(("^", "^", "", r"\b")) + "".join(atom + r.choice(("", "+", "*", "{1,2}")) for atom in atoms) + r.choice(("$", "$", ""))
        flags = r.choice((0, 0, re.IGNORECASE, re.DOTALL, re.ASCII, re.MULTILINE)) if self.has_hidden else 0
        inline = "" if flags else r.choice(("", "", "(?i)", "(?s)"))
        compiled = flags or (self.has_hidden and r.random() < 0.3)
        pattern = re.compile(inline + text, flags) if compiled else inline + text
        case = r.choice(({}, {}, {"to_upper": True}, {"to_lower": True})) if self.has_hidden else {}
        likely = [[c for c in CHARACTERS if re.fullmatch(inline + atom, c, flags)] for atom in atoms]
        return Kind(Annotated[str, StringConstraints(pattern=pattern, max_length=r.choice((None, 3)), **case)],
                    lambda: "".join(r.choice(some if r.random() < 0.9 else CHARACTERS) for some in likely) + r.choice(("", "", "", "\n")))

    def decimal(self) -> Kind:
        r = self.random
        places = r.choice((None, 0, 2, 8, 18))
        limits: dict[str, Any] = {"decimal_places": places, "max_digits": r.choice((None, (places or 0) + r.randint(1, 12))),
                                  r.choice(("ge", "gt")): r.choice((None, 0, Decimal("-12.5"))), r.choice(("le", "lt")): r.choice((None, Decimal("1000.01")))}
        return Kind(Annotated[Decimal, Field(**limits)], lambda: Decimal(r.choice((0, 1, 100, r.randint(-99999, 99999)))).scaleb(r.randint(-9, 2)))

    def moment(self) -> datetime.datetime:
        r = self.random
        return datetime.datetime(r.choice((1, 999, 2024, 9999)), 2, r.randint(2, 28), r.randint(0, 23), 59, r.choice((0, 59)), r.choice((0, 5, 250000)), r.choice(ZONES))

    def scalar(self) -> Kind:
        r = self.random
        makers: list[Callable[[], Kind]] = [
            self.pattern, self.pattern, self.pattern, self.decimal, self.decimal,
            lambda: Kind(r.choice((datetime.datetime, pydantic.AwareDatetime, pydantic.NaiveDatetime)), self.moment),
            lambda: Kind(datetime.time, lambda: self.moment().timetz()), lambda: Kind(datetime.date, lambda: self.moment().date()),
            lambda: Kind(datetime.timedelta, lambda: datetime.timedelta(days=r.choice((0, -1, 400)), seconds=r.choice((0, 61, 3600, 1.5)))),
            lambda: Kind(Annotated[int, Field(ge=-5, multiple_of=r.choice((None, 3)))], lambda: r.choice((-3, 0, 3, 3 * 10**20))),
            lambda: Kind(Annotated[float, Field(lt=1e30, multiple_of=r.choice((None, 0.1)))], lambda: r.randint(-9, 9) * r.choice((0.1, 1e-12, 1e22))),
            lambda: self.one_of(UUID, UUID(int=0), UUID(int=7, version=4)), lambda: self.one_of(bool, True, False),
            lambda: self.one_of(r.choice((ipaddress.IPv6Address, pydantic.IPvAnyAddress, ipaddress.IPv6Interface)), "::1", "fe80::1%eth0", "::ffff:1.2.3.4"),
            lambda: self.one_of(r.choice((pydantic.AnyUrl, pydantic.HttpUrl)), "https://bücher.example/a|b?q=[1]", "http://a"),
            lambda: self.one_of(Annotated[pydantic.SecretStr, Field(min_length=12)], "a long enough secret"),
            lambda: self.one_of(Annotated[bytes, Field(min_length=4, max_length=5)], b"abcd", "äö".encode()),
            lambda: self.one_of(Annotated[pydantic.Base64Str, Field(max_length=4)], "YWJj", "YQ=="),
            lambda: self.one_of(Literal["a", 1] | None, "a", 1, None), lambda: self.one_of(enum.Enum(self.name(), {"A": "a", "B": 2}), "a", 2)]
        hidden: list[Callable[[], Kind]] = [
            lambda: Kind(Annotated[datetime.datetime, PlainSerializer(lambda value: value.year)], self.moment),
            lambda: self.one_of(Annotated[int, Field(ge=0), PlainSerializer(lambda value: f"#{value}", return_type=str)], 1),
            lambda: self.one_of(Annotated[Decimal, Field(allow_inf_nan=True)], "NaN", "-Infinity", "1E+3")]
        return r.choice(makers + hidden * self.has_hidden)()

    def name(self) -> str:
        self.models += 1
        return f"Part{self.models}"

    def kind(self, depth: int) -> Kind:
        r = self.random
        shape = r.choice(("scalar",) * 5 + ("optional", "list", "tuple", "dict", "union", "model", "tagged") * (depth < 3))
        if shape == "scalar":
            return self.scalar()
        if shape == "model":
            return self.model(depth + 1, 3)
        if shape == "tagged":
            a, b = (self.model(depth + 1, 1, tag) for tag in "ab")
            return Kind(Annotated[Union[a.annotation, b.annotation], Field(discriminator="tag")], lambda: r.choice((a, b)).value())  # noqa: UP007
        # b comes first in a union, because the serializers of some of pydantic's types write any value as a string.
        a, b = self.kind(depth + 1), self.one_of(list[bool], [True])
        key = r.choice((self.pattern(), self.one_of(int, -1, 7), Kind(datetime.datetime, self.moment), self.one_of(Decimal, "1E+3")))
        return {"optional": Kind(Union[a.annotation, None], lambda: r.choice((None, a.value()))),  # noqa: UP007
                "list": Kind(list[a.annotation], lambda: [a.value() for _ in range(r.randint(0, 2))]),  # type: ignore[name-defined]
                "tuple": Kind(tuple[a.annotation, b.annotation], lambda: (a.value(), b.value())),  # type: ignore[name-defined]
                "dict": Kind(dict[key.annotation, a.annotation], lambda: {key.value(): a.value()}),  # type: ignore[name-defined]
                "union": Kind(Union[b.annotation, a.annotation], lambda: r.choice((a, b)).value())}[shape]  # noqa: UP007

    def model(self, depth: int, fields_n: int, tag: str | None = None) -> Kind:
        r = self.random
        kinds = {f"field_{n}": self.kind(depth) for n in range(fields_n)}
        has_aliases = r.random() < 0.3
        optional = {name for name in kinds if depth == 0 or r.random() < 0.2}  # pydantic does not validate their default, None
        fields: dict[str, Any] = {name: (kind.annotation, Field(None if name in optional else ..., alias=name.replace("_", "") if has_aliases else None))
                                  for name, kind in kinds.items()}
        config = ConfigDict(extra=r.choice(("ignore", "forbid")), serialize_by_alias=True, validate_by_name=True)
        if self.has_hidden:
            config |= r.choice((ConfigDict(), ConfigDict(ser_json_bytes="base64"), ConfigDict(ser_json_timedelta="float"), ConfigDict(regex_engine="python-re")))
        model = create_model(self.name(), __config__=config, **fields, **({"tag": (Literal[tag], tag)} if tag else {}))  # type: ignore[arg-type,call-overload,unused-ignore]

        def value() -> dict[str, Any]:
            names = r.sample(sorted(kinds), 1) if depth == 0 else [name for name in kinds if name not in optional or r.random() < 0.5]
            return {name: kinds[name].value() for name in names} | ({"tag": tag} if tag else {})
        return Kind(model, value)


@functools.cache
def generate(name: str) -> Kind:
    seed = int(name.removeprefix("Shown").removeprefix("Hidden"))
    return Generator(seed, has_hidden=name.startswith("Hidden")).model(0, FIELDS)


def __getattr__(name: str) -> Any:
    if not re.fullmatch(r"(Shown|Hidden)\d+", name):
        raise AttributeError(name)
    return generate(name).annotation
