// Orders bands, and the nodes in them, so that edges are short and seldom cross. Rates play no part.
import type { Band, FoldedGraph } from "./fold";
import type { MapNode } from "./graph";

/** More teams stay in alphabetical order, in which they are easier to find. */
const BANDS_REORDERED_MAX = 8;
/** The same for the nodes of one column in one band. */
const NODES_REORDERED_MAX = 6;

/** Moves one band at a time while that shortens the edges. The band without a team stays last. */
function orderBands({ bands, edges }: FoldedGraph): Band[] {
  if (bands.length > BANDS_REORDERED_MAX) return bands;
  const bandOf = new Map(bands.flatMap((band) => band.columns.flat().map((node) => [node.id, band] as const)));
  const length = (order: (Band | undefined)[]) =>
    edges.reduce(
      (sum, { from, to }) => sum + (order.indexOf(bandOf.get(from)) - order.indexOf(bandOf.get(to))) ** 2,
      0,
    );
  const teams = bands.filter((band) => band.team);
  let best = bands;
  for (const band of [...teams, ...teams])
    for (let place = 0; place < teams.length; place++) {
      const order = best.filter((other) => other !== band);
      order.splice(place, 0, band);
      if (length(order) < length(best)) best = order;
    }
  return best;
}

export function reduceCrossings(graph: FoldedGraph): FoldedGraph {
  const neighbours = new Map<string, string[]>();
  for (const { from, to } of graph.edges)
    for (const [id, other] of [
      [from, to],
      [to, from],
    ] as const)
      if (!neighbours.get(id)?.push(other)) neighbours.set(id, [other]);

  let bands = orderBands(graph);
  // Column by column, each node goes to the mean position of its neighbours.
  for (const column of [1, 0, 2, 1]) {
    const position = new Map(
      bands.flatMap((band, i) =>
        band.columns.flatMap((nodes) => nodes.map((node, row) => [node.id, i + (row + 0.5) / nodes.length] as const)),
      ),
    );
    const mean = ({ id }: MapNode) => {
      const others = neighbours.get(id) ?? [id];
      return others.reduce((sum, other) => sum + (position.get(other) ?? 0), 0) / others.length;
    };
    const ordered = (nodes: MapNode[], i: number) =>
      i === column && nodes.length <= NODES_REORDERED_MAX ? [...nodes].sort((a, b) => mean(a) - mean(b)) : nodes;
    bands = bands.map((band) => ({ ...band, columns: band.columns.map(ordered) }));
  }
  return { bands, edges: graph.edges };
}
