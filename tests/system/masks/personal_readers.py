"""Readers without clearance get masked records by Kafka's protocol, HTTP, WebSocket and webhooks.
tests/unit/broker/masks/test_redaction.c has the limits and the races."""
import asyncio
import contextlib
import json
import os
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from typing import Any

import websockets
from kafka import KafkaConsumer, TopicPartition
from suites import suite
from support.events_node import EventsCluster, EventsNode, bearer
from support.events_reader import Stream, all_pages, page, path_of, writ
from support.events_socket import receive
from support.events_worker import report, served, take, take_exactly
from support.raw_client import Client, Transactions
from support.share_worker import ACCEPT, REJECT, Worker
from support.tls_door import Authority
from support.webhook_receiver import POLICY, Receiver, apply

from node import BINARY, Node, main, wait

CASE_DEFAULTS = suite("gate")
MARKER = "marker-7f3a"
SCHEMA = {"type": "object", "required": ["n"], "properties": {"n": {"type": "integer"}, "email": {"type": "string"}}}
MASK = {"mode": "mask", "fields": ["/email"]}
CODECS = ("none", "gzip", "snappy", "lz4", "zstd")


def person(number: int) -> str:
    return json.dumps({"n": number, "email": f"{MARKER}-{number}@example.com"})


def set_up(n: Node) -> None:
    """Anonymous clients may write and read shop.*, without clearance."""
    apply(n, {"kind": "Team", "name": "shop"},
          {"kind": "Producer", "name": "web", "team": "shop", "topics": ["shop.*"], "principals": ["anonymous"]},
          {"kind": "Grant", "name": "admins", "principals": ["ada"], "role": "administrator"},
          {"kind": "Grant", "name": "readers", "principals": ["anonymous"], "role": "consumer", "topics": ["shop.*"], "groups": ["*"]})
    writ(n, "access", "on")


def declare(n: Node, topic: str, personal: dict[str, Any] | None = MASK, **more: Any) -> None:
    """The mode shadow also stores records that cannot be masked."""
    document = {"kind": "Topic", "name": topic, "team": "shop", "mode": "shadow", "value": {"format": "json", "schema": SCHEMA},
                **({"personal": personal} if personal else {}), **more}
    writ(n, "apply", "-f", "-", stdin=json.dumps(document))


def clear(n: Node, topic: str, principal: str = "anonymous") -> None:
    apply(n, {"kind": "Grant", "name": topic.replace(".", "-"), "principals": [principal], "topics": [topic], "personal": True})


def revoke(n: Node, topic: str) -> None:
    writ(n, "delete", "grant", topic.replace(".", "-"))


def read(n: Node, topic: str, *words: str) -> list[dict[str, Any]]:
    return [json.loads(line) for line in n.kcat("-C", "-t", topic, "-e", "-q", "-J", "-X", "fetch.wait.max.ms=50", *words).stdout.splitlines()]


def values_of(records: list[dict[str, Any]]) -> list[Any]:
    return [json.loads(record["payload"]) for record in records]


@contextlib.contextmanager
def shared() -> Iterator[tuple[EventsNode, Receiver]]:
    with Receiver() as r, EventsNode("--set", "groups-partitions=1") as n:
        set_up(n)
        apply(n, POLICY)
        yield n, r


def test_consumers_get_masked_records_in_every_codec(n: EventsNode, _: Receiver) -> None:
    declare(n, "shop.codecs")
    for i, codec in enumerate(CODECS):
        n.produce("shop.codecs", [person(20 * i + k) for k in range(20)], "-z", codec)
    masked = [{"n": i} for i in range(100)]
    records = read(n, "shop.codecs")
    assert values_of(records) == masked and all(r["headers"] == ["writ-masked", "shop.codecs"] for r in records), records
    assert values_of(read(n, "shop.codecs", "-o", "33", "-X", "fetch.message.max.bytes=1")) == masked[33:]
    assert MARKER in writ(n, "read", "shop.codecs")


