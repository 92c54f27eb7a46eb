// A record that the user is writing, and the requests that validate and send it.
import { readBinary, toHex, toText, writeBinary, type BinaryForm } from "../../lib/binary";
import { textToBase64 } from "../../lib/hex";
import { Exact, indentJson, isObject, parseJson, stringifyJson, tokenize, type JsonObject } from "../../lib/json";
import type { Words } from "../../lib/text";
import { textAt, type Header, type StoredRecord } from "../shared/types";
import { header, quarantinedFrom } from "./record";

export type Form = "text" | BinaryForm;

export interface Draft {
  key: string;
  keyForm?: Form;
  /** One a line, as NAME=VALUE or NAME:FORM=VALUE. A name may be a JSON string. */
  headers: string;
  value: string;
  valueForm?: Form;
  tombstone?: boolean;
  /** Empty: chosen by the key. */
  partition?: string;
}

type Envelope = Pick<StoredRecord, "headers" | "key" | "key_base64" | "value" | "value_base64">;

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
    headers: headers.map((name) => headerLine({ name, value: "" })).join("\n"),
    value: hasSchema(contract, "value") ? indentJson(example || "{}") : example,
  };
}

const HEADER_LINE = /^\s*("(?:[^"\\]|\\.)*"|[^="][^=]*?)(?::(int32|int64|uuid|hex|null))?\s*=(.*)$/s;
// A schema ID is set anew, a signature cannot be used twice, and writ- headers are the cluster's.
// A copy of a masked record stays marked, so that it cannot replace the real one.
const NOT_COPIED = /^(__(key|value)_schema_id$|x-jws-signature$|writ-(?!masked$))/;

function headerLine({ name = "", value, value_base64 }: Header): string {
  const written = /^[\w.-]+$/.test(name) ? name : stringifyJson(name);
  if (value_base64 !== undefined) {
    const { form, text } = readBinary(value_base64);
    return `${written}:${form}=${text}`;
  }
  if (value == null) return `${written}:null=`;
  return /[\r\n]/.test(value) ? `${written}:hex=${toHex(textToBase64(value))}` : `${written}=${value}`;
}

function parseHeader(line: string): Header {
  const [, written, form, value = ""] = HEADER_LINE.exec(line) ?? [];
  if (written === undefined || (form === "null" && value))
    throw new Error("Write each header on a line of its own, as NAME=VALUE.");
  const name = written.startsWith('"') ? (parseJson(written) as string) : written;
  if (!form || form === "null") return { name, value: form ? null : value };
  return { name, value_base64: writeBinary(form as BinaryForm, value, `header ${name}`) };
}

/** What the contract will encode again is copied as JSON, and everything else byte for byte. */
function copyPart(
  record: StoredRecord,
  raw: StoredRecord,
  contract: JsonObject | null,
  part: "key" | "value",
): { form: Form; text: string } {
  const [decoded, base64] = [record[part], raw[`${part}_base64`]];
  if (base64 === undefined) return { form: "text", text: "" };
  const text = toText(base64);
  const fitsField = text !== undefined && !(part === "key" ? /^$|\p{Cc}/u : /[^\P{Cc}\n\t]/u).test(text);
  // A decoded key comes with its bytes if it would be encoded differently, and so become another key.
  if (part === "key" && decoded !== undefined && record.key_base64 !== undefined) return readBinary(base64);
  if (hasSchema(contract, part) && decoded !== undefined && decoded !== text)
    return { form: "text", text: stringifyJson(decoded, part === "value") };
  if (fitsField) return { form: "text", text };
  return part === "key" ? readBinary(base64) : { form: "hex", text: toHex(base64) };
}

/** `raw` is the same record with its stored bytes. The contract is that of the topic to which the copy goes. */
export function copyDraft(record: StoredRecord, raw: StoredRecord, contract: JsonObject | null): Draft {
  const key = copyPart(record, raw, contract, "key");
  const value = copyPart(record, raw, contract, "value");
  return {
    key: key.text,
    keyForm: key.form,
    headers: record.headers
      .filter(({ name = "" }) => !NOT_COPIED.test(name))
      .map(headerLine)
      .join("\n"),
    value: value.text,
    valueForm: value.form,
    tombstone: record.tombstone,
    partition: quarantinedFrom(record) ? header(record, "writ-partition") : String(record.partition),
  };
}

function jsonOf(text: string, part: "key" | "value"): Exact {
  try {
    const tokens = tokenize(text);
    return new Exact(part === "key" ? text : tokens.map((token) => token.text).join(""));
  } catch (error) {
    throw new Error(`The ${part} is not JSON. ${(error as Error).message}`);
  }
}

/** The key, headers and value in the envelope form. Throws an Error that says what is wrong. */
export function recordOf(draft: Draft, contract: JsonObject | null): Envelope {
  const { key, keyForm = "text", value, valueForm = "text" } = draft;
  const record: Envelope = {
    headers: draft.headers
      .split("\n")
      .filter((line) => line.trim())
      .map(parseHeader),
  };
  if (keyForm !== "text") record.key_base64 = writeBinary(keyForm, key, "key");
  else if (key) record.key = hasSchema(contract, "key") ? jsonOf(key, "key") : key;
  if (draft.tombstone) return record;
  if (valueForm !== "text") record.value_base64 = writeBinary(valueForm, value, "value");
  else if (hasSchema(contract, "value")) record.value = jsonOf(value, "value");
  else record.value_base64 = textToBase64(value);
  return record;
}

/** The body of the request that sends it. */
export function envelopeOf(draft: Draft, contract: JsonObject | null) {
  const partition = draft.partition ? Number(draft.partition) : undefined;
  return { ...recordOf(draft, contract), tombstone: Boolean(draft.tombstone), partition };
}

const ARGUMENT_MAX = 20_000;

/** The arguments of writ send after the topic. */
export function sendArguments(draft: Draft, contract: JsonObject | null): Words {
  if (draft.value.length > ARGUMENT_MAX) return ["--envelope", "--file", "FILE"];
  let record;
  try {
    record = envelopeOf(draft, contract);
  } catch {
    return ["VALUE"];
  }
  const value = record.value === undefined ? draft.value : stringifyJson(record.value);
  const isPlain =
    record.key_base64 === undefined &&
    record.headers.every(({ name = "", value: text }) => /^[\w.-]+$/.test(name) && text != null) &&
    (draft.tombstone || (draft.valueForm !== "hex" && /^[^-].*$/.test(value)));
  if (!isPlain) return ["--envelope", stringifyJson(record)];
  return [
    ...(draft.key ? ["--key", draft.key] : []),
    ...(draft.partition ? ["--partition", draft.partition] : []),
    ...record.headers.flatMap((one) => ["-H", headerLine(one)]),
    draft.tombstone ? "--tombstone" : value,
  ];
}
