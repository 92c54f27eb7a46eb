"""A seeded random history of what users can do, with backups in between, is restored; everything that can be observed
must be as it was. WRIT_SEEDS=FIRST-LAST tries other seeds."""
import base64
import json
import os
import random
import sys
from collections.abc import Callable
from typing import Any

from kafka import KafkaAdminClient, KafkaConsumer, TopicPartition
from kafka.admin import NewTopic
from suites import suite
from support.backups import Place, backup, key, restore, writ
from support.raw_client import (
    GROUP_RESOURCE,
    TOPIC_RESOURCE,
    Client,
    Transactions,
    text,
)

import node

CASE_DEFAULTS = suite("gate")
CONTRACTS, PLAIN, GROUPS = ["shop.a", "shop.b", "kept.c"], ["free.x", "free.table"], ["g", "h"]
STEPS = 120
BASE: list[dict[str, Any]] = [{"kind": "Team", "name": "shop"},
        {"kind": "Producer", "name": "web", "team": "shop", "topics": ["shop.*", "kept.*"], "principals": ["anonymous"]},
        {"kind": "Policy", "name": "free", "prefix": "free.", "governance": "optional"},
        {"kind": "Policy", "name": "kept", "prefix": "kept.", "deletion": {"grace": "1h"}}]


def items(n: node.Node, path: str) -> list[dict[str, Any]]:
    status, body, _ = n.http("GET", path)
    assert status == 200, (path, body)
    return list(body["items"])


