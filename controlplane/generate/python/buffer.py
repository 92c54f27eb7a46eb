"""Accounts for each record that a Producer has taken: it is stored, or an error names it to the caller that sent it."""
from __future__ import annotations

import asyncio
import atexit
import collections
import concurrent.futures
import contextvars
import ctypes
import dataclasses
import logging
import math
import os
import threading
import time
import weakref
from collections.abc import Callable, Mapping, Sequence
from typing import Any

from ._exit_status import fail_at_exit, run_at_child_exit
from ._routing import PARTITIONERS
from ._sending import Outgoing, Sender
from ._sign import Refusal

FLUSH_S = 60
_SILENCE_S = 1.0  # where waiting is not wanted, it lasts only while records are stored at least this often
_DROPPED_MAX = 16  # Producers that go on sending overdue records although the application has dropped them
_COPIES_MAX = 10_000  # failures that are kept for their caller after another one was told of them
_SHOWN_MAX = 200  # bytes of a key or value in a message
_NAMED_MAX = 10  # records in the message of an exception
_log = logging.getLogger("writ")
_task: contextvars.ContextVar[weakref.ref[Any] | None] = contextvars.ContextVar("writ_task", default=None)


@dataclasses.dataclass(eq=False)
class Unsent:
    """A record that is not known to be stored. topic, value, key and headers are the arguments of send."""

    topic: Any = dataclasses.field(repr=False)
    value: Any
    key: Any
    headers: Any
    number: int = 0  # the Producer counts its records from 1
    refusal: Refusal | None = None  # None: it is still on its way

    def __str__(self) -> str:
        shown = f"value {self.value!r}" if self.key is None else f"key {self.key!r}"
        return f"record {self.number} for {self.topic.name} with {shown[:_SHOWN_MAX]}"


def _unsent(record: Outgoing) -> Unsent:
    """Only the records that an error names need one. It stays the same object, which later gets the refusal."""
    topic, value, key, headers = record.arguments
    unsent: Unsent = record.unsent or Unsent(topic, value, key, headers, record.number)
    record.unsent = unsent
    return unsent


def _names(records: Sequence[Unsent]) -> str:
    more = f"; and {len(records) - _NAMED_MAX} more" if len(records) > _NAMED_MAX else ""
    return "; ".join(map(str, records[:_NAMED_MAX])) + more


class NotSent(Exception):
    """The cluster has not taken some of what was sent. records has each of them, and refusals says why and what to do
    about each. pending has those that were still on their way when the time was up."""

    def __init__(self, refusals: list[Refusal], records: Sequence[Unsent] = (), pending: Sequence[Unsent] = ()) -> None:
        super().__init__(f"{len(refusals)} not taken, the first: {refusals[0]}" + (f" ({_names(records)})" if records else ""))
        self.refusals, self.records, self.pending = refusals, list(records), list(pending)


class StillSending(TimeoutError):
    """The time was up. The records in pending are still on their way, and a later flush reports what became of them."""

    def __init__(self, message: str, pending: Sequence[Unsent] = ()) -> None:
        super().__init__(message)
        self.pending = list(pending)


def _log_unsent(records: Sequence[Unsent]) -> None:
    """Reports records for which no exception can be raised."""
    for record in records:
        if record.refusal:
            _process.has_lost = True
            _log.error("not sent: %s: %s", record, record.refusal)
        else:
            _log.error("not confirmed in time: %s", record)


def _is_timeout(error: object) -> bool:
    """The cancellation of a task and gevent's Timeout are not derived from Exception."""
    return (isinstance(error, (TimeoutError, asyncio.TimeoutError, concurrent.futures.TimeoutError))
            or not isinstance(error, (Exception, SystemExit, KeyboardInterrupt)))


def _running_task() -> Any:
    loop = asyncio._get_running_loop()  # get_running_loop would raise an exception for each record of a thread
    return None if loop is None else asyncio.current_task(loop)


