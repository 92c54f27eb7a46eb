"""Runs the handlers of typed events."""
from __future__ import annotations

import asyncio
import contextlib
import functools
import inspect
import logging
import threading
import types
import typing
from collections.abc import AsyncIterator, Awaitable, Callable, Sequence
from typing import Any, NamedTuple, Protocol, Self, TypeVar, overload

from . import _config
from ._database import Database
from ._errors import Undecodable
from ._handlers import ThreadedHandler, Turns, is_async
from ._inbox import Inbox, InboxUnavailable, check_parameters
from ._inbox_upkeep import Upkeep, delivery_of
from ._member import Member, Position, is_cancellation
from ._own import OwnModel, topics_for
from ._reader import Reader, Record
from ._scheduler import Scheduler
from ._signals import stopping_on_sigterm
from ._topic import Topic
from ._tracing import MASKED_HEADER, Handling

LOOKUP_INTERVAL_SECONDS = 10  # of the retry topics
CONCURRENCY_MAX = 10_000

A = TypeVar("A")
B = TypeVar("B")
C = TypeVar("C")
D = TypeVar("D")
M = TypeVar("M", bound=OwnModel | None)
R = TypeVar("R")
_NO_DATABASE = object()  # a sessionmaker that is still None must not turn the inbox off
_log = logging.getLogger(__package__)


class Decorator(Protocol[A]):
    @overload
    def __call__(self, handler: Callable[[A, Record], R], /) -> Callable[[A, Record], R]: ...
    @overload
    def __call__(self, handler: Callable[[A], R], /) -> Callable[[A], R]: ...
    @overload
    def __call__(self, handler: Callable[[M, Record], R], /) -> Callable[[M, Record], R]: ...
    @overload
    def __call__(self, handler: Callable[[M], R], /) -> Callable[[M], R]: ...


class DatabaseDecorator(Protocol[A]):
    @overload
    def __call__(self, handler: Callable[[A, B, Record], R], /) -> Callable[[A, B, Record], R]: ...
    @overload
    def __call__(self, handler: Callable[[A, B], R], /) -> Callable[[A, B], R]: ...
    @overload
    def __call__(self, handler: Callable[[M, B, Record], R], /) -> Callable[[M, B, Record], R]: ...
    @overload
    def __call__(self, handler: Callable[[M, B], R], /) -> Callable[[M, B], R]: ...


class _Subscription(NamedTuple):
    topic: Topic[Any]
    handler: Callable[..., Awaitable[object]]  # with an inbox, it takes the Delivery before its own arguments
    takes_record: bool
    inbox: Inbox | None


def _through_inbox(inbox: Inbox, handler: Callable[..., Any], concurrency: int) -> Callable[..., Awaitable[object]]:
    if inbox.database.is_async != is_async(handler):
        raise TypeError("a handler with an asynchronous database needs `async def`, and one with a blocking database `def`")

    def handle(delivery: Any, *arguments: Any) -> Any:
        return (inbox.handle_async if inbox.database.is_async else inbox.handle)(delivery, handler, *arguments)
    return handle if inbox.database.is_async else ThreadedHandler(handle, concurrency)


def _accepts_none(handler: Callable[..., object], parameter: str, is_batch: bool) -> bool:
    try:
        hint = typing.get_type_hints(handler).get(parameter, Any)
    except (NameError, TypeError):  # the annotations cannot be evaluated
        return True
    if is_batch:
        hint = next(iter(typing.get_args(hint)), Any)
    is_union = typing.get_origin(hint) in (typing.Union, types.UnionType)
    return any(kind in (Any, object, type(None)) for kind in (typing.get_args(hint) if is_union else (hint,)))


def check_handler(handler: Callable[..., object], topics: Sequence[Topic[Any]], *,
                  is_batch: bool = False) -> list[inspect.Parameter]:
    """Returns the handler's positional parameters. Raises TypeError if it cannot take the topics' events."""
    parameters = [parameter for parameter in inspect.signature(handler).parameters.values()
                  if parameter.kind in (parameter.POSITIONAL_ONLY, parameter.POSITIONAL_OR_KEYWORD)]
    if not topics or not parameters:
        raise TypeError("a handler needs at least one topic, and a parameter for the event")
    for topic in topics:
        if topic.tombstones and not _accepts_none(handler, parameters[0].name, is_batch):
            raise TypeError(f"{topic.name} has tombstones, so the annotation of `{parameters[0].name}` must allow None")
    return parameters


