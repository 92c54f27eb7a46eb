// The plan of an edited contract, and what applying it has done.
import { useState, type FormEvent } from "react";
import type { ApiError } from "../../app/api";
import { useAction } from "../../app/hooks";
import type { JsonObject } from "../../lib/json";
import { toYaml } from "../../lib/yaml";
import { Button, CopyButton, Empty, Input, Notice, Outcome, Text } from "../../ui";
import { ActionButton } from "../shared/ActionButton";
import { reasonHeader } from "../shared/Confirm";
import { textAt } from "../shared/types";
import { AccessChanges } from "./AccessChanges";
import { applyPlanned, isOutdatedPlan } from "./apply";
import { Differences } from "./Differences";
import { isWaiting, Submitted } from "./Ended";
import { Impact, Violations, Weaknesses } from "./Impact";
import { appliedText, isInForce, mayProceed, renameText, weaknessesOf, type Plan } from "./plan";

interface AppliedProps {
  name: string;
  document: JsonObject;
  /** The response to the apply, or a later plan without changes. */
  result: Plan;
  onEdit: () => void;
}

export function Applied({ name, document, result, onEdit }: AppliedProps) {
  return (
    <Notice
      tone="good"
      title={<Text>{appliedText(result, name)}</Text>}
      action={
        <div className="row">
          <CopyButton text={toYaml(document)}>Copy the YAML</CopyButton>
          <Button onClick={onEdit}>Edit again</Button>
        </div>
      }
    >
      If your contracts are in Git, commit it there too, or the next apply will undo it.
    </Notice>
  );
}

interface PlannedChangeProps {
  /** The topic that was opened for editing. */
  name: string;
  plan: Plan;
  document: JsonObject;
  reason: string;
  onReason: (reason: string) => void;
  onApplied: (result: Plan) => void;
  onOutdated: (error: ApiError) => void;
}

export function PlannedChange({ name, plan, document, reason, onReason, onApplied, onOutdated }: PlannedChangeProps) {
  const [accepted, setAccepted] = useState<string[]>([]);
  const apply = useAction(() =>
    applyPlanned([document], plan, accepted, reasonHeader(reason)).then(onApplied, (error: ApiError) => {
      if (!isOutdatedPlan(error)) throw error;
      onOutdated(error);
    }),
  );
  const submit = (event: FormEvent) => {
    event.preventDefault();
    void apply.run();
  };
  if (isInForce(plan) && !plan.impact.length) return <Empty icon="ok" title="Nothing would change" />;
  const rename = renameText(plan, name);
  const isNew = plan.changes.some(({ action }) => action === "create");
  return (
    <>
      {rename && (
        <Notice tone="warning" title="A topic cannot be renamed.">
          <Text>{rename}</Text>
        </Notice>
      )}
      <Differences changes={plan.changes} />
      <AccessChanges {...plan} />
      <span className="label">Impact</span>
      <Impact impact={plan.impact} documents={isNew ? [] : [document]} isBlocked={plan.violations.length > 0} />
      {plan.weaknesses && <Weaknesses weaknesses={weaknessesOf(plan)} />}
      <Violations plan={plan} accepted={accepted} onAccept={setAccepted} />
      {isWaiting(apply.error) ? (
        <Submitted response={apply.error} />
      ) : (
        <>
          <Outcome action={apply} unknown="The change may have been applied." retry={() => void apply.run()} />
          <form className="form-row" onSubmit={submit}>
            <Input label="Reason, for the audit log" maxLength={200} value={reason} onChange={onReason} />
            <ActionButton
              need={["topic.edit", textAt(document, "name")]}
              type="submit"
              kind="primary"
              icon="check"
              disabled={!mayProceed(plan, accepted)}
              busy={apply.busy}
            >
              Apply
            </ActionButton>
          </form>
        </>
      )}
    </>
  );
}
