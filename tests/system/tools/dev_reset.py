"""The reset of writ dev, and the other methods of the pytest fixture's node."""
import contextlib
import json
import pathlib
import subprocess
import sys
import tempfile
import urllib.error
import urllib.request

from node import BINARY, main, wait

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[3] / "deploy" / "wheel"))
from writ_broker.node import Node

DOCUMENTS = """
{kind: Producer, name: web, team: shop, topics: [shop.*], principals: [web]}
---
{kind: Topic, name: shop.once, team: shop, partitions: 2, value: {format: bytes}, once: {header: id, replay: topic}}
---
{kind: Topic, name: shop.signed, team: shop, partitions: 1, value: {format: bytes}, signing: {required: true}}
---
{kind: Topic, name: shop.jobs, team: shop, partitions: 1, value: {format: bytes}, retry: [10m]}
---
{kind: Topic, name: shop.tiered, team: shop, partitions: 1, value: {format: bytes}, once: {header: id}, retention: {time: 30d, local: 1d}}
---
{kind: Topic, name: shop.latest, team: shop, partitions: 1, value: {format: bytes}, retention: {cleanup: compact}}
---
{kind: Topic, name: shop.totals, team: shop, mode: quarantine, value: {format: json, schema: {type: integer}}}
"""
QUEUE = "/v1/topics/shop.jobs/queues/workers"


@contextlib.contextmanager
def started(*arguments):
    with tempfile.TemporaryDirectory() as name:
        pathlib.Path(name, "documents.yaml").write_text(DOCUMENTS)
        with contextlib.closing(Node(str(BINARY), ["-f", "documents.yaml", *arguments], pathlib.Path(name))) as writ:
            yield writ, pathlib.Path(name)


def call(writ, path, body=None, headers=()):
    request = urllib.request.Request(writ["admin"] + path, body, {"Content-Type": "application/octet-stream", **dict(headers)})
    try:
        with urllib.request.urlopen(request, timeout=60) as response:
            return json.loads(response.read() or "{}")
    except urllib.error.HTTPError as error:
        return json.load(error)


def send(writ, topic, value=b"x", headers=()):
    return call(writ, f"/v1/topics/{topic}/records?key=k", value, headers)["records"][0]


def command(writ, *words, text=""):
    return subprocess.run([BINARY, *words, *(["--data", writ["data"] + "/node"] if writ else [])], input=text, stdout=subprocess.PIPE,
                          text=True, timeout=60, check=True).stdout


def failure_of(function, *arguments, **options):
    try:
        function(*arguments, **options)
    except (OSError, LookupError, RuntimeError) as error:
        return str(error)
    raise AssertionError("it did not fail")


def test_everything_is_forgotten():
    with started("--max-retry-delay", "10ms") as (writ, root):
        command(None, "key", "new", "--kid", "web/k1", "--out", root / "key")
        command(writ, "key", "add", "web", "k1", "--public", root / "key")
        signature = command(None, "sign", "--key", root / "key", "-t", "shop.signed", "--record-key", "k", text="x").strip().split("=", 1)
        repeatable = [("shop.once", {"id": "1"}), ("shop.tiered", {"id": "1"}), ("shop.signed", [signature]),
                      ("shop.jobs", {"Idempotency-Key": "1"})]
        topics = [*dict(repeatable), "shop.latest", "shop.totals.quarantine", "shop.jobs.retry-1.web", "shop.jobs.dead.workers"]
        for _ in range(2):
            assert not any(map(writ.records, topics)) and not writ.rejections() and not call(writ, "/v1/groups")["items"]
            for topic, headers in repeatable * 2:
                send(writ, topic, headers=headers)
            send(writ, "shop.latest")
            send(writ, "shop.totals", b'"text"')
            send(writ, "shop.jobs.retry-1.web", headers={"writ-retry-reason": "test"})
            command(writ, "group", "reset", "readers", "--topic", "shop.once", "--to", "latest", "--execute")
            for attempt in 1, 2:
                job, = call(writ, QUEUE + "/take?wait=30s", b"")["items"]
                assert job["attempt"] == attempt
                call(writ, f"{QUEUE}/release?receipt={job['receipt']}", b"")
            writ.wait_for("workers", "readers")
            assert {topic: len(writ.records(topic)) for topic in topics} == dict.fromkeys(topics, 1) and writ.rejections()
            writ.reset()
        assert "there is no topic" in failure_of(writ.records, "shop.job.dead.workers")
        assert "403" in failure_of(writ.records, "shop.jobs", "stranger")
        writ.generate("shop.totals", 3)
        assert [type(record["value"]) for record in writ.records("shop.totals")] == [int] * 3
        assert "shop.unknown" in failure_of(writ.generate, "shop.unknown", 1)


