// The denied requests of a team's logins, each with what would end the denial.
import { useApi } from "../../app/hooks";
import { Card, MissingNodes, Table, Text, Time, type Column } from "../../ui";

const DENIALS_SHOWN = 5;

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

/** Not polled, because every node evaluates all its recent requests for it. */
export function DeniedLogins({ team }: { team: string }) {
  const preview = useApi<{ access: string; items: Denial[]; missing?: number[] }>("/v1/access/preview").data;
  const rows = preview?.items.filter(({ principal }) => principal?.startsWith(`team/${team}/`)) ?? [];
  if (preview?.access !== "on" || rows.length === 0) return null;
  return (
    <Card flush title="Denied in the last 24 hours">
      <MissingNodes nodes={preview.missing} effect="this list is incomplete" />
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
