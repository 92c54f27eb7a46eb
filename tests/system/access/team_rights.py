"""What a team may do with what it owns, and where each of these rights ends."""
import contextlib
import json
import pathlib
import subprocess
import sys
from collections.abc import Iterator
from typing import Any

from suites import suite
from support.events_node import EventsNode
from support.team_member import MemberNode, kafka_login
from support.teams import (
    accept,
    add_login,
    admins,
    apply,
    consume,
    delete,
    on_terminal,
    request,
    run,
    send,
    set_up,
    team,
    topic,
)
from support.users import ask, user, writ, writ_as

from access.self_service import ask_access, can, grant, policy, producer, refusal
from node import main, wait

CASE_DEFAULTS = suite("gate")
JSON = {"format": "json", "schema": {"type": "object"}}
MOVED = {"access": "team", "key": {"partitioner": "any"}, "timestamp": {"past": "forever"}}
MASKED = {"value": {"format": "json", "schema": {"type": "object", "properties": {"email": {"type": "string"}, "n": {"type": "integer"}}}},
          "personal": {"mode": "mask", "show": ["/n"]}}


@contextlib.contextmanager
def shared() -> Iterator[tuple[MemberNode]]:
    with MemberNode("--set", "group-initial-rebalance-delay=0ms", "--set", "group-lag-interval=200ms") as n:
        set_up(n, "ada sam eve bob nina", admins("ada"), team("billing", "bob"),
               policy("billing.", owner="billing", team_logins=True))
        yield (n,)


def found(n: Any, name: str, *documents: dict[str, Any], **fields: Any) -> None:
    """A team of sam and eve, with its prefix."""
    apply(n, None, team(name, "sam", "eve"), policy(f"{name}.", owner=name, team_logins=True, **fields), *documents)


def post(n: Any, who: str, name: str) -> int:
    return send(n, who, "POST", f"/v1/topics/{name}/records", {"n": 1})[0]


def file_of(n: Any, *documents: dict[str, Any]) -> str:
    path = pathlib.Path(n.base, "documents.yaml")
    path.write_text("\n---\n".join(map(json.dumps, documents)), "utf-8")
    return str(path)


def add_token(n: Any, who: str, name: str) -> str:
    return run(n, who, "token", "add", name).split()[0]


def test_reading_and_writing(n: Any) -> None:
    found(n, "shop", topic("shop.a", "shop"), topic("shop.old", "shop", access="listed"), team("shop-two"),
          topic("shop.signed", "shop", signing={"required": True}), topic("shop.masked", "shop", **MASKED))
    web, foreign = add_login(n, "sam", "team/shop/web"), add_login(n, "bob", "team/billing/x")
    run(n, "sam", "send", "shop.a", "first")
    for who in "sam", web:
        n.kcat_as(who, "-P", "-t", "shop.a", "-X", "enable.idempotence=true", stdin="x\n")
        assert consume(n, who, f"shop-{len(who)}", "shop.a") == "first\n"
        assert post(n, who, "shop.a") == 200 and post(n, who, "shop.old") != 200 and post(n, who, "shop.signed") != 200
        assert can(n, who, "write", "shop.tx", "transactional_id")
        assert not any(can(n, who, "read", group, "group") for group in ("shopping", "shop-two", "shop-two-x", "billing"))
    assert post(n, "bob", "shop.a") == post(n, foreign, "shop.a") == 403
    assert not (can(n, web, "read", "shop.old") or can(n, web, "delete", "shop.a") or can(n, web, "read", "shop.a.quarantine"))
    assert not can(n, "bob", "read", "billing-x", "group"), "that team has no topic with access: team"
    run(n, "sam", "send", "shop.masked", '{"email": "a@example.com"}')
    assert "example.com" not in run(n, "sam", "read", "shop.masked") + consume(n, web, "shop-m", "shop.masked")

    apply(n, None, grant("shop-no", "team:shop", effect="deny", operations=["read", "write"], topics=["shop.a"], groups=["shop-no"]))
    assert post(n, "sam", "shop.a") == post(n, web, "shop.a") == 403 and not can(n, "sam", "read", "shop-no", "group")
    assert send(n, None, "DELETE", "/v1/grants/shop-no")[0] == 204
    apply(n, None, topic("shop.a", "billing"))
    assert [post(n, who, "shop.a") for who in ("sam", web, "bob", foreign)] == [403, 403, 200, 200]
    apply(n, None, topic("shop.a", "shop"))


