"""The rows of the table writ_outbox, and all statements on it. Both kinds of package have this file.

A row is complete without the package that wrote it, so a relay of another version can send it. It lacks only what
depends on the cluster or the time: the schemas' IDs and the signature.

The rows of one topic and key form a lane. If any row of a lane is `held`, none of the lane is sent. A row is held because
it has failed, and then has `retry_at`, or because it is behind such a row. A lane is released as a whole.
"""
from __future__ import annotations

import dataclasses
import functools
import hashlib
import logging
import math
import os
import time
import zlib
from collections.abc import Iterable, Sequence
from typing import Any

import msgspec

from ._database import Row, Transaction
from ._sign import SIGNATURE_HEADER
from ._tables import OUTBOX_ID_HEADER

Header = tuple[str, bytes | None]

TABLE = "writ_outbox"
ROWS_MAX = 10_000_000
CHECK_SECONDS = 60  # how often a sender looks for a relay and counts the rows
LISTED_MAX = 1000  # rejected records
LOCK_SECONDS = 5  # the longest time for which a relay waits for a lock, or keeps one while it is paused
# These describe one stored record, and would be wrong on a new record that copies its headers.
UNCOPIED_HEADERS = (SIGNATURE_HEADER, OUTBOX_ID_HEADER, "writ-inbox-id", "writ-idempotency", "writ-once-checksum")
_JTI_BYTES = 12
_ROUTES_CACHED = 1024
_log = logging.getLogger(__package__)


class Frame(msgspec.Struct, frozen=True):  # type: ignore[call-arg,misc,unused-ignore]
    """How the `part`, "key" or "value", names its schema. `index` follows the schema's ID."""

    part: str
    framing: str
    subject: str
    schema_type: str
    schema: str
    index: bytes = b""


class Route(msgspec.Struct, frozen=True, omit_defaults=True):  # type: ignore[call-arg,misc,unused-ignore]
    """What a relay needs to know of the contract."""

    topic: str
    partitioner: str | None = None
    signed_headers: tuple[str, ...] = ()
    frames: tuple[Frame, ...] = ()


@functools.lru_cache(_ROUTES_CACHED)
def route_of(text: str) -> Route:
    route: Route = msgspec.json.decode(text, type=Route)
    return route


# The column `headers`: the headers, the signature's ID, and the hash that selects the partition if there is no key.
decode_headers = msgspec.msgpack.Decoder(tuple[list[Header], bytes | None, int | None]).decode


def jti_of(once_id: bytes) -> bytes:
    return hashlib.sha256(once_id).digest()[:_JTI_BYTES]


@dataclasses.dataclass(frozen=True)
class RejectedRecord:
    """A record that stays in the outbox. `key` and `value` are encoded, without a schema's ID."""

    id: str
    topic: str
    key: bytes | None
    value: bytes | None
    verdict: str


class NewRow:
    """A record on its way into the table. Its `headers` get the outbox's ID, and the ID that the topic's `once` needs."""

    def __init__(self, topic: Any, key: bytes | None, value: bytes | None, headers: Iterable[Header], once_id: str | None) -> None:
        self.id, self.key, self.value = os.urandom(16).hex(), key, value
        self.headers = [header for header in headers if header[0] not in UNCOPIED_HEADERS]
        self._jti = self._hash = None
        once = (self.id if once_id is None else once_id).encode()
        if topic.once_header:
            given = dict(self.headers).get(topic.once_header) if once_id is None else None
            if given is None:
                self.headers.append((topic.once_header, once))
            self._hash = zlib.crc32(once if given is None else given)
        elif topic.once_signature:
            self._jti = jti_of(once)
            self._hash = zlib.crc32(self._jti)
        elif once_id is not None:
            raise ValueError(f"once_id needs once.header or once.id: signature in the contract of {topic.name}")
        elif topic.compacted and not topic.once_cloudevent:
            raise ValueError(f"{topic.name} is compacted, so a record that the relay repeats could replace a newer one: "
                             "add once: {header: event-id} to its contract, and generate the package again")
        self.headers.append((OUTBOX_ID_HEADER, self.id.encode()))

    @property
    def length(self) -> int:
        return len(self.key or b"") + len(self.value or b"") + sum(len(name.encode()) + len(part or b"") for name, part in self.headers)

    def columns(self, route: Route) -> dict[str, Any]:
        lane = os.urandom(8) if self.key is None else hashlib.sha256(route.topic.encode() + b"\0" + self.key).digest()[:8]
        return {"id": self.id, "topic": route.topic, "key": self.key, "value": self.value,
                "headers": msgspec.msgpack.encode((self.headers, self._jti, self._hash if self.key is None else None)),
                "route": msgspec.json.encode(route).decode(), "lane": int.from_bytes(lane, "big", signed=True)}


