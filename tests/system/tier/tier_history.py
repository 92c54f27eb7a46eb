"""Tiered records survive an unclean election, a recovery from an outdated catalogue, and a store that is behind."""
import json
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

from backup.backup_kept import elect, lose_volume
from kafka.admin import KafkaAdminClient, NewTopic
from storage.snapshots import discarded
from suites import suite
from support.tier_node import MOVES, STAYS, TierCluster, TierNode, chosen_store, lines

import node

CASE_DEFAULTS = suite("gate", stores=("moto", "seaweedfs"))
TOPIC = "shop.t"


@suite("soak")
def test_an_unclean_election() -> None:
    """The elected replica is empty. Only the records that were not uploaded are lost."""
    with chosen_store() as store, TierCluster(store) as c:
        c.make_tiered(TOPIC, replicas=1)
        c.move(TOPIC, 3)
        c.produce(TOPIC, lines(range(10)))
        c.drain(TOPIC)
        c.retain(TOPIC, STAYS)
        c.produce(TOPIC, lines(range(10, 20)))
        lose_volume(c, 3)
        node.wait(lambda: "below offset 10 are safe" in c.writ("topic", "elect", TOPIC, "0", "--unclean", check=False).stderr)
        elect(c, TOPIC)
        c.call("start", "3", "--wait")
        c.produce(TOPIC, lines(range(20, 30)), "-X", "enable.idempotence=true")
        assert c.numbers(TOPIC) == [*range(10), *range(20, 30)]
        c.retain(TOPIC, MOVES)
        c.drain(TOPIC)
        assert c.numbers(TOPIC) == [*range(10), *range(20, 30)] and c.offsets(TOPIC)["end"] == 20


def test_a_bucket_without_its_latest_files() -> None:
    """The first records are only in the bucket, which has no manifest. The last are only on the disk."""
    with chosen_store("small") as store, TierNode(store, "--set", "tier-upload-after=200ms") as n:
        n.make_tiered(TOPIC)
        n.produce(TOPIC, lines(range(10)))
        n.drain(TOPIC)
        n.retain(TOPIC, STAYS)
        prefix = n.prefix(TOPIC)
        kept = n.files(prefix + "0/data/")
        n.produce(TOPIC, lines(range(10, 20)))
        node.wait(lambda: n.offsets(TOPIC)["tier"]["end"] == 20, 120)
        n.call("term", "all")
        for name in n.files(prefix) - kept:
            store.delete(name)
        n.call("start", "all", "--wait")
        assert n.numbers(TOPIC) == list(range(20))
        assert n.metric("writ_tier_rebuilds_total") == 1 and not n.alarms()
        n.retain(TOPIC, MOVES)
        n.drain(TOPIC)
        assert n.numbers(TOPIC) == list(range(20))


def await_ready(c: TierCluster, *numbers: int) -> None:
    node.wait(lambda: c.call("status") and all(c.node(number)["state"] == "up" for number in numbers), 120)


def recover(c: TierCluster, *options: str, opens: bool = True) -> None:
    """Node 1 is the only survivor."""
    c.writ("recover", "--accept", "loses-records", *options, at=1)
    c.call("start", "1")
    await_ready(c, 1)
    if opens:
        c.writ("restore", "--open", at=1)


@suite("soak")
def test_recovery_with_a_group_at_the_tiered_end() -> None:
    """The new replica is empty, but the records that the group has read are not lost."""
    with chosen_store() as store, TierCluster(store) as c:
        c.make_tiered(TOPIC, replicas=1)
        c.move(TOPIC, 3)
        c.produce(TOPIC, lines(range(10)))
        c.drain(TOPIC)
        c.kcat("-G", "g", "-e", "-q", "-X", "auto.offset.reset=earliest", TOPIC)
        c.call("kill", "all")
        recover(c, *tier_options(c))
        node.wait(lambda: c.fetch_error(TOPIC, 0) == 0, 120)
        assert c.numbers(TOPIC) == list(range(10))
        assert "snapshot" not in c.writ("describe", "topic", TOPIC).stdout + c.alarms()


