"""application.py ROLE NAME TOPIC SETTINGS REGISTRY [VERSION]: a librdkafka application with Avro records, until SIGTERM.

ROLE is sender or reader, and SETTINGS and REGISTRY are JSON. Each line of output is "handled VALUE" or "failed REASON"."""
import itertools
import json
import signal
import sys
import threading

from confluent_kafka import Consumer, Producer
from confluent_kafka.schema_registry import SchemaRegistryClient
from confluent_kafka.schema_registry.avro import AvroDeserializer, AvroSerializer
from confluent_kafka.serialization import MessageField, SerializationContext

FIELDS = [{"name": "id", "type": "string"}, {"name": "note", "type": "string", "default": ""}]
stopping = threading.Event()


def send(name, topic, settings, registry, version):
    serialize = AvroSerializer(registry, json.dumps({"type": "record", "name": "Stock", "fields": FIELDS[:version]}))
    producer = Producer(settings)
    for number in itertools.count():
        value = f"{name}-{number}"
        producer.produce(topic, serialize({"id": value, "note": ""}, SerializationContext(topic, MessageField.VALUE)), key=value,
                         on_delivery=lambda error, _, value=value: print(f"failed {error}" if error else f"handled {value}", flush=True))
        producer.poll(0)
        if stopping.wait(0.05):
            break
    if producer.flush(300):
        print("failed to flush")


def read(topic, settings, registry):
    deserialize = AvroDeserializer(registry)
    consumer = Consumer({"auto.offset.reset": "earliest", **settings})
    consumer.subscribe([topic])
    while not stopping.is_set():
        record = consumer.poll(0.2)
        if record and record.error():
            print("failed", record.error(), flush=True)
        elif record:
            print("handled", deserialize(record.value(), SerializationContext(topic, MessageField.VALUE))["id"], flush=True)
    consumer.close()


def main(role, name, topic, settings, registry, version="1"):
    signal.signal(signal.SIGTERM, lambda *_: stopping.set())
    client = SchemaRegistryClient(json.loads(registry))
    if role == "sender":
        send(name, topic, json.loads(settings), client, int(version))
    else:
        read(topic, json.loads(settings), client)


if __name__ == "__main__":
    main(*sys.argv[1:])
