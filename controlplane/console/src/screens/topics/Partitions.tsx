import { get, type Page } from "../../app/api";
import { POLL_MS, useApi, useCursor } from "../../app/hooks";
import type { Topic } from "../../lib/contract";
import { bytes, UNKNOWN } from "../../lib/format";
import type { Num } from "../../lib/json";
import { topicPath, withQuery } from "../../lib/urls";
import { Card, Loaded, MissingNodes, Pager, Table, Time, type Column } from "../../ui";
import { PARTITION_COLUMNS, type PartitionHealth } from "../shared/partition";

interface HistoryChange {
  leader_epoch: number;
  offset: Num | null;
  cause: string;
  time: string;
}

interface Partition extends PartitionHealth {
  start: Num | null;
  high_watermark: Num | null;
  history?: HistoryChange[];
}

interface Tier {
  uploads: boolean;
  local_start: Num;
  end: Num | null;
  size_bytes: Num;
  objects: Num;
  unuploaded_bytes: Num;
  total_bytes: Num;
}

interface Offsets {
  partition: number;
  size_bytes?: Num;
  max_timestamp_ms?: Num;
  tier?: Tier;
}

const CHANGE_COLUMNS: Column<HistoryChange & { partition: number }>[] = [
  { id: "partition", label: "Partition", cell: (row) => row.partition },
  { id: "cause", label: "Change of history", cell: (row) => row.cause.replace("-", " ") },
  { id: "offset", label: "Offsets reused from", numeric: true, cell: (row) => String(row.offset ?? UNKNOWN) },
  { id: "time", label: "Time", numeric: true, cell: (row) => <Time value={Date.parse(row.time)} /> },
];

function HistoryChanges({ partitions }: { partitions: Partition[] }) {
  const rows = partitions.flatMap(({ partition, history = [] }) => history.map((change) => ({ partition, ...change })));
  if (rows.length === 0) return null;
  return (
    <Card flush>
      <Table
        label="Changes of history"
        columns={CHANGE_COLUMNS}
        rows={rows}
        rowKey={(row) => `${row.partition}/${row.leader_epoch}`}
      />
    </Card>
  );
}

const TIER_COLUMNS: Column<Tier & { partition: number; local_bytes: Num | undefined }>[] = [
  { id: "partition", label: "Partition", cell: (row) => row.partition },
  { id: "local_start", label: "First local offset", numeric: true, cell: (row) => String(row.local_start) },
  { id: "local_bytes", label: "Local size", numeric: true, cell: (row) => bytes(row.local_bytes) },
  { id: "end", label: "Tiered up to", numeric: true, cell: (row) => String(row.end ?? UNKNOWN) },
  { id: "size_bytes", label: "Tiered size", numeric: true, cell: (row) => bytes(row.size_bytes) },
  { id: "objects", label: "Objects", numeric: true, cell: (row) => String(row.objects) },
  {
    id: "unuploaded_bytes",
    label: "Waiting for upload",
    numeric: true,
    cell: (row) => (row.uploads ? bytes(row.unuploaded_bytes) : "Tiering is off"),
  },
];

function TieredStorage({ offsets }: { offsets: Offsets[] }) {
  const rows = offsets.flatMap(({ partition, size_bytes, tier }) =>
    tier ? [{ ...tier, partition, local_bytes: size_bytes }] : [],
  );
  if (rows.length === 0) return null;
  return (
    <Card title="Tiered storage" flush>
      <Table label="Tiered storage" columns={TIER_COLUMNS} rows={rows} rowKey={(row) => row.partition} />
    </Card>
  );
}

async function partitionsWithSizes(topic: string, cursor: string | undefined, signal: AbortSignal) {
  const read = (list: string) =>
    get<Page<{ partition: number }>>(withQuery(topicPath(topic, list), { cursor }), { signal });
  const [page, offsets] = await Promise.all([read("/partitions"), read("/offsets")]);
  const items = page.items.map((row) => ({
    ...offsets.items.find(({ partition }) => partition === row.partition),
    ...row,
  }));
  return { ...page, items };
}

export function Partitions({ topic: { name } }: { topic: Topic }) {
  const cursor = useCursor(name);
  const path = (list: string) => withQuery(topicPath(name, list), { cursor: cursor.cursor });
  const partitions = useApi<Page<Partition>>(path("/partitions"), { pollMs: POLL_MS, keep: true });
  const offsets = useApi<Page<Offsets>>(path("/offsets"), { pollMs: POLL_MS }).data;
  const stored = (row: Partition) => offsets?.items.find(({ partition }) => partition === row.partition);
  const size = (item?: Offsets) => item?.tier?.total_bytes ?? item?.size_bytes;
  const newest = (row: Partition) => Number(stored(row)?.max_timestamp_ms);
  const columns: Column<Partition>[] = [
    ...PARTITION_COLUMNS,
    { id: "start", label: "First offset", numeric: true, cell: (row) => String(row.start ?? UNKNOWN) },
    { id: "end", label: "Next offset", numeric: true, cell: (row) => String(row.high_watermark ?? UNKNOWN) },
    { id: "size", label: "Size", numeric: true, cell: (row) => bytes(size(stored(row))) },
    {
      id: "newest",
      label: "Newest record",
      numeric: true,
      cell: (row) => <Time value={newest(row) > 0 ? newest(row) : null} />,
    },
  ];
  return (
    <Loaded resource={partitions} what="the partitions">
      {({ items, next, missing }) => (
        <>
          <MissingNodes nodes={missing} />
          <Card flush>
            <Table
              label="Partitions"
              columns={columns}
              rows={items}
              download={(at, signal) => partitionsWithSizes(name, at, signal)}
              rowKey={(row) => row.partition}
            />
            <Pager cursor={cursor} next={next} />
          </Card>
          <TieredStorage offsets={offsets?.items ?? []} />
          <HistoryChanges partitions={items} />
        </>
      )}
    </Loaded>
  );
}
