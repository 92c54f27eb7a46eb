import { useState } from "react";
import { POLL_MS, useApi } from "../../app/hooks";
import { Link } from "../../app/router";
import { count, duration, rate } from "../../lib/format";
import { toneOf } from "../../lib/health";
import { withOperand } from "../../lib/text";
import { urls } from "../../lib/urls";
import { Card, Chart, Loaded, NoItems, Notice, Stat, Table, Text, Time, View, type Column } from "../../ui";
import { DeadLettersCard } from "../rejections/DeadLetters";
import { ActionButton } from "../shared/ActionButton";
import { TopicLink } from "../shared/Names";
import { IncompleteCurves } from "../topics/activity";
import {
  activityPath,
  groupPath,
  isShared,
  measured,
  type Activity,
  type Group,
  type GroupOffset,
  type Member,
} from "./group";
import { GroupDeletions } from "./GroupDeletions";
import { GroupState, unread } from "./GroupState";
import { ResetDialog } from "./ResetDialog";
import { Unfinished } from "./Unfinished";

function Position({ offset: { topic, partition, committed } }: { offset: GroupOffset }) {
  if (committed === null) return <span className="muted">none</span>;
  return (
    <Link to={urls.records({ topic, partition, from: committed })} title="Read the records from this offset">
      {String(committed)}
    </Link>
  );
}

function offsetColumns(shared: boolean): Column<GroupOffset>[] {
  const own: Column<GroupOffset>[] = shared
    ? [
        {
          id: "unfinished",
          label: "Unfinished at last ack",
          numeric: true,
          optional: true,
          cell: (o) => count(o.unfinished),
        },
        { id: "waiting", label: "Waiting for a retry", numeric: true, optional: true, cell: (o) => count(o.waiting) },
      ]
    : [{ id: "at", label: "Last commit", numeric: true, optional: true, cell: (o) => <Time value={o.committed_at} /> }];
  return [
    { id: "topic", label: "Topic", sort: (o) => o.topic, cell: (o) => <TopicLink name={o.topic} /> },
    { id: "partition", label: "Partition", numeric: true, cell: (o) => o.partition },
    {
      id: "committed",
      label: shared ? "First unfinished" : "Committed",
      numeric: true,
      cell: (o) => <Position offset={o} />,
    },
    { id: "end", label: "End", numeric: true, optional: true, cell: (o) => String(o.end ?? "–") },
    { id: "lag", label: "Lag in records", numeric: true, sort: (o) => o.lag, cell: (o) => count(o.lag) },
    {
      id: "seconds",
      label: "Lag in time",
      numeric: true,
      sort: (o) => o.lag_seconds,
      cell: (o) => duration(o.lag_seconds),
    },
    ...own,
  ];
}

const MEMBER_COLUMNS: Column<Member>[] = [
  {
    id: "client",
    label: "Client ID (unverified)",
    width: "40%",
    cell: (member) => (
      <div className="two-lines">
        <Text clip>{member.client_id}</Text>
        <span className="muted">
          <Text clip>{member.instance ?? member.id}</Text>
        </span>
      </div>
    ),
  },
  { id: "host", label: "Host", cell: (member) => <Text>{member.host}</Text> },
  {
    id: "assignment",
    label: "Assigned partitions",
    cell: ({ assignment }) => (
      <Text multiline>
        {assignment?.map(({ topic, partitions }) => `${topic}: ${partitions.join(", ")}`).join("\n") || null}
      </Text>
    ),
  },
];

function Curves({ activity, behind }: { activity: Activity; behind?: boolean }) {
  const { lag = [], lag_seconds = [] } = activity.items[0] ?? {};
  const first = lag.length - measured(lag).length;
  if (lag.length - first < 2)
    return <Notice tone="neutral">The curves of the lag appear when it has been measured for a minute.</Notice>;
  const time = {
    startMs: Date.parse(activity.start) + first * activity.step_seconds * 1000,
    stepSeconds: activity.step_seconds,
    height: 130,
  };
  const tone = behind ? "warning" : "accent";
  return (
    <div className="columns">
      <Card>
        <Chart series={[{ label: "Lag in records", values: lag.slice(first), tone }]} {...time} />
      </Card>
      <Card>
        <Chart
          series={[{ label: "Lag in time", values: lag_seconds.slice(first), tone }]}
          format={duration}
          {...time}
        />
      </Card>
    </div>
  );
}

function Details({ group, activity }: { group: Group; activity?: Activity }) {
  const shared = isShared(group);
  return (
    <>
      {group.health?.detail && (
        <Notice tone={group.health.state === "ok" ? "neutral" : toneOf(group.health.state)}>
          <Text>{group.health.detail}</Text>
        </Notice>
      )}
      <div className="stats">
        <Stat label="Lag in records" value={unread(group)} note={shared ? "not finished" : "not committed"} />
        <Stat
          label="Lag in time"
          value={duration(group.lag_seconds)}
          tone={group.behind ? "warning" : undefined}
          note="age of the oldest of them"
        />
        <Stat label="Consumed" value={rate(activity?.items[0]?.records_per_second)} note="in the last minute" />
        {shared ? (
          <Stat
            label="Unfinished at last ack"
            value={count(group.unfinished)}
            note={`${count(group.waiting)} waiting for a retry`}
          />
        ) : (
          <Stat label="Members" value={group.members.length} note="over the Kafka protocol" />
        )}
      </div>
      <DeadLettersCard query={{ group: group.name }} />
      <IncompleteCurves nodes={activity?.missing} />
      {activity && <Curves activity={activity} behind={group.behind} />}
      <Card flush title="Partitions">
        <Table
          label="Partitions"
          columns={offsetColumns(shared)}
          rows={group.offsets}
          rowKey={(o) => `${o.topic}/${o.partition}`}
          pageSize={25}
          empty={
            <NoItems what="offsets of this group" title="The group has no offsets">
              They appear with its first commit.
            </NoItems>
          }
        />
      </Card>
      {shared &&
        [...new Set(group.offsets.map((o) => o.topic))].map((topic) => (
          <Unfinished key={`${group.name}/${topic}`} group={group.name} topic={topic} />
        ))}
      {group.members.length > 0 && (
        <Card flush title="Members">
          <Table
            label="Members"
            columns={MEMBER_COLUMNS}
            rows={group.members}
            rowKey={(member) => member.id}
            pageSize={25}
          />
        </Card>
      )}
    </>
  );
}

export function GroupView({ name }: { name: string }) {
  const group = useApi<Group>(groupPath(name), { pollMs: POLL_MS });
  const activity = useApi<Activity>(activityPath([name]), { pollMs: POLL_MS });
  const [resetting, setResetting] = useState(false);
  const reset = (
    <ActionButton need={["group.reset", name]} icon="refresh" disabled={!group.data} onClick={() => setResetting(true)}>
      Reset offsets
    </ActionButton>
  );
  return (
    <View
      title={name}
      parent={{ label: "Groups", to: urls.groups() }}
      badges={group.data && <GroupState group={group.data} stale={Boolean(group.error)} />}
      command={withOperand(["describe", "group"], name)}
      actions={
        <>
          {reset}
          {group.data && <GroupDeletions group={group.data} onChange={group.reload} />}
        </>
      }
    >
      <Loaded resource={group} what="the group">
        {(data) => <Details group={data} activity={activity.data} />}
      </Loaded>
      {resetting && group.data && (
        <ResetDialog group={group.data} onReset={group.reload} onClose={() => setResetting(false)} />
      )}
    </View>
  );
}
