"""What outlives a user, team, topic or request, and what a subject's history forbids."""
import json
import sys
from typing import Any

from suites import suite
from support.framework_requests import offer
from support.teams import (
    WRITER,
    accept,
    admins,
    apply,
    pending,
    send,
    set_up,
    team,
    token,
    topic,
)
from support.users import writ

from access.self_service import ask_access, can, grant, policy, producer, refusal
from node import Node, main, wait

CASE_DEFAULTS = suite("gate")


def test_permissions_end_with_their_names() -> None:
    with Node() as n:
        set_up(n, "ada sam amy old bob eve", admins("ada"), team("shop", "sam", "amy", "old"), team("ml", "eve"), team("billing", "bob"),
               policy("shop.", owner="shop", discoverable=True, deletion={"grace": "1h"}), topic("shop.a", "shop"), topic("shop.b", "shop"),
               producer("web", "shop", "amy", "shop.a"), grant("both", "amy", principals=["amy", "bob"], operations=["read"], topics=["shop.x"]),
               grant("no", "amy", operations=["read"], topics=["shop.y"], effect="deny"))
        tokens = {who: token(n, None, who, "owner", who) for who in ("amy", "old")}
        writ(n, "user", "remove", "amy")
        assert [send(n, tokens[who], "GET", "/v1/topics/shop.a")[0] for who in ("amy", "old")] == [401, 200]
        assert not can(n, "amy", "write", "shop.a") and not can(n, "amy", "read", "shop.x") and can(n, "bob", "read", "shop.x")
        assert '"revoked_tokens": ["amy"]' in json.dumps(n.http("GET", "/v1/audit")[1])
        assert [send(n, who, "DELETE", f"/v1/grants/{name}")[0] == 204 for who, name in (("bob", "both"), ("sam", "no"), ("sam", "both"))] == [False, False, True]
        assert n.http("GET", "/v1/grants/no")[0] == 200

        for who, name in (("eve", "shop.a"), ("bob", "shop.a"), ("bob", "shop.b")):
            asked = ask_access(n, who, name)[1]
            assert accept(n, "sam", asked["change"]) == "done"
        assert [send(n, who, "DELETE", f"/v1/grants/{asked['grant']}")[0] == 204 for who in ("eve", "bob")] == [False, True]
        stated = {"documents": [grant("g", "team:ml", operations=["read"], topics=["shop.a"])], "prune": True, "scope": "ml"}
        assert "team.in-use" in json.dumps(n.http("POST", "/v1/apply", stated)[1])
        writ(n, "delete", "team", "ml")
        apply(n, None, team("ml", "zed"))
        assert not can(n, "zed", "read", "shop.a")
        for flags, may_read in (((), True), (("--now",), False)):
            writ(n, "delete", "topic", "shop.a", "--accept", "loses-records", *flags)
            assert can(n, "bob", "read", "shop.a") == may_read


def test_a_removal_gives_nothing_and_leaves_an_administrator() -> None:
    read: dict[str, Any] = {"operations": ["read"], "topics": ["shop.a"]}
    with Node() as n:
        set_up(n, "ada sam bob eve", admins("ada"), team("shop", "sam"), team("billing", "bob"), team("guests", "eve"), team("ml"),
               topic("shop.a", "shop"), grant("all", "*", **read), grant("no", "team:guests", effect="deny", **read))
        changes = [pending(send(n, "bob", "POST", "/v1/apply", {"documents": [document]}))
                   for document in (grant("a", "eve", **read), producer("b", "billing", "eve", "shop.a"), grant("c", "team:ml", **read), grant("d", "bob", **read))]
        writ(n, "user", "remove", "eve")
        writ(n, "delete", "team", "ml")
        removal = ("user", "remove", "ada", "--accept", "no-administrator")
        seen = can(n, "eve", "read", "shop.a"), [accept(n, "sam", change) for change in changes], writ(n, *removal, check=False).returncode
        assert seen == (False, ["change.unknown"] * 3 + ["done"], 1), seen
        apply(n, "ada", grant("next", "has-a-certificate", role="administrator"))
        writ(n, *removal)


