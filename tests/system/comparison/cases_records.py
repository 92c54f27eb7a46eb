"""Sending and reading records by command and over HTTP, queues, webhooks, signatures and personal data."""
import asyncio
import base64
import hashlib
import hmac
import json
from typing import Any

import websockets
from support.webhook_receiver import POLICY, Delivery

import node
from comparison import wire
from comparison.cases_cluster import compare_health
from comparison.results import parse_headers, parse_output
from comparison.shop import (
    BREAKS,
    JSON,
    KEY,
    LOSES,
    PROTOBUF,
    commit,
    open_shop,
    operate,
    order,
    produce,
    row,
    topic,
)
from comparison.side import Side

ORDERS = "/v1/topics/shop.orders"
TRACE_ID = "4bf92f3577b34da6a3ce929d0e0e4736"
EVENT = {"specversion": "1.0", "id": "e-1", "source": "/till", "type": "Sold"}
ANYTHING = {"format": "json", "schema": {}}
PAYMENT = {"type": "record", "name": "Payment", "fields": [{"name": name, "type": kind} for name, kind in {
    "id": "long", "note": ["null", "string"], "rate": "float", "data": "bytes", "day": {"type": "int", "logicalType": "date"},
    "amount": {"type": "bytes", "logicalType": "decimal", "precision": 9, "scale": 2}, "either": ["int", "long"],
    "at": {"type": "long", "logicalType": "timestamp-millis"}, "state": {"type": "enum", "name": "State", "symbols": ["OPEN"]}}.items()]}
# For each format: the contract's value, and stored values.
FORMATS: dict[str, tuple[dict[str, Any], list[bytes]]] = {
    "avro": ({"format": "avro", "schema": PAYMENT}, [b"\x82\x80\x80\x80\x80\x80\x80\x20\2\4hi\xcd\xcc\xcc\x3d\4\0\xff\x14\4\4\xd2\2\2\xd0\x0f\0",
                                                    b"\1\0\0\0\xc0\x7f\0\0\0020\0\0\0\0"]),
    "protobuf": (PROTOBUF, [b"\n\3p-1\x10\x81\x80\x80\x80\x80\x80\x80\x10\x18\1\x22\2\0\xff\x2a\4\xcd\xcc\xcc\x3d\x32\5\n\1a\x10\1\x3a\2\x08\1\x48\0", b""]),
    "msgpack": (ANYTHING | {"format": "msgpack"}, [b"\x83\xa1a\x92\1\xc0\xa1b\xca\x3d\xcc\xcc\xcd\xa1c\xc3", b"\xcf" + b"\xff" * 8]),
    "json": (ANYTHING, ['{"n": 1.50, "big": 9007199254740993, "text": "é\\n\\u001b"}'.encode(), b"[1e3, null]"]),
    "bytes": ({"format": "bytes"}, [b"plain text", b"\0\xff"]),
}


def sending(s: Side) -> None:
    open_shop(s)
    produce(s, "shop.orders", 0)
    s.run(f"send shop.orders '{order(1)}' --key o-1 -H origin=web")
    s.run("send shop.orders -o json", f"{order(2)}\n{order(3)}\n")
    s.run("send shop.orders", order(-1), fails=True)
    s.run("send shop.orders -o json", "{}", fails=True)
    for events in True, False:
        s.http(f"POST {ORDERS}/records?key=o-4&header=origin:web", order(4), events=events)
    for query, body, headers in (
            ("", order(5), {"traceparent": f"00-{TRACE_ID}-00f067aa0ba902b7-01"}),
            ("?split=true", f"[{order(6)}, {order(7)}]", {}),
            ("", f"{order(8)}\n{order(9)}\n", {"Content-Type": "application/x-ndjson"}),
            ("?envelope=true", {"key": "o-10", "value": {"id": "o-10"}, "headers": [{"name": "a", "value": "b"}]}, {}),
            *[("", order(11), {"Idempotency-Key": "first"})] * 2):
        s.http(f"POST {ORDERS}/records{query}", body, headers, events=True)
    s.http(f"POST {ORDERS}/records", order(12), {"Idempotency-Key": "first"}, events=True, fails=True)
    s.http(f"POST {ORDERS}/records", "{", events=True, fails=True)
    s.http(f"POST {ORDERS}/records", f"{order(12)}\n{order(-2)}\n", {"Content-Type": "application/x-ndjson"}, events=True, fails=True)
    s.http(f"POST {ORDERS}/records?partition=9", order(12), events=True, fails=True)
    s.http("POST /v1/topics/absent/records", "{}", events=True, fails=True)
    for end in "", "/partitions/0":
        s.http(f"POST /topics/shop.orders{end}", {"records": [{"key": {"b": 1, "a": 2}, "value": {"id": "o-13"}}]},
               {"Content-Type": "application/vnd.kafka.json.v2+json"}, events=True)
    for start in "", "/kafka":
        s.http(f"POST {start}/v3/clusters/{s.n.status['cluster_id']}/topics/shop.orders/records",
               {"value": {"type": "JSON", "data": {"id": "o-14"}}}, events=True)
    s.http(f"OPTIONS {ORDERS}/records", None, {"Origin": "http://localhost:3000", "Access-Control-Request-Method": "POST"}, events=True)
    s.get("/v1/topics", events=True, fails=True)


