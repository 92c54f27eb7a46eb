// The map as a table, and its differences from the documents.
import { useMemo } from "react";
import { Link } from "../../app/router";
import type { Difference, TopicFlows } from "../../lib/flows";
import { rate, UNKNOWN } from "../../lib/format";
import { LAYERS, type Graph, type MapEdge, type MapNode } from "../../lib/map/graph";
import { urls } from "../../lib/urls";
import { Badge, Card, NoItems, Notice, Table, Text, type Column, type Tone } from "../../ui";
import { focusUrl } from "./NodeBox";
import { OverdueLink } from "./OverdueLink";

interface Row {
  key: number;
  edge: MapEdge;
  topic: MapNode;
  other: MapNode;
}

function topicLink(name: string) {
  return (
    <Link to={urls.topic(name)}>
      <Text>{name}</Text>
    </Link>
  );
}

const EDGE_COLUMNS: Column<Row>[] = [
  { id: "topic", label: "Topic", sort: ({ topic }) => topic.name, cell: ({ topic }) => topicLink(topic.name) },
  {
    id: "use",
    label: "Use",
    sort: ({ edge, topic }) => Number(edge.to === topic.id),
    cell: ({ edge, topic }) => (edge.to === topic.id ? "written by" : "read by"),
  },
  {
    id: "who",
    label: "Who",
    width: "25%",
    sort: ({ other }) => other.name,
    cell: ({ other }) => (
      <Link to={focusUrl(other)}>
        <Text clip>{other.kind === "client" ? `${other.name} (unverified)` : other.name}</Text>
      </Link>
    ),
  },
  {
    id: "team",
    label: "Team",
    optional: true,
    sort: ({ other }) => other.team,
    cell: ({ other }) => <Text>{other.team || null}</Text>,
  },
  {
    id: "layers",
    label: "Layers",
    cell: ({ edge }) => (
      <div className="row">
        {LAYERS.filter((layer) => edge[layer]).map((layer) => (
          <Badge key={layer} tone={layer === "observed" ? "accent" : "neutral"}>
            {layer}
          </Badge>
        ))}
        {edge.undeclared && <Badge tone="warning">in no document</Badge>}
        {edge.inferred && <Badge>inferred from a {edge.inferred}</Badge>}
        {edge.reply && <Badge>{edge.relations ? "needs a reply" : "reply"}</Badge>}
        {edge.relations && <OverdueLink relations={edge.relations} />}
      </div>
    ),
  },
  {
    id: "rate",
    label: "Records",
    numeric: true,
    sort: ({ edge }) => edge.rate,
    cell: ({ edge }) => (edge.observed ? rate(edge.rate) : UNKNOWN),
  },
  {
    id: "rejected",
    label: "Rejected",
    numeric: true,
    sort: ({ edge }) => edge.rejectedRate,
    cell: ({ edge }) => (edge.rejectedRate ? rate(edge.rejectedRate) : UNKNOWN),
  },
];

function exported({ edge, topic, other }: Row) {
  return {
    topic: topic.name,
    use: edge.to === topic.id ? "write" : "read",
    who: other.name,
    kind: other.webhook ? "webhook" : other.kind,
    team: other.team || null,
    inferred_from: edge.inferred ?? null,
    ...Object.fromEntries(LAYERS.map((layer) => [layer, edge[layer]])),
    undeclared: edge.undeclared,
    records_per_second: edge.rate,
    rejected_per_second: edge.rejectedRate,
  };
}

export function EdgeTable({ graph }: { graph: Graph }) {
  const rows = useMemo(() => {
    const nodes = new Map(graph.nodes.map((node) => [node.id, node]));
    return graph.edges.flatMap((edge, key) => {
      const [from, to] = [nodes.get(edge.from), nodes.get(edge.to)];
      if (!from || !to || from.column === to.column) return [];
      return from.column === "topic"
        ? [{ key, edge, topic: from, other: to }]
        : [{ key, edge, topic: to, other: from }];
    });
  }, [graph]);
  const empty = (
    <NoItems
      icon="map"
      what="users of these topics in the chosen layers"
      title="Nobody uses these topics in the chosen layers."
    >
      Turn on another layer, or send a record.
    </NoItems>
  );
  return (
    <Table
      label="Flows"
      columns={EDGE_COLUMNS}
      rows={rows}
      rowKey={(row) => row.key}
      pageSize={50}
      empty={empty}
      exported={exported}
    />
  );
}

type Finding = Difference & { topic: string; key: string };

const KINDS: Record<string, [string, Tone]> = {
  undeclared_writer: ["Undeclared writer", "warning"],
  unused_permission: ["Unused permission", "neutral"],
  unread_topic: ["Unread topic", "neutral"],
};

const DIFFERENCE_COLUMNS: Column<Finding>[] = [
  {
    id: "kind",
    label: "Finding",
    sort: (row) => row.kind,
    cell: ({ kind }) => <Badge tone={KINDS[kind]?.[1]}>{KINDS[kind]?.[0] ?? kind}</Badge>,
  },
  { id: "topic", label: "Topic", sort: (row) => row.topic, cell: (row) => topicLink(row.topic) },
  {
    id: "detail",
    label: "Detail",
    width: "45%",
    cell: ({ name, detail }) => <Text clip>{name ? `${name}: ${detail}` : detail}</Text>,
  },
  { id: "document", label: "Document", optional: true, cell: (row) => <Text>{row.document}</Text> },
];

export function HiddenGroups({ topics }: { topics: readonly TopicFlows[] }) {
  if (!topics.some((topic) => topic.groups_hidden)) return null;
  return <Notice>Some readers are not shown: groups that you may not describe.</Notice>;
}

export function Differences({ topics }: { topics: readonly TopicFlows[] }) {
  const rows = topics.flatMap(({ topic, differences }) =>
    differences.map((one, i) => ({ ...one, topic, key: `${topic} ${i}` })),
  );
  if (!rows.length) return null;
  return (
    <Card
      flush
      title="Differences"
      subtitle="Where the traffic and the documents disagree. Traffic is remembered for five weeks."
    >
      <Table
        label="Differences"
        columns={DIFFERENCE_COLUMNS}
        rows={rows}
        rowKey={(row) => row.key}
        sort={{ by: "kind", descending: false }}
        pageSize={10}
      />
    </Card>
  );
}
