"""The roles of two sites: the transport, what a standby refuses, switchovers, failovers and fencing."""
import concurrent.futures
import contextlib
import json
import os
import pathlib
import struct
import sys
import time

from suites import needs, suite
from support import raw_client
from support.events_worker import numbers_of, post, report, send, take_exactly
from support.raw_client import Client, Transactions, one_partition, text
from support.site_proxy import Balancer
from support.standby_node import SiteCluster, SiteNode, pair
from support.tls_door import Authority, Door
from support.webhook_receiver import POLICY, Receiver, apply

from node import main, wait

CASE_DEFAULTS = suite("gate")
LOADING, NO_COORDINATOR, NOT_ENOUGH_REPLICAS, UNKNOWN_PRODUCER = 14, 15, 19, 49
METADATA = 3
OPTIONAL = ("--governance", "optional")
JSON = {"format": "json", "schema": {"type": "object"}}


@contextlib.contextmanager
def balanced(primary=SiteNode, standby=SiteNode, *flags, round_trip_s=0, **options):
    """A pair whose sites reach each other only through site.balancer."""
    with contextlib.ExitStack() as stack:
        def route(site):
            site.balancer = stack.enter_context(Balancer(site.admin_urls(), round_trip_s))
            return ["http://" + site.balancer.address]
        yield stack.enter_context(pair(primary, standby, *flags, route=route, **options))


def error_of(site, key, version, body, at, attempts=3):
    """Reconnects as clients do: a site closes connections when it stops being the primary, and after it has rejected a write."""
    for _ in range(attempts):
        with Client(site) as client:
            try:
                response = client.send(key, version, body)
            except (ConnectionError, struct.error):
                continue
        return struct.unpack_from(">h", response, at)[0]
    raise AssertionError(f"the site closed the connection instead of responding to request {key}")


def write_error(site, topic, **options):
    request = raw_client.produce_request(None, topic, 0, raw_client.batch([(None, b"{}")]))
    return error_of(site, raw_client.PRODUCE, 3, request, -22, **options)


def commit_error(site, transactions):
    return error_of(site, raw_client.END_TRANSACTION, 0, transactions.who + b"\1", 4)


def values(site, topic):
    return [line.split()[1] for line in site.records(topic, "%p %s")]


def end_of(site, topic):
    return site.kcat("-Q", "-t", f"{topic}:0:-1", "-X", "isolation.level=read_uncommitted", check=False).stdout


def await_ends(copy, original, *topics):
    wait(lambda: all(end_of(copy, t) == end_of(original, t) for t in (*topics, "__consumer_offsets")), seen=copy.link_status)


def metadata_of(client, topic):
    """What follows the topic's name in version 10."""
    return client.send(METADATA, 10, bytes(6)).partition(bytes([len(topic) + 1]) + topic.encode())[2]


def topic_id(site, topic):
    with Client(site) as client:
        return metadata_of(client, topic)[:16]


def plan(site, url, token, tls="off"):
    path = pathlib.Path(site.base, "link.json")
    path.write_text(json.dumps({"kind": "Link", "name": "site", "source": {"kind": "writ", "servers": [url], "tls": tls}}))
    done = site.command("plan", "-f", str(path), "--link-secret", "site=-", "-o", "json", stdin=token, code=None)
    return {item.get("code") for item in json.loads(done.stdout)["impact"] if item.get("severity") == "error"}


def test_https_plan_and_revocation():
    with SiteNode() as a, SiteNode("--as-standby") as b, SiteNode() as stranger:
        authority, token, url = Authority(a.base), a.standby_token(), a.me["admin"]
        trusted, other = ({"ca": pathlib.Path(one.path).read_text()} for one in (authority, Authority(a.base, "other")))
        with Door(url.removeprefix("http://"), authority.issue("a", "127.0.0.1")) as door:
            assert plan(b, door.url, token, trusted) == set()
            assert plan(b, door.url, token, other) == {"link.tls"}
            assert plan(b, url.replace("http:", "https:"), token, trusted) == {"link.tls"}
            assert plan(b, url, "unknown") == plan(b, url, a.status["token"]) == {"link.login"}
            assert plan(b, a.url(), token) == {"link.unreachable"}
            assert plan(a, url, token) == {"link.self"}
            assert plan(stranger, url, token) == {"link.not-standby"}
            b.link_site([door.url], token, trusted)
            a.produce("t", ["before"])
            b.await_records(a, "t")
            a.change("DELETE", "/v1/tokens/site", None, statuses=(200, 204))
            a.produce("t", ["after"])
            wait(lambda: "link.login" in json.dumps(b.link_status()), seen=b.link_status)
            assert b.inspect_values("t") == ["before"]