class Writer:
    """Adds rows in the application's transactions."""

    def __init__(self) -> None:
        self.has_relay = False  # in this process
        self._next_check = -math.inf

    def add(self, db: Transaction, columns: dict[str, Any], replaces: str | None) -> None:
        if not db.is_atomic():
            raise RuntimeError("outbox.send needs a transaction, but this connection commits each statement by itself")
        db.require(TABLE)
        if replaces is not None:
            _replace(db, columns, replaces)
            return
        if time.monotonic() >= self._next_check:
            self._check(db)
        db.execute("INSERT INTO writ_outbox (id, topic, key, value, headers, route, lane, created_at) "
                   "VALUES (:id, :topic, :key, :value, :headers, :route, :lane, {now})", **columns)

    def _check(self, db: Transaction) -> None:
        span, has_relay = db.execute("SELECT (SELECT max(position) FROM writ_outbox) - (SELECT min(position) FROM writ_outbox), "
                                     "EXISTS (SELECT 1 FROM writ_outbox_lease WHERE expires_at > {now})")[0]
        if (span or 0) + 1 >= ROWS_MAX and count(db) >= ROWS_MAX:
            raise RuntimeError(f"the outbox is full, with {ROWS_MAX} records; check that a relay runs, and read its log")
        self._next_check = time.monotonic() + CHECK_SECONDS
        if not (has_relay or self.has_relay):
            _log.warning("no relay is running, so records wait in %s; run the Outbox in the application or as a process", TABLE)


def _not_rejected(identifier: str) -> LookupError:
    return LookupError(f"the outbox has no rejected record {identifier}")


def _replace(db: Transaction, columns: dict[str, Any], old: str) -> None:
    if not db.execute("UPDATE writ_outbox SET id = :id, topic = :topic, key = :key, value = :value, headers = :headers, route = :route, "
                      "lane = :lane, created_at = {now}, held = true, retry_at = NULL, verdict = NULL "
                      "WHERE verdict IS NOT NULL AND id = :old RETURNING 1", old=old, **columns):
        raise _not_rejected(old)


def discard(db: Transaction, identifier: str) -> None:
    db.require(TABLE)
    if not db.execute("DELETE FROM writ_outbox WHERE verdict IS NOT NULL AND id = :id RETURNING 1", id=identifier):
        raise _not_rejected(identifier)


def rejected(db: Transaction) -> list[RejectedRecord]:
    db.require(TABLE)
    rows = db.execute(f"SELECT id, topic, key, value, verdict FROM writ_outbox WHERE verdict IS NOT NULL ORDER BY position LIMIT {LISTED_MAX}")
    return [RejectedRecord(row[0], row[1], as_bytes(row[2]), as_bytes(row[3]), row[4]) for row in rows]


def as_bytes(column: Any) -> bytes | None:
    """psycopg2 returns a memoryview."""
    return None if column is None else bytes(column)


def count(db: Transaction) -> int:
    return int(db.execute("SELECT count(*) FROM writ_outbox")[0][0])


def is_empty(db: Transaction, timeout: float, deadline: float) -> bool:
    """Raises TimeoutError, with the reason, if the table still has rows at the deadline."""
    db.require(TABLE)
    if not db.execute("SELECT 1 FROM writ_outbox LIMIT 1"):
        return True
    if time.monotonic() < deadline:
        return False
    reasons = [f"{record.id} for {record.topic} is rejected: {record.verdict}" for record in rejected(db)[:10]]
    if not db.execute("SELECT 1 FROM writ_outbox_lease WHERE expires_at > {now}"):
        reasons.append("no relay is running")
    raise TimeoutError("; ".join([f"after {timeout} s, the outbox still has {count(db)} records", *reasons]))


# ---- The relay's statements ----

def has_strict_isolation(db: Transaction) -> bool:
    return bool(db.dialect == "postgresql" and db.execute("SHOW transaction_isolation")[0][0] != "read committed")


def relax_isolation(db: Transaction) -> None:
    """A serializable transaction of the relay could make those of the application fail. This must precede all queries."""
    db.execute("SET TRANSACTION ISOLATION LEVEL READ COMMITTED")


def configure(db: Transaction) -> None:
    """The table's size changes faster than its statistics, so the planner must not choose a plan for a small table."""
    if db.dialect == "postgresql":
        settings = {"enable_seqscan": "off", "enable_sort": "off", "jit": "off", "lock_timeout": f"{LOCK_SECONDS}s",
                    "idle_in_transaction_session_timeout": f"{LOCK_SECONDS}s"}
        db.execute("SELECT " + ", ".join(f"set_config('{name}', '{value}', true)" for name, value in settings.items()))


def _items(db: Transaction, name: str, kind: str) -> str:
    """Returns a query for the items of a parameter that _list has made. All drivers agree on how to pass text."""
    if db.dialect == "sqlite":
        return f"SELECT value FROM json_each(:{name})"
    return f"SELECT unnest(CAST(CAST(:{name} AS text) AS {kind}[]))"


