"""The recovery commands of the Kubernetes page, on the data directories of stopped nodes. Only kubectl is imitated."""
import os
import shutil
import sys

from storage.rescue import Cluster
from suites import suite
from support.backups import writ
from support.examples import example

from manual.pages_operations import typed
from node import main, wait

CASE_DEFAULTS = suite("gate")

# Pod writ-N has the directory pod-N, in which `data` is its volume and `tmp` its /tmp.
KUBECTL = r"""
kubectl() {
    if [ "$1" = get ]; then printf 'pod/writ-%s\n' 0 1 2 3; return; fi
    local pod=$PODS/pod-${2#writ-}
    while [ "$1" != -- ]; do [ "$1" != -i ] || pod=$PODS/pod-${2#writ-}; shift; done
    shift
    set -- "${@/#\/tmp/$pod/tmp}"
    "${@/#\/var\/lib\/writ/$pod/data}"
}
set +e
"""


def test_recovery_keeps_what_any_pod_holds() -> None:
    collect, preview, accept = (example("docs/how-to/kubernetes.md", name) for name in ("collect", "preview", "accept"))
    with Cluster(3, "--governance", "off", "--set", "default-partitions=4", "--set", "default-replicas=1",
                 "--set", "rebalance-after=0s") as c:
        c.call("add", "--wait")
        for p in range(4):
            c.produce("t", [f"record-{p}"], "-p", str(p))
        partitions = c.http("GET", "/v1/topics/t/partitions")[1]["items"]
        kept = [f"record-{p['partition']}" for p in partitions if p["replicas"] in ([3], [4])]
        assert len(kept) == 2, partitions
        c.call("term", "4")  # its audit log is then complete
        c.call("kill", "1", "2", "3")
        for n in 1, 2, 3, 4:
            os.makedirs(f"{c.base}/pod-{n - 1}/tmp")
            os.symlink(c.of(n)["data"], f"{c.base}/pod-{n - 1}/data")
        for n in 1, 2:
            shutil.rmtree(c.of(n)["data"])
            os.mkdir(c.of(n)["data"])
        os.mkdir(f"{c.base}/files")
        observer = writ("recover", "--data", c.of(4)["data"], check=False)
        assert "last changed at" in observer.stdout, observer

        output = typed(f"{KUBECTL}{collect}{preview}echo accepting\n{accept}", f"{c.base}/files", PODS=c.base)
        before, after = output.split("accepting\n")
        assert before.count("nothing was changed") == 2 and "no replica survives" in before, output
        assert "writ restore --beside" in before, output
        assert after.count("is recovered") == 2, output
        c.call("start", "3", "4")
        c.await_ready(3)
        c.sh(3, "writ restore --open --data /var/lib/writ")
        wait(lambda: all(record in c.sh(3, "writ read t --from start", None) for record in kept))


if __name__ == "__main__":
    main(sys.modules[__name__])
