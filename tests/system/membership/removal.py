"""A node that has been told of its removal stays out, however often a supervisor starts it."""
import pathlib
import shutil
import subprocess
import sys

from storage.rescue import Cluster
from suites import suite
from support.ports import port_stem

from node import BINARY, main, wait

CASE_DEFAULTS = suite("gate")


def serve(data: str, *options: str) -> str:
    """Returns the log of a start that fails."""
    done = subprocess.run([BINARY, "serve", "--data", data, "--kafka-listen", "127.0.0.1:0", "--admin-listen", "127.0.0.1:0", *options],
                          capture_output=True, text=True, timeout=30, check=False)
    assert done.returncode == 1, done
    return done.stderr


def test_nodes_that_a_recovery_has_removed_form_no_second_cluster() -> None:
    with Cluster(3, "--governance", "off") as c:
        def in_sync() -> bool:
            return len(c.http("GET", "/v1/topics/t/partitions")[1]["items"][0]["isr"]) == 3
        c.produce("t", ["before"])
        wait(in_sync)
        c.call("kill", "3")
        c.produce("t", ["only-on-1-and-2"])
        c.call("kill", "1", "2")
        c.sh(3, "writ recover --data /var/lib/writ --accept loses-records")
        c.call("start", "3")
        for n in 1, 2:
            c.call("start", str(n), check=False)
            wait(lambda n=n: c.call("status") and c.of(n)["state"] == "removed")  # type: ignore[misc]
        c.call("kill", "3")

        data = c.of(1)["data"]
        log = serve(data)
        assert "this node was removed from the cluster" in log and f"writ backup LOCATION --data {data}" in log, log
        pathlib.Path(c.of(2)["data"], "node-removed").write_text("")  # as on a full disk
        assert "this node was removed from the cluster" in serve(c.of(2)["data"])

        assert "only-on-1-and-2" in c.sh(1, "writ read t --from start --data /var/lib/writ")
        c.sh(1, "writ backup saved --data /var/lib/writ")
        for options in "--save 1.survivor", "--accept loses-records":
            c.sh(1, f"writ recover --data /var/lib/writ {options}", 1)
            assert "was removed" in c.said and "--accept split-cluster" in c.said, c.said

        shutil.rmtree(c.of(3)["data"])  # the recovered cluster is lost too
        c.sh(1, "writ recover --data /var/lib/writ --accept loses-records --accept split-cluster")
        c.call("start", "1")
        c.await_ready(1)
        c.sh(1, "writ restore --open --data /var/lib/writ")
        wait(lambda: "only-on-1-and-2" in c.sh(1, "writ read t --from start", None))


def test_a_replaced_directory_stays_out() -> None:
    with Cluster(3, "--governance", "off") as c:
        c.call("kill", "3")
        old = shutil.copytree(c.of(3)["data"], f"{c.base}/old", ignore=shutil.ignore_patterns("*.sock"))
        pathlib.Path(c.of(3)["data"], "cluster.json").unlink()
        log = serve(c.of(3)["data"], "--node", "3")
        assert "put back only that file" in log and "writ node replace 3, on a running node" in log, log
        shutil.rmtree(c.of(3)["data"])
        wait(lambda: c.http("GET", "/v1/nodes/3")[1]["fenced"])
        token = c.change("POST", "/v1/nodes/3/replace", None, (201,))["token"]
        stem = port_stem()
        listeners = ["--kafka-listen", "127.0.0.1:0", "--admin-listen", "127.0.0.1:0", "--peer-listen", f"127.0.0.1:{stem}1"]
        with subprocess.Popen([BINARY, "serve", "--data", c.of(3)["data"], "--join", c.me["admin"], "--join-token", token,
                               *listeners], stderr=subprocess.DEVNULL) as new:
            try:
                wait(lambda: not c.http("GET", "/v1/nodes/3")[1]["fenced"])
                assert "belongs to another data directory" in serve(old)
            finally:
                new.kill()
        c.call("kill", "1", "2")
        assert "belongs to another data directory" in serve(old)


if __name__ == "__main__":
    main(sys.modules[__name__])
