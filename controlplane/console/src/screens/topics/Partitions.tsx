import type { Page } from "../../app/api";
import { POLL_MS, useApi, useCursor } from "../../app/hooks";
import type { Topic } from "../../lib/contract";
import { bytes, UNKNOWN } from "../../lib/format";
import type { Num } from "../../lib/json";
import { topicPath, withQuery } from "../../lib/urls";
import { Badge, Card, Loaded, MissingNodes, Pager, Table, Time, type Column } from "../../ui";

interface Partition {
  partition: number;
  leader: number;
  replicas: number[];
  isr: number[];
  start: Num | null;
  high_watermark: Num | null;
}

interface Offsets {
  partition: number;
  size_bytes?: Num;
  max_timestamp_ms?: Num;
}

function Replicas({ replicas, isr }: Partition) {
  return (
    <div className="row">
      {replicas.map((node) => (
        <Badge key={node} tone={isr.includes(node) ? "good" : "bad"}>
          {isr.includes(node) ? node : `${node}: out of sync`}
        </Badge>
      ))}
    </div>
  );
}

export function Partitions({ topic: { name } }: { topic: Topic }) {
  const cursor = useCursor(name);
  const path = (list: string) => withQuery(topicPath(name, list), { cursor: cursor.cursor });
  const partitions = useApi<Page<Partition>>(path("/partitions"), { pollMs: POLL_MS, keep: true });
  const offsets = useApi<Page<Offsets>>(path("/offsets"), { pollMs: POLL_MS }).data;
  const stored = (row: Partition) => offsets?.items.find(({ partition }) => partition === row.partition);
  const newest = (row: Partition) => Number(stored(row)?.max_timestamp_ms);
  const columns: Column<Partition>[] = [
    { id: "partition", label: "Partition", cell: (row) => row.partition },
    {
      id: "leader",
      label: "Leader",
      cell: ({ leader }) => (leader < 0 ? <Badge tone="bad">None</Badge> : `Node ${leader}`),
    },
    { id: "replicas", label: "Replicas", cell: (row) => <Replicas {...row} /> },
    { id: "start", label: "First offset", numeric: true, cell: (row) => String(row.start ?? UNKNOWN) },
    { id: "end", label: "Next offset", numeric: true, cell: (row) => String(row.high_watermark ?? UNKNOWN) },
    { id: "size", label: "Size", numeric: true, cell: (row) => bytes(stored(row)?.size_bytes) },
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
            <Table label="Partitions" columns={columns} rows={items} rowKey={(row) => row.partition} />
            <Pager cursor={cursor} next={next} />
          </Card>
        </>
      )}
    </Loaded>
  );
}
