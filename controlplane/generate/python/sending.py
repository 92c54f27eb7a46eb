"""How the Producer gets records stored in order, although the cluster rejects a batch as a whole.

librdkafka sends the batches behind a rejected one at once, so they would overtake its valid records. A Sender therefore
gives it one round of a partition at a time, which is small enough to be one batch, and starts the partition's next round
when each record of this one is stored or has failed for good. No partition waits for another."""
from __future__ import annotations

import collections
import dataclasses
import itertools
import math
import operator
import random
import threading
import time
import types
from collections.abc import Callable, Mapping, Sequence
from typing import Any

import confluent_kafka

from ._routing import Layout, key_hasher, key_hashes
from ._sign import Refusal, refusal

_STEP_S = 0.02  # how long one partition's round can delay the start of another's
_IDLE_S = 1.0  # a thread ends after this time without records
_YIELD_S = 0.001
_GREENLET_STEP_S, _GREENLET_PAUSE_S = 0.002, 0.01
_LINGER_MAX_MS = 900_000
_LOOKUPS_MAX = 16  # at the same time
_LEADERS_AGE_MAX_S, _COUNT_AGE_MAX_S = 1.0, 10.0  # of a Layout that is used
_STALLED_S = 0.1  # a partition whose round takes longer gets no records that can go elsewhere
_REPORT_DELAY_S = 1.5  # the client looks for expired records once per second
_ANY = -1  # as a partition: none is chosen yet
_NOWHERE = 2**31 - 1  # as a partition: the client reports why the topic is unusable, or else _UNKNOWN_PARTITION
_BATCH_OVERHEAD, _RECORD_OVERHEAD, _HEADER_OVERHEAD = 512, 36, 10  # upper bounds, in bytes
_TOO_LARGE, _TIMED_OUT, _OTHER_RECORD, _UNKNOWN_PARTITION = 10, -192, -138, -190
_ID_REUSED = 92  # DUPLICATE_RESOURCE, which the cluster sends only to _SOFTWARE
_ONE_FAILS_ALL = (_TOO_LARGE, 18, 32, 87, _ID_REUSED, _OTHER_RECORD)  # errors that a single record can cause for its batch
_SOFTWARE = "confluent-kafka-python-writ"  # the cluster then rejects a different record with a known `once` ID
_size = operator.attrgetter("size")
_random = random.SystemRandom()  # leaves the application's seeded sequence alone


class Outgoing:
    """A record as it goes to the client."""

    __slots__ = ("arguments", "caller", "error", "headers", "is_reported", "key", "length", "number", "partition", "size", "taken",
                 "timestamp_ms", "topic", "unsent", "value")
    arguments: tuple[Any, Any, Any, Any]  # of send; this and the next two belong to the Buffer
    caller: Any
    unsent: Any

    def __init__(self, topic: str, key: bytes | None, value: bytes | None, headers: list[tuple[str, bytes | None]],
                 number: int = 0, error: Any = None) -> None:
        self.topic, self.key, self.value = topic, key, value
        self.headers: tuple[tuple[str, bytes | None], ...] = ()
        self.number = number
        self.error = error  # of the last attempt
        self.timestamp_ms, self.taken = time.time_ns() // 1_000_000, time.monotonic()
        self.partition, self.is_reported = _ANY, False
        self.length = length = len(key or b"") + len(value or b"")
        self.size = length + _RECORD_OVERHEAD  # in a batch, at most
        if headers:
            for name, content in headers:
                self.add_header(name, content)

    def add_header(self, name: str, content: bytes | None) -> None:
        length = len(name.encode()) + len(content or b"")
        self.headers += ((name, content),)
        self.length += length
        self.size += length + _HEADER_OVERHEAD


@dataclasses.dataclass(slots=True)
class _Lane:
    """The records of one partition, or those of a topic that have no partition yet."""

    waiting: collections.deque[Outgoing] = dataclasses.field(default_factory=collections.deque)
    again: dict[int, list[list[Outgoing]]] = dataclasses.field(default_factory=dict)  # stacks of batches, by partition
    round: list[Outgoing] = dataclasses.field(default_factory=list)
    unanswered: int = 0
    unstored: int = 0  # records of the round
    reports: list[Outgoing] = dataclasses.field(default_factory=list)  # the client appends to it without the lock
    started: float = 0  # the round

    @property
    def is_sending(self) -> bool:
        return bool(self.round or self.again)


def _code(record: Outgoing) -> int:
    return int(record.error.code()) if isinstance(record.error, confluent_kafka.KafkaError) else 0


def _was_early(record: Outgoing) -> bool:
    """Whether the client has found the topic, of which nothing was known when the record was given to it."""
    error = record.error.args[0] if isinstance(record.error, confluent_kafka.KafkaException) else record.error
    return record.partition == _NOWHERE and isinstance(error, confluent_kafka.KafkaError) and error.code() == _UNKNOWN_PARTITION


