"""Every program that the console offers on a topic's page is copied from there and run."""
import base64
import contextlib
import json
import os
import pathlib
import signal
import subprocess
import sys

from console_browser import WORK, browser
from events_node import EventsNode

from node import BINARY, ROOT, main, wait

AWKWARD = "it's \"\"\" \\u000a `x` $(x) ${x} é😀\u202e"
EXAMPLE = {"text": AWKWARD, "n": 9223372036854775807}
AVRO = {"type": "record", "name": "R", "fields": [{"name": "text", "type": "string"}, {"name": "n", "type": "long"}]}
CONTRACTS = {
    "shop.signed": {"value": {"format": "json", "schema": {"type": "object"}, "examples": [EXAMPLE]},
                    "key": {"format": "json", "schema": {"type": "object"}, "required": True, "examples": [{"k": "&'é"}]},
                    "headers": {"required": ["tenant"]}, "signing": {"required": True, "headers": ["traceparent"]}},
    "shop.avro": {"value": {"format": "avro", "schema": AVRO, "framing": "confluent", "examples": [EXAMPLE]}}}
PROGRAMS = {"shell": ("bash", "main.sh"), "python": ("/usr/bin/python3", "main.py"), "java": ("java", "Main.java"),
            "javascript": ("node", "main.mjs")}


def prepare(n, directory):
    """Installs the clients and the signing helpers, creates the topics, and returns the programs' environment."""
    lib, helpers, work = pathlib.Path(ROOT, "tests/clients/lib"), pathlib.Path(ROOT, "governance/clients"), WORK / "snippets"
    work.mkdir(exist_ok=True)
    signer = directory / "WritSign.java"  # it gets its package when the jar is built
    signer.write_text("package writ.sign;\n" + (helpers / "java/WritSign.java").read_text())
    subprocess.run([lib / "prepare-java", work, lib.parent / "kafka-clients/pom.xml", "4.3.1", signer], check=True)
    subprocess.run([lib / "prepare-javascript", work, "kafkajs@2.2.4"], check=True)
    (directory / "node_modules").mkdir()
    (directory / "node_modules/kafkajs").symlink_to(work / "node_modules/kafkajs")
    (directory / "node_modules/writ-sign").symlink_to(ROOT)
    (directory / "writ").symlink_to(BINARY)

    for topic, contract in CONTRACTS.items():
        n.make_topic(topic, **contract)
    key = subprocess.check_output([BINARY, "key", "new", "--out", directory / "producer.key", "--kid", "web/k1", "-o", "json"])
    assert n.http("POST", "/v1/producers/web/keys", {"id": "k1", "public_key": json.loads(key)["public_key"]})[0] == 201
    assert n.http("POST", "/v1/topics/shop.avro/records", EXAMPLE)[0] == 200
    encoded = n.http("GET", "/v1/topics/shop.avro/records?raw=true")[1]["items"][0]["value_base64"]
    (directory / "value.bin").write_bytes(base64.b64decode(encoded))
    return {**os.environ, "PATH": f"{directory}:{os.environ['PATH']}", "WRIT_TOKEN": n.status["token"], "BOOTSTRAP": n.kafka,
            "PYTHONPATH": str(helpers / "python"), "CLASSPATH": f"{work}/classes:{work}/lib/*", "LC_ALL": "C.UTF-8",
            "JAVA_TOOL_OPTIONS": "-XX:TieredStopAtLevel=1 -XX:+UseSerialGC"}


def test_snippets_send_and_receive():
    with EventsNode() as n, browser(n) as page:
        directory = pathlib.Path(n.base)
        environment = prepare(n, directory)
        output = directory / "output"

        def records(topic):
            return n.http("GET", f"/v1/topics/{topic}/records")[1]["items"]

        @contextlib.contextmanager
        def running(language, transport, topic, label):
            page.open(f"topics/{topic}/connect?language={language}&over={transport}")
            page.evaluate("navigator.clipboard.writeText('')")
            page.button("Copy the program that " + label).click()
            wait(page.clipboard)
            interpreter, name = PROGRAMS[language]
            (directory / name).write_text(page.clipboard().replace("my-group", language))
            with output.open("w") as out, subprocess.Popen([interpreter, name], cwd=directory, env=environment, stdout=out,
                                                           stderr=out, start_new_session=True) as program:
                try:
                    yield program
                finally:
                    with contextlib.suppress(ProcessLookupError):
                        os.killpg(program.pid, signal.SIGKILL)

        for language in PROGRAMS:
            for transport in "http", "kafka":
                for topic in CONTRACTS:
                    before = len(records(topic))
                    with running(language, transport, topic, "sends") as program:
                        assert program.wait(300) == 0, (language, transport, topic, output.read_text())
                    sent = [record["value"] for record in records(topic)[before:]]
                    assert sent == [EXAMPLE], (language, transport, topic, sent, output.read_text())
                with running(language, transport, "shop.signed", "receives"):
                    wait(lambda: "9223372036854775807" in output.read_text(), 300, seen=output.read_text)


if __name__ == "__main__":
    main(sys.modules[__name__])
