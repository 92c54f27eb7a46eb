"""writ redrive --where, --set and --discard resolve each selected record once, and leave the others where they are."""
import concurrent.futures
import contextlib
import itertools
import json
import os
import random
import re
import signal
import socket
import socketserver
import subprocess
import sys
import threading
import time
from collections.abc import Callable, Iterator
from typing import Any

from suites import suite
from support.command_line import apply, token, writ
from support.events_node import EventsNode
from support.events_worker import report, take, take_exactly
from support.raw_client import Client
from support.site_proxy import Balancer, carry
from support.standby_node import SiteNode, pair
from support.team_member import MEMBER, MemberNode
from support.users import user, writ_as

import node

CASE_DEFAULTS = suite("gate")
JOBS = "shop.jobs"
QUARANTINE, DEAD, RETRY = f"{JOBS}.quarantine", f"{JOBS}.dead.mail", f"{JOBS}.retry-1.mail"
FLAGS = ("--set", "groups-partitions=3")
OWNERS = ({"kind": "Team", "name": "shop"},
          {"kind": "Producer", "name": "shop", "team": "shop", "topics": [JOBS], "principals": ["anonymous", "admin"]})
CORRECT = ("--set", '/currency="EUR"')
ACCEPT = ("--accept", "loses-records")
CLAIMANT = 2 ** 62 + 7
METADATA = 3


def jobs(**fields: Any) -> dict[str, Any]:
    schema = {"type": "object", "properties": {"n": {"type": "integer"}, "currency": {"enum": ["EUR", "USD"]}}, "required": ["currency"]}
    return {"kind": "Topic", "name": JOBS, "team": "shop", "partitions": 1, "mode": "quarantine",
            "value": {"format": "json", "schema": schema}, **fields}


def fill(n: node.Node, numbers: range, topic: str = JOBS, *words: str, **members: Any) -> None:
    n.produce(topic, [f"k{i}|" + json.dumps({"n": i, **members}) for i in numbers], "-K", "|", *words)


def read(n: node.Node, topic: str) -> list[dict[str, Any]]:
    return [json.loads(line) for line in writ(n, "read", topic, "--from", "start", "-o", "json").splitlines() if line.startswith("{")]


def numbers(n: node.Node, topic: str) -> list[int]:
    """As a Kafka client gets them."""
    return sorted(json.loads(value)["n"] for value in n.consume(topic))


def headers(record: dict[str, Any]) -> dict[str, str]:
    return {h["name"]: h["value"] for h in record["headers"]}


def redrive(n: node.Node, *words: str, code: int = 0) -> dict[str, Any]:
    printed = writ(n, "redrive", JOBS, "-o", "json", *words, code=code)
    result: dict[str, Any] = json.JSONDecoder().raw_decode(printed[printed.index("{"):])[0]
    return {name: count for name, count in result.items() if type(count) is int and count}


def quarantined(n: node.Node) -> int:
    found = re.search(rf'^writ_quarantine_records{{topic="{JOBS}"}} (\d+)', n.http("GET", "/metrics")[1], re.MULTILINE)
    return int(found[1]) if found else -1


def dead_letters(n: node.Node) -> int:
    return int(n.http("GET", "/v1/activity/dead-letters")[1]["records"])


def audited(n: node.Node, action: str, count: str) -> int:
    return sum(int(found) for found in re.findall(rf'"{count}": ?(\d+)', writ(n, "audit", "--action", action, "-o", "json")))


