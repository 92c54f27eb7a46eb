// Edits a contract's rules. A plan checks them against the schema whenever the typing pauses.
import { useState } from "react";
import { asApiError, post } from "../../app/api";
import { useDebounced, useLoad } from "../../app/hooks";
import { stringifyJson, type JsonObject } from "../../lib/json";
import { mistakeOf, rulesOf, splitAtMistake, unusedName, type Mistake } from "../../lib/rules";
import { Button, Escaped, Input, Select, Text, TextArea } from "../../ui";
import { textAt } from "../shared/types";
import { withField, type Finding, type Plan } from "./plan";

const PAUSE_MS = 400;
const MODES = ["enforce", "shadow"];

async function findMistakes(document: JsonObject, signal: AbortSignal): Promise<Mistake[]> {
  try {
    const plan = await post<Plan>("/v1/plan", { documents: [document] }, { signal });
    return plan.violations.filter(({ code }) => code.startsWith("rule.")).map(mistakeOf);
  } catch (error) {
    const { errors } = asApiError(error).problem as { errors?: Finding[] };
    if (!errors?.length) throw error;
    return errors.map(mistakeOf);
  }
}

function MistakeNote({ mistake: { field, detail }, expression = "" }: { mistake: Mistake; expression?: string }) {
  const parts = field === "expression" && splitAtMistake(expression, detail);
  return (
    <div className="rule-mistake">
      {parts && (
        <code>
          <Escaped multiline text={parts[0]} />
          <mark>
            <Escaped text={parts[1]} />
          </mark>
          <Escaped multiline text={parts[2]} />
        </code>
      )}
      <Text>{parts || !field ? detail : `${field}: ${detail}`}</Text>
    </div>
  );
}

interface RuleProps {
  rule: JsonObject;
  number: number;
  mistakes: Mistake[];
  /** Without an argument, the rule is removed. */
  onChange: (rule?: JsonObject) => void;
}

function RuleFields({ rule, number, mistakes, onChange }: RuleProps) {
  const field = (name: string) => ({
    value: textAt(rule, name),
    "aria-invalid": mistakes.some((mistake) => mistake.field === name),
    onChange: (value: string) => onChange(withField(rule, [name], value || undefined)),
  });
  return (
    <div className="rule-fields stack tight" role="group" aria-label={`Rule ${number}`}>
      <div className="form-row">
        <Input label="Rule name" {...field("name")} />
        <Select label="Rule mode" options={MODES.map((mode) => [mode, mode])} {...field("mode")} />
        <Button kind="quiet" icon="close" aria-label={`Remove rule ${number}`} onClick={() => onChange()} />
      </div>
      <TextArea label="Expression" rows={2} placeholder="value.end > value.start" {...field("expression")} />
      <div aria-live="polite">
        {mistakes.map((mistake, i) => (
          <MistakeNote key={i} mistake={mistake} expression={textAt(rule, "expression")} />
        ))}
      </div>
      <Input label="Message for the producer" {...field("message")} />
    </div>
  );
}

export function RulesForm({ document, onChange }: { document: JsonObject; onChange: (document: JsonObject) => void }) {
  const rules = rulesOf(document);
  const text = stringifyJson(document);
  const [opened] = useState(text);
  const paused = useDebounced(text, PAUSE_MS) === text;
  const due = rules.length > 0 && text !== opened && paused;
  const { data: mistakes, error } = useLoad(due ? text : null, (signal) => findMistakes(document, signal));
  const mistakesAt = (at?: number) => mistakes?.filter(({ index }) => index === at) ?? [];
  const change = (all: JsonObject[]) => onChange(withField(document, ["rules"], all.length ? all : undefined));
  return (
    <>
      {rules.map((rule, i) => (
        <RuleFields
          key={i}
          rule={rule}
          number={i + 1}
          mistakes={mistakesAt(i)}
          onChange={(edited) => change(rules.flatMap((other, k) => (k !== i ? [other] : edited ? [edited] : [])))}
        />
      ))}
      <div className="row">
        <Button small icon="plus" onClick={() => change([...rules, { name: unusedName(rules), mode: "enforce" }])}>
          Add a rule
        </Button>
        <div className="muted" aria-live="polite">
          {mistakes?.length === 0 && "The rules are valid."}
          {error && <Text>{`The rules were not checked: ${error.message}`}</Text>}
          {mistakesAt().map((mistake, i) => (
            <MistakeNote key={i} mistake={mistake} />
          ))}
        </div>
      </div>
    </>
  );
}
