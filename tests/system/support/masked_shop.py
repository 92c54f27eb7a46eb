"""A node with a masked topic of each format, and markers in every place where a record or a part of one can end up.

ada and eve are administrators, and anonymous clients may do everything. Only ada and the team audit are cleared."""
import contextlib
import hashlib
import http.server
import json
import os
import subprocess
import threading
import time
import urllib.parse
from collections.abc import Iterator
from typing import Any

from kafka.record.default_records import DefaultRecordBatchBuilder

import node
from support import markers
from support.events_node import EventsNode, Reply
from support.kafka_messages import Connection, Message, varint
from support.markers import marker
from support.webhook_receiver import POLICY, Receiver, apply

FORMATS = ("json", "avro", "protobuf", "msgpack")
CODECS = ("none", "gzip", "snappy", "lz4", "zstd")
TOPICS = [f"shop.{f}" for f in FORMATS]
VISIBLE = "order-17"  # the field id of every record
NOTE = "a note that compresses well, " * 4
TRACE_ID = "4bf92f3577b34da6a3ce929d0e0e4736"
STRINGS = {"type": "object", "additionalProperties": {"type": "string"}}
JSON_SCHEMA = {"type": "object", "required": ["id"], "additionalProperties": False, "properties": {
    "id": {"type": "string"}, "email": {"type": "string"}, "note": {"type": "string"}, "labels": STRINGS}}
SCHEMAS = {
    "json": JSON_SCHEMA,
    "msgpack": JSON_SCHEMA,
    "avro": {"type": "record", "name": "Order", "fields": [
        {"name": "id", "type": "string"}, {"name": "email", "type": "string", "confluent:tags": ["PII"]},
        {"name": "note", "type": "string"}, {"name": "labels", "type": {"type": "map", "values": "string"}}]},
    "protobuf": 'syntax = "proto3"; message Order { string id = 1; string email = 2; string note = 3; map<string, string> labels = 4; }',
}
RULES = [{"name": "lookup", "expression": "value.note != 'lookup' || value.labels[value.email] == 'x'"}]
ATTACHMENT = marker("attachment").encode()
DIGEST = hashlib.sha256(ATTACHMENT).hexdigest()


def encode(form: str, email: str, note: str = NOTE, label: str = "colour", is_valid: bool = True) -> bytes:
    """An invalid value has its fault in the map, under the key `label`."""
    texts = [VISIBLE.encode(), email.encode(), note.encode(), label.encode(), b"red" if is_valid else b"\xff"]
    if form == "json":
        return json.dumps({"id": VISIBLE, "email": email, "note": note, "labels": {label: "red" if is_valid else 1}}).encode()
    if form == "avro":
        parts = [varint(2 * len(text)) + text for text in texts]
        return b"".join(parts[:3]) + b"\2" + b"".join(parts[3:]) + b"\0"
    if form == "protobuf":
        def field(number: int, data: bytes) -> bytes:
            return bytes([number << 3 | 2]) + varint(len(data)) + data
        return field(1, texts[0]) + field(2, texts[1]) + field(3, texts[2]) + field(4, field(1, texts[3]) + field(2, texts[4]))
    names = [b"id", texts[0], b"email", texts[1], b"note", texts[2], b"labels", texts[3], texts[4]]
    parts = [b"\xd9" + bytes([len(text)]) + text for text in names]
    return b"\x84" + b"".join(parts[:7]) + b"\x81" + parts[7] + (parts[8] if is_valid else b"\1")


def batch(values: list[bytes], headers: dict[str, str], codec: str = "none") -> bytes:
    builder = DefaultRecordBatchBuilder(2, CODECS.index(codec), False, -1, -1, -1, 1 << 20)
    for i, value in enumerate(values):
        builder.append(i, int(time.time() * 1000), b"k", value, [(name, text.encode()) for name, text in headers.items()])
    data = bytes(builder.build())
    assert data[22] & 7 == CODECS.index(codec), "the builder compresses only what gets smaller"
    return data


def contract(form: str, mode: str, is_masked: bool = True) -> dict[str, Any]:
    fields = [*(() if form == "avro" else ("/email",)), "/labels", "header:user", "attachments"]
    personal = {"mode": "mask", "fields": fields, "tags": ["PII"] if form == "avro" else [], "subject": "/email"}
    return {"kind": "Topic", "name": f"shop.{form}", "team": "shop", "partitions": 1, "mode": mode, "retry": ["1s"],
            "value": {"format": form, "schema": SCHEMAS[form]}, "rules": RULES,
            "index": ["/id", "/email", "header:User", "header:writ-retry-reason"],
            "attachments": {"max_size": "1MiB"}, **({"personal": personal} if is_masked else {})}


