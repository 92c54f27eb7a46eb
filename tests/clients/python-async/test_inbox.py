"""The inbox of both packages with each database and library, and the dead letters and concurrency of the asyncio one."""
import asyncio
import collections
import contextlib
import importlib
import itertools
import json
import os
import pathlib
import subprocess
import sys
import threading
import time
from collections.abc import Callable, Iterator
from typing import Any
from unittest import mock

import confluent_kafka
import django.conf
import django.db
import pytest
import sqlalchemy
from sqlalchemy.ext.asyncio import async_sessionmaker, create_async_engine
from sqlalchemy.orm import sessionmaker

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "lib"))
from governed import postgres_server

from node import wait

ORDER = {"title": "Order", "type": "object", "required": ["name"], "properties": {"name": {"type": "string"}}}
RETRY = {"retry": ["100ms"]}
TOPICS: dict[str, dict[str, Any]] = {
    "plain": {}, "retried": RETRY, "spread": RETRY | {"partitions": 2},
    "ids": {"mode": "shadow", "once": {"header": "id"}}, "events": {"mode": "shadow", "once": {"id": "cloudevent"}},
    "table": {"retention": {"cleanup": "compact"}}}
# The package, the library and the database
KINDS = ["asyncio-async-postgresql", "asyncio-async-sqlite", "asyncio-thread-postgresql", "blocking-sqlalchemy-postgresql",
         "blocking-sqlalchemy-sqlite", "blocking-django-postgresql", "blocking-django-sqlite"]
every_kind = pytest.mark.parametrize("s", KINDS, indirect=True)
both_packages = pytest.mark.parametrize("s", [KINDS[0], KINDS[-1]], indirect=True)
with_asyncio = pytest.mark.parametrize("s", KINDS[:1], indirect=True)
PATIENCE_S = 90
_numbers = itertools.count()


class Site:
    """The node, the packages and the databases."""

    def __init__(self, node: Any, postgres: Any, directory: pathlib.Path) -> None:
        self.node, self.postgres, self.directory = node, postgres, directory
        self.places = {"postgresql": f"shop@127.0.0.1:{postgres.port}/shop", "sqlite": f"/{directory}/shop.db"}
        self.engines = {"postgresql": sqlalchemy.create_engine(f"postgresql+psycopg://{self.places['postgresql']}", pool_pre_ping=True),
                        "sqlite": sqlalchemy.create_engine(f"sqlite://{self.places['sqlite']}")}
        self.client = confluent_kafka.Producer(dict(node.config(), log_level=0))

    def writ(self, line: str) -> str:
        env = os.environ | {"WRIT_SERVER": self.node["admin"], "WRIT_TOKEN": self.node["token"]}
        return subprocess.check_output(["bash", "-c", f"writ {line}"], cwd=self.directory, env=env, text=True, timeout=PATIENCE_S)


@pytest.fixture(scope="module")
def site(writ: Any, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Site]:
    with postgres_server("shop") as postgres:
        site = Site(writ, postgres, tmp_path_factory.mktemp("inbox"))
        documents = [{"kind": "Team", "name": "in"}, {"kind": "Producer", "name": "in", "team": "in", "topics": ["in.*"], "principals": ["anonymous"]},
                     *({"kind": "Topic", "name": f"in.{name}", "team": "in", "partitions": 1, "value": {"format": "json", "schema": ORDER}} | fields
                       for name, fields in TOPICS.items())]
        (site.directory / "all.yaml").write_text("\n---\n".join(map(json.dumps, documents)))
        for line in "apply -f all.yaml", "generate python in_asyncio --asyncio --team in", "generate python in_blocking --team in":
            site.writ(line)
        sys.path += [str(site.directory / name) for name in ("in_asyncio", "in_blocking")]
        databases = {"postgresql": {"ENGINE": "django.db.backends.postgresql", "NAME": "shop", "USER": "shop", "HOST": "127.0.0.1", "PORT": postgres.port},
                     "sqlite": {"ENGINE": "django.db.backends.sqlite3", "NAME": site.directory / "shop.db"}}
        django.conf.settings.configure(DATABASES={"default": {}} | databases)
        for engine in site.engines.values():
            with engine.begin() as db:
                db.execute(sqlalchemy.text("CREATE TABLE effects (service text, name text)"))
        yield site


