"""writ doctor on running nodes: the command, the route and the metrics agree, and a bundle has no secret or record."""
import contextlib
import json
import pathlib
import re
import socket
import subprocess
import sys
import tempfile

from support.events_node import EventsCluster, EventsNode
from support.releases import Upgraded
from support.standby_node import Site, SiteNode

from node import BINARY, ROOT, kcat_is_refused, main, wait

sys.path.insert(0, ROOT + "/tests/harness")
import certificates
from suites import needs, suite

CASE_DEFAULTS = suite("gate")
OBJECT = {"format": "json", "schema": {"type": "object", "required": ["id"], "properties": {"id": {"type": "integer"}}}}


def writ(n, *words, code=0, stdin=None):
    done = subprocess.run([BINARY, *words, "--data", n.data], input=stdin, capture_output=True, text=True, timeout=120, check=False)
    assert done.returncode == code, done
    return done.stdout


def findings(n, token=None):
    reply = n.events("GET", "/v1/findings", token=token or n.status["token"], admin=True)
    assert reply.status == 200, reply.body
    return reply.json


def names(n, code, token=None):
    return sorted({o["name"] for f in findings(n, token)["items"] if f["code"] == code for o in f["objects"]})


def metrics(n, at=None):
    return n.events("GET", "/metrics", at=at, admin=True).body.decode()


def counts(n, at):
    return {code: int(value) for code, value in re.findall(r'(?m)^writ_findings\{code="([^"]+)".* ([1-9]\d*)$', metrics(n, at))}


def address_of(owned):
    """A port of the test's own, which refuses connections."""
    owned.bind(("127.0.0.1", 0))
    return f"127.0.0.1:{owned.getsockname()[1]}"


def test_a_cluster_is_reviewed():
    with EventsCluster("--set", "rack=a", "--set", "default-partitions=%i", "--set", "group-initial-rebalance-delay=0ms",
                       "--set", "group-lag-interval=500ms") as c:
        c.make_topic("shop.cache", replicas=1)
        c.make_topic("shop.cache2", replicas=1)
        c.make_topic("shop.orders", value=OBJECT, mode="quarantine", retry=["1s"])
        c.change("PUT", "/v1/policies/root", {"replicas": {"min": 3}}, statuses=(200, 201))
        assert names(c, "policy.violated") == names(c, "replicas.one") == ["shop.cache", "shop.cache2"]
        assert names(c, "settings.differ") == ["default-partitions"]
        assert names(c, "replicas.one-rack") == ["shop.orders"] and names(c, "votes.one-rack") == ["cluster"]
        assert names(c, "listener.anonymous") == ["events-listen", "kafka"]
        assert names(c, "listener.plaintext") == ["admin-listen", "events-listen", "kafka"]
        assert names(c, "access.off") == names(c, "backup.missing") == ["cluster"]
        assert "Topic shop.cache: has one replica" in writ(c, "doctor") == writ(c, "doctor", "--check", code=1)
        wait(lambda: c.writ("status", "--check", check=False).returncode == 0)

        c.produce("shop.orders", ['{"id": 1}', '{"id": "x"}'])
        c.kcat("-L", "-t", "shop.orders.retry-1.billing", check=False)
        wait(lambda: c.http("GET", "/v1/topics/shop.orders.retry-1.billing")[0] == 200)
        assert names(c, "writes.anonymous") == ["shop.orders"]
        c.kcat("-L", "-t", "shop.orders.retry-1.billing-0", check=False)
        wait(lambda: c.http("GET", "/v1/topics/shop.orders.retry-1.billing-0")[0] == 200)
        readers = {"sink": ["shop.orders", "shop.orders.quarantine", "shop.orders.retry-1.billing"],
                   **{listener + suffix: ["shop.orders" + suffix]  # as Spring names its groups
                      for listener, suffix in (("billing", ".retry-1.billing"), ("billing", ".retry-1.billing-0"), ("copy", ".retry-1.billing"))}}
        with contextlib.ExitStack() as running:
            for group, topics in readers.items():
                reader = subprocess.Popen(["kcat", "-b", c.kafka, "-q", "-o", "beginning", "-G", group, *topics], stdout=subprocess.DEVNULL)
                running.callback(running.enter_context(reader).terminate)
            wait(lambda: all(f'"{group}"' in json.dumps(c.http("GET", "/v1/flows")[1]) for group in readers), 120)
            wait(lambda: names(c, "group.reads-quarantine") == ["sink"] and names(c, "group.reads-retries") == ["copy.retry-1.billing", "sink"], 120)

        writ(c, "doctor", "--finding", "replicas.none", code=1)
        writ(c, "doctor", "accept", "replicas.one", "shop.cache", code=2)
        writ(c, "doctor", "accept", "replicas.one", "--reason", "a cache", code=2)
        writ(c, "doctor", "accept", "replicas.one", "shop.orders", "--reason", "a cache", code=1)
        c.writ("doctor", "accept", "replicas.one", "shop.cache", "--reason", "a cache", at=3)
        assert names(c, "replicas.one") == ["shop.cache2"] and "a cache" in writ(c, "doctor", "--accepted")
        entry = c.http("GET", "/v1/audit?action=finding.accept")[1]["items"][0]
        assert entry["target"] == "Topic/shop.cache" and entry["detail"]["reason"] == "a cache", entry
        for length, status in (401, 422), (400, 204):  # the limit counts characters
            body = {"code": "replicas.one", "name": "shop.cache", "reason": "é" * length}
            assert c.http("POST", "/v1/findings/accept", body)[0] == status
        for at in 1, 2, 3:
            wait(lambda at=at: counts(c, at) == {f["code"]: f["total"] for f in json.loads(writ(c, "doctor", "-o", "json"))["items"]}, 120)

        c.call("kill", "3")
        assert 3 in [u["node"] for u in findings(c)["unknown"]] and "unknown: node 3 does not respond" in writ(c, "doctor")
        assert names(c, "replicas.one") == ["shop.cache2"]


