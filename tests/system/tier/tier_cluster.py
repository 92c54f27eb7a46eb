"""Tiered storage on three nodes."""
import sys
from pathlib import Path

from consumers.racks import served_as_follower
from suites import suite
from support.events_reader import all_pages, page, path_of
from support.object_stores import DirectoryStore
from support.tier_node import MOVES, STAYS, TierCluster, chosen_store, lines

import node

CASE_DEFAULTS = suite("gate", stores=("moto", "seaweedfs"))
TOPIC = "shop.t"


def test_failover_racks_and_a_replaced_node() -> None:
    with chosen_store() as store, TierCluster(store, "--set", "rack=zone-%i") as c:
        def produce(numbers: range, size: int = 0) -> None:
            c.produce(TOPIC, lines(numbers, size), "-X", "enable.idempotence=true")

        def replica(number: int) -> dict:
            found = [r for r in c.replicas(TOPIC) if r["node"] == number]
            return found[0]

        c.make_tiered(TOPIC, min_insync_replicas=2)
        produce(range(100), 20000)
        node.wait(lambda: c.events("GET", path_of(TOPIC, limit=10)).status == 200)
        cursor = page(c, TOPIC, limit=10)["next"]  # it has the first leader's epoch
        c.drain(TOPIC)
        replaced = c.leaders(TOPIC)[0]
        c.call("kill", str(replaced))
        produce(range(100, 200))
        c.drain(TOPIC)
        c.retain(TOPIC, STAYS)
        produce(range(200, 300))
        assert c.numbers(TOPIC) == list(range(300))

        c.call("wipe", str(replaced))
        c.call("start", str(replaced), "--wait")
        copy = replica(replaced)
        assert (copy["start"], copy["tier"]["local_start"], copy["log_end"]) == (0, 200, 300) and copy["size_bytes"] < 100000, copy

        def follower_serves() -> bool:
            near = c.leaders(TOPIC)[0] % 3 + 1
            before = served_as_follower(c, near)
            assert c.numbers(TOPIC, "-X", f"client.rack=zone-{near}") == list(range(300))
            return served_as_follower(c, near) > before
        node.wait(follower_serves)

        c.move(TOPIC, replaced, *({1, 2, 3} - {replaced}))
        node.wait(lambda: c.command("topic", "elect", TOPIC, "0", code=None) and c.leaders(TOPIC) == [replaced])
        assert c.numbers(TOPIC) == list(range(300))
        node.wait(lambda: c.events("GET", path_of(TOPIC, cursor=cursor)).status == 200)
        assert "gaps" not in page(c, TOPIC, cursor=cursor)
        assert [item["offset"] for item in all_pages(c, TOPIC, cursor=cursor)] == list(range(10, 300))


def test_a_replica_keeps_the_last_copy_of_lost_records() -> None:
    with DirectoryStore() as store, TierCluster(store) as c:
        def held() -> list[int]:
            c.call("status", check=False)
            return [r["tier"]["local_start"] for r in c.replicas(TOPIC) if r["node"] == absent]

        c.make_tiered(TOPIC, retention=STAYS)
        c.produce(TOPIC, lines(range(20)))
        absent = c.leaders(TOPIC)[0] % 3 + 1
        node.wait(lambda: all(r["log_end"] == 20 for r in c.replicas(TOPIC)))
        c.call("term", str(absent))
        c.retain(TOPIC, MOVES)
        c.drain(TOPIC)
        saved = {path: path.read_bytes() for path in store.path.glob("*/*/0/data/*")}
        for path in saved:
            path.unlink()
        assert f"node {absent} is out of sync" in c.command("scrub", "--tier", code=1).stdout
        skip = ("topic", "skip", TOPIC, "0", "--accept", "loses-records")
        assert "--force" in c.command(*skip, code=1).stderr

        c.call("start", str(absent))
        node.wait(lambda: "KAFKA_STORAGE_ERROR" in Path(next(n["log"] for n in c.status["nodes"] if n["id"] == absent)).read_text(), 120)
        node.wait(held)
        assert held() == [0]
        assert "--force" in c.command(*skip, code=1).stderr

        for path, content in saved.items():
            path.write_bytes(content)
        c.command(*skip, "--force", code=None)  # the leader may have found them first
        node.wait(lambda: held() == [20], 120)
        assert c.numbers(TOPIC) == list(range(20))


if __name__ == "__main__":
    node.main(sys.modules[__name__])