def test_work_continues_after_a_switchover():
    with Receiver() as receiver, pair(SiteNode, SiteNode, *OPTIONAL) as (a, b), Client(a) as client:
        a.make_topic("shop.jobs", value=JSON)
        a.new_topic("t")
        apply(a, POLICY, receiver.hook("hook", "shop.jobs", start="earliest"))
        send(a, range(3))
        assert report(a, "q", "acknowledge", take_exactly(a, "q", 2)).status == 200
        finished, idle = Transactions(client, "finished"), Transactions(client, "idle")
        finished.produce("t", b"first")
        finished.offset("g", "shop.jobs", 2)
        finished.end()
        idle.produce("t", b"carried")
        wait(lambda: a.http("GET", "/v1/webhooks/hook/status")[1]["lag"] == 0)
        await_ends(b, a, "t", "shop.jobs")

        with Client(b) as sibling:
            assert struct.unpack_from(">hiii", metadata_of(sibling, "t"), 18) == (0, 0, 1, -1)  # the leader has no epoch
            assert write_error(b, "t", attempts=1) == NOT_ENOUGH_REPLICAS and sibling.responses.read(1) == b""
        assert error_of(b, raw_client.INIT_PRODUCER_ID, 0, text(None) + struct.pack(">i", 0), 4) == LOADING
        commit = text("g") + struct.pack(">ihq", -1, 0, -1) + one_partition("t", 0, struct.pack(">qh", 1, 0))
        assert error_of(b, raw_client.OFFSET_COMMIT, 2, commit, -2) == commit_error(b, idle) == NO_COORDINATOR
        records = "/v1/topics/shop.jobs/records"
        for reply in b.events("POST", records, {"n": 9}), post(b, "q", "take"), b.events("GET", records + "?group=g"):
            assert reply.problem == (503, "site.standby"), reply
        assert numbers_of(b.events("GET", records + "?from=earliest").json["items"]) == [0, 1, 2]
        assert values(b, "t") == ["first"]
        assert "try again" in b.kcat("-L", "-t", "new").stdout
        assert "only by the primary" in b.command("group", "reset", "g", "--topic", "t", "--to", "0", "--execute", code=1).stderr

        a.switch_over(b)
        assert client.responses.read(1) == b"" and write_error(a, "t") == NOT_ENOUGH_REPLICAS
        assert b.position("g", "shop.jobs") == 2
        with Client(b) as idle.client:
            idle.end()
        with Client(b) as finished.client:
            finished.produce("t", b"second")
            finished.end()
        wait(lambda: values(b, "t") == ["first", "carried", "second"])
        send(b, [3])
        assert numbers_of(take_exactly(b, "q", 2)) == [2, 3]
        wait(lambda: 3 in receiver.numbers("hook"))
        assert sorted(d.json["n"] for d in receiver.of("hook")) == [0, 1, 2, 3]
        a.await_records(b, "t")


def cut_by(site, *words):
    return json.loads(site.command("link", "failover", "site", *words, "-o", "json").stdout)["cut_transactions"]


