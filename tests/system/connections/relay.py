"""Commands that transfer records reach one node only, as from outside Compose or through a forwarded port."""
import json
import os
import pathlib
import socket
import struct
import subprocess
import sys
import tempfile
import time
import urllib.parse
from typing import Any

from suites import suite
from support.ports import port_stem

from node import BINARY, Node, main

CASE_DEFAULTS = suite("gate")
RECORDS = sorted(f"record-{p}-{i}" for p in range(3) for i in range(2))


def settings(stem: int) -> tuple[str, ...]:
    """Three nodes, at whose advertised admin addresses nothing listens."""
    chosen = [f"admin-advertise=127.0.0.1:{stem}%i", "default-partitions=3", "default-replicas=1", "groups-partitions=3",
              "rebalance-after=0s", "group-initial-rebalance-delay=0s"]
    return "--nodes", "3", "--governance", "off", *(word for setting in chosen for word in ("--set", setting))


def unreachable() -> Node:
    return Node(*settings(port_stem()))


def shared() -> Node:
    return unreachable()


def writ(c: Any, *words: str, code: int = 0, servers: tuple[int, ...] = (0,), token: str = "") -> subprocess.CompletedProcess[str]:
    env = {**os.environ, "WRIT_SERVER": ",".join(c.status["nodes"][i]["admin"] for i in servers),
           "WRIT_TOKEN": token or c.status["token"]}
    done = subprocess.run([BINARY, *words], env=env, capture_output=True, text=True, timeout=120, check=False)
    assert done.returncode == code, done
    return done


def fill(c: Any, topic: str) -> None:
    for p in range(3):
        c.produce(topic, [f"record-{p}-{i}" for i in range(2)], "-p", str(p))
    assert sorted(leaders(c, topic)) == [1, 2, 3]


def leaders(c: Any, topic: str) -> list[int]:
    return [p["leader"] for p in c.http("GET", f"/v1/topics/{topic}/partitions")[1]["items"]]


def read(c: Any, topic: str, **options: Any) -> list[str]:
    return sorted(json.loads(line)["value"] for line in writ(c, "read", topic, "--from", "start", "-o", "json", **options)
                  .stdout.splitlines())


def upgrade(server: Any, query: str, token: str) -> tuple[socket.socket, str]:
    url = urllib.parse.urlsplit(server["admin"])
    s = socket.create_connection((url.hostname, url.port), 60)
    s.sendall(f"POST /v1/kafka?{query} HTTP/1.1\r\nHost: w\r\nContent-Length: 0\r\nConnection: Upgrade\r\nUpgrade: kafka\r\n"
              f"Authorization: Bearer {token}\r\n\r\n".encode())
    return s, s.recv(4096).decode()


def test_commands_reach_every_partition(c: Any) -> None:
    fill(c, "t")
    assert read(c, "t") == read(c, "t", servers=(1, 2)) == RECORDS
    for group in "abc":  # their coordinators are on different nodes
        writ(c, "group", "reset", group, "--topic", "t", "--to", "1", "--execute")
        assert sorted(c.kcat("-G", group, "-e", "-q", "t").stdout.split()) == RECORDS[1::2]
    writ(c, "transaction", "list", "--topic", "t")
    assert "not counted" not in writ(c, "get", "topics", "--size").stderr


def test_backup_and_restore(c: Any) -> None:
    lines = [f"{i:05}" + "x" * 100_000 for i in range(20)]
    for p in range(3):
        c.produce("large", lines, "-p", str(p))
    writ(c, "backup", f"{c.base}/saved")
    writ(c, "backup", f"{c.base}/saved", "--verify")
    with unreachable() as other:
        writ(other, "restore", f"{c.base}/saved")
        writ(other, "restore", "--open")
        assert sorted(other.consume("large")) == sorted(lines * 3)


def test_a_slow_client_costs_no_memory(c: Any) -> None:
    """It sends many Fetch requests (version 4) at once, and the other node responds faster than it reads."""
    c.produce("slow", ["x" * 500_000] * 8, "-p", "0")
    leader = leaders(c, "slow")[0]
    server = c.status["nodes"][leader % 3]
    fetch = struct.pack(">hhihiiiibih4siiqi", 1, 4, 7, 0, -1, 0, 1, 8 << 20, 0, 1, 4, b"slow", 1, 0, 0, 8 << 20)

    def memory() -> int:
        return int(pathlib.Path(f"/proc/{server['pid']}/status").read_text().split("RssAnon:")[1].split()[0]) << 10
    s, head = upgrade(server, f"node={leader}", c.status["token"])
    with s, s.makefile("rb") as responses:
        assert head.startswith("HTTP/1.1 101") and f"Writ-Node: {server['id']}\r\n" in head, head
        before = memory()
        s.sendall((struct.pack(">i", len(fetch)) + fetch) * 16)
        for _ in range(16):
            time.sleep(0.05)
            assert responses.read(struct.unpack(">i", responses.read(4))[0]).count(b"x" * 500_000) == 8
            assert memory() - before < 8 << 20


def test_bad_nodes(c: Any) -> None:
    for query, status in ("node=0", 400), ("node=two", 400), ("node=99999999999", 400), ("node=9", 503):
        s, head = upgrade(c.me, query, c.status["token"])
        s.close()
        assert head.startswith(f"HTTP/1.1 {status}"), (query, head)


def test_through_https() -> None:
    with tempfile.TemporaryDirectory() as keys:
        subprocess.run(["openssl", "req", "-x509", "-newkey", "ed25519", "-nodes", "-subj", "/CN=writ", "-addext",
                        "subjectAltName=IP:127.0.0.1", "-keyout", f"{keys}/key", "-out", f"{keys}/crt"], check=True, capture_output=True)
        tls = "--set", "admin-tls=optional", "--set", f"tls-certificate={keys}/crt", "--set", f"tls-key={keys}/key"
        with Node(*settings(port_stem()), *tls) as c:
            fill(c, "t")
            for p in range(3):
                c.produce("t", ["x" * 500_000] * 4, "-p", str(p))
            env = {**os.environ, "WRIT_SERVER": c.me["admin"].replace("http:", "https:"), "WRIT_TOKEN": c.status["token"],
                   "SSL_CERT_FILE": f"{keys}/crt"}
            done = subprocess.run([BINARY, "backup", f"{c.base}/b"], env=env, capture_output=True, text=True, timeout=120, check=False)
            assert done.returncode == 0 and "18 new records" in done.stdout, done


def test_permissions_apply_and_a_node_that_is_down_is_named() -> None:
    with unreachable() as c:
        fill(c, "open")
        fill(c, "closed")
        token = writ(c, "token", "add", "ada", "--role", "consumer", "--prefix", "open").stdout.split()[0]
        assert read(c, "open", token=token) == RECORDS
        partition = str(leaders(c, "closed").index(2))
        assert "record-" not in writ(c, "read", "closed", "--partition", partition, token=token, code=1).stdout
        s, head = upgrade(c.me, "node=2", token)
        with s:
            assert head.startswith("HTTP/1.1 101"), head
            writ(c, "token", "revoke", "ada")
            assert s.recv(1) == b""

        gone = leaders(c, "open").index(3)
        c.call("term", "3")
        done = writ(c, "backup", str(pathlib.Path(c.base, "saved")), code=3)
        assert f"open/{gone} " in done.stderr and done.stderr.count("open/") == 1, done.stderr


if __name__ == "__main__":
    main(sys.modules[__name__])
