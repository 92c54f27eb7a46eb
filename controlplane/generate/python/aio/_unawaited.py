"""Finds the calls of send whose failure nobody has seen, and makes the process fail at its exit.

A program that awaits send gets each outcome. One that starts it as a task may end first, or never ask for its result.
"""
from __future__ import annotations

import asyncio
import atexit
import logging
import os
import weakref
from typing import Any

from ._errors import SendError
from ._exit_status import fail_at_exit, run_at_child_exit

_log = logging.getLogger(__package__)


class _Sends:
    def __init__(self) -> None:
        self._reset()
        atexit.register(self._exit)
        if hasattr(os, "register_at_fork"):
            os.register_at_fork(after_in_child=self._reset)

    def _reset(self) -> None:
        self.unfinished: set[object] = set()  # one item for each call whose caller has no outcome
        self._unseen = 0  # failures of tasks that no longer exist
        self._failed: weakref.WeakSet[asyncio.Task[Any]] = weakref.WeakSet()
        self._loops: weakref.WeakSet[asyncio.AbstractEventLoop] = weakref.WeakSet()

    def watch_process(self) -> None:
        run_at_child_exit(self._exit)

    def note_failure(self) -> None:
        """Is called in the task in which send raises a SendError."""
        task, loop = asyncio.current_task(), asyncio.get_running_loop()
        if task:
            self._failed.add(task)
        if loop not in self._loops:
            self._loops.add(loop)
            self._watch_loop(loop)

    def _watch_loop(self, watched: asyncio.AbstractEventLoop) -> None:
        """asyncio tells the loop's handler when it destroys a task whose exception was never retrieved."""
        earlier = watched.get_exception_handler()

        def handle(loop: asyncio.AbstractEventLoop, context: dict[str, Any]) -> None:
            if "future" in context and isinstance(context.get("exception"), SendError):
                self._unseen += 1
            if earlier:
                earlier(loop, context)
            else:
                loop.default_exception_handler(context)

        watched.set_exception_handler(handle)

    def _exit(self) -> None:
        # A task that still exists shows only in this attribute whether its exception was retrieved.
        unseen = self._unseen + sum(getattr(task, "_log_traceback", False) and isinstance(task.exception(), SendError)
                                    for task in list(self._failed))
        if unseen or self.unfinished:
            _log.error("%d records were not stored, and %d were not confirmed, in calls of send that nobody awaited",
                       unseen, len(self.unfinished))
            fail_at_exit()
        self._reset()


sends = _Sends()
