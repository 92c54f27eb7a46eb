"""How far consumer groups are behind: in the metrics of the node that coordinates them, also when nobody
reads any more, and as any node describes them."""
import os
import re
import subprocess
import sys
import time

from support.raw_client import Client
from support.three_nodes import Cluster
from groups import Member, produce, wanted
from suites import suite
from node import CHECK_SPEED, Node, main, wait

CASE_DEFAULTS = suite("gate")
QUICK = ("--set", "group-initial-rebalance-delay=0ms", "--set", "group-lag-interval=200ms")
LATE_POLL_S = 0 if CHECK_SPEED else 60  # the metrics change only when a poll ends


def series(text, name, group):
    """{(topic, partition): value} of one group."""
    found = {}
    for labels, value in re.findall(rf"^{name}{{(.*?)}} ([0-9.]+)$", text, re.M):
        label = dict(re.findall(r'(\w+)="((?:[^"\\]|\\.)*)"', labels))
        if label["group"] == group:
            found[label.get("topic"), label.get("partition")] = float(value)
    return found


def metrics(c, node=None):
    body = c.at(node, "GET", "/metrics")[1] if node else c.http("GET", "/metrics")[1]
    return body.decode() if isinstance(body, bytes) else body


def writ(c, *words):
    return subprocess.run([os.environ["WRIT_BINARY"], *words, "--data", str(c.data)], check=True,
                          capture_output=True, text=True).stdout


def read_all(c, group, topic, lines):
    member = Member(c, group, topic)
    wait(lambda: set(member.lines) >= lines)
    time.sleep(0.5)
    member.end()


def test_one_node():
    with Node("--governance", "off", "--set", "default-partitions=2", *QUICK) as c:
        produce(c, "t", 0, 50, 2)
        read_all(c, "g", "t", wanted(0, 50, 2))
        wait(lambda: set(series(metrics(c), "writ_group_lag_records", "g").values()) == {0.0})
        assert set(series(metrics(c), "writ_group_lag_seconds", "g").values()) == {0.0}
        produce(c, "t", 50, 57, 2)
        want = {("t", "0"): 7.0, ("t", "1"): 7.0}
        wait(lambda: series(metrics(c), "writ_group_lag_records", "g") == want)
        time.sleep(2)
        wait(lambda: min(series(metrics(c), "writ_group_lag_seconds", "g").values(), default=0) >= 1.5, LATE_POLL_S)
        waited = series(metrics(c), "writ_group_lag_seconds", "g")
        assert all(v >= 1.5 and (v < 30 or not CHECK_SPEED) for v in waited.values()), waited
        assert 'writ_group_size{group="g",state="Empty"} 0' in metrics(c)
        member = Member(c, "g", "t")
        wait(lambda: len(member.lines) == 14)
        wait(lambda: 'writ_group_size{group="g",state="Stable"} 1' in metrics(c))
        group = c.http("GET", "/v1/groups/g")[1]
        assert group["members"][0]["assignment"] == [{"topic": "t", "partitions": [0, 1]}], group
        assert all(o["client_id"] == "rdkafka" for o in group["offsets"]), group
        table = writ(c, "describe", "group", "g")
        assert re.search(r"^rdkafka +127.0.0.1 +- +t:0,1 ", table, re.M), table
        assert re.search(r"^g +Stable +consumer +1 +2 ", writ(c, "get", "groups"), re.M)
        status, problem, _ = c.http("DELETE", "/v1/groups/g")
        assert status == 409 and problem["code"] == "group.not-empty", (status, problem)
        member.end()
        assert writ(c, "delete", "group", "g") == "Deleted Group g.\n"
        assert c.http("GET", "/v1/groups/g")[0] == 404


def test_never_committed():
    """A member that reads and commits nothing may be stuck: it does not look as if it had read all."""
    with Node("--governance", "off", "--set", "default-partitions=2", *QUICK) as c:
        produce(c, "t", 0, 7, 1)
        member = Member(c, "g", "t", "-X", "enable.auto.commit=false")
        want = {("t", "0"): 7.0, ("t", "1"): 0.0}
        wait(lambda: series(metrics(c), "writ_group_uncommitted_records", "g") == want)
        assert set(series(metrics(c), "writ_group_lag_records", "g")) == {("t", "1")}
        group = c.http("GET", "/v1/groups/g")[1]
        assert (group["lag"], group["lag_seconds"], group["uncommitted"]) == (None, None, 1), group
        assert [(o["partition"], o["committed"], o["end"], o["lag"], o["client_id"])
                for o in group["offsets"]] == [(0, None, 7, None, "rdkafka"), (1, None, 0, 0, "rdkafka")], group
        assert re.search(r"^g +Stable +consumer +1 +0 +- +- +1 ", writ(c, "get", "groups"), re.M)
        member.end()


