"""Nodes that are restarted or rebooted with a wrong clock delete nothing."""
import sys
from pathlib import Path

from faults import DAY, Clocks, alarms
from suites import suite
from support.command_line import apply, writ

import node

CASE_DEFAULTS = suite("gate")
BOOT_ID = "/proc/sys/kernel/random/boot_id"
SENT = [f"line-{i}" for i in range(100)]


def restart_ahead(n: Clocks, jump_while_running: bool) -> None:
    """Records are kept for 7 days."""
    if jump_while_running:
        n.set(8 * DAY, 1)
        node.wait(lambda: n.metric("writ_clock_doubted") == 1)
    n.call("term" if jump_while_running else "kill", "1")
    n.set(8 * DAY, 1)
    n.start()
    assert n.metric("writ_clock_doubted") == 1
    started = n.http("GET", "/v1/status")[1]["uptime_s"]
    node.wait(lambda: n.http("GET", "/v1/status")[1]["uptime_s"] > started + 1)  # retention runs each second
    assert n.consume("t") == SENT
    n.set(0, 1)
    node.wait(lambda: n.metric("writ_clock_doubted") == 0)


def test_the_unit_shows_the_boot_id() -> None:
    """tests/packages runs the unit itself."""
    lines = Path(node.ROOT, "deploy/writ.service").read_text("utf-8").splitlines()
    assert not [x for x in lines if x.startswith(("ProcSubset=", "InaccessiblePaths=", "TemporaryFileSystem="))]


def reboot(n: Clocks, ahead_s: int, damage: str | None = None) -> None:
    """A power cut of all machines. `damage` replaces the stored time."""
    notes = [Path(one["data"], "clock") for one in n.status["nodes"]]
    node.wait(lambda: all(note.exists() for note in notes))
    n.call("kill", "all")
    for note in notes:
        text = note.read_text("utf-8").replace(Path(BOOT_ID).read_text("utf-8").strip(), "earlier")
        note.write_text(text if damage is None else damage, "utf-8")
    n.set(ahead_s, *n.nodes)
    n.call("start", "all", "--wait")


def assert_doubted(n: Clocks) -> None:
    node.wait(lambda: ["clock has jumped ahead by 259" in a for a in alarms(n)] == [True] * len(n.nodes))
    started = n.http("GET", "/v1/status")[1]["uptime_s"]
    node.wait(lambda: n.http("GET", "/v1/status")[1]["uptime_s"] > started + 1)
    assert n.consume("t") == SENT


def test_a_jump_while_stopped_and_a_reboot() -> None:
    with Clocks() as n:
        n.produce("t", SENT)
        restart_ahead(n, jump_while_running=False)
        assert not alarms(n), alarms(n)
        reboot(n, 600)  # an ordinary stop
        assert n.metric("writ_clock_doubted") == 0 and not alarms(n)
        reboot(n, 30 * DAY + 900, damage="\0\0")
        assert_doubted(n)
        reboot(n, 30 * DAY + 900)
        assert_doubted(n)
        Path(n.data, "clock").unlink()  # the machine really was off for a month
        node.wait(lambda: n.consume("t") == [] and not alarms(n))


def test_all_machines_boot_with_a_wrong_clock() -> None:
    with Clocks(nodes=3) as n:
        n.produce("t", SENT)
        apply(n, {"kind": "Policy", "name": "all", "prefix": "", "deletion": {"grace": "7d"}})
        n.produce("deleted", ["kept"])
        writ(n, "delete", "topic", "deleted", "--accept", "loses-records")
        reboot(n, 30 * DAY)
        assert_doubted(n)
        n.set(0, *n.nodes)
        node.wait(lambda: not alarms(n) and n.metric("writ_clock_doubted") == 0)
        assert n.consume("t") == SENT
        writ(n, "topic", "undelete", "deleted")


def test_without_the_boot_id() -> None:
    n = Clocks()
    n.env["DEV_CLUSTER_WRAP"] += f" FAULT_HIDDEN={BOOT_ID}"
    with n:
        assert "the boot id cannot be read" in n.log()
        assert ["ProcSubset=pid" in a for a in alarms(n)] == [True]
        n.produce("t", SENT)
        restart_ahead(n, jump_while_running=True)
        restart_ahead(n, jump_while_running=False)


def test_a_jump_that_cannot_be_written_down() -> None:
    with Clocks() as n:
        n.produce("t", SENT)
        Path(n.data, "clock.new").mkdir()
        n.set(8 * DAY, 1)
        node.wait(lambda: any('cannot write the file "clock"' in a for a in alarms(n)))
        restart_ahead(n, jump_while_running=True)
        node.wait(lambda: not alarms(n))


if __name__ == "__main__":
    node.main(sys.modules[__name__])
