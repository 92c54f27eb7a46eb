"""Confluent's serializers with RecordNameStrategy and TopicRecordNameStrategy, under value.subjects: record."""
import contextlib
import itertools
import json
import sys
import time
from collections.abc import Callable, Iterator
from typing import Any

from confluent_kafka import Consumer, Producer, TopicPartition
from confluent_kafka.schema_registry import (
    SchemaRegistryClient,
    header_schema_id_serializer,
    record_subject_name_strategy,
    topic_record_subject_name_strategy,
)
from confluent_kafka.schema_registry.avro import AvroDeserializer, AvroSerializer
from confluent_kafka.schema_registry.error import SchemaRegistryError
from confluent_kafka.schema_registry.json_schema import JSONDeserializer, JSONSerializer
from confluent_kafka.schema_registry.protobuf import (
    ProtobufDeserializer,
    ProtobufSerializer,
)
from confluent_kafka.serialization import MessageField, SerializationContext
from google.protobuf import (
    descriptor_pb2,
    descriptor_pool,
    json_format,
    message_factory,
)
from suites import needs, suite
from support.record_types_shop import (
    FORMATS,
    PAID,
    PAID_2,
    PLACED,
    REFUNDED,
    Type,
    apply,
    contract,
    delete_subject,
    http_values,
    list_of,
    proposals,
    schema_of,
    set_up,
    writ,
)
from support.webhook_receiver import POLICY, Receiver

from node import Node, main, wait

CASE_DEFAULTS = suite("soak"), needs("serializers")
STRATEGIES = {"record": record_subject_name_strategy, "topic_record": topic_record_subject_name_strategy}


def message_class(space: str, kind: Type) -> Any:
    """What protoc makes of a file that has only this type."""
    file = descriptor_pb2.FileDescriptorProto(name=f"{kind[0].lower()}.proto", package=space, syntax="proto3")
    message = file.message_type.add(name=kind[0])
    for i, field in enumerate(kind[1:]):
        message.field.add(name=field, number=i + 1, type=9, label=1, json_name=field)
    pool = descriptor_pool.DescriptorPool()
    pool.Add(file)
    return message_factory.GetMessageClass(pool.FindMessageTypeByName(f"{space}.{kind[0]}"))


def value_of(kind: Type, **given: str) -> dict[str, str]:
    return {field: given.get(field, field) for field in kind[1:]}


class Application:
    """Each call starts with new serializers, which have cached nothing."""

    def __init__(self, n: Node, form: str, space: str, strategy: str = "record", framing: str = "confluent", registers: bool = True) -> None:
        self.n, self.form, self.space = n, form, space
        self.naming = {"subject.name.strategy": STRATEGIES[strategy]}
        self.settings = {**self.naming, "auto.register.schemas": registers,
                         **({"schema.id.serializer": header_schema_id_serializer} if framing == "header" else {})}
        self.producer = Producer({"bootstrap.servers": n.kafka, "log_level": 3, "linger.ms": 0})

    def registry(self) -> SchemaRegistryClient:
        return SchemaRegistryClient({"url": self.n.me["admin"]})

    def send(self, topic: str, kind: Type, **given: str) -> str:
        """Returns why the record was not stored, or nothing."""
        value: Any = value_of(kind, **given)
        text, context = json.dumps(schema_of(self.form, self.space, kind)), SerializationContext(topic, MessageField.VALUE, [])
        if self.form == "protobuf":
            value = message_class(self.space, kind)(**value)
        write: Callable[..., bytes] = (AvroSerializer(self.registry(), text, conf=self.settings) if self.form == "avro" else
                                       JSONSerializer(text, self.registry(), conf=self.settings) if self.form == "json" else
                                       ProtobufSerializer(type(value), self.registry(), self.settings))
        errors: list[Any] = []
        try:
            data = write(value, context)
        except SchemaRegistryError as e:
            return str(e)
        self.producer.produce(topic, data, headers=context.headers, on_delivery=lambda e, _: errors.append(e))
        assert self.producer.flush(120) == 0
        if errors[0] is None:
            return ""
        with open(f"{self.n.base}/value", "wb") as f:
            f.write(data)
        return str(errors[0]) if context.headers else writ(self.n, "explain", topic, f.name, code=1)

    def read(self, topic: str, *kinds: Type) -> list[dict[str, str]]:
        values: list[dict[str, str]] = []
        with contextlib.closing(Consumer({"bootstrap.servers": self.n.kafka, "group.id": "g", "enable.auto.commit": False,
                                          "fetch.wait.max.ms": 10, "log_level": 3})) as consumer:
            consumer.assign([TopicPartition(topic, 0, 0)])
            end = time.monotonic() + 120
            for kind in kinds:
                message = consumer.poll(end - time.monotonic())
                assert message is not None and not message.error(), values
                context = SerializationContext(topic, MessageField.VALUE, message.headers())
                read: Callable[..., Any] = (
                    AvroDeserializer(self.registry(), conf=self.naming) if self.form == "avro" else
                    JSONDeserializer(None, schema_registry_client=self.registry(), conf=self.naming) if self.form == "json" else
                    ProtobufDeserializer(message_class(self.space, kind), self.naming, self.registry()))
                value = read(message.value(), context)
                values.append(json_format.MessageToDict(value) if self.form == "protobuf" else value)
        return values