def test_a_large_repository_and_its_pending_changes() -> None:
    with Node() as n:
        rest = [topic(f"shop.t{i}", "shop", value={"format": "json", "schema": {"description": "x" * 60000}}) for i in range(5)]
        set_up(n, "ada sam amy", admins("ada"), team("shop", "sam", "amy"), policy("shop", owner="shop", deletion={"approval": True}), WRITER, topic("shop.a", "shop"), *rest)
        n.produce("shop.a", ["x"])

        def push(*documents: dict[str, Any], who: str = "sam", path: str = "/v1/apply") -> tuple[int, Any]:
            return send(n, who, "POST", path, {"documents": [*rest, *documents], "prune": True, "scope": "shop.", "accept": ["loses-records"]})

        def listed() -> list[int]:
            return [change["id"] for change in n.http("GET", "/v1/changes")[1]["items"]]

        wait(lambda: "records-lost" in json.dumps(push(path="/v1/plan")[1]))
        first = pending(push())
        assert pending(push()) == first and listed() == [first]
        assert push(topic("shop.a", "shop"), who="amy")[0] == 200
        apply(n, "sam", rest[0])
        assert "change.withdrawn" in json.dumps(push(topic("shop.a", "shop"), path="/v1/plan")[1]) and listed() == [first]
        assert push(topic("shop.a", "shop"))[0] == 200 and accept(n, "amy", first) == "change.unknown"

        change = pending(push(topic("shop.new", "shop")))
        apply(n, "amy", topic("shop.later", "shop"))
        assert accept(n, "amy", change) == "done"
        assert [n.http("GET", f"/v1/topics/shop.{name}")[0] == 200 for name in ("a", "new", "later", "t0")] == [False, True, True, True]
        assert n.http("POST", "/v1/apply", {"documents": [], "abridged": True})[0] == 400


def test_the_history_of_a_schema() -> None:
    def avro(*fields: str, **more: str) -> dict[str, Any]:
        schema = {"type": "record", "name": "P", "fields": [{"name": name, "type": "string", "default": ""} for name in fields]}
        return topic("shop.a", "shop", value={"format": "avro", "framing": "confluent", "schema": schema, **more})

    def proto(fields: str) -> dict[str, Any]:
        return topic("shop.p", "shop", value={"format": "protobuf", "compatibility": "FULL", "schema": f'syntax="proto3"; message E {{ string id=1; {fields} }}'})

    with Node() as n:
        apply(n, None, team("shop"), {**WRITER, "principals": ["anonymous", "admin"]}, policy("shop.", proposals="compatible"), avro("id"), proto("int64 cents=2;"))
        wait(lambda: offer(n, "shop.a-value", avro("id", "note")["value"]["schema"])[0] == 200)
        apply(n, None, proto("reserved 2;"))
        for outdated in (avro("id"), avro("id", accept="latest"), avro("id", "other", accept="latest")):
            assert "reverts-schema" in refusal(n, None, outdated)
        apply(n, None, avro("id", "note", accept="compatible"))
        assert "breaks-schema" in refusal(n, None, proto("int64 user=2;"))
        apply(n, None, proto("bool a=3;"))
        assert "breaks-schema" in refusal(n, None, proto("bool a=3; int64 user=2;"))
        assert n.http("POST", "/v1/apply", {"documents": [avro("id"), proto("bool a=3; int64 user=2;")], "accept": ["reverts-schema", "breaks-schema"]})[0] == 200
        apply(n, None, proto("bool a=3; int64 user=2; bool b=4;"))
        for fields in ("enum S { U=0; PAID=1; } S s=5;", "enum S { U=0; PAID=1; } S s=5; int64 tax=6;", "enum S { U=0; } S s=5;"):
            apply(n, None, proto(fields))
        for fields in ("enum S { U=0; LOST=1; } S s=5;", "enum S { U=0; } S s=5; int64 age=6;", "enum S { U=0; } S s=5; string tax=6;"):
            assert "breaks-schema" in refusal(n, None, proto(fields))
        apply(n, None, proto("enum S { UNSET=0; PAID=1; LOST=2; } S state=5; int64 tax=6;"))

        for framing in ("none", "confluent"):
            amount = {"amount": {"type": "number"}}
            for properties, fallback, code in (({}, "older", 0), (amount, "older", 0), (amount, None, 1)):
                apply(n, None, topic(f"shop.{framing}", "shop", value={"format": "json", "framing": framing, "accept": "compatible", "fallback": fallback,
                                                                       "schema": {"type": "object", "properties": properties}}))
                sent = writ(n, "send", f"shop.{framing}", '{"amount":"lots"}', check=False)
                assert sent.returncode == code, sent
            writ(n, "send", f"shop.{framing}", '{"amount":1}')


