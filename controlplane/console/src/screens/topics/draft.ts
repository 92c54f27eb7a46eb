// The values with which the form for a new topic starts. They follow the defaults and limits of the Policies for its
// name.
import { stringifyJson, type Json, type JsonObject } from "../../lib/json";
import { Terms, valueAt } from "../../lib/policy";
import { withOptionalField } from "../changes/plan";
import { textAt } from "../shared/types";

const ANY_OBJECT = '{"type": "object"}';
const REPLICAS = 3;
const FORMAT = ["value", "format"];
const SCHEMA = ["value", "schema"];
const UNITS: Record<string, number> = {
  ms: 1,
  s: 1e3,
  m: 60e3,
  h: 3600e3,
  d: 86400e3,
  KiB: 2 ** 10,
  MiB: 2 ** 20,
  GiB: 2 ** 30,
};

export interface Cluster {
  nodes?: number;
  policies: JsonObject[];
}

/** Of a duration or a size. NaN if the text is empty. */
function amountOf(text: string): number {
  return text === "forever" ? Infinity : parseFloat(text) * (UNITS[text.replace(/^[\d.]+/, "")] ?? 1);
}

function within(value: string, least: string, most: string): string {
  if (amountOf(value) < amountOf(least)) return least;
  return amountOf(value) > amountOf(most) ? most : value;
}

function among(value: string, allowed: string[]): string {
  return allowed.includes(value) ? value : (allowed[0] ?? value);
}

function schemaFor(format: string, terms: Terms): string | undefined {
  const given = format === (terms.defaultOf(FORMAT) ?? format) ? terms.defaultOf(SCHEMA) : undefined;
  if (given !== undefined && format !== "bytes") return typeof given === "string" ? given : stringifyJson(given);
  return format === "json" || format === "msgpack" ? ANY_OBJECT : undefined;
}

/** The paths are the same for every name. An undefined value leaves the field to the cluster. */
function suggestions(name: string, { nodes = REPLICAS, policies }: Cluster): [string[], Json | undefined][] {
  const terms = new Terms(policies, name);
  const given = (path: string[], standard: string | number) => textAt(terms.defaultOf(path) ?? standard);
  const atLeast = (field: string, standard: number) =>
    Math.max(Number(given([field], standard)), Number(terms.text(field, "min")));
  // A stated number would follow the contract into a cluster of another size.
  const ifLimited = (field: string, value: number) => (terms.text(field, "min") ? value : undefined);
  const replicas = atLeast("replicas", Math.min(nodes, REPLICAS));
  const compatibility = terms.text("compatibility").endsWith("TRANSITIVE") ? "FULL_TRANSITIVE" : "FULL";
  const mode = given(["mode"], "enforce").replace("false", "off");
  const retention = given(["retention", "time"], "7d");
  const record = given(["limits", "record"], "1MiB");
  const allowedRecord = within(record, "", terms.text("limits", "record"));
  const flushes = terms.list("flush");
  return [
    [["team"], terms.text("owner") || terms.defaultOf(["team"])],
    [["mode"], among(mode, terms.list("modes"))],
    [["partitions"], Number(given(["partitions"], 1))],
    [["replicas"], ifLimited("replicas", replicas)],
    [
      ["min_insync_replicas"],
      ifLimited("min_insync_replicas", atLeast("min_insync_replicas", replicas < REPLICAS ? 1 : 2)),
    ],
    [["flush"], flushes.length ? among(given(["flush"], "sync"), flushes) : undefined],
    [["retention", "time"], within(retention, terms.text("retention", "min"), terms.text("retention", "max"))],
    [["limits", "record"], allowedRecord === record ? undefined : allowedRecord],
    [["signing", "required"], terms.text("signing", "required") === "true" || undefined],
    [FORMAT, among(given(FORMAT, "json"), terms.list("formats"))],
    [["value", "compatibility"], given(["value", "compatibility"], compatibility)],
  ];
}

/** A schema that the user has not changed becomes the one for the new name and format. */
function withSchema(before: JsonObject, after: JsonObject, { policies }: Cluster): JsonObject {
  const suggested = (document: JsonObject) =>
    schemaFor(textAt(document, ...FORMAT), new Terms(policies, textAt(document, "name")));
  return valueAt(before, SCHEMA) === suggested(before) ? withOptionalField(after, SCHEMA, suggested(after)) : after;
}

export function firstDraft(team: string, cluster: Cluster): JsonObject {
  const empty: JsonObject = { kind: "Topic", name: "" };
  const draft = suggestions("", cluster).reduce((all, [path, value]) => withOptionalField(all, path, value), empty);
  const schema = schemaFor(textAt(draft, ...FORMAT), new Terms(cluster.policies, ""));
  return withOptionalField(team ? { ...draft, team } : draft, SCHEMA, schema);
}

/** The values that the user has not changed become those for the new name. */
export function renamed(document: JsonObject, name: string, cluster: Cluster): JsonObject {
  const before = suggestions(textAt(document, "name"), cluster);
  const draft = suggestions(name, cluster).reduce<JsonObject>(
    (all, [path, value], i) =>
      textAt(all, ...path) === textAt(before[i]?.[1]) ? withOptionalField(all, path, value) : all,
    { ...document, name },
  );
  return withSchema(document, draft, cluster);
}

export function reformatted(document: JsonObject, format: string, cluster: Cluster): JsonObject {
  return withSchema(document, withOptionalField(document, FORMAT, format), cluster);
}
