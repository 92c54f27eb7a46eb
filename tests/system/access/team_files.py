"""Schemas and AsyncAPI documents in the files that teams have: what is applied validates records as the files say."""
import contextlib
import json
import os
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from typing import Any

from suites import suite

import node

CASE_DEFAULTS = suite("gate")
AVRO = "application/vnd.apache.avro;version=1.9.0"
DRAFT_7 = "application/schema+json;version=draft-07"
OPENAPI = "application/vnd.oai.openapi;version=3.0.0"


class Project:
    def __init__(self, n: node.Node, directory: str) -> None:
        self.n, self.directory = n, directory

    def write(self, files: dict[str, Any]) -> None:
        for name, content in files.items():
            path = os.path.join(self.directory, name)
            os.makedirs(os.path.dirname(path), exist_ok=True)
            with open(path, "w", encoding="utf-8") as f:
                f.write(content if isinstance(content, str) else json.dumps(content, indent=1))

    def apply(self, path: str, *options: str, status: int = 0) -> str:
        done = subprocess.run([node.BINARY, "apply", "-f", path, "--team", "t", "--data", self.n.data, *options], text=True,
                              cwd=self.directory, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, timeout=60, check=False)
        assert done.returncode == status, done.stdout
        return done.stdout

    def contract(self, topic: str) -> Any:
        return self.n.http("GET", f"/v1/topics/{topic}")[1]["document"]

    def verdicts(self, topic: str, valid: list[Any], invalid: list[Any]) -> None:
        for value in valid + invalid:
            told = self.n.http("POST", f"/v1/topics/{topic}/explain", {"value": value})[1]
            passes = any(s["rule"] == "value.schema" and s["outcome"] == "pass" for s in told.get("steps", []))
            assert passes == (value in valid), (topic, value, told)


@contextlib.contextmanager
def project(files: dict[str, Any]) -> Iterator[Project]:
    with node.Node() as n, tempfile.TemporaryDirectory() as directory:
        assert n.http("POST", "/v1/apply", {"documents": [{"kind": "Team", "name": "t"}]})[0] == 200
        p = Project(n, directory)
        p.write(files)
        yield p


def topic(name: str, form: str, schema: str) -> str:
    return f"kind: Topic\nname: {name}\nteam: t\nvalue: {{format: {form}, schema: {json.dumps(schema)}}}\n"


def record(name: str, **fields: Any) -> dict[str, Any]:
    return {"type": "record", "name": name, "fields": [{"name": n, "type": t} for n, t in fields.items()]}


def ref(name: str) -> dict[str, str]:
    return {"$ref": f"#/components/schemas/{name}"}


def api(schemas: dict[str, Any], **channels: list[Any]) -> dict[str, Any]:
    return {"asyncapi": "3.0.0", "components": {"schemas": schemas},
            "channels": {name: {"messages": {f"m{i}": m for i, m in enumerate(messages)}} for name, messages in channels.items()}}


