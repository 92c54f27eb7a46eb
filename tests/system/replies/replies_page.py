"""The examples of the manual's page, and writ.overdue() of the pytest fixture's node."""
import contextlib
import json
import pathlib
import sys
import tempfile
import urllib.request
from collections.abc import Callable, Iterator
from typing import Any

from support.examples import example, examples
from support.shell import typed
from support.transcripts import assert_shown

from node import BINARY, ROOT, main, wait

sys.path.insert(0, f"{ROOT}/deploy/wheel")
from writ_broker.node import Node
from writ_broker.overdue import NotChecked, unanswered

PAGE = "docs/how-to/replies.md"
DOCUMENTS = """
{kind: Grant, name: payments, principals: ["team:payments", billing], role: consumer, topics: [shop.orders], groups: [billing]}
---
kind: Topic
name: shop.orders
team: shop
partitions: 1
value:
  format: json
  schema: {type: object, required: [order_id, total], properties: {order_id: {type: string, format: uuid}, total: {type: number, minimum: 1}}}
---
kind: Topic
name: payments.captured
team: payments
value: {format: json, schema: {type: object, properties: {order_id: {type: string}, cents: {type: integer, minimum: 1}}}}
---
{kind: Topic, name: payments.refused, team: payments, value: {format: json, schema: {type: object}}}
---
"""
KCAT = "kcat -q -F /dev/null -b $BOOTSTRAP"
CONSUME = f"{KCAT} -G billing -X auto.offset.reset=earliest -e shop.orders"


@contextlib.contextmanager
def started(within: str = "15m") -> Iterator[tuple[Node, Callable[[str], str]]]:
    with tempfile.TemporaryDirectory() as directory:
        documents = DOCUMENTS + example(PAGE, "producer").replace("within: 15m", f"within: {within}")
        pathlib.Path(directory, "documents.yaml").write_text(documents.replace(", format: uuid", "") if within != "15m" else documents)
        with contextlib.closing(Node(str(BINARY), ["-f", "documents.yaml"], pathlib.Path(directory))) as writ:
            yield writ, lambda lines: typed(lines, directory, WRIT_SERVER=writ["admin"], WRIT_TOKEN=writ["token"], BOOTSTRAP=writ["bootstrap"])


def send(writ: Node, topic: str, *values: object) -> None:
    request = urllib.request.Request(f"{writ['events']}/v1/topics/{topic}/records", json.dumps([{"value": v} for v in values]).encode(),
                                     {"Content-Type": "application/vnd.writ.records+json"})
    urllib.request.urlopen(request, timeout=60).close()


def order(number: int) -> dict[str, Any]:
    return {"order_id": f"o-{number}", "total": 5}


def failure_of(function: Callable[[], object]) -> str:
    try:
        function()
    except (AssertionError, LookupError, NotChecked) as error:
        return f"{type(error).__name__}: {error}"
    raise AssertionError("it did not fail")


def test_commands() -> None:
    with started(within="100ms") as (writ, shell):
        send(writ, "shop.orders", *map(order, (17, 18, 19, 20, 21)))
        send(writ, "payments.captured", {"order_id": "o-17", "cents": 500})
        send(writ, "payments.refused", {"order": {"id": "o-21"}})
        shell(f"""{CONSUME}
            echo '{json.dumps(order(19))}' | {KCAT} -P -t shop.orders.dead.billing -H 'writ-retry-reason=the bank is down'
            ! echo '{{"order_id": "o-20", "cents": 0}}' | {KCAT} -P -t payments.captured""")
        wait(lambda: "reply-rejected" in shell(example(PAGE, "list")))
        assert_shown(examples(PAGE, "output"), shell(example(PAGE, "list")))
        wait(lambda: "o-19" in writ.output(), seen=writ.output)
        shell(example(PAGE, "dismiss"))
        assert [(item.id, item.cause) for item in writ.overdue()] == [("o-19", "dead-letter"), ("o-20", "reply-rejected")]
        assert repr(writ.overdue("billing")[0]) == "<billing has not answered o-19 at shop.orders/0@2: dead-letter: the bank is down>"


def test_fixture() -> None:
    with started() as (writ, shell):
        assert writ.overdue() == []
        assert failure_of(lambda: writ.overdue("biling")) == "LookupError: no Producer named biling declares replies"
        send(writ, "shop.orders", *({"order_id": f"00000000-0000-4000-8000-{n:012}", "total": 5} for n in range(501)))
        assert [(item.offset, item.cause) for item in writ.overdue()] == [(n, "unread") for n in range(501)]
        writ.reset()
        assert writ.overdue() == []

        page: dict[str, Any] = {}
        exec(example(PAGE, "pytest"), page)  # noqa: S102
        for reply, failure in (f"| {KCAT} -P -t payments.captured", None), ("", "AssertionError: "):
            def serve(_: str, reply: str = reply) -> None:
                shell(f"{CONSUME} | jq -c '{{order_id}}' {reply}")
                Node.wait_for(writ, "billing")
            writ.wait_for = serve  # the service runs when the test waits for it
            if failure:
                assert failure_of(lambda: page["test_every_order_gets_its_payment"](writ, None)) == failure
            else:
                page["test_every_order_gets_its_payment"](writ, None)
            writ.reset()


def test_an_incomplete_list_is_an_error() -> None:
    def failure(state: str, why: str | None, unknown: int) -> tuple[str, bool]:
        relation = {"service": "billing", "to": "shop.orders", "state": state, "why": why, "unknown": unknown}
        try:
            unanswered(lambda *_, **__: {"items": [], "complete": not why, "unknown": unknown, "relations": [relation]}, None)
        except NotChecked as error:
            return str(error).splitlines()[1].strip(), error.is_temporary
        raise AssertionError("it did not fail")

    assert failure("waiting", "no leader", 0) == ("billing's replies to shop.orders: waiting: no leader", True)
    assert failure("stopped", "no permission", 0) == ("billing's replies to shop.orders: stopped: no permission", False)
    assert failure("checking", None, 2)[1] is False


if __name__ == "__main__":
    main(sys.modules[__name__])
