"""User names and password files of every form, large requests with each kind of login, and commands with --data."""
import base64
import contextlib
import http.client
import json
import os
import pathlib
import ssl
import subprocess
import sys
import tempfile
from typing import Any

from connections.key_files import company, issue
from suites import suite
from support.serving import Served, run

from node import Node, main

CASE_DEFAULTS = suite("gate")
PASSWORD = "for-this-tëst"
NAMES = ["CORP\\billing", "team/app", "team%2Fapp", "top10%", "%25", "..", "a b?c#d+ü", "a4+g/0e==", "a,b"]


def logs_in(address: str, name: str) -> bool:
    done = subprocess.run(["kcat", "-C", "-t", "t", "-e", "-m", "60", "-b", address, "-X", "security.protocol=sasl_plaintext",
                           "-X", "sasl.mechanism=SCRAM-SHA-512", "-X", f"sasl.username={name}", "-X", f"sasl.password={PASSWORD}",
                           "-X", "fetch.wait.max.ms=10"],
                          capture_output=True, text=True, timeout=120, check=False)
    return done.returncode == 0


def users(n: Served) -> list[str]:
    return [user["name"] for user in json.loads(n.writ("user", "list", "-o", "json"))]


def call(connection: http.client.HTTPConnection, path: str, body: Any, pair: str = "") -> tuple[int, Any]:
    headers = {"Authorization": "Basic " + base64.b64encode(pair.encode()).decode()} if pair else {}
    connection.request("POST", path, body, headers | {"Content-Type": "application/json"})
    response = connection.getresponse()
    return response.status, json.load(response)


def test_user_names_are_stored_as_given() -> None:
    with Served(listener="login=127.0.0.1:0 login=scram-sha-512") as n:
        subprocess.run(["kcat", "-P", "-t", "t", "-b", n.status()["kafka"]], input=b"one\n", timeout=120, check=True)
        for name in NAMES:
            n.writ("user", "add", name, "--password-file", "-", stdin="another password")
            n.writ("user", "passwd", name, "--password-file", "-", stdin=PASSWORD)
        assert users(n) == sorted(NAMES)
        for i, name in enumerate(NAMES):
            assert logs_in(n.listener(), name), name
            n.writ("user", "remove", name)
            assert users(n) == sorted(NAMES[i + 1:])
        # As releases before 0.3.0 stored CORP\leaver: it can be removed by either name.
        for name in ("CORP\\leaver", "CORP%5Cleaver"):
            n.writ("user", "add", "CORP%5Cleaver")
            assert ("stored this user as CORP%5Cleaver" in n.writ("user", "passwd", name)) == ("\\" in name)
            n.writ("user", "remove", name)
            assert not users(n)


def test_byte_order_marks() -> None:
    with Served(listener="login=127.0.0.1:0 login=scram-sha-512") as n:
        subprocess.run(["kcat", "-P", "-t", "t", "-b", n.status()["kafka"]], input=b"one\n", timeout=120, check=True)
        file, admin = n.base / "secret", n.status()["admin"]
        for encoding in ("utf-8", "utf-16-le", "utf-16-be"):
            file.write_bytes(f"\ufeff{PASSWORD}\r\n".encode(encoding))
            n.writ("user", "add", encoding, "--password-file", file)
            assert logs_in(n.listener(), encoding), encoding
            file.write_bytes(f"\ufeff{n.token()}\r\n".encode(encoding))
            run("user", "list", "--server", admin, "--token-file", file)
        run("user", "list", "--server", admin, WRIT_TOKEN="\ufeff" + n.token())
        file.write_text(f"\ufeff{PASSWORD}\r\n", encoding="utf-8")
        n.writ("backup", n.base / "backup", "--secrets", "--passphrase-file", file)
        run("restore", n.base / "backup", "--token-out", n.base / "token", "--passphrase-file", "-", stdin=PASSWORD)


