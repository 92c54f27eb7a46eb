"""writ prove and writ verify-proof (docs/how-to/audit.md)."""
import contextlib
import json
import os
import pathlib
import struct
import subprocess
import sys
import time
import uuid
from collections.abc import Iterator
from typing import Any

from governing import TEAM
from suites import suite
from support.command_line import writ
from support.examples import example
from support.proving import next_millisecond, prove, verify
from support.raw_client import PRODUCE, Client, produce_request
from support.signing import (
    ORDERS,
    PRODUCER,
    apply,
    contract,
    new_key,
    post,
    read,
    signed,
    verified,
    writ_sign,
)
from support.three_nodes import Cluster
from support.transcripts import assert_in_order, typed

import node

CASE_DEFAULTS = suite("gate")
PAGE = "docs/how-to/audit.md"
OPEN = {**PRODUCER, "name": "open", "principals": ["anonymous"]}


@contextlib.contextmanager
def shared() -> Iterator[tuple[node.Node, Any]]:
    with node.Node() as n:
        apply(n, TEAM, PRODUCER, contract())
        signer = new_key(n)
        post(n, signed(signer, ORDERS, 3)[0])
        yield n, signer


def test_as_the_page_says(n: Any, _signer: Any) -> None:
    start = f"cd {n.base}; export WRIT_SERVER={n.me['admin']} WRIT_TOKEN={n.status['token']}\n"
    os.environ["BASE"] = n.base  # typed() rewrites paths below /tmp
    told = typed(start.replace(n.base, '"$BASE"') + example(PAGE, "prove"), n.base)
    assert_in_order([part for line in example(PAGE, "prove-output").splitlines() for part in line.split("...")], told)
    assert "cannot prove" not in told, told


def test_files_saved_on_windows(n: Any, _signer: Any) -> None:
    proof, key = pathlib.Path(prove(n, ORDERS, 0)["path"]), pathlib.Path(n.base, "windows.pub")
    text = proof.read_text()
    for encoding in "utf-8-sig", "utf-16":
        key.write_text(writ(n, "audit", "key"), encoding, newline="\r\n")
        proof.write_text(text, encoding, newline="\r\n")
        assert verify(str(proof), str(key))["valid"]
        proof.write_text(text.replace('"offset":0', '"offset":1'), encoding)
        assert "proves nothing" in verify(str(proof), str(key), 1)


def test_the_key_from_a_pipe(n: Any, _signer: Any) -> None:
    path, key = prove(n, ORDERS, 0)["path"], writ(n, "audit", "key")
    for text in key, json.dumps({"kty": "OKP", "crv": "Ed25519", "x": key.strip()}):
        subprocess.run([node.BINARY, "verify-proof", path, "--public=/dev/stdin"], input=text.encode(),
                       capture_output=True, timeout=120, check=True)
    assert "No such file" in verify(path, f"{n.base}/none.pub", 2)


def test_what_is_refused(n: Any, _signer: Any) -> None:
    assert "no offset 1: the partition ends before offset 1" in writ(n, "prove", ORDERS, "0", "1", code=1)
    assert "partitions 0 to 1" in writ(n, "prove", ORDERS, "2", "0", code=1)
    assert "no topic" in writ(n, "prove", "shop.none", "0", "0", code=1)
    assert "whole numbers" in writ(n, "prove", ORDERS, "0", "last", code=2)
    assert n.http("GET", f"/v1/topics/{ORDERS}/statement", token=False)[0] == 401
    browser = {"X-Writ-Console": "1", "Origin": n.me["admin"]}
    browser["Cookie"] = n.http("POST", "/v1/session", "{}", headers=browser)[2]["Set-Cookie"].split(";")[0]
    assert "browser session" in n.http("GET", f"/v1/topics/{ORDERS}/statement", token=False, headers=browser)[1]["detail"]
    viewer = n.http("POST", "/v1/tokens", {"name": "viewer", "role": "viewer"})[1]["token"]
    for path in (f"/v1/topics/{ORDERS}/statement", f"/v1/audit/statement?topic={ORDERS}"):
        assert n.http("GET", path, token=False, headers={"Authorization": f"Bearer {viewer}"})[0] == 403, path


