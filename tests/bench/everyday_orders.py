"""The records of run_everyday: orders of about 1 KB in JSON, the same orders in Avro, and their schemas."""
import json
import pathlib
import random
import struct
import uuid
from typing import Any

ORDERS = 4096  # too many for a processor to learn their branches, or for a batch to repeat one
STATES = ["placed", "paid", "sent"]


def json_object(required: list[str], **properties: Any) -> dict[str, Any]:
    return {"type": "object", "required": required, "properties": properties}


def json_string(**keywords: Any) -> dict[str, Any]:
    return {"type": "string", **keywords}


def avro_record(name: str, /, **fields: Any) -> dict[str, Any]:
    return {"type": "record", "name": name, "fields": [{"name": field, "type": kind} for field, kind in fields.items()]}


AMOUNT = {"type": "number", "minimum": 0}
SCHEMAS = {
    "json": json_object(
        ["id", "placed", "status", "currency", "customer", "items", "total"],
        id=json_string(format="uuid"), placed=json_string(format="date-time"), status={"enum": STATES},
        currency=json_string(pattern="^[A-Z]{3}$"), total=AMOUNT,
        customer=json_object(["id", "email"], id={"type": "integer"}, email=json_string(format="email"),
                             street=json_string(), city=json_string(), country=json_string(maxLength=2)),
        items={"type": "array", "minItems": 1, "items": json_object(
            ["sku", "quantity", "price"], sku=json_string(pattern="^[A-Z]{2}-[0-9]{6}$"), name=json_string(maxLength=100),
            quantity={"type": "integer", "minimum": 1}, price=AMOUNT)},
    ) | {"additionalProperties": False},
    "avro": avro_record(
        "Order", id={"type": "string", "logicalType": "uuid"}, placed="string",
        status={"type": "enum", "name": "Status", "symbols": STATES}, currency="string", total="double",
        customer=avro_record("Customer", id="long", email="string", street="string", city="string", country="string"),
        items={"type": "array", "items": avro_record("Item", sku="string", name="string", quantity="long", price="double")}),
}


def order(r: random.Random) -> dict[str, Any]:
    return {
        "id": str(uuid.UUID(int=r.getrandbits(128), version=4)),
        "placed": f"2026-11-{r.randint(1, 30):02}T10:{r.randrange(60):02}:{r.randrange(60):02}.{r.randrange(1000):03}Z",
        "status": r.choice(STATES),
        "currency": "EUR",
        "customer": {"id": r.getrandbits(31), "email": f"c{r.getrandbits(31)}@example.com",
                     "street": f"{r.randint(1, 900)} Mill Street", "city": "Antwerp", "country": "BE"},
        "items": [{"sku": f"AB-{r.randrange(10 ** 6):06}", "name": f"Product {r.getrandbits(31):x} in standard size",
                   "quantity": r.randint(1, 5), "price": r.randrange(20_000) / 100} for _ in range(8)],
        "total": r.randrange(200_000) / 100,
    }


def varint(n: int) -> bytes:
    return bytes([n & 127 | 128]) + varint(n >> 7) if n > 127 else bytes([n])


def avro(schema: Any, value: Any) -> bytes:
    """Encodes the types of an order, which has no negative number and no empty array."""
    match schema if isinstance(schema, str) else schema["type"]:
        case "record":
            return b"".join(avro(field["type"], value[field["name"]]) for field in schema["fields"])
        case "array":
            return avro("long", len(value)) + b"".join(avro(schema["items"], item) for item in value) + b"\0"
        case "enum":
            return avro("long", schema["symbols"].index(value))
        case "string":
            return avro("long", len(value.encode())) + str(value).encode()
        case "double":
            return struct.pack("<d", value)
        case _:
            return varint(2 * value)


def write(directory: pathlib.Path) -> None:
    """Writes FORMAT.schema, and FORMAT.values as values_file.h reads it. Every call writes the same bytes."""
    r = random.Random(1)
    orders = [order(r) for _ in range(ORDERS)]
    encoded = {"json": [json.dumps(o, separators=(",", ":")).encode() for o in orders],
               "avro": [avro(SCHEMAS["avro"], o) for o in orders]}
    for name, values in encoded.items():
        (directory / f"{name}.schema").write_text(json.dumps(SCHEMAS[name]))
        (directory / f"{name}.values").write_bytes(b"".join(struct.pack(">I", len(value)) + value for value in values))
