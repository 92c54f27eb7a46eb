"""Marking personal data: what a plan rejects and guards, who can give clearance, what may be written back, and the inventory."""
import contextlib
import json
import os
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from typing import Any

from suites import suite
from support.teams import accept, admins, apply, pending, send, set_up, team, token
from support.users import user, writ, writ_as

from node import BINARY, Node, main, wait

CASE_DEFAULTS = suite("gate")

Document = dict[str, Any]
TEXT = {"type": "string"}
RECORD = json.dumps({"id": "c-1"})
REVEAL = ["reveals-data"]


def schema(**properties: Any) -> Document:
    return {"format": "json", "schema": {"type": "object", "properties": {"id": TEXT, **properties}}}


def topic(name: str, *fields: str, **more: Any) -> Document:
    return {"kind": "Topic", "name": name, "team": "shop", "value": schema(email=TEXT, phone=TEXT),
            "personal": {"mode": "mask", "fields": fields or ["/email"]}, **more}


def grant(name: str, principal: str, topics: str, **more: Any) -> Document:
    return {"kind": "Grant", "name": name, "principals": [principal], "topics": [topics], **more}


@contextlib.contextmanager
def shared() -> Iterator[Node]:
    with Node() as n:
        set_up(n, "ada sam bob", admins("ada"), team("shop", "sam"), team("billing", "bob"),
               {"kind": "Producer", "name": "web", "team": "shop", "topics": ["*"], "principals": ["anonymous"]},
               grant("clients", "anonymous", "back.*", role="consumer", groups=["g"]), topic("first", personal=None))
        yield n


def plan(n: Node, *documents: Document, **options: Any) -> dict[str, str]:
    """The violations and impacts, by code."""
    body = send(n, None, "POST", "/v1/plan", {"documents": documents, **options})[1]
    return {item["code"]: item["detail"] for part in ("violations", "errors", "impact") for item in body.get(part, [])}


def submit(n: Node, who: str | None, *documents: Document) -> tuple[int, Any]:
    return send(n, who, "POST", "/v1/apply", {"documents": documents, "accept": REVEAL})


def is_cleared(n: Node, who: str, name: str) -> Any:
    return send(n, None, "GET", f"/v1/access/can?principal={who}&operation=read&name={name}")[1].get("cleared")


def test_marks_must_fit_the_schema(n: Node) -> None:
    assert "/emial" in plan(n, topic("fit.a", "/emial"))["personal.unknown"]
    assert '"value"' in plan(n, topic("fit.a", value={"format": "bytes"}))["personal.unknown"]
    apply(n, None, topic("fit.bytes", "value", value={"format": "bytes"}))
    strict = topic("fit.a", value=schema(email={**TEXT, "pattern": r"^hi(.)\1en$"}))
    strict["value"]["schema"]["required"] = ["email"]
    assert "personal.replace" in plan(n, strict)["personal.no-mask"]
    strict["personal"]["replace"] = {"/email": "x"}
    assert "not valid" in plan(n, strict)["personal.no-mask"]
    strict["personal"]["replace"] = {"/email": "hidden", "/id": "x"}
    assert "/id is not a marked field" in plan(n, strict)["personal.unknown"]
    strict["personal"]["replace"] = {"/email": "hidden"}
    apply(n, None, strict)
    nested = topic("fit.c", "/user", value=schema(user=schema(email=TEXT)["schema"]))
    nested["personal"]["replace"] = {"/user/email": "hidden"}
    assert "/user is replaced whole" in plan(n, nested)["personal.unknown"]
    nested["personal"]["replace"]["/user"] = {"email": "none"}
    assert "/user is replaced whole" in plan(n, nested)["personal.unknown"]
    del nested["personal"]["replace"]["/user"]
    nested["personal"]["fields"] = ["/user/email"]
    assert "personal.unknown" not in plan(n, nested)
    assert "personal.untagged" in plan(n, topic("fit.b", personal={"mode": "label", "tags": ["PII"]}))


