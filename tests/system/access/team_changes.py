"""Splitting, dissolving and founding teams: services keep working, or the plan says who loses what."""
import contextlib
import json
import shlex
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from suites import suite
from support.examples import example
from support.team_member import MemberNode
from support.teams import (
    accept,
    add_login,
    admins,
    apply,
    can,
    consume,
    grant,
    policy,
    producer,
    request,
    run,
    send,
    set_up,
    team,
    topic,
)

from node import main

CASE_DEFAULTS = suite("gate")
PAGE = "docs/how-to/policies.md"
TEAMS = {"shop": ("sam",), "billing": ("bob",), "growth": ("gus", "dan"), "hr": ("hanna", "hugo")}


@contextlib.contextmanager
def shared() -> Iterator[tuple[MemberNode]]:
    with MemberNode() as n:
        set_up(n, "ada sam bob gus dan hanna hugo erin", admins("ada"), *(team(name, *members) for name, members in TEAMS.items()),
               *(policy(f"{name}.", owner=name, discoverable=True, team_logins=True) for name in TEAMS))
        yield (n,)


def plan(n: Any, *documents: dict[str, Any]) -> tuple[list[str], str]:
    """The lines about access, and the text of all impacts."""
    body = send(n, "ada", "POST", "/v1/plan", {"documents": documents})[1]
    return [item["text"] for item in body.get("access", [])], "\n".join(item["detail"] for item in body["impact"])


def ask_for(n: Any, who: str, name: str) -> dict[str, Any]:
    return dict(send(n, who, "POST", f"/v1/topics/{name}/access-requests", {"reason": "a test"})[1])


def rights(n: Any, name: str, who: str) -> list[dict[str, Any]]:
    return [row for row in send(n, "ada", "GET", f"/v1/topics/{name}/rights")[1]["items"] if who in row["principals"]]


def test_the_manual_splits_and_dissolves_a_team(n: Any) -> None:
    old = add_login(n, "bob", "team/billing/refunder")
    apply(n, "bob", topic("billing.refunds", "billing"), topic("billing.invoices", "billing"),
          producer("refunder", "billing", old, "billing.refunds"))
    apply(n, "ada", topic("shop.returns", "shop"), grant("to-billing", "team:billing", operations=["read"], topics=["shop.returns"]),
          grant("not-billing", "team:billing", operations=["write"], topics=["shop.returns"], effect="deny"),
          grant("bob-keeps", "bob", role="owner", topics=["billing.*"]),
          {"kind": "Quota", "name": "of-billing", "principal": "team:billing", "partitions": 20})
    split = Path(n.base, "split.yaml")
    split.write_text(example(PAGE, "split"), "utf-8")
    lines = [item["text"] for item in json.loads(run(n, "ada", "plan", "-f", str(split), "-o", "json"))["access"]]
    assert [line for line in lines if line.startswith("Producer")] == ["Producer refunder keeps write on billing.refunds"], lines
    assert f"{old} keeps write on billing.refunds through the Producer refunder" in lines, lines
    assert "team/billing/* loses read, write on billing.refunds; if that is needed" in run(n, "ada", "apply", "-f", str(split))
    assert n.kcat_as(old, "-P", "-t", "billing.refunds", "-X", "message.timeout.ms=20000", stdin="refund\n").returncode == 0
    assert consume(n, add_login(n, "erin", "team/refunds/refunder"), "billing-refunder", "billing.refunds") == "refund\n"

    run(n, "bob", "token", "add", "team/billing/ci")
    waiting = request(n, "bob", grant("more", "team:billing", operations=["alter"], topics=["shop.returns"]))
    obstacles = run(n, "ada", "delete", "team", "billing", code=1)
    for remedy in "writ delete topic billing.invoices --now", "change its owner, or delete it", "see writ user list":
        assert remedy in obstacles, obstacles
    said = [run(n, "ada", *shlex.split(line)[1:]) for line in example(PAGE, "dissolve").splitlines()][-1]
    stays = ("the Grant not-billing, which denies access to team:billing", "the Quota of-billing, which limits team:billing",
             "the Grant bob-keeps, which gives bob access to the topics named billing.*",
             "the Grant refunds-old-group, which gives team:refunds access to the groups named billing-refunder")
    for text in "also: delete Grant to-billing", "team/billing/ci is revoked", f"pending change {waiting}", *stays:
        assert text in said, said
    inherited = plan(n, team("billing", "erin"))[1]
    assert all(f"it inherits {text}" in inherited for text in stays), inherited

    apply(n, "ada", team("billing", "dan"), topic("billing.new", "billing"))
    assert "offsets on topics that you may not view" in run(n, "dan", "describe", "group", "billing-refunder")
    assert "team refunds loses read on groups named billing-refunder" in run(n, "dan", "delete", "grant", "refunds-old-group")
    apply(n, "ada", team("billing", "bob"))


