"""What other programs send and expect over HTTP, and writ send with real files and broken connections."""
import base64
import contextlib
import http.server
import itertools
import json
import os
import pathlib
import subprocess
import sys
import threading
import zlib

from suites import suite
from support.events_node import EventsCluster, EventsNode, bearer
from support.events_reader import STREAM, Stream, apply, page, path_of, values

import node

CASE_DEFAULTS = suite("gate")
OBJECT = {"format": "json", "schema": {"type": "object"}}
AVRO = {"format": "avro", "schema": {"type": "record", "name": "R", "fields": [{"name": "id", "type": "string"}]}}
EVENT = {"specversion": "1.0", "id": "1", "source": "/shop", "type": "placed", "time": "2026-01-31T09:30:00.1234567Z"}
STRUCTURED = {"Content-Type": "application/cloudevents+json; charset=utf-8"}


@contextlib.contextmanager
def shared():
    with EventsNode() as n:
        yield n


def post(n, topic, body, headers=None, **query):
    return n.events("POST", path_of(topic, **query), body, headers)


def command(n, *words, stdin=b"", server=None):
    done = subprocess.run([node.BINARY, *words], input=stdin, capture_output=True, timeout=120, check=False,
                          env={**os.environ, "WRIT_SERVER": server or n.url(admin=True), "WRIT_TOKEN": n.status["token"]})
    return done.returncode, done.stdout.decode(), done.stderr.decode()


@contextlib.contextmanager
def failing_proxy(n, status):
    """Passes requests on. From the second POST on, it responds with this status instead, or not at all."""
    posts = itertools.count(1)

    class Handler(http.server.BaseHTTPRequestHandler):
        def relay(self):
            body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
            reply = n.events(self.command, self.path, body or None, token=n.status["token"], admin=True)
            if self.command == "POST" and next(posts) > 1:
                reply.status, reply.body = status, b""
            if reply.status:
                with contextlib.suppress(ConnectionError):
                    self.wfile.write(b"HTTP/1.1 %d X\r\nContent-Length: %d\r\n\r\n%s" % (reply.status, len(reply.body), reply.body))
        do_GET = do_POST = relay

    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler) as server:
        threading.Thread(target=server.serve_forever, args=(0.01,), daemon=True).start()
        yield f"http://127.0.0.1:{server.server_port}"
        server.shutdown()


def test_a_lost_response(n):
    path = pathlib.Path(n.base, "numbers")
    path.write_text("".join(f"{i}\n" for i in range(2001)))
    for status in (0, 502):
        n.make_topic(topic := f"shop.lost{status}")
        with failing_proxy(n, status) as url:
            code, out, err = command(n, "send", topic, "-f", path, server=url)
        assert code and out == "1000 stored, 1000 may be stored\n" and "line 1001 to 2000" in err, (out, err)
        with failing_proxy(n, status) as url:
            done = command(n, "send", topic, "-f", path, "--idempotency-key", "k", server=f"{url},{n.url(admin=True)}")
        assert done == (0, "2001 stored\n", ""), done
        assert page(n, topic, order="newest", limit=1)["items"][0]["offset"] == 4000


def test_a_signed_load_is_finished(n):
    key = f"{n.base}/app.key"
    public = json.loads(command(n, "key", "new", "--kid", "app/k", "--out", key, "-o", "json")[1])["public_key"]
    n.make_topic("shop.signed", signing={"required": True})
    n.change("PUT", "/v1/producers/app", {"team": "shop", "topics": ["shop.*"], "keys": [{"id": "k", "public_key": public}]},
             statuses=(200, 201))
    words = ("send", "shop.signed", "--sign", key, "--idempotency-key")
    for count in (1000, 1001):
        assert command(n, *words, "k", stdin=b"1\n" * count) == (0, f"{count} stored\n", "")
    assert command(n, *words, "other", "1")[1] == "stored in partition 0 at offset 1001\n"
    for changed in (["2"], ["1", "-k", "a"], ["1", "-H", "a=b"]):
        assert "idempotency.key-reused" in command(n, *words, "other", *changed)[2]


