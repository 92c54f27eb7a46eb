"""Groups, catalogues and clusters that are larger than one record, one request or the set of watched peers."""
import os
import signal
import struct
import sys

from suites import suite
from support.raw_client import Client, text
from support.three_nodes import Cluster

import node

JOIN_GROUP, SYNC_GROUP = 11, 14


def blob(value: bytes) -> bytes:
    return struct.pack(">i", len(value)) + value


def test_a_group_of_several_megabytes_outlives_its_coordinator() -> None:
    subscription, assignment = os.urandom(3 << 20), os.urandom(3 << 20)
    with node.Node("--set", "group-initial-rebalance-delay=1ms") as n:
        with Client(n) as c:
            c.find_coordinator()
            offered = struct.pack(">i", 1) + text("p") + blob(subscription)
            joined = c.call(JOIN_GROUP, 0, text("g") + struct.pack(">i", 600000) + text("") + text("connect") + offered, 0)
            assert joined.endswith(subscription)
            at = 6 + len(text("p"))
            member = joined[at:at + 2 + struct.unpack_from(">h", joined, at)[0]]
            sync = text("g") + joined[2:6] + member
            c.call(SYNC_GROUP, 0, sync + struct.pack(">i", 1) + member + blob(assignment), 0)
        n.kill()
        n.start()
        with Client(n) as c:
            assert c.call(SYNC_GROUP, 0, sync + struct.pack(">i", 0), 0)[2:] == blob(assignment)


@suite("soak")
def test_long_a_node_rejoins_more_isrs_than_one_request_holds() -> None:
    topics = [{"kind": "Topic", "name": f"t{i}", "team": "t", "partitions": 1000, "replicas": 3, "value": {"format": "bytes"}}
              for i in range(12)]
    with Cluster() as c:
        c.change("POST", "/v1/apply", {"documents": [{"kind": "Team", "name": "t"}, *topics]}, (200,))
        c.call("kill", "3")
        node.wait(lambda: 3 not in c.partition("t0")["isr"])
        c.call("start", "3", "--wait")
        node.wait(lambda: all("\nwrit_partitions_under_replicated 0\n" in c.at(i, "GET", "/metrics")[1] for i in (1, 2, 3)))
        node.wait(lambda: c.settled(3))
        with open(c.node(1)["log"], encoding="utf-8") as log:
            assert 0 < log.read().count("proposes another ISR") < 1000


@suite("soak")
def test_long_resting_connections_carry_a_failover() -> None:
    with Cluster("--nodes", "9", "--governance", "off") as c:
        c.create("t")
        node.wait(lambda: c.settled(9))
        frozen = c.status["controller"]
        other = frozen % 9 + 1
        os.kill(c.node(frozen)["pid"], signal.SIGSTOP)
        try:
            node.wait(lambda: c.at(other, "PUT", "/v1/teams/after", {"description": "x"})[0] in (200, 201))
        finally:
            os.kill(c.node(frozen)["pid"], signal.SIGCONT)
        node.wait(lambda: c.settled(9))


if __name__ == "__main__":
    node.main(sys.modules[__name__])
