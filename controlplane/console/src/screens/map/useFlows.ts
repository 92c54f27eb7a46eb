import { useMemo } from "react";
import { get, type Page } from "../../app/api";
import { POLL_MS, useApi, useLoad, type Resource } from "../../app/hooks";
import type { TopicFlows } from "../../lib/flows";
import { withQuery } from "../../lib/urls";

const FIRST_PAGE = 200;
const PAGE = 1000;
const TOPICS_MAX = 20_000;
const ALL_POLL_MS = 30_000;

export type FlowPage = Page<TopicFlows>;

async function loadAll(signal: AbortSignal): Promise<FlowPage> {
  const all: FlowPage = { items: [], next: null };
  do {
    const page: FlowPage = await get(withQuery("/v1/flows", { services: "true", limit: PAGE, cursor: all.next }), {
      signal,
    });
    all.items.push(...page.items);
    all.next = page.next;
    all.missing = [...new Set([...(all.missing ?? []), ...(page.missing ?? [])])];
  } while (all.next && all.items.length < TOPICS_MAX);
  return all;
}

/** The flows of a topic, and of those whose names begin like it, which include its retry topics. */
export function useTopicFlows(topic: string | null): Resource<FlowPage> {
  return useApi(topic && withQuery("/v1/flows", { topic: `${topic}*`, limit: FIRST_PAGE }), { pollMs: POLL_MS });
}

/** The flows of one topic, with their services. */
export function useServiceFlows(topic: string): Resource<FlowPage> {
  return useApi(withQuery("/v1/flows", { topic, services: "true" }), { pollMs: ALL_POLL_MS });
}

/** The flows of all topics. In a large cluster, a first page is shown while the rest is loading, which `partial` says. */
function useAllFlows(): Resource<FlowPage> & { partial: boolean } {
  const first = useApi<FlowPage>(`/v1/flows?services=true&limit=${FIRST_PAGE}`, { pollMs: POLL_MS });
  const large = Boolean(first.data?.next);
  const all = useLoad(large ? "all" : null, loadAll, { pollMs: ALL_POLL_MS });
  return large && !all.loading ? { ...all, partial: false } : { ...first, partial: large };
}

/** The flows of all topics. They include `topic` even if its page has not been loaded. */
export function useMapFlows(topic?: string) {
  const flows = useAllFlows();
  const loaded = flows.data?.items;
  const lacking = topic && flows.data?.next && !loaded?.some((item) => item.topic === topic);
  const own = useTopicFlows(lacking ? topic : null).data?.items;
  return { flows, items: useMemo(() => [...(loaded ?? []), ...(own ?? [])], [loaded, own]) };
}
