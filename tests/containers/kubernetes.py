"""A real Kubernetes control plane, with this module in the place of the scheduler, the kubelet and the DNS server."""
import base64
import concurrent.futures
import datetime
import http.client
import json
import os
import re
import signal
import ssl
import subprocess
import threading
import time
import traceback
import urllib.error
import urllib.request

from runtime import GATEWAY, Container, Network, run, wait

TOKEN = "test-administrator"
CONTROLLERS = "statefulset,job,cronjob,endpointslice,serviceaccount,root-ca-cert-publisher,garbagecollector,pvc-protection,disruption"


def certificate(directory, name, *names):
    """Writes NAME.key and the self-signed NAME.crt."""
    run("openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-subj", f"/CN={name}",
        "-addext", f"subjectAltName={','.join(names)}", "-keyout", directory / f"{name}.key", "-out", directory / f"{name}.crt")
    return directory / f"{name}.crt", directory / f"{name}.key"


def now():
    return datetime.datetime.now(datetime.UTC).strftime("%Y-%m-%dT%H:%M:%SZ")


class Kubernetes:
    def __init__(self, host):
        self.host, self.pods, self.failures, self.stopping = host, {}, [], False
        self.outside = {}  # further names: {name: pod}
        self.has_dns = True
        self.published = {}  # {name: [address]}
        state = host.state
        crt, key = certificate(state, "api", f"IP:{GATEWAY}")
        self.tls = ssl.create_default_context(cafile=crt)
        (state / "tokens").write_text(f"{TOKEN},admin,1,system:masters\n")
        (state / "kubeconfig").write_text(json.dumps({
            "apiVersion": "v1", "kind": "Config", "current-context": "test",
            "clusters": [{"name": "test", "cluster": {"server": f"https://{GATEWAY}:6443", "certificate-authority": str(crt)}}],
            "users": [{"name": "test", "user": {"token": TOKEN}}],
            "contexts": [{"name": "test", "context": {"cluster": "test", "user": "test"}}]}))
        os.environ["KUBECONFIG"] = str(state / "kubeconfig")
        self.start("etcd", f"--data-dir={state}/etcd", "--unsafe-no-fsync")
        self.start("kube-apiserver", "--etcd-servers=http://127.0.0.1:2379", f"--advertise-address={GATEWAY}",
                   f"--tls-cert-file={crt}", f"--tls-private-key-file={key}", f"--token-auth-file={state}/tokens",
                   f"--service-account-key-file={crt}", f"--service-account-signing-key-file={key}",
                   "--service-account-issuer=https://kubernetes.default.svc", "--authorization-mode=RBAC",
                   "--service-cluster-ip-range=10.78.0.0/24")
        wait("the API server", self.is_up)
        self.start("kube-controller-manager", f"--kubeconfig={state}/kubeconfig", f"--controllers={CONTROLLERS}",
                   f"--root-ca-file={crt}", "--leader-elect=false", "--secure-port=0")
        for i in range(5):
            self.api("POST", "/api/v1/nodes", {"metadata": {"name": f"machine-{i}", "labels": {
                "topology.kubernetes.io/zone": f"zone-{i % 3}"}}})
        threading.Thread(target=self.guarded, args=(self.watch,), daemon=True).start()

    def start(self, *command):
        with open(self.host.state / f"{command[0]}.out", "w", encoding="utf-8") as log:
            subprocess.Popen(command, stdout=log, stderr=log)  # it ends with the PID namespace

    def is_up(self):
        try:
            request = urllib.request.Request(f"https://{GATEWAY}:6443/readyz", headers={"Authorization": f"Bearer {TOKEN}"})
            with urllib.request.urlopen(request, context=self.tls, timeout=60):
                return True
        except OSError:
            return False

    def api(self, method, path, body=None):
        """Returns None if the object does not exist."""
        request = urllib.request.Request(
            f"https://{GATEWAY}:6443{path}", json.dumps(body).encode() if body else None, method=method,
            headers={"Authorization": f"Bearer {TOKEN}",
                     "Content-Type": "application/merge-patch+json" if method == "PATCH" else "application/json"})
        try:
            with urllib.request.urlopen(request, context=self.tls, timeout=120) as response:
                return json.load(response)
        except urllib.error.HTTPError as e:
            assert e.code in (404, 409), f"{method} {path}: {e.read().decode()}"
            return None

    def guarded(self, function):
        try:
            function()
        except Exception:  # noqa: BLE001 (the main thread reports it)
            self.failures.append(traceback.format_exc())
            print(self.failures[-1], flush=True)

    def watch(self):
        seen = set()
        while not self.stopping:
            for description in self.api("GET", "/api/v1/pods")["items"]:
                if description["metadata"]["uid"] not in seen:
                    seen.add(description["metadata"]["uid"])
                    pod = self.pods[description["metadata"]["name"]] = Pod(self, description)
                    threading.Thread(target=self.guarded, args=(pod.run,), daemon=True).start()
                self.pods[description["metadata"]["name"]].deleted = "deletionTimestamp" in description["metadata"]
            self.publish_names()
            time.sleep(0.5)

    def publish_names(self):
        """A service's name stands for its ready endpoints, in place of a virtual address."""
        names = {name: [self.pods[pod].network.ip] for name, pod in self.outside.items() if pod in self.pods}
        for item in self.api("GET", "/apis/discovery.k8s.io/v1/endpointslices")["items"]:
            service = f"{item['metadata']['labels']['kubernetes.io/service-name']}.{item['metadata']['namespace']}.svc.cluster.local"
            for endpoint in item.get("endpoints") or []:
                if endpoint["conditions"]["ready"]:
                    names.setdefault(service, []).extend(endpoint["addresses"])
                    if "hostname" in endpoint:
                        names[f"{endpoint['hostname']}.{service}"] = endpoint["addresses"]
        names.setdefault("kubernetes.default.svc.cluster.local", [GATEWAY])
        self.host.publish(names if self.has_dns else {})
        self.published = names


