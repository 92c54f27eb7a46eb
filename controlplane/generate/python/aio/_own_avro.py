"""Converts an instance of an application's own model to a value that Avro's encoder takes."""
from __future__ import annotations

import contextlib
import datetime
import enum
from collections.abc import Mapping, Sequence
from decimal import Decimal
from typing import Any
from uuid import UUID

from pydantic import BaseModel, RootModel

from ._avro import _natural_branch, _Type, _write
from ._hints import field_names
from ._own_branches import branch_named_like
from ._values import Invalid


def to_avro(value: BaseModel, t: _Type, generated_name: str | None) -> Any:
    """`generated_name` is the full name of the record whose class the model stands for. Raises Invalid."""
    data = value.model_dump(by_alias=True)
    named = next((part for part in t.parts if t.kind == "union" and part.name == generated_name), None)
    return (named.name, _fit(named, value, data, "")) if named else _fit(t, value, data, "")


def _member(held: Any, name: str) -> Any:
    if isinstance(held, BaseModel):
        model: Any = type(held)
        return getattr(held, field_names(model).get(name, (name,))[0], None)
    return held.get(name) if isinstance(held, Mapping) else getattr(held, name, None)


def _fit_union(t: _Type, held: Any, data: Any, path: str) -> Any:
    if named := branch_named_like(t, type(held)):
        return named.name, _fit(named, held, data, path)
    if not isinstance(data, (dict, list)) and _natural_branch(t, data) is not None:
        return data
    branches = [part for part in t.parts if part.kind != "null"]
    if len(branches) == 1:
        return branches[0].name, _fit(branches[0], held, data, path)
    fitting = {}
    for branch in branches:
        with contextlib.suppress(Invalid):
            _write(branch, value := _fit(branch, held, data, path), bytearray())
            fitting[branch.name] = value
    if len(fitting) > 1:
        raise Invalid("payload.invalid", path, f"the value can be each of {', '.join(fitting)}; give its class one of these names")
    if not fitting:
        raise Invalid("payload.invalid", path, f"the value is none of {', '.join(part.name for part in t.parts)}")
    return fitting.popitem()


def _fit(t: _Type, held: Any, data: Any, path: str) -> Any:
    """`data` is what pydantic has made of `held`. A custom serializer can have given it any other structure."""
    held = held.root if isinstance(held, RootModel) and not (t.kind == "union" and branch_named_like(t, type(held))) else held
    data = data.value if isinstance(data, enum.Enum) else data
    data = list(data) if isinstance(data, (tuple, set, frozenset)) else data
    if t.kind == "union":
        return _fit_union(t, held, data, path)
    if t.kind == "record" and isinstance(data, dict):
        types = {field["name"]: part for field, part in zip(t.schema["fields"], t.parts, strict=True)}
        if unknown := [name for name in data if name not in types]:
            raise Invalid("payload.invalid", f"{path}/{unknown[0]}", f"{t.name} has no such field; exclude it, or give it an alias")
        return {name: _fit(types[name], _member(held, name), part, f"{path}/{name}") for name, part in data.items()}
    if t.kind == "map" and isinstance(data, dict):
        return {name: _fit(t.parts[0], _member(held, name), part, f"{path}/{name}") for name, part in data.items()}
    if t.kind == "array" and isinstance(data, list):
        items = list(held) if isinstance(held, Sequence) and len(held) == len(data) else data
        return [_fit(t.parts[0], items[index], part, f"{path}/{index}") for index, part in enumerate(data)]
    if isinstance(data, datetime.datetime) and not t.logical.startswith("timestamp" if data.tzinfo else "local-timestamp"):
        raise Invalid("payload.invalid", path, f"a datetime {'with' if data.tzinfo else 'without'} a time zone is no {t.logical or t.name}")
    return str(data) if t.kind == "string" and isinstance(data, (Decimal, UUID)) else data
