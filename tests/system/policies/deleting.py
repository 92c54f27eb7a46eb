"""A deleted topic is brought back: what it held, what groups had read of it, while nodes die."""
import json
import re
import subprocess
import sys
import tempfile
from typing import Any

from suites import suite
from support.command_line import apply, token, writ
from support.three_nodes import Cluster

from node import Node, main, wait

CASE_DEFAULTS = suite("gate")
POLICY = {"kind": "Policy", "name": "keep", "prefix": "kept.", "deletion": {"grace": "1h"}}
CONTRACT = {"kind": "Topic", "name": "kept.a", "team": "t", "partitions": 3, "value": {"format": "bytes"}}


def read(n: Any, topic: str, group: str) -> set[str]:
    """What a member of the group gets that the group has not read yet; it commits that."""
    done = subprocess.run(["timeout", "6", "kcat", "-q", "-b", n.kafka, "-G", group, topic, "-X",
                           "auto.offset.reset=earliest", "-X", "auto.commit.interval.ms=200"],
                          stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, text=True, check=False)
    return set(done.stdout.split())


@suite("soak")
def test_comes_back_while_a_node_dies() -> None:
    """Three nodes; the controller is killed right after it was asked."""
    with Cluster("--governance", "optional", "--set", "group-initial-rebalance-delay=0ms") as c:
        apply(c, {"kind": "Team", "name": "t"}, POLICY, {**CONTRACT, "replicas": 3, "min_insync_replicas": 2},
              {"kind": "Producer", "name": "p", "team": "t", "topics": ["kept.*"], "principals": ["anonymous"]})
        c.produce("kept.a", [str(i) for i in range(300)])
        assert read(c, "kept.a", "g") == {str(i) for i in range(300)}
        topic = c.http("GET", "/v1/topics/kept.a")[1]["topic_id"]
        said = writ(c, "delete", "topic", "kept.a", "--accept", "loses-records")
        assert "writ topic undelete kept.a" in said, said
        assert c.http("GET", "/v1/topics/kept.a")[0] == 404
        assert "kept.a" not in c.kcat("-L").stdout
        assert "kept.a" in writ(c, "topic", "list", "--deleted")
        first = c.http("GET", "/v1/cluster")[1]["controller"]
        c.call("kill", str(first))
        alive = next(n for n in (1, 2, 3) if n != first)
        writ(c, "topic", "undelete", "kept.a")
        wait(lambda: c.at(alive, "GET", "/v1/topics/kept.a")[0] == 200)
        c.call("start", str(first), "--wait")
        assert c.http("GET", "/v1/topics/kept.a")[1]["topic_id"] == topic
        assert sorted(c.consume("kept.a"), key=int) == [str(i) for i in range(300)]
        c.produce("kept.a", ["new"])
        assert read(c, "kept.a", "g") == {"new"}


@suite("quick")
def test_goes_in_its_time() -> None:
    """A node that is down when the topic is deleted, and again when its time is over."""
    with Node("--governance", "optional") as n:
        apply(n, *({"kind": "Policy", "name": p, "prefix": p, "deletion": {"grace": g}} for p, g in (("long", "1h"), ("short", "4s"))))
        for topic in ("long", "short"):
            n.produce(topic, ["1", "2"])
        done = subprocess.run([sys.executable, "-c", DELETE, n.kafka, "long", "short"], stdout=subprocess.PIPE,
                              stderr=subprocess.STDOUT, text=True, timeout=60, check=False)
        assert done.returncode == 0, done.stdout
        assert "was deleted and is kept" in writ(n, "delete", "topic", "long", code=1), "Kafka's DeleteTopics keeps it"
        n.kill()
        n.start()
        wait(lambda: "short" not in writ(n, "topic", "list", "--deleted"))
        # Its time may be over before the node is up again: it says the same.
        wait(lambda: any('"topic removed","topic":"short"' in line for line in n.log().splitlines()), seen=n.log)
        writ(n, "topic", "undelete", "short", code=1)
        n.produce("short", ["3"])
        assert n.consume("short") == ["3"]
        assert "long" in writ(n, "topic", "list", "--deleted")


