"""Nodes that are configured by their environment form a cluster from a secret and a list of names."""
import json
import os
import pathlib
import secrets
import shutil
import subprocess
import sys
import tempfile
import urllib.error
import urllib.request

from suites import suite
from support.ports import port_stem

from node import BINARY, Node, main, wait

CASE_DEFAULTS = suite("gate")
PATIENCE_S = 120
WAITS = "was formed before"


class Named:
    """Three named nodes on loopback, and room for two more."""

    def __init__(self):
        self.base = tempfile.mkdtemp(prefix="writ-formation-")
        self.stems = {n: (port_stem(), port_stem()) for n in (1, 2, 3, 4, 5)}
        self.process = {}
        self.token = secrets.token_urlsafe(32)
        self.write("token", self.token)
        self.write("secret", secrets.token_urlsafe(32))

    def __enter__(self):
        return self

    def __exit__(self, kind, value, trace):
        for n in list(self.process):
            self.kill(n)
            if kind:
                print(f"--- node {n}\n{self.log(n)[-3000:]}", file=sys.stderr)
        shutil.rmtree(self.base)

    def write(self, name, text):
        with open(f"{self.base}/{name}.new", "w", encoding="utf-8") as f:
            print(text, file=f)
        os.rename(f"{self.base}/{name}.new", f"{self.base}/{name}")

    def address(self, n, listener):
        i = ("kafka", "admin", "peer", "replica", "formation").index(listener)
        return f"127.0.0.1:{self.stems[n][i // 3]}{i % 3 + 1}"

    def start(self, n, *flags, **settings):
        settings = {"data": f"{self.base}/{n}", "node": str(n), "governance": "optional", "port": "tcp://10.0.0.1:9092",
                    "cluster_nodes": ",".join(self.address(k, "formation") for k in (1, 2, 3)),
                    "cluster_secret_file": f"{self.base}/secret", "admin_token_file": f"{self.base}/token",
                    "journal_file": "2MiB", "journal_group": "1MiB",
                    **{f"{k}_listen": self.address(n, k) for k in ("kafka", "admin", "peer", "replica", "formation")},
                    **settings}
        with open(f"{self.base}/{n}.log", "w", encoding="utf-8") as log:
            self.process[n] = subprocess.Popen(
                [BINARY, "serve", *flags], stderr=log, env={**os.environ, **{f"WRIT_{k.upper()}": v for k, v in settings.items()}})

    def start_twin(self, n, twin, **settings):
        """Another process with the ID of node n and an empty data directory. It listens on the ports of node `twin`."""
        self.start(twin, node=str(n), **settings)

    def writ(self, *words):
        return subprocess.run([BINARY, *words, "--data", f"{self.base}/1"], capture_output=True, text=True, check=False)

    def kill(self, *nodes, lose=False):
        for n in nodes:
            process = self.process.pop(n)
            process.kill()
            process.wait()
            if lose:
                shutil.rmtree(f"{self.base}/{n}")

    def log(self, n):
        with open(f"{self.base}/{n}.log", encoding="utf-8") as f:
            return f.read()

    def waits(self, n, reason):
        wait(lambda: reason in self.log(n), PATIENCE_S, lambda: self.log(n))
        assert not os.path.exists(f"{self.base}/{n}/cluster.json")

    def get(self, n, path):
        request = urllib.request.Request(f"http://{self.address(n, 'admin')}{path}",
                                         headers={"Authorization": f"Bearer {self.token}"} if "/v1/" in path else {})
        try:
            with urllib.request.urlopen(request, timeout=60) as response:
                return response.status, json.load(response)
        except urllib.error.HTTPError as e:
            return e.code, json.load(e)

    def cluster_of(self, *nodes):
        """Waits until the nodes are in sync, and returns the ID of their one cluster."""
        for n in nodes:
            wait(lambda n=n: self.get(n, "/syncz")[0] == 200, PATIENCE_S, lambda n=n: self.log(n))
        (cluster,) = {self.get(n, "/v1/cluster")[1]["cluster_id"] for n in nodes}
        return cluster

    def voters(self):
        members = self.get(2, "/v1/status?scope=node")[1]["raft"]["members"]
        return {m["node"]: m["raft_id"] for m in members if m["role"] == "voter"}


