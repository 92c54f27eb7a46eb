"""Decides what a relay reads, sends and writes. Both kinds of package have this file, and add the waiting and a producer.

One relay sends at a time, while it has the lease. It keeps a window of rows, and passes them to its producer in the order of
their positions. The producer stores a partition's batches one at a time, each as a whole or not at all, and leaves out an
entry that is_withdrawn. So no record is stored before the earlier ones of its key. That does not depend on the lease:
two relays at once cause only repeats.
"""
from __future__ import annotations

import collections
import dataclasses
import functools
import logging
import math
import os
import socket
import time
from collections.abc import Callable, Mapping, Sequence

from ._database import Database, Row, Transaction
from ._outbox_table import (
    TABLE,
    Frame,
    Header,
    Route,
    as_bytes,
    configure,
    decode_headers,
    delete_rows,
    end_lease,
    has_ready,
    has_strict_isolation,
    hold_rows,
    is_leased_to_another,
    read_rows,
    relax_isolation,
    release_lanes,
    route_of,
    take_lease,
)
from ._sign import SIGNATURE_HEADER, Signer

LEASE_SECONDS, RENEW_SECONDS = 10.0, 2.0
STANDBY_SECONDS = 0.5  # how often a relay without the lease tries to get it
YIELD_SECONDS = 2.0  # how long a relay that reaches no node leaves the lease to the others
RELEASE_SECONDS = 0.5  # how often it looks for held rows to send again
RELEASE_TIME_SHARE = 0.05  # at most, if there are many
STALL_SECONDS, DRAIN_SECONDS = 10.0, 2.0  # the time for a record's outcome, and then for the outcomes of all others
STOP_SECONDS = 5.0
FULL_SECONDS, POLL_SECONDS, IDLE_POLL_SECONDS = 0.001, 0.008, 0.016
IDLE_SECONDS = 5.0  # without a record, before the slower polling begins
ERROR_SECONDS = 0.5
REPORT_SECONDS = 30.0  # between two log entries of a lasting problem
READ_ROWS, WINDOW_ROWS, WINDOW_BYTES = 4000, 8000, 32 << 20
_NEVER_SECONDS = 1e10
_UNAVAILABLE_PAUSES, _REJECTED_PAUSES = (1.0, 10.0), (2.0, 300.0)

_log = logging.getLogger(__package__)
# A lease also runs out while the machine is suspended.
clock = functools.partial(time.clock_gettime, time.CLOCK_BOOTTIME) if hasattr(time, "CLOCK_BOOTTIME") else time.monotonic


@dataclasses.dataclass(frozen=True)
class _Hold:
    """The arguments of hold_rows."""

    pauses: tuple[float, float] | None = None
    verdict: str | None = None


_BEHIND, _UNAVAILABLE = _Hold(), _Hold(_UNAVAILABLE_PAUSES)


def _storable(verdict: str) -> str:
    return verdict.encode(errors="replace").decode().replace("\0", "\\0")


