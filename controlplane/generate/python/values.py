"""Converts between JSON's data and the generated classes, so that a value that is read and written again is the same.

These functions define the results, and _reading.py and _writing.py reach them faster. A generated class is a dataclass, or a model that has the methods _describe,
_assemble and _contents."""
from __future__ import annotations

import contextlib
import dataclasses
import datetime
import functools
import json
import re
import types
import typing
from collections.abc import Callable, Mapping, Sequence
from decimal import Decimal
from typing import Annotated, Any, Literal, NamedTuple, Union

_DIGITS_MAX = 4000  # of a number that becomes an int
_SCALARS = frozenset((str, int, float, bool, type(None)))
_dumps = json.JSONEncoder(ensure_ascii=False, allow_nan=False).encode


class Invalid(ValueError):
    """The cluster would refuse it: code, place (a JSON Pointer) and words are those of Writ's own refusals."""

    def __init__(self, code: str, path: str, why: str) -> None:
        super().__init__(f"{code} at {path}: {why}" if path else f"{code}: {why}")
        self.code, self.path, self.why = code, path, why


def _converted(kind: Any, base: Any, value: Any) -> Any:
    return kind(*base.__reduce__(value)[1]) if issubclass(base, (datetime.date, datetime.time)) else kind(value)


@functools.cache
def _keeping(base: type) -> type:
    def reduce(self: Any, _protocol: int) -> Any:
        return _kept, (_converted(base, base, self), self._written)
    return type(base.__name__, (base,), {"_written": None, "__reduce_ex__": reduce})


def _kept(value: Any, written: Any) -> Any:
    """An equal value that remembers how it was written, where its type cannot: the digits of a number, the text of a
    time, the branch of a union. Values that are computed from it do not."""
    base: Any = type(value).__base__ if hasattr(value, "_written") else type(value)
    found = _converted(_keeping(base), base, value)
    found._written = written
    return found


class _Branch(str):
    """The name of a branch of an Avro union, as a value remembers it. It means nothing in another format."""

    __slots__ = ()


@functools.singledispatch
def _as_string(_data: object) -> str | None:
    """Returns the string that stands for a value of a binary format in JSON, if there is one."""
    return None


class _Member(NamedTuple):
    attribute: str
    name: str  # in the schema
    kind: Any
    is_required: bool
    omits_none: bool


def _is_class(kind: Any) -> bool:
    return isinstance(kind, type) and (hasattr(kind, "_assemble") or dataclasses.is_dataclass(kind))


@functools.cache
def _members(kind: Any) -> list[_Member]:
    if hasattr(kind, "_assemble"):
        return list(kind._describe())
    hints = typing.get_type_hints(kind)
    return [_Member(f.name, _name(f), hints[f.name],
                    f.default is dataclasses.MISSING and f.default_factory is dataclasses.MISSING, _omits_none(f))
            for f in dataclasses.fields(kind)]


def _omits_none(field: dataclasses.Field[Any]) -> bool:
    return field.default is None or "writ_constant" in field.metadata


@functools.cache
def _without_constants(kind: Any) -> dict[str, None]:
    """The default of an optional constant applies to new instances, and not to records that lack it."""
    return {f.name: None for f in dataclasses.fields(kind) if "writ_constant" in f.metadata}


def _instance(kind: Any, given: dict[str, Any], extra: dict[str, Any] | None = None) -> Any:
    if hasattr(kind, "_assemble"):
        return kind._assemble(given, extra)
    if absent := _without_constants(kind):
        given = absent | given
    return kind(**given, extra_=extra) if extra and "extra_" in kind.__dataclass_fields__ else kind(**given)


def _fields_of(value: Any) -> dict[str, Any]:
    """The state of a dataclass for pickle, which cannot store the functions that its properties have cached."""
    return {f.name: getattr(value, f.name) for f in dataclasses.fields(value)}


def _name(field: dataclasses.Field[Any]) -> str:
    return str(field.metadata.get("name", field.name))


def _plain(value: Any, binary: tuple[type, ...] = ()) -> Any:
    """Members that are None and may be missing are left out. binary: the types that the format has beyond JSON's."""
    if type(value) in _SCALARS or isinstance(value, binary):
        return value
    if hasattr(value, "_assemble"):
        return _plain(value._contents(), binary)
    if dataclasses.is_dataclass(value) and not isinstance(value, type):
        members = ((f, getattr(value, f.name)) for f in dataclasses.fields(value))
        found = {_name(f): _plain(v, binary) for f, v in members if v is not None or not _omits_none(f)}
        return found | {name: _plain(v, binary) for name, v in getattr(value, "extra_", {}).items() if name not in found}
    written = getattr(value, "_written", None)
    if type(written) in (str, int, Decimal, *binary) and isinstance(value, (float, str, datetime.date)):
        return written
    if isinstance(value, datetime.datetime):
        if value.tzinfo is None:
            raise Invalid("payload.invalid", "", f"{value} has no time zone")
        return value.isoformat().replace("+00:00", "Z")
    if isinstance(value, datetime.date):
        return value.isoformat()
    if isinstance(value, Mapping):
        return {k if binary else str(k): _plain(v, binary) for k, v in value.items()}
    if isinstance(value, (list, tuple)):
        return [_plain(v, binary) for v in value]
    return value


