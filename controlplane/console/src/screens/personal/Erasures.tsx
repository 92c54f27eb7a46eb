// The erasures, and how far each one is.
import { POLL_MS, useApi } from "../../app/hooks";
import type { Erasure, ErasureSummary } from "../../lib/bodies";
import { count, plural } from "../../lib/format";
import { Badge, Card, Facts, Loaded, NoItems, Progress, Text, Time, type Column } from "../../ui";
import { PagedTable } from "../shared/PagedTable";

function useReport({ id, state }: ErasureSummary) {
  return useApi<Erasure>(`/v1/erasures/${String(id)}`, { pollMs: state === "done" ? undefined : POLL_MS });
}

function Pending({ erasure }: { erasure: ErasureSummary }) {
  const { data } = useReport(erasure);
  if (!data) return <Badge tone="warning">{erasure.state}</Badge>;
  const steps = [
    ...data.nodes.flatMap(({ parts }) => Object.values({ ...parts })),
    ...(data.standby ? [data.standby !== "waiting"] : []),
    data.last_search === "clean",
    ...data.awaited_backups.map(() => false),
  ];
  const confirmed = steps.filter(Boolean).length;
  return (
    <div className="stack tight">
      <span className="nowrap">
        {data.state}: {confirmed} of {steps.length} steps
      </span>
      <Progress label={`Progress of erasure ${String(erasure.id)}`} value={confirmed} max={steps.length} />
    </div>
  );
}

function Details({ erasure }: { erasure: ErasureSummary }) {
  const lines = (texts: string[]) => texts.length > 0 && <Text multiline>{texts.join("\n")}</Text>;
  return (
    <Loaded resource={useReport(erasure)} what="the erasure">
      {(report) => (
        <Facts
          rows={[
            ["Waiting for", report.waiting_for && <Text>{report.waiting_for}</Text>],
            ["Backups that may have the records", lines(report.awaited_backups)],
            ["Cluster clean", report.done_at && <Time value={report.done_at} />],
            ["Found by", report.by],
            ["Approved by", report.approver && <Text>{report.approver}</Text>],
            [
              "Topics",
              lines(report.topics.map(({ name, records }) => `${String(name)}: ${plural(records, "record")}`)),
            ],
            [
              "Not covered",
              lines(
                report.not_covered.map(({ topic, partition, reason }) =>
                  [topic, partition !== null && `partition ${partition}`, reason].filter(Boolean).join(", "),
                ),
              ),
            ],
            ["Out of reach", lines(report.out_of_reach.map(({ detail }) => detail))],
          ]}
        />
      )}
    </Loaded>
  );
}

const COLUMNS: Column<ErasureSummary>[] = [
  { id: "id", label: "Erasure", width: "1%", cell: ({ id }) => String(id) },
  { id: "reference", label: "Reference", cell: ({ reference }) => <Text>{reference}</Text> },
  { id: "requester", label: "Requested by", optional: true, cell: ({ requester }) => <Text>{requester}</Text> },
  { id: "begun", label: "Begun", optional: true, cell: ({ created_at }) => <Time value={created_at} /> },
  { id: "records", label: "Records", numeric: true, optional: true, cell: ({ records }) => count(records) },
  {
    id: "state",
    label: "State",
    width: "220px",
    cell: (erasure) => (erasure.state === "done" ? <Badge tone="good">done</Badge> : <Pending erasure={erasure} />),
  },
];

function List({ label, state, empty }: { label: string; state: string; empty: string }) {
  return (
    <Card flush title={label}>
      <PagedTable
        label={label}
        path={`/v1/erasures?state=${state}`}
        columns={COLUMNS}
        rowKey={({ id }) => `erasure ${String(id)}`}
        detail={(erasure) => <Details erasure={erasure} />}
        empty={<NoItems what={label.toLowerCase()} title={empty} />}
      />
    </Card>
  );
}

export function Erasures() {
  return (
    <>
      <List label="Erasures in progress" state="pending" empty="No erasure is in progress" />
      <List label="Completed erasures" state="done" empty="Nothing has been erased" />
    </>
  );
}