def test_a_return_to_a_version_with_references() -> None:
    formats: dict[str, tuple[str, str, str, str]] = {
        "protobuf": ("money.proto", 'syntax="proto3"; message Money { int64 cents=1; }',
                     'syntax="proto3"; import "money.proto"; message E { Money m=1; %s}', "string note=2; "),
        "avro": ("Money", '{"type":"record","name":"Money","fields":[{"name":"cents","type":"long"}]}',
                 '{"type":"record","name":"E","fields":[{"name":"m","type":"Money"}%s]}', ',{"name":"note","type":"string","default":""}')}
    with Node() as n:
        apply(n, None, team("shop"))
        for kind, (name, shared, event, added) in formats.items():
            body = {"schemaType": kind.upper(), "schema": shared}
            wait(lambda kind=kind, body=body: n.http("POST", f"/subjects/{kind}/versions", body)[0] == 200)
            body = {**body, "schema": event % "", "references": [{"name": name, "subject": kind, "version": 1}]}
            assert n.http("POST", f"/subjects/shop.{kind}-value/versions", body)[0] == 200
            first, second = (topic(f"shop.{kind}", "shop", value={"format": kind, "framing": "confluent", "schema": event % more,
                                                                  "references": {name: f"{kind}@1"}}) for more in ("", added))
            for document in first, first, second, second:
                apply(n, None, document)
            assert "reverts-schema" in refusal(n, None, first)
            for more in "", added:  # the contract follows versions that only applications have registered
                assert n.http("POST", f"/subjects/shop.late-{kind}-value/versions", {**body, "schema": event % more})[0] == 200
            for document in first, second:
                apply(n, None, {**document, "name": f"shop.late-{kind}"})


def test_a_producer_finds_the_imports_of_its_contract() -> None:
    money = 'syntax="proto3"; package c; enum Kind { A=0; B=1; } message Money { int64 cents=1; }'
    event = 'syntax="proto3"; import "common/money.proto"; message E { c.Money m=1; c.Kind k=2; }'
    path = "/subjects/common%2Fmoney.proto"
    with Node() as n:
        def post(who: str | None, to: str, text: str, **more: Any) -> tuple[int, Any]:
            return send(n, who, "POST", to, {"schemaType": "PROTOBUF", "schema": text, **more})

        wait(lambda: post(None, "/subjects/source/versions", money)[0] == 200)
        value = {"format": "protobuf", "framing": "confluent", "schema": event, "references": {"common/money.proto": "source@1"}}
        set_up(n, "ada web bob", admins("ada"), team("shop"), topic("shop.a", "shop", value=value), producer("web", "shop", "web", "shop.a"))
        assert post("web", f"{path}/versions", money)[0] == 200
        reference = {"name": "common/money.proto", "subject": "common/money.proto", "version": post("web", path, money)[1]["version"]}
        for to in ("/subjects/shop.a-value", "/subjects/shop.a-value/versions"):
            assert post("web", to, event, references=[reference])[1]["id"] == n.http("GET", "/v1/topics/shop.a")[1]["schema_id"]
        for who, text in (("bob", money), ("web", money.replace("cents", "euros")), ("web", money.replace("B=1", "B=2"))):
            assert post(who, f"{path}/versions", text)[0] == 403
        assert [send(n, who, "GET", f"{path}/versions")[0] for who in (None, "web")] == [404, 403]
        assert "an administrator can register" in post("bob", f"{path}/versions", money)[1]["message"]
        assert "a Grant with topics: [money.proto]" in post("bob", "/subjects/money.proto/versions", money)[1]["message"]
        apply(n, None, {"kind": "Grant", "name": "imports", "principals": ["bob"], "operations": ["write"], "topics": ["money.proto"]})
        assert post("bob", "/subjects/money.proto/versions", money)[0] == 200


if __name__ == "__main__":
    main(sys.modules[__name__])
