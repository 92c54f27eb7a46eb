// The items of /v1/personal.
import { ago, duration } from "./format";
import type { Num } from "./json";

const SOON_MS = 5000;

export interface Retention {
  retention_ms: Num | null;
  compacted: boolean;
  tiered: boolean;
  kept_until: string | null;
}

export interface Reader {
  kind: string;
  name: string;
  effect: "allow" | "deny";
  who: string;
}

/** The optional members are present for the modes mask and label. */
export interface PersonalTopic extends Retention {
  topic: string;
  team: string | null;
  mode: "mask" | "label" | "none" | "unstated";
  access?: "on" | "off";
  /** Everything else is hidden. Null: everything is visible except `fields`. */
  show?: string[] | null;
  pseudonyms?: Record<string, string>;
  fields?: { field: string; tagged: boolean; replacement: string | null }[];
  subject?: string | null;
  /** The kind of ID at each place. */
  subjects?: Record<string, string>;
  derived?: (Retention & { topic: string | null; kind: string })[];
  readers?: Reader[];
  other_readers?: string | null;
  webhooks?: { name: string | null; masked: boolean }[];
}

function keptText({ retention_ms, compacted, kept_until }: Retention, nowMs: number): string {
  if (kept_until)
    return `deleted, and removed ${Date.parse(kept_until) > nowMs + SOON_MS ? ago(kept_until, nowMs) : "shortly"}`;
  if (retention_ms === null) return compacted ? "until replaced" : "forever";
  return duration(Number(retention_ms) / 1000);
}

export function retentionText(retention: Retention, nowMs: number): string {
  return keptText(retention, nowMs) + (retention.tiered ? ", also in the object store" : "");
}

export function subjectTexts({ subject, subjects }: Pick<PersonalTopic, "subject" | "subjects">): string[] {
  const places = placeTexts(subjects);
  return places.length || !subject ? places : [subject];
}

/** What readers without clearance see of a topic that lists it; null for other topics. */
export function shownText(show: readonly string[] | null | undefined): string | null {
  if (!show) return null;
  return show.length > 0 ? `only ${show.join(", ")}` : "nothing";
}

export function placeTexts(kinds: Record<string, string> = {}): string[] {
  return Object.entries(kinds).map(([place, kind]) => `${place} (${kind})`);
}

export function readerNames({ readers = [] }: PersonalTopic, effect: Reader["effect"]): string[] {
  return readers.filter((reader) => reader.effect === effect).map(({ who }) => who);
}
