import { useRef, useState } from "react";
import { useAction, useLoad } from "../../app/hooks";
import { count, plural } from "../../lib/format";
import { DELETED_KEYS_GUARD, needsDeletedKeysGuard } from "../../lib/phrases";
import { topicPath } from "../../lib/urls";
import { Badge, Button, Checkbox, Command, Dialog, ErrorNotice, Loaded, Notice, Progress, Stat, Text } from "../../ui";
import { operate, type Operation } from "../shared/operation";

const FORGOTTEN_IDS_GUARD = "stores-twice";

/** A quarantine or, with a group, a dead-letter topic. */
export interface Source {
  name: string;
  /** The topic to which its records belong. */
  topic: string;
  group?: string;
}

interface Outcome {
  dry_run: boolean;
  accepted: number;
  refused: number;
  reasons: { records: number; why: string }[];
  superseded?: number;
  /** The superseded records that stay in the quarantine. */
  kept?: number;
  repeats?: number;
  reused?: number;
  /** The refused dead letters that are older than a `once.window` of their service. */
  past_window?: number;
  undecided?: number;
}

function Summary({ outcome }: { outcome: Outcome }) {
  const { dry_run, accepted, refused, reasons, superseded, kept, repeats, reused, undecided } = outcome;
  return (
    <>
      <div className="stats">
        <Stat
          label={dry_run ? "Would be redriven" : "Redriven"}
          value={count(accepted)}
          tone={accepted ? "good" : undefined}
        />
        <Stat label="Still invalid" value={count(refused)} tone={refused ? "warning" : undefined} />
      </div>
      {reasons.length > 0 && (
        <ul className="plain-list">
          {reasons.map(({ records, why }, i) => (
            <li key={i}>
              <Badge tone="warning">{count(records)}</Badge>
              <Text>{why}</Text>
            </li>
          ))}
        </ul>
      )}
      {superseded ? (
        <p>
          {kept ? "Kept in the quarantine" : "Left out"}, because their keys have newer values:{" "}
          {plural(superseded, "record")}.
        </p>
      ) : null}
      {undecided ? (
        <p>Up to {plural(undecided, "more record")} wait for an open transaction. Redrive again later.</p>
      ) : null}
      {repeats ? <p>Left out, because the topic already has them: {plural(repeats, "record")}.</p> : null}
      {reused ? (
        <p>
          Kept in the quarantine, because their IDs are in use: {plural(reused, "record")}. To write one, give it a new
          ID with <code>writ redrive --set</code>.
        </p>
      ) : null}
    </>
  );
}

export function RedriveDialog({ source, onClose }: { source: Omit<Source, "name">; onClose: () => void }) {
  const { topic, group } = source;
  const [overwrite, setOverwrite] = useState(false);
  const [restores, setRestores] = useState(false);
  const [storesTwice, setStoresTwice] = useState(false);
  const [progress, setProgress] = useState<Operation<Outcome>>();
  const stop = useRef<AbortController>();
  const path = topicPath(topic, "/redrives");
  const accept = [...(restores ? [DELETED_KEYS_GUARD] : []), ...(storesTwice ? [FORGOTTEN_IDS_GUARD] : [])];
  const body = { group, overwrite, accept };
  const preview = useLoad(JSON.stringify(body), (signal) =>
    operate<Outcome>(path, { ...body, dry_run: true }, { signal, onProgress: setProgress }),
  );
  const redrive = useAction(() => {
    stop.current = new AbortController();
    return operate<Outcome>(path, body, { signal: stop.current.signal, onProgress: setProgress });
  });
  const { accepted = 0, superseded = 0, kept = 0, repeats = 0, past_window = 0 } = preview.data ?? {};
  const isIncomplete = Boolean(redrive.result?.refused || redrive.result?.kept || redrive.result?.undecided);
  const footer = (
    <>
      {redrive.busy && <Button onClick={() => stop.current?.abort()}>Stop</Button>}
      <Button onClick={onClose}>
        {redrive.busy ? "Continue in the background" : redrive.result ? "Done" : "Cancel"}
      </Button>
      {!redrive.result && (
        <Button
          kind="primary"
          disabled={accepted + superseded - kept + repeats === 0}
          busy={redrive.busy}
          onClick={() => void redrive.run()}
        >
          Redrive {preview.data && plural(accepted, "record")}
        </Button>
      )}
    </>
  );
  return (
    <Dialog
      title={group === undefined ? `Redrive the quarantine of ${topic}` : `Redrive the dead letters of ${group}`}
      onClose={onClose}
      footer={footer}
    >
      <p className="muted">
        Each record is validated against the current contract. A redrive can be stopped and repeated; no record is
        written twice.
      </p>
      {redrive.result && (
        <Notice tone={isIncomplete ? "warning" : "good"} title="The redrive has finished.">
          {isIncomplete && "Some records were not redriven, and remain."}
        </Notice>
      )}
      <Loaded resource={redrive.result ? { ...preview, data: redrive.result } : preview} what="a dry run">
        {(outcome) => <Summary outcome={outcome} />}
      </Loaded>
      {(redrive.busy || preview.loading) && progress?.total != null && (
        <div className="stack tight">
          <Progress label="Records examined" value={Number(progress.done)} max={Number(progress.total)} />
          <small className="muted">
            {count(progress.done)} of {plural(progress.total, "record")} examined
          </small>
        </div>
      )}
      {(superseded > 0 || overwrite) && (
        <Checkbox checked={overwrite} onChange={setOverwrite}>
          Also write records whose key has been written or deleted since
        </Checkbox>
      )}
      {(restores || needsDeletedKeysGuard(preview.error?.message)) && (
        <Checkbox checked={restores} onChange={setRestores}>
          Also write records that may bring back a deleted key
        </Checkbox>
      )}
      {(storesTwice || past_window > 0) && (
        <Checkbox checked={storesTwice} onChange={setStoresTwice}>
          Also redrive dead letters whose results may be stored twice
        </Checkbox>
      )}
      <ErrorNotice error={redrive.error} />
      <Command
        words={[
          "redrive",
          topic,
          ...(group === undefined ? [] : ["--group", group]),
          overwrite && "--overwrite",
          ...accept.flatMap((guard) => ["--accept", guard]),
        ]}
      />
    </Dialog>
  );
}
