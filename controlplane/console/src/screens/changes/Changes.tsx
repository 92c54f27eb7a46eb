import type { Page } from "../../app/api";
import { POLL_MS, useApi } from "../../app/hooks";
import { Link, navigate, useLocation } from "../../app/router";
import { capitalized } from "../../lib/phrases";
import { urls } from "../../lib/urls";
import { Card, LinkButton, Loaded, NoItems, Table, Text, Time, View, type Column } from "../../ui";
import "./changes.css";
import { Editor } from "./Editor";
import { EndedChanges, type ChangeList } from "./Ended";
import { ProposalView, type Proposal } from "./ProposalView";
import { WaitingView, type WaitingChange } from "./WaitingView";

export const PROPOSAL_COLUMNS: Column<Proposal>[] = [
  {
    id: "topic",
    label: "Proposal",
    width: "45%",
    cell: ({ id, topic, part }) => (
      <Link to={urls.changes({ proposal: id })}>
        <Text>{`A new ${part} schema for ${topic}`}</Text>
      </Link>
    ),
  },
  { id: "principal", label: "Proposed by", width: "20%", cell: (proposal) => <Text>{proposal.principal}</Text> },
  { id: "client", label: "Program", optional: true, cell: (proposal) => <Text clip>{proposal.client}</Text> },
  {
    id: "last",
    label: "Last attempt",
    numeric: true,
    width: "130px",
    cell: (proposal) => <Time value={proposal.last_at} />,
  },
];

export const WAITING_COLUMNS: Column<WaitingChange>[] = [
  {
    id: "summary",
    label: "Change",
    width: "45%",
    cell: ({ id, summary }) => (
      <Link to={urls.changes({ change: id })}>
        <Text multiline>{capitalized(summary).split("\n").slice(0, 3).join("\n")}</Text>
      </Link>
    ),
  },
  { id: "principal", label: "Requested by", width: "20%", cell: (change) => <Text>{change.principal}</Text> },
  {
    id: "team",
    label: "Approving team",
    optional: true,
    cell: ({ needs_administrator, teams, team }) => (
      <Text>{needs_administrator ? "administrator" : (teams?.join(", ") ?? team)}</Text>
    ),
  },
  {
    id: "since",
    label: "Requested",
    numeric: true,
    width: "130px",
    cell: (change) => <Time value={change.created_at} />,
  },
];

function Inbox() {
  const proposals = useApi<Page<Proposal>>("/v1/proposals", { pollMs: POLL_MS });
  const waiting = useApi<ChangeList>("/v1/changes", { pollMs: POLL_MS });
  const edit = (
    <LinkButton kind="primary" icon="edit" to={urls.changes({}, "edit")}>
      Edit a contract
    </LinkButton>
  );
  return (
    <View title="Changes" subtitle="What waits for a decision." command={["change", "list"]} actions={edit}>
      <Card
        flush
        title="Schema proposals"
        subtitle="An application registered a schema that its contract does not have. It cannot use that schema until the team accepts it."
      >
        <Loaded resource={proposals} what="the proposals">
          {({ items }) => (
            <Table
              label="Schema proposals"
              columns={PROPOSAL_COLUMNS}
              rows={items}
              rowKey={({ id }) => id}
              pageSize={20}
              onRowClick={({ id }) => navigate(urls.changes({ proposal: id }))}
              empty={<NoItems icon="ok" what="open proposals" title="No proposal is open" />}
            />
          )}
        </Loaded>
      </Card>
      <Card
        flush
        title="Waiting for approval"
        subtitle="These changes can lose records, give access to another team's topics or break another team's service, so they need a second person."
      >
        <Loaded resource={waiting} what="the changes">
          {({ items }) => (
            <Table
              label="Waiting changes"
              columns={WAITING_COLUMNS}
              rows={items}
              rowKey={({ id }) => id}
              pageSize={20}
              onRowClick={({ id }) => navigate(urls.changes({ change: id }))}
              empty={<NoItems icon="ok" what="waiting changes" title="No change is waiting" />}
            />
          )}
        </Loaded>
      </Card>
      <EndedChanges title="Recently decided" changes={waiting.data?.ended} />
    </View>
  );
}

export function Changes() {
  const { path, query } = useLocation();
  const [proposal, change] = [query.get("proposal"), query.get("change")];
  if (path[1] === "edit") return <Editor />;
  if (proposal && /^\d+$/.test(proposal)) return <ProposalView key={proposal} id={proposal} />;
  if (change && /^\d+$/.test(change)) return <WaitingView key={change} id={change} />;
  return <Inbox />;
}
