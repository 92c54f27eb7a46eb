"""The measurements of run_outbox. Each producer and relay is a process of its own, and is timed after its first record."""
import argparse
import asyncio
import contextlib
import importlib
import json
import multiprocessing
import os
import pathlib
import random
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Iterator
from typing import Any

import confluent_kafka
import sqlalchemy
from sqlalchemy.ext.asyncio import create_async_engine

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path += [str(ROOT / path) for path in ("deploy/wheel", "tests/clients/lib", "tests/system")]
from governed import postgres_server
from writ_broker.node import Node

RATIO_MIN, LATENCY_MAX_MS = 0.5, 20
IN_FLIGHT = 2000  # of the plain producer for asyncio
PROBES, PATIENCE_S = 100, 300
LINE = {"type": "object", "required": ["article", "count"], "properties": {"article": {"type": "string"}, "count": {"type": "integer"}}}
ORDER = {"type": "object", "required": ["id", "total", "lines"],
         "properties": {"id": {"type": "string"}, "total": {"type": "integer", "minimum": 0}, "lines": {"type": "array", "items": LINE}}}
DOCUMENTS = [{"kind": "Team", "name": "shop"},
             {"kind": "Producer", "name": "shop", "team": "shop", "topics": ["shop.*"], "principals": ["anonymous"]},
             *({"kind": "Topic", "name": f"shop.{name}", "team": "shop", "partitions": 3, "value": {"format": "json", "schema": ORDER}}
               for name in ("orders", "probes"))]
VALUE = json.dumps({"id": "order-1", "total": 1200, "lines": [{"article": f"article-{n}", "count": n} for n in range(8)]}).encode()
COLUMNS = "topic, key, value, headers, route, lane, created_at"


def timed(work: Callable[[], object]) -> tuple[float, float]:
    """Returns the seconds, and the processor seconds of this process."""
    start, used = time.monotonic(), time.process_time()
    work()
    return time.monotonic() - start, time.process_time() - used


def processor_seconds(pid: int | None) -> float:
    fields = pathlib.Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()
    return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")


class Bench:
    def __init__(self, options: argparse.Namespace, node: Node, port: int) -> None:
        self.options, self.config, self.place = options, dict(node.config()), f"shop@127.0.0.1:{port}/shop"
        self.engine = sqlalchemy.create_engine(f"postgresql+psycopg://{self.place}", poolclass=sqlalchemy.NullPool)
        self.writer = importlib.import_module("blocking").Outbox(self.config, self.engine)

    def send(self, db: Any, name: str, key: str) -> None:
        topic = importlib.import_module(f"blocking.shop_{name}").TOPIC
        self.writer.send(db, topic, topic.decode(VALUE), key)

    def produce(self, package: str, result: Any) -> None:
        topic, producer = importlib.import_module(f"{package}.shop_orders").TOPIC, importlib.import_module(package).Producer(self.config)
        order = (topic if package == "blocking" else topic.value).decode(VALUE)
        keys = [f"k{n % self.options.keys}" for n in range(self.options.records)]

        def send(some: list[str]) -> None:
            for key in some:
                producer.send(topic, order, key)
            producer.flush()

        async def send_async(some: list[str]) -> None:
            async def send_each() -> None:
                for key in waiting:
                    await producer.send(order, topic, key=key)
            waiting = iter(some)
            await asyncio.gather(*(send_each() for _ in range(IN_FLIGHT)))

        with asyncio.Runner() as runner:
            run = send if package == "blocking" else lambda some: runner.run(send_async(some))
            if package != "blocking":
                runner.run(producer.start())
            run(keys[:1])
            result.put(timed(lambda: run(keys)))
            if package != "blocking":
                runner.run(producer.stop())

    def _relay(self, package: str) -> None:
        outbox = importlib.import_module(package).Outbox
        if package == "blocking":
            outbox(self.config, sqlalchemy.create_engine(self.engine.url)).run()
        else:
            asyncio.run(outbox(self.config, create_async_engine(f"postgresql+asyncpg://{self.place}")).run())

    @contextlib.contextmanager
    def relay(self, package: str) -> Iterator[Callable[[], float]]:
        """Yields a function that returns its processor seconds."""
        process = multiprocessing.Process(target=self._relay, args=(package,))
        process.start()
        try:
            yield lambda: processor_seconds(process.pid)
        finally:
            process.terminate()
            process.join()

    def wait_until_empty(self, db: Any) -> None:
        deadline = time.monotonic() + PATIENCE_S
        while db.exec_driver_sql("SELECT min(position) FROM writ_outbox").scalar() is not None:
            assert time.monotonic() < deadline
            time.sleep(0.02)

    def prepare(self) -> None:
        with self.engine.begin() as db:
            for key in range(self.options.keys):
                self.send(db, "orders", f"k{key}")
            db.exec_driver_sql("CREATE TABLE samples AS SELECT * FROM writ_outbox; DELETE FROM writ_outbox")

    def rates(self, package: str) -> tuple[float, ...]:
        """Returns the seconds and processor seconds of the producer and of the relay, and the processor seconds of its backend."""
        result: Any = multiprocessing.Queue()
        process = multiprocessing.Process(target=self.produce, args=(package, result))
        process.start()
        plain = result.get(timeout=PATIENCE_S)
        process.join()
        insert = (f"INSERT INTO writ_outbox (id, {COLUMNS}) SELECT md5(random()::text), {COLUMNS} "
                  f"FROM generate_series(1, {self.options.records}), samples LIMIT ")
        with self.relay(package) as used, self.engine.connect().execution_options(isolation_level="AUTOCOMMIT") as db:
            db.exec_driver_sql("VACUUM writ_outbox")
            db.exec_driver_sql(insert + "1")
            self.wait_until_empty(db)
            db.exec_driver_sql(insert + str(self.options.records))
            before = used()
            seconds = timed(lambda: self.wait_until_empty(db))[0]
            backends = db.exec_driver_sql("SELECT pid FROM pg_stat_activity WHERE backend_type = 'client backend' AND pid <> pg_backend_pid()")
            return *plain, seconds, used() - before, sum(map(processor_seconds, backends.scalars()))

    def latency(self, package: str) -> tuple[list[float], float]:
        """Returns the milliseconds from the start of each commit to a consumer, and the cores that an idle relay takes."""
        consumer = confluent_kafka.Consumer({**self.config, "group.id": "probes", "enable.auto.commit": False})
        starts = [confluent_kafka.TopicPartition("shop.probes", n) for n in range(3)]
        consumer.assign([confluent_kafka.TopicPartition(p.topic, p.partition, consumer.get_watermark_offsets(p)[1]) for p in starts])
        times = []
        with self.relay(package) as used, self.engine.connect() as db, contextlib.closing(consumer):
            for n in range(PROBES + 1):
                self.send(db, "probes", f"k{n}")
                start = time.monotonic()
                db.commit()
                assert consumer.poll(PATIENCE_S)
                times.append((time.monotonic() - start) * 1000)
                time.sleep(random.uniform(0.02, 0.06))
            time.sleep(5)
            before = used()
            time.sleep(3)
            return sorted(times[1:]), (used() - before) / 3


