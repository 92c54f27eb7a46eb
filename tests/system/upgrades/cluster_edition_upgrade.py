"""The cluster's edition, and the nodes and commands of release 0.5.0, the last one without editions."""
import os
import subprocess
import sys

from suites import needs
from support.backups import Place
from support.releases import MAIN, Upgraded, files_of

import node
from upgrades.commands_upgrade import fill, restored, run

CASE_DEFAULTS = needs("0.5.0")
RELEASE = "0.5.0"
MOVE = ("upgrade", "--edition", "2027")


def test_its_nodes_refuse_the_bundle() -> None:
    with Place() as place:
        run(MAIN, None, "init", "--edition", "2027", "--voters", "1@127.0.0.1:1", "--out", place / "bundles")
        words = [files_of(RELEASE)[0], "serve", "--data", place / "data", "--bundle", place / "bundles/node-1.bundle"]
        done = subprocess.run(words, capture_output=True, text=True, timeout=120, check=False)
        assert done.returncode != 0 and "bundle: not an object" in done.stderr, done


def test_moving_needs_every_node_and_names_the_backup() -> None:
    with Place() as place, Upgraded(3, RELEASE) as c:
        where = place / "b"
        fill(c)
        run(RELEASE, c, "backup", where)
        for number in 1, 2, 3:
            assert "nodes.older" in run(MAIN, c, *MOVE, code=1).stderr
            c.restart(number)
        node.wait(lambda: run(MAIN, c, *MOVE, "--dry-run", code=None).returncode == 0)
        run(RELEASE, c, "backup", where)
        told = run(MAIN, c, *MOVE).stderr
        assert "(older.backup)" in told and "(older.check)" in told, told
        assert "command.older" in run(RELEASE, c, "backup", where, code=1).stderr
        run(MAIN, c, "backup", where)
        fallback = f"{where}/release-{RELEASE}"
        assert os.path.exists(fallback) and len(restored(RELEASE, fallback)) == 2


if __name__ == "__main__":
    node.main(sys.modules[__name__])
