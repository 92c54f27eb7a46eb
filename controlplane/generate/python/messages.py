"""Finds the class of a record among the messages of its topic, and the headers of a class. Both kinds of package have
this file."""
from __future__ import annotations

import collections
import contextlib
import copy
import dataclasses
import functools
import itertools
import typing
from collections.abc import Callable, Mapping, Sequence
from typing import Any, Literal

from ._reading import Reader, choices_of, reader_of
from ._values import (
    Invalid,
    _fields_of,
    _is_class,
    _members,
    _names,
    _plain,
    _typed,
    _Unfit,
)

Header = tuple[str, bytes | None]
_Rank = tuple[int, ...]


@dataclasses.dataclass(frozen=True, eq=False)
class Message:
    """`kind` extends `base` if other messages have the same payload, or if that is a built-in type. `selector` is a
    discriminator's name, followed by the values that select this message."""

    kind: Any
    base: Any = None
    schema: str = "#"
    headers: Mapping[str, str] = dataclasses.field(default_factory=dict)
    selector: tuple[str, ...] = ()

    @functools.cached_property
    def _headers(self) -> dict[str, bytes]:
        return {name: value.encode() for name, value in self.headers.items()}

    @functools.cached_property
    def _names(self) -> frozenset[str]:
        return frozenset(_names(self.kind))

    @functools.cached_property
    def _reader(self) -> Reader:
        return reader_of(self.base or self.kind)

    @functools.cached_property
    def _constants(self) -> dict[str, Any]:
        found = {}
        for member in _members(self.kind) if _is_class(self.kind) else ():
            kinds = [kind for kind in choices_of(member.kind) if kind is not type(None)]
            if len(kinds) == 1 and typing.get_origin(kinds[0]) is Literal and len(typing.get_args(kinds[0])) == 1:
                found[member.name] = typing.get_args(kinds[0])[0]
        return found

    def __getstate__(self) -> dict[str, Any]:
        return dict(_fields_of(self))

    def rank(self, data: Mapping[str, Any], headers: Mapping[str, bytes | None]) -> _Rank | None:
        """None if a constant has another value. Constants that are present count for it, and absent ones against it."""
        members = 0
        for name, value in self._constants.items() if data else ():
            if (given := data.get(name)) is not None:
                if given != value:
                    return None
                members += 1
        present = [name for name in self._headers if name in headers]
        if any(headers[name] != self._headers[name] for name in present):
            return None
        is_selected = bool(self.selector) and data.get(self.selector[0]) in self.selector[1:]
        return len(present), is_selected, members, len(present) - len(self._headers), members - len(self._constants)

    def distance(self, data: Any) -> int:
        return len(data.keys() - self._names) if isinstance(data, dict) else 0

    def class_for(self, rank: _Rank) -> Any:
        """A record has only the base's class if all the headers that would identify the message are absent."""
        return self.kind if self.base is None or rank[0] or not self.headers else self.base

    def own(self, value: Any, rank: _Rank) -> Any:
        """Returns a value of the base as this message."""
        if self.base is None:
            return value
        if not _is_class(self.base):
            return self.kind(value) if type(value) is self.kind.__base__ else value
        if isinstance(value, self.base):
            object.__setattr__(value, "__class__", self.class_for(rank))
        return value


def _compare_as_base(kind: Any, base: Any) -> None:
    """A program that knows only the base class finds its values equal, as it did before the subclass existed."""
    def is_equal(self: Any, other: Any) -> Any:
        if type(other) is base:
            self = copy.copy(self)
            object.__setattr__(self, "__class__", base)
        return base.__eq__(self, other)
    kind.__eq__ = is_equal


def _reject_contradiction(messages: Sequence[Message], headers: Sequence[Header]) -> None:
    """For a record that is none of these messages: raises Invalid if its payload alone could select a class that its
    headers exclude."""
    for name, value in dict(headers).items():
        if any(message._headers.get(name, value) != value for message in messages):
            raise Invalid("payload.invalid", "", f"no message of this package has both this payload and this value of the header {name}")


