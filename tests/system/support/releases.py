"""Nodes that begin with an earlier release, the data that they get, and the comparison after an upgrade."""
import contextlib
import json
import os
import runpy
import shutil
import subprocess
import threading
from collections.abc import Iterator
from typing import Any

from governing import PRODUCER, TEAM, TOPIC
from suites import RELEASES

import node
from support.keyed_records import put
from support.link_node import LinkNode
from support.three_nodes import Cluster
from support.upgrade_state import StateOf030
from support.upgrade_state_0_4_0 import StateOf040
from support.upgrade_state_0_5_0 import StateOf050
from support.upgrade_state_0_6_0 import StateOf060
from support.upgrade_state_0_7_0 import StateOf070
from support.webhook_receiver import Receiver

MAIN = "main"
CLUSTER_LEVELS = {release: level for level, release in enumerate([*RELEASES, MAIN])}  # the highest cluster level of each
AVRO = {"type": "record", "name": "Order", "fields": [{"name": "total", "type": "long"}]}
REMOVED_FIELDS = {"Topic": ("edition", "behaviour", "stale"), "Policy": ("safeguards", "stale")}
CODECS = ["none", "gzip", "snappy", "lz4", "zstd"]
# What a record is, besides its bytes: partition, offset, time, key, headers.
RECORD = "%p %o %T %k %h %s\n"


def files_of(release: str) -> tuple[str, str]:
    """Its program and its dev-cluster."""
    if release == MAIN:
        return node.BINARY, Cluster.tool
    releases = os.environ.get("WRIT_RELEASES") or os.path.join(os.path.dirname(node.BINARY), "releases")
    root = os.path.abspath(os.path.join(releases, RELEASES[release]))
    program = os.path.join(root, "build", "release", "writ")
    assert os.path.exists(program), f"build {release} first: tests/system/release.sh {releases} {RELEASES[release]}"
    return program, os.path.join(root, "deploy", "dev-cluster")


