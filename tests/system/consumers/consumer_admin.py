"""writ group reset, writ transaction list|abort and writ delete unused, checked with kcat as the consumer and the producer."""
import contextlib
import json
import os
import subprocess
import sys
import tempfile
import time

from kafka import KafkaProducer
from suites import suite
from support.three_nodes import Cluster
from support.tls_door import Authority, Door

from node import BINARY, Node, main, wait

CASE_DEFAULTS = suite("gate")
FLAGS = ("--governance", "off", "--set", "group-initial-rebalance-delay=0ms", "--set", "default-partitions=2")
PASSWORD = "a password for tests"


def writ(n, *words, code=0, env=None):
    done = subprocess.run([BINARY, *words, *([] if env else ["--data", n.data])], text=True, capture_output=True,
                          timeout=120, env={**os.environ, **(env or {})}, check=False)
    assert done.returncode == code, (words, done)
    return done.stdout + done.stderr if "json" not in words else json.loads(done.stdout)


def committed(n, group):
    return {(o["topic"], o["partition"]): o["committed"] for o in writ(n, "get", "group", group, "-o", "json")["offsets"]}


def audited(n, action):
    return [e for e in writ(n, "audit", "--action", action, "-o", "json")["items"] if e["result"] == "done"]


def logged(n, request_id):
    return {line["event"] for line in n.http("GET", "/v1/logs?request_id=" + request_id)[1]["items"]}


def consume(n, group, topic):
    return sorted(n.kcat("-G", group, "-X", "auto.offset.reset=earliest", "-e", "-q", topic).stdout.split())


@contextlib.contextmanager
def kcat(n, *args):
    with subprocess.Popen(["kcat", "-b", n.kafka, "-m", "60", *args], stdin=subprocess.PIPE, stdout=subprocess.DEVNULL,
                          stderr=subprocess.DEVNULL, text=True) as process:
        try:
            yield process
        finally:
            process.kill()


@contextlib.contextmanager
def open_transaction(n, name, topic):
    with kcat(n, "-P", "-t", topic, "-p", "1", "-X", f"transactional.id={name}", "-X", "transaction.timeout.ms=900000") as p:
        p.stdin.write("uncommitted\n" * 1000)  # kcat reads its input in blocks
        p.stdin.flush()
        wait(lambda: name in [t["transactional_id"] for t in writ(n, "transaction", "list", "-t", topic, "-o", "json")])
        yield p


def test_reset():
    with Cluster(*FLAGS) as c:
        c.create("other")
        writ(c, "group", "reset", "billing", "--to", "0", "-t", "other")
        assert c.http("GET", "/v1/topics/__consumer_offsets/partitions")[0] == 404  # a preview creates nothing
        producer = KafkaProducer(bootstrap_servers=c.kafka.split(","), acks="all", retries=100, max_in_flight_requests_per_connection=1)
        hour = int(time.time() * 1000) - 10 * 3600_000
        for i in range(5):
            for partition in (0, 1):
                producer.send("orders", f"{partition}-{i}".encode(), partition=partition, timestamp_ms=hour + i * 3600_000)
        producer.close(60)
        assert len(consume(c, "billing", "orders")) == 10

        def reset(*words, **more):
            return writ(c, "group", "reset", "billing", *words, **more)

        def new(*words):
            return [p["new"] for p in reset(*words, "-o", "json")["partitions"]]

        assert "nothing was changed" in reset("--to", "earliest")
        assert new("--to", "earliest") == [0, 0] and new("--to", "latest") == new("--to", "now") == [5, 5]
        assert new("--to", "3") == [3, 3] and new("--to", "99") == [5, 5] and new("--to", "1960-01-01") == [0, 0]
        assert new("--to", "510m") == [2, 2] and new("--shift", "-2", "-t", "orders:1") == [3]
        assert new("--shift", "-99") == [0, 0] and new("--shift", str(2**63 - 1)) == [5, 5]
        assert committed(c, "billing") == {("orders", 0): 5, ("orders", 1): 5} and not audited(c, "group.reset")

        for words in (["--to", "soon"], ["--to", "-1"], ["--shift", "1x"], [], ["--to", "0", "--shift", "1"],
                      ["--to", "0", "-t", "orders:"], ["--to", "0", "--execute", "--dry-run"]):
            reset(*words, code=2)
        assert "no partition 2" in reset("--to", "0", "-t", "orders:0,2", "--execute", code=1)
        assert "does not exist" in reset("--to", "0", "-t", "missing", "--execute", code=1)
        assert "no committed offsets to shift" in reset("--shift", "1", "-t", "other", code=1)
        writ(c, "group", "reset", "biling", "--to", "0", "--execute", code=1)

        assert "Reset 1 offset of group billing" in reset("--shift", "-2", "-t", "orders:1", "--execute")
        assert consume(c, "billing", "orders") == ["1-3", "1-4"]
        wait(lambda: audited(c, "group.reset"))
        [entry] = audited(c, "group.reset")
        assert entry["target"] == "Group/billing" and entry["detail"]["values"]["orders/1"] == "3", entry
        wait(lambda: "change by a client" in logged(c, entry["correlation_id"]))

        # The request that starts an operation gives its ID to the entry, whichever node coordinates the group.
        c.http("POST", "/v1/groups/billing/resets", {"to": "latest", "execute": True}, headers={"X-Request-Id": "ticket-4711"})
        wait(lambda: audited(c, "group.reset")[0]["correlation_id"] == "ticket-4711", seen=lambda: audited(c, "group.reset"))
        wait(lambda: logged(c, "ticket-4711") >= {"api call", "change by a client"})
        assert "none has committed since the offsets were reset" in writ(c, "get", "group", "billing", "-o", "json")["health"]["detail"]

        assert "was created" in writ(c, "group", "reset", "new/é", "--to", "4", "-t", "orders", "--execute")
        assert consume(c, "new/é", "orders") == ["0-4", "1-4"]

        with kcat(c, "-G", "billing", "orders") as member:
            wait(lambda: writ(c, "get", "group", "billing", "-o", "json")["state"] == "Stable")
            assert "1 active member" in reset("--to", "0")
            assert "has active members" in reset("--to", "0", "--execute", code=1)
            assert set(committed(c, "billing").values()) == {5}
            member.terminate()
            member.wait(60)

        c.call("kill", str(writ(c, "get", "group", "billing", "-o", "json")["coordinator"]))
        assert new("--to", "4", "--execute") == [4, 4]
        assert consume(c, "billing", "orders") == ["0-4", "1-4"]