def test_the_plan_warns_of_marks_with_surprising_effects(n: Node) -> None:
    def warnings(*fields: str, **more: Any) -> dict[str, str]:
        """A hole stops at the guard, and is a warning once that is overridden."""
        document = topic("warn.a", *fields, **more)
        found = plan(n, document, accept=REVEAL)
        if "personal.visible" in found or "personal.untagged" in found:
            assert "reveals-data" in plan(n, document), found
        return {code: detail for code, detail in found.items() if code.startswith("personal.") and code != "personal.masks"}

    row = {"type": "object", "properties": {"email": TEXT}}
    unique = schema(rows={"type": "array", "uniqueItems": True, "items": row}, email=TEXT)
    assert "/rows/*/email" in warnings("/rows/*/email", value=unique)["personal.withholds"]
    assert not warnings("/rows", "/email", value=unique)

    def pair(first: Document, second: Document, least: int = 2) -> Document:
        return schema(pair={"type": "array", "prefixItems": [first, second], "minItems": least})

    number = {"type": "number"}
    assert "/pair/*" in warnings("/pair/1", value=pair(number, TEXT))["personal.withholds"]
    assert not warnings("/pair/1", value=pair(number, number)) and not warnings("/pair/1", value=pair(number, TEXT, 0))
    assert not warnings("/pair/1/email", value=pair(row, row))
    assert set(warnings("/pair/1/email", value=pair(number, row))) == {"personal.visible"}  # a mask does not tell items apart

    def either(first: Document, second: Document) -> Document:
        return {"format": "json", "schema": {"anyOf": [{"properties": {"to": to}, "required": ["to"]} for to in (first, second)]}}

    for other in (number, TEXT | {"minLength": 3}):
        assert "/to" in warnings("/to", value=either(TEXT, other))["personal.withholds"]
    assert not warnings("/to", value=either(TEXT, {"type": ["string", "null"]}))

    def events(*branches: Any) -> dict[str, str]:
        return warnings(value={"format": "avro", "schema": list(branches)}, personal={"mode": "mask", "tags": ["PII"]})

    pii, name = {"confluent:tags": ["PII"]}, {"name": "name", "type": "string"}
    placed, customer = ({"type": "record", "name": record, "fields": [name]} for record in ("Placed", "Customer"))
    assert "so Placed is replaced too" in events(placed, customer | pii)["personal.union"]
    assert not events(placed, customer | {"fields": [name | pii]}) and not events("null", customer | pii)

    change = schema(before=row, after=row)
    assert "/before/email" in warnings("/after/email", value=change)["personal.visible"]
    with tempfile.NamedTemporaryFile("w", suffix=".json") as file:
        print(json.dumps(topic("warn.a", "/after/email", value=change)), file=file, flush=True)
        told = writ(n, "plan", "-f", file.name, "--accept", "reveals-data", check=False)
    assert "warning: Topic warn.a: /after/email" in told.stdout + told.stderr, told
    assert "/payload/after" in warnings("/payload/before", value=schema(payload=change["schema"]))["personal.visible"]
    assert not warnings("/after/email", "/before", "/after", value=change) and not warnings("/after/email", value=schema(after=row))

    for marked, shown in (("data", "old"), ("old", "new"), ("NewImage", "OldImage")):
        assert f"/{shown}/email is not" in warnings(f"/{marked}/email", value=schema(**{marked: row, shown: row}))["personal.visible"]
    assert "/data/before/email" in warnings("/data/after/email", value=schema(data=change["schema"]))["personal.visible"]
    assert not warnings("/data/email", value=schema(data=row)) and not warnings("/a/data/email", value=schema(a={"type": "object"}))

    update = {"type": ["object", "null"], "properties": {"updatedFields": {"type": "object"}}}
    mongo, updated = schema(fullDocument=row, updateDescription=update), "/updateDescription/updatedFields"
    assert f"in {updated}:" in warnings("/fullDocument/email", value=mongo)["personal.visible"]
    assert f"in {updated}:" in warnings("/fullDocument/email", f"{updated}/email", value=mongo)["personal.visible"]
    assert not warnings("/fullDocument/email", updated, value=mongo) and not warnings("/fullDocument", "/updateDescription", value=mongo)
    assert "in /payload/patch:" in warnings("/payload/after", value=schema(payload=schema(after=TEXT, patch=TEXT)["schema"]))["personal.visible"]

    assert "also its key" in warnings("header:ce-partitionkey")["personal.visible"]
    assert "the key has a field" in warnings("/before/email", "/after/email", value=change, key=schema(email=TEXT))["personal.visible"]
    assert "the key has a field" in warnings(key=schema(email=TEXT))["personal.visible"]
    assert not warnings(key=schema()) and not warnings(key={"format": "json", "schema": {"type": "object"}})

    maps = schema(rows={"type": "object", "additionalProperties": row}, texts={"type": "object", "additionalProperties": TEXT},
                  free={"type": "object"})
    assert "mark /rows/*/email" in warnings("/rows/email", value=maps)["personal.visible"]
    assert not warnings("/rows/*/email", "/rows/home", "/texts/email", "/free/a/email", value=maps)
    for item in ("/texts/x-*", "/texts/", "header:x-user-*", "header: user",
                 "/texts/{key}", "/texts/a,b", "/texts/`a b`", "/texts/email ",
                 '/texts/"a.b"', "header:user,header:ip", 'header:"user"'):
        assert f"{item} " in warnings(item, value=maps)["personal.visible"], item
    assert not warnings("/free/**/email", "/free/list[0]/email", "/free/list/-/email", value=maps)  # nothing in it is declared
    assert not warnings("/texts/user.email", "/a*b", "header:x-user", value=schema(**maps["schema"]["properties"], **{"a*b": TEXT}))
    entries = {"format": "protobuf", "schema": 'syntax = "proto3"; message A { map<string, B> rows = 1; } message B { string email = 1; }'}
    for pointer in ("/rows/email", "/rows/value/email"):
        assert "mark /rows/*/email" in warnings(pointer, value=entries)["personal.visible"]

    def avro(rows: Document) -> Document:
        return {"format": "avro", "schema": {"type": "record", "name": "A", "fields": [{"name": "rows", "type": rows}]}}

    record = {"type": "record", "name": "B", "fields": [{"name": "email", "type": "string"}]}
    apply(n, None, topic("warn.map", "/rows/email", value=avro(record)))
    assert "mark /rows/*/email" in plan(n, topic("warn.map", "/rows/email", value=avro({"type": "map", "values": record})), accept=REVEAL)["personal.visible"]

    either = row | {"type": ["object", "string"]}
    for value in (schema(rows=either), schema(rows={"oneOf": [TEXT, row]}), avro(["null", "string", record])):
        assert "a part of /rows is masked" in warnings("/rows/email", value=value)["personal.visible"], value
        assert not warnings("/rows", value=value)
    assert "a part of /a/* is masked" in warnings("/a/*/b/email", value=schema(a={"type": "array", "items": either | {"properties": {"b": row}}}))["personal.visible"]
    assert not warnings("/rows/email", value=avro(["null", record])) and not warnings("/rows/email", value=schema(rows=row | {"type": ["object", "null"]}))

    linked = {"format": "avro", "schema": record | {"fields": [*record["fields"], {"name": "previous", "type": ["null", "B"]}]}}
    nested = {"format": "protobuf", "schema": 'syntax = "proto3"; message A { string email = 1; repeated A previous = 2; }'}
    for value in (linked, nested, schema(email=TEXT, previous={"type": "array", "items": {"$ref": "#"}})):
        assert 'again in "previous"' in warnings("/email", value=value)["personal.visible"], value
        assert not warnings("/email", "/previous", value=value)
    assert not warnings("/email", value=schema(email=TEXT, shop=row))

    pii = {"confluent:tags": ["PII"]}
    tagged, by_tag = schema(email=TEXT | pii), {"mode": "mask", "tags": ["PII"]}
    assert not warnings(value=tagged, key=schema(), personal=by_tag)
    assert "SECRET" in warnings(value=tagged, personal=by_tag | {"tags": ["PII", "SECRET"]})["personal.untagged"]
    assert "key" in warnings(value=tagged, key=tagged, personal=by_tag)["personal.visible"]
    beside = schema(user={"$ref": "#/definitions/A", "properties": {"email": TEXT | pii}})
    beside["schema"] |= {"$schema": "http://json-schema.org/draft-07/schema#", "definitions": {"A": {"type": "object"}}}
    assert not warnings(value=beside, personal=by_tag | {"replace": {"/user": {}}})
    beside["schema"]["definitions"]["Email"] = TEXT | pii
    beside["schema"]["properties"]["user"]["properties"]["email"] = {"$ref": "#/definitions/Email"}
    assert not warnings(value=beside, personal=by_tag | {"replace": {"/user": {}}})
    assert "whole value" in warnings(value=tagged | {"schema": tagged["schema"] | pii}, personal=by_tag)["personal.visible"]

    strict = schema(email={**TEXT, "pattern": r"^(.)\1$"})
    strict["schema"]["required"] = ["email"]
    apply(n, None, topic("warn.a", value=strict, personal=None))
    assert "older version" in warnings(value=schema())["personal.withholds"]


