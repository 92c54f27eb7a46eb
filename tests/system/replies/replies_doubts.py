"""What the list of overdue records says when replies cannot be seen or records are gone, and its metrics."""
import json
import re
import sys
import time
from collections.abc import Callable
from typing import Any

from suites import suite
from support.backups import Place, backup, restore
from support.command_line import apply, writ
from support.events_node import EventsCluster, EventsNode

from node import main, wait

CASE_DEFAULTS = suite("gate")
ORDERS, PAYMENTS = "shop.orders", "shop.payments"
VALUE = {"format": "json", "schema": {"type": "object", "properties": {"id": {"type": "string"}}}}
WITHIN_S = 0.5


def declare(n: Any, within_s: float = WITHIN_S) -> None:
    apply(n, {"kind": "Producer", "name": "billing", "team": "shop", "topics": [PAYMENTS],
              "groups": ["billing"], "replies": [{"to": ORDERS, "with": [PAYMENTS], "id": "/id", "within": f"{int(within_s * 1000)}ms"}]})


def set_up(n: Any, within_s: float = WITHIN_S, **orders: Any) -> None:
    n.make_topic(ORDERS, value=VALUE, **orders)
    n.make_topic(PAYMENTS, value=VALUE)
    declare(n, within_s)


def send(n: Any, topic: str, *ids: str) -> None:
    n.produce(topic, [json.dumps({"id": one}) for one in ids])


def listed(n: Any, is_wanted: Callable[[dict[str, Any]], object] = lambda body: body["complete"]) -> dict[str, Any]:
    bodies: list[Any] = [None]

    def is_there() -> object:
        status, bodies[0], _ = n.http("GET", "/v1/overdue")
        return status == 200 and is_wanted(bodies[0])
    wait(is_there, seen=lambda: bodies[0])
    return dict(bodies[0])


def all_due(n: Any) -> dict[str, Any]:
    return listed(n, lambda body: body["complete"] and not body["pending"])


def ids(body: dict[str, Any]) -> list[str]:
    return [item["id"] for item in body["items"]]


def test_a_reply_partition_without_a_leader() -> None:
    with EventsCluster() as c:
        c.make_topic(ORDERS, value=VALUE)
        c.make_topic(PAYMENTS, value=VALUE, replicas=1, min_insync_replicas=1)
        declare(c)
        send(c, ORDERS, "before")
        assert ids(all_due(c)) == ["before"]
        only = c.partition(PAYMENTS)["leader"]
        c.call("kill", only)
        wait(lambda: c.leaders(ORDERS)[0] not in (only, -1, None))
        send(c, ORDERS, "during")
        sent = time.monotonic()

        def has_waited(body: dict[str, Any]) -> bool:
            assert "during" not in ids(body) and body["overdue"] <= 1 and not body["unknown"], body
            return body["relations"][0]["state"] == "waiting" and time.monotonic() > sent + 4 * WITHIN_S
        body = listed(c, has_waited)
        assert not body["complete"] and PAYMENTS in body["relations"][0]["why"], body
        assert PAYMENTS in writ(c, "overdue")
        c.call("start", only, "--wait")
        assert ids(all_due(c)) == ["before", "during"]


def test_replies_that_are_deleted_unseen() -> None:
    """The reply comes and goes while the service may not read it."""
    with EventsNode() as n:
        set_up(n, within_s=3600)
        apply(n, {"kind": "Grant", "name": "clients", "principals": ["anonymous"], "role": "owner", "topics": ["shop.*"]})
        writ(n, "access", "on", "--accept", "no-administrator")
        send(n, ORDERS, "paid")
        listed(n, lambda body: body["pending"] == 1)
        apply(n, {"kind": "Grant", "name": "deny", "effect": "deny", "principals": ["team:shop"], "operations": ["read"], "topics": [PAYMENTS]})
        assert not listed(n, lambda body: body["relations"][0]["state"] == "stopped")["complete"]
        send(n, PAYMENTS, "paid")
        writ(n, "topic", "cut", PAYMENTS, "--partition", "0", "--before", "1", "--accept", "loses-records")
        writ(n, "delete", "grant", "deny")
        declare(n)
        body = all_due(n)
        assert (ids(body), body["overdue"], body["unknown"]) == ([], 0, 1), body
        assert "unknown" in writ(n, "overdue")
        n.kill()
        n.start()
        body = all_due(n)
        assert (ids(body), body["unknown"]) == ([], 1), body
        time.sleep(2 * WITHIN_S)  # until then, a deleted reply could be an early one
        send(n, ORDERS, "unpaid")
        assert ids(all_due(n)) == ["unpaid"]


