// Folds a graph until it can be read: first each team, then names with a common prefix, then alphabetical ranges.
// The result depends on names only, so that nothing moves while the rates change.
import { sumTallies } from "../deadLetters";
import { digest } from "../digest";
import { COLUMNS, groupBy, mergeEdges, type Graph, type MapEdge, type MapNode } from "./graph";

/** A larger graph starts with its teams folded. */
export const NODES_UNFOLDED = 60;
export const SIBLINGS_MAX = 12;

export interface Band {
  /** Toggles the band: see foldGraph. */
  id: string;
  team: string;
  folded: boolean;
  /** For each of COLUMNS. */
  columns: MapNode[][];
}

export interface FoldedGraph {
  bands: Band[];
  edges: MapEdge[];
}

function compare(a: string, b: string): number {
  return Number(a > b) - Number(a < b);
}

function foldOf(members: MapNode[], name: string, id?: string): MapNode[] {
  const [first, second] = members;
  if (!first || !second) return members;
  const { column, team } = first;
  const lagSeconds = members.reduce((most, member) => Math.max(most, member.lagSeconds ?? 0), 0);
  const rate = members.reduce((sum, member) => sum + (member.rate ?? 0), 0);
  const deadLetters = sumTallies(members.map((member) => member.deadLetters));
  return [
    { id: id ?? digest(team, column, name), kind: "fold", column, team, name, members, lagSeconds, rate, deadLetters },
  ];
}

/** Divides nodes, which are sorted by name, into at most SIBLINGS_MAX nodes and folds. */
function divide(nodes: MapNode[]): MapNode[] {
  if (nodes.length <= SIBLINGS_MAX) return nodes;
  const [first = "", last = ""] = [nodes[0]?.name, nodes[nodes.length - 1]?.name];
  let common = 0;
  while (common < first.length && first[common] === last[common]) common++;
  const prefixes = groupBy(nodes, ({ name }) => name.slice(0, common) + /^[^._-]*[._-]?/.exec(name.slice(common))?.[0]);
  const helps = [...prefixes.values()].every((members) => members.length <= 0.9 * nodes.length);
  if (helps && prefixes.size <= SIBLINGS_MAX)
    return [...prefixes].flatMap(([prefix, members]) => foldOf(members, `${prefix}*`));

  const size = Math.max(Math.ceil(nodes.length / SIBLINGS_MAX), SIBLINGS_MAX);
  return Array.from({ length: Math.ceil(nodes.length / size) }, (_, i) =>
    nodes.slice(i * size, (i + 1) * size),
  ).flatMap((members) => foldOf(members, `${members[0]?.name} … ${members[members.length - 1]?.name.slice(common)}`));
}

/** `toggled` has the IDs of the bands and folds that the user has switched. The node `pinned` is never folded. */
export function foldGraph(graph: Graph, toggled: ReadonlySet<string>, pinned?: string): FoldedGraph {
  const sorted = [...graph.nodes].sort((a, b) => compare(a.name, b.name) || compare(a.id, b.id));
  const teams = [...groupBy(sorted, (node) => node.team)].sort(([a], [b]) => Number(!a) - Number(!b) || compare(a, b));
  const crowded = graph.nodes.length > NODES_UNFOLDED && teams.length > 1;
  const unfold = (nodes: MapNode[]): MapNode[] =>
    divide(nodes).flatMap((node) => (node.members && toggled.has(node.id) ? unfold(node.members) : [node]));

  const bands = teams.map(([team, nodes]): Band => {
    const id = digest(team);
    const folded = crowded !== toggled.has(id);
    const columns = COLUMNS.map((column) => {
      const own = nodes.filter((node) => node.column === column);
      const others = own.filter((node) => node.id !== pinned);
      return [
        ...own.filter((node) => node.id === pinned),
        ...(folded ? foldOf(others, "", `${id}:${column}`) : unfold(others)),
      ];
    });
    return { id, team, folded, columns };
  });

  const shownAs = new Map<string, string>();
  for (const node of bands.flatMap((band) => band.columns.flat()))
    for (const member of node.members ?? []) shownAs.set(member.id, node.id);
  const edges = graph.edges.map((edge) => ({
    ...edge,
    from: shownAs.get(edge.from) ?? edge.from,
    to: shownAs.get(edge.to) ?? edge.to,
  }));
  return { bands, edges: mergeEdges(edges) };
}
