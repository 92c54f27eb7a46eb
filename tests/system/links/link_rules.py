"""A link that follows ACLs, quotas and schemas. A second cluster stands for Kafka and its registry."""
import base64
import contextlib
import http.server
import json
import os
import pathlib
import ssl
import struct
import sys
import tempfile
import threading
import time
import urllib.error
import urllib.request
from collections.abc import Iterator
from typing import Any

from kafka import KafkaProducer
from support.link_node import LinkNode

import node

sys.path.insert(0, os.path.join(node.ROOT, "tests", "harness"))
import certificates
from suites import suite

CASE_DEFAULTS = suite("gate")


def apply(n: LinkNode, *documents: Any, code: int = 0) -> str:
    done = n.command("apply", "-f", "-", stdin="\n---\n".join(map(json.dumps, documents)), code=code)
    return str(done.stdout + done.stderr)


def plan_link(n: LinkNode, old: LinkNode, **members: Any) -> str:
    """The output of a plan that must fail."""
    link = {"kind": "Link", "name": "old", "source": {"servers": [old.kafka], "tls": "off"}, "topics": ["*"], **members}
    done = n.command("plan", "-f", "-", stdin=json.dumps(link), code=1)
    return str(done.stdout + done.stderr)


def grant(name: str, user: str, *operations: str, **on: Any) -> Any:
    return {"kind": "Grant", "name": name, "principals": [user], "operations": operations, **on}


def turn_access_on(n: LinkNode) -> None:
    apply(n, {"kind": "Grant", "name": "admins", "principals": ["root"], "role": "administrator"})
    n.command("access", "on")


def can(n: LinkNode, *question: str) -> bool:
    return bool(json.loads(n.command("can", *question, "-o", "json", code=None).stdout)["allowed_by_rules"])


def documents(n: LinkNode, kind: str) -> list[Any]:
    return [item["document"] for item in n.http("GET", f"/v1/{kind}")[1]["items"]]


def send(n: LinkNode, topic: str, *values: bytes, codec: str | None = None) -> None:
    producer = KafkaProducer(bootstrap_servers=n.kafka, api_version=(2, 5, 0), compression_type=codec)
    for value in values:
        producer.send(topic, value, partition=0).get(60)
    producer.close()


def framed(schema_id: int) -> bytes:
    return struct.pack(">bi", 0, schema_id) + b"\2" * 100


def copied(n: LinkNode, topic: str) -> int:
    return len(n.command("read", topic, "-o", "json", code=None).stdout.splitlines())


def await_copied(n: LinkNode, topic: str, count: int) -> None:
    node.wait(lambda: copied(n, topic) == count, 60, n.link_status)


def await_problem(n: LinkNode, code: str, words: str, topic: str | None = None) -> None:
    def is_reported() -> bool:
        problem = (n.topic_status(topic) if topic else n.link_status()).get("problem")
        return bool(problem and problem["code"] == code and words in problem["detail"])
    node.wait(is_reported, 60, n.link_status)


def record_type(name: str, *fields: str, **references: str) -> str:
    return json.dumps({"type": "record", "name": name, "fields": [{"name": f, "type": "int", "default": 0} for f in fields]
                       + [{"name": f, "type": kind} for f, kind in references.items()]})


def register(n: LinkNode, subject: str, schema: str, *references: Any) -> int:
    return int(n.change("POST", f"/subjects/{subject}/versions", {"schema": schema, "references": references})["id"])


def versions(n: LinkNode, subject: str, query: str = "") -> Any:
    status, body, _ = n.http("GET", f"/subjects/{subject}/versions{query}")
    return body if status == 200 else []


def catalogue_version(n: LinkNode) -> int:
    return int(n.http("GET", "/v1/catalogue")[1]["version"])


