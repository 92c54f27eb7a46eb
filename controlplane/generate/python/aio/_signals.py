"""Delays the end of the process on SIGTERM until the consumers have stopped."""
from __future__ import annotations

import contextlib
import os
import signal
import sys
import threading
from collections.abc import Callable, Iterator
from typing import Any, cast


class _Delay:
    def __init__(self) -> None:
        self.writ_process = os.getpid()
        self.stops: list[Callable[[], object]] = []
        self.has_signal = False

    def is_installed(self) -> bool:
        return signal.getsignal(signal.SIGTERM) is self

    def __call__(self, *_: object) -> None:
        # A forked process inherits this handler, and a server can restore it after the consumers have stopped.
        if os.getpid() != self.writ_process or not self.stops:
            _terminate()
            return
        self.has_signal = True
        for stop in self.stops:
            stop()


def _terminate() -> None:
    signal.signal(signal.SIGTERM, signal.SIG_DFL)
    signal.raise_signal(signal.SIGTERM)


def _current_delay() -> _Delay | None:
    """Returns None if the signal belongs to the application or its server."""
    if threading.current_thread() is not threading.main_thread():
        return None
    handler: Any = signal.getsignal(signal.SIGTERM)
    if hasattr(handler, "writ_process"):  # the _Delay of this or another generated package
        if handler.writ_process == os.getpid():
            return cast(_Delay, handler)
    elif handler != signal.SIG_DFL:
        return None
    delay = _Delay()
    signal.signal(signal.SIGTERM, delay)
    return delay


@contextlib.contextmanager
def stopping_on_sigterm(stop: Callable[[], object]) -> Iterator[None]:
    """Calls `stop` from a signal handler. The signal takes effect when the last such block ends, because the
    program's other tasks would otherwise keep the process alive."""
    delay = _current_delay()
    if delay is None:
        yield
        return
    delay.stops.append(stop)
    try:
        if delay.has_signal:
            stop()
        yield
    finally:
        delay.stops.remove(stop)
        if not delay.stops and delay.is_installed():
            signal.signal(signal.SIGTERM, signal.SIG_DFL)
            if delay.has_signal:
                for stream in (sys.stdout, sys.stderr):
                    with contextlib.suppress(AttributeError, OSError, ValueError):  # it is absent or closed
                        stream.flush()
                _terminate()
