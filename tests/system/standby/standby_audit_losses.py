"""The copied audit logs of a pair survive the loss of nodes and sites, and recoveries."""
import contextlib
import hashlib
import json
import shutil
import sys
import time
from pathlib import Path

from gateway import objects
from governing import TEAM
from storage.damage import change
from suites import suite
from support.backups import open_recovered
from support.proving import next_millisecond
from support.signing import ORDERS, PRODUCER, apply, contract, new_key, post, signed
from support.standby_node import SiteCluster, SiteNode, pair

import node
from standby.standby_audit import (
    GOVERNED,
    assert_proved,
    await_log,
    depose,
    id_of,
    output,
    own_log,
    resync,
)

CASE_DEFAULTS = suite("soak")
CLOCK_SKEW_S = 1  # a log that is shorter than its copy counts as another one only if its last entry is later by this much


def test_nodes_and_sites_are_replaced():
    with pair(SiteNode, SiteCluster, *GOVERNED, both_ways=False) as (a, b):
        apply(a, TEAM, PRODUCER, contract(partitions=1))
        post(a, signed(new_key(a), ORDERS, 1)[0])
        next_millisecond()
        apply(a, contract(partitions=1, description="second"))
        for version in range(3):  # entries that are longer than a page
            apply(a, *({**TEAM, "name": f"t{i}", "description": str(version) * 400} for i in range(1900)))
        a_id, log = id_of(a), own_log(a)
        b.await_records(a, ORDERS)
        for n in b.status["nodes"]:
            await_log(n["data"], a_id, log)
        a.kill()
        b.fail_over()
        spare = next(n for n in (3, 2) if n not in b.partition(ORDERS)["replicas"])
        b.call("term", spare)
        b.call("wipe", spare)
        b.call("start", spare, "--wait")
        await_log(b.node(spare)["data"], a_id, log)
        assert_proved(b, 0, 1, a_id)
        with SiteNode("--as-standby", *GOVERNED) as c:
            c.link_site(b.admin_urls(), b.site_token)
            await_log(c.data, id_of(b), own_log(b))
            assert [s["site"] for s in output(c, "audit", "verify")["sites"]] == [a_id, id_of(b)]
            assert_proved(c, 0, 1, a_id)


def test_a_switchover_waits_for_an_intact_log():
    with pair() as (a, b):
        path = Path(a.data, "audit/audit.log")
        b.kill()
        a.standby_token("genuine")
        path.write_bytes(path.read_bytes().replace(b"genuine", b"altered"))
        b.start()
        a.produce("t", ["x"])
        b.await_records(a, "t")
        node.wait(lambda: "link.audit" in json.dumps(b.link_status()), 60, b.link_status)
        assert a.command("link", "switchover", "site", "--timeout", "3s", code=None).returncode != 0
        a.await_role("primary")
        path.write_bytes(path.read_bytes().replace(b"altered", b"genuine"))
        a.switch_over(b)
        assert "genuine" in b.command("audit").stdout


def test_damage_is_repaired_from_the_other_site():
    with pair() as (a, b):
        for number in range(3):
            a.produce("t", [f"pay 100 to {number:04d}"])
        b.await_records(a, "t")
        change(b.data, 1)
        b.command("scrub", "--topic", "t", code=1)
        assert "the other site may have an intact copy" in b.command("topic", "skip", "t", "0", code=1).stderr
        a.command("backup", f"{a.base}/backup")
        b.command("topic", "repair", "t", "0", "--from", f"{a.base}/backup")
        b.await_records(a, "t")


def test_a_resync_needs_every_leader_of_the_primary():
    with pair(SiteNode, SiteCluster) as (a, b):
        a.new_topic("t")
        a.produce("t", ["x"])
        b.await_records(a, "t")
        a.kill()
        b.fail_over()
        leader = b.partition("t")["leader"]
        b.call("term", leader)
        node.wait(lambda: len(json.loads(b.kcat("-L", "-J").stdout)["brokers"]) == 2, 60)
        a.start()
        a.await_role("deposed")
        node.wait(lambda: "have no leader" in a.command("link", "resync", "site", "--save", f"{a.base}/surplus", code=3).stderr, 60)
        b.call("start", leader, "--wait")
        b.produce("t", ["y"])
        a.follow_again()


def recover(c):
    c.writ("recover", "--accept", "loses-records", at=1)
    c.call("start", "1")
    node.wait(lambda: c.call("status") and c.node(1)["state"] == "up", 120)


def test_primary_is_recovered():
    with pair(SiteCluster, SiteNode) as (a, b):
        a_id = id_of(a)
        a.new_topic("t")
        a.produce("t", ["kept"])
        a.call("term", "1")
        a.produce("t", ["lost"])
        for i in range(10):
            a.standby_token(f"lost-{i}")
        path = Path(a.node(2)["data"], "audit/audit.log")  # node 1 lacks these entries
        node.wait(lambda: b"lost-9" in path.read_bytes())
        log = path.read_bytes().rpartition(b"\n")[0]
        await_log(b.data, a_id, log)
        b.await_records(a, "t")
        a.call("kill", "2", "3")
        time.sleep(CLOCK_SKEW_S)
        recover(a)
        open_recovered(a.node(1)["data"])
        a.produce("t", ["new"])
        await_log(b.data, f"{a_id}.2", own_log(a))
        await_log(b.data, a_id, log)
        assert b.inspect_values("t") == ["kept", "lost"]
        node.wait(lambda: (b.link_status()["problem"] or {}).get("code") == "link.went-back" and b.topic_status("t")["problem"],
                  seen=b.link_status)
        trial = b.command("link", "failover", "site", "--dry-run")
        assert "not being copied" in trial.stdout and "diverged" in trial.stderr and "switchover" not in trial.stderr, trial
        assert resync(b)["records"] == 1
        b.await_records(a, "t")
        a.switch_over(b)
        assert output(b, "audit", "verify")["ok"]


