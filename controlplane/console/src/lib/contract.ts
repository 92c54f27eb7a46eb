// A topic and its contract, as /v1/topics/NAME returns them.
import { indentJson } from "./json";

export interface Payload {
  format: string;
  schema?: string;
  framing?: string;
  compatibility?: string;
  protovalidate?: string;
  required?: boolean;
  partitioner?: "murmur2" | "crc32" | "any";
  examples?: string[];
}

export interface Deprecation {
  successor?: string | null;
  /** A date, or a time in RFC 3339 format. */
  sunset?: string | null;
}

export interface Contract {
  team: string;
  access?: "team" | "listed";
  description?: string;
  event?: string;
  type?: string;
  value: Payload;
  key?: Payload;
  headers?: { required?: string[] };
  signing?: { required?: boolean; window?: string; headers?: string[] };
  once?: { id?: string; header?: string; window?: string };
  retention?: { time?: string; bytes?: string; cleanup?: string; local?: string; local_bytes?: string };
  limits?: { record?: string };
  replicas?: number;
  min_insync_replicas?: number;
  retry?: string[];
  index?: string[];
  personal?: {
    mode: string;
    show?: string[];
    pseudonyms?: Record<string, string>;
    fields?: string[];
    tags?: string[];
    subject?: string;
  };
  deprecated?: Deprecation;
  tags?: Record<string, string>;
}

export interface Topic {
  /** The user may read only the contract. */
  discovered?: boolean;
  name: string;
  version: number;
  updated_at: string;
  mode: string;
  partitions: number;
  /** For a retry or dead-letter topic. */
  ladder?: { topic: string; group: string; rung: number };
  document: Contract | null;
}

export const FORMAT_NAMES: Record<string, string> = {
  json: "JSON",
  avro: "Avro",
  protobuf: "Protobuf",
  msgpack: "MessagePack",
  bytes: "Bytes",
  string: "String",
};

/** A schema or an example, indented if it is JSON. */
export function readable(text: string): string {
  try {
    return `${indentJson(text)}\n`;
  } catch {
    return text;
  }
}

/** The contract in a form whose lines can be compared: schemas and examples are indented. */
export function comparable(contract: Contract): Contract {
  const indented = (payload: Payload) => ({
    ...payload,
    schema: payload.schema && readable(payload.schema),
    examples: payload.examples?.map(readable),
  });
  return { ...contract, value: indented(contract.value), key: contract.key && indented(contract.key) };
}
