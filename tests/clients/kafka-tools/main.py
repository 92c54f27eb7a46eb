"""Kafka's own tools: each step by the commands that come with Kafka (../README.md). The scripts of its bin
folder are not in a registry; they do no more than start these classes."""
import json
import os
import re
import subprocess
import sys
import threading
import time

import frameworks
import scenes
import steps
from steps import BOOTSTRAP, PREFIX, RECORDS, Skip, check, order, record, step, until

WORK = os.environ["CLIENTS_WORK"]
PROPERTIES = os.environ.get("CLIENTS_PROPERTIES")
TOOL_TIMEOUT_S = 60
PARTITIONS = scenes.PARTITIONS
CLASSES = {
    "topics": "tools.TopicCommand", "configs": "admin.ConfigCommand", "delete-records": "tools.DeleteRecordsCommand",
    "console-producer": "tools.ConsoleProducer", "console-consumer": "tools.consumer.ConsoleConsumer",
    "get-offsets": "tools.GetOffsetShell", "consumer-groups": "tools.consumer.group.ConsumerGroupCommand",
    "verifiable-producer": "tools.VerifiableProducer", "verifiable-consumer": "tools.VerifiableConsumer",
    "leader-election": "tools.LeaderElectionCommand", "log-dirs": "tools.LogDirsCommand",
    "reassign-partitions": "tools.reassign.ReassignPartitionsCommand", "cluster": "tools.ClusterTool",
    "transactions": "tools.TransactionsCommand",
    "acls": "tools.AclCommand", "broker-api-versions": "tools.BrokerApiVersionsCommand", "metadata-quorum": "tools.MetadataQuorumCommand",
}


def command(name, *words, properties=PROPERTIES):
    package = "kafka." if name == "configs" else "org.apache.kafka."
    verb = [words[0]] if name == "cluster" else []  # which comes before the address
    secure = ["--command-config", properties] if properties else []
    return frameworks.java(package + CLASSES[name], *verb, "--bootstrap-server", BOOTSTRAP, *secure, *words[len(verb):])


def call(name, *words, text=None, **login):
    """(status, standard output, standard error)"""
    done = subprocess.run(command(name, *words, **login), input=text, capture_output=True, text=True, check=False,
                          timeout=TOOL_TIMEOUT_S)
    print(f"{name} {' '.join(words)}: {done.returncode}", done.stdout[-3000:], done.stderr[-3000:], sep="\n",
          file=sys.stderr, flush=True)
    return done.returncode, done.stdout, done.stderr


def tool(name, *words, text=None):
    status, out, err = call(name, *words, text=text)
    check(status == 0, f"kafka-{name}: status {status}: {(err or out).strip()[-300:]}")
    return out


def create(topic, partitions, *config):
    tool("topics", "--create", "--topic", topic, "--partitions", str(partitions), "--replication-factor", "3",
         *(w for c in config for w in ("--config", c)))


def produce(topic, lines, *words):
    """Lines are headers TAB key TAB value, as the console producer reads them."""
    out = tool("console-producer", "--topic", topic, "--reader-property", "parse.headers=true",
               "--reader-property", "parse.key=true", "--reader-property", "null.marker=NULL", *words,
               text="".join(line + "\n" for line in lines))
    check("ERROR" not in out, out)


def consume(topic, count, *words):
    return tool("console-consumer", "--topic", topic, "--max-messages", str(count), "--timeout-ms", "20000",
                *words).splitlines()


def ends(topic, time_ms=-1):
    """{partition: offset}"""
    out = tool("get-offsets", "--topic", topic, "--time", str(time_ms))
    return {int(p): int(o) for _, p, o in (line.rsplit(":", 2) for line in out.split())}