@suite("soak")
def test_recovery_with_a_catalogue_behind_the_log() -> None:
    """One topic's row ends below its local start, and the other has no row."""
    with chosen_store() as store, TierCluster(store) as c:
        data, topics = c.node(1)["data"], (TOPIC, "shop.rowless")
        for topic in topics:
            c.make_tiered(topic, min_insync_replicas=2)
        c.produce(TOPIC, lines(range(10)))
        c.drain(TOPIC)
        c.call("term", "1")
        shutil.copytree(data, f"{c.base}/older", ignore=shutil.ignore_patterns("*.sock"))
        c.call("start", "1", "--wait")
        c.produce(TOPIC, lines(range(10, 20)), "-X", "enable.idempotence=true")
        c.produce("shop.rowless", lines(range(20)), "-X", "enable.idempotence=true")
        c.drain(*topics)
        c.call("term", "1")
        c.call("kill", "2", "3")
        for part in "raft", "audit":
            shutil.rmtree(f"{data}/{part}")
            shutil.copytree(f"{c.base}/older/{part}", f"{data}/{part}")
        recover(c, "--accept", "ignores-tier")
        for topic in topics:
            node.wait(lambda topic=topic: c.fetch_error(topic, 15) == 0, 120)
            c.produce(topic, lines(range(20, 30)))
            c.drain(topic)
            assert c.numbers(topic) == list(range(30))
        node.wait(lambda: not c.alarms(), seen=c.alarms)


def tier_options(c: TierCluster) -> list[str]:
    return [word for key, value in c.store.settings.items() for word in ("--" + key, value)]


def await_copies(c: TierCluster, count: int, end: int) -> None:
    """Of partition 0. A write is also acknowledged while a stalled replica is out of sync."""
    node.wait(lambda: c.call("status") and [r["end"] for r in c.replicas(TOPIC) if r["partition"] == 0] == [end] * count
              and len(c.partition(TOPIC)["isr"]) == count, 120, lambda: c.replicas(TOPIC))


def elect_node_2(c: TierCluster) -> None:
    """An election changes nothing until the stopped leader is fenced."""
    def leads() -> bool:
        c.writ("topic", "elect", TOPIC, "0", "--unclean", "--accept", "loses-records", at=2, check=False)
        return bool(c.partition(TOPIC, at=2)["leader"] == 2)

    await_ready(c, 2)
    node.wait(leads, 120)


def replace_first_leader(c: TierCluster) -> None:
    """Node 1 dies with 30 records. The others have 20, which differ from offset 10 on."""
    admin = KafkaAdminClient(bootstrap_servers=c.kafka)
    admin.create_topics([NewTopic(TOPIC, -1, -1, {0: [1, 2, 3]}, {"remote.storage.enable": "true"})])
    admin.close()
    c.produce(TOPIC, lines(range(10)), "-X", "enable.idempotence=true")
    node.wait(lambda: c.leaders(TOPIC) == [1] and len(c.partition(TOPIC)["isr"]) == 3, 120)
    c.call("kill", "2", "3")
    c.produce(TOPIC, lines(range(100, 120)), "-b", c.node(1)["kafka"], "-X", "acks=1")
    node.wait(lambda: any(b'"n": 119' in file.read_bytes() for file in Path(c.node(1)["data"], "journal").iterdir()))
    c.call("kill", "1")
    c.call("start", "2", "3")
    await_ready(c, 2, 3)
    c.produce(TOPIC, lines(range(10, 20)), "-X", "enable.idempotence=true")


def test_recovery_of_a_diverged_log() -> None:
    """The survivor was the leader. The next one has replaced its last records, and uploaded its own."""
    with chosen_store() as store, TierCluster(store, "--governance", "off", "--set", "tier-upload-after=200ms") as c:
        replace_first_leader(c)
        node.wait(lambda: c.offsets(TOPIC)["tier"]["end"] == 20, 120)
        c.call("kill", "2", "3")
        recover(c, *tier_options(c))
        c.produce(TOPIC, lines(range(20, 30)))
        assert c.numbers(TOPIC) == list(range(30))
        assert [change["offset"] for change in c.partition(TOPIC)["history"]] == [20]


