// Redrives, corrects or discards records. The node runs writ redrive for the preview and for the action.
import { useRef, useState, type ReactNode } from "react";
import { useAction, useApi, useDebounced, useLoad } from "../../app/hooks";
import { count, plural } from "../../lib/format";
import { DELETED_KEYS_GUARD, needsDeletedKeysGuard, reportsCode } from "../../lib/phrases";
import { PLAIN_REDRIVE, redriveRequest, redriveWords, type RedriveRequest, type Repair } from "../../lib/repair";
import { topicPath } from "../../lib/urls";
import { Button, Checkbox, Command, Dialog, Loaded, Outcome, Progress, Segmented } from "../../ui";
import { runOperation, type Operation } from "../shared/operation";
import { textAt, type TopicItem } from "../shared/types";
import { dryRun, redrivePath, upToNow, useSourceName, type Redriven, type Source } from "./redrive";
import { Ended, resolvedCount, Samples, Summary } from "./RedriveResult";
import "./rejections.css";
import { CorrectionFields, SelectionFields } from "./RepairFields";

const ACTIONS = {
  redrive: {
    verb: "Redrive",
    about: "Records that are valid now are delivered unchanged, and only once, also if you stop and repeat this.",
  },
  correct: { verb: "Correct", about: "A corrected record must satisfy the contract, and replaces its original." },
  discard: { verb: "Discard", about: "The records are deleted. This cannot be undone." },
};
const ACTION_OPTIONS = Object.entries(ACTIONS).map(([action, { verb }]) => [action, verb] as const);

const FORGOTTEN_IDS_GUARD = "stores-twice";
const GUARDS: Record<string, string> = {
  [FORGOTTEN_IDS_GUARD]: "Also redrive dead letters whose results may be stored twice",
  [DELETED_KEYS_GUARD]: "Also write records that may bring back a deleted key",
  "reveals-data": "Copy the hidden field to where readers without clearance see it",
  "loses-records": "Delete these records permanently",
};

type OnProgress = (operation: Operation<Redriven>) => void;

/** The preview has the request that it is of. Only that request is ever run. */
function usePreview(source: Source, repair: Repair, storesTwice: boolean, round: number, onProgress: OnProgress) {
  const settled = useDebounced(repair, 400);
  const request = redriveRequest(settled, source.group);
  const load = async (signal: AbortSignal) => {
    let fixed = request as RedriveRequest;
    if (fixed.discard && settled.scope !== "chosen" && source.name) fixed = await upToNow(source.name, fixed, signal);
    const accept = storesTwice ? [FORGOTTEN_IDS_GUARD] : [];
    return { request: fixed, result: await dryRun(source.topic, { ...fixed, accept }, { signal, onProgress }) };
  };
  const key = typeof request === "string" ? null : JSON.stringify([request, source.name, storesTwice, round]);
  const preview = useLoad(key, load);
  return settled === repair ? preview : { ...preview, data: undefined, error: undefined, loading: true };
}

function scrollIntoView(element: HTMLElement | null): void {
  element?.scrollIntoView({ block: "center" });
}

function Examined({ operation }: { operation?: Operation<Redriven> }) {
  if (operation?.total == null) return null;
  return (
    <div className="stack tight">
      <Progress label="Offsets examined" value={Number(operation.done)} max={Number(operation.total)} />
      <small className="muted">
        {count(operation.done)} of {plural(operation.total, "offset")} examined
      </small>
    </div>
  );
}

interface RedriveDialogProps {
  source: Source;
  /** If it chooses records, the user cannot select others. */
  initial?: Repair;
  /** Called whenever records may have been written or discarded. */
  onChanged?: () => void;
  onClose: () => void;
  /** Shown in place of the selection. */
  children?: ReactNode;
}

