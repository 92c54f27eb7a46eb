"""personal.show and personal.pseudonyms on a running node. tests/unit/schema/test_mask_show.c has the details of each format."""
import contextlib
import json
import pathlib
import sys
from collections.abc import Iterator
from typing import Any

from kafka.admin import KafkaAdminClient, NewTopic
from kafka.errors import KafkaError
from suites import suite
from support.events_node import EventsNode
from support.events_reader import all_pages, writ
from support.link_node import LinkNode
from support.standby_node import pair
from support.webhook_receiver import POLICY, apply

from masks.personal_readers import MARKER, read, set_up
from node import Node, main, wait

CASE_DEFAULTS = suite("gate")

Document = dict[str, Any]
SAMPLE = pathlib.Path(__file__).parents[3] / "deploy/samples/personal/customers.yaml"
TEXT = {"type": "string"}
MAIL = f"{MARKER}@example.org"


def of_json(*names: str) -> Document:
    return {"format": "json", "compatibility": "NONE", "schema": {"type": "object", "properties": dict.fromkeys(names, TEXT)}}


def of_avro(*fields: Any, kind: Any = "string") -> Document:
    members = [{"type": kind} | (field if isinstance(field, dict) else {"name": field}) for field in fields]
    return {"format": "avro", "compatibility": "NONE", "schema": {"type": "record", "name": "R", "fields": members}}


def of_protobuf(fields: str) -> Document:
    return {"format": "protobuf", "compatibility": "NONE", "schema": f'syntax = "proto3"; message R {{ {fields} }}'}


def topic(name: str, value: Document | None = None, more: Document | None = None, **personal: Any) -> Document:
    return {"kind": "Topic", "name": f"shop.{name}", "team": "shop", "partitions": 1, "value": value or of_json("id", "mail", "plan"),
            "personal": {"mode": "mask", **personal}, **(more or {})}


def plan(n: Node, *documents: Document) -> dict[str, str]:
    """The violations and impacts, by code."""
    body = n.http("POST", "/v1/plan", {"documents": documents})[1]
    return {item["code"]: item["detail"] for part in ("violations", "errors", "impact") for item in body.get(part, [])}


def headers_of(record: Document) -> dict[str, str]:
    return dict(zip(record["headers"][::2], record["headers"][1::2], strict=True))


def create_topic(n: Node, name: str) -> bool:
    with contextlib.closing(KafkaAdminClient(bootstrap_servers=n.kafka)) as admin:
        try:
            admin.create_topics([NewTopic(name, 1, 1)])
        except KafkaError:
            return False
    return True


@contextlib.contextmanager
def shared() -> Iterator[EventsNode]:
    with EventsNode("--governance", "optional") as n:
        set_up(n)
        apply(n, POLICY, {"kind": "Producer", "name": "root", "team": "shop", "topics": ["shop.*"], "principals": ["admin"]},
              {"kind": "Grant", "name": "writers", "principals": ["anonymous"], "operations": ["write", "read", "create"], "topics": ["*"]})
        yield n


def test_only_listed_places_are_visible(n: EventsNode) -> None:
    apply(n, topic("listed", show=["/plan", "header:traceparent"], more={"index": ["key", "/mail", "/plan"]}))
    n.produce("shop.listed", [json.dumps({"mail": MAIL, "plan": "gold", "new": MAIL})], "-k", MAIL,
              *(f"-H{name}={MAIL}" for name in ("baggage", "Traceparent", "__value_schema_id", "writ-retry-origin")), "-Htraceparent=t-1")
    record, = read(n, "shop.listed")
    assert (record["key"], record["payload"]) == (None, '{"plan": "gold"}'), record
    assert headers_of(record) == {"traceparent": "t-1", "writ-masked": "shop.listed"}, record
    assert not all_pages(n, "shop.listed", key=MAIL) and all_pages(n, "shop.listed", key=MAIL, token=n.status["token"])
    token = writ(n, "token", "add", "ada", "--role", "administrator").strip()

    def trace(text: str) -> Any:
        return n.events("GET", f"/v1/trace/{text}", token=token, admin=True).json

    wait(lambda: trace("gold")["items"])
    assert MARKER not in json.dumps(trace("gold")) and not trace(MAIL)["items"]
    hook = {"kind": "Webhook", "name": "h", "team": "shop", "topic": "shop.listed", "url": "http://127.0.0.1:1/"}
    for condition, is_blocked in (({"key": [MAIL]}, True), ({"where": ["/mail=a"]}, True), ({"header": ["baggage=a"]}, True),
                                  ({"where": ["/plan=gold"], "header": ["traceparent=t-1"]}, False)):
        assert ("personal.filter" in plan(n, hook | {"filter": condition})) == is_blocked, condition


