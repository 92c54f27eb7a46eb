"""Takes a relay's entries to the cluster, and gives each entry its outcome."""
from __future__ import annotations

import collections
import contextlib
import http.client
import itertools
import threading
import time
from collections.abc import Mapping, Sequence
from typing import Any, NamedTuple

import confluent_kafka

from ._buffer import client_settings
from ._outbox_table import Frame, Route, route_of
from ._relay import DRAIN_SECONDS, STALL_SECONDS, Entry
from ._routing import PARTITIONERS, Layout
from ._sending import _ANY, Outgoing, Sender, _Lane
from ._sign import Refusal, Signer
from ._values import Invalid

# The relay has its own limits. It tries a rejected record again, so the client need not wait for a new topic.
_SETTINGS = {"enable.idempotence": True, "message.timeout.ms": int(2 * (STALL_SECONDS + DRAIN_SECONDS) * 1000),
             "topic.metadata.propagation.max.ms": 0, "linger.ms": 0, "queue.buffering.max.messages": 0, "queue.buffering.max.kbytes": 1 << 20}
_ALIASES = ("delivery.timeout.ms", "queue.buffering.max.ms")
_UNKNOWN_TOPIC = (3, -188)
_DENIED, _CLUSTER_DENIED, _TOO_LARGE = 29, 31, 10
_EXPLAIN_SECONDS = 0.5
_WITHDRAWN = Refusal("later")


class _Record(Outgoing):  # type: ignore[misc,unused-ignore]
    __slots__ = ("entry", "hashed")
    entry: Entry
    hashed: int | None


class _Sender(Sender):  # type: ignore[misc,unused-ignore]
    """Leaves out withdrawn records, and puts all copies of a record without a key into one partition."""

    has_hashed = False

    def _without_withdrawn(self, records: Any) -> list[Any]:
        kept = [record for record in records if not record.entry.is_withdrawn()]
        if len(kept) < len(records):
            self._finish(list(set(records).difference(kept)), _WITHDRAWN)
        return kept

    def _produce(self, lane: _Lane) -> None:
        lane.round = self._without_withdrawn(lane.round)
        lane.unstored = len(lane.round)
        super()._produce(lane)

    def _route(self, lanes: dict[int, _Lane], layout: Layout, count: int) -> None:
        if self.has_hashed:
            records: list[Any] = list(lanes[_ANY].waiting)
            lanes[_ANY].waiting = collections.deque(record for record in records if record.hashed is None)
            for record in records:
                if record.hashed is not None:
                    record.partition = record.hashed % count
                    lanes.setdefault(record.partition, _Lane()).waiting.append(record)
        super()._route(lanes, layout, count)


class _Way(NamedTuple):
    route: Route
    sender: _Sender
    identifiers: dict[Frame, bytes]


def _fail(entry: Entry, why: Refusal, error: Any) -> bool:
    """Returns True if the client hides the verdict."""
    error = error.args[0] if isinstance(error, confluent_kafka.KafkaException) else error  # the client did not queue the record
    number = error.code() if hasattr(error, "code") else 0
    topic = entry.topic
    if why.retry or (number < 0 and number not in (*_UNKNOWN_TOPIC, -1)) or not number:
        entry.unavailable(str(error or "the time limit has passed"))
        entry.relay.must_restart |= why.action == "new producer"
    elif why.code:
        entry.rejected(why.code, str(Invalid(why.code, why.path, why.detail)))
    elif number in _UNKNOWN_TOPIC:
        entry.rejected("topic.unknown", f"topic.unknown: the cluster has no topic {topic}")
    elif number in (_DENIED, _CLUSTER_DENIED):
        entry.rejected("access.denied", f"access.denied: this client may not write to {topic}")
    elif number == _TOO_LARGE:
        entry.rejected("record.too-large", f"record.too-large: {error.str()}")
    else:
        entry.rejected("", f"{error.str()}; `writ rejections --topic {topic}` has the reason")
        return True
    return False


