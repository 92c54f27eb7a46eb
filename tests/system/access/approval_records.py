"""Who can approve a change, who learns its outcome, and what an auditor finds of it later."""
import base64
import contextlib
import json
import os
import re
import subprocess
import sys
import time
from collections.abc import Iterator
from typing import Any

from suites import suite
from support.team_member import MemberNode
from support.teams import (
    accept,
    admins,
    apply,
    can,
    grant,
    on_terminal,
    pending,
    policy,
    refusal,
    request,
    run,
    send,
    set_up,
    team,
    topic,
    user,
)

from node import BINARY, CHECK_SPEED, main

CASE_DEFAULTS = suite("gate")
TEAMS = {"shop": ("sam", "sue", "bea"), "billing": ("bob", "bea"), "growth": ("carol", "dan"), "hr": ("hanna",)}


def value(*currencies: str) -> dict[str, Any]:
    return {"format": "json", "schema": {"type": "object", "description": "x" * 1100,
                                         "properties": {"currency": {"enum": currencies}, "email": {"type": "string"}}}}


@contextlib.contextmanager
def shared() -> Iterator[tuple[MemberNode]]:
    with MemberNode() as n:
        set_up(n, "ada aud sam sue bea bob carol dan hanna", admins("ada"), grant("auditors", "aud", role="auditor"),
               *(team(name, *members) for name, members in TEAMS.items()),
               *(policy(f"{name}.", owner=name, discoverable=True, team_logins=True) for name in TEAMS))
        yield (n,)


def needs(n: Any, who: str, change: int) -> list[str]:
    return [row.split()[2] for row in run(n, who, "change", "list").splitlines() if row.split()[:1] == [str(change)]]


def audit(n: Any, *words: str) -> list[dict[str, Any]]:
    return [e for e in json.loads(run(n, "aud", "audit", "-o", "json", *words))["items"] if e["result"] == "done"]


def request_of_two_teams(n: Any, name: str) -> int:
    apply(n, "sam", topic(f"shop.{name}", "shop"))
    return request(n, "carol", grant(name, "team:growth", role="consumer", topics=[f"shop.{name}"], groups=[f"billing-{name}"]))


def test_two_teams_approve_their_parts(n: MemberNode) -> None:
    change = request_of_two_teams(n, "two")
    assert [needs(n, who, change) for who in ("sam", "bob", "dan", "hanna")] == [["shop,billing"]] * 3 + [[]]
    assert accept(n, "dan", change) == "change.other-person"
    assert "until the team shop approves" in run(n, "bob", "change", "accept", str(change))
    assert "until the team shop approves" in run(n, "bob", "change", "accept", str(change), code=1)
    assert needs(n, "bob", change) == ["shop"] and not can(n, "carol", "read", "shop.two")
    assert accept(n, "sam", change) == "done" and can(n, "carol", "read", "billing-two", "group")
    assert "sam approved it, and it was applied" in run(n, "dan", "change", "show", str(change), code=1)
    assert "change.waits" not in run(n, "aud", "audit", "--principal", "bob", "--target", f"Change/{change}")
    entries = audit(n, "--target", f"Change/{change}")
    assert [e["action"] for e in entries] == ["apply", "change.approve", "change.ask"]
    assert re.search(r" bob +change.approve ", run(n, "aud", "audit", "--target", f"Change/{change}"))
    with subprocess.Popen(["timeout", "60", BINARY, "audit", "--follow", "--action", "change.approve", "--target", f"Change/{change}",
                           "--server", n.me["admin"]],
                          env=dict(os.environ, WRIT_TOKEN=user("aud")), stdout=subprocess.PIPE, text=True) as follower:
        try:
            assert re.search(r" bob +change.approve ", next(line for line in follower.stdout or () if "change.approve" in line and " done " in line))
        finally:
            follower.terminate()
    assert sorted(entries[0]["detail"]["approvers"]) == ["bob", "sam"]
    for words in ("--principal", "bob"), ("--action", "change.approve"), ("--target", "shop.two"):
        assert audit(n, *words)[:2] == entries[:2], words


def test_an_approval_ends_when_its_author_leaves(n: MemberNode) -> None:
    change = request_of_two_teams(n, "stale")
    assert accept(n, "sue", change) == "change.waits"
    apply(n, "ada", team("shop", "sam", "bea"))
    assert accept(n, "bob", change) == "change.waits" and needs(n, "carol", change) == ["shop"]
    run(n, "bob", "change", "refuse", str(change))
    apply(n, "ada", team("shop", *TEAMS["shop"]))


