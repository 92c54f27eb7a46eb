// The fields that select and correct records.
import { useLoad } from "../../app/hooks";
import { plural } from "../../lib/format";
import { atPositions, isSamePosition, onlyChosen, type Position, type Repair } from "../../lib/repair";
import { topicPath, withQuery } from "../../lib/urls";
import { Checkbox, Empty, Input, Loaded, Notice, Segmented, Table, Text, TextArea, type Column } from "../../ui";
import { partText, recordId, setAsideReason } from "../records/record";
import { readPage } from "../records/useRecords";
import type { StoredRecord } from "../shared/types";
import { dryRun, type Source } from "./redrive";
import { valueText } from "./RedriveResult";

const LISTED_MAX = 100;
const TEXT_MAX = 80;

const SCOPES = [
  ["all", "All records"],
  ["chosen", "Choose records"],
  ["condition", "By a condition"],
] as const;

interface FieldsProps {
  source: Source;
  repair: Repair;
  edit: (changes: Partial<Repair>) => void;
}

function Excerpt({ text, mono }: { text?: string; mono?: boolean }) {
  return (
    <span className="excerpt">
      <Text mono={mono}>{text && text.length > TEXT_MAX ? `${text.slice(0, TEXT_MAX)}…` : text}</Text>
    </span>
  );
}

function Chooser({ name, repair: { chosen }, edit }: { name: string } & Omit<FieldsProps, "source">) {
  const url = withQuery(topicPath(name, "/records"), { from: "earliest", limit: LISTED_MAX });
  const page = useLoad(url, (signal) => readPage(url, signal));
  const choose = ({ partition, offset }: Position, on: boolean) => {
    const others = chosen.filter((one) => !isSamePosition(one, { partition, offset }));
    edit({ chosen: on ? [...others, { partition, offset }] : others, value: undefined });
  };
  const part = (record: StoredRecord, which: "key" | "value") => partText(record, which, false, TEXT_MAX) ?? undefined;
  const columns: Column<StoredRecord>[] = [
    {
      id: "record",
      label: "Record",
      width: "1%",
      cell: (record) => (
        <Checkbox checked={chosen.some((one) => isSamePosition(one, record))} onChange={(on) => choose(record, on)}>
          {recordId(record)}
        </Checkbox>
      ),
    },
    { id: "key", label: "Key", cell: (record) => <Excerpt mono text={part(record, "key")} /> },
    { id: "reason", label: "Reason", cell: (record) => <Excerpt text={setAsideReason(record)} /> },
    { id: "value", label: "Value", optional: true, cell: (record) => <Excerpt mono text={part(record, "value")} /> },
  ];
  return (
    <Loaded resource={page} what="the records">
      {({ items, more, unavailable }) => (
        <div>
          <Table
            label="Records to choose from"
            columns={columns}
            rows={items}
            rowKey={recordId}
            pageSize={5}
            download={false}
            empty={<Empty title="No record was read" />}
          />
          {(more || Boolean(unavailable?.length)) && (
            <p className="muted">This list has only {plural(items.length, "record")}. A condition selects among all.</p>
          )}
        </div>
      )}
    </Loaded>
  );
}

export function SelectionFields({ source, repair, edit }: FieldsProps) {
  const { scope, condition } = repair;
  return (
    <>
      <div>
        <Segmented
          label="Records"
          value={scope}
          onChange={(value) => edit({ scope: value as Repair["scope"] })}
          options={SCOPES}
        />
      </div>
      {scope === "chosen" && source.name && <Chooser name={source.name} repair={repair} edit={edit} />}
      {scope === "condition" && (
        <Input
          label="Condition"
          className="mono"
          placeholder="!has(value.currency)"
          hint={'A CEL expression of value, key, headers, time and reason, such as reason.contains("Timeout").'}
          value={condition}
          onChange={(text) => edit({ condition: text })}
        />
      )}
    </>
  );
}

/** The value comes from a dry run, which needs clearance, and never from a page of records, which may be masked. */
function ValueField({ source: { topic, group }, position, repair, edit }: FieldsProps & { position: Position }) {
  const where = atPositions([position]);
  const original = useLoad(where, (signal) => dryRun(topic, { group, where }, { signal }));
  return (
    <Loaded resource={original} what="the value">
      {({ preview }) => {
        const stored = preview?.[0];
        if (!stored) return <Notice tone="warning">The record has been redriven or discarded meanwhile.</Notice>;
        // A value that cannot be decoded comes as a string.
        const text = typeof stored.before === "string" ? stored.before : valueText(stored.before);
        return (
          <TextArea
            label="Value"
            value={repair.value ?? text}
            onChange={(value) => edit({ value: value === text ? undefined : value })}
          />
        );
      }}
    </Loaded>
  );
}

export function CorrectionFields(props: FieldsProps) {
  const position = onlyChosen(props.repair);
  return (
    <>
      {position && <ValueField {...props} position={position} />}
      <TextArea
        label="Fields to set"
        rows={position ? 2 : 4}
        placeholder={'/currency="EUR"'}
        hint={'One a line: a JSON Pointer or header:NAME, "=" and a CEL expression. Text needs quotes.'}
        value={props.repair.assignments}
        onChange={(assignments) => props.edit({ assignments })}
      />
    </>
  );
}
