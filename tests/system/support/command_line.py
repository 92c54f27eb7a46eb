"""Runs writ against a node, applies documents and creates tokens."""
import subprocess
import tempfile
from typing import Any

from node import BINARY


def writ(n: Any, *args: str, code: int = 0, by: str = "") -> str:
    """The command line, as a person uses it; what it says. by: a named token."""
    with tempfile.NamedTemporaryFile("w", suffix=".token") as token:
        token.write(by or n.status["token"])
        token.flush()
        done = subprocess.run([getattr(n, "program", BINARY), *args, "--server", ",".join(m["admin"] for m in n.status["nodes"]),
                               "--token-file", token.name],
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=60, check=False)
    assert done.returncode == code, f"writ {args}: {done.returncode} {done.stdout}"
    return done.stdout


def token(n: Any, name: str, role: str) -> str:
    """Another person's."""
    return next(w for w in writ(n, "token", "add", name, "--role", role).split() if w.startswith("writ_"))


def apply(n: Any, *documents: dict[str, Any]) -> None:
    """All of them, as one change."""
    n.change("POST", "/v1/apply", {"documents": list(documents)})
