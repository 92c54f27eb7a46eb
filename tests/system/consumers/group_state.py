"""A reset and a rename take a group's retries and dead letters into account, for a member of the group's team."""
import asyncio
import base64
import contextlib
import json
import signal
import subprocess
import sys
import time
import urllib.request
from collections.abc import Iterator
from typing import Any

import websockets
from suites import suite
from support.command_line import writ
from support.failure_client import Client, contract
from support.team_member import MemberNode
from support.teams import admins, send, set_up, team
from support.users import PASSWORD, user

from node import BINARY, main, wait

CASE_DEFAULTS = suite("gate")
BOB = user("bob")
BASIC = f"Basic {base64.b64encode(BOB.encode()).decode()}"
GROUP_RESOURCE = 32
INVALID_GROUP_ID = 24


@contextlib.contextmanager
def shared() -> Iterator[tuple[MemberNode]]:
    with MemberNode("--governance", "on", "--set", "group-initial-rebalance-delay=0ms") as n:
        readers = {"kind": "Grant", "name": "pay", "principals": ["team:pay"], "role": "consumer", "topics": ["shop.*"], "groups": ["pay-*"]}
        writer = {"kind": "Producer", "name": "web", "team": "shop", "topics": ["shop.*"], "principals": ["sam"]}
        own = {"kind": "Topic", "name": "pay.own", "team": "pay", "value": {"format": "bytes"}}  # so that bob may delete groups
        set_up(n, "ada sam bob", admins("ada"), team("shop", "sam"), team("pay", "bob"), readers, writer, own)
        yield (n,)


def order(number: int) -> bytes:
    return json.dumps({"n": number}).encode()


def place(n: Any, topic: str, *numbers: int) -> None:
    """Each number is also the record's offset."""
    with Client(n, "sam") as sam:
        assert all(sam.send(topic, [], order(number)) == 0 for number in numbers)


def fail(n: Any, topic: str, to: str, *numbers: int, has_origin: bool = True) -> None:
    with Client(n, "bob") as bob:
        for number in numbers:
            origin = [("writ-retry-origin", f"{topic}/0/{number}".encode())] if has_origin else []
            assert bob.send(f"{topic}.{to}", [("writ-retry-reason", b"bug"), *origin], order(number)) == 0


def commit(n: Any, group: str, topic: str, offset: int) -> None:
    writ(n, "group", "reset", group, "--topic", topic, "--to", str(offset), "--execute", by=BOB)


def offsets(n: Any, group: str) -> dict[str, int]:
    status, body = send(n, None, "GET", f"/v1/groups/{group}")
    assert status in (200, 404), body
    return {o["topic"]: o["committed"] for o in body.get("offsets", [])}


def records(n: Any, topic: str) -> list[dict[str, Any]]:
    lines = writ(n, "read", topic, "--from", "start", "-o", "json").splitlines()
    return [r | {h["name"]: h["value"] for h in r["headers"]} for r in (json.loads(x) for x in lines if x.startswith("{"))]


def unread(n: Any, group: str, topic: str) -> list[int]:
    """What the group would get from the topic."""
    first = offsets(n, group).get(topic, 0)
    return [r["value"]["n"] for r in records(n, topic) if r["offset"] >= first]


def events(n: Any, method: str, path: str, body: Any = None) -> tuple[int, Any]:
    return send(n, "bob", method, f"/v1/topics/{path}", body)


def is_audited(n: Any, action: str, *words: str) -> bool:
    entries = send(n, None, "GET", f"/v1/audit?action={action}")[1]["items"]
    return any(all(word in json.dumps(entry) for word in words) for entry in entries)


def instant() -> str:
    """A time after all records so far, and before all later ones."""
    time.sleep(0.01)
    now = time.time()
    time.sleep(0.01)
    return time.strftime("%Y-%m-%dT%H:%M:%S", time.gmtime(now)) + f".{int(now % 1 * 1000):03}Z"


# ---- resets ----

