"""A property of traces, flows and proofs: an answer is true, or names what it does not cover.

A seed chooses a history of writes, node replacements, schema changes and restores. After each change, the answers are
compared with that history. WRIT_TURN is the seed of the random case."""
import contextlib
import dataclasses
import json
import os
import random
import struct
import sys
import time
from datetime import datetime
from pathlib import Path
from types import SimpleNamespace
from typing import Any

from kafka.record.default_records import DefaultRecordBatchBuilder
from suites import suite
from support.command_line import apply, writ
from support.events_node import EventsCluster
from support.proving import prove
from support.raw_client import PRODUCE, Client, produce_request
from support.signing import writ_sign

from monitoring.tracing import node_command, trace
from node import main, wait

CASE_DEFAULTS = suite("gate")
ORDERS, PARTITIONS, INVALID_RECORD = "shop.orders", 3, 87
LEDGER_GAPS = {"history", "ledger-lost"}


@dataclasses.dataclass
class Sent:
    """`order` is in the value, and `request` in a header. The broker got the record after `time`."""
    order: str
    request: str
    fate: str  # record, lost, or the code in the trace
    partition: int
    signed: bool
    time: float = dataclasses.field(default_factory=time.time)


def seconds(text: str) -> float:
    return datetime.fromisoformat(text).timestamp()


