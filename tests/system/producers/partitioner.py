"""key.partitioner: Writ's senders agree with librdkafka (kcat) and kafka-python, and other partitions are counted."""
import asyncio
import base64
import contextlib
import json
import re
import subprocess
import sys
import time
import urllib.parse
import zlib

import kafka
import websockets
from kafka.partitioner.default import murmur2
from suites import suite
from support.events_node import EventsNode

from node import BINARY, main, wait

CASE_DEFAULTS = suite("gate")
KEYS = [f"c-{i}" for i in range(12)] + ["a", "abcd", "abcde", "größe", "€€€"]
HASHES = {"murmur2": lambda key: murmur2(key.encode()) & 0x7fffffff, "crc32": lambda key: zlib.crc32(key.encode())}
ENVELOPE = "application/vnd.writ.records+json"
FINDING = "producer.misplaces-keys"
COMPACT = {"retention": {"cleanup": "compact"}}


@contextlib.contextmanager
def shared():
    with EventsNode() as n:
        yield n


def writ(n, *words, code=0, stdin=""):
    done = subprocess.run([BINARY, *words, "--data", n.data], input=stdin, capture_output=True, text=True, timeout=120, check=False)
    assert done.returncode == code, done
    return done


def send(n, topic, body, media_type="application/json", query=""):
    return n.events("POST", f"/v1/topics/{topic}/records{query}", body, {"Content-Type": media_type})


def stored(n, topic):
    lines = n.kcat("-C", "-t", topic, "-e", "-q", "-J", "-X", "fetch.wait.max.ms=10").stdout.splitlines()
    return [json.loads(line) for line in lines]


def places(n, topic):
    return {(r["key"], r["partition"]) for r in stored(n, topic)}


def new_signing_key(n):
    path = f"{n.base}/web.key"
    made = subprocess.check_output([BINARY, "key", "new", "--kid", "web/k", "--out", path, "-o", "json"])
    n.change("POST", "/v1/producers/web/keys", {"id": "k", "public_key": json.loads(made)["public_key"]}, statuses=(201,))
    return path


def misplaced(n, topic):
    text = n.events("GET", "/metrics", token=n.status["token"], admin=True).body.decode()
    found = re.search(rf'(?m)^writ_topic_misplaced_records_total{{topic="{topic}"}} (\d+)$', text)
    return found and int(found[1])


def findings(n, topic):
    items = json.loads(writ(n, "doctor", "-o", "json").stdout)["items"]
    return [o["detail"] for f in items if f["code"] == FINDING for o in f["objects"] if o["name"] == topic]


def differing(partitions):
    return sum(HASHES["crc32"](key) % partitions != HASHES["murmur2"](key) % partitions for key in KEYS)


def by_librdkafka(n, topic, *options, value="1"):
    n.produce(topic, [f"{key}:{value}" for key in KEYS], "-K:", *options)


def by_kafka_python(n, topic, keys, value=b"1"):
    with contextlib.closing(kafka.KafkaProducer(bootstrap_servers=n.kafka, acks="all", api_version=(2, 6), client_id="shop")) as producer:
        for future in [producer.send(topic, value, key.encode()) for key in keys]:
            future.get(60)


async def by_websocket(n, topic):
    async with websockets.connect(n.url().replace("http", "ws", 1) + f"/v1/topics/{topic}/records", open_timeout=100) as ws:
        await ws.send(json.dumps({"send": [{"key": key, "value": 1} for key in KEYS]}))
        while (message := json.loads(await asyncio.wait_for(ws.recv(), 100)))["event"] != "sent":
            assert message["event"] != "error", message


def by_every_route(n, topic):
    encoded = [base64.b64encode(key.encode()).decode() for key in KEYS]
    events = [{"specversion": "1.0", "id": key, "source": "s", "type": "t", "partitionkey": key, "data": 1} for key in KEYS]
    cluster = n.events("POST", f"/v3/clusters/x/topics/{topic}/records", "{}").json["message"].split()[-1]
    proxy = f"/v3/clusters/{cluster}/topics/{topic}/records"
    replies = [send(n, topic, [{"key": key, "value": 1} for key in KEYS], ENVELOPE),
               send(n, topic, "\n".join(json.dumps({"id": key}) for key in KEYS), "application/x-ndjson", "?key_field=/id"),
               send(n, topic, events, "application/cloudevents-batch+json"),
               n.events("POST", f"/topics/{topic}", {"records": [{"key": key, "value": "MQ=="} for key in encoded]},
                        {"Content-Type": "application/vnd.kafka.binary.v2+json"})]
    for key in KEYS:
        replies.append(send(n, topic, "1", query="?key=" + urllib.parse.quote(key)))
        replies.append(n.events("POST", proxy, {"key": {"type": "STRING", "data": key}, "value": {"type": "JSON", "data": 1}}))
    assert {reply.status for reply in replies} == {200}, replies
    asyncio.run(by_websocket(n, topic))
    for key in KEYS[-4:]:
        writ(n, "send", topic, "--tombstone", "--key", key)


