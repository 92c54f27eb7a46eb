"""A cluster of real processes: what is acknowledged survives the loss of nodes, every node answers
everything, nodes join, leave and are replaced."""
import contextlib
import json
import os
import shutil
import signal
import socket
import struct
import subprocess
import threading
import time

from suites import suite
from support.ports import free_address, free_ports
from support.raw_client import Client
from support.three_nodes import Cluster

from node import BINARY, Node, main, wait

CASE_DEFAULTS = suite("gate")


@contextlib.contextmanager
def shared():
    """A case that stops nodes ends with recover(). One that changes the members or their addresses has its own cluster."""
    with Cluster("--governance", "off") as c:
        yield c


def recover(c):
    """Until all three nodes are running and in sync."""
    c.call("start", "all", "--wait")
    wait(lambda: c.settled(3))
    wait(lambda: c.call("status") and c.status["ready"] and c.status["controller"])


@suite("quick")
def test_leader_is_killed_and_nothing_is_lost():
    with Cluster("--governance", "off") as c:
        c.create("load")
        leader = c.partition("load")["leader"]
        sent = [f"line-{i}" for i in range(6000)]
        result = {}

        def produce():
            result["rc"] = c.kcat("-P", "-t", "load", "-X", "acks=all", "-X", "enable.idempotence=true",
                                  "-X", "linger.ms=1", "-X", "batch.num.messages=20",
                                  stdin="".join(s + "\n" for s in sent), check=False).returncode
        worker = threading.Thread(target=produce)
        worker.start()
        time.sleep(0.15)
        c.call("kill", str(leader))
        wait(lambda: c.partition("load")["leader"] not in (-1, leader))
        worker.join()
        assert result["rc"] == 0, "kcat gave up"
        assert c.consume("load") == ["first"] + sent, "records are lost, doubled or out of order"
        told = c.http("GET", "/v1/status")[1]
        assert told["missing"] == [leader], told["missing"]
        p = c.partition("load")
        assert leader not in p["isr"] and leader in p["replicas"], p
        c.call("start", str(leader), "--wait")
        p = c.partition("load")
        assert sorted(p["isr"]) == [1, 2, 3], p
        wait(lambda: c.partition("load")["lag"] == [0, 0, 0])
        wait(lambda: c.settled(3))


def test_followers_remember_signatures_between_unsigned_records():
    from support import signing  # it needs the package cryptography, which other users of Cluster lack
    with Cluster("--governance", "on") as c:
        topic = signing.ORDERS
        signing.apply(c, {"kind": "Team", "name": "orders"}, {**signing.PRODUCER, "principals": ["admin"]},
                      signing.contract(signing={"window": "1h", "groups": "allow"}, partitions=1, replicas=3))
        signer = signing.new_key(c)
        wait(lambda: c.settled(3) and len(c.partition(topic)["isr"]) == 3)
        (first,), (last,), unsigned = signing.signed(signer, topic, 1), signing.signed(signer, topic, 1), (topic, b"k", b'{"n":0}', [])
        told = [signing.post(c, record) for record in (unsigned, first, unsigned, unsigned, last)]
        assert [result.get("offset") for result in told] == [0, 1, 2, 3, 4], told
        leader = c.partition(topic)["leader"]
        c.call("kill", str(leader))
        wait(lambda: c.partition(topic)["leader"] not in (-1, leader))
        assert [signing.post(c, record).get("duplicate") for record in (first, last, unsigned)] == [True, True, None]


