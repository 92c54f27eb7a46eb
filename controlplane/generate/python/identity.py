"""What makes two deliveries the same event for the inbox. Both kinds of package have this file."""
from __future__ import annotations

import contextlib
import hashlib
import re
from collections.abc import Mapping, Sequence
from typing import Any, NamedTuple

from ._sign import SIGNATURE_HEADER, Refused, _decode
from ._tables import OUTBOX_ID_HEADER

# A failed record takes its identity along in this header, because a redrive can correct its value and sign it again.
INBOX_ID_HEADER = "writ-inbox-id"
UNKNOWN = -1  # as a partition and an offset

Header = tuple[str, bytes | None]

_DIGEST_BYTES = 16
_PLACE = rb"(-1|\d{1,9})/(-1|\d{1,18})"
_match_carried = re.compile(_PLACE + rb"((?:/[0-9a-f]{32}){1,2})").fullmatch
_match_origin = re.compile(rb"([^/]+)/" + _PLACE).fullmatch


class Delivery(NamedTuple):
    """A record as it was read from `source`, which is its topic or one of that topic's retry and dead-letter topics."""

    source: str
    partition: int
    offset: int
    key: bytes | None
    value: bytes | None
    headers: Sequence[Header]


class Identity(NamedTuple):
    """An event is known if any of its `ids` is. `partition` and `offset` are its place in the main topic."""

    ids: tuple[bytes, ...]
    partition: int
    offset: int

    def header(self) -> Header:
        return INBOX_ID_HEADER, "/".join([str(self.partition), str(self.offset), *(one.hex() for one in self.ids)]).encode()


def digest(*parts: bytes | None) -> bytes:
    """Different lists of parts have different encodings. Inboxes store the result, so it must never change."""
    state = hashlib.sha256()
    for part in parts:
        state.update(b"-" if part is None else b"%d:%b" % (len(part), part))
    return state.digest()[:_DIGEST_BYTES]


def _once_id(topic: Any, headers: Mapping[str, bytes]) -> tuple[bytes, ...]:
    """Returns the parts of the ID that the contract's `once` uses, or nothing if the record does not show them all."""
    if topic.once_signature:
        with contextlib.suppress(Refused):
            protected = _decode(headers.get(SIGNATURE_HEADER, b""))[0]
            return protected["kid"].encode(), protected["jti"].encode()
        return ()
    names = ("ce_source", "ce_id") if topic.once_cloudevent else (topic.once_header,) if topic.once_header else ()
    parts = tuple(headers.get(name, b"") for name in names)
    is_hidden = "writ-masked" in headers and b"masked" in parts
    return parts if all(parts) and not is_hidden else ()


def _origin(topic: str, record: Delivery) -> tuple[int, int]:
    if record.source == topic:
        return record.partition, record.offset
    first = next((value for name, value in record.headers if name == "writ-retry-origin"), None)
    found = _match_origin(first or b"")
    return (int(found[2]), int(found[3])) if found and found[1] == topic.encode() else (UNKNOWN, UNKNOWN)


def identify(topic: Any, record: Delivery) -> Identity:
    """`topic` is a Topic of either package.

    Only the ID of `once` counts by itself. A stream processor copies the outbox's header to all the records that it
    derives from one, and a restore gives an offset to another record, so these two count with the key and the value.
    """
    headers = {name: value for name, value in record.headers if value}  # the last value counts, as for `once`
    if record.source != topic.name and (carried := _match_carried(headers.get(INBOX_ID_HEADER, b""))):
        return Identity(tuple(map(bytes.fromhex, carried[3].decode().split("/")[1:])), int(carried[1]), int(carried[2]))
    partition, offset = _origin(topic.name, record)
    once, outbox = _once_id(topic, headers), headers.get(OUTBOX_ID_HEADER)
    ids = [digest(b"once", *once)] if once else []
    if outbox and once != (outbox,):
        ids.append(digest(b"outbox", outbox, record.key, record.value))
    if not ids:
        place = (topic.name, partition, offset) if offset != UNKNOWN else record[:3]
        ids.append(digest(b"origin", "{}/{}/{}".format(*place).encode(), record.key, record.value))
    return Identity(tuple(ids), partition, offset)
