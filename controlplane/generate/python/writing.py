"""Makes JSON's data of generated classes, with the results of _plain and in a tenth of its time."""
from __future__ import annotations

import datetime
import typing
from collections.abc import Callable
from decimal import Decimal
from typing import Any, Literal

from ._reading import FIXED_MAX, FIXED_MIN, bare, choices_of
from ._source import Source, has_extra, is_generated, is_model, members_of
from ._values import _keeping, _Member, _members

Writer = Callable[[Any], Any]

_UNCHANGED: frozenset[type] = frozenset((str, int, bool, type(None)))


def _usual_type(kind: Any) -> Any:
    first = bare(choices_of(bare(kind))[0])
    return type(typing.get_args(first)[0]) if typing.get_origin(first) is Literal else first


class Writers(dict[type, Writer]):
    """The function for each type of value. `exactly` converts all unusual values. These include the floats that
    msgspec would write unlike repr, such as NaN, for which it writes null."""

    def __init__(self, exactly: Writer) -> None:
        super().__init__(dict.fromkeys(_UNCHANGED, lambda value: value))
        self._exactly = exactly
        self.update({float: self._float, Decimal: self._decimal, list: self._list, dict: self._dict,
                     datetime.datetime: self._datetime, datetime.date: datetime.date.isoformat,
                     _keeping(float): self._kept, _keeping(datetime.datetime): self._kept})

    def __missing__(self, kind: type) -> Writer:
        if not is_generated(kind):
            return self._exactly
        found = self[kind] = self._class_writer(kind)
        return found

    def plain(self, value: Any) -> Any:
        return self[type(value)](value)

    def _float(self, value: float) -> Any:
        return value if FIXED_MIN <= abs(value) < FIXED_MAX or not value else self._exactly(value)

    def _decimal(self, value: Decimal) -> Any:
        return value if value.is_finite() else self._exactly(value)

    def _datetime(self, value: datetime.datetime) -> Any:
        return self._exactly(value) if value.tzinfo is None else value.isoformat().replace("+00:00", "Z")

    def _kept(self, value: Any) -> Any:
        return value._written if type(value._written) in (str, int, Decimal) else self._exactly(value)

    def _list(self, value: list[Any]) -> Any:
        return [item if (kind := type(item)) in _UNCHANGED or (kind is float and FIXED_MIN <= abs(item) < FIXED_MAX)
                else self[kind](item) for item in value]

    def _dict(self, value: dict[Any, Any]) -> Any:
        found = {name: item if type(item) in _UNCHANGED else self[type(item)](item) for name, item in value.items() if type(name) is str}
        return found if len(found) == len(value) else self._exactly(value)

    def _class_writer(self, kind: Any) -> Writer:
        source = Source("value", writers=self)
        source.add("found = {}")
        for member, held in zip(_members(kind), members_of(source, kind), strict=True):
            source.add(f"part = {held}")
            _add_member(source, kind, member)
        if _omits_unset(kind) or (not is_model(kind) and has_extra(kind)):
            with source.block(f"if extra := value.{'__pydantic_extra__' if is_model(kind) else 'extra_'}:"):
                source.add("found |= writers[dict]({name: part for name, part in extra.items() if name not in found})")
        source.add("return found")
        write: Writer = source.build()
        return write


def _omits_unset(kind: Any) -> bool:
    return bool(getattr(kind, "_omits_unset", False))


def _add_member(source: Source, kind: Any, member: _Member) -> None:
    """Adds statements that put `part` into `found`, unless the class leaves it out."""
    store, usual = f"found[{member.name!r}] =", _usual_type(member.kind)
    is_given = f"{member.attribute!r} in value.__pydantic_fields_set__"
    is_written, writes_none = "part is not None", "False" if member.omits_none else "True"
    if _omits_unset(kind):
        writes_none = "False" if member.omits_none else is_given
        if not member.is_required and kind._default(member.attribute) is not None:
            is_written += f" and ({is_given} or part != {source.bind(kind._default)}({member.attribute!r}))"
            usual = None
    elif is_model(kind):
        writes_none = "True"
    if usual is float:
        source.add(f"if type(part) is float and {FIXED_MIN} <= part < {FIXED_MAX}: {store} part")
    elif usual in (str, int, bool):
        source.add(f"if type(part) is {usual.__name__}: {store} part")
    source.add(f"{'elif' if usual in (float, str, int, bool) else 'if'} {is_written}: {store} writers[type(part)](part)",
               f"elif part is None and {writes_none}: {store} None")