def test_acls_and_quotas_follow_until_the_promotion() -> None:
    with LinkNode() as old, LinkNode() as n:
        for topic in "shop.a", "shop.b":
            send(old, topic, b"1")
        n.new_topic("shop.own")
        apply(old, grant("a", "alice", "read", topics=["shop.*"], groups=["*"]), grant("w", "wide", "all", topics=["*"], cluster=True),
              grant("p", "pat", "write", topics=["shop.a"], transactional_ids=["pay-*"]),
              grant("x", "other", "write", topics=["elsewhere"], transactional_ids=["*"]),
              {"kind": "Quota", "name": "lake", "principal": "lake", "fetch": "2MiB"})
        n.link(old, ["shop.a", "shop.b"], groups=["billing-*"], follow=["acls", "quotas"])
        await_problem(n, "link.access", "writ access on")
        assert not n.link_status()["topics"] and not documents(n, "quotas")

        turn_access_on(n)
        await_copied(n, "shop.a", 1)
        assert can(n, "alice", "read", "shop.a") and can(n, "alice", "read", "group/billing-1") and can(n, "wide", "delete", "shop.a")
        assert can(n, "pat", "write", "transactional_id/pay-1")
        for question in ("alice read shop.own", "alice read shop.later", "alice read group/other", "wide read shop.own",
                         "wide describe cluster", "other write transactional_id/x"):
            assert not can(n, *question.split()), question

        apply(old, grant("d", "alice", "read", topics=["shop.b"], effect="deny"))
        send(old, "shop.b", b"2")
        await_copied(n, "shop.b", 2)
        assert not can(n, "alice", "read", "shop.b"), "the record was copied before the deny"

        node.wait(lambda: documents(n, "quotas"), 60, n.link_status)
        followed = [g for g in documents(n, "grants") if g["principals"] == ["pat"]]
        quota = documents(n, "quotas")[0]
        assert "belongs to the link old" in apply(n, followed[0] | {"principals": ["eve"]}, code=1)
        n.command("delete", "quota", quota["name"], code=1)
        n.command("apply", "-f", "-", "--prune", "--scope", "link.", stdin=json.dumps(grant("link.mine", "me", "read", topics=["z"])))
        assert can(n, "pat", "write", "shop.a") and "Copied by the link" not in n.command("export").stdout
        assert "at the source, followed" in n.command("link", "status", "old").stdout

        version = catalogue_version(n)
        time.sleep(2.5)  # longer than the pause between two readings
        assert catalogue_version(n) == version

        n.command("link", "promote", "old", "--accept", "source-writable", "--topic", "shop.a")
        for name in "a", "p":
            old.command("delete", "grant", name)
        old.command("delete", "quota", "lake")
        node.wait(lambda: not documents(n, "quotas") and not can(n, "alice", "describe", "shop.b"), 60, n.link_status)
        assert can(n, "alice", "read", "shop.a") and can(n, "pat", "write", "shop.a") and can(n, "pat", "write", "transactional_id/pay-1")
        assert "belongs to the link old" in apply(n, quota, code=1), "an old copy has brought a removed rule back"

        n.command("link", "revert", "old", "--topic", "shop.a")
        node.wait(lambda: not can(n, "pat", "write", "shop.a"), 60, n.link_status)
        assert can(n, "pat", "write", "transactional_id/pay-1"), "the revert has undone the handover"
        n.command("delete", "topic", "shop.b", "--accept", "loses-records")
        assert not can(n, "wide", "read", "shop.b")
        n.command("delete", "link", "old")
        assert can(n, "wide", "read", "shop.a") and can(n, "me", "read", "z")


@suite("soak")
def test_imported_grants_are_replaced_and_owners_are_restored() -> None:
    with LinkNode() as old, LinkNode() as n, LinkNode() as restored, tempfile.TemporaryDirectory() as directory:
        for topic in "shop.a", "shop.b":
            send(old, topic, b"1")
        apply(old, grant("a", "alice", "read", topics=["shop.*"]), {"kind": "Quota", "name": "q", "principal": "lake", "fetch": "2MiB"})
        turn_access_on(n)
        apply(n, {"kind": "Quota", "name": "mine", "principal": "lake", "fetch": "1MiB"})
        n.link(old, ["shop.*"])
        plan = n.command("plan", "-f", "-", stdin=json.dumps(documents(n, "links")[0])).stdout
        assert "ACLs (1) stay behind" in plan and "the quota of user lake" in plan, plan
        n.command("link", "import", "old")
        await_copied(n, "shop.a", 1)
        n.command("link", "promote", "old", "--accept", "source-writable", "--topic", "shop.a")
        assert can(n, "alice", "read", "shop.later")

        n.link(old, ["shop.*"], follow=["acls", "quotas"])
        node.wait(lambda: not can(n, "alice", "read", "shop.later"), 60, n.link_status)
        assert can(n, "alice", "read", "shop.a") and can(n, "alice", "read", "shop.b")
        await_problem(n, "link.conflict", "the Quota mine")
        assert [q["name"] for q in documents(n, "quotas")] == ["mine"]

        n.command("backup", directory + "/saved")
        old.command("delete", "grant", "a")
        restored.command("restore", directory + "/saved")
        restored.command("restore", "--open")
        node.wait(lambda: not can(restored, "alice", "read", "shop.b"), 60, restored.link_status)
        assert can(restored, "alice", "read", "shop.a")


