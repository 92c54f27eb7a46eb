"""The state that release 0.3.0 added to a data directory and to a backup, for the tests in upgrade.py."""
import hashlib
import json
import subprocess
from typing import Any

import node
from support import signing
from support.events_node import Events, Reply
from support.events_worker import numbers_of, report, take, take_exactly
from support.proving import prove, verify
from support.webhook_receiver import POLICY, Receiver

OBJECT = bytes(range(256)) * 2100  # two chunks
DIGEST = hashlib.sha256(OBJECT).hexdigest()
CLOUDEVENT = {"ce-specversion": "1.0", "ce-source": "/shop", "ce-type": "Sold"}
ROW = {"type": "record", "name": "Row", "fields": [{"name": "id", "type": "long"}]}
WRITER = {"type": "record", "name": "Derived", "fields": [{"name": "id", "type": "int"}]}


class StateOf030(Events):
    """Uses the admin listener, because an upgrade from an earlier release opens no events listener."""

    def __init__(self, cluster: Any, receiver: Receiver) -> None:
        self.c, self.receiver = cluster, receiver
        self.made: dict[str, Any] = {}

    def url(self, at: int | None = None, admin: bool = True) -> str:
        return str(self.c.me["admin"])

    def events(self, *args: Any, **options: Any) -> Reply:
        """Repeats the request while a partition has no leader."""
        replies: list[Reply] = []

        def is_served() -> bool:
            replies.append(Events.events(self, *args, token=self.c.status["token"], **options))
            return replies[-1].status != 503
        node.wait(is_served, seen=replies)
        return replies[-1]

    def ok(self, method: str, path: str, body: Any = None, headers: dict[str, str] | None = None) -> Any:
        reply = self.events(method, path, body, headers)
        assert reply.status < 300, (method, path, reply)
        return reply.json if reply.body else None

    def send(self, topic: str, number: int, header: str) -> Reply:
        """The Idempotency-Key makes it safe to repeat the request."""
        return self.events("POST", f"/v1/topics/{topic}/records?header={header}", {"n": number}, {"Idempotency-Key": f"key-{number}"})

    def send_event(self, event_id: str) -> Any:
        return self.ok("POST", "/v1/topics/shop.events/records", {"n": 1}, {**CLOUDEVENT, "ce-id": event_id})["records"][0]

    def read(self, topic: str, query: str = "from=earliest") -> list[int]:
        return numbers_of(self.events("GET", f"/v1/topics/{topic}/records?{query}").json["items"])

    def position(self, group: str) -> list[int]:
        return [o["committed"] for o in self.events("GET", f"/v1/groups/{group}").json["offsets"]]

    def traced(self, wanted: str) -> list[int]:
        return [item["offset"] for item in self.ok("GET", f"/v1/trace/{wanted}")["items"] if item["kind"] == "record"]

    def writer_id(self) -> int:
        return int(self.ok("POST", "/subjects/shop.rows-value/versions", {"schema": json.dumps(WRITER)})["id"])

    def documents(self) -> list[dict[str, Any]]:
        copies = {"partitions": 1, "replicas": len(self.c.status["nodes"])}

        def topic(name: str, **more: Any) -> dict[str, Any]:
            value = {"format": "json", "schema": {"type": "object"}}
            return {"kind": "Topic", "name": f"shop.{name}", "team": "shop", "value": value, **copies, **more}
        rows = {"format": "avro", "schema": ROW, "framing": "confluent", "accept": "resolvable", "tombstones": "allow"}
        return [{"kind": "Team", "name": "shop"}, POLICY,
                {"kind": "Producer", "name": "web", "team": "shop", "principals": ["admin"],
                 "topics": ["shop.files", "shop.jobs", "shop.events"]},
                {**signing.PRODUCER, "name": "signer", "topics": ["shop.signed"]},
                topic("files", attachments={"max_size": "1MiB", "unused": "30d"}),
                topic("jobs", queue={"dead_letters": "keep"}, index=["header:ticket"]),
                topic("events", once={"id": "cloudevent", "window": "1d"}),
                topic("rows", value=rows),
                signing.contract("shop.signed", **copies),
                self.receiver.hook("jobs", "shop.jobs", start="earliest")]

    def fill(self) -> None:
        self.c.apply_at_new_level(self.documents())
        self.ok("PUT", "/v1/topics/shop.files/objects", OBJECT)
        assert self.send("shop.files", 0, f"writ-object:sha256:{DIGEST}").status == 200
        for number in range(4):
            assert self.send("shop.jobs", number, f"ticket:t-{number}").status == 200
        done, delayed, dead = take_exactly(self, "workers", 3)
        for action, item in (("acknowledge", done), ("release?delay=1d", delayed), ("reject", dead)):
            assert report(self, "workers", action, [item]).status == 200
        self.send_event("first")
        self.made["cursor"] = self.ok("GET", "/v1/topics/shop.jobs/records?from=earliest&limit=3")["next"]
        self.made["ticket"] = self.ok("POST", "/v1/topics/shop.jobs/tickets", {"ttl": "1h"})["ticket"]
        self.made["writer"] = self.writer_id()
        self.made["secret"] = self.c.writ("webhook", "secret", "jobs").stdout
        self.made["audit key"] = self.c.writ("audit", "key").stdout.strip()
        self.fill_signed()
        node.wait(lambda: self.read("shop.jobs.dead.workers") == [2])
        node.wait(lambda: self.position("webhook.jobs") == [4] and self.traced("t-1") == [1])
        self.c.topics += [f"shop.{name}" for name in ("files", "jobs", "jobs.dead.workers", "events", "signed")]
        self.c.lists.append("/v1/webhooks")

    def fill_signed(self) -> None:
        """Two of three records that share a signature, and a proof of the first."""
        path = f"{self.c.base}/group.key"
        subprocess.run([node.BINARY, "key", "new", "--kid", "signer/k1", "--out", path], check=True, capture_output=True)
        self.c.writ("key", "add", "signer", "k1", "--public", path)
        *records, self.made["unsent"] = signing.signed(signing.writ_sign.Signer.from_file(path), "shop.signed", 3)
        assert [signing.post(self.c, record)["offset"] for record in records] == [0, 1]
        self.made["proof"] = prove(self.c, "shop.signed", 0)["path"]

    def go_on_after_restore(self) -> None:
        """What a backup contains."""
        assert self.events("GET", f"/v1/topics/shop.files/objects/{DIGEST}").body == OBJECT
        assert [self.send_event(event_id).get("duplicate") for event_id in ("first", "second")] == [True, None]
        assert numbers_of(take_exactly(self, "workers", 1)) == [3] and not take(self, "workers")
        assert self.writer_id() == self.made["writer"]
        assert signing.post(self.c, self.made["unsent"])["offset"] == 2
        node.wait(lambda: self.position("webhook.jobs") == [4] and self.traced("t-1") == [1])

    def go_on(self) -> None:
        self.go_on_after_restore()
        assert self.send("shop.jobs", 0, "ticket:t-0").headers["Idempotent-Replayed"]
        self.receiver.deliveries.clear()
        assert self.send("shop.jobs", 4, "ticket:t-4").status == 200
        assert self.read("shop.jobs", f"cursor={self.made['cursor']}") == [3, 4]
        by_ticket = self.c.http("GET", f"/v1/topics/shop.jobs/records?from=earliest&ticket={self.made['ticket']}", token=False)
        assert numbers_of(by_ticket[1]["items"]) == list(range(5)), by_ticket
        node.wait(lambda: self.receiver.numbers("jobs") == {4}, seen=lambda: self.receiver.numbers("jobs"))
        assert self.c.writ("webhook", "secret", "jobs").stdout == self.made["secret"]
        assert self.c.writ("audit", "key").stdout.strip() == self.made["audit key"]
        assert verify(self.made["proof"], self.made["audit key"])["signed_by"] == prove(self.c, "shop.signed", 1)["signed_by"]
