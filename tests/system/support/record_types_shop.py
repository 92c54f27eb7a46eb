"""Three record types in each format, and contracts that list them, for the tests of value.subjects: record.

A type is a name and its fields, which are all strings. Every field after the first three is optional."""
import base64
import json
import os
import subprocess
from typing import Any

from node import BINARY, Node

FORMATS = ("avro", "protobuf", "json")
READER = {"Authorization": "Basic " + base64.b64encode(b"gus:a long enough password").decode()}
Type = tuple[str, ...]
PLACED: Type = ("Placed", "id", "email", "customer")
PAID: Type = ("Paid", "id", "method", "customer")
PAID_2: Type = (*PAID, "note")
REFUNDED: Type = ("Refunded", "id", "method", "customer")


def schema_of(form: str, space: str, kind: Type) -> Any:
    name, *fields = kind
    if form == "avro":
        return {"type": "record", "name": name, "namespace": space,
                "fields": [{"name": f, "type": "string", **({"default": ""} if i > 2 else {})} for i, f in enumerate(fields)]}
    if form == "json":
        return {"title": f"{space}.{name}", "type": "object", "required": fields[:3], "additionalProperties": False,
                "properties": {f: {"type": "string"} for f in fields}}
    return f"message {name} {{ " + "".join(f"string {f} = {i + 1}; " for i, f in enumerate(fields)) + "}\n"


def list_of(form: str, space: str, *kinds: Type) -> Any:
    schemas = [schema_of(form, space, kind) for kind in kinds]
    if form == "protobuf":
        return f'syntax = "proto3";\npackage {space};\n' + "".join(schemas)
    return schemas if form == "avro" else {"oneOf": schemas}


def contract(topic: str, form: str, schema: Any, value: dict[str, Any] | None = None, **more: Any) -> dict[str, Any]:
    return {"kind": "Topic", "name": topic, "team": "shop", "partitions": 1, **more,
            "value": {"format": form, "framing": "confluent", "subjects": "record", "schema": schema, **(value or {})}}


def writ(n: Node, *words: str, stdin: str = "", token: str | None = None, code: int = 0) -> str:
    done = subprocess.run([BINARY, *words], input=stdin, text=True, capture_output=True, timeout=200, check=False,
                          env=dict(os.environ, WRIT_SERVER=n.me["admin"], WRIT_TOKEN=token or n.status["token"]))
    assert done.returncode == code, (words, done.stdout, done.stderr)
    return done.stdout + (done.stderr if code else "")


def apply(n: Node, *documents: dict[str, Any], accept: tuple[str, ...] = ()) -> str:
    """Returns the plan's text."""
    return json.dumps(n.change("POST", "/v1/apply", {"documents": list(documents), "accept": list(accept)}))


def set_up(n: Node, access: bool) -> None:
    """Anonymous clients may write and read shop.*. No type's name begins with that prefix."""
    apply(n, {"kind": "Team", "name": "shop"},
          {"kind": "Producer", "name": "web", "team": "shop", "topics": ["shop.*"], "principals": ["anonymous"]},
          {"kind": "Grant", "name": "admins", "principals": ["ada"], "role": "administrator"},
          {"kind": "Grant", "name": "readers", "principals": ["anonymous", "gus"], "role": "consumer", "topics": ["shop.*"], "groups": ["*"]})
    writ(n, "user", "add", "gus", "--password-file", "-", stdin="a long enough password")
    if access:
        writ(n, "access", "on")


def http_values(n: Node, topic: str, cleared: bool = True) -> list[Any]:
    status, page, _ = n.http("GET", f"/v1/topics/{topic}/records?from=earliest", token=cleared, headers=None if cleared else READER)
    assert status == 200, page
    return [item.get("value") for item in page["items"]]


def proposals(n: Node, topic: str) -> list[int]:
    return [item["id"] for item in n.http("GET", f"/v1/proposals?topic={topic}")[1]["items"]]


def delete_subject(n: Node, subject: str) -> list[int]:
    """Deletes it permanently, and returns the statuses of both steps."""
    return [n.http("DELETE", f"/subjects/{subject}{query}")[0] for query in ("", "?permanent=true")]
