"""The table of the events that a group has handled. Both kinds of package have this file.

A row is written in the handler's transaction, so it exists exactly if the handler's changes do.
"""
from __future__ import annotations

import contextlib
import functools
import inspect
import re
from collections.abc import Callable, Collection, Iterable, Iterator, Mapping
from typing import Any

from ._database import Database, Transaction, transaction_of, within
from ._identity import UNKNOWN, Delivery, Identity, digest, identify

PRUNE_FIRST_SECONDS, PRUNE_INTERVAL_SECONDS = 60, 3600
# How long a row outlasts the last copy of its record that a consumer can see. It cannot see a retry whose delay is
# running, and this is the longest delay. A relay's repeat, or a restored backup, has the same time.
KEEP_SECONDS = 30 * 86400

_MARK = "writ-inbox="  # the commands `writ group rename` and `writ group reset` keep such metadata of an offset
_IDS_PER_STATEMENT = 500
_OWN = "consumer = :consumer AND topic = :topic"
_COLUMNS = "topic, id, source_partition, source_offset, key_digest, handled_at"
_EXPIRE = f"UPDATE writ_inbox SET expires_at = {{now}} + {KEEP_SECONDS} WHERE {_OWN} AND expires_at IS NULL AND "


class InboxUnavailable(Exception):
    """The database has failed. The record is not at fault, so it waits."""


def check_parameters(parameters: list[inspect.Parameter]) -> None:
    """Takes the positional parameters of a handler with a database."""
    if len(parameters) < 2 or re.match(r"(<class ')?(\w+\.)*Record\b", str(parameters[1].annotation)):
        raise TypeError("with a database, a handler takes (event, db) or (event, db, record)")


def _defer_commits(db: Any) -> None:
    """A commit by the handler would record the event as handled while the rest of the handler can still fail."""
    blocking = getattr(db, "sync_session", None) or getattr(db, "sync_connection", None) or db
    if not hasattr(blocking, "in_atomic_block"):  # Django rejects such a commit itself
        blocking.commit = getattr(blocking, "flush", lambda: None)


def _check_open(transaction: Transaction) -> None:
    """Raises an exception if the handler has ended the transaction, or has caught an error that aborts it. The commit
    would then succeed without storing anything."""
    transaction.execute("SELECT 1")


