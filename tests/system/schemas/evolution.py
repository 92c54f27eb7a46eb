"""Schemas of serializers against contracts and subjects: which get an id, and what a change does to running producers."""
import json
import os
import struct
import subprocess
import sys
from typing import Any, Self

import node

BASE = [{"kind": "Team", "name": "t"}, {"kind": "Producer", "name": "p", "team": "t", "topics": ["*"], "principals": ["anonymous"]}]
ID, NOTE = {"name": "id", "type": "string"}, {"name": "note", "type": "string", "default": ""}
USER = 'syntax = "proto3"; import "confluent/meta.proto"; message User { %s }'
TAGGED = USER % 'string email = 1 [(confluent.field_meta).tags = "%s"];'
FLINK = "org.apache.flink.avro.generated.record"


def record(*fields: dict[str, Any], name: str = "shop.Order") -> dict[str, Any]:
    return {"type": "record", "name": name, "fields": list(fields)}
BREAKS = ("breaks-schema",)


def contract(schema: Any, name: str = "o", **value: Any) -> dict[str, Any]:
    kind = "protobuf" if isinstance(schema, str) and ";" in schema else "avro"
    return {"kind": "Topic", "name": name, "team": "t", "timestamp": {"source": "append"},
            "value": {"format": kind, "schema": schema, "framing": "confluent", **value}}


class Cluster(node.Node):
    def __enter__(self) -> Self:
        super().__enter__()
        self.apply(*BASE)
        return self

    def apply(self, *documents: dict[str, Any], path: str = "/v1/apply", accept: tuple[str, ...] = ()) -> str:
        """The impacts, one a line."""
        status, told, _ = self.http("POST", path, {"documents": list(documents), "accept": list(accept)})
        assert status == 200, told
        return "\n".join(f"{i['code']}: {i['detail']}" for i in told["impact"])

    def plan(self, *documents: dict[str, Any]) -> str:
        return self.apply(*documents, path="/v1/plan")

    def post(self, path: str, schema: Any, **more: Any) -> dict[str, Any]:
        protobuf = isinstance(schema, str) and ";" in schema
        body = {"schemaType": "PROTOBUF", "schema": schema} if protobuf else {"schema": json.dumps(schema)}
        return self.http("POST", path, {**body, **more})[1]

    def register(self, subject: str, schema: Any, **more: Any) -> dict[str, Any]:
        return self.post(f"/subjects/{subject}/versions", schema, **more)

    def latest(self, subject: str = "o-value") -> dict[str, Any]:
        return self.http("GET", f"/subjects/{subject}/versions/latest")[1]

    def sends(self, schema_id: int, payload: bytes, topic: str = "o") -> bool:
        path = os.path.join(self.base, "value")
        with open(path, "wb") as f:
            f.write(struct.pack(">bi", 0, schema_id) + payload)
        return self.kcat("-P", "-t", topic, "-X", "acks=all", path, check=False).returncode == 0


def test_an_early_version_of_a_wide_schema_is_found_in_another_spelling() -> None:
    def table(columns: int, text: Any = "string") -> dict[str, Any]:
        return record(*({"name": f"column_{i}", "type": text, "default": "", "doc": "d" * 200} for i in range(columns)))

    java = {"type": "string", "avro.java.string": "String"}
    with Cluster("--governance", "on") as n:
        n.apply(contract(table(1000)))
        first = n.latest()["id"]
        for columns in range(1001, 1007):
            n.apply(contract(table(columns)))
        assert n.post("/subjects/o-value", table(1000, java)).get("id") == first
        assert n.register("o-value", table(1000, java)).get("id") == first
        assert n.post("/subjects/o-value", table(999, java))["message"] == "Schema not found"
        for count in range(101):
            n.register("many", record(*({**NOTE, "name": f"n{i}"} for i in range(count))))
        missed = n.post("/subjects/many", record(ID))
        assert missed["error_code"] == 40403 and "among the latest versions" in missed["message"], missed