def test_a_failover_skips_nothing():
    with balanced(SiteNode, SiteNode, *OPTIONAL) as (a, b), Client(a) as client:
        a.make_topic("shop.jobs", value=JSON, retry=["1h"])
        a.new_topic("out")
        send(a, range(2))
        jobs = take_exactly(a, "q", 2)
        client.commit("plain", "shop.jobs", 0, 0)
        worker = Transactions(client, "worker")
        worker.produce("out", b"half")
        worker.offset("exact", "shop.jobs", 2)
        await_ends(b, a, "out", "shop.jobs")

        a.balancer.stalled_topic = topic_id(a, "shop.jobs")  # the log of groups has a connection of its own
        worker.produce("out", b"missing")
        worker.end()
        client.commit("plain", "shop.jobs", 0, 2)
        assert report(a, "q", "reject", jobs).status == 200
        time.sleep(1)  # for these to arrive, if they did not wait
        a.kill()
        cut = cut_by(b, "--dry-run")
        assert [one["transactional_id"] for one in cut] == ["worker"], cut
        assert cut_by(b, "--accept", "loses-records") == cut
        b.open_hold()
        with Client(b) as other:
            successor = Transactions(other, "worker")
            successor.produce("out", b"again")
            b.kill()
        b.start()
        assert cut_by(b, "--accept", "loses-records") == cut
        b.open_hold()
        with Client(b) as successor.client:
            successor.end()
        assert commit_error(b, worker) == UNKNOWN_PRODUCER
        wait(lambda: values(b, "out") == ["again"], seen=lambda: values(b, "out"))
        assert (b.position("plain", "shop.jobs"), b.position("exact", "shop.jobs")) == (0, -1)
        assert numbers_of(take_exactly(b, "q", 2)) == [0, 1]

        a.balancer.targets = []  # it must ask by itself
        a.start()
        assert write_error(a, "out") != 0
        a.await_role("deposed")
        wait(lambda: a.inspect_values("out") == ["half", "missing"], seen=lambda: a.inspect("out"))


def test_dead_letters_stay_until_their_redrive_is_copied():
    with balanced(SiteNode, SiteNode, *OPTIONAL) as (a, b):
        a.make_topic("shop.jobs", value=JSON, retry=["1h"])
        send(a, [0])
        assert report(a, "q", "reject", take_exactly(a, "q", 1)).status == 200
        wait(lambda: b.records("shop.jobs.dead.q"))
        await_ends(b, a)
        a.balancer.stalled_topic = topic_id(a, "__consumer_offsets")
        a.command("redrive", "shop.jobs", "--group", "q")
        for number in 1, 2:  # Fetch responses with the new start arrive
            send(a, [number])
            b.await_records(a, "shop.jobs")
        assert b.records("shop.jobs.dead.q") and not a.records("shop.jobs.dead.q")
        a.balancer.stalled_topic = None
        a.switch_over(b)
        assert not b.records("shop.jobs.dead.q") and numbers_of(take_exactly(b, "q", 3)) == [0, 1, 2]


def test_a_primary_without_a_link_is_deposed():
    with pair(both_ways=False) as (a, b):
        a.produce("t", ["x"])
        b.await_records(a, "t")
        b.fail_over()
        a.await_role("deposed")
        assert write_error(a, "t") == NOT_ENOUGH_REPLICAS and a.inspect_values("t") == ["x"]


def test_a_resync_hides_the_surplus_until_it_is_removed():
    """The primary's catalogue arrives first, and may lack the masks of those records."""
    with balanced() as (a, b):
        a.produce("t", ["old"])
        b.await_records(a, "t")
        b.kill()
        a.produce("t", ["surplus"])
        a.kill()
        b.start()
        b.fail_over()
        b.produce("t", ["new"])
        b.new_topic("later")
        b.balancer.stalled_topic = topic_id(b, "t")
        a.start()
        a.await_role("deposed")
        assert a.inspect_values("t") == ["old", "surplus"]
        a.command("link", "resync", "site", "--save", f"{a.base}/surplus")
        wait(lambda: a.http("GET", "/v1/topics/later/partitions")[0] == 200, seen=a.link_status)
        assert values(a, "t") == ["old"]
        assert "1 record" in a.command("link", "resync", "site", "--save", f"{a.base}/again").stdout
        b.balancer.stalled_topic = None
        a.await_records(b, "t")


