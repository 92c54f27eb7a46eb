"""Reading with confluent-kafka: the consumers that run all week, and the passes over a whole cluster."""
import contextlib
import re
import time

from application import PATIENCE_S, Application, client_config
from books import seen_by_kafka
from catalogue import ACCOUNTANT, ANALYST
from confluent_kafka import (
    Consumer,
    KafkaError,
    TopicPartition,
)

ENDS = KafkaError._PARTITION_EOF, KafkaError.TOPIC_AUTHORIZATION_FAILED  # the quarantine of a masked topic needs clearance
READING = {"auto.offset.reset": "earliest", "isolation.level": "read_committed", "check.crcs": True, "fetch.queue.backoff.ms": 20}


class Subscriber(Application):
    """A group's consumer, without clearance, that subscribes by a pattern."""
    period_s = 0.2

    def __init__(self, traffic, name, pattern, protocol):
        super().__init__(traffic, name)
        self.names, self.seen = {name for name in self.catalogue.topics if re.fullmatch(pattern, name)}, []
        self.unmasked = {name for name in self.names if not self.catalogue.topics[name].is_masked}
        self.consumer = Consumer({**client_config(self.company, ANALYST, name), **READING, "group.id": name, "group.protocol": protocol,
                                  "fetch.min.bytes": 100000})
        self.consumer.subscribe([pattern])

    def step(self):
        for message in self.consumer.consume(10000, 0):
            if error := message.error():
                assert not error.fatal(), error
            else:
                self.seen.append(seen_by_kafka(message, message.topic() not in self.unmasked))

    def finish(self):
        self.consumer.close()


def read_logs(site, starts, user=ACCOUNTANT, patience_s=PATIENCE_S / 2):
    """Reads each partition from its offset in `starts`. Returns the records, and the partitions whose end was not reached."""
    seen, unfinished, progress_at = [], set(starts), time.monotonic()
    settings = {**client_config(site, user, "accounting"), **READING, "group.id": "accounting", "enable.auto.commit": False,
                "enable.partition.eof": True, "fetch.wait.max.ms": 100}
    with contextlib.closing(Consumer(settings)) as consumer:
        consumer.assign([TopicPartition(*place, offset) for place, offset in starts.items()])
        while unfinished and time.monotonic() < progress_at + patience_s:
            for message in consumer.consume(1000, 0.05):
                place, error = (message.topic(), message.partition()), message.error()
                if place in unfinished and (not error or error.code() in ENDS):
                    progress_at = time.monotonic()
                    if error:
                        unfinished.remove(place)
                    else:
                        seen.append(seen_by_kafka(message, user != ACCOUNTANT))
    return seen, unfinished
