"""The base classes of the generated models, and the types and functions that their fields use."""
from __future__ import annotations

import datetime
import functools
from decimal import Decimal
from typing import Annotated, Any, ClassVar, TypeAlias

from pydantic import (
    BaseModel,
    ConfigDict,
    PlainSerializer,
    TypeAdapter,
    ValidationError,
    WithJsonSchema,
)

Time: TypeAlias = datetime.time  # a model can have a field named `time`


def _json_number(value: Decimal) -> Any:
    """Returns an int or a float with exactly this value, or else a string."""
    nearest = float(value)
    if nearest.is_integer() and value == value.to_integral_value():
        return int(value)
    return nearest if Decimal(repr(nearest)) == value else str(value)


# A decimal that JSON has as a number. By itself, pydantic would write a string.
Number: TypeAlias = Annotated[Decimal, PlainSerializer(_json_number, when_used="json"), WithJsonSchema({"type": "number"})]


class Model(BaseModel):  # type: ignore[misc,unused-ignore]
    """Accepts a field under its Python name or its name in the schema, and writes the latter."""

    model_config = ConfigDict(validate_by_name=True, serialize_by_alias=True, protected_namespaces=(),
                              ser_json_inf_nan="constants")


class Object(Model):
    """A JSON object. Members that the schema does not list are kept, and absent ones stay absent."""

    model_config = ConfigDict(extra="allow")


class ObjectWithDefaults(Object):
    """A JSON object whose defaults count as set, so that they are written."""

    __defaults: ClassVar[frozenset[str]] = frozenset()

    @classmethod
    def __pydantic_init_subclass__(cls, **kwargs: Any) -> None:
        super().__pydantic_init_subclass__(**kwargs)
        cls.__defaults = frozenset(name for name, field in cls.model_fields.items() if field.default is not None)

    def model_post_init(self, context: Any, /) -> None:
        self.__pydantic_fields_set__.update(self.__defaults)


class AvroRecord(Model):
    model_config = ConfigDict(extra="forbid")
    AVRO: ClassVar[str]  # the record's full name


def is_none(value: object) -> bool:
    return value is None


@functools.cache
def _adapter(annotation: Any) -> TypeAdapter[Any]:
    return TypeAdapter(annotation)


def json_default(annotation: Any, text: str) -> Any:
    """Returns a new copy of a default. JSON Schema allows defaults that are not valid; those become None."""
    try:
        return _adapter(annotation).validate_json(text, by_name=False)
    except ValidationError:
        return None
