import { POLL_MS, useApi } from "../../app/hooks";
import type { RecordCount } from "../../lib/bodies";
import { UNKNOWN } from "../../lib/format";
import { topicPath } from "../../lib/urls";
import { Count } from "../../ui";

/** The records that a topic has now. A difference of offsets would also count markers and removed records. */
export function StoredRecords({ topic, of }: { topic: string; of?: string }) {
  const { data, error, loading } = useApi<RecordCount>(topicPath(topic, "/count"), { pollMs: POLL_MS });
  if (loading) return <span aria-busy="true">{UNKNOWN}</span>;
  return (
    <Count value={error ? null : data?.records} accuracy={data?.accuracy} of={of} hidden={error?.status === 403} />
  );
}
