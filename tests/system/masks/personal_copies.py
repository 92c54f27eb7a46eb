"""Links, standbys and repairs use the real records of a masked topic, or none, and say which Grant they lack. Restores keep its mask."""
import json
import os
import pathlib
import shutil
import subprocess
import sys
import urllib.parse
from typing import Any

from storage.damage_repair import LINES, damage
from suites import suite
from support.link_node import LinkCluster, LinkNode
from support.markers import find, marker
from support.masked_shop import SCHEMAS, VISIBLE, contract, encode
from support.standby_node import SiteNode, pair
from support.users import writ_as
from support.webhook_receiver import apply

import node

CASE_DEFAULTS = suite("gate")

ANY_CHANGE = {"compatibility": "NONE", "accept": "latest"}


def mask(n: Any) -> None:
    topic = {name: value for name, value in contract("json", "enforce").items() if name not in ("retry", "attachments")}
    topic["personal"]["fields"] = ["/email"]
    apply(n, {"kind": "Team", "name": "shop"},
          {"kind": "Producer", "name": "web", "team": "shop", "topics": ["shop.*"], "principals": ["anonymous"]},
          {"kind": "Grant", "name": "clients", "principals": ["anonymous"], "operations": ["all"], "topics": ["*"], "groups": ["*"],
           "cluster": True})
    n.command("access", "on")
    apply(n, topic)


def mask_and_fill(n: Any) -> None:
    mask(n)
    n.produce("shop.json", [encode("json", marker("copied")).decode()])


def uncleared_administrator(n: Any) -> str:
    apply(n, {"kind": "Grant", "name": "admins", "principals": ["eve"], "role": "administrator"})
    return str(n.command("token", "add", "eve", "--role", "administrator").stdout.strip())


def clear(n: Any, principal: str) -> None:
    apply(n, {"kind": "Grant", "name": "copies", "principals": [principal], "topics": ["*"], "personal": True})


def await_denial_and_copy(source: LinkNode, copy: LinkNode, principal: str) -> None:
    def stored() -> Any:
        return copy.command("read", "shop.json", "--from", "start", code=None).stdout

    node.wait(lambda: "Grant with personal: true" in json.dumps(copy.link_status()), seen=copy.link_status)
    assert copy.link_status()["health"]["label"] != "healthy" and not stored()
    assert "personal: true" in copy.command("link", "status", copy.link_status()["name"], code=None).stdout
    clear(source, principal)
    node.wait(stored, seen=copy.link_status)
    assert find(stored().encode()) == {"copied"} and "writ-masked" not in stored()
    node.wait(lambda: "personal: true" not in json.dumps(copy.link_status()), seen=copy.link_status)


def test_link() -> None:
    with LinkNode("--governance", "optional") as source, LinkNode("--governance", "optional") as n:
        mask_and_fill(source)
        n.link(source, ["shop.*"])
        await_denial_and_copy(source, n, "anonymous")

        mask(n)  # a revert would write real records to the source
        token = uncleared_administrator(n)
        replies = [n.events("POST", "/v1/links/old/revert", {"topics": ["shop.*"], "dry_run": True}, token=who, admin=True)
                   for who in (token, n.status["token"])]
        assert [r.status for r in replies] == [403, 200] and b"Grant with personal: true" in replies[0].body, replies


def test_standby() -> None:
    with pair(both_ways=False) as (primary, standby):
        mask_and_fill(primary)
        await_denial_and_copy(primary, standby, "site")
        assert primary.records("shop.json") == standby.records("shop.json") and "writ-masked" in standby.records("shop.json")[0]


