"""A node whose processor time can be read, and what a row of the table consists of."""
import ctypes
import itertools
import json
import os
import subprocess
import time
from collections.abc import Callable
from typing import Any, NamedTuple

import confluent_kafka
from support.events_node import EventsNode

TIMEOUT_S = 120
BATCH_BYTES_MAX = 900_000
Measurement = Callable[[], float]  # performs one round, and returns the processor seconds for a record


class Row(NamedTuple):
    name: str
    baseline: str
    target: float | None  # the highest ratio to the baseline, at each size
    prepare: Callable[[int], tuple[Measurement, Measurement]]  # for a size: the job and its baseline
    growth_target: float | None = None  # the highest ratio of the two sizes


class BenchNode(EventsNode):  # type: ignore[misc]
    """Anonymous clients may write to its topics."""

    def __init__(self, program: str) -> None:
        super().__init__("--governance", "optional", "--set", "group-initial-rebalance-delay=0s", "--set", "scrub-rate=0",
                         env={"WRIT_BINARY": program})
        self.program = program
        self.numbers = itertools.count()

    def set_up(self) -> None:
        self.apply({"kind": "Team", "name": "freight"},
                   {"kind": "Policy", "name": "freight", "prefix": "freight.", "webhooks": {"networks": ["127.0.0.1/32"]}},
                   {"kind": "Producer", "name": "depot", "team": "freight", "topics": ["freight.*"], "principals": ["anonymous"]})
        self.produce_batches("freight.uncontracted", [bytes(1000)], 50_000)  # the first writes create the journal's files

    def command(self, *words: str) -> list[str]:
        return [self.program, *words, "--data", self.data]

    def apply(self, *documents: dict[str, Any]) -> None:
        text = "\n---\n".join(map(json.dumps, documents))
        subprocess.run(self.command("apply", "-f", "-"), input=text, text=True, stdout=subprocess.DEVNULL, check=True)

    def new_topic(self, form: str, schema: object, name: str = "", **contract: object) -> str:
        name = name or f"freight.t{next(self.numbers)}"
        self.apply({"kind": "Topic", "name": name, "team": "freight", "partitions": 1, "value": {"format": form, "schema": schema}, **contract})
        return name

    def processor_s(self) -> float:
        clock = ctypes.c_int()
        if error := ctypes.CDLL(None).clock_getcpuclockid(self.pid(), ctypes.byref(clock)):
            raise OSError(error, os.strerror(error))
        return time.clock_gettime(clock.value)

    def await_idle(self) -> None:
        """Work that follows earlier writes must not count for the next job."""
        for _ in range(100):
            before = self.processor_s()
            time.sleep(0.02)
            if self.processor_s() - before < 0.001:
                return

    def time_of(self, job: Callable[[], object]) -> float:
        self.await_idle()
        before = self.processor_s()
        job()
        return self.processor_s() - before

    def produce_batches(self, topic: str, values: list[bytes], count: int, batch: int = 500) -> float:
        """Returns the node's time for a record. One batch is in flight, so their size does not depend on the machine."""
        errors: list[object] = []
        producer = confluent_kafka.Producer({
            "bootstrap.servers": self.kafka, "linger.ms": 60_000, "log_level": 0, "delivery.report.only.error": True,
            "on_delivery": lambda error, _: errors.append(error)})
        batch = min(batch, BATCH_BYTES_MAX // (max(map(len, values)) + 20))
        producer.list_topics(topic, TIMEOUT_S)

        def send() -> None:
            for first in range(0, count, batch):
                for n in range(first, min(first + batch, count)):
                    producer.produce(topic, values[n % len(values)])
                if producer.flush(TIMEOUT_S) or errors:
                    raise RuntimeError(f"{topic}: records were not stored: {errors[:1]}")
        return self.time_of(send) / count


def repeat_until(is_done: Callable[[], bool], what: str) -> None:
    deadline = time.monotonic() + TIMEOUT_S
    while not is_done():
        if time.monotonic() > deadline:
            raise TimeoutError(what)