def test_senders_agree_with_the_clients(n):
    for name, function in HASHES.items():
        topic, settings = f"shop.{name}", f"{n.base}/{name}.conf"
        n.make_topic(topic, 7, key={"partitioner": name}, **COMPACT)
        by_every_route(n, topic)
        writ(n, "client-config", "kcat", "--topic", topic, "--out", settings)
        by_librdkafka(n, topic, "-F", settings)
        writ(n, "send", topic, "--tombstone", "--key", "")
        if name == "murmur2":
            by_kafka_python(n, topic, [*KEYS, ""])
        n.produce(topic, [":1"], "-K:", "-X", "partitioner=" + {"murmur2": "murmur2_random", "crc32": "consistent"}[name])
        assert places(n, topic) == {(key, function(key) % 7) for key in [*KEYS, ""]}
        assert len(stored(n, topic)) >= 8 * len(KEYS) + 6 and misplaced(n, topic) == 0 and not findings(n, topic)
    n.produce("shop.crc32", [":1"], "-K:", "-p", "3")
    assert misplaced(n, "shop.crc32") == 0
    assert "partitioner: crc32" in writ(n, "export", "--asyncapi").stdout.replace('"', "")


def test_any_partitioner_is_not_checked(n):
    n.make_topic("shop.free", 7, key={"partitioner": "any"})
    send(n, "shop.free", [{"key": key, "value": 1} for key in KEYS], ENVELOPE)
    assert places(n, "shop.free") == {(key, HASHES["murmur2"](key) % 7) for key in KEYS}
    by_librdkafka(n, "shop.free")
    assert misplaced(n, "shop.free") is None and not findings(n, "shop.free")
    done = writ(n, "client-config", "librdkafka", "--topic", "shop.free")
    assert done.returncode == 0 and "partitioner=" not in done.stdout, done


def test_other_partitions_are_counted(n):
    for mode in "enforce", "off":
        topic = f"shop.counted-{mode}"
        n.make_topic(topic, 6, key={"partitioner": "crc32"}, mode=mode)
        by_kafka_python(n, topic, KEYS)
        by_librdkafka(n, topic)
        n.produce(topic, ["no key"])
        assert len(stored(n, topic)) == 2 * len(KEYS) + 1 and misplaced(n, topic) == differing(6)
        assert findings(n, topic) == [f'{differing(6)} records from anonymous (client ID "shop") not partitioned by crc32']
    n.make_topic(topic, 6, key={"partitioner": "murmur2"})
    assert not findings(n, topic)
    elsewhere = str((HASHES["murmur2"]("k") + 1) % 6)
    writ(n, "send", topic, "--key", "k", "--partition", elsewhere, "--sign", new_signing_key(n), stdin="1")
    assert [detail.split(" (")[0] for detail in findings(n, topic)] == ["1 record from web/k"]


def test_clients_may_not_know_new_partitions_yet():
    def send_as_if(partitions):
        send(n, "shop.grown", [{"key": key, "value": 1, "partition": HASHES["murmur2"](key) % partitions} for key in KEYS], ENVELOPE)

    with EventsNode() as n:
        n.make_topic("shop.grown", 3, key={"partitioner": "murmur2"})
        with contextlib.closing(kafka.KafkaProducer(bootstrap_servers=n.kafka, acks="all", api_version=(2, 6))) as early:
            assert len(early.partitions_for("shop.grown")) == 3
            n.make_topic("shop.grown", 5, key={"partitioner": "murmur2"})
            n.make_topic("shop.grown", 8, key={"partitioner": "murmur2"})
            for future in [early.send("shop.grown", b"1", key.encode()) for key in KEYS]:
                future.get(60)
        send_as_if(5)
        send_as_if(8)
        assert misplaced(n, "shop.grown") == 0
        n.kill()
        n.start()
        send_as_if(3)
        assert len(stored(n, "shop.grown")) == 4 * len(KEYS) and misplaced(n, "shop.grown") == 0
        by_librdkafka(n, "shop.grown")
        assert misplaced(n, "shop.grown") > 0


