// What a change means for running applications and stored records.
import { Fragment } from "react";
import type { Page } from "../../app/api";
import { useApi, useLoad } from "../../app/hooks";
import { observedUsers } from "../../lib/deprecation";
import { localTime } from "../../lib/format";
import { stringifyJson, type JsonObject } from "../../lib/json";
import { sentence, withoutGuardAdvice } from "../../lib/phrases";
import { fieldOfViolation, POLICIES_PATH, Terms } from "../../lib/policy";
import { topicPath } from "../../lib/urls";
import { Checkbox, Icon, Leads, LongCode, Notice, Text, type Tone } from "../../ui";
import { useServiceFlows } from "../map/useFlows";
import { Omitted } from "../shared/Omitted";
import { operate } from "../shared/operation";
import { textAt } from "../shared/types";
import { guardsOf, isGuard, type Finding, type Incompatibility, type Plan } from "./plan";

function Item({ tone, text, code }: { tone: Tone; text: string; code?: string }) {
  return (
    <li>
      <span className={`toned ${tone}`}>
        <Icon name={tone === "good" ? "ok" : tone === "neutral" ? "info" : "warning"} />
      </span>
      <div className="two-lines">
        <Text>{text}</Text>
        {code && <code className="muted">{code}</code>}
      </div>
    </li>
  );
}

interface Sampled {
  refused: number;
  detail: string | null;
  /** A line for each visible place that contains a hidden value. */
  personal?: string;
  /** `failed` is null for a rule that cannot be tried on stored records. */
  rules?: { rule: string; failed: number | null; detail: string }[];
}

/** Validates the topic's newest records against the new contract. */
function Sample({ document }: { document: JsonObject }) {
  const path = topicPath(textAt(document, "name"), "/samples");
  const { data, error } = useLoad(stringifyJson(document), (signal) =>
    operate<Sampled>(path, { document }, { signal }),
  );
  if (error) return <Item tone="neutral" text={`The stored records were not tested: ${error.message}`} />;
  if (!data)
    return (
      <li className="muted" aria-busy="true">
        <span className="spinner" /> Testing the stored records…
      </li>
    );
  return (
    <>
      {" "}
      <Item
        tone={data.refused ? "warning" : "good"}
        text={sentence(data.detail || "the new contract would reject none of the newest records")}
      />
      {data.personal?.split("\n").map((line) => (
        <Item key={line} tone="warning" text={sentence(line)} />
      ))}
      {data.rules?.map(({ rule, failed, detail }) => (
        <Item key={rule} tone={failed === null ? "neutral" : failed ? "warning" : "good"} text={sentence(detail)} />
      ))}
    </>
  );
}

/** The controller knows which documents use a deprecated topic, but not which clients do. */
function ObservedUsers({ topic }: { topic: string }) {
  const { data, error } = useServiceFlows(topic);
  const [flows] = data?.items ?? [];
  return (
    <>
      {flows &&
        observedUsers(flows).map((user) => (
          <Item
            key={user.text}
            tone="warning"
            text={sentence(`${user.text}, last at ${localTime(user.lastSeen)}`)}
            code="deprecated.observed"
          />
        ))}
      {(error || flows?.groups_hidden || Boolean(data?.missing?.length)) && (
        <Item tone="neutral" text="The topic may have further clients, which are hidden or could not be determined." />
      )}
    </>
  );
}

interface ImpactProps {
  impact: readonly Finding[];
  documents?: readonly JsonObject[];
  /** The plan has a violation or a guard, so an empty list does not mean that the change is harmless. */
  isBlocked?: boolean;
}

