// The columns for the values of records: the contract's fields, or else the start of each value.
import { useMemo } from "react";
import { useApi } from "../../app/hooks";
import type { TopicFields } from "../../lib/bodies";
import { UNKNOWN } from "../../lib/format";
import { parseJson, readableJson, stringifyJson } from "../../lib/json";
import { visible } from "../../lib/text";
import { topicPath } from "../../lib/urls";
import { Badge, Highlighted, type Column } from "../../ui";
import type { StoredRecord, TopicItem } from "../shared/types";
import { chooseColumns, columnLabel, divide, type Divided, type FieldPath } from "./fieldColumns";
import { partText } from "./record";

export const PREVIEW_LENGTH = 240;

export function DecodingWarning({ text }: { text?: string }) {
  if (!text) return null;
  return (
    <Badge tone="warning" title={text}>
      {text.split(":")[0]}
    </Badge>
  );
}

export function ValuePreview({ record }: { record: StoredRecord }) {
  const text = partText(record, "value", false, PREVIEW_LENGTH);
  if (text === null) return <Badge>tombstone</Badge>;
  const start = visible(text.slice(0, PREVIEW_LENGTH));
  return (
    <bdi dir="ltr" className="text clip mono">
      <DecodingWarning text={record.value_warning} />
      {typeof record.value === "object" ? <Highlighted text={start} /> : start}
    </bdi>
  );
}

/** A string has no quotes, unless it could be taken for another value. */
function FieldValue({ json, clip }: { json?: string; clip?: boolean }) {
  if (json === undefined) return <span className="muted">{UNKNOWN}</span>;
  const string = json.startsWith('"') ? (parseJson(json) as string) : "";
  const isPlain = !/^(?:$|\s|["[{–]|(?:true|false|null|-?\d+(?:\.\d+)?(?:e[+-]?\d+)?)$)/i.test(string);
  const text = visible((isPlain ? string : readableJson(json, false, PREVIEW_LENGTH)).slice(0, PREVIEW_LENGTH));
  return (
    <bdi dir="ltr" className={`text mono ${clip ? "clip" : "record-field"}`} title={text}>
      {isPlain ? text : <Highlighted text={text} />}
    </bdi>
  );
}

/** A retry, dead-letter or quarantine topic has the fields of its main topic. */
export function useFieldPaths(topic: TopicItem | undefined): FieldPath[] {
  const owner = topic?.document
    ? topic.name
    : (topic?.ladder?.topic ?? /^(.+)\.quarantine$/.exec(topic?.name ?? "")?.[1]);
  const fields = useApi<TopicFields>(owner ? topicPath(owner, "/fields") : null).data?.value?.fields;
  return useMemo(() => chooseColumns(fields ?? []), [fields]);
}

/** A value that cannot be divided, such as a tombstone or an undecodable one, spans the columns. */
export function useValueColumns(records: readonly StoredRecord[], paths: readonly FieldPath[]): Column<StoredRecord>[] {
  const divided = useMemo(() => {
    const known = new WeakMap<StoredRecord, Divided | undefined>();
    return (record: StoredRecord) => {
      const isDecoded = paths.length > 0 && typeof record.value === "object" && !record.value_warning;
      if (isDecoded && !known.has(record)) known.set(record, divide(stringifyJson(record.value), paths));
      return known.get(record);
    };
  }, [paths]);
  if (!records.some(divided)) return [{ id: "value", label: "Value", cell: (r) => <ValuePreview record={r} /> }];
  const columns = paths.map((path, i): Column<StoredRecord> => ({
    id: `field ${i}`,
    label: columnLabel(path),
    cell: (r) => (divided(r) ? <FieldValue json={divided(r)?.cells[i]} /> : <ValuePreview record={r} />),
  }));
  if (records.some((r) => divided(r)?.rest))
    columns.push({ id: "rest", label: "Other fields", cell: (r) => <FieldValue json={divided(r)?.rest} clip /> });
  return columns.map((column, i) => ({ ...column, span: (r) => (divided(r) ? 1 : i === 0 ? columns.length : 0) }));
}