def test_the_plan_warns_of_records_that_readers_will_miss(n: Node) -> None:
    def hook(**conditions: list[str]) -> Document:
        return {"kind": "Webhook", "name": "miss", "team": "billing", "topic": "miss.a", "url": "http://127.0.0.1:9/", "filter": conditions}

    masked = topic("miss.a", "/email", "header:user", index=["header:users"])
    apply(n, None, topic("miss.a", personal=None, mode="shadow"), hook(where=["/email=a"]),
          grant("miss", "team:billing", "miss.a", operations=["read"]),
          {"kind": "Policy", "name": "miss", "prefix": "miss.", "webhooks": {"networks": ["127.0.0.1"]}})
    assert "--sample" in plan(n, masked)["personal.withholds"]
    assert "team:billing" in plan(n, masked)["personal.filter"]
    assert "personal.filter" not in plan(n, topic("miss.a", "/phone"))
    assert "personal.filter" not in plan(n, masked, grant("sees", "team:billing", "miss.a", personal=True))
    apply(n, None, masked)
    assert "personal.filter" in plan(n, hook(header=["User=a"]))
    assert "personal.filter" in plan(n, hook(header=["writ-retry-reason=late"]))
    assert "personal.filter" in plan(n, hook(header=["x-jws-signature"]))
    assert "personal.filter" in plan(n, hook(header=["undeclared"]))
    assert "personal.filter" not in plan(n, hook(header=["users", "writ-retry-reason"], where=["/id=1"]))
    assert "the webhook miss " in plan(n, grant("sees", "team:billing", "miss.a", personal=True))["personal.clears"]
    for principal, topics in (("bob", "miss.a"), ("team:billing", "miss.b")):
        assert "webhook" not in plan(n, grant("sees", principal, topics, personal=True))["personal.clears"]
    apply(n, None, grant("sees", "team:billing", "miss.a", personal=True))
    assert "personal.filter" in plan(n, grant("sees", "team:billing", "miss.b", personal=True))
    writ(n, "delete", "grant", "sees")


