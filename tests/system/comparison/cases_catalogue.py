"""Documents, plans and the schema registry."""
import contextlib
import http.client
import json
import re
import subprocess
import urllib.parse
from typing import Any

from comparison.results import parse_output
from comparison.shop import (
    BREAKS,
    JSON,
    KEY,
    LOSES,
    ORDER,
    PRODUCER,
    PROTOBUF,
    TEAM,
    commit,
    open_shop,
    operate,
    order,
    produce,
    row,
    topic,
)
from comparison.side import Side

ROWS = {"format": "avro", "schema": row(), "framing": "confluent", "compatibility": "BACKWARD", "accept": "compatible"}
EVERY_SETTING = topic(
    "full", JSON | {"formats": "assert", "examples": [{"id": "o-1"}], "tombstones": "allow", "compatibility": "FULL_TRANSITIVE"},
    event="change", type="com.example.Order", key={"format": "string", "required": True}, headers={"required": ["origin"]},
    signing={"required": True, "window": "5m", "headers": ["origin"]}, retention={"time": "30d", "bytes": "1GiB", "cleanup": "compact,delete"},
    compaction={"min_lag": "1h", "max_lag": "2d", "delete_retention": "3d", "dirty_percent": 40}, timestamp={"past": "1d"},
    partitions=2, limits={"record": "64KiB"}, mode="shadow", index=["key"], tags={"domain": "sales"})


def documents(s: Side) -> None:
    open_shop(s)
    s.apply({"kind": "Policy", "name": "no-grace", "prefix": "extra", "deletion": {"grace": "0s"}})
    s.apply(topic("rows", ROWS), topic("parcels", PROTOBUF), EVERY_SETTING)
    for kind, plural, body in (
            ("team", "teams", {"description": "People.", "members": ["hanna"]}),
            ("producer", "producers", {"team": "shop", "topics": ["shop.orders"], "keys": [{"id": "k1", "public_key": KEY["x"]}]}),
            ("policy", "policies", {"prefix": "hr.", "required": ["/description"], "formats": ["avro"], "retention": {"max": "30d"}}),
            ("grant", "grants", {"principals": ["hanna"], "operations": ["read"], "topics": ["shop.*"], "hosts": ["127.0.0.0/8"]}),
            ("quota", "quotas", {"principal": "hanna", "produce": "1MiB", "fetch": "2MiB"}),
            ("topic", "topics", {"team": "shop", "value": {"format": "bytes"}})):
        path = f"/v1/{plural}/extra"
        s.http(f"PUT {path}", body)
        s.http(f"PUT {path}", body)
        s.http(f"PUT {path}", body | {"colour": "red"}, fails=True)
        s.await_leaders()
        s.get(path, f"/v1/{plural}", f"/v1/{plural}?limit=1", f"/v1/{plural}?prefix=ex")
        s.show(f"get {plural}", f"get {kind} extra", f"describe {kind} extra")
        s.query("export")
        s.http(f"DELETE {path}")
        s.get(path, fails=True)
        s.http(f"DELETE {path}", fails=True)
        s.query(f"get {kind} extra", f"describe {kind} extra", f"delete {kind} extra", fails=True)
        s.http(f"PUT {path}", {name: value for name, value in body.items() if name != "keys"})  # a key's ID is used only once
        s.await_leaders()
        s.run(f"delete {kind} extra --reason unused")
    s.show("topic list", "get topics --team shop --mode shadow", "describe topic shop.full", "describe topic shop.parcels")
    s.get(*(f"/v1/topics/shop.{name}/fields" for name in ("full", "rows", "parcels")))
    s.query("get team shop -o yaml")
    s.get("/v1/nothing", "/v1/topics?limit=many", fails=True)
    s.http("PATCH /v1/topics", fails=True)
    s.http("POST /v1/apply", "{", fails=True)
    s.query("get", "nothing", "get topics --nothing", "apply -f absent.yaml", fails=True)


