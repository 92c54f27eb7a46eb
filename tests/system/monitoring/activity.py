"""The lists and curves under /v1/activity, and operations, on three nodes."""
import contextlib
import fcntl
import os
import ssl
import subprocess
import sys
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

from connections.key_files import company
from connections.local_commands import pair
from kafka import KafkaConsumer, TopicPartition
from kafka.structs import OffsetAndMetadata
from suites import suite
from support.events_node import EventsCluster, bearer, connect, request
from support.events_reader import all_pages, writ

from node import BINARY, main, wait

CASE_DEFAULTS = suite("gate")
FAST = ("--set", "group-lag-interval=200ms", "--set", "groups-partitions=3")
GROUPS = 12


def schema(*required: str) -> dict[str, Any]:
    return {"format": "json", "schema": {"type": "object", "required": list(required)}, "compatibility": "NONE"}


def call(c: Any, method: str, path: str, body: Any = None, token: str = "", at: int = 1) -> Any:
    return c.events(method, path, body, token=token or c.status["token"], at=at, admin=True)


def awaited(what: Callable[[], Any], seconds: int = 60) -> Any:
    """The first result that is true."""
    results: list[Any] = [None]

    def attempt() -> Any:
        results[0] = what()
        return results[0]

    wait(attempt, seconds)
    return results[0]


def get(c: Any, path: str, token: str = "") -> Any:
    """Waits for a response to which all nodes have contributed."""
    return awaited(lambda: (body := call(c, "GET", "/v1/activity" + path, token=token).json)["missing"] == [] and body)


def names(c: Any, path: str, token: str = "") -> list[str]:
    """Of all pages."""
    found, cursor = [], ""
    while cursor is not None:
        page = get(c, f"{path}&limit=2&cursor={cursor}", token)
        found += [item["name"] for item in page["items"]]
        cursor = page["next"]
    return found if page["total"] == len(found) else [f"total {page['total']}", *found]


def send(c: Any, topic: str, records: list[Any], status: int = 200) -> None:
    reply = c.events("POST", f"/v1/topics/{topic}/records?envelope=true", [{"value": r} for r in records])
    assert reply.status == status, reply


def commit(c: Any, group: str, topic: str, offset: int) -> None:
    with contextlib.closing(KafkaConsumer(bootstrap_servers=c.kafka.split(","), group_id=group, api_version=(2, 5, 0))) as k:
        k.commit({TopicPartition(topic, 0): OffsetAndMetadata(offset, "")})


@contextlib.contextmanager
def shared() -> Iterator[EventsCluster]:
    with EventsCluster(*FAST) as c:
        c.make_topic("shop.orders", value=schema())
        c.make_topic("shop.strict", value=schema("a"), description="From the checkout")
        c.make_topic("shop.held", mode="quarantine", value=schema("b"))
        send(c, "shop.orders", [{"total": i} if i % 2 else {} for i in range(20)])
        send(c, "shop.strict", [{}], 422)
        c.produce("shop.held", ['{"a":1}', "{}", '{"a":2}'])
        commit(c, "hidden", "shop.orders", 0)
        yield c


