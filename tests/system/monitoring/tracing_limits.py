"""What tracing must not use or reveal."""
import shutil
import sys
import tempfile
from pathlib import Path

from support.command_line import apply

from monitoring.tracing import ANYBODY, TEAM, expect, send, topic
from node import Node, main, wait


def test_the_index_leaves_the_last_space_alone() -> None:
    """The node accepts records, but has less than twice free-space-min."""
    least = shutil.disk_usage(tempfile.gettempdir()).free * 7 // 10
    with Node("--set", f"free-space-min={least}") as n:
        apply(n, TEAM, ANYBODY, topic("t.a"))
        send(n, "t.a", (None, b"{}", {"correlation-id": b"r-1"}))
        wait(lambda: "indexing is paused" in n.log() or Path(n.data, "ids").exists())
        expect(n, "r-1", ("record", "t.a"))
        assert not Path(n.data, "ids").exists()


def test_a_traced_key_is_not_logged() -> None:
    with Node("--set", "log-level=debug") as n:
        apply(n, TEAM, ANYBODY, topic("t.a", index=["key"]))
        send(n, "t.a", (b"customer-4711", b"{}", {}))
        expect(n, "customer-4711", ("record", "t.a"))
        wait(lambda: "/v1/trace/" in n.log())
        assert "customer-4711" not in n.log()


if __name__ == "__main__":
    main(sys.modules[__name__])
