"""Permissions and secrets in a cluster that has no Policy for all topics."""
import contextlib
import hashlib
import json
import subprocess
import sys
from collections.abc import Iterator
from typing import Any

from support.events_node import EventsNode
from support.events_reader import path_of
from support.teams import (
    accept,
    add_login,
    admins,
    apply,
    can,
    grant,
    pending,
    policy,
    producer,
    refusal,
    send,
    set_up,
    team,
    token,
    topic,
)
from support.users import user, writ, writ_as
from support.webhook_receiver import Receiver

from node import BINARY, main, wait

PERSON = {"value": {"format": "json", "schema": {"type": "object", "properties": {"id": {"type": "string"}, "email": {"type": "string"}}}},
          "personal": {"mode": "mask", "fields": ["/email"]}}


@contextlib.contextmanager
def shared() -> Iterator[EventsNode]:
    with EventsNode() as n:
        set_up(n, "ada sam amy hana agency otto", admins("ada"), team("shop", "sam", "amy"), team("staff", "hana"), policy("shop.", owner="shop"),
               producer("root", "shop", "admin", "shop.*"), grant("operators", "otto", role="operator"))
        yield n


def put(n: EventsNode, name: str, value: Any, query: str = "") -> None:
    def is_stored() -> bool:
        reply = n.events("POST", f"/v1/topics/{name}/records?{query}", json.dumps(value), {"Content-Type": "application/json"}, token=n.status["token"])
        assert reply.status < 300 or reply.status == 503, reply
        return bool(reply.status < 300)

    wait(is_stored)


def delete(n: EventsNode, who: str | None, name: str, now: bool = True) -> None:
    deleted = send(n, who, "DELETE", f"/v1/topics/{name}?accept=loses-records" + (",no-grace" if now else ""))
    assert deleted[0] == 204, deleted


def stored(n: EventsNode, path: str) -> Any:
    status, body = send(n, None, "GET", f"/v1/{path}")
    return body["document"] if status == 200 else None


def test_permissions_end_when_a_deletion_is_final(n: EventsNode) -> None:
    reads = grant("reads", "agency", role="consumer", topics=["surveys"], groups=["agency"], personal=True)
    writer = producer("writer", "shop", "agency", "surveys", "shop.other")
    apply(n, None, topic("surveys", "shop", mode="quarantine"), reads, writer, producer("foreign", "staff", "hana", "surveys"),
          grant("mixed", "agency", operations=["read"], topics=["surveys.quarantine"], groups=["agency"], personal=True),
          grant("views", "agency", role="viewer", topics=["surveys"]), grant("prefix", "amy", operations=["read"], topics=["surveys*"]),
          grant("no", "otto", effect="deny", operations=["read"], topics=["surveys"]))
    delete(n, "sam", "surveys", now=False)
    assert "surveys is removed from it when the grace period ends" in json.dumps(n.http("GET", "/v1/audit")[1])
    kept = writ(n, "topic", "list", "--deleted").stdout
    assert "surveys.quarantine" in kept, kept
    assert send(n, "sam", "POST", "/v1/topics/surveys/undelete")[0] < 300 and can(n, "agency", "read", "surveys")

    delete(n, "sam", "surveys", now=False)
    delete(n, "sam", "surveys")
    assert [stored(n, f"grants/{name}") is None for name in ("reads", "views", "prefix", "no")] == [True, True, False, False]
    mixed = stored(n, "grants/mixed")
    assert (mixed.get("topics", []), mixed.get("personal", False), mixed["groups"]) == ([], False, ["agency"]), mixed
    assert [stored(n, f"producers/{name}").get("topics", []) for name in ("writer", "foreign")] == [["shop.other"], []]

    theirs = topic("surveys", "staff")
    assert "inherits-access" in refusal(n, None, theirs, reads)
    apply(n, None, reads)
    assert "Grant reads was written for the deleted topic surveys of the team shop" in refusal(n, None, theirs)
    apply(n, None, topic("surveys", "shop"))
    delete(n, None, "surveys")
    apply(n, None, theirs, producer("foreign", "staff", "hana", "surveys"), grant("new", "amy", operations=["read"], topics=["surveys"]))
    assert not can(n, "agency", "read", "surveys")
    assert all("inherits-access" in refusal(n, None, old) for old in (reads, writer))
    assert send(n, None, "POST", "/v1/apply", {"documents": [reads], "accept": ["inherits-access"]})[0] == 200
    apply(n, None, {**reads, "description": "It has the name already."})


def test_a_new_topic_keeps_the_mask(n: EventsNode) -> None:
    apply(n, None, topic("shop.masked", "shop", **PERSON))
    delete(n, None, "shop.masked")
    assert "reveals-data" in refusal(n, None, topic("shop.masked", "shop", value=PERSON["value"]))
    apply(n, None, topic("shop.masked", "shop", **PERSON))


