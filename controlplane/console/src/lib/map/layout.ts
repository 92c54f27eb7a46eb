// Places a folded graph: one band for each team, and three columns. Edges run in the gaps between the columns,
// so they never pass through a node.
import type { Band, FoldedGraph } from "./fold";
import { groupBy, type MapEdge, type MapNode } from "./graph";

export const NODE_HEIGHT = 44;
/** With more edges, only those of the node under the pointer have labels. */
export const LABELS_MAX = 80;
const ROW_HEIGHT = 52;
const BAND_HEAD = 30;
const BAND_FOOT = 2;
const BAND_GAP = 6;
const MARGIN = 12;
const LABEL = { width: 64, height: 20, heightWithCount: 40 };
const LABEL_POSITIONS = [0.5, 0.4, 0.6, 0.3, 0.7, 0.2, 0.8];
const CLEARANCE_ENOUGH = 36;

export interface Point {
  x: number;
  y: number;
}

export interface PlacedEdge {
  edge: MapEdge;
  /** The team of the node at its start. */
  team: string;
  start: Point;
  /** Where it enters and leaves the columns that it crosses. */
  via: Point[];
  end: Point;
}

export interface Box extends Point {
  node: MapNode;
  width: number;
  height: number;
}

export interface Drawing {
  width: number;
  height: number;
  boxes: Box[];
  edges: PlacedEdge[];
}

export interface Layout extends Drawing {
  nodeWidth: number;
  /** The left side of each column. */
  columnX: number[];
  bands: { band: Band; y: number; height: number; nodes: Box[] }[];
}

export function teamsOf({ boxes }: Drawing): string[] {
  return [...new Set(boxes.map(({ node }) => node.team))].filter(Boolean).sort();
}

/** Spreads the edges that meet at a side of a node, in the order of where they lead. */
export function spread(edges: readonly PlacedEdge[], nodeHeight: number): void {
  const ends = edges.flatMap(({ start, via, end }) => [
    { point: start, towards: (via[0] ?? end).y },
    { point: end, towards: (via[via.length - 1] ?? start).y },
  ]);
  ends.sort((a, b) => a.towards - b.towards);
  for (const own of groupBy(ends, ({ point }) => `${point.x} ${point.y}`).values()) {
    const step = nodeHeight * Math.min(0.23, 0.68 / own.length);
    own.forEach(({ point }, i) => (point.y += (i - (own.length - 1) / 2) * step));
  }
}

export function layOut({ bands, edges }: FoldedGraph, width: number): Layout {
  const nodeWidth = Math.min(260, Math.round(width * 0.23));
  const columnX = [MARGIN, Math.round((width - nodeWidth) / 2), width - nodeWidth - MARGIN];
  let top = 0;
  const placedBands = bands.map((band) => {
    const rows = Math.max(...band.columns.map((column) => column.length));
    const y = top;
    const height = BAND_HEAD + rows * ROW_HEIGHT + BAND_FOOT;
    top += height + BAND_GAP;
    const nodes = band.columns.flatMap((column, i) => {
      const indent = Math.min((rows - column.length) / 2, 3);
      return column.map((node, row) => ({
        node,
        x: columnX[i] ?? 0,
        y: y + BAND_HEAD + (indent + row) * ROW_HEIGHT,
        width: nodeWidth,
        height: NODE_HEIGHT,
      }));
    });
    return { band, y, height, nodes };
  });

  const places = new Map(placedBands.flatMap(({ nodes }) => nodes.map((placed) => [placed.node.id, placed] as const)));
  const placedEdges = edges.flatMap((edge) => {
    const [from, to] = [places.get(edge.from), places.get(edge.to)];
    if (!from || !to) return [];
    return [
      {
        edge,
        team: from.node.team,
        start: { x: from.x + nodeWidth, y: from.y + NODE_HEIGHT / 2 },
        via: [],
        end: { x: to.x, y: to.y + NODE_HEIGHT / 2 },
      },
    ];
  });
  spread(placedEdges, NODE_HEIGHT);
  return {
    width,
    boxes: [...places.values()],
    height: Math.max(top - BAND_GAP, 0),
    nodeWidth,
    columnX,
    bands: placedBands,
    edges: placedEdges,
  };
}

/** Cubic curves that leave and arrive horizontally. */
export function edgePath({ start, via, end }: PlacedEdge): string {
  const curves = [...via, { x: end.x - 6 * Math.sign(end.x - start.x), y: end.y }].map((to, i) => {
    const from = via[i - 1] ?? start;
    const middle = (from.x + to.x) / 2;
    return `C${middle} ${from.y} ${middle} ${to.y} ${to.x} ${to.y}`;
  });
  return `M${start.x} ${start.y}${curves.join("")}`;
}

export function arrowPath({ start, end }: PlacedEdge): string {
  return `M${end.x} ${end.y}l${8 * Math.sign(start.x - end.x)} -4.5v9z`;
}

/** A point on the first curve, which no other edge shares. */
function pointOn({ start, via, end }: PlacedEdge, t: number): Point {
  const to = via[0] ?? end;
  return {
    x: start.x + (to.x - 6 * Math.sign(to.x - start.x) - start.x) * (1.5 * t * (1 - t) + t ** 3),
    y: start.y + (to.y - start.y) * t * t * (3 - 2 * t),
  };
}

/** Those with traffic, unless they are too many, and in any case those with a count of overdue records. */
export function edgesToLabel(edges: readonly PlacedEdge[], isActive: (placed: PlacedEdge) => boolean): PlacedEdge[] {
  const fits = edges.filter(isActive).length <= LABELS_MAX;
  return edges.filter((placed) => placed.edge.relations ?? (fits && isActive(placed)));
}

/**
 * A place on each edge for its label: one that covers no other label, and is as far from other edges as possible.
 * A label without such a place is left out, unless it has a count of overdue records.
 */
export function placeLabels(edges: readonly PlacedEdge[]): ({ placed: PlacedEdge } & Point)[] {
  const labels: ({ placed: PlacedEdge } & Point)[] = [];
  const isFree = ({ x, y }: Point) =>
    labels.every(
      (label) =>
        Math.abs(label.x - x) >= LABEL.width ||
        Math.abs(label.y - y) >= (label.placed.edge.relations ? LABEL.heightWithCount : LABEL.height),
    );
  const rise = ({ start, end }: PlacedEdge) => Math.abs(end.y - start.y);
  const isOptional = ({ edge }: PlacedEdge) => Number(!edge.relations);
  // A level edge has the least choice, so it goes first.
  for (const placed of [...edges].sort((a, b) => isOptional(a) - isOptional(b) || rise(a) - rise(b))) {
    const others = edges.filter((other) => other !== placed && other.start.x === placed.start.x);
    const clearance = (t: number) =>
      Math.min(CLEARANCE_ENOUGH, ...others.map((other) => Math.abs(pointOn(other, t).y - pointOn(placed, t).y)));
    const sides = [placed.start.x, (placed.via[0] ?? placed.end).x];
    const [left, right] = [Math.min(...sides), Math.max(...sides)];
    const margin = Math.min(LABEL.width / 2 + 8, (right - left) / 2 - 4);
    const point = [...LABEL_POSITIONS]
      .sort((a, b) => clearance(b) - clearance(a))
      .map((t) => pointOn(placed, t))
      .find((at) => at.x >= left + margin && at.x <= right - margin && isFree(at));
    if (point ?? placed.edge.relations) labels.push({ placed, ...(point ?? pointOn(placed, 0.5)) });
  }
  return labels;
}
