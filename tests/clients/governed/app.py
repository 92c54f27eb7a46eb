"""An application that writes GitHub's push events to a governed topic, with kafka-python: what it is shown
of an accepted record and of each refusal. Snippets between "# guide:" and "# end" stand in
docs/how-to/sign-records.md. Run by ./run."""
import json
import os
import re

from scene import CASES, FOLDER, NAME, SERVERS, TOPIC, report  # puts the helper on the path
# guide: send
from kafka import KafkaProducer
from writ_sign import SIGNATURE_HEADER, Signer

signer = Signer.from_file(os.path.join(FOLDER, "k1.key"))
# Idempotence is off because this client's idempotent producer stops after a record that is too large. The broker
# recognizes a retry by its signature, so nothing is stored twice. One request in flight preserves the order.
producer = KafkaProducer(bootstrap_servers=SERVERS, acks="all", enable_idempotence=False,
                         max_in_flight_requests_per_connection=1)


def publish(key, value, correlation_id, topic=TOPIC, producer=producer, signer=signer):
    """Signs and sends a record. The future's get() raises an error if the record is rejected."""
    headers = [("correlation-id", correlation_id.encode())]
    signature = signer.sign(topic, key, value, headers, cover=["correlation-id"])
    return producer.send(topic, key=key, value=value, headers=headers + [(SIGNATURE_HEADER, signature)])
# end


def shown(error):
    number = getattr(error, "errno", None)
    words = re.sub(r"^(\[Error \d+\] )?\w+: ", "", str(error))
    return f"`{type(error).__name__}`{f' ({number})' if number else ''}: {words}"


# guide: react
from kafka import errors
from writ_sign import refusal


def outcome(future):
    """Returns the result of a send and the action to take."""
    try:
        future.get(30)
        return "accepted", ""
    except errors.KafkaError as error:
        return shown(error), refusal(error).action
# end


# guide: dead-letter
def dead_letter(value, correlation_id, reason, topic="github.push.refused"):
    """Sends an invalid record to the dead-letter topic, which has its own contract."""
    headers = [("correlation-id", correlation_id.encode()), ("reason", str(reason).encode())]
    signature = signer.sign(topic, None, value, headers, cover=["reason"])
    return producer.send(topic, value=value, headers=headers + [(SIGNATURE_HEADER, signature)])
# end


def one(case, file="valid", key_file=None, **more):
    by = Signer.from_file(os.path.join(FOLDER, key_file)) if key_file else signer
    return outcome(publish(b"push", CASES[file], f"{NAME}-{case}", signer=by, **more))


def unsigned(case):
    return outcome(producer.send(TOPIC, key=b"push", value=CASES["valid"],
                                 headers=[("correlation-id", f"{NAME}-{case}".encode())]))


def replayed(case):
    headers = [("correlation-id", f"{NAME}-{case}".encode())]
    headers.append((SIGNATURE_HEADER, signer.sign(TOPIC, b"push", CASES["valid"], headers, ["correlation-id"])))
    producer.send(TOPIC, key=b"push", value=CASES["valid"], headers=headers).get(30)
    return outcome(producer.send(TOPIC, key=b"push", value=CASES["valid"], headers=headers + [("attempt", b"2")]))


def another(**settings):
    return KafkaProducer(**{"bootstrap_servers": SERVERS, "acks": "all", **settings})


def several(case, files, **settings):
    mine = another(**settings)
    mine.partitions_for(TOPIC)
    futures = [publish(b"push", CASES[f], f"{NAME}-{case}", producer=mine) for f in files]
    mine.flush()
    return [outcome(f) for f in futures]


def unknown_topic(case):
    mine = another(max_block_ms=4000, enable_idempotence=False)
    try:
        return outcome(publish(b"push", CASES["valid"], f"{NAME}-{case}", topic="github.unknown", producer=mine))
    except errors.KafkaError as e:
        return shown(e), refusal(e).action


# guide: verify
from kafka import KafkaConsumer
from writ_sign import Keys, Refused


def read_verified(keys):
    """Reads the topic and verifies each record's signature."""
    consumer = KafkaConsumer(TOPIC, bootstrap_servers=SERVERS, group_id=NAME, auto_offset_reset="earliest",
                             consumer_timeout_ms=8000)
    for record in consumer:
        try:
            keys.verify(record.topic, record.key, record.value, record.headers)
        except Refused as refused:
            raise SystemExit(f"offset {record.offset}: {refused}")  # refused.code: missing, key-revoked, invalid, ...
        yield record
# end


report("accepted", one("accepted"))
report("payload.invalid", one("payload.invalid", file="invalid"))
report("signature.missing", unsigned("signature.missing"))
report("signature.key-unknown", one("signature.key-unknown", key_file="stranger.key"))
report("signature.invalid", one("signature.invalid", key_file="forged.key"))
report("signature.key-revoked", one("signature.key-revoked", key_file="old.key"))
report("signature.not-granted", one("signature.not-granted", key_file="other.key"))
report("signature.replayed", replayed("signature.replayed"))
report("record.too-large", one("record.too-large", file="large"))
report("unknown topic", unknown_topic("unknown"))
report("batch", *several("batch", ["valid", "invalid", "valid"], linger_ms=1000,
                          batch_size=200000, enable_idempotence=False))
report("batch, one too large", *several("batch-too-large", ["valid", "large", "valid"], linger_ms=1000,
                                        batch_size=200000, enable_idempotence=False))
report("pipelined", *several("pipelined", ["valid", "invalid", "valid", "valid"], batch_size=0,
                             enable_idempotence=False))
report("pipelined, idempotent", *several("pipelined", ["valid", "invalid", "valid", "valid"], batch_size=0,
                                         enable_idempotence=True))
report("dead letter", outcome(dead_letter(CASES["invalid"], f"{NAME}-dead-letter", "payload.invalid")))
cluster = Keys(os.environ["GOVERNED_ADMIN"], os.environ["GOVERNED_TOKEN"])
report("consumed", *sorted({json.loads(r.value)["ref"] for r in read_verified(cluster)}))
