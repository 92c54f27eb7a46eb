"""Configurations of release 0.7.0 still load, and the package restarts no node that could not start again."""
import os
import pathlib
import subprocess
import sys
import tempfile

from suites import suite
from support.serving import Served, run

from node import BINARY, ROOT, main

CASE_DEFAULTS = suite("gate")

SYSTEMCTL = """#!/bin/sh
if [ "$1" = show ]; then echo "$NODE_PID"; else echo "systemctl $*"; fi
"""


def test_files_and_variables():
    with tempfile.TemporaryDirectory() as base:
        conf, data = pathlib.Path(base, "writ.conf"), f"{base}/data"
        for lines in 'edition: "2027"\njoin-role: administrator\n', 'edition: ""\njoin-role: ""\n':
            conf.write_text(f"data: {data}\n{lines}")
            assert run("check-config", conf, WRIT_EDITION="2027") == f"{conf} is valid\n"
        assert "remove the setting" in run("check-config", conf, WRIT_EDITION="none", code=1)
        for flag in "--edition=2027", "--join-role=administrator":
            assert "unknown key" in run("serve", "--data", data, flag, code=2)

        conf.write_text(f"data: {data}\njoin-role: operator\n")
        assert f"{conf}:2: join-role" in run("check-config", conf, code=1)
        assert "remove the setting" in run("serve", "--config", conf, code=2)
        with Served(data=data):
            pass
        with Served(data=data, config=conf) as n:
            assert "remove the setting" in n.log()


def test_the_restart_after_an_upgrade():
    """A shell that waits stands for a process whose flags or variables only the old program accepted."""
    with Served() as n:
        for name, text in ("systemctl", SYSTEMCTL), ("serve", "echo started; read -r line"):
            (n.base / name).write_text(text)
            (n.base / name).chmod(0o755)

        def restart(pid):
            return subprocess.run(["bash", f"{ROOT}/deploy/debian/restart-in-turn"], capture_output=True, text=True, timeout=120, check=False,
                                  env={"PATH": f"{n.base}:{os.path.dirname(BINARY)}:{os.environ['PATH']}", "NODE_PID": str(pid)})

        for flags, variables, why in ((["--edition", "2027"], {}, "unknown key edition"), ([], {"WRIT_MEMORY": "2g"}, "WRIT_MEMORY"),
                                      ([], {"WRIT_NODE": "2"}, "belongs to node 1")):
            with subprocess.Popen(["/bin/sh", "serve", "--data", n.data, *flags], cwd=n.base, env=variables, stdin=subprocess.PIPE,
                                  stdout=subprocess.PIPE) as old:
                old.stdout.readline()
                done = restart(old.pid)
            assert done.returncode == 1 and why in done.stderr and "try-restart" not in done.stdout, done
        done = restart(n.process.pid)
        assert done.returncode == 0 and "systemctl try-restart writ.service" in done.stdout, done


if __name__ == "__main__":
    main(sys.modules[__name__])
