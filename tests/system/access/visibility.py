"""No response of the admin API names what lies outside a token's prefix or a team's permissions. All such names contain
the word "secret"."""
import json
import re
import sys
from typing import Any

from suites import suite
from support.framework_requests import ask_for
from support.raw_client import Client
from support.teams import admins, apply, request, send, set_up, team, token, topic
from support.users import PASSWORD, writ

from node import Node, main, wait

LIST_CONFIG_RESOURCES = 74


def grant(name: str, **names: Any) -> dict[str, Any]:
    return {"kind": "Grant", "name": name, "principals": ["anonymous"], "role": "owner", **names}


def producer(name: str, owner: str, *topics: str) -> dict[str, Any]:
    return {"kind": "Producer", "name": name, "team": owner, "topics": list(topics), "principals": ["anonymous"]}


def company(n: Any) -> dict[str, str]:
    """Returns the limited callers."""
    schema = {"format": "json", "schema": {"type": "object"}}
    set_up(n, "ada sam", admins("ada"), team("shop", "sam"), team("hr"), topic("shop.a", "shop", value=schema),
           topic("hr.secret", "hr", value=schema), topic("hr.secret-gone", "hr"),
           {"kind": "Policy", "name": "all", "deletion": {"grace": "1h"}},
           producer("shop-app", "shop", "shop.a"), producer("hr-secret-app", "hr", "hr.secret"),
           producer("both", "hr", "shop.a", "hr.secret"),
           grant("shop-readers", topics=["shop.*"], groups=["shop.*"]),
           grant("hr-secret-readers", topics=["hr.*"], groups=["hr-secret-group"]),
           grant("mixed", topics=["shop.a", "hr.secret"], transactional_ids=["hr-secret-id"]),
           {"kind": "Grant", "name": "groups", "principals": ["sam"], "operations": ["describe"], "groups": ["shop.*"]})
    writ(n, "delete", "topic", "hr.secret-gone", "--accept", "loses-records")
    for name in ("shop.a", "hr.secret"):
        n.produce(name, ["{}"])
    n.produce("hr.secret", ["7"], check=False)
    for group, name in (("shop.reader", "shop.a"), ("shop.reader", "hr.secret"), ("hr-secret-group", "hr.secret")):
        n.kcat("-C", "-t", name, "-o", "stored", "-X", f"group.id={group}", "-X", "auto.offset.reset=earliest", "-e")
    tokens = {role: writ(n, "token", "add", role, "--role", role, "--prefix", "shop.", "--principal", "sam").stdout.strip()
              for role in ("owner", "viewer")}
    return {**tokens, "member": "sam"}


@suite("gate")
def test_no_route_names_what_is_hidden() -> None:
    names = {"topics": ["shop.a"], "groups": ["shop.reader"], "teams": ["hr"], "producers": ["both", "shop-app"],
             "grants": ["mixed", "shop-readers"], "policies": ["all"]}
    with Node() as n:
        callers = company(n)
        paths = ["/v1/access/can?principal=anonymous&operation=read&name=hr.other", "/v1/asyncapi.json?team=hr"]
        for path, methods in n.http("GET", "/openapi.json")[1]["paths"].items():
            # Public keys are for everybody, and so are metrics unless metrics-login is on.
            if "get" in methods and path not in ("/openapi.json", "/metrics", "/v1/jwks"):
                values = names.get(path.split("/")[2], ["1"]) if path.startswith("/v1/") else ["shop.a-value" if "subject}" in path else "1"]
                paths += {re.sub(r"\{\w+\}", "1", re.sub(r"\{\w+\}", value, path, count=1)) for value in values}
        for state in ("on", "off"):
            writ(n, "access", state)
            for kind, who in callers.items():
                # While access is off, everybody can read the schema registry.
                for path in (p for p in paths if state == "on" or p.startswith("/v1/")):
                    body = json.dumps(send(n, who, "GET", path)[1])
                    assert not re.search(r"hr.secret", body), (state, kind, path, body)
        writ(n, "access", "on")
        for who in callers.values():
            assert [d["name"] for d in send(n, who, "GET", "/v1/producers")[1]["items"]] == ["both", "shop-app"]
            assert [d["name"] for d in send(n, who, "GET", "/v1/grants")[1]["items"]] == ["groups", "mixed", "shop-readers"]
            part = send(n, who, "GET", "/v1/grants/mixed")[1]
            assert part["partial"] and part["document"]["topics"] == ["shop.a"], part
            assert send(n, who, "GET", "/v1/grants/hr-secret-readers")[0] == 404
            assert [o["topic"] for o in send(n, who, "GET", "/v1/groups/shop.reader")[1]["offsets"]] == ["shop.a"]
        for who in (None, "ada", token(n, None, "all", "viewer", "all")):
            for path in ("/v1/producers", "/v1/grants/mixed", "/v1/deleted-topics", "/v1/groups/shop.reader", "/v1/catalogue"):
                assert "hr.secret" in json.dumps(send(n, who, "GET", path)[1]), (who, path)


