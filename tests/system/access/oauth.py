"""Clients and people log in with the tokens of an issuer that the test itself is."""
import os
import socket
import struct
import subprocess
import tempfile
import time
from contextlib import closing

from kafka import KafkaConsumer, KafkaProducer
from kafka.errors import KafkaError
from suites import suite
from support.issuer import Issuer
from support.ports import free_address

from node import BINARY, Node, main, wait

CASE_DEFAULTS = suite("gate")
WORLD = """
{kind: Team, name: shop}
---
{kind: Producer, name: web, team: shop, topics: [shop.*], principals: [alice]}
---
{kind: Topic, name: shop.orders, team: shop, value: {format: json, schema: {type: object}}}
"""


class Tokens:
    """What kafka-python asks for a token."""

    def __init__(self, issuer: Issuer, name: str, **claims: object) -> None:
        self.issuer, self.name, self.claims, self.given = issuer, name, claims, 0

    def token(self) -> str:
        self.given += 1
        return self.issuer.token(self.name, **self.claims)

    def extensions(self) -> dict[str, str]:
        return {}


class Cluster(Node):
    """A node with a listener that takes such tokens only."""

    def __init__(self, issuer: Issuer) -> None:
        self.outside = free_address()
        settings = {"oauth-issuer": issuer.url, "oauth-audience": "writ",
                    "listener": f"outside={self.outside} login=oauthbearer"}
        super().__init__(*(word for k, v in settings.items() for word in ("--set", f"{k}={v}")))

    def client(self, tokens: Tokens) -> dict[str, object]:
        return {"bootstrap_servers": self.outside, "security_protocol": "SASL_PLAINTEXT",
                "sasl_mechanism": "OAUTHBEARER", "sasl_oauth_token_provider": tokens,
                "api_version": (2, 5, 0)}


def apply(n: Node, text: str) -> None:
    subprocess.run([BINARY, "apply", "-f", "-"], input=text, text=True, check=True, stdout=subprocess.DEVNULL,
                   env=dict(os.environ, WRIT_SERVER=n.me["admin"], WRIT_TOKEN=n.status["token"]))


def logs_in(address: str, token: str) -> bool:
    """SaslHandshake and SaslAuthenticate as bytes: clients try refused tokens again for long."""
    host, port = address.split(":")
    first = b"n,,\x01auth=Bearer " + token.encode() + b"\x01\x01"
    with socket.create_connection((host, int(port)), timeout=60) as s, s.makefile("rb") as answers:
        for head, body in (((17, 1, 1, -1), struct.pack(">h", 11) + b"OAUTHBEARER"),
                           ((36, 0, 2, -1), struct.pack(">i", len(first)) + first)):
            request = struct.pack(">hhih", *head) + body
            s.sendall(struct.pack(">i", len(request)) + request)
            answer = answers.read(*struct.unpack(">i", answers.read(4) or bytes(4)))
        # No error, no message, and no word of the server's, which would be why not.
        return answer[4:] == struct.pack(">hhi", 0, -1, 0)


@suite("quick")
def test_clients_log_in() -> None:
    with Issuer() as issuer, Cluster(issuer) as n:
        apply(n, WORLD)
        with closing(KafkaProducer(**n.client(Tokens(issuer, "alice")))) as producer:
            assert producer.send("shop.orders", b'{"n": 1}').get(20).offset == 0
        # The name in the token is the principal: bob may not write.
        with closing(KafkaProducer(**n.client(Tokens(issuer, "bob")))) as producer:
            try:
                producer.send("shop.orders", b'{"n": 2}').get(20)
                raise AssertionError("bob wrote")
            except KafkaError as error:
                assert "TopicAuthorizationFailed" in repr(error), error
        with closing(KafkaConsumer("shop.orders", auto_offset_reset="earliest", **n.client(Tokens(issuer, "bob")))) as c:
            assert next(c).value == b'{"n": 1}'


def test_who_does_not_come_in() -> None:
    with Issuer() as issuer, Issuer() as other, Cluster(issuer) as n:
        assert logs_in(n.outside, issuer.token("alice"))
        for token in (issuer.token("team:shop"), issuer.token(""), issuer.token("alice", aud="other"),
                      issuer.token("alice", exp=int(time.time()) - 60), other.token("alice"),
                      other.token("alice", iss=issuer.url), "", "x.y.z"):
            assert not logs_in(n.outside, token), token
        for event in ("a token was refused", "a token is of nobody"):
            assert f'"event":"{event}"' in n.log(), event
        assert "writ_kafka_logins_total 1\n" in n.http("GET", "/metrics")[1]


def test_keys_rotate() -> None:
    with Issuer("ES256") as issuer, Cluster(issuer) as n:
        wait(lambda: logs_in(n.outside, issuer.token("alice")))
        before = issuer.token("alice")
        issuer.rotate("EdDSA")
        wait(lambda: logs_in(n.outside, issuer.token("alice")))
        assert not logs_in(n.outside, before)
        assert "writ_oauth_issuer_reachable 1" in n.http("GET", "/metrics")[1]


def test_admin_api() -> None:
    """Whoever may read a topic may see its contract, with the token that Kafka's door takes."""
    grant = "{kind: Grant, name: readers, principals: [bob], role: consumer, topics: [shop.*], groups: [shop-*]}"
    with Issuer() as issuer, Cluster(issuer) as n, tempfile.TemporaryDirectory() as folder:
        apply(n, WORLD + "---\n" + grant)

        def topic(name: str, **claims: object) -> str:
            path = os.path.join(folder, "token")
            with open(path, "w", encoding="utf-8") as f:
                f.write(issuer.token(name, **claims))
            done = subprocess.run([BINARY, "get", "topic", "shop.orders", "-o", "json", "--server", n.me["admin"], "--token-file", path],
                                  text=True, capture_output=True, check=False)
            return done.stdout + done.stderr

        wait(lambda: "access.off" in topic("bob"))  # names have no rights yet
        assert n.http("PUT", "/v1/access", {"access": "on", "accept": ["no-administrator"]})[0] == 200
        assert '"format":"json"' in topic("bob").replace(" ", "")
        assert "access.denied" in topic("carol")
        assert "not valid for this cluster" in topic("bob", aud="other"), topic("bob", aud="other")


if __name__ == "__main__":
    import __main__
    main(__main__)
