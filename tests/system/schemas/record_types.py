"""Contracts with value.subjects: record. record_types_confluent.py has the real serializers."""
import contextlib
import json
import struct
import sys
from collections.abc import Iterator
from typing import Any

from suites import suite
from support.record_types_shop import (
    FORMATS,
    PAID,
    PAID_2,
    PLACED,
    REFUNDED,
    Type,
    apply,
    contract,
    delete_subject,
    http_values,
    list_of,
    proposals,
    schema_of,
    set_up,
    writ,
)
from support.standby_node import pair

from node import Node, main

CASE_DEFAULTS = suite("gate")
MASK = {"mode": "mask", "fields": ["/email"]}


@contextlib.contextmanager
def shared() -> Iterator[tuple[Node]]:
    with Node() as n:
        set_up(n, access=True)
        yield (n,)


def register(n: Node, form: str, space: str, kind: Type, prefix: str = "", token: bool = False) -> tuple[int, Any]:
    text = list_of(form, space, kind) if form == "protobuf" else json.dumps(schema_of(form, space, kind))
    return n.http("POST", f"/subjects/{prefix}{space}.{kind[0]}/versions", {"schema": text, "schemaType": form.upper()}, token=token)[:2]


def id_of(n: Node, form: str, space: str, kind: Type, token: bool = False) -> int:
    status, body = register(n, form, space, kind, token=token)
    assert status == 200, body
    return int(body["id"])


def send(n: Node, topic: str, form: str, number: int, kind: Type, index: bytes = b"\0") -> str:
    """Each field has its own name as its value. Returns the reason for a rejection, or nothing."""
    fields = [f.encode() for f in kind[1:]]
    body = (b"".join(bytes([2 * len(f)]) + f for f in fields) if form == "avro" else
            index + b"".join(bytes([(i + 1) << 3 | 2, len(f)]) + f for i, f in enumerate(fields)) if form == "protobuf" else
            json.dumps({f: f for f in kind[1:]}).encode())
    with open(f"{n.base}/value", "wb") as f:
        f.write(struct.pack(">bi", 0, number) + body)
    if n.kcat("-P", "-t", topic, "-X", "acks=all", f.name, check=False).returncode == 0:
        return ""
    return writ(n, "explain", topic, f.name, code=1)


def test_types_are_accepted_masked_and_kept(n: Node) -> None:
    for form in FORMATS:
        topic, space = f"shop.{form}", f"kept_{form}"
        apply(n, contract(topic, form, list_of(form, space, PLACED, PAID), personal=MASK))
        for kind in PLACED, PAID:
            assert send(n, topic, form, id_of(n, form, space, kind, token=True), kind) == ""
        assert f"does not list the type {space}.Refunded" in send(n, topic, form, id_of(n, form, space, REFUNDED, token=True), REFUNDED)
        assert delete_subject(n, f"{space}.Placed") == [200, 200] and delete_subject(n, f"{topic}-value%2Fwriters") == [422, 422]
        placed, paid = http_values(n, topic, cleared=False)
        assert not placed.get("email") and placed["id"] == "id" and paid["method"] == "method", (placed, paid)
        assert http_values(n, topic)[0]["email"] == "email"
        for path in f"resources/-/{topic}", f"subjects/{topic}-value":
            assert n.http("GET", "/associations/" + path)[:2] == (200, [])


def test_a_topic_gives_no_permission_to_change_a_shared_subject(n: Node) -> None:
    apply(n, contract("shop.own", "avro", list_of("avro", "own", PLACED, PAID)))
    assert send(n, "shop.own", "avro", id_of(n, "avro", "own", PAID), PAID) == ""
    cached = id_of(n, "avro", "own", PAID)
    apply(n, contract("shop.own-later", "avro", list_of("avro", "own", PAID)))
    assert send(n, "shop.own-later", "avro", cached, PAID) == ""
    assert register(n, "avro", "own", PLACED, prefix="shop.own-")[0] == 200
    assert [s for s in n.http("GET", "/subjects")[1] if "own.P" in s] == ["shop.own-own.Placed"]
    status, body = register(n, "avro", "own", REFUNDED)
    assert status == 403 and "does not list this type" in body["message"], body
    assert register(n, "avro", "own", PAID_2)[0] == 422 and len(proposals(n, "shop.own")) == 1
    assert n.http("DELETE", "/subjects/shop.own-own.Placed", token=False)[0] in (401, 403)
    apply(n, {"kind": "Grant", "name": "no-own", "effect": "deny", "principals": ["anonymous"], "operations": ["write"], "topics": ["own.*"]})
    assert register(n, "avro", "own", PLACED)[0] == 403