def test_the_plan_names_readers_without_clearance(n: Node) -> None:
    apply(n, None, grant("reads", "bob", "named.a", operations=["read"], issuer_groups=["analysts"]))
    readers = plan(n, topic("named.a"))["personal.masks"]
    assert all(name in readers for name in ("ada", "sam", "bob", "group analysts")), readers
    readers = plan(n, topic("named.a"), grant("clears", "team:billing", "named.*", personal=True))["personal.masks"]
    assert "sam" in readers and "bob" not in readers, readers


def test_revealing_is_guarded(n: Node) -> None:
    marks = ("/email", "/phone", "header:user")
    apply(n, None, topic("guard.a", *marks))
    revealing = {
        "/phone would no longer": topic("guard.a", "/email", "header:user"),
        "header:user would no longer": topic("guard.a", "/email", "/phone"),
        "its records would no longer": topic("guard.a", personal={"mode": "label", "fields": marks}),
        "lacks the masked field /email": topic("guard.a", *marks, value=schema(mail=TEXT, phone=TEXT)),
    }
    for reason, document in revealing.items():
        assert reason in plan(n, document).get("reveals-data", ""), (reason, plan(n, document))
    for harmless in (topic("guard.a", "value", "header:user"), topic("guard.a", *marks, mode="off"),
                     topic("guard.a", *marks, "/mail", value=schema(mail=TEXT, phone=TEXT))):
        assert send(n, None, "POST", "/v1/plan", {"documents": [harmless]})[0] == 200, plan(n, harmless)
        assert "reveals-data" not in plan(n, harmless)
    assert "reveals-data" in writ(n, "access", "off", check=False).stderr

    messages = {"format": "protobuf", "schema": 'syntax = "proto3"; message A { string email = 1; } message B { string id = 1; string email = 2; }'}
    apply(n, None, topic("guard.typed", value=messages, type="A"))
    assert "another type" in plan(n, topic("guard.typed", value=messages, type="B")).get("reveals-data", "")
    assert "reveals-data" not in plan(n, topic("guard.a", *marks, type="B"))

    entries = topic("guard.map", "/rows/*", value=schema(rows={"type": "object", "additionalProperties": TEXT}))
    apply(n, None, entries)
    entries["personal"]["replace"] = {"/rows/*": "hidden"}
    assert "the keys of /rows/*" in plan(n, entries).get("reveals-data", "")
    assert submit(n, None, entries)[0] == 200
    entries["personal"]["replace"] = {"/rows/*": "other"}
    assert "reveals-data" not in plan(n, entries)

    # A new declaration lifts the tag that a field had as part of a map's value or of a recursive type.
    pii, by_tag = TEXT | {"confluent:tags": ["PII"]}, {"mode": "mask", "tags": ["PII"]}
    shown, hidden = schema(email=TEXT)["schema"], schema(email=pii)["schema"]

    def people(home: Document | None = None, **more: Document) -> Document:
        rows = {"additionalProperties": hidden, "properties": {"home": home} if home else {}}
        return topic("guard.tags", value=schema(email=pii, rows=rows, **more), personal=by_tag)

    def bosses(second: Document | None = None) -> Document:
        first = schema(email=pii, boss=second)["schema"] if second else {"$ref": "#"}
        return topic("guard.tree", value=schema(email=pii, boss=first), personal=by_tag)

    apply(n, None, people(), bosses())
    for pointer, document in (("/rows/home/email", people(shown)), ("/boss/boss/email", bosses(shown)), ("/Email", people(Email=TEXT))):
        assert f"{pointer} would no longer" in plan(n, document).get("reveals-data", ""), plan(n, document)
    for harmless in (people(hidden), people(schema()["schema"]), people(Email=pii), bosses(hidden)):
        assert "reveals-data" not in plan(n, harmless), plan(n, harmless)

    # Owning the topic is not enough.
    change = pending(submit(n, "sam", topic("guard.a", personal=None)))
    assert accept(n, "bob", change) != "done" and accept(n, "ada", change) == "done"
    assert "reveals-data" in json.dumps(n.http("GET", "/v1/audit?target=Topic/guard.a")[1])


def test_a_schema_that_drops_a_tag_waits_for_review(n: Node) -> None:
    def avro(*more: Document, **email: Any) -> str:
        return json.dumps({"type": "record", "name": "C", "fields": [{"name": "email", "type": "string", **email}, *more]})

    def register(text: str) -> int:
        return send(n, None, "POST", "/subjects/tags.a-value/versions", {"schema": text})[0]

    tag = {"confluent:tags": ["PII"]}
    added = {"name": "n", "type": "int", "default": 0}
    apply(n, None, {"kind": "Policy", "name": "tags", "prefix": "tags.", "proposals": "compatible"},
          topic("tags.a", personal={"mode": "mask", "tags": ["PII"]},
                value={"format": "avro", "framing": "confluent", "schema": avro(**tag), "compatibility": "BACKWARD"}))
    assert register(avro(added, **tag)) == 200
    assert register(avro(added, {**added, "name": "m"})) != 200
    (proposal,) = n.http("GET", "/v1/proposals?topic=tags.a")[1]["items"]
    path = f"/v1/proposals/{proposal['id']}/accept"
    assert "reveals-data" in json.dumps(send(n, "sam", "POST", path)[1])
    assert accept(n, "ada", pending(send(n, "sam", "POST", path, {"accept": REVEAL}))) == "done"


