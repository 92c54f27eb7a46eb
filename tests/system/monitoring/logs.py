"""writ logs and GET /v1/logs."""
import json
import os
import signal
import subprocess
import sys
import tempfile
import time
import urllib.request
from pathlib import Path

from faults import Faulty
from kafka import KafkaProducer
from suites import needs, suite
from support.ports import port_stem
from support.three_nodes import Cluster

import node

TRACE = "4bf92f3577b34da6a3ce929d0e0e4736"


def mark(c: Cluster, at: int, request_id: str) -> None:
    """Makes that node log one line."""
    c.asked = c.node(at)
    c.http("POST", "/v1/nothing", headers={"X-Request-Id": request_id})
    c.asked = None


def lines(c: Cluster, *words: str, at: int = 1) -> list[dict]:
    return json.loads(c.writ("logs", "-o", "json", *words, at=at).stdout)["items"]


def marks(items: list[dict]) -> list[str]:
    return [i["correlation_id"] for i in items if i.get("path") == "/v1/nothing"]


def pages(c: Cluster, query: str) -> list[dict]:
    items, cursor = [], ""
    while cursor is not None:
        page = c.at(2, "GET", f"/v1/logs?limit=7&{query}&cursor={cursor}")[1]
        items, cursor = items + page["items"], page["next"]
    return items


