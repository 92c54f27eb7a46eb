"""Erasing many people at once, and IDs of several kinds."""
import contextlib
import json
import pathlib
import subprocess
import sys
from collections.abc import Iterator
from typing import Any

from suites import suite
from support.backups import Place, backup, restore
from support.link_node import LinkNode
from support.teams import send

import node
from erasure.erasure_subjects import LOSES, exported, offsets, post, preview, write

CASE_DEFAULTS = suite("gate")
OBJECT = {"format": "json", "schema": {"type": "object"}}
ON = ("--governance", "on")


@contextlib.contextmanager
def shared() -> Iterator[LinkNode]:
    with LinkNode(*ON) as n:
        yield n


def make(n: Any, name: str, subjects: dict[str, str], **more: Any) -> None:
    n.make_topic(name, value=OBJECT, personal={"mode": "label", "subjects": subjects}, **more)


def make_without_kind(n: Any, name: str, subject: str) -> None:
    n.make_topic(name, value=OBJECT, index=[subject], personal={"mode": "label", "subject": subject})


def erase(n: Any, *words: str, **options: Any) -> Any:
    return json.loads(n.command("erase", *words, "--reference", "DSR-17", *LOSES, "-o", "json", **options).stdout)


def test_every_place_of_the_kind_counts(n: LinkNode) -> None:
    make(n, "shop.calls", {"/from": "customer", "/to/*/id": "customer", "/agent": "employee", "header:by": "employee"})
    write(n, "shop.calls", {"from": 42}, {"from": 7, "to": [{"id": 8}, {"id": "42"}]}, {"from": 7, "agent": 42}, (None, {}, {"by": "42"}))
    calls = ("--subject", "42", "--topic", "shop.calls")
    for command in ("erase", "--dry-run"), ("personal", "export"):
        assert "customer, employee" in n.command(*command, *calls, code=1).stderr.replace("employee, customer", "customer, employee")
        assert "does not have that --kind" in n.command(*command, *calls, "--kind", "custmer", code=1).stderr
    assert preview(n, *calls, "--kind", "employee") == {"shop.calls/0": "2-3"}
    assert [r["offset"] for r in exported(n.command("personal", "export", *calls, "--kind", "customer"))] == [0, 1]
    report = erase(n, *calls, "--kind", "customer")
    assert (report["state"], report["kind"], offsets(n, "shop.calls")) == ("done", "customer", [2, 3]), report


def test_an_address_ignores_case(n: LinkNode) -> None:
    make(n, "shop.letters", {"key": "email", "/cc": "email"})
    make_without_kind(n, "shop.older", "/mail")
    write(n, "shop.letters", ("Jörg@Example.com", {}, {}), ("other@example.com", {"cc": ["x@y", "JÖRG@EXAMPLE.COM"]}, {}), ("joerg@example.com", {}, {}))
    write(n, "shop.older", {"mail": "jörg@EXAMPLE.com"}, {"mail": "Jörg@Example.com"})
    words = ("--subject", "jörg@EXAMPLE.com", "--topic", "shop.letters", "--topic", "shop.older")
    for _ in "scanned", "indexed":
        assert preview(n, *words) == {"shop.letters/0": "0-1", "shop.older/0": "0"}
        node.wait(lambda: n.metric("writ_index_backlog_bytes") == 0)
    assert "shop.older declares no kinds" in n.command("erase", *words, "--dry-run").stderr
    assert erase(n, *words)["kind"] == "email" and offsets(n, "shop.letters") == [2]


def listed(n: Any, report: Any) -> Any:
    return next(e for e in json.loads(n.command("erase", "export").stdout)["erasures"] if e["id"] == report["id"])


def test_an_address_is_also_erased_as_it_was_typed(n: LinkNode) -> None:
    """A backup can have a deleted topic that declared no kinds."""
    make(n, "shop.typed", {"key": "email"})
    assert "more_digests" in listed(n, erase(n, "--subject", "Ann@example.com", "--topic", "shop.typed"))


