"""Calls the handlers of the blocking Consumer, through an inbox if they have a database."""
from __future__ import annotations

import functools
import inspect
import logging
import threading
import time
from collections.abc import Callable
from typing import Any, NamedTuple

import confluent_kafka

from ._database import Database
from ._identity import Delivery
from ._inbox import (
    PRUNE_FIRST_SECONDS,
    PRUNE_INTERVAL_SECONDS,
    Inbox,
    InboxUnavailable,
    check_parameters,
)
from ._progress import Progress

_LOOKUP_S = 10
_POLL_S = 0.2
_PAUSE_FIRST_S, _PAUSE_MAX_S = 0.5, 30.0
_log = logging.getLogger("writ")


class _Subscription(NamedTuple):
    handler: Callable[..., object]
    takes_record: bool
    inbox: Inbox | None


class Dispatcher:
    def __init__(self, client: Any, progress: Progress, group: str) -> None:
        self._client, self._progress, self._group = client, progress, group
        self._subscriptions: dict[str, _Subscription] = {}
        self.stopping = threading.Event()

    def add(self, topic: Any, handler: Callable[..., object], database: Database | None) -> None:
        if topic.name in self._subscriptions:
            raise ValueError(f"{topic.name} already has a handler in the group {self._group}")
        if (database and database.is_async) or inspect.iscoroutinefunction(handler) or inspect.isgeneratorfunction(handler):
            raise TypeError("this package needs a plain function as a handler, and a blocking database")
        parameters = [parameter for parameter in inspect.signature(handler).parameters.values()
                      if parameter.kind in (parameter.POSITIONAL_ONLY, parameter.POSITIONAL_OR_KEYWORD)]
        if database:
            check_parameters(parameters)
            del parameters[1]
        takes_record = len(parameters) > 1 and parameters[1].default is inspect.Parameter.empty
        self._subscriptions[topic.name] = _Subscription(handler, takes_record, Inbox(database, self._group, topic) if database else None)

    def run(self, topics: list[str], next_record: Callable[[object, float], Any]) -> None:
        if not topics or not self._subscriptions.keys() >= set(topics):
            raise RuntimeError("each topic of the consumer needs a handler")
        iterator, pause_s, prune_at = object(), _PAUSE_FIRST_S, time.monotonic() + PRUNE_FIRST_SECONDS
        while not self.stopping.is_set():
            if time.monotonic() >= prune_at:
                self.prune()
                prune_at = time.monotonic() + PRUNE_INTERVAL_SECONDS
            if (record := next_record(iterator, _POLL_S)) is None:
                continue
            try:
                self._handle(record)
            except InboxUnavailable as error:
                _log.error("the record %s/%d/%d waits %g s: %s", record.topic.name, record.partition, record.offset, pause_s, error)
                self._progress.repeat()  # unlike a loop here, this lets the group rebalance
                self.stopping.wait(pause_s)
                pause_s = min(2 * pause_s, _PAUSE_MAX_S)
            else:
                self._progress.handled()
                pause_s = _PAUSE_FIRST_S
        self.stopping.clear()

    def _handle(self, record: Any) -> None:
        handler, takes_record, inbox = self._subscriptions[record.topic.name]
        event = None if record.data is None and record.topic.deletes else record.value
        more = (record,) if takes_record else ()
        if not inbox:
            handler(event, *more)
            return
        if record.topic.name not in self._progress.metadata:
            try:
                self._prepare(inbox, record)
            except Exception as error:
                raise InboxUnavailable(f"the inbox cannot be used: {error!r}") from error
        inbox.handle(Delivery(record.topic.name, record.partition, record.offset, record.key, record.data, record.headers),
                     handler, event, *more)

    def _partitions(self, topic: str) -> list[Any]:
        found = self._client.list_topics(topic, _LOOKUP_S).topics[topic]
        if found.error:
            raise confluent_kafka.KafkaException(found.error)
        return [confluent_kafka.TopicPartition(topic, number) for number in found.partitions]

    def _prepare(self, inbox: Inbox, record: Any) -> None:
        """Takes over the rows of the group's earlier names, and then marks the offsets with its present one."""
        topic = record.topic.name
        committed = _checked(self._client.committed(self._partitions(topic), _LOOKUP_S))
        inbox.database.run(functools.partial(inbox.adopt, [entry.metadata for entry in committed]))
        assigned = {entry.partition for entry in self._client.assignment() if entry.topic == topic}
        offsets = {entry.partition: entry.offset for entry in committed if entry.partition in assigned and entry.offset >= 0}
        offsets[record.partition] = record.offset
        _checked(self._client.commit(offsets=[confluent_kafka.TopicPartition(topic, *place, inbox.mark) for place in offsets.items()],
                                     asynchronous=False))
        self._progress.metadata[topic] = inbox.mark

    def prune(self) -> None:
        """The member that has a topic's first partition does this for the group. This consumer reads no retries."""
        first_partitions = {entry.topic for entry in self._client.assignment() if entry.partition == 0}
        for topic, (_, _, inbox) in self._subscriptions.items():
            try:
                if inbox and topic in first_partitions:
                    starts = {entry.partition: self._client.get_watermark_offsets(entry, _LOOKUP_S)[0] for entry in self._partitions(topic)}
                    inbox.database.run(functools.partial(inbox.prune, starts, ()))
            except Exception as error:  # noqa: BLE001 (the rows only stay longer)
                _log.warning("the inbox of %s in the group %s was not pruned: %r", topic, self._group, error)


def _checked(entries: list[Any]) -> list[Any]:
    for entry in entries:
        if entry.error:
            raise confluent_kafka.KafkaException(entry.error)
    return entries
