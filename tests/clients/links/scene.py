"""A Kafka cluster, a Writ cluster, and Kafka's Java clients for both."""
import contextlib
import json
import subprocess
import time

from apache_kafka import HERE, PATIENCE_S, class_path, java

import node

CLIENTS_VERSION = "4.1.0"
PASSWORD = "a password, with=signs"


@contextlib.contextmanager
def driver(work, log_name="driver.log"):
    path = class_path(work, "driver", CLIENTS_VERSION, *(HERE / "driver").glob("*.java"))
    with (work / log_name).open("w") as log, \
            subprocess.Popen([*java(path), "Driver"], stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=log, text=True) as process:
        try:
            yield process
        finally:
            process.kill()


def documented_acls(column):
    """The (type, operation) pairs in a column of the manual's table: 1 to move in, 2 to go back."""
    types = {"The topics": "topic", "The groups": "group", "The cluster": "cluster"}
    page = (HERE.parents[2] / "docs/how-to/migrate-from-kafka.md").read_text()
    rows = [[cell.strip() for cell in line.split("|")[1:]] for line in page.splitlines() if line.startswith("|")]
    return [(types[row[0]], operation) for row in rows if row[0] in types for operation in row[column].replace(",", " ").split()]


class Scene:
    """`old` and `new` perform an action of Driver.java in Kafka and in Writ."""

    def __init__(self, clients, kafka, writ, mechanism=None):
        self.clients, self.kafka, self.writ, self.mechanism = clients, kafka, writ, mechanism

    def attempt(self, at, action, name, arguments):
        """The response has a "result" or an "error"."""
        print(json.dumps({"do": action, "at": at, "name": name, **arguments}), file=self.clients.stdin, flush=True)
        return json.loads(self.clients.stdout.readline())

    def call(self, at, action, name, arguments):
        for _ in range(PATIENCE_S):
            response = self.attempt(at, action, name, arguments)
            if "TopicExists" not in response.get("error", ""):  # with ZooKeeper, a deletion takes a while
                break
            time.sleep(1)
        assert "error" not in response, (action, name, response["error"])
        return response["result"]

    def old(self, action, name=None, **arguments):
        return self.call(self.kafka.bootstrap, action, name, arguments)

    def new(self, action, name=None, **arguments):
        return self.call(self.writ.kafka, action, name, arguments)

    def acls(self, action, pairs, user="mover"):
        for kind, operation in pairs:
            self.old(action, "kafka-cluster" if kind == "cluster" else "shop.", type=kind, user=user,
                     operation=operation.replace("Configs", "_configs"))

    def document(self, **source):
        """The path of a file with the Link."""
        source = {"kind": "kafka", "servers": self.kafka.secure_servers, "tls": {"ca": str(self.kafka.ca)},
                  "login": {"mechanism": self.mechanism, "user": "mover"}} | source
        path = self.kafka.directory / "link.json"
        path.write_text(json.dumps({"kind": "Link", "name": "old", "source": source, "topics": ["shop.*"]}))
        return path

    def connect(self):
        self.old("user", "mover", mechanism=self.mechanism.upper(), password=PASSWORD)
        self.acls("allow", documented_acls(1))
        self.writ.command("apply", "-f", self.document())
        self.link("secret", stdin=PASSWORD + "\n")

    def link(self, command, *words, **options):
        done = self.writ.command("link", command, "old", *words, **options)
        return done.stdout + done.stderr

    @contextlib.contextmanager
    def unreadable(self, topic):
        """Meanwhile the link copies nothing."""
        self.acls("revoke", [("topic", "Read")])
        try:
            self.writ.await_state(topic, "following", "link.denied")
            yield
        finally:
            self.acls("allow", [("topic", "Read")])

    def states(self):
        """Of the groups, and of each topic's producers."""
        teams = self.writ.http("GET", "/v1/links/old/applications")[1]["teams"]
        return ({g["name"]: g["state"] for team in teams for g in team["groups"]} |
                {t["name"]: t["producers"] for team in teams for t in team["topics"]})

    def troubles(self):
        status = self.writ.link_status()
        return status["problem"], [t for t in status["topics"] if t["problem"] or t["waiting"] or t["lag_records"]]

    def until(self, condition, seen=None):
        node.wait(condition, PATIENCE_S, lambda: (self.troubles(), seen and seen()))

    def await_copy(self, topic):
        """Returns the partitions when their bounds and all fields of their records are equal."""
        self.until(lambda: self.writ.topic_status(topic)["lag_records"] is not None)
        self.until(lambda: self.new("read", topic=topic) == self.old("read", topic=topic),
                   lambda: [[(p["start"], p["end"], len(p["records"])) for p in at("read", topic=topic)] for at in (self.old, self.new)])
        return self.new("read", topic=topic)

    def await_progress(self, *applications):
        for name in applications:
            wanted = len(self.old("handled", name)) + 40
            self.until(lambda name=name, wanted=wanted: len(self.old("handled", name)) >= wanted, lambda name=name: name)
