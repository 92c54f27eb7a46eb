// What a member needs first: the decisions that wait, and the team's topics and rejections.
import type { Page } from "../../app/api";
import { POLL_MS, useApi } from "../../app/hooks";
import { Link } from "../../app/router";
import { exportedActivity, type TopicActivity } from "../../lib/flows";
import { plural } from "../../lib/format";
import { urls, withQuery } from "../../lib/urls";
import { Card, Empty, LinkButton, Loaded, MissingNodes, NoItems, Table, type Column } from "../../ui";
import { PROPOSAL_COLUMNS, WAITING_COLUMNS } from "../changes/Changes";
import type { Proposal } from "../changes/ProposalView";
import type { WaitingChange } from "../changes/WaitingView";
import { DeadLettersCard } from "../rejections/DeadLetters";
import { GroupsCell, LagCell, RateCell, useCurves } from "../topics/activity";
import { DeniedLogins } from "./DeniedLogins";
import { MostRejected, nameColumn, useRanking, type Ranking } from "./Rankings";

const TOPICS_SHOWN = 10;
const DECISIONS_SHOWN = 5;

/** The node lists what the user has requested or may decide, for all of the user's teams. */
function Decisions() {
  const changes = useApi<Page<WaitingChange>>("/v1/changes", { pollMs: POLL_MS });
  const proposals = useApi<Page<Proposal>>("/v1/proposals", { pollMs: POLL_MS }).data?.items ?? [];
  const table = { rowKey: ({ id }: { id: number }) => id, pageSize: DECISIONS_SHOWN };
  return (
    <Card flush title="Waiting for approval" actions={<Link to={urls.changes()}>All changes</Link>}>
      <Loaded resource={changes} what="the changes">
        {({ items }) => (
          <>
            {items.length > 0 && <Table label="Waiting changes" columns={WAITING_COLUMNS} rows={items} {...table} />}
            {proposals.length > 0 && (
              <Table label="Schema proposals" columns={PROPOSAL_COLUMNS} rows={proposals} {...table} />
            )}
            {items.length + proposals.length === 0 && (
              <NoItems icon="ok" what="waiting changes" title="No change is waiting" />
            )}
          </>
        )}
      </Loaded>
    </Card>
  );
}

function OwnTopics({ team, topics }: { team: string; topics: Ranking<TopicActivity> }) {
  const names = topics.data?.items.map(({ name }) => name);
  const activity = useCurves("topic", names).data;
  const columns: Column<TopicActivity>[] = [
    { ...nameColumn("Topic", urls.topic), width: "45%" },
    { id: "rate", label: "Records", numeric: true, cell: (row) => <RateCell topic={row} activity={activity} /> },
    { id: "groups", label: "Groups", numeric: true, cell: (row) => <GroupsCell topic={row} /> },
    { id: "lag", label: "Lag", numeric: true, optional: true, cell: (row) => <LagCell topic={row} /> },
  ];
  const empty = (
    <Empty
      icon="topic"
      title="The team has no topics that you may see."
      action={<LinkButton to={urls.topics()}>Find or create a topic</LinkButton>}
    />
  );
  const total = topics.data?.total ?? 0;
  const all = (
    <Link to={urls.topics({ team })}>{total > TOPICS_SHOWN ? `All ${plural(total, "topic")}` : "Details"}</Link>
  );
  return (
    <Card flush title="Your topics" actions={all}>
      <Loaded resource={topics} what="the topics">
        {({ items }) => (
          <Table
            label="Your topics"
            columns={columns}
            rows={items}
            rowKey={({ name }) => name}
            empty={empty}
            exported={exportedActivity}
          />
        )}
      </Loaded>
    </Card>
  );
}

export function TeamOverview({ team }: { team: string }) {
  const topics = useRanking<TopicActivity>(
    withQuery("topics", { team, derived: "false", sort: "records" }),
    TOPICS_SHOWN,
  );
  const rejected = useRanking<TopicActivity>(withQuery("topics", { team, sort: "rejected" }));
  return (
    <>
      <MissingNodes nodes={topics.data?.missing} effect="the figures below are incomplete" />
      <div className="columns overview">
        <OwnTopics team={team} topics={topics} />
        <MostRejected topics={rejected} />
      </div>
      <DeadLettersCard query={{ team }} />
      <DeniedLogins team={team} />
      <Decisions />
    </>
  );
}