def test_a_refusal_reaches_the_requesting_team(n: MemberNode) -> None:
    apply(n, "sam", topic("shop.no", "shop"))
    change = send(n, "carol", "POST", "/v1/topics/shop.no/access-requests", {"reason": "plans"})[1]["change"]
    assert send(n, "dan", "GET", f"/v1/changes/{change}")[1]["body"] is None
    assert send(n, "dan", "POST", f"/v1/changes/{change}/refuse")[0] >= 400
    run(n, "sam", "change", "refuse", str(change), "--reason", "use shop.plans")
    for who in "carol", "dan":
        text = run(n, who, "change", "show", str(change), code=1)
        assert "sam refused it" in text and "use shop.plans" in text, text
        assert send(n, who, "GET", "/v1/changes")[1]["ended"][0]["id"] == change
        ended = send(n, who, "GET", f"/v1/changes/{change}")[1]["ended"]
        assert (ended["applied"], ended["decision"], ended["reason"]) == (False, "sam refused it", "use shop.plans"), ended
    assert "ended" not in send(n, "hanna", "GET", f"/v1/changes/{change}")[1]
    assert "refused" not in run(n, "hanna", "change", "show", str(change), code=1)


def test_requester_and_approver_learn_each_others_reasons(n: MemberNode) -> None:
    apply(n, "sam", topic("shop.why", "shop"))
    documents = [grant("why", "team:growth", operations=["read"], topics=["shop.why"])]

    def post(who: str, reason: str, path: str, body: Any) -> Any:
        headers = {"X-Writ-Reason": reason, "Authorization": "Basic " + base64.b64encode(user(who).encode()).decode()}
        return n.http("POST", path, body, token=False, headers=headers)[1]
    change = post("carol", "ticket 17", "/v1/apply", {"documents": documents})["change"]

    def reasons() -> list[Any]:
        shown = [send(n, who, "GET", f"/v1/changes/{change}")[1] for who in ("carol", "sam", "dan")]
        return [body.get("ended", body).get("reason") for body in shown]
    assert reasons() == ["ticket 17", "ticket 17", None]
    post("sam", "agreed", f"/v1/changes/{change}/accept", {})
    assert reasons() == ["agreed"] * 3
    detail = audit(n, "--target", f"Change/{change}")[0]["detail"]
    assert (detail["reason"], detail["approval_reason"]) == ("ticket 17", "agreed"), detail
    for _ in range(10):
        run(n, "dan", "change", "refuse", str(request(n, "dan", {**documents[0], "name": "more", "operations": ["write"]})))
    assert (change, True) in [(e["id"], e["applied"]) for e in send(n, "carol", "GET", "/v1/changes")[1]["ended"]]


def test_colleagues_do_not_see_a_request_for_another_team(n: MemberNode) -> None:
    apply(n, "hanna", topic("hr.pay", "hr"))
    change = request(n, "bea", grant("pay", "team:billing", operations=["read"], topics=["hr.pay"]))
    assert needs(n, "bob", change) == ["hr"] and needs(n, "sam", change) == []


def test_a_denied_colleague_does_not_see_the_change_of_a_topic(n: MemberNode) -> None:
    apply(n, "sam", topic("shop.closed", "shop", value=value("EUR")), grant("closed", "team:billing", operations=["read"], topics=["shop.closed"]))
    apply(n, "bob", {"kind": "Producer", "name": "closed", "team": "billing", "reads": [{"topic": "shop.closed", "fields": ["/currency"]}]})
    wider = topic("shop.closed", "shop", value=value("EUR", "CHF"))
    change = pending(send(n, "sam", "POST", "/v1/apply", {"documents": [wider], "accept": ["breaks-schema", "breaks-reader"]}))
    assert "CHF" in json.dumps(send(n, "sue", "GET", f"/v1/changes/{change}")[1]["changes"])
    apply(n, "ada", grant("not-sue", "sue", operations=["all"], topics=["shop.closed"], effect="deny"))
    assert send(n, "sue", "GET", f"/v1/changes/{change}")[0] == 404
    assert accept(n, "bob", change) == "done"
    assert ["shop.closed" in json.dumps(send(n, who, "GET", "/v1/changes")[1]) for who in ("sam", "sue")] == [True, False]


