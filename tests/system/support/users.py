"""Users with passwords, and commands and requests in their names."""
import base64
import os
import subprocess
from typing import Any

from node import BINARY


def writ(c: Any, *words: str, check: bool = True) -> "subprocess.CompletedProcess[str]":
    done = subprocess.run([getattr(c, "program", BINARY), *words, "--data", c.status["nodes"][0]["data"]], capture_output=True, text=True,
                          timeout=60, check=False)
    assert not check or done.returncode == 0, f"writ {words}: {done.stderr}{done.stdout}"
    return done


PASSWORD = "correct horse"


def user(name: str) -> str:
    return f"{name}:{PASSWORD}"


def ask(n: Any, who: str, method: str, path: str, body: Any = None) -> tuple[int, Any]:
    """who: a token, or user and password."""
    field = f"Basic {base64.b64encode(who.encode()).decode()}" if ":" in who else f"Bearer {who}"
    status, answer, _ = n.http(method, path, body, token=False, headers={"Authorization": field, "Content-Type": "application/json"})
    return status, answer


def writ_as(n: Any, who: str, *words: str) -> "subprocess.CompletedProcess[str]":
    return subprocess.run([BINARY, *words, "--server", n.me["admin"]], env=dict(os.environ, WRIT_TOKEN=who),
                          capture_output=True, text=True, timeout=60, check=False)
