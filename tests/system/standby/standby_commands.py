"""What the commands and the status tell the operator of a pair of sites."""
import contextlib
import json
import signal
import struct
import subprocess
import sys

from suites import suite
from support.raw_client import OFFSET_COMMIT, Client, Transactions, one_partition, text
from support.standby_node import SiteNode, pair

from node import BINARY, main, wait

CASE_DEFAULTS = suite("gate")
SWITCHOVER, FAILOVER = ("link", "switchover", "site"), ("link", "failover", "site")


def alarms(site: SiteNode) -> str:
    return " ".join(site.http("GET", "/v1/status")[1]["alarms"])


def test_switchover() -> None:
    with SiteNode("--standby", "1") as east, contextlib.ExitStack() as cleanup:
        west = cleanup.push(SiteNode())
        west.status, west.dir = east.status["standby"], east.status["standby"]["dir"]
        east.produce("t", ["a"])
        west.await_records(east, "t")
        assert "standby in term 0; it accepts no writes" in west.command("status", "--check").stdout
        assert "standby in term 0" in east.command("link", "status", "site").stdout
        assert west.metric('writ_site_role{role="standby"}') == 1
        west.command(*SWITCHOVER, "--to", "west", code=2)
        assert "This site would become" in west.command(*SWITCHOVER, "--dry-run").stdout
        assert "switchover loses nothing" in west.command(*FAILOVER, code=1).stderr
        assert "now the primary, in term 1" in west.command(*SWITCHOVER, "--to", "here").stdout
        assert "already the primary, in term 1" in west.command(*SWITCHOVER, "--to", "here").stdout
        assert "in term 1" in east.command(*SWITCHOVER, "--to", "other").stdout
        assert json.loads(west.command(*SWITCHOVER, "-o", "json").stdout).items() >= {("role", "standby"), ("term", 2)}

        west.call("stop", "all")
        east.command(*SWITCHOVER, "--timeout", "1s", code=1)
        west.call("cont", "all")
        east.produce("t", ["b"])
        east.call("down", "--keep")
        east.call("up")
        west.await_records(east, "t")


def test_failover() -> None:
    with pair() as (east, west), Client(east) as client:
        east.produce("t", ["a"])
        open_one = Transactions(client, "till")
        open_one.produce("t", b"open")
        wait(lambda: json.loads(west.command(*FAILOVER, "--dry-run", "-o", "json").stdout)["cut_transactions"])
        wait(lambda: west.link_status()["site"]["uncopied"]["seconds"] is not None, seen=west.link_status)
        east.kill()
        wait(lambda: (s := west.link_status())["problem"] and not s["site"]["partner"]["responds"], seen=west.link_status)
        assert "needs both sites" in west.command(*SWITCHOVER, code=1).stderr
        trial = west.command(*FAILOVER, "--dry-run")
        assert "s of writes if it stopped" in trial.stdout and "would be aborted" in trial.stdout and not trial.stderr, trial
        west.kill()
        west.start()
        assert west.link_status()["site"]["uncopied"]["seconds"] is None

        for _ in range(2):
            result = json.loads(west.command(*FAILOVER, "--accept", "loses-records", "-o", "json").stdout)
            assert (result["role"], result["term"]) == ("primary", 1)
            assert [(t["producer_id"], t["topic"], t["first_offset"]) for t in result["cut_transactions"]] == [
                (open_one.producer[0], "t", 1)], result
        west.open_hold()
        east.start()
        wait(lambda: "two primaries" in alarms(east) and "deposed" in alarms(west))
        for site in east, west:
            assert "resync" in site.command(*SWITCHOVER, code=1).stderr
        east.follow_again()
        wait(lambda: not alarms(east) + alarms(west))


def test_a_dry_run_of_a_redrive_at_a_standby() -> None:
    with pair(SiteNode, SiteNode, "--governance", "optional") as (east, west):
        east.make_topic("shop.t", value={"format": "json", "schema": {"type": "object"}}, mode="quarantine", retry=["1s"])
        east.produce("shop.t", ["{}", "[]"])
        queue = "/v1/topics/shop.t/queues/q"
        job = east.http("POST", f"{queue}/take?wait=30s", {})[1]["items"][0]
        east.change("POST", f"{queue}/reject", {"receipts": [job["receipt"]]})
        wait(lambda: west.records("shop.t.quarantine") and west.records("shop.t.dead.q"), seen=west.link_status)
        assert "1 would still be refused" in west.command("redrive", "shop.t", "--dry-run").stdout
        assert "only by the primary" in west.command("redrive", "shop.t", "--group", "q", "--dry-run", code=1).stderr


@suite("soak")
def test_a_switchover_overtakes_a_redrive() -> None:
    values = [f"[{i}]" for i in range(2000)]
    with pair(SiteNode, SiteNode, "--governance", "optional") as (east, west):
        east.make_topic("shop.t", value={"format": "json", "schema": {"type": "object"}, "compatibility": "BACKWARD"}, mode="quarantine")
        subprocess.run(["kcat", "-P", "-b", east.status["bootstrap"], "-t", "shop.t", "-X", "batch.num.messages=1"],
                       input="\n".join(values), text=True, timeout=120, check=True)
        east.make_topic("shop.t", value={"format": "json", "schema": {}, "compatibility": "BACKWARD"}, mode="quarantine")
        with subprocess.Popen([BINARY, "redrive", "shop.t", "--data", east.data], stderr=subprocess.PIPE, text=True) as redrive:
            try:
                wait(lambda: east.http("GET", "/v1/topics/shop.t.quarantine/partitions")[1]["items"][0]["start"])
                redrive.send_signal(signal.SIGSTOP)
                east.switch_over(west)
                redrive.send_signal(signal.SIGCONT)
                errors = redrive.communicate(timeout=30)[1]
                assert "no longer the primary" in errors, errors
            finally:
                redrive.kill()
        west.command("redrive", "shop.t")
        assert len(west.records("shop.t")) == len(values)


@suite("soak")
def test_a_switchover_while_a_restore_is_open() -> None:
    with pair() as (east, west):
        east.change("POST", "/v1/restore", {"backup": "b", "clients_stay": True}, statuses=(200, 201, 204))
        assert "a restore is open there" in west.command(*SWITCHOVER, "--timeout", "2s", code=1).stderr
        assert "a restore is open" in east.command("status").stdout


def test_a_member_that_only_commits_is_disconnected() -> None:
    with SiteNode("--as-standby") as west, Client(west) as client:
        member = text("g") + struct.pack(">i", 1) + text("member") + struct.pack(">q", -1)
        client.send(OFFSET_COMMIT, 2, member + one_partition("t", 0, struct.pack(">qh", 1, 0)))
        client.socket.settimeout(20)
        assert client.responses.read(1) == b""


def test_a_cluster_without_a_partner() -> None:
    with SiteNode() as alone, SiteNode("--as-standby") as unlinked:
        assert "site" not in alone.http("GET", "/v1/status")[1] and "\nwrit_site" not in alone.http("GET", "/metrics")[1]
        assert "copies nothing" in unlinked.command("status", "--check", code=1).stdout
        alone.standby_token()
        assert "cannot tell whether it copies" in alone.command("status", "--check", code=1).stdout
        assert alone.metric('writ_site_role{role="primary"}') == 1
        unlinked.link_site(alone.admin_urls(), "wrong")
        assert "this site has copied none" in unlinked.command(*FAILOVER, "--dry-run").stdout


if __name__ == "__main__":
    main(sys.modules[__name__])
