import { useState, type ReactNode } from "react";
import { useAction } from "../../app/hooks";
import { textToBytes } from "../../lib/hex";
import type { Words } from "../../lib/text";
import { Button, Cancel, Command, Dialog, Input, Outcome } from "../../ui";

/** The header that gives the audit log a reason. A header's value is bytes. */
export function reasonHeader(reason: string): Record<string, string> {
  return reason.trim() ? { "X-Writ-Reason": textToBytes(reason.trim()) } : {};
}

interface ConfirmProps {
  title: string;
  /** The label of the button that does it. */
  verb: string;
  command: Words;
  needsReason?: boolean;
  perform: (reason: string) => Promise<unknown>;
  onClose: () => void;
  children: ReactNode;
}

/** Asks before a change that is hard to undo, and for its reason. */
export function Confirm({ title, verb, command, needsReason, perform, onClose, children }: ConfirmProps) {
  const [reason, setReason] = useState("");
  const action = useAction(() => perform(reason).then(onClose));
  const footer = (
    <>
      <Cancel />
      <Button
        kind="danger"
        busy={action.busy}
        disabled={needsReason && !reason.trim()}
        onClick={() => void action.run()}
      >
        {verb}
      </Button>
    </>
  );
  return (
    <Dialog title={title} onClose={onClose} footer={footer}>
      <p>{children}</p>
      <Input
        label="Reason"
        hint={`${needsReason ? "Required" : "Optional"}. It is recorded in the audit log.`}
        maxLength={200}
        value={reason}
        onChange={setReason}
      />
      <Command words={command} />
      <Outcome action={action} />
    </Dialog>
  );
}
