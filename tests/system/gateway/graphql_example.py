"""The example in deploy/samples/graphql, installed from npm and used as docs/how-to/http.md describes."""
import json
import os
import shutil
import subprocess
import sys
import tempfile
import urllib.parse
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing, contextmanager

from suites import suite
from support.events_node import EventsCluster, connect, request
from support.examples import examples
from support.transcripts import assert_in_order, typed

from node import BINARY, ROOT, main, wait

CASE_DEFAULTS = suite("soak")


def post(url, query, headers=None):
    return request(connect(url), "POST", "/graphql", {"query": query}, headers).json


def order(url, item, quantity, headers=None):
    return post(url, f'mutation {{ placeOrder(item: "{item}", quantity: {quantity}) {{ order trace }} }}', headers)


def subscribe(url, arguments):
    query = urllib.parse.urlencode({"query": f"subscription {{ bills({arguments}) {{ order cents cursor }} }}"})
    connection = connect(url)
    connection.request("GET", f"/graphql?{query}", headers={"Accept": "text/event-stream"})
    try:
        for line in connection.getresponse():
            if line.startswith(b"data: {"):
                result = json.loads(line[6:])
                yield result["errors"][0]["extensions"] if "errors" in result else result["data"]["bills"]
    finally:
        connection.close()


def fail_over(c, url, cursor):
    """Each node in turn is killed before concurrent mutations, and then frozen under a subscription."""
    def place(quantity):
        return order(url, "tea", quantity)["data"]["placeOrder"]["order"]

    def receive(bills, orders):
        while orders:
            orders.discard(next(bills)["order"])

    for node in "123":
        c.call("kill", node)
        with ThreadPoolExecutor() as pool, closing(subscribe(url, f'after: "{cursor}"')) as bills:
            receive(bills, set(pool.map(place, (1, 2, 3))))
        c.call("start", node, "--wait")
    with closing(subscribe(url, f'after: "{cursor}"')) as bills:
        receive(bills, {place(1)})
        for node in "123":
            c.call("stop", node)
            receive(bills, {place(1)})
            c.call("cont", node)
            wait(lambda: all(c.events("GET", "/syncz", at=i, admin=True).status == 200 for i in (1, 2, 3)), 120)


def use(c, url):
    bills = subscribe(url, 'name: "till"')
    placed = order(url, "tea", 2)["data"]["placeOrder"]
    first = next(bills)
    assert (first["order"], first["cents"]) == (placed["order"], 580), first

    traces = []

    def is_traced():
        traces[:] = [c.writ("trace", placed["trace"]).stdout]
        return "skipped or finished it no later" in traces[0] and "committed past it at" in traces[0]
    wait(is_traced, seen=traces)
    assert_in_order(("cafe.orders/", "producer cafe-api", "group cafe.pricing", "cafe.bills/", "producer cafe-pricing",
                     "group cafe.api.till"), traces[0])

    [error] = order(url, "tea", 0)["errors"]
    assert (error["extensions"]["code"], error["extensions"]["path"]) == ("payload.invalid", "/quantity"), error
    assert ">= 1" in error["message"], error
    for item, traceparent in ("soup", "garbage"), ("x" * 5000, f"00-{'0' * 32}-{'0' * 16}-01"):
        assert int(order(url, item, 1, {"traceparent": traceparent})["data"]["placeOrder"]["trace"], 16)
    for reason in b"soup is not on the menu", b"xxx is not on the menu":
        wait(lambda reason=reason: reason in c.events("GET", "/v1/topics/cafe.orders.dead.cafe.pricing/records").body)

    c.call("kill", "1")  # which serves the stream
    later = {order(url, "espresso", n)["data"]["placeOrder"]["order"] for n in range(1, 7)}
    assert {next(bills)["order"] for _ in later} == later
    bills.close()
    resumed = subscribe(url, f'after: "{first["cursor"]}"')
    assert {next(resumed)["order"] for _ in later} == later
    resumed.close()

    c.call("start", "1", "--wait")
    fail_over(c, url, first["cursor"])
    with tempfile.TemporaryDirectory() as directory:
        lines = "".join(examples("docs/how-to/http.md", "graphql"))
        told = typed(f"export GRAPHQL={url} WRIT_SERVER={c.status['admin'][1]} WRIT_TOKEN={c.status['token']}\n{lines}", directory)
    assert_in_order(('"placeOrder"', '"cents":760', "payload.invalid", "cafe.orders/", "cafe.bills/"), told)


@contextmanager
def example(cluster):
    if not shutil.which("npm"):
        sys.exit(77)
    env = dict(os.environ, PORT="0", PATH=os.path.dirname(BINARY) + ":" + os.environ["PATH"], WRIT_BINARY=BINARY)
    with tempfile.TemporaryDirectory() as work, \
            subprocess.Popen([f"{ROOT}/deploy/samples/graphql/run", cluster, work], env=env, text=True, stdout=subprocess.PIPE) as process:
        try:
            url = process.stdout.readline().strip()
            assert url.startswith("http://"), "the example did not start"
            yield url
        finally:
            process.terminate()


def pass_a_gap(c, url):
    """A named subscriber is told once of the bill that it has lost."""
    def bills():
        return c.events("GET", "/v1/topics/cafe.bills/records?limit=10").json

    c.events("POST", "/v1/topics/cafe.bills/commits", {"group": "cafe.api.late", "cursor": bills()["next"]})
    order(url, "tea", 1)
    wait(lambda: bills()["items"])
    c.writ("topic", "cut", "cafe.bills", "--before", "end", "--accept", "loses-records")
    [error] = subscribe(url, 'name: "late"')
    assert error["code"] == "gap", error
    wait(lambda: c.metric("writ_events_streams") == 0, 10)
    placed = order(url, "tea", 1)["data"]["placeOrder"]["order"]
    for arguments in 'name: "late"', f'after: "{error["cursor"]}"':
        with closing(subscribe(url, arguments)) as later:
            assert next(later)["order"] == placed
    c.writ("topic", "cut", "cafe.bills", "--before", "end", "--accept", "loses-records")


def test_from_the_mutation_to_the_subscription():
    with EventsCluster() as c, example(c.dir) as url:
        pass_a_gap(c, url)
        use(c, url)


def test_one_command_starts_and_ends_everything():
    with tempfile.TemporaryDirectory() as directory:
        cluster = os.path.join(directory, "cafe")
        with example(cluster) as url, closing(subscribe(url, 'name: "till"')) as bills:
            placed = order(url, "tea", 1)["data"]["placeOrder"]["order"]
            assert next(bills)["order"] == placed
        assert not os.path.exists(cluster)


if __name__ == "__main__":
    main(sys.modules[__name__])
