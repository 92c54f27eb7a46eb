"""The check of a Link in writ plan, and writ link import. The source is a second cluster."""
import contextlib
import json
import os
import pathlib
import shlex
import socket
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from typing import Any

import kafka

import node

sys.path.insert(0, os.path.join(node.ROOT, "tests", "harness"))
import certificates
from suites import suite
from support.ports import port_stem

CASE_DEFAULTS = suite("gate")
LOGIN = {"mechanism": "scram-sha-512", "user": "mover"}


def writ(n: node.Node, *words: str, stdin: str = "", code: int = 0) -> str:
    done = subprocess.run([node.BINARY, *words, "--data", n.data], input=stdin, text=True, timeout=120,
                          capture_output=True, check=False)
    assert done.returncode == code, done
    return done.stdout + done.stderr


def apply(n: node.Node, *documents: Any) -> None:
    n.change("POST", "/v1/apply", {"documents": documents})


def grant(name: str, user: str, *operations: str, **on: Any) -> Any:
    return {"kind": "Grant", "name": name, "principals": [user], "operations": operations, **on}


class Move:
    def __init__(self, old: node.Node, new: node.Node, files: pathlib.Path, closed: str) -> None:
        self.old, self.new, self.files = old, new, files
        self.at = {one["name"]: one["address"] for one in old.http("GET", "/v1/status")[1]["listeners"]}
        self.at |= {"closed": closed, "open": old.kafka, "self": new.kafka, "http": old.me["admin"].removeprefix("http://")}
        self.password = writ(old, "user", "add", "mover").split()[0]
        self.tls = {"ca": self.pem("ca.crt")}

    def pem(self, name: str) -> str:
        return (self.files / name).read_text()

    def link(self, listener: str = "secure", **source: Any) -> Any:
        source = {"kind": "kafka", "servers": [self.at[listener]], "tls": self.tls, "login": LOGIN} | source
        return {"kind": "Link", "name": "old", "topics": ["shop.*"], "source": {k: v for k, v in source.items() if v is not None}}

    def check(self, link: Any, secret: str | None = None) -> Any:
        secret = self.password if secret is None else secret
        return self.new.change("POST", "/v1/links/old/check", {"document": link} | ({"secret": secret} if secret else {}))

    def expect(self, link: Any, code: str, words: str, secret: str | None = None) -> None:
        findings = self.check(link, secret)["findings"]
        assert any(f["code"] == code and words in f["detail"] for f in findings), (code, words, findings)

    def works(self, link: Any, secret: str | None = None) -> None:
        result = self.check(link, secret)
        assert result["cluster_id"] and all(f["severity"] != "error" for f in result["findings"]), result

    def plan(self, link: Any, *words: str, code: int = 0) -> str:
        (self.files / "link.json").write_text(json.dumps(link))
        return writ(self.new, "plan", "-f", str(self.files / "link.json"), *words, stdin=self.password + "\n", code=code)


@contextlib.contextmanager
def clusters() -> Iterator[Move]:
    with tempfile.TemporaryDirectory() as directory, socket.socket() as unused:
        files = pathlib.Path(directory)
        certificates.make(files)
        unused.bind(("127.0.0.1", 0))
        closed, misled = f"127.0.0.1:{unused.getsockname()[1]}", f"127.0.0.1:{port_stem()}1"
        listeners = ["secure=127.0.0.1:0 advertise=localhost:0 tls=on login=plain,scram-sha-256,scram-sha-512",
                     "mutual=127.0.0.1:0 tls=on certificates=required",
                     "both=127.0.0.1:0 tls=on certificates=required login=scram-sha-512",
                     "unnamed=127.0.0.2:0 tls=on",
                     f"misled={misled} advertise={closed}"]
        settings = [f"tls-certificate={files}/server.crt", f"tls-key={files}/server.key", f"tls-client-ca={files}/ca.crt"]
        env = {"DEV_CLUSTER_WRAP": shlex.join(["env", "WRIT_LISTENER=" + ";".join(listeners)])}  # --set takes no lists
        with node.Node("--governance", "optional", *(f"--set={s}" for s in settings), env=env) as old, \
                node.Node("--governance", "optional") as new:
            move = Move(old, new, files, closed)
            move.at["misled"] = misled
            yield move


