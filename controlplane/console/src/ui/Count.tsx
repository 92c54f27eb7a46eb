import { amountText, type Accuracy, type Amount } from "../lib/counts";

const EXPLANATIONS: Record<Accuracy, string | undefined> = {
  exact: undefined,
  "at-least": "A part could not be counted, for example because a node does not respond.",
  "at-most": "The count can include transaction markers, and records that were aborted or removed.",
  estimate: "A part could not be counted, and the rest can include transaction markers.",
};

interface CountProps extends Amount {
  /** What it counts, in the singular. Leave it out only beside a label that says so. */
  of?: string;
  many?: string;
}

/** A count, which says so if it is not exact, is unknown, or is hidden from the user. */
export function Count({ of, many, ...amount }: CountProps) {
  const text = amountText(amount, of, many);
  const title = amount.hidden
    ? "You lack the permission to see all of them."
    : EXPLANATIONS[amount.accuracy ?? "exact"];
  return (
    <span className={/\d/.test(text) ? undefined : "muted"} title={title}>
      {text}
    </span>
  );
}
