"""The data directory of a removed or replaced node does not open the cluster."""
import json
import pathlib
import shutil
import socket
import ssl
import struct
import subprocess
import sys
from typing import Any

from suites import suite
from support.backups import Place, backup, writ
from support.disks import files_with, own_token, statuses
from support.three_nodes import Cluster

from node import Node, main, wait

CASE_DEFAULTS = suite("gate")


def keys_of(data: str, to: pathlib.Path) -> pathlib.Path:
    """Writes the node's certificate and key, and those of the authority, into a new directory."""
    bundle = json.loads(pathlib.Path(data, "cluster.json").read_text(encoding="utf-8"))
    to.mkdir()
    for name in "certificate", "key", "ca_certificate", "ca_key":
        (to / name).write_text(bundle[name])
    return to


def issue(authority: pathlib.Path, number: int, to: pathlib.Path) -> pathlib.Path:
    """A new key, with a valid certificate for that node."""
    to.mkdir()
    subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-days", "1",
                    "-subj", f"/CN=writ-node-{number}", "-addext", "basicConstraints=critical,CA:FALSE",
                    "-CA", authority / "ca_certificate", "-CAkey", authority / "ca_key",
                    "-keyout", to / "key", "-out", to / "certificate"], check=True, capture_output=True)
    return to


def connect(c: Any, keys: pathlib.Path) -> ssl.SSLSocket:
    """To the replica listener of node 1."""
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
    context.load_cert_chain(keys / "certificate", keys / "key")
    host, port = next(n for n in c.http("GET", "/v1/status")[1]["nodes"] if n["node"] == 1)["replica"].rsplit(":", 1)
    return context.wrap_socket(socket.create_connection((host, int(port)), timeout=60))


def is_served(connection: ssl.SSLSocket) -> bool:
    api_versions = struct.pack(">ihhih", 10, 18, 0, 1, -1)
    try:
        connection.sendall(api_versions)
        return bool(connection.recv(1 << 16))
    except (ssl.SSLError, ConnectionError):
        return False


def is_taken_for_a_node(c: Any, keys: pathlib.Path) -> bool:
    with connect(c, keys) as connection:
        return is_served(connection)


def sign_in(c: Any) -> dict[str, str]:
    headers = {"Origin": c.me["admin"], "X-Writ-Console": "1"}
    return headers | {"Cookie": c.http("POST", "/v1/session", "{}", headers=headers)[2]["Set-Cookie"].split(";")[0]}


def test_a_removed_node() -> None:
    with Cluster("--governance", "off") as c:
        c.call("add", "--wait")
        base, data, admin = pathlib.Path(c.base), c.node(4)["data"], c.status["token"]
        tokens = [own_token(n["data"]) for n in c.status["nodes"]]
        assert len({admin, *tokens}) == 5 and all(statuses(c, token, 1, 2, 3, 4) == {200} for token in tokens)
        own, session = keys_of(data, base / "own"), sign_in(c)
        assert c.http("GET", "/v1/tokens", token=False, headers=session)[0] == 200
        join_secret = c.writ("node", "add").stdout.split(".")[1]

        with connect(c, own) as opened:
            assert is_served(opened)
            removed = c.writ("node", "remove", "4", "--wait", at=4, timeout=120)  # with its own token
            assert "Node 4" in removed.stdout and "a standby's token" in removed.stderr, removed
            wait(lambda: not is_served(opened))
        wait(lambda: statuses(c, tokens[3], 1, 2, 3) == {401})
        assert all(statuses(c, token, 1, 2, 3) == {200} for token in (admin, *tokens[:3]))
        assert not is_taken_for_a_node(c, own)
        # The disk has the key that sealed this session, and could seal any other.
        wait(lambda: c.http("GET", "/v1/tokens", token=False, headers=session)[0] == 401)
        assert c.http("GET", "/v1/tokens", token=False, headers=sign_in(c))[0] == 200

        rotated = c.writ("rotate", "token").stdout.strip()
        for node, token in zip(c.status["nodes"], tokens, strict=True):
            for secret in {admin, rotated, join_secret, *tokens} - {token}:
                assert not files_with(node["data"], secret), node


def test_a_replaced_node() -> None:
    with Cluster("--governance", "off") as c:
        base, data = pathlib.Path(c.base), c.node(3)["data"]
        token, old = own_token(data), keys_of(data, base / "old")
        assert is_taken_for_a_node(c, old) and statuses(c, token, 1, 2) == {200}
        c.call("kill", "3")
        shutil.rmtree(data)
        c.call("start", "3", "--wait")
        assert statuses(c, token, 1, 2, 3) == {401} and statuses(c, own_token(data), 1, 2, 3) == {200}
        assert not is_taken_for_a_node(c, old) and is_taken_for_a_node(c, keys_of(data, base / "new"))
        for number in 2, 3, 9:
            assert not is_taken_for_a_node(c, issue(old, number, base / f"issued-{number}")), number
        assert "has registered another key" in c.log()
        c.create("replicated")


def test_a_backup_does_not_pass_on_a_nodes_token() -> None:
    """The saved token becomes the admin token of a restored cluster, which the node's disk must not open."""
    with Node("--governance", "off") as n, Place() as place:
        passphrase = "--passphrase-file", "/proc/sys/kernel/ostype"
        backup(n, place / "b", "--secrets", *passphrase)
        assert "A new token" in writ("restore", place / "b", "--token-out", place / "token", *passphrase).stdout
        assert not files_with(n.data, own_token(place.path))
        writ("init", "--hosts", "127.0.0.1", "--out", place / "new", "--token-file", place / "token")


if __name__ == "__main__":
    main(sys.modules[__name__])
