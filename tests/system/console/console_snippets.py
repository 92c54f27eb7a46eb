"""Every program that the console offers on a topic's page is copied from there and run."""
import base64
import contextlib
import json
import os
import pathlib
import shutil
import signal
import subprocess
import sys

from suites import suite
from support.client_config_cluster import secured
from support.console_browser import WORK, browser
from support.events_node import EventsNode

from node import BINARY, ROOT, main, wait

CASE_DEFAULTS = suite("soak")
AWKWARD = "it's \"\"\" \\u000a `x` $(x) ${x} é😀\u202e"
EXAMPLE = {"text": AWKWARD, "n": 9223372036854775807}
AVRO = {"type": "record", "name": "R", "fields": [{"name": "text", "type": "string"}, {"name": "n", "type": "long"}]}
CONTRACTS = {
    "shop.signed": {"value": {"format": "json", "schema": {"type": "object"}, "examples": [EXAMPLE]},
                    "key": {"format": "json", "schema": {"type": "object"}, "required": True, "partitioner": "crc32", "examples": [{"k": "&'é"}]},
                    "headers": {"required": ["tenant"]}, "signing": {"required": True, "headers": ["traceparent"]}},
    "shop.avro": {"value": {"format": "avro", "schema": AVRO, "framing": "confluent", "examples": [EXAMPLE]}}}
PROGRAMS = {"shell": ("bash", "main.sh"), "python": (WORK / "snippets/venv/bin/python", "main.py"), "java": ("java", "Main.java"),
            "javascript": ("node", "main.mjs")}


def prepare(n, directory, writers):
    """Installs the clients and the signing helpers, creates the topics, and returns the programs' environment."""
    lib, helpers, work = pathlib.Path(ROOT, "tests/clients/lib"), pathlib.Path(ROOT, "governance/clients"), WORK / "snippets"
    work.mkdir(exist_ok=True)
    signer = directory / "WritSign.java"  # it gets its package when the jar is built
    signer.write_text("package writ.sign;\n" + (helpers / "java/WritSign.java").read_text())
    subprocess.run([lib / "prepare-java", work, lib.parent / "kafka-clients/pom.xml", "4.3.1", signer], check=True)
    subprocess.run([lib / "prepare-javascript", work, "kafkajs@2.2.4"], check=True)
    subprocess.run([lib / "prepare-python", work, "confluent-kafka==2.16.1"], check=True)
    (directory / "node_modules").mkdir()
    (directory / "node_modules/kafkajs").symlink_to(work / "node_modules/kafkajs")
    (directory / "node_modules/writ-sign").symlink_to(ROOT)
    (directory / "writ").symlink_to(BINARY)

    for topic, contract in CONTRACTS.items():
        n.make_topic(topic, writers=writers, **contract)
    key = subprocess.check_output([BINARY, "key", "new", "--out", directory / "producer.key", "--kid", "web/k1", "-o", "json"])
    assert n.http("POST", "/v1/producers/web/keys", {"id": "k1", "public_key": json.loads(key)["public_key"]})[0] == 201
    assert n.http("POST", "/v1/topics/shop.avro/records", EXAMPLE)[0] == 200
    encoded = n.http("GET", "/v1/topics/shop.avro/records?raw=true")[1]["items"][0]["value_base64"]
    (directory / "value.bin").write_bytes(base64.b64decode(encoded))
    return {**os.environ, "PATH": f"{directory}:{os.environ['PATH']}", "WRIT_TOKEN": n.status["token"],
            "PYTHONPATH": str(helpers / "python"), "CLASSPATH": f"{work}/classes:{work}/lib/*", "LC_ALL": "C.UTF-8",
            "JAVA_TOOL_OPTIONS": "-XX:TieredStopAtLevel=1 -XX:+UseSerialGC"}


class Programs:
    """Copies programs from the console, and runs them in the directory."""

    def __init__(self, n, page, directory, writers):
        self.node, self.page, self.directory = n, page, directory
        self.environment, self.output = prepare(n, directory, writers), directory / "output"

    def copy(self, label):
        self.page.evaluate("navigator.clipboard.writeText('')")
        self.page.button("Copy " + label).click()
        wait(self.page.clipboard)
        return self.page.clipboard()

    def open(self, topic, language, transport):
        self.page.open(f"topics/{topic}/connect?language={language}&over={transport}")

    @contextlib.contextmanager
    def running(self, language, label):
        interpreter, name = PROGRAMS[language]
        (self.directory / name).write_text(self.copy("the program that " + label).replace("my-group", os.urandom(4).hex()))
        with self.output.open("w") as out, subprocess.Popen([interpreter, name], cwd=self.directory, env=self.environment,
                                                            stdout=out, stderr=out, start_new_session=True) as program:
            try:
                yield program
            finally:
                with contextlib.suppress(ProcessLookupError):
                    os.killpg(program.pid, signal.SIGKILL)

    def check_send(self, topic, language):
        def records():
            return self.node.http("GET", f"/v1/topics/{topic}/records")[1]["items"]
        before = len(records())
        with self.running(language, "sends") as program:
            assert program.wait(300) == 0, (self.page.url, self.output.read_text())
        sent = [record["value"] for record in records()[before:]]
        assert sent == [EXAMPLE], (self.page.url, sent, self.output.read_text())

    def check_receive(self, language):
        with self.running(language, "receives"):
            wait(lambda: "9223372036854775807" in self.output.read_text(), 300, seen=self.output.read_text)


def test_snippets_send_and_receive():
    with EventsNode() as n, browser(n) as page:
        programs = Programs(n, page, pathlib.Path(n.base), ("anonymous", "admin"))
        for language in PROGRAMS:
            for transport in "http", "kafka":
                for topic in reversed(CONTRACTS):
                    programs.open(topic, language, transport)
                    programs.check_send(topic, language)
                programs.check_receive(language)


def test_snippets_with_tls_and_logins():
    """The page's command writes the settings, for alice instead of my-app."""
    with secured(nodes=1) as s, browser(s.cluster) as page:
        programs, topic = Programs(s.cluster, page, s.directory, ("alice", "admin")), "shop.signed"
        for suffix in "crt", "key":
            shutil.copy(s.directory / f"keys/alice.{suffix}", s.directory)
        programs.environment["WRIT_SERVER"] = s.cluster.me["admin"]
        programs.environment["JAVA_TOOL_OPTIONS"] += f" -Dorg.apache.kafka.sasl.oauthbearer.allowed.urls={s.issuer.url}/token"
        for language in PROGRAMS:
            programs.open(topic, language, "kafka")
            assert page.field("Listener").input_value() == "company"
            for listener in ("both", "company") if language == "shell" else ("sso", "both", "company"):
                page.field("Listener").select_option(listener)
                page.shows("--listener " + listener)
                command = programs.copy("the command that writes the settings").replace("my-app", "alice")
                subprocess.run(["bash", "-c", command], cwd=s.directory, env=programs.environment, check=True, timeout=120)
                programs.check_send(topic, language)
            programs.check_receive(language)
        page.check("connect-kafka")

        programs.environment["NODE_EXTRA_CA_CERTS"] = "ca.crt"
        for language in PROGRAMS:
            programs.open(topic, language, "http")
            page.field("Listener").select_option(index=1)
            with page.expect_download() as download:
                page.button("Download ca.crt").click()
            download.value.save_as(s.directory / "ca.crt")
            assert "https://127.0.0.1" in programs.copy("the program that sends")
            programs.check_send(topic, language)
            programs.check_receive(language)
        page.check("connect-http")


if __name__ == "__main__":
    main(sys.modules[__name__])