def test_forms_grows_and_replaces():
    with Named() as c:
        c.write("other", secrets.token_urlsafe(32))
        c.start(1)
        c.start(2)
        c.waits(1, "node 3 does not")
        c.start(3, cluster_secret_file=f"{c.base}/other")
        c.waits(1, "has a different cluster secret")
        shutil.copy(f"{c.base}/secret", f"{c.base}/other")  # takes effect without a restart
        first = c.cluster_of(1, 2, 3)
        wait(lambda: sorted(c.voters()) == [1, 2, 3], PATIENCE_S)
        before = c.voters()

        c.write("stranger", secrets.token_urlsafe(32))
        c.start(4, cluster_secret_file=f"{c.base}/stranger")
        c.waits(4, "has a different cluster secret")
        wait(lambda: c.get(1, "/v1/cluster")[1]["nodes"]["total"] == 3, PATIENCE_S)
        c.process[4].terminate()
        c.process.pop(4).wait(PATIENCE_S)
        c.start(4, free_space_min="1000TiB")
        assert c.cluster_of(1, 4) == first
        wait(lambda: c.get(4, "/readyz")[0] == 503, PATIENCE_S)  # its disk counts as full
        assert c.get(4, "/syncz")[0] == 200

        c.kill(1, lose=True)
        c.start(1, cluster_id=first)
        assert c.cluster_of(1, 2) == first
        wait(lambda: c.voters()[1] != before[1], PATIENCE_S, c.voters)
        wait(lambda: "has an empty data directory and the cluster secret" in json.dumps(c.get(2, "/v1/audit?limit=1000")),
             PATIENCE_S)


def test_lost_volumes():
    with Named() as c:
        for n in (1, 2, 3):
            c.start(n)
        first = c.cluster_of(1, 2, 3)

        c.kill(1, 2, lose=True)
        c.start(1)
        c.start(2)
        for n in (1, 2):
            c.waits(n, "run writ recover")
        assert c.get(3, "/syncz")[0] == 200  # it stays reachable for the operator
        c.kill(3)
        c.waits(1, "node 3 does not")
        c.start(3)
        wait(lambda: c.get(3, "/syncz")[0] == 503, PATIENCE_S)

        c.kill(1, 2, 3, lose=True)
        for n in (1, 2):
            c.start(n, form_cluster="restore")
        c.start(3, form_cluster="off")
        c.waits(1, "on node 3 forbids a new cluster")
        c.kill(3)
        c.start(3, form_cluster="restore")
        assert c.cluster_of(1, 2, 3) != first
        wait(lambda: "being restored" in str(c.get(1, "/readyz")), PATIENCE_S)


def test_a_replacement_waits_for_the_last_copy():
    with Named() as c:
        def records():
            return subprocess.run(["kcat", "-C", "-b", c.address(1, "kafka"), "-t", "single", "-e", "-q"], capture_output=True,
                                  text=True, timeout=PATIENCE_S, check=False).stdout.split()
        for n in (1, 2, 3):
            c.start(n, rebalance_after="0s")
        c.cluster_of(1, 2, 3)
        c.write("single.yaml", "{kind: Team, name: t}\n---\n"
                "{kind: Producer, name: p, team: t, topics: [single], principals: [anonymous]}\n---\n"
                "{kind: Topic, name: single, team: t, partitions: 3, replicas: 1, value: {format: json, schema: {}}}")
        wait(lambda: c.writ("apply", "-f", f"{c.base}/single.yaml").returncode == 0, PATIENCE_S)

        def produce_to_node_3():
            listed = subprocess.run(["kcat", "-L", "-J", "-b", c.address(1, "kafka"), "-t", "single"], capture_output=True,
                                    check=False).stdout
            led = [p["partition"] for p in json.loads(listed or "{}")["topics"][0]["partitions"] if p["leader"] == 3]
            return subprocess.run(["kcat", "-P", "-b", c.address(1, "kafka"), "-t", "single", "-p", str(led[0]), "-X",
                                   "enable.idempotence=true"], input=b"42\n", check=False).returncode == 0
        wait(produce_to_node_3, PATIENCE_S)
        wait(lambda: sorted(c.voters()) == [1, 2, 3], PATIENCE_S)
        before = c.voters()

        c.kill(3)
        c.start(3, data=f"{c.base}/unmounted")
        wait(lambda: "may hold the only copy" in c.log(3), PATIENCE_S, lambda: c.log(3))
        wait(lambda: "writ node replace 3" in c.log(3) and c.voters() == before, PATIENCE_S, c.voters)
        c.kill(3)
        c.start(3)
        c.cluster_of(1, 3)
        wait(lambda: set(records()) == {"42"}, PATIENCE_S)

        c.kill(3, lose=True)
        c.start(3)
        c.waits(3, "may hold the only copy")
        wait(lambda: c.writ("node", "replace", "3").returncode == 0, PATIENCE_S)
        c.cluster_of(1, 3)
        wait(lambda: c.voters()[3] != before[3], PATIENCE_S, c.voters)


