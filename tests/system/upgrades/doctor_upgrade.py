"""writ doctor in a cluster that still has a node of the previous release."""
import json
import pathlib
import sys

from suites import needs
from support.releases import Upgraded

from node import main, wait


@needs("0.4.0")
def test_findings_beside_0_4_0():
    with Upgraded(3, "0.4.0") as c:
        c.change("POST", "/v1/apply", {"documents": [{"kind": "Team", "name": "shop"}, {
            "kind": "Topic", "name": "shop.a", "team": "shop", "replicas": 1, "value": {"format": "bytes"}}]})
        c.restart(1)

        def unknown():
            return [(u["node"], "before 0.5.0" in u["reason"]) for u in c.at(1, "GET", "/v1/findings")[1].get("unknown", [])]
        wait(lambda: unknown() == [(2, True), (3, True)], seen=unknown)
        assert "Topic shop.a: has one replica" in c.writ("doctor", at=1).stdout
        assert "0.5.0" in c.writ("doctor", at=2, check=False).stderr
        assert c.writ("doctor", "accept", "replicas.one", "--reason", "a cache", at=1, check=False).returncode == 1
        path = pathlib.Path(c.base, "bundle.json")
        c.writ("doctor", "--bundle", str(path), at=1)
        nodes = json.loads(path.read_text())["nodes"]
        assert [bool(n["settings"]) for n in nodes] == [True, False, False] and all(n["metrics"] and n["log"] for n in nodes)


if __name__ == "__main__":
    main(sys.modules[__name__])