def person(format_name: str, *tagged: str, order: str = "ab") -> str:
    if format_name == "avro":
        return json.dumps({"type": "record", "name": "P", "fields": [
            {"name": name, "type": "string", "default": "", "confluent:tags": ["PII" if name in tagged else "OTHER"]} for name in order]})
    fields = (f'string {name} = {i + 1} [(confluent.field_meta).tags = "{"PII" if name in tagged else "OTHER"}"];' for i, name in enumerate(order))
    return f'syntax = "proto3"; import "confluent/meta.proto"; message P {{ {" ".join(fields)} }}'


def test_a_serializer_that_adds_a_tag_makes_a_proposal(n: Node) -> None:
    for format_name, accepted, order in (("avro", "latest", "ab"), ("protobuf", "latest", "ab"), ("avro", "resolvable", "ba")):
        name = f"adds.{format_name}-{accepted}"
        lookup, register = f"/subjects/{name}-value", f"/subjects/{name}-value/versions"
        value = {"format": format_name, "framing": "confluent", "accept": accepted, "schema": person(format_name, "a")}
        more = {"schemaType": format_name.upper(), "schema": person(format_name, "a", "b", order=order)}
        apply(n, None, topic(name, value=value, personal={"mode": "mask", "tags": ["PII"], "fields": ["/b"]}))
        assert send(n, None, "POST", register, more)[0] == 200, name

        assert submit(n, None, topic(name, value=value, personal={"mode": "mask", "tags": ["PII"]}))[0] == 200
        assert send(n, None, "POST", register, more | {"schema": person(format_name, order=order)})[0] == 200, name
        assert (send(n, None, "POST", lookup, more)[0], send(n, None, "POST", register, more)[0]) == (404, 422), name
        (proposal,) = n.http("GET", f"/v1/proposals?topic={name}")[1]["items"]
        writ(n, "proposal", "accept", str(proposal["id"]))
        assert send(n, None, "POST", register, more)[0] == 200, name
        assert {f["field"] for f in n.http("GET", f"/v1/personal?topic={name}")[1]["items"][0]["fields"]} == {"/a", "/b"}


def test_tags_in_metadata_are_not_ignored_silently(n: Node) -> None:
    def register(name: str, tag: str, fields: str = "ab") -> tuple[int, Any]:
        return send(n, None, "POST", f"/subjects/{name}-value/versions",
                    {"schema": person("avro", "a", order=fields), "metadata": {"tags": {"P.b": [tag]}}})

    def masked(name: str, mode: str = "mask") -> Document:
        return topic(name, value={"format": "avro", "framing": "confluent", "schema": person("avro", "a", order="a")},
                     personal={"mode": mode, "tags": ["PII"]})

    apply(n, None, {"kind": "Policy", "name": "meta", "prefix": "meta.auto", "proposals": "compatible"},
          masked("meta.auto"), masked("meta.auto-label", "label"), masked("meta.pending", "label"))
    status, body = register("meta.auto", "PII")
    assert status == 422 and "P.b is in metadata.tags" in body["message"], body
    assert register("meta.auto", "OTHER")[0] == 200 and register("meta.auto-label", "PII")[0] == 200

    assert register("meta.earlier", "PII")[0] == 200
    assert "P.b" in plan(n, masked("meta.earlier"))["reveals-data"]
    assert register("meta.pending", "PII")[0] == 422
    apply(n, None, masked("meta.pending"))
    (proposal,) = n.http("GET", "/v1/proposals?topic=meta.pending")[1]["items"]
    shown = writ(n, "proposal", "show", str(proposal["id"]), check=False)
    assert "P.b, hide nothing" in shown.stdout + shown.stderr, shown


def test_clearance_can_be_denied_for_derived_topics(n: Node) -> None:
    def read(name: str) -> Any:
        return send(n, "ada", "GET", f"/v1/topics/{name}/records")

    value = {"id": "c-1", "email": "hidden"}
    dead = {"value": value, "headers": {"writ-retry-reason": "late"}}
    apply(n, None, topic("part.a", retry=["1s"], mode="quarantine"), grant("part", "ada", "part.a", personal=True),
          {"kind": "Producer", "name": "part", "team": "shop", "topics": ["part.a"], "principals": ["ada"]})
    for name, record in (("part.a", {"value": value}), ("part.a.dead.g", dead), ("part.a.dead.h", dead)):
        assert send(n, "ada", "POST", f"/v1/topics/{name}/records?envelope=true", record)[0] == 200
    apply(n, None, {**grant("not-part", "ada", "", personal=True, effect="deny"), "topics": ["part.a.dead.g", "part.a.q*"]})
    for name, sees in (("part.a", True), ("part.a.dead.g", False), ("part.a.dead.h", True)):
        assert read(name)[1]["items"][0]["value"] == (value if sees else {"id": "c-1"}), name
        assert is_cleared(n, "ada", name) is sees
    assert read("part.a.quarantine")[0] == 403
    assert "personal: true" in str(send(n, "ada", "GET", "/v1/trace/c-1?topic=part.a.quarantine")[1]["not_covered"])


