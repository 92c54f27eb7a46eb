"""Every rule of deploy/alarms.yaml in a real Prometheus: silent on a healthy cluster, and firing on its fault."""
import contextlib
import itertools
import json
import os
import random
import shutil
import socket
import sqlite3
import struct
import subprocess
import sys
import tempfile
from pathlib import Path
from typing import Any

from faults import DAY, Clocks, Faulty
from groups import Member
from kafka import KafkaConsumer, KafkaProducer, TopicPartition
from kafka.admin import ConfigResource, KafkaAdminClient
from kafka.structs import OffsetAndMetadata
from links import link_status
from masks import personal_readers
from membership.fitness import Stallable
from storage.damage import LINES, change
from storage.snapshots import Snapshots, outdated_node_is_elected
from suites import needs, suite
from support.abandoned_groups import abandon_groups
from support.command_line import apply, writ
from support.issuer import Issuer
from support.link_node import LinkNode
from support.object_stores import SmallStore
from support.old_records import create_without_contract, send_old
from support.ports import port_stem
from support.prometheus import TESTED, Altered, Prometheus, fires, rule_groups
from support.raw_client import Client, Transactions, text
from support.share_worker import Worker
from support.standby_node import SiteNode, pair
from support.three_nodes import Cluster
from support.tier_node import TierNode
from support.tls_door import Authority
from support.webhook_receiver import Receiver

import node

sys.path.insert(0, os.path.join(node.ROOT, "governance/clients/python"))
from writ_sign import Signer

HOUR_MS = 3600000
REASON = ("-H", "writ-retry-reason=the bank is down")


def settings(**values: object) -> list[str]:
    values = {"group_initial_rebalance_delay": "0ms", "group_lag_interval": "200ms", "groups_partitions": 3, **values}
    return [word for key, value in values.items() for word in ("--set", f"{key.replace('_', '-')}={value}")]


def topic(name: str, **more: Any) -> dict[str, Any]:
    return {"kind": "Topic", "name": name, "team": "shop", "value": {"format": "bytes"}, **more}


def declare(n: node.Node, *documents: dict[str, Any]) -> Signer:
    made = subprocess.run([node.BINARY, "key", "new", "--kid", "shop/main", "--out", f"{n.base}/key", "-o", "json"],
                          check=True, capture_output=True, text=True)
    keys = [{"id": "main", "public_key": json.loads(made.stdout)["public_key"]}]
    apply(n, {"kind": "Team", "name": "shop"},
          {"kind": "Producer", "name": "shop", "team": "shop", "topics": ["*"], "principals": ["anonymous"], "keys": keys},
          *documents)
    return Signer.from_file(f"{n.base}/key")


def watch(*nodes: node.Node) -> Prometheus:
    return Prometheus(*(one["admin"] for n in nodes for one in n.status["nodes"]))


def commit(n: node.Node, group: str, offsets: dict[str, int]) -> None:
    with contextlib.closing(KafkaConsumer(bootstrap_servers=n.kafka.split(","), group_id=group)) as consumer:
        consumer.commit({TopicPartition(name, 0): OffsetAndMetadata(offset, "") for name, offset in offsets.items()})


def send(n: node.Node, name: str, headers: list[list[tuple[str, bytes]]]) -> None:
    """One record for each list of headers. The node may reject them."""
    with contextlib.closing(KafkaProducer(bootstrap_servers=n.kafka.split(","), acks="all", linger_ms=20)) as producer:
        for some in headers:
            producer.send(name, b"v", headers=some)
        producer.flush()


def tls_settings(directory: str, days: int) -> tuple[str, dict[str, str]]:
    file = Authority(directory).issue("node", "127.0.0.1", ends_in_s=days * DAY)
    return file, {"listener": "tls=127.0.0.1:0 tls=on", "tls_certificate": file, "tls_key": file}


def test_every_rule_has_a_fault() -> None:
    shipped = [rule["alert"] for group in rule_groups() for rule in group["rules"]]
    assert sorted(shipped) == sorted(TESTED), set(shipped) ^ set(TESTED)


