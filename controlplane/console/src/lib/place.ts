// Finds the place in a schema that a record has violated.
import { isObject, parseJson, stringifyJson, type Json } from "./json";

/** The schema as it is shown, and the lines to mark in it, counted from 0. `to` is exclusive. */
export interface Place {
  text: string;
  from: number;
  to: number;
}

/** The members and indexes that lead from a schema's root to one of its parts. */
type Path = string[];

const STEPS_MAX = 10_000;

export function splitPointer(pointer: string): Path {
  return pointer
    .split("/")
    .slice(1)
    .map((part) => part.replace(/~1/g, "/").replace(/~0/g, "~"));
}

function members(value: Json | undefined): [string, Json][] {
  return Array.isArray(value) || isObject(value) ? Object.entries(value) : [];
}

export function valueAt(root: Json | undefined, path: Path): Json | undefined {
  return path.reduce((value, name) => members(value).find(([member]) => member === name)?.[1], root);
}

const DATA_KEYWORDS = ["const", "default", "enum", "example", "examples"];
const NAMING_KEYWORDS = ["$defs", "definitions", "dependentSchemas", "patternProperties", "properties"];

/** Returns the place that the reference of the subschema at `path` leads to, if the text has it. */
type Resolver = (path: Path, reference: string) => Path | undefined;

/** Splits a reference into its absolute URI and its fragment. */
function locate(reference: string, base: string): [string, string] {
  const [uri = "", fragment = ""] = reference.split("#");
  try {
    return [uri ? new URL(uri, base).href : base, decodeURIComponent(fragment)];
  } catch {
    return [uri || base, fragment];
  }
}

function resolverOf(root: Json): Resolver {
  const rootBase = "https://schema.invalid/"; // of a schema without an $id
  const named = new Map<string, Path>([[`${rootBase}#`, []]]);
  const bases = new Map<string, string>();
  const visit = (schema: Json, path: Path, outerBase: string) => {
    let base = outerBase;
    if (isObject(schema)) {
      const id = schema.$id ?? schema.id;
      const anchors = [schema.$anchor, schema.$dynamicAnchor];
      if (typeof id === "string") {
        const [uri, fragment] = locate(id, base);
        base = uri;
        anchors.push("", fragment);
      }
      for (const anchor of anchors)
        if (typeof anchor === "string" && !named.has(`${base}#${anchor}`)) named.set(`${base}#${anchor}`, path);
      bases.set(JSON.stringify(path), base);
    }
    for (const [keyword, value] of members(schema)) {
      if (NAMING_KEYWORDS.includes(keyword))
        for (const [name, member] of members(value)) visit(member, [...path, keyword, name], base);
      else if (!DATA_KEYWORDS.includes(keyword)) visit(value, [...path, keyword], base);
    }
  };
  visit(root, [], rootBase);
  return (path, reference) => {
    const [uri, fragment] = locate(reference, bases.get(JSON.stringify(path)) ?? rootBase);
    if (!fragment.startsWith("/")) return named.get(`${uri}#${fragment}`);
    const resource = named.get(`${uri}#`);
    return resource && [...resource, ...splitPointer(fragment)];
  };
}

/** The subschemas that apply to the same value as those at `paths`, including these. */
function applicable(root: Json, resolve: Resolver, paths: Path[]): Path[] {
  const found = new Map(paths.map((path) => [JSON.stringify(path), path]));
  for (const path of found.values()) {
    const schema = valueAt(root, path);
    if (!isObject(schema) || found.size > STEPS_MAX) continue;
    const more = ["then", "else"].filter((keyword) => keyword in schema).map((keyword) => [...path, keyword]);
    for (const keyword of ["allOf", "anyOf", "oneOf"])
      more.push(...members(schema[keyword]).map(([i]) => [...path, keyword, i]));
    const target = typeof schema.$ref === "string" && resolve(path, schema.$ref);
    if (target) more.push(target);
    for (const next of more) found.set(JSON.stringify(next), next);
  }
  return [...found.values()];
}

function inJsonSchema(root: Json, place: Path, keyword: string): Path {
  const resolve = resolverOf(root);
  let paths = applicable(root, resolve, [[]]);
  for (const name of place) {
    const steps = [["properties", name], ["prefixItems", name], ["items", name], ["items"], ["additionalProperties"]];
    const next = paths.flatMap((path) => {
      const step = steps.find((one) => isObject(valueAt(root, [...path, ...one])));
      return step ? [[...path, ...step]] : [];
    });
    if (!next.length) break;
    paths = applicable(root, resolve, next);
  }
  return paths.map((path) => [...path, keyword]).find((path) => valueAt(root, path) !== undefined) ?? paths[0] ?? [];
}

