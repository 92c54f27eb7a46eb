"""What a data directory reveals."""
import base64
import pathlib
from typing import Any


def own_token(data: str | pathlib.Path) -> str:
    return pathlib.Path(data, "token").read_text(encoding="utf-8").strip()


def files_with(data: str | pathlib.Path, token: str) -> list[str]:
    """The files that have the token, as text or as the bytes that it encodes."""
    forms = token.encode(), base64.urlsafe_b64decode(token + "=")
    found = []
    for path in pathlib.Path(data).rglob("*"):
        try:
            content = path.read_bytes() if path.is_file() else b""
        except FileNotFoundError:  # the node is running
            continue
        if any(form in content for form in forms):
            found.append(str(path.relative_to(data)))
    return sorted(found)


def statuses(c: Any, token: str, *nodes: int) -> set[int]:
    """How these nodes respond to a request that only root or an administrator may send."""
    found = set()
    for number in nodes:
        c.asked = c.node(number)
        try:
            found.add(c.http("GET", "/v1/tokens", token=False, headers={"Authorization": "Bearer " + token})[0])
        finally:
            c.asked = None
    return found
