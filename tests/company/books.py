"""What the applications have sent, and what the cluster has told them."""
import collections
import itertools
import time
import zlib

import payloads
from accounting import NEVER, Accounts, Seen, Sent


def checksum(key, value, timestamp_ms, record_id):
    return zlib.crc32(value or b"", zlib.crc32(repr((key, timestamp_ms, record_id)).encode()))


def seen_by_kafka(message, is_masked):
    key, value, headers = message.key(), message.value(), dict(message.headers() or ())
    return Seen(payloads.number_of(value), message.topic(), message.partition(), message.offset(),
                None if is_masked else checksum(key, value, message.timestamp()[1], headers.get("id")),
                any(payloads.SECRET in part for part in (value, key, *headers.values()) if part))


def seen_by_http(item):
    return Seen(payloads.number_of(repr(item.get("value")).encode()), item["topic"], item["partition"], item["offset"],
                has_secret=payloads.SECRET.decode() in repr(item))


class Books:
    """Threads share it without a lock: they only add entries, and a reader takes a copy."""

    def __init__(self, catalogue):
        self.topics, self.numbers = catalogue.topics, itertools.count(1)
        self.sent, self.errors, self.erasures, self.ends, self.attachments = [], [], {}, {}, {}
        self.commits = collections.defaultdict(list)

    def new(self, topic, partition, padding_bytes=100, age_s=0, **fields):
        """Enters a record that is about to be sent with its number as the header `id`. Returns it and its value."""
        n = next(self.numbers)
        record = Sent(n, topic, partition, sent_at=time.monotonic(), timestamp_ms=int(1000 * (time.time() - age_s)),
                      **{"customer": f"buyer-{n % 1000}", "key": b"k%d" % (n % 7), **fields})
        value = payloads.encode(self.topics[topic].format, n, record.customer, padding_bytes)
        if not record.is_valid:
            value = value.replace(b'"n":', b'"n":-') if "rules" in self.topics[topic].fields else value[:-1]
        record.checksum = checksum(record.key, value, record.timestamp_ms, b"%d" % n)
        self.sent.append(record)
        return record, value

    def acknowledge(self, record, offset):
        """librdkafka reports no offset if only the success of a later batch has shown that the record is stored."""
        record.offset = offset
        if record.transaction is None:
            record.acknowledged_at = time.monotonic()
        if record.is_valid and offset is not None:
            self.ends[record.topic, record.partition] = offset + 1

    def accounts(self, before=NEVER):
        return Accounts(self.topics, self.sent.copy(), self.erasures.copy(), 1000 * time.time(), before)