def test_a_reset_delivers_each_record_once_and_keeps_earlier_retries(n: MemberNode) -> None:
    topic, first, second = "shop.a", "shop.a.retry-1.pay-a", "shop.a.retry-2.pay-a"
    contract(n, topic, retry=["1h", "2h"])
    place(n, topic, 0, 1, 2)
    then = instant()
    place(n, topic, 3, 4, 5)
    fail(n, topic, "retry-1.pay-a", 0, 3, 1, 4, 2, 5)
    fail(n, topic, "retry-2.pay-a", 0, 3)
    fail(n, topic, "retry-2.pay-a", 9, has_origin=False)
    commit(n, "pay-a", topic, 6)
    commit(n, "pay-a", first, 2)

    preview = json.loads(writ(n, "group", "reset", "pay-a", "--to", then, "-o", "json", by=BOB))
    assert preview["retries"] == {"replaced": 3, "kept": 4, "without_origin": 1, "rejected": 0, "dead_letters": 0}, preview
    assert offsets(n, "pay-a") == {topic: 6, first: 2}
    for _ in range(2):
        writ(n, "group", "reset", "pay-a", "--to", then, "--execute", by=BOB)
        assert [unread(n, "pay-a", t) for t in (topic, first, second)] == [[3, 4, 5], [1, 2], [9, 0]]
    kept = records(n, second)[-1]
    assert (kept["writ-retry-attempts"], kept["writ-retry-origin"], "writ-retry-redrives" in kept) == ("2", "shop.a/0/0", False), kept

    status, operation = send(n, "bob", "POST", "/v1/groups/pay-a/resets", {"to": "earliest", "topics": [topic], "execute": True})
    assert status == 202, operation
    wait(lambda: send(n, "bob", "GET", f"/v1/operations/{operation['id']}")[1]["state"] == "succeeded")
    assert [unread(n, "pay-a", t) for t in (topic, first, second)] == [[0, 1, 2, 3, 4, 5], [], [9]]
    writ(n, "group", "reset", "pay-a", "--to", "latest", "--execute", by=BOB)
    assert [unread(n, "pay-a", t) for t in (topic, first, second)] == [[], [], []]


def test_the_retries_of_spring_follow_its_own_group(n: MemberNode) -> None:
    topic, retries, reader = "shop.b", "shop.b.retry-1.pay-b", "pay-b.retry-1.pay-b"
    contract(n, topic, retry=["1h"])
    place(n, topic, 0, 1, 2, 3)
    fail(n, topic, "retry-1.pay-b", 0, 1, 3)
    commit(n, "pay-b", topic, 4)
    commit(n, reader, retries, 1)
    writ(n, "group", "reset", "pay-b", "--to", "2", "--execute", by=BOB)
    assert unread(n, reader, retries) == [1]
    writ(n, "group", "rename", "pay-b", "pay-b2", by=BOB)
    assert offsets(n, "pay-b2.retry-1.pay-b2") == {"shop.b.retry-1.pay-b2": 0}
    assert unread(n, "pay-b2", "shop.b.retry-1.pay-b2") == [1]


def take(n: Any, topic: str, group: str) -> dict[int, Any]:
    status, body = events(n, "POST", f"{topic}/queues/{group}/take?max=100&wait=300ms")
    assert status == 200, body
    return {item["value"]["n"]: item for item in body["items"]}


def settle(n: Any, topic: str, group: str, verb: str, *items: Any) -> None:
    assert events(n, "POST", f"{topic}/queues/{group}/{verb}", {"receipts": [item["receipt"] for item in items]})[0] == 200


def test_a_reset_of_a_queue_keeps_earlier_retries(n: MemberNode) -> None:
    topic = "shop.c"
    contract(n, topic, retry=["1h", "1h"])
    place(n, topic, 0, 1)
    then = instant()
    place(n, topic, 2, 3)
    got = take(n, topic, "pay-c")
    settle(n, topic, "pay-c", "release", got[0], got[2])
    settle(n, topic, "pay-c", "acknowledge", got[1], got[3])
    writ(n, "group", "reset", "pay-c", "--to", then, "--execute", by=BOB)
    assert {number: item["attempt"] for number, item in take(n, topic, "pay-c").items()} == {2: 1, 3: 1}
    writ(n, "group", "records", "pay-c", "--topic", topic, "--retry", "all", by=BOB)
    assert {number: item["attempt"] for number, item in take(n, topic, "pay-c").items()} == {0: 2}


