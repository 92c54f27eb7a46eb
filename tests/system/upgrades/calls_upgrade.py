"""Peer calls pass between nodes of release 0.2.0 and of this version, and go on when the last node is upgraded."""
import json
import sys

from governing import TEAM, TOPIC
from suites import needs
from support.releases import Upgraded

import node

NAME = "shop.calls"
PARTITIONS = 6


def leaders(c: Upgraded, topic: str) -> list[int]:
    return [c.partition(topic, number=i)["leader"] for i in range(PARTITIONS)]


def totals(c: Upgraded, topic: str) -> list[int]:
    return sorted(json.loads(line)["total"] for line in c.consume(topic))


def write(c: Upgraded, first: int) -> list[int]:
    """Sends each partition a transaction with an invalid and a valid record, and then the first partition's ID."""
    numbers = list(range(first, first + PARTITIONS))
    for partition, n in enumerate(numbers):
        c.produce(NAME, [json.dumps({"total": total}) for total in (-n, n)], "-p", str(partition), "-H", f"id={n}",
                  "-m", "60", "-X", f"transactional.id=till-{n}")
    node.wait(lambda: set(numbers) <= set(totals(c, NAME)))
    for partition in range(PARTITIONS):
        c.produce(NAME, [json.dumps({"total": first})], "-p", str(partition), "-H", f"id={first}")
    return numbers


@needs("0.2.0")
def test_quarantine_once_and_transactions_in_a_mixed_cluster() -> None:
    with Upgraded(3, "0.2.0") as c:
        documents = [
            TEAM,
            {"kind": "Producer", "name": "till", "team": "orders", "topics": [NAME], "principals": ["anonymous"]},
            {"kind": "Topic", "name": NAME, "team": "orders", "value": TOPIC["value"], "mode": "quarantine",
             "partitions": PARTITIONS, "replicas": 3, "once": {"header": "id", "window": "1d", "replay": "topic"}}]
        told: list[object] = []

        def is_applied() -> bool:  # `once` waits for the cluster level
            told[:] = c.http("POST", "/v1/apply", {"documents": documents})[:2]
            return told[0] == 200
        node.wait(is_applied, seen=told)
        c.restart(1)
        c.restart(2)
        node.wait(lambda: 3 in leaders(c, NAME) and {1, 2} & set(leaders(c, NAME)))
        written = write(c, 1)
        c.restart(3)
        written += write(c, 101)
        node.wait(lambda: totals(c, NAME) == written, seen=written)
        node.wait(lambda: totals(c, NAME + ".quarantine") == sorted(-n for n in written))


if __name__ == "__main__":
    node.main(sys.modules[__name__])
