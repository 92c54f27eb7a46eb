"""What the defaults mean for records and clients: keys, timestamps, queues, adopted contracts and schema changes."""
import base64
import contextlib
import json
import pathlib
import struct
import sys
import time
from collections.abc import Iterator
from typing import Any

from kafka.partitioner.default import murmur2
from suites import suite
from support import raw_client
from support.events_node import EventsNode
from support.events_worker import report, take_exactly
from support.framework_requests import (
    ID,
    NOTE,
    apply,
    create,
    document,
    policy,
    record,
    register,
    send,
    writ,
)
from support.share_worker import REJECT, Worker

import node

CASE_DEFAULTS = suite("gate")
DAY_MS = 86400000
DELETE_TOPICS = 20
INVALID_TIMESTAMP, INVALID_RECORD = 32, 87
COMPACT = {"partitions": 2, "retention": {"cleanup": "compact"}}
HOME = (murmur2(b"k") & 0x7fffffff) % 2
AWAY = 1 - HOME
JSON = {"format": "json", "schema": {"type": "object", "properties": {"at": {"type": "string", "format": "date"}}}}
PROTO = 'syntax = "proto3"; message Row { int32 id = 1; %s }'


@contextlib.contextmanager
def shared() -> Iterator[EventsNode]:
    with EventsNode("--governance", "on", "--tier", "--set", "groups-partitions=1") as n:
        apply(n)
        yield n


def topic(name: str, **fields: Any) -> dict[str, Any]:
    return {"kind": "Topic", "name": name, "team": "data", "value": {"format": "bytes"}, **fields}


def now_ms() -> int:
    return int(time.time() * 1000)


def produce(n: node.Node, name: str, partition: int = 0, *, age_ms: int = 0, value: bytes = b"1", client: str = "test") -> int:
    """The error code for a record with the key k."""
    request = struct.pack(">hhi", raw_client.PRODUCE, 3, 1) + raw_client.text(client) + \
        raw_client.produce_request(None, name, partition, raw_client.batch([(b"k", value)], now_ms() - age_ms))
    codes = []

    def is_settled() -> bool:
        with raw_client.Client(n) as c:
            c.socket.sendall(struct.pack(">i", len(request)) + request)
            codes.append(struct.unpack(">h", c.responses.read(struct.unpack(">i", c.responses.read(4))[0])[-22:-20])[0])
        return codes[-1] not in (3, 6, 19)  # the log is being opened

    node.wait(is_settled, seen=codes)
    return int(codes[-1])


def stored(n: node.Node, name: str) -> list[Any]:
    return [json.loads(line) for line in writ(n, "read", name, "--from", "start", "-o", "json").stdout.splitlines()]


def log_start(n: node.Node, name: str) -> int:
    return int(n.kcat("-Q", "-t", f"{name}:0:-2").stdout.split()[-1])


def plan(n: node.Node, contract: dict[str, Any], *words: str) -> str:
    done = writ(n, "plan", "-f", "-", *words, stdin=json.dumps(contract))
    return done.stdout + done.stderr


def test_only_a_compacted_topic_rejects_a_misplaced_key(n: EventsNode) -> None:
    apply(n, topic("table", **COMPACT), topic("log", partitions=2),
          topic("free", **COMPACT, key={"partitioner": "any"}), topic("shadowed", **COMPACT, mode="shadow"))
    assert (produce(n, "table", HOME), produce(n, "table", AWAY)) == (0, INVALID_RECORD)
    reply = n.events("POST", f"/v1/topics/table/records?key=k&partition={AWAY}", "1")
    assert b"partitioner=murmur2_random" in reply.body and b"key.partitioner: any" in reply.body, reply
    assert [produce(n, name, AWAY) for name in ("log", "free", "shadowed")] == [0] * 3
    assert produce(n, "table", AWAY, client="writ-link") == 0
    for moved in topic("table", **{**COMPACT, "partitions": 3}), topic("free", **COMPACT, key={"partitioner": "murmur2"}):
        writ(n, "apply", "-f", "-", "--accept", "moves-keys", stdin=json.dumps(moved))
    assert [produce(n, name, partition) for name in ("table", "free") for partition in (0, 1)] == [0] * 4


