import { useMemo, useState } from "react";
import { get, type Page } from "../../app/api";
import { useApi, useLoad } from "../../app/hooks";
import { useParam } from "../../app/router";
import { useSession } from "../../app/session";
import type { QuarantineList } from "../../lib/bodies";
import { groupByCause, histogram, outcomeBadge, recordsOf, type Cause, type Rejection } from "../../lib/causes";
import { count, localTime, plural, UNKNOWN } from "../../lib/format";
import { withQuery } from "../../lib/urls";
import {
  Badge,
  Button,
  Card,
  Count,
  Loaded,
  MissingNodes,
  NoItems,
  Segmented,
  Sparkline,
  Stat,
  Table,
  Text,
  Time,
  type Column,
} from "../../ui";
import { Expander, TopicLink } from "../shared/Names";
import { TopicPicker } from "../shared/TopicPicker";
import { CauseDetail } from "./CauseDetail";
import { NeighboursNotice } from "./NeighboursNotice";
import { QUARANTINES_PATH } from "./redrive";

const PAGE_SIZE = 1000;
const POLL_MS = 10_000;
const HOURS: Record<string, number> = { "1h": 1, "24h": 24, "7d": 168 };
const PERIODS = [
  ["1h", "1 hour"],
  ["24h", "24 hours"],
  ["7d", "7 days"],
] as const;

async function readLedger(topic: string, period: string, pages: number, signal: AbortSignal): Promise<Page<Rejection>> {
  const since = new Date(Date.now() - (HOURS[period] ?? 24) * 3_600_000).toISOString();
  const all: Page<Rejection> = { items: [], next: null };
  for (let i = 0; i < pages && (i === 0 || all.next); i++) {
    const page = await get<Page<Rejection>>(
      withQuery("/v1/rejections", { topic, since, limit: PAGE_SIZE, cursor: all.next }),
      { signal },
    );
    Object.assign(all, page, { items: all.items.concat(page.items) });
  }
  return all;
}

function Fault({ entry }: { entry: Rejection }) {
  return (
    <div className="two-lines">
      <Text clip>{`${entry.path} ${entry.detail}`}</Text>
      <span className="muted">
        <Text clip>{`${entry.code} · ${entry.rule}`}</Text>
      </span>
    </div>
  );
}

function CauseTable({ entries, missing }: { entries: readonly Rejection[]; missing?: number[] }) {
  const causes = useMemo(() => groupByCause(entries), [entries]);
  const [open, setOpen] = useParam("cause");
  const toggle = ({ key }: Cause) => setOpen(open === key ? "" : key);
  const oldest = Date.parse(entries[entries.length - 1]?.time ?? "");
  const columns: Column<Cause>[] = [
    {
      id: "details",
      label: "",
      width: "36px",
      cell: (c) => (
        <Expander open={open === c.key} what={`${c.newest.code} in ${c.newest.topic}`} onClick={() => toggle(c)} />
      ),
    },
    { id: "rule", label: "Rule", width: "36%", cell: (c) => <Fault entry={c.newest} /> },
    { id: "topic", label: "Topic", sort: (c) => c.newest.topic, cell: (c) => <TopicLink name={c.newest.topic} /> },
    { id: "producer", label: "Producer", sort: (c) => c.producer, cell: (c) => <Text>{c.producer}</Text> },
    {
      id: "outcome",
      label: "Outcome",
      optional: true,
      cell: ({ newest: { outcome } }) => <Badge tone={outcomeBadge(outcome)[0]}>{outcomeBadge(outcome)[1]}</Badge>,
    },
    {
      id: "records",
      label: "Times",
      numeric: true,
      sort: (c) => c.records,
      cell: (c) => (
        <span className="with-curve">
          <span className="optional">
            <Sparkline tone="bad" values={histogram(c.entries, oldest, Date.now(), 16)} />
          </span>
          <strong>{count(c.records)}</strong>
        </span>
      ),
    },
    {
      id: "last",
      label: "Last",
      numeric: true,
      optional: true,
      sort: (c) => c.newest.time,
      cell: (c) => <Time value={c.newest.time} />,
    },
  ];
  const empty = (
    <NoItems icon="ok" what="rejections" title="Nothing was rejected" missing={missing}>
      Choose a longer period to look further back.
    </NoItems>
  );
  return (
    <Table
      label="Causes of rejection"
      columns={columns}
      rows={causes}
      exported={(cause) => ({ ...cause, key: undefined, entries: undefined })}
      rowKey={(c) => c.key}
      sort={{ by: "records", descending: true }}
      pageSize={25}
      onRowClick={toggle}
      detail={(c) => open === c.key && <CauseDetail cause={c} />}
      empty={empty}
    />
  );
}

