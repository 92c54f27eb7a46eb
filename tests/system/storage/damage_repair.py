"""writ topic repair takes damaged batches from a backup or a copy of a segment, and nothing else."""
import os
import pathlib
import shutil
import signal
import subprocess
import sys
from typing import Any

from suites import suite
from support.backups import backup, open_recovered, restore, writ
from support.raw_client import Client, Transactions

import node
from storage.damage import change, segment_with

FLAGS = "--governance", "off", "--set", "scrub-rate=0"
LINES = [f"pay 100 to {i:04d}" for i in range(700)]


def produce(n: node.Node, topic: str, lines: list[str]) -> None:
    n.produce(topic, lines, "-X", "batch.num.messages=5", "-X", "linger.ms=1000", "-X", "enable.idempotence=true")


def damage(n: node.Node, *numbers: int, remove: pathlib.Path | None = None) -> None:
    """The second start writes a checkpoint, so that the journal has no copy."""
    n.kill()
    n.start()
    n.kill()
    for number in numbers:
        change(n.data, number)
    if remove:
        remove.unlink()
    n.start()
    assert writ("scrub", "--data", n.data, check=False).returncode == 1


def repair(n: node.Node, source: Any, code: int = 0) -> str:
    done = writ("topic", "repair", "t", "0", "--from", str(source), "--data", n.data, check=False)
    assert done.returncode == code, done
    return str(done.stderr)


def test_only_damaged_batches_that_belong_are_taken() -> None:
    with node.Node(*FLAGS) as n:
        produce(n, "t", LINES[:100])
        file = segment_with(n.data, LINES[0])[0]
        copy = shutil.copy(file, f"{n.base}/copy.log")
        produce(n, "t", LINES[100:300])
        produce(n, "other", [line.replace("pay", "owe") for line in LINES])
        backup(n, f"{n.base}/b")
        produce(n, "t", LINES[300:])
        assert "no damage is known" in repair(n, copy, 1)
        damage(n, 50, 200)
        assert "another partition" in repair(n, segment_with(n.data, "owe 100")[0], 1)
        assert "neither a segment file nor" in repair(n, n.base, 1)
        assert "Still damaged on node 1: offsets 200-204" in repair(n, copy, 1)
        repair(n, f"{n.base}/b")
        assert n.consume("t") == LINES

        # Nothing can be compared in a file that is gone, so the copy must be in a directory of the same name.
        snapshot = shutil.copytree(file.parent, pathlib.Path(n.base, file.parent.name))
        damage(n, remove=file)
        assert "nothing shows that" in repair(n, shutil.copy(snapshot / file.name, copy), 1)
        repair(n, snapshot / file.name)
        assert n.consume("t") == LINES


