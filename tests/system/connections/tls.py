"""TLS with clients that others wrote: what each side says, certificates as names, listeners of three
nodes, new certificates without a restart, and the admin API by HTTPS."""
import contextlib
import functools
import json
import os
import pathlib
import re
import shutil
import ssl
import subprocess
import sys
import tempfile
import urllib.request

import kafka

from node import BINARY, ROOT, Node, kcat_is_refused, main, wait

sys.path.insert(0, os.path.join(ROOT, "tests", "harness"))
import certificates
from suites import suite
from support.ports import free_ports

CASE_DEFAULTS = suite("gate")
RULE = "RULE:^CN=(.*?),.*$/$1/"


@functools.cache
def files() -> pathlib.Path:
    folder = pathlib.Path(tempfile.mkdtemp(prefix="writ-tls-"))
    certificates.make(folder)
    return folder


def settings(folder: pathlib.Path, *added: str, **more: str) -> list[str]:
    pairs: list[tuple[str, object]] = [("listener", text) for text in added]
    pairs += [("tls-certificate", folder / "server.crt"), ("tls-key", folder / "server.key"),
              ("tls-client-ca", folder / "ca.crt"), ("certificate-principal", RULE)]
    pairs += [(key.replace("_", "-"), value) for key, value in more.items()]
    return [word for key, value in pairs for word in ("--set", f"{key}={value}")]


def listeners(n: Node, which: int = 0) -> dict[str, str]:
    said = subprocess.run([BINARY, "status", "--data", n.status["nodes"][which]["data"]],
                          capture_output=True, text=True, timeout=60, check=True).stdout
    return {one["name"]: one["address"] for one in json.loads(said)["listeners"]}


def over_tls(address: str, name: str | None = None, ca: str = "ca") -> list[str]:
    """Arguments for kcat."""
    own = ["-X", f"ssl.certificate.location={files() / name}.crt",
           "-X", f"ssl.key.location={files() / name}.key"] if name else []
    return ["-b", address, "-X", "security.protocol=ssl", "-X", f"ssl.ca.location={files() / ca}.crt", *own]


def kcat(address: str, *words: str, name: str | None = None, stdin: str = "") -> tuple[int, str]:
    done = subprocess.run(["kcat", *over_tls(address, name), "-m", "60", *words], input=stdin, capture_output=True, text=True,
                          timeout=120, check=False)
    return done.returncode, done.stdout if done.returncode == 0 else done.stderr


def both_sides_say(n: Node, client: str, server: str, *words: str) -> None:
    """Every attempt must be refused. Not every one is logged: the log has at most one such line a second."""
    def is_logged() -> bool:
        assert kcat_is_refused(client, *words), words
        return server in n.log()
    wait(is_logged, 120, n.log)


def kafka_python(address: str, name: str) -> None:
    """There and back again."""
    how = {"bootstrap_servers": address, "security_protocol": "SSL", "ssl_cafile": str(files() / "ca.crt"),
           "ssl_certfile": str(files() / f"{name}.crt"), "ssl_keyfile": str(files() / f"{name}.key"), "api_version": (2, 6)}
    producer = kafka.KafkaProducer(**how)
    sent = producer.send("t", b"three").get(30)
    consumer = kafka.KafkaConsumer(**how, consumer_timeout_ms=30000)
    at = kafka.TopicPartition("t", sent.partition)
    consumer.assign([at])
    consumer.seek(at, sent.offset)
    assert next(consumer).value == b"three"
    consumer.close()
    producer.close()


def s_client(address: str, *words: str) -> str:
    done = subprocess.run(["openssl", "s_client", "-connect", address, "-CAfile", str(files() / "ca.crt"),
                           "-verify_return_error", "-brief", *words],
                          input="", capture_output=True, text=True, timeout=60, check=False)
    return done.stdout + done.stderr


