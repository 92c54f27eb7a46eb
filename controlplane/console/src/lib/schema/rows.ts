// A schema as rows of a table.
import { stringifyJson } from "../json";

export interface Field {
  /** The names from the top of the value. ANY stands for every item of an array or map. */
  path: string[];
  name: string;
  depth: number;
  type: string;
  required: boolean;
  description?: string;
  rules: string[];
}

export const ANY = "*";
const FIELDS_MAX = 1000;
const DEPTH_MAX = 12;
const STEPS_MAX = 50_000;

/** Collects fields within limits: a small schema whose definitions use each other twice has exponentially many. */
export class Rows {
  readonly fields: Field[] = [];
  truncated = false;
  private steps = 0;

  mayContinue(depth: number): boolean {
    const may = this.fields.length < FIELDS_MAX && depth <= DEPTH_MAX && this.steps++ < STEPS_MAX;
    if (!may) this.truncated = true;
    return may;
  }
}

export function textOf(value: unknown): string | undefined {
  return typeof value === "string" ? value : undefined;
}

export function listOf(value: unknown): unknown[] {
  return Array.isArray(value) ? value : [];
}

export function oneOf(values: unknown[]): string {
  const shown = values.slice(0, 20).map((value) => textOf(value) ?? stringifyJson(value));
  return `one of ${shown.join(", ")}${values.length > shown.length ? ", …" : ""}`;
}

export function pointerSegments(pointer: string): string[] {
  return pointer
    .split("/")
    .slice(1)
    .map((segment) => segment.replace(/~1/g, "/").replace(/~0/g, "~"));
}

// Protobuf's JSON mapping writes on_hand as onHand.
function matches(name: string, segment?: string): boolean {
  return (
    segment !== undefined &&
    (name === ANY || name === segment || name.replace(/_(.)/g, (_, next: string) => next.toUpperCase()) === segment)
  );
}

/** Is the field at or inside one of these JSON Pointers, in which a step may be `*`? */
export function isMarked({ path }: Field, pointers: readonly string[]): boolean {
  return pointers.map(pointerSegments).some((segments) =>
    segments.every((segment, i) => {
      const name = path[i];
      // The items of an array of scalars have no row of their own.
      return segment === ANY || (name !== undefined && matches(name, segment));
    }),
  );
}

/** Is the field at or inside a declared pointer? There, an array needs no step, and a number stands for every item. */
export function isReadBy({ path }: Field, pointer: string): boolean {
  const segments = pointerSegments(pointer);
  const isItem = (segment: string) => segment === ANY || /^\d+$/.test(segment);
  // The numbers of segments that the names so far can stand for.
  let taken = [0];
  for (const name of path) {
    if (taken.includes(segments.length)) return true;
    const named = (segment = "") => (name === ANY ? isItem(segment) : segment === ANY || matches(name, segment));
    const next = taken.filter((n) => named(segments[n])).map((n) => n + 1);
    taken = [...new Set(name === ANY ? [...taken, ...next] : next)];
  }
  // The items of an array of scalars have no row of their own.
  return taken.some((n) => n === segments.length || (n > 0 && segments.slice(n).every(isItem)));
}

/** The innermost field that contains the place that a JSON Pointer names in a value. */
export function fieldAt(fields: readonly Field[], pointer: string): Field | undefined {
  const segments = pointerSegments(pointer);
  return fields
    .filter((field) => field.path.length && field.path.every((name, i) => matches(name, segments[i])))
    .sort((a, b) => b.path.length - a.path.length)[0];
}
