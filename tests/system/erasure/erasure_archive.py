"""Old erasures become summaries, which are still listed and reported, and which backups and restores still apply."""
import json
import pathlib
import sys
from typing import Any

from suites import suite
from support.backups import Place, backup, restore
from support.foreign_erasures import foreign_erasure, foreign_topic
from support.link_node import LinkNode
from support.marker_search import files_with
from support.teams import send

import node
from erasure.erasure_backup import ACCEPT, MARKER, ON, SUBJECT, make, people
from erasure.erasure_backup import send as send_people

CASE_DEFAULTS = suite("gate")


def exported(n: Any) -> list[dict[str, Any]]:
    return list(json.loads(n.command("erase", "export").stdout)["erasures"])


def summarize(n: Any) -> None:
    """Later erasures with many partitions push the cluster's own out of those that it keeps in full."""
    topics = [foreign_topic(i, 1000) for i in range(50)]
    for number in range(100, 105):
        assert send(n, None, "POST", "/v1/erasures/import", {"format": 1, "erasures": [foreign_erasure(number, topics)]})[0] == 200
    node.wait(lambda: sum('"erasure.archived"' in line and '"summarized":0' not in line
                          for line in (pathlib.Path(n.data) / "audit/audit.log").read_text().splitlines()) >= 2)


def reports(n: Any) -> list[Any]:
    return [{**json.loads(n.command("erase", "status", str(number), "-o", "json").stdout), "out_of_reach": None} for number in (1, 2, 3)]


@suite("soak")
def test_long_summaries_in_reports_backups_and_restores() -> None:
    with Place() as place, LinkNode(*ON) as n:
        make(n, "shop.log", **SUBJECT)
        make(n, "shop.table", retention={"cleanup": "compact"}, **SUBJECT)
        send_people(n, "shop.log", "ada", "bob", "ada", "cy", "dee", "eve")
        send_people(n, "shop.table", "ada", "bob", "cy")
        for name in "old", "late", "regular":
            backup(n, place / name)
        n.command("erase", "--subject", "ada", "--reference", "DSR-1", *ACCEPT)
        n.command("erase", "--subject", "cy", "--reference", "DSR-2", *ACCEPT)
        send_people(n, "shop.table", "cy")  # returns before the summary's last member
        backup(n, place / "regular")
        n.command("topic", "cut", "shop.log", "--partition", "0", "--before", "5", *ACCEPT)  # so the ranges are joined, around bob
        n.command("erase", "--subject", "dee", "--reference", "DSR-3", *ACCEPT)
        before = reports(n)

        summarize(n)
        assert next(item["id"] for item in exported(n) if "summary" in item) == 1
        assert reports(n) == before
        listed = json.loads(n.command("erase", "list", "-o", "json").stdout)
        assert [item["id"] for item in listed] == [1, 2, 3, *range(100, 105)] and listed[1]["reference"] == "DSR-2"
        assert send(n, None, "GET", "/v1/erasures?limit=1&cursor=1")[1]["next"] == "2"

        for name in "late", "regular", "new":
            backup(n, place / name)
            assert files_with(MARKER, place / name) == []
            with LinkNode(*ON) as new:
                restore(new, place / name, "--with-cut")
                assert people(new, "shop.table") == [(1, "bob"), (3, "cy")], name
                assert [who for _, who in people(new, "shop.log")] == ["bob"] * (name != "new") + ["eve"], name
        assert len(json.loads(pathlib.Path(place / "regular/manifest.json").read_text())["erased"]) == len(exported(n))
        with LinkNode(*ON) as new:
            restore(new, place / "old", "--erasures", place / "new/erasures.json")
            assert (people(new, "shop.log"), people(new, "shop.table")) == ([(1, "bob"), (5, "eve")], [(1, "bob")])
            assert [(r["reference"], r["state"], r["topics"]) for r in reports(new)] == [(r["reference"], "awaiting-backups", r["topics"]) for r in before]


@suite("soak")
def test_long_a_reopened_summary_keeps_later_records() -> None:
    with Place() as place, LinkNode(*ON) as n:
        for name in "shop.orders", "shop.payments":
            make(n, name, **SUBJECT)
            send_people(n, name, "ada", "cy")
        n.command("erase", "--subject", "ada", "--reference", "DSR-1", *ACCEPT)
        for name in "shop.orders", "shop.payments":
            send_people(n, name, "ada")
        backup(n, place / "b")
        n.command("erase", "--subject", "cy", "--reference", "DSR-2", *ACCEPT)
        summarize(n)
        pathlib.Path(place / "list").write_text(n.command("erase", "export").stdout)
        n.command("delete", "topic", "shop.orders", "--now", *ACCEPT)
        restore(n, place / "b", "--beside", "--topic", "shop.orders", "--erasures", place / "list")
        n.command("erase", "status", "--timeout", "120s")
        assert people(n, "shop.orders") == people(n, "shop.payments") == [(2, "ada")]


if __name__ == "__main__":
    node.main(sys.modules[__name__])
