"""Generated packages beside Confluent's serializers, and with the handlers and processes that services have."""
import asyncio
import importlib
import json
import os
import signal
import subprocess
import sys
import threading
import time
import urllib.request
from decimal import Decimal

import confluent_kafka
import pytest
from confluent_kafka.schema_registry import (
    Schema,
    SchemaReference,
    SchemaRegistryClient,
)
from confluent_kafka.schema_registry.avro import AvroSerializer
from confluent_kafka.serialization import MessageField, SerializationContext
from pydantic import BaseModel, Field

ORDER = {"title": "Order", "type": "object", "required": ["total"], "properties": {
    "total": {"type": "integer", "minimum": 0}, "note": {"type": "string"}}}
CODECS = ("gzip", "snappy", "lz4", "zstd")
JSON_TOPICS = {"blocking": {}, "threaded": {"retry": ["100ms"]}, "signals": {}, "batches": {"retry": ["100ms"], "mode": "shadow"},
               "bill": {"retry": ["100ms"]}, "bills": {"retry": ["100ms"]},
               "held": {"partitions": 2, "mode": "shadow"}, **{codec: {} for codec in CODECS}}


def record(name, **fields):
    return {"type": "record", "name": name, "fields": [{"name": field, "type": kind} for field, kind in fields.items()]}


# Two of the order's types refer to Money, which refers to Currency.
AVRO = {"iso.Currency": ({"type": "enum", "name": "Currency", "namespace": "iso", "symbols": ["EUR", "USD"]}, []),
        "shop.Money": (record("shop.Money", amount={"type": "bytes", "logicalType": "decimal", "precision": 6, "scale": 2},
                              currency="iso.Currency"), ["iso.Currency"]),
        "shop.Line": (record("shop.Line", price="Money"), ["shop.Money"]),
        "tax.Tax": (record("tax.Tax", due=["null", "shop.Money"]), ["shop.Money"]),
        "avro-value": (record("shop.Order", lines={"type": "array", "items": "shop.Line"}, tax="tax.Tax"), ["shop.Line", "tax.Tax"]),
        "either-value": (["shop.Line", "tax.Tax"], ["shop.Line", "tax.Tax"])}
PROTO = {"order.proto": 'import "common/line.proto"; import "common/tax.proto"; message Cancelled { message Why {} } '
                        "message Order { repeated Line lines = 1; Tax tax = 2; }",
         "common/line.proto": 'import "common/money.proto"; message Line { Money price = 1; }',
         "common/tax.proto": 'import "common/money.proto"; message Tax { Money due = 1; }',
         "common/money.proto": 'import "google/protobuf/timestamp.proto"; message Money { int64 cents = 1; google.protobuf.Timestamp at = 2; }'}
PROTO = {name: 'syntax = "proto3"; package theirs; ' + text for name, text in PROTO.items()}


def avro_schema(subject):
    text, references = AVRO[subject]
    return Schema(json.dumps(text), "AVRO", [SchemaReference(name, name, 1) for name in references])


@pytest.fixture(scope="module")
def registry(writ):
    return SchemaRegistryClient({"url": writ["admin"]})


@pytest.fixture(scope="module")
def shop(writ, registry, tmp_path_factory):
    """The package for asyncio. The default one is `blocking_shop`."""
    directory = tmp_path_factory.mktemp("services")
    env = os.environ | {"WRIT_SERVER": writ["admin"], "WRIT_TOKEN": writ["token"]}
    for subject in AVRO:
        registry.register_schema(subject, avro_schema(subject))
    bundle = PROTO["order.proto"] + "".join(f"\n//// file {name}\n{text}" for name, text in PROTO.items() if name != "order.proto")
    topics = {name: {"value": {"format": "json", "schema": ORDER}} | fields for name, fields in JSON_TOPICS.items()}
    for name in ("avro", "either"):
        text, references = AVRO[f"{name}-value"]
        topics[name] = {"value": {"format": "avro", "framing": "confluent", "accept": "compatible", "schema": text,
                                  "references": {kind: kind for kind in references}}}
    topics["protos"] = {"value": {"format": "protobuf", "framing": "confluent", "subjects": "record", "schema": bundle}}
    documents = [{"kind": "Team", "name": "t"}, {"kind": "Producer", "name": "p", "team": "t", "topics": ["*"], "principals": ["anonymous"]},
                 *({"kind": "Topic", "name": name, "team": "t"} | fields for name, fields in topics.items())]
    (directory / "all.yaml").write_text("\n---\n".join(map(json.dumps, documents)))
    for words in ("apply -f all.yaml", "generate python service_shop --asyncio", "generate python blocking_shop"):
        subprocess.run(["writ", *words.split()], cwd=directory, env=env, check=True, timeout=120)
    for name, text in PROTO.items():
        (directory / name).parent.mkdir(exist_ok=True)
        (directory / name).write_text(text)
    subprocess.run([sys.executable, "-m", "grpc_tools.protoc", "-I.", "--python_out=.", *PROTO], cwd=directory, check=True, timeout=120)
    sys.path[:0] = map(str, (directory, directory / "service_shop", directory / "blocking_shop"))
    return importlib.import_module("service_shop")


