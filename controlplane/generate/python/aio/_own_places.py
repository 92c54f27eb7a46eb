"""Compares an application's own model with a contract, to find the values that pydantic does not write as the contract
needs them."""
from __future__ import annotations

import datetime
import enum
import functools
import keyword
import math
import typing
from collections.abc import Callable, Iterator, Sequence
from decimal import Decimal
from typing import Annotated, Any, Literal, NamedTuple
from uuid import UUID

from pydantic import (
    BaseModel,
    PlainSerializer,
    RootModel,
    SerializeAsAny,
    WrapSerializer,
)

from ._hints import field_names
from ._reading import choices_of
from ._shapes import Schema, Shape
from ._source import Source

# pydantic writes these in one way, whatever the contract says.
_SIMPLE = frozenset((str, int, bool, type(None), datetime.datetime, datetime.date, datetime.time, UUID))
NESTING_MAX = 4  # of the collections in one field; an alias can be recursive
_INLINED_FIELDS_MAX = 4  # of a collection's item that is examined without a call
_COLLECTIONS = (list, set, frozenset, tuple, dict)


class Field(NamedTuple):
    attribute: str
    written: str  # pydantic's name
    name: str  # the contract's
    place: Place
    is_dropped: bool  # a computed field, which the reader computes again
    drops_none: bool


class Place:
    """What the contract allows at one place of a value. Places with the same shapes are one object."""

    def __init__(self, schema: Schema, shapes: list[Shape], places: dict[tuple[int, ...], Place]) -> None:
        self._schema, self._shapes, self._places = schema, shapes, places
        self._listed = {name for shape in shapes for name in shape.get("properties", ())}
        self._prefix_length = max((len(shape.get("prefixItems", ())) for shape in shapes), default=0)
        self._inner: dict[str | int | None, Place] = {}
        self.allows_string, self.allows_null = (not shapes or any(shape.get("type", kind) == kind for shape in shapes)
                                                for kind in ("string", "null"))
        self.has_pattern = any("pattern" in shape for shape in shapes)
        self.is_uniform = not self._listed and not self._prefix_length  # all members or items have one place
        self.fields: Callable[[Any], dict[str, Field]] = functools.cache(self._fields)
        self.unusual_fields: Callable[[Any], list[Field] | None] = functools.cache(self._unusual_fields)
        self.is_written_right: Callable[[Any], Callable[[Any], bool]] = functools.cache(self._is_written_right)

    @classmethod
    def root(cls, schema: Schema) -> Place:
        return cls(schema, schema.shapes(schema.root), {})

    def _place(self, shapes: list[Shape]) -> Place:
        key = tuple(map(id, shapes))
        if key not in self._places:
            self._places[key] = Place(self._schema, shapes, self._places)
        return self._places[key]

    def member(self, name: str) -> Place:
        key = name if name in self._listed else None
        if key not in self._inner:
            self._inner[key] = self._place(self._schema.member(self._shapes, name))
        return self._inner[key]

    def item(self, index: int) -> Place:
        index = min(index, self._prefix_length)
        if index not in self._inner:
            self._inner[index] = self._place(self._schema.item(self._shapes, index))
        return self._inner[index]

    def _fields(self, kind: Any) -> dict[str, Field]:
        found, fields = {}, field_names(kind)
        is_closed = any(shape.get("additionalProperties") is False for shape in self._shapes)
        for written, (attribute, names) in fields.items():
            name = next((each for each in names if each in self._listed and (each == written or each not in fields)), written)
            inner, field = self.member(name), kind.model_fields.get(attribute)
            found[written] = Field(attribute, written, name, inner, field is None and name not in self._listed and is_closed,
                                    field is not None and field.default is None and not inner.allows_null)
        return found

    def _unusual_fields(self, kind: Any) -> list[Field] | None:
        """Returns the fields whose values may need a correction, or None if the object as a whole may."""
        if not issubclass(kind, BaseModel):
            return None
        return _Conditions(Source("")).unusual_fields(kind, self)

    def _is_written_right(self, kind: Any) -> Callable[[Any], bool]:
        source = Source("value", SIMPLE=_SIMPLE, isfinite=math.isfinite)
        conditions, fields = _Conditions(source), self.unusual_fields(kind)
        if fields is not None and kind.model_config.get("extra") == "allow":
            source.add("if value.__pydantic_extra__: return False")
        for field in fields or ():
            source.add(f"if not ({conditions.of_field(kind, field)}): return False")
        source.add(f"return {fields is not None}")
        is_right: Callable[[Any], bool] = source.build()
        return is_right


# ---- Which values pydantic writes right ----

class _Custom:
    """Stands for a type that pydantic can write as anything."""


def _has_serializer(metadata: Sequence[Any]) -> bool:
    """Unknown annotations can bring one too."""
    return any(isinstance(item, (PlainSerializer, WrapSerializer, SerializeAsAny)) or  # type: ignore[misc,unused-ignore]
               (hasattr(item, "__get_pydantic_core_schema__") and not item.__module__.startswith("pydantic.")) for item in metadata)


