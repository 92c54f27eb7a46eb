"""Confluent's serializers for Python, as an application uses them (README.md, "Clients of the registry")."""
import os
import time
from typing import Any

from confluent_kafka import Consumer, Producer
from confluent_kafka.schema_registry import (
    Schema,
    SchemaRegistryClient,
    topic_subject_name_strategy,
)
from confluent_kafka.schema_registry.avro import AvroDeserializer, AvroSerializer
from confluent_kafka.schema_registry.error import SchemaRegistryError
from confluent_kafka.schema_registry.json_schema import JSONDeserializer, JSONSerializer
from confluent_kafka.schema_registry.protobuf import (
    ProtobufDeserializer,
    ProtobufSerializer,
)
from confluent_kafka.serialization import MessageField, SerializationContext
from orders import ID, JSON, TOTAL, avro, files_order_class, order_class
from steps import BOOTSTRAP, PREFIX, RECORDS, Skip, check, hurt, step

URLS = os.environ["CLIENTS_REGISTRY"].split(",")
TOKEN = os.environ["WRIT_TOKEN"]
CONTRACT = os.environ["CLIENTS_AVRO_TOPIC"]


NOTE = {"name": "note", "type": ["null", "string"], "default": None}
CUSTOMER = {"name": "customer", "type": "string"}
AVRO = avro(ID, TOTAL)


def client(turn: int = 0, token: bool = False) -> SchemaRegistryClient:
    """Each begins with another node."""
    settings = {"url": ",".join(URLS[turn:] + URLS[:turn])}
    if token:
        settings["basic.auth.user.info"] = "operator:" + TOKEN
    return SchemaRegistryClient(settings)


def exchange(topic: str, write: Any, read: Any, values: list[Any]) -> None:
    """Sends each value through one serializer, and reads all back through another's node."""
    context = SerializationContext(topic, MessageField.VALUE)
    producer = Producer({"bootstrap.servers": BOOTSTRAP})
    failed: list[Any] = []
    for value in values:
        producer.produce(topic, write(value, context), on_delivery=lambda e, _: failed.append(e) if e else None)
        producer.poll(0)
    producer.flush(30)
    check(not failed, f"not stored: {failed[:1]}")
    consumer = Consumer({"bootstrap.servers": BOOTSTRAP, "group.id": topic, "auto.offset.reset": "earliest"})
    consumer.subscribe([topic])
    found, end = [], time.monotonic() + 30
    while len(found) < len(values) and time.monotonic() < end:
        for message in consumer.consume(len(values), 0.2):
            check(not message.error(), message.error())
            found.append(read(message.value(), context))
    consumer.close()
    check(sorted(map(str, found)) == sorted(map(str, values)), f"{len(found)} of {len(values)} read")


ORDERS = [{"id": f"o-{i}", "total": i / 4} for i in range(RECORDS)]


@step("avro")
def _avro() -> str:
    exchange(PREFIX + "avro", AvroSerializer(client(), AVRO), AvroDeserializer(client(1)), ORDERS)
    return f"{RECORDS} records; the serializer registered their schema"


@step("json")
def _json() -> str:
    exchange(PREFIX + "json", JSONSerializer(JSON, client()), JSONDeserializer(None, schema_registry_client=client(1)),
             ORDERS)
    return f"{RECORDS} records; the serializer registered their schema"


@step("protobuf")
def _protobuf() -> str:
    if "PROTOBUF" not in client()._rest_client.get("schemas/types"):
        raise Skip("the registry has no Protobuf")
    order = order_class()
    settings = {"use.deprecated.format": False}
    exchange(PREFIX + "protobuf", ProtobufSerializer(order, client(), settings),
             ProtobufDeserializer(order, settings, client(1)), [order(**o) for o in ORDERS])
    return f"{RECORDS} records; the serializer registered their schema"


