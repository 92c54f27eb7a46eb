"""Folders that a release wrote open whole in this version: at once, and node by node under load.

WRIT_RELEASE names the release's folder, as tests/system/release.sh makes it."""
import json
import os
import shutil
import sys
import threading
import time
from typing import Any

from backup import Place, backup, writ
from cluster import Cluster
from governing import PRODUCER, TEAM, TOPIC

import node

RELEASE = os.environ.get("WRIT_RELEASE", "")
CODECS = ["none", "gzip", "snappy", "lz4", "zstd"]
# What a record is, besides its bytes: partition, offset, time, key, headers.
RECORD = "%p %o %T %k %h %s\n"


class Upgraded(Cluster):
    """Begins with the release's program and its dev-cluster; upgrade() puts this version in their place."""

    def __init__(self, nodes: int) -> None:
        super(Cluster, self).__init__("--nodes", str(nodes), "--governance", "on")
        self.tool = os.path.join(RELEASE, "deploy", "dev-cluster")
        self.program = os.path.join(self.base, "writ")
        self.env["WRIT_BINARY"] = self.program
        shutil.copy2(os.path.join(RELEASE, "build", "release", "writ"), self.program)

    def upgrade(self) -> None:
        shutil.copy2(node.BINARY, self.program + ".new")
        os.replace(self.program + ".new", self.program)
        self.tool = Cluster.tool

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

    def look(self) -> dict[str, Any]:
        """All that must stay."""
        def items(path: str) -> list[Any]:
            found: list[Any] = self.http("GET", path)[1]["items"]
            return found
        seen: dict[str, Any] = {
            topic: sorted(self.kcat("-C", "-t", topic, "-o", "beginning", "-e", "-q", "-f",
                                    RECORD).stdout.splitlines())
            for topic in ("free.text", "shop.orders")}
        seen["documents"] = {(d["kind"], d["name"]): d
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


def test_one_node_opens_a_folder_of_the_release() -> None:
    for stop in ("term", "kill"):
        with Upgraded(1) as c:
            c.fill()
            before = c.look()
            c.call(stop, "1")
            c.upgrade()
            c.call("start", "1", "--wait")
            compare(before, c.look())
            go_on(c)


def test_three_nodes_are_upgraded_one_by_one() -> None:
    with Upgraded(3) as c:
        c.fill()
        before = c.look()
        sent: list[str] = []
        failed: list[str] = []
        stop = threading.Event()

        def produce() -> None:
            while not stop.is_set():
                lines = [f"load:{len(sent) + i}" for i in range(20)]
                done = c.produce("free.text", lines, "-p", "1", "-X", "enable.idempotence=true", check=False)
                if done.returncode:
                    failed.append(done.stderr)
                    return
                sent.extend(lines)
                time.sleep(0.02)

        worker = threading.Thread(target=produce)
        worker.start()
        try:
            for step, number in enumerate(sorted((n["id"] for n in c.status["nodes"]),
                                                 key=lambda i: i == c.status["controller"])):
                c.call("term", str(number))
                c.upgrade()
                c.call("start", str(number), "--wait")
                for at in (1, 2, 3):  # old and new nodes side by side take changes
                    team = {"kind": "Team", "name": f"mixed-{step}-{at}", "description": "Made meanwhile."}
                    status, told, *_ = c.at(at, "POST", "/v1/apply", {"documents": [team]})
                    assert status == 200, told
        finally:
            stop.set()
            worker.join()
        assert not failed, failed[0]
        node.wait(lambda: c.settled(3))
        after = c.look()
        load = [line.split(" ")[-1] for line in after["free.text"] if "load:" in line]
        assert sorted(load) == sorted(sent), f"{len(sent)} acknowledged, {len(load)} there"
        after["free.text"] = [line for line in after["free.text"] if "load:" not in line]
        compare(before, after)
        go_on(c)


def test_writ_upgrade_leads_through() -> None:
    """The controller, of the release, comes last: until then new nodes pass on to it what people do every day."""
    with Upgraded(3) as c, Place() as place:
        c.fill()
        team = {"kind": "Team", "name": "meanwhile", "description": "Made meanwhile."}
        with open(place / "documents.json", "w", encoding="utf-8") as f:
            json.dump({"documents": [team, TOPIC]}, f)
        with open(place / "restart", "w", encoding="utf-8") as f:
            f.write(f"""#!/bin/sh
                set -e
                cd '{place.path}'
                writ() {{ '{node.BINARY}' "$@" --data '{c.me["data"]}/../'$(cat new); }}
                if [ -e new ]; then
                    writ status
                    writ plan -f documents.json
                    writ apply -f documents.json
                    writ delete team meanwhile
                    writ node undrain "$1"
                    writ node add
                fi >/dev/null
                '{Cluster.tool}' term "$1" --dir '{c.dir}' >/dev/null
                '{Cluster.tool}' start "$1" --dir '{c.dir}' >/dev/null
                echo "$1" >new
                """)
        c.upgrade()  # on the disk: a node runs it from its next start on
        done = writ("upgrade", "--run", f"sh '{place / 'restart'}' {{id}}", "--data", c.me["data"],
                    env={"WRIT_BINARY": c.program})
        assert "all 3 nodes are in sync" in done.stdout, done


def test_what_needs_every_node() -> None:
    """One of the release would go on letting clients in during a restore, and ends over a contract in Avro:
    nothing of it is begun while that node is there."""
    with Upgraded(3) as c, Place() as place:
        with node.Node("--governance", "off") as other:
            other.produce("t", ["one"])
            backup(other, place / "b")
        last = next(n["id"] for n in c.status["nodes"] if n["id"] != c.status["controller"])
        for number in (n["id"] for n in c.status["nodes"] if n["id"] != last):
            c.call("term", str(number))
            c.upgrade()
            c.call("start", str(number), "--wait")
        if c.status["controller"] == last:  # it would answer for all; who stands still leads no more
            c.call("stop", str(last))
            node.wait(lambda: c.call("status") and c.status["controller"] not in (last, None))
            c.call("cont", str(last))
        asked = next(n for n in c.status["nodes"] if n["id"] != last)
        refused = writ("restore", place / "b", "--data", asked["data"], "--beside", check=False)
        assert refused.returncode == 1 and "older release" in refused.stderr, refused
        assert c.at(asked["id"], "POST", "/v1/restore", {"backup": "x", "clients_stay": True})[1]["began"]
        schema = {"type": "record", "name": "Order", "fields": [{"name": "total", "type": "long"}]}
        topic = {**TOPIC, "value": {"format": "avro", "schema": schema}}
        status, told, *_ = c.at(asked["id"], "POST", "/v1/apply", {"documents": [TEAM, topic]})
        assert status == 409 and told["code"] == "nodes.older" and f"node {last}" in told["detail"], told
        status, told, *_ = c.at(asked["id"], "POST", "/subjects/x-value/versions", {"schema": '"long"'})
        assert status == 422 and "every node" in told["message"], told
        # Rights, which it would not enforce.
        status, told, *_ = c.at(asked["id"], "PUT", "/v1/grants/g", {"principals": ["a"], "role": "administrator"})
        assert status == 409 and told["code"] == "nodes.older" and f"node {last}" in told["detail"], told
        status, told, *_ = c.at(asked["id"], "PUT", "/v1/access", {"access": "on", "accept": ["no-administrator"]})
        assert status == 409 and told["code"] == "nodes.older", told
        # Tokens and secrets that it would not know.
        for path, body in (("/v1/tokens", {"name": "t", "role": "viewer"}), ("/v1/rotate/token", None),
                           ("/v1/rotate/authority", None)):
            status, told, *_ = c.at(asked["id"], "POST", path, body)
            assert status == 409 and told["code"] == "nodes.older" and f"node {last}" in told["detail"], told
        # Fields that it would end over, though the format is one that it knows.
        for more in ({"unknown_fields": "accept"}, {"accept": "compatible"}):
            topic = {**TOPIC, "value": {**TOPIC["value"], **more}}
            status, told, *_ = c.at(asked["id"], "POST", "/v1/apply", {"documents": [TEAM, topic]})
            assert status in (409, 422), told


if __name__ == "__main__":
    node.main(sys.modules[__name__])
