"""Three teams run their services without an administrator. No topic has `once`, and no table a constraint against repeats."""
import argparse
import contextlib
import functools
import json
import os
import pathlib
import subprocess
import sys
import time
from collections.abc import Callable

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "lib"))
from governed import PATIENCE_S, Postgres, postgres_server
from production import NODES, Member, Scene

HERE = pathlib.Path(__file__).resolve().parent
TEAMS = ("shop", "billing", "shipping")
GROUP, DEAD = "billing.invoices", "shop.orders.dead.billing.invoices"
TABLES = """CREATE TABLE shop.orders (id text PRIMARY KEY);
CREATE TABLE billing.invoices (number serial PRIMARY KEY, order_id text);
CREATE TABLE shipping.shipments (id serial PRIMARY KEY, order_id text);
ALTER TABLE shop.orders OWNER TO shop; ALTER TABLE billing.invoices OWNER TO billing; ALTER TABLE shipping.shipments OWNER TO shipping;"""
# The orders without a row in the table, those with several, and its rows for orders that do not exist
AUDIT = """SELECT count(*) FILTER (WHERE n IS NULL), count(*) FILTER (WHERE n > 1), count(*) FILTER (WHERE id IS NULL)
FROM shop.orders FULL JOIN (SELECT order_id, count(*) AS n FROM {table} GROUP BY 1) AS rows ON id = order_id"""
RESULTS = ("billing.invoices", "shipping.shipments")


class Process:
    """A service under a supervisor. Only the database's crash may end it."""

    def __init__(self, member: Member, words: list[str], env: dict[str, str], log: pathlib.Path) -> None:
        self.directory, self.words, self.env, self.log = member.directory, words, env, log
        log.write_text("")
        self.start()

    def start(self) -> None:
        with self.log.open("a") as log:
            self.process = subprocess.Popen(self.words, cwd=self.directory, env=self.env, stdout=log, stderr=log)

    def kill(self) -> None:
        self.process.kill()
        self.process.wait()

    def has_ended(self) -> bool:
        return self.process.poll() is not None


def contract(name: str, kind: str, properties: dict[str, str], **fields: object) -> str:
    schema = {"type": "object", "required": list(properties), "properties": {key: {"type": value} for key, value in properties.items()}}
    return json.dumps({"kind": "Topic", "name": name, "team": name.split(".")[0], "type": kind, "partitions": 3,
                       "value": {"format": "json", "schema": schema}, **fields})


def set_up(scene: Scene, database: Postgres) -> None:
    shop, billing, shipping = map(scene.member, TEAMS)
    shop.apply(contract("shop.orders", "Order", {"id": "string", "total": "integer"}, retry=["1s", "2s"]))
    billing.apply(contract("billing.payments", "Payment", {"order_id": "string"}))
    scene.share("shop.orders", shop, billing)
    scene.share("billing.payments", billing, shipping)
    for member in shop, billing, shipping:
        member.type(f"""writ user add team/{member.team}/app > app.password
            writ client-config json --user team/{member.team}/app --password-file app.password --out client.json
            writ generate python package --package contracts {"" if member is shipping else "--asyncio"}""")
        database.sql(f"CREATE ROLE {member.team} LOGIN; CREATE SCHEMA AUTHORIZATION {member.team}")
    database.sql(TABLES)


