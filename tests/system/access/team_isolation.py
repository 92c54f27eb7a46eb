"""What one team writes or causes does not fall on other teams, or on those who run the cluster."""
import contextlib
import json
import os
import sys
from collections.abc import Iterator
from typing import Any

from schemas.registry_references import register, schema
from suites import suite
from support.standby_node import SiteNode
from support.team_member import MemberNode
from support.teams import (
    accept,
    admins,
    apply,
    request,
    send,
    set_up,
    team,
    token,
    topic,
)
from support.users import writ
from support.webhook_receiver import Receiver

from access.self_service import can, grant, policy, producer, refusal
from access.team_rights import JSON, post, run
from access.team_usage import usage
from node import Node, main, wait

CASE_DEFAULTS = suite("gate")


@contextlib.contextmanager
def shared() -> Iterator[tuple[MemberNode]]:
    with MemberNode("--set", "metrics-login=true") as n:
        owners = {"ads": "ann", "shop": "sam", "pay": "pat", "web": "wes"}
        set_up(n, "ada vic ann sam pat wes", admins("ada"), grant("viewers", "vic", role="viewer"),
               *(team(*pair) for pair in owners.items()), *(policy(f"{name}.", owner=name, team_logins=True) for name in owners))
        yield (n,)


def quota(name: str, **limits: Any) -> dict[str, Any]:
    return {"kind": "Quota", "name": name, "principal": f"team:{name}", **limits}


def hands_back(n: Any, who: str, name: str) -> bool:
    return bool(n.kcat_as(who, "-P", "-t", name, "-H", "writ-retry-reason=bug", stdin="{}\n", check=False).returncode == 0)


def reject(n: Any, name: str, group: str) -> None:
    queue = f"/v1/topics/{name}/queues/{group}"
    items: list[Any] = []

    def takes() -> bool:
        items.extend(send(n, "wes", "POST", f"{queue}/take?wait=1s&max=1&lock=1h", {})[1]["items"])
        return bool(items)

    wait(takes)
    assert send(n, "wes", "POST", f"{queue}/reject", {"receipts": [items[0]["receipt"]]})[0] < 300


