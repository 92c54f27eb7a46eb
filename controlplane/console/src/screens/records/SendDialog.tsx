import { useEffect, useMemo, useRef, useState } from "react";
import { ApiError, asApiError, get, hasUnknownOutcome, post } from "../../app/api";
import { useDraft } from "../../app/drafts";
import { useAction, useDebounced, useLoad } from "../../app/hooks";
import { useSession } from "../../app/session";
import { digest } from "../../lib/digest";
import { stringifyJson, type Num } from "../../lib/json";
import { sentence } from "../../lib/phrases";
import { topicPath } from "../../lib/urls";
import { Button, Cancel, Command, Dialog, ErrorNotice, Leads, Loading, Notice, Text } from "../../ui";
import { useCheck } from "../shared/ActionButton";
import { textAt, type TopicItem } from "../shared/types";
import { AllowWriter, NOT_GRANTED } from "./AllowWriter";
import { doubtAbout, doubtAdvice, firstAttempt, without, type Doubt } from "./attempt";
import { envelopeOf, sendArguments, type Draft } from "./draft";
import { DraftFields } from "./DraftFields";
import { Verdict, type Explanation } from "./Verdict";

const INVALID_DRAFT = "draft.invalid";

export interface SendOutcome {
  partition?: number | null;
  offset?: Num | null;
  duplicate?: boolean;
  quarantined?: boolean;
  detail?: string;
  violation?: { path: string; detail: string };
}

function outcomeText({ partition, offset, duplicate, quarantined }: SendOutcome): string {
  if (quarantined) return "The record is in the quarantine.";
  if (duplicate) return "The topic already has this record.";
  return `Stored in partition ${String(partition)} at offset ${String(offset)}.`;
}