/** The ledger cannot tell this: it has an entry for each verdict, also of records that have left since. */
function InQuarantine({ topic }: { topic: string }) {
  const path = withQuery(QUARANTINES_PATH, { topic, limit: 1 });
  const { data, error, loading } = useApi<QuarantineList>(path, { pollMs: POLL_MS });
  const kept = <Count value={error ? null : data?.records} accuracy={data?.accuracy} hidden={error?.status === 403} />;
  const value = loading ? <span aria-busy="true">{UNKNOWN}</span> : kept;
  const note = useSession()?.sees_all ? "kept for a redrive" : "of topics that you may see";
  return <Stat label="In quarantine now" value={value} note={note} />;
}

function Figures({ topic, ledger: { items, next, missing } }: { topic: string; ledger: Page<Rejection> }) {
  const records = (outcome: string) =>
    items.reduce((sum, entry) => sum + (entry.outcome === outcome ? recordsOf(entry) : 0), 0);
  const neighbours = items.reduce((sum, entry) => sum + (entry.neighbours ?? 0), 0);
  const figure = (n: number) => <Count value={n} accuracy={next || missing?.length ? "at-least" : "exact"} />;
  const distinct = (name: (entry: Rejection) => string) => new Set(items.map(name)).size;
  return (
    <div className="stats">
      <Stat
        label="Rejected"
        value={figure(records("refused"))}
        tone={records("refused") ? "bad" : undefined}
        note={neighbours ? `not stored; ${count(neighbours)} only shared a batch` : "not stored"}
      />
      <InQuarantine topic={topic} />
      <Stat label="In shadow mode" value={figure(records("shadow"))} note="stored, but invalid" />
      <Stat
        label="Producers"
        value={figure(distinct((entry) => entry.key_id.split("/")[0] || entry.principal))}
        note={`in ${plural(
          distinct((entry) => entry.topic),
          "topic",
        )}`}
      />
    </div>
  );
}

export function Causes() {
  const [topic, setTopic] = useParam("topic");
  const [period, setPeriod] = useParam("since", "24h");
  const [pages, setPages] = useState(1);
  const ledger = useLoad(JSON.stringify([topic, period, pages]), (signal) => readLedger(topic, period, pages, signal), {
    pollMs: pages === 1 ? POLL_MS : undefined,
    keep: true,
  });
  return (
    <>
      {ledger.data && <Figures topic={topic} ledger={ledger.data} />}
      {ledger.data && <NeighboursNotice ledger={ledger.data} />}
      <Card flush>
        <div className="toolbar">
          <TopicPicker value={topic} onChange={setTopic} placeholder="All topics" />
          <Segmented label="Period" value={period} onChange={setPeriod} options={PERIODS} />
        </div>
        <Loaded resource={ledger} what="the rejections">
          {({ items, next, missing }) => (
            <>
              <MissingNodes nodes={missing} />
              <CauseTable entries={items} missing={missing} />
              {items.length > 0 && (
                <div className="table-foot">
                  {next ? "Only the newest " : missing?.length ? "" : "All "}
                  {plural(items.length, "entry", "entries")} of the ledger in this period, back to{" "}
                  {localTime(items[items.length - 1]?.time ?? "")}. A record counts again each time that it is sent or
                  redriven.
                  {next && (
                    <Button small busy={ledger.loading} onClick={() => setPages(pages + 1)}>
                      Include older entries
                    </Button>
                  )}
                </div>
              )}
            </>
          )}
        </Loaded>
      </Card>
    </>
  );
}
