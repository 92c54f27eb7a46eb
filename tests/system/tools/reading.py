"""writ read: what a topic holds, for people and programs, while nodes come and go."""
import base64
import json
import os
import select
import signal
import subprocess
import tempfile
import time

from suites import suite
from support.events_node import EventsNode
from support.raw_client import Client, Transactions
from support.three_nodes import Cluster

from node import BINARY, Node, main, wait

CASE_DEFAULTS = suite("gate")
WORLD = """
{kind: Team, name: shop}
---
{kind: Producer, name: web, team: shop, topics: [shop.*], principals: [anonymous], keys: [{id: k1, public_key: "%s"}]}
---
{kind: Topic, name: shop.orders, team: shop, partitions: 3, replicas: %d, value: {format: json, schema: {type: object}}}
---
{kind: Topic, name: shop.paid, team: shop, replicas: %d, value: {format: avro, schema: {type: record, name: Paid, fields: [
 {name: id, type: string}, {name: cents, type: long}]}}}
---
{kind: Topic, name: shop.raw, team: shop, replicas: %d, value: {format: bytes}}
"""


class Reader:
    """The command line beside a cluster."""

    def __init__(self, n: Node, replicas: int = 1) -> None:
        self.n = n
        admins = [node["admin"] for node in n.status["nodes"]]
        self.env = dict(os.environ, WRIT_SERVER=",".join(admins), WRIT_TOKEN=n.status["token"])
        self.folder = tempfile.TemporaryDirectory(prefix="writ-read-")
        self.key = os.path.join(self.folder.name, "key")
        made = self.run("key", "new", "--kid", "web/k1", "--out", self.key)
        public = made.split("public_key:")[1].split()[0]
        self.run("apply", "-f", "-", stdin=WORLD % (public, replicas, replicas, replicas))

    def run(self, *words: str, stdin: str = "", code: int = 0) -> str:
        done = subprocess.run([BINARY, *words], text=True, input=stdin, capture_output=True, timeout=90, env=self.env,
                              check=False)
        assert done.returncode == code, (words, done.returncode, done.stdout, done.stderr)
        return done.stdout if code == 0 else done.stderr

    def read(self, topic: str, *words: str) -> list[dict]:
        return [json.loads(line) for line in self.run("read", topic, *words, "-o", "json").splitlines()]

    def follow(self, *words: str) -> subprocess.Popen:
        return subprocess.Popen([BINARY, "read", *words, "-o", "json"], stdout=subprocess.PIPE, env=self.env, text=True)


def test_what_a_topic_holds() -> None:
    with Node() as n:
        r = Reader(n)
        assert r.run("read", "shop.orders") == ""
        assert 'did you mean "shop.orders"' in r.run("read", "shop.order", code=1)
        for codec in ("none", "gzip", "snappy", "lz4", "zstd"):
            n.produce("shop.orders", [f'{codec}-{i}:{{"n": {i}, "big": 9007199254740993}}' for i in range(8)], "-K:",
                      "-z", codec, "-H", "trace=abc")
        everything = r.read("shop.orders", "--from", "start")
        assert len(everything) == 40 and everything == sorted(everything, key=lambda x: x["time"])
        assert [x["key"] for x in r.read("shop.orders")] == [x["key"] for x in everything[-10:]]
        one = r.read("shop.orders", "--key", "gzip-3")
        assert [x["value"] for x in one] == [{"n": 3, "big": 9007199254740993}]
        assert one[0]["headers"] == [{"name": "trace", "value": "abc"}]
        part, offset = one[0]["partition"], one[0]["offset"]
        assert r.read("shop.orders", "-p", str(part), "--from", str(offset), "-n", "1") == one
        between = r.read("shop.orders", "--from", one[0]["time"], "--to", everything[-1]["time"])
        assert 0 < len(between) < 40 and one[0] in between
        assert r.read("shop.orders", "--from", "1h") == everything
        assert "requires --partition" in r.run("read", "shop.orders", "--from", "5", code=2)
        assert "  trace: abc\n" in r.run("read", "shop.orders", "--key", "gzip-3")


