"""Expressions over stored records: in writ read, in HTTP reads and tickets, and in corrections of every format."""
import asyncio
import base64
import contextlib
import hashlib
import json
import os
import subprocess
import sys
from collections.abc import Iterator
from typing import Any

import websockets
from kafka import KafkaProducer
from suites import suite
from support.command_line import apply, token, writ
from support.events_node import EventsNode
from support.events_reader import Stream, page, path_of, values
from support.events_socket import receive, rejection

from node import BINARY, main, wait

CASE_DEFAULTS = suite("gate")
ORDER = {"type": "object", "additionalProperties": False,
         "properties": {"total": {"type": "number"}, "email": {"type": "string"}, "note": {"type": "string"},
                        "phones": {"type": "object", "additionalProperties": {"type": "string"}}}}
PRODUCER = {"kind": "Producer", "name": "web", "team": "shop", "topics": ["shop.*"], "principals": ["anonymous", "admin", "ada", "eve"]}
MASK = {"mode": "mask", "fields": ["/email", "/phones"]}


@contextlib.contextmanager
def shared() -> Iterator[EventsNode]:
    with EventsNode("--set", "groups-partitions=1") as n:
        apply(n, {"kind": "Team", "name": "shop"}, PRODUCER)
        yield n


def topic(name: str, value: dict[str, Any] | None = None, **fields: Any) -> dict[str, Any]:
    return {"kind": "Topic", "name": name, "team": "shop", "partitions": 1, "value": value or {"format": "json", "schema": ORDER}, **fields}


def fill(n: EventsNode, name: str) -> None:
    apply(n, topic(name))
    n.produce(name, ['a|{"total": 50}', 'b|{"note": "<5"}', 'c|{"total": 150, "note": "x"}'], "-K|", "-H", "by=web")


def read(n: EventsNode, name: str, *words: str, code: int = 0, by: str = "") -> list[dict[str, Any]]:
    printed = writ(n, "read", name, "-o", "json", *words, code=code, by=by)
    return [json.loads(line) for line in printed.splitlines() if line.startswith("{")]


def refusal(n: EventsNode, name: str, **query: Any) -> tuple[int, str]:
    reply = n.events("GET", path_of(name, **query))
    return reply.status, reply.json.get("detail", "")


def test_pages_and_streams(n: EventsNode) -> None:
    fill(n, "shop.pages")
    large = [{"total": 150, "note": "x"}]
    found = page(n, "shop.pages", where="value.total >= 100")
    assert [item["value"] for item in found["items"]] == large
    assert (found["where_failed"], found["where_error"]) == (1, 'shop.pages/0/1: no such field "total"')
    assert "where_failed" not in page(n, "shop.pages", where="has(value.total) && value.total >= 100")
    assert values(n, "shop.pages", where=['key != "a" && headers.by == "web"', "offset > 0", "/note=x"]) == large
    assert values(n, "shop.pages", where="/note=<none>") == [] and values(n, "shop.pages", where="/total=150.0") == large
    for where in "/total>=100", "/total!=150", "/total>100", "/total==150", "/total = 150", "/total=>100", "/note=~x":
        status, detail = refusal(n, "shop.pages", where=where)
        assert status == 400 and "where=value.total >= 100" in detail, (where, detail)
    assert 'did you mean "=="?' in refusal(n, "shop.pages", where="value.total=150")[1]
    status, detail = refusal(n, "shop.pages", where="value.totl > 1")
    assert status == 400 and 'did you mean "total"?' in detail, detail

    stream = Stream(n, "shop.pages", from_="earliest", where="value.total >= 100", limit=1)
    assert stream.value() == large[0] and stream.event().data["where_failed"] == 1
    stream.close()