def test_waits_for_a_second_person() -> None:
    """The same person cannot agree; what nobody agrees to is not done."""
    with Node("--governance", "optional") as n:
        apply(n, {"kind": "Policy", "name": "two", "deletion": {"approval": True}})
        n.produce("a", ["1"])
        said = writ(n, "delete", "topic", "a", "--accept", "loses-records", code=1)
        assert "writ change accept 1" in said, said
        assert "delete the topic a" in writ(n, "change", "list")
        assert "/v1/topics/a" in writ(n, "change", "show", "1")
        assert "an authorized person other than" in writ(n, "change", "accept", "1", code=1)
        assert n.consume("a") == ["1"]
        writ(n, "change", "refuse", "1")
        assert "No changes are waiting" in writ(n, "change", "list")
        second = token(n, "second", "administrator")
        writ(n, "delete", "topic", "a", "--accept", "loses-records", code=1)
        writ(n, "change", "accept", "2", by=second)
        assert n.http("GET", "/v1/topics/a")[0] == 404
        last = n.http("GET", "/v1/audit?limit=5")[1]["items"]
        assert any(e["principal"] == "admin" and e["detail"].get("accepted_by") == "second" for e in last), last

        apply(n, {"kind": "Team", "name": "t"},
              {"kind": "Producer", "name": "p", "team": "t", "topics": ["t.*"], "principals": ["anonymous"]},
              *({"kind": "Topic", "name": name, "team": "t", "value": {"format": "bytes"}} for name in ("t.a", "t.b")))
        n.produce("t.a", ["1"])
        n.produce("t.b", ["1"])
        with tempfile.NamedTemporaryFile("w", suffix=".yaml") as f:
            f.write("kind: Team\nname: t\n")
            f.flush()
            writ(n, "apply", "-f", f.name, "--prune", "--scope", "t.", "--accept", "loses-records", code=1)
        assert "topic t.a; delete the topic t.b" in writ(n, "change", "list"), "one change, one line"


def test_nobody_gets_round_the_second_person() -> None:
    """Not by other policies, brought along or first, and not by ending the grace period."""
    policy = {**POLICY, "deletion": {"grace": "1h", "approval": True}}
    off = {**POLICY, "deletion": {"grace": "1h", "approval": False}}

    def waits(*documents: dict[str, Any]) -> str:
        with tempfile.NamedTemporaryFile("w", suffix=".yaml") as f:
            f.write("\n---\n".join(json.dumps(d) for d in documents))
            f.flush()
            assert "needs-consent" in writ(n, "plan", "-f", f.name, "--accept", "loses-records", "-o", "json")
            return change(writ(n, "apply", "-f", f.name, "--accept", "loses-records", code=1))

    def change(said: str) -> str:
        found = re.search(r"writ change accept (\d+)", said)
        assert found, said
        return found[1]

    with Node() as n:
        apply(n, {"kind": "Team", "name": "t"}, policy, CONTRACT,
              {"kind": "Producer", "name": "p", "team": "t", "topics": ["kept.*"], "principals": ["anonymous"]})
        second = token(n, "second", "administrator")
        n.produce("kept.a", ["1"])
        both = waits(off, {**CONTRACT, "retention": {"time": "1h"}})
        assert "shorten the retention of kept.a" in writ(n, "change", "show", both)
        waits(off)
        waits({**policy, "prefix": "other."})
        waits({**off, "name": "narrower", "prefix": "kept.a"})
        waits({**policy, "deletion": {"grace": "1s", "approval": True}})
        # What takes nothing away from a topic needs nobody.
        apply(n, {**policy, "deletion": {"grace": "2h", "approval": True}},
              {**off, "name": "scratch", "prefix": "kept.scratch."})

        writ(n, "change", "accept", change(writ(n, "delete", "topic", "kept.a", "--accept", "loses-records", code=1)),
             by=second)
        for_good = change(writ(n, "delete", "topic", "kept.a", "--now", code=1))
        no_policy = change(writ(n, "delete", "policy", "keep", code=1))
        assert "an authorized person other than" in writ(n, "change", "accept", no_policy, code=1)
        writ(n, "change", "accept", no_policy, by=second)
        assert "is kept" in writ(n, "delete", "topic", "kept.a", code=1), "only --now ends it, also without a policy"
        writ(n, "change", "accept", for_good, by=second)
        assert "kept.a" not in writ(n, "topic", "list", "--deleted")


