"""The tutorial's service, installed as users do it, while its processes and the nodes are killed; and a node that hangs."""
import asyncio
import concurrent.futures
import contextlib
import http.client
import importlib
import itertools
import json
import os
import re
import signal
import subprocess
import sys
import threading
from unittest import mock

import pytest
from cluster import Cluster
from support.examples import example
from support.ports import port_stem
from support.transcripts import typed

from node import wait

CLIENTS, ORDERS_BETWEEN_KILLS = 16, 100
PAGE = "docs/start/first-application.md"


def run(*words, cwd):
    subprocess.run(words, cwd=cwd, check=True, timeout=600)


def install(way, directory):
    """Returns a Python that has only the package, its dependencies and the web server."""
    package, python = directory / "contracts", directory / "venv/bin/python"
    run(sys.executable, "-m", "venv", "--without-pip", "venv", cwd=directory)
    pip = ("/usr/bin/python3", "-m", "pip", "-q", "--python", python)
    if way == "wheel":
        run(*pip, "wheel", "--no-deps", "-w", "wheels", package, cwd=directory)
        (source,) = (directory / "wheels").iterdir()
    else:
        for words in (("init",), ("add", "."), ("-c", "user.name=t", "-c", "user.email=t@example.com", "commit", "-m", "Add")):
            run("git", *words, cwd=package)
        source = f"git+file://{package}"
    run(*pip, "install", "--no-compile", source, "fastapi==0.170.4", "uvicorn==0.58.0", cwd=directory)
    package.rename(directory / "uninstalled")
    return python


class Process(contextlib.AbstractContextManager):
    def __init__(self, words, directory, log):
        self.words, self.directory, self.log = words, directory, directory / log
        self.start()

    def start(self):
        with open(self.log, "a") as log:
            self.process = subprocess.Popen(self.words, cwd=self.directory, stdout=log)

    def restart(self):
        assert self.process.poll() is None, "it has ended by itself"
        self.__exit__()
        self.start()

    def __exit__(self, *_):
        self.process.kill()
        self.process.wait()


def place(port, number):
    """Repeats the request until it has a result, as the tutorial says. Returns the status and the body."""
    def attempt():
        with contextlib.closing(http.client.HTTPConnection("127.0.0.1", port, timeout=120)) as connection:
            order = {"id": f"o-{number}", "total": -1 if number % 100 == 7 else number}
            connection.request("POST", "/orders", json.dumps(order), {"Content-Type": "application/json"})
            response = connection.getresponse()
            if response.status in (200, 422):
                results.append((response.status, json.load(response)))
        return results
    results = []
    wait(attempt, 240)
    return results[0]


@pytest.mark.parametrize("way", ["wheel", "git"])
def test_exactly_the_stored_orders_are_confirmed_and_handled(way, tmp_path):
    model, contract, package, service = (example(PAGE, name) for name in ("model", "contract", "package", "service"))
    contract = model.replace("/tmp/shop-app", "/tmp/").replace("pip install fastapi uvicorn\n", "") + contract
    contract += "sed -i 's/^partitions: 1$/partitions: 3\\nreplicas: 3\\nmin_insync_replicas: 2/' orders.yaml\nwrit apply -f orders.yaml -f team.yaml\n"
    contract += "sed -i 's/Field(ge=0)/Field()/' shop.py\n"  # so that it is the cluster that rejects an order
    with Cluster("--set", "group-initial-rebalance-delay=0s") as c, contextlib.ExitStack() as stack:
        server = f"export WRIT_SERVER={c.me['admin']} WRIT_TOKEN={c.status['token']}"
        print(typed(f"cd /tmp/; {server}\n{contract}{package}{service}", os.fspath(tmp_path)))
        python, port = install(way, tmp_path), int(f"{port_stem()}1")
        web = stack.enter_context(Process([python, "-m", "uvicorn", "service:app", "--port", str(port)], tmp_path, "web.log"))
        billing = stack.enter_context(Process([python, "service.py"], tmp_path, "billing.log"))
        results, numbers, finished = {}, itertools.count(), threading.Event()

        def client():
            while not finished.wait(0.1):
                number = next(numbers)
                results[number] = place(port, number)

        def billed():
            return set(re.findall(r"billed (o-\d+):", billing.log.read_text()))

        def progress():
            placed, handled = len(results), len(billed())
            wait(lambda: len(results) >= placed + ORDERS_BETWEEN_KILLS and len(billed()) > handled, 240)

        with concurrent.futures.ThreadPoolExecutor(CLIENTS) as pool:
            clients = [pool.submit(client) for _ in range(CLIENTS)]
            try:
                for victim in (web, "1", "all", billing):
                    progress()
                    if isinstance(victim, Process):
                        victim.restart()
                    else:
                        c.call("kill", victim)
                        c.call("start", victim, "--wait")
                progress()
            finally:
                finished.set()
        for done in clients:
            done.result()
        stored = c.kcat("-C", "-t", "shop.orders", "-e", "-q", "-f", "%k %o\n").stdout.splitlines()
        confirmed = {f"o-{number}": body["offset"] for number, (status, body) in results.items() if status == 200}
        assert sorted(stored) == sorted(f"{name} {offset}" for name, offset in confirmed.items())
        rejected = {number: body["detail"]["field"] for number, (status, body) in results.items() if status == 422}
        assert rejected == {number: "/total" for number in results if number % 100 == 7} != {}
        wait(lambda: billed() == set(confirmed), 240, lambda: billed() ^ set(confirmed))
        print(f"{way}: {len(confirmed)} orders were stored and handled, {len(rejected)} rejected")