def test_lists(c: Any) -> None:
    by_lag = [f"shop.g{i * 5 % GROUPS:02}" for i in range(GROUPS)]
    for offset, group in enumerate(by_lag):
        commit(c, group, "shop.orders", offset + 1)
    wait(lambda: all(g["lag"] for g in get(c, "/groups")["items"]))
    wait(lambda: names(c, "/groups?sort=lag") == ["hidden", *by_lag])
    wait(lambda: names(c, "/groups?sort=lag&order=asc&search=SHOP.") == by_lag[::-1])
    wait(lambda: names(c, "/groups?search=.g") == sorted(by_lag) == names(c, "/groups?search=.g&order=desc")[::-1])
    wait(lambda: get(c, "/groups?sort=lag&limit=1")["items"][0]["lag"] == 20 and names(c, "/groups?state=stable") == [])

    wait(lambda: get(c, "/topics?search=orders")["items"][0]["groups"] == GROUPS + 1)
    orders = awaited(lambda: (first := get(c, "/topics?sort=lag")["items"][0])["lag"] == 20 and first)
    assert (orders["name"], orders["team"], orders["rejected_last_hour"]) == ("shop.orders", "shop", 0), orders
    assert names(c, "/topics?derived=false") == ["shop.held", "shop.orders", "shop.strict"]
    assert names(c, "/topics?order=desc&search=held") == ["shop.held.quarantine", "shop.held"]
    assert names(c, "/topics?search=checkOUT") == names(c, "/topics?sort=rejected&mode=enforce")[:1] == ["shop.strict"]
    assert get(c, "/topics?order=desc&limit=1")["items"][0]["rejected_last_hour"] == 1
    assert names(c, "/topics?team=nobody") == [] == get(c, "/topics?cursor=99")["items"]
    for query in ("/topics?sort=size", "/groups?cursor=x", "/groups?state=x", "?topic=a&group=b", "?" + "topic=a&" * 101):
        assert call(c, "GET", "/v1/activity" + query).problem == (400, "query.invalid"), query

    curves = get(c, "?topic=shop.strict&topic=shop.orders&topic=absent&topic=absent")["items"]
    assert [(s["name"], sum(s["records"]), sum(s["rejected"])) for s in curves] == [
        ("absent", 0, 0), ("shop.orders", 20, 0), ("shop.strict", 0, 1)], curves
    wait(lambda: max(lag or 0 for lag in get(c, "?group=shop.g05")["items"][0]["lag"]) == 18)
    assert sum(get(c, "")["items"][0]["records"]) >= 20

    limited = writ(c, "token", "add", "limited", "--role", "viewer", "--prefix", "shop.o", "--prefix", "shop.g").strip()
    wait(lambda: names(c, "/topics?", limited) == ["shop.orders"] and names(c, "/groups?sort=lag", limited) == by_lag)
    wait(lambda: get(c, "/topics", limited)["items"][0]["lag"] == 19)
    whole = get(c, "", limited)["items"][0]
    assert (sum(whole["records"]), sum(whole["rejected"]), max(lag or 0 for lag in whole["lag"])) == (20, 0, 19), whole
    assert not any(get(c, "?group=hidden", limited)["items"][0]["lag"])


def perform(c: Any, path: str, body: Any, token: str = "") -> Any:
    """Starts an operation on one node and follows it on another."""
    started = call(c, "POST", path, body, token, at=2)
    assert started.status == 202, started
    return awaited(lambda: (o := call(c, "GET", started.headers["Location"], token=token, at=3).json)
                .get("state", "running") != "running" and o, seconds=180)


def test_reset(c: Any) -> None:
    path, viewer = "/v1/groups/hidden/resets", writ(c, "token", "add", "viewer", "--role", "viewer").strip()

    def committed() -> int:
        return int(awaited(lambda: call(c, "GET", "/v1/groups/hidden").json.get("offsets"))[0]["committed"])

    preview = perform(c, path, {"to": "latest"})
    assert (preview["state"], preview["result"]["executed"]) == ("succeeded", False), preview
    assert [(p["current"], p["new"]) for p in preview["result"]["partitions"]] == [(0, 20)] and committed() == 0
    assert call(c, "GET", "/v1/operations/" + preview["id"], token=viewer, at=2).status == 404
    assert call(c, "POST", f"/v1/operations/{preview['id']}/cancel", at=2).json["state"] == "succeeded"
    denied = perform(c, path, {"to": "latest", "execute": True}, viewer)
    assert denied["state"] == "failed" and "permission" in denied["error"] and committed() == 0, denied
    assert perform(c, path, {"shift": "7", "topics": ["shop.orders:0"], "execute": True})["result"]["executed"]
    wait(lambda: committed() == 7)
    wrong = perform(c, path, {"to": "--execute"})
    assert wrong["state"] == "failed" and "must be earliest" in wrong["error"] and "Usage" not in wrong["error"], wrong
    assert "no consumer group --help" in perform(c, "/v1/groups/--help/resets", {"to": "0"})["error"]
    odd = perform(c, "/v1/groups/a%2Fb%20%25%C3%BC/resets", {"to": "3", "topics": ["shop.orders"], "execute": True})
    assert odd["result"]["group"] == "a/b %\u00fc", odd
    wait(lambda: names(c, "/groups?search=A%2F") == ["a/b %\u00fc"])
    for body in ({}, {"to": 1}, {"to": "a\0"}, {"to": "0", "shift": "1"}, {"to": "0", "execute": "yes"}):
        assert call(c, "POST", path, body).problem == (422, "value.invalid"), body
    assert call(c, "POST", "/v1/topics/shop.held/redrives", {}, viewer).status == 403
    contract = {"kind": "Topic", "name": "shop.orders", "team": "shop", "value": schema("total")}
    assert perform(c, "/v1/topics/shop.orders/samples", {"document": contract}, viewer)["state"] == "failed"
    sample = perform(c, "/v1/topics/shop.orders/samples", {"document": contract, "records": 10})["result"]
    assert sample["refused"] == 5 and "of the last 10 records" in sample["detail"], sample