def test_repair() -> None:
    with LinkNode("--governance", "on", "--set", "scrub-rate=0") as n:
        mask(n)
        n.produce("shop.json", [encode("json", line).decode() for line in LINES[:3]], "-X", "batch.num.messages=1")
        n.command("backup", f"{n.base}/b")
        env = dict(os.environ, WRIT_SERVER=n.me["admin"], WRIT_TOKEN=uncleared_administrator(n))
        damage(n, 1)
        words = [node.BINARY, "topic", "repair", "shop.json", "0", "--from", f"{n.base}/b"]
        denied = subprocess.run(words, env=env, text=True, capture_output=True, timeout=200, check=False)
        assert denied.returncode == 1 and "Grant with personal: true" in denied.stderr, denied
        clear(n, "eve")
        subprocess.run(words, env=env, capture_output=True, timeout=200, check=True)
        assert LINES[1] in n.command("read", "shop.json").stdout


def test_a_restore_keeps_the_mask() -> None:
    with LinkNode("--governance", "optional") as n:
        def declare(*fields: str, accept: tuple[str, ...] = (), index: tuple[str, ...] = ()) -> None:
            document = {"kind": "Topic", "name": "shop.t", "team": "shop", "partitions": 1, "retry": ["1h"], "index": index,
                        "value": {"format": "json", "schema": {"type": "object", "properties": {"email": {}, "phone": {}}}},
                        "personal": {"mode": "mask", "fields": list(fields)} if fields else {"mode": "none"}}
            n.change("POST", "/v1/apply", {"documents": [document], "accept": accept})

        def delete() -> None:
            n.command("delete", "topic", "shop.t", "--now", "--accept", "loses-records")

        def restore(place: str, topic: str = "shop.t", rejected: str = "") -> None:
            done = n.command("restore", f"{n.base}/{place}", "--beside", "--topic", topic, code=1 if rejected else 0)
            assert rejected in done.stderr, done.stderr
            for name in "shop.t", dead:
                assert ("secret" in n.command("read", name, code=None).stdout) == (not rejected), (name, done.stderr)

        dead, value = "shop.t.dead.g", '{"email": "secret", "phone": "secret"}'
        mask(n)
        declare()
        n.produce("shop.t", [value])
        n.produce(dead, [value], "-H", "writ-retry-reason=failed")
        for place, fields in ("none", ()), ("some", ("/email",)), ("all", ("/email", "/phone", "header:user")):
            declare(*fields)
            n.command("backup", f"{n.base}/{place}")
        delete()
        restore("none", rejected="was masked when shop.t was deleted")
        restore("some", rejected="/phone was masked when shop.t was deleted")
        declare(accept=("reveals-data",))
        restore("all", rejected="is masked in the backup")
        restore("all", dead, rejected="is masked in the backup")
        declare("/email", "/phone")
        restore("all", rejected="header:user is masked in the backup")
        declare("/email", "/phone", "header:user", index=("header:ip",), accept=("reveals-data",))
        restore("all", rejected="header:ip could show data")
        declare("value", "header:user")
        delete()
        restore("all", rejected="value was masked when shop.t was deleted")
        declare("/email", "/phone", "header:user", accept=("reveals-data",))
        restore("all")
        assert "secret" not in n.kcat("-C", "-t", "shop.t", "-e", "-q").stdout
        delete()
        restore("all")

        # An administrator needs no clearance to restore a log that starts within a batch, or that is empty.
        token = uncleared_administrator(n)
        n.produce("shop.t", [value] * 3, "-X", "linger.ms=500")
        n.command("topic", "cut", "shop.t", "--before", "2", "--accept", "loses-records")
        n.command("topic", "cut", dead, "--before", "end", "--accept", "loses-records")
        n.command("backup", f"{n.base}/cut")
        delete()
        done = writ_as(n, token, "restore", f"{n.base}/cut", "--beside", "--topic", "shop.t")
        assert done.returncode == 0, done.stderr
        assert n.records("shop.t", "%o") == ["2", "3"]