def admin_topics():
    topic = PREFIX + "admin"
    create(topic, 3, "retention.ms=3600000")
    until(lambda: topic in tool("topics", "--list").split(), "the new topic is listed")
    said = tool("topics", "--describe", "--topic", topic)
    check("PartitionCount: 3" in said and "retention.ms=3600000" in said, f"it is described: {said}")
    entity = ("--entity-type", "topics", "--entity-name", topic)
    tool("configs", "--alter", *entity, "--add-config", "retention.ms=7200000")
    until(lambda: "retention.ms=7200000" in tool("configs", "--describe", *entity), "the retention is altered")
    tool("topics", "--alter", "--topic", topic, "--partitions", "4")
    check("PartitionCount: 4" in tool("topics", "--describe", "--topic", topic), "it has one more partition")
    tool("topics", "--delete", "--topic", topic)
    until(lambda: topic not in tool("topics", "--list").split(), "the topic is deleted")
    return "created, listed, described, retention altered, a partition added, deleted"


def line_of(i):
    key, value, headers = record(i)
    return "\t".join((",".join(f"{n}:{v.decode()}" for n, v in headers) or "NULL",
                      key.decode() if key else "NULL", value.decode()))


def codec_step(codec):
    topic = f"{PREFIX}codec-{codec}"

    @step("codec-" + codec, topic=topic, codec=codec)
    def _():
        create(topic, 1)
        sent = [line_of(i) for i in range(RECORDS)]
        produce(topic, sent, "--compression-codec", codec)
        got = consume(topic, RECORDS, "--partition", "0", "--offset", "0", "--formatter-property", "print.headers=true",
                      "--formatter-property", "print.key=true", "--formatter-property", "null.literal=NULL")
        check([g.replace("NO_HEADERS", "NULL", 1) for g in got] == sent, "what was read is what was sent")
        return f"{RECORDS} records"


def idempotent(topic):
    create(topic, 1)
    sent = [str(i) for i in range(RECORDS * 5)]
    produce(topic, [f"NULL\tNULL\t{v}" for v in sent])
    check(consume(topic, len(sent), "--partition", "0", "--offset", "0") == sent, "each once and in order")
    check(ends(topic) == {0: len(sent)}, "there are no more")
    return f"{len(sent)} records of the console producer, each once and in order"


def seek_time():
    topic = PREFIX + "time"
    create(topic, 1)
    produce(topic, [f"NULL\tNULL\t{i}" for i in range(10)])
    between = int(time.time() * 1000) + 1
    time.sleep(0.01)
    produce(topic, [f"NULL\tNULL\t{i}" for i in range(10, 20)])
    found = ends(topic, between)
    check(found == {0: 10}, f"offset 10 is the first after the time, not {found}")
    check(consume(topic, 1, "--partition", "0", "--offset", "10") == ["10"], "the record there is read")
    return "offset 10 of 20 found by get-offsets and read"


def exceptions(text):
    return re.findall(r"org\.apache\.kafka\.common\S*?(\w+Exception: .*)", text)


def send(topic, *orders):
    """One batch; what the tool says of errors."""
    status, out, err = call("console-producer", "--topic", topic, "--reader-property", "parse.key=true",
                            "--command-property", "linger.ms=500",
                            text="".join("k\t" + o.decode() + "\n" for o in orders))
    check(status == 0, f"status {status}")
    return exceptions(out + err)


def refusal():
    if not steps.PLAIN_TOPIC:
        raise Skip("no contracts here")
    topic, valid = steps.PLAIN_TOPIC, [order(9001), order(9003)]
    before = ends(topic)
    said = send(topic, valid[0], order(9002, -5), valid[1])
    check(len(said) == 1 and "payload.invalid" in said[0], f"only the record with a negative total is refused: {said}")
    after = ends(topic)
    stored = [value for p in after if after[p] > before[p]
              for value in consume(topic, after[p] - before[p], "--partition", str(p), "--offset", str(before[p]))]
    check([value.encode() for value in stored if "900" in value] == valid, f"the others are stored once, in order: {stored}")
    return f"bad record: {said[0]}; others of its batch: stored"


def read_from(topic, offset, count):
    got = consume(topic, count, "--partition", "0", "--offset", str(offset), "--isolation-level", "read_committed")
    return [line.encode() for line in got if len(line) == 1]