def _current() -> Any:
    """The calling task or thread. asyncio.to_thread copies the context, so its function acts for the task."""
    if task := _running_task():
        _task.set(weakref.ref(task))  # replaces what a new task has inherited from its parent
        return task
    inherited = _task.get()
    return (inherited and inherited()) or threading.current_thread()


class _Caller:
    """A thread, or a task of asyncio."""

    def __init__(self, owner: Any) -> None:
        self.owner = weakref.ref(owner)
        self.is_thread = isinstance(owner, threading.Thread)
        self.thread = weakref.ref(owner if self.is_thread else threading.current_thread())  # a task's is that of its event loop
        self.has_sent = False  # since its last flush
        self.flushes = False
        self.copies: collections.deque[Unsent] = collections.deque(maxlen=_COPIES_MAX)

    @property
    def ended(self) -> bool:
        owner = self.owner()
        return owner is None or (not owner.is_alive() if isinstance(owner, threading.Thread) else bool(owner.done()))


def client_settings(given: Mapping[str, Any]) -> dict[str, Any]:
    settings = {"enable.idempotence": True, **given}
    settings.update(settings.pop("default.topic.config", {}))
    for name in "partitioner", "message.timeout.ms", "delivery.timeout.ms":  # librdkafka also accepts them with a prefix
        if "topic." + name in settings:
            settings[name] = settings.pop("topic." + name)
    return settings


