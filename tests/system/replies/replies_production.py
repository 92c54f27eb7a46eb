"""On three production nodes with kills, the list of overdue records equals a join of the topics, and names each cause.

An ID says what happens to its order, as in "dead-3" for a dead letter of the third round."""
import collections
import concurrent.futures
import contextlib
import itertools
import json
import math
import sys
import threading
import time
from collections.abc import Callable, Iterator
from datetime import datetime
from typing import Any, NamedTuple

from suites import needs, suite
from support.billing import (
    BILLING,
    CAPTURED,
    DEAD,
    GROUP,
    NODES,
    ORDERS,
    PATIENCE_S,
    REFUSED,
    RETRIES,
    Cluster,
    Reader,
    Transactions,
    Writer,
    order_in,
    payment,
    production,
    refusal,
)

from node import main, wait

CASE_DEFAULTS = needs("confluent")
WITHIN_S = 2
CLOCK_ERROR_S = 0.05
STALE_S = WITHIN_S + 1  # a reply that is so much earlier than its record is none
REPLIES = [{"to": ORDERS, "with": [{"topic": CAPTURED, "id": "/order"}, REFUSED], "id": "/order_id", "within": f"{WITHIN_S}s",
            "when": "value.total > 0"}]
LIST = "/v1/overdue?limit=1000"
# Partitions. The group never commits in UNREAD, neither in the topic nor in its retry topic.
PLANTED, STEADY, TRANSACTIONAL, UNREAD = range(4)
# The cause of each kind of order that stays overdue, and a part of its reason.
CAUSES = {
    "unread": ("unread", ""), "retrying": ("retrying", "bank is slow"), "dead": ("dead-letter", "card declined"),
    "redriven": ("retrying", ""), "rejected": ("reply-rejected", "rule.failed"), "quarantined": ("reply-rejected", "payload.invalid"),
    **dict.fromkeys(("silent", "twice", "retried", "aborted", "fenced", "future", "committed", "dropped"), ("no-reply", "")),
}


class Poll(NamedTuple):
    began: float
    ended: float
    body: dict[str, Any]


def place_of(item: dict[str, Any]) -> tuple[int, int]:
    return item["partition"], item["offset"]


def kind_of(order: str) -> str:
    return order.split("-")[0]


class Shop:
    def __init__(self, cluster: Cluster) -> None:
        self.cluster, self.group, self.round = cluster, Reader(cluster), 0
        self.web, self.billing = (Writer(cluster, user, **{"enable.idempotence": True}) for user in ("web", "billing"))
        self.careless = Writer(cluster, "billing")
        self.sent: dict[str, float] = {}  # no order with this ID was readable earlier
        self.answered: dict[str, float] = {}  # its reply was readable by then
        self.undecided: set[str] = set()  # their early reply may or may not count
        self.dismissed: set[tuple[int, int]] = set()
        self.redriven: set[str] = set()
        self.polls: list[Poll] = []

    def id(self, kind: str) -> str:
        return f"{kind}-{self.round}"

    def value(self, order: str, total: int = 5) -> bytes:
        return json.dumps({"order_id": order, "total": total}).encode()

    def order(self, kind: str, partition: int = PLANTED, **more: Any) -> str:
        self.sent.setdefault(order := self.id(kind), time.time())
        self.web.send(ORDERS, self.value(order), partition, **more)
        return order

    def answer(self, order: str, topic: str = CAPTURED, partition: int = PLANTED) -> None:
        self.billing.send(topic, (payment if topic == CAPTURED else refusal)(order), partition)
        self.answered[order] = time.time()

    def fail(self, order: str, topic: str, partition: int, reason: str) -> None:
        self.billing.send(topic, self.value(order), partition, headers={"writ-retry-reason": reason})

    def end(self, transactions: Transactions, topic: str, commit: bool) -> None:
        """Returns when the marker is stored."""
        held = self.group.end(topic, TRANSACTIONAL)
        transactions.end(commit)
        wait(lambda: self.group.end(topic, TRANSACTIONAL) > held, PATIENCE_S)

    def listed(self, is_wanted: Callable[[dict[str, Any]], object] = bool, path: str = LIST) -> dict[str, Any]:
        """The first complete list that satisfies the condition."""
        bodies: list[Any] = [None]

        def is_there() -> object:
            bodies[0] = body = self.cluster.get(path)
            return body and body["complete"] and is_wanted(body)
        wait(is_there, PATIENCE_S, lambda: bodies[0])
        return dict(bodies[0])

    def await_overdue(self, order: str) -> dict[str, Any]:
        body = self.listed(lambda body: any(item["id"] == order for item in body["items"]))
        return next(item for item in body["items"] if item["id"] == order)