def test_all_ids_of_a_record_are_read() -> None:
    """A batch of orders has more IDs than a bookmark can tell apart, and one settlement answers all but three."""
    everything = [f"o-{i}" for i in range(9000)]
    unpaid = ["o-1200", "o-8500", "o-8999"]
    with EventsNode() as n:
        for name in ORDERS, PAYMENTS:
            n.make_topic(name, value={"format": "json", "schema": {"type": "object", "properties": {"id": {"type": "array"}}}})
        declare(n)
        n.produce(ORDERS, [json.dumps({"id": everything + unpaid})])
        n.produce(PAYMENTS, [json.dumps({"id": [one for one in everything if one not in unpaid]})])
        for _ in range(2):
            body = listed(n, lambda body: body["complete"] and body["overdue"] == len(unpaid))
            assert (sorted(ids(body)), body["unknown"], body["pending"]) == (unpaid, 0, 0), body
            time.sleep(3)  # a bookmark is stored
            n.kill()
            n.start()


def test_records_that_cannot_be_decoded_are_unknown() -> None:
    with EventsNode() as n:
        for name in ORDERS, PAYMENTS:
            n.make_topic(name, value=VALUE, mode="shadow")
        declare(n, 3600)
        n.produce(ORDERS, ['{"id": "cut', '{"id": "perhaps-paid"}'])
        n.produce(PAYMENTS, ['{"id": "perhaps-pa'])
        wait(lambda: n.http("GET", "/v1/overdue?pending=true")[1]["unknown"] == 2)
        declare(n)
        for _ in range(2):
            body = all_due(n)
            assert (ids(body), body["overdue"], body["unknown"], body["without_id"]) == ([], 0, 2, 0), body
            wait(lambda: f"billing may not have sent 2 replies to {ORDERS}" in writ(n, "status"))
            n.kill()
            n.start()


def test_an_erased_record_leaves_the_list() -> None:
    with EventsNode() as n:
        set_up(n, index=["/id"], personal={"mode": "label", "fields": ["/id"], "subject": "/id"})
        send(n, ORDERS, "c-1", "c-2-erased", "c-3")
        assert ids(all_due(n)) == ["c-1", "c-2-erased", "c-3"]
        writ(n, "erase", "--subject", "c-2-erased", "--reference", "request-1", "--accept", "loses-records")
        assert ids(listed(n)) == ["c-1", "c-3"]
        assert listed(n, lambda body: body["overdue"] == 2)["unknown"] == 0
        n.kill()
        n.start()
        body = all_due(n)
        assert (ids(body), body["overdue"], body["unknown"]) == (["c-1", "c-3"], 2, 0), body


def test_a_restore_begins_again() -> None:
    with Place() as place:
        with EventsNode() as n:
            set_up(n)
            send(n, ORDERS, "saved")
            assert all_due(n)["relations"][0]["began"] == "declared"
            backup(n, place / "backup")
        with EventsNode() as n:
            restore(n, place / "backup")
            body = all_due(n)
            assert (ids(body), body["unknown"], body["relations"][0]["began"]) == ([], 0, "restored"), body
            assert "restore" in writ(n, "overdue")
            send(n, ORDERS, "new")
            assert ids(all_due(n)) == ["new"]


def series(n: Any) -> dict[str, float]:
    lines = re.findall(r"(?m)^(writ_repl(?:ies|y)_\w+)\{(.*)\} (\S+)$", n.http("GET", "/metrics")[1])
    assert all(labels.startswith(f'service="billing",team="shop",topic="{ORDERS}"') for _, labels, _ in lines), lines
    return {name: float(value) for name, _, value in lines if not name.endswith(("_bucket", "_sum"))}


def overdue_findings(n: Any) -> list[tuple[str, str]]:
    findings = n.http("GET", "/v1/findings")[1]["items"]
    return [(o["name"], o["detail"]) for finding in findings if finding["code"] == "replies.overdue" for o in finding["objects"]]


def test_metrics_status_and_findings() -> None:
    with EventsNode() as n:
        assert not series(n)
        set_up(n)
        send(n, ORDERS, "paid", "unpaid")
        send(n, PAYMENTS, "paid")
        n.produce(ORDERS, ["{}"])
        wanted = {"writ_replies_checking": 1, "writ_replies_overdue": 1, "writ_replies_pending": 0, "writ_replies_unknown": 0,
                  "writ_replies_without_id_total": 1, "writ_reply_seconds_count": 1}
        wait(lambda: series(n) == wanted, seen=lambda: series(n))
        assert f"billing has not sent 1 reply to {ORDERS} in time (writ overdue billing)" in writ(n, "status")
        assert overdue_findings(n) == [("billing", f"1 reply to {ORDERS} is overdue")], overdue_findings(n)
        send(n, PAYMENTS, "unpaid")
        wait(lambda: series(n)["writ_replies_overdue"] == 0, seen=lambda: series(n))
        assert "billing" not in writ(n, "status") and not overdue_findings(n)
        writ(n, "delete", "producer", "billing")
        wait(lambda: not series(n), seen=lambda: series(n))


if __name__ == "__main__":
    main(sys.modules[__name__])