def report(bench: Bench, package: str) -> bool:
    rounds, records = [bench.rates(package) for _ in range(bench.options.rounds)], bench.options.records
    plain_s, plain_used, relay_s, relay_used, backend_used = map(statistics.median, zip(*rounds, strict=True))
    times, idle = bench.latency(package)
    print(f"{package}: producer {records / plain_s:.0f}/s ({plain_used / records * 1e6:.1f} us of processor time each), "
          f"relay {records / relay_s:.0f}/s ({relay_used / records * 1e6:.1f} us, and {backend_used / records * 1e6:.1f} us in PostgreSQL), "
          f"ratio {plain_s / relay_s:.2f}; commit to consumer: "
          f"median {statistics.median(times):.1f} ms, 90% {times[PROBES * 9 // 10]:.1f} ms; idle relay {idle:.3f} cores", flush=True)
    return bool(plain_s / relay_s >= RATIO_MIN and statistics.median(times) <= LATENCY_MAX_MS)


def main() -> int:
    parser = argparse.ArgumentParser()
    parser.add_argument("writ")
    for name, default in ("--records", 40_000), ("--keys", 1000), ("--rounds", 3):
        parser.add_argument(name, type=int, default=default)
    options = parser.parse_args()
    multiprocessing.set_start_method("fork")
    with tempfile.TemporaryDirectory() as name, postgres_server("shop") as postgres:
        directory = pathlib.Path(name)
        postgres.tool("pg_ctl", "-D", postgres.data, "-l", "log", "-w", "restart", "-o", f"-h 127.0.0.1 -p {postgres.port} -k {postgres.data}")
        (directory / "all.yaml").write_text("\n---\n".join(map(json.dumps, DOCUMENTS)))
        for package, *words in ["blocking"], ["aio", "--asyncio"]:
            subprocess.run([options.writ, "generate", "python", package, "-f", "all.yaml", *words], cwd=directory, check=True, capture_output=True)
            sys.path.append(str(directory / package))
        with contextlib.closing(Node(options.writ, ["-f", "all.yaml", "--data", "data"], directory)) as node:
            bench = Bench(options, node, postgres.port)
            bench.prepare()
            results = [report(bench, package) for package in ("aio", "blocking")]
    return 0 if all(results) else 1


if __name__ == "__main__":
    sys.exit(main())
