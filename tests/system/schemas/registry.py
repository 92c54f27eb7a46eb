"""The schema registry on three nodes: asked anywhere, decided once, while one of them is killed."""
import concurrent.futures
import json
import os
import subprocess
import sys
import urllib.error
import urllib.request
from typing import Any

import node

ID, NOTE = {"name": "id", "type": "string"}, {"name": "note", "type": "string", "default": ""}


def order(*fields: dict[str, Any]) -> dict[str, str]:
    return {"schema": json.dumps({"type": "record", "name": "Order", "fields": list(fields)})}


def ask(url: str, method: str, path: str, body: Any = None) -> tuple[int, Any]:
    request = urllib.request.Request(url + path, method=method, data=json.dumps(body).encode() if body else None,
                                     headers={"Content-Type": "application/vnd.schemaregistry.v1+json"})
    try:
        with urllib.request.urlopen(request, timeout=60) as answer:
            return answer.status, json.load(answer)
    except urllib.error.HTTPError as e:
        return e.code, json.load(e)


def test_any_node() -> None:
    """What one node registered, all know when it answers; who registers at the same time gets one version each."""
    with node.Node("--nodes", "3", "--governance", "on") as n:
        urls = n.status["admin"]
        for i in range(30):
            status, told = ask(urls[i % 3], "POST", f"/subjects/s{i}/versions", order(ID, {**NOTE, "name": f"n{i}"}))
            assert status == 200, told
            for url in urls:
                assert ask(url, "GET", f"/schemas/ids/{told['id']}")[0] == 200, (i, url)
        fields = [{**NOTE, "name": f"f{i}"} for i in range(12)]
        with concurrent.futures.ThreadPoolExecutor(12) as pool:
            told = list(pool.map(lambda i: ask(urls[i % 3], "POST", "/subjects/many/versions", order(ID, fields[i])),
                                 range(12)))
        assert all(status == 200 for status, _ in told), told
        assert sorted(t["version"] for _, t in told) == list(range(1, 13)), told
        large = {"schema": json.dumps({"type": "enum", "name": "E", "symbols": [f"S{i}" for i in range(20000)]})}
        assert ask(urls[0], "POST", "/subjects/large/versions", large)[0] == 200
        larger = {"schema": json.dumps({"type": "string", "doc": "x" * (2 << 20)})}
        try:
            assert ask(urls[0], "POST", "/subjects/larger/versions", larger)[0] == 413
        except (ConnectionError, urllib.error.URLError):
            pass  # answered and closed before the client had sent it all
        alive = [m["admin"] for m in n.status["nodes"] if m["id"] != n.status["controller"]]
        n.call("kill", str(n.status["controller"]))
        node.wait(lambda: ask(alive[0], "POST", "/subjects/after/versions", order(ID))[0] == 200)
        assert ask(alive[1], "GET", "/subjects/after/versions/latest")[0] == 200


def test_a_first_contract_without_a_schema() -> None:
    """The schema of the second contract is in the registry at once."""
    values = {"raw": {"format": "bytes"}, "orders": {"format": "avro", **order(ID)}}
    with node.Node("--governance", "on") as n:
        for document in {"kind": "Team", "name": "shop"}, *({"kind": "Topic", "name": k, "team": "shop", "value": v} for k, v in values.items()):
            assert n.http("POST", "/v1/apply", {"documents": [document]})[0] == 200
        assert n.http("GET", "/subjects")[1] == ["orders-value"]