def test_connections() -> None:
    with clusters() as m:
        for mechanism in ("plain", "scram-sha-256", "scram-sha-512"):
            link = m.link(login=LOGIN | {"mechanism": mechanism})
            m.works(link)
            m.expect(link, "link.login", "the login of mover failed", "wrong")
        m.works(m.link(servers=[m.at["closed"], m.at["secure"]]))
        m.expect(m.link("closed"), "link.unreachable", m.at["closed"], "")
        m.expect(m.link("misled", tls="off", login=None), "link.unreachable", m.at["closed"] + " (advertised by broker 1)")
        m.expect(m.link("http", tls="off"), "link.protocol", "Kafka listener")
        m.expect(m.link("self", tls="off", login=None), "link.self", "this cluster")
        m.expect(m.link("open"), "link.tls", "set `tls: off`")
        assert "remove `tls: off`" in m.check(m.link(tls="off"))["findings"][0]["detail"]
        m.expect(m.link(tls=None), "link.tls", "set source.tls.ca", "")
        m.expect(m.link(tls={"ca": m.pem("stranger-ca.crt")}), "link.tls", "set source.tls.ca")
        m.expect(m.link("unnamed"), "link.tls", "use a name that the certificate contains")
        m.expect(m.link(login=None), "link.login", "set source.login")
        m.expect(m.link("open", tls="off"), "link.login", "remove source.login")

        alice, key = m.tls | {"certificate": m.pem("alice.crt")}, m.pem("alice.key")
        m.works(m.link("mutual", tls=alice, login=None), key)
        m.works(m.link("both", tls=alice), key + m.password)
        m.expect(m.link("both", tls=alice, login=LOGIN | {"mechanism": "plain"}), "link.login", "but SCRAM-SHA-512", key + "x")
        m.expect(m.link("mutual", tls=alice, login=None), "link.tls", "does not match", m.pem("bob.key"))
        m.expect(m.link("mutual", tls=alice, login=None), "link.no-secret", "the servers, TLS", "")
        assert "source.tls.certificate" in m.check(m.link("mutual", login=None))["findings"][0]["detail"]


def test_plan() -> None:
    with clusters() as m:
        for topic in ("shop.a", "shop.b"):
            m.old.produce(topic, ["1"])
        admin = kafka.KafkaAdminClient(bootstrap_servers=m.old.kafka)
        admin.alter_configs([kafka.admin.ConfigResource("topic", "shop.a", {"compression.type": "zstd", "max.message.bytes": "20000000"})])
        admin.close()
        m.new.produce("shop.b", ["own"])
        m.old.kcat("-G", "billing", "-X", "auto.offset.reset=earliest", "-e", "shop.a")
        apply(m.old, grant("list", "mover", "describe", topics=["shop.*"], cluster=True),
              grant("copy", "mover", "read", "describe_configs", topics=["shop.a"]))
        writ(m.old, "access", "on", "--accept", "no-administrator")
        link = m.link() | {"topics": ["shop.*", "shop.none", "bank.*", "hidden"], "groups": ["billing", "x*"]}
        assert "warning: Link old: without the secret, the login" in m.plan(link)
        said = m.plan(link, "--link-secret", "old=-", code=1)
        for words in ("2 topics are selected", "error: Link old: the link's user needs the ACL Read on the topic shop.b",
                      "DescribeConfigs on the topic shop.b", "Describe on the topic hidden", "Describe on the group billing",
                      "shop.none does not exist", "bank.* matches no topic", "x* matches no group", "writ access on",
                      "shop.b exists here and has received records", "compression.type=zstd (shop.a) has no effect",
                      "max.message.bytes=20000000 (shop.a) allows batches above"):
            assert words in said, (words, said)
        assert "topic shop.a" not in said, said
        m.plan(link, "--link-secret", "other=-", code=2)

        apply(m.new, link)
        m.new.change("PUT", "/v1/links/old/secret", {"secret": m.password}, (204,))
        assert "link.denied" in [i["code"] for i in json.loads(m.plan(link, "-o", "json"))["impact"]]
        m.expect(m.link(login=LOGIN | {"mechanism": "plain"}), "link.no-secret", "not checked", "")
        assert m.password not in m.new.log() + writ(m.new, "audit", "-o", "json")

        token = m.new.change("POST", "/v1/tokens", {"name": "night", "role": "operator"}, (200, 201))["token"]
        for method, route in (("POST", "check"), ("GET", "acls")):
            assert m.new.http(method, f"/v1/links/old/{route}", token=False, headers={"Authorization": f"Bearer {token}"})[0] == 403
        for body in ({"document": 1}, {"secret": 1}, {"document": link | {"name": "other"}}):
            m.new.change("POST", "/v1/links/old/check", body, (422,))


def test_large_frames_over_tls() -> None:
    with clusters() as m:
        lines = [os.urandom(250000).hex() for _ in range(24)]
        m.old.produce("shop.a", lines, "-p", "0")
        apply(m.new, m.link())
        m.new.change("PUT", "/v1/links/old/secret", {"secret": m.password}, (204,))
        node.wait(lambda: m.new.http("GET", "/v1/topics/shop.a")[0] == 200)
        assert m.new.kcat("-C", "-t", "shop.a", "-p", "0", "-c", str(len(lines)), timeout=60).stdout.split() == lines


