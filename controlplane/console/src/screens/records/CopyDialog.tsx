import { useMemo } from "react";
import { useApi } from "../../app/hooks";
import { topicPath } from "../../lib/urls";
import { Dialog, ErrorNotice, Loading, Notice } from "../../ui";
import type { StoredRecord, TopicItem } from "../shared/types";
import { copyDraft } from "./draft";
import { quarantinedFrom } from "./record";
import { useRecord } from "./RecordDetail";
import { SendDialog } from "./SendDialog";

/** Sends a copy to the record's topic or, from a quarantine, to the topic for which it was meant. */
export function CopyDialog({ record, ...events }: { record: StoredRecord; onSent: () => void; onClose: () => void }) {
  const origin = quarantinedFrom(record);
  const topic = useApi<TopicItem>(topicPath(origin ?? record.topic));
  const raw = useRecord(record.topic, record.partition, String(record.offset), true);
  const draft = useMemo(
    () => topic.data && raw.data && copyDraft(record, raw.data, topic.data.document),
    [record, raw.data, topic.data],
  );
  if (topic.data && draft)
    return <SendDialog topic={topic.data} initial={draft} original={origin ? record : undefined} {...events} />;
  return (
    <Dialog title="Send a copy" onClose={events.onClose}>
      <ErrorNotice error={topic.error ?? raw.error} />
      {raw.data === null && <Notice tone="warning">The record no longer exists.</Notice>}
      {(topic.loading || raw.loading) && <Loading what="the record" />}
    </Dialog>
  );
}