def test_other_records(n: Any, signer: Any) -> None:
    apply(n, contract("shop.shadow", mode="shadow"), contract("shop.held", mode="quarantine", groups=None))
    topic, key, _, headers = signed(signer, "shop.shadow", 1)[0]
    post(n, (topic, key, b"[]", headers))
    forged = prove(n, "shop.shadow", 0, code=1)
    assert not forged["valid"] and forged["signed_by"] is None, forged
    assert_in_order(("does not match the value", "lets invalid records pass", "does not match the schema"), forged["cannot_prove"])
    post(n, (topic, b"", b"\x00\xff", []))
    bare = prove(n, "shop.shadow", 1)
    assert "it is not signed" in bare["cannot_prove"] and "2 bytes of binary" in bare["proves"], bare
    post(n, signed(signer, "shop.held", 2)[1])
    held = prove(n, "shop.held.quarantine", 0)
    assert held["signed_by"] == "shop/k1" and "in the quarantine" in held["proves"], held
    apply(n, contract("shop.own.quarantine"))
    post(n, signed(signer, "shop.own.quarantine", 1)[0])
    own = prove(n, "shop.own.quarantine", 0)
    assert own["signed_by"] == "shop/k1" and "did not accept" not in own["proves"], own


def test_after_compaction(n: Any, signer: Any) -> None:
    """Compaction removes most of a group from the middle of one batch."""
    from kafka import KafkaProducer
    table = "shop.table"
    compacted = contract(table, partitions=1, retention={"cleanup": "compact"}, compaction={"max_lag": "1s"})
    apply(n, compacted)
    records = [(table, (b"own-%d" % i, b"a", b"a", b"b")[i % 4], b'{"n":%d}' % i, []) for i in range(13)]
    assert "compaction may have removed" in writ(n, "key", "signed", "shop", "k1", "--topic", table)
    producer = KafkaProducer(bootstrap_servers=n.kafka, acks="all", compression_type="gzip", linger_ms=60000, retries=100)
    try:
        sent = [producer.send(table, value, key, [(writ_sign.SIGNATURE_HEADER, signature)])
                for (_, key, value, _), signature in zip(records, signer.sign_many(records))]
        producer.flush()
        assert [future.get(120).offset for future in sent] == list(range(13))
    finally:
        producer.close()
    apply(n, {**compacted, "signing": {**compacted["signing"], "window": "1s"}})  # compaction waits for two windows
    kept = [0, 4, 8, 10, 11, 12]
    node.wait(lambda: len(read(n, table)) == len(kept))
    assert verified(n, table) == kept
    told = prove(n, table, 8)
    assert told["signed_by"] == "shop/k1", told
    assert_in_order(("at offset 8", """own-8', and its value is '{"n":8}'""", "in a group of 13"), told["proves"])
    assert "compacted" in writ(n, "prove", table, "0", "5", "--out", "-", code=1)


def unsigned(name: str, *required: str, **more: Any) -> dict[str, Any]:
    value = {"format": "json", "schema": {"type": "object", "required": list(required)}, "compatibility": "NONE", **more.pop("value", {})}
    return contract(name, partitions=1, signing={"required": False}, value=value, **more)


def send(n: Any, topic: str, value: bytes, headers: Any = None) -> None:
    """With a timestamp of 2020."""
    from kafka import KafkaProducer
    with contextlib.closing(KafkaProducer(bootstrap_servers=n.kafka, acks="all", retries=100)) as producer:
        producer.send(topic, value, headers=headers, partition=0, timestamp_ms=1577836800000).get(120)


def test_the_time_of_arrival(n: Any, _signer: Any) -> None:
    apply(n, OPEN, unsigned("shop.stamped", timestamp={"source": "append"}), unsigned("shop.late", "n", mode="quarantine"))
    for topic, stored_in in ("shop.stamped", "shop.stamped"), ("shop.late", "shop.late.quarantine"):
        send(n, topic, b"{}", [("writ-time", b"2020-01-01T00:00:00Z")])
        told = prove(n, stored_in, 0)
        assert told["contract_version"] == 1 and told["arrived_at"] > "2021" and "claim" not in told["cannot_prove"], told
    assert "overwriting" in writ(n, "prove", "shop.stamped", "0", "0", "--out", told["path"])
    assert "overwriting" not in writ(n, "prove", "shop.stamped", "0", "0", "--out", told["path"] + "2")


def check_shown(n: Any, topic: str, key: str, expected: str) -> None:
    """Every reader says this about the signature of the topic's last record."""
    assert read(n, topic)[-1]["signature"] == expected

    def last_of(path: str) -> Any:
        return n.http("GET", path)[1]["items"][-1]["signature"]

    node.wait(lambda: last_of(f"/v1/topics/{topic}/records") == expected)
    node.wait(lambda: last_of(f"/v1/producers/shop/keys/{key}/records?topic={topic}") == expected)


