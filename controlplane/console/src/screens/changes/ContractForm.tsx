// The fields of a contract. All but the schema are kept as one JSON text, of which the common ones have controls.
import { useRef, useState, type ReactNode } from "react";
import { allowedOf, limitsText, REQUIRED, type Terms } from "../../lib/policy";
import { Button, Input, Notice, Select, Text, TextArea, type Options } from "../../ui";
import { textAt } from "../shared/types";
import { contractText, shownContract, syntaxErrorOf, withSettings, type ContractText } from "./contractText";
import { withField } from "./plan";
import { RulesForm } from "./RulesForm";

const MODES = ["enforce", "quarantine", "shadow", "off"];
const LEVELS = ["NONE", "BACKWARD", "BACKWARD_TRANSITIVE", "FORWARD", "FORWARD_TRANSITIVE", "FULL", "FULL_TRANSITIVE"];

/** A list that lacks the current value would show its first one instead. */
function including(options: Options, value: string): Options {
  return options.some(([option]) => option === value) ? options : [[value, value || "default"], ...options];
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
  const document = shownContract(text);
  const syntaxError = syntaxErrorOf(text.settings);
  const [startsOpen] = useState(syntaxError !== undefined);
  const others = useRef<HTMLDetailsElement>(null);
  const showOthers = () => {
    others.current?.setAttribute("open", "");
    others.current?.querySelector("textarea")?.focus();
  };
  const field = (path: string[], isNumber = false) => ({
    value: textAt(document, ...path),
    onChange: (value: string) => {
      const typed = isNumber && /^\d{1,9}$/.test(value) ? Number(value) : value;
      onChange(contractText(withField(document, path, typed)));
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
      {syntaxError && (
        <Notice
          tone="warning"
          title={'"All other fields" is not valid JSON.'}
          action={
            <Button small onClick={showOthers}>
              Correct it
            </Button>
          }
        >
          <Text>{syntaxError}</Text>
        </Notice>
      )}
      <fieldset className="plain-fieldset stack" disabled={syntaxError !== undefined}>
        <TextArea label="Description" rows={3} hint={requires("description") && REQUIRED} {...field(["description"])} />
        {children}
        <div className="form-row">
          <Select label="Mode" options={including(modes, textAt(document, "mode"))} {...field(["mode"])} />
          <Select
            label="Compatibility"
            options={including(
              LEVELS.map((level) => [level, level]),
              textAt(document, "value", "compatibility"),
            )}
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
        <RulesForm document={document} onChange={(edited) => onChange(contractText(edited))} />
      </fieldset>
      <details ref={others} open={startsOpen}>
        <summary>All other fields</summary>
        <TextArea
          label="The contract without its schema, as JSON"
          hint={syntaxError && <Text>{`This is not a JSON object. ${syntaxError}`}</Text>}
          aria-invalid={syntaxError !== undefined}
          rows={18}
          value={text.settings}
          onChange={(settings) => onChange(withSettings(text, settings))}
        />
      </details>
    </>
  );
}
