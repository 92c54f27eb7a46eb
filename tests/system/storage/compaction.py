"""Compaction as clients and operators meet it: kcat and kafka-python, kills, a replica that was away, backups."""
import glob
import os
import sys
import time
from typing import Any

from kafka import KafkaConsumer, TopicPartition
from kafka.admin import ConfigResource, KafkaAdminClient, NewTopic
from suites import suite
from support.command_line import token, writ
from support.keyed_records import Record, put, read
from support.three_nodes import Cluster

import node

CASE_DEFAULTS = suite("gate")
SOON = {"cleanup.policy": "compact", "max.compaction.lag.ms": "1000"}


def create(n: Any, topic: str, settings: dict[str, str], replicas: int = 1) -> None:
    admin = KafkaAdminClient(bootstrap_servers=n.kafka)
    admin.create_topics([NewTopic(topic, 1, replicas, topic_configs=settings)])
    admin.close()
    node.wait(lambda: len(n.http("GET", f"/v1/topics/{topic}/partitions")[1]["items"][0]["isr"]) == replicas)


def table(records: list[Record]) -> dict[str, str]:
    return {k: v for k, v in {k: v for _, k, v in records}.items() if v != "NULL"}


def metric(n: Any, name: str, at: int = 0) -> int:
    text = (n.at(at, "GET", "/metrics") if at else n.http("GET", "/metrics"))[1]
    return int(next(line for line in text.splitlines() if line.startswith(f"writ_compaction_{name} ")).split()[1])


@suite("quick")
def test_the_newest_stays_and_tombstones_go_later() -> None:
    with node.Node("--governance", "off") as n:
        create(n, "t", {**SOON, "delete.retention.ms": "4000"})
        for codec in "none", "gzip", "snappy", "lz4", "zstd":
            put(n, "t", range(100), codec * 20, "-z", codec, "-X", "enable.idempotence=true")
            put(n, "t", [codec], "x" * 200, "-z", codec)
        later = int(time.time() * 1000)
        put(n, "t", range(0, 100, 3), "")
        expected = {f"k{k}": "zstd" * 20 for k in range(100) if k % 3}
        expected |= {f"k{codec}": "x" * 200 for codec in ("none", "gzip", "snappy", "lz4", "zstd")}
        assert "record" in n.produce("t", ["no key"], check=False).stderr
        node.wait(lambda: metric(n, "removed_records_total") >= 434)
        n.kill()
        n.start()
        assert table(read(n, "t")) == expected
        node.wait(lambda: len(read(n, "t")) == len(expected))
        records = read(n, "t")
        assert table(records) == expected and records[0][:2] == (100, "knone"), records[0]
        assert read(n, "t", "150") == records[1:] and read(n, "t", "530") == []
        assert read(n, "t", "s@1") == records and read(n, "t", f"s@{later}") == []

        consumer, place = KafkaConsumer(bootstrap_servers=n.kafka), TopicPartition("t", 0)
        consumer.assign([place])
        consumer.seek(place, 0)
        got: list[int] = []
        for _ in range(300):
            got += [r.offset for r in consumer.poll(200).get(place, [])]
            if len(got) >= len(records):
                break
        consumer.close()
        assert got == [r[0] for r in records]
        assert len(writ(n, "read", "t", "--from", "start", "-o", "json").splitlines()) == len(records)


def test_a_large_log_that_is_not_in_memory() -> None:
    """It is read, and for the most part written, past the page cache."""
    with node.Node("--governance", "off") as n:
        create(n, "t", {**SOON, "writ.compaction": "held"})
        written = [(at, f"k{at % 3000}", f"{at:07}" * 1001) for at in range(4500)]
        n.produce("t", [f"{key}:{value}" for _, key, value in written], "-K:", "-X", "enable.idempotence=true")
        n.kill()
        n.start()  # which syncs the segments
        for path in glob.glob(os.path.join(n.data, "topics", "*", "*.log")):
            with open(path, "rb") as f:
                os.posix_fadvise(f.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)
        writ(n, "topic", "compact", "t")
        node.wait(lambda: metric(n, "removed_records_total") == 1500)
        assert read(n, "t") == written[1500:]
        n.kill()
        n.start()
        assert read(n, "t") == written[1500:]


