"""A cluster with one node on each of three hosts, which find each other by name."""
import json
import os
import secrets
import socket
import struct
import subprocess
import time
import urllib.request

NODES = (1, 2, 3)
PARTITIONS = 6
KAFKA_PORT, ADMIN_PORT = 9092, 9192
FIND_COORDINATOR = 10
DIRECT = urllib.request.build_opener(urllib.request.ProxyHandler({}))


def host_name(node):
    return f"node{node}.test"


def holds_within(seconds, condition, every_s=0.5):
    deadline = time.monotonic() + seconds
    while not condition():
        if time.monotonic() > deadline:
            return False
        time.sleep(every_s)
    return True


def wait(what, condition, every_s=0.5):
    if not holds_within(180, condition, every_s):
        raise TimeoutError(f"timed out waiting until {what}")


class Cluster:
    def __init__(self, network, directory, logs):
        self.directory, self.logs = directory, logs
        self.hosts = {node: network.hosts[host_name(node)] for node in NODES}
        self.servers = ",".join(f"{host_name(node)}:{KAFKA_PORT}" for node in NODES)
        self.processes = {}
        self.token = secrets.token_urlsafe(32)
        for name, text in ("secret", secrets.token_hex(24)), ("token", self.token):
            (directory / name).touch(0o600)
            (directory / name).write_text(text)

    def form(self, topics):
        for node in NODES:
            self.start(node)
        wait("the cluster has formed", lambda: all(self.is_ready(node) for node in NODES))
        documents = [{"kind": "Team", "name": "test"},
                     {"kind": "Producer", "name": "all", "team": "test", "topics": list(topics), "principals": ["anonymous"]}]
        documents += [{"kind": "Topic", "name": topic, "team": "test", "partitions": PARTITIONS,
                       "value": {"format": "json", "schema": {"type": "integer"}}} for topic in topics]
        self.writ("apply", "-f", "-", stdin="\n---\n".join(map(json.dumps, documents)))
        wait("every node leads a partition of each topic", lambda: self.is_balanced(topics))

    def close(self):
        for node in self.processes:
            self.kill(node)

    def start(self, node):
        words = [os.environ["WRIT_BINARY"], "serve", f"--data={self.directory}/data{node}", f"--node={node}", f"--rack=zone{node}",
                 "--cluster-nodes=" + ",".join(map(host_name, NODES)), f"--cluster-secret-file={self.directory}/secret",
                 f"--admin-token-file={self.directory}/token", "--open"]
        with (self.logs / f"node{node}.log").open("a") as log:
            self.processes[node] = self.hosts[node].start(words, stdout=log, stderr=log, env={"PATH": os.environ["PATH"]})

    def stop(self, node):
        self.processes[node].terminate()
        self.processes[node].wait(90)

    def kill(self, node):
        self.processes[node].kill()
        self.processes[node].wait()

    def url(self, node):
        return f"http://{self.hosts[node].address}:{ADMIN_PORT}"

    def writ(self, *words, node=1, stdin="", check=True):
        done = subprocess.run([os.environ["WRIT_BINARY"], *words], env={"WRIT_SERVER": self.url(node), "WRIT_TOKEN": self.token},
                              input=stdin, capture_output=True, text=True, timeout=120, check=False)
        assert done.returncode == 0 or not check, done
        return done.stdout

    def get(self, path, node=1):
        """The response's body, or None if the request fails."""
        try:
            with DIRECT.open(urllib.request.Request(self.url(node) + path, headers={"Authorization": f"Bearer {self.token}"}), timeout=5) as response:
                return response.read()
        except OSError:
            return None

    def is_ready(self, node):
        return self.get("/syncz", node) is not None

    def is_balanced(self, topics):
        bodies = [self.get(f"/v1/topics/{topic}/partitions") for topic in topics]
        return all(body and {partition["leader"] for partition in json.loads(body)["items"]} == set(NODES) for body in bodies)

    def controller(self):
        return json.loads(self.get("/v1/status"))["controller"]

    def coordinator(self, group):
        """The node that coordinates the group, or -1."""
        request = struct.pack(">hhihh", FIND_COORDINATOR, 0, 0, -1, len(group)) + group.encode()
        with socket.create_connection((self.hosts[1].address, KAFKA_PORT), 30) as connection, connection.makefile("rb") as response:
            connection.sendall(struct.pack(">i", len(request)) + request)
            return struct.unpack(">iihi", response.read(14))[3]

    def group_at(self, nodes, prefix):
        """A group's name whose coordinator is one of these nodes."""
        wait("groups have coordinators", lambda: self.coordinator(prefix) > 0)
        return next(name for name in (f"{prefix}-{number}" for number in range(1000)) if self.coordinator(name) in nodes)
