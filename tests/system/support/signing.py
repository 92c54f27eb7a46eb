"""A contract that requires signatures, and records that the Python helper signs."""
import base64
import json
import os
import subprocess
import sys
from typing import Any

import node
from support.command_line import writ

sys.path.insert(0, os.path.join(node.ROOT, "governance", "clients", "python"))
import writ_sign

ORDERS = "shop.orders"
PRODUCER = {"kind": "Producer", "name": "shop", "team": "orders", "topics": ["shop.*"]}
SCHEMA = {"type": "object", "required": ["n"]}
TRACE = "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01"


def contract(name: str = ORDERS, groups: str | None = "allow", **more: Any) -> dict[str, Any]:
    signing = {"required": True, "window": "1h", **({"groups": groups} if groups else {})}
    return {"kind": "Topic", "name": name, "team": "orders", "partitions": 2, "signing": signing,
            "value": {"format": "json", "schema": SCHEMA}, **more}


def apply(n: Any, *documents: dict[str, Any]) -> str:
    status, body, _ = n.http("POST", "/v1/apply", {"documents": list(documents)})
    assert status == 200, body
    return json.dumps(body)


def new_key(n: Any, name: str = "k1") -> Any:
    path = f"{n.base}/{name}.key"
    subprocess.run([node.BINARY, "key", "new", "--kid", f"shop/{name}", "--out", path], check=True, capture_output=True)
    writ(n, "key", "add", "shop", name, "--public", path)
    return writ_sign.Signer.from_file(path)


def signed(signer: Any, topic: str, count: int, **given: Any) -> list[Any]:
    """Records as (topic, key, value, headers), signed as one group."""
    records = [(topic, b"o-%d" % i, b'{"n":%d}' % i, [("traceparent", TRACE.encode())]) for i in range(count)]
    return [(*r[:3], [*r[3], (writ_sign.SIGNATURE_HEADER, s)])
            for r, s in zip(records, signer.sign_many(records, ["traceparent"], **given))]


def post(n: Any, record: Any, partition: int = 0) -> Any:
    """Sends one record over HTTP, and returns its result."""
    topic, key, value, headers = record
    body = {"records": [{"key": key.decode(), "value_base64": base64.b64encode(value).decode(), "partition": partition,
                         "headers": {name: text.decode() for name, text in headers}}]}
    _, told, _ = n.http("POST", f"/v1/topics/{topic}/records", body,
                        headers={"Content-Type": "application/vnd.writ.records+json"})
    return told["records"][0]


def read(n: Any, topic: str) -> list[Any]:
    return [json.loads(line) for line in writ(n, "read", topic, "--from", "start", "-o", "json").splitlines()]


def verified(n: Any, topic: str) -> list[int]:
    """The numbers of the topic's records, each of which `writ read` and the helper have verified."""
    keys, found = writ_sign.Keys(n.me["admin"]), read(n, topic)
    for r in found:
        assert (r["signed_by"], r["signature"]) == ("shop/k1", "valid"), r
        keys.verify(topic, r["key"].encode(), b'{"n":%d}' % r["value"]["n"],
                    [(h["name"], h["value"].encode()) for h in r["headers"]])
    return sorted(r["value"]["n"] for r in found)
