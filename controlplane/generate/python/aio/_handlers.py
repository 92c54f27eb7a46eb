"""Calls handlers so that the event loop goes on running, because it also sends the consumer's heartbeats."""
from __future__ import annotations

import asyncio
import concurrent.futures
import contextvars
import inspect
import time
from collections.abc import Callable, Hashable
from typing import Any

TURN_SECONDS = 0.01
FREE_ITERATIONS = 10  # of the event loop between two turns; a request and its response need several
THREADS_MAX = 40  # for each handler and each unit of concurrency, so that so many partitions can be busy
CONCURRENT_THREADS_MAX = 1000  # for each handler


class Turns:
    """Limits the time for which the handlers of all partitions occupy one iteration of the event loop."""

    def __init__(self) -> None:
        self._ends: float | None = None
        self._queue = asyncio.Lock()

    def _forget(self) -> None:
        self._ends = None

    def is_over(self) -> bool:
        if self._ends is None:
            self._ends = time.monotonic() + TURN_SECONDS
            asyncio.get_running_loop().call_soon(self._forget)
        return time.monotonic() >= self._ends

    async def wait(self) -> None:
        """Partitions get their next turn in the order of their calls."""
        async with self._queue:
            for _ in range(FREE_ITERATIONS):
                await asyncio.sleep(0)
        self.is_over()


def is_async(handler: Callable[..., object]) -> bool:
    return any(map(inspect.iscoroutinefunction, (handler, inspect.unwrap(handler), type(handler).__call__)))


class ThreadedHandler:
    """Calls a handler that is not `async def` in a thread.

    A lambda, method or other callable object may only return the awaitable that does the work. It is called in the
    event loop from the moment at which it returns one, or fails for lack of a loop.
    """

    def __init__(self, handler: Callable[..., object], concurrency: int = 1) -> None:
        self._handler = handler
        self._is_plain_function = inspect.isfunction(handler) and handler.__name__ != "<lambda>"
        self._needs_loop = False
        # The loop's own threads resolve names and call the registry, which must not wait for handlers.
        self._threads = concurrent.futures.ThreadPoolExecutor(min(THREADS_MAX * concurrency, CONCURRENT_THREADS_MAX), "writ-handler")
        self._last_calls: dict[Hashable, concurrent.futures.Future[object]] = {}

    def _run(self, *arguments: Any) -> object:
        try:
            return self._handler(*arguments)
        except StopIteration as error:  # asyncio's futures cannot hold it
            raise RuntimeError("the handler raised StopIteration") from error

    async def _call_in_thread(self, sequence: Hashable, *arguments: Any) -> object:
        last = self._last_calls.get(sequence)
        if last and not last.done():  # a thread goes on when its task is cancelled
            await asyncio.gather(asyncio.wrap_future(last), return_exceptions=True)
        call = self._last_calls[sequence] = self._threads.submit(contextvars.copy_context().run, self._run, *arguments)
        try:
            return await asyncio.wrap_future(call)
        finally:
            if call.done() and self._last_calls.get(sequence) is call:
                del self._last_calls[sequence]

    async def __call__(self, sequence: Hashable, *arguments: Any) -> None:
        """Calls with an equal `sequence` never overlap."""
        if self._needs_loop:
            result = self._handler(*arguments)
        else:
            try:
                result = await self._call_in_thread(sequence, *arguments)
            except RuntimeError as error:
                if self._is_plain_function or not str(error).startswith(("no running event loop", "There is no current event loop")):
                    raise
                self._needs_loop = True
                result = self._handler(*arguments)
        if inspect.isawaitable(result):
            self._needs_loop = not self._is_plain_function
            await result
