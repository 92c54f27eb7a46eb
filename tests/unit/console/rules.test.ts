import assert from "node:assert/strict";
import { test } from "node:test";
import {
  mistakeOf,
  placeOfRule,
  ruleNamed,
  rulesOf,
  splitAtMistake,
  unusedName,
} from "../../../controlplane/console/src/lib/rules";

test("a verdict names a rule of the contract or of a Policy", () => {
  assert.deepEqual(ruleNamed("rules#total"), { name: "total", policy: undefined });
  assert.deepEqual(ruleNamed("policy.eu.shop#a.b"), { name: "a.b", policy: "eu.shop" });
  assert.equal(ruleNamed("value.schema#minimum"), undefined);
});

test("exactly the lines of the failed rule are marked", () => {
  const rules = ["one", "two", "three"].map((name) => ({ name, expression: `${name} &&\n${name}` }));
  for (const { name } of rules) {
    const { text = "", from, to } = placeOfRule(rules, name) ?? {};
    const marked = text.split("\n").slice(from, to).join("\n");
    assert.deepEqual(marked.match(/rules|one|two|three/g), [name, name, name]);
  }
  assert.equal(placeOfRule(rules, "four"), undefined);
});

test("a mistake is shown at its rule and column", () => {
  const at = (pointer: string) => mistakeOf({ pointer, detail: "" });
  assert.deepEqual(at("/documents/0/rules/0/expression"), { index: 0, field: "expression", detail: "" });
  assert.equal(at("/documents/0/value/schema/rules/1").index, undefined);
  assert.deepEqual(splitAtMistake("'😀' == value.nme + 1", "column 14: no field"), ["'😀' == value.", "nme", " + 1"]);
  assert.deepEqual(splitAtMistake("a &&\nb >= c", "line 2, column 3: no overload"), ["a &&\nb ", ">=", " c"]);
  assert.deepEqual(splitAtMistake("a >", "column 4: ends early"), ["a >", " ", ""]);
  assert.equal(splitAtMistake("a", "is too long"), undefined);
});

test("a draft may hold anything", () => {
  assert.deepEqual(rulesOf({ rules: "none" }), []);
  assert.equal(unusedName(rulesOf({ rules: [null, { name: "rule-3" }] })), "rule-4");
});
