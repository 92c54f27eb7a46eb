"""Requests made from /openapi.json, for every route: what it allows must not be refused for its form,
and what it forbids must be. jsonschema says what the document allows."""
import copy
import http.client
import json
import re
import sys
import urllib.parse
from collections.abc import Iterator
from typing import Any

import jsonschema
from suites import suite

import node

KEY = "11qYAYKxCrfVS_7TyWQHOg7hcvPapiMlrwIaaPcHURo"
WORLD: list[dict[str, Any]] = [
    {"kind": "Team", "name": "orders"},
    {"kind": "Producer", "name": "shop", "team": "orders", "keys": [{"id": "k1", "public_key": KEY}]},
    {"kind": "Policy", "name": "root", "prefix": "shop."},
    {"kind": "Grant", "name": "readers", "principals": ["a"], "role": "consumer", "topics": ["shop.*"], "groups": ["*"]},
    {"kind": "Quota", "name": "all", "principal": "*", "fetch": "1MB"},
    {"kind": "Topic", "name": "shop.orders", "team": "orders",
     "value": {"format": "json", "schema": {"type": "object"}}}]
NAMES = {"topics": "shop.orders", "teams": "orders", "producers": "shop", "policies": "root", "grants": "readers", "quotas": "all",
         "groups": "readers", "nodes": "1", "partitions": "0", "keys": "k1", "jobs": "drain-1",
         "proposals": "1", "ids": "1", "guids": "0", "subjects": "s", "versions": "latest", "config": "s", "mode": "s", "resources": "-", "changes": "1",
         "webhooks": "mail", "links": "old", "queues": "workers", "users": "alice", "tokens": "ci", "trace": "r-1", "operations": "1-0", "erasures": "1"}
# Bodies that do something, to start from.
BODIES: dict[str, dict[str, Any]] = {
    "FindingAcceptRequest": {"code": "listener.plaintext", "name": "kafka", "reason": "loopback", "causes": ["node 1"]},
    "OverdueDismissal": {"service": "shop", "topic": "shop.orders", "partition": 0, "offset": 0, "reason": "refunded"},
    "FindingRevokeRequest": {"code": "listener.plaintext", "name": "kafka"},
    "TopicDocument": {"team": "orders", "value": {"format": "json", "schema": {"type": "object"}}},
    "TeamDocument": {}, "ProducerDocument": {"team": "orders"}, "PolicyDocument": {"prefix": "shop."},
    "GrantDocument": {"principals": ["a"], "role": "viewer"}, "QuotaDocument": {"client_id": "a", "requests": 50},
    "WebhookHeaders": {"headers": ["Authorization: Bearer x"]},
    "WebhookDocument": {"team": "orders", "topic": "shop.orders", "url": "https://hooks.example.com/"},
    "LinkSecret": {"secret": "x"}, "LinkCommand": {"topics": ["none"]}, "LinkResync": {"topics": ["none"]},
    "SiteCommand": {}, "ErasureExport": {"format": 1, "erasures": []},
    "AccessRequest": {"access": "off"}, "TokenRequest": {"name": "ci", "role": "viewer"},
    "TokenExport": {"name": "restored", "role": "viewer", "sha256": "0" * 64, "expires_ms": 0},
    "TopicAccessRequest": {"reason": "for invoices"}, "PasswordChange": {"old_password": "correct horse", "password": "battery staple"},
    "UserRequest": {"password": "correct horse"}, "UserExport": {"users": []},
    "KeyRequest": {"id": "k2", "public_key": KEY}, "RevokeRequest": {"reason": "lost"},
    "RestoreUnits": {"units": [], "dry_run": True, "clients_stay": True},
    "RestoreRequest": {"backup": "b", "clients_stay": True}, "ChangeRequest": {"documents": []}, "ExplainRequest": {"value": {}},
    "RegistryRequest": {"schema": '"int"'}, "RegistryConfigRequest": {"compatibility": "FULL"}, "RegistryMode": {"mode": "READWRITE"},
    "GroupRecordsRequest": {"topic": "t"}, "EraseRequest": {"subject": "c-1", "reference": "r", "dry_run": True},
    "PersonalExportRequest": {"subject": "c-1"},
    "PseudonymSecretExport": {"key": "0" * 64}, "PseudonymSecretImport": {"key": "0" * 64, "sealed": "0" * 112},
    "SecretsExport": {"key": "0" * 64}, "SecretImport": {"key": "0" * 64, "name": "webhook/mail", "sealed": "0" * 112}, "BackupReport": {},
    "BackupLocationReport": {"id": "b", "location": "/backup", "sequence": 0}, "BackupGiveUp": {"location": "/backup"},
    "BackupCondition": {"location": "/backup", "is_damaged": False},
    "ResetRequest": {"to": "latest"}, "SampleRequest": {"document": WORLD[-1]},
    "ValidateRequest": {"format": "json", "schema": {}, "payload": 1}}
