"""What generated clients and generic REST tools need of the admin API. tests/clients/generated runs the real programs."""
import collections
import contextlib
import json
import re
import sys
from collections.abc import Iterator
from typing import Any

import node
from tools.openapi import BODIES, WORLD, Api

COLLECTIONS = {"Topic": "topics", "Team": "teams", "Producer": "producers", "Policy": "policies", "Grant": "grants",
               "Quota": "quotas", "Webhook": "webhooks", "Link": "links"}
TOPIC = "/v1/topics/shop.orders"


def every_kind(n: node.Node) -> list[dict[str, Any]]:
    """Applies documents of all kinds. Their webhook and link address only this node."""
    documents = [*(d | {"webhooks": {"networks": ["127.0.0.1"]}} if d["kind"] == "Policy" else d for d in WORLD),
                 {"kind": "Topic", "name": "shop.paid", "team": "orders", "mode": "quarantine", "retention": {"bytes": 10 ** 10},
                  "value": {"format": "avro", "schema": {"type": "long"}, "framing": "confluent", "examples": [1]}},
                 {"kind": "Webhook", "name": "mail", **BODIES["WebhookDocument"], "url": n.me["admin"] + "/healthz"},
                 {"kind": "Link", "name": "old", "topics": [], "source": {"servers": [n.kafka], "tls": "off"}}]
    n.change("POST", "/v1/apply", {"documents": documents})
    return documents


@contextlib.contextmanager
def shared() -> Iterator[Api]:
    with node.Node("--governance", "on") as n:
        api = Api(n)
        api.documents = every_kind(n)
        yield api


def operations(api: Api) -> list[dict[str, Any]]:
    return [operation for methods in api.doc["paths"].values() for operation in methods.values()]


def camel(name: str) -> str:
    return "".join(word[:1].upper() + word[1:] for word in re.split(r"[^A-Za-z0-9]", name))


def below(name: str, schema: Any) -> Iterator[tuple[str, dict[str, Any]]]:
    """A schema and those inside it, with the names that generators derive for them."""
    if isinstance(schema, dict):
        yield name, schema
        for member, inner in schema.get("properties", {}).items():
            yield from below(name + camel(member), inner)
        yield from below(name + "Item", schema.get("items"))
        yield from below(name + "AdditionalProperty", schema.get("additionalProperties"))
        for i, inner in enumerate(schema.get("anyOf", []) + schema.get("oneOf", []) + schema.get("allOf", [])):
            yield from below(f"{name}{i}", inner)


def all_schemas(api: Api) -> Iterator[tuple[str, dict[str, Any]]]:
    for name, schema in api.doc["components"]["schemas"].items():
        yield from below(name, schema)
    for operation in operations(api):
        name = camel(operation["operationId"])
        for parameter in map(api.pick, operation["parameters"]):
            yield from below(f"{name}Params{camel(parameter['name'])}", parameter["schema"])
        for status, part in {"Body": operation.get("requestBody", {}), **operation["responses"]}.items():
            for media, content in part.get("content", {}).items():
                yield from below(name + status + camel(media), content["schema"])


def faults_of(schema: dict[str, Any]) -> Iterator[str]:
    types = set([schema["type"]] if isinstance(schema.get("type"), str) else schema.get("type", [])) - {"null"}
    values = [value for value in schema.get("enum", []) if value is not None]
    if ("enum" in schema or "const" in schema) and "type" not in schema:
        yield "has values but no type"
    if values and {type(value) for value in values} not in ({str}, {int}):
        yield "an enum must list only strings or only integers"
    if len({camel(str(value).lower()) for value in values}) < len(values):
        yield "two values get the same constant"
    if len({camel(member).lower() for member in schema.get("properties", {})}) < len(schema.get("properties", {})):
        yield "two members get the same field"
    if any(member.get("type") == "null" for member in schema.get("properties", {}).values()):
        yield "a member that is always null needs a second type"
    if any("null" in inner["additionalProperties"].get("type", "") for inner in schema.get("anyOf", []) + schema.get("oneOf", [])
           if isinstance(inner.get("additionalProperties"), dict)):
        yield "a map of nullable values cannot be an alternative; list the types instead"
    if "array" in types and "items" not in schema:
        yield "an array needs items"
    if types in ({"integer"}, {"number"}) and "format" not in schema:
        yield "a number without a format gets 32 bits"
    if "$ref" in schema and not re.fullmatch(r"#/components/schemas/\w+", schema["$ref"]):
        yield "a reference must name a whole schema"


def test_generators_can_use_every_schema(api: Api) -> None:
    found = list(all_schemas(api))
    assert len(found) > 2000, len(found)
    faults = [f"{name}: {fault}" for name, schema in found for fault in faults_of(schema)]
    for name, schema in api.doc["components"]["schemas"].items():
        # openapi-python-client reads an unnamed alternative twice, and then finds its inner classes defined already.
        for alternative in schema.get("anyOf", []) + schema.get("oneOf", []):
            if any("properties" in inner for _, inner in list(below("", alternative))[1:]):
                faults.append(f"{name}: an alternative that contains objects needs a name of its own")
    assert not faults, "\n".join(faults)