class Upgraded(Cluster):
    """Starts with a release's program and its dev-cluster; upgrade() installs a later one for the next start."""

    def __init__(self, nodes: int, release: str = "0.1.0", governance: str = "on") -> None:
        files_of(release)
        super(Cluster, self).__init__("--nodes", str(nodes), "--governance", governance,
                                      "--set", "group-initial-rebalance-delay=0s")
        if release == "0.1.0":  # its dev-cluster takes ports that other clusters have reserved
            self.flags += "--port", runpy.run_path(Cluster.tool)["free_port"](self.base, nodes)
        self.program = os.path.join(self.base, "writ")
        self.env["WRIT_BINARY"] = self.program
        self.topics = ["free.text", "shop.orders"]
        self.lists: list[str] = []
        self.of_0_3_0: StateOf030 | None = None
        self.of_0_4_0: StateOf040 | None = None
        self.of_0_5_0: StateOf050 | None = None
        self.of_0_6_0: StateOf060 | None = None
        self.of_0_7_0: StateOf070 | None = None
        self.others = contextlib.ExitStack()
        self.upgrade(release)

    def __exit__(self, *exception: object) -> None:
        with self.others:
            super().__exit__(*exception)

    def kcat(self, *args: str, **options: Any) -> Any:
        """Finds the end of a partition sooner than with the default of half a second."""
        return super().kcat(*(("-X", "fetch.wait.max.ms=10") if "-P" not in args else ()), *args, **options)

    def writ(self, *words: str, at: int | None = None, check: bool = True, stdin: str | None = None, timeout: int = 60) -> Any:
        """Runs the command that is installed, because this build rejects the nodes of early releases."""
        data = (self.node(at) if at else self.me)["data"]
        done = subprocess.run([self.program, *words, "--data", data], text=True, input=stdin, capture_output=True, timeout=timeout, check=False)
        assert not check or done.returncode == 0, done
        return done

    def upgrade(self, release: str = MAIN) -> None:
        program, self.tool = files_of(release)
        shutil.copy2(program, self.program + ".new")
        os.replace(self.program + ".new", self.program)

    def restart(self, number: int, release: str = MAIN, stop: str = "term") -> None:
        self.call(stop, str(number))
        self.upgrade(release)
        self.call("start", str(number), "--wait")

    def restart_all(self, release: str = MAIN, stop: str = "term") -> None:
        """The only way to this build from a release before 0.7.0."""
        self.call(stop, "all")
        self.upgrade(release)
        self.call("start", "all", "--wait")
        node.wait(lambda: CLUSTER_LEVELS[release] in self.levels(), seen=self.levels)

    def fill_as(self, release: str, with_summaries: bool = False, with_edition: bool = True) -> None:
        self.fill()
        for fill in (self.fill_more, self.fill_0_3_0, self.fill_0_4_0, self.fill_0_5_0,
                     lambda: self.fill_0_6_0(with_edition), self.fill_0_7_0)[:CLUSTER_LEVELS[release]]:
            fill()
        if with_summaries:
            assert self.of_0_5_0
            self.of_0_5_0.summarize_erasures()

    def fill_0_3_0(self) -> None:
        """The receiver of its webhook listens until the test's process ends."""
        self.of_0_3_0 = StateOf030(self, Receiver())
        self.of_0_3_0.fill()

    def fill_0_4_0(self) -> None:
        assert self.of_0_3_0
        self.add_tier_store()
        self.of_0_4_0 = StateOf040(self.of_0_3_0, self.others.enter_context(LinkNode()))
        self.of_0_4_0.fill()

    def fill_0_5_0(self) -> None:
        assert self.of_0_4_0
        self.of_0_5_0 = StateOf050(self.of_0_4_0)
        self.of_0_5_0.fill()

    def fill_0_6_0(self, with_edition: bool) -> None:
        assert self.of_0_5_0
        self.of_0_6_0 = StateOf060(self.of_0_5_0)
        self.of_0_6_0.fill(with_edition)

    def fill_0_7_0(self) -> None:
        assert self.of_0_6_0
        self.of_0_7_0 = StateOf070(self.of_0_6_0)
        self.of_0_7_0.fill()

    def add_tier_store(self) -> None:
        if "WRIT_TIER_STORE" in self.env:
            return
        self.env["WRIT_TIER_STORE"] = os.path.join(self.base, "store")
        os.mkdir(self.env["WRIT_TIER_STORE"])
        self.call("term", "all")
        self.call("start", "all", "--wait")

    def apply_at_new_level(self, documents: list[dict[str, Any]]) -> None:
        """The cluster level rises a moment after the last node is upgraded."""
        told: list[Any] = []

        def is_applied() -> bool:
            told[:] = self.http("POST", "/v1/apply", {"documents": documents})[:2]
            assert told[0] in (200, 503) or "nodes.older" in str(told), told
            return bool(told[0] == 200)
        node.wait(is_applied, seen=told)

    def levels(self) -> list[int]:
        """The cluster levels that the audit log has recorded."""
        return sorted(r["detail"]["level"] for r in self.http("GET", "/v1/audit?action=cluster.level")[1]["items"])

    def fill_more(self) -> None:
        """What 0.2.0 added to a data directory."""
        def topic(name: str, **more: Any) -> dict[str, Any]:
            return {"kind": "Topic", "name": f"more.{name}", "team": "orders", "value": {"format": "bytes"},
                    "partitions": 1, "replicas": len(self.status["nodes"]), **more}
        documents = [
            {"kind": "Producer", "name": "more", "team": "orders", "topics": ["more.*"], "principals": ["anonymous"]},
            {"kind": "Grant", "name": "auditors", "principals": ["alice"], "role": "viewer"},
            topic("avro", value={"format": "avro", "schema": AVRO}),
            topic("table", retention={"cleanup": "compact"}, compaction={"max_lag": "1s"}),
            topic("once", once={"header": "id", "window": "1d"}),
            topic("checked", value=TOPIC["value"], mode="quarantine"),
            topic("jobs", retry=["10s"]),
            topic("paid")]
        self.apply_at_new_level(documents)
        # The registry accepts schemas once it has imported those of the contracts.
        node.wait(lambda: self.http("POST", "/subjects/loose-value/versions", {"schema": '"long"'})[0] == 200)
        for method, path, body in (("PUT", "/v1/users/alice", {"password": "correct horse battery"}),
                                   ("POST", "/v1/tokens", {"name": "reports", "role": "viewer"})):
            status, answer, _ = self.http(method, path, body)
            assert status in (200, 201), (path, answer)
        put(self, "more.table", [1, 2, 1, 1], "v")
        self.produce("more.avro", ["B"])  # the long 33
        self.produce("more.once", ["first"], "-H", "id=1")
        self.produce("more.checked", ['{"total": 1}', '{"total": -1}'])
        self.kcat("-P", "-t", "more.paid", "-m", "60", "-X", "transactional.id=till", stdin="one\ntwo\n")
        node.wait(lambda: len(self.consume("more.paid")) == len(self.consume("more.table")) == 2)
        self.topics += [f"more.{name}" for name in ("avro", "table", "once", "checked", "checked.quarantine", "paid")]
        self.lists += ["/v1/users", "/v1/tokens"]

    def fill(self) -> None:
        """A bit of everything that a release keeps."""
        copies = {"replicas": len(self.status["nodes"])}
        free = {"kind": "Topic", "name": "free.text", "team": "orders", "description": "Anything.",
                "value": {"format": "bytes"}, "partitions": 2, **copies}
        writer = {**PRODUCER, "topics": ["shop.orders", "free.text"]}
        status, told, _ = self.http("POST", "/v1/apply",
                                    {"documents": [TEAM, writer, {**TOPIC, **copies}, free]})
        assert status == 200, told
        for i, codec in enumerate(CODECS):
            self.produce("free.text", [f"k{i}:{codec} {n}" for n in range(200)], "-K:", "-z", codec,
                         "-H", f"codec={codec}", "-X", f"enable.idempotence={'true' if i % 2 else 'false'}")
        self.produce("shop.orders", [f'{{"total": {n}}}' for n in range(50)])
        assert self.produce("shop.orders", ['{"total": -1}'], check=False).returncode != 0
        self.read_some()

    def read_some(self) -> list[str]:
        """What a group that stops after 300 records reads."""
        return self.kcat("-G", "readers", "-c", "300", "-q", "-X", "auto.offset.reset=earliest", "-f",
                         RECORD, "free.text").stdout.splitlines()

    def records(self, topics: list[str]) -> dict[str, Any]:
        return {topic: sorted(self.kcat("-C", "-t", topic, "-o", "beginning", "-e", "-q",
                                        "-f", RECORD).stdout.splitlines()) for topic in topics}

    def document(self, kind: str, name: str) -> dict[str, Any]:
        """With all its values, unlike in an export, but without the fields that release 0.8.0 has removed."""
        path = "policies" if kind == "Policy" else kind.lower() + "s"
        found = self.http("GET", f"/v1/{path}/{name}")[1]["document"]
        return {field: value for field, value in found.items() if field not in REMOVED_FIELDS.get(kind, ())}

    def look(self) -> dict[str, Any]:
        """All that must stay."""
        def items(path: str) -> list[Any]:
            found: list[Any] = self.http("GET", path)[1]["items"]
            return found
        seen = self.records(self.topics)
        for path in self.lists:
            seen[path] = [item["name"] for item in items(path)]
        seen["documents"] = {(d["kind"], d["name"]): self.document(d["kind"], d["name"])
                             for d in self.http("GET", "/v1/catalogue")[1]["documents"]}
        seen["audit"] = items("/v1/audit?order=asc&limit=1000")
        seen["refusals"] = items("/v1/rejections?order=asc&limit=1000")
        seen["offsets"] = [(o["topic"], o["partition"], o["committed"])
                           for o in self.http("GET", "/v1/groups/readers")[1]["offsets"]]
        assert all(seen.values()), seen
        assert self.http("GET", "/v1/audit/verify")[1]["ok"] is True
        return seen


