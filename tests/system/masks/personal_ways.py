"""No way out of a node gives personal data to a caller without clearance, who has every other permission.

The ways are the Kafka requests of the node's ApiVersions and the operations of its OpenAPI document. A new one fails
test_every_way_is_listed until it is listed here: as a carrier with its own function, if it can return a record or a part
of one, and otherwise among those that get a generated request. A carrier must also give the markers to a cleared caller."""
import asyncio
import itertools
import json
import pathlib
import re
import sys
import urllib.parse
from collections.abc import Callable, Iterator
from typing import Any

import websockets
from suites import suite
from support.events_node import Reply, bearer
from support.events_reader import Stream
from support.kafka_messages import APIS, Connection, Field, Message, example
from support.markers import marker
from support.masked_shop import (
    CODECS,
    DIGEST,
    FORMATS,
    TOPICS,
    TRACE_ID,
    VISIBLE,
    Shop,
    batch,
    contract,
    encode,
    planted,
)
from support.webhook_receiver import apply

import node

CASE_DEFAULTS = suite("gate")

shared = planted
STORED = {f"{form}.{codec}" for form in FORMATS for codec in CODECS} | {"header", "signed"}
ELSEWHERE = {f"{place}.{form}" for place in ("shadow", "quarantined", "retried", "dead") for form in FORMATS}
REASONS = {"retried.reason", "dead.reason", "reject.reason"}
DENIED, NAMES = 29, itertools.count()
names = str.split