def test_a_resumed_restore_and_a_refill_need_no_clearance() -> None:
    with LinkNode("--governance", "optional") as n:
        def declare() -> None:
            apply(n, {"kind": "Topic", "name": "shop.t", "team": "shop", "partitions": 1, "mode": "quarantine",
                      "value": {"format": "json", "schema": {"type": "object", "properties": {"email": {}}}},
                      "personal": {"mode": "mask", "fields": ["/email"]}})

        def delete() -> None:
            n.command("delete", "topic", "shop.t", "--now", "--accept", "loses-records")

        def send(email: str = "first") -> None:
            n.produce("shop.t", [json.dumps({"email": email})] * 3 + ["invalid"], "-X", "linger.ms=500")

        def restore(place: str, code: int = 0) -> str:
            done = writ_as(n, token, "restore", f"{n.base}/{place}", "--beside", "--topic", "shop.t")
            assert done.returncode == code, done.stderr
            return done.stderr

        def stored() -> list[str]:
            return [n.command("read", name, "--from", "start", "-o", "json").stdout for name in ("shop.t", "shop.t.quarantine")]

        mask(n)
        token = uncleared_administrator(n)
        declare()
        send()
        n.command("backup", f"{n.base}/long")
        shutil.copytree(f"{n.base}/long", f"{n.base}/short")
        n.command("topic", "cut", "shop.t", "--before", "2", "--accept", "loses-records")
        send("later")
        n.command("backup", f"{n.base}/long")
        expected = stored()

        # The first run stops when it has created the topic.
        delete()
        last = next(p for p in pathlib.Path(n.base, "long").rglob("*") if p.is_file() and b'"later"' in p.read_bytes())
        last.rename(f"{n.base}/aside")
        restore("long", 1)
        pathlib.Path(n.base, "aside").rename(last)
        restore("long")
        assert stored() == expected

        # A refill adds the last records, and sets the start within the first batch.
        delete()
        restore("short")
        restore("long")
        assert stored() == expected

        delete()
        restore("short")
        send("other")
        assert "has other records than the backup" in restore("long", 1)

        # In a topic of another origin, equal times prove nothing.
        for place, emails in ("first", ["a", "b"]), ("second", ["c"]):
            delete()
            declare()
            for email in emails:
                record = {"time": "2026-01-01T00:00:00Z", "value": {"email": email}}
                assert n.events("POST", "/v1/topics/shop.t/records?envelope=true", record).status == 200
            n.command("backup", f"{n.base}/{place}")
        assert "Grant with personal: true" in restore("first", 1)


@suite("soak")
def test_long_a_full_restore_warns_of_missing_masks() -> None:
    with LinkNode("--governance", "optional") as n:
        def restore() -> str:
            n.command("backup", f"{n.base}/b")
            with LinkNode("--governance", "optional") as new:
                return str(new.command("restore", f"{n.base}/b").stderr)

        mask_and_fill(n)
        assert "mask" not in restore().replace(str(n.base), "").replace("what will expire or has no mask", "")
        n.command("delete", "topic", "shop.json", "--now", "--accept", "loses-records")
        assert "their contracts as last saved: shop.json. If one got a mask" in restore()
        n.command("access", "off")
        assert "not masked until it is on: shop.json." in restore()


