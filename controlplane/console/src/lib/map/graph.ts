// The flows as a graph of writers, topics and readers. Those of one service can be joined into one node.
import type { DeadLetters, OverdueRelation } from "../bodies";
import { sumTallies, type Tally } from "../deadLetters";
import { readersWithoutGroup, type Flow, type TopicFlows } from "../flows";

export const COLUMNS = ["writer", "topic", "reader"] as const;
export type ColumnName = (typeof COLUMNS)[number];
export const LAYERS = ["observed", "declared", "allowed"] as const;
export type Layer = (typeof LAYERS)[number];

export interface MapNode {
  id: string;
  column: ColumnName;
  /** A "client" is known only by the client ID that it chose. */
  kind: "producer" | "principal" | "client" | "topic" | "group" | "fold";
  name: string;
  /** Empty if it belongs to no team. */
  team: string;
  signed?: boolean;
  /** For a group: the webhook that reads as it. */
  webhook?: string;
  unread?: boolean;
  /** For a topic: records per second. */
  rate?: number;
  /** The largest lag among the flows that the API reports as behind. */
  lagSeconds?: number;
  /** Those of a topic, or those that a reader has given up. */
  deadLetters?: Tally;
  /** The number of topics that are folded into it because it owns them. */
  derived?: number;
  /** For a fold: the nodes that it stands for. */
  members?: MapNode[];
  /** For a service: the writers and readers that it joins, by the IDs that they would have on their own. */
  parts?: Map<string, Pick<MapNode, "kind" | "name">>;
  /** For a writer or reader on its own: the name of its service. */
  partOf?: string;
  /** From what the service, or a part of it, was inferred. */
  inferred?: string;
}

export interface MapEdge extends Record<Layer, boolean> {
  from: string;
  to: string;
  undeclared: boolean;
  /** From what it was inferred that the flow is the service's. */
  inferred?: string;
  /** It is a part of a relation of a service's `replies`. */
  reply?: boolean;
  /** Those that begin with this edge. */
  relations?: OverdueRelation[];
  rate: number;
  rejectedRate: number;
}

export interface Graph {
  nodes: MapNode[];
  edges: MapEdge[];
}

export function nodeId(column: ColumnName, kind: MapNode["kind"], name: string): string {
  return `${column}:${kind}:${name}`;
}

/** Whether it is the node with this ID, or the service of that node. */
export function standsFor(node: MapNode, id: string): boolean {
  return node.id === id || Boolean(node.parts?.has(id));
}

export function groupBy<T>(items: readonly T[], keyOf: (item: T) => string): Map<string, T[]> {
  const groups = new Map<string, T[]>();
  for (const item of items) {
    const key = keyOf(item);
    if (!groups.get(key)?.push(item)) groups.set(key, [item]);
  }
  return groups;
}

/** Combines the edges that connect the same nodes. */
export function mergeEdges(edges: readonly MapEdge[]): MapEdge[] {
  const merged = new Map<string, MapEdge>();
  for (const edge of edges) {
    const key = `${edge.from.length} ${edge.from}${edge.to}`;
    const known = merged.get(key);
    if (!known) {
      merged.set(key, { ...edge });
      continue;
    }
    for (const flag of [...LAYERS, "undeclared"] as const) known[flag] ||= edge[flag];
    known.inferred ??= edge.inferred;
    if (edge.reply) known.reply = true;
    if (edge.relations) known.relations = [...(known.relations ?? []), ...edge.relations];
    known.rate += edge.rate;
    known.rejectedRate += edge.rejectedRate;
  }
  return [...merged.values()];
}

export const NO_EDGE = {
  observed: false,
  declared: false,
  allowed: false,
  undeclared: false,
  rate: 0,
  rejectedRate: 0,
};

function identify(flow: Flow): [MapNode["kind"], string] {
  if (flow.identified_by === "group") return ["group", flow.name];
  if (flow.producer) return ["producer", flow.producer];
  return flow.name === "anonymous" && flow.client_id ? ["client", flow.client_id] : ["principal", flow.name];
}

class Builder {
  readonly nodes = new Map<string, MapNode>();
  readonly edges: MapEdge[] = [];

  constructor(private readonly joined: boolean) {}

  private node(column: ColumnName, kind: MapNode["kind"], name: string, team?: string | null): MapNode {
    const id = nodeId(column, kind, name);
    const node = this.nodes.get(id) ?? { id, column, kind, name, team: team ?? "" };
    this.nodes.set(id, node);
    return node;
  }

  private nodeOf(column: ColumnName, flow: Flow): MapNode {
    const [kind, name] = identify(flow);
    const { service } = flow;
    if (!service || !this.joined)
      return Object.assign(this.node(column, kind, name, flow.team), { partOf: service?.name, webhook: flow.webhook });
    const node = this.node("writer", service.kind, service.name, service.team);
    node.parts ??= new Map();
    node.parts.set(nodeId(column, kind, name), { kind, name });
    return node;
  }

  private connect(topic: MapNode, column: ColumnName, other: MapNode, facts: Partial<MapEdge>): void {
    const [from, to] = column === "writer" ? [other, topic] : [topic, other];
    this.edges.push({ ...NO_EDGE, ...facts, from: from.id, to: to.id });
  }