# These return no part of a record. Those that change something are sent last, in test_other_requests.
OTHER_REQUESTS = names("""
    Produce ListOffsets Metadata OffsetCommit OffsetFetch FindCoordinator JoinGroup Heartbeat LeaveGroup SyncGroup DescribeGroups
    ListGroups SaslHandshake ApiVersions CreateTopics DeleteTopics DeleteRecords InitProducerId OffsetForLeaderEpoch AddPartitionsToTxn
    AddOffsetsToTxn EndTxn WriteTxnMarkers TxnOffsetCommit DescribeAcls CreateAcls DeleteAcls DescribeConfigs AlterConfigs
    AlterReplicaLogDirs DescribeLogDirs SaslAuthenticate CreatePartitions DeleteGroups ElectLeaders IncrementalAlterConfigs
    AlterPartitionReassignments ListPartitionReassignments OffsetDelete DescribeClientQuotas AlterClientQuotas
    DescribeUserScramCredentials AlterUserScramCredentials DescribeQuorum UpdateFeatures DescribeCluster DescribeProducers
    UnregisterBroker DescribeTransactions ListTransactions ConsumerGroupHeartbeat ConsumerGroupDescribe GetTelemetrySubscriptions
    PushTelemetry ListConfigResources DescribeTopicPartitions ShareGroupHeartbeat ShareGroupDescribe ShareAcknowledge
    DescribeShareGroupOffsets AlterShareGroupOffsets DeleteShareGroupOffsets Append QueueAcknowledge Site QueueRedrive QueueRestore
    GroupRename
""")
# Each of these must succeed for the reader.
QUERIES = names("""
    getHealth getReadiness getSync getMetrics getOpenApi getStatus listAffectedPartitions getCluster getSession getActivity
    listFindings getDiagnostics
    getConnection listTopicActivity listGroupActivity listTopics getTopic listPartitions listPartitionHistories listOffsets listTopicRejections
    getTopicFields listDeadLetters listQuarantines countRecords
    listTopicHistory listTopicReaders listTopicRules listTopicRights listAdoptions listDeletedTopics listGroups getGroup listTeams getTeam listProducers
    getProducer listKeys getKey getJwks listPolicies getPolicy listGrants getGrant listQuotas listWebhooks getWebhook getWebhookStatus
    getWebhookSecret getAccess explainAccess checkAction previewAccess listUsers listProposals listChanges listNodes getNode
    listJoinTokens listFlows getDamage listJobs listRejections listTokens listAudit listRefusals listLogs getEvidenceStatement
    getProofKey verifyAudit getCatalogue getAsyncApi getAsyncApiYaml exportUsers saveCatalogue listLinks listKeyRecords getRegistry
    getRegistryId getRegistryVersion listSchemaTypes listContexts listSchemas getSchemaById getSchemaTextById listSubjectsById
    listVersionsById listSubjects listVersions getVersion getVersionText listReferrers getRegistryConfig getRegistryMode
    listPersonalData listErasures exportErasures getHold getStandbyCopy listUsage
""")
# These change something, or ask for something that the node does not have. They may fail.
OTHER_ROUTES = names("""
    getOperation getQuota getUser getProposal getChange getJob getLink getLinkStatus getLinkHistories listLinkAcls getSchemaByGuid
    getLinkApplications
    listIdsByGuid getLatestWithMetadata getSubjectConfig getSubjectMode listAssociations listSubjectAssociations
    acceptFinding revokeFinding dismissOverdue requestAccess changeOwnPassword
    beginSession endSession createSignInLink beginIssuerSignIn startRedrive startSample startReset cancelOperation putTopic deleteTopic
    electLeader explainRecord beginRedrive getRedriveState takeRedriveStep discardRecords
    compactTopic cutTopic planCut planDeletion undeleteTopic deleteGroup putTeam deleteTeam
    putProducer deleteProducer addKey revokeKey putPolicy deletePolicy putGrant deleteGrant putQuota deleteQuota putWebhook
    deleteWebhook rotateWebhookSecret testWebhook putWebhookHeaders pauseWebhook resumeWebhook putAccess putUser deleteUser planChange
    applyChange validatePayload acceptProposal refuseProposal acceptChange refuseChange drainNode undrainNode promoteNode demoteNode
    turnNode removeNode replaceNode createJoinToken revokeJoinToken joinCluster skipDamage startScrub addToken revokeToken rotateToken
    endOldToken rotateAuthority takeKafka beginRestore restoreUsers restoreToken restoreRegistry endRestore restoreCatalogue noteBackup
    reportBackupCondition reportBackupLocation giveUpBackup getErasureSequence
    exportSecrets importSecret endHold getUnused deleteUnused resetNode
    putLink deleteLink putLinkSecret checkLink promoteLink revertLink resyncLink switchOver failOver reserveSchemaIds findSchema
    deleteSubject registerSchema deleteVersion changeTags checkCompatibilityWith checkCompatibility putRegistryConfig
    deleteRegistryConfig putSubjectConfig deleteSubjectConfig putRegistryMode deleteRegistryMode putSubjectMode deleteSubjectMode
    sendRecords proxyProduce proxyProduceToPartition proxyProduceV3 proxyProduceKafkaV3 commitCursor acknowledgeRecords
    releaseRecords rejectRecords renewRecords putObject getErasure importErasures erase exportPseudonymSecret importPseudonymSecret
""")
# The value of a parameter in a path, by the segment before it, and the query that a route needs.
PATH_VALUES = {"groups": "jobs", "queues": "jobs", "teams": "shop", "producers": "web", "keys": "k1", "policies": "hooks",
               "grants": "cleared", "webhooks": "idle", "subjects": "shop.json-value"}
QUERY_VALUES = {"explainAccess": "principal=eve&operation=read&resource=topic&name=shop.json", "checkAction": "action=topic.create",
                "getEvidenceStatement": "topic=shop.json&time_ms=1", "listLogs": "level=debug", "listRejections": "limit=1000"}

Carrier = Callable[[Shop, str], Iterator[bytes]]
CARRIERS: list[tuple[str, Carrier, set[str], bool]] = []


def carries(way: str, places: set[str], is_denied: bool = False) -> Callable[[Carrier], Carrier]:
    """The function yields the responses to a reader. The cleared reader must find the markers of `places` in them. The other
    must find the records' visible field instead or, if the way is denied, be told about the Grant."""
    def register(function: Carrier) -> Carrier:
        CARRIERS.append((way, function, places, is_denied))
        return function
    return register


def whole(reply: Reply) -> bytes:
    return reply.headers.as_bytes() + reply.body


