"""AsyncAPI documents whose channels have several messages, and a value of each message."""
import copy

AVRO = "application/vnd.apache.avro;version=1.9.0"
PROTOBUF = "application/vnd.google.protobuf;version=3"
TEXT = {"type": "string"}
REGISTRY = {"production": {"host": "kafka.example.com:9092", "protocol": "kafka",
                           "bindings": {"kafka": {"schemaRegistryUrl": "https://registry.example.com"}}}}


def schema(name):
    return {"$ref": f"#/components/schemas/{name}"}


def having(**members):
    return {"type": "object", "required": list(members), "properties": members}


def header(value):
    return {"type": "object", "required": ["kind"], "properties": {"kind": {"type": "string", "const": value}}}


def record(name, **fields):
    return {"schemaFormat": AVRO, "schema": {"type": "record", "name": name, "namespace": "shop",
                                             "fields": [{"name": k, "type": v} for k, v in fields.items()]}}


def proto(text):
    return {"schemaFormat": PROTOBUF, "schema": 'syntax = "proto3";\n' + text}


def framed(payload, **binding):
    return {"payload": payload, "bindings": {"kafka": {"schemaIdLocation": "payload", **binding}}}


SCHEMAS = {
    "Envelope": having(type=TEXT, data={"type": "object"}),
    "Order": having(id=TEXT),
    "Pet": {"discriminator": "species", **having(species=TEXT)},
    "Cat": {"allOf": [schema("Pet"), {"properties": {"lives": {"type": "integer"}}}]},
    "Dog": {"allOf": [schema("Pet"), {"properties": {"tricks": {"type": "integer"}}}]},
    "Square": having(shape=TEXT), "Circle": having(shape=TEXT),
    "Shape": {"oneOf": [schema("Square"), schema("Circle")],
              "discriminator": {"propertyName": "shape", "mapping": {"round": "#/components/schemas/Circle"}}},
}
MONEY = {"type": "record", "name": "Money", "fields": [{"name": "cents", "type": "long"}]}
TWO_TYPES = proto('package till;\nmessage Opened { string id = 1; }\nmessage Closed { int32 cents = 1; }')
CHANNELS = {
    "envelope": {
        "placed": {"name": "order.placed", "payload": {"allOf": [schema("Envelope"), having(type={"const": "placed"})]}},
        "cancelled": {"name": "com.example.OrderCancelled",
                      "payload": {"allOf": [schema("Envelope"), having(type={"enum": ["cancelled"]}, data=having(by={"const": "user"}))]}},
        "expired": {"payload": {"allOf": [schema("Envelope"), having(type={"const": "cancelled"}, data=having(by={"const": "timer"}))]}}},
    "inline": {name: {"payload": having(kind={"const": name}, detail=having(**{name: TEXT}))} for name in ("created", "deleted")},
    "headers": {
        "Created": {"payload": schema("Order"), "headers": header("created")},
        "Updated": {"payload": schema("Order"), "traits": [{"headers": {"allOf": [header("updated")]}}]},
        "Archived": {"payload": having(id=TEXT), "headers": header("archived")},
        "Ping": {"payload": {"type": "object", "maxProperties": 1}, "headers": header("ping")},
        "Note": {"payload": {"enum": ["a", "b"]}, "headers": header("note")}},
    "chat": {name.title(): {"payload": {"properties": {"event": {"type": "string", "enum": [name]}, "subtype": {"enum": ["bot"]}}}}
             for name in ("hello", "goodbye")},
    "pets": {"CatSeen": {"payload": schema("Cat")}, "DogSeen": {"payload": schema("Dog")}},
    "shapes": {"Drawn": {"payload": {"schemaFormat": "application/vnd.oai.openapi;version=3.0.0", "schema": schema("Shape")}}},
    "single": {"OrderShipped": framed(schema("Order")) | {"headers": header("shipped")}},
    "many": {f"event{i}": {"payload": having(kind={"const": i})} for i in range(40)},
    "avro": {"Charged": {"payload": record("Charge", total=MONEY), "headers": header("charged")},
             "Recharged": {"payload": record("Charge", total=MONEY), "headers": header("recharged")},
             "Refunded": {"payload": record("Refund", total="Money")}},
    "avro-types": {name: framed(record(name, id="string"), schemaLookupStrategy="TopicRecordNameStrategy") for name in ("Won", "Lost")},
    "msgpack": {name: {"contentType": "application/msgpack", **framed(having(id=TEXT)), "headers": header(name)} for name in ("On", "Off")},
    "protobuf-files": {"DoorOpened": framed(proto("package door;\nmessage Open { string id = 1; }")) | {"headers": header("open")},
                       "DoorLocked": framed(proto("package lock;\nmessage Open { int32 code = 1; }"))},
    "protobuf-types": {"Closed": framed(TWO_TYPES), "Opened": framed(TWO_TYPES)},
}
# By topic: the class, its arguments, and the header `kind` that it sets.
VALUES = {
    "envelope": [("OrderPlaced", {"type": "placed", "data": {}}, None),
                 ("OrderCancelled", {"type": "cancelled", "data": {"by": "user"}}, None),
                 ("Expired", {"type": "cancelled", "data": {"by": "timer"}}, None)],
    "inline": [("Deleted", {"kind": "deleted", "detail": {"deleted": "a"}}, None)],
    "headers": [(name, {"id": "a"}, name.lower()) for name in ("Updated", "Archived", "Created", "Ping")] + [("Note", "a", "note")],
    "chat": [("Goodbye", {}, None), ("Hello", {}, None)],
    "pets": [("DogSeen", {"species": "Dog"}, None), ("CatSeen", {"species": "Cat"}, None)],
    "shapes": [("Circle", {"shape": "round"}, None), ("Square", {"shape": "Square"}, None)],
    "single": [("OrderShipped", {"id": "a"}, "shipped")],
    "many": [("Event39", {"kind": 39}, None), ("Event0", {"kind": 0}, None)],
    "avro": [(name, {"total": {"cents": 1}}, kind) for name, kind in (("Recharged", "recharged"), ("Charged", "charged"), ("Refunded", None))],
    "avro-types": [("Lost", {"id": "a"}, None), ("Won", {"id": "a"}, None)],
    "msgpack": [("Off", {"id": "a"}, "Off"), ("On", {"id": "a"}, "On")],
    "protobuf-files": [("DoorLocked", {"code": 7}, None), ("DoorOpened", {"id": "a"}, "open")],
    "protobuf-types": [("Closed", {"cents": 7}, None), ("Opened", {"id": "a"}, None)],
}


def document(channels, prefix="", edition=None, **more):
    def extension(messages):
        is_union = len(messages) > 1 and all(m["payload"].get("schemaFormat") == AVRO and "bindings" not in m for m in messages.values())
        stated = ({"edition": edition} if edition else {}) | ({"value": {"framing": "none"}} if is_union else {})
        return {"x-writ": stated} if stated else {}

    return {"asyncapi": "3.0.0", "info": {"title": "Messages", "version": "1"}, "components": {"schemas": SCHEMAS}, **more,
            "channels": {name: {"address": prefix + name, "messages": messages, **extension(messages)} for name, messages in channels.items()}}


def in_version_2(newer):
    older = copy.deepcopy(newer) | {"asyncapi": "2.6.0", "channels": {}}
    for channel in newer["channels"].values():
        messages = [{"messageId": key, **message} for key, message in copy.deepcopy(channel["messages"]).items()]
        for message in (m for m in messages if "schemaFormat" in m["payload"]):
            message.update(schemaFormat=message["payload"]["schemaFormat"], payload=message["payload"]["schema"])
        older["channels"][channel["address"]] = {"subscribe": {"message": {"oneOf": messages}}, "x-writ": channel.get("x-writ", {})}
    return older
