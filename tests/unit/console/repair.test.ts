import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { test } from "node:test";
import { Exact } from "../../../controlplane/console/src/lib/json";
import { reportsCode } from "../../../controlplane/console/src/lib/phrases";
import {
  atPositions,
  beforeEnds,
  PLAIN_REDRIVE,
  redriveRequest,
  redriveWords,
  type Repair,
} from "../../../controlplane/console/src/lib/repair";
import { shellCommand } from "../../../controlplane/console/src/lib/text";

const ONE = [{ partition: 2, offset: new Exact("9007199254740993") }];
const request = (changes: Partial<Repair>) => redriveRequest({ ...PLAIN_REDRIVE, ...changes }, "g");

test("an empty selection or correction is no request", () => {
  assert.equal(request({ action: "discard", scope: "chosen" }), "Choose at least one record.");
  assert.equal(request({ action: "discard", scope: "condition", condition: " " }), "Enter a condition.");
  assert.equal(typeof request({ action: "correct", assignments: "\n " }), "string");
  assert.match(request({ action: "correct", scope: "chosen", chosen: ONE, value: "{n: 1}" }) as string, /not JSON/);
});

test("a request has only what its action and scope use", () => {
  const entered = { condition: "true", assignments: "/a=1", value: "{}", chosen: ONE, overwrite: true };
  assert.deepEqual(request({ ...entered, action: "discard" }), { group: "g", where: undefined, discard: true });
  assert.deepEqual(request({ ...entered, action: "correct", scope: "condition" }), {
    group: "g",
    where: "true",
    set: ["/a=1"],
    overwrite: true,
  });
});

test("an edited value keeps its numbers and its order", () => {
  const value = '{\n "b": 9.80, "7": 9223372036854775807}';
  assert.deepEqual(request({ action: "correct", scope: "chosen", chosen: ONE, value }), {
    group: "g",
    where: "partition == 2 && offset == 9007199254740993",
    set: ['={"b":9.80,"7":9223372036854775807}'],
    overwrite: false,
  });
});

test("positions and end offsets become conditions", () => {
  const positions = [0, 1, 2].map((offset) => ({ partition: offset % 2, offset }));
  assert.equal(atPositions(positions), "partition == 0 && offset in [0, 2] || partition == 1 && offset == 1");
  assert.equal(beforeEnds(undefined, [3, 0]), "offset < [3, 0][partition]");
  assert.equal(beforeEnds("a || b // old", [3]), "(a || b // old\n) && offset < [3][partition]");
});

test("a shell passes each word of the command unchanged", () => {
  const where = `!has(value.a) && key == "it's $HOME \`id\` \\\\ ü\u202e"\n`;
  const words = redriveWords("-t", { group: "-a b", where, set: ['={"a":"*"}'], accept: ["reveals-data"] });
  const printed = execFileSync("bash", ["-c", `printf '%s\\0' ${shellCommand(words)}`], { encoding: "utf8" });
  const options = ["--group=-a b", "--where", where, "--set", '={"a":"*"}', "--accept", "reveals-data"];
  assert.deepEqual(printed.split("\0"), ["redrive", ...options, "--", "-t", ""]);
});

test("a code counts only where a command prints it", () => {
  assert.equal(reportsCode("refused (document.refused)\n  it copies /email (reveals-data)", "reveals-data"), true);
  assert.equal(reportsCode('--where: key == "(reveals-data)" fails', "reveals-data"), false);
});
