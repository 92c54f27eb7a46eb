// Groups the ledger's entries by what went wrong and who did it.

export interface Rejection {
  id: number;
  node: number;
  time: string;
  topic: string;
  partition: number;
  contract_version: number;
  /** How many records the entry stands for. */
  count: number;
  /** The other records that were rejected with its batch. */
  neighbours?: number;
  code: string;
  path: string;
  rule: string;
  detail: string;
  key_id: string;
  principal: string;
  client_id: string;
  correlation_id: string;
  outcome: string;
}

export interface Cause {
  key: string;
  /** The signing key if the records named one, and otherwise the principal. */
  producer: string;
  /** Including the neighbours. */
  records: number;
  neighbours: number;
  newest: Rejection;
  entries: Rejection[];
}

/** The tone and the label of what became of the record. */
export function outcomeBadge(outcome: string): ["bad" | "warning" | "neutral", string] {
  if (outcome === "refused") return ["bad", "rejected"];
  if (outcome === "shadow") return ["neutral", "stored (shadow)"];
  return [outcome === "quarantined" ? "warning" : "neutral", outcome];
}

export function recordsOf(entry: Rejection): number {
  return (entry.count || 1) + (entry.neighbours ?? 0);
}

/** The topics whose rejected batches had other records, with their number, the largest first. */
export function neighboursByTopic(entries: readonly Rejection[]): [topic: string, records: number][] {
  const sums = new Map<string, number>();
  for (const { topic, neighbours, contract_version } of entries)
    if (neighbours && contract_version) sums.set(topic, (sums.get(topic) ?? 0) + neighbours);
  return [...sums].sort((a, b) => b[1] - a[1]);
}

/** A rule such as `required` names its field only in the detail. Sizes, positions and times there are incidental. */
function withoutNumbers(detail = ""): string {
  // An apostrophe within a word, as in "the record's time", begins no quotation.
  return detail.replace(/("[^"]*"|\B'[^']*')|\b\d[\w.:-]*/g, "$1");
}

/** The entries are newest first. The same fault in different elements of an array is one cause. */
export function groupByCause(entries: readonly Rejection[]): Cause[] {
  const causes = new Map<string, Cause>();
  for (const entry of entries) {
    const { topic, code, rule, key_id, principal, outcome } = entry;
    const key = JSON.stringify([
      topic,
      code,
      rule,
      entry.path.replace(/\/\d+(?=\/|$)/g, "/*"),
      withoutNumbers(entry.detail),
      key_id,
      principal,
      outcome,
    ]);
    const cause = causes.get(key) ?? {
      key,
      producer: key_id || principal,
      records: 0,
      neighbours: 0,
      newest: entry,
      entries: [],
    };
    cause.records += recordsOf(entry);
    cause.neighbours += entry.neighbours ?? 0;
    cause.entries.push(entry);
    causes.set(key, cause);
  }
  return [...causes.values()].sort((a, b) => b.records - a.records);
}

/** The number of records in each of `steps` equal parts of a period. */
export function histogram(entries: readonly Rejection[], fromMs: number, toMs: number, steps: number): number[] {
  const counts = new Array<number>(steps).fill(0);
  for (const entry of entries) {
    const step = Math.floor(((Date.parse(entry.time) - fromMs) / Math.max(toMs - fromMs, 1)) * steps);
    const i = Math.max(0, Math.min(steps - 1, step));
    counts[i] = (counts[i] ?? 0) + recordsOf(entry);
  }
  return counts;
}
