"""Signatures that a stream processor forwards (docs/reference/signatures.md#foreign-signatures)."""
import sys
from typing import Any

from governing import TEAM
from kafka import KafkaProducer
from support.command_line import writ
from support.proving import prove
from support.signing import ORDERS, PRODUCER, apply, contract, new_key, post, read

import node

OUT, HEADER, VALUE = "shop.totals", "x-jws-signature", b'{"n":1}'
REJECT = {"foreign": "reject"}
IGNORE = {"foreign": "ignore", "window": "1h"}
PROCESSOR = {"kind": "Producer", "name": "processor", "team": "orders", "topics": [OUT], "principals": ["admin", "anonymous"]}


def record(signer: Any, signed_for: str, **given: Any) -> Any:
    return OUT, b"k", VALUE, [(HEADER, signer.sign(signed_for, b"k", VALUE, [], **given))]


def check_contracts(n: Any) -> None:
    for more in {"required": True}, {"replay": "topic"}:
        status, body, _ = n.http("POST", "/v1/apply", {"documents": [contract(OUT, signing={**IGNORE, **more})]})
        assert status == 422 and "/signing/foreign" in str(body), body
    assert "records with a forwarded signature" in apply(n, contract(OUT, signing=REJECT))
    apply(n, {"kind": "Policy", "name": "p", "prefix": "shop.", "defaults": {"signing": {"foreign": "ignore"}}})
    apply(n, contract("shop.signed"), contract("shop.plain", signing={}))
    assert [n.http("GET", f"/v1/topics/{name}")[1]["document"]["signing"].get("foreign")
            for name in ("shop.signed", "shop.plain")] == [None, "ignore"]


def test_a_forwarded_signature_counts_as_absent() -> None:
    with node.Node() as n:
        apply(n, TEAM, PRODUCER, contract(OUT, signing=REJECT))
        signer = new_key(n)
        fresh, old = record(signer, ORDERS, jti=bytes(12)), record(signer, ORDERS, iat=1000)
        for forwarded, code in (fresh, "signature.context"), (old, "signature.expired"):
            told = post(n, forwarded)
            assert told["code"] == code and "signing.foreign: ignore" in told["detail"], told
        assert "foreign" not in post(n, record(signer, OUT, iat=1000))["detail"]

        apply(n, contract(OUT, signing=IGNORE))
        assert post(n, fresh)["code"] == "write.not-granted"  # although the key's producer may write
        node.wait(lambda: "write.not-granted" in writ(n, "rejections"))
        assert "write.not-granted" not in writ(n, "rejections", "--key-id", "shop/k1")
        apply(n, PROCESSOR)
        assert [post(n, r)["offset"] for r in (old, fresh, fresh)] == [0, 1, 2]
        proof = prove(n, OUT, 0)
        assert "it is not signed" in proof["cannot_prove"] and "was in force" in proof["proves"], proof

        n.kill()
        n.start()  # the replay memory is now filled from the log
        own = record(signer, OUT, jti=bytes(12))
        assert post(n, (OUT, b"k", b'{"n":2}', own[3]))["code"] == "signature.invalid"
        assert post(n, (*own[:3], [(HEADER, b"x")]))["code"] == "signature.malformed"
        assert post(n, own)["offset"] == 3
        assert post(n, own)["duplicate"] is True
        for items in read(n, OUT), n.http("GET", f"/v1/topics/{OUT}/records")[1]["items"]:
            assert {r["offset"]: r["signed_by"] for r in items if "signed_by" in r} == {3: "shop/k1"}, items
        assert [r["offset"] for r in n.http("GET", "/v1/producers/shop/keys/k1/records")[1]["items"]] == [3]

        apply(n, contract(OUT, signing=REJECT, mode="quarantine"))
        producer = KafkaProducer(bootstrap_servers=n.kafka, acks="all", retries=100)
        for headers in old[3], old[3] + own[3]:
            producer.send(OUT, key=b"k", value=VALUE, headers=headers, partition=0).get(120)
        producer.close()
        apply(n, contract(OUT, signing=IGNORE, mode="quarantine"))
        assert "signature.duplicate" in writ(n, "redrive", OUT, code=1)
        assert len(read(n, OUT)) == 5
        check_contracts(n)


if __name__ == "__main__":
    node.main(sys.modules[__name__])