def test_a_policy_turns_off_only_the_grace_period(n: EventsNode) -> None:
    def avro(name: str, *fields: str, **more: str) -> dict[str, Any]:
        schema = {"type": "record", "name": "P", "fields": [{"name": field, "type": "string", "default": ""} for field in fields]}
        return topic(name, "shop", value={"format": "avro", "schema": schema, "framing": "confluent"}, **more)

    apply(n, None, policy("loose.", deletion={"grace": "0s"}),
          grant("loose", "agency", operations=["read"], topics=["loose.a"]))
    for fields in (["id"], ["id", "note"]):
        apply(n, None, avro("loose.a", *fields), avro("shop.avro", *fields))
    assert all("reverts-schema" in refusal(n, None, avro(name, "id")) for name in ("shop.avro", "loose.a"))
    assert "no longer exists" in refusal(n, None, policy("loose.", safeguards={"permissions": False}))
    delete(n, None, "loose.a", now=False)
    apply(n, None, topic("loose.a", "staff"))
    assert not can(n, "agency", "read", "loose.a")


def test_pending_changes_and_permissions_end_with_their_reason(n: EventsNode) -> None:
    apply(n, None, topic("shop.asked", "shop"), team("gone"), grant("gone", "team:gone", operations=["read"], topics=["shop.asked"]))
    first, second = (pending(send(n, "hana", "POST", "/v1/apply", {"documents": [producer("asks", "staff", who, "shop.asked")]})) for who in "ab")
    assert [accept(n, "sam", change) for change in (first, second)] == ["change.unknown", "done"]
    writ(n, "delete", "team", "gone")
    assert stored(n, "grants/gone") is None


def test_a_ledger_admits_only_those_who_are_listed(n: EventsNode) -> None:
    apply(n, None, topic("shop.ledger", "shop", access="listed"), topic("shop.open", "shop"), policy("shop.", owner="shop", team_logins=True))
    web = add_login(n, "sam", "team/shop/web")
    allowed = [can(n, web, operation, name) for name in ("shop.ledger", "shop.open") for operation in ("read", "write")]
    assert allowed == [False, False, True, True], allowed
    assert "access: listed" in refusal(n, None, topic("shop.ledger", "shop"))
    apply(n, None, topic("shop.ledger", "shop", access="team"))
    assert can(n, web, "read", "shop.ledger")


def test_a_prefix_needs_an_owner(n: EventsNode) -> None:
    assert "owner: staff" in refusal(n, "hana", topic("staff.a", "staff"))
    planned = json.dumps(send(n, "ada", "POST", "/v1/apply", {"documents": [topic("staff.a", "staff")]}))
    assert "their logins" in planned and "anonymous" not in planned, planned
    apply(n, "hana", topic("staff.a", "staff", mode="quarantine"))
    apply(n, None, policy("staff.own.", owner="staff"), policy("staff.cdc.", adopt={"team": "staff"}))
    apply(n, "hana", topic("staff.own.a", "staff"), topic("staff.cdc.a", "staff"))
    assert "owner: shop" in refusal(n, "sam", topic("staff.cdc.b", "shop"))


def test_headers_stay_with_their_receiver(n: EventsNode) -> None:
    old, new = Receiver(), Receiver()
    apply(n, None, policy("shop.hooked", webhooks={"networks": ["127.0.0.1"]}), topic("shop.hooked", "shop"), old.hook("a", "shop.hooked"))
    subprocess.run([BINARY, "webhook", "headers", "a", "--set", "--data", n.data], input="Authorization: secret\n", text=True, check=True, timeout=120)
    for receiver, path, header in ((old, "b", "secret"), (new, "c", None)):
        changed = send(n, None, "POST", "/v1/apply", {"documents": [{**receiver.hook(path, "shop.hooked"), "name": "a"}]})[1]
        assert ("webhook.headers" in json.dumps(changed)) == (header is None), changed
        put(n, "shop.hooked", path)
        wait(lambda: receiver.of(path))  # noqa: B023
        assert receiver.of(path)[0].headers.get("authorization") == header


