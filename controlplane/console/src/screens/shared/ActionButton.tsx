// Controls for actions that need a permission. The node says whether the user has it.
import { useId, type ComponentProps } from "react";
import { useApi } from "../../app/hooks";
import { visible } from "../../lib/text";
import { withQuery } from "../../lib/urls";
import { Button, LinkButton } from "../../ui";

const PERMISSION_POLL_MS = 30_000;

type Action =
  | `topic.${"create" | "edit" | "delete" | "read" | "send" | "redrive"}`
  | `group.${"reset" | "delete" | "records" | "redrive"}`
  | `change.${"accept" | "refuse"}`
  | "webhook.edit"
  | "producer.edit"
  | "overdue.dismiss"
  | "node.drain"
  | "audit.verify";

export type Need = readonly [action: Action, name?: string, topic?: string];

/** While the result is unknown, the action is neither permitted nor denied. It is authorized in any case. */
export function useCheck([action, name, topic]: Need) {
  const path = withQuery("/v1/access/action", { action, name, topic });
  const { data, error, reload } = useApi<{ reason: string | null }>(path, { pollMs: PERMISSION_POLL_MS });
  const denial = error?.status === 403 ? error.message : (data?.reason ?? undefined);
  return { permitted: data?.reason === null, denial, reload };
}

export function useDenial(need: Need): string | undefined {
  return useCheck(need).denial;
}

type ButtonProps = ComponentProps<typeof Button>;

function Denied({ reason, ...button }: { reason: string } & ButtonProps) {
  const id = useId();
  const text = visible(`Not permitted: ${reason}.`);
  // The wrapper takes the focus, so that a keyboard or a touch screen can show the reason too.
  return (
    <span className="denied" role="group" tabIndex={0} title={text}>
      <Button {...button} icon="lock" disabled title={text} aria-describedby={id} />
      <span id={id} role="tooltip" className="denied-reason">
        {text}
      </span>
    </span>
  );
}

export function ActionButton({ need, ...button }: { need: Need } & ButtonProps) {
  const reason = useDenial(need);
  return reason ? <Denied reason={reason} {...button} /> : <Button {...button} />;
}

export function ActionLink({ need, to, ...button }: { need: Need } & ComponentProps<typeof LinkButton>) {
  const reason = useDenial(need);
  return reason ? <Denied reason={reason} {...button} /> : <LinkButton to={to} {...button} />;
}
