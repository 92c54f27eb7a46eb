"""What a standby copies of the catalogue, what it rejects, and what its token permits."""
import contextlib
import http.client
import json
import os
import struct
import subprocess
import sys
import time
import types

from membership.formation import Named
from suites import suite
from support.events_node import bearer
from support.object_stores import DirectoryStore
from support.raw_client import Client
from support.standby_node import SiteCluster, SiteNode, pair

import node

CASE_DEFAULTS = suite("gate")
SITE = 10004


@contextlib.contextmanager
def shared():
    with pair() as sites:
        yield sites


def register(site, subject, schema):
    return site.http("POST", f"/subjects/{subject}/versions", {"schemaType": "JSON", "schema": json.dumps(schema)})[:2]


def await_team(a, b, name):
    a.change("PUT", f"/v1/teams/{name}", {"kind": "Team", "name": name}, statuses=(201,))
    node.wait(lambda: b.http("GET", f"/v1/teams/{name}")[0] == 200, 60, b.link_status)


def test_a_standby_rejects_changes_but_not_lookups(a, b):
    known = register(a, "s", {"type": "object"})
    await_team(a, b, "t")
    primary = a.admin_urls()[0]
    assert known[0] == 200 and register(b, "s", {"type": "object"}) == known
    assert primary in register(b, "other", {"type": "array"})[1]["message"]
    b.command("apply", "-f", "-", stdin=json.dumps({"kind": "Team", "name": "t"}))
    for words in (("apply", "-f", "-"), ("delete", "team", "t"), ("token", "add", "x", "--role", "viewer"), ("token", "revoke", "site")):
        assert primary in b.command(*words, stdin=json.dumps({"kind": "Team", "name": "u"}), code=1).stderr, words
    plan = b.http("POST", "/v1/links/site/failover", {"dry_run": True, "accept": ["loses-records"]})[1]
    assert plan["changes"][0]["fields"][0]["new"] == "taking-over" and b.role() == "standby", plan
    unaccepted = b.http("POST", "/v1/links/site/failover", {"accept": []})
    assert unaccepted[0] == 422 and b.role() == "standby", unaccepted
    assert a.http("POST", "/v1/links/site/resync", "{}")[1]["code"] == "site.role"
    assert b.http("POST", "/v1/links/site/resync", "{}")[0] == 422
    assert a.http("POST", "/v1/links/site/promote", {"topics": ["*"]})[1]["code"] == "link.kind"
    source = {"kind": "writ", "servers": [primary], "tls": "off"}
    for wrong in ({"topics": ["x"]}, {"source": {**source, "servers": [a.kafka]}}, {"source": {"kind": "writ", "servers": [primary]}},
                  {"source": {**source, "servers": [primary + "/v1"]}}, {"source": {"servers": [a.kafka]}, "topics": ["x"]}):
        link = {"kind": "Link", "name": "site", "source": source, **wrong}
        assert b.http("PUT", "/v1/links/site", link)[0] in (409, 422), wrong
    assert b.http("POST", "/v1/rotate/token", "{}")[0] == 200


def test_a_wrong_term_leaves_room_for_later_ones():
    with SiteNode() as a:
        token = a.standby_token()
        with Client(types.SimpleNamespace(kafka=a.me["admin"].removeprefix("http://"))) as client:
            client.socket.sendall(b"POST /v1/kafka?purpose=link HTTP/1.1\r\nHost: localhost\r\nConnection: Upgrade\r\nUpgrade: kafka\r\n"
                                  b"Content-Length: 0\r\nAuthorization: Bearer " + token.encode() + b"\r\n\r\n")
            assert b" 101 " in client.responses.readline()
            http.client.parse_headers(client.responses)
            client.send(SITE, 0, b"\0" + struct.pack(">bbqibqib", 0, 1, 0, 0, 0, 2**31 - 1, -1, 0))
        a.await_role("deposed")
        assert a.http("GET", "/v1/status")[1]["site"]["term"] == 1000


