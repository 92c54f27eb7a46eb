"""The status, metrics and alarms of links, and the commands that move their topics."""
import contextlib
import json
import sys
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

from manual.pages_operations import environment, typed
from suites import suite
from support.examples import example
from support.link_node import LinkCluster, LinkNode
from support.raw_client import Client, Transactions

from node import main, wait

CASE_DEFAULTS = suite("gate")


def writ(n: LinkNode, *words: str, code: int = 0) -> str:
    """Returns the standard output, followed by the standard error if the command is to fail."""
    done = n.command(*words, code=code)
    return done.stdout + (done.stderr if code else "")


def status(n: LinkNode, link: str) -> Any:
    return n.http("GET", f"/v1/links/{link}/status")[1]


def topic(n: LinkNode, name: str) -> Any:
    """Each link has the topics that begin with its name."""
    return {t["name"]: t for t in status(n, name.split(".", 1)[0])["topics"]}[name]


def follow(source: LinkNode, n: LinkNode, link: str, *names: str) -> None:
    for name in names:
        source.produce(name, ["a", "b"], "-p", "0", "-X", "batch.num.messages=1")
    document = {"source": {"kind": "kafka", "servers": [source.kafka], "tls": "off"}, "topics": [f"{link}.*"]}
    n.change("PUT", f"/v1/links/{link}", document, (201,))
    wait(lambda: all(topic(n, name)["lag_records"] == 0 for name in names), seen=lambda: status(n, link))


def recreate(source: LinkNode, name: str, values: list[str]) -> None:
    writ(source, "delete", "topic", name, "--now", "--accept", "loses-records")
    source.produce(name, values)


def alarms(n: LinkNode, link: str) -> str:
    return "\n".join(text for text in n.http("GET", "/v1/status")[1]["alarms"] if text.endswith(f"link status {link}"))


def metrics(n: LinkNode) -> str:
    return str(n.http("GET", "/metrics")[1])


def commit(n: LinkNode, group: str, name: str, offset: int, *flags: str) -> None:
    writ(n, "group", "reset", group, "--topic", name, "--to", str(offset), "--execute", *flags)


@contextlib.contextmanager
def shared() -> Iterator[tuple[LinkNode, LinkNode]]:
    with LinkNode() as source, LinkNode() as n:
        assert "writ_link_lag" not in metrics(n)
        assert writ(n, "link", "status") == "There are no links.\n"
        yield source, n


def test_a_healthy_link(source: LinkNode, n: LinkNode) -> None:
    follow(source, n, "well", "well.t")
    assert json.loads(writ(n, "link", "status", "well", "-o", "json"))["health"]["state"] == "ok"
    assert "well" in [link["name"] for link in json.loads(writ(n, "link", "status", "-o", "json"))]
    assert source.kafka in writ(n, "link", "list")
    assert "well.t  following" in writ(n, "describe", "link", "well")
    assert "state: following" in writ(n, "describe", "topic", "well.t")
    wait(lambda: 'writ_link_lag_records{link="well",topic="well.t"} 0\n' in metrics(n))
    assert 'writ_link_copied_records_total{link="well"} 2\n' in metrics(n)
    assert not alarms(n, "well")

    commit(n, "returned", "well.t", 1)
    commit(source, "returned", "well.t", 2)
    writ(n, "delete", "group", "returned")
    wait(lambda: n.position("returned", "well.t") == 2)

    token = writ(n, "token", "add", "team", "--role", "owner", "--prefix", "other.").strip()
    for query in ("", "?scope=node"):
        assert n.http("GET", f"/v1/links/well/status{query}", token=False, headers={"Authorization": f"Bearer {token}"})[0] in (403, 404)
    writ(n, "link", "status", "none", code=1)
    writ(n, "link", "secret", "well", code=2)
    writ(n, "link", "promote", "well", code=2)
    writ(n, "link", "resync", "well", code=2)
    assert "matches other" in writ(n, "link", "promote", "well", "--accept", "source-writable", "--topic", "other", code=1)
    assert "only a promoted" in writ(n, "link", "revert", "well", "--topic", "well.t", "--dry-run", code=1)
    assert "has been promoted" in writ(n, "link", "revert", "well", "--topic", "*", code=1)
    assert "well.t" in writ(n, "link", "promote", "well", "--accept", "source-writable", "--topic", "*", "--dry-run")
    assert topic(n, "well.t")["state"] == "following"


