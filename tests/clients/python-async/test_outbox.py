"""The outbox of both packages, with each database and library."""
import asyncio
import contextlib
import importlib
import inspect
import json
import os
import pathlib
import subprocess
import sys
import threading
import types
from collections.abc import Callable, Iterator
from typing import Any
from unittest import mock

import django
import django.conf
import django.db
import django.db.transaction
import fastapi
import pytest
import sqlalchemy
from fastapi.testclient import TestClient
from sqlalchemy import orm
from sqlalchemy.ext.asyncio import async_sessionmaker, create_async_engine
from support.examples import example

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "lib"))
from governed import postgres_server

from node import wait

PAGE = "docs/how-to/database.md"
PATIENCE_S = 90
ORDER = {"title": "Order", "type": "object", "required": ["id", "total"],
         "properties": {"id": {"type": "string"}, "total": {"type": "integer", "minimum": 0}}}
AVRO = {"type": "record", "name": "Order", "fields": [{"name": "id", "type": "string"}, {"name": "total", "type": "long"}]}
TOPICS: dict[str, dict[str, Any]] = {
    "orders": {"partitions": 2, "rules": [{"name": "unlucky", "expression": "value.total != 13", "message": "is unlucky"}]},
    "ids": {"partitions": 3, "once": {"header": "id", "replay": "partition"}},
    "signed": {"signing": {"required": True, "window": "1m", "headers": ["tenant"]}, "once": {"id": "signature"}},
    "table": {"key": {"required": True}, "retention": {"cleanup": "compact"}, "headers": {"required": ["tenant"]}, "limits": {"record": "1KiB"},
              "once": {"header": "id"}},
    "repeatable": {"retention": {"cleanup": "compact"}},
    "prefixed": {"value": {"format": "avro", "schema": AVRO, "framing": "confluent"}},
    "labelled": {"value": {"format": "json", "schema": ORDER, "framing": "header"}}}
# The package and the driver
KINDS = ["asyncio-postgresql+asyncpg", "asyncio-sqlite+aiosqlite", "asyncio-postgresql+psycopg2", "blocking-postgresql+psycopg",
         "blocking-sqlite", "blocking-postgresql+django", "blocking-sqlite+django"]
every_kind = pytest.mark.parametrize("s", KINDS, indirect=True)
both_packages = pytest.mark.parametrize("s", [KINDS[0], KINDS[4]], indirect=True)
with_postgresql = pytest.mark.parametrize("s", KINDS[3:4], indirect=True)


class Site:
    """The node, the packages, the databases, and an event loop in another thread."""

    def __init__(self, node: Any, postgres: Any, directory: pathlib.Path) -> None:
        self.node, self.postgres, self.directory = node, postgres, directory
        self.places = {"postgresql": f"shop@127.0.0.1:{postgres.port}/shop", "sqlite": f"/{directory}/shop.db"}
        self.engines = {"postgresql": sqlalchemy.create_engine(f"postgresql+psycopg://{self.places['postgresql']}", pool_pre_ping=True),
                        "sqlite": sqlalchemy.create_engine(f"sqlite://{self.places['sqlite']}")}
        self.loop = asyncio.new_event_loop()
        threading.Thread(target=self.loop.run_forever, daemon=True).start()

    def writ(self, line: str) -> str:
        env = os.environ | {"WRIT_SERVER": self.node["admin"], "WRIT_TOKEN": self.node["token"]}
        return subprocess.check_output(["bash", "-c", f"writ {line}"], cwd=self.directory, env=env, text=True, timeout=PATIENCE_S)

    def apply(self, *documents: dict[str, Any]) -> None:
        (self.directory / "all.yaml").write_text("\n---\n".join(map(json.dumps, documents)))
        self.writ("apply -f all.yaml")

    def call(self, result: Any) -> Any:
        return asyncio.run_coroutine_threadsafe(result, self.loop).result(PATIENCE_S) if inspect.iscoroutine(result) else result


def topic_document(name: str, **fields: Any) -> dict[str, Any]:
    return {"kind": "Topic", "name": f"shop.{name}", "team": "shop", "type": "Order", "partitions": 1,
            "value": {"format": "json", "schema": ORDER}} | fields


