// Shows the plan of a change with its guards, and makes the change when the user confirms.
import { useState, type ReactNode } from "react";
import { useAction, useLoad } from "../../app/hooks";
import type { Words } from "../../lib/text";
import { Button, Cancel, Command, Dialog, Input, Loaded, Notice, Outcome } from "../../ui";
import { reasonHeader } from "../shared/Confirm";
import { AccessChanges } from "./AccessChanges";
import { Differences } from "./Differences";
import { isWaiting, Submitted } from "./Ended";
import { Impact, Violations } from "./Impact";
import { mayProceed, type Plan } from "./plan";

export interface Planned {
  plan: Plan;
  /** Absent if there is nothing to do. */
  apply?: (accepted: string[], headers: Record<string, string>) => Promise<unknown>;
}

interface PlanDialogProps {
  title: string;
  /** The label of the button that does it. */
  verb: string;
  kind: "primary" | "danger";
  command: Words;
  prepare: (signal: AbortSignal) => Promise<Planned>;
  onDone: () => void;
  onClose: () => void;
  children: ReactNode;
}

export function PlanDialog({ title, verb, kind, command, prepare, onDone, onClose, children }: PlanDialogProps) {
  const [round, setRound] = useState(0);
  const [accepted, setAccepted] = useState<string[]>([]);
  const [reason, setReason] = useState("");
  const planned = useLoad(String(round), prepare);
  const { data } = planned;
  const action = useAction(async () => data?.apply?.(accepted, reasonHeader(reason)).then(onDone));
  const planAgain = () => {
    action.reset();
    setAccepted([]);
    setRound(round + 1);
  };
  if (isWaiting(action.error))
    return (
      <Dialog title={title} onClose={onClose} footer={<Cancel>Done</Cancel>}>
        <Submitted response={action.error} />
      </Dialog>
    );
  const footer = (
    <>
      <Cancel />
      <Button
        kind={kind}
        disabled={!data?.apply || !mayProceed(data.plan, accepted)}
        busy={action.busy}
        onClick={() => void action.run()}
      >
        {verb}
      </Button>
    </>
  );
  return (
    <Dialog title={title} onClose={onClose} footer={footer}>
      <p>{children}</p>
      <Loaded resource={planned} what="the plan">
        {({ plan, apply }) => (
          <>
            {!apply && <Notice title="Nothing would change." />}
            {plan.changes.length > 0 && <Differences changes={plan.changes} />}
            <AccessChanges {...plan} />
            {plan.impact.length > 0 && <Impact impact={plan.impact} />}
            <Violations plan={plan} accepted={accepted} onAccept={setAccepted} />
          </>
        )}
      </Loaded>
      <Input label="Reason, for the audit log" maxLength={200} value={reason} onChange={setReason} />
      <Command words={[...command, ...accepted.flatMap((guard) => ["--accept", guard])]} />
      <Outcome action={action} retry={planAgain} />
    </Dialog>
  );
}
