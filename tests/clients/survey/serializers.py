"""Confluent's serializers, and the records that they write. MARKER and NUMBER are in records, and in no schema."""
import functools
import json

from confluent_kafka.schema_registry import (
    Schema,
    SchemaReference,
    SchemaRegistryClient,
    record_subject_name_strategy,
    topic_subject_name_strategy,
)
from confluent_kafka.schema_registry.avro import AvroSerializer
from confluent_kafka.schema_registry.json_schema import JSONSerializer
from confluent_kafka.schema_registry.protobuf import ProtobufSerializer
from confluent_kafka.serialization import MessageField, SerializationContext
from google.protobuf import (
    descriptor_pb2,
    descriptor_pool,
    message_factory,
    text_format,
    timestamp_pb2,
)

MARKER, NUMBER = "zqsecret", 734091200
BY_TOPIC = {"subject.name.strategy": topic_subject_name_strategy}
AVRO_MONEY = {"type": "record", "name": "Money", "namespace": "common", "fields": [
    {"name": "cents", "type": "long"}, {"name": "unit", "type": {"type": "enum", "name": "Unit", "symbols": ["EUR", "USD"]}}]}
AVRO_FIELDS = [{"name": "id", "type": "string"}, {"name": "total", "type": "common.Money"},
               {"name": "stock", "type": {"type": "map", "values": "long"}}]
JSON_MONEY = {"type": "object", "required": ["cents", "unit"],
              "properties": {"cents": {"type": "integer", "minimum": 0}, "unit": {"enum": ["EUR", "USD"]}}}
JSON_FIELDS = {"id": {"type": "string"}, "total": {"$ref": "money.json"},
               "stock": {"type": "object", "additionalProperties": {"type": "integer"}}}
PROTOBUF_MONEY = """name: "common/money.proto" package: "common" syntax: "proto3"
    enum_type { name: "Unit" value { name: "EUR" number: 0 } value { name: "USD" number: 1 } }
    message_type { name: "Money" field { name: "cents" number: 1 type: TYPE_INT64 }
                                 field { name: "unit" number: 2 type: TYPE_ENUM type_name: ".common.Unit" } }"""
PROTOBUF_ORDER = """name: "order.proto" package: "shop" syntax: "proto3"
    dependency: ["common/money.proto", "google/protobuf/timestamp.proto"]
    message_type { name: "Refund" field { name: "id" number: 1 type: TYPE_STRING } }
    message_type { name: "Order" field { name: "id" number: 1 type: TYPE_STRING }
        field { name: "total" number: 2 type: TYPE_MESSAGE type_name: ".common.Money" }
        field { name: "stock" number: 3 type: TYPE_MESSAGE type_name: ".shop.Order.StockEntry" label: LABEL_REPEATED }
        field { name: "at" number: 4 type: TYPE_MESSAGE type_name: ".google.protobuf.Timestamp" } MORE
        nested_type { name: "StockEntry" options { map_entry: true } field { name: "key" number: 1 type: TYPE_STRING }
                                                                     field { name: "value" number: 2 type: TYPE_INT64 } } }"""


def order(i, **more):
    return {"id": f"{MARKER}-{i}", "total": {"cents": NUMBER + i % 100, "unit": ("EUR", "USD")[i % 2]},
            "stock": {f"{MARKER}{(i + n) % 40}": n for n in range(i % 3 + 1)}} | more


@functools.cache
def protobuf_class(message, more):
    pool = descriptor_pool.DescriptorPool()
    pool.AddSerializedFile(timestamp_pb2.DESCRIPTOR.serialized_pb)
    fields = " ".join(f'field {{ name: "{name}" number: {5 + i} type: TYPE_STRING }}' for i, name in enumerate(more))
    for text in PROTOBUF_MONEY, PROTOBUF_ORDER.replace("MORE", fields):
        pool.Add(text_format.Parse(text, descriptor_pb2.FileDescriptorProto()))
    return message_factory.GetMessageClass(pool.FindMessageTypeByName(f"shop.{message}"))


class Serializers:
    """Each format's method returns a function from a dictionary to bytes. `more` names optional string fields."""

    def __init__(self, registry):
        self.client = SchemaRegistryClient({"url": registry.me["admin"], "basic.auth.user.info": "operator:" + registry.status["token"], "timeout": 120})
        self.client.register_schema("money-avro", Schema(json.dumps(AVRO_MONEY), "AVRO"))
        self.client.register_schema("money-json", Schema(json.dumps(JSON_MONEY), "JSON"))

    @staticmethod
    def bind(serializer, topic, field=MessageField.VALUE):
        return lambda value, headers=None: serializer(value, SerializationContext(topic, field, headers))

    def avro(self, topic, more=(), name="Order", settings=None):
        fields = AVRO_FIELDS + [{"name": field, "type": ["null", "string"], "default": None} for field in more]
        schema = Schema(json.dumps({"type": "record", "name": name, "namespace": "shop", "fields": fields}), "AVRO",
                        [SchemaReference("common.Money", "money-avro", 1)])
        return self.bind(AvroSerializer(self.client, schema, conf=BY_TOPIC | (settings or {})), topic)

    def avro_by_record_name(self, topic, name, more=()):
        return self.avro(topic, more, name, {"subject.name.strategy": record_subject_name_strategy})

    def of_avro(self, topic, schema, field=MessageField.VALUE):
        return self.bind(AvroSerializer(self.client, json.dumps(schema), conf=BY_TOPIC), topic, field)

    def avro_key(self, topic):
        return self.of_avro(topic, "string", MessageField.KEY)

    def of_json(self, topic, schema, references=()):
        """It does not validate, which is the default of the serializer for Java."""
        schema = Schema(json.dumps(schema), "JSON", list(references))
        return self.bind(JSONSerializer(schema, self.client, conf=BY_TOPIC | {"validate": False}), topic)

    def json(self, topic, more=(), name="Order"):
        schema = {"$schema": "http://json-schema.org/draft-07/schema#", "title": name, "type": "object", "required": ["id", "total"],
                  "additionalProperties": False, "properties": JSON_FIELDS | {field: {"type": "string"} for field in more}}
        return self.of_json(topic, schema, [SchemaReference("money.json", "money-json", 1)])

    def protobuf(self, topic, more=(), name="Order"):
        message = protobuf_class(name, tuple(more))
        write = self.bind(ProtobufSerializer(message, self.client, BY_TOPIC), topic)
        return lambda value: write(message(**value))
