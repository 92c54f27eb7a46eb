// The failed logins and denied requests of a team's logins, each with what would end the denial.
import { get, type Page } from "../../app/api";
import { useApi, useLoad } from "../../app/hooks";
import { count } from "../../lib/format";
import { withQuery } from "../../lib/urls";
import { Card, MissingNodes, Notice, Table, Text, Time, type Column } from "../../ui";

const DENIALS_SHOWN = 5;
/** Longer than usual, because every node examines all its recent requests. */
const DENIALS_POLL_MS = 10_000;
const DAY_MS = 24 * 3600 * 1000;
const FAILURES_MAX = 500;

interface Denial {
  principal: string | null;
  operation: string;
  resource: string;
  name: string | null;
  last: string | null;
  why: string;
  remedy?: string;
}

const COLUMNS: Column<Denial>[] = [
  { id: "login", label: "Login", cell: ({ principal }) => <Text mono>{principal ?? ""}</Text> },
  {
    id: "request",
    label: "Request",
    cell: ({ operation, resource, name }) => <Text>{`${operation} ${resource} ${name ?? ""}`}</Text>,
  },
  { id: "last", label: "Last", optional: true, cell: ({ last }) => <Time value={last} /> },
  { id: "remedy", label: "What to do", width: "50%", cell: ({ why, remedy }) => <Text>{remedy ?? why}</Text> },
];

interface FailedLogin {
  principal: string;
  detail: string | null;
  last_at: string;
}

/** One row for each login. The log has one for each node, address and period. */
function loginDenials(failures: readonly FailedLogin[]): Denial[] {
  const latest = new Map<string, FailedLogin>();
  for (const failure of failures)
    if (failure.last_at > (latest.get(failure.principal)?.last_at ?? "")) latest.set(failure.principal, failure);
  return [...latest.values()].map(({ principal, detail, last_at: last }) => ({
    principal,
    operation: "log in",
    resource: "",
    name: null,
    last,
    why: `${detail ?? "the login failed"}: check the service's user name and password`,
  }));
}

function loadFailedLogins(prefix: string, signal: AbortSignal): Promise<Page<FailedLogin>> {
  const since = new Date(Date.now() - DAY_MS).toISOString();
  const query = { action: "login", principal: `${prefix}*`, since, limit: FAILURES_MAX };
  return get(withQuery("/v1/audit/refused", query), { signal });
}

export function DeniedLogins({ team }: { team: string }) {
  const prefix = `team/${team}/`;
  const polled = { pollMs: DENIALS_POLL_MS };
  const preview = useApi<Page<Denial> & { access: string }>("/v1/access/preview", polled).data;
  const failures = useLoad(prefix, (signal) => loadFailedLogins(prefix, signal), polled).data;
  const rows = [
    ...loginDenials(failures?.items ?? []),
    ...(preview?.items.filter(({ principal }) => principal?.startsWith(prefix)) ?? []),
  ];
  if (preview?.access !== "on" || rows.length === 0) return null;
  return (
    <Card flush title="Denied in the last 24 hours">
      <MissingNodes
        nodes={preview.missing?.length ? preview.missing : failures?.missing}
        effect="this list is incomplete"
      />
      {failures?.next && <Notice>Only the logins among the last {count(FAILURES_MAX)} failures are listed.</Notice>}
      <Table
        label="Denied requests"
        columns={COLUMNS}
        rows={rows}
        rowKey={({ principal, operation, resource, name }) => JSON.stringify([principal, operation, resource, name])}
        pageSize={DENIALS_SHOWN}
      />
    </Card>
  );
}
