"""Makes generated classes of JSON's data, with the results of _typed_strictly and in a tenth of its time."""
from __future__ import annotations

import datetime
import functools
import math
import re
import types
import typing
from collections.abc import Callable, Mapping, Sequence
from decimal import Decimal
from typing import Annotated, Any, Literal, Union

import msgspec

from ._source import Source, add_instance, is_generated, is_model
from ._values import (
    _by_distance,
    _is_class,
    _keeping,
    _Member,
    _members,
    _typed_strictly,
    _Unfit,
)

Reader = Callable[[Any], Any]

FIXED_MIN, FIXED_MAX = 1e-4, 1e16  # between these, msgspec and repr write a float alike, without an exponent
_DIGITS_EXACT = 15  # a float keeps so many
_NESTING_MAX = 3  # of the containers in one expression
_ABSENT = object()
_KeptFloat: Any = _keeping(float)
_KeptDatetime: Any = _keeping(datetime.datetime)
_write_number = msgspec.json.Encoder().encode
# RFC 3339. A group matches where isoformat would write the time in another way.
_match_moment = re.compile(r"\d{4}-\d\d-\d\dT(?:[01]\d|2[0-3]):\d\d:\d\d(?:\.(?!0{6})\d{6}|(\.\d{1,9}))?"
                           r"(?:Z|([+-]00:00)|[+-]\d\d:[0-5]\d)", re.ASCII).fullmatch


def _exactly(kind: Any, data: Any) -> Any:
    return _typed_strictly(kind, data, False)


def float_of(text: str) -> Any:
    """Returns a number of JSON as a float, which remembers its digits unless repr writes the same."""
    value = float(text)
    if len(text) <= _DIGITS_EXACT and text[-1] != "0" and FIXED_MIN <= abs(value) and "e" not in text and "E" not in text and "." in text:
        return value
    if _write_number(value) == text.encode() if FIXED_MIN <= abs(value) < FIXED_MAX else repr(value) == text:
        return value
    kept = _KeptFloat(value)
    kept._written = Decimal(text)
    return kept


def _read_float(data: Any) -> Any:
    if type(data) is Decimal:
        return float_of(str(data))
    if type(data) is int and abs(data) < FIXED_MAX:
        kept = _KeptFloat(data)
        kept._written = data
        return kept
    return _exactly(float, data)


def _read_decimal(data: Any) -> Any:
    if type(data) is float and FIXED_MIN <= abs(data) < FIXED_MAX:
        return Decimal(_write_number(data).decode())
    if type(data) is _KeptFloat and type(data._written) is Decimal:
        return data._written
    return Decimal(data) if type(data) is int else _exactly(Decimal, data)


def _read_datetime(data: Any) -> Any:
    if type(data) is str and (match := _match_moment(data)):
        try:
            if not match.lastindex:
                return datetime.datetime.fromisoformat(data)
            kept = _KeptDatetime.fromisoformat(data)
        except ValueError:  # also for most times in Python 3.10
            return _exactly(datetime.datetime, data)
        kept._written = data
        return kept
    return _exactly(datetime.datetime, data)


def _read_date(data: Any) -> Any:
    try:
        if type(data) is str and len(data) == len("2000-01-01") and data[4] == data[7] == "-":
            return datetime.date.fromisoformat(data)
    except ValueError:
        pass
    return _exactly(datetime.date, data)


_SCALAR_READERS: dict[Any, Reader] = {float: _read_float, Decimal: _read_decimal, datetime.datetime: _read_datetime,
                                      datetime.date: _read_date}


# ---- Unions ----

def bare(kind: Any) -> Any:
    return typing.get_args(kind)[0] if typing.get_origin(kind) is Annotated else kind


def choices_of(kind: Any) -> tuple[Any, ...]:
    return typing.get_args(kind) if typing.get_origin(kind) in (Union, types.UnionType) else (kind,)


def takes_objects(kind: Any) -> bool:
    return _is_class(kind) or typing.get_origin(kind) is dict


def discriminator(choices: Sequence[Any]) -> tuple[str, dict[str, Any]] | None:
    """Returns a member whose value leaves one of the classes to an object, and the class for each value."""
    classes = [kind for kind in choices if takes_objects(kind)]
    if not classes or not all(map(_is_class, classes)):
        return None
    found: dict[str, list[tuple[Any, Any]]] = {}
    for kind in classes:
        for member in _members(kind):
            kinds = [each for each in choices_of(bare(member.kind)) if each is not type(None)]
            if len(kinds) == 1 and typing.get_origin(kinds[0]) is Literal:
                found.setdefault(member.name, []).extend((value, kind) for value in typing.get_args(kinds[0]))
    for name, pairs in found.items():
        is_unambiguous = len(dict(pairs)) == len(pairs) and all(type(value) is str for value, _ in pairs)
        if is_unambiguous and {kind for _, kind in pairs} == set(classes):
            return name, dict(pairs)
    return None


def _unchanged_types(choices: Sequence[Any]) -> frozenset[type]:
    """Returns the types of scalars that the union has, and that none of its other types would convert."""
    kinds = [bare(kind) for kind in choices]
    has_literal = any(typing.get_origin(kind) is Literal for kind in kinds)
    is_converted = {str: datetime.datetime in kinds or datetime.date in kinds, int: Decimal in kinds,
                    float: Decimal in kinds or has_literal, bool: False, type(None): False}
    found = {kind for kind, converts in is_converted.items() if kind in kinds and (kind is choices[0] or not converts)}
    return frozenset(found | {int} if tuple(choices[:2]) == (float, int) else found)


