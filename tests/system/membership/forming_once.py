"""Nodes whose data directories are empty do not form their cluster a second time."""
import os
import pathlib
import shutil
import subprocess
import sys

from suites import suite

from membership.formation import PATIENCE_S, Named
from node import BINARY, main, wait

CASE_DEFAULTS = suite("gate")
WAITS = "was formed before"


class Configured(Named):
    """Node 1 alone, with a configuration file and the directory `formed`, as the package and the image have them."""

    def __init__(self):
        super().__init__()
        self.record = pathlib.Path(self.base, "formed/writ.conf.formed")
        self.record.parent.mkdir()
        self.write("writ.conf", "log-level: info")

    def start(self, n, **settings):
        super().start(n, "--config", f"{self.base}/writ.conf", **{"cluster_nodes": "", "cluster_secret_file": "", "formation_listen": "", **settings})

    def awaits_data(self):
        wait(lambda: WAITS in self.log(1), PATIENCE_S, lambda: self.log(1))
        assert not os.path.exists(f"{self.base}/1") and self.process[1].poll() is None


def test_named_nodes():
    with Named() as c:
        def start(volumes):
            for n in 1, 2, 3:
                c.start(n, data=f"{c.base}/{volumes}{n}")
        record = pathlib.Path(c.base, "secret.formed")
        start("mounted")
        first = c.cluster_of(1, 2, 3)
        c.kill(1, 2, 3)
        record.unlink()  # release 0.7.0 wrote none
        start("mounted")
        assert c.cluster_of(1, 2, 3) == first
        c.kill(1, 2, 3)

        start("")
        for n in 1, 2, 3:
            c.waits(n, f"cluster {first} {WAITS}")
            assert f"delete {record}" in c.log(n)
        record.unlink()
        second = c.cluster_of(1, 2, 3)
        assert second != first and record.read_text() == second + "\n"


def test_a_named_node_that_cannot_keep_a_record():
    """Nobody can write to /proc, as to a mounted secret."""
    with Named() as c, open(f"{c.base}/secret", encoding="utf-8") as secret:
        c.start(1, cluster_nodes=c.address(1, "formation"), cluster_secret_file=f"/proc/{os.getpid()}/fd/{secret.fileno()}")
        c.waits(1, "cannot know whether a cluster was formed before")


def test_a_single_node():
    with Configured() as c:
        c.start(1)
        first = c.cluster_of(1)
        c.kill(1)
        os.rename(f"{c.base}/1", f"{c.base}/disk")
        c.start(1)
        c.awaits_data()
        os.rename(f"{c.base}/disk", f"{c.base}/1")  # it needs no restart
        assert c.cluster_of(1) == first

        c.kill(1, lose=True)
        c.record.write_text(f"{first}\nrun a certain command\n")  # as the chart's job writes it
        c.start(1)
        c.awaits_data()
        assert "allow a new cluster: run a certain command" in c.log(1)
        c.process[1].terminate()
        c.process.pop(1).wait(PATIENCE_S)
        c.start(1)
        c.record.unlink()
        assert c.cluster_of(1) != first


def test_a_bundle_is_used_once():
    with Configured() as c:
        def bundle(name):
            subprocess.run([BINARY, "init", "--out", f"{c.base}/{name}", "--voters", f"1@{c.address(1, 'peer')}"], capture_output=True, check=True)
            (path,) = pathlib.Path(c.base, name).rglob("*.bundle")
            return str(path)

        def recorded():
            wait(lambda: '"ready"' in c.log(1), PATIENCE_S, lambda: c.log(1))
            c.kill(1)
            shutil.rmtree(f"{c.base}/1")
            return c.record.read_text()
        used = bundle("first")
        c.start(1, bundle=used)
        first = recorded()
        c.start(1, bundle=used)
        c.awaits_data()
        c.kill(1)
        c.start(1, bundle=bundle("second"))
        assert recorded() != first


if __name__ == "__main__":
    main(sys.modules[__name__])
