"""Which partition a record goes to. The Producer must know that in advance, to let each partition proceed on its own."""
from __future__ import annotations

import _thread
import collections
import functools
import importlib.machinery
import importlib.util
import math
import time
import zlib
from collections.abc import Callable, Sequence
from typing import Any

import confluent_kafka

# list_topics would import this in the lookup thread. A child forked during that import would wait forever for the module.
from confluent_kafka import admin  # noqa: F401

from ._murmur import TOGETHER_MIN, murmur2, murmur2_of_all

PARTITIONERS = {"murmur2": "murmur2_random", "crc32": "consistent_random"}  # librdkafka's names for those of contracts
_LOOKUP_S = 5.0
_LOOKUP_WITHOUT_THREAD_S = 1.0
_PATIENCE_S = 0.25  # for a lookup, if an earlier result can be used instead
_RETRY_S = 0.1
_NO_RESPONSE = (-185, -187, -195)  # librdkafka's TIMED_OUT, ALL_BROKERS_DOWN and TRANSPORT
_MASK = 0xFFFFFFFF


def _fnv1a(key: bytes) -> int:
    state = 0x811C9DC5
    for byte in key:
        state = (state ^ byte) * 0x01000193 & _MASK
    return min(state, _MASK + 1 - state)  # the absolute value of the signed number


_HASHES: dict[str, Callable[[bytes], int]] = {"consistent": zlib.crc32, "murmur2": murmur2, "fnv1a": _fnv1a}


@functools.cache
def key_hasher(partitioner: str) -> Callable[[bytes | None], int | None]:
    """Returns the hash of librdkafka's partitioner of this name. None means that any partition will do."""
    name = partitioner.removesuffix("_random")
    compute, is_random = _HASHES.get(name), name != partitioner
    if compute is None:  # "random"; the client rejects other names
        return lambda _: None
    return lambda key: compute(key or b"") if key or not is_random or (key is not None and name != "consistent") else None


def key_hashes(partitioner: str, keys: Sequence[bytes | None]) -> list[int | None]:
    """Returns the result of key_hasher for each key."""
    hash_of = key_hasher(partitioner)
    if len(keys) < TOGETHER_MIN or not partitioner.startswith("murmur2"):
        return list(map(hash_of, keys))
    by_length = collections.defaultdict(list)
    for key in filter(None, keys):
        by_length[len(key)].append(key)
    found: dict[bytes | None, int | None] = {None: hash_of(None), b"": hash_of(b"")}
    for alike in by_length.values():
        found.update(zip(alike, murmur2_of_all(alike), strict=True))
    return [found[key] for key in keys]


@functools.cache
def _native_threads() -> Any:
    """A copy of the module that gevent and eventlet have not patched. In a greenlet, a lookup would stop all others."""
    spec = importlib.machinery.BuiltinImporter.find_spec("_thread")
    return importlib.util.module_from_spec(spec) if spec else _thread


class Layout:
    """What is known of one topic's partitions. Only the Sender's thread calls the methods."""

    def __init__(self, topic: str) -> None:
        self._topic = topic
        self.count: int | None = None  # None: no node has responded yet. 0: the response was an error.
        self.led: set[int] = set()  # the partitions that have a leader
        self.partitioner: str | None = None  # the last one that a node has named, under librdkafka's name
        self.asked = self._learned = -math.inf
        self._results: list[Any] | None = None  # of the running lookup, whose thread appends to it

    @property
    def is_looking(self) -> bool:
        return self._results is not None and not self._results

    def refresh(self, client: Any, age_max_s: float, may_look: bool) -> bool:
        """Starts a lookup if the last result is too old. Returns False while records should wait for it."""
        now = time.monotonic()
        if self._results:
            self._learn(*self._results[0])
            self._results = None
        if self._results is None and may_look and now - self._learned > age_max_s and now - self.asked > _RETRY_S:
            self.asked, self._results = now, []
            try:
                _native_threads().start_new_thread(self._look, (client, _LOOKUP_S, self._results))
            except RuntimeError:  # the interpreter is shutting down
                self._look(client, _LOOKUP_WITHOUT_THREAD_S, self._results)
        return self.count is not None and (self._results is None or now - self.asked > _PATIENCE_S)

    def _look(self, client: Any, timeout_s: float, results: list[Any]) -> None:
        partitioner = None
        try:
            topics = client.list_topics(self._topic, timeout_s).topics
            partitions = topics[self._topic].partitions
            # The node names the contract's partitioner in an additional entry.
            partitioner = next((own for name, own in PARTITIONERS.items() if f"{self._topic}:{name}" in topics), None)
        except Exception as error:  # noqa: BLE001 (the client reports it for each record)
            is_silent = isinstance(error, confluent_kafka.KafkaException) and error.args[0].code() in _NO_RESPONSE
            partitions = None if is_silent else {}
        results.append((partitions, partitioner, time.monotonic()))

    def _learn(self, partitions: Any, partitioner: str | None, received: float) -> None:
        if partitions is None:
            return
        self._learned, self.partitioner = received, partitioner or self.partitioner
        if partitions:
            self.count, self.led = len(partitions), {number for number, one in partitions.items() if one.leader >= 0}
        else:  # a key stays in its partition, because the error may be temporary
            self.count = self.count or 0
            self.led = set(range(self.count))