def test_clearance_changes_on_an_open_connection(n: EventsNode, _: Receiver) -> None:
    declare(n, "shop.open", personal=None)
    stream = Stream(n, "shop.open")
    with contextlib.closing(KafkaConsumer(bootstrap_servers=n.kafka, consumer_timeout_ms=60000, auto_offset_reset="earliest")) as consumer:
        consumer.assign([TopicPartition("shop.open", 0)])
        steps = [(lambda: None, True), (lambda: declare(n, "shop.open"), False), (lambda: clear(n, "shop.open"), True),
                 (lambda: revoke(n, "shop.open"), False)]
        for i, (change, is_real) in enumerate(steps):
            change()
            n.events("GET", path_of("shop.open"))  # the gateway has the new view once it has served a request
            n.produce("shop.open", [person(i)])
            expected = json.loads(person(i)) if is_real else {"n": i}
            assert json.loads(next(consumer).value) == expected
            assert stream.value() == expected
    stream.close()


def withheld_offsets(n: EventsNode, topic: str, **query: Any) -> list[int]:
    offsets = []
    for _ in range(20):
        got = page(n, topic, **query)
        assert all(gap["reason"] == "withheld" for gap in got.get("gaps", [])), got
        offsets += [offset for gap in got.get("gaps", []) for offset in range(gap["from"], gap["to"])]
        if not got["more"]:
            break
        query["cursor"] = got["next"]
    return sorted(offsets)


def test_withheld_records_are_gaps(n: EventsNode, _: Receiver) -> None:
    declare(n, "shop.gaps")
    for lines in [MARKER], [MARKER], [person(2), MARKER], [MARKER], [MARKER], [person(6)], [MARKER]:
        n.produce("shop.gaps", lines)
    assert [r["offset"] for r in read(n, "shop.gaps")] == [2, 6]
    assert [item["offset"] for item in all_pages(n, "shop.gaps")] == [2, 6]
    assert [item["offset"] for item in all_pages(n, "shop.gaps", order="newest")] == [6, 2]
    for query in {}, {"order": "newest"}, {"limit": 1}, {"where": "/n=0"}:
        assert withheld_offsets(n, "shop.gaps", **query) == [0, 1, 3, 4, 5, 7], query
    assert "gaps" not in page(n, "shop.gaps", token=n.status["token"])
    writ(n, "user", "add", "gus", "--password-file", "-", stdin="a long enough password")
    apply(n, {"kind": "Grant", "name": "gus", "principals": ["gus"], "role": "consumer", "topics": ["shop.gaps"], "groups": ["*"]})
    apply(n, {"kind": "Grant", "name": "gaps", "principals": ["anonymous"], "role": "producer", "topics": ["shop.gaps"], "transactional_ids": ["gaps"]})
    for words, warns in ([], True), (["--from", "7"], True), (["--from", "6", "--to", "7"], False):
        done = subprocess.run([BINARY, "read", "shop.gaps", *words], capture_output=True, text=True, timeout=100, check=True,
                              env=dict(os.environ, WRIT_SERVER=n.me["admin"], WRIT_TOKEN="gus:a long enough password"))
        assert ("are withheld" in done.stderr) == warns and "No records" not in done.stderr, (words, done.stderr)
    with contextlib.closing(KafkaConsumer(bootstrap_servers=n.kafka, auto_offset_reset="earliest", fetch_max_wait_ms=50)) as consumer:
        consumer.assign([partition := TopicPartition("shop.gaps", 0)])
        offsets: list[int] = []
        wait(lambda: offsets.extend(r.offset for r in consumer.poll(100).get(partition, [])) or consumer.position(partition) == 8)
        assert offsets == [2, 6]
    assert n.metric('writ_masked_withheld_total{topic="shop.gaps"}') >= 6
    wait(lambda: "cannot be masked" in writ(n, "status"))
    with Client(n) as client:
        producer = Transactions(client, "gaps")
        for commit in False, True:
            producer.produce("shop.gaps", MARKER.encode())
            producer.end(commit)
    wait(lambda: withheld_offsets(n, "shop.gaps", partition=0, from_=8) == [10])
    assert MARKER not in n.log()