function Result({ outcome }: { outcome: SendOutcome }) {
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

/** Doubts are kept like a draft, so that a repeat is recognized also after a reload or in a reopened form. */
function useSending(topic: string, record: object | undefined, onStored: (outcome: SendOutcome) => void) {
  const { value: doubts, set, reset } = useDraft<Doubt[]>(`doubts ${topic}`, () => []);
  const body = useMemo(() => record && stringifyJson(record), [record]);
  const action = useAction(async (raw: string) => {
    const earlier = doubtAbout(doubts, raw);
    const attempt = earlier ?? firstAttempt(raw, Date.now());
    const others = without(doubts, attempt);
    const settle = () => (others.length ? set(others) : reset());
    const headers = { "Content-Type": "application/vnd.writ.records+json", "Idempotency-Key": attempt.key };
    set([...others, attempt]);
    try {
      const { records } = await post<{ records: SendOutcome[] }>(topicPath(topic, "/records"), {}, { raw, headers });
      const [outcome = {}] = records;
      settle();
      onStored(outcome);
      return outcome;
    } catch (error) {
      // A rejection says nothing about an earlier attempt.
      if (!earlier && !hasUnknownOutcome(asApiError(error))) settle();
      throw error;
    }
  });
  const windowMs = useSession()?.idempotency_window_ms ?? 0;
  const doubt = action.busy || action.result ? undefined : doubtAdvice(doubts, body, Date.now(), windowMs);
  return { ...action, send: () => body && void action.run(body), doubt };
}

function Prediction({ verdict: { data, error, current } }: { verdict: ReturnType<typeof useVerdict> }) {
  if (error?.code === INVALID_DRAFT || error?.code === "value.invalid")
    return (
      <Notice tone="warning" title={error.code !== INVALID_DRAFT && "The record would be rejected."}>
        <Text>{error.message}</Text>
      </Notice>
    );
  if (error) return <ErrorNotice error={error} />;
  if (!current || !data) return <Loading what="the verdict" />;
  if (data.explanation) return <Verdict explanation={data.explanation} topic={data.topic} />;
  return <Notice>This topic has no contract of its own in force, so the record cannot be validated beforehand.</Notice>;
}

interface SendDialogProps {
  topic: TopicItem;
  initial: Draft;
  /** The record is stored, perhaps in the quarantine. */
  onSent: (outcome: SendOutcome) => void;
  onClose: () => void;
}

export function SendDialog({ topic, initial, onSent, onClose }: SendDialogProps) {
  const principal = useSession()?.principal ?? "anonymous";
  // An unsent edit returns only where it began, not in the copy of another record.
  const [name] = useState(() => `record ${topic.name} ${digest(JSON.stringify(initial))}`);
  const { value: draft, set: setDraft, restored, forget } = useDraft(name, () => initial);
  const verdict = useVerdict(topic.name, draft);
  const { data, error, current } = verdict;
  const sending = useSending(topic.name, data?.record, (outcome) => {
    forget();
    onSent(outcome);
  });
  const { result, doubt } = sending;
  const { denial, reload: checkAgain } = useCheck(["topic.send", topic.name]);
  // On a narrow screen, the outcome is below the form.
  const heading = useRef<HTMLSpanElement>(null);
  useEffect(() => {
    if (result ?? sending.error ?? denial) heading.current?.scrollIntoView({ block: "center" });
  }, [result, sending.error, denial]);
  const close = () => {
    if (!doubt && !sending.busy) forget(); // a record in doubt returns, so that it can be sent again
    onClose();
  };
  const edit = (changes: Partial<Draft>) => {
    setDraft({ ...draft, ...changes });
    sending.reset();
  };
  const onAllowed = () => {
    checkAgain();
    verdict.reload();
    sending.reset();
  };
  const fault = data?.explanation?.verdict?.code;
  const allowed = !denial && current && !error && (!fault || data.topic.mode !== "enforce");
  const signs = textAt(topic.document, "signing", "required") === "true";
  const words = useMemo(() => sendArguments(draft, topic.document), [draft, topic]);
  const isLost = sending.error && hasUnknownOutcome(sending.error);
  const footer = (
    <>
      <Cancel>{result ? "Done" : doubt ? "Close" : "Cancel"}</Cancel>
      <Button
        kind="primary"
        icon="producer"
        disabled={!allowed || Boolean(result)}
        busy={sending.busy}
        onClick={sending.send}
      >
        {allowed && fault ? "Send anyway" : "Send"}
      </Button>
    </>
  );
  const unsaved = !result && !doubt && JSON.stringify(draft) !== JSON.stringify(initial);
  return (
    <Dialog wide previews title={`Send a record to ${topic.name}`} onClose={close} footer={footer} unsaved={unsaved}>
      {restored && !result && !doubt && <Notice title="Your unsent record was restored." />}
      <div className="columns">
        <fieldset className="plain-fieldset" disabled={sending.busy}>
          <DraftFields draft={draft} partitions={topic.partitions} edit={edit} />
        </fieldset>
        <div className="stack tight">
          <span ref={heading} className="label">
            Verdict
          </span>
          {doubt && (
            <Notice tone="warning" title="Your record was not confirmed, so it may be stored.">
              {isLost && <Text>{`${sentence(sending.error?.message ?? "")} `}</Text>}
              {doubt}
            </Notice>
          )}
          {denial && (
            <Notice tone="warning" title="You may not send to this topic.">
              <Text>{denial}</Text>
              <Leads message={denial} />
            </Notice>
          )}
          {result && <Result outcome={result} />}
          {result && (
            <div>
              <Button small onClick={sending.reset}>
                Prepare another
              </Button>
            </div>
          )}
          {!isLost && <ErrorNotice error={sending.error} />}
          {!denial && !result && !sending.error && <Prediction verdict={verdict} />}
          {(denial || fault === NOT_GRANTED || sending.error?.code === NOT_GRANTED) && (
            <AllowWriter topic={topic.name} principal={principal} onDone={onAllowed} />
          )}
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
