"""A FastStream broker that connects with Writ's settings, and whose subscribers follow the contracts.

It needs the package `faststream[kafka]`.
"""
# mypy: disable-error-code="import-not-found,misc"
from __future__ import annotations

import asyncio
import copy
import functools
import logging
from collections.abc import Awaitable, Callable
from typing import Any, TypeVar

from aiokafka import TopicPartition  # type: ignore[import-untyped,unused-ignore]
from faststream import AckPolicy, BaseMiddleware, security
from faststream.exceptions import IgnoredException
from faststream.kafka import KafkaBroker

from . import _config
from ._client import GroupConsumer
from ._consumer import check_handler
from ._errors import Undecodable
from ._member import DEFAULTS, is_cancellation
from ._own import topics_for
from ._reader import Reader, Record
from ._topic import Topic
from ._tracing import MASKED_HEADER, Handling

FAILURE_PAUSE_SECONDS = 1

F = TypeVar("F", bound=Callable[..., object])
_log = logging.getLogger(__package__)


def _security(options: dict[str, Any]) -> Any:
    context, mechanism = options.get("ssl_context"), options.get("sasl_mechanism")
    if mechanism is None:
        return security.BaseSecurity(context) if context else None
    if mechanism == "OAUTHBEARER":
        return security.SASLOAuthBearer(context)
    kinds: dict[str, Any] = {"PLAIN": security.SASLPlaintext, "SCRAM-SHA-256": security.SASLScram256,
                             "SCRAM-SHA-512": security.SASLScram512}
    return kinds[mechanism](options["sasl_plain_username"], options["sasl_plain_password"], context)


def _with_text_headers(raw: Any) -> Any:
    """FastStream's parser takes all headers for text, but that of a schema's GUID is binary."""
    textual = copy.copy(raw)
    textual.headers = [(name, (value or b"").decode(errors="replace").encode()) for name, value in raw.headers]
    return textual


async def _parse(raw: Any, parse: Callable[[Any], Awaitable[Any]]) -> Any:
    message = await parse(tuple(map(_with_text_headers, raw)) if isinstance(raw, tuple) else _with_text_headers(raw))
    message.raw_message = raw
    return message


class _Subscription:
    def __init__(self, reader: Reader, topics: tuple[Topic[Any], ...], group: str) -> None:
        self._reader, self._group = reader, group
        self.topics = {name: topic for topic in topics for name in (topic.name, *topic.sources_of_retries(group))}
        self.subscriber: Any = None

    async def find_sources(self) -> None:
        """FastStream takes a subscriber's topics when it is declared, and has no public way to change them."""
        kind = type(self.subscriber._topics[0])
        self.subscriber._topics = [kind(name) for name in await self._reader.find_sources(set(self.topics.values()), self._group)]

    async def decode(self, message: Any) -> Any:
        return await self._reader.value(self.topics[message.raw_message.topic], message.raw_message)

    async def consume(self, call_next: Callable[[Any], Awaitable[Any]], message: Any, context: Any) -> Any:
        """Returns if the record can be acknowledged."""
        raw = message.raw_message
        topic = self.topics[raw.topic]
        try:
            await message.decode()
            record: Record = await self._reader.record(topic, raw)
        except Undecodable as error:
            return await self._reader.hand_back(topic, self._group, raw, error)
        try:
            with Handling(raw.headers), context.scope("record", record):
                return await call_next(message)
        except IgnoredException:
            raise
        except (Exception, asyncio.CancelledError) as error:
            if is_cancellation(error):
                raise
            return await self._reader.hand_back(topic, self._group, raw, error)