def test_a_colleague_learns_no_denied_name_from_a_change(n: MemberNode) -> None:
    apply(n, "ada", topic("hr.layoffs", "hr"), topic("hr.open", "hr"),
          grant("secrets", "sue", operations=["all"], topics=["shop.secret*", "hr.layoffs"], effect="deny"))
    waits = grant("waits", "team:shop", operations=["read"], topics=["hr.open"])
    for hidden, documents in (("hr.layoffs", [grant("waits", "team:shop", operations=["read"], topics=["hr.layoffs"])]),
                              ("shop.secret-new", [waits, topic("shop.secret-new", "shop")]),
                              ("shop.secret-last", [waits, *(topic(f"shop.plain-{i}", "shop") for i in range(25)), topic("shop.secret-last", "shop")])):
        change = request(n, "sam", *documents)
        shown = {who: json.dumps([send(n, who, "GET", f"/v1/changes{path}")[1] for path in ("", f"/{change}")]) for who in ("sam", "sue")}
        assert hidden in shown["sam"] and hidden not in shown["sue"], shown
        run(n, "sam", "change", "refuse", str(change))
        assert hidden not in json.dumps(send(n, "sue", "GET", "/v1/changes")[1])


def test_clearance_is_found_after_its_grant_and_team_are_deleted(n: MemberNode) -> None:
    apply(n, "ada", team("gone", "dan", "hanna"))
    apply(n, "sam", topic("shop.people", "shop", value=value("EUR"), personal={"mode": "mask", "show": ["/currency"]}))
    response = send(n, "hanna", "POST", "/v1/apply", {"documents": [grant("clear", "team:gone", topics=["shop.people"], personal=True)]})
    change = pending(response)
    assert "until an administrator approves" in response[1]["detail"] and needs(n, "sam", change) == ["administrator"]
    assert "until an administrator approves" in run(n, "sam", "change", "accept", str(change))
    assert accept(n, "ada", change) == "done"
    apply(n, "ada", grant("wide", "eve", operations=["read"], topics=["shop.p*"]))
    run(n, "ada", "delete", "grant", "clear")
    run(n, "ada", "delete", "team", "gone")
    text = on_terminal(n, "aud", "audit", "--target", "shop.people")
    assert "gains" in run(n, "aud", "audit", "--target", "shop.people")
    for line in (f"change {change}, approved by sam, ada", "team gone gains clearance on shop.people", "team gone loses clearance",
                 "eve gains read on shop.p*", "Grant/wide", '"role":"administrator"'):
        assert line in text, (line, text)
    deleted, created = (e["detail"]["documents"][0] for e in audit(n, "--target", "Team/gone"))
    assert deleted["old"]["members"] == created["new"]["members"] == ["dan", "hanna"]
    assert "Grant/" not in on_terminal(n, "aud", "audit", "--target", "Topic/shop.people")
    run(n, "aud", "audit", "verify")


def test_a_narrowed_grant_that_the_requester_may_not_see_keeps_its_old_form(n: MemberNode) -> None:
    apply(n, "ada", topic("shop.brief", "shop"), topic("hr.brief", "hr"), grant("both", "gus", operations=["read"], topics=["shop.brief", "hr.brief"]))
    assert "hr.brief" not in run(n, "sam", "delete", "topic", "shop.brief", "--now", "--accept", "loses-records")
    [document] = (d for d in audit(n, "--target", "Grant/both")[0]["detail"]["documents"] if d["new"])
    assert document["old"] and document["old"]["topics"] == ["shop.brief", "hr.brief"], document


def test_the_documents_of_an_entry_are_bounded_and_have_no_address(n: MemberNode) -> None:
    apply(n, "ada", policy("hr.hook", webhooks={"hosts": ["*"], "networks": ["127.0.0.0/8"]}), topic("hr.hook", "hr"),
          *(grant(f"many-{i}", "p" * 200, operations=["read"], topics=["hr.hook"]) for i in range(1000)),
          {"kind": "Webhook", "name": "hr-hook", "team": "hr", "topic": "hr.hook", "url": f"https://{n.inside}/s3cret"})
    detail = audit(n, "--target", "Webhook/hr-hook")[0]["detail"]
    documents = json.dumps(detail["documents"], separators=(",", ":"))
    assert detail["documents_omitted"] > 0 and len(documents) < 300_000 and "hr-hook" in documents and "s3cret" not in documents


