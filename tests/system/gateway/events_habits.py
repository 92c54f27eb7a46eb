"""What web developers and their tools do by habit, and expect to work or to be explained."""
import json
import sys

from support.events_node import EventsNode
from support.events_reader import Stream, apply, page, path_of, values, writ

from node import main, wait

JSON = {"Content-Type": "application/json"}
CUSTOMER = {"type": "record", "name": "Customer", "fields": [{"name": "id", "type": ["null", "string"]}]}
BOX = {"type": "record", "name": "Box", "fields": [{"name": "Box", "type": "int"}]}
AVRO = {"type": "record", "name": "Order", "fields": [
    {"name": "customer", "type": [CUSTOMER, "null"]},
    {"name": "tags", "type": ["null", {"type": "map", "values": "int"}]},
    {"name": "box", "type": ["null", BOX]},
    {"name": "either", "type": ["null", "int", "long"]}]}
PROTO = """syntax = "proto3"; import "google/protobuf/timestamp.proto";
message Order {
  enum State { NEW = 0; DONE = 1; }
  message Line { int32 n = 1; }
  bool paid = 1; State state = 2; string customer_id = 3; repeated Line lines = 4; map<string, int32> tags = 5;
  optional int32 rating = 6; oneof by { string card = 7; string cash = 8; } google.protobuf.Timestamp at = 9;
  repeated int32 sizes = 10; bytes note = 11; int64 id = 12;
}"""


def send(n: EventsNode, topic: str, value: object) -> None:
    reply = n.events("POST", path_of(topic), json.dumps(value), JSON)
    assert reply.status == 200, reply


def check_stored_again(n: EventsNode, topic: str) -> None:
    """What was read can be sent again, and gives the same bytes."""
    before = page(n, topic, raw="true")
    assert n.events("POST", path_of(topic, envelope="true"), n.events("GET", path_of(topic)).body, JSON).status == 200
    again = page(n, topic, raw="true", cursor=before["next"])
    assert [item["value_base64"] for item in again["items"]] == [item["value_base64"] for item in before["items"]]


def shared() -> EventsNode:
    return EventsNode()


def test_optional_avro_fields(n: EventsNode) -> None:
    n.make_topic("shop.avro", value={"format": "avro", "schema": AVRO})
    plain = {"customer": {"id": "c-17"}, "tags": {"a": 1}, "box": None, "either": None}
    wrapped = {"customer": None, "tags": {"map": {"map": 1}}, "box": {"Box": {"Box": 2}}, "either": {"long": 3}}
    for value in plain, wrapped:
        send(n, "shop.avro", value)
    assert values(n, "shop.avro") == [plain, wrapped]
    assert values(n, "shop.avro", where="/customer/id=c-17") == [plain]
    assert '{"string":"c-17"}' in writ(n, "read", "shop.avro", "--from", "start", "-o", "json")
    check_stored_again(n, "shop.avro")


def test_protobuf_zero_values(n: EventsNode) -> None:
    n.make_topic("shop.proto", value={"format": "protobuf", "schema": PROTO})
    zero = {"paid": False, "state": "NEW", "customerId": "", "lines": [], "tags": {}, "sizes": [], "note": "", "id": "0"}
    full = zero | {"paid": True, "state": "DONE", "lines": [{"n": 0}], "tags": {"a": 0}, "rating": 0, "cash": "",
                   "at": "2026-01-31T09:30:00Z", "sizes": [0, 1]}
    for value in {}, full:
        send(n, "shop.proto", value)
    assert values(n, "shop.proto") == [zero, full]
    assert values(n, "shop.proto", where=["/paid=false", "/state=NEW"]) == [zero]
    check_stored_again(n, "shop.proto")


def test_output_of_jq(n: EventsNode) -> None:
    n.make_topic("shop.jq", value={"format": "json", "schema": {}})
    sent = [{"n": 1, "lines": [{"a": "}\n{"}, {}]}, [[1], [2]], {"n": 3}]
    text = "".join(json.dumps(value, indent=indent) + "\r\n" for value, indent in zip(sent, (0, 0, 2), strict=True))
    assert writ(n, "send", "shop.jq", stdin=text) == "3 stored\n"
    assert values(n, "shop.jq") == sent


def test_polyfill_reconnects(n: EventsNode) -> None:
    """A polyfill repeats its first URL and appends lastEventId."""
    n.make_topic("shop.sse")
    start = page(n, "shop.sse")["next"]
    for value in 1, 2:
        send(n, "shop.sse", {"n": value})
    first = Stream(n, "shop.sse", cursor=start, lastEventId="")
    event = first.next()
    second = Stream(n, "shop.sse", cursor=start, lastEventId=event.id)
    assert (event.data["value"], second.value()) == ({"n": 1}, {"n": 2})
    first.close()
    second.close()


def test_form_upload(n: EventsNode) -> None:
    n.make_topic("shop.files", attachments={"max_size": "1MiB"})
    form = b'--b\r\nContent-Disposition: form-data; name="f"\r\n\r\ndata\r\n--b--\r\n'
    reply = n.events("PUT", "/v1/topics/shop.files/objects", form, {"Content-Type": "Multipart/Form-Data; boundary=b"})
    assert reply.problem == (415, "media-type.unsupported"), reply
    reply = n.events("PUT", "/v1/topics/shop.files/objects", form, {"content-encoding": "identity", "Content-Encoding": "gzip"})
    assert reply.problem == (415, "encoding.unsupported"), reply


def test_removed_quota(n: EventsNode) -> None:
    n.make_topic("shop.quota")
    apply(n, "{kind: Quota, name: slow, principal: anonymous, produce: 1KiB}")
    send(n, "shop.quota", "x" * 100000)
    assert n.events("POST", path_of("shop.quota"), "1", JSON).status == 429
    writ(n, "delete", "quota", "slow")
    n.make_topic("shop.later")
    wait(lambda: n.events("GET", path_of("shop.later")).status == 200)  # the gateway has seen the deletion
    send(n, "shop.quota", 1)


def test_a_plain_listing_ends(n: EventsNode) -> None:
    n.make_topic("shop.list")
    send(n, "shop.list", 1)

    def get(**query: str) -> dict:
        return json.loads(n.events("GET", path_of("shop.list", **query)).body)
    last = get(cursor=get()["next"])
    assert last["items"] == [] and last["next"] is None, last
    assert get(cursor=get(from_="earliest")["next"])["next"]
    send(n, "shop.list", 2)
    assert [item["offset"] for item in get(cursor=last["newer"])["items"]] == [1]


if __name__ == "__main__":
    main(sys.modules[__name__])
