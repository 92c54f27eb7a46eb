import type { Page } from "../../app/api";
import { useApi } from "../../app/hooks";
import { bytes, count, duration } from "../../lib/format";
import type { Num } from "../../lib/json";
import { withQuery } from "../../lib/urls";
import { Card, Empty, Loaded, Table, Text, type Column } from "../../ui";
import { PagedTable } from "../shared/PagedTable";

interface ClientUsage {
  connections: Num;
  producers: Num;
  groups: Num;
  transactional_ids: Num;
  validation_ms: Num;
  in_bytes: Num;
  out_bytes: Num;
}

interface PrincipalUsage extends ClientUsage {
  principal: string;
}

interface TeamUsage extends ClientUsage {
  team: string;
  stored_bytes: Num;
  disk_bytes: Num;
  tiered_bytes: Num;
  partitions: Num;
  storage_limit_bytes: Num | null;
  partitions_limit: Num | null;
  principals?: PrincipalUsage[];
}

function withLimit(format: (value: Num) => string, used: Num, limit: Num | null): string {
  return limit == null ? format(used) : `${format(used)} of ${format(limit)}`;
}

const CLIENT_COLUMNS: Column<ClientUsage>[] = [
  { id: "connections", label: "Connections", cell: (row) => count(row.connections) },
  { id: "producers", label: "Producers", optional: true, cell: (row) => count(row.producers) },
  { id: "groups", label: "Groups", optional: true, cell: (row) => count(row.groups) },
  { id: "ids", label: "Transactional IDs", optional: true, cell: (row) => count(row.transactional_ids) },
  { id: "validation", label: "Validation", optional: true, cell: (row) => duration(Number(row.validation_ms) / 1000) },
  { id: "in", label: "In", optional: true, cell: (row) => bytes(row.in_bytes) },
  { id: "out", label: "Out", optional: true, cell: (row) => bytes(row.out_bytes) },
];

const TEAM_COLUMNS: Column<TeamUsage>[] = [
  { id: "team", label: "Team", cell: (row) => <Text>{row.team}</Text> },
  { id: "stored", label: "Stored", cell: (row) => withLimit(bytes, row.stored_bytes, row.storage_limit_bytes) },
  { id: "partitions", label: "Partitions", cell: (row) => withLimit(count, row.partitions, row.partitions_limit) },
  ...CLIENT_COLUMNS,
];

const PRINCIPAL_COLUMNS: Column<PrincipalUsage>[] = [
  { id: "principal", label: "Principal", cell: (row) => <Text>{row.principal}</Text> },
  ...CLIENT_COLUMNS,
];

function Principals({ usage }: { usage: TeamUsage }) {
  const page = useApi<Page<TeamUsage>>(withQuery("/v1/usage", { team: usage.team }));
  return (
    <>
      <p className="muted">
        All replicas take {bytes(usage.disk_bytes)}, and tiered storage has {bytes(usage.tiered_bytes)}.
      </p>
      <Loaded resource={page} what="the principals">
        {({ items }) => (
          <Table
            label="Principals"
            columns={PRINCIPAL_COLUMNS}
            rows={items[0]?.principals ?? []}
            rowKey={(row) => row.principal}
          />
        )}
      </Loaded>
    </>
  );
}

export function Teams() {
  return (
    <Card flush>
      <div className="toolbar">
        <span className="muted">Validation, In and Out count from the start of each node.</span>
      </div>
      <PagedTable
        label="Teams"
        path="/v1/usage"
        columns={TEAM_COLUMNS}
        rowKey={(row) => row.team}
        detail={(row) => <Principals usage={row} />}
        empty={
          <Empty icon="user" title="You are in no team">
            Members see what their team uses, and operators see all teams.
          </Empty>
        }
      />
    </Card>
  );
}