class Entry:
    """A row in the window. Exactly one call of stored, rejected, unavailable or is_withdrawn settles it."""

    __slots__ = ("headers", "id", "is_settled", "key", "lane", "position", "relay", "route", "size", "taken", "value")

    def __init__(self, relay: Relay, row: Row, taken: float) -> None:
        self.position: int
        self.position, self.id, self.lane, self.route, self.key, self.value, self.headers, self.size, _ = row
        self.relay, self.taken, self.is_settled = relay, taken, False

    @property
    def topic(self) -> str:
        try:
            return str(route_of(self.route).topic)
        except ValueError:
            return "an unknown topic"

    def record(self, route: Route, identifiers: Mapping[Frame, bytes],
               signer: Signer | None) -> tuple[bytes | None, bytes | None, list[Header], int | None]:
        """Returns the key, value and headers to send, and the hash that selects the partition if the key does not."""
        key, value = self.key, self.value
        if type(self.headers) is not bytes:
            key, value = as_bytes(key), as_bytes(value)
        headers, jti, hashed = decode_headers(self.headers)
        for frame in route.frames:
            prefix, name = identifiers[frame] + frame.index, f"__{frame.part}_schema_id"
            if frame.framing == "header":
                headers = [*(header for header in headers if header[0] != name), (name, prefix)]
            elif frame.part == "key":
                key = prefix + key
            else:
                value = prefix + value
        if signer:
            headers.append((SIGNATURE_HEADER, signer.sign(route.topic, key, value, headers, route.signed_headers, jti=jti)))
        return key, value, headers, hashed

    def is_withdrawn(self) -> bool:
        """Whether the producer must not send it, or not again."""
        if self.is_settled:
            return True
        relay = self.relay
        if clock() >= relay.lease_end:
            relay.must_restart = True
            return True
        if relay.failed and self.position >= relay.failed.get(self.lane, math.inf):
            relay.hold(self, _BEHIND)
        return self.is_settled

    def stored(self) -> None:
        if not self.is_settled:
            self.is_settled = True
            self.relay.stored.append(self)

    def rejected(self, code: str, verdict: str) -> None:
        """Most causes can go away, such as a missing permission, so the record is tried again."""
        if code == "signature.replayed":
            self.stored()
        elif not self.is_settled:
            _log.error("the outbox's record %s for %s is rejected, and holds back its key: %s", self.id, self.topic, verdict)
            pauses = (_NEVER_SECONDS, _NEVER_SECONDS) if code == "once.id-reused" else _REJECTED_PAUSES  # each attempt would leave a copy
            self.relay.hold(self, _Hold(pauses, _storable(verdict)))

    def malformed(self, error: Exception) -> None:
        self.rejected("", f"the row was changed, or is from a newer package than the relay: {error}")

    def unavailable(self, reason: str) -> None:
        if not self.is_settled:
            self.relay.report("cluster", reason)
            self.relay.hold(self, _UNAVAILABLE)


@dataclasses.dataclass
class Update:
    """One transaction that records outcomes, and keeps the lease."""

    holder: str
    started: float
    stored: list[Entry]
    held: list[tuple[Entry, _Hold]]
    renews: bool
    releases: bool
    resigns: bool
    is_strict: bool  # the default isolation level
    has_lease: bool = False
    release_seconds: float = 0

    def explain(self, verdicts: Mapping[Entry, str]) -> None:
        """Replaces the verdicts of rejected entries."""
        for entry, verdict in verdicts.items():
            _log.error("the reason for the rejection of %s: %s", entry.id, verdict)
        self.held = [(entry, _Hold(hold.pauses, _storable(verdicts[entry])) if entry in verdicts else hold) for entry, hold in self.held]

    def __call__(self, db: Transaction) -> None:
        if self.renews:
            self.is_strict = has_strict_isolation(db)
        if self.is_strict:
            relax_isolation(db)
        configure(db)
        db.require(TABLE)
        if self.renews:
            self.has_lease = not is_leased_to_another(db, self.holder) and take_lease(db, self.holder, LEASE_SECONDS)
        if self.stored:
            delete_rows(db, [entry.position for entry in self.stored], [entry.id for entry in self.stored])
        groups = collections.defaultdict(list)
        for entry, hold in self.held:
            groups[hold].append(entry)
        for hold, entries in groups.items():
            hold_rows(db, [entry.position for entry in entries], [entry.id for entry in entries], hold.pauses, hold.verdict)
        if self.releases:
            start = clock()
            release_lanes(db)
            self.release_seconds = clock() - start
        if self.resigns:
            end_lease(db, self.holder)


def check_database(database: Database) -> None:
    pool = type(getattr(database.engine, "pool", None)).__name__
    if pool in ("StaticPool", "SingletonThreadPool"):  # it would see uncommitted rows, or another database
        raise ValueError(f"a relay needs a connection of its own, which {pool} does not give; with SQLite, use a file")


