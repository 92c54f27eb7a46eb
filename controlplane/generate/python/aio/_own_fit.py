"""Tests whether JSON text fits a generated type, without making its models. pydantic can then parse the same text for
an application's own model. The test may fail for text that fits."""
from __future__ import annotations

import datetime
import functools
import operator
import typing
from collections.abc import Collection, Sequence
from decimal import Decimal
from typing import Any, ClassVar, Literal

import msgspec

from ._reading import (
    Reader,
    bare,
    choices_of,
    discriminator,
    float_of,
    reader_of,
    takes_objects,
)
from ._values import _is_class, _members, _Unfit


class _Union:
    """Stands for a union that msgspec cannot decide. Its value is converted after all."""

    read: ClassVar[Reader]

    def __init__(self, data: Any) -> None:
        self.generated = type(type(self).read(data))


class _Exact:
    """Stands for a number whose digits count. msgspec calls float_hook only where it does not know the type."""

    def __init__(self, data: Any) -> None:
        if type(data) not in (int, float):
            raise _Unfit


def _usual_float(text: str) -> Any:
    if type(value := float_of(text)) is not float:
        raise _Unfit
    return value


class Fit:
    """`exact_names` are those of the members in which a float would lose digits that the application's model keeps. The
    test fails if a number with other digits than its float is in one of them, or anywhere where the type names no members."""

    def __init__(self, kind: Any, exact_names: Collection[str] = ()) -> None:
        self._exact_names = exact_names
        self._structs: dict[tuple[Any, ...], Any] = {}
        try:
            self._decode: Reader = msgspec.json.Decoder(self._type(kind, "" not in exact_names), dec_hook=lambda union, data: union(data),
                                                        float_hook=_usual_float).decode
        except (TypeError, ValueError, RecursionError):  # for example, msgspec has no names with quotes
            self._decode = lambda _: None

    def class_of(self, data: bytes) -> Any:
        """Returns the generated class of the value, `object` if it has none, or None if the test fails."""
        try:
            found = self._decode(data)
        except Exception:  # noqa: BLE001 (the exact converter decides)
            return None
        return None if found is None else getattr(found, "generated", object)

    def _type(self, kind: Any, has_floats: bool) -> Any:
        """Returns a type for msgspec that takes nothing that `kind` does not."""
        kind = bare(kind)
        origin, arguments = typing.get_origin(kind), typing.get_args(kind)
        if len(choices_of(kind)) > 1:
            return self._union(kind, has_floats)
        if _is_class(kind):
            return self._struct(kind, has_floats)
        if origin is list:
            return list[self._type(arguments[0], has_floats)]  # type: ignore[misc]
        if origin is dict:
            return dict[str, self._type(arguments[1], has_floats and not self._exact_names)]  # type: ignore[misc]
        if kind in (float, Decimal):
            return float if has_floats else _Exact
        if origin is Literal and not all(type(value) in (str, int) for value in arguments):
            return _converting(kind)
        return kind

    def _union(self, kind: Any, has_floats: bool) -> Any:
        choices = [bare(choice) for choice in choices_of(kind)]
        objects = [choice for choice in choices if takes_objects(choice)]
        name, classes = (discriminator(objects) if len(objects) > 1 else None) or ("", {})
        has_exact = not has_floats and (float in choices or Decimal in choices)  # msgspec allows _Exact in no other union
        if has_exact or not _is_decidable(choices) or (len(objects) > 1 and not classes):
            return _converting(kind)
        tagged = [self._struct(each, has_floats, name, value) for value, each in classes.items()]
        others = [self._type(choice, has_floats) for choice in choices if choice not in classes.values()]
        return functools.reduce(operator.or_, [*tagged, *others])

    def _struct(self, kind: Any, has_floats: bool, tag_name: str = "", tag: str | None = None) -> Any:
        key = kind, has_floats, tag_name, tag
        if key not in self._structs:
            members = {f"member{number}": member for number, member in enumerate(_members(kind)) if tag is None or member.name != tag_name}
            struct = self._structs[key] = msgspec.defstruct(
                kind.__name__, [(own, Any) if member.is_required else (own, Any, None) for own, member in members.items()],
                namespace={"generated": kind}, rename={own: member.name for own, member in members.items()}, kw_only=True, gc=False,
                tag_field=None if tag is None else tag_name, tag=tag, forbid_unknown_fields=bool(self._exact_names))
            # Only now, because a member can have this class as its type.
            struct.__annotations__ = {own: self._type(member.kind, has_floats and member.name not in self._exact_names)
                                      for own, member in members.items()}
        return self._structs[key]


def _is_decidable(choices: Sequence[Any]) -> bool:
    """msgspec needs one type for each of JSON's."""
    literals = [value for kind in choices if typing.get_origin(kind) is Literal for value in typing.get_args(kind)]
    texts = sum(kind in (str, datetime.datetime, datetime.date) for kind in choices)
    is_literal_alone = not texts and not any(kind in (int, float, Decimal) for kind in choices) and all(type(value) is str for value in literals)
    return texts <= 1 and sum(typing.get_origin(kind) is list for kind in choices) <= 1 and (not literals or is_literal_alone)


def _converting(kind: Any) -> type:
    return type("Union", (_Union,), {"read": staticmethod(reader_of(kind))})
