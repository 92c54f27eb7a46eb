// What a trace finds.
import type { Rejection } from "../../lib/causes";
import { parseJson, stringifyJson, type Json, type JsonObject, type Num } from "../../lib/json";
import { textAt } from "../shared/types";

export interface Commit {
  group: string;
  committed: boolean;
  time: string | null;
  exact: boolean;
  /** Where the group is now. */
  offset?: Num | null;
}

export interface FailedAttempt {
  group: string;
  time: string;
  outcome: string;
  reason: string | null;
}

export interface Unfinished {
  group: string;
  state: string;
  attempts: number;
  lock_expired: boolean;
  until: string | null;
}

export interface TraceItem {
  position: string;
  time: string;
  kind: "record" | "quarantined" | "retry" | "dead-letter" | "rejection" | "audit" | "log";
  topic?: string;
  partition?: number;
  offset?: Num;
  producer?: string | null;
  producer_from?: string | null;
  signed_by?: string | null;
  signature?: string;
  ambiguous?: boolean;
  redriven?: boolean;
  may_be_backdated?: boolean;
  transaction?: string;
  path?: string | null;
  detail?: string | null;
  attempts?: number | null;
  reason?: string | null;
  groups?: Commit[];
  failed_attempts?: FailedAttempt[];
  unfinished?: Unfinished[];
  rejection?: Rejection & { first_offset?: Num | null };
  audit?: JsonObject;
  log?: JsonObject;
}

export interface TracePage {
  items: TraceItem[];
  next: string | null;
  total: number;
  not_covered: { reason: string; detail: string; topic?: string; partitions?: number[] }[];
  earlier_gaps?: { reason: string; detail: string }[];
}

/** The period that the time line shows, in milliseconds. */
export interface Span {
  start: number;
  length: number;
}

/** In ascending order. The server does not sort times before 1970. */
export function itemTimes(items: readonly TraceItem[]): string[] {
  return items.map(({ time }) => time).sort();
}

export function spanOf(items: readonly TraceItem[]): Span {
  const times = items
    .flatMap((item) => [item, ...(item.groups ?? []), ...(item.failed_attempts ?? [])])
    .flatMap(({ time }) => time ?? [])
    .map(Date.parse);
  const start = Date.parse(itemTimes(items)[0] ?? "");
  return { start, length: times.reduce((latest, time) => Math.max(latest, time), start) - start };
}

/** The group was past the record, and is before it again, as after a reset. */
export function hasMovedBack({ committed, offset }: Commit, record: TraceItem): boolean {
  return committed && offset != null && BigInt(String(offset)) <= BigInt(String(record.offset));
}

export function isProblem({ kind, rejection, failed_attempts }: TraceItem): boolean {
  if (rejection?.outcome === "duplicate") return false;
  return !!failed_attempts || ["rejection", "quarantined", "retry", "dead-letter"].includes(kind);
}

const LOG_LINE_MAX = 100_000;

/** An application's log line is a JSON object with a level and a message. A page of records keeps it as text. */
export function logLineOf(value: Json | undefined) {
  const text = typeof value === "string" ? value : stringifyJson(value);
  let line: Json;
  try {
    line = text.length <= LOG_LINE_MAX ? parseJson(text) : null;
  } catch {
    return undefined;
  }
  const field = (...names: string[]) => names.map((name) => textAt(line, name)).find(Boolean) ?? "";
  const [level, message] = [field("level", "severity"), field("message", "msg")];
  return level && message ? { level, message, service: field("service", "program", "logger") } : undefined;
}
