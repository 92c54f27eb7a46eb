"""What `writ survey` must report about the topics of planted.py, and what it must leave unchanged."""
import collections
import contextlib
import dataclasses
import html.parser
import http.server
import json
import os
import re
import shutil
import ssl
import subprocess
import threading
import time
import traceback
import urllib.error
import urllib.request

import releases
from apache_kafka import PATIENCE_S, write_properties
from confluent_kafka import Producer
from planted import COUNT, HOSTILE_NAME, READABLE
from serializers import MARKER, NUMBER
from source import client_properties, send

import node

REGISTRY_LOGIN = "Basic cmVhZGVyOnNlY3JldA=="  # reader:secret
STORE_PASSWORD = "changeit"
SETTINGS_CODES = {"setting.min-insync", "setting.unclean-election"}


@contextlib.contextmanager
def registry_proxy(url, directory, requests):
    """The registry behind TLS and a password. `requests` gets the method and path of each request."""
    class Handler(http.server.BaseHTTPRequestHandler):
        protocol_version, disable_nagle_algorithm = "HTTP/1.1", True

        def parse_request(self):
            requests.append(self.raw_requestline.decode().split()[:2])
            return super().parse_request()

        def do_GET(self):
            status, body = 401, b'{"error_code":401,"message":"Unauthorized"}'
            if self.headers["Authorization"] == REGISTRY_LOGIN:
                try:
                    response = urllib.request.urlopen(url + self.path, timeout=PATIENCE_S)
                except urllib.error.HTTPError as e:
                    response = e
                with response:
                    status, body = response.status, response.read()
            self.send_response(status)
            self.send_header("Content-Length", str(len(body)))
            self.end_headers()
            self.wfile.write(body)

        def log_message(self, *_):
            pass

    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(directory / "server.crt", directory / "server.key")
    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler) as server:
        server.socket = context.wrap_socket(server.socket, server_side=True)
        threading.Thread(target=server.serve_forever, daemon=True).start()
        yield f"https://127.0.0.1:{server.server_port}"
        server.shutdown()


class Scene:
    def __init__(self, source, large, registry, out):
        self.source, self.large, self.kafka, self.registry, self.out = source, large, source.kafka, registry, out
        self.readable = {name: topic for name, topic in source.topics.items() if name.startswith(READABLE)}

    def command(self, *words, user="reader", properties=None, code=0):
        """Without a user, it connects to the listener that permits everything. No output may have a part of a record."""
        settings = {"basic.auth.credentials.source": "USER_INFO", "basic.auth.user.info": "reader:secret"}
        settings |= (client_properties(self.kafka, user) if user else {}) | (properties or {})
        file = write_properties(self.kafka.directory / "client.properties", settings)
        server = self.kafka.secure_servers[0] if user else self.kafka.bootstrap
        done = subprocess.run([node.BINARY, "survey", server, "--command-config", file, *words],
                              capture_output=True, text=True, timeout=PATIENCE_S, check=False)
        assert done.returncode == code, (done.returncode, done.stderr[-2000:])
        outputs = {"stdout": done.stdout, "stderr": done.stderr}
        if "--out" in words:
            outputs |= {path: path.read_text() for path in words[words.index("--out") + 1].rglob("*") if path.is_file()}
        leaks = {name: found[0] for name, text in outputs.items() if (found := re.search(f"(?i).{{,80}}({MARKER}|{NUMBER // 100}).{{,80}}", text))}
        assert not leaks, leaks
        return done

    def topics(self, *words, **options):
        return {topic["name"]: topic for topic in json.loads(self.command(*words, "-o", "json", **options).stdout)["topics"]}

    def directory(self, name):
        shutil.rmtree(self.out / name, ignore_errors=True)
        return self.out / name


def differences(topic, reported, unseen=frozenset()):
    """Each fault must be reported with exactly its records. Only the notes that were planted are required."""
    planted = collections.defaultdict(list, {code: [] for code in topic.findings if code not in unseen})
    for record in sorted(topic.records, key=lambda record: (record.partition, record.offset)):
        if record.finding:
            planted[record.finding].append({"partition": record.partition, "offset": record.offset})
    wanted = {"format": topic.format or reported["format"], "sampled": len(topic.records),
              "invalid": sum(record.finding.startswith("record.") for record in topic.records)}
    wanted |= {code: (len(records), records) if records else "reported" for code, records in planted.items()}
    found = {name: reported[name] for name in ("format", "sampled", "invalid")}
    found |= {f["code"]: "reported" if f["code"] in topic.findings else (f["count"], f["records"])
              for f in reported["findings"] if not f["code"].startswith("note.") or f["code"] in planted}
    return [f"{topic.name}: {name} is {found.get(name)}, and must be {wanted.get(name)}"
            for name in wanted | found if found.get(name) != wanted.get(name)]


