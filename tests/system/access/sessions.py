"""Browser sessions: signing in by token, password, link and issuer; the origin check; and their end."""
import contextlib
import sys
import tempfile
import urllib.parse
from collections.abc import Iterator
from typing import Any

from suites import suite
from support.browser_sessions import PASSWORD, Browser, CodeIssuer, audited, basic
from support.events_node import EventsCluster, EventsNode, bearer
from support.events_reader import Stream, apply, writ

from node import main, wait

CASE_DEFAULTS = suite("gate")
RECORDS = "/v1/topics/shop.t/records"


class AdminListener:
    """Makes a Stream connect to the admin listener."""

    def __init__(self, n: Any) -> None:
        self.n = n

    def url(self, at: int) -> str:
        return str(self.n.url(at, admin=True))


@contextlib.contextmanager
def shared() -> Iterator[EventsCluster]:
    with EventsCluster() as c:
        c.make_topic("shop.t")
        yield c


def signed_in(c: Any) -> Browser:
    b = Browser(c)
    assert b.sign_in(headers=bearer(c.status["token"])).status == 201
    return b


def test_sign_in(c: Any) -> None:
    b = Browser(c)
    assert b.send("GET", "/v1/session").json["methods"] == ["token", "password"]
    assert b.send("POST", "/v1/session/oidc").problem == (409, "issuer.unset")
    assert b.sign_in(headers=bearer("wrong")).problem == (401, "token.wrong")
    cookie = b.sign_in(headers=bearer(c.status["token"])).headers["Set-Cookie"]
    assert cookie.endswith("; HttpOnly; SameSite=Strict") and c.status["token"] not in cookie, cookie


def test_origins(c: Any) -> None:
    b = signed_in(c)
    for path in ("/v1/topics", RECORDS):
        assert b.send("GET", path, headers={"Origin": "", "X-Writ-Console": ""}).status == 200
        for foreign in ({"Origin": "http://127.0.0.1:1"}, {"Origin": "null"}, {"Origin": "", "Sec-Fetch-Site": "same-site"}):
            assert b.send("GET", path, headers=foreign).status in (401, 403), (path, foreign)
    assert b.send("PUT", "/v1/teams/x", {}, {"X-Writ-Console": ""}).problem == (403, "origin.denied")
    assert b.send("PUT", "/v1/teams/x", {}, {"Origin": "http://127.0.0.1:1"}).problem == (403, "origin.denied")
    assert b.send("DELETE", "/v1/session", headers={"X-Writ-Console": ""}).problem == (403, "origin.denied")
    assert b.send("POST", RECORDS, {"a": 0}, {"X-Writ-Console": ""}).status == 401
    behind_proxy = {"Origin": "https://writ.example.com", "Sec-Fetch-Site": "same-origin"}
    assert b.send("GET", "/v1/topics", headers=behind_proxy).status == 200
    assert b.send("GET", RECORDS, headers=behind_proxy).status == 200
    for at in (1, 2, 3):  # at least two of these are forwarded to the controller
        assert b.send("PUT", f"/v1/teams/t{at}", {}, at=at).status == 201
    assert "; Secure" in Browser(c).sign_in(headers={**bearer(c.status["token"]), **behind_proxy}).headers["Set-Cookie"]


def test_link(c: Any) -> None:
    url = writ(c, "console").strip()
    assert url.startswith(c.me["admin"] + "/console/#link="), url
    link, b = {"link": url.partition("=")[2]}, Browser(c)
    assert b.sign_in(link, {"X-Writ-Console": ""}).problem == (403, "origin.denied")
    assert b.sign_in({"link": link["link"][:-4] + "AAAA"}).problem == (401, "link.invalid")
    assert b.sign_in(link, at=2).status == 201 and b.principal(at=3) == "admin"
    assert all(Browser(c).sign_in(link, at=at).problem == (401, "link.invalid") for at in (1, 2, 3))
    # A session cannot outlive itself, and its cookie is neither a link nor a token.
    assert b.send("POST", "/v1/session/links", {}).status == b.sign_in().status == 401
    cookie = next(iter(b.cookies.values()))
    assert Browser(c).sign_in({"link": cookie}).status == 401
    assert Browser(c).sign_in(headers=bearer("writ_operation_" + cookie)).status == 401
    wait(lambda: len(audited(c, "session.begin")) == 1)


def test_credentials(c: Any) -> None:
    viewer, alice = Browser(c), Browser(c)
    token = writ(c, "token", "add", "look", "--role", "viewer", "--expires", "1h").strip()
    session = viewer.sign_in(headers=bearer(token)).json
    assert (session["role"], session["administrator"]) == ("viewer", False)
    assert session["expires_at"] == c.http("GET", "/v1/tokens")[1]["items"][0]["expires_at"]
    assert viewer.send("PUT", "/v1/teams/x", {}).problem == (403, "access.denied")
    writ(c, "token", "revoke", "look")
    writ(c, "token", "add", "look", "--role", "viewer")
    wait(lambda: viewer.principal() is None)

    assert c.http("PUT", "/v1/users/alice", {"password": PASSWORD})[0] == 200
    assert alice.sign_in(headers=basic("alice", PASSWORD)).problem == (403, "access.off")
    writ(c, "access", "on", "--accept", "no-administrator")
    wrong = alice.sign_in(headers=basic("alice", "wrong"))
    assert wrong.problem == (401, "password.wrong") and wrong.headers["WWW-Authenticate"] == "Bearer"
    assert alice.sign_in(headers=basic("alice", PASSWORD)).status == 201
    wait(lambda: alice.principal(at=2) == "alice")
    assert alice.send("GET", "/v1/topics").problem == alice.send("GET", RECORDS).problem == (403, "access.denied")
    assert c.http("PUT", "/v1/users/alice", {"password": PASSWORD + "!"})[0] == 200
    wait(lambda: alice.principal(at=2) is None)