def test_a_commit_over_http_does_not_undo_a_reset(n: MemberNode) -> None:
    topic = "shop.d"
    contract(n, topic)
    place(n, topic, 0, 1, 2, 3)

    def read(start: str) -> str:
        return str(events(n, "GET", f"{topic}/records?limit=1&{start}")[1]["next"])

    def store(cursor: str) -> tuple[int, str | None]:
        status, body = events(n, "POST", f"{topic}/commits", {"group": "pay-d", "cursor": cursor})
        return status, body.get("code")

    without_group = read("cursor=" + read("from=earliest"))
    assert store(without_group) == (200, None)
    running = read("group=pay-d")
    assert store(running) == (200, None) and offsets(n, "pay-d") == {topic: 3}
    writ(n, "group", "reset", "pay-d", "--to", "earliest", "--execute", by=BOB)
    for cursor in running, read(f"group=pay-d&cursor={running}"), without_group:
        assert store(cursor) == (409, "cursor.outdated")
    assert offsets(n, "pay-d") == {topic: 0}
    again = read("group=pay-d")
    assert [store(again), store(read(f"cursor={again}")), store(running)] == [(200, None), (200, None), (409, "cursor.outdated")]
    assert offsets(n, "pay-d") == {topic: 2}


def cursor_of_page(n: Any, path: str) -> str:
    return str(events(n, "GET", path)[1]["next"])


def cursor_of_stream(n: Any, path: str) -> str:
    headers = {"Authorization": BASIC, "Accept": "text/event-stream"}
    with urllib.request.urlopen(urllib.request.Request(f"{n.url()}/v1/topics/{path}", headers=headers), timeout=60) as stream:
        return [line.decode()[4:-1] for line in stream if line.startswith(b"id: ")][-1]


def cursor_of_socket(n: Any, path: str) -> str:
    async def receive() -> str:
        async with websockets.connect(f"{n.url().replace('http://', f'ws://{BOB}@', 1)}/v1/topics/{path}") as socket:
            messages = [json.loads(text) async for text in socket]
            return str(next(m["cursor"] for m in messages if m["event"] == "record"))
    return asyncio.run(receive())


def test_no_cursor_undoes_a_reset_a_deletion_or_a_rename(n: MemberNode) -> None:
    topic = "shop.l"
    contract(n, topic)
    place(n, topic, 0, 1, 2, 3)

    def store(group: str, cursor: str) -> str | None:
        return events(n, "POST", f"{topic}/commits", {"group": group, "cursor": cursor})[1].get("code")

    changes = ("group reset {} --to earliest --execute", "group reset {} --delete --execute", "delete group {}", "group rename {0} {0}-new")
    for read in cursor_of_page, cursor_of_stream, cursor_of_socket:
        for number, change in enumerate(changes):
            group = f"pay-{read.__name__}-{number}"
            path = f"{topic}/records?limit=1&from=earliest&group={group}"
            assert store(group, read(n, path)) is None
            running = read(n, path)
            writ(n, *change.format(group).split(), by=BOB)
            assert store(group, running) == "cursor.outdated", (group, change)
            assert offsets(n, group) == ({} if number else {topic: 0})
            assert [store(group, read(n, path)), store(group, running)] == [None, "cursor.outdated"], (group, change)
            assert offsets(n, group) == {topic: 1}


# ---- renames ----