def use_every_feature(c: Cluster) -> None:
    """Each group has read all that it can, and has committed the offset after its last record."""
    compacted = {"retention": {"cleanup": "compact"}, "compaction": {"max_lag": "1s"}, "key": {"format": "string"}}
    checked = {"format": "json", "schema": {"type": "object"}}
    signer = declare(
        c, topic("retried", retry=["1h"]), topic("once", once={"header": "id"}), topic("compacted", **compacted),
        topic("both", once={"header": "id"}, **compacted), topic("transactions"), topic("live"), topic("assigned"),
        topic("quarantined", value=checked, mode="quarantine"), topic("shadowed", value=checked, mode="shadow"),
        topic("enforced", value=checked), topic("signed", signing={"required": True}), topic("deleted"),
        topic("tiered", retention={"local": "1s"}),
        {"kind": "Quota", "name": "all", "client_id": "rdkafka", "produce": "10MiB"})
    c.produce("retried", ["v"])
    c.produce("retried.retry-1.g", ["waits"], *REASON)
    c.produce("retried.dead.g", ["is redriven"], *REASON)
    writ(c, "redrive", "retried", "--group", "g")
    for _ in range(2):
        c.produce("once", ["v"], "-H", "id=1", "-X", "enable.idempotence=true")
    c.produce("compacted", ["k:1", "k:2", "gone:1", "gone:"], "-K:", "-Z")
    c.produce("both", ["k:1"], "-K:", "-H", "id=1")
    c.produce("transactions", ["v"], "-X", "transactional.id=t")
    for name in "quarantined", "shadowed", "enforced":
        c.produce(name, ["{}"])
        c.produce(name, ["no JSON"], check=name != "enforced")
    send(c, "signed", [[("x-jws-signature", signer.sign("signed", None, b"v"))]])
    assert c.consume("signed") == ["v"]
    c.produce("deleted", ["v"])
    c.produce("tiered", ["v"])
    commit(c, "g", {"retried": 1, "retried.retry-1.g": 0, "once": 1, "compacted": 4, "both": 1, "transactions": 1,
                    "quarantined": 1, "shadowed": 2, "enforced": 1, "signed": 1, "deleted": 1})
    writ(c, "delete", "topic", "deleted", "--accept", "loses-records")
    writ(c, "backup", f"{c.base}/backup")
    writ(c, "scrub")
    writ(c, "node", "add")  # a join token that nobody has used yet
    assert c.http("PUT", "/v1/users/ann", {"password": "a long password"})[0] == 200


@needs("prometheus")
def test_a_healthy_cluster_is_silent() -> None:
    with contextlib.ExitStack() as stack:
        directory = stack.enter_context(tempfile.TemporaryDirectory())
        issuer = stack.enter_context(Issuer())
        c = stack.enter_context(Cluster("--tier", *settings(
            oauth_issuer=issuer.url, oauth_audience="writ", **tls_settings(directory, 90)[1])))
        p = stack.enter_context(watch(c))
        use_every_feature(c)
        stack.callback(Member(c, "members", "live").end)
        assigned = stack.enter_context(contextlib.closing(KafkaConsumer(bootstrap_servers=c.kafka.split(","), group_id="flink")))
        offsets = itertools.count()

        def keep_up() -> None:
            """Like Flink: no member, and always a little behind."""
            c.produce("live", ["v"])
            c.produce("assigned", ["v"])
            assigned.commit({TopicPartition("assigned", 0): OffsetAndMetadata(next(offsets), "")})

        def silent() -> bool:
            keep_up()
            p.scrape()
            return not p.alarms()

        node.wait(silent, 120, p.alarms)
        assert p.value('count(writ_group_lag_records{group="g"})') == 10
        assert p.value('writ_group_lag_records{group="flink"}') > 0
        assert p.value("sum(writ_retry_waiting_records)") == 2 and p.value("sum(writ_topic_repeated_records_total)") == 1
        writ(c, "status", "--check")


@suite("soak")
@fires("GroupFallsBehind", "GroupHasNobody", "GroupNeverCatchesUp", "GroupNeverCommits", "GroupRebalances",
       "GroupHasDeadLetters", "WritTransactionHoldsReaders", "WritCompactionLate")
def test_consumers() -> set[str]:
    with node.Node(*settings()) as n, watch(n) as p, Client(n) as client, Client(n) as joiner:
        create_without_contract(n, "old", 10 * HOUR_MS)
        declare(n, topic("busy"), topic("retried", retry=["1h"]),
                topic("compacted", retention={"cleanup": "compact"}, compaction={"max_lag": "1s"}))
        commit(n, "g", {"old": 0, "busy": 0})
        n.produce("retried.retry-1.g", ["creates the group's topics"], *REASON)
        transactions = Transactions(client, "t")
        transactions.produce("compacted", b"v")
        transactions.end()
        p.scrape()
        p.fire("GroupFallsBehind", "GroupHasNobody", by=lambda: send_old(n, "old", HOUR_MS))
        member = Member(n, "stuck", "busy", "-X", "enable.auto.commit=false")
        try:
            p.fire("GroupNeverCatchesUp", "GroupNeverCommits", by=lambda: n.produce("busy", ["v"] * 200), repeat=True)
        finally:
            member.end()
        commit(n, "stuck", {"busy": 0})
        p.end("GroupNeverCommits")  # at once, although its series was rising when it ended
        join = text("slow") + struct.pack(">i", 600000) + text("") + text("consumer") + struct.pack(">i", 1) + text("range")
        p.fire("GroupRebalances", by=lambda: joiner.call(11, 0, join + struct.pack(">i", 0), 0))  # it never syncs
        p.fire("GroupHasDeadLetters", by=lambda: n.produce("retried.dead.g", ["v"], *REASON))
        writ(n, "redrive", "retried", "--group", "g")
        p.fire("WritTransactionHoldsReaders", "WritCompactionLate", by=lambda: transactions.produce("compacted", b"v"))
        transactions.end(commit=False)
        p.end("GroupHasDeadLetters", "WritTransactionHoldsReaders", "WritCompactionLate")
        return p.fired


