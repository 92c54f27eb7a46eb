"""Users, tokens, permissions, approvals, sessions and the audit log."""
from support.browser_sessions import PASSWORD, CodeIssuer, basic

from comparison.shop import LOSES, open_shop, order, produce, topic
from comparison.side import Side


def users(s: Side) -> None:
    issuer = s.enter_context(CodeIssuer())
    s.alias(issuer.url, "issuer")
    open_shop(s, "--set", f"oauth-issuer={issuer.url}", "--set", "oauth-audience=writ", "--set", "oauth-console-client-id=console")
    s.run("user add sam", new="password")
    s.run("user passwd sam --password-file -", PASSWORD)
    for name in "ada", "bob", "eve":
        s.http(f"PUT /v1/users/{name}", {"password": PASSWORD})
    s.show("user list")
    s.get("/v1/users", "/v1/users/sam")
    s.run("user add sam", fails=True)
    s.get("/v1/users/absent", fails=True)
    s.write("users.csv", f"name,password\nsam,{PASSWORD}\nkim,{PASSWORD}\n")
    s.show("user import users.csv --dry-run")
    s.run("user import users.csv")
    s.http("POST /v1/session/password", {"old_password": PASSWORD, "password": "another one"}, basic("kim", PASSWORD))
    s.run("user remove bob")
    s.http("DELETE /v1/users/eve")


def tokens(s: Side) -> None:
    viewer = s.run("token add reports --role viewer --prefix shop.", new="token").strip()
    s.http("POST /v1/tokens", {"name": "ci", "role": "owner", "lifetime": "30d"}, new="token")
    s.show("token list")
    s.get("/v1/tokens")
    s.query("get topics", token=viewer)
    s.run("delete team shop", token=viewer, fails=True)
    s.http("DELETE /v1/topics/shop.orders", token=viewer, fails=True)
    s.run("token revoke reports")
    s.http("DELETE /v1/tokens/ci")
    s.show("audit", "audit --target Topic/shop.orders", "audit verify")
    s.get("/v1/audit?principal=admin", "/v1/audit/refused", "/v1/audit/verify")
    for token in viewer, "":
        s.http("GET /v1/topics", token=token, fails=True)


def contexts(s: Side) -> None:
    s.show("whoami")
    s.run(f"context add prod --server {s.n.me['admin']} --user sam --password-file -", PASSWORD)
    s.run("context use prod")
    s.query("context")
    s.show("context list", "whoami --context prod")
    s.run("context unset")
    s.run("context remove prod")


def permissions(s: Side) -> None:
    s.apply({"kind": "Grant", "name": "admins", "principals": ["ada"], "role": "administrator"})
    produce(s, "shop.orders", 1)
    s.http("GET /v1/topics/shop.orders/records?from=earliest", events=True)
    s.show("access status", "access preview")
    s.get("/v1/access", "/v1/access/preview")
    s.run("access on")
    s.show("access status", "can sam read shop.orders")
    s.show("can eve read group/billing", fails=True)
    s.get("/v1/access/can?principal=sam&operation=read&resource=topic&name=shop.orders", "/v1/access/action?action=topic.create")
    s.http("GET /v1/topics/shop.orders/records?from=earliest", events=True, fails=True)
    s.kafka("Fetch", {"topics": [{"topic": "shop.orders", "partitions": [{}]}]}, 12, fails=True)
    s.run("access off")
    s.http("PUT /v1/access", {"access": "on"})


def access_requests(s: Side) -> None:
    s.apply({"kind": "Team", "name": "billing", "members": ["kim"]}, topic("open"), topic("other"),
            {"kind": "Policy", "name": "open", "prefix": "shop.o", "discoverable": True})
    s.run("access request shop.open --reason invoices", token="kim:another one")
    s.http("POST /v1/topics/shop.other/access-requests", {"reason": "invoices"}, basic("kim", "another one"))
    for change in s.get("/v1/changes")["items"]:
        s.run(f"change accept {change['id']}", token=f"sam:{PASSWORD}")
    s.apply({"kind": "Producer", "name": "invoices", "team": "billing", "reads": [{"topic": "shop.open", "fields": ["/total"]}]})
    s.get("/v1/topics/shop.open/readers")


def approvals(s: Side) -> None:
    s.apply(topic("a"), topic("b"), {"kind": "Policy", "name": "two", "prefix": "shop.", "deletion": {"approval": True}})

    def request(name: str) -> int:
        produce(s, name, 1)
        s.run(f"delete topic {name} {LOSES}", token=f"sam:{PASSWORD}", fails=True)
        return int(s.get("/v1/changes")["items"][-1]["id"])
    first = request("shop.a")
    s.show("change list", f"change show {first}")
    s.get(f"/v1/changes/{first}")
    s.run(f"change refuse {first}")
    s.run(f"change accept {request('shop.a')}", token=f"ada:{PASSWORD}")
    for action in "refuse", "accept":
        s.http(f"POST /v1/changes/{request('shop.b')}/{action}", None, basic("ada", PASSWORD))


def masks(s: Side) -> None:
    s.apply(topic("people", personal={"mode": "mask", "fields": ["/email"]}))
    s.run("send shop.people", order(1, email="ann@example.com"))
    s.show("read shop.people", token=f"sam:{PASSWORD}")
    s.get("/v1/topics/shop.people/records?from=earliest", headers=basic("sam", PASSWORD))
    s.apply(topic("visits", personal={"mode": "mask", "show": ["/total"], "pseudonyms": {"/id": "customer"}}))
    key = {"key": "01" * 32}
    s.http("POST /v1/personal/secret/import", key | s.http("POST /v1/personal/secret/export", key))


def sessions(s: Side) -> None:
    console = {"X-Writ-Console": "1", "Origin": s.n.me["admin"]}
    s.run("console")
    s.http("POST /v1/session/links", {"lifetime": "1h"})
    s.http("POST /v1/session/oidc", None, console, token="", until=bool)
    s.http("POST /v1/session", {}, console | basic("sam", PASSWORD))
    console["Cookie"] = s.reply.headers["Set-Cookie"].split(";")[0]
    s.get("/v1/session", headers=console, token="")
    s.http("DELETE /v1/session", None, console, token="")


def rotation(s: Side) -> None:
    s.n.status["token"] = s.run("rotate token --keep 1h", new="token").strip()
    s.run("rotate token --end-old")
    s.n.status["token"] = s.http("POST /v1/rotate/token", {}, new="token")["token"]
    s.http("DELETE /v1/rotate/token")
    s.run("rotate authority")
    s.http("POST /v1/rotate/authority")


PARTS = (users, tokens, contexts, permissions, access_requests, approvals, masks, sessions, rotation)