def _text(value: Any, dumps: Callable[[Any], str] = _dumps) -> str:
    """JSON in which decimals keep their digits, as json.dumps cannot write them."""
    if isinstance(value, Decimal) and value.is_finite():
        return str(value)
    if isinstance(value, dict):
        return "{" + ",".join(f"{_dumps(k)}:{_text(v, dumps)}" for k, v in value.items()) + "}"
    if isinstance(value, list):
        return "[" + ",".join(_text(v, dumps) for v in value) + "]"
    try:
        return dumps(value)
    except (TypeError, ValueError) as error:
        raise Invalid("payload.malformed", "", str(error)) from None


class _Unfit(Exception):
    """A value is not of the type that was tried."""


def _classes(kind: Any, found: list[Any]) -> list[Any]:
    """All generated classes that a type leads to."""
    if _is_class(kind) and kind not in found:
        found.append(kind)
        for member in _members(kind):
            _classes(member.kind, found)
    for argument in typing.get_args(kind):
        _classes(argument, found)
    return found


def _typed_class(kind: type, data: Any, lenient: bool) -> Any:
    if not isinstance(data, dict):
        raise _Unfit
    given, extra = {}, dict(data)
    for attribute, name, part, is_required, omits_none in _members(kind):
        if name in data:
            given[attribute] = _typed(part, data[name], lenient)
            if data[name] is not None or not omits_none:
                del extra[name]
        elif is_required:
            raise _Unfit
    return _instance(kind, given, extra)


@functools.cache
def _names(kind: Any) -> frozenset[str]:
    return frozenset(member.name for member in _members(kind)) if _is_class(kind) else frozenset()


def _by_distance(choices: Sequence[Any], data: Any) -> list[Any]:
    """A type that knows all members or is the data's own comes first."""
    def distance(kind: Any) -> int:
        if isinstance(data, dict) and _is_class(kind):
            return len(data.keys() - _names(kind))
        return int((kind is float and isinstance(data, int)) or (kind is int and isinstance(data, (Decimal, float))) or
                   (kind is datetime.datetime and datetime.date in choices))
    return sorted(choices, key=distance)


def _typed_choice(choices: Sequence[Any], data: Any, lenient: bool) -> Any:
    if choices[0] is type(data) or (type(data) is int and choices[:2] == (float, int)):
        return data
    for leniently in (False, True) if lenient else (False,):
        for kind in _by_distance(choices, data):
            with contextlib.suppress(_Unfit):
                return _typed_strictly(kind, data, leniently)
    raise _Unfit


def _typed_time(kind: Any, data: Any) -> Any:
    try:
        text = re.sub(r"\.(\d+)", lambda digits: "." + digits[1][:6].ljust(6, "0"), data).upper()
        value = kind.fromisoformat(text[:-1] + "+00:00" if text[-1] == "Z" else text)
    except (TypeError, ValueError, IndexError):
        raise _Unfit from None
    usual = value.isoformat().replace("+00:00", "Z") == data and getattr(value, "tzinfo", True) is not None
    return value if usual else _kept(value, data)


def _is_integer(data: Any) -> bool:
    if isinstance(data, Decimal):
        return data == data.to_integral_value()
    return (isinstance(data, int) and not isinstance(data, bool)) or (isinstance(data, float) and data.is_integer())


def _typed_number(kind: Any, data: Any) -> Any:
    if isinstance(data, float):
        if kind is float:
            return data
        data = Decimal(str(_plain(data)))
        if not data.is_finite():
            raise _Unfit
    if not isinstance(data, (int, Decimal)) or isinstance(data, bool):
        raise _Unfit
    if kind is float:
        value = float(Decimal(data))
        return value if repr(value) == str(data) else _kept(value, data)
    if kind is int and (not _is_integer(data) or Decimal(data).adjusted() >= _DIGITS_MAX):
        raise _Unfit
    return kind(data)


def _typed_scalar(kind: Any, data: Any) -> Any:
    if kind in (str, datetime.datetime) and (text := _as_string(data)) is not None:
        return _kept(_typed_scalar(kind, text), data)
    if kind in (datetime.datetime, datetime.date):
        return _typed_time(kind, data)
    if kind in (int, float, Decimal):
        return _typed_number(kind, data)
    if kind in (str, bool, bytes, type(None)) and not isinstance(data, kind):
        raise _Unfit
    return data


def _typed_strictly(kind: Any, data: Any, lenient: bool) -> Any:
    if kind is type(data):
        return data
    origin, arguments = typing.get_origin(kind), typing.get_args(kind)
    if origin is Annotated:
        return _typed_strictly(arguments[0], data, lenient)
    if origin in (Union, types.UnionType):
        return _typed_choice(arguments, data, lenient)
    if origin is Literal:
        for literal in arguments:
            if data == literal and isinstance(data, bool) == isinstance(literal, bool):
                return literal
        raise _Unfit
    if origin is list:
        if not isinstance(data, list):
            raise _Unfit
        return [_typed(arguments[0], item, lenient) for item in data]
    if origin is dict:
        if not isinstance(data, dict):
            raise _Unfit
        return {name: _typed(arguments[1], item, lenient) for name, item in data.items()}
    if _is_class(kind):
        return _typed_class(kind, data, lenient)
    return _typed_scalar(kind, data)


def _typed(kind: Any, data: Any, lenient: bool) -> Any:
    """lenient: the data is valid, so a part that its annotation does not describe stays as JSON has it."""
    try:
        return _typed_strictly(kind, data, lenient)
    except _Unfit:
        if lenient:
            return data
        raise