def test_proposal() -> None:
    """An application wants a schema that the contract does not have; its team accepts it."""
    with node.Node("--nodes", "1", "--governance", "on") as n:
        contract = {"kind": "Topic", "name": "o", "team": "t", "value": {"format": "avro", "framing": "confluent", "schema": json.loads(
            order(ID)["schema"])}}
        assert n.http("POST", "/v1/apply", {"documents": [{"kind": "Team", "name": "t"}, contract]})[0] == 200
        url = n.me["admin"]
        status, told = ask(url, "POST", "/subjects/o-value/versions", order(ID, NOTE))
        assert status == 422 and told["error_code"] == 42205 and "proposal 1" in told["message"], told

        def writ(*words: str) -> str:
            return subprocess.run([node.BINARY, "proposal", *words], check=True, stdout=subprocess.PIPE, text=True,
                                  env={**os.environ, "WRIT_SERVER": url, "WRIT_TOKEN": n.status["token"]}).stdout
        assert "avro" in writ("list")
        assert "note" in writ("show", "1")
        accepted = writ("accept", "1")
        assert "1 updated" in accepted and "writ get topic o -o yaml" in accepted, accepted
        assert "No proposals" in writ("list")
        assert ask(url, "POST", "/subjects/o-value/versions", order(ID, NOTE))[1]["version"] == 2


def test_protobuf_as_serializers_send_it() -> None:
    """As the base64 of descriptors, and without the files that they take every registry to know."""
    dep = 'syntax = "proto3"; package m; message Dep { string s = 1; }'
    own = ('syntax = "proto3"; package m; import "dep.proto"; import "google/type/money.proto"; import "confluent/meta.proto";\n'
           'message Ev { Dep d = 1; google.type.Money total = 2 [(confluent.field_meta).tags = "PII"]; %s}')
    with node.Node() as n:
        url = n.me["admin"]

        def packed(subject: str, text: str, references: list[Any]) -> dict[str, Any]:
            told = ask(url, "POST", f"/subjects/{subject}/versions", {"schemaType": "PROTOBUF", "schema": text, "references": references})
            assert told[0] == 200, told
            schema = ask(url, "GET", f"/subjects/{subject}/versions/1?format=serialized")[1]["schema"]
            assert ";" not in schema
            return {"schemaType": "PROTOBUF", "schema": schema, "references": references}
        assert ask(url, "POST", "/subjects/dep.proto/versions", packed("text", dep, []))[0] == 200
        references = [{"name": "dep.proto", "subject": "dep.proto", "version": 1}]
        contract = {"kind": "Topic", "name": "o", "team": "t",
                    "value": {"format": "protobuf", "schema": own % "" + "\n//// file dep.proto\n" + dep}}
        assert n.http("POST", "/v1/apply", {"documents": [{"kind": "Team", "name": "t"}, contract]})[0] == 200
        assert n.http("POST", "/v1/topics/o/explain", {"value": {"total": {"units": "x"}}})[0] != 200
        assert ask(url, "POST", "/subjects/o-value/versions", packed("first", own % "", references))[1]["version"] == 1
        wider = packed("second", own % "int32 n = 3;", references)
        assert ask(url, "POST", "/subjects/o-value/versions", wider)[0] == 422
        assert "int32 n = 3;" in n.http("GET", "/v1/proposals/1")[1]["schema"]
        plan = n.http("POST", "/v1/proposals/1/accept", {"dry_run": True})[1]
        assert plan["changes"][0]["fields"][0]["difference"] == ["+ int32 n = 3;"], plan
        assert n.http("POST", "/v1/proposals/1/accept")[0] == 200
        assert ask(url, "POST", "/subjects/o-value/versions", wider)[1]["version"] == 2
        latest = ask(url, "GET", "/subjects/o-value/versions/2")[1]
        assert [r["name"] for r in latest["references"]] == ["dep.proto"] and "PII" in latest["schema"], latest