def new_group(s: Shop) -> str:
    name = f"group-{next(NAMES)}"
    config = {"name": "share.auto.offset.reset", "value": "earliest"}
    with Connection(s, s.tokens["ada"]) as c:
        request = {"resources": [{"resource_type": 32, "resource_name": name, "configs": [config]}]}
        assert c.call("IncrementalAlterConfigs", request)["responses"][0]["error_code"] == 0
    return name


def connections(s: Shop, who: str) -> Iterator[Connection]:
    """Through the admin listener and, without clearance, also as an ordinary client."""
    for token in (s.tokens[who], *[None] * (who == "eve")):
        with Connection(s, token) as c:
            yield c


def repeat_until(c: Connection, name: str, request: Callable[[], Message], wanted: Callable[[Message], Any]) -> Iterator[bytes]:
    responses = []

    def attempt() -> Any:
        response = c.call(name, request())
        responses.append(c.received)
        return wanted(response)

    node.wait(attempt, seen=lambda: responses[-1])
    yield from responses


def fetch(c: Connection, topic: str, topic_id: bytes, version: int, partition: int = 0, **more: Any) -> Message:
    asked = {"topic": topic, "topic_id": topic_id, "partitions": [{"partition": partition, "partition_max_bytes": 1 << 20}]}
    response = c.call("Fetch", {"topics": [asked], **more}, version)
    return response["responses"][0]["partitions"][0] if response["responses"] else response


# ---- carriers: Kafka requests ----

@carries("Fetch", STORED | ELSEWHERE | REASONS | {"attachment"})
def fetches(s: Shop, who: str) -> Iterator[bytes]:
    topics = s.topic_ids()
    for c in connections(s, who):
        for (topic, topic_id), version in itertools.product(topics.items(), APIS["Fetch"].versions):
            for partition in range(4 if topic.endswith(".objects") else 1):
                fetch(c, topic, topic_id, version, partition, isolation_level=version % 2)
                yield c.received
        for topic in TOPICS:  # a client that claims to be a follower
            fetch(c, topic, topics[topic], 12, replica_id=1)
            yield c.received
    with Connection(s, s.tokens[who], "?purpose=backup") as c:
        for topic, topic_id in topics.items():
            got = fetch(c, topic, topic_id, 12)
            assert got["error_code"] == (DENIED if who == "eve" and topic.startswith("shop.") else 0), (topic, got)
            yield c.received


@carries("ShareFetch", STORED)
def share_fetches(s: Shop, who: str) -> Iterator[bytes]:
    topics = s.topic_ids()
    for c in connections(s, who):
        group = new_group(s)
        for topic in TOPICS:
            def request(group: str = group, topic_id: bytes = topics[topic]) -> Message:
                return {"group_id": group, "member_id": f"member-{next(NAMES)}", "max_wait_ms": 5000, "max_records": 100,
                        "batch_size": 100, "topics": [{"topic_id": topic_id, "partitions": [{}]}]}
            yield from repeat_until(c, "ShareFetch", request, lambda r: r["responses"][0]["partitions"][0]["records"])


@carries("QueueTake", STORED)
def queue_takes(s: Shop, who: str) -> Iterator[bytes]:
    topics, group = s.topic_ids(), new_group(s)
    with Connection(s, s.tokens[who]) as c:
        for topic in TOPICS:
            request = {"group_id": group, "holder_id": "holder", "topic_id": topics[topic], "partitions": [0], "max_records": 100,
                       "max_wait_ms": 5000}
            yield from repeat_until(c, "QueueTake", request.copy, lambda r: r["partitions"][0]["records"])


@carries("QueueManage", {"release.reason"})
def queue_listings(s: Shop, who: str) -> Iterator[bytes]:
    with Connection(s, s.tokens[who]) as c:
        listed = c.call("QueueManage", {"group_id": "jobs", "topic": "shop.json", "offset": -1, "max_records": 10})
        assert listed["records"][0]["reason"].startswith(b"released"), listed
        yield c.received + VISIBLE.encode()  # a listing has no field of a record


# ---- carriers: routes ----

@carries("readRecords", STORED | ELSEWHERE | REASONS)
def pages(s: Shop, who: str) -> Iterator[bytes]:
    for topic, query in itertools.product(s.topic_ids(), ("", "&raw=true", "&fields=/id,/email", f"&search={VISIBLE}")):
        yield whole(s.ask(who, "GET", f"/v1/topics/{topic}/records?from=earliest{query}"))


