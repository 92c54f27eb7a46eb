import assert from "node:assert/strict";
import { test } from "node:test";
import { exportedActivity, type TopicActivity } from "../../../controlplane/console/src/lib/flows";
import { applyPlanned } from "../../../controlplane/console/src/screens/changes/apply";
import {
  contractOf,
  contractText,
  shownContract,
  withSettings,
} from "../../../controlplane/console/src/screens/changes/contractText";
import { appliedText, isInForce, renameText, type Plan } from "../../../controlplane/console/src/screens/changes/plan";
import { retentionText, subjectTexts } from "../../../controlplane/console/src/lib/personal";

function plan(action: string, more: Partial<Plan> = {}, name = "a"): Plan {
  return { version: 1, changes: [{ action, kind: "Topic", name }], violations: [], impact: [], ...more };
}

const OUTDATED = { status: 412, code: "if-version", detail: "documents have changed" };
const LOST = "lost";

/** Applies `plan("update")` at a node that gives these responses. Returns the result and the versions that it sent. */
async function applyWith(...responses: (Plan | typeof OUTDATED | typeof LOST)[]) {
  const versions: unknown[] = [];
  globalThis.fetch = (url, request) => {
    if (url === "/v1/apply") versions.push((JSON.parse(request?.body as string) as { if_version: number }).if_version);
    const response = responses.shift();
    assert.ok(response);
    if (response === LOST) return Promise.reject(new Error(LOST));
    return Promise.resolve(Response.json(response, { status: "status" in response ? response.status : 200 }));
  };
  const result = await applyPlanned([], plan("update"), [], {}).then(
    (done) => appliedText(done, "a"),
    (error: { code: string }) => error.code,
  );
  return [result, ...versions];
}

test("an apply is repeated after another change only if its plan is the same", async () => {
  const impact = [{ code: "x", detail: "a reader stops" }];
  assert.deepEqual(await applyWith(OUTDATED, plan("update", { version: 7 }), plan("update")), [
    "The contract was changed.",
    1,
    7,
  ]);
  assert.deepEqual(await applyWith(OUTDATED, plan("update", { version: 7, impact })), ["if-version", 1]);
  assert.deepEqual(await applyWith(OUTDATED, plan("create", { version: 7 })), ["if-version", 1]);
});

test("after a lost response, a plan tells whether the documents are in force", async () => {
  assert.deepEqual(await applyWith(LOST, plan("unchanged")), ["Your version of the contract is in force.", 1]);
  assert.deepEqual(await applyWith(LOST, plan("update")), ["node.unreachable", 1]);
  assert.deepEqual(await applyWith(LOST, LOST), ["node.unreachable", 1]);
});

test("the outcome names what the response lists", () => {
  assert.ok(isInForce(plan("unchanged")));
  assert.ok(!isInForce(plan("unchanged", { violations: [{ code: "x", detail: "" }] })));
  assert.equal(renameText(plan("update"), "a"), undefined);
  assert.match(renameText(plan("create", {}, "b"), "a") ?? "", /creates a second topic, b/);
  assert.match(renameText(plan("update", {}, "b"), "a") ?? "", /contract of another topic, b/);
  assert.equal(appliedText(plan("create", {}, "b"), "a"), "The topic b was created. a is unchanged.");
});

test("the form keeps its values during a syntax error", () => {
  const document = { name: "a", value: { compatibility: "FULL", schema: "{}" } };
  const broken = withSettings(withSettings(contractText(document), "{,"), "[]");
  assert.equal(contractOf(broken), undefined);
  assert.deepEqual(shownContract(broken), document);
});

test("a download has no zero for a hidden figure", () => {
  const row = (more: object) => exportedActivity({ groups: 0, records_per_second: 0, ...more } as TopicActivity);
  assert.equal(row({}).groups, 0);
  assert.equal(row({ groups_hidden: true }).groups, null);
  assert.equal(row({ groups_hidden: true }).records_per_second, 0);
  assert.equal(row({ groups_hidden: true, groups: 2 }).groups, 2);
  assert.equal(row({ discovered: true }).records_per_second, null);
});

test("the inventory has all subjects, and the removal of a deleted topic", () => {
  const subjects = { "/id": "customer", key: "email" };
  assert.deepEqual(subjectTexts({ subject: "/id", subjects }), ["/id (customer)", "key (email)"]);
  assert.deepEqual(subjectTexts({ subject: "/id", subjects: {} }), ["/id"]);
  const kept = { retention_ms: null, compacted: false, tiered: false, kept_until: "1970-01-07T01:00:00Z" };
  assert.equal(retentionText(kept, 0), "deleted, and removed in 6 d");
  assert.equal(retentionText(kept, Date.parse("1971")), "deleted, and removed shortly");
  assert.equal(retentionText({ ...kept, kept_until: null }, 0), "forever");
});
