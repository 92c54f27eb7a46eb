"""writ dev: production's files on one node, their changes, and the end of the process and its data."""
import contextlib
import http.server
import json
import os
import pathlib
import re
import signal
import socket
import subprocess
import sys
import tempfile
import threading

from support.ports import is_free
from support.writ_dev import Dev

from node import BINARY, main, wait

ORDERS = """kind: Topic
name: shop.orders
team: shop
value: {format: json, schema: ../schemas/order.json}
partitions: 2
replicas: 3
min_insync_replicas: 2
flush: replicated
retention: {time: 30d, local: 1d}
"""
SCHEMA = {"type": "object", "required": ["total"], "properties": {"total": {"type": "number", "minimum": 0}}}
KEYS = "11qYAYKxCrfVS_7TyWQHOg7hcvPapiMlrwIaaPcHURo", "PUAXw-hDiVqStwqnTRt-vJyYLM8uxJaMwM1V8Sr0Zgw"  # RFC 8032, 7.1
WEB = "{kind: Producer, name: web, team: shop, topics: [shop.*], principals: [web, 'system:web'], keys: [{id: k1, public_key: %s}]}"
PLATFORM = """{kind: Team, name: shop, members: [ada]}
---
kind: Policy
name: all
replicas: {min: 3}
min_insync_replicas: {min: 2}
deletion: {approval: independent, grace: 7d}
---
{kind: Grant, name: administrators, principals: [ada], role: administrator}
---
{kind: Grant, name: nobody-else, principals: [anonymous], effect: deny, operations: [all], topics: ["*"]}
---
{kind: Grant, name: support, principals: [support], role: consumer, topics: [shop.*], groups: [support], personal: true}
---
{kind: Grant, name: no-producer, principals: [clerk], operations: [write], topics: [shop.orders]}
---
{kind: Quota, name: shop, principal: "team:shop", storage: 1GiB, partitions: 100}
---
kind: Topic
name: shop.people
team: shop
mode: quarantine
value: {format: json, schema: {type: object, properties: {email: {type: string}}}}
personal: {mode: mask, fields: [/email]}
---
{kind: Topic, name: shop.signed, team: shop, value: {format: bytes}, signing: {required: true}}
---
{kind: Topic, name: shop.paid, team: shop, value: {format: avro, schema: {type: record, name: Paid, fields: [{name: cents, type: long}]}}}
"""


@contextlib.contextmanager
def project():
    with tempfile.TemporaryDirectory() as name:
        root = pathlib.Path(name)
        for directory in "contracts", "schemas", "tmp":
            (root / directory).mkdir()
        (root / "contracts/orders.yaml").write_text(ORDERS)
        (root / "contracts/web.yaml").write_text(WEB % KEYS[0])
        (root / "contracts/platform.yaml").write_text(PLATFORM)
        (root / "schemas/order.json").write_text(json.dumps(SCHEMA))
        yield root


def refusal(root, *arguments):
    done = subprocess.run([BINARY, *arguments], cwd=root, capture_output=True, text=True, timeout=60, check=False,
                          env=dict(os.environ, TMPDIR=str(root / "tmp")))
    assert done.returncode != 0 and not list((root / "tmp").iterdir()), done
    return done.stderr


