"""A terminal changes layout and prompts, never facts: each command says the same on a terminal and in a pipe."""
import contextlib
import json
import os
import pathlib
import re
import subprocess
import sys
from typing import NamedTuple

from support.failure_client import Client
from support.team_member import MemberNode
from support.teams import (
    add_login,
    admins,
    apply,
    grant,
    policy,
    request,
    send,
    set_up,
    team,
    token,
    topic,
)
from support.users import user

from node import BINARY, Node, main, wait

SCHEMA = {"type": "object", "required": ["id"], "properties": {"id": {"type": "integer"}, "email": {"type": "string"}}}
UNITS = {"b", "kib", "mib", "gib", "tib", "ms", "s", "m", "h", "d"}


def orders(name="shop.orders", schema=SCHEMA, **more):
    return topic(name, "shop", value={"format": "json", "schema": schema}, **more)


class Output(NamedTuple):
    code: int
    out: str
    err: str = ""

    @property
    def text(self):
        return self.out + self.err


def command_of(n, who, words, **env):
    where = [] if "--data" in words or words[0] == "check" else ["--server", n.me["admin"]]
    credential = user(who) if who else n.status["token"]
    return {"args": [BINARY, *words, *where], "env": {**os.environ, "WRIT_TOKEN": credential, "COLUMNS": "10000", **env}}


def on_terminal(n, *words, who=None, typed=b"", **env):
    """All three streams are the terminal."""
    screen, device = os.openpty()
    with open(screen, "r+b", buffering=0) as terminal, \
            subprocess.Popen(**command_of(n, who, words, **env), stdin=device, stdout=device, stderr=device) as process:
        os.close(device)
        terminal.write(typed)
        shown = b""
        with contextlib.suppress(OSError):  # a closed terminal reports EIO
            while data := terminal.read(65536):
                shown += data
        lines = shown.decode().split("\r\n")
        return Output(process.wait(120), "\n".join(line.rpartition("\r")[2] for line in lines))  # without progress bars


def in_pipe(n, *words, who=None, **env):
    done = subprocess.run(**command_of(n, who, words, **env), stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=120,
                          check=False)
    return Output(done.returncode, done.stdout, done.stderr)


def facts(output):
    """The words, without the numbers and units, which depend on the layout and the time."""
    return {word for word in re.split(r"[\W_]+", output.text.lower()) if word.isalpha()} - UNITS - {"time", "seconds", "bytes"}


def compare(n, *words, says=(), **how):
    """The terminal and the pipe get the same words. Returns the output of the pipe."""
    shown, piped = on_terminal(n, *words, **how), in_pipe(n, *words, **how)
    assert shown.code == piped.code and facts(shown) == facts(piped), (words, facts(shown) ^ facts(piped), shown, piped)
    assert all(fact in piped.text for fact in says), (words, says, piped)
    return piped


def both_say(n, *words, says, **how):
    """For a command whose layouts have different labels."""
    shown, piped = on_terminal(n, *words, **how), in_pipe(n, *words, **how)
    assert shown.code == piped.code and all(fact in shown.text and fact in piped.text for fact in says), (words, says, shown, piped)
    return piped


def file_of(n, name, *documents):
    path = pathlib.Path(n.base, name + ".json")
    path.write_text(json.dumps(documents), "utf-8")
    return str(path)


@contextlib.contextmanager
def shared():
    with MemberNode() as n:
        set_up(n, "ada sam bob eve", admins("ada"), team("shop", "sam"), team("billing", "bob"), policy("shop.", owner="shop"),
               policy("billing.", owner="billing", team_logins=True))
        apply(n, None, orders(retry=["1h"]), orders("shop.people", personal={"mode": "mask", "fields": ["/email"]}),
              grant("cleared", "eve", topics=["shop.people"], personal=True),
              grant("support", "bob", topics=["shop.people"], operations=["read"], personal=True))
        yield n


def test_plans(n):
    reader = file_of(n, "reader", grant("reads", "eve", topics=["shop.orders"], operations=["read"]))
    for command in "plan", "diff":
        compare(n, command, "-f", reader, says=["access: eve"])
    broken = file_of(n, "broken", orders(schema={**SCHEMA, "required": ["id", "email"]}, retry=["1h"]))
    before = file_of(n, "before", team("shop"), orders(retry=["1h"]))
    for command in ["plan"], ["apply"], ["check", "--against", before]:
        refused = compare(n, *command, "-f", broken, says=["breaks-schema"])
        assert refused.code == 1 and '{"id":' in refused.err, f"the example of a record that breaks is missing: {refused}"


