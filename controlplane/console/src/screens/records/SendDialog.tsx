import { useMemo, useState } from "react";
import { ApiError, get, post } from "../../app/api";
import { useDraft } from "../../app/drafts";
import { useAction, useDebounced, useLoad } from "../../app/hooks";
import { useSession } from "../../app/session";
import { digest } from "../../lib/digest";
import { stringifyJson, type Num } from "../../lib/json";
import { topicPath } from "../../lib/urls";
import { Button, Command, Dialog, ErrorNotice, Loading, Notice, Text } from "../../ui";
import { useDenial } from "../shared/ActionButton";
import { textAt, type StoredRecord, type TopicItem } from "../shared/types";
import { correctOriginal, discardOriginal } from "./correction";
import { correctedValue, envelopeOf, sendArguments, type Draft } from "./draft";
import { DraftFields } from "./DraftFields";
import { Verdict, type Explanation } from "./Verdict";

const INVALID_DRAFT = "draft.invalid";

interface Outcome {
  partition?: number | null;
  offset?: Num | null;
  corrected?: boolean;
  duplicate?: boolean;
  quarantined?: boolean;
  detail?: string;
  violation?: { path: string; detail: string };
}

function outcomeText({ partition, offset, corrected, duplicate, quarantined }: Outcome): string {
  if (corrected) return "The corrected record is stored, and the original has left the quarantine.";
  if (quarantined) return "The record is in the quarantine.";
  if (duplicate) return "The topic already has this record.";
  return `Stored in partition ${String(partition)} at offset ${String(offset)}.`;
}

function Result({ outcome }: { outcome: Outcome }) {
  const { duplicate, quarantined, violation, detail } = outcome;
  return (
    <Notice tone={duplicate || quarantined || violation ? "warning" : "good"} title={outcomeText(outcome)}>
      <Text>{violation ? `It violates the contract: ${violation.path} ${violation.detail}` : (detail ?? "")}</Text>
    </Notice>
  );
}

/** There is no explanation if no contract is in force. The topic is read again, because its mode may have changed. */
function useVerdict(name: string, draft: Draft) {
  const principal = useSession()?.principal;
  const settled = useDebounced(draft, 300);
  const explain = async (signal: AbortSignal) => {
    const topic = await get<TopicItem>(topicPath(name), { signal });
    let record;
    try {
      record = envelopeOf(settled, topic.document);
    } catch (error) {
      throw new ApiError(400, INVALID_DRAFT, (error as Error).message);
    }
    if (!topic.document || topic.mode === "off") return { topic, record };
    const body = { ...record, partition: undefined, principal };
    return { topic, record, explanation: await post<Explanation>(topicPath(name, "/explain"), body, { signal }) };
  };
  const verdict = useLoad(JSON.stringify(settled), explain, { keep: true });
  return { ...verdict, current: settled === draft && !verdict.loading };
}

/** `value` is the correctedValue. Any other edit of an original is sent as a new record. */
async function store(topic: string, record: unknown, original?: StoredRecord, value?: string): Promise<Outcome> {
  if (original && value !== undefined) {
    await correctOriginal(topic, original, value);
    return { corrected: true };
  }
  const raw = stringifyJson(record);
  const headers = { "Content-Type": "application/vnd.writ.records+json" };
  const { records } = await post<{ records: Outcome[] }>(topicPath(topic, "/records"), {}, { raw, headers });
  const outcome = records[0] ?? {};
  return original ? { ...outcome, detail: await discardOriginal(topic, original) } : outcome;
}

interface SendDialogProps {
  topic: TopicItem;
  initial: Draft;
  /** The quarantined record that the first stored one replaces. */
  original?: StoredRecord;
  onSent: () => void;
  onClose: () => void;
}

export function SendDialog({ topic, initial, original, onSent, onClose }: SendDialogProps) {
  // An unsent edit returns only where it began, not in the copy of another record.
  const [name] = useState(() => `record ${topic.name} ${digest(JSON.stringify(initial))}`);
  const { value: draft, set: setDraft, restored, forget } = useDraft(name, () => initial);
  const close = () => {
    forget();
    onClose();
  };
  const { data, error, current } = useVerdict(topic.name, draft);
  const [unresolved, setUnresolved] = useState(original);
  const sending = useAction(async () => {
    const outcome = await store(topic.name, data?.record, unresolved, correctedValue(draft, initial));
    setUnresolved(undefined);
    forget();
    onSent();
    return outcome;
  });
  const edit = (changes: Partial<Draft>) => {
    setDraft({ ...draft, ...changes });
    sending.reset();
  };
  const valid = !data?.explanation?.verdict;
  const denial = useDenial(["topic.send", topic.name]);
  const allowed = !denial && current && !error && (valid || data?.topic.mode !== "enforce");
  const signs = textAt(topic.document, "signing", "required") === "true";
  const words = useMemo(() => sendArguments(draft, topic.document), [draft, topic]);
  const verdict = !denial && current && !error && !sending.result && !sending.error ? data : undefined;
  const footer = (
    <>
      <Button onClick={close}>{sending.result ? "Done" : "Cancel"}</Button>
      <Button kind="primary" icon="producer" disabled={!allowed} busy={sending.busy} onClick={() => void sending.run()}>
        {allowed && !valid ? "Send anyway" : "Send"}
      </Button>
    </>
  );
  return (
    <Dialog wide title={`Send a record to ${topic.name}`} onClose={close} footer={footer}>
      {restored && !sending.result && <Notice title="Your unsent record was restored." />}
      <div className="columns">
        <DraftFields draft={draft} partitions={topic.partitions} edit={edit} />
        <div className="stack tight">
          <span className="label">Verdict</span>
          {denial && (
            <Notice tone="warning" title="You may not send to this topic.">
              <Text>{denial}</Text>
            </Notice>
          )}
          {sending.result && <Result outcome={sending.result} />}
          <ErrorNotice error={sending.error} />
          {error?.code === INVALID_DRAFT || error?.code === "value.invalid" ? (
            <Notice tone="warning" title={error.code !== INVALID_DRAFT && "The record would be rejected."}>
              <Text>{error.message}</Text>
            </Notice>
          ) : (
            <ErrorNotice error={error} />
          )}
          {!current && !error && <Loading what="the verdict" />}
          {verdict && !verdict.explanation && (
            <Notice>
              This topic has no contract of its own in force, so the record cannot be validated beforehand.
            </Notice>
          )}
          {verdict?.explanation && <Verdict explanation={verdict.explanation} topic={verdict.topic} />}
          {unresolved && <p className="muted">This record replaces the original, which leaves the quarantine.</p>}
          {signs && (
            <p className="muted">
              This topic requires a signature. The console never handles secret keys, so send with the command below.
            </p>
          )}
        </div>
      </div>
      <Command words={["send", topic.name, ...(signs ? ["--sign", "KEYFILE"] : []), ...words]} />
    </Dialog>
  );
}