class Story:
    def __init__(self, scene: Scene, database: Postgres, orders: int) -> None:
        self.scene, self.database, self.orders = scene, database, orders
        self.processes: dict[str, Process] = {}
        self.demanded = 0
        self.may_end: set[Process] = set()
        self.bad_release = scene.member("billing").directory / "bad-release"

    def start(self, stack: contextlib.ExitStack, python: pathlib.Path, has_inbox: bool) -> None:
        self.demand(0)
        env = os.environ | {"PYTHONPATH": "package", "DATABASE_PORT": str(self.database.port), "INBOX": "on" if has_inbox else "off"}
        for name, team, *words in (("shop", "shop", "place"), ("relay-1", "shop", "relay"), ("relay-2", "shop", "relay"),
                                   ("billing-1", "billing"), ("billing-2", "billing"), ("shipping", "shipping")):
            self.processes[name] = Process(self.scene.member(team), [str(python), str(HERE / f"{team}.py"), *words], env,
                                           self.scene.work / f"{self.scene.name}-{name}.log")
            stack.callback(self.processes[name].kill)

    def demand(self, orders: int) -> None:
        self.demanded, draft = orders, self.scene.member("shop").directory / "demand.new"
        draft.write_text(str(orders))
        draft.replace(draft.with_suffix(""))

    def count(self, table: str) -> int:
        return int(self.database.sql(f"SELECT count(*) FROM {table}"))

    def until(self, what: str, is_done: Callable[[], object], interval_s: float = 0.3) -> None:
        deadline = time.monotonic() + PATIENCE_S
        while not is_done():
            assert time.monotonic() < deadline, f"{what}: not within {PATIENCE_S} s; see the logs in {self.scene.work}"
            for process in filter(Process.has_ended, self.processes.values()):
                assert process in self.may_end, f"a service has ended; see {process.log}"
                self.may_end.remove(process)
                process.start()
            time.sleep(interval_s)

    def work_until_busy(self, orders: int, table: str) -> None:
        """Returns while rows are being written to the table."""
        before = self.count(table)
        self.demand(self.demanded + orders)
        self.until(f"rows in {table}", lambda: self.count(table) > max(before, self.demanded - 2 * orders) + orders // 10)

    def restart(self, *names: str) -> None:
        for name in names:
            self.processes[name].kill()
        for name in names:
            self.processes[name].start()

    def crash_database(self) -> None:
        self.may_end = {self.processes["shipping"]}  # the blocking consumer raises the exception of its handler
        self.database.crash()
        time.sleep(2)
        self.database.start()

    def kill_nodes(self, *nodes: int) -> None:
        machines = self.scene.machines
        machines.kill(*nodes)
        time.sleep(5)
        machines.type("\n".join([*(f"ssh broker-{n} sudo systemctl restart writ" for n in nodes),
                                 *(f"until writ node wait {n} --data {machines.of(n)}/var/lib/writ; do sleep 1; done" for n in nodes)]))

    def release(self, is_bad: bool) -> None:
        if is_bad:
            self.bad_release.touch()
        else:
            self.until("dead letters", lambda: self.scene.member("billing").records(DEAD), 1)
            self.bad_release.unlink()
        self.restart("billing-1", "billing-2")

    def redrive(self) -> None:
        print(self.scene.member("billing").writ("redrive", "shop.orders", "--group", GROUP), end="", flush=True)

    def play(self) -> None:
        invoices, shipments = RESULTS
        events: list[tuple[str, str, Callable[[], None]]] = [
            ("shipping is killed", shipments, lambda: self.restart("shipping")),
            ("the shop is killed", "shop.orders", lambda: self.restart("shop")),
            ("one instance of billing is killed", invoices, lambda: self.restart("billing-1")),
            ("the relays are killed", invoices, lambda: self.restart("relay-1", "relay-2")),
            ("a node is killed", invoices, lambda: self.kill_nodes(1)),
            ("the database is killed", shipments, self.crash_database),
            ("a bad release starts", invoices, lambda: self.release(is_bad=True)),
            ("another node is killed", invoices, lambda: self.kill_nodes(2)),
            ("the fixed release starts", invoices, lambda: self.release(is_bad=False)),
            ("its dead letters are redriven", invoices, self.redrive),
            ("the database is killed again", invoices, self.crash_database),
            ("all nodes are killed", invoices, lambda: self.kill_nodes(*NODES)),
            ("all services are killed", shipments, lambda: self.restart(*self.processes))]
        for what, table, event in events:
            self.work_until_busy(self.orders // (len(events) + 1), table)
            event()
            print(f"{what}, at", ", ".join(f"{self.count(name)} {name}" for name in ("shop.orders", *RESULTS)), flush=True)
        self.demand(self.orders)

    def is_idle(self) -> bool:
        """The checks follow the path of an order, so that none can be overlooked between two of them."""
        def has_lag(team: str, group: str) -> bool:
            return any(row["lag"] for row in self.scene.member(team).get(f"/v1/groups/{group}")["offsets"])

        if self.count("shop.orders") < self.orders or self.count("shop.writ_outbox") or has_lag("billing", GROUP):
            return False
        if self.scene.member("billing").records(DEAD):  # of retries that the bad release has left, or of the database's crash
            self.redrive()
            return False
        return not self.count("billing.writ_outbox") and not has_lag("shipping", "shipping.parcels")

    def audit(self) -> dict[str, list[int]]:
        return {table: list(map(int, self.database.sql(AUDIT.format(table=table)).split("|"))) for table in RESULTS}

    def settle(self) -> None:
        """A retry whose delay is running counts as no lag, so the services must stay idle for longer than that."""
        busy_at = time.monotonic()

        def has_settled() -> bool:
            nonlocal busy_at
            if not self.is_idle():
                busy_at = time.monotonic()
            return time.monotonic() - busy_at > 10

        def has_progressed(rows: int) -> bool:
            return has_settled() or sum(map(self.count, RESULTS)) > rows + self.orders // 100
        while not has_settled():  # on a busy machine, the backlog can take longer than PATIENCE_S
            rows = sum(map(self.count, RESULTS))
            assert rows < 4 * self.orders * len(RESULTS), "the services repeat their work endlessly"
            self.until("the end of the work", functools.partial(has_progressed, rows), 1)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("work", type=pathlib.Path)
    parser.add_argument("--orders", type=int, default=20_000, help="that are committed; at least 1,400")
    parser.add_argument("--without-inbox", action="store_true", help="the handlers open their own transactions, and the test fails")
    options = parser.parse_args()
    name = "orders-without-inbox" if options.without_inbox else "orders"
    with postgres_server("auditor") as database, Scene(name, options.work, *TEAMS) as scene, contextlib.ExitStack() as stack:
        set_up(scene, database)
        story = Story(scene, database, options.orders)
        story.start(stack, options.work / "orders/bin/python", not options.without_inbox)
        story.play()
        story.settle()
        assert story.count("shop.orders") == options.orders
        audit = story.audit()
    for table, (missing, repeated, unordered) in audit.items():
        print(f"{table}: of {options.orders} orders, {missing} have no row and {repeated} have several; {unordered} rows have no order")
    is_right = not any(map(any, audit.values()))
    print("ok   each order was processed once" if is_right else "FAIL some orders were lost or processed twice")
    return 0 if is_right else 1


if __name__ == "__main__":
    sys.exit(main())
