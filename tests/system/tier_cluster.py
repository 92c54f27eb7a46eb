"""Tiered storage on three nodes."""
import sys

from events_reader import all_pages, page, path_of
from racks import served_as_follower
from tier_node import STAYS, TierCluster, chosen_store, lines

import node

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


if __name__ == "__main__":
    node.main(sys.modules[__name__])
