"""Nodes for tests of links. A second Writ cluster stands for Kafka.

    with LinkNode() as source, LinkNode() as n:
        n.link(source, ["shop.*"])
        n.await_copy(source, "shop.t")"""
import json
import struct
import subprocess

import node
from support.events_node import EventsCluster, EventsNode
from support.raw_client import Client, one_partition, text

OFFSET_FETCH = 9
SETTINGS = ("--set", "group-initial-rebalance-delay=0ms", "--set", "groups-partitions=1")


class Linking:
    """What a node and a cluster have in common. The link's name is `old`."""

    def __init__(self, *flags, **options):
        super().__init__(*SETTINGS, *(() if "--governance" in flags else ("--governance", "off")), *flags, **options)

    def command(self, *words, code=0, stdin=""):
        done = subprocess.run([node.BINARY, *words, "--data", self.data], input=stdin, text=True, capture_output=True,
                              timeout=300, check=False)
        assert code in (None, done.returncode), (words, done.returncode, done.stdout[-2000:], done.stderr)
        return done

    def link(self, source, topics, **more):
        servers = source.status["bootstrap"].split(",")
        document = {"kind": "Link", "name": "old", "source": {"kind": "kafka", "servers": servers, "tls": "off"}, "topics": topics}
        self.command("apply", "-f", "-", stdin=json.dumps({**document, **more}))

    def admin(self, method, *arguments):
        from kafka import KafkaAdminClient
        client = KafkaAdminClient(bootstrap_servers=self.kafka, api_version=(2, 5, 0))
        try:
            return getattr(client, method)(*arguments)
        finally:
            client.close()

    def new_topic(self, name, partitions=1, settings=None):
        from kafka.admin import NewTopic
        self.admin("create_topics", [NewTopic(name, partitions, min(3, len(self.status["nodes"])), topic_configs=settings)])

    def records(self, topic, form="%p %o %T %k %h %s"):
        """The committed ones, by partition. None if the topic cannot be read."""
        done = self.kcat("-C", "-t", topic, "-e", "-q", "-Z", "-X", "fetch.wait.max.ms=20", "-X", "allow.auto.create.topics=false",
                         "-f", form + "\n", check=False)
        return None if done.returncode else sorted(done.stdout.splitlines(), key=lambda line: line.split()[0])

    def await_copy(self, source, topic):
        wanted = source.records(topic)
        assert wanted is not None
        node.wait(lambda: self.topic_status(topic).get("state") and self.records(topic) == wanted, 120,
                  lambda: (self.link_status(), (self.records(topic) or [])[-3:], wanted[-3:]))

    def link_status(self):
        return self.http("GET", "/v1/links/old/status")[1]

    def topic_status(self, topic):
        return next((t for t in self.link_status()["topics"] if t["name"] == topic), {})

    def await_state(self, topic, state, problem=None):
        def arrived():
            found = self.topic_status(topic)
            return found.get("state") == state and problem in (None, (found["problem"] or {}).get("code"))
        node.wait(arrived, 120, self.link_status)


class LinkNode(Linking, EventsNode):
    def position(self, group, topic, partition=0):
        """The committed offset; -1: none."""
        with Client(self) as client:
            client.find_coordinator()
            response = client.call(OFFSET_FETCH, 1, text(group) + one_partition(topic, partition), -2)
        return struct.unpack_from(">q", response, 14 + len(topic))[0]


class LinkCluster(Linking, EventsCluster):
    pass
