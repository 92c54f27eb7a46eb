import assert from "node:assert/strict";
import { test } from "node:test";
import { sumTallies, tallyPhrase, type Tally } from "../../../controlplane/console/src/lib/deadLetters";

function phrase(...tallies: [number, Tally["accuracy"]][]) {
  const sum = sumTallies([undefined, ...tallies.map(([records, accuracy]) => ({ records, accuracy }))]);
  return sum && tallyPhrase(sum);
}

test("a sum is exact only if its parts are", () => {
  assert.equal(phrase(), undefined);
  assert.equal(phrase([1, "exact"]), "1 dead letter");
  assert.equal(phrase([2, "exact"], [0, "at-least"]), "at least 2 dead letters");
  assert.equal(phrase([2, "at-most"], [3, "at-most"]), "at most 5 dead letters");
  assert.equal(phrase([2, "at-most"], [3, "at-least"]), "about 5 dead letters");
  assert.equal(phrase([0, "at-least"]), "dead letters unknown");
});
