// Offsets that a read has passed without getting their records.
import type { Num } from "../../lib/json";

export interface Gap {
  reason: string;
  partition: number;
  from: Num;
  to: Num;
  /** The partition begins where a cut has left it. */
  cut?: boolean;
}

const CAUSES: Record<string, string> = {
  retention: "deleted by retention, a redrive or a client's DeleteRecords request",
  truncated: "lost when the log was truncated",
  unreadable: "in a batch that cannot be read",
  skipped: "damaged, and skipped",
  withheld: "withheld, because personal data cannot be masked",
};

/** `from` and `to` are positions between records, in the order of reading. `cutBy` is who made the cut, if known. */
export function gapText({ reason, partition, from, to, cut }: Gap, cutBy?: string): string {
  if (reason === "beyond-end")
    return `In partition ${partition}, offset ${String(from)} does not exist yet: the next record gets offset ${String(to)}.`;
  const [a, b] = [BigInt(String(from)), BigInt(String(to))];
  const [first, last] = a < b ? [a, b - 1n] : [b, a - 1n];
  const offsets = first < last ? `offsets ${first} to ${last}` : `offset ${first}`;
  const cause = cut
    ? `deleted when ${cutBy ?? "someone"} emptied or cut the topic`
    : (CAUSES[reason] ?? "no longer there");
  return `In partition ${partition}, ${offsets}: ${cause}.`;
}
