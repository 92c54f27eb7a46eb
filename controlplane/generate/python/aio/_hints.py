"""Reads the annotations and the names of fields of an application's own models."""
from __future__ import annotations

import functools
import types
import typing
from collections.abc import Iterator
from typing import Annotated, Any

from pydantic import BaseModel

from ._models import Model


@functools.cache
def field_names(kind: Any) -> dict[str, tuple[str, list[str]]]:
    """Returns the attribute and all names of each field, by the name under which the model writes it."""
    found = {}
    for attribute, field in kind.model_fields.items():
        read = getattr(field.validation_alias, "choices", [field.validation_alias])
        names = [name for name in (field.serialization_alias, *read, attribute) if isinstance(name, str)]
        found[field.serialization_alias or attribute] = attribute, names
    for attribute, computed in kind.model_computed_fields.items():
        found[computed.alias or attribute] = attribute, [computed.alias or attribute]
    return found


def _alternatives(hint: Any) -> Iterator[Any]:
    origin = typing.get_origin(hint)
    if origin in (typing.Union, types.UnionType, Annotated):
        for part in typing.get_args(hint)[:1 if origin is Annotated else None]:
            yield from _alternatives(part)
    elif type(hint).__name__ == "TypeAliasType":
        yield from _alternatives(hint.__value__)
    else:
        yield hint


def is_own(kind: Any) -> bool:
    bases = kind.__mro__ if isinstance(kind, type) else ()  # issubclass is slow for pydantic's classes
    return BaseModel in bases and kind is not BaseModel and Model not in bases


def _models_in(hint: Any, found: list[Any]) -> list[Any]:
    for kind in _alternatives(hint):
        if is_own(kind) and kind not in found:
            found.append(kind)
            for field in kind.model_fields.values():
                _models_in(field.annotation, found)
        for argument in typing.get_args(kind):
            _models_in(argument, found)
    return found