class RelaySender:
    """`lock` guards the Relay and its entries, which the senders' threads settle."""

    def __init__(self, settings: Mapping[str, Any], signer: Signer | None, registry: Any) -> None:
        self._settings = {name: value for name, value in client_settings(settings).items() if name not in _ALIASES} | _SETTINGS
        self._signer, self._registry = signer, registry
        self.lock = threading.Condition(threading.RLock())
        self._senders: dict[str, _Sender] = {}  # by partitioner
        self._ways: dict[str, _Way] = {}  # by the text of the route
        self._unexplained: list[_Record] = []
        self._numbers = itertools.count(1)
        self._sender_of(None)  # raises an exception if a setting is wrong
        self._senders.clear()

    def _sender_of(self, partitioner: str | None) -> _Sender:
        name = PARTITIONERS[partitioner] if partitioner else str(self._settings.get("partitioner", "consistent_random"))
        if name not in self._senders:
            self._senders[name] = _Sender({**self._settings, "partitioner": name}, self.lock, self._settle)
        return self._senders[name]

    def _settle(self, records: Sequence[Any], why: Refusal | None) -> None:
        for record in records:
            if why is None:
                record.entry.stored()
            elif why is not _WITHDRAWN and not record.entry.is_settled and _fail(record.entry, why, record.error):
                self._unexplained.append(record)

    def take_unexplained(self) -> list[_Record]:
        """The caller holds the lock."""
        records, self._unexplained = self._unexplained, []
        return records if self._registry else []

    def verdicts(self, records: Sequence[_Record]) -> dict[Entry, str]:
        """Gets those that it can in a short time from the admin API, where the login, and so a permission, can differ."""
        found, deadline = {}, time.monotonic() + _EXPLAIN_SECONDS
        with contextlib.suppress(OSError, ValueError, LookupError, http.client.HTTPException):
            for record in itertools.takewhile(lambda _: time.monotonic() < deadline, records):
                verdict = self._registry.verdict(record.topic, record.key, record.value, record.headers)
                if verdict and not verdict["code"].startswith("write."):
                    found[record.entry] = verdict["text"]
        return found

    def _open(self, text: str) -> _Way:
        route = route_of(text)
        if route.frames and not self._registry:
            raise ConnectionError(f"the records of {route.topic} name their schema: give the Outbox registry=")
        identifiers = {frame: self._registry.identifier(frame.subject, frame.schema_type, frame.schema, frame.framing) for frame in route.frames}
        way = self._ways[text] = _Way(route, self._sender_of(route.partitioner), identifiers)
        return way

    def send(self, entries: Sequence[Entry]) -> None:
        """The caller does not hold the lock."""
        ready: list[tuple[_Sender, _Record]] = []
        failures: dict[str, Exception] = {}  # of routes
        for entry in entries:
            way, error = self._ways.get(entry.route), failures.get(entry.route) if failures else None
            try:
                if error is None:
                    way = way or self._open(entry.route)
                    key, value, headers, hashed = entry.record(way.route, way.identifiers, self._signer)
                    record = _Record(way.route.topic, key, value, headers, next(self._numbers))
                    record.entry, record.hashed = entry, hashed
                    ready.append((way.sender, record))
                    continue
            except Exception as raised:  # noqa: BLE001 (it becomes the entry's outcome)
                error = raised
                if way is None:
                    failures[entry.route] = raised
            with self.lock:
                _fail_unsent(entry, error)
        self._add(ready)

    def _add(self, ready: Sequence[tuple[_Sender, _Record]]) -> None:
        idle = []
        with self.lock:
            for sender, record in ready:
                sender.has_hashed |= record.hashed is not None
                if sender.add(record):
                    idle.append(sender)
            for sender in self._senders.values() if ready else ():
                sender.hurry(ready[-1][1].number)
                try:
                    sender.raise_pending()
                except Exception as error:  # noqa: BLE001 (the client cannot continue)
                    ready[0][1].entry.unavailable(str(error))
                    ready[0][1].entry.relay.must_restart = True
        for sender in idle:
            sender.start()

    def close(self) -> None:
        """All entries must be settled. The caller holds the lock."""
        for sender in self._senders.values():
            sender.give_up()
        self._senders, self._ways = {}, {}


def _fail_unsent(entry: Entry, error: Exception) -> None:
    if entry.is_withdrawn():
        return
    if isinstance(error, Invalid):
        entry.rejected(error.code, str(error))
    elif isinstance(error, PermissionError):
        entry.rejected("access.denied", f"access.denied: {error}")
    elif isinstance(error, (ValueError, TypeError)):
        entry.malformed(error)
    else:
        entry.unavailable(str(error))
