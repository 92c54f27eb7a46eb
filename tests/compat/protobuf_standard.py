"""The types that Writ knows without references, beside their makers' own packages: a value of each, with every field
set, goes through Confluent's serializer and is the same in Writ's eyes."""
import base64
import importlib
import json
import os
import pkgutil
import sys
from typing import Any

import google.type
from confluent_kafka.schema_registry import SchemaRegistryClient
from confluent_kafka.schema_registry.protobuf import (
    ProtobufDeserializer,
    ProtobufSerializer,
)
from confluent_kafka.serialization import MessageField, SerializationContext
from google.protobuf import (
    descriptor_pb2,
    descriptor_pool,
    json_format,
    message_factory,
)

sys.path.insert(0, os.path.join(os.path.dirname(os.path.realpath(__file__)), "..", "system"))
import node

FIELD = descriptor_pb2.FieldDescriptorProto
MODULES = [f"google.type.{m.name}" for m in pkgutil.iter_modules(google.type.__path__) if m.name.endswith("_pb2")]
MODULES += [f"confluent_kafka.schema_registry.confluent.{name}_pb2" for name in ("meta", "type.decimal", "type.variant")]


def fill(message: Any) -> None:
    """Each field gets a value that tells it from the others, and its type from those that look alike on the wire."""
    for f in message.DESCRIPTOR.fields:
        if f.message_type and f.message_type.GetOptions().map_entry:
            getattr(message, f.name)["key"] = f.name
        elif f.message_type:
            fill(getattr(message, f.name).add() if f.is_repeated else getattr(message, f.name))
        else:
            by_type = {FIELD.TYPE_STRING: f.name, FIELD.TYPE_BYTES: b"\xff", FIELD.TYPE_FLOAT: 0.5, FIELD.TYPE_DOUBLE: 0.25}
            value = by_type.get(f.type, f.number)
            if f.is_repeated:
                getattr(message, f.name).append(value)
            else:
                setattr(message, f.name, value)


def user_of(file: Any, number: int) -> tuple[Any, str]:
    """A value of a message that has each type of the file, and the message's text."""
    proto = descriptor_pb2.FileDescriptorProto(name=f"user{number}.proto", package=f"u{number}", syntax="proto3",
                                               dependency=[file.name])
    fields = proto.message_type.add(name="User").field
    lines = []
    for i, t in enumerate([*file.message_types_by_name.values(), *file.enum_types_by_name.values()], 1):
        is_enum = t.name in file.enum_types_by_name
        fields.add(name=f"f{i}", number=i, type_name="." + t.full_name, type=FIELD.TYPE_ENUM if is_enum else FIELD.TYPE_MESSAGE,
                   label=FIELD.LABEL_REPEATED)
        lines.append(f"repeated {t.full_name} f{i} = {i};")
    made = descriptor_pool.Default().AddSerializedFile(proto.SerializeToString())
    value = message_factory.GetMessageClass(made.message_types_by_name["User"])()
    for f in value.DESCRIPTOR.fields:
        if f.enum_type:
            getattr(value, f.name).extend(v.number for v in f.enum_type.values)
        else:
            fill(getattr(value, f.name).add())
    return value, f'syntax = "proto3"; package u{number}; import "{file.name}"; message User {{ {" ".join(lines)} }}'


def test_standard_files() -> None:
    assert len(MODULES) >= 20, MODULES
    with node.Node() as n:
        for number, name in enumerate(MODULES):
            value, text = user_of(importlib.import_module(name).DESCRIPTOR, number)
            topic = f"t{number}"
            documents = [{"kind": "Team", "name": "t"},
                         {"kind": "Producer", "name": "p", "team": "t", "topics": ["*"], "principals": ["anonymous"]},
                         {"kind": "Topic", "name": topic, "team": "t",
                          "value": {"format": "protobuf", "framing": "confluent", "schema": text}}]
            status, body, _ = n.http("POST", "/v1/apply", {"documents": documents})
            assert status == 200, (name, body)
            registry, where = SchemaRegistryClient({"url": n.me["admin"]}), SerializationContext(topic, MessageField.VALUE)
            sent = ProtobufSerializer(type(value), registry)(value, where)
            body = n.http("POST", f"/v1/topics/{topic}/explain", {"value_base64": base64.b64encode(sent).decode()})[1]
            assert body["accepted"] and body["value"] == json_format.MessageToDict(value), (name, json.dumps(body))
            if number == 0:
                assert ProtobufDeserializer(type(value), {}, registry)(sent, where) == value


if __name__ == "__main__":
    node.main(sys.modules[__name__])