def test_redrive(c: Any) -> None:
    path = "/v1/topics/shop.held/redrives"
    c.make_topic("shop.held", mode="quarantine", value=schema("a"))
    trial = perform(c, path, {"dry_run": True})["result"]
    assert (trial["dry_run"], trial["accepted"], trial["refused"]) == (True, 2, 1), trial
    assert all_pages(c, "shop.held", from_="earliest") == []
    done = perform(c, path, {}, writ(c, "token", "add", "ops", "--role", "administrator").strip())
    assert (done["state"], done["done"], done["total"], done["result"]["accepted"]) == ("succeeded", 3, 3, 2), done
    assert [r["value"] for r in all_pages(c, "shop.held", from_="earliest")] == [{"a": 1}, {"a": 2}]
    wait(lambda: any(e["principal"] == "ops" and "redrive" in e["action"] for e in c.http("GET", "/v1/audit")[1]["items"]))
    assert call(c, "POST", "/v1/topics/absent/redrives", {}).status == call(c, "GET", "/v1/operations/9-0").status == 404


def test_a_dead_node(c: Any) -> None:
    """A reset waits for the partition that has lost its only replica, until it is canceled."""
    c.make_topic("shop.single", replicas=1)
    dead = c.leaders("shop.single")[0]
    first, second = (n for n in (1, 2, 3) if n != dead)
    ended = call(c, "POST", "/v1/groups/hidden/resets", {"to": "0"}, at=dead).headers["Location"]
    c.call("kill", str(dead))
    wait(lambda: c.leaders("shop.single") != [dead])
    assert call(c, "GET", ended, at=first).status == 503
    for path in ("", "/topics", "/groups"):
        assert dead in call(c, "GET", "/v1/activity" + path, at=first).json["missing"]
    waiting = call(c, "POST", "/v1/groups/hidden/resets", {"to": "0", "topics": ["shop.single"]}, at=first).headers["Location"]
    wait(lambda: call(c, "POST", waiting + "/cancel", at=second).status == 200)
    wait(lambda: call(c, "GET", waiting, at=first).json["state"] == "canceled")


def test_the_process_of_an_operation_cannot_harm_the_node() -> None:
    """It is examined while it waits for its input."""
    with open(BINARY, "rb") as inherited:
        extra = fcntl.fcntl(inherited, fcntl.F_DUPFD, 100)
        with subprocess.Popen([BINARY, "run-operation", "/absent", "reset"], stdin=subprocess.PIPE,
                              stderr=subprocess.DEVNULL, pass_fds=[extra]) as child:
            os.close(extra)
            wait(lambda: Path(f"/proc/{child.pid}/oom_score_adj").read_text() == "1000\n")
            wait(lambda: str(extra) not in os.listdir(f"/proc/{child.pid}/fd"))


def test_an_operation_reaches_other_nodes_by_tls() -> None:
    with company(), pair() as (first, _):
        context = ssl.create_default_context(cafile="root.crt")
        context.verify_flags &= ~ssl.VERIFY_X509_STRICT
        token = bearer(first.writ("token", "add", "ops", "--role", "administrator").split()[0])

        def send_by_tls(method: str, path: str, body: Any = None) -> Any:
            with contextlib.closing(connect(first.status()["admin"], context)) as line:
                return request(line, method, path, body, token)

        path = send_by_tls("POST", "/v1/groups/g/resets", {"to": "latest", "topics": ["t"]}).headers["Location"]
        done = awaited(lambda: (o := send_by_tls("GET", path).json)["state"] != "running" and o, 180)
        assert done["state"] == "succeeded" and [p["new"] for p in done["result"]["partitions"]] == [1, 1], done


if __name__ == "__main__":
    main(sys.modules[__name__])