@carries("readRecords", STORED)
def event_streams(s: Shop, who: str) -> Iterator[bytes]:
    for topic in TOPICS:
        stream = Stream(s, topic, bearer(s.tokens[who]), from_="earliest")
        yield from (repr(stream.next()).encode() for _ in range(len(CODECS) + (topic == "shop.json")))
        stream.close()


@carries("readRecords", STORED)
def websocket_messages(s: Shop, who: str) -> Iterator[bytes]:
    async def receive(topic: str) -> bytes:
        url = f"{s.url().replace('http', 'ws', 1)}/v1/topics/{topic}/records?from=earliest&limit=6"
        login = {"additional_headers" if int(websockets.__version__.split(".")[0]) >= 14 else "extra_headers": bearer(s.tokens[who])}
        async with websockets.connect(url, open_timeout=100, **login) as ws:
            return "".join([message async for message in ws]).encode()

    yield from (asyncio.run(asyncio.wait_for(receive(topic), 100)) for topic in TOPICS)


@carries("mintTicket", STORED)
def reads_by_ticket(s: Shop, who: str) -> Iterator[bytes]:
    for topic in TOPICS:
        ticket = s.ok(who, "POST", f"/v1/topics/{topic}/tickets", {"include": ["keys", "headers", "personal"]}).json["ticket"]
        yield whole(s.events("GET", f"/v1/topics/{topic}/records?from=earliest&ticket={ticket}"))


@carries("takeRecords", STORED)
def takes(s: Shop, who: str) -> Iterator[bytes]:
    for topic, raw in itertools.product(TOPICS, ("false", "true")):
        yield whole(s.ok(who, "POST", f"/v1/topics/{topic}/queues/http-{who}-{raw}/take?max=100&wait=60s&raw={raw}"))


@carries("putWebhook", STORED)
def deliveries(s: Shop, who: str) -> Iterator[bytes]:
    team = "audit" if who == "ada" else "shop"
    hooks = [s.receiver.hook(f"{team}-{form}-{shape}", f"shop.{form}", team=team, start="earliest", format=shape)
             for form in FORMATS for shape in ("record", "raw")]
    for hook in hooks:
        s.ok(who, "PUT", f"/v1/webhooks/{hook['name']}", hook)
    for hook in hooks:  # deliveries come in any order, and only the cleared team gets the record that has no valid value
        count = len(CODECS) + 1 + (hook["topic"] == "shop.json") + (who == "ada")
        node.wait(lambda name=hook["name"], count=count: len(s.receiver.of(name)) >= count)
        yield from (d.headers.as_bytes() + d.body for d in s.receiver.of(hook["name"]))


@carries("getObject", {"attachment"}, is_denied=True)
def downloads(s: Shop, who: str) -> Iterator[bytes]:
    for method, topic in itertools.product(("GET", "HEAD"), TOPICS):
        stored, absent = (s.ask(who, method, f"/v1/topics/{topic}/objects/{digest}") for digest in (DIGEST, "0" * 64))
        assert (stored.status, absent.status) == ((200, 404) if who == "ada" else (403, 403))
        yield whole(stored)


@carries("getRecordStatement", STORED | {"quarantined.json", "dead.json"}, is_denied=True)
def statements(s: Shop, who: str) -> Iterator[bytes]:
    for topic, offset in itertools.product((*TOPICS, "shop.json.quarantine", "shop.json.dead.billing"), range(len(CODECS) + 1)):
        yield whole(s.ask(who, "GET", f"/v1/topics/{topic}/statement?partition=0&offset={offset}"))


@carries("getTrace", REASONS | {"release.reason"})
def traces(s: Shop, who: str) -> Iterator[bytes]:
    for known in (VISIBLE, TRACE_ID, "request-1"):
        yield whole(s.ok(who, "GET", f"/v1/trace/{known}?limit=1000"))


