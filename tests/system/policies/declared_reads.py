"""`reads` in a Producer, and the guard breaks-reader: what raises it, and who can get past it."""
import json
import os
import subprocess
import sys
import tempfile
from typing import Any

from kafka.admin import KafkaAdminClient, NewTopic
from kafka.errors import PolicyViolationError
from schemas.proto_options import STAND_IN
from suites import suite
from support.teams import accept, admins, apply, pending, send, set_up, team
from support.users import user, writ_as

from node import BINARY, Node, main

CASE_DEFAULTS = suite("gate")

Json = dict[str, Any]
TEAMS = [team("shop", "sam"), {**team("payments", "pam"), "contact": "pay@example.com"}, team("stock", "stu"),
         team("ads", "ada"), admins("boss")]
FIELDS: Json = {"total": {"type": "number"}, "email": {"type": "string"}, "at": {"type": "string", "format": "date"},
                "user": {"type": "string"}}
RENAMED = {"sum" if name == "total" else name: value for name, value in FIELDS.items()}


def orders(fields: Json = FIELDS, value: Json | None = None, **more: Any) -> Json:
    schema = {"type": "object", "properties": fields}
    return {"kind": "Topic", "name": "shop.orders", "team": "shop",
            "value": {"format": "json", "schema": schema, "compatibility": "NONE", **(value or {})}, **more}


def service(name: str, owner: str, *fields: str, topic: str = "shop.orders", **more: Any) -> Json:
    return {"kind": "Producer", "name": name, "team": owner, "reads": [{"topic": topic, "fields": fields}], **more}


def grant(name: str, principal: str, **more: Any) -> Json:
    return {"kind": "Grant", "name": name, "principals": [principal], "operations": ["read"], "topics": ["shop.orders"], **more}


BILLING = service("billing", "payments", "/total", "/email", "/at", "/user")
READERS = [orders(), grant("payments", "team:payments"), grant("stock", "picker"), BILLING,
           service("picking", "stock", "/total", principals=["picker"])]


def plan(n: Any, who: str | None, *documents: Json, **more: Any) -> Json:
    status, body = send(n, who, "POST", "/v1/plan", {"documents": documents, **more})
    assert status == 200, body
    return dict(body)


def details(items: list[Json], code: str = "breaks-reader") -> list[str]:
    return [item["detail"] for item in items if item["code"] == code]


def broken(n: Any, *documents: Json, who: str | None = "sam", **more: Any) -> list[str]:
    """The services that the guard names. Nothing else may be in the way."""
    violations = plan(n, who, *documents, **more)["violations"]
    assert len(details(violations)) == len(violations), violations
    return sorted({detail.split()[0] for detail in details(violations)})


def force(n: Any, who: str | None, *documents: Json) -> tuple[int, Any]:
    return send(n, who, "POST", "/v1/apply", {"documents": documents, "accept": ["breaks-reader"]})


def fields_now(n: Any) -> list[str]:
    return list(json.loads(n.http("GET", "/v1/topics/shop.orders")[1]["document"]["value"]["schema"])["properties"])


def test_what_raises_the_guard() -> None:
    with Node() as n:
        set_up(n, "sam pam", *TEAMS, *READERS)
        both = ["billing", "picking"]
        assert details(plan(n, "sam", orders(RENAMED))["violations"])[0].startswith(
            "billing of the team payments (pay@example.com) relies on /total of shop.orders, which is removed or renamed")
        assert broken(n, orders(RENAMED), accept=["breaks-schema"]) == both
        assert broken(n, orders({**FIELDS, "note": {"type": "string"}}, description="More")) == []
        assert broken(n, orders(value={"formats": "annotate"})) == ["billing"]
        assert (broken(n, orders(mode="shadow")), broken(n, orders(mode="quarantine"))) == (both, [])
        assert broken(n, {"kind": "Policy", "name": "off", "prefix": "shop.", "governance": "off"}, who=None) == both
        assert broken(n, team("shop", "sam"), prune=True, scope="shop.", accept=["loses-records"]) == both
        assert broken(n, orders(RENAMED), service("billing", "payments", "/sum"), who=None) == ["picking"]
        for method, body in ("PUT", orders(RENAMED)), ("DELETE", None):
            status, problem = send(n, "sam", method, "/v1/topics/shop.orders?accept=loses-records", body)
            assert status == 422 and len(details(problem["errors"])) == 2, problem

        # A policy does not accept it by itself, and neither can the owner accept the proposal.
        apply(n, None, {"kind": "Policy", "name": "auto", "prefix": "shop.", "proposals": "compatible"})
        schema = json.dumps(orders(RENAMED)["value"]["schema"])
        assert send(n, None, "POST", "/subjects/shop.orders-value/versions", {"schemaType": "JSON", "schema": schema})[0] == 422
        assert len(details(send(n, "sam", "POST", "/v1/proposals/1/accept")[1]["errors"])) == 2
        assert "total" in fields_now(n)

        with tempfile.TemporaryDirectory() as directory:
            export = os.path.join(directory, "export.yaml")
            with open(export, "w") as out:
                out.write(subprocess.run([BINARY, "export", "--data", n.data], capture_output=True, text=True, check=True, timeout=120).stdout)
            for document, code in (orders(RENAMED), 1), (orders(description="More"), 0):
                done = subprocess.run([BINARY, "check", "-f", "-", "--against", export], input=json.dumps(document),
                                      capture_output=True, text=True, check=False, timeout=120)
                assert done.returncode == code and ("pay@example.com" in done.stdout + done.stderr) == bool(code), done


