"""A production cluster on which the service billing answers orders, as a member of its team meets it.

The clients note when each record was sent and when it had become readable, and never ask Writ what is overdue."""
import base64
import collections
import contextlib
import http.client
import json
import ssl
import time
from collections.abc import Iterator
from typing import Any

from confluent_kafka import (
    Consumer,
    KafkaError,
    KafkaException,
    Producer,
    TopicPartition,
)

from node import wait
from support.events_node import connect, request
from support.machines import Machines

ORDERS, CAPTURED, REFUSED, GROUP = "shop.orders", "payments.captured", "payments.refused", "payments-billing"
RETRIES, DEAD = f"{ORDERS}.retry-1.{GROUP}", f"{ORDERS}.dead.{GROUP}"
PARTITIONS = 4
PATIENCE_S = 120
ATTEMPT_S = 2
NODES = 1, 2, 3


def contract(name: str, value: dict[str, Any], **more: Any) -> dict[str, Any]:
    return {"kind": "Topic", "name": name, "team": name.split(".")[0], "partitions": PARTITIONS, "value": value,
            "key": {"partitioner": "any"}, **more}


def json_value(**properties: str) -> dict[str, Any]:
    return {"format": "json", "schema": {"type": "object", "properties": {k: {"type": v} for k, v in properties.items()}}}


PAYMENT = {"type": "record", "name": "Payment", "fields": [{"name": "order", "type": "string"}, {"name": "cents", "type": "long"}]}
BILLING = {"kind": "Producer", "name": "billing", "team": "payments", "topics": ["payments.*"], "principals": ["billing"],
           "groups": [GROUP]}
DOCUMENTS = [
    {"kind": "Team", "name": "shop"},
    {"kind": "Team", "name": "payments", "members": ["sam", "billing"]},
    {"kind": "Producer", "name": "web", "team": "shop", "topics": [ORDERS], "principals": ["web"]},
    {"kind": "Grant", "name": "web", "principals": ["web"], "role": "producer", "topics": [ORDERS], "transactional_ids": ["web-*"]},
    {"kind": "Grant", "name": "payments", "principals": ["team:payments"], "role": "consumer", "topics": [ORDERS], "groups": [GROUP]},
    contract(ORDERS, json_value(order_id="string", total="number") | {"tombstones": "allow"}, retry=["100ms"], index=["/order_id"]),
    contract(CAPTURED, {"format": "avro", "schema": PAYMENT}, rules=[{"name": "positive", "expression": "value.cents > 0"}]),
    contract(REFUSED, json_value(order_id="string", why="string"), mode="quarantine"),
    BILLING,
]


def payment(order: str, cents: int = 5) -> bytes:
    """In Avro. Both numbers must fit in one byte."""
    return bytes([2 * len(order)]) + order.encode() + bytes([2 * cents])


def refusal(order: str, why: object = "no funds") -> bytes:
    return json.dumps({"order_id": order, "why": why}).encode()