def test_promotion_and_late_writes(source: LinkNode, n: LinkNode) -> None:
    follow(source, n, "late", "late.t")
    assert "given up" in writ(n, "link", "promote", "late", "--accept", "source-writable", "--topic", "*", "--timeout", "1s", code=1)  # it takes 2 s
    for _ in range(2):
        assert json.loads(writ(n, "link", "promote", "late", "--accept", "source-writable", "--topic", "*", "-o", "json"))[0]["state"] == "promoted"
    source.produce("late.t", ["c"])
    wait(lambda: "1 promoted topic" in alarms(n, "late"))
    assert 'writ_link_topic_fault{link="late",topic="late.t",code="link.written"} 1' in metrics(n)
    writ(n, "status", "--check", code=1)
    assert "after the promotion" in writ(n, "link", "revert", "late", "--topic", "*", code=1)
    writ(n, "delete", "link", "late")
    wait(lambda: not alarms(n, "late") and 'link="late"' not in metrics(n))


def test_what_a_revert_leaves_behind(source: LinkNode, n: LinkNode) -> None:
    follow(source, n, "back", "back.t", "back.app-counts-changelog")
    writ(n, "link", "promote", "back", "--accept", "source-writable", "--topic", "*", "--timeout", "2m")
    revert = ("link", "revert", "back", "--topic", "back.*", "--topic", "*")
    for group in ("back-selected", "back-other"):
        commit(n, group, "back.t", 1)
    assert not n.command("link", "revert", "back", "--topic", "back.t", "--dry-run").stderr
    (warning,) = n.command(*revert, "--dry-run").stderr.splitlines()
    assert "back.app-counts-changelog" in warning and "delete the state directory" in warning, warning
    document = {"source": {"kind": "kafka", "servers": [source.kafka], "tls": "off"}, "topics": ["back.*"]}
    n.change("PUT", "/v1/links/back", {**document, "groups": ["back-s*"]})
    n.produce("back.new", ["a"])
    for cluster in (source, n):
        writ(cluster, "group", "reset", "back-share", "--share", "--topic", "back.t", "--to", "earliest", "--execute")
    findings = n.change("POST", "/v1/links/back/check", {})["findings"]
    assert any(f["code"] == "link.share-group" and "back-share" in f["detail"] for f in findings), findings
    warnings = [line for line in n.command(*revert).stderr.splitlines() if "warning" in line]
    assert len(warnings) == 4 and "back.new is not" in warnings[0], warnings
    for words in ("back-other reads back.t, but is not among", "back-share reads back.t, but is a share group"):
        assert any(words in line for line in warnings), warnings

    writ(n, "delete", "link", "back")
    n.change("PUT", "/v1/links/back", document, (201,))
    wait(lambda: "link.taken" in str(status(n, "back")), seen=lambda: status(n, "back"))
    assert "earlier link" in writ(n, "link", "promote", "back", "--accept", "source-writable", "--topic", "*", code=1)
    writ(n, "delete", "topic", "back.t", "--now", "--accept", "loses-records")
    wait(lambda: topic(n, "back.t")["lag_records"] == 0, seen=lambda: status(n, "back"))


