import { useLayoutEffect, useRef } from "react";
import { get, type Page } from "../../app/api";
import { useApi, useLoad } from "../../app/hooks";
import type { Rejection } from "../../lib/causes";
import type { JsonObject } from "../../lib/json";
import { placeInSchema, type Place } from "../../lib/place";
import { placeOfRule, ruleNamed, rulesOf, type Rule } from "../../lib/rules";
import { topicPath, withQuery } from "../../lib/urls";
import { toYaml } from "../../lib/yaml";
import { Escaped, Loaded } from "../../ui";
import { textAt, type TopicItem } from "../shared/types";

const HISTORY_PAGES_MAX = 10;

/** The contract as it was when the record was rejected. A retry topic has that of its main topic. */
async function contractOf({ topic, contract_version }: Rejection, signal: AbortSignal): Promise<JsonObject | null> {
  let item = await get<TopicItem>(topicPath(topic), { signal });
  if (item.ladder) item = await get<TopicItem>(topicPath(item.ladder.topic), { signal });
  if (item.version === contract_version || !item.document) return item.document;
  let cursor: string | null = "";
  for (let i = 0; i < HISTORY_PAGES_MAX && cursor !== null; i++) {
    const page: Page<{ version: number; contract: JsonObject | null }> = await get(
      withQuery(topicPath(item.name, "/history"), { cursor }),
      { signal },
    );
    const found = page.items.find(({ version }) => version === contract_version);
    if (found) return found.contract;
    cursor = page.next;
  }
  return null;
}

/** A verdict names a rule (rules#total), a place in a schema (value.schema#minimum) or a field (signing.required). */
function placeOf(contract: JsonObject, rejection: Rejection): Place | undefined {
  const named = ruleNamed(rejection.rule);
  if (named) return placeOfRule(rulesOf(contract), named.name);
  const [section = "", field = ""] = rejection.rule.replace(/^protovalidate\b/, "value.schema").split(/[.#]/);
  const schema = field === "schema" && textAt(contract, section, "schema");
  if (schema) return placeInSchema(textAt(contract, section, "format"), schema, textAt(contract, "type"), rejection);
  const part = contract[section];
  if (part === undefined) return undefined;
  const text = toYaml({ [section]: part }).trimEnd();
  const line = Math.max(
    text.split("\n").findIndex((one) => one.startsWith(`  ${field}:`)),
    0,
  );
  return { text, from: line, to: line + 1 };
}

function Marked({ place: { text, from, to } }: { place: Place }) {
  const mark = useRef<HTMLElement>(null);
  useLayoutEffect(() => {
    const block = mark.current?.parentElement;
    if (block && mark.current) block.scrollTop = mark.current.offsetTop - block.clientHeight / 2;
  }, [text, from]);
  const lines = text.split("\n");
  const part = (start: number, end?: number) => <Escaped multiline text={lines.slice(start, end).join("\n")} />;
  return (
    <div className="code marked">
      <pre tabIndex={0} role="group" aria-label="The violated rule">
        <span>{part(0, from)}</span>
        {to > from && <mark ref={mark}>{part(from, to)}</mark>}
        <span>{part(to)}</span>
      </pre>
    </div>
  );
}

/** Policies have no history, so this shows the rule as it is now. */
function InheritedRule({ topic, policy, name }: { topic: string; policy: string; name: string }) {
  const rules = useApi<Page<Rule>>(topicPath(topic, "/rules"));
  return (
    <div className="stack tight">
      <span className="label">
        The rule, in the current version of the Policy <Escaped text={policy} />
      </span>
      <Loaded resource={rules} what="the rules">
        {({ items }) => {
          const place = placeOfRule(
            items.flatMap(({ policy: from, ...rule }) => (from === policy ? rule : [])),
            name,
          );
          return place ? <Marked place={place} /> : <p className="muted">This rule no longer applies to the topic.</p>;
        }}
      </Loaded>
    </div>
  );
}

function ContractRule({ rejection }: { rejection: Rejection }) {
  const contract = useLoad(`${rejection.topic} ${rejection.contract_version}`, (signal) =>
    contractOf(rejection, signal),
  );
  return (
    <div className="stack tight">
      <span className="label">The rule, in version {rejection.contract_version} of the contract</span>
      <Loaded resource={contract} what="the contract">
        {(document) => {
          const place = document && placeOf(document, rejection);
          if (place) return <Marked place={place} />;
          return (
            <p className="muted">
              {document
                ? "This rule is about the writer or its key, and is not part of the contract."
                : "That version of the contract is not available."}
            </p>
          );
        }}
      </Loaded>
    </div>
  );
}

export function MarkedRule({ rejection }: { rejection: Rejection }) {
  const named = ruleNamed(rejection.rule);
  if (named?.policy) return <InheritedRule topic={rejection.topic} policy={named.policy} name={named.name} />;
  return <ContractRule rejection={rejection} />;
}
