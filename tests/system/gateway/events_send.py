"""Sending records over HTTP. What is stored is read back with kafka-python, and values are decoded here."""
import base64
import concurrent.futures
import contextlib
import gzip
import json
import os
import socket
import struct
import subprocess
import sys
import urllib.parse

import kafka
from connections.key_files import company
from kafka.partitioner.default import murmur2
from suites import suite
from support.events_node import EventsCluster, EventsNode, connect, request

import node

NDJSON, ENVELOPE, BYTES = "application/x-ndjson", "application/vnd.writ.records+json", "application/octet-stream"
ORDER = {"format": "json", "schema": {"type": "object", "required": ["n"], "properties": {"n": {"minimum": 0}}}}
MONEY = {"type": "bytes", "logicalType": "decimal", "precision": 20, "scale": 2}
PAYMENT = {"format": "avro", "schema": {"type": "record", "name": "Payment", "fields": [
    {"name": "id", "type": "long"}, {"name": "amount", "type": MONEY}]}}
PAID, PAID_AVRO = '{"id": 9223372036854775807, "amount": 12.34}', b"\xfe" + b"\xff" * 8 + b"\x01\x04\x04\xd2"
PROTO = {"format": "protobuf", "schema": 'syntax = "proto3"; message M { uint64 id = 1; }', "framing": "header"}
TRACE = "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01"


def apply(n, *documents):
    status, body, _ = n.http("POST", "/v1/apply", {"documents": list(documents)})
    assert status == 200, body


def grant_writing(n):
    """Gives ada and bob a producer, and returns the file of its key."""
    key = f"{n.base}/app.key"
    if os.path.exists(key):
        return key
    made = subprocess.run([node.BINARY, "key", "new", "--kid", "app/k", "--out", key, "-o", "json"], check=True, capture_output=True)
    keys = [{"id": "k", "public_key": json.loads(made.stdout)["public_key"]}]
    apply(n, {"kind": "Team", "name": "shop", "contact": "shop@example.com"},
          {"kind": "Producer", "name": "app", "team": "shop", "topics": ["shop.*"], "keys": keys,
           "principals": ["ada", "bob"]})
    return key


def send(n, topic, body, media_type="application/json", query="", headers=None, **more):
    fields = {"Content-Type": media_type, **(headers or {})}
    return n.events("POST", f"/v1/topics/{topic}/records{query}", body, fields, **more)


def outcomes(reply):
    assert "records" in reply.json, reply
    return [r.get("code", r.get("offset")) for r in reply.json["records"]]


def stored(n, topic):
    consumer = kafka.KafkaConsumer(bootstrap_servers=n.kafka, fetch_max_wait_ms=10, api_version=(2, 1, 0))
    partitions = [kafka.TopicPartition(topic, p) for p in range(len(n.leaders(topic)))]
    consumer.assign(partitions)
    consumer.seek_to_beginning()
    ends, found = consumer.end_offsets(partitions), []

    def has_all():
        found.extend(r for batch in consumer.poll(50).values() for r in batch)
        return all(consumer.position(p) >= ends[p] for p in partitions)
    node.wait(has_all)
    consumer.close()
    return sorted(found, key=lambda r: (r.partition, r.offset))


def values(n, topic):
    return [r.value for r in stored(n, topic)]


def ledger(n, topic, count):
    """The entries, once there are so many."""
    def entries():
        return n.http("GET", f"/v1/rejections?topic={topic}&limit=1000")[1]["items"]
    node.wait(lambda: sum(e["count"] for e in entries()) >= count)
    assert sum(e["count"] for e in entries()) == count, entries()
    return entries()


def writ(n, *words, stdin="", login=None):
    return subprocess.run([node.BINARY, *words, *(login or ["--data", n.data])], input=stdin, text=True,
                          capture_output=True, timeout=120, check=False)


@contextlib.contextmanager
def shared():
    with EventsNode("--governance", "optional") as n:
        make_avro_topic(n, "shop.first")
        node.wait(lambda: n.http("GET", "/subjects/shop.first-value/versions/latest")[0] == 200)  # the registry has started
        yield n


def make_avro_topic(n, name):
    n.make_topic(name, value={**PAYMENT, "framing": "confluent"}, key={"format": "avro", "schema": '"string"'})


