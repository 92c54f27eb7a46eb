"""`replies` in a Producer: what a plan checks, who may declare it, and its form in AsyncAPI."""
import json
import re
import subprocess
import sys
from typing import Any

from suites import suite
from support.teams import accept, admins, apply, request, send, set_up, team

from node import BINARY, Node, main, wait

CASE_DEFAULTS = suite("gate")

Json = dict[str, Any]
TEAMS = [team("shop", "sam"), team("payments", "pam"), team("ads", "ada"), admins("boss")]
FIELDS: Json = {"order_id": {"type": "string"}, "total": {"type": "number"}, "email": {"type": "string"}}


def topic(name: str, owner: str, fields: Json = FIELDS, **more: Any) -> Json:
    return {"kind": "Topic", "name": name, "team": owner,
            "value": {"format": "json", "compatibility": "NONE", "schema": {"type": "object", "properties": fields}}, **more}


def orders(fields: Json = FIELDS, **more: Any) -> Json:
    return topic("shop.orders", "shop", fields, **more)


def billing(service: Json | None = None, **terms: Any) -> Json:
    reply = {"to": "shop.orders", "with": ["payments.captured"], "id": "/order_id", "within": "15m", **terms}
    return {"kind": "Producer", "name": "billing", "team": "payments", "groups": ["billing"], "replies": [reply], **(service or {})}


def grant(principal: str = "team:payments", name: str = "orders", **more: Any) -> Json:
    return {"kind": "Grant", "name": name, "principals": [principal], "operations": ["read"], "topics": ["shop.orders"], **more}


CAPTURED = topic("payments.captured", "payments")


def found(n: Any, who: str | None, *documents: Json, member: str = "violations", **more: Any) -> str:
    status, body = send(n, who, "POST", "/v1/plan", {"documents": documents, **more})
    assert status == 200, body
    return "\n".join(f"{item['code']} {item.get('pointer', '')} {item['detail']}" for item in body[member])


def impacts(n: Any, who: str | None, *documents: Json, **more: Any) -> str:
    return found(n, who, *documents, member="impact", **more)


def expect(text: str, *parts: str) -> None:
    assert all(part in text for part in parts) if parts else text == "", text


def wait_for_check(n: Any, is_running: bool) -> None:
    wait(lambda: re.findall(r"^writ_replies_checking\{.*\} (\d)", n.http("GET", "/metrics")[1], re.MULTILINE) == [str(int(is_running))])


def test_declarations() -> None:
    with Node() as n:
        expect(found(n, None, *TEAMS, orders(), CAPTURED, billing(when="value.total > 0")))
        apply(n, None, *TEAMS, orders(mode="quarantine"), CAPTURED)
        expect(found(n, None, billing(to="shop.order")), "reference.topic-unknown /documents/0/replies/0/to")
        expect(found(n, None, billing(to="shop.orders.quarantine")), "is derived from another topic")
        expect(found(n, None, billing(within="7d")), "/replies/0/within", "expire before they are due", "while they still count")
        expect(found(n, None, billing(when="value.totl > 0")), "rule.invalid /documents/0/replies/0/when", 'did you mean "total"')
        expect(found(n, None, billing(when="value.email")), "must be bool")
        expect(found(n, None, billing(when="writer.principal == 'a'")), "has no writer")
        expect(found(n, None, billing(**{"with": [{"topic": "payments.captured", "id": "/id"}]})), "/replies/0/with/0/id", 'no field "id"')
        expect(impacts(n, None, billing({"groups": []})), "replies.doubtful", "no groups")
        expect(impacts(n, None, billing(), {**CAPTURED, "retention": {"cleanup": "compact"}}), "is compacted")
        expect(impacts(n, None, billing(), {**CAPTURED, "team": "ads"}), "another must write the replies")
        line = {"type": "record", "name": "Line", "fields": [{"name": "order_id", "type": ["null", "string"]}, {"name": "n", "type": "int"}]}
        in_lines = {"type": "object", "properties": {"lines": {"type": "array", "items": {"type": "object", "properties": FIELDS}}}}
        for value in ({"format": "json", "schema": in_lines}, {"format": "msgpack", "schema": in_lines},
                      {"format": "avro", "schema": {"type": "record", "name": "Order", "fields": [
                          {"name": "lines", "type": {"type": "array", "items": line}}]}},
                      {"format": "protobuf", "schema": 'syntax = "proto3"; message Order { repeated Line lines = 1; } '
                                                       "message Line { string order_id = 1; }"}):
            other = {"kind": "Topic", "name": "other", "team": "shop", "value": value}
            for place, parts in (("/lines/order_id", []), ("/lines/*/order_id", []), ("key", []), ("header:id", []),
                                 ("/lines/oder_id", ['did you mean "order_id"']), ("/lines", ["no string or number"])):
                service = billing(**{"with": [{"topic": "other", "id": place}]})
                expect(found(n, None, other, service), *parts)

        apply(n, None, billing())
        assert "replies" not in impacts(n, None, billing(within="1h"))
        expect(found(n, None, billing(within="8d")), "/replies/0/within")
        expect(impacts(n, None, billing(when="has(value.total)")), "replies.restarted")
        expect(impacts(n, None, billing({"replies": []})), "replies.stopped")
        described = subprocess.run([BINARY, "describe", "producer", "billing", "--data", n.data], capture_output=True, text=True,
                                   check=True, timeout=120).stdout
        expect(described, "payments.captured", "15m")


