"""Handles several records of one partition at a time, and those of one key in order."""
from __future__ import annotations

import asyncio
import collections
import heapq
import logging
import math
from collections.abc import Awaitable, Callable, Sequence
from typing import Any

from ._handlers import Turns
from ._member import (
    FAILURE_PAUSE_FIRST_SECONDS,
    FAILURE_PAUSE_MAX_SECONDS,
    Position,
    is_cancellation,
)

WINDOW_PER_HANDLER = 20  # records from the oldest unfinished one on. A crash can repeat so many.

_log = logging.getLogger(__package__)


class _Item:
    __slots__ = ("is_finished", "number", "raw")

    def __init__(self, number: int, raw: Any) -> None:
        self.number, self.raw, self.is_finished = number, raw, False  # unlike offsets, the numbers never go back


class Scheduler:
    """Serves one Position, which it advances only to the oldest unfinished record.

    If `handle` raises, the record is tried again, and the later records of its key wait. Records without a key have
    no order. When the position ends, the records before the last one that was started are still handled, so that the
    commit covers all that is finished.
    """

    def __init__(self, position: Position, concurrency: int, turns: Turns, handle: Callable[[Any], Awaitable[None]]) -> None:
        self._position, self._concurrency, self._turns, self._handle = position, concurrency, turns, handle
        self._window: collections.deque[_Item] = collections.deque()  # its first item is unfinished
        self._ready: list[tuple[int, _Item]] = []  # a heap of those that no record of their key precedes
        self._following: dict[bytes, collections.deque[_Item]] = {}  # for each key with a ready or running record
        self._added = 0
        self._last_started = -1
        self._first_abandoned = math.inf  # no commit can pass it

    async def add(self, records: Sequence[Any]) -> None:
        """Returns when the last record is in the window, or when the position ends."""
        position = self._position
        for raw in records:
            while len(self._window) >= WINDOW_PER_HANDLER * self._concurrency and not position.is_ending:
                self._start_workers()
                position.room.clear()
                await position.room.wait()
            if position.is_ending:
                return
            item = _Item(self._added, raw)
            self._added += 1
            self._window.append(item)
            position.has_unfinished = True
            if raw.key in self._following:
                self._following[raw.key].append(item)
                continue
            if raw.key is not None:
                self._following[raw.key] = collections.deque()
            self._make_ready(item)
        self._start_workers()

    def _make_ready(self, item: _Item) -> None:
        heapq.heappush(self._ready, (item.number, item))

    def _start_workers(self) -> None:
        """A finished record makes at most one other ready, for which its own worker is free."""
        workers = self._position.workers
        for _ in range(0 if self._position.is_ending else min(len(self._ready), self._concurrency - len(workers))):
            workers.add(asyncio.create_task(self._work()))

    def _may_start(self, worker: asyncio.Task[Any]) -> bool:
        if not self._ready or worker.cancelling():
            return False
        return not self._position.is_ending or self._ready[0][0] < min(self._last_started, self._first_abandoned)

    async def _work(self) -> None:
        worker = asyncio.current_task()
        assert worker
        try:
            while True:  # the window is limited
                if self._turns.is_over():
                    await self._turns.wait()
                if not self._may_start(worker):
                    return
                await self._run(heapq.heappop(self._ready)[1])
        finally:
            self._position.workers.discard(worker)
            self._start_workers()  # in case a handler has cancelled its own task

    async def _run(self, item: _Item) -> None:
        self._last_started = max(self._last_started, item.number)
        try:
            if await self._handle_until_ending(item.raw):
                self._finish(item)
        finally:
            if not item.is_finished and self._position.is_ending:
                self._first_abandoned = min(self._first_abandoned, item.number)
            elif not item.is_finished:
                self._make_ready(item)

    async def _handle_until_ending(self, raw: Any) -> bool:
        pause_seconds: float = FAILURE_PAUSE_FIRST_SECONDS
        while True:  # until the position ends
            try:
                await self._handle(raw)
                return True
            except (Exception, asyncio.CancelledError) as error:
                if is_cancellation(error):
                    raise
                _log.exception("the record %s/%d/%d failed; its key waits %g s and tries it again",
                               raw.topic, raw.partition, raw.offset, pause_seconds)
            await self._position.pause(pause_seconds)
            if self._position.is_ending:
                return False
            pause_seconds = min(2 * pause_seconds, FAILURE_PAUSE_MAX_SECONDS)

    def _finish(self, item: _Item) -> None:
        key, window, position = item.raw.key, self._window, self._position
        item.is_finished = True
        if following := self._following.get(key):
            self._make_ready(following.popleft())
        else:
            self._following.pop(key, None)
        while window and window[0].is_finished:
            position.next = window.popleft().raw.offset + 1
            position.room.set()
        position.has_unfinished = bool(window)
