"""The application's database, as the outbox and the inbox use it. Both kinds of package have this file.

Their logic consists of blocking functions that take a Transaction. An adapter runs these on SQLAlchemy or Django, and
on SQLAlchemy's greenlets if the session is asynchronous. No library is imported before the application passes one of
its objects. Nothing outlasts a transaction on a connection, so a pooler such as PgBouncer can be in between.
"""
from __future__ import annotations

import abc
import asyncio
import contextlib
import copy
import functools
import importlib
import re
import sys
import weakref
from collections.abc import AsyncIterator, Callable, Iterator, Mapping, Sequence
from typing import Any, TypeVar

from ._tables import DIALECTS, TABLES

T = TypeVar("T")
Row = Sequence[Any]

_STATEMENTS_CACHED = 128
_CREATION_LOCK = 0x77726974  # "writ", as an advisory lock of PostgreSQL
_PARAMETER = re.compile(r"(?<![:\w]):(\w+)")
# The current time in seconds since 1970. All processes use the database's clock, so theirs need not agree.
_NOW = {"postgresql": "CAST(extract(epoch FROM statement_timestamp()) AS double precision)",
        "sqlite": "((julianday('now') - 2440587.5) * 86400.0)"}
# For each engine or connection of PostgreSQL: the tables that exist (None), or the transaction that is creating one.
_known_tables: weakref.WeakKeyDictionary[Any, dict[str, int | None]] = weakref.WeakKeyDictionary()


class Transaction(abc.ABC):
    """An open transaction. `dialect` is "postgresql" or "sqlite", and `owner` is the same for one database."""

    def __init__(self, dialect: str, owner: object) -> None:
        if dialect not in DIALECTS:
            raise ValueError(f"the outbox and the inbox need PostgreSQL or SQLite, not {dialect}")
        self.dialect, self.owner = dialect, owner

    @abc.abstractmethod
    def _execute(self, sql: str, parameters: Mapping[str, Any]) -> Sequence[Row]: ...

    @abc.abstractmethod
    def is_atomic(self) -> bool:
        """Returns False if each statement commits by itself."""

    def execute(self, sql: str, **parameters: Any) -> Sequence[Row]:
        """Returns the statement's rows, if any. It names parameters as :name, and the current time as {now}."""
        try:
            return self._execute(sql.replace("{now}", _NOW[self.dialect]), parameters)
        except Exception:
            _known_tables.pop(self.owner, None)  # a table may have been dropped
            raise

    def require(self, table: str) -> None:
        """Creates the table in this transaction, unless a migration or an earlier call has done so.

        In SQLite it also takes the write lock, for which a transaction cannot wait once it has read."""
        if self.dialect == "sqlite":
            try:
                self.execute(f"DELETE FROM {table} WHERE false")
            except Exception as error:
                if "no such table" not in str(error):
                    raise
                self._create(table)
            return
        known = _known_tables.setdefault(self.owner, {})
        if known.get(table, 0) is None:
            return
        # Unlike to_regclass, the view has no cache that could predate the lock.
        query = ("SELECT EXISTS (SELECT 1 FROM pg_tables WHERE tablename = :name AND schemaname = ANY (current_schemas(true))), "
                 "txid_current()")
        exists, transaction = self.execute(query, name=table)[0]
        if not exists:
            self.execute(f"SELECT 1 FROM pg_advisory_xact_lock({_CREATION_LOCK})")
            if not self.execute(query, name=table)[0][0]:
                known[table] = transaction
                self._create(table)
        elif known.get(table) != transaction:  # otherwise a rollback can still remove it
            known[table] = None

    def _create(self, table: str) -> None:
        try:
            for statement in TABLES[table][self.dialect]:
                self.execute(statement)
        except Exception as error:
            raise RuntimeError(f"the table {table} does not exist and cannot be created; run the statements of "
                               f"Outbox.ddl({self.dialect!r}) in a migration: {error}") from error


@functools.lru_cache(_STATEMENTS_CACHED)
def _sqlalchemy_statement(sql: str) -> Any:
    return importlib.import_module("sqlalchemy").text(sql)


