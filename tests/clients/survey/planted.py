"""The topics. Those named `bad.*` have faults, `noted.*` deserve a note, and all others are clean."""
import base64
import decimal
import gzip
import json
import math
import random
import struct
import uuid

from apache_kafka import PATIENCE_S
from confluent_kafka import Consumer, ConsumerGroupTopicPartitions, TopicPartition
from confluent_kafka.schema_registry import header_schema_id_serializer
from serializers import MARKER, NUMBER, order
from source import Record, now_ms, results, send

import node

COUNT = 300
HOSTILE_NAME = '<img src=x onerror="alert(1)">'
READABLE = ("bad.", "noted.", "clean.", "wordcount-", "connect-", "_schemas", "2027", "null")
UNKNOWN_ID = struct.pack(">bi", 0, 987_654)


def text(value):
    return json.dumps(value, separators=(",", ":"), ensure_ascii=False).encode()


def keyed(values, first=0):
    return [Record(value, f"{MARKER}-key-{i}".encode()) for i, value in enumerate(values, first)]


def orders(write, count=COUNT, first=0, **more):
    return keyed((write(order(i, **more)) for i in range(first, first + count)), first)


def plant(records, finding, changes):
    """Replaces the values at the positions that `changes` has."""
    for position, value in changes.items():
        records[position].value, records[position].finding = value, finding
    return records


def event(i):
    """JSON with optional and null fields, whole and fractional numbers, an enumeration, and maps with few and many keys."""
    value = {"id": f"{MARKER}-{i}", "amount": NUMBER + i % 100 + (0.5 if i % 97 == 0 else 0), "state": f"{MARKER.upper()}_{'ABC'[i % 3]}",
             "parent": None if i % 101 == 0 else f"{MARKER}-{i // 2}", "tags": [f"{MARKER}é"] * (i % 3),
             "visits": {f"{MARKER}{(i * 7 + n) % 30}": n for n in range(i % 4)},
             "sessions": {f"{MARKER}-{uuid.UUID(int=i * 3**70)}": {"seconds": i}}}
    return value | ({"coupon": MARKER} if i % 2 else {}) | ({"gift": True} if i % 149 == 0 else {})


def registered_faults(source, serializers):
    for name in "avro", "protobuf", "json":
        topic = f"bad.{name}"
        write = getattr(serializers, name)(topic)
        records, good = orders(write), write(order(1))
        plant(records, "record.unknown-schema", {position: UNKNOWN_ID + good[5:] for position in (20, 21)})
        plant(records, "record.undecodable", {40: good[:-3], 41: good[:12], 299: good[:-1]})
        plant(records, "record.undecodable", {60: text(order(60))})
        if name == "protobuf":
            plant(records, "record.invalid", {100: good + b"\x78\x01"})  # field 15
        if name == "json":
            wrong = [order(0, id=NUMBER), order(0, total={"cents": -NUMBER, "unit": "EUR"}), order(0, total={"cents": 1, "unit": MARKER}),
                     order(0, stock={MARKER: MARKER}), order(0, **{MARKER: 1}), {"id": MARKER}]
            plant(records, "record.invalid", {100 + i: write(value) for i, value in enumerate(wrong)})
        source.add(topic, name, records)
        good = getattr(serializers, name)(f"{topic}-all")(order(1))
        source.add(f"{topic}-all", name, [Record(good[:12], finding="record.undecodable") for _ in range(10)])
    write = serializers.of_avro("bad.uuid", {"type": "record", "name": "Click", "fields": [{"name": "id", "type": {"type": "string", "logicalType": "uuid"}}]})
    records = keyed(write({"id": uuid.UUID(int=i)}) for i in range(COUNT))
    source.add("bad.uuid", "avro", plant(records, "record.invalid", {3: records[3].value[:-len(MARKER)] + MARKER.encode()}))
    write, write_key = serializers.avro("bad.keys"), serializers.avro_key("bad.keys")
    records = [Record(write(order(i)), write_key(f"{MARKER}-{i}")) for i in range(COUNT)]
    records[7].key, records[7].finding = UNKNOWN_ID + records[7].key[5:], "record.invalid-key"
    source.add("bad.keys", "avro", records)
    # A small sample has only the newest.
    write = serializers.json("bad.long")
    records = orders(write, 1000)
    for i, record in enumerate(records):
        record.partition = i % 4
    source.add("bad.long", "json", plant(records, "record.invalid", {i: write({}) for i in (5, 991, 999)}), partitions=4)