class Relay:
    """A turn consists of: if needs_restart, close the producer and call restart; next_read and take; next_update and
    updated; a pause. After an exception, call database_failed and begin the next turn."""

    def __init__(self) -> None:
        self._holder = f"{socket.gethostname()} {os.getpid()} {os.urandom(6).hex()}"
        self._window: dict[str, Entry] = {}  # by ID, the oldest first; an entry leaves when the table has its outcome
        self._bytes = 0
        self.stored: list[Entry] = []
        self._held: list[tuple[Entry, _Hold]] = []
        self.failed: dict[int, int] = {}  # for lanes in the window: the first position that is not sent
        self.lease_end = -math.inf
        self.must_restart = False
        self._next_renewal = self._next_release = self._last_row = self._last_stored = -math.inf
        self._stop_by = math.inf
        self._resigns = self._is_full = self._has_more = self._has_resigned = self._is_strict = False
        self._is_idle = False  # the last read has found nothing
        self._reported: dict[str, float] = {}

    def report(self, subject: str, reason: str) -> None:
        if clock() - self._reported.get(subject, -math.inf) >= REPORT_SECONDS:
            self._reported[subject] = clock()
            _log.error("records wait in the outbox, because the relay cannot use the %s: %s", subject, reason)

    def hold(self, entry: Entry, hold: _Hold) -> None:
        entry.is_settled = True
        self.failed[entry.lane] = min(entry.position, self.failed.get(entry.lane, entry.position))
        self._held.append((entry, hold))

    def _waiting_seconds(self) -> float:
        return next((clock() - entry.taken for entry in self._window.values() if not entry.is_settled), 0)

    def _is_sending(self) -> bool:
        return len(self._window) > len(self.stored) + len(self._held)

    def needs_restart(self) -> bool:
        """Whether the producer has records that it must forget. From then on, it has none that is unsettled."""
        is_progressing = self.stored or clock() - self._last_stored < DRAIN_SECONDS  # then the cluster is only slow
        if self._waiting_seconds() > STALL_SECONDS + DRAIN_SECONDS and not is_progressing:
            for entry in self._window.values():
                entry.unavailable(f"a record for {entry.topic} was not confirmed in time")
            self.must_restart = True
        if self._is_sending() and (clock() >= self.lease_end or clock() >= self._stop_by):
            self.must_restart = True
        if not self.must_restart:
            return False
        self.abandon()
        return True

    def abandon(self) -> None:
        """Leaves the rows without an outcome to the next read."""
        unsettled = [entry for entry in self._window.values() if not entry.is_settled]
        for entry in unsettled:
            entry.is_settled = True
        self._forget(unsettled)
        self.must_restart = False

    def _forget(self, entries: Sequence[Entry]) -> None:
        for entry in entries:
            del self._window[entry.id]
            self._bytes -= entry.size
        if self.failed:
            lanes = {entry.lane for entry in self._window.values()}
            self.failed = {lane: position for lane, position in self.failed.items() if lane in lanes}

    def next_read(self) -> Callable[[Transaction], Sequence[Row]] | None:
        rows, size = min(READ_ROWS, WINDOW_ROWS - len(self._window)), WINDOW_BYTES - self._bytes
        # A read has to pass all rows of the window, so it waits for room unless the window is stuck.
        self._is_full = size <= 0 or rows <= 0 or (rows < READ_ROWS and self._waiting_seconds() < DRAIN_SECONDS)
        if self._is_full or self._resigns or clock() >= min(self.lease_end, self._stop_by) or self._waiting_seconds() > STALL_SECONDS:
            return None
        skipped, expects_none = list(self._window), self._is_idle and not self._window

        def read(db: Transaction) -> Sequence[Row]:
            if self._is_strict:
                relax_isolation(db)
            if expects_none and not has_ready(db):
                return ()
            configure(db)
            found: Sequence[Row] = read_rows(db, skipped, rows, size)
            return found
        return read

    def take(self, rows: Sequence[Row]) -> list[Entry]:
        """Returns the entries to send, in order."""
        now, entries = clock(), []
        self._is_idle, self._has_more = not rows, len(rows) == READ_ROWS
        if not rows or now >= self.lease_end or self.must_restart:  # in the last cases, earlier rows may be unsent
            return []
        self._last_row = now
        for row in rows:
            entry = Entry(self, row, now)
            if self._window.setdefault(entry.id, entry) is not entry:  # a copy that was made with SQL waits for its original
                continue
            self._bytes += entry.size
            if row[-1] or entry.lane in self.failed:
                self.hold(entry, _BEHIND)
            else:
                entries.append(entry)
        return entries

    def next_update(self) -> Update | None:
        now = clock()
        is_leading, is_finished = now < self.lease_end, self._is_finished(now)
        if self.stored:
            self._last_stored = now
        elif now - self._last_stored > STALL_SECONDS and any(hold is _UNAVAILABLE for _, hold in self._held):
            self._resigns, self._last_stored = True, now  # another relay may reach the cluster
        resigns = is_finished or (self._resigns and not self._is_sending())
        renews = now >= self._next_renewal and not resigns
        releases = is_leading and now >= self._next_release and not resigns
        if not (renews or releases or resigns or self.stored or self._held):
            return None
        return Update(self._holder, now, self.stored.copy(), self._held.copy(), renews, releases, resigns, self._is_strict)

    def updated(self, update: Update) -> None:
        """Is called after the update has committed."""
        del self.stored[:len(update.stored)], self._held[:len(update.held)]
        self._forget([*update.stored, *(entry for entry, _ in update.held)])
        self._is_strict = update.is_strict
        if update.releases:
            self._next_release = clock() + max(RELEASE_SECONDS, update.release_seconds / RELEASE_TIME_SHARE)
            self._is_idle &= self._stop_by == math.inf  # before it stops, a relay reads what it has released
        if update.renews:
            if self._is_sending() and not (update.has_lease and clock() < self.lease_end):
                self.must_restart = True  # another relay may have had the lease in between
            if update.has_lease and clock() >= self.lease_end:
                self._last_stored, self._is_idle = clock(), False
            self.lease_end = update.started + LEASE_SECONDS if update.has_lease else -math.inf
            self._next_renewal = update.started + (RENEW_SECONDS if update.has_lease else STANDBY_SECONDS)
        if update.resigns:
            self.lease_end, self._next_renewal, self._resigns = -math.inf, clock() + YIELD_SECONDS, False
            self._has_resigned = self._stop_by < math.inf

    def database_failed(self, error: Exception) -> float:
        """Returns the pause. The text of SQLAlchemy's exception would include the statement's parameters."""
        self.report("database", repr(getattr(error, "orig", None) or error))
        self._next_renewal = -math.inf
        self._has_resigned = self._stop_by < math.inf
        self.lease_end = self.lease_end if self._is_sending() else -math.inf
        return 0 if self._has_resigned else ERROR_SECONDS

    def pause(self) -> float:
        now = clock()
        if now >= self.lease_end and not self._window and self._stop_by == math.inf:
            return min(max(self._next_renewal - now, FULL_SECONDS), STANDBY_SECONDS)
        if self._is_full or self._has_more:
            return FULL_SECONDS if self._waiting_seconds() < DRAIN_SECONDS else POLL_SECONDS
        return POLL_SECONDS if now - self._last_row < IDLE_SECONDS else IDLE_POLL_SECONDS

    def stop(self) -> None:
        """Lets the relay send what is committed, for a limited time, and end its lease."""
        if self._stop_by == math.inf:
            self._stop_by, self._is_idle = clock() + STOP_SECONDS, False
            self._next_renewal = self._next_release = -math.inf

    def _is_finished(self, now: float) -> bool:
        if self._stop_by == math.inf or self._is_sending():
            return False
        has_sent_all = self._is_idle and self._next_release > -math.inf
        return now >= self._stop_by or has_sent_all or (now >= self.lease_end and self._next_renewal > now)

    @property
    def has_stopped(self) -> bool:
        return self._has_resigned
