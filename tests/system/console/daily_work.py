"""The API behind the console's daily work: sizes and tags, plans of deletions, deleting offsets, and permitted actions."""
import base64
import contextlib
import sys
from collections.abc import Iterator
from typing import Any

from monitoring.activity import awaited, call, commit, get, names, send
from suites import suite
from support.events_node import EventsNode
from support.events_reader import writ

from node import main, wait

CASE_DEFAULTS = suite("gate")


@contextlib.contextmanager
def shared() -> Iterator[EventsNode]:
    with EventsNode("--set", "groups-partitions=1") as n:
        value = {"format": "json", "schema": {"type": "object"}}
        n.make_topic("shop.a", value=value, tags={"tier": "gold"})
        n.make_topic("shop.b", partitions=2, value=value, tags={"tier": "golden", "pii": "yes"})
        send(n, "shop.a", [{}] * 3)
        send(n, "shop.b", [{}] * 5)
        yield n


def test_sizes_and_tags(n: Any) -> None:
    items = get(n, "/topics?sort=stored_records")["items"]
    assert [(t["name"], t["stored_records"]) for t in items] == [("shop.b", 5), ("shop.a", 3)], items
    assert items[0]["size_bytes"] == sum(p["size_bytes"] for p in n.http("GET", "/v1/topics/shop.b/offsets")[1]["items"]) > 0
    assert items[1]["tags"] == [{"name": "tier", "value": "gold"}]
    for query, found in {"tag=tier": "ab", "tag=tier%3Dgold": "a", "tag=tie": "", "search=PII": "b", "search=gold": "ab",
                         "search=tier:%20gold": "a", "availability=unavailable": ""}.items():
        assert names(n, "/topics?" + query) == ["shop." + letter for letter in found], query


def test_plans_change_nothing(n: Any) -> None:
    for path in "/v1/topics/shop.a/cut-plan?starts=3&", "/v1/topics/shop.a/delete-plan?":
        assert [v["code"] for v in call(n, "POST", path, {}).json["violations"]] == ["loses-records"]
        plan = call(n, "POST", path + "accept=loses-records", {}).json
        assert plan["dry_run"] and not plan["violations"], plan
    assert get(n, "/topics?search=shop.a")["items"][0]["stored_records"] == 3
    assert call(n, "POST", "/v1/topics/absent/delete-plan", {}).status == 404


def test_deleting_offsets(n: Any) -> None:
    def topics(group: str) -> set[str]:
        return {o["topic"] for o in n.http("GET", "/v1/groups/" + group)[1]["offsets"] if o["committed"] is not None}

    for topic in "shop.a", "shop.b":
        commit(n, "readers", topic, 0)
        writ(n, "group", "reset", "workers", "--share", "-t", topic, "--to", "earliest", "--execute")
    for group in "readers", "workers":
        assert "to delete the offsets" in writ(n, "group", "reset", group, "--delete")
        assert topics(group) == {"shop.a", "shop.b"}
    writ(n, "group", "reset", "workers", "--delete", "-t", "shop.b", "--execute")
    path = "/v1/groups/readers/resets"
    assert call(n, "POST", path, {"delete": True, "to": "latest"}).status == 422
    operation = call(n, "POST", path, {"delete": True, "topics": ["shop.b"], "execute": True}).headers["Location"]
    done = awaited(lambda: (o := call(n, "GET", operation).json)["state"] != "running" and o, 180)
    assert done["result"]["partitions"] == [{"topic": "shop.b", "partition": 0, "current": 0}], done
    wait(lambda: topics("readers") == topics("workers") == {"shop.a"})


def test_permitted_actions_agree_with_the_routes() -> None:
    with EventsNode() as n:
        n.make_topic("shop.a")
        n.http("PUT", "/v1/teams/shop", {"members": ["member"]})
        n.http("PUT", "/v1/teams/nameless", {"members": ["stray"]})
        assert n.http("PUT", "/v1/policies/shop", {"prefix": "shop.", "owner": "shop"})[0] == 201
        n.http("PUT", "/v1/grants/root", {"principals": ["boss"], "role": "administrator"})
        assert n.http("PUT", "/v1/grants/guest", {"principals": ["guest"], "role": "owner", "topics": ["shop.*"]})[0] == 201
        logins = {role: "Bearer " + writ(n, "token", "add", role, "--role", role).strip() for role in ("viewer", "operator")}
        for user in "member", "guest", "boss", "newcomer", "stray":
            n.http("PUT", "/v1/users/" + user, {"password": "a long password"})
            logins[user] = "Basic " + base64.b64encode(f"{user}:a long password".encode()).decode()
        writ(n, "access", "on")
        contract = {"team": "shop", "value": {"format": "bytes"}}
        for who, login in logins.items():
            headers = {"Authorization": login}
            for action, method, path, body in (
                    ("topic.create", "PUT", "/v1/topics/shop." + who, contract),
                    ("topic.edit&name=shop.a", "PUT", "/v1/topics/shop.a", {**contract, "description": who}),
                    ("topic.delete&name=shop.a", "POST", "/v1/topics/shop.a/delete-plan?accept=loses-records", None),
                    ("topic.read&name=shop.a", "GET", "/v1/topics/shop.a/records", None),
                    ("producer.edit&name=web", "PUT", "/v1/producers/web", {"team": "shop", "description": who, "topics": ["shop.a"]}),
                    ("group.delete&name=g", "DELETE", "/v1/groups/g", None),
                    ("node.drain", "POST", "/v1/nodes/9/drain", None),
                    ("audit.verify", "GET", "/v1/audit/verify", None)):
                check = n.http("GET", "/v1/access/action?action=" + action, token=False, headers=headers)[1]
                status, response, _ = n.http(method, path, body, token=False, headers=headers)
                denied = status == 403 or "owner.required" in str(response)
                assert denied == bool(check["reason"]) != check["allowed"], (who, action, check, response)
            for action in "group.redrive", "group.records", "topic.send", "webhook.edit", "change.accept":
                assert n.http("GET", "/v1/access/action?action=" + action, token=False, headers=headers)[0] == 200
        assert n.http("GET", "/v1/access/action?action=other")[0] == 400
        assert n.http("GET", "/v1/access/action", token=False)[0] == 401


if __name__ == "__main__":
    main(sys.modules[__name__])
