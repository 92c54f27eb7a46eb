"""Faults of the disk and the clock under a running node (fault_io.c is preloaded)."""
import os
import subprocess
import sys
import time
from pathlib import Path

from suites import suite

import node


class Faulty(node.Node):
    def __init__(self, *flags):
        super().__init__(*flags)
        self.trigger = os.path.join(self.base, "trigger")
        self.env["DEV_CLUSTER_WRAP"] = (f"env LD_PRELOAD={os.environ['FAULT_IO']} "
                                        f"FAULT_TRIGGER={self.trigger}")

    def fault(self, text):
        with open(self.trigger, "w", encoding="utf-8") as f:
            f.write(text)

    def heal(self):
        os.unlink(self.trigger)

    def gone(self):
        """It ends by the fault; a record that never came to it (kcat gives up early) is sent again."""
        def down():
            return self.call("status").returncode == 0 and self.me["state"] == "down"
        node.wait(lambda: down() or self.kcat("-P", "-t", "t", "-X", "message.timeout.ms=2000", stdin="x\n",
                                              check=False) and down(), seen=self.log)


def test_failed_journal_sync_ends_the_process():
    """Never retried, never acknowledged (design 6.7); what was acknowledged before is there."""
    with Faulty("--governance", "off", "--set", "journal-direct=off") as n:
        n.produce("t", ["kept"])
        n.fault("fdatasync journal 5")
        done = n.kcat("-P", "-t", "t", "-X", "message.timeout.ms=2000", "-X", "acks=all",
                      stdin="never acknowledged\n", check=False)
        assert done.returncode != 0
        n.gone()
        assert "the node ends at once" in n.log() and "journal" in n.log()
        n.heal()
        n.start()
        assert n.consume("t")[0] == "kept"


def test_failed_journal_write_ends_the_process():
    """The same with the journal past the page cache, where write and sync are one call."""
    with Faulty("--governance", "off") as n:
        n.produce("t", ["kept"])
        n.fault("pwritev journal 5")
        n.kcat("-P", "-t", "t", "-X", "message.timeout.ms=1000", stdin="x\n", check=False)
        n.gone()
        n.heal()
        n.start()
        assert n.consume("t")[0] == "kept"


def test_error_while_writing_out_ends_the_process():
    """The kernel tells an error once: the checkpoint's sync that follows would succeed."""
    with Faulty("--governance", "off") as n:
        n.fault("sync_file_range topics 5")
        n.produce("t", ["kept", *["x" * 1000] * 400], "-X", "batch.num.messages=10")  # up to 256 KiB are synced in one step
        node.wait(lambda: "sync of a segment" in n.log(), seen=n.log)
        n.gone()
        n.heal()
        n.start()
        assert n.consume("t")[0] == "kept"


def test_full_disk_under_segments():
    """ENOSPC on a segment: writes are refused as retriable, reads go on, it resumes by itself."""
    with Faulty("--governance", "off") as n:
        n.produce("t", ["kept"])
        n.fault("pwritev topics 28")
        done = n.kcat("-P", "-t", "t", "-X", "message.timeout.ms=1500", "-X", "acks=all", stdin="x\n",
                      check=False)
        assert done.returncode != 0
        assert n.consume("t")[0] == "kept"
        assert n.http("GET", "/healthz", token=False)[0] == 200
        n.heal()
        n.produce("t", ["again"])
        assert n.consume("t")[-1] == "again"
        n.kill()
        n.start()
        assert n.consume("t")[0] == "kept" and n.consume("t")[-1] == "again"


@suite("gate")
def test_clocks_that_differ():
    """Node i is i * 100 s ahead: who is not the controller tells it."""
    with Faulty("--nodes", "3") as n:
        assert not alarms(n)
        n.call("term", "all")
        for one in n.status["nodes"]:
            Path(one["data"], "clock").unlink(missing_ok=True)  # or each node would report a jump instead
        n.env["DEV_CLUSTER_WRAP"] += " FAULT_CLOCK=%i00"
        n.call("start", "all", "--wait")
        node.wait(lambda: len(alarms(n)) == 2)
        assert all("this node's clock is" in a and "that of the controller" in a for a in alarms(n))


class Clocks(Faulty):
    """Nodes whose clocks can be set while they run."""

    def __init__(self, *flags, nodes=1):
        super().__init__("--governance", "off", "--nodes", str(nodes), *flags)
        self.nodes = range(1, nodes + 1)
        self.set(0, *self.nodes)
        self.env["DEV_CLUSTER_WRAP"] += f" FAULT_CLOCK={self.base}/clock-%i"

    def set(self, ahead_s, *nodes):
        for i in nodes:
            path = f"{self.base}/clock-{i}"
            with open(path, "r+b" if os.path.exists(path) else "wb") as f:
                f.write(ahead_s.to_bytes(8, "little", signed=True))

    def metric(self, name):
        text = self.http("GET", "/metrics")[1]
        return float(next(x.split()[1] for x in text.splitlines() if x.startswith(name + " ")))


DAY = 86400


@suite("gate")
def test_a_clock_jumps_alone():
    """Nothing is deleted and no member is thrown out; the alarm says what happens, and ends."""
    with Clocks() as n:
        sent = [f"line-{i}" for i in range(100)]
        n.produce("t", sent)
        with subprocess.Popen(["kcat", "-b", n.kafka, "-G", "g", "-q", "-X", "session.timeout.ms=30000", "-X",
                               "heartbeat.interval.ms=500", "t"], stdout=subprocess.DEVNULL) as member:
            node.wait(lambda: n.metric("writ_group_members") == 1)
            for ahead_s in 61, -3600, 8 * DAY:
                n.set(ahead_s, 1)
                node.wait(lambda: n.metric("writ_clock_doubted") == 1)
                assert any("clock has jumped" in a for a in alarms(n)), alarms(n)
                time.sleep(1.5)  # retention looks each second
                n.produce("t", ["more"])
                sent.append("more")
                n.set(0, 1)
                node.wait(lambda: not alarms(n))
            member.terminate()
        assert n.metric("writ_group_sessions_expired_total") == 0
        assert n.consume("t") == sent


@suite("gate")
def test_a_clock_jumps_among_others():
    """The others know better: all goes on, with their time."""
    with Clocks(nodes=3) as n:
        n.produce("t", ["kept"])
        for i in n.nodes:
            n.set(8 * DAY, i)
            node.wait(lambda: [("check its time service" in a) for a in alarms(n)] == [True])
            time.sleep(1.5)
            n.produce("t", [f"while {i} is wrong"])
            n.set(0, i)
            node.wait(lambda: not alarms(n))
        assert n.consume("t")[0] == "kept" and len(n.consume("t")) == 4
        n.call("term", "2")  # it comes back before its certificate is valid
        n.set(-8 * DAY, 2)
        n.call("start", "2", "--wait")
        node.wait(lambda: len(alarms(n)) == 1)


def alarms(n):
    return [a for one in n.http("GET", "/v1/status")[1]["nodes"] for a in one["alarms"]]


if __name__ == "__main__":
    node.main(sys.modules[__name__])