export function RedriveDialog({ initial = PLAIN_REDRIVE, onChanged, onClose, children, ...props }: RedriveDialogProps) {
  const source = { ...props.source, name: useSourceName(props.source) };
  const { topic, group } = source;
  const signs = textAt(useApi<TopicItem>(topicPath(topic)).data?.document, "signing", "required") === "true";
  const [repair, setRepair] = useState(initial);
  const [accepted, setAccepted] = useState<string[]>([]);
  const [round, setRound] = useState(0);
  const [progress, setProgress] = useState<Operation<Redriven>>();
  const stop = useRef<AbortController>();
  const preview = usePreview(source, repair, accepted.includes(FORGOTTEN_IDS_GUARD), round, setProgress);
  const request = preview.data?.request ?? redriveRequest(repair, group);
  const run = useAction(() => {
    stop.current = new AbortController();
    setProgress(undefined);
    const options = { signal: stop.current.signal, onProgress: setProgress };
    const body = { ...preview.data?.request, accept: accepted };
    return runOperation<Redriven>(redrivePath(topic), body, options).finally(onChanged);
  });
  // A guard is accepted for the records of one preview.
  const edit = (changes: Partial<Repair>) => {
    setRepair({ ...repair, ...changes });
    setAccepted([]);
    run.reset();
  };
  const again = () => {
    edit(initial.scope === "chosen" || run.result?.state !== "succeeded" ? {} : initial);
    setRound(round + 1);
  };

  const planned = preview.data?.result;
  const { superseded = 0, kept = 0, repeats = 0, past_window = 0 } = planned ?? {};
  const needed: Record<string, boolean> = {
    [FORGOTTEN_IDS_GUARD]: past_window > 0,
    [DELETED_KEYS_GUARD]: needsDeletedKeysGuard(run.result?.error ?? preview.error?.message),
    "reveals-data": reportsCode(run.result?.error, "reveals-data"),
    "loses-records": Boolean(planned?.discarded),
  };
  const hasWork = planned && resolvedCount(planned) + superseded - kept + repeats > 0;
  const mayRun = hasWork && (repair.action !== "discard" || accepted.includes("loses-records"));
  // After a failure that has changed nothing, the form stays, so that a guard can be accepted.
  const isRefused =
    run.result?.state === "failed" && !run.result.result && !reportsCode(run.result.error, "change.waits");
  const ended = isRefused ? undefined : run.result;
  const footer = (
    <>
      {run.busy && <Button onClick={() => stop.current?.abort()}>Stop</Button>}
      {ended && (initial.scope !== "chosen" || ended.state === "canceled") && (
        <Button onClick={again}>{ended.state === "canceled" ? "Continue" : "Repair more"}</Button>
      )}
      <Button onClick={onClose}>{run.busy ? "Continue in the background" : ended ? "Done" : "Cancel"}</Button>
      {!ended && (
        <Button
          kind={repair.action === "discard" ? "danger" : "primary"}
          disabled={!mayRun}
          busy={run.busy}
          onClick={() => void run.run()}
        >
          {ACTIONS[repair.action].verb} {planned && plural(resolvedCount(planned), "record")}
        </Button>
      )}
    </>
  );
  const fields = { source, repair, edit };
  const form = (
    <fieldset className="plain-fieldset stack" disabled={run.busy}>
      <div>
        <Segmented
          label="Action"
          value={repair.action}
          onChange={(action) => edit({ action: action as Repair["action"] })}
          options={ACTION_OPTIONS}
        />
      </div>
      <p className="muted">{ACTIONS[repair.action].about}</p>
      {initial.scope === "chosen" ? children : <SelectionFields {...fields} />}
      {repair.action === "correct" && <CorrectionFields {...fields} />}
      {typeof request === "string" ? (
        <p role="status">{request}</p>
      ) : (
        !run.busy &&
        !run.error && (
          <Loaded resource={preview} what="a dry run">
            {({ result }) => <Summary result={result} />}
          </Loaded>
        )
      )}
      {repair.action !== "discard" && (superseded > 0 || repair.overwrite) && (
        <Checkbox checked={repair.overwrite} onChange={(overwrite) => edit({ overwrite })}>
          Also write records whose key has been written or deleted since
        </Checkbox>
      )}
      {(run.error ?? run.result) && (
        <div ref={scrollIntoView}>
          <Outcome action={run} unknown="Records may have been written or discarded." retry={again}>
            {(operation) => <Ended operation={operation} source={{ topic, group }} />}
          </Outcome>
        </div>
      )}
      {Object.keys(GUARDS)
        .filter((guard) => needed[guard] || accepted.includes(guard))
        .map((guard) => (
          <Checkbox
            key={guard}
            checked={accepted.includes(guard)}
            onChange={(on) => setAccepted(on ? [...accepted, guard] : accepted.filter((other) => other !== guard))}
          >
            {GUARDS[guard]}
          </Checkbox>
        ))}
    </fieldset>
  );
  return (
    <Dialog
      wide
      previews
      title={group === undefined ? `Repair the quarantine of ${topic}` : `Repair the dead letters of ${group}`}
      unsaved={!ended && Boolean(repair.condition || repair.assignments || repair.value !== undefined)}
      onClose={onClose}
      footer={footer}
    >
      {ended ? <Ended operation={ended} source={source} /> : form}
      {(run.busy || preview.loading) && <Examined operation={progress} />}
      {typeof request !== "string" && (
        <div className="long-command">
          <Command words={redriveWords(topic, { ...request, accept: accepted }, signs)} />
        </div>
      )}
      {planned && !ended && !run.busy && !run.error && <Samples result={planned} />}
    </Dialog>
  );
}
