"""Version 9 of Produce, with Writ's extension that lists the outcome of each record.

aiokafka's own producer stops at version 7, whose response does not say which record of a batch was invalid, or why.
"""
from __future__ import annotations

import enum
import io
import struct
from collections.abc import Mapping, Sequence
from typing import Any, NamedTuple, TypeAlias

PRODUCE_KEY, PRODUCE_VERSION = 0, 9
OUTCOMES_TAG = 1040
OUTCOME_RECORDS_MAX = 1000  # the cluster lists no outcomes for a larger batch
_VARINT_BYTES_MAX = 5

Partition: TypeAlias = tuple[str, int]


class Kind(enum.IntEnum):
    REJECTED = 0
    QUARANTINED = 1
    SHADOW = 2  # it violates the contract, but is stored
    DUPLICATE = 3
    REPEATED = 4  # this and the next concern the idempotency keys of HTTP producers
    KEY_REUSED = 5
    LATER = 6  # it duplicates an earlier record of the batch, and must be sent after that is stored


class Outcome(NamedTuple):
    position: int
    kind: int
    offset: int = -1
    code: str = ""
    rule: str = ""
    path: str = ""
    detail: str = ""


class Result(NamedTuple):
    """The response for one batch. With an error, the outcomes name the records that have caused it."""

    error: int
    base_offset: int = -1
    message: str = ""
    outcomes: Sequence[Outcome] = ()


def varint(n: int) -> bytes:
    out = bytearray()
    while n > 0x7F:
        out.append(n & 0x7F | 0x80)
        n >>= 7
    out.append(n)
    return bytes(out)


def read_varint(data: io.BytesIO) -> int:
    n = 0
    for shift in range(0, 7 * _VARINT_BYTES_MAX, 7):
        byte = data.read(1)
        if not byte:
            break
        n |= (byte[0] & 0x7F) << shift
        if byte[0] < 0x80:
            return n
    raise ValueError("a varint is malformed")


def _read(data: io.BytesIO, layout: str) -> tuple[Any, ...]:
    return struct.unpack(layout, data.read(struct.calcsize(layout)))


def _read_count(data: io.BytesIO) -> int:
    return max(read_varint(data) - 1, 0)


def _read_string(data: io.BytesIO) -> str:
    return data.read(_read_count(data)).decode(errors="replace")  # a long text can end within a character


def _read_tags(data: io.BytesIO) -> dict[int, bytes]:
    return {read_varint(data): data.read(read_varint(data)) for _ in range(read_varint(data))}


def _read_outcome(data: io.BytesIO) -> Outcome:
    outcome = Outcome(*_read(data, ">ibq"), *(_read_string(data) for _ in range(4)))
    _read_tags(data)
    return outcome


def _read_result(data: io.BytesIO) -> tuple[int, Result]:
    partition, error, base_offset, _, _ = _read(data, ">ihqqq")
    for _ in range(_read_count(data)):  # the outcomes, or else the message, repeat these errors of records
        _read(data, ">i")
        _read_string(data)
        _read_tags(data)
    message = _read_string(data)
    listed = io.BytesIO(_read_tags(data).get(OUTCOMES_TAG, b"\0"))
    return partition, Result(error, base_offset, message, [_read_outcome(listed) for _ in range(_read_count(listed))])


class _Header(NamedTuple):
    correlation_id: int
    client_id: str = ""

    def encode(self) -> bytes:
        client = self.client_id.encode()
        return struct.pack(">hhih", PRODUCE_KEY, PRODUCE_VERSION, self.correlation_id, len(client)) + client + b"\0"


class _Response:
    @staticmethod
    def decode(data: io.BytesIO) -> dict[Partition, Result]:
        results = {}
        for _ in range(_read_count(data)):
            topic = _read_string(data)
            for _ in range(_read_count(data)):
                partition, result = _read_result(data)
                results[topic, partition] = result
            _read_tags(data)
        return results


class ProduceRequest:
    """A request with acks=all. It has the members that aiokafka's connections use."""

    RESPONSE_TYPE = _Response

    def __init__(self, batches: Mapping[Partition, bytes], timeout_ms: int, *, lists_outcomes: bool) -> None:
        self._batches, self._timeout_ms, self._lists_outcomes = batches, timeout_ms, lists_outcomes

    def prepare(self, _versions: object) -> ProduceRequest:
        return self

    def build_request_header(self, correlation_id: int, client_id: str) -> _Header:
        return _Header(correlation_id, client_id)

    def parse_response_header(self, data: io.BytesIO) -> _Header:
        header = _Header(*_read(data, ">i"))
        _read_tags(data)
        return header

    def encode(self) -> bytes:
        topics: dict[str, list[bytes]] = {}
        for (topic, partition), batch in self._batches.items():
            topics.setdefault(topic, []).append(b"".join((struct.pack(">i", partition), varint(len(batch) + 1), batch, b"\0")))
        parts = [struct.pack(">bhi", 0, -1, self._timeout_ms), varint(len(topics) + 1)]
        for topic, partitions in topics.items():
            name = topic.encode()
            parts += [varint(len(name) + 1), name, varint(len(partitions) + 1), *partitions, b"\0"]
        parts.append(b"\1" + varint(OUTCOMES_TAG) + b"\1\1" if self._lists_outcomes else b"\0")
        return b"".join(parts)