@carries("listOverdue", {"owed.id", "owed.reason", "owed.quarantined"})
def overdue_records(s: Shop, who: str) -> Iterator[bytes]:
    if who == "ada":
        replies = [{"to": "shop.asked", "with": [{"topic": name, "id": "/id"}], "id": place, "within": "1h"}
                   for name, place in (("shop.refusing", "/email"), ("shop.refusing", "/id"), ("shop.keeping", "/id"))]
        apply(s, *(contract("json", mode) | {"name": name} for name, mode in (
            ("shop.asked", "enforce"), ("shop.refusing", "enforce"), ("shop.keeping", "quarantine"))),
              {"kind": "Producer", "name": "owing", "team": "audit", "principals": ["ada"], "groups": ["billing"], "replies": replies})
        with Connection(s, s.tokens["ada"]) as c:
            s.produce_batch(c, "shop.asked", batch([encode("json", marker("owed.id"))] * 2, {}))
            failure = {"writ-retry-reason": marker("owed.reason"), "writ-retry-origin": "shop.asked/0/1"}
            s.produce_batch(c, "shop.asked.dead.billing", batch([encode("json", marker("owed.id"))], failure))
            s.produce_batch(c, "shop.keeping", batch([encode("json", "", label=marker("owed.quarantined"), is_valid=False)], {}))
        assert s.ask("ada", "POST", "/v1/topics/shop.refusing/records", {"id": VISIBLE, marker("owed.rejected"): 1}).status == 422
    node.wait(lambda: s.ok(who, "GET", "/v1/overdue?pending=true").json["complete"])
    yield whole(s.ok(who, "GET", "/v1/overdue?pending=true"))


@carries("startGroupRecords", {"release.reason"})
def listings_as_operations(s: Shop, who: str) -> Iterator[bytes]:
    path = s.ok(who, "POST", "/v1/groups/jobs/records", {"topic": "shop.json"}).headers["Location"]
    node.wait(lambda: s.ok(who, "GET", path).json["state"] != "running")
    reply = s.ok(who, "GET", path)
    assert b"released" in reply.body, reply
    yield whole(reply) + VISIBLE.encode()


@carries("exportPersonalData", {"avro.gzip"}, is_denied=True)
def exports(s: Shop, who: str) -> Iterator[bytes]:
    request, replies = {"subject": marker("avro.gzip"), "topics": ["shop.avro"]}, []

    def finished() -> bool:
        replies.append(s.ask(who, "POST", "/v1/personal/export", request))
        request["search"] = replies[-1].json.get("search")
        return replies[-1].status != 202

    node.wait(finished, seen=lambda: replies[-1])
    yield from map(whole, replies)


# ---- the cases ----

def routes(s: Shop) -> dict[str, tuple[str, str]]:
    paths = s.http("GET", "/openapi.json")[1]["paths"]
    return {route["operationId"]: (method.upper(), path) for path, methods in paths.items() for method, route in methods.items()}


def test_every_way_is_listed(s: Shop) -> None:
    with Connection(s, s.tokens["eve"]) as c:
        keys = {api["api_key"] for api in c.call("ApiVersions", {}, 0)["api_keys"]}
    assert keys <= {api.key for api in APIS.values()} and len(keys) > 60
    ways, listed = {*APIS, *routes(s)}, {*OTHER_REQUESTS, *QUERIES, *OTHER_ROUTES, *(way for way, *_ in CARRIERS)}
    assert not ways - listed, f"say in this file how to exercise {sorted(ways - listed)}"
    assert not listed - ways, f"the node does not have {sorted(listed - ways)}"


def test_carriers(s: Shop) -> None:
    """The cleared reader comes first, so that a cache may have the real records."""
    faults = []
    for way, function, places, is_denied in CARRIERS:
        missing = places - s.find(b"\n".join(function(s, "ada")))
        responses = list(function(s, "eve"))
        found = set().union(*map(s.find, responses))
        expected = b"personal: true" if is_denied else VISIBLE.encode()
        faults += [f"{way} ({function.__name__}) {what}" for what, is_wrong in (
            (f"gives a cleared reader none of {sorted(missing)}", missing), (f"reveals {sorted(found)}", found),
            (f"never responds with {expected!r}", not any(expected in r for r in responses))) if is_wrong]
    assert not faults, faults