def test_json(n):
    n.make_topic("shop.json", value=ORDER, headers={"required": ["Tenant"]})
    exact = b' {"n": 1.10, "big": 18446744073709551617}\n'
    fields = {"traceparent": TRACE, "X-Correlation-Id": "c-1", "tenant": "t", "Cookie": "secret"}
    reply = send(n, "shop.json", exact, "application/json; charset=utf-8", "?key=a%20b&header=x:y:z", fields)
    assert (reply.status, reply.json) == (200, {"records": [{"partition": 0, "offset": 0}]}), reply
    record = stored(n, "shop.json")[0]
    assert (record.key, record.value) == (b"a b", exact)
    assert dict(record.headers) == {"traceparent": TRACE.encode(), "x-correlation-id": b"c-1", "Tenant": b"t", "x": b"y:z"}
    reply = send(n, "shop.json", {"n": -1}, headers=fields)
    assert reply.problem == (422, "payload.invalid") and reply.json["path"] == "/n", reply
    assert reply.headers["Content-Type"] == "application/problem+json"
    assert ledger(n, "shop.json", 1)[0]["correlation_id"] == "c-1"
    assert send(n, "shop.json", "{", headers=fields).problem == (422, "payload.malformed")
    assert send(n, "shop.json", {"n": 1}).problem == (422, "header.missing")


def test_many(n):
    """More rejections than the broker lists at once, in more records than a batch has."""
    n.make_topic("shop.many", value=ORDER)
    numbers = [-i if i % 7 == 3 else i for i in range(1500)]
    good = [i for i in numbers if i >= 0]
    lines = "".join(f'{{"n":{i}}}\n' for i in numbers).encode()
    reply = send(n, "shop.many", gzip.compress(lines), NDJSON, headers={"Content-Encoding": "gzip"})
    assert reply.status == 422 and reply.json["stored"] == len(good)
    assert outcomes(reply) == [good.index(i) if i >= 0 else "payload.invalid" for i in numbers]
    assert [json.loads(v)["n"] for v in values(n, "shop.many")] == good
    ledger(n, "shop.many", len(numbers) - len(good))


def test_formats(n):
    make_avro_topic(n, "shop.avro")
    lines = f'{PAID}\n{{"id": 1, "amount": 0.001}}\n{{"id": 1}}\nnot json'
    reply = send(n, "shop.avro", lines, NDJSON, "?key=12")
    assert outcomes(reply) == [0, "payload.invalid", "payload.invalid", "payload.malformed"], reply
    assert reply.json["path"] == "/amount"
    ledger(n, "shop.avro", 3)
    schema_id = n.http("GET", "/subjects/shop.avro-value/versions/latest")[1]["id"]
    record, = stored(n, "shop.avro")
    assert (record.key, record.value) == (b"\x0412", b"\0" + schema_id.to_bytes(4, "big") + PAID_AVRO), record
    n.make_topic("shop.proto", value=PROTO)
    assert outcomes(send(n, "shop.proto", '{"id": 18446744073709551615}\n{}', NDJSON)) == [0, 1]
    assert values(n, "shop.proto") == [b"\x08" + b"\xff" * 9 + b"\x01", b""]
    n.make_topic("shop.pack", value={**ORDER, "format": "msgpack"})
    assert outcomes(send(n, "shop.pack", '{"n": 18446744073709551615}\n{"n": -1}', NDJSON)) == [0, "payload.invalid"]
    assert values(n, "shop.pack") == [b"\x81\xa1n\xcf" + b"\xff" * 8]


def test_envelope(n):
    n.make_topic("shop.keys", partitions=5, retention={"cleanup": "compact"})
    keys = ["", "a", "ab", "abc", "abcd", "order-17", "ключ", "a longer key than the others"]
    reply = send(n, "shop.keys", {"records": [{"key": k, "value": k} for k in keys]}, ENVELOPE)
    assert [r["partition"] for r in reply.json["records"]] == [(murmur2(k.encode()) & 0x7fffffff) % 5 for k in keys]
    assert send(n, "shop.keys", b"", query="?key=a&tombstone=true").status == 200
    assert [r.value for r in stored(n, "shop.keys") if r.key == b"a"] == [b"a", None]
    assert send(n, "shop.keys", b"v", BYTES).problem == (422, "key.required")
    n.produce("plain", ["first"])
    records = [{"key_base64": "/w==", "value_base64": "", "time": "2026-01-31T09:30:00Z", "partition": 0,
                "headers": [{"name": "a", "value": None}, {"name": "a", "value_base64": "/g=="},
                            {"name": "b", "value": "x", "value_base64": None}]},
               {"value": [1]}, {"value": None}, {"valeu": 1}]
    assert outcomes(send(n, "plain", records, query="?envelope=true")) == [1, 2, 3, "record.invalid"]
    assert send(n, "plain", "{").problem == (422, "payload.malformed")
    first = stored(n, "plain")[1]
    assert (first.key, first.value, first.timestamp) == (b"\xff", b"", 1769851800000), first
    assert first.headers == [("a", None), ("a", b"\xfe"), ("b", b"x")]
    unused = {"key": "k", "key_base64": "", "value": "v", "value_base64": "",
              "headers": [{"name": "a", "value": "x", "value_base64": ""}]}
    assert outcomes(send(n, "plain", unused, ENVELOPE)) == [4]
    last = stored(n, "plain")[4]
    assert (last.key, last.value, last.headers) == (b"k", b"v", [("a", b"x")]), last
    assert outcomes(send(n, "plain", {"value": 1, "time": "2026-01-31 10:30+0100"}, ENVELOPE)) == [5]
    assert stored(n, "plain")[5].timestamp == first.timestamp
    assert outcomes(send(n, "plain", [1, 2], query="?split=True&envelope=False")) == [6, 7]
    explained = [n.http("POST", "/v1/topics/shop.keys/explain", {"key": "k", "value": "v", **beside})[1]
                 for beside in ({}, {"key_base64": "", "value_base64": None})]
    assert explained[0] == explained[1], explained
    make_avro_topic(n, "shop.avro-again")
    n.make_topic("shop.proto-again", value=PROTO)
    assert outcomes(send(n, "shop.avro-again", PAID, query="?key=12")) == [0]
    assert outcomes(send(n, "shop.proto-again", '{"id": 18446744073709551615}\n{}', NDJSON)) == [0, 1]
    n.make_topic("shop.map", value={**PROTO, "schema": 'syntax = "proto3"; message M { map<int64, int32> m = 1; }'})
    maps = '{"m": {"1": 1, "2": 2, "01": 3}}\n{"m": {"1": 1, "-1": 2, "02": 3}}\n{"m": {}}'
    assert outcomes(send(n, "shop.map", maps, NDJSON)) == ["payload.invalid", 0, 1]
    for topic in ("plain", "shop.avro-again", "shop.proto-again"):
        before = [(r.key, r.value, r.headers, r.timestamp) for r in stored(n, topic)]
        done = writ(n, "send", topic, "--envelope", stdin=writ(n, "read", topic, "-o", "json").stdout)
        assert done.returncode == 0, done.stderr
        for raw in ("false", "true"):
            page = n.events("GET", f"/v1/topics/{topic}/records?from=earliest&limit={len(before)}&raw={raw}")
            assert send(n, topic, page.body, ENVELOPE).status == 200, page
        assert [(r.key, r.value, r.headers, r.timestamp) for r in stored(n, topic)] == before * 4


