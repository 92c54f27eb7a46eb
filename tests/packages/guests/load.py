"""Clients that write down what was acknowledged, and the checks of that against what the cluster has.

usage: load.py CONFIGURATION KIND FIRST    runs one client until it is killed, and prints each event as a line of JSON

Each operation has a number, beginning with FIRST, which is part of all that it writes."""
import collections
import itertools
import json
import pathlib
import signal
import subprocess
import sys
import threading
import time
from collections.abc import Callable
from typing import Any, Self

from confluent_kafka import (
    Consumer,
    KafkaError,
    KafkaException,
    Producer,
    TopicPartition,
)

DOCUMENTS = """
{kind: Team, name: shop, members: [shop]}
---
{kind: Topic, name: shop.transfers, team: shop, partitions: 3, value: {format: json, schema: {type: object, required: [n]}}}
---
{kind: Topic, name: shop.visits, team: shop, partitions: 1, value: {format: json, schema: {type: object, required: [n]}}}
---
kind: Topic
name: shop.stock
team: shop
partitions: 1
retention: {cleanup: compact}
compaction: {max_lag: 5s}
value: {format: json, schema: {type: object, required: [n]}}
"""
TOPICS = {"transactions": "shop.transfers", "commits": "shop.visits", "compaction": "shop.stock"}
PARTITIONS = {"transactions": 3, "commits": 1, "compaction": 1}
ABORT_EVERY, KEYS, KEYS_AT_ONCE, DELETE_EVERY = 4, 500, 50, 7
CALL_S, READ_S, PAUSE_S, LONGEST_PAUSE_S = 120, 900, 0.2, 5
Record = tuple[str | None, str | None]  # key and value
Log = dict[tuple[int, int], Record]  # by partition and offset


def settings(configuration: pathlib.Path) -> dict[str, Any]:
    """Those that writ client-config has written for kcat."""
    lines = [line.split("=", 1) for line in configuration.read_text().splitlines() if "=" in line and not line.startswith("#")]
    return {**dict(lines), "log_level": 0}


def record(kind: str, n: int, i: int = 0) -> Record:
    if kind != "compaction":
        return None, json.dumps({"n": n})
    serial = n * KEYS_AT_ONCE + i
    return f"key-{serial % KEYS}", None if serial % DELETE_EVERY == 0 else json.dumps({"n": n, "text": f"{serial:9}" * 100})


# ---- The clients ----

class Client:
    def __init__(self, configuration: pathlib.Path, kind: str) -> None:
        self.kind, self.topic = kind, TOPICS[kind]
        own = {"transactional.id": "shop-transactions", "transaction.timeout.ms": 300_000} if kind == "transactions" else {}
        self.producer = Producer({**settings(configuration), "enable.idempotence": True, "acks": "all", **own})
        self.consumer = Consumer({**settings(configuration), "group.id": f"shop-{kind}", "enable.auto.commit": False})
        if own:
            self.producer.init_transactions(CALL_S)

    def report(self, event: str, n: int, **details: object) -> None:
        print(json.dumps({"event": event, "n": n, **details}), flush=True)

    def write(self, n: int, records: list[tuple[int, Record]]) -> None:
        def delivered(error: KafkaError | None, message: Any, sent: Record) -> None:
            if not error and message.offset() is not None:  # the response to a repeated batch may lack it
                self.report("stored", n, partition=message.partition(), offset=message.offset(), record=sent)
        for partition, (key, value) in records:
            self.producer.produce(self.topic, value, key, partition, on_delivery=lambda e, m, sent=(key, value): delivered(e, m, sent))
        self.producer.flush()

    def transactions(self, n: int) -> None:
        self.producer.begin_transaction()
        self.write(n, [(partition, record(self.kind, n)) for partition in range(PARTITIONS[self.kind])])
        self.producer.send_offsets_to_transaction([TopicPartition(self.topic, 0, n)], self.consumer.consumer_group_metadata(), CALL_S)
        if n % ABORT_EVERY == 0:
            self.producer.abort_transaction(CALL_S)
            return
        self.report("committing", n)
        self.producer.commit_transaction(CALL_S)
        self.report("committed", n)

    def commits(self, n: int) -> None:
        self.write(n, [(0, record(self.kind, n))])
        self.report("committing", n)
        (result,) = self.consumer.commit(offsets=[TopicPartition(self.topic, 0, n)], asynchronous=False)
        if not result.error:
            self.report("committed", n)

    def compaction(self, n: int) -> None:
        self.write(n, [(0, record(self.kind, n, i)) for i in range(KEYS_AT_ONCE)])
        time.sleep(4 * PAUSE_S)


def run_client(configuration: pathlib.Path, kind: str, first: int) -> None:
    client = None
    for n in itertools.count(first):
        print(json.dumps({"event": "begun", "n": n}), flush=True)
        signal.alarm(CALL_S + 2 * LONGEST_PAUSE_S)  # send_offsets_to_transaction can hang for ten minutes after a cut
        began = time.monotonic()
        try:
            client = client or Client(configuration, kind)
            getattr(client, kind)(n)
        except KafkaException as e:
            print(f"{kind} {n}: {e}", file=sys.stderr)
            client = None
        time.sleep(min(PAUSE_S + time.monotonic() - began, LONGEST_PAUSE_S))  # slow machines get less load


# ---- Their history ----

