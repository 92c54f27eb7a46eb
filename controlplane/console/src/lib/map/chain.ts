// Places a graph from left to right, by Sugiyama's method. An edge has a lane in each column that it crosses, so it
// never passes through a node. Edges to the same node share their lanes.
import { linesOf } from "./captions";
import { groupBy, type Graph, type MapEdge, type MapNode } from "./graph";
import { spread, type Box, type Drawing, type PlacedEdge } from "./layout";
import { rankNodes } from "./ranks";

/** A larger graph is shown by teams, which can be folded. */
export const CHAIN_NODES_MAX = 1000;
const BOX = { height: 76, widthMin: 104, widthMax: 240, padding: 14 };
/** The font sizes in pixels, with an allowance for bold type and for rounding. */
const EM = { name: 15.5, note: 12.2 };
/** Labels fill an ordinary gap, and would hide the band of a reply. */
const GAP = { column: 54, columnWithReply: 88, row: 26 };
const MARGIN = 6;
const SWEEPS = 8;

/** The place of a node, or a lane. */
interface Slot {
  node?: MapNode;
  rank: number;
  /** The middle. */
  y: number;
  neighbours: Set<Slot>;
}

const heightOf = (slot: Slot) => (slot.node ? BOX.height : 0) + GAP.row;

/** An estimate for a wide font, such as DejaVu Sans. */
function emsOf(text: string): number {
  const ems = (character: string) => {
    if (/[ .,:/fijlrt-]/.test(character)) return 0.37;
    if (/[mwMW@%]|[^ -\u04ff]/.test(character)) return 0.97;
    return /\p{Lu}/u.test(character) ? 0.75 : 0.63;
  };
  return Array.from(text, ems).reduce((sum, one) => sum + one, 0);
}

function widthOf(node: MapNode): number {
  const { names, notes } = linesOf(node, true);
  const widths = [...names.map((line) => emsOf(line) * EM.name), ...notes.map((line) => emsOf(line) * EM.note)];
  return Math.min(BOX.widthMax, Math.ceil(Math.max(...widths)) + BOX.padding);
}

/** The slots of the nodes, and for each edge the slots that it visits. */
function route(graph: Graph, focus?: string) {
  const ranks = rankNodes(graph, focus);
  const nodes = new Map(graph.nodes.map((node) => [node.id, node]));
  const slots = new Map<string, Slot>();
  const slotAt = (id: string, rank: number): Slot => {
    const key = `${rank} ${id}`;
    const node = rank === ranks.get(id) ? nodes.get(id) : undefined;
    const slot = slots.get(key) ?? { node, rank, y: 0, neighbours: new Set<Slot>() };
    slots.set(key, slot);
    return slot;
  };
  const own = [...nodes.keys()].sort().map((id) => slotAt(id, ranks.get(id) ?? 0));
  const keyOf = ({ from, to }: MapEdge) => `${from} ${to}`;
  const routes = [...graph.edges]
    .sort((a, b) => (keyOf(a) < keyOf(b) ? -1 : 1))
    .map((edge) => {
      const first = slotAt(edge.from, ranks.get(edge.from) ?? 0);
      const goal = ranks.get(edge.to) ?? 0;
      const lanes: Slot[] = [];
      let last = first;
      while (last.rank !== goal) {
        const next = slotAt(edge.to, last.rank + Math.sign(goal - last.rank));
        last.neighbours.add(next);
        next.neighbours.add(last);
        if (!next.node) lanes.push(next);
        last = next;
      }
      return { edge, first, lanes, last };
    });
  return { own, routes };
}

/** The connected parts, the largest first. */
function partsOf(slots: readonly Slot[]): Slot[][] {
  const left = new Set(slots);
  const parts: Slot[][] = [];
  for (const first of left) {
    const part = new Set([first]);
    for (const slot of part) {
      left.delete(slot);
      for (const other of slot.neighbours) part.add(other);
    }
    parts.push([...part]);
  }
  return parts.sort((a, b) => b.length - a.length);
}