def test_json_schema_by_id_and_in_yaml() -> None:
    draft_4 = "http://json-schema.org/draft-04/schema#"
    with project({
        "all/event.yaml": topic("event", "json", "./schemas/event.yaml"),
        "all/packed.yaml": topic("packed", "msgpack", "./schemas/event.yaml"),
        "all/old.yaml": topic("old", "json", "../old/a.json"),
        "all/schemas/event.yaml": "$id: https://example.com/1/event\nproperties:\n  links: {$ref: links/list}\n"
                                  "  state: {$ref: 'state#/$defs/state'}\n  n: {$ref: 'urn:example:n'}\n",
        "all/schemas/state.yml": "$defs:\n  base: &base {type: string}\n  state: {<<: *base, enum: [on, off]}\n",
        "all/schemas/spare.yaml": "$schema: https://json-schema.org/draft/2020-12/schema\n",
        "all/schemas/links/a.json": {"$id": "https://example.com/1/links/list", "items": {"$ref": "/1/links/one"}},
        "common/b.json": {"$id": "https://example.com/1/links/one", "required": ["to"]},
        "common/n.json": {"$id": "urn:example:n", "type": "integer"},
        "old/a.json": {"$schema": draft_4, "id": "https://example.com/a", "items": {"$ref": "b"}},
        "old/other.json": {"$schema": draft_4, "id": "https://example.com/b", "items": {"$ref": "#/definitions/n"},
                           "definitions": {"n": {"type": "integer"}}},
    }) as p:
        p.apply("all")
        for name in "event", "packed":
            p.verdicts(name, [{"links": [{"to": 1}], "state": "on", "n": 1}], [{"links": [{}]}, {"state": True}, {"n": "1"}])
        p.verdicts("old", [[[1]]], [[["1"]]])
        assert "Nothing to change" in p.apply("all")
        p.write({"all/forgot.yaml": "name: x\nteam: t\n"})
        assert '"kind" is required' in p.apply("all", status=1)
        p.write({"copy/n.json": {"$id": "urn:example:n", "type": "string"}})
        assert "urn:example:n is defined differently in" in p.apply("all/event.yaml", status=2)


def test_avro_comments_directories_and_idl() -> None:
    currency = {"type": "enum", "name": "Currency", "symbols": ["EUR"]}
    with project({
        "repo/.git/HEAD": "",
        "repo/order.yaml": topic("order", "avro", "./src/shop/order.avsc"),
        "repo/src/shop/order.avsc": '/* Licensed "to" */\n{"type": "record", "name": "shop.Order", // a comment\n'
                                    '"doc": "http://x/*\\"//", "fields": [{"name": "in", "type": "common.Currency"},'
                                    '{"name": "sum", "type": {"type": "common.Money"}}, {"name": "unit", "type": "Unit"}]} // end',
        "repo/src/common/money.avsc": "// Money\n" + json.dumps(record("common.Money", n="int", of=currency)),
        "repo/src/shop/more/all.avsc": [{"type": "enum", "name": "shop.Unit", "symbols": ["KG"]}],
        "repo/far.yaml": topic("far", "avro", "./src/shop/far.avsc"),
        "repo/src/shop/far.avsc": {"type": "array", "items": "Outside"},
        "outside.avsc": record("Outside"),
        "repo/idl.yaml": topic("idl", "avro", "./shop.avdl"),
        "repo/shop.avdl": "protocol Shop { record Order {} }",
        "repo/inline.yaml": topic("inline", "avro", '// a number\n"int"'),
    }) as p:
        p.apply("repo/order.yaml")
        p.verdicts("order", [{"in": "EUR", "sum": {"n": 1, "of": "EUR"}, "unit": "KG"}],
                   [{"in": "EUR", "sum": {"n": 1, "of": "USD"}, "unit": "KG"}])
        served = p.n.http("GET", "/subjects/order-value/versions/1")[1]["schema"]
        assert json.loads(served)["doc"] == 'http://x/*"//'
        assert "Outside is not defined" in p.apply("repo/far.yaml", status=1)
        assert "avro-tools idl2schemata repo/shop.avdl" in p.apply("repo/idl.yaml", status=2)
        p.apply("repo/inline.yaml")
        ids = [p.n.http("POST", "/subjects/plain/versions", {"schema": text})[1]["id"] for text in ('/* n */ "long"', '"long"')]
        assert ids[0] == ids[1]