def test_versions_from_before_the_contract(n: Node) -> None:
    for form in FORMATS:
        topic, space, newest = f"shop.before-{form}", f"before_{form}", (*PAID_2, "secret")
        old, listed, new = (id_of(n, form, space, kind, token=True) for kind in (PAID, PAID_2, newest))
        schema = list_of(form, space, PLACED, PAID_2)
        assert "will be rejected: 3" in apply(n, contract(topic, form, schema, {"accept": "compatible"}))
        assert send(n, topic, form, old, PAID) == send(n, topic, form, listed, PAID_2) == ""
        assert "contract lacks" in send(n, topic, form, new, newest)
        assert f"with the schema {old} will be rejected" in apply(n, contract(topic, form, schema, {"accept": "latest"}), accept=("breaks-schema",))
        assert "schema.retired" in send(n, topic, form, old, PAID)
        assert "no longer lists it" in apply(n, contract(topic, form, list_of(form, space, PLACED)), accept=("breaks-schema",))
        assert "does not list" in send(n, topic, form, listed, PAID_2) and len(http_values(n, topic)[1]) == 4


def test_each_message_of_a_file_is_checked(n: Node) -> None:
    apply(n, contract("shop.file", "protobuf", list_of("protobuf", "file", PLACED, PAID), {"accept": "compatible"}))
    text = list_of("protobuf", "file", PLACED, PAID_2, REFUNDED)
    number = n.http("POST", "/subjects/file.Placed/versions", {"schema": text, "schemaType": "PROTOBUF"})[1]["id"]
    assert send(n, "shop.file", "protobuf", number, PLACED) == ""
    assert "contract lacks" in send(n, "shop.file", "protobuf", number, PAID_2, index=b"\2\2")
    assert "does not list the type file.Refunded" in send(n, "shop.file", "protobuf", number, REFUNDED, index=b"\2\4")


def test_tags_belong_to_their_type(n: Node) -> None:
    placed, paid = list_of("avro", "tags", PLACED, PAID)
    placed["fields"][2]["confluent:tags"] = ["PII"]
    apply(n, contract("shop.tags", "avro", [placed, paid], personal={"mode": "mask", "tags": ["PII"]}))
    for kind in PLACED, PAID:
        assert send(n, "shop.tags", "avro", id_of(n, "avro", "tags", kind), kind) == ""
    assert [value["customer"] for value in http_values(n, "shop.tags", cleared=False)] == ["", "customer"]
    tagged = json.dumps(paid).replace('"method", ', '"method", "confluent:tags": ["PII"], ')
    status, body, _ = n.http("POST", "/subjects/tags.Paid/versions", {"schema": tagged})
    assert status == 422 and "proposal" in body["message"], body
    apply(n, contract("shop.tags", "avro", [placed, {**paid, "confluent:tags": ["PII"]}], personal={"mode": "mask", "tags": ["PII"]}))
    assert [any(value.values()) for value in http_values(n, "shop.tags", cleared=False)] == [False, False]


def test_invalid_contracts(n: Node) -> None:
    union = list_of("avro", "bad", PLACED, PAID)
    for document, reason in ((contract("shop.bad", "avro", union, {"framing": "none"}), "needs a value.framing"),
                             (contract("shop.bad", "avro", [*union, "string"]), "union of records only"),
                             (contract("shop.bad", "json", {"oneOf": [{"title": "A"}, {}]}), "all have a title"),
                             (contract("shop.bad", "json", {"title": "other-value"}), "cannot name a subject"),
                             (contract("shop.bad", "avro", union, index=["/bad.Placed/id"]), "begins with a type")):
        status, body, _ = n.http("POST", "/v1/apply", {"documents": [document]})
        assert status == 422 and reason in json.dumps(body), body


@suite("soak")
def test_long_backups_and_standbys_keep_the_schemas() -> None:
    def check(site: Node) -> None:
        for form in FORMATS:
            masked = http_values(site, f"shop.{form}", cleared=False)[0]
            assert masked["id"] == "id" and not masked.get("email"), masked
            assert send(site, f"shop.{form}", form, numbers[form], PLACED) == ""

    numbers = {}
    with pair() as (a, b):
        apply(a, {"kind": "Policy", "name": "shop", "prefix": "shop.", "governance": "on"},
              {"kind": "Grant", "name": "site", "principals": ["site"], "topics": ["*"], "personal": True})
        set_up(a, access=True)
        for form in FORMATS:
            apply(a, contract(f"shop.{form}", form, list_of(form, form, PLACED, PAID), personal=MASK))
            numbers[form] = id_of(a, form, form, PLACED, token=True)
            assert send(a, f"shop.{form}", form, numbers[form], PLACED) == "" and delete_subject(a, f"{form}.Placed") == [200, 200]
        writ(a, "backup", f"{a.base}/backup")
        for words in (), ("--beside", "--topic", "shop.*"):
            with Node() as restored:
                if words:
                    set_up(restored, access=True)
                writ(restored, "restore", f"{a.base}/backup", *words)
                writ(restored, "restore", "--open")
                check(restored)
        b.await_health("healthy")
        a.switch_over(b)
        check(b)


if __name__ == "__main__":
    main(sys.modules[__name__])
