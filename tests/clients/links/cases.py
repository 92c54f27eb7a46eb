"""The cases of `run`. They share a link, and each has topics of its own."""
import json
import os
import shutil
import subprocess
import time

from handover_cases import denied_writes, no_authorizer, shared_producer
from login_cases import token_login, user_import
from scene import PASSWORD, documented_acls

import node

CODECS = ("none", "gzip", "snappy", "lz4", "zstd")


def varied(count, partitions=1):
    """With null and empty fields, repeated headers, and timestamps that are out of order."""
    now_ms = int(time.time() * 1000)
    return [{"partition": i % partitions, "time": now_ms - i * 7919 % 100_000, "key": (None, "", f"k{i}")[i % 3],
             "value": None if i % 11 == 5 else f"v{i}" * (i % 40), "headers": [["a", str(i)], ["a", ""], ["b", None]][:i % 4]}
            for i in range(count)]


def values(partitions):
    return [record[2] for partition in partitions for record in partition["records"]]


def revert(s, *topics):
    s.acls("allow", documented_acls(2))
    try:
        s.link("revert", *(f"--topic={topic}" for topic in topics), "--timeout", "2m")
    finally:
        s.acls("revoke", documented_acls(2))


def codecs(s):
    topics = {"shop.codecs": {}, "shop.stamped": {"message.timestamp.type": "LogAppendTime", "compression.type": "zstd"}}
    for topic, settings in topics.items():
        s.old("create", topic, partitions=2, settings=settings)
        for codec in CODECS:
            s.old("send", topic=topic, records=varied(200, 2), settings={"compression.type": codec})
        s.old("send", topic=topic, records=[{"value": "x" * 1_040_000}])
        assert len(values(s.await_copy(topic))) == 1001
    s.link("promote", "--accept", "source-writable", "--topic", "shop.codecs")
    for codec in CODECS:
        s.new("send", topic="shop.codecs", records=varied(200, 2), settings={"compression.type": codec})
    s.new("send", topic="shop.codecs", records=[{"value": "x" * 1_040_000}])
    revert(s, "shop.codecs")
    assert s.old("read", topic="shop.codecs") == s.new("read", topic="shop.codecs")


def transactions(s):
    topic = "shop.transactions"

    def begin(name):
        s.old("begin", topic=topic, records=[{"value": name}] * 3, settings={"transactional.id": name, "transaction.timeout.ms": 600_000})

    s.old("create", topic)
    begin("a")
    begin("b")
    s.old("abort", "a")
    s.old("commit", "b")
    begin("a")
    s.old("commit", "a")
    begin("open")
    s.old("send", topic=topic, records=[{"value": "c"}])
    assert values(s.await_copy(topic)) == list("bbbaaa")
    s.link("promote", "--accept", "source-writable", "--topic", topic, "--timeout", "5s", code=1)
    s.old("abort", "open")
    s.link("promote", "--accept", "source-writable", "--topic", topic)
    copy = s.new("read", topic=topic, settings={"isolation.level": "read_uncommitted"})
    assert values(copy) == list("bbbaaac") and copy == s.old("read", topic=topic), copy


def compaction(s):
    """Kafka has removed batches, parts of batches and aborted records before the link reads them."""
    topic = "shop.compacted"
    s.old("create", topic, settings={"cleanup.policy": "compact", "segment.ms": 100, "min.cleanable.dirty.ratio": 0})
    with s.unreadable(topic):
        for codec in CODECS:
            records = [{"key": f"{codec}{i}" if i % 10 == 3 else f"k{i}", "value": codec} for i in range(50)]
            s.old("send", topic=topic, records=records[:2])
            s.old("send", topic=topic, records=records, settings={"compression.type": codec, "linger.ms": 1000})
        for end in ("commit", "abort"):
            s.old("begin", topic=topic, records=[{"key": "k0", "value": end}], settings={"transactional.id": end})
            s.old(end, end)
        s.old("send", topic=topic, records=[{"key": "k0", "value": None}])
        time.sleep(1)  # segment.ms
        s.old("send", topic=topic, records=[{"key": "last", "value": "in the active segment"}])
        s.until(lambda: len(values(s.old("read", topic=topic))) == 71)
    assert None in values(s.await_copy(topic))
    assert s.new("get", topic, setting="cleanup.policy") == "compact"


