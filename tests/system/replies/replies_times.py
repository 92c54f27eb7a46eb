"""Replies that count although much time lies between the moments at which the records are written and seen."""
import json
import sys
import time
from datetime import datetime
from typing import Any

from suites import suite
from support.command_line import apply, writ
from support.events_node import EventsNode
from support.raw_client import Client, Transactions

from node import main, wait

CASE_DEFAULTS = suite("gate")
ORDERS, PAYMENTS = "shop.orders", "shop.payments"
VALUE = {"format": "json", "schema": {"type": "object", "properties": {"id": {"type": "string"}}}}
WITHIN_S = 0.3


def set_up(n: Any) -> None:
    n.make_topic(ORDERS, value=VALUE, partitions=1)
    n.make_topic(PAYMENTS, value=VALUE, partitions=1)
    apply(n, {"kind": "Producer", "name": "billing", "team": "shop", "topics": [PAYMENTS], "principals": ["anonymous"],
              "groups": ["billing"], "replies": [{"to": ORDERS, "with": [PAYMENTS], "id": "/id", "within": f"{int(WITHIN_S * 1000)}ms"}]})
    overdue(n)


def value(record_id: str) -> bytes:
    return json.dumps({"id": record_id}).encode()


def overdue(n: Any) -> list[str]:
    """Waits until all earlier records are due, and all earlier replies too old for the next record."""
    bodies: list[Any] = [None]

    def has_checked(until: float) -> bool:
        body = bodies[0] = n.http("GET", "/v1/overdue")[1]
        return bool(body["complete"]) and datetime.fromisoformat(body["relations"][0]["checked"]).timestamp() > until
    wait(lambda: has_checked(0), seen=lambda: bodies[0])
    until = time.time() + 2 * WITHIN_S
    wait(lambda: has_checked(until), seen=lambda: bodies[0])
    assert (bodies[0]["pending"], bodies[0]["unknown"]) == (0, 0), bodies[0]
    return [item["id"] for item in bodies[0]["items"]]


def test_long_transactions() -> None:
    with EventsNode() as n, Client(n) as client:
        set_up(n)
        writer = Transactions(client, "writer")
        # A consumer that reads uncommitted records answers an order behind an open transaction.
        writer.produce(ORDERS, value("together"))
        writer.produce(PAYMENTS, value("together"))
        client.produce(ORDERS, 0, [(None, value("behind")), (None, value("unpaid"))])
        client.produce(PAYMENTS, 0, [(None, value("behind"))])
        assert overdue(n) == []
        writer.end()
        wait(lambda: overdue(n))
        assert overdue(n) == ["unpaid"]

        # A reply comes when it is committed.
        writer.produce(PAYMENTS, value("slow"))
        client.produce(PAYMENTS, 0, [(None, value("too-early"))])
        overdue(n)
        client.produce(ORDERS, 0, [(None, value("slow")), (None, value("too-early"))])
        assert overdue(n) == ["unpaid", "slow", "too-early"]
        writer.end()
        wait(lambda: overdue(n) == ["unpaid", "too-early"], seen=lambda: overdue(n))


def test_a_topic_is_created_again_while_checking_is_stopped() -> None:
    with EventsNode() as n, Client(n) as client:
        set_up(n)
        apply(n, {"kind": "Grant", "name": "clients", "principals": ["anonymous"], "role": "owner", "topics": ["shop.*"]})
        writ(n, "access", "on", "--accept", "no-administrator")
        apply(n, {"kind": "Grant", "name": "deny", "effect": "deny", "principals": ["team:shop", "anonymous"], "operations": ["read"],
                  "topics": [PAYMENTS]})
        wait(lambda: n.http("GET", "/v1/overdue")[1]["relations"][0]["state"] == "stopped")
        writ(n, "delete", "topic", ORDERS, "--now", "--accept", "loses-records", "--accept", "breaks-reader")
        n.make_topic(ORDERS, value=VALUE, partitions=1)
        client.produce(ORDERS, 0, [(None, value("paid")), (None, value("unpaid"))])
        client.produce(PAYMENTS, 0, [(None, value("paid"))])
        time.sleep(2 * WITHIN_S)  # the reply is older than `within` when checking begins again
        writ(n, "delete", "grant", "deny")
        assert overdue(n) == ["unpaid"]


if __name__ == "__main__":
    main(sys.modules[__name__])
