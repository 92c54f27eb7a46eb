"""The base of the generated classes. It does not import pydantic, which is optional."""
from __future__ import annotations

import dataclasses
import functools
import sys
from typing import Any


def _schema_names(kind: Any) -> dict[str, str]:
    return {f.name: f.metadata.get("name", f.name) for f in getattr(kind, "__dataclass_fields__", {}).values()}


class _PydanticConfig:
    def __get__(self, _instance: object, kind: Any) -> dict[str, Any]:
        names = _schema_names(kind)
        ambiguous = any(own != name and own in names.values() for own, name in names.items())
        return {"alias_generator": lambda own: names.get(own, own), "populate_by_name": not ambiguous,
                "serialize_by_alias": True}


@functools.cache
def _pydantic_serializer(kind: type) -> Any:
    return sys.modules["pydantic"].TypeAdapter(kind).serializer


class _PydanticSerializer:
    """pydantic looks for it in a value that has no declared type."""

    def __get__(self, instance: object, kind: Any) -> Any:
        if instance is None or "pydantic" not in sys.modules:
            raise AttributeError("__pydantic_serializer__")
        return _pydantic_serializer(kind)


class _Hidden:
    """As the type of an argument, it makes pydantic ignore the input and leave it out of the JSON Schema."""

    @classmethod
    def __get_pydantic_core_schema__(cls, _source: object, _handler: object) -> Any:
        return sys.modules["pydantic_core"].core_schema.no_info_plain_validator_function(lambda _: None)

    @classmethod
    def __get_pydantic_json_schema__(cls, _schema: object, _handler: object) -> Any:
        raise sys.modules["pydantic_core"].PydanticOmit


def hide_from_pydantic(kind: Any, name: str) -> None:
    """For an InitVar. Its annotation cannot have this type, because typing.get_type_hints of Python 3.10 rejects that."""
    kind.__dataclass_fields__[name].type = dataclasses.InitVar(_Hidden)


class Fields:
    """Tells pydantic, and so FastAPI and FastStream, the names that the fields have in the schema."""

    _is_generated = True
    __pydantic_config__ = _PydanticConfig()
    __pydantic_serializer__ = _PydanticSerializer()
