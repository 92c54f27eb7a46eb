"""Teams serve themselves: a prefix has an owner, contracts can be found, access can be requested, and teams have logins."""
import json
import re
import sys
from typing import Any

from suites import suite
from support.framework_requests import ask_for, create, offer
from support.ports import port_stem
from support.teams import (
    accept,
    admins,
    apply,
    can,
    grant,
    policy,
    producer,
    refusal,
    request,
    send,
    set_up,
    team,
    token,
    topic,
)
from support.three_nodes import Cluster
from support.users import PASSWORD, ask, user, writ, writ_as

from node import Node, main, wait

CASE_DEFAULTS = suite("gate")
POLICY_VIOLATION = 44
SCHEMA = {"format": "json", "schema": {"type": "object"}}


def ask_access(n: Any, who: str, name: str, **more: str) -> tuple[int, Any]:
    return send(n, who, "POST", f"/v1/topics/{name}/access-requests", {"reason": "for invoices", **more})


def test_a_prefix_has_an_owner() -> None:
    reserved = "reserves the name"
    with Node("--governance", "optional") as n:
        set_up(n, "ada sam bob both", admins("ada"), team("shop", "sam", "both"), team("billing", "bob", "both"), team("idle"),
               topic("shop.old", "billing"), topic("shop.gone", "billing"), policy("idle.", owner="idle"),
               policy("shop.", owner="shop", deletion={"grace": "1h"}), policy("", adopt={"team": "billing"}),
               grant("creators", "anonymous", operations=["create", "describe"], topics=["*"]),
               grant("bare", "bob", operations=["alter"], topics=["shop.bare"]))
        for name in ("shop.returns", "shop_returns"):
            assert reserved in refusal(n, "bob", topic(name, "billing"))
            assert reserved in json.dumps(send(n, "bob", "PUT", f"/v1/topics/{name}", topic(name, "billing"))[1])
            assert create(n, name)[0] == POLICY_VIOLATION
            ask_for(n, name)
            assert n.http("GET", f"/v1/topics/{name}")[0] == 404
        assert "not a member" in refusal(n, "bob", topic("shop.returns", "shop"))
        assert reserved in refusal(n, "bob", topic("shop", "billing", mode="quarantine"))
        assert "access.denied" in refusal(n, "bob", policy("shop.r", owner="billing"), topic("shop.returns", "billing"))
        request(n, "bob", grant("future", "bob", operations=["read"], topics=["shop.*"]))
        apply(n, "bob", topic("shopping", "billing"), topic("shop.old", "billing", mode="quarantine"))
        apply(n, "sam", topic("shop.orders", "shop"))
        apply(n, "ada", topic("shop.lent", "billing"))
        assert reserved in refusal(n, "both", topic("shop.new", "billing"))
        apply(n, "both", topic("shop.lent", "shop"))
        assert send(n, "ada", "DELETE", "/v1/topics/shop.gone?accept=loses-records")[0] == 204
        assert reserved in send(n, "bob", "POST", "/v1/topics/shop.gone/undelete")[1]["detail"]
        assert send(n, "ada", "POST", "/v1/topics/shop.gone/undelete")[0] == 200

        # The team's own application may create a topic, which no Policy then adopts for another team.
        apply(n, None, producer("web", "shop", "anonymous", "shop.bare"))
        assert create(n, "shop.bare")[0] == 0
        wait(lambda: offer(n, "shop.bare-value", {"type": "int"})[0] == 200)
        assert n.http("GET", "/v1/topics/shop.bare")[1]["document"] is None
        assert reserved in refusal(n, "bob", topic("shop.bare", "billing"))
        assert "reserves a prefix" in json.dumps(n.http("DELETE", "/v1/teams/idle")[1])
        assert "reference.team-unknown" in refusal(n, None, policy("x.", owner="nobody"))


