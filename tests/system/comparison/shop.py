"""The documents and steps that several scenarios use."""
import json
from typing import Any

from comparison import wire
from comparison.side import Side

LOSES = "--accept loses-records"
BREAKS = "--accept breaks-schema"
TEAM = {"kind": "Team", "name": "shop", "contact": "shop@example.com", "members": ["sam"]}
PRODUCER = {"kind": "Producer", "name": "web", "team": "shop", "topics": ["shop.*"], "principals": ["admin", "anonymous"]}
ORDER = {"type": "object", "required": ["id"], "additionalProperties": False,
         "properties": {"id": {"type": "string"}, "total": {"type": "number", "minimum": 0}, "email": {"type": "string"}}}
JSON = {"format": "json", "schema": ORDER}
PROTOBUF = {"format": "protobuf", "schema": """syntax = "proto3"; import "google/protobuf/timestamp.proto";
message Parcel { enum State { NEW = 0; SENT = 1; } string parcel_id = 1; int64 grams = 2; State state = 3; bytes label = 4;
  repeated float sides = 5; map<string, int32> counts = 6; google.protobuf.Timestamp sent = 7; oneof to { string home = 8; int32 box = 9; } }"""}
# The test key of RFC 8037, appendix A.
KEY = {"kty": "OKP", "crv": "Ed25519", "kid": "web/k1", "x": "11qYAYKxCrfVS_7TyWQHOg7hcvPapiMlrwIaaPcHURo",
       "d": "nWGxne_9WmC6hEr0kuwsxERJxWl7MmkZcDusAxyuf2A"}


def topic(name: str, value: dict[str, Any] | None = None, **more: Any) -> dict[str, Any]:
    return {"kind": "Topic", "name": f"shop.{name}", "team": "shop", "value": value or JSON, **more}


def row(*optional: str) -> dict[str, Any]:
    """An Avro schema."""
    return {"type": "record", "name": "Row",
            "fields": [{"name": "id", "type": "long"}, *({"name": name, "type": "string", "default": ""} for name in optional)]}


def order(number: int, **more: Any) -> str:
    return json.dumps({"id": f"o-{number}", "total": number, **more})


def open_shop(s: Side, *flags: str, name: str = "shop") -> None:
    s.start(name, *flags)
    s.connect()
    s.kafka("FindCoordinator", {"coordinator_keys": ["billing"]}, until=bool)
    s.apply(TEAM, PRODUCER, topic("orders", index=["/id"], description="Orders of the shop."))


def produce(s: Side, name: str, *numbers: int, **options: Any) -> None:
    s.kafka("Produce", wire.produce_request(name, wire.batch(s.record_time_ms, *(order(n).encode() for n in numbers))), 9, **options)


def commit(s: Side, group: str, name: str, offset: int) -> None:
    s.kafka("OffsetCommit", {"group_id": group, "topics": [{"name": name, "partitions": [{"committed_offset": offset}]}]}, until=bool)


def operate(s: Side, path: str, body: dict[str, Any]) -> str:
    """Starts an operation and waits for its result. Returns its path."""
    location = "/v1/operations/" + s.http(f"POST {path}", body, new="id")["id"]
    s.get(location, until=lambda operation: operation["state"] != "running")
    return location