def test_modes(n):
    lines, key = '{"n": 1}\n{"n": -1}\n{"n": 2}', {"Idempotency-Key": "k"}
    n.make_topic("shop.shadow", value=ORDER, mode="shadow")
    n.make_topic("shop.held", value=ORDER, mode="quarantine")
    shadow, held = (send(n, topic, lines, NDJSON, headers=key) for topic in ("shop.shadow", "shop.held"))
    assert shadow.status == 200 and shadow.json["records"][1]["violation"]["path"] == "/n", shadow
    assert held.status == 202 and outcomes(held) == [0, "payload.invalid", 2], held
    assert held.json["records"][1]["quarantined"]
    assert send(n, "shop.shadow", lines, NDJSON, headers=key).body == shadow.body
    assert send(n, "shop.held", lines, NDJSON, headers=key).body == held.body
    assert values(n, "shop.held.quarantine") == [b'{"n": -1}']
    n.make_topic("shop.lenient", value=PAYMENT, mode="shadow")
    assert send(n, "shop.lenient", {"id": "x"}).problem == (422, "payload.invalid")


def test_once(n):
    n.make_topic("shop.once", once={"header": "id"})
    reply = send(n, "shop.once", [{"value": i, "headers": {"id": i}} for i in "abacb"], ENVELOPE)
    assert outcomes(reply) == [0, 1, 0, 2, 1], reply
    assert [r.get("duplicate", False) for r in reply.json["records"]] == [False, False, True, False, True]
    assert outcomes(send(n, "shop.once", "1\n2", NDJSON, headers={"id": "x"})) == [3, 4]
    assert outcomes(send(n, "shop.once", "3", headers={"Idempotency-Key": "k"})) == [5]
    assert outcomes(send(n, "shop.once", [{"value": 1, "headers": {"id": "same"}}] * 2500, ENVELOPE)) == [6] * 2500
    n.make_topic("shop.wide", partitions=2, once={"header": "id", "replay": "topic"})
    replies = [send(n, "shop.wide", "1", query=f"?partition={p}", headers={"id": "a"}) for p in (0, 1)]
    assert replies[1].json == {"records": [{"partition": None, "offset": None, "duplicate": True}]}, replies


