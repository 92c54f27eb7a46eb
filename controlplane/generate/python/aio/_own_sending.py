"""Converts an instance of an application's own model to the data that a contract describes."""
from __future__ import annotations

import math
from collections.abc import Mapping, Sequence
from decimal import Decimal
from typing import Any

from pydantic import BaseModel, RootModel, Secret, SecretBytes, SecretStr

from ._hints import field_names
from ._shapes import Schema, Shape
from ._values import _DIGITS_MAX, Invalid


def to_data(value: BaseModel, schema: Schema) -> Any:
    """Returns what pydantic writes, with the contract's choice where there are several forms. Raises Invalid for a
    value that pydantic would replace with another."""
    return _adapt(value, value.model_dump(mode="json", by_alias=True), schema, schema.shapes(schema.root), "")


def _allows(shapes: list[Shape], kind: str) -> bool:
    return not shapes or any(shape.get("type", kind) == kind for shape in shapes)


def _adapt_decimal(value: Decimal, shapes: list[Shape]) -> Any:
    if not _allows(shapes, "string"):
        return value
    is_short = value.is_finite() and abs(value.adjusted()) < _DIGITS_MAX
    # The pattern in pydantic's schema of a Decimal may reject the exponent of 1E-8, which pydantic writes itself.
    return format(value, "f") if is_short and any("pattern" in shape for shape in shapes) else str(value)


def _adapt_model(value: BaseModel, data: dict[str, Any], schema: Schema, shapes: list[Shape], path: str) -> dict[str, Any]:
    kind: Any = type(value)
    found = {}
    fields = field_names(kind)
    listed = {name for shape in shapes for name in shape.get("properties", ())}
    for name, written in data.items():
        if name not in fields:
            found[name] = _adapt((value.model_extra or {}).get(name), written, schema, schema.member(shapes, name), f"{path}/{name}")
            continue
        attribute, names = fields[name]
        name = next((each for each in names if each in listed and (each == name or each not in fields)), name)
        inner, field = schema.member(shapes, name), kind.model_fields.get(attribute)
        if field is None and name not in listed and any(shape.get("additionalProperties") is False for shape in shapes):
            continue  # a computed field, which the reader computes again
        held = getattr(value, attribute, None)
        if not (held is None and written is None and field and field.default is None and not _allows(inner, "null")):
            found[name] = _adapt(held, written, schema, inner, f"{path}/{name}")
    return found


def _adapt(value: Any, data: Any, schema: Schema, shapes: list[Shape], path: str) -> Any:
    """`data` is what pydantic has made of `value`. A custom serializer can have given it any other structure."""
    if type(value) in (str, int, bool) or value is None:
        return data
    if isinstance(value, RootModel):
        return _adapt(value.root, data, schema, shapes, path)
    if isinstance(value, Decimal) and data == str(value):
        return _adapt_decimal(value, shapes)
    if isinstance(value, float) and not math.isfinite(value) and not isinstance(data, str):
        raise Invalid("payload.malformed", path, f"JSON has no {value}")
    if isinstance(value, (Secret, SecretBytes, SecretStr)) and data and data == "*" * len(str(data)) != value.get_secret_value():
        raise Invalid("payload.malformed", path, "pydantic writes a secret as asterisks; exclude the field, or give it a serializer")
    if isinstance(data, dict) and isinstance(value, BaseModel):
        return _adapt_model(value, data, schema, shapes, path)
    if isinstance(data, dict):
        members = value if isinstance(value, Mapping) else {name: getattr(value, name, None) for name in data}  # of a dataclass
        held = members.values() if len(members) == len(data) else map(members.get, data)
        return {name: _adapt(members.get(name, part), written, schema, schema.member(shapes, name), f"{path}/{name}")
                for part, (name, written) in zip(held, data.items(), strict=True)}
    if isinstance(data, list) and isinstance(value, (Sequence, set, frozenset)) and len(value) == len(data):
        return [_adapt(part, written, schema, schema.item(shapes, index), f"{path}/{index}")
                for index, (part, written) in enumerate(zip(value, data, strict=True))]
    return data
