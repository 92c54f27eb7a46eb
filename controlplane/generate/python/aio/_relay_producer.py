"""Takes a relay's entries to the cluster. It never makes the relay wait, and gives each entry its outcome."""
from __future__ import annotations

import asyncio
import collections
import logging
from collections.abc import Sequence
from typing import Any, NamedTuple

from ._config import Config
from ._errors import Quarantined, Rejected
from ._framing import Registry
from ._outbox_table import Frame, Route, route_of
from ._relay import Entry
from ._sender import Sender, TopicWriter
from ._sign import Signer

TIMEOUT_SECONDS = 3600  # the relay has a shorter limit of its own
_log = logging.getLogger(__package__)


class _Result:
    """Stands in for a record's future. Unlike a future's callbacks, it acts before the partition's next batch is built."""

    __slots__ = ("_entry", "done")

    def __init__(self, entry: Entry) -> None:
        self._entry, self.done = entry, entry.is_withdrawn

    def set_result(self, _: object) -> None:
        self._entry.stored()

    def set_exception(self, error: BaseException) -> None:
        entry = self._entry
        if isinstance(error, Quarantined):  # the cluster has it, and another attempt would add a copy
            _log.error("the outbox's record %s for %s is quarantined: %s", entry.id, entry.topic, error)
            entry.stored()
        elif isinstance(error, Rejected):
            entry.rejected(error.code, str(error))
        else:
            entry.unavailable(str(error) or repr(error))


class _Way(NamedTuple):
    route: Route
    writer: TopicWriter
    identifiers: dict[Frame, bytes]


class RelayProducer:
    """Connects when it has a record, and again after `close`."""

    def __init__(self, config: Config, options: dict[str, Any], signer: Signer | None, codec: int) -> None:
        self._options, self._signer, self._codec = config.aiokafka() | options, signer, codec
        self._registry = Registry(config)
        self._sender: Sender | None = None
        self._connecting = asyncio.Lock()
        self._ways: dict[str, _Way] = {}  # by the text of the route
        self._openings: dict[str, tuple[collections.deque[Entry], asyncio.Task[None]]] = {}  # by topic

    def send(self, entries: Sequence[Entry]) -> None:
        for entry in entries:
            way = self._ways.get(entry.route)
            if way and way.route.topic not in self._openings:
                self._write(way, entry)
                continue
            try:
                topic = route_of(entry.route).topic
            except ValueError as error:
                entry.malformed(error)
                continue
            if topic not in self._openings:
                self._openings[topic] = collections.deque(), asyncio.create_task(self._send_when_open(topic))
            self._openings[topic][0].append(entry)

    def _write(self, way: _Way, entry: Entry) -> None:
        result: Any = _Result(entry)
        try:
            key, value, headers, hashed = entry.record(way.route, way.identifiers, self._signer)
        except (ValueError, TypeError) as error:
            entry.malformed(error)
            return
        try:
            way.writer.write(key, value, headers, hashed, result)
        except Exception as error:  # noqa: BLE001 (it becomes the entry's outcome)
            result.set_exception(error)

    async def _send_when_open(self, topic: str) -> None:
        waiting = self._openings[topic][0]
        while waiting:
            text = waiting[0].route
            try:
                if text not in self._ways and not waiting[0].is_withdrawn():
                    self._ways[text] = await self._open(route_of(text))
            except Exception as error:  # noqa: BLE001 (it becomes the entries' outcome)
                for entry in waiting:
                    if entry.route == text and not entry.is_withdrawn():
                        _Result(entry).set_exception(error)
            entry = waiting.popleft()
            if not entry.is_withdrawn():
                self._write(self._ways[text], entry)
        del self._openings[topic]

    async def _open(self, route: Route) -> _Way:
        async with self._connecting:
            if not self._sender:
                sender = Sender(self._options, TIMEOUT_SECONDS)
                try:
                    await sender.start()
                except BaseException:
                    await sender.close()
                    raise
                self._sender = sender
        writer = await self._sender.open(route.topic, partitioner=route.partitioner or "murmur2", codec=self._codec)
        return _Way(route, writer, {frame: await self._registry.identifier(frame, frame.subject, frame.schema) for frame in route.frames})

    async def close(self) -> None:
        """All entries must be settled."""
        tasks = [task for _, task in self._openings.values()]
        for task in tasks:
            task.cancel()
        await asyncio.gather(*tasks, return_exceptions=True)
        sender, self._sender, self._ways, self._openings = self._sender, None, {}, {}
        if sender:
            await sender.close()