def test_later_changes_of_topics() -> None:
    keyed = {**CAPTURED, "key": {"format": "json", "schema": {"type": "object", "properties": {"id": {"type": "string"}}}}}
    service = billing(when="has(value.total) && value.total > 0",
                      **{"with": [{"topic": "payments.captured", "id": "key/id"}, "payments.refused"]})
    with Node() as n:
        set_up(n, "sam pam", *TEAMS, orders(), keyed, topic("payments.refused", "payments"), grant(), service)
        for gone in "order_id", "total":
            rest = {name: field for name, field in FIELDS.items() if name != gone}
            expect(found(n, "sam", orders(rest)), "breaks-reader", f"relies on /{gone} of shop.orders")
        expect(found(n, "sam", orders({**FIELDS, "email": {"type": "integer"}})))
        expect(found(n, "pam", topic("payments.refused", "payments", {})), "relies on /order_id of payments.refused")
        expect(found(n, "sam", orders(retention={"time": "10m"}), accept=["loses-records"]), "breaks-reader", "must be longer than within")
        other_key = {"format": "json", "schema": {"type": "object", "properties": {"ids": {"type": "string"}}}}
        expect(found(n, "pam", {**keyed, "key": other_key}), "breaks-reader /documents/0/key/schema")
        expect(impacts(n, "pam", {**keyed, "retention": {"cleanup": "compact"}}), "compaction can remove a reply")
        status, problem = send(n, "sam", "DELETE", "/v1/topics/shop.orders?accept=loses-records")
        assert status == 422 and "breaks-reader" in json.dumps(problem), problem
        expect(impacts(n, "sam", grant("team:ads")), "replies.stopped", "may no longer read")
        # The owner of `to` sees the service, but not the topics that are hidden from it.
        seen = send(n, "sam", "GET", "/v1/producers/billing")[1]
        assert seen["partial"] and "payments.captured" not in json.dumps(seen), seen


def test_permission() -> None:
    with Node() as n:
        set_up(n, "sam pam", *TEAMS, orders(), CAPTURED, grant("etl", "etl"), grant("ada", "ada"))
        for service in billing(), billing(to="shop.secret"), billing({"principals": ["etl"]}), billing(id="/nothing", to="shop.orders"):
            text = found(n, "pam", service)
            expect(text, "access.denied /documents/0/replies/0/to", "or there is no such topic")
            assert "of shop.orders" not in text, text
        expect(found(n, None, billing({"principals": ["etl"]})))
        expect(found(n, None, billing({"principals": ["ada"]})), "access.denied")

        # A Grant that waits for its approval reveals nothing, but the approval checks the declaration.
        wrong = billing(when="value.totl > 0")
        expect(found(n, "pam", grant(), wrong))
        assert accept(n, "sam", request(n, "pam", grant(), wrong)) != "done"
        assert accept(n, "sam", request(n, "pam", grant("biller"), billing({"principals": ["biller"]}))) == "done"
        apply(n, "pam", billing({"principals": ["biller"]}, within="1h"))

        wait_for_check(n, True)
        apply(n, None, grant("nobody"))
        wait_for_check(n, False)
        apply(n, "pam", billing({"description": "Its check has stopped"}))
        expect(found(n, "pam", billing({"principals": ["etl"]})), "access.denied")
        apply(n, None, grant())
        apply(n, "pam", billing(when="value.email != ''"))
        apply(n, None, grant("pam", "denied", effect="deny"))
        expect(found(n, "pam", billing()), "you are denied")


