import { Badge, Diff, Icon, Text, type Tone } from "../../ui";
import { comparable, type DocumentChange, type FieldChange } from "./plan";

const SHORT_MAX = 60;
const TONES: Record<string, Tone> = { create: "good", update: "accent", delete: "bad" };

const fieldName = (pointer: string) => pointer.slice(1).replace(/\//g, ".");

function Field({ field }: { field: FieldChange }) {
  const [before, after] = [comparable(field.old), comparable(field.new)];
  const name = fieldName(field.pointer);
  if (/\n/.test(before + after) || before.length > SHORT_MAX || after.length > SHORT_MAX)
    return (
      <div className="stack tight">
        <Text mono>{name}</Text>
        <Diff before={before} after={after} label={`Changes to ${name}`} />
      </div>
    );
  return (
    <div className="row field-change">
      <Text mono>{name}</Text>
      <del>
        <Text mono>{before || "unset"}</Text>
      </del>
      <Icon name="arrow" size={14} />
      <ins>
        <Text mono>{after || "unset"}</Text>
      </ins>
    </div>
  );
}

/** The old and the new value of each field that changes. */
export function Differences({ changes }: { changes: readonly DocumentChange[] }) {
  return (
    <div className="stack">
      {changes.map(({ action, kind, name, fields, defaults }, i) => (
        <div key={i} className="stack tight">
          <div className="row">
            <Badge tone={TONES[action]}>{action}</Badge>
            <span className="muted">{kind}</span>
            <strong>
              <Text>{name}</Text>
            </strong>
          </div>
          {fields?.map((field) => (
            <Field key={field.pointer} field={field} />
          ))}
          {defaults?.map(({ pointer, value, policy }) => (
            <div key={pointer} className="row">
              <Text mono>{`${fieldName(pointer)}: ${comparable(value)}`}</Text>
              <span className="muted">
                <Text>{`default of the Policy ${policy}`}</Text>
              </span>
            </div>
          ))}
        </div>
      ))}
    </div>
  );
}