def test_files_and_partitions(n):
    n.make_topic("shop.files", partitions=3, value=OBJECT)
    text = "\ufeff" + json.dumps({"id": "é"}, indent=2, ensure_ascii=False)
    for encoding in ("utf-8", "utf-16-le"):
        assert command(n, "send", "shop.files", "--key-field", "id", stdin=text.encode(encoding))[0] == 0
    record = json.dumps({"key": "é", "partition": 7, "value": {"id": "é"}})
    assert "partition.unknown" in command(n, "send", "shop.files", "--envelope", record)[2]
    assert command(n, "send", "shop.files", "--envelope", "--partition-by-key", record)[0] == 0
    assert [(r["offset"], r["key"], r["value"]) for r in page(n, "shop.files")["items"]] == [(i, "é", {"id": "é"}) for i in range(3)]


def test_a_copy_puts_keys_where_their_later_records_go(n):
    def places(topic):
        return sorted({(r["key"], r["partition"]) for r in page(n, topic)["items"]})

    def send_keys(topic, **more):
        reply = post(n, topic, [{"key": key, "value": {}, **more} for key in "abcdefgh"], envelope="true")
        assert reply.status < 300, reply.body

    for name, partitions in ("from", 4), ("same", 4), ("more", 7), ("fewer", 2):
        n.make_topic(f"shop.{name}", partitions=partitions, value=OBJECT)
    send_keys("shop.from", partition=3)
    lines = command(n, "read", "shop.from", "--from", "start", "-o", "json")[1].encode()
    for topic in "shop.same", "shop.more":
        assert command(n, "send", topic, "--envelope", stdin=lines)[0] == 0
    assert post(n, "shop.fewer", page(n, "shop.from"), envelope="true").status < 300
    assert places("shop.same") == places("shop.from")
    for topic in "shop.more", "shop.fewer":
        copied = places(topic)
        send_keys(topic)
        assert len(copied) == 8 and places(topic) == copied


def test_a_copy_reveals_no_topic() -> None:
    with EventsNode() as n:
        for name, partitions in ("known", 2), ("hidden", 2), ("to", 4):
            n.make_topic(f"shop.{name}", partitions=partitions, value=OBJECT)
        apply(n, "{kind: Grant, name: hide, effect: deny, principals: [anonymous], operations: [all], topics: [shop.hidden]}")
        assert command(n, "access", "on", "--accept", "no-administrator")[0] == 0
        records = [{"topic": f"shop.{name}", "partition": partition, "offset": 0, "key": "k", "value": {"from": name}}
                   for partition in range(2) for name in ("known", "hidden", "missing")]
        reply = post(n, "shop.to", records, envelope="true")
        assert reply.status < 300, reply.body
        stored = [json.loads(line) for line in command(n, "read", "shop.to", "--from", "start", "-o", "json")[1].splitlines()]
        places = {name: {r["partition"] for r in stored if r["value"]["from"] == name} for name in ("known", "hidden", "missing")}
        assert len(places["known"]) == 1 and places["hidden"] == places["missing"] == {0, 1}, places


def test_misplaced_members(n):
    n.make_topic("shop.misplaced")
    one = [{"value": 1}]
    for body in {"key": "a", "value": 1, "items": []}, {"records": one, "items": one}, {"records": one, "key": "k"}:
        assert post(n, "shop.misplaced", body, envelope="true").problem == (422, "body.invalid"), body
    typo = {"value": 1, "headers": [{"name": "a", "valeu": "b"}]}
    assert post(n, "shop.misplaced", typo, envelope="true").problem == (422, "record.invalid")
    proxied = {"records": [{"value": 1, "headers": [{"key": "a", "valeu": "Yg=="}]}]}
    assert n.events("POST", "/topics/shop.misplaced", json.dumps(proxied), {"Content-Type": "application/vnd.kafka.json.v2+json"}).status == 422
    body = {"records": [{"value": 1, "headers": [{"name": "a"}]}], "key": None, "note": "x"}
    assert post(n, "shop.misplaced", body, envelope="true").json["records"] == [{"partition": 0, "offset": 0}]


