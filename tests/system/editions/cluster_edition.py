"""A cluster's edition: choosing it, moving to it, and carrying it in exports, backups and standbys."""
import json
import os
import pathlib
import subprocess
import sys
import tempfile
from typing import Any

from membership.formation import Named
from suites import suite
from support.standby_node import SiteNode, pair

from node import BINARY, main, wait

CASE_DEFAULTS = suite("gate")
EDITION = ("--edition", "2027")
OPTIONAL = ("--governance", "optional")
TEAM = {"kind": "Team", "name": "shop"}
WEB = {"kind": "Producer", "name": "web", "team": "shop", "topics": ["shop.*"], "principals": ["anonymous"]}
PRODUCTION = {"kind": "Policy", "name": "root", "deletion": {"grace": "7d"}, "defaults": {"value": {"formats": "assert"}}}


def contract(name: str, required: tuple[str, ...] = (), **more: Any) -> dict[str, Any]:
    schema = {"type": "object", "properties": {"id": {"type": "string"}}, "required": list(required)}
    return {"kind": "Topic", "name": f"shop.{name}", "team": "shop", "value": {"format": "json", "schema": schema}, **more}


def stream(*documents: dict[str, Any]) -> str:
    return "\n---\n".join(map(json.dumps, documents))


def apply(n: SiteNode, *documents: dict[str, Any]) -> Any:
    return n.command("apply", "-f", "-", stdin=stream(*documents))


def edition_of(n: SiteNode) -> Any:
    return json.loads(n.command("status", "-o", "json").stdout).get("edition")


def editions(n: SiteNode) -> dict[str, Any]:
    topics = n.http("GET", "/v1/topics")[1]["items"]
    return {t["name"].removeprefix("shop."): t["document"].get("edition") for t in topics if t["document"]}


def writ(*words: Any, code: int = 0, stdin: str = "") -> Any:
    done = subprocess.run([BINARY, *map(str, words)], input=stdin, capture_output=True, text=True, timeout=120, check=False)
    assert done.returncode == code, done
    return done


def move_with_topics(n: SiteNode) -> None:
    """Leaves shop.old without the edition and shop.new with it. shop.plain has no contract, and precedes the edition."""
    apply(n, TEAM, WEB, contract("old"))
    n.new_topic("shop.plain")
    n.command("upgrade", *EDITION)
    apply(n, contract("new"))


def assert_move_needs_choices(n: SiteNode, name: str) -> None:
    errors = n.command("apply", "-f", "-", stdin=stream(contract(name, edition=2027)), code=1).stderr
    assert "key.partitioner: any" in errors and "timestamp.past: forever" in errors, errors


