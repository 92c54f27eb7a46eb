"""Sessions, operations and the audit entries of this release, beside nodes and programs of release 0.2.0."""
import json
import subprocess
import sys
from pathlib import Path

from governing import TEAM
from suites import needs
from support.browser_sessions import Browser, audited
from support.events_node import Events, bearer
from support.releases import Upgraded, files_of

import node

RECORDS = "/v1/topics/shop.t/records"


class Mixed(Events, Upgraded):
    def apply(self, at: int, name: str) -> None:
        topic = {"kind": "Topic", "name": name, "team": "orders", "replicas": 3, "value": {"format": "bytes"}}
        node.wait(lambda: self.at(at, "POST", "/v1/apply", {"documents": [TEAM, topic]})[0] == 200)


def old_program(*words: str) -> bool:
    return subprocess.run([files_of("0.2.0")[0], *words], capture_output=True, timeout=120, check=False).returncode == 0


@needs("0.2.0")
def test_beside_the_last_release() -> None:
    with Mixed(3, "0.2.0") as c:
        c.apply(1, "shop.t")
        assert old_program("backup", f"{c.base}/before", "--data", c.node(1)["data"])
        c.restart(1)
        b = Browser(c)
        node.wait(lambda: b.sign_in(headers=bearer(c.status["token"])).status == 201)
        assert b.send("GET", RECORDS).status in (200, 503)  # 503 if another node leads the partition
        assert b.send("POST", "/v1/groups/g/resets", {"to": "0"}).problem == (409, "nodes.older")
        c.restart(2)

        # Only a controller of this release can decide while node 3 is stopped.
        c.call("term", "3")
        c.apply(1, "shop.new")
        node.wait(lambda: b.send("GET", RECORDS) and ("admin", "Topic/shop.t") in audited(c, "records.read"))
        c.upgrade("0.2.0")
        c.call("start", "3", "--wait")
        logs = [Path(c.node(n)["data"], "audit", "audit.log") for n in (1, 2, 3)]
        node.wait(lambda: len({log.read_text() for log in logs}) == 1 and '"records.read"' in logs[2].read_text())
        assert any("shop.new" in json.loads(line)["detail"].get("contracts", {})
                   for line in logs[2].read_text().split("\n")[:-1])
        node.wait(lambda: old_program("audit", "verify", "--data", c.node(3)["data"]))
        node.wait(lambda: old_program("audit", "verify", str(logs[0])))
        assert old_program("backup", f"{c.base}/mixed", "--data", c.node(3)["data"])
        c.restart(3)
        for backup in ("before", "mixed"):
            c.writ("backup", "--verify", f"{c.base}/{backup}")

        # A node runs its own release for an operation, although the file now holds one that cannot.
        c.upgrade("0.2.0")

        def previews() -> bool:
            started = b.send("POST", "/v1/groups/g/resets", {"to": "0", "topics": ["shop.t"]})
            if started.status != 202:  # the cluster level rises a moment after the last node is upgraded
                return False
            node.wait(lambda: b.send("GET", started.headers["Location"]).json["state"] != "running", 180)
            return bool(b.send("GET", started.headers["Location"]).json["state"] == "succeeded")
        node.wait(previews, 180)
        c.upgrade()


if __name__ == "__main__":
    node.main(sys.modules[__name__])
