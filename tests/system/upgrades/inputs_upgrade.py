"""Inputs that release 0.3.0 accepted. Each one is given to that release and to this build.

An input of ACCEPTED must have the same effect in both. An input of REJECTED is ambiguous, unsafe or had a wrong effect,
and CHANGELOG.md lists its kind."""
import base64
import gzip
import json
import os
import subprocess
import sys
from collections.abc import Callable
from pathlib import Path
from typing import Any

from kafka.record.default_records import DefaultRecordBatchBuilder
from suites import needs
from support.events_node import EventsNode
from support.kafka_messages import Connection
from support.raw_client import PRODUCE, Client, produce_request
from support.releases import MAIN, files_of
from support.webhook_receiver import Receiver

from node import main, wait

DECIMAL = {"type": "bytes", "logicalType": "decimal", "precision": 9, "scale": 2}
DATE = {"type": "int", "logicalType": "date"}
MILLIS = {"type": "long", "logicalType": "timestamp-millis"}
MICROS = {**MILLIS, "logicalType": "timestamp-micros"}
PROTO = """syntax = "proto3";
import "google/protobuf/any.proto"; import "google/protobuf/duration.proto"; import "google/protobuf/struct.proto";
message M { map<int32, int32> map = 1; google.protobuf.Any any = 2; double real = 3; int32 whole = 4; }"""
DURATION = {"@type": "type.googleapis.com/google.protobuf.Duration", "value": "1s"}
ONE = [{"value": 1}]
KEY = {"type": "STRING", "data": "k"}
REJECTION = "rejected"


def avro(**types: Any) -> dict[str, Any]:
    """A record whose fields are all optional."""
    return {"type": "record", "name": "R",
            "fields": [{"name": name, "type": ["null", *(kind if isinstance(kind, list) else [kind])], "default": None}
                       for name, kind in types.items()]}


CONTRACTS: dict[str, dict[str, Any]] = {
    "bytes": {"value": {"format": "bytes", "tombstones": "allow"}},
    "held": {"mode": "quarantine"},
    "wide": {"partitions": 2},
    "files": {"attachments": {"max_size": "1MiB"}},
    "proto": {"value": {"format": "protobuf", "schema": PROTO}},
    "avro": {"value": {"format": "avro", "schema": avro(
        price=DECIMAL, tax=DECIMAL, fixed={**DECIMAL, "type": "fixed", "name": "F", "size": 16}, day=DATE, at=MILLIS,
        debezium={"type": "int", "connect.name": "io.debezium.time.Date"}, either=["long", DECIMAL], small="float",
        id={"type": "fixed", "name": "U", "size": 16, "logicalType": "uuid"})}},
}


class Release(EventsNode):
    def __init__(self, release: str) -> None:
        self.program, self.tool = files_of(release)
        super().__init__(env={"WRIT_BINARY": self.program})
        self.cursors: dict[str, str] = {}

    def new_records(self, topic: str) -> list[Any]:
        start = f"cursor={self.cursors[topic]}" if topic in self.cursors else "from=earliest"
        page = self.events("GET", f"/v1/topics/shop.{topic}/records?raw=true&{start}").json
        self.cursors[topic] = page["next"]
        return [[r.get(name) for name in ("partition", "key_base64", "value_base64", "headers")] for r in page["items"]]

    def run(self, words: str, data: bytes, **variables: str) -> subprocess.CompletedProcess[bytes]:
        """The files a and b have the data."""
        for name in "ab":
            Path(self.base, name).write_bytes(data)
        env = {**os.environ, "WRIT_SERVER": self.me["admin"], "WRIT_TOKEN": self.status["token"], **variables}
        return subprocess.run([self.program, *words.split()], cwd=self.base, env=env, input=b"", capture_output=True,
                              timeout=120, check=False)


Input = tuple[str, Callable[[Release], Any]]  # its description, and a function that returns its effect or REJECTION


def post(topic: str, body: Any, path: str = "/v1/topics/{topic}/records", fields: dict[str, str] | None = None) -> Input:
    def effect(n: Release) -> Any:
        reply = n.events("POST", path.format(topic="shop." + topic, cluster=n.status["cluster_id"]), body, fields)
        assert reply.status in (200, 400, 415, 422), reply
        return n.new_records(topic) or REJECTION
    return f"{path} {fields or ''} {body!r}", effect


def envelope(body: Any, topic: str = "bytes", query: str = "") -> Input:
    return post(topic, body, "/v1/topics/{topic}/records?envelope=true" + query)


def v2(body: Any, topic: str = "bytes", kind: str = "json") -> Input:
    return post(topic, body, "/topics/{topic}", {"Content-Type": f"application/vnd.kafka.{kind}.v2+json"})


def v2_avro(value: Any, **types: Any) -> Input:
    """`types` are those of the request's schema."""
    return v2({"records": [{"value": value}], **({"value_schema": json.dumps(avro(**types))} if types else {})}, "avro", "avro")


