"""A seeded simulation of a consumer with `concurrency`: a scripted partition, failing handlers and rebalances."""
import asyncio
import collections
import importlib
import logging
import random
import subprocess
import sys
import types
from collections.abc import Iterator
from typing import Any
from unittest import mock

import pytest
from aiokafka import TopicPartition

PARTITION, RECORDS = TopicPartition("t", 0), 300


@pytest.fixture(scope="module")
def package(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Any]:
    directory = tmp_path_factory.mktemp("scheduler")
    (directory / "t.yaml").write_text("{kind: Topic, name: t, team: t, value: {format: bytes}}")
    subprocess.run(["writ", "generate", "python", "scheduled", "--asyncio", "-f", "t.yaml"], cwd=directory, check=True, timeout=60)
    sys.path.insert(0, str(directory / "scheduled"))
    importlib.import_module("scheduled.t")
    logging.disable(logging.ERROR)
    with mock.patch("scheduled._scheduler.FAILURE_PAUSE_FIRST_SECONDS", 0), mock.patch("scheduled._scheduler.WINDOW_PER_HANDLER", 4), \
            mock.patch("scheduled._member.COMMIT_INTERVAL_SECONDS", 0), mock.patch("scheduled._member.BUSY_SECONDS", 0.001):
        yield importlib.import_module("scheduled")
    logging.disable(logging.NOTSET)


class World:
    """Stands for aiokafka's consumer and for the application, and checks each commit and each call."""

    def __init__(self, seed: int) -> None:
        self.random = random.Random(seed)
        self.concurrency, self.failure_rate = self.random.choice([2, 5, 30]), self.random.choice([0, 0, 0.1])
        keys = [None, *(b"%d" % n for n in range(self.random.choice([1, 5, 100])))]
        self.log = [types.SimpleNamespace(topic="t", partition=0, offset=offset, key=self.random.choice(keys), value=b"%d" % offset, headers=())
                    for offset in sorted(self.random.sample(range(2 * RECORDS), RECORDS))]
        self.keys = {raw.offset: raw.key for raw in self.log}
        self.position = self.committed = self.running_max = 0
        self.is_paused = False
        self.running: set[int] = set()
        self.finished: collections.Counter[int] = collections.Counter()
        self.faults: list[object] = []

    async def take_time(self) -> None:
        for _ in range(self.random.choice([0, 1, 2, 10])):
            await asyncio.sleep(0)

    async def getmany(self, timeout_ms: int) -> dict[Any, list[Any]]:
        await asyncio.sleep(0)
        records = [] if self.is_paused else [raw for raw in self.log if raw.offset >= self.position][:self.random.randint(1, 60)]
        if records:
            self.position = records[-1].offset + 1
        return {PARTITION: records} if records else {}

    async def commit(self, offsets: dict[Any, int]) -> None:
        self.committed = offsets[PARTITION]
        self.faults += [("committed unfinished", offset) for offset in self.keys if offset < self.committed and not self.finished[offset]]

    def pause(self, _: object) -> None:
        self.is_paused = True

    def resume(self, _: object) -> None:
        self.is_paused = False

    def seek(self, _: object, offset: int) -> None:
        self.position = offset

    def subscribe(self, *_: object, **__: object) -> None:
        pass

    async def stop(self) -> None:
        pass

    async def handle(self, event: bytes) -> None:
        offset = int(event)
        if key := self.keys[offset]:
            self.faults += [("overtaken", other) for other in self.keys if self.keys[other] == key
                            and (other in self.running or (other < offset and not self.finished[other]))]
        self.running.add(offset)
        self.running_max = max(self.running_max, len(self.running))
        try:
            await self.take_time()
            if self.random.random() < self.failure_rate:
                raise self.random.choice([ValueError, asyncio.CancelledError])
            self.finished[offset] += 1
        finally:
            self.running.remove(offset)


async def simulate(package: Any, world: World, grace: float) -> None:
    """Each member is stopped at a random moment, and the next one continues at the committed offset."""
    async def value(_topic: object, raw: Any) -> Any:
        return raw.value

    async def hand_back(_topic: object, _group: str, _raw: object, error: BaseException) -> None:
        raise error

    consumer = package.Consumer({}, group="g", concurrency=world.concurrency)
    consumer.on(package.t.TOPIC)(world.handle)
    reader, turns = types.SimpleNamespace(value=value, hand_back=hand_back), package._handlers.Turns()
    while world.committed <= world.log[-1].offset and not world.faults:
        world.position, world.is_paused = world.committed, False
        with mock.patch.object(package._member, "GroupConsumer", return_value=world):
            member = package._member.Member({}, ["t"], grace, lambda *work: consumer._handle(reader, turns, *work))
        running = asyncio.create_task(member.run())
        for _ in range(world.random.randint(1, 100)):
            await world.take_time()
        member.stop()
        await running
        assert not world.running


@pytest.mark.parametrize("seed", range(24))
def test_order_and_commits(package: Any, seed: int) -> None:
    world, grace = World(seed), 60 if seed % 2 else 0
    asyncio.run(asyncio.wait_for(simulate(package, world, grace), 120))
    assert world.faults == [] and world.finished.keys() == world.keys.keys()
    assert 1 < world.running_max <= world.concurrency
    if grace and not world.failure_rate:
        assert set(world.finished.values()) == {1}, "a stop has repeated records"


@pytest.mark.parametrize("concurrency", [0, -1, 1.5, "2", 10**6])
def test_concurrency_is_checked(package: Any, concurrency: object) -> None:
    with pytest.raises(ValueError, match="concurrency"):
        package.Consumer({}, group="g", concurrency=concurrency)
