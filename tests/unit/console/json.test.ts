import assert from "node:assert/strict";
import { test } from "node:test";
import { Exact, indentJson, parseJson, stringifyJson } from "../../../controlplane/console/src/lib/json";

test("numbers that a double cannot hold keep their digits", () => {
  for (const number of [
    "9223372036854775807",
    "-9223372036854775808",
    "9007199254740993",
    "0.12345678901234567890",
    "1e400",
    "1e-400",
  ])
    for (const text of [number, `[${number}]`, `{"a":{"b":${number}},"c":"${number}"}`])
      assert.equal(stringifyJson(parseJson(text)), text);
});

test("other numbers are ordinary numbers", () => {
  assert.deepEqual(parseJson("[9007199254740991, 0.500, 1e3, -7, 9007199254740992]"), [
    9007199254740991,
    0.5,
    1000,
    -7,
    new Exact("9007199254740992"),
  ]);
});

test("a literal parse keeps the notation", () => {
  const text = '{"total":9.80,"n":1.0,"e":1E3,"zero":-0}';
  assert.equal(stringifyJson(parseJson(text, true)), text);
});

test("strings and member names are data", () => {
  const text = '{"__proto__":{"a":1},"text":"\\\\\\" 12, [\\\\","n":9223372036854775807}';
  const value = parseJson(text);
  assert.equal(Object.getPrototypeOf(value), Object.prototype);
  assert.equal(stringifyJson(value), text);
});

test("invalid JSON is rejected", () => {
  for (const text of ["", '"open', "[01]", "[1 2]", "{1:2}", "9223372036854775807x"])
    assert.throws(() => parseJson(text, true), SyntaxError);
});

test("indenting keeps order, duplicates and numbers", () => {
  assert.equal(indentJson('{"b":1.0,"2":[],"b":[{}]}'), '{\n  "b": 1.0,\n  "2": [],\n  "b": [\n    {}\n  ]\n}');
});

test("undefined members are left out", () => {
  assert.equal(stringifyJson({ a: undefined, b: [null, undefined] }), '{"b":[null,null]}');
});
