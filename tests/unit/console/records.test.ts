import assert from "node:assert/strict";
import { test } from "node:test";
import { readBinary, writeBinary } from "../../../controlplane/console/src/lib/binary";
import { collectRows, toCsv } from "../../../controlplane/console/src/lib/export";
import { localTime, parseLocalTime, timeZone, zoneName } from "../../../controlplane/console/src/lib/format";
import { hexDump, textToBase64 } from "../../../controlplane/console/src/lib/hex";
import { parseJson, stringifyJson } from "../../../controlplane/console/src/lib/json";
import { copyDraft, recordOf } from "../../../controlplane/console/src/screens/records/draft";
import { doubtAbout, doubtAdvice, firstAttempt } from "../../../controlplane/console/src/screens/records/attempt";
import { gapText } from "../../../controlplane/console/src/screens/records/gap";
import { producerOf } from "../../../controlplane/console/src/screens/records/writer";
import { conditionMistake, fieldCondition } from "../../../controlplane/console/src/screens/records/condition";
import { parseRecordPage, partText } from "../../../controlplane/console/src/screens/records/record";
import type { StoredRecord } from "../../../controlplane/console/src/screens/shared/types";

const CONTRACT = { value: { format: "json", schema: "{}" } };

test("a copy of a record keeps its numbers and repeated headers, and loses its signature", () => {
  const stored = parseJson(
    `{"key": "k", "value": {"id": 9223372036854775807, "price": 9.80},
      "headers": [{"name": "a", "value": "b=c"}, {"name": "a", "value": ""}, {"name": "x-jws-signature", "value": "s"}]}`,
    true,
  ) as unknown as StoredRecord;
  assert.equal(
    stringifyJson(
      recordOf(copyDraft(stored, { ...stored, key_base64: "aw==", value_base64: "e30=" }, CONTRACT), CONTRACT),
    ),
    '{"headers":[{"name":"a","value":"b=c"},{"name":"a","value":""}],"key":"k","value":{"id":9223372036854775807,"price":9.80}}',
  );
});

test("a copy keeps bytes, tombstones and every header of the application", () => {
  const headers = [
    { name: "__TypeId__", value: " a.B " },
    { name: "a:hex", value: null },
    { name: ' ="\n', value_base64: "/////g==" },
    { name: "", value: "" },
  ];
  const dropped = ["__key_schema_id", "__value_schema_id", "writ-code"].map((name) => ({ name, value: "x" }));
  const copy = (fields: Partial<StoredRecord>) => {
    const record = { headers: [...headers, ...dropped], ...fields } as StoredRecord;
    return recordOf(copyDraft(record, record, null), null);
  };
  for (const bytes of ["", "\xfe", "a\r\nb", '{"a": 1}', "\0\0\0\x07", "\xef\xbb\xbfa"].map(btoa)) {
    const { key, ...sent } = copy({ key_base64: bytes, value_base64: bytes });
    assert.deepEqual(
      { key_base64: textToBase64(key as string), ...sent },
      { headers, key_base64: bytes, value_base64: bytes },
    );
  }
  assert.deepEqual(copy({ tombstone: true, headers: [{ name: "a", value: "b\nc" }] }), {
    headers: [{ name: "a", value_base64: btoa("b\nc") }],
  });
});

test("a copy keeps the bytes that come with a decoded key", () => {
  const key_base64 = btoa('{"id": 7}');
  const contract = { key: { format: "json", schema: "{}" } };
  const record = { headers: [], key: { id: 7 }, key_base64, tombstone: true } as unknown as StoredRecord;
  assert.deepEqual(recordOf(copyDraft(record, record, contract), contract), { headers: [], key_base64 });
});

