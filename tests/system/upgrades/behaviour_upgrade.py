"""Objects keep the results of the release that they come from (docs/reference/behaviour.md)."""
import json
import shutil
import subprocess
import sys
import types
import uuid
from typing import Any

from suites import needs
from support.backups import Place, backup, restore
from support.kafka_messages import Connection
from support.releases import CLUSTER_LEVELS, MAIN, Upgraded, files_of
from support.standby_node import SiteNode
from support.webhook_receiver import POLICY, Receiver, apply, status_of

import node

EARLIER = {"once_compare": "id", "decoding": "newest", "empty_any": "fields", "proxy_decimals": "detect",
           "cloudevent_data": "decoded", "share.assignment": "all"}
CURRENT = {"once_compare": "content", "decoding": "writer", "empty_any": "empty", "proxy_decimals": "bytes",
           "cloudevent_data": "stored", "share.assignment": "divided"}
OPTIONS = {"Topic": ("once_compare", "decoding", "empty_any", "proxy_decimals"), "Webhook": ("cloudevent_data",)}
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


def origin(c: Any, path: str) -> str:
    return str(served(c, "GET", f"/v1/{path}").get("behaviour", {}).get("origin", "current"))


def command_of(release: str, c: Any, *words: str) -> str:
    return subprocess.run([files_of(release)[0], *words, "--data", c.data], check=True, stdout=subprocess.PIPE, text=True).stdout


def upgrade(c: Upgraded, number: int = 1) -> None:
    c.restart(number)
    node.wait(lambda: CLUSTER_LEVELS[MAIN] in c.levels())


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
        c.writ("group", "reset", self.name, "--share", "--topic", f"shop.{self.name}.events", "--to", "earliest", "--execute")
        return self

    def delete(self, c: Upgraded) -> None:
        for d in self.documents():
            c.writ("delete", d["kind"].lower(), d["name"], "--accept", "loses-records")
        with Connection(c) as k:
            assert k.call("DeleteGroups", {"groups_names": [self.name]})["results"][0]["error_code"] == 0

    def set(self, c: Any, values: dict[str, str]) -> None:
        apply(c, *({**d, "behaviour": {o: values[o] for o in OPTIONS[d["kind"]]}} if values else d for d in self.documents()))
        setting = {"name": "share.assignment", "config_operation": 0 if values else 1, "value": values.get("share.assignment")}
        with Connection(c) as k:
            k.call("IncrementalAlterConfigs", {"resources": [{"resource_type": GROUP_RESOURCE, "resource_name": self.name, "configs": [setting]}]})

    def setting(self, c: Any) -> str:
        resource = {"resource_type": GROUP_RESOURCE, "resource_name": self.name, "configuration_keys": ["share.assignment"]}
        with Connection(c) as k:
            return str(k.call("DescribeConfigs", {"resources": [resource]})["results"][0]["configs"][0]["value"].decode())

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
        served(c, "POST", f"/topics/shop.{self.name}.prices", {"records": [{"value": {"price": "2", "day": "2026-01-31", "note": tag}}]},
               {"Content-Type": "application/vnd.kafka.avro.v2+json"})
        node.wait(lambda: self.last(c, "prices")["note"] == tag)
        node.wait(lambda: counts.append(self.partitions_of_second_member(c)) or counts[-1])
        node.wait(lambda: any(d.json["id"] == tag for d in self.receiver.deliveries))
        event = next(d.json for d in self.receiver.deliveries if d.json["id"] == tag)
        return {"once_compare": {True: "id", "once.id-reused": "content"}[repeat.get("duplicate") or repeat["code"]],
                "decoding": {"B": "newest", "A": "writer"}[self.last(c, "pairs")["a"]],
                "empty_any": {("typeUrl", "value"): "fields", (): "empty"}[tuple(self.last(c, "boxes")["item"])],
                "proxy_decimals": {2: "detect", 0.5: "bytes"}[float(self.last(c, "prices")["price"])],
                "cloudevent_data": {12: "decoded", "GA==": "stored"}[event.get("data_base64") or event["data"]["total"]],
                "share.assignment": {2: "all", 1: "divided"}[counts[-1]]}

    def expect(self, c: Any, wanted: dict[str, str]) -> None:
        found = self.results(c)
        assert found == wanted, (self.name, found)

    def expect_restored(self, c: Any, wanted: dict[str, str]) -> None:
        c.writ("webhook", "secret", self.name, "--rotate")
        self.expect(c, wanted)


