"""Who somebody is at the admin API, what tokens may do, who did what; and the cluster's own secrets, which
change while clients go on."""
import base64
import contextlib
import json
import os
import pathlib
import resource
import signal
import socket
import struct
import subprocess
import sys
import tempfile
import threading
import time

from support.issuer import Issuer
from support.ports import free_address, port_stem
from support.three_nodes import Cluster

from node import BINARY, CHECK_SPEED, ROOT, Node, main, wait

sys.path.insert(0, os.path.join(ROOT, "tests", "harness"))
import certificates
from suites import suite

DOCUMENTS = """{kind: Team, name: shop}
---
{kind: Producer, name: shop, team: shop, topics: ["shop.*", "other.*"], principals: [anonymous]}
---
{kind: Topic, name: shop.orders, team: shop, value: {format: json, schema: {type: object}}}
---
{kind: Topic, name: other.orders, team: shop, value: {format: json, schema: {type: object}}}
"""
READER = """{kind: Grant, name: ann, principals: [ann], role: consumer, topics: ["shop.*"], groups: ["*"]}"""


def writ_as(c, token, *words, at=None, stdin=None):
    """With a token instead of the data folder: (exit code, output, errors)."""
    node = c.node(at) if at else c.me
    done = subprocess.run([BINARY, *words, "--server", node["admin"]], text=True, input=stdin,
                          env=dict(os.environ, WRIT_TOKEN=token), capture_output=True, timeout=60, check=False)
    return done.returncode, done.stdout, done.stderr


def token_add(c, name, *words):
    return c.writ("token", "add", name, *words).stdout.strip()


@contextlib.contextmanager
def shared():
    with Cluster() as c:
        yield c


@suite("gate")
def test_roles_count_on_all_nodes(c):
    c.writ("apply", "-f", "-", "--reason", "the first topics", stdin=DOCUMENTS)
    job = token_add(c, "job", "--role", "viewer", "--expires", "30d")
    team = token_add(c, "team", "--role", "owner", "--prefix", "shop.")
    c.produce("shop.orders", ["nonsense"], "-X", "message.timeout.ms=3000", check=False)
    c.produce("other.orders", ["nonsense"], "-X", "message.timeout.ms=3000", check=False)
    for n in 1, 2, 3:
        assert writ_as(c, job, "plan", "-f", "-", at=n, stdin=DOCUMENTS)[0] == 0
        code, _, why = writ_as(c, job, "delete", "topic", "shop.orders", "--accept", "loses-records", at=n)
        assert code == 1 and "access.denied" in why, why
        code, topics, _ = writ_as(c, team, "get", "topics", at=n)
        assert code == 0 and "shop.orders" in topics and "other.orders" not in topics, topics
        code, refused, _ = writ_as(c, team, "rejections", at=n)
        assert code == 0 and "shop.orders" in refused and "other.orders" not in refused, refused
        code, _, why = writ_as(c, team, "rejections", "--topic", "other.orders", at=n)
        assert code == 1 and 'lacks the permission "describe" on topic other.orders' in why, why
        code, _, why = writ_as(c, team, "audit", at=n)
        assert code == 1 and "access.denied" in why, why
    assert writ_as(c, team, "delete", "topic", "shop.orders", "--accept", "loses-records")[0] == 0
    code, _, why = writ_as(c, team, "delete", "topic", "other.orders")
    assert code == 1 and "access.denied" in why, why
    listed = c.writ("audit", "--limit", "1000").stdout
    for part in ("the first topics", "job", "access.denied", "Token/team"):
        assert part in listed, (part, listed)
    for action in "delete", "deleteTopic":  # a rejection is found by its action, and by its request
        [denied] = json.loads(c.writ("audit", "--action", action, "--target", "other.orders", "-o", "json").stdout)["items"]
        assert (denied["action"], denied["result"]) == ("delete", "refused"), denied
    assert not json.loads(c.writ("audit", "--action", "deleteTeam", "--target", "other.orders", "-o", "json").stdout)["items"]
    made = {topic: {e["target"]: e["detail"]["token"] for e in c.http("GET", f"/v1/audit?action=token.add&target={topic}")[1]["items"]}
            for topic in ("shop.orders", "other.orders")}
    assert (made["shop.orders"]["Token/team"]["topics"], "Token/team" in made["other.orders"]) == (["shop.*"], False), made
    assert '"role":"owner"' in c.writ("audit", "--target", "shop.orders").stderr
    assert "node.register" not in listed and "node.register" in c.writ("audit", "--all", "--limit", "1000").stdout
    written = c.writ("audit", "--all", "-o", "json").stdout
    path = os.path.join(c.base, "audit.json")
    for text, code in ((written, 0), (written.replace("shop.orders", "shop.orderz"), 1)):
        with open(path, "w", encoding="utf-8") as f:
            f.write(text)
        done = subprocess.run([BINARY, "audit", "verify", path], capture_output=True, text=True, check=False)
        assert done.returncode == code, done.stderr


