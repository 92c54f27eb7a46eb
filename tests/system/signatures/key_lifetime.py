"""Signing keys after a revocation or the deletion of their Producer, and the search for their records."""
import json
import sys
import time
from typing import Any

from governing import TEAM
from support.command_line import writ
from support.signing import (
    ORDERS,
    PRODUCER,
    apply,
    contract,
    new_key,
    post,
    read,
    signed,
)

import node

sys.path.insert(0, node.ROOT + "/governance/clients/python")
import writ_sign

QUARANTINE, RETRY, DEAD = (f"{ORDERS}.{suffix}" for suffix in ("quarantine", "retry-1.billing", "dead.billing"))


def store(n: Any, record: Any, topic: str = ORDERS, partition: int = 0) -> None:
    reason = [("writ-retry-reason", b"later")] if topic in (RETRY, DEAD) else []
    result = post(n, (topic, record[1], record[2], record[3] + reason), partition)
    assert "offset" in result or result.get("quarantined"), result


def settled(searching: Any) -> Any:
    """Repeats a search that a stall of the machine has cut short."""
    found: list[Any] = []

    def is_settled() -> bool:
        found[:] = [searching()]
        return all(gap["reason"] != "unavailable" for gap in found[0]["not_covered"])
    node.wait(is_settled, seen=found)
    return found[0]


def search(n: Any, *flags: str, by: str = "") -> tuple[list[Any], list[Any]]:
    found = settled(lambda: json.loads(writ(n, "key", "signed", "shop", "k1", "-o", "json", *flags, by=by)))
    return ([(r["topic"], r["partition"], r["offset"], r["signature"]) for r in found["items"]],
            [(gap["topic"], gap["reason"]) for gap in found["not_covered"]])


def limited_token(n: Any, name: str, topic: str) -> str:
    return str(n.change("POST", "/v1/tokens", {"name": name, "role": "owner", "topics": [topic]}, (201,))["token"])


def check_search(n: Any, stranger: str) -> None:
    expected = [(ORDERS, 0, 0, "valid"), (ORDERS, 0, 2, "valid"), (ORDERS, 1, 0, "valid"), (DEAD, 0, 0, "valid"),
                (QUARANTINE, 0, 0, "inactive-key"), (RETRY, 0, 0, "valid")]
    assert search(n) == search(n, "--since", "1h", "--topic", ORDERS) == (expected, [])
    assert search(n, "--until", "1h") == search(n, "--since", "2999-01-01") == ([], [])
    assert search(n, by=stranger) == ([], [(None, "denied")])
    paged, cursor = [], ""
    while cursor is not None:
        page = settled(lambda at=cursor: n.http("GET", f"/v1/producers/shop/keys/k1/records?limit=1&cursor={at}")[1])
        paged += [(r["topic"], r["partition"], r["offset"], r["signature"]) for r in page["items"]]
        cursor = page["next"]
    assert paged == expected and page["partitions_done"] == page["partitions"]
    assert "not finished" in writ(n, "key", "signed", "shop", "k1", "--limit", "1")
    writ(n, "key", "signed", "shop", "none", code=1)
    writ(n, "topic", "cut", ORDERS, "--partition", "0", "--before", "1", "--accept", "loses-records")
    node.wait(lambda: search(n) == (expected[1:], [(ORDERS, "retention")]))


def test_revoked_and_retired() -> None:
    with node.Node("--governance", "on") as n:
        apply(n, TEAM, PRODUCER, contract(mode="quarantine", retry=["1h"]))
        assert "signing.trace-header" in apply(n, contract("shop.traced", signing={"headers": ["X-B3-SpanId"]}))
        first, second = new_key(n), new_key(n, "k2")
        records, others = signed(first, ORDERS, 4), signed(second, ORDERS, 2)
        for record in records[0], others[0], records[1]:
            store(n, record)
        store(n, records[2], partition=1)

        # Signed before the revocation, but sent after it.
        time.sleep(0.002)
        writ(n, "key", "revoke", "shop", "k2", "--reason", "stolen")
        store(n, others[1], partition=1)
        assert "REVOKED KEY: shop/k2" in writ(n, "read", QUARANTINE)
        assert n.http("GET", f"/v1/topics/{QUARANTINE}/records")[1]["items"][0]["signature"] == "revoked-key"

        writ(n, "delete", "producer", "shop")
        time.sleep(0.002)
        keys = writ_sign.Keys(n.me["admin"])
        assert keys.verify(*records[0])["kid"] == "shop/k1"
        try:
            keys.verify(*signed(first, ORDERS, 1)[0])
            raise AssertionError("a retired key still signs")
        except writ_sign.Refused as refused:
            assert refused.code == "key-inactive"
        assert [r["signature"] for r in read(n, ORDERS)] == ["valid"] * 4
        assert [len(n.http("GET", "/v1/jwks" + query)[1]["keys"]) for query in ("", "?history=true")] == [0, 2]
        store(n, records[3])
        store(n, records[0], RETRY)
        store(n, records[0], DEAD)
        stranger = limited_token(n, "stranger", "other.*")
        check_search(n, stranger)

        # A new Producer of the name does not own the retired keys.
        apply(n, {**PRODUCER, "topics": ["other.*"]})
        new_key(n, "k3")
        assert [k["state"] for k in n.http("GET", "/v1/producers/shop/keys")[1]["items"]] == ["active", "retired", "revoked"]
        writ(n, "key", "revoke", "shop", "k1", "--reason", "found", by=stranger, code=1)
        public = n.http("GET", "/v1/producers/shop/keys/k1")[1]["public_key"]
        apply(n, {**PRODUCER, "topics": ["other.*"], "keys": [{"id": "again", "public_key": public}]})
        writ(n, "key", "revoke", "shop", "again", "--reason", "not mine", by=stranger)
        assert n.http("GET", "/v1/producers/shop/keys/k1")[1]["state"] == "retired"
        writ(n, "delete", "producer", "shop")
        assert "revoked" in writ(n, "key", "revoke", "shop", "k1", "--reason", "found", by=limited_token(n, "own", "shop.*"))


if __name__ == "__main__":
    node.main(sys.modules[__name__])
