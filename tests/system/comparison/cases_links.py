"""A link from Kafka, for which a second cluster stands, and a pair of sites."""
from support.releases import files_of

import node
from comparison.cases_cluster import compare_health
from comparison.shop import LOSES, commit, open_shop, produce, topic
from comparison.side import Side


def await_topics(s: Side, *states: str) -> None:
    s.get("/v1/links/old/status", until=lambda status: tuple(t["state"] for t in status["topics"]) == states
          and all(t["lag_records"] == 0 for t in status["topics"] if t["state"] == "following"))


def migration(s: Side) -> None:
    open_shop(s, name="source")
    s.apply(topic("carts"), {"kind": "Grant", "name": "readers", "principals": ["sam"], "operations": ["read"], "topics": ["shop.*"]})
    produce(s, "shop.orders", 1, 2)
    commit(s, "billing", "shop.orders", 1)
    s.write("login", "sam:" + s.run("user add sam", new="password"))
    source = s.n
    s.start("target", "--governance", "off")
    s.run(f"registry import {source.me['admin']} --credentials-file login")
    link = {"kind": "Link", "name": "old", "source": {"kind": "kafka", "servers": [source.kafka], "tls": "off"}, "topics": ["shop.*"]}
    s.http("POST /v1/links/old/check", {"document": link})
    s.apply(link)
    await_topics(s, "following", "following")
    s.show("link list", "link status old", "get links", "read shop.orders")
    s.get("/v1/links", "/v1/links/old", "/v1/links/old/acls", "/v1/links/old/applications")
    s.query("link import old --dry-run")
    s.run("link import old")
    # The source cannot deny writes, and release 0.7.0 does not know the guard for that.
    guards = [] if s.server[1] == files_of("0.7.0")[1] else ["source-writable"]
    s.n.change("POST", "/v1/links/old/promote", {"topics": ["shop.*"], "accept": guards})
    await_topics(s, "promoted", "promoted")
    for action, state in ("promote", "promoted"), ("revert", "reverted"):
        s.http(f"POST /v1/links/old/{action}", {"topics": ["shop.carts"]})
        s.run(f"link {action} old --topic shop.orders")
        await_topics(s, state, state)
    s.run("link resync old --topic shop.orders --save surplus")
    await_topics(s, "reverted", "following")
    s.http("POST /v1/links/old/resync", {"topics": ["shop.carts"], "dry_run": True})
    for name in "orders", "carts":
        s.http(f"DELETE /v1/topics/shop.{name}?accept=loses-records")
    s.http("DELETE /v1/links/old")


def await_site(s: Side, role: str) -> None:
    def is_ready() -> bool:
        status = s.n.http("GET", "/v1/links/site/status")[1]
        return bool(status["site"]["role"] == role and status["health"]["label"] == "healthy")
    node.wait(is_ready)


def standby(s: Side) -> None:
    open_shop(s, name="first")
    produce(s, "shop.orders", 1, 2)
    token = s.run("token add site --role standby", new="token").strip()
    first, second = s.n, s.start("second", "--as-standby")
    s.http("PUT /v1/links/site", {"source": {"kind": "writ", "servers": [first.me["admin"]], "tls": "off"}})
    s.run("link secret site", token)
    node.wait(lambda: second.http("GET", "/v1/tokens")[1]["items"])
    s.n = first
    s.http("PUT /v1/links/site", {"source": {"kind": "writ", "servers": [second.me["admin"]], "tls": "off"}})
    s.http("PUT /v1/links/site/secret", {"secret": token})
    s.get("/v1/standby/copy", until=lambda copy: copy["responds"])
    s.n = second
    node.wait(lambda: (second.http("GET", "/v1/links/site/status")[1]["site"]["partner"] or {}).get("links_back"))
    await_site(s, "standby")
    s.show("link status site", "read shop.orders")
    s.get("/v1/links/site/histories")
    compare_health(s, True)
    s.http("POST /v1/topics/shop.orders/records", {"id": "o-3"}, fails=True)
    s.http("POST /v1/links/site/switchover", {"dry_run": True}, is_query=True)
    s.run("link switchover site --to here")
    s.n = first
    await_site(s, "standby")
    s.http("POST /v1/links/site/failover", {"dry_run": True, "accept": ["loses-records"]}, is_query=True)
    s.run(f"link failover site {LOSES}")


PARTS = (migration, standby)
