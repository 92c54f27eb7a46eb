"""A deprecated topic is shown with its remaining users in plans, findings, flows and AsyncAPI, and keeps working."""
import json
import sys
from typing import Any

from suites import suite
from support.framework_requests import writ
from support.teams import admins, apply, send, set_up, team, topic

from node import Node, main, wait

CASE_DEFAULTS = suite("gate")
DEPRECATED = {"successor": "shop.new", "sunset": "2999-06-30"}
WEB = {"kind": "Producer", "name": "web", "team": "shop", "topics": ["shop.old"], "principals": ["anonymous"]}
WIDE = {"kind": "Producer", "name": "wide", "team": "shop", "topics": ["shop.*"]}
READERS = {"kind": "Grant", "name": "readers", "principals": ["anonymous"], "role": "consumer", "topics": ["shop.old"], "groups": ["*"]}


def old(**deprecated: Any) -> dict[str, Any]:
    return topic("shop.old", "shop", deprecated=deprecated)


def impacts(n: Any, who: str | None, *documents: dict[str, Any]) -> list[tuple[str, str]]:
    status, plan = send(n, who, "POST", "/v1/plan", {"documents": documents})
    assert status == 200 and not plan["violations"], plan
    return [(each["code"], each["detail"]) for each in plan["impact"] if "deprecated" in each["code"]]


def findings(n: Any, code: str, who: str | None = None) -> list[str]:
    items = send(n, who, "GET", f"/v1/findings?finding={code}")[1]["items"]
    return [entry["detail"].split(", last at")[0] for finding in items for entry in finding["objects"]]


def consume(n: Any, group: str) -> None:
    n.kcat("-C", "-t", "shop.old", "-o", "stored", "-X", f"group.id={group}", "-X", "auto.offset.reset=earliest", "-e")
    wait(lambda: group in [each["name"] for each in n.http("GET", "/v1/flows?topic=shop.old")[1]["items"][0]["groups"]])


def test_a_topic_retires() -> None:
    with Node("--set", "group-lag-interval=500ms") as n:
        apply(n, None, team("shop"), topic("shop.old", "shop"), topic("shop.new", "shop"), WEB, WIDE, READERS)
        n.produce("shop.old", ["a"])
        consume(n, "billing")
        assert "deprecated" not in n.http("GET", "/v1/topics/shop.old")[1]["document"] and not findings(n, "topic.deprecated")
        for wrong in ({}, {"successor": "shop.old"}, {"sunset": "2027-02-30"}, {"sunset": "soon"}):
            body = send(n, None, "POST", "/v1/plan", {"documents": [old(**wrong)]})[1]
            assert "/deprecated" in body["errors"][0]["pointer"], body

        text = "{kind: Topic, name: shop.old, team: shop, value: {format: bytes}, deprecated: {successor: shop.new, sunset: 2999-06-30}}"
        plan = writ(n, "plan", "-f", "-", stdin=text).stdout
        for line in ("deprecated (successor shop.new, sunset 2999-06-30)", "the Producer web of the team shop writes it",
                     "may write it through shop.*", "the Grant readers allows reading it", "the group billing read", "anonymous of the service web wrote"):
            assert line in plan, plan
        writ(n, "apply", "-f", "-", stdin=text)
        assert n.http("GET", "/v1/activity/topics?search=shop.old")[1]["items"][0]["deprecated"] == DEPRECATED
        assert findings(n, "topic.deprecated") == [
            "is deprecated (successor shop.new, sunset 2999-06-30)", "declared: the Grant readers allows reading it",
            "declared: the Producer web of the team shop writes it", "observed: the group billing read",
            "observed: the principal anonymous read", "observed: the principal anonymous wrote"]
        assert not findings(n, "topic.past-sunset") and not findings(n, "topic.bad-successor")

        apply(n, None, {"kind": "Policy", "name": "hooks", "webhooks": {"hosts": ["hooks.example"]}})
        hook = {"kind": "Webhook", "name": "hook", "team": "shop", "topic": "shop.old", "url": "https://hooks.example/"}
        for new in ({**WEB, "name": "app"}, {**WIDE, "name": "all"}, {**READERS, "name": "more"}, hook):
            assert [code for code, _ in impacts(n, None, new)] == ["deprecated.new-use"], new
        for known in ({**WEB, "description": "x"}, {**WIDE, "topics": ["s*"]}, {**READERS, "name": "no", "effect": "deny"}):
            assert not impacts(n, None, known), known

        _, document, fields = n.http("GET", "/v1/asyncapi.json?observed=false")
        shown = document["channels"]["shop.old"]["x-writ-deprecated"]
        assert sorted(each["name"] for each in shown["documents"]) == ["readers", "web", "wide"], shown
        assert "deprecated" in document["operations"]["receive.shop.old"]["summary"]
        assert "summary" not in document["operations"]["receive.shop.new"]
        writ(n, "delete", "producer", "wide")
        assert n.http("GET", "/v1/asyncapi.json?observed=false")[2]["ETag"] != fields["ETag"]
        exported = writ(n, "export", "--asyncapi").stdout
        apply(n, None, topic("shop.old", "shop"))
        assert not findings(n, "topic.deprecated")
        writ(n, "apply", "-f", "-", stdin=exported)
        assert n.http("GET", "/v1/topics/shop.old")[1]["document"]["deprecated"] == DEPRECATED

        apply(n, None, old(successor="shop.new", sunset="2020-01-01T10:00:00+01:00"))
        assert findings(n, "topic.past-sunset") == ["its sunset was 2020-01-01T09:00:00.000Z"]
        n.produce("shop.old", ["b"])
        assert n.kcat("-C", "-t", "shop.old", "-e").stdout.split() == ["a", "b"]
        circle = topic("shop.new", "shop", deprecated={"successor": "shop.old"})
        assert "the successor shop.old is itself deprecated" in dict(impacts(n, None, circle))["deprecated.successor"]
        apply(n, None, circle)
        assert len(findings(n, "topic.bad-successor")) == 2
        writ(n, "delete", "topic", "shop.new", "--accept", "loses-records")
        assert findings(n, "topic.bad-successor") == ["its successor shop.new does not exist"]


def test_nothing_hidden_is_named() -> None:
    with Node("--set", "group-lag-interval=500ms") as n:
        hidden = topic("hr.next", "hr", deprecated={"successor": "hr.secret"})
        set_up(n, "ada sam", admins("ada"), team("shop", "sam"), team("hr"), topic("shop.old", "shop"), hidden, WEB, READERS)
        n.produce("shop.old", ["a"])
        consume(n, "secret-group")
        for name in ("hr.next", "hr.absent"):
            warning = dict(impacts(n, "sam", old(successor=name)))["deprecated.successor"]
            assert warning == f"the successor {name} does not exist, or you may not view it"
        apply(n, "sam", old(successor="hr.next"))
        viewer = writ(n, "token", "add", "viewer", "--role", "viewer", "--prefix", "shop.").stdout.strip()
        assert "observed: the group secret-group read" in findings(n, "topic.deprecated")
        for path in ("/v1/findings", "/v1/flows", "/v1/asyncapi.json?topic=shop.*"):
            status, body = send(n, viewer, "GET", path)
            assert status == 200 and "hr.next" in json.dumps(body) and "secret" not in json.dumps(body), (path, body)


if __name__ == "__main__":
    main(sys.modules[__name__])
