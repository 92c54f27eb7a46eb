"""JSON values. The cluster validates them against the schema, so the models check only their types."""
from __future__ import annotations

import json
import re
from decimal import Decimal
from typing import Any

from pydantic import TypeAdapter
from pydantic_core import to_json

from ._errors import Rejected, Undecodable
from ._models import Model
from ._topic import Codec, Framing

_TOO_LONG_FOR_FLOAT = re.compile(rb"[0-9.]{17}")


class Json(Codec):
    schema_type = "JSON"

    def __init__(self, annotation: Any, *, framing: Framing = "none", schema: str = "") -> None:
        super().__init__(annotation, framing=framing, schema=schema)
        adapter: TypeAdapter[Any] = TypeAdapter(annotation)
        self._serializer, self._validator = adapter.serializer, adapter.validator

    def event_classes(self) -> list[type]:
        return [kind for kind in self.alternatives if isinstance(kind, type) and issubclass(kind, Model)]

    def encode(self, value: Any) -> bytes:
        try:
            data: bytes = self._serializer.to_json(value, exclude_unset=True, warnings=False)
        except ValueError as error:
            raise Rejected("payload.malformed", str(error), rule="value.format") from error
        return data

    def decode(self, data: bytes) -> Any:
        try:
            return self._validator.validate_json(data, by_name=False)
        except ValueError as error:
            raise Undecodable(str(error)) from error


class DecimalJson(Json):
    """JSON with Decimal fields. pydantic passes numbers through floats, so long ones take a slower path."""

    def encode(self, value: Any) -> bytes:
        data = super().encode(value)
        if not _TOO_LONG_FOR_FLOAT.search(data):
            return data
        return _exact_json(self._serializer.to_python(value, exclude_unset=True, warnings=False))

    def decode(self, data: bytes) -> Any:
        if not _TOO_LONG_FOR_FLOAT.search(data):
            return super().decode(data)
        try:
            return self._validator.validate_python(json.loads(data, parse_float=_exact_number), by_name=False)
        except ValueError as error:
            raise Undecodable(str(error)) from error


def _exact_number(text: str) -> float | Decimal:
    return float(text) if Decimal(repr(float(text))) == Decimal(text) else Decimal(text)


def _exact_json(value: Any) -> bytes:
    if isinstance(value, Decimal):
        return str(value).encode()
    if isinstance(value, dict):
        return b"{%b}" % b",".join(to_json(str(name)) + b":" + _exact_json(item) for name, item in value.items())
    if isinstance(value, (list, tuple)):
        return b"[%b]" % b",".join(map(_exact_json, value))
    return bytes(to_json(value))
