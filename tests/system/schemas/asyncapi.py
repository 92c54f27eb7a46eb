"""The catalogue as an AsyncAPI document: what the parts of it are, and that a client need not fetch it again."""
import json
import os
import subprocess
import sys
import tempfile

import yaml
from suites import suite
from support.examples import example
from support.transcripts import typed

from node import BINARY, Node, main

ORDER = {"type": "object", "required": ["id"], "properties": {"id": {"type": "string"}, "sum": {"$ref": "#/$defs/sum"}},
         "$defs": {"sum": {"type": "number", "minimum": 0}}}
WORLD = [
    {"kind": "Team", "name": "orders", "contact": "#orders"}, {"kind": "Team", "name": "other"},
    {"kind": "Topic", "name": "shop.orders", "team": "orders", "description": "Größe\nund Maß", "partitions": 3,
     "value": {"format": "json", "schema": ORDER, "examples": [{"id": "a"}]}, "headers": {"required": ["trace"]},
     "signing": {"required": True}, "key": {"format": "string"}, "tags": {"domain": "shop"}},
    {"kind": "Topic", "name": "shop.raw", "team": "other", "value": {"format": "bytes"}},
    {"kind": "Topic", "name": "stock", "team": "other", "value": {"format": "avro", "schema": '"int"'}}]


def catalogue(n, documents):
    status, answer, _ = n.http("POST", "/v1/apply", {"documents": documents})
    assert status == 200, answer


def test_document():
    with Node() as n:
        catalogue(n, WORLD)
        status, whole, head = n.http("GET", "/v1/asyncapi.json")
        assert status == 200 and list(whole["channels"]) == ["shop.orders", "shop.raw", "stock"]
        assert whole["servers"]["node-1"]["host"] == n.kafka
        urls = {name: f"{s['protocol']}://{s['host']}" for name, s in whole["servers"].items() if name != "node-1"}
        assert urls == {"node-1-events-1": n.me["events"], "node-1-http": n.me["admin"]}, urls
        channel = whole["channels"]["shop.orders"]
        message = channel["messages"]["shop.orders"]
        assert message["headers"]["required"] == ["trace", "x-jws-signature"]
        assert message["examples"][0]["payload"] == {"id": "a"}
        at = message["payload"]["schema"]["properties"]["sum"]["$ref"]
        found = whole
        for name in at[2:].split("/"):
            found = found[name]
        assert found == ORDER["$defs"]["sum"]
        assert channel["bindings"]["kafka"]["partitions"] == 3
        assert channel["tags"] == [{"name": "team:orders", "description": "#orders"}, {"name": "domain:shop"}]
        assert whole["operations"]["send.shop.orders"]["tags"] == channel["tags"]
        status, text, _ = n.http("GET", "/v1/asyncapi.yaml")
        assert status == 200 and yaml.safe_load(text) == whole

        tag = head["ETag"]
        assert n.http("GET", "/v1/asyncapi.json", headers={"If-None-Match": tag})[0] == 304
        assert n.http("GET", "/v1/asyncapi.yaml", headers={"If-None-Match": tag})[0] == 200
        catalogue(n, [{"kind": "Team", "name": "orders", "contact": "#shop"}])
        assert n.http("GET", "/v1/asyncapi.json", headers={"If-None-Match": tag})[0] == 200
        assert n.http("GET", "/v1/asyncapi.json", token=False)[0] == 401

        for query, names in (("team=other", ["shop.raw", "stock"]), ("topic=shop.*", ["shop.orders", "shop.raw"]),
                             ("topic=shop.*&team=other", ["shop.raw"]), ("topic=stock", ["stock"]),
                             ("topic=shop", []), ("topic=*", list(whole["channels"]))):
            assert list(n.http("GET", "/v1/asyncapi.json?" + query)[1]["channels"]) == names, query
        told = subprocess.run([BINARY, "export", "--asyncapi", "-t", "shop.*", "-o", "json", "--data", n.data],
                              check=True, stdout=subprocess.PIPE, timeout=60)
        assert list(json.loads(told.stdout)["channels"]) == ["shop.orders", "shop.raw"]


def test_page():
    with Node() as n, tempfile.TemporaryDirectory() as folder:
        os.environ["DATA"] = n.data
        told = typed(example("docs/how-to/contracts-in-git.md", "asyncapi-export"), folder)
        assert "Nothing to change" in told, told
        told = typed(example("docs/how-to/generate-python.md", "generate"), folder)
        assert "2 topics" in told and os.path.exists(folder + "/contracts/contracts/shop_orders.py"), told


FOREIGN = """
asyncapi: 3.0.0
info: {title: Orders, version: "1"}
channels:
  placed:
    address: shop.placed
    messages:
      a: {$ref: "#/components/messages/Placed"}
      b: {payload: {type: object, required: [gone], properties: {gone: {const: true}}}}
    bindings: {kafka: {partitions: 4, topicConfiguration: {retention.ms: 3600000, segment.ms: 5}}}
  each:
    address: "user.{id}"
components:
  messages:
    Placed: {contentType: application/json, correlationId: {location: "$message.header#/id"},
             payload: {$ref: "#/components/schemas/Order"}, headers: {required: [trace]}}
  schemas:
    Order: {type: object, required: [sum], properties: {sum: {$ref: "#/components/schemas/Money"}}}
    Money: {type: number, minimum: 0}
"""


def test_foreign_document():
    with Node() as n:
        catalogue(n, WORLD[:1])

        def plan(command, *options):
            return subprocess.run([BINARY, command, "-f", "-", "--data", n.data, *options], input=FOREIGN, text=True,
                                  stdout=subprocess.PIPE, stderr=subprocess.STDOUT, timeout=60, check=False).stdout
        told = plan("plan")
        assert "standard input:6: the topic shop.placed has no team: pass --team" in told, told
        told = plan("apply", "--team", "orders")
        for sight in ("correlationId is not imported", "segment.ms is not imported", "user.{id} is not imported",
                      "create Topic shop.placed"):
            assert sight in told, told
        contract = n.http("GET", "/v1/topics/shop.placed")[1]["document"]
        assert (contract["partitions"], contract["retention"]["time"]) == (4, "1h")
        for value, verdict in (({"sum": 1}, "accepted"), ({"sum": -1}, "refused"), ({"gone": True}, "accepted")):
            told = n.http("POST", "/v1/topics/shop.placed/explain", {"value": value})[1]
            assert [s["outcome"] for s in told["steps"] if s["rule"] == "value.schema"] == [
                {"accepted": "pass", "refused": "fail"}[verdict]], told
        assert "Nothing to change" in plan("plan", "--team", "orders")


@suite("gate")
def test_large():
    """Other calls are answered while thousands of topics are written."""
    schema = json.dumps({"properties": {f"field{i}": {"type": "string", "description": "x" * 30} for i in range(30)}})
    with Node() as n:
        catalogue(n, [*WORLD, *({"kind": "Topic", "name": f"many.{i}", "team": "other",
                                 "value": {"format": "json", "schema": schema}} for i in range(3000))])
        whole = n.http("GET", "/v1/asyncapi.json")[1]
        assert len(whole["channels"]) == 3003 and len(whole["operations"]) == 6006


if __name__ == "__main__":
    main(sys.modules[__name__])
