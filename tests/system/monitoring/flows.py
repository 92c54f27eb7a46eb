"""Who writes and reads: GET /v1/flows, writ flows, writ describe topic and the AsyncAPI operations."""
import base64
import contextlib
import json
import os
import subprocess
import sys
from pathlib import Path
from typing import Any

from kafka import KafkaConsumer, KafkaProducer, TopicPartition
from kafka.errors import KafkaError
from kafka.structs import OffsetAndMetadata
from suites import suite
from support.command_line import apply, writ
from support.events_node import EventsCluster, EventsNode
from support.webhook_receiver import Receiver

import node

sys.path.insert(0, os.path.join(node.ROOT, "governance/clients/python"))
from writ_sign import Signer

CASE_DEFAULTS = suite("gate")
FAST = ("--set", "group-lag-interval=200ms", "--set", "groups-partitions=3")
OBJECTS = {"format": "json", "schema": {"type": "object"}}


def flows(n: Any, topic: str, query: str = "") -> dict[str, Any]:
    status, body, _ = n.http("GET", f"/v1/flows?topic={topic}{query}")
    assert status == 200, body
    return dict(body["items"][0])


def totals(item: dict[str, Any]) -> dict[str, tuple[int, int]]:
    return {p["key_id"] or p["client_id"]: (p["records"], p["rejected"]) for p in item["producers"]}


def commit(n: Any, group: str, topic: str, offset: int) -> None:
    with contextlib.closing(KafkaConsumer(bootstrap_servers=n.kafka.split(","), group_id=group)) as consumer:
        consumer.commit({TopicPartition(topic, 0): OffsetAndMetadata(offset, "")})


def new_key(n: Any, name: str) -> tuple[dict[str, str], Signer]:
    made = subprocess.run([node.BINARY, "key", "new", "--kid", f"till/{name}", "--out", f"{n.base}/{name}", "-o", "json"],
                          check=True, capture_output=True, text=True)
    return {"id": name, "public_key": json.loads(made.stdout)["public_key"]}, Signer.from_file(f"{n.base}/{name}")


def write_signed(n: Any) -> None:
    (a, first), (b, second) = new_key(n, "a"), new_key(n, "b")
    apply(n, {"kind": "Producer", "name": "till", "team": "shop", "topics": ["shop.signed"], "keys": [a, b]},
          {"kind": "Topic", "name": "shop.signed", "team": "shop", "partitions": 1, "value": OBJECTS, "signing": {"required": True}})
    with contextlib.closing(KafkaProducer(bootstrap_servers=n.kafka, acks="all", linger_ms=60000)) as producer:
        for batch in ([(first, b"{}"), (first, b"{}"), (second, b"{}"), (first, b"{}")], [(second, b"7")]):
            for signer, value in batch:
                producer.send("shop.signed", value, headers=[("x-jws-signature", signer.sign("shop.signed", None, value))])
            with contextlib.suppress(KafkaError):
                producer.flush()
    assert totals(flows(n, "shop.signed")) == {"till/a": (3, 0), "till/b": (1, 1)}


def check_differences(n: Any) -> None:
    apply(n, {"kind": "Grant", "name": "idle", "principals": ["ada", "anonymous"], "role": "consumer",
              "topics": ["shop.orders"], "groups": ["billing"]})
    found = {(d["kind"], d["name"], d["document"]) for d in flows(n, "shop.orders")["differences"]}
    assert found == {("unused_permission", "ada", "Grant/idle")}, found
    apply(n, {"kind": "Topic", "name": "other", "team": "shop", "value": OBJECTS})
    n.produce("other", ["{}"], check=False)
    found = {(d["kind"], d["name"], d["document"]) for d in flows(n, "other")["differences"]}
    assert found == {("undeclared_writer", "anonymous", None), ("unread_topic", None, None)}, found
    text = writ(n, "flows")
    assert all(word in text for word in ("till/a", "billing", "UNVERIFIED", "Grant/idle", "unread_topic")), text
    assert "checkout" in writ(n, "describe", "topic", "shop.orders")
    assert "a prefix followed by *" in writ(n, "flows", "*.orders")
    assert "a prefix followed by *" not in writ(n, "flows", "shop.*")
    assert "--topic is ignored" in writ(n, "flows", "other", "--topic", "shop.orders")
    page = n.http("GET", "/v1/flows?limit=1&topic=shop.*")[1]
    assert n.http("GET", f"/v1/flows?topic=shop.*&cursor={page['next']}")[1]["items"][0]["topic"] == "shop.signed"