def test_clearance_can_be_denied_for_attachments(n: Node) -> None:
    apply(n, None, topic("files.a", "attachments", attachments={"max_size": "1MiB"}), grant("files", "ada", "files.a", personal=True))
    stored = send(n, None, "PUT", "/v1/topics/files.a/objects", "content")[1]["path"]

    def statuses() -> list[int]:
        return [send(n, "ada", method, path)[0] for method in ("GET", "HEAD") for path in (stored, stored[:-64] + "0" * 64)]

    assert statuses() == [200, 404, 200, 404]
    apply(n, None, grant("not-files", "ada", "files.a.objects", personal=True, effect="deny"))
    assert statuses() == [403] * 4, statuses()


def test_only_an_administrator_gives_clearance(n: Node) -> None:
    apply(n, None, topic("clear.a"))
    assert is_cleared(n, "sam", "clear.a") is False and is_cleared(n, "ada", "clear.a") is False
    assert "masked, because no grant" in writ(n, "can", "sam", "read", "clear.a").stdout
    own = grant("own", "team:shop", "clear.a", personal=True)
    bounded = writ(n, "token", "add", "bounded", "--role", "administrator", "--prefix", "clear.").stdout.strip()
    assert submit(n, bounded, own)[0] != 200
    pending(submit(n, token(n, None, "sams", "owner", "sam"), own))
    change = pending(submit(n, "sam", own))
    assert accept(n, "sam", change) != "done" and is_cleared(n, "sam", "clear.a") is False
    assert accept(n, "ada", change) == "done" and is_cleared(n, "sam", "clear.a") is True
    assert "the grant own clears it" in writ(n, "can", "sam", "read", "clear.a").stdout
    assert "PERSONAL" in writ(n, "get", "grants").stdout

    # Nor can a member pass it on, or get round a deny.
    pending(submit(n, "sam", team("shop", "sam", "bob")))
    pending(submit(n, "sam", {**own, "principals": ["team:shop", "bob"]}))
    hook = {"kind": "Webhook", "name": "out", "team": "shop", "topic": "clear.a", "url": "http://127.0.0.1:9/"}
    apply(n, None, grant("not-sam", "sam", "clear.a", personal=True, effect="deny"),
          {"kind": "Policy", "name": "hooks", "prefix": "clear.", "webhooks": {"networks": ["127.0.0.1"]}})
    assert is_cleared(n, "sam", "clear.a") is False
    pending(send(n, "sam", "DELETE", "/v1/grants/not-sam"))
    pending(submit(n, "sam", hook))
    assert send(n, "sam", "DELETE", "/v1/grants/own")[0] == 204


def test_a_masked_record_cannot_replace_a_real_one(n: Node) -> None:
    modes = ("enforce", "shadow", "quarantine", "off")
    apply(n, None, *(topic(f"back.{mode}", mode=mode) for mode in modes))
    for name in (f"back.{mode}" for mode in modes):
        done = n.produce(name, [RECORD], "-H", f"writ-masked={name}", "-H", "writ-masked=other", check=False)
        assert done.returncode and "failed to validate record" in done.stderr, (name, done.stderr)
        n.produce(name, [RECORD], "-H", "writ-masked=other")
        assert writ(n, "read", name).stdout.count("c-1") == 1
    assert not writ(n, "read", "back.quarantine.quarantine").stdout
    wait(lambda: "back.enforce" in writ(n, "rejections", "--code", "record.masked").stdout)


def test_a_trace_does_not_match_a_marked_attribute(n: Node) -> None:
    def found(who: str | None) -> set[str]:
        return {item["topic"] for item in send(n, who, "GET", "/v1/trace/event-4711")[1]["items"] if item["kind"] == "record"}

    apply(n, None, topic("back.hidden", "header:ce_id"), topic("back.shown", "header:ce_subject"))
    for name in ("back.hidden", "back.shown"):
        n.produce(name, ['{"id":"event-4711"}'], "-H", "content-type=application/cloudevents+json")
    wait(lambda: found(None) == {"back.hidden", "back.shown"})
    assert found("ada") == {"back.shown"}