def test_the_token_is_only_for_the_link(a, b):
    a.make_topic("shop.t")
    others = [a.command("token", "add", name, "--role", *more).stdout.strip()
              for name, *more in (("op", "operator"), ("some", "administrator", "--prefix", "shop."))]
    for access in ("off", "on"):
        for method, path in (("GET", "/v1/topics"), ("GET", "/v1/tokens"), ("POST", "/v1/kafka"), ("POST", "/v1/kafka?purpose=backup"),
                             ("POST", "/v1/links/site/switchover")):
            assert a.http(method, path, token=False, headers=bearer(a.site_token))[0] == 403, (access, path)
        assert a.events("GET", "/v1/topics/shop.t/records", token=a.site_token).status == 403
        for token in others:
            assert a.http("POST", "/v1/tokens", {"name": "x", "role": "standby"}, token=False, headers=bearer(token))[0] == 403
        await_team(a, b, access)
        a.command("access", "on", "--accept", "no-administrator")
    owner = a.command("token", "add", "team", "--role", "owner").stdout.strip()
    for token, statuses in (others[0], [200, 200]), (others[1], [403, 404]), (owner, [403, 404]):
        paths = "/v1/catalogue", "/v1/links/site/status"  # a backup needs the first
        assert [a.http("GET", path, token=False, headers=bearer(token))[0] for path in paths] == statuses, statuses
    a.command("access", "off")
    await_team(a, b, "off-again")


def test_many_pages_pass_through_both_controllers():
    with pair(SiteCluster, SiteCluster, both_ways=False) as (a, b):
        topics = [{"kind": "Topic", "name": f"t{i}", "team": "t",
                   "value": {"format": "json", "schema": {"description": os.urandom(40000).hex()}}} for i in range(30)]
        await_team(a, b, "t")
        a.change("POST", "/v1/apply", {"documents": topics})
        await_team(a, b, "u")
        copied = [d for d in b.http("GET", "/v1/catalogue")[1]["documents"] if d["kind"] != "Link"]
        assert copied == a.http("GET", "/v1/catalogue")[1]["documents"]


def test_records_outlive_the_primarys_disk_and_topic():
    with DirectoryStore() as store, pair(lambda: SiteNode(*store.flags)) as (a, b):
        for name in ("shop.tiered", "shop.gone"):
            a.make_topic(name, retention={"time": "7y", "local": "1s"})
            a.produce(name, ["{}"])
            b.await_records(a, name)
        a.command("delete", "topic", "shop.gone", "--now", "--accept", "loses-records")
        a.switch_over(b)
        retained = next(word for word in b.command("topic", "list", "--deleted").stdout.split() if word.startswith("deleted."))
        b.command("topic", "undelete", retained)
        a.await_records(b, retained)
        time.sleep(1.5)  # retention.local has passed
        assert b.records("shop.tiered", "%s") == a.records(retained, "%s") == ["{}"]
        assert "store" not in json.dumps(b.http("GET", "/v1/status")[1]["alarms"])


def test_personal_data_is_not_retained():
    def copies():
        found = subprocess.run(["grep", "-rl", "ann@example.com", b.base], capture_output=True, text=True, check=False)
        return found.stdout.split()

    with pair(SiteNode, SiteNode, "--governance", "optional") as (a, b):
        for name in ("shop.gone", "shop.stays"):
            a.make_topic(name, value={"format": "json", "schema": {"type": "object", "properties": {"id": {"type": "string"}}}},
                         mode="quarantine", index=["/id"], personal={"mode": "label", "fields": ["/id"], "subject": "/id"})
        a.produce("shop.gone", ['{"id": "ann@example.com"}', '["ann@example.com"]'])
        for name in ("shop.gone", "shop.gone.quarantine"):
            b.await_records(a, name)
        assert copies()
        a.command("delete", "topic", "shop.gone", "--now", "--accept", "loses-records")
        a.command("erase", "--subject", "ann@example.com", "--reference", "r", "--accept", "loses-records")
        assert not copies() and "deleted." not in b.command("topic", "list", "--deleted").stdout, copies()


def test_a_standby_forms_itself():
    with Named() as c:
        for n in (1, 2, 3):
            c.start(n, form_cluster="standby")
        c.cluster_of(1, 2, 3)
        assert c.get(2, "/v1/status")[1]["site"]["role"] == "standby"


if __name__ == "__main__":
    node.main(sys.modules[__name__])