class History:
    def __init__(self, seed: int, stack: contextlib.ExitStack) -> None:
        print("seed", seed)
        self.random, self.stack = random.Random(seed), stack
        self.c = self.new_cluster()
        self.fields = ["order", "note"]
        self.sent: list[Sent] = []
        self.written: dict[str, float] = {}  # topics that were written once, and when
        self.down: list[int] = []
        made = json.loads(node_command("key", "new", "--kid", "till/k", "--out", f"{self.c.base}/key", "-o", "json"))
        key, self.signer = {"id": "k", "public_key": made["public_key"]}, writ_sign.Signer.from_file(f"{self.c.base}/key")
        apply(self.c, {"kind": "Team", "name": "shop"}, self.contract(),
              {"kind": "Producer", "name": "till", "team": "shop", "topics": [ORDERS], "keys": [key]},
              {"kind": "Producer", "name": "web", "team": "shop", "topics": ["shop.*"], "principals": ["anonymous"]})
        self.whole_since = time.time()  # no answer may plead ignorance of anything later

    def new_cluster(self) -> Any:
        return self.stack.enter_context(EventsCluster("--set", "groups-partitions=1"))

    def contract(self) -> dict[str, Any]:
        schema = {"type": "record", "name": "Order", "fields": [{"name": f, "type": "string", "default": ""} for f in self.fields]}
        return {"kind": "Topic", "name": ORDERS, "team": "shop", "partitions": PARTITIONS, "replicas": 3, "min_insync_replicas": 2,
                "index": ["/order"], "once": {"header": "id"},
                "value": {"format": "avro", "schema": schema, "compatibility": "NONE", "accept": "latest"}}

    def produce(self, topic: str, partition: int, records: list[Any], error: int = 0) -> None:
        builder = DefaultRecordBatchBuilder(2, self.random.randrange(2), False, -1, -1, -1, 1 << 24)
        for i, record in enumerate(records):
            builder.append(i, int(time.time() * 1000), *record)
        request = produce_request(None, topic, partition, bytes(builder.build()))

        def attempt() -> int | None:
            leader = self.c.leaders(topic)[partition]
            if leader in (None, -1):
                return None
            address: Any = SimpleNamespace(kafka=self.c.node(leader)["kafka"])
            with Client(address) as client:
                return int(struct.unpack_from(">h", client.send(PRODUCE, 3, request), -22)[0])
        wait(lambda: attempt() == error, seen=attempt)

    def record(self, fate: str, partition: int, key: bytes = b"") -> Any:
        s = Sent(f"order-{len(self.sent)}", f"request-{len(self.sent)}", fate, partition, self.random.random() < 0.5)
        self.sent.append(s)
        key = key or s.order.encode()
        texts = [(s.order if f == "order" else "decoy").encode() for f in self.fields]
        value = b"\x7f" if fate == "payload.malformed" else b"".join(bytes([2 * len(t)]) + t for t in texts)
        signature = [("x-jws-signature", self.signer.sign(ORDERS, key, value, [("id", key)], ["id"]))] if s.signed else []
        return key, value, [("id", key), ("correlation-id", s.request.encode()), *signature]

    def write(self) -> None:
        """Each node leads a partition, and so gets something that only it knows."""
        time.sleep(0.005)  # the answers have whole milliseconds
        for p in range(PARTITIONS):
            first = self.record("record", p)
            self.produce(ORDERS, p, [first])
            again = [self.record("record.duplicate", p, first[0]), *(self.record("record", p) for _ in range(self.random.randrange(2)))]
            rejected = [self.record("batch.rejected", p), self.record("payload.malformed", p)]
            for batch, error in (again, 0), (rejected, INVALID_RECORD):
                self.random.shuffle(batch)
                self.produce(ORDERS, p, batch, error)
        names = [f"shop.rare-{len(self.sent)}-{i}" for i in range(3)]
        apply(self.c, *({"kind": "Topic", "name": n, "team": "shop", "partitions": 1, "replicas": 3, "value": {"format": "bytes"}}
                        for n in names))
        for name in names:
            self.written[name] = time.time()
            self.produce(name, 0, [(None, b"x", [])])

    # The changes

    def add_field(self) -> None:
        self.fields.insert(self.random.randrange(len(self.fields) + 1), f"field{len(self.fields)}")
        apply(self.c, self.contract())

    def reorder_fields(self) -> None:
        self.fields.append(self.fields.pop(0))
        apply(self.c, self.contract())

    def stop_node(self) -> int:
        number = self.random.randint(1, 3)
        self.c.call("term", number)
        return number

    def replace_node(self) -> None:
        number = self.stop_node()
        self.c.call("wipe", number)
        self.c.call("start", number, "--wait")
        self.whole_since = time.time()

    def delete_files(self) -> None:
        number = self.stop_node()
        for pattern in "ledger.db*", "flows.*":
            for path in Path(self.c.node(number)["data"]).glob(pattern):
                path.unlink()
        self.c.call("start", number, "--wait")
        self.whole_since = time.time()

    def restart_node(self) -> None:
        self.down = [self.stop_node()]
        self.check_traces_and_flows()
        self.c.call("start", self.down.pop(), "--wait")

    def restore(self) -> None:
        backup = f"{self.c.base}/backup"
        writ(self.c, "backup", backup)
        self.produce(ORDERS, 0, [self.record("lost", 0)])
        self.c.call("kill", "all")
        self.c = self.new_cluster()
        writ(self.c, "restore", backup)
        writ(self.c, "restore", "--open")
        self.whole_since = time.time()

    # The property

    def settled_trace(self, wanted: str) -> Any:
        """Waits out the gaps that a busy machine causes, so that they explain nothing."""
        told: list[Any] = []

        def is_settled() -> bool:
            told[:] = [trace(self.c, wanted)]
            passing = {"timeout", "unavailable", "leader-missing"} & {g["reason"] for g in told[0]["not_covered"]}
            return told[0]["missing"] == self.down and not passing
        wait(is_settled, seen=told)
        assert all(seconds(g["until"]) <= self.whole_since for g in told[0]["earlier_gaps"]), told
        assert told[0]["since"] == max((g["until"] for g in told[0]["earlier_gaps"]), default=None), told
        return told[0]

    def is_accounted_for(self, s: Sent, wanted: str) -> bool:
        told = self.settled_trace(wanted)
        found = [(i["rejection"]["code"], i["rejection"]["partition"]) if "rejection" in i else (i["kind"], i["partition"])
                 for i in told["items"] if i["kind"] != "log"]
        assert sum(fate == "record" for fate, _ in found) <= (s.fate == "record"), (s, told)
        gaps = {g["reason"] for g in told["earlier_gaps"] if s.time < seconds(g["until"])}
        if s.fate == "lost":
            return "records-lost" in gaps
        return (s.fate, s.partition) in found or (s.fate != "record" and bool(gaps & LEDGER_GAPS or self.down))

    def flows_are_accounted_for(self) -> bool:
        told = self.c.http("GET", "/v1/flows?limit=1000")[1]
        since = seconds(told["since"])
        unused = {i["topic"] for i in told["items"] if any(d["kind"] == "unused_permission" for d in i["differences"])}
        assert since <= self.whole_since and self.written.keys() <= {i["topic"] for i in told["items"]}, told
        return told["missing"] == self.down and (bool(self.down) or all(self.written.get(name, 0) < since for name in unused))

    def check_traces_and_flows(self) -> None:
        for s in self.sent:
            wanted = s.request if s.fate == "payload.malformed" or self.random.random() < 0.25 else s.order
            wait(lambda s=s, w=wanted: self.is_accounted_for(s, w), seen=lambda s=s, w=wanted: (s, trace(self.c, w)))
        decoys = self.settled_trace("decoy")  # the value of the fields that are not indexed
        assert all(i.get("ambiguous") for i in decoys["items"]), decoys
        wait(self.flows_are_accounted_for, seen=lambda: (self.written, self.c.http("GET", "/v1/flows?limit=1000")[1]))

    def check_proofs(self) -> None:
        """Every stored record was valid. A proof says so and names its signer, or lists what it cannot prove."""
        for s in self.random.sample([s for s in self.sent if s.fate == "record"], 3):
            item = next(i for i in self.settled_trace(s.request)["items"] if i["kind"] == "record")
            told = prove(self.c, ORDERS, item["offset"], s.partition)
            assert told["valid"] and f"Its key is '{s.order}'" in told["proves"], (s, told)
            assert told["signed_by"] == ("till/k" if s.signed else None), (s, told)
            assert ("wrote it" in told["proves"]) == s.signed and (s.signed or "ho wrote" in told["cannot_prove"]), (s, told)
            assert "not valid" not in told["proves"] and "does not match" not in told["cannot_prove"], (s, told)
            assert "value is valid" in told["proves"] or "Which contract applied" in told["cannot_prove"], (s, told)


def play(seed: int, changes: list[Any]) -> None:
    with contextlib.ExitStack() as stack:
        h = History(seed, stack)
        h.random.shuffle(changes)
        h.write()
        for change in changes:
            print(change.__name__)
            change(h)
            h.write()
            h.check_traces_and_flows()
            h.check_proofs()


CHANGES = [History.add_field, History.reorder_fields, History.replace_node, History.restore]


def test_a_fixed_history() -> None:
    play(1, list(CHANGES))


@suite("soak")
def test_random_histories() -> None:
    first = int(os.environ.get("WRIT_TURN") or random.randrange(1 << 30))
    for seed in range(first, first + 3):
        play(seed, [*CHANGES, *CHANGES, History.delete_files, History.restart_node])


if __name__ == "__main__":
    main(sys.modules[__name__])