def test_byte_order_mark_in_a_body(n):
    n.make_topic("shop.marked")
    for kind in "json", "x-ndjson", "octet-stream":
        assert post(n, "shop.marked", b"\xef\xbb\xbf{}", {"Content-Type": "application/" + kind}).status == 200
    assert post(n, "shop.marked", b"\xef\xbb\xbf{}", {"Content-Type": "text/plain"}, json="true").status == 200
    event = {"ce-specversion": "1.0", "ce-id": "1", "ce-source": "till", "ce-type": "sold"}  # its data is not converted
    assert post(n, "shop.marked", b"\xef\xbb\xbf{}", event).status == 200
    assert [r["value_base64"] for r in page(n, "shop.marked", raw="true")["items"]] == ["e30=", "e30=", "77u/e30=", "e30=", "77u/e30="]


def test_digits_as_a_string_key(n):
    for kind, key in ("string", "42"), ("integer", 42):
        n.make_topic("shop." + kind, key={"format": "json", "schema": {"type": kind}})
        assert post(n, "shop." + kind, {}, key="42").status == 200
        assert command(n, "send", "shop." + kind, "--key", "42", "{}")[0] == 0
        assert [r["key"] for r in page(n, "shop." + kind, key="42")["items"]] == [key, key]


def test_a_body_far_too_large(n):
    """Python sends the whole body before it reads the response."""
    n.make_topic("shop.flood")
    assert post(n, "shop.flood", bytes(80 << 20), {"Content-Type": "application/octet-stream"}).problem == (413, "body.too-large")


def test_input_that_is_not_sent(n):
    n.make_topic("shop.unsent")
    assert command(n, "send", "shop.unsent", "-f", __file__, "-f", "-", stdin=b"1")[0] == 2
    assert "line 2 of standard input" in command(n, "send", "shop.unsent", stdin=b"1\n" + b"2" * (9 << 20))[2]
    assert "only the last --key" in command(n, "read", "shop.unsent", "-k", "a", "-k", "b")[2]


def test_numbers_are_found_as_they_were_sent(n):
    n.make_topic("shop.padded", key={"format": "avro", "schema": '"long"'}, value={"format": "avro", "schema": '"long"'})
    assert post(n, "shop.padded", '"+5"', key="007").status == 200
    for query, found in ({"key": "007"}, 1), ({"where": "=+5"}, 1), ({"key": "008"}, 0), ({"key": "7x"}, 0):
        assert len(page(n, "shop.padded", **query)["items"]) == found, query


def test_accept_weights(n):
    n.make_topic("shop.weights")
    assert post(n, "shop.weights", "1").status == 200
    for weight, is_page in ("0.1", True), ("0.50", False), ("1", False):
        accept = {"Accept": f"application/json;q=0.5, text/event-stream;q={weight}"}
        reply = n.events("GET", path_of("shop.weights", limit=1, **{"from": "earliest"}), None, accept)
        assert reply.body.startswith(b"{") == is_page, weight


def test_media_types_of_lines(n):
    n.make_topic("shop.ndjson")
    for name in "x-ndjson", "ndjson", "jsonl":
        assert len(post(n, "shop.ndjson", "1\n2\n", {"Content-Type": f"application/{name}"}).json["records"]) == 2, name


def test_deepest_value_is_copied(n):
    n.make_topic("shop.deep")
    deepest = b"[" * 1024 + b"]" * 1024
    assert post(n, "shop.deep", deepest, {"Content-Type": "application/octet-stream"}).status == 200
    assert post(n, "shop.deep", n.events("GET", path_of("shop.deep")).body, envelope="true").status == 200
    assert [base64.b64decode(r["value_base64"]) for r in page(n, "shop.deep", raw="true")["items"]] == [deepest] * 2