def test_a_redrive_returns_a_misplaced_key_to_its_partition(n: EventsNode) -> None:
    apply(n, topic("mended", **COMPACT, mode="quarantine"))
    assert produce(n, "mended", AWAY) == 0 and stored(n, "mended") == []
    writ(n, "redrive", "mended")
    assert [r["partition"] for r in stored(n, "mended")] == [HOME]


def test_client_settings_and_generated_code(n: EventsNode) -> None:
    apply(n, topic("set", **COMPACT), topic("unset", key={"partitioner": "any"}, value=JSON))
    for form, line in (("kcat", "partitioner=murmur2_random"), ("librdkafka", "partitioner=murmur2_random"), ("json", '"partitioner":"murmur2"'),
                       ("java", "partitioner.ignore.keys=false"), ("spring", "partitioner.ignore.keys=false")):
        assert line in writ(n, "client-config", form).stdout
        assert line not in writ(n, "client-config", form, "--topic", "unset").stdout
        assert "timeout.ms" in writ(n, "client-config", form, "--topic", "unset").stdout
    settings = pathlib.Path(n.base, "kcat.conf")
    settings.write_text(writ(n, "client-config", "kcat").stdout)
    n.produce("set", [f"k{i}:1" for i in range(20)], "-K:", "-F", str(settings))
    for package, flags in ("plain", []), ("aio", ["--asyncio"]):
        writ(n, "generate", "python", f"{n.base}/{package}", "--topic", "unset", *flags)
        [module] = pathlib.Path(n.base, package).rglob("unset.py")
        assert "partitioner" not in module.read_text()


def test_old_records(n: EventsNode) -> None:
    old = 30 * DAY_MS
    apply(n, topic("week"), topic("both", retention={"cleanup": "compact,delete"}), topic("latest", retention={"cleanup": "compact"}),
          topic("stamped", timestamp={"source": "append"}), topic("ageless", timestamp={"past": "forever"}),
          topic("recent", timestamp={"past": "7d"}))
    assert [produce(n, name, age_ms=old) for name in ("week", "both", "latest", "stamped", "ageless")] == [0] * 5
    assert [produce(n, "recent", age_ms=age_ms) for age_ms in (old, 6 * DAY_MS)] == [INVALID_TIMESTAMP, 0]
    body = [{"value": 1, "time": "2020-01-01T00:00:00Z"}]
    for name, is_rejected in ("week", False), ("recent", True):
        reply = n.events("POST", f"/v1/topics/{name}/records", body, {"Content-Type": "application/vnd.writ.records+json"})
        assert (reply.status == 422) == is_rejected and len(stored(n, name)) == 2 - is_rejected, reply
        told = n.http("POST", f"/v1/topics/{name}/explain", {"value": "1", "timestamp_ms": now_ms() - old})[1]
        assert ("timestamp.past" in json.dumps(told)) == is_rejected, told


def test_a_redrive_moves_a_record_that_is_older_than_the_retention(n: EventsNode) -> None:
    apply(n, topic("late", mode="quarantine", retention={"time": "1h"}, headers={"required": ["h"]}))
    assert produce(n, "late", age_ms=DAY_MS) == 0
    apply(n, topic("late", mode="quarantine", retention={"time": "1h"}))
    writ(n, "redrive", "late")
    assert (len(stored(n, "late")), len(stored(n, "late.quarantine"))) == (1, 0)


def test_queues_keep_dead_letters(n: EventsNode) -> None:
    long = "l" * 245
    apply(n, topic("jobs"), topic(long), topic("a.dead.end"))
    assert [document(n, name).get("queue") for name in ("jobs", long, "a.dead.end")] == [{"dead_letters": "keep"}, None, None]
    assert document(n, "jobs")["signing"]["foreign"] == "ignore" and produce(n, "jobs") == 0
    for _ in range(5):
        assert n.http("GET", "/v1/topics/jobs.dead.http")[0] == 404
        assert report(n, "http", "release", take_exactly(n, "http", 1, topic="jobs"), topic="jobs").status < 300
    with Worker(n, "jobs", "share") as worker:
        assert produce(n, "jobs") == 0
        worker.process({1: REJECT})
    for name in "jobs.dead.http", "jobs.dead.share":
        node.wait(lambda name=name: n.http("GET", f"/v1/topics/{name}")[0] == 200 and stored(n, name))