def quarantine():
    topic = steps.SPLIT_TOPIC
    if not topic:
        raise Skip("no contracts here")
    begin = ends(topic)[0]
    for batch in ([order(1), order(2, -5), order(3)], [order(4, -1)], [order(5), order(6, -1)], [order(7)]):
        said = send(topic, *batch)
        check(not said, f"the producer hears of no error: {said}")
    for count, start, wanted in ((4, 0, (1, 3, 5, 7)), (1, 3, (5,))):
        got = consume(topic, count, "--partition", "0", "--offset", str(begin + start))
        check([line.encode() for line in got if line.startswith("{")] == [order(i) for i in wanted],
              f"the good ones are read: {got}")
    return "no error for the producer; consumers read the good records, also from an empty offset on"


class Member:
    """A verifiable consumer: it tells in JSON what it is given and what it reads, and commits."""

    def __init__(self, topic, group, on_record, new_protocol):
        self.mine, self.topic = set(), topic
        protocol = ("--group-protocol", "consumer") if new_protocol else ("--session-timeout", "6000")
        self.process = subprocess.Popen(
            command("verifiable-consumer", "--topic", topic, "--group-id", group, *protocol,
                    "--reset-policy", "earliest", "--verbose"), stdout=subprocess.PIPE, stderr=sys.stderr, text=True)
        threading.Thread(target=self.listen, args=(on_record,), daemon=True).start()

    def listen(self, on_record):
        for text in self.process.stdout:
            try:
                said = json.loads(text)
            except ValueError:
                continue
            if said["name"] == "record_data":
                on_record(said["partition"], said["offset"], str(said["value"]).encode())
            elif said["name"] == "partitions_assigned":
                self.mine |= {p["partition"] for p in said["partitions"]}
            elif said["name"] == "partitions_revoked":
                self.mine -= {p["partition"] for p in said["partitions"]}

    def partitions(self):
        return set(self.mine)

    def close(self):
        self.process.terminate()
        self.process.wait(30)


class Client:
    LACKS = {}

    def create(self, topic, partitions, config):
        create(topic, partitions, *(f"{k}={v}" for k, v in config.items()))

    def member(self, topic, group, on_record, new_protocol=False):
        return Member(topic, group, on_record, new_protocol)


class Group(scenes.Group):
    """The scenes of a group, with the console producer and the command for groups."""

    def send(self, n):
        new = [b"%d" % i for i in range(len(self.sent), len(self.sent) + n)]
        produce(self.topic, [f"NULL\tkey-{v.decode()}\t{v.decode()}" for v in new])
        self.sent += new

    def rows(self, *words):
        """The table that the command prints, as a list of {column: word}."""
        lines = [r.split() for r in tool("consumer-groups", "--describe", "--group", self.id, *words).splitlines()]
        head = next((r for r in lines if r and r[0] == "GROUP"), None)
        check(head, f"the group is described: {lines}")
        return [dict(zip(head, r)) for r in lines if len(r) >= 3 and r[0] == self.id]

    def commits(self):
        check(self.members, "no member joined")
        want = {p: o for p, o in ends(self.topic).items() if o > 0}

        def there():
            rows = self.rows()
            have = {int(r["PARTITION"]): r["CURRENT-OFFSET"] for r in rows if r["CURRENT-OFFSET"] not in ("-", "0")}
            return have == {p: str(o) for p, o in want.items()} and all(r["LAG"] in ("0", "-") for r in rows)
        until(there, f"the committed offsets are the ends {want}")
        return "every partition is committed up to its end, and the lag is 0"

    def admin(self):
        check(self.members, "no member joined")
        until(lambda: self.id in tool("consumer-groups", "--list").split(), "the group is listed")
        check(len(self.rows("--members")) == 1, "one member is described")
        said = tool("consumer-groups", "--describe", "--group", self.id, "--state")
        check("Stable" in said, f"it is stable: {said}")
        self.members.pop().close()
        until(lambda: "Empty" in tool("consumer-groups", "--describe", "--group", self.id, "--state"), "no member is left")
        tool("consumer-groups", "--reset-offsets", "--group", self.id, "--topic", self.topic, "--to-earliest", "--execute")
        check({r["CURRENT-OFFSET"] for r in self.rows()} == {"0"}, "the offsets are reset")
        tool("consumer-groups", "--delete-offsets", "--group", self.id, "--topic", self.topic)
        tool("consumer-groups", "--delete", "--group", self.id)
        until(lambda: self.id not in tool("consumer-groups", "--list").split(), "the group is deleted")
        return "listed, described (members, state), offsets reset and deleted, deleted"


