import assert from "node:assert/strict";
import { test } from "node:test";
import { outcomeBadge } from "../../../controlplane/console/src/lib/causes";
import { commandLine, withOperand } from "../../../controlplane/console/src/lib/text";
import { hasMovedBack, type TraceItem } from "../../../controlplane/console/src/screens/trace/items";

test("a group that was reset is before the record again", () => {
  const record: TraceItem = { position: "", time: "", kind: "record", offset: 9 };
  const isBack = (offset: number | null) =>
    hasMovedBack({ group: "g", committed: true, time: "", exact: true, offset }, record);
  assert.deepEqual([0, 9, 10, null].map(isBack), [true, true, false, false]);
});

test("a record that was kept is not called rejected", () => {
  const labels = ["refused", "shadow", "quarantined", "duplicate"].map((outcome) => outcomeBadge(outcome)[1]);
  assert.deepEqual(labels, ["rejected", "stored (shadow)", "quarantined", "duplicate"]);
});

test("an ID is not taken for an option", () => {
  assert.equal(commandLine(withOperand(["trace"], "-5", ["--limit=1"])), "writ trace --limit=1 -- -5");
  assert.equal(commandLine(withOperand(["trace"], "5", ["--limit=1"])), "writ trace 5 --limit=1");
});
