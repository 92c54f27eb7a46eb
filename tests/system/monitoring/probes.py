"""What probes and the package's scripts run: writ status --check, and the restart after an upgrade."""
import contextlib
import json
import os
import subprocess
import sys
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor
from http.client import HTTPException
from pathlib import Path

from suites import suite
from support.command_line import writ
from support.three_nodes import Cluster

import node

CASE_DEFAULTS = suite("gate")


def test_check_and_a_lost_majority() -> None:
    with Cluster("--governance", "off") as c:
        def code(*more: str) -> int:
            return int(c.writ("status", "--check", *more, at=survivor, check=False).returncode)

        def alarm() -> bool:
            return "no majority of the voters" in str(c.at(survivor, "GET", "/v1/status?scope=node")[1]["alarms"])

        survivor = c.status["controller"]
        others = [str(i) for i in (1, 2, 3) if i != survivor]
        node.wait(lambda: code() == 0 and not alarm())
        c.call("kill", others[0])
        assert code() == 1
        c.call("stop", others[1])  # its connections stay open
        node.wait(alarm)
        c.call("kill", others[1])
        done = c.writ("status", "--check", "-o", "json", at=survivor, check=False)
        assert done.returncode == 1 and "there is an alarm" in done.stderr, done
        assert "no majority" in json.loads(done.stdout)["alarms"][0]
        assert f"ALARM on node {survivor}: there is no controller" in c.writ("status", "-o", "table", at=survivor).stdout
        c.call("start", "all", "--wait")
        node.wait(lambda: code() == 0)
        c.call("kill", "all")
        assert code() == 3


def test_a_restarting_node_serves_no_old_catalogue() -> None:
    with Cluster() as c, ThreadPoolExecutor() as pool:
        headers = {"Authorization": "Bearer " + c.writ("token", "add", "gone", "--role", "viewer").stdout.strip()}
        for i in range(50):
            c.change("PUT", f"/v1/teams/t{i}", {"description": "makes the replay longer"}, (201,))
        c.writ("token", "revoke", "gone")
        c.asked = c.node(1)

        def status(path: str = "/v1/teams") -> int:
            with contextlib.suppress(OSError, HTTPException):
                return int(c.http("GET", path, token=False, headers=headers)[0])
            return 503

        node.wait(lambda: status() == 401)
        for _ in range(3):
            c.call("kill", "1")
            started, end = pool.submit(c.call, "start", "1"), time.monotonic() + 60
            while (first := status()) == 503 and time.monotonic() < end:
                assert status("/v1/status?scope=node") in (401, 503)
                time.sleep(0.002)
            started.result()
            assert first == 401, first


def test_check_with_a_nearly_full_disk() -> None:
    room = os.statvfs(tempfile.gettempdir())
    with node.Node("--set", f"free-space-min={room.f_bavail * room.f_frsize * 7 // 10}") as n:
        assert "the disk is nearly full" in writ(n, "status")
        assert "the check failed" in writ(n, "status", "--check", code=1)


def test_the_restart_finds_the_data_directory() -> None:
    """The package's script with another configuration file, for a node that a wrapper has started."""
    with node.Node() as n, subprocess.Popen(["/bin/cat"], stdin=subprocess.PIPE, env={}) as wrapper:
        base = Path(n.base)
        data, conf, programs = base / "my data #1", base / "writ.conf", base / "bin"
        data.symlink_to(n.data)
        programs.mkdir()
        (programs / "writ").symlink_to(node.BINARY)
        (programs / "systemctl").write_text(f'#!/bin/sh\nif [ "$1" = show ]; then echo {wrapper.pid}; else echo "$@"; fi\n')
        (programs / "systemctl").chmod(0o755)
        script = Path(node.ROOT, "deploy/debian/restart-in-turn").read_text("utf-8").replace("/etc/writ/writ.conf", str(conf))
        subprocess.run([node.BINARY, "init", "--hosts", "127.0.0.1", "--data", data, "--out", base / "made"],
                       check=True, capture_output=True)

        def restarts(text: str) -> bool:
            conf.write_text(text, "utf-8")
            done = subprocess.run(["bash", "-c", script], capture_output=True, text=True, timeout=120, check=False,
                                  env={"PATH": f"{programs}:/usr/bin:/bin"})
            return done.returncode == 0 and "try-restart writ.service" in done.stdout

        made = (base / "made/node-1.conf").read_text("utf-8")
        assert not restarts(made)  # it names another cluster
        assert restarts("".join(line for line in made.splitlines(True) if not line.startswith("cluster-id:")))
        for text in f"data: '{data}'\r\n", f"data: {n.data}  # a comment\n", f'"data":\n  {n.data}\n':
            assert restarts(text), text
        assert not restarts(f"data: {n.data}\nno-such-key: 1\n")  # the node would not start again


if __name__ == "__main__":
    node.main(sys.modules[__name__])