def test_move() -> None:
    """A contract whose schema imports files moves to another cluster: its schema comes with its number, whatever the
    order of numbers is, and the contract there takes it over."""
    schema = ('syntax = "proto3"; import "common/unit.proto"; message Order { Unit unit = 1; }\n'
              '//// file common/unit.proto\nsyntax = "proto3"; enum Unit { NONE = 0; EUR = 1; }')
    contract = {"documents": [{"kind": "Team", "name": "t"}, {
        "kind": "Topic", "name": "o", "team": "t", "value": {"format": "protobuf", "schema": schema}}]}
    with node.Node() as old, node.Node() as new:
        assert ask(old.me["admin"], "POST", "/subjects/first/versions", order(ID))[0] == 200
        assert old.http("POST", "/v1/apply", contract)[0] == 200
        for _ in range(2):
            subprocess.run([node.BINARY, "registry", "import", old.me["admin"], "--data", new.data], check=True,
                           stdout=subprocess.PIPE, timeout=60)
        assert new.http("POST", "/v1/apply", contract)[0] == 200
        there, here = (ask(n.me["admin"], "GET", "/subjects/o-value/versions/latest")[1] for n in (old, new))
        assert there == here and here["id"] == 2, (there, here)
        assert here["references"] == [{"name": "common/unit.proto", "subject": "o-value/common/unit.proto", "version": 1}]


def test_move_with_what_is_deleted() -> None:
    """Stored records name schemas that were deleted since. Levels of all and of a context come too, and a
    subject that cannot come keeps no other away."""
    with node.Node() as old, node.Node() as new:
        there, here = old.me["admin"], new.me["admin"]

        def move() -> int:
            return subprocess.run([node.BINARY, "registry", "import", there, "--data", new.data], check=False,
                                  stdout=subprocess.PIPE, timeout=60).returncode
        for subject, name in ("s", "a"), ("s", "b"), ("s", "c"), ("gone", "d"), (":.dev:s", "e"):
            assert ask(there, "POST", f"/subjects/{subject}/versions", order(ID, {**NOTE, "name": name}))[0] == 200
        for call in (("DELETE", "/subjects/s/versions/2"), ("DELETE", "/subjects/gone"), ("PUT", "/mode/s", {"mode": "READONLY"}),
                     ("PUT", "/config", {"compatibility": "FORWARD"}), ("PUT", "/config/:.dev:", {"compatibility": "FULL"})):
            assert old.http(*call)[0] == 200, call
        for _ in range(2):
            assert move() == 0
            for path in ("/schemas/ids/2", "/schemas/ids/4", "/subjects", "/subjects?deleted=true", "/subjects/s/versions",
                         "/config", "/config/:.dev:", "/mode/s"):
                assert ask(here, "GET", path) == ask(there, "GET", path) and ask(here, "GET", path)[0] == 200, path
        assert new.http("DELETE", "/subjects/s")[1]["error_code"] == 42205
        for url, subject in (here, "own"), (there, "clash"), (there, "later"):
            assert ask(url, "POST", f"/subjects/{subject}/versions", order(ID, {**NOTE, "name": subject}))[0] == 200
        assert old.http("DELETE", "/subjects/:.dev:s")[0] == old.http("DELETE", "/config")[0] == 200
        assert move() == 1
        assert ask(here, "GET", "/subjects/:.dev:s/versions")[1] == [1]
        assert ask(here, "GET", "/config")[1]["compatibilityLevel"] == "FORWARD"
        assert ask(here, "GET", "/subjects/later/versions/1") == ask(there, "GET", "/subjects/later/versions/1")
        assert new.http("PUT", "/config/later", {"compatibility": "NONE"})[0] == 200
        assert new.http("PUT", "/config/:.dev:", {"compatibility": "NONE"})[0] == 200
        said = subprocess.run([node.BINARY, "registry", "import", there, "--data", new.data], check=False,
                              capture_output=True, text=True, timeout=60).stderr
        assert [line for line in said.splitlines() if line.startswith("warning: ")] == [
            "warning: :.dev:s: version 1 is deleted at the source, but not here",
            "warning: all subjects: the compatibility FORWARD stays here, but is not set at the source",
            "warning: :.dev:: the compatibility NONE is replaced by the source's FULL",
            "warning: later: the compatibility NONE stays here, but is not set at the source"], said


if __name__ == "__main__":
    node.main(sys.modules[__name__])
