"""The company's one message type, in every format."""
import re

SECRET = b"@private.example"  # occurs only in the field `mail`
NUMBER = re.compile(rb"#(\d{1,12})#")  # begins the field `note`, so that readers need no decoder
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


def varint(number):
    return bytes([number]) if number < 128 else bytes([number & 127 | 128]) + varint(number >> 7)


def encode(form, n, customer, padding_bytes=0):
    """The result is invalid without its last byte, except in the format `bytes`."""
    texts = customer.encode(), b"%d%s" % (n, SECRET), b"#%d#" % n + b"x" * (1 + padding_bytes)
    if form == "avro":
        return varint(2 * n) + b"".join(varint(2 * len(text)) + text for text in texts)
    if form == "protobuf":
        return b"\x08" + varint(n) + b"".join(bytes([field << 3 | 2]) + varint(len(text)) + text for field, text in enumerate(texts, 2))
    if form == "msgpack":
        strings = (string for name, text in zip(TEXTS, texts, strict=True) for string in (name.encode(), text))
        return b"\x84\xa1n\xce" + n.to_bytes(4) + b"".join(b"\xdb" + len(string).to_bytes(4) + string for string in strings)
    return b'{"n":%d,"customer":"%s","mail":"%s","note":"%s"}' % (n, *texts)


def number_of(value):
    found = NUMBER.search(value or b"")
    return int(found[1]) if found else None