def new_protocol():
    group = Group(Client(), "new-", new_protocol=True)
    try:
        said = [act() for act in (group.join, group.rebalance, group.consume, group.node_killed, group.leave, group.commits)]
        check(group.id in tool("consumer-groups", "--list", "--type", "consumer").split(), "it is listed by its type")
    finally:
        for member in group.members:
            member.close()
    return "; ".join(said)


def transactions():
    """What an operator does about a producer that has died in a long transaction."""
    topic, name = PREFIX + "txn-out", PREFIX + "txn-writer"
    place = ("--topic", topic, "--partition", "0")

    def rows(*words):
        head, *lines = (line.split() for line in tool("transactions", *words).splitlines())
        return [dict(zip(head, line)) for line in lines]
    create(topic, 1)
    subprocess.run(frameworks.java("Undecided", BOOTSTRAP, name, topic), check=True, timeout=TOOL_TIMEOUT_S)
    produce(topic, ["NULL\tNULL\tbehind it"])
    listed = [r["TransactionState"] for r in rows("list") if r["TransactionalId"] == name]
    check(listed == ["Ongoing"], f"it is listed as ongoing: {listed}")
    (described,) = rows("describe", "--transactional-id", name)
    check(described["TopicPartitions"] == topic + "-0", f"it is described with its partition: {described}")
    begun = [(r["ProducerId"], r["CurrentTransactionStartOffset"]) for r in rows("describe-producers", *place)]
    check((described["ProducerId"], "2") in begun, f"the partition knows where it began: {begun}")
    check(rows("find-hanging", *place, "--max-transaction-timeout", "0") == [], "its coordinator knows it")
    held = tool("console-consumer", "--topic", topic, "--timeout-ms", "4000", *frameworks.COMMITTED).splitlines()
    check(held in ([], ["committed"]), f"it holds readers up: {held}")
    tool("transactions", "abort", *place, "--start-offset", "2")
    got = consume(topic, 2, *frameworks.COMMITTED)
    check(got == ["committed", "behind it"], f"once it is aborted they go on: {got}")
    return "kafka-transactions: list, describe, describe-producers, find-hanging, abort"


def replicas(topic):
    """(leader, [replicas]) of partition 0"""
    said = tool("topics", "--describe", "--topic", topic)
    found = re.search(r"Partition: 0\s+Leader: (\d+)\s+Replicas: ([\d,]+)", said)
    check(found, f"partition 0 is described: {said}")
    return int(found[1]), [int(n) for n in found[2].split(",")]


def plan(name, what):
    path = os.path.join(WORK, name + ".json")
    with open(path, "w", encoding="utf-8") as f:
        json.dump(dict(what, version=1), f)
    return path


def delete_records(topic):
    produce(topic, [f"NULL\tNULL\t{i}" for i in range(10)])
    path = plan("delete-records", {"partitions": [{"topic": topic, "partition": 0, "offset": 4}]})
    tool("delete-records", "--offset-json-file", path)
    check(ends(topic, -2) == {0: 4}, "the first offset is 4")
    return "the records before offset 4 are gone"


def verifiable_producer(topic):
    """It never tries again, and is therefore not idempotent."""
    before = ends(topic)[0]
    out = tool("verifiable-producer", "--topic", topic, "--max-messages", str(RECORDS), "--acks", "-1")
    told = [json.loads(line) for line in out.splitlines() if "producer_send_success" in line]
    check([(t["offset"], t["value"]) for t in told] == [(before + i, str(i)) for i in range(RECORDS)],
          "each is acknowledged, in order")
    check(ends(topic)[0] == before + RECORDS, "all are there")
    return f"{RECORDS} records acknowledged at their offsets"


