// Resolves a quarantined record that the user has corrected, so that no redrive brings it again.
import { ApiError } from "../../app/api";
import { topicPath } from "../../lib/urls";
import { operate } from "../shared/operation";
import type { StoredRecord } from "../shared/types";

interface Redriven {
  accepted: number;
  discarded?: number;
  superseded?: number;
  repeats?: number;
  reasons: { why: string }[];
}

function redrive(topic: string, { partition, offset }: StoredRecord, body: object): Promise<Redriven> {
  const where = `partition == ${String(partition)} && offset == ${String(offset)}`;
  return operate<Redriven>(topicPath(topic, "/redrives"), { where, ...body });
}

/** Stores the original with this value, and removes it from the quarantine, in one step. Throws an ApiError. */
export async function correctOriginal(topic: string, original: StoredRecord, json: string): Promise<void> {
  const { accepted, superseded, repeats, reasons } = await redrive(topic, original, { set: [`=${json}`] });
  if (accepted > 0) return;
  let why = reasons[0]?.why ?? "The original is no longer in the quarantine.";
  if (superseded) why = "Its key has been written or deleted since.";
  if (repeats) why = "The topic already has this record.";
  throw new ApiError(409, "operation.failed", `The record was not stored. ${why}`);
}

/** For an original whose replacement has been stored. Returns what became of it. */
export async function discardOriginal(topic: string, original: StoredRecord): Promise<string> {
  try {
    await redrive(topic, original, { discard: true, accept: ["loses-records"] });
    return "The original has left the quarantine.";
  } catch (error) {
    return `The original is still in the quarantine, and a redrive may store it too: ${(error as Error).message}`;
  }
}