def execute(db: Any, statement: str) -> None:
    if hasattr(db, "cursor"):
        db.cursor().execute(statement)
    else:
        db.execute(sqlalchemy.text(statement))


class Service:
    """Its handler inserts the event's name into the table `effects`, and then calls `after` with a blocking session."""

    def __init__(self, site: Site, kind: str) -> None:
        self.site = site
        package, self.library, self.dialect = kind.split("-")
        self.package = importlib.import_module(f"in_{package}")
        self.name = self.group = f"g{next(_numbers)}"
        self.after: Callable[[Any, Any], object] = lambda *_: None
        self.consumer: Any = None
        self.loop: Any = None

    def topic(self, name: str) -> Any:
        return importlib.import_module(f"{self.package.__name__}.in_{name}").TOPIC

    def send(self, topic: str, name: str | None, key: str | None = None, headers: dict[str, str] | None = None) -> None:
        self.site.client.produce(f"in.{topic}", name and json.dumps({"name": name}), key, headers=headers)
        assert self.site.client.flush(PATIENCE_S) == 0

    def sql(self, statement: str) -> list[Any]:
        with self.site.engines[self.dialect].begin() as db:
            result = db.execute(sqlalchemy.text(statement))
            return list(result.scalars()) if result.returns_rows else []

    def effects(self) -> list[str]:
        return sorted(self.sql(f"SELECT name FROM effects WHERE service = '{self.name}'"))

    def dead(self, topic: str) -> list[Any]:
        return list(self.site.node.records(f"in.{topic}.dead.{self.group}"))

    def work(self, db: Any, event: Any) -> None:
        execute(db, f"INSERT INTO effects VALUES ('{self.name}', '{event.name if event else 'deleted'}')")
        self.after(event, db)

    def database(self) -> Any:
        if self.library == "async":
            driver = {"postgresql": "asyncpg", "sqlite": "aiosqlite"}[self.dialect]
            return async_sessionmaker(create_async_engine(f"{self.dialect}+{driver}://{self.site.places[self.dialect]}", poolclass=sqlalchemy.NullPool))
        return self.dialect if self.library == "django" else sessionmaker(self.site.engines[self.dialect])

    def serve(self, topic: str, created: threading.Event, errors: list[Exception], options: dict[str, Any]) -> None:
        def handle(event: Any, db: Any) -> None:
            self.work(db, event)

        async def handle_async(event: Any, db: Any, record: Any) -> None:
            assert record.topic == f"in.{topic}"
            await db.run_sync(self.work, event)

        async def run() -> None:
            self.loop = asyncio.get_running_loop()
            running = asyncio.create_task(self.consumer.run())
            await asyncio.sleep(0)
            created.set()
            await running

        is_blocking = self.package.__name__ == "in_blocking"
        try:
            self.consumer = self.package.Consumer(self.site.node.config(), group=self.group, **options)
            self.consumer.on(self.topic(topic), database=self.database())(handle_async if self.library == "async" else handle)
            if is_blocking:
                with self.consumer:
                    created.set()
                    self.consumer.run()
            else:
                asyncio.run(run())
        except Exception as error:  # noqa: BLE001 (the test's thread raises it)
            errors.append(error)
            created.set()

    @contextlib.contextmanager
    def running(self, topic: str, **options: Any) -> Iterator[None]:
        """The block ends when the group has handled everything."""
        created = threading.Event()
        errors: list[Exception] = []
        thread = threading.Thread(target=self.serve, args=(topic, created, errors, options))
        thread.start()
        assert created.wait(PATIENCE_S) and self.consumer, errors

        def is_done() -> bool:
            with contextlib.suppress(TimeoutError):
                self.site.node.wait_for(self.group, timeout=0.2)
                return True
            return bool(errors)
        try:
            yield
            wait(is_done, PATIENCE_S)
        finally:
            self.consumer.stop()
            thread.join()
        if errors:
            raise errors[0]

    def run(self, topic: str) -> list[str]:
        with self.running(topic):
            pass
        return self.effects()

    def rewind(self) -> None:
        self.site.writ(f"group reset {self.group} --to earliest --execute")

    def rename(self) -> None:
        self.site.writ(f"group rename {self.group} {self.group}x")
        self.group += "x"

    def prune(self, topic: str, days_later: int = 0) -> int:
        """Returns the number of rows that remain."""
        self.sql(f"UPDATE writ_inbox SET expires_at = expires_at - {days_later * 86400} WHERE consumer = '{self.group}'")
        asyncio.run_coroutine_threadsafe(self.consumer._upkeep[f"in.{topic}"].prune(), self.loop).result(PATIENCE_S)
        return len(self.sql(f"SELECT id FROM writ_inbox WHERE consumer = '{self.group}'"))