def test_pseudonyms_join_topics_of_all_formats(n: EventsNode) -> None:
    schema = {"type": "object", "properties": {"id": {"type": "integer"}}}
    values = {"json": {"format": "json", "schema": schema}, "msgpack": {"format": "msgpack", "schema": schema},
              "avro": of_avro("id", kind="long"), "protobuf": of_protobuf("uint64 id = 1;")}
    found = set()
    for name, value in values.items():
        key = {"format": "avro", "schema": of_avro("id", "mail")["schema"]} if name == "avro" else {"format": "string"}
        place = "key/id" if name == "avro" else "key"
        apply(n, topic(name, value, {"key": key}, show=[], pseudonyms={"/id": "customer", place: "customer", "header:who": "customer"}))
        record = {"key": {"id": "42", "mail": MAIL} if name == "avro" else "42", "value": {"id": 42}, "headers": [{"name": "who", "value": "42"}]}
        reply = n.events("POST", f"/v1/topics/shop.{name}/records?envelope=true", [record], token=n.status["token"])
        assert reply.status < 300, reply
        item, = all_pages(n, f"shop.{name}")
        assert MARKER not in json.dumps(item), item
        found |= {str(item["value"]["id"]), item["key"]["id"] if name == "avro" else item["key"], item["headers"][0]["value"]}
    assert len(found) == 1 and len(found.pop()) == 19, found


def test_a_retry_keeps_its_pseudonyms(n: EventsNode) -> None:
    def retry(record: Document) -> Any:
        headers = [f"-H{name}={value}" for name, value in headers_of(record).items()]
        n.produce("shop.again.dead.g", [record["payload"]], "-k", record["key"], "-Hwrit-retry-reason=failed", *headers)
        return read(n, "shop.again.dead.g")[-1]

    more = {"retry": ["1h"]}
    apply(n, topic("again", more=more, show=["/id"], pseudonyms={"key": "email"}))
    n.produce("shop.again", [json.dumps({"id": "c-1"})], "-k", MAIL)
    masked, = read(n, "shop.again")
    again = retry(masked)
    assert (again["key"], again["payload"]) == (masked["key"], masked["payload"]) and "writ-retry-attempts" in headers_of(again), again
    real = retry({"key": MAIL, "payload": json.dumps({"id": "c-1"}), "headers": []})  # as a reader with clearance sends it
    assert real["key"] == masked["key"] and masked["key"].endswith("@example.com"), real
    apply(n, topic("again", more=more, show=[], pseudonyms={"key": "email", "/id": "customer"}))
    assert "c-1" not in json.dumps(read(n, "shop.again.dead.g"))
    apply(n, topic("again", more=more, show=[], pseudonyms={"key": "email", "/id": "customer"}, subjects={"key": "email"}),
          topic("guess", mode="label", subjects={"key": "email"}))
    n.produce("shop.guess", ["{}"], "-k", masked["key"])  # a match here would tell its owner whose pseudonym it is
    who = ("--subject", MAIL.upper(), "--topic", "shop.again", "--topic", "shop.guess")
    wait(lambda: n.metric("writ_index_backlog_bytes") == 0)
    assert len(writ(n, "personal", "export", *who).splitlines()) == 3
    writ(n, "erase", *who, "--reference", "DSR-1", "--accept", "loses-records")
    assert not read(n, "shop.again.dead.g")


