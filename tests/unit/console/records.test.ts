import assert from "node:assert/strict";
import { test } from "node:test";
import { hexDump, textToBase64 } from "../../../controlplane/console/src/lib/hex";
import { parseJson, stringifyJson } from "../../../controlplane/console/src/lib/json";
import { copyDraft, isCopyable, recordOf } from "../../../controlplane/console/src/screens/records/draft";
import type { StoredRecord } from "../../../controlplane/console/src/screens/shared/types";

const CONTRACT = { value: { format: "json", schema: "{}" } };

test("a copy of a record keeps its numbers and repeated headers, and loses its signature", () => {
  const stored = parseJson(
    `{"key": "k", "value": {"id": 9223372036854775807, "price": 9.80},
      "headers": [{"name": "a", "value": "b=c"}, {"name": "a", "value": ""}, {"name": "x-jws-signature", "value": "s"}]}`,
    true,
  ) as unknown as StoredRecord;
  assert.equal(
    stringifyJson(recordOf(copyDraft(stored, CONTRACT), CONTRACT)),
    '{"headers":[{"name":"a","value":"b=c"},{"name":"a","value":""}],"key":"k","value":{"id":9223372036854775807,"price":9.80}}',
  );
});

test("a record that the form would alter is not copied", () => {
  const record = (fields: Partial<StoredRecord>) => ({ headers: [], ...fields }) as StoredRecord;
  assert.ok(isCopyable(record({ value: "a" })));
  for (const fields of [{ tombstone: true }, { value_base64: "/g==" }, { headers: [{ name: "a", value: "b\nc" }] }])
    assert.ok(!isCopyable(record(fields)));
});

test("a value without a schema is sent as its bytes", () => {
  assert.equal(recordOf({ key: "", headers: "", value: "é{" }, null).value_base64, "w6l7");
  assert.throws(() => recordOf({ key: "", headers: "", value: "é{" }, CONTRACT), /not JSON/);
  assert.throws(() => recordOf({ key: "", headers: "a", value: "1" }, CONTRACT), /NAME=VALUE/);
});

test("bytes are shown in hexadecimal", () => {
  assert.match(hexDump(textToBase64("a\né")), /^0000 {2}61 0a c3 a9 +a\.\.\.$/);
});