def module(topic):
    return importlib.import_module("service_shop." + topic)


def run(coroutine):
    return asyncio.run(asyncio.wait_for(coroutine, 90))


def produce(writ, topic, *values, partition=0):
    producer, failures = confluent_kafka.Producer({"bootstrap.servers": writ["bootstrap"]}), []
    for value in values:
        producer.produce(topic, value, partition=partition, on_delivery=lambda error, _: failures.append(error))
    assert producer.flush(60) == 0 and not any(failures), failures


def orders(*totals):
    return [b'{"total":%d}' % total for total in totals]


async def read(shop, writ, topic, count, group="g"):
    consumer, seen = shop.Consumer(writ, group=group), []

    @consumer.on(topic)
    async def handle(event):
        seen.append(event)
        if len(seen) == count:
            consumer.stop()
    await consumer.run()
    return seen


def read_blocking(writ, name):
    package, topic = importlib.import_module("blocking_shop"), importlib.import_module("blocking_shop." + name).TOPIC
    with package.Consumer(writ["bootstrap"], "blocking", topic, registry=writ["admin"]) as consumer:
        return consumer.poll(60).value


def test_avro_with_references(shop, writ, registry):
    money = {"amount": Decimal("12.34"), "currency": "USD"}
    for name, value in (("avro", {"lines": [{"price": money}], "tax": {"due": money}}), ("either", {"price": money})):
        serialize = AvroSerializer(registry, avro_schema(f"{name}-value"), conf={"auto.register.schemas": False})
        data = serialize(value, SerializationContext(name, MessageField.VALUE))
        with urllib.request.urlopen(f"{writ['admin']}/schemas/ids/{int.from_bytes(data[1:5])}", timeout=60) as response:
            assert json.load(response)["references"]
        produce(writ, name, data)
        for event in (*run(read(shop, writ, module(name).TOPIC, 1)), read_blocking(writ, name)):
            prices = [event.lines[0].price, event.tax.due] if name == "avro" else [event.price]
            assert {(price.amount, price.currency) for price in prices} == {(Decimal("12.34"), "USD")}


# It needs a process of its own, because its messages have the same full names as the package's.
SERIALIZER = """
import json, sys
import order_pb2
from confluent_kafka.schema_registry import SchemaRegistryClient, record_subject_name_strategy
from confluent_kafka.schema_registry.protobuf import ProtobufSerializer
from confluent_kafka.serialization import MessageField, SerializationContext
registry, money = SchemaRegistryClient({"url": sys.argv[1]}), json.loads(sys.argv[2])
for value in (order_pb2.Order(lines=[{"price": money}], tax={"due": money}), order_pb2.Cancelled()):
    serialize = ProtobufSerializer(type(value), registry, {"subject.name.strategy": record_subject_name_strategy})
    print(serialize(value, SerializationContext("protos", MessageField.VALUE)).hex())
"""


def python(program, *arguments):
    return {"args": [sys.executable, "-c", program, *arguments], "text": True,
            "env": os.environ | {"PYTHONPATH": os.pathsep.join(sys.path[:3])}}