# Refusals of a request's form; every other one is about what is there, or what it would do.
FORM = {"query.invalid", "body.malformed", "body.missing", "field.unknown", "field.missing", "value.invalid",
        "kind.unknown", "not-built", "limit", "if-match.invalid", "if-none-match.invalid", "format.unknown",
        "key.invalid", "reason.missing", "scope.missing", "idempotency.too-long", "name.mismatch"}
# What a schema cannot say: it is computed, or depends on another field or on the operation.
BEYOND = re.compile(r"must be at (least|most)|more than the \d|min is longer|later than not_before|same id|"
                    r"but not both|name both|list the topics|names nobody|only with op|needs a resource|"
                    r"to the whole cluster|exactly one of|up to 24h|must be an IP address|must be a host name|"
                    r"needs topics|is required: label or mask|either subject or subjects|"
                    r"does not decrypt|no finding with this code|the code of a finding|a sunset or both|applies only to|"
                    r"limits nothing|needs a subject|not a safe|regular expression|leave it out|valid Ed25519|up to 7d|twice|is not valid under|"
                    r"specify what identifies|has no meaning (unless|without)|set both or neither|topics of a team|"
                    r"/defaults/|comes from policy_defaults")
# Parameters whose syntax the document gives only in words. These values must be accepted, and no other may cause a 5xx.
SPELLED = {"from": ["earliest", "latest", "10m", "2026-12-01T00:00:00Z"], "wait": ["0s"], "heartbeat": ["10s"], "lock": ["30s"],
           "delay": ["10s"], "key_base64": ["eA=="], "where": ["/a=b"], "release": ["0.4.0"], "receipt": [], "ticket": []}
VALUES = [None, True, 0, 1, 1.5, 10 ** 12, "", "x", "..", "off", "1h", "forever", "2026-12-01T00:00:00Z", "eA==", KEY,
          "x" * 5000, [], ["a", "a"], [1], [{}], ["/x"], {"a": 1}, {"a": "b"}]


FORMATS = jsonschema.FormatChecker(formats=[])


@FORMATS.checks("date-time")
def is_time(value: object) -> bool:
    """RFC 3339"""
    return not isinstance(value, str) or bool(re.fullmatch(r"\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d+)?(Z|[+-]\d\d:\d\d)",
                                                           value))