def test_subjects_are_kept_too() -> None:
    """The topic comes back with its own schema as the latest."""
    with Node() as n:
        apply(n, {"kind": "Team", "name": "t"}, POLICY, {**CONTRACT, "value": {"format": "avro", "schema": '"int"'}})
        writ(n, "delete", "topic", "kept.a", "--accept", "loses-records")
        schema = {"schema": '"string"'}
        for method, path, body in (("POST", "/subjects/kept.a-value/versions", schema),
                                   ("POST", "/subjects/kept.a-key/versions", schema),
                                   ("POST", "/subjects/kept.a-value%2Ffile/versions", schema),
                                   ("PUT", "/config/kept.a-value", {"compatibility": "NONE"}),
                                   ("PUT", "/mode/kept.a-value", {"mode": "IMPORT"})):
            status, said, _ = n.http(method, path, body)
            assert 400 <= status < 500 and "writ topic undelete kept.a" in said["message"], (path, status, said)
        writ(n, "topic", "undelete", "kept.a")
        assert n.http("GET", "/subjects/kept.a-value/versions")[1] == [1]
        writ(n, "delete", "topic", "kept.a", "--accept", "loses-records", "--now")
        assert n.http("POST", "/subjects/kept.a-value/versions", schema)[0] == 200


def test_owners_are_asked() -> None:
    """With access on, who opens another team's topic waits for that team."""
    with Node("--governance", "optional") as n:
        apply(n, {"kind": "Team", "name": "orders", "members": ["ann"]}, {"kind": "Team", "name": "pay", "members": ["bob"]},
              {"kind": "Topic", "name": "orders.new", "team": "orders", "value": {"format": "bytes"}},
              {"kind": "Grant", "name": "root", "principals": ["root"], "role": "administrator"})
        ann, bob = token(n, "ann", "owner"), token(n, "bob", "owner")
        writ(n, "access", "on")
        with tempfile.NamedTemporaryFile("w", suffix=".yaml") as f:
            f.write("kind: Producer\nname: billing\nteam: pay\ntopics: [orders.new]\nprincipals: [billing]\n")
            f.flush()
            assert "opens orders.new, a topic of the team orders" in writ(n, "plan", "-f", f.name, by=bob)
            assert "writ change accept 1" in writ(n, "apply", "-f", f.name, by=bob, code=1)
        writ(n, "change", "accept", "1", by=bob, code=1)
        assert "Producer" not in writ(n, "describe", "topic", "orders.new")
        writ(n, "change", "accept", "1", by=ann)
        assert "billing" in writ(n, "describe", "topic", "orders.new")
        writ(n, "delete", "topic", "orders.new", "--accept", "loses-records", by=bob, code=1)

        # Who wrote it hears that it is gone, not that it has no rights, and its team sees who still asks.
        apply(n, {**POLICY, "prefix": "orders."}, {"kind": "Grant", "name": "w", "principals": ["anonymous"],
                                                   "role": "producer", "topics": ["orders.*"]})
        writ(n, "delete", "topic", "orders.new", by=ann)
        said = n.kcat("-P", "-t", "orders.new", "-X", "topic.metadata.propagation.max.ms=100",
                      stdin="x\n", check=False).stderr
        assert "uthorization" not in said and "nknown topic" in said, said
        assert "topic.deleted" in writ(n, "rejections", by=ann)


DELETE = """
import sys
from kafka.admin import KafkaAdminClient
KafkaAdminClient(bootstrap_servers=sys.argv[1]).delete_topics(sys.argv[2:])
"""

if __name__ == "__main__":
    main(sys.modules[__name__])
