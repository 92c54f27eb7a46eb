"""What the generated modules declare about a topic, and the interface of the formats."""
from __future__ import annotations

import abc
import dataclasses
import re
import types
import typing
import uuid
from collections.abc import Callable, Sequence
from typing import Any, Generic, Literal, TypeAlias, TypeVar

from . import _payloads
from ._drift import differences
from ._errors import Undecodable, unknown_message
from ._messages import Messages
from ._values import Invalid

RETRY_TOPICS_MAX = 9

T = TypeVar("T")
Header: TypeAlias = tuple[str, bytes | None]
Shortcut: TypeAlias = Callable[[bytes, Sequence[Header]], Any]  # takes a value and its record's headers
Framing: TypeAlias = Literal["none", "confluent", "header"]


class Codec(abc.ABC):
    """Converts the keys or the values of one topic. `annotation` is their Python type."""

    schema_type = ""  # the format's name in the schema registry
    needs_writer_schema = False  # whether a framed record can be read only with the schema that it names
    type_with_unions: Any = None  # the parsed Avro schema, if a reader has to choose among named types
    messages: Messages | None = None  # the topic's, for its values

    def __init__(self, annotation: Any, *, framing: Framing = "none", schema: str = "") -> None:
        self.annotation, self.framing, self.schema = annotation, framing, schema
        is_union = typing.get_origin(annotation) in (typing.Union, types.UnionType)
        self.alternatives: tuple[Any, ...] = typing.get_args(annotation) if is_union else (annotation,)

    @abc.abstractmethod
    def encode(self, value: Any) -> bytes:
        """Raises Rejected if the format cannot represent the value."""

    @abc.abstractmethod
    def decode(self, data: bytes) -> Any:
        """Raises Undecodable."""

    def check(self, data: bytes, checks_formats: bool) -> None:
        """Raises Rejected if the result of encode violates the schema. Most formats cannot encode such a value."""
        return

    def declare(self, messages: Messages) -> None:
        self.messages = messages

    def identify(self, value: Any, headers: Sequence[Header]) -> Any:
        """Returns a decoded value as the message that its record's headers select. Raises Undecodable."""
        try:
            return self.messages.identify(value, headers) if self.messages else value
        except Invalid as error:
            raise unknown_message(str(error), self.as_payload(value)) from error

    def as_payload(self, value: Any) -> Any:
        """Returns a decoded value without the class of a message. A class that several messages extend is not one."""
        is_message = self.messages and type(value) in self.messages.classes()
        return _payloads.of_model(value) if is_message else value

    def decode_record(self, data: bytes, headers: Sequence[Header]) -> Any:
        return self.identify(self.decode(data), headers)

    def with_shortcut(self, shortcut: Shortcut) -> Codec:
        """For JSON: returns a copy that decodes a value as `shortcut` does, unless that returns None."""
        return self

    def event_classes(self) -> list[type]:
        """Returns the generated classes that a whole value can have."""
        return []

    def subjects(self, topic: str, part: str) -> dict[type | None, tuple[str, str]]:
        """Returns the subject and the schema that a framed record names, by the value's class or else under None."""
        return {None: (f"{topic}-{part}", self.schema)}

    def message_index(self, value: Any) -> bytes:
        """Returns what follows the schema's ID in a framing."""
        return b""

    def index_size(self, data: bytes) -> int:
        """Returns the length of the message index at the start of the data."""
        return 0

    def decode_framed(self, data: bytes, writer_schema: str, index: bytes) -> Any:
        return self.decode(data)


class Bytes(Codec):
    def encode(self, value: Any) -> bytes:
        if isinstance(value, uuid.UUID):
            value = str(value)
        if isinstance(value, str):
            return value.encode()
        if isinstance(value, (bytes, bytearray, memoryview)):
            return bytes(value)
        raise TypeError(f"expected bytes or str, not {type(value).__name__}")

    def decode(self, data: bytes) -> Any:
        return data


class Text(Bytes):
    def decode(self, data: bytes) -> Any:
        try:
            return data.decode()
        except UnicodeDecodeError as error:
            raise Undecodable(str(error)) from error


_topics_by_class: dict[type, list[Topic[Any]]] = {}


