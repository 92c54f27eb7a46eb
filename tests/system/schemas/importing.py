"""writ registry import from a registry as they are in use: it limits rates and pages, and holds invalid schemas."""
import http.server
import json
import os
import subprocess
import sys
import threading
import urllib.parse
from typing import Any, Self

from suites import suite

import node

PAGE = 2
RULES = {"domainRules": [{"name": "mask", "kind": "TRANSFORM", "mode": "WRITEREAD", "type": "ENCRYPT"}]}


def record(name: str, *fields: dict[str, Any], **more: str) -> dict[str, Any]:
    return {"type": "record", "name": name, "fields": list(fields), **more}


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    server: "Source"

    def log_message(self, *_: Any) -> None:
        pass

    def do_GET(self) -> None:
        url = urllib.parse.urlsplit(self.path)
        if self.server.password and self.headers["Authorization"] != self.server.password:
            status, body = 401, b"<html>Unauthorized</html>"
        elif self.server.failures and url.path.endswith("/versions"):
            status, body = self.server.failures.pop(), b"try again"
        else:
            found = self.server.find([urllib.parse.unquote(p) for p in url.path.split("/")[1:]], dict(urllib.parse.parse_qsl(url.query)))
            status, body = (404, b'{"error_code":40401}') if found is None else (200, json.dumps(found).encode())
        self.send_response(status)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)


class Source(http.server.ThreadingHTTPServer):
    """subjects: the versions of each, as (id, schema, further members)."""

    def __init__(self, subjects: dict[str, list[tuple[int, Any, dict[str, Any]]]]) -> None:
        super().__init__(("127.0.0.1", 0), Handler)
        self.subjects, self.config, self.failures, self.password, self.max_id = subjects, {}, [], "", 0

    def __enter__(self) -> Self:
        threading.Thread(target=self.serve_forever, daemon=True).start()
        return self

    def __exit__(self, *_: object) -> None:
        self.shutdown()
        self.server_close()

    def find(self, path: list[str], query: dict[str, str]) -> Any:
        match path:
            case ["subjects"]:
                return list(self.subjects)[int(query.get("offset", 0)):][:PAGE]
            case ["subjects", name, "versions"]:
                return list(range(1 + int(query.get("offset", 0)), len(self.subjects[name]) + 1))
            case ["subjects", name, "versions", version]:
                schema_id, schema, more = self.subjects[name][int(version) - 1]
                return {"subject": name, "version": int(version), "id": schema_id, "schema": json.dumps(schema), **more}
            case ["schemas", "ids", _] if self.max_id and not query["subject"].startswith(":"):
                return {"maxId": self.max_id}
            case ["schemas"]:
                return [{"subject": c["alias"], "aliases": [name]} for name, c in self.config.items() if "alias" in c]
            case ["config", *name]:
                return self.config.get("".join(name))
        return None

    def import_into(self, n: node.Node, *options: str) -> subprocess.CompletedProcess[str]:
        return subprocess.run([node.BINARY, "registry", "import", f"http://127.0.0.1:{self.server_port}", "--data", n.data, *options],
                              check=False, capture_output=True, text=True, timeout=120)


def register(n: node.Node, subject: str, schema: Any) -> dict[str, Any]:
    return n.http("POST", f"/subjects/{subject}/versions", {"schema": json.dumps(schema)})[1]


def test_ids_are_reserved() -> None:
    """Of a version that cannot be imported, and of schemas that the source has deleted; also across a restart."""
    subjects = {"a": [(1, "string", {})], "b": [(2, "Missing", {})], ":.dev:c": [(7, "Missing", {})]}
    with node.Node() as n, Source(subjects) as source:
        assert source.import_into(n).returncode == 1
        assert [register(n, s, "long")["id"] for s in ("x", ":.dev:x")] == [3, 8]
        source.max_id = 40
        subjects["b"] = [(2, "int", {})]
        del subjects[":.dev:c"]
        assert source.import_into(n).returncode == 0
        n.kill()
        n.start()
        assert n.http("PUT", "/schemas/reserved-ids", {"maxId": 5})[0] == 200
        assert n.http("PUT", "/schemas/reserved-ids", {"maxId": 99}, token=False)[0] == 401
        assert n.http("PUT", "/schemas/reserved-ids", {"maxId": 2**31})[0] == 422
        assert register(n, "y", "double")["id"] == 41