def test_a_twin_does_not_take_the_id_of_a_restarting_node():
    with Named() as c:
        longer = {"cluster_nodes": ",".join(c.address(n, "formation") for n in (1, 2, 3, 4))}  # the members do not list node 4
        for n in (1, 2, 3):
            c.start(n)
        first = c.cluster_of(1, 2, 3)
        c.start(4, **longer)
        c.cluster_of(4)
        for n, settings in (3, {}), (4, longer):
            rule = f"only the process that responds at {c.address(n, 'formation')} may become node {n}"
            c.start_twin(n, 5, **settings)
            c.waits(5, f"{rule}: another process responds there")
            c.kill(n)
            wait(lambda n=n: c.get(1, f"/v1/nodes/{n}")[1]["fenced"], PATIENCE_S)
            c.kill(5)
            c.start_twin(n, 5, **settings)
            c.waits(5, f"{rule}: cannot reach")
            c.start(n, **settings)
            assert c.cluster_of(1, n) == first
            c.kill(5, lose=True)
        c.kill(4, lose=True)
        c.start(4, **longer)
        assert c.cluster_of(4) == first


def test_a_replacement_waits_for_a_damaged_range():
    with Named() as c:
        def kcat(*arguments, text=""):
            return subprocess.run(["kcat", "-b", c.address(1, "kafka"), "-t", "pair", *arguments], input=text, capture_output=True,
                                  text=True, timeout=PATIENCE_S, check=True).stdout

        def partition():
            return c.get(1, "/v1/topics/pair/partitions")[1]["items"][0]

        def ranges():
            return [r["state"] for n in c.get(intact, "/v1/damage")[1]["nodes"] for r in n["ranges"]]
        settings = {"governance": "off", "default_replicas": "2", "rebalance_after": "0s", "scrub_rate": "0", "groups_partitions": "1"}
        for n in (1, 2, 3):
            c.start(n, **settings)
        c.cluster_of(1, 2, 3)
        kcat("-P", "-X", "acks=all", text="first\n")
        wait(lambda: len(partition()["isr"]) == 2, PATIENCE_S)
        kcat("-P", "-X", "acks=all", text="pay 100\n")
        damaged, missing = sorted(partition()["replicas"])
        intact = 6 - damaged - missing
        c.kill(missing)
        wait(lambda: c.get(1, "/v1/topics/pair/partitions")[1]["items"][0]["leader"] == damaged, PATIENCE_S)
        (segment,) = (p for p in pathlib.Path(f"{c.base}/{damaged}/topics").glob("*/*.log") if b"pay 100" in p.read_bytes())

        def damage_is_found():  # a recent write can still be overwritten from the journal
            with segment.open("r+b") as f:
                f.seek(segment.read_bytes().index(b"pay ") + 4)
                f.write(b"9")
            c.writ("scrub", "--topic", "pair")
            return ranges() == ["waiting"]
        wait(damage_is_found, PATIENCE_S, ranges)

        c.start(missing, data=f"{c.base}/unmounted", **settings)
        wait(lambda: f"of pair/0 are damaged on node {damaged}" in c.log(missing), PATIENCE_S, lambda: c.log(missing))
        c.kill(missing)
        c.start(missing, **settings)
        wait(lambda: not ranges(), PATIENCE_S, ranges)
        assert kcat("-C", "-e", "-q") == "first\npay 100\n"


def test_one_named_node_grows_to_three():
    with Named() as c:
        c.start(1, cluster_nodes=c.address(1, "formation"))
        first = c.cluster_of(1)
        c.start(2)
        c.start(3)
        assert c.cluster_of(1, 2, 3) == first


def test_a_join_token_from_a_file():
    with Named() as c:
        alone = {"cluster_nodes": "", "cluster_secret_file": ""}
        c.start(1, **alone)
        first = c.cluster_of(1)
        add = [BINARY, "node", "add", "--node", "2", "--data", f"{c.base}/1"]
        c.write("join", subprocess.run(add, check=True, capture_output=True, text=True).stdout.strip())
        c.start(2, join=c.address(1, "admin"), join_token_file=f"{c.base}/join", **alone)
        assert c.cluster_of(2) == first


def test_check_config_reads_the_environment():
    def run(*arguments, **variables):
        return subprocess.run([BINARY, *arguments], env={**os.environ, **variables}, capture_output=True, text=True,
                              check=False)
    assert run("check-config", "--print-data", "/dev/null", WRIT_DATA="/d").stdout == "/d\n"
    done = run("check-config", "/dev/null", WRIT_DATA="/d", WRIT_MEMORY="much")
    assert done.returncode == 1 and "WRIT_MEMORY" in done.stderr, done
    done = run("check-config", "/dev/null", WRIT_DATA="/d", WRIT_NODE="1", WRIT_CLUSTER_NODES="a",
               WRIT_CLUSTER_SECRET_FILE="/dev/null")
    assert done.returncode == 0 and "at least 32 characters" in done.stderr, done
    assert run("version", WRIT_MEMORY="much").returncode == 0


