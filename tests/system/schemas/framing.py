"""Values that name their schema, as serializers for schema registries write them."""
import base64
import json
import os
import pathlib
import subprocess
import sys
import uuid

import kafka
from suites import suite

import node

CASE_DEFAULTS = suite("gate")
TEAM = {"kind": "Team", "name": "orders"}
PRODUCER = {"kind": "Producer", "name": "shop", "team": "orders", "topics": ["*"], "principals": ["anonymous"]}
COUNT = {"type": "record", "name": "Count", "fields": [{"name": "n", "type": "int"}]}
WIDER = {"type": "record", "name": "Count",
         "fields": [{"name": "n", "type": "int"}, {"name": "by", "type": "string", "default": ""}]}


def topic(name: str, schema: object, **value: object) -> dict[str, object]:
    return {"kind": "Topic", "name": name, "team": "orders",
            "value": {"format": "avro", "schema": schema, "framing": "confluent", **value}}


def apply(n: node.Node, *documents: object, accept: tuple[str, ...] = ()) -> None:
    status, body, _ = n.http("POST", "/v1/apply", {"documents": [TEAM, PRODUCER, *documents], "accept": list(accept)})
    assert status == 200, (status, body)


def schema_id(n: node.Node, name: str) -> int:
    return int(n.http("GET", f"/v1/topics/{name}")[1]["schema_id"])


def framed(number: int, payload: bytes) -> bytes:
    return b"\0" + number.to_bytes(4, "big") + payload


def send(n: node.Node, name: str, value: bytes, *more: str) -> str:
    """The value as a file; "" or why it was refused."""
    path = os.path.join(n.base, "value")
    with open(path, "wb") as f:
        f.write(value)
    refused_before = len(n.http("GET", "/v1/rejections?limit=100")[1]["items"])
    done = n.kcat("-P", "-t", name, "-X", "acks=all", *more, path, check=False)
    if done.returncode == 0:
        return ""
    entries = n.http("GET", "/v1/rejections?limit=100&order=asc")[1]["items"]
    assert len(entries) == refused_before + 1, entries
    return f"{entries[-1]['code']}: {entries[-1]['detail']}"


def test_confluent() -> None:
    with node.Node() as n:
        apply(n, topic("counts", COUNT), topic("others", {"type": "long"}))
        mine, other = schema_id(n, "counts"), schema_id(n, "others")
        assert send(n, "counts", framed(mine, b"T")) == ""
        assert "payload.malformed" in send(n, "counts", framed(mine, b"TT"))
        assert "schema.missing" in send(n, "counts", b"T")
        assert "schema.unknown" in send(n, "counts", framed(999, b"T"))
        assert "others-value" in send(n, "counts", framed(other, b"T"))
        status, body, _ = n.http("POST", "/v1/topics/counts/explain", {"value": {"n": 42}})
        assert status == 200 and body["accepted"] and body["value"] == {"n": 42}, body


def test_older_versions() -> None:
    with node.Node() as n:
        apply(n, topic("counts", COUNT))
        old = schema_id(n, "counts")
        apply(n, topic("counts", WIDER, accept="latest"), accept=("breaks-schema",))
        new = schema_id(n, "counts")
        assert old != new
        assert send(n, "counts", framed(new, b"T\0")) == ""
        assert "schema.retired" in send(n, "counts", framed(old, b"T"))
        apply(n, topic("counts", WIDER, accept="compatible"))
        assert send(n, "counts", framed(old, b"T")) == ""
        n.kill()
        n.start()
        assert send(n, "counts", framed(old, b"T")) == ""
        assert "payload" in send(n, "counts", framed(old, b"T\0"))


def test_topic_in_use() -> None:
    """Applications have registered three schemas before their topic gets a contract with the last."""
    other = {"type": "record", "name": "Count", "fields": [{"name": "of", "type": "string"}]}
    with node.Node() as n:
        assert n.http("PUT", "/config/counts-value", {"compatibility": "NONE"})[0] == 200
        ids = []
        for schema in (other, COUNT, WIDER):
            status, body, _ = n.http("POST", "/subjects/counts-value/versions", {"schema": json.dumps(schema)})
            assert status == 200, (status, body)
            ids.append(body["id"])
        apply(n, topic("counts", WIDER, accept="compatible"))
        assert n.http("GET", "/subjects/counts-value/versions")[1] == [1, 2, 3]
        assert schema_id(n, "counts") == ids[2]
        assert send(n, "counts", framed(ids[2], b"T\0")) == ""
        assert send(n, "counts", framed(ids[1], b"T")) == ""
        assert "schema.retired" in send(n, "counts", framed(ids[0], b"\2a"))
        apply(n, topic("counts", COUNT, accept="compatible"), accept=("reverts-schema",))
        assert send(n, "counts", framed(ids[1], b"T")) == ""


