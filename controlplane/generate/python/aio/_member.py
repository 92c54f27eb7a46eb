"""One member of a consumer group: it fetches, runs a task for each partition, and commits what they have handled."""
from __future__ import annotations

import asyncio
import contextlib
import logging
from collections.abc import Awaitable, Callable, Sequence
from typing import Any

from aiokafka import ConsumerRebalanceListener, errors  # type: ignore[import-untyped,unused-ignore]

from ._client import GroupConsumer

COMMIT_INTERVAL_SECONDS = 0.2
LAST_STEP_SECONDS = 10  # for each of: a cancelled handler, the last commit, and leaving the group
BUSY_SECONDS = 0.25  # after this time, the other partitions continue without one whose handler is still running
FAILURE_PAUSE_FIRST_SECONDS, FAILURE_PAUSE_MAX_SECONDS = 0.5, 30
FETCH_PAUSE_SECONDS = 1
FETCH_BYTES_MAX = 8 << 20
DEFAULTS = {"auto_offset_reset": "earliest", "isolation_level": "read_committed", "fetch_max_wait_ms": 200}

_DENIALS = (errors.TopicAuthorizationFailedError, errors.GroupAuthorizationFailedError, errors.UnsupportedCodecError)
# With these, aiokafka's positions have passed records that it did not return, so fetching again would skip them.
_SKIPS = (errors.CorruptRecordException, errors.RecordTooLargeError)
_log = logging.getLogger(__package__)


class Position:
    """The progress in one partition during one assignment."""

    def __init__(self) -> None:
        self.next = -1  # all earlier records are handled
        self.committed = -1
        self.is_ending = False  # no further record may be started
        self.is_paused = False
        self.pause_seconds: float = FAILURE_PAUSE_FIRST_SECONDS
        self.wake = asyncio.Event()
        self.task: asyncio.Task[None] | None = None
        # With concurrency, records outlast the task that has taken them.
        self.workers: set[asyncio.Task[None]] = set()
        self.has_unfinished = False
        self.room = asyncio.Event()  # for further records
        self.take: Callable[[Sequence[Any]], Awaitable[None]] | None = None  # passes records to the workers

    async def pause(self, seconds: float) -> None:
        """Returns early if the position ends."""
        with contextlib.suppress(TimeoutError):
            await asyncio.wait_for(self.wake.wait(), seconds)


