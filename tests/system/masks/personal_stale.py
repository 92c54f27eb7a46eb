"""A node or a site that cannot know the current rules: when it is cut off, and after a failover, a restore or a recovery."""
import json
import os
import subprocess
import sys
from typing import Any

from suites import suite
from support.kafka_messages import Connection
from support.link_node import LinkCluster, LinkNode
from support.site_proxy import Balancer
from support.standby_node import SiteNode, pair

import node

CASE_DEFAULTS = suite("gate")
NOT_LEADER = 6
GUARDED, PLAIN = "shop.guarded", "shop.plain"
RECORD = '{"id": "c-1", "email": "ann@example.org"}'
NOT_RECEIVED = "has not received this change"


def topic(name: str, **more: Any) -> dict[str, Any]:
    schema = {"type": "object", "properties": {"id": {"type": "string"}, "email": {"type": "string"}}, "additionalProperties": False}
    return {"kind": "Topic", "name": name, "team": "shop", "value": {"format": "json", "schema": schema}, "index": ["/id"], **more}


def apply(n: Any, *documents: dict[str, Any]) -> str:
    """Returns the command's standard error."""
    return str(n.command("apply", "-f", "-", stdin="\n---\n".join(map(json.dumps, documents))).stderr)


def fill(n: Any, **more: Any) -> None:
    apply(n, {"kind": "Team", "name": "shop"},
          {"kind": "Producer", "name": "web", "team": "shop", "topics": ["shop.*"], "principals": ["anonymous"]},
          {"kind": "Grant", "name": "clients", "principals": ["anonymous"], "operations": ["read", "write"], "topics": ["*"]},
          {"kind": "Grant", "name": "site", "principals": ["site"], "topics": ["*"], "personal": True},
          topic(GUARDED, **more), topic(PLAIN, **more))
    for name in GUARDED, PLAIN:
        n.produce(name, [RECORD])


def mask(n: Any) -> str:
    n.command("access", "on", "--accept", "no-administrator")
    return apply(n, topic(GUARDED, personal={"mode": "mask", "fields": ["/email"]}))


def fetch(n: Any, name: str, partition: int = 0) -> Any:
    """The records' bytes for an anonymous client, the error, or None if the connection is closed."""
    try:
        with Connection(n, address=n.status["nodes"][0]["kafka"]) as c:
            asked = {"topic": name, "partitions": [{"partition": partition, "partition_max_bytes": 1 << 20}]}
            got = c.call("Fetch", {"topics": [asked]}, 11)["responses"][0]["partitions"][0]
    except OSError:
        return None
    return got["error_code"] or got["records"]


def shows(n: Any, name: str, text: bytes) -> bool:
    got = fetch(n, name)
    return isinstance(got, bytes) and text in got


def is_masked(n: Any) -> bool:
    return shows(n, GUARDED, b"c-1") and not shows(n, GUARDED, b"ann@")


def trace(n: Any, token: str) -> bytes:
    return bytes(n.events("GET", "/v1/trace/c-1", token=token, admin=True).body)


def assert_unconfirmed(n: Any, name: str, token: str) -> None:
    assert fetch(n, name) in (NOT_LEADER, None)
    told = subprocess.run([node.BINARY, "read", name], env=os.environ | {"WRIT_SERVER": n.status["admin"][0], "WRIT_TOKEN": token},
                          capture_output=True, text=True, timeout=200, check=False)
    assert told.returncode == 1 and "writ restore --open" in told.stderr, told
    read = n.events("GET", f"/v1/topics/{name}/records?from=earliest")
    assert read.status == 503 and b"catalogue.unconfirmed" in read.body, read
    for path in f"/v1/topics/{name}/statement?partition=0&offset=0", f"/v1/topics/{name}/rejections?scope=node":
        reply = n.events("GET", path, token=token, admin=True)
        assert reply.status == 503 and b"catalogue.unconfirmed" in reply.body, (path, reply)
    assert b'"kind":"record","topic":"%s"' % name.encode() not in trace(n, token)


def viewer(n: Any) -> str:
    apply(n, {"kind": "Grant", "name": "eve", "principals": ["eve"], "operations": ["read", "describe"], "topics": ["*"], "cluster": True})
    return str(n.command("token", "add", "eve", "--role", "administrator", "--prefix", "shop.").stdout.strip())


def held_alarm(n: Any) -> str:
    return next((line for line in n.command("status", code=None).stdout.splitlines() if "is held" in line), "")


def through(*balancers: Balancer) -> Any:
    unused = iter(balancers)

    def route(site: SiteNode) -> list[str]:
        balancer = next(unused)
        balancer.targets = site.admin_urls()
        return [f"http://{balancer.address}"]

    return route


