"""The journal, the Raft log or a snapshot of a stopped node is damaged. Its records can be read, saved and recovered."""
import json
import pathlib
import shutil
import subprocess
import sys

from suites import suite
from support.backup_shop import ORDERS, TEAM, WEB, apply
from support.backups import open_recovered, restore, writ

import node

LINES = [f'{{"n": {i}}}' for i in range(300)]
CLICKS = ["click-1", "click-2", "click-3"]


def fill(n: node.Node) -> None:
    apply(n, TEAM, WEB, {**ORDERS, "mode": "enforce"})
    n.produce("shop.orders", LINES)
    for line in CLICKS:
        n.produce("clicks", [line])
    n.call("term", "1")


def overwrite(data: str, files: str, text: bytes, shift: int = 0, new: bytes | None = None) -> None:
    """Changes one byte, or writes `new`, at `shift` from the last occurrence of the text."""
    path = next(p for p in sorted(pathlib.Path(data).glob(files), reverse=True) if text in p.read_bytes())
    content = path.read_bytes()
    at = content.rindex(text) + shift
    with path.open("r+b") as f:
        f.seek(at)
        f.write(new or bytes([content[at] ^ 0x55]))


def read(data: str, topic: str) -> tuple[list[str], str]:
    done = writ("read", topic, "--from", "start", "--data", data, "-o", "json")
    return [json.loads(line)["value"] for line in done.stdout.splitlines()], done.stderr


def is_rejected_with_advice(data: str) -> bool:
    done = subprocess.run([node.BINARY, "serve", "--data", data, "--kafka-listen", "127.0.0.1:0", "--admin-listen", "127.0.0.1:0"],
                          capture_output=True, text=True, timeout=60, check=False)
    return done.returncode != 0 and "writ backup --data" in done.stderr and "writ recover --data" in done.stderr


def recover(n: node.Node) -> str:
    told = writ("recover", "--data", n.data, check=False)
    assert told.returncode == 1 and "--accept loses-records" in told.stderr, told
    writ("recover", "--data", n.data, "--accept", "loses-records")
    n.start()
    open_recovered(n.data)
    return str(told.stderr)


@suite("gate")
def test_one_changed_byte_loses_nothing() -> None:
    with node.Node("--governance", "optional") as n:
        fill(n)
        for i, place in enumerate([("journal/*.jnl", b"WRJF", 20), ("journal/*.jnl", b"click-3"), ("raft/log-*", b"clicks", 1)]):
            copy = shutil.copytree(n.data, f"{n.base}/{i}", ignore=shutil.ignore_patterns("*.sock"))
            overwrite(copy, *place)
            lines, told = read(copy, "clicks")
            assert lines == CLICKS and ("journal" in told or "corrected" in told), (place, lines, told)
            assert "delete or replace" not in told and "would be lost" not in told, told
        overwrite(n.data, "journal/*.jnl", b"click-1")
        assert is_rejected_with_advice(n.data)
        assert "is damaged at byte" in writ("backup", f"{n.base}/b", "--data", n.data).stderr
        assert "reconstructed" in recover(n)
        n.produce("clicks", ["click-4"])
        n.call("term", "1")

        overwrite(n.data, "raft/snap-*", b"shop.orders")  # the recovery has written a snapshot
        assert is_rejected_with_advice(n.data)
        assert "no catalogue change is lost" in recover(n)
        assert (n.consume("shop.orders"), n.consume("clicks")) == (LINES, [*CLICKS, "click-4"])
        assert n.produce("shop.orders", ["not JSON"], check=False).returncode != 0
        with node.Node("--governance", "optional") as other:
            restore(other, f"{n.base}/b")
            assert (other.consume("shop.orders"), other.consume("clicks")) == (LINES, CLICKS)


def test_topics_outlive_their_catalogue_entries() -> None:
    with node.Node("--governance", "optional") as n:
        fill(n)
        copy = shutil.copytree(n.data, f"{n.base}/copy", ignore=shutil.ignore_patterns("*.sock"))
        overwrite(copy, "raft/log-*", b"clicks", 0, bytes(8192))  # as if the last entries had never been written
        done = writ("backup", f"{n.base}/end", "--data", copy, check=False)
        assert done.returncode == 1 and read(copy, "recovered-" + done.stderr.split("recovered-")[1][:32])[0] == CLICKS, done

        log = next(pathlib.Path(n.data, "raft").glob("log-*1"))
        with log.open("r+b") as f:
            f.write(bytes(512))
        assert is_rejected_with_advice(n.data)
        done = writ("backup", f"{n.base}/b", "--data", n.data, check=False)
        assert done.returncode == 1 and "shop.orders has its records, but has lost its contract" in done.stderr, done
        writ("backup", f"{n.base}/b", "--verify", check=False)
        assert any(LINES[-1].encode() in p.read_bytes() for p in pathlib.Path(n.base, "b").rglob("*") if p.is_file())

        shutil.rmtree(pathlib.Path(n.data, "raft"))
        shutil.rmtree(pathlib.Path(n.data, "journal"))
        report = recover(n)
        assert "a new Grant denies reading each of these topics" in report, report
        names = [word for word in report.split() if word.startswith("recovered-")]
        assert sorted(n.consume(name) for name in names) == [CLICKS, LINES], names
        n.produce(names[0], ["more"])


if __name__ == "__main__":
    node.main(sys.modules[__name__])