def _kinds(hint: Any, aliases: tuple[Any, ...] = ()) -> Iterator[Any]:
    """Yields the alternatives, with _Custom for those whose serializer is not pydantic's own."""
    for kind in choices_of(hint):
        if typing.get_origin(kind) is Annotated:
            yield from [_Custom] if _has_serializer(kind.__metadata__) else _kinds(kind.__origin__)
        elif isinstance(kind, typing.NewType):
            yield from _kinds(kind.__supertype__)
        elif type(kind).__name__ == "TypeAliasType":
            yield from [_Custom] if kind in aliases else _kinds(kind.__value__, (*aliases, kind))
        else:
            yield kind


def _is_simple(kind: Any) -> bool:
    return typing.get_origin(kind) is Literal or (isinstance(kind, type) and (kind in _SIMPLE or issubclass(kind, enum.Enum)))


def _is_plain_model(kind: Any) -> bool:
    decorators = kind.__pydantic_decorators__
    return not (issubclass(kind, RootModel) or decorators.model_serializers or kind.model_config.get("json_encoders") or
                kind.model_config.get("polymorphic_serialization") or kind.model_dump is not BaseModel.model_dump)


class _Conditions:
    """Builds expressions that are true only if _adapt would change nothing. An empty one stands for true."""

    def __init__(self, source: Source) -> None:
        self._source = source
        self._unusual: dict[tuple[Any, Place], list[Field] | None] = {}

    def unusual_fields(self, kind: Any, place: Place) -> list[Field] | None:
        fields = place.fields(kind).values()
        if not _is_plain_model(kind) or any(field.is_dropped or field.name != field.written for field in fields):
            return None
        return [field for field in fields if self.of_field(kind, field)]

    def of_field(self, kind: Any, field: Field, holder: str = "value", depth: int = 0) -> str:
        """`holder` is an expression for the model."""
        name = f"{holder}.{field.attribute}" if field.attribute.isidentifier() and not keyword.iskeyword(field.attribute) else (
            f"getattr({holder}, {field.attribute!r})")
        info = kind.model_fields.get(field.attribute)
        serialized = {name for each in kind.__pydantic_decorators__.field_serializers.values() for name in each.info.fields}
        if not serialized.isdisjoint((field.attribute, "*")) or (info and _has_serializer(info.metadata)):
            return "False"
        condition = self._of(info.annotation if info else kind.model_computed_fields[field.attribute].return_type, field.place, name, depth)
        return f"{name} is not None and ({condition or True})" if field.drops_none else condition

    def _of(self, hint: Any, place: Place, name: str, depth: int) -> str:
        kinds = list(_kinds(hint))
        if _Custom in kinds or depth > NESTING_MAX:
            return "False"
        conditions = [(typing.get_origin(kind) or kind, self._of_kind(kind, place, name, depth)) for kind in kinds if not _is_simple(kind)]
        if all(condition == "" for _, condition in conditions):
            return ""
        origins = [origin for origin, _ in conditions]
        known = "".join(f"({condition or True}) if type({name}) is {self._source.bind(origin)} else " for origin, condition in conditions
                        if condition is not None and origins.count(origin) == 1)
        return f"{known}type({name}) in SIMPLE"

    def _of_kind(self, kind: Any, place: Place, name: str, depth: int) -> str | None:
        """For a value of exactly this type. Returns None if there is no condition."""
        origin, arguments = typing.get_origin(kind), typing.get_args(kind)
        if kind is float:
            return f"isfinite({name})"
        if kind is Decimal:
            return None if not place.allows_string else f"'E' not in str({name})" if place.has_pattern else ""
        if origin in _COLLECTIONS and arguments and place.is_uniform and (origin is not tuple or arguments[-1] is ...):
            if origin is dict and arguments[0] is not str:  # pydantic can write two keys as one
                return None
            items = f"{name}.values()" if origin is dict else name
            if arguments[origin is dict] is float:
                return f"isfinite(sum({items}))"
            inner = self._of(arguments[origin is dict], place.member("") if origin is dict else place.item(0), f"item{depth}", depth + 1)
            return inner and f"all([{inner} for item{depth} in {items}])"
        if origin is None and isinstance(kind, type) and issubclass(kind, BaseModel):
            return self._of_model(kind, place, name, depth)
        return None

    def _of_model(self, kind: Any, place: Place, name: str, depth: int) -> str:
        if (kind, place) not in self._unusual:
            self._unusual[kind, place] = None  # while it is examined, in case it is recursive
            self._unusual[kind, place] = None if kind.model_config.get("extra") == "allow" else self.unusual_fields(kind, place)
        fields = self._unusual[kind, place]
        if fields == [] or (fields and len(fields) <= _INLINED_FIELDS_MAX and "." not in name and depth < NESTING_MAX - 1):
            return " and ".join(f"({self.of_field(kind, field, name, depth + 1) or True})" for field in fields)
        return f"{self._source.bind_lazily(functools.partial(place.is_written_right, kind))}({name})"
