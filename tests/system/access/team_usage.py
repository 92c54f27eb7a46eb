"""What teams use, who sees it, and the Quotas that limit a team."""
import base64
import json
import os
import struct
import sys
import threading
import types

from suites import suite
from support import raw_client
from support.events_node import EventsNode
from support.teams import admins, apply, send, set_up, team, topic
from support.three_nodes import Cluster
from support.users import user, writ, writ_as

from node import main, wait

CASE_DEFAULTS = suite("gate")
MIB = 1 << 20
POLICY_VIOLATION = 44


def quota(**limits):
    return {"kind": "Quota", "name": "ads", "principal": "team:ads", **limits}


def writer(*principals):
    return {"kind": "Producer", "name": "ads", "team": "ads", "topics": ["ads.*"], "principals": principals}


def usage(n, name="ads", who=None):
    return next(iter(send(n, who, "GET", f"/v1/usage?team={name}")[1]["items"]), None)


def plan(n, *documents):
    return json.dumps(n.http("POST", "/v1/plan", {"documents": documents})[1])


def login(who):
    return {"Authorization": "Basic " + base64.b64encode(user(who).encode()).decode()}


def post(n, who, size):
    return n.events("POST", "/v1/topics/ads.clicks/records", os.urandom(size),
                    {**login(who), "Content-Type": "application/octet-stream"})


def read(n, who):
    return n.events("GET", "/v1/topics/ads.clicks/records?from=earliest", headers=login(who)).status


def test_a_team_sees_its_own_usage_and_limit():
    with EventsNode() as n:
        set_up(n, "ann sam root", admins("root"), team("ads", "ann"), team("shop", "sam"), writer("ann"), quota(storage="100KiB"),
               topic("ads.clicks", "ads", attachments={"max_size": "1MiB"}))
        assert post(n, "ann", 60000).status == 200
        assert read(n, "ann") == 200
        wait(lambda: usage(n, who="ann")["out_bytes"])
        [ann] = usage(n, who="ann")["principals"]
        assert ann["principal"] == "ann" and 60000 < ann["in_bytes"] < 61000 and 60000 < ann["out_bytes"] < 61000, ann
        assert usage(n, who="sam") is None and usage(n, "(none)", "ann") is None
        assert f'writ_team_sent_bytes_total{{team="ads"}} {ann["out_bytes"]}\n' in n.http("GET", "/metrics")[1]
        assert "principal: ann" in writ(n, "describe", "team", "ads").stdout
        assert "stored_bytes" in writ(n, "describe", "team", "(none)").stdout
        teams = json.loads(writ_as(n, user("ann"), "get", "teams", "-o", "json").stdout)
        assert [t["name"] for t in teams if "usage" in t] == ["ads"] and teams[0]["usage"]["missing"] == []
        assert n.http("PUT", "/v1/teams/ads", teams[0])[0] == 200
        first = n.http("GET", "/v1/usage?limit=2")[1]
        rest = n.http("GET", f"/v1/usage?cursor={first['next']}")[1]
        assert [t["team"] for t in first["items"] + rest["items"]] == ["(none)", "ads", "shop"]

        assert "quota" not in writ(n, "status").stdout
        assert post(n, "ann", 60000).status == 200
        upload = n.events("PUT", "/v1/topics/ads.clicks/objects", b"x", login("ann"))
        for refused, status in (post(n, "ann", 1), 422), (upload, 507):
            assert refused.status == status and b"topic.over-quota" in refused.body, refused
        wait(lambda: "the team ads has reached its storage quota of 100KiB" in writ(n, "status", check=False).stdout)
        assert "storage quota" in str(send(n, "ann", "GET", "/v1/status"))
        assert "storage quota" not in str(send(n, "sam", "GET", "/v1/status"))
        wait(lambda: "topic.over-quota" in writ(n, "rejections").stdout)
        writ(n, "topic", "cut", "ads.clicks", "--before", "end", "--accept", "loses-records")
        wait(lambda: post(n, "ann", 1).status == 200)

        apply(n, None, quota(fetch="1KiB"))
        assert post(n, "ann", 60000).status == 200
        wait(lambda: read(n, "ann") == 429)
        assert "quota.idle" not in plan(n, quota(fetch="1KiB"))