@pytest.fixture(scope="module")
def site(writ: Any, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Site]:
    with postgres_server("shop") as postgres:
        site = Site(writ, postgres, tmp_path_factory.mktemp("outbox"))
        site.apply({"kind": "Team", "name": "shop"}, *(topic_document(name, **fields) for name, fields in TOPICS.items()),
                   {"kind": "Producer", "name": "shop", "team": "shop", "topics": ["shop.*"], "principals": ["anonymous"]})
        for line in ("key new --kid shop/k1 --out shop.key", "key add shop k1 --public shop.key",
                     "generate python out_asyncio --asyncio --team shop", "generate python out_blocking --team shop"):
            site.writ(line)
        (site.directory / "client.json").write_text(json.dumps(dict(writ)))
        sys.path += [str(site.directory / name) for name in ("out_asyncio", "out_blocking")]
        server = {"ENGINE": "django.db.backends.postgresql", "NAME": "shop", "USER": "shop", "HOST": "127.0.0.1", "PORT": postgres.port}
        django.conf.settings.configure(WRIT=writ.config(), DATABASES={
            "default": server, "postgresql": server, "sqlite": {"ENGINE": "django.db.backends.sqlite3", "NAME": site.directory / "shop.db"}})
        django.setup()
        yield site


class Transaction:
    """The same blocking interface for all libraries."""

    def __init__(self, service: "Service", db: Any) -> None:
        self.service, self.db = service, db

    def send(self, topic: str, key: str | None, total: int | None, **options: Any) -> None:
        s = self.service
        module = s.module(f"shop_{topic}")
        value = None if total is None else module.Order(id="o", total=total)
        s.site.call(s.outbox.send(self.db, *((value, module.TOPIC) if s.is_asyncio else (module.TOPIC, value)), key=key, **options))

    def savepoint(self) -> Any:
        s = self.service
        return s.entered(django.db.transaction.atomic(s.dialect) if s.is_django else self.db.begin_nested())


class Service:
    def __init__(self, site: Site, kind: str) -> None:
        package, self.driver = kind.split("-")
        self.site, self.dialect = site, self.driver.split("+")[0]
        self.is_asyncio, self.is_django = package == "asyncio", "django" in kind
        self.package = importlib.import_module(f"out_{package}")
        self.invalid = self.package.Rejected if self.is_asyncio else self.package.Invalid
        self.url = f"{self.driver}://{site.places[self.dialect]}"
        if self.is_django:
            self.database: Any = django.db.connections[self.dialect]
        elif "asyncpg" in kind or "aiosqlite" in kind:
            self.database = async_sessionmaker(create_async_engine(self.url))
        else:
            self.database = orm.sessionmaker(sqlalchemy.create_engine(self.url))
        self.outbox = self.new_outbox()

    def new_outbox(self, config: Any = None, **options: Any) -> Any:
        return self.package.Outbox(config or self.site.node.config(), self.database, **options)

    def module(self, name: str) -> Any:
        return importlib.import_module(f"{self.package.__name__}.{name}")

    @contextlib.contextmanager
    def entered(self, manager: Any) -> Iterator[Any]:
        if not hasattr(manager, "__aenter__"):
            with manager as value:
                yield value
            return
        value = self.site.call(manager.__aenter__())
        try:
            yield value
        finally:
            self.site.call(manager.__aexit__(*sys.exc_info()))

    @contextlib.contextmanager
    def begin(self) -> Iterator[Transaction]:
        with self.entered(django.db.transaction.atomic(self.dialect) if self.is_django else self.database.begin()) as db:
            yield Transaction(self, self.database if self.is_django else db)

    def send(self, topic: str, key: str | None, *totals: int | None, **options: Any) -> None:
        with self.begin() as transaction:
            for total in totals:
                transaction.send(topic, key, total, **options)

    def relay(self, **options: Any) -> None:
        with self.entered(self.new_outbox(**options)):
            self.site.node.wait_for_outbox(self.outbox, timeout=PATIENCE_S)

    def sql(self, statement: str) -> list[Any]:
        with self.site.engines[self.dialect].begin() as db:
            result = db.execute(sqlalchemy.text(statement))
            return list(result) if result.returns_rows else []

    def totals(self, topic: str, key: str | None = None) -> list[int | None]:
        return [record["value"] and record["value"]["total"] for record in self.site.node.records(f"shop.{topic}")
                if key is None or record["key"] == key]

    def rejected(self, count: int) -> list[Any]:
        until(lambda: self.sql("SELECT count(*) FROM writ_outbox WHERE verdict IS NOT NULL AND held")[0][0] == count)
        return list(self.site.call(self.outbox.rejected()))


def until(condition: Callable[[], object]) -> None:
    wait(condition, PATIENCE_S)


