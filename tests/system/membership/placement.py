"""The controller moves votes and replicas without an operator, and says what it is doing."""
import sys
import time
from pathlib import Path

from suites import suite
from support.three_nodes import Cluster

from node import main, wait

CASE_DEFAULTS = suite("gate")
FLAGS = ("--governance", "off", "--set", "rebalance-after=1s", "--set", "cluster-tls=off")


def nodes(c):
    return {n["id"]: n for n in c.http("GET", "/v1/nodes")[1]["items"]}


def voters(c):
    """The nodes that vote according to both the catalogue and Raft."""
    return {number for number, n in nodes(c).items() if n["role"] == n["raft_role"] == "voter"}


def in_racks(racks):
    """A cluster that has not started yet, with a letter for each node's rack."""
    c = Cluster(*FLAGS)
    for number, rack in enumerate(racks, 1):
        Path(c.base, f"rack-{number}").write_text(f'WRIT_RACK={rack} exec "$@"\n', encoding="utf-8")
    c.env["DEV_CLUSTER_WRAP"] = f"sh {c.base}/rack-%i"
    return c


def moves(c):
    return [move for job in c.http("GET", "/v1/jobs")[1]["items"] for move in job.get("moves", [])]


def test_a_dead_voter_is_replaced_and_returns_as_an_observer():
    with Cluster(*FLAGS, "--set", "replace-after=3s") as c:
        c.create("t")
        c.call("add", "--wait")
        wait(lambda: len(voters(c)) == 3)
        dead = min(voters(c) & set(c.partition("t")["replicas"]))
        others = {1, 2, 3, 4} - {dead}
        c.call("kill", str(dead))
        wait(lambda: voters(c) == others, seen=lambda: nodes(c))
        wait(lambda: set(c.partition("t")["replicas"]) == set(c.partition("t")["isr"]) == others)
        c.produce("t", ["second"])
        c.call("start", str(dead), "--wait")
        wait(lambda: c.settled(4))
        assert c.consume("t") == ["first", "second"]
        # Its Raft log still lists it as a voter. Like any observer, it must keep an image of the catalogue for a recovery.
        wait(lambda: c.at(dead, "GET", "/v1/status?scope=node")[1]["role"] == "observer")
        wait(lambda: Path(c.node(dead)["data"], "catalogue.image").exists())
        c.call("kill", str(min(others)))
        wait(lambda: dead in voters(c) and len(voters(c)) == 3, seen=lambda: nodes(c))


@suite("soak")
def test_long_a_controller_that_stops_in_order_keeps_its_roles():
    with Cluster(*FLAGS, "--set", "replace-after=3s") as c:
        c.create("t")
        c.call("add", "--wait")
        stopped = c.status["controller"]
        c.call("term", str(stopped))
        wait(lambda: nodes(c)[stopped]["fenced"])
        time.sleep(6)
        assert nodes(c)[stopped]["role"] == "voter" and stopped in c.partition("t")["replicas"], nodes(c)
        assert f"node {stopped} is down and has" in c.writ("status", "--check", check=False).stderr


@suite("soak")
def test_long_votes_spread_over_racks_unless_an_operator_chose_them():
    with in_racks("aabc") as c:
        c.call("add", "--wait")
        wait(lambda: voters(c) in ({1, 3, 4}, {2, 3, 4}), seen=lambda: nodes(c))
        c.writ("node", "promote", str(min({1, 2} - voters(c))))
        c.writ("node", "demote", str(3 if nodes(c)[4]["controller"] else 4))
        wait(lambda: len(voters(c)) == 3)
        time.sleep(5)
        assert {1, 2} <= voters(c), nodes(c)


@suite("soak")
def test_long_moves_show_their_reason_and_progress():
    with Cluster(*FLAGS, "--set", "default-replicas=1", "--set", "default-partitions=6", "--set", "move-rate=512KiB") as c:
        for partition in range(6):
            c.produce("t", ["x" * 20_000] * 250, "-p", str(partition), "-X", "batch.num.messages=2")
        c.call("add", "--wait")

        def moves_to_it():  # one between the first nodes may have begun while only some partitions were filled
            return [move for move in moves(c) if move["to"] == [4]]

        wait(lambda: any(move["remaining_ms"] for move in moves_to_it()), seen=lambda: moves(c))
        move, shown = moves_to_it()[0], c.writ("status", "--check", check=False)
        assert move["reason"] in ("bytes", "traffic") and move["copied_bytes"] <= move["total_bytes"], move
        assert f"to node 4, {move['purpose']}: " in shown.stderr and "moving" not in shown.stdout, shown
        wait(lambda: not c.http("GET", "/v1/jobs")[1]["items"])
        assert len(c.consume("t")) == 1500


if __name__ == "__main__":
    main(sys.modules[__name__])