def test_the_plan_checks_the_lists(n: EventsNode) -> None:
    nested = {"format": "json", "schema": {"type": "object", "properties": {"row": of_json("a")["schema"]}}}
    free = {"format": "json", "schema": {"type": "object"}}
    members = {"format": "json", "schema": {"type": "object", "additionalProperties": of_json("id")["schema"]}}
    lines = {"format": "json", "schema": {"type": "array", "uniqueItems": True, "items": of_json("sku", "to")["schema"]}}
    assert "personal.unknown" not in plan(n, topic("x", members, show=["/*"], pseudonyms={"/*/id": "customer"}))
    for document, code, words in (
            (topic("x", members, show=[], pseudonyms={"/*/id": "customer"}), "personal.unknown", "add /* to personal.show"),
            (topic("x", members, show=["/*/id"]), "personal.unknown", "add /* to personal.show"),
            (topic("x", lines, show=["/*/sku"]), "personal.withholds", "/*/to"),
            (topic("x", show=["/Plan"]), "personal.unknown", "match exactly"), (topic("x", nested, show=["/row"]), "personal.unknown", "/row/**"),
            (topic("x", free, show=["/**"]), "reveals-data", "whatever producers put"), (topic("x", show=["key/id"]), "personal.unknown", "key"),
            (topic("x", of_avro("id", kind="int"), pseudonyms={"/id": "customer"}), "personal.no-mask", "63-bit"),
            (topic("x", nested, fields=["/row"], pseudonyms={"/row/a": "customer"}), "personal.unknown", "within a marked field"),
            (topic("x", more={"key": {"required": True}}, show=[]), "personal.keyless", "no keys"),
            (topic("x", mode="label", show=[]), "value.invalid", "unless personal.mode is mask")):
        assert words in plan(n, document).get(code, ""), (document, plan(n, document))


def test_the_guard_holds(n: EventsNode) -> None:
    listed, marked, named = {"show": ["/plan"]}, {"fields": ["/mail"]}, {"show": ["/plan"], "pseudonyms": {"/id": "customer", "key": "email"}}
    plain, numbered = of_json("id", "mail", "plan"), of_protobuf("string mail = 1; string plan = 2;")
    cases: list[tuple[Document, Document, Document, Document, bool]] = [  # the schema and the lists before and after
        (plain, listed, plain, {"show": []}, False), (plain, listed, of_json("plan", "phone"), listed, False),
        (plain, listed, plain, {"show": ["/plan", "/mail"]}, True), (plain, listed, plain, {"show": ["/plan", "header:a"]}, True),
        (plain, listed, plain, {"show": ["/plan", "key"]}, True), (plain, listed, of_json("plan", "new"), {"show": ["/new"]}, True),
        (plain, listed, plain, {"fields": ["/id", "/mail"]}, True), (plain, marked, plain, listed, False),
        (plain, marked, plain, {"show": ["/mail"]}, True), (plain, marked, of_json("id", "contact"), {"show": ["/contact"]}, True),
        (plain, {"fields": ["header:X-User"]}, plain, {"show": ["header:x_user"]}, True),
        (plain, {"show": ["/**"], **marked}, plain, {"show": ["/**"]}, True),
        (plain, marked, of_json("id", "plan", "contact", "phone"), {"fields": ["/mail", "/phone"]}, True),
        (plain, marked, of_json("id", "plan", "contact"), {"fields": ["/mail", "/contact"]}, False),
        (plain, marked, plain, {"pseudonyms": {"/mail": "email"}}, True), (plain, marked, plain, {**marked, "pseudonyms": {"key": "k"}}, False),
        (plain, named, plain, listed, False), (plain, listed, plain, named, True), (plain, named, plain, {"show": ["/plan", "/id"]}, True),
        (plain, named, plain, {"show": ["/plan"], "pseudonyms": {"/id": "employee"}}, True),
        (plain, {**marked, "pseudonyms": {"key": "email"}}, plain, marked, True), (plain, {**marked, "pseudonyms": {"/id": "c"}}, plain, marked, True),
        (numbered, listed, of_protobuf("string plan = 1;"), listed, True),
        (of_avro("mail", "plan"), listed, of_avro({"name": "plan", "aliases": ["mail"]}), listed, True)]
    apply(n, *(topic(f"guard{i}", case[0], **case[1]) for i, case in enumerate(cases)))
    for i, (*_, value, lists, reveals) in enumerate(cases):
        found = plan(n, topic(f"guard{i}", value, **lists))
        assert ("reveals-data" in found) == reveals and "personal.unknown" not in found, (cases[i], found)

    apply(n, topic("anew", **named))
    writ(n, "delete", "topic", "shop.anew", "--now", "--accept", "loses-records")
    assert not create_topic(n, "shop.anew") and create_topic(n, "shop.other")
    for lists, reveals in (named, False), (listed, False), (marked, True), ({"mode": "none"}, True), ({"show": ["/plan", "/id"]}, True):
        assert ("reveals-data" in plan(n, topic("anew", **lists))) == reveals, lists


