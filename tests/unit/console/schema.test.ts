import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { test } from "node:test";
import { parseJson, stringifyJson } from "../../../controlplane/console/src/lib/json";
import { fieldAt, isMarked, isReadBy, schemaFields } from "../../../controlplane/console/src/lib/schema";
import { toYaml } from "../../../controlplane/console/src/lib/yaml";

function rows(format: string, schema: unknown, type?: string): string[] {
  const { fields, truncated } = schemaFields(format, typeof schema === "string" ? schema : stringifyJson(schema), type);
  assert.equal(truncated, false);
  return fields.map((f) =>
    [`${f.path.join("/")}${f.required ? "!" : ""}: ${f.type}`, ...f.rules, f.description].filter(Boolean).join("; "),
  );
}

test("JSON Schema: references, combinations, arrays and maps", () => {
  const schema = {
    allOf: [{ $ref: "#/$defs/base" }],
    required: ["lines", "undeclared"],
    properties: {
      lines: {
        type: "array",
        items: { properties: { n: { type: "integer", maximum: parseJson("9223372036854775807") } } },
      },
      note: { anyOf: [{ type: "string" }, { type: "null" }], description: "Free text." },
      prices: { type: "object", additionalProperties: { $ref: "https://example.com/money" } },
    },
    $defs: {
      base: { required: ["id"], properties: { id: { enum: ["a", 1] } } },
      money: { $id: "https://example.com/money", type: "number" },
    },
  };
  assert.deepEqual(rows("json", schema), [
    "lines!: array of object",
    "lines/*/n: integer; ≤ 9223372036854775807",
    "note: string | null; Free text.",
    "prices: map of number",
    "id!: enum; one of a, 1",
    "undeclared!: any",
  ]);
  assert.deepEqual(rows("json", { type: "string", minLength: 1 }), ["!: string; length ≥ 1"]);
  assert.deepEqual(rows("json", true), []);
});

test("JSON Schema: rules under anyOf and oneOf", () => {
  const kind = (name: string, more = {}) => ({
    required: ["kind", ...Object.keys(more)],
    properties: { kind: { const: name }, ...more },
  });
  const properties = {
    status: { anyOf: [{ $ref: "#/$defs/status" }, { type: "null" }] },
    size: { oneOf: [{ type: "integer", minimum: 1 }, { type: "string" }] },
    tags: { type: "array", items: { oneOf: [{ const: 1 }, { const: 2 }] } },
    pay: { oneOf: [kind("cash"), kind("card", { pan: { type: "string", minLength: 16 } })] },
  };
  const $defs = { status: { type: "string", enum: ["a", "b"] } };
  assert.deepEqual(rows("json", { properties, $defs, anyOf: [{ required: ["mail"] }, { required: ["phone"] }] }), [
    "status: string | null; one of a, b",
    "size: integer | string; either integer, ≥ 1; or string",
    "tags: array of enum; each: one of 1, 2",
    "pay: object",
    "pay/kind!: enum; one of cash, card",
    "pay/pan: string; if kind is card: required, length ≥ 16",
    "mail: any; in alternative 1: required",
    "phone: any; in alternative 2: required",
  ]);
  assert.deepEqual(rows("json", { anyOf: [{ $ref: "#" }, { type: "null" }] }), ["!: null"]);
});

test("JSON Schema: recursion ends", () => {
  assert.deepEqual(rows("json", { properties: { next: { $ref: "#" } } }), ["next: object; recursive"]);
  const value = { anyOf: [{ type: "null" }, { type: "array", items: { $ref: "#/$defs/value" } }] };
  assert.deepEqual(rows("json", { properties: { v: { $ref: "#/$defs/value" } }, $defs: { value } }), [
    "v: null | array",
  ]);
});

test("a schema with exponentially many fields is cut off", () => {
  const level = (i: number) => ({
    properties: Object.fromEntries([..."abcd"].map((name) => [name, { $ref: `#/$defs/${i + 1}` }])),
  });
  const $defs = Object.fromEntries(Array.from({ length: 60 }, (_, i) => [i, level(i)]));
  const { fields, truncated } = schemaFields("json", JSON.stringify({ $ref: "#/$defs/0", $defs }));
  assert.ok(truncated && fields.length === 1000);
});