def test_every_kind_of_value() -> None:
    with Node() as n:
        r = Reader(n)
        value = '{"id": "s"}'
        signature = r.run("sign", "--key", r.key, "--topic", "shop.orders", "--record-key", "s", stdin=value).strip()
        n.produce("shop.orders", [f"s:{value}"], "-K:", "-H", signature)
        assert [(x["signed_by"], x["signature"]) for x in r.read("shop.orders")] == [("web/k1", "valid")]
        assert "signed by web/k1" in r.run("read", "shop.orders")
        for name, refused in ("id", "0\n"), ("other", "1: 1 of web;"):  # the sample takes a stored signature as good
            stricter = f"{{kind: Topic, name: shop.orders, team: shop, partitions: 3, value: {{format: json, schema: {{required: [{name}]}}}}}}"
            assert f"would refuse {refused}" in r.run("plan", "-f", "-", "--sample", "5", "--accept", "breaks-schema", stdin=stricter)
        n.produce("shop.paid", ["\x06p-1\x48"])  # its length, its bytes; 36
        assert r.read("shop.paid")[0]["value"] == {"id": "p-1", "cents": 36}
        latest = n.http("GET", "/subjects/shop.paid-value/versions/latest", token=False)[1]
        odd = os.path.join(r.folder.name, "odd")
        values = [bytes(range(256)), "zwei\nZeilen äö".encode(), b"x" * 900000, b" [1, 2]", b"[1, 2]",
                  b"\0" + latest["id"].to_bytes(4, "big") + b"\x06p-1\x48"]  # the schema's id, as serializers write it
        for v in values:
            with open(odd, "wb") as f:
                f.write(v)
            n.kcat("-P", "-t", "shop.raw", odd)
        found = r.read("shop.raw")
        assert base64.b64decode(found[0]["value_base64"]) == values[0]
        assert [x["value"] for x in found[1:]] == [values[1].decode(), "x" * 900000, " [1, 2]", [1, 2],
                                                {"id": "p-1", "cents": 36}]
        people = r.run("read", "shop.raw")
        n.produce("shop.raw", ["del\x7f, csi\u009b31m"], "-H", "a\n2030-01-01T00:00:00Z\x1b[2J=b")
        people = r.run("read", "shop.raw")
        assert not any(c in people for c in ("\n2030", "\x1b", "\x7f", "\u009b")), people[-300:]
        assert 'b"\\x00\\x01' in people and "\n  Zeilen äö\n" in people and len(people) < 40000


def send_bytes(r: Reader, topic: str, key: bytes, value: bytes) -> None:
    path = os.path.join(r.folder.name, "record")
    with open(path, "wb") as f:
        f.write(key + b"|" + value + b"\n")
    r.n.kcat("-P", "-t", topic, "-K|", "-l", path)


def test_json_stays_json() -> None:
    """Avro's JSON shows the byte 0x96 as a character that terminals obey."""
    with Node() as n:
        r = Reader(n)
        r.run("apply", "-f", "-", stdin="""{kind: Topic, name: shop.sums, team: shop, value: {format: avro, schema:
            {type: bytes}}}""")
        send_bytes(r, "shop.sums", b"k", b"\x04\x00\x96")
        n.produce("shop.orders", ['{"a\x7f": "\u009b \u00a0\u00e4"}'])
        assert r.run("read", "shop.sums").endswith('\n  "\\u0000\\u0096"\n')
        assert r.run("read", "shop.orders").endswith('\n  {"a\\u007f":"\\u009b \u00a0\u00e4"}\n')


def test_keys_are_found_as_they_are_shown() -> None:
    with Node() as n:
        r = Reader(n)
        r.run("apply", "-f", "-", stdin="""
{kind: Topic, name: shop.text, team: shop, value: {format: bytes}, key: {format: avro, schema: {type: string}}}
---
{kind: Topic, name: shop.id, team: shop, value: {format: bytes}, key: {format: avro, framing: confluent, schema:
 {type: record, name: K, fields: [{name: id, type: long}, {name: at, type: int}]}}}""")
        prefix = b"\0" + n.http("GET", "/subjects/shop.id-key/versions/1")[1]["id"].to_bytes(4, "big")
        big = b"\x80" * 6 + b"\x20\x04"  # behind 0x80 it is 2^53, behind 0x82 one more
        for topic, key, other, texts in (
                ("shop.text", b"\x04k1", b"\x04k2", ["k1", '"k1"', "\x04k1"]),
                ("shop.id", prefix + b"\x82" + big, prefix + b"\x80" + big,
                 ['{"id":9007199254740993,"at":2}', '{"at": 2, "id": 9007199254740993}']),
                ("shop.raw", b"\0\xff", b"\0\xfe", ['b"\\x00\\xff"', "AP8="])):
            send_bytes(r, topic, key, b"wanted")
            send_bytes(r, topic, other, b"other")
            for text in texts:
                for where in [], ["--from", "start"]:
                    assert [x["value"] for x in r.read(topic, "--key", text, *where)] == ["wanted"], (topic, text)


