"""Logins of Kafka clients: who gets in at which listener, on three nodes of which one is killed; users in
backups."""
import base64
import http.client
import os
import subprocess
import sys
from typing import Any

from suites import suite
from support.ports import port_stem
from support.three_nodes import Cluster

import node

CASE_DEFAULTS = suite("gate")
LOGIN = "login=plain,scram-sha-256,scram-sha-512"


def settings(password: str, mechanism: str) -> list[str]:
    login = {"security.protocol": "sasl_plaintext", "sasl.mechanism": mechanism, "sasl.username": "alice",
             "sasl.password": password, "message.timeout.ms": "20000"}
    return [w for k, v in login.items() for w in ("-X", f"{k}={v}")]


def kcat(servers: str, password: str, mechanism: str, *words: str, stdin: str = "") -> Any:
    return subprocess.run(["kcat", "-b", servers, *settings(password, mechanism), *words], input=stdin, text=True, timeout=60,
                          capture_output=True, check=False)


def gets_in(server: str, password: str) -> bool:
    return kcat(server, password, "PLAIN", "-L", "-m", "10").returncode == 0


def is_refused(server: str, password: str, mechanism: str = "PLAIN") -> bool:
    return bool(node.kcat_is_refused("user or password is wrong", "-b", server, *settings(password, mechanism)))


def test_logins_while_a_node_dies() -> None:
    base = port_stem()
    servers = ",".join(f"127.0.0.1:{base}{i}" for i in (1, 2, 3))
    with Cluster("--governance", "off", "--set", f"listener=inside=127.0.0.1:{base}%i {LOGIN}") as c:
        password = c.writ("user", "add", "alice").stdout.strip()
        again = c.writ("user", "add", "alice", check=False)
        assert again.returncode and "already exists" in again.stderr, again
        missing = c.writ("user", "passwd", "bob", check=False)
        assert missing.returncode and "no user named bob" in missing.stderr, missing
        for i, mechanism in enumerate(("PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512")):
            done = kcat(servers, password, mechanism, "-P", "-t", "logins", stdin=f"{i}\n")
            assert done.returncode == 0, done
        assert is_refused(servers, "wrong", "SCRAM-SHA-512")
        nobody = subprocess.run(["kcat", "-b", servers, "-L", "-m", "1"], capture_output=True, check=False)
        assert nobody.returncode, nobody
        c.call("kill", "2")
        done = kcat(servers, password, "SCRAM-SHA-512", "-C", "-t", "logins", "-e", "-q")
        assert sorted(done.stdout.split()) == ["0", "1", "2"], done
        c.call("start", "2", "--wait")
        new = c.writ("user", "passwd", "alice").stdout.strip()
        for server in servers.split(","):
            assert is_refused(server, password)
            assert gets_in(server, new)
        audit = c.writ("audit", "-o", "json").stdout
        assert "user.password" in audit and new not in audit and password not in audit
        c.writ("user", "remove", "alice")
        assert all(is_refused(server, new) for server in servers.split(","))


@suite("quick")
def test_backup_has_users() -> None:
    """And whether rights count: what comes back is not open to everybody."""
    port = port_stem() * 10 + 1
    listener = ("--governance", "off", "--set", f"listener=inside=127.0.0.1:{port} {LOGIN}")
    server = f"127.0.0.1:{port}"

    def writ(n: Any, *words: str) -> str:
        return subprocess.run([node.BINARY, *words, "--data", n.data], text=True, timeout=60, check=True,
                              stdout=subprocess.PIPE).stdout

    with node.Node(*listener) as old:
        password = writ(old, "user", "add", "alice").strip()
        writ(old, "access", "on", "--accept", "no-administrator")
        folder = os.path.join(old.base, "backup")
        writ(old, "backup", folder)
        assert "stored_key" not in writ(old, "export")
        os.rename(folder, folder := f"{old.base}-backup")
    with node.Node(*listener) as new:
        assert is_refused(server, password)
        writ(new, "restore", folder)
        writ(new, "restore", "--open")
        assert gets_in(server, password)
        assert "Access is on" in writ(new, "access", "status")
    subprocess.run(["rm", "-r", folder], check=True)


def ask(n: Any, password: str, address: str) -> http.client.HTTPConnection:
    """At the admin API, from another address of this machine; the answer is not waited for."""
    host, port = n.me["admin"].removeprefix("http://").rsplit(":", 1)
    c = http.client.HTTPConnection(host, int(port), timeout=60, source_address=(address, 0))
    pair = base64.b64encode(f"alice:{password}".encode()).decode()
    c.request("GET", "/healthz", headers={"Authorization": f"Basic {pair}"})
    return c


def statuses(calls: list[http.client.HTTPConnection]) -> set[int]:
    out = set()
    for c in calls:
        out.add(c.getresponse().status)
        c.close()
    return out


def test_guessing_at_the_admin_api() -> None:
    """Who guesses is held up, counted and told of; the user from elsewhere, and in a crowd, is not."""
    with node.Node("--governance", "off") as n:
        add = [node.BINARY, "user", "add", "alice", "--iterations", "16384", "--data", n.data]
        password = subprocess.run(add, text=True, timeout=60, check=True, stdout=subprocess.PIPE).stdout.strip()
        assert statuses([ask(n, password, "127.0.0.2") for _ in range(40)]) <= {200, 503}
        # Ten at a time: each second takes one away, and a busy machine hashes one a second.
        guesses = [statuses([ask(n, f"guess {i} {k}", "127.0.0.3") for k in range(10)]) for i in range(15)]
        assert guesses[0] == {401} and any(429 in g for g in guesses), guesses
        assert statuses([ask(n, password, "127.0.0.4")]) == {200}
        audit = subprocess.run([node.BINARY, "audit", "-o", "json", "--data", n.data], text=True, timeout=60,
                               check=True, stdout=subprocess.PIPE).stdout
        assert "password.often" in audit and "password.wrong" in audit and audit.count("127.0.0.3") < 10, audit
        metrics = n.http("GET", "/metrics")[1]
        assert "writ_http_logins_failed_total 150" in str(metrics), metrics


if __name__ == "__main__":
    node.main(sys.modules[__name__])
