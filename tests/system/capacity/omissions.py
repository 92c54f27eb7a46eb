"""A list that is cut short says how much it leaves out."""
import json
import subprocess
import sys
import tempfile
from pathlib import Path

from consumers.queues import FLAGS, JOBS, leave_backlog
from suites import suite
from support.command_line import writ

import node

CASE_DEFAULTS = suite("gate")
TEAM = {"kind": "Team", "name": "shop"}


def record(count, kind="string", **more):
    return {"type": "object", "additionalProperties": False,
            "properties": {f"f{i}": {"type": kind, **more} for i in range(count)}}


def topic(schema, name="shop.a", form="json", **more):
    return {"kind": "Topic", "name": name, "team": "shop", "value": {"format": form, "schema": json.dumps(schema)}, **more}


def exposed(count):
    """A change event whose fields are masked in only one of its rows."""
    schema = {**record(0), "properties": {"before": record(count), "after": record(count)}}
    return topic(schema, personal={"mode": "mask", "fields": [f"/after/f{i}" for i in range(count)]})


def run(words, documents, before=()):
    with tempfile.TemporaryDirectory() as directory:
        for flag, some in ("-f", documents), ("--against", before):
            if some:
                path = Path(directory, f"x{flag}.yaml")
                path.write_text("\n---\n".join(map(json.dumps, [TEAM, *some])), "utf-8")
                words = [*words, flag, path]
        return subprocess.run([node.BINARY, *words], capture_output=True, text=True, timeout=120, check=False)


def omitted(*documents, before=()):
    done = run(["check", "-o", "json", "--accept", "reveals-data", "--accept", "checks-nothing"], documents, before)
    assert done.stdout, done.stderr
    return {(o["list"], o["subject"], o["kind"]): o["count"] for o in json.loads(done.stdout).get("omitted", [])}


def test_check_counts_the_warnings_that_it_omits():
    assert omitted(exposed(5)) == {}
    assert omitted(exposed(8)) == {("personal.visible", "shop.a", "exact"): 3}
    for form in "json", "msgpack":
        assert omitted(topic(record(27, maxLenght=1), form=form)) == {("schema.warning", "shop.a", "exact"): 7}
    assert omitted(topic(record(1100, maxLenght=1))) == {("schema.warning", "shop.a", "at-least"): 1000}
    fields = [{"name": f"f{i}", "type": {"type": "string", "logicalType": "date"}} for i in range(22)]
    assert omitted(topic({"type": "record", "name": "R", "fields": fields}, form="avro")) == {("schema.warning", "shop.a", "exact"): 2}
    rule = {"name": "all", "expression": " && ".join(f"value.f{i} != ''" for i in range(11))}
    assert omitted(topic(record(11), rules=[rule])) == {("rule-warnings", "shop.a", "exact"): 3}


def test_check_counts_differences_and_violations():
    assert omitted(topic(record(46)), before=[topic(record(1))]) == {("differences", "shop.a", "exact"): 5}
    for documents in ([topic({}, **{f"x{i}": 1 for i in range(130)})],
                      [topic({}, f"shop.t{i}", partitions="x") for i in range(130)],
                      [{**topic({}, f"shop.t{i}"), "team": "nobody"} for i in range(130)]):
        done = run(["check"], documents, [topic({})])
        assert done.returncode == 1 and "writ: violations: 30 more are not shown\n" in done.stderr, done.stderr[-500:]


def test_plan_and_apply_report_on_standard_error():
    with node.Node() as n:
        subprocess.run([node.BINARY, "access", "on", "--accept", "no-administrator", "--data", n.data], check=True, capture_output=True)
        for command in "plan", "apply":
            done = run([command, "--data", n.data, "--accept", "reveals-data"], [exposed(8)])
            assert done.returncode == 0 and done.stdout.count("is masked, but") == 5 and "not shown" not in done.stdout, done
            assert done.stderr == "writ: personal.visible of shop.a: 3 more are not shown\n", done.stderr
        many = [topic(record(20, maxLenght=1), f"shop.t{i}") for i in range(30)]
        plan = json.loads(run(["plan", "--data", n.data, "-o", "json", "--accept", "checks-nothing"], many).stdout)
        counts = {(o["list"], o["kind"]): o["count"] for o in plan["omitted"]}
        assert sum(i["code"] == "schema.warning" for i in plan["impact"]) + counts["schema.warning", "exact"] == 600
        assert sum(i["code"] == "grant.none" for i in plan["impact"]) + counts["grant.none", "unexamined"] == 30


def status_omits(n):
    return {o["list"]: o["count"] for o in n.http("GET", "/v1/status")[1]["health"].get("omitted", [])}


def test_status_counts_notices_and_waiting_topics():
    with node.Node() as n:
        for i in range(67):
            n.kcat("-L", "-t", f"missing{i}", "-X", "allow.auto.create.topics=true")
        node.wait(lambda: status_omits(n) == {"waiting-topics": 3, "topic.awaited": 59}, seen=lambda: status_omits(n))
        done = run(["status", "--health", "--server", n.me["admin"], "--token-file", f"{n.data}/token"], [])
        assert done.stdout.count("notice: A client is waiting") == 5, done
        assert done.stderr == ("writ: waiting-topics of node 1: at least 3 more are not shown\n"
                               "writ: topic.awaited: 59 more are not shown\n"), done


def test_status_counts_backlogs_and_hides_their_topic():
    def subjects(**caller):
        status = n.http("GET", "/v1/status", **caller)[1]
        return [a["subject"]["topic"] for a in status["named_alarms"] + status["health"]["problems"]]

    with node.Node(*FLAGS) as n:
        leave_backlog(n, ["mail"], partitions=3)
        node.wait(lambda: status_omits(n).get("queue-backlogs") == 2, seen=lambda: status_omits(n))
        n.change("POST", "/v1/apply", {"documents": [
            {"kind": "Grant", "name": "watch", "principals": ["User:watcher"], "effect": "deny", "topics": [JOBS], "operations": ["describe"]}]})
        secret = n.http("POST", "/v1/tokens", {"name": "watch", "role": "viewer", "principal": "User:watcher"})[1]["token"]
        writ(n, "access", "on", "--accept", "no-administrator")
        assert set(subjects()) == {JOBS} and set(subjects(token=False, headers={"Authorization": f"Bearer {secret}"})) == {"<hidden>"}


if __name__ == "__main__":
    node.main(sys.modules[__name__])
