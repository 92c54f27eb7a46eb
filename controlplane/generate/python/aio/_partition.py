"""Stores the records of one partition in order, and gives each record its own outcome.

One batch is in flight at a time. A batch that may have been stored is repeated unchanged, so that the leader
recognizes it by its sequence numbers. After a batch that was not confirmed, the next one has a new epoch, so that it
cannot be taken for that batch.
"""
from __future__ import annotations

import asyncio
import collections
import itertools
import logging
from collections.abc import Callable, Iterable

from aiokafka.record.default_records import DefaultRecordBatchBuilder  # type: ignore[import-untyped,unused-ignore]

from ._errors import NotSent, Quarantined, Rejected, SendError, Unconfirmed
from ._sign import refusal
from ._topic import Header
from ._transport import NO_RESPONSE, NOT_CONNECTED, Transport
from ._wire import OUTCOME_RECORDS_MAX, Kind, Outcome, Partition, Result

BATCH_BYTES_MAX = 512 << 10  # exceeded only by a single record
RECORD_BYTES_MAX = 16 << 20  # the highest limit that a contract can have
QUEUE_RECORDS_MAX = 1_000_000
EPOCH_MAX = 2**15 - 2
PAUSE_FIRST_SECONDS, PAUSE_MAX_SECONDS = 0.05, 0.5
WITHOUT_OUTCOMES_SECONDS = 10  # how long a denial of outcomes is remembered

# Kafka's error codes.
_UNKNOWN_SERVER_ERROR, _NOT_ENOUGH_REPLICAS, _TOPIC_AUTHORIZATION_FAILED = -1, 19, 29
_TEMPORARY_UNSTORED = {NOT_CONNECTED, 3, 5, _NOT_ENOUGH_REPLICAS}
_TEMPORARY = _TEMPORARY_UNSTORED | {NO_RESPONSE, 6, 7, 9, 13, 20, 56, 74, 75, 89}
_TOO_LARGE = {10, 18}
_OF_SOME_RECORD = _TOO_LARGE | {2, 32, 87}
_OF_SEQUENCE = {45, 47, 59}

_log = logging.getLogger(__package__)


class Offset(int):
    """The offset of a stored record in its `partition`.

    With `duplicate`, the contract's `once` has recognized the record, and this is the offset of its first copy. If
    that copy is in another partition, both the offset and the partition are -1.
    """

    partition = -1
    duplicate = False


class Pending:
    """A record whose sender waits for `result`. A result that is done early was cancelled or has expired."""

    __slots__ = ("deadline", "headers", "key", "result", "size", "value")

    def __init__(self, key: bytes | None, value: bytes | None, headers: list[Header], deadline: float,
                 result: asyncio.Future[Offset]) -> None:
        self.key, self.value, self.headers, self.deadline, self.result = key, value, headers, deadline, result
        self.size = len(key or b"") + len(value or b"")
        for name, content in headers:
            self.size += len(name.encode()) + len(content or b"")


def _leaves_doubt(result: Result) -> bool:
    """Can the batch have been appended despite this error?"""
    if result.error == _NOT_ENOUGH_REPLICAS:
        return result.message.startswith("catalogue.stale")
    return result.error == _UNKNOWN_SERVER_ERROR or result.error in _TEMPORARY - _TEMPORARY_UNSTORED


def _describe(result: Result) -> str:
    return result.message or f"Kafka error {result.error}"


def _error_of(result: Result) -> SendError:
    """Returns the exception for a record of a batch that is certainly not stored."""
    verdict = refusal(result.error, result.message)
    if verdict.code:
        return Rejected(verdict.code, verdict.detail, verdict.path)
    if result.error == _TOPIC_AUTHORIZATION_FAILED:
        return Rejected("access.denied", result.message or "this client may not write to the topic")
    if result.error in _TOO_LARGE:
        return Rejected("record.too-large", _describe(result))
    return NotSent(_describe(result))


def _fail(records: Iterable[Pending], error: Callable[[], BaseException]) -> None:
    for record in records:
        if not record.result.done():
            record.result.set_exception(error())


