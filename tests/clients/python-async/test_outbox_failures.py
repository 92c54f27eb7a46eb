"""Relays as processes, while they, the node and the database fail."""
import contextlib
import os
import signal
import socket
import subprocess
import sys
import time
from collections.abc import Iterator

import pytest
from test_outbox import KINDS, PATIENCE_S, Service, s, site, until  # noqa: F401 (fixtures)
from writ_broker.node import Node

with_postgresql = pytest.mark.parametrize("s", [KINDS[0], KINDS[3], KINDS[5]], indirect=True)
PROGRAMS = {
    "asyncpg": "from sqlalchemy.ext.asyncio import create_async_engine; from out_asyncio import Outbox; "
               "asyncio.run(Outbox(CONFIG, create_async_engine(URL)).run())",
    "psycopg": "from sqlalchemy import create_engine; from out_blocking import Outbox; Outbox(CONFIG, create_engine(URL)).run()",
    "django": "import django.conf, django.db; from out_blocking import Outbox; django.conf.settings.configure(DATABASES={'default': SERVER}); "
              "Outbox(CONFIG, django.db.connection).run()"}


@contextlib.contextmanager
def relay(service: Service, servers: str = "") -> Iterator[subprocess.Popen[bytes]]:
    site_ = service.site
    server = {"ENGINE": "django.db.backends.postgresql", "NAME": "shop", "USER": "shop", "HOST": "127.0.0.1", "PORT": site_.postgres.port}
    head = (f"import asyncio, sys; sys.path += {sys.path!r}; URL, SERVER = {service.url!r}, {server!r}; "
            f"CONFIG = {{'bootstrap.servers': {servers or site_.node['bootstrap']!r}}}; ")
    with subprocess.Popen([sys.executable, "-c", head + PROGRAMS[service.driver.split("+")[1]]]) as process:
        try:
            yield process
        finally:
            process.kill()


def holder(service: Service) -> int:
    return next((int(row[0].split()[1]) for row in service.sql("SELECT holder FROM writ_outbox_lease")), 0)


def drained(service: Service) -> None:
    until(lambda: not service.sql("SELECT 1 FROM writ_outbox LIMIT 1"))


@with_postgresql
def test_another_relay_continues_after_a_pause_and_after_sigterm(s: Service) -> None:  # noqa: F811
    s.send("ids", "a", 0)
    with relay(s) as first:
        drained(s)
        with relay(s) as second:
            s.send("ids", "a", *range(1, 300))
            time.sleep(0.01)
            first.send_signal(signal.SIGSTOP)
            s.send("ids", "a", *range(300, 400))
            drained(s)
            assert holder(s) == second.pid
            first.send_signal(signal.SIGCONT)
            s.send("ids", "a", *range(400, 500))
            second.terminate()
            assert second.wait(PATIENCE_S) in (0, -signal.SIGTERM) and holder(s) != second.pid
            s.send("ids", "a", 500)
            drained(s)
    assert s.totals("ids") == list(range(501))


@with_postgresql
def test_a_relay_that_reaches_no_node_leaves_the_lease_to_another(s: Service) -> None:  # noqa: F811
    s.send("orders", "a", 1, 2)
    with socket_without_server() as address, relay(s, address) as cut_off:
        until(lambda: holder(s) == cut_off.pid)
        with relay(s):
            drained(s)
    assert s.totals("orders") == [1, 2]


@contextlib.contextmanager
def socket_without_server() -> Iterator[str]:
    with socket.socket() as reserved:
        reserved.bind(("127.0.0.1", 0))
        yield f"127.0.0.1:{reserved.getsockname()[1]}"


@with_postgresql
def test_a_relay_outlasts_outages_of_the_node_and_the_database(s: Service) -> None:  # noqa: F811
    s.send("ids", "a", 0)
    node = int(subprocess.check_output(["pgrep", "-n", "-P", str(s.site.node._process.pid)]))  # the child of `writ dev`
    with relay(s):
        drained(s)
        os.kill(node, signal.SIGSTOP)
        try:
            s.send("ids", "a", *range(1, 50))
            until(lambda: s.sql("SELECT 1 FROM writ_outbox WHERE held"))
            s.site.postgres.crash()
            s.site.postgres.start()
        finally:
            os.kill(node, signal.SIGCONT)
        drained(s)
    assert s.totals("ids") == list(range(50))


@pytest.mark.parametrize("s", [KINDS[0], KINDS[3]], indirect=True)
def test_a_topic_that_does_not_exist_holds_back_no_other(s: Service) -> None:  # noqa: F811
    s.send("orders", "a", 1)
    s.sql("UPDATE writ_outbox SET route = replace(route, 'shop.orders', 'shop.absent'), lane = 0")
    s.send("orders", "a", 2)
    # Unlike the fixture's node, one that was started with contracts creates no other topics.
    with contextlib.closing(Node(os.environ["WRIT_BINARY"], ["-f", "all.yaml"], s.site.directory)) as node, relay(s, node["bootstrap"]):
        until(lambda: node.records("shop.orders"))
        until(lambda: s.sql("SELECT 1 FROM writ_outbox WHERE verdict LIKE 'topic.unknown%'"))