class Consumer:
    """Calls handlers as a member of a consumer group, and acknowledges each record after its handler has returned.

    Partitions are handled concurrently, and the records of each in order. With `concurrency`, so many records of each
    partition are handled at a time, and those of one key in order. `config` is what Config accepts. When the
    consumer stops or loses a partition, a running handler is cancelled after `grace` seconds. With
    `require_clearance`, a partition waits instead of delivering a masked record. `options` go to AIOKafkaConsumer.
    """

    def __init__(self, config: _config.ConfigSource, *, group: str, grace: float = 20, require_clearance: bool = False,
                 concurrency: int = 1, **options: Any) -> None:
        if not isinstance(concurrency, int) or not 1 <= concurrency <= CONCURRENCY_MAX:
            raise ValueError(f"concurrency must be an integer from 1 to {CONCURRENCY_MAX}, not {concurrency!r}")
        self._source, self._group, self._grace, self._options = config, group, grace, options
        self._require_clearance, self._concurrency = require_clearance, concurrency
        self._upkeep: dict[str, Upkeep] = {}  # by the names of the topics with an inbox
        self._subscriptions: dict[str, _Subscription] = {}  # by the names of topics and retry topics
        self._member: Member | None = None
        self._is_joining = self._stops = self._is_locked_out = False
        self._background: asyncio.Task[None] | None = None
        self._loop: asyncio.AbstractEventLoop | None = None
        self._thread = threading.current_thread()  # that of the loop

    @overload
    def on(self, a: Topic[A], /) -> Decorator[A]: ...
    @overload
    def on(self, a: Topic[A], b: Topic[B], /) -> Decorator[A | B]: ...
    @overload
    def on(self, a: Topic[A], b: Topic[B], c: Topic[C], /) -> Decorator[A | B | C]: ...
    @overload
    def on(self, a: Topic[A], b: Topic[B], c: Topic[C], d: Topic[D], /) -> Decorator[A | B | C | D]: ...
    @overload
    def on(self, *topics: Topic[Any]) -> Decorator[Any]: ...
    @overload
    def on(self, a: Topic[A], /, *, database: object) -> DatabaseDecorator[A]: ...
    @overload
    def on(self, a: Topic[A], b: Topic[C], /, *, database: object) -> DatabaseDecorator[A | C]: ...
    @overload
    def on(self, *topics: Topic[Any], database: object) -> DatabaseDecorator[Any]: ...

    def on(self, *topics: Topic[Any], database: object = _NO_DATABASE) -> Any:
        """Decorates the handler of these topics: `handler(event)` or `handler(event, record)`. Unless it is
        `async def`, it runs in a thread.

        With `database`, such as a sessionmaker, it is `handler(event, db)` or `handler(event, db, record)`. What it
        does in the transaction `db` takes effect once for each event."""
        store = None if database is _NO_DATABASE else Database(database)

        def register(handler: Callable[..., Any]) -> Callable[..., Any]:
            parameters = check_handler(handler, topics)
            if inspect.isgeneratorfunction(handler) or inspect.isasyncgenfunction(handler):
                raise TypeError("a handler cannot be a generator")
            if self._member or self._is_joining:
                raise RuntimeError("handlers must be added before the consumer runs")
            if store:
                check_parameters(parameters)
                del parameters[1]
            takes_record = len(parameters) > 1 and parameters[1].default is inspect.Parameter.empty
            called = handler if is_async(handler) else ThreadedHandler(handler, self._concurrency)
            for topic in topics_for(handler, topics):
                if topic.name in self._subscriptions:
                    raise ValueError(f"{topic.name} already has a handler in the group {self._group}")
                inbox = Inbox(store, self._group, topic) if store else None
                subscription = _Subscription(topic, _through_inbox(inbox, handler, self._concurrency) if inbox else called,
                                             takes_record, inbox)
                for name in (topic.name, *topic.retry_topics(self._group)):
                    self._subscriptions[name] = subscription
                self._subscriptions.setdefault(topic.sources_of_retries(self._group)[0], subscription)
            return handler
        return register

    @property
    def running(self) -> bool:
        """False also while the cluster rejects the login."""
        return self._member is not None and not self._is_locked_out

    async def run(self) -> None:
        """Handles records until `stop` is called or the task is cancelled.

        Unless the program handles SIGTERM itself, that signal stops the consumer before it ends the process."""
        member, reader = await self._join()
        with stopping_on_sigterm(functools.partial(asyncio.get_running_loop().call_soon_threadsafe, member.stop)):
            await self._serve(member, reader)

    def stop(self) -> None:
        """Makes `run` return once the running handlers have finished. A handler or another thread may call it."""
        self._stops = True
        member = self._member
        if member and self._loop and threading.current_thread() is not self._thread:
            self._loop.call_soon_threadsafe(member.stop)
        elif member:
            member.stop()

    async def __aenter__(self) -> Self:
        """Runs the consumer in the background. An error that ends it is logged, and raised at the end of the block."""
        self._background = asyncio.create_task(self._serve(*await self._join()))
        return self

    async def __aexit__(self, *_: object) -> None:
        background, self._background = self._background, None
        self.stop()
        if background:
            await background

    @contextlib.asynccontextmanager
    async def lifespan(self, app: Any = None) -> AsyncIterator[None]:
        """Runs the consumer for as long as an application: `FastAPI(lifespan=consumer.lifespan)`."""
        async with self:
            yield

    async def _join(self) -> tuple[Member, Reader]:
        if self._member or self._is_joining or not self._subscriptions:
            raise RuntimeError("the consumer is already running" if self._subscriptions else "the consumer has no handler")
        config = _config.load(self._source)
        connection = config.aiokafka() | {"client_id": self._group}
        connection |= {name: value for name, value in self._options.items()
                       if name in connection or name.startswith(("sasl_", "ssl_"))}
        reader = Reader(config, connection)
        self._is_joining, self._stops, self._is_locked_out = True, False, False
        self._loop, self._thread = asyncio.get_running_loop(), threading.current_thread()
        try:
            member = Member(connection | self._options | {"group_id": self._group}, await self._find_sources(reader),
                            self._grace, functools.partial(self._handle, reader, Turns()))
            self._upkeep = {each.topic.name: Upkeep(each.inbox, self._group, member, reader, connection)
                            for each in self._subscriptions.values() if each.inbox}
            await member.join()
        except BaseException:
            await reader.close()
            raise
        finally:
            self._is_joining = False
        self._member = member
        if self._stops:
            member.stop()
        return member, reader

    async def _find_sources(self, reader: Reader) -> list[str]:
        return await reader.find_sources({each.topic for each in self._subscriptions.values()}, self._group)

    async def _watch(self, member: Member, reader: Reader) -> None:
        while True:  # until it is cancelled
            await asyncio.sleep(LOOKUP_INTERVAL_SECONDS)
            try:
                member.topics, self._is_locked_out = await self._find_sources(reader), False
            except OSError as error:
                self._is_locked_out |= isinstance(error, PermissionError)
                _log.warning("the consumer of the group %s has no connection: %s", self._group, error)

    async def _serve(self, member: Member, reader: Reader) -> None:
        chores = [self._watch(member, reader), *(upkeep.prune_regularly() for upkeep in self._upkeep.values())]
        tasks = [asyncio.create_task(chore) for chore in chores]
        try:
            await member.run()
        except Exception as error:
            _log.critical("the consumer of the group %s has stopped: %r", self._group, error)
            raise
        finally:
            for task in tasks:
                task.cancel()
            self._member = None
            await reader.close()

    async def _handle(self, reader: Reader, turns: Turns, position: Position, records: Sequence[Any]) -> None:
        subscription = self._subscriptions[records[0].topic]
        topic, handler, takes_record, inbox = subscription
        if inbox:
            await self._upkeep[topic.name].prepare()
        if self._concurrency > 1:
            position.take = position.take or Scheduler(position, self._concurrency, turns,
                                                       functools.partial(self._handle_one_of_many, reader, subscription)).add
            await position.take(records)
            return
        if isinstance(handler, ThreadedHandler):
            handler = functools.partial(handler, (records[0].topic, records[0].partition))
            subscription = subscription._replace(handler=handler)
        decode, is_plain = topic._decode_plain, topic.value.framing == "none" and not takes_record and not inbox
        for raw in records:
            if turns.is_over():
                await turns.wait()
            if position.is_ending:
                return
            if is_plain and not raw.headers and raw.value is not None:
                try:
                    await handler(decode(raw.value))
                except (Exception, asyncio.CancelledError) as error:  # noqa: BLE001
                    await self._hand_back(reader, topic, raw, error)
            else:
                await self._handle_record(reader, subscription, raw)
            position.next = raw.offset + 1

    async def _handle_one_of_many(self, reader: Reader, subscription: _Subscription, raw: Any) -> None:
        if isinstance(subscription.handler, ThreadedHandler):
            sequence = raw.topic, raw.partition, raw.offset if raw.key is None else raw.key
            subscription = subscription._replace(handler=functools.partial(subscription.handler, sequence))
        await self._handle_record(reader, subscription, raw)

    async def _handle_record(self, reader: Reader, subscription: _Subscription, raw: Any) -> None:
        topic, handler, takes_record, inbox = subscription
        if self._require_clearance and MASKED_HEADER in dict(raw.headers):
            raise PermissionError("the record is masked; this client needs a Grant with `personal: true`")
        try:
            arguments = [await reader.value(topic, raw)]
            if takes_record:
                arguments.append(await reader.record(topic, raw))
        except Undecodable as error:
            await self._hand_back(reader, topic, raw, error)
            return
        if inbox:
            arguments.insert(0, delivery_of(raw))
        try:
            with Handling(raw.headers):
                await handler(*arguments)
        except (Exception, asyncio.CancelledError) as error:  # noqa: BLE001
            await self._hand_back(reader, topic, raw, error)

    async def _hand_back(self, reader: Reader, topic: Topic[Any], raw: Any, error: BaseException) -> None:
        if is_cancellation(error) or isinstance(error, InboxUnavailable):
            raise error
        inbox = self._subscriptions[raw.topic].inbox
        await reader.hand_back(topic, self._group, raw, error, *([inbox.identify(delivery_of(raw)).header()] if inbox else []))