@contextlib.contextmanager
def shared() -> Iterator[tuple[Node, Node]]:
    with Node() as without_access, Node() as with_access:
        set_up(without_access, access=False)
        set_up(with_access, access=True)
        yield without_access, with_access


def test_every_format_strategy_and_framing(without_access: Node, with_access: Node) -> None:
    nodes = without_access, with_access
    for i, (n, form, strategy, framing, registers) in enumerate(itertools.product(nodes, FORMATS, STRATEGIES, ("confluent", "header"), (True, False))):
        topic, space = f"shop.all-{i}", f"all{i}"
        apply(n, contract(topic, form, list_of(form, space, PLACED, PAID), {"framing": framing}))
        app = Application(n, form, space, strategy, framing, registers)
        assert (results := [app.send(topic, kind) for kind in (PLACED, PAID)]) == ["", ""], (form, app.settings, results)
        assert app.read(topic, PLACED, PAID) == http_values(n, topic) == [value_of(PLACED), value_of(PAID)]
        reason = app.send(topic, REFUNDED)
        assert "does not list" in reason or (reason and (framing == "header" or not registers)), reason


def test_a_new_version_is_proposed(without_access: Node, with_access: Node) -> None:
    nodes = without_access, with_access
    for i, (n, form, strategy) in enumerate(itertools.product(nodes, FORMATS, STRATEGIES)):
        topic, space = f"shop.new-{i}", f"new{i}"
        apply(n, contract(topic, form, list_of(form, space, PLACED, PAID), {"accept": "compatible", "compatibility": "BACKWARD"}))
        app = Application(n, form, space, strategy)
        assert app.send(topic, PAID) == "" and "proposal" in app.send(topic, PAID_2), (form, strategy)
        (proposal,) = proposals(n, topic)
        writ(n, "proposal", "accept", str(proposal))
        assert [app.send(topic, kind) for kind in (PAID_2, PAID, PLACED)] == ["", "", ""], (form, strategy)
        assert app.read(topic, PAID, PAID_2)[1] == value_of(PAID_2) and not proposals(n, topic)