def test_a_folder_from_a_backup_does_not_lead():
    """All die, and one comes back as it was before: what it lacks is taken from the others."""
    with Cluster() as c:
        c.writ("apply", "-f", "-", stdin="{kind: Team, name: t}\n---\n{kind: Producer, name: p, team: t, "
               "topics: [kept], principals: [anonymous]}\n---\n{kind: Topic, name: kept, team: t, type: T, "
               "value: {format: bytes}, replicas: 3, min_insync_replicas: 2}\n")
        c.produce("kept", ["first"])
        c.call("term", "2")
        older = os.path.join(c.base, "older")
        shutil.copytree(c.node(2)["data"], older, ignore=shutil.ignore_patterns("*.sock", "*.new"))
        c.call("start", "2", "--wait")
        sent = [f"line-{i}" for i in range(100)]
        c.produce("kept", sent)
        for n in c.status["nodes"]:  # at one moment: nobody sees the others go
            os.kill(n["pid"], signal.SIGKILL)
        c.call("kill", "all")
        shutil.rmtree(c.node(2)["data"])
        shutil.copytree(older, c.node(2)["data"])
        c.call("start", "2")
        c.call("start", "1")
        wait(lambda: c.at(1, "GET", "/readyz")[0] == 200)
        wait(lambda: c.partition("kept", at=1)["leader"] == 1)
        assert c.consume("kept") == ["first"] + sent
        c.call("start", "3", "--wait")
        assert c.consume("kept") == ["first"] + sent
        with open(c.node(2)["log"], encoding="utf-8") as f:
            assert "data folder is older" in f.read()


def test_a_disk_is_lost_in_a_power_cut(c):
    """All die, and one comes back without its records: those that have them lead."""
    c.create("kept")
    for n in c.status["nodes"]:
        os.kill(n["pid"], signal.SIGKILL)
    c.call("kill", "all")
    for name in ("journal", "topics"):
        shutil.rmtree(os.path.join(c.node(3)["data"], name))
    c.call("start", "all", "--wait")
    wait(lambda: len(c.partition("kept", at=1)["isr"]) == 3)
    assert c.consume("kept") == ["first"]
    recover(c)


@suite("quick")
def test_every_node_answers_everything():
    with Cluster() as c:
        controller = c.status["controller"]
        other = next(n["id"] for n in c.status["nodes"] if n["id"] != controller)
        # A change by a node that is not the controller is in force on all when it is answered.
        status, team, fields = c.at(other, "PUT", "/v1/teams/orders",
                                    {"description": "d", "contact": "a@example.com"})
        assert status == 201 and fields["ETag"], (status, team)
        for number in (1, 2, 3):
            assert c.at(number, "GET", "/v1/teams/orders")[0] == 200
        folder = os.path.join(c.base, "contracts")
        os.mkdir(folder)
        with open(os.path.join(folder, "all.yaml"), "w", encoding="utf-8") as f:
            f.write("kind: Topic\nname: shop.orders\nteam: orders\ndescription: d\ntype: T\n"
                    "value: {format: json, schema: '{\"required\":[\"total\"]}'}\npartitions: 3\n"
                    "replicas: 3\n---\nkind: Producer\nname: shop\nteam: orders\n"
                    "topics: [shop.orders]\nprincipals: [anonymous]\n")
        c.writ("apply", "-f", folder, at=other)
        c.kcat("-P", "-t", "shop.orders", "-p", "0", "-X", "acks=all", stdin='{"total":1}\n')
        # Refusals are kept where the leader is; every node shows those of all.
        for p in range(3):
            assert c.kcat("-P", "-t", "shop.orders", "-p", str(p), "-X", "acks=all", stdin="{}\n",
                          check=False).returncode
        for number in (1, 2, 3):
            items = c.at(number, "GET", "/v1/rejections")[1]["items"]
            assert {i["partition"] for i in items} == {0, 1, 2}, items
        first = c.at(other, "GET", "/v1/rejections?limit=2")[1]
        second = c.at(controller, "GET", f"/v1/rejections?limit=2&cursor={first['next']}")[1]
        numbers = [(i["node"], i["id"]) for i in first["items"] + second["items"]]
        assert len(numbers) == len(set(numbers)) == 3 and second["next"] is None, numbers
        # A grant withdrawn on one node holds on all of them at once.
        assert c.at(other, "DELETE", "/v1/producers/shop")[0] == 204
        for p in range(3):
            assert c.kcat("-P", "-t", "shop.orders", "-p", str(p), "-X", "acks=all",
                          stdin='{"total":2}\n', check=False).returncode
        audit = [c.at(n, "GET", "/v1/audit")[1]["items"] for n in (1, 2, 3)]
        assert audit[0] == audit[1] == audit[2] and audit[0][0]["target"] == "Producer/shop"
        exports = [c.at(n, "GET", "/v1/catalogue")[1] for n in (1, 2, 3)]
        assert exports[0] == exports[1] == exports[2]
        wait(lambda: c.settled(3))
        out = c.writ("describe", "topic", "shop.orders", at=other).stdout
        assert "LAG" in out and "0,0,0" in out, out