def test_a_standby_serves_only_under_a_lease() -> None:
    with Balancer() as to_a, Balancer() as to_b:
        route = through(to_a, to_b)
        with pair(SiteNode, SiteNode, "--governance", "on", route=route) as (a, b):
            fill(a)
            token = viewer(a)
            node.wait(lambda: shows(b, GUARDED, b"ann@") and shows(b, PLAIN, b"ann@"))
            node.wait(lambda: b'"kind":"record","topic":"%s"' % GUARDED.encode() in trace(b, token))
            to_a.is_stalled = True
            assert NOT_RECEIVED in mask(a)  # the standby does not even know of access control
            assert_unconfirmed(b, GUARDED, token)  # at once, because the command has waited
            assert fetch(b, PLAIN) in (NOT_LEADER, None) and b.inspect(PLAIN)

            to_a.is_stalled = False
            node.wait(lambda: is_masked(b))
            a.kill()
            node.wait(lambda: fetch(b, GUARDED) == NOT_LEADER)
            b.fail_over()
            node.wait(lambda: is_masked(b))


def test_a_standby_that_was_down_serves_no_revoked_token() -> None:
    with pair(SiteNode, SiteNode, "--governance", "on") as (a, b):
        fill(a)
        a.command("access", "on", "--accept", "no-administrator")
        reader, admin = (a.command("token", "add", role, "--role", role).stdout.strip() for role in ("consumer", "administrator"))

        def status(token: str, path: str, method: str = "GET") -> int:
            return int(b.events(method, path, token=token, admin=True).status)

        def reads(token: str) -> bool:
            return b"ann@" in b.events("GET", f"/v1/topics/{PLAIN}/records?from=earliest", token=token).body

        def assert_closed() -> None:
            assert not reads(reader) and not reads(admin) and status(reader, "/v1/topics") == 503
            assert [status(admin, path) for path in ("/v1/restore/catalogue", "/v1/audit", "/v1/status")] == [503, 503, 200]
            told = subprocess.run([node.BINARY, "read", PLAIN, "--from", "start"], capture_output=True, text=True, timeout=200, check=False,
                                  env=os.environ | {"WRIT_SERVER": b.status["admin"][0], "WRIT_TOKEN": admin})
            assert told.returncode == 1 and "ann@" not in told.stdout and "writ restore --open" in told.stderr, told

        node.wait(lambda: reads(reader) and reads(admin))
        b.kill()
        for name in "consumer", "administrator":
            a.command("token", "revoke", name)
        a.kill()
        b.start()
        assert_closed()
        assert "writ restore --open" in b.command("link", "failover", "site", "--accept", "loses-records").stderr
        assert_closed()
        assert fetch(b, PLAIN) is None and "failover" in held_alarm(b) and status(admin, "/v1/restore/hold", "DELETE") == 409
        b.command("token", "revoke", "consumer")
        b.command("restore", "--open")
        node.wait(lambda: shows(b, PLAIN, b"ann@") and reads(admin))  # the operator has not repeated that revocation
        assert not reads(reader) and not held_alarm(b)


def test_a_held_restore_admits_only_administrators() -> None:
    with LinkNode("--governance", "on") as old, LinkNode("--governance", "on") as n:
        fill(old)
        token = viewer(old)
        old.command("backup", f"{old.base}/b")
        assert "writ restore --open" in n.command("restore", f"{old.base}/b", "--hold").stderr
        n.kill()
        n.start()
        assert "clients are kept out" in held_alarm(n) and fetch(n, PLAIN) is None
        assert_unconfirmed(n, PLAIN, token)
        assert n.events("POST", f"/v1/topics/{PLAIN}/records", json.loads(RECORD)).status == 503
        assert n.events("DELETE", "/v1/restore/hold", token=token, admin=True).status == 403

        mask(n)
        assert "ann@" in n.command("read", PLAIN, "--from", "start").stdout
        n.command("erase", PLAIN, "--partition", "0", "--offsets", "0", "--reference", "r", "--accept", "loses-records")
        assert "Opened" in n.command("restore", "--open").stdout
        node.wait(lambda: is_masked(n))
        assert not held_alarm(n) and not shows(n, PLAIN, b"ann@")
        assert "Nothing was held" in n.command("restore", "--open").stdout


def test_changes_of_logins_wait_for_the_standby() -> None:
    with Balancer() as to_a, Balancer() as to_b, pair(SiteNode, SiteNode, "--governance", "on", route=through(to_a, to_b)) as (a, b):
        a.command("user", "add", "app")
        fill(a)
        node.wait(lambda: shows(b, GUARDED, b"ann@"))
        to_a.is_stalled = True
        assert NOT_RECEIVED in a.command("user", "passwd", "app").stderr
        assert fetch(b, GUARDED) in (NOT_LEADER, None)
        assert NOT_RECEIVED in a.command("user", "remove", "app").stderr
        assert NOT_RECEIVED in a.command("access", "on", "--accept", "no-administrator").stderr
        apply(a, topic("shop.people", personal={"mode": "mask", "pseudonyms": {"/id": "customer"}}))
        assert NOT_RECEIVED not in a.command("backup", f"{a.base}/b", "--secrets", "--passphrase-file", "-", stdin="words").stderr


