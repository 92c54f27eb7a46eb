"""The applications that write with confluent-kafka."""
import itertools
import re
import time

from accounting import NEVER
from application import PATIENCE_S, Application, client_config
from catalogue import CREDITS, DEBITS, ORDERS, PRICES, REVIEWS, WRITER
from confluent_kafka import KafkaError, KafkaException, Producer

RECORDS_PER_S, MIN_RECORDS_PER_S, HOT_SHARE, SERVICES = 60, 20, 0.8, 4
BULK_RECORD_BYTES, BULK_PENDING_RECORDS = 16000, 250


class Writer(Application):
    """An idempotent producer that never gives a record up."""

    def __init__(self, traffic, name=None, settings=None):
        super().__init__(traffic, name)
        self.producer = Producer({**client_config(self.company, WRITER, self.name),
                                  "partitioner": "murmur2_random", "enable.idempotence": True, "acks": "all",
                                  "linger.ms": 0, "message.timeout.ms": 0, **(settings or {})})

    def send(self, topic, partition, **fields):
        record, value = self.books.new(topic, partition, producer=self.name, **fields)
        self.producer.produce(topic, value, record.key, partition, timestamp=record.timestamp_ms, headers={"id": str(record.n)},
                              on_delivery=lambda error, message: self._report(record, error, message))
        return record

    def _report(self, record, error, message):
        if not error:
            self.books.acknowledge(record, message.offset())
        elif record.transaction is None and (record.is_valid or error.code() != KafkaError.INVALID_RECORD):
            self.books.errors.append(f"{self.name} could not write to {record.topic}/{record.partition}: {error}")

    def poll_until(self, end):
        while (left := end - time.monotonic()) > 0:
            self.producer.poll(left + 0.001)

    def finish(self):
        left = self.producer.flush(PATIENCE_S)
        assert not left, f"{left} records were not acknowledged in {PATIENCE_S} s"


class Service(Writer):
    """The part of the skewed everyday load that goes to some topics. It does not slow down when the cluster does, so its waits
    show every pause.

    An idempotent librdkafka producer has at most five requests in flight to a node, each for one partition. A single one would
    fall behind at round trips of half a second, and its waits would then measure its own queue.
    """
    period_s = 0.1

    def __init__(self, traffic, number):
        super().__init__(traffic, f"service-{number}")
        self.hot = [topic.name for topic in self.catalogue.topics.values() if topic.is_hot]
        self.traffic, self.all = traffic, list(self.catalogue.topics)
        self.own = set(sorted(self.all, key=self.hot.__contains__)[number::SERVICES])

    def fill(self):
        """Gives each partition its first record, dated yesterday."""
        for topic, partition in self.catalogue.partitions:
            if topic in self.own:
                self.send(topic, partition, age_s=86400)

    def step(self):
        mean = self.period_s * max(MIN_RECORDS_PER_S, RECORDS_PER_S * self.company.scale) * self.traffic.everyday_factor
        count = round((self.steps + 1) * mean) - round(self.steps * mean)
        topics = [self.choice.choice(self.hot if self.choice.random() < HOT_SHARE else self.all) for _ in range(count)]
        if self.steps % 5 == 0:
            topics.append(PRICES)
        for topic in topics:
            if topic in self.own:
                self.send(*self.any_partition(topic))
        self.poll_until(time.monotonic() + self.period_s)


class Loader(Writer):
    """One producer of the bulk load. It writes to its partitions in turn, and at the full rate to each at least once.

    librdkafka sends a request for each partition. With a backlog, it passes over some partitions for seconds while the cluster
    responds promptly to the others, so the cluster is judged by the round trips of the requests.
    """
    period_s = 0.05

    def __init__(self, traffic, name, partitions, bytes_per_s):
        self.round_trips_s = []
        super().__init__(traffic, name, {"statistics.interval.ms": 2000, "stats_cb": self._note_round_trips})
        self.places, self.partition_count = itertools.cycle(self.choice.sample(partitions, len(partitions))), 0 if traffic.bulk_factor else len(partitions)
        self.records_per_s, self.records, self.began = bytes_per_s / BULK_RECORD_BYTES, [], time.monotonic()

    def step(self):
        due = int((time.monotonic() - self.began) * self.records_per_s) - len(self.records)
        self.producer.poll(0)
        self._load(min(due, BULK_PENDING_RECORDS - len(self.producer)))

    def _note_round_trips(self, statistics):
        """The longest one to each node. The document has megabytes, so it is not parsed."""
        self.round_trips_s += [int(us) / 1e6 for us in re.findall(r'"rtt": \{ "min":\d+, "max":(\d+)', statistics)]

    def _load(self, count):
        self.records += [self.send(*next(self.places), padding_bytes=BULK_RECORD_BYTES) for _ in range(count)]

    def finish(self):
        self._load(self.partition_count - len(self.records))
        super().finish()


class Careless(Writer):
    """Sends invalid records: two that are quarantined, and one that is rejected."""
    period_s = 2

    def __init__(self, traffic):
        super().__init__(traffic, settings={"enable.idempotence": False})
        self.targets = itertools.cycle({t.format: t.name for t in self.catalogue.topics.values() if t.format != "bytes"}.values())

    def step(self):
        for topic in ORDERS, REVIEWS, next(self.targets):
            self.send(*self.any_partition(topic), is_valid=False)
        self.finish()


class Cashier(Writer):
    """Writes a debit and a credit in each transaction, and aborts every fourth after its records are stored."""

    def __init__(self, traffic):
        super().__init__(traffic, settings={"transactional.id": "shop-cashier", "transaction.timeout.ms": 2000 * PATIENCE_S})

    def step(self):
        if not self.steps:
            self.producer.init_transactions(PATIENCE_S)
        self.producer.begin_transaction()
        records = [self.send(*self.any_partition(topic), transaction=self.steps) for topic in (DEBITS, CREDITS)]
        self.finish()
        if self.steps % 4 != 1 and self._commit():
            for record in records:
                record.acknowledged_at = time.monotonic()
        else:
            self.producer.abort_transaction(PATIENCE_S)
            for record in records:
                record.is_aborted = True

    def _commit(self):
        try:
            self.producer.commit_transaction(PATIENCE_S)
        except KafkaException as error:
            if not error.args[0].txn_requires_abort():
                raise
            return False
        return True


class Eraser(Writer):
    """Writes a customer's records in one step, and requests their erasure in the next. A fault may make the request fail."""
    period_s = 45

    def step(self):
        if not self.steps:
            self._write("leaving-0")
        self._write(f"leaving-{self.steps + 1}")
        customer = f"leaving-{self.steps}"
        self.books.erasures[customer] = NEVER
        if not self.company.writ("erase", "--subject", customer, "--reference", f"request-{self.steps}", "--accept", "loses-records",
                                 "--no-wait", check=not self.steps, timeout=30 if self.steps else PATIENCE_S).returncode:
            self.books.erasures[customer] = time.monotonic()

    def _write(self, customer):
        for topic in [t.name for t in self.catalogue.topics.values() if t.is_masked][:6]:
            self.send(*self.any_partition(topic), customer=customer)
        self.finish()