@suite("soak")
def test_long_a_new_primary_keeps_the_masks_of_deleted_topics() -> None:
    """The backups are older than the masks. The topics are deleted at the first primary, and restored at the second."""
    forms = ("json", "avro", "protobuf")
    with pair(SiteNode, SiteNode, "--governance", "optional") as (east, west):
        def declare(site: Any, form: str, *fields: str) -> None:
            by_tag = form == "avro" and "/email" in fields
            personal = {"mode": "mask", "fields": [f for f in fields if not (by_tag and f == "/email")], "tags": ["PII"] if by_tag else []}
            apply(site, {"kind": "Topic", "name": f"shop.t-{form}", "team": "shop", "partitions": 1,
                         "value": {"format": form, "schema": SCHEMAS[form]}, "personal": personal if fields else {"mode": "none"}})

        def restore(place: str, form: str, revealed: str = "") -> None:
            done = west.command("restore", f"{east.base}/{place}", "--beside", "--topic", f"shop.t-{form}", code=1 if revealed else 0)
            assert not revealed or f"{revealed} was masked when shop.t-{form} was deleted" in done.stderr, done.stderr

        mask(east)
        clear(east, "site")
        for form in forms:
            declare(east, form)
            value = pathlib.Path(east.base, form)
            value.write_bytes(encode(form, "secret", "secret"))
            east.kcat("-P", "-t", f"shop.t-{form}", str(value))
        for place, fields in ("none", ()), ("some", ("/note",)), ("all", ("/note", "/email")):
            for form in forms:
                declare(east, form, *fields)
            east.command("backup", f"{east.base}/{place}")
        east.command("delete", "topic", "shop.t-json", "--now", "--accept", "loses-records")
        east.command("delete", "topic", "shop.t-avro", "--now", "--accept", "loses-records")
        east.command("delete", "topic", "shop.t-protobuf", "--now", "--accept", "loses-records")
        east.switch_over(west)
        for form in forms:
            restore("none", form, revealed="/email")
            restore("some", form, revealed="/email")
            restore("all", form)
            read = west.kcat("-C", "-t", f"shop.t-{form}", "-e", "-q").stdout
            assert VISIBLE in read and "secret" not in read, read


@suite("soak")
def test_long_a_deleted_mask_follows_changes_of_the_schema() -> None:
    """The backups are older than the masked field, or than its name."""
    def avro(*fields: dict[str, Any]) -> Any:
        return {"type": "record", "name": "Order", "fields": [{"type": "string", "default": ""} | field for field in (*fields, {"name": "note"})]}

    def protobuf(fields: str) -> str:
        return f'syntax = "proto3"; message Order {{ {fields} string note = 9; }}'

    cases = {  # format, record, first schema, second schema
        "added-avro": ("avro", "\x0csecret\x02n", avro({"name": "mail"}), avro({"name": "mail"}, {"name": "email"})),
        "renamed-avro": ("avro", "\x0csecret\x02n", avro({"name": "mail"}), avro({"name": "email", "aliases": ["mail"]})),
        "added-protobuf": ("protobuf", "\x12\x06secret", protobuf("string mail = 2;"), protobuf("string mail = 2; string email = 3;")),
        "renamed-protobuf": ("protobuf", "\x12\x06secret", protobuf("string mail = 2;"), protobuf("string email = 2;"))}
    with LinkNode("--governance", "optional") as n:
        mask(n)
        for name, (form, record, first, second) in cases.items():
            topic = {"kind": "Topic", "name": f"shop.{name}", "team": "shop", "partitions": 1}
            is_same_field = name.startswith("renamed")
            apply(n, topic | {"value": {"format": form, "schema": first, **ANY_CHANGE}, "personal": {"mode": "mask", "fields": ["/note"]}})
            n.produce(f"shop.{name}", [record])
            n.command("backup", f"{n.base}/{name}")
            apply(n, topic | {"value": {"format": form, "schema": second, **ANY_CHANGE}, "personal": {"mode": "mask", "fields": ["/note", "/email"]}})
            assert ("secret" in n.kcat("-C", "-t", f"shop.{name}", "-e", "-q").stdout) != is_same_field, name
            n.command("delete", "topic", f"shop.{name}", "--now", "--accept", "loses-records")
            done = n.command("restore", f"{n.base}/{name}", "--beside", "--topic", f"shop.{name}", code=None)
            assert (done.returncode, "was masked when" in done.stderr) == ((1, True) if is_same_field else (0, False)), (name, done)


