// The responses of /v1/flows and /v1/activity.
import type { Deprecation } from "./contract";
import type { Num } from "./json";

export interface Rates {
  records_per_second: number;
  bytes_per_second: number;
  rejected_per_second: number;
}

export interface Service {
  name: string;
  kind: "producer" | "principal" | "group";
  team: string | null;
  inferred: boolean;
  source: string;
}

export interface Flow extends Rates {
  name: string;
  /** A group that the user sees as the topic's owner, but may not open. */
  restricted?: boolean;
  identified_by: "key" | "principal" | "group";
  producer?: string | null;
  /** The webhook that reads as this group. */
  webhook?: string;
  team?: string | null;
  service?: Service | null;
  principal: string | null;
  client_id: string | null;
  rejected: Num;
  lag?: Num | null;
  lag_seconds?: number | null;
  behind?: boolean;
  last_seen: string;
}

export interface Difference {
  kind: "unused_permission" | "unread_topic" | "undeclared_writer";
  name: string | null;
  document: string | null;
  detail: string;
}

export interface DeclaredUse {
  kind: string;
  name: string;
  team: string | null;
  writes: boolean;
  reads: boolean;
  prefix: string | null;
}

export interface TopicFlows extends Rates {
  topic: string;
  team: string | null;
  producers: Flow[];
  groups: Flow[];
  groups_hidden?: boolean;
  /** A service declares `replies` to it. */
  needs_replies?: boolean;
  consumers: Flow[];
  http_readers: Flow[];
  declared: { producer: string; team: string | null }[];
  allowed: { principal: string; operation: string }[];
  differences: Difference[];
  deprecated?: Deprecation & { documents: DeclaredUse[]; documents_hidden: number };
}

/** The readers that are not known to belong to one of the topic's groups. */
export function readersWithoutGroup(topic: TopicFlows): Flow[] {
  const inGroups = new Set(topic.groups.map((group) => group.principal));
  return [...topic.consumers, ...topic.http_readers].filter((reader) => !inGroups.has(reader.principal));
}

export interface TopicActivity extends Rates {
  name: string;
  team: string | null;
  description: string | null;
  format: string | null;
  mode: string;
  partitions: number;
  derived: boolean;
  deprecated?: Deprecation;
  rejected_last_hour: Num;
  groups: number;
  /** `groups` and the lag leave out what the user may not see. */
  groups_hidden?: boolean;
  /** The user may see the contract, but none of the figures. */
  discovered?: boolean;
  behind: boolean;
  lag: Num | null;
  lag_seconds: number | null;
}

const GROUP_FIGURES = ["groups", "lag", "lag_seconds", "behind"];
const TOPIC_FIGURES = [
  "records_per_second",
  "bytes_per_second",
  "rejected_per_second",
  "rejected_last_hour",
  "stored_records",
  "size_bytes",
];

/** The row for a download, in which a hidden figure is null instead of 0. */
export function exportedActivity(topic: TopicActivity): Record<string, unknown> {
  const hidden = [
    ...(topic.groups_hidden && !topic.groups ? GROUP_FIGURES : []),
    ...(topic.discovered ? TOPIC_FIGURES : []),
  ];
  return { ...topic, ...Object.fromEntries(hidden.map((name) => [name, null])) };
}

export interface Curves extends Rates {
  name: string | null;
  records: number[];
  bytes: number[];
  rejected: number[];
  lag_seconds: (number | null)[];
}

export interface Activity {
  start: string;
  step_seconds: number;
  items: Curves[];
  missing: number[];
}

const STEPS_MIN = 9;

/** The number of steps at the start in which nothing happened. Leaving them out gives a new topic a readable curve. */
export function idleSteps({ records, rejected, lag_seconds }: Curves): number {
  const first = records.findIndex((count, i) => count || rejected[i] || lag_seconds[i]);
  return Math.max(0, Math.min(first - 1, records.length - STEPS_MIN));
}

/** Rates per second. The last step is incomplete, so the current rate takes its place. */
export function rateCurve(curves: Curves, measure: "records" | "bytes" | "rejected", stepSeconds: number): number[] {
  const complete = curves[measure].slice(idleSteps(curves), -1);
  return [...complete.map((count) => count / stepSeconds), curves[`${measure}_per_second`]];
}
