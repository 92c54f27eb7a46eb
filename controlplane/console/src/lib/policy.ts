// What the Policies supply to a topic's contract, and what they require of it. The node makes the decision; this only
// lets a form ask for the right things.
import { isObject, type Json, type JsonObject } from "./json";

export const POLICIES_PATH = "/v1/policies?limit=1000";
export const REQUIRED = "A Policy requires it.";

export function valueAt(value: Json | undefined, path: readonly string[]): Json | undefined {
  return path.reduce<Json | undefined>((outer, name) => (isObject(outer) ? outer[name] : undefined), value);
}

function prefixOf({ prefix }: JsonObject): string {
  return typeof prefix === "string" ? prefix : "";
}

/** The Policies that apply to one name. For each field, the one with the longest prefix that sets it counts. */
export class Terms {
  private readonly policies: JsonObject[];

  constructor(policies: readonly JsonObject[], name: string) {
    this.policies = policies
      .filter((policy) => name.startsWith(prefixOf(policy)))
      .sort((a, b) => prefixOf(b).length - prefixOf(a).length);
  }

  names(): string[] {
    return this.policies.map(({ name }) => String(name));
  }

  private setting(path: string[]): Json | undefined {
    return this.policies
      .map((policy) => valueAt(policy, path))
      .find((value) => value != null && !(Array.isArray(value) && value.length === 0));
  }

  /** A field of the Policies, or "" if none sets it. */
  text(...path: string[]): string {
    const value = this.setting(path);
    return value == null || isObject(value) ? "" : String(value);
  }

  list(...path: string[]): string[] {
    const value = this.setting(path);
    return Array.isArray(value) ? value.map(String) : [];
  }

  /** The default for a field of the contract. Null withdraws that of a shorter prefix. */
  defaultOf(path: readonly string[]): Json | undefined {
    return (
      this.policies.map((policy) => valueAt(policy.defaults, path)).find((value) => value !== undefined) ?? undefined
    );
  }

  /** The paths of the fields that must not be empty. */
  required(): string[][] {
    return this.list("required").map(pathOf);
  }
}

/** The choices that a Policy allows, and the present one. An empty list allows all. */
export function allowedOf<T extends readonly [string, string]>(
  options: readonly T[],
  allowed: string[],
  value: string,
) {
  return options.filter(([option]) => !allowed.length || allowed.includes(option) || option === value);
}

function pathOf(pointer: string): string[] {
  return pointer
    .split("/")
    .slice(1)
    .map((name) => name.replace(/~1/g, "/").replace(/~0/g, "~"));
}

const LABELS = new Map([
  ["name", "Name"],
  ["team", "Owning team"],
  ["description", "Description"],
  ["type", "Message type"],
  ["mode", "Mode"],
  ["partitions", "Partitions"],
  ["replicas", "Replicas"],
  ["min_insync_replicas", "Minimum in-sync replicas"],
  ["flush", "Flush"],
  ["tags", "Tags"],
  ["rules", "Rules"],
  ["value.format", "Format"],
  ["value.schema", "Schema"],
  ["value.compatibility", "Compatibility"],
  ["value.examples", "Example"],
  ["retention.time", "Retention"],
  ["limits.record", "Largest record"],
  ["headers.required", "Required headers"],
  ["signing.required", "Signatures"],
  ["personal.mode", "Personal data"],
  ["personal.fields", "Personal fields"],
  ["personal.show", "Fields shown without clearance"],
  ["deprecated.successor", "Successor"],
  ["deprecated.sunset", "Sunset"],
]);

/** What forms call a field of a contract. */
export function labelOf(path: readonly string[]): string {
  if (path[0] === "tags" && path.length > 1) return `Tag ${path[1]}`;
  return LABELS.get(path.join(".")) ?? path.join(".");
}

/** The field at which a violation points, by its label and its name in a document; "" for the whole document. */
export function fieldOfViolation(pointer = ""): string {
  const path = pathOf(pointer.replace(/^\/documents\/\d+/, ""));
  const [label, name] = [labelOf(path), path.join(".")];
  // A form edits the first document of a change.
  const index = Number(/^\/documents\/(\d+)/.exec(pointer)?.[1] ?? 0);
  if (index > 0 && name) return `${name} of document ${index + 1}`;
  return label.toLowerCase() === name.toLowerCase() ? label : `${label} (${name})`;
}

/** The limits of a field in words, if it has any. */
export function limitsText(least: string, most = ""): string | undefined {
  const limits = [least && `at least ${least}`, most && `at most ${most}`].filter(Boolean).join(" and ");
  return limits ? `A Policy requires ${limits}.` : undefined;
}