def test_records_by_role():
    """writ read, redrive and backup do what the caller's role may, and else name the right that lacks."""
    with Cluster() as c:
        c.writ("apply", "-f", "-", stdin=DOCUMENTS.replace("team: shop, value", "team: shop, mode: quarantine, value"))
        c.produce("shop.orders", ["nonsense", '{"id": 1}'])
        c.produce("other.orders", ['{"id": 2}'])
        tokens = {role: token_add(c, role, "--role", role, "--prefix", "shop.") for role in ("consumer", "owner")}
        tokens.update({role: token_add(c, role, "--role", role) for role in ("viewer", "operator")})
        c.writ("user", "add", "ann", "--password-file", "-", stdin="words of ann")
        c.writ("apply", "-f", "-", stdin=READER)
        folder = os.path.join(c.base, "backup")
        for access in "off", "on":
            c.writ("access", access, *(("--accept", "no-administrator") if access == "on" else ()))
            tokens["ann"] = "ann:words of ann"
            may = [("consumer", "read", "shop.orders"), ("owner", "redrive", "shop.orders", "--dry-run"),
                   ("owner", "read", "shop.orders.quarantine"), ("operator", "backup", folder)]
            may += [("ann", "read", "shop.orders")] if access == "on" else []
            may_not = [("consumer", "read", "other.orders", '"describe" on topic other.orders'),
                       ("viewer", "read", "shop.orders", '"read" on topic shop.orders'),
                       ("operator", "read", "shop.orders", '"read" on topic shop.orders'),
                       ("consumer", "redrive", "shop.orders", '"alter" on topic shop.orders'),
                       ("consumer", "redrive", "shop.orders", "--dry-run", '"alter" on topic shop.orders'),
                       ("viewer", "backup", folder, '"alter" on cluster')]
            for n, (who, *words) in enumerate(may):
                code, out, why = writ_as(c, tokens[who], *words, at=1 + n % 3)
                assert code == 0 and (words[0] != "read" or '"id":1' in out or "nonsense" in out), (who, words, out, why)
            for n, (who, *words, lacks) in enumerate(may_not):
                code, out, why = writ_as(c, tokens[who], *words, at=1 + n % 3)
                assert code == 1 and lacks in why, (who, words, code, out, why)
        assert c.writ("read", "shop.orders.quarantine").stdout.count("nonsense") == 1  # a dry run stores nothing


