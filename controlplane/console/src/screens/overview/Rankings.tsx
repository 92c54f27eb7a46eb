// The topics and groups that deserve a look first.
import type { Page } from "../../app/api";
import { POLL_MS, useApi, type Resource } from "../../app/hooks";
import { Link } from "../../app/router";
import { exportedActivity, type TopicActivity } from "../../lib/flows";
import { urls } from "../../lib/urls";
import {
  Card,
  Empty,
  HealthBadge,
  LinkButton,
  Loaded,
  LongName,
  NoItems,
  Sparkline,
  Table,
  Text,
  type Column,
} from "../../ui";
import { measured, type GroupSummary } from "../groups/group";
import { unread } from "../groups/GroupState";
import { curvesOf, Lag, RateCell, RejectedCell, useCurves } from "../topics/activity";
import { DeprecatedBadge } from "../topics/Deprecated";

export type Ranking<T> = Resource<Page<T> & { total: number }>;

export function useRanking<T>(query: string, limit = 5): Ranking<T> {
  return useApi(`/v1/activity/${query}&limit=${limit}`, { pollMs: POLL_MS });
}

type Named = Pick<TopicActivity, "name" | "deprecated">;

export function nameColumn(label: string, url: (name: string) => string): Column<Named> {
  const cell = ({ name, deprecated }: Named) => (
    <>
      <Link to={url(name)}>
        <LongName>{name}</LongName>
      </Link>{" "}
      <DeprecatedBadge deprecated={deprecated} />
    </>
  );
  return { id: "name", label, width: "60%", cell };
}

const byName = (row: { name: string }) => row.name;

export function BusiestTopics({ topics }: { topics: Ranking<TopicActivity> }) {
  const activity = useCurves("topic", topics.data?.items.map(byName)).data;
  const columns: Column<TopicActivity>[] = [
    nameColumn("Topic", urls.topic),
    {
      id: "rate",
      label: "Records",
      numeric: true,
      cell: (row) => <RateCell topic={row} activity={activity} />,
    },
  ];
  const empty = (
    <Empty
      icon="topic"
      title="There are no topics that you may see."
      action={<LinkButton to={urls.topics()}>Get started</LinkButton>}
    />
  );
  return (
    <Card flush title="Busiest topics" actions={<Link to={urls.topics({ sort: "records" })}>All topics</Link>}>
      <Loaded resource={topics} what="the topics">
        {({ items }) => (
          <Table
            label="Busiest topics"
            columns={columns}
            rows={items}
            rowKey={byName}
            empty={empty}
            exported={exportedActivity}
          />
        )}
      </Loaded>
    </Card>
  );
}

export function MostRejected({ topics }: { topics: Ranking<TopicActivity> }) {
  const columns: Column<TopicActivity>[] = [
    nameColumn("Topic", urls.topic),
    { id: "team", label: "Team", cell: (row) => <Text>{row.team}</Text> },
    {
      id: "rejected",
      label: "Invalid, last hour",
      numeric: true,
      cell: (row) => <RejectedCell topic={row.name} records={row.rejected_last_hour} />,
    },
  ];
  const empty = topics.data?.missing?.length ? (
    <Empty title="The nodes that responded rejected nothing in the last hour." />
  ) : (
    <NoItems icon="ok" what="rejections of the last hour" title="No record was rejected in the last hour." />
  );
  return (
    <Card flush title="Rejected records" actions={<Link to={urls.rejections()}>See why</Link>}>
      <Loaded resource={topics} what="the rejections">
        {({ items }) => (
          <Table
            label="Topics with rejected records"
            columns={columns}
            rows={items.filter((row) => row.rejected_last_hour)}
            rowKey={byName}
            empty={empty}
            exported={exportedActivity}
          />
        )}
      </Loaded>
    </Card>
  );
}

export function FurthestBehind({ groups }: { groups: Ranking<GroupSummary> }) {
  const activity = useCurves("group", groups.data?.items.map(byName)).data;
  const lag = ({ name, lag_seconds, behind }: GroupSummary) => {
    const curves = curvesOf(activity, name);
    return (
      <span className="with-curve">
        <Lag seconds={lag_seconds} behind={behind} />
        <Sparkline values={[...measured(curves?.lag_seconds), lag_seconds]} tone={behind ? "warning" : "neutral"} />
      </span>
    );
  };
  const columns: Column<GroupSummary>[] = [
    { ...nameColumn("Group", urls.group), width: "35%" },
    { id: "state", label: "State", cell: (row) => <HealthBadge health={row.health} /> },
    { id: "records", label: "Unread", numeric: true, cell: unread },
    { id: "lag", label: "Behind by", numeric: true, cell: lag },
  ];
  const empty = groups.data?.missing?.length ? (
    <Empty title="The nodes that responded coordinate no groups." />
  ) : (
    <Empty icon="group" title="There are no groups that you may see.">
      A group appears when a consumer joins it or commits an offset.
    </Empty>
  );
  return (
    <Card flush title="Groups furthest behind" actions={<Link to={urls.groups()}>All groups</Link>}>
      <Loaded resource={groups} what="the groups">
        {({ items }) => (
          <Table label="Groups furthest behind" columns={columns} rows={items} rowKey={byName} empty={empty} />
        )}
      </Loaded>
    </Card>
  );
}
