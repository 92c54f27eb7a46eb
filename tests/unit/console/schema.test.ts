import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { test } from "node:test";
import type { SchemaField } from "../../../controlplane/console/src/lib/bodies";
import { parseJson } from "../../../controlplane/console/src/lib/json";
import { fieldAt, isMarked, isReadBy } from "../../../controlplane/console/src/lib/schema";
import { toYaml } from "../../../controlplane/console/src/lib/yaml";

function fieldsAt(...paths: string[]): SchemaField[] {
  return paths
    .map((text) => text.split("/"))
    .map((path) => ({ path, name: path[path.length - 1] ?? "", depth: 0, type: "any", required: false, rules: [] }));
}

test("a pointer selects the innermost field", () => {
  const fields = fieldsAt("lines", "lines/*/on_hand", "state");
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
  const fields = fieldsAt(
    "id",
    "home",
    "home/phone",
    "home/kind",
    "notes",
    "contacts",
    "contacts/*/phone",
    "contacts/*/kind",
  );
  const marked = (...pointers: string[]) =>
    fields.filter((field) => isMarked(field, pointers)).map((field) => field.path.join("/"));
  assert.deepEqual(marked("/contacts/*/phone", "/notes/*"), ["notes", "contacts/*/phone"]);
  assert.deepEqual(marked("/home"), ["home", "home/phone", "home/kind"]);
  assert.equal(marked("").length, fields.length);
});

test("a declared pointer covers its field and what is inside, with or without a step for arrays", () => {
  const fields = fieldsAt("sku", "notes", "lines", "lines/*/sku", "lines/*/count");
  const read = (pointer: string) =>
    fields.filter((field) => isReadBy(field, pointer)).map((field) => field.path.join("/"));
  for (const pointer of ["/lines/*/sku", "/lines/sku", "/lines/0/sku"])
    assert.deepEqual(read(pointer), ["lines/*/sku"]);
  assert.deepEqual(read("/lines"), ["lines", "lines/*/sku", "lines/*/count"]);
  assert.deepEqual([read("/sku"), read("/notes/*"), read("/other")], [["sku"], ["notes"], []]);
});