def quarantining(n, topic, least, **spec):
    n.change("PUT", f"/v1/topics/{topic}", {"team": "shop", "partitions": 6, "replicas": 1, "mode": "quarantine", "key": {"partitioner": "murmur2"},
                                           "value": {"format": "json", "schema": {"minimum": least}, "compatibility": "NONE"}, **spec},
             statuses=(200, 201))
    wait(lambda: all(leader is not None and leader >= 0 for leader in n.leaders(topic) + n.leaders(topic + ".quarantine")))


def redrive(n, topic, code=0):
    told = json.loads(writ(n, "redrive", topic, "-o", "json", code=code).stdout)
    return told["accepted"], told["refused"], told.get("superseded", 0)


def test_a_redrive_follows_the_contract(n):
    n.make_topic("shop.unused")
    for name, spec in ("table", COMPACT), ("stamped", {**COMPACT, "timestamp": {"source": "append"}}), ("changes", {"event": "change"}):
        topic, home = f"shop.{name}", {key: HASHES["murmur2"](key) % 6 for key in KEYS}
        first, last = (next(key for key in KEYS if home[key] == partition) for partition in (min(home.values()), max(home.values())))
        other = next(key for key in KEYS if key not in (first, last) and home[key] != 3)
        quarantining(n, topic, 0, **spec)
        # Two partitions reject values of `first` and `last`, and the redrive meets them in either order.
        for records in ([(key, -9 if key == "a" else -1, 3) for key in KEYS], [(first, -2, home[first]), (last, -2, home[last]), (other, 5, home[other])]):
            assert send(n, topic, [{"key": key, "value": value, "partition": partition} for key, value, partition in records], ENVELOPE).status < 300
            time.sleep(0.01)  # the partitions are compared by time
        quarantining(n, topic, -5, **spec)
        assert redrive(n, topic, code=1) == (len(KEYS) - 1, 1, 2)
        quarantining(n, topic, -9, **spec)
        assert redrive(n, topic, code=int(name == "changes"))[:2] == (1, 0)
        assert places(n, topic) == set(home.items()) and misplaced(n, topic) == 0
        assert {r["key"]: int(r["payload"]) for r in stored(n, topic)} == {**dict.fromkeys(KEYS, -1), "a": -9, first: -2, last: -2, other: 5}


def test_settings_that_cannot_be_given(n):
    for name in HASHES:
        n.make_topic(f"shop.by-{name}", key={"partitioner": name})
    both = ["--topic", "shop.by-murmur2", "--topic", "shop.by-crc32"]
    assert "use two producers" in writ(n, "client-config", "librdkafka", *both, code=1).stderr
    assert "Java's client has no setting" in writ(n, "client-config", "spring", *both[2:], code=1).stderr
    assert not writ(n, "client-config", "json", "--topic", "shop.absent", code=1).stdout
    assert "partitioner.ignore.keys=false" in writ(n, "client-config", "java", *both[:2]).stdout
    config = json.loads(writ(n, "client-config", "json", *both[2:]).stdout)
    assert (config["partitioner"], config["librdkafka"]["partitioner"]) == ("crc32", "consistent_random")


def test_a_plan_tells_which_keys_move(n):
    def impacts(partitioner, command="plan"):
        document = {"kind": "Topic", "name": "shop.planned", "team": "shop", "partitions": 3, "replicas": 1, "value": {"format": "bytes"},
                    "key": {"partitioner": partitioner}, **COMPACT}
        return writ(n, command, "-f", "-", "--accept", "moves-keys", stdin=json.dumps(document)).stdout

    n.make_topic("shop.planned", 3, key={"partitioner": "any"}, **COMPACT)
    by_librdkafka(n, "shop.planned")
    wait(lambda: "written with crc32 (librdkafka's default)" in impacts("murmur2"))
    assert "partitioner=murmur2_random" in impacts("murmur2") and "tombstones do not replace" in impacts("crc32")
    impacts("murmur2", "apply")
    assert "written with murmur2 may" in impacts("crc32") and "stored records" not in impacts("murmur2")
    assert "no longer counted" in impacts("any") and "stored records" not in impacts("any")


if __name__ == "__main__":
    main(sys.modules[__name__])
