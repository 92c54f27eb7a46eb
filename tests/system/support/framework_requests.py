"""The documents and raw requests with which tests stand in for a framework."""
import json
import os
import struct
import subprocess
from typing import Any

import node
from support import raw_client

GOVERNED = ("--governance", "on")
TEAM = {"kind": "Team", "name": "data"}
PRODUCER = {"kind": "Producer", "name": "all", "team": "data", "topics": ["*"], "principals": ["anonymous"]}
CREATE_TOPICS = 19
NOT_LEADER, NOT_ENOUGH_REPLICAS, NOT_AUTHORIZED, POLICY_VIOLATION = 6, 19, 29, 44
ID = {"name": "id", "type": "int"}
NOTE = {"name": "note", "type": "string", "default": ""}


def record(*fields: object, name: str = "Row") -> dict[str, Any]:
    return {"type": "record", "name": name, "fields": list(fields)}


def writ(n: node.Node, *words: str, stdin: str = "", code: int = 0) -> "subprocess.CompletedProcess[str]":
    env = {**os.environ, "WRIT_SERVER": n.me["admin"], "WRIT_TOKEN": n.status["token"]}
    done = subprocess.run([node.BINARY, *words], input=stdin, env=env, capture_output=True, text=True, timeout=120,
                          check=False)
    assert done.returncode == code, (words, done.returncode, done.stdout, done.stderr)
    return done


def apply(n: node.Node, *documents: object) -> str:
    """The impacts."""
    status, body, _ = n.http("POST", "/v1/apply", {"documents": [TEAM, PRODUCER, *documents]})
    assert status == 200, (status, body)
    return json.dumps(body["impact"])


def policy(prefix: str, **fields: object) -> dict[str, Any]:
    return {"kind": "Policy", "name": "for-" + prefix, "prefix": prefix, **fields}


def offer(n: node.Node, subject: str, schema: object, **more: object) -> tuple[int, Any]:
    text = schema if isinstance(schema, str) else json.dumps(schema)
    return n.http("POST", f"/subjects/{subject}/versions", {"schema": text, **more}, token=False)[:2]


def register(n: node.Node, subject: str, schema: object, **more: object) -> bytes:
    """The prefix of values under this schema."""
    status, body = offer(n, subject, schema, **more)
    assert status == 200, (status, body)
    return b"\0" + struct.pack(">i", body["id"])


def document(n: node.Node, name: str) -> Any:
    status, body, _ = n.http("GET", f"/v1/topics/{name}")
    assert status == 200, (status, body)
    return body["document"]


class Response:
    def __init__(self, data: bytes) -> None:
        self.data, self.at = data, 0

    def take(self, form: str) -> Any:
        self.at += struct.calcsize(">" + form)
        return struct.unpack_from(">" + form, self.data, self.at - struct.calcsize(">" + form))[0]

    def text(self) -> str | None:
        size = self.take("h")
        return None if size < 0 else str(self.take(f"{size}s").decode())


def produce(n: node.Node, topic: str, *records: tuple[bytes | None, bytes | None],
            client: str = "test") -> tuple[int, str | None, dict[int, str | None]]:
    """The error code, the message and the errors of single records."""
    request = struct.pack(">hhi", raw_client.PRODUCE, 8, 1) + raw_client.text(client) + \
        raw_client.produce_request(None, topic, 0, raw_client.batch(list(records)))
    responses: list[tuple[int, Response]] = []

    def settled() -> bool:
        with raw_client.Client(n) as c:
            c.socket.sendall(struct.pack(">i", len(request)) + request)
            r = Response(c.responses.read(struct.unpack(">i", c.responses.read(4))[0])[8:])
        r.text()
        r.take("8s")
        responses.append((r.take("h"), r))
        is_starting = responses[-1][0] in (NOT_LEADER, NOT_ENOUGH_REPLICAS)  # or it is opening the log
        return not is_starting or b"topic.ungoverned" in r.data

    node.wait(settled)
    code, r = responses[-1]
    r.take("24s")
    errors = {r.take("i"): r.text() for _ in range(r.take("i"))}
    return code, r.text(), errors


def send(n: node.Node, topic: str, value: bytes | None, key: bytes | None = None) -> str:
    """Why the record is rejected, or an empty text."""
    code, message, _ = produce(n, topic, (key, value))
    return "" if code == 0 else message or f"error {code}"


def create(n: node.Node, name: str, partitions: int = 1, replicas: int = 1, **configs: object) -> tuple[int, str | None]:
    settings = b"".join(raw_client.text(k.replace("_", ".")) + raw_client.text(str(v)) for k, v in configs.items())
    body = struct.pack(">i", 1) + raw_client.text(name) + struct.pack(">ihii", partitions, replicas, 0, len(configs)) + settings
    with raw_client.Client(n) as c:
        r = Response(c.send(CREATE_TOPICS, 2, body + struct.pack(">i?", 60000, False))[8:])
    r.text()
    return r.take("h"), r.text()


def ask_for(n: node.Node, name: str) -> None:
    n.kcat("-L", "-t", name, "-X", "allow.auto.create.topics=true", "-X", "client.id=connector-producer-shop-0")