def other_faults(source):
    records = keyed(text(event(i) | {HOSTILE_NAME: i}) for i in range(COUNT))
    plant(records, "unusual.type", {i: text(event(i) | {"amount": str(NUMBER), HOSTILE_NAME: i}) for i in (10, 11, 250)})
    source.add("bad.types", "json", plant(records, "unusual.type", {30: text(event(30) | {HOSTILE_NAME: MARKER})}))
    records = plant(orders(text), "record.undecodable", {5: text(order(5))[:-9]})
    source.add("bad.syntax", "json", plant(records, "unusual.format", {6: f"error: {MARKER}".encode()}))
    for name, timestamp in ("seconds", now_ms() // 1000), ("future", now_ms() + 400 * 86_400_000):
        records = orders(text)
        for record in records[50:54]:
            record.timestamp, record.finding = timestamp, f"timestamp.{name}"
        source.add(f"bad.{name}", "json", records)
    source.add("bad.one-replica", "json", orders(text), ("setting.one-replica",), replicas=1, min_insync_replicas=1)
    source.add("bad.one-in-sync", "json", orders(text), ("setting.min-insync",), min_insync_replicas=1)
    source.add("bad.unclean", "json", orders(text), ("setting.unclean-election",), unclean_leader_election_enable="true")


def notes(source, serializers):
    source.add("noted.avro-types", "avro", orders(serializers.avro_by_record_name("noted.avro-types", "Placed")) +
               orders(serializers.avro_by_record_name("noted.avro-types", "Paid", ["card"]), 5, COUNT, card=MARKER), ("note.message-types",))
    refund = serializers.protobuf("noted.protobuf-types", name="Refund")
    source.add("noted.protobuf-types", "protobuf", orders(serializers.protobuf("noted.protobuf-types")) +
               keyed([refund({"id": MARKER})] * 5, COUNT), ("note.message-types",))
    address = f"{MARKER}@example.com"
    source.add("noted.json-emails", "json", keyed(text(order(i, contact_email=f"{i}{address}", seen={f"{i}{address}": 1})) for i in range(COUNT)), ("note.email",))
    for name in "avro", "protobuf":
        topic = f"noted.{name}-emails"
        source.add(topic, name, orders(getattr(serializers, name)(topic, ["contact_email"]), contact_email=address), ("note.email",))
    source.add("noted.added-partitions", "json", orders(text), ("note.split-keys",), partitions=2)
    source.add_partitions("noted.added-partitions", 5)
    source.append("noted.added-partitions", orders(text))


def clean_formats(source, serializers):
    for name in "avro", "protobuf", "json":
        topic, serializer = f"clean.{name}-versions", getattr(serializers, name)
        source.add(topic, name, orders(serializer(topic), 3) + orders(serializer(topic, ["note"]), COUNT, 3, note=MARKER) +
                   orders(serializer(topic, ["note", "shop"]), 2, 3 + COUNT, shop=MARKER))
    rng = random.Random(1)
    lines = [f"2026-01-01 INFO {MARKER} took {i} ms" for i in range(COUNT)] + ["42", "true", f'"{MARKER}"', "[main] started", "{", "", "größer"]
    source.add("clean.text", "text", [Record(line.encode()) for line in lines])
    source.add("clean.json", "json", keyed(text(event(i)) for i in range(COUNT)))
    source.add("clean.json-map", "json", keyed(text({f"{MARKER}{i}": i}) for i in range(COUNT)))
    source.add("clean.one-record", "json", keyed([text(order(1, stock={f"{MARKER}@{MARKER}": 1}))]))
    source.add("clean.binary", "bytes", [Record(rng.randbytes(rng.randrange(1, 60)), rng.randbytes(16)) for _ in range(1000)])
    source.add("clean.unframed-protobuf", "bytes", [Record(r.value[8:]) for r in source.topics["clean.protobuf-versions"].records])
    source.add("clean.append-time", "json", [Record(text(order(i)), timestamp=5) for i in range(COUNT)], message_timestamp_type="LogAppendTime")
    source.add("clean.old", "json", [Record(text(order(i)), timestamp=1_300_000_000_000 + i) for i in range(COUNT)])
    source.add("clean.empty", None, [])
    source.add("clean.large", "json", keyed(text(order(i, blob=MARKER * 100_000)) for i in range(4)))
    for codec in "gzip", "snappy", "lz4", "zstd":
        records = orders(serializers.avro(f"clean.{codec}"))
        for record in records:
            record.headers = [("trace", MARKER.encode()), ("null", None)]
        source.add(f"clean.{codec}", "avro", records, producer=source.producer(compression_type=codec))


def headers(source, serializers):
    """These records name their schema in a header."""
    for topic in "clean.header", "bad.header":
        write, records = serializers.avro(topic, settings={"schema.id.serializer": header_schema_id_serializer}), orders(text)
        for i, record in enumerate(records):
            record.headers = []
            record.value = write(order(i), record.headers)
        source.add(topic, "avro", plant(records, "record.undecodable", {9: records[9].value[:-2]} if topic == "bad.header" else {}))


def other_schemas(source, serializers):
    row = {"type": "record", "name": "Value", "connect.name": "db.Value", "fields": [
        {"name": "id", "type": {"type": "string", "logicalType": "uuid"}},
        {"name": "price", "type": {"type": "bytes", "logicalType": "decimal", "precision": 12, "scale": 2}},
        {"name": "at", "type": {"type": "long", "logicalType": "timestamp-micros"}, "default": 0},
        {"name": "ratio", "type": ["double", "null"], "default": None}]}  # older libraries allow this default
    envelope = {"type": "record", "name": "Envelope", "namespace": "db", "fields": [
        {"name": "before", "type": ["null", row], "default": None}, {"name": "after", "type": ["null", "Value"], "default": None}]}
    rows = [{"after": {"id": str(uuid.UUID(int=i)), "price": decimal.Decimal(NUMBER), "at": i, "ratio": math.nan}} for i in range(50)]
    for name, schema, values in ("changes", envelope, rows), ("string", "string", [MARKER] * 50), ("bytes", "bytes", [MARKER.encode()] * 50), \
            ("long", "long", [100_000 + i for i in range(50)]):
        source.add(f"clean.avro-{name}", "avro", keyed(map(serializers.of_avro(f"clean.avro-{name}", schema), values)))
    schema = {"$schema": "http://json-schema.org/draft-04/schema#", "title": "Row", "type": "object", "properties": {
        "id": {"type": "string", "pattern": "^(?!x)\\p{L}+$", "connect.index": 0}, "at": {"type": "string", "format": "date-time"},
        "n": {"oneOf": [{"type": "null"}, {"type": "number", "minimum": 0, "exclusiveMinimum": True, "multipleOf": 0.01}]}}}
    write = serializers.of_json("clean.json-draft4", schema)
    source.add("clean.json-draft4", "json", keyed(write({"id": MARKER, "at": "2026-01-01T10:00:00", "n": i / 100 or None}) for i in range(COUNT)))
    # Only default values, and a value that an open enum does not name.
    write = serializers.protobuf("clean.protobuf-open")
    source.add("clean.protobuf-open", "protobuf", orders(write) + keyed([write({}), write({"total": {"unit": 9}})], COUNT))
    serializers.client.set_compatibility("clean.incompatible-value", "NONE")
    source.add("clean.incompatible", "avro", orders(serializers.avro("clean.incompatible")) + keyed([serializers.of_avro(
        "clean.incompatible", {"type": "record", "name": "shop.Order", "fields": [{"name": "id", "type": "long"}]})({"id": 1})], COUNT))
    source.add("clean.deleted-subject", "avro", orders(serializers.avro("clean.deleted-subject", ["gone"])))
    serializers.client.delete_subject("clean.deleted-subject-value")
    source.add("clean.two-formats", None, orders(serializers.avro_by_record_name("clean.two-formats", "Placed")) +
               orders(serializers.protobuf("clean.two-formats"), 5, COUNT))
    for topic in "clean.windows", "wordcount-orders-changelog":
        write, write_key = serializers.avro(topic), serializers.avro_key(topic)
        source.add(topic, "avro", [Record(write(order(i)), write_key(f"{MARKER}{i}") + struct.pack(">q", now_ms())) for i in range(COUNT)])


def other_plain_values(source):
    rng = random.Random(2)
    columns = [{"type": "int32", "default": 0, "field": f"n{i}"} for i in range(30)] + [{"type": "string", "default": MARKER, "field": "s"}]
    for name, value_format, value in (
        ("connect-json", "json", lambda i: text({"schema": {"type": "struct", "fields": columns}, "payload": {"n0": i, "s": MARKER}})),
        ("json-hot-key", "json", lambda i: text({"id": i, "likes": {f"{MARKER}{chr(97 + int(rng.expovariate(1)))}{'x' * (i % 9 == 0)}": 1}})),
        ("json-fixed-keys", "json", lambda i: text({"id": i, "by": {f"{MARKER}@example.com": 1}, "of": {str(NUMBER): 1}})),
        ("json-rows", "json", lambda i: text([i, i, i, MARKER, 2**70, 1e300])),
        ("json-types", "json", lambda i: text({"type": f"{MARKER}.a", "data": {"n": i}} if i % 100 else {"type": f"{MARKER}.b", "data": [i]})),
        ("json-pretty", "json", lambda i: b"\n" + json.dumps(order(i), indent=2).encode() + b"\r\n"),
        ("csv", "text", lambda i: f'{i},"{MARKER}",{NUMBER}\n'.encode()),
        ("xml", "text", lambda i: f'<?xml version="1.0"?><order id="{i}">{MARKER}</order>'.encode()),
        ("gzip-values", "bytes", lambda i: gzip.compress(text(order(i)))),
        ("integers", "bytes", lambda i: struct.pack(">i", i)),
    ):
        source.add(f"clean.{name}", value_format, keyed(map(value, range(COUNT))), partitions=1)


def names(source):
    """Names that mean something else to YAML, to a file system or to Writ."""
    for name in "2027", "null", "clean.JSON", "clean.json.quarantine", "clean.".ljust(249, "x"):
        source.add(name, "json", orders(text, 3), partitions=1)
    source.add("_schemas", "json", [Record(text({"subject": MARKER, "id": i, "schema": '"string"'}) if i else None,
                                           text({"keytype": "SCHEMA", "version": i})) for i in range(30)], partitions=1, cleanup_policy="compact")


def first_offset(source, name):
    consumer = Consumer({"bootstrap.servers": source.kafka.bootstrap, "group.id": "billing", "enable.auto.commit": False})
    consumer.assign([TopicPartition(name, 0, 0)])
    offset = consumer.poll(PATIENCE_S).offset()
    consumer.close()
    return offset


def clean_logs(source, serializers):
    """The sample must not have the invalid records that were aborted, are not yet committed, or were deleted."""
    write = serializers.avro("clean.compacted")
    kept = orders(write, 100) + keyed([None] * 100, 100)
    topic = source.add("clean.compacted", "avro", orders(write, 200) + kept, partitions=1, cleanup_policy="compact", segment_ms=60_000,
                       min_cleanable_dirty_ratio=0)
    topic.records = kept
    source.append(topic.name, [Record(write(order(0)), MARKER.encode(), timestamp=now_ms() + 61_000)])  # starts a new segment
    source.add("clean.tombstones", None, keyed([None] * 20), cleanup_policy="compact")

    write = serializers.avro("clean.deleted")
    topic = source.add("clean.deleted", "avro", keyed([UNKNOWN_ID] * 10) + orders(write), partitions=1)
    results(source.admin.delete_records([TopicPartition(topic.name, 0, 10)]))
    del topic.records[:10]

    write, producer = serializers.avro("clean.transactions"), source.producer(transactional_id="billing", transaction_timeout_ms=86_400_000)
    topic = source.add("clean.transactions", "avro", [])
    producer.init_transactions(PATIENCE_S)
    for first in 0, 100, 200:
        producer.begin_transaction()
        source.append(topic.name, orders(write, 100, first), producer)
        producer.commit_transaction(PATIENCE_S)
        producer.begin_transaction()
        assert not send(producer, topic.name, keyed([UNKNOWN_ID] * 1500))  # more than a sample
        if first < 200:
            producer.abort_transaction(PATIENCE_S)
    node.wait(lambda: first_offset(source, "clean.compacted") == 200, PATIENCE_S)


def streams(source):
    """Serdes.Long(), Serdes.Integer() and Serdes.Double() often begin with a zero, as Confluent's framing does."""
    words, start = [f"{MARKER}{i}".encode() for i in range(COUNT)], now_ms() - 3_600_000
    for name, records in {
        "KSTREAM-AGGREGATE-STATE-STORE-0000000003-changelog": [Record(struct.pack(">q", i**3), word) for i, word in enumerate(words)],
        "windows-changelog": [Record(struct.pack(">q", i + 1), word + struct.pack(">q", start)) for i, word in enumerate(words)],
        "KSTREAM-JOINTHIS-0000000004-store-changelog": [Record(word, word + struct.pack(">qi", start, i)) for i, word in enumerate(words)],
        "totals-changelog": [Record(struct.pack(">d", i / 4), struct.pack(">q", i)) for i in range(COUNT)],
        # Bytes 1 to 4 of these numbers are IDs that the registry has.
        "bytes-changelog": [Record(struct.pack(">q", (1 << 24) + i * 200_000), struct.pack(">i", i)) for i in range(COUNT)],
        "sessions-changelog": [Record(struct.pack(">q", start + i) if i % 5 else None, struct.pack(">qqq", i, start, start)) for i in range(COUNT)],
    }.items():
        source.add(f"wordcount-{name}", None, records, cleanup_policy="compact")
    source.add("wordcount-counts-repartition", None, [Record(word, word) for word in words])
    source.add("clean.counts", "bytes", [Record(struct.pack(">q", i**3), struct.pack(">q", i)) for i in range(COUNT)])
    source.add("clean.instants", "bytes", [Record(struct.pack(">q", start + i), word) for i, word in enumerate(words)])


def connect(source):
    configs, status, offsets = [], [], []
    for i in range(60):
        name = f"{MARKER}{i}"
        properties = {"properties": {"connector.class": "FileStreamSource", "name": name, "tasks.max": "1", "file": f"/{MARKER}"}}
        configs += [(f"connector-{name}", properties), (f"task-{name}-0", properties), (f"commit-{name}", {"tasks": 1})]
        running = {"state": "RUNNING", "trace": None, "worker_id": f"{MARKER}:8083", "generation": i}
        status += [(f"status-connector-{name}", running), (f"status-task-{name}-0", running)]
        offsets += [(text([name, {"filename": f"/{MARKER}"}]).decode(), {"position": NUMBER + i})]
    configs += [("session-key", {"key": base64.b64encode(MARKER.encode()).decode(), "algorithm": "HmacSHA256", "creation-timestamp": now_ms()}),
                (f"target-state-{MARKER}0", {"state": "PAUSED", "state.v2": "PAUSED"}), (f"connector-{MARKER}1", None)]
    status += [(f"status-task-{MARKER}2-0", running | {"state": "FAILED", "trace": f"java.io.IOException: {MARKER}\n\tat Task.poll"}),
               (f"status-topic-{MARKER}:connector-{MARKER}0", {"topic": {"name": MARKER, "connector": MARKER, "task": 0, "discoverTimestamp": now_ms()}})]
    offsets += [(text([MARKER, {"server": MARKER}]).decode(), {"position": f"{MARKER}/16B3748", "snapshot": True})]
    for name, pairs, partitions in ("configs", configs, 1), ("status", status, 5), ("offsets", offsets, 25):
        source.add(f"connect-{name}", "json", [Record(value and text(value), key.encode()) for key, value in pairs],
                   partitions=partitions, cleanup_policy="compact")


def fill(source, serializers):
    """`reader` has what the manual asks for, and `inspector` may also read settings."""
    registered_faults(source, serializers)
    other_faults(source)
    notes(source, serializers)
    clean_formats(source, serializers)
    headers(source, serializers)
    other_schemas(source, serializers)
    other_plain_values(source)
    names(source)
    streams(source)
    connect(source)
    clean_logs(source, serializers)
    for name in "described", "hidden":
        source.add(name, "json", orders(text))
    for user, more in ("reader", ()), ("inspector", ("DESCRIBE_CONFIGS",)):
        source.add_user(user, dict.fromkeys(READABLE, ("READ", "DESCRIBE", *more)) | {"described": ("DESCRIBE",)})
    results(source.admin.alter_consumer_group_offsets([ConsumerGroupTopicPartitions("billing", [TopicPartition("clean.json", 0, 7)])]))