class _SqlAlchemy(Transaction):
    def __init__(self, connection: Any) -> None:
        super().__init__(connection.dialect.name, connection.engine)
        self._connection = connection

    def _execute(self, sql: str, parameters: Mapping[str, Any]) -> Sequence[Row]:
        result = self._connection.execute(_sqlalchemy_statement(sql), parameters)
        return list(result.all()) if result.returns_rows else []

    def is_atomic(self) -> bool:
        default = getattr(self._connection.dialect, "_on_connect_isolation_level", None)
        return (self._connection.get_execution_options().get("isolation_level", default) != "AUTOCOMMIT"
                and getattr(self._connection.connection.dbapi_connection, "autocommit", False) is not True)


@functools.lru_cache(_STATEMENTS_CACHED)
def _django_statement(sql: str) -> tuple[str, list[str]]:
    return _PARAMETER.sub("%s", sql.replace("%", "%%")), _PARAMETER.findall(sql)


class _Django(Transaction):
    def __init__(self, connection: Any) -> None:
        super().__init__(connection.vendor, connection)
        self._connection = connection

    def _execute(self, sql: str, parameters: Mapping[str, Any]) -> Sequence[Row]:
        text, names = _django_statement(sql)
        with self._connection.cursor() as cursor:
            cursor.execute(text, [parameters[name] for name in names])
            return list(cursor.fetchall()) if cursor.description else []

    def is_atomic(self) -> bool:
        return not self._connection.get_autocommit()


def _is_a(value: object, module: str, *names: str) -> bool:
    loaded = sys.modules.get(module)
    return loaded is not None and isinstance(value, tuple(getattr(loaded, name) for name in names))


def _django_alias(source: Any) -> str | None:
    """None stands for the default database, because that is what `with transaction.atomic() as db` assigns."""
    if "django.db" not in sys.modules:
        return None
    if source is None or isinstance(source, str):
        return source or "default"
    return str(source.alias) if hasattr(source, "in_atomic_block") else None


def is_async(db: object) -> bool:
    return _is_a(db, "sqlalchemy.ext.asyncio", "AsyncSession", "AsyncConnection", "async_scoped_session")


def transaction_of(db: Any) -> Transaction:
    """Takes a Session or Connection of SQLAlchemy, or a connection of Django or its alias."""
    if _is_a(db, "sqlalchemy.orm", "Session", "scoped_session"):
        return _SqlAlchemy(db.connection())
    if _is_a(db, "sqlalchemy", "Connection"):
        return _SqlAlchemy(db)
    if alias := _django_alias(db):
        return _Django(sys.modules["django.db"].connections[alias])
    raise TypeError(f"expected the open session or connection of SQLAlchemy or Django, not {type(db).__name__}")


async def within(db: Any, work: Callable[[Transaction], T]) -> T:
    """Does the work in the transaction of an AsyncSession or AsyncConnection, or of what transaction_of takes."""
    if not is_async(db):
        return work(transaction_of(db))
    session = db if hasattr(db, "run_sync") else db()
    result: T = await session.run_sync(lambda blocking: work(transaction_of(blocking)))
    return result


def _begin_before_savepoint(connection: Any, _name: object) -> None:
    """The module sqlite3 delays BEGIN until the first write. Releasing an earlier savepoint would commit."""
    if not connection.connection.driver_connection.in_transaction:
        connection.exec_driver_sql("BEGIN")


