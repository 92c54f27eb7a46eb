"""Sends events if, and only if, a transaction of the application's database commits."""
from __future__ import annotations

import asyncio
import contextlib
import os
import time
from collections.abc import AsyncIterator, Awaitable, Callable, Generator
from typing import Any, Self, TypeVar

from . import _config, _signals
from . import _outbox_table as table
from ._database import (
    Database,
    DedicatedDatabase,
    Transaction,
    is_async,
    transaction_of,
    within,
)
from ._errors import Rejected
from ._outbox_table import Frame, NewRow, RejectedRecord, Route
from ._own import OwnModel
from ._producer import Headers, encode_key, headers_of, is_tombstone
from ._record_rules import check_record
from ._relay import POLL_SECONDS, STOP_SECONDS, Relay, check_database
from ._relay_producer import RelayProducer
from ._sender import codec_number
from ._sign import Signer
from ._tables import ddl
from ._topic import Codec, Header, Topic, topic_of
from ._values import Invalid

T = TypeVar("T")

TRANSACTION_SECONDS = 30  # after this time, the relay gives up a connection to the database


class _Done:
    """The result of a call that has already done its work."""

    def __await__(self) -> Generator[None, None, None]:
        yield from ()


class _Part:
    """Encodes and validates a key or value, and notes the frame that the relay must add."""

    def __init__(self, topic: str, part: str, codec: Codec, frames: list[Frame], checks_formats: bool) -> None:
        self._topic, self._part, self._codec, self._frames, self._checks_formats = topic, part, codec, frames, checks_formats

    def encode(self, value: Any, _: list[Header]) -> bytes:
        codec = self._codec
        data = codec.encode(value)
        codec.check(data, self._checks_formats)
        if codec.framing != "none":
            subjects = codec.subjects(self._topic, self._part)
            subject, schema = subjects.get(type(value), subjects[None])
            self._frames.append(Frame(self._part, codec.framing, subject, codec.schema_type, schema, codec.message_index(value)))
        return data


def _columns(value: object, topic: Topic[Any], key: object, headers: Headers | None, once_id: str | None) -> dict[str, Any]:
    frames: list[Frame] = []
    sent = headers_of(value, topic, headers)
    key_data = None if key is None else encode_key(_Part(topic.name, "key", topic.key, frames, False).encode, key, sent)
    data = None if is_tombstone(value, topic) else _Part(topic.name, "value", topic.value, frames, topic.formats_count).encode(value, sent)
    row = NewRow(topic, key_data, data, sent, once_id)
    try:
        check_record(topic, key_data, data, row.headers, row.length)
    except Invalid as error:
        raise Rejected(error.code, error.why, error.path) from None
    columns: dict[str, Any] = row.columns(Route(topic.name, topic.partitioner, topic.signed_headers, tuple(frames)))
    return columns