def test_other_formats_and_ways() -> None:
    record = {"type": "record", "name": "Order", "fields": [{"name": "total", "type": "int"}, {"name": "note", "type": "string"}]}
    values: Json = {"msgpack": {"format": "msgpack", "schema": {"properties": {"total": {"type": "number"}, "note": {}}}},
                    "avro": {"format": "avro", "schema": record},
                    "protobuf": {"format": "protobuf", "schema": 'syntax = "proto3"; message Order { int32 total = 1; string note = 2; }'},
                    "types": {"format": "avro", "schema": [record], "framing": "confluent", "subjects": "record"}}
    topics = [{"kind": "Topic", "name": f"shop.{name}", "team": "shop", "value": {**value, "compatibility": "NONE"}} for name, value in values.items()]
    with Node() as n:
        set_up(n, "sam pam", *TEAMS, *topics, grant("payments", "team:payments", topics=["shop.*"]),
               {"kind": "Policy", "name": "auto", "prefix": "shop.", "proposals": "compatible"},
               {**BILLING, "reads": [{"topic": topic["name"], "fields": ["/total"]} for topic in topics]})
        for topic in topics:
            assert broken(n, json.loads(json.dumps(topic).replace("note", "remark"))) == []
            assert broken(n, json.loads(json.dumps(topic).replace("total", "sum"))) == ["billing"]
            assert broken(n, {**topic, "personal": {"mode": "mask", "fields": ["/total"]}}) == ["billing"]

        document = json.dumps(n.http("GET", "/v1/asyncapi.json")[1]).replace("total", "sum")
        done = subprocess.run([BINARY, "plan", "-f", "-", "--data", n.data], input=document, capture_output=True, text=True,
                              check=False, timeout=120)
        assert done.returncode == 1 and (done.stdout + done.stderr).count("(breaks-reader)") == len(topics), done

        wider = json.dumps(record).replace('"int"', '"long"')
        assert send(n, None, "POST", "/subjects/shop.types-Order/versions", {"schema": wider})[0] == 422
        assert accept(n, "pam", pending(send(n, "sam", "POST", "/v1/proposals/1/accept", {"accept": ["breaks-reader"]}))) == "done"
        assert "long" in n.http("GET", "/v1/topics/shop.types")[1]["document"]["value"]["schema"]


def test_masks() -> None:
    def masked(**personal: Any) -> Json:
        return orders(personal={"mode": "mask", **personal})

    with Node() as n:
        set_up(n, "sam", *TEAMS, *READERS)
        pseudonym = {"show": ["/total", "/email", "/at"], "pseudonyms": {"/user": "customer"}}
        for personal in {"fields": ["/email"]}, {"show": ["/total"]}, pseudonym:
            assert broken(n, masked(**personal)) == ["billing"], personal
        assert broken(n, masked(show=["/" + name for name in FIELDS])) == []
        assert broken(n, orders(personal={"mode": "label", "fields": ["/email"]})) == []
        apply(n, None, grant("cleared", "team:payments", personal=True), masked(**pseudonym))
        assert broken(n, grant("cleared", "team:payments"), who=None) == ["billing"]
        assert details(send(n, "sam", "DELETE", "/v1/grants/cleared")[1]["errors"])
        assert send(n, None, "DELETE", "/v1/grants/cleared?accept=breaks-reader")[0] < 300
        assert broken(n, {**masked(**pseudonym), "description": "More"}) == []
        assert broken(n, masked(show=pseudonym["show"])) == ["billing"]


