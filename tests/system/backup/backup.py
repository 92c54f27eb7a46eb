"""writ backup and writ restore: what a cluster had comes back with its offsets, times, headers, groups and
contracts; kills, damage and wrong places lose nothing."""
import contextlib
import json
import os
import random
import signal
import socket
import struct
import subprocess
import threading
import time

from governing import PRODUCER, TEAM, TOPIC
from suites import suite
from support.backups import Place, backup, json_of, key, restore, writ
from support.three_nodes import Cluster

from node import BINARY, Node, main, wait

WORLD = """
{kind: Team, name: shop}
---
{kind: Producer, name: web, team: shop, topics: [shop.*], principals: [anonymous]}
---
{kind: Producer, name: till, team: shop, topics: [shop.signed], keys: [{id: k1, public_key: "%s"}]}
---
{kind: Producer, name: gone, team: shop, keys: [{id: old, public_key: "%s"}]}
---
{kind: Topic, name: shop.orders, team: shop, partitions: 4, replicas: %d, retention: {time: forever},
 value: {format: json, schema: {type: object, required: [n]}}}
---
{kind: Topic, name: shop.signed, team: shop, replicas: %d, value: {format: bytes}, signing: {required: true}}
---
{kind: Policy, name: root, prefix: shop., signing: {required: false}}
"""


def delete_before(c, topic, partition, offset):
    """DeleteRecords, which kcat and this kafka-python do not have."""
    host, port = c.node(c.partition(topic, number=partition)["leader"])["kafka"].split(":")
    name = topic.encode()
    body = (struct.pack(">hhih", 21, 0, 1, -1) + struct.pack(">ih", 1, len(name)) + name +
            struct.pack(">iiqi", 1, partition, offset, 10000))
    with socket.create_connection((host, int(port)), 10) as s, s.makefile("rb") as answers:
        s.sendall(struct.pack(">i", len(body)) + body)
        answer = answers.read(struct.unpack(">i", answers.read(4))[0])
    assert struct.unpack(">qh", answer[-10:]) == (offset, 0), answer


def records(c, topic):
    """every record with all that a consumer sees of it"""
    lines = c.kcat("-C", "-t", topic, "-o", "beginning", "-e", "-q", "-J").stdout.splitlines()
    found = [json.loads(line) for line in lines]
    for r in found:
        r.pop("broker", None)
    return sorted(found, key=lambda r: (r["partition"], r["offset"]))


def state(c):
    """all that must come back"""
    from kafka import KafkaAdminClient, KafkaConsumer, TopicPartition
    admin = KafkaAdminClient(bootstrap_servers=c.kafka.split(","))
    consumer = KafkaConsumer(bootstrap_servers=c.kafka.split(","))
    topics = sorted(t for t in consumer.topics() if not t.startswith("__"))
    parts = {t: sorted(TopicPartition(t, p) for p in consumer.partitions_for_topic(t)) for t in topics}
    told = {
        "records": {t: records(c, t) for t in topics},
        "starts": {t: sorted(consumer.beginning_offsets(parts[t]).items()) for t in topics},
        "ends": {t: sorted(consumer.end_offsets(parts[t]).items()) for t in topics},
        "groups": {g: sorted((k, v.offset, v.metadata) for k, v in
                             admin.list_consumer_group_offsets(g).items())
                   for g, _ in sorted(admin.list_consumer_groups())},
        "catalogue": c.http("GET", "/v1/catalogue")[1]["documents"],
        "subjects": c.http("GET", "/v1/catalogue")[1]["subjects"],  # records name their schemas' numbers
        "settings": {t: settings(c, t) for t in topics},
    }
    consumer.close()
    admin.close()
    return told


def settings(c, topic):
    """what was set on a topic by hand"""
    out = c.http("GET", f"/v1/topics/{topic}")[1]
    return {k: out[k] for k in ("partitions", "governed", "mode")}


