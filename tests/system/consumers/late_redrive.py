"""Quarantined records and dead letters outlast their topic's retention, and a redrive still delivers them."""
import base64
import json
import os
import sys
from typing import Any

from suites import suite
from support.command_line import apply, writ
from support.events_node import EventsNode
from support.events_worker import numbers_of, report, send, take, take_exactly
from support.share_worker import ACCEPT, REJECT, RELEASE, Worker
from support.standby_node import SiteNode, pair
from support.team_member import MEMBER, MemberNode
from support.users import user, writ_as
from support.webhook_receiver import POLICY, Receiver

import node

CASE_DEFAULTS = suite("gate")
JOBS = "shop.jobs"
FLAGS = ("--set", "groups-partitions=3")
OWNERS = ({"kind": "Team", "name": "shop"},
          {"kind": "Producer", "name": "shop", "team": "shop", "topics": [JOBS], "principals": ["anonymous"]})


def jobs(**fields: Any) -> dict[str, Any]:
    return {"kind": "Topic", "name": JOBS, "team": "shop", "partitions": 1, "retention": {"time": "3s"},
            "value": {"format": "json", "schema": {"type": "object"}}, **fields}


def offset(n: node.Node, topic: str, which: int) -> int:
    words = n.kcat("-Q", "-t", f"{topic}:0:{which}", check=False).stdout.split()
    return int(words[-1]) if words else -1


def await_expiry(n: node.Node, end: int, topic: str = JOBS) -> None:
    node.wait(lambda: offset(n, topic, -2) == end, 120)


def test_a_queue_gets_its_dead_letters_alone() -> None:
    with EventsNode(*FLAGS) as n:
        apply(n, *OWNERS, jobs(mode="quarantine", key={"required": True}))
        assert take(n, "mail") == take(n, "print") == []
        n.produce(JOBS, ['a|{"n": 1}', 'b|{"n": 2}', '{"n": 3}'], "-K", "|")
        assert report(n, "mail", "reject", take_exactly(n, "mail", 2)).status < 300
        assert report(n, "print", "acknowledge", take_exactly(n, "print", 2)).status < 300
        await_expiry(n, 3)

        assert json.loads(writ(n, "redrive", JOBS, "--group", "mail", "--dry-run", "-o", "json"))["accepted"] == 2
        assert "2 records went back to the group mail" in writ(n, "redrive", JOBS, "--group", "mail")
        items = take_exactly(n, "mail", 2)
        assert [(item["offset"], item["key"], item["value"]) for item in items] == [(0, "a", {"n": 1}), (1, "b", {"n": 2})], items
        assert "__dlq" not in json.dumps(items) and take(n, "print") == []
        assert report(n, "mail", "acknowledge", items).status < 300
        await_expiry(n, 2, f"{JOBS}.retry-1.mail")
        assert "0 records went" in writ(n, "redrive", JOBS, "--group", "mail")

        apply(n, jobs(mode="quarantine"))
        assert f"1 record went into {JOBS}" in writ(n, "redrive", JOBS)
        assert numbers_of(take_exactly(n, "print", 1)) == [3]
        assert "ALARM" not in writ(n, "status", "--check")


def test_a_member_redrives_a_webhook_of_another_teams_topic() -> None:
    with MemberNode(*FLAGS) as n, Receiver() as receiver:
        receiver.respond["/hook"] = lambda _: 500
        apply(n, *OWNERS, POLICY, {"kind": "Team", "name": "web"}, jobs(access="listed"),
              {"kind": "Grant", "name": "web", "principals": ["team:web"], "role": "consumer", "topics": [JOBS], "groups": ["web.*"]},
              receiver.hook("hook", JOBS, team="web", retry=["100ms"]))
        send(n, [1])
        node.wait(lambda: offset(n, f"{JOBS}.dead.webhook.hook", -1) == 1)
        await_expiry(n, 1)
        n.admit("web")
        del receiver.respond["/hook"]
        done = writ_as(n, user(MEMBER), "redrive", JOBS, "--group", "webhook.hook")
        assert done.returncode == 0 and "1 record went back" in done.stdout, done
        node.wait(lambda: receiver.numbers("hook") == {1})


def test_begun_records_outlast_retention_and_a_restart() -> None:
    with EventsNode(*FLAGS) as n, Receiver() as receiver:
        receiver.respond["/hook"] = lambda _: 500
        apply(n, *OWNERS, POLICY, jobs(retention={"time": "1h"}), receiver.hook("hook", JOBS, team="shop", retry=["1d"]))
        assert take(n, "mail") == []
        with Worker(n, JOBS, "print") as share:
            send(n, [1])
            assert report(n, "mail", "release", take_exactly(n, "mail", 1)).status < 300
            share.process({0: RELEASE})
        node.wait(lambda: "waiting" in writ(n, "group", "records", "webhook.hook", "--topic", JOBS))
        n.kill()
        n.start()
        n.change("POST", "/v1/apply", {"documents": [jobs()], "accept": ["loses-records"]})
        await_expiry(n, 1)
        del receiver.respond["/hook"]
        with Worker(n, JOBS, "print") as share:
            for group in "mail", "print", "webhook.hook":
                assert "retention was about to remove" in n.kcat("-C", "-e", "-t", f"{JOBS}.dead.{group}", "-f", "%h").stdout
                assert "1 record went back" in writ(n, "redrive", JOBS, "--group", group)
            assert share.process({0: ACCEPT}) == {0: 1}
        assert numbers_of(take_exactly(n, "mail", 1)) == [1]
        node.wait(lambda: receiver.numbers("hook") == {1})