@needs("previous release")
def test_kept_values_are_listed_with_their_lines():
    schema = {"type": "object", "properties": {"at": {"type": "string", "format": "date-time"}}}
    old = {"kind": "Topic", "name": "shop.old", "team": "shop", "partitions": 2, "value": {"format": "json", "schema": schema}}
    with Upgraded(3, "0.7.0") as c:
        c.change("POST", "/v1/apply", {"documents": [{"kind": "Team", "name": "shop"}, old]})
        c.restart_all()
        c.change("POST", "/v1/apply", {"documents": [{**old, "name": "shop.new"}]})
        told = writ(c, "doctor")
        for line in "replicas: 3", "value.formats: assert", "value: {compatibility: FULL}", "key: {partitioner: murmur2}":
            assert len(re.findall(f"shop.old.*{re.escape(line)}", told)) == 1, told
        assert "shop.new" not in told and "edition" not in told and "{formats: assert}" not in told, told

        c.change("POST", "/v1/apply", {"documents": [{**old, "key": {"partitioner": "murmur2"}}]})
        assert "partitioner" not in writ(c, "doctor")


def test_acceptances_are_restored():
    with EventsNode() as old:
        old.make_topic("shop.a", value={"format": "json", "schema": {}})
        writ(old, "doctor", "accept", "contract.weak", "--reason", "free-form")
        writ(old, "doctor", "accept", "listener.plaintext", "--all", "--reason", "loopback")
        writ(old, "backup", old.base + "/backup")
        assert not names(old, "backup.missing")
        with EventsNode() as new:
            writ(new, "restore", old.base + "/backup")
            assert findings(new)["accepted"] == findings(old)["accepted"] and not names(new, "contract.weak")
            writ(new, "doctor", "revoke", "contract.weak", "shop.a")
            assert names(new, "contract.weak") == ["shop.a"]
            writ(new, "doctor", "revoke", "contract.weak", "shop.a", code=1)


def test_expiries_and_who_sees_them():
    with tempfile.TemporaryDirectory() as directory, socket.socket() as source_port:
        folder, soon = pathlib.Path(directory), certificates.NOW + 5 * certificates.DAY
        root = certificates.Authority("root")
        root.write(folder, "server", "broker", until=soon)
        ending = certificates.pem(root.sign(certificates.subject("clients"), root.key.public_key(), soon, authority=True))
        (folder / "ca.crt").write_bytes(certificates.pem(root.certificate) + ending)
        with EventsNode("--set", "listener=secure=127.0.0.1:0 tls=on certificates=required", "--set", f"tls-key={folder}/server.key",
                        "--set", f"tls-certificate={folder}/server.crt", "--set", f"tls-client-ca={folder}/ca.crt") as n:
            n.make_topic("shop.secret", value={"format": "json", "schema": {}})
            n.make_topic("shop.public", value={"format": "json", "schema": {}})
            source = {"kind": "kafka", "servers": [address_of(source_port)], "tls": {"ca": ending.decode()}}
            n.change("PUT", "/v1/links/old", {"source": source, "topics": ["old.*"]}, statuses=(200, 201))
            limited = writ(n, "token", "add", "deployer", "--role", "owner", "--prefix", "shop.pub", "--expires", "2d").strip()
            writ(n, "token", "add", "lasting", "--role", "viewer")
            assert names(n, "certificate.expires") == ["tls-certificate", "tls-client-ca"]
            assert names(n, "link.expires") == ["old"] and names(n, "token.expires") == ["deployer"]
            assert "secure" not in names(n, "listener.anonymous") + names(n, "listener.plaintext")
            ends = dict(re.findall(r'(?m)^writ_expiry_seconds\{kind="(?:file|link-authority|token)",name="(.+)"\} (\S+)$', metrics(n)))
            assert sorted(ends) == ["ca.crt", "deployer", "lasting", "old", "tls-certificate", "tls-client-ca"], ends
            assert ends["old"] == ends["tls-certificate"] == ends["tls-client-ca"]
            (folder / "ca.crt").write_bytes(certificates.pem(root.certificate))
            assert names(n, "certificate.expires") == ["tls-certificate"]

            writ(n, "doctor", "accept", "contract.weak", "shop.secret", "--reason", "free-form")
            seen = findings(n, limited)
            assert names(n, "contract.weak", limited) == ["shop.public"] and seen["hidden"] > 0
            assert not re.search('shop.secret|deployer|"old"', json.dumps(seen)), seen
            body = json.dumps({"code": "contract.weak", "name": "shop.public", "reason": "mine"})
            assert n.events("POST", "/v1/findings/accept", body, token=limited, admin=True).status == 403
            assert n.events("GET", "/v1/nodes/1/diagnostics", token=limited, admin=True).status == 403
            assert "settings" not in n.events("GET", "/v1/findings?scope=node", token=limited, admin=True).json
            writ(n, "access", "on", "--accept", "no-administrator")
            assert "deployer" not in metrics(n) and not names(n, "access.off")