/** Sorts a column, and moves its slots as little as is needed to separate them (isotonic regression). */
function separate(column: Slot[]): void {
  const runs: { top: number; height: number; count: number }[] = [];
  for (const slot of column.sort((a, b) => a.y - b.y)) {
    let run = { top: slot.y - heightOf(slot) / 2, height: heightOf(slot), count: 1 };
    for (let above; (above = runs[runs.length - 1]) && above.top + above.height > run.top; runs.pop()) {
      const count = above.count + run.count;
      const top = (above.top * above.count + (run.top - above.height) * run.count) / count;
      run = { top, height: above.height + run.height, count };
    }
    runs.push(run);
  }
  let next = 0;
  for (const run of runs) {
    for (const slot of column.slice(next, next + run.count)) {
      slot.y = run.top + heightOf(slot) / 2;
      run.top += heightOf(slot);
    }
    next += run.count;
  }
}

/**
 * Moves each slot to the mean of its neighbours: of those on each side in turn, which untangles; then of all, which
 * balances; and last of those on the left, which straightens.
 */
function arrange(part: readonly Slot[]): void {
  const columns = [
    ...groupBy(
      [...part].sort((a, b) => a.rank - b.rank),
      (slot) => String(slot.rank),
    ).values(),
  ];
  for (let sweep = 0; sweep <= 2 * SWEEPS; sweep++, columns.reverse())
    for (const column of columns) {
      for (const slot of column) {
        const side = slot.rank + (sweep % 2 ? 1 : -1);
        const all = [...slot.neighbours];
        const passed = all.filter((other) => other.rank === side);
        const others = (sweep < SWEEPS || sweep === 2 * SWEEPS) && passed.length ? passed : all;
        if (others.length) slot.y = others.reduce((sum, other) => sum + other.y, 0) / others.length;
      }
      separate(column);
    }
}

export function layOutChain(graph: Graph, focus?: string): Drawing {
  const { own, routes } = route(graph, focus);
  let height = 0;
  for (const part of partsOf(own)) {
    arrange(part);
    const shift = height - part.reduce((top, slot) => Math.min(top, slot.y - heightOf(slot) / 2), Infinity);
    for (const slot of part) {
      slot.y = Math.round(slot.y + shift);
      height = Math.max(height, slot.y + heightOf(slot) / 2);
    }
  }

  const widths: number[] = [];
  for (const { node, rank } of own) if (node) widths[rank] = Math.max(widths[rank] ?? BOX.widthMin, widthOf(node));
  let next = MARGIN;
  const beforeReply = new Set(
    routes.flatMap(({ edge, first, last }) => (edge.reply ? [first.rank - Number(last.rank < first.rank)] : [])),
  );
  const lefts = widths.map((width, rank) => {
    const left = next;
    next += width + (beforeReply.has(rank) ? GAP.columnWithReply : GAP.column);
    return left;
  });
  const sideOf = ({ rank, y }: Slot, right: boolean) => ({
    x: (lefts[rank] ?? 0) + (right ? (widths[rank] ?? 0) : 0),
    y,
  });

  const boxes = own.flatMap(({ node, rank, y }): Box[] =>
    node ? [{ node, x: lefts[rank] ?? 0, y: y - BOX.height / 2, width: widths[rank] ?? 0, height: BOX.height }] : [],
  );
  const edges = routes.map(({ edge, first, lanes, last }): PlacedEdge => {
    const forward = first.rank < last.rank;
    const via = lanes.flatMap((lane) => [sideOf(lane, !forward), sideOf(lane, forward)]);
    return { edge, team: first.node?.team ?? "", start: sideOf(first, forward), via, end: sideOf(last, !forward) };
  });
  spread(edges, BOX.height);
  return { width: next - GAP.column + MARGIN, height, boxes: boxes.sort((a, b) => a.x - b.x || a.y - b.y), edges };
}