@suite("gate")
def test_audit_finds_by_target():
    """What was refused, at either door, and groups that were deleted."""
    def text(words):
        return struct.pack(">h", len(words)) + words.encode()

    def found(target):
        items = json.loads(c.writ("audit", "--target", target, "-o", "json").stdout)["items"]
        return {(i["principal"], i["action"], i.get("code")) for i in items}

    with Cluster() as c:
        c.writ("apply", "-f", "-", stdin=DOCUMENTS + "---\n{kind: Team, name: billing, members: [bob]}")
        c.produce("shop.orders", ["{}"])
        for group in "by-nobody", "by-api":
            subprocess.run(["kcat", "-b", c.kafka, "-G", group, "-X", "auto.offset.reset=earliest", "-c", "1", "shop.orders"],
                           capture_output=True, timeout=120, check=True)
        for node in c.status["nodes"]:  # one is its coordinator
            kafka_says(node["kafka"], (42, 0, struct.pack(">i", 1) + text("by-nobody")))
        c.writ("delete", "group", "by-api", "--reason", "no longer used")
        wait(lambda: found("Group/by-api") == {("admin", "group.delete", None)})
        assert found("Group/by-nobody") == {("anonymous", "group.delete", None)}
        assert "by-nobody" not in c.writ("get", "groups").stdout
        assert "no longer used" in c.writ("audit", "--target", "Group/by-api").stdout

        c.writ("user", "add", "bob", "--password-file", "-", stdin="words of bob")
        c.writ("access", "on", "--accept", "no-administrator")
        folder = ("{kind: Producer, name: billing-new, team: billing}\n---\n"
                  "{kind: Grant, name: b-admin, principals: [bob], role: administrator}")
        for n in 1, 2, 3:  # the controller, and who pass it on
            assert writ_as(c, "bob:words of bob", "apply", "-f", "-", at=n, stdin=folder)[0] == 1
        assert found("Grant/b-admin") == found("b-admin") == {("bob", "apply", "owner.required")}
        assert not found("Producer/billing-new")
        for kind, refusal in ("proposal", "subject.refuse"), ("change", "change.refuse"):
            assert writ_as(c, "bob:words of bob", kind, "refuse", "7")[0] == 1
            assert [action for _, action, _ in found(kind.title() + "/7")] == [refusal]
        assert not found("Node/7")
        kafka_says(c.me["kafka"], (20, 1, struct.pack(">i", 1) + text("shop.orders") + struct.pack(">i", 1000)))
        wait(lambda: ("anonymous", "topic.delete", "TOPIC_AUTHORIZATION_FAILED") in found("Topic/shop.orders"))


@suite("gate")
def test_audit_has_who_hung_up():
    """A group that a user deletes is recorded, whether the client waits for the answer or not."""
    def frame(key, version, body):
        return struct.pack(">ihhih", 10 + len(body), key, version, 1, 0) + body

    address = free_address()
    with Node("--governance", "off", "--set", "group-initial-rebalance-delay=0s",
              "--set", f"listener=inside={address} login=scram-sha-256,plain") as n:
        assert n.http("PUT", "/v1/users/bob", {"password": "words of bob"})[0] < 300
        n.produce("t", ["1"])
        for group in b"waits", b"hangs-up":
            n.kcat("-G", group.decode(), "-X", "auto.offset.reset=earliest", "-c", "1", "t")
            with socket.create_connection(address.rsplit(":", 1), timeout=60) as s:
                for asked in frame(17, 1, b"\0\5PLAIN"), frame(36, 0, struct.pack(">i", 17) + b"\0bob\0words of bob"):
                    s.sendall(asked)
                    s.recv(struct.unpack(">i", s.recv(4, socket.MSG_WAITALL))[0], socket.MSG_WAITALL)
                s.sendall(frame(42, 0, struct.pack(">ih", 1, len(group)) + group))
                if group == b"waits":
                    s.recv(100)
            path = f"/v1/audit?target=Group/{group.decode()}"
            wait(lambda path=path: [i["principal"] for i in n.http("GET", path)[1]["items"]] == ["bob"])


