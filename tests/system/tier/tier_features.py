"""Attachments, proofs, traces and damage, for records that only the tier has."""
import contextlib
import json
import sys
from collections.abc import Iterator
from functools import partial
from pathlib import Path
from typing import Any

from gateway.objects import exists, put, send
from monitoring.tracing import PARENT, TRACE, node_command, trace
from suites import suite
from support.backup_shop import metric
from support.command_line import apply, writ
from support.object_stores import DirectoryStore
from support.proving import prove
from support.raw_client import Client, Transactions
from support.three_nodes import Cluster

from node import Node, main, wait

CASE_DEFAULTS = suite("gate")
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


def test_the_records_of_a_key() -> None:
    with tiered() as (n, _):
        key = json.loads(node_command("key", "new", "--out", f"{n.base}/key", "--kid", "web/k1", "-o", "json"))
        apply(n, topic("t.a", signing={"required": True, "window": "2s"}),  # records stay local during the window
              {"kind": "Producer", "name": "web", "team": "t", "topics": ["t.a"], "keys": [{"id": "k1", "public_key": key["public_key"]}]})
        sign = "sign", "--key", f"{n.base}/key", "--topic", "t.a"
        wait(lambda: n.produce("t.a", ["{}"], "-H", node_command(*sign, stdin="{}").strip(), check=False).returncode == 0)
        wait_tiered(n, "t.a", 1)
        sizes = partition(n, "t.a")
        assert sizes["size_bytes"] == 0 < sizes["tier"]["total_bytes"] == sizes["tier"]["size_bytes"], sizes
        assert n.http("GET", "/v1/activity/topics?search=t.a")[1]["items"][0]["size_bytes"] == sizes["tier"]["total_bytes"]
        found = json.loads(writ(n, "key", "signed", "web", "k1", "-o", "json"))
        assert [i["offset"] for i in found["items"]] == [0] and not found["not_covered"], found
        assert "wrote it" in prove(n, "t.a", 0)["proves"]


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


def damage(n: Node) -> list[tuple[int, int, str]]:
    return [(r["first_offset"], r["last_offset"], r["state"]) for each in n.http("GET", "/v1/damage")[1]["nodes"] for r in each["ranges"]]


def skips(n: Node) -> list[Any]:
    return list(n.http("GET", "/v1/audit?action=damage.skipped")[1]["items"])


def flip(path: Path, text: bytes) -> None:
    with path.open("r+b") as f:
        f.seek(f.read().index(text))
        f.write(b"#")


def test_damage_in_the_tier() -> None:
    lines = [json.dumps({"n": f"record-{i}"}) for i in range(3)]
    with tiered() as (n, store):
        apply(n, topic("t.a"))
        for i, line in enumerate(lines):
            n.produce("t.a", [line], "-H", "correlation-id=r-1")
            wait_tiered(n, "t.a", i + 1)
        writ(n, "scrub", "--tier")
        first, second, _ = objects_of(store)
        saved = first.read_bytes()
        first.unlink()
        flip(second, b"record-1")
        writ(n, "scrub")
        assert "missing in the tier store" in writ(n, "scrub", "--tier", "--topic", "t.a", code=1)
        assert damage(n) == [(0, 0, "lost"), (1, 1, "lost")]
        assert "wrong checksum" in writ(n, "prove", "t.a", "0", "1", "--out", f"{n.base}/proof", code=3)
        expect(n, "r-1", [2], ("tier-store",))
        assert "--accept loses-records" in writ(n, "topic", "skip", "t.a", "0", code=1)

        first.write_bytes(saved)  # what has come back is not given up
        writ(n, "topic", "skip", "t.a", "0", "--accept", "loses-records", "--reason", "a bad byte")
        assert damage(n) == [] and n.consume("t.a") == [lines[0], lines[2]]
        expect(n, "r-1", [0, 2])
        assert "skipped as damaged" in writ(n, "prove", "t.a", "0", "1", "--out", f"{n.base}/proof", code=1)
        wait(lambda: skips(n))
        assert [(s["detail"]["reason"], s["detail"]["offsets"]) for s in skips(n)] == [("a bad byte", "1-1")], skips(n)
        assert second.name in skips(n)[0]["detail"]["file"]
        gap = {"topic": "t.a", "reason": "skipped", "partition": 0, "from": 1, "to": 2}
        wait(lambda: all(n.http("GET", f"/v1/topics/t.a/records?order={order}")[1].get("gaps") == [gap]
                         for order in ("oldest", "newest")))
        writ(n, "scrub", "--tier")


def release(n: Node, group: str) -> bool:
    """Takes a record and releases it. False: there was none."""
    queue = f"/v1/topics/t.a/queues/{group}"
    receipts = [item["receipt"] for item in n.http("POST", f"{queue}/take?lock=1h")[1].get("items", [])]
    return bool(receipts) and n.http("POST", f"{queue}/release", {"receipts": receipts})[0] == 200


def test_a_lost_tier() -> None:
    with tiered() as (n, store):
        apply(n, topic("t.a", queue={"dead_letters": "keep"}))
        n.produce("t.a", ["{}"])
        wait_tiered(n, "t.a", 1)
        writ(n, "backup", f"{n.base}/backup")
        for group in "retries", "rejects":
            wait(partial(release, n, group))
        n.call("term", "1")
        for path in store.path.glob("*/*/0/*/*"):
            path.unlink()
        n.start()
        wait(lambda: n.http("POST", "/v1/scrub?tier=true") and damage(n) == [(0, 0, "lost")])
        writ(n, "group", "records", "rejects", "--topic", "t.a", "--give-up", "0:0")
        writ(n, "topic", "skip", "t.a", "0", "--accept", "loses-records")
        wait(lambda: not release(n, "retries") and metric(n, "writ_queue_lost_records_total") == 2)
        n.produce("t.a", ['{"n": 1}'])
        wait_tiered(n, "t.a", 2)
        assert n.consume("t.a") == ['{"n": 1}'] and len(skips(n)) == 1
        assert "offsets 0-0 of partition 0 were skipped" in writ(n, "restore", f"{n.base}/backup", "--beside", code=1)


def test_local_damage_that_the_tier_covers() -> None:
    """It is dropped and never skipped. Its IDs still count."""
    lines = [json.dumps({"n": f"record-{i}"}) for i in range(3)]
    kept = {"time": "7d", "local": "2d"}
    with tiered() as (n, _):
        apply(n, topic("t.a", retention=kept), topic("t.once", retention=kept, once={"header": "id", "window": "1h"}))
        for i, line in enumerate(lines):
            for name in "t.a", "t.once":
                n.produce(name, [line], "-H", f"id={i}")
        wait(lambda: partition(n, "t.a")["tier"]["end"] == partition(n, "t.once")["tier"]["end"] == 3)
        for path in Path(n.data).glob("topics/*/*.log"):
            if b"record-1" in path.read_bytes():
                flip(path, b"record-1")
        wait(lambda: n.http("POST", "/v1/scrub") and damage(n) == []
             and partition(n, "t.a")["tier"]["local_start"] == partition(n, "t.once")["tier"]["local_start"] == 2, seen=lambda: damage(n))
        n.produce("t.once", [lines[1]], "-H", "id=1")
        assert n.consume("t.a") == n.consume("t.once") == lines and damage(n) == []
        assert not skips(n) and not n.http("GET", "/v1/audit?action=damage.lost")[1]["items"]


if __name__ == "__main__":
    main(sys.modules[__name__])
