import { useApi } from "../../app/hooks";
import { useParam } from "../../app/router";
import type { LinkedTopic, LinkStatus, Site, StoredLink } from "../../lib/bodies";
import { count, duration } from "../../lib/format";
import { urls } from "../../lib/urls";
import { Card, HealthBadge, Loaded, NoItems, Notice, Stat, Table, Tabs, Text, View, type Column } from "../../ui";
import { TopicLink } from "../shared/Names";
import { Applications } from "./Applications";
import { useLinkStatus } from "./link";

const URGENCY = ["ok", "unknown", "warning", "critical"];

const COLUMNS: Column<LinkedTopic>[] = [
  {
    id: "name",
    label: "Topic",
    sort: ({ name }) => name,
    cell: ({ name, state }) =>
      state === "absent" || /^(~|__)/.test(name) ? <Text>{name}</Text> : <TopicLink name={name} />,
  },
  {
    id: "state",
    label: "State",
    sort: ({ health }) => URGENCY.indexOf(health.state),
    cell: ({ health }) => <HealthBadge health={health} />,
  },
  {
    id: "seconds",
    label: "Lag",
    numeric: true,
    sort: (topic) => topic.lag_seconds,
    cell: (topic) => (topic.unknown ? "unknown" : duration(topic.lag_seconds)),
  },
  {
    id: "records",
    label: "Records behind",
    numeric: true,
    optional: true,
    sort: (topic) => topic.lag_records,
    cell: (topic) => count(topic.lag_records),
  },
  {
    id: "note",
    label: "Note",
    width: "45%",
    cell: ({ problem, waiting, unknown, gaps }) => (
      <Text>
        {problem ? `${problem.detail} (${problem.code})` : (waiting?.detail ?? unknown ?? gaps?.detail ?? "")}
      </Text>
    ),
  },
];

function Migration({ status }: { status: LinkStatus }) {
  const { topics, offsets_age_seconds: age } = status;
  return (
    <>
      <Stat
        label="Promoted"
        value={`${count(topics.filter(({ state }) => state === "promoted").length)} of ${count(topics.length)}`}
        note="topics are open to producers"
      />
      <Stat
        label="Groups"
        value={count(status.groups)}
        note={age === null ? "unknown" : `offsets copied ${duration(age)} ago`}
      />
    </>
  );
}

function Roles({ site: { role, term, partner } }: { site: Site }) {
  const silence = partner ? `last responded ${duration(partner.age_seconds)} ago` : "it has not responded";
  return (
    <>
      <Stat label="This site" value={role} note={`in term ${count(term)}`} />
      <Stat
        label="Other site"
        value={partner?.responds ? partner.role : "unknown"}
        note={partner?.responds ? `in term ${count(partner.term)}` : silence}
      />
    </>
  );
}

function Details({ status }: { status: LinkStatus }) {
  const { problem, missing, topics, health, site } = status;
  const copies = !site || site.role === "standby";
  return (
    <>
      {problem && (
        <Notice tone="bad" title="The link is failing.">
          <Text>{`${problem.detail} (${problem.code})`}</Text>
        </Notice>
      )}
      {missing.length > 0 && (
        <Notice tone="warning" title={`No report from node ${missing.join(", ")}.`}>
          {health.detail}
        </Notice>
      )}
      {site && missing.length === 0 && health.detail && <Notice tone="warning" title={health.detail} />}
      {site?.waiting && (
        <Notice title="The change of roles is waiting.">
          <Text>{site.waiting.detail}</Text>
        </Notice>
      )}
      <div className="stats">
        {site && <Roles site={site} />}
        {copies && (
          <>
            <Stat label="Lag" value={duration(status.lag_seconds)} note="of the slowest topic" />
            <Stat label="Records behind" value={count(status.lag_records)} note="in all topics" />
          </>
        )}
        {!site && <Migration status={status} />}
      </div>
      {copies && (
        <Card flush title="Topics">
          <Table
            label="Linked topics"
            columns={COLUMNS}
            rows={topics}
            rowKey={({ name }) => name}
            sort={{ by: "state", descending: true }}
            pageSize={50}
            empty={
              <NoItems icon="topic" what="linked topics" title="No topic is linked">
                {site
                  ? "A standby copies all topics of its primary."
                  : "The link copies the topics that match its patterns and that its user may describe."}
              </NoItems>
            }
          />
        </Card>
      )}
    </>
  );
}

export function LinkView({ name }: { name: string }) {
  const status = useLinkStatus(name);
  const link = useApi<StoredLink>(`/v1/links/${encodeURIComponent(name)}`);
  const [tab] = useParam("tab");
  const showsApplications = tab === "applications";
  return (
    <View
      title={name}
      parent={{ label: "Links", to: urls.links() }}
      badges={status.data && <HealthBadge health={status.error ? undefined : status.data.health} />}
      command={["link", "status", name, ...(showsApplications ? ["--applications"] : [])]}
    >
      {link.data?.document.source.kind === "kafka" && (
        <Tabs
          label="Aspects of the link"
          current={showsApplications ? tab : ""}
          tabs={[
            { id: "", label: "Copy", to: urls.links({ name }) },
            {
              id: "applications",
              label: "Applications",
              to: urls.links({ name, tab: "applications" }),
            },
          ]}
        />
      )}
      {showsApplications ? (
        <Applications link={name} />
      ) : (
        <Loaded resource={status} what="the link">
          {(data) => <Details status={data} />}
        </Loaded>
      )}
    </View>
  );
}
