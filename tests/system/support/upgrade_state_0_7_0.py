"""The state that release 0.7.0 added to a data directory and to a backup, for the tests in upgrade.py."""
from typing import Any

import node
from support.browser_sessions import PASSWORD, basic
from support.kafka_messages import Connection
from support.upgrade_state_0_6_0 import LEO, StateOf060

OVERDUE = "/v1/overdue?service=clerk"
APPLICATION, STATE_TOPIC = "team/market/web", "market.app-state"


def deny(name: str) -> dict[str, Any]:
    return {"kind": "Grant", "name": name, "principals": ["eve"], "topics": ["sales.calls"], "operations": ["read"], "effect": "deny"}


class StateOf070:
    """Extends the state of 0.6.0, and uses its client."""

    def __init__(self, earlier: StateOf060) -> None:
        self.earlier = earlier
        self.ok, self.topic, self.run, self.apply_as = earlier.ok, earlier.topic, earlier.run, earlier.apply_as

    @property
    def c(self) -> Any:
        return self.earlier.c

    def fill(self) -> None:
        names = ["shop.questions", "shop.answers"]
        self.c.apply_at_new_level([
            self.topic("questions"), self.topic("answers"), deny("by-administrator"),
            {"kind": "Producer", "name": "clerk", "team": "shop", "principals": ["admin", "anonymous"], "topics": names, "groups": ["clerk"],
             "replies": [{"to": names[0], "with": names[1:], "id": "/n", "within": "1s"}]},
            {"kind": "Producer", "name": "market.app", "team": "market", "principals": [APPLICATION], "groups": ["market.app"], "internal": ["market.app-*"]}])
        self.apply_as(LEO, deny("by-team"))
        with Connection(self.c, self.c.status["token"]) as k:
            created = k.call("CreateTopics", {"topics": [{"name": STATE_TOPIC, "num_partitions": 1, "replication_factor": -1}], "timeout_ms": 60000})
        assert created["topics"][0]["error_code"] == 0, created
        self.await_overdue()
        self.c.produce("shop.questions", ['{"n": 0}', '{"n": 1}', '{"n": 2}'])
        self.c.produce("shop.answers", ['{"n": 0}'])
        self.await_overdue("1", "2")
        self.run("overdue", "clerk", "--dismiss", "shop.questions/0@1", "--reason", "answered by hand")
        self.await_overdue("2")
        self.c.topics += names

    def await_overdue(self, *ids: str) -> None:
        def is_listed() -> bool:
            page = self.c.http("GET", OVERDUE)[1]
            return bool(page["complete"]) and sorted(item["id"] for item in page["items"]) == list(ids)
        node.wait(is_listed, 120, lambda: self.c.http("GET", OVERDUE)[1])

    def go_on_after_restore(self) -> None:
        """What a backup contains: a team may end only its own deny, and an internal topic is private to its application."""
        leo = {"token": False, "headers": basic("leo", PASSWORD)}
        assert "change.waits" in str(self.c.http("DELETE", "/v1/grants/by-administrator", **leo)[1])
        assert self.c.http("DELETE", "/v1/grants/by-team", **leo)[0] == 204
        allowed = [self.ok("GET", f"/v1/access/can?principal={who}&operation=read&resource=topic&name={STATE_TOPIC}")["allowed"]
                   for who in (APPLICATION, "anonymous")]
        assert allowed == [True, False] and self.ok("GET", f"/v1/topics/{STATE_TOPIC}"), allowed

    def go_on(self) -> None:
        self.go_on_after_restore()
        self.await_overdue("2")
        self.c.produce("shop.answers", ['{"n": 2}'])
        self.await_overdue()
