"""Who may erase, what an erasure waits for, and what its report says; also across two sites."""
import json
import pathlib
import sys

from gateway.objects import call, problem, put, send
from monitoring.tracing import trace
from suites import suite
from support.backups import Place, backup, restore
from support.backups import writ as offline
from support.command_line import writ
from support.events_node import bearer
from support.marker_search import files_with
from support.standby_node import SiteCluster, SiteNode, pair

import node
from erasure.erasure_subjects import write

CASE_DEFAULTS = suite("gate")
PERSON, MARKER = "c-90211-q", "leaked-90211-secret"
TOPIC = {"value": {"format": "json", "schema": {"type": "object"}}, "index": ["/id"],
         "personal": {"mode": "label", "fields": ["/mail"], "subject": "/id"}}
RECORDS = [json.dumps({"id": who, "mail": mail}) for who, mail in (("bob", "b"), (PERSON, MARKER), ("cy", "c"))]
ERASE = ("erase", "--subject", PERSON, "--reference", "DSR-17", "--accept", "loses-records")


def fill(site):
    site.make_topic("shop.t", **TOPIC)
    site.produce("shop.t", RECORDS)


def report(site, number=1):
    return site.http("GET", f"/v1/erasures/{number}")[1]


def await_waiting(site, text, number=1):
    node.wait(lambda: report(site, number).get("waiting_for") == text, 120, lambda: report(site, number))


def offsets(site):
    return [record["offset"] for record in site.inspect("shop.t")]


def audited(site, action):
    return [entry for entry in site.http("GET", "/v1/audit?limit=1000")[1]["items"] if entry["action"] == action]


def test_a_second_person_approves_and_nothing_names_the_person():
    with SiteNode("--governance", "on") as n:
        fill(n)
        documents = [{"kind": "Team", "name": "shop", "members": ["ann", "bob"]},
                     {"kind": "Grant", "name": "admins", "principals": ["ada"], "role": "administrator"},
                     {"kind": "Policy", "name": "two", "prefix": "shop.", "deletion": {"approval": True}}]
        n.command("apply", "-f", "-", stdin="\n---\n".join(map(json.dumps, documents)))
        token = {who: bearer(n.command("token", "add", who, "--role", "owner", "--principal", who).stdout.strip())
                 for who in ("ann", "bob", "eve")}
        n.command("access", "on")

        def call(who, method, path, body=None):
            return n.http(method, path, body, token=False, headers=token[who])[:2]

        request = {"subject": PERSON, "reference": "DSR-17", "accept": ["loses-records"]}
        assert call("eve", "POST", "/v1/erasures", request)[0] in (403, 422)
        assert call("ann", "POST", "/v1/erasures", request)[1]["code"] == "change.waits"
        assert "erase 1 record of shop.t, reference DSR-17" in n.command("change", "list").stdout
        assert call("ann", "POST", "/v1/changes/1/accept")[1]["code"] == "change.other-person"
        assert "pending_erasures" not in n.http("GET", "/v1/status")[1]
        assert call("bob", "POST", "/v1/changes/1/accept")[0] == 200

        shown = n.command("erase", "status", "1", "--timeout", "120s").stdout
        assert all(text in shown for text in ("done", "DSR-17", "ann", "bob")), shown
        assert "versioned or locked bucket" in shown, shown
        assert [e["id"] for e in call("bob", "GET", "/v1/erasures")[1]["items"]] == [1]
        assert call("eve", "GET", "/v1/erasures")[1]["items"] == []
        assert [call(who, "GET", "/v1/erasures/1")[0] for who in ("ann", "bob", "eve")] == [200, 200, 404]
        assert call("ann", "GET", "/v1/erasures/export")[0] == call("ann", "POST", "/v1/erasures/import", {})[0] == 403

        exported = json.loads(n.command("erase", "export").stdout)
        digest = exported["erasures"][0]["digest"]
        assert n.http("POST", "/v1/erasures/import", exported)[1]["added"] == 0
        for action in ("erasure.begun", "erasure.done"):
            (entry,) = audited(n, action)
            told = entry["detail"]["erasure"]
            assert (told["requester"], told["approver"], told["records"], told["topics"][0]["name"]) == ("ann", "bob", 1, "shop.t")
        log = n.command("audit").stdout
        assert "erasure.done" in log and "erasure.confirmed" not in log, log
        for path in ("/v1/erasures", "/v1/erasures/1", "/v1/audit?limit=1000", "/v1/catalogue"):
            status, body, _ = n.http("GET", path)
            assert status == 200 and digest not in json.dumps(body), path
        assert not files_with(PERSON, n.base) + files_with(MARKER, n.base)

        n.command("erase", "shop.t", "--partition", "0", "--offsets", "0", "--accept", "loses-records", code=1)
        assert call("bob", "POST", "/v1/changes/2/accept")[0] == 200
        first = n.http("GET", "/v1/erasures?limit=1")[1]
        second = n.http("GET", f"/v1/erasures?limit=1&cursor={first['next']}")[1]
        assert [e["by"] for e in first["items"] + second["items"]] == ["subject", "offsets"] and second["next"] is None