class Configured(Named):
    """Node 1 alone, with a configuration file and the directory `formed`, as the package and the image have them."""

    def __init__(self):
        super().__init__()
        self.record = pathlib.Path(self.base, "formed/writ.conf.formed")
        self.record.parent.mkdir()
        self.write("writ.conf", "log-level: info")

    def start(self, n, **settings):
        super().start(n, "--config", f"{self.base}/writ.conf", cluster_nodes="", cluster_secret_file="", formation_listen="", **settings)

    def awaits_data(self):
        wait(lambda: WAITS in self.log(1), PATIENCE_S, lambda: self.log(1))
        assert not os.path.exists(f"{self.base}/1") and self.process[1].poll() is None


def test_named_nodes_form_once():
    with Named() as c:
        def start(volumes):
            for n in 1, 2, 3:
                c.start(n, data=f"{c.base}/{volumes}{n}")
        record = pathlib.Path(c.base, "secret.formed")
        start("mounted")
        first = c.cluster_of(1, 2, 3)
        c.kill(1, 2, 3)
        record.unlink()  # release 0.7.0 wrote none
        start("mounted")
        assert c.cluster_of(1, 2, 3) == first
        c.kill(1, 2, 3)

        start("")
        for n in 1, 2, 3:
            c.waits(n, f"cluster {first} {WAITS}")
            assert f"delete {record}" in c.log(n)
        record.unlink()
        second = c.cluster_of(1, 2, 3)
        assert second != first and record.read_text() == second + "\n"


def test_a_named_node_that_cannot_keep_a_record():
    """Nobody can write to /proc, as to a mounted secret."""
    with Named() as c, open(f"{c.base}/secret", encoding="utf-8") as secret:
        c.start(1, cluster_nodes=c.address(1, "formation"), cluster_secret_file=f"/proc/{os.getpid()}/fd/{secret.fileno()}")
        c.waits(1, "cannot know whether a cluster was formed before")


def test_a_single_node_forms_once():
    with Configured() as c:
        c.start(1)
        first = c.cluster_of(1)
        c.kill(1)
        os.rename(f"{c.base}/1", f"{c.base}/disk")
        c.start(1)
        c.awaits_data()
        os.rename(f"{c.base}/disk", f"{c.base}/1")  # it needs no restart
        assert c.cluster_of(1) == first

        c.kill(1, lose=True)
        c.record.write_text(f"{first}\nrun a certain command\n")  # as the chart's job writes it
        c.start(1)
        c.awaits_data()
        assert "allow a new cluster: run a certain command" in c.log(1)
        c.process[1].terminate()
        c.process.pop(1).wait(PATIENCE_S)
        c.start(1)
        c.record.unlink()
        assert c.cluster_of(1) != first


def test_a_bundle_is_used_once():
    with Configured() as c:
        def bundle(name):
            subprocess.run([BINARY, "init", "--out", f"{c.base}/{name}", "--voters", f"1@{c.address(1, 'peer')}"], capture_output=True, check=True)
            (path,) = pathlib.Path(c.base, name).rglob("*.bundle")
            return str(path)

        def recorded():
            wait(lambda: '"ready"' in c.log(1), PATIENCE_S, lambda: c.log(1))
            c.kill(1)
            shutil.rmtree(f"{c.base}/1")
            return c.record.read_text()
        used = bundle("first")
        c.start(1, bundle=used)
        first = recorded()
        c.start(1, bundle=used)
        c.awaits_data()
        c.kill(1)
        c.start(1, bundle=bundle("second"))
        assert recorded() != first


@suite("soak")
def test_a_fresh_development_cluster_forms_again() -> None:
    with tempfile.TemporaryDirectory() as directory:
        secret, wrapper = pathlib.Path(directory, "secret"), pathlib.Path(directory, "wrapper")
        secret.write_text(secrets.token_urlsafe(32))
        secret.chmod(0o600)
        wrapper.write_text('for word; do [[ $word == --bundle || $last == --bundle ]] || kept+=("$word"); last=$word; done; exec "${kept[@]}"')
        stem = port_stem()
        named = "--set", f"cluster-nodes=127.0.0.1:{stem}1", "--set", f"cluster-secret-file={secret}"
        for _ in range(2):
            with Node("--fresh", *named, env={"DEV_CLUSTER_WRAP": f"bash {wrapper}", "DEV_CLUSTER_TIMEOUT": "30"}):
                assert secret.with_suffix(".formed").exists()


if __name__ == "__main__":
    main(sys.modules[__name__])