def test_a_slow_clock_and_an_expired_key(n: Any, _signer: Any) -> None:
    topic, shadow, retry = "shop.slow", "shop.slow-shadow", "shop.slow.retry-1.workers"
    signer = new_key(n, "slow")
    start = int(time.time()) - 60

    def set_period(*limits: int) -> None:
        times = (time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(limit)) for limit in limits)
        public = n.http("GET", "/v1/producers/shop/keys/slow")[1]["public_key"]
        apply(n, {**PRODUCER, "keys": [{"id": "slow", "public_key": public, **dict(zip(("not_before", "not_after"), times))}]})

    apply(n, contract(topic, retry=["1s"]), contract(shadow, mode="shadow"))
    set_period(start)
    for name, expected in (topic, "valid"), (shadow, "inactive-key"):
        assert "offset" in post(n, signed(signer, name, 2, iat=(start - 1) * 1000)[0])
        check_shown(n, name, "slow", expected)
    set_period(start, start + 2)
    signature = signer.sign(topic, None, b'{"n":1}', iat=(start + 1) * 1000)
    send(n, retry, b'{"n":1}', [("writ-retry-reason", b"failed"), (writ_sign.SIGNATURE_HEADER, signature)])
    assert "backdated" in prove(n, retry, 0)["cannot_prove"]


def test_a_writer_cannot_claim_a_redrive(n: Any, _signer: Any) -> None:
    from kafka.record.default_records import DefaultRecordBatchBuilder
    apply(n, OPEN, unsigned("shop.claimed", mode="quarantine"), unsigned("shop.unclaimed"))
    builder = DefaultRecordBatchBuilder(2, 0, False, 1 << 62, 0, 0, 1 << 20)
    builder.append(0, int(time.time() * 1000), None, b"{}", [])
    with Client(n) as client:
        client.produce("shop.claimed", 0, [(None, b"{}")])
        request = produce_request(None, "shop.claimed", 0, bytes(builder.build()))
        node.wait(lambda: struct.unpack_from(">h", client.send(PRODUCE, 3, request), -22)[0] == 87)  # INVALID_RECORD
        other = produce_request(None, "shop.unclaimed", 0, bytes(builder.build()))
        node.wait(lambda: struct.unpack_from(">h", client.send(PRODUCE, 3, other), -22)[0] == 0)
    assert len(read(n, "shop.claimed")) == 1


def test_a_stolen_key(n: Any, _signer: Any) -> None:
    """The records are signed before the revocation, and arrive after it."""
    topics = {"shop.stolen": contract("shop.stolen", mode="quarantine"),
              "shop.other-rule": contract("shop.other-rule", mode="quarantine", groups=None),
              "shop.timed": contract("shop.timed", mode="shadow", timestamp={"source": "append"}),
              "shop.untimed": contract("shop.untimed", mode="shadow")}
    apply(n, *topics.values())
    thief = new_key(n, "stolen")
    records = [signed(thief, topic, 2)[0] for topic in topics]
    next_millisecond()
    writ(n, "key", "revoke", "shop", "stolen", "--reason", "theft")
    next_millisecond()
    for record in records:
        post(n, record)
    for topic, verdict in (("shop.stolen.quarantine", "signature.key-revoked"),
                           ("shop.other-rule.quarantine", "signature.algorithm"), ("shop.timed", None)):
        told = prove(n, topic, 0, code=1)
        assert (told["signed_by"], told["verdict"]) == (None, verdict) and "wrote it" not in told["proves"], told
        assert told["arrived_at"] in told["proves"] and "arrived after" in told["cannot_prove"], told
    check_shown(n, "shop.timed", "stolen", "revoked-key")
    assert "arrived before the revocation" in prove(n, "shop.untimed", 0)["cannot_prove"]


