"""A change of access is approved by its effect, and a plan shows that effect."""
import contextlib
import sys
from collections.abc import Iterator
from typing import Any

from suites import suite
from support.team_member import MemberNode
from support.teams import (
    accept,
    admins,
    apply,
    pending,
    request,
    send,
    set_up,
    team,
    token,
    topic,
)
from support.users import user, writ_as

from node import main, wait

CASE_DEFAULTS = suite("gate")
TEAMS = {"shop": ("sam", "ivy"), "billing": ("bob",), "hr": ("hanna",)}
VALUE = {"format": "json", "schema": {"type": "object", "properties": {"email": {"type": "string"}, "n": {"type": "integer"}}}}
MASK = {"mode": "mask", "show": ["/n"]}
Document = dict[str, Any]


@contextlib.contextmanager
def shared() -> Iterator[tuple[MemberNode]]:
    with MemberNode() as n:
        set_up(n, "ada sam ivy bob hanna", admins("ada"), *(team(name, *members) for name, members in TEAMS.items()),
               *(policy(f"{name}.", owner=name, discoverable=True, webhooks={"hosts": ["*"]}) for name in TEAMS))
        yield (n,)


def policy(prefix: str, **fields: Any) -> Document:
    return {"kind": "Policy", "name": prefix.strip("."), "prefix": prefix, **fields}


def run(n: Any, who: str, *words: str) -> str:
    done = writ_as(n, user(who), *words)
    assert done.returncode == 0, done
    return str(done.stdout)


def add_token(n: Any, who: str, name: str) -> str:
    return run(n, who, "token", "add", name).split()[0]


def can(n: Any, who: str, operation: str, name: str, resource: str = "topic") -> bool:
    return bool(n.http("GET", f"/v1/access/can?principal={who}&operation={operation}&resource={resource}&name={name}")[1]["allowed"])


def register(n: Any, who: str | None, subject: str) -> None:
    """A new cluster's registry is not ready at once."""
    wait(lambda: send(n, who, "POST", f"/subjects/{subject}/versions", {"schema": '"string"'})[0] == 200)


def allow(name: str, who: list[str], *topics: str, **more: Any) -> Document:
    return {"kind": "Grant", "name": name, "principals": who, "operations": ["read"], "topics": topics, **more}


def deny(name: str, who: list[str], *topics: str, **more: Any) -> Document:
    return allow(name, who, *topics, effect="deny", **more)


def planned(n: Any, who: str | None, *documents: Document) -> list[tuple[str, bool]]:
    plan = send(n, who, "POST", "/v1/plan", {"documents": documents})[1]
    return [(item["text"], item["needs_approval"]) for item in plan.get("access", [])]


def rejected(n: Any, who: str, *documents: Document) -> str:
    status, body = send(n, who, "POST", "/v1/apply", {"documents": documents})
    assert status == 422, body
    return str(body["errors"][0]["detail"])


def test_the_plan_and_the_pending_change_show_the_difference(n: Any) -> None:
    apply(n, "sam", topic("shop.orders", "shop"))
    wanted = allow("orders", ["team:billing"], "shop.orders")
    assert planned(n, "bob", wanted) == [("team billing gains read on shop.orders", True)]
    assert planned(n, "sam", wanted) == [("team billing gains read on shop.orders", False)]
    change = request(n, "bob", wanted)
    assert [item["text"] for item in send(n, "sam", "GET", f"/v1/changes/{change}")[1]["access"]] == [
        "team billing gains read on shop.orders"]
    assert "gains" in run(n, "sam", "change", "show", str(change))
    assert accept(n, "sam", change) == "done"
    assert planned(n, "sam", {**wanted, "principals": ["bob"]}) == [
        ("bob gains read on shop.orders", False), ("team billing loses read on shop.orders", False)]


def test_only_a_gain_waits(n: Any) -> None:
    apply(n, None, topic("shop.in.a", "shop"), topic("hr.in", "hr"),
          allow("wide", ["team:billing"], "shop.in.*", "hr.in", hosts=["10.0.0.0/8"]))
    apply(n, "sam", topic("shop.in.b", "shop"))
    apply(n, "bob", allow("wide", ["team:billing"], "shop.in.*", "shop.in.b", "hr.in", hosts=["10.0.0.0/8"], description="why"))
    apply(n, "bob", allow("wide", ["team:billing"], "shop.in.*", "hr.in", hosts=["10.1.0.0/16"]))
    apply(n, "bob", allow("covered", ["team:billing"], "shop.in.a", hosts=["10.1.2.3"]))
    for future in "shop.in.*", "shop.in.z*", "shop.in.z":
        request(n, "bob", allow("outlives", ["team:billing"], future, hosts=["10.1.0.0/16"]))
    for wider in (allow("copy", ["team:billing"], "hr.in", hosts=["10.1.0.0/16"]), allow("covered", ["team:billing"], "shop.in.a"),
                  allow("covered", ["team:billing", "bob"], "shop.in.a", hosts=["10.1.2.3"]),
                  allow("covered", ["team:billing"], "shop.in.a", hosts=["10.1.2.3"], operations=["read", "write"])):
        assert any(waits for _, waits in planned(n, "bob", wider)), wider
    request(n, "hanna", allow("for-others", ["team:billing"], "shop.in.a", hosts=["10.1.2.3"]))
    apply(n, "hanna", allow("wide", ["team:billing"], "shop.in.*", hosts=["10.1.0.0/16"]))
    request(n, "hanna", allow("wide", ["team:billing"], "shop.in.a", hosts=["10.1.0.0/16"]))