def differences(old: Any, new: Any, at: str) -> list[str]:
    """Where new lacks or changes something of old; members may have come, and entries at an end."""
    if isinstance(old, dict):
        if not isinstance(new, dict):
            return [f"{at}: {new!r}"]
        return [x for k, v in old.items() for x in
                (differences(v, new[k], f"{at}/{k}") if k in new else [f"{at}/{k} is gone"])]
    if isinstance(old, list):
        if not isinstance(new, list) or len(new) < len(old):
            return [f"{at}: fewer than {len(old)}"]
        return [x for i, v in enumerate(old) for x in differences(v, new[i], f"{at}[{i}]")]
    return [] if old == new else [f"{at}: {old!r} became {new!r}"]


def compare(before: dict[str, Any], after: dict[str, Any]) -> None:
    found = differences(before, after, "")
    assert not found, "\n".join(found[:10])


def go_on(c: Upgraded) -> None:
    """Contracts are enforced, groups continue where they stopped."""
    c.produce("shop.orders", ['{"total": 1000}'])
    assert c.produce("shop.orders", ['{"total": -1}'], check=False).returncode != 0
    assert len(c.read_some()) == 300
    # The contract's schema is in the registry, under the number that it has had.
    node.wait(lambda: "shop.orders-value" in c.http("GET", "/subjects")[1])
    latest = c.http("GET", "/subjects/shop.orders-value/versions/latest")[1]
    assert latest["id"] == c.http("GET", "/v1/topics/shop.orders")[1]["schema_id"], latest
    if "more.once" in c.topics:
        go_on_with_more(c)
    if c.of_0_5_0:
        c.of_0_5_0.go_on()
    if c.of_0_4_0:
        c.of_0_4_0.go_on()
    if c.of_0_3_0:
        c.of_0_3_0.go_on()
    if c.of_0_6_0:
        c.of_0_6_0.go_on()
    if c.of_0_7_0:
        c.of_0_7_0.go_on()


