"""Until the cluster level rises, an upgraded node can return to the previous release."""
import os
import sys
from typing import Any

from suites import PREVIOUS, needs
from support.release_commands import run
from support.releases import (
    CLUSTER_LEVELS,
    MAIN,
    Upgraded,
    directory_format,
    format_of,
    go_on,
    roll,
    under_load,
)

import node

CASE_DEFAULTS = needs("previous release")
ELECTIONS_MAX = 5
TEAM = {"kind": "Team", "name": "other"}
TOPIC = {"kind": "Topic", "name": "other.t", "team": "other", "value": {"format": "bytes"}}
NEWER_DOCUMENTS = [{**TOPIC, "access": "listed"}]  # the previous release cannot read them


def controller(c: Upgraded, *among: int) -> int:
    node.wait(lambda: c.call("status") and c.status["controller"] in among, seen=lambda: c.status)
    return int(c.status["controller"])


def start(c: Upgraded, number: int, release: str) -> None:
    c.upgrade(release)
    c.call("start", str(number), "--wait")


def start_in_turn(c: Upgraded, releases: dict[int, str]) -> None:
    """The election ends before the second node starts. The first may need that node to get in sync."""
    (early, early_release), (late, late_release) = releases.items()
    c.upgrade(early_release)
    c.call("start", str(early))
    node.wait(lambda: c.at(early, "GET", "/readyz")[0] == 200, 120)
    start(c, late, late_release)
    c.writ("node", "wait", str(early), timeout=300)


def change_catalogue(c: Upgraded) -> None:
    c.apply_at_new_level([{**TEAM, "description": os.urandom(8).hex()}])


def give_all_roles(c: Upgraded, number: int, others: dict[int, str]) -> None:
    """Restarts the other two nodes with their releases. The one that returns first lacks a change, so it cannot be elected."""
    behind, ahead = others
    c.call("term", str(behind))
    change_catalogue(c)
    c.call("term", str(ahead))
    start_in_turn(c, others)


def stop_controller(c: Upgraded, number: int, how: str, others: dict[int, str]) -> None:
    """The node also leads partitions. A stall of the machine can have moved either role."""
    def has_roles() -> bool:
        return controller(c, 1, 2, 3) == number and any(c.partition(topic, at=number)["leader"] == number for topic in c.topics)

    for _ in range(ELECTIONS_MAX):
        if has_roles():
            c.call(how, str(number))
            return
        give_all_roles(c, number, others)
    raise AssertionError(f"node {number} keeps losing its roles: {c.status}")


def test_nodes_return_with_all_that_they_have_stored() -> None:
    """Two upgraded nodes store every kind of state. Each is the controller when it is stopped, and the first is killed."""
    with Upgraded(3, PREVIOUS) as c:
        c.add_tier_store()
        run(PREVIOUS, c, "upgrade", "--edition", "2027")
        c.restart(1)
        c.restart(2)
        c.call("term", "3")
        first = controller(c, 1, 2)
        second = 3 - first
        start(c, 3, PREVIOUS)
        c.upgrade()  # for the commands
        c.fill_as(PREVIOUS, with_edition=False)
        # The third node can stop before kcat has reconnected to the other two. Without -E, kcat would then end.
        with under_load(c, "return", "-E"):
            stop_controller(c, first, "kill", {second: MAIN, 3: PREVIOUS})
            change_catalogue(c)  # the first node lacks this change, so only the second can be elected
            c.call("term", "3")
            start_in_turn(c, {first: PREVIOUS, 3: PREVIOUS})
            stop_controller(c, second, "term", {first: PREVIOUS, 3: PREVIOUS})
            start(c, second, PREVIOUS)
        assert {n["version"] for n in c.http("GET", "/v1/status")[1]["nodes"]} == {PREVIOUS} and c.levels() == [CLUSTER_LEVELS[PREVIOUS]]
        go_on(c)
        roll(c, MAIN)
        node.wait(lambda: CLUSTER_LEVELS[MAIN] in c.levels())


def test_the_level_waits_for_a_node_that_is_down() -> None:
    """The observer is upgraded last, so the controller keeps its majority and the last report of the stopped voter."""
    def awaited(document: dict[str, Any]) -> str:
        status, problem, _ = c.http("POST", "/v1/apply", {"documents": [TEAM, document]})
        assert status == 503 or problem.get("code") == "nodes.older", (document, problem)
        return str(problem["detail"])

    def has_reported_upgrade(number: int) -> bool:
        nodes = c.at(controller(c, 1, 2, 3), "GET", "/v1/status")[1]["nodes"]
        return any(n["node"] == number and n.get("version") not in (None, PREVIOUS) for n in nodes)

    with Upgraded(3, PREVIOUS) as c:
        c.call("add", "--wait")
        for number in 1, 2, 3:
            c.restart(number)
        for document in NEWER_DOCUMENTS:
            node.wait(lambda document=document: "for node 4:" in awaited(document))
        c.apply_at_new_level([TEAM, {**TOPIC, "name": "other.plain"}])
        stopped = controller(c, 1, 2, 3) % 3 + 1
        c.call("kill", str(stopped))
        c.restart(4)
        node.wait(lambda: has_reported_upgrade(4))
        for document in NEWER_DOCUMENTS:
            node.wait(lambda document=document: f"for node {stopped}:" in awaited(document))
        change_catalogue(c)
        start(c, stopped, PREVIOUS)
        assert c.at(stopped, "GET", "/v1/topics/other.plain")[0] == 200
        assert c.levels() == [CLUSTER_LEVELS[PREVIOUS]] and {directory_format(c, number) for number in (1, 2, 3, 4)} == {format_of(PREVIOUS)}
        c.restart(stopped)
        node.wait(lambda: CLUSTER_LEVELS[MAIN] in c.levels())
        for document in NEWER_DOCUMENTS:
            c.apply_at_new_level([document])


if __name__ == "__main__":
    node.main(sys.modules[__name__])