def test_serializers_get_the_contracts_id() -> None:
    java = {"type": "record", "name": "Order", "namespace": "shop",
            "fields": [{"name": "id", "type": {"type": "string", "avro.java.string": "String"}}]}
    own = record({**ID, "doc": "The number"})
    with Cluster("--governance", "on") as n:
        n.apply(contract(own), contract(USER % "string a = 1; int32 b = 2;", "u"), contract('"bytes"', "b"))
        first = n.latest()["id"]
        for schema in java, record(ID, name=FLINK), record({**ID, "default": "x"}):
            assert n.register("o-value", schema).get("id") == n.post("/subjects/o-value", schema).get("id") == first, schema
        assert n.register("o-value", record(ID, name="shop.Refund"))["error_code"] == 42205
        assert n.register("u-value", USER % "int32 b = 2; string a = 1;").get("id") == n.latest("u-value")["id"]
        assert n.sends(n.latest("b-value")["id"], b"raw", "b")
        # A policy that applies schemas does so for a new default, but not for omitted documentation.
        n.apply({"kind": "Policy", "name": "root", "proposals": "compatible"})
        assert n.register("o-value", java)["id"] == first
        assert n.register("o-value", record({**ID, "default": "x"}))["version"] == 2
        assert n.sends(first, b"\x02a")
        # In a plain subject only the spelling may differ. A first contract takes over the id.
        plain = n.register("p-value", java)["id"]
        assert n.register("p-value", record(ID))["id"] == n.post("/subjects/p-value", record(ID))["id"] == plain
        n.apply(contract(record(ID), "p"))
        assert n.latest("p-value")["id"] == plain
        assert [n.register("q", schema)["version"] for schema in (java, own)] == [1, 2]


def test_writers_that_resolve() -> None:
    count = {"name": "n", "type": "long"}
    table = record({"name": "n", "type": "int"}, ID, name=FLINK)
    with Cluster("--governance", "on") as n:
        n.apply(contract(record(ID, count, NOTE), accept="compatible"))
        for _ in range(2):
            assert "value.accept: resolvable would accept it" in n.register("o-value", table)["message"]
        n.apply(contract(record(ID, count, NOTE), accept="resolvable"))
        own, writer = n.latest(), n.register("o-value", table)["id"]
        assert n.latest() == own and writer != own["id"]
        assert n.register("o-value", table)["id"] == n.post("/subjects/o-value", table)["id"] == writer
        assert json.loads(n.http("GET", f"/schemas/ids/{writer}")[1]["schema"]) == table
        assert n.sends(writer, b"\x02\x02a") and not n.sends(writer, b"\x02")
        assert n.register("o-value", record(ID, count, {"name": "more", "type": "int"}, name=FLINK))["error_code"] == 42205
        assert n.register("o-value%2Fwriters", record(ID))["error_code"] == 42205
        assert "producers.rejected: value.accept" in n.plan(contract(record(ID, count, NOTE), accept="compatible"))
        assert f"the schema {writer} " in n.apply(contract(record(ID, NOTE), accept="resolvable"), accept=BREAKS)
        assert not n.sends(writer, b"\x02\x02a")
        assert n.http("DELETE", "/subjects/o-value%2Fwriters")[1] == [1]


def test_options_reach_the_registry() -> None:
    texts = [USER % "string email = 1;", TAGGED % "PII", TAGGED % "SECRET"]
    with Cluster("--governance", "on") as n:
        seen = []
        for text in texts:
            assert "schema.producers" not in n.apply(contract(text))
            seen.append(n.latest())
            assert seen[-1]["schema"] == text
        assert len({v["id"] for v in seen}) == len({v["guid"] for v in seen}) == 3, seen
        assert all(n.sends(v["id"], b"\x00\x0a\x01a") for v in seen)
        n.apply(contract("// A user\n" + texts[2]))
        assert n.latest() == seen[2]
        for text, version in zip(texts, seen):
            assert n.post("/subjects/plain/versions?normalize=true", text)["id"] == version["id"]
            packed = n.http("GET", f"/schemas/ids/{version['id']}?format=serialized")[1]["schema"]
            again = n.http("POST", "/subjects/plain/versions", {"schemaType": "PROTOBUF", "schema": packed})[1]
            assert again["version"] == version["version"]
        assert "OTHER" in n.post("/subjects/plain/versions?normalize=true", TAGGED % "OTHER")["schema"]
        assert "schema.producers" in n.apply(contract(USER % "string email = 1; int32 n = 2;", accept="latest"), accept=BREAKS)
        assert not n.sends(seen[0]["id"], b"\x00\x0a\x01a")


