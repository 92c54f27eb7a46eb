"""A Kafka client that gives up records as Spring and Kafka Connect do."""
import struct
import time
from typing import Any

from kafka.record.default_records import DefaultRecordBatchBuilder

from node import wait
from support.kafka_messages import Connection
from support.teams import apply, topic
from support.users import PASSWORD

UNKNOWN = 3
VALUE = {"format": "json", "schema": {"type": "object", "properties": {"email": {"type": "string"}, "n": {"type": "integer"}}}}
ORDER = b'{"email":"ann@example.com","n":1}'
Headers = list[tuple[str, bytes]]


class Client(Connection):
    def __init__(self, n: Any, who: str = "") -> None:
        super().__init__(n, address=n.inside if who else "")
        if who:
            self.call("SaslHandshake", {"mechanism": "PLAIN"})
            assert self.call("SaslAuthenticate", {"auth_bytes": f"\0{who}\0{PASSWORD}".encode()})["error_code"] == 0

    def create(self, name: str, partitions: int = 7, replicas: int = 5) -> int:
        asked = {"name": name, "num_partitions": partitions, "replication_factor": replicas}
        return int(self.call("CreateTopics", {"topics": [asked], "timeout_ms": 60000})["topics"][0]["error_code"])

    def find(self, name: str, creates: bool = False) -> Any:
        return self.call("Metadata", {"topics": [{"name": name}], "allow_auto_topic_creation": creates})["topics"][0]

    def send(self, name: str, headers: Headers, value: bytes = ORDER) -> int:
        return self.send_batch(name, [headers], value)

    def send_batch(self, name: str, records: list[Headers], value: bytes = ORDER) -> int:
        builder = DefaultRecordBatchBuilder(2, 0, False, -1, -1, -1, 1 << 24)
        for offset, headers in enumerate(records):
            builder.append(offset, int(time.time() * 1000), b"k", value, headers)
        request = {"acks": -1, "timeout_ms": 60000,
                   "topic_data": [{"name": name, "partition_data": [{"records": bytes(builder.build())}]}]}
        errors: list[int] = []

        def is_settled() -> bool:
            self.find(name, creates=True)
            errors.append(self.call("Produce", request, 9)["responses"][0]["partition_responses"][0]["error_code"])
            return errors[-1] not in (UNKNOWN, 5, 6, 19)

        wait(is_settled, seen=lambda: errors[-1])
        return errors[-1]


def spring(prefix: str, name: str, offset: int, message: bytes = b"bank is down", trace: bytes = b"at Bank") -> Headers:
    return [(prefix + "original-topic", name.encode()), (prefix + "original-partition", bytes(4)),
            (prefix + "original-offset", struct.pack(">q", offset)), (prefix + "exception-fqcn", b"ListenerFailed"),
            (prefix + "exception-cause-fqcn", b"Timeout"), (prefix + "exception-message", message),
            (prefix + "exception-stacktrace", trace)]


def connect(name: str, offset: int, message: bytes = b"not Avro") -> Headers:
    return [("__connect.errors." + field, value) for field, value in (
        ("topic", name.encode()), ("partition", b"0"), ("offset", str(offset).encode()),
        ("exception.class.name", b"DataException"), ("exception.message", message))]


def contract(n: Any, name: str, **more: Any) -> None:
    apply(n, None, topic(name, "shop", **{"value": VALUE, "partitions": 1, **more}))