def test_unfinished_records_get_a_second_retention_period(n: EventsNode) -> None:
    retention_s = 5
    retention = {"time": f"{retention_s}s"}
    apply(n, topic("unread", retention=retention), topic("tiered", retention={**retention, "local": "1s"}))
    for name in "unread", "tiered":
        writ(n, "group", "reset", "of-" + name, "--share", "--topic", name, "--to", "earliest", "--execute")
        writ(n, "group", "records", "of-" + name, "--topic", name)  # opens the queue
    time.sleep(retention_s)  # for so long, a new leader keeps everything
    began = time.time()
    assert [produce(n, name) for name in ("unread", "tiered")] == [0] * 2
    left = {"unread", "tiered"}

    def all_are_removed() -> bool:
        for name in [name for name in left if log_start(n, name) > 0]:
            assert time.time() - began >= 2 * retention_s, name
            left.remove(name)
        time.sleep(0.5)
        return not left

    node.wait(all_are_removed, 300, lambda: left)


def test_adopted_topics_take_what_frameworks_write(n: EventsNode) -> None:
    apply(n, policy("app-", adopt={"team": "data"}, proposals="compatible"), policy("plain-", governance="off"),
          policy("keyed-", adopt={"team": "data"}, defaults={"key": {"partitioner": "murmur2"}}))
    for name in "app-windows-changelog", "keyed-windows-changelog", "plain-windows-changelog":
        assert create(n, name, 2, cleanup_policy="compact,delete", retention_ms=DAY_MS)[0] == 0
        value = register(n, name + "-value", record(ID)) + b"\2"
        assert [produce(n, name, partition, age_ms=30 * DAY_MS, value=value) for partition in (0, 1)] == [0, 0]
    adopted = document(n, "app-windows-changelog")
    assert adopted["key"]["partitioner"] == "any" and "past" not in adopted.get("timestamp", {})
    for schema, payload in (record(ID, NOTE), b"\2\0"), (record(NOTE), b"\0"):  # a column is added, and a required one dropped
        assert produce(n, "app-windows-changelog", value=register(n, "app-windows-changelog-value", schema) + payload) == 0


def test_streams_starts_after_its_reset_tool(n: EventsNode) -> None:
    apply(n, policy("exempt-", governance="off", deletion={"grace": "7d"}), policy("bare-", governance="off"),
          policy("taken-", adopt={"team": "data", "mode": "quarantine"}))
    internal = ["exempt-s-changelog", "exempt-s-repartition", "exempt-KTABLE-FK-JOIN-SUBSCRIPTION-RESPONSE-0000000014-topic",
                "bare-s-changelog", "taken-s-changelog"]
    for name in *internal, "exempt-output", "taken-output":
        assert create(n, name)[0] == 0
        register(n, name + "-value", record(ID))
    apply(n, topic("own-changelog"), {"kind": "Grant", "name": "streams", "principals": ["app"], "role": "owner", "topics": ["taken-s-changelog"]})
    assert document(n, "taken-s-changelog")["team"] == "data"
    for name in *internal, "exempt-output", "taken-output", "own-changelog":
        with raw_client.Client(n) as c:
            request = struct.pack(">hhi", DELETE_TOPICS, 1, 1) + raw_client.text("reset") + struct.pack(">i", 1) + raw_client.text(name) + struct.pack(">i", 60000)
            c.socket.sendall(struct.pack(">i", len(request)) + request)
            c.responses.read(struct.unpack(">i", c.responses.read(4))[0])
        assert (create(n, name)[0] == 0) == (name in internal), name
    assert produce(n, "taken-s-changelog", value=register(n, "taken-s-changelog-value", record(ID)) + b"\2") == 0
    writ(n, "topic", "undelete", "exempt-output")
    assert "taken-s-changelog" in str(writ(n, "get", "grant", "streams", "-o", "json"))


def test_the_sample_counts_every_misplaced_key(n: EventsNode) -> None:
    table = topic("sampled", partitions=3, retention={"cleanup": "compact"})
    apply(n, {**table, "key": {"partitioner": "any"}})
    n.produce("sampled", [f"k{i}:1" for i in range(20)], "-K:")
    for partitions in 3, 6:
        text = plan(n, {**table, "partitions": partitions, "key": {"partitioner": "murmur2"}}, "--sample", "100", "--accept", "moves-keys")
        assert "would refuse 15:" in text and "key.window" not in text and "were added" not in text, text