def test_generators_can_use_every_operation(api: Api) -> None:
    for operation in operations(api):
        parameters = list(map(api.pick, operation["parameters"]))
        for p in parameters:
            assert p["schema"].get("type") in ("string", "integer", "number", "boolean", "array") and "const" not in p["schema"], p
        assert len({(p["in"] == "path", p.get("x-go-name", camel(p["name"]))) for p in parameters}) == len(parameters), operation["operationId"]
        bodies = operation.get("requestBody", {}).get("content")
        assert not bodies or any(media.endswith(("/json", "+json", "/octet-stream")) for media in bodies), operation["operationId"]


def test_no_two_types_get_one_name(api: Api) -> None:
    components = api.doc["components"]
    names = [name for top, schema in components["schemas"].items() for name, inner in below(top, schema)
             if name == top or inner.keys() & {"enum", "properties"}]
    names += [p.get("x-go-name", camel(name)) for name, p in components["parameters"].items()]
    names += [camel(o["operationId"]) + suffix for o in operations(api) for suffix in ("Params", "Response")]
    assert not [name for name, count in collections.Counter(names).items() if count > 1]


def test_validators_still_know_the_values_of_mixed_enums(api: Api) -> None:
    mode = api.doc["components"]["schemas"]["TopicDocument"]["properties"]["mode"]
    values = ["off", "shadow", False, None, True, "on", 0, []]
    assert [api.allows(mode, value) for value in values] == [True] * 4 + [False] * 4
    # Programs that list the values, such as forms, do not evaluate conditions or patterns.
    assert {"off", "shadow"} <= {value for _, inner in below("", mode) for value in inner.get("enum", [])}
    assert api.doc["components"]["parameters"]["if-none-match"]["schema"]["enum"] == ["*"]


def test_put_accepts_what_get_returns(api: Api) -> None:
    n = api.node
    kinds = {api.pick(schema)["properties"]["kind"]["const"] for schema in api.doc["components"]["schemas"]["AnyDocument"]["oneOf"]}
    assert kinds == set(COLLECTIONS) == {d["kind"] for d in api.documents}
    for collection in COLLECTIONS.values():
        described = api.doc["paths"][f"/v1/{collection}/{{name}}"]["get"]["responses"]["200"]["content"]["application/json"]["schema"]
        for item in n.http("GET", f"/v1/{collection}")[1]["items"]:  # with the quarantine, which has no contract
            path = f"/v1/{collection}/{item['name']}"
            _, resource, headers = n.http("GET", path)
            assert api.allows(described, resource), resource
            for body in filter(None, (resource, item, resource["document"])):
                assert n.http("PUT", path, body, headers={"If-Match": headers["ETag"]})[:2] == (200, resource), body
        # Also the members that these resources happen not to have.
        rest = {name: None for name in api.pick(described)["properties"] if name not in ("partial", "behaviour")}
        assert n.http("PUT", path, rest | resource)[0] == 200, rest
    access = n.http("GET", "/v1/access")[1]
    assert n.change("PUT", "/v1/access", access) == access


def test_put_stores_an_edited_response(api: Api) -> None:
    n = api.node
    _, resource, headers = n.http("GET", TOPIC)
    resource["document"] |= {"description": 'caf\u00e9 "1"', "partitions": 2}
    changed = n.change("PUT", TOPIC, resource)
    assert (changed["document"], changed["partitions"]) == (resource["document"], 2)
    assert n.change("PUT", TOPIC, resource) == changed, "a repeated request changes nothing"
    assert n.http("PUT", TOPIC, resource, headers={"If-Match": headers["ETag"]})[0] == 412
    team = n.change("PUT", "/v1/teams/copied", {"contact": "a"}, (201,))
    n.change("DELETE", "/v1/teams/copied", None, (204,))
    assert n.change("PUT", "/v1/teams/copied", team, (201,))["document"] == team["document"]


def test_put_ignores_no_edit(api: Api) -> None:
    n = api.node
    resource, derived = n.http("GET", TOPIC)[1], n.http("GET", "/v1/topics/shop.paid.quarantine")[1]
    document = resource["document"]
    for edit, expected in [({"mode": "shadow"}, "read-only"), ({"partitions": 9}, "read-only"), ({"description": "x"}, "field.unknown"),
                           ({"name": "other"}, "name.mismatch"), ({"document": document | {"name": "other"}}, "name.mismatch"),
                           ({"document": document | {"partitions": "many"}}, "/document/partitions"),
                           ({"document": None}, "without a contract"), ({"document": []}, "must be an object"),
                           ({"partial": True}, "document.partial")]:
        status, problem, _ = n.http("PUT", TOPIC, resource | edit)
        assert status in (400, 422) and expected in json.dumps(problem), (edit, problem)
    assert n.http("PUT", TOPIC, {"document": document, "mode": "shadow"})[0] == 422
    assert n.http("GET", TOPIC)[1] == resource
    assert n.http("PUT", "/v1/topics/shop.paid.quarantine", derived, headers={"If-None-Match": "*"})[0] == 412
    assert n.http("PUT", "/v1/topics/shop.none", {"document": None})[0] == 422


if __name__ == "__main__":
    node.main(sys.modules[__name__])
