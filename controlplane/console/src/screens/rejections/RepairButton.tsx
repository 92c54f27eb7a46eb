import type { ReactNode } from "react";
import { useApi } from "../../app/hooks";
import { topicPath } from "../../lib/urls";
import { quarantinedFrom } from "../records/record";
import { ActionButton } from "../shared/ActionButton";
import type { StoredRecord, TopicItem } from "../shared/types";
import { quarantineSource, type Source } from "./redrive";

/** There is no source unless the record is quarantined or a dead letter. */
export function useRecordSource(record: StoredRecord): { source?: Source; loading?: boolean } {
  const name = record.topic;
  const { data, loading } = useApi<TopicItem>(name.includes(".dead.") ? topicPath(name) : null);
  if (quarantinedFrom(record)) return { source: quarantineSource(name) };
  const ladder = data?.ladder;
  return ladder?.rung === 0 ? { source: { name, topic: ladder.topic, group: ladder.group } } : { loading };
}

interface RepairButtonProps {
  record: StoredRecord;
  onClick: () => void;
  /** Shown instead, for a record that needs no repair. */
  children: ReactNode;
}

export function RepairButton({ record, onClick, children }: RepairButtonProps) {
  const { source, loading } = useRecordSource(record);
  if (!source) return <>{!loading && children}</>;
  const { topic, group } = source;
  return (
    <ActionButton
      need={group === undefined ? ["topic.redrive", topic] : ["group.redrive", group, topic]}
      small
      icon="refresh"
      onClick={onClick}
    >
      Correct or discard
    </ActionButton>
  );
}
