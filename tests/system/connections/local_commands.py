"""Commands with --data in a cluster whose certificates come from an authority that the machine does not know."""
import contextlib
import hashlib
import json
import pathlib
import shutil
import ssl
import subprocess
import sys
from collections.abc import Iterator
from typing import Any

from suites import suite
from support.ports import port_stem
from support.serving import Served
from support.users import PASSWORD, user

from connections.key_files import company, issue
from node import main, wait


def secured(name: str) -> dict[str, str]:
    """The certificate is alone in its file."""
    issue(name, "root", "subjectAltName=IP:127.0.0.1")
    return {"admin_tls": "on", "tls_certificate": f"{name}.crt", "tls_key": f"{name}.key"}


@contextlib.contextmanager
def pair(**of_second: str) -> Iterator[tuple[Served, Served]]:
    """Two nodes, each with one record of the topic t."""
    stem = port_stem() * 10
    both = {"default_replicas": 1, "default_partitions": 2}
    with Served(**secured("first"), **both, peer_listen=f"127.0.0.1:{stem + 1}") as first, \
            Served("env", "WRIT_CA=root.crt", **(secured("second") | of_second), **both, peer_listen=f"127.0.0.1:{stem + 2}",
                   join=first.status()["admin"], join_token=first.writ("node", "add").split()[0]) as second:
        for partition in "01":
            subprocess.run(["kcat", "-P", "-t", "t", "-p", partition, "-b", second.status()["kafka"]],
                           input=f"record-{partition}", text=True, timeout=120, check=True)
        yield first, second


def call(n: Served, login: str, path: str, body: object = None) -> Any:
    """A request as the console sends it: a POST if it has a body."""
    post = ["--json", json.dumps(body)] if body else []
    return json.loads(subprocess.run(["curl", "-sS", "--noproxy", "*", "--cacert", "root.crt", "-u", login, *post, n.status()["admin"] + path],
                                     capture_output=True, timeout=120, check=True).stdout)


@suite("gate")
def test_other_nodes_need_no_authority() -> None:
    with company(), pair(admin_tls="optional") as (first, second):
        for n in first, second:
            assert n.writ("read", "t").count("record-") == 2
        issue("renewed", "ours", "subjectAltName=DNS:elsewhere.example")
        shutil.copy("renewed.key", "second.key")
        shutil.copy("renewed.crt", "second.crt")
        digest = hashlib.sha256(ssl.PEM_cert_to_DER_cert(pathlib.Path("renewed.crt").read_text())).hexdigest()
        wait(lambda: second.status()["tls_certificate_sha256"] == digest)
        first.writ("backup", first.base / "backup")
        assert '"path":"/v1/kafka","status":101' in second.log()
        assert "certificate is not accepted" in first.writ("read", "t", "--ca", "root.crt", code=1)


@suite("gate")
def test_operations_of_a_reader_without_a_team() -> None:
    """Such a reader may not get the status, from which a node's command learns the others' certificates."""
    with company(), pair() as (first, second):
        documents = [{"kind": "Grant", "name": "admins", "principals": ["ada"], "role": "administrator"},
                     {"kind": "Grant", "name": "rita", "principals": ["rita"], "role": "consumer", "topics": ["t"], "groups": ["reports"]}]
        pathlib.Path("grants.yaml").write_text("\n---\n".join(map(json.dumps, documents)))
        first.writ("apply", "-f", "grants.yaml")
        first.writ("user", "add", "ada")
        pathlib.Path("password").write_text(PASSWORD)
        first.writ("user", "add", "rita", "--password-file", "password")
        login = user("rita")
        first.writ("group", "reset", "reports", "--topic", "t", "--to", "latest", "--execute")
        first.writ("access", "on")
        for n in first, second:
            assert call(n, login, "/v1/status")["code"] == "access.denied"
            path = "/v1/operations/" + call(n, login, "/v1/groups/reports/resets", {"to": "earliest"})["id"]
            wait(lambda n=n, path=path: call(n, login, path)["state"] != "running")
            preview = call(n, login, path)
            assert preview["state"] == "succeeded" and [p["new"] for p in preview["result"]["partitions"]] == [0, 0], preview


def test_another_server_at_a_nodes_address_gets_no_token() -> None:
    with company(), Served(**secured("stranger")) as stranger, \
            pair(admin_advertise=stranger.status()["admin"].removeprefix("https://")) as (first, _):
        assert "certificate is not accepted" in first.writ("read", "t", code=1)
        assert "/v1/kafka" not in stranger.log()


if __name__ == "__main__":
    main(sys.modules[__name__])
