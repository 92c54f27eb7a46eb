"""A backup has what transactions have committed, at its offsets; it waits for one that is open."""
import subprocess
import sys

from backup import Place, backup, restore
from deleting import writ

import node

AS_PRODUCER = ("-X", "transactional.id=pay-1")


def offsets(n: node.Node, isolation: str) -> list[str]:
    done = n.kcat("-C", "-t", "t", "-o", "beginning", "-e", "-q", "-f", "%o %s\\n", "-X", f"isolation.level={isolation}")
    return [str(line) for line in done.stdout.splitlines()]


def test_only_what_is_committed() -> None:
    with Place() as place:
        with node.Node("--governance", "off") as a:
            a.produce("t", ["one"], *AS_PRODUCER)
            with subprocess.Popen(["kcat", "-P", "-b", a.kafka, "-t", "t", *AS_PRODUCER], stdin=subprocess.PIPE,
                                  stderr=subprocess.DEVNULL) as left_open:
                try:
                    assert left_open.stdin
                    left_open.stdin.write(b"aborted\n" * 2000)  # kcat reads in pieces
                    left_open.stdin.flush()
                    node.wait(lambda: "has an open transaction" in writ(a, "read", "t", "--from", "start"))
                finally:
                    left_open.kill()
            a.produce("t", ["two"])
            with subprocess.Popen([node.BINARY, "backup", place / "b", "--data", a.data], text=True,
                                  stdout=subprocess.DEVNULL, stderr=subprocess.PIPE) as saving:
                try:
                    assert saving.stderr
                    assert any("waiting for the transaction" in line for line in saving.stderr)
                    a.produce("t", ["three"], *AS_PRODUCER)  # its successor aborts it
                    assert saving.wait(60) == 0
                finally:
                    saving.kill()
            node.wait(lambda: a.consume("t") == ["one", "two", "three"])
            backup(a, place / "b")
            committed = offsets(a, "read_committed")
        with node.Node("--governance", "off") as b:
            restore(b, place / "b")
            assert offsets(b, "read_uncommitted") == committed
            b.produce("t", ["four"], *AS_PRODUCER)
            node.wait(lambda: b.consume("t") == ["one", "two", "three", "four"])


if __name__ == "__main__":
    node.main(sys.modules[__name__])
