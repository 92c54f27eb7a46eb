// Places a folded graph: one band for each team, and three columns. Edges run in the gaps between the columns,
// so they never pass through a node.
import type { Band, FoldedGraph } from "./fold";
import type { MapEdge, MapNode } from "./graph";

export const NODE_HEIGHT = 44;
const ROW_HEIGHT = 52;
const BAND_HEAD = 30;
const BAND_FOOT = 2;
const BAND_GAP = 6;
const MARGIN = 12;
const LABEL = { width: 64, height: 20 };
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
  end: Point;
}

export interface Layout {
  height: number;
  nodeWidth: number;
  /** The left side of each column. */
  columnX: number[];
  bands: { band: Band; y: number; height: number; nodes: ({ node: MapNode } & Point)[] }[];
  edges: PlacedEdge[];
}

/** Spreads the edges of a node over its side, in the order of their other ends. */
function spread(edges: PlacedEdge[], side: "start" | "end"): void {
  const other = side === "start" ? "end" : "start";
  const byNode = new Map<string, PlacedEdge[]>();
  for (const placed of [...edges].sort((a, b) => a[other].y - b[other].y)) {
    const id = side === "start" ? placed.edge.from : placed.edge.to;
    if (!byNode.get(id)?.push(placed)) byNode.set(id, [placed]);
  }
  for (const own of byNode.values()) {
    const step = Math.min(10, (NODE_HEIGHT - 14) / own.length);
    own.forEach((placed, i) => (placed[side].y += (i - (own.length - 1) / 2) * step));
  }
}

export function layOut({ bands, edges }: FoldedGraph, width: number): Layout {
  const nodeWidth = Math.min(240, Math.round(width * 0.21));
  const columnX = [MARGIN, Math.round((width - nodeWidth) / 2), width - nodeWidth - MARGIN];
  let top = 0;
  const placedBands = bands.map((band) => {
    const rows = Math.max(...band.columns.map((column) => column.length));
    const y = top;
    const height = BAND_HEAD + rows * ROW_HEIGHT + BAND_FOOT;
    top += height + BAND_GAP;
    const nodes = band.columns.flatMap((column, i) => {
      const indent = Math.min((rows - column.length) / 2, 3);
      return column.map((node, row) => ({ node, x: columnX[i] ?? 0, y: y + BAND_HEAD + (indent + row) * ROW_HEIGHT }));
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
        end: { x: to.x, y: to.y + NODE_HEIGHT / 2 },
      },
    ];
  });
  spread(placedEdges, "start");
  spread(placedEdges, "end");
  return { height: Math.max(top - BAND_GAP, 0), nodeWidth, columnX, bands: placedBands, edges: placedEdges };
}

/** A cubic curve that leaves and arrives horizontally. */
export function edgePath({ start, end }: PlacedEdge): string {
  const middle = (start.x + end.x) / 2;
  return `M${start.x} ${start.y}C${middle} ${start.y} ${middle} ${end.y} ${end.x - 6} ${end.y}`;
}

function pointOn({ start, end }: PlacedEdge, t: number): Point {
  return {
    x: start.x + (end.x - 6 - start.x) * (1.5 * t * (1 - t) + t ** 3),
    y: start.y + (end.y - start.y) * t * t * (3 - 2 * t),
  };
}

/** A place on each edge for its label: one that covers no other label, and is as far from other edges as possible. */
export function placeLabels(edges: readonly PlacedEdge[]): ({ placed: PlacedEdge } & Point)[] {
  const labels: ({ placed: PlacedEdge } & Point)[] = [];
  const isFree = ({ x, y }: Point) =>
    labels.every((label) => Math.abs(label.x - x) >= LABEL.width || Math.abs(label.y - y) >= LABEL.height);
  const rise = ({ start, end }: PlacedEdge) => Math.abs(end.y - start.y);
  // A level edge has the least choice, so it goes first.
  for (const placed of [...edges].sort((a, b) => rise(a) - rise(b))) {
    const others = edges.filter((other) => other !== placed && other.start.x === placed.start.x);
    const clearance = (t: number) =>
      Math.min(CLEARANCE_ENOUGH, ...others.map((other) => Math.abs(pointOn(other, t).y - pointOn(placed, t).y)));
    const margin = Math.min(LABEL.width / 2 + 8, (placed.end.x - placed.start.x) / 2 - 4);
    const point = [...LABEL_POSITIONS]
      .sort((a, b) => clearance(b) - clearance(a))
      .map((t) => pointOn(placed, t))
      .find((at) => at.x >= placed.start.x + margin && at.x <= placed.end.x - margin && isFree(at));
    if (point) labels.push({ placed, ...point });
  }
  return labels;
}
