"""A Link as a document, and linked topics in contracts, proofs, traces and backups. The source is another Writ node."""
import base64
import contextlib
import json
import pathlib
import sys
from collections.abc import Iterator
from typing import Any

from kafka import KafkaConsumer, OffsetAndMetadata, TopicPartition
from suites import suite
from support.command_line import writ
from support.proving import prove
from support.signing import apply

import node

CASE_DEFAULTS = suite("gate")
TEAM = {"kind": "Team", "name": "orders"}
WRITER = {"kind": "Producer", "name": "shop", "team": "orders", "topics": ["shop.*"], "principals": ["anonymous"]}
PEM = "-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n"


@contextlib.contextmanager
def shared() -> Iterator[tuple[node.Node, node.Node]]:
    with node.Node("--governance", "off") as source, node.Node("--governance", "on") as n:
        yield source, n


def link(source: Any, topic: str) -> dict[str, Any]:
    return {"kind": "Link", "name": topic, "topics": [topic], "source": {"servers": [source.kafka], "tls": "off"}}


def wait_for_copy(source: Any, n: Any, topic: str) -> None:
    expected = source.consume(topic)
    node.wait(lambda: n.http("GET", f"/v1/topics/{topic}")[0] == 200 and n.consume(topic) == expected, 30,
              lambda: n.http("GET", f"/v1/links/{topic}/status")[1])


def commit_and_follow(source: Any, n: Any, topic: str, offset: int) -> None:
    with contextlib.closing(KafkaConsumer(bootstrap_servers=source.kafka, group_id="g", enable_auto_commit=False)) as consumer:
        consumer.commit({TopicPartition(topic, 0): OffsetAndMetadata(offset, "")})
    with contextlib.closing(KafkaConsumer(bootstrap_servers=n.kafka, group_id="g", enable_auto_commit=False)) as consumer:
        node.wait(lambda: consumer.committed(TopicPartition(topic, 0)) == offset, 30)


def token(n: Any, name: str, role: str, **more: Any) -> str:
    return n.change("POST", "/v1/tokens", {"name": name, "role": role, **more}, (200, 201))["token"]


def test_document_and_secret(source: Any, n: Any) -> None:
    base, secret = pathlib.Path(n.base), "correct-horse-battery"
    (base / "ca.pem").write_text(PEM)
    path = base / "link.yaml"
    path.write_text(f"kind: Link\nname: old\ntopics: [none.*]\nrate: 50MiB\nsource:\n  servers: ['{source.kafka}']\n"
                    "  tls: {ca: ./ca.pem}\n  login: {mechanism: scram-sha-512, user: mover}\n")
    assert "writ link secret old" in writ(n, "apply", "-f", str(path))
    stored = n.http("GET", "/v1/links/old")[1]
    assert stored["document"]["source"]["tls"]["ca"] == PEM and stored["document"]["groups"] == ["*"], stored
    assert source.kafka in writ(n, "get", "links") and "mover" in writ(n, "describe", "link", "old")
    assert n.http("PUT", "/v1/links/old/secret", {"secret": ""})[0] == 422
    assert n.http("PUT", "/v1/links/old/secret", {"secret": secret})[0] == 204

    path.write_text(writ(n, "export"))
    assert "mover" in path.read_text()
    writ(n, "apply", "-f", str(path))
    assert n.http("GET", "/v1/links/old")[1] == stored

    for name, role, more in ("a", "owner", {}), ("b", "operator", {}), ("c", "administrator", {"topics": ["none.*"]}):
        headers = {"Authorization": "Bearer " + token(n, name, role, **more)}
        for method, below, body in (("PUT", "", stored["document"]), ("DELETE", "", None), ("PUT", "/secret", {"secret": secret}),
                                    ("POST", "/promote", {"topics": ["*"]})):
            assert n.http(method, "/v1/links/old" + below, body, False, headers)[0] == 403, (role, method, below)
    assert "mover" not in str(n.http("GET", "/v1/links", None, False, headers)[1])

    writ(n, "backup", str(base / "saved"))
    told = (n.log() + path.read_text() + writ(n, "audit", "-o", "json")).encode()
    told += b"".join(file.read_bytes() for file in (base / "saved").rglob("*") if file.is_file())
    assert b"link.set-secret" in told and secret.encode() not in told and base64.urlsafe_b64encode(secret.encode()) not in told
    writ(n, "delete", "link", "old")