def test_a_promotion_that_waits(source: LinkNode, n: LinkNode) -> None:
    follow(source, n, "slow", "slow.t")
    commit(source, "app", "slow.t", 1)
    with Client(source) as client, ThreadPoolExecutor() as pool:
        unfinished = Transactions(client, "slow")
        unfinished.offset("app", "slow.t", 2)
        promotion = pool.submit(writ, n, "link", "promote", "slow", "--accept", "source-writable", "--topic", "*", "--timeout", "90s", code=1)
        wait(lambda: topic(n, "slow.t")["state"] != "following")
        source.produce("slow.new", ["a"])
        wait(lambda: "slow.new" in str(status(n, "slow")))
        wait(lambda: "the group app has offsets of slow.t" in str(topic(n, "slow.t")["waiting"]), seen=lambda: status(n, "slow"))
        unfinished.end()
        assert "slow.new is new at the source" in promotion.result()
    assert (topic(n, "slow.t")["state"], n.position("app", "slow.t")) == ("promoted", 2)
    recreate(source, "slow.t", ["x"])
    wait(lambda: topic(n, "slow.t")["problem"] and topic(n, "slow.t")["problem"]["code"] == "link.written")
    assert "offset 0)" in topic(n, "slow.t")["problem"]["detail"]


def test_a_promotion_needs_the_settings() -> None:
    with LinkNode() as source, LinkNode() as n:
        follow(source, n, "old", "old.t")
        grant = {"kind": "Grant", "name": "copy", "principals": ["anonymous"], "topics": ["*"], "operations": ["read"]}
        source.command("apply", "-f", "-", stdin=json.dumps(grant))
        writ(source, "access", "on", "--accept", "no-administrator")
        n.change("POST", "/v1/links/old/promote", {"accept": ["source-writable"], "topics": ["*"]})
        wait(lambda: "DescribeConfigs" in str(topic(n, "old.t")["waiting"]), seen=lambda: status(n, "old"))
        assert topic(n, "old.t")["state"] == "promoting"


def test_a_topic_that_cannot_be_linked(source: LinkNode, n: LinkNode) -> None:
    for cluster in (source, n):
        cluster.produce("own.t", ["x"])
    follow(source, n, "own", "own.u")
    wait(lambda: topic(n, "own.t")["state"] == "absent")
    assert status(n, "own")["lag_records"] is None
    assert "own.t is not being copied" in writ(n, "link", "promote", "own", "--accept", "source-writable", "--topic", "*", code=1)


def test_resync(source: LinkNode, n: LinkNode) -> None:
    follow(source, n, "re", "re.new", "re.same", "re.other")
    commit(source, "there", "re.same", 1)
    wait(lambda: n.position("there", "re.same") == 1)
    for name in ("re.new", "re.same"):
        commit(n, "here", name, 2)
    commit(n, "jobs", "re.same", 1, "--share")
    recreate(source, "re.new", ["x", "y", "z"])
    wait(lambda: "stopped copying 1 topic" in alarms(n, "re"))
    assert "link.recreated" in writ(n, "link", "status", "re")

    backup, saved = Path(n.base, "backup"), Path(n.base, "saved")
    writ(n, "backup", str(backup), "--topic", "re.other")
    before = {path: path.read_bytes() for path in backup.rglob("*.json")}
    assert "already has a backup" in writ(n, "link", "resync", "re", "--save", str(backup), code=1)
    assert before == {path: path.read_bytes() for path in backup.rglob("*.json")}
    assert n.consume("re.new") == ["a", "b"]

    done = json.loads(writ(n, "link", "resync", "re", "--topic", "re.*", "--topic", "re.same", "--save", str(saved), "-o", "json"))
    assert sorted(done["topics"]) == ["re.new", "re.same"]
    assert [(p["group"], p["topic"], p["outcome"]) for p in done["positions"]] == [
        ("here", "re.new", "invalid"), ("here", "re.same", "kept"), ("jobs", "re.same", "kept")], done
    assert (n.position("here", "re.new"), n.position("here", "re.same")) == (-1, 2)
    commit(source, "there", "re.same", 2)
    wait(lambda: n.position("there", "re.same") == 2 and n.consume("re.new") == ["x", "y", "z"] and not alarms(n, "re"))
    with LinkNode() as other:
        writ(other, "restore", str(saved), "--topic", "re.new")
        writ(other, "restore", "--open")
        assert other.consume("re.new") == ["a", "b"]