def test_a_reopened_erasure_keeps_its_places(n: LinkNode) -> None:
    make_without_kind(n, "shop.tickets", "/customer")
    write(n, "shop.tickets", {"customer": 42}, {"customer": 7, "agent": 42})
    report = erase(n, "--subject", "42", "--topic", "shop.tickets")
    make(n, "shop.tickets", {"/customer": "customer", "/agent": "employee"})
    erasure = listed(n, report)
    erasure["steps"][0]["time_ms"] += 1
    assert send(n, None, "POST", "/v1/erasures/import", {"format": 1, "erasures": [erasure]})[1]["extended"] == 1
    node.wait(lambda: not send(n, None, "GET", "/v1/erasures?state=pending")[1]["items"], 120)
    assert offsets(n, "shop.tickets") == [1]


def test_contracts_with_kinds_are_checked(n: LinkNode) -> None:
    def violations(**personal: Any) -> str:
        value = {"format": "json", "schema": {"type": "object", "additionalProperties": False, "properties": {"id": {"type": "string"}}}}
        topic = {"kind": "Topic", "name": "shop.checked", "team": "shop", "value": value, "personal": {"mode": "label", **personal}}
        status, plan = send(n, None, "POST", "/v1/apply", {"documents": [{"kind": "Team", "name": "shop"}, topic]})
        return "" if status == 200 else json.dumps(plan)

    assert "kind of the ID" in violations(subjects={"/id": "Customer"})
    assert "replaces personal.subject" in violations(subjects={"/id": "customer"}, subject="/id")
    assert "allows no string or number" in violations(subjects={"/di": "customer"})
    assert "allows no string or number" in violations(subjects={"/id": "customer", "/di": "customer"})
    assert violations(subjects={"/id": "customer"}) == ""
    assert "loses-subject" in violations(subjects={"/id": "employee"})


def test_a_place_may_be_that_of_an_earlier_version(n: LinkNode) -> None:
    def topic(field: str, *places: str) -> Any:
        schema = {"type": "record", "name": "P", "fields": [{"name": field, "type": "int", "default": 0}]}
        return {"value": {"format": "avro", "schema": schema, "compatibility": "NONE"}, "personal": label(*places)}

    n.make_topic("shop.renamed", value=topic("id")["value"])
    n.make_topic("shop.renamed", value=topic("cid")["value"])
    n.make_topic("shop.renamed", **topic("cid", "/cid", "/id"))
    assert n.http("PUT", "/v1/topics/shop.renamed", {"team": "shop", **topic("cid", "/cid", "/id", "/di")})[0] == 422
    with Place() as place:  # an export has no earlier versions
        path = pathlib.Path(place / "all.yaml")
        path.write_text(n.command("export").stdout)
        for more in (), ("--against", path):
            subprocess.run([node.BINARY, "check", "-f", path, *more], check=True, stdout=subprocess.DEVNULL)


def label(*places: str) -> Any:
    return {"mode": "label", "subjects": dict.fromkeys(places, "customer")}


def framed(form: str, schema: Any) -> Any:
    return {"format": form, "schema": schema, "framing": "confluent"}


def record(*fields: Any, name: str = "R") -> Any:
    return {"type": "record", "name": name, "fields": [{"type": "string", **f} for f in fields]}


def proto(fields: str) -> Any:
    return framed("protobuf", f'syntax = "proto3"; import "google/protobuf/any.proto"; message R {{ {fields} }}')


def check_search(n: Any, topic: str, expected: dict[str, str]) -> None:
    """The keys of `expected` are those of `preview` without the topic's name."""
    for _ in "scanned", "indexed":
        found = preview(n, "--subject", "c-42", "--topic", topic)
        assert found == {topic + k: v for k, v in expected.items()}, found
        node.wait(lambda: n.metric("writ_index_backlog_bytes") == 0)


def test_a_renamed_place_is_followed_or_reported(n: LinkNode) -> None:
    def nested(outer: Any, inner: Any) -> Any:
        return framed("avro", record({**outer, "type": ["null", record(inner, {"name": "by"}, name="U")]}))

    both = {"/0": "0-1"}
    reported = {"/0": "1", ": undecodable": "0"}
    flat = ("/id", {"uid": "c-42"}, [{"id": "c-42"}])
    cases = {"number": (proto("string uid = 1;"), proto("string id = 1;"), *flat, both),
             "reused": (proto("string uid = 1;"), proto("string id = 1; string uid = 2;"), *flat, reported),
             "unrelated": (framed("avro", record({"name": "uid"})), framed("avro", record({"name": "id"})), *flat, reported),
             "alias": (nested({"name": "u"}, {"name": "uid"}), nested({"name": "user", "aliases": ["u"]}, {"name": "id", "aliases": ["uid"]}), "/user/id",
                       {"u": {"uid": "c-42", "by": ""}}, [{"user": {"id": "c-42", "by": ""}}, {"user": {"id": "c-7", "by": "c-42"}}, {"user": None}], both)}
    for case, (old, new, place, first, later, expected) in cases.items():
        name = f"shop.moved-{case}"
        n.make_topic(name, value={**old, "compatibility": "NONE"})
        n.command("send", name, stdin=json.dumps(first))
        n.make_topic(name, value={**new, "compatibility": "NONE"}, personal=label(place))
        n.command("send", name, stdin="\n".join(map(json.dumps, later)))
        check_search(n, name, expected)