@suite("soak")
def test_unreadable_acls_hold_records() -> None:
    with LinkNode() as old, LinkNode() as n:
        send(old, "t", b"1")
        apply(old, grant("link", "anonymous", "all", topics=["*"], groups=["*"]), grant("acls", "anonymous", "describe", cluster=True),
              grant("a", "alice", "read", topics=["t"]))
        for side in old, n:
            turn_access_on(side)
        apply(n, grant("resident", "alice", "describe", topics=["*"]))
        apply(old, {"kind": "Quota", "name": "q", "principal": "alice", "fetch": "2MiB"},
              grant("quotas", "anonymous", "describe_configs", cluster=True))
        plan = plan_link(n, old, follow=["acls", "quotas"])
        for words in "User:alice on topics is left out", "is left out: alice is a user of this cluster", "Grant resident also gives access":
            assert words in plan, plan
        assert "is narrowed to the copied topics" in plan, plan
        n.link(old, ["t"], follow=["acls", "quotas"])
        await_copied(n, "t", 1)
        await_problem(n, "link.conflict", "shared.users")
        assert not can(n, "alice", "read", "t") and not documents(n, "quotas")
        n.link(old, ["t"], follow=["acls"], shared={"users": ["alice"]})
        node.wait(lambda: can(n, "alice", "read", "t"), 60, n.link_status)
        old.command("delete", "grant", "quotas")
        old.command("delete", "grant", "acls")
        send(old, "t", b"2")
        await_problem(n, "link.denied", "Describe on the cluster", "t")
        await_problem(n, "link.denied", "the ACLs cannot be read")
        assert copied(n, "t") == 1 and can(n, "alice", "read", "t")
        node.wait(lambda: n.metric('writ_link_problems{link="old"}') > 0)
        apply(old, grant("acls", "anonymous", "describe", cluster=True))
        await_copied(n, "t", 2)


@suite("soak")
def test_schemas_arrive_before_their_records() -> None:
    with LinkNode() as old, LinkNode() as n:
        old.change("PUT", "/config", {"compatibility": "FULL"})
        first = register(old, "orders-value", record_type("Order", "id"))
        register(old, "own-value", '"string"')
        send(old, "orders", framed(first), framed(77), b"text")  # 77 is no schema
        n.new_topic("own")
        n.link(old, ["orders"], follow=["schemas"], registry=old.me["admin"])
        await_copied(n, "orders", 3)
        assert n.http("GET", "/config/orders-value")[1] == {"compatibilityLevel": "FULL"}
        assert n.http("GET", "/config")[1] == {"compatibilityLevel": "BACKWARD"} and not versions(n, "own-value")

        assert register(n, "orders-value", record_type("Order", "id", "moved")) > 100000
        old.change("PUT", "/config/orders-value", {"compatibility": "NONE"})
        register(old, "money", record_type("Money", "cents"))
        second = register(old, "orders-value", record_type("Order", "id", total="Money"), {"name": "Money", "subject": "money", "version": 1})
        send(old, "orders", framed(second), codec="gzip")
        await_copied(n, "orders", 4)
        assert n.http("GET", "/subjects/orders-value/versions/3")[1]["id"] == second and versions(n, "money") == [1]
        assert n.http("GET", "/config/orders-value")[1] == {"compatibilityLevel": "NONE"}

        for query in "", "?permanent=true":
            old.change("DELETE", "/subjects/orders-value/versions/1" + query, None)
        node.wait(lambda: versions(n, "orders-value") == [2, 3], 60, n.link_status)
        assert n.http("GET", f"/schemas/ids/{first}")[0] == 200
        version = catalogue_version(n)
        time.sleep(4.5)  # two sweeps
        assert catalogue_version(n) == version

        register(old, "last", '"long"')
        n.command("link", "promote", "old", "--accept", "source-writable", "--topic", "orders")
        assert versions(n, "last") == [1] and n.link_status()["rules"]["schemas"]["finished"]