@suite("soak")
def test_what_each_side_says() -> None:
    with Node("--set", "governance=off",
              *settings(files(), "outside=127.0.0.1:0 advertise=localhost:0 tls=on certificates=required")) as n:
        at = listeners(n)["outside"]
        code, said = kcat(at, "-P", "-t", "t", name="alice", stdin="one\ntwo\n")
        assert code == 0, said
        code, said = kcat(at, "-C", "-t", "t", "-e", "-q", "-o", "beginning", name="bob")
        assert said == "one\ntwo\n", said
        kafka_python(at, "alice")
        for version in ("-tls1_2", "-tls1_3"):
            good = ["-cert", str(files() / "alice.crt"), "-key", str(files() / "alice.key")]
            said = s_client(at, version, *good)
            assert "Verification: OK" in said and "error" not in said, said
        assert "CONNECTION ESTABLISHED" not in s_client(at, "-tls1_1")
        cases = [({"name": "alice-old"}, "certificate expired", "certificate has expired"),
                 ({"name": "stranger"}, "unknown ca", "unable to get local issuer certificate"),
                 ({}, "certificate required", "peer did not return a certificate"),
                 ({"name": "alice", "ca": "stranger-ca"}, "certificate verify failed", "unknown ca")]
        for how, client, server in cases:
            both_sides_say(n, client, server, *over_tls(at, **how))


def test_plain_and_tls_mixed_up() -> None:
    with Node("--set", "governance=off", *settings(files(), "outside=127.0.0.1:0 tls=on")) as n:
        # TLS to the plain listener. The client's words depend on whether it sees a reset or the end of the stream first.
        assert kcat_is_refused("in state SSL_HANDSHAKE", *over_tls(n.kafka))
        both_sides_say(n, "connecting to a SSL listener?", "it does not speak TLS", "-b", listeners(n)["outside"])


@suite("quick")
def test_three_nodes() -> None:
    with Node("--nodes", "3", "--set", "governance=off",
              *settings(files(), "outside=127.0.0.1:0 advertise=localhost:0 tls=on")) as n:
        told = {listeners(n, i)["outside"] for i in range(3)}
        at = next(iter(told))
        _, said = kcat(at, "-L")
        assert set(re.findall(r"at (localhost:\d+)", said)) == told, (said, told)
        plain = n.kcat("-L").stdout
        assert set(re.findall(r"at (\S+?:\d+)", plain)) == {node["kafka"] for node in n.status["nodes"]}, plain
        lines = "".join(f"{i}\n" for i in range(1000))
        code, said = kcat(at, "-P", "-t", "t", "-p", "-1", stdin=lines)
        assert code == 0, said
        n.call("kill", "2")
        code, said = kcat(",".join(told), "-C", "-t", "t", "-e", "-q", "-o", "beginning")
        assert sorted(said.split()) == sorted(lines.split()), said[:500]


def test_new_files_are_taken_up() -> None:
    with tempfile.TemporaryDirectory() as text:
        folder = pathlib.Path(text)

        def install(name: str) -> None:
            for kind in ("crt", "key"):
                shutil.copy(files() / f"{name}.{kind}", folder / f"server.{kind}")

        shutil.copy(files() / "ca.crt", folder)
        install("server-old")
        with Node(*settings(folder, "outside=127.0.0.1:0 tls=on")) as n:
            at = listeners(n)["outside"]

            def shown() -> str:
                said = subprocess.run(["openssl", "s_client", "-connect", at], input="", capture_output=True,
                                      text=True, timeout=60, check=False).stdout
                return said.split("-----BEGIN CERTIFICATE-----")[1].split("-----")[0].strip()

            assert shown() in (files() / "server-old.crt").read_text()
            (folder / "server.key").write_text("no key")  # half of a change
            wait(lambda: "cannot be used" in n.log())
            assert shown() in (files() / "server-old.crt").read_text()
            said = subprocess.run([BINARY, "status", "--data", n.data], capture_output=True, text=True,
                                  timeout=60, check=True).stdout
            assert "the certificate for clients has ended" in said, said
            assert "writ_tls_certificate_expiry_seconds" in n.http("GET", "/metrics")[1]
            install("server")
            wait(lambda: shown() in (files() / "server.crt").read_text())


