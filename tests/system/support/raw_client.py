"""A few Kafka requests to a single node, one at a time, for tests that must decide the order of every step."""
import socket
import struct
import time
from typing import Self

import node

PRODUCE, OFFSET_COMMIT, FIND_COORDINATOR, DELETE_TOPICS, DELETE_RECORDS = 0, 8, 10, 20, 21
INIT_PRODUCER_ID, ADD_PARTITIONS, ADD_OFFSETS, END_TRANSACTION, TRANSACTION_COMMIT, ALTER_CONFIGS = 22, 24, 25, 26, 28, 44
RETRIABLE = {3, 5, 6, 14, 15, 16, 51}
TOPIC_RESOURCE, GROUP_RESOURCE = 2, 32


def text(value: str | None) -> bytes:
    return struct.pack(">h", -1) if value is None else struct.pack(">h", len(value.encode())) + value.encode()


def one_partition(topic: str, partition: int, rest: bytes = b"") -> bytes:
    return struct.pack(">i", 1) + text(topic) + struct.pack(">ii", 1, partition) + rest


class Client:
    """with Client(n) as c: a connection to the node."""

    def __init__(self, n: node.Node) -> None:
        host, port = n.kafka.split(":")
        self.socket = socket.create_connection((host, int(port)), 120)
        self.responses = self.socket.makefile("rb")

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *what: object) -> None:
        self.responses.close()
        self.socket.close()

    def send(self, key: int, version: int, body: bytes) -> bytes:
        request = struct.pack(">hhi", key, version, 1) + text("test") + body
        self.socket.sendall(struct.pack(">i", len(request)) + request)
        return self.responses.read(struct.unpack(">i", self.responses.read(4))[0])[4:]

    def call(self, key: int, version: int, body: bytes, error_at: int) -> bytes:
        """Repeats the request while its error is retriable, and expects none in the end."""
        responses: list[bytes] = []

        def error() -> int:
            return int(struct.unpack_from(">h", responses[-1], error_at)[0])

        def settled() -> bool:
            responses.append(self.send(key, version, body))
            return error() not in RETRIABLE

        node.wait(settled, seen=error)
        assert error() == 0, (key, error())
        return responses[-1]

    def find_coordinator(self) -> None:
        self.call(FIND_COORDINATOR, 0, text("any"), 0)

    def new_producer(self, name: str | None = None) -> tuple[int, int]:
        """Its id and epoch."""
        response = self.call(INIT_PRODUCER_ID, 0, text(name) + struct.pack(">i", 600000), 4)
        producer, epoch = struct.unpack_from(">qh", response, 6)
        return producer, epoch

    def commit(self, group: str, topic: str, partition: int, offset: int) -> None:
        self.find_coordinator()
        body = text(group) + struct.pack(">i", -1) + text("") + struct.pack(">q", -1)
        self.call(OFFSET_COMMIT, 2, body + one_partition(topic, partition, struct.pack(">q", offset) + text("m")), -2)

    def configure(self, resource: int, name: str, setting: str, value: str) -> None:
        body = struct.pack(">ib", 1, resource) + text(name) + struct.pack(">i", 1) + text(setting) + b"\0" + text(value)
        self.call(ALTER_CONFIGS, 0, body + b"\0", 8)

    def delete_before(self, topic: str, partition: int, offset: int) -> None:
        self.call(DELETE_RECORDS, 0, one_partition(topic, partition, struct.pack(">qi", offset, 60000)), -2)

    def produce(self, topic: str, partition: int, records: list[tuple[bytes | None, bytes | None]],
                time_ms: int | None = None) -> None:
        self.call(PRODUCE, 3, produce_request(None, topic, partition, batch(records, time_ms)), -22)


def batch(records: list[tuple[bytes | None, bytes | None]], time_ms: int | None = None,
          producer: tuple[int, int, int] = (-1, -1, -1), codec: int = 0) -> bytes:
    # Not at the top: the tests that run in the environment of another client have no kafka-python.
    # Only an import of the whole package waits for another thread that is importing it.
    import kafka
    builder = kafka.record.default_records.DefaultRecordBatchBuilder(2, codec, producer[0] >= 0, *producer, 1 << 24)
    for i, (key, value) in enumerate(records):
        builder.append(i, time_ms or int(time.time() * 1000), key, value, [])
    return bytes(builder.build())


def produce_request(name: str | None, topic: str, partition: int, data: bytes) -> bytes:
    return text(name) + struct.pack(">hi", -1, 60000) + one_partition(topic, partition, struct.pack(">i", len(data)) + data)


class Transactions:
    """A transactional producer. A transaction begins with its first step."""

    def __init__(self, client: Client, name: str) -> None:
        client.find_coordinator()
        self.client, self.name = client, name
        self.producer = client.new_producer(name)
        self.who = text(name) + struct.pack(">qh", *self.producer)
        self.sequence: dict[tuple[str, int], int] = {}

    def produce(self, topic: str, value: bytes, partition: int = 0, time_ms: int | None = None, key: bytes = b"k") -> None:
        self.client.call(ADD_PARTITIONS, 0, self.who + one_partition(topic, partition), -2)
        sequence = self.sequence.get((topic, partition), 0)
        data = batch([(key, value)], time_ms, (*self.producer, sequence))
        self.client.call(PRODUCE, 3, produce_request(self.name, topic, partition, data), -22)
        self.sequence[topic, partition] = sequence + 1

    def offset(self, group: str, topic: str, offset: int) -> None:
        self.client.call(ADD_OFFSETS, 0, self.who + text(group), 4)
        body = text(self.name) + text(group) + struct.pack(">qh", *self.producer)
        self.client.call(TRANSACTION_COMMIT, 0, body + one_partition(topic, 0, struct.pack(">q", offset) + text("")), -2)

    def end(self, commit: bool = True) -> None:
        self.client.call(END_TRANSACTION, 0, self.who + struct.pack(">?", commit), 4)