export function Impact({ impact, documents = [], isBlocked }: ImpactProps) {
  const distinct = [...new Map(impact.map((finding) => [finding.detail, finding])).values()];
  return (
    <ul className="plain-list impact" aria-label="Impact">
      {distinct.map(({ code, detail }) => (
        <Item key={detail} tone="warning" text={sentence(detail)} code={code} />
      ))}
      {impact.map(({ code, name }) => code === "topic.deprecated" && name && <ObservedUsers key={name} topic={name} />)}
      {!impact.length && !isBlocked && <Item tone="good" text="The plan shows no impact on running applications." />}
      {documents.map((document) => (
        <Sample key={textAt(document, "name")} document={document} />
      ))}
    </ul>
  );
}

/** How the contract checks less than it seems to. */
export function Weaknesses({ weaknesses }: { weaknesses: readonly Finding[] }) {
  return (
    <ul className="plain-list impact" aria-label="Weaknesses">
      {weaknesses.map(({ code, detail }) => (
        <Item key={detail} tone="warning" text={sentence(`the ${detail}`)} code={code} />
      ))}
    </ul>
  );
}

function Evidence({ of }: { of: Incompatibility }) {
  const example = of.example ?? of.undeclared_example;
  return (
    <>
      <p>
        <Text>{sentence(of.message)}</Text>
      </p>
      {example !== undefined && <LongCode text={() => example} label="the example record" json />}
      {of.advice && (
        <p>
          <Text>{sentence(of.advice)}</Text>
        </p>
      )}
    </>
  );
}

/** A violation of a Policy's limit does not name the Policy, so this adds those that apply to the planned topics. */
function ViolationLeads({ plan, findings }: { plan: Plan; findings: readonly Finding[] }) {
  const breaksPolicy = findings.some(({ code }) => code.startsWith("policy."));
  const { data } = useApi<Page<{ document: JsonObject }>>(breaksPolicy ? POLICIES_PATH : null);
  const policies = data?.items.map(({ document }) => document) ?? [];
  const names = plan.changes.flatMap(({ kind, name }) => (kind === "Topic" ? new Terms(policies, name).names() : []));
  const texts = [...findings.map(({ detail }) => detail), ...names.map((name) => `Policy ${name}`)];
  return <Leads message={texts.join(". ")} />;
}

interface ViolationsProps {
  plan: Plan;
  accepted: readonly string[];
  onAccept: (guards: string[]) => void;
}

/** The rules that the change violates. Guards can be accepted. */
export function Violations({ plan, accepted, onAccept }: ViolationsProps) {
  const errors = plan.violations.filter((violation) => !isGuard(violation));
  const ofGuard = (guard: string) => plan.violations.filter(({ code }) => code === guard);
  const lines = (findings: Finding[], namesFields = false) =>
    findings.map(({ detail, pointer, incompatibility }, i) => (
      <Fragment key={i}>
        <p>
          {namesFields && fieldOfViolation(pointer) && (
            <strong>
              <Text>{`${fieldOfViolation(pointer)}: `}</Text>
            </strong>
          )}
          <Text>{sentence(withoutGuardAdvice(detail))}</Text>
        </p>
        {incompatibility && <Evidence of={incompatibility} />}
      </Fragment>
    ));
  return (
    <>
      {errors.length > 0 && (
        <Notice tone="bad" title="This change is not allowed.">
          {lines(errors, true)}
          <ViolationLeads plan={plan} findings={errors} />
        </Notice>
      )}
      <Omitted omitted={plan.omitted} />
      {guardsOf(plan).map((guard) => (
        <Notice key={guard} tone="warning">
          {lines(ofGuard(guard))}
          <ViolationLeads plan={plan} findings={ofGuard(guard)} />
          {guard === "breaks-reader" && (
            <p>
              Unless you are an administrator or a member of the reader's team, the change then waits for that team.
            </p>
          )}
          <Checkbox
            checked={accepted.includes(guard)}
            onChange={(on) => onAccept(on ? [...accepted, guard] : accepted.filter((other) => other !== guard))}
          >
            <strong>Accept {guard}</strong>
          </Checkbox>
        </Notice>
      ))}
    </>
  );
}
