// Health as the API reports it. The console only chooses colours and links.
import type { Omission, Site } from "./bodies";
import type { Num } from "./json";
import { urls } from "./urls";

export interface Health {
  state: string;
  label: string;
  detail: string | null;
}

export interface NodeHealth {
  node: number;
  health: Health;
}

export interface Problem {
  /** Of an alarm. */
  name?: string | null;
  code: string;
  state: string;
  summary: string;
  advice: string | null;
  affects: string;
  node: number | null;
  command: string[];
}

export interface Quarantine {
  /** The quarantine's own name. */
  topic: string;
  records: number;
  expires_at: string | null;
  at_risk: boolean;
}

export interface NodeStatus {
  node: number;
  version?: string;
  uptime_s?: number;
  free_bytes?: Num;
  reasons?: string[];
  alarms?: string[];
  named_alarms?: { name: string | null; message: string }[];
  quarantines?: Quarantine[];
  controller?: number | null;
  partitions?: { total: number };
}

export interface Status extends NodeStatus {
  site?: Site;
  nodes?: NodeStatus[];
  missing?: number[];
  health?: {
    state: string;
    summary: string;
    problems: Problem[];
    notices: Problem[];
    nodes: NodeHealth[];
    omitted?: Omission[];
  };
}

export const UNKNOWN_HEALTH: Health = { state: "unknown", label: "unknown", detail: "There is no current report." };

export function toneOf(state: string | undefined): "good" | "neutral" | "warning" | "bad" {
  return state === "ok" ? "good" : state === "idle" ? "neutral" : state === "critical" ? "bad" : "warning";
}

/** The view that lists what a problem affects. */
export function linkOf({ affects, node }: Pick<Problem, "affects" | "node">): { label: string; to: string } {
  if (affects === "partitions") return { label: "Affected partitions", to: urls.cluster({ node }, "partitions") };
  if (affects === "topics") return { label: "Show topics", to: urls.topics() };
  if (affects === "webhooks") return { label: "Show webhooks", to: urls.webhooks() };
  if (affects === "links") return { label: "Show links", to: urls.links() };
  return { label: "Show nodes", to: urls.cluster() };
}

/** Adds up what the nodes report for the partitions that they lead. The most urgent come first. */
export function quarantinesOf(status: Status): Quarantine[] {
  const expiry = ({ expires_at }: Quarantine) => Date.parse(expires_at ?? "") || Number.MAX_VALUE;
  const parts = (status.nodes ?? [status]).flatMap((node) => node.quarantines ?? []);
  const sums = new Map<string, Quarantine>();
  for (const part of parts.sort((a, b) => expiry(a) - expiry(b))) {
    const sum = sums.get(part.topic) ?? { ...part, records: 0 };
    sums.set(part.topic, { ...sum, records: sum.records + part.records, at_risk: sum.at_risk || part.at_risk });
  }
  return [...sums.values()].sort((a, b) => Number(b.at_risk) - Number(a.at_risk));
}