def test_arrays_and_keys(n):
    batch = [{"id": "a"}, {"id": "b"}]
    for topic, value in (("shop.array", OBJECT), ("shop.array-avro", AVRO)):
        n.make_topic(topic, value=value)
        assert "split=true" in post(n, topic, batch).json["detail"]
        assert "split=true" not in post(n, topic, [[]], split="true").json["detail"]
        assert post(n, topic, [], split="true").json == {"records": []}
        reply = post(n, topic, [batch[0], {}, batch[1]], split="true", key_field="/id")
        assert (reply.json["stored"], reply.json["index"], reply.json["path"]) == (2, 1, "/id"), reply
        assert [(r["key"], r["value"]) for r in page(n, topic)["items"]] == [(v["id"], v) for v in batch]
    n.make_topic("shop.any")
    key = {"Idempotency-Key": "k"}
    assert post(n, "shop.any", batch, key).status == 200
    assert post(n, "shop.any", batch, key, split="true").problem == (422, "idempotency.key-reused")
    assert post(n, "shop.any", batch, key, key_field="/0/id").problem == (422, "idempotency.key-reused")
    assert post(n, "shop.any", "[1,", split="true").problem == (422, "payload.malformed")
    assert post(n, "shop.any", batch, key="a", key_field="id").problem == (400, "query.invalid")


def test_quarantined_lines(n):
    n.make_topic("shop.lines", value=OBJECT, mode="quarantine")
    broken = b'{"id":"caf\xe9"}'
    assert post(n, "shop.lines", b'[{"id":"a"},%s]' % broken, split="true").status == 202
    assert post(n, "shop.lines", b'[{"value":%s},{"value":{"id":"b"}}]' % broken, envelope="true").status == 202
    assert values(n, "shop.lines") == [{"id": "a"}, {"id": "b"}]
    kept = page(n, "shop.lines.quarantine", raw="true")["items"]
    assert [base64.b64decode(r["value_base64"]) for r in kept] == [broken] * 2
    reply = post(n, "shop.lines", b'[{},{"id":"c"},%s]' % broken, split="true", key_field="/id")
    assert reply.status == 202 and [r.get("code") for r in reply.json["records"]] == ["key.required", None, "payload.malformed"], reply
    assert page(n, "shop.lines.quarantine")["items"][2]["value"] == {} and values(n, "shop.lines")[2:] == [{"id": "c"}]


def test_the_senders_schema(n):
    millis, micros = ({"type": "long", "logicalType": f"timestamp-{unit}"} for unit in ("millis", "micros"))
    n.make_topic("shop.times", value={"format": "avro", "schema": micros})
    other = n.http("POST", "/subjects/other/versions", {"schema": json.dumps(millis)})[1]["id"]
    cluster = n.events("POST", "/v3/clusters/x/topics/shop.times/records", "{}").json["message"].split()[-1]
    for member, schema, agrees in (("schema", json.dumps(millis), False), ("schema_id", other, False),
                                   ("schema", json.dumps(micros), True), ("schema", '"long"', True), ("schema", "?", True)):
        reply = n.events("POST", "/topics/shop.times", {f"value_{member}": schema, "records": [{"value": 5}]},
                         {"Content-Type": "application/vnd.kafka.avro.v2+json"})
        assert reply.status == (200 if agrees else 422), reply
        reply = n.events("POST", f"/v3/clusters/{cluster}/topics/shop.times/records", {"value": {member: schema, "data": 5}})
        assert reply.json["error_code"] == (200 if agrees else 400), reply
    n.make_topic("shop.retimed", value={"format": "avro", "schema": millis})
    apply(n, json.dumps({"kind": "Topic", "name": "shop.retimed", "team": "shop", "value": {"format": "avro", "schema": micros}}),
          "--accept", "breaks-schema")
    for version, code in (1, 400), (2, 200):
        reply = n.events("POST", f"/v3/clusters/{cluster}/topics/shop.retimed/records", {"value": {"schema_version": version, "data": 5}})
        assert reply.json["error_code"] == code, reply