def test_filters_see_only_masked_records(n: EventsNode, _: Receiver) -> None:
    declare(n, "shop.search")
    n.produce("shop.search", [person(1), person(2)])
    root = n.status["token"]
    for _round in range(2):  # the second finds both feeds in the cache
        for guess in {"where": f"/email={MARKER}-1@example.com"}, {"contains": MARKER + "-1"}:
            assert len(all_pages(n, "shop.search", token=root, **guess)) == 1
            assert all_pages(n, "shop.search", **guess) == []
        assert [item["value"] for item in all_pages(n, "shop.search", where="/n=2")] == [{"n": 2}]

    async def first_message() -> Any:
        async with websockets.connect(n.url().replace("http", "ws", 1) + path_of("shop.search", from_="earliest")) as ws:
            return await receive(ws, "record")
    message = json.dumps(asyncio.run(first_message()))
    assert "writ-masked" in message and MARKER not in message, message


def test_quarantines_need_clearance(n: EventsNode, _: Receiver) -> None:
    declare(n, "shop.strict", mode="quarantine")
    n.produce("shop.strict", [MARKER])
    denied = n.kcat("-C", "-t", "shop.strict.quarantine", "-e", check=False)
    assert "authorization failed" in denied.stderr and MARKER not in denied.stdout, denied
    reply = n.events("GET", path_of("shop.strict.quarantine"))
    assert reply.status == 401 and "personal: true" in reply.json["detail"], reply
    assert n.events("POST", "/v1/topics/shop.strict.quarantine/queues/g/take?from=earliest").status in (401, 403)
    clear(n, "shop.strict")
    assert [r["payload"] for r in read(n, "shop.strict.quarantine")] == [MARKER]


def test_queues_keep_the_real_record_as_a_dead_letter(n: EventsNode, _: Receiver) -> None:
    declare(n, "shop.jobs", queue={"dead_letters": "keep"})
    assert take(n, "http") == []
    with Worker(n, "shop.jobs", "share") as worker:
        n.produce("shop.jobs", [person(0), MARKER, person(2)])
        worker.process({0: ACCEPT, 2: REJECT})
    items = take_exactly(n, "http", 2)
    assert [item["value"] for item in items] == [{"n": 0}, {"n": 2}]
    assert report(n, "http", "acknowledge", items[:1]).status < 300 and report(n, "http", "reject", items[1:]).status < 300
    for group in "http", "share":
        path = path_of(f"shop.jobs.dead.{group}")
        wait(lambda p=path: n.events("GET", p, headers=bearer(n.status["token"])).body.count(b'"offset"') == 2)
        real = writ(n, "read", f"shop.jobs.dead.{group}", "-o", "json")
        assert f"{MARKER}-2" in real and "cannot be masked" in real and "writ-masked" not in real, real
        assert values_of(read(n, f"shop.jobs.dead.{group}")) == [{"n": 2}]


def test_webhooks_have_their_teams_clearance(n: EventsNode, r: Receiver) -> None:
    declare(n, "shop.hooked")
    apply(n, r.hook("all", "shop.hooked"), r.hook("guess", "shop.hooked", filter={"where": [f"/email={MARKER}-0@example.com"]}),
          r.hook("reason", "shop.hooked", filter={"header": ["writ-retry-reason=late"]}))

    def is_blocked(name: str) -> bool:
        return "tests masked data" in (n.http("GET", f"/v1/webhooks/{name}/status")[1]["reason"] or "")

    steps = [(lambda: None, False), (lambda: clear(n, "shop.hooked", "team:shop"), True), (lambda: revoke(n, "shop.hooked"), False)]
    for i, (change, is_real) in enumerate(steps):
        change()
        n.events("GET", path_of("shop.hooked"))  # as above
        n.produce("shop.hooked", [person(i)])
        wait(lambda k=i: k in r.numbers("all"))
        wait(lambda cleared=is_real: is_blocked("guess") != cleared and is_blocked("reason") != cleared)
        wait(lambda k=i: r.numbers("guess") == ({0} if k else set()))  # the record has waited for the clearance
        assert {MARKER.encode() in d.body for d in r.of("all") if d.json["n"] == i} == {is_real}


