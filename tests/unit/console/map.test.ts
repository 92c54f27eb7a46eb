import assert from "node:assert/strict";
import { test } from "node:test";
import { notesOf, ownGroupsOf } from "../../../controlplane/console/src/lib/map/captions";
import { foldGraph, SIBLINGS_MAX, type FoldedGraph } from "../../../controlplane/console/src/lib/map/fold";
import { around, buildGraph, nodeId, withLayers, type Graph } from "../../../controlplane/console/src/lib/map/graph";
import { layOut, NODE_HEIGHT } from "../../../controlplane/console/src/lib/map/layout";
import { reduceCrossings } from "../../../controlplane/console/src/lib/map/order";
import { flow, group, topic } from "./flows";

function edges(graph: Graph): string[] {
  const name = (id: string) => id.split(":").pop();
  const flags = ["observed", "declared", "allowed", "undeclared"] as const;
  return graph.edges.map(
    (edge) => `${name(edge.from)}>${name(edge.to)} ${edge.rate} ${flags.filter((flag) => edge[flag]).join("+")}`,
  );
}

const shown = (folded: FoldedGraph) => folded.bands.flatMap((band) => band.columns.flat());

const ORDERS = topic("orders", {
  producers: [
    flow("web/k1", { identified_by: "key", producer: "web" }),
    flow("web-ci", { producer: "web" }),
    flow("anonymous", { client_id: "script" }),
  ],
  groups: [group("billing", { principal: "bill" })],
  consumers: [flow("bill"), flow("export")],
  declared: [
    { producer: "web", team: "a" },
    { producer: "app", team: "b" },
  ],
  allowed: [
    { principal: "bill", operation: "read" },
    { principal: "eve", operation: "read" },
  ],
  differences: [{ kind: "undeclared_writer", name: "anonymous", document: null, detail: "" }],
});

test("the three layers meet in one edge", () => {
  const graph = buildGraph([ORDERS]);
  assert.deepEqual(edges(graph), [
    "web>orders 2 observed+declared",
    "script>orders 1 observed+undeclared",
    "orders>billing 1 observed+allowed",
    "orders>export 1 observed",
    "app>orders 0 declared",
    "orders>eve 0 allowed",
  ]);
  const declared = withLayers(graph, ["declared"]);
  assert.deepEqual(edges(declared), ["web>orders 0 declared", "app>orders 0 declared"]);
  assert.deepEqual(
    declared.nodes.map((node) => node.name),
    ["orders", "web", "app"],
  );
});

test("derived topics are folded into their owners, unless one is asked for", () => {
  const names = [
    "orders.quarantine",
    "orders.retry-1.billing",
    "orders.dead.billing",
    "billing-sums-changelog",
    "other.quarantine",
  ];
  const all = [ORDERS, ...names.map((name) => topic(name))];
  const owners = (graph: Graph) =>
    graph.nodes
      .filter((node) => node.derived || node.kind === "topic")
      .map((node) => `${node.name} ${node.derived ?? 0}`);
  assert.deepEqual(owners(buildGraph(all)), ["orders 3", "billing 1", "other.quarantine 0"]);
  assert.ok(owners(buildGraph(all, "orders.quarantine")).includes("orders.quarantine 0"));
});

test("a focus reaches one or two steps", () => {
  const graph = buildGraph([topic("a", { groups: [group("g")] }), topic("b", { groups: [group("g"), group("h")] })]);
  const from = (steps: number) => edges(around(graph, (node) => node.name === "a", steps));
  assert.deepEqual(from(1), ["a>g 1 observed"]);
  assert.deepEqual(from(2), ["a>g 1 observed", "b>g 1 observed"]);
});

function thousand(teams: number, nameOf: (i: number) => string, rate = (i: number) => i): Graph {
  return buildGraph(
    Array.from({ length: 1000 }, (_, i) => {
      const team = `team${i % teams}`;
      return topic(nameOf(i), {
        team,
        producers: [flow(`p${i % 40}`, { team, records_per_second: rate(i) })],
        groups: [group(`g${i % 300}`, { team })],
      });
    }),
  );
}

test("1,000 topics are folded whatever their names are, and each can be reached", () => {
  for (const teams of [1, 20])
    for (const nameOf of [
      (i: number) => `shop.${i % 7}.${i % 11}.t${i}`,
      (i: number) => `t${i}`,
      (i: number) => `x${".".repeat(i % 200)}${i}`,
    ]) {
      const graph = thousand(teams, nameOf);
      const toggled = new Set<string>();
      const first = foldGraph(graph, toggled);
      assert.ok(shown(first).length <= Math.max(3 * teams, 3 * SIBLINGS_MAX));
      const total = (all: Graph["edges"]) => all.reduce((sum, edge) => sum + edge.rate, 0);
      assert.equal(total(first.edges), total(graph.edges));

      for (const band of first.bands) if (band.folded) toggled.add(band.id);
      for (let depth = 0; depth < 12; depth++)
        for (const node of shown(foldGraph(graph, toggled))) if (node.members) toggled.add(node.id);
      assert.equal(shown(foldGraph(graph, toggled)).length, graph.nodes.length);
    }
});

test("the node in focus is not folded", () => {
  const id = nodeId("topic", "topic", "t500");
  assert.ok(
    shown(
      foldGraph(
        thousand(20, (i) => `t${i}`),
        new Set(),
        id,
      ),
    ).some((node) => node.id === id),
  );
});

test("nodes do not overlap, and do not move when the rates change", () => {
  const places = (graph: Graph) =>
    layOut(reduceCrossings(foldGraph(graph, new Set())), 700).bands.flatMap((band) =>
      band.nodes.map(({ node, x, y }) => ({ id: node.id, x, y })),
    );
  const before = places(thousand(5, (i) => `t${i}`));
  assert.deepEqual(
    places(
      thousand(
        5,
        (i) => `t${i}`,
        (i) => (i * 37) % 101,
      ),
    ),
    before,
  );
  for (const a of before) assert.ok(before.every((b) => a === b || a.x !== b.x || Math.abs(a.y - b.y) >= NODE_HEIGHT));
});

test("teams that exchange records become neighbours", () => {
  const graph = buildGraph([topic("x", { team: "a", groups: [group("g", { team: "c" })] }), topic("y", { team: "b" })]);
  assert.match(
    reduceCrossings(foldGraph(graph, new Set()))
      .bands.map((band) => band.team)
      .join(""),
    /ac|ca/,
  );
});

test("a webhook is shown as one, and a reader stands only for its own groups", () => {
  const hook = group("webhook.receipts", { webhook: "receipts", team: "shop" });
  const [, reader, other] = buildGraph([topic("orders", { groups: [hook], consumers: [flow("export")] })]).nodes;
  assert.ok(reader && other);
  assert.deepEqual([reader.team, notesOf(reader), ownGroupsOf(reader)], ["shop", ["Webhook"], ["webhook.receipts"]]);
  assert.deepEqual(ownGroupsOf(other), []);
});