def test_backup_has_tokens():
    """They come back, but not one that was revoked since; who shows an old one is told what became of it."""
    with Node() as old:
        def writ(n, *words, check=True):
            return subprocess.run([BINARY, *words, "--data", n.data], text=True, timeout=60, check=check,
                                  capture_output=True)

        def said(n, token):
            return n.http("GET", "/v1/topics", token=False, headers={"Authorization": f"Bearer {token}"})[1].get("detail", "")

        kept, lost, brief = (writ(old, "token", "add", name, "--role", "Viewer", "--expires", ends).stdout.strip()
                             for name, ends in (("kept", "30d"), ("lost", "never"), ("brief", "1s")))
        wrong = writ(old, "token", "add", "x", "--role", "reader", check=False).stderr
        assert "administrator, operator, owner, producer, consumer, auditor, viewer" in wrong, wrong
        wait(lambda: "the token brief expired on 20" in said(old, brief))
        folder = os.path.join(old.base, "backup")
        assert writ(old, "audit", "--action", "access.off").stderr == "None.\n"
        writ(old, "user", "add", "gone")
        writ(old, "backup", folder)
        writ(old, "user", "remove", "gone")
        assert "sha256" not in writ(old, "export").stdout and "sha256" not in writ(old, "token", "list", "-o", "json").stdout
        writ(old, "token", "revoke", "lost")
        assert "the token lost was revoked on 20" in said(old, lost)
        runs = writ(old, "token", "add", "runs", "--role", "operator").stdout.strip()
        code, _, why = writ_as(old, runs, "restore", folder, "--beside")
        assert code == 1 and 'runs lacks the permission "alter" on secret' in why, why
        told = writ(old, "restore", folder, "--beside").stderr
        assert "Token lost: it was removed after the backup" in told, told
        assert "gone" not in writ(old, "user", "list").stdout and "User gone: it was removed after the backup" in told, told
        assert said(old, kept) == "" and "was revoked" in said(old, lost)
        with Node() as new:
            told = writ(new, "restore", folder).stderr
            writ(new, "restore", "--open")
            assert ": kept, lost. If one was revoked after that" in told, told
            assert said(new, kept) == said(new, lost) == "" and "not valid for this cluster" in said(new, brief)


@suite("gate")
def test_revoked_everywhere(c):
    """From the answer to the revocation on no node takes the token. How long that answer takes is told."""
    took = []
    for i in range(20):
        token = token_add(c, f"t{i}", "--role", "viewer")
        assert all(asked(c, n, token) == 200 for n in (1, 2, 3))
        begun = time.monotonic()
        assert c.at(1 + i % 3, "DELETE", f"/v1/tokens/t{i}")[0] == 204
        took.append(time.monotonic() - begun)
        assert [asked(c, n, token) for n in (1, 2, 3)] == [401] * 3
    took.sort()
    print(f"revoked on all nodes in {took[10] * 1000:.0f} ms (median), {took[-1] * 1000:.0f} ms at most")
    assert took[5] < 1 or not CHECK_SPEED, took  # else it waits for leases


def asked(c, node, token):
    c.asked = c.node(node)
    try:
        return c.http("GET", "/v1/topics", token=False, headers={"Authorization": "Bearer " + token})[0]
    finally:
        c.asked = None


def restart_all(c):
    tool = f"'{ROOT}/deploy/dev-cluster'"
    c.writ("upgrade", "--restart", "--run",
           f"{tool} term {{id}} --dir '{c.dir}' >/dev/null && {tool} start {{id}} --dir '{c.dir}' >/dev/null",
           timeout=300)  # 15 s lie between two nodes
    c.call("status")
    wait(lambda: c.settled(3))


def token_of(node):
    """What its data folder has."""
    with open(os.path.join(node["data"], "token"), encoding="utf-8") as f:
        return f.read().strip()


def issuers(c):
    """Who has signed the certificate that each node shows to the others."""
    found = set()
    for n in c.status["nodes"]:
        with open(os.path.join(n["data"], "cluster.json"), encoding="utf-8") as f:
            certificate = json.load(f)["certificate"]
        done = subprocess.run(["openssl", "x509", "-noout", "-issuer"], input=certificate, text=True,
                              capture_output=True, check=True)
        found.add(done.stdout)
    return found


@suite("gate")
def test_secrets_change_in_service():
    """Another admin token and another authority while clients produce; they notice nothing."""
    sent, stop = [], threading.Event()
    with Cluster("--governance", "off") as c:
        c.create("load")

        def produce():
            while not stop.is_set():
                lines = [f"{len(sent)}-{i}" for i in range(100)]
                c.produce("load", lines, "-X", "enable.idempotence=true")
                sent.extend(lines)
        worker = threading.Thread(target=produce)
        worker.start()
        try:
            old = c.status["token"]
            own = [token_of(n) for n in c.status["nodes"]]
            new = c.writ("rotate", "token").stdout.strip()
            wait(lambda: not any(token_of(n) in own for n in c.status["nodes"]))
            renewed = [token_of(n) for n in c.status["nodes"]]
            assert {asked(c, n, t) for n in (1, 2, 3) for t in (old, new, *own, *renewed)} == {200}
            c.call("status")
            assert c.status["token"] == renewed[0]
            c.writ("rotate", "token", "--end-old")
            assert {asked(c, n, t) for n in (1, 2, 3) for t in (old, *own)} == {401}
            before = issuers(c)
            done = c.writ("rotate", "authority", timeout=240).stdout
            assert "Step 3 of 3: the old certificate authority is removed" in done, done
            after = issuers(c)
            assert len(before) == len(after) == 1 and before != after, (before, after)
            assert asked(c, 2, new) == 200
        finally:
            stop.set()
            worker.join()
        assert c.consume("load") == ["first", *sent], "records are lost, doubled or out of order"