class History:
    """Each method step_* is one thing that a user does. The cluster may reject it; that is part of the history."""

    def __init__(self, n: node.Node, client: Client, place: Place, seed: int) -> None:
        self.n, self.client, self.place, self.chance = n, client, place, random.Random(seed)
        self.admin = KafkaAdminClient(bootstrap_servers=n.kafka)
        self.serial = 0
        self.apply(*BASE)

    def apply(self, *documents: dict[str, Any]) -> None:
        self.n.http("POST", "/v1/apply", {"documents": documents, "accept": ["loses-records", "breaks-readers"]})

    def run(self, *words: str) -> None:
        writ(*words, "--data", self.n.data, check=False)

    def topics(self) -> dict[str, int]:
        """Each with its number of partitions."""
        catalogue = self.n.http("GET", "/v1/catalogue")[1]
        found = [d for d in catalogue["documents"] if d["kind"] == "Topic"] + catalogue["ungoverned_topics"]
        return {t["name"]: t["partitions"] for t in found if not t["name"].startswith("__")}

    def writable(self) -> list[tuple[str, int]]:
        return [(name, p) for name, count in self.topics().items() if name in CONTRACTS + PLAIN for p in range(count)]

    def value(self) -> bytes:
        self.serial += 1
        return json.dumps({"n": self.serial}).encode()

    def step_contract(self) -> None:
        c = self.chance
        name = c.choice(CONTRACTS)
        schema = {"type": "object", "required": ["n"], "title": f"version {c.randrange(4)}"}
        self.apply({"kind": "Topic", "name": name, "team": "shop", "value": {"format": "json", "schema": schema},
                    "partitions": max(self.topics().get(name, 1), c.randint(1, 3)),
                    "mode": c.choice(["enforce", "quarantine", "quarantine", "shadow", "off"]),
                    **({"retry": c.choice([["1ms"], ["1ms", "2ms"]])} if c.random() < .5 else {})})

    def step_policy(self) -> None:
        rules: list[dict[str, Any]] = [{"governance": "off"}, {"governance": "optional"}, {"formats": ["avro"]}, {}, {}]
        self.apply({"kind": "Policy", "name": "shop", "prefix": "shop.", **self.chance.choice(rules)})

    def step_plain_topic(self) -> None:
        name = self.chance.choice(PLAIN)
        compact = {"cleanup.policy": "compact", "max.compaction.lag.ms": "1", "min.cleanable.dirty.ratio": "0"}
        if name not in self.topics():
            self.admin.create_topics([NewTopic(name, self.chance.randint(1, 2), 1,
                                               topic_configs=compact if name == "free.table" else {})])

    def step_setting(self) -> None:
        if names := [t for t in self.topics() if t == "free.x" or t.endswith(".quarantine")]:
            self.client.configure(TOPIC_RESOURCE, self.chance.choice(names), "retention.ms",
                                  str(self.chance.randint(1, 9) * 86400000))
        self.client.configure(GROUP_RESOURCE, self.chance.choice(GROUPS), "consumer.session.timeout.ms",
                              str(self.chance.randint(45, 60) * 1000))

    def step_produce(self) -> None:
        for topic, partition in self.chance.sample(places := self.writable(), min(3, len(places))):
            self.client.produce(topic, partition, [(b"k%d" % self.chance.randrange(3), self.value()) for _ in range(3)])
            if topic == "free.table":
                self.client.produce(topic, partition, [(b"k%d" % self.chance.randrange(3), None)])

    def step_bad_record(self) -> None:
        if names := [t for t in self.topics() if t in CONTRACTS]:
            self.n.produce(self.chance.choice(names), ["{}"], "-p", "0", check=False)

    def step_hand_back(self) -> None:
        documents = self.n.http("GET", "/v1/catalogue")[1]["documents"]
        if names := [d["name"] for d in documents if d.get("retry")]:
            topic = self.chance.choice(names) + self.chance.choice([".dead.g", ".retry-1.g"])
            self.n.produce(topic, [self.value().decode()], "-p", "0", "-H", "writ-retry-reason=later")

    def step_transaction(self) -> None:
        if places := self.writable():
            producer = Transactions(self.client, "bank")
            for topic, partition in self.chance.sample(places, min(2, len(places))):
                producer.produce(topic, self.value(), partition)
            producer.offset(self.chance.choice(GROUPS), places[0][0], 0)
            producer.end(self.chance.random() < .7)
            self.client.new_producer("bank")  # returns when the markers are written

    def end_of(self, topic: str, partition: int) -> int:
        return int(self.n.kcat("-Q", "-t", f"{topic}:{partition}:-1").stdout.split()[-1])

    def step_commit(self) -> None:
        if places := self.writable():
            where, share = self.chance.choice(places), self.chance.random()
            self.client.commit(self.chance.choice(GROUPS), *where, round(self.end_of(*where) * share))

    def step_delete_records(self) -> None:
        share = self.chance.choice([.5, 1])
        if "free.x" in self.topics():
            self.client.delete_before("free.x", 0, int(self.end_of("free.x", 0) * share))

    def step_delete(self) -> None:
        name = self.chance.choice(CONTRACTS + PLAIN)
        self.run("delete", "topic", name, *([] if name == "kept.c" else ["--now"]), "--accept", "loses-records")

    def step_undelete(self) -> None:
        self.run("topic", "undelete", "kept.c")

    def step_keys(self) -> None:
        name, self.serial = self.chance.choice(["till", "scale"]), self.serial + 1
        public = key(self.place / f"{self.serial}.key")
        self.apply({"kind": "Producer", "name": name, "team": "shop", "keys": [{"id": f"k{self.serial}", "public_key": public}]})
        if self.chance.random() < .6:
            self.run("key", "revoke", name, f"k{self.serial}", "--reason", "lost")
        if self.chance.random() < .4:
            self.run("delete", "producer", name)

    def step_permissions(self) -> None:
        name = self.chance.choice(["ada", "bob"])
        self.chance.choice([
            lambda: self.apply({"kind": "Grant", "name": name, "principals": [name], "role": "viewer"}),
            lambda: self.apply({"kind": "Quota", "name": name, "principal": name, "fetch": "1MB"}),
            lambda: self.run("delete", "grant", name),
            lambda: self.run("user", "add", name),
            lambda: self.run("token", "add", name, "--role", "viewer"),
            lambda: self.run("token", "revoke", name)])()

    def step_subject(self) -> None:
        path = "/subjects/" + self.chance.choice(["free.x-value", "common"])
        if self.chance.random() < .7:
            self.n.http("POST", path + "/versions", {"schema": json.dumps({"type": "string", "v": self.chance.randrange(3)})})
        else:
            self.n.http("DELETE", path)

    def step_backup(self) -> None:
        backup(self.n, self.place / "b", *(["--forget-deleted"] if self.chance.random() < .3 else []))
        writ("backup", self.place / "b", "--verify")

    def play(self) -> None:
        steps: list[Callable[[], None]] = [getattr(self, name) for name in sorted(dir(self)) if name.startswith("step_")]
        steps += [self.step_contract, self.step_contract, self.step_produce, self.step_produce, self.step_plain_topic]
        for _ in range(STEPS):
            self.chance.choice(steps)()
        self.admin.close()