def test_an_earlier_schema(n: Any, _signer: Any) -> None:
    fields = [{"name": "a", "type": "int"}, {"name": "b", "type": "int", "default": 0}]
    for framing in "confluent", "header", "none":
        topic = f"shop.{framing}"
        for count in 1, 2:
            value = {"format": "avro", "framing": framing, "accept": "compatible", "compatibility": "NONE" if framing == "none" else "BACKWARD",
                     "schema": {"type": "record", "name": "R", "fields": fields[:count]}}
            apply(n, OPEN, unsigned(topic, value=value, timestamp={"source": "append"}))
        first = n.http("GET", f"/subjects/{topic}-value/versions/1")[1]
        send(n, topic, (first["id"].to_bytes(5, "big") if framing == "confluent" else b"") + b"\x02",
             [("__value_schema_id", b"\x01" + uuid.UUID(first["guid"]).bytes)] if framing == "header" else None)
        told = prove(n, topic, 0)
        assert told["contract_version"] == 2 and f"version 1 of {topic}-value" in told["proves"], told
        assert "valid" not in told["cannot_prove"], told


def test_dead_letters(n: Any, signer: Any) -> None:
    topic, dead = "shop.jobs", "shop.jobs.dead.workers"
    apply(n, OPEN, unsigned(topic, retry=["1s"]))
    reason = ("writ-retry-reason", b"failed")
    send(n, dead, b"{}", [reason])
    send(n, dead, b"{}", [reason, (writ_sign.SIGNATURE_HEADER, signer.sign(topic, None, b"{}"))])
    invented, copy = prove(n, dead, 0), prove(n, dead, 1)
    assert "copy" not in invented["proves"] and "copy" in invented["cannot_prove"], invented
    assert "copy" in copy["proves"], copy
    thief = new_key(n, "lost")
    signature = thief.sign(topic, None, b"{}")
    next_millisecond()
    writ(n, "key", "revoke", "shop", "lost", "--reason", "theft")
    send(n, dead, b"{}", [reason, (writ_sign.SIGNATURE_HEADER, signature)])
    assert prove(n, dead, 2, code=1)["verdict"] == "signature.key-revoked"
    check_shown(n, dead, "lost", "revoked-key")


def test_a_fast_clock_and_a_revocation(n: Any, _signer: Any) -> None:
    topic, signer = "shop.fast", new_key(n, "fast")
    apply(n, contract(topic))
    assert "offset" in post(n, signed(signer, topic, 2, iat=int(time.time() * 1000) + 300000)[0])
    writ(n, "key", "revoke", "shop", "fast", "--reason", "rotation")
    told = prove(n, topic, 0)
    assert "clock differed" in told["proves"]
    made = json.loads(pathlib.Path(told["path"]).read_text())["evidence"]["statement"]["made"]
    assert f"At {made}, version 1" in told["proves"] and "after this proof was made" in told["cannot_prove"], told
    check_shown(n, topic, "fast", "valid")


def test_a_backdated_signature_in_shadow_mode(n: Any, _signer: Any) -> None:
    topic, thief = "shop.shadowed", new_key(n, "taken")
    apply(n, OPEN, unsigned(topic, mode="shadow"))
    signature = thief.sign(topic, None, b"{}")
    next_millisecond()
    writ(n, "key", "revoke", "shop", "taken", "--reason", "theft")
    send(n, topic, b"{}", [("ce_id", b"b-1"), (writ_sign.SIGNATURE_HEADER, signature)])
    node.wait(lambda: [(i["producer"], i.get("may_be_backdated")) for i in n.http("GET", "/v1/trace/b-1")[1]["items"]
                       if i["kind"] == "record"] == [(None, True)])
    assert "may be backdated" in writ(n, "trace", "b-1")
    assert "may be backdated: 1." in writ(n, "key", "signed", "shop", "taken", "--topic", topic)


def test_an_export_without_its_beginning(n: Any, _signer: Any) -> None:
    path = pathlib.Path(n.base, "export")
    lines = pathlib.Path(n.data, "audit/audit.log").read_text().splitlines(keepends=True)
    for first in 0, 1:
        path.write_text("".join(lines[first:3]))
        assert ("lacks its beginning" in writ(n, "audit", "verify", str(path))) == (first > 0)


def test_after_changes(n: Any, signer: Any) -> None:
    next_millisecond()
    apply(n, contract(value={"format": "json", "schema": {"type": "object"}, "compatibility": "NONE"}, timestamp={"past": "7d"}))
    single = (ORDERS, b"k", b"{}", [("note", b"\x1b[2J")])
    post(n, (*single[:3], [*single[3], (writ_sign.SIGNATURE_HEADER, signer.sign(*single))]))
    next_millisecond()
    writ(n, "key", "revoke", "shop", "k1", "--reason", "laptop stolen")
    writ(n, "delete", "producer", "shop")
    first, second = prove(n, ORDERS, 0), prove(n, ORDERS, 1)
    assert [(p["signed_by"], p["contract_version"]) for p in (first, second)] == [("shop/k1", 1), ("shop/k1", 2)]
    assert "in a group of 3" in first["proves"] and "under version 2 instead" in first["cannot_prove"], first
    assert_in_order(("revoked later", "laptop stolen", "key.add", "key.revoke", "delete", "has the digest"), second["proves"])
    assert "Who set the header 'note'" in second["cannot_prove"], second