def plant_answered(s: Shop) -> None:
    s.answer(s.order("paid"))
    s.answer(s.order("refused"), REFUSED)
    s.answer(s.order("past", timestamp=int((time.time() - 1800) * 1000)))
    s.order("repeated")
    s.answer(s.order("repeated", UNREAD))
    s.fail(s.order("recovered"), RETRIES, PLANTED, "bank is slow")
    s.answer(s.id("recovered"))

    began = time.time()
    s.answer(s.id("early"))
    s.order("early")
    s.listed()
    if time.time() - began > WITHIN_S - CLOCK_ERROR_S:
        s.undecided.add(s.id("early"))

    s.web.send(ORDERS, s.value(s.id("free"), total=0), PLANTED)
    s.web.send(ORDERS, None, PLANTED, key=s.id("tombstone"))
    s.web.send(ORDERS, b'{"total": 5}', PLANTED)


def plant_failures(s: Shop) -> None:
    for kind in "silent", "twice", "twice", "late", "dismissed":
        s.order(kind)
    s.order("future", timestamp=int((time.time() + 1800) * 1000))
    s.order("unread", UNREAD)
    s.fail(s.order("retrying"), RETRIES, UNREAD, "bank is slow")
    s.fail(s.order("retried"), RETRIES, PLANTED, "bank is slow")
    s.fail(s.order("redriven"), DEAD, UNREAD, "card declined")
    s.fail(s.order("rescued"), DEAD, UNREAD, "card declined")
    s.cluster.writ("sam", f"redrive {ORDERS} --group {GROUP}")
    s.redriven = {order for order in s.sent if kind_of(order) == "dead"}
    s.answer(s.id("rescued"))
    s.fail(s.order("dead"), RETRIES, PLANTED, "bank is slow")
    s.fail(s.id("dead"), DEAD, UNREAD, "card declined")
    assert s.careless.attempt(CAPTURED, payment(s.order("rejected"), cents=0), PLANTED)
    s.careless.send(REFUSED, refusal(s.order("quarantined"), why=7), PLANTED)


def plant_transactions(s: Shop, web: Transactions, billing: Transactions) -> None:
    web.begin(ORDERS, s.value(s.id("cancelled")), TRANSACTIONAL)
    s.end(web, ORDERS, commit=False)
    billing.begin(CAPTURED, payment(s.order("aborted")), TRANSACTIONAL)
    s.end(billing, CAPTURED, commit=False)
    billing.begin(CAPTURED, payment(s.order("atomic")), TRANSACTIONAL)
    s.end(billing, CAPTURED, commit=True)
    s.answered[s.id("atomic")] = time.time()


def outlast_deadlines(s: Shop, web: Transactions, billing: Transactions) -> None:
    """Two transactions stay open for longer than `within`. One has orders, and the other blocks a reply."""
    s.answer(s.id("stale"))
    s.listed()
    web.begin(ORDERS, s.value(s.id("slow")), TRANSACTIONAL)
    web.send(ORDERS, s.value(s.id("committed")), TRANSACTIONAL)
    billing.begin(CAPTURED, payment(s.id("nobody")), TRANSACTIONAL)
    s.answer(s.order("blocked"), partition=TRANSACTIONAL)
    time.sleep(STALE_S)
    s.sent[s.id("slow")] = s.sent[s.id("committed")] = time.time()
    s.end(web, ORDERS, commit=True)
    s.answer(s.id("slow"))
    s.end(billing, CAPTURED, commit=False)
    del s.answered[s.id("stale")]
    s.order("stale")