@pytest.fixture
def s(site: Site, request: pytest.FixtureRequest) -> Service:
    site.node.reset()
    return Service(site, request.param)


def fail(*_: object) -> None:
    raise ValueError("a bad release")


@every_kind
def test_an_event_takes_effect_once_through_replays_and_renames(s: Service) -> None:
    for name, identifier in ("a", "1"), ("a", "1"), ("a", "2"), ("derived", "2"):
        s.send("plain", name, headers={"writ-outbox-id": identifier})
    for _ in range(2):
        s.send("plain", "equal")
    once = ["a", "a", "derived", "equal", "equal"]
    assert s.run("plain") == once
    first_name = s.group
    for change in s.rewind, s.rename, s.rename, s.rewind:
        change()
    assert s.run("plain") == once

    other = Service(s.site, KINDS[0].replace("postgresql", s.dialect))
    other.group = first_name
    assert other.run("plain") == once, "another consumer with the former name"

    start = s.site.node.records("in.plain")[-2]["offset"]
    s.sql(f"DELETE FROM writ_inbox WHERE consumer = '{s.group}' AND topic = 'in.plain' AND source_offset >= {start}")
    s.rewind()
    assert s.run("plain") == [*once, "equal", "equal"], "a deliberate replay"


@every_kind
def test_a_handler_that_fails_or_ends_its_transaction_leaves_nothing(s: Service) -> None:
    def commit_and_fail(_: object, db: Any) -> None:
        db.commit()
        fail()

    def hide_an_error(_: object, db: Any) -> None:
        with contextlib.suppress(Exception):
            execute(db, "SELECT * FROM missing")

    def roll_back(_: object, db: Any) -> None:
        if s.library == "django":
            db.set_rollback(True)
        else:
            db.close()

    s.send("retried", "a")
    for mistake in [fail, commit_and_fail, roll_back] + [hide_an_error] * (s.dialect == "postgresql"):
        s.after = mistake
        if s.package.__name__ == "in_blocking":
            with pytest.raises(Exception, match="bad release|transaction|atomic"):
                s.run("retried")
        else:
            s.run("retried")
            assert len(s.dead("retried")) == 1
            s.site.writ(f"redrive in.retried --group {s.group}")
        assert s.effects() == []
    s.after = lambda _, db: s.library == "django" or db.commit()
    assert s.run("retried") == ["a"]


@both_packages
@pytest.mark.parametrize(("topic", "header"), [("ids", "id"), ("events", "ce_id")])
def test_the_id_of_once_counts(s: Service, topic: str, header: str) -> None:
    """In the mode shadow, the topic stores duplicates, as it does after its window."""
    for number, (name, identifier) in enumerate([("a", "1"), ("b", "1"), ("a", "2")]):
        s.send(topic, name, headers={header: identifier, "ce_source": "s", "writ-outbox-id": f"o{number}"})
    assert s.run(topic) == ["a", "a"]


