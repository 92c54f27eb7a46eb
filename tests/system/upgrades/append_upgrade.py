"""A node of release 0.2.0 has no Append request: writ redrive uses Produce, and writ restore asks for an upgrade."""
import json
import sys
from typing import Any

from suites import needs
from support.backup_shop import ORDERS, TEAM, WEB, apply, run
from support.backups import Place, backup, restore
from support.releases import RECORD, Upgraded, files_of

import node


def released_node() -> node.Node:
    program, tool = files_of("0.2.0")
    released = node.Node("--governance", "optional", env={"WRIT_BINARY": program})
    released.tool = tool
    return released


def at_least(total: int) -> dict[str, Any]:
    schema = {"type": "object", "properties": {"total": {"minimum": total}}}
    return {**ORDERS, "partitions": 1, "value": {"format": "json", "schema": schema}}


def orders(*totals: int) -> list[str]:
    return [json.dumps({"total": total}) for total in totals]


def records(n: node.Node, topic: str) -> str:
    return str(n.kcat("-C", "-t", topic, "-o", "beginning", "-e", "-q", "-f", RECORD).stdout)


@needs("0.2.0")
def test_redrive_through_0_2_0() -> None:
    with released_node() as old:
        def redrive(*words: str) -> tuple[int, int, list[str]]:
            told = json.loads(run(old, "redrive", "shop.orders", "-o", "json", *words))
            return told["accepted"], told["refused"], [reason["why"] for reason in told["reasons"]]

        apply(old, TEAM, WEB, at_least(0))
        old.produce("shop.orders", orders(1, -1, -9, -2))
        apply(old, at_least(-5))
        reasons = ["payload.invalid at /total: must be >= -5"]
        assert redrive("--dry-run") == (2, 1, reasons)
        assert old.consume("shop.orders") == orders(1)
        assert old.consume("shop.orders.quarantine") == orders(-1, -9, -2)
        for accepted in 2, 0:
            assert redrive() == (accepted, 1, reasons)
            assert old.consume("shop.orders") == orders(1, -1, -2)
            assert old.consume("shop.orders.quarantine") == orders(-9)


@needs("0.2.0")
def test_restore_waits_for_the_upgrade() -> None:
    """The contract has become stricter, so that an ordinary Produce could not write the saved records."""
    topics = "shop.orders", "shop.orders.quarantine"
    with Place() as place, Upgraded(1, "0.2.0") as target:
        with released_node() as old:
            apply(old, TEAM, WEB, at_least(0))
            old.produce("shop.orders", orders(1, -1, 7), "-H", "origin=web", "-k", "key")
            apply(old, at_least(5))
            saved = [records(old, topic) for topic in topics]
            backup(old, place / "b")
        assert [text.count("\n") for text in saved] == [2, 1], saved
        for words in (), ("--beside",), ("--dry-run",):
            done = restore(target, place / "b", *words, check=False)
            assert done.returncode == 1 and "upgrade every node first" in done.stderr, done
        assert target.http("GET", "/v1/topics")[1]["items"] == []
        target.restart(1)
        node.wait(lambda: restore(target, place / "b", "--dry-run", check=False).returncode == 0)  # the cluster level rises
        restore(target, place / "b")
        assert [records(target, topic) for topic in topics] == saved


if __name__ == "__main__":
    node.main(sys.modules[__name__])
