// Emptying and deleting a topic, with the requests of `writ topic cut` and `writ delete topic`.
import { useState } from "react";
import { ApiError, get, post, request, type Page } from "../../app/api";
import { navigate } from "../../app/router";
import type { RecordCount } from "../../lib/bodies";
import type { Topic } from "../../lib/contract";
import { amountText } from "../../lib/counts";
import type { Num } from "../../lib/json";
import { topicPath, urls, withQuery } from "../../lib/urls";
import { Menu } from "../../ui";
import type { Plan } from "../changes/plan";
import { PlanDialog, type Planned } from "../changes/PlanDialog";
import { ActionButton } from "../shared/ActionButton";

/**
 * A guard states an upper limit, because the controller knows only offsets. This replaces it with the leaders' count,
 * unless they could not count all partitions. `topicOf` returns the topic that a guard is about.
 */
async function withCounts(plan: Plan, topicOf: (detail: string) => string | undefined, signal: AbortSignal) {
  const counted = plan.violations.map(async (violation) => {
    const name = violation.code === "loses-records" && topicOf(violation.detail);
    const count = name && (await get<RecordCount>(topicPath(name, "/count"), { signal }).catch(() => undefined));
    if (!count || (count.accuracy !== "exact" && count.accuracy !== "at-most")) return violation;
    const records = amountText({ value: count.records, accuracy: count.accuracy }, "record");
    return { ...violation, detail: `${count.name} holds ${records} now` };
  });
  return { ...plan, violations: await Promise.all(counted) };
}

/** The end offsets are fixed by the plan, so that later records stay, also after an approval. */
async function planCut(name: string, signal: AbortSignal): Promise<Planned> {
  const { partitions } = await get<Topic>(topicPath(name), { signal });
  const { items } = await get<Page<{ partition: number; end: Num | null }>>(topicPath(name, "/offsets"), { signal });
  const ends = new Map(items.map(({ partition, end }) => [partition, end]));
  const starts = Array.from({ length: partitions }, (_, partition) => {
    const end = ends.get(partition);
    if (end == null)
      throw new ApiError(409, "partition.leaderless", `Partition ${partition} has no leader that responds.`);
    return String(end);
  }).join(",");
  const plan = await post<Plan>(topicPath(name, `/cut-plan?starts=${starts}`), {}, { signal });
  if (!plan.violations.length) return { plan }; // every loss of records has a guard
  return {
    plan: await withCounts(plan, () => name, signal),
    apply: (accepted, headers) =>
      post(withQuery(topicPath(name, `/cut?starts=${starts}`), { accept: accepted.join(",") }), {}, { headers }),
  };
}

async function planDeletion(name: string, signal: AbortSignal): Promise<Planned> {
  const { version } = await get<Topic>(topicPath(name), { signal });
  const plan = await post<Plan>(topicPath(name, "/delete-plan"), {}, { signal });
  const topicOf = (detail: string) => plan.changes.find((change) => detail.startsWith(`${change.name} `))?.name;
  return {
    plan: await withCounts(plan, topicOf, signal),
    apply: (accepted, headers) =>
      request("DELETE", withQuery(topicPath(name), { accept: accepted.join(",") }), {
        headers: { ...headers, "If-Match": `"${version}"` },
      }),
  };
}

export function TopicDeletions({ name }: { name: string }) {
  const [open, setOpen] = useState<"empty" | "delete">();
  const close = () => setOpen(undefined);
  const showPartitions = () => {
    close();
    navigate(urls.topic(name, "partitions"));
  };
  return (
    <>
      <Menu label="More actions">
        <ActionButton need={["topic.delete", name]} kind="quiet" onClick={() => setOpen("empty")}>
          Empty topic
        </ActionButton>
        <ActionButton need={["topic.delete", name]} kind="quiet" onClick={() => setOpen("delete")}>
          Delete topic
        </ActionButton>
      </Menu>
      {open === "empty" && (
        <PlanDialog
          title={`Empty ${name}`}
          verb="Empty"
          kind="danger"
          command={["topic", "cut", name, "--before", "end"]}
          prepare={(signal) => planCut(name, signal)}
          onDone={showPartitions}
          onClose={close}
        >
          The records that it holds now are deleted, including those that a group has not read. This cannot be undone.
        </PlanDialog>
      )}
      {open === "delete" && (
        <PlanDialog
          title={`Delete ${name}`}
          verb="Delete"
          kind="danger"
          command={["delete", "topic", name]}
          prepare={(signal) => planDeletion(name, signal)}
          onDone={() => navigate(urls.topics())}
          onClose={close}
        >
          The topic is deleted with its records and committed offsets, even if applications use it. This is permanent,
          unless the plan says that it is kept.
        </PlanDialog>
      )}
    </>
  );
}
