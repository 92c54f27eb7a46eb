"""The command of 0.7.0 gives the right result with these nodes, or is told to upgrade."""
import json
import os
import subprocess
import sys
from typing import Any

from suites import needs
from support.releases import MAIN, Upgraded, files_of
from support.teams import WRITER, accept, admins, pending, send, set_up, team, topic
from support.three_nodes import Cluster

from node import Node, main

OLDER = "0.7.0"
TEAM = {"kind": "Team", "name": "shop"}
ORDERS = {"kind": "Topic", "name": "shop.orders", "team": "shop", "value": {"format": "json", "schema": {"type": "object"}}}


def older(n: Any, *words: str, stdin: Any = None, check: bool = True) -> Any:
    done = subprocess.run([files_of(OLDER)[0], *words], env={**os.environ, "WRIT_SERVER": n.me["admin"], "WRIT_TOKEN": n.status["token"]},
                          input=json.dumps(stdin) if stdin else "", text=True, capture_output=True, timeout=240, check=False)
    assert done.returncode == 0 or not check, done
    return done


def is_refused(n: Any, *words: str, stdin: Any = None) -> None:
    done = older(n, *words, stdin=stdin, check=False)
    assert done.returncode != 0 and "upgrade the writ command" in done.stderr and not done.stdout, done


def channel(name: str) -> dict[str, Any]:
    return {"asyncapi": "3.0.0", "info": {"title": "t", "version": "1"},
            "channels": {name: {"address": name, "messages": {"m": {"payload": {"type": "object"}}}}}}


@needs("previous release")
def test_what_depended_on_the_edition_is_refused() -> None:
    with Node("--governance", "optional") as n, Node() as empty:
        for document in TEAM, ORDERS, WRITER:
            older(n, "apply", "-f", "-", stdin=document)
        n.produce("shop.orders", ['{"id":1}'])
        n.produce("shop.plain", ["1"])
        subprocess.run([files_of(MAIN)[0], "apply", "-f", "-", "--team", "shop", "--data", n.data], input=json.dumps(channel("shop.imported")),
                       capture_output=True, text=True, timeout=240, check=True)
        where = os.path.join(n.base, "backup")
        older(n, "backup", where)
        version = n.http("GET", "/v1/cluster")[1]["version"]

        is_refused(n, "client-config", "librdkafka")
        is_refused(n, "export")
        is_refused(n, "export", "--team", "shop")
        is_refused(n, "restore", "--open")
        for command in "plan", "apply":
            is_refused(n, command, "-f", "-", "--team", "shop", stdin=channel("shop.new"))
            is_refused(n, command, "-f", "-", "--team", "shop", stdin=channel("shop.plain"))
            is_refused(n, command, "-f", "-", "--team", "shop", stdin=channel("shop.imported"))  # it would lose its messages
            is_refused(n, command, "-f", "-", stdin={**ORDERS, "name": "shop.plain"})
        assert n.http("GET", "/v1/cluster")[1]["version"] == version

        is_refused(empty, "restore", where)
        assert empty.http("GET", "/v1/topics/shop.orders")[0] == 404
        done = subprocess.run([files_of(MAIN)[0], "restore", where, "--data", empty.data], capture_output=True, text=True, timeout=240, check=False)
        assert done.returncode == 0, done
        assert empty.http("DELETE", "/v1/restore/hold")[0] == 200
        assert empty.consume("shop.orders") == ['{"id":1}']


@needs("previous release")
def test_a_contract_that_it_cannot_parse() -> None:
    """Every topic from a cluster without the edition has `access: listed`."""
    avro = {"format": "avro", "schema": {"type": "long"}}
    with Node() as n:
        for document in (TEAM, WRITER, {**ORDERS, "access": "listed"}, {**ORDERS, "name": "shop.own", "value": avro},
                         {**ORDERS, "name": "shop.listed", "value": avro, "access": "listed"}):
            n.change("POST", "/v1/apply", {"documents": [document]})
        n.produce("shop.orders", ['{"id":1}'])
        n.produce("shop.own", ["T"])
        assert json.loads(older(n, "read", "shop.orders", "-o", "json").stdout)["value"] == {"id": 1}
        assert json.loads(older(n, "read", "shop.own", "-o", "json").stdout)["value"] == 42
        is_refused(n, "read", "shop.listed")
        is_refused(n, "send", "shop.listed", "42")


@needs("previous release")
def test_the_commands_of_an_upgrade_keep_working() -> None:
    with Cluster() as c:
        for document in TEAM, ORDERS:
            older(c, "apply", "-f", "-", stdin=document)
        assert "Nothing to change" in older(c, "apply", "-f", "-", stdin=ORDERS).stdout
        assert len(json.loads(older(c, "status", "-o", "json").stdout)["nodes"]) == 3
        older(c, "status", "--check")
        older(c, "upgrade", "--restart", "--run", f"{c.tool} term {{id}} --dir {c.dir} && {c.tool} start {{id}} --dir {c.dir}")
        older(c, "node", "turn", "--data", c.data, "--wait")


@needs("previous release")
def test_its_pending_changes_can_be_approved() -> None:
    """The stored request names the older command, and may state its edition."""
    with Upgraded(1, OLDER) as n:
        set_up(n, "ada sam", admins("ada"), team("shop", "sam"), team("hr"), topic("hr.news", "hr"))
        opener = {"kind": "Producer", "name": "app", "team": "shop", "topics": ["hr.news"], "principals": ["app"]}
        changes = [pending(send(n, "sam", "POST", "/v1/apply", {"documents": [{**opener, "name": edition}], "edition": edition}))
                   for edition in ("none", "2027")]
        n.restart(1)
        assert [accept(n, "ada", change) for change in changes] == ["field.unknown", "done"]
        assert send(n, "sam", "POST", "/v1/plan", {"documents": [], "edition": 2027})[1]["code"] == "field.unknown"


if __name__ == "__main__":
    main(sys.modules[__name__])