class Api:
    """The document, and what it says of a value."""

    def __init__(self, n: node.Node) -> None:
        self.node = n
        self.doc = n.http("GET", "/openapi.json", token=False)[1]
        self.validators: dict[str, Any] = {}

    def pick(self, part: dict[str, Any]) -> dict[str, Any]:
        while "$ref" in part:
            kind, name = part["$ref"].split("/")[2:]
            part = self.doc["components"][kind][name]
        return part

    def allows(self, schema: dict[str, Any], value: Any) -> bool:
        key = json.dumps(schema)
        if key not in self.validators:  # a new one searches the whole document at its first reference
            whole = {**schema, "components": self.doc["components"]}
            self.validators[key] = jsonschema.Draft202012Validator(whole, format_checker=FORMATS)
        return bool(self.validators[key].is_valid(value))

    def places(self, schema: dict[str, Any], body: Any, at: tuple[Any, ...] = ()) -> Iterator[tuple[Any, ...]]:
        """where a body may have members, as far as `body` shows"""
        schema = self.pick(schema)
        for name, inner in schema.get("properties", {}).items():
            yield at + (name,)
            inner = self.pick(inner)
            if "properties" in inner:
                yield from self.places(inner, None, at + (name,))


def put(body: Any, place: tuple[Any, ...], value: Any, leave_out: bool = False) -> Any:
    """a copy of the body with another value at one place"""
    body = copy.deepcopy(body)
    inner = body
    for name in place[:-1]:
        if not isinstance(inner.get(name), dict):
            inner[name] = {}
        inner = inner[name]
    if leave_out:
        inner.pop(place[-1], None)
    else:
        inner[place[-1]] = value
    return body


class Judge:
    """Sends requests and collects where the document and the API say different things."""

    def __init__(self, api: Api) -> None:
        self.api, self.sent, self.token = api, 0, api.node.status["token"]
        self.wrong: list[str] = []
        self.line = http.client.HTTPConnection(api.node.me["admin"].split("//")[1], timeout=60)

    def ask(self, allowed: bool | None, method: str, path: str, body: Any = None,
            headers: dict[str, str] | None = None) -> None:
        text = None if body is None else json.dumps(body)
        self.line.request(method, path, text, {"Authorization": "Bearer " + self.token,
                                               "Content-Type": "application/json",
                                               **(headers or {})})
        answer = self.line.getresponse()
        status, told = answer.status, node.parse(answer.read())
        self.sent += 1
        if path.startswith("/v1/rotate/token") and status == 200:
            self.token = told["token"]
        errors = told.get("errors", []) if isinstance(told, dict) else []
        codes = {told.get("code")} | {e.get("code") for e in errors} if isinstance(told, dict) else set()
        refused = status in (400, 413, 422) and bool(codes & FORM)
        detail = json.dumps(told)
        # With a rejected token, the remaining requests would test nothing. Sessions and tickets are credentials of their own.
        if (status == 401 and path != "/v1/session" and "ticket=" not in path) or (status >= 500 and status not in (501, 503)):
            self.wrong.append(f"{status}: {method} {path} {text}")
        elif allowed and refused and not BEYOND.search(detail):
            self.wrong.append(f"refused, and allowed: {method} {path} {headers or ''} {str(text)[:300]} -> {json.dumps(errors or told)[:300]}")
        elif allowed is False and status < 300:
            self.wrong.append(f"taken, and forbidden: {method} {path} {headers or ''} {str(text)[:300]}")


def query(values: dict[str, str]) -> str:
    return "&".join(f"{name}={urllib.parse.quote(value)}" for name, value in values.items())


def is_free_text(schema: dict[str, Any]) -> bool:
    return not schema.get("items", schema).keys() & {"pattern", "enum", "format", "minimum"}


def try_parameters(judge: Judge, method: str, path: str, about: dict[str, Any], body: Any) -> None:
    parameters = [p for p in map(judge.api.pick, about["parameters"]) if p["in"] != "path"]
    required = {p["name"]: p["example"] for p in parameters if p.get("required") and "example" in p}
    for p in parameters:
        kind = p["schema"].get("type")
        values = list(p["schema"].get("enum", [])) + ["x", "0", "1001", "-1", "true", "ASC", "*", '"3"', 'W/"3"',
                                                      "2026-12-01T00:00:00Z", "2026-12-01"]
        valid = SPELLED.get(p["name"]) if is_free_text(p["schema"]) else None
        for value in values + (valid or []):
            typed: Any = [value] if kind == "array" else value
            if kind == "integer" and re.fullmatch(r"-?\d+", value):
                typed = int(value)
            elif kind == "boolean" and value in ("true", "false"):
                typed = value == "true"
            allowed = judge.api.allows(p["schema"], typed) if valid is None or value in valid else None
            if p["in"] == "header":
                judge.ask(allowed, method, f"{path}?{query(required)}".rstrip("?"), body, {p["name"]: value})
            else:
                judge.ask(allowed, method, f"{path}?{query({**required, p['name']: value})}", body)