def plans(s: Side) -> None:
    produce(s, "shop.orders", 1, 2, 3)
    commit(s, "billing", "shop.orders", 1)
    s.write("before.yaml", s.query("export"))
    s.show("diff -f before.yaml", "check -f before.yaml")
    s.run("apply -f before.yaml")
    stricter = topic("orders", JSON | {"schema": ORDER | {"required": ["id", "email"]}}, partitions=2, signing={"required": True})
    for name, flags, changed in (
            ("stricter", BREAKS, [stricter]), ("evolved", "", [topic("rows", ROWS | {"schema": row("note")})]),
            ("shorter", LOSES, [topic("orders", retention={"time": "1h"}, mode="quarantine", retry=["1m"])]),
            ("closed", "", [PRODUCER | {"topics": ["shop.rows"]}, TEAM | {"members": []}])):
        s.write(name, changed)
        s.show(f"plan -f {name} {flags}", f"check -f {name} --against before.yaml {flags}")
        s.show(f"diff -f {name} {flags}", fails=True)
        s.http("POST /v1/plan", {"documents": changed, "accept": flags.split()[1:]}, is_query=True)
    s.show(f"plan -f stricter --sample 10 {BREAKS}", f"plan -f evolved --prune --scope shop. {LOSES}")
    s.http(f"POST {operate(s, '/v1/topics/shop.orders/samples', {'document': stricter, 'records': 10})}/cancel")
    for name, wrong in (("incompatible", topic("rows", ROWS | {"schema": row() | {"fields": [{"name": "id", "type": "string"}]}})),
                        ("misspelt", topic("new", retenton={})), ("ownerless", topic("new", team="nobody")),
                        ("fewer", EVERY_SETTING | {"partitions": 1})):
        s.write(name, wrong)
        s.show(f"plan -f {name}", f"diff -f {name}", f"check -f {name} --against before.yaml", fails=True)
        s.http("POST /v1/apply", {"documents": [wrong]}, fails=True)
    s.run("apply -f evolved --readable --reason 'a note'")
    s.run("apply -f - -o json", "kind: Team\nname: hr\n")
    version = s.http("POST /v1/apply", {"documents": [TEAM | {"description": "Sells."}]})["version"]
    s.note("the version in the header, less that in the body", int(s.reply.headers["Catalogue-Version"]) - version)
    for age in 0, 1:
        s.run(f"plan -f closed --if-version {version - age}", label=f"writ plan --if-version LATEST-{age}", fails=age > 0)
    s.get("/v1/topics/shop.rows/history", "/v1/topics/shop.orders/rights", "/v1/catalogue")
    for payload in order(1), order(-1):
        s.http("POST /v1/schemas/validate", JSON | {"payload": payload})


def exports(s: Side) -> None:
    s.query("export -o json")
    s.write("api.yaml", s.query("export --asyncapi --no-observed"))
    s.show("plan -f api.yaml")
    s.get("/v1/asyncapi.json", "/v1/asyncapi.yaml?topic=shop.rows")
    s.run("generate python contracts")
    s.note("generated files", {str(path.relative_to(s.directory)): True for path in s.directory.glob("contracts/**/*")})


def drafts(s: Side) -> None:
    s.write("sample.json", order(1))
    s.query("new topic shop.new --team shop --from sample.json", "new topic shop.new --from sample.json --offline")
    s.query("new schema", shape=lambda schema: dict.fromkeys(schema))
    s.query(*(f"client-config {form} --topic shop.orders" for form in ("java", "spring", "librdkafka", "kcat", "json")))
    s.get("/v1/connection")


def proposals(s: Side) -> None:
    def propose(*fields: str) -> int:
        s.http("POST /subjects/shop.rows-value/versions", {"schema": json.dumps(row("note", *fields))}, fails=True)
        return int(s.get("/v1/proposals")["items"][-1]["id"])
    first = propose("a")
    s.show("proposal list", f"proposal show {first}")
    s.query(f"proposal show {first} --schema")
    s.get(f"/v1/proposals/{first}")
    s.run(f"proposal accept {first}")
    s.run(f"proposal refuse {propose('a', 'b')}")
    s.http(f"POST /v1/proposals/{propose('a', 'c')}/accept", {})
    s.http(f"POST /v1/proposals/{propose('a', 'c', 'd')}/refuse")


def registry(s: Side) -> None:
    subject, first = "/subjects/loose-value", {"schema": json.dumps(row())}
    second = {"schema": json.dumps(row("text")), "metadata": {"properties": {"major": "2"}}}
    s.http(f"POST {subject}/versions", first)
    number = s.http(f"POST {subject}/versions", second)["id"]
    s.http("POST /subjects/json/versions", {"schemaType": "JSON", "schema": json.dumps(ORDER)})
    s.http("POST /subjects/proto/versions?normalize=true", {"schemaType": "PROTOBUF", "schema": PROTOBUF["schema"]})
    s.http("POST /subjects/list/versions", {"schema": '{"type": "array", "items": "Row"}',
                                            "references": [{"name": "Row", "subject": "loose-value", "version": 1}]})
    for schema in '"string"', "{":
        s.http(f"POST {subject}/versions", {"schema": schema}, fails=True)
    s.http(f"POST {subject}", first)
    guid = s.get(f"{subject}/versions/latest")["guid"]
    s.get("/", "/v1/metadata/id", "/v1/metadata/version", "/schemas/types", "/contexts", "/schemas", "/subjects",
          *(f"/schemas/ids/{number}{end}" for end in ("", "/schema", "/subjects", "/versions")),
          f"/schemas/guids/{guid}", f"/schemas/guids/{guid}/ids", f"{subject}/metadata?key=major&value=2",
          *(f"{subject}/versions{end}" for end in ("", "/1", "/1/schema", "/1/referencedby")),
          "/subjects/proto/versions/1?format=serialized", "/associations/resources/-/shop.rows", "/associations/subjects/shop.rows-value")
    s.get("/subjects/absent/versions", f"{subject}/versions/9", "/schemas/ids/999", fails=True)
    for end in "", "/1":
        for body in second, {"schema": '"string"'}:
            s.http(f"POST /compatibility{subject}/versions{end}?verbose=true", body)
    s.http(f"POST {subject}/versions/2/tags", {"tagsToAdd": [{"schemaEntity": {"entityPath": "Row.id", "entityType": "sr_field"}, "tags": ["PII"]}]})
    for end in "", "/loose-value":
        for path, body in (f"/config{end}", {"compatibility": "FULL"}), (f"/mode{end}", {"mode": "READONLY"}):
            s.http(f"PUT {path}", body)
            s.get(path)
            s.http(f"DELETE {path}")
    s.http(f"DELETE {subject}/versions/1", fails=True)
    for path in f"{subject}/versions/3", "/subjects/list", "/subjects/list?permanent=true":
        s.http(f"DELETE {path}")
    s.http("PUT /schemas/reserved-ids", {"maxId": 500})


