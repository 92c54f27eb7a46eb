"""A key or a number that Writ shows is stored unchanged when a script sends it again."""
import base64
import contextlib
import json
import os
import subprocess
import sys

from suites import suite
from support.events_node import EventsNode
from support.events_reader import page, path_of

import node

CASE_DEFAULTS = suite("gate")
OBJECT = {"format": "json", "schema": {"type": "object"}}
COMPACT = {"cleanup": "compact"}
MONEY = {"type": "bytes", "logicalType": "decimal", "precision": 18, "scale": 2}
SPELLINGS = [b'{"id":7}', b'{"id": 7}', b'{"b":1,"a":2}', b'{ "a":2,\n"b":1 }', b'{"n":"\\u00fc"}', '{"n":"ü"}'.encode(), b'{"x":1.0}']


@contextlib.contextmanager
def shared():
    with EventsNode() as n:
        yield n


def writ(n, *words, stdin=""):
    done = subprocess.run([node.BINARY, *words], input=stdin, capture_output=True, text=True, timeout=120, check=False,
                          env={**os.environ, "WRIT_SERVER": n.url(admin=True), "WRIT_TOKEN": n.status["token"]})
    assert done.returncode == 0, done
    return done.stdout


def jq(program, text):
    return subprocess.run(["jq", "-c", program], input=text, capture_output=True, text=True, check=True).stdout


def post(n, topic, records):
    reply = n.events("POST", path_of(topic, envelope="true"), records)
    assert reply.status == 200, reply


def store(n, topic, keys):
    post(n, topic, [{"key_base64": base64.b64encode(key).decode(), "value": "v"} for key in keys])


def last(n, topic, count, part="key"):
    return [base64.b64decode(item[part + "_base64"]) for item in page(n, topic, raw="true", limit=1000)["items"][-count:]]


def test_a_tombstone_for_a_shown_json_key_hits_its_value(n):
    topic, count = "shop.spelled", len(SPELLINGS)
    n.make_topic(topic, key=OBJECT, retention=COMPACT)
    store(n, topic, SPELLINGS)
    printed, items = writ(n, "read", topic, "-o", "json"), page(n, topic)["items"]
    assert [item["key"] for item in items[:2]] == [{"id": 7}, '{"id": 7}']
    shown = [line.split("  key ")[1] for line in writ(n, "read", topic).splitlines() if "  key " in line]
    for keys in jq(".key", printed).splitlines(), shown:
        for key in keys:
            writ(n, "send", topic, "--tombstone", "--key", key)
        assert last(n, topic, count) == SPELLINGS
    post(n, topic, [{"key": item["key"], "value": None} for item in items])
    assert last(n, topic, count) == SPELLINGS
    reply = n.events("POST", "/topics/" + topic, {"records": [{"key": item["key"]} for item in items]},
                     {"Content-Type": "application/vnd.kafka.json.v2+json"})
    assert reply.status == 200 and last(n, topic, count) == SPELLINGS, reply
    assert 1 in [item["offset"] for item in page(n, topic, key=shown[1])["items"]]
    assert "offset 1 " in writ(n, "read", topic, "--from", "start", "--key", shown[1])


def test_whole_records_keep_their_keys_in_every_format(n):
    proto = {"format": "protobuf", "schema": 'syntax = "proto3"; message K { int32 a = 1; int32 b = 2; }'}
    for i, (contract, keys) in enumerate([
            ({}, [b'{"id": 1}', b"\xff", b"a\nb", b'b"\\x00"']),
            (OBJECT, [*SPELLINGS, b'{"id":9007199254740993}']),
            (OBJECT | {"canonical": False}, SPELLINGS),
            ({"format": "json", "schema": {}}, [b"null", b"1E3", b'"\x7f"', b"[1, 2]"]),
            ({"format": "msgpack", "schema": {}}, [b"\x01", b"\xcd\x00\x01", b"\xc4\x01a"]),
            ({"format": "avro", "schema": {"type": "long"}}, [b"\x02", b"\x82" + b"\x80" * 6 + b"\x20"]),
            ({"format": "avro", "schema": MONEY}, [b"\x022", b"\x04\x002"]),
            (proto, [b"\x08\x01\x10\x02", b"\x10\x02\x08\x01", b"\x08\x00"])]):
        topic = f"shop.whole{i}"
        n.make_topic(topic, key=contract, retention={} if i in (1, 2) else COMPACT)
        store(n, topic, keys)
        printed = writ(n, "read", topic, "-o", "json")
        lines = [line.split("  key ")[1] for line in writ(n, "read", topic).splitlines() if "  key " in line]
        post(n, topic, page(n, topic)["items"])
        assert last(n, topic, len(keys)) == keys
        writ(n, "send", topic, "--envelope", stdin=jq(".", printed))
        assert last(n, topic, len(keys)) == keys
        if i not in (1, 2):
            for line in lines:
                writ(n, "send", topic, "--tombstone", "--key", line.split(" stored as ")[-1])
            assert last(n, topic, len(keys)) == keys, lines


