"""How the Producer gets records stored in order, although the cluster rejects a batch as a whole.

librdkafka sends the batches behind a rejected one at once, so they would overtake its valid records. A Sender therefore
gives it one round of a topic at a time, which is small enough to be one batch in each partition, and starts the next round
when each record of this one is stored or has failed for good."""
from __future__ import annotations

import collections
import dataclasses
import functools
import math
import threading
import time
import types
from collections.abc import Callable, Mapping
from typing import Any

import confluent_kafka

from ._sign import Refusal, refusal

_STEP_S = 0.02  # how long one topic's round can delay the start of another's
_IDLE_S = 1.0  # a thread ends after this time without records
_YIELD_S = 0.001
_GREENLET_STEP_S, _GREENLET_PAUSE_S = 0.002, 0.01
_LINGER_MAX_MS = 900_000
_BATCH_OVERHEAD, _RECORD_OVERHEAD, _HEADER_OVERHEAD = 512, 36, 10  # upper bounds, in bytes
_TOO_LARGE, _TIMED_OUT, _OTHER_RECORD = 10, -192, -138
_ONE_FAILS_ALL = (_TOO_LARGE, 18, 32, 87, _OTHER_RECORD)  # errors that a single record can cause for its batch


@dataclasses.dataclass(eq=False)
class Outgoing:
    """A record as it goes to the client."""

    topic: str
    key: bytes | None
    value: bytes | None
    headers: list[tuple[str, bytes | None]]
    number: int = 0
    timestamp_ms: int = dataclasses.field(default_factory=lambda: time.time_ns() // 1_000_000)
    taken: float = dataclasses.field(default_factory=time.monotonic)
    partition: int = -1  # the client chooses it at the first attempt
    error: Any = None  # of the last attempt
    length: int = dataclasses.field(init=False)
    size: int = dataclasses.field(init=False)  # in a batch, at most

    def __post_init__(self) -> None:
        self.length = (len(self.key or b"") + len(self.value or b"") +
                       sum(len(name.encode()) + len(value or b"") for name, value in self.headers))
        self.size = self.length + _RECORD_OVERHEAD + _HEADER_OVERHEAD * len(self.headers)


@dataclasses.dataclass
class _Lane:
    """The records of one topic."""

    waiting: collections.deque[Outgoing] = dataclasses.field(default_factory=collections.deque)
    again: dict[int, list[list[Outgoing]]] = dataclasses.field(default_factory=dict)  # stacks of batches, by partition
    round: list[Outgoing] = dataclasses.field(default_factory=list)
    unanswered: int = 0


def _code(record: Outgoing) -> int:
    return int(record.error.code()) if isinstance(record.error, confluent_kafka.KafkaError) else 0


def sort_out(attempt: list[Outgoing]) -> tuple[list[tuple[Outgoing, Refusal]], list[list[Outgoing]]]:
    """Takes one partition's records of a round. Returns those that have failed for good, and the batches to send next."""
    failed = [record for record in attempt if record.error is not None]
    last_stored = max((record.number for record in attempt if record.error is None), default=-1)
    rejected = [record for record in failed if _code(record) in _ONE_FAILS_ALL]
    if any(_code(record) == _OTHER_RECORD for record in rejected):  # the client has identified the invalid ones
        suspects, together = [record for record in rejected if _code(record) == _OTHER_RECORD], 1
    else:
        suspects, together = rejected if len(rejected) > 1 else [], len(rejected)
    # Should the client have divided the round after all, an overtaken record is reported and not stored out of order.
    again = [record for record in suspects if record.number > last_stored]
    repeated = set(again)
    final = [(record, refusal(record.error, together=together)) for record in failed if record not in repeated]
    half = len(again) // 2 if len(again) == len(rejected) else 0
    return final, [batch for batch in (again[:half], again[half:]) if batch]


class Sender:
    """One client, and the thread that uses it while there are records. `changed` guards all state, and is held when
    done is called with a record and its refusal, or None if it is stored."""

    def __init__(self, settings: Mapping[str, Any], changed: threading.Condition,
                 done: Callable[[Outgoing, Refusal | None], None]) -> None:
        own = dict(settings)
        self._linger_s = float(own.pop("linger.ms", own.pop("queue.buffering.max.ms", 5))) / 1000
        timeout_ms = float(own.get("delivery.timeout.ms", own.get("message.timeout.ms", 300_000))) or math.inf
        self._timeout_s = timeout_ms / 1000
        self._record_bytes = int(own.get("message.max.bytes", 1_000_000))
        self._round_bytes = min(int(own.get("batch.size", 1_000_000)), self._record_bytes) - _BATCH_OVERHEAD
        self._round_records = int(own.get("batch.num.messages", 10_000))
        self._queue_records = int(own.get("queue.buffering.max.messages", 100_000)) or math.inf
        self._queue_bytes = int(own.get("queue.buffering.max.kbytes", 1 << 20)) * 1024
        # With this linger.ms, the client sends only when it is flushed, which is when it has a whole round.
        self._client = confluent_kafka.Producer({**own, "linger.ms": int(min(timeout_ms / 2, _LINGER_MAX_MS)),
                                                 "delivery.report.only.error": False})
        self._changed, self._done = changed, done
        self._lanes: dict[str, _Lane] = {}
        self._records = self._bytes = 0
        self._running = self._reporting = False
        self._raised: BaseException | None = None
        self._urgent = -1  # records up to this number do not linger

    def admit(self, record: Outgoing) -> None:
        """Waits for room in the queue, or raises what prevents sending. The caller holds the lock."""
        self.raise_pending()
        if record.length > self._record_bytes:
            raise confluent_kafka.KafkaException(confluent_kafka.KafkaError(_TOO_LARGE))
        if self._reporting:  # the thread needs the interpreter's lock for each report, which a busy caller rarely releases
            self._reporting = False
            self._changed.wait(_YIELD_S)
        while self._records and (self._records >= self._queue_records or self._bytes + record.size > self._queue_bytes):
            self.hurry(max(lane.waiting[-1].number if lane.waiting else -1 for lane in self._lanes.values()))
            self._changed.wait(_STEP_S)

    def add(self, record: Outgoing) -> bool:
        """Queues an admitted record. The caller holds the lock, and calls start without it if the result is true."""
        if record.topic not in self._lanes:
            self._lanes[record.topic] = _Lane()
            self._changed.notify_all()
        self._lanes[record.topic].waiting.append(record)
        self._records += 1
        self._bytes += record.size
        was_running, self._running = self._running, True
        return not was_running

    def start(self) -> None:
        try:
            threading.Thread(target=self._run, args=(_IDLE_S,), name="writ-producer", daemon=True).start()
        except RuntimeError:  # the interpreter is shutting down
            self._run(0)

    def hurry(self, number: int) -> None:
        """The caller holds the lock."""
        if number > self._urgent:
            self._urgent = number
            self._changed.notify_all()

    def raise_pending(self) -> None:
        """Raises a fatal error of the client, or what a callback in its settings has raised."""
        raised, self._raised = self._raised, None
        if raised:
            raise raised

    def _run(self, idle_s: float) -> None:
        while True:
            with self._changed:
                if not self._changed.wait_for(lambda: self._lanes, idle_s):
                    self._running = False
                    return
                for topic, lane in list(self._lanes.items()):
                    self._advance(lane)
                    if not (lane.round or lane.again or lane.waiting):
                        del self._lanes[topic]
                self._changed.notify_all()
                if not any(lane.round or lane.again for lane in self._lanes.values()):
                    due = min((self._due(lane) for lane in self._lanes.values()), default=0)
                    self._changed.wait(min(due - time.monotonic(), _STEP_S))
                    continue
            try:
                self._flush()
            except BaseException as error:  # noqa: BLE001 (it is raised again in the application's thread)
                self._raised = error

    def _flush(self) -> None:
        """Under gevent or eventlet, which replace time.sleep, this thread is a greenlet. No other one runs while it waits in
        the client, so it spends most of its wait outside."""
        if isinstance(time.sleep, types.BuiltinFunctionType):
            self._client.flush(_STEP_S)
        else:
            time.sleep(_GREENLET_PAUSE_S if self._client.flush(_GREENLET_STEP_S) else 0)

    def _due(self, lane: _Lane) -> float:
        first = lane.waiting[0]
        return 0 if first.number <= self._urgent or len(lane.waiting) >= self._round_records else first.taken + self._linger_s

    def _advance(self, lane: _Lane) -> None:
        if lane.unanswered:
            return
        self._settle(lane)
        if lane.again:
            lane.round = [record for batches in lane.again.values() for record in batches.pop()]
            lane.again = {partition: batches for partition, batches in lane.again.items() if batches}
        elif lane.waiting and self._due(lane) <= time.monotonic():
            lane.round = self._next_round(lane)
        for record in lane.round:
            self._produce(lane, record)

    def _settle(self, lane: _Lane) -> None:
        attempts = collections.defaultdict(list)
        for record in lane.round:
            attempts[record.partition].append(record)
        lane.round = []
        for partition, attempt in attempts.items():
            final, batches = sort_out(attempt)
            for record, why in final:
                self._finish(record, why)
            if batches:
                lane.again.setdefault(partition, []).extend(reversed(batches))

    def _next_round(self, lane: _Lane) -> list[Outgoing]:
        expired = time.monotonic() - self._timeout_s
        while lane.waiting and lane.waiting[0].taken < expired:
            self._finish(lane.waiting.popleft(), refusal(_TIMED_OUT))
        chosen: list[Outgoing] = []
        size = 0
        while lane.waiting and len(chosen) < self._round_records:
            size += lane.waiting[0].size
            if chosen and size > self._round_bytes:
                break
            chosen.append(lane.waiting.popleft())
        return chosen

    def _produce(self, lane: _Lane, record: Outgoing) -> None:
        headers: Any = record.headers
        try:
            self._client.produce(record.topic, value=record.value, key=record.key, headers=headers,
                                 partition=record.partition, timestamp=record.timestamp_ms,
                                 on_delivery=functools.partial(self._delivered, lane, record))
        except Exception as error:  # noqa: BLE001 (it becomes the record's refusal)
            record.error = error
        else:
            lane.unanswered += 1

    def _delivered(self, lane: _Lane, record: Outgoing, error: Any, message: Any) -> None:
        partition = message.partition()
        with self._changed:
            record.error, record.partition = error, -1 if partition is None else partition
            lane.unanswered -= 1
            self._reporting = True
            if error is None:
                self._finish(record, None)

    def _finish(self, record: Outgoing, why: Refusal | None) -> None:
        self._records -= 1
        self._bytes -= record.size
        self._done(record, why)