def test_adoption_proofs_and_traces(source: Any, n: Any) -> None:
    topic, path = "shop.orders", pathlib.Path(n.base, "contract.json")
    source.produce(topic, ['{"n":1}', "{}", "text"])
    apply(n, TEAM, WRITER, link(source, topic))
    wait_for_copy(source, n, topic)
    status, body, _ = n.http("POST", f"/v1/links/{topic}/promote", {"topics": [topic]})
    assert status == 422 and "writ adopt" in str(body), body

    printed = writ(n, "adopt", topic, "--team", "orders", "-o", "json")
    contract = json.loads(printed[printed.index("{"):])["documents"][0]
    contract |= {"value": {"format": "json", "schema": {"type": "object", "required": ["n"]}}, "mode": "enforce", "index": ["key"]}
    path.write_text(json.dumps(contract))
    for _ in range(2):  # also when the contract is unchanged
        plan = json.loads(writ(n, "plan", "-f", str(path), "--sample", "10", "-o", "json"))
        assert [i["records"] for i in plan["impact"] if i["code"] == "sample"] == [2], plan
        apply(n, contract)

    source.produce(topic, ["{}"], "-k", "order-1")
    wait_for_copy(source, n, topic)
    for dry_run in True, False:
        plan = n.change("POST", f"/v1/links/{topic}/promote", {"accept": ["source-writable"], "topics": ["*"], "dry_run": dry_run})
        assert [(c["name"], c["fields"][0]["old"]) for c in plan["changes"]] == [(topic, "following")], plan
    node.wait(lambda: n.http("DELETE", f"/v1/links/{topic}")[0] == 204)
    n.produce(topic, ['{"n":2}'], "-k", "order-1")
    copied, own = prove(n, topic, 3)["proves"], prove(n, topic, 4)["proves"]
    assert "A link copied" in copied and "was in force" not in copied, copied
    assert "A link copied" not in own and "was in force" in own, own
    items = json.loads(writ(n, "trace", "order-1", "-o", "json"))["items"]
    assert [(i.get("copied"), i["producer"]) for i in items] == [(True, None), (None, "shop")], items


def test_restore_cut_and_resync(source: Any, n: Any) -> None:
    topic = "saved"
    source.produce(topic, ["a", "b"])
    apply(n, link(source, topic))
    wait_for_copy(source, n, topic)
    commit_and_follow(source, n, topic, 1)
    writ(n, "backup", n.base + "/backup")
    source.produce(topic, ["c"])
    with node.Node() as restored:
        writ(restored, "restore", n.base + "/backup")
        writ(restored, "restore", "--open")
        wait_for_copy(source, restored, topic)
        commit_and_follow(source, restored, topic, 3)

    writ(n, "delete", "topic", topic, "--accept", "loses-records")
    writ(n, "restore", n.base + "/backup", "--beside", "--topic", topic)
    wait_for_copy(source, n, topic)

    n.change("POST", f"/v1/topics/{topic}/cut?starts=2&accept=loses-records", None, (204,))
    source.produce(topic, ["d"])
    node.wait(lambda: n.consume(topic) == ["c", "d"])

    apply(n, {"kind": "Policy", "name": topic, "prefix": topic, "deletion": {"approval": True}})
    asker, approver = token(n, "ada", "administrator"), token(n, "bob", "administrator")
    status, body, _ = n.http("POST", f"/v1/links/{topic}/resync", {"topics": [topic], "accept": ["loses-records"]}, False,
                             {"Authorization": "Bearer " + asker})
    assert (status, body["code"]) == (409, "change.waits") and n.consume(topic) == ["c", "d"], body
    writ(n, "change", "accept", "1", by=approver)
    wait_for_copy(source, n, topic)


if __name__ == "__main__":
    node.main(sys.modules[__name__])