def test_a_key_covers_the_attachment(n):
    n.make_topic("shop.attached", value=OBJECT, attachments={"max_size": "1MiB"})
    first, second = ({"Writ-Object": n.events("PUT", "/v1/topics/shop.attached/objects", data).json["reference"]} for data in "ab")
    replies = [post(n, "shop.attached", {}, headers, idempotency_key="k") for headers in (first, second, {}, first)]
    assert [reply.json.get("code") for reply in replies] == [None, "idempotency.key-reused", "idempotency.key-reused", None], replies
    assert values(n, "shop.attached") == [{}]


def test_filters_as_sent(n):
    message = {"format": "protobuf", "schema": 'syntax = "proto3"; message M { int64 order_id = 1; string note = 2; }'}
    n.make_topic("shop.spelled", value=message, key=message)
    assert all(post(n, "shop.spelled", {"order_id": i}, key=json.dumps({"order_id": i})).status == 200 for i in (7, 8))
    for condition in {"key": '{"order_id":7}'}, {"where": "/order_id=7"}:
        assert values(n, "shop.spelled", fields="/order_id", **condition) == [{"orderId": "7"}]
    n.make_topic("shop.timed", value={"format": "avro", "schema": {"type": "long", "logicalType": "timestamp-millis"}})
    assert post(n, "shop.timed", '"2026-01-31T09:30:00Z"').status == 200
    assert len(values(n, "shop.timed", where="=2026-01-31T09:30:00Z")) == 1


def test_deflate(n):
    n.make_topic("shop.deflate", value=OBJECT)
    packed = zlib.compress(b'{"a": 1}')
    for body, status in ((packed, 200), (packed[2:-4], 200), (packed[:-1], 400), (b"", 400), (zlib.compress(bytes(9 << 20)), 413)):
        assert post(n, "shop.deflate", body, {"Content-Encoding": "deflate"}).status == status
    assert values(n, "shop.deflate") == [{"a": 1}] * 2


def test_routers(n):
    n.make_topic("shop.routed", value=AVRO)
    event = EVENT | {"data_base64": base64.b64encode(b'{"id": "a"}').decode(), "datacontenttype": "application/json"}
    reply = post(n, "shop.routed", event, STRUCTURED | {"Prefer": "wait=5, reply"})
    assert (reply.status, reply.body) == (200, b""), reply
    assert post(n, "shop.routed", EVENT | {"data": 1}, STRUCTURED | {"Prefer": "reply"}).problem == (422, "payload.invalid")
    assert post(n, "shop.routed", EVENT | {"data_base64": "AmE="}, STRUCTURED).status == 200
    grid = {"Origin": "eventgrid.azure.net"}
    reply = n.events("OPTIONS", path_of("shop.routed"), headers=grid | {"WebHook-Request-Origin": grid["Origin"]}, admin=True)
    assert (reply.status, reply.headers["WebHook-Allowed-Origin"], reply.headers["WebHook-Allowed-Rate"]) == (200, grid["Origin"], "*")
    for origin, status in ((grid["Origin"], 200), ("null", 403), ("https://eventgrid.azure.net", 403)):
        fields = STRUCTURED | bearer(n.status["token"]) | {"Origin": origin}
        assert n.events("POST", path_of("shop.routed"), event, fields, admin=True).status == status
    assert values(n, "shop.routed") == [{"id": "a"}] * 3


