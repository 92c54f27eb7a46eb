"""A pair of sites with a round trip of 200 ms between them, and the pause of a switchover."""
import contextlib
import json
import sys
import threading
import time

from erasure.erasure_control import ERASE, MARKER, fill
from masks import personal_stale
from suites import needs, suite
from support.marker_search import files_with
from support.raw_client import Client, Transactions
from support.standby_node import SiteCluster, SiteNode

from node import main, wait
from standby.standby_commands import FAILOVER, SWITCHOVER, alarms
from standby.standby_roles import OPTIONAL, balanced, values, write_error

CASE_DEFAULTS = suite("soak")
ROUND_TRIP_S = 0.2
WORKERS = 3


@contextlib.contextmanager
def transactions(site, committed):
    """Workers commit a record and an offset again and again, until the site disconnects them."""
    stops = threading.Event()

    def work(name):
        with contextlib.suppress(Exception), Client(site) as client:
            worker = Transactions(client, name)
            while not stops.wait(0.02):
                value = f"{name}-{time.monotonic_ns()}"
                worker.produce("t", value.encode())
                worker.offset(name, "t", len(committed))
                worker.end()
                committed.append(value)

    threads = [threading.Thread(target=work, args=(f"worker-{i}",), daemon=True) for i in range(WORKERS)]
    before = len(committed)
    for thread in threads:
        thread.start()
    try:
        wait(lambda: len(committed) > before + 30)
        yield
    finally:
        stops.set()


def test_roles_change_under_transactions():
    with balanced(SiteNode, SiteNode, round_trip_s=ROUND_TRIP_S) as (east, west):
        committed = []
        east.new_topic("t")
        for old, new, where, to in (east, west, west, "here"), (west, east, west, "other"):
            with transactions(old, committed):
                for site in old, new:
                    site.await_health("healthy")
                where.command(*SWITCHOVER, "--to", to)
            assert (old.role(), new.role()) == ("standby", "primary")
        with transactions(east, committed):
            kept = set(committed)
            wait(lambda: kept <= set(values(west, "t")), seen=west.link_status)
            assert not alarms(east) + alarms(west)
            east.kill()
        west.command(*FAILOVER, "--accept", "loses-records")
        west.open_hold()
        east.start()
        east.follow_again()
        with transactions(west, committed):
            east.command(*SWITCHOVER, "--to", "here")
        wait(lambda: kept <= set(values(east, "t")))


@needs("idle machine")  # a lease and a pause last only seconds
def test_leases_and_erasures():
    with balanced(SiteNode, SiteNode, *OPTIONAL, round_trip_s=ROUND_TRIP_S) as (east, west):
        east.new_topic("t")
        with transactions(east, []):
            fill(east)
            west.await_records(east, "shop.t")
            east.command(*ERASE)
            assert not files_with(MARKER, west.data)
            personal_stale.fill(east)
            wait(lambda: personal_stale.shows(west, personal_stale.GUARDED, b"ann@"))
            for _ in range(40):  # for longer than two leases
                assert personal_stale.shows(west, personal_stale.GUARDED, b"ann@")
                time.sleep(0.25)
            assert personal_stale.NOT_RECEIVED not in personal_stale.mask(east)
            assert not personal_stale.shows(west, personal_stale.GUARDED, b"ann@")
            wait(lambda: personal_stale.is_masked(west))


def test_clusters_switch_over():
    with balanced(SiteCluster, SiteNode, round_trip_s=ROUND_TRIP_S) as (east, west):
        east.new_topic("t", 6)
        sent = [f"{i:01000}" for i in range(5000)]
        east.produce("t", sent, "-X", "transactional.id=bulk")
        west.command(*SWITCHOVER, "--to", "here")
        east.command(*SWITCHOVER, "--to", "here")
        assert sorted(values(east, "t")) == sent


def roles_taken(site):
    entries = site.http("GET", "/v1/audit?limit=1000")[1]["items"]
    return json.dumps([entry for entry in entries if entry["action"] == "site.role"])


@needs("idle machine")  # a lease and a pause last only seconds
def test_the_pause_is_an_option():
    with balanced(round_trip_s=ROUND_TRIP_S) as (east, west), Client(east) as client:
        east.new_topic("t")
        west.command(*SWITCHOVER, "--max-pause", "soon", code=2)
        for route, pause in ("switchover", "0s"), ("switchover", "2d"), ("switchover", 5), ("failover", "5s"):
            assert west.http("POST", f"/v1/links/site/{route}", {"max_pause": pause})[0] == 422
        for site in east, west:  # one round trip takes this long
            assert "--max-pause" in site.command(*SWITCHOVER, "--max-pause", "200ms", "--timeout", "4s", code=1).stderr
            east.await_role("primary")
        assert "preparing" in roles_taken(east) and "draining" not in roles_taken(east)

        Transactions(client, "open").produce("t", b"x")  # it keeps the primary draining for a second
        west.change("POST", "/v1/links/site/switchover", {"timeout": "1h", "max_pause": "4s"})
        east.await_role("draining")
        west.balancer.is_stalled = True
        assert east.link_status()["site"]["max_pause_seconds"] == 4
        wait(lambda: "permitted pause" in json.dumps(east.link_status()["site"]["waiting"]))
        assert write_error(east, "t") == 0
        west.balancer.is_stalled = False
        west.await_role("primary")


@needs("idle machine")  # a lease and a pause last only seconds
def test_the_pause_lasts_while_the_copy_advances_unless_it_is_limited():
    with balanced() as (east, west), Client(east) as client:
        east.new_topic("t")
        worker = Transactions(client, "open")
        worker.produce("t", b"x")
        west.change("POST", "/v1/links/site/switchover", {"timeout": "1h"})
        east.await_role("draining")
        east.balancer.bytes_per_s = 15_000
        for _ in range(2):  # the copy of each takes less than the default pause, and that of both more
            worker.produce("t", bytes(100_000))
        west.await_role("primary")
        assert roles_taken(east).count('"new": "frozen"') == 1


if __name__ == "__main__":
    main(sys.modules[__name__])