def test_a_trace_does_not_match_a_marked_field_of_an_earlier_index(n: Node) -> None:
    def found(who: str | None, wanted: str) -> list[str]:
        trace = send(n, who, "GET", f"/v1/trace/{wanted}")[1]
        assert trace["total"] == len(trace["items"]), trace
        return sorted(item["rejection"]["code"] for item in trace["items"] if item["kind"] == "rejection")

    def reject(name: str) -> None:
        records = [{"id": f"{name}-id", "email": f"{name}-mail", "phone": phone} for phone in ("1", 2)]
        assert n.produce("back.reindexed", [json.dumps(records[1])], "-H", f"request-id={name}-request", check=False).returncode
        for _ in range(2):
            n.produce("back.reindexed", [json.dumps(records[0])], "-H", f"request={name}")

    both = ["payload.invalid", "record.duplicate"]
    apply(n, None, topic("back.reindexed", index=["/email"], once={"header": "request"}, partitions=1, personal=None))
    reject("old")
    apply(n, None, topic("back.reindexed", index=["/id"], once={"header": "request"}, partitions=1))
    reject("new")
    wait(lambda: found(None, "old-mail") == both and found("ada", "new-id") == both)
    assert not found("ada", "old-mail")
    assert found("ada", "old-request") == found("ada", "new-request") == ["payload.invalid"]


def test_retry_topics_accept_masked_records(n: Node) -> None:
    apply(n, None, topic("back.retried", "/email", "header:user", retry=["100ms"], signing={"required": True},
                         headers={"required": ["user", "kind"]}, rules=[{"name": "mail", "expression": "has(value.email)"}]))

    def is_accepted(value: str, *headers: str) -> bool:
        flags = [word for header in ("writ-retry-reason=busy", *headers) for word in ("-H", header)]
        return bool(n.produce("back.retried.retry-1.g", [value], *flags, check=False).returncode == 0)

    masked = "writ-masked=back.retried"
    assert is_accepted(RECORD, masked, "kind=a")
    assert not is_accepted(RECORD, "writ-masked=other", "kind=a", "user=u")
    assert not is_accepted(RECORD, masked) and not is_accepted('{"id": 1}', masked, "kind=a")
    wait(lambda: "writ-masked" in writ(n, "read", "back.retried.retry-1.g", "-o", "json").stdout)


def test_a_masked_record_is_retried_without_its_required_attachment(n: Node) -> None:
    for name, mark in (("back.files", "attachments"), ("back.references", "header:writ-object")):
        apply(n, None, topic(name, mark, retry=["100ms"], attachments={"prefixes": ["s3://b/"]}, headers={"required": ["writ-object"]}))
        n.produce(name, [RECORD], "-H", f"writ-object=s3://b/a#sha256={'0' * 64}")
        headers = n.kcat("-C", "-t", name, "-c", "1", "-f", "%h").stdout
        assert headers == f"writ-masked={name}", headers
        retry = (f"{name}.retry-1.g", [RECORD], "-H", "writ-retry-reason=busy")
        n.produce(*retry, "-H", headers)
        assert n.produce(*retry, check=False).returncode
        assert n.produce(*retry, "-H", headers, "-H", f"writ-object=s3://other/a#sha256={'0' * 64}", check=False).returncode


def test_a_derived_topic_does_not_outlive_its_mask(n: Node) -> None:
    apply(n, None, {"kind": "Policy", "name": "grace", "prefix": "kept.", "deletion": {"grace": "1h"}}, topic("kept.a", mode="quarantine"))
    apply(n, None, topic("kept.a"))
    writ(n, "delete", "topic", "kept.a.quarantine", "--accept", "loses-records")
    done = writ(n, "delete", "topic", "kept.a", "--accept", "loses-records", "--accept", "no-grace", check=False)
    assert done.returncode and "kept.a.quarantine could be undeleted" in done.stderr + done.stdout, done
    writ(n, "delete", "topic", "kept.a", "--accept", "loses-records")
    assert "undelete kept.a instead" in writ(n, "topic", "undelete", "kept.a.quarantine", check=False).stderr
    (item,) = n.http("GET", "/v1/personal?topic=kept.*")[1]["items"]
    assert item["kept_until"] and item["derived"][0]["kept_until"], item


def test_the_inventory(n: Node) -> None:
    tagged = schema(email={**TEXT, "confluent:tags": ["PII"]}, contacts={"type": "array", "items": {"properties": {"phone": TEXT}}})
    apply(n, None, topic("list.masked", mode="quarantine", index=["/id"], value=tagged, retention={"time": "30d"},
                         personal={"mode": "mask", "fields": ["/contacts/*/phone", "header:user"], "tags": ["PII"], "subject": "/id"}),
          topic("list.labelled", team="billing", personal={"mode": "label", "fields": ["key"]}),
          topic("list.none", personal={"mode": "none"}), topic("list.silent", personal=None),
          grant("support", "carol", "list.m*", operations=["read"], personal=True),
          {"kind": "Policy", "name": "list", "prefix": "list.", "webhooks": {"networks": ["127.0.0.1"]}},
          {"kind": "Webhook", "name": "mailer", "team": "shop", "topic": "list.masked", "url": "http://127.0.0.1:9/"})
    labelled, masked, none, silent = json.loads(writ(n, "personal", "list", "list.*", "-o", "json").stdout)
    assert (none["mode"], silent["mode"]) == ("none", "unstated")
    assert {f["field"]: f["tagged"] for f in masked["fields"]} == {"/email": True, "/contacts/*/phone": False, "header:user": False}
    assert masked["retention_ms"] == 30 * 86400000 and [d["topic"] for d in masked["derived"]] == ["list.masked.quarantine"]
    assert [r["who"] for r in masked["readers"]] == ["the admin token", "carol"] and masked["webhooks"] == [{"name": "mailer", "team": "shop", "masked": True}]
    assert [r["name"] for r in labelled["readers"] if r["principals"]] == ["admins", "billing"], labelled
    text = writ(n, "personal", "list", "list.*").stdout
    assert all(part in text for part in ("carol (Grant support)", "mailer (masked)", "30d", "list.silent")), text

    first = n.http("GET", "/v1/personal?topic=list.*&mode=marked&limit=1")[1]
    second = n.http("GET", f"/v1/personal?topic=list.*&mode=marked&limit=1&cursor={first['next']}")[1]
    assert first["items"] + second["items"] == [labelled, masked] and second["next"] is None
    seen = writ_as(n, user("bob"), "personal", "list").stdout
    assert "list.labelled" in seen and not any(name in seen for name in ("list.masked", "list.none", "list.silent")), seen


