"""Objects of release 0.3.0, whose results release 0.7.0 still gave, get the present ones. `writ upgrade` lists them."""
import subprocess
import sys
import types
import uuid
from typing import Any

from suites import needs
from support.backups import Place, restore
from support.kafka_messages import Connection
from support.release_commands import run
from support.releases import MAIN, Upgraded
from support.webhook_receiver import POLICY, Receiver, apply

import node

EARLIER = {"once_compare": "id", "decoding": "newest", "empty_any": "fields",
           "cloudevent_data": "decoded", "share.assignment": "all"}
CURRENT = {"once_compare": "content", "decoding": "writer", "empty_any": "empty",
           "cloudevent_data": "stored", "share.assignment": "divided"}
BASE = [{"kind": "Team", "name": "shop"},
        {"kind": "Producer", "name": "web", "team": "shop", "topics": ["shop.*"], "principals": ["admin"]}]
DECIMAL = {"type": "bytes", "logicalType": "decimal", "precision": 20, "scale": 2}
BOX = 'syntax = "proto3"; import "google/protobuf/any.proto"; message Box { google.protobuf.Any item = 1; }'
GROUP_RESOURCE = 32


def avro(**fields: Any) -> dict[str, Any]:
    return {"format": "avro", "compatibility": "NONE",
            "schema": {"type": "record", "name": "Row", "fields": [{"name": n, "type": t} for n, t in fields.items()]}}


def served(c: Any, method: str, path: str, body: Any = None, headers: dict[str, str] | None = None) -> Any:
    """Repeats the request while a partition has no leader."""
    replies: list[Any] = []
    node.wait(lambda: replies.append(c.http(method, path, body, headers=headers)[:2]) or replies[-1][0] != 503, seen=replies)
    return replies[-1][1]


