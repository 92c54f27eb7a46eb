"""The work on an inbox that needs the cluster: finding its rows after a rename of the group, and pruning it."""
from __future__ import annotations

import asyncio
import functools
import logging
from collections.abc import Mapping
from typing import Any

from aiokafka import TopicPartition  # type: ignore[import-untyped,unused-ignore]

from ._client import GroupConsumer
from ._identity import Delivery
from ._inbox import PRUNE_FIRST_SECONDS, PRUNE_INTERVAL_SECONDS, Inbox
from ._member import FETCH_BYTES_MAX, Member
from ._reader import Reader

SCAN_SECONDS_MAX = 1800

_log = logging.getLogger(__package__)


def delivery_of(raw: Any) -> Delivery:
    return Delivery(raw.topic, raw.partition, raw.offset, raw.key, raw.value, raw.headers)


class Upkeep:
    """Serves one inbox during one run of the consumer. `connection` has the options of a client."""

    def __init__(self, inbox: Inbox, group: str, member: Member, reader: Reader, connection: Mapping[str, Any]) -> None:
        self._inbox, self._group, self._member, self._reader, self._connection = inbox, group, member, reader, connection
        self._name: str = inbox.topic.name
        self._preparing = asyncio.Lock()
        self._is_prepared = False
        member.metadata[self._name] = None  # a commit would replace the mark of an earlier name

    async def prepare(self) -> None:
        """Must return before a record is handled. A group is renamed only while it has no members."""
        async with self._preparing:
            if not self._is_prepared:
                committed = await self._member.committed(await self._reader.partitions(self._name))
                marks = [entry.metadata for entry in committed.values()]
                await self._inbox.database.run_async(functools.partial(self._inbox.adopt, marks))
                self._member.metadata[self._name] = self._inbox.mark
                self._is_prepared = await self._member.commit_metadata(self._name, committed) or self._inbox.mark in marks

    async def prune_regularly(self) -> None:
        """The member that has the topic's first partition does this for the group."""
        await asyncio.sleep(PRUNE_FIRST_SECONDS)
        while True:  # until it is cancelled
            try:
                if self._member.has(TopicPartition(self._name, 0)):
                    await self.prune()
            except Exception as error:  # noqa: BLE001 (the rows only stay longer)
                _log.warning("the inbox of %s in the group %s was not pruned: %r", self._name, self._group, error)
            await asyncio.sleep(PRUNE_INTERVAL_SECONDS)

    async def prune(self) -> None:
        await self.prepare()
        kafka = GroupConsumer(**self._connection, isolation_level="read_committed", auto_offset_reset="earliest",
                              fetch_max_bytes=FETCH_BYTES_MAX)
        try:
            async with asyncio.timeout(SCAN_SECONDS_MAX):
                await kafka.start()
                starts = await kafka.beginning_offsets(await self._reader.partitions(self._name))
                waiting = await self._find_waiting(kafka)
        finally:
            await kafka.stop()
        firsts = {partition.partition: offset for partition, offset in starts.items()}
        await self._inbox.database.run_async(functools.partial(self._inbox.prune, firsts, waiting))

    async def _find_waiting(self, kafka: Any) -> set[bytes]:
        """A record that moves meanwhile is found in one of its places: a redrive deletes a dead letter only after it has
        written the retry, and the retries are read last, from where the group was at first."""
        dead, retry_topics = await self._reader.failure_topics(self._inbox.topic, self._group)
        retries = [partition for name in retry_topics for partition in await self._reader.partitions(name)]
        committed = await self._member.committed(retries)
        found: set[bytes] = set()
        for partitions in (await self._reader.partitions(dead) if dead else [], retries):
            if partitions:
                kafka.assign(partitions)
                for partition in committed.keys() & partitions:
                    kafka.seek(partition, committed[partition].offset)
                await self._read_to_end(kafka, await kafka.end_offsets(partitions), found)
        return found

    async def _read_to_end(self, kafka: Any, ends: dict[Any, int], found: set[bytes]) -> None:
        while ends := {partition: end for partition, end in ends.items() if await kafka.position(partition) < end}:
            for records in (await kafka.getmany(*ends, timeout_ms=1000)).values():
                for raw in records:
                    found.update(self._inbox.identify(delivery_of(raw)).ids)
