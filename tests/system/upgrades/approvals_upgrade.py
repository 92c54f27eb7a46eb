"""The denies and pending changes of release 0.6.0, which approved a request by its fields."""
import sys
from typing import Any

from suites import needs
from support.releases import Upgraded
from support.teams import (
    accept,
    admins,
    apply,
    pending,
    request,
    send,
    set_up,
    team,
    topic,
)
from support.users import writ

import node


def grant(name: str, who: str, **more: Any) -> dict[str, Any]:
    return {"kind": "Grant", "name": name, "principals": [who], "operations": ["read"], "topics": ["shop.a"], **more}


@needs("0.6.0")
def test_changes_stay_pending_and_denies_get_their_authors() -> None:
    with Upgraded(1, "0.6.0") as c:
        set_up(c, "ada sam bob", admins("ada"), team("shop", "sam"), team("billing", "bob"), topic("shop.a", "shop"),
               grant("approved", "team:billing"))
        apply(c, "sam", grant("old", "eve", effect="deny"))
        changes = [request(c, "bob", document) for document in (
            grant("reads", "app", groups=["shop-x"]), grant("approved", "other"),
            {"kind": "Producer", "name": "app", "team": "billing", "topics": ["shop.a"], "principals": ["app"]})]
        c.restart_all()
        assert [accept(c, "sam", change) for change in changes] == ["done"] * 3
        apply(c, "sam", grant("new", "eve", effect="deny", operations=["write"]))
        writ(c, "backup", f"{c.base}/backup")
        with node.Node() as restored:
            writ(restored, "restore", f"{c.base}/backup")
            writ(restored, "restore", "--open")
            for n in c, restored:
                pending(send(n, "sam", "DELETE", "/v1/grants/old"))
                assert send(n, "sam", "DELETE", "/v1/grants/new")[0] == 204


@needs("0.6.0")
def test_teams_approve_their_parts_of_an_earlier_change() -> None:
    with Upgraded(1, "0.6.0") as c:
        set_up(c, "ada sam bob eve", admins("ada"), team("shop", "sam"), team("billing", "bob"), team("hr", "eve"),
               topic("shop.a", "shop"))
        change = request(c, "eve", grant("before", "app", groups=["billing-x"]))
        c.restart_all()
        assert [accept(c, who, change) for who in ("sam", "bob")] == ["change.waits", "done"]


@needs("0.6.0")
def test_an_earlier_request_keeps_its_groups() -> None:
    def requested(who: str) -> dict[str, Any]:
        return {"kind": "Grant", "name": f"access.{who}", "principals": [who], "role": "consumer", "topics": ["shop.a"],
                "groups": ["billing*"]}

    def may_read(who: str, group: str) -> bool:
        return bool(c.http("GET", f"/v1/access/can?principal={who}&operation=read&resource=group&name={group}")[1]["allowed"])

    with Upgraded(1, "0.6.0") as c:
        set_up(c, "ada sam bob", admins("ada"), team("shop", "sam"), team("billing-eu", "bob"), topic("shop.a", "shop"),
               requested("old"))
        c.restart_all()
        assert may_read("old", "billing-eu-app")
        apply(c, "ada", {**requested("old"), "description": "edited"})
        assert may_read("old", "billing-eu-app")


@needs("0.7.0")
def test_changes_that_todays_guards_would_stop_stay_approvable() -> None:
    def cents(kind: str, **more: Any) -> dict[str, Any]:
        value = {"format": "protobuf", "schema": f'syntax = "proto3"; message P {{ {kind} cents = 1; }}'}
        return topic("shop.cents", "shop", value=value, **more)

    def ask(name: str, *documents: dict[str, Any]) -> Any:
        needs_approval = {**grant(name, "app"), "topics": ["hr.a"]}
        return pending(send(c, "sam", "POST", "/v1/apply", {"documents": [needs_approval, *documents]}))

    with Upgraded(1, "0.7.0") as c:
        set_up(c, "ada sam eve", admins("ada"), team("shop", "sam"), team("hr", "eve"), topic("hr.a", "hr"), cents("int32"),
               topic("shop.moved", "shop"), topic("shop.gone", "shop"), {**grant("of-gone", "app"), "topics": ["shop.gone"]},
               {"kind": "Policy", "name": "shop", "prefix": "shop.", "owner": "shop", "deletion": {"approval": True}})
        apply(c, None, {"kind": "Producer", "name": "any", "team": "shop", "topics": ["shop.gone"], "principals": ["anonymous", "admin"]})
        writ(c, "send", "shop.gone", "x")
        changes = [ask("a", cents("int64")), ask("b", topic("shop.new", "shop")), ask("c", topic("shop.marked", "shop", edition=2027)),
                   pending(send(c, "sam", "DELETE", "/v1/topics/shop.gone?accept=loses-records"))]
        outdated = ask("d", topic("shop.moved", "shop", description="first"))
        c.restart_all()
        assert [accept(c, "ada", change) for change in changes] == ["done"] * 4
        apply(c, "ada", topic("shop.moved", "shop", description="second"))
        assert accept(c, "ada", outdated) == "change.stale"
        status, body = send(c, "sam", "POST", "/v1/apply", {"documents": [cents("bool")]})
        assert status == 422 and "breaks-schema" in str(body), body


if __name__ == "__main__":
    node.main(sys.modules[__name__])