def test_stop_during_a_check() -> None:
    with node.Node() as n, socket.create_server(("127.0.0.1", 0)) as silent, ThreadPoolExecutor() as pool:
        source = {"kind": "kafka", "servers": [f"127.0.0.1:{silent.getsockname()[1]}"], "tls": "off"}
        link = {"kind": "Link", "name": "old", "topics": ["*"], "source": source}
        check = pool.submit(n.http, "POST", "/v1/links/old/check", {"document": link})
        silent.settimeout(60)
        with silent.accept()[0]:
            n.call("term", "1")
        status, body, _ = check.result()
        assert status == 503 or body["findings"][0]["code"] == "link.unreachable", body  # if the stop is slow


def register(n: node.Node, kind: str) -> Any:
    return n.change("POST", f"/subjects/{kind}/versions", {"schema": json.dumps(kind)})["id"]


def test_import() -> None:
    with clusters() as m:
        def grants() -> list[str]:
            return sorted(g["document"]["principals"][0] for g in m.new.http("GET", "/v1/grants")[1]["items"])

        m.new.produce("own", ["1"])
        writ(m.old, "user", "add", "idle")
        apply(m.old, grant("a", "alice", "read", topics=["shop.*"]), grant("b", "bob", "read", topics=["shop.a"], effect="deny"),
              grant("c", "root", "alter", cluster=True), grant("d", "wide", "read", topics=["*"]))
        first = register(m.old, "string")
        apply(m.new, m.link() | {"registry": m.old.me["admin"]})
        (m.files / "login").write_text("admin:" + m.old.status["token"])
        command = ("link", "import", "old", "--credentials-file", str(m.files / "login"))
        assert "writ link secret" in writ(m.new, *command, "--dry-run", code=1)
        m.new.change("PUT", "/v1/links/old/secret", {"secret": m.password}, (204,))
        said = writ(m.new, *command, "--dry-run")
        for words in ("allow User:alice: read on topic prefix shop.", "would make an administrator", "would also cover own",
                      "1 versions of 1 subjects would be", ":\n  alice\n  idle\n"):
            assert words in said, (words, said)
        assert not grants() and not m.new.http("GET", "/subjects")[1]
        writ(m.new, *command)
        assert grants() == ["alice", "bob"]
        assert "Nothing to change" in writ(m.new, *command)
        assert register(m.new, "int") == first + 100001

        later = register(m.old, "long")
        writ(m.old, "delete", "grant", "a")
        outdated = writ(m.new, *command).split("run writ delete grant ")[1].split()[0]
        writ(m.new, "delete", "grant", outdated)
        assert grants() == ["bob"]
        assert (register(m.new, "long"), register(m.new, "float")) == (later, first + 100002)

        for n, kinds in ((m.new, ("double",)), (m.old, ("bytes", "boolean"))):  # both use version 2
            n.change("PUT", "/config/string", {"compatibility": "NONE"})
            ids = [n.change("POST", "/subjects/string/versions", {"schema": json.dumps(kind)})["id"] for kind in kinds]
        m.old.change("DELETE", "/subjects/string/versions/3", None)
        assert f"with the id {ids[0]}, becomes version 3" in writ(m.new, *command)
        assert "becomes version" not in writ(m.new, *command)
        assert [m.new.http("GET", f"/schemas/ids/{number}")[1]["schema"] for number in ids] == ['"bytes"', '"boolean"']
        assert [m.new.http("GET", f"/subjects/string/versions{query}")[1] for query in ("", "?deleted=true")] == [[1, 2, 3], [1, 2, 3, 4]]

        shared = register(m.old, "null")
        writ(m.new, *command)
        for n, kinds in ((m.new, ('["null"]', '["null", "int"]')), (m.old, ('["null"]',))):  # the same version 2
            ids = [n.change("POST", "/subjects/null/versions", {"schema": kind})["id"] for kind in kinds]
        for is_first in True, False:
            assert (f"the id {ids[0]} is kept" in writ(m.new, *command)) == is_first
            assert m.new.http("GET", "/subjects/null/versions")[1] == [1, 2, 3]
        assert [json.loads(m.new.http("GET", f"/schemas/ids/{number}")[1]["schema"]) for number in (shared, ids[0])] == ["null", ["null"]]
        assert m.new.change("POST", "/subjects/null/versions", {"schema": '["null"]'})["version"] == 2

        for n, kind in ((m.new, "double"), (m.old, "bytes")):
            n.change("PUT", "/config/long", {"compatibility": "NONE"})
            n.change("POST", "/subjects/long/versions", {"schema": json.dumps(kind)})
        reference = {"name": "long", "subject": "long", "version": 1}
        m.old.change("POST", "/subjects/outer/versions", {"schema": '["null", "long"]', "references": [reference]})
        assert "version 2 of long is a different schema" in writ(m.new, *command, code=1)


if __name__ == "__main__":
    node.main(sys.modules[__name__])