def test_verdicts_and_logins():
    with project() as root, Dev(root, "-f", "contracts") as dev:
        assert dev.call("/v1/topics/shop.orders")[1]["document"]["replicas"] == 3
        assert dev.kcat('{"total": 1}') and not dev.kcat('{"total": -1}')
        assert all(dev.kcat('{"total": 1}', "web", mechanism) for mechanism in ("PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512"))
        assert not dev.kcat('{"total": 1}', "support") and not dev.kcat('{"total": 1}', "clerk")
        users = None, "web", "system:web", "ada", "clerk", "stranger"
        assert [dev.send("shop.orders", {"total": 2}, user) for user in users] == [None, None, None, None, "write.not-granted", "access.denied"]
        assert len(dev.read("shop.orders")) == 8 and dev.read("shop.orders", "web") == "access.denied"
        assert dev.send("shop.signed", {}) == "signature.missing" and dev.send("shop.paid", {"cents": "x"}) == "payload.invalid"
        assert dev.send("shop.unknown", {}) == "topic.unknown"
        assert dev.send("shop.people", {"email": "a@example.com"}) is None and dev.send("shop.people", {"email": 1}) is None
        assert dev.read("shop.people", "support") == [{"email": "a@example.com"}] != dev.read("shop.people")
        for line in ("rejected shop.orders: payload.invalid at /total: must be >= 0 (from anonymous)", "access.denied: support lacks",
                     "write.not-granted", "rejected shop.signed: signature.missing", "rejected shop.paid",
                     "rejected shop.unknown: topic.unknown", "quarantined shop.people"):
            wait(lambda line=line: line in dev.output(), seen=dev.output)
        sent = subprocess.run([BINARY, "send", "shop.paid", "--generate", "3", "--server", dev.at["admin"]], cwd=root,
                              stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=60, check=False)
        assert (sent.returncode, sent.stdout, sent.stderr) == (0, "3 stored\n", ""), sent
        assert dev.call("/v1/session")[1]["administrator"] and dev.call("", at="console")[0] == 200
        for command in ["status", "--check"], ["read", "shop.orders"], ["get", "topics"]:
            subprocess.run([BINARY, *command, "--server", dev.at["admin"]], stdout=subprocess.DEVNULL, timeout=60, check=True)
        key = root / "test.key"
        subprocess.run([BINARY, "key", "new", "--out", key], stdout=subprocess.DEVNULL, timeout=60, check=True)
        for command in ["key", "add", "web", "test", "--public", key], ["send", "shop.signed", "--sign", key, "--kid", "web/test"]:
            subprocess.run([BINARY, *command, "--server", dev.at["admin"]], input=b"1", stdout=subprocess.DEVNULL, timeout=60, check=True)
        for headers in {"Origin": "https://example.com"}, {"Sec-Fetch-Site": "cross-site"}, {"Host": "example.com"}:
            assert dev.call("/v1/topics", headers=headers)[0] == 401
            assert dev.call("/v1/topics/shop.orders/records", headers=headers)[0] in (401, 403)


def test_each_dead_letter_is_printed_once():
    def give_up_in(dev, reason):
        subprocess.run(["kcat", "-P", "-b", dev.at["bootstrap"], "-t", "shop.jobs.dead.billing", "-H", "writ-retry-reason=" + reason,
                        "-H", "writ-retry-origin=shop.jobs/0/7"], input=b"1", timeout=60, check=True)
        line = "dead letter shop.jobs/0/7: " + reason.split("\n")[0]
        wait(lambda: line in dev.output(), seen=dev.output)

    with project() as root:
        (root / "contracts/jobs.yaml").write_text("{kind: Topic, name: shop.jobs, team: shop, value: {format: bytes}, retry: [1h]}")
        with Dev(root, "-f", "contracts", "--data", "data") as dev:
            give_up_in(dev, "first")
            give_up_in(dev, "second\nforged")
            dev.process.terminate()
            assert dev.process.stdout.read() == b""
        assert dev.output().count("first (group billing)") == 1 and "\nforged" not in dev.output(), dev.output()
        with Dev(root, "-f", "contracts", "--data", "data") as dev:
            give_up_in(dev, "third")
            assert dev.call("/v1/development/reset", {})[0] < 300
            give_up_in(dev, "fourth")
            assert dev.output().count("dead letter") == 2, dev.output()


