"""Transactions, compaction and retries begin when the last node of a release without them is upgraded (see upgrade.py)."""
import subprocess
import sys
from typing import Any

from suites import needs
from support.keyed_records import put, read
from support.releases import Upgraded

import node

OLD = 3
ELECTIONS_MAX = 30
RETRIED = {"retry": ["10s"]}
COMPACTED = {"retention": {"cleanup": "compact"}, "compaction": {"max_lag": "1s"}}


def transact(c: Upgraded, asked: int, value: str) -> Any:
    return subprocess.run(["kcat", "-P", "-b", c.node(asked)["kafka"], "-t", "free.text", "-m", "10", "-X",
                           "transactional.id=early"], input=value + "\n", text=True, capture_output=True,
                          timeout=120, check=False)


def is_refused_by_name(c: Upgraded) -> None:
    """librdkafka may put its question to the old node, which has other words."""
    def refused() -> bool:
        done = transact(c, 1, "too early")
        assert done.returncode != 0
        said.append(done.stderr)
        return "no transactions yet" in done.stderr and f"node {OLD}" in done.stderr
    said: list[str] = []
    node.wait(refused, seen=said)


def apply(c: Upgraded, name: str, wish: dict[str, Any]) -> Any:
    return c.at(1, "POST", "/v1/apply", {"documents": [
        {"kind": "Producer", "name": name, "team": "orders", "topics": [name], "principals": ["anonymous"]},
        {"kind": "Topic", "name": name, "team": "orders", "value": {"format": "bytes"}, "partitions": 1, **wish}]})


def controller(c: Upgraded, asked: int) -> Any:
    """Waits until there is one."""
    told: list[Any] = []

    def is_known() -> bool:
        told.append(c.at(asked, "GET", "/v1/status")[1]["controller"])
        return bool(told[-1])
    node.wait(is_known)
    return told[-1]


def elect_another(c: Upgraded, last: int) -> None:
    c.call("stop", str(last))
    node.wait(lambda: controller(c, last % 3 + 1) != last)
    c.call("cont", str(last))
    node.wait(lambda: c.settled(3))


@needs("0.1.0")
def test_refused_until_the_last_node_is_upgraded() -> None:
    with Upgraded(3) as c:
        c.fill()
        c.restart(1)
        c.restart(2)
        tried: set[bool] = set()
        for _ in range(ELECTIONS_MAX):
            now = controller(c, 1)
            if (now == OLD) not in tried:
                tried.add(now == OLD)
                is_refused_by_name(c)
                for name, wish in ("jobs", RETRIED), ("table", COMPACTED):
                    status, told, _ = apply(c, name, wish)
                    assert status >= 400 and "nodes.older" in str(told) and f"node {OLD}" in str(told), told
            if len(tried) == 2:
                break
            elect_another(c, now)
        assert len(tried) == 2, "an old and a new node should have been the controller"
        c.restart(OLD)
        node.wait(lambda: transact(c, 1, "in time").returncode == 0)
        node.wait(lambda: "in time" in c.consume("free.text"))
        assert "too early" not in c.consume("free.text")
        assert apply(c, "jobs", RETRIED)[0] == apply(c, "table", COMPACTED)[0] == 200
        put(c, "table", [1, 1, 1], "v")
        node.wait(lambda: read(c, "table") == [(2, "k1", "v")])


if __name__ == "__main__":
    node.main(sys.modules[__name__])
