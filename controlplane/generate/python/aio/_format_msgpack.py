"""MessagePack values. Their schema describes their JSON equivalent, and so do the models."""
from __future__ import annotations

import base64
import json
from decimal import Decimal
from typing import Any

import msgpack  # type: ignore[import-untyped,unused-ignore]
from pydantic_core import to_jsonable_python

from ._format_json import Json, _exact
from ._own_sending import to_data
from ._values import _as_string, _plain
from ._writing import Writers

_BINARY = (bytes, msgpack.Timestamp, msgpack.ExtType)
_writers = Writers(lambda value: _plain(value, _BINARY))


def _convert(value: object) -> Any:
    if not isinstance(value, Decimal):
        return to_jsonable_python(value)
    if value.as_tuple().exponent == 0:
        return int(value)
    if Decimal(repr(float(value))) != value:
        raise ValueError(f"MessagePack has no number that equals {value}")
    return float(value)


@_as_string.register(bytes)  # type: ignore[untyped-decorator,unused-ignore]
@_as_string.register(msgpack.Timestamp)  # type: ignore[untyped-decorator,unused-ignore]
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


class Msgpack(Json):
    schema_type = "MSGPACK"

    @staticmethod
    def _parse(data: bytes) -> Any:
        return msgpack.unpackb(data, strict_map_key=False)

    @staticmethod
    def _serialize(value: Any) -> bytes:
        try:
            plain = _writers.plain(value)
        except (AttributeError, KeyError):  # the instance lacks a member
            plain = _plain(value, _BINARY)
        return bytes(msgpack.packb(plain, default=_convert))

    @staticmethod
    def _as_json(value: Any) -> Any:
        return _exact(_json_equivalent(value))

    def _serialize_own(self, value: Any) -> bytes:
        return bytes(msgpack.packb(to_data(value, self._place), default=_convert))