def test_a_policy_demands_the_list(n: EventsNode) -> None:
    writ(n, "apply", "-f", str(SAMPLE))
    for lists, is_allowed in ({"show": []}, True), ({"mode": "none"}, True), ({"fields": ["/mail"]}, False), ({"mode": None}, False):
        assert ("policy.personal" not in plan(n, topic("x", **lists) | {"name": "crm.x", "team": "crm"})) == is_allowed, lists
    apply(n, {"kind": "Policy", "name": "cdc", "prefix": "shop.cdc.", "governance": "on", "proposals": "compatible",
              "adopt": {"team": "shop"}, "personal": {"closed": True}})
    for names in ("id",), ("id", "phone"):
        schema = of_avro(*({"name": name, "default": ""} for name in names))["schema"]
        assert n.http("POST", "/subjects/shop.cdc.t-value/versions", {"schema": json.dumps(schema)})[0] == 200
        if len(names) == 1:
            assert create_topic(n, "shop.cdc.t")
    closed = {"mode": "mask", "show": []}
    document = n.http("GET", "/v1/topics/shop.cdc.t")[1]["document"]
    assert document["personal"] == closed and "phone" in json.dumps(document["value"]), document
    assert n.http("GET", "/v1/personal?topic=shop.cdc.t")[1]["items"][0]["show"] == []
    assert '"show":[]' in json.dumps(n.http("GET", "/v1/asyncapi.json?topic=shop.cdc.t")[1], separators=(",", ":"))
    assert "show: []" in writ(n, "get", "topic", "shop.cdc.t", "-o", "yaml")
    assert "key (email)" in writ(n, "personal", "list", "crm.customers")


def test_a_sample_names_places_that_repeat_a_hidden_value(n: EventsNode) -> None:
    document = topic("sampled", of_json("mail", "plan", "note", "url"), show=["/plan", "/note", "/url", "key", "header:baggage"])
    apply(n, document)
    value = {"mail": MAIL, "plan": "gold", "note": f"Signup of {MAIL.upper()}", "url": "/u/" + MAIL.replace("@", "%5Cu0040")}
    n.produce("shop.sampled", [json.dumps(value)], "-k", MAIL, f"-Hbaggage=user={MAIL}")
    told = writ(n, "plan", "-f", "-", "--sample", "10", stdin=json.dumps(document))
    named = [place for place in document["personal"]["show"] if f"{place} is visible" in told]
    assert named == ["/note", "/url", "key", "header:baggage"] and MARKER not in told.lower(), told


