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

/** Undefined unless the leaders have counted all partitions. */
async function holdingText(name: string, signal: AbortSignal): Promise<string | undefined> {
  const count = await get<RecordCount>(topicPath(name, "/count"), { signal }).catch(() => undefined);
  if (count?.accuracy !== "exact" && count?.accuracy !== "at-most") return undefined;
  return `${name} holds ${amountText({ value: count.records, accuracy: count.accuracy }, "record")} now`;
}

/**
 * The guards state upper limits, because the controller knows only offsets. If each of `topics` has a guard and can be
 * counted, the leaders' counts replace them.
 */
async function withCounts(plan: Plan, topics: readonly string[], signal: AbortSignal): Promise<Plan> {
  const guards = plan.violations.filter(({ code }) => code === "loses-records");
  if (guards.length !== topics.length) return plan;
  const texts = await Promise.all(topics.map((name) => holdingText(name, signal)));
  if (texts.includes(undefined)) return plan;
  const violations = plan.violations.map((one) => ({ ...one, detail: texts[guards.indexOf(one)] ?? one.detail }));
  return { ...plan, violations };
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
    plan: await withCounts(plan, [name], signal),
    apply: (accepted, headers) =>
      post(withQuery(topicPath(name, `/cut?starts=${starts}`), { accept: accepted.join(",") }), {}, { headers }),
  };
}

async function planDeletion(name: string, signal: AbortSignal): Promise<Planned> {
  const { version } = await get<Topic>(topicPath(name), { signal });
  const plan = await post<Plan>(topicPath(name, "/delete-plan"), {}, { signal });
  const losing = plan.impact.flatMap(({ code, name: topic }) => (code === "records-lost" && topic ? [topic] : []));
  return {
    plan: await withCounts(plan, losing, signal),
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
