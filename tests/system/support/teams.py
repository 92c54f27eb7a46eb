"""Teams with their administrators, and changes that need their approval."""
import contextlib
import json
import os
import re
import subprocess
from typing import Any
from urllib.parse import quote

from support.users import BINARY, PASSWORD, ask, user, writ, writ_as


def team(name: str, *members: str) -> dict[str, Any]:
    return {"kind": "Team", "name": name, "members": list(members)}


def topic(name: str, owner: str, **more: Any) -> dict[str, Any]:
    return {"kind": "Topic", "name": name, "team": owner, "value": {"format": "bytes"}, **more}


def admins(*names: str) -> dict[str, Any]:
    return {"kind": "Grant", "name": "admins", "principals": list(names), "role": "administrator"}


def set_up(n: Any, users: str, *documents: dict[str, Any]) -> None:
    for name in users.split():
        assert n.http("PUT", f"/v1/users/{name}", {"password": PASSWORD})[0] == 200
    apply(n, None, *documents)
    writ(n, "access", "on")


def send(n: Any, who: str | None, method: str, path: str, body: Any = None) -> tuple[int, Any]:
    """who: a user, a token, or None for root."""
    if who is None:
        return n.http(method, path, body)[:2]
    return ask(n, who if who.startswith("writ_") else user(who), method, path, body)


def apply(n: Any, who: str | None, *documents: dict[str, Any]) -> None:
    status, body = send(n, who, "POST", "/v1/apply", {"documents": documents})
    assert status == 200, body


def pending(response: tuple[int, Any]) -> int:
    assert response[0] == 409 and response[1]["code"] == "change.waits", response
    return int(re.findall(r"change accept (\d+)", response[1]["detail"])[0])


def request(n: Any, who: str | None, *documents: dict[str, Any]) -> int:
    return pending(send(n, who, "POST", "/v1/apply", {"documents": documents}))


def delete(n: Any, who: str | None, name: str) -> int:
    return pending(send(n, who, "DELETE", f"/v1/topics/{name}?accept=loses-records"))


def accept(n: Any, who: str | None, change: int) -> str:
    """The problem's code, or "done"."""
    status, body = send(n, who, "POST", f"/v1/changes/{change}/accept")
    return "done" if status < 300 else body["code"]


def token(n: Any, who: str | None, name: str, role: str, principal: str) -> str:
    status, body = send(n, who, "POST", "/v1/tokens", {"name": name, "role": role, "principal": principal})
    assert status == 201, body
    return body["token"]


def policy(prefix: str, **fields: Any) -> dict[str, Any]:
    return {"kind": "Policy", "name": prefix.strip(".") or "all", "prefix": prefix, **fields}


def grant(name: str, who: str, **fields: Any) -> dict[str, Any]:
    return {"kind": "Grant", "name": name, "principals": [who], **fields}


def producer(name: str, owner: str, who: str, *topics: str) -> dict[str, Any]:
    return {"kind": "Producer", "name": name, "team": owner, "principals": [who], "topics": list(topics)}


def refusal(n: Any, who: str | None, *documents: dict[str, Any]) -> str:
    status, body = send(n, who, "POST", "/v1/apply", {"documents": documents})
    assert status in (403, 422), body
    return json.dumps(body)


def can(n: Any, who: str, operation: str, name: str, resource: str = "topic") -> bool:
    """By the rules, also while access control is off. Releases up to 0.7.0 give only that result."""
    body = n.http("GET", f"/v1/access/can?principal={who}&operation={operation}&resource={resource}&name={name}")[1]
    return bool(body.get("allowed_by_rules", body["allowed"]))


WRITER = {"kind": "Producer", "name": "writer", "team": "shop", "topics": ["shop.*"], "principals": ["anonymous"]}


def add_login(n: Any, who: str | None, name: str) -> str:
    assert send(n, who, "PUT", "/v1/users/" + quote(name, safe=""), {"password": PASSWORD})[0] == 200
    return name


def run(n: Any, who: str, *words: str, code: int = 0) -> str:
    done = writ_as(n, who if who.startswith("writ_") else user(who), *words)
    assert done.returncode == code, done
    return done.stdout + done.stderr


def consume(n: Any, who: str, group: str, name: str) -> str:
    return str(n.kcat_as(who, "-G", group, "-X", "auto.offset.reset=earliest", "-c", "1", "-q", name).stdout)


def on_terminal(n: Any, who: str, *words: str) -> str:
    """What a command that succeeds writes to both of its outputs."""
    screen, device = os.openpty()
    with open(screen, "rb", buffering=0) as reader, subprocess.Popen([BINARY, *words, "--server", n.me["admin"]], stdout=device, stderr=device,
                                                                     env=dict(os.environ, WRIT_TOKEN=user(who))) as process:
        os.close(device)
        shown = b""
        with contextlib.suppress(OSError):  # a closed terminal reports EIO
            while data := reader.read(4096):
                shown += data
        assert process.wait(60) == 0, shown
    return shown.decode()
