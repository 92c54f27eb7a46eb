"""The state that release 0.4.0 added to a data directory and to a backup, for the tests in upgrade.py."""
from typing import Any

import node
from support.events_worker import numbers_of
from support.link_node import LinkNode
from support.tier_node import MOVES
from support.upgrade_state import StateOf030

OBJECTS = {"format": "json", "schema": {"type": "object", "properties": {"n": {"type": "integer"}, "user": {"type": "string"}}}}
QUEUE = "/v1/topics/shop.ruled/queues/holders"


def pair(*names: str) -> dict[str, Any]:
    """Only the recorded start of a schema version tells which order of the fields a record has."""
    return {"format": "avro", "schema": {"type": "record", "name": "Pair", "fields": [{"name": name, "type": "long"} for name in names]}}


class StateOf040:
    """Extends the state of 0.3.0, and uses its client. `source` stands for a Kafka cluster."""

    def __init__(self, earlier: StateOf030, source: LinkNode) -> None:
        self.earlier, self.source = earlier, source
        self.ok, self.read, self.receiver = earlier.ok, earlier.read, earlier.receiver

    @property
    def c(self) -> Any:
        return self.earlier.c

    def topic(self, name: str, **more: Any) -> dict[str, Any]:
        return {"kind": "Topic", "name": f"shop.{name}", "team": "shop", "value": OBJECTS, "replicas": len(self.c.status["nodes"]), **more}

    def send(self, name: str, number: int, **more: Any) -> int:
        return int(self.earlier.events("POST", f"/v1/topics/shop.{name}/records", {"n": number, **more}, {"Idempotency-Key": f"key-{number}"}).status)

    def local_start(self) -> int:
        return int(self.ok("GET", "/v1/topics/shop.tiered/offsets")["items"][0]["tier"]["local_start"] or 0)

    def fill(self) -> None:
        names = [f"shop.{name}" for name in ("ruled", "people", "tiered", "pairs")]
        self.source.produce("linked", ['{"n": 0}'])
        self.c.apply_at_new_level([
            {"kind": "Producer", "name": "service", "team": "shop", "principals": ["admin", "anonymous"], "topics": names, "groups": ["holders"]},
            {"kind": "Grant", "name": "staff", "issuer_groups": ["staff"], "role": "viewer"},
            {"kind": "Policy", "name": "linked", "prefix": "linked", "governance": "optional"},
            {"kind": "Policy", "name": "cdc", "prefix": "cdc.", "adopt": {"team": "shop", "event": "change"}},
            {"kind": "Link", "name": "old", "source": {"kind": "kafka", "servers": [self.source.kafka], "tls": "off"}, "topics": ["linked"]},
            self.topic("ruled", rules=[{"name": "small", "expression": "value.n < 10"}], key={"canonical": True}),
            self.topic("people", index=["/user"], personal={"mode": "label", "fields": ["/user"], "subject": "/user"}),
            self.topic("tiered", retention=MOVES),
            self.topic("pairs", value={**pair("n", "m"), "compatibility": "NONE"}),
            self.receiver.hook("paused", "shop.ruled", start="earliest", rate=100, retry=["1s"])])
        self.ok("PUT", "/v1/webhooks/paused/headers", {"headers": ["X-Shop: one"]})
        self.ok("POST", "/v1/webhooks/paused/pause")
        assert {self.send("ruled", 0), self.send("pairs", 0, m=9),
                self.send("people", 0, user="ann"), self.send("people", 1, user="bob")} == {200}
        self.c.produce("shop.tiered", ['{"n": 0}'])  # with an Idempotency-Key, it would stay on the disk
        self.c.apply_at_new_level([self.topic("pairs", value={**pair("m", "n"), "compatibility": "NONE"})])
        assert self.send("pairs", 1, m=9) == 200
        assert numbers_of(self.ok("POST", f"{QUEUE}/take?from=earliest&wait=60s&lock=5m")["items"]) == [0]
        self.c.writ("erase", "--subject", "ann", "--reference", "DSR-1", "--accept", "loses-records")
        node.wait(lambda: self.local_start() == 1)
        node.wait(lambda: self.c.consume("linked") == ['{"n": 0}'], seen=lambda: self.ok("GET", "/v1/links/old/status"))
        self.c.topics += [*names, "linked"]
        self.c.lists.append("/v1/links")

    def go_on_after_restore(self) -> None:
        """What a backup contains."""
        assert [self.send("ruled", 10), self.send("ruled", 1)] == [422, 200]
        assert [self.read(f"shop.{name}") for name in ("people", "pairs", "tiered")] == [[1], [0, 1], [0]]
        assert self.ok("GET", "/v1/erasures/1")["reference"] == "DSR-1"
        assert 1 in [erasure["id"] for erasure in self.ok("GET", "/v1/erasures/export")["erasures"]]

    def go_on(self) -> None:
        self.go_on_after_restore()
        assert not self.receiver.of("paused")
        self.ok("POST", "/v1/webhooks/paused/resume")
        node.wait(lambda: self.receiver.numbers("paused") == {0, 1})
        assert {delivery.headers["X-Shop"] for delivery in self.receiver.of("paused")} == {"one"}
        assert 1 in numbers_of(self.ok("POST", f"{QUEUE}/take?max=2&wait=60s")["items"])
        self.source.produce("linked", ['{"n": 1}'])
        self.c.produce("shop.tiered", ['{"n": 1}'])
        node.wait(lambda: self.local_start() == 2 and len(self.c.consume("linked")) == 2, 120)
