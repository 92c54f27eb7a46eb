import assert from "node:assert/strict";
import { test } from "node:test";
import * as phrases from "../../../controlplane/console/src/lib/phrases";

test("a guard's advice is recognized only at the end of its message", () => {
  const detail = 'it has records; if this is intended, accept "loses-records"';
  assert.equal(phrases.withoutGuardAdvice(detail), "it has records");
  assert.equal(phrases.withoutGuardAdvice(`${detail} later`), `${detail} later`);
});

test("a failed redrive names its guard", () => {
  assert.equal(phrases.needsDeletedKeysGuard("To redrive anyway, add --accept restores-deleted-keys"), true);
  assert.equal(phrases.needsDeletedKeysGuard("The operation was stopped."), false);
  assert.equal(phrases.needsDeletedKeysGuard(), false);
});

test("a position without a line is in the first", () => {
  assert.deepEqual(phrases.positionIn("line 2, column 3: no overload"), { line: 2, column: 3 });
  assert.deepEqual(phrases.positionIn("column 4: ends early"), { line: 1, column: 4 });
  assert.equal(phrases.positionIn("is too long"), undefined);
});

test("a name at the start of a message keeps its case", () => {
  assert.equal(phrases.capitalized("billing of the team payments reads it"), "billing of the team payments reads it");
  assert.equal(phrases.capitalized("the topic is empty"), "The topic is empty");
});
