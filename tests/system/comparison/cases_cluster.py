"""The state of a cluster in good and bad health, its membership, backups and repairs."""
import pathlib
import re
from typing import Any

import node
from comparison.shop import (
    LOSES,
    PRODUCER,
    TEAM,
    commit,
    open_shop,
    order,
    produce,
    topic,
)
from comparison.side import Side


def metrics_of(text: str) -> dict[str, Any]:
    """The type of each metric, and the names of its labels."""
    labels = {name: dict.fromkeys(re.findall(r'(\w+)="', rest)) for name, rest in re.findall(r"^(\w+)(.*)", text, re.MULTILINE)}
    return {"types": dict(re.findall(r"^# TYPE (\w+) (\w+)", text, re.MULTILINE)), "labels": labels}


def tables_of(saved: dict[str, Any]) -> dict[str, Any]:
    """The rows are a stored format, which the restore tests."""
    return saved | {"state": dict.fromkeys(unit["table"] for unit in saved["state"])}


def compare_health(s: Side, is_healthy: bool) -> None:
    s.query("status --check", fails=not is_healthy, until=bool)
    s.show("status", "status --health")
    s.get("/v1/status", "/v1/status/partitions", "/v1/cluster")


def one_node(s: Side) -> None:
    open_shop(s)
    for number in range(4):
        produce(s, "shop.orders", number)
    commit(s, "billing", "shop.orders", 1)
    compare_health(s, True)
    s.query(f"status --data {s.n.data}")
    s.get("/healthz", "/readyz", "/syncz", "/v1/histories")
    s.get("/metrics", shape=metrics_of)
    s.get("/v1/usage", "/v1/usage?team=shop")
    s.http("PUT /v1/teams/hr", {}, {"X-Request-Id": "request-1"})
    s.get("/v1/logs?request_id=request-1", until=lambda page: page["items"])
    s.show("logs --request-id request-1")
    s.run("topic elect shop.orders 0")
    s.http("POST /v1/topics/shop.orders/partitions/0/elect")


def findings(s: Side) -> None:
    finding = {"code": "producer.anonymous", "name": "web"}
    s.show("doctor")
    s.get("/v1/findings")
    s.run("doctor accept {code} {name} --reason small".format(**finding))
    s.show("doctor --accepted --finding {code}".format(**finding))
    s.run("doctor revoke {code} {name}".format(**finding))
    s.http("POST /v1/findings/accept", finding | {"reason": "small"})
    s.http("POST /v1/findings/revoke", finding)
    s.get("/v1/nodes/1/diagnostics", shape=dict.fromkeys)


def backups(s: Side) -> None:
    s.run("user add sam", new="password")
    s.run("token add reports --role viewer", new="token")
    queue = "/v1/topics/shop.orders/queues/workers"
    (taken,) = s.http(f"POST {queue}/take?wait=60s&lock=5m&from=earliest")["items"]
    s.http(f"POST {queue}/acknowledge", {"receipts": [taken["receipt"]]})
    s.run("backup saved")
    produce(s, "shop.orders", 4)
    s.run("backup saved")
    s.query("backup saved --verify", "restore saved --beside --dry-run")
    s.http("POST /v1/backups")
    secrets, catalogue = s.get("/v1/restore/users"), s.get("/v1/catalogue")
    state = s.get("/v1/restore/catalogue", shape=tables_of)["state"]
    original = s.n
    s.start("restored")
    s.run("restore saved --hold")
    s.get("/v1/restore/hold")
    s.http("DELETE /v1/restore/hold")
    s.show("read shop.orders", "describe group billing", "describe group workers", "export")
    s.http("POST /v1/restore", {"backup": "another", "clients_stay": True})
    compare_health(s, False)
    s.http("POST /v1/restore/users", {"users": secrets["users"]})
    s.http("POST /v1/restore/tokens", secrets["tokens"][0] | {"name": "other", "sha256": "01" * 32})
    s.http("POST /v1/restore/registry", {name: catalogue[name] for name in ("subjects", "schema_numbers") if name in catalogue})
    s.http("POST /v1/restore/catalogue", {"units": state, "dry_run": True, "clients_stay": True})
    s.http("DELETE /v1/restore")
    s.n = original


def damage_record(s: Side, number: int) -> None:
    value = order(number).encode()
    (segment,) = (path for path in pathlib.Path(s.n.data).glob("topics/*/*.log") if value in path.read_bytes())
    with segment.open("r+b") as file:
        file.seek(file.read().index(value))
        file.write(b"!")
    s.run("scrub --topic shop.orders", fails=True)


def damage(s: Side) -> None:
    for _ in range(2):  # afterwards, the journal has no copy of the records
        s.n.kill()
        s.n.start()
    s.await_leaders()
    s.run("scrub --topic shop.orders")
    damage_record(s, 1)
    compare_health(s, False)
    s.show("scrub --status", fails=True)
    s.get("/v1/damage")
    s.run("topic repair shop.orders 0 --from saved")
    damage_record(s, 2)
    s.run("topic skip shop.orders 0", fails=True)
    s.run(f"topic skip shop.orders 0 {LOSES}")
    damage_record(s, 0)
    s.http("DELETE /v1/damage?topic=shop.orders&partition=0&accept=loses-records")
    s.get("/v1/damage", until=lambda found: not found["nodes"][0]["ranges"])
    s.show("read shop.orders --from start")
    s.http("POST /v1/scrub?topic=shop.orders")