def check_asyncapi(n: Any) -> None:
    _, document, fields = n.http("GET", "/v1/asyncapi.json?topic=shop.orders")
    seen = {(o["action"], *o["x-writ-observed"].values()) for o in document["operations"].values() if "x-writ-observed" in o}
    assert seen == {("send", "producer", "anonymous"), ("receive", "group", "billing"), ("receive", "consumer", "anonymous"),
                    ("receive", "http_reader", "anonymous")}, seen
    assert n.http("GET", "/v1/asyncapi.json?topic=shop.orders", headers={"If-None-Match": fields["ETag"]})[0] == 304
    assert len(n.http("GET", "/v1/asyncapi.json?topic=shop.orders&observed=false")[1]["operations"]) == 2
    assert "x-writ-observed" in writ(n, "export", "--asyncapi")
    assert "x-writ-observed" not in writ(n, "export", "--asyncapi", "--no-observed")


def check_every_use_counts(n: Any) -> None:
    path = "/v1/topics/shop.jobs"
    readers = {"worker": ("POST", f"{path}/queues/w/take?wait=0s"), "retrier": ("GET", f"{path}.retry-1.g/records"),
               "downloader": ("GET", f"{path}/objects/sha256:{'0' * 64}"), "prover": ("GET", f"{path}/statement?partition=0&offset=0"),
               "tracer": ("GET", "/v1/trace/order-1")}
    writers = {"uploader": ("PUT", f"{path}/objects", b"invoice"), "repeater": ("POST", f"{path}/records", {})}
    n.make_topic("shop.jobs", writers=("anonymous", *writers), value=OBJECTS, retry=["1h"], attachments={"max_size": "1MiB"},
                 once={"header": "id"})
    n.produce("shop.jobs", ["{}"], "-H", "id=1", "-H", "x-correlation-id=order-1")
    apply(n, {"kind": "Policy", "name": "hooks", "webhooks": {"networks": ["127.0.0.1"]}},
          {"kind": "Grant", "name": "w", "principals": list(writers), "role": "producer", "topics": ["shop.jobs"]},
          {"kind": "Grant", "name": "r", "principals": [*readers, "anonymous", "team:shop", "idle"], "role": "consumer",
           "topics": ["shop.jobs"], "groups": ["*"]})

    def unused() -> set[str]:
        return {a["principal"] for a in flows(n, "shop.jobs")["allowed"] if not a["used"]}

    assert unused() == {*readers, *writers, "anonymous", "team:shop", "idle"}
    n.produce("shop.jobs.retry-1.g", ["{}"], "-H", "id=1", "-H", "writ-retry-reason=later")
    writ(n, "access", "on", "--accept", "no-administrator")
    for name, call in (readers | writers).items():
        assert n.http("PUT", f"/v1/users/{name}", {"password": "a long password"})[0] == 200
        login = {"Authorization": "Basic " + base64.b64encode(f"{name}:a long password".encode()).decode(), "id": "1"}

        def use(call: Any = call, login: Any = login) -> Any:
            return n.events(*call, headers=login, admin=True)

        node.wait(lambda who=name: use() and who not in unused(), 60, use)
    worker = {"Authorization": "Basic " + base64.b64encode(b"worker:a long password").decode()}
    assert n.events("POST", f"{path}/queues/second/take?wait=30s", headers=worker, admin=True).json["items"]
    assert "worker" in [r["name"] for r in flows(n, "shop.jobs")["http_readers"]]
    with Receiver() as receiver:
        apply(n, receiver.hook("h", "shop.jobs"))
        assert unused() == {"idle"}
        n.produce("shop.jobs", ["{}"], "-H", "id=2")
        node.wait(lambda: receiver.of("h"))
        assert "admin" not in [r["name"] for r in flows(n, "shop.jobs")["http_readers"]]
        writ(n, "delete", "webhook", "h")
    assert unused() == {"idle"}


def check_hidden_groups(n: Any) -> None:
    words = writ(n, "token", "add", "lead", "--role", "owner", "--prefix", "shop.").split()
    token = next(word for word in words if word.startswith("writ_"))
    note = "groups that you may not describe"
    for command in (("flows",), ("describe", "topic", "shop.orders")):
        text = writ(n, *command, by=token)
        assert note in text and "billing" not in text, text
    assert note not in writ(n, "flows", "shop.signed", by=token)
    assert flows(n, "shop.orders")["groups_hidden"] is False