def test_once_for_a_whole_request(n):
    def request_with(topic, lines, partition=0):
        reply = send(n, topic, "\n".join(lines), NDJSON, f"?partition={partition}", {"id": "x"})
        return [r.get("code", "duplicate" if r.get("duplicate") else "stored") for r in reply.json["records"]]
    spec = {"partitions": 2, "once": {"header": "id", "replay": "topic"}}
    n.make_topic("shop.whole", value={"format": "avro", "schema": '"int"', "compatibility": "NONE"}, **spec)
    assert request_with("shop.whole", ["1", "true", "3"]) == ["stored", "payload.invalid", "stored"]
    assert request_with("shop.whole", ["1", "2", "3"]) == ["duplicate", "stored", "duplicate"]
    for partition in (0, 1):
        assert request_with("shop.whole", ["4", "2"], partition=partition) == ["once.id-reused", "duplicate"]
    # Records as release 0.3.0 stored them, whose IDs are then read from the log.
    n.make_topic("shop.earlier", value={"format": "avro", "schema": '"int"'})
    assert send(n, "shop.earlier", [{"value": i, "headers": {"id": f"x/{i}"}} for i in (0, 1)], ENVELOPE).status == 200
    n.make_topic("shop.earlier", value={"format": "avro", "schema": '"int"'}, once={"header": "id"})
    assert request_with("shop.earlier", ["0", "5"]) == ["duplicate", "once.id-reused"]
    n.make_topic("shop.whole", value={"format": "avro", "schema": '"double"', "compatibility": "NONE"}, **spec)
    assert request_with("shop.whole", ["1", "2", "3"]) == ["duplicate"] * 3


def test_once_without_keys(n):
    def stores(body, once_id):
        records = send(n, "shop.keyless", body, NDJSON, headers={"id": once_id}).json["records"]
        return [not (r.get("code") or r.get("duplicate")) for r in records]
    n.make_topic("shop.keyless", partitions=3, once={"header": "id"})
    assert [stores(body, "a/b") for body in ("?\n2", "1\n2", "1\n2")] == [[False, True], [True, False], [False, False]]
    assert [stores("1", "c") for _ in range(3)] == [[True], [False], [False]]


def test_senders_of_older_versions(n):
    def contract(field, **value):
        schema = f'syntax = "proto3"; message First {{}} message M {{ int32 {field} = 1; }}'
        return {"type": "M", "value": {"format": "protobuf", "schema": schema, "compatibility": "NONE", **value}}

    def impacts(topic, spec):
        document = {"kind": "Topic", "name": topic, "team": "shop", "partitions": 1, "replicas": 1, **spec}
        return json.dumps(n.change("POST", "/v1/plan", {"documents": [document]}))
    key = grant_writing(n)
    for framing in ("none", "confluent", "header"):
        topic, terms = "shop.older-" + framing, {"framing": framing, "accept": "compatible"}
        n.make_topic(topic, **contract("total", **terms))
        assert send(n, topic, {"total": 5}).status == 200
        assert ("schema.senders" if framing == "none" else "schema.producers") in impacts(topic, contract("amount", framing=framing, accept="latest"))
        assert "schema.senders" not in impacts(topic, contract("amount", **terms))
        n.make_topic(topic, **contract("amount", **terms))
        assert outcomes(send(n, topic, '{"total": 5}\n{"sum": 5}', NDJSON)) == [1, "payload.invalid"]
        assert n.change("POST", f"/v1/topics/{topic}/explain", {"value": {"total": 5}})["accepted"]
        done = writ(n, "send", topic, '{"total": 5}', "--sign", key)
        assert done.returncode == 0, done
        assert len({(r.value, dict(r.headers).get("__value_schema_id")) for r in stored(n, topic)}) == 1


def test_copying_readable_values(n):
    n.make_topic("shop.copied", value=PAYMENT)
    done = writ(n, "send", "shop.copied", stdin='{"id": 1, "amount": "2"}\n' * 2)
    assert done.returncode == 0 and done.stderr == "", done
    assert writ(n, "send", "shop.copied", stdin=PAID + '\n{"id": 1, "amount": "1234567890.12"}').stderr == ""
    assert values(n, "shop.copied")[0] == b"\x02\x04\x00\xc8"
    imports = "".join(f'import "{name}.proto";' for name in ("confluent/type/decimal", "google/type/date", "google/type/timeofday"))
    fields = "confluent.type.Decimal a = 1; google.type.Date d = 2; google.type.TimeOfDay t = 3;"
    n.make_topic("shop.readable", value={"format": "protobuf", "schema": f'syntax = "proto3"; {imports} message M {{ {fields} }}'})
    send(n, "shop.readable", {"a": {"value": "BOI=", "precision": 4, "scale": 2}, "d": {"year": 2026, "month": 1, "day": 31},
                              "t": {"hours": 9, "nanos": 5}})
    writ(n, "send", "shop.readable", "--envelope", stdin=writ(n, "read", "shop.readable", "--readable", "-o", "json").stdout)
    first, copy = values(n, "shop.readable")
    assert first == copy


def test_an_empty_any_has_no_members(n):
    schema = 'syntax = "proto3"; import "google/protobuf/any.proto"; message M { repeated google.protobuf.Any a = 1; }'
    n.make_topic("shop.any", value={"format": "protobuf", "schema": schema})
    value = {"a": [{}, {"typeUrl": "x/Unknown", "value": ""}]}
    send(n, "shop.any", value)
    assert n.events("GET", "/v1/topics/shop.any/records?from=earliest").json["items"][0]["value"] == value