def test_plans():
    with EventsNode() as n:
        apply(n, None, team("ads"), team("shop"), topic("ads.a", "ads", partitions=3), topic("shop.a", "shop", partitions=2))
        assert "quota.idle" not in plan(n, quota(produce="1MiB"))
        assert "there is no team adds" in plan(n, quota(storage="1MiB") | {"principal": "team:adds"})
        assert "set principal to team:NAME" in plan(n, quota(storage="1MiB") | {"principal": "ads"})
        assert "omit client_id" in plan(n, quota(partitions=1, client_id="x"))
        assert "would have 5 partitions" in plan(n, quota(partitions=4), topic("ads.b", "ads", partitions=2))

        apply(n, None, quota(partitions=2))
        assert "PARTITIONS" in writ(n, "get", "quotas").stdout
        apply(n, None, topic("ads.a", "ads", partitions=3, description="It does not grow."))
        for growth, total in ((topic("ads.a", "ads", partitions=4), 4), (topic("shop.a", "ads", partitions=2), 5),
                              (topic("ads.a", "ads", partitions=3, mode="quarantine"), 6)):
            assert f"would have {total} partitions" in plan(n, growth)
        replacing = {"documents": [topic("ads.b", "ads", partitions=3)], "prune": True, "scope": "ads.", "accept": ["no-grace"]}
        assert "quota.partitions" not in json.dumps(n.http("POST", "/v1/plan", replacing)[1])
        assert usage(n)["partitions"] == 3


def fill(c, partition):
    """Writes as fast as the leader accepts it, until the Quota rejects a batch."""
    data = raw_client.batch([(None, os.urandom(10000))])
    leader = c.node(c.partition("ads.clicks", number=partition)["leader"])

    def run():
        with raw_client.Client(types.SimpleNamespace(kafka=leader["kafka"])) as client:
            for _ in range(2000):
                response = client.send(raw_client.PRODUCE, 3, raw_client.produce_request(None, "ads.clicks", partition, data))
                if struct.unpack_from(">h", response, -22)[0] == POLICY_VIOLATION:
                    return

    return threading.Thread(target=run)


def fill_all(c, partitions):
    writers = [fill(c, p) for p in partitions for _ in range(2)]
    for w in writers:
        w.start()
    for w in writers:
        w.join()


def check_the_storage_limit(replicas):
    with Cluster() as c:
        apply(c, None, team("ads"), writer("anonymous"), quota(storage="4MiB"),
              topic("ads.clicks", "ads", partitions=3, replicas=replicas))
        fill_all(c, range(3))
        stored = usage(c)["stored_bytes"]
        assert 4 * MIB <= stored < 4 * MIB * 1.02 + 3 * 10100, stored
        wait(lambda: usage(c)["disk_bytes"] == replicas * stored)

        lost = c.status["controller"]
        c.call("kill", lost)
        wait(lambda: all(c.partition("ads.clicks", number=p)["leader"] != lost for p in range(3)))
        fill_all(c, [p for p in range(3) if c.partition("ads.clicks", number=p)["leader"] not in (None, -1)])
        assert c.http("GET", "/v1/usage")[1]["missing"] == [lost]
        c.call("start", "all", "--wait")
        wait(lambda: c.settled(3) and all(c.partition("ads.clicks", number=p)["leader"] not in (None, -1) for p in range(3)))
        fill_all(c, range(3))
        wait(lambda: usage(c)["stored_bytes"] == stored, seen=lambda: (usage(c), stored))


@suite("soak")
def test_the_storage_limit_holds_across_nodes():
    check_the_storage_limit(replicas=1)
    check_the_storage_limit(replicas=3)


if __name__ == "__main__":
    main(sys.modules[__name__])