def test_text_in_streams(n):
    n.make_topic("shop.text", value=OBJECT)
    text = "é\u0085\u2028\\\u2029\u2027"
    assert post(n, "shop.text", json.dumps({text: text}, ensure_ascii=False), key=text).status == 200
    reply = n.events("GET", path_of("shop.text", from_="earliest", limit=1), headers=STREAM)
    assert reply.headers["Content-Type"] == "text/event-stream; charset=utf-8"
    record, = (json.loads(line[5:]) for line in reply.body.decode().splitlines() if '"offset"' in line)
    assert (record["key"], record["value"]) == (text, {text: text})
    assert n.events("GET", path_of("shop.text", from_="earliest", limit=1), headers={"Accept": "text/event-stream;q=0, */*"}).json["items"]


def test_beacons(n):
    n.make_topic("shop.beacon", value=OBJECT)
    plain = {"Content-Type": "text/plain;charset=UTF-8"}
    assert post(n, "shop.beacon", "{}", plain).problem == (415, "media-type.unsupported")
    assert post(n, "shop.beacon", "{}", plain | {"Origin": n.url()}, json="true").status == 200
    for fields in ({"Origin": "https://other.example"}, {"Origin": "null"}, {"Origin": "other.example"}, {"Sec-Fetch-Site": "cross-site"}):
        reply = n.events("POST", path_of("shop.beacon", json="true"), "{}", plain | fields, token=n.status["token"], admin=True)
        assert reply.problem == (403, "origin.denied"), fields
    assert values(n, "shop.beacon") == [{}]


def test_a_partition_is_down():
    with EventsCluster() as c:
        c.make_topic("shop.t", partitions=3, replicas=1, timestamp={"past": "forever"})
        down = c.leaders("shop.t").index(3)
        unavailable = [{"topic": "shop.t", "partition": down}]

        def store(partition, value, **more):
            return post(c, "shop.t", {"value": value, "partition": partition, **more}, {"Idempotency-Key": f"{value}{partition}"},
                        envelope="true").status == 200
        assert all(store(p, "old") for p in range(3))
        c.call("kill", "3")
        node.wait(lambda: page(c, "shop.t", order="newest").get("unavailable") == unavailable and c.leaders("shop.t")[down] in (None, -1))
        newest, recent = page(c, "shop.t", order="newest"), page(c, "shop.t", from_="1h")
        assert len(newest["items"]) == len(recent["items"]) == 2
        Stream(c, "shop.t").close()
        stream = Stream(c, "shop.t")
        first = stream.event()
        assert first.data["unavailable"] == unavailable, first
        node.wait(lambda: store((down + 1) % 3, "during"))
        assert stream.value() == "during"

        def commit():
            return c.events("POST", "/v1/topics/shop.t/commits", {"group": "g", "cursor": first.id})
        assert commit().status == 503  # the offset in one partition is not known yet
        c.call("start", "3", "--wait")
        node.wait(lambda: store(down, "late", time=1000))  # as from a producer that has been retrying
        assert stream.value() == "late"
        for cursor in (first.id, newest["newer"]):
            assert sorted(values(c, "shop.t", cursor=cursor, at=3)) == ["during", "late"]
        node.wait(lambda: commit().status == 200)
        assert sorted(values(c, "shop.t", group="g", from_="latest")) == ["during", "late"]
        assert values(c, "shop.t", cursor=newest["next"]) == ["old"]
        assert sorted(values(c, "shop.t", cursor=recent["next"])) == ["during", "late", "old"]


def put_key(n, topic, key):
    record = {"key_base64": base64.b64encode(key).decode(), "value": '{"a": 1}', "headers": {"h": None}}
    assert command(n, "send", topic, "--envelope", json.dumps(record), json.dumps(record | {"value": None}))[0] == 0