def test_the_transactional_id_of_a_connect_cluster(n: Any) -> None:
    found(n, "cdc", topic("cdc.a", "cdc"), team("cdc-two"), team("connect-cluster-cdc.taken"))
    worker = add_login(n, "sam", "team/cdc/connect")
    assert can(n, worker, "write", "connect-cluster-cdc.connect", "transactional_id")
    assert not can(n, worker, "read", "connect-cluster-cdc.connect", "group")
    for group in "", "cdcx", "cdc-two", "billing", "cdc.taken":
        assert not can(n, worker, "write", "connect-cluster-" + group, "transactional_id"), group


def test_the_plan_names_who_gains_access(n: Any) -> None:
    def opened(who: str, document: dict[str, Any]) -> str:
        plan = json.loads(writ_as(n, user(who), "plan", "-f", file_of(n, document), "-o", "json").stdout)
        return " ".join(impact["detail"] for impact in plan["impact"] if impact["code"] == "opens")

    found(n, "cards", topic("cards.a", "cards", access="listed"), topic("cards.b", "billing"))
    logins = [add_login(n, "sam", f"team/cards/s{i}") for i in range(5)]
    moved = topic("cards.a", "cards", **MOVED)
    for text in opened("sam", moved), opened("ada", topic("cards.b", "cards")):
        assert all(text.count(login) == 1 for login in logins) and "read and write" in text and "billing" not in text, text
    assert "team/cards/" not in refusal(n, "bob", moved)
    apply(n, "sam", moved)
    assert opened("sam", {**moved, "description": "changed"}) == ""


def test_an_open_connection_loses_the_right(n: Any) -> None:
    """A Grant keeps the permission, so that only the contract can reject the record."""
    found(n, "open", topic("open.a", "open"), grant("open-eve", "eve", operations=["write"], topics=["open.a"]))
    login = [word for pair in kafka_login("eve").items() for word in ("-X", "=".join(pair))]
    with subprocess.Popen(["kcat", "-b", n.inside, *login, "-P", "-t", "open.a"], stdin=subprocess.PIPE, stderr=subprocess.DEVNULL) as kcat:
        assert kcat.stdin
        try:
            kcat.stdin.write(b"before\n" + b"\n" * 4096)  # kcat reads in blocks, and skips empty lines
            kcat.stdin.flush()
            wait(lambda: "before" in run(n, "sam", "read", "open.a"))
            apply(n, None, team("open", "sam"))
            kcat.communicate(b"after\n", timeout=120)
        finally:
            kcat.kill()
    assert kcat.returncode != 0 and "after" not in run(n, "sam", "read", "open.a")


def test_the_doctor_lists_shared_pseudonyms(n: Any) -> None:
    def with_kind(name: str, kind: str) -> dict[str, Any]:
        return topic(name, name.split(".", maxsplit=1)[0], value=MASKED["value"], personal=MASKED["personal"] | {"pseudonyms": {"/email": kind}})

    def listed(who: str | None) -> Any:
        return send(n, who, "GET", "/v1/findings")[1].get("shared_pseudonyms")

    found(n, "clinic", with_kind("clinic.a", "patient"), with_kind("clinic.b", "patient"), with_kind("clinic.c", "doctor"))
    assert listed(None) is None
    found(n, "lab", with_kind("lab.a", "patient"))
    assert listed(None) == listed("sam") == [{"kind": "patient", "teams": ["clinic", "lab"]}] and listed("bob") is None
    done = writ(n, "doctor")
    assert 'the teams clinic and lab use pseudonyms of the kind "patient"' in done.stderr and "patient" not in done.stdout, done


