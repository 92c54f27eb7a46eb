"""What a consumer does with one record: decode it, and pass it on to a retry topic if its handler fails."""
from __future__ import annotations

import asyncio
import dataclasses
import datetime
import logging
from collections.abc import Iterable, Sequence
from typing import Any

from aiokafka import TopicPartition  # type: ignore[import-untyped,unused-ignore]

from ._config import Config
from ._errors import DeadLetter, NotSent, Rejected, Undecodable
from ._framing import Registry
from ._sender import Sender
from ._topic import Header, Topic
from ._tracing import MASKED_HEADER

FORWARD_TIMEOUT_SECONDS = 20
REASON_BYTES_MAX = 1024
_EPOCH = datetime.datetime(1970, 1, 1, tzinfo=datetime.UTC)

_log = logging.getLogger(__package__)


@dataclasses.dataclass(frozen=True, slots=True)
class Record:
    """All of a record but its value. `source` is the topic or retry topic that has `partition` and `offset`."""

    topic: str
    source: str
    partition: int
    offset: int
    timestamp_ms: int
    key: Any  # of the generated type if the key has a schema, a str with `key.format: string`, and otherwise bytes
    headers: Sequence[Header]
    deleted: bool  # whether it is a tombstone

    def header(self, name: str) -> bytes | None:
        """Returns the last value of a header."""
        return dict(self.headers).get(name)

    @property
    def time(self) -> datetime.datetime:
        return _EPOCH + datetime.timedelta(milliseconds=self.timestamp_ms)

    @property
    def masked(self) -> bool:
        """Whether personal data was removed or replaced, because this client has no clearance."""
        return self.header(MASKED_HEADER) is not None

    @property
    def attempts(self) -> int:
        """The number of failed attempts that have led through retry topics."""
        return int(self.header("writ-retry-attempts") or 0) if self.source != self.topic else 0


def _is_final(error: BaseException) -> bool:
    """A TaskGroup raises the exceptions of its tasks as a group."""
    return isinstance(error, DeadLetter) or (isinstance(error, BaseExceptionGroup) and error.subgroup(DeadLetter) is not None)


class Reader:
    """`raw` is a ConsumerRecord of aiokafka, from the topic or from one of the group's retry topics."""

    def __init__(self, config: Config, options: dict[str, Any]) -> None:
        self._options = options
        self._registry = Registry(config)
        self._sender: Sender | None = None
        self._starting = asyncio.Lock()
        self._retry_topics: dict[tuple[str, str], list[str]] = {}  # by topic and group

    async def close(self) -> None:
        sender, self._sender = self._sender, None
        if sender:
            await sender.close()

    async def find_sources(self, topics: Iterable[Topic[Any]], group: str) -> list[str]:
        """Returns the names to subscribe to: the topics, and the retry topics that the group has now. These include
        the topics of removed delays, in which records can still wait. Raises OSError."""
        found = {(topic.name, group): (await self.failure_topics(topic, group))[1] for topic in topics}
        self._retry_topics |= found
        return sorted(name for (topic, _), retry_topics in found.items() for name in (topic, *retry_topics))

    async def failure_topics(self, topic: Topic[Any], group: str) -> tuple[str | None, list[str]]:
        """Returns the group's dead-letter topic and retry topics, as far as they exist. Without `retry`, only a redrive
        writes to a retry topic, so one that has no dead-letter topic is an unrelated topic with that name."""
        dead = topic.dead_letter_topic(group)
        found = await (await self._connect()).existing(topic.name, [*topic.sources_of_retries(group), dead])
        retry_topics = [name for name in found if name != dead]
        return (dead, retry_topics) if dead in found else (None, retry_topics if topic.has_retry else [])

    async def partitions(self, topic: str) -> list[Any]:
        return [TopicPartition(topic, number) for number in range(await (await self._connect()).count_partitions(topic))]

    async def value(self, topic: Topic[Any], raw: Any) -> Any:
        """Raises Undecodable if the record is at fault, and OSError if the registry is."""
        if raw.value is not None:
            try:
                value = await self._registry.decode("value", topic.value, raw.value, raw.headers)
            except Undecodable as error:
                return topic._payload_of(error)
            return topic._event_of(value)
        if not topic.tombstones:
            raise Undecodable("the record is a tombstone, which the contract of this package does not allow")
        return None

    async def record(self, topic: Topic[Any], raw: Any) -> Record:
        key = None if raw.key is None else await self._registry.decode("key", topic.key, raw.key, raw.headers)
        return Record(topic.name, raw.topic, raw.partition, raw.offset, raw.timestamp, key, raw.headers, raw.value is None)

    async def hand_back(self, topic: Topic[Any], group: str, raw: Any, error: BaseException, *added: Header) -> None:
        """Stores a failed record in its next retry topic or among the dead letters. If this raises, as it does with
        `error` for a contract without `retry`, the record must not be acknowledged. `added` replaces headers."""
        retry_topics, dead = self._retry_topics.get((topic.name, group), []), topic.dead_letter_topic(group)
        if _is_final(error):
            target = dead
            if not retry_topics:  # this creates the topic through which a redrive returns the record
                await self.partitions(topic.sources_of_retries(group)[0])
        elif raw.topic != topic.name:
            target = (dict(raw.headers).get("writ-retry-next") or b"").decode()
        elif retry_topics and topic.has_retry:
            target = retry_topics[0]
        else:
            raise error
        if target not in retry_topics or isinstance(error, Undecodable):
            target = dead
        origin = f"{raw.topic}/{raw.partition}/{raw.offset}"
        reason = repr(error).encode(errors="replace")[:REASON_BYTES_MAX].decode(errors="ignore")
        kept = [header for header in raw.headers if header[0] not in dict(added)]
        headers = [*kept, *added, ("writ-retry-reason", reason.encode()), ("writ-retry-origin", origin.encode())]
        try:
            await self._forward(target, raw, headers)
        except NotSent:  # the retry topic may have been deleted
            self._retry_topics[topic.name, group] = await (await self._connect()).existing(topic.name, retry_topics)
            raise
        except Rejected:  # the contract has changed, or the signing key was revoked
            if target == dead:
                raise
            target = dead
            await self._forward(target, raw, headers)
        _log.warning("the record %s failed and went to %s", origin, target, exc_info=error)

    async def _connect(self) -> Sender:
        async with self._starting:
            if self._sender is None:
                sender = Sender(self._options, FORWARD_TIMEOUT_SECONDS)
                await sender.start()
                self._sender = sender
            return self._sender

    async def _forward(self, target: str, raw: Any, headers: list[Header]) -> None:
        sender = await self._connect()
        # With outcomes, the cluster would take a redriven record that has an idempotency key for a duplicate.
        writer = await sender.open(target, lists_outcomes=False)
        await writer.write(raw.key, raw.value, headers, raw.partition)