def test_delete_unused():
    with Cluster(*FLAGS, "--set", "groups-partitions=3") as c:
        c.create("payments")
        for run in range(3):
            c.kcat("-P", "-t", "payments", "-X", f"transactional.id=run-{run}", stdin="x\n")
            consume(c, f"run-{run}", "payments")
        command = ["delete", "unused", "anonymous", "--for", "1s"]
        with open_transaction(c, "open", "payments"), kcat(c, "-G", "run-0", "payments"):
            def preview():
                return c.writ(*command, check=False)

            wait(lambda: "groups: 2," in (out := preview().stdout) and "transactional IDs: 3," in out, seen=preview)
            assert "--accept loses-offsets" in writ(c, *command, code=1)
            assert c.http("DELETE", "/v1/unused?principal=anonymous&for=1s")[0] == 422
            assert "groups: 0" in writ(c, "delete", "unused", "anonymous", "--for", "1h")
            assert "groups: 0" in writ(c, "delete", "unused", "ads", "--for", "1s")
            writ(c, "delete", "unused", "anonymous", code=2)
            assert "Deleted 2 groups and 3 transactional IDs" in writ(c, *command, "--accept", "loses-offsets")
            assert [g["name"] for g in writ(c, "get", "groups", "-o", "json")] == ["run-0"]
            assert [t["transactional_id"] for t in writ(c, "transaction", "list", "--all", "-o", "json")] == ["open"]
        wait(lambda: [e["target"] for e in audited(c, "unused.delete")] == ["Principal/anonymous"])
        c.call("kill", "2")
        c.call("kill", "3")
        assert "could not be examined (no response from node 2, 3)" in c.writ(*command, at=1, check=False).stderr


