// The fields of an Avro schema.
import { isObject, stringifyJson, type Json, type JsonObject } from "../json";
import { ANY, listOf, oneOf, textOf, type Rows } from "./rows";

/** Replaces each use of a named type by its definition, in place. The result can have cycles. */
function link(type: Json, namespace: string, named: Map<string, JsonObject>): Json {
  const qualified = (name: string, space: string) => (name.includes(".") || !space ? name : `${space}.${name}`);
  if (typeof type === "string") return named.get(qualified(type, namespace)) ?? named.get(type) ?? type;
  if (Array.isArray(type)) return type.map((branch) => link(branch, namespace, named));
  if (!isObject(type)) return type;
  if (typeof type.name === "string") {
    const name = qualified(type.name, textOf(type.namespace) ?? namespace);
    named.set(name, type);
    namespace = name.split(".").slice(0, -1).join(".");
  }
  for (const field of listOf(type.fields).filter(isObject)) field.type = link(field.type ?? null, namespace, named);
  for (const part of ["items", "values"]) if (type[part]) type[part] = link(type[part], namespace, named);
  return type;
}

function typeName(type: unknown): string {
  if (Array.isArray(type)) return type.map(typeName).join(" | ");
  if (!isObject(type)) return String(type);
  if (type.logicalType === "decimal") return `decimal(${String(type.precision)}, ${String(type.scale ?? 0)})`;
  if (type.items ?? type.values) return `${String(type.type)} of ${typeName(type.items ?? type.values)}`;
  return textOf(type.logicalType) ?? textOf(type.name)?.split(".").pop() ?? typeName(type.type);
}

function addField(rows: Rows, field: JsonObject, path: string[], depth: number, above: readonly unknown[]): void {
  const branches = [field.type].flat();
  const definitions = branches.filter(isObject);
  const rules = definitions.flatMap((type) => (type.symbols ? [oneOf(listOf(type.symbols))] : []));
  if (field.default !== undefined) rules.push(`default ${stringifyJson(field.default)}`);
  if (definitions.some((type) => above.includes(type) || above.includes(type.items ?? type.values)))
    rules.push("recursive");
  const required = field.default === undefined && !branches.includes("null");
  rows.fields.push({
    name: String(field.name),
    path,
    depth,
    type: typeName(field.type),
    required,
    description: textOf(field.doc),
    rules,
  });
  addMembers(rows, field.type, path, depth + 1, above);
}

function addMembers(rows: Rows, type: unknown, path: string[], depth: number, above: readonly unknown[]): void {
  for (const branch of listOf(type)) addMembers(rows, branch, path, depth, above);
  if (!isObject(type) || above.includes(type)) return;
  addMembers(rows, type.items ?? type.values, [...path, ANY], depth, above);
  for (const field of listOf(type.fields).filter(isObject))
    if (rows.mayContinue(depth)) addField(rows, field, [...path, String(field.name)], depth, [...above, type]);
}

export function avroFields(schema: Json, rows: Rows): void {
  const type = link(schema, "", new Map());
  if (isObject(type) && type.fields) addMembers(rows, type, [], 0, []);
  else addField(rows, { name: "(value)", type }, [], 0, []);
}
