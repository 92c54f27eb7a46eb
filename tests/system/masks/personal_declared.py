"""A mask shows only what was declared when it was applied. tests/unit/schema/test_mask_declared.c has the details of each format."""
import contextlib
import json
import pathlib
import sys
from collections.abc import Iterator
from typing import Any

from suites import suite
from support.events_node import EventsNode
from support.events_reader import all_pages, writ
from support.webhook_receiver import POLICY, Receiver, apply

from node import main, wait

CASE_DEFAULTS = suite("gate")

Document = dict[str, Any]
MARKER = "marker-5c1e"
FIRST, LATER = ("plan", "mail"), ("plan", "mail", "phone", "town")
MARKS = {"fields": {"fields": ["/mail"]}, "tags": {"tags": ["PII"]}, "subtree": {"show": ["/**"], "fields": ["/mail"]}}
REVEAL = ("--accept", "reveals-data")


def schema_of(form: str, names: tuple[str, ...]) -> str:
    tags = {name: "PII" if name == "mail" else "OTHER" for name in names}
    if form == "protobuf":
        fields = (f'string {name} = {i + 1} [(confluent.field_meta).tags = "{tags[name]}"];' for i, name in enumerate(names))
        return f'syntax = "proto3"; import "confluent/meta.proto"; message R {{ {" ".join(fields)} }}'
    typed = {name: {"type": "string", "confluent:tags": [tags[name]]} for name in names}
    if form == "avro":
        return json.dumps({"type": "record", "name": "R", "fields": [{"name": name, "default": "", **typed[name]} for name in names]})
    return json.dumps({"type": "object", "properties": typed})


def topic(name: str, form: str, names: tuple[str, ...], marks: Document, **value: Any) -> Document:
    return {"kind": "Topic", "name": name, "team": "shop", "partitions": 1, "personal": {"mode": "mask", **marks},
            "value": {"format": form, "schema": schema_of(form, names), **value}}


def plan(n: EventsNode, document: Document) -> Any:
    return n.http("POST", "/v1/plan", {"documents": [document]})[1]


def guards(n: EventsNode, document: Document) -> list[str]:
    body = plan(n, document)
    return [v["detail"] for v in body.get("violations", []) + body.get("errors", []) if v["code"] == "reveals-data"]


def send(n: EventsNode, name: str, value: Document) -> None:
    reply = n.events("POST", f"/v1/topics/{name}/records", value)
    assert reply.status < 300, reply


def visible(n: EventsNode, name: str) -> Document:
    return {key: text for key, text in all_pages(n, name)[-1]["value"].items() if text}


@contextlib.contextmanager
def shared() -> Iterator[EventsNode]:
    with EventsNode("--set", "groups-partitions=1") as n:
        apply(n, {"kind": "Team", "name": "shop"}, POLICY,
              {"kind": "Policy", "name": "auto", "prefix": "shop.auto.", "proposals": "compatible"},
              {"kind": "Producer", "name": "web", "team": "shop", "topics": ["shop.*"], "principals": ["anonymous"]},
              {"kind": "Grant", "name": "admins", "principals": ["ada"], "role": "administrator"},
              {"kind": "Grant", "name": "readers", "principals": ["anonymous"], "role": "consumer", "topics": ["shop.*"], "groups": ["*"]})
        writ(n, "access", "on")
        yield n


def test_undeclared_members_reach_no_reader(n: EventsNode) -> None:
    def trace(text: str) -> Any:
        return n.events("GET", f"/v1/trace/{text}", token=token, admin=True).json["items"]

    value = json.dumps({"plan": "gold", "mail": MARKER, "billing": MARKER})
    token = writ(n, "token", "add", "ada", "--role", "administrator").strip()
    with Receiver() as receiver:
        apply(n, topic("shop.open", "json", FIRST, MARKS["fields"]) | {"retry": ["1h"], "index": ["/plan", "/billing", "header:region"]},
              receiver.hook("out", "shop.open"))
        n.produce("shop.open", [value], "-k", "c-1", "-Hregion=north", f"-Huser={MARKER}")
        n.produce("shop.open.dead.g", [value], "-Hwrit-retry-reason=failed")
        wait(lambda: receiver.of("out"))
        assert receiver.of("out")[0].json == {"plan": "gold"}
    record = n.kcat("-C", "-t", "shop.open", "-c", "1", "-f", "%k %h %s").stdout
    assert record.startswith("c-1 region=north,") and "gold" in record and MARKER not in record, record
    assert visible(n, "shop.open.dead.g") == {"plan": "gold"}
    wait(lambda: trace("gold"))
    assert MARKER not in json.dumps(trace("gold")) and not trace(MARKER)


