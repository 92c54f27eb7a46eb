"""A cluster of three real processes."""
import subprocess

from node import BINARY, Node, wait


class Cluster(Node):
    """with Cluster(...) as c: three running nodes."""

    def __init__(self, *flags):
        super().__init__("--nodes", "3", *flags)

    def __exit__(self, kind, value, trace):
        if kind:
            for n in self.status.get("nodes", []):
                with open(n["log"], encoding="utf-8") as f:
                    print(f"--- node {n['id']}\n" + f.read()[-3000:])
        super().__exit__(kind, value, trace)

    @property
    def kafka(self):
        """Running nodes come first: kcat gives up if the first one refuses before librdkafka has added the others."""
        down = {n["kafka"] for n in self.status["nodes"] if n["state"] != "up"}
        return ",".join(sorted(self.status["bootstrap"].split(","), key=lambda address: address in down))

    def node(self, number):
        return next(n for n in self.status["nodes"] if n["id"] == number)

    def at(self, number, method, path, body=None):
        """Asks that node."""
        self.asked = self.node(number)
        try:
            return self.http(method, path, body)
        finally:
            self.asked = None

    asked = None

    @property
    def me(self):
        """The status may date from a moment without a controller, when no running node was ready."""
        return self.asked or next(n for state in ("up", "starting") for n in self.status["nodes"] if n["state"] == state)

    def writ(self, *words, at=None, check=True, stdin=None, timeout=60):
        node = self.node(at) if at else self.me
        done = subprocess.run([BINARY, *words, "--data", node["data"]], text=True, input=stdin,
                              capture_output=True, timeout=timeout, check=False)
        if check and done.returncode:
            raise AssertionError(f"writ {words}: {done.returncode} {done.stderr}")
        return done

    def partition(self, topic, at=None, number=0):
        return self.at(at or self.me["id"], "GET", f"/v1/topics/{topic}/partitions")[1]["items"][number]

    def create(self, topic, replicas=3):
        """By its first use; its settings are the cluster's default."""
        self.kcat("-P", "-t", topic, "-X", "acks=all", stdin="first\n")
        wait(lambda: len(self.partition(topic)["isr"]) == replicas)

    def settled(self, nodes):
        """Do all of them have the same catalogue, and do they agree on it?"""
        told = self.http("GET", "/v1/status")[1]
        return (len(told["nodes"]) == nodes and not told["missing"] and told["digests_agree"]
                and all(n["ready"] for n in told["nodes"])
                and len({(n["catalogue"]["version"], n["catalogue"]["digest"])
                         for n in told["nodes"]}) == 1)
