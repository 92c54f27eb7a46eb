// Counts that say what they count, and how much of it is known.
import { count, plural } from "./format";
import type { Num } from "./json";

export type Accuracy = "exact" | "at-least" | "at-most" | "estimate";

export interface Amount {
  /** Null or undefined: it could not be determined. */
  value: Num | null | undefined;
  accuracy?: Accuracy;
  /** There may be more, which the user may not see. */
  hidden?: boolean;
}

const QUALIFIERS: Record<Accuracy, string> = {
  exact: "",
  "at-least": "at least ",
  "at-most": "at most ",
  estimate: "about ",
};

/** "12", "at least 12", "12, others hidden", "hidden" or "unknown". With a noun: "1 record", "records unknown". */
export function amountText({ value, accuracy = "exact", hidden }: Amount, one?: string, many = `${one}s`): string {
  const isZero = !Number(value);
  const isOpen = accuracy === "at-least" || accuracy === "estimate";
  if (value == null || (isZero && (hidden || isOpen))) {
    const word = hidden ? "hidden" : "unknown";
    return one ? `${many} ${word}` : word;
  }
  const figure = one ? plural(value, one, many) : count(value);
  return (isZero ? "" : QUALIFIERS[accuracy]) + figure + (hidden ? ", others hidden" : "");
}

/** The value for a download, in which an unknown or hidden count must not become 0. */
export function amountValue({ value, accuracy = "exact", hidden }: Amount): Num | null {
  const mayBeMore = hidden || accuracy === "at-least" || accuracy === "estimate";
  return value == null || (mayBeMore && !Number(value)) ? null : value;
}
