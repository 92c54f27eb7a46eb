"""Avro's binary encoding, for topics that have it."""
from __future__ import annotations

import dataclasses
import io
import json
from typing import Any

import fastavro
from fastavro.validation import ValidationError, validate

from ._writ import Invalid

# fastavro's validation takes the path of the field for the namespace of a record that has none, and then knows the
# record by no name. Names are not written, so values are written under a schema in which all have a namespace.
_SPACE = "_no_namespace."
_OWN = ("null", "boolean", "int", "long", "float", "double", "bytes", "string", "record", "error", "enum", "fixed",
        "array", "map")


def _spaced(schema: Any) -> Any:
    """schema: as fastavro has parsed it, with full names."""
    if isinstance(schema, str):
        return schema if schema in _OWN or "." in schema else _SPACE + schema
    if isinstance(schema, list):
        return [_spaced(branch) for branch in schema]
    found = {name: _spaced(v) if name in ("name", "type", "items", "values") else v
             for name, v in schema.items() if not name.startswith("__")}
    if schema["type"] in ("record", "error"):
        found["fields"] = [{**f, "type": _spaced(f["type"])} for f in schema["fields"]]
    return found


class _Fields(dict[Any, Any]):
    """A record that knows its name: branches of a union may have the same fields."""

    def __init__(self, record: str, fields: dict[Any, Any]) -> None:
        super().__init__(fields)
        self.AVRO = record

    def __repr__(self) -> str:
        return repr({name: item for name, item in self.items() if name not in ("-type", None)})


def _named(data: Any) -> Any:
    """What fastavro has read; it gives named branches of unions as (name, value)."""
    if isinstance(data, tuple):
        value = _named(data[1])
        return _Fields(data[0], value) if isinstance(value, dict) else value
    if isinstance(data, dict):
        return {name: _named(item) for name, item in data.items()}
    return [_named(item) for item in data] if isinstance(data, list) else data


def _plain(value: Any) -> Any:
    if dataclasses.is_dataclass(value) and not isinstance(value, type):
        found = {f.metadata.get("name", f.name): _plain(getattr(value, f.name)) for f in dataclasses.fields(value)}
        record = getattr(value, "AVRO", None)
        # With a key that is no text, a map in the same union does not take it.
        return _Fields(record, {"-type": _spaced(record), None: None, **found}) if record else found
    if isinstance(value, dict):
        return {name: _plain(item) for name, item in value.items()}
    return [_plain(item) for item in value] if isinstance(value, list) else value


class Codec:
    """One schema."""

    def __init__(self, schema: str) -> None:
        self._schema = fastavro.parse_schema(json.loads(schema))
        self._writing = fastavro.parse_schema(_spaced(self._schema))
        self._written: dict[str, Any] = {schema: self._schema}

    def encode(self, value: Any) -> bytes:
        data, out = _plain(value), io.BytesIO()
        try:
            validate(data, self._writing, raise_errors=True)
            fastavro.schemaless_writer(out, self._writing, data)
        except ValidationError as error:
            first = error.errors[0]
            why = f"{first.datum!r} is no {first.schema}".replace(_SPACE, "")
            raise Invalid("payload.invalid", _pointer(first.field), why) from None
        except (ValueError, TypeError, KeyError, OverflowError, AttributeError) as error:
            raise Invalid("payload.invalid", "", str(error)) from None
        return out.getvalue()

    def decode(self, data: bytes, written: str | None = None) -> Any:
        """written: the schema that the value names, if it is another one."""
        try:
            if written is None:
                return _named(fastavro.schemaless_reader(io.BytesIO(data), self._schema, None, return_record_name=True))
            if written not in self._written:
                self._written[written] = fastavro.parse_schema(json.loads(written))
            return _named(fastavro.schemaless_reader(io.BytesIO(data), self._written[written], self._schema,
                                                     return_record_name=True))
        except (EOFError, IndexError, TypeError, UnicodeDecodeError) as error:
            raise ValueError(str(error)) from None


def _pointer(field: str) -> str:
    """fastavro names fields "namespace.Record.field"."""
    return "/" + field.rsplit(".", 1)[-1] if field else ""