def v3(body: Any, topic: str = "bytes") -> Input:
    return post(topic, body, "/v3/clusters/{cluster}/topics/{topic}/records")


def encoded(body: bytes, first: str, second: str) -> Input:
    return post("bytes", body, fields={"content-encoding": first, "Content-Encoding": second})


def explain(value: Any) -> Input:
    return f"explain {value}", lambda n: n.http("POST", "/v1/topics/shop.avro/explain", {"value": value})[0] == 200 or REJECTION


def send(topic: str, words: str, data: bytes) -> Input:
    def effect(n: Release) -> Any:
        return REJECTION if n.run(f"send shop.{topic} {words}", data).returncode else n.new_records(topic)
    return f"send {words} {data!r}", effect


def command(words: str, data: bytes, **variables: str) -> Input:
    def effect(n: Release) -> Any:
        return n.run(words, data, **variables).returncode == 0 or REJECTION
    return f"{variables} {words} {data!r}", effect


def serve(**variables: str) -> Input:
    """As in a container, where a variable names the data directory."""
    def effect(n: Release) -> Any:
        log = Path(n.base, "serve.log")
        line = [n.program, "serve", "--kafka-listen", "127.0.0.1:0", "--admin-listen", "127.0.0.1:0"]
        with log.open("w") as out, subprocess.Popen(
                line, env={**os.environ, "WRIT_DATA": os.path.join(n.base, "served"), **variables}, stdout=out, stderr=out) as p:
            try:
                wait(lambda: p.poll() is not None or '"event":"ready"' in log.read_text())
                return p.poll() is None or REJECTION
            finally:
                p.kill()
    return f"{variables} serve", effect


def secrets(name: str, letters: str) -> Input:
    """Sets one secret for each letter."""
    def effect(n: Release) -> Any:
        policy = {"kind": "Policy", "name": "hooks", "prefix": "shop.", "webhooks": {"networks": ["127.0.0.1"]}}
        n.make_topic("shop.idle")
        with Receiver() as receiver:
            n.change("POST", "/v1/apply", {"documents": [policy, receiver.hook(name, "shop.idle")]})
            bodies = [{"secret": "whsec_" + base64.b64encode(letter.encode() * 32).decode()} for letter in letters]
            return all(n.http("POST", f"/v1/webhooks/{name}/secret", body)[0] == 200 for body in bodies) or REJECTION
    return f"secrets {letters}", effect


def quota(client_id: str) -> Input:
    def effect(n: Release) -> Any:
        entity = [{"entity_type": "user", "entity_name": "ann"}, {"entity_type": "client-id", "entity_name": client_id}]
        change = {"key": "producer_byte_rate", "value": 0, "remove": True}
        with Connection(n, n.status["token"]) as c:
            response = c.call("AlterClientQuotas", {"entries": [{"entity": entity, "ops": [change]}], "validate_only": False})
        return response["entries"][0]["error_code"] == 0 or REJECTION
    return f"quota for the client {client_id!r}", effect


def produce(topic: str, producer_id: int) -> Input:
    def effect(n: Release) -> Any:
        batch = DefaultRecordBatchBuilder(2, 0, False, producer_id, 0, 0, 1024)
        batch.append(0, None, None, b"1", [])
        with Client(n) as c:
            c.send(PRODUCE, 3, produce_request(None, "shop." + topic, 0, bytes(batch.build())))
        return n.new_records(topic) or REJECTION
    return f"the producer ID {producer_id} in {topic}", effect