def test_a_sample_skips_a_record_with_many_values_below_a_long_key(n: EventsNode) -> None:
    document = topic("long", of_json("note"), show=["/note"])
    apply(n, document)
    n.produce("shop.long", [json.dumps({"k" * 100_000: ["abc"] * 4000})])
    assert "were not searched for hidden values" in writ(n, "plan", "-f", "-", "--sample", "10", stdin=json.dumps(document))


def test_a_sample_prints_no_key_of_a_map(n: EventsNode) -> None:
    schema = {"type": "object", "properties": {"note": TEXT, "seats": {"type": "object", "additionalProperties": of_json("mail")["schema"]}}}
    document = topic("keyed", {"format": "json", "compatibility": "NONE", "schema": schema}, show=["/note"])
    marked = topic("marked", of_json("mail", "note"), fields=["/mail"])
    apply(n, document, marked)
    n.produce("shop.keyed", [json.dumps({"note": MAIL, "seats": {"ann.miller": {"mail": MAIL}}})])
    told = writ(n, "plan", "-f", "-", "--sample", "10", stdin=json.dumps(document))
    assert "that of /seats/*/mail at" in told and "miller" not in told, told
    n.produce("shop.marked", [json.dumps({"note": MAIL, "mail": MAIL})])
    told = writ(n, "plan", "-f", "-", "--sample", "10", "--accept", "reveals-data", stdin=json.dumps(marked | {"value": of_json("mail", "note", "new")}))
    assert "is visible" not in told, told


def debezium_formats() -> dict[str, tuple[Document, str]]:
    """The value of a change event in each of Debezium's forms, and the path of its envelope."""
    def nullable(**fields: Any) -> Document:
        return {"type": ["object", "null"], "properties": fields}

    def record(name: str, **fields: Any) -> Document:
        return {"type": "record", "name": name, "namespace": "db.public.customers", "fields": [
            {"name": field, "type": kind} | ({"default": None} if isinstance(kind, list) else {}) for field, kind in fields.items()]}

    row = nullable(id={"type": "integer"}, email=TEXT, plan={"type": ["string", "null"]})
    envelope = nullable(before=row, after=row, source=nullable(connector=TEXT, lsn={"type": "integer"}), op=TEXT, ts_ms={"type": "integer"})
    envelope |= {"required": ["source", "op"]}
    avro = record("Envelope", before=["null", record("Value", id="long", email="string", plan=["null", "string"])], after=["null", "Value"],
                  source=record("Source", connector="string", lsn=["null", "long"]), op="string", ts_ms=["null", "long"])
    return {"plain": ({"format": "json", "schema": envelope}, ""), "avro": ({"format": "avro", "schema": avro}, ""),
            "wrapped": ({"format": "json", "schema": nullable(schema={"type": "object"}, payload=envelope)}, "/payload")}


def test_change_events_are_masked_and_erased(n: EventsNode) -> None:
    def change(op: str, number: int, mail: str) -> Document:
        row = {"id": number, "email": mail, "plan": "gold"}
        return {"before": None if op == "c" else row, "after": None if op == "d" else row,
                "source": {"connector": "postgresql", "lsn": 7}, "op": op, "ts_ms": 1}

    changes = [(MAIL, change(op, 42, MAIL)) for op in "cud"] + [("bo@example.org", change("c", 7, "bo@example.org"))]
    pseudonyms, topics = set(), []
    for name, (value, at) in debezium_formats().items():
        apply(n, topic(f"rows.{name}", value, {"key": {"format": "string"}}, show=[f"{at}/op", f"{at}/after/plan", "header:traceparent"],
                       pseudonyms={"key": "email", f"{at}/after/id": "customer"},
                       subjects={f"{at}/after/id": "customer", f"{at}/before/id": "customer", "key": "email"}))
        records = [{"key": key, "value": {"schema": {"type": "struct"}, "payload": event} if at else event} for key, event in changes]
        reply = n.events("POST", f"/v1/topics/shop.rows.{name}/records?envelope=true", records, token=n.status["token"])
        assert reply.status < 300, reply
        items = all_pages(n, f"shop.rows.{name}")
        events = [item["value"]["payload"] if at else item["value"] for item in items]
        assert [event["op"] for event in events] == list("cudc") and events[1]["after"]["plan"] == "gold", items
        assert MARKER not in json.dumps(items) and "postgresql" not in json.dumps(items), items
        pseudonyms |= {(items[i]["key"], events[i]["after"]["id"]) for i in (0, 1)}
        topics.append(f"shop.rows.{name}")
    assert len(pseudonyms) == 1 and pseudonyms.pop()[1] != 42
    for kind, subject, left in ("customer", "42", 1), ("email", "BO@example.org", 0):
        writ(n, "erase", "--subject", subject, "--kind", kind, *(f"--topic={name}" for name in topics), "--reference", "DSR", "--accept", "loses-records")
        assert [len(all_pages(n, name)) for name in topics] == [left] * len(topics)