def changes(s):
    """DeleteRecords within a batch, before and after the first copy; a setting; more partitions."""
    topic = "shop.changes"
    s.old("create", "shop.idle")
    with s.unreadable("shop.idle"):
        s.old("create", topic)
        s.old("send", topic=topic, records=varied(100), settings={"compression.type": "lz4", "linger.ms": 1000})
        s.old("trim", topic, offset=17)
    assert s.await_copy(topic)[0]["start"] == 17
    for offset in (42, 100):
        s.old("trim", topic, offset=offset)
        assert s.await_copy(topic)[0]["start"] == offset
    s.old("set", topic, setting="retention.ms", value="123456789")
    s.old("grow", topic, partitions=3)
    s.old("send", topic=topic, records=varied(30, 3))
    assert len(values(s.await_copy(topic))) == 30
    s.until(lambda: s.new("get", topic, setting="retention.ms") == "123456789")


def check_stop(s, topic, code, kept):
    s.writ.await_state(topic, "stopped", code)
    assert values(s.new("read", topic=topic)) == values(kept)
    s.link("resync", "--topic", topic, "--save", s.kafka.directory / topic)
    s.await_copy(topic)


def recreation(s):
    topic = "shop.recreated"
    s.old("create", topic)
    s.old("send", topic=topic, records=varied(10))
    kept = s.await_copy(topic)
    s.old("delete", topic)
    s.old("create", topic)
    s.old("send", topic=topic, records=varied(30))
    check_stop(s, topic, "link.recreated", kept)


def expiry(s):
    """The copy continues after a gap, unless a group reads the topic here."""
    topic = "shop.expired"
    s.old("create", topic)
    s.old("send", topic=topic, records=varied(10))
    s.await_copy(topic)
    with s.unreadable(topic):
        s.old("send", topic=topic, records=varied(10))
        s.old("trim", topic, offset=15)
    kept = s.await_copy(topic)
    assert s.writ.topic_status(topic)["gaps"]["offsets"] == 5
    s.writ.command("group", "reset", "shop.moved", "--topic", topic + ":0", "--to", "20", "--execute")
    with s.unreadable(topic):
        s.old("send", topic=topic, records=varied(10))
        s.old("trim", topic, offset=25)
    check_stop(s, topic, "link.expired", kept)


def old_format(s):
    topic = "shop.format"
    s.old("create", topic, settings={"message.format.version": "0.10.2"})
    s.old("send", topic=topic, records=[{"value": "1"}], settings={"enable.idempotence": False})
    s.writ.await_state(topic, "stopped", "link.format")
    s.old("set", topic, setting="message.format.version", value="2.8")
    s.until(lambda: s.old("get", topic, setting="message.format.version").startswith("2.8"))
    s.old("send", topic=topic, records=varied(10))
    s.old("trim", topic, offset=1)
    check_stop(s, topic, "link.format", [])


def plan(s):
    def said(secret=PASSWORD, code=None, **source):
        done = s.writ.command("plan", "-f", s.document(**source), "--link-secret", "old=-", stdin=secret + "\n", code=code)
        return done.stdout + done.stderr

    def expect(words, **arguments):
        s.until(lambda: words in said(**arguments), lambda: (words, said(**arguments)))

    s.old("create", "shop.planned", settings={"compression.type": "gzip"})
    expect("compression.type=gzip")
    assert "error" not in said(code=0)
    expect("the login of mover failed", secret="wrong")
    expect("source.tls.ca", tls={"ca": str(s.kafka.directory / "stranger-ca.crt")})
    expect("remove `tls: off`", tls="off")
    expect("set `tls: off`", servers=s.kafka.bootstrap.split(","))
    expect("SCRAM-SHA-512", login={"mechanism": "plain", "user": "mover"})
    for kind, operation in (("topic", "Read"), ("topic", "DescribeConfigs"), ("cluster", "Describe")):
        s.acls("revoke", [(kind, operation)])
        try:
            expect(f"{operation} on the {kind}")
        finally:
            s.acls("allow", [(kind, operation)])


