"""Sends typed events."""
from __future__ import annotations

import asyncio
import contextlib
import dataclasses
import os
import zlib
from collections.abc import AsyncIterator, Callable, Iterable, Mapping
from typing import Any, NamedTuple, Self, TypeAlias, TypeVar

from . import _config, _tracing
from ._errors import NotSent, Rejected, SendError
from ._framing import Encoder, Registry
from ._outbox_table import UNCOPIED_HEADERS, jti_of
from ._own import OwnModel
from ._partition import Offset
from ._sender import Sender, TopicWriter, codec_number
from ._sign import SIGNATURE_HEADER, Signer
from ._topic import Header, Topic, topic_of
from ._unawaited import sends

T = TypeVar("T")
Headers: TypeAlias = Mapping[str, str | bytes | None] | Iterable[tuple[str, str | bytes | None]]


class _Route(NamedTuple):
    writer: TopicWriter
    key: Encoder
    value: Encoder


@dataclasses.dataclass
class _Opening:
    task: asyncio.Task[_Route]
    waiters: int = 0


def _headers(given: Headers) -> list[Header]:
    headers: list[Header] = []
    for name, value in given.items() if isinstance(given, Mapping) else given:
        if not isinstance(name, str) or not isinstance(value, (str, bytes, type(None))):
            raise TypeError(f"the header {name!r} needs a str as its name, and a str, bytes or None as its value")
        if name not in UNCOPIED_HEADERS:
            headers.append((str(name), value.encode() if isinstance(value, str) else None if value is None else bytes(value)))
    return headers


def headers_of(value: object, topic: Topic[Any], given: Headers | None) -> list[Header]:
    headers = _headers(given) if given else []
    if topic.messages:
        topic.messages.add_headers(value, headers)
    _tracing.add_context(topic.name, headers)
    return headers


def is_tombstone(value: object, topic: Topic[Any]) -> bool:
    return value is None and (topic.tombstones or type(None) not in topic.value.alternatives)


def encode_key(encode: Callable[[Any, list[Header]], bytes], key: object, headers: list[Header]) -> bytes:
    try:
        return encode(key, headers)
    except Rejected as error:
        raise Rejected("key.invalid", "the key: " + error.detail, error.path, error.rule.replace("value", "key", 1)) from None


def _partition_of_id(topic: Topic[Any], jti: bytes | None, headers: list[Header]) -> int | None:
    """Each partition remembers its own IDs, so all copies of a record without a key must go to the same one."""
    identifier = dict(headers).get(topic.once_header) if topic.once_header else jti
    return None if identifier is None else zlib.crc32(identifier)