def test_versions_far_back_are_retired() -> None:
    with Cluster("--governance", "on") as n:
        ids = []
        for fields in [ID], [ID, NOTE], [ID, NOTE, {**NOTE, "name": "more"}]:
            assert "schema.producers" not in n.apply(contract(record(*fields), accept="compatible"))
            ids.append(n.latest()["id"])
        assert n.sends(ids[0], b"\x02a")
        required = contract(record(ID, {"name": "note", "type": "string"}), accept="compatible")
        assert n.http("POST", "/v1/apply", {"documents": [required]})[1]["errors"][0]["code"] == "breaks-schema"
        told = n.apply(required, accept=BREAKS)
        assert "still send version 1 of the subject o-value will be rejected" in told, told
        assert not n.sends(ids[0], b"\x02a") and n.sends(ids[1], b"\x02a\x02b")
        for schema in record(ID), record(ID, NOTE):
            n.register("late-value", schema)
        assert "version 1 of the subject late-value" in n.plan(contract(record(ID, NOTE), "late", accept="latest"))
        assert "schema.producers" not in n.plan(contract(record(ID, NOTE), "late", accept="compatible"))


def test_the_work_limit_retires_no_version_without_a_guard() -> None:
    def wide(added: int) -> dict[str, Any]:
        notes = [{**NOTE, "name": f"note{i}"} for i in range(added)]
        return contract({**record(ID, *notes), "doc": "x" * 750_000}, accept="compatible")

    def violations(document: dict[str, Any]) -> str:
        return json.dumps(n.http("POST", "/v1/plan", {"documents": [document]})[1]["violations"])

    with Cluster("--governance", "on") as n:
        n.apply(wide(0))
        first = n.latest()["id"]
        for added in 1, 2, 3:
            assert "schema.producers" not in n.apply(wide(added))
        told = violations(wide(4))
        assert "breaks-schema" in told and "could not be proved safe for version 1," in told, told
        assert n.http("POST", "/v1/apply", {"documents": [wide(4)]})[0] != 200
        assert n.sends(first, b"\x02a")
        assert n.http("POST", "/v1/apply", {"documents": [wide(4)], "accept": ["breaks-schema"]})[0] == 200
        assert not n.sends(first, b"\x02a")
        # A first contract adopts 16 registered versions.
        versions = [record(ID, *({**NOTE, "name": f"note{i}"} for i in range(added))) for added in range(17)]
        for schema in versions:
            n.register("late-value", schema)
        assert "could not be proved safe for version 1," in violations(contract(versions[-1], "late", accept="compatible"))
        assert violations(contract(versions[-1], "late", accept="latest")) == "[]"


def test_changes_that_stop_producers_are_impacts() -> None:
    base = contract(record(ID), accept="compatible")
    key = {"format": "avro", "schema": record(ID), "framing": "confluent"}
    changes = {
        "value.framing": contract(record(ID), accept="compatible", framing="none"),
        "value.accept": contract(record(ID), accept="latest"),
        "key.required": {**base, "key": {"required": True}},
        "key.format": {**base, "key": {"format": "string"}},
        "key.schema": {**base, "key": key},
        "headers.required": {**base, "headers": {"required": ["trace"]}},
        "signing.required": {**base, "signing": {"required": True}},
        "limits.record": {**base, "limits": {"record": "1KiB"}},
        "timestamp.past": {**base, "timestamp": {"past": "1h"}},
        "retention.cleanup": {**base, "retention": {"cleanup": "compact"}},
    }
    with Cluster("--governance", "on") as n:
        n.apply(base, {**base, "name": "k", "key": key}, {**base, "name": "s", "mode": "shadow"})
        assert "producers.rejected" not in n.plan({**base, "description": "Orders"})
        for field, changed in changes.items():
            status, told, _ = n.http("POST", "/v1/plan", {"documents": [changed], "accept": ["loses-records"]})
            assert any(i["code"] == "producers.rejected" and i["detail"].startswith(field) for i in told["impact"]), (field, status, told)
        assert "producers.rejected: mode" in n.plan({**base, "name": "s"})
        n.apply(contract(record(ID), "d", tombstones="allow"))
        assert "producers.rejected: value.tombstones" in n.plan(contract(record(ID), "d"))
        assert "key.moves" not in n.plan({**base, "name": "k", "key": key, "description": "Orders"})
        for other in {"schema": record({**ID, "doc": "d"})}, {"framing": "header"}:
            assert "key.moves" in n.plan({**base, "name": "k", "key": {**key, **other}})
        # Without a type or framing, a value is the first message.
        order = 'syntax = "proto3"; %s message Order { string id = 1; }'
        for framing, violations in ("none", ["breaks-schema"]), ("confluent", []):
            before, after = (contract(order % top, framing, framing=framing, compatibility="BACKWARD")
                             for top in ("", "message Trace { string id = 1; }"))
            n.apply(before)
            assert [v["code"] for v in n.http("POST", "/v1/plan", {"documents": [after]})[1]["violations"]] == violations


