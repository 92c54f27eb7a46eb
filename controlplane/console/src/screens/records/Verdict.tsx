import { Icon, Leads, Notice, Text } from "../../ui";
import { textAt, type TopicItem } from "../shared/types";

interface Fault {
  code: string;
  path: string;
  detail: string;
  remedy?: string;
}

interface Step {
  rule: string;
  outcome: string;
  /** A failure is only counted. */
  shadow?: boolean;
  verdict: Fault | null;
  problems?: { path: string; message: string }[];
}

export interface Explanation {
  contract_version: number;
  accepted: boolean;
  verdict: Fault | null;
  steps: Step[];
}

const CONSEQUENCES: Record<string, string> = {
  shadow: "The record violates the contract, but would be stored.",
  quarantine: "The record would be quarantined.",
};

function Failure({ step: { rule, shadow, verdict, problems } }: { step: Step }) {
  const faults = problems?.length ? problems : verdict ? [{ path: verdict.path, message: verdict.detail }] : [];
  return (
    <li>
      <span className={shadow ? "toned warning" : "toned bad"}>
        <Icon name={shadow ? "warning" : "close"} />
      </span>
      <div className="two-lines">
        {faults.map(({ path, message }, i) => (
          <Text key={i}>{`${path} ${message}`}</Text>
        ))}
        <code className="muted">{shadow ? `${rule} (shadow: only counted)` : rule}</code>
      </div>
    </li>
  );
}

/** What the cluster would do with a record, rule by rule. */
export function Verdict({ explanation, topic }: { explanation: Explanation; topic: TopicItem }) {
  const { verdict, steps, contract_version } = explanation;
  const once =
    textAt(topic.document, "once", "id") === "cloudevent" ? "ce_id" : textAt(topic.document, "once", "header");
  return (
    <>
      {verdict ? (
        <Notice tone="warning" title={CONSEQUENCES[topic.mode] ?? "The record would be rejected."}>
          <Text>{verdict.remedy ?? verdict.detail}</Text> <Text mono>{verdict.code}</Text>
          <Leads message={`${verdict.detail}. ${verdict.remedy ?? ""}`} />
        </Notice>
      ) : (
        <Notice tone="good" title={`The record would be accepted${once && ", unless it is a duplicate"}.`}>
          It satisfies version {contract_version} of the contract.
          {once && <Text>{` The topic stores one record for each ${once}, so give a copy a new one.`}</Text>}
        </Notice>
      )}
      <ul className="plain-list" aria-label="Rules">
        {steps
          .filter((step) => step.outcome === "fail")
          .map((step) => (
            <Failure key={step.rule} step={step} />
          ))}
        <li className="muted">
          <span className="toned good">
            <Icon name="check" />
          </span>
          Passed: {steps.flatMap((step) => (step.outcome === "pass" ? step.rule : [])).join(", ") || "nothing"}
        </li>
      </ul>
    </>
  );
}
