"""How `writ survey` connects, samples and writes its files. A node without governance stands for Kafka."""
import contextlib
import http.server
import json
import pathlib
import shlex
import socket
import socketserver
import struct
import subprocess
import sys
import tempfile
import threading
import types
import urllib.parse

from cryptography import x509
from cryptography.hazmat.primitives import serialization
from cryptography.hazmat.primitives.serialization import pkcs12
from suites import suite
from support.issuer import Issuer
from support.link_node import LinkNode
from support.ports import port_stem
from support.raw_client import Client, Transactions
from support.tls_door import Authority, Door

import node

CASE_DEFAULTS = suite("gate")
FETCH, LIST_OFFSETS, METADATA, API_VERSIONS, DESCRIBE_CONFIGS = 1, 2, 3, 18, 32
PASSWORD = 'se"cret; \\horse'
UNKNOWN_SCHEMA = b"\0\0\0\x30\x39\2a"


class Relay(socketserver.StreamRequestHandler):
    """Notes the kinds of requests. A Fetch of the topic `*.breaks` ends the connection, and one of `*.hangs` gets no response.
    `newest` limits the versions that the broker offers."""

    def handle(self):
        with socket.create_connection(self.server.target) as inside, inside.makefile("rb") as responses:
            while len(size := self.rfile.read(4)) == 4:
                request = self.rfile.read(int.from_bytes(size, "big"))
                key = int.from_bytes(request[:2], "big")
                self.server.keys.add(key)
                if key == FETCH and b".breaks" in request:
                    return
                if key != FETCH or b".hangs" not in request:
                    inside.sendall(size + request)
                    size = responses.read(4)
                    response = bytearray(responses.read(int.from_bytes(size, "big")))
                    for at in range(10, len(response) - 4, 6) if key == API_VERSIONS else ():
                        api, _, last = struct.unpack_from(">hhh", response, at)
                        struct.pack_into(">h", response, at + 4, self.server.newest.get(api, last))
                    self.wfile.write(size + response)


class CloudRegistry(http.server.BaseHTTPRequestHandler):
    """Requires a token with Confluent Cloud's headers. The schema 2 is in a context, and its reference has a namesake outside it."""

    def do_GET(self):
        def record(name, **fields):
            return json.dumps({"type": "record", "name": name, "fields": [{"name": k, "type": v} for k, v in fields.items()]})

        def ruled(*rules):
            return {"schemaType": "JSON", "schema": '{"type":"boolean"}', "ruleSet": {"domainRules": rules}}
        found = {"/schemas/ids/2": {"subject": ":.eu:linked-value", "schema": record("Order", total="Money"),
                                    "references": [{"name": "Money", "subject": "money", "version": 1}]},
                 "/schemas/ids/3": ruled({"name": "pii", "type": "ENCRYPT"}),
                 "/schemas/ids/4": ruled({"name": "ENCRYPTED", "type": "CEL"}, {"type": "ENCRYPT", "disabled": True}),
                 "/subjects/:.eu:money/versions/1": {"subject": ":.eu:money", "schema": record("Money", cents="long")},
                 "/subjects/money/versions/1": {"subject": "money", "schema": record("Money", amount="double")},
                 }.get(urllib.parse.unquote(self.path.partition("?")[0]))
        is_allowed = (self.headers.get("Authorization", "").startswith("Bearer ey") and
                      (self.headers["target-sr-cluster"], self.headers["Confluent-Identity-Pool-Id"]) == ("lsrc-1", "pool-1"))
        body = json.dumps(found or {"error_code": 40401}).encode()
        self.send_response(401 if not is_allowed else 200 if found else 404)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_):
        pass


@contextlib.contextmanager
def shared():
    with (Issuer("EdDSA") as issuer, tempfile.TemporaryDirectory() as directory,
          socketserver.ThreadingTCPServer(("127.0.0.1", 0), Relay) as relay):
        ca, stem = Authority(directory), port_stem()
        s = types.SimpleNamespace(issuer=issuer, files=pathlib.Path(directory), ca=ca, relay=relay, login=f"127.0.0.1:{stem}1",
                                  mutual=f"127.0.0.1:{stem}2", relayed=f"127.0.0.1:{relay.server_address[1]}")
        relay.target, relay.keys, relay.newest, relay.daemon_threads = ("127.0.0.1", int(f"{stem}3")), set(), {}, True
        certificate = ca.issue("broker", "broker.example")
        settings = [f"oauth-issuer={issuer.url}", "oauth-audience=writ", f"tls-certificate={certificate}", f"tls-key={certificate}",
                    f"tls-client-ca={ca.path}"]
        listeners = (f"login={s.login} tls=on login=plain,scram-sha-512,oauthbearer", f"mutual={s.mutual} tls=on certificates=required",
                     f"relayed=127.0.0.1:{stem}3 advertise={s.relayed}")
        env = {"DEV_CLUSTER_WRAP": shlex.join(["env", "WRIT_LISTENER=" + ";".join(listeners)])}
        threading.Thread(target=relay.serve_forever, daemon=True).start()
        with LinkNode(*(f"--set={setting}" for setting in settings), env=env) as s.n:
            yield s
        relay.shutdown()


