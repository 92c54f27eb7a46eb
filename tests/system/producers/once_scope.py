"""An ID is stored once in the whole topic, also while partitions are down, restarted or added."""
import sys

from support.id_senders import (
    PAID,
    PRODUCER,
    TEAM,
    error_of,
    sender,
    store,
    total,
    wait_until_keys_need_no_query,
)
from support.three_nodes import Cluster

import node

RETRIABLE = "NotEnoughReplicas"


def apply(c: Cluster, partitions: int, replicas: int) -> None:
    topic = {"kind": "Topic", "name": PAID, "team": "orders", "value": {"format": "bytes"}, "once": {"header": "id"},
             "partitions": partitions, "replicas": replicas, "min_insync_replicas": min(replicas, 2)}
    status, body, _ = c.http("POST", "/v1/apply", {"documents": [TEAM, PRODUCER, topic]})
    assert status == 200, body
    node.wait(lambda: all(leader > 0 for leader in leaders(c)))


def leaders(c: Cluster) -> list[int]:
    return [p["leader"] or -1 for p in c.http("GET", f"/v1/topics/{PAID}/partitions")[1]["items"]]


def test_keys_need_no_query_whoever_else_sends_them() -> None:
    with Cluster() as c:
        apply(c, partitions=3, replicas=3)
        sent = [f"stray-{i}" for i in range(12)]
        with sender(c) as send:
            wait_until_keys_need_no_query(c, send, sent)
            # Another partitioner comes first for the strays, and second for the other keys.
            store([send(name, is_key=True, partition=i % 3) for i, name in enumerate(sent)])
            store([send(name, is_key=True) for name in sent])
        apply(c, partitions=5, replicas=3)
        with sender(c) as send:
            wait_until_keys_need_no_query(c, send, sent)
            store([send(name, is_key=True) for name in sent])
        assert sorted(c.consume(PAID)) == sorted(sent)


def test_a_partition_that_is_down_delays_only_its_ids() -> None:
    with Cluster() as c:
        apply(c, partitions=3, replicas=1)
        victim, restarted = leaders(c)[0], leaders(c)[1]
        assert len(set(leaders(c))) == 3
        sent = ["early", "late", "elsewhere"]
        with sender(c) as send:
            store([send("early", partition=0)])
        c.call("kill", str(restarted))
        c.call("start", str(restarted), "--wait")
        with sender(c) as send:  # one node has only read of the first ID, and has been queried for the second
            store([send("late", partition=0), send("elsewhere", partition=2)])
            node.wait(lambda: total(c, "writ_once_unfiltered_partitions") == 0)
        c.call("kill", str(victim))
        node.wait(lambda: leaders(c)[0] < 0)
        with sender(c) as send:
            sent += [f"new-{i}" for i in range(500)]
            store([send(name, partition=1 + i % 2) for i, name in enumerate(sent[2:])])
        with sender(c, retries=0) as send:
            for name in ("early", "late"):
                for partition in (1, 2):
                    assert RETRIABLE in error_of(send(name, partition=partition))
        c.call("start", str(victim), "--wait")
        with sender(c) as send:
            store([send(name, partition=i % 3) for i, name in enumerate(sent + sent[:2])])
        assert sorted(c.consume(PAID)) == sorted(sent)


if __name__ == "__main__":
    node.main(sys.modules[__name__])
