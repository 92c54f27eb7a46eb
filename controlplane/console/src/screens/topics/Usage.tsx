// Who writes and reads one topic.
import { useMemo } from "react";
import { Link } from "../../app/router";
import type { Topic } from "../../lib/contract";
import { readersWithoutGroup, type Flow } from "../../lib/flows";
import { count, rate } from "../../lib/format";
import { around, buildGraph, nodeId } from "../../lib/map/graph";
import { urls } from "../../lib/urls";
import { Badge, Card, Empty, LinkButton, Loaded, MissingNodes, Table, Text, Time, type Column } from "../../ui";
import { Diagram } from "../map/Diagram";
import { Differences, HiddenGroups } from "../map/Tables";
import { useTopicFlows } from "../map/useFlows";
import { Lag, ThroughputChart, useCurves } from "./activity";

function Name({ flow }: { flow: Flow }) {
  const name = <Text clip>{flow.producer ?? flow.name}</Text>;
  return flow.identified_by === "group" && !flow.restricted ? <Link to={urls.group(flow.name)}>{name}</Link> : name;
}

function Identity({ flow }: { flow: Flow }) {
  if (flow.identified_by !== "key") return <Text clip>{flow.principal}</Text>;
  return (
    <Badge tone="good" icon="signed" title="Proven by its signature">
      <Text>{flow.name}</Text>
    </Badge>
  );
}

function columns(role: string, ...own: Column<Flow>[]): Column<Flow>[] {
  return [
    {
      id: "name",
      label: role,
      width: "22%",
      sort: (flow) => flow.producer ?? flow.name,
      cell: (flow) => <Name flow={flow} />,
    },
    { id: "team", label: "Team", optional: true, cell: (flow) => <Text>{flow.team}</Text> },
    { id: "identity", label: "Key or principal", cell: (flow) => <Identity flow={flow} /> },
    {
      id: "client",
      label: "Client ID (unverified)",
      optional: true,
      cell: (flow) => <Text clip>{flow.client_id}</Text>,
    },
    {
      id: "rate",
      label: "Records",
      numeric: true,
      sort: (flow) => flow.records_per_second,
      cell: (flow) => rate(flow.records_per_second),
    },
    ...own,
    { id: "seen", label: "Last seen", numeric: true, cell: (flow) => <Time value={flow.last_seen} /> },
  ];
}

const WRITERS = columns("Producer", {
  id: "rejected",
  label: "Rejected",
  numeric: true,
  sort: (flow) => flow.rejected,
  cell: (flow) => count(flow.rejected),
});
const READERS = columns(
  "Group or reader",
  { id: "unread", label: "Unread", numeric: true, sort: (flow) => flow.lag, cell: (flow) => count(flow.lag) },
  {
    id: "lag",
    label: "Lag",
    numeric: true,
    sort: (flow) => flow.lag_seconds,
    cell: (flow) => <Lag seconds={flow.lag_seconds} behind={flow.behind} />,
  },
);

interface FlowsProps {
  title: string;
  topic: string;
  flows: Flow[];
  shown: Column<Flow>[];
  hasHidden?: boolean;
}

function Flows({ title, topic, flows, shown, hasHidden }: FlowsProps) {
  const empty = hasHidden ? (
    <Empty icon="lock" title="Its groups are hidden from you." />
  ) : (
    <Empty
      title="None is known from the last five weeks."
      action={<LinkButton to={urls.topic(topic, "connect")}>See how to connect</LinkButton>}
    />
  );
  return (
    <Card flush title={title}>
      <Table
        label={title}
        columns={shown}
        rows={flows}
        rowKey={(flow) => flows.indexOf(flow)}
        pageSize={20}
        empty={empty}
      />
    </Card>
  );
}

export function Usage({ topic: { name } }: { topic: Topic }) {
  const flows = useTopicFlows(name);
  const activity = useCurves("topic", [name]).data;
  const focus = nodeId("topic", "topic", name);
  const graph = useMemo(
    () => around(buildGraph(flows.data?.items ?? [], name), (node) => node.id === focus, 1),
    [flows.data, name, focus],
  );
  return (
    <Loaded resource={flows} what="the flows">
      {({ items, missing }) => {
        const own = items.filter((item) => item.topic === name);
        return (
          <>
            <MissingNodes nodes={missing} />
            <HiddenGroups topics={own} />
            <Card
              flush
              title="Neighbours"
              actions={<Link to={urls.map({ topic: name, wide: true })}>Open on the map</Link>}
            >
              <Diagram graph={graph} focus={focus} />
            </Card>
            <Flows title="Producers" topic={name} shown={WRITERS} flows={own.flatMap((item) => item.producers)} />
            <Flows
              title="Groups and other readers"
              topic={name}
              shown={READERS}
              hasHidden={own.some((item) => item.groups_hidden)}
              flows={own.flatMap((item) => [...item.groups, ...readersWithoutGroup(item)])}
            />
            {activity && (
              <Card title="Throughput">
                <ThroughputChart activity={activity} height={120} />
              </Card>
            )}
            <Differences topics={own} />
          </>
        );
      }}
    </Loaded>
  );
}