class Front(http.server.BaseHTTPRequestHandler):
    """A registry with TLS and a login, which passes requests on to the source's."""
    server: Any

    def do_GET(self) -> None:
        status, body = self.server.status or 200, b"{}"
        if self.headers["Authorization"] != "Basic " + base64.b64encode(b"mover:open sesame").decode():
            status = 401
        elif self.path in self.server.responses:
            status, body = self.server.responses[self.path]
        elif status == 200:
            try:
                with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(self.server.behind + self.path) as response:
                    body = response.read()
            except urllib.error.HTTPError as error:
                status, body = error.code, error.read()
        self.send_response(status)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *arguments: Any) -> None:
        pass


@contextlib.contextmanager
def front(source: LinkNode) -> Iterator[Any]:
    with tempfile.TemporaryDirectory() as directory, http.server.ThreadingHTTPServer(("127.0.0.1", 0), Front) as plain:
        server: Any = plain
        files = pathlib.Path(directory)
        certificates.make(files)
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(files / "server.crt", files / "server.key")
        server.socket = context.wrap_socket(server.socket, server_side=True)
        server.behind, server.status, server.ca = source.me["admin"], None, (files / "ca.crt").read_text()
        server.responses = {}  # by path, in place of the source's
        server.url = f"https://127.0.0.1:{server.server_port}"
        threading.Thread(target=server.serve_forever, daemon=True).start()
        try:
            yield server
        finally:
            server.shutdown()


@suite("soak")
def test_a_plan_compares_every_schema_id() -> None:
    with LinkNode() as old, LinkNode() as n:
        for i in range(105):
            schema = record_type(f"Type{i}", "id")
            assert register(n, f"s{i}", schema) == register(old, f"s{i}", schema)
        taken = register(n, "mine", '"int"')
        assert register(old, "theirs", '"string"') == taken
        said = plan_link(n, old, follow=["schemas"], registry=old.me["admin"])
        assert f"ID {taken} belongs to another schema" in said and "were not compared" not in said, said


@suite("soak")
def test_a_failing_registry_holds_only_its_records() -> None:
    with LinkNode() as old, LinkNode() as n, front(old) as registry:
        taken = register(n, "mine", '"int"')
        assert register(old, "clash-value", '"string"') == taken
        send(old, "clash", framed(taken))
        send(old, "orders", framed(register(old, "orders-value", record_type("Order", "id"))))
        send(old, "plain", b"1")
        assert f"ID {taken} belongs to another schema" in plan_link(n, old, follow=["schemas"], registry=old.me["admin"])
        n.link(old, ["*"], follow=["schemas"], registry=registry.url)
        await_problem(n, "link.registry", "check registry_ca")
        n.link(old, ["*"], follow=["schemas"], registry=registry.url, registry_ca=registry.ca)
        await_problem(n, "link.registry", "writ link secret old --registry", "orders")
        await_copied(n, "plain", 1)
        assert copied(n, "orders") == 0

        n.command("link", "secret", "old", "--registry", stdin="mover:open sesame\n")
        await_copied(n, "orders", 1)
        await_problem(n, "link.conflict", f"ID {taken} belongs to another schema", "clash")
        assert copied(n, "clash") == 0 and n.http("GET", f"/schemas/ids/{taken}")[1]["schema"] == '"int"'

        registry.status = 404  # as from a proxy in front of it
        send(old, "orders", framed(register(old, "orders-value", record_type("Order", "id", "n"))))
        await_problem(n, "link.registry", "wait for a schema", "orders")
        assert copied(n, "orders") == 1 and versions(n, "orders-value") == [1]
        registry.status = None
        await_copied(n, "orders", 2)

        n.link(old, ["*"], follow=["schemas"], registry=registry.url + "/", registry_ca=registry.ca)
        await_problem(n, "link.registry", "requires a login")


