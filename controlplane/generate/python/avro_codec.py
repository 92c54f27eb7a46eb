"""The format Avro, for both kinds of package. A value that the fast functions fail on is repeated with the exact ones,
whose errors say where the fault is."""
from __future__ import annotations

import functools
import json
from collections.abc import Sequence
from typing import Any

from ._avro import _parse, _read_default, _Reader, _Type, _use_uuids, _write
from ._avro_reading import Reader, Readers
from ._avro_writing import Writer, Writers
from ._values import _members


class Codec:
    """One schema. classes: those that were generated for its records. uuids: whether they have UUID in place of str.
    resolvable: whether the contract lets writers give the types their own names."""

    def __init__(self, schema: str, classes: Sequence[Any], *, uuids: bool = False, resolvable: bool = False) -> None:
        named: dict[str, _Type] = {}
        self._type = _parse(json.loads(schema), "", named)
        self._schema, self._written = schema, {schema: self._type}
        self._readers: dict[str, Reader] = {}  # by the writer's schema
        self._named, self._resolvable = named, resolvable
        for t in (self._type, *named.values()) if uuids else ():
            _use_uuids(t)
        for generated in classes:
            if generated.AVRO in named:
                named[generated.AVRO].generated = generated
                named[generated.AVRO].attributes = {member.name: member.attribute for member in _members(generated)}

    @functools.cached_property
    def _writer(self) -> Writer:
        return Writers().writer(self._type)

    def default(self, record: str, name: str) -> Any:
        t = self._named[record]
        return next(_read_default(part, f) for f, part in zip(t.schema["fields"], t.parts, strict=True) if f["name"] == name)

    def encode(self, value: Any) -> bytes:
        try:
            self._writer(value, out := bytearray())
            return bytes(out)
        except Exception:  # noqa: BLE001, S110
            pass
        _write(self._type, value, out := bytearray())
        return bytes(out)

    def decode(self, data: bytes, written: str | None = None) -> Any:
        """written: the schema that the value names, if it is another one."""
        written = self._schema if written is None else written
        if written not in self._written:
            self._written[written] = _parse(json.loads(written), "", {})
        try:
            if written not in self._readers:
                self._readers[written] = Readers(self._resolvable).reader(self._written[written], self._type)
            value, end = self._readers[written](data if type(data) is bytes else bytes(data), 0)
            if end <= len(data):
                return value
        except Exception:  # noqa: BLE001, S110
            pass
        return _Reader(data, resolvable=self._resolvable).read(self._written[written], self._type)

    def decode_unknown(self, data: bytes, written: str) -> tuple[str, dict[str, Any], Any] | None:
        """For a value that decode has rejected. If it is a record with an unknown name, returns that name, its fields,
        and the value as this schema's only record, or None in its place if the fields do not allow that."""
        reader, t = _Reader(data, resolvable=self._resolvable), self._written[written]
        branches = t.parts if t.kind == "union" else []
        t = reader._one_of(branches) if branches else t
        records = [own for own in (self._type.parts if self._type.kind == "union" else [self._type]) if own.kind == "record"]
        if t.kind != "record" or not records or any(own.name == t.name or reader._matches(t, own, branches) for own in records):
            return None
        rest = data[reader._at:]
        fields = reader.read(t, t)
        try:
            return t.name, fields, _Reader(rest, resolvable=True)._record(t, records[0]) if len(records) == 1 else None
        except ValueError:
            return t.name, fields, None
