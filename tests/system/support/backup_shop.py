"""The documents of a shop whose topics are backed up, and commands for its node."""
from typing import Any

import node
from support.backups import writ

TEAM = {"kind": "Team", "name": "shop"}
WEB = {"kind": "Producer", "name": "web", "team": "shop", "topics": ["shop.*"], "principals": ["anonymous"]}
ORDERS = {"kind": "Topic", "name": "shop.orders", "team": "shop", "mode": "quarantine",
          "value": {"format": "json", "schema": {"type": "object"}}}


def apply(n: node.Node, *documents: dict[str, Any]) -> None:
    status, body, _ = n.http("POST", "/v1/apply", {"documents": documents})
    assert status == 200, body


def run(n: node.Node, *words: str) -> str:
    return str(writ(*words, "--data", n.data).stdout)


def delete(n: node.Node, *topics: str) -> None:
    for topic in topics:
        run(n, "delete", "topic", topic, "--now", "--accept", "loses-records")


def metric(n: node.Node, name: str) -> float:
    return next(float(line.split()[1]) for line in n.http("GET", "/metrics")[1].splitlines() if line.startswith(name + " "))
