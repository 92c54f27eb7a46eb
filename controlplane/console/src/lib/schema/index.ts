import { parseJson } from "../json";
import { avroFields } from "./avro";
import { jsonSchemaFields } from "./jsonSchema";
import { protobufFields } from "./protobuf";
import { Rows } from "./rows";

export { fieldAt, isMarked, isReadBy, type Field } from "./rows";

/** `format`, `schema` and `type` are those of a contract. */
export function schemaFields(format: string, schema: string, type?: string): Pick<Rows, "fields" | "truncated"> {
  const rows = new Rows();
  try {
    if (format === "protobuf") protobufFields(schema, type, rows);
    else if (format === "avro") avroFields(parseJson(schema), rows);
    else jsonSchemaFields(parseJson(schema), rows);
  } catch {
    rows.truncated = true; // It is not JSON, or is nested too deeply. The source can still be shown.
  }
  return rows;
}