def test_a_restore_holds_what_it_adds() -> None:
    with LinkNode("--governance", "on") as old, LinkNode("--governance", "on") as n:
        fill(old)
        token = viewer(old)
        old.command("backup", f"{old.base}/b")
        assert "writ restore --open" in n.command("restore", f"{old.base}/b").stderr
        assert fetch(n, PLAIN) is None  # an empty cluster is held whole
        assert_unconfirmed(n, GUARDED, token)
        n.command("restore", "--open")
        node.wait(lambda: shows(n, GUARDED, b"ann@"))

        old.command("access", "on", "--accept", "no-administrator")
        for name, other, flags in (PLAIN, GUARDED, ("--hold",)), (GUARDED, PLAIN, ()):  # only what the restore adds is held
            old.command("delete", "topic", name, "--now", "--accept", "loses-records")
            old.command("restore", f"{old.base}/b", "--beside", "--topic", name, *flags)
            if flags:
                assert_unconfirmed(old, name, token)
                assert shows(old, other, b"ann@") and "restored topics" in held_alarm(old)
                old.command("restore", "--open")
            node.wait(lambda name=name: shows(old, name, b"ann@"))

        apply(n, topic("shop.foreign"))  # the other cluster knows no later mask of this one
        n.produce("shop.foreign", [RECORD])
        n.command("backup", f"{n.base}/b")
        assert "restored topics are held" in old.command("restore", f"{n.base}/b", "--beside", "--topic", "shop.foreign").stderr
        assert_unconfirmed(old, "shop.foreign", token)
        old.command("restore", "--open")
        node.wait(lambda: shows(old, "shop.foreign", b"ann@"))


def test_only_its_own_later_backups_count_for_a_restored_cluster() -> None:
    with LinkNode("--governance", "on") as old, LinkNode("--governance", "on") as n:
        def is_covered(erasure: str) -> bool:
            report = json.loads(n.command("erase", "status", erasure, "--wait", "-o", "json").stdout)
            return not any(name.endswith(f"{n.base}/b") for name in report["awaited_backups"])

        fill(old)
        for name in PLAIN, GUARDED:
            old.command("erase", name, "--partition", "0", "--offsets", "0", "--reference", "r", "--accept", "loses-records")
            old.command("backup", f"{old.base}/{name}")
        n.command("restore", f"{old.base}/{PLAIN}")
        n.command("restore", "--open")
        assert "backup.missing" in n.command("doctor").stdout
        n.command("backup", f"{n.base}/b")
        assert is_covered("1") and "backup.missing" not in n.command("doctor").stdout

        n.command("restore", f"{old.base}/{PLAIN}", "--beside", "--erasures", f"{old.base}/{GUARDED}/erasures.json")
        assert not is_covered("2")
        n.command("backup", f"{n.base}/b")
        assert is_covered("2")


@suite("soak")
def test_long_a_cut_off_node_and_its_recovery() -> None:
    with LinkCluster("--governance", "on") as c:
        fill(c, replicas=3, partitions=3)
        c.command("access", "on", "--accept", "no-administrator")

        def serves(name: str) -> bool:
            return any(isinstance(fetch(c, name, partition), bytes) for partition in range(3))

        node.wait(lambda: serves(GUARDED) and serves(PLAIN))
        c.call("kill", "2", "3")
        node.wait(lambda: not serves(GUARDED))

        c.call("kill", "1")
        subprocess.run([node.BINARY, "recover", "--data", c.node(1)["data"], "--accept", "loses-records"], capture_output=True, timeout=200,
                       check=True)
        c.call("start", "1")
        node.wait(lambda: c.call("status") and c.node(1)["state"] == "up", 120)
        assert not serves(GUARDED) and c.http("GET", "/v1/restore/hold")[1]["cluster"] == "all"
        c.command("restore", "--open")
        node.wait(lambda: serves(GUARDED))


def test_long_a_cut_off_node_of_a_site_serves_nothing() -> None:
    with LinkCluster("--governance", "on") as c:
        fill(c, replicas=3, partitions=3)

        def serves() -> bool:
            return any(isinstance(fetch(c, PLAIN, partition), bytes) for partition in range(3))

        c.command("token", "add", "site", "--role", "standby")
        node.wait(serves)
        c.call("kill", "2", "3")
        node.wait(lambda: not serves())
        for_admin = [c.at(1, "GET", f"/v1/topics/{PLAIN}/records?partition={partition}")[1] for partition in range(3)]
        assert all(body.get("code") == "catalogue.unconfirmed" for body in for_admin), for_admin
        c.call("start", "2", "3")
        node.wait(lambda: "c-1" in c.command("read", PLAIN, code=None).stdout)


if __name__ == "__main__":
    node.main(sys.modules[__name__])