class _BatchSubscription(_Subscription):
    """A record that can be neither handled nor handed back holds up only the rest of its partition."""

    async def decode(self, message: Any) -> Any:
        if hasattr(message, "writ_events"):
            return message.writ_events
        return [await self._reader.value(self.topics[raw.topic], raw) for raw in message.raw_message]

    async def _hand_back(self, message: Any, raw: Any, error: BaseException, held: set[tuple[str, int]]) -> None:
        """If that fails, the partition is read again from this record, so the acknowledgement excludes it."""
        try:
            await self._reader.hand_back(self.topics[raw.topic], self._group, raw, error)
        except (Exception, asyncio.CancelledError) as failure:
            if is_cancellation(failure):
                raise
            _log.exception("the record %s/%d/%d failed, and is delivered again", raw.topic, raw.partition, raw.offset)
            message.consumer.seek(TopicPartition(raw.topic, raw.partition), raw.offset)
            held.add((raw.topic, raw.partition))

    async def _read(self, message: Any, held: set[tuple[str, int]]) -> list[tuple[Any, Any, Record]]:
        """Returns the records that can be decoded, each as it was fetched, as an event and as a Record."""
        readable = []
        for raw in message.raw_message:
            topic = self.topics[raw.topic]
            if (raw.topic, raw.partition) not in held:
                try:
                    readable.append((raw, await self._reader.value(topic, raw), await self._reader.record(topic, raw)))
                except Undecodable as error:
                    await self._hand_back(message, raw, error, held)
        return readable

    async def consume(self, call_next: Callable[[Any], Awaitable[Any]], message: Any, context: Any) -> Any:
        undecodable: set[tuple[str, int]] = set()
        failed: set[tuple[str, int]] = set()
        readable, result = await self._read(message, undecodable), None
        message.writ_events = [event for _, event, _ in readable]
        message.clear_cache()
        # A batch has no single trace, but what it causes must not replace the values that any of its records masks.
        masks = list({header for raw, _, _ in readable for header in raw.headers if header[0] == MASKED_HEADER})
        try:
            with Handling(masks), context.scope("records", [record for _, _, record in readable]):
                result = await call_next(message) if readable else None
        except IgnoredException:
            raise
        except (Exception, asyncio.CancelledError) as error:
            if is_cancellation(error):
                raise
            for raw, _, _ in readable:
                if (raw.topic, raw.partition) not in failed:
                    await self._hand_back(message, raw, error, failed)
        if undecodable or failed:
            await asyncio.sleep(FAILURE_PAUSE_SECONDS)
        return result


class Broker(KafkaBroker):
    """`config` is what Config accepts, and `options` are those of KafkaBroker. Send events with a Producer."""

    def __init__(self, config: _config.ConfigSource, **options: Any) -> None:
        loaded = _config.load(config)
        connection = loaded.aiokafka()
        super().__init__(connection["bootstrap_servers"], security=_security(connection),
                         sasl_oauth_token_provider=connection.get("sasl_oauth_token_provider"), **options)
        self._writ_reader = Reader(loaded, connection)
        subscriptions: dict[int, _Subscription] = {}  # by the identity of FastStream's subscriber
        self._writ_subscriptions = subscriptions

        class Retries(BaseMiddleware):  # type: ignore[type-arg,unused-ignore]
            async def consume_scope(self, call_next: Any, msg: Any) -> Any:
                subscription = subscriptions.get(id(self.context.get_local("handler_")))
                if subscription is None:
                    return await call_next(msg)
                try:
                    return await subscription.consume(call_next, msg, self.context)
                except IgnoredException:
                    raise
                except (Exception, asyncio.CancelledError) as error:
                    if is_cancellation(error):
                        raise
                    await asyncio.sleep(FAILURE_PAUSE_SECONDS)
                    raise RuntimeError("the record failed, and is delivered again") from error

        self.add_middleware(Retries)

    def on(self, *topics: Topic[Any], group: str, **options: Any) -> Callable[[F], F]:
        """Decorates a subscriber of these topics and their retry topics. `options` are those of `subscriber`.
        With `batch=True`, the handler gets a list of events, and the context has their `records`."""
        def register(handler: F) -> F:
            is_batch = bool(options.get("batch"))
            check_handler(handler, topics, is_batch=is_batch)
            typed = topics_for(handler, topics, is_batch=is_batch)
            subscription = (_BatchSubscription if is_batch else _Subscription)(self._writ_reader, typed, group)
            settings: dict[str, Any] = DEFAULTS | {"no_reply": True} | options
            subscriber = self.subscriber(*(topic.name for topic in topics), group_id=group, ack_policy=AckPolicy.NACK_ON_ERROR,
                                         parser=_parse, decoder=subscription.decode, **settings)
            subscription.subscriber = subscriber
            self._writ_subscriptions[id(subscriber)] = subscription
            registered: F = subscriber(handler)
            return registered
        return register

    async def _connect(self) -> Any:
        builder = await super()._connect()
        if isinstance(builder, functools.partial):
            builder = self.config.broker_config.builder = functools.partial(GroupConsumer, **builder.keywords)
        return builder

    async def start(self) -> None:
        for subscription in self._writ_subscriptions.values():
            await subscription.find_sources()
        await super().start()

    async def stop(self, *arguments: Any, **options: Any) -> None:
        try:
            await super().stop(*arguments, **options)
        finally:
            await self._writ_reader.close()
