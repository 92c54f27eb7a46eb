"""writ link status --applications: where the groups and producers of a link's topics run, and what comes next."""
import contextlib
import json
import shlex
import subprocess
import sys
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from typing import Any

from kafka.admin import NewTopic
from suites import suite
from support.link_node import LinkCluster, LinkNode
from support.raw_client import ADD_PARTITIONS, Client, Transactions, one_partition
from support.teams import admins, apply, send, set_up, team, topic

from node import main, wait

CASE_DEFAULTS = suite("gate")
HOUR_MS = 3_600_000


def link(source: LinkNode, n: LinkNode | LinkCluster, name: str, *topics: str, **more: Any) -> None:
    """Each topic has two records that are an hour old. The link has the topics that begin with its name."""
    source.admin("create_topics", [NewTopic(one, 1, 1) for one in topics])
    with Client(source) as client:
        for one in topics:
            client.produce(one, 0, [(None, b"a"), (None, b"b")], int(time.time() * 1000) - HOUR_MS)
    document = {"source": {"kind": "kafka", "servers": [source.kafka], "tls": "off"}, "topics": [f"{name}.*"], **more}
    n.change("PUT", f"/v1/links/{name}", document, (201,))

    def copied() -> list[str]:
        return [t["name"] for t in n.http("GET", f"/v1/links/{name}/status")[1]["topics"] if t["lag_records"] == 0]
    wait(lambda: set(copied()) >= {one for one in topics if one.startswith(name)}, 120)


def commit(n: LinkNode, group: str, name: str, offset: int) -> None:
    with Client(n) as client:
        client.find_coordinator()
        client.commit(group, name, 0, offset)


@contextlib.contextmanager
def member(n: LinkNode, group: str, name: str, commits: bool = True) -> Iterator[None]:
    with subprocess.Popen(["kcat", "-b", n.kafka, "-q", "-X", "auto.offset.reset=earliest", "-X", "auto.commit.interval.ms=100",
                           "-X", f"enable.auto.offset.store={str(commits).lower()}", "-G", group, name], stdout=subprocess.DEVNULL) as process:
        try:
            wait(lambda: n.http("GET", f"/v1/groups/{group}")[1].get("state") == "Stable", 120)
            yield
        finally:
            process.terminate()


def applications(n: LinkNode | LinkCluster, name: str, *flags: str) -> Any:
    return json.loads(n.command("link", "status", name, "--applications", "-o", "json", *flags).stdout)


def states(found: Any) -> dict[str, str]:
    """Of the groups, and of each topic's producers."""
    return ({g["name"]: g["state"] for one in found["teams"] for g in one["groups"]} |
            {t["name"]: t["producers"] for one in found["teams"] for t in one["topics"]})


def expect(n: LinkNode | LinkCluster, name: str, wanted: dict[str, str]) -> Any:
    found = []

    def arrived() -> bool:
        found.append(applications(n, name))
        return wanted.items() <= states(found[-1]).items()
    wait(arrived, 120, lambda: found[-1])
    return found[-1]


def steps(found: Any) -> dict[str, Any]:
    return {step["code"]: step for one in found["teams"] for step in one["next"]}


def run(n: LinkNode, step: Any) -> None:
    """The source has no access control, so it cannot deny writes."""
    n.command(*shlex.split(step["command"].replace("--deny-writes", "--accept source-writable"))[1:])


@contextlib.contextmanager
def shared() -> Iterator[tuple[LinkNode, LinkNode]]:
    with LinkNode() as source, LinkNode() as n:
        yield source, n


def test_a_move_by_its_steps(source: LinkNode, n: LinkNode) -> None:
    link(source, n, "move", "move.a", "move.b")
    with member(source, "billing", "move.a"):
        found = expect(n, "move", {"billing": "source", "move.a": "quiet"})
        assert found["teams"][0]["topics"][0]["last_record_seconds"] >= 3600 and not found["unknown"] and not found["next"]
        assert [(s["code"], s.get("groups") or s["topics"]) for s in found["teams"][0]["next"]] == [
            ("stop-groups", ["billing"]), ("await-groups", ["move.a"]), ("promote", ["move.b"])]
        with member(n, "billing", "move.a", commits=False):
            assert "stop-at-source" in steps(expect(n, "move", {"billing": "both"}))
        wait(lambda: source.position("billing", "move.a") == 2)
    assert "start-groups" in steps(expect(n, "move", {"billing": "ready"}))
    with member(n, "billing", "move.a"):
        source.produce("move.a", ["c"])
        n.produce("move.a", ["early"], "-X", "client.id=till", check=False)
        found = expect(n, "move", {"billing": "moved", "move.a": "rejected"})
        assert found["teams"][0]["topics"][0]["producers_here"][0]["client_id"] == "till"
        assert steps(found)["promote"]["command"] == "writ link promote move --topic '*' --deny-writes"
        run(n, steps(found)["promote"])
        n.produce("move.a", ["d"], "-X", "client.id=till")
        wait(lambda: n.position("billing", "move.a") == 4)
    found = expect(n, "move", {"billing": "moved", "move.a": "moved", "move.b": "quiet"})
    assert found["progress"] == {"topics": 2, "promoted": 2, "groups": 1, "moved": 1}
    assert found["next"][0]["command"] == "writ delete link move"
    assert not applications(n, "move", "--topic", "move.a")["next"]
    source.produce("move.b", ["late"])
    wait(lambda: "move-late-producers" in steps(applications(n, "move")), 120)
    assert not applications(n, "move")["next"]


