import assert from "node:assert/strict";
import { test } from "node:test";
import {
  groupByCause,
  histogram,
  neighboursByTopic,
  type Rejection,
} from "../../../controlplane/console/src/lib/causes";
import { placeInSchema } from "../../../controlplane/console/src/lib/place";

function marked(format: string, schema: object | string, path: string, keyword = ""): string {
  const text = typeof schema === "string" ? schema : JSON.stringify(schema);
  const place = placeInSchema(format, text, "shop.Order", { path, rule: `value.schema#${keyword}` });
  return place.text
    .split("\n")
    .slice(place.from, place.to)
    .map((line) => line.trim())
    .join("");
}

test("the violated keyword of a JSON Schema is marked", () => {
  const schema = {
    required: ["id"],
    properties: { "a/b": { minimum: 1 }, lines: { items: { $ref: "#/$defs/line" } }, self: { $ref: "#" } },
    $defs: { line: { allOf: [{ properties: { n: { type: "integer" } } }, { properties: { n: { minimum: 2 } } }] } },
  };
  assert.equal(marked("json", schema, "", "required"), '"required": ["id"],');
  assert.equal(marked("json", schema, "/a~1b", "minimum"), '"minimum": 1');
  assert.equal(marked("json", schema, "/self/lines/7/n", "minimum"), '"minimum": 2');
  assert.equal(marked("json", schema, "/a~1b", "absent"), '"a/b": {"minimum": 1},');
  assert.equal(marked("json", { $ref: "#" }, "/a", "type"), "");
  assert.equal(marked("json", '{"maximum":9223372036854775807}', "", "maximum"), '"maximum": 9223372036854775807');
});

test("a keyword is found behind an anchor, an $id and an escaped pointer", () => {
  const schema = {
    $id: "https://example.org/shop/order.json",
    properties: {
      a: { $ref: "#count" },
      b: { $ref: "line.json" },
      c: { $ref: "#/$defs/a%20b" },
      d: { $ref: "urn:example:price" },
    },
    $defs: {
      n: { $anchor: "count", minimum: 1 },
      line: { $id: "line.json", $ref: "#/$defs/n", $defs: { n: { minimum: 2 } } },
      "a b": { minimum: 3 },
      default: { $id: "urn:example:price", $ref: "#/$defs/n", $defs: { n: { minimum: 4 } } },
    },
  };
  for (const [i, path] of ["/a", "/b", "/c", "/d"].entries())
    assert.equal(marked("json", schema, path, "minimum"), `"minimum": ${i + 1}`);
});

test("a field of an Avro schema is found through unions, arrays and names", () => {
  const line = { type: "record", name: "Line", fields: [{ name: "n", type: "int" }] };
  const fields = [
    { name: "first", type: line },
    { name: "more", type: ["null", { type: "array", items: "shop.Line" }] },
  ];
  const schema = { type: "record", name: "Order", fields };
  assert.equal(marked("avro", schema, "/more/array/3/n"), '{"name": "n","type": "int"}');
  assert.equal(marked("avro", schema, ""), "");
});

test("a field of a Protobuf message is found by either of its names", () => {
  const schema = `message Other { int32 unit_price = 9; }
    message Order {
      // int32 lines = 5; }
      oneof kind { string note = 3; }
      map<string, Line> lines = 1;
      message Line {
        int32 unit_price = 1;
      }
    }`;
  assert.equal(marked("protobuf", schema, "/lines/tea/unitPrice"), "int32 unit_price = 1;");
  assert.equal(marked("protobuf", schema, "/lines"), "map<string, Line> lines = 1;");
});

test("rejections are grouped by rule and producer", () => {
  const entry = (fields: Partial<Rejection>) =>
    ({
      topic: "t",
      code: "payload.invalid",
      rule: "r",
      path: "/a/0",
      key_id: "",
      principal: "p",
      count: 1,
      time: "1970-01-01T00:00:01Z",
      ...fields,
    }) as Rejection;
  const entries = [
    entry({ key_id: "web/k1" }),
    entry({ path: "/a/12", count: 5, time: "1970-01-01T00:00:04Z" }),
    entry({}),
    entry({ rule: "s" }),
  ];
  assert.deepEqual(
    groupByCause(entries).map(({ producer, records }) => [producer, records]),
    [
      ["p", 6],
      ["web/k1", 1],
      ["p", 1],
    ],
  );
  assert.deepEqual(histogram(entries, 0, 4000, 4), [0, 3, 0, 5]);

  const details = ['lacks "line1"', 'lacks "line2"', "is not JSON at byte 7", "is not JSON at byte 12"];
  const causes = groupByCause(details.map((detail) => entry({ detail, neighbours: 99 })));
  assert.deepEqual(
    causes.map(({ records }) => records),
    [200, 100, 100],
  );
  const late = [5, 6].map((ms) => entry({ detail: `the record's time is ${ms} ms ahead of this node's` }));
  assert.equal(groupByCause(late).length, 1);
  assert.equal(groupByCause(["lacks '1'", "lacks '2'"].map((detail) => entry({ detail }))).length, 2);
});

test("neighbours are summed for each topic that has a contract", () => {
  const entry = (topic: string, neighbours: number, contract_version = 1) =>
    ({ topic, neighbours, contract_version }) as Rejection;
  assert.deepEqual(
    neighboursByTopic([entry("a", 2), entry("b", 999), entry("a", 3), entry("c", 0), entry("d", 7, 0)]),
    [
      ["b", 999],
      ["a", 5],
    ],
  );
});
