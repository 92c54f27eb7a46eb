"""Runs the clients of three libraries, tells them what to send, and records when each record is stored and read.

Each library has a producer and two groups for each topic. The coordinator of one group is the node that will fail. So is
that of a third group with group.protocol=consumer, if the library has that protocol.
"""
import collections
import dataclasses
import itertools
import json
import subprocess
import threading
import time

from nodes import NODES, PARTITIONS, holds_within, wait

BUSY, IDLE = TOPICS = ("test.busy", "test.idle")
SEND_EVERY_S = 0.12
DRAIN_S = 90

Group = collections.namedtuple("Group", "name library topic loses_coordinator protocol")
Result = collections.namedtuple("Result", "library client pause_s failed missing")


@dataclasses.dataclass
class Record:
    library: str
    topic: str
    partition: int
    sent: float
    answered: float | None = None
    error: str | None = None
    read: dict = dataclasses.field(default_factory=dict)  # by the group's name

    @property
    def is_stored(self):
        return self.answered is not None and self.error is None


class Traffic:
    def __init__(self, cluster, host, victim, libraries):
        self.cluster, self.host = cluster, host
        self.records, self.processes, self.topics, self.is_open = [], {}, TOPICS, True
        self.groups = [Group(cluster.group_at({victim} if loses else set(NODES) - {victim}, f"{library}-{topic}-{protocol}"),
                             library, topic, loses, protocol)
                       for library in libraries for topic in TOPICS
                       for loses, protocol in [(False, "classic"), *((True, protocol) for protocol in libraries[library].protocols)]]
        self.libraries = libraries
        self.sender = threading.Thread(target=self.send, daemon=True)

    def start(self, uses_client_config):
        for library, (command, form, _) in self.libraries.items():
            settings = self.cluster.logs / f"{library}.settings"
            settings.write_text(self.settings(form, uses_client_config))
            words = [*command, settings, *(f"{g.topic}:{g.name}:{g.protocol}" for g in self.groups if g.library == library)]
            with (self.cluster.logs / f"{library}.log").open("w") as log:
                self.processes[library] = self.host.start(words, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=log, text=True, bufsize=1)
            threading.Thread(target=self.listen, args=[self.processes[library].stdout], daemon=True).start()
        self.sender.start()
        wait("all consumers receive records", lambda: len({name for record in self.records for name in list(record.read)}) == len(self.groups))
        since = time.monotonic()
        wait("all clients have caught up", lambda: self.is_delivered(before=since))

    def settings(self, form, uses_client_config):
        if uses_client_config:
            return self.cluster.writ("client-config", form)
        servers = self.cluster.servers
        return json.dumps({"bootstrap_servers": servers.split(",")}) if form == "json" else f"bootstrap.servers={servers}\n"

    def close(self):
        self.is_open = False
        if self.sender.is_alive():
            self.sender.join()
        for process in self.processes.values():
            process.kill()
            process.wait()

    def send(self):
        for turn in itertools.takewhile(lambda _: self.is_open, itertools.count()):
            for topic, (library, process) in itertools.product(self.topics, self.processes.items()):
                if process.poll() is None:
                    self.records.append(Record(library, topic, turn % PARTITIONS, time.monotonic()))
                    process.stdin.write(f"{topic} {turn % PARTITIONS} {len(self.records) - 1}\n")
            time.sleep(SEND_EVERY_S)

    def listen(self, lines):
        for what, number, *rest in map(str.split, lines):
            record = self.records[int(number)]
            if what == "read":
                record.read.setdefault(rest[0], time.monotonic())
            else:
                record.error, record.answered = rest[0] if rest else None, time.monotonic()

    def rest(self):
        """The idle topic's producers stop sending, and keep their connections."""
        self.topics = (BUSY,)
        time.sleep(2)

    def resume(self):
        self.topics = TOPICS

    def is_delivered(self, before):
        readers = collections.Counter(group.topic for group in self.groups)
        return all(record.error or (record.is_stored and len(record.read) == readers[record.topic]) for record in self.records if record.sent < before)

    def finish(self, since):
        """Stops sending, waits for what is outstanding, and returns a result for each client."""
        self.topics = ()
        holds_within(DRAIN_S, lambda: self.is_delivered(before=float("inf")))
        ended = [library for library, process in self.processes.items() if process.poll() is not None]
        assert not ended, f"the clients of {ended} have exited"
        results = []
        for library, topic in itertools.product(self.libraries, TOPICS):
            records = [record for record in self.records if record.topic == topic]
            results.append(producer_result(library, topic, [record for record in records if record.library == library], since))
            results += [consumer_result(group, records, since) for group in self.groups if (group.library, group.topic) == (library, topic)]
        return results


def producer_result(library, topic, records, since):
    """Its pause is the longest time from a send to the response."""
    now = time.monotonic()
    pause_s = max((record.answered or now) - record.sent for record in records if record.sent >= since)
    failed = collections.Counter(record.error or "no response" for record in records if not record.is_stored)
    return Result(library, f"{topic.removeprefix('test.')} producer", pause_s, failed, 0)


def consumer_result(group, records, since):
    """Its pause is the longest time from a send until it receives that record or a later one of the partition.

    All libraries write to the topic, so the pause includes that of the quickest producer, but not those of the others.
    """
    pause_s, next_read = 0.0, dict.fromkeys(range(PARTITIONS), time.monotonic())
    for record in reversed(records):
        next_read[record.partition] = min(next_read[record.partition], record.read.get(group.name, float("inf")))
        if record.sent >= since and not record.error:
            pause_s = max(pause_s, next_read[record.partition] - record.sent)
    missing = sum(record.is_stored and group.name not in record.read for record in records)
    name = f"{group.topic.removeprefix('test.')} consumer" + (" of that coordinator" if group.loses_coordinator else "")
    name += ", KIP-848" if group.protocol == "consumer" else ""
    return Result(group.library, name, pause_s, collections.Counter(), missing)
