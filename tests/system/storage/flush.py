"""Topics with `flush: replicated`: what survives a kill, a stop, a failed sync and a loss of power."""
import json
import os
import shutil
import signal
import subprocess
import sys
import tempfile
from pathlib import Path
from typing import Any

from chaos import SKIPPED, Disks
from suites import suite
from support.backups import open_recovered
from support.three_nodes import Cluster

import node

CASE_DEFAULTS = suite("gate")
NODES = (1, 2, 3)
LOGS = ("journal", "topics")
PRODUCER = {"kind": "Producer", "name": "p", "team": "t", "topics": ["fast", "safe"], "principals": ["anonymous"]}


def contract(name: str, flush: str) -> dict[str, Any]:
    return {"kind": "Topic", "name": name, "team": "t", "value": {"format": "bytes"}, "replicas": 3,
            "min_insync_replicas": 2, "flush": flush}


def numbers(first: int, end: int) -> list[str]:
    return [str(i) for i in range(first, end)]


class Flushing(Cluster):
    """Has the topics `fast`, with `flush: replicated`, and `safe`, with `sync`."""

    def apply(self, *documents: dict[str, Any]) -> str:
        return str(self.writ("apply", "-f", "-", stdin="\n".join(map(json.dumps, documents))).stdout)

    def begin(self) -> None:
        said = self.apply({"kind": "Team", "name": "t"}, contract("fast", "replicated"), contract("safe", "sync"), PRODUCER)
        assert "before they are synced" in said, said
        node.wait(lambda: self.deferrals() == [True] * len(NODES))

    def file(self, number: int, name: str) -> Path:
        return Path(self.node(number)["data"], name)

    def deferrals(self) -> list[bool]:
        """The audited changes, as far as every node has them."""
        logs = [self.file(number, "audit/audit.log").read_text("utf-8") for number in NODES]
        return min(([part.startswith("true") for part in log.split('"defers_sync":')[1:]] for log in logs), key=len)

    def reboot(self, number: int) -> None:
        """Makes the stopped node's last run one of an earlier boot of the machine."""
        run = self.file(number, "run")
        boot_id = Path("/proc/sys/kernel/random/boot_id").read_text("ascii")
        run.write_text(run.read_text("ascii").replace(boot_id, "0" * 36 + "\n"), "ascii")

    def mark_last_sync(self, number: int) -> None:
        self.call("stop", str(number))
        for name in LOGS:
            shutil.copytree(self.file(number, name), Path(self.base, f"{name}{number}"))
        self.call("cont", str(number))

    def lose_what_followed(self, number: int) -> None:
        for name in LOGS:
            shutil.rmtree(self.file(number, name))
            shutil.move(Path(self.base, f"{name}{number}"), self.file(number, name))
        self.reboot(number)

    def changes(self, topic: str) -> list[tuple[str, int | None]]:
        return [(change["cause"], change["offset"]) for change in self.partition(topic)["history"]]

    def wait_in_sync(self) -> None:
        node.wait(lambda: all(len(self.partition(topic)["isr"]) == len(NODES) for topic in ("fast", "safe")))

    def restart(self) -> None:
        self.call("start", "all", "--wait")
        self.wait_in_sync()

    def lose_power_unevenly(self) -> None:
        """Of 40 acknowledged records, node 3 keeps 10, node 1 keeps 20, and node 2 keeps 30."""
        self.produce("safe", numbers(0, 5))
        for i, number in enumerate((3, 1, 2)):
            self.wait_in_sync()
            self.produce("fast", numbers(10 * i, 10 * i + 10))
            self.wait_in_sync()
            self.mark_last_sync(number)
        self.produce("fast", numbers(30, 40))
        self.call("kill", "all")
        for number in NODES:
            self.lose_what_followed(number)


def test_kills_and_stops_lose_nothing() -> None:
    with Flushing() as c:
        c.begin()
        c.produce("fast", numbers(0, 100), "-X", "enable.idempotence=true")
        c.call("kill", "all")
        c.restart()
        c.produce("fast", numbers(100, 200), "-X", "enable.idempotence=true")
        c.call("term", "all")
        for number in NODES:
            assert c.file(number, "run").read_text("ascii").strip() == "stopped"
        c.restart()
        assert c.consume("fast") == numbers(0, 200) and not c.changes("fast")

        # Once the nodes have synced, a topic that has returned to `sync` needs no comparison.
        c.apply(contract("fast", "sync"))
        node.wait(lambda: c.deferrals().count(False) == len(NODES))
        c.call("kill", "all")
        for number in NODES:
            c.reboot(number)
        c.restart()
        assert c.consume("fast") == numbers(0, 200) and not c.changes("fast")


def test_the_best_log_wins() -> None:
    with Flushing() as c:
        c.begin()
        c.lose_power_unevenly()
        c.restart()
        assert c.consume("fast") == numbers(0, 30) and c.changes("fast") == [("power-loss", 30)]
        assert c.consume("safe") == numbers(0, 5) and not c.changes("safe")
        c.produce("fast", ["new"])
        assert c.consume("fast") == [*numbers(0, 30), "new"]


