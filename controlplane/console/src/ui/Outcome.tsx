// What became of an action, as far as the node's response tells.
import type { ReactNode } from "react";
import { hasUnknownOutcome, type ApiError } from "../app/api";
import { sentence } from "../lib/phrases";
import { Button } from "./Controls";
import { ErrorNotice, Notice } from "./States";
import { Text } from "./Text";

interface OutcomeProps<T> {
  /** As from useAction. */
  action: { result?: T; error?: ApiError };
  /** What may be the case if the response is lost. */
  unknown?: string;
  /** Only for an action that is safe to repeat. */
  retry?: () => void;
  /** Describes the response. */
  children?: (result: T) => ReactNode;
}

/** For an action that changes something. A lost response is neither a success nor a failure. */
export function Outcome<T>({ action, unknown = "It may have taken effect.", retry, children }: OutcomeProps<T>) {
  const { result, error } = action;
  if (!error) return <>{result !== undefined && children?.(result)}</>;
  if (!hasUnknownOutcome(error)) return <ErrorNotice error={error} retry={retry} />;
  const again = retry && (
    <Button small icon="refresh" onClick={retry}>
      Try again
    </Button>
  );
  return (
    <Notice tone="warning" title={`The outcome is unknown. ${unknown}`} action={again}>
      <Text multiline>{sentence(error.message)}</Text>{" "}
      {retry ? "It is safe to try again." : "Check before you repeat it."} <Text mono>{error.code}</Text>
    </Notice>
  );
}