def test_a_refill_replaces_the_end_of_a_diverged_log() -> None:
    """The survivor was the leader. Only the backup has the records by which the next one has replaced its last."""
    with chosen_store() as store, TierCluster(store, "--governance", "off") as c, tempfile.TemporaryDirectory() as saved:
        replace_first_leader(c)
        c.writ("backup", saved, at=2)
        c.call("kill", "2", "3")
        recover(c, *tier_options(c), opens=False)
        c.writ("restore", saved, "--beside", at=1)
        c.writ("restore", "--open", at=1)
        c.produce(TOPIC, lines(range(20, 30)))
        assert c.numbers(TOPIC) == list(range(30))
        assert [change["offset"] for change in c.partition(TOPIC)["history"]] == [20]


def test_a_refill_passes_over_a_compacted_tail() -> None:
    """The survivor's replaced records in partition 0 cannot be removed. Partition 1 is refilled, and both histories can be restored."""
    def put(partition: int, numbers: list[int]) -> None:
        c.produce(TOPIC, [f"{i}|{line}" for i, line in zip(numbers, lines(numbers), strict=True)],
                  "-K|", "-p", str(partition), "-X", "enable.idempotence=true")

    with TierCluster(None, "--governance", "off") as c, tempfile.TemporaryDirectory() as saved:
        admin = KafkaAdminClient(bootstrap_servers=c.kafka)
        compact = {"cleanup.policy": "compact", "max.compaction.lag.ms": "1", "min.cleanable.dirty.ratio": "0"}
        admin.create_topics([NewTopic(TOPIC, -1, -1, {0: [1, 2], 1: [2, 3]}, {**compact, "min.insync.replicas": "1"})])
        admin.close()
        put(0, [0, 1])
        await_copies(c, 2, end=2)
        c.call("term", "2")
        put(0, [100, 100, 119])
        node.wait(lambda: c.metric("writ_compaction_removed_records_total", at=1) > 0, 120)
        c.call("term", "1")
        c.call("start", "2")
        elect_node_2(c)
        for partition in 0, 1:
            put(partition, list(range(2, 10)))
        c.writ("backup", saved, at=2)
        c.call("kill", "2", "3")
        recover(c, opens=False)
        before = [change["offset"] for change in c.partition(TOPIC)["history"]]
        done = c.writ("restore", saved, "--beside", at=1, check=False)
        assert done.returncode == 1 and f"Cannot replace offsets 2-4 of {TOPIC}/0" in done.stderr, done.stderr
        c.writ("restore", "--open", at=1)
        assert c.numbers(TOPIC, "-p", "0") == [0, 1, 100, 119] and c.numbers(TOPIC, "-p", "1") == list(range(2, 10))
        assert [change["offset"] for change in c.partition(TOPIC)["history"]] == before
        survivor = f"{c.base}/survivor"
        c.writ("backup", survivor, at=1)
        for location, numbers in (saved, list(range(10))), (survivor, [0, 1, 100, 119]):
            c.writ("delete", "topic", TOPIC, "--now", "--accept", "loses-records", at=1)
            c.writ("restore", location, "--beside", "--topic", TOPIC, at=1)
            assert c.numbers(TOPIC, "-p", "0") == numbers and c.numbers(TOPIC, "-p", "1") == list(range(2, 10))


def saved_from(data: str) -> list[int]:
    """Backs up a data directory, which fails if it lacks anything, and restores that into another cluster."""
    with tempfile.TemporaryDirectory() as saved, chosen_store() as store, TierCluster(store, "--governance", "off") as other:
        subprocess.run([node.BINARY, "backup", saved, "--data", data], timeout=120, check=False)
        other.command("restore", saved)
        other.command("restore", "--open")
        return other.numbers(TOPIC)


