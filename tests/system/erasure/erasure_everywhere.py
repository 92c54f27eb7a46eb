"""One person has records in all four formats and all codecs, and in every kind of derived topic. After an erasure no
file of any node, tier, standby or backup has the marker, and every other record is unchanged."""
import json
import subprocess
import sys

from kafka import KafkaProducer
from suites import suite
from support.backups import Place, backup, restore
from support.marker_search import files_with
from support.standby_node import SiteCluster, SiteNode, pair

import node

CASE_DEFAULTS = suite("gate")
PERSON, MARKER, KEPT = "c-40417-x", "ada.40417@example.org", "bob.kept@example.org"
CODECS = (None, "gzip", "snappy", "lz4", "zstd")
OBJECT = {"type": "object", "required": ["id", "mail"], "properties": {"id": {"type": "string"}, "mail": {"type": "string"}}}
SCHEMAS = {
    "json": OBJECT,
    "msgpack": OBJECT,
    "avro": {"type": "record", "name": "P", "fields": [{"name": "id", "type": "string"}, {"name": "mail", "type": "string"}]},
    "protobuf": 'syntax = "proto3"; message P { string id = 1; string mail = 2; }',
}
PERSONAL = {"index": ["/id"], "personal": {"mode": "label", "fields": ["/mail"], "subject": "/id"}}
RICH, TIERED, KEYED = "shop.rich", "shop.tiered", "shop.keyed"


def encode(form, who, mail):
    a, b = who.encode(), mail.encode()
    return {"json": json.dumps({"id": who, "mail": mail}).encode(),
            "msgpack": b"\x82\xa2id" + bytes([0xA0 + len(a)]) + a + b"\xa4mail" + bytes([0xA0 + len(b)]) + b,
            "avro": bytes([2 * len(a)]) + a + bytes([2 * len(b)]) + b,
            "protobuf": bytes([10, len(a)]) + a + bytes([18, len(b)]) + b}[form]


def make_topics(a):
    for form, schema in SCHEMAS.items():
        a.make_topic(f"shop.{form}", value={"format": form, "schema": schema}, **PERSONAL)
    plain = {"value": {"format": "json", "schema": OBJECT}, **PERSONAL}
    a.make_topic(RICH, mode="quarantine", retry=["100ms"], attachments={"max_size": "2MiB"}, **plain)
    a.make_topic(TIERED, retention={"time": "7y", "local": "1s"}, **plain)
    a.make_topic(KEYED, retention={"cleanup": "compact"}, **plain)


def plant(a):
    """Each batch has the person between two others."""
    three = (("bob", KEPT), (PERSON, MARKER), ("cy", KEPT))
    padding = [("pad", b"-" * 200)]  # a client sends a batch uncompressed unless that makes it smaller
    for codec in CODECS:
        producer = KafkaProducer(bootstrap_servers=a.kafka.split(","), acks="all", retries=100, api_version=(2, 5),
                                 compression_type=codec, linger_ms=60000, request_timeout_ms=120000)
        targets = [(f"shop.{form}", form) for form in SCHEMAS] + [(topic, "json") for topic in (RICH, TIERED, KEYED)]
        sent = [producer.send(topic, encode(form, who, mail), who.encode(), padding) for topic, form in targets for who, mail in three]
        if codec == "gzip":
            reason = [("writ-retry-reason", f"no mailbox {MARKER}".encode())]
            sent += [producer.send(f"{RICH}.{rung}.billing", encode("json", PERSON, MARKER), None, reason) for rung in ("retry-1", "dead")]
            sent.append(producer.send(RICH, json.dumps({"id": PERSON, "phone": MARKER}).encode()))  # is quarantined
        producer.flush()
        for future in sent:
            future.get()
        producer.close()
    references = {}
    for who, mail in three[:2]:
        references[who] = a.events("PUT", f"/v1/topics/{RICH}/objects", mail.encode() * 40000).json
        assert a.events("POST", f"/v1/topics/{RICH}/records", {"id": who, "mail": mail}, {"Writ-Object": references[who]["reference"]}).status == 200
    assert a.events("POST", "/v1/topics/shop.json/records", {"id": PERSON, "mail": {MARKER: 1}}, {"X-Correlation-Id": PERSON}).status == 422
    return references