def test_a_restarted_controller_is_not_believed(c):
    """The others take it for the controller a moment longer; what it answers then is not of an empty catalogue."""
    controller = c.at(1, "GET", "/v1/cluster")[1]["controller"]
    other, listed, stop = controller % 3 + 1, set(), threading.Event()

    def ask():
        while not stop.wait(0.005):
            status, answer = c.at(other, "GET", "/v1/nodes")[:2]
            listed.add(len(answer["items"]) if status == 200 else status)
    worker = threading.Thread(target=ask)
    worker.start()
    try:
        c.call("kill", str(controller))
        c.call("start", str(controller))
        c.writ("node", "wait", str(controller), at=other, timeout=120)
    finally:
        stop.set()
        worker.join()
    assert listed == {3}, listed
    assert "there is no node 9" in c.writ("node", "wait", "9", check=False).stderr
    recover(c)


def move(c, number):
    """Its next start has another peer address."""
    path = os.path.join(c.dir, "dev-cluster.json")
    with open(path, encoding="utf-8") as f:
        facts = json.load(f)
    next(n for n in facts["nodes"] if n["id"] == number)["peer"] = address = free_address()
    with open(path, "w", encoding="utf-8") as f:
        json.dump(facts, f)
    return address


def test_nodes_move_to_other_addresses():
    with Cluster("--governance", "off") as c:
        for number in (3, 1, 2):
            c.call("term", str(number))
            address = move(c, number)
            c.call("start", str(number), "--wait")
            wait(lambda: c.http("GET", f"/v1/nodes/{number}")[1]["peer"] == address)
        wait(lambda: c.settled(3))
        # All at once: they meet where one of them was before.
        c.call("term", "all")
        move(c, 2)
        move(c, 3)
        c.call("start", "all", "--wait")
        wait(lambda: c.settled(3))


def test_no_majority_is_told(c):
    c.call("stop", "2", "3")
    start = time.monotonic()
    status, problem, fields = c.at(1, "PUT", "/v1/teams/a", {"description": "d", "contact": "a@b.c"})
    took = time.monotonic() - start
    assert status == 503 and int(fields["Retry-After"]) >= 1 and took < 60, (status, problem, took)
    told = c.at(1, "GET", "/v1/status")[1]
    assert told["missing"] == [2, 3], told["missing"]
    assert c.at(1, "GET", "/v1/nodes")[0] == 200
    c.call("cont", "2", "3")
    wait(lambda: c.at(1, "PUT", "/v1/teams/a", {"description": "d", "contact": "a@b.c"})[0] in (200, 201))
    recover(c)


def test_a_node_that_waits_tells_why(c):
    c.call("kill", "all")
    c.call("start", "1")
    told = []
    wait(lambda: told.append(c.at(1, "GET", "/v1/status")[1]) or told[-1].get("nodes"))
    assert [n["node"] for n in told[-1]["nodes"]] == [1], told[-1]
    shown = c.writ("status", at=1).stdout
    assert "waiting for a majority of the voters" in shown, shown
    status, text, _ = c.at(1, "GET", "/metrics")
    assert status == 200 and "writ_build_info" in text, (status, text)
    recover(c)