@suite("soak")
@fires("RepliesOverdue", "RepliesNotChecked")
def test_replies() -> set[str]:
    billing = {"kind": "Producer", "name": "billing", "team": "payments", "topics": ["paid"],
               "replies": [{"to": "orders", "with": ["paid"], "id": "key", "within": "100ms"}]}
    with node.Node(*settings()) as n, watch(n) as p:
        declare(n, topic("orders"), topic("paid"), {"kind": "Team", "name": "payments"}, billing)
        p.scrape()
        p.fire("RepliesOverdue", by=lambda: n.produce("orders", ["v"], "-k", "o-1"))
        assert p.alarms()["RepliesOverdue"].startswith("billing of the team payments has not sent 1 replies to orders"), p.alarms()
        n.produce("paid", ["v"], "-k", "o-1")
        p.end("RepliesOverdue")
        p.fire("RepliesNotChecked", by=lambda: writ(n, "access", "on", "--accept", "no-administrator"))
        writ(n, "access", "off")
        p.end("RepliesNotChecked")
        return p.fired


@suite("soak")
@fires("WebhookStalled")
def test_queues_of_webhooks() -> set[str]:
    policy = {"kind": "Policy", "name": "hooks", "webhooks": {"networks": ["127.0.0.1"]}}
    with Receiver(listening=False) as r, node.Node(*settings()) as n, watch(n) as p:
        declare(n, topic("t"), policy, r.hook("w", "t"))
        p.scrape()
        p.fire("WebhookStalled", by=lambda: n.produce("t", ["paused"]))
        r.listen()
        p.end("WebhookStalled")
        p.fire("WebhookStalled", by=lambda: n.http("DELETE", "/v1/policies/hooks"))
        apply(n, policy)
        p.end("WebhookStalled")
        r.respond["/w"] = lambda _: 410
        p.fire("WebhookStalled", by=lambda: n.produce("t", ["disabled"]))
        writ(n, "delete", "webhook", "w")
        p.end("WebhookStalled")
        return p.fired


@suite("soak")
@fires("QueueFull", "QueueRecordsAtRisk", "QueueRecordsDropped", "QueueRecordsLost")
def test_queues() -> set[str]:
    with node.Node(*settings()) as n, watch(n) as p:
        create_without_contract(n, "old", 10 * HOUR_MS)
        send_old(n, "old", 9 * HOUR_MS)
        declare(n, topic("old", retention={"time": "10h"}), topic("ordered", queue={"ordering": "key"}),
                topic("brief"), topic("dropping", queue={"dead_letters": "drop"}))
        with contextlib.ExitStack() as workers, Worker(n, "ordered", "g") as ordered:
            p.scrape()
            p.fire("QueueRecordsAtRisk", by=lambda: workers.enter_context(Worker(n, "old", "g")).take())
            node.wait(lambda: "retention will soon remove" in json.dumps(n.http("GET", "/v1/status")[1]))
            n.produce("ordered", ["v"] * 260000, "-k", "same")
            p.fire("QueueFull", by=ordered.take, repeat=True)
        with Worker(n, "brief", "g"), Worker(n, "dropping", "g") as dropping:
            n.produce("dropping", ["v"])
            p.fire("QueueRecordsDropped", by=lambda: dropping.process({0: 3}))
            n.produce("brief", ["v"])
            p.fire("QueueRecordsLost", by=lambda: writ(n, "topic", "cut", "brief", "--before", "end", "--accept", "loses-records"))
        return p.fired


@suite("soak")
@fires("DeadLettersAtRisk", "RetriesOverdue", "WritKeptRecordsNearlyFull", "WritKeptRecordsFull")
def test_kept_records() -> set[str]:
    with node.Node(*settings()) as n, watch(n) as p:
        declare(n, topic("jobs", retry=["1s"], retention={"time": "1s"}),
                {"kind": "Quota", "name": "shop", "principal": "team:shop", "storage": "100KiB"})
        p.fire("WritKeptRecordsNearlyFull", by=lambda: n.produce("jobs.dead.g", ["x" * 80000], *REASON))
        p.fire("WritKeptRecordsFull", by=lambda: n.produce("jobs.dead.g", ["x" * 15000], *REASON))
        writ(n, "topic", "cut", "jobs.dead.g", "--before", "end", "--accept", "loses-records")
        p.end("WritKeptRecordsFull")
        p.fire("RetriesOverdue", by=lambda: n.produce("jobs.retry-1.g", ["x"], *REASON))  # the group has no offset and no member
        commit(n, "g", {"jobs.retry-1.g": 1})
        p.end("RetriesOverdue")
        apply(n, {"kind": "Policy", "name": "brief", "prefix": "jobs", "retention": {"max": "60s"}})
        p.fire("DeadLettersAtRisk", by=lambda: n.produce("jobs.dead.g", ["x"], *REASON))
        return p.fired