def test_each_team_approves() -> None:
    with Node() as n:
        set_up(n, "sam pam stu ada", *TEAMS, *READERS)
        change = pending(force(n, "sam", orders(RENAMED)))
        assert send(n, "stu", "GET", f"/v1/changes/{change}")[1]["teams"] == ["payments", "stock"]
        assert (accept(n, "sam", change), accept(n, "ada", change)) == ("change.other-person", "change.unknown")
        assert accept(n, "stu", change) == "change.waits" and "total" in fields_now(n)
        assert accept(n, "stu", change) == "change.other-person"
        assert accept(n, "pam", change) == "done" and "sum" in fields_now(n)
        audit = json.dumps(n.http("GET", "/v1/audit")[1])
        assert all(text in audit for text in ("change.approve", '"accepted_by": "stu"', '"accepted_by": "pam"', "reads.broken"))

        # Any affected team can refuse, and an administrator does not wait.
        change = pending(send(n, "sam", "DELETE", "/v1/topics/shop.orders?accept=loses-records,breaks-reader"))
        done = writ_as(n, user("pam"), "change", "accept", str(change))
        assert done.returncode == 0 and "until the team stock approves" in done.stdout, done
        assert send(n, "stu", "POST", f"/v1/changes/{change}/refuse")[0] == 204
        assert force(n, None, orders({"sum": FIELDS["total"]}))[0] == 200 and fields_now(n) == ["sum"]
        assert '"accepted": ["breaks-reader"]' in json.dumps(n.http("GET", "/v1/audit")[1])


def test_declarations() -> None:
    with Node() as n:
        set_up(n, "sam pam ada", *TEAMS, *READERS)
        for principals in [], ["picker"], ["sam"], ["team:payments"]:
            assert details(plan(n, "ada", service("spy", "ads", "/total", principals=principals))["violations"], "access.denied")
        assert details(plan(n, "pam", service("b", "payments", "/totl", "/total"))["impact"], "reads.unmatched") == [
            "reads /totl of shop.orders, but its schema has no such field"]
        assert send(n, "pam", "POST", "/v1/plan", {"documents": [service("b", "payments", "total")]})[0] == 422

        assert send(n, "sam", "DELETE", "/v1/producers/billing")[0] in (403, 422)
        assert force(n, "sam", orders(RENAMED), service("billing", "payments"))[0] in (403, 422)
        assert broken(n, orders(RENAMED), grant("stock", "nobody")) == ["billing", "picking"]
        assert details(plan(n, "sam", grant("stock", "nobody"))["impact"], "reads.inactive")
        apply(n, "sam", grant("stock", "nobody"))
        assert broken(n, orders(RENAMED)) == ["billing"]
        apply(n, None, *READERS[3:])  # an inactive declaration can stay in its team's directory

        assert send(n, "sam", "GET", "/v1/topics/shop.orders/readers")[1]["items"][1] == {
            "service": "picking", "team": "stock", "contact": None, "active": False, "fields": [{"pointer": "/total", "exists": True}]}
        operations = n.http("GET", "/v1/asyncapi.json")[1]["operations"].values()
        assert next(o["x-writ-reader"] for o in operations if "x-writ-reader" in o) == {
            "service": "billing", "team": "payments", "contact": "pay@example.com", "fields": ["/total", "/email", "/at", "/user"]}


def test_access_returns() -> None:
    def missing() -> list[str]:
        items = n.http("GET", "/v1/findings?finding=reads.missing-field")[1]["items"]
        return [entry["detail"] for finding in items for entry in finding["objects"]]

    with Node() as n:
        set_up(n, "sam pam", *TEAMS, *READERS[:2], BILLING)
        apply(n, "sam", grant("payments", "nobody"))
        assert broken(n, READERS[1]) == []
        apply(n, "sam", orders({**FIELDS, "total": {"type": "string"}}))
        assert broken(n, READERS[1]) == ["billing"]
        assert send(n, "sam", "POST", "/v1/apply", {"documents": [orders(), READERS[1]], "accept": ["reverts-schema"]})[0] == 200

        apply(n, "sam", grant("stop", "team:payments", effect="deny"))
        apply(n, "sam", orders(RENAMED))
        assert missing() == []
        assert "/total of shop.orders, which does not exist" in details(send(n, "sam", "DELETE", "/v1/grants/stop")[1]["errors"])[0]
        assert accept(n, "pam", pending(send(n, "sam", "DELETE", "/v1/grants/stop?accept=breaks-reader"))) == "done"
        assert missing() == ["billing of the team payments relies on /total, which the schema does not have"]

        # The reader's own request for access is not held up.
        apply(n, None, grant("payments", "nobody"), {"kind": "Policy", "name": "open", "prefix": "shop.", "discoverable": True})
        asked = send(n, "pam", "POST", "/v1/topics/shop.orders/access-requests", {"reason": "invoices"})[1]
        assert accept(n, "sam", asked["change"]) == "done" and missing()


