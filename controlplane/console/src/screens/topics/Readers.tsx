// The services that declare to rely on a topic.
import type { Page } from "../../app/api";
import { POLL_MS, useApi } from "../../app/hooks";
import { topicPath } from "../../lib/urls";
import { Badge, Card, ErrorNotice, Table, Text, type Column } from "../../ui";

export interface Reader {
  service: string;
  team: string;
  contact: string | null;
  active: boolean;
  fields: { pointer: string; exists: boolean }[];
}

export function useReaders(topic: string) {
  const { data, error } = useApi<Page<Reader>>(topicPath(topic, "/readers"), { pollMs: POLL_MS });
  // A user who has only discovered the contract may not see its readers.
  const isExpected = error?.status === 403;
  return { readers: data?.items ?? [], error: isExpected ? undefined : error };
}

const COLUMNS: Column<Reader>[] = [
  {
    id: "service",
    label: "Service",
    cell: ({ service, active }) => (
      <div className="row schema-rules">
        <Text>{service}</Text>
        {!active && <Badge tone="warning">may not read: not protected</Badge>}
      </div>
    ),
  },
  { id: "team", label: "Team", cell: ({ team }) => <Text>{team}</Text> },
  { id: "contact", label: "Contact", cell: ({ contact }) => contact && <Text>{contact}</Text> },
  {
    id: "fields",
    label: "Relies on",
    cell: ({ fields }) => (
      <div className="row schema-rules">
        {fields.map(({ pointer, exists }) => (
          <Badge key={pointer} tone={exists ? "neutral" : "warning"}>
            <Text mono>{exists ? pointer : `${pointer} (not in the schema)`}</Text>
          </Badge>
        ))}
        {!fields.length && <span className="muted">The topic</span>}
      </div>
    ),
  },
];

/** A topic without declared readers has no card. */
export function Readers({ readers, error }: ReturnType<typeof useReaders>) {
  if (!readers.length) return <ErrorNotice error={error} />;
  return (
    <Card title="Declared readers" subtitle="A change that breaks one of them needs its team's approval" flush>
      <Table label="Declared readers" columns={COLUMNS} rows={readers} rowKey={({ service }) => service} />
    </Card>
  );
}
