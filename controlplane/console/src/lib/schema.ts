// The fields of a schema, as the API lists them, and the JSON Pointers that select them.
import type { SchemaField } from "./bodies";

/** In a path, it stands for every item of an array or map. */
export const ANY = "*";

function pointerSegments(pointer: string): string[] {
  return pointer
    .split("/")
    .slice(1)
    .map((segment) => segment.replace(/~1/g, "/").replace(/~0/g, "~"));
}

// Protobuf's JSON mapping writes on_hand as onHand.
export function matches(name: string, segment?: string): boolean {
  return (
    segment !== undefined &&
    (name === ANY || name === segment || name.replace(/_(.)/g, (_, next: string) => next.toUpperCase()) === segment)
  );
}

/** Is the field at or inside one of these JSON Pointers, in which a step may be `*`? */
export function isMarked({ path }: SchemaField, pointers: readonly string[]): boolean {
  return pointers.map(pointerSegments).some((segments) =>
    segments.every((segment, i) => {
      const name = path[i];
      // The items of an array of scalars have no row of their own.
      return segment === ANY || (name !== undefined && matches(name, segment));
    }),
  );
}

/** Is the field at or inside a declared pointer? There, an array needs no step, and a number stands for every item. */
export function isReadBy({ path }: SchemaField, pointer: string): boolean {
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
export function fieldAt(fields: readonly SchemaField[], pointer: string): SchemaField | undefined {
  const segments = pointerSegments(pointer);
  return fields
    .filter((field) => field.path.length && field.path.every((name, i) => matches(name, segments[i])))
    .sort((a, b) => b.path.length - a.path.length)[0];
}