def test_contracts_can_be_found() -> None:
    with Node() as n:
        set_up(n, "ada nina dora", admins("ada"), team("shop"), topic("shop.orders", "shop", value=SCHEMA),
               topic("shop.secret", "shop", value={"format": "json", "schema": {"type": "object", "title": "secret"}}),
               policy("shop.", discoverable=True), policy("shop.secret", discoverable=False),
               producer("web", "shop", "anonymous", "shop.*"),
               grant("no", "dora", operations=["describe"], topics=["shop.orders"], effect="deny"))
        n.produce("shop.orders", ['{"secret":1}'])
        n.produce("shop.orders", ['"secret"'], check=False)
        wait(lambda: n.http("GET", "/v1/rejections")[1]["items"])
        opened = set()
        for path, methods in n.http("GET", "/openapi.json")[1]["paths"].items():
            if "get" not in methods or path in ("/openapi.json", "/metrics"):
                continue
            for name in ("shop.orders", "shop.secret"):
                schema_id = str(n.http("GET", f"/v1/topics/{name}")[1]["schema_id"])
                url = re.sub(r"\{\w+\}", "1", path.replace("{name}", name).replace("{subject}", f"{name}-value").replace("{id}", schema_id))
                status, body = send(n, "nina", "GET", url + ("?topic=shop.orders" if "asyncapi" in url else ""))
                assert status != 200 or "secret" not in json.dumps(body), (url, body)
                if status == 200 and ("{" in path or "shop.orders" in json.dumps(body)):
                    opened.add(path)
        assert opened == {"/v1/topics", "/v1/topics/{name}", "/v1/topics/{name}/rules", "/v1/activity/topics", "/v1/asyncapi.json",
                          "/v1/topics/{name}/fields", "/v1/asyncapi.yaml", "/subjects", "/schemas", "/schemas/ids/{id}", "/schemas/ids/{id}/schema",
                          "/subjects/{subject}/versions", "/subjects/{subject}/versions/{version}",
                          "/subjects/{subject}/versions/{version}/schema", "/config/{subject}"}, opened
        assert send(n, "nina", "GET", "/v1/activity/topics")[1]["items"][0]["stored_records"] is None
        assert send(n, "nina", "GET", "/v1/session")[1]["no_permissions"]["discovers"]
        described = writ_as(n, user("nina"), "describe", "topic", "shop.orders")
        assert described.returncode == 0 and "writ access request shop.orders" in described.stderr, described
        for words in (("get", "topics"), ("topic", "list"), ("export", "--asyncapi", "--topic", "shop.orders")):
            listed = writ_as(n, user("nina"), *words)
            assert listed.returncode == 0 and "shop.orders" in listed.stdout, listed
        assert writ_as(n, user("nina"), "read", "shop.orders").returncode == 1
        for path in ("/v1/topics", "/v1/topics/shop.orders", "/subjects/shop.orders-value/versions/1"):
            assert send(n, "dora", "GET", path)[0] == 403, path
        assert ask_access(n, "dora", "shop.orders")[0] == ask_access(n, "nina", "shop.secret")[0] == 403
        limited = writ(n, "token", "add", "limited", "--role", "viewer", "--prefix", "hr.").stdout.strip()
        assert send(n, limited, "GET", "/v1/topics/shop.orders")[0] == 403