def fill(n: Any) -> str:
    """Returns the pseudonym of a record's key."""
    set_up(n)
    apply(n, topic("t", show=[], pseudonyms={"key": "email"}))
    n.produce("shop.t", ["{}"], "-k", MAIL)
    return str(read(n, "shop.t")[0]["key"])


def test_a_restore_that_changes_pseudonyms_stops_at_a_guard() -> None:
    with LinkNode("--governance", "on") as old, LinkNode("--governance", "on") as new:
        pseudonym, place = fill(old), f"{old.base}/b"
        old.command("backup", place)
        old.command("restore", place, "--beside")
        for words in ("--dry-run",), ("--beside",), ():
            assert "--accept changes-pseudonyms" in new.command("restore", place, *words, code=1).stderr
        assert new.http("GET", "/v1/topics/shop.t")[0] == 404
        new.command("restore", place, "--accept", "changes-pseudonyms")
        new.command("restore", "--open")
        assert read(new, "shop.t")[0]["key"] != pseudonym


@suite("soak")
def test_long_a_restore_keeps_the_pseudonyms() -> None:
    with LinkNode("--governance", "on") as old, LinkNode("--governance", "on") as new:
        pseudonym, place, passphrase = fill(old), f"{old.base}/b", pathlib.Path(old.base, "passphrase")
        passphrase.write_text("a passphrase", encoding="utf-8")
        secrets = "--secrets", "--passphrase-file", str(passphrase)
        assert "lacks the secret of pseudonyms" in old.command("backup", place).stderr
        old.command("backup", place, *secrets)
        assert "pseudonyms" not in old.command("backup", place).stderr
        assert "personal.secret-saved" in old.command("audit").stdout
        token = old.command("token", "add", "ada", "--role", "administrator").stdout.strip()
        assert old.events("POST", "/v1/personal/secret/export", {"key": "0" * 64}, token=token, admin=True).status == 403

        assert "add --secrets" in new.command("restore", place, code=1).stderr
        new.command("restore", place, "--accept", "changes-pseudonyms")
        new.command("restore", "--open")
        assert read(new, "shop.t")[0]["key"] not in (pseudonym, MAIL)
        assert "would differ" in new.command("restore", place, "--beside", code=1).stderr
        assert "--replace-secret" in new.command("restore", place, "--beside", *secrets, code=1).stderr
        new.command("restore", place, "--beside", "--replace-secret", *secrets)
        assert "will differ" not in new.command("restore", place, "--beside").stderr
        assert read(new, "shop.t")[0]["key"] == pseudonym


@suite("soak")
def test_long_a_standby_has_the_same_pseudonyms() -> None:
    with pair(both_ways=False) as (primary, standby):
        apply(primary, {"kind": "Grant", "name": "copies", "principals": ["site"], "topics": ["*"], "personal": True})
        pseudonym = fill(primary)
        wait(lambda: standby.kcat("-C", "-t", "shop.t", "-e", "-q", "-f", "%k", check=False).stdout == pseudonym)


if __name__ == "__main__":
    main(sys.modules[__name__])