def test_a_rename_moves_offsets_retries_and_dead_letters(n: MemberNode) -> None:
    topic = "shop.e"
    contract(n, topic, retry=["1h", "2h"])
    place(n, topic, *range(7))
    fail(n, topic, "retry-1.pay-e", 0, 1, 2)
    fail(n, topic, "retry-2.pay-e", 0)
    fail(n, topic, "dead.pay-e", 3, 4, 5)
    for name, offset in (topic, 6), ("shop.e.retry-1.pay-e", 1), ("shop.e.dead.pay-e", 2):
        commit(n, "pay-e", name, offset)
    letters = records(n, "shop.e.dead.pay-e")

    said = writ(n, "group", "rename", "pay-e", "pay-e2", by=BOB)
    assert "moved 1 offset, 3 waiting retries and 3 dead letters" in said, said
    topics = [topic, "shop.e.retry-1.pay-e2", "shop.e.retry-2.pay-e2", "shop.e.dead.pay-e2"]
    assert [unread(n, "pay-e2", t) for t in topics] == [[6], [1, 2], [0], [5]]
    assert records(n, topics[1])[0]["writ-retry-next"] == topics[2]
    assert [(r["value"], r["headers"]) for r in records(n, topics[3])] == [(r["value"], r["headers"]) for r in letters]
    assert send(n, None, "GET", "/v1/groups/pay-e")[0] == 404
    assert [records(n, f"{topic}.{part}.pay-e") for part in ("retry-1", "retry-2", "dead")] == [[], [], []]
    assert "already been renamed" in writ(n, "group", "rename", "pay-e", "pay-e2", by=BOB)
    assert "there is no group pay-e" in writ(n, "group", "rename", "pay-e", "pay-e3", by=BOB, code=1)
    commit(n, "pay-e", topic, 0)  # another group of the same name
    assert "of its own" in writ(n, "group", "rename", "pay-e", "pay-e2", by=BOB, code=1)
    wait(lambda: is_audited(n, "group.rename", "Group/pay-e", "pay-e2", "bob"))


def test_resolved_dead_letters_stay_resolved(n: MemberNode) -> None:
    topic = "shop.j"
    contract(n, topic, retry=["1h"])
    place(n, topic, 0, 1, 2, 3)
    fail(n, topic, "dead.pay-k", 0, 1, 2, 3)
    writ(n, "redrive", topic, "--group", "pay-k", "--where", "value.n == 2", "--set", "/n=20", by=BOB)
    writ(n, "group", "rename", "pay-k", "pay-k2", by=BOB)
    assert [unread(n, "pay-k2", f"{topic}.{part}.pay-k2") for part in ("retry-1", "dead")] == [[20], [0, 1, 3]]
    writ(n, "redrive", topic, "--group", "pay-k2", by=BOB)
    assert unread(n, "pay-k2", "shop.j.retry-1.pay-k2") == [20, 0, 1, 3]

    # The topic does not have the corrected record.
    writ(n, "group", "reset", "pay-k2", "--topic", topic, "--to", "earliest", "--execute", by=BOB)
    assert unread(n, "pay-k2", "shop.j.retry-1.pay-k2") == [20]


def test_a_rename_is_refused_before_it_changes_anything(n: MemberNode) -> None:
    topic = "shop.f"
    contract(n, topic, retry=["1h"])
    place(n, topic, 0)
    fail(n, topic, "dead.pay-f", 0)
    fail(n, topic, "dead.pay-f-letters", 0)
    commit(n, "pay-f", topic, 0)
    commit(n, "pay-f-offsets", topic, 1)
    writ(n, "group", "reset", "shop-f", "--topic", topic, "--to", "0", "--execute")
    for old, new, reason in (("pay-f", "pay-f-letters", "of its own"), ("pay-f", "pay-f-offsets", "of its own"),
                             ("pay-f", "shop-g", "read permission on the group shop-g"), ("shop-f", "pay-g", "on group shop-f"),
                             ("pay-none", "pay-g", "there is no group"), ("pay-f", "pay-" + "x" * 240, "too long")):
        said = writ(n, "group", "rename", old, new, by=BOB, code=1)
        assert reason in said and "incomplete" not in said, said
    login = ["-X", "security.protocol=sasl_plaintext", "-X", "sasl.mechanism=PLAIN", "-X", "sasl.username=bob", "-X", f"sasl.password={PASSWORD}"]
    with subprocess.Popen(["kcat", "-b", n.inside, *login, "-q", "-G", "pay-f", topic], stdout=subprocess.DEVNULL) as member:
        try:
            wait(lambda: send(n, None, "GET", "/v1/groups/pay-f")[1]["members"])
            assert "has active members" in writ(n, "group", "rename", "pay-f", "pay-g", by=BOB, code=1)
        finally:
            member.terminate()
    assert len(records(n, "shop.f.dead.pay-f")) == 1 and offsets(n, "pay-g") == {}


