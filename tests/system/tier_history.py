"""Tiered records survive an unclean election, a recovery from an outdated catalogue, and a store that is behind."""
import json
import shutil
import sys
import tempfile
from pathlib import Path

from backup_kept import elect, lose_volume
from kafka.admin import KafkaAdminClient, NewTopic
from suites import suite
from tier_node import MOVES, STAYS, TierCluster, TierNode, chosen_store, lines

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


def recover(c: TierCluster, *options: str) -> None:
    """Node 1 is the only survivor."""
    c.writ("recover", "--accept", "loses-records", *options, at=1)
    c.call("start", "1")
    node.wait(lambda: c.call("status") and c.node(1)["state"] == "up", 120)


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


def replace_first_leader(c: TierCluster) -> None:
    """Node 1 dies with 30 records. The others have 20, which differ from offset 10 on."""
    admin = KafkaAdminClient(bootstrap_servers=c.kafka)
    admin.create_topics([NewTopic(TOPIC, -1, -1, {0: [1, 2, 3]}, {"remote.storage.enable": "true"})])
    admin.close()
    c.produce(TOPIC, lines(range(10)))
    node.wait(lambda: c.leaders(TOPIC) == [1] and len(c.partition(TOPIC)["isr"]) == 3, 120)
    c.call("kill", "2", "3")
    c.produce(TOPIC, lines(range(100, 120)), "-b", c.node(1)["kafka"], "-X", "acks=1")
    node.wait(lambda: any(b'"n": 119' in file.read_bytes() for file in Path(c.node(1)["data"], "journal").iterdir()))
    c.call("kill", "1")
    c.call("start", "2", "3")
    node.wait(lambda: c.call("status") and c.node(2)["state"] == c.node(3)["state"] == "up", 120)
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
        recover(c, "--await-restore", *tier_options(c))
        c.writ("restore", saved, "--beside", at=1)
        c.produce(TOPIC, lines(range(20, 30)))
        assert c.numbers(TOPIC) == list(range(30))
        assert [change["offset"] for change in c.partition(TOPIC)["history"]] == [20]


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