def test_following() -> None:
    with Node() as n:
        r = Reader(n)
        n.produce("shop.orders", ['{"n": 0}'])
        with r.follow("shop.orders", "--follow") as f:
            assert json.loads(f.stdout.readline())["value"] == {"n": 0}
            for i in (1, 2):
                n.produce("shop.orders", [f'{{"n": {i}}}'])
                assert json.loads(f.stdout.readline())["value"] == {"n": i}
            r.run("apply", "-f", "-", stdin="{kind: Topic, name: shop.orders, team: shop, partitions: 4, replicas: 1, "
                                            "value: {format: json, schema: {type: object}}}")
            n.produce("shop.orders", ['{"n": 3}'], "-p", "3")
            assert select.select([f.stdout], [], [], 60)[0] or f.kill(), "the new partition is not read"
            assert json.loads(f.stdout.readline())["partition"] == 3
            f.send_signal(signal.SIGINT)
            assert f.wait(timeout=60) == -signal.SIGINT
        with r.follow("shop.orders", "--from", "end") as f:
            f.stdout.close()  # who reads goes away, and nothing comes
            f.wait(timeout=60)


def test_times_of_transactions_with_earlier_records() -> None:
    """Each marker has the time of its commit, which is later than every record."""
    began_s = int(time.time()) - 600

    def moment(second: int) -> str:
        return time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(began_s + second))

    with EventsNode() as n, Client(n) as client:
        r = Reader(n)

        def numbers(*words: str) -> list[int]:
            return [item["value"]["n"] for item in r.read("shop.orders", *words)]

        producer = Transactions(client, "late")
        for i in (0, 1, 99, 2, 3, 4, 5, 6, 7):
            producer.produce("shop.orders", b'{"n": %d}' % i, i % 2, 1000 * (began_s + i))
            producer.end(commit=i != 99)
        wait(lambda: numbers("--from", "start") == list(range(8)))
        assert numbers("--from", moment(3), "--to", moment(6)) == [3, 4, 5]
        assert numbers("--from", moment(3), "--partition", "0") == [4, 6]
        assert numbers("--to", moment(6), "--limit", "2") == [4, 5]
        assert numbers("--from", "start", "--to", moment(50)) == list(range(8))
        assert numbers("--from", moment(50)) == numbers("--from", moment(6), "--to", moment(3)) == []

        def over_http(query: str) -> list[int]:
            page = n.events("GET", "/v1/topics/shop.orders/records?" + query, token=n.status["token"]).json
            return sorted(item["value"]["n"] for item in page["items"])

        assert over_http("from=" + moment(4)) == [4, 5, 6, 7]
        assert over_http("order=newest&from=" + moment(6)) == list(range(6))
        assert over_http("from=" + moment(50)) == []
        assert "offset 1\n" in n.kcat("-Q", "-t", f"shop.orders:0:{1000 * (began_s + 4)}").stdout  # a marker, as in Kafka
        moves = json.loads(r.run("group", "reset", "g", "--topic", "shop.orders", "--to", moment(4), "-o", "json"))
        assert [p["new"] for p in moves["partitions"]] == [4, 6, 0], moves
        r.run("topic", "cut", "shop.orders", "--before", moment(4), "--accept", "loses-records")
        wait(lambda: numbers("--from", "start") == [4, 5, 6, 7])


def test_a_node_dies_meanwhile() -> None:
    with Cluster() as n:
        r = Reader(n, 3)
        n.produce("shop.orders", [f'{{"n": {i}}}' for i in range(300)])
        with r.follow("shop.orders", "--from", "start", "--follow") as f:
            seen = {json.loads(f.stdout.readline())["value"]["n"] for _ in range(300)}
            n.call("kill", "3")
            time.sleep(1)
            wait(lambda: n.produce("shop.orders", ['{"n": 300}'], "-p", "0", check=False).returncode == 0)
            seen.add(json.loads(f.stdout.readline())["value"]["n"])
            f.kill()
        assert seen == set(range(301))
        assert len(r.read("shop.orders", "--from", "start")) >= 301
        for group in "first", "second":  # before and after the topic of groups exists
            r.run("group", "reset", group, "--topic", "shop.orders", "--to", "earliest", "--execute")


if __name__ == "__main__":
    import __main__
    main(__main__)
