"""A browser's session with the admin API, and an issuer at which it signs in."""
import base64
import hashlib
import os
import urllib.parse
from typing import Any

from support.events_node import Reply
from support.issuer import Issuer, encode

PASSWORD = "correct horse battery"


class Browser:
    """Keeps cookies, and sends the headers of the console."""

    def __init__(self, n: Any) -> None:
        self.n = n
        self.cookies: dict[str, str] = {}

    @property
    def cookie(self) -> dict[str, str]:
        return {"Cookie": "; ".join(["other=1", *(f"{k}={v}" for k, v in self.cookies.items())])}

    def send(self, method: str, path: str, body: Any = None, headers: Any = None, at: int = 1) -> Reply:
        fields = {**self.cookie, "X-Writ-Console": "1", "Origin": self.n.url(at, admin=True), **(headers or {})}
        reply: Reply = self.n.events(method, path, body, {k: v for k, v in fields.items() if v}, at=at, admin=True)
        for cookie in reply.headers.get_all("Set-Cookie", []):
            assert len(cookie.split(";")[0]) <= 4096, "browsers drop large cookies"
            name, _, value = cookie.split(";")[0].partition("=")
            self.cookies[name] = value
        return reply

    def sign_in(self, body: Any = None, headers: Any = None, at: int = 1) -> Reply:
        return self.send("POST", "/v1/session", body or {}, headers, at)

    def principal(self, at: int = 1) -> Any:
        return self.send("GET", "/v1/session", at=at).json["principal"]


def basic(user: str, password: str) -> dict[str, str]:
    return {"Authorization": "Basic " + base64.b64encode(f"{user}:{password}".encode()).decode()}


def audited(n: Any, action: str) -> list[tuple[str, str]]:
    return [(e["principal"], e["target"]) for e in n.http("GET", f"/v1/audit?action={action}")[1]["items"]]


class CodeIssuer(Issuer):
    """Adds the authorization code flow, for the client "console" with the secret "s:e cret"."""

    def __init__(self) -> None:
        super().__init__("EdDSA", lifetime_s=3600)
        self.codes: dict[str, tuple[dict[str, str], dict[str, str]]] = {}

    def get(self, path: str) -> dict[str, Any] | None:
        document = super().get(path)
        return document and {**document, "authorization_endpoint": self.url + "/authorize?realm=shop"}

    def authorize(self, url: str, **tokens: str) -> dict[str, str]:
        query = dict(urllib.parse.parse_qsl(urllib.parse.urlsplit(url).query))
        assert url.startswith(self.url + "/authorize?realm=shop&"), url
        assert (query["response_type"], query["client_id"], query["code_challenge_method"]) == ("code", "console", "S256")
        code = f"a/b+c={os.urandom(4).hex()}"
        self.codes[code] = (query, tokens)
        return {"code": code, "state": query["state"]}

    def post(self, path: str, body: str, authorization: str) -> dict[str, Any] | None:
        form = dict(urllib.parse.parse_qsl(body))
        query, tokens = self.codes.pop(form["code"], ({}, {}))
        valid = (query.get("code_challenge") == encode(hashlib.sha256(form["code_verifier"].encode()).digest())
                 and query["redirect_uri"] == form["redirect_uri"] and path == "/token"
                 and authorization == basic("console", "s%3Ae%20cret")["Authorization"])
        return tokens if valid else None