@suite("quick")
def test_moving() -> None:
    with SiteNode(*OPTIONAL) as n:
        apply(n, TEAM, WEB, PRODUCTION, contract("old"))
        n.new_topic("shop.plain")
        other = {"kind": "Policy", "name": "root", "retention": {"max": "90d"}}
        for done in n.command("plan", "-f", "-", stdin=stream(other)), n.command("delete", "policy", "root"):
            assert "deletion.grace, defaults.value.formats;" in done.stderr and "production" not in done.stdout, done

        plan = n.command("upgrade", *EDITION, "--dry-run")
        assert "1 topic keeps its behaviour" in plan.stdout and "safeguards.permissions" in plan.stdout and plan.stderr == "", plan
        token = n.command("token", "add", "ci", "--role", "owner").stdout.strip()
        assert n.events("PUT", "/v1/cluster/edition", {"edition": 2027}, token=token, admin=True).status == 403
        for words in ("--edition", "2026"), ("--edition", "none"), (*EDITION, "--restart"), ("--dry-run",):
            n.command("upgrade", *words, code=2)
        assert edition_of(n) is None

        assert_move_needs_choices(n, "plain")
        pid = n.pid()
        assert n.command("upgrade", *EDITION).stdout.endswith("The cluster now has edition 2027.\n")
        assert edition_of(n) == n.http("GET", "/v1/cluster")[1]["edition"] == 2027
        assert json.loads(n.call("status").stdout)["nodes"][0]["pid"] == pid
        assert "already" in n.command("upgrade", *EDITION).stdout
        assert n.http("PUT", "/v1/cluster/edition", {"edition": 2027, "dry_run": None})[1]["code"] == "value.invalid"
        assert n.http("PUT", "/v1/cluster/edition", {"edition": "none"})[1]["code"] == "edition.earlier"
        assert [entry["detail"]["edition"] for entry in n.http("GET", "/v1/audit?action=cluster.edition")[1]["items"]] == [2027]

        assert_move_needs_choices(n, "plain")
        n.new_topic("shop.later")
        for name in "plain", "later":
            n.produce(f"shop.{name}", ['{"id": "no date"}'])
        dated = {"format": "json", "schema": {"type": "object", "properties": {"id": {"type": "string", "format": "date"}}}}
        samples = [n.command("plan", "-f", "-", "--sample", "10", stdin=stream(contract(name, value=dated)), code=None) for name in ("plain", "later")]
        assert ["1 of" in done.stdout for done in samples] == [False, True], samples

        apply(n, PRODUCTION, *map(contract, ("old", "plain", "later", "new")))
        assert editions(n) == {"old": None, "plain": None, "later": 2027, "new": 2027}
        assert ["partitioner" in n.command("client-config", "kcat", *words).stdout for words in ((), ("--topic", "shop.new"))] == [False, True]
        assert n.command("delete", "policy", "root").stderr == ""
        assert_move_needs_choices(n, "old")
        apply(n, contract("old", edition=2027, key={"partitioner": "any"}, timestamp={"past": "forever"}))
        assert editions(n)["old"] == 2027


@suite("quick")
def test_init() -> None:
    with tempfile.TemporaryDirectory() as base:
        for i, kind in enumerate((("--voters", "1@127.0.0.1:1"), ("--hosts", "a,b,c"), ("--production", "--hosts", "a,b,c"))):
            init = "init", *kind, "--out"
            for wrong in ("--edition", "2026"), ("--edition",):
                writ(*init, f"{base}/wrong", *wrong, code=2)
            assert "without --edition" in writ(*init, f"{base}/{i}").stderr
            for k, flags in enumerate((EDITION, ("--edition=none",), ("--standby",))):
                assert "without --edition" not in writ(*init, f"{base}/{i}-{k}", *flags).stderr
        assert [json.loads(pathlib.Path(base, name, "node-1.bundle").read_text()).get("edition") for name in ("0", "0-0", "1-0", "1-1")] == [None, 2027, 2027, None]
        assert not os.path.exists(f"{base}/wrong")


def test_exports() -> None:
    with SiteNode(*OPTIONAL) as n, SiteNode(*OPTIONAL) as without, SiteNode(*OPTIONAL, *EDITION) as having:
        move_with_topics(n)
        base = pathlib.Path(n.base)
        forms = {"all.yaml": (), "all.json": ("-o", "json"), "team.yaml": ("--team", "shop"), "team.json": ("--team", "shop", "-o", "json")}
        for name, words in forms.items():
            (base / name).write_text(n.command("export", *words).stdout)
            assert "Nothing to change" in n.command("plan", "-f", str(base / name)).stdout, name
            assert '"edition":"none"' in (base / name).read_text().replace(" ", "") or "edition: none" in (base / name).read_text(), name
            check = "check", "-f", "-", "--against", base / name
            assert "2 unchanged" in writ(*check, stdin=stream(contract("old"), contract("new", replicas=1))).stdout, name
            # A further required field is compatible enough only without the edition.
            writ(*check, stdin=stream(contract("new", ("id",))), code=1)
            unchecked = contract("third", value={"format": "json", "schema": {"type": "string", "format": "date"}})
            assert "weak.formats" not in writ(*check, stdin=stream(unchecked)).stderr, name
            assert "weak.formats" in writ(*check, "--edition", "none", stdin=stream(unchecked)).stderr, name
        assert "weak.formats" in writ("check", "-f", "-", stdin=stream(unchecked)).stderr
        assert "weak.formats" not in writ("check", "-f", "-", *EDITION, stdin=stream(unchecked)).stderr
        writ("check", "-f", "-", "--edition", "2026", stdin=stream(unchecked), code=2)

        for other, name in (without, "all.json"), (having, "all.yaml"):
            other.command("apply", "-f", str(base / name))
            assert json.loads(other.command("export", "-o", "json").stdout)["documents"][-2] == json.loads((base / "all.json").read_text())["documents"][-2]
            assert editions(other) == {"old": None, "new": 2027}
        assert (edition_of(without), edition_of(having)) == (None, 2027)


