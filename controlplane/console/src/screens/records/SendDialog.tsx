import { useState } from "react";
import { ApiError, post } from "../../app/api";
import { useAction, useDebounced, useLoad } from "../../app/hooks";
import { useSession } from "../../app/session";
import { stringifyJson, type Num } from "../../lib/json";
import { topicPath } from "../../lib/urls";
import { Button, Command, Dialog, ErrorNotice, Input, Loading, Notice, Text, TextArea } from "../../ui";
import { textAt, type TopicItem } from "../shared/types";
import { headerLines, recordOf, type Draft } from "./draft";
import { Verdict, type Explanation } from "./Verdict";

const INVALID_DRAFT = "draft.invalid";

interface Outcome {
  partition?: number | null;
  offset?: Num | null;
  duplicate?: boolean;
  quarantined?: boolean;
}

function outcomeText({ partition, offset, duplicate, quarantined }: Outcome): string {
  if (quarantined) return "The record is in the quarantine.";
  if (duplicate) return "The topic already has this record.";
  return `Stored in partition ${String(partition)} at offset ${String(offset)}.`;
}

/** The data is null for a topic without a contract. */
function useVerdict(topic: TopicItem, draft: Draft) {
  const principal = useSession()?.principal;
  const settled = useDebounced(draft, 300);
  const explain = async (signal: AbortSignal) => {
    let record;
    try {
      record = recordOf(settled, topic.document);
    } catch (error) {
      throw new ApiError(400, INVALID_DRAFT, (error as Error).message);
    }
    const headers = Object.fromEntries(record.headers.map(({ name, value }) => [name, value]));
    return (
      topic.document &&
      post<Explanation>(topicPath(topic.name, "/explain"), { ...record, headers, principal }, { signal })
    );
  };
  const verdict = useLoad(JSON.stringify(settled), explain, { keep: true });
  return { ...verdict, current: settled === draft && !verdict.loading };
}

interface SendDialogProps {
  topic: TopicItem;
  initial: Draft;
  onSent: () => void;
  onClose: () => void;
}

export function SendDialog({ topic, initial, onSent, onClose }: SendDialogProps) {
  const [draft, setDraft] = useState(initial);
  const { data, error, current } = useVerdict(topic, draft);
  const sending = useAction(async () => {
    const raw = stringifyJson({ ...recordOf(draft, topic.document), tombstone: false });
    const headers = { "Content-Type": "application/vnd.writ.records+json" };
    const { records } = await post<{ records: Outcome[] }>(topicPath(topic.name, "/records"), {}, { raw, headers });
    onSent();
    return records[0];
  });
  const edit = (part: keyof Draft) => (text: string) => {
    setDraft({ ...draft, [part]: text });
    sending.reset();
  };
  const valid = data === null || (data !== undefined && !data.verdict);
  const allowed = current && !error && (valid || topic.mode !== "enforce");
  const signs = textAt(topic.document, "signing", "required") === "true";
  const options = [...(draft.key ? ["--key", draft.key] : []), ...headerLines(draft).flatMap((line) => ["-H", line])];
  const footer = (
    <>
      <Button onClick={onClose}>{sending.result ? "Done" : "Cancel"}</Button>
      <Button kind="primary" icon="producer" disabled={!allowed} busy={sending.busy} onClick={() => void sending.run()}>
        {allowed && !valid ? "Send anyway" : "Send"}
      </Button>
    </>
  );
  return (
    <Dialog wide title={`Send a record to ${topic.name}`} onClose={onClose} footer={footer}>
      <div className="columns">
        <div className="stack">
          <Input label="Key" value={draft.key} onChange={edit("key")} />
          <TextArea
            label="Headers"
            rows={2}
            placeholder="NAME=VALUE"
            value={draft.headers}
            onChange={edit("headers")}
          />
          <TextArea label="Value" rows={12} value={draft.value} onChange={edit("value")} />
        </div>
        <div className="stack tight">
          <span className="label">Verdict</span>
          {sending.result && <Notice tone="good" title={outcomeText(sending.result)} />}
          <ErrorNotice error={sending.error} />
          {error?.code === INVALID_DRAFT ? (
            <Notice tone="warning">
              <Text>{error.message}</Text>
            </Notice>
          ) : (
            <ErrorNotice error={error} />
          )}
          {data === undefined && !error && <Loading what="the verdict" />}
          {data === null && (
            <Notice>This topic has no contract of its own, so the record cannot be validated beforehand.</Notice>
          )}
          {data && !sending.result && <Verdict explanation={data} mode={topic.mode} />}
          {signs && (
            <p className="muted">
              This topic requires a signature. The console never handles secret keys, so send with the command below.
            </p>
          )}
        </div>
      </div>
      <Command
        words={[
          "send",
          topic.name,
          ...options,
          ...(signs ? ["--sign", "KEYFILE"] : []),
          draft.value.replace(/\n */g, " "),
        ]}
      />
    </Dialog>
  );
}