def fill(c, place, replicas):
    """Contracts, signed and unsigned records, topics without contract, logs that begin above 0, groups."""
    from kafka import KafkaAdminClient
    secret = place / "till.key"
    public, old = key(secret), key(place / "old.key")
    c.writ("apply", "-f", "-", stdin=WORLD % (public, old, replicas, replicas))
    c.writ("key", "revoke", "gone", "old", "--reason", "a test")
    for i, codec in enumerate(["none", "gzip", "snappy", "lz4", "zstd"]):
        c.produce("shop.orders", [f"k{i}-{n}:" + json.dumps({"n": n, "t": "x" * 50}) for n in range(200)],
                  "-K", ":", "-z", codec, "-H", f"codec={codec}", "-H", "empty=")
    for n in range(5):
        value = f"signed {n}"
        header = writ("sign", "--key", secret, "--topic", "shop.signed", stdin=value).stdout.strip()
        with open(place / "value", "w", encoding="utf-8") as f:
            f.write(value)
        c.kcat("-P", "-t", "shop.signed", "-X", "acks=all", "-H", header, place / "value")
    admin = KafkaAdminClient(bootstrap_servers=c.kafka.split(","))
    from kafka.admin import NewTopic
    admin.create_topics([
        NewTopic("plain", 3, replicas, topic_configs={"retention.ms": "-1", "segment.bytes": "20000"}),
        NewTopic("emptied", 1, replicas), NewTopic("never", 2, replicas)])
    admin.close()
    for p in range(3):
        c.produce("plain", [f"{p}-{n}" for n in range(300)], "-p", str(p), "-X", "batch.num.messages=50")
    c.produce("emptied", [str(n) for n in range(40)])
    delete_before(c, "plain", 1, 125)  # within a batch
    delete_before(c, "plain", 2, 300)
    delete_before(c, "emptied", 0, 40)
    c.produce("plain", ["after"], "-p", "2")
    read("billing", c, "shop.orders", 300)
    read("audit", c, "plain", 50)


def read(group, c, topic, n):
    """Reads so many records as a group, and commits behind them."""
    from kafka import KafkaConsumer
    consumer = KafkaConsumer(topic, group_id=group, bootstrap_servers=c.kafka.split(","), max_poll_records=50,
                             auto_offset_reset="earliest", enable_auto_commit=False)
    got = []
    end = time.monotonic() + 60
    while len(got) < n and time.monotonic() < end:
        for found in consumer.poll(500).values():
            got += [(r.topic, r.partition, r.offset, r.value) for r in found]
            consumer.commit()
    consumer.close(autocommit=False)
    assert len(got) >= n, f"{len(got)} of {n} records"
    return got


@suite("gate")
def test_drill():
    """Three nodes under load are saved, lost and restored; everything is compared, and everybody goes on."""
    with Place() as place:
        with Cluster("--governance", "optional") as a:
            fill(a, place, 3)
            stop = threading.Event()

            def load():
                while not stop.is_set():
                    a.produce("shop.orders", [json.dumps({"n": n}) for n in range(50)])
                    stop.wait(0.1)
            worker = threading.Thread(target=load)
            worker.start()
            backup(a, place / "b")
            backup(a, place / "b")
            stop.set()
            worker.join()
            backup(a, place / "b")
            before = state(a)
        assert "Whole" in writ("backup", place / "b", "--verify").stdout
        with Cluster("--governance", "optional") as b:
            restore(b, place / "b")
            after = state(b)
            for what in before:
                assert before[what] == after[what], (what, before[what], after[what])
            assert len(before["records"]["shop.orders"]) > 1000
            assert [len(before["records"][t]) for t in ("plain", "emptied", "never", "shop.signed")] == [476, 0, 0, 5]
            # The group goes on behind what it had committed when the backup was made.
            places = {p.partition: offset for p, offset, _ in before["groups"]["billing"]}
            first = {}
            for _, partition, offset, _ in read("billing", b, "shop.orders", 1):
                first.setdefault(partition, offset)
            assert first and all(places.get(p, 0) == offset for p, offset in first.items()), (places, first)
            signature_counts(b, place)
            b.produce("shop.orders", ['{"n": "new"}'])
            assert len(records(b, "shop.orders")) == len(before["records"]["shop.orders"]) + 1
            for n in b.status["nodes"]:  # what was restored is on every disk
                b.call("kill", str(n["id"]))
                wait(lambda: len(records(b, "shop.signed")) == 5)
                b.call("start", str(n["id"]), "--wait")
                wait(lambda: sorted(b.partition("shop.signed")["isr"]) == [1, 2, 3])