def test_backups() -> None:
    with SiteNode(*OPTIONAL) as source:
        before, after = f"{source.base}/before", f"{source.base}/after"
        apply(source, TEAM, WEB, contract("old"))
        source.new_topic("shop.plain")
        source.command("backup", before)
        source.command("upgrade", *EDITION)
        apply(source, contract("new"))
        source.new_topic("shop.later")
        source.command("backup", after)
        saved = {"old": None, "new": 2027}
        for flags, where in ((), after), (EDITION, after), (EDITION, before):
            with SiteNode(*OPTIONAL, *flags) as n:
                assert "The cluster is held" in n.command("restore", where).stderr
                assert edition_of(n) == 2027 and editions(n) == (saved if where == after else {"old": None})
                apply(n, contract("plain"), contract("later"))
                assert (editions(n)["plain"], editions(n)["later"]) == (None, 2027), (flags, where)
        with SiteNode(*OPTIONAL) as n:
            apply(n, TEAM, contract("own"))
            n.command("restore", after, "--beside")
            assert edition_of(n) is None and editions(n) == {**saved, "own": None}


def test_standby() -> None:
    with pair(SiteNode, SiteNode, *OPTIONAL) as (a, b):
        assert "site.standby" in b.command("upgrade", *EDITION, code=1).stderr
        move_with_topics(a)
        wait(lambda: editions(b) == {"old": None, "new": 2027})
        a.kill()
        b.fail_over()
        apply(b, contract("plain"), contract("third"))
        assert edition_of(b) == 2027 and editions(b) == {"old": None, "new": 2027, "plain": None, "third": 2027}


def test_a_standby_takes_the_primarys() -> None:
    with SiteNode() as a, SiteNode("--as-standby", *EDITION) as b:
        b.link_site(a.admin_urls(), a.standby_token())
        wait(lambda: edition_of(b) is None)


def test_the_first_named_node_decides() -> None:
    with Named() as c:
        c.start(1, edition="2027")
        c.start(2, edition="none")
        c.start(3, edition="enterprise")
        c.cluster_of(1, 2, 3)
        assert [c.get(n, "/v1/cluster")[1]["edition"] for n in (1, 2, 3)] == [2027] * 3
        assert "WRIT_EDITION is ignored" in c.log(3)
        c.kill(1, 2, 3)
        c.writ("recover", "--accept", "loses-records").check_returncode()
        c.start(1, edition="none")
        c.cluster_of(1)
        assert c.get(1, "/v1/cluster")[1]["edition"] == 2027


def test_a_voter_that_has_not_started_lowers_no_default() -> None:
    with Named() as c:
        def start(n: int) -> None:
            c.start(n, cluster_nodes="", cluster_secret_file="", formation_listen="", bundle=f"{c.base}/init/node-{n}.bundle")

        writ("init", *EDITION, "--voters", ",".join(f"{n}@{c.address(n, 'peer')}" for n in (1, 2, 3)),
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


def test_the_setting_counts_at_the_first_start() -> None:
    with Named() as c:
        for n, first, later in (1, "2027", ""), (2, "", "2027"):
            for edition in first, later:
                c.start(n, node="1", cluster_nodes="", cluster_secret_file="", formation_listen="", edition=edition)
                c.cluster_of(n)
                assert c.get(n, "/v1/cluster")[1].get("edition") == (2027 if first else None)
                wait(lambda n=n: '"ready"' in c.log(n) or " ready " in c.log(n))
                assert ("does not have the edition" in c.log(n)) == (edition != "" and not first)
                c.kill(n)


if __name__ == "__main__":
    main(sys.modules[__name__])