def test_rest_proxy_rejects_an_ambiguous_decimal(n):
    fields = [{"name": "price", "type": MONEY}, {"name": "day", "type": {"type": "int", "logicalType": "date"}}]
    n.make_topic("shop.prices", value={"format": "avro", "schema": {"type": "record", "name": "Price", "fields": fields}})

    def v2(price, day):
        return n.events("POST", "/topics/shop.prices", {"records": [{"value": {"price": price, "day": day}}]},
                        {"Content-Type": "application/vnd.kafka.avro.v2+json"})
    assert "send the number without quotes" in json.dumps(v2("2", "2026-01-31").json)
    assert "send the number without quotes" in json.dumps(v2("2", 20484).json)
    assert v2(2, "2026-01-31").status == v2("\x002", 20484).status == 200  # the second is in Avro's JSON encoding
    items = n.events("GET", "/v1/topics/shop.prices/records?from=earliest").json["items"]
    assert [float(item["value"]["price"]) for item in items] == [2, 0.5]


def test_rest_proxy_keys_and_tombstones(n):
    def v2(topic, *records):
        return n.events("POST", "/topics/" + topic, {"records": records}, {"Content-Type": "application/vnd.kafka.json.v2+json"})
    record = {"key": {"b": "ü", "a": 1}, "value": 1}
    for topic, canonical, key in ("shop.spelled", False, json.dumps(record["key"])), ("shop.canonical", True, '{"b":"ü","a":1}'):
        n.make_topic(topic, key={"canonical": canonical}, retention={"cleanup": "compact"})
        assert ("canonical" in n.http("GET", f"/v1/topics/{topic}")[1]["document"]["key"]) == canonical
        assert v2(topic, record, {"key": "k", "payload": 1}).status == 422
        assert v2(topic, {**record, "more": 1}, {"key": record["key"]}).status == send(n, topic, record, ENVELOPE).status == 200
        assert [(r.key.decode(), r.value) for r in stored(n, topic)] == [(key, b"1"), (key, None), (key, b"1")]
    cluster = n.events("POST", "/v3/clusters/x/topics/shop.spelled/records", "{}").json["message"].split()[-1]
    for members, code in ({"vaule": {}}, 400), ({"value": {"id": 1}}, 400), ({"value": {"type": "JSON"}}, 200), ({}, 200):
        reply = n.events("POST", f"/v3/clusters/{cluster}/topics/shop.spelled/records", {"key": {"type": "JSON", "data": 1}, **members})
        assert reply.json["error_code"] == code, reply


def test_limits(n):
    n.produce("limits", ["first"])
    n.make_topic("shop.limits", value=ORDER)
    n.make_topic("shop.limits-held", value=ORDER, mode="quarantine")
    gzipped = {"Content-Encoding": "gzip"}
    assert send(n, "limits", gzip.compress(bytes(20 << 20)), BYTES, headers=gzipped).problem == (413, "body.too-large")
    assert send(n, "limits", b"no gzip", BYTES, headers=gzipped).problem == (400, "body.malformed")
    assert send(n, "limits", "1", headers={"Content-Encoding": "br"}).problem == (415, "encoding.unsupported")
    for first, problem in ("identity", (400, "body.malformed")), ("deflate", (415, "encoding.unsupported")):
        assert send(n, "limits", b"no gzip", BYTES, headers={"content-encoding": first, **gzipped}).problem == problem
    assert send(n, "limits", "a=1", "application/x-www-form-urlencoded").problem == (415, "media-type.unsupported")
    assert send(n, "limits", None, "").problem == (415, "media-type.unsupported")
    assert send(n, "limits", "1\n" * 10001, NDJSON).problem == (413, "records.too-many")
    assert send(n, "limits", "[" * 2000, ENVELOPE).problem == (413, "body.too-complex")
    assert send(n, "limits", "1", query="?partition=9").problem == (404, "partition.unknown")
    assert send(n, "absent", "1").problem == (404, "topic.unknown")
    assert send(n, "shop.limits-held.quarantine", "1").problem == (403, "topic.read-only")
    for topic in ("limits", "shop.limits"):
        reply = send(n, topic, f'{{"n":1}}\n{{"n":1,"x":"{"x" * (2 << 20)}"}}\n{{"n":2}}', NDJSON)
        first, large, last = outcomes(reply)
        assert (large, last) == ("record.too-large", first + 1), reply


def test_cloudevents(n):
    n.make_topic("shop.ce", value=PAYMENT)
    event = {"specversion": "1.0", "id": "e 1", "source": "/shop", "type": "paid", "partitionkey": "k"}
    fields = {"ce-" + name: urllib.parse.quote(value) for name, value in event.items()}
    whole = json.dumps(event)[:-1] + f', "data": {PAID}}}'
    assert send(n, "shop.ce", PAID, headers=fields).status == 200
    assert send(n, "shop.ce", whole, "application/cloudevents+json").status == 200
    reply = send(n, "shop.ce", f'[{whole}, {{"specversion": "1.0"}}]', "application/cloudevents-batch+json")
    assert outcomes(reply) == [2, "cloudevent.invalid"], reply
    headers = {"content-type": b"application/avro", **{"ce_" + name: value.encode() for name, value in event.items()}}
    assert [(r.key, r.value, dict(r.headers)) for r in stored(n, "shop.ce")] == [(b"k", PAID_AVRO, headers)] * 3


