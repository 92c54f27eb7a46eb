import { useState } from "react";
import { post } from "../../app/api";
import { useAction } from "../../app/hooks";
import { Input, Notice, Outcome } from "../../ui";
import { ActionButton, type Need } from "../shared/ActionButton";
import { reasonHeader } from "../shared/Confirm";
import { AllChanges, isWaiting, Submitted } from "./Ended";

/** Accepts or refuses the proposal or waiting change at `path`. The result says what was done. */
export function useDecision(path: string, onSettled?: () => void) {
  return useAction(async (verb: "accept" | "refuse", body: unknown, reason: string) => {
    await post(`${path}/${verb}`, body, { headers: reasonHeader(reason) }).finally(onSettled);
    return verb;
  });
}

export type Decision = ReturnType<typeof useDecision>;

export function Decided({ decision: { result } }: { decision: Decision }) {
  return (
    <Notice
      tone="good"
      title={result === "accept" ? "The change was applied." : "It was refused, and nothing has changed."}
      action={<AllChanges />}
    >
      The audit log records the decision.
    </Notice>
  );
}

export function DecisionButtons({
  decision,
  need,
  mayAccept,
  body,
  reasonHint = "Optional. It is recorded in the audit log.",
}: {
  decision: Decision;
  need: (verb: "accept" | "refuse") => Need;
  mayAccept: boolean;
  body?: unknown;
  reasonHint?: string;
}) {
  const [reason, setReason] = useState("");
  const [chosen, setChosen] = useState<"accept" | "refuse">();
  const { error, busy, run } = decision;
  const button = (verb: "accept" | "refuse") => ({
    need: need(verb),
    disabled: busy || (verb === "accept" && !mayAccept),
    busy: busy && chosen === verb,
    onClick: () => {
      setChosen(verb);
      void run(verb, verb === "accept" ? body : {}, reason);
    },
  });
  if (isWaiting(error)) return <Submitted response={error} />;
  return (
    <>
      <Outcome action={decision} unknown="Your decision may have been recorded." />
      <Input label="Reason" hint={reasonHint} maxLength={200} value={reason} onChange={setReason} />
      <div className="row">
        <ActionButton kind="primary" icon="check" {...button("accept")}>
          Accept
        </ActionButton>
        <ActionButton icon="close" {...button("refuse")}>
          Refuse
        </ActionButton>
      </div>
    </>
  );
}
