"""aiokafka's client, changed so that a node that hangs delays neither the requests to other nodes nor its replacement.

A slow response is not given up, because a quota or a rebalance can be its cause. The client instead asks the other
nodes whether the cluster still has that node.
"""
from __future__ import annotations

import asyncio
import collections
import contextlib
import functools
import inspect
import random
from collections.abc import Awaitable, Callable, Iterable, Mapping
from typing import Any, TypeVar

from aiokafka import AIOKafkaClient, AIOKafkaConsumer, errors  # type: ignore[import-untyped,unused-ignore]
from aiokafka.client import ConnectionGroup  # type: ignore[import-untyped,unused-ignore]
from aiokafka.conn import CloseReason, create_conn  # type: ignore[import-untyped,unused-ignore]
from aiokafka.protocol.coordination import FindCoordinatorRequest  # type: ignore[import-untyped,unused-ignore]
from aiokafka.protocol.metadata import MetadataRequest  # type: ignore[import-untyped,unused-ignore]

NEXT_NODE_SECONDS = 1.0  # after this time, a request that any node can serve also goes to the next one
CHECK_NODE_SECONDS = 2.0  # the interval at which the metadata is updated while a node does not respond

T = TypeVar("T")


def accepted_by(function: Callable[..., object], options: Mapping[str, Any]) -> dict[str, Any]:
    names = inspect.signature(function).parameters
    return {name: value for name, value in options.items() if name in names}


async def _first_result(attempts: Iterable[Callable[[], Awaitable[T]]]) -> T:
    """Starts each attempt when the one before it has failed or is slow. Raises KafkaConnectionError if all fail."""
    waiting, failure = collections.deque(attempts), None
    running: set[asyncio.Future[T]] = set()
    try:
        while waiting or running:
            if waiting:
                running.add(asyncio.ensure_future(waiting.popleft()()))
            done, running = await asyncio.wait(running, timeout=NEXT_NODE_SECONDS, return_when=asyncio.FIRST_COMPLETED)
            for attempt in sorted(done, key=lambda each: each.exception() is not None):
                try:
                    return attempt.result()
                except (OSError, errors.KafkaError) as error:
                    failure = error
    finally:
        for attempt in running:
            attempt.cancel()
    raise errors.KafkaConnectionError(f"no node responds: {failure!r}")


class Client(AIOKafkaClient):  # type: ignore[misc,unused-ignore]
    _get_conn_lock = contextlib.nullcontext()  # with one lock for all nodes, each connection would wait for the slowest
    _sync_task: asyncio.Task[None] | None

    def __init__(self, **options: Any) -> None:
        super().__init__(**options)
        self._connection_options = accepted_by(create_conn, options)
        self._connecting: dict[tuple[Any, Any], asyncio.Lock] = collections.defaultdict(asyncio.Lock)

    async def bootstrap(self) -> None:
        async def ask(host: str, port: int) -> Any:
            with contextlib.closing(await create_conn(host, port, **self._connection_options)) as connection:
                return await connection.send(MetadataRequest([]))

        if len(self.hosts) > 1:
            metadata = await _first_result(functools.partial(ask, host, port) for host, port, _ in self.hosts)
            if metadata.brokers:
                self.cluster.update_metadata(metadata)
                self._sync_task = self._sync_task or asyncio.create_task(self._md_synchronizer())
                return
        await super().bootstrap()

    async def send_to_any(self, request: Any, first: int | None = None) -> tuple[int, Any]:
        """Returns the node that responds first, and its response. The request must be safe to repeat."""
        async def ask(node: int) -> tuple[int, Any]:
            return node, await self._send_to(node, request, ConnectionGroup.DEFAULT)

        nodes = sorted((broker.nodeId for broker in self.cluster.brokers()), key=lambda node: (node != first, random.random()))
        return await _first_result(functools.partial(ask, node) for node in nodes)

    async def send(self, node_id: int, request: Any, *, group: Any = ConnectionGroup.DEFAULT) -> Any:
        if isinstance(request, FindCoordinatorRequest):
            return (await self.send_to_any(request, node_id))[1]
        return await self._send_to(node_id, request, group)

    async def _send_to(self, node: int, request: Any, group: Any) -> Any:
        if not await self.ready(node, group=group):
            raise errors.NodeNotReadyError(f"node {node} is unreachable")
        try:
            return await self._while_listed(node, super().send(node, request, group=group))
        except TimeoutError:
            if connection := self._conns.get((node, group)):
                connection.close(reason=CloseReason.CONNECTION_TIMEOUT)
            raise errors.RequestTimedOutError(f"node {node} has left the cluster") from None

    async def _get_conn(self, node_id: int, *, group: Any = ConnectionGroup.DEFAULT, no_hint: bool = False) -> Any:
        connection = self._conns.get((node_id, group))
        if connection and connection.connected():
            return connection
        async with self._connecting[node_id, group]:
            try:
                return await self._while_listed(node_id, super()._get_conn(node_id, group=group, no_hint=no_hint))
            except TimeoutError:
                return None

    async def _while_listed(self, node: int, call: Awaitable[T]) -> T:
        """Raises TimeoutError if the call is slow and the metadata no longer lists the node."""
        loop = asyncio.get_running_loop()
        check_again: asyncio.TimerHandle

        def expire_if_gone(_: object) -> None:
            if not check_again.cancelled() and not limit.expired() and self.cluster.broker_metadata(node) is None:
                limit.reschedule(loop.time())

        def check() -> None:
            nonlocal check_again
            check_again = loop.call_later(CHECK_NODE_SECONDS, check)
            expire_if_gone(None)
            self.force_metadata_update().add_done_callback(expire_if_gone)

        async with asyncio.timeout(None) as limit:
            check_again = loop.call_later(CHECK_NODE_SECONDS, check)
            try:
                return await call
            finally:
                check_again.cancel()

    async def _metadata_update(self, cluster_metadata: Any, topics: Iterable[str] | None) -> bool:
        if not any(isinstance(broker.nodeId, int) for broker in self.cluster.brokers()):  # only the bootstrap servers are known
            return bool(await super()._metadata_update(cluster_metadata, topics))
        try:
            _, metadata = await self.send_to_any(MetadataRequest(list(topics) if topics else None))
        except errors.KafkaError:
            cluster_metadata.failed_update(None)
            return False
        if metadata.brokers:
            cluster_metadata.update_metadata(metadata)
        return bool(metadata.brokers)


class GroupConsumer(AIOKafkaConsumer):  # type: ignore[misc,unused-ignore]
    def __init__(self, **options: Any) -> None:
        super().__init__(**options)
        self._client = Client(**accepted_by(AIOKafkaClient, options))  # aiokafka has no parameter for it