@suite("soak")
def test_long_a_restore_compares_the_schemas() -> None:
    """Each topic is deleted and created again, with marks that have the same names as the saved ones."""
    text, tagged = {"type": "string"}, {"type": "string", "confluent:tags": ["PII"]}

    def avro(*names: str) -> Any:
        return {"type": "record", "name": "R", "fields": [{"name": name, "type": "string", "default": ""} for name in names]}

    def protobuf(fields: str) -> str:
        return f'syntax = "proto3"; message R {{ {fields} }}'

    def entries(**declared: Any) -> Any:
        return {"type": "object", "properties": {"m": {"type": "object", "additionalProperties": tagged, "properties": declared}}}

    by_name, by_tag, entry, pair_of_strings = {"fields": ["/e"]}, {"tags": ["PII"]}, '{"m": {"k": "secret"}}', "\x0csecret\x02n"
    cases: dict[str, Any] = {  # format, record, marks, saved schemas, new schema, further marks, field that would show it
        "declared": ("json", entry, by_tag, [entries()], entries(k=text), {}, "/m/k"),
        "tagged": ("json", entry, by_tag, [entries()], entries(k=tagged), {}, None),
        "keys": ("json", '{"m": {"secret": "v"}}', by_tag, [entries()], entries(), {"replace": {"/m/*": "x"}}, "/m/*"),
        "reordered": ("avro", pair_of_strings, by_name, [avro("e", "n")], avro("n", "e"), {}, "/n"),
        "earlier": ("avro", pair_of_strings, by_name, [avro("e", "n"), avro("n", "e")], avro("n", "e"), {}, "/n"),
        "same": ("avro", pair_of_strings, by_name, [avro("e", "n")], avro("e", "n"), {}, None),
        "renumbered": ("protobuf", "\x12\x06secret", by_name, [protobuf("string e = 2;")], protobuf("string e = 1; string n = 2;"), {}, "/n"),
        "extended": ("protobuf", "\x12\x06secret", by_name, [protobuf("string e = 2;")], protobuf("string n = 1; string e = 2;"), {}, None)}
    with LinkNode("--governance", "optional") as n:
        def declare(topic: str, form: str, schema: Any, marks: Any) -> None:
            document = {"kind": "Topic", "name": topic, "team": "shop", "partitions": 1, "retry": ["1h"],
                        "value": {"format": form, "schema": schema, **ANY_CHANGE}, "personal": {"mode": "mask"} | marks}
            n.change("POST", "/v1/apply", {"documents": [document], "accept": ["reveals-data"]})

        mask(n)
        for name, (form, record, marks, saved, new, further, shown) in cases.items():
            topic, dead, place = f"shop.{name}", f"shop.{name}.dead.g", f"{n.base}/{name}"
            declare(topic, form, saved[0], marks)
            n.produce(topic, [record])
            n.produce(dead, [record], "-H", "writ-retry-reason=failed")
            declare(topic, form, saved[-1], marks)
            n.command("backup", place, "--topic", topic)
            n.command("delete", "topic", topic, "--now", "--accept", "loses-records")
            declare(topic, form, new, marks | further)
            for restored in dead, topic:
                done = n.command("restore", place, "--beside", "--topic", restored, code=1 if shown else 0)
                assert not shown or f"{shown} could show data that is masked in the backup" in done.stderr, (name, done.stderr)
                assert ("secret" in n.command("read", restored, code=None).stdout) == (not shown), name
            if shown:
                n.command("delete", "topic", topic, "--now", "--accept", "loses-records")
                n.command("restore", place, "--beside", "--topic", topic)
            n.command("restore", "--open")
            assert "secret" not in n.kcat("-C", "-t", topic, "-e", "-q").stdout, name


@suite("soak")
def test_long_every_node_applies_the_clearance() -> None:
    """Traces and statements are passed on to other nodes."""
    with LinkCluster("--governance", "on") as c:
        mask_and_fill(c)
        token = uncleared_administrator(c)

        def ask(at: int) -> tuple[int, int]:
            trace, statement = (c.events("GET", path, token=token, at=at, admin=True) for path in (
                "/v1/trace/" + urllib.parse.quote(marker("copied")), "/v1/topics/shop.json/statement?partition=0&offset=0"))
            return len(trace.json["items"]), statement.status

        assert [ask(at) for at in (1, 2, 3)] == [(0, 403)] * 3
        clear(c, "eve")
        assert [ask(at) for at in (1, 2, 3)] == [(1, 200)] * 3


if __name__ == "__main__":
    node.main(sys.modules[__name__])
