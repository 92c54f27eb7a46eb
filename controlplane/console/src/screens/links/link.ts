// Links to other clusters, as the API describes them.
import { POLL_MS, useApi } from "../../app/hooks";
import type { Health, Site } from "../../lib/health";
import type { Num } from "../../lib/json";

export interface ClusterLink {
  name: string;
  document: { source: { kind: string; servers: string[] }; topics?: string[] };
}

interface Reason {
  code: string;
  detail: string;
}

interface Progress {
  name: string;
  health: Health;
  problem: Reason | null;
  lag_seconds: number | null;
  lag_records: Num | null;
}

export interface LinkedTopic extends Progress {
  state: string;
  waiting: Reason | null;
  unknown: string | null;
  gaps?: { detail: string } | null;
}

export interface Pair extends Site {
  waiting: Reason | null;
  partner: {
    role: string;
    term: number;
    responds: boolean;
    age_seconds: number;
  } | null;
}

export interface LinkStatus extends Progress {
  site?: Pair;
  groups: number | null;
  offsets_age_seconds: number | null;
  missing: number[];
  topics: LinkedTopic[];
}

export function useLinkStatus(name: string) {
  return useApi<LinkStatus>(`/v1/links/${encodeURIComponent(name)}/status`, {
    pollMs: POLL_MS,
  });
}