@step("latest")
def _latest() -> str:
    topic = PREFIX + "latest"
    client().register_schema(topic + "-value", Schema(AVRO, "AVRO"))
    write = AvroSerializer(client(1), conf={"auto.register.schemas": False, "use.latest.version": True,
                                            "subject.name.strategy": topic_subject_name_strategy})
    exchange(topic, write, AvroDeserializer(client(2)), ORDERS)
    return "written with the latest version, without registering"


def refused(what: Any) -> SchemaRegistryError:
    began = time.monotonic()
    try:
        what()
    except SchemaRegistryError as e:
        check(time.monotonic() - began < 2, "refused only after it was tried again")
        return e
    raise AssertionError("not refused")


@step("evolve")
def _evolve() -> str:
    subject = PREFIX + "evolve-value"
    first = client().register_schema(subject, Schema(AVRO, "AVRO"))
    second = client(1).register_schema(subject, Schema(avro(ID, TOTAL, NOTE), "AVRO"))
    check(first != second and client(2).lookup_schema(subject, Schema(AVRO, "AVRO")).version == 1, "two versions")
    breaks = Schema(avro(ID, TOTAL, CUSTOMER), "AVRO")
    check(not client().test_compatibility(subject, breaks), "compatible, though it is not")
    error = refused(lambda: client().register_schema(subject, breaks))
    check(error.error_code == 40901 and "customer" in error.error_message, error)
    return str(error)


@step("contract")
def _contract() -> str:
    exchange(CONTRACT, AvroSerializer(client(), AVRO), AvroDeserializer(client(1)),
             [{"id": f"{PREFIX}{i}", "total": 1.0} for i in range(3)])
    other = AvroSerializer(client(), avro(ID, TOTAL, NOTE))
    context = SerializationContext(CONTRACT, MessageField.VALUE)
    error = refused(lambda: other({"id": "a", "total": 1.0, "note": None}, context))
    check(error.http_status_code < 500 and "proposal" in error.error_message, error)
    return str(error)


@step("files")
def _files() -> str:
    topic, order = os.environ["CLIENTS_FILES_TOPIC"], files_order_class()
    context = SerializationContext(topic, MessageField.VALUE)
    write = ProtobufSerializer(order, client(), {"use.deprecated.format": False, "auto.register.schemas": False,
                                                 "use.latest.version": True})
    read = ProtobufDeserializer(order, {"use.deprecated.format": False}, client(1))
    value = order(id=PREFIX, total={"amount": 9.5, "unit": 1})
    data = write(value, context)
    check(read(data, context) == value, "what was read is not what was written")
    failed: list[Any] = []
    producer = Producer({"bootstrap.servers": BOOTSTRAP})
    producer.produce(topic, data, on_delivery=lambda e, _: failed.append(e) if e else None)
    check(producer.flush(30) == 0 and not failed, f"not stored: {failed}")
    return "written with the latest version, whose references the serializer has read"


@step("administration")
def _administration() -> str:
    subject, admin = PREFIX + "gone-value", client(token=True)
    admin.register_schema(subject, Schema(AVRO, "AVRO"))
    check(refused(lambda: client().delete_subject(subject)).http_status_code == 401, "deleted without a token")
    admin.set_compatibility(subject, "FULL")
    check(client(1).get_compatibility(subject) == "FULL", "the level")
    check(admin.delete_subject(subject) == [1] and subject not in client(1).get_subjects(), "deleted")
    admin.delete_subject(subject, permanent=True)
    return "level set, subject deleted softly and for good; the token is the password"


@step("node-killed")
def _node_killed() -> str:
    subject = PREFIX + "killed-value"
    number = client().register_schema(subject, Schema(AVRO, "AVRO"))
    killed = hurt("kill", PREFIX + "killed")
    began = time.monotonic()
    for turn in range(len(URLS)):
        check(client(turn).get_schema(number).schema_type == "AVRO", "the schema")
    read_s = time.monotonic() - began
    client().register_schema(subject, Schema(avro(ID, TOTAL, NOTE), "AVRO"))
    took_s = time.monotonic() - began
    hurt("start")
    return f"node {killed} killed: read from the others within {read_s:.1f} s, registered after {took_s:.1f} s"