def order_in(topic: str, value: bytes) -> str | None:
    return value[1:1 + value[0] // 2].decode() if topic == CAPTURED else json.loads(value).get("order_id")


class Cluster:
    def __init__(self, machines: Machines) -> None:
        self.machines, self.up = machines, set(NODES)
        (machines.dir / "shop.yaml").write_text("\n---\n".join(map(json.dumps, DOCUMENTS)))
        machines.type("""writ init --production --out prod --backup /mnt/backup/writ --hosts broker-1,broker-2,broker-3
            for host in broker-1 broker-2 broker-3; do ssh $host sudo sh < prod/$host.sh; done""")
        self.tls = ssl.create_default_context(cafile=machines.dir / "prod/ca.crt")
        self.passwords = {"administrator": (machines.dir / "prod/administrator.login").read_text().strip().split(":")[1]}
        for user in "sam", "web", "billing":
            self.passwords[user] = self.writ("administrator", f"user add {user} 2>/dev/null").strip()
        self.writ("administrator", "apply -f shop.yaml")

    def writ(self, user: str, words: str) -> str:
        servers = ",".join(f"https://broker-{n}:9192" for n in sorted(self.up))
        login = f"WRIT_SERVER={servers} WRIT_CA=prod/ca.crt WRIT_TOKEN='{user}:{self.passwords[user]}'"
        return str(self.machines.type(f"{login} writ {words}"))

    def get(self, path: str, at: int = 0, user: str = "sam") -> Any:
        """The body, or None if the node cannot respond now."""
        login = base64.b64encode(f"{user}:{self.passwords[user]}".encode()).decode()
        with contextlib.closing(connect(self.machines.local(f"https://broker-{at or min(self.up)}:9192"), self.tls)) as connection:
            try:
                reply = request(connection, "GET", path, headers={"Authorization": "Basic " + login})
            except (OSError, http.client.HTTPException):
                return None
        assert reply.status in (200, 503), reply
        return reply.json if reply.status == 200 else None

    def kill(self, *nodes: int) -> None:
        self.machines.kill(*nodes)
        self.up -= set(nodes)

    def start(self) -> None:
        for n in set(NODES) - self.up:
            self.machines.type(f"ssh broker-{n} sudo systemctl restart writ; until [ -s {self.machines.of(n)}/pid ]; do sleep 0.02; done")
        self.up = set(NODES)
        wait(lambda: all(self.machines.get(n, "/syncz") == 200 for n in NODES), PATIENCE_S)

    def settings(self, user: str) -> dict[str, Any]:
        return {"bootstrap.servers": self.machines.local("broker-1:9093,broker-2:9093,broker-3:9093"), "security.protocol": "sasl_ssl",
                "ssl.ca.location": f"{self.machines.dir}/prod/ca.crt", "sasl.mechanism": "SCRAM-SHA-512", "sasl.username": user,
                "sasl.password": self.passwords[user], "reconnect.backoff.max.ms": 200, "retry.backoff.max.ms": 200, "log_level": 0}


class Writer:
    """A producer that waits for each record."""

    def __init__(self, cluster: Cluster, user: str, **settings: Any) -> None:
        self.client = Producer(cluster.settings(user) | {"linger.ms": 0, "acks": "all"} | settings)

    def attempt(self, topic: str, value: bytes | None, partition: int, **more: Any) -> KafkaError | None:
        errors: list[KafkaError | None] = []
        self.client.produce(topic, value, partition=partition, on_delivery=lambda error, _: errors.append(error), **more)
        assert self.client.flush(PATIENCE_S) == 0
        return errors[0]

    def send(self, topic: str, value: bytes | None, partition: int, **more: Any) -> None:
        error = self.attempt(topic, value, partition, **more)
        assert error is None, (topic, value, error)


class Transactions(Writer):
    """It aborts what an earlier one of the same user has left open."""

    def __init__(self, cluster: Cluster, user: str) -> None:
        super().__init__(cluster, user, **{"transactional.id": {"web": "web-1", "billing": "payments-1"}[user],
                                           "transaction.timeout.ms": 600_000})
        self.client.init_transactions(PATIENCE_S)

    def begin(self, topic: str, value: bytes, partition: int) -> None:
        self.client.begin_transaction()
        self.send(topic, value, partition)

    def end(self, commit: bool) -> None:
        (self.client.commit_transaction if commit else self.client.abort_transaction)(PATIENCE_S)


class Reader:
    """The service's group, and a reader of committed records."""

    def __init__(self, cluster: Cluster) -> None:
        self.client = Consumer(cluster.settings("billing") | {
            "group.id": GROUP, "enable.auto.commit": False, "enable.partition.eof": True, "fetch.wait.max.ms": 10,
            "isolation.level": "read_committed"})

    def end(self, topic: str, partition: int) -> int:
        """The last stable offset."""
        ends: list[int] = []

        def ask() -> bool:
            with contextlib.suppress(KafkaException):
                self.client.list_topics(topic, ATTEMPT_S)  # or the client keeps to a dead leader
                ends.append(self.client.get_watermark_offsets(TopicPartition(topic, partition), ATTEMPT_S)[1])
            return bool(ends)
        wait(ask, PATIENCE_S)
        return ends[0]

    def commit(self, topic: str, *partitions: int) -> None:
        offsets = [TopicPartition(topic, p, self.end(topic, p)) for p in partitions]

        def is_committed() -> bool:
            with contextlib.suppress(KafkaException):
                return not any(p.error for p in self.client.commit(offsets=offsets, asynchronous=False))
            return False
        wait(is_committed, PATIENCE_S)

    def export(self, *topics: str) -> dict[str, list[Any]]:
        unfinished = {(topic, p) for topic in topics for p in range(PARTITIONS)}
        self.client.assign([TopicPartition(topic, p, 0) for topic, p in unfinished])
        records, deadline = collections.defaultdict(list), time.monotonic() + PATIENCE_S
        while unfinished:
            assert time.monotonic() < deadline, unfinished
            if (record := self.client.poll(1)) is None:
                continue
            if not record.error():
                records[record.topic()].append(record)
            elif record.error().code() == KafkaError._PARTITION_EOF:
                unfinished.discard((record.topic(), record.partition()))
        self.client.unassign()
        return records


@contextlib.contextmanager
def production() -> Iterator[Cluster]:
    with Machines() as machines:
        yield Cluster(machines)
