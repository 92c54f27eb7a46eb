"""Writ's own readers of tiered records. Each case has topics that nobody has read, so its first Fetch returns nothing."""
import asyncio
import contextlib
import json
import sys
import time
from collections.abc import Iterator

import websockets
from monitoring.alarms import declare, send, topic
from suites import suite
from support.events_reader import Stream, all_pages, page, path_of
from support.events_socket import receive
from support.events_worker import numbers_of, report, take
from support.raw_client import Client, Transactions
from support.tier_node import MOVES, STAYS, TierNode, chosen_store, lines
from support.webhook_receiver import POLICY, Receiver, apply

import node

CASE_DEFAULTS = suite("gate", stores=("moto", "seaweedfs", "directory"))
TOPICS = ("forward", "backward", "time", "one", "search", "stream", "socket", "queue", "hook", "read", "sample", "reset")
BEGAN_S = int(time.time()) - 86400
JSON = {"format": "json", "schema": {"type": "object"}}


def moment(second: int) -> str:
    return time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(BEGAN_S + second))


@contextlib.contextmanager
def shared() -> Iterator[TierNode]:
    """Records 0 to 29 are tiered, and 30 to 39 local. Record 10 * i is the first of second i."""
    topics = ["shop." + kind for kind in TOPICS]
    with chosen_store("slow") as store, TierNode(store) as n, Client(n) as client:
        def produce(*seconds: int) -> None:
            for name, i in ((name, i) for name in topics for i in seconds):
                client.produce(name, 0, [(None, line.encode()) for line in lines(range(10 * i, 10 * i + 10))], 1000 * (BEGAN_S + i))

        for name in topics:
            n.make_tiered(name, value=JSON)
        produce(0, 1, 2)
        n.drain(*topics)
        apply(n, *({**n.contracts[name], "retention": {**STAYS, "local": "7d"}} for name in topics))
        produce(3)
        yield n


def in_order(items: list[dict]) -> list[int]:
    return [item["value"]["n"] for item in items]


def patiently(n: TierNode, name: str, **query: object) -> list[int]:
    """On a busy machine, a download can take longer than a page waits."""
    node.wait(lambda: n.events("GET", path_of(name, **query)).status != 503)
    return in_order(all_pages(n, name, **query))


def test_pages(n: TierNode) -> None:
    before = n.metric("writ_events_read_fetches_total")
    first = n.events("GET", path_of("shop.forward", limit=25))
    assert first.status == 503 or (in_order(first.json["items"]), first.json["more"]) == (list(range(25)), True), first
    assert n.metric("writ_events_read_fetches_total") - before < 50, "the gateway spins"
    assert patiently(n, "shop.forward", limit=7) == list(range(40))
    assert patiently(n, "shop.backward", order="newest", limit=25) == list(reversed(range(40)))
    assert patiently(n, "shop.time", from_=moment(1)) == list(range(10, 40))
    assert patiently(n, "shop.time", from_=moment(2), order="newest") == list(reversed(range(20)))
    assert patiently(n, "shop.search", where="/n=17") == [17]
    node.wait(lambda: n.events("GET", path_of("shop.one", partition=0, from_=13, limit=1)).status != 503)
    one = page(n, "shop.one", partition=0, from_=13, limit=1)
    assert in_order(one["items"]) == [13] and "gaps" not in one, one


def test_streams(n: TierNode) -> None:
    async def over_a_socket() -> list[int]:
        url = n.url().replace("http", "ws", 1) + path_of("shop.socket", from_="earliest")
        async with websockets.connect(url, open_timeout=100, ping_interval=None) as socket:
            return in_order([await receive(socket, "record") for _ in range(40)])

    with contextlib.closing(Stream(n, "shop.stream", from_="earliest")) as stream:
        assert asyncio.run(over_a_socket()) == list(range(40))
        assert [stream.value()["n"] for _ in range(40)] == list(range(40))


