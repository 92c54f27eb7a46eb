"""writ send --csv, with a contract of each format."""
import json
import pathlib
import sys
import tempfile

from support.framework_requests import GOVERNED, TEAM, record, writ

import node

WRITER = {"kind": "Producer", "name": "all", "team": "data", "topics": ["*"], "principals": ["admin"]}
JSON_SCHEMA = {
    "type": "object", "required": ["id", "note"], "$defs": {"money": {"$anchor": "money", "type": "number", "minimum": 0}},
    "allOf": [{"properties": {"zip": {"type": "string"}}}],
    "properties": {"id": {"type": "integer"}, "total": {"$ref": "#money"}, "paid": {"type": "boolean"}, "note": {"type": "string"},
                   "day": {"anyOf": [{"type": "null"}, {"type": "string", "format": "date"}]}, "at": {"type": "string", "format": "date-time"},
                   "lines": {"type": "array", "items": {"type": "object", "required": ["sku"], "properties": {"sku": {"type": "string"}}}}}}
AVRO = record(
    {"name": "id", "type": "long"}, {"name": "zip", "type": "string"},
    {"name": "total", "type": ["null", {"type": "bytes", "logicalType": "decimal", "precision": 9, "scale": 2}]},
    {"name": "paid", "type": "boolean"}, {"name": "note", "type": "string"},
    {"name": "day", "type": ["null", {"type": "int", "logicalType": "date"}]},
    {"name": "at", "type": {"type": "long", "logicalType": "timestamp-millis"}},
    {"name": "lines", "type": {"type": "array", "items": record({"name": "sku", "type": "string"}, name="Line")}})
PROTO = """syntax = "proto3";
import "google/protobuf/timestamp.proto";
import "google/type/date.proto";
message Row {
  message Line { string sku = 1; }
  int64 id = 1; string zip = 2; double total = 3; bool paid = 4; string note = 5;
  google.type.Date day = 6; google.protobuf.Timestamp at = 7; repeated Line lines = 8;
}
"""
SHEET = ("id;zip;total;paid;note;day;at;lines[0].sku;lines[1].sku;\r\n"
         '9007199254740993;01234;1.234,50;WAHR;"Grüße; ""a""\nb";31.01.2026;31.01.2026 09:30;007;B;\r\n'
         "2;99999;0,5;FALSE;;;2026-01-31T08:30:00Z;;;\r\n;;;;;;;;;\r\n\r\n")


def topic(name, form, schema, **more):
    return {"kind": "Topic", "name": name, "team": "data", "value": {"format": form, "schema": schema}, **more}


def put(n, *documents):
    writ(n, "apply", "-f", "-", stdin="\n---\n".join(map(json.dumps, (TEAM, WRITER, *documents))))


def values(n, name):
    return [json.loads(line)["value"] for line in writ(n, "read", name, "--from", "start", "--readable", "-o", "json").stdout.splitlines()]


