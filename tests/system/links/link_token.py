"""A link logs in with OAUTHBEARER. The source is a second cluster that trusts the test's issuer."""
import contextlib
import json
import os
import pathlib
import shlex
import signal
import subprocess
import sys
import tempfile
import time

from support.issuer import Issuer
from support.link_node import LinkNode

import node

sys.path.insert(0, str(pathlib.Path(node.ROOT, "tests", "harness")))
import certificates
from suites import suite
from support.ports import port_stem

CASE_DEFAULTS = suite("gate")


class Scene:
    """The node has a token file for the Link `old`, and a command for the Link `run`."""

    def __init__(self, issuer, source, n, files, server):
        self.issuer, self.source, self.n, self.files, self.server = issuer, source, n, files, server

    def document(self, name, **source):
        source = {"servers": [self.server], "tls": {"ca": (self.files / "ca.crt").read_text()}, "login": {"mechanism": "oauthbearer"}} | source
        return {"kind": "Link", "name": name, "source": source, "topics": [name + ".*"]}

    def errors(self, name, secret=None, **source):
        body = {"document": self.document(name, **source)} | ({"secret": secret} if secret else {})
        result = self.n.change("POST", f"/v1/links/{name}/check", body)
        return " ".join(f["detail"] for f in result["findings"] if f["severity"] == "error" or f["code"] == "link.no-secret")

    def replace(self, name, text):
        (self.files / "new").write_text(text)
        (self.files / "new").replace(self.files / name)

    def copies(self, topic, value):
        self.source.produce(topic, [value])
        node.wait(lambda: value in (self.n.records(topic, "%s") or []), 120, lambda: self.status(topic.split(".")[0]))

    def status(self, name):
        return self.n.http("GET", f"/v1/links/{name}/status")[1]

    def await_problem(self, name, words):
        node.wait(lambda: words in json.dumps(self.status(name)), 120, lambda: self.status(name))


@contextlib.contextmanager
def shared():
    with Issuer("EdDSA") as issuer, tempfile.TemporaryDirectory() as directory:
        files, server = pathlib.Path(directory), f"127.0.0.1:{port_stem()}1"
        certificates.make(files)
        settings = {"oauth-issuer": issuer.url, "oauth-audience": "writ", "oauth-clock-skew": "0s", "tls-certificate": files / "server.crt",
                    "tls-key": files / "server.key", "listener": f"tokens={server} tls=on login=oauthbearer"}
        tokens = (f"old servers={server} ca={files}/ca.crt file={files}/token", f"strict servers={server} file={files}/token",
                  f"run servers={server} ca={files}/ca.crt command=sh {files}/command")
        env = {"DEV_CLUSTER_WRAP": shlex.join(["env", "WRIT_LINK_TOKEN=" + ";".join(tokens)])}
        with LinkNode(*(f"--set={key}={value}" for key, value in settings.items())) as source, LinkNode(env=env) as n:
            yield Scene(issuer, source, n, files, server)


def test_a_token_as_the_secret(s):
    document = json.dumps(s.document("given", login={"mechanism": "oauthbearer", "extensions": {"logicalCluster": "one"}}))
    s.replace("link.json", document)
    plan = ("plan", "-f", str(s.files / "link.json"))
    node.wait(lambda: s.n.command(*plan, "--link-secret", "given=-", stdin=s.issuer.token("mover") + "\n", code=None).returncode == 0)
    assert "without the secret" in s.n.command(*plan).stdout
    assert "the token expired at 2001" in s.errors("given", s.issuer.token("mover", exp=1_000_000_000))
    assert "the login with a token failed" in s.errors("given", s.issuer.token("mover", aud="another"))
    assert "neither a token nor JSON" in s.errors("given", "two words")
    s.n.command("apply", "-f", "-", stdin=document)
    s.n.command("link", "secret", "given", stdin=json.dumps({"access_token": s.issuer.token("mover")}, indent=1))
    s.copies("given.t", "a")


def test_the_nodes_token_goes_only_where_its_setting_allows(s):
    s.replace("token", s.issuer.token("mover") + "\n")
    node.wait(lambda: s.errors("old") == "", 60, lambda: s.errors("old"))
    assert s.errors("old", tls={"ca": (s.files / "stranger-ca.crt").read_text()}) == ""  # the setting's authority is used
    assert "not in servers=" in s.errors("old", servers=[s.source.kafka])
    assert "not in servers=" in s.errors("old", servers=[s.server, s.source.kafka])
    assert "needs tls=off" in s.errors("old", tls="off")
    assert "needs ca=FILE" in s.errors("strict")
    assert "without the secret" in s.errors("unknown")


def test_mistakes_in_the_setting():
    for value, words in (("servers=a:1 file=/t", "name of a Link"), ("old file=/t", "servers= must list"), ("old servers=a file=/t", "servers= must"),
                         ("old servers=a:1", "either file= or command="), ("old servers=a:1 file=t", "absolute"),
                         ("old servers=a:1 file=/t command=echo hunter2", "either file="), ("old servers=a:1 fil=/t", "unknown")):
        done = subprocess.run([node.BINARY, "check-config", "/dev/stdin"], input=f'data: /var/lib/writ\nlink-token: ["{value}"]\n', text=True,
                              capture_output=True, timeout=60, check=False)
        assert done.returncode and words in done.stderr and "hunter2" not in done.stderr, (value, done)


def has_ended(pid):
    try:
        return pathlib.Path("/proc", pid, "stat").read_text().split()[2] == "Z"
    except FileNotFoundError:
        return True


@suite("soak")
def test_long_tokens_are_renewed():
    with shared() as s:
        s.replace("command", f"exec cat {s.files}/token\n")
        for name in ("old", "run"):
            s.n.command("apply", "-f", "-", stdin=json.dumps(s.document(name)))
        s.await_problem("old", "No such file")
        s.await_problem("run", "the token command has exited with status 1")
        for value in "abc":
            expires = int(time.time()) + 15
            s.replace("token", s.issuer.token("mover", exp=expires))
            s.copies("old.t", value)
            s.copies("run.t", value)
            if value != "c":
                time.sleep(max(0, expires + 1 - time.time()))

        s.replace("command", f"echo $$ > {s.files}/pid; exec sleep 600\n")
        s.await_problem("run", "the token command")
        s.replace("token", s.issuer.token("mover"))
        s.copies("old.t", "beside a command that hangs")
        assert "eyJ" not in s.n.log() + json.dumps(s.status("run"))
        os.kill(s.n.pid(), signal.SIGTERM)
        node.wait(lambda: has_ended((s.files / "pid").read_text().strip()) and has_ended(str(s.n.pid())))


if __name__ == "__main__":
    node.main(sys.modules[__name__])
