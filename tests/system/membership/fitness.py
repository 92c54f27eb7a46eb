"""A node whose disk hangs gives up its roles and returns, and a turn to restart names the topics that it interrupts."""
import concurrent.futures
import json
import os
import signal
import struct
import sys
import time
from typing import Any

from storage.disk import metric
from suites import suite
from support.command_line import apply
from support.raw_client import Client
from support.three_nodes import Cluster

import node

CASE_DEFAULTS = suite("gate")


class Stallable(Cluster):
    """Three nodes whose disks can be made to hang."""

    def __init__(self, *flags: str) -> None:
        super().__init__(*flags)
        self.env["DEV_CLUSTER_WRAP"] = f"env LD_PRELOAD={os.environ['FAULT_IO']} FAULT_STALL={self.base}/stall-%i"
        for number in 1, 2, 3:
            self.stall(number, 0)

    def stall(self, number: int, seconds: float) -> None:
        with open(os.open(f"{self.base}/stall-{number}", os.O_WRONLY | os.O_CREAT), "wb") as f:
            f.write(struct.pack("q", int((time.monotonic() + seconds) * 1000)))


def declare(c: Cluster, **topics: tuple[int, int]) -> None:
    """Each topic has three partitions, and these numbers of replicas and of required in-sync replicas."""
    apply(c, {"kind": "Team", "name": "shop"},
          {"kind": "Producer", "name": "shop", "team": "shop", "topics": ["*"], "principals": ["anonymous"]},
          *({"kind": "Topic", "name": name, "team": "shop", "value": {"format": "bytes"}, "partitions": 3,
             "replicas": replicas, "min_insync_replicas": least} for name, (replicas, least) in topics.items()))


def test_a_controller_with_a_hung_disk_gives_up_every_role() -> None:
    with Stallable("--set", "replica-lag-time=10m", "--set", "liveness-timeout=12s", "--set", "log-level=warn") as c:
        declare(c, quiet=(3, 2))
        node.wait(lambda: c.call("status") and c.status["controller"])
        ill = int(c.status["controller"])
        well = ill % 3 + 1

        def get(path: str, at: int = well) -> Any:
            return c.at(at, "GET", path)[1]

        def in_sync(at: int) -> list[list[int]]:
            told = json.loads(c.kcat("-L", "-J", "-b", c.node(at)["kafka"], "-t", "quiet").stdout)
            return [[replica["id"] for replica in p["isrs"]] for p in told["topics"][0]["partitions"]]

        c.stall(ill, 600)
        try:
            c.kcat("-P", "-t", "quiet", "-X", "acks=all", "-X", "message.timeout.ms=500", stdin="shows the hang\n", check=False)
            node.wait(lambda: get("/v1/status?scope=node")["controller"] not in (ill, None))
            node.wait(lambda: all(ill not in isr for isr in in_sync(well)))
            node.wait(lambda: all(ill not in isr for isr in in_sync(ill)))  # so that it redirects its clients
            node.wait(lambda: "a disk write has not completed" in get(f"/v1/nodes/{ill}").get("slow_reason", ""))
            assert not get(f"/v1/nodes/{ill}")["fenced"]
            controller = get("/v1/status?scope=node")["controller"]
            assert any(f"node {ill} gives up its roles" in alarm for alarm in get("/v1/status?scope=node", controller)["alarms"])
            c.kcat("-P", "-b", c.node(well)["kafka"], "-t", "quiet", "-X", "acks=all", stdin="v\n")
        finally:
            c.stall(ill, 0)
        node.wait(lambda: all(len(isr) == 3 for isr in in_sync(well)))


def test_a_stopping_node_keeps_no_client_waiting_for_its_disk() -> None:
    received = "writ_kafka_received_bytes_total"
    for cores in 2, 16:  # the second has network threads
        with Stallable("--nodes", "1", "--governance", "off", "--set", f"cores={cores}", "--set", "stop-grace=5m",
                       "--set", "log-level=error") as c, Client(c) as idle, Client(c) as busy, \
                concurrent.futures.ThreadPoolExecutor(1) as pool:
            c.produce("t", ["creates the topic"])
            idle.produce("t", 0, [(None, b"first")])
            before = metric(c, received)
            c.stall(1, 600)
            try:
                written = pool.submit(busy.produce, "t", 0, [(None, b"x" * 5000)])
                node.wait(lambda c=c, before=before: metric(c, received) > before + 5000)
                os.kill(c.pid(), signal.SIGTERM)
                assert idle.socket.recv(1) == b"" and not written.done()
            finally:
                c.stall(1, 0)
            written.result()


def test_a_turn_names_the_topics_that_it_interrupts() -> None:
    with Cluster() as c:
        declare(c, spare=(3, 2))
        granted = c.writ("node", "turn", "2", "--strict", "--wait")
        assert "warning" not in granted.stderr, granted.stderr
        declare(c, single=(1, 1), tight=(3, 3))
        refused = c.writ("node", "turn", "2", "--strict", "--wait", check=False)
        assert refused.returncode == 1 and "single, tight" in refused.stderr and not refused.stdout, refused
        warned = c.writ("node", "turn", "2", "--wait")
        assert warned.stdout == granted.stdout
        assert "single is offline" in warned.stderr and "tight rejects writes" in warned.stderr, warned.stderr
        assert "spare" not in warned.stderr, warned.stderr


if __name__ == "__main__":
    node.main(sys.modules[__name__])
