"""`writ client-config` with kcat, its rules for secrets, and the servers of the AsyncAPI document."""
import json
import os
import pathlib
import shutil
import ssl
import stat
import subprocess
import sys
import tempfile
import urllib.request

from suites import suite
from support.client_config_cluster import (
    CERTIFICATE,
    LISTENERS,
    OAUTH,
    PASSWORD,
    USER,
    WAYS,
    Scene,
    kcat_round_trip,
    make_keys,
    secured,
    settings,
    topic_of,
)

from node import Node, main, wait

CASE_DEFAULTS = suite("gate")

shared = secured


def test_kcat_connects_in_every_way(s):
    for way, options in WAYS.items():
        if way != "oauth":  # Debian's librdkafka cannot fetch tokens
            kcat_round_trip(s.config("kcat", *options), topic_of(way), way)


def test_an_encrypted_key_store_is_converted(s):
    subprocess.run(["openssl", "pkcs12", "-export", "-in", "keys/alice.crt", "-inkey", "keys/alice.key", "-out", "alice.p12",
                    "-passout", "pass:secret"], cwd=s.directory, check=True)
    options = ("--certificate", "alice.p12", "--key-password-file", "alice.secret")
    assert "with --out FILE they are converted" in s.writ("client-config", "kcat", *options, code=2).stderr
    kcat_round_trip(s.config("kcat", *options, name="p12.conf"), "shop.t", "p12")
    assert stat.S_IMODE((s.directory / "p12.conf.key.pem").stat().st_mode) == 0o600
    wrong = s.writ("client-config", "kcat", "--certificate", "keys/alice.crt", "--key", "keys/bob.key", code=2)
    assert "does not belong" in wrong.stderr, wrong


def test_secrets_appear_only_on_request(s):
    for form in "java", "spring", "streams", "connect", "librdkafka", "kcat", "json":
        done = s.writ("client-config", form, token="alice:" + PASSWORD)  # she has no permission on the cluster
        assert "PASSWORD" in done.stdout and "alice" not in done.stdout and "placeholders" in done.stderr, done
        assert "listener company" in done.stderr, done
    assert s.cluster.status["token"] not in s.writ("client-config", "json").stdout
    refused = s.writ("client-config", "json", *USER, code=2)
    assert not refused.stdout and "--show-secrets" in refused.stderr, refused
    assert json.loads(s.writ("client-config", "json", *USER, "--show-secrets").stdout)["sasl"]["password"] == PASSWORD
    (s.directory / "was-public").write_text("old")
    (s.directory / "was-public").chmod(0o644)
    assert stat.S_IMODE(s.config("java", *USER, name="was-public").stat().st_mode) == 0o600
    (s.directory / "link").symlink_to("was-public")
    assert "not a regular file" in s.writ("client-config", "java", *USER, "--out", "link", code=2).stderr
    assert s.cluster.http("GET", "/v1/connection", token=False)[0] == 401


def test_frameworks_get_the_settings_of_java_for_each_client(s):
    def read(form):
        lines = s.config(form, *USER).read_text().replace("\\\n  ", "").splitlines()[1:]
        found = dict(line.split("=", 1) for line in lines)
        assert len(found) == len(lines), lines
        return found

    def under(prefixes, *beginnings):
        return {prefix + name: value for prefix in prefixes for name, value in java.items() if name.startswith(beginnings)}

    java = read("java")
    assert {"sasl.jaas.config", "ssl.truststore.certificates", "basic.auth.user.info"} <= set(java), java
    producer = {"producer.max.request.size": "10485760"}
    assert read("streams") == {**java, **producer, "topic.max.message.bytes": "10485760"}
    assert read("connect") == {
        "bootstrap.servers": java["bootstrap.servers"], "producer.enable.idempotence": "true", **producer,
        **under(("", "producer.", "consumer.", "admin."), "security.", "sasl.", "ssl.", "request."),
        **under(("producer.",), "partitioner."), **under(("", "consumer."), "fetch.", "isolation."),
        **under(("key.converter.", "value.converter."), "schema.registry.", "basic.auth.")}


def test_mistakes_are_explained(s):
    for options, code, text in ((("--listener", "nope"), 1, "company: SASL_SSL, SCRAM-SHA-512"),
                                (("--listener", "kafka", "--user", "alice"), 1, "accepts these credentials"),
                                (("--user", "alice", "--client-id", "x"), 2, "one kind of login"),
                                (("--mechanism", "gssapi"), 2, "--mechanism must be"),
                                (("--password-file", "alice.password"), 2, "needs --user"),
                                (("--user", "a", "--password-file", "keys/ca.crt", "--show-secrets"), 2, "one line"),
                                (("--out", "missing/file"), 1, "cannot write")):
        done = s.writ("client-config", "kcat", *options, code=code)
        assert text in done.stderr and not done.stdout, done


