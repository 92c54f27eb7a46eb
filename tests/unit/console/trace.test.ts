import assert from "node:assert/strict";
import { test } from "node:test";
import { outcomeBadge } from "../../../controlplane/console/src/lib/causes";
import { commandLine, withOperand } from "../../../controlplane/console/src/lib/text";
import { Exact } from "../../../controlplane/console/src/lib/json";
import { hasMovedBack, logLineOf, spanOf, type TraceItem } from "../../../controlplane/console/src/screens/trace/items";

test("a group that was reset is before the record again", () => {
  const record: TraceItem = { position: "", time: "", kind: "record", offset: 9 };
  const isBack = (offset: number | null) =>
    hasMovedBack({ group: "g", committed: true, time: "", exact: true, offset }, record);
  assert.deepEqual([0, 9, 10, null].map(isBack), [true, true, false, false]);
});

test("the time line begins at the earliest time, although times before 1970 are not sorted", () => {
  const at = (ms: number): TraceItem => ({ position: "", time: new Date(ms).toISOString(), kind: "record" });
  assert.deepEqual(spanOf([-1, -5000, 1000].map(at)), { start: -5000, length: 6000 });
});

test("a record that was kept is not called rejected", () => {
  const labels = ["refused", "shadow", "quarantined", "duplicate"].map((outcome) => outcomeBadge(outcome)[1]);
  assert.deepEqual(labels, ["rejected", "stored (shadow)", "quarantined", "duplicate"]);
});

test("an ID is not taken for an option", () => {
  assert.equal(commandLine(withOperand(["trace"], "-5", ["--limit=1"])), "writ trace --limit=1 -- -5");
  assert.equal(commandLine(withOperand(["trace"], "5", ["--limit=1"])), "writ trace 5 --limit=1");
});

test("a log line is read from the text that a page of records keeps", () => {
  const json = '{"level":"info","service":"cashier","msg":"Paid."}';
  for (const value of [new Exact(json), json])
    assert.deepEqual(logLineOf(value), { level: "info", message: "Paid.", service: "cashier" });
  for (const value of [undefined, "text", new Exact('{"level":1}')]) assert.equal(logLineOf(value), undefined);
});
