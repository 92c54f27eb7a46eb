import type { Page } from "../../app/api";
import { useApi } from "../../app/hooks";
import type { Num } from "../../lib/json";
import { urls, withQuery } from "../../lib/urls";
import { LinkButton, Notice, Text, Time } from "../../ui";
import { useCheck } from "../shared/ActionButton";
import { gapText, type Gap } from "./gap";

interface CutEntry {
  time: string;
  principal: string | null;
  detail: { before?: Num[] } | null;
}

/** Those who may read the audit log also learn who made a cut. */
export function GapNotice({ topic, gap }: { topic: string; gap: Gap }) {
  const filter = { action: "topic.cut", target: `Topic/${topic}` };
  const readsAudit = useCheck(["audit.verify"]).permitted;
  const entries = useApi<Page<CutEntry>>(gap.cut && readsAudit ? withQuery("/v1/audit", filter) : null).data?.items;
  const entry = entries?.find(({ detail }) => String(detail?.before?.[gap.partition]) === String(gap.to));
  const link = entry && (
    <LinkButton small to={urls.cluster(filter, "audit")}>
      Audit log
    </LinkButton>
  );
  return (
    <Notice tone="warning" action={link}>
      <Text>{gapText(gap, entry?.principal ?? undefined)}</Text> {entry && <Time exact value={entry.time} />}
    </Notice>
  );
}
