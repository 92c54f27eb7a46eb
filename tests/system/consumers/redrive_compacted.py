"""A redrive does not undo what a compacted topic, or one of changes, has been told since, and counts what it leaves out."""
import json
import subprocess
import sys
import time
from typing import Any

from kafka import KafkaProducer
from suites import suite

import node

CASE_DEFAULTS = suite("gate")
NOW = int(time.time() * 1000)
COMPACT = {"retention": {"cleanup": "compact"}}


def contract(n: node.Node, least: int, **more: Any) -> None:
    """Values are numbers from `least` on."""
    documents = [{"kind": "Team", "name": "t"},
                 {"kind": "Producer", "name": "p", "team": "t", "topics": ["*"], "principals": ["anonymous"]},
                 {"kind": "Topic", "name": "state", "team": "t", "partitions": 1, "mode": "quarantine",
                  "value": {"format": "json", "schema": {"minimum": least}, "compatibility": "NONE"}, **more}]
    status, told, _ = n.http("POST", "/v1/apply", {"documents": documents, "accept": ["loses-records"]})
    assert status == 200, told


def send(n: node.Node, *batches: list[tuple[Any, ...]], **settings: Any) -> None:
    """Records are (key, value) or (key, value, timestamp); by default all have the same timestamp."""
    producer = KafkaProducer(bootstrap_servers=n.kafka, acks="all", linger_ms=60000, api_version=(2, 6), **settings)
    for batch in batches:
        sent = [producer.send("state", None if value is None else str(value).encode(), key.encode(), [("id", key.encode())],
                              timestamp_ms=at[0] if at else NOW) for key, value, *at in batch]
        producer.flush()
        for future in sent:
            future.get(60)
    producer.close()


def writ(n: node.Node, *words: str, status: int = 0) -> str:
    done = subprocess.run([node.BINARY, *words, "--data", n.data], text=True, capture_output=True, timeout=120, check=False)
    assert done.returncode == status, done
    return done.stdout if status == 0 else done.stdout + done.stderr


def redrive(n: node.Node, *words: str) -> dict[str, int]:
    done = subprocess.run([node.BINARY, "redrive", "state", "-o", "json", *words, "--data", n.data], text=True,
                          capture_output=True, timeout=120, check=False)
    told = json.loads(done.stdout)
    is_incomplete = bool(told["refused"] or told.get("kept")) and not told["dry_run"]
    assert (done.returncode, "the redrive is incomplete" in done.stderr) == (is_incomplete, is_incomplete), done
    return {name: told[name] for name in ("accepted", "refused", "superseded", "kept", "repeats") if told.get(name)}


def state(n: node.Node) -> dict[str, Any]:
    records = [json.loads(line) for line in writ(n, "read", "state", "--from", "start", "-o", "json").splitlines()]
    assert all([h["name"] for h in r["headers"]] == ["id"] for r in records), records
    return {r["key"]: r["value"] for r in records}


def test_newer_values_stay() -> None:
    with node.Node() as n:
        contract(n, 0, **COMPACT)
        send(n, [("newer", -1), ("newer", 1), ("older", 1), ("older", -1), ("deleted", -1), ("only", -1)],
             [("x", -1), ("y", -1), ("backdated", -1)], [("backdated", 1, NOW - 60000), ("deleted", None)],
             [("twice", -1)], [("twice", -2)], [("overtaken", -9), ("overtaken", -1), ("later", -1), ("later", -9)],
             compression_type="gzip")
        contract(n, -5, **COMPACT)
        assert "3 would be left out, because the key has been written" in writ(n, "redrive", "state", "--dry-run")
        assert redrive(n) == {"accepted": 8, "refused": 2, "superseded": 3}
        contract(n, -9, **COMPACT)
        assert redrive(n) == {"accepted": 1, "superseded": 1}
        assert state(n) == {"newer": 1, "older": -1, "deleted": None, "only": -1, "x": -1, "y": -1, "backdated": 1,
                            "twice": -2, "overtaken": -1, "later": -9}
        send(n, [("newer", -10), ("newer", 2)])
        contract(n, -10, **COMPACT)
        assert redrive(n, "--overwrite") == {"accepted": 1} and state(n)["newer"] == -10


def test_superseded_changes_stay_in_the_quarantine() -> None:
    def quarantined() -> list[Any]:
        lines = writ(n, "read", "state.quarantine", "--from", "start", "-o", "json").splitlines()
        return [{**json.loads(line), "offset": None} for line in lines]

    def allow(least: int, title: str = "", **more: Any) -> None:
        contract(n, least, value={"format": "json", "schema": {"minimum": least, "title": title}, "tombstones": "allow",
                                  "compatibility": "NONE"}, **more)

    with node.Node() as n:
        allow(0, event="change")
        send(n, [("older", 1), ("newer", -1), ("deleted", -1), ("older", -1), ("newer", 1, NOW - 60000)],
             [("deleted", None), ("overtaken", -9), ("overtaken", -1)], compression_type="gzip")
        before = quarantined()
        allow(-5, event="change")
        assert "2 would stay in the quarantine" in writ(n, "redrive", "state", "--dry-run")
        assert redrive(n) == {"accepted": 2, "refused": 1, "superseded": 2, "kept": 2}
        allow(-9, "io.debezium.connector.postgresql.Source")  # as release 0.3.0 adopted it
        assert "3 stay in the quarantine" in writ(n, "redrive", "state", status=1)
        allow(-9, event="change", **COMPACT)
        assert redrive(n) == {"superseded": 3, "kept": 3} and quarantined()[:2] == before[:2]
        assert state(n) == {"older": -1, "newer": 1, "deleted": None, "overtaken": -1}
        allow(-9, event="change")
        writ(n, "topic", "cut", "state", "--before", "end", "--accept", "loses-records")
        assert "no longer has all changes" in writ(n, "redrive", "state", status=1)
        assert redrive(n, "--overwrite") == {"accepted": 3} and quarantined() == []


