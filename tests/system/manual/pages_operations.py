"""The commands of the operator's pages work as they stand, and the pages cover what the product has."""
import contextlib
import json
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile

from suites import suite
from support.examples import example, examples
from support.ports import port_stem
from support.shell import typed
from support.transcripts import assert_shown

from node import BINARY, ROOT, Node, main, wait

CASE_DEFAULTS = suite("gate")
# A row of `writ describe topic` in which only the nodes 2 and 3 lead and are in sync. Both grep -E and Python read it.
WITHOUT_NODE_1 = r"^[0-2] +[23] +[0-9]+ +[1-3],[1-3],[1-3] +(2,3|3,2) .*$"


def text_of(page):
    return pathlib.Path(ROOT, page).read_text(encoding="utf-8")


def environment(node):
    return {"WRIT_SERVER": node.me["admin"], "WRIT_TOKEN": node.status["token"]}


def test_three_nodes():
    page = "docs/start/three-nodes.md"
    lines = example(page, "commands")
    look = "writ status\nwrit describe topic shop.orders\n"  # repeated until the cluster has noticed the failure
    assert look in lines
    lines = lines.replace(look, f"""for _ in $(seq 120); do
{{ {look}}} >seen 2>&1 || true
grep -q '^ALARM: node 1 is down' seen && [ $(grep -cE '{WITHOUT_NODE_1}' seen) = 3 ] && break
sleep 1; done; cat seen
""")
    for stem in ("909", "919", "929", "939"):
        lines = re.sub(rf"(?<=:){stem}(?=[1-3]\b|\$[i1])", str(port_stem()), lines)
    lines = lines.replace("wait ${pid[1]}", "wait ${pid[1]} || true")  # it reports the signal
    with tempfile.TemporaryDirectory() as directory:
        os.mkdir(f"{directory}/three")  # as an abandoned attempt may have left it
        output = typed(lines.replace("/tmp/", directory + "/"), directory)
        assert os.listdir(directory) == ["three"], output
    for expected in ("3 created", "min_insync_replicas: 2", '\n{"total": 9.8}\n', '\n{"total": 25}\n'):
        assert expected in output, (expected, output)
    assert_shown(examples(page, "lost-node"), output, varying=(WITHOUT_NODE_1,))


def test_replace_a_node():
    """The node keeps the configuration that `writ init` wrote, whether or not its bundle was deleted."""
    page = "docs/how-to/run-a-cluster.md"
    replace, wait_for_it = example(page, "replace-token"), example(page, "replace-wait")
    hosts = {n: f"127.77.{os.getpid() % 250}.{n}" for n in (1, 2, 3)}  # writ init assigns fixed ports
    with tempfile.TemporaryDirectory() as name, contextlib.ExitStack() as running:
        directory = pathlib.Path(name)
        typed(f"writ init --hosts {','.join(hosts.values())} --out .", name)

        def start(node, added=""):
            text = (directory / f"node-{node}.conf").read_text()
            conf = directory / f"writ-{node}.conf"
            conf.write_text(text.replace("/etc/writ", name).replace("/var/lib/writ", f"{name}/data-{node}") + added)
            process = running.enter_context(subprocess.Popen([BINARY, "serve", "--config", conf, "--log-level", "error"]))
            running.callback(process.kill)
            return process

        def state():
            output = subprocess.run([BINARY, "node", "list", "-o", "json", "--data", f"{name}/data-1"],
                                    capture_output=True, timeout=60, check=False).stdout
            return {n["id"]: n for n in json.loads(output or "[]")}

        third = [start(n) for n in hosts][2]
        wait(lambda: [n["state"] for n in state().values()] == ["active"] * 3, seen=state)
        server = {"WRIT_SERVER": f"http://{hosts[1]}:9192", "WRIT_TOKEN": (directory / "data-1/token").read_text().strip()}
        for _ in ("with its bundle", "without"):
            old = state()[3]["raft_id"]
            third.kill()
            third.wait()
            shutil.rmtree(directory / "data-3")
            wait(lambda: state()[3]["fenced"], seen=state)
            token = typed(replace.strip() + " 2>/dev/null", name, **server).strip()
            added = example(page, "replace-settings").replace("10.0.0.1", hosts[1]).replace("TOKEN", token)
            third = start(3, added)
            wait(lambda old=old, third=third: third.poll() is not None or state()[3]["raft_id"] != old, seen=state)
            assert third.poll() is None
            typed(wait_for_it, name, **server)
            wait(lambda: state()[3]["raft_role"] == "voter", seen=state)
            (directory / "node-3.bundle").unlink(missing_ok=True)


