"""Who may do what, on three processes: what is revoked is refused everywhere at once, also while a node is
away, and by that one when it is back. Prints how long that took."""
import json
import os
import socket
import struct
import subprocess
import sys
import threading
import time
from typing import Any

from suites import suite
from support.ports import free_address
from support.three_nodes import Cluster
from support.users import PASSWORD, ask, user, writ, writ_as

from node import BINARY, Node, main, wait

CASE_DEFAULTS = suite("gate")
HEARTBEAT, REFUSED = 12, 30
ROUNDS = int(os.environ.get("RIGHTS_ROUNDS", "20"))


def text(value: str) -> bytes:
    return struct.pack(">h", len(value)) + value.encode()


class Asker(threading.Thread):
    """Asks one node again and again for what needs the right to read a group; notes when it last might."""

    def __init__(self, address: str) -> None:
        super().__init__(daemon=True)
        host, port = address.rsplit(":", 1)
        self.socket = socket.create_connection((host, int(port)), 10)
        self.last_allowed, self.last_refused, self.ends = 0.0, 0.0, False
        self.start()

    def run(self) -> None:
        request = struct.pack(">hhi", HEARTBEAT, 0, 7) + text("asker") + text("g") + struct.pack(">i", 1) + text("m")
        with self.socket, self.socket.makefile("rb") as answers:
            while not self.ends:
                asked = time.monotonic()
                try:
                    self.socket.sendall(struct.pack(">i", len(request)) + request)
                    code = struct.unpack(">iih", answers.read(10))[2]
                except (OSError, struct.error):
                    return  # the node was killed
                if code == REFUSED:
                    self.last_refused = asked
                else:
                    self.last_allowed = asked
                time.sleep(0.001)


def give(c: Any) -> None:
    status, body, _ = c.http("PUT", "/v1/grants/readers", {
        "principals": ["anonymous"], "role": "consumer", "topics": ["*"], "groups": ["g"]})
    assert status in (200, 201), body


def revoke(c: Any) -> float:
    began = time.monotonic()
    status, body, _ = c.http("DELETE", "/v1/grants/readers")
    assert status == 204, body
    return began


def change_passwords(c: Any) -> list[float]:
    """Asked of each node in turn; the answer comes when all nodes have it."""
    took = []
    for i in range(ROUNDS):
        began = time.monotonic()
        status, body, _ = c.at(i % 3 + 1, "PUT", "/v1/users/ann", {"password": f"correct horse {i}"})
        took.append((time.monotonic() - began) * 1000)
        assert status == 200, body
    return took


