"""Attachments, proofs, traces and damage, for records that only the tier has."""
import contextlib
import json
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from cluster import Cluster
from deleting import apply, writ
from object_stores import DirectoryStore
from objects import exists, put, send
from proofs import prove
from raw_client import Client, Transactions
from tracing import PARENT, TRACE, trace

from node import Node, main, wait

TEAM = {"kind": "Team", "name": "t"}
ANYBODY = {"kind": "Producer", "name": "app", "team": "t", "topics": ["t.*"], "principals": ["anonymous"]}


def topic(name: str, **more: Any) -> dict[str, Any]:
    return {"kind": "Topic", "name": name, "team": "t", "partitions": 1, "value": {"format": "json", "schema": {"type": "object"}},
            "retention": {"time": "7d", "local": "1s"}, **more}


def partition(n: Node, name: str) -> Any:
    return n.http("GET", f"/v1/topics/{name}/offsets")[1]["items"][0]


def wait_tiered(n: Node, name: str, end: int) -> None:
    wait(lambda: partition(n, name)["tier"]["local_start"] >= end, seen=lambda: partition(n, name))


def objects_of(store: DirectoryStore) -> list[Path]:
    """By offset within a partition."""
    return sorted(store.path.glob("*/*/*/data/*"))


def expect(n: Node, wanted: str, offsets: list[int], gaps: tuple[str, ...] = (), query: str = "") -> Any:
    """Waits, because a search on a loaded machine may run out of time."""
    last: dict[str, Any] = {}

    def matches() -> bool:
        last.update(trace(n, wanted, query))
        found = [i["offset"] for i in last["items"]], last["total"], sorted(g["reason"] for g in last["not_covered"])
        assert found[2] or found[:2] == (offsets, len(offsets)), last  # never a silent difference
        return found == (offsets, len(offsets), sorted(gaps))
    wait(matches, seen=lambda: last)
    return last["items"]


@contextlib.contextmanager
def tiered(*flags: str) -> Iterator[tuple[Node, DirectoryStore]]:
    with DirectoryStore() as store, Node(*store.flags, "--set", "tier-upload-after=1s", *flags) as n:
        apply(n, TEAM, ANYBODY)
        yield n, store


def test_attachments_stay_with_their_records() -> None:
    def contract(unused: str) -> None:
        apply(n, topic("t.a", attachments={"max_size": "1MiB", "unused": unused}))

    with tiered() as (n, store):
        contract("1d")
        first, second, unnamed = (put(n, "t.a", data) for data in (b"first", b"second", b"unnamed"))
        assert send(n, "t.a", first) and send(n, "t.a", second, "-z", "gzip", line=json.dumps({"a": "a" * 500}))
        wait_tiered(n, "t.a", 2)
        n.call("term", "1")  # the sweep forgets what it has read
        for path in objects_of(store):  # it must not need the records
            path.write_bytes(b"x" + path.read_bytes()[1:])
        n.start()
        contract("1s")
        wait(lambda: not exists(n, "t.a", unnamed))
        assert exists(n, "t.a", first) and exists(n, "t.a", second)
        writ(n, "topic", "cut", "t.a", "--before", "1", "--accept", "loses-records")
        wait(lambda: not exists(n, "t.a", first))
        assert exists(n, "t.a", second)


def test_proofs_and_traces() -> None:
    with tiered() as (n, _):
        apply(n, topic("t.a", index=["key"]))
        n.produce("t.a", ['k:{"order": "o-1"}', 'other:{"order": "o-2"}'], "-K:", "-H", f"traceparent={PARENT}", "-z", "gzip")
        wait_tiered(n, "t.a", 2)
        with Client(n) as client:
            producer = Transactions(client, "writer")
            for commit in (True, False):
                producer.produce("t.a", b"{}")
                producer.end(commit)
        wait_tiered(n, "t.a", 6)

        assert "Its key is 'other'" in prove(n, "t.a", 1)["proves"] and prove(n, "t.a", 2)["valid"]
        assert "was aborted" in writ(n, "prove", "t.a", "0", "4", "--out", f"{n.base}/proof", code=1)
        assert "marker of a transaction" in writ(n, "prove", "t.a", "0", "3", "--out", f"{n.base}/proof", code=1)

        expect(n, TRACE.upper(), [0, 1])
        wait(lambda: sorted((i["offset"], i.get("transaction")) for i in trace(n, "k")["items"])
             == [(0, None), (2, "committed"), (4, "aborted")], seen=lambda: trace(n, "k"))
        expect(n, "o-2", [])
        apply(n, topic("t.a", index=["/order"]))  # the objects keep their indexes
        expect(n, "o-2", [1])
        expect(n, "other", [])
        expect(n, "o-2", [], query="?since=2200-01-01T00:00:00Z")
        writ(n, "topic", "cut", "t.a", "--before", "1", "--accept", "loses-records")
        wait(lambda: partition(n, "t.a")["start"] == 1)
        expect(n, TRACE, [1])
        assert "before offset 1 have been deleted" in writ(n, "prove", "t.a", "0", "0", "--out", f"{n.base}/proof", code=1)


def test_a_trace_while_the_border_moves() -> None:
    with DirectoryStore() as store, Cluster(*store.flags, "--set", "tier-upload-after=1s") as c:
        apply(c, TEAM, ANYBODY, topic("t.a", replicas=3, min_insync_replicas=2))
        c.produce("t.a", ["{}"], "-H", "correlation-id=r-1")
        wait_tiered(c, "t.a", 1)
        c.produce("t.a", ["{}"], "-H", "correlation-id=r-1")
        wait(lambda: expect(c, "r-1", [0, 1]) and partition(c, "t.a")["tier"]["local_start"] == 2)
        expect(c, "r-1", [0, 1])
        c.call("kill", str(c.partition("t.a")["leader"]))
        first = trace(c, "r-1")
        assert len(first["items"]) == 2 or {"tier-leader", "tier-limit"} & {g["reason"] for g in first["not_covered"]}, first
        expect(c, "r-1", [0, 1], ("node",))


if __name__ == "__main__":
    main(sys.modules[__name__])
