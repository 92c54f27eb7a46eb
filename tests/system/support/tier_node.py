"""Nodes for tests of tiered storage.

    with chosen_store() as store, TierNode(store) as n:
        n.make_tiered("shop.t")
        n.produce("shop.t", lines(range(100)))
        n.drain("shop.t")       # its records are only in the store now

WRIT_TEST_STORE selects the store: directory, small, slow, moto or seaweedfs."""
import json
import os
import struct
import subprocess
import time
import types
from collections.abc import Iterable
from typing import Any

import node
from support.events_node import EventsCluster, EventsNode
from support.object_stores import (
    DirectoryStore,
    MotoStore,
    SeaweedStore,
    SmallStore,
    Store,
)
from support.raw_client import Client, one_partition

FETCH, LIST_OFFSETS, METADATA, REASSIGN = 1, 2, 3, 45
LATEST, EARLIEST, NEWEST, EARLIEST_LOCAL, LATEST_TIERED = -1, -2, -3, -4, -5
KAFKA_STORAGE_ERROR = 56
MOVES = {"time": "7y", "local": "1s"}
STAYS = {"time": "7y", "local": "1d"}
SETTINGS = ("--set", "group-initial-rebalance-delay=0ms", "--set", "groups-partitions=1")


class SlowStore(SmallStore):
    """Each download of records takes longer than a Fetch of Writ's own clients waits."""

    def start(self) -> None:
        super().start()
        self.server.before = lambda request: time.sleep(0.55 if request.command == "GET" and "/data/" in request.path else 0)


def chosen_store(default: str = "directory") -> Store:
    stores = {"directory": DirectoryStore, "small": SmallStore, "slow": SlowStore, "moto": MotoStore, "seaweedfs": SeaweedStore}
    return stores[os.environ.get("WRIT_TEST_STORE", default)]()


def lines(numbers: Iterable[int], size: int = 0) -> list[str]:
    return [json.dumps({"n": i, "text": "x" * size}) for i in numbers]


def numbers_in(values: Iterable[str | bytes]) -> list[int]:
    return [json.loads(value)["n"] for value in values]


