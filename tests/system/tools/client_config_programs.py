"""Java, Spring Boot, the registry clients and the AsyncAPI parser read what a secured cluster describes, unedited."""
import json
import pathlib
import subprocess
import sys

from suites import suite
from support.client_config_cluster import PASSWORD, USER, WAYS, secured, topic_of

from node import BINARY, ROOT, main

CASE_DEFAULTS = suite("soak")
CLIENTS = pathlib.Path(ROOT, "tests/clients")
WORK = pathlib.Path(BINARY).parent / "clients" / "client-config"
ALL_WAYS = {**WAYS, "token": (*USER, "--listener", "inside", "--http-token-file", "alice.token")}
# Through the other listeners, the registry is reached by HTTP and gets no login.
ANONYMOUS_AT_REGISTRY = ("scram-sha-256", "plaintext")
shared = secured


def run_java(s, form, main_class):
    """The results that the program prints for each way in."""
    source, work = CLIENTS / "client-config" / form, WORK / form
    subprocess.run([CLIENTS / "lib/prepare-java", work, source / "pom.xml", "4.3.1", source / "Configured.java"], check=True)
    words = [word for way, options in ALL_WAYS.items()
             for word in (s.config(form, *options, name=f"{way}.properties").name, topic_of(way))]
    done = subprocess.run(["java", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-cp", f"{work}/classes:{work}/lib/*",
                           f"-Dorg.apache.kafka.sasl.oauthbearer.allowed.urls={s.issuer.url}/token", main_class, *words],
                          cwd=s.directory, text=True, capture_output=True, timeout=800, check=False)
    assert done.returncode == 0, done.stdout[-3000:] + done.stderr[-3000:]
    results = [line.split()[1:] for line in done.stdout.splitlines() if line.startswith("result ")]
    return {name.removesuffix(".properties"): rest for name, *rest in results}


def test_java(s):
    results = run_java(s, "java", "Configured")
    assert results == {way: ['"java"', json.dumps(way not in ANONYMOUS_AT_REGISTRY)] for way in ALL_WAYS}, results


def test_spring(s):
    results = run_java(s, "spring", "example.Configured")
    assert {way: rest[0] for way, rest in results.items()} == dict.fromkeys(ALL_WAYS, '"spring"'), results
    assert bytes.fromhex(results["plain"][1]).decode() == "alice:" + PASSWORD, results


def test_python_registry_client(s):
    WORK.mkdir(parents=True, exist_ok=True)
    subprocess.run([CLIENTS / "lib/prepare-python", WORK, "confluent-kafka[schemaregistry]==2.16.2", "cryptography==51.0.1"], check=True)
    program = """
import json, sys
from confluent_kafka.schema_registry import SchemaRegistryClient
clients = [SchemaRegistryClient(json.load(open(name))["schema_registry"]) for name in sys.argv[1:]]
print(json.dumps(["shop.t-value" in client.get_subjects() for client in clients]))"""
    files = [s.config("json", *options, name=f"{way}.json") for way, options in ALL_WAYS.items()]
    seen = json.loads(subprocess.check_output([WORK / "venv/bin/python", "-c", program, *files], timeout=300))
    assert seen == [way not in ANONYMOUS_AT_REGISTRY for way in ALL_WAYS], seen


def test_the_official_parser_accepts_the_servers(s):
    work = WORK / "asyncapi"
    work.mkdir(parents=True, exist_ok=True)
    subprocess.run([CLIENTS / "lib/prepare-javascript", work, "@asyncapi/parser@3.6.6", "@asyncapi/avro-schema-parser@3.1.0",
                    "@asyncapi/protobuf-schema-parser@3.6.0"], check=True)
    for form in "json", "yaml":
        path = s.directory / f"api.{form}"
        path.write_text(s.writ("export", "--asyncapi", "-o", form).stdout)
        subprocess.run(["node", ROOT + "/tests/compat/asyncapi.mjs", path], cwd=work, check=True, timeout=300)
        assert "Nothing to change" in s.writ("plan", "-f", path).stdout


if __name__ == "__main__":
    main(sys.modules[__name__])