def signature_counts(c, place):
    """An old signature is good, and may not be used a second time."""
    last = records(c, "shop.signed")[-1]
    header = f"{last['headers'][0]}={last['headers'][1]}"
    good = writ("verify", "--public", place / "till.key", "--topic", "shop.signed", "--signature", header,
                stdin=last["payload"])
    assert good.returncode == 0
    with open(place / "value", "w", encoding="utf-8") as f:
        f.write("other")
    refused = c.kcat("-P", "-t", "shop.signed", "-X", "acks=all", "-H", header, place / "value", check=False)
    assert refused.returncode != 0


@suite("soak")
def test_killed_at_any_moment():
    """Backups and restores are killed again and again, and end with everything."""
    chance = random.Random(7)
    with Place() as place:
        with Node("--governance", "off") as a:
            for i in range(12):
                a.produce(f"t{i}", ["y" * 900 + str(n) for n in range(6000)])
            killed = kill_until_done(chance, "backup", place / "b", a, place)
            whole = {f"t{i}": a.consume(f"t{i}") for i in range(12)}
            listed = json_of(place / "b")
            assert listed["garbage"] == [] and not os.path.exists(place / "b/unfinished.json")
        with Node("--governance", "off") as b:
            killed += kill_until_done(chance, "restore", place / "b", b, None)
            writ("restore", "--open", "--data", b.data)
            assert {t: b.consume(t) for t in whole} == whole
        assert killed >= 4, "too fast to be killed"


def kill_until_done(chance, command, where, c, place):
    killed = 0
    while True:
        with subprocess.Popen([BINARY, command, where, "--data", c.data], stdout=subprocess.PIPE,
                              stderr=subprocess.PIPE, text=True) as p:
            with contextlib.suppress(subprocess.TimeoutExpired):
                p.wait(chance.uniform(0.01, 0.1) if killed < 8 else 60)
            if p.poll() is None:
                p.send_signal(signal.SIGKILL)
                p.wait()
            elif p.returncode == 0:
                return killed
            else:
                raise AssertionError(p.stderr.read())
        killed += 1
        if place and os.path.exists(where + "/manifest.json"):
            writ("backup", where, "--verify")


@contextlib.contextmanager
def shared():
    """The path of a backup, which the cases only read."""
    with Place() as place:
        with Node("--governance", "off") as a:
            a.produce("t", ["one", "two"])
            backup(a, place / "b")
        yield place / "b"


def test_clients_wait_until_all_is_there(saved):
    with Node("--governance", "off") as b:
        began = b.http("POST", "/v1/restore", {"backup": json_of(saved)["id"]})
        assert began[1]["began"] is True, began
        assert b.kcat("-L", "-m", "1", check=False).returncode != 0, "a client was let in"
        assert b.http("GET", "/readyz")[0] == 503
        assert b.http("POST", "/v1/restore", {"backup": "another"})[0] == 409
        restore(b, saved)
        assert b.http("GET", "/readyz")[0] == 200
        assert b.consume("t") == ["one", "two"]
        refused = restore(b, saved, check=False)
        assert refused.returncode == 1 and "--beside" in refused.stderr, refused.stderr


def test_a_new_cluster_waits_for_its_backup(saved):
    """writ init --restore: no client comes in before, and none makes its topic anew."""
    with Place() as place:
        writ("init", "--hosts", "127.0.0.1", "--restore", "--out", place / "i")
        data = ("--data", place / "data")
        with subprocess.Popen([BINARY, "serve", *data, "--bundle", place / "i/node-1.bundle", "--kafka-listen",
                               "127.0.0.1:0", "--admin-listen", "127.0.0.1:0", "--peer-listen", "127.0.0.1:0",
                               "--governance", "off", "--log-file", place / "log"]) as p:
            try:
                wait(lambda: "being restored" in writ("status", *data, check=False).stdout)
                kafka = json.loads(writ("status", *data).stdout)["kafka"]
                kcat = ["kcat", "-b", kafka, "-m", "1", "-X", "socket.timeout.ms=1000"]
                assert subprocess.run([*kcat, "-L"], capture_output=True, check=False).returncode != 0
                writ("restore", saved, *data)
                writ("restore", "--open", *data)
                wait(lambda: json.loads(writ("status", *data).stdout)["ready"])
                out = subprocess.run(["kcat", "-b", kafka, "-m", "60", "-C", "-t", "t", "-e", "-q"], capture_output=True,
                                     text=True, check=True)
                assert out.stdout == "one\ntwo\n", out
            finally:
                p.terminate()