def test_a_new_field_is_marked_or_passes_the_guard(n: EventsNode) -> None:
    for form, kind in ("json", "fields"), ("msgpack", "subtree"), ("avro", "tags"), ("protobuf", "fields"):
        name, marks = f"shop.grows-{form}", MARKS[kind]
        apply(n, topic(name, form, FIRST, marks, compatibility="NONE"))
        (detail,) = guards(n, topic(name, form, LATER, marks, compatibility="NONE"))
        assert "/phone, /town" in detail, detail
        marked = marks | {"fields": [*marks.get("fields", []), "/phone"]}
        later = topic(name, form, LATER, marked, compatibility="NONE")
        assert "begin to see /town:" in guards(n, later)[0]
        assert not guards(n, topic(name, form, LATER[:3], marked, compatibility="NONE"))
        writ(n, "apply", "-f", "-", *REVEAL, "--accept", "breaks-schema", stdin=json.dumps(later))
        assert plan(n, later)["changes"][0]["action"] == "unchanged" and not guards(n, later)
        send(n, name, {"plan": "gold", "mail": MARKER, "phone": MARKER, "town": "Ely"})
        assert visible(n, name) == {"plan": "gold", "town": "Ely"}, name


def test_fields_from_a_serializer_stay_hidden(n: EventsNode) -> None:
    for name, form, kind in ("shop.auto.a", "avro", "tags"), ("shop.auto.p", "protobuf", "subtree"), ("shop.reviewed", "json", "fields"):
        level = "NONE" if form == "json" else "FULL"
        apply(n, topic(name, form, FIRST, MARKS[kind], framing="confluent", compatibility=level))
        status, body, _ = n.http("POST", f"/subjects/{name}-value/versions", {"schemaType": form.upper(), "schema": schema_of(form, LATER)})
        assert status == (200 if ".auto." in name else 422), body
        for proposal in n.http("GET", f"/v1/proposals?topic={name}")[1]["items"]:
            writ(n, "proposal", "accept", str(proposal["id"]))
        send(n, name, {"plan": "gold", "mail": MARKER, "phone": MARKER, "town": MARKER})
        assert visible(n, name) == {"plan": "gold"}, name
        document = n.http("GET", f"/v1/topics/{name}")[1]["document"]
        assert document["personal"]["fields"][-2:] == ["/phone", "/town"], document
        assert "/town would no longer" in guards(n, document | {"personal": document["personal"] | {"fields": ["/mail", "/phone"]}})[0]
    assert n.http("POST", "/subjects/shop.auto.a-value/versions", {"schema": schema_of("avro", LATER[:3])})[0] == 200
    exported = pathlib.Path(n.base, "export.yaml")
    exported.write_text(writ(n, "export"), "utf-8")
    assert "/town" in exported.read_text("utf-8")
    assert {c["action"] for c in json.loads(writ(n, "plan", "-f", str(exported), "-o", "json"))["changes"]} == {"unchanged"}


def test_a_new_field_of_a_visible_key_is_guarded(n: EventsNode) -> None:
    def keyed(*names: str, **marks: Any) -> Document:
        return topic("shop.keyed", "json", FIRST, MARKS["fields"] | marks) | {"key": {"format": "avro", "schema": schema_of("avro", names)}}

    apply(n, keyed("id"))
    assert "key/phone" in guards(n, keyed("id", "phone"))[0]
    assert not guards(n, keyed("id", "phone", show=["key/id"]))


def test_only_declared_and_standard_headers_are_visible(n: EventsNode) -> None:
    def declaring(*fields: str, **more: Any) -> Document:
        marks = {"fields": ["/mail", *fields]} | more.pop("marks", {})
        return topic("shop.headed", "json", FIRST, marks) | {"headers": {"required": ["tenant"]}} | more

    shown = ["tenant", "traceparent", "Correlation-Id", "content-type", "ce_type", "__TypeId__"]
    apply(n, declaring())
    n.produce("shop.headed", ["{}"], *(f"-H{name}=x" for name in [*shown, "user", "baggage", "ce_subject"]))
    assert [h["name"] for h in all_pages(n, "shop.headed")[0]["headers"]] == [*shown, "writ-masked"]
    for wider in (declaring(index=["header:user"]), declaring(headers={"required": ["user"]}), declaring(once={"header": "user"}),
                  declaring(marks={"show": ["header:user"]}), declaring(marks={"pseudonyms": {"header:user": "customer"}})):
        assert "header:user" in guards(n, wider)[0], wider
    assert "undeclared headers" in guards(n, declaring(policy_defaults={"personal.show": "all-keys-and-headers"}))[0]
    assert not guards(n, declaring("header:user", index=["header:user", "header:traceparent"]))
    assert "policy_defaults" not in n.http("GET", "/v1/topics/shop.headed")[1]["document"]