def run(s, server, *words, config="", code=0):
    (s.files / "client.properties").write_text(config, newline="\r\n")
    done = subprocess.run([node.BINARY, "survey", server, "--command-config", s.files / "client.properties", *words],
                          capture_output=True, text=True, timeout=300, check=False)
    assert done.returncode == code and "cret" not in done.stdout + done.stderr.replace("Secret", ""), done
    return done


def counts(s, server, *words, config=""):
    topics = json.loads(run(s, server, "-o", "json", *words, config=config).stdout)["topics"]
    return {topic["name"]: (topic["sampled"], topic["invalid"]) for topic in topics}


def fill(s, topic, *partitions):
    s.n.new_topic(topic, len(partitions))
    with Client(s.n) as client:
        for index, values in enumerate(partitions):
            if values:
                client.produce(topic, index, [(None, value) for value in values])


def framed(s, topic):
    """A valid value for the topic, whose schema has a reference."""
    s.n.change("POST", f"/subjects/{topic}.part/versions", {"schema": '{"type": "enum", "name": "Part", "symbols": ["A"]}'})
    schema = json.dumps({"type": "record", "name": "Whole", "fields": [{"name": "part", "type": "Part"}]})
    body = {"schema": schema, "references": [{"name": "Part", "subject": f"{topic}.part", "version": 1}]}
    return struct.pack(">bib", 0, s.n.change("POST", f"/subjects/{topic}-value/versions", body)["id"], 0)


def registry(s):
    return f"schema.registry.url={s.n.me['admin']}\nbearer.auth.token={s.n.status['token']}\n"


def test_the_newest_committed_records_are_spread_over_the_partitions(s):
    good, bad = framed(s, "new.skewed"), UNKNOWN_SCHEMA
    fill(s, "new.skewed", [bad] * 50 + [good] * 8 + [bad], [], [good, bad], [bad] * 9 + [good] * 9)
    fill(s, "new.empty", [])
    fill(s, "new.transactions", [bad] * 3 + [good] * 17)
    with Client(s.n) as client:
        producer = Transactions(client, "survey")
        for value, commits in [(good, True)] * 3 + [(bad, False)] * 15:
            producer.produce("new.transactions", value)
            producer.end(commits)
        producer.produce("new.transactions", bad)
        node.wait(lambda: len(s.n.records("new.transactions", "%o")) == 23)
        found = counts(s, s.n.kafka, "--topic", "new.*", "--sample", "20", config=registry(s))
        summary = run(s, s.n.kafka, "--topic", "new.*", "--sample", "1").stdout
    assert "An open transaction hides the newest records of 1 topic: new.transactions." in summary, summary
    assert found == {"new.skewed": (20, 2), "new.empty": (0, 0), "new.transactions": (20, 0)}, found


def test_a_large_sample_has_records_of_every_age(s):
    good, bad = b'{"n": 1}', b'{"n": '
    fill(s, "ages.run", *[[good] * 300 + [bad] * 20 + [good] * 680] * 2)
    fill(s, "ages.skewed", [bad] * 3000, [], [bad] * 7, [bad] * 150)
    fill(s, "ages.tight", [bad] * 101, [bad] * 100)
    found = counts(s, s.n.kafka, "--topic", "ages.*", "--sample", "200")
    assert found["ages.run"][0] == 200 and 0 < found["ages.run"][1] < 10, found
    assert found["ages.skewed"] == found["ages.tight"] == (200, 200), found


def test_a_topic_that_fails_does_not_end_the_survey_which_only_reads(s):
    for name in ("a", "breaks", "z"):
        fill(s, "fail." + name, [b"text"])
    found = counts(s, s.relayed, "--topic", "fail.*", "--topic", "absent")
    assert found == {"fail.a": (1, 0), "fail.breaks": (0, 0), "fail.z": (1, 0)}, found
    assert s.relay.keys == {FETCH, LIST_OFFSETS, METADATA, API_VERSIONS, DESCRIBE_CONFIGS}
    assert "absent" not in s.n.admin("list_topics")