class Producer:
    """Sends events to any topics. All tasks of one event loop can share it.

    `config` is what Config accepts, and is read by `start`. With `key_file`, from `writ key new`, all records are
    signed. A record is retried for `timeout` seconds. `compression_type` is gzip, snappy, lz4 or zstd. `options` go to
    aiokafka's client, such as `client_id`.
    """

    def __init__(self, config: _config.ConfigSource, *, key_file: str | os.PathLike[str] | None = None,
                 timeout: float = 60, compression_type: str | None = None, **options: Any) -> None:
        self._codec = codec_number(compression_type)
        self._source, self._key_file, self._timeout, self._options = config, key_file, timeout, options
        self._connection: tuple[Sender, Registry] | None = None
        self._signer: Signer | None = None
        self._idle: asyncio.Task[Any] | None = None  # while started; only the end of the event loop cancels it
        self._routes: dict[Topic[Any], _Route] = {}
        self._openings: dict[Topic[Any], _Opening] = {}

    async def start(self) -> None:
        """Raises ConnectionError if no node accepts the connection, and PermissionError if the login fails."""
        if self._connection:
            raise RuntimeError("the producer is already started")
        config = _config.load(self._source)
        self._signer = Signer.from_file(self._key_file) if self._key_file else None
        sender, registry = Sender(config.aiokafka() | self._options, self._timeout), Registry(config)
        await sender.start()
        self._connection = sender, registry
        self._idle = asyncio.create_task(asyncio.Event().wait())
        sends.watch_process()

    async def stop(self) -> None:
        """Waits for the outcomes of the records that are being sent, and disconnects."""
        connection, self._connection = self._connection, None
        if self._idle:
            self._idle.cancel()
            self._idle = None
        self._routes.clear()
        for opening in self._openings.values():
            opening.task.cancel()
        if connection:
            await connection[0].close()

    async def __aenter__(self) -> Self:
        await self.start()
        return self

    async def __aexit__(self, *_: object) -> None:
        await self.stop()

    @contextlib.asynccontextmanager
    async def lifespan(self, app: Any = None) -> AsyncIterator[None]:
        """Runs the producer for as long as an application: `FastAPI(lifespan=producer.lifespan)`."""
        async with self:
            yield

    async def send(self, value: T | OwnModel, topic: Topic[T] | None = None, *, key: object = None, headers: Headers | None = None,
                   once_id: str | None = None) -> Offset:
        """Returns the record's offset when it is stored, or raises a SendError.

        `topic` is needed unless the value's class belongs to one topic. None is a tombstone if the topic allows
        those. `once_id` is the ID by which the contract's `once` recognizes a repeated record. Records of one
        partition are stored in the order of the calls. If the call is cancelled, the record may still be stored.
        """
        call = object()
        sends.unfinished.add(call)
        try:
            offset = await self._send(value, topic or topic_of(value), key, headers, once_id)
        except asyncio.CancelledError:
            if not (self._idle and self._idle.cancelling()):  # the program itself has given up the record
                sends.unfinished.discard(call)
            raise
        except Exception as error:
            sends.unfinished.discard(call)
            if isinstance(error, SendError):
                sends.note_failure()
            raise
        sends.unfinished.discard(call)
        return offset

    async def _send(self, value: object, topic: Topic[Any], key: object, headers: Headers | None, once_id: str | None) -> Offset:
        route = self._routes.get(topic) or await self._wait_for_route(topic)
        sent = headers_of(value, topic, headers)
        key_data = None if key is None else encode_key(route.key.encode, key, sent)
        data = None if is_tombstone(value, topic) else route.value.encode(value, sent)
        jti = None if once_id is None else self._identify(topic, once_id, sent)
        if self._signer:
            sent.append((SIGNATURE_HEADER, self._signer.sign(topic.name, key_data, data, sent, topic.signed_headers, jti=jti)))
        partition = _partition_of_id(topic, jti, sent) if key_data is None else None
        return await route.writer.write(key_data, data, sent, partition)

    def _identify(self, topic: Topic[Any], once_id: str, headers: list[Header]) -> bytes | None:
        """Adds the ID to the headers, or returns it as the ID of the signature."""
        if topic.once_header:
            headers.append((topic.once_header, once_id.encode()))
            return None
        if not (topic.once_signature and self._signer):
            raise ValueError(f"once_id needs once.header in the contract of {topic.name}, or once.id: signature and a key_file")
        jti: bytes = jti_of(once_id.encode())
        return jti

    async def _wait_for_route(self, topic: Topic[Any]) -> _Route:
        """Shares one lookup among all callers. They continue in order, and no later call overtakes them."""
        if not self._connection:
            raise NotSent("the producer is not started; use `async with producer` or its lifespan")
        opening = self._openings.get(topic)
        if opening is None:
            opening = self._openings[topic] = _Opening(asyncio.create_task(self._open(topic, *self._connection)))
        task = opening.task
        opening.waiters += 1
        try:
            await asyncio.wait([task])
        finally:
            opening.waiters -= 1
            has_failed = task.done() and (task.cancelled() or task.exception() is not None)
            if (has_failed or not opening.waiters) and self._openings.get(topic) is opening:
                del self._openings[topic]
                if not task.cancel() and not has_failed and self._connection:
                    self._routes[topic] = task.result()
        if task.cancelled():
            raise NotSent("the producer has stopped")
        return task.result()

    async def _open(self, topic: Topic[Any], sender: Sender, registry: Registry) -> _Route:
        writer = await sender.open(topic.name, partitioner=topic.partitioner, codec=self._codec)
        return _Route(writer, await registry.encoder(topic.name, "key", topic.key),
                      await registry.encoder(topic.name, "value", topic.value))