def test_asyncapi_in_several_files() -> None:
    with project({
        "api/api.yaml": """
asyncapi: 2.6.0
channels:
  shop/likes: {$ref: "../common/channels.yaml#/likes"}
  orders:
    publish: {message: {payload: {$ref: "avro/order.avsc#/Order"}, bindings: {kafka: {key: {$ref: avro/key.avsc}, schemaIdLocation: payload}}}}
  "proto.{region}":
    publish: {message: {schemaFormat: application/vnd.google.protobuf;version=3, payload: {$ref: m.proto}}}
    subscribe: {message: {schemaFormat: application/vnd.google.protobuf;version=3, payload: {$ref: m.proto}}}
  events:
    publish: {message: {payload: {$ref: "https://example.com/schemas/event.json"}}}
components:
  schemas:
    Count: {type: integer}
    Unused: {$ref: missing.yaml}
""",
        "common/channels.yaml": "likes:\n  subscribe:\n    message: {$ref: 'messages.yaml#/like'}\n",
        "common/messages.yaml": "like:\n  correlationId: {}\n  payload: {$ref: '#/Like'}\nLike:\n  properties:\n"
                                "    state: {enum: [on, off]}\n    n: {$ref: '../api/api.yaml#/components/schemas/Count'}\n"
                                "    of: {$ref: '#/Like'}\n",
        "api/avro/order.avsc": record("Order", key="Key"), "api/avro/key.avsc": record("Key", id="int"),
        "api/m.proto": 'syntax = "proto3"; import "n.proto"; message M { N n = 1; }',
        "api/n.proto": 'syntax = "proto3"; message N { int32 n = 1; }',
        "api/event.json": {"$schema": "https://json-schema.org/draft/2020-12/schema", "$id": "https://example.com/e",
                           "prefixItems": [{"$ref": "link"}]},
        "api/links.yaml": "$id: https://example.com/link\nitems: {$ref: '#/$defs/n'}\n$defs: {n: {type: integer}}\n",
    }) as p:
        told = p.apply("api", "--parameter", "region=eu", "--parameter", "region=us")
        for words in ("common/messages.yaml:2: correlationId is not imported", "shop/likes is imported as the topic shop.likes",
                      "api/event.json is used in place of https://", "create Topic proto.us"):
            assert words in told, told
        p.verdicts("shop.likes", [{"state": "on", "of": {"n": 1}}], [{"state": True}, {"of": {"n": "1"}}])
        p.verdicts("orders", [{"key": {"id": 1}}], [{"key": {"id": "one"}}])
        p.verdicts("proto.eu", [{"n": {"n": 1}}], [{"n": {"n": "x"}}])
        p.verdicts("events", [[[1], "more"]], [[["1"]]])
        key = p.contract("orders")["key"]
        assert (key["format"], key["framing"]) == ("avro", "confluent") and "Key" in str(key["schema"]), key
        p.write({"api/avro/key.avsc": "{\n'type'"})
        assert "api/avro/key.avsc:2: not JSON" in p.apply("api/api.yaml", status=2)