def test_a_request_and_its_approval() -> None:
    address = f"127.0.0.1:{port_stem()}1"
    with Node("--set", f"listener=inside={address} login=plain") as n:
        many = [f"shop.t{i}" for i in range(21)]
        set_up(n, "ada sam bob nina", admins("ada"), team("shop", "sam"), team("billing", "bob"), team("billing-eu"),
               *(topic(name, "shop") for name in ["shop.orders", *many]), policy("shop.", discoverable=True),
               producer("web", "shop", "anonymous", "shop.*"))
        n.produce("shop.orders", ["first"])
        for who, group in (("bob", "billing.invoices"), ("nina", "nina")):
            for reason in ("for invoices", "again"):
                said = writ_as(n, user(who), "access", "request", "shop.orders", "--reason", reason)
                assert said.returncode == 0 and "waits for the team shop" in said.stdout, said
            (change,) = send(n, "sam", "GET", "/v1/changes")[1]["items"]
            assert "for invoices" in writ_as(n, user("sam"), "change", "list").stdout
            assert "writ_access_requests_pending 1" in str(n.http("GET", "/metrics")[1])
            assert accept(n, who, change["id"]) != "done" and not can(n, who, "read", "shop.orders")
            assert accept(n, "sam", change["id"]) == "done"
            read = n.kcat("-b", address, "-X", "security.protocol=sasl_plaintext", "-X", "sasl.mechanism=PLAIN", "-X", f"sasl.username={who}",
                          "-X", f"sasl.password={PASSWORD}", "-X", "auto.offset.reset=earliest", "-c", "1", "-G", group, "shop.orders")
            assert read.stdout == "first\n", read
            assert ask_access(n, who, "shop.orders", reason="once more")[1]["state"] == "granted"
        assert not can(n, "bob", "read", "billing-eu", "group")
        assert send(n, "sam", "DELETE", "/v1/grants/" + ask_access(n, "nina", "shop.orders")[1]["grant"])[0] == 204
        assert ask_access(n, "bob", many[0], team="shop")[0] == ask_access(n, token(n, None, "v", "viewer", "bob"), many[0])[0] == 403
        assert ask_access(n, "bob", many[0], reason="two\nlines")[0] == 422

        responses = [ask_access(n, "nina", name)[1] for name in many]
        assert responses[-1]["code"] == "limit.changes" and responses[-2]["state"] == "pending", responses
        other = request(n, "bob", producer("app", "billing", "app", "shop.orders"))
        assert len(send(n, "nina", "GET", "/v1/changes")[1]["items"]) == 20
        assert send(n, "nina", "POST", f"/v1/changes/{other}/refuse")[0] == 404
        for who, response in zip(("nina", "sam"), responses, strict=False):
            assert send(n, who, "POST", f"/v1/changes/{response['change']}/refuse")[0] == 204
        # Eighteen requests are left, and take none of the places of other changes.
        for i in range(99):
            request(n, "bob", producer(f"app{i}", "billing", "app", "shop.orders"))
        assert send(n, "bob", "POST", "/v1/apply", {"documents": [producer("x", "billing", "x", many[0])]})[1]["code"] == "limit.changes"
        assert ask_access(n, "nina", many[-1])[1]["state"] == "pending"


