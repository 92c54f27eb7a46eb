// The parts of a record as text.
import { readBinary, toHex } from "../../lib/binary";
import { Exact, parseJsonKeeping, readableJson, stringifyJson } from "../../lib/json";
import type { StoredRecord } from "../shared/types";

export function recordId({ partition, offset }: StoredRecord): string {
  return `${partition}@${String(offset)}`;
}

/** Keys and values that are objects or arrays stay text, which keeps their order and costs little for large ones. */
export function parseRecordPage(text: string) {
  return parseJsonKeeping(text, 3, ["key", "value"]);
}

/** Null if the record has no such part. With a limit, the text may end anywhere after that many characters. */
export function partText(record: StoredRecord, part: "key" | "value", pretty = false, limit = Infinity): string | null {
  const [value, base64] = [record[part], record[`${part}_base64`]];
  if (base64 !== undefined && value == null) {
    const start = base64.slice(0, 4 * limit);
    return part === "key" ? readBinary(start).text : toHex(start);
  }
  if (part === "key" ? value == null : record.tombstone) return null;
  return typeof value === "string" ? value : readableJson(stringifyJson(value), pretty, limit);
}

/** The same columns for every record. */
export function csvRow(record: StoredRecord) {
  const { topic, partition, offset, time, headers, tombstone = false, signed_by = null, signature = null } = record;
  const binary = record.key_base64 === undefined || record.key != null ? undefined : readBinary(record.key_base64);
  const key = binary?.form.startsWith("int") ? new Exact(binary.text) : partText(record, "key");
  const value = record.value_base64 === undefined ? partText(record, "value") : null;
  const { key_base64 = null, value_base64 = null } = record;
  const warning = record.value_warning ?? record.key_warning ?? null;
  return {
    topic,
    partition,
    offset,
    time,
    key,
    value,
    headers,
    tombstone,
    signed_by,
    signature,
    key_base64,
    value_base64,
    warning,
  };
}

/** The topic for which a quarantined record was meant. */
export function quarantinedFrom(record: StoredRecord): string | undefined {
  // A restore can rename the topic, so the header only shows that this is a quarantine.
  return header(record, "writ-topic") && /^(.+)\.quarantine$/.exec(record.topic)?.[1];
}

/** The last header of this name. */
export function header(record: StoredRecord, name: string): string | undefined {
  return record.headers.filter((one) => one.name === name).pop()?.value ?? undefined;
}

export const MASKED_NOTE = "Personal data in this record is masked. Seeing it needs a Grant with personal: true.";

export function isMasked(record: StoredRecord): boolean {
  return header(record, "writ-masked") !== undefined;
}

/** The ID under which a trace finds the record, if it has one in a header. */
export function traceId(record: StoredRecord): string | undefined {
  const find = (pattern: RegExp) =>
    record.headers.find(({ name = "" }) => pattern.test(name.replace(/[-_]/g, "")))?.value ?? undefined;
  return (
    find(/^(ce)?traceparent$/i)?.split("-")[1] ??
    find(/^((x|ce|kafka)?correlationid|x?requestid|ceid)$/i) ??
    find(/^(b3|(xb3|uber|xamzn|xdatadog)traceid|awstraceheader|sentrytrace)$/i)
  );
}

/** Why a record is in a quarantine, a retry topic or a dead-letter topic. */
export function setAsideReason(record: StoredRecord): string | undefined {
  if (record.topic.endsWith(".quarantine"))
    return [header(record, "writ-path"), header(record, "writ-detail")].join(" ").trim() || undefined;
  return /\.(dead|retry-\d)\./.test(record.topic) ? header(record, "writ-retry-reason") : undefined;
}
