"""Writes Avro with one function for each record, array and map. The results are those of _write, but the errors are not."""
from __future__ import annotations

import functools
import struct
from collections.abc import Callable
from typing import Any

from ._avro import _lowered, _python_type, _sole_type, _Type, _write, _write_long
from ._source import Source, is_generated, members_of
from ._values import _members

Writer = Callable[[Any, bytearray], None]

_BRANCHES_MAX = 4  # of a union that is written without a call
_FLOATS = {"float": struct.Struct("<f"), "double": struct.Struct("<d")}
_STRING = _Type("string", "string")


def _encoded(n: int) -> bytes:
    _write_long(n, out := bytearray())
    return bytes(out)


def _source() -> Source:
    return Source("value, out", write_long=_write_long)


def _add_size(source: Source, name: str) -> None:
    source.add(f"if (n := len({name})) < 64: out.append(n << 1)", "else: write_long(n, out)")


def _add_scalar(source: Source, t: _Type, name: str) -> bool:
    """Adds an `if` statement that writes the usual values of the underlying type. Returns False if there are none."""
    if t.kind in ("string", "bytes"):
        with source.block(f"if type({name}) is {'str' if t.kind == 'string' else 'bytes'}:"):
            source.add(f"data = {name}.encode()" if t.kind == "string" else f"data = {name}")
            _add_size(source, "data")
            source.add("out += data")
    elif t.kind in ("int", "long"):
        limit = 2**31 if t.kind == "int" else 2**63
        source.add(f"if type({name}) is int and 0 <= {name} < 64: out.append({name} << 1)",
                   f"elif type({name}) is int and {-limit} <= {name} < {limit}: write_long({name}, out)")
    elif t.kind in _FLOATS:
        source.add(f"if type({name}) is float: out += {source.bind(_FLOATS[t.kind].pack)}({name})")
    elif t.kind == "enum":
        symbols = {symbol: _encoded(i) for i, symbol in enumerate(t.schema["symbols"])}
        source.add(f"if type({name}) is str: out += {source.bind(symbols)}[{name}]")
    elif t.kind == "fixed":
        source.add(f"if type({name}) is bytes and len({name}) == {int(t.schema['size'])}: out += {name}")
    elif t.kind == "boolean":
        source.add(f"if type({name}) is bool: out.append({name})")
    elif t.kind == "null":
        source.add(f"if {name} is None: pass")
    else:
        return False
    return True


class _Branches(dict[type, Writer]):
    """The functions that write a union, by the type of the value."""

    def __init__(self, writers: Writers, union: _Type) -> None:
        super().__init__()
        self._writers, self._union = writers, union

    def __missing__(self, kind: type) -> Writer:
        source = _source()
        for i, branch in enumerate(self._union.parts):
            if kind is _sole_type(self._union, i) or _is_record_class(kind, branch):
                source.add(f"out += {_encoded(i)!r}")
                self._writers._add(source, branch, "value")
                self[kind] = source.build()
                break
        return self.setdefault(kind, functools.partial(_write, self._union))


def _is_record_class(kind: Any, t: _Type) -> bool:
    """A message's class extends that of its record."""
    return t.kind == "record" and is_generated(t.generated) and issubclass(kind, t.generated) and kind.AVRO == t.name


class Writers:
    def __init__(self) -> None:
        self._of_record = functools.cache(self._record_writer)

    def writer(self, t: _Type) -> Writer:
        source = _source()
        self._add(source, t, "value")
        write: Writer = source.build()
        return write

    def _add(self, source: Source, t: _Type, name: str) -> None:
        """Adds statements that write the variable `name`, and may change it."""
        exactly = f"{source.bind(functools.partial(_write, t))}({name}, out)"
        if t.kind == "union":
            self._add_union(source, t, name)
        elif t.kind in ("array", "map") or (t.kind == "record" and is_generated(t.generated)):
            build = self._of_record if t.kind == "record" else self._items_writer
            source.add(f"{source.bind_lazily(functools.partial(build, t))}({name}, out)")
        else:
            if t.logical:
                source.add(f"lowered = {source.bind(functools.partial(_lowered, t))}({name})")
            source.add(f"else: {exactly}" if _add_scalar(source, t, "lowered" if t.logical else name) else exactly)

    def _add_union(self, source: Source, t: _Type, name: str) -> None:
        kinds = {i: kind for i in range(len(t.parts)) if len(t.parts) <= _BRANCHES_MAX and (kind := _sole_type(t, i))}
        for number, (i, kind) in enumerate(kinds.items()):
            with source.block(f"{'elif' if number else 'if'} type({name}) is {source.bind(kind)}:"):
                source.add(f"out += {_encoded(i)!r}")
                self._add(source, t.parts[i], name)
        source.add(f"{'else: ' if kinds else ''}{source.bind(_Branches(self, t))}[type({name})]({name}, out)")

    def _record_writer(self, t: _Type) -> Writer:
        source = _source()
        with source.block(f"if type(value) is not {source.bind(t.generated)} and not {source.bind(_is_record_class)}(type(value), {source.bind(t)}):"):
            source.add(f"return {source.bind(functools.partial(_write, t))}(value, out)")
        held = {member.name: each for member, each in zip(_members(t.generated), members_of(source, t.generated), strict=True)}
        for field, part in zip(t.schema["fields"], t.parts, strict=True):
            source.add(f"part = {held[field['name']]}")
            self._add(source, part, "part")
        write: Writer = source.build()
        return write

    def _items_writer(self, t: _Type) -> Writer:
        source = _source()
        source.add(f"if type(value) is not {source.bind(_python_type(t))}: return {source.bind(functools.partial(_write, t))}(value, out)")
        with source.block("if value:"):
            _add_size(source, "value")
        with source.block("for key, item in value.items():" if t.kind == "map" else "for item in value:"):
            if t.kind == "map":
                self._add(source, _STRING, "key")
            self._add(source, t.parts[0], "item")
        source.add("out.append(0)")
        write: Writer = source.build()
        return write