def test_runbook():
    """Every alarm has one entry, and every entry an alarm."""
    entries = re.findall(r"^### (\w+)\n\nSeverity `\w+`, raised by rule\b", text_of("docs/reference/alarms.md"), re.MULTILINE)
    alarms = re.findall(r"- alert: (\w+)", text_of("deploy/alarms.yaml"))
    assert sorted(entries) == sorted(alarms), set(entries) ^ set(alarms)


def test_http_api():
    page = "docs/reference/http-api.md"
    with Node() as n:
        lines = example(page, "session").replace("curl -sS $WRIT_SERVER", "curl -sS -w '\\n' $WRIT_SERVER")
        output = typed(lines, n.base, **environment(n))
        paths = n.http("GET", "/openapi.json")[1]["paths"]
    cluster, ready, denied, team, plan, applied, explained, invalid, first, second, audit = map(json.loads, output.splitlines())
    assert cluster["controller"] == 1 and ready["ready"] and denied["code"] == "token.required", output
    assert team["document"]["description"] == "The order service", team
    assert plan["dry_run"] and not applied["dry_run"] and applied["summary"]["created"] == 3, output
    assert "payload.invalid" in json.dumps(explained), explained
    shown = json.loads(example(page, "problem"))
    assert invalid.keys() == shown.keys() and invalid["code"] == shown["code"], invalid
    assert [(e["code"], e["pointer"]) for e in invalid["errors"]] == [(e["code"], e["pointer"]) for e in shown["errors"]]
    assert (first["next"], second["items"][0]["name"], second["next"]) == ("billing", "orders", None), output
    assert "ticket 4711" in json.dumps(audit), audit

    named = set(re.findall(r"/[\w.-]+", text_of(page).split("\n## Routes\n")[1]))
    missing = [p for p in paths if p.startswith("/v1/") and not named >= set(re.findall(r"/[\w.-]+", p))]
    assert not missing, missing


def test_access_pages():
    """Users, permissions, quotas, tokens and rotations, in the order of their pages."""
    with Node() as n:
        def run(lines):
            return typed(lines, n.base, **environment(n))

        pathlib.Path(n.base, "bob.password").write_text("a password of bob's own\n")
        assert "bob" in run(example("docs/how-to/logins.md", "users"))

        pathlib.Path(n.base, "quotas.yaml").write_text(example("docs/how-to/permissions.md", "quotas"))
        assert "everybody" in run("writ apply -f quotas.yaml >/dev/null; writ get quotas")

        page = "docs/how-to/permissions.md"
        assert n.http("PUT", "/v1/teams/shop", {"members": ["ada"]})[0] == 201
        pathlib.Path(n.base, "quotas.yaml").write_text(example(page, "team-quota"))
        assert "500GiB" in run("writ apply -f quotas.yaml >/dev/null; writ get quotas")
        pathlib.Path(n.base, "permissions.yaml").write_text("---\n".join(examples(page, "grants")))
        run(example(page, "enable"))
        assert "shop-readers" in run(example(page, "can"))

        assert "shop-team" in run(example("docs/how-to/logins.md", "tokens"))
        run(example("docs/how-to/tls.md", "rotate-authority"))


if __name__ == "__main__":
    main(sys.modules[__name__])