def test_applies(n):
    def change(run, name):
        apply(n, None, orders(f"shop.{name}"))
        changed = orders(f"shop.{name}", {**SCHEMA, "description": "Orders."})
        return run(n, "apply", "-f", file_of(n, name, changed, grant(name, "eve", topics=[f"shop.{name}"], operations=["read"])))

    shown, piped = change(on_terminal, "t1"), change(in_pipe, "t2")
    assert shown.code == piped.code == 0 and facts(shown) == facts(piped), (shown, piped)
    assert "access: eve" in piped.out and "+ /description" in piped.out, piped


def test_pending_changes_and_the_audit_log(n):
    refused, approved = (request(n, "bob", grant(name, "bob", topics=["shop.orders"], operations=["read"]))
                         for name in ("refused", "approved"))
    assert send(n, "sam", "POST", f"/v1/changes/{refused}/refuse")[0] < 300
    listed = compare(n, "change", "list", who="bob", says=["No longer pending"])
    assert len(listed.out.splitlines()) == 2, f"a pipe gets one table: {listed}"
    gain = send(n, "sam", "GET", f"/v1/changes/{approved}")[1]["access"][0]["text"]
    both_say(n, "change", "show", str(approved), who="sam", says=[gain])
    assert send(n, "sam", "POST", f"/v1/changes/{approved}/accept")[0] < 300
    apply(n, token(n, None, "pipeline", "administrator", "ada"), team("later"))
    for search in [], ["--target", "shop.orders"]:
        found = both_say(n, "audit", *search, says=["approved by sam", gain if search else "with the token pipeline"])
        assert "approved by" not in found.out and "with the token" not in found.out, found


def test_remedies_and_hints(n):
    def denied():
        return [item["remedy"] for item in n.http("GET", "/v1/access/preview")[1]["items"] if item.get("remedy")]

    assert n.kcat_as(add_login(n, "bob", "team/billing/app"), "-C", "-t", "shop.orders", "-e", check=False).returncode != 0
    wait(denied)
    compare(n, "access", "preview", says=denied())
    compare(n, "personal", "list", says=["the admin token; bob (Grant"])
    both_say(n, "describe", "topic", "shop.people", says=["Cleared to read personal data unmasked: bob"])
    link = both_say(n, "console", says=["expires at", "loopback address"], SSH_CONNECTION="1")
    assert len(link.out.splitlines()) == 1, link


def test_listings(n):
    for words in ("get topics", "get teams", "get grants", "get policies", "get producers", "get groups", "get webhooks", "node list",
                  "access status", "whoami", "user list", "token list", "proposal list", "topic list --deleted", "link list", "erase status",
                  "can eve read shop.orders", "describe policy shop", "client-config kcat", "export", "get topic shop.absent"):
        compare(n, *words.split())


def test_dead_letters_and_problems():
    with Node("--governance", "optional") as n:
        apply(n, None, team("shop"), orders(retry=["1h"], mode="quarantine"),
              {"kind": "Producer", "name": "web", "team": "shop", "topics": ["shop.*"], "principals": ["anonymous"]})
        assert in_pipe(n, "group", "reset", "billing", "--topic", "shop.orders", "--to", "earliest", "--execute").code == 0
        n.produce("shop.orders", ["invalid"])
        wait(lambda: n.produce("shop.orders.dead.billing", ['{"id":1}'], check=False).returncode == 0)
        wait(lambda: n.http("GET", "/v1/activity/dead-letters")[1]["records"])
        for described in ("topic", "shop.orders"), ("group", "billing"):
            both_say(n, "describe", *described, says=["1 dead letter of the group billing"])
        wait(lambda: "writ redrive" in on_terminal(n, "status", "--data", n.data).text)
        assert json.loads(both_say(n, "status", "--data", n.data, says=["writ redrive"]).out)["node"] == 1


def test_only_the_question_needs_a_terminal():
    acl = {"resource_type": 2, "resource_name": "t", "resource_pattern_type": 3, "principal": "User:eve", "host": "*", "operation": 3,
           "permission_type": 3}
    with Node("--governance", "optional") as n, Client(n) as client:
        assert client.call("CreateAcls", {"creations": [acl]})["results"][0]["error_code"] == 0
        shown, piped = on_terminal(n, "access", "on", typed=b"n\n"), in_pipe(n, "access", "on")
        unchecked, question, _ = shown.out.partition("Keep these changes?")
        assert question and shown.code == piped.code == 1 and "CHANGED BY" in piped.out, (shown, piped)
        assert facts(Output(0, unchecked)) - {"n"} <= facts(piped), (shown, piped)


def test_status_points_to_the_problems():
    with Node("--nodes", "3", "--governance", "optional") as n:
        n.call("kill", "3")
        wait(lambda: n.http("GET", "/v1/status")[1]["health"]["problems"])
        assert "--health" not in both_say(n, "status", says=["see writ status --health"]).out


if __name__ == "__main__":
    main(sys.modules[__name__])
