"""The application's time for a record with a generated package, beside the client that the package is built on."""
import asyncio
import functools
import importlib
import subprocess
import sys
import time
import uuid
from collections.abc import Awaitable, Callable, Iterator
from typing import Any, NamedTuple

import aiokafka
import baseline_codecs
import confluent_kafka
import shipments
from measuring import TIMEOUT_S, BenchNode, Measurement, Row, repeat_until

RECORDS, IN_FLIGHT = 3000, 500  # of the usual size
SIZES = (1, 10)
KEY = b"depot-0042"
BYTES_IN_BLOCKING = ("protobuf", "msgpack")  # the application encodes these itself


class Job(NamedTuple):
    node: BenchNode
    form: str
    size: int
    has_own_model: bool

    @property
    def records(self) -> int:
        return RECORDS // self.size

    def topic(self, use: str) -> str:
        return f"freight.{self.form}_{use}{self.size}"

    def contract(self, package: str, use: str) -> Any:
        return importlib.import_module(f"{package}.{self.topic(use).replace('.', '_')}").TOPIC

    def to_send(self, make: Callable[[Any], Any], sources: list[Any]) -> list[Any]:
        return [make(source) for source in sources] * (IN_FLIGHT // self.size // len(sources))


@functools.cache
def generate_packages(node: BenchNode) -> None:
    for job in (Job(node, form, size, False) for form in shipments.FORMATS for size in SIZES):
        for use in ("sent", "read"):
            node.new_topic(job.form, shipments.SCHEMAS[job.form], job.topic(use))
        node.produce_batches(job.topic("read"), shipments.encoded(job.form, job.size), job.records)
    for package, options in (("blocking", []), ("asynchronous", ["--asyncio"])):
        subprocess.run(node.command("generate", "python", f"{node.base}/{package}", "--package", package, *options),
                       capture_output=True, check=True)
        sys.path.append(f"{node.base}/{package}")


class Stopwatch:
    """Runs from the first record to the last, so that joining the group does not count."""

    def __init__(self, count: int) -> None:
        self.count, self.left, self.began_s, self.record_s = count, count, 0.0, 0.0

    def is_last(self) -> bool:
        if self.left == self.count:
            self.began_s = time.process_time()
        self.left -= 1
        if self.left == 0:
            self.record_s = (time.process_time() - self.began_s) / (self.count - 1)
        return self.left == 0


def time_sending(job: Job, values: list[Any], send: Callable[[Any], object], flush: Callable[[float], object]) -> float:
    began_s = 0.0
    for turn in range(1 + job.records // len(values)):  # the first one connects
        for value in values:
            send(value)
        if flush(TIMEOUT_S):
            raise TimeoutError("the acknowledgements")
        began_s = began_s if turn else time.process_time()
    return (time.process_time() - began_s) / job.records


def send_with_confluent(job: Job) -> float:
    codec, topic = baseline_codecs.for_blocking(job.form), job.topic("sent")
    producer = confluent_kafka.Producer({"bootstrap.servers": job.node.kafka, "enable.idempotence": True, "log_level": 0})
    return time_sending(job, job.to_send(codec.make, shipments.values(job.size)),
                        lambda value: producer.produce(topic, codec.encode(value), KEY), producer.flush)


def send_with_blocking(job: Job) -> float:
    codec, topic = baseline_codecs.for_blocking(job.form), job.contract("blocking", "sent")
    with importlib.import_module("blocking").Producer(job.node.kafka) as producer:
        if job.form in BYTES_IN_BLOCKING:
            return time_sending(job, job.to_send(codec.make, shipments.values(job.size)),
                                lambda value: producer.send(topic, codec.encode(value), key=KEY), producer.flush)
        return time_sending(job, job.to_send(topic.decode, shipments.encoded(job.form, job.size)),
                            lambda value: producer.send(topic, value, key=KEY), producer.flush)


def consume_with_confluent(job: Job) -> float:
    decode, stopwatch = baseline_codecs.for_blocking(job.form).decode, Stopwatch(job.records)
    consumer = confluent_kafka.Consumer({"bootstrap.servers": job.node.kafka, "group.id": uuid.uuid4().hex, "auto.offset.reset": "earliest"})
    consumer.subscribe([job.topic("read")])

    def consume() -> bool:
        while (message := consumer.poll(1)) is not None:
            decode(message.value())
            if stopwatch.is_last():
                return True
        return False
    repeat_until(consume, "the records")
    consumer.close()
    return stopwatch.record_s


def consume_with_blocking(job: Job) -> float:
    decode, stopwatch = baseline_codecs.for_blocking(job.form).decode, Stopwatch(job.records)
    is_bytes = job.form in BYTES_IN_BLOCKING
    with importlib.import_module("blocking").Consumer(job.node.kafka, uuid.uuid4().hex, job.contract("blocking", "read")) as consumer:
        for record in consumer:
            _ = decode(record.value) if is_bytes else record.value
            if stopwatch.is_last():
                consumer.commit()
                break
    return stopwatch.record_s


async def time_concurrent_sending(job: Job, values: list[Any], send: Callable[[Any], Awaitable[object]]) -> float:
    began_s = 0.0
    for turn in range(1 + job.records // len(values)):
        await asyncio.gather(*map(send, values))
        began_s = began_s if turn else time.process_time()
    return (time.process_time() - began_s) / job.records


async def send_with_aiokafka(job: Job) -> float:
    codec, topic = baseline_codecs.for_asyncio(job.form), job.topic("sent")
    async with aiokafka.AIOKafkaProducer(bootstrap_servers=job.node.kafka, enable_idempotence=True, max_batch_size=512 << 10) as producer:
        return await time_concurrent_sending(job, job.to_send(codec.make, shipments.values(job.size)),
                                             lambda value: producer.send_and_wait(topic, codec.encode(value), KEY))


async def send_with_asyncio(job: Job) -> float:
    topic = job.contract("asynchronous", "sent")
    make = baseline_codecs.Shipment.model_validate_json if job.has_own_model else topic.value.decode
    async with importlib.import_module("asynchronous").Producer(job.node.status) as producer:
        return await time_concurrent_sending(job, job.to_send(make, shipments.encoded(job.form, job.size)),
                                             lambda value: producer.send(value, topic, key=KEY))


async def consume_with_aiokafka(job: Job) -> float:
    decode, stopwatch = baseline_codecs.for_asyncio(job.form).decode, Stopwatch(job.records)

    async def handle(_shipment: object) -> None:
        stopwatch.is_last()
    async with aiokafka.AIOKafkaConsumer(job.topic("read"), bootstrap_servers=job.node.kafka, group_id=uuid.uuid4().hex,
                                         auto_offset_reset="earliest") as consumer:
        while stopwatch.left > 0:
            for records in (await consumer.getmany(timeout_ms=1000)).values():
                for record in records:
                    await handle(decode(record.value))
    return stopwatch.record_s


async def consume_with_asyncio(job: Job) -> float:
    consumer, stopwatch = importlib.import_module("asynchronous").Consumer(job.node.status, group=uuid.uuid4().hex), Stopwatch(job.records)

    async def handle(_shipment: Any) -> None:
        if stopwatch.is_last():
            consumer.stop()
    handle.__annotations__ = {"_shipment": baseline_codecs.Shipment} if job.has_own_model else {}
    consumer.on(job.contract("asynchronous", "read"))(handle)
    await consumer.run()
    return stopwatch.record_s


def in_event_loop(function: Callable[[Job], Awaitable[float]]) -> Callable[[Job], float]:
    return lambda job: asyncio.run(asyncio.wait_for(function(job), TIMEOUT_S))


def rows(node: BenchNode) -> Iterator[Row]:
    def row(name: str, baseline: str, target: float, pair: tuple[Callable[[Job], float], ...], form: str, has_own_model: bool = False) -> Row:
        def prepare(size: int) -> tuple[Measurement, Measurement]:
            generate_packages(node)
            job = Job(node, form, size, has_own_model)
            return functools.partial(pair[0], job), functools.partial(pair[1], job)
        return Row("Python, " + name, baseline, target, prepare)

    for verb, coroutines in (("send", (send_with_asyncio, send_with_aiokafka)), ("consume", (consume_with_asyncio, consume_with_aiokafka))):
        pair = tuple(map(in_event_loop, coroutines))
        yield row(f"asyncio: {verb} your own model", "aiokafka, pydantic", 1.3, pair, "json", has_own_model=True)
        for form, title in shipments.FORMATS.items():
            yield row(f"asyncio: {verb} {title}", "aiokafka, " + baseline_codecs.for_asyncio(form).library, 1.3, pair, form)
    for verb, pair in (("send", (send_with_blocking, send_with_confluent)), ("consume", (consume_with_blocking, consume_with_confluent))):
        for form, title in shipments.FORMATS.items():
            yield row(f"blocking: {verb} {title}", "confluent-kafka, " + baseline_codecs.for_blocking(form).library,
                      2 if (verb, form) == ("send", "json") else 1.5, pair, form)
