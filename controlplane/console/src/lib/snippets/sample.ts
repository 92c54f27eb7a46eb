// A record that a contract accepts, from which the snippets are made.
import type { KafkaListener } from "../connection";
import type { Contract } from "../contract";
import { textToBase64 } from "../hex";
import { parseJson, stringifyJson, tokenize } from "../json";
import { withQuery } from "../urls";

export type Transport = "http" | "kafka";

export interface Sample {
  topic: string;
  /** The URL of the topic's records. */
  url: string;
  key?: string;
  partitioner?: "murmur2" | "crc32";
  headers: [string, string][];
  /** JSON text. It is undefined where the bytes must be encoded first; they are then read from VALUE_FILE. */
  value?: string;
  /** The headers that the signature covers, if the record must be signed. */
  signed?: string[];
}

export interface Snippets {
  send: string;
  receive: string;
}

export const VALUE_FILE = "value.bin";
export const KEY_FILE = "producer.key";
export const AUTHORITY_FILE = "ca.crt";
/** The output of `writ client-config` that a program reads, unless its listener is open. */
export const SETTINGS = {
  kcat: { format: "kcat", file: "kcat.conf" },
  java: { format: "java", file: "client.properties" },
  json: { format: "json", file: "client.json" },
} as const;
export const LIBRDKAFKA_PARTITIONERS = { murmur2: "murmur2_random", crc32: "consistent_random" } as const;
const TRACEPARENT = "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01";

function oneLine(example: string): string {
  try {
    return tokenize(example)
      .map((token) => token.text)
      .join("");
  } catch {
    return JSON.stringify(example);
  }
}

export function sampleOf(topic: string, contract: Contract | null, origin: string, transport: Transport): Sample {
  const { value, key, headers, signing, once } = contract ?? ({} as Partial<Contract>);
  const signed = signing?.required ? (signing.headers ?? []) : undefined;
  const identifying = once?.id === "cloudevent" ? ["ce_source", "ce_id"] : once?.header ? [once.header] : [];
  const names = new Set([...(headers?.required ?? []), ...(signed ?? []), ...identifying]);
  const storedAsText = !value || (["json", "bytes"].includes(value.format) && (value.framing ?? "none") === "none");
  // The HTTP route converts JSON, but a signature has to cover the converted bytes.
  const sentAsJson = storedAsText || (transport === "http" && !signed);
  const example = key?.examples?.[0];
  // The HTTP route stores a JSON key without white space and needless escapes.
  const exampleKey =
    example !== undefined && key?.format === "json" ? stringifyJson(parseJson(example, true)) : example;
  return {
    topic,
    url: `${origin}/v1/topics/${topic}/records`,
    key: exampleKey ?? (key?.required ? "key-1" : undefined),
    partitioner: key?.partitioner === "any" ? undefined : key?.partitioner,
    headers: [...names].map((name) => [name, name === "traceparent" ? TRACEPARENT : "example"]),
    value: sentAsJson ? oneLine(value?.examples?.[0] ?? "{}") : undefined,
    signed,
  };
}

/** The URL to which the record is posted, with its key and headers. */
export function sendUrl({ url, key, headers, signed }: Sample): string {
  // The route may respell a key that is given as text, which would invalidate a signature.
  const query = signed && key !== undefined ? { key_base64: textToBase64(key) } : { key };
  return headers
    .reduce((longer, [name, value]) => withQuery(longer, { header: `${name}:${value}` }), withQuery(url, query))
    .replace(/%3A/g, ":");
}

export function receiveUrl({ url }: Sample): string {
  return `${url}?from=earliest`;
}

export function contentType({ value, signed }: Sample): string {
  return value === undefined || signed ? "application/octet-stream" : "application/json";
}

export function servers({ addresses }: KafkaListener): string[] {
  return addresses.map(({ address }) => address);
}

/** Joins the lines that are strings. */
export function lines(...all: unknown[]): string {
  return all.filter((line) => typeof line === "string").join("\n");
}

/** A string literal of Python and JavaScript. */
export function literal(text: string): string {
  const escaped = JSON.stringify(text);
  return text.includes('"')
    ? `'${escaped.slice(1, -1).replace(/\\.|'/g, (part) => ({ '\\"': '"', "'": "\\'" })[part] ?? part)}'`
    : escaped;
}