def test_a_promotion_before_its_group_has_moved(source: LinkNode, n: LinkNode) -> None:
    link(source, n, "late", "late.read", "late.unread", groups=["slow"])
    commit(source, "unlisted", "late.read", 1)
    with member(source, "slow", "late.read"):
        expect(n, "late", {"slow": "source"})
        promote = ("link", "promote", "late", "--accept", "source-writable", "--topic")
        assert "slow" not in n.command(*promote, "late.unread").stderr
        assert "promoted topics" not in steps(applications(n, "late"))["stop-groups"]["text"]
        for options in ["--dry-run"], []:
            shown = n.command(*promote, "late.read", *options).stderr
            assert all(f"the group {group} has not left the source" in shown for group in ("slow", "unlisted")), shown
        assert "promoted topics" in steps(applications(n, "late"))["stop-groups"]["text"]


def test_the_internal_topics_of_streams_move_together(source: LinkNode, n: LinkNode) -> None:
    internal = ["flow.my-app-sums-changelog", "flow.my-app-sums-repartition"]
    link(source, n, "flow", *internal, "flow.other-sums-changelog")
    with member(source, "flow.my-app", internal[1]):
        found = steps(expect(n, "flow", {"flow.my-app": "source"}))
        assert (found["await-groups"]["topics"], found["promote"]["topics"]) == (internal, ["flow.other-sums-changelog"])
    assert len(steps(expect(n, "flow", {"flow.my-app": "ready"}))["promote"]["topics"]) == 3


def test_waiting_producers(source: LinkNode, n: LinkNode) -> None:
    link(source, n, "roll", "roll.plain", "roll.txn", "roll.unused", producers="wait")
    command = steps(applications(n, "roll"))["promote-when-idle"]
    assert command["command"] == "writ link promote roll --topic '*' --when-idle --await-producers --deny-writes"
    with ThreadPoolExecutor() as pool, Client(n) as client:
        send_early = pool.submit(n.produce, "roll.plain", ["early"], "-X", "client.id=till", "-X", "message.timeout.ms=240000")
        writer = Transactions(client, "roll")

        def both_wait() -> bool:
            client.send(ADD_PARTITIONS, 0, writer.who + one_partition("roll.txn", 0))
            return states(applications(n, "roll")) == {"roll.plain": "waiting", "roll.txn": "waiting", "roll.unused": "quiet"}
        wait(both_wait, 120)
        promotion = pool.submit(run, n, command)
        send_early.result()
        found = expect(n, "roll", {"roll.plain": "moved"})
        assert [p["client_id"] for p in found["teams"][0]["topics"][0]["producers_here"]] == ["till"]
        assert "roll.unused" in steps(found)["promote-unused"]["topics"]
        run(n, steps(found)["promote-unused"])
        n.command("link", "promote", "roll", "--accept", "source-writable", "--topic", "roll.txn")
        promotion.result()


def test_groups_that_need_attention(source: LinkNode, n: LinkNode) -> None:
    link(source, n, "odd", "odd.t", "elsewhere", groups=["odd*"])
    returned = "odd it's\x1b[2J"
    for group in (returned, "odd-open", "odd-wide", "stranger"):
        commit(source, group, "odd.t", 1)
    commit(source, "odd-wide", "elsewhere", 1)
    commit(source, "odd-unrelated", "elsewhere", 1)
    commit(n, returned, "odd.t", 0)
    with Client(source) as client, member(source, "odd-new", "odd.t", commits=False):
        unfinished = Transactions(client, "odd")
        unfinished.offset("odd-open", "odd.t", 2)
        wanted = {returned: "diverged", "odd-open": "stopped", "odd-wide": "ready", "stranger": "unselected", "odd-new": "source"}
        found = expect(n, "odd", wanted)
        assert states(found) == wanted | {"odd.t": "quiet"}
        assert steps(found)["select-topics"]["groups"] == steps(found)["confirm-stopped"]["groups"] == ["odd-wide"]
        assert "\x1b" not in n.command("link", "status", "odd", "--applications").stdout
        unfinished.end()
    run(n, steps(found)["delete-offsets"])
    expect(n, "odd", {returned: "ready", "odd-open": "ready"})


def test_no_command_deletes_offsets_that_exist_only_here(source: LinkNode, n: LinkNode) -> None:
    link(source, n, "mixed", "mixed.t")
    n.new_topic("native")
    commit(source, "mixed", "mixed.t", 1)
    for name in ("mixed.t", "native"):
        commit(n, "mixed", name, 0)
    assert steps(expect(n, "mixed", {"mixed": "diverged"}))["delete-offsets"]["command"] is None


