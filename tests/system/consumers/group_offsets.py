"""A group keeps its offsets as long as the records, and skips nothing in partitions that are added."""
import json
import subprocess
import sys
from typing import Any

from support.abandoned_groups import abandon_groups
from support.command_line import apply, writ
from support.events_node import EventsNode
from support.raw_client import Client

from node import Node, main, wait

SETTINGS = ("group-initial-rebalance-delay=0ms", "group-lag-interval=200ms", "groups-partitions=1", "group-memory=1MiB", "offsets-retention=2s")
FLAGS = [word for setting in SETTINGS for word in ("--set", setting)]


def declare(n: Node, **more: Any) -> None:
    apply(n, {"kind": "Team", "name": "shop"},
          {"kind": "Producer", "name": "shop", "team": "shop", "topics": ["orders"], "principals": ["anonymous"]},
          {"kind": "Topic", "name": "orders", "team": "shop", "value": {"format": "bytes"}, **more})


def test_a_paused_group_misses_nothing() -> None:
    with Node(*FLAGS) as n, Client(n) as c:
        declare(n, partitions=1)
        c.commit("billing", "orders", 0, 0)
        declare(n, partitions=3)
        for partition in range(3):
            n.produce("orders", [f"order-{partition}"], "-p", str(partition))

        def listed() -> Any:
            [group] = json.loads(writ(n, "get", "groups", "-o", "json"))
            return group["lag"], group["health"]["label"]

        wait(lambda: listed() == (3, "unused"), seen=listed)
        assert 'group="billing"' not in n.http("GET", "/metrics")[1], "an unused group raises no lag alarm"
        assert n.kcat("-G", "later", "-e", "-q", "orders").stdout == "", "a new group keeps its client's choice"
        assert sorted(n.kcat("-G", "billing", "-e", "-q", "orders").stdout.split()) == ["order-0", "order-1", "order-2"]


def test_an_http_group_reads_added_partitions() -> None:
    with EventsNode(*FLAGS) as n:
        def read(query: str) -> Any:
            reply = n.events("GET", f"/v1/topics/orders/records?from=latest&{query}")
            assert reply.status == 200, reply
            return reply.json

        def commit(group: str, cursor: str) -> None:
            assert n.events("POST", "/v1/topics/orders/commits", {"group": group, "cursor": cursor}).status == 200

        declare(n, partitions=1)
        cursor = read("group=billing")["next"]
        commit("billing", cursor)
        declare(n, partitions=3)
        for partition in range(3):
            n.produce("orders", ["order"], "-p", str(partition))
        commit("billing", cursor)  # it does not know the new partitions
        for query in ("group=billing", f"cursor={cursor}"):
            wait(lambda query=query: sorted(item["partition"] for item in read(query)["items"]) == [0, 1, 2])
        assert read("group=later")["items"] == []


def test_a_group_that_has_never_committed() -> None:
    """It gets the partitions that are added while it has a member, and they wait for it when it stops."""
    with Node(*FLAGS) as n:
        def members() -> int:
            return len(n.http("GET", "/v1/groups/billing")[1].get("members", []))

        declare(n, partitions=1)
        with subprocess.Popen(["kcat", "-b", n.kafka, "-G", "billing", "-q", "orders"], stdout=subprocess.DEVNULL) as member:
            try:
                wait(lambda: members() == 1 and n.http("GET", "/v1/groups/billing")[1]["state"].lower() == "stable")
                declare(n, partitions=2)
            finally:
                member.terminate()
        wait(lambda: members() == 0)
        declare(n, partitions=3)
        for partition in range(3):
            n.produce("orders", [f"order-{partition}"], "-p", str(partition))
        assert sorted(n.kcat("-G", "billing", "-e", "-q", "orders").stdout.split()) == ["order-1", "order-2"]


def test_the_oldest_idle_groups_make_room() -> None:
    with Node(*FLAGS) as n:
        declare(n, partitions=1)
        assert "GroupsExpiredEarly" not in str(n.http("GET", "/v1/status")[1])
        abandon_groups(n, "orders")
        names = [group["name"][:7] for group in json.loads(writ(n, "get", "groups", "-o", "json"))]
        assert 200 < len(names) < 400 and names == [f"job-{i:03}" for i in range(400 - len(names), 400)], names
        wait(lambda: "GroupsExpiredEarly" in str(n.http("GET", "/v1/status")[1]))
        assert "anonymous@127.0.0.1 has filled the memory for groups" in str(n.http("GET", "/v1/status")[1])
        assert "job-000-" in n.log()


if __name__ == "__main__":
    main(sys.modules[__name__])