@suite("soak")
def test_hanging_topics_and_large_records():
    with shared() as s:
        for name in ("a", "hangs", "z"):
            fill(s, "slow." + name, [b"text"])
        found = counts(s, s.relayed, "--topic", "slow.*", config="request.timeout.ms=3000")
        assert found == {"slow.a": (1, 0), "slow.hangs": (0, 0), "slow.z": (1, 0)}, found
        s.n.new_topic("large")
        s.n.produce("large", ["x" * 900_000] * 100)
        assert "The sample of large has only 46 records" in run(s, s.n.kafka, "--topic", "large").stdout


def test_logins(s):
    fill(s, "login", [b"text"])
    s.n.command("user", "add", "ann", "--password-file", "-", stdin=PASSWORD)
    tls = f"security.protocol=SASL_SSL\nssl.truststore.location={s.ca.path}\nssl.endpoint.identification.algorithm=\n"
    jaas = 'sasl.jaas.config=a.Module required \\\n  username="ann" password="se\\\\"cret; \\\\\\\\horse";\n'
    (s.files / "token").write_text(s.issuer.token("ann"))
    oauth = "sasl.mechanism=OAUTHBEARER\nsasl.oauthbearer.token.endpoint.url="
    strimzi = "sasl.mechanism=OAUTHBEARER\nsasl.jaas.config=m required "
    for login in ("sasl.mechanism=SCRAM-SHA-512\n" + jaas, f"sasl.mechanisms=PLAIN\nsasl.username=ann\nsasl.password={PASSWORD}\n",
                  f"{oauth}file://{s.files}/token", f"{oauth}{s.issuer.url}/token\nsasl.jaas.config=m required clientId=ann clientSecret=secret;",
                  (f'{strimzi}oauth.client.id="ann" oauth.client.secret="secret" oauth.token.endpoint.uri="{s.issuer.url}/token" '
                   f'oauth.ssl.truststore.location="{s.ca.path}" oauth.ssl.truststore.type="PEM" oauth.audience="writ";'),
                  f'{strimzi}oauth.access.token="{s.issuer.token("ann")}";', f'{strimzi}oauth.access.token.location="{s.files}/token";'):
        assert counts(s, s.login, "--topic", "login", config=tls + login) == {"login": (1, 0)}, login
    plain = tls + "sasl.mechanism=PLAIN\n" + jaas
    for change, code, words in [("ssl.endpoint.identification.algorithm=https", 3, "mismatch"),
                                ("ssl.truststore.location=" + Authority(str(s.files), "other").path, 3, "check ssl.truststore.location"),
                                ("sasl.jaas.config=m required username=ann password=secret;", 3, "the login of ann failed"),
                                ("sasl.mechanism=SCRAM-SHA-256", 3, "change sasl.mechanism"), ("sasl.mechanism=GSSAPI", 2, "must be PLAIN"),
                                (strimzi + 'oauth.refresh.token="secret" oauth.token.endpoint.uri="u";', 2, "oauth.refresh.token is not supported"),
                                ("sasl.jaas.config=m required username='{{ CLUSTER_API_KEY }}' password=a;", 2, "still has a placeholder"),
                                ("security.protocol=SSL", 3, "requires a login")]:
        assert words in run(s, s.login, config=plain + change, code=code).stderr, change


def test_a_registry_with_oauth_and_contexts(s):
    fill(s, "linked", [b"\0\0\0\0\2\x54"] * 3)
    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), CloudRegistry) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        common = (f"security.protocol=SASL_SSL\nssl.truststore.location={s.ca.path}\nssl.endpoint.identification.algorithm=\n"
                  f"sasl.mechanism=OAUTHBEARER\nsasl.oauthbearer.token.endpoint.url={s.issuer.url}/token\n"
                  "sasl.jaas.config=m required clientId='ann' clientSecret='secret' extension_identityPoolId='pool-1';\n"
                  f"schema.registry.url=http://127.0.0.1:{server.server_port}\nbearer.auth.logical.cluster=lsrc-1\n"
                  "bearer.auth.credentials.source=")
        own = f"OAUTHBEARER\nbearer.auth.issuer.endpoint.url={s.issuer.url}/token\nbearer.auth.client.id=bob\nbearer.auth.client.secret="
        for source in "SASL_OAUTHBEARER_INHERIT", own + "secret":
            given = s.issuer.given
            topic, = json.loads(run(s, s.login, "--topic", "linked", "-o", "json", config=common + source).stdout)["topics"]
            assert (topic["format"], topic["sampled"], topic["invalid"], s.issuer.given) == ("avro", 3, 0, given + 2), topic
        assert "bearer.auth.issuer.endpoint.url: " in run(s, s.login, "--topic", "linked", config=common + own + "wrong").stdout
        fill(s, "ruled", [b"\0\0\0\0\3null"] * 2 + [b"\0\0\0\0\4null"] * 3 + [b"\0\0\0\0\4true"] * 20)
        topic, = json.loads(run(s, s.login, "--topic", "ruled", "-o", "json", config=common + own + "secret").stdout)["topics"]
        assert (topic["unchecked"], topic["invalid"]) == (2, 3), topic  # only an enabled rule of that type encrypts
        assert "source=CUSTOM is not supported" in run(s, s.login, config=common + "CUSTOM", code=2).stderr
        server.shutdown()