async def read_socket(n: EventsNode, name: str) -> None:
    def connect(where: str) -> Any:
        return websockets.connect(n.url().replace("http", "ws", 1) + path_of(name, from_="earliest", where=where), open_timeout=100)

    assert [await rejection(connect(where)) for where in ("/total>=100", "value.totl > 1")] == [400, 400]
    async with connect("value.total >= 100") as socket:
        assert (await receive(socket, "record"))["key"] == "c"
        await socket.send(json.dumps({"send": [{"key": "d", "value": {"total": 1}}, {"key": "e", "value": {"total": 100}}]}))
        assert (await receive(socket, "record"))["key"] == "e"
        await socket.send(json.dumps({"send": {"key": "f", "value": {}}}))
        while (progress := await receive(socket, "progress")).get("where_failed") != 2:
            assert progress["scanned"] < 6, progress


def test_websocket(n: EventsNode) -> None:
    fill(n, "shop.socket")
    asyncio.run(read_socket(n, "shop.socket"))


def test_tickets(n: EventsNode) -> None:
    fill(n, "shop.tickets")
    path = "/v1/topics/shop.tickets/tickets"
    for where in "value.totl > 1", "/total>=100":
        assert n.events("POST", path, {"where": where}, token=n.status["token"]).status == 400
    ticket = n.events("POST", path, {"where": 'key != "a"', "fields": "/total"}, token=n.status["token"]).json["ticket"]
    assert values(n, "shop.tickets", ticket=ticket, where="has(value.total) || true") == [{}, {"total": 150}]
    for where in 'value.note == "x"', 'dyn(value).note == "x"', 'key == "c"', '"by" in headers':
        assert refusal(n, "shop.tickets", ticket=ticket, where=where)[0] == 403, where


def test_writ_read(n: EventsNode) -> None:
    fill(n, "shop.read")
    for start in (), ("--from", "start"):
        assert [r["key"] for r in read(n, "shop.read", *start, "--where", 'key != "c"', "--where", "has(value.total)")] == ["a"]
        printed = writ(n, "read", "shop.read", *start, "--where", "value.total >= 100", code=1)
        assert '"total":150' in printed and 'offset 1: no such field "total"' in printed and "1 record was left out" in printed, printed
    assert "No records match" in writ(n, "read", "shop.read", "--where", "offset > 5")
    assert 'did you mean "total"?' in writ(n, "read", "shop.read", "--where", "value.totl > 1", code=2)


def avro(*more: dict[str, Any]) -> dict[str, Any]:
    return {"type": "record", "name": "Order", "fields": [{"name": "total", "type": "long"}, *more]}


def json_schema(*required: str) -> dict[str, Any]:
    return {"type": "object", "required": list(required), "properties": {"total": {"type": "integer"}, "currency": {"type": "string"}}}


PROTO = 'syntax = "proto2"; message Order { optional int32 total = 1; %s }'
# The first schema, a value of it, and the second schema.
FORMATS = {
    "json": (json_schema(), b'{"total": 7}', json_schema("currency")),
    "msgpack": (json_schema(), b"\x81\xa5total\x07", json_schema("currency")),
    "avro": (avro(), b"\x0e", avro({"name": "currency", "type": "string"})),
    "protobuf": (PROTO % "", b"\x08\x07", PROTO % "required string currency = 2;"),
}


def test_a_correction_after_a_new_required_field(n: EventsNode) -> None:
    producer = KafkaProducer(bootstrap_servers=n.kafka, acks="all", api_version=(2, 1))
    for (form, (first, value, second)), framing in zip(FORMATS.items(), ("header", "none", "confluent", "header"), strict=True):
        name = f"shop.{form}"
        contract = {"format": form, "framing": framing, "compatibility": "NONE", "accept": "latest"}
        apply(n, topic(name, contract | {"schema": first}, mode="quarantine"))
        version = n.http("GET", f"/subjects/{name}-value/versions/latest")[1]
        apply(n, topic(name, contract | {"schema": second}, mode="quarantine"))
        index = b"\0" * (form == "protobuf")
        prefix = b"\0" + version["id"].to_bytes(4, "big") + index if framing == "confluent" else b""
        headers = [("__value_schema_id", b"\1" + bytes.fromhex(version["guid"].replace("-", "")) + index)] if framing == "header" else []
        producer.send(name, prefix + value, headers=headers).get(60)
        assert len(read(n, f"{name}.quarantine", "--where", 'reason != "" && value.total == 7')) == 1

        words = "redrive", name, "--where", "!has(value.currency)", "--set", '/currency="EUR"'
        preview = writ(n, *words, "--dry-run")
        assert 'before: {"total":7}' in preview and 'after:  {"total":7,"currency":"EUR"}' in preview, preview
        writ(n, *words)
        assert values(n, name) == [{"total": 7, "currency": "EUR"}] and values(n, f"{name}.quarantine") == [], form
    producer.close()