def test_a_place_that_loses_its_id_is_guarded(n: LinkNode) -> None:
    def holding(uid: Any) -> Any:
        return {"format": "json", "schema": {"type": "object", "properties": {"uid": uid}}}

    for old, new, place in ((framed("avro", record({"name": "uid"})), framed("avro", record({"name": "id", "aliases": ["uid"]})), "/id"),
                            (holding({"type": "string"}), holding({"type": "object"}), "/uid/id"),
                            (proto("string uid = 1;"), proto("message U { string id = 1; } U uid = 2;"), "/uid/id")):
        name = f"shop.guarded-{old['format']}"
        n.make_topic(name, value=old, personal=label("/uid"))
        for more in (), (place,):
            topic = {"kind": "Topic", "name": name, "team": "shop", "value": new, "personal": label("/uid", *more)}
            plan = send(n, None, "POST", "/v1/plan", {"documents": [topic]})[1]
            assert ("loses-subject" in json.dumps(plan)) == (not more), plan


def test_an_id_outside_its_place_is_reported(n: LinkNode) -> None:
    schema = {"type": "object", "required": ["order"], "properties": {"uid": {"type": "string"}, "order": {"type": "string"}}}
    n.make_topic("shop.stray", value={"format": "json", "schema": schema}, mode="quarantine", personal=label("/uid"))
    for uid in "c-42", "c-7":
        write(n, "shop.stray", {"schema": {}, "payload": {"uid": uid}}, json.dumps({"uid": uid}), {"UID": uid}, {"uid": {"id": uid}})
    write(n, "shop.stray", {"order": "c-42"}, {"order": "1", "uid": "c-7", "note": "c-42"})
    check_search(n, "shop.stray", {".quarantine: undecodable": "0-3"})
    assert "incomplete" in n.command("erase", "--subject", "c-42", "--topic", "shop.stray", "--reference", "DSR-1", *LOSES, code=1).stderr

    value = {**proto("google.protobuf.Any p = 1;"), "framing": "none"}
    n.make_topic("shop.any", value=value, personal=label("/p/uid"))
    write(n, "shop.any", b"\n\x0d\n\x03x/U\x12\x06\n\x04c-42", b"\n\x00")
    check_search(n, "shop.any", {": undecodable": "0"})
    topic = {"kind": "Topic", "name": "shop.any", "team": "shop", "value": value, "personal": {"mode": "mask", "show": ["/p/op"]}}
    assert "inside a Struct or an Any" in json.dumps(send(n, None, "POST", "/v1/plan", {"documents": [topic]})[1])


def test_tombstones_go_unless_they_delete_anothers_value(n: LinkNode) -> None:
    make(n, "shop.seated", {"/uid": "customer"}, retention={"cleanup": "compact"})
    ann, bob = {"uid": "c-42"}, {"uid": "c-7"}
    write(n, "shop.seated", *((key, value, {}) for key, value in zip("aabbbbc", (ann, None, ann, None, bob, None, None), strict=True)))
    check_search(n, "shop.seated", {"/0": "0-3"})


def test_groups_must_have_read_the_tombstones(n: LinkNode) -> None:
    def check_with_group_at(topic: str, offset: int, gaps: dict[str, None]) -> None:
        n.command("group", "reset", "cache", "--topic", topic, "--to", str(offset), "--execute")
        node.wait(lambda: preview(n, "--subject", "c-42", "--topic", topic) == {f"{topic}/0": "0-1", **gaps})

    for topic, place in ("shop.by-key", "key"), ("shop.by-value", "/uid"):
        make(n, topic, {place: "customer"}, retention={"cleanup": "compact"})
        write(n, topic, ("c-42", {"uid": "c-42"}, {}), ("c-42", None, {}), ("c-7", None, {}))
        n.command("group", "reset", "quick", "--topic", topic, "--to", "latest", "--execute")
        check_with_group_at(topic, 2, {})
        check_with_group_at(topic, 1, {f"{topic}: unread-tombstones": None})
    words = ("--subject", "c-42", "--topic", topic)
    assert "has not read a tombstone" in n.command("erase", *words, "--reference", "DSR-1", *LOSES, code=1).stderr
    assert [g["reason"] for g in erase(n, *words, "--accept", "incomplete")["not_covered"]] == ["unread-tombstones"]