def test_the_versions_of_event_hubs(s):
    fill(s, "hub", [b"text"] * 2)
    s.relay.newest = {METADATA: 5, FETCH: 6, LIST_OFFSETS: 2, DESCRIBE_CONFIGS: 2}
    try:
        assert counts(s, s.relayed, "--topic", "hub") == {"hub": (2, 0)}
    finally:
        s.relay.newest = {}


def test_stores_and_client_certificates(s):
    fill(s, "stores", [framed(s, "stores"), UNKNOWN_SCHEMA])
    pem = pathlib.Path(s.ca.issue("ann")).read_bytes()
    certificate, key = x509.load_pem_x509_certificate(pem), serialization.load_pem_private_key(pem, None)
    encryption = serialization.BestAvailableEncryption(b"secret")
    (s.files / "ann.p12").write_bytes(pkcs12.serialize_key_and_certificates(b"ann", key, certificate, None, encryption))
    (s.files / "my.jks").write_bytes(b"\xfe\xed\xfe\xed\0\0\0\2")

    def inline(name, text):
        return f"ssl.{name}=" + " \\\n  ".join(text.decode().splitlines()) + "\n"

    tls = "security.protocol=SSL\nssl.endpoint.identification.algorithm=\n"
    trust = inline("truststore.certificates", pathlib.Path(s.ca.path).read_bytes())
    store = f"ssl.keystore.location={s.files}/ann.p12\nssl.keystore.password=secret\n"
    texts = (inline("keystore.certificate.chain", certificate.public_bytes(serialization.Encoding.PEM)) + "ssl.key.password=secret\n" +
             inline("keystore.key", key.private_bytes(serialization.Encoding.PEM, serialization.PrivateFormat.PKCS8, encryption)))
    with Door(s.n.me["admin"].removeprefix("http://"), s.ca.issue("registry", "127.0.0.1"), s.ca.path) as door:
        words, own = ("--topic", "stores", "--registry", door.url), store.replace("ssl.", "schema.registry.ssl.")
        assert counts(s, s.mutual, *words, config=tls + trust + store + registry(s) + own) == {"stores": (2, 1)}
        # A registry that refuses the survey, or that is none, accuses no record.
        assert counts(s, s.mutual, *words, config=tls + trust + texts + registry(s)) == {"stores": (2, 0)}
    assert counts(s, s.n.kafka, "--topic", "stores", "--registry", s.n.me["admin"] + "/wrong", config=registry(s)) == {"stores": (2, 0)}
    assert "ssl.keystore.password does not open it" in run(s, s.mutual, config=tls + trust + store + "ssl.keystore.password=x", code=2).stderr
    said = run(s, s.mutual, config=f"{tls}ssl.truststore.location={s.files}/my.jks\nssl.truststore.password=secret", code=2).stderr
    assert f"keytool -importkeystore -srckeystore {s.files}/my.jks -destkeystore {s.files}/my.jks.p12 -deststoretype pkcs12" in said, said


def test_another_survey_replaces_only_its_own_files(s):
    out = s.files / "new" / "out"
    for name in ("edited", "stale", "stays"):
        fill(s, "out." + name, [b'{"a": 1}'])
    run(s, s.n.kafka, "--topic", "out.*", "--out", out)
    subprocess.run([node.BINARY, "check", "-f", out / "contracts"], capture_output=True, timeout=120, check=True)
    edited, = (out / "contracts").glob("out.edited*.yaml")
    edited.write_text(text := edited.read_text().replace("shadow", "enforce"))
    (out / "contracts" / "mine.txt").write_text("mine")
    assert f"{edited} is kept" in run(s, s.n.kafka, "--topic", "out.stays", "--topic", "out.edited", "--out", out).stderr
    names = " ".join(path.name for path in (out / "contracts").iterdir())
    assert "mine" in names and "stays" in names and "stale" not in names and edited.read_text() == text, names
    assert "out.stale" not in (out / "report.html").read_text()
    (out / "report.html").write_text("mine")
    run(s, s.n.kafka, "--out", out, code=2)
    assert (out / "report.html").read_text() == "mine"


if __name__ == "__main__":
    node.main(sys.modules[__name__])
