"""Sends records with IDs to the partitions of a topic with `once`."""
import contextlib
import re
from collections.abc import Callable, Iterator
from typing import Any

from kafka import KafkaProducer
from kafka.errors import KafkaError

import node
from support.three_nodes import Cluster

PAID = "shop.payments"
TEAM = {"kind": "Team", "name": "orders"}
PRODUCER = {"kind": "Producer", "name": "shop", "team": "orders", "topics": ["shop.*"], "principals": ["anonymous"]}
QUERIES = "writ_once_questions_total"


def total(c: Cluster, metric: str) -> int:
    texts = [str(c.at(n["id"], "GET", "/metrics")[1]) for n in c.status["nodes"]]
    return sum(int(n) for text in texts for n in re.findall(rf"(?m)^{metric} (\d+)", text))


@contextlib.contextmanager
def sender(c: Cluster, retries: int = 600) -> Iterator[Callable[..., Any]]:
    """send(ID, is_key, partition) gives a future. The ID is also the record's value."""
    producer = KafkaProducer(bootstrap_servers=c.kafka.split(","), acks="all", retries=retries, retry_backoff_ms=50)

    def send(name: str, is_key: bool = False, partition: int | None = None) -> Any:
        return producer.send(PAID, name.encode(), key=name.encode() if is_key else None, partition=partition,
                             headers=[("id", name.encode())])
    try:
        yield send
    finally:
        producer.close(timeout=1)


def error_of(future: Any) -> str:
    try:
        future.get(60)
    except KafkaError as error:
        return type(error).__name__
    return ""


def store(futures: list[Any]) -> None:
    assert not any(map(error_of, futures))


def wait_until_keys_need_no_query(c: Cluster, send: Callable[..., Any], sent: list[str]) -> None:
    def needs_none() -> bool:
        before, names = total(c, QUERIES), [f"key-{len(sent) + i}" for i in range(40)]
        sent.extend(names)
        store([send(name, is_key=True) for name in names])
        return before > 0 and total(c, QUERIES) == before
    node.wait(needs_none)
