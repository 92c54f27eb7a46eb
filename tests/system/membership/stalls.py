"""A node that stalls briefly keeps its place in the cluster, and one that has ended loses it at once."""
import contextlib
import os
import signal
import socket
import sys
import time
from collections.abc import Callable

from suites import suite
from support.three_nodes import Cluster

import node
from membership.fitness import Stallable

CASE_DEFAULTS = suite("gate")


def fences(c: Cluster, at: int) -> list[str]:
    return [i["target"] for i in c.at(at, "GET", "/v1/audit?action=node.fence")[1]["items"]]


def elections(c: Cluster) -> list[str]:
    return [line for n in (1, 2, 3) for line in c.at(n, "GET", "/metrics")[1].splitlines()
            if line.startswith("writ_raft_elections_total")]


def controller(c: Cluster) -> int:
    node.wait(lambda: c.call("status") and c.status["ready"] and c.status["controller"])
    return int(c.status["controller"])


def freeze(c: Cluster, number: int, seconds: float) -> None:
    os.kill(c.node(number)["pid"], signal.SIGSTOP)
    time.sleep(seconds)
    os.kill(c.node(number)["pid"], signal.SIGCONT)


def assert_no_fence(c: Cluster, stall: Callable[[], None]) -> None:
    before = fences(c, 1)
    stall()
    c.change("PUT", "/v1/teams/after", {"description": os.urandom(4).hex()}, (200, 201))  # follows any pending fence
    assert fences(c, 1) == before


def test_a_second_of_stall_fences_nobody() -> None:
    with Cluster("--governance", "off") as c:
        assert_no_fence(c, lambda: freeze(c, controller(c) % 3 + 1, 1))
        assert_no_fence(c, lambda: freeze(c, controller(c), 1.2))


def test_the_timeout_is_for_silence_and_not_for_a_crash() -> None:
    """Connections time out after 2 s, which is not a sign that the process has ended."""
    with Cluster("--governance", "off", "--set", "liveness-timeout=12s", "--set", "catalogue-lease=24s") as c:
        assert_no_fence(c, lambda: freeze(c, controller(c) % 3 + 1, 4))
        for offset in 0, 1:  # the controller, then another node
            killed = (controller(c) - 1 + offset) % 3 + 1
            survivor = killed % 3 + 1
            before, start = len(fences(c, survivor)), time.monotonic()
            os.kill(c.node(killed)["pid"], signal.SIGKILL)
            node.wait(lambda survivor=survivor, before=before: len(fences(c, survivor)) > before)
            assert time.monotonic() - start < (2 if node.CHECK_SPEED else 10)
            c.call("kill", str(killed))
            c.call("start", str(killed), "--wait")


def test_heartbeats_do_not_wait_for_the_disk() -> None:
    """The node has an audit record and a log line to write, and the disk stalls for longer than the timeout."""
    with Stallable("--governance", "off") as c:
        for attempt in range(3):
            stalled = controller(c) % 3 + 1
            before, won, end = fences(c, 1), elections(c), time.monotonic() + 5
            c.stall(stalled, 4.5)
            host, port = c.node(stalled)["peer"].split(":")
            with socket.create_connection((host, int(port)), 60) as s, contextlib.suppress(OSError):
                s.sendall(b"not a handshake\r\n\r\n")
            c.change("PUT", f"/v1/teams/t{attempt}", {"description": "d"}, (201,))
            found = c.at(stalled, "GET", f"/v1/audit?target=Team/t{attempt}")[1]["items"]
            time.sleep(max(0.0, end - time.monotonic()))
            if elections(c) == won:  # a vote must wait for the disk
                break
        assert fences(c, 1) == before
        assert len(found) == 1, found
        c.writ("audit", "verify", at=stalled)


if __name__ == "__main__":
    node.main(sys.modules[__name__])
