// The texts and styles of nodes and edges, on the screen and in exported files.
import { tallyPhrase } from "../deadLetters";
import { count, duration, plural, rate } from "../format";
import type { MapEdge, MapNode } from "./graph";

const LINE_CHARACTERS = 12;
const LINES_MAX = 4;

export function titleOf(node: MapNode): string {
  return node.name || `${count(node.members?.length)} ${node.column}s`;
}

/** The groups that a group's node or a service stands for. */
export function ownGroupsOf(node: MapNode): string[] {
  return node.kind === "group" && !node.parts ? [node.name] : groupsOf(node);
}

/** The groups by which a service reads. */
export function groupsOf(node: MapNode): string[] {
  return [...(node.parts?.values() ?? [])].flatMap(({ kind, name }) => (kind === "group" ? [name] : []));
}

/** The most important comes first. */
export function notesOf(node: MapNode): string[] {
  const derived = node.derived && plural(node.derived, "derived topic");
  const lag = node.lagSeconds && `${duration(node.lagSeconds)} behind`;
  const groups = groupsOf(node);
  const service = [
    node.inferred ? "Inferred service" : "Service",
    lag,
    groups.length > 1 ? plural(groups.length, "group") : groups[0],
    node.signed && "Signs its records",
    derived,
  ];
  const reader = node.webhook ? "Webhook" : "Group";
  const other = {
    fold: [
      node.name && `${count(node.members?.length)} ${node.column}s`,
      node.column === "topic" && rate(node.rate),
      lag,
    ],
    topic: [rate(node.rate), node.unread ? "no reader seen" : derived],
    group: [
      lag,
      (!lag || node.webhook) && (node.partOf ? `${reader} of ${node.partOf}` : reader),
      node.inferred && "inferred",
      derived,
    ],
    producer: [node.signed ? "Signs its records" : "Producer"],
    principal: ["Principal"],
    client: ["Unverified client ID"],
  }[node.kind];
  const deadLetters = node.deadLetters && tallyPhrase(node.deadLetters);
  return [deadLetters, ...(node.parts ? service : other)].flatMap((note) => (note ? [note] : []));
}

/** Breaks a long name once, at the separator that is nearest to its middle. */
export function nameLines(name: string): string[] {
  const distance = (at: number) => Math.abs(at - name.length / 2);
  const [at] = Array.from(name.matchAll(/[._-](?=.)/g), ({ index = 0 }) => index + 1).sort(
    (a, b) => distance(a) - distance(b),
  );
  return at && name.length > LINE_CHARACTERS ? [name.slice(0, at), name.slice(at)] : [name];
}

/** The lines of a box. The boxes of a chain are narrow and tall. */
export function linesOf(node: MapNode, tall: boolean): { names: string[]; notes: string[] } {
  if (!tall) return { names: [titleOf(node)], notes: [notesOf(node).join(" · ")] };
  const names = nameLines(node.name);
  return { names, notes: notesOf(node).slice(0, LINES_MAX - names.length) };
}

export function styleOf(edge: MapEdge): string {
  if (!edge.observed) return edge.declared ? "declared" : "allowed";
  if (edge.undeclared) return "undeclared";
  return edge.rate > 0 || edge.rejectedRate > 0 ? "observed" : "idle";
}