class Tiering:
    """What a node and a cluster have in common."""

    def __init__(self, store: Store | None, *flags: str) -> None:
        super().__init__(*SETTINGS, *(store.flags if store else ()), *flags)
        self.store, self.contracts = store, {}

    def kcat(self, *args: str, **options: Any) -> Any:
        """A consumer finds the end sooner than by default, and fails on OFFSET_OUT_OF_RANGE."""
        reads = ("-X", "fetch.wait.max.ms=20", "-X", "auto.offset.reset=error") if "-C" in args else ()
        return super().kcat(*reads, *args, **options)

    def command(self, *words: str, code: int | None = 0, stdin: str = "") -> subprocess.CompletedProcess[str]:
        done = subprocess.run([node.BINARY, *words, "--data", self.data], input=stdin, text=True, capture_output=True,
                              timeout=300, check=False)
        assert code in (None, done.returncode), (words, done.returncode, done.stdout[-2000:], done.stderr)
        return done

    def make_tiered(self, topic: str, partitions: int = 1, **spec: Any) -> None:
        self.make_topic(topic, partitions, **{"retention": MOVES, **spec})
        self.contracts[topic] = {"kind": "Topic", "name": topic, "team": "shop", "value": {"format": "bytes"}, "partitions": partitions,
                                 "replicas": min(3, len(self.status["nodes"])), "retention": MOVES, **spec}

    def retain(self, topic: str, retention: dict[str, str]) -> None:
        """Replaces that part of the contract."""
        self.command("apply", "-f", "-", "--accept", "loses-records", stdin=json.dumps({**self.contracts[topic], "retention": retention}))

    def cut(self, topic: str, before: int) -> None:
        """By DeleteRecords."""
        self.command("topic", "cut", topic, "--partition", "0", "--before", str(before), "--accept", "loses-records")

    def replicas(self, topic: str) -> list[dict[str, Any]]:
        """As the running nodes report them."""
        return [{**item, "node": n["id"]} for n in self.status["nodes"] if n["state"] == "up"
                for item in self.events("GET", f"/v1/topics/{topic}/offsets?scope=node", at=n["id"], admin=True,
                                        token=self.status["token"]).json["items"]]

    def offsets(self, topic: str) -> dict[str, Any]:
        """Of the leader of partition 0."""
        found = [r for r in self.replicas(topic) if r["leads"] and r["partition"] == 0]
        return found[0]

    def drain(self, *topics: str) -> None:
        """Waits until all records have left the disks of the running nodes."""
        for topic in topics:
            def is_drained(topic: str = topic) -> bool:
                replicas = self.replicas(topic)
                ends = {r["partition"]: r["end"] for r in replicas if r["leads"]}
                return bool(replicas) and all(r["tier"]["local_start"] == ends[r["partition"]] for r in replicas)
            node.wait(is_drained, 120, lambda topic=topic: self.replicas(topic))

    def raw(self, topic: str) -> Client:
        """To the leader of partition 0."""
        node.wait(lambda: self.leaders(topic)[0] > 0, 120)
        leader = self.leaders(topic)[0]
        return Client(types.SimpleNamespace(kafka=next(n["kafka"] for n in self.status["nodes"] if n["id"] == leader)))

    def list_offset(self, topic: str, time_ms: int) -> int:
        """By version 9, the first that has all special times."""
        body = b"\0" + struct.pack(">ibbb", -1, 0, 2, len(topic) + 1) + topic.encode() + struct.pack(">biiq3x", 2, 0, -1, time_ms)
        with self.raw(topic) as client:
            return int(struct.unpack_from(">q", client.call(LIST_OFFSETS, 9, body, -25), -15)[0])

    def fetch_error(self, topic: str, offset: int) -> int:
        body = struct.pack(">iiiib", -1, 100, 1, 1 << 20, 0) + one_partition(topic, 0, struct.pack(">qi", offset, 1 << 20))
        with self.raw(topic) as client:
            return int(struct.unpack_from(">h", client.send(FETCH, 4, body), 18 + len(topic))[0])

    def numbers(self, topic: str, *args: str, start: str = "beginning") -> list[int]:
        return numbers_in(self.kcat("-C", "-t", topic, "-o", start, "-e", "-q", *args).stdout.splitlines())

    def files(self, under: str = "") -> set[str]:
        """This cluster's names in the store."""
        return {name for name in self.store.sizes() if name.startswith(f"{self.status['cluster_id']}/{under}")}

    def prefix(self, topic: str) -> str:
        """Of the topic's names, for files()."""
        with self.raw(topic) as client:  # Metadata 10 has the ID behind the name
            name = bytes([len(topic) + 1]) + topic.encode()
            return client.send(METADATA, 10, b"\0\2" + bytes(16) + name + bytes(5)).partition(name)[2][:16].hex() + "/"

    def alarms(self) -> str:
        """What the running nodes say about the tier."""
        return "\n".join(alarm for n in self.http("GET", "/v1/status")[1]["nodes"] for alarm in n["alarms"] if "tier" in alarm)


class TierNode(Tiering, EventsNode):
    pass


class TierCluster(Tiering, EventsCluster):
    def move(self, topic: str, *to: int) -> None:
        """The replicas of partition 0."""
        name = bytes([len(topic) + 1]) + topic.encode()
        with self.raw(topic) as client:
            client.send(REASSIGN, 0, b"\0" + struct.pack(">ib", 60000, 2) + name + struct.pack(f">bib{len(to)}i3x", 2, 0, len(to) + 1, *to))
        node.wait(lambda: self.partition(topic)["replicas"] == list(to) and self.leaders(topic)[0] in to, 120, lambda: self.partition(topic))