def reading(s: Side) -> None:
    s.show("read shop.orders", "read shop.orders --from start --limit 3", "read shop.orders --key o-1", "read shop.orders -p 0 --from 1 --to 3")
    for query in "", "&raw=true&limit=2", "&key=o-4", "&where=/id=o-2", "&header=origin=web", "&fields=/id&limit=2":
        s.get(f"{ORDERS}/records?from=earliest{query}", events=True)
    s.get(f"{ORDERS}/records?order=newest&limit=2")
    s.get(f"{ORDERS}/records?from=earliest&limit=2", headers={"Accept": "text/event-stream"}, events=True, shape=events_of)
    cursor = s.alias(s.get(f"{ORDERS}/records?from=earliest&limit=2", events=True)["next"], "cursor")
    s.http(f"POST {ORDERS}/commits", {"group": "pages", "cursor": cursor}, events=True)
    ticket = s.http(f"POST {ORDERS}/tickets", {"ttl": "1h", "key": "o-1"}, new="ticket")["ticket"]
    s.get(*(f"{ORDERS}/records?limit=1&{query}" for query in (f"cursor={cursor}", "group=pages", f"from=earliest&ticket={ticket}")), events=True)
    s.note("messages of a WebSocket", asyncio.run(receive(f"{s.n.url().replace('http', 'ws', 1)}{ORDERS}/records?from=earliest&limit=2")))
    s.get("/v1/trace/o-1", f"/v1/trace/{TRACE_ID}", until=lambda trace: trace["items"])
    s.show("trace o-1")
    s.get("/v1/rejections", f"{ORDERS}/rejections", until=lambda page: len(page["items"]) >= 4)
    s.show("rejections", "rejections --topic shop.orders --code payload.invalid", "describe topic shop.orders", "flows", "get topics --size")
    s.get(f"{ORDERS}/partitions", f"{ORDERS}/offsets", "/v1/flows", "/v1/activity/topics", "/v1/activity/groups")
    s.get("/v1/activity", shape=totals_of)
    for number in 1, -1:
        s.show("explain shop.orders -", stdin=order(number), fails=number < 0)
        s.http(f"POST {ORDERS}/explain", {"value": order(number)})


async def receive(url: str) -> list[Any]:
    async with asyncio.timeout(100), websockets.connect(url, open_timeout=100) as connection:
        return [parse_output(message.encode()) async for message in connection]


def totals_of(activity: dict[str, Any]) -> dict[str, Any]:
    """The minute in which something is counted depends on the clock."""
    return activity | {"items": [
        item | {name: [len(item[name]), sum(item[name])] for name in ("records", "bytes", "rejected")} | {"lag": item["lag"][-1]}
        for item in activity["items"]]}


def events_of(stream: str) -> list[Any]:
    """Server-sent events, without the comments that keep a connection open."""
    fields = (line.partition(": ") for line in stream.splitlines() if line and not line.startswith(":"))
    return [{name: parse_output(value.encode())} for name, _, value in fields]