@suite("quick")
def test_a_node_joins_and_leaves():
    with Cluster("--governance", "off") as c:
        c.create("moved")
        c.produce("moved", [f"r{i}" for i in range(500)])
        c.call("add", "--wait")
        assert c.node(4)["role"] == "observer" and c.status["ready"]
        assert c.at(4, "PUT", "/v1/teams/a", {"description": "d", "contact": "a@b.c"})[0] == 201
        # Its replica goes to the new node; then it leaves.
        gone = next(n for n in c.partition("moved")["replicas"] if n != c.status["controller"])
        c.writ("node", "drain", str(gone), "--wait", "--timeout", "30s")
        assert sorted(c.partition("moved")["replicas"]) == sorted({1, 2, 3, 4} - {gone})
        # Asked of the node itself, which ends before it can tell: the others are asked then.
        out = c.writ("node", "remove", str(gone), "--wait", at=gone).stdout
        assert "has left the cluster" in out, out
        wait(lambda: c.call("status") and c.node(gone)["state"] == "removed")
        assert c.node(gone)["role"] is None and c.status["ready"]
        job = c.http("GET", f"/v1/jobs/remove-{gone}")[1]
        assert job["ended"], job
        asked = c.http("GET", f"/v1/audit?target=Node/{gone}")[1]["items"]
        assert [(a["action"], a["principal"]) for a in asked if a["action"] in ("node.remove", "node.gone")] \
            == [("node.gone", "controller"), ("node.remove", "admin")], asked
        nodes = {n["id"]: n for n in c.http("GET", "/v1/nodes")[1]["items"]}
        assert nodes[gone]["state"] == "gone", nodes[gone]
        c.writ("node", "promote", "4")
        assert c.http("GET", "/v1/nodes/4")[1]["role"] == "voter"
        assert len(c.consume("moved")) == 501
        wait(lambda: c.settled(3))
        # With the new voter the cluster survives another loss.
        c.call("kill", str(next(n["id"] for n in c.status["nodes"] if n["id"] != 4)))
        c.produce("moved", ["last"])
        assert c.consume("moved")[-1] == "last"


def test_a_fourth_voter_becomes_an_observer_again():
    """Four survive no more failures than three; of an odd number none can be spared."""
    with Cluster("--governance", "off") as c:
        c.call("add", "--wait")
        c.writ("node", "promote", "4")
        assert c.http("GET", "/v1/nodes/4")[1]["role"] == "voter"
        c.writ("node", "demote", "4")
        time.sleep(2.5)  # the controller looks each second, and must not give the vote back
        nodes = {n["id"]: (n["role"], n["raft_role"]) for n in c.http("GET", "/v1/nodes")[1]["items"]}
        assert nodes == {1: ("voter", "voter"), 2: ("voter", "voter"), 3: ("voter", "voter"),
                         4: ("observer", None)}, nodes
        assert c.http("POST", "/v1/nodes/3/demote")[1]["code"] == "voters.odd"
        # A node that is away is an alarm, until it is back.
        c.call("kill", "4")
        wait(lambda: "node 4 is down" in str(c.http("GET", "/v1/status")[1]["cluster_alarms"]))
        c.call("start", "4", "--wait")
        wait(lambda: not c.http("GET", "/v1/status")[1]["cluster_alarms"])


def test_removed_nodes_stay_away():
    """Also when the command did not wait for it, or was not the one that removed them."""
    with Cluster("--governance", "off") as c:
        c.call("add", "--wait")
        c.call("add", "--wait")
        c.call("kill", "5")
        c.call("remove", "5")
        wait(lambda: c.http("GET", "/v1/nodes/5")[1]["state"] == "gone")  # it does not know yet
        c.writ("node", "remove", "4", "--wait")
        c.call("remove", "4", "--wait")
        assert [n["id"] for n in c.status["nodes"]] == [1, 2, 3, 5]
        c.call("term", "all")
        c.call("up")
        assert c.status["ready"] and c.node(5)["state"] == "removed", c.status
        c.call("term", "all")
        c.call("up", "--nodes", "3")
        assert [n["id"] for n in c.status["nodes"]] == [1, 2, 3]


