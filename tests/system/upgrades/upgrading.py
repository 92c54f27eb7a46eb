"""writ node wait and writ upgrade: a cluster is restarted node by node."""
import os
import threading

from suites import suite
from support.backups import Place, text_of, writ
from support.three_nodes import Cluster

from node import BINARY, ROOT, main


@suite("soak")
def test_upgrade_goes_node_by_node():
    """Each node is restarted under load, one at a time, and nobody notices."""
    with Cluster("--governance", "off") as c, Place() as place:
        c.create("t")
        sent, failed, stop = [], [], threading.Event()

        def load():
            while not stop.is_set():
                lines = [f"{len(sent)}-{i}" for i in range(20)]
                done = c.produce("t", lines, "-X", "enable.idempotence=true", check=False)
                (sent if done.returncode == 0 else failed).extend(lines)
        worker = threading.Thread(target=load)
        worker.start()
        # What administrators have on each machine; it must never run while another node is away.
        script = place / "restart me"
        with open(script, "w", encoding="utf-8") as f:
            f.write(f"#!/bin/sh\nset -e\necho \"$1 $2\" >>'{place / 'ran'}'\n"
                    f"'{BINARY}' node wait $(( $1 % 3 + 1 )) --timeout 0s --data '{c.node(1)['data']}'/../$(( $1 % 3 + 1 ))\n"
                    f"'{ROOT}/deploy/dev-cluster' term $1 --dir '{c.dir}' >/dev/null\n"
                    f"'{ROOT}/deploy/dev-cluster' start $1 --dir '{c.dir}' >/dev/null\n")
        os.chmod(script, 0o700)
        data = ("--data", c.me["data"])
        assert "already" in writ("upgrade", *data).stdout
        done = writ("upgrade", "--restart", "--run", f"'{script}' {{id}} {{host}}", *data)
        stop.set()
        worker.join()
        assert sorted(text_of(place / "ran").splitlines()) == ["1 127.0.0.1", "2 127.0.0.1", "3 127.0.0.1"], done
        assert "all 3 nodes are in sync" in done.stdout, done
        assert not failed and c.consume("t") == ["first"] + sent
        c.call("status")
        other = writ("node", "wait", "2", "--version", "0.0.0", "--timeout", "0s", *data, check=False)
        assert other.returncode == 1 and "not 0.0.0" in other.stderr, other
        # A command that fails, and a node that is away: nothing more is touched.
        assert writ("upgrade", "--restart", "--run", "exit 7", *data, check=False).returncode == 1
        c.call("kill", "3")
        away = writ("node", "wait", "3", "--timeout", "1s", *data, check=False)
        assert away.returncode == 1 and "node 3 is not in sync" in away.stderr, away
        stopped = writ("upgrade", "--restart", "--run", f"touch '{place / 'touched'}'", *data, check=False)
        assert stopped.returncode == 1 and not os.path.exists(place / "touched"), stopped
        assert writ("node", "wait", "9", *data, check=False).returncode == 1


if __name__ == "__main__":
    import __main__
    main(__main__)