def test_options_of_the_value() -> None:
    def avro(*names: str, **value: Any) -> Json:
        fields = [{"name": name, "type": "int", **({} if name == "id" else {"default": 0})} for name in names]
        return {**orders(), "value": {"format": "avro", "schema": {"type": "record", "name": "O", "fields": fields},
                                        "compatibility": "NONE", "accept": "latest", **value}}

    def proto(mode: str) -> Json:
        schema = ('syntax = "proto3"; import "v.proto"; '
                  f"message O {{ int32 id = 1; int32 total = 2 [(buf.validate.field).required = true]; }}\n//// file v.proto\n{STAND_IN}")
        return {**orders(), "name": "shop.proto", "value": {"format": "protobuf", "schema": schema, "protovalidate": mode}}

    def reader(name: str, field: str) -> Json:
        return {**service(name, "payments"), "reads": [{"topic": t, "fields": [field]} for t in ("shop.orders", "shop.proto", "shop.raw")]}

    def raw(*names: str) -> Json:
        return {**avro(*names), "name": "shop.raw"}

    with Node() as n:
        set_up(n, "sam", *TEAMS, avro("id", framing="confluent"), proto("enforce"), raw("id", "total"),
               grant("payments", "team:payments", topics=["shop.*"]))
        apply(n, None, avro("id", "total", framing="confluent"), reader("billing", "/total"), reader("counting", "/id"))
        for accepted in "compatible", "resolvable":
            assert broken(n, avro("id", "total", framing="confluent", accept=accepted)) == ["billing"]
            assert broken(n, avro("id", "total", "more", framing="confluent", accept=accepted)) == ["billing"]
        assert broken(n, avro("total", "id", framing="confluent")) == []
        assert (broken(n, raw("total", "id")), broken(n, raw("id", "total", "more"))) == (["billing", "counting"], [])
        assert broken(n, proto("ignore")) == broken(n, proto("shadow")) == ["billing"]


def test_what_teams_see() -> None:
    def exported_readers(who: str) -> list[str]:
        operations = send(n, who, "GET", "/v1/asyncapi.json?topic=shop.orders")[1]["operations"].values()
        return [o["x-writ-reader"]["service"] for o in operations if "x-writ-reader" in o]

    with Node() as n, tempfile.TemporaryDirectory() as directory:
        hidden = {**orders(), "name": "ads.clicks", "team": "ads"}
        partly_hidden = {**BILLING, "topics": ["ads.clicks"], "principals": ["biller"],
                         "reads": [*BILLING["reads"], {"topic": "ads.clicks"}]}
        set_up(n, "sam ada", *TEAMS, *READERS[:3], READERS[4], hidden, partly_hidden, {**orders(mode="quarantine"), "name": "shop.kept"},
               {"kind": "Policy", "name": "open", "prefix": "shop.", "discoverable": True})
        assert (exported_readers("sam"), exported_readers("ada")) == (["billing", "picking"], [])

        assert writ_as(n, user("sam"), "export", "--team", "shpo").returncode != 0
        for form in (), ("-o", "json"):
            done = writ_as(n, user("sam"), "export", "--team", "shop", *form)
            assert done.returncode == 0 and "ads.clicks" not in done.stdout, done
            baseline = os.path.join(directory, "baseline.json" if form else "baseline.yaml")
            with open(baseline, "w") as out:
                out.write(done.stdout)
            for document, code in (orders(RENAMED), 1), (orders(description="More"), 0):
                done = subprocess.run([BINARY, "check", "-f", "-", "--against", baseline], input=json.dumps(document),
                                      capture_output=True, text=True, check=False, timeout=120)
                assert done.returncode == code and ("pay@example.com" in done.stdout + done.stderr) == bool(code), done


def test_deletion_through_kafka() -> None:
    with Node("--governance", "optional") as n:
        admin = KafkaAdminClient(bootstrap_servers=n.kafka)
        admin.create_topics([NewTopic("plain", 1, 1)])
        apply(n, None, TEAMS[1], service("billing", "payments", topic="plain"))
        try:
            admin.delete_topics(["plain"])
            raise AssertionError("the topic was deleted")
        except PolicyViolationError:
            assert n.http("GET", "/v1/topics/plain")[0] == 200
        finally:
            admin.close()


if __name__ == "__main__":
    main(sys.modules[__name__])