def test_it_is_not_done_before_the_standby():
    with pair() as (a, b):
        fill(a)
        b.await_records(a, "shop.t")
        b.kill()
        a.command(*ERASE, "--no-wait")
        await_waiting(a, "the standby")
        assert "waits for the standby" in a.command("erase", "status", "1", "--timeout", "1ms", code=1).stderr
        assert "1 erasure is not done yet" in writ(a, "status")
        assert a.metric("writ_erasures_pending") == 1 and files_with(MARKER, b.data)
        b.start()
        assert json.loads(a.command("erase", "status", "1", "--timeout", "120s", "-o", "json").stdout)["standby"] == "confirmed"
        assert not files_with(MARKER, b.data) and len(b.records("shop.t")) == 2
        assert "erasure" not in writ(a, "status")
        node.wait(lambda: report(b)["state"] == "done", 60, lambda: report(b))


@suite("soak")
def test_long_the_standby_has_what_the_primary_has_skipped():
    accept = "--accept", "loses-records"
    with Place() as place, pair(SiteNode, SiteNode, "--set", "scrub-rate=0") as (a, b):
        fill(a)
        a.produce("shop.t", [json.dumps({"id": "dee", "mail": "d"})])
        b.await_records(a, "shop.t")
        node.wait(lambda: a.metric("writ_journal_used_bytes") == 0)
        path = pathlib.Path(next(p for p in files_with(MARKER, a.data) if p.endswith(".log")))
        with path.open("r+b") as f:
            f.seek(path.read_bytes().index(MARKER.encode()))
            f.write(b"X")
        a.command("scrub", code=1)
        a.command("topic", "skip", "shop.t", "0", *accept)
        a.command(*ERASE)
        assert report(a)["standby"] == "incomplete" and files_with(MARKER, b.data)
        for site in a, b:
            assert "standby-copies" in [item["code"] for item in report(site)["out_of_reach"]]

        backup(b, place / "b", "--topic", "shop.t")
        a.command("delete", "topic", "shop.t", "--now", *accept)
        restore(a, place / "b", "--beside", "--topic", "shop.t")
        a.command(*ERASE)
        assert report(a, 2)["standby"] == "confirmed"
        assert "standby-copies" not in [item["code"] for item in report(a, 2)["out_of_reach"]]
        assert a.records("shop.t", "%p %o") == ["0 0", "0 2", "0 3"]
        b.await_records(a, "shop.t")
        assert not any(files_with(MARKER, where) for where in (a.data, b.data, place / "b"))


@suite("soak")
def test_long_a_binary_uuid_at_the_standby_and_in_backups():
    ours, other = (bytes.fromhex(f"f23e4567e89b12d3a45642661417400{i}") for i in "01")
    fields = [{"name": "id", "type": {"type": "fixed", "name": "Id", "size": 16}}, {"name": "mail", "type": "string"}]
    with Place() as place, pair() as (a, b):
        a.make_topic("shop.t", **{**TOPIC, "value": {"format": "avro", "schema": {"type": "record", "name": "P", "fields": fields}}})
        write(a, "shop.t", *[ours + bytes([2 * len(MARKER)]) + MARKER.encode(), other + b"\x02a"] * 2)
        node.wait(lambda: len(b.records("shop.t", "%p %o") or []) == 4)
        for name in "next", "older":
            backup(a, place / name)
        a.command("topic", "cut", "shop.t", "--partition", "0", "--before", "1", "--accept", "loses-records")  # so only its digest finds offset 0
        a.command("erase", "--subject", "F23E4567-e89b-12d3-a456-426614174000", *ERASE[3:])
        assert b.records("shop.t", "%p %o") == ["0 1", "0 3"]
        assert "2 erased records" in backup(a, place / "next").stderr
        assert "2 erased records" in offline("backup", place / "older", "--erasures", place / "next/erasures.json").stderr
        assert not any(files_with(MARKER, where) for where in (a.data, b.data, place / "next", place / "older"))