@dataclasses.dataclass(frozen=True, eq=False, repr=False)
class Topic(Generic[T]):
    """The parts of a contract that a client needs. T is the type of the values, with None for tombstones."""

    name: str
    value: Codec
    key: Codec = dataclasses.field(default_factory=lambda: Bytes(bytes))
    partitioner: Literal["murmur2", "crc32"] = "murmur2"
    signed_headers: tuple[str, ...] = ()
    once_header: str = ""
    once_signature: bool = False
    once_cloudevent: bool = False
    compacted: bool = False
    has_retry: bool = False
    tombstones: bool = False
    formats_count: bool = False  # this and the next three are checked before a record enters an outbox
    key_required: bool = False
    headers: tuple[str, ...] = ()
    most_bytes: int = 1 << 20
    messages: Messages | None = None  # where the type alone does not identify a message
    convert: Callable[[Any], Any] | None = None  # only in a handler's copy: gives a decoded value the annotated type
    payload_types: tuple[type, ...] = ()  # only in a handler's copy: those in which it takes unknown messages

    def __post_init__(self) -> None:
        if self.convert or self.payload_types:
            return
        if self.messages:
            self.value.declare(self.messages)
        for kind in (*self.value.event_classes(), *(self.messages.classes() if self.messages else ())):
            others = [topic for topic in _topics_by_class.get(kind, ()) if topic.name != self.name]
            _topics_by_class[kind] = [*others, self]

    def __repr__(self) -> str:
        return f"Topic({self.name!r})"

    @property
    def deletes(self) -> bool:
        """The name that check_record uses."""
        return self.tombstones

    def _payload_of(self, error: Undecodable) -> Any:
        """Raises the error unless its cause is an unknown message whose payload the handler takes."""
        if error._payload is None or not isinstance(error._payload, self.payload_types):
            raise error
        return error._payload

    def _event_of(self, value: Any) -> Any:
        """Returns a decoded value as the handler gets it."""
        if self.convert:
            return self.convert(value)
        if self.payload_types and self.messages and self.messages.is_guessed(value):
            payload = self.value.as_payload(value)
            return payload if isinstance(payload, self.payload_types) else value
        return value

    def _decode_plain(self, data: bytes) -> Any:
        """As Reader.value, for a value without framing and headers."""
        try:
            value = self.value.decode(data)
        except Undecodable as error:
            return self._payload_of(error)
        return self._event_of(value)

    def assert_matches(self, model: Any) -> None:
        """For tests: raises AssertionError with the differences between the contract and your own pydantic model, or
        a union of models. Titles, descriptions and the order of fields do not count."""
        __tracebackhide__ = True  # pytest then shows the caller's line
        if self.value.schema_type not in ("JSON", "MSGPACK"):
            raise TypeError(f"{self.name} has no JSON Schema to compare a model with")
        if lines := differences(model, self.value.schema):
            name = model.__name__ if isinstance(model, type) else "the model"
            raise AssertionError("\n  ".join([f"{name} differs from the contract of {self.name}:", *lines]))

    def retry_topics(self, group: str) -> list[str]:
        """Returns the names that the group's retry topics can have. The cluster knows which of them exist."""
        if not self.has_retry:  # the names are not reserved, so they may be those of unrelated topics
            return []
        return [f"{self.name}.retry-{n}.{_escape(group)}" for n in range(1, RETRY_TOPICS_MAX + 1)]

    def sources_of_retries(self, group: str) -> list[str]:
        """As retry_topics. Without `retry`, a redrive still delivers dead letters through the first one."""
        return self.retry_topics(group) or [f"{self.name}.retry-1.{_escape(group)}"]

    def dead_letter_topic(self, group: str) -> str:
        return f"{self.name}.dead.{_escape(group)}"


def _escape(group: str) -> str:
    """Returns a group's name as it appears in the names of its topics."""
    unsafe = rb"[^A-Za-z0-9._-]|-(?=-[0-9A-F]{2})"
    return re.sub(unsafe, lambda found: b"--%02X" % found[0][0], group.encode()).decode()


def topic_of(value: object) -> Topic[Any]:
    """Returns the topic to which the value's class belongs."""
    for kind in (value._like if isinstance(value, _payloads.Payload) else type(value)).__mro__:
        if topics := _topics_by_class.get(kind):
            if len(topics) > 1:
                raise TypeError(f"{kind.__name__} belongs to {topics}; pass the topic to send()")
            return topics[0]
    raise TypeError(f"{type(value).__name__} is not the class of a topic's events; pass the topic to send()")