def test_the_quarantine() -> None:
    with node.Node() as n:
        apply(n, *OWNERS, jobs())
        fill(n, range(10))
        before = read(n, QUARANTINE)
        odd = ("--where", "value.n % 2 == 1")
        assert redrive(n, *odd, *CORRECT, "--dry-run") == {"accepted": 5, "corrected": 5, "unselected": 5}
        assert redrive(n, *odd, "--set", '/currency="XXX"', code=1) == {"refused": 5, "unselected": 5}
        assert read(n, QUARANTINE) == before and read(n, JOBS) == []

        assert redrive(n, *odd, "--set", '/currency=value.n == 3 ? "XXX" : "EUR"', code=1) == {
            "accepted": 4, "corrected": 4, "refused": 1, "unselected": 5}
        assert redrive(n, *odd, *CORRECT) == {"accepted": 1, "corrected": 1, "unselected": 5}
        assert read(n, QUARANTINE) == before[::2] and numbers(n, QUARANTINE) == [0, 2, 4, 6, 8]
        assert headers(read(n, JOBS)[0]) == {"writ-original": f"{QUARANTINE}/0/1", "writ-corrected-by": "admin"}
        node.wait(lambda: quarantined(n) == 5)
        assert n.http("GET", "/v1/activity/quarantines")[1]["items"] == [{"name": QUARANTINE, "records": 5, "accuracy": "exact"}]
        assert n.http("GET", f"/v1/topics/{JOBS}/count")[1] == {"name": JOBS, "records": 5, "accuracy": "exact"}  # of 15 offsets

        assert "loses-records" in writ(n, "redrive", JOBS, "--where", 'key == "k4"', "--discard", code=1)
        assert redrive(n, "--where", 'key in ["k0", "k4"]', "--discard", *ACCEPT) == {"discarded": 2, "unselected": 3}
        assert numbers(n, QUARANTINE) == [2, 6, 8]
        n.kill()
        n.start()
        apply(n, jobs(value={"format": "json", "schema": {"type": "object"}, "compatibility": "NONE"}))
        assert redrive(n) == {"accepted": 3}
        assert numbers(n, JOBS) == [1, 2, 3, 5, 6, 7, 8, 9] and read(n, QUARANTINE) == []
        assert [audited(n, "redrive.step", "corrected"), audited(n, "redrive.step", "redriven"),
                audited(n, "redrive.discard", "discarded")] == [5, 3, 2]


def test_the_dead_letters_of_a_consumer_group() -> None:
    with node.Node(*FLAGS) as n:
        apply(n, *OWNERS, jobs(retry=["100ms"]))
        fill(n, range(6), DEAD, "-H", "writ-retry-reason=bad release")
        n.kcat("-L", "-t", RETRY)
        fill(n, range(9, 10), RETRY, "-H", "writ-retry-reason=slow", currency="USD")
        assert redrive(n, "--group", "mail", "--where", "value.n in [1, 4]", *CORRECT) == {"accepted": 2, "corrected": 2, "unselected": 4}
        assert redrive(n, "--group", "mail", "--where", "value.n == 2", "--set", '/currency="XXX"', code=1)["refused"] == 1
        assert [record["offset"] for record in read(n, DEAD)] == [0, 2, 3, 5] and dead_letters(n) == 4
        assert redrive(n, "--group", "mail", "--discard", *ACCEPT) == {"discarded": 4}
        assert dead_letters(n) == 0 and read(n, JOBS) == []
        node.wait(lambda: numbers(n, RETRY) == [1, 4, 9])
        node.wait(lambda: "ALARM" not in writ(n, "status"))


def reject_all(n: EventsNode, count: int, **member: Any) -> None:
    assert report(n, "mail", "reject", take_exactly(n, "mail", count, **member), **member).status < 300
    node.wait(lambda: dead_letters(n) >= count)


def test_the_dead_letters_of_a_queue() -> None:
    """The topic still has the records, and the group gets the corrected ones in their place."""
    with EventsNode(*FLAGS) as n:
        apply(n, *OWNERS, jobs())
        assert take(n, "mail") == take(n, "print") == []
        fill(n, range(4), currency="USD")
        reject_all(n, 4)
        group, wrong = ("--group", "mail"), ("--set", '/currency="XXX"')
        assert redrive(n, *group, *wrong, "--dry-run") == {"refused": 4}
        assert n.http("GET", f"/v1/topics/{RETRY}")[0] == 404
        assert redrive(n, *group, *wrong, code=1) == {"refused": 4}
        assert redrive(n, *group, "--where", "value.n == 1", *CORRECT)["corrected"] == 1
        assert redrive(n, *group, "--where", "value.n == 2") == {"accepted": 1, "unselected": 2}
        n.kill()
        n.start()
        items = take_exactly(n, "mail", 2)
        assert [(item["offset"], item["value"]["currency"]) for item in items] == [(1, "EUR"), (2, "USD")], items
        assert {item["value"]["currency"] for item in take_exactly(n, "print", 4)} == {"USD"}

        # A corrected record that fails again stays corrected.
        assert report(n, "mail", "reject", items).status < 300
        node.wait(lambda: dead_letters(n) == 4)
        letters = [letter["value"] for letter in read(n, DEAD)]
        assert redrive(n, *group) == {"accepted": 4}
        again = sorted((item["offset"], item["value"]["currency"]) for item in take_exactly(n, "mail", 4))
        assert again == [(0, "USD"), (1, "EUR"), (2, "USD"), (3, "USD")], (again, letters)
        assert take(n, "mail") == [] and dead_letters(n) == 0