def acl_import(s):
    s.old("user", "idle", mechanism="SCRAM-SHA-256", password=PASSWORD)
    s.acls("allow", [("topic", "Write"), ("group", "Read"), ("transactional_id", "Write")], user="alice")
    s.until(lambda: s.link("import", "--dry-run", code=None).count("User:alice") == 3, lambda: s.link("import", "--dry-run"))
    said = s.link("import")
    assert "  alice\n" in said and "  idle\n" in said, said
    grants = [grant["document"] for grant in s.writ.http("GET", "/v1/grants")[1]["items"]]
    assert json.dumps([grant for grant in grants if grant["principals"] == ["alice"]]).count('.*"') == 3, grants
    assert "Nothing to change" in s.link("import")


def move(s, prefix="shop.move", has_outage=False):
    """A move for which the producers stop. `billing` reads the producer's topic, and `reports` the output of Streams."""
    orders, totals, state = f"{prefix}.orders", f"{prefix}.totals", s.kafka.directory / prefix
    repartition = f"{prefix}.sums-sums-repartition"
    protocol = "consumer" if s.kafka.version >= "4" else "classic"
    applications = {
        "producer": {"topic": orders},
        "billing": {"topic": orders, "settings": {"group.id": f"{prefix}.billing", "group.protocol": protocol}},
        "reports": {"topic": totals, "settings": {"group.id": f"{prefix}.reports"}},
        "streams": {"topic": orders, "output": totals, "settings": {
            "application.id": f"{prefix}.sums", "processing.guarantee": "exactly_once_v2", "state.dir": str(state),
            "statestore.cache.max.bytes": 0, "commit.interval.ms": 500, "repartition.purge.interval.ms": 1000,
            "session.timeout.ms": 10_000, "transaction.timeout.ms": 60_000}}}

    def start(at, *names):
        for name in names:
            at("start", name, **applications[name])

    def stop(*names):
        """In this order, and with a backlog for each reader."""
        for name in names:
            if name == "producer":
                s.await_progress(name)
            s.old("stop", name)

    for topic in (orders, totals):
        s.old("create", topic, partitions=3)
    start(s.old, *applications)
    s.await_progress("billing", "reports")

    stop("billing")
    s.until(lambda: s.states().get(f"{prefix}.billing") == "ready", s.states)
    assert s.new("positions", f"{prefix}.billing") == s.old("positions", f"{prefix}.billing")
    assert s.states()[f"{prefix}.reports"] == "source"
    start(s.new, "billing")
    s.await_progress("billing", "reports")
    if has_outage:
        with s.unreadable(orders):
            copied = sum(partition["end"] for partition in s.old("read", topic=repartition))
            s.until(lambda: sum(partition["start"] for partition in s.old("read", topic=repartition)) > copied)
        s.until(lambda: s.writ.topic_status(repartition)["gaps"])

    stop("reports", "streams", "producer")
    said = s.link("promote", "--accept", "source-writable", "--topic", f"{prefix}.*", "--timeout", "2m")
    assert "-repartition" in said and "-changelog" in said, said
    assert s.new("positions", f"{prefix}.sums") == s.old("positions", f"{prefix}.sums")
    shutil.rmtree(state / f"{prefix}.sums/1_0")  # this task restores its state; the others continue from their checkpoints
    start(s.new, "producer", "streams", "reports")
    s.await_progress("billing", "reports", "reports", "reports")

    stop("billing", "reports", "producer")
    aggregated = len(s.old("handled", "producer"))
    s.until(lambda: len(values(s.new("read", topic=totals))) >= aggregated)
    stop("streams")
    revert(s, orders, totals)
    assert s.old("read", topic=orders) == s.new("read", topic=orders)
    start(s.old, "producer", "billing", "reports")
    stop("producer")
    sent = s.old("handled", "producer")
    s.until(lambda: set(s.old("handled", "billing")) == set(sent) and len(set(s.old("handled", "reports"))) >= aggregated)
    stop("billing", "reports")

    assert sorted(s.old("handled", "billing"), key=int) == sorted(values(s.old("read", topic=orders)), key=int) == sent
    reported = s.old("handled", "reports")
    assert sorted(reported) == sorted(values(s.old("read", topic=totals)))
    for remainder in range(7):
        numbers = range(remainder, aggregated, 7)
        rows = [[int(word) for word in row.split()] for row in reported if row.startswith(str(remainder))]
        assert [row[1] for row in rows] == list(range(1, len(numbers) + 1)) and rows[-1][2] == sum(numbers), rows


def move_after_outage(s):
    """Streams deletes records of its repartition topic that the link has not read."""
    move(s, "shop.outage", has_outage=True)