def test_json_reaches_the_registry_and_the_events_listener(s):
    config = json.loads(s.config("json", *CERTIFICATE, "--http-token-file", "alice.token").read_text())
    context = ssl.create_default_context(cadata=config["tls"]["ca_pem"])
    assert len(config["http"]["events"]) == 3
    headers = {"Authorization": "Bearer " + config["http"]["token"], "Content-Type": "application/json"}
    for url, body in ((config["http"]["events"][2] + "/v1/topics/shop.t/records", b'"over HTTP"'),
                      (config["schema_registry"]["url"].split(",")[1] + "/subjects/shop.t-value/versions/latest", None)):
        request = urllib.request.Request(url, body, headers)
        with urllib.request.urlopen(request, context=context, timeout=120) as response:
            assert url.startswith("https://") and response.status == 200
    assert json.loads(s.config("json", *OAUTH).read_text())["sasl"]["token_endpoint"] == s.issuer.url + "/token"


def test_asyncapi_has_protocols_and_logins(s):
    document = s.cluster.http("GET", "/v1/asyncapi.json")[1]
    schemes = document["components"]["securitySchemes"]
    found = {name.removeprefix("node-2"): (server["protocol"], *(schemes[one["$ref"].split("/")[-1]]["type"] for one in server.get("security", [])))
             for name, server in document["servers"].items() if name.startswith("node-2")}
    assert found == {"": ("kafka",),
                     "-kafka-inside": ("kafka", "scramSha256"),
                     "-kafka-company": ("kafka-secure", "scramSha512", "scramSha256", "plain", "X509"),
                     "-kafka-sso": ("kafka-secure", "openIdConnect"),
                     "-kafka-machines": ("kafka-secure", "X509"),
                     "-kafka-both": ("kafka-secure", "scramSha512"),
                     "-events-1": ("https", "openIdConnect", "http", "http"),
                     "-http": ("http", "openIdConnect", "http", "http")}, found
    assert document["servers"]["node-2-kafka-both"]["x-writ-client-certificate"] == "required"
    (s.directory / "api.yaml").write_text(s.writ("export", "--asyncapi", "--no-observed").stdout)
    assert "Nothing to change" in s.writ("plan", "-f", "api.yaml").stdout


def test_a_node_that_is_down_is_listed_last(s):
    """The last of the shared cases, because it stops a node."""
    s.cluster.call("term", "1")
    described = s.cluster.http("GET", "/v1/connection")[1]
    assert described["missing"] == [1] and described["default_listener"] == "company", described
    assert {one["name"]: [at["node"] for at in one["addresses"]] for one in described["listeners"]} == \
        {name: [2, 3, 1] for name in ("kafka", *LISTENERS)}, described
    assert "node 1 is down" in s.writ("client-config", "kcat").stderr
    kcat_round_trip(s.config("kcat", *USER), "shop.t", "without node 1")


def test_each_source_of_the_authority():
    """SSL_CERT_FILE stands for the system's authorities."""
    with tempfile.TemporaryDirectory() as name:
        directory = pathlib.Path(name)
        make_keys(directory / "keys")
        make_keys(directory / "public")
        own = directory / "own"
        own.mkdir()
        for suffix in "crt", "key":
            shutil.copy(directory / f"keys/server.{suffix}", own)
        shutil.copy(directory / "keys/stranger-ca.crt", own / "ca.crt")
        system = {"SSL_CERT_FILE": str(directory / "public/ca.crt")}
        flags = settings({"listener": "safe=127.0.0.1:0 tls=on", "tls-certificate": own / "server.crt", "tls-key": own / "server.key"})
        with Node("--governance", "off", *flags, env=system) as n:
            s, root = Scene(n, directory), (directory / "keys/ca.crt").read_text()
            assert "--authority FILE" in s.writ("client-config", "kcat", code=1).stderr
            user = "bob:" + s.writ("user", "add", "bob").stdout.strip()  # although access control is off
            assert "ssl" not in s.writ("client-config", "java", "--listener", "kafka", token=user).stdout
            kcat_round_trip(s.config("kcat", "--authority", "keys/ca.crt"), "t", "named")
            assert f"ssl.ca.location={directory}/keys/ca.crt\n" in s.writ("client-config", "kcat", "--ca", "keys/ca.crt").stdout
            (own / "ca.crt").write_text((own / "ca.crt").read_text() + root)
            assert s.writ("client-config", "ca").stdout == root
            (own / "ca.crt").unlink()
            (own / "server.crt").write_text(root + (own / "server.crt").read_text())
            assert s.writ("client-config", "ca").stdout == root

            for suffix in "crt", "key":
                shutil.copy(directory / f"public/server.{suffix}", own)
            config = s.config("kcat", name="public.conf")
            assert "ssl.ca" not in config.read_text() and "truststore" not in s.writ("client-config", "java").stdout
            wait(lambda: serves(config, directory / "public/ca.crt"))  # the node reloads its files
            kcat_round_trip(config, "t", "public", {**os.environ, **system})


def serves(config, authority):
    host, port = config.read_text().split("bootstrap.servers=")[1].split()[0].split(":")
    return ssl.get_server_certificate((host, int(port)), ca_certs=str(authority))


if __name__ == "__main__":
    main(sys.modules[__name__])
