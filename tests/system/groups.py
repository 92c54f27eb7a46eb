"""Consumer groups on real processes: a group goes on over the loss of its coordinator and over a restart
of everything, in a governed cluster too."""
import re
import subprocess
import sys
import threading
import time

from support.three_nodes import Cluster
from node import Node, main, wait

QUICK = ("--set", "group-initial-rebalance-delay=0ms")


class Member:
    """kcat as a member; its lines are "partition value"."""

    def __init__(self, c, group, topic, *flags):
        self.lines = []
        self.process = subprocess.Popen(
            ["kcat", "-q", "-b", c.kafka, "-G", group, topic, "-u", "-f", "%p %s\n",
             "-X", "auto.offset.reset=earliest", "-X", "session.timeout.ms=10000",
             "-X", "heartbeat.interval.ms=500", "-X", "auto.commit.interval.ms=200", *flags],
            stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, text=True)
        self.thread = threading.Thread(target=self.read)
        self.thread.start()

    def read(self):
        for line in self.process.stdout:
            self.lines.append(line.strip())

    def end(self):
        self.process.terminate()
        self.process.wait(60)
        self.thread.join()


def metric(c, name, at=None):
    text = c.at(at, "GET", "/metrics")[1] if at else c.http("GET", "/metrics")[1]
    text = text.decode() if isinstance(text, bytes) else text
    return int(re.search(rf"^{name} (\d+)$", text, re.M).group(1))


def produce(c, topic, begin, end, partitions):
    for p in range(partitions):
        c.kcat("-P", "-t", topic, "-p", str(p), "-X", "acks=all",
               stdin="".join(f"{i}\n" for i in range(begin, end)))


def wanted(begin, end, partitions):
    return {f"{p} {i}" for p in range(partitions) for i in range(begin, end)}


def test_coordinator_is_killed():
    with Cluster("--governance", "off", "--set", "default-partitions=4", *QUICK) as c:
        produce(c, "load", 0, 100, 4)
        one, two = Member(c, "g", "load"), Member(c, "g", "load")
        try:
            wait(lambda: set(one.lines + two.lines) >= wanted(0, 100, 4))
            internal = c.at(1, "GET", "/v1/topics/__consumer_offsets/partitions")[1]["items"]
            assert len(internal) == 16 and all(sorted(p["replicas"]) == [1, 2, 3] for p in internal)
            assert {p["leader"] for p in internal} == {1, 2, 3}
            # Members are counted where their coordinator is. That one dies.
            # One may have read everything before the other has joined.
            wait(lambda: any(metric(c, "writ_group_members", at=n) == 2 for n in (1, 2, 3)))
            busy = next(n for n in (1, 2, 3) if metric(c, "writ_group_members", at=n) == 2)
            c.call("kill", str(busy))
            others = [n for n in (1, 2, 3) if n != busy]
            wait(lambda: sum(metric(c, "writ_group_members", at=n) for n in others) == 2)
            produce(c, "load", 100, 200, 4)
            wait(lambda: set(one.lines + two.lines) >= wanted(0, 200, 4))
            c.call("start", str(busy), "--wait")
            time.sleep(1)
        finally:
            one.end()
            two.end()
        # What was committed is not read again, whichever node coordinates now.
        third = Member(c, "g", "load")
        produce(c, "load", 200, 201, 4)
        wait(lambda: set(third.lines) >= wanted(200, 201, 4))
        third.end()
        again = set(third.lines) - wanted(200, 201, 4)
        assert not again, again


def test_restart_of_everything():
    with Node("--governance", "off", "--set", "default-partitions=2", *QUICK) as c:
        produce(c, "t", 0, 50, 2)
        member = Member(c, "g", "t")
        wait(lambda: set(member.lines) >= wanted(0, 50, 2))
        member.end()
        c.kill()
        c.start()
        produce(c, "t", 50, 60, 2)
        member = Member(c, "g", "t")
        wait(lambda: set(member.lines) >= wanted(50, 60, 2))
        member.end()
        assert set(member.lines) == wanted(50, 60, 2), member.lines


def test_governed():
    with Node(*QUICK) as c:
        assert c.http("PUT", "/v1/teams/a", {"description": "d", "contact": "a@b.c"})[0] == 201
        assert c.http("PUT", "/v1/topics/t", {
            "team": "a", "description": "d", "type": "T", "value": {"format": "bytes"},
            "partitions": 2, "replicas": 1})[0] == 201
        assert c.http("PUT", "/v1/producers/p", {"team": "a", "topics": ["t"],
                                                 "principals": ["anonymous"]})[0] == 201
        produce(c, "t", 0, 10, 2)
        member = Member(c, "g", "t")
        wait(lambda: set(member.lines) == wanted(0, 10, 2))
        member.end()
        status, problem, _ = c.http("DELETE", "/v1/topics/__consumer_offsets")
        assert status in (403, 409, 422), (status, problem)
        assert metric(c, "writ_groups") == 1


if __name__ == "__main__":
    main(sys.modules[__name__])
