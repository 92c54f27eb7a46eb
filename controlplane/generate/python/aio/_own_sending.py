"""Converts an instance of an application's own model to the data that a contract describes.

pydantic writes most values as the contract needs them, and _adapt corrects the others."""
from __future__ import annotations

import math
from collections.abc import Mapping, Sequence
from decimal import Decimal
from typing import Any

from pydantic import BaseModel, RootModel, Secret, SecretBytes, SecretStr

from ._json_format import write_finite
from ._own_places import Field, Place
from ._values import _DIGITS_MAX, Invalid

_SCALARS = frozenset((str, int, bool, type(None)))


def _finite(data: Any, path: str) -> Any:
    """For what a custom serializer has returned."""
    if isinstance(data, float) and not math.isfinite(data):
        raise Invalid("payload.malformed", path, f"JSON has no {data}")
    for part in data.values() if isinstance(data, dict) else data if isinstance(data, list) else ():
        _finite(part, path)
    return data


def _adapt_decimal(value: Decimal, data: str, place: Place, path: str) -> Any:
    if not place.allows_string:
        if not value.is_finite():
            raise Invalid("payload.malformed", path, f"JSON has no {value}")
        return value
    # The pattern in pydantic's schema of a Decimal may reject the exponent of 1E-8, which pydantic writes itself.
    return format(value, "f") if place.has_pattern and value.is_finite() and abs(value.adjusted()) < _DIGITS_MAX else data


def _adapt_model(value: BaseModel, data: dict[str, Any], place: Place, path: str, skips: bool) -> dict[str, Any]:
    kind: Any = type(value)
    found, fields = {}, place.fields(kind)
    for name, written in data.items():
        field = fields.get(name)
        if field is None:
            found[name] = _adapt((value.model_extra or {}).get(name), written, place.member(name), f"{path}/{name}", skips)
        elif not field.is_dropped:
            held = getattr(value, field.attribute, None)
            if not (held is None and written is None and field.drops_none):
                found[field.name] = _adapt(held, written, field.place, f"{path}/{field.name}", skips)
    return found


def _adapt_fields(value: BaseModel, data: dict[str, Any], fields: list[Field]) -> dict[str, Any]:
    """As _adapt_model, in place and for these fields only. Errors lack their path."""
    for attribute, name, _, place, _, drops_none in fields:
        if name in data:
            held = getattr(value, attribute, None)
            if held is None and drops_none and data[name] is None:
                del data[name]
            elif type(held) is Decimal and data[name] == str(held):
                data[name] = _adapt_decimal(held, data[name], place, "")
            else:
                data[name] = _adapt(held, data[name], place, "", True)
    return data


def _adapt(value: Any, data: Any, place: Place, path: str, skips: bool) -> Any:
    """`data` is what pydantic has made of `value`. A custom serializer can have given it any other structure. With
    `skips`, all values have the types of their annotations."""
    kind = type(value)
    if skips and type(data) is dict and (fields := place.unusual_fields(kind)) is not None and not value.__pydantic_extra__:
        return _adapt_fields(value, data, fields)
    if kind in _SCALARS or (kind is float and math.isfinite(value)):
        return data if type(data) in _SCALARS else _finite(data, path)
    if isinstance(value, Decimal) and data == str(value):
        return _adapt_decimal(value, data, place, path)
    if skips and kind is list and type(data) is list and len(value) == len(data) and place.is_uniform:
        inner = place.item(0)
        return [_adapt(part, written, inner, "", True) for part, written in zip(value, data, strict=True)]
    return _adapt_other(value, data, place, path, skips)


def _adapt_other(value: Any, data: Any, place: Place, path: str, skips: bool) -> Any:
    if isinstance(value, RootModel):
        return _adapt(value.root, data, place, path, skips)
    if isinstance(value, float) and not math.isfinite(value) and not isinstance(data, str):
        raise Invalid("payload.malformed", path, f"JSON has no {value}")
    if isinstance(value, (Secret, SecretBytes, SecretStr)) and data and data == "*" * len(str(data)) != value.get_secret_value():
        raise Invalid("payload.malformed", path, "pydantic writes a secret as asterisks; exclude the field, or give it a serializer")
    if isinstance(data, dict) and isinstance(value, BaseModel):
        return _adapt_model(value, data, place, path, skips)
    if isinstance(data, dict):
        members = value if isinstance(value, Mapping) else {name: getattr(value, name, None) for name in data}  # of a dataclass
        held = members.values() if len(members) == len(data) else map(members.get, data)
        return {name: _adapt(members.get(name, part), written, place.member(name), f"{path}/{name}", skips)
                for part, (name, written) in zip(held, data.items(), strict=True)}
    if isinstance(data, list) and isinstance(value, (Sequence, set, frozenset)) and len(value) == len(data):
        return [_adapt(part, written, place.item(index), f"{path}/{index}", skips)
                for index, (part, written) in enumerate(zip(value, data, strict=True))]
    return _finite(data, path)


def to_data_exactly(value: BaseModel, place: Place) -> Any:
    """Returns what pydantic writes, with the contract's choice where there are several forms. Raises Invalid for a
    value that pydantic would replace with another."""
    return _adapt(value, value.model_dump(mode="json", by_alias=True), place, "", False)


def to_data(value: BaseModel, place: Place) -> Any:
    """As to_data_exactly. pydantic raises an error for a value that does not have the type of its annotation."""
    try:
        data = value.model_dump(mode="json", by_alias=True, warnings="error")
        return data if place.is_written_right(type(value))(value) else _adapt(value, data, place, "", True)
    except Exception:  # noqa: BLE001, S110 (the exact converter raises the right one)
        pass
    return to_data_exactly(value, place)


def to_json(value: BaseModel, place: Place) -> bytes:
    try:
        if place.is_written_right(type(value))(value):
            return bytes(value.__pydantic_serializer__.to_json(value, by_alias=True, warnings="error"))
    except Exception:  # noqa: BLE001, S110 (as in to_data)
        pass
    text: bytes = write_finite(to_data(value, place))
    return text
