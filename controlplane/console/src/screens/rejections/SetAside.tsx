// The quarantines and dead-letter topics.
import { useState } from "react";
import { get, type Page } from "../../app/api";
import { useCursor, useLoad } from "../../app/hooks";
import { useParam } from "../../app/router";
import { count } from "../../lib/format";
import type { Num } from "../../lib/json";
import { topicPath, urls, withQuery } from "../../lib/urls";
import { Card, Empty, Loaded, Pager, Table, type Column } from "../../ui";
import { ActionLink, ActionButton } from "../shared/ActionButton";
import { TopicLink } from "../shared/Names";
import { TopicPicker } from "../shared/TopicPicker";
import { DeadLettersCard } from "./DeadLetters";
import { RedriveDialog, type Source } from "./RedriveDialog";

const PAGE_SIZE = 15;

const MARKER = ".quarantine";

async function sizeOf(name: string, signal: AbortSignal) {
  const { items } = await get<Page<{ start: Num | null; high_watermark: Num | null }>>(topicPath(name, "/partitions"), {
    signal,
  });
  const known = items.filter((item) => item.high_watermark !== null);
  const records = known.reduce((sum, { start, high_watermark }) => sum + Number(high_watermark) - Number(start), 0);
  return { records, partial: known.length < items.length };
}

function Size({ name }: { name: string }) {
  const { data, error } = useLoad(name, (signal) => sizeOf(name, signal), { pollMs: 5000 });
  const records = data?.records;
  if (!error && !data?.partial) return <strong aria-busy={!data}>{count(records)}</strong>;
  return <span className="toned warning">{records && !error ? `at least ${count(records)}` : "unknown"}</span>;
}

function Quarantines({ topic }: { topic: string }) {
  const cursor = useCursor(topic);
  const [redriving, setRedriving] = useState<Source>();
  const read = async (at: string | undefined, signal: AbortSignal) => {
    const path = withQuery("/v1/activity/topics", { search: topic + MARKER, limit: PAGE_SIZE, cursor: at });
    const { items, next } = await get<Page<{ name: string; derived: boolean }>>(path, { signal });
    const found = items.filter(({ name, derived }) => derived && name.endsWith(MARKER));
    return { items: found.map(({ name }): Source => ({ name, topic: name.slice(0, -MARKER.length) })), next };
  };
  const sources = useLoad(`${topic} ${cursor.cursor ?? ""}`, (signal) => read(cursor.cursor, signal));
  const download = async (at: string | undefined, signal: AbortSignal) => {
    const { items, next } = await read(at, signal);
    const counted = items.map(async (source) => ({ ...source, ...(await sizeOf(source.name, signal)) }));
    return { items: await Promise.all(counted), next };
  };
  const columns: Column<Source>[] = [
    { id: "topic", label: "Topic", width: "32%", cell: (source) => <TopicLink name={source.topic} /> },
    { id: "records", label: "Records", numeric: true, cell: (source) => <Size name={source.name} /> },
    {
      id: "actions",
      label: "",
      numeric: true,
      width: "260px",
      cell: (source) => (
        <span className="row-actions">
          <ActionLink need={["topic.read", source.name]} small icon="records" to={urls.records({ topic: source.name })}>
            Read
          </ActionLink>
          <ActionButton
            need={["topic.redrive", source.topic]}
            small
            icon="refresh"
            onClick={() => setRedriving(source)}
          >
            Redrive
          </ActionButton>
        </span>
      ),
    },
  ];
  const empty = (
    <Empty icon="ok" title="There are none">
      Set mode: quarantine in a contract to keep its invalid records instead of rejecting them.
    </Empty>
  );
  return (
    <Card
      flush
      title="Quarantine"
      subtitle="Invalid records that were kept. Correct the contract, and then redrive them."
    >
      <Loaded resource={sources} what="the topics">
        {({ items, next }) => (
          <>
            <Table
              label="Quarantine"
              columns={columns}
              rows={items}
              download={download}
              rowKey={(source) => source.name}
              empty={empty}
            />
            <Pager cursor={cursor} next={next} />
          </>
        )}
      </Loaded>
      {redriving && <RedriveDialog source={redriving} onClose={() => setRedriving(undefined)} />}
    </Card>
  );
}

export function SetAside() {
  const [topic, setTopic] = useParam("topic");
  return (
    <>
      <div className="toolbar">
        <TopicPicker value={topic} onChange={setTopic} placeholder="All topics" />
      </div>
      <Quarantines topic={topic} />
      <DeadLettersCard
        query={{ topic }}
        pageSize={PAGE_SIZE}
        empty={
          <Empty icon="ok" title="There are none">
            A group gets a dead-letter topic when it first uses one, named TOPIC.dead.GROUP.
          </Empty>
        }
      />
    </>
  );
}
