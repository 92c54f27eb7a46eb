"""Only a topic without a contract takes a record's age from its timestamp, and the record keeps that age afterwards."""
import contextlib
import time

from kafka import KafkaProducer

import node
from support.command_line import apply
from support.framework_requests import create, policy


def create_without_contract(n: node.Node, name: str, retention_ms: int, partitions: int = 1) -> None:
    apply(n, policy(name, governance="optional"))
    assert create(n, name, partitions, retention_ms=retention_ms)[0] == 0


def send_old(n: node.Node, name: str, age_ms: int, partition: int = 0) -> None:
    with contextlib.closing(KafkaProducer(bootstrap_servers=n.kafka, acks="all", retries=100)) as producer:
        producer.send(name, b"old", partition=partition, timestamp_ms=int(time.time() * 1000) - age_ms).get(60)