def test_the_sample_counts_old_records(n: EventsNode) -> None:
    def aged(past: str) -> dict[str, Any]:
        return topic("aged", retention={"time": "30d"}, timestamp={"past": past})

    apply(n, aged("forever"))
    assert [produce(n, "aged", age_ms=days * DAY_MS) for days in (10, 10, 1)] == [0, 0, 0]
    assert "2 are older than timestamp.past" in plan(n, aged("7d"), "--sample", "100")
    assert "are older than timestamp.past" not in plan(n, aged("20d"), "--sample", "100")


def test_a_misplaced_window_names_its_field(n: EventsNode) -> None:
    apply(n, topic("hourly", **COMPACT))
    key = b"k" + struct.pack(">q", 1)
    away = 1 - (murmur2(key) & 0x7fffffff) % 2
    body = [{"value": 1, "key_base64": base64.b64encode(key).decode(), "partition": away}]
    reply = n.events("POST", "/v1/topics/hourly/records", body, {"Content-Type": "application/vnd.writ.records+json"})
    assert b"set key.window instead" in reply.body, reply


def test_a_compatible_change_stops_no_producer(n: EventsNode) -> None:
    versions = {"avro": (record(ID), record(ID, NOTE), b"\2", b"\2\0"), "protobuf": (PROTO % "", PROTO % "string note = 2;", b"\x08\1", b"\x12\1a")}
    for form, (first, second, old, new) in versions.items():
        for framing in "none", "confluent":
            name, payloads = f"{form}-{framing}", []
            for schema, payload in (first, old), (second, new):
                level = {"compatibility": "NONE"} if name == "avro-none" else {}  # there, the change breaks consumers
                apply(n, topic(name, value={"format": form, "framing": framing, "schema": schema, **level}))
                # A serializer registers its own schema, also when the contract has moved on.
                payloads.append((schema, payload))
                for used, data in payloads:
                    prefix = b"" if framing == "none" else register(n, name + "-value", used, schemaType=form.upper())
                    assert send(n, name, prefix + (b"\0" if prefix and form == "protobuf" else b"") + data) == ""


def test_a_new_contract_plans_without_a_warning(n: EventsNode) -> None:
    values = [{"format": "bytes"}, JSON, {**JSON, "format": "msgpack"}, {"format": "avro", "schema": record(ID)}, {"format": "protobuf", "schema": PROTO % ""}]
    for value in values:
        for fields in {}, COMPACT, {"retention": {"local": "1h"}}:
            told = plan(n, topic("planned", value=value, **fields))
            assert "warning" not in told and told.count("impact") == ("local" in str(fields)), told


def test_the_plan_of_stricter_values_names_the_clients(n: EventsNode) -> None:
    before = topic("moving", value={**JSON, "formats": "annotate", "fallback": "older"}, mode="quarantine", partitions=2, derived_topics="listed",
                   retention={"cleanup": "compact,delete"}, key={"partitioner": "any"}, timestamp={"past": "forever"})
    apply(n, before)
    assert [produce(n, "moving", AWAY, value=value, client="till") for value in (b"{}", b"1")] == [0, 0]
    with raw_client.Client(n) as c:
        c.commit("sink", "moving.quarantine", AWAY, 0)
    produce(n, "moving", client="broken")
    moved = {**before, "value": JSON, "derived_topics": "unlisted", "key": {"partitioner": "murmur2"}, "timestamp": {"past": "7d"}}
    told = plan(n, moved, "--sample", "10", "--accept", "breaks-schema", "--accept", "moves-keys")
    assert {line.split("client ID ")[1]: " wrote," in line for line in told.splitlines() if "client ID" in line} == {"till": True, "broken": False}, told
    for words in ("value.formats: ", "value.fallback: ", "timestamp.past: ", "key.partitioner: records in another", "with the client ID till",
                  "the key belongs in partition", "the group sink reads moving.quarantine"):
        assert words in told, (words, told)
    assert "client ID" not in plan(n, {**before, "description": "changed"})


if __name__ == "__main__":
    node.main(sys.modules[__name__])