def test_owners_see_their_readers(n: Any) -> None:
    found(n, "news", topic("news.a", "news"), topic("news.old", "news", access="listed"), discoverable=True)
    reader = add_login(n, "bob", "team/billing/reader")
    for who in "bob", "nina":
        refused = writ_as(n, user(who), "read", "news.a")
        assert refused.returncode == 1 and not refused.stdout and refused.stderr.count("writ access request news.a") == 1, refused
    assert "access request" not in run(n, reader, "read", "news.a", code=1) + run(n, "bob", "read", "news.none", code=1)
    apply(n, "sam", producer("news", "news", "sam", "news.old"))
    for name in "news.a", "news.old":
        run(n, "sam", "send", name, "x")
        assert accept(n, "sam", ask_access(n, "bob", name)[1]["change"]) == "done"
        assert consume(n, reader, f"billing-{name}", name) == "x\n"

    def activity(who: str) -> list[tuple[int, bool]]:
        rows = send(n, who, "GET", "/v1/activity/topics?team=news&derived=false")[1]["items"]
        return [(row["groups"], row.get("groups_hidden", False)) for row in rows]

    def planned(who: str, name: str = "news.a") -> str:
        return run(n, who, "plan", "-f", file_of(n, topic(name, "news", retention={"time": "8d"})))

    wait(lambda: activity("sam") == [(1, False), (0, True)], seen=lambda: activity("sam"))
    assert activity("nina") == [(0, True), (0, True)]
    for who in "sam", add_token(n, "sam", "team/news/ci"):
        assert "read by the groups billing-news.a" in planned(who)
    old = writ_as(n, user("sam"), "plan", "-f", file_of(n, topic("news.old", "news", access="listed", retention={"time": "8d"})))
    assert old.returncode == 0 and "read by groups that are hidden" in old.stdout and "billing" not in old.stdout + old.stderr, old
    assert send(n, "sam", "GET", "/v1/groups/billing-news.a")[0] == 403
    flows = send(n, "sam", "GET", "/v1/flows?topic=news.a")[1]["items"][0]
    assert [(a["principal"], a["used"]) for a in flows["allowed"] if "grant" in a] == [("team:billing", True)] and not flows["differences"], flows
    assert {a["principal"] for a in flows["allowed"] if "grant" not in a} == {"team:news"}, flows
    apply(n, None, grant("news-no", "eve", effect="deny", operations=["describe"], groups=["billing-news.a"]))
    assert activity("eve")[0] == (0, True) and "billing-news" not in planned("eve")
    assert "impact: Topic news.a: read by groups that are hidden" in planned("eve")
    apply(n, None, grant("news-no", "nina", effect="deny", operations=["read"], topics=["news.a"]))
    assert "access request" not in run(n, "nina", "read", "news.a", code=1)


def test_redrives(n: Any) -> None:
    retried = {"retry": ["1h"], "value": JSON}
    names = ("jobs.a", "jobs.old", "jobs.masked", "jobs.signed", "jobs.kept")
    found(n, "jobs", topic("jobs.a", "jobs", **retried), topic("jobs.old", "jobs", access="listed", **retried),
          topic("jobs.masked", "jobs", **retried | MASKED), topic("jobs.signed", "jobs", signing={"required": True}, **retried),
          topic("jobs.kept", "jobs", **retried), policy("jobs.kept", deletion={"approval": True}),
          grant("jobs-billing", "team:billing", role="consumer", topics=list(names), groups=["billing*"]))

    def give_up(who: str, name: str, group: str) -> None:
        n.kcat_as(who, "-P", "-t", f"{name}.dead.{group}", "-H", "writ-retry-reason=bug", stdin="{}\n")

    def redrive(name: str, group: str = "billing-j", code: int = 1) -> str:
        return run(n, "bob", "redrive", name, "--group", group, code=code)

    for name in names:
        give_up("bob", name, "billing-j")
    give_up("sam", "jobs.a", "jobs-own")
    for name in "jobs.old", "jobs.masked", "jobs.kept":
        redrive(name)
    redrive("jobs.a", "jobs-own")
    run(n, "bob", "redrive", "jobs.a", code=1)
    assert "0 records went" in redrive("jobs.signed")
    for operation, name in ("write", "jobs.a.retry-*"), ("delete", "jobs.a.dead.*"), ("alter", "jobs.a"):
        apply(n, None, grant("jobs-no", "bob", effect="deny", operations=[operation], topics=[name]))
        redrive("jobs.a")
    assert send(n, None, "DELETE", "/v1/grants/jobs-no")[0] == 204
    assert send(n, "bob", "GET", "/v1/access/action?action=group.redrive&name=billing-j&topic=jobs.a")[1]["allowed"]
    assert "1 record went into jobs.a.retry-1.billing-j" in redrive("jobs.a", code=0)
    assert post(n, "bob", "jobs.a") == 403 and not can(n, "bob", "write", "jobs.a.retry-1.jobs-own")