def check_search(c: Cluster) -> None:
    sent = [f"m{i}" for i in range(30)]
    for i, name in enumerate(sent):
        mark(c, i % 3 + 1, name)
    mark(c, 2, TRACE)
    node.wait(lambda: sorted(marks(lines(c))) == sorted([*sent, TRACE]))
    found = lines(c)
    assert [i["time"] for i in found] == sorted(i["time"] for i in found)
    assert marks(pages(c, "order=asc")) == marks(found) == marks(pages(c, "order=desc"))[::-1]
    assert marks(lines(c, "--node", "3")) == sent[2::3]
    assert marks(lines(c, "--request-id", "m1")) == ["m1"]
    assert marks(lines(c, "--correlation-id", f"00-{TRACE}-00f067aa0ba902b7-01")) == [TRACE]
    assert all(i["level"] in ("warn", "error") for i in lines(c, "--level", "warn"))
    since = found[len(found) // 2]["time"]
    later = [i for i in found if i["time"] >= since]
    assert lines(c, "--since", since)[:len(later)] == later
    assert len(lines(c, "--limit", "3")) == 3
    assert "node 2  info   main: api call method=POST" in c.writ("logs", "--request-id", "m1").stdout
    assert not [i for i in lines(c, "--level", "debug") if i.get("path") == "/v1/logs"]
    for query in ("level=loud", "node=x", "node=0", "since=now", "cursor=1", "limit=0"):
        assert c.http("GET", "/v1/logs?" + query)[0] == 400, query
    assert c.writ("logs", "--level", "loud", check=False).returncode == 2
    assert not c.http("GET", "/v1/topics")[1]["items"]


def check_roles(c: Cluster) -> None:
    for role, status in (("operator", 200), ("auditor", 200), ("viewer", 403), ("consumer", 403)):
        token = c.http("POST", "/v1/tokens", {"name": role, "role": role})[1]["token"]
        for query in ("", "?scope=node"):
            told = c.http("GET", "/v1/logs" + query, token=False, headers={"Authorization": "Bearer " + token})
            assert told[0] == status and (status == 403 or told[1]["items"]), (role, told)
    assert c.http("GET", "/v1/logs", token=False)[0] == 401


def test_three_nodes() -> None:
    with Cluster("--set", "log-level=debug") as c, tempfile.NamedTemporaryFile("r") as out:
        check_search(c)
        check_roles(c)
        with subprocess.Popen([node.BINARY, "logs", "--follow", "--since", "1h", "-o", "json", "--data", c.node(1)["data"]],
                              stdout=out, stderr=subprocess.DEVNULL) as following:
            try:
                for dying in (3, 2):  # the second leaves no quorum
                    mark(c, dying, f"last{dying}")
                    node.wait(lambda n=dying: marks(c.at(1, "GET", f"/v1/logs?scope=node&request_id=last{n}")[1]["items"]))
                    c.call("kill", str(dying))
                mark(c, 1, "alone")

                def followed() -> list[str]:
                    with open(out.name, encoding="utf-8") as f:
                        return marks([json.loads(line) for line in f if line.endswith("\n")])

                node.wait(lambda: {"last3", "last2", "alone"} <= set(followed()))
                assert len(followed()) == len(set(followed())) == 34
            finally:
                following.terminate()
        done = c.writ("logs", "--since", "1h", at=1)
        assert "=last3" in done.stdout and "=last2" in done.stdout and "node 2,3 is unreachable" in done.stderr, done.stderr
        os.kill(c.node(1)["pid"], signal.SIGKILL)
        with open(os.path.join(c.node(1)["data"], "recent-logs", "1.jsonl"), "a", encoding="utf-8") as f:
            f.write('{"seq":9000000000000000,"node":1,"time":"2026-01-01T00:00:00.000Z","level":"info","ro')
        c.call("start", "2")
        c.call("start", "1", "--wait")
        assert {"m0", "last2", "last3"} <= set(marks(lines(c)))


def is_running(pid: int) -> bool:
    try:
        return Path(f"/proc/{pid}/stat").read_text("utf-8").rsplit(") ", 1)[1][0] != "Z"
    except OSError:
        return False


@needs("idle machine")  # a dying node waits only briefly for its peer
def test_fatal_error_reaches_a_peer() -> None:
    """The peers are slow: they have not responded to the previous line when the node fails."""
    with Faulty("--nodes", "3", "--governance", "off") as c:
        peers = c.status["nodes"][1:]
        for topic in "tuv":
            c.produce(topic, ["kept"])
        led = next((t for t in "tuv" if c.http("GET", f"/v1/topics/{t}/partitions")[1]["items"][0]["leader"] == 1), "t")
        # Lines are copied once the new cluster's level has risen.
        node.wait(lambda: all(os.path.exists(os.path.join(p["data"], "recent-logs", "1.jsonl")) for p in peers))
        producer = KafkaProducer(bootstrap_servers=c.me["kafka"], acks="all", api_version=(2, 1), retries=100)
        producer.send(led, b"connected").get(60)
        # After 1.5 s a connection may time out, and then there is no peer to send to.
        end = time.monotonic() + 1.2
        for peer in peers:
            os.kill(peer["pid"], signal.SIGSTOP)
        c.http("POST", "/v1/nothing")
        c.fault(f"pwritev {os.path.basename(c.data)}/journal 5")
        producer.send(led, b"x")
        node.wait(lambda: "the node ends at once" in c.log() or time.monotonic() > end)
        if "the node ends at once" in c.log():
            node.wait(lambda: not is_running(c.pid()))
        for peer in peers:
            os.kill(peer["pid"], signal.SIGCONT)
        c.gone()
        producer.close(0)
        for peer in peers:
            node.wait(lambda peer=peer: "the node ends at once" in Path(peer["data"], "recent-logs", "1.jsonl").read_text("utf-8"))
        command = [node.BINARY, "logs", "--node", "1", "--level", "error", "--data", peers[0]["data"]]
        node.wait(lambda: "the node ends at once" in subprocess.run(command, capture_output=True, text=True, check=True).stdout)


@needs("idle machine")  # a dying node waits only briefly for its peer
def test_fatal_error_of_the_control_thread_reaches_a_peer() -> None:
    """That thread also sends the lines, and its loop does not run again."""
    with Faulty("--nodes", "3", "--governance", "off") as c:
        failing, peer = c.status["nodes"][:2]
        copy = Path(peer["data"], "recent-logs", "1.jsonl")
        node.wait(copy.exists)
        c.fault(f"fdatasync {os.path.basename(failing['data'])}/raft 5")
        subprocess.run([node.BINARY, "apply", "-f", "-", "--data", peer["data"]], input=b"{kind: Team, name: t}",
                       capture_output=True, timeout=120, check=False)
        node.wait(lambda: "the node ends at once" in copy.read_text("utf-8"), seen=c.log)


@suite("soak")
def test_unread_output_blocks_nothing() -> None:
    """Standard error is a pipe that nobody reads."""
    stem = port_stem()
    with tempfile.TemporaryDirectory() as data, subprocess.Popen(
            [node.BINARY, "serve", "--data", data, "--kafka-listen", f"127.0.0.1:{stem}1", "--admin-listen", f"127.0.0.1:{stem}2",
             "--log-level", "debug"], stderr=subprocess.PIPE) as p:
        def get(path: str) -> str:
            with urllib.request.urlopen(f"http://127.0.0.1:{stem}2{path}", timeout=60) as r:
                return r.read().decode()

        try:
            node.wait(lambda: get("/readyz"))
            node.wait(lambda: [get("/healthz") for _ in range(500)] and '{place="output"} 0\n' not in get("/metrics"), 300)
            told = subprocess.run([node.BINARY, "logs", "--data", data], capture_output=True, text=True, check=True)
            assert len(told.stdout.splitlines()) == 100 and "earlier lines" in told.stderr
            p.terminate()
            assert p.wait(60) == 0
        finally:
            p.kill()


if __name__ == "__main__":
    node.main(sys.modules[__name__])