def test_a_blank_place_or_another_id_hides_no_stray(n: LinkNode) -> None:
    schema = {"type": "object", "properties": {"to": {}, "from": {}, "order": {"type": "string"}}}
    n.make_topic("shop.blank", value={"format": "json", "schema": schema}, mode="quarantine", personal=label("/to"))
    write(n, "shop.blank", *({"to": blank, name: "c-42"} for name in ("receiver", "order") for blank in (None, "", [])))
    check_search(n, "shop.blank", {": undecodable": "0-2"})
    n.make_topic("shop.pair", value={"format": "json", "schema": schema}, mode="quarantine", personal=label("key", "/from", "/to"))
    write(n, "shop.pair", ("c-7", {"payload": {"to": "c-42"}}, {}), ("c-7", {"order": "c-42"}, {}))
    write(n, "shop.pair", {"from": "c-7", "To": "c-42", "order": 1})
    check_search(n, "shop.pair", {": undecodable": "0", ".quarantine: undecodable": "0"})


def test_many_places_and_the_reference_of_an_export(n: LinkNode) -> None:
    places = [f"/p{i:02}" for i in range(64)]
    make(n, "shop.wide", dict.fromkeys(places, "customer"))
    assert n.http("PUT", "/v1/topics/shop.narrow", {"team": "shop", "value": OBJECT, "index": places[:9]})[0] == 422
    write(n, "shop.wide", {"p00": "c-42"}, {"p63": "c-42"}, {"p63": "c-7"})
    words = ("--subject", "c-42", "--topic", "shop.wide")
    assert len(exported(n.command("personal", "export", *words, "--reference", "DSR-9"))) == 2
    node.wait(lambda: all(text in n.command("audit", "-o", "json").stdout for text in ("DSR-9", "id_kind")))
    assert post(n, None, "/v1/personal/export", subject="c-42", topics=["shop.wide"], reference="for c-42")[0] == 422
    assert erase(n, *words)["records"] == 2


def test_an_asterisk_selects_the_values_of_a_map(n: LinkNode) -> None:
    guest = {"type": "record", "name": "G", "fields": [{"name": "id", "type": "string"}]}
    seats = {"name": "seats", "type": ["null", {"type": "map", "values": guest}]}
    schemas = {"json": {"type": "object", "properties": {"seats": {"type": "object"}}}, "msgpack": {"type": "object"},
               "avro": {"type": "record", "name": "E", "fields": [seats]},
               "protobuf": 'syntax = "proto3"; message E { map<string, G> seats = 1; } message G { string id = 1; }'}
    values = [{"seats": {"1A": {"id": "c1"}, "2A": {"id": "c2"}}}, {"seats": {"1A": {"id": "c1"}}}, {"seats": {"G": {"id": "c2"}}}]
    for form, schema in schemas.items():
        name = f"shop.seats-{form}"
        n.make_topic(name, value={"format": form, "schema": schema}, personal={"mode": "label", "subjects": {"/seats/*/id": "customer"}})
        n.command("send", name, stdin="\n".join(map(json.dumps, values)))
        words = ("--subject", "c2", "--topic", name)
        assert [r["offset"] for r in exported(n.command("personal", "export", *words))] == [0, 2], form
        node.wait(lambda: n.metric("writ_index_backlog_bytes") == 0)
        assert erase(n, *words)["records"] == 2 and offsets(n, name) == [1], form
    make_without_kind(n, "shop.seats", "/seats/*/id")
    write(n, "shop.seats", *values)
    assert preview(n, "--subject", "c2", "--topic", "shop.seats") == {}


