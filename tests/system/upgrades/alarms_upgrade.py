"""Alarms have names and subjects, whichever releases the nodes and the command run."""
import subprocess
import sys

from suites import needs
from support.releases import Upgraded, files_of

from node import BINARY, main, wait


@needs("0.4.0")
def test_alarms_are_named_beside_0_4_0():
    def status():
        return c.at(1, "GET", "/v1/status")[1]

    def offline():
        return [a for n in status()["nodes"] for a in n["named_alarms"] if a["name"] == "WritPartitionsOffline"]

    with Upgraded(3, "0.4.0") as c:
        c.change("POST", "/v1/apply", {"documents": [{"kind": "Team", "name": "shop"}, {
            "kind": "Topic", "name": "shop.a", "team": "shop", "partitions": 3, "replicas": 1, "value": {"format": "bytes"}}]})
        lost = next(number for number in range(3) if c.partition("shop.a", number=number)["replicas"] == [3])
        c.restart(1)
        c.call("kill", "3")
        wait(lambda: [a["subject"] for a in offline()] == [{"topic": "shop.a", "partition": str(lost)}] * 2, seen=offline)
        of_new_node, of_old_node = offline()
        assert of_new_node == of_old_node and of_new_node["severity"] == "page"
        assert [(a["name"], a["subject"]) for a in status()["named_cluster_alarms"]] == [("WritNodeDown", {"node": "3"})]
        for program in BINARY, files_of("0.4.0")[0]:
            for at in 1, 2:
                done = subprocess.run([program, "status", "--check", "--server", c.node(at)["admin"], "--token-file", f"{c.data}/token"],
                                      capture_output=True, text=True, timeout=60, check=False)
                assert done.returncode == 1 and f"ALARM on node 1, 2: {of_new_node['message']}\n" in done.stdout, done
                assert ("WritNodeDown, WritPartitionsOffline" in done.stderr) == (program == BINARY), done


if __name__ == "__main__":
    main(sys.modules[__name__])