@pytest.fixture
def s(site: Site, request: pytest.FixtureRequest) -> Iterator[Service]:
    """Each test begins without records and without tables."""
    service = Service(site, request.param)
    site.node.reset()
    for table in "writ_outbox", "writ_outbox_lease", "writ_inbox", "orders":
        service.sql(f"DROP TABLE IF EXISTS {table}")
    service.module("_database")._known_tables.clear()
    yield service
    site.call(service.database.close() if service.is_django else service.database.kw["bind"].dispose())


@every_kind
def test_a_record_is_sent_if_and_only_if_its_transaction_commits(s: Service) -> None:
    with pytest.raises(ZeroDivisionError), s.begin() as transaction:  # also rolls back the creation of the table
        with transaction.savepoint():
            transaction.send("orders", "a", 1)
        transaction.send("orders", "a", 2)
        raise ZeroDivisionError
    with s.begin() as transaction:
        transaction.send("orders", "a", 3)
        with pytest.raises(ZeroDivisionError), transaction.savepoint():
            transaction.send("orders", "a", 4)
            raise ZeroDivisionError
        transaction.send("orders", "a", 5)
    with pytest.raises(s.invalid, match="payload.invalid at /total: must be >= 0"):
        s.send("orders", "a", 6, -1)
    s.relay()
    assert s.totals("orders") == [3, 5]


@every_kind
def test_a_rejected_record_holds_back_only_its_key(s: Service) -> None:
    for key in "abc":
        s.send("orders", key, 1, 2 if key == "c" else 13, 3)
    s.send("orders", None, 13, 4)
    with mock.patch.object(s.module("_relay"), "_REJECTED_PAUSES", (600, 600)), s.entered(s.outbox):
        a, b, keyless = s.rejected(3)
        assert (a.topic, a.key, json.loads(a.value)["total"]) == ("shop.orders", b"a", 13)
        assert "rule.failed at /total" in a.verdict
        s.send("orders", "a", 5)
        s.send("orders", "c", 5)
        until(lambda: len(s.totals("orders")) == 7)
        assert [s.totals("orders", key) for key in "abc"] == [[1], [1], [1, 2, 3, 5]]
        with pytest.raises(TimeoutError, match=f"6 records; {a.id} for shop.orders is rejected"):
            s.site.node.wait_for_outbox(s.outbox, timeout=0.05)
        s.send("orders", "a", 2, replaces=a.id)
        s.site.call(s.outbox.discard(b.id))
        with pytest.raises(LookupError):
            s.site.call(s.outbox.discard(b.id))
        s.sql(f"DELETE FROM writ_outbox WHERE id = '{keyless.id}'")
        s.site.node.wait_for_outbox(s.outbox)
    assert [s.totals("orders", key) for key in "ab"] == [[1, 2, 3, 5], [1, 3]]


@both_packages
def test_a_record_is_sent_when_the_cause_of_its_rejection_is_gone(s: Service) -> None:
    s.send("signed", "a", 1, 2, headers={"tenant": "t"})
    with mock.patch.object(s.module("_relay"), "_REJECTED_PAUSES", (0.1, 0.1)), s.entered(s.outbox):  # without a key
        until(lambda: s.site.call(s.outbox.rejected()))
    s.relay(key_file=str(s.site.directory / "shop.key"))
    assert s.totals("signed") == [1, 2]


@both_packages
def test_repeats_have_the_same_identity(s: Service) -> None:
    s.send("ids", None, *range(8))
    s.send("ids", "a", 8, 8, once_id="mine")
    s.send("ids", "a", 9, 9, headers={"id": "given"})
    with mock.patch("time.time", return_value=1e9):  # a signature of this time would have expired
        s.send("signed", None, 1, 2, headers={"tenant": "t"})
    s.send("orders", "a", 1, headers={"writ-outbox-id": "copied"})
    with pytest.raises(ValueError, match="once_id needs"):
        s.send("orders", "a", 1, once_id="mine")
    columns = "id, topic, key, value, headers, route, lane, created_at"
    s.sql(f"INSERT INTO writ_outbox ({columns}) SELECT {columns} FROM writ_outbox ORDER BY position")
    s.relay(key_file=str(s.site.directory / "shop.key"))
    assert (sorted(map(str, s.totals("ids"))), s.totals("signed")) == (list("0123456789"), [1, 2])
    first, second = (record["headers"][0] for record in s.site.node.records("shop.orders"))
    assert first == second and "writ-outbox-id" in str(first) and "copied" not in str(first)


