import assert from "node:assert/strict";
import { test } from "node:test";
import { amountText, amountValue } from "../../../controlplane/console/src/lib/counts";
import { Exact } from "../../../controlplane/console/src/lib/json";

test("a count says what it counts", () => {
  assert.equal(amountText({ value: 1 }, "record"), "1 record");
  assert.equal(amountText({ value: new Exact("1") }, "record"), "1 record");
  assert.equal(amountText({ value: 40000, accuracy: "at-most" }, "entry", "entries"), "at most 40,000 entries");
  assert.equal(amountText({ value: 0, accuracy: "at-most" }, "record"), "0 records");
  assert.equal(amountText({ value: 2, hidden: true }), "2, others hidden");
});

test("what is unknown or hidden is never 0", () => {
  assert.equal(amountText({ value: null }), "unknown");
  assert.equal(amountText({ value: 0, accuracy: "at-least" }, "record"), "records unknown");
  assert.equal(amountText({ value: 0, hidden: true }, "group"), "groups hidden");
  assert.equal(amountValue({ value: 0, hidden: true }), null);
  assert.equal(amountValue({ value: 0, accuracy: "estimate" }), null);
  assert.equal(amountValue({ value: 0 }), 0);
});