def test_changes_in_added_partitions() -> None:
    with node.Node() as n:
        contract(n, 0, event="change")
        send(n, [(key, -1, NOW - 2) for key in "abcdef"] + [(key, 1, NOW - 1) for key in "gh"])
        contract(n, 0, event="change", partitions=3)
        send(n, [(key, 1, NOW - 1) for key in "abcd"] + [(key, -1) for key in "gh"])
        records = [json.loads(line) for line in writ(n, "read", "state", "--from", "start", "-o", "json").splitlines()]
        assert any(r["partition"] > 0 for r in records), records
        contract(n, -1, event="change", partitions=3)
        assert redrive(n) == {"accepted": 4, "superseded": 4, "kept": 4}
        assert state(n) == {**dict.fromkeys("abcd", 1), **dict.fromkeys("efgh", -1)}


def test_batches_in_flight() -> None:
    """A record's place is known although the batches before it were not stored yet when it was validated."""
    with node.Node() as n:
        contract(n, 0, **COMPACT)
        send(n, [(f"k{i}", value) for i in range(100) for value in ((1, -1) if i % 2 else (-1, 1))], batch_size=100)
        contract(n, -1, **COMPACT)
        assert redrive(n) == {"accepted": 50, "superseded": 50}
        assert state(n) == {f"k{i}": -1 if i % 2 else 1 for i in range(100)}


def test_an_open_transaction_may_have_the_key() -> None:
    with node.Node() as n:
        contract(n, 0, **COMPACT)
        send(n, [("a", -1), ("b", -1)])
        contract(n, -1, **COMPACT)
        with subprocess.Popen(["kcat", "-P", "-b", n.kafka, "-t", "state", "-K:", "-H", "id=a", "-m", "120", "-X",
                               "transactional.id=t", "-X", "transaction.timeout.ms=600000"],
                              stdin=subprocess.PIPE, stderr=subprocess.DEVNULL) as writer:
            assert writer.stdin
            writer.stdin.write(b"a:5\n" * 5000)  # more than kcat's input buffer
            writer.stdin.flush()
            node.wait(lambda: n.kcat("-C", "-t", "state", "-e", "-c", "1", "-X", "isolation.level=read_uncommitted").stdout)
            assert "Up to 2 more are waiting for an open transaction" in writ(n, "redrive", "state", status=1)
        assert redrive(n) == {"accepted": 1, "superseded": 1} and state(n) == {"a": 5, "b": -1}


def test_records_without_an_offset() -> None:
    """They were quarantined before the topic was compacted, or by release 0.2.0."""
    with node.Node() as n:
        contract(n, 0)
        send(n, [("older", 1, NOW - 1), ("older", -1), ("newer", -1), ("newer", 1)])
        contract(n, -1, **COMPACT)
        assert redrive(n) == {"accepted": 1, "superseded": 1} and state(n) == {"older": -1, "newer": 1}


def test_deletions_that_are_forgotten() -> None:
    brief = dict(COMPACT, compaction={"delete_retention": "1ms"})
    with node.Node() as n:
        contract(n, 0, **brief)
        send(n, [("unknown", -1)])
        contract(n, -1, **brief)
        assert "add --accept restores-deleted-keys" in writ(n, "redrive", "state", status=1) and state(n) == {}
        assert redrive(n, "--accept", "restores-deleted-keys") == {"accepted": 1}


def test_deleted_records_of_a_batch_stay_deleted() -> None:
    for more in {}, COMPACT:
        with node.Node() as n:
            contract(n, 0, **more)
            send(n, [(key, -1, NOW + i) for i, key in enumerate("abcd")] + [("e", -9)], [("f", -1)], compression_type="gzip")
            writ(n, "topic", "cut", "state.quarantine", "--before", "2", "--accept", "loses-records")
            contract(n, -1, **more)
            assert redrive(n, "--dry-run") == redrive(n) == {"accepted": 3, "refused": 1}
            assert state(n) == dict.fromkeys("cdf", -1)


def test_repeats_are_counted() -> None:
    once = {"once": {"header": "id", "window": "1d"}}
    with node.Node() as n:
        contract(n, 0, **once)
        send(n, [("a", -1), ("b", -1), ("b", -2), ("c", -9)], [("d", -1)], [("a", 1), ("d", 1)])
        contract(n, -5, **once)
        assert redrive(n) == {"accepted": 1, "refused": 1, "repeats": 3} and state(n) == {"a": 1, "d": 1, "b": -1}


if __name__ == "__main__":
    node.main(sys.modules[__name__])
