"""Tiered records survive an unclean election, and a recovery from an outdated catalogue."""
import json
import shutil
import sys

from backup_kept import elect, lose_volume
from tier_node import MOVES, STAYS, TierCluster, chosen_store, lines

import node

TOPIC = "shop.t"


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
        elect(c, TOPIC)
        c.call("start", "3", "--wait")
        c.produce(TOPIC, lines(range(20, 30)), "-X", "enable.idempotence=true")
        assert c.numbers(TOPIC) == [*range(10), *range(20, 30)]
        c.retain(TOPIC, MOVES)
        c.drain(TOPIC)
        assert c.numbers(TOPIC) == [*range(10), *range(20, 30)] and c.offsets(TOPIC)["end"] == 20


def recover(c: TierCluster, *options: str) -> None:
    """Node 1 is the only survivor."""
    c.writ("recover", "--accept", "loses-records", *options, at=1)
    c.call("start", "1")
    node.wait(lambda: c.call("status") and c.node(1)["state"] == "up", 120)


def test_recovery_of_a_node_that_was_away() -> None:
    """Its row names a root that the others have replaced since, and they have tiered another topic."""
    with chosen_store() as store, TierCluster(store) as c:
        c.make_tiered(TOPIC, min_insync_replicas=2)
        c.make_tiered("shop.later", min_insync_replicas=2, retention={"time": "7y"})
        c.produce(TOPIC, lines(range(10)))
        c.drain(TOPIC)
        known = c.files(c.prefix(TOPIC) + "0/root/")
        c.call("term", "1")
        c.produce(TOPIC, lines(range(10, 20)), "-X", "enable.idempotence=true")
        c.writ("apply", "-f", "-", at=2, stdin=json.dumps({**c.contracts["shop.later"], "retention": MOVES}))
        c.produce("shop.later", lines(range(10)))
        c.drain(TOPIC, "shop.later")
        node.wait(lambda: not c.files() & known, 180, c.files)
        c.call("kill", "2", "3")
        tier = [word for key, value in store.settings.items() for word in ("--" + key, value)]
        read = c.writ("read", TOPIC, "--from", "start", "-o", "json", *tier, at=1).stdout
        assert len(read.splitlines()) == 20, read
        recover(c, *tier)
        node.wait(lambda: c.fetch_error(TOPIC, 0) == 0, 120)
        assert c.numbers("shop.later") == list(range(10))
        c.produce(TOPIC, lines(range(20, 30)))
        c.drain(TOPIC)
        assert c.numbers(TOPIC) == list(range(30))
        node.wait(lambda: not c.alarms(), seen=c.alarms)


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


if __name__ == "__main__":
    node.main(sys.modules[__name__])