def test_queues_use_no_attempt(n: TierNode) -> None:
    with Receiver() as receiver:
        apply(n, POLICY, receiver.hook("hook", "shop.hook", start="earliest"))
        items = []
        while len(items) < 40:
            got = take(n, "workers", "from=earliest&max=100", topic="shop.queue")
            assert got, "a take without a wait found nothing"
            items += got
        assert numbers_of(items) == list(range(40)) and {item["attempt"] for item in items} == {1}, items
        assert report(n, "workers", "acknowledge", items, topic="shop.queue").status == 200
        node.wait(lambda: receiver.numbers("hook") == set(range(40)), seen=lambda: receiver.numbers("hook"))
        assert len(receiver.of("hook")) == 40


def test_commands(n: TierNode) -> None:
    def read(*words: str) -> list[int]:
        return in_order([json.loads(line) for line in n.command("read", "shop.read", "-o", "json", *words).stdout.splitlines()])

    assert read("--from", "start") == list(range(40))
    assert read("--limit", "15") == list(range(25, 40))
    assert read("--from", moment(1), "--to", moment(2)) == list(range(10, 20))
    stricter = {**n.contracts["shop.sample"], "value": {"format": "json", "schema": {"properties": {"n": {"minimum": 5}}}}}
    planned = n.command("plan", "-f", "-", "--sample", "1000", stdin=json.dumps(stricter), code=None)
    assert "of the last 40 records the new contract would refuse 5" in planned.stdout + planned.stderr, planned
    n.command("group", "reset", "late", "--topic", "shop.reset", "--to", moment(2), "--execute")
    assert n.numbers("shop.reset", "-X", "group.id=late", start="stored") == list(range(20, 40))


def test_times_pass_over_markers_and_aborted_records() -> None:
    def reset(name: str, to: str) -> int:
        return json.loads(n.command("group", "reset", "g", "--topic", name, "--to", to, "-o", "json").stdout)["partitions"][0]["new"]

    with chosen_store() as store, TierNode(store) as n:
        n.make_tiered("shop.late")
        n.make_tiered("shop.long")
        n.make_tiered("shop.local", retention={"time": "7y"})
        with n.raw("shop.late") as client:
            producer = Transactions(client, "late")
            for minutes in 50, 1, 40, 10:
                for name in "shop.late", "shop.local":
                    producer.produce(name, b"x", 0, 1000 * (int(time.time()) - 60 * minutes))
                producer.end(commit=minutes != 1)
            for second in range(4):  # a piece has room for one record
                producer.produce("shop.long", b"x" * 530_000, 0, 1000 * (BEGAN_S + second))
                producer.end(commit=True)
        n.drain("shop.late", "shop.long")
        assert reset("shop.late", "30m") == 6 and reset("shop.long", moment(3)) == 6
        assert n.metric("writ_tier_downloaded_bytes_total") < 1_500_000
        for name, since in ("shop.late", "30m"), ("shop.long", moment(3)), ("shop.local", "30m"):
            assert [item["offset"] for item in take(n, name, f"from={since}&wait=60s", topic=name)] == [6], name


@suite("soak")
def test_redrive_and_the_records_of_a_key() -> None:
    """A redrive looks for newer values of its keys."""
    with chosen_store("slow") as store, TierNode(store) as n:
        signer = declare(n, topic("signed", retention=MOVES, signing={"window": "10s"}))
        send(n, "signed", [[("x-jws-signature", signer.sign("signed", None, b"v"))]])
        n.make_tiered("shop.t", value=JSON, key={"format": "string", "required": True}, event="change", mode="quarantine")
        n.produce("shop.t", ["a|1", "b|1"], "-K|")
        n.produce("shop.t", ["a|{}"], "-K|")
        n.drain("shop.t", "signed")
        apply(n, {**n.contracts["shop.t"], "value": {"format": "json", "compatibility": "BACKWARD", "schema": {"type": ["object", "integer"]}}})
        n.command("redrive", "shop.t", code=1)  # a superseded record stays
        assert n.kcat("-C", "-t", "shop.t", "-o", "beginning", "-e", "-q", "-K|").stdout.split() == ["a|{}", "b|1"]
        found = n.http("GET", "/v1/producers/shop/keys/main/records?topic=signed&since=" + moment(0))[1]
        assert len(found["items"]) == 1 and not found["not_covered"], found


if __name__ == "__main__":
    node.main(sys.modules[__name__])