def test_a_correction_keeps_the_record_type(n: EventsNode) -> None:
    """Both types can hold the corrected values."""
    placed, paid = ({"type": "record", "name": name, "fields": [{"name": "id", "type": "string"}]} for name in ("Placed", "Paid"))
    messages = 'syntax = "proto3"; message Placed { string id = 1; } message Paid { string id = 1; }'
    producer = KafkaProducer(bootstrap_servers=n.kafka, acks="all", api_version=(2, 1))
    for form, listed, own, head in ("protobuf", messages, messages, b"\2\2\n\1"), ("avro", [placed, paid], json.dumps(paid), b"\2"):
        name, contract = f"shop.types-{form}", {"format": form, "framing": "confluent", "subjects": "record", "schema": listed}
        apply(n, topic(name, contract, mode="quarantine", headers={"required": ["by"]}))
        schema_id = n.http("POST", f"/subjects/{name}-Paid/versions", {"schema": own, "schemaType": form.upper()})[1]["id"]
        head = b"\0" + schema_id.to_bytes(4, "big") + head
        for key in b"field", b"whole":
            producer.send(name, head + b"x", key=key).get(60)
        apply(n, topic(name, contract, mode="quarantine"))
        writ(n, "redrive", name, "--where", 'key == "field"', "--set", '/id="y"')
        writ(n, "redrive", name, "--set", '={"id": "y"}')
        assert [base64.b64decode(r["value_base64"]) for r in page(n, name, raw="true")["items"]] == [head + b"y"] * 2, form
    producer.close()


def test_a_record_on_which_an_expression_fails_stays(n: EventsNode) -> None:
    apply(n, topic("shop.failing", mode="quarantine"))
    n.produce("shop.failing", ['{"total": "12.50"}', '{"total": "twelve"}', "not JSON"])
    printed = writ(n, "redrive", "shop.failing", "--where", "has(value.total)", "--set", "/total=decimal(value.total)", code=1)
    assert "--where: the value cannot be decoded" in printed and "--set: /total: " in printed and "twelve" not in printed, printed
    assert values(n, "shop.failing") == [{"total": 12.5}] and len(values(n, "shop.failing.quarantine")) == 2


def test_a_correction_is_signed_again(n: EventsNode) -> None:
    keys = {kid: os.path.join(n.base, f"{kid}.key") for kid in ("release", "repair")}
    for kid, path in keys.items():
        subprocess.run([BINARY, "key", "new", "--kid", f"web/{kid}", "--out", path], capture_output=True, check=True)
        writ(n, "key", "add", "web", kid, "--public", path)
    correct = "--set", "/total=1"
    for name, is_required in ("shop.signed", True), ("shop.unsigned", False):
        apply(n, topic(name, mode="quarantine", signing={"required": is_required, "headers": ["by"]}))
        writ(n, "send", name, '{"total": "1"}', "-H", "by=web", "--sign", keys["release"], code=1)
    assert "--sign" in writ(n, "redrive", "shop.signed", *correct, code=2)
    writ(n, "redrive", "shop.signed", *correct, "--sign", keys["repair"])
    assert [(r["value"], r["signed_by"], r["signature"]) for r in read(n, "shop.signed")] == [({"total": 1}, "web/repair", "valid")]
    writ(n, "redrive", "shop.unsigned", *correct)
    assert [[h["name"] for h in r["headers"]] for r in read(n, "shop.unsigned")] == [["by", "writ-original", "writ-corrected-by"]]


