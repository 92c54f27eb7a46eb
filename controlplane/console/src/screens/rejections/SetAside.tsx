// The quarantines and dead-letter topics.
import { useState } from "react";
import { POLL_MS, useApi, useCursor } from "../../app/hooks";
import { useParam } from "../../app/router";
import type { QuarantineList, RecordCount } from "../../lib/bodies";
import { urls, withQuery } from "../../lib/urls";
import { Card, Count, Loaded, MissingNodes, NoItems, Pager, Table, type Column } from "../../ui";
import { ActionLink, ActionButton } from "../shared/ActionButton";
import { TopicLink } from "../shared/Names";
import { TopicPicker } from "../shared/TopicPicker";
import { DeadLettersCard } from "./DeadLetters";
import { QUARANTINES_PATH, quarantineSource, type Source } from "./redrive";
import { RedriveDialog } from "./RedriveDialog";

const PAGE_SIZE = 15;

function Quarantines({ topic }: { topic: string }) {
  const path = withQuery(QUARANTINES_PATH, { topic, limit: PAGE_SIZE });
  const cursor = useCursor(path);
  const list = useApi<QuarantineList>(withQuery(path, { cursor: cursor.cursor }), { pollMs: POLL_MS });
  const [redriving, setRedriving] = useState<Source>();
  const columns: Column<RecordCount>[] = [
    {
      id: "topic",
      label: "Topic",
      width: "32%",
      cell: ({ name }) => <TopicLink name={quarantineSource(name).topic} />,
    },
    {
      id: "records",
      label: "Records",
      numeric: true,
      cell: ({ records, accuracy }) => <Count value={records} accuracy={accuracy} />,
    },
    {
      id: "actions",
      label: "",
      numeric: true,
      width: "260px",
      cell: ({ name }) => (
        <span className="row-actions">
          <ActionLink need={["topic.read", name]} small icon="records" to={urls.records({ topic: name })}>
            Read
          </ActionLink>
          <ActionButton
            need={["topic.redrive", quarantineSource(name).topic]}
            small
            icon="refresh"
            onClick={() => setRedriving(quarantineSource(name))}
          >
            Redrive
          </ActionButton>
        </span>
      ),
    },
  ];
  const empty = (
    <NoItems icon="ok" what="quarantines">
      Set mode: quarantine in a contract to keep its invalid records instead of rejecting them.
    </NoItems>
  );
  return (
    <Card
      flush
      title="Quarantine"
      subtitle="Invalid records that were kept. A redrive delivers, corrects or discards them."
    >
      <Loaded resource={list} what="the quarantines">
        {({ items, next, missing, accuracy }) => (
          <>
            {accuracy !== "exact" && <MissingNodes nodes={missing} effect="some may not be counted" />}
            <Table
              label="Quarantine"
              columns={columns}
              rows={items}
              download={path}
              rowKey={({ name }) => name}
              empty={empty}
            />
            <Pager cursor={cursor} next={next} />
          </>
        )}
      </Loaded>
      {redriving && (
        <RedriveDialog source={redriving} onChanged={list.reload} onClose={() => setRedriving(undefined)} />
      )}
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
          <NoItems icon="ok" what="dead letters">
            A group gets a dead-letter topic when it first uses one, named TOPIC.dead.GROUP.
          </NoItems>
        }
      />
    </>
  );
}