@both_packages
def test_a_different_record_with_a_known_id_stays_with_its_verdict(s: Service) -> None:
    s.send("ids", "a", 1, once_id="known")
    s.relay()
    s.send("ids", "a", 2, once_id="known")
    with s.entered(s.outbox):
        record, = s.rejected(1)
        assert "once.id-reused" in record.verdict
        s.send("ids", "a", 2, replaces=record.id)
    assert s.totals("ids") == [1, 2]


@both_packages
def test_tombstones_framings_and_the_rules_for_a_record(s: Service) -> None:
    tenant = {"tenant": "t"}
    for code, topic, key, total, headers in (("tombstone.forbidden", "orders", "a", None, tenant), ("header.missing", "table", "a", 1, {}),
                                             ("key.required", "table", None, 1, tenant), ("record.too-large", "table", "a" * 2000, 1, tenant)):
        with pytest.raises(s.invalid, match=code):
            s.send(topic, key, total, headers=headers)
    with pytest.raises(ValueError, match="could replace a newer one"):
        s.send("repeatable", "a", 1)
    s.send("table", "a", 1, None, headers=tenant)
    s.send("prefixed", "a", 2)
    s.send("labelled", "a", 3)
    s.relay()
    assert [s.totals(topic) for topic in ("table", "prefixed", "labelled")] == [[1, None], [2], [3]]


@with_postgresql
def test_the_order_is_that_of_the_commits_and_a_late_commit_is_sent(s: Service) -> None:
    s.send("orders", "a", 0)
    with s.begin() as last:
        last.send("orders", "a", 3)
        with s.begin() as second:
            second.send("orders", "a", 2)
            s.send("orders", "a", 1)
        s.relay()
    s.relay()
    assert s.totals("orders") == [0, 1, 2, 3]


@with_postgresql
def test_serializable_transactions_do_not_conflict_in_the_outbox(s: Service, caplog: pytest.LogCaptureFixture) -> None:
    s.send("orders", "a", 0)
    s.sql("ANALYZE writ_outbox")
    s.database.configure(bind=s.database.kw["bind"].execution_options(isolation_level="SERIALIZABLE"))
    s.outbox = s.new_outbox()
    with s.begin() as first, s.begin() as second, s.begin() as third:
        for total, transaction in enumerate((third, second, first), 1):
            transaction.send("orders", "a", total)
    with s.entered(s.outbox):
        for total in range(4, 8):
            s.site.node.wait_for_outbox(s.outbox)
            s.send("orders", "a", total)
    assert s.totals("orders") == list(range(8)) and "cannot use the database" not in caplog.text


@both_packages
@pytest.mark.parametrize("pool", [{"pool_size": 1, "max_overflow": 0}, {"poolclass": sqlalchemy.NullPool}])
def test_a_relay_keeps_one_connection_outside_the_pool(s: Service, pool: dict[str, Any]) -> None:
    s.send("orders", "a", 1)
    engine = (create_async_engine if s.is_asyncio else sqlalchemy.create_engine)(s.url, **pool)
    blocking = getattr(engine, "sync_engine", engine)
    events, original = [], blocking.pool
    for name in "connect", "close":
        sqlalchemy.event.listen(blocking, name, lambda *_, name=name: events.append(name))
    outbox = s.package.Outbox(s.site.node.config(), engine.execution_options(logging_token="shop"))
    with s.entered(engine.connect()):  # as a busy handler does
        with s.entered(outbox):
            s.site.node.wait_for_outbox(s.outbox)
        assert events == ["connect", "connect", "close"] and blocking.pool is original
    s.site.call(engine.dispose())
    assert s.totals("orders") == [1]


@with_postgresql
def test_a_service_that_may_not_create_tables_needs_the_migration(s: Service) -> None:
    s.sql("CREATE ROLE limited LOGIN")
    s.database.configure(bind=sqlalchemy.create_engine(s.url.replace("shop@", "limited@")))
    with pytest.raises(RuntimeError, match=r"Outbox.ddl\('postgresql'\) in a migration"):
        s.send("orders", "a", 1)
    for _ in range(2):
        exec(example(PAGE, "outbox-migration"), {"Outbox": s.package.Outbox, "op": types.SimpleNamespace(execute=s.sql)})  # noqa: S102
    s.sql("GRANT SELECT, INSERT, UPDATE, DELETE ON writ_outbox, writ_outbox_lease TO limited")
    s.send("orders", "a", 2)
    s.relay()
    assert s.totals("orders") == [2]


