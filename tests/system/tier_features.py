"""Attachments, proofs, traces and damage, for records that only the tier has."""
import contextlib
import json
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from deleting import apply, writ
from object_stores import DirectoryStore
from objects import exists, put, send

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


def objects_of(store: DirectoryStore, before: set[Path] | None = None) -> list[Path]:
    """By offset within a partition."""
    return sorted(set(store.path.glob("*/*/*/data/*")) - (before or set()))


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


if __name__ == "__main__":
    main(sys.modules[__name__])