def test_only_an_administrator_ends_an_administrators_deny(n: Any) -> None:
    ci = add_token(n, "sam", "team/shop/denies")
    apply(n, "sam", topic("shop.pay", "shop"), topic("shop.other", "shop"))
    apply(n, "ada", deny("shop.no", ["ivy"], "shop.pay"))
    apply(n, "sam", deny("shop.no", ["ivy", "bob"], "shop.pay"), deny("copy-of-no", ["ivy", "bob"], "shop.pay"))
    for weaker in (deny("shop.no", ["bob"], "shop.pay"), deny("shop.no", ["ivy", "bob"], "shop.other"),
                   allow("shop.no", ["ivy", "bob"], "shop.pay"), deny("shop.no", ["ivy", "bob"], "shop.pay", hosts=["10.0.0.1"]),
                   deny("shop.no", ["ivy", "bob"], "shop.pay", operations=["write"])):
        assert accept(n, "sam", request(n, "ivy", weaker)) != "done"
    apply(n, None, team("on-call", "ada"))
    token(n, None, "second-site", "standby", "second-site")
    for everybody in "*", "ada", "team:on-call", "second-site":
        request(n, "sam", deny("shop.no", ["ivy", "bob", everybody], "shop.pay"))
    pending(send(n, ci, "POST", "/v1/apply", {"documents": [], "prune": True, "scope": "shop.no"}))
    assert send(n, "ivy", "DELETE", "/v1/grants/copy-of-no")[0] == 204
    change = pending(send(n, "ivy", "DELETE", "/v1/grants/shop.no"))
    assert not can(n, "ivy", "read", "shop.pay")
    assert accept(n, "ada", change) == "done"
    assert can(n, "ivy", "read", "shop.pay")

    apply(n, "sam", deny("shop.no", ["ivy"], "shop.pay"))
    apply(n, "ada", deny("shop.no", ["ivy"], "shop.pay", description="and it stays"))
    pending(send(n, "sam", "DELETE", "/v1/grants/shop.no"))


def test_leaving_a_team_waits_only_if_it_lifts_a_deny(n: Any) -> None:
    apply(n, None, team("temps", "bob", "tim", "tom"), topic("hr.temps", "hr"), allow("tim", ["tim"], "hr.temps"),
          deny("no-temps", ["team:temps"], "hr.t*"))
    apply(n, "bob", team("temps", "bob", "tim"))
    assert ("tim gains read on hr.t*, because a deny ends", False) in planned(n, "ada", team("temps", "bob"))
    lake = {"kind": "Grant", "name": "lake", "principals": ["team:lake"], "operations": ["read"], "topics": ["*"]}
    lines = [line for line, _ in planned(n, "ada", team("lake", "lea"), lake) if line.startswith("team lake gains")]
    assert lines == ["team lake gains read on all topics"], lines
    assert accept(n, "hanna", request(n, "bob", team("temps", "bob"))) != "done"
    apply(n, None, allow("tim", ["tim"], "hr.to-come"))
    request(n, "bob", team("temps", "bob"))
    apply(n, None, team("temps"))


def test_leaving_a_team_reveals_no_denied_name(n: Any) -> None:
    apply(n, None, policy("vault.", owner="hr"), team("guests", "bob", "hanna"), topic("vault.secret", "hr"))
    apply(n, "hanna", deny("no-guests", ["team:guests"], "vault.secret"))
    status, body = send(n, "bob", "POST", "/v1/apply", {"documents": [team("guests", "bob")]})
    shown = send(n, "bob", "GET", f"/v1/changes/{pending((status, body))}")[1]
    assert "vault.secret" not in f"{body} {shown}", (body, shown)


