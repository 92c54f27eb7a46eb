"""Pages of GET /v1/groups: complete, filtered, and no more expensive when there are ten times as many groups."""
import base64
import struct
import sys
from pathlib import Path
from typing import Any

from suites import suite
from support.raw_client import OFFSET_COMMIT, Client, one_partition, text

import node

CASE_DEFAULTS = suite("gate")


def add_groups(n: node.Node, names: list[str]) -> None:
    with Client(n) as c:
        for i in range(200):  # until the coordinator of every partition has loaded
            c.commit(names[i], "t", 0, 0)
        for at in range(0, len(names), 200):
            for name in names[at:at + 200]:
                request = (struct.pack(">hhi", OFFSET_COMMIT, 2, 1) + text("test") + text(name) + struct.pack(">i", -1) +
                           text("") + struct.pack(">q", -1) + one_partition("t", 0, struct.pack(">q", 0) + text("")))
                c.socket.sendall(struct.pack(">i", len(request)) + request)
            for _ in names[at:at + 200]:
                assert c.responses.read(struct.unpack(">i", c.responses.read(4))[0])[-2:] == b"\0\0"


def cpu_ns(n: node.Node) -> int:
    return sum(int(f.read_text("utf-8").split()[0]) for f in Path(f"/proc/{n.pid()}/task").glob("*/schedstat"))


def cost_ns(n: node.Node, query: str) -> int:
    """The node's CPU time for one page: a low one of many samples, which leaves out its background work."""
    costs = []
    for _ in range(25):
        before = cpu_ns(n)
        assert len(n.http("GET", "/v1/groups?" + query)[1]["items"]) == 100
        costs.append(cpu_ns(n) - before)
    return sorted(costs)[5]


def listed(n: node.Node, query: str, **more: Any) -> list[str]:
    names, cursor = [], ""
    for _ in range(100):
        page = n.http("GET", f"/v1/groups?limit=700&cursor={cursor}&{query}", **more)[1]
        names += [g["name"] for g in page["items"]]
        if not page["next"]:
            break
        assert len(page["items"]) == 700 and page["next"] == names[-1]
        cursor = page["next"]
    return names


def test_ten_times_the_groups() -> None:
    names = [f"g{i:04d}" for i in range(6000)]
    with node.Node("--governance", "off", "--set", "group-lag-interval=1s") as n:
        n.produce("t", ["unread"])
        costs = []
        for begin, size in (0, 600), (600, 6000):
            add_groups(n, names[begin:size])
            node.wait(lambda last=names[size - 1]: n.http("GET", f"/v1/groups?prefix={last}")[1]["items"][0]["lag"] == 1)
            costs.append([cost_ns(n, query) for query in ("", f"cursor={names[size - 150]}", "prefix=g01")])
        assert not node.CHECK_SPEED or all(large < 3 * small for small, large in zip(*costs, strict=True)), costs
        assert listed(n, "") == listed(n, "state=empty") == names
        assert listed(n, "prefix=g3") == names[3000:4000]
        assert listed(n, "state=Stable") == listed(n, "prefix=h") == []

        # Pages stay full, and their cursors name no hidden group, when the caller may see only some.
        status, body, _ = n.http("POST", "/v1/apply", {"documents": [
            {"kind": "Grant", "name": "some", "principals": ["ann"], "operations": ["describe"], "groups": ["g0*", "g5*"]}]})
        assert status == 200, body
        assert n.http("PUT", "/v1/users/ann", {"password": "a long password"})[0] == 200
        status, body, _ = n.http("PUT", "/v1/access", {"access": "on", "accept": ["no-administrator"]})
        assert status == 200, body
        ann = {"Authorization": "Basic " + base64.b64encode(b"ann:a long password").decode()}
        assert listed(n, "", token=False, headers=ann) == names[:1000] + names[5000:]


if __name__ == "__main__":
    node.main(sys.modules[__name__])