def test_a_reader_pays_for_its_dead_letters(n: Any) -> None:
    def letters() -> int:
        return int(usage(n, "web")["stored_bytes"] // 40000)

    apply(n, None, topic("shop.jobs", "shop", retry=["1h"], partitions=1), quota("shop", storage="100KiB"), quota("web", storage="70KiB"),
          grant("web-reads", "team:web", role="consumer", topics=["shop.jobs"], groups=["web.*"]))
    n.kcat_as("sam", "-P", "-t", "shop.jobs", stdin=os.urandom(20000).hex() + "\n")
    before = usage(n, "shop")
    reject(n, "shop.jobs", "web.a")
    reject(n, "shop.jobs", "web.b")
    wait(lambda: "the team web has reached its storage quota" in str(send(n, None, "GET", "/v1/status")))
    reject(n, "shop.jobs", "web.c")
    wait(lambda: usage(n, "web")["partitions"] == 3)
    assert not hands_back(n, "wes", "shop.jobs.dead.web.c") and letters() == 2
    assert all(usage(n, "shop")[kind] == before[kind] for kind in ("partitions", "stored_bytes"))
    assert post(n, "sam", "shop.jobs") == 200

    apply(n, None, quota("web", partitions=3))
    wait(lambda: letters() == 3)
    assert not hands_back(n, "wes", "shop.jobs.retry-1.web.d") and usage(n, "web")["partitions"] == 3
    grown = topic("shop.jobs", "shop", retry=["1h"], partitions=2)
    assert "quota.partitions" not in str(send(n, "sam", "POST", "/v1/plan", {"documents": [grown]}))
    apply(n, None, quota("shop", storage=1, partitions=1))
    assert hands_back(n, "sam", "shop.jobs.retry-1.shop.own")
    for name in "shop", "web":
        assert send(n, None, "DELETE", f"/v1/quotas/{name}")[0] == 204


def test_dead_letters_belong_to_the_consumers_team_whatever_the_groups_name() -> None:
    def partitions(node: Any) -> list[int]:
        return [(usage(node, name) or {}).get("partitions", 0) for name in ("shop", "pay", "web")]

    with shared() as (n,), Receiver() as receiver:
        receiver.respond["/hook"] = lambda _: 500
        apply(n, None, topic("shop.a", "shop", retry=["1h"], partitions=1), quota("web", partitions=7),
              *(grant(f"reads-{i}", who, role="consumer", topics=["shop.a"], groups=["*"]) for i, who in enumerate(("team:web", "vic"))))
        assert post(n, "sam", "shop.a") == 200
        assert hands_back(n, "wes", "shop.a.dead.pay.x") and hands_back(n, "wes", "shop.a.dead.other")
        assert hands_back(n, "vic", "shop.a.dead.pay.no-team") and hands_back(n, "ada", "shop.a.dead.pay.own")
        reject(n, "shop.a", "shop.queue")
        wait(lambda: partitions(n) == [1, 2, 5])
        apply(n, None, policy("shop.", owner="shop", webhooks={"networks": ["127.0.0.1/32"]}),
              receiver.hook("hook", "shop.a", team="web", retry=["100ms"]))
        assert post(n, "sam", "shop.a") == 200
        wait(lambda: partitions(n) == [1, 2, 6])
        run(n, "ada", "delete", "webhook", "hook")
        assert not hands_back(n, "wes", "shop.a.dead.third") and partitions(n) == [1, 2, 6]
        run(n, "ada", "backup", f"{n.base}/saved")
        with Node() as restored:
            writ(restored, "restore", f"{n.base}/saved")
            assert partitions(restored) == [1, 2, 6]
        with SiteNode("--as-standby") as standby:
            standby.link_site([n.me["admin"]], token(n, None, "site", "standby", "site"))
            wait(lambda: partitions(standby) == [1, 2, 6])

        dead, loss = "shop.a.dead.pay.x", ("--accept", "loses-records")
        for who, name in ("pat", dead), ("vic", dead), ("wes", "shop.a"), ("wes", "shop.a.dead.pay.own"), ("pat", "shop.a.dead.pay.own"):
            assert send(n, who, "DELETE", f"/v1/topics/{name}?accept=loses-records")[0] == 403
        assert send(n, "wes", "DELETE", f"/subjects/{dead}-value")[0] == 403
        assert "starts at offset 1" in run(n, "wes", "topic", "cut", dead, "--before", "end", *loss)
        run(n, "wes", "delete", "topic", dead, *loss)
        run(n, "wes", "delete", "topic", dead, "--accept", "no-grace")
        run(n, "sam", "delete", "topic", "shop.a.retry-1.pay.x", *loss, "--accept", "no-grace")
        assert partitions(n) == [1, 2, 4]
        apply(n, None, policy("shop.", owner="shop", deletion={"approval": True}),
              grant("kept", "wes", effect="deny", operations=["delete"], topics=["shop.a.retry-*"]))
        assert not can(n, "wes", "delete", "shop.a.retry-1.other")
        assert send(n, "wes", "DELETE", "/v1/topics/shop.a.dead.other?accept=loses-records")[1]["code"] == "change.waits"


def test_a_groups_name_lets_no_team_delete_dead_letters() -> None:
    with shared() as (n,):
        apply(n, None, topic("pay.a", "pay", retry=["1h"], partitions=1))
        assert hands_back(n, "ada", "pay.a.dead.late-sync")
        apply(n, None, {"kind": "Team", "name": "late", "members": ["vic"]},
              grant("reads", "team:late", role="consumer", topics=["pay.a"], groups=["late.*"]))
        assert send(n, "vic", "DELETE", "/v1/topics/pay.a.dead.late-sync?accept=loses-records")[0] == 403


def test_the_client_id_of_a_link_exempts_no_ordinary_producer(n: Any) -> None:
    def accepted() -> int:
        words = "-P", "-t", "pay.table", "-K:", "-X", "client.id=writ-link"
        return sum(n.kcat_as("vic", *words, "-p", partition, stdin="k:1\n", check=False).returncode == 0 for partition in "01")

    apply(n, None, topic("pay.table", "pay", partitions=2, retention={"cleanup": "compact"}), producer("mover", "pay", "vic", "pay.table"))
    assert accepted() == 1
    apply(n, None, grant("mover", "vic", operations=["alter"], topics=["pay.table"]))
    assert accepted() == 2


def test_a_deny_does_not_stop_monitoring_or_backups(n: Any) -> None:
    apply(n, "ann", topic("ads.closed", "ads"))
    run(n, "ann", "send", "ads.closed", "kept")
    viewer, job = token(n, None, "scraper", "viewer", "scraper"), token(n, None, "job", "operator", "job")
    apply(n, "ada", grant("closed", "*", effect="deny", role="owner", topics=["ads.closed"], groups=["ads.closed"]))
    for who in "ada", viewer:
        assert send(n, who, "GET", "/metrics")[0] == 200
        assert "name: ads.closed" in run(n, who, "export")
    for i, who in enumerate(("ada", job)):
        run(n, who, "backup", f"{n.base}/all-{i}")
        with Node() as restored:
            writ(restored, "restore", f"{n.base}/all-{i}")
            assert "kept" in writ(restored, "read", "ads.closed").stdout
    assert not can(n, "ada", "read", "ads.closed")
    for who in "vic", "sam", token(n, None, "reader", "consumer", "reader"):
        assert send(n, who, "GET", "/metrics")[0] == 403
        run(n, who, "export", code=1)


def test_a_reference_discloses_no_schema(n: Any) -> None:
    apply(n, "sam", topic("shop.hidden", "shop", value={"format": "json", "schema": {"type": "object", "description": "secret"}}))
    contract = topic("ads.ref", "ads", value={"format": "json", "schema": {"$ref": "x"}, "references": {"x": "shop.hidden-value"}})
    for method, path, body in (("POST", "/v1/plan", {"documents": [contract]}), ("POST", "/v1/apply", {"documents": [contract]}),
                               ("PUT", "/v1/topics/ads.ref", contract)):
        response = str(send(n, "ann", method, path, body))
        assert "may not read the subject shop.hidden-value" in response and "secret" not in response, response
    apply(n, "ada", contract)
    apply(n, "ann", contract | {"description": "The schema stays."})
    assert "may not read" in refusal(n, "ann", contract | {"name": "ads.copy"})

    register(n, None, "shop.money", schema("Money", "secret"))
    apply(n, None, topic("ads.avro", "ads", value={"format": "avro", "schema": json.loads(schema("Bait")["schema"])}),
          grant("ads-types", "ann", operations=["write"], topics=["ads.type"]))
    bait = schema("Bait", Money="shop.money@1")
    for path in "/subjects/ads.type/versions", "/subjects/ads.avro-value/versions", "/compatibility/subjects/ads.avro-value/versions?verbose=true":
        status, problem = send(n, "ann", "POST", path, bait)
        assert status == 403 and "referenced subject" in problem["message"], problem
    apply(n, None, grant("ads-sees", "ann", operations=["describe"], topics=["shop.money", "shop.hidden"]))
    register(n, "ann", "ads.type", bait)
    apply(n, "ann", contract | {"name": "ads.copy"})


def test_listing_the_principal_of_another_team_needs_its_approval(n: Any) -> None:
    apply(n, None, team("early", "ann"), team("late", "sam", "lou"), topic("ads.listed", "ads"), producer("late", "late", "service"))
    apply(n, "ann", team("early", "ann", "newcomer"), producer("harmless", "ads", "lou", "ads.listed"))
    for document in team("early", "ann", "lou"), producer("ads", "ads", "service", "ads.listed"):
        change = request(n, "ann", document)
        assert accept(n, "ann", change) != "done" and accept(n, "pat", change) != "done"
        assert accept(n, "sam", change) == "done"


def test_one_team_cannot_fill_the_catalogues_tables() -> None:
    with shared() as (n,):
        def ask(who: str, i: int) -> Any:
            wanted = grant(f"{who}-{i}", who, operations=["read"], topics=["pay.a"])
            return send(n, who, "POST", "/v1/apply", {"documents": [wanted]})[1]["code"]

        def proposes(who: str, name: str) -> bool:
            body = {"schemaType": "JSON", "schema": json.dumps({"type": "string", "description": os.urandom(450000).hex()})}
            return "too many proposals" not in str(send(n, who, "POST", f"/subjects/{name}-value/versions", body))

        apply(n, None, team("ads", "ann", "vic"), topic("pay.a", "pay", retry=["1h"], partitions=1),
              topic("ads.a", "ads", value=JSON), topic("shop.a", "shop", value=JSON),
              grant("ads-reads", "team:ads", role="consumer", topics=["pay.a"], groups=["ads.*"]))
        assert [ask("ann", i) for i in range(101)] == ["change.waits"] * 100 + ["limit.changes"]
        assert ask("vic", 0) == "limit.changes"
        assert [ask("sam", i) for i in range(14)] == ["change.waits"] * 13 + ["limit.changes"]
        assert ask("wes", 0) == "change.waits"

        assert not all(proposes("ann", "ads.a") for _ in range(20))
        assert proposes("sam", "shop.a")

        assert [hands_back(n, "ann", f"pay.a.retry-1.ads.{i}") for i in range(101)] == [True] * 100 + [False]
        assert hands_back(n, "pat", "pay.a.retry-1.pay.own")


if __name__ == "__main__":
    main(sys.modules[__name__])