def formats(s: Side) -> None:
    s.apply(*(topic(name, value) for name, (value, _) in FORMATS.items()))
    for name, (_, values) in FORMATS.items():
        path = f"/v1/topics/shop.{name}/records"
        s.kafka("Produce", wire.produce_request(f"shop.{name}", wire.batch(s.record_time_ms, *values)), 9)
        s.show(f"read shop.{name}", f"read shop.{name} --readable")
        s.get(f"{path}?from=earliest", events=True)
        s.http(f"POST {path}", json.dumps(s.reply.json["items"][0]["value"]), events=True)
        s.get(f"{path}?from=earliest&raw=true", events=True)


def older_schemas(s: Side) -> None:
    """Values of an earlier schema version, and one that no version can decode."""
    for schema, values in (row(), [b"\2"]), (row("note"), [b"\4\2a", b"\xff"]):
        s.apply(topic("rows", {"format": "avro", "schema": schema, "compatibility": "NONE"}, mode="shadow"))
        s.kafka("Produce", wire.produce_request("shop.rows", wire.batch(s.record_time_ms, *values)), 9)
    s.show("read shop.rows", "read shop.rows --raw")
    s.get("/v1/topics/shop.rows/records?from=earliest", events=True)
    s.run("send shop.rows --envelope", '{"key": "k", "value": {"id": 3, "note": "b"}}')
    s.http("POST /v1/topics/shop.avro/records", {"id": "many"}, events=True, fails=True)


def attachments(s: Side) -> None:
    s.apply(topic("files", attachments={"max_size": "1MiB"}))
    digest = hashlib.sha256(b"an invoice").hexdigest()
    s.http("PUT /v1/topics/shop.files/objects", b"an invoice", {"Content-Type": "text/plain"}, events=True)
    s.http(f"POST /v1/topics/shop.files/records?header=writ-object:sha256:{digest}", order(1), events=True)
    for headers in {}, {"Range": "bytes=3-5"}:
        s.get(f"/v1/topics/shop.files/objects/{digest}", headers=headers, events=True)


def duplicates(s: Side) -> None:
    s.apply(topic("once", once={"header": "id"}))
    for _ in range(2):
        s.http("POST /v1/topics/shop.once/records?header=id:1", order(1), events=True)
        s.http("POST /v1/topics/shop.once/records?header=id:2&split=true", f"[{order(2)}, {order(3)}]", events=True)
    for _ in range(2):
        s.run("send shop.once -H id=4", order(7))
    s.show("read shop.once")


def quarantine(s: Side) -> None:
    s.apply(topic("checked", mode="quarantine"))
    produce(s, "shop.checked", 1, -1)
    s.show("read shop.checked.quarantine")
    s.apply(topic("checked", ANYTHING, mode="quarantine"), flags=BREAKS)
    s.show("redrive shop.checked --dry-run")
    operate(s, "/v1/topics/shop.checked/redrives", {"dry_run": True})
    s.run("redrive shop.checked")
    s.http("POST /v1/topics/shop.checked/redrive")
    s.show("read shop.checked")


def groups(s: Side) -> None:
    commit(s, "billing", "shop.orders", 2)
    s.get("/v1/groups", until=lambda page: all(group["lag"] for group in page["items"]))
    s.show("get groups", "describe group billing", "group reset billing --to earliest")
    s.get("/v1/groups/billing")
    s.run("group reset billing --shift 1 --execute")
    operate(s, "/v1/groups/billing/resets", {"to": "latest", "execute": True})
    s.run("delete group billing")
    s.http("DELETE /v1/groups/pages")


def queues(s: Side) -> None:
    s.apply(topic("jobs", queue={"dead_letters": "keep"}))
    produce(s, "shop.jobs", 0, 1, 2)
    queue = "/v1/topics/shop.jobs/queues/workers"
    items = s.http(f"POST {queue}/take?max=3&wait=60s&lock=5m&from=earliest", events=True)["items"]
    for action, index, more, lag in (("release", 2, {"delay": "1h", "reason": "later"}, 3), ("renew", 0, {"lock": "5m"}, 3),
                                     ("acknowledge", 0, {}, 2), ("reject", 1, {"reason": "no stock"}, 1)):
        s.http(f"POST {queue}/{action}", {"receipts": [items[index]["receipt"]], **more}, events=True)
        # The group's health depends on whether the node has sampled its lag before and after a change.
        s.get("/v1/groups?prefix=workers", until=lambda page, lag=lag: page["items"][0]["lag"] == lag)
    s.get("/v1/topics/shop.jobs.dead.workers/records?from=earliest", until=lambda page: page["items"])
    s.show("describe group workers", "redrive shop.jobs --group workers --dry-run", "group records workers -t shop.jobs")
    operate(s, "/v1/groups/workers/records", {"topic": "shop.jobs"})
    s.run("group records workers -t shop.jobs --retry all")


