"""The company's one message type, in every format."""
FORMATS = ("json", "avro", "protobuf", "msgpack", "bytes")
TEXTS = ("customer", "mail", "note")
JSON_SCHEMA = {"type": "object", "required": ["n", "customer"], "additionalProperties": False,
               "properties": {"n": {"type": "integer"}, **{name: {"type": "string"} for name in TEXTS}}}
SCHEMAS = {
    "json": JSON_SCHEMA,
    "msgpack": JSON_SCHEMA,
    "avro": {"type": "record", "name": "Event", "fields": [{"name": "n", "type": "long"}, *({"name": name, "type": "string"} for name in TEXTS)]},
    "protobuf": 'syntax = "proto3"; message Event { int64 n = 1; string customer = 2; string mail = 3; string note = 4; }',
}
