// A record that the user is writing, and the requests that validate and send it.
import { textToBase64 } from "../../lib/hex";
import { indentJson, isObject, parseJson, stringifyJson, type JsonObject } from "../../lib/json";
import { textAt, type Header, type StoredRecord } from "../shared/types";
import { partText } from "./record";

export interface Draft {
  key: string;
  /** One a line, as NAME=VALUE. */
  headers: string;
  value: string;
}

type Envelope = JsonObject & { headers: { name: string; value: string }[] };

function hasSchema(contract: JsonObject | null, part: "key" | "value"): boolean {
  return textAt(contract, part, "schema") !== "";
}

/** Starts from the contract's first example. */
export function exampleDraft(contract: JsonObject | null): Draft {
  const examples = isObject(contract?.value) ? contract?.value.examples : undefined;
  const example = Array.isArray(examples) && typeof examples[0] === "string" ? examples[0] : "";
  const headers = textAt(contract, "headers", "required").split(",").filter(Boolean);
  return {
    key: "",
    headers: headers.map((name) => `${name}=`).join("\n"),
    value: hasSchema(contract, "value") ? indentJson(example || "{}") : example,
  };
}

/** The form holds text. A copy of a tombstone, or of a record with other bytes, would be a different record. */
export function isCopyable({ tombstone, key_base64, value_base64, headers }: StoredRecord): boolean {
  const fits = ({ name = "=", value }: Header) =>
    name.startsWith("__") || (value != null && !/[=\n]/.test(name) && !/[\r\n]/.test(value));
  return !tombstone && key_base64 === undefined && value_base64 === undefined && headers.every(fits);
}

/** Leaves out the signature, which cannot be used twice, and the headers that the cluster adds. */
export function copyDraft(record: StoredRecord, contract: JsonObject | null): Draft {
  const own = record.headers.filter(
    ({ name, value }) => name && value != null && !/^(x-jws-signature$|writ-|__)/.test(name),
  );
  const text = (part: "key" | "value") =>
    hasSchema(contract, part) && record[part] != null
      ? stringifyJson(record[part], part === "value")
      : (partText(record, part) ?? "");
  return {
    key: text("key"),
    headers: own.map(({ name, value }) => `${name ?? ""}=${value ?? ""}`).join("\n"),
    value: text("value"),
  };
}

export function headerLines(draft: Draft): string[] {
  return draft.headers.split("\n").filter((line) => line.trim());
}

function parsed(text: string, what: string) {
  try {
    return parseJson(text, true);
  } catch (error) {
    throw new Error(`The ${what} is not JSON. ${(error as Error).message}`);
  }
}

/** The record in the envelope form. Throws an Error that says what is wrong. */
export function recordOf(draft: Draft, contract: JsonObject | null): Envelope {
  const headers = headerLines(draft).map((line) => {
    const [, name, value] = /^([^=]+)=(.*)$/s.exec(line) ?? [];
    if (name === undefined) throw new Error("Write each header on a line of its own, as NAME=VALUE.");
    return { name: name.trim(), value: value ?? "" };
  });
  const record: Envelope = { headers };
  if (draft.key) record.key = hasSchema(contract, "key") ? parsed(draft.key, "key") : draft.key;
  if (hasSchema(contract, "value")) record.value = parsed(draft.value, "value");
  else record.value_base64 = textToBase64(draft.value);
  return record;
}
