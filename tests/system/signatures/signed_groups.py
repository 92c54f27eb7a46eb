"""Group signatures (docs/reference/signatures.md) on a real node, with the Python helper."""
import sys
from typing import Any

from governing import TEAM
from suites import suite
from support.command_line import writ
from support.signing import (
    ORDERS,
    PRODUCER,
    TRACE,
    apply,
    contract,
    new_key,
    post,
    signed,
    verified,
)

import node

CASE_DEFAULTS = suite("gate")


def opt_in_and_replay(n: Any, signer: Any) -> None:
    from kafka import KafkaProducer
    from kafka.errors import KafkaError
    records = signed(signer, ORDERS, 37)
    apply(n, contract(groups=None))
    told = post(n, records[0])
    assert (told["code"], told["rule"]) == ("signature.algorithm", "signing.groups"), told
    assert "need a helper of release 0.3.0" in apply(n, contract())
    assert "groups: allow" in writ(n, "export")
    producer = KafkaProducer(bootstrap_servers=n.kafka, acks="all", compression_type="gzip", batch_size=4000, retries=100)
    try:
        for sent in [producer.send(t, key=k, value=v, headers=h, partition=i % 2)
                     for i, (t, k, v, h) in reversed(list(enumerate(records[:36])))]:
            sent.get(120)
        try:
            producer.send(ORDERS, key=records[36][1], value=b'{"n":0}', headers=records[36][3]).get(120)
            raise AssertionError("an altered record was accepted under a known root")
        except KafkaError:
            assert "signature.invalid" in writ(n, "rejections", "--key-id", "shop/k1")
    finally:
        producer.close()
    n.kill()
    n.start()
    assert post(n, records[4])["duplicate"] is True
    for partition in 0, 1:
        assert post(n, (*records[4][:3], [*records[4][3], ("extra", b"1")]), partition)["duplicate"] is True
    assert post(n, records[36])["offset"] == 18
    assert verified(n, ORDERS) == list(range(37))
    items = n.http("GET", f"/v1/topics/{ORDERS}/records")[1]["items"]
    assert len(items) == 37 and {r["signature"] for r in items} == {"valid"}, items
    node.wait(lambda: writ(n, "trace", TRACE, "-o", "json").replace(" ", "").count('"signature":"valid"') >= 37)


def once_and_redrive(n: Any, signer: Any) -> None:
    apply(n, contract("shop.once", once={"id": "signature"}), contract("shop.held", groups=None, mode="quarantine"))
    ids = [b"%12d" % i for i in range(5)]
    for count in (3, 5):  # the second group repeats three IDs under another root
        told = [post(n, r) for r in signed(signer, "shop.once", count, jti=ids[:count])]
    assert [r.get("duplicate", False) for r in told] == [True, True, True, False, False], told
    assert verified(n, "shop.once") == list(range(5))
    assert all(post(n, r)["quarantined"] for r in signed(signer, "shop.held", 5)[1:4])
    apply(n, contract("shop.held", mode="quarantine"))
    writ(n, "redrive", "shop.held")
    assert verified(n, "shop.held") == [1, 2, 3]


def test_life_of_a_group() -> None:
    with node.Node() as n:
        apply(n, TEAM, PRODUCER)
        signer = new_key(n)
        opt_in_and_replay(n, signer)
        once_and_redrive(n, signer)
        writ(n, "backup", f"{n.base}/backup")
        with node.Node() as restored:
            writ(restored, "restore", f"{n.base}/backup")
            writ(restored, "restore", "--open")
            assert verified(restored, ORDERS) == list(range(37))
            assert "offset" in post(restored, signed(signer, ORDERS, 2)[1])
        first, second = signed(signer, ORDERS, 2)
        assert "offset" in post(n, first)
        writ(n, "key", "revoke", "shop", "k1", "--reason", "lost")
        assert post(n, second)["code"] == "signature.key-revoked"
        assert "records with a group signature will be rejected" in apply(n, contract(groups="refuse"))


if __name__ == "__main__":
    node.main(sys.modules[__name__])
