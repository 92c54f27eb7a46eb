"""Makes the process fail if a record was not stored and no exception has told the program."""
from __future__ import annotations

import contextlib
import multiprocessing.util
import os
import sys
import threading
from typing import Any

_FAILED = 120  # Python's exit status if it cannot flush a standard stream
_LAST_PRIORITY = -1000


class _FailingStream:
    """A function of atexit cannot change the exit status, and os._exit would skip the remaining cleanup, such as
    writing the program's open files. But Python fails if its last flush of standard error does."""

    def __init__(self, stream: Any) -> None:
        self._stream = stream

    def __getattr__(self, name: str) -> Any:
        return getattr(self._stream, name)

    def flush(self) -> None:
        if self._stream is not None:
            self._stream.flush()
        if sys.is_finalizing():
            raise OSError("records were not stored")


def fail_at_exit() -> None:
    """Is called while the process ends. An uncaught exception keeps its own exit status."""
    if not hasattr(sys, "last_value") and not isinstance(sys.stderr, _FailingStream):
        sys.stderr = _FailingStream(sys.stderr)


def _end_forked_child() -> None:
    """Such a child ends with os._exit in any case, after it has waited for its threads."""
    if isinstance(sys.stderr, _FailingStream) and multiprocessing.get_start_method() != "spawn":
        vars(threading)["_shutdown"]()
        for stream in sys.stdout, sys.stderr:
            with contextlib.suppress(AttributeError, OSError, ValueError):
                stream.flush()
        os._exit(_FAILED)


_watched: set[tuple[int, object]] = set()


def run_at_child_exit(function: Any) -> None:
    """A child of multiprocessing does not run the functions of atexit. Registers the function once in each child."""
    if multiprocessing.parent_process() and (os.getpid(), function) not in _watched:
        _watched.add((os.getpid(), function))
        multiprocessing.util.Finalize(None, function, exitpriority=0)
        multiprocessing.util.Finalize(None, _end_forked_child, exitpriority=_LAST_PRIORITY)