def go_on_with_more(c: Upgraded) -> None:
    """Stored ids, transactional ids, Avro contracts and registered schemas still count."""
    c.produce("more.once", ["again"], "-H", "id=1")
    c.produce("more.once", ["second"], "-H", "id=2")
    assert c.consume("more.once") == ["first", "second"]
    c.kcat("-P", "-t", "more.paid", "-m", "60", "-X", "transactional.id=till", stdin="three\n")
    node.wait(lambda: c.consume("more.paid") == ["one", "two", "three"])
    assert c.produce("more.avro", ["too long"], check=False).returncode != 0
    assert c.http("GET", "/subjects/loose-value/versions/1")[1]["schema"] == '"long"'


@contextlib.contextmanager
def under_load(c: Upgraded, name: str, *kcat_options: str) -> Iterator[None]:
    """A producer runs meanwhile. Afterwards the cluster has all that it had, and each acknowledged record once."""
    before = c.look()
    mark = f"load-{name}:"
    sent: list[str] = []
    failed: list[str] = []
    stop = threading.Event()

    def produce() -> None:
        while not stop.wait(0.05):
            lines = [f"{mark}{len(sent) + i}" for i in range(20)]
            done = c.produce("free.text", lines, "-p", "1", "-X", "enable.idempotence=true", *kcat_options, check=False)
            if done.returncode:
                failed.append(done.stderr)
                return
            sent.extend(lines)

    worker = threading.Thread(target=produce)
    worker.start()
    try:
        yield
    finally:
        stop.set()
        worker.join()
    assert not failed, failed[0]
    node.wait(lambda: c.settled(3))
    after = c.look()
    load = [line.split(" ")[-1] for line in after["free.text"] if mark in line]
    assert sent and sorted(load) == sorted(sent), f"{len(sent)} acknowledged, {len(load)} there"
    after["free.text"] = [line for line in after["free.text"] if mark not in line]
    compare(before, after)


def roll(c: Upgraded, release: str) -> None:
    with under_load(c, release):
        for number in sorted((n["id"] for n in c.status["nodes"]), key=lambda i: i == c.status["controller"]):
            c.restart(number, release)
            for at in (1, 2, 3):  # old and new nodes side by side take changes
                team = {"kind": "Team", "name": f"mixed-{release.replace('.', '-')}-{number}-{at}",
                        "description": "Made meanwhile."}
                status, told, *_ = c.at(at, "POST", "/v1/apply", {"documents": [team]})
                assert status == 200, told


def directory_format(c: Upgraded, number: int) -> int:
    with open(os.path.join(c.node(number)["data"], "node.json"), encoding="utf-8") as file:
        return int(json.load(file)["format"])


def format_of(release: str) -> int:
    """Of a data directory at the release's cluster level. Releases up to 0.4.0 share the first format."""
    return 1 + max(0, CLUSTER_LEVELS[release] - CLUSTER_LEVELS["0.4.0"])
