// Divides the values of records into columns, by the fields of their contract. Values stay text.
import type { SchemaField } from "../../lib/bodies";
import { parseJson, tokenize } from "../../lib/json";
import { ANY, matches } from "../../lib/schema";
import { visible } from "../../lib/text";

export const FIELD_COLUMNS_MAX = 6;
/** A longer value is not divided, so that a page of large records stays fast. */
export const DIVIDED_LENGTH_MAX = 100_000;

export type FieldPath = readonly string[];

const LABEL_LENGTH = 32;

export function columnLabel(path: FieldPath): string {
  const label = visible(path.join("."));
  return label.length > LABEL_LENGTH ? `…${label.slice(-LABEL_LENGTH)}` : label;
}

/** The first fields of the schema. An object is replaced by its own fields as long as those fit. */
export function chooseColumns(fields: readonly SchemaField[]): FieldPath[] {
  // The alternatives of a union can list a field several times.
  const paths = [...new Map(fields.map(({ path }) => [JSON.stringify(path), path])).values()];
  const childrenOf = (parent: FieldPath) =>
    paths.filter((path) => path.length === parent.length + 1 && parent.every((name, i) => name === path[i]));
  const isNamed = (path: FieldPath) => !path.includes(ANY);
  let columns: FieldPath[] = childrenOf([]).filter(isNamed).slice(0, FIELD_COLUMNS_MAX);
  for (let depth = 1; columns.some((path) => path.length === depth); depth++)
    for (const parent of columns.filter((path) => path.length === depth)) {
      const children = childrenOf(parent);
      if (children.length && children.every(isNamed) && columns.length - 1 + children.length <= FIELD_COLUMNS_MAX)
        columns = columns.flatMap((path) => (path === parent ? children : [path]));
    }
  return columns;
}

/** The members of an object, in their order, with the JSON of each value. */
function membersOf(json: string): [string, string][] {
  const members: [string, string][] = [];
  const tokens = tokenize(json).map((token) => token.text);
  for (let at = 1, start = 1, depth = 0; at < tokens.length; at++) {
    const token = tokens[at];
    if (depth === 0 && (token === "," || token === "}")) {
      if (at > start) members.push([parseJson(tokens[start] ?? "") as string, tokens.slice(start + 2, at).join("")]);
      start = at + 1;
    } else if (token === "{" || token === "[") depth++;
    else if (token === "}" || token === "]") depth--;
  }
  return members;
}

export interface Divided {
  /** The JSON for each column, or undefined if the value lacks the field. */
  cells: (string | undefined)[];
  /** An object with all members that have no column, if there are any. */
  rest?: string;
}

function fill(json: string, columns: readonly FieldPath[], wanted: number[], depth: number, cells: Divided["cells"]) {
  const rest: string[] = [];
  let open = wanted; // A repeated member must not replace the first.
  for (const [name, value] of membersOf(json)) {
    const nameOf = (column: number) => columns[column]?.[depth] ?? "";
    const exact = open.filter((column) => nameOf(column) === name);
    const own = exact.length ? exact : open.filter((column) => matches(nameOf(column), name));
    open = open.filter((column) => !own.includes(column));
    let left: string | undefined = value;
    if (own.length && (value === "null" || own.every((column) => columns[column]?.length === depth + 1))) {
      for (const column of own) cells[column] = value;
      left = undefined;
    } else if (own.length && value.startsWith("{")) left = fill(value, columns, own, depth + 1, cells);
    if (left !== undefined) rest.push(`${JSON.stringify(name)}:${left}`);
  }
  return rest.length ? `{${rest.join(",")}}` : undefined;
}

/** Undefined unless the JSON is an object that has at least one of the fields. */
export function divide(json: string, columns: readonly FieldPath[]): Divided | undefined {
  if (!json.startsWith("{") || json.length > DIVIDED_LENGTH_MAX) return undefined;
  const cells: Divided["cells"] = columns.map(() => undefined);
  const rest = fill(json, columns, [...columns.keys()], 0, cells);
  return cells.some((cell) => cell !== undefined) ? { cells, rest } : undefined;
}