def try_body(judge: Judge, method: str, path: str, schema: dict[str, Any], start: dict[str, Any]) -> None:
    judge.ask(True, method, path, start)
    more = put(start, ("unknown",), 1)
    judge.ask(judge.api.allows(schema, more), method, path, more)
    for place in judge.api.places(schema, start):
        if schema["$ref"].endswith("Document") and place[0] in ("kind", "name"):
            continue  # stands in the path
        without = put(start, place, None, leave_out=True)
        judge.ask(judge.api.allows(schema, without), method, path, without)
        # Documents are tried in sets, below, where they change nothing.
        for value in VALUES[:2] if schema["$ref"].endswith("Document") else VALUES:
            body = put(start, place, value)
            judge.ask(judge.api.allows(schema, body), method, path, body)


@suite("soak")
def test_requests_from_the_document() -> None:
    """Each route, each parameter, each member of each body."""
    with node.Node("--governance", "on") as n:
        status, told, _ = n.http("POST", "/v1/apply", json.dumps({"documents": WORLD}))
        assert status == 200, told
        api = Api(n)
        BODIES["LinkDocument"] = {"topics": [], "source": {"servers": [n.kafka], "tls": "off", "login": {"mechanism": "plain", "user": "a"}}}
        judge = Judge(api)
        for pattern, methods in api.doc["paths"].items():
            if pattern.startswith(("/topics/", "/v3/", "/kafka/v3/")):
                continue  # the REST Proxy's routes have their own media types and errors; see events_send.py
            if "/objects" in pattern:
                continue  # their bodies are not JSON; see objects.py
            path = re.sub(r"/(\w+)/\{\w+\}", lambda m: f"/{m[1]}/{NAMES[m[1]]}", pattern)
            for method, about in methods.items():
                if pattern == "/v1/join" or (method == "delete" and pattern != "/v1/groups/{name}"):
                    continue
                request = about.get("requestBody")
                schema = request["content"]["application/json"]["schema"] if request else {}
                start = BODIES.get(schema.get("$ref", "").rsplit("/", 1)[-1], {}) if request else None
                try_parameters(judge, method.upper(), path, about, start)
                if request:
                    try_body(judge, method.upper(), path, schema, start or {})
        every = api.doc["components"]["schemas"]["AnyDocument"]["oneOf"]
        webhook = {"kind": "Webhook", "name": "mail", **BODIES["WebhookDocument"]}  # no Policy allows it, so it is never stored
        link = {"kind": "Link", "name": "old", **BODIES["LinkDocument"]}
        kinds = ["Topic", "Team", "Producer", "Policy", "Grant", "Quota", "Webhook", "Link"]
        for document, schema in zip(sorted([*WORLD, webhook, link], key=lambda d: kinds.index(d["kind"])), every):
            for place in [("kind",), ("name",), *api.places(schema, document)]:
                for value in VALUES:
                    body = {"documents": [put(document, place, value)]}
                    judge.ask(api.allows(schema, body["documents"][0]), "POST", "/v1/plan", body)
        assert not judge.wrong, f"{len(judge.wrong)} of {judge.sent}:\n" + "\n".join(judge.wrong)
        assert judge.sent > 2000, judge.sent


if __name__ == "__main__":
    node.main(sys.modules[__name__])
