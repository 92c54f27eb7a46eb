import type { SchemaField, SchemaFields } from "../lib/bodies";
import { fieldAt, isMarked, isReadBy } from "../lib/schema";
import { Badge } from "./Layout";
import { Empty, Notice } from "./States";
import { Table, type Column } from "./Table";
import { Text } from "./Text";

interface SchemaTableProps extends SchemaFields {
  /** A JSON Pointer into a value. Its field is marked as the place of a rejection. */
  marked?: string;
  /** JSON Pointers to the fields that have personal data. */
  personal?: readonly string[];
  /** The services that declare fields. */
  readers?: readonly { service: string; fields: readonly { pointer: string }[] }[];
}

export function SchemaTable({ fields, truncated, marked, personal = [], readers = [] }: SchemaTableProps) {
  const rejected = marked ? fieldAt(fields, marked) : undefined;
  const columns: Column<SchemaField>[] = [
    {
      id: "field",
      label: "Field",
      cell: (field) => (
        <div className="schema-field" style={{ marginLeft: field.depth * 18 }} data-nested={field.depth > 0}>
          <Text mono>{field.name}</Text>
          {field.required && <small className="muted">required</small>}
          {isMarked(field, personal) && (
            <Badge tone="warning" icon="user">
              personal
            </Badge>
          )}
          {field === rejected && (
            <Badge tone="bad" icon="rejection">
              rejected here
            </Badge>
          )}
        </div>
      ),
    },
    {
      id: "type",
      label: "Type",
      cell: (field) => (
        <span className="toned accent">
          <Text mono>{field.type}</Text>
        </span>
      ),
    },
    {
      id: "description",
      label: "Description and rules",
      width: "52%",
      cell: (field) => (
        <div className="row schema-rules">
          {field.description && <Text multiline>{field.description}</Text>}
          {field.rules.map((rule, i) => (
            <Badge key={i}>
              <Text mono>{rule}</Text>
            </Badge>
          ))}
        </div>
      ),
    },
  ];
  if (readers.some((reader) => reader.fields.length))
    columns.push({
      id: "readers",
      label: "Relied on by",
      cell: (field) => (
        <div className="row schema-rules">
          {readers
            .filter((reader) => reader.fields.some(({ pointer }) => isReadBy(field, pointer)))
            .map(({ service }) => (
              <Badge key={service} tone="accent">
                <Text>{service}</Text>
              </Badge>
            ))}
        </div>
      ),
    });
  const empty = (
    <Empty title="The schema names no fields.">
      Describe the fields in the schema, so that other teams can use the topic.
    </Empty>
  );
  return (
    <>
      <Table
        label="Fields of the schema"
        columns={columns}
        rows={fields}
        rowKey={(field) => fields.indexOf(field)}
        empty={!truncated && empty}
      />
      {truncated && <Notice>The table shows only a part of this schema. Its source has all of it.</Notice>}
    </>
  );
}