def test_erased_records_leave_streams_and_caches(n: EventsNode, _: Receiver) -> None:
    declare(n, "shop.erased", personal=None)
    n.produce("shop.erased", [person(i) for i in range(3)])
    stream = Stream(n, "shop.erased")  # keeps the topic's feeds
    assert len(all_pages(n, "shop.erased")) == 3
    writ(n, "erase", "shop.erased", "--partition", "0", "--offsets", "1", "--accept", "loses-records", "--no-wait")
    assert [item["offset"] for item in all_pages(n, "shop.erased")] == [0, 2]
    assert [r["offset"] for r in read(n, "shop.erased")] == [0, 2]
    n.produce("shop.erased", [person(3)])
    assert stream.value()["n"] == 3
    stream.close()


def test_tls_network_threads_and_large_reads() -> None:
    with tempfile.TemporaryDirectory() as directory:
        authority = Authority(directory)
        file = authority.issue("node", "127.0.0.1")
        with EventsNode("--set", "cores=16", "--set", "listener=tls=127.0.0.1:0 tls=on", "--set", f"tls-certificate={file}",
                        "--set", f"tls-key={file}") as n:
            set_up(n)
            declare(n, "shop.large", partitions=3)
            n.produce("shop.large", [json.dumps({"n": i, "email": MARKER, "text": "x" * 1000}) for i in range(3000)])
            tls = next(one for one in json.loads(writ(n, "status", "-o", "json"))["listeners"] if one["name"] == "tls")
            for address, words in (n.kafka, ()), (tls["address"], ("-X", "security.protocol=ssl", "-X", f"ssl.ca.location={authority.path}")):
                got = subprocess.run(["kcat", "-b", address, "-C", "-t", "shop.large", "-e", "-q", "-X", "fetch.wait.max.ms=50", *words], text=True,
                                     capture_output=True, timeout=120, check=True).stdout
                assert MARKER not in got and sorted(json.loads(line)["n"] for line in got.splitlines()) == list(range(3000))


@suite("soak")
def test_long_followers_and_other_gateways_mask() -> None:
    with EventsCluster("--set", "rack=rack%i") as c:
        set_up(c)
        declare(c, "shop.near", replicas=3)
        c.produce("shop.near", [person(i) for i in range(10)])
        for number in 1, 2, 3:
            assert values_of(read(c, "shop.near", "-X", f"client.rack=rack{number}")) == [{"n": i} for i in range(10)]
            assert [item["value"] for item in all_pages(c, "shop.near", at=number)] == [{"n": i} for i in range(10)]
            assert all(MARKER in item["value"]["email"] for item in all_pages(c, "shop.near", at=number, token=c.status["token"]))
        assert sum(c.metric("writ_fetch_follower_bytes_total", at=number) for number in (1, 2, 3)) > 0


@suite("soak")
def test_long_a_node_without_a_lease_shows_nothing_of_records() -> None:
    """It cannot know whether the other nodes have added a mask or revoked a clearance."""
    with EventsCluster() as c:
        set_up(c)
        declare(c, "shop.cut", replicas=1, index=["/email"], retry=["1h"])
        clear(c, "shop.cut", "ada")
        ada = writ(c, "token", "add", "ada", "--role", "administrator").strip()
        c.produce("shop.cut", [person(0), '{"n": "invalid"}'])
        job = take_exactly(c, "mail", 1, topic="shop.cut")
        wait(lambda: served(c, "mail", f"release?receipt={job[0]['receipt']}&reason={MARKER}", topic="shop.cut").status == 200)
        leader = c.partition("shop.cut")["leader"]
        ways = {"prove shop.cut 0 0 --out -": MARKER, f"trace {MARKER}-0@example.com": "shop.cut/0@0",
                "rejections": "payload.invalid", "group records mail -t shop.cut": MARKER}

        def shown(token: str) -> list[bool]:
            env = dict(os.environ, WRIT_SERVER=c.node(leader)["admin"], WRIT_TOKEN=token)
            return [text in subprocess.run([BINARY, *words.split()], env=env, text=True, capture_output=True, timeout=100, check=False).stdout
                    for words, text in ways.items()]

        wait(lambda: all(shown(ada)))
        c.call("kill", *(other for other in (1, 2, 3) if other != leader))
        wait(lambda: not any(shown(ada)))
        wait(lambda: all(shown(c.status["token"])))


if __name__ == "__main__":
    main(sys.modules[__name__])