class Outbox:
    """Stores events in the application's transactions, from where a relay sends them.

    `database` is a sessionmaker or an engine of SQLAlchemy. The other arguments are as for Producer, and only the
    relay uses them. It runs during `async with outbox`, `lifespan` or `run`, in any number of processes.
    """

    ddl = staticmethod(ddl)

    def __init__(self, config: _config.ConfigSource, database: Any, *, key_file: str | os.PathLike[str] | None = None,
                 compression_type: str | None = None, **options: Any) -> None:
        self._source, self._key_file, self._options, self._codec = config, key_file, options, codec_number(compression_type)
        self._database, self._writer = Database(database), table.Writer()
        self._running: tuple[Relay, asyncio.Task[None]] | None = None

    def send(self, db: Any, value: T | OwnModel, topic: Topic[T] | None = None, *, key: object = None, headers: Headers | None = None,
             once_id: str | None = None, replaces: str | None = None) -> Awaitable[None]:
        """Adds the record to the transaction of `db`, a session or connection. Raises Rejected if it is invalid.

        The arguments are as for Producer.send, and `once_id` is unique by default. With `replaces`, the record takes
        the place of the rejected one that has this ID. If `db` is blocking, the result need not be awaited.
        """
        columns = _columns(value, topic or topic_of(value), key, headers, once_id)
        if is_async(db):
            adding: Awaitable[None] = within(db, lambda transaction: self._writer.add(transaction, columns, replaces))
            return adding
        self._writer.add(transaction_of(db), columns, replaces)
        return _Done()

    async def rejected(self) -> list[RejectedRecord]:
        """Returns the first 1000 records that the cluster has rejected."""
        records: list[RejectedRecord] = await self._database.run_async(table.rejected)
        return records

    async def discard(self, record_id: str) -> None:
        """Deletes a rejected record, so that the later ones of its key are sent. Raises LookupError if there is none."""
        await self._database.run_async(lambda db: table.discard(db, record_id))

    async def wait_until_empty(self, timeout: float = 30) -> None:
        """Returns when the cluster has stored all committed records. Raises TimeoutError, with the reason."""
        await _wait_until_empty(self._database, timeout)

    def _wait_blocking(self, timeout: float) -> None:
        """For the pytest fixture. The pool's connections can belong to another event loop, so it uses its own."""
        async def wait() -> None:
            database = DedicatedDatabase(self._database)
            try:
                await _wait_until_empty(database, timeout)
            finally:
                await database.close_async()
        with contextlib.suppress(RuntimeError):
            asyncio.get_running_loop()
            raise TypeError("this would block the event loop; use `await outbox.wait_until_empty()`")
        check_database(self._database)
        asyncio.run(wait())

    @property
    def running(self) -> bool:
        return bool(self._running and not self._running[1].done())

    async def start(self) -> None:
        """Starts the relay, also if the cluster or the database is unavailable."""
        if self._running:
            raise RuntimeError("the relay is already running")
        check_database(self._database)
        signer = Signer.from_file(self._key_file) if self._key_file else None
        relay, producer = Relay(), RelayProducer(_config.load(self._source), self._options, signer, self._codec)
        self._running, self._writer.has_relay = (relay, asyncio.create_task(self._relay(relay, producer))), True

    async def stop(self) -> None:
        """Sends the committed records for up to 5 seconds, and leaves the rest to the next relay."""
        if not self._running:
            return
        relay, task = self._running
        relay.stop()
        try:
            with contextlib.suppress(TimeoutError):
                await asyncio.wait_for(task, 2 * STOP_SECONDS)
        finally:
            self._running, self._writer.has_relay = None, False

    async def __aenter__(self) -> Self:
        await self.start()
        return self

    async def __aexit__(self, *_: object) -> None:
        await self.stop()

    @contextlib.asynccontextmanager
    async def lifespan(self, app: Any = None) -> AsyncIterator[None]:
        """Runs the relay for as long as an application: `FastAPI(lifespan=outbox.lifespan)`."""
        async with self:
            yield

    async def run(self) -> None:
        """Runs the relay until `stop`, SIGTERM or the task's cancellation."""
        loop, stopped = asyncio.get_running_loop(), asyncio.Event()
        with _signals.stopping_on_sigterm(lambda: loop.call_soon_threadsafe(stopped.set)):
            async with self:
                if self._running:
                    self._running[1].add_done_callback(lambda _: stopped.set())
                await stopped.wait()

    async def _relay(self, relay: Relay, producer: RelayProducer) -> None:
        database = DedicatedDatabase(self._database)
        try:
            while not relay.has_stopped:
                if relay.needs_restart():
                    await producer.close()
                try:
                    if read := relay.next_read():
                        producer.send(relay.take(await _transact(database, read)))
                    if update := relay.next_update():
                        await _transact(database, update)
                        relay.updated(update)
                    pause = relay.pause()
                except Exception as error:  # noqa: BLE001 (each driver has its own)
                    pause = relay.database_failed(error)
                await asyncio.sleep(pause)
        finally:
            relay.abandon()
            await producer.close()
            await database.close_async()


async def _transact(database: Database, work: Callable[[Transaction], T]) -> T:
    async with asyncio.timeout(TRANSACTION_SECONDS):
        result: T = await database.run_async(work)
    return result


async def _wait_until_empty(database: Database, timeout: float) -> None:
    deadline = time.monotonic() + timeout
    while not await database.run_async(lambda db: table.is_empty(db, timeout, deadline)):
        await asyncio.sleep(POLL_SECONDS)
