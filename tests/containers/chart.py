"""The Helm chart, installed into a real control plane whose pods run in namespaces."""
import base64
import contextlib
import itertools
import json
import pathlib
import subprocess
import threading
import time

import templates
from kubernetes import Kubernetes, certificate
from runtime import run, wait

NAMESPACE = "/api/v1/namespaces/shop"
SERVICE = "writ.shop.svc.cluster.local"
CONTRACTS = {
    "team.yaml": "kind: Team\nname: orders\n",
    "orders.yaml": "kind: Topic\nname: orders\nteam: orders\npartitions: 6\nreplicas: 3\nmin_insync_replicas: 2\n"
                   "value: {format: json, schema: ./order.json}\n",
    "producer.yaml": "kind: Producer\nname: shop\nteam: orders\ntopics: [orders]\nprincipals: [anonymous, outsider]\n",
    "order.json": '{"type": "integer"}'}


class Release:
    def __init__(self, host, chart):
        self.host, self.chart, self.k8s = host, chart, Kubernetes(host)
        self.values = {"contracts": {"files": CONTRACTS}, "resources": {"requests": None, "limits": {"cpu": "500m", "memory": "512Mi"}},
                       "backup": {"enabled": True, "schedule": "0 0 29 2 *", "location": "/backup/writ", "existingClaim": "backup"}}
        self.values |= {"production": False, "settings": {"rebalance-after": "2s"}}
        self.kcat = ["kcat", "-b", f"{SERVICE}:9092"]
        self.sent = 0
        self.k8s.api("POST", "/api/v1/namespaces", {"metadata": {"name": "shop", "labels": {
            "pod-security.kubernetes.io/enforce": "restricted"}}})
        self.k8s.api("POST", f"{NAMESPACE}/persistentvolumeclaims", {"metadata": {"name": "backup"}, "spec": {
            "accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}})

    def helm(self, *flags, settle=True, **values):
        self.values.update(values)
        output = run("helm", "upgrade", "--install", "writ", self.chart, "-n", "shop", "--timeout", "10m", "-f", "-", *flags,
                     input=json.dumps(self.values)).stdout
        if settle:
            wait("the StatefulSet", lambda: self.is_settled() and self.is_in_dns(), 600)
        return output

    def is_settled(self):
        assert not self.k8s.failures
        found = self.k8s.api("GET", "/apis/apps/v1/namespaces/shop/statefulsets/writ")
        status = found["status"]
        return (status.get("observedGeneration") == found["metadata"]["generation"] and
                {status.get(key) for key in ("replicas", "readyReplicas", "updatedReplicas")} == {found["spec"]["replicas"]})

    def pod(self, i):
        return self.k8s.pods[f"writ-{i}"]

    def writ(self, *words, at=0):
        return self.pod(at).container.execute("writ", *words, "--data", "/var/lib/writ").stdout

    def nodes(self):
        return {n["id"]: n for n in json.loads(self.writ("node", "list", "-o", "json"))}

    def cluster_id(self, at=0):
        return json.loads((self.pod(at).volumes["data"] / "node.json").read_text())["cluster_id"]

    def lose(self, *ordinals):
        """Kills the pods and deletes their volumes, and waits until new ones run."""
        old = [self.pod(i) for i in ordinals]
        for pod in old:
            pod.kill()
        for pod in old:
            self.k8s.api("DELETE", f"{NAMESPACE}/persistentvolumeclaims/data-{pod.name}")
            pod.delete()
        wait("new pods", lambda: all(self.pod(i) not in old and self.pod(i).container for i in ordinals))

    def run_job(self, spec, outcome="succeeded"):
        """Returns the job's pod when the job has this outcome."""
        jobs, name = "/apis/batch/v1/namespaces/shop/jobs", f"job-{time.monotonic_ns()}"
        self.k8s.api("POST", jobs, {"metadata": {"name": name}, "spec": spec})
        wait("the job", lambda: self.k8s.api("GET", f"{jobs}/{name}")["status"].get(outcome))
        return next(pod for key, pod in self.k8s.pods.items() if key.startswith(name))

    def uninstall(self):
        run("helm", "uninstall", "writ", "-n", "shop")
        wait("the pods to end", lambda: not self.k8s.api(
            "GET", f"{NAMESPACE}/pods?labelSelector=app.kubernetes.io/component%3Dnode")["items"])

    def delete_claims(self, *ordinals):
        for path in (f"{NAMESPACE}/persistentvolumeclaims/data-writ-{i}" for i in ordinals):
            self.k8s.api("DELETE", path)
            wait(f"{path} to be deleted", lambda path=path: not self.k8s.api("GET", path))

    def says(self, i, text):
        wait(f"writ-{i} to log '{text}'", lambda: text in self.pod(i).container.output())

    def is_in_dns(self):
        """DNS follows the pods' readiness with a delay."""
        return set(self.k8s.published.get(SERVICE, [])) == {self.pod(i).network.ip for i in range(self.values.get("replicas", 3))}

    def check_records(self):
        wait("the pods to be in DNS", self.is_in_dns)
        got = run(*self.kcat, "-C", "-t", "orders", "-e", "-q").stdout.split()
        assert sorted(map(int, got)) == list(range(self.sent)), f"{len(got)} records of {self.sent}"

    @contextlib.contextmanager
    def load(self):
        """One idempotent producer writes throughout. Afterwards each record must be there once."""
        wait("the pods to be in DNS", self.is_in_dns)
        with open(self.host.state / "producer.out", "a", encoding="utf-8") as log:
            producer = subprocess.Popen([*self.kcat, "-P", "-E", "-t", "orders", "-X", "enable.idempotence=true"],
                                        stdin=subprocess.PIPE, stderr=log, text=True)
        done = threading.Event()

        def write():
            while not done.wait(0.1):
                producer.stdin.write("".join(f"{self.sent + k}\n" for k in range(50)))
                producer.stdin.flush()
                self.sent += 50
        writer = threading.Thread(target=write, daemon=True)
        before = self.sent
        writer.start()
        wait("the first records", lambda: len(run(*self.kcat, "-C", "-t", "orders", "-e", "-q").stdout.split()) > before)
        yield
        done.set()
        writer.join()
        producer.stdin.close()
        assert producer.wait(300) == 0
        self.check_records()


def hook_before_the_installation(r):
    """Argo CD runs the pre-upgrade hook at the first synchronization too, before any Secret exists."""
    spec = templates.render(r.chart, {"tls": {"secretName": "tls"}}, "writ")["Job", "writ-scale-down"]["spec"]
    r.k8s.has_dns = False
    wait("DNS to fail", lambda: "kubernetes" not in r.host.hosts.read_text())
    assert "DNS does not work" in r.run_job({**spec, "backoffLimit": 0}, "failed").container.output()
    r.k8s.has_dns = True
    wait("DNS", lambda: "kubernetes" in r.host.hosts.read_text())
    r.run_job(spec)


def first_start(r):
    r.helm()
    wait("the formation record", lambda: r.cluster_id() in str(r.k8s.api("GET", f"{NAMESPACE}/configmaps/writ-formed")))
    assert {i: (n["role"], n["rack"]) for i, n in r.nodes().items()} == {i + 1: ("voter", f"zone-{i}") for i in range(3)}
    partitions = json.loads(run(*r.kcat, "-L", "-J", "-t", "orders").stdout)["topics"][0]["partitions"]
    assert [len(p["replicas"]) for p in partitions] == [3] * 6
    limits = next(json.loads(line) for line in r.pod(0).container.output().splitlines() if "resource limits" in line)
    assert (limits["cpus"], limits["once_memory"]) == (1, 128 << 20), limits
    threads = [p.read_text().strip() for p in pathlib.Path(f"/proc/{r.pod(0).container.pid()}/task").glob("*/comm")]
    assert threads.count("nng:task") == 2, threads
    wait("the disruption budget", lambda: r.k8s.api(
        "GET", "/apis/policy/v1/namespaces/shop/poddisruptionbudgets/writ")["status"]["disruptionsAllowed"] == 1)


def scale_up_and_down(r):
    pods = [r.pod(i) for i in range(3)]
    with r.load():
        r.helm(replicas=4)
        wait("replicas on the new node", lambda: r.nodes()[4]["replicas"] > 0)
        # The topic needs three nodes. One of the two surplus nodes could leave, but neither may.
        failed = run("helm", "upgrade", "writ", r.chart, "-n", "shop", "--reuse-values", "--set", "replicas=2", check=False)
        assert "writ-scale-down" in failed.stderr and failed.returncode, failed
        wait("four active nodes", lambda: [n["state"] for n in r.nodes().values()] == ["active"] * 4)
        assert "delete pvc data-writ-3" in r.helm(replicas=3)
        assert r.nodes()[4]["state"] == "gone"
        r.delete_claims(3)
    assert [r.pod(i) for i in range(3)] == pods and not any(pod.exits for pod in pods)


def rollback(r):
    with r.load():
        r.helm(replicas=4)
        wait("replicas on the new node", lambda: r.nodes()[4]["replicas"] > 0)
        run("helm", "rollback", "writ", "-n", "shop", "--timeout", "10m")
        r.values["replicas"] = 3
        wait("the StatefulSet", r.is_settled)
        assert r.nodes()[4]["state"] == "gone"
        r.delete_claims(3)


def rolling_update(r):
    pods = [r.pod(i) for i in range(3)]
    with r.load():
        r.helm(settings={"ledger-rows": 2000000, "journal-direct": False})
    assert [pod.exits for pod in pods] == [[0]] * 3


def lost_volume(r):
    first = r.cluster_id()
    with r.load():
        r.lose(0)
        wait("the replacement", lambda: r.pod(0).ready)
        status = json.loads(r.writ("status"))
        assert r.cluster_id() == first and status["partitions"]["out_of_sync"] == 0, status
        wait("its vote", lambda: r.nodes()[1]["raft_role"] == "voter")


def backup_job(r):
    return r.k8s.api("GET", "/apis/batch/v1/namespaces/shop/cronjobs/writ-backup")["spec"]["jobTemplate"]["spec"]


def backup(r):
    directory = r.run_job(backup_job(r)).volumes["backup"]
    run(r.host.image / "usr/bin/writ", "backup", directory / "writ", "--verify")


def two_lost_volumes(r):
    first = r.cluster_id()
    r.lose(1, 2)
    for i in (1, 2):
        r.says(i, "run writ recover")
    old = [r.pod(i) for i in range(3)]
    r.helm(settle=False, maintenance=True)
    for pod in old:
        pod.delete()
    wait("the pods to idle", lambda: all(r.pod(i) not in old and r.pod(i).ready for i in range(3)))
    r.writ("recover", "--accept", "loses-records")
    old = [r.pod(i) for i in range(3)]
    r.helm("--no-hooks", settle=False, maintenance=False)
    for pod in old:
        pod.delete()
    wait("the nodes", lambda: all(r.pod(i) not in old and r.pod(i).ready for i in range(3)))
    r.writ("restore", "--give-up")
    r.writ("restore", "--open")
    r.writ("node", "promote", "2")
    wait("three voters", lambda: [r.nodes()[i]["role"] for i in (1, 2, 3)] == ["voter"] * 3)
    assert {r.cluster_id(i) for i in range(3)} == {first}
    r.check_records()


def all_volumes_lost(r):
    first = r.cluster_id()
    r.lose(0, 1, 2)
    r.says(0, f"cluster {first} was formed before")
    old = [r.pod(i) for i in range(3)]
    r.helm(settle=False, formCluster="restore")
    for pod in old:
        pod.delete()
    wait("a new cluster", lambda: all(r.pod(i) not in old and r.pod(i).ready for i in range(3)))
    assert r.cluster_id() != first
    wait("the pods to be in DNS", r.is_in_dns)
    spec = backup_job(r)
    spec["template"]["spec"]["containers"][0]["command"] = ["sh", "-c", "writ restore /backup/writ && writ restore --open"]
    r.run_job(spec)
    r.check_records()


def tls_and_access_from_outside(r):
    crt, key = certificate(r.host.state, "tls", f"DNS:{SERVICE}", "DNS:*.writ-nodes.shop.svc.cluster.local", "DNS:*.example.com")
    r.k8s.api("POST", f"{NAMESPACE}/secrets", {"metadata": {"name": "tls"}, "data": {
        name: base64.b64encode(path.read_bytes()).decode() for name, path in (("tls.crt", crt), ("ca.crt", crt), ("tls.key", key))}})
    r.k8s.outside = {f"writ-{i}.example.com": f"writ-{i}" for i in range(3)}
    old = [r.pod(i) for i in range(3)]
    r.helm(tls={"secretName": "tls"}, external={"enabled": True, "domain": "example.com"}, formCluster="on", contracts={},
           backup={**r.values["backup"], "location": "/backup/writ2"})
    assert [pod.exits for pod in old] == [[0]] * 3
    r.kcat = ["kcat", "-b", f"{SERVICE}:9093", "-X", "security.protocol=ssl", "-X", f"ssl.ca.location={crt}"]
    r.check_records()
    r.pod(0).container.execute("writ", "user", "add", "outsider", "--password-file", "-", "--data", "/var/lib/writ",
                               input="a long enough password\n")
    r.kcat = ["kcat", "-b", "writ-1.example.com:9094", *itertools.chain(*(("-X", option) for option in (
        "security.protocol=sasl_ssl", f"ssl.ca.location={crt}", "sasl.mechanism=SCRAM-SHA-512", "sasl.username=outsider",
        "sasl.password=a long enough password")))]
    r.check_records()
    backup(r)


def reinstall(r):
    """The volumes and the Secret remain, so the cluster resumes and the job's token is still valid."""
    first = r.cluster_id()
    r.uninstall()
    r.helm(contracts={"files": CONTRACTS})
    assert r.cluster_id() == first
    r.check_records()


def one_pod_to_five_and_back(r):
    r.uninstall()
    r.delete_claims(0, 1, 2)
    r.k8s.api("DELETE", f"{NAMESPACE}/configmaps/writ-formed")
    r.kcat, r.sent = ["kcat", "-b", f"{SERVICE}:9092"], 0
    single = CONTRACTS["orders.yaml"].replace("replicas: 3\nmin_insync_replicas: 2", "replicas: 1")
    r.values = {"production": False, "contracts": {"files": {**CONTRACTS, "orders.yaml": single}}, "settings": {"rebalance-after": "2s"}}
    r.helm(replicas=1)
    with r.load():
        r.helm(replicas=5)
        r.writ("node", "promote", "2")
        wait("three voters", lambda: [n["role"] for n in r.nodes().values()].count("voter") == 3)
        wait("a replica on node 2", lambda: (n := r.nodes()[2])["leaders"] and not n["arriving"])

    # The pod gets another volume, and waits. With the old one, the records are back.
    volume = r.pod(1).volumes["data"]
    r.pod(1).kill()
    volume.rename(r.host.state / "detached")
    r.pod(1).delete()
    wait("a new pod", lambda: not r.pod(1).killed and r.pod(1).container)
    r.says(1, "may hold the only copy")
    r.pod(1).kill()
    run("rm", "-r", volume)
    (r.host.state / "detached").rename(volume)
    r.pod(1).delete()
    wait("the node", lambda: not r.pod(1).killed and r.pod(1).ready)
    r.check_records()

    r.helm(replicas=1)
    assert [n["state"] for n in r.nodes().values()] == ["active"] + ["gone"] * 4
    r.check_records()


def check(host, packages):
    chart = packages / "helm/writ"
    templates.check(chart, host.state)
    print("ok   chart: lint and template", flush=True)
    release = Release(host, chart)
    templates.validate(chart, release.k8s)
    for case in (hook_before_the_installation, first_start, scale_up_and_down, rollback, rolling_update, lost_volume, backup,
                 two_lost_volumes, all_volumes_lost, tls_and_access_from_outside, reinstall, one_pod_to_five_and_back):
        began = time.monotonic()
        case(release)
        assert not release.k8s.failures
        print(f"ok   chart: {case.__name__} ({time.monotonic() - began:.0f} s, {release.sent} records)", flush=True)
