// The values with which the form for a new topic starts. They follow the defaults of the Policies for its name.
import { isObject, type Json, type JsonObject } from "../../lib/json";
import { withField } from "../changes/plan";
import { textAt } from "../shared/types";

export const ANY_OBJECT = '{"type": "object"}';
const REPLICAS = 3;

export interface Cluster {
  nodes?: number;
  policies: JsonObject[];
}

function defaultOf(policies: JsonObject[], name: string, path: string[]): Json | undefined {
  return policies
    .filter((policy) => name.startsWith(textAt(policy, "prefix")))
    .sort((a, b) => textAt(b, "prefix").length - textAt(a, "prefix").length)
    .map((policy) => path.reduce((outer, step) => (isObject(outer) ? outer[step] : undefined), policy.defaults))
    .find((value) => value !== undefined);
}

function suggestions(name: string, { nodes = REPLICAS, policies }: Cluster): [string[], Json][] {
  const standard: [string[], Json][] = [
    [["mode"], "enforce"],
    [["partitions"], 1],
    [["replicas"], Math.min(nodes, REPLICAS)],
    [["min_insync_replicas"], nodes < REPLICAS ? 1 : 2],
    [["retention", "time"], "7d"],
    [["value", "format"], "json"],
    [["value", "compatibility"], "NONE"],
  ];
  return standard.map(([path, value]) => [path, defaultOf(policies, name, path) ?? value]);
}

export function firstDraft(team: string, cluster: Cluster): JsonObject {
  const start: JsonObject = { kind: "Topic", name: "", team };
  const draft = suggestions("", cluster).reduce((document, [path, value]) => withField(document, path, value), start);
  return textAt(draft, "value", "format") === "json" ? withField(draft, ["value", "schema"], ANY_OBJECT) : draft;
}

/** The values that the user has not changed become those for the new name. */
export function renamed(document: JsonObject, name: string, cluster: Cluster): JsonObject {
  const before = suggestions(textAt(document, "name"), cluster);
  return suggestions(name, cluster).reduce(
    (draft, [path, value], i) =>
      textAt(draft, ...path) === textAt(before[i]?.[1]) ? withField(draft, path, value) : draft,
    withField(document, ["name"], name),
  );
}