def test_what_cannot_end_is_refused_or_called_off():
    with Cluster("--governance", "off") as c:
        c.create("wide")
        c.call("add", "--wait")
        gone = next(n for n in c.partition("wide")["replicas"] if n != c.status["controller"])
        c.call("stop", "4")  # it might take over, but it does not now
        wait(lambda: c.http("GET", "/v1/nodes/4")[1]["fenced"])
        c.writ("node", "remove", str(gone))
        wait(lambda: c.http("GET", f"/v1/jobs/remove-{gone}")[1]["stuck"])
        told = c.http("GET", f"/v1/jobs/remove-{gone}")[1]
        assert "wide/0" in told["message"] and f"writ node undrain {gone}" in told["message"], told
        waited = c.writ("node", "remove", str(gone), "--wait", "--timeout", "1s", check=False)
        assert waited.returncode == 1 and "wide/0" in waited.stderr, waited.stderr
        refused = c.writ("node", "drain", str(next(n for n in c.partition("wide")["replicas"]
                                                   if n not in (gone, c.status["controller"]))), check=False)
        assert refused.returncode == 1 and "node.nowhere" in refused.stderr, refused.stderr
        out = c.writ("node", "undrain", str(gone)).stdout
        node = c.http("GET", f"/v1/nodes/{gone}")[1]
        assert node["role"] == "voter" and node["raft_role"] == "voter" and "promote" not in out, node
        c.call("cont", "4")
        # The controller itself goes: it hands over when it is empty.
        controller = c.status["controller"]
        wait(lambda: not c.http("GET", "/v1/nodes/4")[1]["fenced"])
        out = c.writ("node", "remove", str(controller), "--wait", at=controller).stdout
        assert "has left" in out, out
        c.call("status")
        assert c.status["controller"] not in (None, controller)
        assert len(c.consume("wide")) == 1


def test_replicas_move_to_a_new_node():
    with Cluster("--governance", "off", "--set", "rebalance-after=500ms",
                 "--set", "default-replicas=1", "--set", "default-partitions=8") as c:
        c.produce("spread", [f"r{i}" for i in range(800)])
        c.call("add", "--wait")
        wait(lambda: c.http("GET", "/v1/nodes/4")[1]["replicas"] == 2)
        wait(lambda: not c.http("GET", "/v1/jobs")[1]["items"])
        held = [n["replicas"] for n in c.http("GET", "/v1/nodes")[1]["items"]]
        assert held == [2, 2, 2, 2], held
        assert len(c.consume("spread")) == 800
        shown = c.writ("node", "list").stdout
        assert "REPLICAS" in shown and "COMING" in shown, shown


def test_an_emptied_voter_is_replaced():
    with Cluster("--governance", "off") as c:
        c.create("kept")
        c.produce("kept", [f"r{i}" for i in range(500)])
        before = {n["id"]: n for n in c.http("GET", "/v1/nodes")[1]["items"]}
        victim = c.partition("kept")["leader"]
        c.call("kill", str(victim))
        c.call("wipe", str(victim))
        c.call("start", str(victim), "--wait")
        after = {n["id"]: n for n in c.http("GET", "/v1/nodes")[1]["items"]}
        for key in ("raft_id", "incarnation", "broker_epoch"):
            assert before[victim][key] != after[victim][key], key
        wait(lambda: sorted(c.partition("kept")["isr"]) == [1, 2, 3])
        wait(lambda: c.at(victim, "GET", f"/v1/nodes/{victim}")[1]["raft_role"] == "voter")
        # The others may go now: it has everything, and it votes.
        other = next(n for n in (1, 2, 3) if n != victim and n != c.status["controller"])
        c.call("kill", str(other))
        wait(lambda: len(c.consume("kept")) == 501)
        c.produce("kept", ["last"])
        assert c.consume("kept")[-1] == "last"


def test_a_restart_knows_who_was_replaced():
    """The catalogue of the last snapshot is older than what the node knew of its peers."""
    with Cluster() as c:
        for _ in range(200):  # a snapshot follows 16 MiB
            schema = {"type": "object", "description": os.urandom(150000).hex()}
            topic = {"kind": "Topic", "name": "b.t", "team": "b", "replicas": 3,
                     "value": {"format": "json", "compatibility": "NONE", "schema": schema}}
            c.change("POST", "/v1/apply", {"documents": [{"kind": "Team", "name": "b"}, topic]})
            if all(n["raft"]["snapshot_index"] for n in c.http("GET", "/v1/status")[1]["nodes"]):
                break
        else:
            raise AssertionError("no snapshot")
        wait(lambda: c.call("status") and c.status["controller"] in (1, 2, 3))
        leader = c.status["controller"]
        emptied, other = (n for n in (1, 2, 3) if n != leader)
        c.call("kill", str(emptied))
        c.call("wipe", str(emptied))
        c.call("start", str(emptied), "--wait")
        c.call("kill", str(other), str(leader))
        c.call("start", str(other))

        def changes():
            try:
                return c.at(other, "PUT", "/v1/teams/a", {"description": "d", "contact": "a@b.c"})[0] in (200, 201)
            except OSError:
                return False
        wait(changes)