def test_a_login_writes_by_a_producer_of_its_team_or_of_the_topics(n: Any) -> None:
    login = add_login(n, "hanna", "team/hr/payroll")
    third = producer("third", "growth", login, "shop.pay")
    apply(n, "sam", topic("shop.pay", "shop"))
    lines, impacts = plan(n, third)
    assert f"{login} lacks write on shop.pay, because a login has no more than its team" in lines, lines
    assert "a Producer of its own team, or of the topic's" in impacts, impacts
    apply(n, "ada", third)
    assert not can(n, login, "write", "shop.pay")
    assert not rights(n, "shop.pay", login)
    apply(n, "sam", producer("own", "shop", login, "shop.pay"))
    assert can(n, login, "write", "shop.pay")
    assert not any(can(n, who, operation, "shop.pay") for who, operation in ((login, "read"), ("team/hr/other", "write"), ("hanna", "write")))
    assert f"{login} loses write on shop.pay" in plan(n, topic("shop.pay", "refunds-2"), team("refunds-2"))[1]
    apply(n, "sam", grant("no-hr", "team:hr", operations=["write"], topics=["shop.pay"], effect="deny"))
    assert not can(n, login, "write", "shop.pay")


def test_a_team_with_a_longer_name(n: Any) -> None:
    apply(n, "sam", topic("shop.orders", "shop"))
    asked = ask_for(n, "gus", "shop.orders")
    assert accept(n, "sam", asked["change"]) == "done"
    impacts, login = plan(n, team("growth-ml"))[1], add_login(n, "gus", "team/growth/ml")
    assert "on groups named growth-ml*; if that is needed, give it to team:growth with a Grant" in impacts, impacts
    kept = grant("growth-keeps", "team:growth", operations=["read"], groups=["growth-ml-scorer"])
    apply(n, "ada", team("growth-ml"), kept)
    assert can(n, login, "read", "growth-ml-scorer", "group") and not can(n, login, "read", "growth-ml-other", "group")
    impacts = plan(n, team("shop-eu"))[1]
    assert "team shop loses read, delete on groups named shop-eu*; if that is needed, give it to team:shop" in impacts, impacts


def test_a_request_shows_the_clearance_that_was_left(n: Any) -> None:
    value = {"format": "json", "schema": {"type": "object", "properties": {"email": {"type": "string"}}}}
    apply(n, "ada", topic("shop.customers", "shop", value=value, personal={"mode": "mask", "show": []}),
          grant("cleared", "team:hr", topics=["shop.customers"], personal=True),
          grant("reads", "team:hr", topics=["shop.customers"], operations=["read"]))
    assert [row["unmasked"] for row in rights(n, "shop.customers", "hanna")] == [True]
    assert "team hr keeps clearance on shop.customers through the Grant cleared" in run(n, "sam", "delete", "grant", "reads")
    assert "hanna" not in run(n, "ada", "personal", "list", "shop.customers", "-o", "json")
    shown = run(n, "sam", "change", "show", str(ask_for(n, "hanna", "shop.customers")["change"]))
    assert "team hr gains unmasked read on shop.customers through the Grant cleared" in " ".join(shown.split()), shown


def test_internal_topics_are_shown(n: Any) -> None:
    login = add_login(n, "sam", "team/shop/app")
    apply(n, "ada", grant("wide", "erin", operations=["read"], topics=["shop.*", "shop.app-x"]))
    lines = plan(n, {**producer("app", "shop", login), "groups": ["shop.app"], "internal": ["shop.app-*"]})[0]
    assert {f"{login} gains all operations on shop.app-*", "erin loses read on shop.app-*", "erin loses read on shop.app-x"} <= set(lines), lines


def test_the_last_members_leave(n: Any) -> None:
    apply(n, "ada", team("small", "hugo"))
    assert "no members any more" in plan(n, team("small"))[1]
    token = run(n, "hugo", "token", "add", "team/small/ci").split()[0]
    assert "writ token add team/small/ci" in run(n, "ada", "user", "remove", "hugo")
    assert "writ token add" in run(n, token, "get", "topics", code=1)


if __name__ == "__main__":
    main(sys.modules[__name__])