  add(flows: TopicFlows): void {
    const topic = this.node("topic", "topic", flows.topic, flows.team);
    topic.rate = flows.records_per_second;
    topic.unread = flows.differences.some(({ kind }) => kind === "unread_topic");
    const observe = (column: ColumnName, flow: Flow) => {
      const node = this.nodeOf(column, flow);
      const inferred = flow.service?.inferred ? flow.service.source : undefined;
      node.inferred ??= inferred;
      node.signed ||= flow.identified_by === "key";
      if (flow.behind && flow.lag_seconds) node.lagSeconds = Math.max(node.lagSeconds ?? 0, flow.lag_seconds);
      const undeclared =
        column === "writer" &&
        flows.differences.some(({ kind, name }) => kind === "undeclared_writer" && name === flow.name);
      this.connect(topic, column, node, {
        observed: true,
        undeclared,
        inferred,
        rate: flow.records_per_second,
        rejectedRate: flow.rejected_per_second,
      });
      return { node, column, principal: flow.principal };
    };
    const seen = [
      ...flows.producers.map((flow) => observe("writer", flow)),
      ...[...flows.groups, ...readersWithoutGroup(flows)].map((flow) => observe("reader", flow)),
    ];
    for (const { producer, team } of flows.declared)
      this.connect(topic, "writer", this.node("writer", "producer", producer, team), { declared: true });
    for (const { principal, operation } of flows.allowed) {
      const column = operation === "write" ? "writer" : "reader";
      const users = seen.filter((one) => one.principal === principal && one.column === column).map((one) => one.node);
      if (!users.length) users.push(this.node(column, "principal", principal, /^team:(.*)/.exec(principal)?.[1]));
      for (const user of users) this.connect(topic, column, user, { allowed: true });
    }
  }
}

/** The ID of the topic or the Kafka Streams application that owns a topic, if there is one. */
function ownerOf(flows: TopicFlows, topics: Map<string, TopicFlows>, groups: Set<string>): string | undefined {
  const parent = /^(.+?)\.(?:quarantine|objects|(?:retry-\d+|dead)\..+)$/.exec(flows.topic)?.[1];
  if (
    parent &&
    topics.has(nodeId("topic", "topic", parent)) &&
    (!flows.declared.length || flows.topic === `${parent}.objects`)
  )
    return nodeId("topic", "topic", parent);
  if (!/-(changelog|repartition)$/.test(flows.topic)) return undefined;
  const words = flows.topic.split("-");
  while (words.pop() !== undefined) if (groups.has(words.join("-"))) return nodeId("reader", "group", words.join("-"));
  return undefined;
}

/** Whether a group reads a derived topic but not its parent, as one that handles dead letters does. */
function branchesOff(flows: TopicFlows, parent: TopicFlows): boolean {
  return flows.groups.some((group) => !parent.groups.some(({ name }) => name === group.name));
}

/** `keep` names a topic that is shown even if another owns it. With `joined`, each service is one node. */
export function buildGraph(all: readonly TopicFlows[], keep?: string, joined = false): Graph {
  const topics = new Map(all.map((flows) => [nodeId("topic", "topic", flows.topic), flows]));
  const groups = new Set(all.flatMap((flows) => flows.groups.map((group) => group.name)));
  const builder = new Builder(joined);
  const owners: string[] = [];
  for (const [id, flows] of topics) {
    const owner = ownerOf(flows, topics, groups);
    const parent = joined && owner && topics.get(owner);
    if (owner && flows.topic !== keep && !(parent && branchesOff(flows, parent))) {
      owners.push(owner);
      continue;
    }
    builder.add(flows);
    if (parent && builder.nodes.has(owner)) builder.edges.push({ ...NO_EDGE, observed: true, from: owner, to: id });
  }
  const services = new Map<string, MapNode>();
  for (const node of builder.nodes.values()) for (const id of node.parts?.keys() ?? []) services.set(id, node);
  for (const id of owners) {
    const owner = builder.nodes.get(id) ?? services.get(id);
    if (owner) owner.derived = (owner.derived ?? 0) + 1;
  }
  return { nodes: [...builder.nodes.values()], edges: mergeEdges(builder.edges) };
}

/** Adds the counts to the topics, and to the groups or the services that read by them. */
export function withDeadLetters(graph: Graph, items: readonly DeadLetters[]): Graph {
  const ofTopic = groupBy(items, ({ topic }) => nodeId("topic", "topic", topic));
  const ofGroup = groupBy(items, ({ group }) => nodeId("reader", "group", group));
  const nodes = graph.nodes.map((node) => {
    const own = [...(node.parts?.keys() ?? [node.id])].flatMap((id) => ofTopic.get(id) ?? ofGroup.get(id) ?? []);
    return own.length ? { ...node, deadLetters: sumTallies(own) } : node;
  });
  return { ...graph, nodes };
}

/** Keeps the edges of some layers, all topics, and the writers and readers that still have an edge. */
export function withLayers(graph: Graph, layers: readonly Layer[]): Graph {
  const edges = graph.edges
    .filter((edge) => layers.some((layer) => edge[layer]))
    .map((edge) =>
      layers.includes("observed") ? edge : { ...edge, observed: false, undeclared: false, rate: 0, rejectedRate: 0 },
    )
    .map((edge) =>
      layers.includes("declared") ? edge : { ...edge, declared: false, reply: false, relations: undefined },
    );
  const connected = new Set(edges.flatMap(({ from, to }) => [from, to]));
  return { nodes: graph.nodes.filter((node) => node.column === "topic" || connected.has(node.id)), edges };
}

/** The chosen nodes and what can be reached from them in some steps. */
export function around(graph: Graph, chosen: (node: MapNode) => boolean, steps: number): Graph {
  const reached = new Set(graph.nodes.filter(chosen).map((node) => node.id));
  let edges: MapEdge[] = [];
  for (let step = 0; step < steps; step++) {
    edges = graph.edges.filter(({ from, to }) => reached.has(from) || reached.has(to));
    for (const { from, to } of edges) reached.add(from).add(to);
  }
  return { nodes: graph.nodes.filter((node) => reached.has(node.id)), edges };
}