def unused(s: Side) -> None:
    path = "/v1/unused?principal=anonymous&for=1s"
    s.get(path, until=lambda found: found["groups"]["count"])
    s.query("delete unused anonymous --for 1s", fails=True)
    s.http(f"DELETE {path}", fails=True)
    s.http(f"DELETE {path}&accept=loses-offsets")
    s.run("delete unused anonymous --for 1s --accept loses-offsets")


def replies(s: Side) -> None:
    path = "/v1/overdue?service=clerk"
    s.apply(topic("questions"), topic("answers"), {"kind": "Producer", "name": "clerk", "team": "shop", "groups": ["clerk"],
                                                   "replies": [{"to": "shop.questions", "with": ["shop.answers"], "id": "/id", "within": "1s"}]})
    s.get(path, until=lambda page: page["complete"])
    s.run("send shop.questions", f"{order(1)}\n{order(2)}\n")
    s.get(path, until=lambda page: len(page["items"]) == 2)
    s.show("overdue clerk")
    s.run("overdue clerk --dismiss shop.questions/0@0 --reason answered")
    s.http("POST /v1/overdue/dismiss", {"service": "clerk", "reason": "answered", "topic": "shop.questions", "partition": 0, "offset": 1})
    s.get("/v1/activity/dead-letters")
    s.run(f"survey {s.n.kafka} --topic shop.questions -o json")


def two_nodes(s: Side) -> None:
    """Only node 1 votes, so that it is the controller on every side."""
    s.start("pair", "--nodes", "2", "--governance", "optional")
    s.connect()
    for name, replicas in ("orders", [[1, 2], [2, 1]]), ("single", [[1], [2]]), ("kept", [[1]]):  # the cluster would choose at random
        assignments = [{"partition_index": index, "broker_ids": ids} for index, ids in enumerate(replicas)]
        s.kafka("CreateTopics", {"topics": [{"name": f"shop.{name}", "num_partitions": -1, "replication_factor": -1, "assignments": assignments}]})
    s.apply(TEAM, PRODUCER, topic("orders", partitions=2, replicas=2, min_insync_replicas=2), topic("single", partitions=2))
    s.run("node wait 2")
    produce(s, "shop.kept", 1)
    s.run("send shop.orders -p 1", order(1))
    compare_health(s, True)
    s.show("node list", "get nodes", "describe node 2", "describe topic shop.orders", "read shop.orders")
    s.get("/v1/nodes", "/v1/nodes/2")
    s.run(f"upgrade --to {s.n.status['version']}", label="writ upgrade")


def join_tokens(s: Side) -> None:
    token = s.run("node add", new="token").strip()
    s.show("node tokens")
    s.run(f"node tokens --revoke={token}")
    s.http("POST /v1/join-tokens", {"lifetime": "2h"}, new="token")
    s.http("DELETE /v1/join-tokens/" + s.alias(s.get("/v1/join-tokens")["items"][0]["id"], "token ID"))
    s.http("POST /v1/join", {}, fails=True)


def outage(s: Side) -> None:
    s.n.call("term", "2")
    node.wait(lambda: s.n.http("GET", "/v1/nodes/2")[1]["fenced"])
    compare_health(s, False)
    s.show("node list", "describe topic shop.single")
    s.run("node turn 1", fails=True)
    s.run("node replace 2", new="token")
    s.http("POST /v1/nodes/2/replace", {}, new="token")
    s.n.call("start", "2", "--wait")
    for name in "orders", "single":
        s.run(f"delete topic shop.{name} --now {LOSES}")


def await_role(s: Side, number: int, role: str) -> None:
    def is_settled() -> bool:
        member, jobs = s.n.http("GET", f"/v1/nodes/{number}")[1], s.n.http("GET", "/v1/jobs")[1]["items"]
        return member["role"] == role and (member["raft_role"] == "voter") == (role == "voter") and all(job["ended"] for job in jobs)
    node.wait(is_settled)


def add_node(s: Side) -> None:
    s.n.call("add", "--wait")
    s.normaliser.add_cluster("pair", s.n.status)


def membership(s: Side) -> None:
    s.run("node turn 2", until=bool)
    s.http("POST /v1/nodes/2/turn")
    for action in "drain", "undrain", "promote", "demote":
        s.run(f"node {action} 2", until=bool)
        await_role(s, 2, "voter" if action == "promote" else "observer")
    for action in "drain", "undrain", "promote", "demote", "remove":
        s.http(f"POST /v1/nodes/2/{action}", until=bool)
        await_role(s, 2, "voter" if action == "promote" else "observer")
        if action == "drain":
            s.get("/v1/jobs", "/v1/jobs/drain-2")
    add_node(s)
    s.run("node remove 3 --wait")


def recovery(s: Side) -> None:
    add_node(s)
    s.run("node promote 4", until=bool)
    await_role(s, 4, "voter")
    s.n.call("kill", "1", "4")
    s.query("status", fails=True)
    command, s.program = s.program, s.server[0]  # these open the directory, which earlier releases refuse
    s.query(f"read shop.kept --data {s.n.data}")
    s.run(f"recover --data {s.n.data}", fails=True)
    s.run(f"recover --data {s.n.data} {LOSES}")
    s.program = command
    s.n.start()
    s.await_leaders()
    s.get("/v1/histories")


STORAGE = (one_node, findings, backups, damage, unused, replies)
CLUSTER = (two_nodes, join_tokens, outage, membership, recovery)
