"""A node that reaches no other node cannot know whether they are down. tests/network has the real cuts."""
import contextlib
import os
import struct
import subprocess
import sys
import time
import types

from suites import suite
from support.events_node import EventsCluster
from support.events_reader import Stream
from support.raw_client import PRODUCE, Client, batch, produce_request
from support.three_nodes import Cluster

import node

NOT_LEADER = 6
OUTAGE_SECONDS = 20  # for several attempts at each node
FOLLOWER_MISSED_SECONDS = 2  # longer than the liveness timeout below


@suite("gate")
def test_the_last_node_serves_stored_records_and_sends_writers_away():
    with EventsCluster("--governance", "off", "--set", "liveness-timeout=1500ms") as c:
        c.create("t")
        last = c.partition("t")["leader"]
        address = c.node(last)["kafka"]
        stream = Stream(c, "t", at=last, from_=0, partition=0)
        assert stream.next().name == ""
        earlier = os.path.getsize(c.node(last)["log"])  # a slow first election isolates a node too
        c.call("kill", *(str(other) for other in (1, 2, 3) if other != last))

        def log():
            with open(c.node(last)["log"], encoding="utf-8") as f:
                f.seek(earlier)
                return f.read()

        node.wait(lambda: "reaches no majority" in log())
        time.sleep(FOLLOWER_MISSED_SECONDS)  # until then, a write is stored and waits for the followers
        with Client(types.SimpleNamespace(kafka=address)) as writer:
            response = writer.send(PRODUCE, 3, produce_request(None, "t", 0, batch([(None, b"second")])))
            assert struct.unpack_from(">h", response, -22)[0] == NOT_LEADER
            assert writer.responses.read(1) == b""
        assert c.kcat("-C", "-b", address, "-t", "t", "-e", "-q").stdout == "first\n"
        sent = c.events("POST", "/v1/topics/t/records", "1", at=last)
        assert sent.status == 503 and sent.headers["Connection"] == "close", sent
        assert stream.ending() == 503
        assert "writ recover" in c.writ("status", at=last).stdout
        c.call("start", "all", "--wait")
        node.wait(lambda: "in contact with the cluster again" in log())
        c.kcat("-P", "-t", "t", "-X", "enable.idempotence=true", stdin="third\n")
        assert c.kcat("-C", "-t", "t", "-e", "-q").stdout == "first\nthird\n"


@suite("soak")
def test_kcat_reads_on_after_a_majority_was_down():
    """kcat exits if it loses its last connection. The last node leads the partition of only one of these three."""
    with Cluster("--governance", "off", "--set", "default-partitions=3") as c, contextlib.ExitStack() as stack:
        readers = []
        for partition in "012":
            c.produce("t", ["before"], "-p", partition)
            reader = stack.enter_context(subprocess.Popen(["kcat", "-C", "-u", "-q", "-c", "2", "-b", c.kafka, "-t", "t", "-p", partition],
                                                          stdout=subprocess.PIPE, text=True))
            stack.callback(reader.kill)
            assert reader.stdout.readline() == "before\n"
            readers.append(reader)
        c.call("kill", "2", "3")
        time.sleep(OUTAGE_SECONDS)
        c.call("start", "all", "--wait")
        for partition, reader in enumerate(readers):
            c.produce("t", ["after"], "-p", str(partition))
            assert reader.communicate(timeout=120)[0] == "after\n"


if __name__ == "__main__":
    node.main(sys.modules[__name__])
