"""The payloads of messages that this package lacks. None of them is an instance of a message's class."""
from __future__ import annotations

import contextlib
import functools
from collections.abc import Sequence
from typing import Any, ClassVar, cast

from pydantic import create_model

from ._messages import Message
from ._models import Model, Object
from ._values import _members, _typed_strictly, _Unfit

CLASSES_CACHED = 1024


class Payload(Object):
    """A JSON object or Avro record of an unknown message. Its members are attributes."""

    _is_unknown: ClassVar[bool] = True
    _like: ClassVar[Any] = Object  # the generated class whose fields a subclass has
    AVRO: ClassVar[str] = ""  # the full name with which an Avro record was written

    def __reduce__(self) -> tuple[Any, ...]:
        return _restore, (self._like, self.AVRO, self.__getstate__())  # pickle cannot find a subclass by its name


@functools.lru_cache(CLASSES_CACHED)
def _class_like(kind: Any, avro_name: str) -> type[Payload]:
    """Returns a class with the fields of a generated one, in which the constants can have any value."""
    constants = Message(kind)._constants
    fields: dict[str, Any] = {member.attribute: (Any if member.name in constants else member.kind, kind.model_fields[member.attribute])
                              for member in _members(kind)}
    found: type[Payload] = create_model("Payload", __base__=Payload, __module__=__name__, **fields)
    found._like, found.AVRO = kind, avro_name
    return found


def _restore(like: Any, avro_name: str, state: dict[str, Any]) -> Payload:
    kind = _class_like(like, avro_name)
    payload = kind.__new__(kind)
    payload.__setstate__(state)
    return payload


def of_model(value: Model) -> Payload:
    state = cast("dict[str, Any]", value.__getstate__()) | {"__pydantic_extra__": value.model_extra or {}}
    return _restore(type(value), getattr(value, "AVRO", ""), state)


def of_json(data: Any, kinds: Sequence[type]) -> Any:
    """An object gets the fields of the most similar class that it fits apart from the constants."""
    if not isinstance(data, dict):
        return data
    for kind in sorted(kinds, key=lambda kind: Message(kind).distance(data)):
        with contextlib.suppress(_Unfit):
            return _typed_strictly(_class_like(kind, ""), data, False)
    return Payload._assemble({}, data)


def of_avro(name: str, fields: dict[str, Any], similar: Any) -> Payload:
    """`similar` is the record as a generated class, or None if it fits none."""
    kind: Any = Object if similar is None else type(similar)
    known = {member.name: member.attribute for member in _members(kind)}
    return _class_like(kind, name)._assemble({attribute: getattr(similar, attribute) for attribute in known.values()},
                                             {field: value for field, value in fields.items() if field not in known})
