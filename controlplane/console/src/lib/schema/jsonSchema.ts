// The fields of a JSON Schema.
import { isObject, stringifyJson, type Json, type JsonObject } from "../json";
import { ANY, listOf, oneOf, pointerSegments, textOf, type Rows } from "./rows";

const RULES = {
  const: "always",
  format: "format",
  pattern: "matches",
  minimum: "≥",
  exclusiveMinimum: ">",
  maximum: "≤",
  exclusiveMaximum: "<",
  multipleOf: "multiple of",
  minLength: "length ≥",
  maxLength: "length ≤",
  minItems: "items ≥",
  maxItems: "items ≤",
  default: "default",
};

function resolve(root: JsonObject, reference: string): unknown {
  const [id = "", fragment = ""] = reference.split("#");
  const definitions = [root.$defs, root.definitions]
    .filter(isObject)
    .flatMap((all) => Object.values(all).filter(isObject));
  const base = id
    ? [root, ...definitions].find(({ $id }) => textOf($id) === id || textOf($id)?.endsWith(`/${id}`))
    : root;
  if (fragment && !fragment.startsWith("/"))
    return definitions.find(({ $anchor, $id }) => $anchor === fragment || $id === reference);
  const step = (value: unknown, name: string) => (isObject(value) ? value[name] : listOf(value)[Number(name)]);
  return pointerSegments(decodeURIComponent(fragment)).reduce<unknown>(step, base);
}

/** Everything that applies to one value. */
interface Shape {
  /** The schema, what it refers to, and its allOf. */
  always: JsonObject[];
  /** The branches of its oneOf and anyOf, with their parts. */
  sometimes: JsonObject[];
  recursive: boolean;
}

class Walk {
  constructor(
    private readonly root: JsonObject,
    private readonly rows: Rows,
  ) {}

  private shapeOf(schemas: unknown[], above: readonly JsonObject[]): Shape {
    const shape: Shape = { always: [], sometimes: [], recursive: false };
    const seen = new Set<unknown>();
    const add = (schema: unknown, list: JsonObject[]) => {
      if (!isObject(schema) || seen.has(schema) || !this.rows.mayContinue(0)) return;
      seen.add(schema);
      list.push(schema);
      if (above.includes(schema)) shape.recursive = true;
      if (typeof schema.$ref === "string") add(resolve(this.root, schema.$ref), list);
      for (const part of listOf(schema.allOf)) add(part, list);
      for (const branch of [...listOf(schema.oneOf), ...listOf(schema.anyOf)]) add(branch, shape.sometimes);
    };
    for (const schema of schemas) add(schema, shape.always);
    return shape;
  }

  private itemsOf({ always, sometimes }: Shape): unknown[] {
    return [...always, ...sometimes]
      .flatMap((part) => [part.items, part.properties ? null : part.additionalProperties])
      .filter(isObject);
  }

  private typeOf(shape: Shape, nested = false): string {
    const named = (part: JsonObject) => {
      if (part.type) return [part.type].flat().map(String);
      return part.enum ? ["enum"] : part.properties ? ["object"] : [];
    };
    const own = shape.always.flatMap(named);
    const type = [...new Set(own.length ? own : shape.sometimes.flatMap(named))].join(" | ") || "any";
    const items = this.itemsOf(shape);
    if (nested || !items.length || (type !== "array" && type !== "object")) return type;
    return `${type === "array" ? "array" : "map"} of ${this.typeOf(this.shapeOf(items, []), true)}`;
  }

  private rulesOf({ always, recursive }: Shape): string[] {
    const rules = always.flatMap((part) => [
      ...(Array.isArray(part.enum) ? [oneOf(part.enum)] : []),
      ...Object.entries(RULES)
        .filter(([keyword]) => part[keyword] !== undefined)
        .map(([keyword, label]) => `${label} ${textOf(part[keyword]) || stringifyJson(part[keyword])}`),
      ...(part.deprecated === true ? ["deprecated"] : []),
    ]);
    return [...new Set(rules), ...(recursive ? ["recursive"] : [])];
  }

  field(
    name: string,
    schemas: unknown[],
    required: boolean,
    path: string[],
    depth: number,
    above: readonly JsonObject[],
  ): void {
    if (!this.rows.mayContinue(depth)) return;
    const shape = this.shapeOf(schemas, above);
    const description = shape.always.map((part) => textOf(part.description) ?? textOf(part.title)).find(Boolean);
    const type = schemas.includes(false) ? "not allowed" : this.typeOf(shape);
    this.rows.fields.push({ name, path, depth, required, description, type, rules: this.rulesOf(shape) });
    this.members(schemas, path, depth + 1, above);
  }

  members(schemas: unknown[], path: string[], depth: number, above: readonly JsonObject[]): void {
    const shape = this.shapeOf(schemas, above);
    if (shape.recursive) return;
    const parts = [...shape.always, ...shape.sometimes];
    const required = new Set(shape.always.flatMap((part) => listOf(part.required).map(String)));
    const properties = new Map<string, unknown[]>();
    for (const [name, schema] of parts.flatMap((part) =>
      isObject(part.properties) ? Object.entries(part.properties) : [],
    ))
      properties.set(name, [...(properties.get(name) ?? []), schema]);
    for (const name of required) if (!properties.has(name)) properties.set(name, []);

    const within = [...above, ...parts.filter((part) => part.properties ?? part.items ?? part.additionalProperties)];
    for (const [name, declared] of properties) {
      const fromBranches = shape.sometimes.length > 0 && declared.length > 1;
      this.field(
        name,
        fromBranches ? [{ anyOf: declared }] : declared,
        required.has(name),
        [...path, name],
        depth,
        within,
      );
    }
    const items = this.itemsOf(shape);
    if (items.length) this.members(items, [...path, ANY], depth, within);
  }
}

export function jsonSchemaFields(schema: Json, rows: Rows): void {
  if (!isObject(schema)) return;
  const walk = new Walk(schema, rows);
  if (schema.type === undefined || schema.type === "object") walk.members([schema], [], 0, []);
  else walk.field("(value)", [schema], true, [], 0, []);
}
