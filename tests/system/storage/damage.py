"""Bytes change in the segment files of real nodes: what consumers, writ status, writ scrub and the audit log show."""
import json
import pathlib
import subprocess
import sys
import tempfile
from typing import Any

from suites import suite
from support.three_nodes import Cluster

import node

LINES = [f"pay 100 to {i:04d} " + "x" * 1000 for i in range(2000)]


def segment_with(data: str, text: str) -> tuple[pathlib.Path, int]:
    for path in sorted(pathlib.Path(data, "topics").glob("*/*.log")):
        at = path.read_bytes().find(text.encode())
        if at >= 0:
            return path, at
    raise AssertionError(f"no segment has {text}")


def change(data: str, number: int) -> None:
    path, at = segment_with(data, f"pay 100 to {number:04d}")
    with path.open("r+b") as f:
        f.seek(at + 4)
        f.write(b"9")


def metric(c: Any, at: int, name: str) -> float:
    text = c.at(at, "GET", "/metrics")[1]
    return float(next(line for line in text.splitlines() if line.startswith(name + " ")).split()[1])


def audited(c: Any, action: str) -> list[Any]:
    return list(c.http("GET", f"/v1/audit?action=damage.{action}")[1]["items"])


def alarms(c: Any) -> list[str]:
    return [a for n in c.http("GET", "/v1/status")[1]["nodes"] for a in n["alarms"] if "damage" in a]


def fill(c: Any) -> None:
    """In batches of ten. A checkpoint follows 5 s after the last one, when its check has expired too."""
    c.create("t")
    c.produce("t", LINES, "-X", "batch.num.messages=10", "-X", "linger.ms=1000")
    for number in 1, 2, 3:
        node.wait(lambda at=number: metric(c, at, "writ_journal_used_bytes") == 0)


def check_searches_name(c: Any, gap: str) -> None:
    made = subprocess.check_output([node.BINARY, "key", "new", "--kid", "web/k1", "--out", f"{c.base}/key"], text=True)
    public = made.split("public_key:")[1].split()[0]
    producer = {"kind": "Producer", "name": "web", "team": "shop", "topics": ["t"], "keys": [{"id": "k1", "public_key": public}]}
    c.writ("apply", "-f", "-", stdin="{kind: Team, name: shop}\n---\n" + json.dumps(producer))
    for words in ("trace", "order-1"), ("key", "signed", "web", "k1", "--topic", "t"):
        told = c.writ(*words, "-o", "table", check=False).stderr
        assert told.count("Not covered: " + gap) == 1, told


@suite("gate")
def test_damage_heals_and_what_has_no_copy_is_skipped() -> None:
    with Cluster("--governance", "off", "--set", "segment-size=1MiB", "--set", "scrub-rate=0") as c:
        fill(c)
        leader = c.partition("t")["leader"]
        second, third = (n for n in (1, 2, 3) if n != leader)
        change(c.node(leader)["data"], 1500)
        read = c.kcat("-C", "-t", "t", "-o", "beginning", "-e", "-q", "-X", "log_level=4")
        assert read.stdout.splitlines() == ["first", *LINES] and not read.stderr, read.stderr
        node.wait(lambda: audited(c, "repaired") and audited(c, "leader-moved"))
        found = audited(c, "found")[0]
        assert (found["target"], found["detail"]["node"]) == ("Topic/t/0", leader), found
        first, last = map(int, found["detail"]["offsets"].split("-"))
        assert first <= 1501 <= last < first + 10, found
        assert metric(c, leader, "writ_damage_repaired_total") == 1
        node.wait(lambda: f"Node {leader} has repaired damaged records" in c.writ("status", "-o", "table").stdout)

        # Nobody reads these: a changed byte, and a file that has gone while its node was down.
        change(c.node(second)["data"], 100)
        c.call("kill", str(third))
        segment_with(c.node(third)["data"], "pay 100 to 0500")[0].unlink()
        c.call("start", str(third), "--wait")
        told = json.loads(c.writ("scrub", "-o", "json").stdout)
        assert [n["ranges"] for n in told["nodes"]] == [[], [], []], told
        assert all(n["repaired"] >= 1 and n["scrub"]["done_bytes"] > 2e6 for n in told["nodes"]), told
        node.wait(lambda: not alarms(c))

        assert "no damage is known" in c.writ("topic", "skip", "t", "0", check=False).stderr
        for number in 1, 2, 3:
            change(c.node(number)["data"], 700)
        done = c.writ("scrub", "--topic", "t", "-o", "table", check=False)
        assert done.returncode == 1 and "writ topic skip t 0" in done.stderr, done
        node.wait(lambda: sum("no replica has an intact copy" in a for a in alarms(c)) == 3)
        command = alarms(c)[0].split("run writ ")[1].split()
        first, last = map(int, command[command.index("--offsets") + 1].split("-"))
        assert first <= 701 <= last < first + 10 and metric(c, 1, "writ_damaged_ranges_lost") == 1
        done = c.writ(*command[:-2], check=False)
        assert done.returncode == 1 and "--accept loses-records" in done.stderr, done
        c.writ(*command, "--reason", "all disks & more")
        assert c.consume("t") == ["first", *LINES[:first - 1], *LINES[last:]]
        node.wait(lambda: not alarms(c) and audited(c, "skipped"))
        skipped = audited(c, "skipped")[0]
        assert skipped["principal"] != "node" and "all disks & more" in json.dumps(skipped), skipped
        check_searches_name(c, f"t, partition 0: the damaged offsets {first}-{last} were skipped")
        c.writ("scrub")
        c.writ("audit", "verify")


def test_a_reader_that_catches_up_is_not_served_damage() -> None:
    """The ranges ahead of such a reader are verified on another thread."""
    lines = [f"pay 100 to {i:04d} " + "x" * 1000 for i in range(9000)]
    with node.Node("--governance", "off", "--set", "scrub-rate=0") as n, tempfile.TemporaryFile("w+") as out:
        n.produce("t", lines, "-X", "batch.num.messages=10")
        n.kill()  # nothing counts as verified after a start
        n.start()
        assert n.consume("t") == lines
        node.wait(lambda: "\nwrit_journal_used_bytes 0\n" in n.http("GET", "/metrics")[1])
        n.kill()
        change(n.data, 7000)
        n.start()
        with subprocess.Popen(["kcat", "-b", n.kafka, "-C", "-t", "t", "-e", "-q", "-u"], stdout=out,
                              stderr=subprocess.DEVNULL) as reader:
            try:
                node.wait(lambda: audited(n, "found") and out.tell() > 6990 * len(lines[0]))
            finally:
                reader.kill()
        out.seek(0)
        read = out.read().split("\n")[:-1]
        assert len(read) <= 7000 and read == lines[:len(read)]


if __name__ == "__main__":
    node.main(sys.modules[__name__])