def test_a_copied_folder_is_refused():
    with Cluster("--governance", "off") as c:
        copy = os.path.join(c.base, "copy")
        shutil.copytree(c.node(3)["data"], copy, ignore=shutil.ignore_patterns("lock", "*.sock", "*.new"))
        before = c.http("GET", "/v1/nodes/3")[1]["broker_epoch"]
        done = subprocess.run([BINARY, "serve", "--data", copy, "--kafka-listen", "127.0.0.1:0",
                               "--admin-listen", "127.0.0.1:0", "--peer-listen", "127.0.0.1:0"],
                              stderr=subprocess.PIPE, text=True, timeout=60, check=False)
        assert done.returncode == 1 and "another process is running as this node" in done.stderr, done.stderr
        node = c.http("GET", "/v1/nodes/3")[1]
        assert node["alive"] and node["broker_epoch"] == before, node


@contextlib.contextmanager
def serve(data, *flags):
    """A node that dev-cluster does not know, at free addresses."""
    with subprocess.Popen([BINARY, "serve", "--data", data, "--kafka-listen", "127.0.0.1:0", "--admin-listen",
                           "127.0.0.1:0", "--peer-listen", free_address(), *flags],
                          stderr=subprocess.PIPE, text=True) as node:
        try:
            yield node
        finally:
            node.kill()


def test_who_is_out_is_told():
    with Cluster("--governance", "off") as c:
        c.call("add", "--wait")
        c.call("add", "--wait")
        c.call("kill", "5")
        c.writ("node", "remove", "5")
        wait(lambda: c.http("GET", "/v1/nodes/5")[1]["state"] == "gone")
        gone = time.monotonic()
        copy, pid, log = os.path.join(c.base, "copy"), c.node(4)["pid"], c.node(4)["log"]
        c.call("stop", "4")
        shutil.copytree(c.node(4)["data"], copy, ignore=shutil.ignore_patterns("lock", "*.sock", "*.new"))
        wait(lambda: c.http("GET", "/v1/nodes/4")[1]["fenced"])
        token = c.writ("node", "replace", "4").stdout.split()[0]
        replaced = "this node's id now belongs to another data directory"
        with serve(os.path.join(c.base, "new"), "--node", "4", "--join", c.me["admin"], "--join-token",
                   token) as new:
            wait(lambda: c.http("GET", "/v1/nodes/4")[1]["alive"] and not c.http("GET", "/v1/nodes/4")[1]["fenced"])
            os.kill(pid, signal.SIGCONT)  # the frozen one wakes up
            wait(lambda: c.call("status") and c.node(4)["state"] == "down")
            with open(log, encoding="utf-8") as f:
                assert replaced in f.read()
            for _ in range(2):  # also when the others have all been restarted
                with serve(copy) as old:
                    assert old.wait(60) == 1 and replaced in old.stderr.read()
                c.call("term", "1", "2", "3")
                c.call("start", "1", "2", "3", "--wait")
            assert new.poll() is None
        time.sleep(max(0, gone + 11 - time.monotonic()))  # no peer of theirs any more
        c.call("start", "5", "--wait")
        assert c.node(5)["state"] == "removed", c.node(5)


def test_a_node_that_knows_nobody_any_more():
    with Cluster("--governance", "off") as c:
        c.create("kept")
        before = c.http("GET", "/v1/nodes/3")[1]["raft_id"]
        c.call("term", "3")
        c.call("add", "--wait")
        c.call("add", "--wait")
        for number in ("4", "5"):
            c.writ("node", "promote", number, at=4)
        for number in ("1", "2"):
            c.writ("node", "remove", number, "--wait", at=4)
        c.call("start", "3")

        def told():
            try:
                return str(c.at(3, "GET", "/readyz")[1])
            except OSError:  # it does not listen yet
                return ""
        wait(lambda: "copy its peers.json" in told())
        c.call("term", "3")
        shutil.copy(os.path.join(c.node(4)["data"], "peers.json"), c.node(3)["data"])
        c.call("start", "3", "--wait")
        assert c.http("GET", "/v1/nodes/3")[1]["raft_id"] == before
        wait(lambda: c.settled(3))
        assert c.consume("kept") == ["first"]