@suite("soak")  # the command waits only 5 s for the stopped node
def test_the_readable_part_of_a_failing_copy_is_used() -> None:
    """The pages that a mapped file loses cannot be read, like those on a bad sector."""
    with node.Node(*FLAGS) as n:
        produce(n, "t", LINES)
        file, at = segment_with(n.data, LINES[600])
        copy, spare = (shutil.copy(file, f"{n.base}/{name}.log") for name in ("copy", "spare"))
        damage(n, 50, 600)
        os.kill(n.pid(), signal.SIGSTOP)
        with subprocess.Popen([node.BINARY, "topic", "repair", "t", "0", "--from", copy, "--data", n.data],
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True) as command:
            try:
                node.wait(lambda: copy in pathlib.Path(f"/proc/{command.pid}/maps").read_text())
                os.truncate(copy, at // 2)
            finally:
                os.kill(n.pid(), signal.SIGCONT)
            output = command.communicate(timeout=300)[0]
        assert command.returncode == 1 and "Repaired t/0 in part" in output, (command.returncode, output)
        assert f"of {copy} could not be read" in output and "offsets 600-604" in output, output
        repair(n, spare)
        assert n.consume("t") == LINES


@suite("gate")
def test_a_restored_topic_is_repaired_from_its_backup() -> None:
    with node.Node(*FLAGS) as n:
        produce(n, "t", LINES[:5])
        n.kill()  # the saved batches get another leader epoch than the restored ones
        n.start()
        produce(n, "t", LINES[5:100])
        backup(n, f"{n.base}/b")
        writ("delete", "topic", "t", "--accept", "loses-records", "--data", n.data)
        restore(n, f"{n.base}/b", "--beside")
        node.wait(lambda: len(list(pathlib.Path(n.data, "topics").glob("*/*.log"))) == 1)
        damage(n, 50, 99)
        repair(n, f"{n.base}/b")
        assert n.consume("t") == LINES[:100]


@suite("soak")
def test_a_restored_topic_is_repaired_from_a_backup_without_its_cut_records() -> None:
    with node.Node(*FLAGS) as n:
        produce(n, "t", LINES[:100])
        backup(n, f"{n.base}/forgotten")
        writ("delete", "topic", "t", "--accept", "loses-records", "--data", n.data)
        restore(n, f"{n.base}/forgotten", "--beside")
        backup(n, f"{n.base}/forgotten")
        node.wait(lambda: len(list(pathlib.Path(n.data, "topics").glob("*/*.log"))) == 1)
        writ("topic", "cut", "t", "--before", "12", "--accept", "loses-records", "--data", n.data)
        node.wait(lambda: n.consume("t") == LINES[12:100])
        backup(n, f"{n.base}/forgotten", "--forget-deleted")
        backup(n, f"{n.base}/new")
        # One range follows the batch that has the start, and the other is that batch.
        for source, number in (pathlib.Path(n.base, "forgotten"), 15), (pathlib.Path(n.base, "new"), 13):
            saved = b"".join(file.read_bytes() for file in source.rglob("*.batches"))
            assert [line for line in LINES if line.encode() in saved] == LINES[12:100]
            damage(n, number)
            repair(n, source)
            assert n.consume("t") == LINES[12:100]


@suite("soak")
def test_a_restore_does_not_wait_for_lost_records() -> None:
    with node.Node(*FLAGS) as n:
        where = f"{n.base}/b"
        produce(n, "t", LINES[:50])
        backup(n, f"{n.base}/early")
        produce(n, "t", LINES[50:100])
        backup(n, where)
        writ("delete", "topic", "t", "--accept", "loses-records", "--data", n.data)
        restore(n, f"{n.base}/early", "--beside")
        node.wait(lambda: len(list(pathlib.Path(n.data, "topics").glob("*/*.log"))) == 1)
        damage(n, 49)
        done = restore(n, where, "--beside", check=False)
        assert done.returncode == 1 and "45-49 are damaged; see writ topic repair" in done.stderr, done
        restore(n, f"{n.base}/early", "--beside")  # lacks nothing
        repair(n, f"{n.base}/early")
        restore(n, where, "--beside")
        assert n.consume("t") == LINES[:100]


@suite("gate")
def test_transactions_keep_their_outcome_when_markers_are_skipped() -> None:
    with node.Node(*FLAGS) as n:
        n.produce("t", ["first"])
        with Client(n) as client:
            a, b = Transactions(client, "a"), Transactions(client, "b")
            # A number is a record, and a Boolean the outcome.
            steps = [(b, 1), (a, 2), (a, True), (b, True), (a, 3), (a, False), (b, 4), (b, False),
                     (a, 5), (a, 6), (b, 7), (a, True), (b, True), (a, 8), (b, 9), (a, False), (b, False),
                     (a, 10), (a, True), (a, 11), (a, False)]
            for producer, step in steps:
                if isinstance(step, bool):
                    producer.end(step)
                else:
                    producer.produce("t", LINES[step].encode())
        committed = ["first", *(LINES[i] for i in (1, 2, 5, 6, 7, 10))]
        node.wait(lambda: n.kcat("-Q", "-t", "t:0:-1").stdout.split()[-1] == str(1 + len(steps)))
        later = ["x" * 600_000] * 3  # the node stores the outcomes that it knows after each MiB
        n.produce("t", later)
        committed += later
        backup(n, f"{n.base}/b")
        n.kill()
        n.start()
        n.kill()
        file = segment_with(n.data, LINES[1])[0]
        data = bytearray(file.read_bytes())
        after_second = data.index(LINES[2].encode()) + len(LINES[2]) + 1
        data[after_second + 30] ^= 1  # a single commit marker
        first, last = data.index(LINES[6].encode()), data.index(LINES[11].encode())
        data[first:last] = bytes(last - first)
        file.write_bytes(data)
        n.start()
        assert writ("scrub", "--data", n.data, check=False).returncode == 1
        repair(n, f"{n.base}/b", 1)
        writ("topic", "skip", "t", "0", "--accept", "loses-records", "--data", n.data)
        assert n.consume("t") == committed

        # A recovery derives the outcomes from the segments alone, as a new replica does.
        n.kill()
        shutil.rmtree(pathlib.Path(n.data, "journal"))
        writ("recover", "--data", n.data, "--accept", "loses-records")
        n.start()
        open_recovered(n.data)
        assert n.consume("t") == committed


if __name__ == "__main__":
    node.main(sys.modules[__name__])
