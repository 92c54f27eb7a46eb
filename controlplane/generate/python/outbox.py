"""Sends records if, and only if, a transaction of the application's database commits."""
from __future__ import annotations

import contextlib
import signal
import threading
import time
from collections.abc import Mapping
from typing import Any, TypeVar

from ._database import Database, DedicatedDatabase, transaction_of
from ._outbox_table import (
    Frame,
    NewRow,
    RejectedRecord,
    Route,
    Writer,
    discard,
    is_empty,
    rejected,
)
from ._record_rules import check_record
from ._relay import POLL_SECONDS, STOP_SECONDS, Relay, check_database
from ._relay_sender import RelaySender
from ._sign import Signer
from ._tables import ddl
from ._writ import (
    Headers,
    RegistrySettings,
    Topic,
    _bytes,
    _headers_of,
    _key_of,
    _registry,
)

T = TypeVar("T")


def _columns(topic: Topic[Any], value: object, key: object, headers: Headers, once_id: str | None) -> dict[str, Any]:
    frames = []

    def encode(of: Topic[Any], part: str, given: object, _: object = None) -> bytes:
        if of.framing != "none":
            frames.append(Frame(part, of.framing, f"{of.name}-{part}", of.format.upper(), of.schema))
        encoded: bytes = of.encode(given)
        return encoded

    if not isinstance(topic, Topic):
        raise TypeError(f"send takes the transaction, the topic and the value, but the topic is a {type(topic).__name__}")
    sent = _headers_of(headers)
    if topic.messages:
        topic.messages.add_headers(value, sent)
    key_data = _key_of(topic, key, sent, encode)
    data = None if value is None else _bytes(encode(topic, "value", value))
    if not all(part is None or isinstance(part, bytes) for part in (data, *(content for _, content in sent))):
        raise TypeError(f"the value and the headers of {topic.name} must be bytes or text")
    row = NewRow(topic, key_data, data, sent, once_id)
    check_record(topic, key_data, data, row.headers, row.length)
    columns: dict[str, Any] = row.columns(Route(topic.name, topic.partitioner, topic.signed_headers, frames=tuple(frames)))
    return columns


class Outbox(contextlib.AbstractContextManager["Outbox"]):
    """Stores records in the application's transactions, from where a relay sends them.

    `database` is a sessionmaker or an engine of SQLAlchemy, or django.db.connection. The other arguments are as for Producer,
    and only the relay uses them. It runs during `with outbox` or `run`, in any number of processes. May be shared by threads.
    """

    ddl = staticmethod(ddl)

    def __init__(self, servers: str | Mapping[str, Any], database: Any, key_file: str | None = None, *,
                 signer: Signer | None = None, registry: RegistrySettings | None = None) -> None:
        self._settings = {"bootstrap.servers": servers} if isinstance(servers, str) else servers
        self._key_file, self._signer, self._registry = key_file, signer, registry
        self._database, self._writer = Database(database), Writer()
        if self._database.is_async:
            raise TypeError("an asynchronous database needs the package of `writ generate python --asyncio`")
        self._thread: threading.Thread | None = None
        self._stopping = threading.Event()

    def send(self, db: Any, topic: Topic[T], value: T | None, key: object = None, headers: Headers = (), *,
             once_id: str | None = None, replaces: str | None = None) -> None:
        """Adds the record to the transaction of `db`, a session or connection. Raises Invalid as Producer.send does.

        `once_id` is the ID for the contract's `once`, and is unique by default. With `replaces`, the record takes the
        place of the rejected one that has this ID.
        """
        self._writer.add(transaction_of(db), _columns(topic, value, key, headers, once_id), replaces)

    def rejected(self) -> list[RejectedRecord]:
        """Returns the first 1000 records that the cluster has rejected."""
        return list(self._database.run(rejected))

    def discard(self, record_id: str) -> None:
        """Deletes a rejected record, so that the later ones of its key are sent. Raises LookupError if there is none."""
        self._database.run(lambda db: discard(db, record_id))

    def wait_until_empty(self, timeout: float = 30) -> None:
        """Returns when the cluster has stored all committed records. Raises TimeoutError, with the reason."""
        deadline = time.monotonic() + timeout
        while not self._database.run(lambda db: is_empty(db, timeout, deadline)):
            time.sleep(POLL_SECONDS)

    _wait_blocking = wait_until_empty  # for the pytest fixture

    @property
    def running(self) -> bool:
        return bool(self._thread and self._thread.is_alive())

    def start(self) -> None:
        """Starts the relay in a thread, also if the cluster or the database is unavailable."""
        if self.running:
            raise RuntimeError("the relay is already running")
        check_database(self._database)
        signer = Signer.from_file(self._key_file) if self._key_file else self._signer
        sender = RelaySender(self._settings, signer, _registry(self._registry, self._settings))
        self._stopping = threading.Event()
        self._thread = threading.Thread(target=self._relay, args=(sender, self._stopping), name="writ-relay", daemon=True)
        self._thread.start()
        self._writer.has_relay = True

    def stop(self) -> None:
        """Sends the committed records for up to 5 seconds, and leaves the rest to the next relay."""
        self._stopping.set()
        if self._thread:
            self._thread.join(2 * STOP_SECONDS)
        self._writer.has_relay = False

    def __enter__(self) -> Outbox:  # noqa: PYI034 (Self needs Python 3.11)
        self.start()
        return self

    def __exit__(self, *_: object) -> None:
        self.stop()

    def run(self) -> None:
        """Runs the relay until `stop` is called. If the program does not handle SIGTERM, that stops it too."""
        handles = threading.current_thread() is threading.main_thread() and signal.getsignal(signal.SIGTERM) == signal.SIG_DFL
        with self, contextlib.ExitStack() as stack:
            if handles:
                stack.callback(signal.signal, signal.SIGTERM, signal.signal(signal.SIGTERM, lambda *_: self._stopping.set()))
            while self.running and not self._stopping.is_set():
                time.sleep(0.1)
            if not self._stopping.is_set():
                raise RuntimeError("the relay has failed")

    def _relay(self, sender: RelaySender, stopping: threading.Event) -> None:
        relay, database = Relay(), DedicatedDatabase(self._database)
        try:
            while not relay.has_stopped:
                if stopping.is_set():
                    relay.stop()
                try:
                    pause = self._turn(relay, sender, database)
                except Exception as error:  # noqa: BLE001 (each driver has its own)
                    with sender.lock:
                        pause = relay.database_failed(error)
                time.sleep(pause)
        finally:
            with sender.lock:
                relay.abandon()
                sender.close()
            database.close()

    def _turn(self, relay: Relay, sender: RelaySender, database: Database) -> float:
        with sender.lock:
            if relay.needs_restart():
                sender.close()
            read = relay.next_read()
        if read:
            rows = database.run(read)
            with sender.lock:
                entries = relay.take(rows)
            sender.send(entries)
        with sender.lock:
            update, unexplained = relay.next_update(), sender.take_unexplained()
        if update:
            if unexplained:
                update.explain(sender.verdicts(unexplained))
            database.run(update)
        with sender.lock:
            if update:
                relay.updated(update)
            return float(relay.pause())
