import type { Page } from "../../app/api";
import { neighboursByTopic, type Rejection } from "../../lib/causes";
import { count, plural } from "../../lib/format";
import { Notice } from "../../ui";
import { TopicLink } from "../shared/Names";

const TOPICS_MAX = 5;

/** Says how many records were lost only because of their batch, and how to keep such records. */
export function NeighboursNotice({ ledger: { items, next, missing } }: { ledger: Page<Rejection> }) {
  const topics = neighboursByTopic(items);
  if (topics.length === 0) return null;
  const total = topics.reduce((sum, [, records]) => sum + records, 0);
  const atLeast = next || missing?.length ? "At least " : "";
  return (
    <Notice
      tone="warning"
      title={`${atLeast}${plural(total, "record")} rejected for sharing a batch with an invalid one`}
    >
      They are lost unless their producers send them again. With <code>mode: quarantine</code> in the contract, the
      valid records of a batch are stored. Affected:{" "}
      {topics.slice(0, TOPICS_MAX).map(([topic, records], i) => (
        <span key={topic}>
          {i > 0 && ", "}
          <TopicLink name={topic} /> ({count(records)})
        </span>
      ))}
      {topics.length > TOPICS_MAX && `, and ${plural(topics.length - TOPICS_MAX, "other topic")}`}.
    </Notice>
  );
}