class Messages:
    def __init__(self, *messages: Message) -> None:
        self._all: list[Message] = []
        for message in messages:
            kinds = choices_of(message.kind)
            self._all += [dataclasses.replace(message, kind=kind) for kind in kinds] if all(map(_is_class, kinds)) else [message]
            if _is_class(message.base):
                _compare_as_base(message.kind, message.base)
        self._by_class = {m.kind: m for m in reversed(self._all) if m.base is not None or _is_class(m.kind) or hasattr(m.kind, "DESCRIPTOR")}
        self._has_headers = any(message.headers for message in self._all)

    def classes(self) -> list[type]:
        return list(self._by_class)

    def add_headers(self, value: object, headers: list[Header]) -> None:
        """The constants replace other values, which may have been copied from the record of another message."""
        if not self._has_headers or value is None or hasattr(type(value), "_is_unknown"):
            return
        only = self._all[0] if len(self._all) == 1 else None
        message = next((self._by_class[kind] for kind in type(value).__mro__ if kind in self._by_class), only)
        # An application's own model stands for the generated class of its name.
        message = message or next((m for own in type(value).__mro__ for kind, m in self._by_class.items()
                                   if kind.__name__ == own.__name__), None)
        if not message and hasattr(value, "model_dump") and not _is_class(type(value)):
            message = self._message_of_model(value, headers)
        if message:
            headers[:] = [*(header for header in headers if header[0] not in message.headers), *message._headers.items()]

    def _message_of_model(self, model: Any, headers: Sequence[Header]) -> Message | None:
        """For a model with another name: returns the message that its constants and the given headers select."""
        ranked = self._ranked(self._all, model.model_dump(by_alias=True), headers)
        best = [message for rank, message in ranked if rank[:3] == ranked[0][0][:3]]
        if any(message.headers != best[0].headers for message in best):
            names = ", ".join(getattr(message.kind, "__name__", str(message.kind)) for message in best)
            raise TypeError(f"{type(model).__name__} can be each of {names}; give it one of these names, or pass the "
                            "headers that identify the message")
        return best[0] if best else None

    @functools.cached_property
    def _index(self) -> tuple[str, dict[Any, list[Message]]]:
        """The most common constant member, and for each of its values the messages that allow it."""
        counts = collections.Counter(name for message in self._all for name in message._constants)
        name = max(counts, key=counts.__getitem__, default="")
        values = {message._constants[name] for message in self._all if name in message._constants}
        return name, {value: [m for m in self._all if m._constants.get(name, value) == value] for value in values}

    def _candidates(self, data: Any) -> list[Message]:
        name, by_value = self._index
        value = data.get(name) if isinstance(data, dict) else None
        return by_value.get(value, self._all) if isinstance(value, (str, int)) else self._all

    def _ranked(self, messages: Sequence[Message], data: Any, headers: Sequence[Header]) -> list[tuple[_Rank, Message]]:
        members, given = data if isinstance(data, dict) else {}, dict(headers)
        ranked = [(rank, message) for message in messages if (rank := message.rank(members, given)) is not None]
        return ranked if len(ranked) < 2 else sorted(ranked, key=lambda pair: pair[0], reverse=True)

    def best(self, data: Any, headers: Sequence[Header]) -> tuple[_Rank, Message] | None:
        """Returns the message that the constants prefer to all others. A record that fits its type is that message."""
        ranked = self._ranked(self._candidates(data), data, headers)
        return ranked[0] if len(ranked) == 1 or (ranked and ranked[0][0] != ranked[1][0]) else None

    def is_unknown(self, data: Any, headers: Sequence[Header]) -> bool:
        """Whether the constants exclude all messages, or a header has a value that no message gives it."""
        for name, value in dict(headers).items():
            known = {message._headers[name] for message in self._all if name in message._headers}
            if known and value not in known:
                return True
        return not self._ranked(self._all, data, headers)

    def is_guessed(self, value: Any) -> bool:
        """Whether the discriminator of a decoded value names none of the messages, and neither a header nor a member is
        particular to its class."""
        own = self._by_class.get(type(value))
        if not own or not own.selector or own.headers or not _is_class(own.kind):
            return False
        member = next((member for member in _members(own.kind) if member.name == own.selector[0]), None)
        given = getattr(value, member.attribute) if member else None
        if not member or not isinstance(given, str) or given in own.selector[1:]:
            return False
        others = [message for message in self._all if message is not own]
        if not others or any(typing.get_origin(kind) is Literal for kind in choices_of(member.kind)):
            return False
        if any(given.casefold() == name.casefold() for message in self._all for name in message.selector[1:]):
            return False
        shared = frozenset.intersection(*(message._names for message in others))
        return not (_plain(value).keys() & own._names) - shared

    def identify(self, value: Any, headers: Sequence[Header]) -> Any:
        """For formats that say the type of a value: returns it as the message of that type that the headers select."""
        alike = [m for m in self._all if type(value) is m.kind or (_is_class(m.base or m.kind) and isinstance(value, m.base or m.kind))]
        for rank, message in self._ranked(alike, None, headers):
            return message.own(value, rank)
        _reject_contradiction(alike, headers)
        return alike[0].own(value, (0,)) if alike else value

    def read(self, data: Any, headers: Sequence[Header], check: Callable[[Any, str], None]) -> Any:
        """Returns JSON's data as its message, or raises _Unfit. Constants decide first, then the types of the members,
        then the messages' schemas, which `check` applies by raising ValueError, and last the unknown members."""
        if best := self.best(data, headers):  # the usual case of what follows
            rank, message = best
            try:
                return message.own(message._reader(data), rank)
            except _Unfit:
                pass
        for rank, pairs in itertools.groupby(self._ranked(self._candidates(data), data, headers), key=lambda pair: pair[0]):
            equals = [message for _, message in pairs]
            if len(equals) > 1:
                equals.sort(key=lambda message: message.distance(data))
            fitting = {}
            for message in equals:
                with contextlib.suppress(_Unfit):
                    fitting[message] = message._reader(data)
            for message in (fitting or equals) if len(fitting) != 1 else ():
                with contextlib.suppress(ValueError):
                    check(data, message.schema)
                    return message.own(_typed(message.base or message.kind, data, True), rank)
            for message, value in fitting.items():
                return message.own(value, rank)
        _reject_contradiction(self._all, headers)
        raise _Unfit