def test_two_topics_share_a_subject(without_access: Node, _: Node) -> None:
    n = without_access
    apply(n, {"kind": "Policy", "name": "eager", "prefix": "shop.eager-", "proposals": "compatible"})
    for form in FORMATS:
        space, app = f"both_{form}", Application(n, form, f"both_{form}")
        eager, second, strict = f"shop.eager-{form}", f"shop.eager-2-{form}", f"shop.strict-{form}"
        apply(n, *(contract(topic, form, list_of(form, space, PLACED, PAID), {"compatibility": "BACKWARD"}) for topic in (eager, second, strict)))
        assert [app.send(topic, PAID) for topic in (eager, second, strict)] == ["", "", ""]
        assert [app.send(topic, kind) for topic in (eager, second) for kind in (PAID_2, PAID, PLACED)] == [""] * 6, form
        assert "contract lacks" in app.send(strict, PAID_2) and len(proposals(n, strict)) == 1
        apply(n, contract(strict, form, list_of(form, space, PLACED, PAID_2), {"accept": "latest", "compatibility": "BACKWARD"}),
              accept=("breaks-schema",))
        assert app.send(strict, PAID_2) == "" and "schema.retired" in app.send(strict, PAID) and not proposals(n, strict)


def protobuf_list(space: str) -> str:
    """A oneof of types that have their own files."""
    files = "".join(f"//// file {kind[0].lower()}.proto\n{list_of('protobuf', space, kind)}" for kind in (PLACED, PAID))
    return (f'syntax = "proto3";\npackage {space};\nimport "placed.proto";\nimport "paid.proto";\n'
            f"message Event {{ oneof type {{ Placed placed = 1; Paid paid = 2; }} }}\n{files}")


def test_everything_that_reads_records(_: Node, n: Node) -> None:
    rules = [{"name": "cash", "expression": "!has(value.method) || value.method != 'cash'"}]
    with Receiver() as receiver:
        apply(n, POLICY)
        for i, (form, is_oneof, is_closed) in enumerate((f, o, c) for f in FORMATS for o in {False, f == "protobuf"} for c in (False, True)):
            topic, space, framing = f"shop.read-{i}", f"read{i}", ("confluent", "header")[is_closed]
            schema = protobuf_list(space) if is_oneof else list_of(form, space, PLACED, PAID)
            personal = {"mode": "mask", "subject": "/customer", **({"show": ["/id", "/method"]} if is_closed else {"fields": ["/email", "/customer"]})}
            terms = {"personal": personal, "index": ["/customer"], "mode": "quarantine"}
            apply(n, contract(topic, form, schema, {"framing": framing}, rules=rules, **terms))
            app = Application(n, form, space, "topic_record", framing)
            assert app.send(topic, PLACED, id="order-1", customer=f"c-{i}") == app.send(topic, PAID) == app.send(topic, PAID, method="cash") == ""
            assert [delete_subject(n, f"{topic}-{space}.{name}") for name in ("Placed", "Paid")] == [[200, 200]] * 2
            assert len(http_values(n, topic)) == 2, (form, http_values(n, topic))
            apply(n, contract(topic, form, schema, {"framing": framing}, **terms),
                  receiver.hook(f"hook-{i}", topic, start="earliest"))
            writ(n, "redrive", topic)
            masked = [{"id": "order-1"}, {"id": "id", "method": "method"}, {"id": "id", "method": "cash"}]
            wait(lambda name=f"hook-{i}": len(receiver.of(name)) == 3)
            for values in (app.read(topic, PLACED, PAID, PAID), http_values(n, topic, cleared=False),
                           [d.json for d in receiver.of(f"hook-{i}")]):
                shown = [{k: v for k, v in value.items() if v} for value in values]
                assert len(shown) == len(masked) and all(value in shown for value in masked), (form, is_oneof, is_closed, values)
            assert json.loads(writ(n, "read", topic, "-o", "json").splitlines()[0])["value"] == value_of(PLACED, id="order-1", customer=f"c-{i}")
            writ(n, "erase", "--subject", f"c-{i}", "--topic", topic, "--reference", f"r-{i}", "--accept", "loses-records")
            assert [value["method"] for value in http_values(n, topic)] == ["method", "cash"]


if __name__ == "__main__":
    main(sys.modules[__name__])
