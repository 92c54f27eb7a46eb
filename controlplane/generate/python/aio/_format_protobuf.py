"""Protobuf values, whose classes protoc has generated."""
from __future__ import annotations

import base64
import functools
import io
from typing import Any

from google.protobuf import descriptor_pb2, message  # type: ignore[import-untyped,unused-ignore]

from ._errors import Rejected, Undecodable, unknown_message
from ._topic import Codec, Framing
from ._wire import read_varint, varint

SCHEMAS_CACHED = 1024


def _read_index(data: io.BytesIO) -> list[int]:
    """Reads the path to a message in its file: a count and the positions, as zigzag varints. Zero means [0]."""
    return [read_varint(data) >> 1 for _ in range(read_varint(data) >> 1)] or [0]


@functools.cache
def _index_of(descriptor: Any, outermost: int) -> bytes:
    path: list[int] = []
    while descriptor.containing_type:
        path.insert(0, list(descriptor.containing_type.nested_types).index(descriptor))
        descriptor = descriptor.containing_type
    path.insert(0, outermost)
    return b"\0" if path == [0] else b"".join(varint(n << 1) for n in (len(path), *path))


@functools.lru_cache(SCHEMAS_CACHED)
def _name_at(serialized_file: str, index: bytes) -> str:
    file = descriptor_pb2.FileDescriptorProto.FromString(base64.b64decode(serialized_file))
    names, declared = [file.package] if file.package else [], file.message_type
    for position in _read_index(io.BytesIO(index)):
        names.append(declared[position].name)
        declared = declared[position].nested_type
    return ".".join(names)


class Payload:
    """An unknown message that was read as a known one. It has the attributes of that value, but not its class."""

    def __init__(self, value: Any) -> None:
        self._value = value

    def __getattr__(self, name: str) -> Any:
        return getattr(object.__getattribute__(self, "_value"), name)

    def __repr__(self) -> str:
        return f"Payload({self._value!r})"


class Protobuf(Codec):
    """`imported` has the text of the file of each type that the schema lists but does not declare. `declared` has each
    type's name in the schema, and the position of its outermost message in its file. Its descriptor can have others."""

    schema_type = "PROTOBUF"

    def __init__(self, annotation: Any, *, framing: Framing = "none", schema: str = "", declared: dict[type, tuple[str, int]],
                 imported: dict[type, str] | None = None) -> None:
        super().__init__(annotation, framing=framing, schema=schema)
        self._names = {kind: name for kind, (name, _) in declared.items()}
        self._positions = {kind: position for kind, (_, position) in declared.items()}
        self._classes = {name: kind for kind, name in self._names.items()}
        self._imported = imported or {}
        self.needs_writer_schema = len(self.alternatives) > 1

    def event_classes(self) -> list[type]:
        return list(self.alternatives)

    def as_payload(self, value: Any) -> Any:
        return Payload(value)

    def subjects(self, topic: str, part: str) -> dict[type | None, tuple[str, str]]:
        found = super().subjects(topic, part)
        for kind, text in self._imported.items():
            found[kind] = f"{topic}-{self._names[kind]}", text
        return found

    def message_index(self, value: Any) -> bytes:
        return _index_of(value.DESCRIPTOR, self._positions[type(value)])

    def index_size(self, data: bytes) -> int:
        stream = io.BytesIO(data)
        try:
            _read_index(stream)
        except ValueError as error:
            raise Undecodable("the message index is malformed") from error
        return stream.tell()

    def encode(self, value: Any) -> bytes:
        if type(value) not in self._names:
            raise TypeError(f"expected {' or '.join(self._classes)}, not {type(value).__name__}")
        try:
            return bytes(value.SerializeToString(deterministic=True))
        except message.EncodeError as error:
            path = "/" + value.FindInitializationErrors()[0].replace(".", "/").replace("[", "/").replace("]", "")
            raise Rejected("payload.invalid", str(error), path, "value.schema") from error

    def decode(self, data: bytes) -> Any:
        return self._parse(self.alternatives[0], data)

    def decode_framed(self, data: bytes, writer_schema: str, index: bytes) -> Any:
        if not self.needs_writer_schema:
            return self.decode(data)
        try:
            kind = self._classes[_name_at(writer_schema, index)]
        except LookupError as error:
            payload = data if isinstance(error, KeyError) else None  # otherwise the index is not in the schema
            raise unknown_message(f"the record has a type that this package lacks: {error}", payload) from error
        return self._parse(kind, data)

    @staticmethod
    def _parse(kind: Any, data: bytes) -> Any:
        try:
            return kind.FromString(data)
        except message.DecodeError as error:
            raise Undecodable(str(error)) from error
