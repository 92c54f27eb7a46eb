// Links to other clusters, as the API describes them.
import { POLL_MS, useApi } from "../../app/hooks";
import type { LinkStatus } from "../../lib/bodies";

export function useLinkStatus(name: string) {
  return useApi<LinkStatus>(`/v1/links/${encodeURIComponent(name)}/status`, {
    pollMs: POLL_MS,
  });
}
