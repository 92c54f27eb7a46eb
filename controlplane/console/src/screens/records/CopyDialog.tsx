import { useMemo, useState } from "react";
import { useAction, useApi } from "../../app/hooks";
import { atPositions, PLAIN_REDRIVE, type Repair } from "../../lib/repair";
import { topicPath } from "../../lib/urls";
import { Button, Dialog, ErrorNotice, Loading, Notice, Text } from "../../ui";
import { redrivePath, type Source } from "../rejections/redrive";
import { RedriveDialog } from "../rejections/RedriveDialog";
import { useRecordSource } from "../rejections/RepairButton";
import { operate } from "../shared/operation";
import type { StoredRecord, TopicItem } from "../shared/types";
import { copyDraft } from "./draft";
import { isMasked, recordId, setAsideReason } from "./record";
import { useRecord } from "./RecordDetail";
import { SendDialog } from "./SendDialog";

interface CopyProps {
  record: StoredRecord;
  onSent: () => void;
  onClose: () => void;
}

function SendCopy({ record, to, ...events }: CopyProps & { to: string }) {
  const topic = useApi<TopicItem>(topicPath(to));
  const raw = useRecord(record.topic, record.partition, String(record.offset), true);
  const draft = useMemo(
    () => topic.data && raw.data && copyDraft(record, raw.data, topic.data.document),
    [record, raw.data, topic.data],
  );
  if (topic.data && draft) return <SendDialog topic={topic.data} initial={draft} {...events} />;
  return (
    <Dialog title="Send a copy" onClose={events.onClose}>
      <ErrorNotice error={topic.error ?? raw.error} />
      {raw.data === null && <Notice tone="warning">The record no longer exists.</Notice>}
      {(topic.loading || raw.loading) && <Loading what="the record" />}
    </Dialog>
  );
}

/** A correction cannot change the key. For that, a copy is sent, and the original is then discarded. */
function RepairRecord({ record, source, onSent, onClose }: CopyProps & { source: Source }) {
  const [step, setStep] = useState<"repair" | "copy" | "copied">("repair");
  const chosen = [{ partition: record.partition, offset: record.offset }];
  const request = { where: atPositions(chosen), discard: true, accept: ["loses-records"] };
  const discard = useAction(() => operate(redrivePath(source.topic), request).finally(onSent));
  const leaveCopy = () => (discard.result ? onClose() : setStep(discard.busy || discard.error ? "copied" : "repair"));
  if (step === "copy")
    return <SendCopy record={record} to={source.topic} onSent={() => void discard.run()} onClose={leaveCopy} />;
  if (step === "copied" && !discard.error)
    return (
      <Dialog title="Replace a record" onClose={onClose} footer={<Button onClick={onClose}>Done</Button>}>
        {discard.busy ? <Loading what="the result" /> : <Notice tone="good" title="The original has been discarded." />}
      </Dialog>
    );
  const initial: Repair = { ...PLAIN_REDRIVE, action: discard.error ? "discard" : "correct", scope: "chosen", chosen };
  return (
    <RedriveDialog source={source} initial={initial} onChanged={onSent} onClose={onClose}>
      <p>
        Record {recordId(record)}: <Text>{setAsideReason(record)}</Text>
      </p>
      {discard.error && (
        <Notice
          tone="warning"
          title="The copy is stored. Unless the original is discarded, a redrive may store it too."
        >
          <Text>{discard.error.message}</Text>
        </Notice>
      )}
      {!discard.error && source.group === undefined && !isMasked(record) && (
        <div className="row">
          <Button small onClick={() => setStep("copy")}>
            Change the key
          </Button>
          <small className="muted">Sends a copy to the topic, and then discards this record.</small>
        </div>
      )}
    </RedriveDialog>
  );
}

/** A copy of a quarantined record or a dead letter would leave its original for a redrive, so these are repaired. */
export function CopyDialog(props: CopyProps) {
  const { source, loading } = useRecordSource(props.record);
  if (source) return <RepairRecord {...props} source={source} />;
  return loading ? null : <SendCopy {...props} to={props.record.topic} />;
}