def test_check_knows_older_versions() -> None:
    with Cluster("--governance", "on") as n:
        def writ(*words: str) -> subprocess.CompletedProcess[str]:
            return subprocess.run([node.BINARY, *words], check=False, capture_output=True, text=True, cwd=n.base, timeout=120)

        def save(name: str, text: str) -> None:
            with open(os.path.join(n.base, name), "w", encoding="utf-8") as f:
                f.write(text)
        key = {"format": "avro", "schema": record(ID)}
        n.apply(contract(TAGGED % "A", "u"))
        assert "\n#" not in writ("export", "--data", n.data).stdout
        for fields in [ID], [ID, NOTE]:
            n.apply({**contract(record(*fields), compatibility="BACKWARD_TRANSITIVE"), "key": key}, contract(TAGGED % "A", "u"))
        for form in "yaml", "json":
            save(f"export.{form}", writ("export", "--data", n.data, "-o", form).stdout)
        exported = writ("export", "--data", n.data).stdout
        save("documents.yaml", exported[:exported.index("# Older versions")])
        with open(os.path.join(n.base, "windows.yaml"), "w", encoding="utf-16", newline="\r\n") as f:
            f.write(exported)
        for note, code in ({"name": "note", "type": "string"}, 1), ({**NOTE, "doc": "A remark"}, 0):
            save("new.json", json.dumps([{**contract(record(ID, note), compatibility="BACKWARD_TRANSITIVE"), "key": key},
                                         contract(TAGGED % "B", "u")]))
            plan = writ("plan", "-f", "new.json", "--data", n.data)
            for export in "export.json", "export.yaml", "windows.yaml":
                check = writ("check", "-f", "new.json", "--against", export)
                assert plan.returncode == check.returncode == code and plan.stderr == check.stderr, (plan, check)
                assert [line for line in plan.stdout.splitlines() if line.startswith("impact")] == \
                       [line for line in check.stdout.splitlines() if line.startswith("impact")], (plan, check)
            partial = writ("check", "-f", "new.json", "--against", "documents.yaml")
            assert "older versions are not known" in partial.stdout and "check is incomplete" in partial.stderr, partial
            assert partial.returncode == 0
            for export, wanted in ("documents.yaml", 1), ("export.yaml", code):
                assert writ("check", "-f", "new.json", "--against", export, "--strict").returncode == wanted
        assert "Nothing to change" in writ("apply", "-f", "export.yaml", "--data", n.data).stdout

        # The level is a policy's, and the oldest version has a reference.
        n.register("Part", record(ID, name="shop.Part"))
        n.register("by.policy-value", record({"name": "part", "type": "shop.Part"}),
                   references=[{"name": "shop.Part", "subject": "Part", "version": 1}])
        part = {"name": "part", "type": record(ID, name="shop.Part")}
        n.apply({"kind": "Policy", "name": "all", "prefix": "by.", "compatibility": "BACKWARD_TRANSITIVE"},
                contract(record(part, NOTE), "by.policy"))
        save("export.yaml", writ("export", "--data", n.data).stdout)
        save("new.json", json.dumps([contract(record(part, {"name": "note", "type": "string"}), "by.policy")]))
        check = writ("check", "-f", "new.json", "--against", "export.yaml")
        assert check.returncode == 1 and "breaks-schema" in check.stdout + check.stderr, check