@needs("0.3.0")
def test_objects_of_0_3_0_keep_their_results() -> None:
    with Upgraded(1, "0.3.0") as c:
        old = Shop("old").create(c)
        old.expect(c, EARLIER)
        exported = command_of("0.3.0", c, "export")
        c.restart(1)
        new = Shop("new").create(c)
        old.expect(c, EARLIER)
        c.writ("apply", "-f", "-", stdin=exported)
        assert not apply(c, *old.documents())["changed"]
        apply(c, *({**d, "description": "Changed."} for d in old.documents()))
        c.restart(1, stop="kill")
        for shop, wanted, other in ((old, EARLIER, CURRENT), (new, CURRENT, EARLIER)):
            shop.set(c, other)
            shop.expect(c, other)
            shop.set(c, {})
            shop.expect(c, wanted)
            assert shop.setting(c) == wanted["share.assignment"]
            read = json.loads(c.writ("read", f"shop.{shop.name}.pairs", "--from", "start", "-o", "json").stdout)
            assert read["value"] == shop.last(c, "pairs")
            for words in (("describe", "webhook", shop.name), ("describe", "group", shop.name), ("get", "topic", f"shop.{shop.name}.pairs")):
                assert ("results of release 0.3.0" in c.writ(*words).stderr) == (shop is old), words
        plain = c.writ("export")
        assert "behaviour" not in plain.stdout and "--behaviour" in plain.stderr
        pinned = c.writ("export", "--behaviour").stdout
        old.delete(c)
        old.create(c).expect(c, CURRENT)
        c.writ("apply", "-f", "-", stdin=pinned)
        old.expect(c, {**EARLIER, "share.assignment": "divided"})
        new.expect(c, CURRENT)


@needs("0.3.0", "0.4.0")
def test_objects_that_0_4_0_has_served_keep_its_results() -> None:
    with Place() as place, Upgraded(1, "0.3.0") as c, Upgraded(1, MAIN) as restored:
        shop = Shop("old").create(c)
        c.restart(1, "0.4.0")
        node.wait(lambda: 3 in c.levels())
        shop.expect(c, CURRENT)
        command_of("0.3.0", c, "backup", place / "b")
        upgrade(c)
        shop.expect(c, CURRENT)
        restore(restored, place / "b")
        shop.expect_restored(restored, CURRENT)


@needs("0.3.0")
def test_backups_keep_the_origin_0_3_0() -> None:
    with Place() as place:
        with Upgraded(1, "0.3.0") as c:
            old = Shop("old").create(c)
            apply(c, old.topic("gone", {"format": "bytes"}))
            command_of("0.3.0", c, "backup", place / "first")
            c.writ("delete", "topic", "shop.old.gone", "--accept", "loses-records")
            command_of("0.3.0", c, "backup", place / "first")
            shutil.copytree(place / "first", place / "continued")
            upgrade(c)
            backup(c, place / "continued")
        with Upgraded(1, MAIN) as c:
            restore(c, place / "continued")
            assert origin(c, "topics/shop.old.gone") == origin(c, "groups/old") == origin(c, "webhooks/old") == "earlier"
        with Upgraded(1, MAIN) as c:
            restore(c, place / "first")
            assert origin(c, "topics/shop.old.gone") == "earlier"
            old.expect_restored(c, EARLIER)
            new = Shop("new").create(c)
            backup(c, place / "second")
            old.delete(c)
            c.writ("group", "reset", "old", "--share", "--topic", "shop.new.events", "--to", "earliest", "--execute")
            restore(c, place / "first", "--beside")
            old.expect_restored(c, {**EARLIER, "share.assignment": "divided"})
            old.delete(c)
            restore(c, place / "second", "--beside", "--topic", "shop.old.events")
            assert origin(c, "topics/shop.old.events") == origin(c, "groups/old") == "earlier"
        with Upgraded(1, MAIN) as c:
            restore(c, place / "second")
            old.expect_restored(c, EARLIER)
            new.expect_restored(c, CURRENT)


