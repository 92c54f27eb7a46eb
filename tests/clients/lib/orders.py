"""Values that the Python clients of the registry write, and their schemas."""
import json
from typing import Any

from google.protobuf import descriptor_pb2, descriptor_pool, message_factory

ID, TOTAL = {"name": "id", "type": "string"}, {"name": "total", "type": "double"}
JSON = json.dumps({"title": "Order", "type": "object", "required": ["id"],
                   "properties": {"id": {"type": "string"}, "total": {"type": "number"}}})


def avro(*fields: dict[str, Any]) -> str:
    return json.dumps({"type": "record", "name": "Order", "fields": list(fields)})


def order_class() -> Any:
    """what protoc makes of: message Order { string id = 1; double total = 2; }"""
    file = descriptor_pb2.FileDescriptorProto(name="shop.proto", package="shop", syntax="proto3")
    message = file.message_type.add(name="Order")
    message.field.add(name="id", number=1, type=9, label=1, json_name="id")
    message.field.add(name="total", number=2, type=1, label=1, json_name="total")
    descriptor_pool.Default().Add(file)
    return message_factory.GetMessageClass(descriptor_pool.Default().FindMessageTypeByName("shop.Order"))


def files_order_class() -> Any:
    """What protoc makes of the schema of CLIENTS_FILES_TOPIC."""
    pool = descriptor_pool.Default()
    unit = descriptor_pb2.FileDescriptorProto(name="common/unit.proto", package="common", syntax="proto3")
    names = unit.enum_type.add(name="Unit")
    names.value.add(name="NONE", number=0)
    names.value.add(name="EUR", number=1)
    money = descriptor_pb2.FileDescriptorProto(name="common/money.proto", package="common", syntax="proto3",
                                               dependency=[unit.name])
    message = money.message_type.add(name="Money")
    message.field.add(name="amount", number=1, type=1, label=1, json_name="amount")
    message.field.add(name="unit", number=2, type=14, label=1, json_name="unit", type_name=".common.Unit")
    order = descriptor_pb2.FileDescriptorProto(name="order.proto", package="files", syntax="proto3",
                                               dependency=[money.name])
    message = order.message_type.add(name="Order")
    message.field.add(name="id", number=1, type=9, label=1, json_name="id")
    message.field.add(name="total", number=2, type=11, label=1, json_name="total", type_name=".common.Money")
    for file in (unit, money, order):
        pool.Add(file)
    return message_factory.GetMessageClass(pool.FindMessageTypeByName("files.Order"))