def test_stopped_without_a_commit():
    """The partition was empty while the group ran. A client that assigns itself one partition does not read the other."""
    with Node("--governance", "off", "--set", "default-partitions=3", *QUICK) as c, Client(c) as client:
        produce(c, "t", 0, 7, 1)
        read_all(c, "g", "t", wanted(0, 7, 1))
        client.commit("own", "t", 0, 7)
        c.produce("t", ["a", "b"], "-p", "1")
        group = c.http("GET", "/v1/groups/g")[1]
        assert (group["state"], group["lag"], group["uncommitted"], group["uncommitted_records"]) == ("Empty", None, 1, 2), group
        assert group["health"]["label"] == "lag unknown", group
        assert [(o["partition"], o["committed"], o["lag"]) for o in group["offsets"]] == [(0, 7, 0)], group
        wait(lambda: series(metrics(c), "writ_group_uncommitted_records", "g") == {("t", "1"): 2.0, ("t", "2"): 0.0})
        own = c.http("GET", "/v1/groups/own")[1]
        assert (own["lag"], own["uncommitted"]) == (0, 0), own


def test_three_nodes():
    """The partitions are led by all nodes, the group is coordinated by one, and nobody reads."""
    with Cluster("--governance", "off", "--set", "default-partitions=6", *QUICK) as c:
        produce(c, "t", 0, 30, 6)
        read_all(c, "idle", "t", wanted(0, 30, 6))
        produce(c, "t", 30, 35, 6)
        want = {("t", str(p)): 5.0 for p in range(6)}

        def told_by():
            return [n for n in (1, 2, 3)
                    if series(metrics(c, n), "writ_group_lag_records", "idle") == want]
        wait(lambda: len(told_by()) == 1)
        [coordinator] = told_by()
        before = series(metrics(c, coordinator), "writ_group_lag_seconds", "idle")
        time.sleep(1.5)

        def ages():
            return series(metrics(c, coordinator), "writ_group_lag_seconds", "idle")
        wait(lambda: len(after := ages()) == 6 and all(after[k] >= before[k] + 1 for k in after), LATE_POLL_S,
             lambda: (before, ages()))
        for n in (1, 2, 3):
            status, group, _ = c.at(n, "GET", "/v1/groups/idle")
            assert status == 200, (n, status, group)
            assert (group["state"], group["coordinator"], group["lag"], group["lag_unknown"]) == \
                ("Empty", coordinator, 30, 0), group
            assert group["lag_seconds"] >= 1 and group["members"] == [], group
            assert [(o["topic"], o["partition"], o["committed"], o["end"], o["lag"])
                    for o in group["offsets"]] == [("t", p, 30, 35, 5) for p in range(6)], group
            [item] = c.at(n, "GET", "/v1/groups")[1]["items"]
            assert (item["name"], item["offsets"], item["coordinator"], item["lag"]) == \
                ("idle", 6, coordinator, 30), item
            assert c.at(n, "GET", "/v1/groups?state=Stable")[1]["items"] == []
            assert c.at(n, "GET", "/v1/groups/none")[0] == 404
            assert c.at(n, "DELETE", "/v1/groups/none")[0] == 404
        # A leader that is gone is not guessed: others take its partitions over, and are asked.
        lost = next(n for n in (1, 2, 3) if n != coordinator)
        c.call("kill", str(lost))
        produce(c, "t", 35, 36, 6)
        want = {k: 6.0 for k in want}
        wait(lambda: series(metrics(c, coordinator), "writ_group_lag_records", "idle") == want)
        assert 'writ_group_lag_unknown 0\n' in metrics(c, coordinator)
        # Another node than the coordinator is asked to delete it.
        other = next(n for n in (1, 2, 3) if n not in (lost, coordinator))
        assert c.at(other, "DELETE", "/v1/groups/idle")[0] == 204
        wait(lambda: 'group="idle"' not in metrics(c, coordinator))
        # The coordinator's response is final, although a node is down.
        status, problem, _ = c.at(other, "GET", "/v1/groups/idle")
        assert status == 404 and problem["code"] == "group.unknown", (status, problem)


if __name__ == "__main__":
    main(sys.modules[__name__])