def test_a_bundle_has_no_secret_and_no_record():
    with socket.socket() as store, EventsNode(
            "--set", "log-level=debug", "--set", "listener=users=127.0.0.1:0 login=plain",
            "--set", "tier-store=s3://bucket/writ", "--set", f"tier-endpoint=http://{address_of(store)}",
            "--set", "tier-credentials-command=echo PLANTED-command >&2; exit 1") as n:
        n.make_topic("shop.orders", value=OBJECT)
        n.make_topic("shop.aside", value=OBJECT, mode="quarantine")
        token = writ(n, "token", "add", "ci", "--role", "viewer", "--expires", "1d").strip()
        writ(n, "user", "add", "alice", "--password-file", "-", stdin="PLANTED-password\n")
        for topic in "shop.orders", "shop.aside":
            lines = ['PLANTED-key:{"id": 1, "note": "PLANTED-valid"}', 'PLANTED-key:{"id": "PLANTED-invalid"}', "k:PLANTED-no-json"]
            n.produce(topic, lines, "-K", ":", "-H", "h=PLANTED-header", "-X", "linger.ms=500", check=False)
            n.events("POST", f"/v1/topics/{topic}/records", '{"id": "PLANTED-http"}', {"Content-Type": "application/json"})
        n.http("GET", "/v1/trace/PLANTED-id", headers={"X-Request-Id": "PLANTED-request"})
        n.http("DELETE", "/v1/join-tokens/PLANTED-token")
        users = next(one["address"] for one in n.http("GET", "/v1/status")[1]["listeners"])
        login = ["-X", "security.protocol=sasl_plaintext", "-X", "sasl.mechanism=PLAIN", "-X", "sasl.username=PLANTED-swapped",
                 "-X", "sasl.password=alice"]
        assert kcat_is_refused("user or password is wrong", "-b", users, *login)
        writ(n, "doctor", "accept", "access.off", "--reason", "PLANTED-reason")
        wait(lambda: "PLANTED" in writ(n, "logs", "--limit", "1000"))

        path = pathlib.Path(n.base, "bundle.json")
        writ(n, "doctor", "--bundle", str(path))
        text = path.read_text()
        for secret in "PLANTED", token, n.status["token"], "PRIVATE KEY":
            assert secret not in text, text[max(text.index(secret) - 300, 0):][:400]
        bundle = json.loads(text)
        own = bundle["nodes"][0]
        assert not bundle["missing"] and path.stat().st_mode & 0o077 == 0
        assert own["settings"]["log-level"] == "debug" and own["settings"]["tier-credentials-command"] == "(withheld)"
        assert 'writ_topic_rejected_records_total{topic="shop.orders"}' in own["metrics"]
        assert any(line["event"] == "api call" for line in own["log"])
        assert [line["seq"] for line in own["log"]] == sorted(line["seq"] for line in own["log"])
        assert "token.expires" in [f["code"] for f in bundle["findings"]["items"]]
        writ(n, "doctor", "--bundle", str(path), code=1)


def test_a_standby_that_has_copied_nothing():
    with SiteNode() as primary, SiteNode("--as-standby") as standby:
        assert "standby.empty" in writ(standby, "doctor") and "standby.empty" not in writ(primary, "doctor")
        standby.link_site(Site.admin_urls(primary), primary.standby_token())
        wait(lambda: "standby.empty" not in writ(standby, "doctor"))


if __name__ == "__main__":
    main(sys.modules[__name__])
