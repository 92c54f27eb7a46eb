// Which groups and producers of a link's topics have moved, and what each team should do next.
import { useApi } from "../../app/hooks";
import type { LinkApplications, LinkGroup, LinkStep, LinkTeam, LinkTopicProducers } from "../../lib/bodies";
import { count, duration } from "../../lib/format";
import { Badge, Card, Code, Empty, Loaded, Notice, Stat, Table, Text, type Column, type Tone } from "../../ui";
import { TopicLink } from "../shared/Names";

// Each request makes the node log in at the source and read all its groups.
const APPLICATIONS_POLL_MS = 15_000;
const NAMES_SHOWN = 3;

const STATES: Record<string, [string, Tone] | undefined> = {
  source: ["at the source", "neutral"],
  stopped: ["stopped, offsets pending", "neutral"],
  ready: ["ready to start here", "accent"],
  moved: ["moved", "good"],
  both: ["in both clusters", "warning"],
  diverged: ["diverged", "warning"],
  unselected: ["not selected", "warning"],
  waiting: ["waiting here", "accent"],
  rejected: ["rejected here", "bad"],
};

function State({ state, unknown }: { state: string; unknown: string | null }) {
  const [label, tone] = STATES[state] ?? [state, "neutral"];
  return (
    <>
      <Badge tone={tone}>{label}</Badge> {unknown && <Text>{unknown}</Text>}
    </>
  );
}

function someNames(names: string[]): string {
  const more = names.length - NAMES_SHOWN;
  return more > 1 ? `${names.slice(0, NAMES_SHOWN).join(", ")} and ${count(more)} more` : names.join(", ");
}

function producerNames({ producers_here: producers }: LinkTopicProducers): string[] {
  return producers.map(({ name, client_id: id }) => (name === "anonymous" ? (id ?? name) : (name ?? "")));
}

const GROUP_COLUMNS: Column<LinkGroup>[] = [
  { id: "name", label: "Group", sort: ({ name }) => name, cell: ({ name }) => <Text>{name}</Text> },
  { id: "state", label: "State", sort: ({ state }) => state, cell: (group) => <State {...group} /> },
  { id: "topics", label: "Topics", optional: true, cell: ({ topics }) => <Text>{someNames(topics)}</Text> },
];

const TOPIC_COLUMNS: Column<LinkTopicProducers>[] = [
  {
    id: "name",
    label: "Topic",
    sort: ({ name }) => name,
    cell: ({ name, state }) => (state === "absent" ? <Text>{name}</Text> : <TopicLink name={name} />),
  },
  { id: "state", label: "State", sort: ({ state }) => state, cell: ({ state }) => <Text>{state}</Text> },
  {
    id: "producers",
    label: "Producers",
    sort: ({ producers }) => producers,
    cell: ({ producers, unknown }) => <State state={producers} unknown={unknown} />,
  },
  {
    id: "age",
    label: "Last record",
    numeric: true,
    optional: true,
    sort: (topic) => topic.last_record_seconds,
    cell: ({ last_record_seconds: age }) => (age === null ? "" : `${duration(age)} ago`),
  },
  { id: "here", label: "Seen here", optional: true, cell: (topic) => <Text>{someNames(producerNames(topic))}</Text> },
];

function Steps({ steps }: { steps: LinkStep[] }) {
  return (
    <ol className="stack tight">
      {steps.map(({ code, text, command }) => (
        <li key={code + text}>
          <Text>{text}</Text>
          {command && <Code text={command} label="the command" />}
        </li>
      ))}
    </ol>
  );
}

function TeamCard({ team: { team, progress, next, groups, topics, groups_hidden: hidden } }: { team: LinkTeam }) {
  const owner = team ?? "no owner";
  const promoted = `${count(progress.promoted)} of ${count(progress.topics)} topics promoted`;
  const moved = `${count(progress.moved)} of ${count(progress.groups)} groups moved`;
  return (
    <Card title={team === null ? "Topics without an owner" : `Team ${team}`} subtitle={`${promoted}, ${moved}`}>
      <div className="stack">
        {hidden && <Notice title="Groups that you may not see also read these topics." />}
        {next.length > 0 && <Steps steps={next} />}
        {groups.length > 0 && (
          <Table
            label={`Groups, ${owner}`}
            columns={GROUP_COLUMNS}
            rows={groups}
            rowKey={({ name }) => name}
            pageSize={10}
          />
        )}
        <Table
          label={`Topics, ${owner}`}
          columns={TOPIC_COLUMNS}
          rows={topics}
          rowKey={({ name }) => name}
          pageSize={10}
        />
      </div>
    </Card>
  );
}

function Teams({ all: { progress, unknown, teams, next } }: { all: LinkApplications }) {
  return (
    <>
      {unknown.map(({ code, detail }) => (
        <Notice key={code} tone="warning" title="This list may be incomplete.">
          <Text>{detail}</Text>
        </Notice>
      ))}
      <div className="stats">
        <Stat label="Promoted" value={`${count(progress.promoted)} of ${count(progress.topics)}`} note="topics" />
        <Stat label="Moved" value={`${count(progress.moved)} of ${count(progress.groups)}`} note="groups" />
      </div>
      {next.length > 0 && (
        <Card title="The last step">
          <Steps steps={next} />
        </Card>
      )}
      {teams.map((team) => (
        <TeamCard key={team.team ?? ""} team={team} />
      ))}
      {teams.length === 0 && <Empty icon="topic" title="The link has no topics that you may see" />}
    </>
  );
}

export function Applications({ link }: { link: string }) {
  const path = `/v1/links/${encodeURIComponent(link)}/applications`;
  const applications = useApi<LinkApplications>(path, { pollMs: APPLICATIONS_POLL_MS });
  return (
    <Loaded resource={applications} what="the applications">
      {(all) => <Teams all={all} />}
    </Loaded>
  );
}