def leader_election(topic):
    one = ("--topic", topic, "--partition", "0")
    first = replicas(topic)[1][0]
    tool("leader-election", "--election-type", "preferred", *one)
    until(lambda: replicas(topic)[0] == first, "the preferred replica leads")
    return f"the preferred replica, node {first}, leads"


def reassignment(topic):
    old = replicas(topic)[1]
    new = old[1:] + old[:1] if len(old) > 1 else old
    path = plan("reassign", {"partitions": [{"topic": topic, "partition": 0, "replicas": new}]})
    tool("reassign-partitions", "--reassignment-json-file", path, "--execute")
    until(lambda: "is completed" in tool("reassign-partitions", "--reassignment-json-file", path, "--verify"),
          "the reassignment is completed")
    check(replicas(topic)[1] == new, f"the replicas are {new}")
    return f"replicas {old} became {new}"


def acls(topic):
    who = ("--allow-principal", "User:" + PREFIX + "reader", "--consumer", "--topic", topic, "--group", topic)
    tool("acls", "--add", *who)
    tool("acls", "--add", "--deny-principal", "User:" + PREFIX + "reader", "--operation", "All", "--topic", topic + ".",
         "--resource-pattern-type", "prefixed")
    said = tool("acls", "--list", "--topic", topic + ".x", "--resource-pattern-type", "match")
    check(PREFIX + "reader" in said and "DENY" in said, f"the prefix is found by a name: {said}")
    said = tool("acls", "--list", "--principal", "User:" + PREFIX + "reader")
    check(said.count("operation=READ") == 2 and "GROUP" in said, f"topic and group may be read: {said}")
    tool("acls", "--remove", "--force", *who)
    tool("acls", "--remove", "--force", "--topic", topic + ".", "--resource-pattern-type", "prefixed")
    check(PREFIX + "reader" not in tool("acls", "--list"), "they are gone")
    return "added, listed by name and by principal, removed"


def log_dirs(topic):
    said = tool("log-dirs", "--describe", "--topic-list", topic)
    found = json.loads(said[said.index("{"):].splitlines()[0])
    sizes = [p["size"] for b in found["brokers"] for d in b["logDirs"] for p in d["partitions"]
             if p["partition"].startswith(topic)]
    check(len(sizes) == 3 and all(s > 0 for s in sizes), f"three replicas have a size: {said}")
    return f"sizes of three replicas: {sizes} bytes"


def api_versions(_):
    said = tool("broker-api-versions")
    check(said.count("(id:") + said.count("id: ") >= 3 and "Produce(0)" in said, f"three nodes answer: {said[:300]}")
    return f"three nodes, {len(set(re.findall(r'[A-Za-z]+[(][0-9]+[)]', said)))} kinds of request named"


def quorum(_):
    said = tool("metadata-quorum", "describe", "--status")
    check("LeaderId" in said, f"the leader is told: {said}")
    check("Cluster ID" in tool("cluster", "cluster-id"), "the id of the cluster is told")
    return " ".join(re.search(r"LeaderId:\s+\d+", said)[0].split()) + ", and the cluster's id"


def login_of(user, password):
    """A file with our own settings, but for the user."""
    settings = {**steps.words_of("CLIENTS_PROPERTIES"), "security.protocol": "SASL_SSL", "sasl.mechanism": "SCRAM-SHA-512",
                "sasl.jaas.config": "org.apache.kafka.common.security.scram.ScramLoginModule required "
                                    f'username="{user}" password="{password}";'}
    path = os.path.join(WORK, "user.properties")
    with open(path, "w", encoding="utf-8") as f:
        f.writelines(f"{k}={v}\n" for k, v in settings.items() if not k.startswith(("ssl.keystore.", "sasl.login.")))
    return path