def test_cloudevents_once(n):
    def events(*pairs):
        body = [{"specversion": "1.0", "type": "t", "source": source, "id": id_, "data": 1} for source, id_ in pairs]
        return outcomes(send(n, "shop.events", body, "application/cloudevents-batch+json"))
    n.make_topic("shop.events", once={"id": "cloudevent"})
    assert events(("/a", "1"), ("/b", "1"), ("/a", "1"), ("/a1", "2"), ("/a", "12")) == [0, 1, 0, 2, 3]
    n.produce("shop.events", ["again"], "-H", "ce_source=/b", "-H", "ce_id=1")
    assert events(("/a", "12"), ("/b", "2")) == [3, 4]
    reply = send(n, "shop.events", "1", query="?header=ce_id:1")
    assert (reply.problem, reply.json["path"]) == ((422, "header.missing"), "ce_source"), reply


def producer_epoch(n, topic, offset):
    """Of the batch at this offset of partition 0, by Fetch version 4."""
    name = struct.pack(">h", len(topic)) + topic.encode()
    fetch = struct.pack(">hhihiiiibi", 1, 4, 0, 0, -1, 0, 0, 1 << 20, 0, 1) + name + struct.pack(">iiqi", 1, 0, offset, 1 << 20)
    host, port = n.kafka.rsplit(":", 1)
    with socket.create_connection((host, int(port)), timeout=100) as s, s.makefile("rb") as f:
        s.sendall(struct.pack(">i", len(fetch)) + fetch)
        response = f.read(int.from_bytes(f.read(4), "big"))
    batch = response[response.index(name) + len(name) + 34:]
    assert int.from_bytes(batch[:8], "big") == offset
    return int.from_bytes(batch[51:53], "big")


def test_sequence_numbers(n):
    """A broker can fail a batch after it has appended it, as when its lease lapses or the topic is deleted and brought back.
    It would acknowledge and drop another batch with the same numbers, so none may follow a failure of any kind."""
    n.make_topic("shop.numbered", value=ORDER)
    assert [send(n, "shop.numbered", {"n": i}).status for i in (1, 2, -1, 3)] == [200, 200, 422, 200]
    assert [producer_epoch(n, "shop.numbered", offset) for offset in range(3)] == [0, 0, 1]


def test_rest_proxy(n):
    def v2(path, kind, body):
        return n.events("POST", "/topics/" + path, body, {"Content-Type": f"application/vnd.kafka.{kind}.v2+json"})
    n.make_topic("shop.proxy", value=ORDER)
    make_avro_topic(n, "shop.proxy-avro")
    n.produce("proxied", ["first"])
    reply = v2("shop.proxy", "json", {"records": [{"key": "k", "value": {"n": 1}}, {"value": {}}]})
    assert reply.status == 200 and [o["error_code"] for o in reply.json["offsets"]] == [None, 1], reply
    assert v2("shop.proxy", "json", {"records": [{"value": {}}]}).status == 422
    assert v2("shop.proxy/partitions/0", "binary", {"records": [{"value": "eyJuIjoyfQ=="}]}).json["offsets"][0]["offset"] == 1
    assert v2("absent", "json", {"records": []}).json["error_code"] == 40401
    schema_id = n.http("POST", "/subjects/proxied-value/versions", {"schema": '"long"'})[1]["id"]
    assert v2("proxied", "avro", {"value_schema_id": schema_id, "records": [{"value": 1}]}).json["value_schema_id"] == schema_id
    assert values(n, "proxied")[-1] == b"\0" + schema_id.to_bytes(4, "big") + b"\x02"
    assert v2("shop.proxy", "json", {"value_schema_id": "7", "records": [{"value": {"n": 1}}]}).status == 422
    cluster = n.events("POST", "/v3/clusters/x/topics/shop.proxy/records", "{}").json["message"].split()[-1]
    reply = n.events("POST", f"/v3/clusters/{cluster}/topics/shop.proxy/records", {"value": {"schema_id": {}, "data": {"n": 1}}})
    assert reply.json["error_code"] == 400 and "schema_id" in reply.json["message"], reply
    body = json.dumps({"key": {"type": "STRING", "data": "}"}, "value": {"type": "JSON", "data": {"n": 3}},
                       "headers": [{"name": "h", "value": "/w=="}]}) + '{"value": {"data": {}}}'
    reply = n.events("POST", f"/kafka/v3/clusters/{cluster}/topics/shop.proxy/records", body)
    good, bad = (json.loads(line) for line in reply.body.splitlines())
    assert (good["error_code"], good["offset"], good["value"]["size"], bad["error_code"]) == (200, 2, 8, 400), reply
    assert [(r.key, r.headers) for r in stored(n, "shop.proxy")] == [(b'"k"', []), (None, []), (b"}", [("h", b"\xff")])]
    body = f'{{"key": {{"type": "AVRO", "data": "k"}}, "value": {{"schema_version": 1, "data": {PAID}}}}}'
    assert n.events("POST", f"/v3/clusters/{cluster}/topics/shop.proxy-avro/records", body).json["error_code"] == 200
    assert v2("shop.proxy-avro", "avro", f'{{"records": [{{"key": "k", "value": {PAID}}}]}}').status == 200
    assert [(r.key, r.value[5:]) for r in stored(n, "shop.proxy-avro")[-2:]] == [(b"\x02k", PAID_AVRO)] * 2