def check_findings(topics, reported, unseen):
    assert set(reported) == {topic.name for topic in topics} | {"described"}, sorted(reported)
    assert [finding["code"] for finding in reported["described"]["findings"]] == ["unseen.denied"], reported["described"]
    wrong = [line for topic in topics for line in differences(topic, reported[topic.name], unseen)]
    assert not wrong, "\n".join(wrong)


def with_registry(s):
    reported = s.topics("--registry", s.registry)
    check_findings(s.readable.values(), reported, SETTINGS_CODES)
    notes = {name: next(f for f in reported[name]["findings"] if f["code"] in topic.findings)
             for name, topic in s.readable.items() if name.startswith("noted.")}
    partitions = {(record.key, record.partition) for record in s.readable["noted.added-partitions"].records}
    counts = {"note.message-types": 2, "note.email": COUNT, "note.split-keys": len(partitions) - COUNT}
    assert all(note["count"] == counts[note["code"]] for note in notes.values()), notes
    assert all(": /contact_email. " in note["message"] for note in notes.values() if note["code"] == "note.email"), notes
    invalid = [topic["invalid"] for topic in reported.values()]
    assert invalid == sorted(invalid, reverse=True), "the worst must come first"


def with_settings(s):
    check_findings(s.readable.values(), s.topics("--registry", s.registry, user="inspector"), ())


def without_registry(s):
    """What a schema would reject may be malformed or unusual, but nothing else."""
    for name, reported in s.topics("--out", s.directory("without-registry")).items():
        topic = s.source.topics[name]
        assert not {"record.invalid", "record.unknown-schema"} & {finding["code"] for finding in reported["findings"]}, reported
        faulty = [{"partition": r.partition, "offset": r.offset} for r in topic.records if r.finding]
        accused = [at for finding in reported["findings"] if finding["code"].startswith(("record.", "unusual.")) for at in finding["records"]]
        assert all(at in faulty for at in accused), reported
        if name in ("bad.types", "bad.syntax"):
            assert not differences(topic, reported), reported


def large_topics(s):
    trust = {"schema.registry.ssl.truststore.type": "PEM", "schema.registry.ssl.truststore.location": s.kafka.ca}
    releases.check(s.large, s.topics("--registry", s.registry, "--topic", releases.PREFIX + "*", user=None, properties=trust))


def registry_denies(s):
    done = s.command("--registry", s.registry, "--topic", "clean.*", properties={"basic.auth.user.info": "reader:wrong"})
    assert "basic.auth.user.info" in done.stdout and "No faults were found" in done.stdout, done.stdout


def selection(s):
    reported = s.topics("--registry", s.registry, "--topic", "hidden", "--topic", "bad.long", "--topic", "connect-*", "--sample", "8")
    assert sorted(reported) == ["bad.long", "connect-configs", "connect-offsets", "connect-status", "hidden"], reported
    assert [finding["code"] for finding in reported.pop("hidden")["findings"]] == ["unseen.denied"]
    assert all(topic["sampled"] == 8 for topic in reported.values()), reported
    newest = s.readable["bad.long"]
    assert not differences(dataclasses.replace(newest, records=newest.records[-8:]), reported["bad.long"]), reported["bad.long"]


def with_all_permissions(s):
    """Here no ACL prevents the creation of a topic or a group."""
    done = s.command("--topic", "missing", "--topic", "*", "--topic", "__*", "-o", "json", user=None)
    report = json.loads(done.stdout)
    assert any("missing" in sentence for sentence in report["unseen"]), report["unseen"]
    accused = [topic for topic in report["topics"] if topic["name"].startswith("__") and any(f["fault"] for f in topic["findings"])]
    assert not accused, accused


class Page(html.parser.HTMLParser):
    def __init__(self, source):
        super().__init__()
        self.text, self.external = "", []
        self.feed(source)

    def handle_starttag(self, tag, attrs):
        self.external += [(tag, name, value) for name, value in attrs if name in ("src", "href") and not value.startswith(("#", "data:"))]

    def handle_data(self, data):
        self.text += data


def page(s):
    out = s.directory("report")
    done = s.command("--registry", s.registry, "--out", out)
    report = Page((out / "report.html").read_text())
    assert not report.external and HOSTILE_NAME in report.text, report.external
    assert all(name in report.text for name in s.readable)
    assert "bad.json" in done.stdout and "described" in done.stdout and "clean.json" in done.stderr, done


@contextlib.contextmanager
def writ_dev(contracts):
    with subprocess.Popen([node.BINARY, "dev", "-f", contracts, "--port", "0", "-o", "json"], stdout=subprocess.PIPE,
                          stderr=(log := (contracts.parent / "dev.log").open("w")), text=True) as process, log:
        try:
            line = process.stdout.readline()
            assert line, (contracts.parent / "dev.log").read_text()[-3000:]
            yield json.loads(line)
        finally:
            process.terminate()


