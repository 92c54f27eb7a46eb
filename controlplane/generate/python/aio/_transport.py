"""Takes batches to their leaders. aiokafka provides the connections, the logins and the metadata."""
from __future__ import annotations

import asyncio
import contextlib
import dataclasses
import logging
from typing import Any

from aiokafka import TopicPartition, errors  # type: ignore[import-untyped,unused-ignore]
from aiokafka.conn import create_conn  # type: ignore[import-untyped,unused-ignore]
from aiokafka.protocol.metadata import MetadataRequest  # type: ignore[import-untyped,unused-ignore]
from aiokafka.protocol.transaction import InitProducerIdRequest  # type: ignore[import-untyped,unused-ignore]

from ._client import Client, accepted_by
from ._errors import NotSent, Rejected
from ._wire import Partition, ProduceRequest, Result

REQUEST_TIMEOUT_MS = 20_000
REPLICATION_TIMEOUT_MS = 15_000
REQUEST_BYTES_MAX = 4 << 20  # exceeded only by a single batch
NEW_TOPIC_SECONDS = 5  # the time that a node may take to learn of a topic
METADATA_PAUSE_SECONDS = 0.2
LOGIN_CHECK_SECONDS = 5  # the time limit of a check, and how long its result is used

# Errors that Kafka's protocol does not have.
NOT_CONNECTED = -100  # the request was not sent
NO_RESPONSE = -101

_LOGIN_ERRORS = (errors.SaslAuthenticationFailed, errors.UnsupportedSaslMechanismError, errors.IllegalSaslStateError)
_log = logging.getLogger(__package__)


@dataclasses.dataclass
class _Request:
    batches: dict[Partition, bytes] = dataclasses.field(default_factory=dict)
    results: dict[Partition, asyncio.Future[Result]] = dataclasses.field(default_factory=dict)
    size: int = 0


def _check_missing(topic: str, seconds: float, *, is_denied: bool) -> None:
    """Raises Rejected unless a topic that has been missing for so long may still be a new one."""
    if is_denied:
        raise Rejected("access.denied", f"this client may not use the topic {topic}")
    if seconds > NEW_TOPIC_SECONDS:
        raise Rejected("topic.unknown", f"the cluster has no topic {topic}")