def test_clearance() -> None:
    masked = orders(personal={"mode": "mask", "fields": ["/email", "header:who"]})
    closed = orders(personal={"mode": "mask", "show": ["/order_id"], "pseudonyms": {"/email": "email"}})
    with Node() as n:
        set_up(n, "sam pam", *TEAMS, orders(), CAPTURED, grant(), billing(when="'who' in headers"))
        expect(impacts(n, None, masked), "replies.stopped", "header:who of shop.orders is masked")
        for contract in masked, closed:
            expect(found(n, None, contract, billing()))
            for terms in ({"id": "/email"}, {"when": "value.email == 'a'"}, {"when": "value.exists(k, value[k] == 'a')"},
                          {"when": "dyn(value)['em' + 'ail'] == 'a'"}, {"id": "header:who"}):
                expect(found(n, None, contract, billing(**terms)), "access.denied", "is masked")
        apply(n, None, masked, grant(personal=True), billing(id="/email"))
        expect(impacts(n, None, grant()), "replies.stopped", "/email of shop.orders is masked")
        wait_for_check(n, True)
        assert send(n, None, "POST", "/v1/apply", {"documents": [grant()], "accept": ["breaks-reader"]})[0] == 200
        wait_for_check(n, False)


def import_plan(n: Any, document: Json, *more: str, command: str = "plan") -> str:
    done = subprocess.run([BINARY, command, "-f", "-", "--data", n.data, *more], input=json.dumps(document), capture_output=True,
                          text=True, check=False, timeout=120)
    return done.stdout + done.stderr


def test_asyncapi() -> None:
    service = billing({"principals": ["biller"], "topics": ["payments.*"]}, when="has(value.total)",
                      **{"with": ["payments.captured", {"topic": "payments.refused", "id": "header:order"}]})
    service["replies"].insert(0, {"to": "payments.captured", "with": ["payments.refused"], "id": "key", "within": "1s"})
    with Node() as n:
        set_up(n, "sam", *TEAMS, orders(), CAPTURED, topic("payments.refused", "payments"), grant(), service)
        stored = n.http("GET", "/v1/producers/billing")[1]["document"]
        for query in "&topic=shop.*", "&team=shop", "&team=payments", "":
            export = n.http("GET", "/v1/asyncapi.json?observed=false" + query)[1]
            expect(import_plan(n, export), "Nothing to change")
        assert export["channels"]["shop.orders"]["messages"]["shop.orders"]["correlationId"] == {"location": "$message.payload#/order_id"}
        reply = export["operations"]["reply.billing.2.2"]["reply"]
        assert (reply["channel"], reply["x-writ-within"]) == ({"$ref": "#/channels/payments.refused"}, "15m"), reply
        assert "payments." not in json.dumps(send(n, "sam", "GET", "/v1/asyncapi.json?observed=false&team=shop")[1])
        assert n.http("DELETE", "/v1/producers/billing")[0] < 300
        expect(import_plan(n, export, command="apply"), "1 created")
        assert n.http("GET", "/v1/producers/billing")[1]["document"] == stored

        # Another tool's document changes only the replies to its channels.
        def channel(name: str, location: str) -> Json:
            return {"address": name, "messages": {"m": {"payload": {"properties": FIELDS}, "correlationId": {"location": location}}}}
        operation: Json = {"action": "receive", "channel": {"$ref": "#/channels/a"}, "reply": {"channel": {"$ref": "#/channels/b"}}}
        foreign = {"asyncapi": "3.0.0", "info": {"title": "Billing"}, "operations": {"bill": operation},
                   "channels": {"a": channel("asked", "$message.payload#/order_id"), "b": channel("done", "$message.header#/order")}}
        expect(import_plan(n, foreign, "--team", "payments"), "correlationId is not imported", "2 to create, 0 to update")
        operation["x-writ-within"] = "5m"
        expect(import_plan(n, foreign, "--team", "payments", command="apply"), "2 created, 1 updated")
        added = {"to": "asked", "with": [{"topic": "done", "id": "header:order"}], "id": "/order_id", "within": "5m"}
        assert n.http("GET", "/v1/producers/billing")[1]["document"] == {**stored, "replies": [*stored["replies"], added]}
        expect(import_plan(n, {**foreign, "info": {"title": "New API"}}, "--team", "payments"), "create Producer new-api")

        # A requester's document must name the service that replies, and leaves its other replies alone.
        operation.update(action="send", channel={"$ref": "#/channels/b"}, reply={"channel": {"$ref": "#/channels/a"}})
        expect(import_plan(n, foreign, "--team", "payments"), "name the service that replies")
        operation["x-writ-service"] = "billing"
        expect(import_plan(n, foreign, "--team", "payments", command="apply"), "1 updated")
        assert [r["to"] for r in n.http("GET", "/v1/producers/billing")[1]["document"]["replies"][-2:]] == ["asked", "done"]
        operation["reply"] = {"address": {"location": "$message.header#/replyTo"}}
        expect(import_plan(n, foreign, "--team", "payments"), "needs a channel")


if __name__ == "__main__":
    main(sys.modules[__name__])
