"""A team's repository and its CI token: docs/how-to/contracts-in-git.md, and what plans say about schemas."""
import contextlib
import json
import os
import pathlib
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from typing import Any

from suites import suite
from support.examples import example
from support.team_member import MemberNode
from support.teams import admins, apply, grant, policy, run, send, set_up, team, topic

from node import BINARY, main

CASE_DEFAULTS = suite("gate")
Json = dict[str, Any]
VALUE = {"format": "json", "schema": {"type": "object", "properties": {"id": {"type": "string"}}}}
ORDERS, PAID = topic("shop.orders", "shop", value=VALUE), topic("pay.paid", "pay", value=VALUE)
BILLING = {"kind": "Producer", "name": "billing", "team": "pay", "topics": ["pay.paid"], "reads": [{"topic": "shop.orders", "fields": ["/id"]}],
           "replies": [{"to": "shop.orders", "with": ["pay.paid"], "id": "/id", "within": "1m"}]}


@contextlib.contextmanager
def shared() -> Iterator[tuple[MemberNode, str]]:
    with MemberNode() as n:
        set_up(n, "ada sam pat", admins("ada"), team("shop", "sam"), team("pay", "pat"), policy("shop.", owner="shop"),
               policy("pay.", owner="pay", team_logins=True), ORDERS, topic("shop.secret", "shop", value=VALUE), PAID,
               grant("orders", "team:pay", operations=["read"], topics=["shop.orders"]))
        apply(n, "pat", BILLING)
        yield n, run(n, "pat", "token", "add", "team/pay/ci").split()[0]


def directory_of(parent: str, name: str, *documents: Json) -> str:
    path = pathlib.Path(parent, name)
    path.mkdir(parents=True, exist_ok=True)
    (path / "all.yaml").write_text("\n---\n".join(map(json.dumps, documents)), "utf-8")
    return str(path)


def check(now: str, before: str, code: int = 0, *more: str) -> str:
    done = subprocess.run([BINARY, "check", "-f", now, "--against", before, "--strict", *more], capture_output=True, text=True, timeout=60, check=False)
    assert done.returncode == code, done
    return done.stdout + done.stderr


def proto(name: str, fields: str, **value: Any) -> Json:
    return topic(name, "pay", value={"format": "protobuf", "schema": f'syntax = "proto3"; message S {{ {fields} }}', **value})


def test_documents_that_are_kept_elsewhere(n: Any, ci: str) -> None:
    hook = {"kind": "Webhook", "name": "pay.hook", "team": "pay", "topic": "shop.orders", "url": "https://example.com/"}
    hooks = policy("shop.", owner="shop", webhooks={"hosts": ["example.com"]})
    with tempfile.TemporaryDirectory() as d:
        for own in (), (team("pay", "pat"),), (hook, hooks):
            now = directory_of(d, "now", *own, PAID, BILLING)
            for before in now, directory_of(d, "before", *own, PAID):
                assert "no such topic" not in check(now, before)
        now = directory_of(d, "now", PAID, BILLING)
        for form in "yaml", "json":
            export = pathlib.Path(d, f"export.{form}")
            export.write_text(run(n, ci, "export", "--team", "pay", "-o", form), "utf-8")
            assert "no such topic" not in check(now, str(export))
            assert "reference.team-unknown" in check(directory_of(d, "typo", topic("pay.b", "pya")), str(export), 1)
        told = check(now, directory_of(d, "invalid", {**PAID, "partitions": "many"}), 1)
        assert "  Topic pay.paid /partitions: " in told and "{" not in told, told
        own_documents = [doc for doc in json.loads(export.read_text("utf-8"))["documents"] if doc.get("team") == "pay"]
        assert "Nothing to change" in run(n, ci, "apply", "-f", directory_of(d, "saved", *own_documents))


def test_an_export_has_the_fields_of_a_partly_hidden_reply(n: Any, ci: str) -> None:
    def gifts(field: str) -> Json:
        return topic("shop.gifts", "shop", value={"format": "json", "schema": {"type": "object", "properties": {"id": {"type": "string"}, field: {}}}})

    apply(n, None, gifts("gift"), grant("gifts", "team:pay", operations=["read"], topics=["shop.gifts"]))
    for when in "has(value.gift)", "value != null":
        apply(n, None, {"kind": "Producer", "name": "wrapping", "team": "pay", "topics": ["pay.paid"],
                        "replies": [{"to": "shop.gifts", "with": ["pay.paid"], "id": "/id", "within": "1m", "when": when}]})
        with tempfile.TemporaryDirectory() as d:
            export = pathlib.Path(d, "export.yaml")
            export.write_text(run(n, "sam", "export", "--team", "shop"), "utf-8")
            assert "pay.paid" not in export.read_text("utf-8")
            check(directory_of(d, "now", gifts("gift")), str(export))
            renamed = directory_of(d, "now", gifts("present"))
            is_broken = bool(send(n, "sam", "POST", "/v1/plan", {"documents": [gifts("present")]})[1]["violations"])
            assert is_broken or "gift" not in when
            assert ("breaks-reader" in check(renamed, str(export), int(is_broken))) == is_broken
            check(renamed, str(export), 0, "--against", renamed)
            check(renamed, renamed, int(is_broken), "--against", str(export))
    assert send(n, ci, "DELETE", "/v1/producers/wrapping")[0] == 204