def records(n: node.Node, topic: str) -> Any:
    lines = n.kcat("-C", "-t", topic, "-o", "beginning", "-e", "-q", "-J", "-X", "fetch.wait.max.ms=10").stdout.splitlines()
    found = sorted(({**json.loads(line), "broker": 0} for line in lines), key=lambda r: (r["partition"], r["offset"]))
    if topic != "free.table":
        return found
    last = {(r["partition"], r["key"]): r for r in found}  # compaction goes on at its own pace
    return {where: r for where, r in last.items() if r["payload"] is not None}


def saved_rows(n: node.Node) -> list[Any]:
    """What no other resource shows: the keys of deleted producers, revoked tokens, password verifiers."""
    state = n.http("GET", "/v1/restore/catalogue")[1]["state"]
    return [unit for unit in state if unit["table"] in ("producer_key", "access_token", "credential")]


def observe(n: node.Node) -> dict[str, Any]:
    catalogue = n.http("GET", "/v1/catalogue")[1]
    admin, consumer = KafkaAdminClient(bootstrap_servers=n.kafka), KafkaConsumer(bootstrap_servers=n.kafka)
    topics = sorted(t for t in consumer.topics() if not t.startswith("__"))
    partitions = [TopicPartition(t, p) for t in topics for p in consumer.partitions_for_topic(t)]
    seen: dict[str, Any] = {name: catalogue.get(name) for name in ("documents", "subjects", "schema_numbers", "proposals")}
    seen["settings"] = [t for t in catalogue["ungoverned_topics"] if t["name"] in topics]
    seen["starts"] = {p: o for p, o in consumer.beginning_offsets(partitions).items() if p.topic != "free.table"}
    seen["ends"] = consumer.end_offsets(partitions)
    seen["governance"] = n.http("POST", "/v1/restore/catalogue", {"units": [], "dry_run": True, "clients_stay": True})[1]["governance"]
    seen["rows"] = saved_rows(n)
    for resource in "users", "tokens", "changes":
        seen[resource] = items(n, "/v1/" + resource)
    with Client(n) as client:
        for group in GROUPS:
            seen["offsets of " + group] = admin.list_consumer_group_offsets(group)
            request = b"\0\0\0\1" + bytes([GROUP_RESOURCE]) + text(group) + b"\xff\xff\xff\xff\0"
            seen["settings of " + group] = base64.b64encode(client.send(32, 1, request))
    for topic in topics:
        seen["records of " + topic] = records(n, topic)
        seen["history of " + topic] = [{**v, "catalogue_version": 0} for v in items(n, f"/v1/topics/{topic}/history")]
        about = n.http("GET", f"/v1/topics/{topic}")[1]
        seen["topic " + topic] = {name: about.get(name) for name in ("governed", "mode", "version", "team", "compaction")}
    admin.close()
    consumer.close()
    return seen


def round_trip(seed: int) -> None:
    governances = ["on", "optional", "off"]
    with Place() as place:
        with node.Node("--governance", governances[seed % 3]) as old, Client(old) as client:
            History(old, client, place, seed).play()
            backup(old, place / "b", "--forget-deleted")
            before = observe(old)
        assert "Whole" in writ("backup", place / "b", "--verify").stdout
        with node.Node("--governance", governances[(seed + 1) % 3]) as new:
            restore(new, place / "b")
            after = observe(new)
    assert sum(len(found) for what, found in before.items() if what.startswith("records of")) > 0, seed
    for what in before | after:
        assert before.get(what) == after.get(what), (seed, what, before.get(what), after.get(what))


@suite("soak")
def test_any_history_is_restored() -> None:
    first, _, last = os.environ.get("WRIT_SEEDS", "1-2").partition("-")
    for seed in range(int(first), int(last or first) + 1):
        round_trip(seed)


if __name__ == "__main__":
    node.main(sys.modules[__name__])