class Begun(Cluster):
    """Three voters by `writ init`, of which the third has not been started; its bundle is there."""

    def __enter__(self):
        os.mkdir(self.dir)
        self.port = free_ports(10)
        self.process = {}
        subprocess.run([BINARY, "init", "--voters", ",".join(f"{i}@{self.peer(i)}" for i in (1, 2, 3)),
                        "--out", self.dir], check=True, stdout=subprocess.DEVNULL)
        self.status = {"nodes": [], "token": ""}
        for i in (1, 2):
            self.begin(i, "--bundle", self.bundle(i))
        for i in (1, 2):
            wait(lambda i=i: self.ready(i))
        with open(os.path.join(self.dir, "admin.token"), encoding="utf-8") as f:
            self.status["token"] = f.read().strip()
        return self

    def __exit__(self, kind, value, trace):
        for p in self.process.values():
            p.kill()
            p.wait()
        super().__exit__(kind, value, trace)

    def peer(self, number):
        return f"127.0.0.1:{self.port[number]}"

    def bundle(self, number):
        return os.path.join(self.dir, f"node-{number}.bundle")

    def begin(self, number, *flags, folder=None):
        data, log = os.path.join(self.base, folder or f"d{number}"), os.path.join(self.base, f"{number}.log")
        admin = f"127.0.0.1:{self.port[number + 5]}"
        with open(log, "a", encoding="utf-8") as f:
            self.process[number] = subprocess.Popen(
                [BINARY, "serve", "--data", data, "--kafka-listen", "127.0.0.1:0", "--admin-listen", admin,
                 "--replica-listen", "127.0.0.1:0", *flags], stderr=f)
        self.status["nodes"] = [n for n in self.status["nodes"] if n["id"] != number] + [
            {"id": number, "state": "up", "data": data, "admin": "http://" + admin, "log": log}]

    def join(self, number, token, **more):
        self.begin(number, "--join", self.node(1)["admin"], "--join-token", token, "--peer-listen",
                   self.peer(number), **more)
        wait(lambda: self.ready(number))

    def ready(self, number):
        try:
            return self.at(number, "GET", "/readyz")[0] == 200
        except OSError:
            return False

    def votes(self):
        """Who votes, by Raft; 0: a server that is no node's."""
        members = self.http("GET", "/v1/status?scope=node")[1]["raft"]["members"]
        node = {int(n["raft_id"], 16): n["id"] for n in self.http("GET", "/v1/nodes")[1]["items"]}
        return sorted(node.get(int(m["raft_id"]), 0) for m in members if m["role"] == "voter")

    def alarms(self):
        return [a for n in self.http("GET", "/v1/status")[1]["nodes"] for a in n["alarms"]]

    def survives(self, number):
        self.process[number].kill()
        self.process[number].wait()
        wait(lambda: self.at(1, "PUT", "/v1/teams/a", {"description": "d", "contact": "a@b.c"})[0] in (200, 201))


def test_a_first_voter_that_never_came():
    with Begun() as c:
        told = c.alarms()
        assert len(told) == 1 and "node 3 is a voter and has not started yet" in told[0], told
        node = c.http("GET", "/v1/nodes/3")[1]
        assert (node["state"], node["role"]) == ("joining", "voter"), node
        added = c.http("POST", "/v1/join-tokens", {})[1]
        assert added["node"] == 4, added
        c.join(4, added["token"])
        assert c.votes() == [1, 2, 3], c.votes()
        # It is lost before its first start: the one that follows gets its vote.
        c.writ("node", "remove", "3", "--wait")
        wait(lambda: c.votes() == [1, 2, 4])
        wait(lambda: not c.alarms())
        c.begin(3, "--bundle", c.bundle(3))
        assert c.process[3].wait(60) == 1
        c.survives(2)


def test_a_first_voter_is_replaced_before_it_came():
    with Begun() as c:
        c.join(3, c.writ("node", "replace", "3").stdout.split()[0])
        wait(lambda: c.votes() == [1, 2, 3])
        c.survives(2)