class Member(ConsumerRebalanceListener):  # type: ignore[misc,unused-ignore]
    """`handle` takes records of one partition, and advances the position after each. If it raises, the partition
    pauses and then continues at the position. Running handlers get `grace` seconds when their partition is lost."""

    def __init__(self, options: dict[str, Any], topics: Sequence[str], grace: float,
                 handle: Callable[[Position, Sequence[Any]], Awaitable[None]]) -> None:
        own = {"fetch_max_bytes": FETCH_BYTES_MAX, "rebalance_timeout_ms": int(1000 * (grace + 2 * LAST_STEP_SECONDS))}
        own["request_timeout_ms"] = own["rebalance_timeout_ms"] + 1000 * LAST_STEP_SECONDS  # JoinGroup waits that long
        self._kafka = GroupConsumer(**(DEFAULTS | own | options), enable_auto_commit=False)
        self.topics = topics  # may be replaced at any time
        self._subscribe()
        self._grace, self._handle = grace, handle
        self.metadata: dict[str, str | None] = {}  # of the commits, by topic; None: the topic's commits must wait
        self._positions: dict[Any, Position] = {}
        self._committing: asyncio.Task[None] | None = None
        self._stopping = asyncio.Event()

    def _subscribe(self) -> None:
        self._subscribed = self.topics
        self._kafka.subscribe(self.topics, listener=self)

    async def join(self) -> None:
        try:
            await self._kafka.start()
        except BaseException as error:
            await self._leave()
            _explain_denial(error)
            if isinstance(error, errors.KafkaConnectionError):
                raise ConnectionError(f"no node accepts the connection or the login: {error}") from error
            raise

    def stop(self) -> None:
        self._stopping.set()
        self._interrupt()

    async def run(self) -> None:
        """Returns after `stop`. A cancellation reaches the running handlers at once."""
        polling, stopping = asyncio.create_task(self._poll()), asyncio.create_task(self._stopping.wait())
        grace = 0.0
        try:
            await asyncio.wait([polling, stopping], return_when=asyncio.FIRST_COMPLETED)
            grace = self._grace
            if polling.done():
                _explain_denial(polling.exception())
                polling.result()
        finally:
            polling.cancel()
            stopping.cancel()
            try:
                await self._release(grace)
            finally:
                await self._leave()

    async def on_partitions_revoked(self, revoked: object) -> None:
        await self._release(self._grace)

    async def on_partitions_assigned(self, assigned: object) -> None:
        """Positions are created with their first records."""

    def _interrupt(self) -> None:
        for position in self._positions.values():
            position.is_ending = True
            position.wake.set()
            position.room.set()

    async def _release(self, grace: float) -> None:
        """Ends the work on all partitions, and commits what was handled."""
        self._interrupt()
        positions = self._positions
        tasks = [task for position in positions.values() for task in (position.task, *position.workers) if task]
        try:
            if tasks and grace:
                await asyncio.wait(tasks, timeout=grace)
        finally:
            if cancelled := [task for task in tasks if task.cancel()]:
                await asyncio.wait(cancelled, timeout=LAST_STEP_SECONDS)
            if self._committing:
                self._committing.cancel()
            self._positions, self._committing = {}, None
            with contextlib.suppress(TimeoutError):
                async with asyncio.timeout(LAST_STEP_SECONDS):
                    await self._commit(positions)

    async def _leave(self) -> None:
        if self._committing:
            self._committing.cancel()
        with contextlib.suppress(TimeoutError):
            async with asyncio.timeout(LAST_STEP_SECONDS):
                await self._kafka.stop()

    def has(self, partition: Any) -> bool:
        return partition in self._kafka.assignment()

    async def committed(self, partitions: Sequence[Any]) -> dict[Any, Any]:
        """Returns the offset and the metadata of those partitions that have them. aiokafka's method drops the latter."""
        found = await self._kafka._coordinator.fetch_committed_offsets(partitions)
        return {partition: entry for partition, entry in found.items() if entry.offset >= 0}

    async def commit_metadata(self, topic: str, committed: dict[Any, Any]) -> bool:
        """Stores the topic's metadata with the offsets of this member's partitions. Returns False if it has none."""
        offsets = {partition: entry.offset for partition, entry in committed.items() if self.has(partition)}
        offsets |= {partition: p.next for partition, p in self._positions.items() if partition.topic == topic}
        if offsets:
            await self._kafka.commit(self._with_metadata(offsets))
        return bool(offsets)

    def _with_metadata(self, offsets: dict[Any, int]) -> dict[Any, Any]:
        return {partition: (offset, self.metadata[partition.topic]) if partition.topic in self.metadata else offset
                for partition, offset in offsets.items()}

    async def _commit(self, positions: dict[Any, Position]) -> None:
        offsets = {partition: p.next for partition, p in positions.items()
                   if p.next != p.committed and self.metadata.get(partition.topic, "") is not None}
        try:
            if offsets:
                await self._kafka.commit(self._with_metadata(offsets))
        except errors.KafkaError as error:
            _log.warning("the commit failed, so records may be handled again: %r", error)
        else:
            for partition, offset in offsets.items():
                positions[partition].committed = offset

    async def _commit_regularly(self, positions: dict[Any, Position]) -> None:
        while True:  # until it is cancelled
            await asyncio.sleep(COMMIT_INTERVAL_SECONDS)
            await self._commit(positions)

    async def _poll(self) -> None:
        while not self._stopping.is_set():
            if self.topics != self._subscribed:
                await self._release(self._grace)  # a new subscription ends the assignment at once
                self._subscribe()
            try:
                fetched = await self._kafka.getmany(timeout_ms=1000)
            except _DENIALS + _SKIPS:
                raise
            except errors.KafkaError as error:
                _log.warning("fetching failed, and is tried again: %r", error)
                await asyncio.sleep(FETCH_PAUSE_SECONDS)
                continue
            if fetched and not self._stopping.is_set():
                await self._dispatch(fetched)
            del fetched  # or the garbage collector would visit these records throughout the next fetch

    async def _dispatch(self, fetched: dict[Any, Sequence[Any]]) -> None:
        """Returns when each of these partitions is either handled or paused, so that none is fetched twice."""
        self._committing = self._committing or asyncio.create_task(self._commit_regularly(self._positions))
        started = {}
        for partition, records in fetched.items():
            position = self._positions[partition] = self._positions.get(partition) or Position()
            if not position.has_unfinished:
                position.next = records[0].offset
            position.task = asyncio.create_task(self._work(partition, position, records))
            started[position.task] = partition, position
        _, busy = await asyncio.wait(started, timeout=BUSY_SECONDS)
        for partition, position in (started[task] for task in busy):
            if not position.is_ending:
                position.is_paused = True
                self._kafka.pause(partition)

    async def _work(self, partition: Any, position: Position, records: Sequence[Any]) -> None:
        try:
            await self._handle(position, records)
            position.pause_seconds = FAILURE_PAUSE_FIRST_SECONDS
        except (Exception, asyncio.CancelledError) as error:
            if is_cancellation(error):
                raise
            if position.next > records[0].offset:
                position.pause_seconds = FAILURE_PAUSE_FIRST_SECONDS
            _log.exception("the record %s/%d/%d failed; its partition waits %g s and tries it again",
                           partition.topic, partition.partition, position.next, position.pause_seconds)
            await position.pause(position.pause_seconds)
            position.pause_seconds = min(2 * position.pause_seconds, FAILURE_PAUSE_MAX_SECONDS)
        finally:
            if not position.is_ending:  # otherwise the next assignment starts at the committed offset
                if position.next <= records[-1].offset and not position.has_unfinished:
                    self._kafka.seek(partition, position.next)
                if position.is_paused:
                    position.is_paused = False
                    self._kafka.resume(partition)


def _explain_denial(error: BaseException | None) -> None:
    if error and isinstance(error, errors.GroupAuthorizationFailedError):
        error.add_note("This login may not use the group. Name the group after its team, as in TEAM-billing, or add it to a Grant.")
    elif error and isinstance(error, errors.TopicAuthorizationFailedError):
        error.add_note("This login may not read the topic. A member of its team can run: writ access request TOPIC")


def is_cancellation(error: BaseException) -> bool:
    """Is the current task being cancelled? A handler also raises CancelledError if it awaits a cancelled task."""
    task = asyncio.current_task()
    return isinstance(error, asyncio.CancelledError) and task is not None and task.cancelling() > 0
