"""A copy of a cluster that uses the original's store, and nodes that must not be taken for one."""
import contextlib
import pathlib
import shutil
import socket
import subprocess
import sys
import time
from collections.abc import Iterator

from suites import suite
from support.tier_node import TierNode, chosen_store, lines

import node

CASE_DEFAULTS = suite("soak")
TOPIC = "shop.t"
SEARCH_S = 25  # a node that finds no twin deletes after 15 seconds


def serve_command(n: TierNode, data: str, *flags: str) -> list[str]:
    store = [word for key, value in n.store.settings.items() for word in ("--" + key, value)]
    return [node.BINARY, "serve", "--data", data, "--kafka-listen", "127.0.0.1:0", "--admin-listen", "127.0.0.1:0", *store, *flags]


@contextlib.contextmanager
def serving(n: TierNode, data: str, *flags: str) -> Iterator[None]:
    with open(f"{n.base}/copy.log", "w", encoding="utf-8") as log, subprocess.Popen(serve_command(n, data, *flags), stderr=log) as process:
        try:
            node.wait(lambda: '"ready"' in pathlib.Path(log.name).read_text(encoding="utf-8"), 120)
            yield
        finally:
            process.terminate()


def test_a_copy_deletes_nothing_while_the_original_is_stopped() -> None:
    with chosen_store() as store, TierNode(store) as n:
        def at_copy(*words: str) -> str:
            return subprocess.run([node.BINARY, *words, "--data", copy], capture_output=True, text=True, check=False).stdout

        copy = f"{n.base}/copy"
        n.make_tiered(TOPIC)
        n.produce(TOPIC, lines(range(10)))
        n.drain(TOPIC)
        objects = n.prefix(TOPIC) + "0/data/"
        uploaded = n.files(objects)
        n.call("term", "all")
        shutil.copytree(n.data, copy, ignore=shutil.ignore_patterns("*.sock"))
        with serving(n, copy):
            at_copy("delete", "topic", TOPIC, "--now", "--accept", "loses-records")
            time.sleep(SEARCH_S)
            assert uploaded and n.files(objects) == uploaded
            assert f"{n.status['cluster_id']}/probe/" in at_copy("status")

        n.call("start", "all", "--wait")
        assert n.numbers(TOPIC) == list(range(10)) and not n.alarms()
        n.call("term", "all")

        # The copy takes the original's place.
        with serving(n, copy):
            for name in n.files("probe/"):
                store.delete(name)
            node.wait(lambda: not n.files(objects), 120)


def test_the_original_keeps_its_lease() -> None:
    with chosen_store() as store, TierNode(store) as n:
        def renew_lease(*flags: str) -> None:
            before = n.files("probe/run-")
            with serving(n, n.data, *flags):
                node.wait(lambda: len(now := n.files("probe/run-")) == 1 and now != before, 60, lambda: n.files("probe/"))

        n.make_tiered(TOPIC)
        node.wait(lambda: n.files("probe/run-"), 60)
        n.call("term", "all")

        # systemd repeats such a start every second, and the file has room for about an hour of that.
        runs = pathlib.Path(n.data, "runs")
        recorded = runs.read_bytes()
        with socket.create_server(("127.0.0.1", 0)) as taken:
            command = serve_command(n, n.data, "--admin-listen", f"127.0.0.1:{taken.getsockname()[1]}")
            assert subprocess.run(command, capture_output=True, timeout=60, check=False).returncode == 75
        assert runs.read_bytes() == recorded

        # Only a named listener has the node's host, and the machine has another name.
        renew_lease("--kafka-listen", "off", "--listener", "named=127.0.0.1:0")

        # The first run with a store cannot be recorded, as on a full disk.
        for name in n.files("probe/"):
            store.delete(name)
        runs.unlink()
        runs.mkdir()
        renew_lease()
        runs.rmdir()
        renew_lease()


if __name__ == "__main__":
    node.main(sys.modules[__name__])
