"""Workers whose records come from several nodes, or whose partition gets another leader."""
import struct
import sys
from collections.abc import Callable
from typing import Any

from suites import needs
from support.events_node import EventsCluster
from support.events_worker import send, served, take, take_exactly
from support.share_worker import ACCEPT, Worker, compact

from node import main, wait

CASE_DEFAULTS = needs("idle machine")  # no leader may change meanwhile
ALTER_PARTITION_REASSIGNMENTS = 45
FLAGS = ("--governance", "off", "--set", "groups-partitions=1", "--set", "rebalance-after=0")


def first(taking: Callable[[], Any]) -> Any:
    results = []

    def has_records() -> bool:
        results.append(taking())
        return bool(results[-1])
    wait(has_records)
    return results[-1]


def lead(c: EventsCluster, topic: str, leader: int, partition: int = 0) -> None:
    admin = Worker(c, topic, "")
    admin.connect(c.me["kafka"])
    replicas = struct.pack(">ibiii", partition, 4, leader, *({1, 2, 3} - {leader}))

    def leads() -> bool:
        admin.send(ALTER_PARTITION_REASSIGNMENTS, 0, struct.pack(">ib", 60000, 2) + compact(topic) + b"\2" + replicas + b"\0\0")
        c.writ("topic", "elect", topic, str(partition), check=False)
        return all(c.partition(topic, at, partition)["leader"] == leader for at in (1, 2, 3))
    wait(leads)
    admin.__exit__()


def member(c: EventsCluster, topic: str, name: str) -> Worker:
    worker = Worker(c, topic, "g")
    worker.find_leader()
    worker.member = name
    return worker


def test_a_former_leader_forwards_acknowledgements() -> None:
    with EventsCluster(*FLAGS) as c:
        c.make_topic("shop.jobs")
        lead(c, "shop.jobs", 1)
        with Worker(c, "shop.jobs", "g") as worker:
            send(c, range(2))
            assert first(worker.take) == {0: 1, 1: 1}
            lead(c, "shop.jobs", 2)
            assert worker.take() == {} and worker.answer({0: ACCEPT})
            assert worker.take() == {} and worker.answer({1: ACCEPT})
            assert worker.take() is None
            send(c, [2])
            assert worker.process({2: ACCEPT}) == {2: 1}


def test_a_last_attempt_of_a_member_is_alone_on_all_nodes() -> None:
    topics = "shop.bad", "shop.good"
    with EventsCluster(*FLAGS) as c:
        for leader, topic in enumerate(topics, 1):
            c.make_topic(topic, retry=["1s"])
            lead(c, topic, leader)
            with Worker(c, topic, "g") as worker:
                send(c, [0], topic=topic)
                assert first(worker.take) == {0: 1}
        bad, good = (member(c, topic, "second") for topic in topics)
        assert first(bad.take) == {0: 2}
        taken = good.take()
        assert taken == {}, taken
        bad.__exit__()
        good.__exit__()
        assert member(c, "shop.good", "third").process({0: ACCEPT}) == {0: 2}
        wait(lambda: c.kcat("-C", "-t", "shop.bad.dead.g", "-e", "-q", check=False).stdout)


def test_a_last_attempt_over_http_is_alone_on_all_nodes() -> None:
    with EventsCluster(*FLAGS) as c:
        c.make_topic("shop.jobs", partitions=3, retry=["1s"])
        for partition in range(3):
            lead(c, "shop.jobs", partition + 1, partition)
            send(c, [partition], f"partition={partition}")
        for item in take_exactly(c, "g", 3):
            assert served(c, "g", f"renew?lock=1s&receipt={item['receipt']}").status == 200
        wait(lambda: all(c.metric("writ_queue_expired_locks_total", at) for at in (1, 2, 3)))
        for _ in range(3):
            assert len(first(lambda: take(c, "g", "max=10"))) == 1


if __name__ == "__main__":
    main(sys.modules[__name__])
