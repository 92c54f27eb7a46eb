"""Topics that are much larger than a sample, written by producers with their default settings and by Python's `json`.

Each fault is in 2% of one topic's records, in a run of 2% of another's, and in the newest 25% of a third.
"""
import datetime
import json
import math
import random
import subprocess
import time

from apache_kafka import PATIENCE_S
from confluent_kafka import Producer
from serializers import MARKER
from source import now_ms

COUNT, SAMPLE = 10_000, 1000
PREFIX = "large."


def order(rng):
    at = datetime.datetime.fromtimestamp(1_800_000_000 + rng.randrange(10**6) / 50, datetime.UTC)
    value = {"order_id": f"{MARKER}-{rng.getrandbits(32)}", "amount": rng.randrange(10_000) / 100, "currency": rng.choice(["EUR", "USD"]),
             "customer": {"name": f"{MARKER} Müller", "level": rng.randrange(5)}, "created_at": at.isoformat(),
             "items": [{"sku": MARKER, "quantity": n + 1} for n in range(rng.randrange(3))], "note": rng.choice([None, MARKER])}
    return value | ({"coupon": MARKER} if rng.random() < 0.3 else {})


def dump(value):
    return json.dumps(value).encode()


FAULTS = {
    "malformed": ("record.undecodable", lambda value: str(value).encode()),
    "truncated": ("record.undecodable", lambda value: dump(value)[:60]),
    "empty": ("record.undecodable", lambda _: b""),
    "nan": ("record.undecodable", lambda value: dump(value | {"amount": math.nan})),
    "latin-1": ("record.undecodable", lambda value: json.dumps(value, ensure_ascii=False).encode("latin-1")),
    "type": ("unusual.type", lambda value: dump(value | {"amount": str(value["amount"])})),
    "missing": ("unusual.missing", lambda value: dump({name: one for name, one in value.items() if name != "amount"})),
    "null": ("unusual.missing", lambda value: dump(value | {"customer": None})),
    "date": ("unusual.date", lambda value: dump(value | {"created_at": datetime.datetime.fromisoformat(value["created_at"]).strftime("%m/%d/%Y %H:%M")})),
}
PLACES = {
    "scattered": lambda _, rng: rng.random() < 0.02,
    "run": lambda i, _: 0.3 * COUNT <= i < 0.32 * COUNT,
    "newest": lambda i, _: i >= 0.75 * COUNT,
}
CLEAN = {
    "steady": lambda _, value: dump(value),
    "gained-field": lambda i, value: dump(value | ({"channel": MARKER} if i >= 0.75 * COUNT else {})),
    "gained-early": lambda i, value: dump(value | ({"channel": MARKER} if i >= 0.02 * COUNT else {})),
    "tombstones": lambda i, value: dump(value) if i % 20 else None,
    "new-type": lambda i, value: dump({"type": "paid", "order_id": 1} if i >= 0.75 * COUNT and i % 2 else value | {"type": "placed"}),
    "csv": lambda _, value: f"{value['order_id']},{value['amount']},Müller".encode(),
}


def write(kafka, name, values, has_keys):
    """Returns the times between which the newest 25% began."""
    producer = Producer({"bootstrap.servers": kafka.bootstrap})
    for i, value in enumerate(values):
        if i == 0.75 * COUNT:
            assert producer.flush(PATIENCE_S) == 0
            began = now_ms()
            time.sleep(0.002)
        producer.produce(name, value, f"{MARKER}{i}" if has_keys else None)
    assert producer.flush(PATIENCE_S) == 0
    return began, now_ms()


def fill(source, serializers):
    """Returns, for each topic, its code or None, and the times of its newest 25% if they are faulty."""
    rng, wanted = random.Random(3), {}
    orders = [order(rng) for _ in range(COUNT)]
    good = [dump(value) for value in orders]
    source.create([f"{PREFIX}{fault}.{place}" for fault in FAULTS for place in PLACES] +
                  [PREFIX + name for name in (*CLEAN, "kcat", "avro", "registered")])
    for number, (fault, (code, spoil)) in enumerate(FAULTS.items()):
        for place, is_there in PLACES.items():
            values = [spoil(value) if is_there(i, rng) else good[i] for i, value in enumerate(orders)]
            times = write(source.kafka, f"{PREFIX}{fault}.{place}", values, has_keys=number % 2 == 0)
            wanted[f"{PREFIX}{fault}.{place}"] = (code, times if place == "newest" else None)
    for name, make in CLEAN.items():
        write(source.kafka, PREFIX + name, map(make, range(COUNT), orders), has_keys=True)
    subprocess.run(["kcat", "-P", "-b", source.kafka.bootstrap, "-t", PREFIX + "kcat"], input=b"\n".join(good), timeout=PATIENCE_S, check=True)
    # Both schemas gain a field. The values of the second have no ID, so the older ones lack what its latest version requires.
    row = {"id": MARKER, "total": {"cents": 1, "unit": "EUR"}, "stock": {}}
    old, new = serializers.avro(PREFIX + "avro")(row), serializers.avro(PREFIX + "avro", ["note"])(row)
    write(source.kafka, PREFIX + "avro", (old if i < 0.75 * COUNT else new for i in range(COUNT)), has_keys=True)
    serializers.client.set_compatibility(f"{PREFIX}registered-value", "NONE")
    for required in ["amount"], ["amount", "channel"]:
        serializers.of_json(PREFIX + "registered", {"title": "Order", "type": "object", "required": required})({})
    write(source.kafka, PREFIX + "registered", map(CLEAN["gained-field"], range(COUNT), orders), has_keys=True)
    return wanted | {PREFIX + name: (None, None) for name in (*CLEAN, "kcat", "avro", "registered")}


def check(wanted, reported):
    wrong = []
    for name, (code, times) in wanted.items():
        topic = reported[name]
        faults = [finding for finding in topic["findings"] if finding["fault"]]
        is_right = [finding["code"] for finding in faults] == ([code] if code else []) and topic["sampled"] == SAMPLE
        is_right &= topic["unchecked"] == (SAMPLE if name.endswith("csv") else 0)
        if is_right and times:
            after, by = (faults[0][end] and round(datetime.datetime.fromisoformat(faults[0][end]).timestamp() * 1000)
                         for end in ("began_after", "began_by"))
            is_right = after and after <= times[0] < by <= times[1]
        if not is_right:
            wrong.append(f"{name} must have {code} {times}: {topic}")
    assert not wrong, "\n".join(wrong)