def test_a_first_voter_comes_late():
    with Begun() as c:
        c.begin(3, "--bundle", c.bundle(3))
        wait(lambda: c.ready(3))
        assert c.http("GET", "/v1/nodes/3")[1]["state"] == "active" and c.votes() == [1, 2, 3]
        # Its folder is lost, and somebody makes a token for a new node of that number.
        c.process[3].kill()
        c.process[3].wait()
        wait(lambda: c.http("GET", "/v1/nodes/3")[1]["fenced"])
        token = c.http("POST", "/v1/join-tokens", {"node": 3})[1]["token"]
        c.join(3, token, folder="new")
        wait(lambda: c.votes() == [1, 2, 3])
        c.survives(2)


def describe_quorum(address):
    """(leader, voters) as DescribeQuorum version 2 tells Kafka's tools (KIP-853)."""
    host, port = address.rsplit(":", 1)
    topic = b"__cluster_metadata"
    frame = (struct.pack(">hhih", 55, 2, 7, 1) + b"t\0" + bytes([2, len(topic) + 1]) + topic + b"\2"
             + struct.pack(">i", 0) + b"\0\0\0")
    with socket.create_connection((host, int(port)), 10) as s:
        s.sendall(struct.pack(">i", len(frame)) + frame)
        with s.makefile("rb") as f:
            answer = f.read(struct.unpack(">i", f.read(4))[0])
    at = answer.index(topic) + len(topic) + 1
    partition, voter = struct.Struct(">ihbiiqb"), struct.Struct(">i16sqqqb")
    index, error, message, leader, _, high_watermark, count = partition.unpack_from(answer, at)
    assert (index, error, message) == (0, 0, 0) and high_watermark > 0, answer.hex()
    voters = [voter.unpack_from(answer, at + partition.size + k * voter.size) for k in range(count - 1)]
    return leader, {v[0]: v[2] for v in voters}


def test_quorum_is_told_by_every_node(c):
    for n in c.status["nodes"]:
        leader, voters = describe_quorum(n["kafka"])
        assert leader == c.status["controller"], (leader, c.status["controller"])
        assert set(voters) == {1, 2, 3} and voters[leader] == max(voters.values()), voters


def test_quorum_is_not_repeated_without_limit():
    topic, times = b"__cluster_metadata", 1 << 18
    count = bytes([0x81, 0x80, 0x10])  # times + 1
    with Node() as n, Client(n) as client:
        response = client.send(55, 0, b"\0\2" + bytes([len(topic) + 1]) + topic + count + bytes(5 * times) + b"\0\0")
    assert struct.unpack_from(">ih", response, response.index(topic) + len(topic) + len(count)) == (0, 0)
    assert response[-27:-21] == struct.pack(">ih", 0, 42), "the last one has INVALID_REQUEST and no members"


def test_commands_in_any_state(c):
    again = c.call("up", "--nodes", "3", check=False)
    assert again.returncode == 1 and "is already running" in again.stderr, again.stderr
    c.call("stop", "2")
    assert c.node(2)["state"] == "stopped" and c.node(2)["pid"]
    c.call("stop", "2")
    c.call("kill", "2", "2")
    c.call("kill", "2")
    c.call("cont", "2")
    c.call("term", "2")
    assert c.node(2)["state"] == "down" and c.node(2)["pid"] is None
    assert c.call("wipe", "1", check=False).returncode == 1
    c.call("start", "all", "--wait")
    assert c.status["ready"] and c.status["controller"] in (1, 2, 3)
    c.call("term", "all")
    assert not c.status["ready"] and c.status["controller"] is None
    mistyped = c.call("up", "--set", "jurnal-direct=off", check=False)
    assert mistyped.returncode == 1 and "unknown key" in mistyped.stderr, mistyped.stderr
    c.call("up")
    assert c.status["ready"]
    out = subprocess.run([os.path.join(os.path.dirname(os.path.dirname(os.path.dirname(
        os.path.realpath(__file__)))), "deploy", "dev-cluster"), "env", "--dir", c.dir],
        stdout=subprocess.PIPE, text=True, check=True).stdout
    assert c.status["bootstrap"] in out and "WRIT_TOKEN=" in out, out
    assert json.dumps(c.status)
    recover(c)


if __name__ == "__main__":
    import __main__
    main(__main__, jobs=3)