def told(took: list[float]) -> dict[str, float]:
    took.sort()
    return {"median": round(took[len(took) // 2], 1), "p99": round(took[len(took) * 99 // 100], 1), "largest": round(took[-1], 1)}


def begin(c: Any) -> None:
    said = writ(c, "access", "on", check=False)
    assert said.returncode == 1 and "no-administrator" in said.stderr, said
    status, body, _ = c.http("PUT", "/v1/grants/admins", {"principals": ["ada"], "role": "administrator"})
    assert status == 201, body
    give(c)
    writ(c, "access", "on")


def test_revoked() -> None:
    with Cluster("--governance", "off") as c:
        begin(c)
        askers = [Asker(n["kafka"]) for n in c.status["nodes"]]
        took = []
        for _ in range(ROUNDS):
            wait(lambda: all(a.last_allowed > a.last_refused for a in askers))
            began = revoke(c)
            answered = time.monotonic()
            wait(lambda answered=answered: all(a.last_refused > answered for a in askers))
            assert all(a.last_refused > a.last_allowed for a in askers), "somebody is still let in"
            late = max(a.last_allowed for a in askers)
            assert late <= answered, "who revokes is answered when every node refuses"
            took.append(max(0.0, late - began) * 1000)
            give(c)
        print(json.dumps({"revoked_refused_everywhere_ms": told(took), "password_changed_everywhere_ms": told(change_passwords(c))}))

        c.call("kill", "3")
        revoke(c)
        answered = time.monotonic()
        wait(lambda: all(a.last_refused > answered for a in askers[:2]))
        assert all(a.last_allowed <= answered for a in askers[:2])
        c.call("start", "3", "--wait")
        back = Asker(c.status["nodes"][2]["kafka"])
        wait(lambda: back.last_refused > 0)
        assert back.last_allowed == 0, "a node that comes back lets nobody in whose right is gone"

        writ(c, "access", "off")
        wait(lambda: all(a.last_allowed > a.last_refused for a in (*askers[:2], back)))
        said = writ(c, "access", "preview", "-o", "json").stdout
        assert any(i["name"] == "g" and i["principal"] == "anonymous" for i in json.loads(said)["items"]), said
        for asker in (*askers, back):
            asker.ends = True


def test_what_the_cluster_does_itself() -> None:
    """Quarantine, and commands with the cluster's token, need no grant."""
    documents = [
        {"kind": "Team", "name": "t"},
        {"kind": "Producer", "name": "p", "team": "t", "topics": ["x"], "principals": ["anonymous"]},
        {"kind": "Topic", "name": "x", "team": "t", "mode": "quarantine",
         "value": {"format": "json", "schema": {"type": "object"}}},
        {"kind": "Grant", "name": "admins", "principals": ["ada"], "role": "administrator"}]
    with Node() as n:
        status, body, _ = n.http("POST", "/v1/apply", {"documents": documents})
        assert status == 200, body
        writ(n, "access", "on")
        n.produce("x", ["{}", "7", "{}"])
        assert writ(n, "read", "x").stdout.count("{}") == 2
        wait(lambda: "7" in writ(n, "read", "x.quarantine").stdout)
        refused = n.kcat("-C", "-t", "x", "-e", "-q", check=False)
        assert "authorization" in refused.stderr, refused

        n.call("term", "1")  # what clients did is known after a restart, too
        n.call("start", "1", "--wait")
        told = json.loads(writ(n, "access", "preview", "-o", "json").stdout)
        assert any(i["name"] == "x" and i["operation"] == "read" for i in told["items"]), told


def test_a_contract_asks_more() -> None:
    """Who has the right to write, and is no principal of a producer, is told before his records are refused."""
    documents = [
        {"kind": "Team", "name": "t"},
        {"kind": "Producer", "name": "p", "team": "t", "topics": ["x"], "principals": ["anonymous"]},
        {"kind": "Topic", "name": "x", "team": "t", "value": {"format": "json", "schema": {"type": "object"}}},
        {"kind": "Grant", "name": "g", "principals": ["ada", "anonymous"], "role": "producer", "topics": ["*"]}]
    with Node() as n:
        status, body, _ = n.http("POST", "/v1/apply", {"documents": documents})
        assert status == 200, body
        assert "the principals of a Producer" in writ(n, "can", "ada", "write", "x").stdout
        for principal, topic in (("anonymous", "x"), ("ada", "y")):
            assert "Producer" not in writ(n, "can", principal, "write", topic).stdout


def test_a_job_plans_for_others() -> None:
    """A viewer's token belongs to no team: what it plans is judged as if the topic's team had asked."""
    topic = {"kind": "Topic", "name": "x", "team": "t", "value": {"format": "bytes"}}
    with Node() as n:
        status, body, _ = n.http("POST", "/v1/apply", {"documents": [
            {"kind": "Team", "name": "t"}, topic,
            {"kind": "Grant", "name": "admins", "principals": ["ada"], "role": "administrator"}]})
        assert status == 200, body
        writ(n, "access", "on")
        tokens = [writ(n, "token", "add", role, "--role", role).stdout.strip() for role in ("viewer", "owner")]
        asked = json.dumps({**topic, "description": "changed"})
        for token, word, code in ((tokens[0], "plan", 0), (tokens[0], "apply", 1), (tokens[1], "plan", 1)):
            done = subprocess.run([BINARY, word, "-f", "-", "--server", n.me["admin"]], input=asked, text=True,
                                  env=dict(os.environ, WRIT_TOKEN=token), capture_output=True, timeout=60, check=False)
            assert done.returncode == code, (word, done)


def test_a_team_and_the_topics_of_others() -> None:
    """Lists have what one may see; a plan tells what an apply would refuse, and both name it."""
    def topic(name: str, team: str) -> dict[str, Any]:
        return {"kind": "Topic", "name": name, "team": team, "value": {"format": "json", "schema": {"type": "object"}}}
    with Node() as n:
        status, body, _ = n.http("POST", "/v1/apply", {"documents": [
            {"kind": "Team", "name": "pay", "members": ["bob"]}, {"kind": "Team", "name": "shop", "members": ["ann"]},
            topic("pay.a", "pay"), topic("pay.b", "shop"), topic("shop.a", "shop"),
            {"kind": "Producer", "name": "till", "team": "pay", "topics": ["pay.a"], "principals": ["anonymous"]},
            {"kind": "Grant", "name": "admins", "principals": ["ada"], "role": "administrator"}]})
        assert status == 200, body
        n.produce("pay.a", ["{}"])
        writ(n, "access", "on")
        bob = dict(os.environ, WRIT_SERVER=n.me["admin"], WRIT_TOKEN=writ(
            n, "token", "add", "bob", "--role", "owner", "--prefix", "pay.").stdout.strip())

        def by_bob(*words: str, documents: Any = None) -> str:
            done = subprocess.run([BINARY, *words], input=json.dumps(documents), env=bob, capture_output=True, text=True,
                                  timeout=60, check=False)
            assert done.returncode == 1, (words, done)
            return done.stderr + done.stdout

        for word in ("plan", "apply"):
            said = by_bob(word, "-f", "-", "--prune", "--scope", "pay", documents=topic("pay.a", "pay"))
            assert "the team shop, which owns the Topic pay.b" in said, said
        header = {"Authorization": f"Bearer {bob['WRIT_TOKEN']}"}
        assert n.http("GET", "/subjects", token=False, headers=header)[1] == ["pay.a-value", "pay.b-value"]
        said = by_bob("apply", "-f", "-", documents={"kind": "Producer", "name": "p", "team": "pay", "topics": ["pay.b"]})
        assert "writ change accept 1" in said, said
        bob["WRIT_TOKEN"] = writ(n, "token", "add", "vic", "--role", "viewer").stdout.strip()
        said = by_bob("plan", "-f", "-", "--sample", "9", documents=topic("pay.a", "pay") | {"value": {
            "format": "json", "schema": {"type": "object", "title": "A"}}})
        assert 'lack the permission "read"' in said and "/value/schema" in said, "the plan is shown without the sample: " + said
        other = writ(n, "token", "add", "eve", "--role", "owner", "--prefix", "eve.").stdout.strip()
        assert n.http("GET", "/v1/changes/1", token=False, headers={"Authorization": f"Bearer {other}"})[0] == 404
        assert n.http("GET", "/v1/changes/1", token=False, headers=header)[0] == 200
        writ(n, "token", "revoke", "bob")
        assert "change.token-ended" in writ(n, "change", "accept", "1", check=False).stderr


def test_who_is_refused_is_told() -> None:
    """Also when a client is not even told where the topic or its group is, and so never asks for records."""
    with Node("--governance", "off") as n:
        n.produce("mine", ["1"])
        assert n.http("PUT", "/v1/grants/admins", {"principals": ["ada"], "role": "administrator"})[0] == 201
        writ(n, "access", "on")
        assert "1" in writ(n, "read", "mine").stdout
        job = writ(n, "token", "add", "job", "--role", "consumer").stdout.strip()
        done = subprocess.run([BINARY, "read", "mine", "--server", n.me["admin"]], env=dict(os.environ, WRIT_TOKEN=job),
                              capture_output=True, text=True, timeout=60, check=False)
        assert "1" in done.stdout, done
        n.kcat("-P", "-t", "mine", "-X", "message.timeout.ms=3000", stdin="2", check=False)
        n.kcat("-G", "billing", "mine", "-e", check=False)
        assert "No client without a login" not in writ(n, "access", "preview").stdout
        items = json.loads(writ(n, "access", "preview", "-o", "json").stdout)["items"]
        told = {(i["resource"], i["name"]) for i in items}
        assert {i["principal"] for i in items} == {"anonymous"}, "tokens need no grant"
        assert {("topic", "mine"), ("group", "billing")} <= told, told
        everything = {"principals": ["anonymous"], "role": "owner", "topics": ["*"], "groups": ["*"]}
        assert n.http("PUT", "/v1/grants/all", everything)[0] == 201
        said = writ(n, "access", "preview").stdout
        assert "without a login (anonymous) was last active at 20" in said, "it still comes"


def company(n: Any, *more: dict[str, Any]) -> None:
    """Access is on: ada administers, olga is the team shop, bob the team billing, till an application."""
    def topic(name: str, **fields: str) -> dict[str, Any]:
        return {"kind": "Topic", "name": name, "team": "shop", "value": {"format": "json", "schema": {"type": "object"}}, **fields}
    status, body, _ = n.http("POST", "/v1/apply", {"documents": [
        {"kind": "Team", "name": "shop", "members": ["olga"]}, {"kind": "Team", "name": "billing", "members": ["bob"]},
        topic("shop.orders", mode="quarantine"), topic("web.clicks"),
        {"kind": "Producer", "name": "till", "team": "shop", "topics": ["shop.orders"], "principals": ["till", "anonymous"]},
        {"kind": "Grant", "name": "admins", "principals": ["ada"], "role": "administrator"}, *more]})
    assert status == 200, body
    for name in ("ada", "olga", "bob", "till"):
        assert n.http("PUT", f"/v1/users/{name}", {"password": PASSWORD})[0] == 200
    writ(n, "access", "on")


def token(n: Any, name: str, role: str, prefix: str, *more: str) -> str:
    return writ(n, "token", "add", name, "--role", role, "--prefix", prefix, *more).stdout.strip()


def test_the_registry_is_no_teams() -> None:
    mode, level = {"mode": "READWRITE"}, {"compatibility": "NONE"}
    whole = [("PUT", "/mode", mode), ("PUT", "/config", level), ("DELETE", "/mode", None), ("DELETE", "/config", None),
             ("PUT", "/contexts/dev/mode", mode), ("PUT", "/mode/:.dev:", mode), ("PUT", "/config/:.dev:", level),
             ("PUT", "/mode/free-value", mode), ("PUT", "/config/free-value", level)]
    with Node() as n:
        company(n)
        held = token(n, "held", "owner", "shop.")
        for who, wanted in ((user("bob"), 403), (held, 403), (user("ada"), 200)):
            for call in whole:
                assert ask(n, who, *call)[0] == wanted, (who, call)
        assert ask(n, held, "PUT", "/mode/shop.free-value", mode)[0] == 200
        writ(n, "access", "off")
        assert ask(n, held, "PUT", "/mode", mode)[0] == 403


def test_a_token_stays_within_its_prefix() -> None:
    """Also where whom it stands for may do more."""
    def producer(name: str, topic: str) -> dict[str, Any]:
        return {"kind": "Producer", "name": name, "team": "shop", "topics": [topic]}
    grant = {"kind": "Grant", "name": "g", "principals": ["eve"], "operations": ["read"], "topics": ["web.clicks"]}
    with Node() as n:
        company(n, producer("old.web", "web.clicks"), producer("own.shop", "shop.orders"))
        held = token(n, "held", "owner", "shop.", "--principal", "olga")
        for document in ({"kind": "Team", "name": "shop", "members": ["olga", "eve"]}, grant,
                         producer("p", "web.clicks"), producer("old.web", "shop.orders")):
            assert ask(n, held, "POST", "/v1/apply", {"documents": [document]})[0] == 403, document
        assert ask(n, held, "DELETE", "/v1/producers/old.web")[0] == 403
        for scope, allowed in (("old.", False), ("own.", True)):
            said = ask(n, held, "POST", "/v1/apply", {"documents": [producer("p", "shop.orders")], "prune": True, "scope": scope})
            assert (said[0] == 200) == allowed, said
        assert ask(n, user("bob"), "POST", "/v1/apply", {"documents": [grant]})[1]["code"] == "change.waits"
        assert ask(n, held, "GET", "/v1/changes")[1]["items"] == []
        assert ask(n, held, "POST", "/v1/changes/1/accept")[0] == 403
        assert ask(n, held, "POST", "/v1/changes/1/refuse")[0] == 404
        assert ask(n, user("olga"), "POST", "/v1/changes/1/accept")[0] == 200


def test_a_token_sees_its_groups_and_traffic() -> None:
    with Node() as n:
        company(n, {"kind": "Grant", "name": "g", "principals": ["anonymous"], "role": "consumer", "topics": ["*"], "groups": ["*"]})
        n.produce("shop.orders", ["{}"])
        for group in ("reports", "web.readers"):
            n.kcat("-C", "-t", "shop.orders", "-o", "stored", "-X", f"group.id={group}", "-X", "auto.offset.reset=earliest", "-e")
        held, viewer = token(n, "held", "owner", "web."), writ(n, "token", "add", "v", "--role", "viewer").stdout.strip()
        for state in ("on", "off"):
            writ(n, "access", state)
            for who, groups in ((held, ["web.readers"]), (viewer, ["reports", "web.readers"])):
                assert [g["name"] for g in ask(n, who, "GET", "/v1/groups")[1]["items"]] == groups, (state, groups)
            assert ask(n, held, "GET", "/v1/groups/reports")[0] == 403
            assert ask(n, held, "DELETE", "/v1/groups/reports")[0] == 403
            assert {i["name"] for i in ask(n, held, "GET", "/v1/access/preview?scope=node")[1]["items"]} == {"web.readers"}
        writ(n, "delete", "grant", "g")
        for who, names in ((held, {"web.readers"}), (viewer, {"web.readers", "reports", "shop.orders"})):
            assert {i["name"] for i in ask(n, who, "GET", "/v1/access/preview")[1]["items"]} == names


def test_a_team_has_its_quarantine() -> None:
    with Node() as n:
        company(n)
        n.produce("shop.orders", ["777"])
        wait(lambda: "777" in writ(n, "read", "shop.orders.quarantine").stdout)
        assert "777" in writ_as(n, user("olga"), "read", "shop.orders.quarantine").stdout
        assert writ_as(n, user("bob"), "read", "shop.orders.quarantine").returncode != 0
        rights = ask(n, user("olga"), "GET", "/v1/topics/shop.orders.quarantine/rights")[1]["items"]
        assert {"kind": "Team", "name": "shop"} in [r["document"] for r in rights], rights
        assert n.http("PUT", "/v1/topics/shop.orders", {"team": "shop", "mode": "off", "value": {
            "format": "json", "schema": {"type": "object"}}})[0] == 200
        done = writ_as(n, user("olga"), "redrive", "shop.orders")
        assert done.returncode == 0, done
        assert "777" in writ(n, "read", "shop.orders").stdout


def test_the_last_administrator_stays() -> None:
    with Node() as n:
        company(n, {"kind": "Grant", "name": "more", "principals": ["bob"], "role": "administrator", "hosts": ["127.0.0.1"]})
        deny = {"principals": ["ada"], "effect": "deny", "role": "owner", "topics": ["shop.orders"]}
        assert ask(n, user("olga"), "PUT", "/v1/grants/not-ada", deny)[0] == 201
        assert ask(n, user("ada"), "DELETE", "/v1/grants/not-ada")[0] == 204, "a team denies its topic, and no more"
        deny = {"principals": ["bob"], "effect": "deny", "role": "administrator"}
        assert ask(n, user("bob"), "PUT", "/v1/grants/not-bob", deny)[0] == 201
        assert n.http("GET", "/v1/access")[1]["administrators"] == ["ada"]
        said = writ_as(n, user("ada"), "user", "remove", "ada")
        assert said.returncode == 1 and "no-administrator" in said.stderr, said
        writ(n, "user", "remove", "bob")
        assert "appoint another administrator" in writ_as(n, user("ada"), "user", "remove", "ada", "--accept", "no-administrator").stderr


def test_who_proposes_sees_the_proposal() -> None:
    schema = {"schemaType": "JSON", "schema": json.dumps({"type": "object", "title": "Order"})}
    with Node() as n:
        company(n)
        status, body = ask(n, user("till"), "POST", "/subjects/shop.orders-value/versions", schema)
        assert status == 422 and "writ proposal show 1" in body["message"], body
        said = writ_as(n, user("till"), "proposal", "show", "1")
        assert said.returncode == 0 and "Order" in said.stdout, said
        assert "shop.orders" in writ_as(n, user("till"), "proposal", "list").stdout
        for word in ("accept", "refuse"):
            assert ask(n, user("till"), "POST", f"/v1/proposals/1/{word}")[0] == 403
        assert ask(n, user("bob"), "GET", "/v1/proposals/1")[0] == 404


def test_everybody_asks_about_itself() -> None:
    address = free_address()
    with Node("--set", f"listener=inside={address} login=plain") as n:
        company(n)
        for name in ("till", "bob"):
            settings = ("security.protocol=sasl_plaintext", "sasl.mechanism=PLAIN", f"sasl.username={name}", f"sasl.password={PASSWORD}")
            done = subprocess.run(["kcat", "-b", address, "-P", "-t", "web.clicks", *(w for s in settings for w in ("-X", s))],
                                  input="{}", capture_output=True, text=True, timeout=60, check=False)
            assert "authorization failed" in done.stderr, done
        said = writ_as(n, user("till"), "can", "till", "write", "web.clicks")
        assert "no: no grant" in said.stdout, said
        assert ask(n, user("till"), "GET", "/v1/access/can?principal=bob&name=web.clicks")[0] == 403
        for who, principals in (("till", {"till"}), ("bob", {"bob"}), ("olga", {"till", "bob"})):
            items = ask(n, user(who), "GET", "/v1/access/preview")[1]["items"]
            assert {i["principal"] for i in items if i["name"] == "web.clicks"} == principals, (who, items)


if __name__ == "__main__":
    main(sys.modules[__name__])