class Shop:
    """Topics, a webhook and a share group, whose options are found from what a client gets."""

    def __init__(self, name: str) -> None:
        self.name, self.receiver = name, Receiver()

    def topic(self, name: str, value: dict[str, Any], **more: Any) -> dict[str, Any]:
        return {"kind": "Topic", "name": f"shop.{self.name}.{name}", "team": "shop", "value": value, "partitions": 1, "replicas": 1, **more}

    def documents(self) -> list[dict[str, Any]]:
        return [self.receiver.hook(self.name, f"shop.{self.name}.events", format="cloudevent", start="earliest"),
                self.topic("events", avro(total="long"), partitions=2),
                self.topic("outbox", {"format": "json", "schema": {"type": "object"}}, once={"header": "batch-id"}),
                self.topic("pairs", avro(b="string", a="string")),
                self.topic("boxes", {"format": "protobuf", "schema": BOX}),
                self.topic("prices", avro(price=DECIMAL, day={"type": "int", "logicalType": "date"}, note="string"))]

    def send(self, c: Any, topic: str, body: Any, headers: dict[str, str] | None = None) -> Any:
        return served(c, "POST", f"/v1/topics/shop.{self.name}.{topic}/records", body, headers)["records"][0]

    def last(self, c: Any, topic: str) -> Any:
        path = f"/v1/topics/shop.{self.name}.{topic}/records?from=earliest"
        node.wait(lambda: served(c, "GET", path)["items"])
        return served(c, "GET", path)["items"][-1].get("value")

    def create(self, c: Upgraded) -> "Shop":
        first = [{**d, "value": avro(a="string", b="string")} if d["name"].endswith("pairs") else d for d in self.documents()]
        c.apply_at_new_level([*BASE, POLICY, *first])
        self.send(c, "pairs", {"a": "A", "b": "B"})
        self.send(c, "boxes", "\n\0", {"Content-Type": "application/octet-stream"})
        apply(c, *self.documents())
        subprocess.run([c.program, "group", "reset", self.name, "--share", "--topic", f"shop.{self.name}.events", "--to", "earliest", "--execute",
                        "--data", c.data], check=True, capture_output=True)
        return self

    def keep_earlier_results(self, c: Any) -> None:
        """With the options that remain."""
        apply(c, {**self.documents()[0], "behaviour": {"cloudevent_data": "decoded"}})
        setting = {"name": "share.assignment", "config_operation": 0, "value": "all"}
        with Connection(c) as k:
            k.call("IncrementalAlterConfigs", {"resources": [{"resource_type": GROUP_RESOURCE, "resource_name": self.name, "configs": [setting]}]})

    def partitions_of_second_member(self, c: Any) -> int:
        coordinator = served(c, "GET", f"/v1/groups/{self.name}")["coordinator"]
        at = types.SimpleNamespace(kafka=next(n["kafka"] for n in c.status["nodes"] if n["id"] == coordinator))
        with Connection(at) as k:
            beats = [k.call("ShareGroupHeartbeat", {"group_id": self.name, "member_id": member, "member_epoch": epoch,
                                                    "subscribed_topic_names": [f"shop.{self.name}.events"]})
                     for epoch in (0, -1) for member in "ab"]
        return 0 if any(b["error_code"] for b in beats) else len(beats[1]["assignment"]["topic_partitions"][0]["partitions"])

    def results(self, c: Any) -> dict[str, str]:
        tag, counts = uuid.uuid4().hex, []
        self.send(c, "events", {"total": 12}, {"ce-specversion": "1.0", "ce-id": tag, "ce-source": "/shop", "ce-type": "Sold"})
        _, repeat = (self.send(c, "outbox", f'{{"attempt":{n}}}\n' * 2, {"Content-Type": "application/x-ndjson", "batch-id": tag}) for n in (1, 2))
        node.wait(lambda: counts.append(self.partitions_of_second_member(c)) or counts[-1])
        node.wait(lambda: any(d.json["id"] == tag for d in self.receiver.deliveries))
        event = next(d.json for d in self.receiver.deliveries if d.json["id"] == tag)
        return {"once_compare": {True: "id", "once.id-reused": "content"}[repeat.get("duplicate") or repeat["code"]],
                "decoding": {"B": "newest", "A": "writer"}[self.last(c, "pairs")["a"]],
                "empty_any": {("typeUrl", "value"): "fields", (): "empty"}[tuple(self.last(c, "boxes")["item"])],
                "cloudevent_data": {12: "decoded", "GA==": "stored"}[event.get("data_base64") or event["data"]["total"]],
                "share.assignment": {2: "all", 1: "divided"}[counts[-1]]}

    def expect(self, c: Any, wanted: dict[str, str]) -> None:
        found = self.results(c)
        assert found == wanted, (self.name, found)


@needs("0.3.0", "0.7.0")
def test_objects_of_0_3_0_are_listed_and_get_the_present_results() -> None:
    with Upgraded(1, "0.3.0") as c:
        old, kept = Shop("old").create(c), Shop("kept").create(c)
        old.expect(c, EARLIER)
        c.restart_all("0.7.0")
        Shop("new").create(c)
        kept.keep_earlier_results(c)
        old.expect(c, EARLIER)
        told = run(MAIN, c, "upgrade", "--dry-run").stdout
        listed = told[told.index("release 0.3.0"):told.index("Topics that keep")]
        for text in ("Topic shop.old.outbox: a `once` ID", "Topic shop.old.pairs: records are decoded", "Topic shop.old.boxes: an empty",
                     "Topic shop.old.prices: the REST Proxy", "Webhook old will deliver", "Webhook old will adapt", "Share group old will"):
            assert text in listed, (text, listed)
        assert "new" not in listed and not any(text in listed for text in ("Webhook kept will deliver", "group webhook.", "pairs: the REST")), listed
        c.restart_all()
        old.expect(c, CURRENT)
        kept.expect(c, {**CURRENT, "cloudevent_data": "decoded", "share.assignment": "all"})


@needs("0.3.0")
def test_a_backup_of_0_3_0_gets_the_present_results() -> None:
    with Place() as place, Upgraded(1, "0.3.0") as c, Upgraded(1, MAIN) as restored:
        shop = Shop("old").create(c)
        run("0.3.0", c, "backup", place / "b")
        restore(restored, place / "b")
        restored.writ("webhook", "secret", shop.name, "--rotate")
        shop.expect(restored, CURRENT)


if __name__ == "__main__":
    node.main(sys.modules[__name__])
