// The request of a redrive that selects, corrects or discards records, and the command that does the same.
// Only the node decides what a request does.
import { readableJson, tokenize, type Num } from "./json";
import { withOperand, type Words } from "./text";

export interface Position {
  partition: number;
  offset: Num;
}

/** What the user has entered. Members that the action or the scope does not use are ignored. */
export interface Repair {
  action: "redrive" | "correct" | "discard";
  scope: "all" | "chosen" | "condition";
  chosen: readonly Position[];
  condition: string;
  /** One a line, as POINTER=EXPRESSION. */
  assignments: string;
  /** JSON that replaces the value of the only chosen record. */
  value?: string;
  overwrite: boolean;
}

export const PLAIN_REDRIVE: Repair = {
  action: "redrive",
  scope: "all",
  chosen: [],
  condition: "",
  assignments: "",
  overwrite: false,
};

export interface RedriveRequest {
  group?: string;
  where?: string;
  set?: string[];
  discard?: boolean;
  overwrite?: boolean;
  accept?: readonly string[];
}

export function isSamePosition(a: Position, b: Position): boolean {
  return a.partition === b.partition && String(a.offset) === String(b.offset);
}

export function atPositions(positions: readonly Position[]): string {
  const partitions = [...new Set(positions.map(({ partition }) => partition))];
  const tests = partitions.map((partition) => {
    const offsets = positions.filter((one) => one.partition === partition).map(({ offset }) => String(offset));
    return `partition == ${partition} && offset ${offsets.length > 1 ? `in [${offsets.join(", ")}]` : `== ${offsets.join()}`}`;
  });
  return tests.join(" || ");
}

/** Leaves out the records that arrive later. `ends` has the next offset of each partition. */
export function beforeEnds(where: string | undefined, ends: readonly Num[]): string {
  const bound = `offset < [${ends.join(", ")}][partition]`;
  if (where === undefined) return bound;
  return `(${where}${where.includes("//") ? "\n" : ""}) && ${bound}`; // a comment would hide the rest of its line
}

export function onlyChosen({ scope, chosen }: Repair): Position | undefined {
  return scope === "chosen" && chosen.length === 1 ? chosen[0] : undefined;
}

function assignmentsOf(repair: Repair): string[] {
  const lines = repair.assignments.split("\n").flatMap((line) => line.trim() || []);
  if (repair.value === undefined || !onlyChosen(repair)) return lines;
  tokenize(repair.value);
  return [`=${readableJson(repair.value, false)}`, ...lines];
}

/** Returns what is missing instead, because an empty selection must never stand for all records. */
export function redriveRequest(repair: Repair, group: string | undefined): RedriveRequest | string {
  const { action, scope, chosen, overwrite } = repair;
  const where = { all: undefined, chosen: atPositions(chosen), condition: repair.condition.trim() }[scope];
  if (where === "") return scope === "chosen" ? "Choose at least one record." : "Enter a condition.";
  if (action === "discard") return { group, where, discard: true };
  if (action === "redrive") return { group, where, overwrite };
  try {
    const set = assignmentsOf(repair);
    return set.length ? { group, where, set, overwrite } : "Enter the correction to see its preview.";
  } catch (error) {
    return `The value is not JSON. ${(error as Error).message}`;
  }
}

export function redriveWords(topic: string, request: RedriveRequest, signs = false): Words {
  const { group, where, set = [], discard, overwrite, accept = [] } = request;
  const option = (name: string, value?: string) =>
    value === undefined ? [] : value.startsWith("-") ? [`--${name}=${value}`] : [`--${name}`, value];
  return withOperand(["redrive"], topic, [
    ...option("group", group),
    ...option("where", where),
    ...set.flatMap((assignment) => option("set", assignment)),
    ...option("sign", signs && set.length ? "KEYFILE" : undefined),
    discard && "--discard",
    overwrite && "--overwrite",
    ...accept.flatMap((guard) => option("accept", guard)),
  ]);
}