def test_guesses_are_not_confirmed(s: Shop) -> None:
    def found(who: str, path: str) -> list[Any]:
        return list(s.ok(who, "GET", path).json["items"])

    for place in ("json.gzip", "avro.zstd", "header", "rejected.protobuf", "early.msgpack", "quarantined.json", "dead.avro", "dead.reason"):
        path = "/v1/trace/" + urllib.parse.quote(marker(place))
        assert found("ada", path), place
        trace = s.ok("eve", "GET", path).json
        assert not trace["items"] and trace["total"] == 0, (place, trace)
        assert [gap["reason"] for gap in trace["not_covered"] if "personal: true" in gap["detail"]] == ["permission"], trace
    assert "personal: true" not in json.dumps(s.ok("ada", "GET", f"/v1/trace/{VISIBLE}?limit=1").json["not_covered"])
    assert {"record", "retry", "dead-letter"} <= {item["kind"] for item in found("eve", f"/v1/trace/{VISIBLE}?limit=1000")}
    assert found("eve", "/v1/trace/request-1") and found("eve", "/v1/rejections?correlation_id=request-1")
    email, user = marker("json.lz4"), marker("header")
    for name, value in (("where", f"/email={email}"), ("header", f"user={user}"), ("search", email), ("search_header", f"user={user}")):
        path = "/v1/topics/shop.json/records?" + urllib.parse.urlencode({"from": "earliest", name: value})
        assert found("ada", path) and not found("eve", path), name


def test_a_preview_of_an_erasure_is_audited(s: Shop) -> None:
    """It tells whoever may erase that a person has records, but nothing of them."""
    done = s.command("eve", "erase", "--subject", "-", "--topic", "shop.json", "--dry-run", stdin=marker("json.lz4"))
    assert re.search(r"shop.json +0 +1 +not shown", done.stdout) and not s.find((done.stdout + done.stderr).encode()), done
    assert [e["principal"] for e in s.ok("eve", "GET", "/v1/audit?action=personal.searched").json["items"]] == ["eve"]


def test_a_marked_correlation_header_is_not_kept(s: Shop) -> None:
    topic = {"kind": "Topic", "name": "shop.calls", "team": "shop", "partitions": 1, "value": {"format": "json", "schema": {"type": "object"}}}
    with Connection(s, s.tokens["ada"]) as c:
        for place, more in (("early.call", {}), ("call", {"personal": {"mode": "mask", "fields": ["header:Correlation_ID"]}})):
            apply(s, topic | more)
            s.produce_batch(c, "shop.calls", batch([b"1"], {"correlation-id": marker(place)}), 87)
    for who in ("ada", "eve"):
        listed = s.ok(who, "GET", "/v1/topics/shop.calls/rejections")
        assert len(listed.json["items"]) == 2 and not s.find(listed.body), listed
    for path in ("/v1/rejections?correlation_id=", "/v1/trace/"):
        early, late = (path + urllib.parse.quote(marker(place)) for place in ("early.call", "call"))
        assert [len(s.ok(who, "GET", asked).json["items"]) for who, asked in (("ada", early), ("eve", early), ("eve", late))] == [1, 0, 0]


def test_a_duplicate_does_not_tell_whether_it_is_equal(s: Shop) -> None:
    apply(s, contract("msgpack", "enforce") | {"name": "shop.once", "once": {"header": "request"}})
    path = "/v1/topics/shop.once/records?"

    def send(who: str, guess: str) -> str:
        reply = s.ask(who, "POST", path + "split=true&header=request:r-1", [{"id": VISIBLE, "email": marker(guess), "note": ""}] * 2)
        record = reply.json["records"][0]
        return str(record.get("code", "duplicate" if record.get("duplicate") else "stored"))

    assert [send("ada", "once"), send("ada", "once"), send("ada", "wrong")] == ["stored", "duplicate", "once.id-reused"]
    assert send("eve", "once") == send("eve", "wrong") == "duplicate"
    assert [b"writ-once-checksum" in s.ok(who, "GET", path + "from=earliest").body for who in ("ada", "eve")] == [True, False]
    records = batch([encode("msgpack", "a guess")], {"request": "r-1/0"})
    with Connection(s) as c:  # a client that asks for the gateway's outcomes
        request = {"acks": -1, "lists_outcomes": True, "topic_data": [{"name": "shop.once", "partition_data": [{"records": records}]}]}
        assert c.call("Produce", request, 9)["responses"][0]["partition_responses"][0]["error_code"] == DENIED
        keyed = batch([encode("msgpack", "a guess")], {"writ-idempotency": "A" * 22})  # also on a topic without `once`
        request["topic_data"] = [{"name": "shop.msgpack", "partition_data": [{"records": keyed}]}]
        assert c.call("Produce", request, 9)["responses"][0]["partition_responses"][0]["error_code"] == DENIED


