"""The platform team's own topics, by which the week observes the cluster."""
import collections
import itertools
import logging
import threading
import time

from confluent_kafka import OFFSET_BEGINNING, Consumer, Producer, TopicPartition
from sites import PATIENCE_S

PULSE, QUIET, ARCHIVE = "platform.pulse", "platform.quiet", "platform.archive"
PARTITIONS = {PULSE: 12, QUIET: 12, ARCHIVE: 1}
PULSE_INTERVAL_S = 0.25
SILENT = logging.getLogger("probes")
SILENT.disabled = True


def contract(topic, **more):
    return {"kind": "Topic", "name": topic, "team": "platform", "partitions": PARTITIONS[topic], "replicas": 3,
            "min_insync_replicas": 2, "value": {"format": "bytes"}, **more}


def read(site, topic, wanted, patience_s=PATIENCE_S):
    """Returns those of the `wanted` (partition, value) that a consumer does not receive."""
    consumer = Consumer({**site.client_config(), "group.id": "platform", "enable.auto.commit": False, "logger": SILENT})
    consumer.assign([TopicPartition(topic, p, OFFSET_BEGINNING) for p in {record[0] for record in wanted}])
    missing, end = set(wanted), time.monotonic() + patience_s
    while missing and time.monotonic() < end:
        missing -= {(m.partition(), m.value()) for m in consumer.consume(5000, 0.1) if not m.error()}
    consumer.close()
    return missing


class Probes:
    """Writes steadily to each partition of PULSE, so that every disk has work, and to the other topics on request."""

    def __init__(self, company):
        company.apply([{"kind": "Team", "name": "platform"},
                       {"kind": "Producer", "name": "probes", "team": "platform", "topics": ["platform.*"], "principals": ["operator"]},
                       contract(PULSE), contract(QUIET), contract(ARCHIVE, retention={"time": "7y", "local": "1s"})])
        self.producer = Producer({**company.client_config(), "enable.idempotence": True, "message.timeout.ms": 0,
                                  "reconnect.backoff.max.ms": 1000, "logger": SILENT})
        self.numbers, self.pending, self.times, self.errors = itertools.count(), {}, [], []
        self.acknowledged, self.ended = collections.defaultdict(set), threading.Event()
        self.company, self.archived_at = company, None
        self.thread = threading.Thread(target=self._pulse, daemon=True)
        self.thread.start()

    def stop(self):
        self.ended.set()
        self.thread.join()
        self.producer.flush(PATIENCE_S)

    def send(self, topic, times=1):
        """Sends to every partition. Returns a function that says whether all these records have been acknowledged."""
        values = [b"%d" % next(self.numbers) for _ in range(times * PARTITIONS[topic])]
        for index, value in enumerate(values):
            self.pending[value] = time.monotonic()
            self.producer.produce(topic, value, partition=index % PARTITIONS[topic], on_delivery=self._delivered)
        return lambda: not any(value in self.pending for value in values)

    def archive(self):
        """Returns the offsets of ARCHIVE, and notes when its records were first found to be only in the store."""
        offsets = self.company.get(f"/v1/topics/{ARCHIVE}/offsets")["items"][0]
        if not self.archived_at and offsets["tier"]["local_start"] == offsets["end"]:
            self.archived_at = time.monotonic()
        return offsets

    def spans(self, since, until):
        spans = self.times + [(sent, time.monotonic()) for sent in list(self.pending.values())]
        return [(sent, end) for sent, end in spans if since <= sent <= until]

    def waits(self, since, until):
        return [end - sent for sent, end in self.spans(since, until)]

    def _delivered(self, error, message):
        if error:
            self.errors.append(error)
        else:
            self.acknowledged[message.topic()].add((message.partition(), message.value()))
        self.times.append((self.pending.pop(message.value()), time.monotonic()))

    def _pulse(self):
        while not self.ended.is_set():
            self.send(PULSE)
            due = time.monotonic() + PULSE_INTERVAL_S
            while (left := due - time.monotonic()) > 0:
                self.producer.poll(left)
