"""Records of older schema versions are masked too. tests/unit/schema/test_mask.c has the details of each format."""
import json
import sys
import time
from typing import Any

from kafka import KafkaProducer
from suites import suite
from support.events_node import EventsNode
from support.events_reader import all_pages, writ

from masks.personal_readers import MARKER, set_up
from node import main

CASE_DEFAULTS = suite("gate")
HOUR_MS = 3600 * 1000


def declare(n: EventsNode, topic: str, value: dict[str, Any], personal: dict[str, Any], *words: str) -> None:
    document = {"kind": "Topic", "name": topic, "team": "shop", "value": value, "personal": {"mode": "mask", **personal}}
    writ(n, "apply", "-f", "-", *words, stdin=json.dumps(document))


def send(n: EventsNode, topic: str, value: bytes) -> None:
    """With a time that is not near any change of the schema."""
    producer = KafkaProducer(bootstrap_servers=n.kafka)
    producer.send(topic, value, timestamp_ms=int(time.time() * 1000) - HOUR_MS).get(60)
    producer.close()


def avro_strings(*texts: str) -> bytes:
    return b"".join(bytes([2 * len(text)]) + text.encode() for text in texts)


def avro_of(*names: str) -> dict[str, Any]:
    fields = [{"name": name, "type": "string"} for name in names]
    return {"format": "avro", "schema": {"type": "record", "name": "Person", "fields": fields}}


def test_unframed_avro_is_withheld_only_where_versions_disagree() -> None:
    with EventsNode() as n:
        set_up(n)
        # While the former version is accepted, it can also have written the later record.
        for accept, expected in ("latest", [(1, {"email": "", "id": "2"})]), ("compatible", []):
            name = f"shop.{accept}"
            declare(n, name, avro_of("id", "email") | {"accept": accept}, {"fields": ["/email"]})
            send(n, name, avro_strings("1", MARKER))
            declare(n, name, avro_of("email", "id") | {"accept": accept}, {"fields": ["/email"]},
                    "--accept", "breaks-readers", "--accept", "breaks-schema")
            send(n, name, avro_strings(MARKER, "2"))
            items = all_pages(n, name)
            assert [(item["offset"], item["value"]) for item in items] == expected, items


def test_a_later_tag_hides_a_renamed_field_in_older_records() -> None:
    def protobuf_of(field: str) -> dict[str, Any]:
        return {"format": "protobuf", "framing": "confluent", "compatibility": "NONE",
                "schema": f'syntax = "proto3"; import "confluent/meta.proto"; message Person {{ string id = 1; {field}; }}'}

    with EventsNode() as n:
        set_up(n)
        declare(n, "shop.proto", protobuf_of("string mail = 2"), {"tags": ["PII"]}, "--accept", "reveals-data")
        frame = b"\0\0\0\0\1\0"  # the cluster's first schema, and its first message
        send(n, "shop.proto", frame + b"\x0a\x011\x12" + bytes([len(MARKER)]) + MARKER.encode())
        assert MARKER in json.dumps(all_pages(n, "shop.proto"))
        declare(n, "shop.proto", protobuf_of('string email = 2 [(confluent.field_meta).tags = "PII"]'), {"tags": ["PII"]})
        items = all_pages(n, "shop.proto")
        assert [item["value"]["id"] for item in items] == ["1"] and MARKER not in json.dumps(items), items


if __name__ == "__main__":
    main(sys.modules[__name__])
