"""Grants to an issuer's groups on every path, and the renewal of sessions."""
import contextlib
import json
import os
import socket
import struct
import subprocess
import sys
import time
import urllib.parse
from collections.abc import Iterator
from typing import Any

from suites import suite
from support.browser_sessions import Browser, CodeIssuer
from support.events_node import EventsCluster, EventsNode, Reply
from support.events_reader import apply, writ
from support.issuer import Key
from support.ports import port_stem

from node import BINARY, main, wait

CASE_DEFAULTS = suite("gate")
RECORDS = "/v1/topics/shop.t/records"
NODES = (1, 2, 3)
MANY = [f"{i:036}" for i in range(198)]
GRANTS = """
{kind: Grant, name: staff, issuer_groups: [staff], role: owner, topics: [shop.*], groups: ["*"]}
---
{kind: Grant, name: admins, issuer_groups: ["Platform, Berlin"], role: administrator}
---
{kind: Grant, name: barred, issuer_groups: [barred], effect: deny, operations: [all], topics: [shop.t]}
---
{kind: Grant, name: names, principals: [named, "group:named"], role: administrator}
"""


class RenewingIssuer(CodeIssuer):
    """A code or a refresh token in `codes` works once."""

    has_user_info = False  # the endpoint rejects every token

    def get(self, path: str) -> dict[str, Any] | None:
        document = super().get(path)
        return {**document, "userinfo_endpoint": self.url + "/me"} if document and self.has_user_info else document

    def post(self, path: str, body: str, authorization: str) -> dict[str, Any] | None:
        form = dict(urllib.parse.parse_qsl(body))
        return self.codes.pop(form["refresh_token" if form["grant_type"] == "refresh_token" else "code"], ({}, {}))[1]


class SignOnCluster(EventsCluster):
    def __init__(self, issuer: RenewingIssuer) -> None:
        self.issuer, self.stem = issuer, port_stem()
        settings = (f"oauth-issuer={issuer.url}", "oauth-audience=writ, console", "oauth-console-client-id=console",
                    "oauth-groups-claim=realm.groups", f"listener=outside=127.0.0.1:{self.stem}%i login=oauthbearer")
        super().__init__(*(word for setting in settings for word in ("--set", setting)))

    def events(self, *args: Any, **options: Any) -> Reply:
        """Outlasts an election or a lapsed lease, unless the request has spent a code."""
        end, codes = time.monotonic() + 60, set(self.issuer.codes)
        while True:
            reply: Reply = super().events(*args, **options)
            if reply.status not in (503, 504) or codes != set(self.issuer.codes) or time.monotonic() > end:
                return reply
            time.sleep(0.25)

    def member(self, *groups: Any, **claims: Any) -> str:
        """These tokens differ in nothing but their groups."""
        return self.issuer.token("ann", realm={"groups": groups}, **{"exp": 4_000_000_000, **claims})

    def sign_in(self, **tokens: str) -> tuple[Browser, Any]:
        b = Browser(self)
        return b, b.sign_in(self.issuer.authorize(b.send("POST", "/v1/session/oidc").json["url"], **tokens)).json


@contextlib.contextmanager
def shared() -> Iterator[SignOnCluster]:
    with RenewingIssuer() as issuer, SignOnCluster(issuer) as c:
        c.make_topic("shop.t", writers=("admin",), mode="off")
        apply(c, GRANTS)
        writ(c, "access", "on")
        wait(lambda: all(c.metric("writ_oauth_keys", at) for at in NODES))
        wait(lambda: c.events("POST", RECORDS, {"a": 1}, token=c.status["token"]).status == 200)
        wait(lambda: all(c.events("GET", "/v1/session", at=at, admin=True).json["access"] for at in NODES))
        yield c


