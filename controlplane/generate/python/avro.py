"""Avro's binary encoding, read into the generated classes and written from them.

A value that is read and written again keeps its union branches, and logical values that Python cannot hold, such as
the year 10000, stay numbers. General-purpose libraries guess branches and raise errors on such values."""
from __future__ import annotations

import contextlib
import dataclasses
import datetime
import functools
import re
import struct
import uuid
from collections.abc import Mapping, Sequence
from decimal import Decimal
from fractions import Fraction
from typing import Any

from ._values import Invalid, _Branch, _instance, _kept, _name

_PRIMITIVES = ("null", "boolean", "int", "long", "float", "double", "bytes", "string")
_PROMOTIONS = {"int": ("long", "float", "double"), "long": ("float", "double"), "float": ("double",),
               "string": ("bytes",), "bytes": ("string",)}
_CARRIERS = {"decimal": ("bytes", "fixed"), "uuid": ("string", "fixed"), "date": ("int",), "time-millis": ("int",),
             "time-micros": ("long",), "timestamp-millis": ("long",), "timestamp-micros": ("long",),
             "local-timestamp-millis": ("long",), "local-timestamp-micros": ("long",)}
_PYTHON_TYPES = {"null": type(None), "boolean": bool, "int": int, "long": int, "float": float, "double": float, "bytes": bytes,
                 "fixed": bytes, "string": str, "enum": str, "array": list, "map": dict}
_UTC_EPOCH = datetime.datetime.fromisoformat("1970-01-01T00:00:00+00:00")
_EPOCH = _UTC_EPOCH.replace(tzinfo=None)
_DAY = datetime.timedelta(days=1)
_UUID = re.compile(r"[0-9a-fA-F]{8}(-[0-9a-fA-F]{4}){3}-[0-9a-fA-F]{12}")


@dataclasses.dataclass(eq=False)
class _Type:
    kind: str
    name: str  # the full name, or else the kind
    schema: dict[str, Any] = dataclasses.field(default_factory=dict)
    parts: list[_Type] = dataclasses.field(default_factory=list)  # of fields or branches; the items
    logical: str = ""
    generated: Any = None  # the class of a record, or of a UUID
    attributes: dict[str, str] = dataclasses.field(default_factory=dict)  # in that class, by the fields' names

    @functools.cached_property
    def unit(self) -> datetime.timedelta:
        return datetime.timedelta(microseconds=1000 if self.logical.endswith("millis") else 1)


