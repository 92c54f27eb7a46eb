"""The surplus of a resynced site that takes over again."""
import sys
from typing import Any

from masks.personal_stale import (
    GUARDED,
    RECORD,
    apply,
    fetch,
    fill,
    held_alarm,
    mask,
    shows,
    topic,
)
from suites import suite
from support.standby_node import SiteNode, pair

import node

CASE_DEFAULTS = suite("gate")


def masked_fields(n: Any) -> Any:
    return n.http("GET", f"/v1/topics/{GUARDED}")[1]["document"]["personal"]["fields"]


def test_a_failover_holds_an_untruncated_surplus() -> None:
    with pair(SiteNode, SiteNode, "--governance", "on") as (a, b):
        fill(a)
        a.command("access", "on", "--accept", "no-administrator")
        a.produce(GUARDED, [RECORD.replace("c-1", "c-2")])
        node.wait(lambda: shows(b, GUARDED, b"c-2"))
        b.kill()
        mask(a)
        a.produce(GUARDED, ['{"id": "c-3", "email": "bob@example.org"}'])
        a.kill()
        b.start()
        b.fail_over()
        assert not held_alarm(b)

        # Without clearance, the link copies the catalogue, but neither copies nor truncates this topic.
        apply(b, topic(GUARDED, index=[], personal={"mode": "mask", "fields": ["/id"]}))
        b.command("delete", "grant", "site")
        a.start()
        a.await_role("deposed")
        a.command("link", "resync", "site", "--save", f"{a.base}/surplus")
        node.wait(lambda: masked_fields(a) == ["/id"])
        b.kill()

        warnings = a.command("link", "failover", "site", "--accept", "loses-records", "--save", f"{a.base}/left-out").stderr
        assert fetch(a, GUARDED) is None, fetch(a, GUARDED)
        assert "keeps clients out" in warnings and "failover" in held_alarm(a)
        assert "bob@" in a.command("read", GUARDED, "--from", "start").stdout
        apply(a, topic(GUARDED, index=[], personal={"mode": "mask", "fields": ["/id", "/email"]}))
        a.command("restore", "--open")
        node.wait(lambda: shows(a, GUARDED, b"{"))
        assert not shows(a, GUARDED, b"bob@")


if __name__ == "__main__":
    node.main(sys.modules[__name__])