def test_ledger_logs_and_telemetry_have_none_for_anyone(s: Shop) -> None:
    listed = s.ok("ada", "GET", "/v1/rejections?limit=1000")
    assert not s.find(listed.body), s.find(listed.body)
    for topic in TOPICS:
        entries = [e for e in listed.json["items"] if e["topic"] == topic]
        assert {e["outcome"] for e in entries if e["path"] == "/labels/*"} == {"refused", "shadow", "quarantined"}, entries
        assert any(e["code"] == "rule.error" and e["detail"].startswith("lookup: ") for e in entries), entries
    assert any(e["detail"] == "must be string" for e in listed.json["items"])
    stored = s.find(b"".join(path.read_bytes() for path in pathlib.Path(s.data).glob("ledger.db*")))
    assert {"early.json", "the digest of early.avro"} <= stored  # from before the mask
    assert not {place for place in stored if re.search("rejected|shadow|quarantined|^call", place)}, stored
    node.wait(lambda: b"quarantined" in s.collector.received("traces") and s.collector.received("logs") and s.collector.received("metrics"))
    assert b"/labels/*" in s.collector.received("traces")
    for data in (s.log().encode(), *map(s.collector.received, ("traces", "logs", "metrics"))):
        assert not s.find(data), s.find(data)


def test_commands(s: Shop) -> None:
    read = s.command("eve", "read", "shop.avro", "--from", "start")
    assert VISIBLE in read.stdout and "personal: true" in read.stderr and not s.find(read.stdout.encode()), read
    changed = json.dumps(contract("json", "quarantine") | {"headers": {"required": ["new"]}})
    for words in (("read", "shop.json.quarantine"), ("prove", "shop.json", "0", "0", "--out", f"{s.base}/proof"),
                  ("plan", "-f", "-", "--sample", "10"), ("redrive", "shop.json", "--dry-run"),
                  ("redrive", "shop.json", "--group", "jobs", "--dry-run"), ("redrive", "shop.json", "--group", "billing")):
        denied = s.command("eve", *words, stdin=changed)
        assert denied.returncode == 1 and "Grant with personal: true" in denied.stderr, (words, denied)
        assert not s.find((denied.stdout + denied.stderr).encode())
        allowed = s.command("ada", *words, stdin=changed)
        assert "personal: true" not in allowed.stderr and allowed.stdout + allowed.stderr, (words, allowed)
    for path, body in (("redrives", {}), ("samples", {"document": json.loads(changed)})):
        assert s.ask("eve", "POST", f"/v1/topics/shop.json/{path}", body).problem == (403, "access.denied")
    assert [s.ok(who, "GET", "/v1/access/action?action=topic.redrive&name=shop.json").json["allowed"] for who in ("ada", "eve")] == [True, False]
    with Connection(s, s.tokens["eve"]) as c:  # the broker does not rely on the command
        records = batch([encode("json", "a guess")], {})
        assert c.call("Append", {"purpose": 2, "topic": "shop.json", "records": records})["error_code"] == DENIED
        assert c.call("QueueRedrive", {"group_id": "jobs", "topic": "shop.json", "records": records})["error_code"] == DENIED


