"""A current librdkafka, in confluent-kafka, connects with what `writ client-config` writes."""
import json
import sys

from confluent_kafka import Producer
from suites import needs
from support.client_config_cluster import WAYS, secured, topic_of

from node import main

CASE_DEFAULTS = needs("confluent")


def deliver(settings, topic):
    errors = []
    producer = Producer(settings)
    producer.produce(topic, '"librdkafka"', on_delivery=lambda error, _: errors.append(error))
    producer.flush(120)
    assert errors == [None], errors


def test_every_way_in_both_formats():
    with secured(nodes=1) as s:
        for way, options in WAYS.items():
            lines = s.config("librdkafka", *options).read_text().splitlines()
            deliver(dict(line.strip().split("=", 1) for line in lines if not line.startswith("#")), topic_of(way))
            deliver(json.loads(s.config("json", *options).read_text())["librdkafka"], topic_of(way))


if __name__ == "__main__":
    main(sys.modules[__name__])