function avroNames(type: Json, path: Path, names: Map<string, Path>): Map<string, Path> {
  if (isObject(type) && type.type === "record" && typeof type.name === "string")
    names.set(type.name.replace(/.*\./, ""), path);
  for (const [name, member] of members(type)) avroNames(member, [...path, name], names);
  return names;
}

function inAvro(root: Json, place: Path): Path {
  const names = avroNames(root, [], new Map());
  const branches = (path: Path): Path[] => {
    const type = valueAt(root, path);
    if (Array.isArray(type)) return type.flatMap((_, i) => branches([...path, String(i)]));
    return [(typeof type === "string" && names.get(type.replace(/.*\./, ""))) || path];
  };
  let field: Path = [];
  let types = branches([]);
  for (const name of place) {
    const fields = types.flatMap((path) =>
      members(valueAt(root, [...path, "fields"])).map(([i]) => [...path, "fields", i]),
    );
    const named = fields.find((path) => valueAt(root, [...path, "name"]) === name);
    const element = types
      .flatMap((path) => [
        [...path, "items"],
        [...path, "values"],
      ])
      .find((path) => valueAt(root, path));
    field = named ?? field;
    // Anything else names a branch of a union.
    if (named) types = branches([...named, "type"]);
    else if (element) types = branches(element);
  }
  return field;
}

function lineCount(value: Json): number {
  const inner = members(value).reduce((sum, [, member]) => sum + lineCount(member), 0);
  return inner ? inner + 2 : 1;
}

function linesOf(root: Json, path: Path): Place {
  let [value, from] = [root, 0];
  for (const step of path) {
    from++;
    for (const [name, member] of members(value)) {
      if (name === step) {
        value = member;
        break;
      }
      from += lineCount(member);
    }
  }
  return { text: stringifyJson(root, true), from, to: path.length ? from + lineCount(value) : 0 };
}

function inProtobuf(text: string, type: string, place: Path): Place {
  const plain = (name: string) => name.replace(/.*\./, "").replace(/_/g, "").toLowerCase();
  const code = text.replace(/"(?:[^"\\\n]|\\.)*"|\/\/.*|\/\*[^]*?\*\//g, (skipped) => skipped.replace(/[^\n]/g, " "));
  const fields: { message: string; name: string; type: string; at: number }[] = [];
  const open: string[] = [];
  for (const match of code.matchAll(/\bmessage\s+(\w+)\s*\{|[{}]|(?<![\w.])([\w.]+)(?:\s*>\s*|\s+)(\w+)\s*=\s*\d/g)) {
    const message = open[open.length - 1] ?? "";
    if (match[0] === "}") open.pop();
    else if (match[0].endsWith("{")) open.push(match[1] ? plain(match[1]) : message);
    else fields.push({ message, type: plain(match[2] ?? ""), name: plain(match[3] ?? ""), at: match.index ?? 0 });
  }
  let message = fields.some((field) => field.message === plain(type))
    ? plain(type)
    : plain(/\bmessage\s+(\w+)/.exec(code)?.[1] ?? "");
  let line: number | undefined;
  for (const name of place) {
    const field = fields.find((one) => one.message === message && one.name === plain(name));
    if (!field) continue; // an index, or the key of a map
    line = code.slice(0, field.at).split("\n").length - 1;
    message = field.type;
  }
  return { text, from: line ?? 0, to: line === undefined ? 0 : line + 1 };
}

export interface Violation {
  /** A JSON Pointer into the record. */
  path: string;
  /** As in the ledger: value.schema#minimum. */
  rule: string;
}

/** `type` is the contract's message type. If no place is found, no line is marked. */
export function placeInSchema(format: string, schema: string, type: string, { path, rule }: Violation): Place {
  const place = splitPointer(path);
  if (format === "protobuf") return inProtobuf(schema, type, place);
  try {
    const root = parseJson(schema, true);
    return linesOf(root, format === "avro" ? inAvro(root, place) : inJsonSchema(root, place, rule.replace(/.*#/, "")));
  } catch {
    return { text: schema, from: 0, to: 0 };
  }
}
