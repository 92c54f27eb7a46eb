"""Reads Avro with one function for each record, array and map. The results are those of _Reader."""
from __future__ import annotations

import functools
import struct
from collections.abc import Callable, Sequence
from typing import Any

from ._avro import (
    _in_union,
    _logical_value,
    _own_branch,
    _own_fields,
    _read_default,
    _Reader,
    _sole_type,
    _Type,
)
from ._source import Source, add_instance, is_generated
from ._values import _members

# Takes the data and a position, and returns the value and the next position. If the data ends too early, it either
# raises an exception or returns a position after the end.
Reader = Callable[[bytes, int], tuple[Any, int]]

_BRANCHES_MAX = 4  # of a union that is read without a call
_FLOATS = {"float": struct.Struct("<f"), "double": struct.Struct("<d")}


def _varint(data: bytes, at: int) -> tuple[int, int]:
    n = 0
    for shift in range(0, 70, 7):
        byte = data[at]
        at += 1
        n |= (byte & 0x7F) << shift
        if byte < 0x80:
            return n, at
    raise ValueError("a number is too long")


def _sized(data: bytes, at: int) -> tuple[bytes, int]:
    n, at = _varint(data, at)
    if n & 1:
        raise ValueError("a size is negative")
    return data[at:at + (n >> 1)], at + (n >> 1)


def _add_varint(source: Source) -> None:
    """Leaves the number in `n`, still in its zigzag encoding."""
    source.add("if (n := data[at]) < 128: at += 1", "else: n, at = varint(data, at)")


def _add_sized(source: Source, name: str, is_text: bool) -> None:
    decode = ".decode()" if is_text else ""
    source.add(f"if (n := data[at]) & 129: n, at = sized(data, at); {name} = n{decode}",
               f"else: {name} = data[at + 1:(at := at + 1 + (n >> 1))]{decode}")


def _add_scalar(source: Source, written: _Type, t: _Type, name: str) -> None:
    if t.kind in ("string", "bytes"):
        _add_sized(source, name, t.kind == "string")
    elif t.kind in ("int", "long"):
        _add_varint(source)
        source.add(f"{name} = (n >> 1) ^ -(n & 1)")
    elif t.kind in _FLOATS:
        source.add(f"{name}, = {source.bind(_FLOATS[t.kind].unpack_from)}(data, at)", f"at += {_FLOATS[t.kind].size}")
    elif t.kind == "enum":
        known = set(t.schema["symbols"])
        symbols = {2 * i: symbol if symbol in known else t.schema["default"] for i, symbol in enumerate(written.schema["symbols"])
                   if symbol in known or "default" in t.schema}
        _add_varint(source)
        source.add(f"{name} = {source.bind(symbols)}[n]")
    elif t.kind == "fixed":
        size = int(written.schema["size"])
        source.add(f"{name}, = {source.bind(struct.Struct(f'{size}s').unpack_from)}(data, at)", f"at += {size}")
    else:
        source.add(f"{name} = data[at] != 0; at += 1" if t.kind == "boolean" else f"{name} = None")
    if t.logical or t.generated:
        source.add(f"{name} = {source.bind(functools.partial(_logical_value, written, t))}({name})")