@suite("gate")
def test_no_plan_names_what_is_hidden() -> None:
    bodies = [{"documents": [team("shop", "sam")], "prune": True, "scope": scope} for scope in ("h", "hr.", "hr-")]
    bodies += [{"documents": [d]} for d in (
        producer("new", "shop", "*"), producer("both", "hr", "shop.a"), grant("new", topics=["hr.*"]),
        grant("mixed", topics=["shop.a"]), {"kind": "Policy", "name": "new", "prefix": "hr.", "signing": {"required": True}})]
    with Node() as n:
        for kind, who in company(n).items():
            responses = [send(n, who, "POST", path, body) for body in bodies for path in ("/v1/plan", "/v1/apply")]
            responses += [send(n, who, "DELETE", "/v1/teams/hr"), send(n, who, "GET", "/v1/changes")]
            responses += [send(n, who, "GET", f"/v1/changes/{c['id']}") for c in responses[-1][1]["items"]]
            for status, body in responses:
                assert not re.search(r"hr.secret", json.dumps(body)), (kind, status, body)
            hidden, absent = (send(n, who, "POST", "/v1/plan", {**bodies[0], "scope": scope}) for scope in ("hr.s", "hr.x"))
            assert hidden == absent and absent[0] == 200, (kind, hidden, absent)
        apply(n, None, {"kind": "Policy", "name": "own", "prefix": "shop.", "owner": "shop"})
        assert send(n, "sam", "POST", "/v1/apply", {"documents": [topic("shop.b", "shop")], "prune": True, "scope": "hr."})[0] == 200
        for path in ("topics/hr.secret", "grants/hr-secret-readers", "producers/hr-secret-app"):
            assert n.http("GET", "/v1/" + path)[0] == 200
        change = request(n, "sam", grant("wide", topics=["hr.s*"]))
        assert "opens topics named hr.s* of the team hr" in send(n, "sam", "GET", f"/v1/changes/{change}")[1]["summary"]
        apply(n, None, producer("both", "hr", "shop.a"))


def test_metrics_can_ask_for_a_login() -> None:
    with Node("--set", "metrics-login=on") as n:
        status, _, fields = n.http("GET", "/metrics", token=False)
        assert status == 401 and fields["WWW-Authenticate"]
        assert n.http("GET", "/healthz", token=False)[0] == n.http("GET", "/readyz", token=False)[0] == 200
        assert n.http("PUT", "/v1/users/early", {"password": PASSWORD})[0] == 200
        assert send(n, "early", "GET", "/metrics")[0] == 200, "while access is off, every client sees all names"
        set_up(n, "ada sam watcher", admins("ada"), team("shop", "sam"), topic("shop.a", "shop"),
               {"kind": "Grant", "name": "g", "principals": ["watcher"], "role": "viewer"})
        limited = writ(n, "token", "add", "limited", "--role", "viewer", "--prefix", "shop.").stdout.strip()
        for who, wanted in ((None, 200), ("watcher", 200), (token(n, None, "v", "viewer", "v"), 200), ("sam", 403),
                            (limited, 403), ("writ_wrong", 401)):
            assert send(n, who, "GET", "/metrics")[0] == wanted, who
        apply(n, None, {"kind": "Grant", "name": "no", "principals": ["watcher"], "operations": ["describe"], "effect": "deny",
                        "groups": ["hr-secret*"]})
        assert send(n, "watcher", "GET", "/metrics")[0] == 403


def test_waiting_and_deleted_topics() -> None:
    with Node("--governance", "on") as n:
        apply(n, None, team("hr"), topic("hr.kept", "hr"), topic("hr.gone", "hr"),
              {"kind": "Policy", "name": "all", "deletion": {"grace": "1h"}})
        writ(n, "delete", "topic", "hr.gone", "--accept", "loses-records")
        with Client(n) as c:
            listed = c.send(LIST_CONFIG_RESOURCES, 1, b"\0\1\0")
        assert b"hr.kept" in listed and b"hr.gone" not in listed, listed
        for name in ("shop.new", "hr.secret"):
            ask_for(n, name)
        wait(lambda: len(n.http("GET", "/v1/status")[1]["waiting_topics"]) == 2)
        limited = writ(n, "token", "add", "limited", "--role", "viewer", "--prefix", "shop.").stdout.strip()
        for path in ("/v1/status", "/v1/status?scope=node"):
            status = send(n, limited, "GET", path)[1]
            assert [t["topic"] for t in status["waiting_topics"]] == ["shop.new"] and "secret" not in json.dumps(status), status


if __name__ == "__main__":
    main(sys.modules[__name__])