def test_asyncapi_schemas_with_their_format() -> None:
    def wrapped(form: str, schema: Any) -> dict[str, Any]:
        return {"schemaFormat": form, "schema": schema}
    money = record("Money", n="int")
    schemas = {
        "Price": wrapped(DRAFT_7, {"type": "integer"}), "Foreign": wrapped(AVRO, "int"),
        "Headers": wrapped(DRAFT_7, {"allOf": [{"required": ["tenant"]}, {"required": ["n"], "properties": {"n": {"type": "integer"}}}]}),
        "Unit": wrapped(AVRO, {"type": "enum", "name": "Unit", "symbols": ["KG"]}),
        "Owner": {"type": "object", "nullable": True, "required": ["name"]}}
    document = api(
        schemas,
        json=[{"headers": ref("Headers"), "examples": [{"payload": {"price": 1}}, {"payload": {"price": "old"}}],
               "payload": {"properties": {"price": ref("Price"), "foreign": ref("Foreign"), "schema": {"type": "string"}}}},
              {"headers": wrapped(AVRO, record("H", tenant="string", n=["null", "string"])), "payload": {"type": "string", "const": "x"}}],
        avro=[{"payload": wrapped(AVRO, record("A", sum=money)), "bindings": {"kafka": {"key": {"type": "long"}}}},
              {"payload": wrapped(AVRO, record("B", sum=money, unit="Unit"))},
              {"payload": wrapped(AVRO, record("A", sum=money))}],
        open=[{"payload": wrapped(OPENAPI, {"type": "object", "properties": {
            "n": {"type": "number", "nullable": True, "minimum": 0, "exclusiveMinimum": True, "maximum": 9, "exclusiveMaximum": False},
            "kind": {"type": "string", "enum": ["a"], "nullable": True}, "owner": ref("Owner"), "id": {"type": "string"}}})}])
    document["channels"]["avro"]["x-writ"] = {"value": {"framing": "none"}}
    with project({"api.json": document}) as p:
        told = p.apply("api.json")
        for words in ("this schema is not enforced: application/vnd.apache.avro", "the header n is not enforced",
                      "only whether a header is required", "this example is not imported", "become one union"):
            assert words in told, told
        p.verdicts("json", [{"price": 5, "schema": "s"}], [{"price": "free"}, {"schema": 1}])
        assert p.contract("json")["headers"]["required"] == ["tenant"] and len(p.contract("json")["value"]["examples"]) == 1
        p.verdicts("avro", [{"A": {"sum": {"n": 1}}}, {"B": {"sum": {"n": 1}, "unit": "KG"}}], [{"B": {"sum": {"n": 1}}}])
        assert p.contract("avro")["key"]["format"] == "avro"
        p.verdicts("open", [{"n": None, "kind": None, "owner": None}, {"n": 9, "kind": "a"}],
                   [{"n": 0}, {"kind": "b"}, {"owner": {}}, {"id": None}])


def test_asyncapi_subtypes() -> None:
    def subtype(base: str, **properties: Any) -> dict[str, Any]:
        return {"allOf": [ref(base), {"properties": properties}]}
    schemas = {
        "Pet": {"$id": "Pet", "type": "object", "required": ["kind"], "discriminator": "kind", "oneOf": [ref("Cat"), ref("Dog")]},
        "Cat": subtype("Pet", lives={"type": "integer"}), "Dog": subtype("Pet", pack={"type": "integer"}),
        "Shape": {"required": ["id"], "oneOf": [ref("Round"), ref("Square")]},
        "Round": subtype("Shape", kind={"const": "round"}), "Square": subtype("Shape", kind={"const": "square"})}
    mapped = {"oneOf": [ref("Cat"), ref("Dog")], "discriminator": {"propertyName": "kind", "mapping": {"c": ref("Cat")["$ref"]}}}
    document = api(schemas, pets=[{"payload": ref("Pet")}], cats=[{"payload": ref("Cat")}],
                   shapes=[{"payload": {"items": ref("Shape")}}], mapped=[{"payload": {"schemaFormat": OPENAPI, "schema": mapped}}])
    with project({"api.json": document}) as p:
        assert "a value whose discriminator names no subtype" in p.apply("api.json")
        p.verdicts("pets", [{"kind": "Cat", "lives": 9}, {"kind": "Dog", "lives": "one"}], [{"kind": "Cat", "lives": "nine"}, {}])
        p.verdicts("cats", [{"kind": "Cat", "lives": 9}], [{"lives": 9}])
        p.verdicts("shapes", [[{"id": 1, "kind": "round"}]], [[{"kind": "round"}], [{"id": 1, "kind": "flat"}]])
        p.verdicts("mapped", [{"kind": "c", "lives": 9}], [{"kind": "c", "lives": "nine"}])


def test_top_level_avro_type_precedes_a_nested_one() -> None:
    with project({
        "order.yaml": topic("order", "avro", "./order.avsc"),
        "order.avsc": record("Order", line="Line"),
        "all.avsc": {"type": "array", "items": record("Line", nested="int")},
        "line.avsc": record("Line", top_level="int"),
    }) as p:
        p.apply("order.yaml")
        assert "top_level" in json.dumps(p.contract("order"))


if __name__ == "__main__":
    node.main(sys.modules[__name__])
