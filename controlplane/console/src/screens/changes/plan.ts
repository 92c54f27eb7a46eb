// What a change would do.
import type { AccessChange, Omission } from "../../lib/bodies";
import { indentJson, isObject, stringifyJson, type Json, type JsonObject } from "../../lib/json";

export interface FieldChange {
  pointer: string;
  old?: Json;
  new?: Json;
}

export interface DocumentChange {
  action: string;
  kind: string;
  name: string;
  fields?: FieldChange[];
  /** The values that Policies supply to a first contract. */
  defaults?: { pointer: string; value: Json; policy: string }[];
}

/** Whom a blocked schema change stops. The examples are JSON texts. */
export interface Incompatibility {
  message: string;
  example: string | null;
  undeclared_example?: string;
  advice?: string;
}

export interface Finding {
  code: string;
  detail: string;
  /** The document that an impact concerns. */
  name?: string;
  pointer?: string;
  guard?: boolean;
  incompatibility?: Incompatibility;
}

export interface AccessDifference {
  access?: AccessChange[];
  access_omitted?: number;
}

export interface Plan extends AccessDifference {
  version: number;
  changes: DocumentChange[];
  violations: Finding[];
  impact: Finding[];
  weaknesses?: (Finding & { remedy: string })[];
  omitted?: Omission[];
}

/** How the contracts check less than they seem to, each with its remedy. */
export function weaknessesOf(plan: Plan): Finding[] {
  return (plan.weaknesses ?? []).map(({ code, detail, remedy }) => ({ code, detail: `${detail}; ${remedy}` }));
}

/** A guard is a violation that the user can accept by name. */
export function isGuard({ guard }: Finding): boolean {
  return guard === true;
}

export function guardsOf(plan: Plan): string[] {
  return [...new Set(plan.violations.filter(isGuard).map(({ code }) => code))];
}

export function mayProceed(plan: Plan, accepted: readonly string[]): boolean {
  return plan.violations.every((violation) => isGuard(violation) && accepted.includes(violation.code));
}

/** Does the catalogue already have the planned documents? */
export function isInForce({ changes, violations }: Plan): boolean {
  return !violations.length && changes.every(({ action }) => action === "unchanged");
}

export function isSamePlan(a: Plan, b: Plan): boolean {
  const effect = (plan: Plan) => stringifyJson({ ...plan, version: 0 } as unknown as Json);
  return effect(a) === effect(b);
}

/** What the plan of a contract does, if its name is no longer `name`. */
export function renameText({ changes: [change] }: Plan, name: string): string | undefined {
  if (change?.kind !== "Topic" || change.name === name) return undefined;
  const effect = change.action === "create" ? "creates a second topic" : "replaces the contract of another topic";
  return `This ${effect}, ${change.name}. ${name} keeps its contract and its records.`;
}

/** What applying the edited contract of the topic `name` has done. */
export function appliedText({ changes: [change] }: Plan, name: string): string {
  if (!change || change.action === "unchanged") return "Your version of the contract is in force.";
  if (change.name === name && change.action === "update") return "The contract was changed.";
  const done = `The ${change.kind.toLowerCase()} ${change.name} was ${change.action}d.`;
  return change.name === name ? done : `${done} ${name} is unchanged.`;
}

/** A field's value as lines to compare. JSON in a string is indented, so that its layout is no difference. */
export function comparable(value: Json | undefined): string {
  if (value == null) return "";
  if (typeof value !== "string") return stringifyJson(value, true);
  try {
    return /^\s*[{[]/.test(value) ? indentJson(value) : value;
  } catch {
    return value;
  }
}

/** A copy of the document with one field replaced. An undefined value removes the field. */
export function withField(document: JsonObject, [name = "", ...rest]: string[], value: Json | undefined): JsonObject {
  const member = rest.length ? withField({ ...(document[name] as JsonObject) }, rest, value) : value;
  if (member !== undefined) return { ...document, [name]: member };
  return Object.fromEntries(Object.entries(document).filter(([other]) => other !== name));
}

/** Like withField, but an empty text removes the field, and a group that has become empty is removed too. */
export function withOptionalField(document: JsonObject, path: string[], value: Json | undefined): JsonObject {
  const changed = withField(document, path, value === "" ? undefined : value);
  const group = changed[path[0] ?? ""];
  const isEmpty = path.length > 1 && isObject(group) && Object.keys(group).length === 0;
  return isEmpty ? withField(changed, path.slice(0, 1), undefined) : changed;
}