def test_an_erasure_that_a_failover_has_missed_returns():
    with pair() as (a, b):
        fill(a)
        b.await_records(a, "shop.t")
        b.kill()
        a.command(*ERASE, "--no-wait")
        a.kill()
        b.start()
        b.fail_over()
        b.command("erase", "shop.t", "--partition", "0", "--offsets", "0", "--accept", "loses-records", "--no-wait")
        await_waiting(b, "the standby", 10001)
        a.start()
        await_waiting(b, "the standby")
        assert not files_with(MARKER, b.data)
        a.follow_again()
        b.command("erase", "status", "--timeout", "120s")
        for site in (a, b):
            assert site.records("shop.t", "%p %o") == ["0 2"]


def test_a_deposed_site_stops_serving_erased_records():
    with pair() as (a, b):
        fill(a)
        b.await_records(a, "shop.t")
        b.fail_over()
        a.await_role("deposed")
        b.command(*ERASE, "--no-wait")
        node.wait(lambda: offsets(a) == [0, 2], 60, a.link_status)
        b.command("erase", "shop.t", "--partition", "0", "--offsets", "0", "--accept", "loses-records", "--no-wait")
        node.wait(lambda: offsets(a) == [2], 60, a.link_status)
        await_waiting(b, "the standby", 10001)
        a.follow_again()
        b.command("erase", "status", "--timeout", "120s")
        assert not files_with(MARKER, a.base)


@suite("soak")
def test_long_a_deposed_site_learns_of_many_erasures_in_a_compacted_topic():
    with pair() as (a, b):
        a.make_topic("shop.t", retention={"cleanup": "compact"}, **TOPIC)
        a.produce("shop.t", [f"{i}={RECORDS[1]}" for i in range(61)], "-K=")
        b.await_records(a, "shop.t")
        a.kill()
        b.fail_over()
        for offset in range(60):
            b.command("erase", "shop.t", "--partition", "0", "--offsets", str(offset), "--accept", "loses-records", "--no-wait")
        a.start()
        node.wait(lambda: offsets(a) == [60], 60, a.link_status)
        a.follow_again()
        b.command("erase", "status", "--timeout", "120s")
        assert a.records("shop.t", "%p %o") == ["0 60"]


@suite("soak")
def test_long_a_deposed_site_traces_no_erased_record_and_reports_no_damage():
    """It compacts nothing before its resync, so the record and the entry of its attachment are still stored."""
    with pair() as (a, b):
        a.make_topic("shop.t", retention={"cleanup": "compact"}, attachments={"max_size": "1MiB"}, **TOPIC)
        photo, logo = (put(a, "shop.t", content) for content in (b"photo", b"logo"))
        assert send(a, "shop.t", photo, "-K=", line=f"k={RECORDS[1]}") and send(a, "shop.t", logo, "-K=", line=f"b={RECORDS[0]}")
        b.await_records(a, "shop.t")
        node.wait(lambda: all(call(b, "GET", f"shop.t/objects/{name}")[0] == 200 for name in (photo, logo)), 60, b.link_status)
        b.fail_over()
        a.await_role("deposed")
        node.wait(lambda: len(trace(a, PERSON)["items"]) == 1, 60, lambda: trace(a, PERSON))
        b.command(*ERASE, "--no-wait")
        node.wait(lambda: call(a, "GET", f"shop.t/objects/{photo}")[0] != 200, 120, lambda: report(b, 10001))
        node.wait(lambda: not trace(a, PERSON)["items"], 30, lambda: trace(a, PERSON))
        assert len(trace(a, "bob")["items"]) == 1 and call(a, "GET", f"shop.t/objects/{logo}")[1] == b"logo"
        assert problem(call(a, "GET", f"shop.t/objects/{photo}")) == (404, "object.missing")