def test_each_overdue_record_is_printed_once():
    def ask(dev, name):
        assert dev.send("shop.asked", {"id": name}) is None
        wait(lambda: f"(clerk, ID {name})" in dev.output(), seen=dev.output)

    with project() as root:
        (root / "contracts/replies.yaml").write_text("\n---\n".join([
            *(f"{{kind: Topic, name: shop.{name}, team: shop, partitions: 1, value: {{format: json, schema: {{required: [{required}]}}}}}}"
              for name, required in (("asked", "id"), ("answered", "id, total"))),
            ("{kind: Producer, name: clerk, team: shop, principals: [clerk], groups: [clerk],"
             " replies: [{to: shop.asked, with: [shop.answered], id: /id, within: 1s}]}")]))
        with Dev(root, "-f", "contracts") as dev:
            assert dev.send("shop.answered", {"id": "a"}) == "payload.invalid"
            ask(dev, "a")
            assert "overdue shop.asked/0@0: reply-rejected: rejected by shop.answered: payload.invalid" in dev.output()
            assert dev.send("shop.answered", {"id": "b"}) == "payload.invalid"
            assert dev.call("/v1/development/reset", {})[0] < 300
            assert dev.call("/v1/overdue?pending=true")[1]["items"] == []
            ask(dev, "b")
            assert ": unread (clerk, ID b)" in dev.output()
            subprocess.run(["kcat", "-P", "-b", dev.at["bootstrap"], "-t", "shop.asked", "-X", "linger.ms=1000"],
                           input=b'{"id":"flood"}\n' * 300, timeout=60, check=True)
            wait(lambda: "301 records in all" in dev.output(), seen=dev.output)
            ask(dev, "c")
            assert [dev.output().count(f"ID {name})") for name in "abc"] == [1, 1, 1] and dev.output().count("ID flood") < 300


def test_the_clock_is_trusted_after_a_long_stop():
    with project() as root:
        with Dev(root, "--data", "data"):
            pass
        for note in root.rglob("clock"):  # the times of the files stand in for it
            note.unlink()
        for path in (root / "data").rglob("*"):
            os.utime(path, (path.stat().st_mtime - 86400,) * 2)
        with Dev(root, "--data", "data") as dev:
            status = dev.call("/v1/status")[1]
            assert '"sure": true' in json.dumps(status) and "jumped" not in json.dumps(status["alarms"]), status


def test_one_teams_files():
    """Production also has the platform's Policies and the Grants of other teams."""
    with project() as root:
        (root / "contracts/platform.yaml").write_text(
            "{kind: Producer, name: app, team: shop, topics: [shop.orders], principals: [app], reads: [{topic: hr.news, fields: [/a]}]}")
        with Dev(root, "-f", "contracts") as dev:
            assert dev.send("shop.orders", {"total": 1}, "team/shop/app") is None
            assert dev.read("shop.orders", "team/shop/app") == [{"total": 1}]
            assert dev.send("shop.orders", {"total": 1}, "team/hr/app") == "access.denied"
            for count in 1, 2:
                assert dev.read("shop.orders", "app") == "access.denied"
                line = 'app lacks the permission "read" on topic shop.orders (HTTP request'
                wait(lambda line=line, count=count: dev.output().count(line) == count, seen=dev.output)
            assert dev.call("/v1/topics/shop.orders/records?group=hr", None, "team/shop/app", "events")[0] == 403
            wait(lambda: 'team/shop/app lacks the permission "read" on group hr' in dev.output(), seen=dev.output)


def test_a_service_reads_what_it_declares():
    """The Grant of an access request is not in Git. Any other missing permission is denied, with its remedy."""
    with project() as root:
        topics = "".join(f"{{kind: Topic, name: {name}, team: {name.partition('.')[0]}, value: {{format: json, schema: "
                         "{type: object, properties: {id: {type: string}}}}}\n---\n" for name in ("hr.a", "hr.b", "hr.c", "hr.d", "pay.done"))
        service = ("{kind: Producer, name: billing, team: pay, topics: [pay.*], principals: [team/pay/billing, billing], groups: [bills], "
                   "reads: [{topic: hr.a, fields: [/id]}, {topic: hr.d, fields: [/id]}]%s}\n---\n"
                   "{kind: Grant, name: closed, effect: deny, principals: ['team:pay'], operations: [read], topics: [hr.d]}")
        file = root / "contracts/pay.yaml"
        file.write_text(topics + service % "")
        with Dev(root, "-f", "contracts") as dev:
            def status(topic, user, group):
                return dev.call(f"/v1/topics/{topic}/records?group={group}&wait=0", None, user, "events")[0]

            assert [dev.read("hr.a", user) for user in ("team/pay/billing", "billing", "team/shop/web")] == [[], [], "access.denied"]
            assert status("hr.a", "team/pay/billing", "pay-billing") == status("hr.a", "billing", "bills") == 200
            assert status("hr.a", "team/pay/billing", "bills") == 403
            assert {dev.read(topic, "team/pay/billing") for topic in ("hr.b", "hr.c", "hr.d")} == {"access.denied"}
            assert dev.send("hr.a", {}, "team/pay/billing") == "access.denied"
            for pattern in ("on group bills .*; use a name that begins with", 'on topic hr.c .*list the topic in "reads"',
                            "on topic hr.d .*; change the Grant that denies it", '"write" on topic hr.a .*the principal in a Producer'):
                wait(lambda pattern=pattern: re.search(pattern, dev.output()), seen=dev.output)
            file.write_text(topics + service % ", replies: [{to: hr.b, with: [pay.done], id: /id, within: 10s}]")
            wait(lambda: dev.read("hr.b", "team/pay/billing") == [], seen=dev.output)
            file.write_text(topics + service % "")
            wait(lambda: dev.read("hr.b", "team/pay/billing") == "access.denied", seen=dev.output)