class Pod:
    """Runs a pod as the API server describes it."""

    def __init__(self, cluster, description):
        self.cluster, self.meta, self.spec = cluster, description["metadata"], description["spec"]
        self.name, self.namespace = self.meta["name"], f"/api/v1/namespaces/{self.meta['namespace']}"
        self.path = f"{self.namespace}/pods/{self.name}"
        self.network, self.directory = Network(), cluster.host.state / self.meta["uid"]
        self.spec["nodeName"] = "machine-" + self.meta["labels"].get("apps.kubernetes.io/pod-index", "0")
        self.container, self.volumes = None, {}
        self.deleted = self.ready = self.killed = False
        self.exits = []

    def files_of(self, kind, source):
        if kind == "serviceAccountToken":
            request = {"spec": {"expirationSeconds": source["expirationSeconds"]}}
            token = self.cluster.api("POST", f"{self.namespace}/serviceaccounts/{self.spec['serviceAccountName']}/token", request)
            return {source["path"]: token["status"]["token"].encode()}
        path = f"{self.namespace}/{kind.lower()}s/{source.get('name') or source['secretName']}"
        if source.get("optional") and not self.cluster.api("GET", path):
            return {}
        data = wait(path, lambda: self.cluster.api("GET", path))["data"]
        data = {key: base64.b64decode(value) if kind == "secret" else value.encode() for key, value in data.items()}
        return {item["path"]: data[item["key"]] for item in source["items"]} if "items" in source else data

    def claim(self, name):
        found = self.cluster.api("GET", f"{self.namespace}/persistentvolumeclaims/{name}")
        return found if found and "deletionTimestamp" not in found["metadata"] else None

    def make_volume(self, volume):
        """With the symbolic links, owners and modes that the kubelet gives it."""
        (kind,) = set(volume) - {"name"}
        source, directory = volume[kind], self.directory / volume["name"]
        if kind == "persistentVolumeClaim":
            claim = wait("a volume", lambda: self.claim(source["claimName"]))
            directory = self.cluster.host.state / claim["metadata"]["uid"]
            (directory / "lost+found").mkdir(parents=True, exist_ok=True)
        directory.mkdir(parents=True, exist_ok=True)
        if kind in ("configMap", "secret", "projected"):
            (directory / "..2026").mkdir()
            (directory / "..data").symlink_to("..2026")
            for part in source["sources"] if kind == "projected" else [{kind: source}]:
                for name, content in self.files_of(*next(iter(part.items()))).items():
                    (directory / "..data" / name).write_bytes(content)
                    (directory / "..data" / name).chmod(source["defaultMode"])
                    (directory / name).symlink_to(f"..data/{name}")
        else:
            run("chmod", "-R", "g+rwX", directory)
        run("chgrp", "-R", self.spec["securityContext"]["fsGroup"], directory)
        return directory

    def environment(self, container):
        env = {"KUBERNETES_SERVICE_HOST": GATEWAY, "KUBERNETES_SERVICE_PORT": "6443", "WRIT_PORT": "tcp://10.78.0.9:9092"}
        for variable in container.get("env", []):
            source = variable.get("valueFrom", {})
            if "fieldRef" in source:
                value = {"metadata.name": self.name, "spec.nodeName": self.spec["nodeName"]}[source["fieldRef"]["fieldPath"]]
            elif "secretKeyRef" in source:
                if not (data := self.files_of("secret", source["secretKeyRef"])):
                    continue
                value = data[source["secretKeyRef"]["key"]].decode()
            else:
                value = expand(variable.get("value", ""), env)
            env[variable["name"]] = value
        return env

    def start(self, container):
        host, env, context = self.cluster.host, self.environment(container), self.spec["securityContext"]
        assert container["securityContext"]["readOnlyRootFilesystem"] and context["runAsGroup"] == context["fsGroup"]
        mounts = [(self.volumes[m["name"]], m["mountPath"], m.get("readOnly", False)) for m in container["volumeMounts"]]
        command = [expand(word, env) for word in [*container.get("command", host.config["entrypoint"]), *container.get("args", [])]]
        return Container(host, f"{self.name}.{self.network.name}", self.network, self.name, command, env,
                         [*mounts, (self.control_group(container), "/sys/fs/cgroup", True)],
                         [context["runAsUser"], context["runAsGroup"]])

    def control_group(self, container):
        """Plain files that state the limits. Nothing enforces them."""
        directory, limits = self.directory / "cgroup", container["resources"].get("limits", {})
        directory.mkdir(exist_ok=True)
        if memory := limits.get("memory"):
            (directory / "memory.max").write_text(f"{int(memory[:-2]) << {'Mi': 20, 'Gi': 30}[memory[-2:]]}\n")
        if cpu := limits.get("cpu"):
            (directory / "cpu.max").write_text(f"{int(cpu[:-1]) * 100 if cpu.endswith('m') else int(cpu) * 100000} 100000\n")
        return directory

    def report(self, phase="Running"):
        self.cluster.api("PATCH", f"{self.path}/status", {"metadata": {"uid": self.meta["uid"]}, "status": {
            "phase": phase, "podIP": self.network.ip, "podIPs": [{"ip": self.network.ip}],
            "conditions": [{"type": "Ready", "status": str(self.ready), "lastTransitionTime": now()}]}})

    def probe(self, container, kind):
        if kind not in container:
            return True
        get = container[kind]["httpGet"]
        port = next(p["containerPort"] for p in container["ports"] if p["name"] == get["port"])
        unverified = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)  # as the kubelet
        unverified.check_hostname, unverified.verify_mode = False, ssl.CERT_NONE
        try:
            with urllib.request.urlopen(f"{get['scheme'].lower()}://{self.network.ip}:{port}{get['path']}", context=unverified,
                                        timeout=container[kind]["timeoutSeconds"]):
                return True
        except (OSError, http.client.HTTPException):
            return False

    def supervise(self, container):
        """Until the container exits or the pod is deleted."""
        started, failed = False, 0
        while self.container.status() is None and not self.deleted:
            started = started or self.probe(container, "startupProbe")
            failed = failed + 1 if started and not self.probe(container, "livenessProbe") else 0
            assert failed < 60, f"{self.name} is not alive"
            if self.ready != (started and self.probe(container, "readinessProbe")):
                self.ready = not self.ready
                self.report()
            time.sleep(1)
        self.ready = False

    def terminate(self, container):
        began = time.monotonic()
        if self.container.status() is None and not self.killed:
            if "lifecycle" in container:
                self.container.execute(*container["lifecycle"]["preStop"]["exec"]["command"], check=False)
            self.exits.append(self.container.stop())
            assert time.monotonic() - began < self.spec["terminationGracePeriodSeconds"], f"{self.name} stopped too late"

    def delete(self, **options):
        self.cluster.api("DELETE", self.path, {**options, "preconditions": {"uid": self.meta["uid"]}})

    def kill(self):
        self.killed = True
        self.container.stop(signal.SIGKILL)

    def run(self):
        with concurrent.futures.ThreadPoolExecutor() as pool:
            self.volumes = dict(zip([v["name"] for v in self.spec["volumes"]], pool.map(self.make_volume, self.spec["volumes"]),
                                    strict=True))
        self.cluster.api("POST", f"{self.path}/binding", {"metadata": {"name": self.name}, "target": {"name": self.spec["nodeName"]}})
        self.report("Pending")
        for container in self.spec.get("initContainers", []):
            first = self.start(container)
            assert first.process.wait(120) == 0, first.output()
        (container,) = self.spec["containers"]
        while not self.deleted:
            if not self.killed:
                self.container = self.start(container)
                self.report()
                self.supervise(container)
                if not self.deleted:
                    self.exits.append(self.container.status())
                    self.report("Running" if self.spec["restartPolicy"] == "Always" else "Failed" if self.exits[-1] else "Succeeded")
                    if self.spec["restartPolicy"] != "Always":
                        break
            time.sleep(0 if self.deleted else 2)
        if self.deleted and self.container:
            self.terminate(container)
        self.network.remove()
        if self.deleted:
            self.delete(gracePeriodSeconds=0)


def expand(text, env):
    return re.sub(r"\$\$|\$\(([^)]*)\)", lambda m: "$" if m[0] == "$$" else env.get(m[1], m[0]), text)