test("binary keys are read as they were written", () => {
  for (const [form, text] of [
    ["int32", "-2"],
    ["int64", "9223372036854775807"],
    ["uuid", "00112233-4455-6677-8899-aabbccddeeff"],
    ["hex", "0x00ff"],
  ] as const)
    assert.deepEqual(readBinary(writeBinary(form, text, "key")), { form, text });
  assert.throws(() => writeBinary("int32", "2147483648", "key"), /32-bit/);
  assert.throws(() => writeBinary("hex", "abc", "key"), /pairs/);
});

test("a value keeps its order, and only its start is formatted", () => {
  const text = String.raw`{"items":[{"key":[7],"headers":[{"value":"]"}],"value":{"b":"\u00fc\"}\\","1":1.0}},{"value":[${"1,".repeat(9999)}1]}]}`;
  const page = parseRecordPage(text) as unknown as { items: [StoredRecord, StoredRecord] };
  assert.equal(stringifyJson(page), text);
  assert.equal(partText(page.items[0], "value"), '{"b":"ü\\"}\\\\","1":1.0}');
  assert.match(partText(page.items[1], "value", false, 10) ?? "", /^.{11,99}$/);
});

test("mistakes in a condition are named", () => {
  for (const text of ["/a>=1", "/a!=1", "/a==1", "/a = 1", '/a="b"', "/a=1 and /b=2", "/a[0]=1"])
    assert.ok(conditionMistake("where", text), text);
  assert.equal(conditionMistake("where", "/a=YQ=="), undefined);
});

test("text in CSV does not become a formula", () => {
  for (const text of ["=1", "+1", "-1+1", "@A", " =1", "\ta", "\ra"])
    assert.equal(toCsv([{ [text]: text }]), `"'${text}"\r\n`.repeat(2));
  assert.equal(
    toCsv([{ a: parseJson("-9223372036854775808") }, { b: { c: 'é";=1' } }]),
    `\ufeffa,b.c\r\n-9223372036854775808,\r\n,"é"";'=1"\r\n`,
  );
});

function csvCell(value: unknown) {
  let changed = false;
  const [, ...lines] = toCsv([{ a: value }], () => void (changed = true)).split("\r\n");
  return { text: lines.join("\r\n").slice(1, -3).replace(/""/g, '"'), changed };
}

test("CSV keeps text that can neither call a function nor refer to a cell", () => {
  for (const text of [
    "Tel.; +49 170",
    "a; -5 Rabatt",
    "a;+1 (555) 12; b: c",
    "To do:\n- milk\n- tea",
    "a;@bob",
    "a;-5 €",
  ])
    assert.deepEqual(csvCell(text), { text, changed: false });
  const unsafe = [
    "=1",
    "+A1",
    "-a$1",
    "+SUM(1)",
    "@f (1)",
    "+Ａ１",
    "+1:1",
    "-cmd|x!y",
    "+1+",
    "+1&",
    "+1 ",
    '"+1',
    "+1\t+A1",
  ];
  for (const rest of [...unsafe, `+${"1".repeat(2000)}+A1`]) {
    assert.ok(csvCell(`a;${rest}`).text.startsWith("a;'"), rest);
    assert.ok(csvCell(`a;${rest}`).changed);
  }
});

test("JSON in CSV keeps its value", () => {
  const value = ["a;=1+1", "\\; @A1", "b;c"];
  for (const { text, changed } of [csvCell(value), csvCell(JSON.stringify(value))]) {
    assert.deepEqual([JSON.parse(text), changed], [value, false]);
    assert.deepEqual(text.match(/;./g), [";c"]);
  }
  assert.equal(csvCell("[a;=1]").text, "[a;'=1]");
});

test("a field is searched by the label of its column", () => {
  const columns = [["customer", "id"], ["a.b/c"], ["key"], ["unit price"]];
  for (const [typed, sent = typed] of [
    ["customer.id=c-217", "/customer/id=c-217"],
    ["customer.id = a=b", "/customer/id=a=b"],
    ['customer.id == "c"', 'value.customer.id == "c"'],
    ["a.b/c=1", "/a.b~1c=1"],
    ["unit price>=2", 'value["unit price"] >=2'],
    ["other.field=1", "/other/field=1"],
    ["key=1", "/key=1"],
    ['key == "1"'],
    ["offset > 5"],
    ["value.total >= 100"],
    ["size(value.a) > 1"],
    ["/a=1"],
    [""],
  ])
    assert.equal(fieldCondition(typed ?? "", columns), sent);
});