def test_cells_are_converted_in_every_format():
    forms = {"json": JSON_SCHEMA, "msgpack": JSON_SCHEMA, "avro": AVRO, "protobuf": PROTO}
    with node.Node(*GOVERNED) as n, tempfile.TemporaryDirectory() as directory:
        put(n, *(topic(form, form, schema) for form, schema in forms.items()))
        path = pathlib.Path(directory, "rows.csv")
        for form, encoding in zip(forms, ("utf-8-sig", "utf-16", "utf-8", "utf-32")):
            path.write_bytes(SHEET.encode(encoding))
            send = "send", form, "--csv", "--file", str(path)
            assert "row 2, column G (at)" in writ(n, *send, code=1).stderr
            assert writ(n, *send, "--utc-offset", "+01:00").stdout == "2 stored\n"
            first, second = values(n, form)
            assert (int(first["id"]), first["zip"], float(first["total"]), first["paid"]) == (2**53 + 1, "01234", 1234.5, True), first
            assert (first["note"], first["day"], first["lines"]) == ('Grüße; "a"\nb', "2026-01-31", [{"sku": "007"}, {"sku": "B"}]), first
            assert first["at"].startswith("2026-01-31T09:30:00+01:00" if forms[form] is JSON_SCHEMA else "2026-01-31T08:30:00"), first
            assert float(second["total"]) == 0.5 and not any(second.get(each) for each in ("paid", "note", "day", "lines")), second
        path.write_bytes(SHEET.encode("cp1252"))
        assert "rows.csv:2: is not UTF-8 text; save it as UTF-8" in writ(n, "send", "json", "--csv", "--file", str(path), code=2).stderr

        path.write_bytes(SHEET.encode())
        writ(n, "apply", "-f", "-", stdin=writ(n, "new", "topic", "made", "--from", str(path), "--team", "data").stdout)
        writ(n, "send", "made", "--csv", "--file", str(path), "--utc-offset", "+01:00")
        assert values(n, "made")[0] == {**values(n, "json")[0], "id": str(2**53 + 1)}
        done = writ(n, "send", "json", "--csv", stdin=",ID,note,paid,total\n0,3,x,t,NULL\n   \n")
        assert "column A only numbers the rows" in done.stderr and values(n, "json")[-1] == {"id": 3, "note": "x", "paid": True}
        sparse = "id,empty,to[0].zip,to[0].n,to[1].zip,to[1].n\n1,,01234,1,99999,\n"
        writ(n, "apply", "-f", "-", stdin=writ(n, "new", "topic", "sparse", "--from", "-", "--team", "data", stdin=sparse).stdout)
        writ(n, "send", "sparse", "--csv", stdin=sparse)
        assert values(n, "sparse") == [{"id": 1, "to": [{"zip": "01234", "n": 1}, {"zip": "99999"}]}]


def test_the_user_learns_what_was_sent():
    rule = {"name": "small", "expression": "value.id != 1500"}
    with node.Node(*GOVERNED) as n:
        put(n, topic("t", "json", JSON_SCHEMA, rules=[rule]), topic("raw", "bytes", None))
        good = "id,note,total\n" + "".join(f"{i},x,1\n" for i in range(2, 2002))
        done = writ(n, "send", "t", "--csv", stdin=good + '1,x,"1,234"\n1,x,-1\n,x,1\n1,x\n', code=1)
        for what in ('row 2002, column C (total): "1,234" is ambiguous', "row 2003, column C (total): must be >= 0",
                     "row 2004, column A (id): is empty", "row 2005: has 2 cells", "nothing was sent"):
            assert what in done.stderr, (what, done.stderr)
        assert "row 1, column B (nite)" in writ(n, "send", "t", "--csv", stdin="id,nite\n1,x\n", code=1).stderr
        totals = "note,id,total\na,1,10\nb,2,20\nTotal,,30\n"
        assert "row 4: looks like a row of totals" in writ(n, "send", "t", "--csv", stdin=totals, code=1).stderr
        latin = pathlib.Path(n.base, "latin.jsonl")
        latin.write_bytes(b'{"id":1,"note":"x"}\n' * 9000 + b'{"id":2,"note":"\xfc"}\n')
        assert "latin.jsonl:9001: is not UTF-8" in writ(n, "send", "t", "--file", str(latin), code=2).stderr
        assert not done.stdout and values(n, "t") == []

        done = writ(n, "send", "t", "--csv", "--key-field", "/id", stdin=good, code=1)
        assert done.stdout == "1999 stored, 1 failed\n", done
        assert "row 1500 was not stored" in done.stderr and "all other rows are stored" in done.stderr, done.stderr
        assert "no row was stored" in writ(n, "send", "t", "--csv", "-p", "7", stdin=good, code=1).stderr
        key = f"{n.base}/key"
        writ(n, "key", "new", "--out", key)
        writ(n, "key", "add", "all", "k", "--public", key)
        assert "stored in" in writ(n, "send", "t", "--csv", "--sign", key, "--kid", "all/k", stdin="id,note\n1,x\n").stdout
        assert "has none" in writ(n, "send", "raw", "--csv", stdin=good, code=1).stderr
        assert "requires --csv" in writ(n, "send", "t", "--dates", "dmy", code=2).stderr


if __name__ == "__main__":
    node.main(sys.modules[__name__])