def test_a_token_applies_only_its_teams_documents(n: Any) -> None:
    found(n, "web", topic("web.old", "web", access="listed"), topic("web.masked", "web", **MASKED), deletion={"approval": True},
          webhooks={"networks": ["127.0.0.1/32"]})
    found(n, "other", topic("other.a", "other"))
    assert "are named team/" in run(n, "sam", "token", "add", "ci", "--role", "owner", code=1)
    for words in (("--role", "administrator"), ("--principal", "eve"), ("--prefix", "web.")):
        run(n, "sam", "token", "add", "team/web/ci", *words, code=1)
    for who in "bob", "nina", "ada", add_login(n, "sam", "team/web/app"):
        run(n, who, "token", "add", "team/web/ci", code=1)
    ci = add_token(n, "sam", "team/web/ci")
    assert "team/web/ci" in run(n, "eve", "token", "list") and "team/web/ci" not in run(n, "bob", "token", "list")
    run(n, "bob", "token", "revoke", "team/web/ci", code=1)

    own = (topic("web.a", "web"), producer("web-app", "web", "team/web/app", "web.a"), topic("web.old", "web", access="listed"),
           {**team("web", "eve", "sam"), "contact": "#web"}, grant("web-nina", "nina", role="consumer", topics=["web.a"], groups=["web-n"]))
    assert "3 to create" in run(n, ci, "plan", "-f", file_of(n, *own))
    assert "3 created" in run(n, ci, "apply", "-f", file_of(n, *own))
    for document in (topic("other.a", "other", partitions=2), topic("other.b", "other"), topic("web.a", "other"), team("new"),
                     producer("other-app", "other", "x", "other.a"), team("web", "sam", "eve", "nina"), team("web", "sam"),
                     topic("web.old", "web", partitions=2), topic("web.a", "web", access="listed"), policy("web.x"), admins("sam"),
                     grant("web-clear", "sam", topics=["web.masked"], personal=True)):
        refusal(n, ci, document)
    status, body = send(n, ci, "POST", "/v1/apply", {"documents": [topic("web.masked", "web", value=MASKED["value"])], "accept": ["reveals-data"]})
    assert status in (403, 422) and "personal data" in json.dumps(body), body
    hook = {"kind": "Webhook", "name": "web.h", "team": "web", "topic": "web.masked", "url": n.me["admin"] + "/healthz"}
    apply(n, ci, hook)
    apply(n, None, grant("web-cleared", "team:web", topics=["web.masked"], personal=True))
    assert "personal data" in refusal(n, ci, {**hook, "url": n.me["admin"] + "/readyz"})
    opening = request(n, ci, grant("web-other", "nina", operations=["read"], topics=["other.a"]))
    foreign = request(n, "bob", grant("web-bob", "bob", operations=["read"], topics=["web.a"]))
    for method, path in (("POST", f"changes/{foreign}/accept"), ("POST", f"changes/{opening}/accept"), ("POST", "tokens"),
                         ("POST", "topics/web.a/records"), ("GET", "topics/web.a/records"), ("POST", "topics/web.a/redrive"),
                         ("POST", "topics/web.a/cut"), ("POST", "erasures"), ("POST", "kafka"), ("GET", "rejections"),
                         ("PUT", "users/team%2Fweb%2Fapp"), ("DELETE", "teams/web"), ("DELETE", "topics/web.old"),
                         ("DELETE", "topics/other.a"), ("GET", "topics/other.a"), ("POST", "proposals/1/accept"),
                         ("GET", "webhooks/web.h/secret")):
        assert send(n, ci, method, f"/v1/{path}", {"n": 1} if method in ("POST", "PUT") else None)[0] == 403, path
    assert send(n, ci, "POST", f"/v1/changes/{foreign}/refuse")[0] == 404

    assert post(n, "sam", "web.a") == 200
    deletion = delete(n, ci, "web.a")
    assert accept(n, "sam", deletion) == "change.other-person" and accept(n, "eve", deletion) == "done"