def _list(db: Transaction, items: Sequence[int] | Sequence[str]) -> str:
    text: str = msgspec.json.encode(items).decode()
    return text if db.dialect == "sqlite" else "{" + text[1:-1] + "}"


def _these_rows(db: Transaction) -> str:
    """The ID counts too, because a database that fails over can use a position again."""
    positions = "= ANY (CAST(CAST(:positions AS text) AS bigint[]))" if db.dialect == "postgresql" else f"IN ({_items(db, 'positions', '')})"
    return f"position {positions} AND (id IN ({_items(db, 'ids', 'text')})) IS TRUE"  # which makes it a hashed filter, not a join


def has_ready(db: Transaction) -> bool:
    return db.execute("SELECT min(position) FROM writ_outbox WHERE NOT held")[0][0] is not None


def read_rows(db: Transaction, skipped: Sequence[str], rows_max: int, bytes_max: int) -> Sequence[Row]:
    """Returns the first rows. Each read starts at the beginning, so a transaction that commits late is not missed."""
    rows: Sequence[Row] = db.execute(
        "SELECT position, id, lane, route, key, value, headers, size, "
        "EXISTS (SELECT 1 FROM writ_outbox WHERE held) AND EXISTS (SELECT 1 FROM writ_outbox h WHERE h.held AND h.lane = counted.lane) FROM ("
        "SELECT *, sum(size) OVER (ORDER BY position ROWS UNBOUNDED PRECEDING) AS total FROM ("
        "SELECT position, id, lane, route, key, value, headers, coalesce(length(key), 0) + coalesce(length(value), 0) + length(headers) AS size "
        f"FROM writ_outbox WHERE NOT held AND id NOT IN ({_items(db, 'ids', 'text')}) ORDER BY position LIMIT :rows_max"
        ") AS ready) AS counted WHERE total - size < :bytes_max ORDER BY position",
        ids=_list(db, skipped), rows_max=rows_max, bytes_max=bytes_max)
    return rows


def delete_rows(db: Transaction, positions: Sequence[int], ids: Sequence[str]) -> None:
    db.execute(f"DELETE FROM writ_outbox WHERE {_these_rows(db)}", positions=_list(db, positions), ids=_list(db, ids))


def hold_rows(db: Transaction, positions: Sequence[int], ids: Sequence[str], pauses: tuple[float, float] | None, verdict: str | None) -> None:
    """Without `pauses`, the rows only wait for others. Otherwise they pause for as long as they have existed, within
    these limits, so that each pause is twice the one before."""
    rows = {"positions": _list(db, positions), "ids": _list(db, ids)}
    if pauses is None:
        db.execute(f"UPDATE writ_outbox SET held = true WHERE {_these_rows(db)}", **rows)
        return
    least, greatest = ("least", "greatest") if db.dialect == "postgresql" else ("min", "max")
    db.execute(f"UPDATE writ_outbox SET held = true, verdict = coalesce(:verdict, verdict), retry_at = {{now}} + "
               f"{least}({greatest}({{now}} - created_at, :shortest), :longest) WHERE {_these_rows(db)}",
               verdict=verdict, shortest=float(pauses[0]), longest=float(pauses[1]), **rows)


def release_lanes(db: Transaction) -> None:
    """Releases the lanes whose pause is over, or whose failed rows were replaced or deleted. A row that the application
    has locked stays held, and so holds its lane."""
    unlocked = " FOR UPDATE SKIP LOCKED" if db.dialect == "postgresql" else ""
    db.execute("UPDATE writ_outbox SET held = false, retry_at = NULL WHERE position IN (SELECT position FROM writ_outbox o WHERE held AND "
               "NOT EXISTS (SELECT 1 FROM writ_outbox h WHERE h.held AND h.lane = o.lane AND h.retry_at > {now})" + unlocked + ")")


def take_lease(db: Transaction, holder: str, seconds: float) -> bool:
    return bool(db.execute(
        "INSERT INTO writ_outbox_lease (id, holder, expires_at) VALUES (1, :holder, {now} + :seconds) ON CONFLICT (id) DO UPDATE "
        "SET holder = excluded.holder, expires_at = excluded.expires_at "
        "WHERE writ_outbox_lease.holder = excluded.holder OR writ_outbox_lease.expires_at < {now} RETURNING 1",
        holder=holder, seconds=float(seconds)))


def is_leased_to_another(db: Transaction, holder: str) -> bool:
    return bool(db.execute("SELECT 1 FROM writ_outbox_lease WHERE holder <> :holder AND expires_at >= {now}", holder=holder))


def end_lease(db: Transaction, holder: str) -> None:
    db.execute("DELETE FROM writ_outbox_lease WHERE holder = :holder", holder=holder)
