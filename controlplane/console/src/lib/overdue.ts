// Counts of overdue records, which say if they are not complete.
import type { OverdueRelation } from "./bodies";
import { count } from "./format";
import { urls } from "./urls";

export const OVERDUE_PATH = "/v1/overdue";

export interface OverdueCount {
  /** A number, a number with "+" if there may be more, or "?". */
  text: string;
  tone: "good" | "warning" | "bad";
}

export function overdueCount(relations: readonly OverdueRelation[]): OverdueCount {
  const sum = relations.reduce((total, { overdue }) => total + (overdue ?? 0), 0);
  const isComplete = relations.every(({ state, overdue }) => state === "checking" && overdue !== null);
  if (!sum) return isComplete ? { text: "0", tone: "good" } : { text: "?", tone: "warning" };
  return { text: count(sum) + (isComplete ? "" : "+"), tone: "bad" };
}

/** The narrowest list that has the records of all these relations. */
export function overdueUrl(relations: readonly OverdueRelation[]): string {
  const common = (member: "service" | "to") => {
    const [name, other] = new Set(relations.map((relation) => relation[member]));
    return other === undefined ? name : undefined;
  };
  return urls.overdue({ service: common("service"), topic: common("to") });
}