def rights():
    """An administrator makes a user, a rule and a quota, and takes them away; the user tries what each does."""
    name, topic, password = PREFIX + "billing", PREFIX + "bills", "a-secret-of-billing"
    user = ("--entity-type", "users", "--entity-name", name)
    rule = ("--allow-principal", "User:" + name, "--producer", "--topic", topic)

    def writes():
        """What the console producer tells the user."""
        return "".join(call("console-producer", "--topic", topic, text="a bill\n", properties=login_of(name, password))[1:])

    create(topic, 1)
    tool("configs", "--alter", *user, "--add-config", f"SCRAM-SHA-512=[iterations=8192,password={password}]")
    tool("configs", "--alter", *user, "--add-config", "producer_byte_rate=1048576,request_percentage=50")
    said = tool("configs", "--describe", *user)
    check("SCRAM-SHA-512=iterations=8192" in said, f"the user is described: {said}")
    check("producer_byte_rate=1048576" in said and "request_percentage=50" in said, f"the quota is described: {said}")
    check("AuthorizationException" in writes(), "without a rule the user logs in, and may not write")
    tool("acls", "--add", *rule)
    said = tool("acls", "--list", "--topic", topic)
    check(f"principal=User:{name}, host=*, operation=WRITE, permissionType=ALLOW" in said, f"the rule is listed: {said}")
    said = writes()
    check(ends(topic) == {0: 1}, f"with the rule the user writes: {said[-300:]}")
    tool("acls", "--remove", "--force", *rule)
    check("AuthorizationException" in writes(), "the rule is gone")
    acls(topic)
    tool("configs", "--alter", *user, "--delete-config", "producer_byte_rate,request_percentage")
    tool("configs", "--alter", *user, "--delete-config", "SCRAM-SHA-512")
    said = tool("configs", "--describe", "--entity-type", "users")
    check(name not in said, f"user and quota are gone: {said}")
    check("SaslAuthenticationException" in writes(), "the user is not let in any more")
    return "a user, a quota and rules made, described and deleted; the user writes only while user and rule are there"


def enter():
    """One record; or what the console producer says of why it is not let in."""
    status, out, err = call("console-producer", "--topic", os.environ["CLIENTS_ENTER_TOPIC"], text=order(1).decode() + "\n")
    said = exceptions(out + err)
    steps.say("enter", ok=status == 0 and not said, detail=" | ".join(dict.fromkeys(said)))


def main():
    if steps.WANTED == ["relay"]:
        settings = [] if steps.DEFAULTS else ["--batch-size", "1", "--command-property", "enable.idempotence=true"]
        words = command("console-producer", "--topic", os.environ["CLIENTS_RELAY_TOPIC"], *settings)
        return os.execvp(words[0], words)
    if steps.WANTED == ["enter"]:
        return enter()
    if steps.WANTED == ["rights"]:
        return step("rights")(rights)
    step("gaps")(lambda: scenes.gaps(read_from, lambda topic, count: read_from(topic, 0, count)))
    step("admin-topics")(admin_topics)
    for codec in scenes.CODECS:
        codec_step(codec)
    step("idempotent", topic=PREFIX + "idempotent")(lambda: idempotent(PREFIX + "idempotent"))
    step("seek-time")(seek_time)
    steps.say("signed", skip="these tools do not sign; the console producer could send a header of `writ sign`")
    step("refusal")(refusal)
    step("quarantine")(quarantine)
    step("transactions")(transactions)
    group = Group(Client())
    for name, act in (("group-join", group.join), ("group-rebalance", group.rebalance),
                      ("group-consume", group.consume), ("group-node-killed", group.node_killed),
                      ("group-leave", group.leave), ("group-commits", group.commits), ("admin-groups", group.admin)):
        step(name)(act)
    for member in group.members:
        member.close()
    step("new-protocol")(new_protocol)
    topic = PREFIX + "tools"
    create(topic, 1)
    for act in (delete_records, verifiable_producer, leader_election, reassignment, acls, log_dirs, api_versions, quorum):
        step("tool-" + act.__name__.replace("_", "-"))(lambda act=act: act(topic))
    step("tool-connect")(frameworks.connect)
    step("tool-streams")(lambda: frameworks.streams(create, produce, consume))
    step("tool-connect-once")(lambda: frameworks.connect_once(create, consume, ends))
    step("tool-streams-once")(lambda: frameworks.streams_once(create, produce, consume, ends))


main()
