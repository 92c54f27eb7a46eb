"""Teams and approvals: an approval covers what was shown, comes from a second person, and cannot be avoided by a name."""
import json
import os
import sys
from typing import Any

from suites import suite
from support.teams import (
    WRITER,
    accept,
    admins,
    apply,
    delete,
    pending,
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

# It lets the team create topics, without reserving their names.
CREATES = {"kind": "Policy", "name": "creates", "adopt": {"team": "shop"}}
OPENER = {"kind": "Producer", "name": "app", "team": "shop", "topics": ["hr.news"], "principals": ["app"]}


def policy(approval: Any, **more: str) -> dict[str, Any]:
    return {"kind": "Policy", "name": "two", "prefix": "shop.", "deletion": {"approval": approval, **more}}


def fill(n: Any, *names: str) -> None:
    apply(n, None, *(topic(name, "shop") for name in names))
    for name in names:
        n.produce(name, ["1"])


def test_an_approval_covers_what_was_shown() -> None:
    with Node() as n:
        set_up(n, "ada sam hanna", admins("ada", "leaver"), team("shop", "sam"), team("hr", "hanna"), topic("hr.news", "hr"),
               topic("shop.a", "shop"), WRITER, policy(True, grace="1h"))
        with_grant = request(n, "sam", OPENER, admins("ada", "leaver"))
        with_topic = request(n, "sam", OPENER, topic("shop.a", "shop"))
        by_prefix = request(n, "sam", {**OPENER, "name": "wide", "topics": ["hr.*"]})
        apply(n, None, admins("ada"), topic("shop.a", "shop", description="edited since"), topic("hr.pay", "hr"))
        assert accept(n, "ada", with_grant) != "done"
        assert "leaver" not in json.dumps(n.http("GET", "/v1/grants/admins")[1])
        said = writ_as(n, user("hanna"), "change", "accept", str(with_topic))
        assert said.returncode == 1 and "update Topic shop.a" in said.stderr and "change.stale" in said.stderr, said
        assert accept(n, "ada", by_prefix) == "change.stale"
        assert n.http("GET", "/v1/producers/app")[0] == 404

        both = request(n, "sam", OPENER, topic("shop.a", "shop", description="again"))
        shown = send(n, "hanna", "GET", f"/v1/changes/{both}")[1]
        assert shown["summary"] == "Producer app opens hr.news of the team hr\nalso: update Topic shop.a", shown
        assert shown["changes"][1]["fields"] == [{"pointer": "/description", "old": "edited since", "new": "again"}], shown
        apply(n, None, topic("shop.unrelated", "shop"))
        assert accept(n, "hanna", both) == "done"

        # The deletion of one topic is not that of its successor, and one that can be undone is not one that cannot.
        fill(n, "shop.b", "shop.c")
        first, undoable = delete(n, "sam", "shop.b"), delete(n, "sam", "shop.c")
        assert accept(n, "ada", pending(send(n, "sam", "DELETE", "/v1/topics/shop.b?accept=loses-records,no-grace"))) == "done"
        fill(n, "shop.b")
        assert accept(n, "ada", first) == "change.stale"
        assert accept(n, "ada", request(n, None, policy(True))) == "done"
        assert accept(n, "ada", undoable) == "change.stale"
        assert n.http("GET", "/v1/topics/shop.c")[0] == 200


def test_a_change_ends_with_its_credential() -> None:
    with Node() as n:
        set_up(n, "ada sam", admins("ada"), team("shop", "sam"), team("hr"), topic("hr.news", "hr"), WRITER, policy(True))
        by_token = request(n, token(n, None, "ci", "owner", "sam"), OPENER)
        writ(n, "token", "revoke", "ci")
        token(n, None, "ci", "administrator", "sam")
        assert accept(n, "ada", by_token) == "change.token-ended"

        by_user = request(n, "sam", OPENER)
        writ(n, "user", "remove", "sam")
        assert n.http("PUT", "/v1/users/sam", {"password": PASSWORD})[0] == 200
        assert accept(n, "ada", by_user) == "change.unknown"

        fill(n, "shop.a")
        by_root = delete(n, None, "shop.a")
        assert send(n, "ada", "POST", "/v1/rotate/token", {})[0] < 300
        assert send(n, "ada", "DELETE", "/v1/rotate/token")[0] == 204
        assert accept(n, "ada", by_root) == "change.token-ended"


def test_a_change_ends_with_its_password() -> None:
    with Node() as n:
        set_up(n, "ada sam ann", admins("ada"), team("shop", "sam", "ann"), team("hr"), topic("hr.news", "hr"))
        by_password = [request(n, "sam", {**OPENER, "name": name}) for name in ("one", "two")]
        by_token = request(n, token(n, None, "ci", "owner", "sam"), {**OPENER, "name": "ci"})
        by_other = request(n, "ann", {**OPENER, "name": "other"})
        writ(n, "user", "passwd", "sam")
        assert [c["id"] for c in n.http("GET", "/v1/changes")[1]["items"]] == [by_token, by_other]
        assert n.http("PUT", "/v1/users/sam", {"password": PASSWORD})[0] == 200
        for change in by_password:
            assert accept(n, "ada", change) == "change.unknown"
        assert n.http("GET", "/v1/producers/one")[0] == 404
        for change in (by_token, by_other, request(n, "sam", OPENER)):
            assert accept(n, "ada", change) == "done"


def test_a_name_belongs_to_the_longest_team() -> None:
    def grant(name: str, **names: Any) -> dict[str, Any]:
        return {"kind": "Grant", "name": name, "principals": ["app"], "operations": ["describe"], **names}
    with Node() as n:
        set_up(n, "ada sam pia", admins("ada"), team("shop", "sam"), team("shop-payments", "pia"), topic("shop.a", "shop"))
        apply(n, "sam", grant("own", groups=["shop-web-*", "shop-pay"], transactional_ids=["shop.*"], topics=["shop.*"]))
        apply(n, "pia", grant("theirs", groups=["shop-payments-*"]))
        for field in ("groups", "transactional_ids"):
            for pattern in ("shop*", "shop-*", "shop-pay*", "shop-payments", "shop-payments-1", "shop-payments-*"):
                for effect in ("allow", "deny"):
                    change = request(n, "sam", grant("g", effect=effect, **{field: [pattern]}))
        assert accept(n, "pia", change) == "done"
        assert send(n, "sam", "DELETE", "/v1/grants/theirs")[0] == 422
        request(n, "sam", grant("theirs", groups=["shop-web"]))
        request(n, "sam", grant("later", effect="deny", topics=["shop*"]))
        request(n, "pia", grant("up", groups=["shop-web-1"]))
        impacts = n.http("POST", "/v1/plan", {"documents": [team("shop-web")]})[1]["impact"]
        assert {i["code"] for i in impacts} == {"team.covered", "access.lost"} and "Grant own" in impacts[0]["detail"], impacts


def test_a_topic_does_not_take_over_a_subject() -> None:
    subjects = {"money": "money-value", "keys": "keys-key", "com.acme.Order": "com.acme.Order", "dev": ":.test:dev-value",
                "shop.given": "shop.given-value"}
    with Node() as n:
        set_up(n, "ada sam", admins("ada"), team("shop", "sam"), CREATES,
               {"kind": "Grant", "name": "g", "principals": ["team:shop"], "role": "owner", "topics": ["shop.*"]})
        for subject in subjects.values():
            assert n.http("POST", f"/subjects/{subject}/versions", {"schema": '"string"'})[0] == 200
        apply(n, "sam", topic("shop.given", "shop"))
        for name in list(subjects)[:-1]:
            plan = send(n, "sam", "POST", "/v1/plan", {"documents": [topic(name, "shop")]})[1]
            assert "needs-consent" in [i["code"] for i in plan["impact"]], plan
            change = request(n, "sam", topic(name, "shop"))
            assert send(n, "sam", "DELETE", f"/subjects/{subjects[name]}")[0] == 403
        assert accept(n, "ada", change) == "done"
        own = topic("own", "shop", value={"format": "avro", "schema": '"int"'})
        apply(n, "sam", own)
        assert send(n, "sam", "DELETE", "/v1/topics/own?accept=loses-records,no-grace")[0] == 204
        apply(n, "sam", own)


def test_a_quarantine_does_not_take_over_a_subject() -> None:
    with Node() as n:
        for name in ("new", "old"):
            assert n.http("POST", f"/subjects/{name}.quarantine-value/versions", {"schema": '"string"'})[0] == 200
        set_up(n, "ada sam", admins("ada"), team("shop", "sam"), CREATES, topic("old", "shop"))
        apply(n, "sam", topic("free", "shop", mode="quarantine"))
        for name in ("new", "old"):
            subject = f"/subjects/{name}.quarantine-value"
            change = request(n, "sam", topic(name, "shop", mode="quarantine"))
            assert send(n, "sam", "DELETE", subject)[0] == 403
            assert accept(n, "ada", change) == "done"
            assert send(n, "sam", "GET", f"{subject}/versions")[0] == 200


def test_a_retry_topic_does_not_take_over_a_subject() -> None:
    def register(who: str | None, subject: str) -> int:
        return send(n, who, "POST", f"/subjects/{subject}/versions", {"schema": '"string"'})[0]

    def hand_back(group: str) -> None:
        n.produce(f"shop.r.dead.{group}", ["x"], "-H", "writ-retry-reason=x")
        assert send(n, "sam", "GET", f"/v1/topics/shop.r.dead.{group}")[0] == 200

    def assert_unowned(node: Any) -> None:
        for subject in (*before, *after):
            assert send(node, "sam", "DELETE", f"/subjects/{subject}")[0] == 403, subject
            assert send(node, "sam", "DELETE", f"/subjects/{subject}?permanent=true")[0] == 403, subject

    def grant(group: str) -> dict[str, Any]:
        return {"kind": "Grant", "name": group, "principals": ["sam"], "role": "owner", "topics": [f"shop.r.dead.{group}"]}
    before = ("shop.r.dead.shop1-value", "shop.r.retry-1.shop1-key")
    after = (":.test:shop.r.dead.shop2-value", "shop.r.retry-1.shop2", "shop.r.dead.shop3-value")
    with Node() as n:
        set_up(n, "ada sam", admins("ada"), team("shop", "sam"),
               {"kind": "Grant", "name": "reader", "principals": ["anonymous"], "role": "consumer", "topics": ["shop.r"],
                "groups": ["shop*"]})
        assert all(register(None, subject) == 200 for subject in before)
        apply(n, None, topic("shop.r", "shop", retry=["1s"]))
        assert all(register(None, subject) == 200 for subject in after)
        assert send(n, None, "DELETE", "/subjects/shop.r.dead.shop3-value")[0] == 200
        for group in ("shop1", "shop2", "shop3", "shop4"):
            hand_back(group)
        assert_unowned(n)

        # A subject that is registered after its topic belongs to the team.
        assert register("sam", "shop.r.dead.shop4-value") == 200
        apply(n, "sam", grant("shop4"))
        change = request(n, "sam", grant("shop1"))

        assert send(n, "sam", "DELETE", "/v1/topics/shop.r.dead.shop3?accept=loses-records,no-grace")[0] == 204
        hand_back("shop3")
        apply(n, "sam", topic("shop.r", "shop", retry=["2s"]))
        n.call("term", "1")
        n.start()
        assert_unowned(n)
        saved = os.path.join(n.base, "backup")
        writ(n, "backup", saved)
        with Node() as restored:
            writ(restored, "restore", saved)
            writ(restored, "restore", "--open")
            assert_unowned(restored)
            assert send(restored, "sam", "DELETE", "/v1/grants/shop4")[0] == 204
            assert send(restored, "sam", "DELETE", "/subjects/shop.r.dead.shop4-value")[0] == 200
        assert accept(n, "ada", change) == "done"
        assert send(n, "sam", "DELETE", "/subjects/shop.r.dead.shop1-value")[0] == 200


def test_a_prefix_does_not_take_over_a_subject() -> None:
    def grant(name: str, role: str, prefix: str) -> dict[str, Any]:
        return {"kind": "Grant", "name": name, "principals": ["sam"], "role": role, "topics": [prefix]}
    with Node() as n:
        set_up(n, "ada sam", admins("ada"), team("shop", "sam"))
        assert send(n, None, "POST", "/subjects/shop.free-value/versions", {"schema": '"string"'})[0] == 200
        apply(n, None, topic("shop.a", "shop"))
        apply(n, "sam", grant("writes", "producer", "shop.*"))
        apply(n, "sam", grant("narrow", "owner", "shop.a*"))
        change = request(n, "sam", grant("wide", "owner", "shop.*"))
        assert send(n, "sam", "DELETE", "/subjects/shop.free-value")[0] == 403
        assert accept(n, "ada", change) == "done"
        assert send(n, "sam", "DELETE", "/subjects/shop.free-value")[0] == 200


def test_nobody_is_their_own_second_person() -> None:
    with Node() as n:
        set_up(n, "ada sam ann one two three", admins("ada"), team("shop", "sam", "ann"), WRITER, policy(True))
        fill(n, "shop.a", "shop.b", "shop.c")
        apply(n, "sam", team("shop", "sam", "ann", "one", "two"))
        apply(n, "one", team("shop", "sam", "ann", "one", "two", "three"))
        by_sam, by_one = delete(n, "sam", "shop.a"), delete(n, "one", "shop.b")
        n.call("term", "1")
        n.start()
        said = writ_as(n, user("one"), "change", "accept", str(by_sam))
        assert said.returncode == 1 and "does not count as a second person" in said.stderr, said
        assert accept(n, "sam", by_one) == accept(n, "two", by_one) == "change.other-person"
        assert accept(n, "ann", by_one) == "done"
        apply(n, "sam", team("shop", "sam", "ann", "two", "three"))
        assert accept(n, "three", by_sam) == "change.other-person", "removing the link between them hides nothing"
        assert accept(n, "two", delete(n, "ann", "shop.c")) == "done"

        saved = os.path.join(n.base, "backup")
        writ(n, "backup", saved)
        with Node() as restored:
            writ(restored, "restore", saved)
            writ(restored, "restore", "--open")
            assert accept(restored, "two", by_sam) == "change.other-person"
            apply(restored, "ada", team("shop", "sam", "ann"))
            apply(restored, "ada", team("shop", "sam", "ann", "two"))
            assert accept(restored, "two", by_sam) == "done"


def test_independent_binds_administrators() -> None:
    with Node() as n:
        set_up(n, "ada bob app spare", admins("ada", "bob", "made"), team("shop"), WRITER, policy(True))
        fill(n, "shop.a", "shop.b")
        own = token(n, "ada", "own", "administrator", "other")
        assert accept(n, own, delete(n, "ada", "shop.a")) == "done"

        apply(n, None, policy("independent"))
        assert n.http("GET", "/v1/policies/two")[1]["document"]["deletion"]["approval"] == "independent"
        assert send(n, "ada", "PUT", "/v1/users/made", {"password": PASSWORD})[0] == 200
        apply(n, "ada", team("shop", "app"), admins("ada", "bob", "made", "spare"))
        change, weaker = delete(n, "ada", "shop.b"), request(n, "ada", policy(True))
        for approver in (own, token(n, own, "indirect", "administrator", "bob"), "made", "app", "spare"):
            assert accept(n, approver, change) == accept(n, approver, weaker) == "change.other-person", approver
        assert accept(n, "ada", delete(n, own, "shop.b")) == "change.other-person"
        by_root = delete(n, None, "shop.b")
        for approver in ("bob", own, token(n, None, "second", "administrator", "second")):
            assert accept(n, approver, by_root) == "change.other-person"
        assert accept(n, "bob", change) == accept(n, None, weaker) == "done"
        assert n.http("POST", "/v1/apply", {"documents": [policy("yes")]})[0] == 422


def test_sponsors_end_with_their_user() -> None:
    with Node() as n:
        set_up(n, "ada one two", admins("ada"), team("shop"), WRITER, policy("independent"))
        fill(n, "shop.a")
        apply(n, "ada", admins("ada", "one", "two"))
        for remover, name, outcome in (("ada", "one", "change.other-person"), (None, "two", "done")):
            assert send(n, remover, "DELETE", f"/v1/users/{name}")[0] < 300
            assert n.http("PUT", f"/v1/users/{name}", {"password": PASSWORD})[0] == 200
            apply(n, remover, admins("ada", name))  # its role has ended with the user
            assert accept(n, name, delete(n, "ada", "shop.a")) == outcome


def test_only_administrators_admit_nodes() -> None:
    def add(c: Any, who: str) -> int:
        return ask(c, who, "POST", "/v1/join-tokens", {"lifetime": "1m"})[0]
    with Node("--set", "peer-listen=127.0.0.1:0") as n:
        assert add(n, token(n, None, "op", "operator", "op")) == 403
    with Cluster() as c:
        operator, administrator = (token(c, None, role, role, role) for role in ("operator", "administrator"))
        for node in c.status["nodes"]:
            c.asked = node
            assert add(c, operator) == 403
        c.asked = None
        assert add(c, administrator) == 201
        gone = next(n["id"] for n in c.http("GET", "/v1/nodes")[1]["items"] if not n["controller"])
        c.call("kill", str(gone))
        wait(lambda: c.http("GET", f"/v1/nodes/{gone}")[1]["fenced"])
        assert ask(c, operator, "POST", f"/v1/nodes/{gone}/replace")[0] == 403
        assert ask(c, administrator, "POST", f"/v1/nodes/{gone}/replace")[0] == 201


def test_the_audit_log_names_who_registered_a_schema() -> None:
    def register(title: str) -> dict[str, str]:
        return {"schemaType": "JSON", "schema": json.dumps({"type": "object", "title": title})}
    path = "/subjects/shop.a-value/versions"
    with Node() as n:
        set_up(n, "ada till", admins("ada"), team("shop"), {**WRITER, "principals": ["till", "anonymous"]},
               topic("shop.a", "shop", value={"format": "json", "schema": {"type": "object"}}),
               {"kind": "Policy", "name": "p", "proposals": "compatible"})
        assert n.http("POST", path, register("one"), token=False)[0] == 200
        assert send(n, "till", "POST", path, register("two"))[0] == 200
        wait(lambda: "schema registered by till" in writ(n, "audit").stdout)
        assert "schema registered by anonymous" in writ(n, "audit").stdout
        found = json.loads(writ(n, "audit", "--principal", "till", "-o", "json").stdout)["items"]
        assert [(e["target"], e["detail"]["registered_by"]) for e in found] == [("Topic/shop.a", "till")], found


if __name__ == "__main__":
    main(sys.modules[__name__])
