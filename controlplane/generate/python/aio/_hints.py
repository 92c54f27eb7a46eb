"""Reads the annotations and the names of fields of an application's own models."""
from __future__ import annotations

import functools
import types
import typing
from collections.abc import Iterator
from typing import Annotated, Any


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