def test_abort():
    with Cluster(*FLAGS) as c:
        c.create("payments")
        assert writ(c, "transaction", "list", "-o", "json") == []

        def readable():
            return set(c.consume("payments", 1)) - {"first"}

        with open_transaction(c, "by-id", "payments") as first, open_transaction(c, "by-offset", "payments") as second:
            c.produce("payments", ["held up"], "-p", "1")
            # The list is by age, and a coordinator may report no start time.
            listed = sorted(writ(c, "transaction", "list", "-o", "json"), key=lambda t: t["transactional_id"])
            assert [(t["transactional_id"], t["state"], t["topics"]) for t in listed] == [
                (name, "Ongoing", [{"topic": "payments", "partitions": [1]}]) for name in ("by-id", "by-offset")], listed
            assert "payments:1" in writ(c, "transaction", "list")
            assert "does not exist" in writ(c, "transaction", "abort", "unknown", code=1)
            assert "longer than" in writ(c, "transaction", "abort", "x" * 40000, code=1)
            writ(c, "transaction", "abort", "by-id", "-t", "payments", code=2)
            at = ["transaction", "abort", "-t", "payments", "-p", "1", "--start-offset"]
            assert "no open transaction starts" in writ(c, *at, "999999", code=1)

            assert writ(c, "transaction", "abort", "by-id", "-o", "json")["producer_id"] == listed[0]["producer_id"]
            assert "no transaction that can be aborted" in writ(c, "transaction", "abort", "by-id", code=1)
            [left] = writ(c, "transaction", "list", "-t", "payments", "-o", "json")
            assert readable() == set()
            assert "Aborted" in writ(c, *at, str(left["start_offset"]))
            wait(lambda: readable() == {"held up"})
            for producer in (first, second):  # both are fenced, so their commits fail
                producer.stdin.close()
                assert producer.wait(120) != 0
        assert readable() == {"held up"} and writ(c, "transaction", "list", "-o", "json") == []
        assert len(writ(c, "transaction", "list", "--all", "-o", "json")) == 2
        wait(lambda: sorted(e["target"] for e in audited(c, "transaction.abort")) == ["Topic/payments", "TransactionalId/by-id"])
        writ(c, "audit", "verify")


def test_permissions_over_tls():
    with Node(*FLAGS) as n, tempfile.TemporaryDirectory() as directory:
        for topic in ("mine", "visible"):
            n.produce(topic, ["a", "b"], "-p", "0")
        writ(n, "group", "reset", "billing", "--to", "latest", "-t", "mine", "-t", "visible", "--execute")
        before = committed(n, "billing")
        grants = [{"principals": ["ada", "anonymous"], "role": "administrator"},
                  {"principals": ["bob"], "role": "consumer", "topics": ["mine"], "groups": ["billing"]},
                  {"principals": ["bob"], "operations": ["describe"], "topics": ["visible"]},
                  {"principals": ["vic"], "role": "viewer"}, {"principals": ["otto"], "role": "operator"}]
        status, body, _ = n.http("POST", "/v1/apply", {"documents": [{"kind": "Grant", "name": f"g{i}", **g} for i, g in enumerate(grants)]})
        assert status == 200, body
        for user in ("ada", "bob", "vic", "otto"):
            assert n.http("PUT", f"/v1/users/{user}", {"password": PASSWORD})[0] == 200
        writ(n, "access", "on")
        ca = Authority(directory)
        with Door(n.me["admin"].removeprefix("http://"), ca.issue("node", "127.0.0.1")) as proxy, open_transaction(n, "secret", "mine"):
            def by(user, *words, code=0):
                return writ(n, *words, code=code, env={"WRIT_SERVER": proxy.url, "WRIT_CA": ca.path, "WRIT_TOKEN": f"{user}:{PASSWORD}"})

            reset = ["group", "reset", "billing", "--to", "earliest", "--execute"]
            assert "group billing" in by("vic", *reset, code=1)
            assert "topic visible" in by("bob", *reset, code=1)
            assert committed(n, "billing") == before  # not even the topic that bob may read
            by("bob", *reset, "-t", "mine")
            assert committed(n, "billing") == {**before, ("mine", 0): 0}
            wait(lambda: [e["principal"] for e in audited(n, "group.reset")][:1] == ["bob"])

            assert by("bob", "transaction", "list", "-o", "json") == []
            [seen] = by("bob", "transaction", "list", "-t", "mine", "-o", "json")
            assert seen["transactional_id"] is None, seen
            assert "permission" in by("bob", "transaction", "abort", "secret", code=1)
            assert '"alter"' in by("bob", "transaction", "abort", "-t", "mine", "-p", "1", "--start-offset", "0", code=1)
            assert '"alter"' in by("vic", "transaction", "abort", "secret", code=1)
            assert '"alter"' in by("vic", "delete", "unused", "bob", "--for", "1d", code=1)
            assert "Deleted 0 groups" in by("otto", "delete", "unused", "bob", "--for", "1d", "--accept", "loses-offsets")
            by("otto", "transaction", "abort", "secret")
            wait(lambda: [e["principal"] for e in audited(n, "transaction.abort")] == ["otto"])
            wait(lambda: {e["action"] for e in writ(n, "audit", "--principal", "vic", "-o", "json")["items"]} >= {"group.reset", "transaction.abort"},
                 seen=lambda: writ(n, "audit"))


if __name__ == "__main__":
    main(sys.modules[__name__])