def test_large_bodies_with_every_login() -> None:
    body = json.dumps({"documents": [{"kind": "Team", "name": "t"}]}).encode() + b" " * (2 << 20)
    with company():
        issue("carol", "ours")
        with Served(admin_tls="optional", admin_certificates="optional", tls_certificate="node.chain", tls_key="node.key",
                    tls_client_ca="root.crt") as n:
            for name in ("ada", "bob"):
                n.writ("user", "add", name, "--password-file", "password")
            n.writ("apply", "-f", "-", stdin="{kind: Grant, name: g, principals: [ada, bob, CN=carol], role: administrator}")
            n.writ("access", "on")
            address = n.status()["admin"].removeprefix("http://")
            with contextlib.closing(http.client.HTTPConnection(address, timeout=120)) as plain:
                for name in ("ada", "ada"):  # the second time, the password is remembered
                    assert call(plain, "/v1/plan", body, f"{name}:for-this-test")[0] == 200
                chunks = (body[at:at + 100000] for at in range(0, len(body), 100000))
                assert call(plain, "/v1/plan", chunks, "bob:for-this-test")[0] == 200
                # The connection keeps nothing of an earlier request's login.
                status, problem = call(plain, "/v1/join", body)
                assert (status, problem["code"]) == (413, "body.too-large"), problem
                assert call(plain, "/v1/plan", body, "ada:wrong")[1]["code"] == "password.wrong"
                assert call(plain, "/v1/plan", body)[1]["code"] == "token.required"
            context = ssl.create_default_context(cafile="root.crt")
            context.load_cert_chain("carol.chain", "carol.key")
            with contextlib.closing(http.client.HTTPSConnection(address, timeout=120, context=context)) as secure:
                assert call(secure, "/v1/plan", body)[0] == 200


def test_commands_with_data_use_the_socket() -> None:
    """The certificate has expired and names another host, a client certificate is required, and the path is long."""
    with company(), tempfile.TemporaryDirectory(suffix="x" * 120) as directory:
        issue("bad", "ours", "subjectAltName=DNS:elsewhere.example", days=-1)
        data = pathlib.Path(directory) / "data"
        with Served(data=data, admin_tls="on", admin_certificates="required", tls_certificate="bad.crt", tls_key="bad.key",
                    tls_client_ca="root.crt") as n:
            n.data = data
            subprocess.run(["kcat", "-P", "-t", "t", "-b", n.status()["kafka"]], input=b"one\n", timeout=120, check=True)
            n.writ("access", "on", "--accept", "no-administrator")
            n.writ("access", "off")
            assert "one" in n.writ("read", "t")
            n.writ("node", "turn", "--wait")
            assert (data / "admin.sock").stat().st_mode & 0o777 == 0o600
            done = subprocess.run(["curl", "-s", "--unix-socket", "admin.sock", "http://localhost/v1/users"], cwd=data,
                                  capture_output=True, timeout=120, check=True)
            assert json.loads(done.stdout)["code"] == "token.required"
        with Served(admin_tls="on", tls_certificate="node.crt", tls_key="node.key") as n:
            os.unlink(n.data / "admin.sock")  # as with a node of release 0.2.0, whose own certificate is then enough
            assert "set WRIT_CA or --ca" in run("get", "nodes", "--server", n.status()["admin"], code=3)
            n.writ("get", "nodes", "--ca", "node.crt")


def test_data_reaches_the_other_nodes_of_the_same_authority() -> None:
    with company():
        here = pathlib.Path.cwd()
        settings = ("admin-tls=on", f"tls-certificate={here}/node.chain", f"tls-key={here}/node.key", "default-replicas=1")
        with Node("--nodes", "3", "--governance", "off", *(word for one in settings for word in ("--set", one))) as n:
            n.produce("t", ["one"])
            for one in n.status["nodes"]:
                assert "one" in run("read", "t", "--data", one["data"])


if __name__ == "__main__":
    main(sys.modules[__name__])