async def start_while_a_node_begins_to_hang(package, status):
    """The first bootstrap address serves one connection, and then accepts others without responding."""
    accepted = []

    async def copy(reader, writer):
        with contextlib.closing(writer):
            while data := await reader.read(65536):
                writer.write(data)

    async def serve(reader, writer):
        accepted.append(writer)
        if len(accepted) == 1:
            from_node, to_node = await asyncio.open_connection(*status["nodes"][0]["kafka"].split(":"))
            await asyncio.gather(copy(reader, to_node), copy(from_node, writer))

    with contextlib.closing(await asyncio.start_server(serve, "127.0.0.1", 0)) as server, mock.patch("random.shuffle"):
        bootstrap = f"127.0.0.1:{server.sockets[0].getsockname()[1]},{status['bootstrap']}"
        async with asyncio.timeout(60), package.Producer(status | {"bootstrap": bootstrap}, request_timeout_ms=3_600_000):
            assert accepted


async def outlive_a_hung_node(package, status):
    """The node probably coordinates some of the groups. No request times out, so only the other nodes can end a wait."""
    events, patient = importlib.import_module("hung.t"), {"request_timeout_ms": 3_600_000}
    victim = next(node for node in status["nodes"] if node["id"] != status["controller"])
    seen = {f"group-{number}": set() for number in range(9)}

    def consumer(group):
        async def handle(event):
            seen[group].add(event.id)
        member = package.Consumer(status, group=group, **patient)
        member.on(events.TOPIC)(handle)
        return member

    async def exchange(producer, numbers):
        await asyncio.gather(*(producer.send(events.Order(id=number), key=str(number)) for number in numbers))
        while not all(got >= set(numbers) for got in seen.values()):
            await asyncio.sleep(0.1)

    async with contextlib.AsyncExitStack() as stack, asyncio.timeout(240):
        *early, late = seen
        producer, *_ = await asyncio.gather(*map(stack.enter_async_context, [package.Producer(status, **patient), *map(consumer, early)]))
        seen[late].update(range(24))
        await exchange(producer, range(24))
        os.kill(victim["pid"], signal.SIGSTOP)
        stack.callback(os.kill, victim["pid"], signal.SIGCONT)
        with mock.patch("random.shuffle"):
            starting = await stack.enter_async_context(package.Producer(status | {"bootstrap": f"{victim['kafka']},{status['bootstrap']}"}, **patient))
        await asyncio.gather(exchange(producer, range(24, 48)), exchange(starting, range(48, 72)), stack.enter_async_context(consumer(late)))


def test_a_hung_node_is_left(tmp_path, monkeypatch):
    topic = {"kind": "Topic", "name": "t", "team": "t", "type": "Order", "partitions": 6, "replicas": 3,
             "value": {"format": "json", "schema": {"type": "object", "properties": {"id": {"type": "integer"}}}}}
    documents = [{"kind": "Team", "name": "t"}, topic, {"kind": "Producer", "name": "p", "team": "t", "topics": ["t"], "principals": ["anonymous"]}]
    with Cluster("--set", "group-initial-rebalance-delay=0s") as c:
        c.writ("apply", "-f", "-", stdin="\n---\n".join(map(json.dumps, documents)))
        c.writ("generate", "python", tmp_path, "--package", "hung", "--asyncio")
        monkeypatch.syspath_prepend(tmp_path)
        asyncio.run(start_while_a_node_begins_to_hang(importlib.import_module("hung"), c.status))
        asyncio.run(outlive_a_hung_node(importlib.import_module("hung"), c.status))