def test_exports_keep_the_marks(n: Node) -> None:
    marks = {"mode": "mask", "fields": ["/email", "/phone"], "tags": ["PII"], "subject": "/id", "replace": {"/email": "no", "/phone": ""}}
    apply(n, None, topic("export.a", index=["/id"], personal=marks, value=schema(email=TEXT | {"confluent:tags": ["PII"]}, phone=TEXT)))
    for name, words in (("all.yaml", []), ("api.yaml", ["--asyncapi", "--topic", "export.a"])):
        path = os.path.join(n.base, name)
        with open(path, "w", encoding="utf-8") as file:
            file.write(writ(n, "export", *words).stdout)
        changes = json.loads(writ(n, "plan", "-f", path, "-o", "json").stdout)["changes"]
        assert {c["action"] for c in changes if c["name"] == "export.a"} == {"unchanged"}, changes
    done = subprocess.run([BINARY, "check", "-f", path], capture_output=True, text=True, timeout=60, check=False)
    assert done.returncode == 0, done


def test_masks_need_access_control() -> None:
    with Node() as n:
        assert "personal.needs-access" in plan(n, team("shop", "sam"), topic("shop.a"))
        set_up(n, "ada", admins("ada"), team("shop", "sam"))
        apply(n, None, topic("shop.a"))
        assert "not masked" not in writ(n, "status").stdout and "PERSONAL" not in writ(n, "get", "grants").stdout
        backup = os.path.join(n.base, "backup")
        writ(n, "backup", backup)
        writ(n, "access", "off", "--accept", "reveals-data")
        assert "personal data is not masked" in writ(n, "status", check=False).stdout
        assert "everyone, because access control is off" in writ(n, "personal", "list").stdout
        apply(n, None, topic("shop.a", description="It can still be edited."))
        writ(n, "delete", "topic", "shop.a", "--now", "--accept", "loses-records")
        writ(n, "delete", "team", "shop")
        apply(n, None, grant("cleared", "team:shop", "shop.*", personal=True))
        done = writ(n, "restore", backup, "--beside")
        assert "not masked until access control is on" in done.stdout + done.stderr, done
        assert "Team shop: its saved members get clearance for personal data" in done.stderr, done
        assert n.http("GET", "/v1/personal")[1]["items"][0]["mode"] == "mask"


def test_the_subject_stays_findable(n: Node) -> None:
    def labelled(name: str, value: Document, *subjects: str) -> Document:
        return topic(name, value=value, index=subjects, personal={"mode": "label", "subject": subjects[0], "former_subjects": subjects[1:]})

    def avro(field: str) -> Document:
        return {"format": "avro", "schema": {"type": "record", "name": "P", "fields": [{"name": field, "type": "int", "default": 0}]}}

    apply(n, None, labelled("found.avro", avro("id"), "/id"), labelled("found.json", schema(), "/id"))
    assert "former_subjects" in plan(n, labelled("found.avro", avro("cid"), "/id"))["personal.subject"]
    assert "personal.subject" not in plan(n, labelled("found.avro", avro("cid"), "/cid", "/id"))
    renamed = {"format": "json", "schema": {"type": "object", "properties": {"cid": TEXT}}}
    assert "loses-subject" in plan(n, labelled("found.json", renamed, "/id"))
    messages = {"format": "protobuf", "framing": "confluent",
                "schema": 'syntax = "proto3"; message Address { string town = 1; } message Customer { string id = 1; }'}
    assert ["personal.subject" in plan(n, labelled("found.messages", messages, item)) for item in ("/id", "/cid")] == [False, True]
    rows = schema(before=schema()["schema"], after=schema()["schema"])
    assert "/before/id" in plan(n, labelled("found.rows", rows, "/after/id"))["personal.subject"]
    assert "personal.subject" not in plan(n, labelled("found.rows", rows, "/after/id", "/before/id"))


if __name__ == "__main__":
    main(sys.modules[__name__])
