"""Gives each branch of an Avro union to the application's class of its name. pydantic would take the first that fits."""
from __future__ import annotations

import dataclasses
import enum
import typing
from collections.abc import Callable, Mapping, Sequence
from typing import Any

from pydantic import BaseModel, RootModel

from ._avro import _natural_branch, _short, _Type
from ._errors import Undecodable
from ._hints import _alternatives, field_names


def branch_named_like(union: _Type, kind: Any) -> _Type | None:
    """Returns the record or enum that has the name of the class, or else of its nearest base that one has."""
    if not isinstance(kind, type) or not (issubclass(kind, (BaseModel, enum.Enum)) or dataclasses.is_dataclass(kind)):
        return None
    branches = [part for part in union.parts if part.kind == ("enum" if issubclass(kind, enum.Enum) else "record")]
    for base in kind.__mro__:
        found = [part for part in branches if part.generated and part.generated.__name__ == base.__name__]
        found = found or [part for part in branches if _short(part.name).replace("_", "").casefold() == base.__name__.casefold()]
        if found:
            return found[0] if len(found) == 1 else None
    return None


def has_named_choice(t: _Type) -> bool:
    """Does not enter records."""
    branches = [part.kind for part in t.parts if part.kind != "null"] if t.kind == "union" else []
    return (len(branches) > 1 and not {"record", "enum"}.isdisjoint(branches)) or (t.kind != "record" and any(map(has_named_choice, t.parts)))


def _branch_of(union: _Type, event: Any) -> _Type | None:
    if named := [part for part in union.parts if part.name == getattr(event, "_written", None)]:
        return named[0]
    index = _natural_branch(union, event)
    return next((part for part in union.parts if part.kind == "map"), None) if index is None else union.parts[index]


def _kinds_in(hints: Sequence[Any]) -> list[Any]:
    found: list[Any] = []
    for kind in (kind for hint in hints for kind in _alternatives(hint)):
        is_root = isinstance(kind, type) and issubclass(kind, RootModel)
        found += _kinds_in([kind.model_fields["root"].annotation]) if is_root else [kind]
    return found


def _field_of(kind: Any, name: str) -> tuple[str, Any] | None:
    """Returns the attribute and the annotation of the field that the schema calls `name`."""
    if isinstance(kind, type) and issubclass(kind, BaseModel):
        fields = typing.cast("Any", kind).model_fields
        return next(((attribute, fields[attribute].annotation) for attribute, names in field_names(kind).values()
                     if name in names and attribute in fields), None)
    if dataclasses.is_dataclass(kind) or typing.is_typeddict(kind):
        try:
            return name, typing.get_type_hints(kind)[name]
        except (KeyError, NameError):
            return None
    return None


@dataclasses.dataclass
class Correction:
    """`validate` converts data to an annotation."""

    validate: Callable[[Any, Any], Any]
    is_needed: bool = False

    def apply(self, t: _Type | None, hints: Sequence[Any], event: Any, data: Any, got: Any) -> Any:
        """`data` is the generated value `event` as plain data, and `got` is what pydantic has made of it. Returns the
        data, with instances of the right classes where pydantic has chosen others."""
        if t is None or not hints or event is None:
            return data
        kinds, got = _kinds_in(hints), got.root if isinstance(got, RootModel) else got
        if t.kind == "union":
            return self._choose(t, kinds, event, data, got)
        if t.kind == "record":
            return self._members(t, kinds, event, data, got)
        if t.kind not in ("array", "map"):
            return data
        items = [part for kind in kinds for part in typing.get_args(kind)[-1 if t.kind == "map" else 0:] if part is not ...]
        values = got.values() if isinstance(got, Mapping) else got if isinstance(got, Sequence) else ()
        places = list(data) if t.kind == "map" else range(len(data))
        found = [self.apply(t.parts[0], items, event[place], data[place], part)
                 for place, part in zip(places, values if len(values) == len(data) else [None] * len(data), strict=True)]
        return dict(zip(places, found, strict=True)) if t.kind == "map" else found

    def _members(self, t: _Type, kinds: list[Any], event: Any, data: Any, got: Any) -> Any:
        found, members = dict(data), event._contents()
        for field, part in zip(t.schema["fields"], t.parts, strict=True):
            name = field["name"]
            if own := [known for kind in ([type(got)] if type(got) in kinds else kinds) if (known := _field_of(kind, name))]:
                held = got.get(name) if isinstance(got, Mapping) else getattr(got, own[0][0], None)
                found[name] = self.apply(part, [hint for _, hint in own], members[name], data[name], held)
        return found

    def _choose(self, union: _Type, kinds: list[Any], event: Any, data: Any, got: Any) -> Any:
        branch = _branch_of(union, event)
        if branch is None or branch.kind not in ("record", "enum") or sum(part.kind != "null" for part in union.parts) == 1:
            return self.apply(branch, kinds, event, data, got)
        named = [kind for kind in kinds if branch_named_like(union, kind) is branch]
        others = [kind for kind in kinds if branch_named_like(union, kind) is None and kind is not type(None)]
        is_right = type(got) in named if named else got is not None and branch_named_like(union, type(got)) is None
        if is_right or not any(branch_named_like(union, kind) for kind in kinds):
            return self.apply(branch, named or others, event, data, got)
        if not named and not others:
            raise Undecodable(f"the handler's model has no class for {branch.name}")
        self.is_needed = True
        return self.validate(typing.Union[tuple(named or others)], self.apply(branch, named or others, event, data, None))  # noqa: UP007