test("Avro: named types, unions and recursion", () => {
  const money = {
    type: "record",
    name: "Money",
    fields: [{ name: "sum", type: { type: "bytes", logicalType: "decimal", precision: 9, scale: 2 } }],
  };
  const fields = [
    { name: "net", type: money, doc: "Without tax." },
    { name: "taxes", type: { type: "array", items: "a.b.Money" } },
    { name: "parent", type: ["null", "Order"], default: null },
    { name: "state", type: { type: "enum", name: "State", symbols: ["NEW", "PAID"] } },
  ];
  assert.deepEqual(rows("avro", { type: "record", name: "Order", namespace: "a.b", fields }), [
    "net!: Money; Without tax.",
    "net/sum!: decimal(9, 2)",
    "taxes!: array of Money",
    "taxes/*/sum!: decimal(9, 2)",
    "parent: null | Order; default null; recursive",
    "state!: State; one of NEW, PAID",
  ]);
});

const PROTO = `syntax = "proto3"; package a.b;
option java_package = "x;{";
message Line { int64 on_hand = 1; }
message Order {
  enum State { option allow_alias = true; NEW = 0; PAID = 1; }
  reserved 9;
  /* All of
   * them. */
  repeated Line lines = 1 [deprecated = true, (rule) = { min: 1 }];
  map<string, .a.b.Order> related = 2; // By role.
  oneof how { State state = 3; }
}`;

test("Protobuf: the contract's message, with its comments", () => {
  assert.deepEqual(rows("protobuf", PROTO, "a.b.Order"), [
    "lines: array of Line; field 1; deprecated; All of them.",
    "lines/*/on_hand: int64; field 1",
    "related: map of .a.b.Order; field 2; recursive; By role.",
    "state: State; field 3; one of NEW, PAID; oneof how",
  ]);
  assert.deepEqual(rows("protobuf", PROTO), ["on_hand: int64; field 1"]);
});

test("a pointer selects the innermost field", () => {
  const { fields } = schemaFields("protobuf", PROTO, "Order");
  const names = ["/lines/7/onHand", "/lines/7/other", "/other", ""].map((pointer) => fieldAt(fields, pointer)?.name);
  assert.deepEqual(names, ["on_hand", "lines", undefined, undefined]);
});

test("libyaml reads a document back unchanged", () => {
  const texts = [
    "off",
    "1.0",
    "30d",
    "a: b",
    "a #b",
    "*",
    "",
    " x",
    "x ",
    "é😀",
    "a\n  b\n\nc\n",
    "a\nb",
    "a\n\n",
    " a\nb",
    "a\r\nb",
    "a\u0085\u2028\u202e\x7f\0",
    "a\n---\n\tb",
  ];
  const document = {
    texts,
    n: parseJson("9223372036854775807"),
    yes: [[1, []], { a: {}, b: [null, true], c: "x\ny" }],
  };
  const script = "import json, sys, yaml; print(json.dumps(yaml.load(sys.stdin.buffer, yaml.CSafeLoader)))";
  assert.deepEqual(
    parseJson(execFileSync("/usr/bin/python3", ["-c", script], { input: toYaml(document) }).toString()),
    document,
  );
});

test("personal marks cover fields in arrays, and what is inside a marked field", () => {
  const person = { properties: { phone: {}, kind: {} } };
  const schema = { properties: { id: {}, home: person, notes: { type: "array" }, contacts: { items: person } } };
  const { fields } = schemaFields("json", stringifyJson(schema));
  const marked = (...pointers: string[]) =>
    fields.filter((field) => isMarked(field, pointers)).map((field) => field.path.join("/"));
  assert.deepEqual(marked("/contacts/*/phone", "/notes/*"), ["notes", "contacts/*/phone"]);
  assert.deepEqual(marked("/home"), ["home", "home/phone", "home/kind"]);
  assert.equal(marked("").length, fields.length);
});

test("a declared pointer covers its field and what is inside, with or without a step for arrays", () => {
  const line = { properties: { sku: {}, count: {} } };
  const schema = { properties: { sku: {}, notes: { type: "array" }, lines: { items: line } } };
  const { fields } = schemaFields("json", stringifyJson(schema));
  const read = (pointer: string) =>
    fields.filter((field) => isReadBy(field, pointer)).map((field) => field.path.join("/"));
  for (const pointer of ["/lines/*/sku", "/lines/sku", "/lines/0/sku"])
    assert.deepEqual(read(pointer), ["lines/*/sku"]);
  assert.deepEqual(read("/lines"), ["lines", "lines/*/sku", "lines/*/count"]);
  assert.deepEqual([read("/sku"), read("/notes/*"), read("/other")], [["sku"], ["notes"], []]);
});