def test_a_rejected_signature_names_the_converted_part(n):
    key = grant_writing(n)
    n.make_topic("shop.respelled", value=PAYMENT, key={"format": "json", "schema": {"type": "object"}}, signing={"required": True})

    def sent(record_key, signed_value, **members):
        signed = subprocess.run([node.BINARY, "sign", "--key", key, "-t", "shop.respelled", "--record-key", record_key],
                                input=signed_value, check=True, capture_output=True).stdout.decode().strip().split("=", 1)[1]
        return n.events("POST", "/v1/topics/shop.respelled/records", [members],
                        {"x-jws-signature": signed, "Content-Type": ENVELOPE})

    value, spaced = base64.b64encode(PAID_AVRO).decode(), '{"id": 7}'
    assert "converted the key" in sent(spaced, PAID_AVRO, key={"id": 7}, value_base64=value).json["detail"]
    assert "converted the value" in sent('{"id":7}', PAID.encode(), key={"id": 7}, value=json.loads(PAID)).json["detail"]
    assert "converted" not in sent("8", PAID_AVRO, key_base64="e30=", value_base64=value).json["detail"]
    assert outcomes(sent(spaced, PAID_AVRO, key_base64=base64.b64encode(spaced.encode()).decode(), value_base64=value)) == [0]


def test_signing_and_the_command(n):
    key = grant_writing(n)
    n.make_topic("shop.signed", value=ORDER, signing={"required": True})
    value = '{"n":  1}'
    signed = subprocess.run([node.BINARY, "sign", "--key", key, "-t", "shop.signed", "-H", "Tenant=t", "--sign-header", "Tenant"],
                            input=value, text=True, check=True, capture_output=True).stdout.strip().split("=", 1)[1]
    fields = {"x-jws-signature": signed, "tenant": "t"}
    assert send(n, "shop.signed", '{"n": 1}', BYTES, headers=fields).problem == (422, "signature.invalid")
    assert outcomes(send(n, "shop.signed", value, BYTES, headers=fields)) == [0]
    assert send(n, "shop.signed", value, headers=fields).json["records"] == [{"partition": 0, "offset": 0, "duplicate": True}]
    for framing in ("confluent", "header"):
        topic = "shop.signed-" + framing
        n.make_topic(topic, value={**PAYMENT, "framing": framing}, signing={"required": True},
                     key={"format": "avro", "schema": '"string"', "framing": framing})
        done = writ(n, "send", topic, PAID, "--sign", key, "-k", "12", "-H", "a=b")
        assert done.stdout == "stored in partition 0 at offset 0\n", done
        assert values(n, topic)[0].endswith(PAID_AVRO)
        done = writ(n, "explain", topic, "/dev/stdin", "--json", "--record-key", "12", stdin=PAID)
        assert "refused: signature.missing" in done.stdout, done
    n.make_topic("shop.cli", value=ORDER)
    done = writ(n, "send", "shop.cli", stdin='{"n": 1}\n\n{"n": -1}\nbroken\n{"n": 2}')
    assert (done.returncode, done.stdout) == (1, "2 stored, 2 failed\n"), done
    assert "line 3 was not stored: payload.invalid at /n" in done.stderr and "line 4" in done.stderr, done
    for _ in range(2):
        done = writ(n, "send", "shop.cli", "--idempotency-key", "k", "-o", "json", stdin='{\n  "n": 3\n}\n')
        assert json.loads(done.stdout) == {"partition": 0, "offset": 2}, done
    assert writ(n, "send", "absent", "1").returncode == 1


def test_sharing(n):
    """All requests arrive while the node is stopped, so they must not need a batch each."""
    n.make_topic("shop.shared")
    connections = [connect(n.url()) for _ in range(40)]
    for c in connections:
        assert request(c, "POST", "/v1/topics/shop.shared/records", "0").status == 200
    before = n.metric("writ_events_send_batches_total")
    n.call("stop", "1")
    for c in connections:
        c.request("POST", "/v1/topics/shop.shared/records", "1", {"Content-Type": "application/json"})
    n.call("cont", "1")
    assert sorted(json.load(c.getresponse())["records"][0]["offset"] for c in connections) == list(range(40, 80))
    assert n.metric("writ_events_send_batches_total") - before < 10


