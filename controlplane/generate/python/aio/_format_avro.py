"""Avro values."""
from __future__ import annotations

import contextlib
from collections.abc import Sequence
from typing import Any

from . import _payloads
from ._avro_codec import Codec as AvroCodec
from ._errors import Rejected, unknown_message
from ._hints import is_own
from ._models import AvroRecord
from ._own_avro import to_avro
from ._own_branches import has_named_choice
from ._topic import Codec, Framing
from ._values import Invalid


class Avro(Codec):
    """`records` are the classes of the schema's records."""

    schema_type = "AVRO"
    needs_writer_schema = True

    def __init__(self, annotation: Any, *, framing: Framing = "none", schema: str,
                 records: Sequence[type[AvroRecord]] = (), resolvable: bool = False) -> None:
        super().__init__(annotation, framing=framing, schema=schema)
        self._records, self._codec = records, AvroCodec(schema, records, uuids=True, resolvable=resolvable)
        if any(map(has_named_choice, (self._codec._type, *(part for t in self._codec._named.values() for part in t.parts)))):
            self.type_with_unions = self._codec._type

    def event_classes(self) -> list[type]:
        return [kind for kind in self._records if kind in self.alternatives]

    def default(self, record: str, name: str) -> Any:
        """Returns a new copy of a field's default."""
        return self._codec.default(record, name)

    def encode(self, value: Any) -> bytes:
        try:
            if is_own(type(value)):
                value = to_avro(value, self._codec._type, self._record_named_like(type(value)))
            return bytes(self._codec.encode(value))
        except Invalid as error:
            raise Rejected(error.code, error.why, error.path, "value.schema") from None

    def _record_named_like(self, model: type) -> str | None:
        kinds: list[Any] = [*self.event_classes(), *(self.messages.classes() if self.messages else ())]
        return next((kind.AVRO for own in model.__mro__ for kind in kinds
                     if kind.__name__ == own.__name__ and hasattr(kind, "AVRO")), None)

    def decode(self, data: bytes) -> Any:
        return self.identify(self.decode_framed(data, self.schema, b""), ())

    def decode_framed(self, data: bytes, writer_schema: str, index: bytes) -> Any:
        try:
            return self._codec.decode(data, writer_schema)
        except Exception as error:
            raise unknown_message(repr(error), self._unknown_payload(data, writer_schema)) from error

    def _unknown_payload(self, data: bytes, writer_schema: str) -> Any:
        """Returns None unless the value is a record with an unknown name."""
        with contextlib.suppress(Exception):  # the value or its schema is malformed
            if found := self._codec.decode_unknown(data, writer_schema):
                return _payloads.of_avro(*found)
        return None