def test_keys() -> None:
    with node.Node() as n:
        key = {"format": "avro", "schema": {"type": "long"}, "framing": "confluent"}
        apply(n, {**topic("counts", COUNT, framing="none"), "key": key})
        body = n.http("POST", "/v1/topics/counts/explain", {"value": {"n": 42}, "key": 7})[1]
        assert body["accepted"], body
        body = n.http("POST", "/v1/topics/counts/explain", {"value": {"n": 42}, "key_base64": "Dg=="})[1]
        assert body["verdict"]["code"] == "schema.missing" and "key.framing" in body["verdict"]["rule"], body


def register(n: node.Node, subject: str, schema: object, **more: object) -> int:
    text = schema if isinstance(schema, str) else json.dumps(schema)
    status, body, _ = n.http("POST", f"/subjects/{subject}/versions", {"schema": text, **more})
    assert status == 200, (status, body)
    return int(body["id"])


def planned(n: node.Node, *documents: object) -> str:
    status, body, _ = n.http("POST", "/v1/plan", {"documents": [TEAM, PRODUCER, *documents]})
    assert status == 200, (status, body)
    return json.dumps([body["violations"], body["impact"]])


def test_first_contract_beside_what_is_registered() -> None:
    other = {"type": "record", "name": "Count", "fields": [{"name": "n", "type": "string"}]}
    with node.Node() as n:
        register(n, "counts-value", COUNT)
        told = planned(n, topic("counts", other, compatibility="BACKWARD"))
        assert "breaks-schema" in told, told
        told = planned(n, topic("counts", other, compatibility="NONE"))
        assert "breaks-schema" not in told and "still send the schema of the registry's version 1" in told, told
        told = planned(n, topic("counts", COUNT, compatibility="FULL"))
        assert "schema" not in told, told
        told = planned(n, topic("counts", {"type": "object"}, format="json", compatibility="FULL", accept="compatible"))
        assert "breaks-schema" in told and "will be rejected: it is avro" in told, told
        for i in range(8):  # the controller decides nothing else meanwhile
            register(n, "long-value", {**COUNT, "doc": str(i) * 400_000})
        assert "breaks-schema" not in planned(n, topic("long", WIDER, compatibility="BACKWARD"))
        assert "work limit" in planned(n, topic("long", WIDER, compatibility="BACKWARD_TRANSITIVE"))


def test_keys_change_like_values() -> None:
    def keyed(schema: object, **value: object) -> dict[str, object]:
        return {**topic("counts", COUNT, framing="none", accept="compatible", **value),
                "key": {"format": "avro", "schema": schema, "framing": "confluent"}}

    def takes(key: bytes) -> bool:
        asked = {"value": {"n": 42}, "key_base64": base64.b64encode(key).decode()}
        return bool(n.http("POST", "/v1/topics/counts/explain", asked)[1]["accepted"])
    widest = {**WIDER, "fields": [*WIDER["fields"], {"name": "m", "type": "int", "default": 0}]}
    with node.Node() as n:
        first, second = register(n, "counts-key", COUNT), register(n, "counts-key", WIDER)
        apply(n, keyed(WIDER))
        assert n.http("GET", "/subjects/counts-key/versions")[1] == [1, 2]
        apply(n, keyed(widest))
        assert takes(framed(first, b"T")) and takes(framed(second, b"T\0"))
        told = planned(n, keyed({"type": "long"}, compatibility="BACKWARD"))
        assert "/key/schema" in told and "breaks-schema" in told, told
        assert "still send the key schema" in planned(n, keyed({"type": "long"}))
        apply(n, keyed({"type": "long"}), accept=("breaks-schema",))
        assert not takes(framed(second, b"T\0"))