def test_an_older_record_does_not_replace_a_selected_one() -> None:
    with node.Node() as n:
        apply(n, *OWNERS, jobs(retention={"cleanup": "compact"}, key={"format": "string"}))
        n.produce(JOBS, ['a|{"n": 1}', 'a|{"n": 2}', 'b|{"n": 3}', 'b|{"n": 4}', 'c|{"n": 5}', 'c|{"n": 6, "currency": "USD"}'], "-K", "|")
        assert redrive(n, "--where", "value.n in [2, 3]", *CORRECT)["accepted"] == 2
        assert redrive(n, *CORRECT) == {"accepted": 1, "corrected": 1, "superseded": 2}
        assert {record["key"]: record["value"]["n"] for record in read(n, JOBS)} == {"a": 2, "b": 4, "c": 6}
        assert read(n, QUARANTINE) == []


def give_up(n: node.Node, line: str, offset: int | None) -> None:
    origin = () if offset is None else ("-H", f"writ-retry-origin={JOBS}/0/{offset}")
    n.produce(DEAD, [line], "-K", "|", "-H", "writ-retry-reason=bad release", *origin)


def test_a_consumer_group_gets_no_value_that_was_replaced() -> None:
    lines = [f"{key}|" + json.dumps({"n": i, "currency": "USD"}) for i, key in enumerate("abcdad")]
    for fields in {"event": "change"}, {"retention": {"cleanup": "compact"}}:
        with node.Node(*FLAGS) as n:
            apply(n, *OWNERS, jobs(retry=["100ms"], key={"format": "string"}, **fields))
            n.produce(JOBS, lines, "-K", "|")
            for line, offset in zip(lines, (0, 1, None, None)):
                give_up(n, line, offset)
            n.kcat("-L", "-t", RETRY)
            group, kept = ("--group", "mail"), {"kept": 1} if "event" in fields else {}
            counts = {"accepted": 2, "refused": 1, "superseded": 1, **kept}
            assert redrive(n, *group, *CORRECT, "--dry-run") == {**counts, "corrected": 2}
            assert redrive(n, *group, code=1) == counts
            node.wait(lambda: numbers(n, RETRY) == [1, 2])
            assert numbers(n, DEAD) == ([0, 3] if kept else [3])
            assert redrive(n, *group, "--overwrite") == {"accepted": 1 + len(kept)}


def claim(n: node.Node, serial: int, epoch: int, offsets: str) -> int:
    """What a run does before it sends a batch."""
    step = {"partition": 0, "serial": serial, "history": 0, "start": 0, "resolves": "", "records": 0, "corrected": False,
            "producer_id": CLAIMANT, "epoch": epoch, "destination": 0, "for_queue": False, "claims": offsets}
    return int(n.http("POST", f"/v1/topics/{JOBS}/redrive-steps", step)[0])


def test_a_batch_that_has_grown_past_the_limit_is_redriven() -> None:
    with node.Node() as n:
        apply(n, *OWNERS, jobs(retry=["100ms"]))
        fill(n, range(10_000), DEAD, "-X", "linger.ms=1000", "-H", "padding=" + "x" * 45, currency="EUR")
        assert redrive(n, "--group", "mail") == {"accepted": 10_000}