@needs("0.3.0")
def test_a_rolling_upgrade_and_a_standby_keep_the_results() -> None:
    with Upgraded(3, "0.3.0") as c, SiteNode("--as-standby") as standby:
        old = Shop("old").create(c)
        c.restart(1)
        c.restart(2)
        old.expect(c, EARLIER)
        assert c.http("POST", "/v1/apply", {"documents": [{**old.documents()[1], "behaviour": {"decoding": "writer"}}]})[0] in (409, 422)
        upgrade(c, 3)
        old.expect(c, EARLIER)
        new = Shop("new").create(c)
        standby.link_site([n["admin"] for n in c.status["nodes"]], c.writ("token", "add", "site", "--role", "standby").stdout.strip())
        standby.await_health("healthy")
        for number in (1, 2, 3):
            c.call("kill", number)
        standby.fail_over()
        old.expect(standby, EARLIER)
        new.expect(standby, CURRENT)


@needs("0.3.0")
def test_a_503_uses_an_attempt_of_a_webhook_of_0_3_0() -> None:
    shop = Shop("old")

    def outcome(c: Upgraded, name: str) -> str:
        """Of a single 503 that follows an accepted request."""
        statuses = iter([200, 503])
        shop.receiver.respond[f"/{name}"] = lambda _: next(statuses, 200)
        shop.receiver.deliveries.clear()
        for n in (1, 2):
            shop.send(c, name, {"n": n})
            node.wait(lambda n=n: n in shop.receiver.numbers(name))
        node.wait(lambda: [o["lag"] for o in served(c, "GET", f"/v1/groups/webhook.{name}")["offsets"]] == [0])
        return str(next(a["outcome"] for a in status_of(c, name)["attempts"] if a["status"] == 503))

    def create(c: Upgraded, name: str) -> None:
        c.apply_at_new_level([*BASE, POLICY, shop.topic(name, {"format": "bytes"}), shop.receiver.hook(name, f"shop.old.{name}", start="earliest")])

    with Upgraded(1, "0.3.0") as c:
        create(c, "old")
        assert outcome(c, "old") == "failed"
        upgrade(c)
        create(c, "new")
        assert [outcome(c, "old"), outcome(c, "new")] == ["failed", "postponed"]


@needs("0.3.0")
def test_more_groups_of_0_3_0_than_one_request_lists() -> None:
    with Upgraded(1, "0.3.0") as c:
        shop = Shop("old").create(c)
        names = [f"g{n}" for n in range(450)] + ["\0/" + "x" * 1022]
        with Connection(c) as k:
            for name in names:
                beat = {"group_id": name, "member_id": "a", "member_epoch": 0, "subscribed_topic_names": ["t"]}
                node.wait(lambda beat=beat: k.call("ShareGroupHeartbeat", beat)["error_code"] == 0)
        upgrade(c)
        for shop.name in (f"new{n}" for n in range(200)):
            node.wait(lambda: shop.setting(c) == "divided")
        for shop.name in names:
            assert shop.setting(c) == "all", shop.name


@needs("0.1.0", "0.2.0")
def test_topics_of_the_first_two_releases() -> None:
    for release in ("0.1.0", "0.2.0"):
        with Place() as place, Upgraded(1, release) as c:
            shop = Shop("old")
            apply(c, *BASE, shop.topic("outbox", {"format": "json", "schema": {"type": "object"}}))
            if release == "0.2.0":
                command_of(release, c, "backup", place / "b")
                with Upgraded(1, MAIN) as restored:
                    restore(restored, place / "b")
                    assert origin(restored, "topics/shop.old.outbox") == "earlier"
            upgrade(c)
            # Schema versions are recorded once the registry has imported those of the contracts.
            node.wait(lambda: c.http("POST", "/subjects/loose-value/versions", {"schema": '"long"'})[0] == 200)
            shop.create(c).expect(c, {**CURRENT, "once_compare": "id"})


if __name__ == "__main__":
    node.main(sys.modules[__name__])