def test_masked_records_move_only_with_clearance(n: MemberNode) -> None:
    topic, retries = "shop.k", "shop.k.retry-1.pay-l"
    contract(n, topic, retry=["1h"], personal={"mode": "mask", "fields": ["/email"]})
    place(n, topic, 0, 1, 2)
    fail(n, topic, "retry-1.pay-l", 2, 0, 1)
    commit(n, "pay-l", topic, 3)
    for words in ("rename", "pay-l", "pay-l2"), ("reset", "pay-l", "--to", "1", "--execute"):
        assert "personal: true" in writ(n, "group", *words, by=BOB, code=1)
    assert (offsets(n, "pay-l"), offsets(n, "pay-l2")) == ({topic: 3}, {})
    writ(n, "group", "reset", "pay-l", "--to", "2", "--execute", by=BOB)  # nothing has to move
    assert unread(n, "pay-l", retries) == [0, 1]


def join_errors(n: Any, group: str, topic: str) -> set[int]:
    """The results of the first request of each protocol of groups."""
    classic = {"group_id": group, "session_timeout_ms": 6000, "rebalance_timeout_ms": 6000, "protocol_type": "consumer",
               "protocols": [{"name": "range", "metadata": b""}]}
    beat = {"group_id": group, "member_id": "m" * 22, "member_epoch": 0, "subscribed_topic_names": [topic]}
    requests = {"JoinGroup": classic, "ShareGroupHeartbeat": beat,
                "ConsumerGroupHeartbeat": beat | {"rebalance_timeout_ms": 6000, "topic_partitions": []}}
    with Client(n, "bob") as bob:
        return {bob.call(name, request)["error_code"] for name, request in requests.items()}


def test_a_killed_rename_is_completed_by_the_next(n: MemberNode) -> None:
    topic, count = "shop.g", 40
    contract(n, topic, retry=["1h"])
    place(n, topic, 0)
    fail(n, topic, "dead.pay-h", *range(count))
    fail(n, topic, "retry-1.pay-h", *range(count))
    commit(n, "pay-h", topic, 1)  # it skips no retry, because the topic does not have their records

    def stored(name: str) -> int:
        status, body = send(n, None, "GET", f"/v1/topics/{name}/partitions")
        return int(body["items"][0].get("high_watermark") or 0) if status == 200 else 0

    for name in "shop.g.dead.pay-h2", "shop.g.retry-1.pay-h2":
        with subprocess.Popen([BINARY, "group", "rename", "pay-h", "pay-h2"], stdout=subprocess.DEVNULL,
                              env={"WRIT_SERVER": n.me["admin"], "WRIT_TOKEN": BOB}) as run:
            deadline = time.monotonic() + 60
            while run.poll() is None and stored(name) == 0:
                assert time.monotonic() < deadline
            run.send_signal(signal.SIGKILL)
        if run.returncode == 0:  # the command was faster than this loop
            break
        said = writ(n, "group", "rename", "pay-h", "pay-h3", by=BOB, code=1)
        if "there is no group" in said:  # it was killed after its last step
            break
        assert "repeat it first" in said, said
        assert join_errors(n, "pay-h", topic) == {INVALID_GROUP_ID}
    writ(n, "group", "rename", "pay-h", "pay-h2", by=BOB)
    moved = [unread(n, "pay-h2", f"{topic}.{part}.pay-h2") for part in ("dead", "retry-1")]
    assert moved == [list(range(count))] * 2, moved
    assert offsets(n, "pay-h2") == {topic: 1} and offsets(n, "pay-h") == {}
    assert INVALID_GROUP_ID not in join_errors(n, "pay-h", topic)