def test_one_schema_in_other_words() -> None:
    """Serializers send a primitive type as an object, and leave out namespaces that go without saying."""
    def order(inner: object) -> dict[str, object]:
        return {"type": "record", "name": "Order", "namespace": "shop", "fields": [{"name": "count", "type": inner}]}
    with node.Node() as n:
        theirs = register(n, "names-value", {"type": "string"})
        apply(n, topic("names", '"string"'), topic("lists", {"type": "array", "items": ["null", "int"]}))
        assert schema_id(n, "names") == theirs
        assert register(n, "lists-value", {"type": "array", "items": [{"type": "null"}, "int"]}) == schema_id(n, "lists")
        theirs = register(n, "orders-value", order(COUNT))
        for description in ("one", "two"):
            apply(n, {**topic("orders", order({**COUNT, "namespace": "shop"})), "description": description})
            assert schema_id(n, "orders") == theirs
        kind = {"type": "record", "name": "K", "fields": [{"name": "type", "type": "string"}]}
        with_default = {"type": "record", "name": "D", "fields": [{"name": "k", "type": kind, "default": {"type": "a"}}]}
        status, body, _ = n.http("POST", "/subjects/d/versions?normalize=true", {"schema": json.dumps(with_default)})
        assert status == 200 and json.loads(n.http("GET", "/subjects/d/versions/1")[1]["schema"]) == with_default, body


def test_json_schema_in_files() -> None:
    """The contract has two files in one text; the serializer has the second as a reference."""
    money = {"properties": {"cents": {"$ref": "#/$defs/n"}, "unit": {"pattern": "^[A-Z]{3}$"}}, "$defs": {"n": {"minimum": 0}}}
    order = {"type": "object", "properties": {"total": {"$ref": "money.json"}}}
    apart = {"schemaType": "JSON", "references": [{"name": "money.json", "subject": "money", "version": 1}]}
    with node.Node() as n:
        register(n, "money", money, schemaType="JSON")
        theirs = register(n, "used-value", order, **apart)
        for description in ("one", "two"):
            contracts = [{**topic(name, "./order.json", format="json"), "description": description} for name in ("used", "new")]
            for name, content in (("order.json", order), ("money.json", money)):
                pathlib.Path(n.base, name).write_text(json.dumps(content), encoding="utf-8")
            path = pathlib.Path(n.base, "contracts.yaml")
            path.write_text("\n---\n".join(json.dumps(d) for d in (TEAM, PRODUCER, *contracts)), encoding="utf-8")
            subprocess.run([node.BINARY, "apply", "-f", path, "--data", n.data], check=True, stdout=subprocess.PIPE, timeout=60)
            assert send(n, "used", framed(theirs, b'{"total": {"cents": 1}}')) == ""
        assert register(n, "new-value", order, **apart) == schema_id(n, "new")
        for more in ({"note": {"type": "string"}}, {"total": {"$ref": "money.json", "required": ["cents"]}}):
            wider = {**order, "properties": {**order["properties"], **more}}
            assert n.http("POST", "/subjects/new-value/versions", {"schema": json.dumps(wider), **apart})[0] == 422


def test_references() -> None:
    """A type of another subject, by the registry's own way of naming it."""
    money = {"type": "record", "name": "Money", "namespace": "shop", "fields": [{"name": "cents", "type": "long"}]}
    order = {"type": "record", "name": "Order", "namespace": "shop", "fields": [{"name": "total", "type": "Money"}]}
    with node.Node() as n:
        status, body, _ = n.http("POST", "/subjects/money/versions", {"schema": json.dumps(money)})
        assert status == 200, (status, body)
        document = topic("orders", order, framing="none", references={"shop.Money": "money@7"})
        status, body, _ = n.http("POST", "/v1/apply", {"documents": [TEAM, PRODUCER, document]})
        assert status == 422 and "money@7" in json.dumps(body), (status, body)
        document["value"]["references"] = {"shop.Money": "money"}  # type: ignore[index]
        apply(n, document)
        assert send(n, "orders", b"T") == ""
        assert "payload" in send(n, "orders", b"TT")
        before = n.http("GET", "/v1/catalogue")[1]["version"]
        apply(n, document)
        assert n.http("GET", "/v1/catalogue")[1]["version"] == before
        # A serializer that keeps Money apart, as the registry has it, is known by it.
        status, body, _ = n.http("POST", "/subjects/orders-value/versions", {
            "schema": json.dumps(order), "references": [{"name": "shop.Money", "subject": "money", "version": 1}]})
        assert status == 200 and body["version"] == 1, (status, body)
        # So is one that has it in place, without the namespace that is the order's too.
        inner = {name: value for name, value in money.items() if name != "namespace"}
        within = {**order, "fields": [{"name": "total", "type": inner}]}
        for path in ("/subjects/orders-value/versions", "/subjects/orders-value"):
            status, body, _ = n.http("POST", path, {"schema": json.dumps(within)})
            assert status == 200 and body["version"] == 1, (status, body)


