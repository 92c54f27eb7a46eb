// Counts of dead letters, which say if they are not exact.
import type { DeadLetters } from "./bodies";
import { amountText } from "./counts";

export type Tally = Pick<DeadLetters, "records" | "accuracy">;

/** Undefined if there is nothing to add. */
export function sumTallies(tallies: readonly (Tally | undefined)[]): Tally | undefined {
  return tallies.reduce((sum, one) => {
    if (!sum || !one) return sum ?? one;
    const [first = "exact", second] = new Set([sum.accuracy, one.accuracy].filter((kind) => kind !== "exact"));
    return { records: Number(sum.records) + Number(one.records), accuracy: second ? "estimate" : first };
  }, undefined);
}

export function tallyPhrase({ records, accuracy }: Tally): string {
  return amountText({ value: records, accuracy }, "dead letter");
}
