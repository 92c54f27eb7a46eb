import { useState } from "react";
import { useApi, type Action } from "../../app/hooks";
import { setQuery, useParam } from "../../app/router";
import { localTime, plural } from "../../lib/format";
import { topicPath, urls } from "../../lib/urls";
import { Badge, Button, Card, Download, Empty, ErrorNotice, LinkButton, Loaded, Notice, View } from "../../ui";
import "../shared/shared.css";
import type { StoredRecord, TopicItem } from "../shared/types";
import { SendButton } from "./AllowWriter";
import { CopyDialog } from "./CopyDialog";
import { exampleDraft } from "./draft";
import { GapNotice } from "./GapNotice";
import { csvRow } from "./record";
import "./records.css";
import { RecordTable } from "./RecordTable";
import { RecordToolbar } from "./RecordToolbar";
import { useSelection, type Selection } from "./selection";
import { SendDialog } from "./SendDialog";
import { TopicChooser } from "./TopicChooser";
import { selectionPages, useRecords, type Reading } from "./useRecords";
import { useFieldPaths } from "./ValueColumns";

function Warnings({ topic, reading: { gaps = [], unavailable = [] } }: { topic: string; reading: Reading }) {
  return (
    <>
      {unavailable.length > 0 && (
        <Notice tone="warning">
          {plural(unavailable.length, "partition")} could not be read, so records may be missing. Read again in a few
          seconds.
        </Notice>
      )}
      {gaps.slice(0, 3).map((gap, i) => (
        <GapNotice key={i} topic={topic} gap={gap} />
      ))}
    </>
  );
}

/** The URL can name an open record that newer ones have since displaced from the first page. */
function AbsentRecord({ topic, open }: { topic: string; open: string }) {
  const [, partition, from] = /^(\d+)@(\d+)$/.exec(open) ?? [];
  if (!from) return null;
  const link = <LinkButton to={urls.records({ topic, partition, from, open })}>Read from its offset</LinkButton>;
  return <Notice action={link}>Record {open} is not among those shown.</Notice>;
}

/** Always says how much of the topic a search has covered. */
function Coverage({
  topic,
  reading,
  selection,
  more,
}: {
  topic: string;
  reading: Reading;
  selection: Selection;
  more: Action<[], void>;
}) {
  const { items, scanned, scanned_to, incomplete, undecodable, where_failed, where_error } = reading;
  const backward = selection.start.order === "newest";
  const ended = !reading.more && !incomplete && !reading.unavailable?.length;
  const reach = ended
    ? `to the ${backward ? "start" : "end"} of the topic`
    : scanned_to && !incomplete && `${backward ? "back" : "up"} to ${localTime(scanned_to)}`;
  const found = selection.searching
    ? `${plural(items.length, "match", "matches")} in ${plural(scanned, "record")}`
    : plural(items.length, "record");
  const doubt = undecodable && `${plural(undecodable, "record")} undecodable or ambiguous`;
  const failed = where_failed && `${plural(where_failed, "record")} not tested (${where_error})`;
  return (
    <div className="table-foot">
      <span>{[found, reach, doubt, failed].filter(Boolean).join(", ")}.</span>
      <span className="grow" />
      {items.length > 0 && (
        <Download
          name={topic}
          source={selectionPages(topic, selection.filter, selection.start)}
          csvRow={(row) => csvRow(row as StoredRecord)}
        />
      )}
      {!incomplete && reading.more && (
        <Button small busy={more.busy} onClick={() => void more.run()}>
          {selection.searching ? "Search further" : backward ? "Load older records" : "Load newer records"}
        </Button>
      )}
    </div>
  );
}

function NoRecords({ selection, more }: { selection: Selection; more: boolean }) {
  if (selection.mistake)
    return (
      <Notice tone="bad" title="Check the condition.">
        {selection.mistake}
      </Notice>
    );
  if (selection.searching)
    return (
      <Empty icon="search" title={more ? "No match so far" : "No record matches"}>
        {more
          ? "Search further, or start from a time."
          : `Try a shorter text${selection.filter.search ? "" : ", or search anywhere in the record"}.`}
      </Empty>
    );
  return (
    <Empty icon="records" title="There are no records here">
      {selection.start.from
        ? "Choose another start."
        : "Follow the topic live to see the first one arrive, or send one."}
    </Empty>
  );
}

function TopicRecords({ name }: { name: string }) {
  const topic = useApi<TopicItem>(topicPath(name)).data;
  const fields = useFieldPaths(topic);
  const selection = useSelection(name, fields);
  const { live } = selection;
  const [open] = useParam("open");
  const { resource, more, held, liveError } = useRecords(name, selection.filter, selection.start, live, open);
  const [send] = useParam("send");
  const [original, setOriginal] = useState<StoredRecord>();
  const onSent = () => {
    if (!live) resource.reload();
  };
  const actions = (
    <>
      <LinkButton icon="topic" to={urls.topic(name)}>
        Topic
      </LinkButton>
      <SendButton topic={name} kind="primary" disabled={!topic} onClick={() => setQuery({ send: 1 })}>
        Send a record
      </SendButton>
    </>
  );
  const badge = live && (
    <Badge tone={held ? "neutral" : liveError ? "warning" : "good"}>
      <i className="dot" /> {held ? "Paused while a record is open" : liveError ? "Interrupted" : "Live"}
    </Badge>
  );
  return (
    <View
      title={name}
      parent={{ label: "Records", to: urls.records() }}
      badges={badge}
      command={selection.command}
      actions={actions}
    >
      <Card flush>
        <RecordToolbar partitions={topic?.partitions ?? 1} live={live} reload={resource.reload} />
        <ErrorNotice error={liveError ?? more.error} />
        <Loaded resource={resource} what="the records">
          {(reading) => (
            <>
              <Warnings topic={name} reading={reading} />
              {!held && !selection.searching && !selection.start.from && <AbsentRecord topic={name} open={open} />}
              <RecordTable
                records={reading.items}
                fields={fields}
                onResend={setOriginal}
                empty={<NoRecords selection={selection} more={reading.more} />}
              />
              <Coverage topic={name} reading={reading} selection={selection} more={more} />
            </>
          )}
        </Loaded>
      </Card>
      {original && <CopyDialog record={original} onSent={onSent} onClose={() => setOriginal(undefined)} />}
      {send && topic && (
        <SendDialog
          topic={topic}
          initial={exampleDraft(topic.document)}
          onSent={onSent}
          onClose={() => setQuery({ send: "" })}
        />
      )}
    </View>
  );
}

export function Records() {
  const [topic] = useParam("topic");
  if (topic) return <TopicRecords key={topic} name={topic} />;
  return (
    <View
      title="Records"
      subtitle="Read, search and follow a topic. Reading is recorded in the audit log."
      command={["read", "TOPIC"]}
    >
      <TopicChooser url={(name) => urls.records({ topic: name })} />
    </View>
  );
}