def test_connected_consumer_continues():
    """Its position in the retry topic is below the new start, where this client would otherwise fail."""
    retries = "shop.jobs.retry-1.web"
    with started() as (writ, _):
        assert "no consumer has joined web" in failure_of(writ.wait_for, "web", timeout=0)
        send(writ, "shop.jobs", b"first")
        send(writ, retries, headers={"writ-retry-reason": "test"})
        for topic in "shop.jobs", retries:
            command(writ, "group", "reset", "web", "--topic", topic, "--to", "earliest", "--execute")
        options = "-Xauto.offset.reset=error", "-Xfetch.wait.max.ms=10"
        with subprocess.Popen(["kcat", "-q", "-u", "-b", writ["bootstrap"], *options, "-G", "web", "shop.jobs", retries],
                              stdout=subprocess.PIPE, text=True) as consumer:
            try:
                assert consumer.stdout.readline() == "first\n"
                assert f"offsets 0 to 0 of {retries}, partition 0 (max-retry-delay" in failure_of(writ.wait_for, "web", timeout=0)
                writ.reset()
                writ.wait_for("web")
                for value in "second", "third":
                    send(writ, "shop.jobs", value.encode())
                    assert consumer.stdout.readline() == value + "\n"
            finally:
                consumer.kill()


def test_an_open_transaction_is_aborted():
    with started() as (writ, _):
        def has_open():
            return "\nwrit_transactions_open 1" in writ._metrics()

        with subprocess.Popen(["kcat", "-P", "-b", writ["bootstrap"], "-t", "shop.jobs", "-Xtransactional.id=left", "-Xlinger.ms=0"],
                              stdin=subprocess.PIPE, stderr=subprocess.DEVNULL) as producer:
            try:
                producer.stdin.write((b"x" * 999 + b"\n") * 10)  # kcat reads its input in blocks
                producer.stdin.flush()
                wait(has_open)
            finally:
                producer.kill()
        writ.reset()
        send(writ, "shop.jobs", b"next")
        assert len(writ.records("shop.jobs")) == 1 and not has_open()


def test_login_and_refusals():
    with started() as (writ, root):
        (root / "password").write_text("dev")
        settings = json.loads(command(writ, "client-config", "json", "--user", "web", "--password-file", root / "password", "--show-secrets"))
        assert (settings["security_protocol"], settings["sasl"]["username"]) == ("SASL_PLAINTEXT", "web")
        assert json.loads(command(writ, "client-config", "json"))["security_protocol"] == "PLAINTEXT"
        assert call(writ, "/v1/development/reset", b"", {"Authorization": "Basic d2ViOmRldg=="})["code"] == "access.denied"  # web:dev
        with subprocess.Popen([BINARY, "serve", "--data", root / "data", "--kafka-listen", "127.0.0.1:0", "--admin-listen", "127.0.0.1:0"],
                              stderr=subprocess.PIPE, text=True) as node:
            try:
                ready = next(line for line in map(json.loads, node.stderr) if line["event"] == "ready")
                token = {"Authorization": "Bearer " + (root / "data/token").read_text().strip()}
                wait(lambda: call(ready, "/v1/development/reset", b"", token).get("detail") == "only a node of writ dev can be reset")
            finally:
                node.kill()


if __name__ == "__main__":
    main(sys.modules[__name__])
