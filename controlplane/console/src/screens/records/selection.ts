// Which records the URL selects, as parameters of the API and as a command.
import { useLocation } from "../../app/router";
import { mayBeBinary } from "../../lib/binary";
import type { Equivalent, Words } from "../../lib/text";
import { BASE, topicPath, withQuery, type Query } from "../../lib/urls";
import { useTextFilter } from "../shared/filter";
import { conditionMistake, fieldCondition } from "./condition";
import type { FieldPath } from "./fieldColumns";

export type Start = "newest" | "oldest" | "time" | "offset";

export interface Selection {
  filter: Query;
  start: Query;
  live: boolean;
  searching: boolean;
  mistake?: string;
  command: Equivalent;
}

export function startOf(from: string): Start {
  if (from === "") return "newest";
  if (from === "earliest") return "oldest";
  return /^\d+$/.test(from) ? "offset" : "time";
}

/** The places in which the search can look: its name in the URL, its label, and an example. */
export const SCOPES = [
  ["contains", "Anywhere", "Search keys, headers and values"],
  ["key", "Key", "Text, integer, UUID or 0x and hex"],
  ["header", "Header", "NAME or NAME=VALUE"],
  ["where", "Field", "customer.id=c-217, or total >= 100"],
] as const;

export function useSelection(topic: string, columns: readonly FieldPath[]): Selection {
  const { query } = useLocation();
  const [, , typed] = useTextFilter("q");
  const scope = SCOPES.find(([id]) => id === query.get("in"))?.[0] ?? "contains";
  const search = scope === "where" ? fieldCondition(typed, columns) : typed;
  const key = mayBeBinary(search) ? "search_key" : "key";
  const parameter = { contains: "search", key, header: "search_header", where: "where" }[scope];
  const from = query.get("from") ?? "";
  const partition = query.get("partition") || (startOf(from) === "offset" ? "0" : "");
  const live = query.has("live") && !from;
  const filter = { partition, [parameter]: search };
  const start = { from, order: from ? "oldest" : "newest" };
  const read: Words = [
    "read",
    topic,
    ...(partition ? ["--partition", partition] : []),
    ...(from ? ["--from", from === "earliest" ? "start" : from] : []),
    ...(search ? ["--key", search] : []),
    live && "--follow",
  ];
  const url = location.origin + BASE + withQuery(topicPath(topic, "/records"), live ? filter : { ...filter, ...start });
  // writ read can search only by the text of a key.
  const command = search && parameter !== "key" ? { url, stream: live } : read;
  return { filter, start, live, searching: search !== "", mistake: conditionMistake(scope, search), command };
}