class Buffer:
    """May be shared by threads. A record is overdue once a wait for it has run out or was interrupted. Only an explicit
    flush, or the normal end of a with block, waits for it again."""

    def __init__(self, settings: Mapping[str, Any], producer: object) -> None:
        self._producer = weakref.ref(producer)
        self._settings = client_settings(settings)
        self._partitioner = self._settings.get("partitioner", "consistent_random")
        self._reset()
        self._senders[self._partitioner] = Sender(self._settings, self._changed, _weakly(self))
        _process.buffers.add(self)

    def _reset(self) -> None:
        self._lock = threading.RLock()  # where each record takes it, it is used without the slower Condition
        self._changed = threading.Condition(self._lock)
        self._senders: dict[str, Sender] = {}
        self._home = threading.current_thread()
        self._creator = weakref.ref(_running_task() or self._home)
        self._callers: weakref.WeakKeyDictionary[Any, _Caller] = weakref.WeakKeyDictionary()
        self._last_caller: _Caller | None = None
        self._pending: collections.OrderedDict[int, Outgoing] = collections.OrderedDict()
        self._failed: list[tuple[_Caller, Unsent]] = []
        self._overdue: set[int] = set()
        self._count = 0
        self.added = self._stored = -math.inf  # when a record was last added, and last stored

    def leave_to_parent(self) -> None:
        """Starts anew in the child of a fork. The parent sends the records so far. Its clients have no threads here, so
        they can be neither used nor destroyed, not even at exit."""
        ctypes.pythonapi.Py_IncRef(ctypes.py_object(self._senders))
        self._reset()

    def add(self, record: Outgoing, arguments: tuple[Any, Any, Any, Any], partitioner: str | None) -> None:
        """Takes the record, or raises an exception. arguments: those of send. partitioner: the contract's."""
        name = PARTITIONERS[partitioner] if partitioner else self._partitioner
        with self._lock:
            if not self._count:
                run_at_child_exit(_process.end)
            if name not in self._senders:  # a client has one partitioner for all topics
                self._senders[name] = Sender({**self._settings, "partitioner": name}, self._changed, _weakly(self))
            sender, caller = self._senders[name], self._caller()
            sender.admit(record)
            self._count = record.number = self._count + 1
            caller.has_sent, self.added = True, record.taken
            record.caller, record.arguments, record.unsent = caller, arguments, None
            self._pending[record.number] = record
            _process.unfinished.add(self)
            is_first = sender.add(record)
        if is_first:
            sender.start()
        if _process.exiting:
            _process.finish(self)

    def done(self, records: Sequence[Outgoing], why: Refusal | None) -> None:
        for record in records:
            del self._pending[record.number]
        if self._overdue:
            self._overdue.difference_update(record.number for record in records)
        if not why:
            self._stored = time.monotonic()
        else:
            for record in records:
                self._fail(record, why)
        if not self._pending:
            self._release()

    def _fail(self, record: Outgoing, why: Refusal) -> None:
        unsent = _unsent(record)
        unsent.refusal = why
        if self._producer() is None:  # no flush can follow
            _log_unsent([unsent])
        else:
            self._failed.append((record.caller, unsent))

    def flush(self, timeout: float, everything: bool = False) -> None:
        """Raises NotSent or StillSending for the records that concern the caller."""
        with self._lock:
            concerns, last = self._concerns(everything), self._count
            try:
                self._wait(lambda: next(iter(self._pending), last + 1) > last, math.inf if timeout < 0 else timeout)
            finally:
                if self._pending:
                    self._overdue.update(self._numbers(concerns, last))
            failed, pending = self._collect(concerns, last)
        if pending:
            _process.limit_dropped()
        if failed:
            raise NotSent([record.refusal for record in failed if record.refusal], failed, pending)
        if pending:
            raise StillSending(f"{len(pending)} records are still on their way ({_names(pending)})", pending)
        for sender in list(self._senders.values()):
            sender.raise_pending()

    def leave_block(self, error: object, everything: bool) -> None:
        """As flush, while the application's exception leaves a with block. It does not outlast a timeout that has expired."""
        with self._changed:
            concerns, last = self._concerns(everything), self._count
            numbers = self._numbers(concerns, last)
            if not self._overdue.isdisjoint(numbers):
                self._overdue.update(numbers)
            elif _is_timeout(error):
                self._wait_while_stored(numbers)
            else:
                self._wait_once(numbers, FLUSH_S)
            failed, pending = self._collect(concerns, last)
        _log_unsent(failed + pending)

    def finish(self, timeout: float) -> None:
        """As flush, when the process ends."""
        with self._changed:
            concerns, last = self._concerns(True), self._count
            self._wait_once([number for number in self._pending if number not in self._overdue], timeout)
            self._wait_while_stored(self._numbers(concerns, last))
            failed, pending = self._collect(concerns, last)
        _log_unsent(failed + pending)
        if failed or pending:
            _process.has_lost = True

    @property
    def is_given_up(self) -> bool:
        """Whether the application has dropped the Producer, after it was told of each record that is still pending."""
        return self._producer() is None and len(self._overdue) == len(self._pending) > 0

    def stop(self) -> None:
        for sender in list(self._senders.values()):
            sender.give_up()

    def _caller(self) -> _Caller:
        owner, caller = _current(), self._last_caller
        if caller is None or caller.owner() is not owner:
            caller = self._callers.get(owner)
            if caller is None:
                caller = self._callers[owner] = _Caller(owner)
            self._last_caller = caller
        return caller

    def _concerns(self, everything: bool) -> Callable[[_Caller], bool]:
        """Begins a flush. This and the following methods need the lock."""
        me = self._caller()
        for_others, is_home = not me.has_sent, me.thread() is self._home
        is_creator = (is_home and me.is_thread) or _current() is self._creator()

        def concerns(caller: _Caller) -> bool:
            """A caller's own records, and those for which nobody else would ask. Tasks that run side by side, like
            threads, are not told of each other's records, because each may be about to flush for the first time."""
            if everything or caller is me:
                return True
            if caller.ended:
                return for_others or is_home
            return not caller.flushes and (for_others or is_creator or (is_home and caller.is_thread))

        me.flushes = True
        for sender in self._senders.values():
            sender.hurry(self._count)
        return concerns

    def _numbers(self, concerns: Callable[[_Caller], bool], last: int) -> list[int]:
        return [number for number, record in self._pending.items() if number <= last and concerns(record.caller)]

    def _wait(self, is_over: Callable[[], bool], timeout: float) -> bool:
        end = time.monotonic() + timeout
        while not is_over():
            left = end - time.monotonic()
            if left <= 0:
                return False
            without_thread = [sender for sender in self._senders.values() if sender.lacks_thread]
            for sender in without_thread:
                sender.step()
            self._changed.wait(0 if without_thread else min(left, threading.TIMEOUT_MAX))
        return True

    def _wait_once(self, numbers: list[int], timeout: float) -> None:
        def is_over() -> bool:
            while numbers and numbers[-1] not in self._pending:
                numbers.pop()
            return not numbers
        try:
            self._wait(is_over, timeout)
        finally:
            self._overdue.update(self._pending.keys() & numbers)

    def _wait_while_stored(self, numbers: list[int]) -> None:
        """Lets a cluster that responds store these records, and hardly waits for one that does not."""
        left, end = set(numbers), time.monotonic() + FLUSH_S
        quiet_since = max(self.added, self._stored)
        while left and self._wait(lambda: not left <= self._pending.keys(),
                                  min(quiet_since + _SILENCE_S, end) - time.monotonic()):
            left.intersection_update(self._pending)
            quiet_since = max(quiet_since, self._stored)

    def _collect(self, concerns: Callable[[_Caller], bool], last: int) -> tuple[list[Unsent], list[Unsent]]:
        """Ends a flush. Returns the records that have failed, and those that are still on their way."""
        me = self._caller()
        if not (me.copies or self._failed or self._pending):
            me.has_sent = False
            self._release()
            return [], []
        failed, others = list(me.copies), []
        me.copies.clear()
        for caller, record in self._failed:
            if not concerns(caller):
                others.append((caller, record))
                continue
            failed.append(record)
            if caller is not me:  # its own flush must not report success
                caller.copies.append(record)
        self._failed = others
        pending = [_unsent(self._pending[number]) for number in self._numbers(concerns, last)]
        me.has_sent = me.has_sent and bool(pending)
        self._release()
        return sorted(failed, key=lambda record: record.number), pending

    def _release(self) -> None:
        if not self._pending and not self._failed:
            _process.unfinished.discard(self)