def resolve(s: Shop) -> None:
    # A checker that takes over knows times only as well as they were saved, and in doubt counts an early reply.
    s.undecided.add(s.await_overdue(s.id("stale"))["id"])
    s.await_overdue(s.id("late"))
    s.answer(s.id("late"))
    partition, offset = place_of(s.await_overdue(s.id("dismissed")))
    s.cluster.writ("sam", f"overdue billing --dismiss {ORDERS}/{partition}@{offset} --reason 'paid in cash'")
    s.dismissed.add((partition, offset))


def join(s: Shop) -> tuple[dict[tuple[int, int], str], int]:
    """The ID of each unanswered order by its place, and the number of orders without an ID."""
    records = s.group.export(ORDERS, CAPTURED, REFUSED)
    last_reply: dict[str | None, float] = collections.defaultdict(float)
    for topic in CAPTURED, REFUSED:
        for record in records[topic]:
            order = order_in(topic, record.value())
            last_reply[order] = max(last_reply[order], record.timestamp()[1] / 1000)
    unanswered, without_id = {}, 0
    for record in records[ORDERS]:
        if record.value() is None or json.loads(record.value())["total"] <= 0:
            continue
        if (order := order_in(ORDERS, record.value())) is None:
            without_id += 1
        elif last_reply[order] < s.sent[order] - WITHIN_S:
            unanswered[record.partition(), record.offset()] = order
    return unanswered, without_id


def compare(s: Shop) -> None:
    """No order is being sent. Once all are due, the list must be right without any further wait."""
    s.group.commit(ORDERS, PLANTED, STEADY, TRANSACTIONAL)
    s.group.commit(RETRIES, PLANTED)
    unanswered, without_id = join(s)
    wanted = {place: order for place, order in unanswered.items() if place not in s.dismissed and order not in s.undecided}
    body = s.listed(lambda body: body["pending"] == 0)
    items = [item for item in body["items"] if item["id"] not in s.undecided]
    assert len(items) == len(wanted) and {place_of(item): item["id"] for item in items} == wanted, (
        {(place_of(item), item["id"]) for item in items} ^ set(wanted.items()))
    assert (body["overdue"], body["unknown"], body["without_id"]) == (len(body["items"]), 0, without_id), body["relations"]
    assert [item["due"] for item in items] == sorted(item["due"] for item in items)
    assert body["relations"][0]["began"] == "declared", body["relations"]
    assert {kind_of(order) for order in wanted.values()} >= CAUSES.keys() - {"fenced", "dropped"}, wanted
    for item in items:
        cause, reason = CAUSES["redriven" if item["id"] in s.redriven else kind_of(item["id"])]
        is_hedged = not item["certain"] and len(s.cluster.up) < len(NODES)  # a ledger is missing
        assert is_hedged or (item["cause"] == cause and reason in (item["reason"] or "")), item
        assert (item["service"], item["team"], item["topic"], item["trace_id"]) == ("billing", "payments", ORDERS, item["id"]), item


def check_polls(s: Shop) -> None:
    assert any(poll.body["items"] for poll in s.polls)
    for poll in s.polls:
        assert poll.body["unknown"] == 0, poll.body["relations"]
        for item in poll.body["items"]:
            if item["id"] in s.undecided:
                continue
            assert item["id"] in s.sent, f"it needs no reply: {item}"
            deadline, answered = s.sent[item["id"]] + WITHIN_S - CLOCK_ERROR_S, s.answered.get(item["id"], math.inf)
            assert answered > deadline, f"it was answered in time: {item} {poll.body['relations']}"
            assert min(poll.ended, datetime.fromisoformat(item["due"]).timestamp()) > deadline, f"it was not due: {item}"
            assert answered > poll.began or not poll.body["complete"], f"it had its late reply: {item}"