def tls_files(folder):
    certificates.make(pathlib.Path(folder))
    return [word for key, name in (("tls-certificate", "server.crt"), ("tls-key", "server.key"))
            for word in ("--set", f"{key}={os.path.join(folder, name)}")]


def written(c):
    """All that the cluster writes: logs and what stands beside the catalogue in the folders."""
    for folder, _, files in os.walk(c.dir):
        if os.path.basename(folder) == "raft":
            continue  # the catalogue itself, which has the authority's key
        for name in files:
            if name not in ("token", "cluster.json", "dev-cluster.json", ".admin-token") and not name.endswith(".sock"):
                with open(os.path.join(folder, name), "rb") as f:
                    yield os.path.join(folder, name), f.read()


def kafka_says(address, *requests):
    """Requests of a login, as they are on the wire; what is answered does not matter."""
    with socket.create_connection(address.rsplit(":", 1), timeout=60) as s:
        for key, version, body in requests:
            frame = struct.pack(">hhih", key, version, 1, 1) + b"t" + body
            s.sendall(struct.pack(">i", len(frame)) + frame)
            if not s.recv(65536):
                return


def show_secrets(c, n, address, issuer, password):
    """Each way in which clients show one; what is marked stands for one in the wrong place."""
    secrets = {"JWT": issuer.token("ann"), "wrong JWT": issuer.token("ann", iss="http://127.0.0.1/"),
               "token in a URL": f"marked-in-url-{n}-0123456789", "SCRAM nonce": f"markednonce{n}0123456789",
               "SCRAM proof": base64.b64encode(b"marked proof %d of somebody......" % n).decode(),
               "basic authentication": base64.b64encode(f"alice:{password}".encode()).decode(),
               "wrong password": f"marked wrong password {n}"}
    wrong = base64.b64encode(f"alice:{secrets['wrong password']}".encode()).decode()
    c.asked = c.node(n)
    for field in ("Bearer " + secrets["JWT"], "Bearer " + secrets["wrong JWT"], "Basic " + wrong,
                  "Basic " + secrets["basic authentication"]):
        c.http("GET", f"/v1/topics?access_token={secrets['token in a URL']}", token=False, headers={"Authorization": field})
    c.asked = None

    def text(words):
        return struct.pack(">h", len(words)) + words.encode()

    def token(words):
        return struct.pack(">i", len(words)) + words.encode()

    nonce, proof = secrets["SCRAM nonce"], secrets["SCRAM proof"]
    kafka_says(address, (17, 1, text("SCRAM-SHA-256")), (36, 1, token(f"n,,n=alice,r={nonce}")),
               (36, 1, token(f"c=biws,r={nonce},p={proof}")))
    for jwt in "JWT", "wrong JWT":
        kafka_says(address, (17, 1, text("OAUTHBEARER")), (36, 1, token(f"n,,\x01auth=Bearer {secrets[jwt]}\x01\x01")))
    for words in password, secrets["wrong password"]:
        kafka_says(address, (17, 1, text("PLAIN")), (36, 1, token(f"\0alice\0{words}")))
    return {f"{name} at node {n}": secret for name, secret in secrets.items()}