def _weakly(buffer: Buffer) -> Callable[[Sequence[Outgoing], Refusal | None], None]:
    """Without a cycle, the clients' connections are closed as soon as a finished Producer is dropped."""
    proxy = weakref.proxy(buffer)
    return lambda records, why: proxy.done(records, why)


class _Process:
    """Keeps the buffers that have something to send or report, and finishes them at exit."""

    def __init__(self) -> None:
        self.unfinished: set[Buffer] = set()
        self.buffers: weakref.WeakSet[Buffer] = weakref.WeakSet()
        self.exiting = False
        self.has_lost = False  # a record that no exception has reported
        self._exit_wait_s: float = FLUSH_S  # what is left of it, for all buffers together
        atexit.register(self.end)
        if hasattr(os, "register_at_fork"):
            os.register_at_fork(after_in_child=self._forked)

    def _forked(self) -> None:
        for buffer in list(self.buffers):
            buffer.leave_to_parent()
        self.unfinished.clear()
        self.has_lost = False

    def limit_dropped(self) -> None:
        """A service with a Producer for each request would run out of threads and descriptors during an outage."""
        dropped = sorted((buffer for buffer in list(self.unfinished) if buffer.is_given_up), key=lambda buffer: buffer.added)
        for buffer in dropped[:-_DROPPED_MAX]:
            buffer.stop()

    def finish(self, buffer: Buffer) -> None:
        start = time.monotonic()
        buffer.finish(self._exit_wait_s)
        self._exit_wait_s -= time.monotonic() - start
        if self.has_lost:
            fail_at_exit()

    def end(self) -> None:
        self.exiting = True
        for buffer in list(self.unfinished):
            self.finish(buffer)
        if self.has_lost:
            fail_at_exit()


_process = _Process()
