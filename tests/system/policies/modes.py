"""Bringing a contract to a topic in use: off, shadow, quarantine, enforce; and what was refused back into it."""
import json
import os
import signal
import socket
import struct
import subprocess
import sys
import time
from typing import Any

from governing import PRODUCER, TEAM, TOPIC
from suites import suite
from support.command_line import writ
from support.kafka_messages import Connection
from support.three_nodes import Cluster

import node


def apply(n: Any, mode: str) -> None:
    status, body, _ = n.http("POST", "/v1/apply", {"documents": [TEAM, PRODUCER, dict(TOPIC, mode=mode)]})
    assert status == 200, body


def test_shadow() -> None:
    lines = ['{"total": 1}', '{"total": -5}', "x"]
    with node.Node() as n:
        apply(n, "off")
        n.produce("shop.orders", lines)
        apply(n, "shadow")
        n.produce("shop.orders", lines)
        assert n.consume("shop.orders") == lines + lines
        told = n.http("GET", "/v1/rejections?topic=shop.orders&order=asc")[1]["items"]
        assert [(x["outcome"], x["code"]) for x in told] == [
            ("shadow", "payload.invalid"), ("shadow", "payload.malformed")], told
        listed = n.http("GET", "/v1/topics?mode=shadow")[1]["items"]
        assert [x["name"] for x in listed] == ["shop.orders"], listed
        apply(n, "enforce")
        assert n.produce("shop.orders", lines, check=False).returncode != 0


def judged(least: int, **more: Any) -> dict[str, Any]:
    """The contract of totals from `least` on."""
    schema = {"type": "object", "properties": {"total": {"type": "number", "minimum": least}}}
    return dict(TOPIC, value={"format": "json", "compatibility": "NONE", "schema": schema}, partitions=2, replicas=3,
                min_insync_replicas=2, **more)


def totals(n: Any, topic: str) -> list[int]:
    return sorted(json.loads(x)["total"] for x in n.consume(topic))


def redrive(n: Any, *words: str) -> dict[str, Any]:
    done = n.writ("redrive", "shop.orders", "-o", "json", *words, check=False)
    told: dict[str, Any] = json.loads(done.stdout)
    assert done.returncode == (told["refused"] > 0 and not told["dry_run"]), done
    return told


def delete_records(n: Any, topic: bytes) -> int:
    """All of partition 0, by a request that kcat and this kafka-python do not have; the error code."""
    host, port = n.kafka.split(":")
    body = struct.pack(">hhihih", 21, 0, 1, -1, 1, len(topic)) + topic + struct.pack(">iiqi", 1, 0, -1, 10000)
    with socket.create_connection((host, int(port)), 30) as s, s.makefile("rb") as answers:
        s.sendall(struct.pack(">i", len(body)) + body)
        return int.from_bytes(answers.read(int.from_bytes(answers.read(4), "big"))[-2:], "big")


def test_redrive_needs_no_second_person() -> None:
    """It loses nothing. Kafka's clients still cannot delete from the quarantine."""
    one = {"partitions": 1, "replicas": 1, "min_insync_replicas": 1}
    policy = {"kind": "Policy", "name": "two", "deletion": {"approval": True}}
    with node.Node() as n:
        documents = [TEAM, PRODUCER, policy, judged(0, mode="quarantine") | one]
        assert n.http("POST", "/v1/apply", {"documents": documents})[0] == 200
        n.produce("shop.orders", ['{"total": -1}', '{"total": -9}'])
        assert n.http("POST", "/v1/apply", {"documents": [judged(-5, mode="quarantine") | one]})[0] == 200
        assert "1 record went into shop.orders, 1 is still refused" in writ(n, "redrive", "shop.orders", code=1)
        assert delete_records(n, b"shop.orders.quarantine") == 44, "POLICY_VIOLATION"
        assert totals(n, "shop.orders") == [-1]
        assert totals(n, "shop.orders.quarantine") == [-9]


def test_a_redrive_without_a_producer_id_is_rejected() -> None:
    with node.Node() as n, Connection(n, n.status["token"]) as c:
        apply(n, "quarantine")
        n.produce("shop.orders", ['{"total": -1}'])
        quarantine = {"topic": "shop.orders.quarantine", "partitions": [{"partition_max_bytes": 1 << 20}]}
        fetched = c.call("Fetch", {"topics": [quarantine], "min_bytes": 1, "max_wait_ms": 60000}, 12)
        request = {"topic": "shop.orders", "timeout_ms": 60000, "records": fetched["responses"][0]["partitions"][0]["records"]}
        dry_run, redrive = (c.call("Append", {**request, "purpose": purpose}) for purpose in (2, 1))
        assert dry_run["error_code"] == 0, dry_run
        assert redrive["error_code"] == 87 and b"producer id" in redrive["error_message"], redrive
        assert totals(n, "shop.orders.quarantine") == [-1]


def test_a_policy_asks_no_contract_of_a_quarantine() -> None:
    with node.Node() as n:
        apply(n, "quarantine")
        policy = {"kind": "Policy", "name": "keep", "deletion": {"grace": "1h"}}
        status, body, _ = n.http("POST", "/v1/apply", {"documents": [policy]})
        assert status == 200 and body["impact"] == [], body


@suite("gate")
def test_quarantine_while_a_node_dies() -> None:
    """One bad record in each batch; the node that leads the quarantine is killed, and the program that redrives."""
    good, bad = [], []
    with Cluster() as c:
        status, body, _ = c.http("POST", "/v1/apply",
                                 {"documents": [TEAM, PRODUCER, judged(0, mode="quarantine")]})
        assert status == 200, body
        for i in range(1, 31):
            if i == 10:
                victim = c.partition("shop.orders.quarantine")["leader"]
                c.call("kill", str(victim))
            if i == 20:
                c.call("start", str(victim), "--wait")
            lines = [10 * i, -10 * i, 10 * i + 1]
            c.produce("shop.orders", [json.dumps({"total": x}) for x in lines], "-X", "enable.idempotence=true")
            good += [lines[0], lines[2]]
            bad.append(lines[1])
        assert totals(c, "shop.orders") == sorted(good)
        assert totals(c, "shop.orders.quarantine") == sorted(bad)

        # The contract takes some of them now.
        status, body, _ = c.http("POST", "/v1/apply", {"documents": [judged(-200, mode="enforce")]})
        assert status == 200, body
        told = redrive(c, "--dry-run")
        assert (told["accepted"], told["refused"]) == (20, 10), told
        assert told["reasons"] == [{"records": 10, "why": "payload.invalid at /total: must be >= -200"}], told
        assert totals(c, "shop.orders") == sorted(good)
        words = [node.BINARY, "redrive", "shop.orders", "--data", c.me["data"]]
        for pause_s in (0.05, 0.08, 0.12, 0.2):
            with subprocess.Popen(words, stdout=subprocess.DEVNULL) as first:
                time.sleep(pause_s)
                os.kill(first.pid, signal.SIGKILL)
        redrive(c)
        back = [x for x in bad if x >= -200]
        assert totals(c, "shop.orders") == sorted(good + back)
        assert totals(c, "shop.orders.quarantine") == sorted(set(bad) - set(back))
        audited = c.http("GET", "/v1/audit?action=redrive")[1]["items"]
        assert audited and audited[0]["target"] == "Topic/shop.orders", audited


if __name__ == "__main__":
    node.main(sys.modules[__name__])