class Collector(http.server.ThreadingHTTPServer):
    """Keeps the bodies of OTLP requests."""

    class Handler(http.server.BaseHTTPRequestHandler):
        server: "Collector"

        def do_POST(self) -> None:
            self.server.bodies.append((self.path, self.rfile.read(int(self.headers["Content-Length"]))))
            self.send_response(200)
            self.send_header("Content-Length", "0")
            self.end_headers()

        def log_message(self, *_: object) -> None:
            pass

    def __init__(self) -> None:
        super().__init__(("127.0.0.1", 0), Collector.Handler)
        self.bodies: list[tuple[str, bytes]] = []
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def received(self, signal: str) -> bytes:
        return b"".join(body for path, body in list(self.bodies) if path.endswith(signal))


class Shop(EventsNode):
    def __init__(self, receiver: Receiver, collector: Collector) -> None:
        super().__init__("--set", "groups-partitions=1", "--set", "group-initial-rebalance-delay=0ms", env={
            "OTEL_EXPORTER_OTLP_ENDPOINT": f"http://127.0.0.1:{collector.server_port}", "OTEL_BSP_SCHEDULE_DELAY": "50",
            "OTEL_BLRP_SCHEDULE_DELAY": "50", "OTEL_METRIC_EXPORT_INTERVAL": "2000"})
        self.receiver, self.collector = receiver, collector
        self.tokens: dict[str, str] = {}
        self.proofs: dict[bytes, str] = {}  # what would confirm a guess of a marked value, and its name

    def find(self, data: bytes) -> set[str]:
        return markers.find(data, self.proofs)

    def ask(self, who: str, method: str, path: str, body: Any = None, headers: dict[str, str] | None = None) -> Reply:
        return self.events(method, path, body, headers, token=self.tokens[who], admin=True)

    def ok(self, who: str, method: str, path: str, body: Any = None, headers: dict[str, str] | None = None) -> Reply:
        reply = self.ask(who, method, path, body, headers)
        assert reply.status < 300, (method, path, reply)
        return reply

    def command(self, who: str, *words: str, stdin: str = "") -> subprocess.CompletedProcess[str]:
        env = dict(os.environ, WRIT_SERVER=self.me["admin"], WRIT_TOKEN=self.tokens.get(who, self.status["token"]))
        return subprocess.run([node.BINARY, *words], input=stdin, env=env, text=True, capture_output=True, timeout=200, check=False)

    def succeed(self, who: str, *words: str, stdin: str = "") -> str:
        done = self.command(who, *words, stdin=stdin)
        assert done.returncode == 0, (words, done.stdout, done.stderr)
        return done.stdout

    def topic_ids(self) -> dict[str, bytes]:
        """Of all topics, including derived and internal ones."""
        with Connection(self, self.status["token"]) as c:
            return {t["name"].decode(): t["topic_id"] for t in c.call("Metadata", {"topics": None})["topics"]}

    # ---- planting ----

    def set_contracts(self, mode: str, is_masked: bool = True) -> None:
        self.change("POST", "/v1/apply", {"documents": [contract(f, mode, is_masked) for f in FORMATS]})

    def produce_batch(self, c: Connection, topic: str, records: bytes, error: int = 0) -> None:
        request = {"acks": -1, "timeout_ms": 60000, "topic_data": [{"name": topic, "partition_data": [{"records": records}]}]}
        results: list[Message] = []

        def settled() -> bool:
            c.call("Metadata", {"topics": [{"name": topic}], "allow_auto_topic_creation": True})
            results.append(c.call("Produce", request, 9)["responses"][0]["partition_responses"][0])
            return results[-1]["error_code"] not in (3, 5, 6, 19)

        node.wait(settled, seen=lambda: results[-1])
        assert results[-1]["error_code"] == error, (topic, results[-1])

    def plant_invalid(self, c: Connection, place: str, error: int) -> None:
        """In a value, in a map's key, in the message of a rule, and beside a valid neighbour."""
        headers = {"user": marker(f"{place}.header"), "correlation-id": "request-1"}
        if place != "early":
            headers["traceparent"] = f"00-{TRACE_ID}-00f067aa0ba902b7-01"
        for form in FORMATS:
            email = marker(f"{place}.{form}")
            values = [encode(form, email, label=email, is_valid=False), encode(form, email, note="lookup")]
            self.proofs |= {hashlib.sha256(value).digest(): f"the digest of {place}.{form}" for value in values}
            self.produce_batch(c, f"shop.{form}", batch(values + [encode(form, email)] * bool(error), headers), error)
            if error:  # these cannot be converted, or have a member that the schema lacks
                assert self.ask("ada", "POST", f"/v1/topics/shop.{form}/records", {"id": VISIBLE, email: 1}).status == 422

    def plant_valid(self, c: Connection) -> None:
        for form in FORMATS:
            self.ok("ada", "PUT", f"/v1/topics/shop.{form}/objects", ATTACHMENT)
            for codec in CODECS:
                email = marker(f"{form}.{codec}")
                headers = {"user": marker("header"), "writ-object": DIGEST}
                self.produce_batch(c, f"shop.{form}", batch([encode(form, email, label=email)], headers, codec))
        key = os.path.join(self.base, "web.key")
        self.succeed("root", "key", "new", "--kid", "web/k1", "--out", key)
        self.succeed("root", "key", "add", "web", "k1", "--public", key)
        self.succeed("ada", "send", "shop.json", encode("json", marker("signed")).decode(), "--sign", key, "--idempotency-key", "k-1")
        item = self.ok("ada", "GET", "/v1/topics/shop.json/records?from=earliest").json["items"][-1]
        self.proofs |= {h["value"][-16:].encode(): h["name"] for h in item["headers"]}
        assert len(item["headers"]) >= 2, item
        self.proofs[bytes.fromhex(DIGEST)] = "the digest of the attachment"

    def plant_failures(self, c: Connection) -> None:
        """As consumers and as the workers of a queue report them, with reasons that quote the record."""
        for form in FORMATS:
            for place, topic in (("retried", "retry-1"), ("dead", "dead")):
                headers = {"user": marker("header"), "writ-retry-reason": marker(f"{place}.reason")}
                email = marker(f"{place}.{form}")
                values = [encode(form, email), *[encode(form, email, label=email, is_valid=False)] * (place == "dead")]
                self.produce_batch(c, f"shop.{form}.{topic}.billing", batch(values, headers, "gzip"))
            queue = f"/v1/topics/shop.{form}/queues/jobs"
            for action in ("reject?", "release?delay=1h&"):
                (item,) = self.ok("ada", "POST", f"{queue}/take?wait=60s&lock=5m").json["items"]
                query = urllib.parse.urlencode({"receipt": item["receipt"], "reason": marker(action.split("?")[0] + ".reason")})
                self.ok("ada", "POST", f"{queue}/{action}{query}")
        for topic in TOPICS:
            for derived in ("dead.jobs", "retry-1.billing"):
                node.wait(lambda path=f"/v1/topics/{topic}.{derived}/records?from=earliest": self.ask("ada", "GET", path).json["items"])

    def plant(self) -> None:
        everything = {"topics": ["*"], "groups": ["*"], "transactional_ids": ["*"], "cluster": True}
        apply(self, POLICY, {"kind": "Team", "name": "shop"}, {"kind": "Team", "name": "audit"},
              {"kind": "Producer", "name": "web", "team": "shop", "topics": ["shop.*"], "principals": ["ada", "eve", "anonymous"]},
              {"kind": "Grant", "name": "admins", "principals": ["ada", "eve"], "role": "administrator"},
              {"kind": "Grant", "name": "clients", "principals": ["anonymous"], "operations": ["all"], **everything},
              {"kind": "Grant", "name": "cleared", "principals": ["ada", "team:audit"], "operations": ["read"],
               "topics": ["shop.*"], "personal": True})
        self.tokens = {who: self.succeed("root", "token", "add", who, "--role", "administrator").strip() for who in ("ada", "eve")}
        self.succeed("root", "access", "on")
        with Connection(self, self.tokens["ada"]) as c:
            self.set_contracts("enforce", is_masked=False)
            self.plant_invalid(c, "early", 87)
            self.set_contracts("enforce")
            self.plant_invalid(c, "rejected", 87)
            self.plant_valid(c)
            self.plant_failures(c)
            self.set_contracts("shadow")
            self.plant_invalid(c, "shadow", 0)
            self.set_contracts("quarantine")
            self.plant_invalid(c, "quarantined", 0)


@contextlib.contextmanager
def planted() -> Iterator[Shop]:
    with Receiver() as receiver, Collector() as collector, Shop(receiver, collector) as shop:
        shop.plant()
        yield shop
