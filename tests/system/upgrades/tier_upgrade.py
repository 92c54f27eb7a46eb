"""Tiering takes the records that release 0.3.0 wrote, and a manifest is rebuilt from the objects of release 0.4.0."""
import os
import sys
from pathlib import Path

from storage.disk import metric
from suites import needs, suite
from support.object_stores import DirectoryStore
from support.releases import Upgraded
from support.tier_node import MOVES, lines, numbers_in

import node

TOPIC = {"kind": "Topic", "name": "t", "team": "shop", "value": {"format": "bytes"}, "replicas": 3}
OTHERS = [{"kind": "Team", "name": "shop"}, {"kind": "Producer", "name": "p", "team": "shop", "topics": ["t"], "principals": ["anonymous"]}]


@needs("0.3.0")
def test_records_of_0_3_0_are_tiered() -> None:
    with DirectoryStore() as store, Upgraded(3, "0.3.0") as c:
        tiered = [{**TOPIC, "retention": MOVES | {"time": "30d"}}]
        c.apply_at_new_level([*OTHERS, TOPIC])
        c.produce("t", lines(range(100)))
        c.env["WRIT_TIER_STORE"] = os.fspath(store.path)
        c.restart_all()
        c.apply_at_new_level(tiered)
        c.produce("t", lines(range(100, 200)))
        node.wait(lambda: {item["tier"]["local_start"] for item in c.http("GET", "/v1/topics/t/offsets")[1]["items"]} == {200}, 120,
                  lambda: c.http("GET", "/v1/topics/t/offsets")[1])
        assert numbers_in(c.consume("t")) == list(range(200))


@suite("soak")
@needs("0.7.0")
def test_footers_in_both_directions_with_0_7_0() -> None:
    """The other nodes keep the level from rising, so the leader can go back."""
    def add_tiered(first: int) -> None:
        c.produce("t", lines(range(first, first + 10)))
        node.wait(lambda: c.http("GET", "/v1/topics/t/offsets")[1]["items"][0]["tier"]["local_start"] == first + 10, 120)

    with Upgraded(3, "0.7.0") as c:
        c.add_tier_store()
        c.apply_at_new_level([*OTHERS, {**TOPIC, "replicas": 1, "partitions": 1, "retention": MOVES}])
        add_tiered(0)
        leader = c.partition("t")["replicas"][0]
        (old,) = Path(c.env["WRIT_TIER_STORE"]).glob("**/data/*")
        intact = old.read_bytes()
        old.write_bytes(intact[:-20] + bytes([intact[-20] ^ 1]) + intact[-19:])
        c.restart(leader)
        add_tiered(10)
        assert numbers_in(c.consume("t")) == list(range(20))
        old.write_bytes(intact)
        c.restart(leader, "0.7.0")
        assert numbers_in(c.consume("t")) == list(range(20))


@suite("soak")
@needs("0.4.0")
def test_a_lost_manifest_of_0_4_0() -> None:
    with Upgraded(1, "0.4.0") as c:
        c.add_tier_store()
        c.apply_at_new_level([*OTHERS, {**TOPIC, "replicas": 1, "partitions": 1, "retention": MOVES}])

        def add_tiered(first: int) -> None:
            c.produce("t", lines(range(first, first + 10)))
            node.wait(lambda: c.http("GET", "/v1/topics/t/offsets")[1]["items"][0]["tier"]["local_start"] == first + 10, 120)
        for first in 0, 10, 20:
            add_tiered(first)
        c.call("term", "all")
        roots = list(Path(c.env["WRIT_TIER_STORE"]).glob("**/root/*"))
        assert roots
        for root in roots:
            root.unlink()
        c.upgrade()
        c.call("start", "all", "--wait")
        assert numbers_in(c.consume("t")) == list(range(30))
        assert metric(c, "writ_tier_rebuilds_total") == 1
        add_tiered(30)
        assert numbers_in(c.consume("t")) == list(range(40))


if __name__ == "__main__":
    node.main(sys.modules[__name__])
