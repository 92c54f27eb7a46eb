"""Avro's binary encoding, for topics that have it."""
from __future__ import annotations

import dataclasses
import io
import json
from typing import Any

import fastavro
from fastavro.validation import ValidationError, validate

from ._writ import Invalid


def _plain(value: Any) -> Any:
    if dataclasses.is_dataclass(value) and not isinstance(value, type):
        found = {f.metadata.get("name", f.name): _plain(getattr(value, f.name)) for f in dataclasses.fields(value)}
        record = getattr(value, "AVRO", None)
        return {"-type": record, **found} if record else found
    if isinstance(value, dict):
        return {name: _plain(item) for name, item in value.items()}
    return [_plain(item) for item in value] if isinstance(value, list) else value


class Codec:
    """One schema."""

    def __init__(self, schema: str) -> None:
        self._schema = fastavro.parse_schema(json.loads(schema))
        self._written: dict[str, Any] = {schema: self._schema}

    def encode(self, value: Any) -> bytes:
        data, out = _plain(value), io.BytesIO()
        try:
            validate(data, self._schema, raise_errors=True)
            fastavro.schemaless_writer(out, self._schema, data)
        except ValidationError as error:
            first = error.errors[0]
            raise Invalid("payload.invalid", _pointer(first.field), f"{first.datum!r} is no {first.schema}") from None
        except (ValueError, TypeError, KeyError, OverflowError, AttributeError) as error:
            raise Invalid("payload.invalid", "", str(error)) from None
        return out.getvalue()

    def decode(self, data: bytes, written: str | None = None) -> Any:
        """written: the schema that the value names, if it is another one."""
        try:
            if written is None:
                return fastavro.schemaless_reader(io.BytesIO(data), self._schema, None)
            if written not in self._written:
                self._written[written] = fastavro.parse_schema(json.loads(written))
            return fastavro.schemaless_reader(io.BytesIO(data), self._written[written], self._schema)
        except (EOFError, IndexError, TypeError, UnicodeDecodeError) as error:
            raise ValueError(str(error)) from None


def _pointer(field: str) -> str:
    """fastavro names fields "namespace.Record.field"."""
    return "/" + field.rsplit(".", 1)[-1] if field else ""