ACCEPTED = [
    # Counts of days in strings.
    *(post("avro", {"day": text}) for text in ("20484", "0", "365", "9000", "20484.0", "-2026", "-719162", "106751", "2932896")),
    post("avro", {"debezium": "20484", "price": "5"}),
    post("avro", {"day": {"int": "20484"}}),
    envelope({"offset": 0, "value": {"day": "20484"}}, "avro"),
    v2_avro({"day": "20484", "price": "d"}),
    send("avro", "-f a", b'{"day": "20484"}'),
    # Decimals that can only be numbers, or only bytes.
    v2_avro({"price": "12.50"}),
    v2_avro({"price": "12.50", "tax": "2"}),
    v2_avro({"price": "12.50", "tax": "\x04\xd2"}),
    v2_avro({"fixed": "5"}),
    v2_avro({"price": "12.50"}, price="string"),
    v2_avro({"price": "12.50"}, price={**DECIMAL, "scale": 3}),
    v3({"value": {"data": {"price": {"bytes": "12.50"}}}}, "avro"),
    post("avro", {"price": {"bytes": "d"}}),
    post("avro", {"price": "\x04\xd2", "tax": "d"}),
    explain({"price": {"bytes": "d"}}),
    envelope({"offset": 0, "value": {"either": "d"}}, "avro"),
    v2_avro({"at": 0}, at=MICROS),
    post("proto", {"map": {"1": 5, "01": 5}}),
    post("proto", {"any": {**DURATION, "note": "x", "nanos": None}}),
    # Members that change no record.
    *(envelope({"records": ONE, **more}) for more in (
        {"items": 1}, {"items": []}, {"key": "", "value": "", "headers": {}}, {"partition": 0})),
    envelope({"records": ONE, "key": "k", "partition": 1}, "wide", "&key=k&partition=1"),
    envelope({"items": [{"key": "k", "value": 1, "partition": 1}], "key": "batch", "partition": 1}, "wide"),
    envelope({"records": [{"value": 1, "headers": {"a": "b"}}], "headers": {"a": "b"}}),
    envelope({"value": 1, "headers": [{"name": "a", "encoding": None}]}),
    envelope('{"value": 1, "headers": [{"name": "a", "value": "b", "//": 1, "//": 2}]}'),
    v2('{"//": "a", "//": "b", "records": [{"value": 1}]}'),
    v3('{"value": {"type": "JSON", "data": [1,2], "data": [1, 2]}}'),
    # Tombstones.
    *(v2({"records": [{"key": "k", **more}]}) for more in (
        {"timestamp": 1769851800000}, {"topic": "t", "offset": 7}, {"tombstone": True}, {"Value": None})),
    v3({"key": KEY, "partition": 0}),
    v3({"key": KEY, "value": {"type": "JSON", "size": None}}),
    encoded(gzip.compress(b"1"), "gzip", "x-gzip"),
    encoded(gzip.compress(b"1"), "gzip", "UTF-8"),
    send("bytes", "-f a -f ./a", b"1\n"),
    send("bytes", "-f /dev/null -f a", b"1\n"),
    command("check -f a", b"kind: Topic\nname: t\nteam: shop\nvalue: {format: json, schema: {default: {expression: ! x}}}\n"
                          b"---\n{kind: Team, name: shop, contact: shop@example.com}\n"),
    secrets("repeated", "a" * 12 + "b" * 3),
]

REJECTED = [
    command("check-config a", b"data: unused\n", WRIT_CORES="0-3", WRIT_TIER_CACHE="redis"),
    serve(WRIT_CORES="1.5"),
    *(post("avro", {"day": text}) for text in ("2026", "202601", "260131", "310126", "2026031", "20260131", "1769851800")),
    post("avro", {"at": "20260131"}),
    *(post("avro", {"price": text}) for text in ("", "n/a", "d", "1,5", "12\n", {"bytes": "1,5"})),
    post("avro", {"price": "n/a", "day": "20484"}),
    v2_avro({"price": "12.50", "tax": "n/a"}),
    v2_avro({"price": "2", "day": "20484"}),
    envelope({"offset": 0, "value": {"either": "2"}}, "avro"),
    post("avro", {"id": "0123456789abcdef"}),
    v2_avro({"at": 5}, at=MICROS),
    v2_avro({"price": "\x04\xd2"}, price={**DECIMAL, "scale": 3}),
    v2_avro({"price": "1.5"}, price="string"),
    v2_avro({"small": 1e40}),
    post("proto", {"real": "1e999"}),
    post("proto", '{"whole": 1.00000000000000000001}'),
    post("proto", {"map": {"1": 5, "01": 6}}),
    post("proto", {"any": {**DURATION, "nanos": 5}}),
    *(envelope({"records": ONE, **more}, "wide") for more in (
        {"items": ONE}, {"key": "k"}, {"value": 2}, {"headers": {"a": "b"}}, {"partition": 0})),
    envelope({"value": 1, "headers": [{"name": "a", "valeu": "b"}]}),
    envelope({"value": 1, "headers": {"Writ-Object": "missing"}}, "files"),
    v2('{"records": [{"value": 1}], "records": [{"value": 2}]}'),
    *(v2({"records": [record]}) for record in ({"key": "k", "payload": "x"}, {"timestamp": 1}, {"key": "k", "deleted": False})),
    v3({"key": KEY, "value": {"total": 12}}),
    encoded(b"1", "identity", "br"),
    send("bytes", "-f a -f b", b"1\n"),
    send("bytes", "-f a", b"\xff\xfe\x01\n\x02\x03\n"),
    secrets("different", "abcdefghij"),
    quota(""),
    produce("held", 2**62),
]


@needs("0.3.0")
def test_inputs_of_0_3_0() -> None:
    failures = []
    with Release("0.3.0") as old, Release(MAIN) as new:
        for name, contract in CONTRACTS.items():
            old.make_topic("shop." + name, **contract)
            new.make_topic("shop." + name, **contract)
        for inputs in ACCEPTED, REJECTED:
            for description, effect in inputs:
                before, now = effect(old), effect(new)
                if before == REJECTION or now != (before if inputs is ACCEPTED else REJECTION):
                    failures.append(f"{description}: 0.3.0: {before}; now: {now}")
    assert not failures, "\n".join(failures)


if __name__ == "__main__":
    main(sys.modules[__name__])