class Database:
    """Begins transactions. `source` is a sessionmaker or an engine of SQLAlchemy, blocking or asynchronous, or a
    connection of Django or its alias."""

    def __init__(self, source: Any) -> None:
        self._source = getattr(source, "session_factory", source)
        self._alias = _django_alias(source)
        self.is_async = _is_a(self._source, "sqlalchemy.ext.asyncio", "async_sessionmaker", "AsyncEngine")
        if _is_a(self._source, "sqlalchemy.orm", "sessionmaker"):
            self.is_async = hasattr(self._source.class_, "run_sync")
        elif not (self.is_async or self._alias or _is_a(self._source, "sqlalchemy", "Engine")):
            raise TypeError("the database must be a sessionmaker or an engine of SQLAlchemy, or django.db.connection, "
                            f"not {type(source).__name__}")
        engine = self.engine
        if engine is not None and engine.dialect.name == "sqlite":
            events = importlib.import_module("sqlalchemy.event")
            if not events.contains(engine, "savepoint", _begin_before_savepoint):
                events.listen(engine, "savepoint", _begin_before_savepoint)

    @property
    def engine(self) -> Any:
        """SQLAlchemy's blocking Engine, or None."""
        bind = None if self._alias else self._source.kw.get("bind") if hasattr(self._source, "kw") else self._source
        return None if bind is None else getattr(bind, "sync_engine", bind).engine

    @contextlib.contextmanager
    def begin(self) -> Iterator[Any]:
        """Yields a session or connection, and commits unless the block raises an exception. Not if is_async."""
        if not self._alias:
            with self._source.begin() as db:
                yield db
            return
        connection = sys.modules["django.db"].connections[self._alias]
        try:
            with importlib.import_module("django.db.transaction").atomic(self._alias):
                yield connection
        except Exception:
            if not connection.in_atomic_block:  # Django replaces a broken connection only between requests
                connection.close_if_unusable_or_obsolete()
            raise

    @contextlib.asynccontextmanager
    async def begin_async(self) -> AsyncIterator[Any]:
        """As begin, if is_async."""
        async with self._source.begin() as db:
            yield db

    def run(self, work: Callable[[Transaction], T]) -> T:
        """Does the work in a transaction of its own. Not if is_async."""
        with self.begin() as db:
            return work(transaction_of(db))

    async def run_async(self, work: Callable[[Transaction], T]) -> T:
        """As run, for any database. A blocking one is used in a thread."""
        if not self.is_async:
            return await asyncio.to_thread(self.run, work)
        async with self.begin_async() as db:
            return await within(db, work)


def _with_new_pool(engine: Any) -> Any:
    other = copy.copy(engine)
    if hasattr(engine, "_proxied"):  # the result of execution_options, whose pool is that of its original
        other._proxied = _with_new_pool(engine._proxied)
    else:
        other.pool = engine.pool.recreate()
    return other


class DedicatedDatabase(Database):
    """Its `run` and `run_async` keep a connection outside the application's pool until `close`.

    In that pool, a relay would wait behind all handlers and requests, and so lose its lease under load. With NullPool, it
    would connect for each poll. Django has a connection for each thread anyway.
    """

    def __init__(self, database: Database) -> None:
        super().__init__(database._alias or database._source)
        self._own_engine = None if self.engine is None else _with_new_pool(self.engine)
        self._idle: list[Any] = []  # a thread can still have the connection when its task has timed out

    def run(self, work: Callable[[Transaction], T]) -> T:
        if self._own_engine is None:
            return super().run(work)
        connection = db = self._idle.pop() if self._idle else self._own_engine.connect()
        try:
            if callable(self._source):  # the events of a sessionmaker can set the search path
                session = self._source()
                db = getattr(session, "sync_session", session)
                db.bind = connection
            with db.begin():
                result = work(transaction_of(db))
        except BaseException:
            connection.close()
            raise
        self._idle.append(connection)
        return result

    async def run_async(self, work: Callable[[Transaction], T]) -> T:
        if self._own_engine is None:
            return await super().run_async(work)
        return await self._call(functools.partial(self.run, work))

    def close(self) -> None:
        """With Django, the thread that has called `run` must do this."""
        if self._alias:
            sys.modules["django.db"].connections[self._alias].close()
        while self._idle:
            self._idle.pop().close()
        if self._own_engine is not None:
            self._own_engine.pool.dispose()

    async def close_async(self) -> None:
        await self._call(self.close)

    async def _call(self, blocking: Callable[[], T]) -> T:
        spawn = importlib.import_module("sqlalchemy.util").greenlet_spawn if self.is_async else asyncio.to_thread
        result: T = await spawn(blocking)
        return result
