"""The package of `writ generate python --asyncio` against aiokafka with pydantic alone, for unsigned JSON.
Run it with `tests/clients/python-async/run WRIT WORK bench [RECORDS]`."""
import asyncio
import importlib
import statistics
import subprocess
import sys
import tempfile
import time
from pathlib import Path

import aiokafka
import pydantic

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "system"))
from support.events_node import EventsNode

from node import BINARY

RECORDS, ROUNDS, SENDERS, PARTITIONS = int(sys.argv[1]) if sys.argv[1:] else 50_000, 5, 500, 3
SCHEMA = {"title": "Order", "type": "object", "required": ["id", "total", "note"], "properties": {
    "id": {"type": "string"}, "total": {"type": "number", "minimum": 0}, "note": {"type": "string"}}}


class Order(pydantic.BaseModel):
    id: str
    total: float
    note: str


def now():
    return time.perf_counter(), time.process_time()


def since(start):
    return [end - begin for end, begin in zip(now(), start, strict=True)]


async def produce(send, model):
    async def sender(first):
        for n in range(first, RECORDS, SENDERS):
            await send(model(id=f"o-{n}", total=n, note="x" * 100))
    start = now()
    await asyncio.gather(*map(sender, range(SENDERS)))
    return since(start)


class Counter:
    """Measures from the first record to the last, so that joining the group does not count."""

    def __init__(self, stop):
        self.stop, self.count, self.start, self.times = stop, 0, None, None

    async def handle(self, _order):
        self.count += 1
        if self.count == 1:
            self.start = now()
        elif self.count == RECORDS:
            self.times = since(self.start)
            self.stop()


async def alone(n, group):
    async with aiokafka.AIOKafkaProducer(bootstrap_servers=n.kafka, enable_idempotence=True, max_batch_size=512 << 10) as producer:
        sent = await produce(lambda o: producer.send_and_wait("shop.t", o.model_dump_json().encode(), o.id.encode()), Order)
    counter = Counter(lambda: None)
    async with aiokafka.AIOKafkaConsumer("shop.t", bootstrap_servers=n.kafka, group_id=group, auto_offset_reset="earliest") as consumer:
        while not counter.times:
            for records in (await consumer.getmany(timeout_ms=1000)).values():
                for record in records:
                    await counter.handle(Order.model_validate_json(record.value))
    return sent, counter.times


async def generated(n, group):
    package, topic = importlib.import_module("bench"), importlib.import_module("bench.shop_t")
    async with package.Producer(n.status) as producer:
        sent = await produce(lambda o: producer.send(o, key=o.id), topic.Order)
    consumer = package.Consumer(n.status, group=group)
    counter = Counter(consumer.stop)
    consumer.on(topic.TOPIC)(counter.handle)
    await consumer.run()
    return sent, counter.times


def main():
    with EventsNode("--set", "group-initial-rebalance-delay=0s") as n, tempfile.TemporaryDirectory() as directory:
        n.make_topic("shop.t", PARTITIONS, value={"format": "json", "schema": SCHEMA})
        subprocess.run([BINARY, "generate", "python", directory, "--asyncio", "--package", "bench", "--data", n.data], check=True)
        sys.path.insert(0, directory)
        rounds = [[asyncio.run(way(n, f"{way.__name__}-{i}")) for way in (alone, generated)] for i in range(ROUNDS)]
    for step, action in enumerate(("send", "handle")):
        for clock, name in enumerate(("elapsed", "processor")):
            base, own = (statistics.median(r[way][step][clock] for r in rounds) / RECORDS * 1e6 for way in (0, 1))
            ratio = statistics.median(r[0][step][clock] / r[1][step][clock] for r in rounds)
            print(f"{action:6} {name:9} time per record: aiokafka {base:5.1f} us, generated {own:5.1f} us; rate {ratio:.0%}")


if __name__ == "__main__":
    main()
