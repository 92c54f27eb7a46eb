"""JSON values. The cluster validates them, so the schema is needed only for a value that does not fit its type."""
from __future__ import annotations

import contextlib
import copy
import functools
import json
from collections.abc import Iterator, Sequence
from decimal import Decimal
from typing import Any

from pydantic_core import to_jsonable_python

from . import _payloads
from ._errors import Rejected, Undecodable, unknown_message
from ._hints import is_own
from ._json_format import Typing, parse_with_floats, serializer
from ._messages import Message, Messages
from ._models import Model, ObjectWithDefaults
from ._own_places import Place
from ._own_sending import to_json
from ._shapes import Schema
from ._topic import Codec, Framing, Header, Shortcut
from ._validation import _validate
from ._values import Invalid, _classes, _members, _plain, _text


def _convert(value: object) -> Any:
    """For what an application puts into a field without a type, such as a UUID."""
    if isinstance(value, Decimal):
        raise ValueError(f"JSON has no {value}")  # noqa: TRY004 (the finite ones are written elsewhere)
    return to_jsonable_python(value)


def _exact(value: Any) -> Any:
    """Returns a value as the validator takes it."""
    return json.loads(_text(_plain(value)), parse_float=Decimal)


_dumps = json.JSONEncoder(ensure_ascii=False, allow_nan=False, separators=(",", ":"), default=_convert).encode


def _property_lists(schema: Any) -> Iterator[dict[str, Any]]:
    if isinstance(schema, dict) and isinstance(schema.get("properties"), dict):
        yield schema["properties"]
    for part in schema.values() if isinstance(schema, dict) else schema if isinstance(schema, list) else ():
        yield from _property_lists(part)


class Json(Codec):
    """With `has_envelope`, the classes differ in the constants that they give to the members of a shared schema. They
    then count as messages, even if the contract does not list any."""

    schema_type = "JSON"
    _parse = staticmethod(parse_with_floats)
    _serialize = staticmethod(serializer(_dumps))
    _as_json = staticmethod(_exact)
    _shortcut: Shortcut | None = None

    def __init__(self, annotation: Any, *, framing: Framing = "none", schema: str = "", has_envelope: bool = False) -> None:
        super().__init__(annotation, framing=framing, schema=schema)
        self._has_envelope = has_envelope
        self._typing = Typing(annotation, schema or "false", as_json=self._as_json)
        for kind in _classes(annotation, []):
            if schema and issubclass(kind, ObjectWithDefaults):
                self._omit_invalid_defaults(kind)

    def declare(self, messages: Messages) -> None:
        super().declare(messages)
        for kind in messages.classes():
            if kind not in self.alternatives and issubclass(kind, ObjectWithDefaults):
                self._omit_invalid_defaults(kind)

    def event_classes(self) -> list[type]:
        return [kind for kind in self.alternatives if isinstance(kind, type) and issubclass(kind, Model)]

    def with_shortcut(self, shortcut: Shortcut) -> Codec:
        codec = copy.copy(self)
        codec._shortcut = shortcut
        return codec

    def encode(self, value: Any) -> bytes:
        try:
            return self._serialize_own(value) if is_own(type(value)) else self._serialize(value)
        except Invalid as error:
            raise Rejected(error.code, error.why, error.path, "value.format") from None
        except (ValueError, TypeError, OverflowError) as error:
            raise Rejected("payload.malformed", str(error), rule="value.format") from error

    def check(self, data: bytes, checks_formats: bool) -> None:
        try:
            if self.schema:
                (self._typing_with_formats if checks_formats else self._typing).check(self._parse(data))
        except Invalid as error:
            raise Rejected(error.code, error.why, error.path, "value.schema") from None

    @functools.cached_property
    def _typing_with_formats(self) -> Typing:
        return Typing(self.annotation, self.schema, formats_count=True, as_json=self._as_json)

    def decode(self, data: bytes) -> Any:
        return self.decode_record(data, ())

    def decode_record(self, data: bytes, headers: Sequence[Header]) -> Any:
        if self._shortcut and (found := self._shortcut(data, headers)) is not None:
            return found
        try:
            plain = self._parse(data)
        except Exception as error:  # each format's parser has its own
            raise Undecodable(str(error) or repr(error)) from error
        try:
            return self._typing.read(plain, self.messages, headers)
        except Exception as error:  # jsonschema has its own, such as for a reference that leads nowhere
            raise unknown_message(str(error) or repr(error), self._unknown_payload(plain, headers)) from error

    def _unknown_payload(self, data: Any, headers: Sequence[Header]) -> Any:
        """For data that is none of the messages. Returns None if it is only invalid."""
        kinds, messages = self.event_classes(), self.messages
        if not messages and self._has_envelope and kinds:
            messages = Messages(*map(Message, kinds))
        if not messages:
            return None
        with contextlib.suppress(Exception):  # as in decode_record
            return self.as_payload(self._typing.read(data))
        with contextlib.suppress(RecursionError):
            return _payloads.of_json(data, kinds) if messages.is_unknown(data, headers) else None
        return None

    def _serialize_own(self, value: Any) -> bytes:
        return to_json(value, self._place)

    @functools.cached_property
    def _place(self) -> Place:
        return Place.root(Schema.parse(self.schema))

    def _omit_invalid_defaults(self, kind: Any) -> None:
        """JSON Schema allows a default that its own schema rejects."""
        attributes = {member.name: member.attribute for member in _members(kind)}
        for listed in _property_lists(self._typing.validator.schema):
            schemas = {attributes.get(name): schema for name, schema in listed.items() if schema is not False}
            for attribute in () if None in schemas else kind._written_defaults & schemas.keys():
                try:
                    _validate(self._typing.validator.evolve(schema=schemas[attribute]), _exact(kind._default(attribute)))
                except Invalid:
                    kind._written_defaults -= {attribute}
                except Exception:  # noqa: BLE001, S112 (as in decode; the cluster decides)
                    continue
