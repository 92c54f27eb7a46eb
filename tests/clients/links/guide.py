"""Moves a company from Kafka by typing the commands of docs/how-to/migrate-from-kafka.md, while its applications run.

Kafka has TLS, SCRAM users, ACLs and quotas, and Apicurio is its registry. The applications keep their clients' default timeouts."""
import collections
import concurrent.futures
import contextlib
import json
import pathlib
import re
import shlex
import subprocess
import sys

import apache_kafka
from apache_kafka import HERE, PATIENCE_S
from manual.pages_operations import environment, typed
from scene import Scene
from support.examples import example
from support.link_node import LinkCluster

import node

sys.path.insert(0, str(HERE.parent / "apicurio"))
import apicurio_server

PAGE = "docs/how-to/migrate-from-kafka.md"
VERSION = "3.9.1"
COMMANDS_MAX = 15
TOOLS = {"kafka-configs.sh": "kafka.admin.ConfigCommand", "kafka-acls.sh": "kafka.admin.AclCommand",
         "kafka-dump-log.sh": "kafka.tools.DumpLogSegments"}
PLACED, PAID, LEDGER, STOCK, UNUSED = TOPICS = ("orders.placed", "orders.paid", "orders.ledger", "orders.stock", "orders.unused")

# Each application has a user of its name. A sender has two instances.
Application = collections.namedtuple("Application", "client role topics")
APPLICATIONS = {"till": Application("java", "sender", [PLACED]), "cashier": Application("java", "transactor", [PAID, LEDGER]),
                "store": Application("librdkafka", "sender", [STOCK]), "billing": Application("java", "reader", [PLACED, PAID, LEDGER]),
                "shipping": Application("librdkafka", "reader", [STOCK])}
READERS = ("billing", "shipping")
SENDERS = [(name, instance) for instance in (1, 2) for name in APPLICATIONS if name not in READERS]


def password(user):
    return f"the password of {user}"


class JavaInstance:
    def __init__(self, s, name, application, servers, settings):
        self.s, self.name = s, name
        s.call(servers, "start", name, {"role": application.role, "topics": application.topics, "settings": settings})

    def handled(self):
        return self.s.old("handled", self.name)

    def stop(self):
        self.s.old("stop", self.name)


class LibrdkafkaInstance:
    def __init__(self, company, name, arguments):
        self.output = company.directory / f"{name}.out"
        with self.output.open("w") as out, (company.work / f"guide-{name}.log").open("w") as log:
            self.process = subprocess.Popen([company.python, HERE / "application.py", *arguments], stdout=out, stderr=log)
        company.cleanup.callback(self.process.wait)
        company.cleanup.callback(self.process.kill)

    def handled(self):
        lines = self.output.read_text().split("\n")[:-1]
        assert not self.process.poll() and all(line.startswith("handled ") for line in lines), (self.output, lines[-3:])
        return [line.split()[1] for line in lines]

    def stop(self):
        self.process.terminate()
        assert self.process.wait(PATIENCE_S) == 0, self.output


