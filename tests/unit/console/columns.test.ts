import assert from "node:assert/strict";
import { test } from "node:test";
import type { SchemaField } from "../../../controlplane/console/src/lib/bodies";
import {
  chooseColumns,
  divide,
  DIVIDED_LENGTH_MAX,
} from "../../../controlplane/console/src/screens/records/fieldColumns";

function columnsOf(paths: string): string {
  const fields = paths.split(" ").map((path) => ({ path: path.split(".") }) as SchemaField);
  return chooseColumns(fields)
    .map((path) => path.join("."))
    .join(" ");
}

test("objects are opened while their fields fit, and arrays and maps never", () => {
  assert.equal(columnsOf("id a a.x a.y a.y.z list list.*.sku id"), "id a.x a.y.z list");
  assert.equal(columnsOf("a a.1 a.2 a.3 a.4 a.5 b b.1 b.2 c"), "a b.1 b.2 c");
  assert.equal(columnsOf("a b c d e f g h"), "a b c d e f");
  assert.equal(columnsOf("*.sku"), "");
});

test("a divided value keeps its numbers, and loses no member", () => {
  const columns = [["id"], ["to", "zip_code"], ["to", "city"], ["total"]];
  assert.deepEqual(divide('{"id":9223372036854775807,"to":{"zipCode":"},","n":[1,{}]},"total":9.80,"id":2}', columns), {
    cells: ["9223372036854775807", '"},"', undefined, "9.80"],
    rest: '{"to":{"n":[1,{}]},"id":2}',
  });
  assert.deepEqual(divide('{"to":null}', columns), { cells: [undefined, "null", "null", undefined], rest: undefined });
  assert.equal(divide('{"id":1,"to":"home","__proto__":1}', columns)?.rest, '{"to":"home","__proto__":1}');
});

test("other values are not divided", () => {
  for (const json of ["null", "[1]", "{}", '{"other":1}', `{"id":"${"x".repeat(DIVIDED_LENGTH_MAX)}"}`])
    assert.equal(divide(json, [["id"]]), undefined);
});