def test_the_manual() -> None:
    """The steps that need Kafka's tools are run by tests/clients/links/guide.py."""
    with LinkNode("--set", "listener=outside=127.0.0.1:0 login=scram-sha-512") as source, LinkNode() as n, ThreadPoolExecutor() as pool:
        page = "docs/how-to/migrate-from-kafka.md"

        def step(*names: str) -> str:
            print(output := typed("".join(example(page, name) for name in names), n.base, **environment(n)))
            return str(output)

        def await_copy() -> None:
            wait(lambda: status(n, "old")["lag_records"] == 0 and status(n, "old")["health"]["state"] == "ok", seen=lambda: status(n, "old"))

        source.produce("orders.paid", ["a"])
        Path(n.base, "password.txt").write_text("a long password\n", "utf-8")
        writ(source, "user", "add", "mover", "--password-file", f"{n.base}/password.txt")
        for cluster in (source, n):
            cluster.change("PUT", "/v1/grants/all", {"principals": ["mover", "anonymous"], "role": "administrator"}, (201,))
            writ(cluster, "access", "on")
        address = next(one["address"] for one in source.http("GET", "/v1/status")[1]["listeners"] if one["name"] == "outside")
        source.change("PUT", "/v1/grants/readers", {"principals": ["billing"], "operations": ["read"], "topics": ["orders.*"]}, (201,))
        text = example(page, "link").replace("kafka-1:9093", address).replace("{ ca: ./kafka-ca.pem }", "off")
        Path(n.base, "link.yaml").write_text(text.replace("https://registry:8081", source.me["admin"]), "utf-8")
        step("create-link")
        await_copy()
        assert "healthy" in step("status")
        assert "orders.paid" in step("applications")
        step("draft-contracts")
        schema = source.change("POST", "/subjects/late/versions", {"schema": '"string"'})["id"]
        early = pool.submit(n.produce, "orders.paid", ["b"], "-X", "message.timeout.ms=110000")
        step("promote", "promote-rest")
        early.result()
        assert n.http("GET", f"/schemas/ids/{schema}")[0] == 200
        commit(n, "billing", "orders.paid", 1)
        assert "schemas are not copied back" in step("revert")
        step("resync")
        commit(source, "billing", "orders.paid", 2)
        wait(lambda: n.position("billing", "orders.paid") == 2)  # it has moved back, so it follows the source again
        assert "backup.complete" not in [entry["action"] for entry in n.http("GET", "/v1/audit")[1]["items"]]
        step("promote-rest")
        assert source.consume("orders.paid") == n.consume("orders.paid") == ["a", "b"]
        assert "writ delete link old" in step("check-source", "delete-link")
        wait(lambda: "writ_link_lag" not in metrics(n))


@suite("soak")
def test_cluster_with_unknown_lag() -> None:
    with LinkNode() as source, LinkCluster("--set", "default-replicas=1") as c:
        follow(source, c, "old", "old.t")
        leader = c.partition("old.t")["leader"]
        c.call("kill", str(leader))
        for reason in ("", "has no leader"):
            wait(lambda reason=reason: reason in topic(c, "old.t")["unknown"])
            now = status(c, "old")
            assert (now["lag_seconds"], now["lag_records"], now["missing"]) == (None, None, [leader]), now
            assert now["health"]["state"] != "ok"
        assert "following  unknown" in writ(c, "link", "status", "old")
        c.call("start", str(leader), "--wait")
        source.kill()
        wait(lambda: "link.unreachable" in writ(c, "link", "status", "old"))
        writ(c, "link", "promote", "old", "--topic", "*", "--accept", "loses-records")
        c.produce("old.t", ["c"])


if __name__ == "__main__":
    main(sys.modules[__name__])
