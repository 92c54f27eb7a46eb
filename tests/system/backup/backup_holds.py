"""The hold after a restore, removed permissions, and locations with successors."""
import shlex
import sys
import time
from typing import Any

from suites import suite
from support.events_node import EventsNode
from support.raw_client import Client
from support.teams import (
    admins,
    apply,
    grant,
    producer,
    send,
    set_up,
    team,
    token,
    topic,
)
from support.users import user, writ, writ_as

from node import main, wait

CASE_DEFAULTS = suite("gate")
DAY_MS = 86400000
LABELLED = {"value": {"format": "json", "schema": {"type": "object", "properties": {"email": {"type": "string"}}}},
            "personal": {"mode": "label", "fields": ["/email"]}}


def is_held(n: EventsNode) -> bool:
    return bool(n.http("GET", "/v1/restore/hold")[1]["cluster"] == "all")


def log_start(n: EventsNode, name: str) -> int:
    return int(n.kcat("-Q", "-t", f"{name}:0:-2").stdout.split()[-1])


def add_team(n: EventsNode, who: str | None, name: str) -> Any:
    """None, or the code of the rejection."""
    status, body = send(n, who, "POST", "/v1/apply", {"documents": [team(name)]})
    return None if status == 200 else body["code"]


def test_restored_credentials_change_nothing_until_the_cluster_is_open() -> None:
    with EventsNode() as old, EventsNode() as n:
        set_up(old, "ada", admins("ada", "otto", "bea"), team("shop"), topic("shop.people", "shop", **LABELLED))
        saved = token(old, None, "saved", "administrator", "ada")
        own = token(n, None, "own", "administrator", "otto")
        writ(old, "backup", f"{old.base}/b")
        done = writ_as(n, own, "restore", f"{old.base}/b")
        assert done.returncode == 0 and "The cluster is held" in done.stderr and is_held(n), done
        writ(n, "restore", f"{old.base}/b", "--beside", "--hold")
        n.kill()
        n.start()

        for who in "ada", saved:
            assert add_team(n, who, "theirs") == "restore.held"
            assert send(n, who, "POST", "/v1/tokens", {"name": "more", "role": "administrator"})[1]["code"] == "restore.held"
            assert send(n, who, "GET", "/v1/topics")[0] == 200
        assert "admin token" in writ_as(n, user("ada"), "restore", "--open").stderr and is_held(n)
        set_up(n, "bea", team("roots"))
        later = token(n, None, "later", "administrator", "otto")
        assert [add_team(n, who, f"team-{i}") for i, who in enumerate((own, later, "bea"))] == [None] * 3

        assert "No mask: shop.people" in writ(n, "restore", "--open", "--dry-run").stdout and is_held(n)
        opened = writ_as(n, own, "restore", "--open").stdout
        assert "No mask: shop.people" in opened and "Opened" in opened and add_team(n, "ada", "theirs") is None


@suite("soak")
def test_retention_waits_until_the_cluster_is_open() -> None:
    names = "plain", "tiered"

    def topics(retention: str) -> list[dict[str, Any]]:
        return [topic("plain", "shop", retention={"time": retention}), topic("tiered", "shop", retention={"time": retention, "local": "1s"}),
                topic("kept", "shop", retention={"time": "7d"})]

    with EventsNode("--tier") as old, EventsNode("--tier") as n:
        apply(old, None, team("shop"), producer("web", "shop", "anonymous", "*"), *topics("7d"))
        with Client(old) as client:
            for name in *names, "kept":
                client.produce(name, 0, [(b"k", b"1")], int(time.time() * 1000) - 2 * DAY_MS)
        writ(old, "backup", f"{old.base}/b")
        writ(n, "restore", f"{old.base}/b")
        for each in old, n:
            assert send(each, None, "POST", "/v1/apply", {"documents": topics("2s"), "accept": ["loses-records"]})[0] == 200
        wait(lambda: all(log_start(old, name) == 1 for name in names), 600)
        time.sleep(10)
        opened = writ(n, "restore", "--open").stdout
        assert [f"Will expire: {name} " in opened for name in (*names, "kept")] == [True, True, False], opened
        wait(lambda: all(log_start(n, name) == 1 for name in names), 600)


def test_removed_permissions_stay_removed() -> None:
    with EventsNode() as n:
        set_up(n, "ada leaver", grant("stays", "ada", role="administrator"), admins("leaver"),
               team("shop"), grant("reads", "agency", role="viewer"), producer("web", "shop", "web", "shop.*"))
        tokens = token(n, None, "theirs", "administrator", "leaver"), token(n, None, "job", "viewer", "job")
        writ(n, "backup", f"{n.base}/b")
        for words in ("user", "remove", "leaver"), ("token", "revoke", "job"), ("delete", "grant", "reads"), ("delete", "producer", "web"):
            writ(n, *words)
        paths = "users/leaver", "grants/admins", "grants/reads", "producers/web"
        said = writ(n, "restore", f"{n.base}/b", "--beside").stderr
        assert all(f"Left out: {what}:" in said for what in ("User leaver", "Grant admins", "Token theirs", "Token job")), said
        assert {send(n, None, "GET", f"/v1/{path}")[0] for path in paths} == {404} and not is_held(n)
        assert {send(n, who, "GET", "/v1/topics")[0] for who in ("leaver", *tokens)} == {401}
        writ(n, "restore", f"{n.base}/b", "--beside", "--with-removed")
        assert {send(n, None, "GET", f"/v1/{path}")[0] for path in paths} == {200}


def test_one_backup_of_a_location_must_be_named() -> None:
    with EventsNode() as first, EventsNode() as second, EventsNode() as n:
        where = f"{n.base}/first's then second"
        for source, name, place in (first, "first", where), (second, "second", f"{where}/successor-1"):
            apply(source, None, team(name))
            writ(source, "backup", place)
        for words in ["--dry-run"], ["--beside"]:
            done = writ(n, "restore", where, *words, check=False)
            commands = [shlex.split(line)[1:] for line in done.stderr.splitlines() if line.startswith("    writ restore")]
            assert done.returncode == 1 and len(commands) == 2, done
        for command, teams in zip(commands, (["first"], ["first", "second"]), strict=True):
            writ(n, *command)
            assert [t["name"] for t in n.http("GET", "/v1/teams")[1]["items"]] == teams


if __name__ == "__main__":
    main(sys.modules[__name__])
