// The relations of services' `replies` on the map: from the topic `to`, through the service, to the topics of `with`.
import type { OverdueRelation } from "../bodies";
import { mergeEdges, NO_EDGE, nodeId, type Graph, type MapEdge, type MapNode } from "./graph";

/** A relation is declared, so it is drawn even where nothing has flowed. `joined` is as for buildGraph. */
export function withRelations(graph: Graph, relations: readonly OverdueRelation[], joined: boolean): Graph {
  if (!relations.length) return graph;
  const nodes = new Map(graph.nodes.map((node) => [node.id, node]));
  const edges = [...graph.edges];
  const serviceIn = (column: "writer" | "reader", { service: name, team }: OverdueRelation): MapNode => {
    const id = nodeId(column, "producer", name);
    const node: MapNode = { id, column, kind: "producer", name, team, ...nodes.get(id) };
    nodes.set(id, node);
    return node;
  };
  const connect = (from: string, to: string, more?: Partial<MapEdge>) =>
    edges.push({ ...NO_EDGE, declared: true, reply: true, from, to, ...more });

  for (const relation of relations) {
    const { service: name } = relation;
    const to = nodeId("topic", "topic", relation.to);
    if (!nodes.has(to)) continue;
    const writer = serviceIn("writer", relation);
    if (joined) {
      const parts = (["writer", "reader"] as const).map((column) => nodeId(column, "producer", name));
      writer.parts = new Map([
        ...(writer.parts ?? []),
        ...parts.map((id) => [id, { kind: writer.kind, name }] as const),
      ]);
    }
    const group = graph.edges.find((edge) => edge.from === to && nodes.get(edge.to)?.partOf === name)?.to;
    connect(to, joined ? writer.id : (group ?? serviceIn("reader", relation).id), { relations: [relation] });
    for (const topic of relation.with.map((one) => nodeId("topic", "topic", one)))
      if (nodes.has(topic)) connect(writer.id, topic);
  }
  return { nodes: [...nodes.values()], edges: mergeEdges(edges) };
}
