"""Thousands of documents in one apply: all or nothing, whoever dies meanwhile, and the cluster goes on."""
import concurrent.futures
import json
import sys
import threading
import time
import urllib.error
from typing import Any

from suites import suite
from support.three_nodes import Cluster

import node

MANY = 2000


def documents(count: int, note: str = "") -> list[dict[str, Any]]:
    """A team, a producer for clients that do not sign, and so many topics."""
    schema = {"type": "object", "required": ["id"], "properties": {"id": {"type": "integer"}}}
    return [{"kind": "Team", "name": "shop"},
            {"kind": "Producer", "name": "till", "team": "shop", "topics": ["shop.*"],
             "principals": ["anonymous"]}] + [
        {"kind": "Topic", "name": f"shop.topic-{i:05}", "team": "shop", "partitions": 1, "replicas": 3,
         "description": f"What happens in place {i}. {note}",
         "value": {"format": "json", "schema": {**schema, "title": f"place {i}"}}} for i in range(count)]


def apply(c: Cluster, wanted: list[dict[str, Any]], at: int | None = None) -> tuple[int, Any]:
    """(status, answer); 0 when the node that was asked has died."""
    try:
        status, told, _ = c.at(at or c.me["id"], "POST", "/v1/apply", {"documents": wanted})
    except (urllib.error.URLError, ConnectionError, TimeoutError, json.JSONDecodeError):
        return 0, None
    return status, told


def apply_at_last(c: Cluster, wanted: list[dict[str, Any]], at: int) -> tuple[int, Any]:
    """Asks again while controllers come and go, as a pipeline does."""
    end = time.monotonic() + 90
    while True:
        status, told = apply(c, wanted, at)
        if status not in (0, 503) or time.monotonic() > end:
            return status, told


def notes(c: Cluster) -> set[str]:
    """What the topics' descriptions end with, on all nodes; on each it is one, or none."""
    seen = set()
    for n in c.status["nodes"]:
        if n["state"] == "up":
            exported = c.at(n["id"], "GET", "/v1/catalogue")[1]["documents"]
            topics = [d for d in exported if d["kind"] == "Topic"]
            assert len(topics) in (0, MANY), len(topics)
            here = {d["description"].rsplit(". ", 1)[1] for d in topics}
            assert len(here) <= 1, here
            seen |= here
    return seen


@suite("gate")
def test_everybody_sees_all_of_it_or_nothing() -> None:
    """Readers ask all the time, and a producer goes on."""
    with Cluster("--governance", "on") as c:
        c.change("POST", "/v1/apply", {"documents": documents(1, "one")})
        node.wait(lambda: c.settled(3))
        c.asked = next(n for n in c.status["nodes"] if n["id"] != c.status["controller"])
        seen: set[int] = set()
        stop = threading.Event()

        def read() -> None:
            while not stop.is_set():
                for n in c.status["nodes"]:
                    exported = node.Node.http(c, "GET", "/v1/catalogue")[1]["documents"]
                    seen.add(len(exported))
                    time.sleep(0.02)
                assert n

        worker = threading.Thread(target=read)
        worker.start()
        try:
            told = c.change("POST", "/v1/apply", {"documents": documents(MANY, "all")})
            assert told["summary"]["created"] == MANY - 1, told["summary"]
        finally:
            stop.set()
            worker.join()
        assert seen <= {3, MANY + 2}, seen
        node.wait(lambda: c.settled(3))
        assert notes(c) == {"all"}
        c.produce(f"shop.topic-{MANY - 1:05}", ['{"id": 1}'])


@suite("soak")
def test_the_controller_dies_in_the_middle() -> None:
    """Again and again, a bit later each time: what was asked for is there as a whole, or not at all."""
    with Cluster("--governance", "on") as c:
        assert apply(c, documents(MANY, "0"))[0] == 200
        now = "0"
        for turn, after_s in enumerate((0.3, 0.8, 1.4, 2.0), 1):
            victim = c.status["controller"]
            asked = next(n["id"] for n in c.status["nodes"] if n["id"] != victim)
            with concurrent.futures.ThreadPoolExecutor(1) as pool:
                answer = pool.submit(apply, c, documents(MANY, str(turn)), asked)
                time.sleep(after_s)
                c.call("kill", str(victim))
                status, told = answer.result()
            # What comes after it is done: so whatever became of it, that is decided on every node.
            later = {"description": f"after {turn}", "contact": "a@b.c"}
            node.wait(lambda what=later: c.call("status") and c.at(c.me["id"], "PUT", "/v1/teams/after", what)[0] in (200, 201))
            node.wait(lambda: len(notes(c)) == 1)
            found = notes(c).pop()
            assert found == str(turn) if status == 200 else found in (now, str(turn)), (found, told)
            now = found
            c.call("start", str(victim), "--wait")
            node.wait(lambda: c.settled(3))
            assert notes(c) == {now}
        assert apply(c, documents(MANY, "last"))[0] == 200
        assert notes(c) == {"last"}


if __name__ == "__main__":
    node.main(sys.modules[__name__])
