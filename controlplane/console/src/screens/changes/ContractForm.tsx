// The fields of a contract. All but the schema are kept as one JSON text, of which the common ones have controls.
import type { ReactNode } from "react";
import { isObject, parseJson, stringifyJson, type JsonObject } from "../../lib/json";
import { allowedOf, limitsText, REQUIRED, type Terms } from "../../lib/policy";
import { Input, Select, TextArea } from "../../ui";
import { textAt } from "../shared/types";
import { comparable, withField } from "./plan";
import { RulesForm } from "./RulesForm";

const MODES = ["enforce", "quarantine", "shadow", "off"];
const LEVELS = ["NONE", "BACKWARD", "BACKWARD_TRANSITIVE", "FORWARD", "FORWARD_TRANSITIVE", "FULL", "FULL_TRANSITIVE"];
const SCHEMA = ["value", "schema"];

export interface ContractText {
  settings: string;
  schema: string;
  /** A schema on one line is shown indented, but stays as it is unless the user edits it. */
  indented?: string;
}

export function contractText(document: JsonObject): ContractText {
  const schema = textAt(document, ...SCHEMA);
  const settings = stringifyJson(withField(document, SCHEMA, undefined), true);
  return { settings, schema, indented: schema.includes("\n") ? undefined : comparable(schema) };
}

/** Undefined while the settings are not a JSON object. */
export function contractOf({ settings, schema }: ContractText): JsonObject | undefined {
  try {
    const document = parseJson(settings, true);
    return isObject(document) ? withField(document, SCHEMA, schema || undefined) : undefined;
  } catch {
    return undefined;
  }
}

interface ContractFormProps {
  text: ContractText;
  /** With these, the form says what the Policies require. */
  terms?: Terms;
  onChange: (text: ContractText) => void;
  /** Further fields, which follow the description. */
  children?: ReactNode;
}

export function ContractForm({ text, terms, onChange, children }: ContractFormProps) {
  const document = contractOf(text);
  const field = (path: string[], isNumber = false) => ({
    value: textAt(document, ...path),
    onChange: (value: string) => {
      const typed = isNumber && /^\d{1,9}$/.test(value) ? Number(value) : value;
      if (document) onChange(contractText(withField(document, path, typed)));
    },
  });
  const requires = (name: string) => terms?.required().some(([first]) => first === name);
  const modes = allowedOf(
    MODES.map((mode) => [mode, mode] as const),
    terms?.list("modes") ?? [],
    textAt(document, "mode"),
  );
  const retention = terms && limitsText(terms.text("retention", "min"), terms.text("retention", "max"));
  return (
    <>
      <TextArea label="Description" rows={3} hint={requires("description") && REQUIRED} {...field(["description"])} />
      {children}
      <div className="form-row">
        <Select label="Mode" options={modes} {...field(["mode"])} />
        <Select
          label="Compatibility"
          options={LEVELS.map((level) => [level, level])}
          {...field(["value", "compatibility"])}
        />
      </div>
      <div className="form-row with-hints">
        <Input label="Retention" hint={retention} {...field(["retention", "time"])} />
        <Input label="Partitions" inputMode="numeric" {...field(["partitions"], true)} />
      </div>
      <TextArea
        label="Schema"
        rows={16}
        wrap="off"
        value={text.indented ?? text.schema}
        onChange={(schema) => onChange({ settings: text.settings, schema })}
      />
      {requires("rules") && <small className="muted">A Policy requires at least one rule.</small>}
      {document && <RulesForm document={document} onChange={(edited) => onChange(contractText(edited))} />}
      <details>
        <summary>All other fields</summary>
        <TextArea
          label="The contract without its schema, as JSON"
          hint={document ? undefined : "This is not a JSON object. Correct it to continue."}
          rows={18}
          value={text.settings}
          onChange={(settings) => onChange({ ...text, settings })}
        />
      </details>
    </>
  );
}