def test_a_record_may_name_any_number_of_people(n: LinkNode) -> None:
    make(n, "shop.mailing", {"/to/*": "email", "/by": "email"}, index=["/orders"])
    write(n, "shop.mailing", {"orders": list(range(1200)), "to": [f"U{i}@x.org" for i in range(20000)], "by": "NGUYỄN@x.vn"})
    for _ in "scanned", "indexed":
        for address, found in ("u19999@x.org", True), ("nguyễn@x.vn", True), ("other@x.org", False):
            assert preview(n, "--subject", address, "--topic", "shop.mailing") == ({"shop.mailing/0": "0"} if found else {})
        node.wait(lambda: n.metric("writ_index_backlog_bytes") == 0)


def test_ids_without_a_record_are_counted(n: LinkNode) -> None:
    make(n, "shop.counted", {"/to": "email"}, partitions=2)
    make_without_kind(n, "shop.counted-older", "/to")
    write(n, "shop.counted", {"to": "Ann@x"}, {"to": "bob@x"})
    write(n, "shop.counted", {"to": "ann@x"}, partition=1)
    write(n, "shop.counted-older", {"to": "Ann@x"}, {"to": "Cy@x"})
    words = ("erase", "--subjects", "-", "--topic", "shop.counted", "--topic", "shop.counted-older")
    listed = '"Ann@x",\r\nbob@x,\r\nCy@x,\r\nDi@x,\r\neve@x,\r\n'
    assert json.loads(n.command(*words, "--dry-run", "-o", "json", stdin=listed).stdout)["subjects_without_records"] == 2
    assert "no record was found for 2 of the 5 IDs" in n.command(*words, "--reference", "DSR-17", *LOSES, stdin=listed).stderr


def test_a_file_of_people_is_one_erasure(n: LinkNode) -> None:
    make(n, "shop.many", {"/id": "member"})
    write(n, "shop.many", *({"id": i} for i in range(6000)))
    many = ("--topic", "shop.many")
    with Place() as place:
        path = pathlib.Path(place / "ids.txt")
        path.write_bytes(("\ufeff" + "".join(f" {i}\r\n\r\n" for i in [*range(0, 6000, 2), 2, 4, 9000])).encode())
        report = erase(n, "--subjects", str(path), *many)
        assert (report["state"], report["subjects"], report["records"]) == ("done", 3001, 3000), report
        assert len(listed(n, report)["steps"]) == 1
        path.write_bytes("1\r\n3".encode("utf-16"))
        assert preview(n, "--subjects", str(path), *many) == {"shop.many/0": "1,3"}
    assert erase(n, "--subjects", "-", *many, stdin="1\n3\n")["records"] == 2
    assert "has no ID" in n.command("erase", "--subjects", "-", "--dry-run", stdin="\n \n", code=2).stderr
    assert "contains the person's ID" in n.command("erase", "--subjects", "-", "--reference", "for ada@x.org", stdin="1\nada@x.org", code=1).stderr
    status, result = post(n, None, "/v1/erasures", subjects=[5, "7"], topics=["shop.many"], reference="DSR-7", accept=["loses-records"])
    assert (status, result["records"], result["subjects"]) == (200, 2, 2), result
    assert post(n, None, "/v1/erasures", subjects=[], dry_run=True)[0] == post(n, None, "/v1/erasures", subjects=[1, {}], dry_run=True)[0] == 422
    assert offsets(n, "shop.many") == list(range(9, 6000, 2))


def test_a_restore_leaves_out_the_listed_people_of_the_kind() -> None:
    """The backup's contracts have no kinds yet, and only the backup has the records."""
    with Place() as place, LinkNode(*ON) as n:
        for name in "customers", "staff":
            make_without_kind(n, f"shop.{name}", "/id")
            write(n, f"shop.{name}", {"id": 1}, {"id": 2}, {"id": 3})
        backup(n, place / "old")
        make(n, "shop.customers", {"/id": "customer"})
        make(n, "shop.staff", {"/id": "employee"})
        n.command("topic", "cut", "shop.customers", "--partition", "0", "--before", "3", *LOSES)
        erase(n, "--subjects", "-", "--kind", "customer", stdin="1\n3\n")
        pathlib.Path(place / "list").write_text(n.command("erase", "export").stdout)
        with LinkNode(*ON) as new:
            restore(new, place / "old", "--erasures", place / "list")
            assert (offsets(new, "shop.customers"), offsets(new, "shop.staff")) == ([1], [0, 1, 2])


if __name__ == "__main__":
    node.main(sys.modules[__name__])