def check_drafts(s, name, *words, user):
    """Returns the records with a fault that the contracts accept."""
    contracts = s.directory(name) / "contracts"
    reported = s.topics(*words, "--out", contracts.parent, user=user)
    with writ_dev(contracts):
        pass
    drafts = [path for path in contracts.iterdir() if re.search("(?m)^kind: Topic$", path.read_text())]
    internal = re.findall(r'- "(.*)"', (contracts / "_owners.yaml").read_text().partition("\ninternal:\n")[2])
    assert "connect-status" in internal and "wordcount-counts-repartition" in internal, internal
    assert len(drafts) + len(internal) == len(s.readable), drafts
    for path in drafts:
        text, count = re.subn("(?m)^mode: shadow$", "mode: enforce", path.read_text())
        assert count == 1, path
        path.write_text(text)
    wrong, accepted = [], []
    with writ_dev(contracts) as addresses:
        producer = Producer({"bootstrap.servers": addresses["bootstrap"], "retries": 0, "log_level": 0})
        for topic in (one for one in s.readable.values() if one.name not in internal):  # their applications create those
            accused = [at for f in reported[topic.name]["findings"] if f["code"].startswith(("record.", "unusual.")) for at in f["records"]]
            valid = [dataclasses.replace(r) for r in topic.records if {"partition": r.partition, "offset": r.offset} not in accused]
            wrong += [f"{topic.name}: {error}" for _, error in send(producer, topic.name, valid)[:1]]
            accepted += [(topic.name, r.offset) for r in topic.records if r.finding.startswith(("record.", "unusual."))
                         and r.finding != "record.invalid-key" and not send(producer, topic.name, [dataclasses.replace(r)])]
    assert not wrong, "\n".join([*wrong, f"see {contracts.parent}/dev.log"])
    return accepted


def drafts(s):
    """A contract that accepts everything would pass the first check, so they must also reject the invalid values."""
    for user in "reader", "inspector":
        accepted = check_drafts(s, f"drafts-{user}", "--registry", s.registry, user=user)
        assert not accepted, accepted


def drafts_without_registry(s):
    check_drafts(s, "drafts-without-registry", user="reader")


def jks_store(s):
    """The command that the message has converts the store. As keytool would ask for the passwords, they are its input."""
    store = s.directory("a store") / "trust.jks"
    store.parent.mkdir()
    subprocess.run(["keytool", "-importcert", "-noprompt", "-storetype", "jks", "-keystore", store, "-storepass", STORE_PASSWORD,
                    "-file", s.kafka.ca], capture_output=True, timeout=PATIENCE_S, check=True)
    properties = {"ssl.truststore.type": "JKS", "ssl.truststore.location": store, "ssl.truststore.password": STORE_PASSWORD}
    message = s.command(properties=properties, code=2).stderr
    assert STORE_PASSWORD not in message
    subprocess.run(re.search("keytool .*", message)[0], shell=True, input=f"{STORE_PASSWORD}\n" * 3, capture_output=True, text=True,
                   timeout=PATIENCE_S, check=True, start_new_session=True)
    [converted] = set(store.parent.iterdir()) - {store}
    assert s.topics("--topic", "clean.json", properties=properties | {"ssl.truststore.location": converted})["clean.json"]["sampled"] > 0


def broker_stops(s):
    """Only the topic with one replica loses partitions."""
    broker = s.kafka.processes.pop(2)
    broker.terminate()
    broker.wait(PATIENCE_S)
    reported = s.topics("--registry", s.registry)
    failed = reported["bad.one-replica"]
    assert "unseen.failed" in [finding["code"] for finding in failed["findings"]] and 0 < failed["sampled"] < COUNT, failed
    wrong = [line for name, topic in s.readable.items() if name != failed["name"] for line in differences(topic, reported[name], SETTINGS_CODES)]
    assert not wrong, "\n".join(wrong)


ALL = (with_registry, with_settings, without_registry, large_topics, registry_denies, selection, with_all_permissions, page, drafts,
       drafts_without_registry, jks_store)


def passes(name, check):
    start = time.monotonic()
    try:
        check()
    except AssertionError:
        print(f"FAIL {name}\n{traceback.format_exc()}", flush=True)
        return False
    print(f"ok   {name} ({time.monotonic() - start:.0f} s)", flush=True)
    return True


def run(source, large, registry_url, out):
    before, requests = source.state(), []

    def unchanged():
        after = source.state()
        assert after == before, {name: (before.get(name), after.get(name)) for name in before | after if before.get(name) != after.get(name)}
        assert {method for method, _ in requests} == {"GET"}, requests

    os.makedirs(out, exist_ok=True)
    with registry_proxy(registry_url, source.kafka.directory, requests) as registry:
        s = Scene(source, large, registry, out)
        passed = [passes(case.__name__, lambda case=case: case(s)) for case in ALL]
        return all([*passed, passes("unchanged", unchanged), passes("broker_stops", lambda: broker_stops(s))])