def test_changed_files():
    with project() as root, Dev(root, "-f", "contracts") as dev:
        assert dev.send("shop.orders", {"total": 1}) is None
        for name in ".orders.yaml.swp", "orders.yaml~", "#orders.yaml#", ".#orders.yaml", "4913":
            (root / "contracts" / name).write_text("{")
        assert "breaks-schema" in dev.change("schemas/order.json", json.dumps(SCHEMA | {"required": ["total", "id"]}))
        assert dev.send("shop.orders", {"total": 1}) == "payload.invalid"
        assert "0 created, 1 updated" in dev.change("schemas/order.json", json.dumps(SCHEMA))
        assert "orders.yaml" in dev.change("contracts/orders.yaml", "kind: [", "stay in force")
        smaller = ORDERS.replace("partitions: 2", "partitions: 1")
        assert "orders.yaml:6 /replicas" in dev.change("contracts/orders.yaml", smaller.replace("replicas: 3", "replicas: 2"), "stay in force")
        dev.change("contracts/orders.yaml", ORDERS.replace("30d", "2d"))
        assert len(dev.read("shop.orders")) == 1
        assert "Deleted Topic shop.orders and its records" in dev.change("contracts/orders.yaml", smaller)
        assert dev.send("shop.orders", {"total": 1}) is None
        dev.change("contracts/orders.yaml", "{kind: Topic, name: shop.orders, team: shop, value: {format: avro, schema: '\"long\"'}}")
        assert dev.send("shop.orders", 5) is None and dev.read("shop.orders") == [5]


def test_removed_files():
    with project() as root, Dev(root, "-f", "contracts") as dev:
        by_hand = {"kind": "Topic", "name": "other", "team": "shop", "value": {"format": "bytes"}}
        assert dev.call("/v1/apply", {"documents": [by_hand]})[0] == 200 and dev.send("shop.orders", {"total": 1}) is None
        dev.change("contracts/web.yaml", WEB % KEYS[1])
        assert KEYS[1] in str(dev.call("/v1/producers/web")[1])
        (root / "contracts").rename(root / "away")
        (root / "contracts").mkdir()
        wait(lambda: [topic["name"] for topic in dev.call("/v1/topics")[1]["items"]] == ["other"], seen=dev.output)
        assert dev.send("shop.orders", {"total": 1}, "web") == "access.denied"
        (root / "away").rename(root / "contracts")
        wait(lambda: dev.send("shop.orders", {"total": 1}, "web") is None, seen=dev.output)