def read_all(site, topic):
    done = subprocess.run(["kcat", "-b", site.kafka, "-C", "-t", topic, "-e", "-q", "-X", "fetch.wait.max.ms=20", "-f", "%o %T %k %h %s|end|"],
                          capture_output=True, timeout=120, check=True)
    return done.stdout.split(b"|end|")[:-1]


def is_tiered(site):
    items = site.http("GET", f"/v1/topics/{TIERED}/offsets")[1]["items"]
    return all(item["tier"]["local_start"] == item["end"] == 3 * len(CODECS) for item in items)


def play(a, b, place):
    topics = [*(f"shop.{form}" for form in SCHEMAS), RICH, TIERED, f"{RICH}.retry-1.billing", f"{RICH}.dead.billing"]
    make_topics(a)
    references = plant(a)
    node.wait(lambda: is_tiered(a) and is_tiered(b), 120)
    others = {topic: [r for r in read_all(a, topic) if MARKER.encode() not in r] for topic in topics}
    assert all(len(others[f"shop.{form}"]) == 2 * len(CODECS) for form in SCHEMAS)
    backup(a, place / "old")
    backup(a, place / "current")
    for site in a, b:
        for n in site.status["nodes"]:
            node.wait(lambda n=n: len(files_with(MARKER, n["data"])) > len(topics))
        assert files_with(MARKER, f"{site.dir}/tier")

    absent = len(a.status["nodes"]) > 1
    if absent:
        a.call("kill", "3")
        node.wait(lambda: all(leader in (1, 2) for topic in topics for leader in a.leaders(topic)))
    words = ("erase", "--subject", "-", "--reference", "DSR-17", "--accept", "loses-records")
    assert files_with(MARKER, place / "current") and RICH in a.command(*words, "--dry-run", stdin=PERSON + "\n").stdout
    a.command(*words, "--no-wait", stdin=PERSON + "\n")
    assert {topic: read_all(a, topic) for topic in topics} == others
    if absent:
        node.wait(lambda: files_with(MARKER, a.status["nodes"][0]["data"] + "/topics") == [], 120)
        assert a.http("GET", "/v1/erasures/1")[1]["state"] in ("removing", "checking")
        a.call("start", "3", "--wait")
    report = a.command("erase", "status", "1", "--wait").stdout
    assert "awaiting-backups" in report and "DSR-17" in report, report

    backup(a, place / "current")
    for text in MARKER, PERSON:  # the directories of the sites have their tiers and logs too
        assert files_with(text, a.dir, b.dir, place / "current") == []
    for site in a, b:
        assert {topic: read_all(site, topic) for topic in topics} == others
        assert [r.split()[2] for r in read_all(site, KEYED)][-2:] == [b"bob", b"cy"]
    assert a.events("GET", references["bob"]["path"]).body == KEPT.encode() * 40000
    assert a.events("GET", references[PERSON]["path"]).status == 404
    return others


def test_one_node_at_each_site():
    with Place() as place:
        with pair(SiteNode, SiteNode, "--governance", "on", "--tier") as (a, b):
            others = play(a, b, place)
        with SiteNode("--governance", "on") as new:
            restore(new, place / "old", "--erasures", place / "current/erasures.json")
            assert {topic: read_all(new, topic) for topic in others} == others
            assert files_with(MARKER, new.dir) == []


@suite("soak")
def test_a_node_that_is_down_returns():
    with Place() as place, pair(SiteCluster, SiteNode, "--governance", "on", "--tier") as (a, b):
        play(a, b, place)


if __name__ == "__main__":
    node.main(sys.modules[__name__])