def test_invalid_avro() -> None:
    """It is imported, its serializers go on, and its records can be read. Nobody else may register such schemas."""
    number = {"name": "größe", "type": "int"}
    schemas = {"default": record("A", {"name": "note", "type": "string", "default": None}),
               "hyphen": record("B", {"name": "n", "type": "int"}, namespace="db-1.stock"),
               "letters": record("Maß", number),
               "nothing": record("D", {"name": "never", "type": []}),
               "symbols": {"type": "enum", "name": "E", "symbols": ["in-stock", "1st"]}}
    with node.Node("--governance", "off") as n, Source({s: [(i + 1, schemas[s], {})] for i, s in enumerate(schemas)}) as source:
        done = source.import_into(n)
        assert done.returncode == 0, done.stderr
        for i, (subject, schema) in enumerate(schemas.items()):
            assert register(n, subject, schema)["id"] == i + 1
            assert register(n, "other", schema)["error_code"] == 42201
        assert register(n, "letters", record("Maß", number, {"name": "n", "type": "int"}))["error_code"] == 40901
        assert register(n, "letters", record("Maß", number, {"name": "n", "type": "int", "default": 0}))["version"] == 2
        n.produce("t", ["\0\0\0\0\3\16"])
        read = subprocess.run([node.BINARY, "read", "t", "--data", n.data], check=True, capture_output=True, text=True, timeout=60)
        assert '{"größe":7}' in read.stdout, read.stdout


def test_settings_pages_and_failures() -> None:
    metadata = {"properties": {"owner": "shop"}}
    subjects = {f"s{i}": [(i + 1, record(f"R{i}"), {})] for i in range(5)}
    subjects["s0"] = [(1, "int", {"metadata": metadata, "ruleSet": RULES}), (9, "long", {})]
    with node.Node() as n, Source(subjects) as source:
        source.config = {"": {"compatibilityLevel": "BACKWARD", "normalize": True, "defaultRuleSet": RULES},
                         "s4": {"compatibilityLevel": "FULL", "compatibilityGroup": "major", "defaultMetadata": metadata},
                         "old-name": {"alias": "s1"}, "s2": {"later": 1}}
        source.password, credentials = "Basic dTpw", os.path.join(n.base, "login")
        assert "requires authentication (401): pass --credentials-file" in source.import_into(n).stderr
        for password, code in ("wrong", 3), ("p", 0):
            with open(credentials, "w", encoding="utf-8", opener=lambda path, flags: os.open(path, flags, 0o600)) as f:
                f.write(f"u:{password}\n")
            source.failures = [429, 503]
            done = source.import_into(n, "--credentials-file", credentials)
            assert done.returncode == code and ("does not accept the credentials" in done.stderr) == (code != 0), done.stderr
        assert not source.failures and n.http("GET", "/subjects")[1] == list(subjects)
        assert "defaultRuleSet is imported, but is not applied" in done.stderr and "s2: the setting later" in done.stderr
        assert "rule set: 1, the first in s0" in done.stderr and "compatibilityGroup" not in done.stderr, done.stderr
        assert n.http("GET", "/config")[1] == source.config[""] and n.http("GET", "/config/s4")[1] == source.config["s4"]
        assert n.http("GET", "/subjects/old-name/versions/latest")[1]["id"] == 2
        first, second = (n.http("GET", f"/subjects/s0/versions/{v}")[1] for v in (1, 2))
        assert (first["metadata"], first["ruleSet"]) == (metadata, RULES) and "metadata" not in second


@suite("soak")
def test_too_many_versions() -> None:
    """Each list is within its own limit."""
    version = (1, "int", {})
    with node.Node() as n, Source({"a": [version], "b": [version] * 1000000}) as source:
        done = source.import_into(n)
        assert done.returncode == 1 and "more than 1000000 versions" in done.stderr, done
        assert n.http("GET", "/subjects")[1] == []


if __name__ == "__main__":
    node.main(sys.modules[__name__])