class Company:
    """`handled` fails if an application has had a failed send or any other error."""

    def __init__(self, s, work, registry, cleanup):
        self.s, self.work, self.registry, self.cleanup = s, work, registry, cleanup
        self.directory = s.kafka.directory
        self.python = work / "python/venv/bin/python"
        self.servers = ",".join(listener["address"] for one in s.writ.status["nodes"]
                                for listener in s.writ.events("GET", "/v1/status", at=one["id"], token=s.writ.status["token"],
                                                              admin=True).json["listeners"] if listener["name"] == "apps")
        self.runs = collections.defaultdict(list)  # by application
        self.running = {}
        self.commands = []

    # ---- The applications ----

    def java_settings(self, user, moved):
        module = "org.apache.kafka.common.security.scram.ScramLoginModule"
        return {"security.protocol": "SASL_PLAINTEXT" if moved else "SASL_SSL", "sasl.mechanism": "SCRAM-SHA-512",
                "sasl.jaas.config": f'{module} required username="{user}" password="{password(user)}";',
                "ssl.truststore.type": "PEM", "ssl.truststore.location": str(self.s.kafka.ca)}

    def start(self, user, instance=1, moved=False, schema_version=1):
        application, name = APPLICATIONS[user], f"{user}{len(self.runs[user])}"
        servers = self.servers if moved else ",".join(self.s.kafka.secure_servers)
        settings = {"reader": {"group.id": user}, "transactor": {"transactional.id": f"{user}.{instance}"}}.get(application.role, {})
        if application.client == "java":
            run = JavaInstance(self.s, name, application, servers, settings | self.java_settings(user, moved))
        else:
            settings |= {"bootstrap.servers": servers, "security.protocol": "SASL_PLAINTEXT" if moved else "SASL_SSL",
                         "ssl.ca.location": str(self.s.kafka.ca), "sasl.mechanism": "SCRAM-SHA-512", "sasl.username": user,
                         "sasl.password": password(user)}
            registry = {"url": self.s.writ.me["admin"], "basic.auth.user.info": f"{user}:{password(user)}"} if moved else {"url": self.registry}
            run = LibrdkafkaInstance(self, name, [application.role, name, application.topics[0], json.dumps(settings), json.dumps(registry),
                                                  str(schema_version)])
        self.runs[user].append(run)
        self.running[user, instance] = run

    def stop(self, user, instance=1):
        self.running.pop((user, instance)).stop()

    def handled(self, *users):
        return sorted(value for user in users for run in self.runs[user] for value in run.handled())

    def await_progress(self):
        wanted = {key: len(run.handled()) + 20 for key, run in self.running.items()}
        node.wait(lambda: all(len(run.handled()) >= wanted[key] for key, run in self.running.items()), PATIENCE_S,
                  lambda: {key: (len(run.handled()), wanted[key]) for key, run in self.running.items()})

    # ---- The operator ----

    def type(self, name):
        lines = example(PAGE, name).replace("kafka-1:9093", self.s.kafka.bootstrap)
        lines = lines.replace("/var/lib/kafka", str(self.directory / "data-1"))
        self.commands += re.findall(r"(?:^|\| )((?:writ|kafka-\S+) .*?)(?= \| writ|$)", lines.replace("\\\n", ""), re.MULTILINE)
        output = typed(f"PATH={shlex.quote(str(self.directory))}:$PATH\n{lines}", self.directory, **environment(self.s.writ))
        with (self.work / "guide.log").open("a") as log:
            log.write(f"$ {lines}{output}\n")
        return output

    def await_states(self, wanted):
        """Of groups, and of the producers of topics, as the operator would watch them in the console."""
        node.wait(lambda: wanted.items() <= self.s.states().items(), PATIENCE_S,
                  lambda: (wanted, self.s.states(), self.s.troubles(), len(self.handled(*APPLICATIONS))))


def fill_kafka(c):
    s = c.s
    for topic in TOPICS:
        s.old("create", topic, partitions=3)
    s.old("create", "hr.salaries")
    for user in (*APPLICATIONS, "auditor"):
        s.old("user", user, mechanism="SCRAM-SHA-512", password=password(user))
    for user, application in APPLICATIONS.items():
        for topic in application.topics:
            s.old("allow", topic, type="topic", user=user, operation="Read" if user in READERS else "Write")
    for user in READERS:
        s.old("allow", user, type="group", user=user, operation="Read")
    s.old("allow", "cashier.", type="transactional_id", user="cashier", operation="Write")
    s.old("quota", "till", setting="producer_byte_rate", value=1_000_000)


def prepare_operator(c):
    for tool, main_class in TOOLS.items():
        (c.directory / tool).write_text(f'#!/bin/sh\nexec {shlex.join(c.s.kafka.java)} {main_class} "$@"\n')
        (c.directory / tool).chmod(0o755)
    (c.directory / "admin.properties").write_text("")
    (c.directory / "password.txt").write_text("mover-password\n")
    link = example(PAGE, "link").replace("kafka-1:9093", c.s.kafka.secure_servers[0]).replace("./kafka-ca.pem", "./ca.crt")
    (c.directory / "link.yaml").write_text(link.replace("https://registry:8081", c.registry))
    (c.work / "guide.log").write_text("")
    # This is the state in which writ init --production leaves a cluster.
    c.s.writ.change("PUT", "/v1/grants/administrators", {"principals": ["administrator"], "role": "administrator"}, (201,))
    c.s.writ.change("PUT", "/v1/users/administrator", {"password": password("administrator")})
    c.s.writ.command("access", "on")


