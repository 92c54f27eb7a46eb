// The items of /v1/personal.
import { useApi } from "../../app/hooks";
import type { Page } from "../../app/api";
import { duration } from "../../lib/format";
import type { Num } from "../../lib/json";
import { withQuery } from "../../lib/urls";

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
  derived?: (Retention & { topic: string | null; kind: string })[];
  readers?: Reader[];
  other_readers?: string | null;
  webhooks?: { name: string | null; masked: boolean }[];
}

export function retentionText({ retention_ms, compacted, tiered, kept_until }: Retention): string {
  const time =
    retention_ms === null ? (compacted ? "until replaced" : "forever") : duration(Number(retention_ms) / 1000);
  return [time, tiered && "also in the object store", kept_until && "deleted but kept"].filter(Boolean).join(", ");
}

/** What readers without clearance see of a topic that lists it; null for other topics. */
export function shownText(show: readonly string[] | null | undefined): string | null {
  if (!show) return null;
  return show.length > 0 ? `only ${show.join(", ")}` : "nothing";
}

export function pseudonymTexts(pseudonyms: Record<string, string> = {}): string[] {
  return Object.entries(pseudonyms).map(([place, kind]) => `${place} (${kind})`);
}

export function readerNames({ readers = [] }: PersonalTopic, effect: Reader["effect"]): string[] {
  return readers.filter((reader) => reader.effect === effect).map(({ who }) => who);
}

/** The marked fields of a topic, including those that tags select. Nothing is loaded for null. */
export function useMarkedFields(topic: string | null): string[] {
  const list = useApi<Page<PersonalTopic>>(topic && withQuery("/v1/personal", { topic, limit: 1 }));
  return list.data?.items[0]?.fields?.map(({ field }) => field) ?? [];
}