test("a gap names its cause, and only offsets that are missing", () => {
  const gap = { reason: "retention", partition: 1, from: 0, to: 3 };
  assert.match(gapText(gap), /offsets 0 to 2: deleted by retention/);
  assert.match(gapText({ ...gap, from: 2, cut: true }, "ada"), /offset 2: deleted when ada emptied/);
  assert.match(gapText({ ...gap, reason: "truncated", from: 9, to: 5 }), /offsets 5 to 8/);
});

test("a record in doubt keeps its key, and a repeat is called safe only while it is", () => {
  const doubts = [firstAttempt("a", 0), firstAttempt("b", 0)];
  assert.notEqual(doubts[0]?.key, firstAttempt("a", 0).key);
  assert.equal(doubtAbout(doubts, "b"), doubts[1]);
  assert.match(doubtAdvice(doubts, "a", 1000, 120_000) ?? "", /Within 2 min.*does not store it twice/);
  assert.match(doubtAdvice(doubts, "c", 1000, 120_000) ?? "", /separate record/);
  assert.match(doubtAdvice(doubts, "a", 120_000, 120_000) ?? "", /look for it/);
  assert.equal(doubtAdvice([], "a", 0, 120_000), undefined);
});

test("a writer's Producer has a valid name of its own, and one topic", () => {
  const writer = { principal: "CN=Zoë, O=shop", topic: "t".repeat(249), team: "shop" };
  const all = [producerOf(writer), producerOf(writer, 9), producerOf({ ...writer, topic: "t".repeat(248) })];
  for (const { name } of all) assert.match(String(name), /^\w[\w.-]{0,59}$/);
  assert.equal(new Set(all.map(({ name }) => name)).size, 3);
  assert.deepEqual([all[0]?.principals, all[0]?.topics], [[writer.principal], [writer.topic]]);
});

test("a download says when it is incomplete", async () => {
  const collect = (pages: number, missing: number[] = []) =>
    collectRows(
      (at = "1") => Promise.resolve({ items: [at], next: +at < pages ? String(+at + 1) : null, missing }),
      new AbortController().signal,
      () => undefined,
    );
  assert.deepEqual(await collect(2), { rows: ["1", "2"], warning: undefined });
  assert.match((await collect(2, [3])).warning ?? "", /did not respond/);
  assert.match((await collect(Infinity)).warning ?? "", /limit/);
});

test("times are shown and read in the chosen zone", () => {
  process.env.TZ = "America/St_Johns";
  const time = "2026-01-01T12:00:00.000Z";
  for (const expected of ["2026-01-01 08:30:00 UTC-3:30", "2026-01-01 12:00:00 UTC"]) {
    assert.equal(`${localTime(time)} ${zoneName(time)}`, expected);
    assert.equal(parseLocalTime(localTime(time).replace(" ", "T")), time);
    timeZone.utc = !timeZone.utc;
  }
});

test("a value without a schema is sent as its bytes", () => {
  assert.equal(recordOf({ key: "", headers: "", value: "é{" }, null).value_base64, "w6l7");
  assert.throws(() => recordOf({ key: "", headers: "", value: "é{" }, CONTRACT), /not JSON/);
  assert.throws(() => recordOf({ key: "", headers: "a", value: "1" }, CONTRACT), /NAME=VALUE/);
});

test("bytes are shown in hexadecimal", () => {
  assert.match(hexDump(textToBase64("a\né")), /^0000 {2}61 0a c3 a9 +a\.\.\.$/);
});