def test_groups_over_http(c: Any) -> None:
    for at in NODES:
        for groups, status in ((["staff"], 200), ([], 403), ([*MANY, "staff", "barred"], 403), ([*MANY, "x", "staff"], 200)):
            for method, path, body in (("POST", RECORDS, {"a": 1}), ("GET", RECORDS, None), ("GET", "/v1/topics/shop.t/offsets", None)):
                reply = c.events(method, path, body, at=at, token=c.member(*groups), admin=path != RECORDS)
                assert reply.status == status, (at, groups[-2:], path, reply)
        for group, statuses in ("staff", [403]), ("named", [403]), ("Platform, Berlin", [200, 201]):
            assert c.events("PUT", f"/v1/policies/p{at}", {"prefix": f"p{at}."}, at=at, token=c.member(group), admin=True).status in statuses
    assert c.events("GET", RECORDS, token=c.issuer.token("staff")).status == 403
    assert c.events("GET", RECORDS, token=c.issuer.token("named", realm={"groups": "barred"})).status == 403
    assert "the grant staff allows" in writ(c, "can", "x", "read", "shop.t", "--issuer-group", "staff", "--issuer-group", "y")


def test_incomplete_groups_are_rejected(c: Any) -> None:
    for token in (c.member("staff", *MANY, "x", "barred"), c.member("staff", ["barred"]), c.member("staff\0x"),
                  c.member("staff", _claim_names={"realm.groups": "source"})):
        assert c.events("GET", RECORDS, token=token).status == 401
        assert c.sign_in(access_token=token, id_token=c.issuer.token("ann", aud="console"))[0].principal() is None


def test_groups_of_commands(c: Any) -> None:
    assert "Group:staff" in writ(c, "get", "grants")
    assert any("group barred" in line and "deny" in line for line in writ(c, "describe", "topic", "shop.t").splitlines())

    def read(at: int, *groups: str) -> subprocess.CompletedProcess[bytes]:
        env = {**os.environ, "WRIT_SERVER": c.url(at, admin=True), "WRIT_TOKEN": c.member(*groups)}
        return subprocess.run([BINARY, "read", "shop.t"], env=env, capture_output=True, timeout=120, check=False)

    wait(lambda: all(read(at, "staff").returncode == 0 for at in NODES), 120)
    assert all(read(at, "staff", "barred").returncode != 0 for at in NODES)
    assert b"is too long" in read(1, *MANY, *MANY).stderr


def test_a_later_deny_reaches_a_ticket(c: Any) -> None:
    path = c.events("POST", "/v1/topics/shop.t/tickets", {}, token=c.member(*MANY, "staff", "later")).json["path"]
    assert all(c.events("GET", path, at=at).status == 200 for at in NODES)
    apply(c, "{kind: Grant, name: later, issuer_groups: [later], effect: deny, operations: [read], topics: [shop.*]}")
    wait(lambda: all(c.events("GET", path, at=at).status == 403 for at in NODES))


def test_the_preview_knows_groups(c: Any) -> None:
    assert c.events("POST", RECORDS, {"a": 1}, token=c.member("staff", sub="previewed")).status == 200
    wait(lambda: any(b"previewed" in c.events("GET", "/v1/access/preview?scope=node", at=at, token=c.status["token"], admin=True).body
                     for at in NODES))
    assert "previewed" not in str(c.http("GET", "/v1/access/preview")[1])


def test_approvals_know_groups(c: Any) -> None:
    def send(principal: str, group: str, method: str, path: str, body: Any = None) -> Any:
        return c.events(method, path, body, token=c.member(group, sub=principal), admin=True)

    c.make_topic("shop.kept", writers=("admin",))
    wait(lambda: c.events("POST", "/v1/topics/shop.kept/records", {}, token=c.status["token"]).status == 200)
    apply(c, "{kind: Policy, name: kept, prefix: shop.kept, deletion: {approval: independent}}")
    assert send("ann", "Platform, Berlin", "PUT", "/v1/grants/friends", {"issuer_groups": ["friends"], "role": "administrator"}).status < 300
    assert send("ann", "Platform, Berlin", "DELETE", "/v1/topics/shop.kept?accept=loses-records").problem == (409, "change.waits")
    wait(lambda: c.http("GET", "/v1/changes")[1]["items"])
    path = f"/v1/changes/{c.http('GET', '/v1/changes')[1]['items'][0]['id']}/accept"
    assert "ann created, added or authorized bob" in send("bob", "friends", "POST", path, {}).json["detail"]
    assert send("eve", "Platform, Berlin", "POST", path, {}).status < 300