def test_a_key_shows_only_its_declared_members(n: EventsNode) -> None:
    def keyed(name: str, schema: Any, **marks: Any) -> Document:
        key = {"key": {"format": "json", "schema": schema, "canonical": False}} if schema else {}
        return topic(name, "json", FIRST, MARKS["fields"] | marks, tombstones="allow") | {"index": ["key", "/plan"]} | key

    def keys(name: str) -> list[str]:
        return str(n.kcat("-C", "-t", name, "-e", "-f", "%k\n").stdout).splitlines()

    def traced(text: str) -> str:
        return json.dumps(n.events("GET", f"/v1/trace/{text}", token=token, admin=True).json["items"])

    token = writ(n, "token", "add", "eve", "--role", "administrator").strip()
    declared, whole = json.loads(schema_of("json", ("id",))), json.dumps({"id": "c-2", "phone": MARKER})
    apply(n, keyed("shop.members", declared), keyed("shop.opaque", {"type": "object"}),
          keyed("shop.hashed", declared, pseudonyms={"key/id": "customer"}))
    for name in "shop.members", "shop.opaque", "shop.hashed":
        value = f'{{"plan":"{name}"}}'
        n.produce(name, ['{"id": "c-1"}|' + value, f"{whole}|{value}", whole + "|"], "-K|", "-Z")
    plain, reduced, deleted = keys("shop.members")
    assert (plain, json.loads(reduced), deleted) == ('{"id": "c-1"}', {"id": "c-2"}, reduced)
    assert keys("shop.opaque")[1:] == [whole, whole]
    assert [list(json.loads(key)) for key in keys("shop.hashed")] == [["id"]] * 3
    wait(lambda: traced("shop.members").count('"offset"') == 2)
    assert "c-1" in traced("shop.members") and MARKER not in traced("shop.members")
    for wider in (keyed("shop.members", None), keyed("shop.members", {"type": "object"}), keyed("shop.members", declared, show=["key"])):
        assert "key" in guards(n, wider)[0], wider
    assert not guards(n, keyed("shop.members", declared | {"description": "A customer."}))


def test_a_writers_schema_cannot_declare_an_older_field(n: EventsNode) -> None:
    def register(**plan_field: Any) -> int:
        schema = json.loads(schema_of("avro", ("mail", "plan")))
        schema["fields"][1] |= plan_field
        return int(n.http("POST", "/subjects/shop.linked-value/versions", {"schema": json.dumps(schema)})[0])

    def version(*names: str) -> Document:
        return topic("shop.linked", "avro", names, MARKS["fields"], framing="confluent", accept="resolvable")

    apply(n, version(*FIRST, "phone"))
    send(n, "shop.linked", {"plan": "gold", "mail": MARKER, "phone": MARKER})
    writ(n, "apply", "-f", "-", *REVEAL, stdin=json.dumps(version(*FIRST)))
    assert register(aliases=["phone"]) == 422 and register() == 200
    assert visible(n, "shop.linked") == {"plan": "gold"}


def test_a_hole_is_guarded_once(n: EventsNode) -> None:
    def holed(*tags: str, **more: Any) -> Document:
        return topic("shop.holed", "json", FIRST, {"tags": tags}) | more

    assert "the tag PIl selects no field" in guards(n, holed("PIl"))[0]
    assert not guards(n, holed("PIl") | {"personal": {"mode": "label", "tags": ["PIl"]}})
    writ(n, "apply", "-f", "-", *REVEAL, stdin=json.dumps(holed("PIl")))
    edited = holed("PIl", description="Edited.")
    assert not guards(n, edited) and "personal.untagged" in json.dumps(plan(n, edited))
    (detail,) = guards(n, holed("PIl", "PHl"))
    assert "PHl" in detail


if __name__ == "__main__":
    main(sys.modules[__name__])
