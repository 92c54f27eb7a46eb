"""Webhooks while a cluster is upgraded from release 0.2.0."""
import json
import sys

from suites import needs
from support.webhook_receiver import POLICY, Receiver, produce, status_of

from node import main, wait
from upgrades.events_upgrade import UpgradedEvents


@needs("0.2.0")
def test_webhooks_wait_for_every_node() -> None:
    with Receiver() as r, UpgradedEvents(3, "0.2.0") as c:
        c.make_topic("shop.a", partitions=3)
        produce(c, "shop.a", range(30))
        documents = [POLICY, r.hook("a", "shop.a", start="earliest")]

        def rejection(node: int, some: list[object]) -> str:
            status, body = c.at(node, "POST", "/v1/apply", {"documents": some})[:2]
            assert status >= 400, body
            return json.dumps(body)

        def is_told_to_upgrade() -> bool:
            """A controller of 0.2.0 knows no webhooks. Restarting node 3 moves that role to another node."""
            if all("nodes.older" in rejection(node, some) for node in (1, 2) for some in (documents, documents[:1], documents[1:])):
                return True
            c.restart(3, "0.2.0")
            return False

        for upgraded in (1, 2):
            c.restart(upgraded)
            for node in (1, 2, 3):
                rejection(node, documents)
        wait(is_told_to_upgrade, 180, lambda: rejection(1, documents))
        assert c.at(1, "GET", "/v1/webhooks")[1]["items"] == []
        c.restart(3)
        wait(lambda: c.at(1, "POST", "/v1/apply", {"documents": documents})[0] == 200)
        wait(lambda: r.numbers("a") == set(range(30)), seen=lambda: status_of(c, "a"))


if __name__ == "__main__":
    main(sys.modules[__name__])
