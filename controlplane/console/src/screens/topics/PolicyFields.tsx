// The fields that the form for a new topic has only because a Policy requires or limits them.
import { useState } from "react";
import { isObject, stringifyJson, type Json, type JsonObject } from "../../lib/json";
import { labelOf, limitsText, REQUIRED, valueAt, type Terms } from "../../lib/policy";
import { visible } from "../../lib/text";
import { Checkbox, Input, Select, TextArea } from "../../ui";
import { withOptionalField } from "../changes/plan";
import { textAt } from "../shared/types";

/** The form always has these, or they are never empty. */
const ELSEWHERE =
  /^(kind|name|team|description|mode|partitions|rules(\..*)?|retention(\.time)?|value(\.(format|schema|compatibility))?|key|headers|signing|limits)$/;
const LISTS = /^(index|retry|headers\.required|signing\.headers|attachments\.prefixes|personal\.(fields|tags|show))$/;
const MAPS = /^(tags|value\.references|personal\.(subjects|pseudonyms))$/;
const FLAGS = /^(key\.(required|canonical)|signing\.required)$/;
const NUMBERS = /^(replicas|min_insync_replicas|compaction\.dirty_percent)$/;
/** For a group that is required as a whole, the form asks for its main field. */
const MAIN_FIELDS = new Map([
  ["personal", "mode"],
  ["once", "header"],
  ["attachments", "max_size"],
  ["timestamp", "source"],
  ["queue", "ordering"],
]);

interface Question {
  path: string[];
  hint: string;
  choices?: string[];
}

function requiredPath(path: string[]): string[] {
  const main = path.length === 1 && MAIN_FIELDS.get(path[0] ?? "");
  if (main) return [...path, main];
  return path[0] === "tags" ? path : path.filter((name) => !/^\d+$/.test(name));
}

function personalQuestions(terms: Terms, document: JsonObject): Question[] {
  const allowed = terms.list("personal", "modes");
  const closed = terms.text("personal", "closed") === "true";
  const path = ["personal", "mode"];
  const required = terms.required().some((each) => requiredPath(each).join() === path.join());
  if (!allowed.length && !closed && !required) return [];
  const choices = (allowed.length ? allowed : ["none", "label", "mask"]).filter((mode) => !closed || mode !== "label");
  const mode = valueAt(document, path) ?? terms.defaultOf(path);
  const hint = "A Policy requires it. With label, every reader sees the data; with mask, only those with clearance.";
  const pointers = { path: ["personal", closed ? "show" : "fields"], hint: "JSON Pointers such as /customer/email." };
  return [{ path, hint, choices }, ...(mode === "mask" || mode === "label" ? [pointers] : [])];
}

function questionsOf(terms: Terms, document: JsonObject): Question[] {
  const limited = (path: string[], hint: string | undefined) => (hint ? [{ path, hint }] : []);
  const flushes = terms.list("flush");
  const all: Question[] = [
    ...personalQuestions(terms, document),
    ...limited(["replicas"], limitsText(terms.text("replicas", "min"))),
    ...limited(["min_insync_replicas"], limitsText(terms.text("min_insync_replicas", "min"))),
    ...limited(["limits", "record"], limitsText("", terms.text("limits", "record"))),
    ...limited(["signing", "required"], terms.text("signing", "required") === "true" ? REQUIRED : undefined),
    ...(flushes.length ? [{ path: ["flush"], hint: "A Policy allows only these.", choices: flushes }] : []),
    ...terms.required().map((path) => ({ path: requiredPath(path), hint: REQUIRED })),
  ];
  const names = all.map(({ path }) => path.join("."));
  return all.filter((_, i) => !ELSEWHERE.test(names[i] ?? "") && names.indexOf(names[i] ?? "") === i);
}

function linesOf(value: Json | undefined): string {
  if (Array.isArray(value)) return value.map((item) => textAt(item)).join("\n");
  const entries = isObject(value) ? Object.entries(value) : [];
  return entries.map(([name, item]) => `${name}=${textAt(item)}`).join("\n");
}

function parseLines(text: string, isMap: boolean): Json | undefined {
  const lines = text.split("\n").flatMap((line) => line.trim() || []);
  if (!lines.length) return undefined;
  const entry = (line: string): [string, string] => {
    const [name = "", ...rest] = line.split("=");
    return [name.trim(), rest.join("=").trim()];
  };
  return isMap ? Object.fromEntries(lines.map(entry)) : lines;
}

interface AnswerProps {
  question: Question;
  value: Json | undefined;
  /** What a Policy supplies if the field stays empty. */
  standard: Json | undefined;
  onChange: (value: Json | undefined) => void;
}

function Answer({ question: { path, hint, choices }, value, standard, onChange }: AnswerProps) {
  /** Keeps empty and incomplete lines while the user types. */
  const [typed, setTyped] = useState<string>();
  const name = path.join(".");
  const label = visible(labelOf(path));
  const supplied = standard === undefined ? "" : ` The default is ${visible(stringifyJson(standard))}.`;
  if (choices) {
    const options = [["", "Choose…"] as const, ...choices.map((choice) => [choice, choice] as const)];
    return <Select label={label} hint={hint} options={options} value={textAt(value ?? standard)} onChange={onChange} />;
  }
  if (FLAGS.test(name))
    return (
      <Checkbox checked={(value ?? standard) === true} onChange={onChange}>
        {label} <small className="muted">{hint}</small>
      </Checkbox>
    );
  if (name === "value.examples" || name === "key.examples") {
    const example = textAt(Array.isArray(value) ? value[0] : undefined);
    const set = (text: string) => onChange(text ? [text] : undefined);
    return <TextArea label={label} hint={`${hint}${supplied}`} rows={4} value={example} onChange={set} />;
  }
  if (LISTS.test(name) || MAPS.test(name)) {
    const isMap = MAPS.test(name);
    return (
      <TextArea
        label={label}
        hint={`${hint} Write one ${isMap ? "NAME=VALUE" : "item"} on each line.${supplied}`}
        rows={3}
        value={typed ?? linesOf(value)}
        onBlur={() => setTyped(undefined)}
        onChange={(text) => {
          setTyped(text);
          onChange(parseLines(text, isMap));
        }}
      />
    );
  }
  const set = (text: string) => onChange(NUMBERS.test(name) && /^\d{1,9}$/.test(text) ? Number(text) : text);
  if (name === "key.schema")
    return <TextArea label={label} hint={`${hint}${supplied}`} rows={4} value={textAt(value)} onChange={set} />;
  return <Input label={label} hint={`${hint}${supplied}`} value={textAt(value)} onChange={set} />;
}

interface PolicyFieldsProps {
  terms: Terms;
  document: JsonObject;
  onChange: (document: JsonObject) => void;
}

export function PolicyFields({ terms, document, onChange }: PolicyFieldsProps) {
  const answer = ({ path }: Question, value: Json | undefined) => {
    const hasNoPersonalData = path.join(".") === "personal.mode" && value === "none";
    onChange(
      hasNoPersonalData ? { ...document, personal: { mode: "none" } } : withOptionalField(document, path, value),
    );
  };
  return (
    <>
      {questionsOf(terms, document).map((question) => (
        <Answer
          key={question.path.join(".")}
          question={question}
          value={valueAt(document, question.path)}
          standard={terms.defaultOf(question.path)}
          onChange={(value) => answer(question, value)}
        />
      ))}
    </>
  );
}
