"""The base classes of the generated models, and the types and functions that their fields use."""
from __future__ import annotations

import datetime
import typing
from collections.abc import Iterator
from decimal import Decimal
from typing import TYPE_CHECKING, Annotated, Any, ClassVar, Self, TypeAlias
from uuid import UUID

from pydantic import (
    BaseModel,
    BeforeValidator,
    ConfigDict,
    PlainSerializer,
    WithJsonSchema,
)

from ._json_format import parse_with_floats
from ._values import _Member, _members, _typed, _Unfit

Time: TypeAlias = datetime.time  # a model can have a field named `time`


def _json_number(value: Decimal) -> Any:
    """Returns an int or a float with exactly this value, or else a string."""
    nearest = float(value)
    if nearest.is_integer() and value == value.to_integral_value():
        return int(value)
    return nearest if Decimal(repr(nearest)) == value else str(value)


# A decimal that JSON has as a number. By itself, pydantic would write a string.
Number: TypeAlias = Annotated[Decimal, PlainSerializer(_json_number, when_used="json"), WithJsonSchema({"type": "number"})]

# A string with the format uuid, for which a UUID can be given. With Any, type checkers allow that and still read a str.
if TYPE_CHECKING:
    Uuid: TypeAlias = str | Any
else:
    Uuid = Annotated[str, BeforeValidator(lambda value: str(value) if isinstance(value, UUID) else value)]

# A field whose default is the only value that it can have. That applies to new instances, and not to records that lack it.
_CONSTANT = object()
_T = typing.TypeVar("_T")
Constant: TypeAlias = Annotated[_T, _CONSTANT]


class Model(BaseModel):  # type: ignore[misc,unused-ignore]
    """Accepts a field under its Python name or its name in the schema, and writes the latter."""

    model_config = ConfigDict(validate_by_name=True, serialize_by_alias=True, protected_namespaces=(),
                              ser_json_inf_nan="constants")
    if TYPE_CHECKING:
        __pydantic_root_model__: ClassVar[typing.Literal[False]]  # keeps generated classes from passing for an OwnModel

    @classmethod
    def _describe(cls) -> Iterator[_Member]:
        cls.model_rebuild()
        for attribute, field in cls.model_fields.items():
            name = attribute if field.serialization_alias is None else field.serialization_alias
            omits_none = field.exclude_if is not None
            is_required = field.is_required() or (_CONSTANT in field.metadata and not omits_none)
            yield _Member(attribute, name, field.annotation, is_required, omits_none)

    @classmethod
    def _default(cls, attribute: str) -> Any:
        field = cls.__pydantic_fields__[attribute]
        return None if _CONSTANT in field.metadata else field.get_default(call_default_factory=True)

    @classmethod
    def _assemble(cls, given: dict[str, Any], extra: dict[str, Any] | None) -> Self:
        """Returns an instance with exactly these values, which pydantic's validation would convert."""
        values = {name: given[name] if name in given else cls._default(name) for name in cls.__pydantic_fields__}
        model = cls.__new__(cls)
        model.__setstate__({"__dict__": values, "__pydantic_fields_set__": set(given),
                            "__pydantic_extra__": extra, "__pydantic_private__": None})
        return model

    @staticmethod
    def _blank_class() -> type:
        return _Blank

    def _contents(self) -> dict[str, Any]:
        """Returns the members to write, by their names in the schema."""
        kind: Any = type(self)
        return {member.name: getattr(self, member.attribute) for member in _members(kind)}


class _Blank(Model):
    """An instance is filled and then given its real class, because pydantic's __setattr__ is slow."""

    if not TYPE_CHECKING:
        __init__, __setattr__, __delattr__ = object.__init__, object.__setattr__, object.__delattr__


class Object(Model):
    """A JSON object. Members that the schema does not list are kept, and absent ones stay absent."""

    model_config = ConfigDict(extra="allow")
    _omits_unset: ClassVar[bool] = True

    def _contents(self) -> dict[str, Any]:
        kind: Any = type(self)
        found: dict[str, Any] = {}
        values, given = vars(self), self.__pydantic_fields_set__
        for attribute, name, _, _, omits_none in _members(kind):
            value = values.get(attribute)
            if value is None:
                if attribute in given and not omits_none:
                    found[name] = None
            elif attribute in given or value != self._default(attribute):  # a default can be changed in place
                found[name] = value
        for name, value in (self.__pydantic_extra__ or {}).items():
            found.setdefault(name, value)
        return found


class ObjectWithDefaults(Object):
    """A JSON object whose defaults count as set in a new instance, so that they are written."""

    _written_defaults: ClassVar[frozenset[str]] = frozenset()

    @classmethod
    def __pydantic_init_subclass__(cls, **kwargs: Any) -> None:
        super().__pydantic_init_subclass__(**kwargs)
        cls._written_defaults = frozenset(name for name, field in cls.model_fields.items()
                                          if field.default is not None and not field.is_required())

    def model_post_init(self, context: Any, /) -> None:
        self.__pydantic_fields_set__.update(self._written_defaults)


class AvroRecord(Model):
    model_config = ConfigDict(extra="forbid")
    AVRO: ClassVar[str]  # the record's full name


def is_none(value: object) -> bool:
    return value is None


def json_default(annotation: Any, text: str) -> Any:
    """Returns a new copy of a default. JSON Schema allows defaults that are not valid; those become None."""
    try:
        return _typed(annotation, parse_with_floats(text.encode()), False)
    except _Unfit:
        return None
