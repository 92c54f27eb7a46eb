"""Backups of tiered topics, and clusters that share a store."""
import concurrent.futures
import os
import sys

from suites import suite
from support.object_stores import SmallStore
from support.tier_node import MOVES, STAYS, TierNode, chosen_store, lines

import node

CASE_DEFAULTS = suite("soak", stores=("moto", "seaweedfs"))
TOPIC = "shop.t"


def test_three_clusters_in_one_store() -> None:
    """The backup has eight times the local limit. Each cluster deletes only its own objects."""
    with chosen_store("slow") as store, TierNode(store) as first, TierNode(store) as other, TierNode(store) as restored:
        place = f"{first.base}/backup"
        for n in first, other:
            n.make_tiered(TOPIC, retention={**MOVES, "local_bytes": "1MiB"})
        other.produce(TOPIC, lines([7]))
        for numbers in range(700), range(700, 800):
            first.produce(TOPIC, lines(numbers, 10000), "-X", "transactional.id=t")
            first.drain(TOPIC)
            first.command("backup", place)
        first.command("backup", place, "--verify")

        restored.command("restore", place)
        restored.command("restore", "--open")
        restored.drain(TOPIC)
        restored.command("restore", place, "--beside")  # compares with tiered records, and adds nothing
        assert restored.numbers(TOPIC) == list(range(800))
        other.drain(TOPIC)
        kept, deleted = first.files() | other.files(), restored.prefix(TOPIC)
        restored.command("delete", "topic", TOPIC, "--now", "--accept", "loses-records")
        node.wait(lambda: not restored.files(deleted), 120, restored.files)
        assert {name for name in kept if "/data/" in name or "/store-" in name} <= first.files() | other.files()
        assert first.numbers(TOPIC) == list(range(800)) and other.numbers(TOPIC) == [7]

        first.command("delete", "topic", TOPIC, "--now", "--accept", "loses-records")
        first.command("restore", place, "--beside", "--topic", TOPIC)
        first.drain(TOPIC)
        assert first.numbers(TOPIC) == list(range(800))


def test_local_records_are_saved_while_the_store_fails() -> None:
    with SmallStore() as store, TierNode(store) as n, TierNode(None) as plain:
        place = f"{n.base}/backup"
        topics = TOPIC, "shop.idle", "shop.grown"
        for topic in topics:
            n.make_tiered(topic, retention=STAYS)
            n.produce(topic, lines(range(10)))
        n.command("backup", place)
        n.produce("shop.grown", lines(range(10, 20)))
        for topic in topics:
            n.retain(topic, MOVES)
        n.drain(*topics)
        store.server.mode = "hang"
        n.produce(TOPIC, lines(range(10, 20)))
        told = n.command("backup", place, code=3).stderr
        assert "shop.grown/0" in told and "tier store" in told and TOPIC + "/0" not in told and "shop.idle" not in told, told
        store.server.mode = "up"
        plain.command("restore", place, "--topic", TOPIC, code=None)
        plain.command("restore", "--open", code=None)
        assert plain.numbers(TOPIC) == list(range(20))


def test_a_restore_waits_for_uploads_on_a_nearly_full_disk() -> None:
    """The disk has more than free-space-min, but less than twice as much."""
    with SmallStore() as store, TierNode(store) as first, concurrent.futures.ThreadPoolExecutor(1) as pool:
        place = f"{first.base}/backup"
        first.make_tiered(TOPIC, retention=STAYS)
        first.produce(TOPIC, lines(range(100), 100000))
        first.command("backup", place)
        second = TierNode(store, "--set", "free-space-min=256MiB")
        second.env["DEV_CLUSTER_WRAP"] = f"env LD_PRELOAD={os.environ['FAULT_IO']} FAULT_FREE_BYTES={384 << 20}"
        with second:
            second.make_topic("shop.live")
            node.wait(lambda: second.metric("writ_tier_store_ready"), 120)
            store.server.denied.add("put")
            restore = pool.submit(second.command, "restore", place, "--beside", "--topic", TOPIC)
            node.wait(lambda: "denies the operation put" in second.alarms() or restore.done(), 120, second.alarms)
            assert not restore.done() and second.offsets(TOPIC)["end"] < 100, restore.done() and restore.result()
            second.produce("shop.live", lines([1]))
            store.server.denied.clear()
            assert "waits for uploads" in restore.result().stderr
            assert second.offsets(TOPIC)["tier"]["local_start"] > 0 and second.numbers(TOPIC) == list(range(100))


def test_restore_without_a_store() -> None:
    with chosen_store() as store, TierNode(store) as first, TierNode(None) as plain:
        place = f"{first.base}/backup"
        first.make_tiered(TOPIC)
        first.produce(TOPIC, lines(range(100)))
        first.drain(TOPIC)
        first.command("backup", place)
        plain.command("restore", place)
        plain.command("restore", "--open")
        node.wait(lambda: "this node has no tier-store" in plain.alarms(), seen=plain.alarms)
        assert plain.numbers(TOPIC) == list(range(100)) and plain.offsets(TOPIC)["tier"]["local_start"] == 0
        plain.contracts = first.contracts
        plain.retain(TOPIC, {"time": "7y"})
        node.wait(lambda: not plain.alarms(), seen=plain.alarms)


if __name__ == "__main__":
    node.main(sys.modules[__name__])