def test_a_prefix_reaches_shared_subjects_and_reserved_names(n: Any) -> None:
    apply(n, None, topic("far.a", "shop"), policy("far.hr.", owner="hr"), topic("near.a", "shop"))
    register(n, None, "near.money")
    apply(n, "sam", allow("near", ["app"], "near.*"))
    request(n, "sam", allow("near", ["app"], "near.*", operations=["write"]))
    assert accept(n, "ada", request(n, "sam", deny("far", ["app"], "far.*"))) == "done"
    request(n, "sam", deny("far", ["app"], "far.a"))
    assert send(n, "sam", "DELETE", "/v1/grants/far")[0] == 422


def test_a_teams_deny_spares_those_who_run_the_cluster(n: Any) -> None:
    apply(n, None, topic("shop.closed", "shop"), allow("closed", ["bob"], "shop.closed"))
    apply(n, "sam", deny("nobody", ["*"], "shop.closed"))
    assert can(n, "ada", "read", "shop.closed")
    assert not can(n, "bob", "read", "shop.closed")
    assert send(n, token(n, None, "backups", "operator", "backups"), "GET", "/v1/topics/shop.closed")[0] == 200
    apply(n, "ada", deny("nobody", ["*"], "shop.closed", description="not even administrators"))
    assert not can(n, "ada", "read", "shop.closed")


def test_a_team_cannot_end_the_clearance_of_backups(n: Any) -> None:
    def cleared(who: str, *topics: str) -> Document:
        return {"kind": "Grant", "name": f"{who}-cleared", "principals": [who], "topics": topics, "personal": True}

    apply(n, None, topic("shop.saved", "shop"), topic("shop.saved-too", "shop"),
          {"kind": "Grant", "name": "saver", "principals": ["saver"], "role": "operator"},
          cleared("saver", "shop.saved", "shop.saved-too"), cleared("bob", "shop.saved"))
    request(n, "sam", cleared("saver", "shop.saved"))
    assert accept(n, "ada", pending(send(n, "sam", "DELETE", "/v1/grants/saver-cleared"))) == "done"
    assert send(n, "sam", "DELETE", "/v1/grants/bob-cleared")[0] == 204
    for holders in ({"principals": ["*"]}, {"principals": [], "issuer_groups": ["backups"]}):
        apply(n, None, {**cleared("many", "shop.saved"), **holders})
        change = pending(send(n, "sam", "DELETE", "/v1/grants/many-cleared"))
        assert "the change ends clearance" in str(send(n, "ada", "GET", f"/v1/changes/{change}"))
        assert accept(n, "ada", change) == "done"
    apply(n, None, team("savers", "saver"), {**cleared("savers", "shop.saved"), "principals": ["team:savers"]})
    pending(send(n, "sam", "DELETE", "/v1/grants/savers-cleared"))


def test_each_writer_of_a_producer_needs_the_topics_team(n: Any) -> None:
    def producer(*principals: str, topics: tuple[str, ...] = ("shop.bills",)) -> Document:
        return {"kind": "Producer", "name": "invoicer", "team": "billing", "topics": topics, "principals": principals}
    both = ("shop.bills", "billing.own")
    apply(n, None, topic("shop.bills", "shop"), topic("billing.own", "billing"))
    assert accept(n, "sam", request(n, "bob", producer("one"))) == "done"
    assert planned(n, "bob", producer("one", "two")) == [("two gains write on shop.bills", True)]
    assert accept(n, "sam", request(n, "bob", producer("one", "two"))) == "done"
    apply(n, "bob", producer("one", "two", topics=both))
    assert "not a member" in rejected(n, "sam", producer("one", topics=both))
    assert "not a member" in rejected(n, "sam", producer("one", "two"))
    assert send(n, "sam", "DELETE", "/v1/producers/invoicer")[0] == 422
    apply(n, "sam", producer("one", "two", topics=("billing.own",)))
    assert not can(n, "one", "write", "shop.bills")
    apply(n, None, producer("one", "two"))
    assert "not a member" in rejected(n, "sam", producer("one", "three"))
    apply(n, "sam", producer("one"))
    assert send(n, "sam", "DELETE", "/v1/producers/invoicer")[0] == 204


def test_the_former_team_of_a_topic_cannot_widen_what_it_keeps(n: Any) -> None:
    writer = {"kind": "Producer", "name": "mover", "team": "shop", "topics": ["shop.moved*"], "principals": ["app"]}
    apply(n, "sam", topic("shop.moved", "shop"), topic("shop.moved-not", "shop"), writer)
    assert ("app keeps write on shop.moved* through the Producer mover", False) in planned(n, "ada", topic("shop.moved", "hr"))
    apply(n, "ada", topic("shop.moved", "hr"))
    apply(n, "sam", {**writer, "description": "as before"})
    assert accept(n, "hanna", request(n, "sam", {**writer, "principals": ["app", "further"]})) == "done"