def test_a_ticket_has_only_what_was_requested(n: EventsNode) -> None:
    def mint(body: dict[str, Any], name: str = "shop.people") -> Any:
        return n.events("POST", f"/v1/topics/{name}/tickets", json.dumps(body), {"Content-Type": "application/json"}, token=n.status["token"])

    def read(body: dict[str, Any], name: str = "shop.people", **query: str) -> Any:
        return n.events("GET", path_of(name, from_="earliest", ticket=mint(body, name).json["ticket"], **query))

    def seen(body: dict[str, Any], **query: str) -> list[bool]:
        text = json.dumps(read(body, **query).json["items"][0])
        return [part in text for part in ("the-key", "the-header", "ann@example.org")]

    apply(n, None, topic("shop.people", "shop", mode="quarantine", index=["header:h"], **PERSON))
    put(n, "shop.people", {"id": "1", "email": "ann@example.org"}, "key=the-key&header=h:the-header")
    wait(lambda: mint({}).status == 201)
    assert seen({"include": "keys,headers,personal"}) == [True, True, True]
    assert seen({}) == seen({"key": "the-key"}) == seen({"fields": "/email"}) == [False, False, False]
    assert [seen({"include": [part]}) for part in ("keys", "headers", "personal")] == [[True, False, False], [False, True, False], [False, False, True]]
    raw = read({}, raw="true").json["items"][0]
    assert (raw.get("key"), raw.get("key_base64"), raw["headers"]) == (None, None, []), raw
    for query, part in (({"key": "the-key"}, "keys"), ({"header": "h"}, "headers"), ({"contains": "the-"}, "keys")):
        refused = read({}, **query)
        assert refused.status == 403 and f"include={part}" in refused.json["detail"], refused
    assert "include=personal" in read({}, "shop.people.quarantine").json["detail"]
    assert "include=personal" in mint({"where": "/email=ann@example.org"}).json["detail"]
    assert [mint({"include": wrong}).status for wrong in ("key", "", "keys,")] == [400] * 3


def test_a_deny_covers_attachments_and_backups(n: EventsNode) -> None:
    def backup(who: str, place: str) -> "subprocess.CompletedProcess[str]":
        return writ_as(n, who, "backup", f"{n.base}/{place}", "--topic", "shop.files")

    apply(n, None, topic("shop.files", "shop", attachments={"max_size": "1MiB"}))
    put(n, "shop.files", 1)
    wait(lambda: n.events("PUT", "/v1/topics/shop.files/objects", b"data", token=n.status["token"]).status < 300)
    uploaded = hashlib.sha256(b"data").hexdigest()
    readers = [token(n, None, f"{who}-reads", "owner", who) for who in ("sam", "amy")]
    job = token(n, None, "job", "operator", "job")
    assert backup(user("otto"), "before").returncode == 0
    for denied in ("shop.files.objects", "shop.files"):
        apply(n, None, grant("closed", "", principals=["amy", "otto", "job", "ada"], effect="deny", operations=["read"], topics=[denied]))
        downloads = [n.events("GET", f"/v1/topics/shop.files/objects/{uploaded}", token=reader) for reader in readers]
        assert [download.status for download in downloads] == [200, 403], downloads
        failed = backup(user("otto"), denied)
        assert failed.returncode == 1 and f'"read" on topic {denied}' in failed.stderr, failed
    assert [backup(who, f"exempt-{i}").returncode for i, who in enumerate((n.status["token"], job, user("ada")))] == [0, 0, 0]


def test_a_redrive_discards_nothing_without_approval(n: EventsNode) -> None:
    def contract(name: str, kind: Any) -> dict[str, Any]:
        return topic(name, "shop", mode="quarantine", retention={"cleanup": "compact"}, key={"required": True},
                     value={"format": "json", "compatibility": "NONE", "schema": {"type": kind}})

    def redrive(name: str, *flags: str) -> tuple[int, int, int]:
        done = json.loads(writ_as(n, user("sam"), "redrive", name, *flags, "-o", "json").stdout)
        return done["accepted"], done.get("superseded", 0), done.get("kept", 0)

    apply(n, None, policy("shop.two", deletion={"approval": True}))
    for name in ("shop.one", "shop.two"):
        apply(n, None, contract(name, "object"))
        for value, key in ((1, "a"), (2, "b"), ({}, "a")):
            put(n, name, value, f"key={key}")
        apply(n, None, contract(name, ["object", "number"]))
    assert [redrive("shop.one") for _ in range(2)] == [(1, 1, 0), (0, 0, 0)]
    assert [redrive("shop.two") for _ in range(2)] == [(1, 1, 1), (0, 1, 1)]
    assert "writ topic cut shop.two.quarantine" in writ(n, "redrive", "shop.two", check=False).stdout
    wait(lambda: "change accept" in writ_as(n, user("sam"), "topic", "cut", "shop.two.quarantine", "--before", "end", "--accept", "loses-records").stderr)
    assert accept(n, "ada", n.http("GET", "/v1/changes")[1]["items"][-1]["id"]) == "done"
    wait(lambda: redrive("shop.two", "--dry-run") == (0, 0, 0))


if __name__ == "__main__":
    main(sys.modules[__name__])
