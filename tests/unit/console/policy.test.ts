import assert from "node:assert/strict";
import { test } from "node:test";
import type { JsonObject } from "../../../controlplane/console/src/lib/json";
import { fieldOfViolation, Terms } from "../../../controlplane/console/src/lib/policy";
import { firstDraft, reformatted, renamed } from "../../../controlplane/console/src/screens/topics/draft";

function draftFor(name: string, ...policies: JsonObject[]): JsonObject {
  const cluster = { nodes: 3, policies };
  return renamed(firstDraft("", cluster), name, cluster);
}

test("the longest prefix that sets a field decides", () => {
  const terms = new Terms(
    [
      { prefix: "", required: ["/tags/a~1b"], formats: ["json"], defaults: { partitions: 6, replicas: 2 } },
      { prefix: "shop.", required: [], formats: ["avro"], owner: null, defaults: { partitions: null } },
      { prefix: "hr.", owner: "hr" },
    ],
    "shop.a",
  );
  assert.deepEqual([terms.required(), terms.list("formats"), terms.text("owner")], [[["tags", "a/b"]], ["avro"], ""]);
  assert.deepEqual([terms.defaultOf(["partitions"]), terms.defaultOf(["replicas"])], [undefined, 2]);
});

test("a draft stays within the limits", () => {
  const limits = { modes: ["quarantine"], formats: ["bytes"], retention: { max: "36h" }, limits: { record: "64KiB" } };
  assert.deepEqual(draftFor("shop.a", { prefix: "shop.", owner: "shop", signing: { required: true }, ...limits }), {
    kind: "Topic",
    name: "shop.a",
    team: "shop",
    mode: "quarantine",
    partitions: 1,
    retention: { time: "36h" },
    limits: { record: "64KiB" },
    signing: { required: true },
    value: { format: "bytes", compatibility: "FULL" },
  });
});

test("the other values agree with a default", () => {
  const draft = draftFor("a.b", { prefix: "a.", defaults: { team: "t", replicas: 1, value: { format: "avro" } } });
  assert.deepEqual([draft.team, draft.replicas, draft.min_insync_replicas], ["t", undefined, undefined]);
  assert.deepEqual(draft.value, { format: "avro", compatibility: "FULL" });
  const { value } = draftFor("a", { defaults: { value: { schema: { type: "string" } } } });
  assert.equal((value as JsonObject).schema, '{"type":"string"}');
});

test("a draft states what a Policy requires beyond the defaults", () => {
  const draft = draftFor("a", { replicas: { min: 4 }, compatibility: "BACKWARD_TRANSITIVE" });
  assert.deepEqual([draft.replicas, draft.min_insync_replicas], [4, undefined]);
  assert.equal((draft.value as JsonObject).compatibility, "FULL_TRANSITIVE");
});

test("a new name or format changes only what the user has not", () => {
  const cluster = { policies: [{ prefix: "a.", signing: { required: true }, defaults: { partitions: 6 } }] };
  const first = firstDraft("mine", cluster);
  assert.deepEqual(renamed(renamed(first, "a.b", cluster), "", cluster), first);
  assert.equal(renamed({ ...first, partitions: 2 }, "a.b", cluster).partitions, 2);
  assert.deepEqual(reformatted(reformatted(first, "bytes", cluster), "json", cluster), first);
  const own = { ...first, value: { format: "json", schema: "{}" } };
  assert.deepEqual(reformatted(own, "avro", cluster).value, { format: "avro", schema: "{}" });
});

test("a violation names its field", () => {
  assert.equal(fieldOfViolation("/documents/1/name"), "name of document 2");
  const pointers = ["/documents/0/type", "/description", "/tags/tier", "/once/id", "/documents/1", undefined];
  assert.deepEqual(pointers.map(fieldOfViolation), [
    "Message type (type)",
    "Description",
    "Tag tier (tags.tier)",
    "once.id",
    "",
    "",
  ]);
});
