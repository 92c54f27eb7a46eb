// The requests with which the console runs writ redrive on a node.
import { ApiError, get, type Page } from "../../app/api";
import { useApi } from "../../app/hooks";
import type { DeadLettersList } from "../../lib/bodies";
import { parseJsonKeeping, type Json, type Num } from "../../lib/json";
import { beforeEnds, type Position, type RedriveRequest } from "../../lib/repair";
import { topicPath, withQuery } from "../../lib/urls";
import { operate, type OperationOptions } from "../shared/operation";

export const DEAD_LETTERS_PATH = "/v1/activity/dead-letters";
export const DEAD_LETTERS_MAX = 1000;
export const QUARANTINES_PATH = "/v1/activity/quarantines";
export const QUARANTINE_SUFFIX = ".quarantine";

/** The quarantine of a topic or, with a group, its dead letters. */
export interface Source {
  topic: string;
  group?: string;
  /** The topic in which the records are kept, if it is known. */
  name?: string;
}

export function quarantineSource(name: string): Source {
  return { name, topic: name.slice(0, -QUARANTINE_SUFFIX.length) };
}

/** Undefined while it loads, and if the group has no dead letters. */
export function useSourceName({ topic, group, name }: Source): string | undefined {
  const path = withQuery(DEAD_LETTERS_PATH, { group, limit: DEAD_LETTERS_MAX });
  const { data } = useApi<DeadLettersList>(name === undefined ? path : null);
  return name ?? data?.items.find((item) => item.topic === topic)?.name;
}

export interface Previewed extends Position {
  before: Json;
  after?: Json;
}

/** The JSON output of writ redrive. */
export interface Redriven {
  dry_run: boolean;
  accepted: number;
  corrected?: number;
  discarded?: number;
  unselected?: number;
  refused: number;
  reasons: { records: number; why: string }[];
  superseded?: number;
  /** The superseded records that stay where they are. */
  kept?: number;
  repeats?: number;
  reused?: number;
  /** The refused dead letters that are older than a `once.window` of their service. */
  past_window?: number;
  undecided?: number;
  preview?: Previewed[];
}

export function redrivePath(topic: string): string {
  return topicPath(topic, "/redrives");
}

let lastDryRun: Promise<unknown> = Promise.resolve();

/** A node runs only two operations for a user, so each dry run waits for the previous one. Values keep their text. */
export function dryRun(topic: string, request: RedriveRequest, options: OperationOptions<Redriven>): Promise<Redriven> {
  const parse = (text: string) => parseJsonKeeping(text, 4, ["before", "after"]);
  const run = lastDryRun.then(() => {
    options.signal?.throwIfAborted();
    return operate(redrivePath(topic), { ...request, dry_run: true }, { ...options, parse });
  });
  lastDryRun = run.catch(() => undefined);
  return run;
}

/** Limits a request to the records that exist now, so that a discard takes none that its preview has not counted. */
export async function upToNow(name: string, request: RedriveRequest, signal: AbortSignal): Promise<RedriveRequest> {
  const { items } = await get<Page<{ partition: number; high_watermark: Num | null }>>(topicPath(name, "/partitions"), {
    signal,
  });
  const ends = items.map(({ partition, high_watermark }) => {
    if (high_watermark === null)
      throw new ApiError(503, "partition.leaderless", `Partition ${partition} has no leader that responds.`);
    return high_watermark;
  });
  return { ...request, where: beforeEnds(request.where, ends) };
}
