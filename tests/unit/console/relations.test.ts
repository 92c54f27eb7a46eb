import assert from "node:assert/strict";
import { test } from "node:test";
import type { OverdueRelation } from "../../../controlplane/console/src/lib/bodies";
import { layOutChain } from "../../../controlplane/console/src/lib/map/chain";
import { toMermaid, toSvg } from "../../../controlplane/console/src/lib/map/export";
import { buildGraph, withLayers, type Graph } from "../../../controlplane/console/src/lib/map/graph";
import { edgesToLabel, LABELS_MAX, placeLabels } from "../../../controlplane/console/src/lib/map/layout";
import { splitLike } from "../../../controlplane/console/src/lib/map/reach";
import { withRelations } from "../../../controlplane/console/src/lib/map/relations";
import { overdueCount, overdueUrl } from "../../../controlplane/console/src/lib/overdue";
import { flow, group, topic } from "./flows";

function relation(more: Partial<OverdueRelation> = {}): OverdueRelation {
  const status = { node: 1, why: null, since: null, began: null, checked: null, unknown: 0, pending: 0, without_id: 0 };
  const declared = { service: "billing", team: "a", to: "orders", with: ["paid", "refused"], within_ms: 1000 };
  return { ...status, ...declared, state: "checking", overdue: 2, ...more };
}

const service = { name: "billing", kind: "producer", team: "a", inferred: false, source: "document" } as const;
const IDLE = [topic("orders"), topic("paid"), topic("refused")];
const BUSY = [
  topic("orders", { groups: [group("billing-1", { service }), group("other")] }),
  topic("paid", { producers: [flow("billing", { producer: "billing", service })] }),
  topic("refused"),
];

function drawn({ edges }: Graph): string[] {
  return edges.filter((edge) => edge.reply).map(({ from, to, relations }) => `${from} ${to}${relations ? " #" : ""}`);
}

const REPLIES = ["writer:producer:billing topic:topic:paid", "writer:producer:billing topic:topic:refused"];

test("without relations, the graph is the same object", () => {
  const graph = buildGraph(BUSY, undefined, true);
  assert.equal(withRelations(graph, [], true), graph);
});

test("a relation leads through its service, with or without traffic", () => {
  for (const [flows, reader] of [
    [IDLE, "reader:producer:billing"],
    [BUSY, "reader:group:billing-1"],
  ] as const) {
    const joined = withRelations(buildGraph(flows, undefined, true), [relation()], true);
    assert.deepEqual(drawn(joined), ["topic:topic:orders writer:producer:billing #", ...REPLIES]);
    const split = splitLike(withRelations(buildGraph(flows), [relation()], false), joined);
    assert.deepEqual(drawn(split), [`topic:topic:orders ${reader} #`, ...REPLIES]);
    assert.deepEqual(drawn(withLayers(joined, ["observed"])), []);
    assert.match(toSvg(layOutChain(joined)), />2<\/text>\n.*>overdue</);
    assert.match(toMermaid(joined), /==>\|needs a reply\|/);
  }
});

test("topics that are not on the map are left out", () => {
  const graph = withRelations(buildGraph(IDLE.slice(0, 2)), [relation(), relation({ to: "hidden" })], false);
  assert.deepEqual(drawn(graph), ["topic:topic:orders reader:producer:billing #", REPLIES[0]]);
});

test("a crowded map still has every count", () => {
  const relations = Array.from({ length: 2 * LABELS_MAX }, (_, i) => relation({ service: `service-${i}` }));
  const { edges } = layOutChain(withRelations(buildGraph(IDLE, undefined, true), relations, true));
  assert.equal(placeLabels(edgesToLabel(edges, () => true)).length, relations.length);
});

test("a count says if it is not complete, and leads to all its records", () => {
  const [none, stopped] = [relation({ overdue: 0 }), relation({ state: "stopped", overdue: null, service: "b" })];
  const texts = [[none], [relation(), relation()], [relation(), stopped], [none, stopped]].map(
    (relations) => overdueCount(relations).text,
  );
  assert.deepEqual(texts, ["0", "4", "2+", "?"]);
  assert.equal(overdueCount([relation({ state: "waiting", overdue: 0 })]).text, "?");
  assert.equal(overdueUrl([none]), "/console/map/overdue?service=billing&topic=orders");
  assert.equal(overdueUrl([none, stopped]), "/console/map/overdue?topic=orders");
});