def test_a_pending_update_shows_its_difference_and_is_named_to_the_next_job(n: MemberNode) -> None:
    apply(n, "sam", topic("shop.money", "shop", value=value("EUR")), grant("money", "team:billing", operations=["read"], topics=["shop.money"]))
    apply(n, "bob", {"kind": "Producer", "name": "pay", "team": "billing", "reads": [{"topic": "shop.money", "fields": ["/currency"]}]})
    wider = topic("shop.money", "shop", value=value("EUR", "CHF"))
    change = pending(send(n, "sam", "POST", "/v1/apply", {"documents": [wider], "accept": ["breaks-schema", "breaks-reader"]}))
    [field] = send(n, "bob", "GET", f"/v1/changes/{change}")[1]["changes"][0]["fields"]
    assert "CHF" in field["difference"][0] and "CHF" in run(n, "bob", "change", "show", str(change))
    assert f"already pending as change {change}, until the team billing" in refusal(n, "sue", wider)
    assert send(n, "sue", "POST", "/v1/plan", {"documents": [wider]})[1]["notices"][0]["code"] == "change.pending"
    assert "pending" not in refusal(n, "sue", topic("shop.money", "shop", value=value("EUR", "GBP")))
    assert accept(n, "bob", change) == "done"


def test_the_owner_of_a_prefix_moves_a_topic(n: MemberNode) -> None:
    apply(n, "ada", policy("shop.moves", deletion={"grace": "1h"}))
    apply(n, "sam", topic("shop.moves", "shop"))
    assert "not a member of the team billing" in refusal(n, "sam", topic("shop.moves", "billing"))
    refusal(n, "bob", topic("shop.moves", "billing"))
    apply(n, "bea", topic("shop.moves", "billing"))
    assert can(n, "bob", "write", "shop.moves") and not can(n, "sam", "write", "shop.moves")
    for who, code in ("bob", 0), ("ada", 1):
        run(n, who, "delete", "topic", "shop.moves", "--accept", "loses-records")
        run(n, "bob", "topic", "undelete", "shop.moves", code=code)


def test_the_team_of_a_topic_approves_for_its_future_dead_letters(n: MemberNode) -> None:
    apply(n, "sam", topic("shop.fails", "shop"))
    change = request(n, "carol", grant("letters", "team:growth", operations=["read"], topics=["shop.fails.dead.billing-x"]))
    assert "a future topic of the team shop" in run(n, "sam", "change", "list")
    assert accept(n, "sam", change) == "done"
    assert "letters" in run(n, "sam", "get", "grants")
    run(n, "sam", "delete", "grant", "letters")


def test_a_team_gives_access_to_its_future_topics(n: MemberNode) -> None:
    apply(n, "sam", grant("future", "gus", operations=["read"], topics=["shop.eu.*"]))
    assert "shop.eu.*" in run(n, "sue", "get", "grants") and "shop.eu.*" not in run(n, "bob", "get", "grants")
    run(n, "sue", "delete", "grant", "future")


def plan_seconds(n: Any, who: str, documents: list[dict[str, Any]]) -> float:
    began = time.monotonic()
    assert send(n, who, "POST", "/v1/plan", {"documents": documents})[0] == 200
    return time.monotonic() - began


def test_hidden_topics_are_searched_once_for_all_principals(n: MemberNode) -> None:
    apply(n, "ada", *(topic(f"hr.many-{i}", "hr", partitions=1) for i in range(600)),
          grant("one-of-many", "carol", operations=["read"], topics=["hr.many-0"]))
    documents = [grant(f"wide-{k}", "", principals=[f"u{k}-{i}" for i in range(200)], operations=["read"], topics=["hr.many-*"]) for k in range(10)]
    member, administrator = (min(plan_seconds(n, who, documents) for _ in range(5)) for who in ("carol", "ada"))
    assert member < 5 * administrator or not CHECK_SPEED, (member, administrator)


def test_a_member_without_effect_is_reported(n: MemberNode) -> None:
    for who in "*", "team:shop", "team/shop/web":
        [notice] = send(n, "ada", "POST", "/v1/plan", {"documents": [team("hr", "hanna", who)]})[1]["notices"]
        assert notice["code"] == "member.idle" and who in notice["detail"]


if __name__ == "__main__":
    main(sys.modules[__name__])