def test_the_preview_names_a_survivor_with_other_records() -> None:
    with TierCluster(None, "--governance", "off") as c:
        admin = KafkaAdminClient(bootstrap_servers=c.kafka)
        admin.create_topics([NewTopic(TOPIC, -1, -1, {0: [2, 3]}, {"min.insync.replicas": "1"})])
        admin.close()
        c.produce(TOPIC, lines(range(10)), "-X", "enable.idempotence=true")
        await_copies(c, 2, end=10)
        c.call("term", "2")
        c.produce(TOPIC, lines(range(100, 110)), "-X", "enable.idempotence=true")
        c.call("term", "3")
        c.call("start", "2")
        elect_node_2(c)
        c.produce(TOPIC, lines(range(10, 15)), "-X", "enable.idempotence=true")
        c.call("kill", "1", "2")
        for n in 2, 3:
            c.writ("recover", "--save", f"{c.base}/{n}.survivor", at=n)
        survivors = ("--survivor", f"{c.base}/2.survivor", "--survivor", f"{c.base}/3.survivor")
        preview = c.writ("recover", *survivors, "--accept", "split-cluster", at=2, check=False)
        assert f"{TOPIC}/0: node 3 may have other records than node 2" in preview.stdout, preview
        assert saved_from(c.node(3)["data"]) == [*range(10), *range(100, 110)]


def test_the_preview_names_the_last_copy_of_tiered_records() -> None:
    """The survivor is behind the tier, which has lost the survivor's records."""
    with chosen_store() as store, TierCluster(store, "--set", "tier-upload-after=200ms") as c:
        def upload(first: int) -> None:
            c.produce(TOPIC, lines(range(first, first + 10)), "-X", "enable.idempotence=true")
            node.wait(lambda: c.offsets(TOPIC)["tier"]["end"] == first + 10, 120)

        def preview() -> str:
            return str(c.writ("recover", *tier_options(c), at=1, check=False).stderr)

        c.make_tiered(TOPIC, retention=STAYS)
        await_ready(c, 1, 2, 3)
        upload(0)
        node.wait(lambda: all(r["end"] == r["tier"]["end"] == 10 for r in c.replicas(TOPIC)), 120)
        lost = {name: store.read(name) for name in c.files(c.prefix(TOPIC) + "0/data/")}
        c.call("term", "1")
        await_ready(c, 2, 3)
        upload(10)
        c.call("kill", "2", "3")
        for name in lost:
            store.delete(name)
        assert f"last copy:\n  {TOPIC}/0: offsets 0 to 9\n" in preview() and "without --tier-store" in preview()
        assert saved_from(c.node(1)["data"]) == list(range(10))
        for name, content in lost.items():
            store.write(name, content)
        assert "last copy" not in preview()
        for name in lost:
            store.delete(name)
        recover(c, *tier_options(c))
        node.wait(lambda: c.fetch_error(TOPIC, 10) == 0, 120)
        assert [r["offset"] for r in discarded(c, 1, TOPIC)] == list(range(10))


def test_recovery_ignores_a_swept_root() -> None:
    """A first root without its objects must not replace a shorter log."""
    with chosen_store() as store, TierCluster(store) as c:
        c.make_tiered(TOPIC, retention={"time": "7y"})
        c.produce(TOPIC, lines(range(10)))
        objects = c.prefix(TOPIC) + "0/data/"
        c.call("term", "1")
        c.produce(TOPIC, lines(range(10, 20)), "-X", "enable.idempotence=true")
        c.writ("apply", "-f", "-", at=2, stdin=json.dumps({**c.contracts[TOPIC], "retention": MOVES}))
        c.drain(TOPIC)
        c.call("kill", "2", "3")
        for name in c.files(objects):
            store.delete(name)
        recover(c, *tier_options(c))
        c.produce(TOPIC, lines(range(20, 30)))
        assert c.offsets(TOPIC)["end"] == 20 and c.numbers(TOPIC) == [*range(10), *range(20, 30)]


if __name__ == "__main__":
    node.main(sys.modules[__name__])