def text(value: str) -> bytes:
    return struct.pack(">h", len(value)) + value.encode()


def call(s: socket.socket, key: int, version: int, body: bytes) -> bytes:
    s.sendall(struct.pack(">ihhih", 10 + len(body), key, version, 1, -1) + body)
    with s.makefile("rb") as response:
        return response.read(*struct.unpack(">i", response.read(4)))[4:]


def call_until(expected: bytes, s: socket.socket, key: int, body: bytes) -> None:
    wait(lambda: expected in call(s, key, 1, body), seen=lambda: call(s, key, 1, body))


def test_reauthentication_replaces_groups(c: Any) -> None:
    for at in NODES:
        with socket.create_connection(("127.0.0.1", int(f"{c.stem}{at}")), timeout=120) as s:
            for groups, error in (["staff"], 0), (["staff", "barred"], 29), ([], 29), (["Platform, Berlin"], 0):
                login = f"n,,\1auth=Bearer {c.member(*groups)}\1\1".encode()
                call(s, 17, 1, text("OAUTHBEARER"))
                assert call(s, 36, 0, struct.pack(">i", len(login)) + login) == struct.pack(">hhi", 0, -1, 0)
                call_until(struct.pack(">h", error) + text("shop.t"), s, 3, struct.pack(">i", 1) + text("shop.t"))
            # The controller checks CreateAcls again, and DescribeAcls lists the groups.
            acl = b"\2" + text("other") + b"\3" + text(f"User:{at}") + text("*") + b"\3\3"
            call_until(struct.pack(">iih", 0, 1, 0), s, 30, struct.pack(">i", 1) + acl)
            call_until(b"Group:barred", s, 29, struct.pack(">bhbhhbb", 1, -1, 1, -1, -1, 1, 1))


def test_renewal(c: Any) -> None:
    def tokens(*groups: str, principal: str = "ann") -> dict[str, str]:
        return {"access_token": c.issuer.token(principal), "id_token": c.member(*groups, aud="console", name="Ann Müller")}

    def renew(refresh_token: str, response: dict[str, str]) -> Any:
        c.issuer.codes[refresh_token] = ({}, response)
        return b.sign_in({"renew": True}, at=2)

    b, session = c.sign_in(**tokens(*MANY, "x", "staff"), refresh_token="r" * 2800)
    assert session["name"] == "Ann Müller" and 0 < session["renew_in_ms"] <= 1_800_000, session
    assert b.send("GET", RECORDS, at=3).status == 200
    first = Browser(c)
    first.cookies = dict(b.cookies)
    assert b.sign_in({"renew": True}, {"Origin": "http://127.0.0.1:1"}).problem == (403, "origin.denied")
    assert renew("r" * 2800, {**tokens("staff", "barred"), "refresh_token": "second"}).status == 201
    assert b.send("GET", RECORDS).status == 403
    assert renew("second", {}).status == 403
    assert renew("second", tokens("staff", principal="named")).status == 401
    assert renew("second", {"access_token": c.issuer.token("ann")}).status == 403, "a deny would be lost"
    assert renew("second", tokens("staff")).status == renew("second", tokens("staff")).status == 201

    known = c.issuer.keys
    c.issuer.keys = [*known, Key("new", "EdDSA")]
    early = tokens("staff")
    c.issuer.keys = known
    assert renew("second", {**early, "refresh_token": "third"}).status == 503
    assert renew("third", tokens("staff")).status == 201

    b.cookies = {name: value for name, value in b.cookies.items() if "renewal" in name}  # the token has expired
    assert b.send("GET", RECORDS).status == 401 and b.send("GET", "/v1/session").json["renew_in_ms"] == 0
    assert b.send("DELETE", "/v1/session").status == 204 and not any(b.cookies.values())
    wait(lambda: first.principal() is None)
    assert first.sign_in({"renew": True}).problem == (401, "session.ended")