def truncation(s):
    """The only broker loses the end of a log, as in a power failure, and uses those offsets again in the same leader epoch."""
    topic, one_batch = "shop.truncated", {"linger.ms": 10_000}
    s.old("create", topic)
    s.old("send", topic=topic, records=varied(10))
    segment = next(s.kafka.directory.glob(f"data-1/{topic}-0/*.log"))
    size_bytes = segment.stat().st_size
    s.old("send", topic=topic, records=varied(10), settings=one_batch)
    kept = s.await_copy(topic)
    s.old("user", "mover", mechanism=s.mechanism.upper(), password="keeps the link away")
    s.kafka.kill(1)
    os.truncate(segment, size_bytes)
    s.kafka.start(1)
    s.old("send", topic=topic, records=varied(10), settings=one_batch)
    s.old("user", "mover", mechanism=s.mechanism.upper(), password=PASSWORD)
    check_stop(s, topic, "link.truncated", kept)


def kills(s):
    """A producer writes to Kafka and a group reads from Writ while each side loses a server."""
    topic = "shop.kills"
    s.old("create", topic, partitions=4)
    s.await_copy(topic)
    s.old("start", "producer", topic=topic, settings={"delivery.timeout.ms": 600_000})
    s.new("start", "reader", topic=topic, settings={"group.id": "shop.reader"})
    s.await_progress("reader")
    broker = len(s.kafka.stems)
    s.kafka.kill(broker)
    if broker > 1:
        s.until(lambda: s.kafka.listed(1) == broker - 1)
        s.await_progress("producer", "reader")
    else:
        s.writ.await_state(topic, "following", "link.unreachable")
    s.kafka.start(broker)
    s.await_progress("reader")
    s.old("stop", "reader")

    supervisor = s.writ.link_status()["node"]
    s.writ.call("kill", supervisor)
    s.await_progress("producer")
    if len(s.writ.status["nodes"]) > 1:
        s.until(lambda: s.writ.topic_status(topic)["lag_records"] == 0 and s.writ.link_status()["node"] != supervisor)
    s.writ.call("start", supervisor, "--wait")
    s.new("start", "reader", topic=topic, settings={"group.id": "shop.reader"})
    s.await_progress("producer")
    s.old("stop", "producer")
    sent = s.old("handled", "producer")
    assert sorted(values(s.await_copy(topic)), key=int) == sent
    s.until(lambda: sorted(s.old("handled", "reader"), key=int) == sent)

    s.link("promote", "--accept", "source-writable", "--topic", topic)
    s.old("send", topic=topic, records=varied(1))
    s.writ.await_state(topic, "promoted", "link.written")


def unlisted_group(s):
    """No broker lists a group whose coordinator is down, and a restarted link has not seen it. The offsets stay on one broker."""
    topic, offsets = "shop.unlisted", "__consumer_offsets"
    s.old("create", topic)
    s.old("send", topic=topic, records=varied(10))
    s.await_copy(topic)
    s.old("allow", offsets, type="topic", user="mover", operation="Describe")
    s.writ.call("kill", "all")
    s.old("start", "unlisted", topic=topic, settings={"group.id": topic})
    node.wait(lambda: s.old("positions", topic))
    s.old("stop", "unlisted")
    for partition in (0, 1):
        s.old("assign", offsets, partition=partition, broker=2)
    node.wait(lambda: subprocess.check_output(["kcat", "-L", "-b", s.kafka.bootstrap, "-t", offsets], text=True).count("replicas: 2, isrs") == 2)
    s.kafka.kill(2)
    node.wait(lambda: s.kafka.listed(1) == 1)
    s.writ.call("start", "all", "--wait")
    assert offsets in s.link("promote", "--accept", "source-writable", "--topic", topic, "--timeout", "30s", code=1)
    s.kafka.start(2)
    s.link("promote", "--accept", "source-writable", "--topic", topic)
    assert s.new("positions", topic) == s.old("positions", topic)


ALL = (codecs, transactions, compaction, changes, recreation, expiry, old_format, plan, acl_import, move, move_after_outage, truncation,
       denied_writes, shared_producer, no_authorizer, kills, unlisted_group, token_login, user_import)
ONLY_WITH = {no_authorizer: "3.9.1", old_format: "2.8.2", move_after_outage: "3.9.1", truncation: "3.9.1", unlisted_group: "4.3.1"}