def test_denials_name_the_remedy(n: Any, ci: str) -> None:
    for who in ci, "pat":
        assert "writ export --team" in run(n, who, "export", code=1)
    with tempfile.TemporaryDirectory() as d:
        wider = {**PAID, "value": {**VALUE, "schema": {"type": "object", "properties": {"id": {"type": "string"}, "n": {}}}}}
        assert "without --sample" in run(n, ci, "plan", "-f", directory_of(d, "a", wider), "--sample", "10", code=1)
        reader = {"kind": "Producer", "name": "spy", "team": "pay", "reads": [{"topic": "shop.secret"}]}
        assert "writ access request" in run(n, ci, "plan", "-f", directory_of(d, "b", reader), code=1)
        told = run(n, ci, "generate", "python", d + "/all", code=1)
        assert "this token of pat" in told and "--team" in told, told


def test_a_package_has_the_topics_that_the_team_reads(n: Any, ci: str) -> None:
    def generate(*words: str) -> tuple[set[str], str]:
        with tempfile.TemporaryDirectory() as d:
            told = run(n, ci, "generate", "python", d + "/contracts", "--asyncio", *words)
            return {path.stem for path in pathlib.Path(d).rglob("*.py")} & {"shop_orders", "shop_secret", "pay_paid"}, told

    for words in ("--team", "pay"), ("--topic", "shop.orders", "--topic", "pay.paid", "--topic", "pay.pa*"):
        assert generate(*words)[0] == {"shop_orders", "pay_paid"}


def test_the_job_stops_before_a_producer_does(n: Any, ci: str) -> None:
    def job(fax: Json, message: str = "Change") -> "subprocess.CompletedProcess[str]":
        directory_of(d, "contracts", topic("pay.fax", "pay", value={"format": "json", "schema": {"type": "object", "properties": {"id": {}, **fax}}}))
        commit = 'BEFORE=$(git rev-parse HEAD); git add .; git commit -q --allow-empty -m "$MESSAGE"\n'
        return subprocess.run(["sh", "-ec", commit + example("docs/how-to/contracts-in-git.md", "apply")], cwd=d, env={**env, "MESSAGE": message},
                              capture_output=True, text=True, timeout=120, check=False)

    def sends() -> bool:
        return bool(send(n, "pat", "POST", "/v1/topics/pay.fax/records", {"fax": "1"})[0] == 200)

    env = {**os.environ, "PATH": os.path.dirname(BINARY) + ":" + os.environ["PATH"], "WRIT_SERVER": n.me["admin"], "WRIT_TOKEN": ci}
    with tempfile.TemporaryDirectory() as d:
        subprocess.run("git init -q && git config user.name me && git config user.email me@example.com && git commit -q --allow-empty -m Begin",
                       shell=True, cwd=d, check=True, timeout=60)
        for fax in {"fax": {"type": "string"}}, {}:
            done = job(fax)
            assert done.returncode == 0 and "running producers" not in done.stderr and sends(), done
        assert "this stops" in job({"id": {"type": "string"}}).stderr  # the example reaches the job's log
        done = job({"fax": {"type": "object"}})
        assert done.returncode == 1 and "/properties/fax" in done.stderr and "breaks-schema" in done.stderr and sends(), done
        assert job({"fax": {"type": "object"}}, "Go on\n\nAccept: breaks-schema").returncode == 0 and not sends()
        assert job({}).returncode == 1
        assert job({}, "Revert\n\nAccept: reverts-schema").returncode == 0 and sends()


def test_protobuf_types_that_lose_values(n: Any, ci: str) -> None:
    changes = [("int32", "int64", "new"), ("int64", "int32", "existing"), ("uint32", "int32", "existing"), ("bool", "int32", "new"),
               ("sint32", "sint64", "new"), ("string", "bytes", "new"), ("string", "repeated string", "new")]
    with tempfile.TemporaryDirectory() as d:
        for i, (was, now, records) in enumerate(changes):
            framing = "confluent" if i % 2 else "none"
            apply(n, ci, proto(f"pay.n{i}", f"{was} grams = 1;", framing=framing))
            path = directory_of(d, "now", proto(f"pay.n{i}", f"{now} grams = 1;", framing=framing))
            told = run(n, ci, "plan", "-f", path, code=1)
            assert f"wrong values from {records} records: at /S/grams" in told and "will be rejected" not in told, told
            assert "(breaks-schema)" in run(n, ci, "apply", "-f", path, code=1)
            run(n, ci, "apply", "-f", path, "--accept", "breaks-schema")


def test_a_plan_tells_whether_a_removed_field_is_rejected(n: Any, ci: str) -> None:
    with tempfile.TemporaryDirectory() as d:
        for i, (accept, rest) in enumerate((a, r) for a in ("compatible", "latest") for r in ("", "reserved 2;")):
            name = f"pay.removed{i}"
            apply(n, ci, proto(name, "string id = 1; string depot = 2;", accept=accept))
            path = directory_of(d, "now", proto(name, "string id = 1;" + rest, accept=accept))
            run(n, ci, "plan", "-f", path, code=int(accept == "latest"))
            told = run(n, ci, "apply", "-f", path, "--accept", "breaks-schema")
            is_rejected = n.kcat_as("pat", "-P", "-t", name, stdin="\x12\x01K\n", check=False).returncode != 0
            assert is_rejected == (accept == "latest") == ("rejected" in told) == ("the field depot was removed" in told), told


if __name__ == "__main__":
    main(sys.modules[__name__])