def test_a_resync_saves_what_it_copies_again():
    """A compacted log that has diverged is emptied, and the primary is lost before it is copied again."""
    with balanced() as (a, b):
        a.new_topic("table", 1, {"cleanup.policy": "compact"})
        a.produce("table", ["k:old"], "-K:")
        a.produce("t", ["old"])
        for topic in "table", "t":
            b.await_records(a, topic)
        b.kill()
        a.produce("table", ["l:surplus"], "-K:")
        a.produce("t", ["surplus"])
        a.kill()
        b.start()
        b.fail_over()
        b.balancer.stalled_topic = topic_id(b, "table")
        a.start()
        a.await_role("deposed")
        saved = json.loads(a.command("link", "resync", "site", "--save", f"{a.base}/surplus", "-o", "json").stdout)
        whole = saved["recopied"]
        assert saved["records"] == 2, saved
        assert [(p["topic"], p["first_offset"], p["records"]) for p in whole["partitions"]] == [("table", 0, 2)], saved
        b.kill()
        for words in ["--dry-run"], ["--accept", "loses-records"]:
            said = a.command("link", "failover", "site", *words).stderr
            assert "old records can be missing" in said and "table" in said, said
            assert "transactional groups read all their input again" in said, said
        assert "Whole" in a.command("backup", saved["saved_to"], "--verify").stdout
        pathlib.Path(a.base, "list").write_text(a.command("erase", "export").stdout)
        assert "recopied is a separate" in a.command("backup", saved["saved_to"], "--erasures", f"{a.base}/list").stderr
        with SiteNode() as temporary:
            temporary.command("restore", whole["saved_to"])
            temporary.command("restore", "--open")
            assert values(temporary, "table") == ["old", "surplus"]


def test_a_backup_fails_if_a_resync_overtakes_it():
    """The run is held while it reads its passphrase."""
    with pair() as (a, b), concurrent.futures.ThreadPoolExecutor() as pool:
        a.produce("t", ["x"])
        b.await_records(a, "t")
        b.fail_over()
        a.await_role("deposed")
        os.mkfifo(passphrase := f"{a.base}/passphrase")
        run = pool.submit(a.command, "backup", f"{a.base}/backup", "--secrets", "--passphrase-file", passphrase, code=None)
        with open(passphrase, "w", encoding="utf-8") as pipe:
            a.follow_again()
            pipe.write("a passphrase that is long enough")
        assert run.result().returncode != 0 and "resynced during this run" in run.result().stderr, run.result()


def test_a_primary_outlasts_its_standby():
    with pair() as (a, b):
        a.produce("t", ["x"])
        b.kill()
        a.change("POST", "/v1/links/site/switchover", {"timeout": "1s"})
        a.kill()
        a.start()
        wait(lambda: write_error(a, "t") == 0)
        assert "the other site has not responded" in a.log()
        a.await_role("primary")


@needs("idle machine")  # the second must act within a second
def test_a_frozen_primary_resumes():
    with balanced() as (a, b), Client(a) as client:
        a.new_topic("t")
        worker, idle = Transactions(client, "worker"), Transactions(client, "idle")
        worker.produce("t", b"begun")
        idle.produce("t", b"kept")
        await_ends(b, a, "t")
        a.change("POST", "/v1/links/site/switchover", {"timeout": "6s"})
        a.await_role("draining")
        a.balancer.is_stalled = True
        assert write_error(a, "t") == NOT_ENOUGH_REPLICAS
        worker.produce("t", b"finished")
        worker.end()
        a.await_role("frozen")
        assert commit_error(a, worker) == NO_COORDINATOR
        a.await_role("primary")
        with Client(a) as again:  # a reloaded coordinator closes older connections
            idle.client = worker.client = again
            idle.end()
            worker.produce("t", b"resumed")
            worker.end()
        a.balancer.is_stalled = False
        wait(lambda: values(b, "t") == ["begun", "kept", "finished", "resumed"])


@needs("idle machine")  # the second must act within a second
def test_clusters_finish_an_interrupted_switchover():
    with balanced(SiteCluster, SiteCluster) as (a, b):
        a.new_topic("t", 6)
        sent = []
        for victim, (old, new) in enumerate(((a, b), (b, a), (a, b)), 1):
            sent += [f"{victim}-{i}" for i in range(60)]
            old.produce("t", sent[-60:], "-X", "enable.idempotence=true", "-X", "sticky.partitioning.linger.ms=0")
            old.change("POST", "/v1/links/site/switchover", {"timeout": "5m"})
            wait(lambda site=old: site.role() not in ("primary", "preparing"), seen=old.link_status)
            new.balancer.is_stalled = old.balancer.is_stalled = True
            for site in old, new:
                site.call("kill", victim)
            new.balancer.is_stalled = old.balancer.is_stalled = False
            new.await_role("primary")
            for site in old, new:
                site.call("start", victim, "--wait")
            assert sorted(values(new, "t")) == sorted(sent) and old.role() == "standby"


if __name__ == "__main__":
    main(sys.modules[__name__])
