"""Audit logs, proofs, the surplus and backups of a pair of sites (docs/how-to/audit.md and standby.md)."""
import json
import shutil
import sys
from pathlib import Path

from governing import TEAM
from suites import suite
from support.proving import next_millisecond, prove, verify
from support.raw_client import Client, Transactions
from support.signing import ORDERS, PRODUCER, apply, contract, new_key, post, signed
from support.standby_node import SiteNode, pair

import node

CASE_DEFAULTS = suite("gate")
GOVERNED = ("--governance", "optional")


def id_of(site):
    return site.http("GET", "/v1/audit/key")[1]["cluster_id"]


def own_log(site):
    return Path(site.data, "audit/audit.log").read_bytes()


def copy_path(data, name):
    return Path(data, "sites", name, "audit/audit.log")


def await_log(data, name, wanted):
    path = copy_path(data, name)
    node.wait(lambda: path.exists() and path.read_bytes().startswith(wanted), 60)


def output(site, *words, code=0):
    return json.loads(site.command(*words, "-o", "json", code=code).stdout)


def resync(site, name="surplus"):
    return output(site, "link", "resync", "site", "--save", f"{site.base}/{name}")


def depose(a, b):
    """The standby b is down, and takes over while a is down."""
    a.kill()
    b.start()
    b.fail_over()
    a.start()
    a.await_role("deposed")


def assert_proved(site, offset, version, applied_at=None):
    node.wait(lambda: len(site.records(ORDERS) or []) > offset)
    told = prove(site, ORDERS, offset)
    assert (told["valid"], told["signed_by"], told["contract_version"]) == (True, "shop/k1", version), told
    assert "has the digest that was audited" in told["proves"] and "key.add (Key/shop/k1) by admin" in told["proves"], told
    assert not applied_at or f"of site {applied_at}: apply (contract version {version}) by admin" in told["proves"], told
    return told


def test_there_and_back():
    with pair(SiteNode, SiteNode, *GOVERNED) as (a, b):
        a_id, b_id = id_of(a), id_of(b)
        keys, export = Path(a.base, "sites.pub"), Path(a.base, "audit.json")
        keys.write_text(a.command("audit", "key").stdout + b.command("audit", "key").stdout)
        apply(a, TEAM, PRODUCER, contract())
        signer = new_key(a)
        post(a, signed(signer, ORDERS, 1)[0])
        old_proof = shutil.copy(assert_proved(a, 0, 1)["path"], f"{a.base}/old.proof")
        assert "SITE" not in a.command("audit").stdout
        await_log(b.data, a_id, own_log(a))
        at_standby = assert_proved(b, 0, 1, a_id)
        assert "this site is not the primary" in at_standby["cannot_prove"] and "had not been revoked" not in at_standby["proves"]
        assert "another key" in verify(at_standby["path"], keys.read_text().split()[0], 1)
        noted = output(b, "audit", "--action", "site.audit")["items"][0]["detail"]
        assert json.loads(own_log(a).splitlines()[noted["records"] - 1])["hash"] == noted["head"]

        b.kill()
        assert a.http("POST", "/v1/tokens", {"name": "late", "role": "viewer"}, headers={"X-Request-Id": "cut-off"})[0] < 300
        depose(a, b)
        assert "lost in the failover" in assert_proved(b, 0, 1, a_id)["cannot_prove"]
        apply(b, contract(description="second"))
        next_millisecond()
        post(b, signed(signer, ORDERS, 2)[1])
        assert resync(a)["records"] == 0
        assert_proved(b, 1, 2)
        before = own_log(b)
        b.switch_over(a)
        assert copy_path(a.data, b_id).read_bytes().startswith(before)
        await_log(b.data, a_id, own_log(a))
        for proof in old_proof, assert_proved(a, 0, 1)["path"], assert_proved(a, 1, 2, b_id)["path"], assert_proved(b, 1, 2)["path"]:
            assert verify(proof, str(keys))["valid"]

        trace = output(b, "trace", "cut-off")
        assert [item["audit"]["site"] for item in trace["items"]] == [a_id], trace
        assert "site" in [gap["reason"] for gap in trace["earlier_gaps"]], trace
        assert a_id in b.command("audit", "--correlation-id", "cut-off").stdout
        assert not output(b, "audit", "--correlation-id", "cut-off", f"--site={b_id}")["items"]
        assert "no audit log of that site" in b.command("audit", "--site", "none", code=1).stderr
        export.write_text(b.command("audit", "--all", "-o", "json").stdout)
        assert f"Site {a_id}: Records 1 to" in b.command("audit", "verify", str(export)).stdout
        export.write_text(export.read_text().replace("cut-off", "cut-out"))
        assert "was altered" in b.command("audit", "verify", str(export), code=1).stderr
        assert [(s["site"], s["ok"]) for s in output(a, "audit", "verify")["sites"]] == [(b_id, True)]
        copy = copy_path(a.data, b_id)
        copy.write_bytes(copy.read_bytes().replace(b'"admin"', b'"other"'))
        assert "was altered" in output(a, "audit", "verify", code=1)["sites"][0]["error"]
        assert a.command("prove", ORDERS, "0", "1", "--out", "-", code=None).returncode != 0


