import assert from "node:assert/strict";
import { test } from "node:test";
import { commandsIn, documentsIn, viewOfCommand } from "../../../controlplane/console/src/lib/leads";

test("a command ends where its sentence goes on", () => {
  for (const [message = "", ...commands] of [
    ["denied; to ask for access, run writ access request shop.orders", "access request shop.orders"],
    ["Reject it (writ change refuse 7) and have it requested again", "change refuse 7"],
    ["held until writ restore --open is run with the admin token", "restore --open"],
    ["Register it: writ apply -f FILE. Then send.", "apply -f FILE"],
    ["use writ restore --beside or writ topic elect --unclean.", "restore --beside", "topic elect --unclean"],
    ["until you run writ access on", "access on"],
    ["set it with `writ link secret`, or wait", "link secret"],
    ["see writ status; $(reboot)", "status"],
    ["not a result that this version of writ can read"],
    ["upgrade the writ command"],
  ])
    assert.deepEqual(
      commandsIn(message).map((words) => words.join(" ")),
      commands,
    );
  assert.equal(viewOfCommand(["change", "accept", "7"])?.to, "/console/changes?change=7");
});

test("documents are found by their kind and name", () => {
  const paths = (message: string) => documentsIn(message).map(({ path }) => path);
  assert.deepEqual(paths('the policy shop reserves the prefix "shop." for the team sales.'), [
    "/v1/policies/shop",
    "/v1/teams/sales",
  ]);
  assert.deepEqual(paths("Grant/no.writes denies it"), ["/v1/grants/no.writes"]);
  assert.deepEqual(paths("ask for a Grant for it, or see writ link status; the team ../users"), []);
});