def signatures(s: Side) -> None:
    s.apply(topic("signed", signing={"required": True}))
    s.write("web.key", KEY)
    s.run("key new --kid web/k3 --out new.key")
    s.run("key add web k1 --public web.key")
    s.http("POST /v1/producers/web/keys", {"id": "k2", "public_key": "PUAXw-hDiVqStwqnTRt-vJyYLM8uxJaMwM1V8Sr0Zgw"})
    signature = s.query("sign --key web.key -t shop.signed --id one --time 2026-01-01T00:00:00Z", stdin=order(1)).strip()
    for number in 1, 2:
        s.query(f"verify --public web.key -t shop.signed --signature '{signature}'", stdin=order(number), fails=number == 2)
    s.run("send shop.signed --sign web.key", order(1))
    produce(s, "shop.signed", 2, fails=True)
    s.show("read shop.signed", "key list web", "key signed web k1")
    s.write("cluster.pub", s.query("audit key", new="audit key"))
    s.run("prove shop.signed 0 0 --out proof")
    s.show("verify-proof proof --public cluster.pub")
    s.get("/v1/producers/web/keys", "/v1/producers/web/keys/k1", "/v1/producers/web/keys/k1/records", "/v1/jwks", "/v1/audit/key",
          "/v1/topics/shop.signed/statement?partition=0&offset=0", f"/v1/audit/statement?topic=shop.signed&time_ms={s.record_time_ms}")
    s.run("key revoke web k1 --reason lost")
    s.http("POST /v1/producers/web/keys/k2/revoke", {"reason": "unused"})


def delivery_result(delivery: Delivery, secret: str) -> dict[str, Any]:
    headers = parse_headers(delivery.headers)
    signed = f"{headers['webhook-id']}.{headers['webhook-timestamp']}.".encode() + delivery.body
    signature = base64.b64encode(hmac.digest(base64.b64decode(secret.removeprefix("whsec_")), signed, "sha256")).decode()
    return {"headers": headers, "is_signed": f"v1,{signature}" in headers["webhook-signature"].split(), **parse_output(delivery.body)}


def compare_deliveries(s: Side, name: str, count: int) -> None:
    """Deliveries can arrive in any order, and more than once."""
    def received() -> dict[str, Delivery]:
        return {d.headers.get("writ-offset", ""): d for d in s.receiver.of(name)}
    node.wait(lambda: len(received()) >= count, seen=received)
    secret = s.run(f"webhook secret {name}", new="secret").strip()
    s.note(f"deliveries to {name}", [delivery_result(d, secret) for _, d in sorted(received().items())])


def deliveries(s: Side) -> None:
    s.apply(POLICY, topic("events", ANYTHING | {"tombstones": "allow"}))
    s.kafka("Produce", wire.produce_request("shop.events", wire.batch(s.record_time_ms, order(1).encode(), None)), 9)
    s.http("POST /v1/topics/shop.events/records", order(2), {f"ce-{name}": value for name, value in EVENT.items()}, events=True)
    s.http("POST /v1/topics/shop.events/records", EVENT | {"data": {"id": "o-3"}}, {"Content-Type": "application/cloudevents+json"}, events=True)
    s.run("send shop.events -H content-type=application/cloudevents+json", json.dumps(EVENT | {"data": {"id": "o-4"}}))
    forms = "value", "cloudevent", "record", "raw"
    s.apply(*(s.receiver.hook(form, "shop.events", start="earliest", format=form, concurrency=1) for form in forms))
    for form in forms:
        compare_deliveries(s, form, 5)


