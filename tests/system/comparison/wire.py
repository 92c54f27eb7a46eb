"""Kafka messages in a form that can be compared."""
import struct
from typing import Any

from kafka.record.default_records import DefaultRecordBatchBuilder
from kafka.record.memory_records import MemoryRecords
from kafka.record.util import calc_crc32c
from support.kafka_messages import APIS, Codec, Connection, Field, Message
from support.share_worker import Reader

import node

RELEASED_VERSIONS: dict[str, range] = {}  # of the previous release


def versions(name: str) -> range:
    return RELEASED_VERSIONS.get(name, APIS[name].versions)


class ExactCodec(Codec):
    """Distinguishes null from empty, and returns text instead of bytes."""

    def is_null(self, r: Reader) -> bool:
        return bool(r.data[r.at] == (0 if self.flexible else 255))

    def take_field(self, r: Reader, f: Field) -> Any:
        is_null = (f.is_list or f.type in ("STRING", "BYTES", "RECORDS")) and self.is_null(r)
        value = super().take_field(r, f)
        return None if is_null else value

    def take_value(self, r: Reader, kind: str) -> Any:
        value = super().take_value(r, kind)
        if kind == "RECORDS":
            return batches_of(value)
        return value.hex() if kind == "UUID" else text_of(value) if isinstance(value, bytes) else value


def text_of(data: bytes | None) -> str | None:
    return None if data is None else data.decode("latin-1")


def batches_of(data: bytes) -> list[Message]:
    batches, at = [], 0
    for b in iter(MemoryRecords(data).next_batch, None):
        header = struct.unpack_from(">qiib4xhiqqqhii", data, at)  # without the checksum, which covers times
        at += 12 + header[1]
        batches.append({"header": list(header), "is_intact": b.validate_crc(), "records": [
            {"offset": r.offset, "timestamp": r.timestamp, "key": text_of(r.key), "value": text_of(r.value),
             "headers": [{"name": name, "value": text_of(value)} for name, value in r.headers]} for r in b]})
    return batches


def call(connection: Connection, name: str, request: Message, version: int) -> Message:
    connection.call(name, request, version)
    codec = ExactCodec(version, version >= APIS[name].flexible_from)
    reader = Reader(connection.received[4 + (codec.flexible and name != "ApiVersions"):])
    return codec.take_struct(reader, APIS[name].prefix + "_response") | {"unread_bytes": len(reader.data) - reader.at}


def has_error(value: Any) -> bool:
    if isinstance(value, dict):
        return any(item if name.endswith("error_code") else has_error(item) for name, item in value.items())
    return isinstance(value, list) and any(map(has_error, value))


def served_topics(n: node.Node) -> dict[str, bytes] | None:
    """The IDs of all topics, if every partition has a leader, and the first node serves those that it leads."""
    with Connection(n, n.status["token"]) as c:
        topics = c.call("Metadata", {"topics": None})["topics"]
        led = [{"name": t["name"], "partitions": [{"partition_index": p["partition_index"], "timestamp": -1}
                                                  for p in t["partitions"] if p["leader_id"] == n.me["id"]]} for t in topics]
        offsets = c.call("ListOffsets", {"topics": led})
    return None if has_error([topics, offsets]) else {t["name"].decode(): t["topic_id"] for t in topics}


def batch(time_ms: int, *values: bytes | None, producer: tuple[int, int, int] = (-1, -1, -1), is_transactional: bool = False) -> bytes:
    """`producer` is its ID, its epoch and the sequence number."""
    builder = DefaultRecordBatchBuilder(2, 0, is_transactional, *producer, 1 << 20)
    for index, value in enumerate(values):
        builder.append(index, time_ms + index, b"k%d" % index, value, [("origin", b"till")])
    return bytes(builder.build())


def with_producer(data: bytes, producer_id: int) -> bytes:
    """The same batch as the first one of that producer."""
    checked = data[21:43] + struct.pack(">qhi", producer_id, 0, 0) + data[57:]
    return data[:17] + struct.pack(">I", calc_crc32c(checked)) + checked


def produce_request(topic: str, records: bytes, topic_id: bytes = bytes(16)) -> Message:
    return {"acks": -1, "timeout_ms": 60000, "topic_data": [{"name": topic, "topic_id": topic_id, "partition_data": [{"records": records}]}]}