def test_sign_out(c: Any) -> None:
    b = signed_in(c)
    stream = Stream(AdminListener(c), "shop.t", b.cookie, at=3)
    assert b.send("POST", RECORDS, {"a": 1}, at=2).status == 200
    assert stream.value() == {"a": 1}
    wait(lambda: b.send("GET", RECORDS) and ("admin", "Topic/shop.t") in audited(c, "records.read"))
    ticket = b.send("POST", "/v1/topics/shop.t/tickets", {"ttl": "1h"}).json["path"]
    wait(lambda: c.events("GET", ticket).status == 200)
    copy = Browser(c)
    copy.cookies = dict(b.cookies)
    assert b.send("DELETE", "/v1/session", at=2).status == 204 and b.principal() is None
    assert stream.ending() == 401
    stream.close()
    c.call("kill", "3")
    c.call("start", "3", "--wait")
    for at in (1, 2, 3):
        wait(lambda at=at: copy.send("GET", "/v1/topics", at=at).status == 401)
        wait(lambda at=at: c.events("GET", ticket, at=at).problem == (401, "ticket.revoked"))


def test_every_way_to_records_is_audited() -> None:
    contract = {"kind": "Topic", "name": "shop.sample", "team": "shop", "value": {"format": "json", "schema": {}}}
    ways = {"page": ("GET", "/v1/topics/shop.page/records", None),
            "held.quarantine": ("GET", "/v1/topics/shop.held.quarantine/records", None),
            "ticket": ("POST", "/v1/topics/shop.ticket/tickets", {}),
            "take": ("POST", "/v1/topics/shop.take/queues/g/take", None),
            "trace": ("GET", "/v1/trace/id-trace", None),
            "part": ("GET", "/v1/trace/id-part?scope=node", None),
            "sample": ("POST", "/v1/topics/shop.sample/samples", {"document": contract})}
    with EventsNode() as n:
        for name in ("page", "ticket", "take", "trace", "part", "sample", "program"):
            n.make_topic(f"shop.{name}")
            n.produce(f"shop.{name}", ["key:{}"], "-K:", "-H", f"correlation-id=id-{name}")
        n.make_topic("shop.held", mode="quarantine", value=contract["value"])
        n.produce("shop.held", ["not JSON"])
        assert n.http("GET", "/v1/topics/shop.program/records")[1]["items"]
        wait(lambda: n.http("GET", "/v1/trace/id-program")[1]["items"])
        b = Browser(n)
        assert b.sign_in(headers=bearer(n.status["token"])).status == 201
        for name, way in ways.items():
            wait(lambda name=name, way=way: b.send(*way) and ("admin", f"Topic/shop.{name}") in audited(n, "records.read"))
        assert {target for _, target in audited(n, "records.read")} == {f"Topic/shop.{name}" for name in ways}


def test_signing_in_at_the_issuer() -> None:
    with CodeIssuer() as issuer, tempfile.NamedTemporaryFile("w") as secret:
        secret.write("s:e cret\n")
        secret.flush()
        settings = (f"oauth-issuer={issuer.url}", "oauth-audience=writ", "oauth-console-client-id=console",
                    f"oauth-console-secret-file={secret.name}")
        with EventsNode(*(word for setting in settings for word in ("--set", setting))) as n:
            apply(n, "{kind: Grant, name: g, principals: [alice], role: viewer}")
            writ(n, "access", "on", "--accept", "no-administrator")
            wait(lambda: n.metric("writ_oauth_keys"))
            b, other = Browser(n), Browser(n)

            def visit(browser: Browser, **tokens: str) -> dict[str, str]:
                url = browser.send("POST", "/v1/session/oidc").json["url"]
                assert urllib.parse.quote(n.me["admin"] + "/console/signin", safe="") in url, url
                return issuer.authorize(url, **tokens)

            assert "oidc" in b.send("GET", "/v1/session").json["methods"]
            behind_proxy = {"Origin": "https://writ.example.com", "Sec-Fetch-Site": "same-origin"}
            assert "redirect_uri=https%3A%2F%2Fwrit.example.com%2F" in b.send("POST", "/v1/session/oidc", None, behind_proxy).json["url"]
            response = visit(b, access_token=issuer.token("alice", groups=[f"group-{i}" for i in range(500)]))
            assert other.sign_in(response).problem == (401, "issuer.state")
            assert b.sign_in({**response, "state": "x"}).problem == (401, "issuer.state")
            session = b.sign_in(response)
            assert (session.json["principal"], session.json["via"]) == ("alice", "oauth"), session
            assert len(session.headers["Set-Cookie"]) < 1024, "browsers drop large cookies"
            assert int(session.headers["Set-Cookie"].split("Max-Age=")[1].split(";")[0]) <= 3600
            assert b.send("GET", "/v1/topics").status == 200
            assert "invalid_client" in b.sign_in(response).json["detail"], "a code works once"

            stolen = visit(b, access_token=issuer.token("alice"))
            assert other.sign_in({**visit(other), "code": stolen["code"]}).status == 403
            rejected = other.sign_in(visit(other, access_token=issuer.token("alice", aud="elsewhere")))
            assert rejected.status == 403 and other.principal() is None, rejected
            assert other.sign_in(visit(other, access_token="opaque", id_token=issuer.token("bob"))).json["principal"] == "bob"


if __name__ == "__main__":
    main(sys.modules[__name__])