class Inbox:
    """The rows of one group and one topic. `topic` is a Topic of either package.

    Rows have the group's name. The group's offsets have it too, in `mark`, and a renamed group thereby finds its rows.
    """

    def __init__(self, database: Database, group: str, topic: Any) -> None:
        self.database, self.topic, self.mark = database, topic, _MARK + group
        self._own = {"consumer": group, "topic": topic.name}
        self._has_table = False

    # ---- handling ----

    def _claim(self, record: Delivery, transaction: Transaction) -> bool:
        """Returns whether the event is new. If another transaction is handling it, this waits for the outcome."""
        if not transaction.is_atomic():
            raise RuntimeError("the inbox needs transactions, but the database is set to autocommit")
        if not self._has_table:
            transaction.require("writ_inbox")
            self._has_table = True
        identity, is_new = identify(self.topic, record), True
        is_compacted = self.topic.compacted and record.key is not None
        expiry = f"{{now}} + {KEEP_SECONDS}" if is_compacted and record.value is None else "NULL"  # no record replaces a tombstone
        for one in identity.ids:
            row = {"id": one, "partition": identity.partition, "offset": identity.offset, **self._own}
            if not transaction.execute(f"INSERT INTO writ_inbox (consumer, {_COLUMNS}, expires_at) VALUES (:consumer, :topic, :id, "
                                       f":partition, :offset, :key, {{now}}, {expiry}) ON CONFLICT DO NOTHING RETURNING 1",
                                       key=digest(record.key) if is_compacted else None, **row):
                is_new = False
                if record.source == self.topic.name:  # this copy can stay longer than the first
                    transaction.execute("UPDATE writ_inbox SET source_partition = :partition, source_offset = :offset, "
                                        f"expires_at = {expiry} WHERE {_OWN} AND id = :id", **row)
        return is_new

    @contextlib.contextmanager
    def _attempt(self) -> Iterator[Callable[[], None]]:
        """Yields a function that notes the call of the handler. Any failure without that is the database's."""
        calls: list[None] = []
        try:
            yield functools.partial(calls.append, None)
        except Exception as error:
            if calls:
                raise
            self._has_table = False
            raise InboxUnavailable(f"the inbox cannot be used: {error!r}") from error

    def handle(self, record: Delivery, handler: Callable[..., object], event: object, *more: object) -> None:
        """Calls `handler(event, db, *more)` in a transaction, unless the event is known. For a blocking database.

        If the handler fails and the database then accepts no new transaction, the failure counts as the database's."""
        try:
            self._handle(record, handler, event, *more)
        except InboxUnavailable:
            raise
        except Exception:
            with self._attempt():
                self.database.run(_check_open)
            raise

    async def handle_async(self, record: Delivery, handler: Callable[..., Any], event: object, *more: object) -> None:
        """As handle, for an asynchronous database."""
        try:
            await self._handle_async(record, handler, event, *more)
        except InboxUnavailable:
            raise
        except Exception:
            with self._attempt():
                await self.database.run_async(_check_open)
            raise

    def _handle(self, record: Delivery, handler: Callable[..., object], event: object, *more: object) -> None:
        with self._attempt() as note_call, self.database.begin() as db:
            if self._claim(record, transaction_of(db)):
                note_call()
                _defer_commits(db)
                if inspect.isawaitable(handler(event, db, *more)):
                    raise TypeError("a handler with a blocking database cannot be asynchronous")
                _check_open(transaction_of(db))

    async def _handle_async(self, record: Delivery, handler: Callable[..., Any], event: object, *more: object) -> None:
        with self._attempt() as note_call:
            async with self.database.begin_async() as db:
                if await within(db, functools.partial(self._claim, record)):
                    note_call()
                    _defer_commits(db)
                    await handler(event, db, *more)
                    await within(db, _check_open)

    def identify(self, record: Delivery) -> Identity:
        return identify(self.topic, record)

    # ---- renamed groups ----

    def adopt(self, marks: Iterable[str | None], transaction: Transaction) -> None:
        """Takes over the rows of the names that the group has had. `marks` is the metadata of its offsets in the topic.
        This must be committed before the first record is handled, and before those offsets get the new mark."""
        transaction.require("writ_inbox")
        self._has_table = True
        for mark in sorted({mark for mark in marks if mark and mark.startswith(_MARK) and mark != self.mark}):
            old = self._own | {"consumer": mark.removeprefix(_MARK)}
            # A rename restarts the delays of retries, so the rows lose their time of expiry.
            transaction.execute(f"INSERT INTO writ_inbox (consumer, {_COLUMNS}) SELECT :name, {_COLUMNS} FROM writ_inbox "
                                f"WHERE {_OWN} ORDER BY id ON CONFLICT DO NOTHING", name=self._own["consumer"], **old)
            transaction.execute(f"DELETE FROM writ_inbox WHERE {_OWN}", **old)

    # ---- pruning ----

    def prune(self, starts: Mapping[int, int], waiting: Collection[bytes], transaction: Transaction) -> None:
        """Deletes the rows whose records have been gone for KEEP_SECONDS. `starts` has the first offset of each
        partition, and `waiting` the IDs of the group's retries and dead letters."""
        transaction.require("writ_inbox")
        if starts:
            first = " ".join(f"WHEN {int(partition)} THEN {int(offset)}" for partition, offset in starts.items())
            transaction.execute(_EXPIRE + f"(source_offset = {UNKNOWN} OR source_offset < CASE source_partition {first} END)", **self._own)
        if self.topic.compacted:  # a later record of the key has replaced these
            transaction.execute(_EXPIRE + "(id IN (SELECT id FROM (SELECT id, rank() OVER (PARTITION BY source_partition, key_digest "
                                f"ORDER BY source_offset DESC) AS age FROM writ_inbox WHERE {_OWN} AND key_digest IS NOT NULL) "
                                "AS ranked WHERE age > 1))", **self._own)
        ids = list(waiting)
        for at in range(0, len(ids), _IDS_PER_STATEMENT):
            some = {f"id{number}": one for number, one in enumerate(ids[at:at + _IDS_PER_STATEMENT])}
            transaction.execute(f"UPDATE writ_inbox SET expires_at = NULL WHERE {_OWN} AND expires_at IS NOT NULL "
                                f"AND id IN (:{', :'.join(some)})", **self._own, **some)
        transaction.execute(f"DELETE FROM writ_inbox WHERE {_OWN} AND expires_at < {{now}}", **self._own)
