// The rules of contracts and Policies: their names in verdicts, and the mistakes that a plan finds in them.
import { isObject, type Json, type JsonObject } from "./json";
import { positionIn } from "./phrases";
import type { Place } from "./place";
import { toYaml } from "./yaml";

/** An item of /v1/topics/NAME/rules. */
export type Rule = {
  name: string;
  expression: string;
  mode: string;
  message?: string;
  dialect?: string;
  /** The Policy from which the topic inherits the rule. */
  policy?: string;
};

/** Reads a verdict's rules#NAME or policy.POLICY#NAME. */
export function ruleNamed(rule: string): { name: string; policy?: string } | undefined {
  const [, policy, name] = /^(?:rules|policy\.([^#]+))#(.+)$/.exec(rule) ?? [];
  return name ? { name, policy } : undefined;
}

/** The rules of a document that is being edited, and may hold anything. */
export function rulesOf(document: JsonObject | undefined): JsonObject[] {
  return Array.isArray(document?.rules) ? document.rules.map((rule) => (isObject(rule) ? rule : {})) : [];
}

export function placeOfRule(rules: JsonObject[], name: string): Place | undefined {
  const at = rules.findIndex((rule) => rule.name === name);
  const yaml = (end?: number) => toYaml({ rules: rules.slice(0, end) }).trimEnd();
  return at < 0 ? undefined : { text: yaml(), from: yaml(at).split("\n").length, to: yaml(at + 1).split("\n").length };
}

export function unusedName(rules: readonly JsonObject[]): string {
  const names = new Set<Json | undefined>(rules.map(({ name }) => name));
  let number = rules.length + 1;
  while (names.has(`rule-${number}`)) number++;
  return `rule-${number}`;
}

export interface Mistake {
  /** The position of the rule in the contract; undefined if the mistake is elsewhere. */
  index?: number;
  field: string;
  detail: string;
}

export function mistakeOf({ pointer = "", detail }: { pointer?: string; detail: string }): Mistake {
  const place = pointer.replace(/^\/documents\/\d+/, "");
  const [, index, field = ""] = /^\/rules\/(\d+)\/?(.*)/.exec(place) ?? [];
  return index ? { index: Number(index), field, detail } : { field: place, detail };
}

/** Splits an expression around the word at the position that a message names. Columns count characters from 1. */
export function splitAtMistake(expression: string, detail: string): [string, string, string] | undefined {
  const position = positionIn(detail);
  if (!position) return undefined;
  const earlier = expression.split("\n").slice(0, position.line - 1);
  const at = earlier.reduce((sum, text) => sum + [...text].length + 1, position.column - 1);
  const before = [...expression].slice(0, at).join("");
  const rest = expression.slice(before.length);
  const word = /^(\.?\w+|[=!<>&|]+|.)/u.exec(rest)?.[0] ?? "";
  return [before, word || " ", rest.slice(word.length)];
}