def test_revoked_certificates() -> None:
    """At both doors."""
    with tempfile.TemporaryDirectory() as text:
        folder = pathlib.Path(text)
        subprocess.run([pathlib.Path(ROOT) / "tests" / "harness" / "revocation", folder], check=True, timeout=60)
        shutil.copy(folder / "none.crl", folder / "now.crl")
        with Node(*settings(files(), "outside=127.0.0.1:0 advertise=localhost:0 tls=on certificates=required", governance="off",
                            admin_tls="on", admin_certificates="optional", tls_client_ca=folder / "first.crt",
                            certificate_principal="RULE:^CN=(.*)$/$1/", tls_client_crl=folder / "now.crl")) as n:
            at, admin = listeners(n)["outside"], n.me["admin"].split("//")[1]

            def own(name: str) -> list[str]:
                return ["-X", f"ssl.certificate.location={folder / name}.crt", "-X", f"ssl.key.location={folder / name}.key"]

            def api(name: str) -> str:
                context = ssl.create_default_context(cafile=files() / "ca.crt")
                context.load_cert_chain(folder / f"{name}.crt", folder / f"{name}.key")
                try:
                    with urllib.request.urlopen(f"https://{admin}/healthz", context=context, timeout=60) as answer:
                        return str(answer.status)
                except OSError as e:
                    return str(e)

            code, said = kcat(at, *own("carol"), "-P", "-t", "t", stdin="one\n")
            assert code == 0, said
            assert api("carol") == "200", api("carol")
            os.replace(folder / "carol.crl", folder / "now.crl")
            wait(lambda: kcat_is_refused("certificate revoked", *over_tls(at), *own("carol")))
            code, said = kcat(at, *own("dave"), "-L")
            assert code == 0, said
            assert "CERTIFICATE_REVOKED" in api("carol") and api("dave") == "200", api("carol") + api("dave")


def writ(server: str, token: str, *words: str, ca: str = "ca") -> tuple[int, str]:
    env = dict(os.environ, WRIT_SERVER=server, WRIT_TOKEN=token, WRIT_CA=str(files() / f"{ca}.crt"))
    done = subprocess.run([BINARY, *words], capture_output=True, text=True, timeout=60, env=env, check=False)
    return done.returncode, done.stdout + done.stderr


def test_admin_api() -> None:
    with Node(*settings(files(), admin_tls="optional")) as n:
        plain = n.me["admin"]
        assert plain.startswith("http://")
        secure = plain.replace("http://", "https://")
        for server in (plain, secure):
            code, said = writ(server, n.status["token"], "get", "nodes")
            assert code == 0, said
        code, said = writ(secure, n.status["token"], "get", "nodes", ca="stranger-ca")
        assert code != 0 and "certificate" in said, said


def test_joining_by_https() -> None:
    with tempfile.TemporaryDirectory() as text, contextlib.ExitStack() as stack:
        folder, common = pathlib.Path(text), settings(files(), admin_tls="on", kafka_listen="127.0.0.1:0")
        flags = ["--" + word for word in common if word != "--set"]

        def serve(name: str, *more: str) -> dict[str, str]:
            line = [BINARY, "serve", "--data", str(folder / name), "--admin-listen", "127.0.0.1:0", *flags, *more]
            node = subprocess.Popen(line, stderr=subprocess.DEVNULL, env=dict(os.environ, WRIT_CA=str(files() / "ca.crt")))
            stack.callback(node.wait, 30)
            stack.callback(node.terminate)
            status: dict[str, str] = {}

            def ready() -> bool:
                done = subprocess.run([BINARY, "status", "--data", str(folder / name)], capture_output=True, text=True,
                                      timeout=60, check=False)
                status.update(json.loads(done.stdout) if done.returncode == 0 else {})
                return bool(status.get("ready"))

            wait(ready)
            return status

        ports = free_ports(2)
        first = serve("1", "--peer-listen", f"127.0.0.1:{ports[0]}")
        assert first["admin"].startswith("https://"), first
        token = (folder / "1" / "token").read_text().strip()
        code, said = writ(first["admin"], token, "node", "add")
        assert code == 0 and "--join https://" in said, said
        second = serve("2", "--peer-listen", f"127.0.0.1:{ports[1]}", "--join", first["admin"],
                       f"--join-token={said.split()[0]}")
        code, said = writ(second["admin"], token, "get", "nodes")
        assert code == 0 and said.count("https://") == 2, said


if __name__ == "__main__":
    main(sys.modules[__name__], jobs=2)
