"""A rename on three nodes, of which one is killed or still runs the previous release."""
import concurrent.futures
import json
import sys
from typing import Any

from suites import needs, suite
from support.command_line import writ
from support.events_node import EventsCluster
from support.releases import Upgraded

from node import main, wait

CASE_DEFAULTS = suite("soak")
TOPIC, PARTITIONS, EACH = "shop.orders", 3, 100


def fail(c: Any, topic: str) -> None:
    """Each record is a batch of its own."""
    for partition in range(PARTITIONS):
        c.produce(topic, [f"{partition}-{i}" for i in range(EACH)], "-p", str(partition), "-H", "writ-retry-reason=bug",
                  "-X", "batch.num.messages=1", "-X", "enable.idempotence=true")


def values(c: Any, topic: str) -> list[str]:
    lines = writ(c, "read", topic, "--from", "start", "-o", "json").splitlines()
    return sorted(json.dumps({k: v for k, v in json.loads(line).items() if k.startswith("value")}) for line in lines if line.startswith("{"))


def test_two_renames_at_once_through_a_killed_leader() -> None:
    with EventsCluster() as c, concurrent.futures.ThreadPoolExecutor() as pool:
        c.make_topic(TOPIC, PARTITIONS, retry=["1h"])
        parts = "dead", "retry-1"
        for part in parts:
            fail(c, f"{TOPIC}.{part}.old")
        expected = [values(c, f"{TOPIC}.{part}.old") for part in parts]
        assert len(expected[0]) == PARTITIONS * EACH
        c.kcat("-L", "-t", f"{TOPIC}.dead.new")
        wait(lambda: c.partition(f"{TOPIC}.dead.new")["leader"] > 0)
        leader = c.partition(f"{TOPIC}.dead.new")["leader"]
        others = [n["id"] for n in c.status["nodes"] if n["id"] != leader]
        runs = [pool.submit(c.writ, "group", "rename", "old", "new", at=n, check=False, timeout=300) for n in others]
        wait(lambda: c.partition(f"{TOPIC}.dead.new", at=others[0])["high_watermark"], 120)
        c.call("kill", str(leader))
        results = [run.result() for run in runs]
        assert any(done.returncode == 0 for done in results), results
        c.call("start", str(leader))
        assert [values(c, f"{TOPIC}.{part}.new") for part in parts] == expected
        assert c.http("GET", "/v1/groups/old")[0] == 404


@needs("0.7.0")
def test_a_rename_waits_for_the_last_node() -> None:
    with Upgraded(3, "0.7.0") as c:
        c.apply_at_new_level([
            {"kind": "Team", "name": "shop"},
            {"kind": "Producer", "name": "shop", "team": "shop", "topics": [TOPIC], "principals": ["anonymous"]},
            {"kind": "Topic", "name": TOPIC, "team": "shop", "partitions": 1, "value": {"format": "bytes"}}])
        c.produce(TOPIC, ["order"])
        groups = [f"g{i}" for i in range(6)]  # so that both releases coordinate some
        for group in groups:
            c.kcat("-G", group, "-e", "-q", "-X", "auto.offset.reset=earliest", TOPIC)
        c.restart(1)
        wait(lambda: c.settled(3))
        for group in groups:
            done = c.writ("group", "rename", group, "new", at=1, check=False)
            assert done.returncode == 1 and "needs every node" in done.stderr, done
        c.restart(2)
        c.restart(3)
        wait(lambda: c.writ("group", "rename", "g0", "new", check=False).returncode == 0)
        assert c.http("GET", "/v1/groups/new")[1]["offsets"][0]["committed"] == 1


if __name__ == "__main__":
    main(sys.modules[__name__])