def test_activity_without_members_or_new_timestamps(source: LinkNode, n: LinkNode) -> None:
    link(source, n, "busy", "busy.t")
    done = False

    def work() -> None:
        with Client(source) as client:
            client.find_coordinator()
            for offset in range(100_000):
                if done:
                    return
                client.produce("busy.t", 0, [(None, b"old")], int(time.time() * 1000) - HOUR_MS)
                client.commit("assigned", "busy.t", 0, offset)
                time.sleep(0.1)

    with ThreadPoolExecutor() as pool:
        worker = pool.submit(work)
        try:
            expect(n, "busy", {"assigned": "source", "busy.t": "source"})
        finally:
            done = True
        worker.result()
    expect(n, "busy", {"assigned": "ready", "busy.t": "quiet"})


def test_many_topics_of_several_teams(source: LinkNode, n: LinkNode) -> None:
    names = [f"big.{prefix}.t{i:03}" for prefix in ("hr", "shop", "misc") for i in range(105)]
    apply(n, None, team("hr"), team("shop"), *({"kind": "Policy", "name": name, "prefix": f"big.{name}.", "owner": name}
                                              for name in ("hr", "shop")))
    link(source, n, "big", *names)
    for i in range(52):
        commit(source, f"g{i:02}", names[6 * i], 1)
    found = expect(n, "big", {f"g{i:02}": "ready" for i in range(52)})
    assert [(one["team"], one["progress"]["topics"], one["next"][-1]["command"]) for one in found["teams"]] == [
        (owner, 105, f"writ link promote big --topic 'big.{prefix}.*' --deny-writes") for owner, prefix in (("hr", "hr"), ("shop", "shop"), (None, "misc"))]
    text = n.command("link", "status", "big", "--applications").stdout
    assert len(text.splitlines()) < 52 + 3 * 20 and "big.hr.t000, big.hr.t001, big.hr.t002 and 102 more" in text
    text = n.command("link", "status", "big", "--applications", "--team", "shop", "--topic", "*").stdout
    assert "big.shop.t104 " in text and "big.hr" not in text
    with ThreadPoolExecutor(8) as pool:
        assert all(states(one) == states(found) for one in pool.map(lambda _: applications(n, "big"), range(8)))
    n.command("link", "status", "big", "--applications", "--team", "none", code=1)
    n.command("link", "status", "big", "--team", "shop", code=2)
    n.command("link", "status", "--applications", code=2)
    n.command("link", "status", "none", "--applications", code=1)


def test_a_team_sees_only_its_own_names() -> None:
    with LinkNode() as source, LinkNode() as n:
        kept = {"retention": {"time": "forever"}}
        apply(n, None, team("shop", "sam"), team("hr"), topic("old.shop", "shop", **kept), topic("old.secret", "hr", **kept))
        link(source, n, "old", "old.shop", "old.secret", "old.secret-unowned")
        for group, name in (("shop.reader", "old.shop"), ("shop.reader", "old.secret"), ("secret-reader", "old.shop")):
            commit(source, group, name, 1)
        expect(n, "old", {"shop.reader": "ready", "secret-reader": "ready"})
        set_up(n, "ada sam eve", admins("ada"),
               {"kind": "Grant", "name": "groups", "principals": ["sam"], "operations": ["describe"], "groups": ["shop.*"]})
        path = "/v1/links/old/applications"
        for query in ("", "?scope=node", "?team=hr", "?topic=old.s*"):
            status, found = send(n, "sam", "GET", path + query)
            assert status == 200 and "secret" not in json.dumps(found), (query, status, found)
        assert states(found) == {"shop.reader": "ready", "old.shop": "quiet"} and found["teams"][0]["groups_hidden"], found
        assert send(n, "eve", "GET", path)[0] in (403, 404)
        source.kill()
        assert source.kafka in json.dumps(send(n, "ada", "GET", path)[1])
        found = send(n, "sam", "GET", path)[1]
        assert "link.unreachable" in found["unknown"][0]["detail"] and source.kafka not in json.dumps(found)


def test_cluster_says_what_it_does_not_know() -> None:
    with LinkNode() as source, LinkCluster() as c:
        link(source, c, "old", "old.t")
        commit(source, "billing", "old.t", 1)
        expect(c, "old", {"billing": "ready", "old.t": "quiet"})
        c.call("kill", "3")
        found = expect(c, "old", {"billing": "ready", "old.t": "unknown"})
        assert found["missing"] == [3] and found["unknown"][-1]["code"] == "local-producers"
        source.kill()
        found = expect(c, "old", {"billing": "unknown", "old.t": "unknown"})
        assert found["unknown"][0]["code"] == "source" and list(steps(found)) == ["await-groups"]
        assert "The source has not responded" in c.command("link", "status", "old", "--applications").stdout


if __name__ == "__main__":
    main(sys.modules[__name__])