@both_packages
def test_another_record_at_a_used_offset_is_new(s: Service) -> None:
    for name in "ab":
        s.site.node.reset()
        s.site.writ("delete topic in.plain --now --accept deletes-data")
        s.site.writ("apply -f all.yaml")
        s.site.client = confluent_kafka.Producer(dict(s.site.node.config()))
        s.send("plain", name)
        s.run("plain")
    assert s.effects() == ["a", "b"] and s.sql(f"SELECT source_offset FROM writ_inbox WHERE consumer = '{s.group}'") == [0, 0]


@with_asyncio
def test_a_correction_takes_effect_unless_its_original_has(s: Service) -> None:
    for name in "ab":
        s.send("retried", name)
    s.after = fail
    assert s.run("retried") == []
    s.after = lambda *_: None
    s.site.writ(f"group reset {s.group} --topic in.retried --shift -1 --execute")  # as after a crash before the commit
    assert s.run("retried") == ["b"]
    s.rename()
    s.site.writ(f"""redrive in.retried --group {s.group} --set '/name=value.name + " corrected"'""")
    assert s.run("retried") == ["a corrected", "b"]
    s.rewind()
    assert s.run("retried") == ["a corrected", "b"]


@pytest.mark.parametrize("s", [kind for kind in KINDS if "postgresql" in kind], indirect=True)
@pytest.mark.parametrize("in_handler", [False, True])
def test_records_wait_while_the_database_is_down(s: Service, in_handler: bool, caplog: pytest.LogCaptureFixture) -> None:
    def crash(*_: object) -> None:
        s.after = lambda *_: None
        s.site.postgres.crash()

    with s.running("retried"):
        s.send("retried", "a")
        wait(s.effects, PATIENCE_S)
        if in_handler:
            s.after = crash
        else:
            crash()
        try:
            s.send("retried", "b")
            wait(lambda: sum("in.retried/0/" in line for line in caplog.messages) >= 2, PATIENCE_S)
        finally:
            s.site.postgres.start()
    assert s.effects() == ["a", "b"] and s.site.node.records(f"in.retried.retry-1.{s.group}") == []


@pytest.mark.parametrize("s", KINDS[:2], indirect=True)
def test_a_row_lasts_as_long_as_its_record_can_return(s: Service) -> None:
    s.after = fail
    s.send("retried", "dead")
    s.run("retried")
    s.after = lambda *_: None
    s.rewind()
    for name in "gone", "stays":
        s.send("retried", name)
    with s.running("retried"):
        wait(lambda: len(s.effects()) == 3, PATIENCE_S)
        assert [s.prune("retried"), s.prune("retried", days_later=1000)] == [3, 3]
        end = s.site.node.records("in.retried")[-1]["offset"]
        s.site.writ(f"topic cut in.retried --partition 0 --before {end} --accept loses-records")
        assert [s.prune("retried"), s.prune("retried", days_later=29), s.prune("retried", days_later=2)] == [3, 3, 2]
        s.site.writ(f"redrive in.retried --group {s.group}")
        s.site.node.wait_for(s.group, timeout=PATIENCE_S)
        assert [s.prune("retried"), s.prune("retried", days_later=31)] == [2, 1]
    assert s.effects() == ["dead", "gone", "stays"]


@both_packages
def test_rows_of_replaced_records_are_pruned(s: Service) -> None:
    for key, name in ("k", "old"), ("k", "new"), ("d", "old"), ("d", None), ("o", "only"):
        s.send("table", name, key)
    own = f"consumer = '{s.group}'"
    with contextlib.ExitStack() as stack:
        for module, name in itertools.product(("in_asyncio._inbox_upkeep", "in_blocking._dispatch"), ("FIRST", "INTERVAL")):
            stack.enter_context(mock.patch(f"{module}.PRUNE_{name}_SECONDS", 0.2))
        stack.enter_context(s.running("table"))
        wait(lambda: len(s.effects()) == 5, PATIENCE_S)
        wait(lambda: len(s.sql(f"SELECT id FROM writ_inbox WHERE {own} AND expires_at > 0")) == 3, PATIENCE_S)
        s.sql(f"UPDATE writ_inbox SET expires_at = expires_at - 31 * 86400 WHERE {own}")
        wait(lambda: len(s.sql(f"SELECT id FROM writ_inbox WHERE {own}")) == 2, PATIENCE_S)
    first, second = s.sql(f"SELECT source_offset FROM writ_inbox WHERE {own} ORDER BY 1")
    assert second - first == 3