def check_copies(n, topic, is_decoded_exactly):
    """Copies the last two records. A decoded key comes with its bytes if it needs them."""
    def last():
        return [item | {"offset": 0} for item in page(n, topic, raw="true")["items"][-2:]]
    original = last()
    for options in ["--raw"], []:
        code, printed, said = command(n, "read", topic, "-n", "2", "-o", "json", *options)
        has_both = {"key", "key_base64"} <= json.loads(printed.splitlines()[0]).keys()
        assert (code, said, has_both) == (0, "", not options and not is_decoded_exactly), (printed, said)
        assert command(n, "send", topic, "--envelope", *printed.splitlines())[0] == 0
        assert [item.get("key_base64") for item in last()] == [item["key_base64"] for item in original]
        assert not options or last() == original


def test_copied_keys(n):
    any_json = {"format": "json", "schema": {}}
    proto = {"format": "protobuf", "schema": 'syntax = "proto3"; message K { int32 a = 1; int32 b = 2; }'}
    for i, (contract, kept, changed) in enumerate([
            ({}, [b'{"id": 1}', b"", b"\xff"], []),
            (any_json, [b'{"id":1.5}', b'"\x7f"'], [b'{"id":1.0}', b'{"id": 1}', b"null"]),
            (any_json | {"canonical": True}, [b"1000"], [b"1000.0", b"1E3"]),
            ({"format": "msgpack", "schema": {}}, [b"\x01"], [b"\xcd\x00\x01", b"\xc4\x01a"]),
            (proto, [b"", b"\x08\x01\x10\x02"], [b"\x10\x02\x08\x01"])]):
        topic = f"shop.copied{i}"
        n.make_topic(topic, key=contract, value={"format": "bytes", "tombstones": "allow"})
        for key in kept + changed:
            put_key(n, topic, key)
            check_copies(n, topic, key in kept)
    assert 'key b"{\\"id\\": 1}"' in command(n, "read", "shop.copied1", "--raw", "--from", "start", "-k", '{"id":1}')[1]
    assert command(n, "read", "shop.copied1", "--raw", "--readable")[0] == 2


def test_copied_keys_with_a_schema_id(n):
    key, value = AVRO | {"framing": "confluent"}, OBJECT | {"accept": "compatible"}
    n.make_topic("shop.framed", key=key, value=value)
    assert command(n, "send", "shop.framed", "{}", "{}", "-k", '{"id": "a"}')[0] == 0
    check_copies(n, "shop.framed", True)
    fields = [*AVRO["schema"]["fields"], {"name": "none", "type": "null", "default": None}]
    n.make_topic("shop.framed", key=key | {"schema": AVRO["schema"] | {"fields": fields}}, value=value)
    check_copies(n, "shop.framed", False)


def test_export_to_a_full_disk(n):
    n.make_topic("shop.export")
    assert command(n, "send", "shop.export", "a")[0] == 0

    def read(output):  # with SIGPIPE ignored, as under systemd
        return subprocess.run([node.BINARY, "read", "shop.export", "--server", n.url(admin=True)], stdout=output,
                              env={**os.environ, "WRIT_TOKEN": n.status["token"]}, restore_signals=False,
                              timeout=120, check=False).returncode
    unread, pipe = os.pipe()
    os.close(unread)
    with open("/dev/full", "wb") as full, open(pipe, "wb") as abandoned:
        assert (read(full), read(abandoned)) == (1, 0)


def test_export_of_a_deep_value(n):
    n.make_topic("shop.deep")
    for depth in 200, 1024:
        value = "[" * depth + "]" * depth
        assert command(n, "send", "shop.deep", value)[0] == 0
        assert value in command(n, "read", "shop.deep", "-o", "yaml")[1]


def test_copy_of_a_record_without_a_timestamp(n):
    n.make_topic("shop.timeless")
    record = {"time": "1969-12-31T23:59:59.999Z", "value": "a"}
    assert command(n, "send", "shop.timeless", "--envelope", json.dumps(record))[0] == 1
    assert command(n, "send", "shop.timeless", "--envelope", json.dumps(record | {"offset": 0}))[0] == 0
    assert page(n, "shop.timeless")["items"][0]["time"] > "2000"


if __name__ == "__main__":
    node.main(sys.modules[__name__])
