"""Nodes and an HTTP client for tests of events over HTTP.

    with EventsNode() as n:      # or EventsCluster(...): three nodes
        n.make_topic("shop.t", partitions=3)
        reply = n.events("POST", "/v1/topics/shop.t/records", {"a": 1})
        assert reply.status == 200, reply

The events listener of deploy/dev-cluster serves anonymous clients. Pass "--set", "events-listen=..."
for another one."""
import dataclasses
import http.client
import json
import urllib.parse

from node import Node, wait
from support.three_nodes import Cluster


@dataclasses.dataclass
class Reply:
    status: int
    body: bytes
    headers: http.client.HTTPMessage = dataclasses.field(repr=False)

    @property
    def json(self):
        return json.loads(self.body)

    @property
    def problem(self):
        return self.status, self.json.get("code")


def connect(url, context=None, source=None):
    """An http.client connection; context is for https, and source is the client's own address."""
    place = urllib.parse.urlsplit(url)
    options = {"timeout": 120, "source_address": (source, 0) if source else None}
    if place.scheme == "https":
        return http.client.HTTPSConnection(place.hostname, place.port, context=context, **options)
    return http.client.HTTPConnection(place.hostname, place.port, **options)


def request(connection, method, path, body=None, headers=None):
    """A body that is a dict or a list is sent as JSON, which is also the default Content-Type."""
    fields = dict(headers or {})
    if isinstance(body, (dict, list)):
        body = json.dumps(body)
    if body is not None:
        fields.setdefault("Content-Type", "application/json")
    connection.request(method, path, body.encode() if isinstance(body, str) else body, fields)
    response = connection.getresponse()
    return Reply(response.status, response.read(), response.headers)


def bearer(token):
    return {"Authorization": "Bearer " + token}


class Events:
    """What a node and a cluster have in common. `at` is a node's id; the default is a running node."""

    def url(self, at=None, admin=False):
        node = next(n for n in self.status["nodes"] if n["id"] == at) if at else self.me
        return node["admin" if admin else "events"]

    def events(self, method, path, body=None, headers=None, at=None, token=None, admin=False):
        """One request on a new connection, by default to the events listener and without a login."""
        connection = connect(self.url(at, admin))
        try:
            return request(connection, method, path, body, {**(bearer(token) if token else {}), **(headers or {})})
        finally:
            connection.close()

    def make_topic(self, name, partitions=1, writers=("anonymous", "admin"), **spec):
        """A topic shop.* whose contract accepts any bytes, unless `spec` says otherwise. The writers may write to all
        such topics."""
        producer = {"team": "shop", "topics": ["shop.*"], "principals": list(writers)}
        document = {"team": "shop", "partitions": partitions, "replicas": min(3, len(self.status["nodes"])),
                    "value": {"format": "bytes"}, **spec}
        for path, body in (("/v1/teams/shop", {"contact": "shop@example.com"}), ("/v1/producers/web", producer),
                           (f"/v1/topics/{name}", document)):
            self.change("PUT", path, body, statuses=(200, 201))
        wait(lambda: all(leader is not None and leader >= 0 for leader in self.leaders(name)))

    def leaders(self, topic):
        return [p["leader"] for p in self.http("GET", f"/v1/topics/{topic}/partitions")[1]["items"]]

    def metric(self, name, at=None):
        text = self.events("GET", "/metrics", at=at, token=self.status["token"], admin=True).body.decode()
        return next(float(line.split()[1]) for line in text.splitlines() if line.startswith(name + " "))


class EventsNode(Events, Node):
    pass


class EventsCluster(Events, Cluster):
    pass