def test_a_team_has_logins() -> None:
    web, path, secret = "team/shop/web", "/v1/users/team%2Fshop%2Fweb", {"password": PASSWORD}
    with Node() as n:
        set_up(n, "ada sam eve bob", admins("ada", web), team("shop", "sam", "eve"), team("hr", "bob"), team("gone"),
               topic("shop.a", "shop"), topic("hr.a", "hr"), topic("hr.b", "hr"), policy("hr.", owner="hr", discoverable=True),
               policy("shop.", owner="shop", team_logins=True),
               grant("not-eve", "eve", operations=["read"], topics=["shop.a"], effect="deny"))
        assert writ_as(n, user("sam"), "user", "add", web).returncode == 0
        assert send(n, "sam", "PUT", path, secret)[0] == 200
        for name in ("ada", "new", "team%2Fhr%2Fweb", "team%2Fshop%2Fweb?user=ada"):
            assert send(n, "sam", "PUT", f"/v1/users/{name}", secret)[0] == send(n, "sam", "DELETE", f"/v1/users/{name}")[0] == 403
        for who, target in (("bob", path), ("bob", "/v1/users/team%2Fhr%2Fweb"), ("eve", path), (web, path)):
            assert send(n, who, "PUT", target, secret)[0] == 403, who
        assert [u["name"] for u in send(n, "sam", "GET", "/v1/users")[1]["items"]] == [web]

        # Even as an administrator and a member, it only has the team's permissions on records.
        apply(n, "sam", team("shop", "sam", "eve", web))
        assert can(n, web, "read", "shop.a") and can(n, web, "read", "shop.g", "group")
        assert not (can(n, web, "read", "hr.a") or can(n, web, "delete", "shop.a") or can(n, web, "read", "hr.g", "group"))
        assert send(n, web, "GET", "/v1/users")[1]["items"] == []
        change = request(n, "bob", producer("p", "hr", "p", "shop.a"))
        assert accept(n, web, change) != "done" and ask_access(n, web, "hr.a")[0] == 403
        apply(n, None, admins("ada"), team("shop", "sam"), topic("shop.a", "shop", access="listed"))
        assert not can(n, web, "read", "shop.a")
        asked = ask_access(n, "sam", "hr.a")[1]
        assert accept(n, "bob", asked["change"]) == "done" and can(n, web, "read", "hr.a")
        assert accept(n, "bob", request(n, "sam", producer("web", "shop", web, "hr.b"))) == "done" and can(n, web, "write", "hr.b")
        apply(n, "bob", grant("direct", web, operations=["read"], topics=["hr.a"]))
        assert send(n, "bob", "DELETE", "/v1/grants/" + asked["grant"])[0] == 204 and not can(n, web, "read", "hr.a")

        assert "has logins" in json.dumps(n.http("POST", "/v1/apply", {"documents": [policy("shop.", owner="shop")]})[1])
        apply(n, None, policy("shop.", owner="shop", team_logins=False))
        assert send(n, "sam", "PUT", path, secret)[0] == 403 and send(n, "sam", "DELETE", path)[0] == 204
        assert n.http("PUT", "/v1/users/team%2Fgone%2Fx", secret)[0] == 200
        assert "has logins" in json.dumps(n.http("DELETE", "/v1/teams/gone")[1])


def test_names_of_logins_mean_nothing_without_a_policy() -> None:
    web = "team/shop/web"
    with Node() as n:
        set_up(n, "ada sam", admins("ada"), team("shop", "sam"), team("hr"), topic("hr.a", "hr"), topic("hr.b", "hr"),
               grant("own", web, operations=["read"], topics=["hr.a"]), grant("team", "team:shop", operations=["read"], topics=["hr.b"]))
        assert can(n, web, "read", "hr.a") and not can(n, web, "read", "hr.b")
        apply(n, None, policy("shop.", owner="shop", team_logins=True))
        assert can(n, web, "read", "hr.b") and not can(n, web, "read", "hr.a")


def test_passwords_and_requests_on_every_node() -> None:
    with Cluster() as c:
        set_up(c, "ada sam nina", admins("ada"), team("shop", "sam"), topic("shop.a", "shop"), policy("", discoverable=True))
        login = user("nina")
        for each in c.status["nodes"]:
            c.asked = each
            wait(lambda known=login: ask(c, known, "GET", "/v1/topics")[0] == 200)
            twice = [ask(c, login, "POST", "/v1/topics/shop.a/access-requests", {"reason": "r"})[1] for _ in range(2)]
            assert twice[0] == twice[1] and twice[0]["state"] == "pending", twice
            assert ask(c, login, "POST", "/v1/session/password", {"old_password": "a wrong one", "password": "another one"})[0] == 403
            assert writ_as(c, login, "user", "passwd", "sam").returncode == 1
            changed = writ_as(c, login, "user", "passwd", "nina")
            assert changed.returncode == 0, changed
            wait(lambda old=login: ask(c, old, "GET", "/v1/topics")[0] == 401)
            login = "nina:" + changed.stdout.strip()
        assert c.http("POST", "/v1/session/password", {"old_password": PASSWORD, "password": "another one"})[0] == 403


if __name__ == "__main__":
    main(sys.modules[__name__])
