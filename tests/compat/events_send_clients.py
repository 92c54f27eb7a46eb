"""events_send_clients.py NODE_SCRIPT: the CloudEvents SDKs and Confluent's REST Proxy client send records, and the
Python SDK's Kafka binding reads what is stored."""
import os
import subprocess
import sys

import kafka
from cloudevents.core.bindings import http as http_binding
from cloudevents.core.bindings import kafka as kafka_binding
from cloudevents.core.v1.event import CloudEvent

sys.path.insert(0, os.path.join(os.path.dirname(os.path.dirname(os.path.realpath(__file__))), "system"))
from support.events_node import EventsNode


def stored(n, topic, count):
    consumer = kafka.KafkaConsumer(topic, bootstrap_servers=n.kafka, auto_offset_reset="earliest", consumer_timeout_ms=60000)
    records = [next(consumer) for _ in range(count)]
    consumer.close()
    return records


def events(n, topic, count):
    return [kafka_binding.from_kafka_event(kafka_binding.KafkaMessage(dict(r.headers), r.key, r.value))
            for r in stored(n, topic, count)]


def python_sdk(n):
    sent = []
    for content_type, data in (("application/json", {"total": 2 ** 63 - 1}), ("text/plain", 'a "text"'),
                               ("application/octet-stream", b"\x00\xff")):
        event = CloudEvent({"type": "shop.paid", "source": "https://example.com/a%20b", "subject": "café 100%",
                            "partitionkey": "k", "datacontenttype": content_type}, data)
        for message in (http_binding.to_binary_event(event), http_binding.to_structured_event(event)):
            reply = n.events("POST", "/v1/topics/python/records", message.body, message.headers)
            assert reply.status == 200, reply
            sent.append(event)
    for event, found in zip(sent, events(n, "python", len(sent))):
        assert (found.get_attributes(), found.get_data()) == (event.get_attributes(), event.get_data()), (
            found.get_attributes(), found.get_data(), event.get_attributes())


def json_as_bytes(n):
    event = CloudEvent({"type": "shop.paid", "source": "/shop", "datacontenttype": "application/json"}, b'{"total": 12}')
    for message in (http_binding.to_binary_event(event), http_binding.to_structured_event(event)):
        reply = n.events("POST", "/v1/topics/avro/records", message.body, message.headers)
        assert reply.status == 200, reply
    assert [r.value for r in stored(n, "avro", 3)] == [b"\x18"] * 3


def node_clients(n, script):
    subprocess.run(["node", script, n.url()], check=True, timeout=120)
    for event in events(n, "node", 4):
        assert (event.get_id(), event.get_type(), event.get_data()) == ("e-1", "shop.paid", {"total": 12})
    assert [(r.key, r.value) for r in stored(n, "binary", 2)] == [(b"k", b"one"), (None, b"two")]
    assert stored(n, "avro", 1)[0].value == b"\x18"


with EventsNode("--governance", "off") as running:
    for name in ("python", "node", "binary"):
        running.make_topic(name)
    order = {"type": "record", "name": "Order", "fields": [{"name": "total", "type": "long"}]}
    running.make_topic("avro", value={"format": "avro", "schema": order})
    python_sdk(running)
    node_clients(running, sys.argv[1])
    json_as_bytes(running)
print("ok")