def test_other_hosts():
    received = []

    class Receiver(http.server.BaseHTTPRequestHandler):
        def do_POST(self):
            received.append(json.loads(self.rfile.read(int(self.headers["Content-Length"]))))
            self.send_response(204)
            self.end_headers()

        def log_message(self, *arguments):
            pass

    with project() as root, http.server.HTTPServer(("127.0.0.1", 0), Receiver) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        # Nothing is written to the topic of the remote webhook, so it connects nowhere even with --outbound.
        (root / "contracts/hooks.yaml").write_text(f"""
{{kind: Policy, name: hooks, prefix: shop., webhooks: {{hosts: [hooks.invalid], networks: [127.0.0.1]}}}}
---
{{kind: Webhook, name: remote, team: shop, topic: shop.paid, url: "https://hooks.invalid/"}}
---
{{kind: Webhook, name: local, team: shop, topic: shop.orders, url: "http://127.0.0.1:{server.server_port}/"}}""")
        with Dev(root, "-f", "contracts", "--data", "data", "--outbound") as dev:
            assert dev.call("/v1/webhooks/remote")[0] == 200
        (root / "contracts/link.yaml").write_text("{kind: Link, name: old, source: {servers: ['kafka.invalid:9092']}, topics: [old.*]}")
        with Dev(root, "-f", "contracts", "--data", "data") as dev:
            assert "Webhook remote is off" in dev.output() and "Link old is off" in dev.output()
            assert dev.call("/v1/webhooks/remote")[0] == dev.call("/v1/links/old")[0] == 404
            assert dev.send("shop.orders", {"total": 1}) is None
            wait(lambda: received == [{"total": 1}])
        server.shutdown()


def test_temporary_data():
    with project() as root:
        for number in signal.SIGINT, signal.SIGTERM, signal.SIGKILL, None:
            with Dev(root) as dev:
                assert dev.kcat("topics need no contract") and list((root / "tmp").iterdir())
                if number:
                    dev.process.send_signal(number)
                else:
                    dev.process.stdout.close()
                assert dev.process.wait(60) == (-number if number == signal.SIGKILL else 0)
                wait(lambda: is_free(int(dev.at["bootstrap"].split(":")[1])) and not list((root / "tmp").iterdir()))


def test_refusals_and_kept_data():
    with project() as root, socket.create_server(("127.0.0.1", 0)) as taken:
        assert "--port 0" in refusal(root, "dev", "--port", str(taken.getsockname()[1]))
        assert "did not create" in refusal(root, "dev", "--port", "0", "--data", "schemas")
        assert [file.name for file in (root / "schemas").iterdir()] == ["order.json"]
        assert "missing" in refusal(root, "dev", "--port", "0", "-f", "missing")
        with Dev(root, "-f", "contracts", "--data", "data") as dev:
            assert dev.send("shop.orders", {"total": 1}) is None and dev.send("shop.orders", {}) == "payload.invalid"
            listed = subprocess.run([BINARY, "get", "topics", "--data", "data"], cwd=root, capture_output=True, text=True, timeout=60, check=False)
            assert "shop.orders" in listed.stdout, listed
            assert "another writ dev" in refusal(root, "dev", "--port", "0", "--data", "data")
        with Dev(root, "-f", "contracts", "--data", "data") as dev:
            assert dev.read("shop.orders") == [{"total": 1}] and "payload.invalid" not in dev.output()
        for data in "data", "data/node":
            assert "belongs to writ dev" in refusal(root, "serve", "--data", data)
        assert "did not create" in refusal(root, "dev", "--port", "0", "--data", "data/node")

        (root / "data/node").rename(root / "moved")
        with subprocess.Popen([BINARY, "serve", "--data", root / "moved", "--kafka-listen", "127.0.0.1:0", "--admin-listen", "127.0.0.1:0"],
                              stderr=subprocess.PIPE, text=True) as node:
            try:
                ready = next(line for line in map(json.loads, node.stderr) if line["event"] == "ready")
                dev.at = {"admin": ready["admin"], "events": ready["admin"], "bootstrap": ready["kafka"]}
                assert dev.call("/v1/topics")[0] == dev.call("/v1/topics", user="ada")[0] == 401 and not dev.kcat('{"total": 1}')
            finally:
                node.kill()
        (root / "contracts/web.yaml").write_text("{kind: Producer, name: web, team: shop, topcs: []}")
        assert "web.yaml:1 /topcs" in refusal(root, "dev", "--port", "0", "-f", "contracts")


if __name__ == "__main__":
    main(sys.modules[__name__])