@suite("soak")
def test_an_operator_goes_on_without_a_replica() -> None:
    with Flushing() as c:
        c.begin()
        c.lose_power_unevenly()
        c.call("start", "1", "3")
        node.wait(lambda: c.call("status") and all(c.node(number)["state"] == "up" for number in (1, 3)))
        node.wait(lambda: c.changes("fast") == [("power-loss", None)])
        elect = ("topic", "elect", "fast", "0", "--unclean")
        assert "waits for all its replicas" in c.writ(*elect, check=False).stderr
        node.wait(lambda: len(c.partition("safe")["isr"]) == 2)
        c.writ(*elect, "--accept", "loses-records")
        node.wait(lambda: len(c.partition("fast")["isr"]) == 2)
        c.produce("fast", ["new"])
        c.restart()
        assert c.consume("fast") == [*numbers(0, 20), "new"]


@suite("soak")
def test_a_failed_sync_counts_as_a_loss() -> None:
    with tempfile.TemporaryDirectory() as directory:
        c = Flushing()
        c.env["DEV_CLUSTER_WRAP"] = f"env LD_PRELOAD={os.environ['FAULT_IO']} FAULT_TRIGGER={directory}/trigger"
        with c:
            c.begin()
            c.produce("fast", numbers(0, 10))
            Path(directory, "trigger").write_text("fdatasync journal 5", "ascii")
            c.produce("fast", ["last"], "-X", "message.timeout.ms=3000", check=False)
            node.wait(lambda: all(c.file(number, "run").read_text("ascii").strip() == "failed" for number in NODES))
            Path(directory, "trigger").unlink()
            c.call("kill", "all")
            c.restart()
            assert c.consume("fast")[:10] == numbers(0, 10)
            assert [cause for cause, _ in c.changes("fast")] == ["power-loss"]


@suite("soak")
def test_backups_and_a_recovery() -> None:
    with Flushing() as c:
        c.begin()
        c.lose_power_unevenly()
        c.restart()
        backup = os.path.join(c.base, "backup")
        c.writ("backup", backup)
        c.writ("delete", "topic", "fast", "--now", "--accept", "loses-records")
        c.writ("restore", backup, "--beside", "--topic", "fast")
        c.apply(PRODUCER)  # the deletion has removed the topic from it
        assert c.consume("fast") == numbers(0, 30)
        node.wait(lambda: c.deferrals().count(True) == 2 * len(NODES))

        # The survivor of a recovery leads at once, although it has lost power too.
        c.produce("fast", ["new"])
        c.wait_in_sync()
        c.call("kill", "all")
        c.reboot(1)
        c.writ("backup", backup + "-offline", at=1)
        c.writ("recover", "--accept", "loses-records", at=1)
        c.call("start", "1")
        open_recovered(c.node(1)["data"])
        node.wait(lambda: c.call("status") and c.node(1)["state"] == "up" and c.partition("fast")["leader"] == 1)
        assert c.consume("fast") == [*numbers(0, 30), "new"] and c.changes("fast")[-1][0] == "recovery"


def cut_power_under_load(c: Flushing, disks: Disks) -> dict[str, list[str]]:
    """Returns the acknowledged values of each topic, which are their offsets."""
    files = {topic: Path(c.base, f"{topic}.acked") for topic in ("safe", "fast")}
    writers = {topic: subprocess.Popen([os.environ["CHAOS_WRITER"], c.kafka, topic, "1", path], stderr=subprocess.DEVNULL,
                                       stdout=subprocess.DEVNULL) for topic, path in files.items()}
    try:
        node.wait(lambda: all(path.exists() and path.stat().st_size > 10000 for path in files.values()))
        writers["safe"].send_signal(signal.SIGTERM)  # its syncs would cover the other topic
        writers["safe"].wait(120)
        size = files["fast"].stat().st_size
        node.wait(lambda: files["fast"].stat().st_size > size + 10000)
        c.call("kill", "all")
    finally:
        for writer in writers.values():
            writer.kill()
            writer.wait()
    disks.copy()
    disks.lose()
    for number in NODES:
        c.reboot(number)
    return {topic: [line.split()[2] for line in path.read_text("ascii").split("\n")[:-1]] for topic, path in files.items()}


@suite("soak")
def test_real_disks_lose_power() -> None:
    if not Disks.possible():
        print("a power cut needs root and loop devices: skipped")
        sys.exit(SKIPPED)
    with tempfile.TemporaryDirectory() as directory:
        disks = Disks(directory)
        try:
            disks.up()
            with Flushing("--set", f"data={directory}/mnt%i/data") as c:
                c.begin()
                acked = cut_power_under_load(c, disks)
                c.restart()
                fast = c.consume("fast")
                print(f"{len(acked['fast'])} records were acknowledged, and {len(fast)} are left")
                assert fast == numbers(0, len(fast)) and c.changes("fast") == [("power-loss", len(fast))]
                assert c.consume("safe") == acked["safe"] and not c.changes("safe")
        finally:
            disks.down()


if __name__ == "__main__":
    node.main(sys.modules[__name__])