def test_header() -> None:
    with node.Node() as n:
        apply(n, topic("counts", COUNT, framing="header"))
        assert "schema.missing" in send(n, "counts", b"T")
        body = n.http("POST", "/v1/topics/counts/explain", {"value": {"n": 42}})[1]
        assert body["accepted"], body
        guid = uuid.UUID(n.http("GET", "/subjects/counts-value/versions/latest")[1]["guid"])
        producer = kafka.KafkaProducer(bootstrap_servers=n.kafka, acks="all")
        for value, good in ((b"T", True), (b"TT", False)):
            sent = producer.send("counts", value, headers=[("__value_schema_id", b"\1" + guid.bytes)])
            try:
                sent.get(20)
                assert good
            except kafka.errors.KafkaError:
                assert not good
        # A record of this topic, sent as JSON to two others, gets the schema of each.
        apply(n, {**PRODUCER, "name": "http", "principals": ["admin"]}, topic("prefixed", WIDER), topic("headed", WIDER, framing="header"))
        stale = {"name": "__value_schema_id", "value_base64": base64.b64encode(b"\1" + guid.bytes).decode()}
        for name in ("prefixed", "headed"):
            record = {"value": {"n": 1, "by": "a"}, "headers": [stale, stale]}
            status, body, _ = n.http("POST", f"/v1/topics/{name}/records?envelope=true", [record])
            assert status < 300 and "offset" in body["records"][0], (status, body)
            items = n.http("GET", f"/v1/topics/{name}/records")[1]["items"]
            assert [item["value"] for item in items] == [record["value"]], items


def test_protobuf() -> None:
    """Behind the id stands which of the schema's messages the value is: 0 for the first."""
    text = 'syntax = "proto3"; message Count { int32 n = 1; } message Other { string s = 1; }'
    with node.Node() as n:
        apply(n, topic("counts", text, format="protobuf"))
        mine = schema_id(n, "counts")
        assert send(n, "counts", framed(mine, b"\0\x08\x2a")) == ""
        assert send(n, "counts", framed(mine, b"\0\x08")) != ""
        body = n.http("POST", "/v1/topics/counts/explain", {"value": {"n": 42}})[1]
        assert body["accepted"] and body["value"] == {"n": 42}, body
        # What stands there is no part of the value when another schema is tried on stored ones.
        wider = topic("counts", text.replace("n = 1;", "n = 1; string by = 2;"), format="protobuf", accept="compatible")
        env = dict(os.environ, WRIT_SERVER=n.status["nodes"][0]["admin"], WRIT_TOKEN=n.status["token"])
        told = subprocess.run([node.BINARY, "plan", "-f", "-", "--sample", "10"], input=json.dumps(wider), text=True,
                              env=env, capture_output=True, timeout=60, check=False).stdout
        assert "of the last 1 records the new contract would refuse 0" in told, told


def test_standard_file_is_the_same_everywhere() -> None:
    """It is no part of a schema's identity, so no topic may be judged by another text of it."""
    text = 'syntax = "proto3"; import "google/type/money.proto"; message Paid { google.type.Money sum = 1; }'
    other = '\n//// file google/type/money.proto\nsyntax = "proto3"; package google.type; message Money { string units = 2; }'
    with node.Node() as n:
        apply(n, topic("plain", text, format="protobuf"), topic("brought", text + other, format="protobuf"))
        for name in "plain", "brought":
            assert send(n, name, framed(schema_id(n, "plain"), b"\0\n\2\x10\7")) == ""


def test_contract_without_frames() -> None:
    with node.Node() as n:
        apply(n, topic("counts", COUNT, framing="none"))
        why = send(n, "counts", framed(1, b"T"))
        assert "value.framing: confluent" in why, why


if __name__ == "__main__":
    node.main(sys.modules[__name__])