def test_a_replica_that_was_away_brings_nothing_back() -> None:
    with Cluster("--governance", "off") as c:
        create(c, "t", {**SOON, "delete.retention.ms": "0", "min.insync.replicas": "2"}, 3)
        put(c, "t", range(50), "old")
        away = c.partition("t")["replicas"][0]  # it leads again when it is back
        c.call("kill", str(away))
        put(c, "t", range(25), "")
        put(c, "t", range(40, 50), "new")
        expected = {f"k{k}": "old" if k < 40 else "new" for k in range(25, 50)}
        node.wait(lambda: len(read(c, "t")) == len(expected))
        c.call("start", str(away), "--wait")
        node.wait(lambda: away in c.partition("t")["isr"])
        node.wait(lambda: c.writ("topic", "elect", "t", "0", check=False).returncode == 0)
        assert c.partition("t")["leader"] == away and metric(c, "recopies_total", away) == 1
        assert table(read(c, "t")) == expected


def test_a_contract_says_it() -> None:
    def apply(*accept: str, **more: Any) -> Any:
        schema = {"type": "object", "required": ["a"]}
        return n.http("POST", "/v1/apply", {"accept": accept, "documents": [
            {"kind": "Team", "name": "x"},
            {"kind": "Producer", "name": "p", "team": "x", "topics": ["x.*"], "principals": ["anonymous"]},
            {"kind": "Topic", "name": "x.t", "team": "x", "value": {"format": "json", "schema": schema}, **more}]})

    compact = {"retention": {"cleanup": "compact"}, "compaction": {"max_lag": "1s", "dirty_percent": 90}}
    with node.Node() as n:
        assert "has no meaning" in str(apply(compaction={"max_lag": "1s"})[1])
        assert apply()[0] == 200
        put(n, "x.t", [1, 2, 1, 2], '{"a":1}')
        assert "loses-records" in str(apply(**compact)[1])
        assert apply("loses-records", **compact)[0] == 200
        put(n, "x.t", [1], "")
        assert n.produce("x.t", ['{"a":1}'], check=False).returncode != 0
        node.wait(lambda: read(n, "x.t") == [(3, "k2", '{"a":1}'), (4, "k1", "NULL")])


def test_topics_of_before_wait_for_a_word_also_after_a_restore() -> None:
    def settings(of: Any, topic: str, new: dict[str, str]) -> set[str]:
        admin = KafkaAdminClient(bootstrap_servers=of.kafka)
        admin.alter_configs([ConfigResource("TOPIC", topic, new)])
        told = admin.describe_configs([ConfigResource("TOPIC", topic)])[0].resources[0][4]
        admin.close()
        return {entry[0] for entry in told}

    with node.Node("--governance", "off") as n, node.Node("--governance", "off") as other:
        backup = os.path.join(n.base, "backup")
        for topic in "a", "b":
            create(n, topic, {**SOON, "writ.compaction": "held"})  # as one of an earlier release
        create(n, "c", {})
        for topic in "a", "b", "c":
            put(n, topic, [1, 2, 3, 1, 2, 3], "v")
        operator = token(n, "op", "operator")
        writ(n, "backup", backup, by=operator)
        for topic in "a", "c":  # all settings anew, as tools do
            assert "writ.compaction" not in settings(n, topic, {**SOON, "delete.retention.ms": "0"})
        put(n, "c", [1], "")
        put(n, "c", [4], "v")
        node.wait(lambda: len(read(n, "c")) == 3)
        assert "keep every value: a, b; " in str(n.http("GET", "/v1/status")[1]) and len(read(n, "a")) == 6

        writ(n, "backup", backup, by=operator)  # it has not seen the tombstone
        writ(n, "backup", backup, "--verify")
        writ(other, "restore", backup)
        writ(other, "restore", "--open")
        assert read(other, "c") == read(n, "c") and len(read(other, "a")) == 6
        assert "keep every value: a, b; " in str(other.http("GET", "/v1/status")[1])

        assert writ(n, "topic", "compact", "a") == "Topic a is compacted from now on.\n"
        assert writ(n, "topic", "compact", "--all") == "Topic b is compacted from now on.\n"
        node.wait(lambda: len(read(n, "a")) == len(read(n, "b")) == 3)
        assert "writ topic compact" not in str(n.http("GET", "/v1/status")[1])


if __name__ == "__main__":
    node.main(sys.modules[__name__], 2)