def _refusal_of(record: Outgoing, together: int) -> Refusal:
    if _code(record) != _ID_REUSED:
        return refusal(record.error, together=together)
    if together > 1:
        return Refusal("one by one")
    return Refusal("dead letter", "once.id-reused", topic=record.topic,
                   detail="the record differs from the one that is stored under its ID; a correction needs a new ID")


def sort_out(attempt: list[Outgoing]) -> tuple[list[tuple[Outgoing, Refusal]], list[list[Outgoing]]]:
    """Takes one partition's records of a round. Returns those that have failed for good, and the batches to send next."""
    failed = [record for record in attempt if record.error is not None]
    if not failed:
        return [], []
    last_stored = max((record.number for record in attempt if record.error is None), default=-1)
    rejected = [record for record in failed if _code(record) in _ONE_FAILS_ALL]
    if any(_code(record) == _OTHER_RECORD for record in rejected):  # the client has identified the invalid ones
        suspects, together = [record for record in rejected if _code(record) == _OTHER_RECORD], 1
    else:
        suspects, together = rejected if len(rejected) > 1 else [], len(rejected)
    # Should the client have divided the round after all, an overtaken record is reported and not stored out of order.
    again = [record for record in suspects if record.number > last_stored]
    repeated = set(again)
    final = [(record, _refusal_of(record, together)) for record in failed if record not in repeated]
    half = len(again) // 2 if len(again) == len(rejected) else 0
    return final, [batch for batch in (again[:half], again[half:]) if batch]


