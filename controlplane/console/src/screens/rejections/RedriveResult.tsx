// What writ redrive reports, of a dry run or of a run that has ended.
import type { ReactNode } from "react";
import { count, plural } from "../../lib/format";
import { indentJson, stringifyJson, type Json } from "../../lib/json";
import { reportsCode } from "../../lib/phrases";
import { Badge, Diff, ErrorNotice, LongCode, Notice, Stat, Text } from "../../ui";
import { AllChanges } from "../changes/Ended";
import { operationError, type Operation } from "../shared/operation";
import { StoredRecords } from "../shared/StoredRecords";
import type { Previewed, Redriven, Source } from "./redrive";

export function valueText(value: Json): string {
  return indentJson(stringifyJson(value));
}

function verbOf({ corrected, discarded }: Redriven): string {
  if (discarded !== undefined) return "discarded";
  return corrected === undefined ? "redriven" : "corrected";
}

/** The records that have been written or discarded, or would be. */
export function resolvedCount({ discarded, accepted }: Redriven): number {
  return discarded ?? accepted;
}

function Sample({ item: { partition, offset, before, after }, corrects }: { item: Previewed; corrects: boolean }) {
  const label = `record ${partition}@${String(offset)}`;
  return (
    <div className="stack tight">
      <span className="label">
        Record {partition}@{String(offset)}
        {corrects && after === undefined && " cannot be corrected"}
      </span>
      {after === undefined ? (
        <LongCode json text={() => stringifyJson(before)} label={label} />
      ) : (
        <Diff before={valueText(before)} after={valueText(after)} label={`the correction of ${label}`} />
      )}
    </div>
  );
}

function Remarks({ result }: { result: Redriven }) {
  const { superseded, kept, undecided, repeats, reused, unselected } = result;
  const remarks: [number | undefined, string][] = [
    [superseded, `${kept ? "Kept" : "Removed without being written"}, because their keys have newer values`],
    [undecided, "Behind an open transaction, for a later redrive, at most"],
    [repeats, "Left out, because the topic already has them"],
    [reused, "Kept until a correction gives them a new ID, because theirs are in use"],
    [unselected, "Not selected, and left as they are"],
  ];
  return <>{remarks.map(([n, text]) => (n ? <p key={text}>{`${text}: ${plural(n, "record")}.`}</p> : null))}</>;
}

/** The children are further figures. */
export function Summary({ result, children }: { result: Redriven; children?: ReactNode }) {
  const { dry_run, refused, reasons } = result;
  const [verb, n] = [verbOf(result), resolvedCount(result)];
  return (
    <>
      <div className="stats">
        <Stat
          label={`${dry_run ? "Would be" : "Records"} ${verb}`}
          value={count(n)}
          tone={n && verb !== "discarded" ? "good" : undefined}
        />
        <Stat
          label={dry_run ? `Cannot be ${verb}` : `Could not be ${verb}`}
          value={count(refused)}
          tone={refused ? "warning" : undefined}
        />
        {children}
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
      <Remarks result={result} />
    </>
  );
}

export function Samples({ result: { preview = [], corrected } }: { result: Redriven }) {
  return (
    <>
      {preview.map((item, i) => (
        <Sample key={i} item={item} corrects={corrected !== undefined} />
      ))}
    </>
  );
}

function Conclusion({ operation }: { operation: Operation<Redriven> }) {
  const { state, result, error } = operation;
  if (state === "canceled")
    return (
      <Notice tone="warning" title="The redrive was stopped.">
        {!result && "It reported no record as written or discarded. "}You can continue it at any time.
      </Notice>
    );
  if (reportsCode(error, "change.waits"))
    return (
      <Notice title="The change waits for a second person." action={<AllChanges />}>
        <Text>{error}</Text>
      </Notice>
    );
  if (state === "failed" || !result) return <ErrorNotice error={operationError(operation)} />;
  if (result.refused || result.kept || result.undecided)
    return (
      <Notice tone="warning" title="The redrive has finished.">
        Some records were not {verbOf(result)}, and remain.
      </Notice>
    );
  if (resolvedCount(result) || result.superseded || result.repeats)
    return <Notice tone="good" title="The redrive has finished." />;
  return (
    <Notice tone="warning" title={`No record was ${verbOf(result)}.`}>
      The selected records have been redriven or discarded since the preview.
    </Notice>
  );
}

export function Ended({ operation, source }: { operation: Operation<Redriven>; source: Source }) {
  const left = source.name && (
    <Stat
      label={source.group === undefined ? "Left in the quarantine" : "Dead letters left"}
      value={<StoredRecords topic={source.name} />}
    />
  );
  return (
    <>
      <Conclusion operation={operation} />
      {operation.result ? <Summary result={operation.result}>{left}</Summary> : left}
    </>
  );
}