def link_through(n: LinkNode, old: LinkNode, registry: Any) -> None:
    n.link(old, ["orders"], follow=["schemas"], registry=registry.url, registry_ca=registry.ca)
    n.command("link", "secret", "old", "--registry", stdin="mover:open sesame\n")


@suite("soak")
def test_a_failing_list_of_an_ids_subjects_is_ignored() -> None:
    with LinkNode() as old, LinkNode() as n, front(old) as registry:
        ids = [register(old, name, record_type(name, "id")) for name in ("Empty", "Cut", "Page")]
        for schema_id, body in zip(ids, (b"", b'[{"subject":', b"<html>"), strict=True):
            registry.responses[f"/schemas/ids/{schema_id}/versions?deleted=true"] = 200, body
        send(old, "orders", *map(framed, ids))
        link_through(n, old, registry)
        await_copied(n, "orders", len(ids))
        assert all(n.http("GET", f"/schemas/ids/{schema_id}")[0] == 200 for schema_id in ids)


@suite("soak")
def test_a_failing_proxy_deletes_no_version() -> None:
    with LinkNode() as old, LinkNode() as n, front(old) as registry:
        send(old, "orders", framed(register(old, "orders-value", record_type("Order", "id"))))
        link_through(n, old, registry)
        await_copied(n, "orders", 1)
        for path in "/subjects/orders-value/versions", "/subjects/orders-value/versions/1?deleted=true":
            registry.responses = {}
            node.wait(lambda: not n.link_status()["problem"], 60, n.link_status)
            registry.responses = {path: (404, b"<html>")}
            node.wait(lambda: n.link_status()["problem"] or not versions(n, "orders-value"), 60)
            assert versions(n, "orders-value") == [1]
            await_problem(n, "link.registry", "not as a registry does")


def test_a_contract_keeps_its_subject() -> None:
    with LinkNode() as old, LinkNode("--governance", "optional") as n:
        first = register(old, "orders-value", record_type("Order", "id"))
        send(old, "orders", framed(first))
        n.link(old, ["orders"], follow=["schemas"], registry=old.me["admin"])
        await_copied(n, "orders", 1)
        apply(n, {"kind": "Team", "name": "shop"},
              {"kind": "Topic", "name": "orders", "team": "shop", "partitions": old.http("GET", "/v1/catalogue")[1]["ungoverned_topics"][-1]["partitions"],
               "replicas": 1, "value": {"format": "avro", "framing": "confluent", "schema": json.loads(record_type("Order", "id"))}})
        second = register(old, "orders-value", record_type("Order", "id", "n"))
        send(old, "orders", framed(second))
        await_copied(n, "orders", 2)
        assert n.http("GET", f"/schemas/ids/{second}")[0] == 200 and versions(n, "orders-value") == [1]
        assert n.link_status()["problem"] is None


def test_adoption_keeps_the_limit_on_future_timestamps() -> None:
    with LinkNode() as n, contextlib.closing(KafkaProducer(bootstrap_servers=n.kafka, api_version=(2, 5, 0))) as producer:
        n.new_topic("t", settings={"message.timestamp.after.max.ms": str(2**63 - 1)})
        tomorrow_ms = int(time.time() + 86400) * 1000
        producer.send("t", b"1", timestamp_ms=tomorrow_ms).get(60)
        apply(n, {"kind": "Team", "name": "shop"})
        printed = n.command("adopt", "t", "--team", "shop", "--mode", "shadow", "-o", "json").stdout
        contract = json.loads(printed[printed.index("{"):])["documents"][0]
        plan = n.command("plan", "-f", "-", "--sample", "10", stdin=json.dumps(contract | {"timestamp": {}})).stdout
        assert "would refuse 1" in plan and "more than 1h ahead will be rejected" in plan, plan
        for document in contract, contract | {"timestamp": {"future": "2d", "past": "1d"}}:
            apply(n, document)
            producer.send("t", b"2", timestamp_ms=tomorrow_ms).get(60)


if __name__ == "__main__":
    node.main(sys.modules[__name__])
