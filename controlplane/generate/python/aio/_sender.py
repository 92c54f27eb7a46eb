"""Chooses the partitions of encoded records, and owns the partitions' writers."""
from __future__ import annotations

import asyncio
import random
import zlib
from collections.abc import Callable
from typing import Any

import aiokafka.codec  # type: ignore[import-untyped,unused-ignore]

from ._errors import NotSent
from ._murmur import murmur2
from ._partition import Offset, PartitionWriter, Pending
from ._topic import Header
from ._transport import Transport
from ._wire import OUTCOME_RECORDS_MAX

_HASHES: dict[str, Callable[[bytes], int]] = {"murmur2": murmur2, "crc32": zlib.crc32}
_CODECS = ("none", "gzip", "snappy", "lz4", "zstd")  # by their numbers in a batch


def codec_number(name: str | None) -> int:
    """Raises ValueError for an unknown name, and ImportError if the codec's library is missing."""
    if name is None or name == "none":
        return 0
    if name not in _CODECS:
        raise ValueError(f"compression_type must be one of {', '.join(_CODECS)}, not {name!r}")
    if not getattr(aiokafka.codec, f"has_{name}")():
        raise ImportError(f"the library for {name} compression is missing; run: pip install 'aiokafka[{name}]'")
    return _CODECS.index(name)


class TopicWriter:
    def __init__(self, transport: Transport, name: str, timeout: float, *, partitioner: str = "murmur2",
                 lists_outcomes: bool = True, codec: int = 0) -> None:
        self._transport, self._name, self._timeout, self._hash = transport, name, timeout, _HASHES[partitioner]
        self._options: dict[str, Any] = {"lists_outcomes": lists_outcomes, "codec": codec}
        self._loop = asyncio.get_running_loop()
        self._keyless = random.randrange(transport.partition_counts[name])
        self.partitions: dict[int, PartitionWriter] = {}
        self.is_closed = False

    def _keyless_partition(self, count: int) -> int:
        """Fills one batch, and then moves on to the next partition that has a leader."""
        writer = self.partitions.get(self._keyless)
        if not writer or not 0 < len(writer.queue) < OUTCOME_RECORDS_MAX or self._transport.leader((self._name, self._keyless)) < 0:
            for _ in range(count):
                self._keyless = (self._keyless + 1) % count
                if self._transport.leader((self._name, self._keyless)) >= 0:
                    break
        return self._keyless

    def write(self, key: bytes | None, value: bytes | None, headers: list[Header],
              partition: int | None = None, result: asyncio.Future[Offset] | None = None) -> asyncio.Future[Offset]:
        if self.is_closed:
            raise NotSent("the producer has stopped")
        count = self._transport.partition_counts[self._name]
        if count == 1:  # no key needs a hash
            partition = 0
        elif partition is None:
            partition = self._keyless_partition(count) if key is None else self._hash(key)
        partition %= count
        writer = self.partitions.get(partition)
        if writer is None:
            writer = self.partitions[partition] = PartitionWriter(self._transport, (self._name, partition), **self._options)
        if result is None:
            result = self._loop.create_future()
        writer.add(Pending(key, value, headers, self._loop.time() + self._timeout, result))
        return result


class Sender:
    """The connections and writers of one producer. `timeout` limits the time for which a record is retried."""

    def __init__(self, options: dict[str, Any], timeout: float) -> None:
        self._transport, self._timeout = Transport(options), timeout
        self._writers: dict[str, TopicWriter] = {}
        self._is_closed = False

    async def start(self) -> None:
        await self._transport.start()

    async def existing(self, parent: str, topics: list[str]) -> list[str]:
        return await self._transport.existing(parent, topics)

    async def count_partitions(self, topic: str) -> int:
        await self._transport.find_topic(topic, self._timeout)
        return self._transport.partition_counts[topic]

    async def open(self, topic: str, **options: Any) -> TopicWriter:
        """`options` are those of TopicWriter. The topic's writers share a producer ID, so there can be only one.
        A `partitioner` gives way to that of the contract in the cluster, which a Policy may have chosen."""
        await self._transport.find_topic(topic, self._timeout)
        if "partitioner" in options and topic not in self._writers:
            options["partitioner"] = await self._transport.find_partitioner(topic, self._timeout) or options["partitioner"]
        if self._is_closed:
            raise NotSent("the producer has stopped")
        if topic not in self._writers:
            self._writers[topic] = TopicWriter(self._transport, topic, self._timeout, **options)
        return self._writers[topic]

    async def close(self) -> None:
        """Waits for the outcomes of the records that were written."""
        self._is_closed = True
        for writer in self._writers.values():
            writer.is_closed = True
        partitions = [partition for writer in self._writers.values() for partition in writer.partitions.values()]
        try:
            if results := [record.result for partition in partitions for record in partition.waiting()]:
                await asyncio.wait(results)
        finally:
            for partition in partitions:
                partition.close("the producer has stopped")
            await self._transport.close()