class Readers:
    """`resolvable` is as for _Reader."""

    def __init__(self, resolvable: bool) -> None:
        self._resolvable = resolvable
        self._of_record = functools.cache(self._record_reader)

    def reader(self, written: _Type, t: _Type, branches: Sequence[_Type] = ()) -> Reader:
        """The arguments are those of _Reader.read."""
        source = _source()
        self._add(source, written, t, branches, "value")
        source.add("return value, at")
        read: Reader = source.build()
        return read

    def _exactly(self, written: _Type, t: _Type, branches: Sequence[_Type], data: bytes, at: int) -> tuple[Any, int]:
        reader = _Reader(data, resolvable=self._resolvable)
        reader._at = at
        return reader.read(written, t, branches), reader._at

    def _is_alike(self, written: _Type, t: _Type, branches: Sequence[_Type]) -> bool:
        reader = _Reader(b"", resolvable=self._resolvable)
        return bool(t.kind == written.kind and (t.name == written.name or reader._matches(written, t, branches)))

    def _add(self, source: Source, written: _Type, t: _Type, branches: Sequence[_Type], name: str) -> None:
        """Adds statements that read a value into the variable `name`."""
        exactly = f"{name}, at = {source.bind(functools.partial(self._exactly, written, t, branches))}(data, at)"
        if written.kind == "union":
            self._add_union(source, written, t, name)
        elif t.kind == "union":
            try:
                i = _own_branch(written, t)
            except ValueError:
                source.add(exactly)
            else:
                self._add(source, written, t.parts[i], branches, name)
                _add_branch_name(source, t, i, name)
        elif not self._is_alike(written, t, branches) or (t.kind == "record" and not is_generated(t.generated)):
            source.add(exactly)
        elif t.kind in ("record", "array", "map"):
            build = self._of_record if t.kind == "record" else self._items_reader
            source.add(f"{name}, at = {source.bind_lazily(functools.partial(build, written, t))}(data, at)")
        else:
            _add_scalar(source, written, t, name)

    def _add_union(self, source: Source, written: _Type, t: _Type, name: str) -> None:
        _add_varint(source)
        if not 0 < len(written.parts) <= _BRANCHES_MAX:
            readers = {2 * i: self.reader(branch, t, written.parts) for i, branch in enumerate(written.parts)}
            source.add(f"{name}, at = {source.bind(readers)}[n](data, at)")
            return
        for i, branch in enumerate(written.parts):
            with source.block(f"{'elif' if i else 'if'} n == {2 * i}:"):
                self._add(source, branch, t, written.parts, name)
        source.add("else: raise ValueError")

    def _record_reader(self, written: _Type, t: _Type) -> Reader:
        source, wanted = _source(), _own_fields(t)
        values = {}
        for number, (field, part) in enumerate(zip(written.schema["fields"], written.parts, strict=True)):
            own, own_part = wanted.get(field["name"], (None, part))
            self._add(source, part, own_part, (), f"field{number}")
            if own:
                values[t.attributes[own["name"]]] = f"field{number}"
        for field, part in zip(t.schema["fields"], t.parts, strict=True):
            values.setdefault(t.attributes[field["name"]], f"{source.bind(functools.partial(_read_default, part, field))}()")
        ordered = {member.attribute: values[member.attribute] for member in _members(t.generated)}
        add_instance(source, t.generated, ordered, f"{source.bind(set(values).copy)}()", "None")
        source.add("return made, at")
        read: Reader = source.build()
        return read

    def _items_reader(self, written: _Type, t: _Type) -> Reader:
        source = _source()
        source.add("items = {}" if t.kind == "map" else "items = []")
        with source.block("while True:"):  # each block takes at least a byte
            _add_varint(source)
            source.add("if not n: return items, at", "if n & 1: _, at = varint(data, at)")  # the size of the block
            with source.block("for _ in range((n + 1) >> 1):"):
                if t.kind == "map":
                    _add_sized(source, "key", True)
                self._add(source, written.parts[0], t.parts[0], (), "item")
                source.add("items[key] = item" if t.kind == "map" else "items.append(item)")
        read: Reader = source.build()
        return read


def _source() -> Source:
    return Source("data, at", varint=_varint, sized=_sized)


def _add_branch_name(source: Source, union: _Type, i: int, name: str) -> None:
    """Lets the value remember its branch, unless its type implies that."""
    branch, kind = union.parts[i], _sole_type(union, i)
    if branch.kind in ("null", "boolean", "record", "array", "map"):
        return
    is_implied = f"type({name}) is {source.bind(kind)}" if kind and not (kind is str and branch.logical) else "False"
    if kind is int and branch.kind == "int":
        is_implied += f" and {-2**31} <= {name} < {2**31}"
    source.add(f"if not ({is_implied}): {name} = {source.bind(functools.partial(_in_union, union, i))}({name})")