def test_the_claim_of_a_run_that_has_died() -> None:
    with node.Node() as n:
        apply(n, *OWNERS, jobs())
        fill(n, range(3))
        assert [claim(n, 0, 1, "1+2,"), claim(n, 0, 1, "0+1,"), claim(n, 1, 2, "1+,")] == [204, 409, 422]
        discard = {"partitions": [{"partition": 0, "history": 0, "offsets": "2+1,"}]}
        assert n.http("POST", f"/v1/topics/{JOBS}/discards?accept=loses-records", discard)[0] == 409
        assert redrive(n, *CORRECT)["corrected"] == 3
        assert numbers(n, JOBS) == [0, 1, 2]


def test_a_selection_leaves_what_a_killed_redrive_has_not_sent() -> None:
    with node.Node() as n:
        leave_valid_records(n, 3)
        assert claim(n, 0, 0, "") == 204
        assert redrive(n, "--where", "value.n == 1") == {"accepted": 1, "unselected": 2}
        assert numbers(n, JOBS) == [1] and numbers(n, QUARANTINE) == [0, 2]


def test_a_selection_finishes_what_a_killed_redrive_has_stored() -> None:
    """The redrive stops between storing its batch and deleting it, because it may not delete."""
    with MemberNode(*FLAGS) as n:
        leave_valid_records(n, 3)
        n.admit("shop")
        apply(n, {"kind": "Grant", "name": "no", "effect": "deny", "principals": [MEMBER], "operations": ["delete"], "topics": [QUARANTINE]})
        stopped = writ_as(n, user(MEMBER), "redrive", JOBS)
        assert stopped.returncode == 1 and len(read(n, JOBS)) == len(read(n, QUARANTINE)) == 3, stopped
        assert redrive(n, "--where", "value.n == 1") == {}
        assert len(read(n, JOBS)) == 3 and read(n, QUARANTINE) == []


def test_a_correction_over_http_resolves_its_original() -> None:
    with node.Node() as n:
        apply(n, *OWNERS, jobs())
        n.produce(JOBS, ['{"n": 0}', "not JSON"])
        body = {"where": "partition == 0 && offset == 1", "set": ['={"n": 1, "currency": "EUR"}']}
        path = "/v1/operations/" + str(n.change("POST", f"/v1/topics/{JOBS}/redrives", body, (202,))["id"])
        node.wait(lambda: n.http("GET", path)[1].get("result"), seen=lambda: n.http("GET", path)[1])
        assert numbers(n, JOBS) == [1] and numbers(n, QUARANTINE) == [0]


def test_a_member_needs_permissions_and_approvals() -> None:
    with MemberNode(*FLAGS) as n:
        apply(n, *OWNERS, jobs())
        fill(n, range(5))
        n.admit("shop")

        def run(*words: str) -> tuple[int, str]:
            done = writ_as(n, user(MEMBER), "redrive", JOBS, *words)
            return done.returncode, done.stdout + done.stderr
        denial = {"kind": "Grant", "name": "no", "effect": "deny", "principals": [MEMBER], "operations": ["write"], "topics": [JOBS]}
        apply(n, denial)
        assert run("--where", "value.n == 1", *CORRECT)[0] == 1 and read(n, JOBS) == []
        apply(n, {**denial, "principals": ["eve"]})
        assert run("--where", "value.n == 1", *CORRECT)[0] == 0, run("--where", "value.n == 1", *CORRECT)
        assert headers(read(n, JOBS)[0])["writ-corrected-by"] == MEMBER
        assert run("--where", "value.n == 2", "--discard", *ACCEPT)[0] == 0

        apply(n, {"kind": "Policy", "name": "shop", "prefix": "shop.", "owner": "shop", "deletion": {"approval": True}})
        code, printed = run("--where", "value.n >= 3", "--discard", *ACCEPT)
        assert code != 0 and "approv" in printed and len(read(n, QUARANTINE)) == 3, printed
        change = n.http("GET", "/v1/changes")[1]["items"][0]["id"]
        writ(n, "change", "accept", str(change), by=token(n, "second", "administrator"))
        assert [record["value"]["n"] for record in read(n, QUARANTINE)] == [0]