@contextlib.contextmanager
def repeating(step: Callable[[], None], pause_s: float) -> Iterator[None]:
    stop = threading.Event()

    def repeat() -> None:
        while not stop.wait(pause_s):
            step()
    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        future = pool.submit(repeat)
        try:
            yield
        finally:
            stop.set()
        future.result()


def polling(s: Shop) -> contextlib.AbstractContextManager[None]:
    nodes = itertools.cycle(NODES)

    def poll() -> None:
        began = time.time()
        if body := s.cluster.get(LIST, at=next(nodes)):
            s.polls.append(Poll(began, time.time(), body))
    return repeating(poll, 0.1)


def trading(s: Shop, numbers: Iterator[int]) -> contextlib.AbstractContextManager[None]:
    """Orders and replies continue while nodes are killed. Every 25th order gets none."""
    def trade() -> None:
        number = next(numbers)
        order = s.order(f"{'steady' if number % 25 else 'dropped'}-{number}", STEADY)
        if number % 25:
            s.answer(order, (CAPTURED, REFUSED)[number % 2], (PLANTED, STEADY, UNREAD)[number % 3])
    return repeating(trade, 0.02)


def kill_checker(s: Shop) -> None:
    checker = s.listed()["relations"][0]["node"]
    s.cluster.kill(checker)
    s.listed(lambda body: body["relations"][0]["node"] != checker)


def kill_another(s: Shop) -> None:
    s.cluster.kill(s.listed()["relations"][0]["node"] % len(NODES) + 1)
    s.listed()


def kill_all(s: Shop) -> None:
    """A reply is in an open transaction, which the service's next instance aborts."""
    billing = Transactions(s.cluster, "billing")
    billing.begin(CAPTURED, payment(s.order("fenced")), TRANSACTIONAL)
    s.cluster.kill(*NODES)
    s.cluster.start()
    Transactions(s.cluster, "billing")


def play(*rounds: tuple[Callable[[Shop], None], ...]) -> None:
    """Each round plants every kind of order, and then has its faults."""
    with production() as cluster:
        s, numbers = Shop(cluster), itertools.count()
        s.web.send(ORDERS, s.value(s.id("undeclared"), total=0), PLANTED)
        (cluster.machines.dir / "billing.yaml").write_text(json.dumps(BILLING | {"replies": REPLIES}))
        cluster.writ("sam", "apply -f billing.yaml")
        with polling(s):
            for s.round, faults in enumerate(rounds, 1):
                web, billing = Transactions(cluster, "web"), Transactions(cluster, "billing")
                plant_answered(s)
                plant_failures(s)
                plant_transactions(s, web, billing)
                outlast_deadlines(s, web, billing)
                resolve(s)
                for fault in faults:
                    with trading(s, numbers):
                        fault(s)
                    compare(s)
                    cluster.start()
            compare(s)
        check_polls(s)
        printed = json.loads(cluster.writ("sam", "overdue billing -o json 2>/dev/null"))
        assert list(map(place_of, printed["items"])) == list(map(place_of, s.listed()["items"]))
        audited = cluster.get("/v1/audit?action=overdue.dismiss", user="administrator")["items"]
        assert [(entry["principal"], "paid in cash" in json.dumps(entry)) for entry in audited] == [("sam", True)] * len(rounds), audited
        s.group.client.close()


def test_one_round() -> None:
    play((kill_checker, kill_all))


@suite("soak")
def test_many_rounds() -> None:
    play(*[(kill_checker,), (kill_all, kill_checker), (kill_another, kill_all), (kill_checker, kill_checker)] * 2)


if __name__ == "__main__":
    main(sys.modules[__name__])
