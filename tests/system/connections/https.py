"""The command line over https://, through a door with TLS that the test makes."""
import json
import os
import socket
import subprocess
import tempfile

from support.tls_door import Authority, Door

from node import BINARY, Node, main

TOPIC = """
{kind: Team, name: shop}
---
{kind: Producer, name: web, team: shop, topics: [shop.*], principals: [anonymous]}
---
{kind: Topic, name: shop.orders, team: shop, value: {format: json, schema: {type: object}}}
"""


def writ(*words: str, stdin: str = "", code: int = 0, **env: str) -> str:
    done = subprocess.run([BINARY, *words], text=True, input=stdin, capture_output=True, timeout=60,
                          env=dict(os.environ, HOME="/nonexistent", **env), check=False)
    assert done.returncode == code, (words, done.returncode, done.stdout, done.stderr)
    return done.stdout if code == 0 else done.stderr


def test_everything_that_speaks_to_a_node() -> None:
    with Node() as n, tempfile.TemporaryDirectory() as folder:
        ca = Authority(folder)
        plain = n.me["admin"].removeprefix("http://")
        with Door(plain, ca.issue("node", "127.0.0.1")) as door:
            env = {"WRIT_SERVER": door.url, "WRIT_TOKEN": n.status["token"], "WRIT_CA": ca.path}
            writ("apply", "-f", "-", stdin=TOPIC, **env)
            n.produce("shop.orders", [f'{{"n": {i}}}' for i in range(2000)])
            # The same connection goes on with Kafka's protocol.
            lines = writ("read", "shop.orders", "--from", "start", "-o", "json", **env).splitlines()
            assert [json.loads(line)["value"]["n"] for line in lines] == list(range(2000))
            writ("backup", os.path.join(folder, "saved"), **env)
            writ("backup", os.path.join(folder, "saved"), "--verify")
            # The option comes before the environment.
            env["WRIT_CA"] = "/nonexistent"
            assert "shop.orders" in writ("get", "topics", "--ca", ca.path, **env)
            assert "/nonexistent contains no CA certificates" in writ("get", "topics", code=3, **env)


def test_who_is_not_believed() -> None:
    with Node() as n, tempfile.TemporaryDirectory() as folder:
        ca, other = Authority(folder), Authority(folder, "other")
        plain = n.me["admin"].removeprefix("http://")
        cases = [(other.issue("node", "127.0.0.1"), "self-signed certificate|unable to get local issuer"),
                 (ca.issue("node", "example.com"), "IP address mismatch"),
                 (ca.issue("node", "127.0.0.1", ends_in_s=-60), "certificate has expired")]
        for certificate, why in cases:
            with Door(plain, certificate) as door:
                said = writ("status", "--server", door.url, "--ca", ca.path, code=3)
                assert any(w in said for w in why.split("|")), said
        # The system's authorities do not know this one.
        with Door(plain, ca.issue("node", "127.0.0.1")) as door:
            assert "certificate is not accepted" in writ("status", "--server", door.url, code=3)
        assert "does not speak TLS" in writ("status", "--server", "https://" + plain, "--ca", ca.path, code=3)
        with socket.create_server(("127.0.0.1", 0)) as silent:
            url = f"https://127.0.0.1:{silent.getsockname()[1]}"
            assert "the TLS handshake timed out" in writ("status", "--server", url, "--ca", ca.path, code=3)


def test_a_certificate_is_shown() -> None:
    with Node() as n, tempfile.TemporaryDirectory() as folder:
        ca = Authority(folder)
        plain = n.me["admin"].removeprefix("http://")
        with Door(plain, ca.issue("node", "127.0.0.1"), ca.path) as door:
            env = {"WRIT_SERVER": door.url, "WRIT_TOKEN": n.status["token"], "WRIT_CA": ca.path}
            assert "certificate required" in writ("get", "topics", code=3, **env)
            writ("get", "topics", "--client-certificate", ca.issue("alice"), **env)


if __name__ == "__main__":
    import __main__
    main(__main__)