def write_surplus(a, b):
    with Client(a) as client:
        cut, aborted, unfinished = (Transactions(client, name) for name in ("cut", "aborted", "unfinished"))
        unfinished.produce("t", b"shared")
        unfinished.end()
        cut.produce("t", b"begun")
        a.produce("t", ["shared too"])
        node.wait(lambda: "shared too" in b.kcat("-C", "-t", "t", "-e", "-X", "isolation.level=read_uncommitted", check=False).stdout)
        b.kill()
        unfinished.produce("t", b"never committed")
        aborted.produce("t", b"aborted")
        aborted.end(commit=False)
        cut.produce("t", b"ended")
        cut.end()
    a.produce("t", ["plain"])
    a.produce("only-here", ["whole"])


def test_a_resync_lets_an_early_switchover_continue():
    with pair() as (a, b):
        a.produce("t", ["x"])
        b.await_records(a, "t")
        b.fail_over()
        a.await_role("deposed")
        b.change("POST", "/v1/links/site/switchover", {"timeout": "60s"})
        resync(a)
        a.await_role("primary")


def test_surplus():
    with pair() as (a, b):
        place = f"{a.base}/surplus"
        a.new_topic("t")
        a.produce("quiet", ["x"])
        b.await_records(a, "quiet")
        assert "a resync is run at a standby" in a.command("link", "resync", "site", "--save", place, code=1).stderr
        passphrase = "--passphrase-file", "/proc/sys/kernel/ostype"
        a.command("backup", f"{a.base}/regular", "--secrets", *passphrase)
        write_surplus(a, b)
        depose(a, b)
        b.produce("t", ["new"])
        assert "already has a backup" in a.command("link", "resync", "site", "--save", f"{a.base}/regular", code=1).stderr
        obstacle = Path(place, "topics/t")
        obstacle.parent.mkdir(parents=True)
        obstacle.touch()
        assert "site is unchanged" in a.command("link", "resync", "site", "--save", place, code=1).stderr
        assert a.role() == "deposed" and Path(place, "unfinished.json").exists()
        obstacle.unlink()
        saved = resync(a)
        assert (saved["records"], saved["uncommitted_records"]) == (4, 1), saved
        a.await_records(b, "t")
        manifest = Path(place, "manifest.json").read_bytes()
        assert "already saved" in a.command("link", "resync", "site", "--save", place).stderr
        assert "surplus of a site" in a.command("backup", place, code=1).stderr
        assert Path(place, "manifest.json").read_bytes() == manifest
        assert "Whole" in a.command("backup", place, "--verify").stdout
        for site in a, b:
            assert "successor-" in site.command("backup", f"{a.base}/regular", code=1).stderr
        b.command("restore", f"{a.base}/regular/successor-1", "--token-out", f"{a.base}/saved-token", *passphrase)

        with SiteNode() as scratch:
            scratch.command("restore", f"{place}/successor-0", "--hold-retention")
            scratch.command("restore", "--open")
            assert not scratch.http("GET", "/v1/links")[1]["items"] and "site" not in scratch.http("GET", "/v1/status")[1]
            assert (scratch.consume("only-here"), scratch.consume("quiet")) == (["whole"], [])
            records = scratch.command("read", "t", "--from", "start", "--raw", "-o", "json").stdout
            a.link_site(scratch.admin_urls(), a.site_token)  # the token was restored too
            node.wait(lambda: "link.other-cluster" in json.dumps(a.link_status()), 60, a.link_status)
            assert a.inspect_values("t") == b.consume("t")
        b.command("send", "t", "--envelope", stdin=records)
        assert b.consume("t") == ["shared", "shared too", "new", "begun", "ended", "plain"]


def test_backups():
    with pair() as (a, b):
        job, at_standby = f"{a.base}/job", f"{a.base}/at-standby"
        a.produce("t", ["0"], "-X", "transactional.id=x")
        b.await_records(a, "t")
        await_log(b.data, id_of(a), own_log(a))
        assert "1 new records" in b.command("backup", at_standby).stdout
        assert b"topic.create" in next(Path(at_standby, "audit", id_of(a)).iterdir()).read_bytes()
        assert "standby" in b.command("restore", at_standby, "--beside", code=1).stderr
        a.command("backup", job)
        for value, (old, new) in enumerate([(a, b), (b, a)], 1):
            old.switch_over(new)
            new.produce("t", [str(value)])
            assert "1 new records" in new.command("backup", job).stdout
            new.command("backup", job, "--verify")
        b.await_records(a, "t")
        assert "2 new records" in b.command("backup", at_standby).stdout
        assert "another cluster" in b.command("backup", job, code=1).stderr

        a.admin("delete_topics", ["t"])
        node.wait(lambda: b.http("GET", "/v1/topics/t")[0] == 404)
        a.command("restore", at_standby, "--beside", "--topic", "t")
        assert a.consume("t") == ["0", "1", "2"]
        b.await_records(a, "t")


if __name__ == "__main__":
    node.main(sys.modules[__name__])