def test_a_redrive_never_replaces_a_record_by_its_masked_form(s: Shop) -> None:
    def stored(topic: str) -> list[Any]:
        return list(s.ok("ada", "GET", f"/v1/topics/{topic}/records?from=earliest").json["items"])

    apply(s, contract("json", "quarantine") | {"name": "shop.back"})
    masked = {"writ-masked": "shop.back"}
    with Connection(s) as c:
        s.produce_batch(c, "shop.back", batch([encode("json", marker("back"))], {}))
        real = stored("shop.back")
        s.produce_batch(c, "shop.back", batch([encode("json", "")], masked), 87)  # it is not even quarantined
        for topic in ("shop.back.retry-1.billing", "shop.back.dead.billing"):
            s.produce_batch(c, topic, batch([encode("json", "")], masked | {"writ-retry-reason": "failed"}))
    s.succeed("ada", "redrive", "shop.back", "--group", "billing")
    node.wait(lambda: len(stored("shop.back.retry-1.billing")) == 2)
    assert all({"name": "writ-masked", "value": "shop.back"} in item["headers"] for item in stored("shop.back.retry-1.billing"))
    assert stored("shop.back") == real


def test_backups(s: Shop) -> None:
    def saved(who: str) -> bytes:
        return b"".join(path.read_bytes() for path in pathlib.Path(s.base, who).rglob("*") if path.is_file())

    denied = s.command("eve", "backup", f"{s.base}/eve")
    assert denied.returncode == 1 and "Grant with personal: true" in denied.stderr, denied
    assert VISIBLE.encode() not in saved("eve") and not s.find(saved("eve"))
    s.succeed("ada", "backup", f"{s.base}/ada")
    assert STORED | ELSEWHERE | {"attachment"} <= s.find(saved("ada"))


def call_route(s: Shop, operation: str, method: str, path: str, topic: str) -> Reply:
    values = PATH_VALUES | {"topics": topic}
    path = re.sub(r"([\w-]*)/\{\w+\}", lambda m: f"{m[1]}/{values.get(m[1], '1')}", path)
    reply = s.ask("eve", method, f"{path}?{QUERY_VALUES.get(operation, '')}", None if method in ("GET", "DELETE") else {})
    assert not s.find(whole(reply)), (operation, path, s.find(whole(reply)))
    return reply


def test_queries(s: Shop) -> None:
    apply(s, s.receiver.hook("idle", "shop.json"))
    known, topics, failed = routes(s), s.topic_ids(), {}
    for operation in QUERIES:
        method, path = known[operation]
        replies = [call_route(s, operation, method, path, topic) for topic in (topics if "topics/{" in path else TOPICS[:1])]
        if all(reply.status != 200 for reply in replies):
            failed[operation] = replies[0]
    assert not failed, failed


def send_example(s: Shop, name: str, token: str | None, topic: str, topic_id: bytes) -> None:
    def choose(struct: str, f: Field) -> Any:
        if f.type == "STRING":
            return "jobs" if "group" in f.name or "group" in struct.split("request")[-1] else topic
        if f.type == "RECORDS":
            return batch([encode("json", "nobody")], {})
        return {"UUID": topic_id, "BYTES": b""}.get(f.type, {"acks": -1, "resource_type": 2}.get(f.name, 0 if f.is_list else None))

    with Connection(s, token) as c:
        try:
            c.call(name, example(APIS[name].prefix + "_request", choose))
        except ConnectionError:
            assert token is None and APIS[name].key > 10000, name  # Writ's own are not served to clients
        assert not s.find(c.received), (name, topic, s.find(c.received))


def test_other_requests(s: Shop) -> None:
    """It leaves the node in no particular state, so it is the last case."""
    topics, known = s.topic_ids(), routes(s)
    for name in sorted(OTHER_REQUESTS, key=lambda name: "Delete" in name):
        for token, topic in itertools.product((s.tokens["eve"], None), ("shop.json", "shop.avro.dead.jobs")):
            send_example(s, name, token, topic, topics[topic])
    for operation in sorted(OTHER_ROUTES, key=lambda operation: known[operation][0] == "DELETE"):
        reply = call_route(s, operation, *known[operation], "shop.json")
        assert reply.status != 500 and (reply.status != 401 or operation in ("beginSession", "createSignInLink", "joinCluster")), (operation, reply)


if __name__ == "__main__":
    node.main(sys.modules[__name__])
