"""A link and a standby copy the real records of a masked topic, or nothing, and say which Grant they lack."""
import json
import sys
from typing import Any

from link_node import LinkNode
from markers import find, marker
from masked_shop import contract, encode
from standby_node import pair
from webhook_receiver import apply

import node


def mask(n: LinkNode) -> None:
    topic = {name: value for name, value in contract("json", "enforce").items() if name not in ("retry", "attachments")}
    topic["personal"]["fields"] = ["/email"]
    apply(n, {"kind": "Team", "name": "shop"},
          {"kind": "Producer", "name": "web", "team": "shop", "topics": ["shop.*"], "principals": ["anonymous"]},
          {"kind": "Grant", "name": "clients", "principals": ["anonymous"], "operations": ["all"], "topics": ["*"], "groups": ["*"],
           "cluster": True})
    n.command("access", "on")
    apply(n, topic)


def mask_and_fill(n: LinkNode) -> None:
    mask(n)
    n.produce("shop.json", [encode("json", marker("copied")).decode()])


def await_denial_and_copy(source: LinkNode, copy: LinkNode, principal: str) -> None:
    def stored() -> Any:
        return copy.command("read", "shop.json", "--from", "start", code=None).stdout

    node.wait(lambda: "Grant with personal: true" in json.dumps(copy.link_status()), seen=copy.link_status)
    assert copy.link_status()["health"]["label"] != "healthy" and not stored()
    assert "personal: true" in copy.command("link", "status", copy.link_status()["name"], code=None).stdout
    apply(source, {"kind": "Grant", "name": "copies", "principals": [principal], "topics": ["*"], "personal": True})
    node.wait(stored, seen=copy.link_status)
    assert find(stored().encode()) == {"copied"} and "writ-masked" not in stored()
    node.wait(lambda: "personal: true" not in json.dumps(copy.link_status()), seen=copy.link_status)


def test_link() -> None:
    with LinkNode("--governance", "optional") as source, LinkNode("--governance", "optional") as n:
        mask_and_fill(source)
        n.link(source, ["shop.*"])
        await_denial_and_copy(source, n, "anonymous")

        mask(n)  # a revert would write real records to the source
        apply(n, {"kind": "Grant", "name": "admins", "principals": ["eve"], "role": "administrator"})
        token = n.command("token", "add", "eve", "--role", "administrator").stdout.strip()
        replies = [n.events("POST", "/v1/links/old/revert", {"topics": ["shop.*"], "dry_run": True}, token=who, admin=True)
                   for who in (token, n.status["token"])]
        assert [r.status for r in replies] == [403, 200] and b"Grant with personal: true" in replies[0].body, replies


def test_standby() -> None:
    with pair(both_ways=False) as (primary, standby):
        mask_and_fill(primary)
        await_denial_and_copy(primary, standby, "site")
        assert primary.records("shop.json") == standby.records("shop.json") and "writ-masked" in standby.records("shop.json")[0]


if __name__ == "__main__":
    node.main(sys.modules[__name__])