def start(n: node.Node, *words: str) -> "subprocess.Popen[str]":
    return subprocess.Popen([node.BINARY, "redrive", JOBS, *words, "--server", n.status["nodes"][0]["admin"]], text=True,
                            env=dict(os.environ, WRIT_TOKEN=n.status["token"]), stdout=subprocess.PIPE, stderr=subprocess.STDOUT)


def finish(run: "subprocess.Popen[str]") -> None:
    printed = run.communicate(timeout=300)[0]
    assert run.returncode == 0, printed


def leave_valid_records(n: node.Node, count: int, **fields: Any) -> None:
    """In batches of 20, and valid only afterwards, so that any kind of run can take them."""
    apply(n, *OWNERS, jobs(**fields))
    fill(n, range(count), JOBS, "-X", "batch.num.messages=20", pad="x" * 2000)
    apply(n, jobs(**fields, value={"format": "json", "schema": {"type": "object"}, "compatibility": "NONE"}))


RUNS = ((), CORRECT, ("--where", "value.n % 3 == 0", *CORRECT), ("--where", "value.n % 2 == 0"))


@suite("soak")
def test_concurrent_and_killed_runs_store_each_record_once() -> None:
    seed = random.randrange(10 ** 9)
    print("seed", seed)
    chance = random.Random(seed)
    with node.Node("--nodes", "3", *FLAGS) as c:
        leave_valid_records(c, 12000, replicas=3, partitions=2)
        for turn in range(8):
            runs = [start(c, *chance.choice(RUNS[2:] if turn < 3 else RUNS)) for _ in range(2)]
            time.sleep(chance.uniform(0.1, 0.7) + 2 * (turn % 2))  # the first 2 seconds pass before a claim is taken over
            runs[0].send_signal(chance.choice((signal.SIGKILL, signal.SIGINT)))
            if turn % 3 == 1:
                victim = str(turn // 3 + 1)
                c.call("kill", victim)
                c.call("start", victim, "--wait")
            runs[1].kill()
            for run in runs:
                run.communicate(timeout=300)
        for run in [start(c, *words) for words in RUNS]:
            finish(run)
        assert numbers(c, JOBS) == list(range(12000)) and numbers(c, QUARANTINE) == []


@suite("soak")
def test_a_run_outlasts_the_node_that_it_was_given() -> None:
    with node.Node("--nodes", "3", *FLAGS) as c:
        leave_valid_records(c, 12000, replicas=3, partitions=3)
        run = start(c, "--where", "value.n % 2 == 0", *CORRECT)
        node.wait(lambda: c.kcat("-C", "-t", JOBS, "-c", "1", "-q").stdout)
        c.call("kill", "1")
        finish(run)
        c.call("start", "1", "--wait")
        assert numbers(c, JOBS) == list(range(0, 12000, 2)) and numbers(c, QUARANTINE) == list(range(1, 12000, 2))


@suite("soak")
def test_no_race_replaces_a_newer_value() -> None:
    for words in RUNS[:2]:
        with node.Node() as n, concurrent.futures.ThreadPoolExecutor() as pool:
            leave_valid_records(n, 3000, retention={"cleanup": "compact"}, key={"format": "string"})
            keys = random.Random(1).sample(range(3000), 3000)
            run = start(n, *words)
            lines = [f"k{i}|" + json.dumps({"n": -1}) for i in keys]
            written = pool.submit(n.produce, JOBS, lines, "-K", "|", "-X", "batch.num.messages=2", "-X", "max.in.flight=1")
            finish(run)
            written.result()
            last = dict(line.split(" ", 1) for line in n.kcat("-C", "-e", "-q", "-t", JOBS, "-f", "%k %s\n").stdout.splitlines())
            assert [key for key, value in last.items() if json.loads(value)["n"] != -1] == []


@suite("soak")
def test_a_standby_and_a_backup_know_what_is_resolved() -> None:
    with pair(SiteNode, SiteNode, "--governance", "on", *FLAGS) as (a, b), node.Node(*FLAGS) as new:
        directory = os.path.join(a.base, "backup")
        apply(a, *OWNERS, jobs())
        fill(a, range(4))
        writ(a, "backup", directory)
        assert redrive(a, "--where", "value.n == 1", *CORRECT)["corrected"] == 1
        assert redrive(a, "--where", "value.n == 3", "--discard", *ACCEPT)["discarded"] == 1
        writ(a, "backup", directory)
        writ(new, "restore", directory)
        writ(new, "restore", "--open")
        a.switch_over(b)
        for n in b, new:
            fill(n, range(4, 6))
            assert numbers(n, QUARANTINE) == [0, 2, 4, 5], (n is new, read(n, QUARANTINE))
            assert redrive(n, *CORRECT)["corrected"] == 4
            assert numbers(n, JOBS) == [0, 1, 2, 4, 5]


@contextlib.contextmanager
def interposed(n: node.Node, action: Callable[[], object]) -> Iterator[str]:
    """A URL of the node, at which the action precedes a backup's second request for the catalogue, which follows its cut."""
    requests = itertools.count(1)

    def look(data: bytes) -> None:
        if data.startswith(b"GET /v1/restore/catalogue") and next(requests) == 2:
            action()

    class Relay(socketserver.BaseRequestHandler):
        def handle(self) -> None:
            with socket.create_connection(("127.0.0.1", int(n.status["nodes"][0]["admin"].rpartition(":")[2]))) as server:
                threading.Thread(target=carry, args=(self.request, server, look), daemon=True).start()
                carry(server, self.request, lambda _: None)

    with socketserver.ThreadingTCPServer(("127.0.0.1", 0), Relay) as relay:
        relay.daemon_threads = True
        threading.Thread(target=relay.serve_forever, daemon=True).start()
        try:
            yield f"http://127.0.0.1:{relay.server_address[1]}"
        finally:
            relay.shutdown()


def test_a_backup_during_a_redrive_loses_no_record() -> None:
    def back_up(name: str, selected: int) -> "subprocess.CompletedProcess[str]":
        with interposed(n, lambda: redrive(n, "--where", f"value.n == {selected}", *CORRECT)) as url:
            return subprocess.run([node.BINARY, "backup", os.path.join(n.base, name), "--server", url], text=True, capture_output=True,
                                  env=dict(os.environ, WRIT_TOKEN=n.status["token"]), timeout=120, check=False)

    with node.Node(*FLAGS) as n, node.Node(*FLAGS) as new:
        apply(n, *OWNERS, jobs())
        fill(n, range(4))
        redrive(n, "--where", "value.n == 1", *CORRECT)
        done = back_up("first", 3)
        assert done.returncode == 0 and numbers(n, JOBS) == [1, 3], done
        writ(new, "restore", os.path.join(n.base, "first"))
        writ(new, "restore", "--open")
        assert (numbers(new, JOBS), numbers(new, QUARANTINE)) == ([1], [0, 2, 3])

        done = back_up("second", 0)  # which the redrive deletes before it is saved
        assert done.returncode == 1 and "run it again" in done.stderr, done


@suite("soak")
def test_a_failover_lists_records_again_whose_copies_may_be_missing() -> None:
    def route(site: SiteNode) -> list[str]:
        balancer.targets = site.admin_urls()
        return ["http://" + balancer.address]

    with Balancer() as balancer, pair(SiteNode, SiteNode, "--governance", "on", *FLAGS, route=route, both_ways=False) as (a, b):
        apply(a, *OWNERS, jobs())
        fill(a, range(3))
        b.await_records(a, QUARANTINE)
        with Client(a) as client:  # the topic's ID follows its name
            balancer.stalled_topic = client.send(METADATA, 10, bytes(6)).partition(bytes([len(JOBS) + 1]) + JOBS.encode())[2][:16]
        assert redrive(a, "--where", "value.n == 1", *CORRECT)["corrected"] == 1
        node.wait(lambda: [record["offset"] for record in b.inspect(QUARANTINE)] == [0, 2])
        a.kill()
        b.fail_over()
        assert 1 not in numbers(b, JOBS) and numbers(b, QUARANTINE) == [0, 1, 2]
        assert redrive(b, *CORRECT)["corrected"] == 3


if __name__ == "__main__":
    node.main(sys.modules[__name__])