def test_comments_numbers_groups_and_modes() -> None:
    def major(number: int) -> dict[str, Any]:
        return {"metadata": {"properties": {"major": str(number)}}}

    with Cluster("--governance", "on") as n:
        commented = '// An order\n{"type": "record", /* x */ "name": "O", "doc": "http://a", "fields": []}'
        document = contract(commented, compatibility="BACKWARD")
        n.apply({**document, "key": {"format": "avro", "schema": commented}})
        assert json.loads(n.latest()["schema"])["doc"] == json.loads(n.latest("o-key")["schema"])["doc"] == "http://a"
        n.apply(contract(USER % "string from = 1;", "u", compatibility="FULL"))
        assert "schema.numbers: at /User/sender" in n.plan(contract(USER % "string sender = 2;", "u", compatibility="FULL"))

        assert n.http("PUT", "/config", {"compatibilityGroup": "major"})[0] == 200
        assert n.register("g", "int", **major(1))["version"] == 1
        assert n.register("g", "string")["error_code"] == n.register("g", "string", **major(1))["error_code"] == 40901
        assert n.post("/compatibility/subjects/g/versions", "string", **major(2))["is_compatible"]
        assert n.register("g", "string", **major(2))["version"] == 2
        assert n.register("g", "bytes", **major(1))["error_code"] == 40901
        assert n.register("g", "long", **major(1))["version"] == 3
        assert not n.post("/compatibility/subjects/o-value/versions", "string", **major(2))["is_compatible"]

        for scope, mode in (":.dev:s", "READWRITE"), (":.dev:", "READONLY_OVERRIDE"):
            assert n.http("PUT", f"/mode/{scope}", {"mode": mode})[0] == 200
        assert n.register(":.dev:s", "int")["error_code"] == 42205


def test_plain_subjects() -> None:
    def refer(*names: str) -> list[dict[str, Any]]:
        return [{"name": f"s.{name}", "subject": name, "version": 1} for name in names]

    def holds(name: str, *types: str) -> dict[str, Any]:
        return record(*({"name": f"f{i}", "type": t, "doc": "d"} for i, t in enumerate(types)), name=f"s.{name}")
    with Cluster("--governance", "on") as n:
        for name, types, references in ("Price", ["long"], []), ("Line", ["s.Price"], ["Price"]), ("Tax", ["s.Price"], ["Price"]):
            assert "id" in n.register(name, holds(name, *types), references=refer(*references))
        order = n.register("Order", holds("Order", "s.Line", "s.Tax", "s.Price"), references=refer("Line", "Tax"))
        whole = json.loads(n.http("GET", f"/schemas/ids/{order['id']}?format=resolved")[1]["schema"])
        assert whole["fields"][0]["type"]["fields"][0]["type"]["fields"] == holds("Price", "long")["fields"]
        assert n.post("/subjects/Order", whole)["id"] == n.register("Order", whole)["id"] == order["id"]
        assert "id" in n.register(":.dev:Price", holds("Price", "long"))
        assert "id" in n.register(":.dev:Line", holds("Line", "s.Price"), references=[{**refer("Price")[0], "subject": ":.dev:Price"}])
        assert n.register("Price", USER % "")["error_code"] == 40901
        assert n.register("__GLOBAL", "int")["error_code"] == 42208
        for name, level in ("__GLOBAL", "FULL"), (":.__GLOBAL:", "NONE"):
            assert n.http("PUT", f"/config/{name}", {"compatibility": level})[0] == 200
            assert n.http("GET", "/config")[1] == n.http("GET", f"/config/{name}")[1] == {"compatibilityLevel": level}
        assert n.register("Price", USER % "")["version"] == 2
        assert n.http("PUT", "/config/cost", {"alias": "Price"})[0] == 200
        assert n.latest("cost") == n.latest("Price")
        for path, code in ("/exporters", 404), ("/dek-registry/v1/keks", 404), ("/subjects//versions", 400), ("/config/%zz?a", 400):
            told = n.http("GET", path, token=False)[1]
            assert list(told) == ["error_code", "message"] and told["error_code"] == code, told
        assert n.http("GET", "/v1//topics")[1]["code"] == "http.refused"


if __name__ == "__main__":
    node.main(sys.modules[__name__])
