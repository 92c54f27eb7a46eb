"""The state that release 0.7.0 added to a data directory and to a backup, for the tests in upgrade.py."""
from typing import Any

from kafka import KafkaAdminClient
from kafka.admin import NewTopic

import node
from support.browser_sessions import PASSWORD, basic
from support.upgrade_state_0_6_0 import LEO, StateOf060

OVERDUE = "/v1/overdue?service=clerk"
STATE_TOPIC = "shop.clerk-state"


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
             "internal": ["shop.clerk-*"], "replies": [{"to": names[0], "with": names[1:], "id": "/n", "within": "1s"}]}])
        self.apply_as(LEO, deny("by-team"))
        admin = KafkaAdminClient(bootstrap_servers=self.c.kafka.split(","))
        admin.create_topics([NewTopic(STATE_TOPIC, 1, len(self.c.status["nodes"]))])
        admin.close()
        self.c.produce(STATE_TOPIC, ["state"])
        self.await_overdue()
        self.c.produce("shop.questions", ['{"n": 0}', '{"n": 1}', '{"n": 2}'])
        self.c.produce("shop.answers", ['{"n": 0}'])
        self.await_overdue("1", "2")
        self.run("overdue", "clerk", "--dismiss", "shop.questions/0@1", "--reason", "answered by hand")
        self.await_overdue("2")
        self.c.topics += [*names, STATE_TOPIC]

    def await_overdue(self, *ids: str) -> None:
        def is_listed() -> bool:
            page = self.c.http("GET", OVERDUE)[1]
            return bool(page["complete"]) and sorted(item["id"] for item in page["items"]) == list(ids)
        node.wait(is_listed, 120, lambda: self.c.http("GET", OVERDUE)[1])

    def go_on_after_restore(self) -> None:
        """What a backup contains: a team may end only its own deny, and an internal topic takes its application's records."""
        leo = {"token": False, "headers": basic("leo", PASSWORD)}
        assert "change.waits" in str(self.c.http("DELETE", "/v1/grants/by-administrator", **leo)[1])
        assert self.c.http("DELETE", "/v1/grants/by-team", **leo)[0] == 204
        self.c.produce(STATE_TOPIC, ["more"])
        assert self.c.consume(STATE_TOPIC) == ["state", "more"]

    def go_on(self) -> None:
        self.go_on_after_restore()
        self.await_overdue("2")
        self.c.produce("shop.answers", ['{"n": 2}'])
        self.await_overdue()
