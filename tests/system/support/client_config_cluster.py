"""A cluster with access control and a listener for each kind of login, for tests of `writ client-config`."""
import contextlib
import os
import pathlib
import subprocess
import tempfile

from node import BINARY, ROOT
from support.events_node import EventsCluster, EventsNode
from support.issuer import Issuer
from support.ports import port_stem

# It needs an escape in each format. Spring would replace ${HOME}.
PASSWORD = "a \"b\" 'c' \\d \\${HOME} ${HOME} #e=f;g:h,é😀\\"
LISTENERS = {"inside": "login=scram-sha-256",
             "company": "tls=on certificates=optional login=plain,scram-sha-256,scram-sha-512",
             "sso": "tls=on login=oauthbearer",
             "machines": "tls=on certificates=required",
             "both": "tls=on certificates=required login=scram-sha-512"}
USER = ("--user", "alice", "--password-file", "alice.password")
CERTIFICATE = ("--certificate", "keys/alice.crt", "--key", "keys/alice.key")
OAUTH = ("--client-id", "alice", "--client-secret-file", "alice.secret")
# The options of each way in. Only alice may use the topic shop.t, and anonymous clients use shop.open.
WAYS = {"scram-sha-512": USER,
        "scram-sha-256": (*USER, "--listener", "inside"),
        "plain": (*USER, "--mechanism", "plain"),
        "optional-certificate": (*CERTIFICATE, "--listener", "company"),
        "certificate": (*CERTIFICATE, "--listener", "machines"),
        "both": (*CERTIFICATE, *USER, "--listener", "both"),
        "oauth": OAUTH,
        "plaintext": ("--listener", "kafka")}


def topic_of(way):
    return "shop.open" if way == "plaintext" else "shop.t"


def make_keys(directory):
    subprocess.run(["/usr/bin/python3", ROOT + "/tests/harness/certificates.py", directory], check=True)


class Scene:
    """`cluster`, and the `directory` that has the keys and secrets, in which commands run."""

    def __init__(self, cluster, directory, issuer=None):
        self.cluster, self.directory, self.issuer = cluster, directory, issuer

    def writ(self, *words, code=0, token=None, server=None):
        environment = {**os.environ, "WRIT_SERVER": server or self.cluster.me["admin"],
                       "WRIT_TOKEN": token or self.cluster.status["token"]}
        done = subprocess.run([BINARY, *words], cwd=self.directory, env=environment, text=True, capture_output=True,
                              timeout=120, check=False)
        assert done.returncode == code, done
        return done

    def config(self, form, *options, name="client.conf"):
        """Writes the file, and returns its path."""
        done = self.writ("client-config", form, *options, "--out", name)
        assert not done.stdout and PASSWORD not in done.stderr, done
        return self.directory / name

    def populate(self):
        (self.directory / "alice.password").write_text(PASSWORD + "\n")
        (self.directory / "alice.secret").write_text("secret\n")
        self.writ("user", "add", "alice", "--password-file", "alice.password")
        self.cluster.make_topic("shop.t", 3, writers=("alice", "admin"),
                                value={"format": "json", "schema": {"type": "string"}})
        self.cluster.change("POST", "/v1/apply", {"documents": [
            {"kind": "Topic", "name": "shop.open", "team": "shop", "value": {"format": "bytes"},
             "replicas": len(self.cluster.status["nodes"])},
            {"kind": "Producer", "name": "open", "team": "shop", "topics": ["shop.open"], "principals": ["anonymous"]},
            {"kind": "Grant", "name": "reads", "principals": ["alice"], "role": "consumer", "topics": ["shop.*"], "groups": ["*"]},
            {"kind": "Grant", "name": "open", "principals": ["anonymous"], "role": "consumer", "topics": ["shop.open"], "groups": ["*"]}]})
        self.writ("access", "on", "--accept", "no-administrator")
        (self.directory / "alice.token").write_text(
            self.writ("token", "add", "alice", "--role", "producer", "--prefix", "shop.").stdout)


def settings(values):
    return [word for key, value in values.items() for word in ("--set", f"{key}={value}")]


@contextlib.contextmanager
def secured(nodes=3):
    with tempfile.TemporaryDirectory() as name, Issuer("ES256") as issuer:
        directory = pathlib.Path(name)
        keys = directory / "keys"
        make_keys(keys)
        flags = settings({
            "events-listen": f"127.0.0.1:{port_stem()}%i tls=on", "admin-tls": "optional", "admin-certificates": "optional",
            "tls-certificate": keys / "server.crt", "tls-key": keys / "server.key", "tls-client-ca": keys / "ca.crt",
            "certificate-principal": "RULE:^CN=(.*?),.*$/$1/", "group-initial-rebalance-delay": "0s",
            "oauth-issuer": issuer.url, "oauth-audience": "writ"})
        cluster = (EventsCluster if nodes == 3 else EventsNode)(*flags)
        cluster.env["WRIT_LISTENER"] = ";".join(  # --set takes no lists
            f"{name}=127.0.0.1:0 advertise=localhost:0 {options}" for name, options in LISTENERS.items())
        with cluster:
            scene = Scene(cluster, directory, issuer)
            scene.populate()
            yield scene


def kcat_round_trip(config, topic, value, environment=None):
    """Writes the value and reads it, with no other settings for the connection than the file's."""
    def kcat(*words, stdin=""):
        done = subprocess.run(["kcat", "-F", config, "-t", topic, *words], input=stdin, text=True, capture_output=True,
                              timeout=120, check=False, cwd="/", env=environment)
        assert done.returncode == 0, done
        return done.stdout
    kcat("-P", "-X", "message.timeout.ms=60000", stdin=f'"{value}"\n')
    assert f'"{value}"' in kcat("-C", "-e", "-q", "-X", "fetch.wait.max.ms=10").splitlines()