def test_refused_records_are_not_counted_twice():
    """Where one went to the quarantine, its topic has an offset without a record."""
    with Place() as place, Node() as n:
        status, told, _ = n.http("POST", "/v1/apply", {"documents": [TEAM, PRODUCER, {**TOPIC, "mode": "quarantine"}]})
        assert status == 200, told
        n.produce("shop.orders", ['{"total": 1}', '{"total": -1}', '{"total": 2}'])
        assert "3 new records" in backup(n, place / "b").stdout


def test_a_topic_made_anew_leaves_the_old_records():
    """It was deleted by mistake, and an application that went on writing has made it again."""
    from kafka import KafkaAdminClient
    with Place() as place, Node("--governance", "off") as n:
        n.produce("orders", ["one", "two"])
        n.produce("other", ["three"])
        backup(n, place / "b")
        admin = KafkaAdminClient(bootstrap_servers=n.kafka)
        admin.delete_topics(["orders"])
        n.produce("orders", ["new"])
        n.produce("other", ["four"])
        old = backup(n, place / "b").stderr.split("kept here: ")[1].split(".")[0]
        assert "5 records" in writ("backup", place / "b", "--verify").stdout
        admin.delete_topics(["orders"])
        admin.close()
        restore(n, place / "b", "--beside", "--topic", old)
        assert n.consume("orders") == ["one", "two"] and n.consume("other") == ["three", "four"]
        n.produce("orders", ["five"])
        assert "1 new records" in backup(n, place / "b").stdout  # what was restored is the same topic


@suite("gate")
def test_no_group_is_left_out():
    """One node has just stopped: the others know nothing of its groups before they have taken them over."""
    from kafka import KafkaConsumer, TopicPartition
    with Place() as place, Cluster("--governance", "off") as c:
        c.create("t")
        names = [f"group-{n}" for n in range(12)]
        for name in names:
            consumer = KafkaConsumer(group_id=name, bootstrap_servers=c.kafka.split(","))
            consumer.assign([TopicPartition("t", 0)])
            consumer.seek(TopicPartition("t", 0), 1)
            consumer.commit()
            consumer.close(autocommit=False)
        listed = c.http("GET", "/v1/groups")[1]["items"]
        assert len({g["coordinator"] for g in listed}) == 3, listed
        c.call("stop", "3")
        backup(c, place / "b")
        with open(os.path.join(place / "b", json_of(place / "b")["groups"]["file"]), encoding="utf-8") as f:
            assert sorted(g["group"] for g in json.load(f)) == sorted(names)


@suite("gate")
def test_what_is_wrong_is_told():
    with Place() as place:
        with Node("--governance", "off") as a:
            a.produce("t", [str(i) for i in range(100)])
            backup(a, place / "b")
            token = writ("rotate", "token", "--data", a.data).stdout.strip()
            writ("backup", place / "b", "--server", a.me["admin"], "--secrets", "--passphrase-file", "/proc/sys/kernel/ostype",
                 env={"WRIT_TOKEN": token})
        with Node("--governance", "off") as b:
            other = backup(b, place / "b", check=False)
            assert other.returncode == 1 and "another cluster" in other.stderr, other.stderr
        wrong = writ("restore", place / "b", "--token-out", place / "token", "--passphrase-file",
                     "/proc/sys/kernel/hostname", check=False)
        assert wrong.returncode == 1 and "passphrase" in wrong.stderr, wrong.stderr
        writ("restore", place / "b", "--token-out", place / "token", "--passphrase-file",
             "/proc/sys/kernel/ostype")
        with open(place / "token", encoding="utf-8") as f:
            assert f.read().strip() == token
        assert subprocess.run(["grep", "-rF", "-e", token, place / "b"], check=False).returncode == 1, "in clear"
        listed = json_of(place / "b")
        file = os.path.join(place / "b", listed["topics"][0]["partitions"][0]["chunks"][0]["file"])
        with open(file, "r+b") as f:
            f.seek(80)
            f.write(b"!")
        damaged = writ("backup", place / "b", "--verify", check=False)
        assert damaged.returncode == 1 and "digest" in damaged.stderr, damaged.stderr
        os.remove(file)
        missing = writ("backup", place / "b", "--verify", check=False)
        assert missing.returncode == 1 and "missing" in missing.stderr, missing.stderr
        assert writ("backup", place / "nothing", "--verify", check=False).returncode == 1


if __name__ == "__main__":
    import __main__
    main(__main__)