def adoption(s: Side) -> None:
    s.apply({"kind": "Policy", "name": "loose", "prefix": "loose", "governance": "optional"})
    s.kafka("CreateTopics", {"topics": [{"name": "loose", "num_partitions": 1, "replication_factor": 1}]})
    s.show("adopt loose --team shop")
    s.get("/v1/adoptions?topic=loose&team=shop")


def deletion(s: Side) -> None:
    s.run("topic cut shop.orders --before 1", fails=True)
    s.run(f"topic cut shop.orders --partition 0 --before 1 {LOSES}")
    for action in "cut-plan", "cut":
        s.http(f"POST /v1/topics/shop.orders/{action}?starts=2&accept=loses-records")
    s.get("/v1/topics/shop.orders/offsets")
    s.run("delete topic shop.orders", fails=True)
    s.apply({"kind": "Policy", "name": "grace", "prefix": "shop.", "deletion": {"grace": "1d"}})
    s.http("POST /v1/topics/shop.orders/delete-plan?accept=loses-records", is_query=True,
           until=lambda plan: plan["impact"][0]["records"] == 1)  # the leader reports the cut a little later
    s.run(f"delete topic shop.orders {LOSES}")
    s.show("topic list --deleted")
    s.get("/v1/deleted-topics")
    s.run("topic undelete shop.orders")
    s.await_leaders()
    s.http("DELETE /v1/topics/shop.orders?accept=loses-records")
    s.http("POST /v1/topics/shop.orders/undelete")
    s.run("topic compact --all")
    s.http("POST /v1/topics/shop.full/compact")


def operations_of(document: dict[str, Any]) -> dict[str, Any]:
    """Descriptions are help texts, and a route may gain parameters and statuses."""
    return {f"{method} {path}": {"id": route["operationId"], "statuses": dict.fromkeys(route["responses"]),
                                 "parameters": {p.get("name") or p["$ref"]: p.get("required") for p in route.get("parameters", [])}}
            for path, methods in document["paths"].items() for method, route in methods.items()}


def program(s: Side) -> None:
    s.query("version")
    s.query("completion bash", shape=lambda script: dict.fromkeys(re.findall(r"--[a-z-]+|^complete .*", script, re.MULTILINE)))
    s.get("/openapi.json", shape=operations_of)
    s.run("init --hosts 127.0.0.1 --out bundles")
    s.query("check-config bundles/node-1.conf")
    s.write("wrong.conf", {"colour": "red"})
    s.query("check-config wrong.conf", "serve --config wrong.conf", fails=True)


def development(s: Side) -> None:
    """The command is its own node."""
    def send(url: str, value: str) -> dict[str, Any]:
        with contextlib.closing(http.client.HTTPConnection(urllib.parse.urlsplit(url).netloc, timeout=120)) as connection:
            connection.request("POST", "/v1/topics/shop.tried/records", value, {"Content-Type": "application/json"})
            response = connection.getresponse()
            return {"status": response.status, "code": json.load(response).get("code")}

    def reset(dev: dict[str, str]) -> tuple[dict[str, Any], bool]:
        with contextlib.closing(http.client.HTTPConnection(urllib.parse.urlsplit(dev["admin"]).netloc, timeout=120)) as connection:
            connection.request("POST", "/v1/development/reset", headers={"Authorization": f"Bearer {dev['token']}"})
            response = connection.getresponse()
            return {"status": response.status, **parse_output(response.read())}, response.status >= 400

    s.write("tried.json", topic("tried"))
    line = "dev -f tried.json --data tried --port 0 -o json"
    with subprocess.Popen([s.program, *line.split()], env=s.environment(), cwd=s.directory, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL) as dev:
        try:
            assert dev.stdout
            printed = parse_output(dev.stdout.readline())
            s.alias(printed["json"]["token"], "token of writ dev")
            for name in "bootstrap", "admin", "events":
                s.alias(printed["json"][name], f"{name} of writ dev")
            s.step(f"writ {line}", lambda: (printed, None))
            s.note("records sent to writ dev", [send(printed["json"]["events"], order(total)) for total in (1, -1)])
            s.step("POST /v1/development/reset", lambda: reset(printed["json"]))
        finally:
            dev.terminate()
        s.note("the end of writ dev", {"output": dev.stdout.read().decode(), "exit": dev.wait()})


PARTS = (documents, plans, exports, drafts, proposals, registry, adoption, deletion, program, development)