def shorten_session(n: Any, group: str, *more: Any) -> None:
    """The group's HTTP workers then count as stopped after a second."""
    settings = [{"name": name, "config_operation": 0, "value": value}
                for name, value in (("share.session.timeout.ms", "1000"), ("share.heartbeat.interval.ms", "200"), *more)]
    with Client(n, "ada") as ada:
        ada.call("IncrementalAlterConfigs", {"resources": [{"resource_type": GROUP_RESOURCE, "resource_name": group, "configs": settings}]})


def test_a_group_is_deleted_only_when_its_http_workers_have_stopped(n: MemberNode) -> None:
    topic = "shop.workers"
    contract(n, topic, retry=["1h"])
    place(n, topic, 0)
    settle(n, topic, "pay-running", "acknowledge", take(n, topic, "pay-running")[0])
    status, problem = send(n, None, "DELETE", "/v1/groups/pay-running")[:2]
    assert (status, problem["code"]) == (409, "group.not-empty") and 0 < problem["wait_ms"] <= 45000, problem
    assert "HTTP workers" in writ(n, "group", "reset", "pay-running", "--delete", "--execute", by=BOB, code=1)
    assert not take(n, topic, "pay-running")

    shorten_session(n, "pay-stopped")
    settle(n, topic, "pay-stopped", "acknowledge", take(n, topic, "pay-stopped")[0])
    assert "Deleted" in writ(n, "delete", "group", "pay-stopped", by=BOB)


def test_a_rename_moves_a_queue(n: MemberNode) -> None:
    topic = "shop.h"
    contract(n, topic, retry=["1h", "1h"])
    place(n, topic, 0, 1, 2, 3)
    shorten_session(n, "pay-i", ("share.ordering", "none"), ("share.record.lock.duration.ms", "600000"))
    got = take(n, topic, "pay-i")
    settle(n, topic, "pay-i", "acknowledge", got[0])
    settle(n, topic, "pay-i", "release", got[1])
    settle(n, topic, "pay-i", "reject", got[2])
    assert "take or hold records" in writ(n, "group", "rename", "pay-i", "pay-i2", by=BOB, code=1)
    settle(n, topic, "pay-i", "acknowledge", got[3])
    place(n, topic, 4)

    assert "1 waiting retry and 1 dead letter" in writ(n, "group", "rename", "pay-i", "pay-i2", by=BOB)
    assert send(n, None, "GET", "/v1/groups/pay-i")[0] == 404
    assert records(n, "shop.h.dead.pay-i2")[0]["__dlq.errors.group"] == "pay-i2"
    assert is_audited(n, "group.configure", "pay-i2", "share.ordering")
    assert list(take(n, topic, "pay-i2")) == [4]
    writ(n, "group", "records", "pay-i2", "--topic", topic, "--retry", "all", by=BOB)
    writ(n, "redrive", topic, "--group", "pay-i2", by=BOB)
    assert {number: item["attempt"] for number, item in take(n, topic, "pay-i2").items()} == {1: 2, 2: 1}


def test_a_rename_moves_the_copies_that_a_queue_delivers(n: MemberNode) -> None:
    topic = "shop.i"
    contract(n, topic, retry=["1h"])
    place(n, topic, 0, 1)
    shorten_session(n, "pay-j")
    settle(n, topic, "pay-j", "reject", *take(n, topic, "pay-j").values())
    wait(lambda: send(n, None, "GET", "/v1/topics/shop.i.dead.pay-j")[0] == 200 and len(records(n, "shop.i.dead.pay-j")) == 2)
    writ(n, "topic", "cut", topic, "--before", "end", "--accept", "loses-records")
    writ(n, "redrive", topic, "--group", "pay-j", by=BOB)
    writ(n, "group", "rename", "pay-j", "pay-j2", by=BOB)
    got: dict[int, Any] = {}
    wait(lambda: got.update(take(n, topic, "pay-j2")) or sorted(got) == [0, 1])
    assert send(n, None, "GET", "/v1/groups/pay-j")[0] == 404


if __name__ == "__main__":
    main(sys.modules[__name__])