def test_a_newcomer_with_an_opaque_token(c: Any) -> None:
    b, session = c.sign_in(access_token="opaque", id_token=c.issuer.token("new", aud="console"), refresh_token="r" * 4000)
    assert "issuer group Platform, Berlin" in session["no_permissions"]["administrators"] and "renew_in_ms" not in session, session
    assert "no_permissions" not in Browser(c).send("GET", "/v1/session").json
    assert "%2Fwrit%2Fconsole%2Fsignin" in b.send("POST", "/v1/session/oidc?base=/writ").json["url"]
    assert b.send("POST", "/v1/session/oidc?base=.example.com").status == 400


def test_any_permission_ends_being_a_newcomer(c: Any) -> None:
    for i, permission in enumerate(("role: auditor", "operations: [describe_configs], cluster: true", "operations: [create], topics: [x]")):
        apply(c, f"{{kind: Grant, name: some{i}, principals: [some{i}], {permission}}}")
    wait(lambda: all("no_permissions" not in c.events("GET", "/v1/session", token=c.issuer.token(f"some{i}"), admin=True).json for i in range(3)))


def test_rejected_user_info_does_not_lift_a_deny(c: Any) -> None:
    c.issuer.has_user_info = True
    try:
        assert "groups cannot be read" in c.sign_in(access_token=c.issuer.token("named"))[1]["detail"]
        assert c.sign_in(access_token=c.member("staff"))[1]["signed_in"]
    finally:
        c.issuer.has_user_info = False


def test_a_writer_of_a_group_is_declared(c: Any) -> None:
    assert c.events("POST", RECORDS, {}, token=c.member("staff", sub="grouped")).status == 200
    wait(lambda: "grouped" in (flows := str(c.http("GET", "/v1/flows?topic=shop.t")[1])) and "undeclared_writer" not in flows)


def test_an_operation_belongs_to_its_groups(c: Any) -> None:
    document = {"kind": "Topic", "name": "shop.t", "team": "shop", "value": {"format": "bytes"}}
    reply = c.events("POST", "/v1/topics/shop.t/samples", {"document": document}, token=c.member("staff", "x"), admin=True)
    assert reply.status == 202, reply
    for at in NODES:
        for groups, status in (["x", "staff"], 200), (["staff", "barred"], 404):
            assert c.events("GET", reply.headers["Location"], at=at, token=c.member(*groups), admin=True).status == status


def test_doubtful_settings() -> None:
    with CodeIssuer() as issuer, EventsNode("--set", f"oauth-issuer={issuer.url}", "--set", "oauth-audience=CN=writ,O=shop") as n:
        apply(n, GRANTS)
        writ(n, "access", "on")
        wait(lambda: n.metric("writ_oauth_keys"))
        for audience, status in ("CN=writ,O=shop", 200), ("O=shop", 401):
            assert n.events("GET", "/v1/topics", token=issuer.token("named", aud=audience), admin=True).status == status
        # This node cannot tell who is in the group, so the deny applies to every OAuth login, and only to what it names.
        apply(n, '{kind: Grant, name: ann, principals: [ann], operations: [read], topics: [shop.t, shop.u]}')
        member = issuer.token("ann", aud="CN=writ,O=shop", groups=["barred", "staff"])
        for topic, status in ("shop.u", 200), ("shop.t", 403), ("shop.v", 403):
            n.make_topic(topic, writers=("admin",), mode="off")
            wait(lambda t=topic, s=status: n.events("GET", f"/v1/topics/{t}/records", token=member).status == s)
        wait(lambda: "set oauth-groups-claim" in str(n.http("GET", "/v1/status")[1]["alarms"]))
        deny = {"issuer_groups": ["staff"], "effect": "deny", "operations": ["all"], "cluster": True}
        assert "is not in that group" in str(n.http("PUT", "/v1/grants/deny", deny))
        apply(n, json.dumps({"kind": "Grant", "name": "deny", **deny}), "--accept", "no-administrator")
        assert "groups would be administrators" in str(n.http("DELETE", "/v1/grants/names"))
        n.change("DELETE", "/v1/grants/admins", None, statuses=(200, 204))
        assert "/groups/0" in str(n.http("PUT", "/v1/producers/p", {"team": "shop", "topics": ["x"], "groups": [""]}))


if __name__ == "__main__":
    main(sys.modules[__name__])