def cut(site, topic, before):
    site.command("topic", "cut", topic, "--partition", "0", "--before", str(before), "--accept", "loses-records")


@suite("soak")
def test_long_a_standby_erases_what_the_primary_had_just_cut():
    cuts = {"shop.t": 2, "shop.all": 3, "shop.beyond": 5, "shop.tiered": 2}
    with pair(SiteNode, SiteNode, "--tier") as (a, b):
        for topic in cuts:
            a.make_topic(topic, **TOPIC, **({"retention": {"time": "7y", "local": "1s"}} if "tiered" in topic else {}))
            a.produce(topic, RECORDS)
            b.await_records(a, topic)
        node.wait(lambda: all(files_with(MARKER, f"{site.dir}/tier") for site in (a, b)), 120)
        b.kill()
        a.produce("shop.beyond", RECORDS)
        for topic, before in cuts.items():
            cut(a, topic, before)
            node.wait(lambda t=topic: PERSON not in str(a.records(t, "%s")), 60)
        a.command(*ERASE, "--no-wait")
        await_waiting(a, "the standby")
        b.start()
        a.command("erase", "status", "--timeout", "120s")
        assert not files_with(MARKER, b.base)
        assert all(b.records(topic, "%o") == ["5" if "beyond" in topic else "2"] for topic in cuts if topic != "shop.all")


@suite("soak")
def test_long_no_site_waits_for_a_log_start_that_a_failover_has_lost():
    with pair() as (a, b):
        fill(a)
        b.await_records(a, "shop.t")
        b.kill()
        cut(a, "shop.t", 1)
        node.wait(lambda: a.records("shop.t", "%o") == ["1", "2"], 60)
        a.command(*ERASE, "--no-wait")
        await_waiting(a, "the standby")
        a.kill()
        b.start()
        b.fail_over()
        a.start()
        a.follow_again()
        node.wait(lambda: report(b).get("state") in ("awaiting-backups", "done"), 120, lambda: report(b))
        for site in (a, b):
            assert site.records("shop.t", "%o") == ["0", "2"]
        # Both sites had finished that step. These are new, and of an earlier history and another term.
        listed = json.loads(b.command("erase", "export").stdout)
        erasure = listed["erasures"][0]
        partition = erasure["steps"][0]["topics"][0]["partitions"][0]
        assert partition["start"]["offset"] == 1
        for term, epoch in (1, 0), (7, 1 << 30):
            erasure["done_ms"], partition["start"] = 0, {"term": term, "leader_epoch": epoch, "offset": 2}
            assert b.http("POST", "/v1/erasures/import", listed)[0] == 200
            b.command("erase", "status", "--timeout", "60s")
        assert len(json.loads(b.command("erase", "export").stdout)["erasures"][0]["steps"]) == 3


@suite("soak")
def test_long_it_waits_for_a_node_that_is_down():
    with SiteCluster("--governance", "on") as c:
        fill(c)
        c.call("kill", "3")
        node.wait(lambda: c.http("GET", "/v1/nodes/3")[1].get("state") == "fenced", 120)
        c.command(*ERASE, "--accept", "incomplete", "--no-wait")
        await_waiting(c, "node 3 (down)")
        c.call("start", "3")
        c.command("erase", "status", "--timeout", "120s")
        assert not files_with(MARKER, c.base)


@suite("soak")
def test_long_a_surplus_is_cleaned_by_the_list_of_the_new_primary():
    with pair() as (a, b):
        fill(a)
        b.await_records(a, "shop.t")
        b.kill()
        a.produce("shop.t", RECORDS)
        a.kill()
        b.start()
        b.fail_over()
        b.command(*ERASE, "--no-wait")
        a.start()
        a.await_role("deposed")
        node.wait(lambda: report(a, 10001).get("id"), 60, a.link_status)
        surplus, listed = f"{a.base}/surplus", pathlib.Path(a.base, "list.json")
        assert "--erasures" in a.command("link", "resync", "site", "--save", surplus).stderr and files_with(MARKER, surplus)
        listed.write_text(b.command("erase", "export").stdout)
        a.command("backup", surplus, "--erasures", str(listed))
        assert not files_with(MARKER, surplus) and files_with('"cy"', surplus)


if __name__ == "__main__":
    node.main(sys.modules[__name__])