@both_packages
def test_a_missing_relay_is_reported_and_the_table_is_bounded(s: Service, caplog: pytest.LogCaptureFixture) -> None:
    with mock.patch.multiple(s.module("_outbox_table"), ROWS_MAX=3, CHECK_SECONDS=0):
        s.send("orders", "a", 1, 2, 3)
        assert "no relay is running" in caplog.text
        with pytest.raises(TimeoutError, match="3 records; no relay is running"):
            s.site.node.wait_for_outbox(s.outbox, timeout=0)
        with pytest.raises(RuntimeError, match="the outbox is full"):
            s.send("orders", "a", 4)
        with s.entered(s.outbox):  # its end waits for the committed records
            pass
        assert s.totals("orders") == [1, 2, 3]
        s.send("orders", "a", 5)


@pytest.mark.parametrize("s", [KINDS[3], KINDS[4], KINDS[6]], indirect=True)
def test_a_connection_without_a_transaction_is_refused(s: Service) -> None:
    with (contextlib.nullcontext(s.database) if s.is_django else sqlalchemy.create_engine(s.url, isolation_level="AUTOCOMMIT").connect()) as db, \
            pytest.raises(RuntimeError, match="needs a transaction"):
        Transaction(s, db).send("orders", "a", 1)
    with pytest.raises(ValueError, match="use a file"):
        s.package.Outbox("127.0.0.1:1", sqlalchemy.create_engine("sqlite://", poolclass=sqlalchemy.StaticPool)).start()


@contextlib.contextmanager
def as_contracts(s: Service) -> Iterator[None]:
    s.module("shop_orders")
    s.sql("CREATE TABLE orders (id text PRIMARY KEY)")
    sys.modules["contracts"] = s.package
    with contextlib.chdir(s.site.directory):
        yield


@pytest.mark.parametrize("s", KINDS[:1], indirect=True)
def test_the_examples_for_asyncio(s: Service) -> None:
    class Base(orm.DeclarativeBase):
        pass

    class OrderRow(Base):
        __tablename__ = "orders"
        id: orm.Mapped[str] = orm.mapped_column(primary_key=True)

    trace = f"00-{'1' * 32}-{'2' * 16}-01"
    scope: dict[str, Any] = {"Session": s.database, "FastAPI": fastapi.FastAPI, "OrderRow": OrderRow,
                             "corrected": lambda record: record.key == b"a" and s.module("shop_orders").Order(id="a", total=14)}
    with as_contracts(s):
        exec(example(PAGE, "outbox-send"), scope)  # noqa: S102
        exec("async def repair():\n" + "".join(f" {line}\n" for line in example(PAGE, "outbox-repair").splitlines()), scope)  # noqa: S102
        scope["app"].add_middleware(s.package.TraceMiddleware)
        with mock.patch.object(s.module("_relay"), "_REJECTED_PAUSES", (600, 600)), TestClient(scope["app"]) as client:
            for key, total in ("a", 13), ("b", 13), ("c", 1):
                assert client.post("/orders", json={"id": key, "total": total}, headers={"traceparent": trace}).is_success
            until(lambda: len(s.sql("SELECT 1 FROM writ_outbox WHERE verdict IS NOT NULL")) == 2)
            assert client.portal
            client.portal.call(scope["repair"])
            s.site.node.wait_for_outbox(scope["outbox"])
            client.portal.call(s.database.kw["bind"].dispose)
    assert [s.totals("orders", key) for key in "abc"] == [[14], [], [1]]
    assert [trace in str(record["headers"]) for record in s.site.node.records("shop.orders") if record["key"] == "c"] == [True]


@pytest.mark.parametrize("s", KINDS[5:6], indirect=True)
def test_the_example_for_django(s: Service) -> None:
    models = importlib.import_module("django.db.models")
    row = type("OrderRow", (models.Model,), {"__module__": __name__, "id": models.TextField(primary_key=True),
                                             "Meta": type("Meta", (), {"app_label": "shop", "db_table": "orders"})})
    scope: dict[str, Any] = {"settings": django.conf.settings, "OrderRow": row}
    with as_contracts(s):
        exec(example(PAGE, "outbox-django"), scope)  # noqa: S102
    scope["place"](s.module("shop_orders").Order(id="a", total=1))
    s.relay()
    assert (s.totals("orders"), s.sql("SELECT id FROM orders")) == ([1], [("a",)])
