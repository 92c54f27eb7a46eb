"""An export states what the author stated, so that a cluster's own defaults stay in it."""
import json
import pathlib
import sys
from typing import Any

from membership.formation import Named
from suites import suite
from support.backup_shop import TEAM, apply, run
from support.backups import backup, restore, writ
from support.framework_requests import ID, create, policy, record, register
from support.three_nodes import Cluster

import node

CASE_DEFAULTS = suite("gate")
FORMS = {"all.yaml": (), "all.json": ("-o", "json"), "team.yaml": ("--team", "shop"), "asyncapi.yaml": ("--asyncapi",)}


def contract(name: str, **more: Any) -> dict[str, Any]:
    return {"kind": "Topic", "name": f"shop.{name}", "team": "shop", "value": {"format": "json", "schema": '{"type":"object"}'}, **more}


def stream(*documents: dict[str, Any]) -> str:
    return "\n---\n".join(map(json.dumps, documents))


def exported(n: node.Node) -> list[Any]:
    return [d for d in json.loads(run(n, "export", "-o", "json"))["documents"] if d["kind"] == "Topic"]


def counts(n: node.Node, name: str) -> tuple[int, int]:
    document = n.http("GET", f"/v1/topics/shop.{name}")[1]["document"]
    return document["replicas"], document["min_insync_replicas"]


def test_a_test_node_brings_no_single_replica_to_production() -> None:
    files = [contract("open", partitions=2), contract("scratch", replicas=1, mode="enforce")]
    with node.Node() as staging, Cluster("--nodes", "3") as production:
        apply(staging, TEAM, *files)
        assert exported(staging) == files and counts(staging, "open") == (1, 1)
        apply(production, TEAM)
        for name, words in FORMS.items():
            path = pathlib.Path(staging.base, name)
            path.write_text(run(staging, "export", *words))
            assert "Nothing to change" in run(staging, "plan", "-f", str(path)), name
            production.writ("apply", "-f", str(path))
            assert (counts(production, "open"), counts(production, "scratch")) == ((3, 2), (1, 1)), name


def test_the_stated_fields_survive_an_edit_and_a_restore() -> None:
    with node.Node() as n, node.Node() as other:
        apply(n, TEAM, contract("open"), contract("scratch", replicas=1))
        for name in "open", "scratch":
            apply(n, {**n.http("GET", f"/v1/topics/shop.{name}")[1]["document"], "description": "edited"})
        edited = [contract("open", description="edited"), contract("scratch", description="edited", replicas=1)]
        backup(n, f"{n.base}/backup")
        restore(other, f"{n.base}/backup")
        assert exported(n) == exported(other) == edited
        released = contract("scratch", description="edited")
        assert "replicas: 1 -> " in writ("apply", "-f", "-", "--data", n.data, stdin=stream(released)).stdout
        assert exported(n)[1] == released


def test_an_adopted_contract_states_no_replicas() -> None:
    with node.Node() as n:
        apply(n, TEAM, policy("shop.", adopt={"team": "shop"}))
        assert create(n, "shop.adopted")[0] == 0
        register(n, "shop.adopted-value", record(ID))
        node.wait(lambda: exported(n))
        assert counts(n, "adopted") == (1, 1) and "replicas" not in exported(n)[0], exported(n)


def test_a_voter_that_has_not_started_lowers_no_default() -> None:
    with Named() as c:
        def start(n: int) -> None:
            c.start(n, cluster_nodes="", cluster_secret_file="", formation_listen="", bundle=f"{c.base}/init/node-{n}.bundle")

        writ("init", "--voters", ",".join(f"{n}@{c.address(n, 'peer')}" for n in (1, 2, 3)),
             "--token-file", f"{c.base}/token", "--out", f"{c.base}/init")
        c.write("shop.yaml", stream(TEAM, contract("a")))
        start(1)
        start(2)
        c.cluster_of(1, 2)
        done = c.writ("apply", "-f", f"{c.base}/shop.yaml")
        assert "3 replicas need as many nodes" in done.stderr, (done, c.get(1, "/v1/topics/shop.a"))
        for existing in contract("b", replicas=2), contract("b"), contract("b"):
            c.write("existing.yaml", stream(TEAM, existing))
            c.writ("apply", "-f", f"{c.base}/existing.yaml").check_returncode()
        start(3)
        c.cluster_of(1, 2, 3)
        c.writ("apply", "-f", f"{c.base}/shop.yaml").check_returncode()
        assert c.get(1, "/v1/topics/shop.a")[1]["document"]["min_insync_replicas"] == 2


if __name__ == "__main__":
    node.main(sys.modules[__name__])