def _union_reader(choices: Sequence[Any]) -> Reader:
    """For the values that are not of the _unchanged_types."""
    readers = {id(kind): reader_of(kind) for kind in choices}
    name, classes = discriminator(choices) or ("", {})
    by_value = {value: readers[id(kind)] for value, kind in classes.items()}
    for_objects = [kind for kind in choices if takes_objects(kind)]
    by_type: dict[type, list[Any]] = {}  # apart from objects, the order depends only on the type of the data

    def read(data: Any) -> Any:
        if type(data) is dict:
            if type(value := data.get(name)) is str and value in by_value:
                return by_value[value](data)
            kinds = _by_distance(for_objects, data)
        elif (kinds := by_type.get(type(data), [])) == []:
            kinds = by_type[type(data)] = [kind for kind in _by_distance(choices, data) if not takes_objects(kind)]
        for kind in kinds:
            try:
                return readers[id(kind)](data)
            except _Unfit:
                continue
        raise _Unfit
    return read


# ---- The functions ----

def _expression(source: Source, kind: Any, name: str, depth: int = 0) -> str:
    """Returns an expression that converts the variable `name`."""
    kind = bare(kind)
    origin, arguments, choices = typing.get_origin(kind), typing.get_args(kind), choices_of(kind)
    if kind is Any:
        return name
    if is_generated(kind):
        return f"{source.bind_lazily(functools.partial(_class_reader, kind))}({name})"
    if len(choices) == 2 and choices[1] is type(None):
        return f"(None if {name} is None else {_expression(source, choices[0], name, depth)})"
    if len(choices) > 1:
        read = source.bind_lazily(functools.partial(_union_reader, choices))
        return f"({name} if type({name}) in {source.bind(_unchanged_types(choices))} else {read}({name}))"
    if origin in (list, dict) and depth == _NESTING_MAX:
        return f"{source.bind_lazily(functools.partial(reader_of, kind))}({name})"
    otherwise = f"{source.bind(_SCALAR_READERS.get(kind) or functools.partial(_exactly, kind))}({name})"
    if origin in (list, dict):
        item = _expression(source, arguments[-1], f"item{depth}", depth + 1)
        converted = f"[{item} for item{depth} in {name}]" if origin is list else f"{{key: {item} for key, item{depth} in {name}.items()}}"
        return f"({converted} if type({name}) is {origin.__name__} else {otherwise})"
    if origin is Literal:
        values = frozenset(value for value in arguments if type(value) is type(arguments[0]))
        return f"({name} if type({name}) is {source.bind(type(arguments[0]))} and {name} in {source.bind(values)} else {otherwise})"
    return f"({name} if type({name}) is {source.bind(kind)} else {otherwise})"


def _other_members(names: frozenset[str], omitted: frozenset[str], data: Mapping[Any, Any]) -> dict[Any, Any]:
    return {name: part for name, part in data.items() if name not in names or (part is None and name in omitted)}


def _with_decimals(data: Any) -> Any:
    """The unknown members of a dataclass have Decimals, however the text was parsed."""
    if isinstance(data, dict):
        return {name: _with_decimals(part) for name, part in data.items()}
    if isinstance(data, list):
        return [_with_decimals(part) for part in data]
    return _read_decimal(data) if isinstance(data, float) and (type(data) is _KeptFloat or math.isfinite(data)) else data


def _add_optional(source: Source, kind: Any, member: _Member, name: str) -> None:
    with source.block(f"if ({name} := data.get({member.name!r}, ABSENT)) is ABSENT:"):
        has_default = is_model(kind) and kind._default(member.attribute) is not None
        source.add(f"{name} = {source.bind(kind._default)}({member.attribute!r})" if has_default else f"{name} = None")
    with source.block("else:"):
        source.add(f"taken += {name} is not None" if member.omits_none else "taken += 1",
                   f"{name} = {_expression(source, member.kind, name)}")
        if is_model(kind):
            source.add(f"given.add({member.attribute!r})")


@functools.cache
def _class_reader(kind: Any) -> Reader:
    members = _members(kind)
    if not is_model(kind) and not all(member.is_required or member.omits_none for member in members):
        return functools.partial(_exactly, kind)
    source = Source("data", ABSENT=_ABSENT, Unfit=_Unfit)
    names = {member: f"member{number}" for number, member in enumerate(members)}
    required = [member for member in members if member.is_required]
    source.add(f"if type(data) is not dict: return {source.bind(functools.partial(_exactly, kind))}(data)")
    with source.block("try:"):
        source.add(*(f"{names[member]} = data[{member.name!r}]" for member in required), f"taken = {len(required)}")
    source.add("except KeyError: raise Unfit from None")
    if is_model(kind):
        source.add(f"given = {source.bind({member.attribute for member in required}.copy)}()")
    for member, name in names.items():
        if member.is_required:
            source.add(f"{name} = {_expression(source, member.kind, name)}")
        else:
            _add_optional(source, kind, member, name)
    others = functools.partial(_other_members, frozenset(member.name for member in members),
                               frozenset(member.name for member in members if member.omits_none))
    extra = f"{source.bind(others)}(data)" if is_model(kind) else f"{source.bind(_with_decimals)}({source.bind(others)}(data))"
    add_instance(source, kind, {member.attribute: name for member, name in names.items()}, "given", f"{{}} if len(data) == taken else {extra}")
    source.add("return made")
    read: Reader = source.build()
    return read


def reader_of(kind: Any) -> Reader:
    """Returns a function that converts data to this type, or raises _Unfit. It does not change the data."""
    if is_generated(kind):
        return _class_reader(kind)
    source = Source("data")
    source.add(f"return {_expression(source, kind, 'data')}")
    read: Reader = source.build()
    return read