@suite("soak")
@fires("QuarantineRecordsAtRisk", "RecordsRejected", "ValidRecordsRejected", "RecordsQuarantined")
def test_quarantines() -> set[str]:
    with node.Node(*settings()) as n, watch(n) as p, contextlib.closing(KafkaAdminClient(bootstrap_servers=n.kafka)) as admin:
        declare(n, topic("keyed", mode="quarantine", key={"required": True}))
        n.produce("keyed", ["v" * 90000])
        p.scrape()
        assert p.value('writ_quarantine_records{topic="keyed"}') == 1
        limit = ConfigResource("topic", "keyed.quarantine", {"retention.bytes": "100000"})
        p.fire("QuarantineRecordsAtRisk", by=lambda: admin.alter_configs([limit]))
        node.wait(lambda: "records of keyed.quarantine will soon be deleted" in str(n.http("GET", "/v1/status")[1]["alarms"]))
        assert "WARNING: quarantined records expire soon" in writ(n, "status")
        writ(n, "topic", "cut", "keyed.quarantine", "--before", "end", "--accept", "loses-records")
        p.end("QuarantineRecordsAtRisk")
        p.fire("RecordsQuarantined", by=lambda: send(n, "keyed", [[]] * 5))
        apply(n, topic("new", key={"required": True}))
        p.fire("RecordsRejected", by=lambda: send(n, "new", [[]] * 5))  # the series begins with this burst
        assert p.value('writ_topic_valid_records_rejected_total{topic="new"}') == 0

        def one_without_key() -> None:
            with contextlib.closing(KafkaProducer(bootstrap_servers=n.kafka, acks="all", linger_ms=20000)) as producer:
                for key in (b"a", None, b"c"):
                    producer.send("new", b"v", key=key, partition=0)
                producer.flush()

        p.fire("ValidRecordsRejected", by=one_without_key)
        assert p.value('writ_topic_valid_records_rejected_total{topic="new"}') == 2
        assert sum(f["neighbours"] for f in n.http("GET", "/v1/flows?topic=new")[1]["items"][0]["producers"]) == 2
        return p.fired


@suite("soak")
@fires("RecordsWithheld")
def test_consumers_miss_withheld_records() -> set[str]:
    with node.Node(*settings()) as n, watch(n) as p:
        personal_readers.set_up(n)
        personal_readers.declare(n, "shop.people")
        n.produce("shop.people", [personal_readers.person(0)])
        assert len(n.consume("shop.people")) == 1
        p.scrape()
        assert p.value('writ_masked_withheld_total{topic="shop.people"}') == 0
        n.produce("shop.people", ["no JSON", personal_readers.person(2)])
        p.fire("RecordsWithheld", by=lambda: n.consume("shop.people"))
        return p.fired


@suite("soak")
@fires("GroupsExpiredEarly")
def test_groups_expire_early() -> set[str]:
    with node.Node(*settings(group_memory="1MiB", groups_partitions=1)) as n, watch(n) as p:
        declare(n, topic("orders"))
        p.fire("GroupsExpiredEarly", by=lambda: abandon_groups(n, "orders"))
        return p.fired


@suite("soak")
@fires("WritLimitFull", "WritTeamStorageFull")
def test_teams() -> set[str]:
    with node.Node(*settings(max_connections=20)) as n, watch(n) as p, contextlib.ExitStack() as stack:
        declare(n, topic("logs"), {"kind": "Quota", "name": "shop", "principal": "team:shop", "storage": "1KiB"})
        p.fire("WritTeamStorageFull", by=lambda: n.produce("logs", ["x" * 2000]))
        p.fire("WritLimitFull", by=lambda: [stack.enter_context(Client(n)) for _ in range(30)])
        node.wait(lambda: all("anonymous@127.0.0.1 holds" in str(n.http("GET", path)[1]) for path in ("/v1/status", "/v1/findings")))
        assert '"a limit is full"' in n.log()
        return p.fired


@suite("soak")
@fires("WritOnceMemoryFull", "WritOnceMemoryNearlyFull", "WritReplayMemoryFull", "WritCatalogueNearlyFull", "WritMemoryUsedUp",
       "WritHeavyRequests", "WritRefusalsNotWritten")
