import type { Page } from "../../app/api";
import { useApi } from "../../app/hooks";
import type { PersonalTopic } from "../../lib/personal";
import { withQuery } from "../../lib/urls";

/** The marked fields of a topic, including those that tags select. Nothing is loaded for null. */
export function useMarkedFields(topic: string | null): string[] {
  const list = useApi<Page<PersonalTopic>>(topic && withQuery("/v1/personal", { topic, limit: 1 }));
  return list.data?.items[0]?.fields?.map(({ field }) => field) ?? [];
}