@with_asyncio
@pytest.mark.parametrize("topic", ["retried", "plain"])
def test_dead_letter_skips_the_retries_and_can_be_redriven(s: Service, topic: str) -> None:
    calls = []

    def give_up(event: Any, _: object) -> None:
        calls.append(event.name)
        if calls == ["a"]:
            raise s.package.DeadLetter("no such customer")
    s.after = give_up
    for name in "ab":
        s.send(topic, name)
    with mock.patch("in_asyncio._consumer.LOOKUP_INTERVAL_SECONDS", 0.2), s.running(topic):
        wait(lambda: s.effects() == ["b"], PATIENCE_S)
        (letter,) = s.dead(topic)
        assert "no such customer" in json.dumps(letter) and calls == ["a", "b"]
        s.site.writ(f"redrive in.{topic} --group {s.group}")
        wait(lambda: s.effects() == ["a", "b"], PATIENCE_S)


@both_packages
def test_mistakes_in_the_declaration(s: Service) -> None:
    def without_db(event: Any) -> None: ...
    def swapped(event: Any, record: "Record", db: Any) -> None: ...  # type: ignore[name-defined]  # noqa: F821
    def blocking(event: Any, db: Any) -> None: ...
    async def asynchronous(event: Any, db: Any) -> None: ...

    consumer = s.package.Consumer(s.site.node.config(), group=s.group)
    for handler in without_db, swapped, blocking if s.library == "async" else asynchronous:
        with pytest.raises(TypeError):
            consumer.on(s.topic("plain"), database=s.database())(handler)


@with_asyncio
@pytest.mark.parametrize("in_thread", [False, True])
def test_concurrency_through_rebalances_and_retries(s: Service, in_thread: bool) -> None:
    """No handler returns before 60 have run at once. Without an inbox, a repeated record would show."""
    count, seen, running, has_overlapped = 1200, collections.defaultdict(list), set(), threading.Event()
    for number in range(count):
        s.site.client.produce("in.spread", json.dumps({"name": str(number)}), f"k{number % 150}")
    assert s.site.client.flush(PATIENCE_S) == 0

    def handle(event: Any, record: Any) -> None:
        running.add(event.name)
        if len(running) >= 60:
            has_overlapped.set()
        if in_thread:
            has_overlapped.wait(PATIENCE_S)
            time.sleep(0.05)
        seen[record.source, record.key].append(int(event.name))
        if int(event.name) % 97 == 0 and not record.attempts:
            fail()

    async def handle_async(event: Any, record: Any) -> None:
        running.add(event.name)
        while len(running) < 60:
            await asyncio.sleep(0.01)
        await asyncio.sleep(0.05)
        handle(event, record)

    def member() -> Any:
        consumer = s.package.Consumer(s.site.node.config(), group=s.group, concurrency=50, heartbeat_interval_ms=50)
        consumer.on(s.topic("spread"))(handle if in_thread else handle_async)
        return consumer

    async def until(handled: int) -> None:
        while sum(map(len, seen.values())) < handled:
            await asyncio.sleep(0.01)

    async def main() -> None:
        async with member():
            await until(100)
            async with member():
                await until(count // 2)
        async with member():
            await until(count + len(range(0, count, 97)))

    asyncio.run(asyncio.wait_for(main(), PATIENCE_S))
    for key in range(150):
        assert seen["in.spread", b"k%d" % key] == list(range(key, count, 150))
    retried = [number for (source, _), numbers in seen.items() if source != "in.spread" for number in numbers]
    assert sorted(retried) == list(range(0, count, 97)) and has_overlapped.is_set()