def test_writers_readers_and_differences() -> None:
    with EventsNode(*FAST) as n:
        n.make_topic("shop.orders", value=OBJECTS)
        n.produce("shop.orders", ["{}"] * 10, "-X", "client.id=checkout")
        n.produce("shop.orders", ["7"], "-X", "client.id=checkout", check=False)
        assert n.events("POST", "/v1/topics/shop.orders/records", {"a": 1}).status == 200
        assert totals(flows(n, "shop.orders")) == {"checkout": (10, 1), "writ-http": (1, 0)}
        n.consume("shop.orders")
        assert len(n.events("GET", "/v1/topics/shop.orders/records?from=earliest").json["items"]) == 11
        for offset in (2, 7):
            commit(n, "billing", "shop.orders", offset)
            node.wait(lambda lag=11 - offset: [g["lag"] for g in flows(n, "shop.orders")["groups"]] == [lag])
        node.wait(lambda: [r["records"] for r in flows(n, "shop.orders")["http_readers"]] == [11])
        item = flows(n, "shop.orders", "&series=true")
        assert [c["records"] for c in item["consumers"]] == [11], item
        group, producer = item["groups"][0], item["producers"][0]
        assert group["records"] == 5 and group["lag_seconds"] > 0 and 9 in group["series"]["lag"], group
        assert sum(producer["series"]["records"]) == 10 and producer["producer"] == "web", producer
        write_signed(n)
        check_differences(n)
        check_asyncapi(n)
        writ(n, "delete", "group", "billing")
        node.wait(lambda: [g["lag"] for g in flows(n, "shop.orders")["groups"]] == [None])
        assert not n.http("GET", "/v1/activity/topics?search=shop.orders")[1]["items"][0]["lag"]
        check_every_use_counts(n)
        check_hidden_groups(n)


def test_nodes_are_merged_and_flows_survive_restarts() -> None:
    with EventsCluster() as c:
        c.make_topic("shop.t", partitions=3)
        for partition in range(3):
            c.produce("shop.t", ["x"], "-p", str(partition), "-X", "client.id=app")
        assert totals(flows(c, "shop.t")) == {"app": (3, 0)}, flows(c, "shop.t")
        victim = next(leader for leader in c.leaders("shop.t") if leader != c.me["id"])
        node.wait(lambda: any(b"shop.t" in f.read_bytes() for f in Path(c.node(victim)["data"]).glob("flows.*")))
        since = flows(c, "shop.t")["since"]
        c.call("kill", str(victim))
        assert c.http("GET", "/v1/flows")[1]["missing"] == [victim]
        assert c.http("GET", "/v1/asyncapi.json")[1]["x-writ-missing-nodes"] == [victim]
        assert f"Node {victim} did not respond" in c.writ("flows").stdout
        assert f"no answer from node {victim}" in c.writ("audit").stderr
        item = flows(c, "shop.t")
        assert item["missing"] == [victim] and "uncertain" in item["differences"][0]["detail"], item
        c.call("start", str(victim))
        node.wait(lambda: c.http("GET", "/v1/flows")[1]["missing"] == [])
        assert totals(flows(c, "shop.t")) == {"app": (3, 0)}, flows(c, "shop.t")
        assert flows(c, "shop.t")["since"] == since
        written = flows(c, "shop.t")["producers"][0]["last_seen"]
        c.call("kill", str(victim))
        for file in Path(c.node(victim)["data"]).glob("flows.*"):
            file.unlink()
        c.call("start", str(victim))
        node.wait(lambda: flows(c, "shop.t")["since"] > written)
        node.wait(lambda: "earlier use is not known" in flows(c, "shop.t")["differences"][0]["detail"])


@suite("soak")
def test_a_restarted_node_forgets_saved_lag() -> None:
    with EventsCluster(*FAST) as c:
        c.make_topic("shop.t", partitions=1)
        c.produce("shop.t", ["x"] * 5)
        commit(c, "billing", "shop.t", 2)
        node.wait(lambda: [g["lag"] for g in flows(c, "shop.t")["groups"]] == [3])
        coordinator = c.http("GET", "/v1/groups/billing")[1]["coordinator"]
        other = next(n["id"] for n in c.status["nodes"] if n["id"] != coordinator)
        c.make_topic("shop.other", partitions=3)
        for partition in range(3):  # a new flow makes each node save its table soon
            c.produce("shop.other", ["x"], "-p", str(partition))
        node.wait(lambda: any(b"shop.other" in f.read_bytes() for f in Path(c.node(coordinator)["data"]).glob("flows.*")))
        c.call("kill", str(coordinator))
        node.wait(lambda: c.writ("delete", "group", "billing", at=other, check=False).returncode == 0)
        c.call("start", str(coordinator), "--wait")
        node.wait(lambda: flows(c, "shop.t")["missing"] == [])
        node.wait(lambda: [g["lag"] for g in flows(c, "shop.t")["groups"]] == [None], 30)


node.main(sys.modules[__name__])