def test_a_token_ends(n: Any) -> None:
    def works(token: str) -> bool:
        return bool(send(n, token, "GET", "/v1/teams")[0] == 200)

    apply(n, None, team("brief", "sam", "eve", "ada"))
    by_sam, by_eve, by_ada = (add_token(n, who, f"team/brief/{who}") for who in ("sam", "eve", "ada"))
    refusal(n, by_ada, policy("brief."))
    refusal(n, by_ada, topic("billing.a", "billing"))
    assert "team/brief/sam is revoked" in run(n, "eve", "apply", "-f", file_of(n, team("brief", "eve", "ada")))
    apply(n, "eve", team("brief", "sam", "eve", "ada"))
    run(n, "sam", "token", "revoke", "team/brief/ada")
    assert [works(token) for token in (by_sam, by_eve, by_ada)] == [False, True, False]
    statuses = [send(n, "sam", "POST", "/v1/tokens", {"name": f"team/brief/{i}", "role": "owner"}) for i in range(10)]
    assert [status for status, _ in statuses[:9]] == [201] * 9 and statuses[9][1]["code"] == "limit.tokens", statuses
    assert send(n, None, "DELETE", "/v1/teams/brief")[0] == 204
    apply(n, None, team("brief", "sam", "eve"))
    assert not works(by_eve)


def test_only_with_team_access_and_after_a_restore() -> None:
    with EventsNode() as n, EventsNode() as restored:
        set_up(n, "ada sam", admins("ada"), team("shop", "sam"), policy("shop.", owner="shop"), topic("shop.a", "shop", access="listed"))
        assert post(n, "sam", "shop.a") != 200 and not can(n, "sam", "read", "shop-g", "group")
        apply(n, "sam", topic("shop.a", "shop", **MOVED))
        assert post(n, "sam", "shop.a") == 200 and can(n, "sam", "read", "shop-g", "group")
        ci = add_token(n, "sam", "team/shop/ci")
        refusal(n, ci, topic("shop.b", "shop", access="listed"))
        writ(n, "backup", f"{n.base}/backup")
        writ(restored, "restore", f"{n.base}/backup")
        writ(restored, "restore", "--open")
        apply(restored, ci, topic("shop.b", "shop"))
        refusal(restored, ci, team("shop", "sam", "eve"))
        writ(n, "access", "off")
        refusal(n, ci, topic("shop.b", "shop"))


def denials(n: Any, who: str, login: str) -> dict[str, Any]:
    return {item["name"]: item for item in send(n, who, "GET", "/v1/access/preview")[1]["items"] if item["principal"] == login}


def client_error(n: Any, login: str, *words: str) -> str:
    settings = [word for pair in kafka_login(login).items() for word in ("-X", "=".join(pair))]
    return subprocess.run(["kcat", "-b", n.inside, *settings, *words], input="x", capture_output=True, text=True, timeout=60, check=False).stderr


def proposed_grant(denial: dict[str, Any]) -> Any:
    return json.loads(denial["remedy"].partition(" to apply ")[2])