def test_a_resync_saves_what_a_refill_has_skipped():
    with pair(SiteCluster, SiteNode) as (a, b):
        a.make_topic("shop.t", replicas=1, min_insync_replicas=1)
        for value in "before", "only-copy", "after":
            a.produce("shop.t", [value])
        b.await_records(a, "shop.t")
        backup = Path(a.base, "backup")
        a.command("backup", str(backup))
        path, = backup.glob("topics/shop.t/*/0/*.batches")
        path.write_bytes(path.read_bytes().replace(b"only-copy", b"only-c0py"))
        a.produce("shop.t", ["unsaved"])
        b.await_records(a, "shop.t")
        holder, = a.partition("shop.t")["replicas"]
        a.call("kill", holder)
        a.call("wipe", holder)
        a.call("start", holder)
        node.wait(lambda: a.call("status") and a.node(holder)["state"] == "up", 120)
        a.command("restore", str(backup), "--beside", "--topic", "shop.t", "--accept", "loses-records", "--skip-damaged", code=1)
        assert a.consume("shop.t") == ["before", "after"]
        node.wait(lambda: (b.topic_status("shop.t")["problem"] or {}).get("code") == "link.diverged", 60, b.link_status)
        assert resync(b)["records"] == 2
        b.await_records(a, "shop.t")
        with SiteNode() as c:
            c.command("restore", f"{b.base}/surplus")
            c.command("restore", "--open")
            assert c.consume("shop.t") == ["only-copy", "unsaved"]


def test_a_topic_of_the_smaller_site_has_the_usual_replicas():
    with pair(SiteCluster, SiteNode) as (a, b):
        a.produce("old", ["x"])
        a.switch_over(b)
        b.produce("new", ["x"])
        a.await_records(b, "new")
        assert [len(p["replicas"]) for p in a.http("GET", "/v1/topics/new/partitions")[1]["items"]] == [3]


def test_standby_is_recovered():
    with pair(SiteNode, SiteCluster) as (a, b):
        a.new_topic("t", 3)
        for k in "012":
            a.produce("t", ["before"], "-p", k)
        b.await_records(a, "t")
        b.call("term", "1")
        shutil.rmtree(f"{b.node(1)['data']}/sites")
        b.call("start", "1", "--wait")
        await_log(b.node(1)["data"], id_of(a), own_log(a))
        b.call("kill", "1", "2", "3")
        recover(b)
        a.produce("t", ["after"])
        a.standby_token("after")
        assert b.role() == "standby"
        b.await_records(a, "t")
        await_log(b.data, id_of(a), own_log(a))
        a.switch_over(b)
        assert output(b, "audit", "verify")["ok"]


def begin_upload(site, data):
    """Sends all but the last byte."""
    upload = objects.connect(site)
    upload.request("PUT", "/v1/topics/shop.files/objects", data[:-1],
                   {"Authorization": "Bearer " + site.status["token"], "Content-Length": str(len(data))})
    node.wait(lambda: any(data[:64] in path.read_bytes() for path in Path(site.data, "topics").rglob("*.log")))
    return contextlib.closing(upload)


def test_a_surplus_has_whole_attachments():
    with pair(SiteNode, SiteNode, *GOVERNED) as (a, b):
        a.make_topic("shop.files", attachments={"max_size": "4MiB"})
        other, named, cut = (objects.content(seed, 2 << 20) for seed in range(3))
        references = [objects.put(a, "shop.files", data) for data in (other, named)]
        with begin_upload(a, cut) as upload:
            node.wait(lambda: any(cut[:64] in path.read_bytes() for path in Path(b.data, "topics").rglob("*.log")))
            node.wait(lambda: all(objects.call(b, "HEAD", f"shop.files/objects/{r}")[0] == 200 for r in references))
            b.kill()
            upload.send(cut[-1:])
            assert upload.getresponse().status == 201
        a.produce("shop.files", ["late"], "-H", f"writ-object={references[1]}")
        depose(a, b)
        resync(a)
        with SiteNode(*GOVERNED) as scratch:
            scratch.command("restore", f"{a.base}/surplus", "--hold-retention")
            scratch.command("restore", "--open")
            for data in cut, named:
                status, body, _ = objects.call(scratch, "GET", f"shop.files/objects/{hashlib.sha256(data).hexdigest()}")
                assert body == data, (status, body[:200])
            assert not objects.exists(scratch, "shop.files", references[0])


def test_a_switchover_overtakes_an_upload():
    with pair(SiteNode, SiteNode, *GOVERNED) as (a, b):
        a.make_topic("shop.files", attachments={"max_size": "4MiB"})
        data = objects.content(0, 2 << 20)
        with begin_upload(a, data) as upload:
            a.switch_over(b)
            upload.send(data[-1:])
            response = upload.getresponse()
            assert (response.status, json.load(response)["code"]) == (503, "site.standby")


if __name__ == "__main__":
    node.main(sys.modules[__name__])