def webhooks(s: Side) -> None:
    for name, source, count, more in (("avro", "avro", 3, {}), ("bytes", "bytes", 3, {"format": "cloudevent"}),
                                      ("batch", "jobs", 1, {"batch_size": 10})):
        s.http(f"PUT /v1/webhooks/{name}", s.receiver.hook(name, f"shop.{source}", start="earliest", **more))
        compare_deliveries(s, name, count)
    path = "/v1/webhooks/value"
    s.query("webhook secret value --public", new="public key")
    s.get("/v1/webhooks", path, f"{path}/status", f"{path}/secret")
    s.show("get webhooks", "describe webhook value")
    s.run("webhook secret value --rotate --keep 1h", new="secret")
    s.http(f"POST {path}/secret", {"keep": "1h"}, new="secret")
    s.http(f"PUT {path}/headers", {"headers": ["X-Shop: one"]})
    s.run("webhook headers value --set", "X-Shop: two\n")
    s.query("webhook headers value")
    key = {"key": "01" * 32}
    s.http("POST /v1/restore/secrets", key | s.http("POST /v1/backups/secrets", key)["items"][0])
    s.receiver.deliveries.clear()
    for action in "test", "pause", "resume":
        s.run(f"webhook {action} value")
        s.http(f"POST {path}/{action}")
    compare_deliveries(s, "value", 1)
    s.http(f"DELETE {path}")
    s.run("delete webhook raw")


def rules(s: Side) -> None:
    s.apply(topic("ruled", rules=[{"name": "small", "expression": "value.total < 10", "message": "The total is too high."}]))
    produce(s, "shop.ruled", 1, 11, fails=True)
    s.show("explain shop.ruled -", stdin=order(11), fails=True)
    s.get("/v1/topics/shop.ruled/rules")


def personal_data(s: Side) -> None:
    s.apply(topic("people", JSON, index=["/id"], personal={"mode": "label", "fields": ["/email"], "subject": "/id"}))
    produce(s, "shop.people", 1, 2, 3)
    s.show("personal list")
    s.get("/v1/personal")
    s.query("personal export --subject o-1", "erase --subject o-1 --dry-run")
    search(s, "/v1/personal/export", {"subject": "o-1"})
    search(s, "/v1/erasures", {"subject": "o-2", "dry_run": True})
    s.run(f"erase --subject o-1 --reference DSR-1 {LOSES}")
    number = s.get("/v1/erasures")["items"][0]["id"]
    s.show("erase list", f"erase status {number}", "read shop.people")
    s.query("erase export")
    s.http("POST /v1/erasures/import", s.get(f"/v1/erasures/{number}", "/v1/erasures/export"))


def search(s: Side, path: str, request: dict[str, Any]) -> None:
    def is_finished(response: dict[str, Any]) -> bool:
        request["search"] = response.get("search")
        return s.reply.status != 202
    s.http(f"POST {path}", request, until=is_finished)


def warnings(s: Side) -> None:
    s.apply(topic("checked", mode="quarantine"), flags=f"{BREAKS} --accept reverts-schema")
    produce(s, "shop.checked", -2)
    s.receiver.respond["/gone"] = lambda _: 410
    s.apply(s.receiver.hook("gone", "shop.signed", start="earliest"))
    s.get("/v1/webhooks/gone/status", until=lambda status: status["state"] == "disabled")
    s.get("/v1/status", until=lambda status: status["quarantines"])
    compare_health(s, True)
    s.run("webhook test gone", fails=True)


def reused_ids(s: Side) -> None:
    """This comes last, because the quarantine that it creates changes the counts of later steps."""
    s.http("POST /v1/topics/shop.once/records?header=id:1", order(4), events=True, fails=s.label != "previous release")
    for total in 5, 6:
        s.http("POST /v1/topics/shop.once/records?header=id:3", f"{order(5, total=total)}\n{order(6)}\n", {"Content-Type": "application/x-ndjson"},
               events=True, fails=total == 6)
    s.show("read shop.once")


PARTS = (sending, reading, formats, older_schemas, attachments, duplicates, quarantine, groups, queues, signatures, deliveries, webhooks,
         rules, personal_data, warnings, reused_ids)