@suite("soak")
def test_a_compacted_record_returns_only_with_overwrite() -> None:
    with EventsNode(*FLAGS) as n:
        apply(n, *OWNERS, jobs(retention={"cleanup": "compact"}, compaction={"max_lag": "1s", "delete_retention": "1s"},
                               key={"format": "string"}, retry=["1d"]))
        with Worker(n, JOBS, "mail") as mail:
            n.produce(JOBS, ['a|{"n": 1}', 'b|{"n": 2}'], "-K", "|")
            mail.process({0: RELEASE, 1: ACCEPT})
            n.produce(JOBS, ["a|"], "-K", "|", "-Z")
            mail.process({2: ACCEPT})
            node.wait(lambda: n.kcat("-C", "-e", "-t", JOBS, "-f", "%k").stdout == "b", 120)
            assert "add --overwrite" in writ(n, "redrive", JOBS, "--group", "mail", code=1)
            assert "1 record went back" in writ(n, "redrive", JOBS, "--group", "mail", "--overwrite")
            assert mail.process({0: ACCEPT}) == {0: 1}


def test_the_copies_belong_to_the_team_of_the_dead_letters() -> None:
    """The group's name suggests the topic's team, but its worker is a member of another."""
    with MemberNode(*FLAGS) as n:
        reader = {"kind": "Grant", "name": "web", "principals": ["team:web"], "role": "consumer", "topics": [JOBS], "groups": ["shop-*"]}
        apply(n, *OWNERS, {"kind": "Team", "name": "web"}, reader)
        n.admit("web")
        schema = {"type": "object", "properties": {"n": {"type": "integer"}}}
        apply(n, jobs(value={"format": "json", "schema": schema}, personal={"mode": "mask", "show": []}, retention={"time": "7d"}))
        member = {"headers": {"Authorization": "Basic " + base64.b64encode(user(MEMBER).encode()).decode()}}
        assert take(n, "shop-mail", **member) == []
        apply(n, {**OWNERS[1], "principals": ["admin"]})
        assert n.events("POST", f"/v1/topics/{JOBS}/records", {"n": 4711}, token=n.status["token"]).status < 300
        assert report(n, "shop-mail", "reject", take_exactly(n, "shop-mail", 1, **member), **member).status < 300
        node.wait(lambda: n.kcat_as(MEMBER, "-Q", "-t", f"{JOBS}.dead.shop-mail:0:-1", check=False).stdout.endswith(" 1\n"))
        writ(n, "topic", "cut", JOBS, "--before", "end", "--accept", "loses-records")
        node.wait(lambda: n.kcat_as(MEMBER, "-Q", "-t", f"{JOBS}:0:-2").stdout.endswith(" 1\n"))

        # Without clearance, a member can neither redrive the letter nor see more of its copy.
        refused = writ_as(n, user(MEMBER), "redrive", JOBS, "--group", "shop-mail")
        assert refused.returncode != 0 and "personal: true" in refused.stderr, refused
        told = writ(n, "redrive", JOBS, "--group", "shop-mail")
        assert "1 record went back" in told, told
        copies = f"{JOBS}.retry-1.shop-mail"
        for shown in (take_exactly(n, "shop-mail", 1, **member)[0]["value"], n.kcat_as(MEMBER, "-C", "-t", copies, "-c", "1", "-q").stdout):
            assert shown not in (None, "") and "4711" not in str(shown), shown
        usage = {team["name"]: team["usage"]["partitions"] for team in json.loads(writ(n, "get", "teams", "-o", "json"))}
        assert (usage["shop"], usage["web"]) == (1, 2), usage


def leave_dead_letters(n: node.Node, **fields: Any) -> None:
    apply(n, *OWNERS, jobs(**fields))
    with Worker(n, JOBS, "mail") as mail:
        n.produce(JOBS, ["{}", "{}"])
        mail.process({0: REJECT, 1: REJECT})
    node.wait(lambda: offset(n, f"{JOBS}.dead.mail", -1) == 2)
    await_expiry(n, 2)


@suite("soak")
def test_copies_survive_the_death_of_each_node() -> None:
    with node.Node("--nodes", "3", *FLAGS) as c:
        leave_dead_letters(c, replicas=3)
        with Worker(c, JOBS, "mail") as mail:
            writ(c, "redrive", JOBS, "--group", "mail")
            for number in "123":
                c.call("kill", number)
                c.call("start", number, "--wait")
            assert mail.process({0: ACCEPT, 1: ACCEPT}) == {0: 1, 1: 1}
        await_expiry(c, 2, f"{JOBS}.retry-1.mail")


@suite("soak")
def test_a_standby_and_a_backup_have_them() -> None:
    with pair(SiteNode, SiteNode, *FLAGS) as (a, b), node.Node(*FLAGS) as new:
        leave_dead_letters(a)
        b.await_records(a, f"{JOBS}.dead.mail")
        a.switch_over(b)
        directory = os.path.join(b.base, "backup")
        writ(b, "backup", directory, "--topic", JOBS)
        writ(new, "restore", directory)
        writ(new, "restore", "--open")
        for n in b, new:
            with Worker(n, JOBS, "mail") as mail:
                assert "2 records went back" in writ(n, "redrive", JOBS, "--group", "mail")
                assert mail.process({0: ACCEPT, 1: ACCEPT}) == {0: 1, 1: 1}


if __name__ == "__main__":
    node.main(sys.modules[__name__])