class Transport:
    def __init__(self, options: dict[str, Any]) -> None:
        self._client = Client(**{"request_timeout_ms": REQUEST_TIMEOUT_MS, **options})
        self._client.cluster.add_listener(self._count_partitions)
        self._filling: dict[tuple[int, bool], _Request] = {}
        self._tasks: set[asyncio.Task[Any]] = set()
        self._responsive: int | None = None  # the node that `existing` tries first
        self._producer_id = -1
        self._producer_id_lock = asyncio.Lock()
        self._login = accepted_by(create_conn, options)
        self._login_checks: dict[tuple[str, int], tuple[float, str]] = {}
        self.partition_counts: dict[str, int] = {}

    async def start(self) -> None:
        try:
            await self._client.bootstrap()
        except errors.KafkaError as error:
            for host, port, _ in self._client.hosts:
                if rejection := await self._check_login(host, port):
                    raise PermissionError(rejection) from None
            raise ConnectionError(f"no node accepts the connection: {error}") from error

    async def _check_login(self, host: str, port: int) -> str:
        """Returns why the node rejects the login, or "". aiokafka's client only logs why a connection has failed."""
        now = asyncio.get_running_loop().time()
        expires, rejection = self._login_checks.get((host, port), (now, ""))
        if now < expires or "sasl_mechanism" not in self._login:
            return rejection
        self._login_checks[host, port] = now + LOGIN_CHECK_SECONDS, rejection
        rejection = ""
        try:
            async with asyncio.timeout(LOGIN_CHECK_SECONDS):
                (await create_conn(host, port, **self._login)).close()
        except (*_LOGIN_ERRORS, PermissionError) as error:  # the latter is from the issuer of tokens
            rejection = f"the login at {host}:{port} failed: {error}"
        except (OSError, errors.KafkaError):
            pass
        self._login_checks[host, port] = now + LOGIN_CHECK_SECONDS, rejection
        return rejection

    async def login_rejection(self, node: int | None = None) -> str:
        """Returns why this node, or some node, rejects the login, or ""."""
        broker = self._client.cluster.broker_metadata(self._client.get_random_node() if node is None else node)
        return await self._check_login(broker.host, broker.port) if broker else ""

    def connection_problem(self, node: int | None = None) -> str:
        """Starts a check of the login, and returns the result of the last one, so that no batch waits for it."""
        task = asyncio.create_task(self.login_rejection(node))
        self._tasks.add(task)
        task.add_done_callback(self._tasks.discard)
        recent = asyncio.get_running_loop().time() - LOGIN_CHECK_SECONDS
        return next((rejection for expires, rejection in self._login_checks.values() if rejection and expires > recent), "")

    async def existing(self, parent: str, topics: list[str]) -> list[str]:
        """Returns those of a topic's retry topics that this client can use. The request creates those that the
        contract requires. Raises PermissionError if the login fails, or ConnectionError."""
        self._client.add_topic(parent)  # a client without topics would keep fetching the metadata of all
        request = MetadataRequest(topics, allow_auto_topic_creation=False)
        try:
            self._responsive, response = await self._client.send_to_any(request, self._responsive)
        except errors.KafkaError:
            if rejection := await self.login_rejection():
                raise PermissionError(rejection) from None
            raise ConnectionError("no node responds") from None
        return sorted(name for error, name, *_ in response.topics if error in (0, errors.LeaderNotAvailableError.errno))

    async def close(self) -> None:
        for task in self._tasks:
            task.cancel()
        await self._client.close()

    def _count_partitions(self, cluster: Any) -> None:
        for topic, count in self.partition_counts.items():
            self.partition_counts[topic] = len(cluster.partitions_for_topic(topic) or ()) or count

    async def find_topic(self, topic: str, timeout: float) -> None:
        """Waits until `partition_counts` has the topic."""
        loop, cluster = asyncio.get_running_loop(), self._client.cluster
        missing_since = None
        self._client.add_topic(topic)
        try:
            async with asyncio.timeout(timeout):
                while not cluster.partitions_for_topic(topic):
                    if missing_since is not None:
                        await asyncio.sleep(METADATA_PAUSE_SECONDS)
                    if not await self._client.force_metadata_update() or missing_since is None:
                        missing_since = loop.time()
                    _check_missing(topic, loop.time() - missing_since, is_denied=topic in cluster.unauthorized_topics)
        except TimeoutError:
            raise NotSent(await self.login_rejection() or f"the cluster did not describe the topic {topic} in time") from None
        self.partition_counts[topic] = len(cluster.partitions_for_topic(topic))

    async def find_partitioner(self, topic: str, timeout: float) -> str | None:
        """Returns the partitioner of an existing topic's contract, or None if it has none."""
        request = MetadataRequest([topic, ":partitioner"], allow_auto_topic_creation=False)
        loop = asyncio.get_running_loop()
        missing_since = None
        try:
            async with asyncio.timeout(timeout):
                while True:
                    with contextlib.suppress(errors.KafkaError):
                        _, response = await self._client.send_to_any(request)
                        codes = {name: error for error, name, *_ in response.topics}
                        if codes.get(topic) == 0:
                            return next((name.partition(":")[2] for name in codes if name.startswith(topic + ":")), None)
                        missing_since = missing_since or loop.time()
                        _check_missing(topic, loop.time() - missing_since,
                                       is_denied=codes.get(topic) == errors.TopicAuthorizationFailedError.errno)
                    await asyncio.sleep(METADATA_PAUSE_SECONDS)
        except TimeoutError:
            raise NotSent(await self.login_rejection() or f"the cluster did not describe the topic {topic} in time") from None

    def leader(self, partition: Partition) -> int:
        """Returns the leader's node ID, or -1."""
        leader = self._client.cluster.leader_for_partition(TopicPartition(*partition))
        return -1 if leader is None else int(leader)

    def refresh(self) -> None:
        """Starts an update of the metadata."""
        self._client.force_metadata_update()

    async def producer_id(self, used_up: int) -> int:
        """Returns a producer ID other than `used_up`, or -1 if the cluster gives none at the moment."""
        async with self._producer_id_lock:
            if self._producer_id in (-1, used_up):
                try:
                    _, response = await self._client.send_to_any(InitProducerIdRequest(None, 2**31 - 1))
                except errors.KafkaError:
                    return -1
                if response.error_code == errors.ClusterAuthorizationFailedError.errno:
                    raise Rejected("access.denied", "this client may not write to any topic")
                if response.error_code:
                    return -1
                self._producer_id = response.producer_id
            return self._producer_id

    def produce(self, partition: Partition, batch: bytes, *, lists_outcomes: bool) -> asyncio.Future[Result]:
        """Sends a batch once. The batches of one turn of the event loop share a request to each node."""
        result: asyncio.Future[Result] = asyncio.get_running_loop().create_future()
        node = self.leader(partition)
        if node < 0:
            result.set_result(Result(NOT_CONNECTED, message="the partition has no leader"))
            return result
        request = self._filling.get((node, lists_outcomes))
        if request is None or request.size + len(batch) > REQUEST_BYTES_MAX:
            request = self._filling[node, lists_outcomes] = _Request()
            task = asyncio.create_task(self._exchange(node, request, lists_outcomes))
            self._tasks.add(task)
            task.add_done_callback(self._tasks.discard)
        request.batches[partition], request.results[partition] = batch, result
        request.size += len(batch)
        return result

    async def _exchange(self, node: int, request: _Request, lists_outcomes: bool) -> None:
        self._filling.pop((node, lists_outcomes), None)
        results, failure = {}, Result(NO_RESPONSE, message=f"node {node} did not respond")
        try:
            results = await self._client.send(
                node, ProduceRequest(request.batches, REPLICATION_TIMEOUT_MS, lists_outcomes=lists_outcomes))
        except errors.NodeNotReadyError:
            failure = Result(NOT_CONNECTED, message=self.connection_problem(node) or f"node {node} is unreachable")
        except errors.KafkaError as error:
            _log.warning("node %d did not respond: %r", node, error)
        finally:
            for partition, result in request.results.items():
                if not result.done():
                    result.set_result(results.get(partition, failure))