def test_callers(n):
    key_file = grant_writing(n)
    n.produce("foreign", ["first"])
    tokens = {name: writ(n, "token", "add", name, "--role", "producer", "--prefix", "shop.").stdout.strip() for name in ("ada", "bob")}
    n.make_topic("shop.callers", partitions=8)
    key = {"Idempotency-Key": "same"}
    for name in ("ada", "bob", "ada"):
        reply = send(n, "shop.callers", f'"{name}"', headers=key, token=tokens[name], admin=True)
        assert reply.status == 200, reply
    assert sorted(values(n, "shop.callers")) == [b'"ada"', b'"bob"']
    for partition in range(8):
        reply = send(n, "shop.callers", "2", query=f"?partition={partition}", headers=key, token=tokens["ada"])
        assert reply.problem == (422, "idempotency.key-reused"), reply
    assert send(n, "foreign", "1", token=tokens["ada"]).problem == (403, "access.denied")
    assert [(e["code"], e["principal"]) for e in ledger(n, "foreign", 1)] == [("access.denied", "ada")]
    with open(f"{n.base}/ada", "w", encoding="ascii") as f:
        f.write(tokens["ada"])
    login = ["--server", n.url(admin=True), "--token-file", f.name]
    n.make_topic("shop.callers-signed", value={**PAYMENT, "framing": "header"}, signing={"required": True})
    done = writ(n, "send", "shop.callers-signed", PAID, "--sign", key_file, login=login)
    assert done.returncode == 0, done
    apply(n, {"kind": "Quota", "name": "bob", "principal": "bob", "produce": "1KiB"})
    assert send(n, "shop.callers", bytes(100000), BYTES, token=tokens["bob"]).status == 200
    reply = send(n, "shop.callers", "1", token=tokens["bob"])
    assert reply.problem == (429, "rate.exceeded") and int(reply.headers["Retry-After"]) > 1, reply
    assert send(n, "shop.callers", "1", token=tokens["ada"]).status == 200


def test_the_command_with_a_context_and_tls():
    with company():
        here = os.getcwd()
        settings = ("admin-tls=optional", f"tls-certificate={here}/node.chain", f"tls-key={here}/node.key")
        with EventsNode(*(word for one in settings for word in ("--set", one))) as n:
            n.make_topic("shop.t", writers=["ada"], value=ORDER)
            token = writ(n, "token", "add", "ada", "--role", "producer", "--prefix", "shop.").stdout.strip()
            os.mkdir("writ")
            with open("writ/context.json", "w", encoding="utf-8") as f:
                json.dump({"server": n.url(admin=True).replace("http:", "https:"), "token": token, "ca": f"{here}/root.crt"}, f)
            done = subprocess.run([node.BINARY, "send", "shop.t"], input='{"n": 1}\n' * 2500, env={"XDG_CONFIG_HOME": here},
                                  text=True, capture_output=True, timeout=120, check=False)
            assert (done.returncode, done.stdout) == (0, "2500 stored\n"), done
            assert len(stored(n, "shop.t")) == 2500


@suite("gate")
def test_idempotency_in_a_cluster():
    with EventsCluster("--governance", "optional") as c:
        c.make_topic("shop.orders", partitions=3, value=ORDER, timestamp={"past": "forever"})
        records = [{"value": {"n": i - 1}, "time": 1000, **({"key": str(i)} if i % 2 else {})} for i in range(30)]

        def attempt(at, body=None):
            return send(c, "shop.orders", body or records, ENVELOPE, headers={"Idempotency-Key": "k"}, at=at)

        def repeats(at):
            reply = attempt(at)
            assert reply.status == 503 or (reply.body == first.body and reply.headers["Idempotent-Replayed"]), reply
            return reply.status != 503
        with concurrent.futures.ThreadPoolExecutor(6) as pool:
            first, *others = pool.map(attempt, [1, 2, 3, 1, 2, 3])
        assert first.json["stored"] == 29 and all(r.body == first.body for r in others), (first, others)
        leader = c.leaders("shop.orders")[0]
        c.call("kill", str(leader))
        node.wait(lambda: repeats(leader % 3 + 1), 120)
        c.call("kill", *(str(i) for i in (1, 2, 3) if i != leader))
        c.call("start", "all", "--wait")
        node.wait(lambda: attempt(leader, records[:-1]).problem[0] != 503, 120)
        assert outcomes(attempt(leader, records[:-1]))[1:] == ["idempotency.key-reused"] * 28
        node.wait(lambda: repeats(leader), 120)
        assert len(stored(c, "shop.orders")) == 29


node.main(sys.modules[__name__])