def _logical(schema: dict[str, Any], kind: str) -> str:
    """The specification says to ignore a logical type that is not valid."""
    name, precision, scale = schema.get("logicalType"), schema.get("precision"), schema.get("scale", 0)
    if not isinstance(name, str) or kind not in _CARRIERS.get(name, ()):
        return ""
    if name == "decimal" and not (isinstance(precision, int) and isinstance(scale, int) and 0 <= scale <= precision > 0 and
                                  (kind == "bytes" or precision * 3321928 // 1000000 + 2 <= schema["size"] * 8)):
        return ""
    return name


def _parse(schema: Any, space: str, named: dict[str, _Type]) -> _Type:
    if isinstance(schema, list):
        return _Type("union", "union", parts=[_parse(branch, space, named) for branch in schema])
    if isinstance(schema, str):
        known = _Type(schema, schema) if schema in _PRIMITIVES else named.get(f"{space}.{schema}") or named.get(schema)
        if known is None:
            raise ValueError(f"the schema does not define the type {schema}")
        return known
    kind = "record" if schema["type"] == "error" else schema["type"]
    if kind in ("array", "map"):
        return _Type(kind, kind, schema, [_parse(schema["items" if kind == "array" else "values"], space, named)])
    if kind in _PRIMITIVES:
        return _Type(kind, kind, schema, logical=_logical(schema, kind))
    if kind not in ("record", "enum", "fixed"):
        return _parse(kind, space, named)
    name, space = schema["name"], schema["namespace"] if schema.get("namespace") is not None else space
    name = name if "." in name or not space else f"{space}.{name}"
    named[name] = found = _Type(kind, name, schema, logical=_logical(schema, kind))
    if kind == "record":
        found.parts = [_parse(field["type"], name.rpartition(".")[0], named) for field in schema["fields"]]
    return found


class _Fields(dict[str, Any]):
    """A record for which no class was generated."""

    AVRO = ""


class _Uuid(uuid.UUID):
    """Keeps the case of its letters."""

    def __init__(self, text: str) -> None:
        super().__init__(text)
        vars(self)["text"] = text

    def __str__(self) -> str:
        return str(vars(self)["text"])

    def __reduce__(self) -> Any:
        return _Uuid, (str(self),)


# ---- Writing ----

def _wrong(t: _Type, value: Any) -> Invalid:
    return Invalid("payload.invalid", "", f"{value!r} is no {t.logical or t.name}")


def _is_natural(t: _Type, value: Any, union: _Type) -> bool:
    """Is the value of the Python type that the branch is read as?"""
    if t.logical in ("decimal", "date"):
        return isinstance(value, Decimal if t.logical == "decimal" else datetime.date) and not isinstance(value, datetime.datetime)
    if "timestamp" in t.logical:
        return isinstance(value, datetime.datetime) and (value.tzinfo is None) == t.logical.startswith("local")
    if t.logical.startswith("time"):
        return isinstance(value, datetime.time)
    if isinstance(value, uuid.UUID):
        return t.generated is _Uuid
    if isinstance(value, bool) or value is None:
        return t.kind == ("null" if value is None else "boolean")
    if isinstance(value, int):
        return t.kind == "long" or (t.kind == "int" and -2**31 <= value < 2**31)
    if isinstance(value, float):
        return t.kind == "double" or (t.kind == "float" and all(other.kind != "double" for other in union.parts))
    if isinstance(value, str):
        return (t.kind == "string" and (not t.logical or bool(_UUID.fullmatch(value)))) or (
            t.kind == "enum" and value in t.schema["symbols"])
    if isinstance(value, bytes):
        return t.kind == "bytes" or (t.kind == "fixed" and len(value) == t.schema["size"])
    if hasattr(value, "AVRO"):
        return t.kind == "record" and t.name == value.AVRO
    return t.kind == "array" and isinstance(value, list)


def _natural_branch(union: _Type, value: Any) -> int | None:
    return next((i for i, t in enumerate(union.parts) if _is_natural(t, value, union)), None)


def _python_type(t: _Type) -> Any:
    """Returns the type that a branch's usual values have, or None for a record without a class."""
    if t.generated:
        return uuid.UUID if t.generated is _Uuid else t.generated
    if t.logical and t.logical != "uuid":
        return datetime.datetime if "timestamp" in t.logical else {"decimal": Decimal, "date": datetime.date}.get(t.logical, datetime.time)
    return _PYTHON_TYPES.get(t.kind)


def _sole_type(union: _Type, i: int) -> Any:
    """Returns the _python_type of a branch if no other branch takes such values, and otherwise None."""
    kind = _python_type(union.parts[i])
    rivals = (datetime.date, datetime.datetime) if kind is datetime.datetime else (kind,)
    return None if any(_python_type(t) in rivals for t in union.parts if t is not union.parts[i]) else kind


def _write_long(n: int, out: bytearray) -> None:
    n = (n << 1) ^ (n >> 63)
    while n > 0x7F:
        out.append(n & 0x7F | 0x80)
        n >>= 7
    out.append(n)


def _write_sized(data: bytes | bytearray, out: bytearray) -> None:
    _write_long(len(data), out)
    out += data


def _write_union(t: _Type, value: Any, out: bytearray) -> None:
    names, given = [branch.name for branch in t.parts], getattr(value, "_written", None)
    if isinstance(value, tuple) and len(value) == 2 and value[0] in names:
        given, value = value
    chosen = names.index(given) if given in names else _natural_branch(t, value)
    tried = [i for i, name in enumerate(names) if name != "null"] if chosen is None else [chosen]
    if type(value) is dict:  # as a map before it is tried as a record
        tried.sort(key=lambda i: names[i] != "map")
    for i in tried:
        start = len(out)
        try:
            _write_long(i, out)
            _write(t.parts[i], value, out)
        except Invalid:
            del out[start:]
            if len(tried) == 1:
                raise
        else:
            return
    raise Invalid("payload.invalid", "", f"{value!r} is none of {', '.join(names)}")


def _write_at(step: object, t: _Type, value: Any, out: bytearray) -> None:
    try:
        _write(t, value, out)
    except Invalid as error:
        raise Invalid(error.code, "/" + str(step).replace("~", "~0").replace("/", "~1") + error.path, error.why) from None


def _write_record(t: _Type, value: Any, out: bytearray) -> None:
    if dataclasses.is_dataclass(value) and getattr(value, "AVRO", t.name) == t.name:
        value = {_name(f): getattr(value, f.name) for f in dataclasses.fields(value)}
    elif hasattr(value, "_assemble") and getattr(value, "AVRO", t.name) == t.name:
        value = value._contents()
    if not isinstance(value, Mapping):
        raise _wrong(t, value)
    for field, part in zip(t.schema["fields"], t.parts, strict=True):
        lacking = field["name"] not in value and "default" in field
        _write_at(field["name"], part, _default(part, field["default"]) if lacking else value.get(field["name"]), out)


def _write_items(t: _Type, value: Any, out: bytearray) -> None:
    is_map = t.kind == "map"
    if not isinstance(value, Mapping if is_map else Sequence) or isinstance(value, str) or hasattr(value, "AVRO"):
        raise _wrong(t, value)
    items: Any = value
    if items:
        _write_long(len(items), out)
    for step, item in items.items() if is_map else enumerate(items):
        if is_map:
            _write(_Type("string", "string"), step, out)
        _write_at(step, t.parts[0], item, out)
    out.append(0)


def _unscaled(t: _Type, value: Decimal) -> bytes:
    scale, precision = t.schema.get("scale", 0), t.schema["precision"]
    n = Fraction(value) * 10**scale if value.is_finite() and abs(value.adjusted()) <= precision + scale else None
    if n is None or n.denominator != 1 or abs(n) >= 10**precision:
        if not value.is_zero():
            raise Invalid("payload.invalid", "", f"{value} does not fit precision {precision} and scale {scale}")
        n = Fraction()
    size = t.schema["size"] if t.kind == "fixed" else (n.numerator + (n < 0)).bit_length() // 8 + 1
    return int(n).to_bytes(size, "big", signed=True)


def _lowered(t: _Type, value: Any) -> Any:
    """A logical value as its underlying type; a value of that type stays as it is."""
    if t.logical == "decimal":
        return _unscaled(t, value) if isinstance(value, Decimal) else value
    if t.logical == "uuid":
        if isinstance(value, uuid.UUID):
            return value.bytes if t.kind == "fixed" else str(value)
        if t.kind == "string" and isinstance(value, str) and not _UUID.fullmatch(value):
            raise _wrong(t, value)
    elif t.logical == "date":
        value = datetime.date.fromisoformat(value) if isinstance(value, str) else value
        return value.toordinal() - _EPOCH.toordinal() if isinstance(value, datetime.date) else value
    elif "timestamp" in t.logical and isinstance(value, datetime.datetime):
        if t.logical.startswith("local"):
            return (value.replace(tzinfo=None) - _EPOCH) // t.unit
        return ((value if value.tzinfo else value.astimezone()) - _UTC_EPOCH) // t.unit
    elif t.logical.startswith("time-"):
        if isinstance(value, datetime.time):
            return (datetime.datetime.combine(_EPOCH, value, None) - _EPOCH) // t.unit
        if isinstance(value, int) and not 0 <= value < _DAY // t.unit:
            raise _wrong(t, value)
    return value


def _write_scalar(t: _Type, value: Any, out: bytearray) -> None:
    kind, is_number = t.kind, isinstance(value, (int, float)) and not isinstance(value, bool)
    if kind in ("int", "long") and is_number and isinstance(value, int) and (
            value + (value < 0)).bit_length() < (32 if kind == "int" else 64):
        _write_long(value, out)
    elif kind in ("float", "double") and is_number:
        out += struct.pack("<f" if kind == "float" else "<d", value)
    elif kind == "string" and isinstance(value, str):
        _write_sized(value.encode(), out)
    elif kind == "bytes" and isinstance(value, (bytes, bytearray)):
        _write_sized(value, out)
    elif kind == "fixed" and isinstance(value, (bytes, bytearray)) and len(value) == t.schema["size"]:
        out += value
    elif kind == "enum" and value in t.schema["symbols"]:
        _write_long(t.schema["symbols"].index(value), out)
    elif kind == "boolean" and isinstance(value, bool):
        out.append(value)
    elif kind != "null" or value is not None:
        raise _wrong(t, value)


def _write(t: _Type, value: Any, out: bytearray) -> None:
    if t.kind == "union":
        _write_union(t, value, out)
    elif t.kind == "record":
        _write_record(t, value, out)
    elif t.kind in ("array", "map"):
        _write_items(t, value, out)
    else:
        try:
            _write_scalar(t, _lowered(t, value) if t.logical else value, out)
        except Invalid:
            raise
        except (ValueError, OverflowError):
            raise _wrong(t, value) from None


def _default(t: _Type, data: Any) -> Any:
    """A default, as the schema has it in JSON, as a value that can be written."""
    if t.kind == "union":
        for branch in t.parts:
            with contextlib.suppress(Invalid):
                _write(branch, _default(branch, data), bytearray())
                return branch.name, _default(branch, data)
    if t.kind in ("bytes", "fixed") and isinstance(data, str):
        return data.encode("latin-1", "replace")
    if t.kind in ("float", "double") and data in ("NaN", "Infinity", "-Infinity"):
        return float(data)
    if t.kind == "array" and isinstance(data, list):
        return [_default(t.parts[0], item) for item in data]
    if t.kind in ("map", "record") and isinstance(data, dict):
        types = {f["name"]: part for f, part in zip(t.schema.get("fields", ()), t.parts, strict=False)}
        return {name: _default(types.get(name, t.parts[0]), item) for name, item in data.items() if t.parts}
    return data


# ---- Reading ----

def _raised(t: _Type, value: Any) -> Any:
    """The logical value, if Python can hold it."""
    try:
        if t.logical == "decimal":
            sign, digits, _ = Decimal(int.from_bytes(value, "big", signed=True)).as_tuple()
            return Decimal((sign, digits, -t.schema.get("scale", 0)))
        if t.logical == "date":
            return _EPOCH.date() + value * _DAY
        if "timestamp" in t.logical:
            return (_EPOCH if t.logical.startswith("local") else _UTC_EPOCH) + value * t.unit
        if t.logical.startswith("time-") and 0 <= value < _DAY // t.unit:
            return (_EPOCH + value * t.unit).time()
    except OverflowError:
        pass
    return value


def _logical_value(written: _Type, t: _Type, value: Any) -> Any:
    if t.generated and _UUID.fullmatch(value):
        return uuid.UUID(value) if value == value.lower() else _Uuid(value)
    return _raised(written if written.logical else t, value) if t.logical else value


def _in_union(union: _Type, i: int, value: Any) -> Any:
    """Returns a value that is written with this branch again."""
    plain = union.parts[i].kind in ("record", "array", "map") or _natural_branch(union, value) == i
    return value if plain else _kept(value, _Branch(union.parts[i].name))


def _own_fields(t: _Type) -> dict[str, tuple[dict[str, Any], _Type]]:
    """Returns the reader's fields and their types, by the names that a writer can give them."""
    fields = list(zip(t.schema["fields"], t.parts, strict=True))
    return {alias: (f, part) for f, part in fields for alias in f.get("aliases", ())} | {f["name"]: (f, part) for f, part in fields}


def _short(name: str) -> str:
    return name.rpartition(".")[2]


def _own_branch(written: _Type, union: _Type) -> int:
    """The branch of the reader that takes the writer's type: the same, one that it is promoted to, or its like."""
    if written in union.parts:
        return union.parts.index(written)

    def rank(t: _Type) -> int:
        if t.kind != written.kind:
            return 2 if t.kind in _PROMOTIONS.get(written.kind, ()) else 4
        if t.name == written.name:
            return 0
        return 1 if _short(written.name) in map(_short, [t.name, *t.schema.get("aliases", ())]) else 3
    ranks = [rank(t) for t in union.parts]
    best = min(ranks, default=4)
    if best == 4 or (best == 3 and ranks.count(3) > 1):
        raise ValueError(f"a {written.name} cannot be read as this union")
    return ranks.index(best)


class _Reader:
    """Reads what was written with one type as another, by the specification's schema resolution."""

    def __init__(self, data: bytes | bytearray, *, resolvable: bool = False) -> None:
        self._data, self._at, self._resolvable = bytes(data), 0, resolvable

    def _take(self, n: int) -> bytes:
        if not 0 <= n <= len(self._data) - self._at:
            raise ValueError("the value ends too early")
        self._at += n
        return self._data[self._at - n:self._at]

    def _long(self) -> int:
        n = 0
        for shift in range(0, 70, 7):
            byte = self._take(1)[0]
            n |= (byte & 0x7F) << shift
            if byte < 0x80:
                return (n >> 1) ^ -(n & 1)
        raise ValueError("a number is too long")

    def _one_of(self, items: Sequence[Any]) -> Any:
        i = self._long()
        if not 0 <= i < len(items):
            raise ValueError(f"there is no branch or symbol {i}")
        return items[i]

    def _record(self, written: _Type, t: _Type) -> Any:
        wanted, found = _own_fields(t), _Fields()
        for field, part in zip(written.schema["fields"], written.parts, strict=True):
            own, own_part = wanted.get(field["name"], (None, part))
            value = self.read(part, own_part)
            if own:
                found[own["name"]] = value
        for field, part in zip(t.schema["fields"], t.parts, strict=True):
            if field["name"] not in found:
                if "default" not in field:
                    raise ValueError(f"the field {field['name']} was not written and has no default")
                found[field["name"]] = _read_default(part, field)
        found.AVRO = t.name
        return _instance(t.generated, {t.attributes[name]: value for name, value in found.items()}) if t.generated else found

    def _items(self, written: _Type, t: _Type) -> Any:
        items = []
        while count := self._long():
            if count < 0:
                self._long()  # the size of the block
            for _ in range(abs(count)):
                name = self._take(self._long()).decode() if t.kind == "map" else ""
                items.append((name, self.read(written.parts[0], t.parts[0])))
        return dict(items) if t.kind == "map" else [item for _, item in items]

    def _scalar(self, written: _Type, t: _Type) -> Any:
        kind = written.kind
        if kind in ("int", "long"):
            return float(self._long()) if t.kind in ("float", "double") else self._long()
        if kind in ("string", "bytes"):
            data = self._take(self._long())
            return data.decode() if t.kind == "string" else data
        if kind in ("float", "double"):
            return struct.unpack("<f", self._take(4))[0] if kind == "float" else struct.unpack("<d", self._take(8))[0]
        if kind == "enum":
            symbol = self._one_of(written.schema["symbols"])
            if symbol not in t.schema["symbols"] and "default" not in t.schema:
                raise ValueError(f"{t.name} has no symbol {symbol}")
            return symbol if symbol in t.schema["symbols"] else t.schema["default"]
        if kind == "fixed":
            return self._take(written.schema["size"])
        return self._take(1) != b"\0" if kind == "boolean" else None

    def _matches(self, written: _Type, t: _Type, branches: Sequence[_Type]) -> bool:
        """For types with different full names. Namespaces are ignored, unless the writer's union has both types."""
        if t.kind != written.kind:
            return t.kind in _PROMOTIONS.get(written.kind, ())
        if _short(written.name) in map(_short, t.schema.get("aliases", ())):
            return True
        return (self._resolvable or _short(written.name) == _short(t.name)) and all(b.name != t.name for b in branches)

    def read(self, written: _Type, t: _Type, branches: Sequence[_Type] = ()) -> Any:
        """branches: those of the writer's union, if `written` is one of them."""
        if written.kind == "union":
            branches, written = written.parts, self._one_of(written.parts)
        if t.kind == "union":
            i = _own_branch(written, t)
            return _in_union(t, i, self.read(written, t.parts[i], branches))
        if (t.kind != written.kind or t.name != written.name) and not self._matches(written, t, branches):
            raise ValueError(f"a {written.name} cannot be read as {t.name}")
        if t.kind == "record":
            return self._record(written, t)
        if t.kind in ("array", "map"):
            return self._items(written, t)
        return _logical_value(written, t, self._scalar(written, t))


def _read_default(t: _Type, field: dict[str, Any]) -> Any:
    _write(t, _default(t, field["default"]), written := bytearray())
    return _Reader(written).read(t, t)


def _use_uuids(t: _Type) -> None:
    """Does not enter other records."""
    if (t.kind, t.logical) == ("string", "uuid"):
        t.generated = _Uuid
    for part in t.parts:
        if part.kind != "record":
            _use_uuids(part)
