"""What `writ upgrade` lists before its first restart."""
import sys
from typing import Any

from suites import needs
from support.backup_shop import TEAM, WEB, apply
from support.backups import Place
from support.release_commands import PEOPLE, run
from support.releases import MAIN, Upgraded

import node

RULES = "Rules that apply"
CONCERNED = ["Quota sales had no effect", "Policy shop gives the prefix shop. to no team", "Grant hidden will also deny",
             "Topic app-changelog is named like", "restore --open", "backup-passphrase"]


def notes(c: Upgraded) -> str:
    pid = c.pid()
    done = run(MAIN, c, "upgrade", "--dry-run", "--run", "exit 1")
    assert done.stdout.endswith("Nothing was changed.\n") and not done.stderr and c.call("status") and c.pid() == pid, done
    return str(done.stdout)


@needs("0.7.0")
def test_only_what_concerns_the_cluster_is_listed() -> None:
    with Place() as place, Upgraded(1, "0.7.0", governance="optional") as c:
        told = notes(c)
        assert "generate Python" in told and "`key.partitioner`" in told, told
        assert RULES in told and not any(text in told for text in CONCERNED) and "Node 1 on 127.0.0.1 would be upgraded" in told, told
        c.produce("app-changelog", ["one"])
        apply(c, TEAM, WEB, {**PEOPLE, "partitions": 2}, {**PEOPLE, "name": "shop.real-changelog"},
              {"kind": "Quota", "name": "sales", "principal": "team:shop", "fetch": "1MiB"},
              {"kind": "Policy", "name": "shop", "prefix": "shop."},
              {"kind": "Policy", "name": "owned", "prefix": "owned.", "owner": "shop"},
              {"kind": "Grant", "name": "hidden", "principals": ["eve"], "topics": ["shop.*"], "role": "consumer", "groups": ["*"], "effect": "deny"},
              {"kind": "Grant", "name": "silent", "principals": ["eve"], "topics": ["shop.*"], "operations": ["write"], "effect": "deny"})
        run("0.7.0", c, "backup", place / "b")
        run("0.7.0", c, "access", "on", "--accept", "no-administrator")
        told = notes(c)
        assert all(text in told for text in CONCERNED), told
        assert not any(text in told for text in ("Policy owned", "Grant silent", "real-changelog is named", "failover", "release 0.3.0")), told
        kept = told[told.index("Topics that keep"):told.index("Node 1")]
        assert "shop.people" in kept and "partitioner: murmur2" in kept, kept

        run("0.7.0", c, "upgrade", "--edition", "2027")
        told = notes(c)
        assert RULES not in told and kept in told, told
        c.restart(1)
        told = notes(c)
        assert told.startswith("Topics that keep") and "partitioner: murmur2" in told and "would be upgraded" not in told, told


@needs("0.7.0")
def test_masks_that_will_show_less_are_listed() -> None:
    def masked(name: str, closed: bool, **personal: list[str]) -> dict[str, Any]:
        schema = {"type": "object", "properties": {"plan": {"type": "string"}, "email": {"type": "string"}}, "additionalProperties": not closed}
        return {"kind": "Topic", "name": name, "team": "shop", "value": {"format": "json", "schema": schema}, "personal": {"mode": "mask", **personal}}

    def read(name: str = "shop.open") -> str:
        return str(c.kcat("-C", "-t", name, "-c", "1", "-f", "%k %h %s").stdout)

    documents = [masked("shop.open", False, fields=["/email"], tags=["PIl"]), masked("shop.closed", True, fields=["/email"]),
                 masked("shop.listed", False, show=["/plan"])]
    with Upgraded(1, "0.7.0") as c:
        run("0.7.0", c, "access", "on", "--accept", "no-administrator")
        apply(c, TEAM, {"kind": "Producer", "name": "web", "team": "shop", "topics": ["shop.*"], "principals": ["anonymous"]},
              {"kind": "Grant", "name": "readers", "principals": ["anonymous"], "role": "consumer", "topics": ["shop.*"], "groups": ["*"]}, *documents)
        c.produce("shop.open", ['{"plan":"gold","email":"a","billing":"b"}'], "-k", "c-1", "-Hregion=north")
        assert "billing" in read()
        listed = notes(c).split("will see less:")[1]
        assert "shop.open" in listed and "shop.closed" not in listed and "shop.listed" not in listed, listed
        c.restart(1)
        assert read() == 'c-1 region=north,writ-masked=shop.open {"plan":"gold"}' and "will see less" not in notes(c)
        apply(c, *documents)
        apply(c, documents[0] | {"description": "Its hole does not stop other changes."}, masked("shop.new", False, fields=["/email"]))
        c.produce("shop.new", ["{}"], "-Hregion=north")
        c.restart(1)
        assert "region=north" in read() and "region" not in read("shop.new")


if __name__ == "__main__":
    node.main(sys.modules[__name__])
