// What has become of a change that needed approval.
import { asApiError, get, type ApiError, type Page } from "../../app/api";
import { POLL_MS, useLoad, type Resource } from "../../app/hooks";
import { Link } from "../../app/router";
import { capitalized } from "../../lib/phrases";
import { urls } from "../../lib/urls";
import { Badge, Card, LinkButton, Notice, Table, Text, Time, type Column } from "../../ui";
import type { WaitingChange } from "./WaitingView";

export interface EndedChange {
  id: number;
  principal: string;
  summary: string;
  applied: boolean;
  /** Such as "alice refused it". */
  decision: string;
  ended_at: string;
  reason?: string;
}

export type ChangeList = Page<WaitingChange> & { ended: EndedChange[] };

/** Neither member is present if the change is forgotten or hidden, or has never existed. */
interface ChangeState {
  pending?: WaitingChange;
  ended?: EndedChange;
}

/** Follows a change until it has ended. */
export function useChange(id: string): Resource<ChangeState> {
  const path = `/v1/changes/${encodeURIComponent(id)}`;
  const load = async (signal: AbortSignal): Promise<ChangeState> => {
    try {
      return { pending: await get<WaitingChange>(path, { signal, literal: true }) };
    } catch (thrown) {
      const { code, problem } = asApiError(thrown);
      if (code !== "change.unknown") throw thrown;
      return { ended: problem.ended as EndedChange | undefined };
    }
  };
  return useLoad(path, load, { pollMs: POLL_MS });
}

export function AllChanges() {
  return (
    <LinkButton small to={urls.changes()}>
      All changes
    </LinkButton>
  );
}

function reasonText({ reason }: EndedChange): string | undefined {
  return reason && `Reason: ${reason}`;
}

export function Ended({ change }: { change: EndedChange }) {
  const { applied, decision, ended_at: endedAt, principal, summary } = change;
  return (
    <Notice
      tone={applied ? "good" : "warning"}
      title={applied ? "The change was applied." : "The change was not applied, so nothing has changed."}
      action={<AllChanges />}
    >
      <p>
        <Text>{`Decision: ${decision}`}</Text> (<Time value={endedAt} />)
      </p>
      {change.reason && (
        <p>
          <Text>{reasonText(change)}</Text>
        </p>
      )}
      <p>
        <Text>{`Requested by ${principal}: ${summary}`}</Text>
      </p>
    </Notice>
  );
}

export function isWaiting(error: ApiError | undefined): error is ApiError {
  return error?.code === "change.waits";
}

/** The response change.waits and, later, the decision. */
export function Submitted({ response }: { response: ApiError }) {
  const ended = useChange(String(response.problem.change)).data?.ended;
  if (ended) return <Ended change={ended} />;
  return (
    <Notice title="The change waits for a second person." action={<AllChanges />}>
      <Text>{capitalized(response.message)}</Text>
    </Notice>
  );
}

const COLUMNS: Column<EndedChange>[] = [
  {
    id: "summary",
    label: "Change",
    width: "45%",
    cell: ({ id, summary }) => (
      <Link to={urls.changes({ change: id })}>
        <Text multiline>{capitalized(summary)}</Text>
      </Link>
    ),
  },
  { id: "principal", label: "Requested by", optional: true, cell: ({ principal }) => <Text>{principal}</Text> },
  {
    id: "decision",
    label: "Decision",
    cell: (change) => (
      <>
        <Badge tone={change.applied ? "good" : "warning"}>{change.applied ? "applied" : "not applied"}</Badge>{" "}
        <Text multiline>{[change.decision, reasonText(change)].filter(Boolean).join("\n")}</Text>
      </>
    ),
  },
  { id: "ended", label: "Ended", numeric: true, optional: true, cell: (change) => <Time value={change.ended_at} /> },
];

export function EndedChanges({ title, changes = [] }: { title: string; changes?: readonly EndedChange[] }) {
  if (!changes.length) return null;
  return (
    <Card flush title={title}>
      <Table label={title} columns={COLUMNS} rows={changes} rowKey={({ id }) => id} pageSize={5} />
    </Card>
  );
}