class PartitionWriter:
    """Without `lists_outcomes`, or while the cluster denies them, each record has a batch of its own. The
    response's message then has the verdict, also that of a quarantined record."""

    def __init__(self, transport: Transport, partition: Partition, *, lists_outcomes: bool, codec: int = 0) -> None:
        self._transport, self._partition, self._codec = transport, partition, codec
        self._lists_outcomes = lists_outcomes
        self._loop = asyncio.get_running_loop()
        self._task: asyncio.Task[None] | None = None
        self._timer: asyncio.TimerHandle | None = None
        self._batch: list[Pending] = []
        self._in_doubt = False  # whether _batch may be stored
        self._limit = OUTCOME_RECORDS_MAX  # of the next batch
        self._outcomes_denied_until = 0.0
        self._producer_id, self._epoch, self._sequence = -1, EPOCH_MAX, 0
        self._problem = ""
        self.queue: collections.deque[Pending] = collections.deque()

    def add(self, record: Pending) -> None:
        if record.size > RECORD_BYTES_MAX:
            raise Rejected("record.too-large", f"is {record.size} bytes, which no contract allows", rule="limits.record")
        if len(self.queue) >= QUEUE_RECORDS_MAX:
            raise NotSent(f"{QUEUE_RECORDS_MAX} records are already waiting for this partition")
        self.queue.append(record)
        if self._task is None:
            self._task = self._loop.create_task(self._run())
        if self._timer is None:
            self._timer = self._loop.call_at(record.deadline, self._expire)

    def waiting(self) -> list[Pending]:
        return [record for record in itertools.chain(self._batch, self.queue) if not record.result.done()]

    def close(self, reason: str) -> None:
        self._problem = reason
        self._give_up(float("inf"))
        for running in (self._task, self._timer):
            if running:
                running.cancel()
        self._task = self._timer = None
        self._batch, self._epoch = [], EPOCH_MAX

    def _give_up(self, until: float) -> None:
        topic, partition = self._partition
        reason = f"partition {partition} of {topic}: {self._problem or 'the time limit has passed'}"
        _fail((record for record in self._batch if record.deadline <= until),
              lambda: Unconfirmed(reason) if self._in_doubt else NotSent(reason))
        while self.queue and (self.queue[0].deadline <= until or self.queue[0].result.done()):
            _fail([self.queue.popleft()], lambda: NotSent(reason))

    def _expire(self) -> None:
        self._give_up(self._loop.time())
        first = next((record for record in itertools.chain(self._batch, self.queue) if not record.result.done()), None)
        self._timer = self._loop.call_at(first.deadline, self._expire) if first else None

    async def _run(self) -> None:
        try:
            while self.queue:
                if self._epoch < EPOCH_MAX:
                    await self._send_batch()
                else:
                    await self._renew_producer_id()
        except Exception as error:  # noqa: BLE001 (no sender may be left waiting)
            _log.exception("cannot send to partition %d of %s", self._partition[1], self._partition[0])
            self.close(repr(error))
        self._task = None

    async def _renew_producer_id(self) -> None:
        try:
            renewed = await self._transport.producer_id(self._producer_id)
        except Rejected as error:
            verdict = error.args
            _fail(self.queue, lambda: Rejected(*verdict))
            self.queue.clear()
            return
        if renewed >= 0:
            self._producer_id, self._epoch, self._sequence = renewed, 0, 0
        else:
            self._problem = self._transport.connection_problem() or "no node issues a producer ID"
            await asyncio.sleep(PAUSE_MAX_SECONDS)

    def _build(self, limit: int) -> bytes:
        """Moves records from the queue to `_batch`, and returns their encoding."""
        builder = DefaultRecordBatchBuilder(2, self._codec, 0, self._producer_id, self._epoch, self._sequence, 2**31 - 1)
        queue, batch, size = self.queue, self._batch, 0
        while queue and len(batch) < limit:
            size += queue[0].size
            if batch and size > BATCH_BYTES_MAX:
                break
            record = queue.popleft()
            if not record.result.done():
                batch.append(record)
                builder.append(len(batch) - 1, None, record.key, record.value, record.headers)
        return bytes(builder.build())

    async def _send_batch(self) -> None:
        lists_outcomes = self._lists_outcomes and self._loop.time() >= self._outcomes_denied_until
        self._in_doubt = False
        data = self._build(self._limit if lists_outcomes else 1)
        self._limit = OUTCOME_RECORDS_MAX
        if not self._batch:
            return
        result = await self._repeat(data, lists_outcomes)
        if result.error == 0:
            self._sequence = (self._sequence + len(self._batch)) & 0x7FFFFFFF
            self._confirm(result)
        else:
            self._epoch, self._sequence = self._epoch + 1, 0
            self._reject(result, lists_outcomes)
            self.queue.extendleft(record for record in reversed(self._batch) if not record.result.done())
        self._batch = []
        if result.error in _OF_SEQUENCE:
            await asyncio.sleep(PAUSE_FIRST_SECONDS)

    async def _repeat(self, data: bytes, lists_outcomes: bool) -> Result:
        """Sends the batch until the result is final. Returns a temporary error if the batch is no longer wanted."""
        pause = PAUSE_FIRST_SECONDS
        while True:  # each record has a deadline
            earlier_doubt, self._in_doubt = self._in_doubt, True
            result = await self._transport.produce(self._partition, data, lists_outcomes=lists_outcomes)
            self._in_doubt = earlier_doubt or _leaves_doubt(result)
            # The verdict on one record does not explain why another runs out of time.
            self._problem = _describe(result) if result.error and result.error not in _OF_SOME_RECORD else ""
            if result.error not in _TEMPORARY:
                return result
            self._transport.refresh()
            await asyncio.sleep(pause)
            pause = min(2 * pause, PAUSE_MAX_SECONDS)
            finished = [record.result.done() for record in self._batch]
            if all(finished) or (any(finished) and not self._in_doubt):
                return result

    def _confirm(self, result: Result) -> None:
        if result.message.startswith("quarantined: "):
            verdict = refusal(result.error, result.message)
            _fail(self._batch, lambda: Quarantined(verdict.code, verdict.detail, verdict.path))
        for outcome in result.outcomes:
            self._apply(outcome)
        partition = self._partition[1]
        for number, record in enumerate(self._batch, result.base_offset):
            if not record.result.done():
                offset = Offset(number)
                offset.partition = partition
                record.result.set_result(offset)

    def _apply(self, outcome: Outcome) -> None:
        result = self._batch[outcome.position].result
        if result.done() or outcome.kind in (Kind.SHADOW, Kind.LATER):
            return
        if outcome.kind == Kind.DUPLICATE:
            offset = Offset(outcome.offset)
            offset.partition, offset.duplicate = self._partition[1] if outcome.offset >= 0 else -1, True
            result.set_result(offset)
        elif outcome.kind in (Kind.REJECTED, Kind.QUARANTINED):
            kind = Quarantined if outcome.kind == Kind.QUARANTINED else Rejected
            result.set_exception(kind(outcome.code, outcome.detail, outcome.path, outcome.rule))
        else:
            result.set_exception(Unconfirmed(f"the cluster reports the unknown outcome {outcome.kind}"))

    def _reject(self, result: Result, lists_outcomes: bool) -> None:
        """Finishes the records that a failed batch has decided. The caller queues the others again."""
        batch = self._batch
        # The leader lists these two kinds for a batch that it has appended, also if that fails later. It lists the
        # others only after it has found that the batch is not stored.
        if any(outcome.kind not in (Kind.SHADOW, Kind.QUARANTINED) for outcome in result.outcomes):
            for outcome in result.outcomes:
                self._apply(outcome)
            # New records stay out of the next batch, or their rejections could delay these without end.
            end = min((outcome.position for outcome in result.outcomes if outcome.kind == Kind.LATER), default=len(batch))
            self._limit = max(1, sum(not record.result.done() for record in batch[:end]))
        elif result.error in _TEMPORARY:
            pass
        elif self._in_doubt:
            _fail(batch, lambda: Unconfirmed(f"an earlier attempt may have stored the record: {_describe(result)}"))
        elif result.error == _TOPIC_AUTHORIZATION_FAILED and not result.message:
            self._handle_denial(result, lists_outcomes)
        elif result.error in _OF_SOME_RECORD and len(batch) > 1:
            self._limit = len(batch) // 2
        elif result.error not in _OF_SEQUENCE:
            _fail(batch, lambda: _error_of(result))
        if result.error in _OF_SEQUENCE:
            self._epoch = EPOCH_MAX

    def _handle_denial(self, result: Result, lists_outcomes: bool) -> None:
        """A masked topic with `once` accepts records from a client that reads it masked, but denies it outcomes."""
        if not lists_outcomes:
            self._outcomes_denied_until = 0
            _fail(self.waiting(), lambda: _error_of(result))
        else:
            self._outcomes_denied_until = self._loop.time() + WITHOUT_OUTCOMES_SECONDS
