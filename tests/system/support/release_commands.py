"""The `writ` command of any release, and a topic of people for the tests of backups."""
import pathlib
import subprocess
from typing import Any

import node
from support.backup_shop import TEAM, WEB, apply
from support.releases import files_of

ACCEPT = ("--accept", "loses-records")
VALUE = {"format": "json", "schema": {"type": "object", "properties": {"id": {"type": "string"}, "mail": {"type": "string"}}}}
PEOPLE = {"kind": "Topic", "name": "shop.people", "team": "shop", "value": VALUE, "retention": {"time": "forever"}}
PERSONAL = {"index": ["/id"], "personal": {"mode": "label", "fields": ["/mail"], "subject": "/id"}}
ADA, BOB, CY = (f'{{"id":"{who}","mail":"{who}@example.com"}}' for who in ("ada", "bob", "cy"))


def node_of(release: str, governance: str = "on") -> node.Node:
    n = node.Node("--governance", governance, env={"WRIT_BINARY": files_of(release)[0]})
    n.tool = files_of(release)[1]
    return n


def run(release: str, n: Any, *words: str, code: int | None = 0, env: dict[str, str] | None = None) -> Any:
    """Runs the release's command, against the node unless that is None."""
    target = {"WRIT_SERVER": n.me["admin"], "WRIT_TOKEN": n.status["token"]} if n else {}
    done = subprocess.run([files_of(release)[0], *words], env={**target, **(env or {})}, text=True, capture_output=True, timeout=120, check=False)
    assert code in (None, done.returncode), done
    return done


def restored(release: str, where: str, env: dict[str, str] | None = None) -> list[str]:
    """The people that the release finds in a backup."""
    run(release, None, "backup", where, "--verify", env=env)
    with node_of(release) as n:
        run(release, n, "restore", where, env=env)
        if n.http("GET", "/v1/restore/hold")[1].get("held"):
            run(release, n, "restore", "--open")
        return list(n.consume("shop.people"))


def contents(where: str) -> dict[str, bytes]:
    return {str(p): p.read_bytes() for p in pathlib.Path(where).rglob("*") if p.is_file()}


def fill(n: Any) -> None:
    apply(n, TEAM, WEB, PEOPLE)
    n.produce("shop.people", [ADA, BOB], "-X", "linger.ms=100")