def test_a_webhook_gets_personal_data_only_from_somebody_with_clearance(n: Any) -> None:
    def hook(name: str) -> Document:
        return {"kind": "Webhook", "name": name, "team": "shop", "topic": f"shop.p.{name}", "url": "https://127.0.0.1:1/"}

    def plain(name: str) -> Document:
        return topic(f"shop.p.{name}", "shop", value=VALUE)

    def masked(name: str) -> Document:
        return topic(f"shop.p.{name}", "shop", value=VALUE, personal=MASK)
    ci = add_token(n, "sam", "team/shop/hooks")
    apply(n, None, {"kind": "Grant", "name": "cleared", "principals": ["team:shop"], "topics": ["shop.p.*"], "personal": True},
          policy("shop.p.", webhooks={"networks": ["127.0.0.1/32"]}))
    assert "personal data" in rejected(n, ci, masked("new"), hook("new"))
    apply(n, ci, plain("both"))
    assert "personal data" in rejected(n, ci, hook("both"), masked("both"))
    apply(n, ci, plain("later"), hook("later"))
    assert "personal data" in rejected(n, ci, masked("later"))
    apply(n, "sam", masked("later"), plain("chosen"), hook("chosen"))
    assert planned(n, ci, masked("chosen")) == [("Webhook chosen keeps unmasked read on shop.p.chosen", False)]
    apply(n, ci, masked("chosen"))


def test_every_team_approves_the_sharing_of_its_kind_of_pseudonym(n: Any) -> None:
    def hashed(name: str, kind: str = "email") -> Document:
        return topic(name, name.split(".", maxsplit=1)[0], value=VALUE,
                     personal={**MASK, "pseudonyms": {"/email": kind}})
    apply(n, "sam", hashed("shop.hashed"))
    apply(n, "bob", hashed("billing.apart", "payer"))
    response = send(n, "hanna", "POST", "/v1/apply", {"documents": [hashed("hr.hashed")]})
    assert "the team shop can then compute your pseudonyms of the kind email" in response[1]["detail"]
    assert accept(n, "sam", pending(response)) == "done"
    apply(n, "hanna", hashed("hr.hashed-too"))
    change = request(n, "bob", hashed("billing.hashed"))
    assert accept(n, "sam", change) == "change.waits"
    assert accept(n, "hanna", change) == "done"


def test_a_teams_token_changes_no_shared_subject(n: Any) -> None:
    ci = add_token(n, "sam", "team/shop/subjects")
    apply(n, None, {"kind": "Grant", "name": "money", "principals": ["team:shop"], "role": "owner", "topics": ["money"]})
    register(n, "sam", "money")
    assert send(n, ci, "GET", "/subjects/money/versions")[0] == 200
    for path, body in (("/config/money", {"compatibility": "NONE"}), ("/mode/money", {"mode": "READONLY"})):
        assert send(n, ci, "PUT", path, body)[0] == 403
        assert send(n, "sam", "PUT", path, body)[0] == 200


def test_an_access_request_covers_no_groups_of_a_later_team(n: Any) -> None:
    apply(n, "sam", topic("shop.asked", "shop"))
    asked = send(n, "bob", "POST", "/v1/topics/shop.asked/access-requests", {"reason": "invoices"})[1]
    grant = {"kind": "Grant", "name": asked["grant"], "principals": ["team:billing"], "role": "consumer",
             "topics": ["shop.asked"], "groups": ["billing*"]}
    assert accept(n, "sam", asked["change"]) == "done"
    assert can(n, "bob", "read", "billing-eu-app", "group")
    lines = planned(n, None, team("billing-eu"))
    assert ("team billing loses read, delete on groups named billing-eu*", False) in lines, lines
    apply(n, None, team("billing-eu"))
    assert not can(n, "bob", "read", "billing-eu-app", "group")
    assert can(n, "bob", "read", "billingapp", "group")
    assert send(n, None, "DELETE", f"/v1/grants/{grant['name']}")[0] == 204
    apply(n, None, grant)
    assert can(n, "bob", "read", "billingapp", "group") and not can(n, "bob", "read", "billing-eu-app", "group")


def test_a_grant_that_only_looks_like_an_access_request_keeps_its_groups(n: Any) -> None:
    written = {"kind": "Grant", "name": "access.reports", "principals": ["reports"], "role": "consumer",
               "topics": ["shop.reported"], "groups": ["*"]}
    for version in written, {**written, "description": "edited"}:
        apply(n, "ada", topic("shop.reported", "shop"), version)
        assert can(n, "reports", "read", "shop-reports", "group")


if __name__ == "__main__":
    main(sys.modules[__name__])