def test_protobuf_with_references(shop, writ, registry):
    money = {"cents": 5, "at": {"seconds": 7}}
    lines = subprocess.check_output(**python(SERIALIZER, writ["admin"], json.dumps(money)), timeout=120)
    written = [bytes.fromhex(line) for line in lines.split()]
    assert registry.get_schema(int.from_bytes(written[0][1:5])).references
    produce(writ, "protos", *written)
    protos = module("protos")
    assert run(read(shop, writ, protos.TOPIC, 2)) == [protos.Order(lines=[{"price": money}], tax={"due": money}), protos.Cancelled()]
    assert read_blocking(writ, "protos") == written[0]

    with urllib.request.urlopen(f"{writ['admin']}/schemas/ids/{int.from_bytes(written[0][1:5])}?format=serialized", timeout=60) as response:
        serialized = json.load(response)["schema"]
    with pytest.raises(shop.Undecodable, match="Cancelled.Why"):
        protos.TOPIC.value.decode_framed(b"", serialized, b"\4\0\0")


@pytest.mark.parametrize("codec", CODECS)
def test_compression(shop, writ, codec):
    topic, totals, sizes = module(codec), [1, -1, 2], []

    async def main():
        async with shop.Producer(writ, compression_type=codec) as producer:
            transport = producer._connection[0]._transport
            send = transport.produce
            transport.produce = lambda partition, batch, **options: sizes.append(len(batch)) or send(partition, batch, **options)
            return await asyncio.gather(*(producer.send(topic.Order(total=n, note="ab" * 2000), topic.TOPIC) for n in totals),
                                        return_exceptions=True)
    first, invalid, last = run(main())
    assert (first, invalid.path, last) == (0, "/total", 1) and max(sizes) < 2000
    assert [order.total for order in run(read(shop, writ, topic.TOPIC, 2))] == [1, 2]
    theirs = confluent_kafka.Consumer({"bootstrap.servers": writ["bootstrap"], "group.id": "theirs", "auto.offset.reset": "earliest"})
    theirs.subscribe([codec])
    assert [json.loads(message.value())["total"] for message in theirs.consume(2, 60)] == [1, 2]
    theirs.close()


def test_a_def_handler_is_retried_and_committed(shop, writ):
    threaded, seen = module("threaded"), []
    produce(writ, "threaded", *orders(0, 1, 2))
    consumer = shop.Consumer(writ, group="g")

    @consumer.on(threaded.TOPIC)
    def handle(order, record):
        assert threading.current_thread() is not threading.main_thread()
        seen.append((order.total, record.attempts))
        if seen[-1] == (1, 0):
            raise ValueError("no")
        if len(seen) == 4:
            consumer.stop()
    run(consumer.run())
    assert [each for each in seen if not each[1]] == [(0, 0), (1, 0), (2, 0)] and (1, 1) in seen
    produce(writ, "threaded", *orders(3))
    assert run(read(shop, writ, threaded.TOPIC, 1))[0].total == 3


SERVICE = """
import asyncio, json, signal, sys, time
from service_shop import Consumer, signals
consumer = Consumer(json.loads(sys.argv[1]), group=sys.argv[2])

@consumer.on(signals.TOPIC)
def handle(order):
    print("began", order.total, flush=True)
    sys.stdin.readline()
    print("ended", order.total)

async def beside_other_work():
    await asyncio.gather(consumer.run(), asyncio.Event().wait())

async def in_a_server():
    stopping = asyncio.Event()
    asyncio.get_running_loop().add_signal_handler(signal.SIGTERM, stopping.set)
    running = asyncio.create_task(consumer.run())
    await stopping.wait()
    consumer.stop()
    await running

asyncio.run({"alone": consumer.run, "beside": beside_other_work, "server": in_a_server}[sys.argv[2]]())
"""