class Sender:
    """One client, and the thread that uses it while there are records. The lock of `changed` guards all
    state, and is held when done is called with records and their refusal, or None if they are stored."""

    def __init__(self, settings: Mapping[str, Any], changed: threading.Condition,
                 done: Callable[[Sequence[Outgoing], Refusal | None], None]) -> None:
        own = dict(settings)
        self._linger_s = float(own.pop("linger.ms", own.pop("queue.buffering.max.ms", 5))) / 1000
        timeout_ms = float(own.get("delivery.timeout.ms", own.get("message.timeout.ms", 300_000))) or math.inf
        self._timeout_s = timeout_ms / 1000
        self._partitioner = str(own.get("partitioner", "consistent_random"))
        self._hash = key_hasher(self._partitioner)
        self._hashes_keys = self._hash(b"key") is not None
        self._is_sticky = float(own.get("sticky.partitioning.linger.ms", 10)) > 0
        refresh_s = float(own.get("topic.metadata.refresh.interval.ms", 0)) / 1000
        self._count_age_max_s = refresh_s if 0 < refresh_s < _COUNT_AGE_MAX_S else _COUNT_AGE_MAX_S
        self._record_bytes = int(own.get("message.max.bytes", 1_000_000))
        self._round_bytes = min(int(own.get("batch.size", 1_000_000)), self._record_bytes) - _BATCH_OVERHEAD
        self._round_records = int(own.get("batch.num.messages", 10_000))
        self._queue_records = int(own.get("queue.buffering.max.messages", 100_000)) or math.inf
        self._queue_bytes = int(own.get("queue.buffering.max.kbytes", 1 << 20)) * 1024
        # With this linger.ms, the client sends only when it is flushed, which is when it has a whole round.
        self._client = confluent_kafka.Producer({**own, "linger.ms": int(min(timeout_ms / 2, _LINGER_MAX_MS)),
                                                 "delivery.report.only.error": False, "client.software.name": _SOFTWARE})
        self._changed, self._done = changed, done
        self._topics: dict[str, dict[int, _Lane]] = {}  # those that have records; each has the lane _ANY
        self._layouts: dict[str, Layout] = {}
        self._keyless: set[str] = set()  # topics in whose lane _ANY a record has no hash
        self._records = self._bytes = 0
        self._running = self._reporting = False
        self.lacks_thread = False  # then whoever waits for a record must call step
        self._raised: BaseException | None = None
        self._last = self._urgent = -1  # record numbers; those up to _urgent do not linger

    def admit(self, record: Outgoing) -> None:
        """Waits for room in the queue, or raises what prevents sending. The caller holds the lock."""
        if self._raised:
            self.raise_pending()
        if record.length > self._record_bytes:
            raise confluent_kafka.KafkaException(confluent_kafka.KafkaError(_TOO_LARGE))
        if self._reporting:  # the thread needs the interpreter's lock for each report, which a busy caller rarely releases
            self._reporting = False
            self._changed.wait(_YIELD_S)
        while self._records and (self._records >= self._queue_records or self._bytes + record.size > self._queue_bytes):
            self.hurry(self._last)
            if self.lacks_thread:
                self.step()
            else:
                self._changed.wait(_STEP_S)

    def add(self, record: Outgoing) -> bool:
        """Queues an admitted record. The caller holds the lock, and calls start without it if the result is true."""
        if record.topic not in self._topics:
            self._topics[record.topic] = {_ANY: _Lane()}
            if record.topic not in self._layouts:
                self._layouts[record.topic] = Layout(record.topic)
            self._changed.notify_all()
        if not (record.key and self._hashes_keys) and self._hash(record.key) is None:
            self._keyless.add(record.topic)
        self._topics[record.topic][_ANY].waiting.append(record)
        self._last = record.number
        self._records += 1
        self._bytes += record.size
        was_running, self._running = self._running, True
        return not was_running

    def start(self) -> None:
        try:
            threading.Thread(target=self._run, name="writ-producer", daemon=True).start()
        except RuntimeError:  # the interpreter is shutting down, or the process has too many threads
            with self._changed:
                self._running, self.lacks_thread = False, True
                self._changed.notify_all()
        else:
            self.lacks_thread = False

    def give_up(self) -> None:
        """Lets all records time out now."""
        self._timeout_s = -math.inf
        self._client.purge(blocking=False)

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

    def _run(self) -> None:
        while True:
            with self._changed:
                if not self._changed.wait_for(lambda: self._topics, _IDLE_S):
                    self._running = False
                    return
            self.step()

    def step(self) -> None:
        """Starts the rounds that can start, and waits a moment for the cluster."""
        with self._changed:
            lookups = sum(self._layouts[topic].is_looking for topic in self._topics)
            pause_s = _STEP_S
            for topic, lanes in list(self._topics.items()):
                layout = self._layouts[topic]
                lookups -= layout.is_looking
                pause_s = min(pause_s, self._advance(topic, lanes, lookups < _LOOKUPS_MAX))
                lookups += layout.is_looking
            if not self._topics:
                self._reporting = False  # no report is left, so the next record need not wait
                return
            if not any(lane.is_sending for lanes in self._topics.values() for lane in lanes.values()):
                self._changed.wait(pause_s)
        try:
            self._flush()  # also runs the callbacks in the settings
        except BaseException as error:  # it is raised again in the application's thread
            if self.lacks_thread:
                raise
            self._raised = error

    def _flush(self) -> None:
        """Under gevent or eventlet, which replace time.sleep, this thread is a greenlet. No other one runs while it waits in
        the client, so it spends most of its wait outside."""
        if isinstance(time.sleep, types.BuiltinFunctionType):
            self._client.flush(_STEP_S)
        else:
            time.sleep(_GREENLET_PAUSE_S if self._client.flush(_GREENLET_STEP_S) else 0)

    def _advance(self, topic: str, lanes: dict[int, _Lane], may_look: bool) -> float:
        """Returns the time after which the topic may be able to advance further."""
        layout, new = self._layouts[topic], lanes[_ANY]
        for lane in lanes.values():
            if lane.reports:
                self._take_reports(lane)
            if lane.round and not lane.unanswered:
                self._settle(lane, layout)
            self._expire(lane)
        pause_s = _STEP_S
        needs_leaders = topic in self._keyless or any(lane.waiting and number not in layout.led
                                                      for number, lane in lanes.items() if number != _ANY)
        may_start = False
        if new.waiting or needs_leaders:
            age_max_s = min(self._count_age_max_s, _LEADERS_AGE_MAX_S if needs_leaders or not layout.count else math.inf)
            if not layout.refresh(self._client, age_max_s, may_look):
                pause_s = max(_YIELD_S, (time.monotonic() - layout.asked) / 4)
            elif new.waiting and not new.is_sending:
                pause_s = self._due(new) - time.monotonic()
                may_start = pause_s <= 0
        if may_start and layout.count:
            self._route(lanes, layout, layout.count)
        if not new.waiting:
            self._keyless.discard(topic)
        for number, lane in list(lanes.items()):
            # A record for a partition without a leader stays here, where it can expire on time. If the topic has no
            # partitions, the client gets the records, and reports why.
            if not lane.round:
                self._start_round(lane, may_start if number == _ANY else number in layout.led)
            if not (lane.is_sending or lane.waiting or number == _ANY):
                del lanes[number]
        if len(lanes) == 1 and not (new.is_sending or new.waiting):
            del self._topics[topic]
        return pause_s

    def _due(self, lane: _Lane) -> float:
        first = lane.waiting[0]
        return 0 if first.number <= self._urgent or len(lane.waiting) >= self._round_records else first.taken + self._linger_s

    def _route(self, lanes: dict[int, _Lane], layout: Layout, count: int) -> None:
        """Gives the new records their partitions. Those without a hash avoid partitions that do not respond."""
        waiting, now = lanes[_ANY].waiting, time.monotonic()
        if count == 1:  # no key needs a hash
            for record in waiting:
                record.partition = 0
            if 0 not in lanes:
                lanes[0] = _Lane()
            lanes[0].waiting.extend(waiting)
            waiting.clear()
            return
        choices: list[int] = []
        sticky = size = 0
        hashes = key_hashes(layout.partitioner or self._partitioner, [record.key for record in waiting])
        for record, hashed in zip(waiting, hashes, strict=True):
            if hashed is not None:
                record.partition = hashed % count
            else:
                if not choices:
                    led = list(layout.led or range(count))
                    choices = [number for number in led if number not in lanes or not lanes[number].round
                               or now - lanes[number].started < _STALLED_S] or led
                if not (self._is_sticky and record.key is None and 0 < size < self._round_bytes):
                    sticky, size = _random.choice(choices), 0
                record.partition, size = sticky, size + record.size
            if record.partition not in lanes:
                lanes[record.partition] = _Lane()
            lanes[record.partition].waiting.append(record)
        waiting.clear()

    def _expire(self, lane: _Lane) -> None:
        """A record's time runs from send. The client counts from the start of the round, which can be much later."""
        expired = time.monotonic() - self._timeout_s
        while lane.waiting and lane.waiting[0].taken < expired:
            self._finish([lane.waiting.popleft()], refusal(_TIMED_OUT))
        for record in lane.round:
            if record.taken >= expired - _REPORT_DELAY_S:
                break
            self._report([record], refusal(_TIMED_OUT))

    def _start_round(self, lane: _Lane, takes_new: bool) -> None:
        if lane.again:
            lane.round = [record for batches in lane.again.values() for record in batches.pop()]
            lane.again = {partition: batches for partition, batches in lane.again.items() if batches}
        elif takes_new and lane.waiting:
            lane.round = self._next_round(lane)
            if lane.round[0].partition == _ANY:  # the topic has no partitions, and the client would not know its partitioner
                for record in lane.round:
                    record.partition = _NOWHERE
        if lane.round:
            lane.started, lane.unstored = time.monotonic(), len(lane.round)
            self._produce(lane)

    def _settle(self, lane: _Lane, layout: Layout) -> None:
        records, lane.round = lane.round, []
        if not lane.unstored:
            return
        attempts = collections.defaultdict(list)
        for record in reversed(records):
            if _was_early(record) and not record.is_reported:
                record.partition, record.error, layout.count = _ANY, None, layout.count or None
                lane.waiting.appendleft(record)
        for record in records:
            if record.partition != _ANY:
                attempts[record.partition].append(record)
        for partition, attempt in attempts.items():
            final, batches = sort_out(attempt)
            for record, why in final:
                self._finish([record], why)
                if _code(record) == _TIMED_OUT:  # until a node says otherwise
                    layout.led.discard(partition)
            if batches:
                lane.again.setdefault(partition, []).extend(reversed(batches))

    def _next_round(self, lane: _Lane) -> list[Outgoing]:
        chosen: list[Outgoing] = []
        room = self._round_bytes
        for record in itertools.islice(lane.waiting, self._round_records):
            room -= record.size
            if room < 0 and chosen:
                break
            chosen.append(record)
        if len(chosen) == len(lane.waiting):
            lane.waiting.clear()
        else:
            for _ in chosen:
                lane.waiting.popleft()
        return chosen

    def _produce(self, lane: _Lane) -> None:
        def delivered(record: Outgoing, error: Any, _: Any) -> None:
            record.error = error
            lane.reports.append(record)
            self._reporting = True

        produce: Any = self._client.produce
        expired = lane.started - self._timeout_s
        for record in lane.round:
            if record.taken < expired:
                record.error = confluent_kafka.KafkaError(_TIMED_OUT)
                continue
            try:  # the client takes long to parse keywords; the fifth and the sixth parameter are two names of the callback
                produce(record.topic, record.value, record.key, record.partition, types.MethodType(delivered, record), None,
                        record.timestamp_ms, list(record.headers) if record.headers else None)
            except Exception as error:  # noqa: BLE001 (it becomes the record's refusal)
                record.error = error
            else:
                lane.unanswered += 1

    def _take_reports(self, lane: _Lane) -> None:
        reported = lane.reports.copy()
        del lane.reports[:len(reported)]
        lane.unanswered -= len(reported)
        stored = [record for record in reported if record.error is None]
        lane.unstored -= len(stored)
        self._finish(stored, None)

    def _finish(self, records: list[Outgoing], why: Refusal | None) -> None:
        self._records -= len(records)
        self._bytes -= sum(map(_size, records))
        self._report(records, why)

    def _report(self, records: list[Outgoing], why: Refusal | None) -> None:
        if new := [record for record in records if not record.is_reported]:
            for record in new:
                record.is_reported = True
            self._done(new, why)
            self._changed.notify_all()