def test_redrive_and_restores() -> None:
    with node.Node() as n, node.Node() as second, node.Node() as third:
        apply(n, TEAM, PRODUCER, unsigned(ORDERS, "total", mode="quarantine", headers={"required": ["tenant"]}))
        record = (ORDERS, b"k", b"{}")
        post(n, (*record, [(writ_sign.SIGNATURE_HEADER, new_key(n).sign(*record))]))
        apply(n, unsigned(ORDERS, mode="quarantine", headers={"required": ["tenant"]}))
        writ(n, "redrive", ORDERS, code=1)
        assert prove(n, ORDERS + ".quarantine", 1)["contract_version"] == 2
        apply(n, unsigned(ORDERS, mode="quarantine"))
        writ(n, "redrive", ORDERS)
        offset = read(n, ORDERS)[0]["offset"]
        told = prove(n, ORDERS, offset)
        assert told["contract_version"] == 3 and "value is valid" in told["proves"] and not told["cannot_prove"], told
        for source, target in (n, second), (second, third):
            writ(source, "backup", f"{source.base}/backup")
            assert "revocations since then are gone" in writ(target, "restore", f"{source.base}/backup")
            writ(target, "restore", "--open")
            saved = json.loads(pathlib.Path(n.base, "backup/manifest.json").read_text())["began_at"]
            told = prove(target, ORDERS, offset)
            assert told["contract_version"] == 3 and f"not been revoked by {saved}" in told["proves"], told
            assert_in_order((f"not revoked after {saved}", "does not record redrives"), told["cannot_prove"])


def test_from_every_node() -> None:
    """Every node signs with the same key, for which the first vouches, and reaches the partition's leader."""
    with Cluster() as c:
        node.wait(lambda: c.http("POST", "/v1/apply", {"documents": [TEAM, PRODUCER, contract(replicas=3)]})[0] == 200)
        record = signed(new_key(c), ORDERS, 2)[1]
        node.wait(lambda: "offset" in post(c, record))
        key, path = writ(c, "audit", "key").strip(), f"{c.base}/proof"
        c.writ("rotate", "authority", timeout=240)
        node.wait(lambda: writ(c, "audit", "key").strip() != key)
        for member in c.status["nodes"]:
            def says(offset: str, words: str, server: str = member["admin"]) -> bool:
                done = subprocess.run([node.BINARY, "prove", ORDERS, "0", offset, "--out", path, "--server", server],
                                      env=dict(os.environ, WRIT_TOKEN=c.status["token"]), capture_output=True,
                                      text=True, timeout=120, check=False)
                return words in done.stdout + done.stderr
            node.wait(lambda: says("0", "Wrote"))
            assert verify(path, key)["signed_by"] == "shop/k1"
            node.wait(lambda: says("5", "ends before offset 1"))


@suite("soak")
def test_without_a_majority() -> None:
    """The remaining node cannot know whether the others have revoked the key."""
    with Cluster() as c:
        node.wait(lambda: c.http("POST", "/v1/apply", {"documents": [TEAM, PRODUCER, contract(replicas=1)]})[0] == 200)
        record = signed(new_key(c), ORDERS, 2)[1]
        node.wait(lambda: "offset" in post(c, record))
        key, path, leader = writ(c, "audit", "key").strip(), f"{c.base}/proof", c.partition(ORDERS)["leader"]
        server = c.node(leader)["admin"]

        def told() -> str:
            subprocess.run([node.BINARY, "prove", ORDERS, "0", "0", "--out", path, "--server", server],
                           env=dict(os.environ, WRIT_TOKEN=c.status["token"]), capture_output=True, timeout=120, check=False)
            return json.dumps(verify(path, key)) if os.path.exists(path) else ""

        node.wait(lambda: "had not been revoked" in told())
        c.call("kill", *(str(other) for other in (1, 2, 3) if other != leader))
        node.wait(lambda: "no majority" in told())
        assert "had not been revoked" not in told()


if __name__ == "__main__":
    node.main(sys.modules[__name__])