@pytest.mark.parametrize(("way", "status"), [("alone", -signal.SIGTERM), ("beside", -signal.SIGTERM), ("server", 0)])
def test_sigterm_lets_the_handler_finish(shop, writ, way, status):
    produce(writ, "signals", *orders(0, 1, 2))
    with subprocess.Popen(**python(SERVICE, json.dumps(dict(writ)), way), stdin=subprocess.PIPE, stdout=subprocess.PIPE) as service:
        try:
            assert service.stdout.readline() == "began 0\n"
            service.terminate()
            time.sleep(1)
            lines = service.communicate("\n", timeout=60)[0].splitlines()
        finally:
            service.kill()
    assert (lines[0], lines[-1].split()[0], service.returncode) == ("ended 0", "ended", status)
    assert run(read(shop, writ, module("signals").TOPIC, 1, way))[0].total == (int(lines[-1].split()[1]) + 1) % 3


def test_a_blocking_handler_keeps_its_partition(shop, writ):
    produce(writ, "blocking", *orders(*range(400)))
    consumer, seen = shop.Consumer(writ, group="g", session_timeout_ms=6000, heartbeat_interval_ms=500), []

    @consumer.on(module("blocking").TOPIC)
    async def handle(order):
        time.sleep(0.02)  # noqa: ASYNC251
        seen.append(order.total)
        if order.total == 399:
            consumer.stop()
    run(consumer.run())
    produce(writ, "blocking", *orders(400))
    assert seen == list(range(400)) and run(read(shop, writ, module("blocking").TOPIC, 1))[0].total == 400


async def run_batches(shop, writ, topic, handle, is_done):
    from faststream import Context
    broker, context = importlib.import_module("service_shop.faststream").Broker(writ), Context()

    @broker.on(topic.TOPIC, group="f", batch=True)
    async def handler(events: list[topic.Order], records: list[shop.Record] = context):
        handle([(event.total, each.attempts) for event, each in zip(events, records, strict=True)])
    await broker.start()
    try:
        while not is_done():  # `run` has a time limit
            await asyncio.sleep(0.05)
    finally:
        await broker.stop()


def test_a_failed_batch_is_retried_without_its_undecodable_record(shop, writ):
    batches, seen = module("batches"), []
    produce(writ, "batches", *orders(1), b"{", *orders(2))

    def handle(batch):
        seen.extend(batch)
        if any(attempts == 0 for _, attempts in batch):
            raise ValueError("no")
    run(run_batches(shop, writ, batches, handle, lambda: len(seen) >= 4))
    assert sorted(seen) == [(1, 0), (1, 1), (2, 0), (2, 1)]
    assert run(read(shop, writ, shop.Topic("batches.dead.f", batches.TOPIC.key), 1, "f")) == [b"{"]


def test_without_retry_a_bad_record_holds_only_the_rest_of_its_partition(shop, writ):
    held, failed, seen = module("held"), [], []
    produce(writ, "held", *orders(1), b"{", *orders(2))
    produce(writ, "held", *orders(3), partition=1)

    def handle(batch):
        if not failed:
            failed.extend(batch)
            raise ValueError("no")
        seen.extend(total for total, _ in batch)
        if sorted(seen) == [1, 3]:
            produce(writ, "held", *orders(4), partition=1)
    run(run_batches(shop, writ, held, handle, lambda: 4 in seen))
    assert sorted(seen) == [1, 3, 4]


class Bill(BaseModel):
    total: Decimal = Field(lt=100)


@pytest.mark.parametrize("is_batch", [False, True])
def test_own_models_in_def_handlers(shop, writ, is_batch):
    topic, group, seen = module("bills" if is_batch else "bill").TOPIC, "f", []
    produce(writ, topic.name, *orders(1, 100, 2))

    def handle(bill: Bill):
        seen.append((bill, threading.current_thread() is threading.main_thread()))

    def handle_all(bills: list[Bill]):
        for bill in bills:
            handle(bill)

    async def serve():
        if is_batch:
            service = importlib.import_module("service_shop.faststream").Broker(writ)
            service.on(topic, group=group, batch=True)(handle_all)
        else:
            service = shop.Consumer(writ, group=group)
            service.on(topic)(handle)
        async with service:
            if is_batch:
                await service.start()
            while len(seen) < 2:  # `run` has a time limit
                await asyncio.sleep(0.05)
    run(serve())
    assert seen == [(Bill(total=1), False), (Bill(total=2), False)]
    assert run(read(shop, writ, shop.Topic(topic.dead_letter_topic(group), topic.key), 1, group)) == orders(100)
