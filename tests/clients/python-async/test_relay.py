"""Several relays on one SQLite table, with a seeded schedule of pauses, crashes, outages and rejections."""
import collections
import importlib
import json
import logging
import pathlib
import random
import sqlite3
import subprocess
import sys
import types
from collections.abc import Iterator, Mapping
from typing import Any
from unittest import mock

import pytest

KEYS, STEPS, SEEDS = 4, 700, 25
TOPIC = types.SimpleNamespace(name="t", once_header="", once_signature=False, compacted=False)


@pytest.fixture(scope="module")
def m(tmp_path_factory: pytest.TempPathFactory) -> Any:
    directory: pathlib.Path = tmp_path_factory.mktemp("relay")
    (directory / "t.json").write_text(json.dumps({"kind": "Topic", "name": "t", "team": "t", "value": {"format": "bytes"}}))
    subprocess.run(["writ", "generate", "python", "relayed", "--asyncio", "-f", "t.json"], cwd=directory, check=True, timeout=60)
    sys.path.insert(0, str(directory / "relayed"))
    return types.SimpleNamespace(**{name: importlib.import_module(f"relayed._{name}") for name in ("database", "outbox_table", "relay")})


class World:
    """The clock, the database, and a topic with one partition."""

    def __init__(self, m: Any, seed: int) -> None:
        self.m, self.random, self.now = m, random.Random(seed), 0.0
        self.connection = sqlite3.connect(":memory:")
        self.connection.create_function("julianday", 1, lambda _: self.now / 86400 + 2440587.5)
        self.db = type("Sqlite", (m.database.Transaction,), {"_execute": self._execute, "is_atomic": lambda _: True})("sqlite", self)
        self.writer = m.outbox_table.Writer()
        self.committed: list[tuple[bytes, bytes]] = []
        self.invalid: set[bytes] = set()
        self.log: list[tuple[bytes, bytes]] = []
        self.has_faults = True

    def _execute(self, sql: str, parameters: Mapping[str, Any]) -> list[Any]:
        return self.connection.execute(sql, parameters).fetchall()

    def happens(self, chance: float) -> bool:
        return self.has_faults and self.random.random() < chance

    def commit(self) -> None:
        key, value = b"%d" % self.random.randrange(KEYS), b"%d" % len(self.committed)
        table = self.m.outbox_table
        self.writer.add(self.db, table.NewRow(TOPIC, key, value, [], None).columns(table.Route("t")), None)
        self.committed.append((key, value))
        if self.happens(0.05):
            self.invalid.add(value)

    def transact(self, work: Any) -> Any:
        """A failure can come before or after the commit."""
        if self.happens(0.02):
            raise ConnectionError
        result = work(self.db)
        if self.happens(0.02):
            raise ConnectionError
        return result


class Process:
    """A relay whose turn can be paused at each step, and its producer."""

    def __init__(self, world: World) -> None:
        self.world, self.relay = world, world.m.relay.Relay()
        self.queue: collections.deque[Any] = collections.deque()
        self.batch: list[Any] = []  # on the network, where nothing withdraws it
        self.steps = self._turns()

    def _turns(self) -> Iterator[None]:
        relay = self.relay
        while True:
            if relay.needs_restart():
                self.queue.clear()
            try:
                if read := relay.next_read():
                    yield
                    rows = self.world.transact(read)
                    yield
                    self.queue += relay.take(rows)
                if update := relay.next_update():
                    yield
                    self.world.transact(update)
                    yield
                    relay.updated(update)
            except ConnectionError as error:
                relay.database_failed(error)
            yield

    def produce(self) -> None:
        world, batch = self.world, self.batch
        if not batch:
            while self.queue and len(batch) < 3:
                if not (entry := self.queue.popleft()).is_withdrawn():
                    batch.append(entry)
            return
        self.batch = []
        if invalid := [entry for entry in batch if entry.value in world.invalid]:
            for entry in invalid:
                if not entry.is_withdrawn():
                    entry.rejected("rule.failed", "is invalid")
            self.queue.extendleft(reversed(batch))
            return
        is_lost = world.happens(0.05)
        world.log += [] if is_lost else [(entry.key, entry.value) for entry in batch]
        is_confirmed = not is_lost and not world.happens(0.05)
        for entry in batch:
            if entry.is_withdrawn():
                continue
            if is_confirmed:
                entry.stored()
            else:
                entry.unavailable("no response")


@pytest.mark.parametrize("seed", range(SEEDS))
def test_each_record_is_stored_after_the_earlier_ones_of_its_key(m: Any, seed: int, caplog: pytest.LogCaptureFixture) -> None:
    caplog.set_level(logging.CRITICAL)
    world = World(m, seed)
    with mock.patch.multiple(m.relay, clock=lambda: world.now, READ_ROWS=4, WINDOW_ROWS=8):
        processes = [Process(world) for _ in range(3)]
        for step in range(20 * STEPS):
            world.has_faults = step < STEPS
            world.now += 11 if world.happens(0.01) else 0.05
            if world.happens(0.15):
                world.commit()
            if world.invalid and (world.happens(0.02) or not world.has_faults):
                world.invalid.remove(min(world.invalid))
            if world.happens(0.003):
                processes[world.random.randrange(3)] = Process(world)
            for process in processes:
                if world.random.random() < 0.7:
                    next(process.steps)
                if world.random.random() < 0.7:
                    process.produce()
            if not world.has_faults and not m.outbox_table.count(world.db):
                break
    assert m.outbox_table.count(world.db) == 0
    assert sorted(dict.fromkeys(world.log), key=lambda record: record[0]) == sorted(world.committed, key=lambda record: record[0])
