// Consumer groups and share groups, as the API describes them.
import type { Health } from "../../lib/health";
import type { Num } from "../../lib/json";
import { withQuery } from "../../lib/urls";

export interface GroupSummary {
  name: string;
  state: string;
  protocol_type: string | null;
  lag: Num | null;
  lag_seconds: number | null;
  health?: Health;
  behind?: boolean;
  uncommitted_records?: Num | null;
}

export interface Member {
  id: string;
  instance: string | null;
  client_id: string | null;
  host: string | null;
  assignment: { topic: string; partitions: number[] }[] | null;
}

export interface GroupOffset {
  topic: string;
  partition: number;
  committed: Num | null;
  end: Num | null;
  lag: Num | null;
  lag_seconds: number | null;
  committed_at: string | null;
  client_id?: string | null;
  unfinished?: number;
  waiting?: number;
}

export interface Group extends GroupSummary {
  members: Member[];
  offsets: GroupOffset[];
  /** In a share group: the records that were delivered and are not finished, and those of them that wait for a retry. */
  unfinished?: number;
  waiting?: number;
  missing?: number[];
}

export interface Activity {
  start: string;
  step_seconds: number;
  missing: number[];
  items: { name: string; records_per_second: number; lag: (number | null)[]; lag_seconds: (number | null)[] }[];
}

export function isShared({ protocol_type }: GroupSummary): boolean {
  return protocol_type === "share";
}

/** The name is in the query, because a path cannot hold every name. */
export function groupPath(name: string, rest = ""): string {
  return withQuery(`/v1/groups/-${rest}`, { group: name });
}

/** A history without the minutes before its first measurement. */
export function measured(values: readonly (number | null)[] = []): (number | null)[] {
  const first = values.findIndex((value) => value !== null);
  return first < 0 ? [] : values.slice(first);
}

export function activityPath(names: readonly string[]): string {
  return withQuery("/v1/activity", { group: names });
}
