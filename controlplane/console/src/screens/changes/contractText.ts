// A contract while it is edited: its schema, and all other fields as one JSON text.
import { isObject, parseJson, stringifyJson, type JsonObject } from "../../lib/json";
import { textAt } from "../shared/types";
import { comparable, withField } from "./plan";

const SCHEMA = ["value", "schema"];

export interface ContractText {
  settings: string;
  /** While `settings` has a syntax error: its last value without one. */
  lastValid?: string;
  schema: string;
  /** A schema on one line is shown indented, but stays as it is unless the user edits it. */
  indented?: string;
}

export function contractText(document: JsonObject): ContractText {
  const schema = textAt(document, ...SCHEMA);
  const settings = stringifyJson(withField(document, SCHEMA, undefined), true);
  return { settings, schema, indented: schema.includes("\n") ? undefined : comparable(schema) };
}

/** Why the settings are not a JSON object, if so. */
export function syntaxErrorOf(settings: string): string | undefined {
  try {
    return isObject(parseJson(settings, true)) ? undefined : "It must be an object.";
  } catch (error) {
    return (error as Error).message;
  }
}

/** Undefined while the settings are not a JSON object. */
export function contractOf({ settings, schema }: ContractText): JsonObject | undefined {
  if (syntaxErrorOf(settings) !== undefined) return undefined;
  return withField(parseJson(settings, true) as JsonObject, SCHEMA, schema || undefined);
}

/** What the form's controls show, also during a syntax error. */
export function shownContract(text: ContractText): JsonObject {
  return contractOf(text) ?? contractOf({ ...text, settings: text.lastValid ?? "" }) ?? {};
}

export function withSettings(text: ContractText, settings: string): ContractText {
  const lastValid = syntaxErrorOf(text.settings) === undefined ? text.settings : text.lastValid;
  return { ...text, settings, lastValid };
}