def change_rules(c):
    """A new ACL, quota and schema, after the link has started. The reader of that schema is already in Writ."""
    s = c.s

    def may_read():
        return s.writ.http("GET", f"/v1/access/can?principal=auditor&operation=read&name={PLACED}")[1]["allowed_by_rules"]
    assert not may_read()
    s.old("allow", PLACED, type="topic", user="auditor", operation="Read")
    s.old("quota", "billing", setting="consumer_byte_rate", value=2_000_000)
    c.stop("store", 2)
    c.start("store", 2, schema_version=2)
    c.await_progress()
    node.wait(may_read, PATIENCE_S)

    def quotas():
        return {quota["document"].get("principal") for quota in s.writ.http("GET", "/v1/quotas")[1]["items"]}
    node.wait(lambda: quotas() == {"till", "billing"}, PATIENCE_S, quotas)


def move_producers(c):
    with concurrent.futures.ThreadPoolExecutor() as pool:
        promotion = pool.submit(c.type, "promote")
        for user, instance in SENDERS:
            c.stop(user, instance)
            c.start(user, instance, moved=True, schema_version=instance)
            if (user, instance) == ("store", 1):  # half of each application has moved
                c.await_states(dict.fromkeys((PLACED, PAID, STOCK), "both"))
        c.await_progress()
        c.await_states(dict.fromkeys((PLACED, PAID, LEDGER, STOCK), "moved"))
        assert not promotion.done() and c.s.writ.topic_status(UNUSED)["state"] == "promoting"
        c.type("promote-rest")
        promotion.result()


def count_records(c):
    for user, instance in SENDERS:
        c.stop(user, instance)
    for reader, senders in (("billing", ("till", "cashier")), ("shipping", ("store",))):
        sent = c.handled(*senders)
        node.wait(lambda reader=reader, sent=sent: set(c.handled(reader)) >= set(sent), PATIENCE_S,
                  lambda reader=reader, sent=sent: sorted(set(sent) - set(c.handled(reader)))[:10])
        c.stop(reader)
        assert c.handled(reader) == sent, (reader, collections.Counter(c.handled(reader)) - collections.Counter(sent))
    stored = sum(len(partition["records"]) for reader in READERS for topic in APPLICATIONS[reader].topics
                 for partition in c.s.call(c.servers, "read", None, {"topic": topic, "settings": c.java_settings(reader, True)}))
    assert stored == len(c.handled(*READERS)), stored
    return stored


def migrate(c):
    s = c.s
    fill_kafka(c)
    for user, instance in (*SENDERS, *((reader, 1) for reader in READERS)):
        c.start(user, instance)
    prepare_operator(c)
    c.await_progress()

    for name in ("prepare", "users", "create-link"):
        c.type(name)
    node.wait(lambda: s.writ.link_status()["health"]["state"] == "ok", PATIENCE_S, s.writ.link_status)
    c.type("status")
    c.await_states(dict.fromkeys((*READERS, PLACED, PAID, LEDGER, STOCK), "source") | {UNUSED: "quiet"})

    for reader in READERS:
        c.stop(reader)
    c.await_states(dict.fromkeys(READERS, "ready"))
    assert "Start the members of the groups billing and shipping" in c.type("applications")
    for reader in READERS:
        c.start(reader, moved=True)
    change_rules(c)

    move_producers(c)
    settings = c.java_settings("till", False) | {"enable.idempotence": False}  # otherwise Kafka already denies it a producer ID
    late = s.attempt(s.kafka.secure_servers[0], "send", None, {"topic": PLACED, "records": [{"value": "late"}], "settings": settings})
    assert "TopicAuthorizationException" in late.get("error", ""), late
    assert "writ delete link old" in c.type("check-source")
    c.type("delete-link")
    c.await_progress()  # the permissions outlive the link
    records = count_records(c)
    assert "hr.salaries" not in s.writ.command("get", "topics").stdout
    assert len(c.commands) <= COMMANDS_MAX, c.commands
    return f"{len(c.commands)} commands, {records} records, no failed send"


def run(clients, work):
    """Returns a summary."""
    package = json.loads((HERE.parent / "serializers-python/client.json").read_text())["prepare"][2:]
    subprocess.run([HERE.parent / "lib/prepare-python", work / "python", *package], check=True, stdout=subprocess.DEVNULL)
    with contextlib.ExitStack() as stack:
        kafka = stack.enter_context(apache_kafka.Kafka(work, VERSION, secure=True))
        registry = stack.enter_context(apicurio_server.running(str(work)))
        writ = stack.enter_context(LinkCluster("--set", "listener=apps=127.0.0.1:0 login=scram-sha-512"))
        return migrate(Company(Scene(clients, kafka, writ), pathlib.Path(work), registry, stack))
