"""The IDs of webhook messages and idempotency keys survive restores; cursors do not."""
import sys
import time

from support.backups import Place, backup, restore
from support.events_node import EventsNode
from support.raw_client import Client
from support.webhook_receiver import POLICY, Receiver, apply, writ

from node import main, wait

TOPIC, TIME_MS = "shop.a", int(time.time() * 1000)


def post(n: EventsNode, number: int) -> bool:
    """Whether the request was recognised as a repeat."""
    headers = {"Idempotency-Key": f"key-{number}", "Content-Type": "application/json"}
    replies = []
    wait(lambda: replies.append(n.events("POST", f"/v1/topics/{TOPIC}/records", f'{{"n": {number}}}', headers)) or replies[-1].status != 503)
    assert replies[-1].status in (200, 201), replies[-1].body
    return "Idempotent-Replayed" in replies[-1].headers


def put(n: EventsNode, number: int) -> None:
    """All such records have the same timestamp."""
    with Client(n) as client:
        client.produce(TOPIC, 0, [(None, b'{"n": %d}' % number)], TIME_MS)


def ids(n: EventsNode, count: int) -> dict[int, str]:
    """Has all records delivered again."""
    with Receiver() as r:
        n.http("DELETE", "/v1/webhooks/w")
        apply(n, POLICY, r.hook("w", TOPIC, start="earliest"))
        wait(lambda: len(r.numbers("w")) == count, seen=lambda: r.numbers("w"))
        assert n.http("DELETE", "/v1/webhooks/w")[0] in (200, 204)
        wait(lambda: n.http("DELETE", "/v1/groups/webhook.w")[0] in (200, 204, 404))
        return {d.json["n"]: d.headers["webhook-id"] for d in r.of("w")}


def first_life(n: EventsNode, where: str, save=backup) -> dict[int, str]:
    n.make_topic(TOPIC)
    assert not post(n, 1) and post(n, 1)
    save(n, where)
    put(n, 2)
    return ids(n, 2)


def second_life(n: EventsNode, where: str, before: dict[int, str]) -> dict[int, str]:
    restore(n, where)
    assert post(n, 1)
    put(n, 3)
    now = ids(n, 2)
    assert now[1] == before[1] and now[3] != before[2], (before, now)
    return now


def test_ids_survive_restores() -> None:
    with Place() as place:
        with EventsNode() as n:
            first = first_life(n, place / "1")
            cursor = n.events("GET", f"/v1/topics/{TOPIC}/records?from=earliest", token=n.status["token"]).json["next"]
        with EventsNode() as n:
            second = second_life(n, place / "1", first)
            assert b"recreated" in n.events("GET", f"/v1/topics/{TOPIC}/records?cursor={cursor}", token=n.status["token"]).body
            backup(n, place / "2")
            for applied_again in False, True:
                writ(n, "delete", "topic", TOPIC, "--now", "--accept", "loses-records")
                if applied_again:
                    n.make_topic(TOPIC)
                restore(n, place / "2", "--beside", "--topic", TOPIC)
                assert post(n, 1) and ids(n, 2) == second


if __name__ == "__main__":
    main(sys.modules[__name__])
