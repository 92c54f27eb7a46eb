"""Two sites for tests of standbys. The Link's name is `site` at both.

    with pair() as (a, b):       # pair(SiteCluster, SiteNode): three nodes and one
        a.produce("t", ["x"])
        b.await_records(a, "t")
        a.switch_over(b)"""
import contextlib
import json

import node
from support.link_node import LinkCluster, LinkNode


class Site:
    """What a node and a cluster have in common."""

    def standby_token(self, name="site"):
        return self.command("token", "add", name, "--role", "standby").stdout.strip()

    def admin_urls(self):
        return [n["admin"] for n in self.status["nodes"]]

    def link_site(self, urls, token, tls="off"):
        document = {"kind": "Link", "name": "site", "source": {"kind": "writ", "servers": urls, "tls": tls}}
        self.change("PUT", "/v1/links/site", document, statuses=(200, 201))
        self.command("link", "secret", "site", stdin=token)

    def link_status(self):
        return self.http("GET", "/v1/links/site/status")[1]

    def role(self):
        return self.http("GET", "/v1/status")[1]["site"]["role"]

    def await_role(self, role):
        node.wait(lambda: self.role() == role, 60, lambda: json.dumps(self.link_status()))

    def await_health(self, label):
        node.wait(lambda: self.link_status()["health"]["label"] == label, 60, self.link_status)

    def follow_again(self):
        self.await_role("deposed")
        self.command("link", "resync", "site", "--save", f"{self.base}/surplus")
        self.await_health("healthy")

    def await_records(self, other, topic):
        wanted = other.records(topic)
        assert wanted is not None
        node.wait(lambda: self.records(topic) == wanted, 60, lambda: (self.link_status(), (self.records(topic) or [])[-3:], wanted[-3:]))

    def switch_over(self, standby):
        self.change("POST", "/v1/links/site/switchover", {"timeout": "60s"})
        self.await_role("standby")
        standby.await_role("primary")

    def fail_over(self):
        self.change("POST", "/v1/links/site/failover", {"accept": ["loses-records"]})
        self.await_role("primary")
        self.open_hold()

    def open_hold(self):
        self.change("DELETE", "/v1/restore/hold", None)

    def inspect(self, topic):
        """The records as the admin token sees them, which a site serves even if it cannot confirm its rules."""
        return [json.loads(line) for line in self.command("read", topic, "--from", "start", "-o", "json").stdout.splitlines()]

    def inspect_values(self, topic):
        return [record["value"] for record in self.inspect(topic)]


class SiteNode(Site, LinkNode):
    pass


class SiteCluster(Site, LinkCluster):
    pass


@contextlib.contextmanager
def pair(primary=SiteNode, standby=SiteNode, *flags, route=Site.admin_urls, both_ways=True):
    """route(site) returns the URLs by which the other site reaches it."""
    with primary(*flags) as a, standby("--as-standby", *flags) as b:
        a.site_token = b.site_token = a.standby_token()
        b.link_site(route(a), a.site_token)
        node.wait(lambda: "site" in [t["name"] for t in b.http("GET", "/v1/tokens")[1]["items"]], 60, b.link_status)
        if both_ways:
            a.link_site(route(b), a.site_token)
            node.wait(lambda: (b.link_status()["site"]["partner"] or {}).get("links_back"), 60, a.link_status)
        yield a, b
