// Counts of dead letters, which say if they are not exact.
import type { DeadLetters } from "./bodies";
import { count } from "./format";

export type Tally = Pick<DeadLetters, "records" | "accuracy">;

/** Undefined if there is nothing to add. */
export function sumTallies(tallies: readonly (Tally | undefined)[]): Tally | undefined {
  return tallies.reduce((sum, one) => {
    if (!sum || !one) return sum ?? one;
    const [first = "exact", second] = new Set([sum.accuracy, one.accuracy].filter((kind) => kind !== "exact"));
    return { records: Number(sum.records) + Number(one.records), accuracy: second ? "estimate" : first };
  }, undefined);
}

export function tallyText({ records, accuracy }: Tally): string {
  if (accuracy === "exact") return count(records);
  if (!Number(records)) return "unknown";
  return `${{ "at-least": "at least", "at-most": "at most", estimate: "about" }[accuracy]} ${count(records)}`;
}

export function tallyPhrase(tally: Tally): string {
  if (!Number(tally.records)) return "dead letters unknown";
  return `${tallyText(tally)} dead letter${Number(tally.records) === 1 ? "" : "s"}`;
}
