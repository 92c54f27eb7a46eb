"""The format JSON, for both kinds of package.

msgspec parses and writes the text. If it fails, the module json repeats the work: it takes some more, such as a lone
surrogate, and its errors are the ones that users get."""
from __future__ import annotations

import contextlib
import functools
import json
import typing
from collections.abc import Callable, Sequence
from decimal import Decimal
from typing import Any

import msgspec

from ._messages import Header, Messages
from ._reading import Reader, float_of, reader_of
from ._validation import _validate, _validator_of
from ._values import _classes, _dumps, _members, _plain, _text, _typed, _Unfit
from ._writing import Writers

_FLOATS_MIN, _BYTES_PER_FLOAT = 2, 120  # with more, examining each number takes longer than writing the text again
# For data that has no NaN and no infinity.
write_finite: Callable[[Any], bytes] = msgspec.json.Encoder(decimal_format="number").encode


def parser(parse_float: Callable[[str], Any], *, detects_encoding: bool = False) -> Callable[[bytes], Any]:
    """Returns a function that parses JSON, or raises ValueError."""
    decode = msgspec.json.Decoder(float_hook=parse_float).decode

    def parse(data: bytes) -> Any:
        try:
            return decode(data)
        except (ValueError, msgspec.DecodeError):
            return json.loads(data if detects_encoding else data.decode(), parse_float=parse_float)
    return parse


def serializer(dumps: Callable[[Any], str] = _dumps) -> Callable[[Any], bytes]:
    """Returns a function that writes a value as JSON, or raises Invalid. `dumps` writes the unusual scalars."""
    def exactly(value: Any) -> bytes:
        return bytes(_text(_plain(value), dumps), "utf-8")
    writers = Writers(lambda value: msgspec.Raw(exactly(value)))

    def serialize(value: Any) -> bytes:
        try:
            return write_finite(writers[type(value)](value))
        except Exception:  # noqa: BLE001 (the exact converter raises the right one)
            return exactly(value)
    return serialize


_parse_each_float = parser(float_of)
parse_with_decimals = parser(Decimal, detects_encoding=True)
serialize = serializer()


def parse_with_floats(data: bytes) -> Any:
    """Numbers are as float_of returns them. Where there are many, one comparison of the whole text shows that none has
    other digits than its float, unless the text has another style than msgspec's."""
    if data.count(b".") > _FLOATS_MIN + len(data) // _BYTES_PER_FLOAT and b"0.0000" not in data:  # repr would write an exponent
        try:
            plain = msgspec.json.decode(data)
            if (text := write_finite(plain)) == data or text.replace(b" ", b"") == data.replace(b" ", b""):
                return plain
        except (ValueError, msgspec.DecodeError):
            pass
    return _parse_each_float(data)


class Typing:
    """A JSON Schema and the type of its values. `as_json` returns data as parse_with_decimals would."""

    def __init__(self, kind: Any, schema: str, *, formats_count: bool = False,
                 as_json: Callable[[Any], Any] = lambda data: data) -> None:
        self._kind, self._schema, self._formats_count, self._as_json = kind, schema, formats_count, as_json

    @functools.cached_property
    def validator(self) -> Any:
        return _validator_of(self._schema, self._formats_count)

    @functools.cached_property
    def _reader(self) -> Reader:
        return reader_of(self._kind)

    @functools.cached_property
    def _has_only_floats(self) -> bool:
        """Whether no member can have a Decimal."""
        pending = [self._kind, *(member.kind for kind in _classes(self._kind, []) for member in _members(kind))]
        while pending:
            if (kind := pending.pop()) is Any or kind is Decimal:
                return False
            pending += typing.get_args(kind)
        return True

    def read_text(self, data: bytes) -> Any:
        """Returns what read makes of parse_with_decimals, if that is possible without Decimals, and otherwise None."""
        try:
            return self._reader(parse_with_floats(data)) if self._has_only_floats else None
        except (ValueError, _Unfit):
            return None

    def check(self, data: Any, part: str = "#") -> None:
        """Raises Invalid. `part` is a reference to the part of the schema that applies."""
        _validate(self.validator, self._as_json(data), part)

    def read(self, data: Any, messages: Messages | None = None, headers: Sequence[Header] = ()) -> Any:
        """Returns the data as its message, or else as the type. Raises Invalid if it neither fits nor is valid."""
        if messages:
            with contextlib.suppress(_Unfit):
                return messages.read(data, headers, self.check)
        try:
            return self._reader(data)
        except _Unfit:
            pass
        self.check(data)
        return _typed(self._kind, data, True)