def test_a_denied_group(n: Any) -> None:
    found(n, "mall", topic("mall.a", "mall"))
    login = add_login(n, "sam", "team/mall/app")
    run(n, "sam", "send", "mall.a", "first")
    assert "not named TEAM-*" in client_error(n, login, "-G", "orders", "mall.a")
    wait(lambda: "orders" in denials(n, "sam", login))
    denial = denials(n, "sam", login)["orders"]
    assert 'begins with "mall-"' in denial["remedy"], denial
    piped = run(n, "sam", "access", "preview")
    assert "orders" in piped and denial["remedy"] in piped and denial["remedy"] in on_terminal(n, "sam", "access", "preview")
    assert login not in str(send(n, "bob", "GET", "/v1/access/preview?scope=node")[1]) and not denials(n, "bob", login)
    assert not denials(n, add_login(n, "sam", "team/mall/other"), login)
    apply(n, None, grant("not-eve", "eve", effect="deny", operations=["describe"], groups=["orders"]))
    assert "orders" not in denials(n, "eve", login)
    apply(n, "ada", proposed_grant(denial))
    assert "orders" not in denials(n, "sam", login) and consume(n, login, "orders", "mall.a") == "first\n"


def test_members_see_the_failed_logins_of_their_team(n: Any) -> None:
    found(n, "mill")
    found(n, "mill2")
    login = add_login(n, "sam", "team/mill/app")
    for name in login, "team/mill2/app":
        assert ask(n, name + ":wrong-password", "GET", "/v1/topics")[0] == 401

    def failures(who: str, query: str = "action=login&principal=team/mill/*") -> Any:
        status, body = send(n, who, "GET", "/v1/audit/refused?" + query)
        return {item["principal"] for item in body["items"]} if status == 200 else status
    wait(lambda: failures("sam") == {login})
    assert [failures(who) for who in ("bob", login)] == [403, 403]
    for query in "action=login", "principal=team/mill/*", "action=login&principal=team/*", "action=login&principal=team/mill*":
        assert failures("sam", query) == 403, query
    assert [send(n, who, "GET", "/v1/session")[1]["sees_all"] for who in (None, "sam")] == [True, False]
    assert send(n, "sam", "GET", "/v1/session")[1]["idempotency_window_ms"] == 900_000


def test_a_denied_topic(n: Any) -> None:
    found(n, "site", topic("site.a", "site"), team("bank", "nina"), policy("bank.", owner="bank", discoverable=True),
          topic("bank.open", "bank"), topic("hidden.a", "bank"))
    login = add_login(n, "sam", "team/site/app")
    names = {"bank.open", "hidden.a", "hidden.b"}
    for name in names:
        client_error(n, login, "-C", "-e", "-t", name)
    wait(lambda: names <= set(denials(n, "sam", login)))
    seen = denials(n, "sam", login)
    assert "writ access request bank.open --team site" in seen["bank.open"]["remedy"], seen
    hidden, missing = ((seen[name]["why"], seen[name]["remedy"].partition("{")[0]) for name in ("hidden.a", "hidden.b"))
    assert hidden == missing and "bank" not in str(seen["hidden.a"]), seen
    apply(n, "ada", proposed_grant(seen["hidden.a"]))
    assert can(n, login, "read", "hidden.a")
    apply(n, "ada", producer("site-app", "site", login, "bank.open"))
    assert post(n, login, "bank.open") == 200


def test_a_member_deletes_a_group(n: Any) -> None:
    found(n, "games", topic("games.a", "games"), team("games-two"))
    login = add_login(n, "sam", "team/games/app")
    run(n, "sam", "send", "games.a", "first")
    consume(n, login, "games-app", "games.a")
    assert [send(n, who, "DELETE", "/v1/groups/games-app")[0] for who in (login, "bob")] == [403, 403]
    assert not any(can(n, "sam", "delete", name, "group") for name in ("gamesman", "games-two-x", "billing-x"))
    apply(n, None, grant("keep", "eve", effect="deny", operations=["delete"], groups=["games-app"]))
    assert send(n, "eve", "DELETE", "/v1/groups/games-app")[0] == 403
    wait(lambda: send(n, "sam", "DELETE", "/v1/groups/games-app")[0] == 204)


if __name__ == "__main__":
    main(sys.modules[__name__])
