"""The audit record of a change that moves the replicas of several topics."""
import json
import sys
from typing import Any

from support.command_line import apply
from support.three_nodes import Cluster

from node import main, wait


def topics(replicas: int) -> list[dict[str, Any]]:
    return [{"kind": "Topic", "name": name, "team": "t", "value": {"format": "bytes"}, "partitions": partitions,
             "replicas": replicas} for name, partitions in (("t.a", 2), ("t.b", 1), ("t.c", 100), ("t.d", 1))]


def test_one_record_describes_all_topics() -> None:
    with Cluster("--governance", "on") as c:
        apply(c, {"kind": "Team", "name": "t"}, *topics(1))
        status, body, _ = c.http("POST", "/v1/apply", {"documents": topics(2)}, headers={"X-Request-Id": "grow"})
        assert status == 200, body

        def records() -> Any:
            return [i["audit"] for i in json.loads(c.writ("trace", "grow", "-o", "json").stdout)["items"]
                    if i["kind"] == "audit"]

        wait(records)
        placement = c.http("GET", "/v1/audit?correlation_id=grow")[1]["items"][0]["detail"]["placement"]
        first = [(p["topic"], p["partition"]) for p in placement["first"]]
        assert placement["partitions"] == 104 and 4 <= len(first) < 104, placement
        assert first[:4] == [("t.a", 0), ("t.a", 1), ("t.b", 0), ("t.c", 0)], first
        c.writ("audit", "verify", f"{c.me['data']}/audit/audit.log")


if __name__ == "__main__":
    main(sys.modules[__name__])
