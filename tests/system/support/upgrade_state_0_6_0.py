"""The state that release 0.6.0 added to a data directory and to a backup, for the tests in upgrade.py.

separate_state_upgrade.py has the state that needs a cluster of its own, or a slow check."""
import json
import re
from typing import Any

from gateway.objects import exists, put, send
from schemas.registry_references import schema

import node
from support.browser_sessions import PASSWORD, basic
from support.events_worker import numbers_of
from support.upgrade_state_0_5_0 import LOSES, StateOf050

LEO = f"leo:{PASSWORD}"
QUEUE = "/v1/topics/shop.leads/queues/callers"
VISITORS = {"kind": "Grant", "name": "visitors", "principals": ["ben"], "operations": ["read"], "topics": ["shop.visits"]}


def sales_topic(**more: Any) -> dict[str, Any]:
    return {"kind": "Topic", "name": "sales.calls", "team": "sales", "edition": 2027, "value": {"format": "bytes"}, **more}


class StateOf060:
    """Extends the state of 0.5.0, and uses its client."""

    def __init__(self, earlier: StateOf050) -> None:
        self.earlier = earlier
        self.ok, self.read, self.topic, self.run, self.apply_as = earlier.ok, earlier.read, earlier.topic, earlier.run, earlier.apply_as
        self.location = str(earlier.directory / "generations")
        self.remembers_access = False
        self.made: dict[str, Any] = {}

    @property
    def c(self) -> Any:
        return self.earlier.c

    def fill(self, with_edition: bool) -> None:
        names = [f"shop.{name}" for name in ("leads", "scans", "drafts")]
        self.ok("PUT", "/v1/users/leo", {"password": PASSWORD})
        self.c.apply_at_new_level([
            {"kind": "Team", "name": "sales", "members": ["leo"]},
            {"kind": "Producer", "name": "office", "team": "shop", "principals": ["admin", "anonymous"], "topics": [f"{name}*" for name in names]},
            {"kind": "Quota", "name": "sales", "principal": "team:sales", "storage": "1GiB", "partitions": 3},
            {"kind": "Grant", "name": "leads", "principals": ["team:sales"], "role": "consumer", "topics": ["shop.leads"], "groups": ["callers"]},
            {"kind": "Policy", "name": "drafts", "prefix": "shop.drafts", "defaults": {"key": {"partitioner": "any"}, "timestamp": {"past": "forever"}}},
            sales_topic(), self.topic("leads", queue={"dead_letters": "keep"}), self.topic("scans", attachments={"max_size": "1MiB", "unused": "30d"})])
        self.fill_team()
        self.fill_attachments()
        self.fill_references()
        self.fill_backups()
        self.c.kcat("-P", "-t", "shop.drafts", "-X", "transactional.id=finished", stdin='{"n": 2}\n')
        self.made["producer"] = self.finished_producer()
        self.c.topics += names
        if with_edition:
            self.run("upgrade", "--edition", "2027")
            self.delete_visited_topic()

    def fill_team(self) -> None:
        """The team holds a queue of another team's topic, and is charged for its dead letters."""
        def reject() -> bool:
            leo = {"token": False, "headers": basic("leo", PASSWORD)}
            for item in self.c.http("POST", f"{QUEUE}/take?from=earliest&wait=1s", **leo)[1].get("items", []):
                self.c.http("POST", f"{QUEUE}/reject", {"receipts": [item["receipt"]]}, **leo)
            return numbers_of(self.c.http("GET", "/v1/topics/shop.leads.dead.callers/records?from=earliest")[1].get("items", [])) == [0]

        self.made["token"] = self.run("token", "add", "team/sales/ci", login=LEO).strip()
        self.earlier.send("leads", {"n": 0})
        node.wait(reject, 120)

    def fill_attachments(self) -> None:
        self.made["named"], self.made["unnamed"] = (put(self.c, "shop.scans", data) for data in (b"named", b"unnamed"))
        assert send(self.c, "shop.scans", self.made["named"], line='{"n": 0}')

    def fill_references(self) -> None:
        self.ok("POST", "/subjects/amount/versions", schema("Amount", "cents"))
        self.ok("POST", "/subjects/bill/versions", schema("Bill", Amount="amount@1"))
        self.apply_as(None, {"kind": "Grant", "name": "bills", "principals": ["leo"], "operations": ["describe"], "topics": ["bill"]})

    def fill_backups(self) -> None:
        """The location has two topics of one name, and lacks the cluster's secrets. A group has an offset in the later topic."""
        self.apply_as(None, self.topic("drafts"))
        self.earlier.send("drafts", {"n": 0})
        self.run("backup", self.location, "--topic", "shop.drafts")
        self.run("delete", "topic", "shop.drafts", "--now", *LOSES)
        self.apply_as(None, self.topic("drafts"))
        self.earlier.send("drafts", {"n": 1})
        self.run("group", "reset", "editors", "--topic", "shop.drafts", "--to", "latest", "--execute")
        self.run("backup", self.location)

    def finished_producer(self) -> int:
        listed = json.loads(self.run("transaction", "list", "--all", "-o", "json"))
        return int(next(item["producer_id"] for item in listed if item["transactional_id"] == "finished"))

    def delete_visited_topic(self) -> None:
        """Releases 0.6.0 and 0.7.0 remember who had access to it only with their edition."""
        self.apply_as(None, self.topic("visits"), VISITORS)
        self.run("delete", "topic", "shop.visits", "--now", *LOSES)
        self.remembers_access = True

    def go_on_after_restore(self) -> None:
        """What a backup contains."""
        self.apply_as(self.made["token"], sales_topic(partitions=2))
        assert "quota.partitions" in self.apply_as(self.made["token"], sales_topic(partitions=3), code=1), "the dead letters count"
        assert self.read("shop.drafts") == [1, 2] and self.earlier.earlier.earlier.position("editors") == [1]
        assert exists(self.c, "shop.scans", self.made["named"]) and exists(self.c, "shop.scans", self.made["unnamed"])

        if not self.remembers_access:
            self.delete_visited_topic()
        assert self.c.http("GET", "/subjects/amount/versions/1", token=False, headers=basic("leo", PASSWORD))[0] == 200
        assert "inherits-access" in self.apply_as(None, self.topic("visits", team="sales"), VISITORS, code=1)

    def go_on(self) -> None:
        self.go_on_after_restore()
        assert "backup.no-secrets" in [finding["code"] for finding in self.ok("GET", "/v1/findings")["items"]]
        node.wait(lambda: "finished" in self.ok("GET", "/v1/unused?principal=anonymous&for=1s")["transactional_ids"]["examples"])
        self.c.kcat("-P", "-t", "shop.drafts", "-X", "transactional.id=finished", stdin='{"n": 3}\n')
        assert self.finished_producer() == self.made["producer"]

        self.run("delete", "topic", "shop.drafts", "--now", *LOSES)
        older = re.findall(r"shop\.drafts@[\w-]+", self.c.writ("restore", self.location, "--beside", "--dry-run", check=False).stderr)[0]
        self.run("restore", self.location, "--beside", "--topic", older)
        assert self.read("shop.drafts") == [0]