class History:
    """The events of one kind of client, in a file. `with history:` runs the client."""

    def __init__(self, directory: pathlib.Path, kind: str) -> None:
        self.kind, self.configuration, self.path = kind, directory / "shop.conf", directory / f"{kind}.events"
        self.path.touch()
        self.events = [json.loads(line) for line in self.path.read_text().splitlines()]
        self.on_event: Callable[[dict[str, Any]], None] = lambda event: None

    def __enter__(self) -> Self:
        self.lock, self.is_wanted = threading.Lock(), True
        self.start()
        self.listener = threading.Thread(target=self.listen)
        self.listener.start()
        return self

    def __exit__(self, *_: object) -> None:
        with self.lock:
            self.is_wanted = False
            self.process.kill()
        self.listener.join()

    def start(self) -> None:
        first = max(self.numbers("begun"), default=0) + 1
        self.process = subprocess.Popen([sys.executable, "-B", __file__, self.configuration, self.kind, str(first)],
                                        cwd=self.path.parent, stdout=subprocess.PIPE, text=True)

    def listen(self) -> None:
        while True:
            assert self.process.stdout
            with self.path.open("a", buffering=1) as saved:
                for line in self.process.stdout:
                    saved.write(line)
                    self.events.append(json.loads(line))
                    self.on_event(self.events[-1])
            status = self.process.wait()
            with self.lock:
                if not self.is_wanted or status != -signal.SIGALRM:
                    return
                print(f"the client of {self.kind} hung, and is started again", flush=True)
                self.start()

    def numbers(self, event: str) -> set[int]:
        return {e["n"] for e in list(self.events) if e["event"] == event}

    def progress(self) -> int:
        return len(self.numbers("stored" if self.kind == "compaction" else "committed"))

    def read(self) -> tuple[Log, int]:
        """Returns the committed records and the group's offset."""
        if self.kind == "transactions":  # ends a transaction that is still open
            Producer({**settings(self.configuration), "transactional.id": "shop-transactions"}).init_transactions(READ_S)
        consumer = Consumer({**settings(self.configuration), "group.id": f"shop-{self.kind}", "enable.auto.commit": False,
                             "isolation.level": "read_committed", "enable.partition.eof": True, "check.crcs": True})
        places = [TopicPartition(TOPICS[self.kind], partition, -2) for partition in range(PARTITIONS[self.kind])]
        consumer.assign(places)
        log: Log = {}
        ended: set[int] = set()
        deadline = time.monotonic() + READ_S
        while len(ended) < len(places):
            assert time.monotonic() < deadline, f"{self.kind}: only the partitions {ended} could be read"
            if (message := consumer.poll(1)) is None:
                continue
            if not message.error():
                log[message.partition(), message.offset()] = (message.key() and message.key().decode(), message.value() and message.value().decode())
            elif message.error().code() == KafkaError._PARTITION_EOF:
                ended.add(message.partition())
        (committed,) = consumer.committed(places[:1], READ_S)
        consumer.close()
        assert not committed.error, committed
        return log, committed.offset

    def check(self) -> str:
        """While the client is not running. Returns a summary."""
        log, offset = self.read()
        stored = {(e["partition"], e["offset"]): (e["n"], tuple(e["record"])) for e in self.events if e["event"] == "stored"}
        assert len(stored) == sum(e["event"] == "stored" for e in self.events), "an offset was acknowledged twice"
        if self.kind == "compaction":
            return check_compacted(log, stored, self.numbers("begun"))
        committed, attempted = self.numbers("committed"), self.numbers("committing")
        found = collections.defaultdict(list)
        for (partition, _), (_, value) in sorted(log.items()):
            found[partition].append(json.loads(value or "")["n"])
        assert found[0] == sorted(set(found[0])), f"records are repeated or out of order: {found[0]}"
        assert offset in attempted, f"the group's offset {offset} was never committed"
        assert offset >= max(committed), f"the group's offset is {offset}, but {max(committed)} was acknowledged"
        if self.kind == "transactions":
            assert found[0] == found[1] == found[2], f"a transaction is not atomic: {dict(found)}"
            assert not committed - set(found[0]), f"committed transactions are lost: {committed - set(found[0])}"
            assert not set(found[0]) - attempted, f"aborted transactions are visible: {set(found[0]) - attempted}"
            assert offset == found[0][-1], f"the group's offset {offset} is not that of the last transaction, {found[0][-1]}"
            stored = {place: entry for place, entry in stored.items() if entry[0] in found[0]}
        lost = [place for place, (_, sent) in stored.items() if log.get(place) != sent]
        assert not lost, f"{self.kind}: acknowledged records are lost or changed: {lost}"
        return f"{len(committed)} {self.kind} with {len(stored)} records"


def check_compacted(log: Log, stored: dict[tuple[int, int], tuple[int, Any]], begun: set[int]) -> str:
    """An acknowledged record may be absent only if a later one has its key. Tombstones stay for a day."""
    sent = {record("compaction", n, i) for n in begun for i in range(KEYS_AT_ONCE)}
    assert set(log.values()) <= sent, "the log has records that nobody sent"
    newest = {key: place for place, (key, _) in sorted(log.items())}
    for place, (_, (key, value)) in stored.items():
        is_kept = log[place] == (key, value) if place in log else newest.get(key, place) > place
        assert is_kept, f"the acknowledged record of {key} at {place} is lost or changed"
    return f"{len(stored)} keyed records, compacted to {len(log)}"


if __name__ == "__main__":
    run_client(pathlib.Path(sys.argv[1]), sys.argv[2], int(sys.argv[3]))