def test_a_script_can_change_or_convert_a_key_that_has_its_bytes_beside_it(n):
    n.make_topic("shop.source", key=OBJECT)
    n.make_topic("shop.packed", key=OBJECT | {"format": "msgpack"})
    store(n, "shop.source", [b'{"id": 7}'])
    [item] = page(n, "shop.source")["items"]
    assert (item["key"], base64.b64decode(item["key_base64"])) == ({"id": 7}, b'{"id": 7}')
    post(n, "shop.source", [item | {"key": {"id": 8}}])
    post(n, "shop.packed", [item])
    assert last(n, "shop.source", 1) + last(n, "shop.packed", 1) == [b'{"id":8}', b"\x81\xa2id\x07"]


def test_existing_topics_keep_the_spelling_of_their_keys(n):
    n.make_topic("shop.untyped")
    n.make_topic("shop.stated", key=OBJECT | {"canonical": False})
    n.make_topic("shop.new", key=OBJECT)
    for topic, key in ("shop.untyped", b'{"id": 7}'), ("shop.stated", b'{"id": 7}'), ("shop.new", b'{"id":7}'):
        n.make_topic(topic, key=OBJECT)
        post(n, topic, [{"key": {"id": 7}, "value": "v"}])
        assert last(n, topic, 1) == [key], topic
    document = {"kind": "Topic", "name": "shop.file", "team": "shop", "value": {"format": "bytes"}, "key": OBJECT | {"canonical": False}}
    writ(n, "apply", "-f", "-", stdin=json.dumps(document))
    writ(n, "send", "shop.file", "v", "--key", '{"id": 7}')
    assert last(n, "shop.file", 1) == [b'{"id": 7}']


def test_decimals_keep_their_number(n):
    topic = "shop.prices"
    n.make_topic(topic, value={"format": "avro", "schema": {"type": "record", "name": "P", "fields": [
        {"name": "price", "type": MONEY}, {"name": "fee", "type": ["null", "long", MONEY], "default": None}]}})
    writ(n, "send", topic, '{"price": 0.50, "fee": {"bytes": 125.94}}', '{"price": 1234567890123456.78}')
    stored = last(n, topic, 2, "value")
    printed = writ(n, "read", topic, "-o", "json")
    assert '"value":{"price":0.50,"fee":{"bytes":125.94}}' in printed, printed
    assert "price: 1234567890123456.78" in writ(n, "read", topic, "-o", "yaml")
    writ(n, "send", topic, stdin="\n".join(writ(n, "read", topic).splitlines()[1::2]))
    assert last(n, topic, 2, "value") == stored
    writ(n, "send", topic, "--envelope", stdin=printed)
    assert last(n, topic, 2, "value") == stored
    writ(n, "send", topic, jq(".value", printed).splitlines()[0])
    assert last(n, topic, 1, "value") == stored[:1]
    for value, status in (({"price": "12.50"}, 422), ({"price": "12,50"}, 422), ({"price": "12.505"}, 422),
                          ({"price": "\x04\xe2", "fee": {"bytes": "2"}}, 422), ({"price": 12.5}, 200), ({"price": "\x04\xe2"}, 200)):
        reply = n.events("POST", "/topics/" + topic, {"records": [{"value": value}]}, {"Content-Type": "application/vnd.kafka.avro.v2+json"})
        assert reply.status == status, (value, reply)
    assert last(n, topic, 3, "value") == [stored[0], b"\x04\x04\xe2\x00", b"\x04\x04\xe2\x00"]


if __name__ == "__main__":
    node.main(sys.modules[__name__])