def audited_expressions(n: EventsNode) -> list[list[dict[str, str]]]:
    entries = n.http("GET", "/v1/audit?action=redrive")[1]["items"]
    return [e["detail"]["expressions"] for e in sorted(entries, key=lambda e: e["seq"]) if "expressions" in e["detail"] and e["result"] == "done"]


def test_personal_data() -> None:
    with EventsNode("--set", "groups-partitions=1") as n:
        apply(n, {"kind": "Team", "name": "shop"}, PRODUCER, topic("shop.plain", mode="quarantine"),
              {"kind": "Grant", "name": "clients", "principals": ["anonymous"], "operations": ["write"], "topics": ["shop.*"]},
              {"kind": "Grant", "name": "admins", "principals": ["ada", "eve"], "role": "administrator"},
              {"kind": "Grant", "name": "cleared", "principals": ["ada"], "operations": ["read"], "topics": ["shop.*"], "personal": True})
        ada, eve = token(n, "ada", "administrator"), token(n, "eve", "administrator")
        writ(n, "access", "on")
        apply(n, topic("shop.masked", mode="quarantine", personal=MASK))
        for name in "shop.plain", "shop.masked":
            n.produce(name, ['{"total": 1, "email": "bob@x"}', '{"total": "2", "email": "bob@x"}', '{"total": "3", "email": "cy@x"}'])

        is_bob = 'has(value.email) && value.email == "bob@x"'
        assert [len(values(n, "shop.masked", token=who, where=is_bob)) for who in (ada, eve)] == [1, 0]
        assert [len(read(n, "shop.masked", "--where", is_bob, by=who)) for who in (ada, eve)] == [1, 0]
        assert n.events("POST", "/v1/topics/shop.masked/tickets", {"where": is_bob}, token=ada).status == 400

        correct = "--where", is_bob, "--set", "/total=int(value.total)"
        assert "bob@x" not in writ(n, "redrive", "shop.masked", *correct, "--dry-run", by=eve, code=1)
        writ(n, "redrive", "shop.plain", *correct, by=ada)
        writ(n, "redrive", "shop.masked", *correct, "--set", "/email=value.email.upperAscii()", by=ada)
        for source in "value.email", 'dyn(value)["em" + "ail"]', "reason", 'headers["writ-detail"]':
            printed = writ(n, "redrive", "shop.masked", "--set", "/total=3", "--set", f"/note={source}", by=ada, code=1)
            assert "reveals-data" in printed, printed
        writ(n, "redrive", "shop.masked", "--set", "/total=3", "--set", "/note=value.email", "--accept", "reveals-data", by=ada)
        assert [v.get("note") for v in values(n, "shop.masked", token=eve)] == [None, None, "cy@x"]

        wait(lambda: len(audited_expressions(n)) == 3, seen=lambda: audited_expressions(n))
        plain, masked, revealing = audited_expressions(n)
        assert plain == [{"where": is_bob}, {"set": "/total=int(value.total)"}]
        digest = hashlib.blake2b(b"bob@x", digest_size=16, key=bytes.fromhex(masked[-1]["salt"])).hexdigest()[:16]
        assert masked[0] == {"where": f"has(value.email) && value.email == #{digest}"} and {"reveals": "/email"} in revealing, (masked, revealing)

        by_key = "--set", "/phones/bob@x=null", "--set", '/note=value.phones["cy@x"]'
        writ(n, "redrive", "shop.masked", *by_key, by=ada, code=1)
        writ(n, "redrive", "shop.masked", *by_key, "--where", f'key in {json.dumps(["k"] * 200)}', "--accept", "reveals-data", by=ada)
        wait(lambda: len(audited_expressions(n)) == 4, seen=lambda: audited_expressions(n))
        where, removal, _, reveals, _ = audited_expressions(n)[-1]
        assert where["where"].endswith("...") and removal["set"].startswith("/phones/#") and reveals["reveals"].startswith("/phones/#")
        assert "cy@x" not in json.dumps(n.http("GET", "/v1/audit?action=redrive")[1])


if __name__ == "__main__":
    main(sys.modules[__name__])
