"""The cases of `run` in which a promotion waits for the source to be idle, and closes it."""
import subprocess
from concurrent.futures import ThreadPoolExecutor

import apache_kafka
from scene import PASSWORD, Scene, documented_acls
from support.link_node import LinkNode

WHEN_IDLE = ("--when-idle", "--quiet-time", "2s")
ALTER = [("cluster", "Alter")]


def may_write(s: Scene, topic: str, value: str) -> bool:
    """As the link's user, because ACLs do not apply to the Java clients, which are super users."""
    settings = {"security.protocol": "SASL_SSL", "sasl.mechanisms": s.mechanism.upper(), "sasl.username": "mover",
                "sasl.password": PASSWORD, "ssl.ca.location": s.kafka.ca, "message.timeout.ms": 60000}
    options = [word for name, setting in settings.items() for word in ("-X", f"{name}={setting}")]
    return subprocess.run(["kcat", "-P", "-b", s.kafka.secure_servers[0], "-t", topic, *options], input=value, text=True,
                          capture_output=True, timeout=120, check=False).returncode == 0


def denied_writes(s: Scene) -> None:
    topic = "shop.denied"
    s.old("create", topic)
    s.old("send", topic=topic, records=[{"value": "copied"}])
    s.await_copy(topic)
    assert "needs the ACL Alter on the cluster" in s.link("promote", "--topic", topic, *WHEN_IDLE, "--deny-writes", code=1)
    s.acls("allow", documented_acls(2) + ALTER)
    try:
        s.link("promote", "--topic", topic, *WHEN_IDLE, "--deny-writes")
        assert not may_write(s, topic, "denied")
        assert topic not in str(s.writ.http("GET", "/v1/links/old/acls")[1])
        s.old("send", topic=topic, records=[{"value": "late"}])
        s.writ.await_state(topic, "promoted", "link.written")
        s.writ.produce(topic, ["new", "newer"])
        s.writ.command("group", "reset", topic, "--topic", f"{topic}:0", "--to", "2", "--execute")
        s.link("revert", "--topic", topic)
        assert may_write(s, topic, "back")
    finally:
        s.acls("revoke", documented_acls(2) + ALTER)
    assert [record[2] for record in s.old("read", topic=topic)[0]["records"]] == ["copied", "late", "new", "newer", "back"]
    assert s.old("positions", topic)[f"{topic}-0"][0] == 1


def shared_producer(s: Scene) -> None:
    """A transactional producer has once written to one topic, and is now busy with another."""
    rare, busy, other = topics = "shop.tied.rare", "shop.tied.busy", "shop.tied.other"
    settings = {"transactional.id": "tied", "transaction.timeout.ms": 600000}
    for topic in topics:
        s.old("create", topic)
        s.writ.await_state(topic, "following")
    s.old("send", topic=other, records=[{"value": "idempotent"}])
    s.old("begin", topic=rare, records=[{"value": "once"}], settings=settings)
    s.old("commit", "tied")
    s.old("begin", topic=busy, records=[{"value": "open"}], settings=settings)
    with ThreadPoolExecutor() as pool:
        promotion = pool.submit(s.link, "promote", "--accept", "source-writable", "--topic", "shop.tied.*", *WHEN_IDLE, "--timeout", "5m")
        s.writ.await_state(other, "promoted")
        s.until(lambda: f"still writes to {busy}" in str(s.writ.topic_status(rare)["waiting"]))
        s.old("commit", "tied")
        promotion.result()


def no_authorizer(s: Scene) -> None:
    work = s.kafka.work / "no-authorizer"
    work.mkdir(exist_ok=True)
    with apache_kafka.Kafka(work, s.kafka.version) as kafka, LinkNode() as n:
        s.call(kafka.bootstrap, "create", "open", {})
        n.command("apply", "-f", "-", stdin=f"{{kind: Link, name: old, source: {{servers: ['{kafka.bootstrap}'], tls: off}}, topics: [open]}}")
        n.await_state("open", "following")
        assert "it has no authorizer" in n.command("link", "promote", "old", "--topic", "open", "--deny-writes", code=1).stderr
        n.await_state("open", "following")