def test_limits() -> set[str]:
    with node.Node(*settings(once_memory="64KiB", replay_memory="1MiB", memory="8MiB", request_max="4MiB")) as n, watch(n) as p:
        signer = declare(n, topic("large", once={"header": "id"}), topic("small", once={"header": "id"}),
                         topic("signed", signing={"required": True, "window": "1h"}, partitions=1))
        p.scrape()
        ids = (str(i).encode() for i in itertools.count())
        Path(n.data, "once").touch()  # so that no ID can be written to a file
        p.fire("WritOnceMemoryFull", "WritOnceMemoryNearlyFull",
               by=lambda: send(n, "large", [[("id", next(ids))] for _ in range(100)]), repeat=True)
        n.produce("small", ["still fits"], "-H", "id=1")
        assert '"once-memory is full"' in n.log()
        node.wait(lambda: "no room for new ids of large" in writ(n, "status"))

        def fill_replay_memory() -> None:
            """A signature takes at least 16 bytes. A busy machine needs minutes for so many, so no deadline applies."""
            for _ in range((1 << 20) // 16 // 2048):
                send(n, "signed", [[("x-jws-signature", signer.sign("signed", None, b"v"))] for _ in range(2048)])

        p.fire("WritReplayMemoryFull", by=fill_replay_memory)
        node.wait(lambda: "replay-memory is full" in writ(n, "status"))

        n.produce("small", ["has no id"], check=False)
        node.wait(lambda: n.http("GET", "/v1/rejections")[1]["items"])
        with contextlib.closing(sqlite3.connect(f"{n.data}/ledger.db")) as ledger:
            ledger.execute("BEGIN EXCLUSIVE")
            p.fire("WritRefusalsNotWritten", by=lambda: n.produce("small", ["has no id"], check=False))

        schemas = [{"format": "json", "schema": {"description": random.Random(i).randbytes(200000).hex()}} for i in range(12)]
        p.fire("WritCatalogueNearlyFull", by=lambda: [apply(n, topic(f"t{i}", value=s)) for i, s in enumerate(schemas)])

        with Client(n) as client:
            names = struct.pack(">i", 50000) + b"".join(text(f"no-such-topic-{i}") for i in range(50000))
            p.fire("WritHeavyRequests", by=lambda: client.send(3, 4, names + b"\0"), repeat=True)

        with contextlib.ExitStack() as stack:
            def begin_a_large_request() -> None:
                s = stack.enter_context(Client(n)).socket
                s.settimeout(0.5)
                with contextlib.suppress(OSError):
                    s.sendall(struct.pack(">ihh", 4 << 20, 0, 3) + bytes(3 << 20))

            p.fire("WritMemoryUsedUp", by=begin_a_large_request, repeat=True)
        return p.fired


def restart(n: node.Node, **values: object) -> None:
    """Without waiting until it is ready."""
    n.call("term", "1")
    n.env["DEV_CLUSTER_TIMEOUT"] = "2"
    n.call("up", *settings(**values), check=False)
    n.env["DEV_CLUSTER_TIMEOUT"] = "120"


@needs("prometheus")
@fires("WritDamagedRecords", "WritDamageLost", "WritAuditDamaged", "WritCompactionFails", "WritDiskSlow", "WritDiskNearlyFull",
       "WritWritesRefused", "WritNodeDown", "WritRestoreOpen", "WritClusterHeld", "WritBackupDamaged")
def test_disks() -> set[str]:
    with Faulty(*settings(journal_direct="off", scrub_rate=0)) as n, watch(n) as p:
        declare(n, topic("t"), topic("slow"), topic("compacted", retention={"cleanup": "compact"}, compaction={"max_lag": "1s"}))
        n.produce("t", LINES[:100])
        p.scrape()
        node.wait(lambda: p.value("writ_journal_used_bytes") == 0)
        p.fire("WritDamagedRecords", "WritDamageLost", by=lambda: (change(n.data, 50), writ(n, "scrub", code=1)))

        audit = Path(n.data, "audit/audit.log")
        p.fire("WritAuditDamaged", by=lambda: (audit.write_bytes(audit.read_bytes().replace(b"done", b"gone", 1)),
                                               writ(n, "audit", "verify", code=1)))

        n.fault("pwritev 0-c 28")
        p.fire("WritCompactionFails", by=lambda: n.produce("compacted", ["k:1", "k:2"], "-K:"))
        node.wait(lambda: "compaction fails" in writ(n, "status"))
        n.heal()
        Path(n.base, "backup").mkdir()
        Path(n.base, "backup/manifest.json").write_text("damaged", "utf-8")
        p.fire("WritBackupDamaged", by=lambda: writ(n, "backup", f"{n.base}/backup", code=1))
        p.fire("WritRestoreOpen", by=lambda: n.http("POST", "/v1/restore", {"backup": "b", "clients_stay": True, "hold": True}))
        p.fire("WritClusterHeld", by=lambda: n.http("DELETE", "/v1/restore"))
        assert n.http("DELETE", "/v1/restore/hold")[1] == {"was_held": True}

        p.fire("WritNodeDown", by=n.kill)
        fast = n.env["DEV_CLUSTER_WRAP"]
        n.env["DEV_CLUSTER_WRAP"] += " FAULT_SYNC_US=300000"
        n.start()
        p.fire("WritDiskSlow", by=lambda: n.produce("slow", ["v"]), repeat=True)
        n.env["DEV_CLUSTER_WRAP"] = fast
        free = shutil.disk_usage(n.data).free
        p.fire("WritDiskNearlyFull", by=lambda: restart(n, free_space_min=free * 7 // 10))
        p.fire("WritWritesRefused", by=lambda: restart(n, free_space_min=free * 10))
        return p.fired


@suite("soak")
@fires("WritBackupOld", "WritClockDoubted", "WritClockOff", "WritClockUnguarded", "WritCertificateEnds", "WritAuthorityEnds",
       "WritClientCertificateEnds", "WritTlsReloadFailed", "WritIssuerUnreachable")
def test_clocks_and_certificates() -> set[str]:
    with tempfile.TemporaryDirectory() as directory:
        file, tls = tls_settings(directory, 90)
        with Clocks(*settings(**tls)) as n, watch(n) as p:
            writ(n, "backup", f"{n.base}/backup")
            p.scrape()
            Path(n.data, "clock.new").mkdir()
            p.fire("WritBackupOld", "WritClockDoubted", "WritClockOff", "WritClockUnguarded", by=lambda: n.set(2 * DAY, 1))
            n.set(0, 1)
            p.end("WritBackupOld", "WritClockDoubted", "WritClockOff", "WritClockUnguarded")
            p.fire("WritClientCertificateEnds", by=lambda: os.replace(Authority(directory).issue("node", "127.0.0.1", ends_in_s=600), file))
            p.fire("WritTlsReloadFailed", by=lambda: Path(file).write_text("no certificate", "utf-8"))
            tls = tls_settings(directory, 90)[1]
            nobody = f"http://127.0.0.1:{port_stem()}1"
            p.fire("WritIssuerUnreachable", by=lambda: restart(n, oauth_issuer=nobody, oauth_audience="writ", **tls))

            def found_long_ago() -> None:
                n.kill()
                n.set(-(20 * 365 - 30) * DAY, 1)
                n.call("wipe", "1")
                n.env |= {"LD_PRELOAD": os.environ["FAULT_IO"], "FAULT_CLOCK": f"{n.base}/clock-1"}  # for writ init
                n.start()

            p.fire("WritCertificateEnds", "WritAuthorityEnds", by=found_long_ago)
            return p.fired


@needs("prometheus")
@fires("WritFinding")
def test_a_backup_that_has_never_completed() -> set[str]:
    with node.Node() as n:
        for finding in n.http("GET", "/v1/findings")[1]["items"]:
            writ(n, "doctor", "accept", finding["code"], "--all", "--reason", "a test")
        with Prometheus(n.status["nodes"][0]["admin"], findings=True) as p:
            p.scrape()
            p.fire("WritFinding", by=lambda: writ(n, "doctor", "revoke", "backup.missing"))
            writ(n, "backup", f"{n.base}/backup")
            p.end("WritFinding")
            return p.fired


@suite("soak")
@needs("prometheus")
@fires("WritErasurePending")
def test_an_erasure_that_no_standby_confirms() -> set[str]:
    with Clocks(*settings()) as n, watch(n) as p:
        declare(n, topic("t"))
        n.produce("t", ["v"])
        writ(n, "token", "add", "site", "--role", "standby")
        writ(n, "erase", "t", "--partition", "0", "--offsets", "0", "--accept", "loses-records", "--no-wait")
        p.scrape()
        p.fire("WritErasurePending", by=lambda: n.set(2 * 3600, 1))
        assert "erasure 1 has been waiting for more than an hour" in writ(n, "status")
        writ(n, "token", "revoke", "site")
        p.end("WritErasurePending")
        return p.fired


@suite("soak")
@needs("prometheus")
@fires("WritErasureAwaitsBackup")
def test_an_erasure_that_a_backup_has_not_applied() -> set[str]:
    with Clocks(*settings()) as n, watch(n) as p:
        declare(n, topic("t"))
        n.produce("t", ["v"])
        writ(n, "backup", f"{n.base}/b", "--topic", "t")
        writ(n, "erase", "t", "--partition", "0", "--offsets", "0", "--accept", "loses-records")
        p.scrape()
        p.fire("WritErasureAwaitsBackup", by=lambda: n.set(27 * 3600, 1))
        assert "erasure 1 has been waiting for more than 26 hours for the backup" in writ(n, "status")
        writ(n, "erase", "give-up", f"{n.base}/b")
        p.end("WritErasureAwaitsBackup")
        return p.fired


@suite("soak")
@fires("WritCataloguesDiffer", "WritRulesBehind", "WritThreadSaturated")
def test_faults_that_need_a_bug() -> set[str]:
    """No action of a test causes these, so one value of a real node's metrics is replaced."""
    with node.Node() as n, Altered(n) as altered, Prometheus(altered.url) as p:
        p.scrape()
        p.fire("WritCataloguesDiffer", by=lambda: altered.values.update(writ_catalogue_digests_differ=1))
        p.fire("WritRulesBehind", by=lambda: altered.values.update(writ_catalogue_enforced_version=1))
        p.fire("WritThreadSaturated", by=lambda: altered.values.update({'writ_thread_cpu_seconds_total{thread="data"}': 300}))
        return p.fired


@suite("soak")
@fires("WritTierStoreFails", "WritTierStoreNotReady", "WritTierUploadsBehind", "WritTierReadsFail", "WritTierDamaged")
def test_tier() -> set[str]:
    with SmallStore() as store, TierNode(store) as n, watch(n) as p:
        n.make_tiered("shop.t")
        n.produce("shop.t", ["intact"])
        n.drain("shop.t")
        p.scrape()
        (name,), (marker,) = n.files(n.prefix("shop.t") + "0/data/"), n.files("store-")
        p.fire("WritTierStoreFails", "WritTierUploadsBehind", by=lambda: (store.server.denied.add("put"), n.produce("shop.t", ["v"])))
        store.server.denied.clear()
        p.end("WritTierStoreFails", "WritTierUploadsBehind")
        store.write(name, store.read(name).replace(b"intact", b"broken"))
        p.fire("WritTierDamaged", "WritTierReadsFail", by=lambda: n.fetch_error("shop.t", 0), repeat=True)
        p.fire("WritTierStoreNotReady", by=lambda: store.delete(marker))
        return p.fired


def others(number: int) -> list[int]:
    return [i for i in (1, 2, 3) if i != number]


def coordinator(c: Cluster, group: str) -> int:
    return int(c.http("GET", f"/v1/groups/{group}")[1]["coordinator"])


@suite("soak")
@fires("WritNodeFenced", "WritNodeNotReachable", "WritPartitionsUnderReplicated", "WritPartitionsUnderMinIsr",
       "WritPartitionsOffline", "GroupLagUnknown", "WritNoController", "WritRulesNotConfirmed", "WritStrangersKnock",
       "WritControllerChanges", "WritOtherDataFolder")
def test_cluster_loses_nodes() -> set[str]:
    with Cluster(*settings()) as c, watch(c) as p:
        declare(c, topic("all", replicas=3, min_insync_replicas=3), topic("one", replicas=1))
        commit(c, "g", {"one": 0})
        p.scrape()

        def knock() -> None:
            host, port = c.node(1)["peer"].split(":")
            with socket.create_connection((host, int(port)), 60) as s, contextlib.suppress(OSError):
                s.sendall(b"GET / HTTP/1.0\r\n\r\n")
                s.recv(100)

        p.fire("WritStrangersKnock", by=knock, repeat=True)
        lost = c.partition("one")["leader"]
        p.fire("WritNodeFenced", "WritNodeNotReachable", "WritPartitionsUnderReplicated", "WritPartitionsUnderMinIsr",
               "WritPartitionsOffline", "GroupLagUnknown", by=lambda: c.call("kill", str(lost)))
        p.fire("WritNoController", "WritRulesNotConfirmed", by=lambda: c.call("kill", str(others(lost)[0])))
        c.call("start", "all", "--wait")
        p.end(*p.fired - {"WritStrangersKnock", "WritRulesNotConfirmed"})

        def freeze_the_controller() -> None:
            controller = int(p.value("max(writ_controller)"))
            c.call("stop", str(controller))
            node.wait(lambda: c.at(others(controller)[0], "GET", "/v1/status?scope=node")[1]["controller"] in others(controller))
            c.call("cont", str(controller))
            p.scrape()

        p.fire("WritControllerChanges", by=freeze_the_controller, repeat=True)

        def start_with_another_directory() -> None:
            c.call("kill", "3")
            marker = Path(c.node(3)["data"], "node.json")
            known = json.loads(marker.read_text("utf-8"))
            marker.write_text(json.dumps(known | {"incarnation": known["incarnation"][::-1]}), "utf-8")
            c.call("start", "3", check=False)

        p.fire("WritOtherDataFolder", by=start_with_another_directory)
        return p.fired


@suite("soak")
def test_cluster_is_silent_after_maintenance() -> None:
    """Nothing that an operator does by the manual leaves an alarm behind."""
    with Cluster(*settings()) as c, watch(c) as p:
        declare(c, topic("t", partitions=3), topic("cut"))
        c.produce("cut", ["nobody has read this"])
        commit(c, "g", {"t": 0, "cut": 0})
        c.writ("topic", "cut", "cut", "--before", "end", "--accept", "loses-records")
        p.scrape()
        for step in ("add", "--wait"), ("add", "--wait"), ("remove", "4", "--wait"), ("term", "2"), ("start", "2", "--wait"):
            c.call(*step)
        c.writ("rotate", "authority", timeout=120)
        c.writ("node", "drain", "5", "--wait", timeout=120)
        p.scrape()
        node.wait(lambda: not p.alarms(), 120, p.alarms)
        c.writ("status", "--check")


@suite("soak")
@fires("WritFollowerAtTheEdge")
def test_cluster_has_a_slow_follower() -> set[str]:
    with Cluster(*settings(replica_lag_time="500ms")) as c, watch(c) as p:
        declare(c, topic("t", replicas=3, min_insync_replicas=1))
        leader = c.partition("t")["leader"]
        slow = next(i for i in others(leader) if i != c.status["controller"])
        p.scrape()

        def fall_behind() -> None:
            c.call("stop", str(slow))
            c.kcat("-P", "-b", c.node(leader)["kafka"], "-t", "t", "-X", "acks=all", stdin="v\n")
            c.call("cont", str(slow))
            node.wait(lambda: len(c.partition("t", at=leader)["isr"]) == 3)

        p.fire("WritFollowerAtTheEdge", by=fall_behind, repeat=True)
        return p.fired


@suite("soak")
@fires("WritNodeSlow")
def test_cluster_has_a_hung_disk() -> set[str]:
    with Stallable(*settings()) as c, watch(c) as p:
        hung = others(c.status["controller"])[0]
        p.scrape()
        p.fire("WritNodeSlow", by=lambda: c.stall(hung, 12))
        c.stall(hung, 0)
        p.end("WritNodeSlow")
        return p.fired


@suite("soak")
@fires("WritNodeFlapping")
def test_cluster_has_a_flapping_node() -> set[str]:
    with Cluster(*settings()) as c, watch(c) as p:
        flapping = others(c.status["controller"])[0]

        def crash() -> None:
            c.call("kill", str(flapping))
            c.call("start", str(flapping), "--wait")

        crash()
        p.scrape()
        p.fire("WritNodeFlapping", by=crash)
        node.wait(lambda: "has failed repeatedly" in c.writ("status", at=c.status["controller"], check=False).stdout)
        for step in ("term", str(flapping)), ("start", str(flapping), "--wait"):
            c.call(*step)
        p.end("WritNodeFlapping")
        return p.fired


@suite("soak")
@fires("WritDamageNotRepaired", "WritAcknowledgedRecordsTakenBack", "WritRecordsDiscarded")
def test_cluster_loses_records() -> set[str]:
    with Cluster(*settings(scrub_rate=0)) as c, watch(c) as p:
        declare(c, topic("t", replicas=2, min_insync_replicas=1))
        c.produce("t", LINES[:100])
        leader = c.partition("t")["leader"]
        [follower] = set(c.partition("t")["replicas"]) - {leader}
        [third] = set(others(leader)) - {follower}
        p.scrape()
        node.wait(lambda: p.value("max(writ_journal_used_bytes)") == 0)
        c.call("kill", str(follower))
        p.fire("WritDamageNotRepaired", by=lambda: (change(c.node(leader)["data"], 50), c.writ("scrub", check=False)))
        c.call("start", str(follower), "--wait")
        p.end("WritDamageNotRepaired")

        def elect_a_replica_that_is_behind() -> None:
            first = c.partition("t")["leader"]
            second = leader + follower - first
            c.call("kill", str(second))
            c.produce("t", ["acknowledged"])
            c.call("stop", str(first))
            c.call("start", str(second))
            node.wait(lambda: c.at(third, "POST", "/v1/topics/t/partitions/0/elect?unclean=true&accept=loses-records")[0] == 200
                      and c.partition("t", at=third)["leader"] == second)
            c.call("cont", str(first))

        p.fire("WritAcknowledgedRecordsTakenBack", "WritRecordsDiscarded", by=elect_a_replica_that_is_behind)
        return p.fired


@suite("soak")
@fires("WritLinkFails", "WritLinkBehind", "WritLinkTopicStopped", "WritLinkSourceWritten")
def test_links() -> set[str]:
    with LinkNode() as source, LinkNode() as n, watch(n) as p:
        link_status.follow(source, n, "old", "old.a", "old.b", "old.c")
        link_status.writ(n, "link", "promote", "old", "--accept", "source-writable", "--topic", "old.a")
        p.scrape()
        p.fire("WritLinkSourceWritten", by=lambda: source.produce("old.a", ["late"]))
        p.fire("WritLinkTopicStopped", by=lambda: link_status.recreate(source, "old.b", ["new"]))
        p.fire("WritLinkFails", "WritLinkBehind", by=source.kill)
        node.wait(lambda: "link.unreachable" in link_status.alarms(n, "old"))
        source.start()
        p.end("WritLinkFails", "WritLinkBehind")
        return p.fired


@suite("soak")
@fires("WritSiteSwitchStuck", "WritSiteTwoPrimaries", "WritSiteNotCopying")
def test_links_between_sites() -> set[str]:
    with pair(SiteNode, SiteNode, "--set", "group-lag-interval=200ms") as (east, west), watch(west) as p:
        east.produce("t", ["a", "b"])
        commit(east, "behind", {"t": 1})
        west.await_records(east, "t")
        p.scrape(4)
        wait_until_silent(p)
        west.command("link", "switchover", "site")
        with Client(west) as client:
            Transactions(client, "open").produce("t", b"c")
            p.fire("WritSiteSwitchStuck", by=lambda: stall_switchover(west, east))
        east.call("cont", "all")
        east.await_role("primary")
        with Client(east) as client:
            Transactions(client, "open")  # ends the transaction, which has continued here
        west.await_health("healthy")
        wait_until_silent(p)
        with watch(east) as old:
            p.fire("WritSiteNotCopying", by=lambda: old.fire("WritSiteTwoPrimaries", by=west.fail_over))
            east.follow_again()
            wait_until_silent(old)
            return p.fired | old.fired


def stall_switchover(primary: SiteNode, standby: SiteNode) -> None:
    """An open transaction keeps the primary draining for a second."""
    primary.change("POST", "/v1/links/site/switchover", {"timeout": "2m"})
    primary.await_role("draining")
    standby.call("stop", "all")


def wait_until_silent(p: Prometheus) -> None:
    node.wait(lambda: not p.alarms(), seen=p.alarms)


@suite("soak")
@fires("WritLeaderOutdated")
def test_cluster_with_a_disk_from_a_snapshot() -> set[str]:
    with Snapshots() as c, watch(c) as p:
        p.fire("WritLeaderOutdated", by=lambda: outdated_node_is_elected(c))
        return p.fired


if __name__ == "__main__":
    node.main(sys.modules[__name__])
