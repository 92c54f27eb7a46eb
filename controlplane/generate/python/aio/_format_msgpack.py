"""MessagePack values. Their schema describes their JSON equivalent, and so do the models."""
from __future__ import annotations

import base64
import json
from typing import Any

import msgpack  # type: ignore[import-untyped,unused-ignore]

from ._errors import Rejected, Undecodable
from ._format_json import Json


class Msgpack(Json):
    schema_type = "MSGPACK"

    def encode(self, value: Any) -> bytes:
        try:
            plain = self._serializer.to_python(value, mode="json", exclude_unset=True, warnings=False)
            return bytes(msgpack.packb(plain))
        except (ValueError, OverflowError) as error:
            raise Rejected("payload.malformed", str(error), rule="value.format") from error

    def decode(self, data: bytes) -> Any:
        try:
            plain = _json_equivalent(msgpack.unpackb(data, strict_map_key=False))
            return self._validator.validate_python(plain, by_name=False)
        except (ValueError, TypeError, OverflowError) as error:
            raise Undecodable(repr(error)) from error


def _json_equivalent(value: Any) -> Any:
    if isinstance(value, dict):
        return {_member_name(name): _json_equivalent(item) for name, item in value.items()}
    if isinstance(value, list):
        return [_json_equivalent(item) for item in value]
    if isinstance(value, bytes):
        return base64.b64encode(value).decode()
    if isinstance(value, msgpack.Timestamp):
        seconds = msgpack.Timestamp(value.seconds).to_datetime().isoformat().removesuffix("+00:00")
        return f"{seconds}.{value.nanoseconds:09}Z" if value.nanoseconds else f"{seconds}Z"
    if isinstance(value, msgpack.ExtType):
        return {"type": value.code, "data": _json_equivalent(value.data)}
    return value


def _member_name(key: Any) -> str:
    plain = _json_equivalent(key)
    return plain if isinstance(plain, str) else json.dumps(plain)