def test_core_files_have_no_secrets():
    """A real one, where this machine writes them beside the process."""
    with tempfile.TemporaryDirectory(prefix="writ-core-") as folder:
        command = [BINARY, "serve", "--data", "data", "--kafka-listen", "127.0.0.1:0", "--admin-listen", "127.0.0.1:0"]
        with open(os.path.join(folder, "log"), "w", encoding="utf-8") as log, \
                subprocess.Popen(command, cwd=folder, stdout=log, stderr=log) as node:
            resource.prlimit(node.pid, resource.RLIMIT_CORE, (resource.RLIM_INFINITY, resource.RLIM_INFINITY))
            data = os.path.join(folder, "data")
            said = [BINARY, "user", "add", "alice", "--data", data]
            wait(lambda: subprocess.run([*said[:1], "status", "--data", data], capture_output=True, check=False).returncode == 0
                 and os.path.exists(os.path.join(data, "token")))
            wait(lambda: subprocess.run(said, capture_output=True, check=False).returncode == 0)
            with open(os.path.join(data, "token"), encoding="utf-8") as f:
                token = f.read().strip()
            with open(f"/proc/{node.pid}/mem", "rb") as memory, open(f"/proc/{node.pid}/maps", encoding="utf-8") as maps:
                assert in_memory(memory, maps, token.encode()), "the test looks for nothing"
            node.send_signal(signal.SIGSEGV)
            node.wait(timeout=60)
        cores = [name for name in os.listdir(folder) if name.startswith("core")]
        print("no core file on this machine" if not cores else f"{cores[0]}: "
              f"{os.path.getsize(os.path.join(folder, cores[0]))} bytes")
        for name in cores:
            with open(os.path.join(folder, name), "rb") as f:
                assert token.encode() not in f.read(), "the core file has the admin token"


def in_memory(memory, maps, secret):
    for line in maps:
        span, rights = line.split()[:2]
        if not rights.startswith("rw"):
            continue
        begin, end = (int(at, 16) for at in span.split("-"))
        memory.seek(begin)
        if secret in memory.read(end - begin):
            return True
    return False


@suite("gate")
def test_marked_secrets():
    """What must stay secret is in nothing that a cluster writes or tells."""
    base = port_stem()
    login = f"listener=inside=127.0.0.1:{base}%i login=plain,scram-sha-256,oauthbearer"
    with Issuer() as issuer, tempfile.TemporaryDirectory(prefix="writ-keys-") as keys, \
            Cluster("--set", login, "--set", f"oauth-issuer={issuer.url}", "--set", "oauth-audience=writ",
                    *tls_files(keys)) as c:
        secrets = {"admin token": c.status["token"], "node's token": token_of(c.me),
                   "named token": token_add(c, "job", "--role", "administrator"),
                   "password": c.writ("user", "add", "alice").stdout.strip(), "wrong token": "marked-wrong-token",
                   "join token": c.writ("node", "add").stdout.split(".")[1]}
        with open(os.path.join(c.me["data"], "cluster.json"), encoding="utf-8") as f:
            own = json.load(f)
        secrets |= {n: own[n].splitlines()[1] if "\n" in own[n] else own[n] for n in ("key", "ca_key", "link_secret")}
        with open(os.path.join(keys, "server.key"), encoding="utf-8") as f:
            secrets["key of clients' TLS"] = f.read().splitlines()[1]
        told = []
        for n in 1, 2, 3:
            assert asked(c, n, secrets["wrong token"]) == 401
            secrets |= show_secrets(c, n, f"127.0.0.1:{base}{n}", issuer, secrets["password"])
            for path in ("/metrics", "/healthz", "/v1/status", "/v1/catalogue", "/v1/tokens", "/v1/nodes", "/v1/audit",
                         "/v1/audit/refused", "/v1/asyncapi.json"):
                status, answer, _ = c.at(n, "GET", path)
                assert status == 200, (path, status)
                told.append((path, json.dumps(answer).encode()))
            with open(f"/proc/{c.node(n)['pid']}/coredump_filter", encoding="utf-8") as f:
                assert int(f.read(), 16) == 0, "a core file would have the process's memory"
        new = c.writ("rotate", "token").stdout.strip()
        secrets["next admin token"] = new
        time.sleep(1)
        for where, text in [*told, *written(c)]:
            for name, secret in secrets.items():
                assert len(secret) > 15 and secret.encode() not in text, f"the {name} is in {where}"


if __name__ == "__main__":
    main(sys.modules[__name__])
